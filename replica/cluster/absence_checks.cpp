#include "replica/cluster/absence_checks.hpp"

#include "base/limits.hpp"
#include "base/plain_text.hpp"

#include <algorithm>

namespace weft {

absence_checks::absence_checks(const engine_options& options, step_context& step, peers& peers,
                               const sessions& sessions)
    : options_(options), step_(step), peers_(peers), sessions_(sessions) {}

void absence_checks::begin(std::vector<std::string> gone, instant now, instant deadline,
                           std::function<void(result<void>)> callback) {
    checks_.push_back(
        {std::move(gone), now.after_ms(sessions_.relink_ms()), deadline, std::move(callback)});
    step_.again();
}

void absence_checks::cancel(const error& why) {
    for (absence_check& one : std::exchange(checks_, {}))
        step_.ask(answer{std::move(one.callback), fail(why)});
    next_ = instant::never();
}

void absence_checks::advance() {
    next_ = instant::never();
    for (absence_check& one : std::exchange(checks_, {})) {
        if (auto outcome = verdict(one)) {
            step_.ask(answer{std::move(one.callback), *std::move(outcome)});
            continue;
        }
        next_ = std::min({next_, one.deadline, one.question == 0 ? one.asks_at : instant::never()});
        checks_.push_back(std::move(one));
    }
}

// Whether nobody is left who could relay.
bool absence_checks::is_alone(const absence_check& one) const {
    return sessions_.size() == 0 &&
           std::ranges::all_of(peers_.other_members(), [&](const std::string& name) {
               return std::ranges::count(one.gone, name) > 0;
           });
}

// Nothing while the check goes on.
std::optional<result<void>> absence_checks::verdict(absence_check& one) {
    member_reach& reach = peers_.reach;
    if (options_.is_device() || is_alone(one)) return result<void>();
    if (step_.now >= one.deadline)
        return fail(errc::timed_out, "nothing was claimed: the other members have not said in time "
                                     "whom they are linked with. Try again");
    if (step_.now < one.asks_at) return std::nullopt;
    if (one.question == 0) {
        one.question = reach.ask();
        step_.again();
    }
    if (!reach.is_answered(one.question)) return std::nullopt;
    for (const std::string& name : one.gone) {
        if (auto way = reach.alive().find(name); way != reach.alive().end()) {
            return fail(errc::invalid_argument,
                        "member '" + name + "' is not gone: it runs, and is reached " +
                            (way->second == name ? "from here" : "through '" + way->second + "'") +
                            ". Nothing was claimed. To move its rights, run 'weft transfer' there");
        }
        const member_reach::known_member* known = reach.find(name);
        if (known == nullptr || step_.now >= known->away_from) continue;
        one.question = 0;
        one.asks_at = step_.now.after_ms(limits::heartbeat_ms);
        return std::nullopt;
    }
    return result<void>();
}

} // namespace weft
