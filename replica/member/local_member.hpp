#pragma once
#include "replica/areas/area_set.hpp"
#include "replica/attachments/attachment_keeper.hpp"
#include "replica/detours/member_detours.hpp"
#include "replica/devices/device_areas.hpp"
#include "replica/devices/device_door.hpp"
#include "replica/member/background_check.hpp"
#include "replica/member/contact_file.hpp"
#include "replica/member/disk_guard.hpp"
#include "replica/member/endpoints.hpp"
#include "replica/member/pending_watch.hpp"
#include "replica/member/pending_work.hpp"
#include "replica/member/rules_file.hpp"
#include "replica/storage/vote_store.hpp"

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace weft {

// The transports of a member's listeners for devices, and the pin of their key.
struct device_entrance {
    transport_registry* transports = nullptr;
    std::function<std::string()> pin = {};
};

// How many areas a compaction has done, and how many it has to. Both are 0 if none runs. From any thread.
struct area_count {
    std::atomic<std::uint64_t> done{0};
    std::atomic<std::uint64_t> all{0};

    void set(std::uint64_t now_done, std::uint64_t now_all) {
        done = now_done;
        all = now_all;
    }
};

class elector;

// Owns what a member or a device has once, whichever areas it holds: the fields below list that. It decides
// nothing. It routes the hooks of its area_set to the other parts, as member_host routes those of the common
// area's driver.
//
// The host of each driver keeps it alive, because a caller's area can outlive the common one. `attach` and
// `start` make the parts, and they are never replaced, so any thread may get them.
class local_member final : public area_hooks {
public:
    local_member(std::unique_ptr<area_store> store, area_set::opener open_area,
                 transport_registry& transports, device_entrance entrance,
                 worker_maker make_worker);
    ~local_member() override;

    // The driver of the common area was made, or is destroyed. Areas that callers keep lose their files then.
    void attach(driver& common, std::unique_ptr<vote_store> votes, hard_state voted);
    void detach();

    [[nodiscard]] area_set& areas() { return areas_; }
    [[nodiscard]] endpoints& network() { return network_; }
    [[nodiscard]] member_detours& detours() { return detours_; }
    // These two need the driver of the common area.
    [[nodiscard]] elector& election() const;
    [[nodiscard]] contact_file& contacts() const { return *contacts_; }
    [[nodiscard]] attachment_keeper& attachments() const { return *attachments_; }
    // Null unless the member serves devices.
    [[nodiscard]] device_door* door() const { return door_.get(); }
    // Null unless this replica is a device.
    [[nodiscard]] device_areas* device() { return device_ ? &*device_ : nullptr; }
    // For whoever is made before `start`, and asks later.
    [[nodiscard]] const std::optional<device_areas>& device_if_any() const { return device_; }
    [[nodiscard]] pending_work& work() { return *pending_; }
    [[nodiscard]] pending_watch& watch_of_pending() const { return *watch_; }
    [[nodiscard]] area_count& compaction_progress() { return compacted_; }
    // Ends a subscription that no core has.
    void unsubscribe(subscription_id id);
    void check_invariants() const;

    [[nodiscard]] result<void> start() override;
    void on_started() override;
    void before_member_closes() override;
    void stop() override;
    void on_opened(driver& engine) override;
    void on_rules_changed() override;
    void configure(core& locked) override;
    void complete_summary(driver& engine, area_summary& summary) override;
    [[nodiscard]] bool has_set_aside(driver& engine) override;
    void list_archive(const std::string& area) override;
    void on_attachment_news(const std::string& area) override { attachments_->look_at(area); }
    void on_step(bool has_operations) override { watch_->on_news(has_operations); }
    void on_operations(const std::string& area) override;
    void after_member_step(bool has_changed) override;
    void after_area_step(driver& engine, const core_glance& before,
                         const core_glance& now) override;
    void on_tick() override;
    void before_idle_check() override;
    void on_links_checked(const std::vector<session_id>& ended) override;
    void on_offer(session_id from) override { attachments_->on_offer(from); }
    void on_terms(session_id from, const device_terms& terms) override;
    void try_to_heal(driver& engine) override;
    void on_part_frame(session_id over, byte_view content) override;
    [[nodiscard]] bool is_device() const override { return device_.has_value(); }
    [[nodiscard]] result<void> check_read(std::string_view area) const override;
    [[nodiscard]] result<void> check_write(std::string_view area) const override;
    [[nodiscard]] result<void> check_hold(const std::string& area) override;
    [[nodiscard]] result<void> check_release(const std::string& area) override;
    [[nodiscard]] std::optional<std::string> why_not_confirmed(held_area& area) override;
    [[nodiscard]] std::optional<std::string> release_waits_for(driver& engine,
                                                               bool hands_over) override {
        return attachments_->release_waits_for(engine, hands_over);
    }
    void on_release_ended(const std::string& area) override { attachments_->end_release(area); }

private:
    area_set areas_;                         // the named areas, and their channels in the links
    endpoints network_;                      // listeners, and dialing
    member_detours detours_{areas_};         // sessions through relays
    std::shared_ptr<elector> elector_;       // the election of a primary
    std::unique_ptr<contact_file> contacts_; // when each member was last heard
    std::shared_ptr<attachment_keeper> attachments_;
    std::shared_ptr<device_door> door_;     // on a member that serves devices
    std::optional<device_areas> device_;    // on a device
    std::optional<pending_work> pending_;   // what is not uploaded yet
    std::shared_ptr<pending_watch> watch_;  // who waits for that
    std::optional<rules_file> rules_;       // keeps the stored rules for the next start
    std::optional<background_check> check_; // of the bytes that the start has skipped
    std::optional<disk_guard> disk_;        // keeps the way out of a full disk open
    area_count compacted_;

    // What `start` makes the parts from.
    device_entrance entrance_;
    worker_maker make_worker_;
};

[[nodiscard]] local_member& local_member_of(area_set& areas);
[[nodiscard]] local_member& local_member_of(const driver& engine);

} // namespace weft
