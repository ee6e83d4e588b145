#include "replica/links/poll_callers.hpp"

#include "base/limits.hpp"

#include <algorithm>

namespace weft {

void poll_callers::ask(std::vector<std::string> members, detour_purpose purpose, instant now,
                       instant deadline, callback done) {
    caller fresh{std::move(members), {detours_, purpose, now}, deadline, std::move(done)};
    if (callers_.size() >= limits::waiters_max)
        return end(fresh, {errc::over_limit, "too many callers wait already"});
    callers_.push_back(std::move(fresh));
    step_.again();
}

void poll_callers::tick() {
    for (auto one = callers_.begin(); one != callers_.end();) {
        auto& answers = one->outcome.answers;
        one->awaited = one->poll.unanswered(std::move(one->awaited), [&](session& s) {
            if (s.forked) {
                answers[s.name] = member_answer{s.id, s.their_id, true};
            } else if (one->poll.has_stated(s)) {
                answers[s.name] =
                    member_answer{s.id, s.their_id, false, s.their_applied, s.their_durable};
            }
            return answers.contains(s.name);
        });
        std::erase_if(one->awaited, [&](const std::string& name) {
            const error* why = one->poll.refusal(name);
            if (why != nullptr) answers[name] = fail(*why);
            return why != nullptr;
        });
        if (!one->awaited.empty() && step_.now < one->deadline) {
            ++one;
            continue;
        }
        end(*one, {errc::unreachable, "it has not answered through the relays in time"});
        one = callers_.erase(one);
    }
}

void poll_callers::end(caller& one, const error& of_the_rest) {
    for (const std::string& name : one.awaited) one.outcome.answers[name] = fail(of_the_rest);
    one.outcome.lease = one.poll.lease();
    step_.ask(answer{[done = std::move(one.done), outcome = std::move(one.outcome)](
                         const result<void>&) mutable { done(std::move(outcome)); },
                     {}});
}

instant poll_callers::due() const {
    instant out = instant::never();
    for (const caller& one : callers_) out = std::min(out, one.deadline);
    return out;
}

void poll_callers::cancel(const error& why) {
    for (caller& one : callers_) end(one, why);
    callers_.clear();
}

} // namespace weft
