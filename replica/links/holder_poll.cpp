#include "replica/links/holder_poll.hpp"

#include <algorithm>

namespace weft {

std::vector<std::string>
holder_poll::unanswered(std::vector<std::string> members,
                        const std::function<bool(session&)>& has_answered) {
    for (const std::string& name : members) {
        if (leases_->contains(name)) continue;
        if (const session* s = session_with(name); s == nullptr || s->detour)
            leases_->emplace(name, detours_->need({name, purpose_}));
    }
    return unanswered_so_far(std::move(members), has_answered);
}

std::vector<std::string>
holder_poll::unanswered_so_far(std::vector<std::string> members,
                               const std::function<bool(session&)>& has_answered) const {
    std::erase_if(members, [&](const std::string& name) {
        session* s = session_with(name);
        return s != nullptr && has_answered(*s);
    });
    return members;
}

bool holder_poll::has_stated(session& s) const {
    if (s.beats.pinged < began_) s.beats.next_heartbeat = std::min(s.beats.next_heartbeat, began_);
    return s.beats.stated >= began_ && s.shares_history();
}

// Any other error is a break, after which the detour may find another way.
const error* holder_poll::refusal(const std::string& member) const {
    const error* why = detours_->refusal({member, purpose_});
    if (why == nullptr || session_with(member) != nullptr) return nullptr;
    const bool passes =
        why->code == errc::link_lost || why->code == errc::closed || why->code == errc::over_limit;
    return passes ? nullptr : why;
}

} // namespace weft
