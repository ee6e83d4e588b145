#pragma once
#include "replica/links/holder_poll.hpp"

#include <functional>
#include <list>
#include <map>
#include <string>
#include <vector>

namespace weft {

// What a member had of an area when it was asked.
struct member_answer {
    session_id session{};
    replica_id id{};
    bool is_forked = false; // then the vectors are empty, because they would name other changes
    version_vector applied = {};
    version_vector durable = {};
};

struct poll_outcome {
    std::map<std::string, result<member_answer>> answers; // of all that were asked
    detour_lease lease;                                   // of their sessions
};

// Owns the callers outside of the core that wait for a holder_poll.
class poll_callers {
public:
    using callback = std::function<void(poll_outcome)>;

    poll_callers(step_context& step, detours& detours) : step_(step), detours_(detours) {}

    // Calls back, through an effect, once each member has answered or cannot be reached, or at the deadline.
    void ask(std::vector<std::string> members, detour_purpose purpose, instant now,
             instant deadline, callback done);
    [[nodiscard]] bool empty() const { return callers_.empty(); }
    void tick();
    [[nodiscard]] instant due() const;
    void cancel(const error& why);

private:
    struct caller {
        std::vector<std::string> awaited;
        holder_poll poll;
        instant deadline;
        callback done;
        poll_outcome outcome = {};
    };
    void end(caller& one, const error& of_the_rest);

    step_context& step_;
    detours& detours_;
    std::list<caller> callers_;
};

} // namespace weft
