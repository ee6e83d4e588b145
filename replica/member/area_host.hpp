#pragma once
#include "replica/areas/driver_ties.hpp"
#include "replica/member/engine_port.hpp"
#include "replica/member/local_member.hpp"
#include "replica/storage/afresh_store.hpp"

#include <memory>
#include <optional>

namespace weft {

class mender;

// The host of a named area's driver. It owns what each area has above its driver: the port for jobs, and the
// mender. All else it passes on to the area_set.
class area_host : public area_ties {
public:
    // `of_member` keeps the local_member alive, because a caller's area can outlive the member's replica.
    area_host(std::shared_ptr<area_set> of_member, transport_registry& transports,
              std::shared_ptr<const archive_environment> archive);
    ~area_host() override;
    // A closed driver that stands for an area which cannot be opened: every call answers `why`.
    [[nodiscard]] static std::shared_ptr<driver> refusing(const std::shared_ptr<driver>& common,
                                                          std::string_view area, error why);

    // Right after the driver that owns this host is made.
    virtual void attach(driver& engine);
    // Before the driver starts.
    [[nodiscard]] result<void> start_mender(std::unique_ptr<afresh_store> store);

    // The first three may be called from any thread.
    [[nodiscard]] engine_port& port() const { return *port_; }
    [[nodiscard]] transport_registry& transports() const { return transports_; }
    [[nodiscard]] const archive_environment& archive() const { return *archive_; }
    [[nodiscard]] mender& resets() const { return *mender_; }

    [[nodiscard]] result<void> listen() override { return {}; }
    void start() override {}
    [[nodiscard]] bool take(const received& /*frame*/) override { return false; }
    void on_link_drained() override {}
    void in_step(const core& locked) override { glance_ = glance_at(locked); }
    void after_step() override;
    void after_effects() override {}
    void on_effect(effect& what) override;
    [[nodiscard]] result<void> before_runs() override { return {}; }
    [[nodiscard]] result<void> check_grant_to_write() const override;
    [[nodiscard]] std::uint64_t confirmed_bytes_max() const override;
    void on_unreadable() override;
    void hand_over(std::function<void()> then) override { then(); }
    void resign(bool /*cleanly*/) override {}
    [[nodiscard]] bool before_close() override;
    void after_close(result<void>& outcome) override { all->after_close(*engine_, outcome); }
    void stop() override;
    void abandon(const std::optional<error>& /*why*/) override {}

protected:
    [[nodiscard]] driver& engine() const { return *engine_; }
    [[nodiscard]] const core_glance& last_glance() const { return glance_; }

private:
    transport_registry& transports_;
    std::shared_ptr<const archive_environment> archive_;
    driver* engine_ = nullptr;
    std::unique_ptr<engine_port> port_;
    std::shared_ptr<mender> mender_; // null in a refusing driver
    core_glance glance_;
};

// From any thread.
[[nodiscard]] inline area_host& host_of(const driver& engine) {
    return static_cast<area_host&>(engine.host());
}

// Ends a subscription of any kind. `locked` is the core of that driver. From any thread.
void end_subscription(driver& engine, core& locked, subscription_id id);

} // namespace weft
