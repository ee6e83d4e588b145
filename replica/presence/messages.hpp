#pragma once
#include "base/random.hpp"
#include "replica/presence/onward_links.hpp"
#include "replica/presence/presence_records.hpp"
#include "replica/step/step_context.hpp"
#include "replica/step/subscription_table.hpp"
#include "replica/types/engine_options.hpp"

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

namespace weft {

// Owns the messages that wait for links, and knows which messages were here before. Decides whether a message
// is new, and when a waiting one is dropped. presence_channel moves the messages.
//
//   once     a message is named by the life of its publisher and a number. Ways through a mesh may overtake
//            each other, so the numbers that came are kept as ranges
//   queue    all links share one queue, and each link has a position in it. A message leaves the queue when
//            all links have passed it, when it is too old, or when the queue is full
//   areas    an area's channels are opened on demand. So in an area a message stays until it is too old
class messages {
public:
    // A message that a subscriber is to be told of. The queue and all subscribers share it.
    struct arrival {
        std::shared_ptr<const published_message> what;
        bool local = false;
    };
    using listener = std::function<void(const std::vector<arrival>&)>;
    using position = std::uint64_t; // counts all messages that were ever in the queue

    messages(const engine_options& options, random_generator& random, step_context& step)
        : options_(options), random_(random), step_(step) {}

    // ---- for callers, between two steps

    // Errors as check_published. over_budget while not even the fastest link keeps up.
    [[nodiscard]] result<void> publish(std::string_view topic, std::string_view text, instant now,
                                       std::vector<earlier_write> after = {});
    // over_limit if there are too many subscribers.
    [[nodiscard]] result<subscription_id> subscribe(listener callback);
    void unsubscribe(subscription_id id) { subscribers_.erase(id); }

    // ---- for presence_channel

    // A message came. If it is new, it is to go over `onward`.
    void take(std::shared_ptr<const published_message> what, std::int64_t age_ms,
              const onward_links& onward);
    // A message that came is not told, because its sender's earlier writes did not come.
    void count_dropped() { ++counted_.dropped; }
    [[nodiscard]] position end() const { return first_ + queue_.size(); }
    // The position of the first waiting message that came here at `since` or later.
    [[nodiscard]] position first_since(instant since) const;
    // Appends the messages for that link from `at` on, until `out` has `bytes_max` or more, and advances
    // `at`. Messages before `linked_at` arrived before the link came up, and the link gets all of them.
    void write(session_id link, position linked_at, position& at, byte_writer& out,
               std::size_t bytes_max) const;
    // Says where the slowest and the fastest link stand.
    void note_sent(position slowest, position fastest);

    // Gives own messages to the links, in their order, as far as they may leave.
    void release(const leave_test& may_leave);
    // Drops old messages, and tells subscribers.
    void tick();
    [[nodiscard]] instant due() const;

    [[nodiscard]] bool has_waiting() const { return !queue_.empty() || !held_.empty(); }
    // Whether a copy of a message that was here may still come.
    [[nodiscard]] bool expects_copies() const { return expects_copies_until_ != instant::never(); }
    [[nodiscard]] bool is_watched() const { return !subscribers_.empty(); }
    struct totals {
        std::uint64_t published = 0;
        std::uint64_t received = 0;
        std::uint64_t dropped = 0; // before all links had them, or before they were told
    };
    [[nodiscard]] const totals& counted() const { return counted_; }

private:
    struct waiting_message {
        std::shared_ptr<const published_message> what;
        instant made;
        instant came;
        onward_links onward;
        std::uint64_t bytes_before = 0; // of all messages that were in the queue before this one
    };
    struct publisher {
        std::map<std::uint64_t, std::uint64_t> seen; // ranges of numbers: first -> end
        instant heard;
    };

    [[nodiscard]] bool is_new(const published_message& what);
    void add(waiting_message fresh);
    void drop_first();
    [[nodiscard]] std::uint64_t bytes_from(position at) const;
    void notify();

    const engine_options& options_;
    random_generator& random_;
    step_context& step_;

    std::uint64_t own_life_ = 0; // drawn for the first own message
    totals counted_;
    std::map<std::uint64_t, publisher> publishers_; // by life
    instant expects_copies_until_ = instant::never();

    std::deque<waiting_message> held_; // own ones that are not in the queue yet
    std::uint64_t held_bytes_ = 0;
    std::deque<waiting_message> queue_;
    position first_ = 0;
    std::uint64_t all_bytes_ = 0; // of all messages that were ever in the queue
    position slowest_ = 0;
    position fastest_ = 0;

    std::vector<arrival> untold_;
    std::map<subscription_id, std::shared_ptr<const listener>> subscribers_;
    std::uint64_t next_subscriber_ = first_subscription::of_messages;
};

// What a message counts for in a queue.
[[nodiscard]] std::size_t memory_bytes_of(const published_message& what);

} // namespace weft
