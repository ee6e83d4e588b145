#pragma once
#include "crdt/sequence/item_id.hpp"
#include "replica/state/change_codec.hpp"
#include "replica/state/keyspace.hpp"

#include <functional>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace weft {

// The void runs of one replica id: all from `first` on.
struct void_branch {
    replica_id origin{};
    std::string member;
    bool own = false;        // of this member, which writes them again
    std::uint64_t first = 0; // op counter
    // From here on they are proved to be void, and this is the hash of the first such run. Those before may
    // be in the history that stays.
    std::uint64_t proved = UINT64_MAX;
    run_hash hash{};
    std::uint64_t verdict = 0;     // the number of the verdict to be written; 0 for none
    version_vector seen = {};      // by its writer, before the first
    std::uint64_t proved_last = 0; // where the run with that hash ends
    // A device has set it aside only because the giver lacks it. Another member may still bring it.
    bool is_lacked = false;

    [[nodiscard]] std::string name() const; // as in fork_notes
};

using item_clocks = std::map<std::pair<std::string, author_id>, std::uint64_t>;

// What a replica sets aside when it starts afresh: all runs that the giver's state lacks.
struct set_aside {
    std::vector<shared_bytes> valid; // to be applied again; in log order, as are:
    std::vector<shared_bytes> void_runs;
    std::vector<void_branch> branches;
    version_vector had; // by the giver
    // For each text or list and each void author: the clock of the first void item.
    item_clocks first_clocks;
    bool of_removed_member = false;

    bool passed = false;                // all that is done by itself is done, and durable
    std::map<dot, std::string> refused; // changes, by their first dot, and why
    std::set<dot> dropped;
    // On a device: the keys of listed changes that the giver had. One that is gone was deleted afterwards.
    std::set<std::string, std::less<>> had_keys;

    [[nodiscard]] const void_branch* branch_of(replica_id origin) const;
};

// Names a text or list in `first_clocks`.
[[nodiscard]] std::string place_of(std::span<const std::string_view> path, type_id type);

// Fills `first_clocks`. `state` has all void runs applied, or else none of them.
void find_first_clocks(set_aside& all, const keyspace& state, bool has_them);

// A void change, with what its writer knew.
struct old_change {
    const void_branch& branch;
    const change_view& change;
    const version_vector& seen;            // of the history that stays
    const version_vector& causes;          // as stated, and so with void ones
    hlc before;                            // stamp of the branch's previous change that `matters`
    std::span<const std::uint64_t> clocks; // for each operation that inserts: of its first item

    [[nodiscard]] dot id() const { return {branch.origin, change.first}; }
};
[[nodiscard]] bool takes_away(action what);
// Behind the operations from `at` on by which weft removed an expired object, or took a copy back; `at` if
// they are others. The history that stays decides such things by itself.
[[nodiscard]] std::size_t behind_housekeeping(std::span<const operation> all, std::size_t at);
// False for what weft writes again by itself as it needs it, such as a member's own entry in an area.
[[nodiscard]] bool matters(const operation& op, bool of_removed_member);
// Visits the changes that have an operation that matters, in log order.
void for_each_void_change(const set_aside& all,
                          const std::function<void(const old_change&)>& visit);

// `first_clocks` without the items of changes that have `arrived` after all, which keep their ids.
[[nodiscard]] item_clocks first_clocks_behind(const set_aside& all, const version_vector& arrived);

// docs/internals/formats.md, "Void changes".
[[nodiscard]] bytes encode(const set_aside& all);
[[nodiscard]] result<set_aside> decode_set_aside(const shared_bytes& content);

} // namespace weft
