#pragma once
#include "health/own_checks.hpp"
#include "health/report.hpp"
#include "replica/api/replica.hpp"

#include <atomic>
#include <cstdint>
#include <memory>
#include <mutex>
#include <string>

namespace weft {

// The health of a running replica. It answers three questions:
//
//   alive            does the loop turn, and is the log usable? If not, only a restart helps
//   report().ready   may clients be sent to it?
//   report           what is wrong, and why?
//
// From any thread. `alive` never waits. The other calls wait for the loop, at most a fifth of a second.
// Destroy this object before the replica.
class health {
public:
    explicit health(replica& of);
    ~health();
    health(const health&) = delete;
    health& operator=(const health&) = delete;

    // timed_out if the loop does not turn; if the replica is closed, the reason for that.
    [[nodiscard]] result<void> alive() const;
    [[nodiscard]] health_report report() const;
    [[nodiscard]] std::string metrics() const; // in Prometheus' text format

    void add(own_check what) { own_.add(std::move(what)); }
    // From now on the replica is not ready, for the reason `why`. It goes on working.
    void drain(std::string why);

private:
    struct notes;
    struct watch;
    [[nodiscard]] health_facts facts() const;
    [[nodiscard]] health_report report_of(const health_facts& now) const;
    void look_again() const;

    replica& of_;
    std::shared_ptr<notes> notes_;
    std::weak_ptr<watch> watch_; // owned by the replica
    own_checks own_;
    mutable std::mutex lock_;
    std::string draining_;
};

// The facts in Prometheus' text format. `now_ms` is the current time, and `alive` is what health::alive says.
[[nodiscard]] std::string metrics_of(const health_facts& now, const health_report& report,
                                     std::uint64_t now_ms, bool alive);

} // namespace weft
