#pragma once
#include "replica/member/area_host.hpp"
#include "replica/storage/vote_store.hpp"

#include <cstdint>
#include <memory>

namespace weft {

// The host of the common area's driver. That driver has the member's links and its list of members. So this
// host also starts and stops the parts of the local_member that use them, and passes on to those parts and to
// the other areas what happens on the links.
class member_host final : public area_host {
public:
    // `voted` is the content of the vote file.
    member_host(const std::shared_ptr<local_member>& of, transport_registry& transports,
                std::shared_ptr<const archive_environment> archive,
                std::unique_ptr<vote_store> votes, hard_state voted);
    ~member_host() override;

    void attach(driver& engine) override;

    [[nodiscard]] result<void> listen() override;
    void start() override;
    [[nodiscard]] bool take(const received& frame) override;
    void on_link_drained() override { all->links().on_drained(); }
    void after_effects() override;
    void on_effect(effect& what) override;
    [[nodiscard]] result<void> before_runs() override { return all->joints().before_common_runs(); }
    void hand_over(std::function<void()> then) override;
    void resign(bool cleanly) override;
    [[nodiscard]] bool before_close() override;
    void stop() override;
    void abandon(const std::optional<error>& why) override { all->abandon(why); }

private:
    void start_callbacks();

    local_member& member_;
    std::unique_ptr<vote_store> votes_; // until `attach`
    hard_state voted_;                  // the same
    std::uint64_t polled_news_ = 0;     // membership::news when the elector polled last
    bool took_changes_ = true;
    std::unique_ptr<timer> handover_limit_;
};

} // namespace weft
