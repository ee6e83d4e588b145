#pragma once
#include "replica/state/keyspace.hpp"
#include "replica/state/read_gate.hpp"
#include "replica/state/rights.hpp"
#include "replica/step/step_context.hpp"

#include <map>
#include <string>
#include <vector>

namespace weft {

// Visits every bounded counter, with its key. Bounded counters are only at the top level.
template <class Visit>
void for_each_bounded(const keyspace& state, Visit visit) {
    for (const auto& child : state.resident().children()) {
        if (child.key.type().kind != type_kind::bounded_counter) continue;
        for (const auto& one : child.value.as<bounded_store>().instances())
            visit(child.key.name(), one);
    }
}

// What others may have done to bounded counters. At the start, the log and snapshots may hold both.
struct bounded_news {
    bool rights = true; // were sent to this replica
    bool counters = true;
};

// replica_identity::unsent for a start under `id`, from what the last identity said.
[[nodiscard]] version_vector unsent_at_start(const version_vector& before, replica_id id,
                                             const version_vector& applied);

// Owns the replica id under which this replica writes, its earlier ids, and whose rights on bounded counters
// it spends. Every change of these facts is stored with the identity.
class own_ids {
public:
    own_ids(step_context& step, read_gate& readers);

    // `wrote`: the earlier ids of which the history has changes, oldest first.
    void start(const replica_identity& who, std::vector<replica_id> wrote);
    // Takes the id `fresh`. `wrote`: the history has changes of the old id. `forked`: peers have another
    // history of the old id.
    struct renewal {
        replica_id fresh{};
        bool wrote = false;
        bool forked = false;
        std::uint64_t last = 0; // op counter of the old id's newest operation
    };
    void renew(const keyspace& state, renewal how, const std::string& why);
    // An id has two histories. If it is an earlier id of this replica, that id and the later ones are
    // withheld from all peers, so that the replica can start afresh by itself.
    void note_fork(const keyspace& state, replica_id which);
    // Others have the forked changes already, so withholding them is of no use.
    void end_withholding();

    // Operations up to `last` leave this replica, for that member; without a name, for anybody.
    void note_sent(dot last, std::string_view to) {
        if (auto found = unsent_.find(last.replica); found != unsent_.end())
            give(found->second, last.counter, to);
    }
    // Whether another member than `but` may have got that operation from here.
    [[nodiscard]] bool may_have_left(dot operation, std::string_view but) const;
    // Whether that is an operation of an own id which nobody can have got from this replica.
    [[nodiscard]] bool was_never_sent(dot operation) const;
    // An archive or a backup gets operations, and a restored member may have them from there.
    void note_archived() { is_archived_ = true; }
    // The same may have happened to these operations, in an earlier process.
    void note_archived_before(const version_vector& upto);
    [[nodiscard]] bool may_be_archived(dot operation) const {
        return is_archived_ || archived_before_.covers(operation);
    }
    // Whether no archive or backup can have an operation that is `unsent`.
    [[nodiscard]] bool is_unsent_only_here() const;
    // Nothing leaves any more, so the identity can say exactly what was not sent.
    void stop();
    // The first operation of an own id that no earlier process is known to have sent. Only from there on can
    // this replica have written over a lost tail. Nothing if there is none.
    [[nodiscard]] std::optional<std::uint64_t> doubted_from(replica_id which) const;
    // A peer has all operations of that earlier id that are here.
    void end_doubt(replica_id which);
    [[nodiscard]] version_vector unsent() const; // as in replica_identity

    [[nodiscard]] replica_id id() const { return id_; }
    [[nodiscard]] replica_id predecessor() const { return predecessor_; }
    [[nodiscard]] const std::vector<replica_id>& past() const { return past_; }
    [[nodiscard]] replica_id forked() const { return forked_; }
    // Whether the runs of origin `which` are withheld from a peer. That is so for a forked id of this
    // replica and for its later ids. It is also so for those that follow an id of which the peer has more
    // than is `applied` here.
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
    struct unsent_part {
        std::uint64_t at_start = 0; // the first op counter that was unsent when the process started
        std::uint64_t now = 0;
        std::string sent_to = {}; // who got those in between; empty if several did
    };
    void give(unsent_part& of, std::uint64_t last, std::string_view to);
    void report_fork();
    void count_unclaimed(const keyspace& state);

    step_context& step_;
    read_gate& readers_;

    replica_id id_{};
    replica_id predecessor_{};
    std::vector<replica_id> past_; // earlier ids under which this replica wrote, oldest first
    replica_id forked_{};          // as in replica_identity
    std::map<replica_id, unsent_part> unsent_;
    bool is_archived_ = false;
    version_vector archived_before_; // of own ids
    own_rights rights_;
    std::uint64_t unclaimed_counters_ = 0;
};

} // namespace weft
