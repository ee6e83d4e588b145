#include "replica/runtime/write_order.hpp"

#include <algorithm>
#include <iterator>

namespace weft {
namespace {

constexpr std::int64_t space_retry_ms = 1'000; // how often a full disk is tried again

} // namespace

void write_order::start(listener callback) {
    listener_ = std::move(callback);
    space_timer_ = run_.make_timer([this, owner = listener_.owner] {
        if (auto alive = owner.lock()) write_pending();
    });
}

void write_order::start_full(const replica_identity& who) {
    unpersisted_ = who;
    runs_need_identity_ = true;
    on_written(fail(errc::disk_full, "the start"));
}

void write_order::stop() {
    stopped_ = true;
    space_timer_.reset();
}

// ---- the identity

void write_order::store(persist_identity& what) {
    unpersisted_ = std::move(what.who);
    runs_need_identity_ = runs_need_identity_ || what.before_runs;
    store_identity();
}

void write_order::store_identity() {
    if (storing_ || !unpersisted_ || stopped_) return;
    storing_ = std::exchange(unpersisted_, std::nullopt);
    identities_.store_later(*storing_, [this, owner = listener_.owner](const result<void>& stored) {
        auto alive = owner.lock();
        if (alive && !stopped_) on_identity_stored(stored);
    });
}

void write_order::on_identity_stored(const result<void>& stored) {
    auto who = std::exchange(storing_, std::nullopt);
    if (stored) {
        if (!unpersisted_) runs_need_identity_ = false;
    } else {
        if (!unpersisted_) unpersisted_ = std::move(who);
        on_written(stored);
        if (stopped_) return;
    }
    // On a full disk, files are removed even without the new identity, to make space.
    if (!unpersisted_ || disk_full_) perform_behind_identity();
    if (stored) write_pending();
    if (!stopped_) send_withheld();
}

void write_order::perform_behind_identity() {
    for (effect& e : std::exchange(behind_identity_, {})) listener_.perform(e);
}

// ---- runs

void write_order::append(append_log& what) {
    for (const shared_bytes& run : what.runs) waiting_bytes_ += run.view.size();
    unlogged_.insert(unlogged_.end(), std::make_move_iterator(what.runs.begin()),
                     std::make_move_iterator(what.runs.end()));
    if (!stopped_) write_pending();
}

void write_order::write_pending() {
    store_identity();
    if (!unlogged_.empty()) {
        if (runs_need_identity_) return; // what needs an identity must not be in the log before it
        on_written(append_unlogged());
    } else if (!unpersisted_ && !storing_) {
        on_written({});
    }
}

result<void> write_order::append_unlogged() {
    if (auto may = listener_.before_runs ? listener_.before_runs() : result<void>(); !may)
        return may;
    return log_.append(unlogged_);
}

result<void> write_order::write_all_now() {
    if (unpersisted_ || storing_) {
        auto stored = identities_.store(unpersisted_ ? *unpersisted_ : *storing_);
        if (!stored) return stored;
        unpersisted_.reset();
        storing_.reset();
        perform_behind_identity();
    }
    if (unlogged_.empty()) return {};
    auto done = append_unlogged();
    if (done) {
        unlogged_.clear();
        listener_.tried(true);
    }
    return done;
}

void write_order::on_written(const result<void>& done) {
    if (!done && done.error().code != errc::disk_full) return listener_.failed(done.error());
    bool runs = done && !unlogged_.empty();
    if (!done) {
        disk_full_ = true;
        listener_.happened(disk_state{true});
        space_timer_->set(time_.now().after_ms(space_retry_ms));
    } else if (runs) {
        unlogged_.clear();
        waiting_bytes_ = 0;
        send_withheld();
    }
    listener_.tried(runs);
    if (std::exchange(sync_waits_, false)) sync_now();
    if (!done || unpersisted_ || storing_) return;
    if (std::exchange(disk_full_, false)) listener_.happened(disk_state{false});
}

// ---- what waits for runs

// A sync waits while runs wait for an identity. It does not wait for space: the runs that are in the log
// already must be synced.
void write_order::sync() {
    sync_waits_ = runs_wait();
    if (!sync_waits_) sync_now();
}

void write_order::sync_now() {
    log_.sync_later([this, owner = listener_.owner](result<log_index> end) {
        auto alive = owner.lock();
        if (!alive || stopped_) return;
        if (end) {
            listener_.happened(log_synced{*end});
        } else {
            listener_.failed(end.error());
        }
    });
}

// Each is judged again.
void write_order::send_withheld() {
    for (send_message& what : std::exchange(withheld_, {})) {
        effect sent = std::move(what);
        listener_.perform(sent);
    }
}

bool write_order::may_send(send_message& what) {
    auto* batch = std::get_if<runs_message>(&what.what);
    if (carries_data(what.what) && runs_need_identity_ && !disk_full_) {
        withheld_.push_back(std::move(what));
        return false;
    }
    if (batch == nullptr || unlogged_.empty()) return true;
    auto unlogged = [this](const shared_bytes& run) {
        return std::any_of(unlogged_.begin(), unlogged_.end(), [&](const shared_bytes& waiting) {
            return waiting.view.data() == run.view.data();
        });
    };
    bool waits = std::any_of(withheld_.begin(), withheld_.end(),
                             [&](const send_message& w) { return w.session == what.session; });
    auto rest = waits ? batch->runs.begin()
                      : std::find_if(batch->runs.begin(), batch->runs.end(), unlogged);
    if (rest != batch->runs.end())
        withheld_.push_back({what.session, runs_message{{rest, batch->runs.end()}, batch->bare}});
    batch->runs.erase(rest, batch->runs.end());
    return !batch->runs.empty();
}

} // namespace weft
