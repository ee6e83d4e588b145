#pragma once
#include "replica/state/catalogue.hpp"
#include "resolve/rules.hpp"

#include <cstdint>
#include <vector>

// The conflict rules that are stored in the common area. `rules_key` is a map, and each of its registers
// holds a whole set. The register's name is the revision and the version, so sets never overwrite each
// other, and no clock says which one holds.
namespace weft {

struct stored_rules {
    std::uint64_t revision = 0; // 0: there are none
    std::uint64_t version = 0;
    bytes content = {}; // as encode_rules gives it

    // The set that compares as greatest holds.
    [[nodiscard]] auto rank() const { return std::pair(revision, version); }
    bool operator==(const stored_rules&) const = default;
};
// Without content if the rules have no revision.
[[nodiscard]] stored_rules to_stored(const rules& all);

// The set that holds in a state. `rivals` gets the number of other sets with its revision.
[[nodiscard]] stored_rules stored_rules_in(const keyspace& state, std::size_t* rivals = nullptr);
// The writes below `rules_key` that store a set in place of all that are there.
[[nodiscard]] std::vector<catalogue_write> writes_of(const stored_rules& fresh,
                                                     const keyspace& state);

} // namespace weft
