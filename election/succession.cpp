#include "election/succession.hpp"

#include "base/limits.hpp"

#include <algorithm>
#include <tuple>

namespace weft {
namespace {

// Smaller differences than these do not count, or the order would change all the time.
constexpr std::int64_t lag_step_ms = 500;
constexpr std::uint32_t load_step = 100;
constexpr std::uint32_t much_less_load = 250;
constexpr std::int64_t small_lag_ms = 2'000;

bool may_follow(const primary_record& now, const successor& one) {
    return !now.settings.stays_in_region || now.region.empty() || one.region == now.region;
}

} // namespace

std::vector<voter_id> order_of(const primary_record& now, std::vector<successor> all) {
    auto rank = [&](const successor& one) {
        std::int64_t first = 0;
        if (now.settings.by == promotion::lag) first = one.lag_ms / lag_step_ms;
        if (now.settings.by == promotion::load) first = one.load / load_step;
        return std::tuple(!one.ready && !one.is_heard, !may_follow(now, one), one.fitness,
                          !one.ready, first, -static_cast<std::int64_t>(one.priority),
                          one.lag_ms / lag_step_ms, std::string_view(one.member));
    };
    std::sort(all.begin(), all.end(),
              [&](const successor& x, const successor& y) { return rank(x) < rank(y); });
    std::vector<voter_id> out;
    out.reserve(all.size());
    for (const successor& one : all) out.push_back(one.id);
    return out;
}

const successor* next_in_line(const primary_record& now, const std::vector<successor>& all) {
    if (all.empty() || now.settings.by == promotion::hand) return nullptr;
    const successor& first = *std::ranges::find(all, order_of(now, all).front(), &successor::id);
    // It need not have caught up: the leader may be the one that lags.
    return first.is_heard && may_follow(now, first) ? &first : nullptr;
}

std::optional<voter_id> heir_of(const primary_record& now, std::uint32_t priority,
                                std::uint32_t load, std::int64_t led_ms,
                                const std::vector<successor>& all) {
    const primary_settings& how = now.settings;
    if (how.failback_ms < 0) return std::nullopt;
    const successor* best = nullptr;
    for (const successor& one : all) {
        bool fits = one.ready && one.fitness == fitness::fit && one.lag_ms < small_lag_ms &&
                    one.linked_ms >= how.failback_ms && may_follow(now, one);
        bool preferred = how.by == promotion::priority && one.priority > priority;
        bool idle = how.by == promotion::load && led_ms >= how.failback_ms &&
                    one.load + much_less_load < load;
        if (!fits || !(preferred || idle)) continue;
        bool better = best == nullptr || one.priority > best->priority ||
                      (one.priority == best->priority && one.load < best->load);
        if (better) best = &one;
    }
    if (best == nullptr) return std::nullopt;
    return best->id;
}

primary_record take_office(primary_record last, const new_leader& who) {
    bool vacant = last.holder.empty();
    const std::string before = vacant && !last.past.empty() ? last.past.front().to : last.holder;
    bool asked_for = last.next == who.name;
    bool elsewhere =
        last.settings.stays_in_region && !last.region.empty() && last.region != who.region;
    bool by_hand = last.settings.by == promotion::hand;
    last.next.clear();
    if (!asked_for && last.holder != who.name && (by_hand || elsewhere)) {
        last.why =
            "'" + before + "' is not heard" +
            (elsewhere ? ", nor any member of region '" + last.region + "' that could take over"
                       : ", and the next one is chosen by hand") +
            "; choose the primary with 'weft primary transfer NAME'";
        last.holder.clear();
        last.since_ms = who.missed_ms;
        return last;
    }
    failover how;
    how.token = who.term;
    how.from = before;
    how.to = who.name;
    // If there was no primary before, the role has been missed since it became vacant.
    how.missed_ms =
        vacant && last.since_ms != 0 ? std::min(last.since_ms, who.missed_ms) : who.missed_ms;
    how.elected_ms = who.now_ms;
    how.why = asked_for            ? last.why
              : before == who.name ? "it was elected again"
                                   : "'" + before + "' was not heard any more";
    last.holder = who.name;
    last.region = who.region;
    last.token = who.term;
    last.since_ms = who.now_ms;
    last.why = how.why;
    last.released = false;
    ++last.elections;
    last.past.insert(last.past.begin(), std::move(how));
    if (last.past.size() > limits::failovers_kept) last.past.resize(limits::failovers_kept);
    return last;
}

} // namespace weft
