#include "tests/replica/place.hpp"

#include <atomic>
#include <weft/weft.hpp>

// A program as it was written against version 0.2.0. What it uses keeps its name and its meaning in every
// later release: nothing here is changed, only added.
namespace {

struct repair {
    std::string owner;
    std::int64_t due = 0;
};

} // namespace

template <>
struct weft::fields<repair> {
    static constexpr auto list =
        std::tuple(weft::field("owner", &repair::owner), weft::field("due", &repair::due));
};

BOOST_AUTO_TEST_SUITE(released_0_2_0)

BOOST_AUTO_TEST_CASE(a_gateway_holds_takes_and_releases_areas) {
    weft::tests::place here;
    std::string url = here.socket("office");
    weft::durable_replica office = here.open("office", {url});
    weft::durable_replica gateway = here.open("gw", {}, {}, {.join = {url}, .hold = {"site:1"}});
    BOOST_REQUIRE(gateway->wait_until_here("site:1").has_value());
    BOOST_REQUIRE(office->area("site:2").counter("pumps").increment(3).has_value());
    BOOST_TEST(weft::tests::code_of(gateway->area("site:2").counter("pumps").read()) ==
               weft::errc::not_held);

    BOOST_REQUIRE(gateway->hold("site:2").has_value());
    BOOST_REQUIRE(gateway->wait_until_here("site:2").has_value());
    weft::tests::wait_until([&] { return gateway->area("site:2").counter("pumps").read() == 3; });
    auto moved = gateway->transact({"site:1", "site:2"}, [](weft::transaction& t) {
        (void)t.area("site:2").counter("pumps").decrement();
        (void)t.area("site:1").counter("pumps").increment();
    });
    BOOST_REQUIRE(moved.value().wait(weft::ack_level::replicated(2)).has_value());
    BOOST_REQUIRE(gateway->release("site:2").has_value());
    BOOST_TEST(office->area("site:1").counter("pumps").read().value() == 1);
    BOOST_TEST(office->area("site:2").counter("pumps").read().value() == 2);
}

BOOST_AUTO_TEST_CASE(documents_sums_scores_and_expiries) {
    using namespace std::chrono_literals;
    weft::tests::place here;
    weft::durable_replica r = here.open("a");
    weft::document_handle note = r->remove_wins_map("note");
    BOOST_REQUIRE(note.put({{"title", "Shopping"}}).has_value());
    BOOST_REQUIRE(note.remove().has_value());
    BOOST_TEST(!note.put("title", "Too late").has_value());
    BOOST_TEST(!note.exists().value());

    BOOST_REQUIRE(r->lww_register<double>("price").set(2.0).has_value());
    BOOST_REQUIRE(r->lww_register<double>("price").increment(0.5).has_value());
    BOOST_TEST(r->lww_register<double>("price").get().value().value_or(0) == 2.5);

    weft::sorted_set_handle best = r->sorted_set("best");
    BOOST_REQUIRE(best.set("ann", 10).has_value());
    BOOST_REQUIRE(best.increment("bob", 12).has_value());
    BOOST_TEST(best.highest(1).value().at(0).member == "bob");
    BOOST_TEST(best.rank("ann").value().value_or(9) == 0U);

    BOOST_REQUIRE(best.expire_after(1ms).has_value());
    weft::tests::wait_until([&] { return !best.exists().value(); });
}

BOOST_AUTO_TEST_CASE(members_see_who_is_there_and_hear_messages) {
    weft::tests::place here;
    std::string url = here.socket("a");
    std::atomic<int> line = 0;
    std::atomic<bool> rang = false;
    weft::durable_replica a = here.open("a", {url});
    weft::durable_replica b = here.open("b", {}, {url});
    auto seen = a->on_presence([&](const weft::presence_event& e) {
        if (e.member == "b") line = e.get<int>("line").value_or(0);
    });
    auto heard =
        a->on_message("door", [&](const weft::message_event& m) { rang = m.text == "up"; });
    BOOST_REQUIRE(b->presence().put("line", 12).has_value());
    weft::tests::wait_until([&] { return line == 12; });
    BOOST_REQUIRE(b->publish("door", "up").has_value());
    weft::tests::wait_until([&] { return rang.load(); });
}

BOOST_AUTO_TEST_CASE(objects_are_found_by_their_fields) {
    weft::tests::place here;
    weft::durable_replica r = here.open("a");
    BOOST_REQUIRE(r->add_index("repair:", "owner").has_value());
    auto repairs = r->collection<repair>("repair:");
    auto mine = repairs.live(weft::where(&repair::owner) == "ann", weft::order_by(&repair::due),
                             weft::first(1));
    BOOST_REQUIRE(repairs.put("repair:1", {.owner = "ann", .due = 9}).has_value());
    BOOST_REQUIRE(repairs.put("repair:2", {.owner = "ann", .due = 4}).has_value());
    BOOST_REQUIRE(repairs.put("repair:3", {.owner = "bob", .due = 1}).has_value());
    BOOST_TEST(repairs.find(weft::where(&repair::due) < 5).value().size() == 2U);
    BOOST_TEST(mine.items().value().at(0).key == "repair:2");

    auto sum = r->sql("select sum(due) from repair where owner = ?", {.parameters = {"ann"}});
    if (sum) {
        BOOST_TEST((sum->rows.at(0).at(0) == weft::value(13)));
    } else {
        BOOST_TEST(sum.error().detail.find("without SQLite") != std::string::npos);
    }
}

BOOST_AUTO_TEST_SUITE_END()
