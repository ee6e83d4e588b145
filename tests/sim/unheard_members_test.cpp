#include "tests/sim/attaching.hpp"
#include "tests/sim/restoring_story.hpp"

// A member that has not been heard is neither an old one nor none.
namespace weft::sim {

BOOST_AUTO_TEST_SUITE(unheard_members)

BOOST_FIXTURE_TEST_CASE(a_write_beside_an_unmet_peer_carries_its_expiry, archiving_office) {
    host& shop = open("shop", {"hub", "spare"});
    run_ms(1'000);
    const std::array areas{"", "site"};
    for (const char* area : areas) {
        must_be(hub->area(area).map("session").put("user", 7));
        must_be(hub->area(area).untyped("session").expire_at(
            static_cast<std::int64_t>(hub->wall_ms()) + 60'000));
    }
    run_ms(5'000);
    cut("hub", "shop");
    for (const char* area : areas) {
        must_be(shop->area(area).map("session").put("cart", 3));
        must_be(hub->area(area).transact([](transaction& t) { return t.remove("session"); }));
    }
    network().heal_all();
    for (const std::size_t fields : {1U, 0U}) {
        run_ms(30'000);
        for (const char* area : areas)
            BOOST_TEST(must_be(hub->area(area).map("session").names()).size() == fields);
    }
}

namespace {

void write_newer_types(host& at) {
    for (const char* area : {"", "site"}) {
        must_be(at->area(area).text("note").append("text"));
        must_be(at->area(area).list<std::string>("steps").push_back("first"));
        must_be(at->area(area).untyped("steps").expire_at(static_cast<std::int64_t>(at->wall_ms()) +
                                                          600'000));
    }
}

} // namespace

BOOST_FIXTURE_TEST_CASE(a_member_whose_only_peer_never_answered_writes_all_types,
                        archiving_office) {
    host& shop = open("shop", {"spare"});
    write_newer_types(shop);
    host& spare = open("spare", {});
    for (const char* area : {"", "site"}) {
        wait_until([&] { return spare->area(area).text("note").str() == "text"; });
        BOOST_TEST(must_be(spare->area(area).list<std::string>("steps").size()) == 1U);
    }
}

BOOST_FIXTURE_TEST_CASE(a_restored_member_writes_all_types_before_it_links, archiving_office) {
    host& other = join("b", "hub");
    add_in(other, "");
    add_in(other, "site");
    run_ms(10'000);
    for (host* one : {&hub, &other}) must_be(one->stop());
    hub.replace_directory(std::make_unique<sim_directory>(fresh_facts(77)));
    must_be(restore_to(hub.directory(), {.replace = "hub"}));
    start(hub);
    write_newer_types(hub);
    start(other);
    for (const char* area : {"", "site"})
        wait_until([&] { return other->area(area).text("note").str() == "text"; });
}

BOOST_FIXTURE_TEST_CASE(a_restored_member_names_whom_a_majority_lacks, archiving_office) {
    const std::array others{&join("b", "hub"), &join("c", "hub")};
    add_in(hub, "site");
    run_ms(10'000);
    for (host* one : {&hub, others[0], others[1]}) must_be(one->stop());
    hub.replace_directory(std::make_unique<sim_directory>(fresh_facts(77)));
    BOOST_TEST(!must_be(restore_to(hub.directory(), {.replace = "hub"})).may_lack_members);
    start(hub);
    const commit made = must_be(
        hub->area("site").transact([](transaction& t) { return t.counter("n").increment(); }));
    auto confirm = [&] {
        return answer<void>([&](auto done) { made.when(ack_level::majority(), 20'000, done); });
    };
    const result<void> alone = confirm();
    BOOST_REQUIRE(!alone);
    BOOST_TEST(alone.error().detail.find("not confirmed by 'b', 'c'") != std::string::npos);
    must_be(hub->remove_member("b"));
    must_be(hub->remove_member("c"));
    must_be(confirm());
}

BOOST_FIXTURE_TEST_CASE(what_an_unknown_member_doubles_is_reported_with_its_remedy,
                        restoring_story) {
    host& tab = device("tab");
    keep_backup();
    attach_in(*this, tab, "a", "photo",
              noise_of(1'000, 1)); // the hub's note of it makes the device heal
    run_ms(3'000);
    add_in(tab, "a", 5);
    run_ms(3'000);
    must_be(tab.stop());
    host& late = join("late", "hub");
    wait_until([&] { return count_in(late, "a") == 105; });
    must_be(late.stop());
    restore_hub({.replace = "hub"});
    must_be(hub->resume_devices());
    start(tab);
    wait_until([&] { return count_in(hub, "a") == 105; }, 120'000);
    start(late);
    wait_until([&] { return count_in(hub, "a") == 110; });
    const auto told = std::ranges::find(hub.events(), "device.counted_twice", &log_event::what);
    BOOST_REQUIRE(told != hub.events().end());
    const std::string rest = told->text.substr(told->text.find("--change ") + 9);
    must_be(revert_in(hub, "a", {.change = rest.substr(0, rest.find('\''))}));
    BOOST_TEST(count_in(hub, "a") == 105);
}

BOOST_FIXTURE_TEST_CASE(without_a_list_a_restored_member_waits_for_the_writers_of_areas,
                        archiving_office) {
    host& shop = open("shop", {"hub"});
    run_ms(3'000);
    add_in(shop, "site");
    must_be(shop->area("site").untyped("n").expire_at(static_cast<std::int64_t>(hub->wall_ms()) +
                                                      20'000));
    run_ms(5'000);
    must_be(hub.stop());
    must_be(shop->area("site").untyped("n").persist());
    must_be(shop.stop());
    hub.replace_directory(std::make_unique<sim_directory>(fresh_facts(77)));
    BOOST_TEST(must_be(restore_to(hub.directory(), {.replace = "hub"})).may_lack_members);
    start(hub);
    run_ms(60'000);
    start(shop);
    run_ms(20'000);
    BOOST_TEST(count_in(hub, "site") == 1);
}

BOOST_AUTO_TEST_SUITE_END()

} // namespace weft::sim
