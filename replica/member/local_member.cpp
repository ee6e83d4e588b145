#include "replica/member/local_member.hpp"

#include "replica/areas/area_set.hpp"
#include "replica/attachments/area_attachments.hpp"
#include "replica/core.hpp"
#include "replica/devices/device_serving.hpp"
#include "replica/resets/mender.hpp"
#include "replica/runtime/driver.hpp"

namespace weft {

std::shared_ptr<area_set> make_area_set(std::unique_ptr<area_store> store,
                                        area_set::opener open_area, device_entrance entrance,
                                        worker_maker make_worker) {
    return std::make_shared<area_set>(std::move(store), std::move(open_area), [&](area_set& areas) {
        return std::make_unique<member_features>(areas, std::move(entrance),
                                                 std::move(make_worker));
    });
}

member_features& features_of(area_set& areas) {
    return dynamic_cast<member_features&>(areas.hooks());
}

member_features& features_of(const driver& engine) { return features_of(*engine.ties().all); }

void member_features::unsubscribe(subscription_id id) {
    if (watch_) watch_->unsubscribe(id);
    if (device_) device_->waits().unsubscribe(id);
}

// ---- start and end

result<void> member_features::start() {
    driver& member = areas_.member();
    const replica_options& options = member.options();
    attachments_ = std::make_shared<attachment_keeper>(areas_, member, std::move(make_worker_));
    auto given = options.is_device() ? read_invitation(options.invitation) : invitation();
    if (options.is_device() && given) device_.emplace(areas_, *attachments_, std::move(*given));
    watch_ =
        std::make_shared<pending_watch>(pending_.emplace(areas_, *attachments_, device()), member);
    start_attachments(areas_, *attachments_);
    check_.emplace(member.environment(), std::vector<lazy_check*>{&member.log(), &areas_.store()});
    if (!given) return fail(given.error());
    if (device_) return device_->start();
    auto paused = take_pause(areas_);
    if (options.listen_devices.empty()) return {}; // after an error, the next start tries again
    if (!paused) return paused;
    door_ = std::make_shared<device_door>(areas_, *attachments_, member, *entrance_.transports,
                                          std::move(entrance_.pin));
    return door_->start();
}

void member_features::on_started() {
    if (device_) device_->hold_granted();
}

void member_features::before_member_closes() {
    if (device_) device_->save_clock();
    if (door_) door_->stop();
}

void member_features::stop() {
    check_.reset();
    if (door_) door_->stop();
    if (device_) device_->waits().stop();
    if (watch_) watch_->stop();
    if (attachments_) attachments_->stop();
}

// ---- areas

void member_features::on_opened(driver& engine) {
    if (door_) read_backlogs(engine);
}

void member_features::configure(core& locked) {
    if (device_) locked.data.changes.follow_quota(device_->own().status().settings.quota);
}

void member_features::complete_summary(driver& engine, area_summary& summary) {
    summary.pending = pending_->pending_at_close(engine);
    summary.attachments = attachments_->totals_of(engine);
    if (areas_.finishing() && attachments_->is_erasing(engine.area()))
        engine.ties().opens_at_start = true;
}

void member_features::on_operations(const std::string& area) {
    if (device_) attachments_->on_area_changed(area);
}

void member_features::after_member_step(bool has_changed) {
    if (device_ && device_->has_unsaved_clock()) areas_.tick_soon();
    if (has_changed) attachments_->on_member_changed();
    if (has_changed && door_) door_->on_member_changed();
}

void member_features::after_area_step(driver& engine, const core_glance& before,
                                      const core_glance& now) {
    if (door_ && (now.operations != before.operations || now.awaits != before.awaits))
        door_->on_area_changed(engine.area());
    // A decision must be used up before anything that is written now can be lost.
    if (device_ && now != before && device_->own().accepted_loss_ms() > 0 && engine.mending())
        engine.mending()->on_terms();
    if (now.backlogs != before.backlogs) store_backlogs(engine);
}

void member_features::on_tick() {
    if (device_ && device_->has_unsaved_clock()) device_->save_clock();
}

void member_features::before_idle_check() {
    if (device_) device_->trim_closed_logs();
}

// ---- links

void member_features::on_links_checked(const std::vector<session_id>& ended) {
    if (!device_) return;
    if (!ended.empty()) device_->forget_terms(ended);
    if (areas_.is_running() && areas_.view().glance().hears_of_restore)
        device_->on_refused_for_restore();
}

void member_features::on_terms(session_id from, const device_terms& terms) {
    if (device_) device_->on_terms(from, terms);
}

void member_features::on_part_frame(session_id over, byte_view content) {
    auto frame = decode_area_frame(content);
    if (!frame)
        return areas_.member().with_core(
            [&](core& c) { c.links.session_teardown.drop(over, frame.error(), true); });
    if (const auto* said = std::get_if<part_frame>(&*frame)) attachments_->on_frame(over, *said);
}

// ---- policy

result<void> member_features::check_read(std::string_view area) const {
    return device_ ? device_->own().check_read(area) : result<void>();
}

result<void> member_features::check_write(std::string_view area) const {
    return device_ ? device_->own().check_write(area) : result<void>();
}

result<void> member_features::check_hold(const std::string& area) {
    return device_ ? device_->check_hold(area) : result<void>();
}

result<void> member_features::check_release(const std::string& area) {
    return device_ ? device_->check_release(area) : result<void>();
}

std::optional<std::string> member_features::why_not_confirmed(held_area& area) {
    return device_ ? pending_->why_not_confirmed(area) : std::nullopt;
}

} // namespace weft
