#pragma once
#include "replica/areas/area_confirmations.hpp"
#include "replica/areas/area_hooks.hpp"
#include "replica/areas/area_links.hpp"
#include "replica/areas/held_area.hpp"
#include "replica/areas/joint_changes.hpp"
#include "replica/areas/member_view.hpp"
#include "replica/cluster/area_holders.hpp"
#include "replica/step/subscription_table.hpp"
#include "replica/types/area_status.hpp"
#include "replica/types/stop_cause.hpp"

#include <atomic>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace weft {

// What is needed to open the engine of one area.
struct area_opening {
    std::string name;
    std::shared_ptr<area_set> all;
    std::unique_ptr<disk> files;
    bool expects_state = false; // if the area is empty, it awaits its first state
    // The directory may be a copy, or the store's end was cut, since the area was last open.
    bool copied = false;
    bool cut = false;
    rules conflict_rules = {}; // that are in force
};

// When an area_set has to tick next, and why.
struct area_pace {
    std::unique_ptr<timer> next;
    bool posted = false;
    instant next_idle_check = instant::never();
    instant next_lag_report = instant::never(); // while no peer lags in any area
    instant next_expiry_check;                  // never while no area has an object that expires
};

// What an area_set knows of its member's archive.
struct archive_of_areas {
    std::uint64_t hash = 0;         // as in area_summary::archived_at; 0 without an archive
    std::vector<std::string> lacks; // closed areas
};

// The conflict rules of a member, as its area_set knows them.
struct rules_of_areas {
    rules in_force;
    std::uint64_t news = 0;            // as in rule_keeper
    std::vector<std::string> outdated; // closed areas whose conflicts were counted by other rules
};

// Owns the areas of a member beside the common one: docs/internals/decisions/0014-an-engine-for-each-area.md.
//
//   open      an area in use has a core and a driver of its own. Its files lie in the area_store, and its
//             links are channels in the member's links
//   closed    an idle area is a summary in memory. It is opened again when a caller asks for it, or when a
//             peer's summary differs
//   threads   loop thread only, except where a comment says otherwise. Drivers call in from inside their
//             steps. Those calls only note work, which `tick` does in a later task
//   always    `open_names` lists exactly the areas that have a driver, and each driver knows its area
//
// This class decides only when an area opens and closes. All else is built on its public calls.
class area_set {
public:
    using opener = std::function<result<std::shared_ptr<driver>>(area_opening)>;
    // `hooks` owns this set, and is not called before `start`.
    area_set(std::unique_ptr<area_store> store, opener open_area, area_hooks& hooks);

    // The member's driver has started. Opens the areas that must not stay closed.
    [[nodiscard]] result<void> start(const std::shared_ptr<driver>& member);

    // ---- from any thread

    // These keep the owner alive, and so this set.
    [[nodiscard]] std::shared_ptr<area_set> shared_from_this() {
        return {hooks_->shared_from_this(), this};
    }
    [[nodiscard]] std::weak_ptr<area_set> weak_from_this() { return shared_from_this(); }
    [[nodiscard]] bool is_partial() const { return partial_; }
    // Whether the member has, or had in this process, any area beside the common one.
    [[nodiscard]] bool in_use() const { return in_use_.load(std::memory_order_relaxed); }
    [[nodiscard]] const std::atomic<bool>& finishing() const { return finishing_; }
    std::atomic<bool> awaits_restore{false}; // as in replica_status
    [[nodiscard]] const std::string& member_name() const { return member_name_; }
    // Null if the area is not open.
    [[nodiscard]] std::shared_ptr<replica> find_open(std::string_view name);
    [[nodiscard]] static std::shared_ptr<replica> view_of(std::shared_ptr<driver> engine);

    // ---- its parts; each says on which threads it may be used

    [[nodiscard]] subscription_table<area_callback>& subscribers() { return subscribers_; }
    [[nodiscard]] area_store& store() { return *store_; }
    [[nodiscard]] member_view& view() { return view_; }
    [[nodiscard]] area_links& links() { return links_; }
    [[nodiscard]] confirmation_store& confirmations() { return confirmations_; }
    [[nodiscard]] joint_changes& joints() { return joints_; }
    [[nodiscard]] area_hooks& hooks() { return *hooks_; }
    [[nodiscard]] const archive_of_areas& archive() const { return archive_; }

    // ---- the table of areas

    // Other threads hold this lock while they use the next three. The loop holds it while it changes them.
    [[nodiscard]] std::unique_lock<std::mutex> lock() { return std::unique_lock(mutex_); }
    [[nodiscard]] std::map<std::string, held_area, std::less<>>& held() { return held_; }
    [[nodiscard]] held_area* find(std::string_view name);
    [[nodiscard]] const std::shared_ptr<const member_circle>& circle() const { return circle_; }

    [[nodiscard]] std::vector<held_area*> all_held();
    [[nodiscard]] std::vector<std::string> names() const;
    [[nodiscard]] const std::set<std::string>& open_names() const { return open_; }
    [[nodiscard]] bool holds(const std::string& name) const;
    // The empty name gives the member's driver. Null if the area is not open.
    [[nodiscard]] std::shared_ptr<driver> engine_of(const std::string& name);
    [[nodiscard]] bool expects_state(const held_area& area) const;
    void set_expected(held_area& area, bool expected);
    void set_circle(std::shared_ptr<const member_circle> circle);
    void mark_in_use() { in_use_ = true; }

    [[nodiscard]] bool is_disk_full() const { return disk_.full; }

    // ---- opening and closing

    [[nodiscard]] result<held_area*> add(const std::string& name);
    [[nodiscard]] result<void> hold(const std::string& name);
    // not_held names who holds it.
    [[nodiscard]] result<std::shared_ptr<replica>> open(const std::string& name);
    [[nodiscard]] result<std::shared_ptr<driver>> open_engine(const std::string& name);
    [[nodiscard]] result<held_area*> open_area(const std::string& name);
    [[nodiscard]] result<void> open_area(held_area& area);
    // Whether the area is open, or there is room to open one that nobody waits for.
    [[nodiscard]] bool may_open_now(const std::string& name) const;
    // `is_starting`: nobody uses an area yet, so any may close to free memory.
    void close_idle(instant when, bool is_starting = false);
    // Gives the open areas the rules of the common area, if those have changed. The closed areas are opened,
    // a few at a time, so that their reports follow.
    void follow_rules();
    // Forgets a closed area, and removes its files.
    void erase(const std::string& name);

    // ---- the member's loop

    // From `start` until the member closes, which any callback or opening may cause. The next two need it.
    [[nodiscard]] bool is_running() const { return member_ != nullptr; }
    [[nodiscard]] error why_closed() const { return failure_->why_closed(); }
    [[nodiscard]] driver& member() const { return *member_; }
    [[nodiscard]] instant now() const;
    // `then` is called when `is_over` holds, with false if it does not in time or the member closes.
    struct waiter {
        std::function<bool()> is_over;
        instant until;
        std::function<void(bool in_time)> then;
    };
    void wait(waiter one);
    void tick_soon();

    // ---- for drivers

    void stepped(driver& engine, const core_glance& glance);
    void on_part_ready(driver& engine, const part_ready& ready);
    void wake_areas(); // subscribers have caught up
    // Whether the loop is inside the effects of an area's step. No driver may close then.
    [[nodiscard]] bool performs();
    void before_close(driver& engine);
    void after_close(driver& engine, result<void>& outcome);
    // The member stops without a clean close; with `why`, callers are notified.
    void abandon(const std::optional<error>& why);

    // The member's driver is destroyed. Callers may keep areas for longer, and so this set, but not its
    // files.
    void end();

    void check_invariants() const;

private:
    // By how much the small open areas are over key_cache::allowance_bytes.
    [[nodiscard]] std::uint64_t excess_bytes() const;
    [[nodiscard]] bool begin_closing(held_area& area, bool must);
    void finish(std::function<void()> over);
    void announce(const held_area& area, area_state state);
    void count_closed(held_area& area, std::uint64_t state_bytes);
    void open_some(std::vector<std::string>& names);
    void tick();
    void stop();

    std::unique_ptr<area_store> store_;
    opener open_area_;
    std::shared_ptr<const stop_cause> failure_ = std::make_shared<stop_cause>();
    driver* member_ = nullptr; // from `start` until the member closes
    bool partial_ = false;
    std::atomic<bool> in_use_{false};
    std::atomic<bool> finishing_{false};
    std::string member_name_;
    subscription_table<area_callback> subscribers_{first_subscription::of_areas};

    // The loop holds the mutex while it changes the next two, and reads them without it. Other threads hold
    // it while they read.
    std::mutex mutex_;
    std::map<std::string, held_area, std::less<>> held_;
    std::shared_ptr<const member_circle> circle_ = std::make_shared<member_circle>();

    std::set<std::string> open_;
    archive_of_areas archive_;
    rules_of_areas rules_;
    // Closed drivers. The loop destroys each once nobody else holds it.
    std::vector<std::shared_ptr<driver>> retired_;

    member_view view_;
    area_links links_{*this};
    confirmation_store confirmations_{*this};
    joint_changes joints_;

    std::list<waiter> waiters_;
    std::set<std::string> removed_; // areas that this member is asked to release
    std::set<std::string>
        awaiting_writes_; // areas with messages that wait for writes in other areas
    struct {
        bool full = false;
        bool published = false; // what the open areas know
    } disk_;
    area_pace pace_;
    area_hooks* hooks_;
};

} // namespace weft
