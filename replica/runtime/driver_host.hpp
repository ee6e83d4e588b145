#pragma once
#include "base/result.hpp"
#include "replica/step/effect.hpp"
#include "replica/step/event.hpp"

#include <atomic>
#include <cstdint>
#include <optional>

namespace weft {

class core;

// All that a driver knows beyond its own area. The driver owns its host, and calls it on the loop, except
// where a comment says otherwise. member/area_host.hpp has the implementations.
class driver_host {
public:
    driver_host() = default;
    driver_host(const driver_host&) = delete;
    driver_host& operator=(const driver_host&) = delete;
    virtual ~driver_host() = default;

    // ---- the start

    // Before the first step.
    [[nodiscard]] virtual result<void> listen() = 0;
    // The driver knows whether its disk takes writes.
    virtual void start() = 0;

    // ---- steps

    // True if the message is not for this area's core, and the host has handled it.
    [[nodiscard]] virtual bool take(const received& frame) = 0;
    virtual void on_link_drained() = 0;
    // These three follow each step: under its lock; before its effects; and after the effects of the step and
    // of all events that they have caused.
    virtual void in_step(const core& locked) = 0;
    virtual void after_step() = 0;
    virtual void after_effects() = 0;
    // Performs `dial`, `open_detour`, `part_ready`, `compare_log` and `mend`. Sees `append_log` and
    // `send_message` before the driver performs them.
    virtual void on_effect(effect& what) = 0;
    // Asked before runs are appended. Its error counts as one of the log.
    [[nodiscard]] virtual result<void> before_runs() = 0;

    // ---- limits

    // From any thread. Each write asks, so the usual answer costs no virtual call.
    [[nodiscard]] bool is_member_finishing() const { return *member_finishing_; }
    [[nodiscard]] bool awaits_restore() const { return *awaits_restore_; }
    // From any thread, on a device.
    [[nodiscard]] virtual result<void> check_grant_to_write() const = 0;
    // How many bytes of runs that members have confirmed a device may keep.
    [[nodiscard]] virtual std::uint64_t confirmed_bytes_max() const = 0;

    // ---- the end

    // A read of a packed key has failed. The driver stops in a later task.
    virtual void on_unreadable() = 0;
    // A clean close is about to begin. Calls `then` once the role of the primary is handed over, or cannot
    // be.
    virtual void hand_over(std::function<void()> then) = 0;
    // The replica takes no more writes, so it cannot be the primary. `cleanly`: a successor is asked at once.
    virtual void resign(bool cleanly) = 0;
    // False if the clean close has to wait for a later task.
    [[nodiscard]] virtual bool before_close() = 0;
    virtual void after_close(result<void>& outcome) = 0;
    // At each kind of end, when the links are closed. It may be called again.
    virtual void stop() = 0;
    // Follows `stop` if there was no clean close. With `why`, callers are notified.
    virtual void abandon(const std::optional<error>& why) = 0;

    std::atomic<bool> releasing{false}; // the area is being released, so local writes are refused
    std::optional<error> why_closed; // set before the driver closes, if `closed` would not say why

protected:
    // The flags outlive this host.
    void follow_member(const std::atomic<bool>& finishing,
                       const std::atomic<bool>& awaits_restore) {
        member_finishing_ = &finishing;
        awaits_restore_ = &awaits_restore;
    }

private:
    static inline const std::atomic<bool> never_set{false};
    const std::atomic<bool>* member_finishing_ = &never_set;
    const std::atomic<bool>* awaits_restore_ = &never_set;
};

} // namespace weft
