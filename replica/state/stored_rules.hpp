#pragma once
#include "replica/state/catalogue.hpp"
#include "resolve/rules.hpp"

#include <cstdint>
#include <optional>
#include <utility>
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

// What a directory remembers of the rules in its options: see rule_keeper.
struct former_options {
    std::optional<std::uint64_t> version = {}; // of the last rules that it was given
    std::pair<std::uint64_t, std::uint64_t> replaces =
        {}; // the rank of the stored set that they replace
    bool members_have_none =
        false; // on a device or a read-only member: so it reads without rules, too

    bool operator==(const former_options&) const = default;
};

// Without content if the rules have no revision.
[[nodiscard]] stored_rules to_stored(const rules& all);

// The set that holds in a state. A set removes all that its writer has seen, so any other set is
// concurrent with it. `rivals` gets the number of those with other rules.
[[nodiscard]] stored_rules stored_rules_in(const keyspace& state, std::size_t* rivals = nullptr);
// The newest stamp of a stored set; zero if there is none.
[[nodiscard]] hlc rules_stored_at(const keyspace& state);
// The writes below `rules_key` that store a set in place of all that are there.
[[nodiscard]] std::vector<catalogue_write> writes_of(const stored_rules& fresh,
                                                     const keyspace& state);

} // namespace weft
