#include "replica/presence/messages.hpp"

#include "base/limits.hpp"

#include <algorithm>
#include <utility>

namespace weft {

std::size_t memory_bytes_of(const published_message& what) {
    return sizeof what + what.encoded.size() + what.text.size();
}

// ---- for callers

result<void> messages::publish(std::string_view topic, std::string_view text, instant now,
                               std::vector<earlier_write> after) {
    if (auto good = check_published(topic, text); !good) return good;
    if (held_bytes_ + bytes_from(fastest_) >= limits::messages_waiting_bytes_max / 2) {
        return fail(errc::over_budget,
                    "messages are published faster than any link takes them. This one was not "
                    "sent: wait a moment, and publish it again");
    }
    if (counted_.published == 0) own_life_ = random_.next();
    auto made = encode_published({options_.name, own_life_, ++counted_.published,
                                  std::string(topic), std::string(text), std::move(after)});
    if (is_watched()) untold_.push_back({made, true});
    held_bytes_ += memory_bytes_of(*made);
    held_.push_back({std::move(made), now, now, {}});
    step_.again();
    return {};
}

result<subscription_id> messages::subscribe(listener callback) {
    if (subscribers_.size() >= limits::subscriptions_max) {
        return fail(errc::over_limit, "messages have " + std::to_string(subscribers_.size()) +
                                          " subscriptions already: end one first");
    }
    notify(); // what was published before is for the earlier subscribers
    subscription_id id{next_subscriber_++};
    subscribers_[id] = std::make_shared<const listener>(std::move(callback));
    return id;
}

// ---- messages that come

void messages::take(std::shared_ptr<const published_message> what, std::int64_t age_ms,
                    const onward_links& onward) {
    bool is_own = counted_.published > 0 && what->life == own_life_;
    if (is_own || !is_new(*what)) return;
    ++counted_.received;
    if (is_watched()) untold_.push_back({what, false});
    add({std::move(what), step_.now.after_ms(-age_ms), step_.now, onward});
}

// With too many gaps, the oldest gap counts as seen. With too many publishers, the one that was silent
// longest is forgotten.
bool messages::is_new(const published_message& what) {
    if (!publishers_.contains(what.life) && publishers_.size() >= limits::presence_lives_max) {
        publishers_.erase(std::ranges::min_element(publishers_, {},
                                                   [](const auto& e) { return e.second.heard; }));
    }
    publisher& from = publishers_[what.life];
    from.heard = step_.now;
    auto& seen = from.seen;
    auto behind = seen.upper_bound(what.number);
    auto before = behind == seen.begin() ? seen.end() : std::prev(behind);
    if (before != seen.end() && what.number < before->second) return false;
    if (before == seen.end() || before->second < what.number)
        before = seen.emplace(what.number, 0).first;
    before->second = what.number + 1;
    if (behind != seen.end() && behind->first == before->second) {
        before->second = behind->second;
        seen.erase(behind);
    }
    if (seen.size() > limits::message_gaps_max) {
        seen.begin()->second = std::next(seen.begin())->second;
        seen.erase(std::next(seen.begin()));
    }
    return true;
}

void messages::release(const leave_test& may_leave) {
    for (; !held_.empty(); held_.pop_front()) {
        const waiting_message& first = held_.front();
        if (may_leave(first.what->after)) {
            add({first.what, step_.now, step_.now, {}});
        } else if (step_.now.ms_since(first.made) < limits::earlier_writes_wait_ms) {
            return;
        } else {
            ++counted_.dropped;
            step_.report_rate_limited(
                severity::warning, "messages.dropped", options_.name,
                "the changes that were made before them have not reached this member's disk");
        }
        held_bytes_ -= memory_bytes_of(*first.what);
    }
}

void messages::add(waiting_message fresh) {
    expects_copies_until_ = fresh.came.after_ms(2 * limits::message_age_ms_max);
    fresh.bytes_before = all_bytes_;
    all_bytes_ += memory_bytes_of(*fresh.what);
    queue_.push_back(std::move(fresh));
    while (bytes_from(first_) > limits::messages_waiting_bytes_max) drop_first();
}

// ---- the queue

std::uint64_t messages::bytes_from(position at) const {
    at = std::max(at, first_);
    if (at >= end()) return 0;
    return all_bytes_ - queue_[static_cast<std::size_t>(at - first_)].bytes_before;
}

messages::position messages::first_since(instant since) const {
    auto found =
        std::ranges::find_if(queue_, [since](const auto& one) { return one.came >= since; });
    return first_ + static_cast<position>(found - queue_.begin());
}

void messages::write(session_id link, position linked_at, position& at, byte_writer& out,
                     std::size_t bytes_max) const {
    for (at = std::max(at, first_); at < end(); ++at) {
        const waiting_message& one = queue_[static_cast<std::size_t>(at - first_)];
        if (at >= linked_at && !one.onward.has(link)) continue;
        if (out.size() >= bytes_max) return;
        write_record(out, *one.what, step_.now.ms_since(one.made));
    }
}

void messages::note_sent(position slowest, position fastest) {
    slowest_ = slowest;
    fastest_ = fastest;
    while (options_.is_common() && first_ < slowest_) drop_first();
}

void messages::drop_first() {
    if (first_ >= slowest_ && !queue_.front().onward.none()) {
        ++counted_.dropped;
        step_.report_rate_limited(
            severity::warning, "messages.dropped", options_.name,
            "a link is too slow for the messages: the members behind it miss some");
    }
    queue_.pop_front();
    ++first_;
}

void messages::tick() {
    while (!queue_.empty() && step_.now.ms_since(queue_.front().made) >= limits::message_age_ms_max)
        drop_first();
    if (step_.now >= expects_copies_until_) expects_copies_until_ = instant::never();
    notify();
}

instant messages::due() const {
    if (queue_.empty() && !held_.empty())
        return held_.front().made.after_ms(limits::earlier_writes_wait_ms);
    if (queue_.empty()) return expects_copies_until_;
    return queue_.front().made.after_ms(limits::message_age_ms_max);
}

void messages::notify() {
    if (untold_.empty()) return;
    auto all = std::make_shared<const std::vector<arrival>>(std::exchange(untold_, {}));
    for (const auto& one : subscribers_) {
        auto call = [callback = one.second, all](const result<void>& runs) {
            if (runs) (*callback)(*all);
        };
        step_.ask(answer{std::move(call), {}});
    }
}

} // namespace weft
