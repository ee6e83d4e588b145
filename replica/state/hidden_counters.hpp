#pragma once
#include "replica/state/keyspace.hpp"

#include <string_view>

// Bounded counters that were created under one key at the same time. Reads give the first of them. They are
// not added up, because two members may each have created the same stock. So the key waits as a conflict,
// until a person notes under `settled_counters_key` that they have seen the hidden ones.
namespace weft {

// Stands for all that the hidden counters hold. A resolution writes it, as the field `key`.
[[nodiscard]] value mark_of_hidden(const bounded_store& all);
// Whether a hidden counter holds something that no resolution has seen.
[[nodiscard]] bool hides_unsettled(const keyspace& state, std::string_view key,
                                   const bounded_store& all);

} // namespace weft
