#include "tests/sanitized.hpp"
#include "tests/sim/area_world.hpp"
#include "tests/sim/member_story.hpp"
#include "tests/sim/world.hpp"
#include "transport/message.hpp"

// Presence and messages in simulated clusters.
namespace weft::sim {
namespace {

struct present_story : member_story {
    std::size_t frames = 0; // with records, in the common area

    present_story() {
        network().on_frame = [this, before = network().on_frame](
                                 const std::string& from, const std::string& to, byte_view body) {
            before(from, to, body);
            auto decoded = decode_message(shared_bytes(bytes(body.begin(), body.end())));
            const auto* frame = decoded ? std::get_if<presence_message>(&*decoded) : nullptr;
            if (frame != nullptr && !frame->records.view.empty()) ++frames;
        };
    }
    host& open_partial(const std::string& name, const std::string& area) {
        host& fresh = add(name, {"office"});
        fresh.options().hold = {area};
        start(fresh);
        return fresh;
    }
    // "member=value", for all who are present.
    static std::string present_at(host& at, std::string_view area = "") {
        std::string out;
        for (const member_presence& one : at->area(area).presence().everybody().value())
            out += (out.empty() ? "" : " ") + one.member + "=" + to_string(one.entries.at("at"));
        return out;
    }
    static scoped_subscription listen(host& at, std::string& texts, std::string_view area = "") {
        return at->area(area)
            .on_message("*", [&texts](const message_event& one) { texts += one.text; })
            .value();
    }
};

template <class World>
void run_present_worlds(world_options options, std::uint64_t count) {
    options.presence = true;
    if (tests::in_parts) count /= 4;
    for (options.seed = 1; options.seed <= count; ++options.seed) {
        World one(options);
        one.run();
        for (const std::string& wrong : one.found())
            BOOST_ERROR(wrong << "; replay: ./dev sim " << command_line(options));
    }
}

} // namespace

BOOST_FIXTURE_TEST_SUITE(simulated_presence, present_story)

BOOST_AUTO_TEST_CASE(worlds_with_presence_and_messages) {
    run_present_worlds<world>({}, 16);
    run_present_worlds<world>({.plans = true}, 8);
    run_present_worlds<area_world>({.areas = true}, 16);
}

BOOST_AUTO_TEST_CASE(a_mesh_sends_a_message_once_to_each_and_goes_round_a_broken_link) {
    join_all({"a", "b", "c", "d"});
    run_ms(5'000);
    BOOST_TEST(frames == 0U);
    std::string texts;
    auto heard = listen(at("d"), texts);
    BOOST_REQUIRE(at("a")->publish("door", "1"));
    run_ms(100);
    BOOST_TEST(frames == 3U);
    cut("a", "d");
    run_ms(10'000);
    BOOST_REQUIRE(at("a")->publish("door", "2"));
    run_ms(100);
    BOOST_TEST(texts == "12");
}

BOOST_AUTO_TEST_CASE(a_killed_member_vanishes_after_ten_seconds_and_a_stopped_one_at_once) {
    open("a", {});
    open("b", {"a"});
    open("c", {"b"});
    BOOST_REQUIRE(at("a")->presence().put("at", 1));
    wait_until([&] { return present_at(at("c")) == "a=1"; });
    at("a").kill(true);
    run_ms(9'900);
    BOOST_TEST(present_at(at("c")) == "a=1");
    run_ms(200);
    BOOST_TEST(present_at(at("c")) == "");

    start(at("a"));
    BOOST_REQUIRE(at("a")->presence().put("at", 2));
    wait_until([&] { return present_at(at("c")) == "a=2"; });
    BOOST_REQUIRE(at("a").stop());
    run_ms(10);
    BOOST_TEST(present_at(at("c")) == "");
}

BOOST_AUTO_TEST_CASE(a_slow_link_shows_fewer_steps_and_does_not_fall_behind) {
    open("a", {});
    open("b", {"a"});
    run_ms(1'000);
    network().slow("a", "b", 2); // a tenth of what all steps would need
    std::size_t steps = 0;
    std::int64_t oldest_ms = 0;
    auto seen = at("b")->on_presence([&](const presence_event& now) {
        ++steps;
        oldest_ms = std::max(oldest_ms, now_ms() - now.get<std::int64_t>("at").value());
    });
    for (int i = 0; i < 4'000; ++i) {
        BOOST_REQUIRE(at("a")->presence().put("at", now_ms()));
        run_ms(5);
    }
    BOOST_TEST((steps > 100U && steps < 1'000U), steps);
    BOOST_TEST(oldest_ms < 1'000);
}

BOOST_AUTO_TEST_CASE(messages_on_a_slow_link_let_nobody_vanish) {
    open("a", {});
    open("b", {"a"});
    BOOST_REQUIRE(at("a")->presence().put("at", 1));
    wait_until([&] { return present_at(at("b")) == "a=1"; });
    network().slow("a", "b", 4);
    for (int i = 0; i < 1'500; ++i) {
        (void)at("a")->publish("door", std::string(200, 'x'));
        run_ms(20);
        BOOST_REQUIRE(present_at(at("b")) == "a=1");
    }
}

BOOST_AUTO_TEST_CASE(a_callback_that_throws_is_told_of_the_other_members) {
    open("a", {});
    open("b", {"a"});
    for (const char* name : {"a", "b"}) BOOST_REQUIRE(at(name)->presence().put("at", 1));
    wait_until([&] { return present_at(at("b")) == "a=1 b=1"; });
    std::string told;
    auto seen = at("b")->on_presence([&](const presence_event& now) {
        told += now.member;
        if (now.member == "a") throw std::runtime_error("by the test");
    });
    run_ms(100);
    BOOST_TEST(told == "ab");
}

BOOST_AUTO_TEST_CASE(an_area_has_its_own_presence_and_messages_and_closes_after_them) {
    host& office = open("office", {});
    host& one = open_partial("one", "site");
    host& two = open_partial("two", "site");
    host& other = open_partial("other", "elsewhere");
    auto is_open = [&](host& member) { return member->areas()->at(0).open; };
    auto all_closed = [&] { return office->status()->areas.open == 0 && !is_open(one); };
    run_ms(1'000);
    wait_until(all_closed, 120'000);

    std::string texts;
    std::string leaked;
    auto heard = listen(two, texts, "site");
    auto common = listen(two, leaked);
    auto elsewhere = listen(other, leaked, "elsewhere");
    BOOST_REQUIRE(one->area("site").publish("door", "open"));
    run_ms(200);
    BOOST_TEST(texts == "open");
    BOOST_TEST(leaked == "");
    BOOST_TEST((other->area("site").publish("door", "").error().code == errc::not_held));

    host& late = open_partial("late", "site");
    auto late_heard = listen(late, leaked, "site");
    BOOST_REQUIRE(one->area("site").presence().put("at", 1));
    run_ms(3 * limits::area_idle_ms);
    BOOST_TEST(leaked == "", "it had no link when the message was published");
    BOOST_TEST(present_at(two, "site") == "one=1");
    BOOST_TEST(present_at(late, "site") == "one=1");
    BOOST_TEST(present_at(two) == "");
    BOOST_REQUIRE(one->area("site").presence().clear());
    wait_until(all_closed, 120'000);
    BOOST_TEST(texts == "open");
}

BOOST_AUTO_TEST_CASE(a_member_that_stops_leaves_its_areas_at_once) {
    host& office = open("office", {});
    host& one = open_partial("one", "site");
    BOOST_REQUIRE(one->area("site").presence().put("at", 1));
    wait_until([&] { return present_at(office, "site") == "one=1"; });
    std::string texts;
    auto heard = listen(office, texts, "site");
    BOOST_REQUIRE(one->area("site").publish("door", "bye"));
    bool closed = false;
    one->close_then([&](const result<void>&) { closed = true; });
    wait_until([&] { return closed; });
    run_ms(10);
    BOOST_TEST(present_at(office, "site") == "");
    BOOST_TEST(texts == "bye");
}

BOOST_AUTO_TEST_CASE(nothing_is_told_of_a_write_that_a_power_cut_has_taken_back) {
    host& a = open("a", {});
    host& b = open("b", {"a"});
    std::string texts;
    const auto heard = listen(b, texts);
    int losses = 0;
    for (int round = 0; round < 12; ++round) {
        const std::string area = round % 2 == 0 ? "" : "site";
        const std::string key = "order" + std::to_string(round);
        a.set_sync_ms(200, 200);
        a->area(area).counter("n").increment().value();
        run_ms(3'000);
        {
            replica written = a->area(area);
            written.counter(key).increment().value();
            a->publish("orders", key, std::array<const replica*, 1>{&written}).value();
            if (area.empty()) a->presence().put("at", round).value();
        }
        run_ms(20);
        a.kill(true);
        start(a);
        a->area(area).counter("n").increment().value();
        run_ms(5'000);
        if (b->area(area).counter(key).read() == 1) continue;
        ++losses;
        BOOST_TEST(texts.find(key) == std::string::npos, texts);
        BOOST_TEST(present_at(b) != "a=" + std::to_string(round));
    }
    BOOST_TEST(losses > 0);
}

BOOST_AUTO_TEST_SUITE_END()

} // namespace weft::sim
