#include "replica/member/pending_watch.hpp"

#include "base/limits.hpp"
#include "replica/core.hpp"
#include "replica/member/pending_work.hpp"
#include "replica/runtime/driver.hpp"

#include <algorithm>

namespace weft {
namespace {

constexpr std::int64_t pending_rest_ms = 100;
constexpr std::int64_t pending_poll_ms = 1'000; // files come and go without a step

error not_uploaded(const pending_status& now) {
    return {errc::timed_out, "not all is uploaded. Changes left: " + std::to_string(now.changes) +
                                 (now.is_exact ? "" : " or more") +
                                 "; attachments: " + std::to_string(now.attachments) +
                                 ". The replica is " + std::string(to_string(now.state)) +
                                 (now.reason.empty() ? "" : ": " + now.reason)};
}

} // namespace

subscription_id pending_watch::subscribe(pending_callback callback) {
    const subscription_id id = subscribers_.add({std::move(callback)});
    common_.run().post([weak = weak_from_this()] {
        if (auto self = weak.lock()) self->look();
    });
    return id;
}

// Without areas and files the core knows all, and tells it without delay.
subscription_id pending_watch::subscribe_progress(core& common, progress_callback callback) {
    const subscription_id id =
        common.subscribe_progress([weak = weak_from_this(), callback](const peer_progress& now) {
            auto self = weak.lock();
            if (!self || self->is_stopped_) return;
            self->work_.has_areas_or_files() ? self->on_news(true) : callback(now);
        });
    of_progress_.add_as(id, {std::move(callback)});
    is_watched_ = true;
    return id;
}

void pending_watch::unsubscribe(subscription_id id) {
    subscribers_.remove(id);
    of_progress_.remove(id);
}

void pending_watch::ask(std::optional<instant> until, answer done) {
    if (is_stopped_) return done(fail(errc::closed, "the replica is closed"));
    if (questions_.size() >= limits::waiters_max)
        return done(fail(errc::over_limit, "too many callers wait already"));
    questions_.push_back({until, std::move(done)});
    look_at(common_.now());
}

void pending_watch::stop() {
    is_stopped_ = true;
    timer_.reset();
    for (const question& one : std::exchange(questions_, {}))
        one.done(fail(errc::closed, "the replica is closed"));
    subscribers_.clear();
    of_progress_.clear();
}

void pending_watch::look_at(instant when) {
    if (is_stopped_ || when >= due_) return;
    if (!timer_) timer_ = common_.run().make_timer([this] { look(); });
    due_ = when;
    timer_->set(std::max(when, common_.now()));
}

void pending_watch::look() {
    auto keep = shared_from_this();
    if (is_stopped_ || common_.closed()) return;
    due_ = instant::never();
    is_watched_ =
        false; // before the tables are read, so that a new subscriber's mark is not overwritten
    const bool wants_pending = !subscribers_.empty() || !questions_.empty();
    const bool wants_progress = !of_progress_.empty();
    if (!wants_pending && !wants_progress) return;
    is_watched_ = true;

    const instant began = common_.now();
    std::vector<std::function<void()>> calls;
    if (wants_progress && work_.has_areas_or_files()) {
        for (const peer_progress& one : work_.progress_of_peers()) tell(one, calls);
    }
    const auto now = wants_pending ? work_.pending() : std::nullopt;
    if (is_stopped_) return;
    if (now) tell(*now, calls);
    if (now && !questions_.empty()) work_.ask_for_confirmations();
    rested_at_ = began.after_ms(std::max(pending_rest_ms, 10 * common_.now().ms_since(began)));
    look_at(wants_pending && !now ? began : rested_at_.after_ms(pending_poll_ms));
    for (const question& one : questions_) look_at(one.until.value_or(began));
    for (const auto& call : calls) call(); // it may close the replica
}

void pending_watch::tell(const pending_status& now, std::vector<std::function<void()>>& calls) {
    questions_.remove_if([&](const question& one) {
        const bool is_met = !one.until || now.uploaded;
        if (!is_met && common_.now() < *one.until) return false;
        calls.emplace_back(
            [done = one.done, now, is_met] { is_met ? done(now) : done(fail(not_uploaded(now))); });
        return true;
    });
    subscribers_.update([&](subscriber& one) {
        if (one.told) one.told->last_contact_ms = now.last_contact_ms; // that alone is no news
        if (std::exchange(one.told, now) == now) return;
        calls.emplace_back([this, callback = one.callback, now] {
            if (!is_stopped_) callback(now);
        });
    });
}

// A peer may have lacked a change, and got it, between two looks.
void pending_watch::tell(const peer_progress& now, std::vector<std::function<void()>>& calls) {
    of_progress_.update([&](progress_subscriber& one) {
        const auto [before, changes] = std::exchange(one.seen[now.peer], {now, changes_});
        const bool is_news = (now.has_all && (!before.has_all || changes != changes_)) ||
                             (now.gave_all && !before.gave_all);
        if (!is_news) return;
        calls.emplace_back([this, callback = one.callback, now] {
            if (!is_stopped_) callback(now);
        });
    });
}

} // namespace weft
