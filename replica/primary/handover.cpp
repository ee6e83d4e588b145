#include "replica/primary/handover.hpp"

#include <algorithm>
#include <utility>

namespace weft {
namespace {

constexpr std::int64_t heir_heard_ms_max = 2'000; // the heir may have started a moment ago
constexpr std::int64_t heir_sent_ms_max = 10'000;
constexpr std::int64_t heir_elected_ms_min = 3'000;
constexpr std::int64_t handover_pause_ms = 10'000;

} // namespace

void handover::begin(std::string to, std::string why, cause because, std::int64_t drain_ms) {
    const bool has_stopped_work = stops_work();
    now_ = {std::move(to),
            std::move(why),
            because == cause::request,
            because == cause::need,
            drain_ms,
            phase::checking,
            context_.now().after_ms(heir_heard_ms_max)};
    if (has_stopped_work) stop_work();
}

void handover::stop_work() {
    if (!now_->to.empty())
        context_.log(severity::info, "primary.hands_over", "to '" + now_->to + "': " + now_->why);
    enter(phase::draining, now_->drain_ms);
    jobs_.forbid(std::max(now_->drain_ms, record_.newest().settings.stop_ms));
}

void handover::enter(phase next, std::int64_t ms_max) {
    now_->reached = next;
    now_->until = context_.now().after_ms(ms_max);
}

void handover::on_answer(const member_awaited& answer) {
    if (now_ && now_->wait == answer.number) now_->sent = answer.outcome;
}

void handover::advance(primary_record& next, const std::vector<successor>& others) {
    if (!now_) return;
    if (now_->to.empty()) return release(next);
    const auto heir = std::ranges::find(others, now_->to, &successor::member);
    if (heir == others.end()) return give_up(next, "it does not vote");
    if (now_->reached == phase::checking) return check_heir(next, *heir);
    const bool is_late = context_.now() >= now_->until;
    const bool drained = context_.readings.jobs_running == 0;
    if (now_->reached != phase::electing && !heir->is_heard)
        return give_up(next, "it is not heard any more");
    switch (now_->reached) {
        case phase::checking: break;
        case phase::draining:
            if (!drained && !is_late) return;
            now_->wait = context_.await(now_->to, peer_wait::until_it_has_all, heir_sent_ms_max);
            return enter(phase::sending, heir_sent_ms_max);
        case phase::sending:
            if (!now_->sent) return;
            if (!*now_->sent && !now_->insists) {
                return give_up(next, "it has not got all changes within " +
                                         std::to_string(heir_sent_ms_max / 1'000) + " s (" +
                                         now_->sent->error().detail +
                                         "). Ask again once it has caught up");
            }
            next.next = now_->to;
            next.why = now_->why;
            next.released = has_released();
            return enter(phase::naming, 0);
        case phase::naming:
            enter(phase::electing,
                  std::max(3 * next.settings.times.silence_ms, heir_elected_ms_min));
            return raft_.hand_over(heir->id, context_.now());
        case phase::electing:
            if (is_late) return give_up(next, "it was not elected");
            return raft_.hand_over(heir->id, context_.now());
    }
}

// What ran on an earlier primary may not have ended yet.
bool handover::has_released() const {
    return context_.readings.jobs_running == 0 && context_.now() >= jobs_.starts_at();
}

// A review comes only once the last record is committed.
void handover::release(primary_record& next) {
    if (context_.readings.jobs_running > 0 && context_.now() < now_->until) return;
    if (next.released || !has_released()) return now_.reset();
    next.released = true;
}

void handover::check_heir(primary_record& next, const successor& heir) {
    // An unfit heir would give the role back at once.
    const bool would_return = heir.fitness == fitness::unfit && next.holder == context_.self() &&
                              context_.fitness.level == fitness::fit &&
                              next.settings.by != promotion::hand;
    if (heir.is_heard && !would_return) return stop_work();
    if (context_.now() < now_->until) return;
    give_up(next, heir.is_heard ? "it cannot serve: run 'weft health' there"
                                : "it is not heard. Start it or link it, and ask again");
}

void handover::give_up(primary_record& next, const std::string& why) {
    const std::string text =
        "'" + now_->to + "' has not got the role of the primary, because " + why;
    context_.log(severity::warning, "primary.not_handed_over", text);
    if (now_->is_requested) next.failed = {next.failed.number + 1, now_->to, text};
    if (!next.next.empty()) {
        next.next.clear();
        next.released = false;
        if (!next.holder.empty() && !next.past.empty()) next.why = next.past.front().why;
    }
    if (stops_work()) paused_until_ = context_.now().after_ms(handover_pause_ms);
    now_.reset();
}

} // namespace weft
