#include "recovery/archive/backup.hpp"
#include "recovery/archive/restore.hpp"
#include "recovery/archive/revert.hpp"
#include "tests/replica/place.hpp"

#include <atomic>
#include <weft/weft.hpp>

// A program as it was written against version 0.1.0. What it uses keeps its name and its meaning in every
// later release: nothing here is changed, only added.
namespace {

enum class state : std::uint8_t { open, paid };

struct order {
    std::string customer;
    state is = state::open;
    std::vector<std::int64_t> items;
    std::optional<double> discount;
};

} // namespace

template <>
struct weft::fields<order> {
    static constexpr auto list =
        std::tuple(weft::field("customer", &order::customer), weft::field("state", &order::is),
                   weft::field("items", &order::items), weft::field("discount", &order::discount));
};

BOOST_AUTO_TEST_SUITE(released_0_1_0)

BOOST_AUTO_TEST_CASE(two_people_write_a_text_and_a_list) {
    weft::tests::place here;
    std::string url = here.socket("a");
    weft::durable_replica a = here.open("a", {url});
    weft::durable_replica b = here.open("b");
    BOOST_REQUIRE(b->add_peer(url).has_value());

    weft::text_handle note = a->text("note");
    weft::edit_history history;
    note.remember(history);
    BOOST_REQUIRE(note.insert(0, "Meet at noon").has_value());
    BOOST_REQUIRE(note.append("!").has_value());
    auto end = note.anchor(12, false);
    BOOST_REQUIRE(end.has_value());
    BOOST_REQUIRE(note.format(0, 4, "bold", true).has_value());
    BOOST_REQUIRE(b->wait_for_peer(url, weft::peer_wait::until_it_gave_all).has_value());
    BOOST_REQUIRE(b->text("note").replace(8, 4, "one").has_value());
    BOOST_REQUIRE(b->wait_for_peer(url, weft::peer_wait::until_it_has_all).has_value());
    BOOST_TEST(note.str().value() == "Meet at one!");
    BOOST_TEST(note.index(*end).value() == 11U);
    BOOST_TEST(note.parts().value().size() == 2U);
    BOOST_TEST(note.undo().value());

    auto todo = b->list<std::string>("todo");
    BOOST_REQUIRE(todo.push_back("bread").has_value());
    BOOST_REQUIRE(todo.insert(0, "milk").has_value());
    BOOST_TEST((todo.elements().value() == std::vector<std::string>{"milk", "bread"}));
}

BOOST_AUTO_TEST_CASE(a_shop_reads_its_orders_at_leisure) {
    weft::tests::place here;
    weft::durable_replica shop = here.open("shop");
    order first{"Ada", state::paid, {1, 2}, 0.5};
    BOOST_REQUIRE(shop->map("order:1").put(first).has_value());
    BOOST_REQUIRE(shop->lww_register("config")
                      .set(*weft::value::of_json(R"({"open": [9, 17]})"))
                      .has_value());
    auto now = shop->freeze();
    BOOST_REQUIRE(now.has_value());
    BOOST_REQUIRE(shop->map("order:1").put("customer", "Bob").has_value());
    std::size_t seen = 0;
    for (weft::frozen_object one : now->objects("order:")) {
        auto read = one.get<order>();
        BOOST_REQUIRE(read.has_value());
        BOOST_TEST((read->customer == "Ada" && read->is == state::paid && read->items.size() == 2));
        ++seen;
    }
    BOOST_TEST(seen == 1U);
    BOOST_TEST(now->size() == 2U);
}

BOOST_AUTO_TEST_CASE(backups_restores_and_what_was_deleted_by_mistake) {
    weft::tests::place here;
    std::string archive = (here.path / "archive").string();
    weft::durable_replica shop = here.open("shop", {}, {}, {.archive = {.url = archive}});
    BOOST_REQUIRE(shop->counter("stock").increment(3).has_value());
    auto saved = weft::back_up(*shop, archive, {.name = "evening"});
    BOOST_REQUIRE_MESSAGE(saved, (saved ? "" : to_string(saved.error())));
    BOOST_REQUIRE(shop->counter("stock").increment(4).has_value());
    auto undone = weft::revert(*shop, {.keys = {"stock"}, .to = {.at = "evening"}});
    BOOST_REQUIRE_MESSAGE(undone, (undone ? "" : to_string(undone.error())));
    BOOST_TEST(shop->counter("stock").read().value() == 3);

    std::string other = (here.path / "other").string();
    auto restored = weft::restore(archive, other, {.when = {.at = "evening"}, .as_cluster = "x"});
    BOOST_REQUIRE_MESSAGE(restored, (restored ? "" : to_string(restored.error())));
    auto opened = weft::open_replica(other, {.name = "other", .cluster = "x"});
    BOOST_REQUIRE(opened.has_value());
    BOOST_TEST((*opened)->counter("stock").read().value() == 3);
}

BOOST_AUTO_TEST_CASE(a_courier_a_primary_and_a_conflict) {
    weft::tests::place here;
    weft::durable_replica a = here.open("a");
    weft::durable_replica b = here.open("b");
    BOOST_REQUIRE(a->mv_register("city").set("Wien").has_value());
    BOOST_REQUIRE(b->mv_register("city").set("Vienna").has_value());

    std::atomic<bool> taken = false;
    a->make_bundle({}, [&](weft::result<weft::bundle_content> made) {
        BOOST_REQUIRE(made.has_value());
        b->take_bundle(weft::encode_bundle(*made), [&](weft::result<weft::bundle_outcome> outcome) {
            taken = outcome && outcome->changes == 1;
        });
    });
    weft::tests::wait_until([&] { return taken.load(); });
    auto open = b->conflicts();
    BOOST_REQUIRE(open.value().size() == 1U);
    BOOST_REQUIRE(
        b->resolve(open->front().what, {.content = weft::value("Wien"), .who = "Ada"}).has_value());
    BOOST_TEST(b->conflicts().value().empty());

    std::atomic<bool> ran = false;
    auto job =
        a->while_primary([&](std::uint64_t token, const std::stop_token&) { ran = token > 0; });
    BOOST_REQUIRE(job.has_value());
    a->enable_primary({}, false, [](const weft::result<void>&) {});
    weft::tests::wait_until([&] { return ran.load(); });
    weft::tests::wait_until([&] { return a->primary().here; }); // a busy machine may lose its lease
    weft::health health(*a);
    BOOST_TEST(health.alive().has_value());
    BOOST_TEST(health.report().ready());
}

BOOST_AUTO_TEST_SUITE_END()
