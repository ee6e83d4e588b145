#include "tests/replica/place.hpp"

#include <atomic>
#include <weft/weft.hpp>

// A program as it was written against commit 703d77f. What it uses keeps its name and its meaning in every
// later release: nothing here is changed, only added.
namespace {

struct robot {
    std::string name;
    std::int64_t x = 0;
};

// An application's own journal: its stamps grow also across restarts, by a ceiling that it persists.
struct journal {
    weft::hlc persisted;
    weft::hybrid_clock clock{persisted};

    weft::hlc add(std::uint64_t wall_ms) {
        weft::hlc stamp = clock.stamp(wall_ms);
        if (weft::hlc next = clock.ceiling_needed(); next != weft::hlc{}) {
            persisted = next;
            clock.ceiling_persisted(next);
        }
        return stamp;
    }
};

} // namespace

template <>
struct weft::fields<robot> {
    static constexpr auto list =
        std::tuple(weft::field("name", &robot::name), weft::field("x", &robot::x));
};

BOOST_AUTO_TEST_SUITE(released_api)

BOOST_AUTO_TEST_CASE(a_clock_with_a_ceiling_of_its_own) {
    constexpr std::uint64_t noon_ms = 1'795'387'200'000;
    static_assert(weft::limits::clock_ceiling_left_ms < weft::limits::clock_ceiling_ms);
    journal before;
    weft::hlc last = before.add(noon_ms);
    BOOST_TEST((last < before.clock.ceiling()));
    journal after{before.persisted};
    BOOST_TEST((after.add(noon_ms - 1) > last));

    weft::hybrid_clock& clock = after.clock;
    clock.advance_to(weft::hlc::at_ms(noon_ms + 3'600'000));
    clock.distrust_wall(true);
    BOOST_TEST(clock.wall_distrusted());
    BOOST_TEST(clock.stamp(noon_ms + 7'200'000).ms() == noon_ms + 3'600'000);
    BOOST_TEST(!clock.observe(weft::hlc::at_ms(noon_ms + 7'200'000), noon_ms));
}

BOOST_AUTO_TEST_CASE(replicated_types_without_a_replica) {
    const weft::replica_id a{1}, b{2};
    weft::bounded_spec seats{.creator = a, .bound = 0, .initial = 10};
    auto stock = weft::bounded_counter::create({a, 1}, seats);
    stock.join(*stock.transfer({a, 2}, b, 4));
    BOOST_TEST(stock.decrement({b, 1}, 5).error().detail.size() > 0U);
    BOOST_TEST(stock.rights_of(b) == 4U);
    const auto& chosen = *stock.store().chosen();
    BOOST_TEST(chosen.rights_of(a) == 6U);
    BOOST_TEST(stock.store().check_add(a, seats, -6).has_value());
    BOOST_TEST(!stock.store().check_transfer(a, seats, 7).has_value());

    weft::value number = 7, text = "seven", real = 7.5, yes = true;
    BOOST_TEST((number.as_int() == 7 && text.as_text() == "seven" && real.as_double() == 7.5));
    BOOST_TEST((yes.kind() == weft::value_kind::boolean &&
                weft::value().kind() == weft::value_kind::null));
}

BOOST_AUTO_TEST_CASE(two_replicas_of_an_application) {
    weft::tests::place here;
    auto opened = weft::open_replica((here.path / "a").string(),
                                     {.name = "a", .region = "eu", .listen = {here.socket("a")}});
    BOOST_REQUIRE(opened.has_value());
    weft::replica& a = **opened;
    auto other =
        weft::open_replica((here.path / "b").string(), {.name = "b", .peers = {here.socket("a")}},
                           [](const weft::log_event& event) { (void)event.text; });
    BOOST_REQUIRE(other.has_value());
    weft::replica& b = **other;

    std::atomic<int> told = 0;
    auto watching = a.subscribe_prefix("robot:", [&](const weft::change_event& change) {
        for (const weft::object_change& one : change.objects) told += one.key == "robot:1";
    });
    BOOST_REQUIRE(watching.has_value());

    // Sells a seat; the first sale opens the counter.
    auto sold = b.transact([](weft::transaction& t) -> weft::result<void> {
        auto seats = t.bounded_counter("seats");
        auto done = seats.decrement();
        if (!done && done.error().code == weft::errc::not_found) {
            if (auto made = seats.create_at_least(0, 10); !made) return made;
            done = seats.decrement();
        }
        (void)t.set<std::string>("tags").add("red");
        (void)t.map("robot:1").put(robot{"Ada", 3});
        return done;
    });
    BOOST_REQUIRE(sold.has_value());
    BOOST_TEST(sold->end() - sold->id().counter >= 4U);
    BOOST_REQUIRE(sold->wait(weft::ack_level::replicated(2)).has_value());

    BOOST_TEST(a.bounded_counter("seats").read().value() == 9);
    BOOST_TEST(b.bounded_counter("seats").rights().value() == 9U);
    BOOST_TEST(a.map("robot:1").get<robot>().value()->name == "Ada");
    BOOST_TEST((a.keys().value() == std::vector<std::string>{"robot:1", "seats", "tags"}));
    std::size_t objects = 0;
    BOOST_TEST(a.read([&](const weft::keyspace& all) { objects = all.objects(); }).has_value());
    BOOST_TEST(objects == 3U);
    weft::tests::wait_until([&] { return told > 0; });
    a.unsubscribe(*watching);

    BOOST_TEST(a.snapshot().has_value());
    BOOST_TEST(b.verify().value().size() == 1U);
    weft::replica_status status = b.status().value();
    BOOST_TEST((!status.clock_ahead && !status.disk_full && status.peers.size() == 1U));
    BOOST_TEST(b.pause_peer("a").has_value());
    BOOST_TEST(b.resume_peer("a").has_value());
    BOOST_TEST(a.close().has_value());
    {
        weft::durable_replica ended = std::move(*opened);
    }
    auto report = weft::repair_replica((here.path / "a").string(), {.name = "a"}, true);
    BOOST_TEST((report && !report->needed));
}

BOOST_AUTO_TEST_SUITE_END()
