#pragma once
#include "replica/read_gate.hpp"
#include "replica/rights.hpp"
#include "replica/state/keyspace.hpp"
#include "replica/turn.hpp"

#include <string>
#include <vector>

namespace weft {

// Visits every bounded counter, with its key. Bounded counters are only at the top level.
template <class Visit>
void for_each_bounded(const keyspace& state, Visit visit) {
    for (const auto& child : state.root().children()) {
        if (child.key.type().kind != type_kind::bounded_counter) continue;
        for (const auto& one : child.value.as<bounded_store>().instances())
            visit(child.key.name(), one);
    }
}

// Owns the replica id under which this replica writes, its earlier ids, and whose rights on bounded counters
// it spends. Every change of these facts is stored with the identity.
class own_ids {
public:
    own_ids(turn& turn, read_gate& readers);

    // `wrote`: the earlier ids of which the history has changes, oldest first.
    void start(const replica_identity& who, std::vector<replica_id> wrote);
    // Takes the id `fresh`. `wrote`: the history has changes of the old id. `forked`: peers have another
    // history of the old id.
    struct renewal {
        replica_id fresh{};
        bool wrote = false;
        bool forked = false;
    };
    void renew(const keyspace& state, renewal how, const std::string& why);
    // An id has two histories. If it is an earlier id of this replica, the later ids are withheld for good.
    void note_fork(const keyspace& state, replica_id which);

    [[nodiscard]] replica_id id() const { return id_; }
    [[nodiscard]] replica_id predecessor() const { return predecessor_; }
    [[nodiscard]] const std::vector<replica_id>& past() const { return past_; }
    [[nodiscard]] replica_id forked() const { return forked_; }
    // Whether the runs of origin `which` are withheld from a peer. That is so for the ids of this replica
    // that follow a forked id. It is also so for those that follow an id of which the peer has more than is
    // `applied` here.
    [[nodiscard]] bool withholds(replica_id which, const version_vector& peer_has,
                                 const version_vector& applied) const;

    [[nodiscard]] const own_rights& rights() const { return rights_; }
    // Something shows that this replica does not know all that was spent under its earlier ids. It stops
    // spending their rights.
    void lose_rights(const keyspace& state, const std::string& why);
    // From here on the replica spends the rights of these ids, which are sorted.
    void claim(const keyspace& state, std::vector<replica_id> ids);
    // Counts the bounded counters on which unclaimed ids have rights, and reports them.
    void report_unclaimed(const keyspace& state, const std::string& why);
    [[nodiscard]] std::uint64_t unclaimed_counters() const { return unclaimed_counters_; }

private:
    void report_fork();
    void count_unclaimed(const keyspace& state);

    turn& turn_;
    read_gate& readers_;

    replica_id id_{};
    replica_id predecessor_{};
    std::vector<replica_id> past_; // earlier ids under which this replica wrote, oldest first
    replica_id forked_{};          // as in replica_identity
    own_rights rights_;
    std::uint64_t unclaimed_counters_ = 0;
};

} // namespace weft
