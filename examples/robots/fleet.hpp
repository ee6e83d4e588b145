#pragma once
// What a depot and its robots share, and the rules for it. docs/fleet-tutorial.md explains each part.
#include <algorithm>
#include <cstdint>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <tuple>
#include <weft/weft.hpp>

namespace fleet {

struct bid {
    std::string robot;
    int metres = 0;

    static constexpr auto weft_fields =
        std::tuple(weft::field("robot", &bid::robot), weft::field("metres", &bid::metres));
};

enum class progress : std::uint8_t { open = 0, started = 1, done = 2 };

struct task {
    std::string title;
    std::optional<bid> claim = {};
    progress state = progress::open;

    static constexpr auto weft_fields =
        std::tuple(weft::field("title", &task::title),
                   weft::field("claim", &task::claim).as_whole(), // never half of each bid
                   weft::field("state", &task::state));
};

struct tile {
    std::set<std::string> obstacles = {}; // keeps what all robots have seen
    int speed_limit = 80;

    static constexpr auto weft_fields = std::tuple(weft::field("obstacles", &tile::obstacles),
                                                   weft::field("speed_limit", &tile::speed_limit));
};

inline std::optional<bid> nearest(std::span<const weft::written<bid>> all) {
    auto rank = [](const auto& one) { return std::tie(one.content.metres, one.content.robot); };
    return std::ranges::min(all, {}, rank).content;
}

inline weft::rules conflict_rules() {
    return weft::rules::make(
               {weft::rule_for("task:", &task::claim, weft::custom<bid>("nearest", nearest)),
                weft::rule_for("task:", &task::state, weft::fold_max()),
                weft::rule_for("tile:", &tile::speed_limit, weft::fold_min())})
        .value();
}

// `scheme` is "tls+radio:" on real radios, and "sim:" in tests.
inline weft::replica_options member_options(const std::string& name, const std::string& scheme) {
    weft::replica_options options;
    options.name = name;
    options.listen = {scheme + name};
    options.advertise = scheme + name;
    if (name != "depot") options.join = {scheme + "depot"};
    options.conflict_rules = conflict_rules();
    return options;
}

inline void plan_tree(weft::replica& depot) {
    depot.set_topology({.kind = weft::plan_kind::tree, .hub = "depot", .fan_out = 2}).value();
}

inline auto tasks_of(const weft::replica& member) { return member.documents<task>("task:"); }
inline auto map_of(const weft::replica& member) { return member.collection<tile>("tile:"); }

inline void claim(const weft::replica& robot, const std::string& key, int metres) {
    auto offer = [&](task& one) {
        if (!one.claim || metres < one.claim->metres) one.claim = bid{robot.name(), metres};
    };
    tasks_of(robot).update(key, offer).value();
}

inline void report(const weft::replica& robot, const std::string& key, const std::string& obstacle,
                   int safe_speed) {
    auto mark = [&](tile& one) {
        one.obstacles.insert(obstacle);
        one.speed_limit = std::min(one.speed_limit, safe_speed);
    };
    map_of(robot).upsert(key, mark).value();
}

// Empty while nobody has claimed the task, or the task is not here.
inline std::string owner_of(const weft::replica& member, const std::string& key) {
    const std::optional<task> found = tasks_of(member).get(key).value();
    return found && found->claim ? found->claim->robot : "";
}

} // namespace fleet
