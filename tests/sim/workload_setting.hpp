#pragma once
#include "simulator/simulation.hpp"

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace weft::sim {

// What a feature with its own model knows of the world with areas.
struct workload_setting {
    struct disk_loss {
        std::string member;
        std::int64_t at_ms = 0;
        bool is_of_office = false;
    };

    simulation& cluster;
    std::function<void(const std::string&)> note;
    std::function<void(const std::string&)> count; // for the summary
    std::function<void(const std::string&)> problem;
    std::vector<host*> offices = {};     // without those that are gone for good
    std::vector<std::string> areas = {}; // the common one first
    std::vector<disk_loss> losses = {};  // also disks that went back to an older state

    // Without a name: of any member.
    [[nodiscard]] bool has_lost_disk(std::int64_t since_ms, const std::string& member = {}) const {
        for (const disk_loss& one : losses) {
            if (one.at_ms >= since_ms && (member.empty() || member == one.member)) return true;
        }
        return false;
    }
};

// Runs the simulation until the callback that `begin` gets is called.
template <class Outcome, class Begin>
result<Outcome> awaited_in(simulation& cluster, Begin begin) {
    auto out = std::make_shared<std::optional<result<Outcome>>>();
    begin([out](result<Outcome> how) { *out = std::move(how); });
    (void)cluster.run_until([&] { return out->has_value(); }, 600'000);
    return out->value_or(fail(errc::timed_out, "the call gets no answer"));
}

} // namespace weft::sim
