#pragma once
#include "base/env.hpp"
#include "replica/types/options.hpp"

// The defaults of replica_options::cache_bytes.
namespace weft {

// Null for `unlimited_cache`.
[[nodiscard]] std::shared_ptr<key_cache> make_cache(std::uint64_t budget_bytes,
                                                    time_source* clock = nullptr);
// For a replica. `guards_memory` is that of its replica_home.
[[nodiscard]] std::shared_ptr<key_cache> make_cache(const replica_options& options,
                                                    bool guards_memory, time_source& clock);

} // namespace weft
