#pragma once
#include "election/raft.hpp"
#include "election/succession.hpp"
#include "replica/primary/election_context.hpp"
#include "replica/primary/job_lease.hpp"
#include "replica/primary/known_record.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace weft {

// Owns the leader's handover of the role to another voter, the heir. Decides when it goes on, and when it is
// given up. Nothing is stopped for an heir that could not take the role.
class handover {
public:
    handover(election_context& context, raft& own_voter, const known_record& record,
             job_lease& jobs)
        : context_(context), raft_(own_voter), record_(record), jobs_(jobs) {}

    enum class cause : std::uint8_t {
        request,    // of a member, which learns of a failure from the record
        preference, // the heir is better suited
        need,       // this member cannot go on, so a slow heir gets the role, too
    };
    // Replaces a handover that is under way. The jobs get `drain_ms` to end. If `to` is empty, the voters
    // only learn that the jobs have ended, so that those of the next primary need not wait.
    void begin(std::string to, std::string why, cause because, std::int64_t drain_ms);
    // Leaves out the check of the heir.
    void stop_work();
    // From now on the role moves even if the heir is slow.
    void insist() { now_->insists = true; }
    void end() { now_.reset(); }
    void on_answer(const member_awaited& answer);
    // In each review. It writes into the record that the leader is about to propose.
    void advance(primary_record& next, const std::vector<successor>& others);

    [[nodiscard]] bool is_under_way() const { return now_.has_value(); }
    // Whether the jobs were asked to end.
    [[nodiscard]] bool stops_work() const { return now_ && now_->reached != phase::checking; }
    // Whether the leader may begin one by itself. It pauses after a failure.
    [[nodiscard]] bool may_begin() const { return !now_ && context_.now() >= paused_until_; }

private:
    enum class phase : std::uint8_t {
        checking, // until the heir is heard
        draining, // until the jobs have ended
        sending,  // until the heir has all changes
        naming,   // until the voters know who is next
        electing, // the heir is asked to begin an election
    };
    struct attempt {
        std::string to;
        std::string why;
        bool is_requested = false;
        bool insists = false;
        std::int64_t drain_ms = 0;
        phase reached = phase::checking;
        instant until;          // the end of the time for this phase
        std::uint64_t wait = 0; // the number of its await_member
        std::optional<result<void>> sent = {};
    };

    void enter(phase next, std::int64_t ms_max);
    [[nodiscard]] bool has_released() const;
    void release(primary_record& next);
    void check_heir(primary_record& next, const successor& heir);
    void give_up(primary_record& next, const std::string& why);

    election_context& context_;
    raft& raft_;
    const known_record& record_;
    job_lease& jobs_;
    std::optional<attempt> now_;
    instant paused_until_;
};

} // namespace weft
