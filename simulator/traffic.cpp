#include "base/limits.hpp"
#include "simulator/planned_world.hpp"

#include <algorithm>

namespace weft::sim {
namespace {

constexpr std::int64_t traffic_tick_ms = 100;
constexpr std::int64_t traffic_samples_max = 120;

class traffic_run {
public:
    explicit traffic_run(const spread_scenario& what)
        : what_(what), planned_(what, true), world_(planned_.world()) {}

    result<traffic> run() {
        if (auto started = planned_.start(); !started) return fail(started.error());
        std::int64_t end_ms = std::int64_t{1'000} * what_.seconds;
        out_.sample_ms =
            1'000 * ((std::int64_t{what_.seconds} + traffic_samples_max - 1) / traffic_samples_max);
        prepare();
        for (; now_ms_ < end_ms; now_ms_ += traffic_tick_ms) {
            if (now_ms_ % out_.sample_ms == 0) begin_sample();
            if (now_ms_ % 1'000 == 0)
                planned_.follow_reach(static_cast<std::uint32_t>(now_ms_ / 1'000));
            for (breaking_line& one : lines_) break_or_mend(one);
            for (flow& one : flows_) {
                if (auto written = write(one); !written) return fail(written.error());
            }
            world_.run_ms(traffic_tick_ms);
            for (flow& one : flows_) note_lag(one);
        }
        world_.network().on_frame = nullptr;
        return std::move(out_);
    }

private:
    struct flow { // the changes of one writer
        const scenario_writer* of = nullptr;
        std::string area;
        double next_ms = 0;
        std::vector<std::int64_t> written_ms = {};
        std::map<std::string, std::size_t> readers = {}; // and how many of them each has
    };
    struct breaking_line {
        const scenario_line* of = nullptr;
        std::int64_t next_ms = 0;
        bool is_down = false;
    };

    // Writers and breaks begin at random points of their periods.
    void prepare() {
        auto within = [this](double ms) {
            return world_.random().between(0, static_cast<std::int64_t>(ms));
        };
        for (const member& m : what_.members) places_.emplace(m.name, places_.size());
        out_.members.resize(what_.members.size());
        for (const scenario_writer& one : what_.writers) {
            bool is_partial = what_.members[places_.at(one.member)].partial;
            flow fresh{&one, is_partial ? planned_.area_of(one.member) : "",
                       static_cast<double>(within(60'000 / one.changes_per_minute))};
            for (const member& m : what_.members) {
                if (m.name != one.member && !(is_partial && m.partial)) fresh.readers[m.name] = 0;
            }
            flows_.push_back(std::move(fresh));
        }
        for (const scenario_line& one : what_.lines) {
            if (one.break_every_s > 0)
                lines_.push_back({&one, within(1'000.0 * one.break_every_s)});
        }
        world_.network().on_frame = [this](const std::string& from, const std::string& to,
                                           byte_view body) {
            for (const std::string* end : {&from, &to})
                out_.members[places_.at(*end)].bytes.back() +=
                    limits::frame_header_bytes + body.size();
        };
    }

    void begin_sample() {
        for (member_traffic& one : out_.members) {
            one.lag_ms.push_back(0);
            one.bytes.push_back(0);
        }
    }

    void break_or_mend(breaking_line& line) {
        if (now_ms_ < line.next_ms) return;
        const scenario_line& of = *line.of;
        line.is_down = !line.is_down;
        line.next_ms +=
            std::int64_t{1'000} * (line.is_down ? of.break_s : of.break_every_s - of.break_s);
        for (const member& other : what_.members) {
            if (!of.connects(of.member, other.name)) continue;
            if (line.is_down) {
                world_.network().cut(of.member, other.name);
                world_.network().partition(of.member, other.name, sim_partition::lose);
            } else {
                world_.network().heal(of.member, other.name);
            }
        }
    }

    result<void> write(flow& one) {
        const scenario_writer& of = *one.of;
        while (one.next_ms <= static_cast<double>(now_ms_)) {
            one.next_ms += 60'000 / of.changes_per_minute;
            bytes noise(of.change_bytes);
            for (std::byte& each : noise) each = static_cast<std::byte>(world_.random().next());
            auto done = world_.at(of.member)->area(one.area).transact([&](transaction& t) {
                (void)t
                    .lww_register(of.member + ":" + std::to_string(one.written_ms.size() % of.keys))
                    .set(value::of_bytes(noise));
                return t.counter(of.member).increment();
            });
            if (!done) return fail(done.error());
            one.written_ms.push_back(now_ms_);
        }
        return {};
    }

    void note_lag(flow& one) {
        for (auto& [name, has] : one.readers) {
            if (has == one.written_ms.size()) continue;
            std::int64_t& lag_ms = out_.members[places_.at(name)].lag_ms.back();
            lag_ms = std::max(lag_ms, now_ms_ + traffic_tick_ms - one.written_ms[has]);
            has = static_cast<std::size_t>(
                world_.at(name)->area(one.area).counter(one.of->member).read().value_or(has));
        }
    }

    const spread_scenario& what_;
    planned_world planned_;
    simulation& world_;
    std::map<std::string, std::size_t> places_;
    std::vector<flow> flows_;
    std::vector<breaking_line> lines_;
    std::int64_t now_ms_ = 0;
    traffic out_;
};

} // namespace

result<traffic> simulate_traffic(const spread_scenario& what) {
    constexpr double deliveries_max = 5e6;
    constexpr double bytes_max = 2e9;
    double deliveries = 0;
    double size = 0;
    for (const scenario_writer& one : what.writers) {
        if (!(one.changes_per_minute > 0) || one.keys == 0)
            return fail(errc::invalid_argument,
                        "'" + one.member + "' needs changes_per_minute and keys above 0");
        double each =
            one.changes_per_minute * what.seconds / 60 * static_cast<double>(what.members.size());
        deliveries += each;
        size += each * one.change_bytes;
    }
    if (deliveries > deliveries_max || size > bytes_max)
        return fail(errc::over_limit,
                    "changes times members may be 5 million, and 2 GB: simulate fewer seconds");
    if (what.seconds == 0 || !what.dies.empty())
        return fail(errc::invalid_argument, "a simulation over time needs `seconds`, and takes no "
                                            "`dies`: give that member's line a break");
    return traffic_run(what).run();
}

} // namespace weft::sim
