#pragma once
#include "election/raft.hpp"
#include "replica/primary/catch_up.hpp"
#include "replica/primary/election_context.hpp"
#include "replica/primary/known_record.hpp"

#include <optional>
#include <set>
#include <string>

namespace weft {

// Owns the primary_status that was published last. Decides what the status says, when it is published again,
// and which changes are logged and reach the subscribers.
class primary_reporter {
public:
    primary_reporter(election_context& context, const cluster_view& cluster, const raft& own_voter,
                     const known_record& record, const catch_up& catching_up)
        : context_(context), cluster_(cluster), raft_(own_voter), record_(record),
          catch_up_(catching_up) {}

    // The cluster or the committed record has changed.
    void invalidate() { outdated_ = true; }
    void publish_if_changed();

private:
    [[nodiscard]] primary_status make_status(bool here, bool heard) const;
    void name_primary(primary_status& status) const;
    void list_voters(primary_status& status) const;
    [[nodiscard]] bool would_hear_of_successor() const;
    [[nodiscard]] std::optional<log_event> describe_change(const primary_status& fresh) const;

    election_context& context_;
    const cluster_view& cluster_;
    const raft& raft_;
    const known_record& record_;
    const catch_up& catch_up_;
    primary_status published_;
    instant published_lease_end_;
    bool outdated_ = true;
    std::set<std::string> warned_relays_;
};

} // namespace weft
