#pragma once
#include "health/own_checks.hpp"
#include "health/report.hpp"
#include "replica/api/replica.hpp"

#include <atomic>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>

namespace weft {

// The health of a running replica. It answers three questions:
//
//   alive            does the loop run, and is the log usable? If not, only a restart helps
//   report().ready   may clients be sent to it?
//   report           what is wrong, and why?
//
// A primary that drains, or stays unready, hands its role to a ready voter.
//
// From any thread. `alive` never waits. The other calls wait for the loop, at most a fifth of a second.
// Destroy this object before the replica.
class health {
public:
    // Begins to watch the replica.
    explicit health(replica& of);
    // Stops watching.
    ~health();
    health(const health&) = delete;
    health& operator=(const health&) = delete;

    // timed_out if the loop is stuck, or a job of the primary does not end; if the replica is closed, the
    // reason for that.
    [[nodiscard]] result<void> alive() const;
    // All findings: those about the replica, and those of the application's checks.
    [[nodiscard]] health_report report() const;
    // The replica's metrics, in Prometheus' text format.
    [[nodiscard]] std::string metrics() const;

    // Adds a check of the application. It replaces its check of the same name. If weft reports a finding of
    // that name, the check is shown as "own:NAME".
    void add(own_check what) { own_.add(std::move(what)); }
    // Sets the replica's targets for a disaster. With an RPO, the check `rpo` warns while it is missed.
    void expect(recovery_targets targets);
    // The age that this check judges, in milliseconds, as of the last second. Nothing without an RPO.
    [[nodiscard]] std::optional<std::uint64_t> rpo_ms() const;
    // From now on the replica is not ready, for the reason `why`. It goes on working.
    void drain(std::string why);
    // Ends a drain.
    void resume() { drain({}); }

private:
    struct notes;
    struct watch;
    [[nodiscard]] health_facts facts() const;
    [[nodiscard]] health_report report_of(const health_facts& now) const;
    void poll_again() const;

    replica& of_;
    std::shared_ptr<notes> notes_;
    std::weak_ptr<watch> watch_; // owned by the replica
    own_checks own_;
};

// The facts in Prometheus' text format. `now_ms` is the current time, and `alive` is what health::alive says.
[[nodiscard]] std::string metrics_of(const health_facts& now, const health_report& report,
                                     std::uint64_t now_ms, bool alive);

} // namespace weft
