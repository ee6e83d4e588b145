#pragma once
#include "base/random.hpp"
#include "replica/presence/onward_links.hpp"
#include "replica/presence/presence_records.hpp"
#include "replica/step/step_context.hpp"
#include "replica/step/subscription_table.hpp"
#include "replica/types/engine_options.hpp"

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <tuple>
#include <vector>

namespace weft {

// Owns this member's entries, and the newest step of every member. Decides who is present, and which steps a
// link still needs. presence_channel moves the steps.
//
//   steps     a step has all entries of its member, so it replaces every earlier step. A member that has
//             entries makes a step when they change, and at least every limits::presence_repeat_ms
//   silence   a step vanishes limits::presence_ms after it was made. Relays pass its age on, so nobody
//             prolongs it. Its number is remembered for longer, so that no late copy brings it back
//   restarts  each process has a life of its own, with its own numbers. Of several lives of one member the
//             one is shown that began last
class presence {
public:
    presence(const engine_options& options, random_generator& random, step_context& step)
        : options_(options), random_(random), step_(step) {}

    // ---- for callers, between two steps

    [[nodiscard]] const presence_entries& own() const { return own_.entries; }
    // Replaces this member's entries. Errors as check_entries; then nothing changes.
    [[nodiscard]] result<void> set(presence_entries all, std::vector<earlier_write> after = {});
    [[nodiscard]] std::vector<member_presence> everybody(instant now) const; // by name
    // `whom` is first told of all who are present. over_limit if there are too many subscribers.
    [[nodiscard]] result<subscription_id> subscribe(presence_callback callback, instant now);
    void unsubscribe(subscription_id id) { subscribers_.erase(id); }

    // ---- for presence_channel

    // A step came. If it is newer than what is here, it is to go over `onward`.
    void take(std::shared_ptr<const presence_step> step, std::int64_t age_ms,
              const onward_links& onward);
    // Grows whenever a link may need a step.
    [[nodiscard]] std::uint64_t revision() const { return revision_; }

    // How far one link has come. A link visits all members in turn, so no member's steps crowd out another's.
    using life_key =
        std::tuple<std::string, std::uint64_t, std::uint64_t>; // member, began_ms, life
    struct cursor {
        std::uint64_t done = 0;  // the revision at the begin of the last whole round; 0: none yet
        std::uint64_t round = 0; // the revision at the begin of the round under way
        std::optional<life_key> next = {}; // where that round goes on
    };
    // For a new link, which lacks all steps that are here.
    [[nodiscard]] cursor new_cursor() const { return {steps_.empty() ? revision_ : 0}; }
    // Appends steps that the link lacks, until `out` has `bytes_max` or more.
    void write(session_id link, cursor& at, byte_writer& out, std::size_t bytes_max) const;
    [[nodiscard]] bool has_more(const cursor& at) const { return at.done < revision_; }

    // Makes this member's step if one is due, lets steps vanish, and tells subscribers.
    void tick(const leave_test& may_leave);
    [[nodiscard]] instant due() const {
        return std::min(own_.unsent ? instant::never() : own_.next_step, next_vanishing_);
    }
    // Whether some member has a step here, or is about to make one.
    [[nodiscard]] bool has_steps() const { return own_.changed || own_.unsent || !steps_.empty(); }
    [[nodiscard]] bool is_watched() const { return !subscribers_.empty(); }
    [[nodiscard]] std::size_t members() const { return shown_.size(); } // that are present

private:
    struct held_step {
        std::shared_ptr<const presence_step> step;
        instant made;
        std::uint64_t revision = 0;
        onward_links onward;
    };
    struct vanished_life {
        std::uint64_t number = 0; // of its last step
        instant at;
    };

    void make_step();
    void hold(held_step& place, std::shared_ptr<const presence_step> step, instant made,
              const onward_links& onward);
    void let_vanish();
    void show(const std::string& member);
    [[nodiscard]] const held_step* newest_life(const std::string& member) const;
    [[nodiscard]] member_presence shown_as(const held_step& held, instant now) const;
    void notify(std::shared_ptr<const presence_callback> callback,
                std::shared_ptr<const std::vector<presence_event>> events);

    const engine_options& options_;
    random_generator& random_;
    step_context& step_;

    struct {
        presence_entries entries;
        std::vector<earlier_write> after;
        // It waits for its writes. No later step replaces it, or none might ever leave.
        std::shared_ptr<const presence_step> unsent;
        bool changed = false; // since the last step
        std::uint64_t began_ms = 0;
        std::uint64_t life = 0;
        std::uint64_t steps = 0;
        instant next_step = instant::never();
    } own_;
    std::map<life_key, held_step, std::less<>> steps_;
    std::uint64_t revision_ = 1;
    instant next_vanishing_ = instant::never();       // no step vanishes earlier
    std::map<std::uint64_t, vanished_life> vanished_; // by life
    // The step whose entries subscribers were told last, for each member that is present.
    std::map<std::string, std::shared_ptr<const presence_step>> shown_;
    std::vector<presence_event> untold_;
    std::map<subscription_id, std::shared_ptr<const presence_callback>> subscribers_;
    std::uint64_t next_subscriber_ = first_subscription::of_presence;
};

} // namespace weft
