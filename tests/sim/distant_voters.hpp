#pragma once
#include "tests/sim/electing_story.hpp"

#include <boost/test/data/monomorphic.hpp>

#include <string>
#include <vector>

namespace weft::sim {

// Members a, b, c and so on, with the same round trip between all of them. Calls may block.
struct distant_voters : electing {
    explicit distant_voters(std::int64_t round_trip_ms, std::uint64_t seed = seeds::unit)
        : electing(seed,
                   {.latency_us_min = round_trip_ms * 490, .latency_us_max = round_trip_ms * 500},
                   true) {}

    // Each of these has a lower priority than the one before.
    void elect_of(std::size_t members, std::size_t voters, const primary_settings& how = {}) {
        for (std::size_t at = 0; at < members; ++at) {
            host& fresh = add(std::string(1, static_cast<char>('a' + at)), {});
            if (at > 0) fresh.options().join = {"sim:a"};
            fresh.options().priority = static_cast<std::uint32_t>(100 - at);
            fresh.options().observer = at >= voters;
            fresh.options().conflict_rules = rules_of_all;
            start(fresh);
        }
        wait_until([&] { return lists_all(members); });
        enable(at("a"), how);
        wait_until([&] { return at("a")->primary().voters.size() == voters; }, 60'000);
        run_ms(5'000 + random.between(0, 1'000));
    }

    // The sale is behind `tiles` times 100 KB in the log.
    void sell(host& one, const std::string& area, int tiles, ack_level level,
              const std::string& key = "sold") {
        replica in = one->area(area);
        for (std::string noise(100'000, ' '); tiles > 0; --tiles) {
            for (char& letter : noise) letter = static_cast<char>('0' + random.below(64));
            in.map("tile:" + std::to_string(tiles)).put("data", noise).value();
        }
        in.counter(key).increment().value();
        in.last_commit()->wait(level).value();
    }
    static std::int64_t sold_at(host& one, const std::string& area) {
        return one->area(area).counter("sold").read().value();
    }
    void slow_down_ways_to(const std::string& name, std::int64_t bytes_per_ms) {
        for (const auto& other : all()) {
            if (other->name() != name) network().slow(other->name(), name, bytes_per_ms);
        }
    }

    rules rules_of_all;
};

inline const auto common_and_named =
    boost::unit_test::data::make(std::vector<std::string>{"", "shop"});

} // namespace weft::sim
