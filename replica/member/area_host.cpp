#include "replica/member/area_host.hpp"

#include "replica/core.hpp"
#include "replica/resets/log_search.hpp"
#include "replica/resets/mender.hpp"

#include <utility>

namespace weft {

area_host::area_host(std::shared_ptr<area_set> of_member, transport_registry& transports,
                     std::shared_ptr<const archive_environment> archive)
    : transports_(transports), archive_(std::move(archive)) {
    all = std::move(of_member);
    if (all) follow_member(all->finishing(), all->awaits_restore);
}

area_host::~area_host() = default;

std::shared_ptr<driver> area_host::refusing(const std::shared_ptr<driver>& common,
                                            std::string_view area, error why) {
    auto host = std::make_unique<area_host>(nullptr, host_of(*common).transports_, nullptr);
    host->member = common;
    host->why_closed = std::move(why);
    auto out = std::make_shared<driver>(*common, std::move(host), area);
    host_of(*out).attach(*out);
    return out;
}

void area_host::attach(driver& engine) {
    WEFT_CHECK(engine_ == nullptr && &engine.host() == this);
    engine_ = &engine;
    port_ = std::make_unique<engine_port>(engine);
}

result<void> area_host::start_mender(std::unique_ptr<afresh_store> store) {
    mender_ =
        std::make_shared<mender>(*engine_, std::move(store), local_member_of(*all).device_if_any());
    return mender_->start();
}

// The set may cause further steps while it reads the glance.
void area_host::after_step() { all->stepped(*engine_, core_glance(glance_)); }

void area_host::on_effect(effect& what) {
    if (const auto* sent = std::get_if<send_message>(&what)) {
        const auto* runs = std::get_if<runs_message>(&sent->what);
        if (runs != nullptr && !engine_->links().table().is_of_device(sent->session))
            all->links().sends(*engine_, sent->session, *runs);
    } else if (const auto* ready = std::get_if<part_ready>(&what)) {
        all->on_part_ready(*engine_, *ready);
    } else if (auto* asked = std::get_if<compare_log>(&what)) {
        search_log(*engine_, std::move(*asked));
    } else if (const auto* wanted = std::get_if<open_detour>(&what)) {
        local_member_of(*all).detours().open(*engine_, wanted->with);
    } else if (const auto* news = std::get_if<mend>(&what)) {
        if (mender_) mender_->hear(*news);
    } else {
        WEFT_CHECK(std::holds_alternative<append_log>(what)); // only the common area dials
    }
}

result<void> area_host::check_grant_to_write() const {
    return all->hooks().check_write(engine_->area());
}

std::uint64_t area_host::confirmed_bytes_max() const {
    const device_areas* device =
        local_member_of(*all).device(); // null while the common area starts
    return device != nullptr ? device->confirmed_bytes_allowed() : UINT64_MAX;
}

// The areas' next record may lack a part of a change.
void area_host::on_unreadable() { all->store().abandon(); }

bool area_host::before_close() {
    all->before_close(*engine_);
    return true;
}

void area_host::stop() {
    if (mender_) mender_->stop();
}

void end_subscription(driver& engine, core& locked, subscription_id id) {
    locked.unsubscribe(id);
    if (engine.is_common()) local_member_of(engine).unsubscribe(id);
}

} // namespace weft
