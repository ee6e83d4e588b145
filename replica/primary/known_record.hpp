#pragma once
#include "election/raft.hpp"
#include "replica/primary/election_context.hpp"

namespace weft {

// Owns the decoded records of the voter's log: the newest, and the newest that is committed. Decides which
// record this replica believes, and whether this replica is the primary. On the leader it decides when the
// record is copied into the replicated data, for the members that do not vote.
class known_record {
public:
    known_record(election_context& context, cluster_view& cluster, raft& own_voter)
        : context_(context), cluster_(cluster), raft_(own_voter) {}

    // Follows the voter's log. True if another record is committed now.
    [[nodiscard]] bool refresh();

    [[nodiscard]] const primary_record& newest() const { return newest_; }
    [[nodiscard]] const primary_record& committed() const { return committed_; }
    // The committed record if it is as new as the replicated copy. Otherwise the copy.
    [[nodiscard]] const primary_record& current() const;
    // When the committed settings last changed.
    [[nodiscard]] instant settings_since() const { return settings_since_; }
    [[nodiscard]] bool is_primary() const;

    // Asks for the copy to be written if this voter leads and the copy is out of date.
    void copy_if_due();
    void on_copied(record_copied& copied);

private:
    [[nodiscard]] bool note_commit();

    election_context& context_;
    cluster_view& cluster_;
    raft& raft_;
    primary_record newest_;
    entry_place newest_at_;
    primary_record committed_;
    entry_place committed_at_;
    instant settings_since_;
    entry_place copied_at_; // the entry that this replica copied last
    instant copy_retry_at_;
};

} // namespace weft
