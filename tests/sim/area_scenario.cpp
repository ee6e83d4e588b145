#include "tests/sim/area_scenario.hpp"

#include <algorithm>
#include <numeric>

namespace weft::sim {
namespace {

using step_weights =
    std::array<std::uint64_t, static_cast<std::size_t>(area_step_kind::put_back) + 1>;

step_weights draw_step_weights(random_generator& random, bool one_disk_lost) {
    step_weights out{60,
                     10 + random.below(30),
                     5 + random.below(20),
                     random.below(14),
                     random.below(10),
                     random.below(4)};
    bool calm = random.chance(0.2);
    for (auto i = static_cast<std::size_t>(area_step_kind::kill); i < out.size() && !calm; ++i) {
        // A lost disk voids promises, and a world in which nothing was promised shows little.
        bool loses = i >= static_cast<std::size_t>(area_step_kind::lose_disk);
        bool has = random.chance(loses ? 0.2 : 0.5) && !(loses && one_disk_lost);
        out[i] = has ? 1 + random.below(loses ? 1 : 3) : 0;
    }
    return out;
}

area_step_kind draw_step_kind(random_generator& random, const step_weights& weights) {
    std::uint64_t left = random.below(std::accumulate(weights.begin(), weights.end(), 0UL));
    std::size_t kind = 0;
    while (left >= weights[kind]) left -= weights[kind++];
    return static_cast<area_step_kind>(kind);
}

// Busy times, and pauses between them. Some pauses are long enough for all areas to close.
void draw_steps(area_scenario& out, random_generator& random, bool one_disk_lost) {
    constexpr std::array<std::int64_t, 5> pauses_ms = {200, 3'000, 12'000, 33'000, 65'000};
    step_weights weights = draw_step_weights(random, one_disk_lost);
    for (std::int64_t phases = random.between(2, 5); phases > 0; --phases) {
        std::int64_t gap_us = random.chance(0.2) ? 2'000 : random.between(10'000, 150'000);
        for (std::int64_t left = random.between(3, 60); left > 0; --left) {
            out.end_us += random.chance(0.15) ? 0 : random.between(0, gap_us);
            area_step_kind kind = draw_step_kind(random, weights);
            out.steps.push_back({out.steps.size(), out.end_us, kind, random.next()});
        }
        out.end_us += 1'000 * pauses_ms[random.below(pauses_ms.size())];
    }
    if (one_disk_lost) out.steps[random.below(out.steps.size())].kind = area_step_kind::lose_disk;
}

// The steps of features take the place of others. A feature that is left out changes no step of the rest.
void draw_feature_steps(area_scenario& out, random_generator& random,
                        const world_options& options) {
    struct share {
        area_step_kind kind;
        feature of;
        std::int64_t most;
    };
    constexpr std::array<share, 9> shares = {{{area_step_kind::guarded, feature::guards, 6},
                                              {area_step_kind::announce, feature::messages, 6},
                                              {area_step_kind::moment, feature::archive, 3},
                                              {area_step_kind::backup, feature::archive, 2},
                                              {area_step_kind::store_fails, feature::archive, 1},
                                              {area_step_kind::slow_clock, feature::archive, 1},
                                              {area_step_kind::away, feature::expiry, 1},
                                              {area_step_kind::replace, feature::replace, 1},
                                              {area_step_kind::roll_back, feature::rollback, 1}}};
    for (const share& one : shares) {
        for (std::int64_t left = random.between(0, one.most); left > 0; --left) {
            area_step& step = out.steps[random.below(out.steps.size())];
            if (options.has(one.of)) step.kind = one.kind;
        }
    }
}

// These steps are many, so they come in addition: most in busy times, and some in the pauses.
void draw_workload_steps(area_scenario& out, random_generator& random,
                         const world_options& options) {
    const std::size_t others = out.steps.size();
    for (std::size_t number = others; number < others + 90; ++number) {
        const bool of_device = random.chance(0.7);
        const std::int64_t at_us = random.chance(0.2) ? random.between(0, out.end_us)
                                                      : out.steps[random.below(others)].at_us;
        const area_step step{number, at_us,
                             of_device ? area_step_kind::device : area_step_kind::attachment,
                             random.next()};
        if (options.has(of_device ? feature::devices : feature::attachments))
            out.steps.push_back(step);
    }
    std::ranges::stable_sort(out.steps, {}, &area_step::at_us);
}

} // namespace

area_scenario area_scenario::draw(const world_options& options) {
    random_generator random(options.seed);
    area_scenario out;
    out.build_seed = random.next();
    out.cluster_seed = random.next();
    out.full = 1 + random.below(3);
    out.partial = 1 + random.below(4);
    out.areas = 3 + random.below(4);
    if (random.chance(0.5)) out.plan = static_cast<plan_kind>(random.below(3));
    if (options.reach) {
        out.full = 3;
        out.plan = static_cast<plan_kind>(options.seed % 4);
    }
    bool far = random.chance(0.3);
    out.network.latency_us_min = far ? 5'000 : 50;
    out.network.latency_us_max =
        out.network.latency_us_min + random.between(0, far ? 80'000 : 2'000);
    if (random.chance(0.5)) out.network.jitter_us_max = random.between(0, far ? 20'000 : 1'000);
    bool narrow = random.chance(0.2);
    out.network.bytes_per_ms_min = narrow ? 100 : 10'000;
    out.network.bytes_per_ms_max = narrow ? 2'000 : 200'000;
    out.network.window_bytes = std::size_t{1} << static_cast<unsigned>(random.between(10, 18));
    if (random.chance(0.2)) out.network.duplicates = 0.05;
    if (random.chance(0.4)) out.sync_ms_max = random.between(0, random.chance(0.2) ? 400 : 60);
    if (random.chance(0.5)) { // so little log that a member that was away needs the state
        out.snapshot_log_bytes = 200 + random.below(4'000);
        out.segment_bytes = (out.sync_ms_max > 60 ? 3'000 : 100) + random.below(2'000);
        out.log_bytes_max = random.below(random.chance(0.5) ? 2'000 : 30'000);
    }
    draw_steps(out, random, options.one_disk_lost);
    draw_feature_steps(out, random, options);
    draw_workload_steps(out, random, options);
    if (options.events) {
        std::erase_if(out.steps,
                      [&](const area_step& s) { return !options.events->contains(s.number); });
    }
    return out;
}

std::string area_scenario::describe(const world_options& options) const {
    return "seed " + command_line(options) + ": " + std::to_string(full) + " full and " +
           std::to_string(partial) + " partial members, " + std::to_string(areas - 1) + " areas, " +
           (plan ? std::string(to_string(*plan)) : "lists of peers") + ", " +
           std::to_string(steps.size()) + " steps\n  latency up to " +
           std::to_string(network.latency_us_max) + " us, syncs up to " +
           std::to_string(sync_ms_max) + " ms, a log of " + std::to_string(log_bytes_max) +
           " bytes" + (network.duplicates > 0 ? ", duplicates\n" : "\n");
}

} // namespace weft::sim
