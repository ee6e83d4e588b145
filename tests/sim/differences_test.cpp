// Only what differs travels.
#include "simulator/store.hpp"
#include "tests/sim/difference_check.hpp"
#include "tests/sim/story.hpp"
#include "tests/sim/workload.hpp"

#include <boost/test/unit_test.hpp>

namespace weft::sim {
namespace {

// What `workload` leaves out: documents, increments of registers, sorted sets and expiry.
void write_later_types(host& at, random_generator& random) {
    std::string key = "later" + std::to_string(random.below(3));
    std::string name = std::to_string(random.below(30));
    (void)at->transact([&](transaction& t) -> result<void> {
        auto document = t.remove_wins_map(key);
        switch (random.below(11)) {
            case 0: return document.put({});
            case 1: return document.counter("count").increment(1);
            case 2: return document.text("text").append(name);
            case 3: return document.lww_register(name).set(1);
            case 4: return t.lww_register("n" + key).increment(1);
            case 5: return t.lww_register("n" + key).set(1);
            case 6:
                for (int i = 0; i < 9; ++i)
                    (void)t.sorted_set("z" + key).set(name + std::to_string(i), i);
                return {};
            default: break;
        }
        key = std::array{"", "n", "z"}.at(random.below(3)) + key;
        if (random.chance(0.5)) return t.remove(key);
        return t.untyped(key).expire_after(std::chrono::milliseconds(1 + random.below(3'000)));
    });
}

struct office_and_gateway : story {
    explicit office_and_gateway(std::int64_t bytes_per_ms = 1'000)
        : story({.latency_us_min = 20'000,
                 .latency_us_max = 20'000,
                 .bytes_per_ms_min = bytes_per_ms,
                 .bytes_per_ms_max = bytes_per_ms,
                 .window_bytes = 64U << 20U}) {
        network().on_frame = [this, before = network().on_frame](
                                 const std::string& from, const std::string& to, byte_view body) {
            before(from, to, body);
            sent += body.size();
        };
        gateway.options().line = line_kind::metered;
    }
    void link(int keys) {
        for (const auto& one : all()) start(*one);
        fill(office, keys);
        catch_up();
    }
    // Writes 100 bytes of noise to each of so many keys.
    void fill(host& at, int keys) {
        BOOST_REQUIRE(at->area(area).transact([&](transaction& t) {
            for (int key = 0; key < keys; ++key) {
                bytes noise(100);
                for (std::byte& one : noise) one = static_cast<std::byte>(random().next());
                (void)t.lww_register(std::to_string(key)).set(value::of_bytes(noise));
            }
            (void)t.counter("fills").increment();
        }));
        ++fills;
        run_ms(20);
    }
    void write_while_away(int keys, int times) {
        BOOST_REQUIRE(gateway.stop());
        for (; times > 0; --times) fill(office, keys);
        sent = 0;
    }
    void remove(host& at, int first, int end) const {
        for (; first < end; ++first) BOOST_REQUIRE(at->area(area).remove(std::to_string(first)));
    }
    [[nodiscard]] std::int64_t missing_at(host& one) const {
        return fills - one->area(area).counter("fills").read().value_or(0);
    }
    void catch_up() {
        if (!gateway.up()) start(gateway);
        wait_until([&] { return missing_at(gateway) == 0 && missing_at(office) == 0 && equal(); },
                   300'000);
    }
    [[nodiscard]] bool took_difference() const {
        return reported(gateway, "transfer.done", "by a difference");
    }
    void keep_little_log() {
        gateway.options().line = line_kind::unmetered;
        office.options().snapshot_log_bytes = office.options().log_segment_bytes = 20'000;
        office.options().log_bytes_max = 1'000;
    }

    host& office = add("office", {});
    host& gateway = add("gateway", {"office"});
    std::string area;
    std::int64_t fills = 0;
    std::size_t sent = 0;
};

BOOST_AUTO_TEST_SUITE(differences)

BOOST_AUTO_TEST_CASE(taking_one_is_joining_the_whole_state) {
    for (std::uint64_t seed = 1; seed <= 12; ++seed) {
        BOOST_TEST_INFO_SCOPE("seed " << seed);
        story s;
        random_generator random(seed);
        workload writes(random.fork(), {.large = 0, .burst = 0});
        std::array hosts{&s.open("a", {"b", "c"}), &s.open("b", {"c"}), &s.open("c", {})};
        s.run_ms(500);
        std::vector<state_image> states(1);
        states[0].header.cluster = hosts[0]->options().cluster;
        for (int round = 0; round < 40; ++round) {
            for (std::uint64_t left = random.below(12); left > 0; --left) {
                (void)writes.write(**hosts.at(random.below(3)), {});
                write_later_types(*hosts.at(random.below(3)), random);
            }
            for (host* one : hosts) states.push_back(frozen_at(*one));
            if (random.chance(0.5)) s.run_ms(random.between(1, 800));
            auto recent = [&]() -> const state_image& {
                return states[states.size() - 1 -
                              random.below(random.chance(0.8) ? 4 : states.size())];
            };
            for (int trial = 0; trial < 4; ++trial) {
                const state_image& mine = recent();
                const state_image& theirs = recent();
                // The taker may have gone on since it stated its vector, or lack what it was sent.
                version_vector stated = (trial == 0 ? recent() : mine).header.vector();
                BOOST_REQUIRE_EQUAL(
                    difference_trial(mine, theirs, stated, random.next()).problem(theirs), "");
            }
        }
    }
}

BOOST_AUTO_TEST_CASE(large_sets_and_maps_send_only_their_parts) {
    story s;
    host& a = s.open("a", {});
    auto change = [&](int first, int end, bool adds) {
        BOOST_REQUIRE(a->transact([&](transaction& t) {
            for (std::int64_t at = first; at < end; ++at) {
                auto set = t.set<std::int64_t>("set");
                (void)(adds ? set.add(at) : set.remove_element(at));
                (void)(adds ? t.map("map").put(std::to_string(at), at)
                            : t.map("map").remove_field(std::to_string(at)));
            }
        }));
        return frozen_at(a);
    };
    state_image before = change(0, 5'000, true);
    auto expect = [&](const state_image& after, std::size_t bytes_max, std::size_t round_trips) {
        difference_trial trial(before, after, before.header.vector(), 1);
        BOOST_TEST(trial.problem(after) == "");
        BOOST_TEST(trial.size < bytes_max);
        BOOST_TEST(trial.round_trips == round_trips);
    };
    expect(change(5'000, 5'001, true), 700, 1);
    expect(change(0, 100, false), 12'000, 2);
    expect(change(100, 4'990, false), 1'500, 2);
}

BOOST_AUTO_TEST_CASE(a_damaged_answer_is_refused_or_harmless) {
    office_and_gateway s;
    s.link(20);
    state_image mine = frozen_at(s.gateway);
    s.fill(s.office, 2);
    state_image theirs = frozen_at(s.office);
    difference_giver giver(theirs, mine.header.vector(), 1, SIZE_MAX);
    finish(giver);
    std::size_t refused = 0;
    for (std::size_t at = 0; at < giver.answer().view.size(); ++at) {
        bytes answer(giver.answer().view.begin(), giver.answer().view.end());
        answer[at] ^= std::byte{4};
        difference_taker taker(mine, 1);
        taker.take(answer);
        finish(taker);
        refused += taker.failure() ? 1 : 0;
        if (!taker.failure() && taker.question().empty())
            BOOST_REQUIRE((taker.found().theirs.objects.root() == theirs.objects.root()));
    }
    BOOST_TEST(refused > 200U);
}

BOOST_AUTO_TEST_CASE(in_place_of_a_whole_state_and_of_the_log) {
    for (int variant = 0; variant < 4; ++variant) {
        BOOST_TEST_INFO_SCOPE("variant " << variant);
        office_and_gateway s;
        if (variant % 2 == 1) s.gateway.options().hold = {s.area = "site"};
        if (variant >= 2) s.keep_little_log();
        s.link(2'000);
        s.write_while_away(50, 200);
        s.remove(s.office, 100, 130);
        s.run_ms(3'000);
        s.catch_up();
        BOOST_TEST((s.took_difference() || !s.area.empty())); // areas report no transfers
        BOOST_TEST(s.sent < 20'000U);
        BOOST_TEST(s.gateway->area(s.area).status()->objects == 1'971U);
    }
}

BOOST_AUTO_TEST_CASE(options_say_who_gets_every_change) {
    auto takes = [](const std::function<void(office_and_gateway&)>& prepare) {
        office_and_gateway s;
        prepare(s);
        s.link(1);
        s.write_while_away(50, 30);
        s.catch_up();
        return s.took_difference();
    };
    BOOST_TEST(!takes([](auto& s) { s.gateway.options().line = line_kind::unmetered; }));
    BOOST_TEST(!takes([](auto& s) { s.gateway.options().catch_up = catch_up_policy::log; }));
    BOOST_TEST(
        takes([](auto& s) { std::swap(s.gateway.options().line, s.office.options().line); }));
    BOOST_TEST(takes([](auto& s) {
        s.gateway.options().line = line_kind::unmetered;
        s.gateway.options().catch_up = catch_up_policy::difference;
    }));
    BOOST_TEST(!takes([](auto& s) {
        auto store = std::make_shared<store_contents>(s.timeline(), 1);
        archive_environment archive = store->environment();
        archive.open = [store, open = archive.open](auto&&... how) { return open(how...); };
        s.gateway.set_archive(archive);
        s.gateway.options().archive.url = "sim";
    }));
    BOOST_TEST(!takes([](auto& s) { // a relay
        s.add("behind", {});
        s.gateway.options().peers.emplace_back("sim:behind");
    }));
}

BOOST_AUTO_TEST_CASE(a_reader_stays_seconds_behind_a_writer_that_is_faster_than_the_line) {
    office_and_gateway s(8);
    s.link(20);
    for (int ms = 0; ms < 20'000; ms += 20) {
        s.fill(s.office, 20);
        BOOST_REQUIRE_LT(20 * s.missing_at(s.gateway), 5'000);
    }
    s.catch_up();
}

BOOST_AUTO_TEST_CASE(one_goes_on_after_each_break) {
    office_and_gateway s(8);
    s.link(1);
    s.write_while_away(2'000, 6);
    story::start(s.gateway);
    for (int breaks = 0; breaks < 8 && s.missing_at(s.gateway) > 0; ++breaks) {
        s.run_ms(8'000);
        s.network().cut("office", "gateway");
    }
    BOOST_TEST(s.missing_at(s.gateway) == 0);
    BOOST_TEST(s.sent < 300'000U);
}

// The one-way delay is 20 ms, so this meets each of the three rounds, the join and the snapshot.
BOOST_AUTO_TEST_CASE(either_side_is_killed_at_each_step) {
    enum class trouble : std::uint8_t { giver_dies, taker_dies, taker_takes_snapshot };
    for (int variant = 0; variant < 6; ++variant) {
        int steps = 0;
        for (bool was_done = false; !was_done; ++steps) {
            BOOST_TEST_INFO_SCOPE("variant " << variant << ", step " << steps);
            BOOST_REQUIRE_LT(steps, 60);
            office_and_gateway s;
            if (variant >= 3) s.keep_little_log();
            s.gateway.set_sync_ms(10, 10);
            s.link(200);
            s.write_while_away(20, 40);
            s.remove(s.office, 100, 130);
            s.run_ms(3'000);
            story::start(s.gateway);
            s.wait_until([&] { return s.gateway->status()->transfer.has_value(); });
            s.remove(s.gateway, 150, 151);
            s.run_ms(std::int64_t{15} * steps);
            was_done = s.took_difference();
            if (auto what = static_cast<trouble>(variant % 3);
                what == trouble::taker_takes_snapshot) {
                s.fill(s.gateway, 1);
                s.gateway->snapshot([](const auto&) {});
            } else {
                host& victim = what == trouble::giver_dies ? s.office : s.gateway;
                victim.kill(steps % 2 == 0);
                story::start(victim);
            }
            s.catch_up();
            s.gateway.kill(true);
            s.catch_up();
            s.expect_sound();
        }
        BOOST_TEST(steps > 7);
    }
}

BOOST_AUTO_TEST_SUITE_END()

} // namespace
} // namespace weft::sim
