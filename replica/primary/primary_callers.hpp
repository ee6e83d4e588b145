#pragma once
#include "election/raft.hpp"
#include "replica/primary/election_context.hpp"
#include "replica/primary/known_record.hpp"

#include <optional>
#include <string>
#include <vector>

namespace weft {

// Owns the callers on this replica that wait for the primary: for a request to be done, for a runbook's
// progress to be recorded, or for the role to be handed over. Decides whether a call is valid, and when and
// how it is answered.
class primary_callers {
public:
    primary_callers(election_context& context, const cluster_view& cluster, const raft& own_voter,
                    const known_record& record)
        : context_(context), cluster_(cluster), raft_(own_voter), record_(record) {}

    // Submits the request, or answers at once.
    void request(request_called& call);
    // True if the caller waits now.
    [[nodiscard]] bool on_submitted(request_submitted& submitted);
    // True if the caller waits now. A note that still waits is replaced, and counts as recorded.
    [[nodiscard]] bool add_note(note_called& call, bool stopped);
    void wait_for_handover(election_callback callback);
    void wait_for_catch_up(election_callback callback);

    // Answers all callers whose wait is over.
    void answer_due(bool handing_over, bool catching_up);
    // These answer with `closed`: the callers of requests and handovers, and the caller of the note.
    void close_requests();
    void close_note();

    // The note that the leader has to record.
    [[nodiscard]] const std::optional<note_called>& note() const { return note_; }
    [[nodiscard]] instant deadline() const;

private:
    [[nodiscard]] result<void> check_request(const primary_request& what) const;
    [[nodiscard]] bool votes(const std::string& member) const;
    // The answer to a request, or nothing while it has to wait.
    [[nodiscard]] std::optional<result<void>> poll(pending_request& one);

    election_context& context_;
    const cluster_view& cluster_;
    const raft& raft_;
    const known_record& record_;
    std::vector<pending_request> requests_;
    std::vector<election_callback> handover_waiters_;
    std::vector<election_callback> catch_up_waiters_;
    std::optional<note_called> note_;
};

} // namespace weft
