#include "replica/history/acknowledgement.hpp"

#include "base/name_list.hpp"

#include <algorithm>
#include <utility>

namespace weft {
namespace {

std::string advice_about_unconfirmed(std::vector<std::string> members) {
    std::erase(members, ""); // durability::self_member
    if (members.empty()) return {};
    return ". It is not confirmed by " + first_names(members) +
           ": 'weft status' shows the links, and 'weft member remove' takes out a member that is "
           "gone for good. If --peer names it, start without that address, too";
}

} // namespace

void acknowledgements::wait(dot last, std::size_t members, instant deadline, callback done,
                            std::vector<std::string> among) {
    quorum of{members, std::move(among)};
    waiting_[of].emplace(last, waiter{deadline, std::move(done)});
    ++size_;
    if (deadline != instant::never()) deadlines_.emplace(deadline, std::pair(std::move(of), last));
}

std::vector<acknowledgements::due> acknowledgements::collect(const version_vector& own_durable,
                                                             const stability& seen, instant now) {
    std::vector<due> out;
    auto needed = [&](std::size_t members) {
        if (members == majority && !all_known_) return majority;
        return members == majority ? seen.members() / 2 + 1 : members;
    };
    auto where = [&](std::size_t members) {
        std::size_t count = needed(members);
        if (count != majority) return std::to_string(count) + " members yet";
        return std::string("a majority, because the list of members is not here yet");
    };
    for (auto& [of, queue] : waiting_) {
        for (auto at = queue.begin(); at != queue.end();) {
            if (own_durable.covers(at->first) &&
                seen.members_with(at->first, of.among) >= needed(of.members)) {
                out.push_back({std::move(at->second.done), {}});
                forget_deadline(at->second.deadline, {of, at->first});
                at = queue.erase(at);
            } else {
                // No later change of that replica is durable either: on to the next replica's.
                at = queue.upper_bound(dot{at->first.replica, UINT64_MAX});
            }
        }
    }
    while (!deadlines_.empty() && deadlines_.begin()->first <= now) {
        auto [deadline, what] = *deadlines_.begin();
        const auto& [of, last] = what;
        const std::size_t members = of.members;
        deadlines_.erase(deadlines_.begin());
        const std::string advice =
            members > 1 ? advice_about_unconfirmed(seen.members_without(last)) : "";
        auto [at, end] = waiting_[of].equal_range(last);
        while (at != end) {
            if (at->second.deadline != deadline) {
                ++at;
                continue;
            }
            out.push_back(
                {std::move(at->second.done),
                 fail(errc::timed_out, "change " + to_string(last) +
                                           " is not known to be durable at " + where(members) +
                                           "; outcome unknown, not rolled back" + advice)});
            at = waiting_[of].erase(at);
        }
    }
    size_ -= out.size();
    return out;
}

void acknowledgements::forget_deadline(instant when, const std::pair<quorum, dot>& whose) {
    auto [at, end] = deadlines_.equal_range(when);
    at = std::find_if(at, end, [&](const auto& e) { return e.second == whose; });
    if (at != end) deadlines_.erase(at);
}

std::vector<acknowledgements::due>
acknowledgements::redirect(const std::function<result<dot>(dot)>& to) {
    std::vector<due> out;
    deadlines_.clear();
    size_ = 0;
    for (auto& [of, queue] : std::exchange(waiting_, {})) {
        for (auto& [last, w] : queue) {
            if (auto instead = to(last)) {
                wait(*instead, of.members, w.deadline, std::move(w.done), of.among);
            } else {
                out.push_back({std::move(w.done), fail(instead.error())});
            }
        }
    }
    return out;
}

std::vector<acknowledgements::due> acknowledgements::cancel(const error& why) {
    std::vector<due> out;
    for (auto& [of, queue] : waiting_) {
        for (auto& [last, w] : queue) out.push_back({std::move(w.done), fail(why)});
    }
    waiting_.clear();
    deadlines_.clear();
    size_ = 0;
    return out;
}

bool acknowledgements::for_others() const {
    return std::any_of(waiting_.lower_bound({2}), waiting_.end(),
                       [](const auto& queue) { return !queue.second.empty(); });
}

instant acknowledgements::deadline() const {
    return deadlines_.empty() ? instant::never() : deadlines_.begin()->first;
}

} // namespace weft
