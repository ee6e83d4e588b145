#pragma once
#include "replica/areas/area_set.hpp"
#include "replica/attachments/attachment_keeper.hpp"
#include "replica/devices/device_areas.hpp"
#include "replica/devices/device_door.hpp"
#include "replica/member/background_check.hpp"
#include "replica/member/pending_watch.hpp"
#include "replica/member/pending_work.hpp"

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

// Owns what a member builds on its areas: attachments, devices, pending work and the check of files. It only
// routes the hooks to them. It lives as long as the area_set, because a caller's area can outlive the member.
// `start` makes the parts and they are never replaced, so any thread may get them.
class member_features final : public area_hooks {
public:
    member_features(area_set& areas, device_entrance entrance, worker_maker make_worker)
        : areas_(areas), entrance_(std::move(entrance)), make_worker_(std::move(make_worker)) {}

    [[nodiscard]] attachment_keeper& attachments() const { return *attachments_; }
    // Null unless the member serves devices.
    [[nodiscard]] device_door* door() const { return door_.get(); }
    // Null unless this replica is a device.
    [[nodiscard]] device_areas* device() { return device_ ? &*device_ : nullptr; }
    [[nodiscard]] pending_work& work() { return *pending_; }
    [[nodiscard]] pending_watch& watch_of_pending() const { return *watch_; }
    void unsubscribe(subscription_id id);

    [[nodiscard]] result<void> start() override;
    void on_started() override;
    void before_member_closes() override;
    void stop() override;
    void on_opened(driver& engine) override;
    void configure(core& locked) override;
    void complete_summary(driver& engine, area_summary& summary) override;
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
    area_set& areas_;
    device_entrance entrance_;
    worker_maker make_worker_;

    std::shared_ptr<attachment_keeper> attachments_;
    std::shared_ptr<device_door> door_;
    std::optional<device_areas> device_;
    std::optional<pending_work> pending_;
    std::shared_ptr<pending_watch> watch_;
    std::optional<background_check> check_;
};

[[nodiscard]] std::shared_ptr<area_set> make_area_set(std::unique_ptr<area_store> store,
                                                      area_set::opener open_area,
                                                      device_entrance entrance,
                                                      worker_maker make_worker);
[[nodiscard]] member_features& features_of(area_set& areas);
[[nodiscard]] member_features& features_of(const driver& engine);

} // namespace weft
