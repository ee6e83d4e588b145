#include "replica/undo/undo_stack.hpp"
#include "resolve/strategies.hpp"
#include "tests/sim/archiving_office.hpp"

// A change is undone that conflicts with offline work. The model is a twin of each key, which gets all writes
// but the wrong one.
namespace weft::sim::undo_conflicts_tests {
namespace {

struct office_and_shop : archiving_office {
    explicit office_and_shop(const std::string& strategy) : shop(add("shop", {"hub"})) {
        must_be(hub.stop());
        hub.options().archive = {};
        for (host* one : {&hub, &shop}) {
            if (!strategy.empty())
                one->options().conflict_rules = must_be(
                    rules::make({{.key = "price*", .how = must_be(parse_resolver(strategy))}}));
            start(*one);
        }
        run_ms(1'000);
    }
    dot write(host& at, std::int64_t number,
              const std::vector<std::string>& suffixes = {"", " twin"}) {
        run_ms(10);
        return must_be(at->transact([&](transaction& t) {
                   for (const std::string& suffix : suffixes) {
                       (void)t.lww_register<std::int64_t>("price" + suffix).set(number);
                       (void)t.mv_register<std::int64_t>("offers" + suffix).set(number);
                       (void)t.map("item" + suffix).put("size", number);
                       auto sale = t.flag("sale" + suffix);
                       (void)(number < 10 ? sale.enable() : sale.disable());
                   }
               }))
            .id();
    }
    void meet() {
        network().heal_all();
        expect_equal(60'000);
    }
    // Without the change, two offers would wait for a person. So that key is refused, and a person decides.
    void revert_beside_two_offers(dot wrong) {
        const error refused = revert_in(hub, "", {.change = to_string(wrong)}).error();
        BOOST_TEST(refused.detail.contains("'offers' (it held"));
        BOOST_TEST(
            must_be(revert_in(hub, "", {.change = to_string(wrong), .skip = true})).skipped == 1U);
        must_be(hub->mv_register<std::int64_t>("offers").set(80));
    }
    void expect_twins() {
        meet();
        auto read = [this](const std::string& suffix) {
            return std::vector<std::int64_t>{
                must_be(shop->lww_register<std::int64_t>("price" + suffix).get()).value_or(-1),
                std::ranges::count(
                    must_be(shop->mv_register<std::int64_t>("offers" + suffix).get()), 5),
                must_be(shop->map("item" + suffix).get<std::int64_t>("size")).value_or(-1),
                must_be(shop->flag("sale" + suffix).enabled()) ? 1 : 0};
        };
        BOOST_TEST(read("") == read(" twin"), boost::test_tools::per_element());
    }

    host& shop;
};

constexpr std::array strategies{"", "priority(hub)", "min", "max"};

} // namespace

BOOST_AUTO_TEST_SUITE(undone_conflicts)

BOOST_AUTO_TEST_CASE(keys_look_as_if_the_change_had_never_been_made) {
    enum old_value : std::uint8_t { none, seen_by_shop, unseen };
    for (const char* strategy : strategies) {
        for (const old_value old : {none, seen_by_shop, unseen}) {
            BOOST_TEST_INFO_SCOPE(strategy << " " << int{old});
            office_and_shop s(strategy);
            if (old == seen_by_shop) s.write(s.hub, 50);
            s.meet();
            s.cut("hub", "shop");
            s.write(s.shop, 80);
            if (old == unseen) s.write(s.hub, 50);
            const dot wrong = s.write(s.hub, 5, {""});
            s.meet();
            if (old == unseen) {
                s.revert_beside_two_offers(wrong);
            } else {
                must_be(s.revert_in(s.hub, "", {.change = to_string(wrong)}));
            }
            s.expect_twins();
            s.write(s.shop, 90);
            s.meet();
            BOOST_TEST(must_be(s.revert_in(s.hub, "", {.change = to_string(wrong)}))
                           .unread_writers.empty());
            s.expect_twins();
        }
    }
}

BOOST_AUTO_TEST_CASE(a_revert_names_the_members_whose_changes_came_only_as_a_state) {
    office_and_shop s("");
    must_be(s.shop.stop());
    s.shop.options().snapshot_log_bytes = s.shop.options().log_segment_bytes = 1'000;
    s.shop.options().log_bytes_max = 8'000;
    s.cut("hub", "shop");
    s.start(s.shop);
    s.write(s.shop, 80);
    const dot wrong = s.write(s.hub, 5, {""});
    for (int writes = 0; writes < 300; ++writes) {
        s.add_in(s.shop, "");
        s.run_ms(200);
    }
    s.meet();
    const revert_report plan =
        must_be(s.revert_in(s.hub, "", {.dry_run = true, .change = to_string(wrong)}));
    BOOST_TEST(plan.unread_writers == std::vector<std::string>{"shop"});
}

BOOST_AUTO_TEST_CASE(a_write_that_arrives_after_the_preview_takes_the_place_of_the_wrong_one) {
    for (const char* strategy : strategies) {
        BOOST_TEST_INFO_SCOPE(strategy);
        office_and_shop s(strategy);
        s.write(s.hub, 50);
        const std::string then = s.now();
        s.cut("hub", "shop");
        s.write(s.shop, 80);
        s.write(s.hub, 5, {""});
        revert_request asked{.all = true, .to = {then}, .dry_run = true};
        asked.since = must_be(s.revert_in(s.hub, "", asked)).since;
        s.meet();
        asked.dry_run = false;
        must_be(s.revert_in(s.hub, "", asked));
        s.expect_twins();
    }
}

BOOST_AUTO_TEST_CASE(undoing_one_of_two_deletions_brings_the_key_back) {
    office_and_shop s("");
    s.write(s.hub, 50);
    s.meet();
    s.cut("hub", "shop");
    auto remove = [](transaction& t) { return t.remove("price"); };
    must_be(s.shop->lww_register<std::int64_t>("price").set(80));
    must_be(s.shop->transact(remove));
    const dot wrong = must_be(s.hub->transact(remove)).id();
    s.meet();
    must_be(s.revert_in(s.hub, "", {.change = to_string(wrong)}));
    s.expect_twins();
}

BOOST_AUTO_TEST_CASE(a_later_increment_stays_on_top_of_the_right_value) {
    for (const char* strategy : strategies) {
        office_and_shop s(strategy);
        s.cut("hub", "shop");
        s.write(s.shop, 80);
        const dot wrong = s.write(s.hub, 5, {""});
        s.meet();
        for (const char* key : {"price", "price twin"})
            must_be(s.hub->lww_register<std::int64_t>(key).increment(100));
        must_be(s.revert_in(s.hub, "", {.change = to_string(wrong)}));
        s.expect_twins();
    }
}

BOOST_AUTO_TEST_CASE(the_archive_has_the_concurrent_writes_that_have_left_the_log) {
    office_and_shop s("priority(hub)");
    must_be(s.hub.stop());
    s.hub.options().archive = {.url = "sim", .interval_ms = 200};
    s.hub.options().snapshot_log_bytes = s.hub.options().log_segment_bytes = 1'000;
    s.hub.options().log_bytes_max = 8'000;
    s.cut("hub", "shop");
    s.start(s.hub);
    s.write(s.shop, 80);
    s.write(s.hub, 50);
    const dot wrong = s.write(s.hub, 5, {""});
    s.meet();
    for (int writes = 0; writes < 300; ++writes) {
        s.add_in(s.hub, "");
        s.run_ms(200);
    }
    BOOST_REQUIRE(driver_of(*s.hub).log().floor().covers(wrong));
    s.revert_beside_two_offers(wrong);
    s.expect_twins();
}

BOOST_AUTO_TEST_CASE(a_copy_that_was_taken_back_is_not_reverted_or_restored_beside_the_other) {
    office_and_shop s("");
    s.add_in(s.hub, "", 30);
    s.meet();
    s.cut("hub", "shop");
    std::map<replica_id, dot> copies;
    version_vector apart;
    for (host* at : {&s.hub, &s.shop}) {
        undo_stack edits(**at);
        must_be(edits.transact("Delete", [](transaction& t) { return t.remove("n"); }));
        const dot copy = must_be(edits.undo()).change.id();
        copies[copy.replica] = copy;
        s.run_ms(1'000);
        apart.join(must_be((*at)->status()).vector);
    }
    s.meet();
    s.run_ms(5'000);
    const auto refused = s.revert_in(s.hub, "", {.all = true, .to = {to_string(apart)}});
    BOOST_TEST((!refused && refused.error().detail.contains("concurrent copies")));
    must_be(s.revert_in(s.hub, "", {.change = to_string(copies.rbegin()->second), .force = true}));
    BOOST_TEST(s.count_in(s.hub, "") == 30);
}

BOOST_AUTO_TEST_CASE(keys_come_back_from_any_chunk_of_a_snapshot) {
    office_and_shop s("");
    const std::string long_text(50'000, 'x');
    for (int at = 10; at < 40; ++at) {
        for (const char* name : {"a", "b"})
            must_be(s.hub->map("k" + std::to_string(at)).put(name, long_text));
    }
    must_be(s.answer<snapshot_info>([&](auto done) { s.hub->snapshot(done); }));
    auto is_whole = [&](const std::string& key) {
        return must_be(s.hub->map(key).get<std::string>("a")) == long_text &&
               must_be(s.hub->map(key).get<std::string>("b")) == long_text;
    };
    const std::string then = to_string(must_be(s.hub->status()).vector);
    for (int at = 10; at < 40; ++at) must_be(s.hub->remove("k" + std::to_string(at)));
    for (int at = 10; at < 30; ++at) {
        must_be(s.revert_in(s.hub, "", {.keys = {"k" + std::to_string(at)}, .to = {then}}));
    }
    must_be(s.revert_in(s.hub, "", {.prefixes = {"k3"}, .to = {then}}));
    for (int at = 10; at < 40; ++at) BOOST_TEST(is_whole("k" + std::to_string(at)));
}

BOOST_AUTO_TEST_SUITE_END()

} // namespace weft::sim::undo_conflicts_tests
