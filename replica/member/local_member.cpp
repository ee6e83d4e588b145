#include "replica/member/local_member.hpp"

#include "replica/areas/area_set.hpp"
#include "replica/attachments/area_attachments.hpp"
#include "replica/core.hpp"
#include "replica/devices/device_serving.hpp"
#include "replica/member/area_host.hpp"
#include "replica/member/elector.hpp"
#include "replica/member/restore_pauses.hpp"
#include "replica/resets/mender.hpp"
#include "replica/runtime/driver.hpp"

namespace weft {

local_member::local_member(std::unique_ptr<area_store> store, area_set::opener open_area,
                           transport_registry& transports, device_entrance entrance,
                           worker_maker make_worker)
    : areas_(std::move(store), std::move(open_area), *this), network_(transports),
      entrance_(std::move(entrance)), make_worker_(std::move(make_worker)) {}

local_member::~local_member() = default;

local_member& local_member_of(area_set& areas) {
    return dynamic_cast<local_member&>(areas.hooks());
}

local_member& local_member_of(const driver& engine) {
    return local_member_of(*ties_of(engine).all);
}

elector& local_member::election() const {
    WEFT_CHECK(elector_ != nullptr);
    return *elector_;
}

void local_member::unsubscribe(subscription_id id) {
    election().subscribers().remove(id);
    areas_.subscribers().remove(id);
    if (watch_) watch_->unsubscribe(id);
    if (device_) device_->waits().unsubscribe(id);
}

void local_member::check_invariants() const {
    WEFT_CHECK((elector_ != nullptr) == (contacts_ != nullptr));
    WEFT_CHECK(!door_ || !device_);
    // `start` makes these together, and the others build on them.
    const bool has_started = attachments_ != nullptr;
    WEFT_CHECK(has_started || (!door_ && !device_ && !pending_ && !watch_ && !check_));
    WEFT_CHECK(pending_.has_value() == (watch_ != nullptr));
    WEFT_CHECK(!areas_.is_running() || elector_ != nullptr);
    WEFT_CHECK(!check_ || areas_.is_running());
    detours_.check_invariants();
}

// ---- start and end

void local_member::attach(driver& common, std::unique_ptr<vote_store> votes, hard_state voted) {
    WEFT_CHECK(elector_ == nullptr && common.is_common());
    elector_ = std::make_shared<elector>(common, std::move(votes), std::move(voted));
    contacts_ = std::make_unique<contact_file>(common);
}

void local_member::detach() {
    areas_.end();
    network_.stop();
    contacts_.reset();
    elector_.reset();
}

result<void> local_member::start() {
    driver& member = areas_.member();
    const engine_options& options = member.options();
    detours_.start();
    disk_.emplace(areas_);
    rules_.emplace(member).store();
    attachments_ = std::make_shared<attachment_keeper>(areas_, member, std::move(make_worker_));
    auto given = options.is_device() ? read_invitation(options.invitation) : invitation();
    if (options.is_device() && given) device_.emplace(areas_, *attachments_, std::move(*given));
    watch_ =
        std::make_shared<pending_watch>(pending_.emplace(areas_, *attachments_, device()), member);
    start_attachments(areas_, *attachments_);
    if (!options.was_checked_lately) check_.emplace(member, areas_.store());
    if (!given) return fail(given.error());
    if (device_) return device_->start();
    if (auto taken = take_token_pause(areas_); !taken) return taken;
    auto paused = take_device_pause(areas_);
    if (options.listen_devices.empty()) return {}; // after an error, the next start tries again
    if (!paused) return paused;
    door_ = std::make_shared<device_door>(areas_, *attachments_, member, *entrance_.transports,
                                          std::move(entrance_.pin));
    return door_->start();
}

void local_member::on_started() {
    if (device_) device_->hold_granted();
}

void local_member::before_member_closes() {
    if (device_) device_->save_clock();
    if (door_) door_->stop();
}

void local_member::stop() {
    check_.reset();
    disk_.reset();
    rules_.reset();
    detours_.stop();
    if (door_) door_->stop();
    if (device_) device_->waits().stop();
    if (watch_) watch_->stop();
    if (attachments_) attachments_->stop();
}

// ---- areas

void local_member::on_opened(driver& engine) {
    if (!engine.is_common()) election().on_area_opened(engine);
    if (door_) read_backlogs(engine);
}

void local_member::on_rules_changed() {
    if (rules_) rules_->store();
}

void local_member::configure(core& locked) {
    if (!device_) return;
    locked.data.changes.follow_quota(device_->own().status().settings.quota);
    locked.data.copies.allow_notes(device_->own().notes_copies_in(locked.basics.options.area));
}

void local_member::complete_summary(driver& engine, area_summary& summary) {
    if (!areas_.finishing()) election().on_area_closes(engine);
    summary.pending = pending_->pending_at_close(engine);
    summary.attachments = attachments_->totals_of(engine);
    if (areas_.finishing() && attachments_->is_erasing(engine.area()))
        ties_of(engine).opens_at_start = true;
}

bool local_member::has_set_aside(driver& engine) {
    return host_of(engine).resets().has_set_aside();
}

void local_member::list_archive(const std::string& area) {
    host_of(areas_.member()).port().ask_for_archive_listing(area);
}

void local_member::on_operations(const std::string& area) {
    if (device_) attachments_->on_area_changed(area);
}

void local_member::after_member_step(bool has_changed) {
    if (device_ && device_->has_unsaved_clock()) areas_.tick_soon();
    if (has_changed) attachments_->on_member_changed();
    if (has_changed && door_) door_->on_member_changed();
}

void local_member::after_area_step(driver& engine, const core_glance& before,
                                   const core_glance& now) {
    if (door_ && (now.operations != before.operations || now.awaits != before.awaits))
        door_->on_area_changed(engine.area());
    // A decision must be used up before anything that is written now can be lost.
    if (device_ && now != before && device_->own().accepted_loss_ms() > 0) try_to_heal(engine);
    if (now.backlogs != before.backlogs) store_backlogs(engine);
}

void local_member::on_tick() {
    if (device_ && device_->has_unsaved_clock()) device_->save_clock();
}

void local_member::before_idle_check() {
    if (device_) device_->trim_closed_logs();
}

// ---- links

void local_member::on_links_checked(const std::vector<session_id>& ended) {
    if (!device_) return;
    if (!ended.empty()) device_->forget_terms(ended);
    if (areas_.is_running() && areas_.view().glance().hears_of_restore)
        device_->on_refused_for_restore();
}

void local_member::on_terms(session_id from, const device_terms& terms) {
    if (!device_) return;
    if (terms.conflict_rules) { // they come before the state of any area
        const std::uint64_t wall_ms = areas_.member().wall_ms();
        areas_.member().with_core([&](core& c) {
            c.common->rule_keeper.hear(*terms.conflict_rules, terms.restored_ms);
            c.follow_rules(wall_ms);
        });
        areas_.follow_rules();
    }
    device_->on_terms(from, terms);
}

void local_member::try_to_heal(driver& engine) { host_of(engine).resets().on_terms(); }

void local_member::on_part_frame(session_id over, byte_view content) {
    auto frame = decode_area_frame(content);
    if (!frame)
        return areas_.member().with_core(
            [&](core& c) { c.links.session_teardown.drop(over, frame.error(), true); });
    if (const auto* said = std::get_if<part_frame>(&*frame)) attachments_->on_frame(over, *said);
}

// ---- policy

result<void> local_member::check_read(std::string_view area) const {
    return device_ ? device_->own().check_read(area) : result<void>();
}

result<void> local_member::check_write(std::string_view area) const {
    return device_ ? device_->own().check_write(area) : result<void>();
}

result<void> local_member::check_hold(const std::string& area) {
    return device_ ? device_->check_hold(area) : result<void>();
}

result<void> local_member::check_release(const std::string& area) {
    return device_ ? device_->check_release(area) : result<void>();
}

std::optional<std::string> local_member::why_not_confirmed(held_area& area) {
    return device_ ? pending_->why_not_confirmed(area) : std::nullopt;
}

} // namespace weft
