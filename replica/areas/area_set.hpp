#pragma once
#include "base/worker.hpp"
#include "replica/areas/area_channels.hpp"
#include "replica/areas/area_offers.hpp"
#include "replica/areas/area_subscribers.hpp"
#include "replica/areas/held_area.hpp"
#include "replica/areas/joint_changes.hpp"
#include "replica/areas/member_view.hpp"
#include "replica/areas/stored_discovery.hpp"
#include "replica/cluster/area_holders.hpp"
#include "replica/types/area_status.hpp"
#include "replica/types/peer_progress.hpp"
#include "replica/types/pending.hpp"

#include <atomic>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

namespace weft {

class attachment_keeper;
class device_door;
class own_device;
class pending_watch;
class transport_registry;
class wait_watch;
struct device_account;
struct heal_offer;

// The transports of a member's listeners for devices, and the pin of their key.
struct device_entrance {
    transport_registry* transports = nullptr;
    std::function<std::string()> pin = {};
};

// What is needed to open the engine of one area.
struct area_opening {
    std::string name;
    std::unique_ptr<area_ties> ties;
    std::unique_ptr<disk> files;
    bool expects_state = false; // if the area is empty, it awaits its first state
    // The directory may be a copy, or the store's end was cut, since the area was last open.
    bool copied = false;
    bool cut = false;
    const member_view* member = nullptr; // it lives as long as `ties`
};

// When an area_set has to tick next, and why.
struct area_pace {
    std::unique_ptr<timer> next;
    bool posted = false;
    instant next_storing = instant::never(); // of confirmations
    instant next_idle_check = instant::never();
    instant next_lag_report = instant::never(); // while no peer lags in any area
    instant next_expiry_check;                  // never while no area has an object that expires
};

// What an area_set knows of its member's archive.
struct archive_of_areas {
    std::uint64_t hash = 0;         // as in area_summary::archived_at; 0 without an archive
    std::vector<std::string> lacks; // closed areas
};

// What an area_set has at a member that serves devices, or on a device.
struct device_parts {
    std::shared_ptr<device_door> door;
    std::shared_ptr<own_device> own;
    std::shared_ptr<wait_watch> waits;
    std::uint64_t restored_ms = 0; // as a member has told this device
    bool fears_restore = false;    // it was refused for a restore, and has not been served since
};

// Owns the areas of a member beside the common one: docs/internals/decisions/0014-an-engine-for-each-area.md.
//
//   open      an area in use has a core and a driver of its own. Its files lie in the area_store, and its
//             links are channels in the member's links
//   closed    an idle area is a summary in memory. It is opened again when a caller asks for it, or when a
//             peer's summary differs
//   threads   loop thread only, except where a comment says otherwise. Drivers call in from inside their
//             steps. Those calls only note work, which `tick` does in a later task
//
// area_set.cpp opens and closes areas, area_links.cpp links them, and area_release.cpp gives them up.
// area_devices.cpp has what differs on a device, and at a member that serves devices.
class area_set : public std::enable_shared_from_this<area_set> {
public:
    using opener = std::function<result<std::shared_ptr<driver>>(area_opening)>;
    area_set(std::unique_ptr<area_store> store, opener open_area);
    ~area_set();

    // The member's driver has started. Opens the areas that must not stay closed.
    [[nodiscard]] result<void> start(const std::shared_ptr<driver>& member,
                                     device_entrance entrance,
                                     std::function<std::unique_ptr<worker>(loop&)> make_worker);

    // ---- for callers, from any thread

    [[nodiscard]] bool is_partial() const { return partial_; }
    // Whether the member has, or had in this process, any area beside the common one.
    [[nodiscard]] bool in_use() const { return in_use_.load(std::memory_order_relaxed); }
    // Whether the member knows that it was removed. The second says true once a second at most.
    [[nodiscard]] bool is_removed() const { return view_.is_removed(); }
    [[nodiscard]] bool may_warn_of_removal(instant now) { return view_.may_warn_of_removal(now); }
    [[nodiscard]] bool finishing() const { return finishing_; }
    // Null if the area is not open.
    [[nodiscard]] std::shared_ptr<replica> find_open(std::string_view name);
    [[nodiscard]] std::vector<area_status> status(bool with_holders = true);
    // On a device. It names only waits that hold up some change, and histories that differ.
    [[nodiscard]] own_device_status status_of_device(driver& common);
    [[nodiscard]] wait_watch& waits() const { return *devices_.waits; }
    [[nodiscard]] pending_watch& watch_of_pending() const { return *pending_; }
    // At a member: that device is not served until an operator allows it.
    void shut_out(const std::string& device, const std::string& why);
    // What counts against the quotas of devices there. It opens no area.
    [[nodiscard]] area_usage usage_of(const std::string& name);
    [[nodiscard]] std::size_t held_count() const { return held_.size(); }
    [[nodiscard]] area_totals totals(bool reaches_only_partial = false);
    [[nodiscard]] std::vector<std::shared_ptr<driver>> open_engines();
    // For each of these members, how many of its areas have changed after that time.
    [[nodiscard]] std::map<std::string, std::uint64_t>
    changed_since(const std::map<std::string, instant>& members);
    [[nodiscard]] subscription_id subscribe(area_callback callback) {
        return subscribers_.add(std::move(callback));
    }
    void unsubscribe(subscription_id id);
    [[nodiscard]] joint_changes& joints() { return joints_; }
    // Null unless the member serves devices.
    [[nodiscard]] device_door* door() const { return devices_.door.get(); }
    // Null unless this replica is a device.
    [[nodiscard]] const own_device* device() const { return devices_.own.get(); }
    // Nothing at a member. The second call is for a device, and asks for that member's release.
    [[nodiscard]] std::optional<heal_offer> offer_to_heal(const std::string& area) const;
    [[nodiscard]] bool lets_heal(const std::string& member) const;
    [[nodiscard]] std::uint64_t
    accepted_loss_ms() const; // the newest that a linked member has told a device
    // On a device: forbidden unless it may write in that area.
    [[nodiscard]] result<void> check_write(std::string_view area) const;

    // ---- for callers, on the loop

    // not_held names who holds it.
    [[nodiscard]] result<std::shared_ptr<replica>> open(const std::string& name);
    [[nodiscard]] result<void> hold(const std::string& name);
    using answer = std::function<void(result<void>)>;
    enum class unconfirmed : std::uint8_t {
        is_waited_for,
        is_erased
    }; // the second only on a device
    void release(const std::string& name, std::int64_t timeout_ms, answer done,
                 unconfirmed own = unconfirmed::is_waited_for);
    void when_synced(const std::string& name, std::int64_t timeout_ms, answer done);
    // Waits only while a peer may bring the first state of the common area. It never fails.
    void when_no_state_comes(std::int64_t timeout_ms, answer done);
    // Calls `then` once the area has a session with each linked member that holds it, or a little later.
    void when_linked(const std::string& name, std::function<void()> then);
    // As replica::when_peer, for all areas that the peer holds.
    void when_peer(const std::string& peer, peer_wait what, instant until, answer done);
    // What follows the changes in that wait: files, and areas without a grant. An empty `area` means all.
    void when_peer_has_rest(const std::string& peer, const std::string& area, instant until,
                            answer done);
    [[nodiscard]] bool has_areas_or_files() const;
    [[nodiscard]] std::vector<peer_progress> progress_of_peers();
    // The one answer to "is all work uploaded?". Nothing while logs have yet to be read: call it again.
    [[nodiscard]] std::optional<pending_status> pending();
    void ask_for_confirmations();
    // The devices that may write in that area, unless they are linked here and have given all their changes.
    [[nodiscard]] std::vector<std::string> unheard_devices(const std::string& name);

    [[nodiscard]] attachment_keeper& attachments() const { return *attachments_; }
    // Of the areas that have any, the common one first. Opens none.
    [[nodiscard]] std::vector<attachment_totals> attachments_by_area();
    [[nodiscard]] std::vector<std::string> areas_with_attachments(); // as in engine_port
    // Calls `done` when `is_over` holds, with false if it does not in time or the member closes.
    void when(std::function<bool()> is_over, std::int64_t timeout_ms,
              std::function<void(bool)> done) {
        wait({std::move(is_over), now().after_ms(timeout_ms), std::move(done)});
    }

    // What the common area would lose with each region. From any thread; only the loop finds the ages.
    [[nodiscard]] static std::vector<region_exposure>
    common_exposure(driver& member, const std::optional<std::string>& archive_region);
    // Adds what an area would lose with each region.
    void add_exposure(const std::string& name, const std::optional<std::string>& archive_region,
                      std::vector<region_exposure>& regions);

    // ---- for archives and backups, on the loop

    [[nodiscard]] std::vector<std::string> names() const;
    // As in area_summary; nothing if the area is open or stopped.
    [[nodiscard]] std::optional<std::uint64_t> hash_while_closed(const std::string& name);
    [[nodiscard]] bool lacks_areas() const { return circle_->lacks_areas; }
    [[nodiscard]] bool has_unarchived() const { return !archive_.lacks.empty(); }

    // ---- for drivers

    void stepped(driver& engine, const core_glance& now);
    void on_frame(session_id over, const area_message& incoming);
    void sends(driver& engine, session_id to, const runs_message& runs);
    void on_part_ready(driver& engine, const part_ready& ready);
    // On a device: up to which size the log of one area keeps confirmed runs.
    [[nodiscard]] std::uint64_t confirmed_bytes_allowed() const;
    void on_drained();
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

    // ---- for device_channels

    [[nodiscard]] const std::set<std::string>& unoffered() const { return view_.unoffered(); }
    // As in area_summary; 0 if the area does not exist here.
    [[nodiscard]] std::uint64_t state_hash_of(const std::string& name);
    // What this member says when it closes a channel of that area.
    [[nodiscard]] channel_close closing_of(const std::string& name);
    // Opens the area. not_held if it cannot be opened, or awaits its first state.
    [[nodiscard]] result<void> open_for_devices(const std::string& name);
    // Gives the channel to the open area, once the area's files are durable. `device` is as in link_up.
    void adopt_channel(const std::string& name, std::unique_ptr<weft::link> channel,
                       std::shared_ptr<device_account> device = {});

    // ---- for attachment_keeper

    [[nodiscard]] bool may_read(const std::string& name) const; // always, but on a device
    // Whether the peer on that link is known to hold the area.
    [[nodiscard]] bool is_held_at(session_id peer, const std::string& name);
    // Whether the area is open, or there is room to open one that nobody waits for.
    [[nodiscard]] bool may_open_now(const std::string& name) const;

    // ---- for joint_changes

    [[nodiscard]] bool holds(const std::string& name) const;
    // The empty name gives the member's driver. Null if the area is not open.
    [[nodiscard]] std::shared_ptr<driver> engine_of(const std::string& name);
    [[nodiscard]] result<std::shared_ptr<driver>> open_engine(const std::string& name);
    // Opens the area's channels before those of other areas.
    void link_now(const std::string& name);
    // Asks the linked full members which parts of that change this member holds. False if there is none.
    bool ask_for_parts(std::uint64_t number);
    void report_rate_limited(const std::string& what, const std::string& text);

private:
    struct waiter {
        std::function<bool()> is_over;
        instant until;
        std::function<void(bool in_time)> then;
    };

    // area_set.cpp
    [[nodiscard]] held_area* find(std::string_view name);
    [[nodiscard]] result<held_area*> add(const std::string& name);
    [[nodiscard]] result<held_area*> open_area(const std::string& name);
    [[nodiscard]] result<void> open_area(held_area& area);
    [[nodiscard]] error not_held(const std::string& name) const;
    [[nodiscard]] std::vector<held_area*> all_held();
    [[nodiscard]] bool expects_state(const held_area& area) const;
    [[nodiscard]] area_summary summary_now(held_area& area);
    [[nodiscard]] bool begin_closing(held_area& area, bool must);
    void close_idle(instant now);
    void finish(std::function<void()> over);
    void announce(const held_area& area, area_state state);
    void count_closed(held_area& area, std::uint64_t state_bytes);
    void set_expected(held_area& area, bool expected);
    void wait(waiter one);
    void when_member_is_synced(std::int64_t timeout_ms, answer done);
    void tick_soon();
    void tick();
    void stop();
    [[nodiscard]] instant now() const;

    // area_links.cpp
    [[nodiscard]] area_channels::listener channel_listener();
    void follow_member();
    void tick_discovery();
    void stop_expecting();
    void publish_circle(held_area& area);
    void offer(session_id to, const std::vector<held_area*>& areas, bool last);
    void on_offer(session_id from, const area_offer& incoming);
    void strike_holder(const area_offers::peer& peer, const std::vector<held_area*>& areas);
    void strike_holders_of(const std::string& arrived);
    void on_asked(session_id from, const area_standing& theirs);
    void on_ended(session_id over, const channel_close& ours, const channel_close& theirs);
    void link(held_area& area, bool urgent);
    void open_channel(session_id over, held_area& area);
    void open_channels();
    void send_parts(session_id to, std::uint64_t number);
    [[nodiscard]] bool is_linked(held_area& area);

    // area_devices.cpp
    [[nodiscard]] result<void> start_devices(device_entrance entrance);
    [[nodiscard]] result<void> take_pause();
    [[nodiscard]] result<void> check_hold(const std::string& name) const;
    static void read_backlogs(driver& engine);
    static void store_backlogs(driver& engine);
    void hold_granted();
    void on_terms(session_id from, const device_terms& terms);
    void forget_terms(const std::vector<session_id>& ended);
    void follow_settings();
    [[nodiscard]] bool has_unsaved_clock();
    void save_clock();

    // area_confirmations.cpp
    void read_confirmations(driver& engine, bool were_complete);
    void on_confirmation_news(driver& engine, const core_glance& glance);
    void store_confirmations(driver& engine, bool may_wait = false);
    void store_all_confirmations();
    [[nodiscard]] static bool is_confirmed(driver& engine);
    [[nodiscard]] bool lacks_confirmation(const held_area& area) const;
    void link_unconfirmed(const std::vector<held_area*>& areas);
    void trim_closed_logs();
    void read_restore_note();
    void write_restore_note();
    void on_refused_for_restore();
    void take_back_confirmations(const std::string& name);
    void on_served(std::uint64_t restored_ms);
    [[nodiscard]] std::optional<std::string> why_not_confirmed(held_area& area);

    // area_pending.cpp
    [[nodiscard]] bool count_pending(driver& engine, std::int64_t& budget_bytes,
                                     area_pending& into);
    [[nodiscard]] area_pending pending_at_close(driver& engine);
    [[nodiscard]] area_pending pending_while_closed(const held_area& area) const;
    [[nodiscard]] bool add_pending(const std::string& name, std::int64_t& budget_bytes,
                                   std::uint64_t& weight, pending_status& sum);
    [[nodiscard]] std::optional<std::string> area_without_grant();
    [[nodiscard]] peer_progress progress_of(const std::string& peer);

    // area_attachments.cpp
    void start_attachments(std::function<std::unique_ptr<worker>(loop&)> make_worker);
    void on_part_frame(session_id over, byte_view content);

    // area_report.cpp
    void report_lags();

    // area_expiry.cpp
    void check_expiries();
    void follow_writing_devices(held_area& area);
    void end_expiry_waits(bool only_links);

    // area_exposure.cpp
    [[nodiscard]] region_exposure exposure_of(held_area& area, const region_exposure& lost,
                                              bool archive_stays);

    // area_messages.cpp
    void check_awaited_writes();

    // area_release.cpp
    void erase(const std::string& name, answer done);
    void scrub(answer done);
    void resume_scrubbing();

    // area_removal.cpp
    void release_removed(const std::string& name);

    std::unique_ptr<area_store> store_;
    opener open_area_;
    driver* member_ = nullptr; // from `start` until the member closes
    bool partial_ = false;
    std::atomic<bool> in_use_{false};
    std::atomic<bool> finishing_{false};
    std::string member_name_;
    area_subscribers subscribers_;

    // The loop holds the mutex while it changes the next two, and reads them without it. Other threads hold
    // it while they read.
    std::mutex mutex_;
    std::map<std::string, held_area, std::less<>> held_;
    std::shared_ptr<const member_circle> circle_ = std::make_shared<member_circle>();

    std::set<std::string> open_;
    archive_of_areas archive_;
    // Closed drivers. The loop destroys each once nobody else holds it.
    std::vector<std::shared_ptr<driver>> retired_;

    member_view view_;
    std::shared_ptr<area_channels> channels_;
    area_offers offers_;
    stored_discovery discovery_;
    // The changes whose parts a partial peer is sent once it has offered its areas.
    std::map<session_id, std::vector<std::uint64_t>> unsent_parts_;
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
    device_parts devices_;                           // set by `start`
    std::shared_ptr<attachment_keeper> attachments_; // the same
    std::shared_ptr<pending_watch> pending_;         // the same
};

} // namespace weft
