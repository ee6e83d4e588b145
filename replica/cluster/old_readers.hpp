#pragma once
#include "replica/cluster/level_blockers.hpp"
#include "replica/cluster/member_registration.hpp"

#include <map>
#include <memory>
#include <tuple>

namespace weft {

// In the common area: finds the members and devices that may not read `format_level`, and stores the levels
// that devices state.
class old_readers {
public:
    old_readers(const engine_options& options, step_context& step, const member_formats& formats,
                history& history, const initial_sync& initial_sync, local_changes& changes,
                const membership& membership, const peers& peers,
                const member_registration& registration);

    // From a device's Hello. True if it is news; then the core needs a step.
    [[nodiscard]] bool hear_device(const std::string& token_hash, std::uint32_t level);
    void tick();
    [[nodiscard]] instant due() const;

    // The pointer changes only with the content.
    [[nodiscard]] const std::shared_ptr<const level_blockers>& current() const { return current_; }
    // Grows whenever `current` changes.
    [[nodiscard]] std::uint64_t news() const { return news_; }

private:
    void store_device_levels();
    [[nodiscard]] std::set<std::string> find_members() const;
    void read_devices(level_blockers& into);

    const engine_options& options_;
    step_context& step_;
    const member_formats& formats_;
    history& history_;
    const initial_sync& initial_sync_;
    local_changes& changes_;
    const membership& membership_;
    const peers& peers_;
    const member_registration& registration_;

    std::shared_ptr<const level_blockers> current_ =
        std::make_shared<level_blockers>(level_blockers{.awaits_state = true});
    std::uint64_t news_ = 0;
    // The news of formats and of the membership, the unmet peers and the awaited state at the last look.
    std::tuple<std::uint64_t, std::uint64_t, std::ptrdiff_t, bool> looked_at_;
    bool are_devices_stale_ = true;
    instant reads_devices_at_;
    std::map<std::string, std::uint32_t> unstored_; // levels of devices, by token hash
};

} // namespace weft
