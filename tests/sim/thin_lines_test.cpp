#include "tests/sanitized.hpp"
#include "tests/sim/editing_proxy.hpp"
#include "tests/sim/story.hpp"
#include "transport/message.hpp"
#include "transport/pieces/piece_frame.hpp"

#include <boost/test/unit_test.hpp>

// Members behind lines that are slow, far, or break.
namespace weft::sim {
namespace {

// The buffers on the way take whatever they are given. A byte a millisecond is 8 kbit/s.
struct thin_line : story {
    thin_line(std::int64_t bytes_per_ms, std::int64_t one_way_ms)
        : story({.latency_us_min = 1'000 * one_way_ms,
                 .latency_us_max = 1'000 * one_way_ms,
                 .bytes_per_ms_min = bytes_per_ms,
                 .bytes_per_ms_max = bytes_per_ms,
                 .window_bytes = 64U << 20U}) {
        network().on_frame = [this, before = network().on_frame](
                                 const std::string& from, const std::string& to, byte_view body) {
            before(from, to, body);
            sent_by[from] += limits::frame_header_bytes + body.size();
            piece_frames += is_piece_frame(body) ? 1 : 0;
        };
    }
    void link(const std::vector<std::string>& areas = {""}) {
        for (const auto& one : all()) start(*one);
        for (const std::string& area : areas) put(gateway, area, "first", 1);
        for (const std::string& area : areas) ms_until(office, area, "first");
        run_ms(5'000);
        sent_by.clear();
    }
    // One change with so many bytes that cannot be compressed.
    commit put(host& at, const std::string& area, const std::string& key, std::size_t size) {
        auto done = at->area(area).transact([&](transaction& t) {
            (void)t.counter(key).increment();
            while (size > 0) {
                bytes noise(std::min<std::size_t>(size, 500'000));
                for (std::size_t i = 0; i + 4 <= noise.size(); i += 4)
                    store_u32(&noise[i], static_cast<std::uint32_t>(random().next()));
                (void)t.lww_register(key + "/" + std::to_string(size)).set(value::of_bytes(noise));
                size -= noise.size();
            }
        });
        BOOST_REQUIRE_MESSAGE(done, to_string(done ? error{} : done.error()));
        return *done;
    }
    static bool has(host& at, const std::string& area, const std::string& key) {
        return at->area(area).counter(key).read().value_or(0) == 1;
    }
    // With `break_ms`, the line breaks at that interval.
    std::int64_t ms_until(host& at, const std::string& area, const std::string& key,
                          std::int64_t break_ms = 0) {
        std::int64_t ms = 0;
        for (; !has(at, area, key); ms += 100) {
            if (ms > 900'000) wait_until([] { return false; }, 1);
            if (break_ms > 0 && ms > 0 && ms % break_ms == 0) network().cut("office", "gateway");
            run_ms(100);
        }
        return ms;
    }

    host& office = add("office", {});
    host& gateway = add("gateway", {"office"});
    std::map<std::string, std::size_t> sent_by;
    std::size_t piece_frames = 0;
};

} // namespace

BOOST_AUTO_TEST_SUITE(thin_lines)

BOOST_AUTO_TEST_CASE(large_values_pass_in_both_directions_and_no_timer_ends_the_link) {
    for (std::string area : {"", "site"}) {
        thin_line s(8, 600);
        s.link({area});
        s.put(s.gateway, area, "up", 500'000);
        s.put(s.office, area, "down", 500'000);
        s.run_ms(55'000); // nobody uses the area meanwhile
        BOOST_TEST(peer_of(s.gateway, "office").rtt_us < 5'000'000);
        std::int64_t ms = 55'000 + s.ms_until(s.office, area, "up");
        BOOST_TEST(ms + s.ms_until(s.gateway, area, "down") < 75'000);
        BOOST_TEST(s.gateway.count("session.closed") + s.office.count("session.closed") == 0U);
    }
}

BOOST_AUTO_TEST_CASE(an_acknowledgement_passes_a_large_value_of_its_own_area) {
    for (std::string area : {"", "site"}) {
        thin_line s(8, 100);
        s.link({area});
        s.put(s.office, area, "down", 500'000);
        s.run_ms(5'000);
        bool acknowledged = false;
        s.put(s.gateway, area, "up", 10)
            .when(ack_level::replicated(2), 2'000,
                  [&](const result<void>& how) { acknowledged = how.has_value(); });
        s.run_ms(2'100);
        BOOST_TEST(acknowledged);
    }
}

BOOST_AUTO_TEST_CASE(a_large_change_goes_on_after_each_break) {
    for (std::string area : {"", "site"}) {
        thin_line s(100, 50);
        s.link({area});
        s.put(s.gateway, area, "large", 2'000'000);
        s.put(s.gateway, area, "alarm", 1);
        BOOST_TEST(s.ms_until(s.office, area, "alarm", 8'000) < 25'000);
        BOOST_TEST(s.sent_by["gateway"] < 2'100'000U);
    }
}

BOOST_AUTO_TEST_CASE(another_member_goes_on_with_the_pieces_of_a_run) {
    thin_line s(10'000, 20);
    host& other = s.add("other", {"office", "gateway"});
    s.link();
    for (const char* from : {"office", "other"}) s.network().slow(from, "gateway", 20);
    s.put(s.office, "", "large", 500'000);
    s.run_ms(20'000);
    BOOST_REQUIRE(s.has(other, "", "large"));
    BOOST_TEST(s.sent_by["other"] < 40'000U, "it does not come twice");
    s.cut("office", "gateway"); // the line falls silent
    s.ms_until(s.gateway, "", "large");
    BOOST_TEST(s.sent_by["other"] < 170'000U);
}

// One chunk of a state takes longer than the line lasts, and than a transfer may stall.
BOOST_AUTO_TEST_CASE(a_state_passes_once) {
    for (std::int64_t break_ms : {0, 12'000}) {
        for (std::string area : {"", "site"}) {
            BOOST_TEST_INFO_SCOPE("area '" << area << "', breaks after " << break_ms);
            thin_line s(2, 100);
            s.office.options().snapshot_log_bytes = s.office.options().log_bytes_max = 4'000;
            s.office.options().log_segment_bytes = 1'000;
            s.gateway.options().hold = {area};
            s.start(s.office);
            for (int i = 0; i < 20; ++i, s.run_ms(500))
                s.put(s.office, area, std::to_string(i), 10'000);
            s.start(s.gateway);
            s.ms_until(s.gateway, area, "19", break_ms);
            s.run_ms(10'000);
            BOOST_TEST(!s.gateway->area(area).status()->floor.empty(), "it came as a state");
            BOOST_TEST(s.sent_by["office"] < 260'000U);
        }
    }
}

BOOST_AUTO_TEST_CASE(an_alarm_passes_the_backlog_of_other_areas) {
    std::vector<std::string> busy{""};
    for (int i = 0; i < 20; ++i) busy.push_back("readings:" + std::to_string(i));
    thin_line s(50, 50);
    s.link(busy);
    for (const std::string& area : busy) s.put(s.gateway, area, "large", 150'000);
    s.run_ms(3'000);
    s.put(s.gateway, "alarms", "fire", 10);
    BOOST_TEST(s.ms_until(s.office, "alarms", "fire") <= 2'000, "in a new area");
    s.put(s.gateway, "alarms", "water", 10);
    BOOST_TEST(s.ms_until(s.office, "alarms", "water") <= 700);
    for (const std::string& area : busy) s.ms_until(s.office, area, "large");
    BOOST_TEST(s.sent_by["gateway"] < 3'300'000U);
}

BOOST_AUTO_TEST_CASE(the_priority_and_the_rate_of_one_end_hold_in_both_directions) {
    for (bool uploads : {true, false}) {
        thin_line s(10'000, 10);
        s.gateway.options().first = {"alarms"};
        s.gateway.options().rate_bytes_per_s = 20'000;
        s.link({"alarms", "readings"});
        host& from = uploads ? s.gateway : s.office;
        host& to = uploads ? s.office : s.gateway;
        s.put(from, "readings", "large", 400'000);
        s.put(from, "alarms", "photo", 200'000);
        std::int64_t ms = s.ms_until(to, "alarms", "photo");
        BOOST_TEST(ms < 11'800);
        BOOST_TEST(from->status()->links.at(0).bytes_per_s == 19'500.0,
                   boost::test_tools::tolerance(0.1));
        ms += s.ms_until(to, "readings", "large");
        BOOST_TEST(ms < 33'000);
        BOOST_TEST(s.sent_by[from.name()] < 20 * static_cast<std::size_t>(ms) + 5'000);
    }
}

BOOST_AUTO_TEST_CASE(the_status_says_what_waits_in_all_areas_and_for_how_long) {
    thin_line s(50, 50);
    s.link({"", "site"});
    s.put(s.gateway, "", "large", 1'000'000);
    for (int i = 0; i < 100; ++i, s.run_ms(10)) s.put(s.gateway, "site", std::to_string(i), 10'000);
    auto link = [&] { return s.gateway->status()->links.at(0); };
    for (std::int64_t left_ms = 36'000; left_ms > 0; left_ms -= 4'000) {
        s.run_ms(4'000);
        BOOST_TEST(link().bytes_per_s == 49'000.0, boost::test_tools::tolerance(0.1));
        BOOST_TEST(std::abs(link().remaining_ms.value() - left_ms) < 2'500);
    }
    s.run_ms(6'000);
    BOOST_TEST(link().waiting_bytes == 0U);
    BOOST_TEST((s.has(s.office, "", "large") && s.has(s.office, "site", "99")));
}

BOOST_AUTO_TEST_CASE(the_status_knows_a_backlog_of_mixed_sizes_in_memory_and_on_the_disk) {
    for (bool restarts : {false, true}) {
        thin_line s(50, 50);
        s.gateway.options().snapshot_log_bytes = 1'000'000;
        s.link();
        BOOST_REQUIRE(s.office.stop());
        for (int i = 0; i < 1'140; ++i, s.run_ms(5))
            s.put(s.gateway, "", std::to_string(i), i < 40 ? 100'000 : 1);
        if (restarts) BOOST_REQUIRE(s.gateway.stop());
        if (restarts) s.start(s.gateway);
        s.start(s.office);
        s.run_ms(15'000);
        std::int64_t stated_ms = s.gateway->status()->links.at(0).remaining_ms.value();
        BOOST_TEST(std::abs(s.ms_until(s.office, "", "1139") - stated_ms) < 5'000);
    }
}

BOOST_AUTO_TEST_CASE(large_changes_on_thin_lines_do_not_hold_up_a_fast_member) {
    for (std::string area : {"", "site"}) {
        thin_line s(100'000, 1);
        s.office.options().buffer_bytes_max = limits::buffer_bytes_min;
        std::vector<host*> far(8);
        for (host*& one : far) one = &s.add("far" + std::to_string(s.all().size()), {"office"});
        s.link({area});
        for (host* one : far) {
            s.network().slow("office", one->name(), 20);
            s.network().slow(one->name(), "office", 20);
        }
        s.put(s.office, area, "large", 4'000'000);
        for (host* one : std::span(far).first(3)) s.put(*one, area, one->name(), 4'000'000);
        s.run_ms(3'000);
        s.put(s.office, area, "small", 1);
        BOOST_TEST(s.ms_until(s.gateway, area, "small") <= 100);
        s.put(s.gateway, area, "up", 4'000'000);
        BOOST_TEST(s.ms_until(s.office, area, "up") <= 1'000);
    }
}

BOOST_AUTO_TEST_CASE(a_primary_is_elected_and_stays_while_a_large_value_passes) {
    thin_line s(50, 50);
    s.gateway.options().join = std::exchange(s.gateway.options().peers, {});
    s.link({"site"});
    s.put(s.office, "site", "down", 2'000'000);
    s.put(s.gateway, "site", "up", 2'000'000);
    s.office->enable_primary({}, false, [](const auto& how) {
        BOOST_CHECK_MESSAGE(how, (how ? "" : how.error().detail));
    });
    s.wait_until([&] { return s.office->primary().here; }, 15'000);
    std::uint64_t token = s.office->primary().token;
    s.put(s.office, "", "down", 1'000'000);
    s.ms_until(s.gateway, "", "down");
    BOOST_TEST((s.office->primary().here && s.office->primary().token == token));
}

BOOST_AUTO_TEST_CASE(a_catch_up_fills_a_fast_and_long_line) {
    for (std::string area : {"", "site"}) {
        thin_line s(12'500, 50);
        s.start(s.office);
        for (int i = 0; i < 300; ++i, s.run_ms(5))
            s.put(s.office, area, std::to_string(i), 100'000);
        s.start(s.gateway);
        BOOST_TEST(s.ms_until(s.gateway, area, "49") <= 1'500);
        BOOST_TEST(s.ms_until(s.gateway, area, "299") <= 2'200, "25 MB need 2 s");
    }
}

BOOST_AUTO_TEST_CASE(the_window_follows_a_line_that_changes) {
    thin_line s(2'000, 30);
    s.link({"", "alarms"});
    s.put(s.gateway, "", "fast", 2'000'000);
    s.ms_until(s.office, "", "fast");
    s.run_ms(3'000);
    s.network().slow("gateway", "office", 8);
    s.put(s.gateway, "", "slow", 2'000'000);
    s.run_ms(10'000);
    s.put(s.gateway, "alarms", "fire", 10);
    BOOST_TEST(s.ms_until(s.office, "alarms", "fire") <= 1'000);
    s.network().heal_all();
    BOOST_TEST(s.ms_until(s.office, "", "slow") <= 2'000);
}

BOOST_AUTO_TEST_CASE(a_damaged_piece_closes_its_link_and_changes_no_state) {
    thin_line s(100, 5);
    bool damaged = false;
    editing_proxy faulty(s, "sim:office", [&](bytes& body) {
        if (is_piece_frame(body) && body.size() > 1'000 && !std::exchange(damaged, true))
            body.back() ^= std::byte{1};
    });
    s.gateway.options().peers = {"sim:proxy"};
    s.link();
    s.put(s.gateway, "", "large", 100'000);
    s.wait_until([&] { return reported(s.office, "session.closed", "do not match its hash"); });
    BOOST_TEST(!s.has(s.office, "", "large"));
    s.expect_equal();
}

// The lines never stop breaking, and a large change needs several of them. The third member is away for a
// while, and the logs are short, so states pass, too.
BOOST_AUTO_TEST_CASE(members_end_equal_over_slow_links_that_break_inside_frames) {
    std::uint64_t first = tests::this_turn() % 1'000'000;
    for (std::uint64_t seed = first; seed < first + (tests::in_parts ? 8 : 100); ++seed) {
        BOOST_TEST_INFO_SCOPE("seed " << seed);
        random_generator random(seed);
        std::vector<std::string> areas{""};
        if (seed % 2 == 0) areas = {"", "a", "b"};
        std::int64_t one_way_ms = random.between(1, 300);
        thin_line s(random.between(4, 20), one_way_ms);
        host& third = s.add("third", {"office"});
        if (random.chance(0.5)) third.options().peers.push_back("sim:gateway");
        if (random.chance(0.5)) third.options().hold = areas;
        if (random.chance(0.3)) s.gateway.options().first = {areas.back()};
        for (const auto& one : s.all()) {
            if (random.chance(0.5)) continue;
            one->options().snapshot_log_bytes = one->options().log_bytes_max = 100'000;
            one->options().log_segment_bytes = 10'000;
        }
        s.link(areas);
        auto pass_time = [&] {
            s.run_ms(random.between(500, 5'000));
            std::size_t at = random.below(3);
            s.network().cut(s.all()[at]->name(), s.all()[(at + 1) % 3]->name());
        };
        std::vector<std::pair<std::string, std::string>> written;
        for (int step = 0; step < 24; ++step, pass_time()) {
            if (step == 8) BOOST_REQUIRE(third.stop());
            if (step == 16) s.start(third);
            host& at = *s.all()[random.below(third.up() ? 3 : 2)];
            written.emplace_back(areas[random.below(areas.size())], std::to_string(step));
            s.put(at, written.back().first, written.back().second,
                  random.below(random.chance(0.3) ? 200'000 : 6'000));
        }
        auto is_complete = [&](const auto& one) {
            return std::ranges::all_of(written, [&](const auto& e) {
                return s.has(*one, e.first, e.second) &&
                       (*one)->area(e.first).status()->digest ==
                           s.office->area(e.first).status()->digest;
            });
        };
        for (int left = 1'000; left > 0 && !std::ranges::all_of(s.all(), is_complete); --left)
            pass_time();
        s.wait_until([&] { return std::ranges::all_of(s.all(), is_complete); }, 1);
        for (const auto& one : s.all()) BOOST_TEST(!reported(*one, "session.closed", "piece"));
        for (const auto& problem : check_reports(s.all())) BOOST_ERROR(problem);
    }
}

BOOST_AUTO_TEST_SUITE_END()

} // namespace weft::sim
