#include "tests/sim/story.hpp"

// Sellers whose replica ids change: no seat is sold twice, and none is lost.
namespace weft::sim {
namespace {

struct sellers : story {
    host& open_seller(const std::string& name, const std::vector<std::string>& peers,
                      sync_policy sync = sync_policy::interval) {
        host& fresh = open(name, peers, sync);
        run_ms(1);
        return fresh;
    }
    void create_seats(host& at) {
        wait_until([&] { return !at->status()->awaits_state; });
        BOOST_REQUIRE(at->bounded_counter("seats").create_at_least(0, 10));
    }
    // Sells one by one until it is refused.
    static int sell(host& at, int most = 1'000) {
        int sold = 0;
        while (sold < most && at->bounded_counter("seats").decrement()) ++sold;
        return sold;
    }
    static std::uint64_t rights(host& at) { return *at->bounded_counter("seats").rights(); }
    result<void> claim(host& at, const std::vector<std::string>& gone = {}) {
        std::optional<result<void>> answer;
        at->claim_rights(gone, [&](result<void> done) { answer = std::move(done); });
        wait_until([&] { return answer.has_value(); }, 100'000);
        return *answer;
    }
    // The same files on another disk.
    static void restore(host& at, const sim_directory& backup, std::uint64_t number) {
        at.replace_directory(backup.copy(fresh_facts(number)));
    }
};

struct sellers_around_a_hub : sellers {
    struct {
        host &hub, &a, &b;
    } all{open_seller("hub", {}), open_seller("a", {"hub"}), open_seller("b", {"hub"})};
};

} // namespace

// A member whose disk was lost does not know what there is, and what of it was sold.
BOOST_AUTO_TEST_CASE(who_starts_empty_sells_nothing_until_it_has_the_state) {
    sellers s;
    host& a = s.open_seller("a", {"b"});
    host& b = s.open_seller("b", {"a"});
    s.run_ms(2'000);
    BOOST_REQUIRE(a->bounded_counter("seats").create_at_least(0, 5));
    s.expect_equal();
    b.kill(true);
    b.replace_directory(std::make_unique<sim_directory>(fresh_facts(91), "b"));
    a.pause();
    s.start(b);
    s.run_ms(5'000);
    BOOST_TEST(b->status()->awaits_state);
    auto code_of = [](const auto& outcome) { return outcome ? errc{} : outcome.error().code; };
    for (std::int64_t by : {-1, 1})
        BOOST_TEST((code_of(b->untyped("seats").increment(by)) == errc::outdated));
    auto together = b->transact([](transaction& t) {
        (void)t.lww_register<std::string>("who").set("me");
        (void)t.untyped("seats").increment(-1);
    });
    BOOST_TEST((code_of(together) == errc::outdated));
    BOOST_TEST((code_of(b->bounded_counter("other").create_at_least(0, 5)) == errc::outdated));
    // All else goes on: what names its type, and what is no counter.
    BOOST_TEST(b->counter("visits").increment().has_value());
    BOOST_TEST(b->untyped("visits").increment(1).has_value());
    BOOST_TEST(b->untyped("cars").as(type_id{type_kind::counter}).increment(-1).has_value());
    BOOST_TEST(b->map("page").untyped("visits").increment(1).has_value());
    BOOST_TEST(b->untyped("name").set(value("Oslo")).has_value());
    a.resume();
    s.wait_until([&] { return !b->status()->awaits_state; });
    BOOST_TEST((code_of(b->untyped("seats").increment(-1)) == errc::bound_exceeded));
    BOOST_TEST(b->bounded_counter("other").create_at_least(0, 5).has_value());
    BOOST_TEST(b->bounded_counter("other").decrement().has_value());
    BOOST_TEST(s.sell(a) == 5);
    s.expect_equal();
    BOOST_TEST(a->untyped("seats").types()->size() == 1U);
}

BOOST_AUTO_TEST_CASE(a_killed_seller_goes_on_with_the_rights_of_all_its_ids) {
    sellers s;
    host& a = s.open_seller("a", {});
    s.create_seats(a);
    std::set<replica_id> ids;
    for (int life = 0; life < 5; ++life) {
        ids.insert(a->id());
        if (life != 2) BOOST_TEST(s.sell(a, 2) == 2); // under the third id it writes nothing
        s.run_ms(2'000);
        a.kill(life % 2 == 0);
        s.start(a);
    }
    BOOST_TEST(ids.size() == 5U);
    BOOST_TEST(s.rights(a) == 2U);
    BOOST_TEST(s.sell(a) == 2);
}

BOOST_AUTO_TEST_CASE(a_new_name_sells_on_unless_the_machine_was_rebooted) {
    for (bool rebooted : {false, true}) {
        sellers s;
        host& a = s.open_seller("a", {});
        s.create_seats(a);
        s.run_ms(2'000);
        a.kill(rebooted);
        a.options().name = "another";
        s.start(a);
        BOOST_TEST(s.rights(a) == (rebooted ? 0U : 10U));
        BOOST_TEST(reported(a, "rights.unclaimed", "weft claim") == rebooted);
        BOOST_TEST(a->status()->unclaimed_counters == (rebooted ? 1U : 0U));
        if (!rebooted) continue;
        auto refused = a->bounded_counter("seats").decrement();
        BOOST_TEST(refused.error().detail.find("10 are of ids that this replica had before") !=
                   std::string::npos);
        auto waits = s.claim(a); // the old name may be that of another node
        BOOST_TEST(waits.error().detail.find("'a'") != std::string::npos);
        BOOST_REQUIRE(s.claim(a, {"a"}));
        BOOST_TEST(s.sell(a) == 10);
    }
}

BOOST_AUTO_TEST_CASE(rights_that_were_sent_to_an_old_id_can_be_spent_under_the_new_one) {
    sellers s;
    host& a = s.open_seller("a", {"b"});
    host& b = s.open_seller("b", {"a"});
    s.create_seats(a);
    s.expect_equal();
    s.run_ms(2'000);
    replica_id old = b->id();
    b.kill(false);
    BOOST_REQUIRE(a->bounded_counter("seats").transfer(old, 4));
    s.start(b);
    BOOST_TEST(b->id() != old);
    s.expect_equal();
    BOOST_TEST(s.sell(b) == 4);
    s.expect_equal();
    BOOST_TEST(s.sell(a) == 6);
    s.expect_equal();
    s.expect_sound();
}

BOOST_AUTO_TEST_CASE(a_restored_copy_sells_nothing_until_its_rights_are_claimed) {
    sellers s;
    host& a = s.open_seller("a", {"b"});
    host& b = s.open_seller("b", {"a"});
    s.create_seats(a);
    s.expect_equal();
    s.run_ms(2'000);
    auto backup = a.directory().copy(fresh_facts(1));
    BOOST_TEST(s.sell(a, 7) == 7);
    s.expect_equal();
    a.kill(true);
    s.restore(a, *backup, 2);
    s.network().partition("a", "b", sim_partition::lose);
    s.network().partition("b", "a", sim_partition::lose);
    s.start(a);
    BOOST_TEST(a->bounded_counter("seats").read().value() == 10); // as it was
    BOOST_TEST(s.sell(a) == 0);
    auto alone = s.claim(a);
    BOOST_CHECK(alone.error().code == errc::timed_out);
    BOOST_TEST(s.sell(a) == 0);
    s.network().heal_all();
    BOOST_REQUIRE(s.claim(a));
    BOOST_TEST(s.sell(a) == 3);
    s.expect_equal();
    BOOST_TEST(b->bounded_counter("seats").read().value() == 0);
    a.kill(false); // what was claimed stays
    s.start(a);
    BOOST_TEST(s.sell(a) == 0);
    BOOST_REQUIRE(a->bounded_counter("seats").increment(2));
    BOOST_TEST(s.sell(a) == 2);
}

BOOST_AUTO_TEST_CASE(a_copy_that_became_another_member_takes_nothing_from_the_living_original) {
    sellers s;
    host& a = s.add("a", {"c"}, sync_policy::interval);
    a.options().new_cluster = true;
    s.start(a);
    s.create_seats(a);
    s.run_ms(2'000);
    host& c = s.add("c", {"a"}, sync_policy::interval);
    s.restore(c, *a.directory().copy(fresh_facts(1)), 2);
    s.start(c);
    s.wait_until([&] { return peer_of(c, "a").state == peer_state::active; });
    BOOST_TEST(!s.claim(c, {"a"})); // it is linked
    BOOST_REQUIRE(s.claim(c));
    BOOST_TEST(s.sell(c) == 0);
    BOOST_TEST(s.sell(a) == 10);
}

BOOST_AUTO_TEST_CASE(who_takes_the_place_of_a_lost_member_claims_its_rights_once) {
    sellers s;
    host& a = s.open_seller("a", {"b", "c"});
    host& b = s.open_seller("b", {"a", "c"});
    host& c = s.open_seller("c", {"a", "b"});
    s.create_seats(a);
    s.expect_equal();
    BOOST_TEST(s.sell(a, 3) == 3);
    s.expect_equal();
    a.kill(true);
    auto waits = s.claim(b);
    BOOST_TEST(waits.error().detail.find("'a'") != std::string::npos);
    std::optional<result<void>> at_b, at_c; // two operators at the same time
    b->claim_rights({"a"}, [&](result<void> done) { at_b = std::move(done); });
    c->claim_rights({"a"}, [&](result<void> done) { at_c = std::move(done); });
    s.wait_until([&] { return at_b && at_c; }, 100'000);
    BOOST_TEST(s.rights(b) + s.rights(c) <= 7U);
    BOOST_REQUIRE(s.claim(b, {"a"}));
    BOOST_TEST(s.rights(b) + s.rights(c) == 7U);
    a.replace_directory(std::make_unique<sim_directory>(fresh_facts(3), "a")); // it returns, empty
    s.start(a);
    s.expect_equal();
    BOOST_REQUIRE(s.claim(a));
    BOOST_TEST(s.rights(a) == 0U);
    BOOST_TEST(s.sell(b) + s.sell(c) == 7);
}

BOOST_AUTO_TEST_CASE(an_empty_replacement_claims_once_it_has_the_state_of_its_peers) {
    sellers s;
    host& a = s.open_seller("a", {"b"});
    host& b = s.open_seller("b", {"a"});
    s.create_seats(a);
    s.expect_equal();
    BOOST_REQUIRE(a->bounded_counter("seats").transfer(b->id(), 4));
    s.expect_equal();
    a.kill(true);
    a.replace_directory(std::make_unique<sim_directory>(fresh_facts(3), "a"));
    s.network().partition("a", "b", sim_partition::lose);
    s.start(a);
    auto alone = s.claim(a); // which ids there are to claim, only b knows
    BOOST_CHECK(alone.error().code == errc::timed_out);
    BOOST_TEST(alone.error().detail.find("awaits the state") != std::string::npos);
    a.kill(true);
    s.network().heal_all();
    s.start(a);
    BOOST_REQUIRE(s.claim(a)); // before the first link
    BOOST_TEST(s.sell(a) == 6);
    BOOST_TEST(s.sell(b) == 4);
    s.expect_equal();
}

BOOST_AUTO_TEST_CASE(rights_go_by_name_also_to_a_member_without_a_link) {
    sellers_around_a_hub s;
    auto& [hub, a, b] = s.all;
    s.create_seats(a);
    BOOST_REQUIRE(b->counter("visits").increment()); // nobody names who never wrote
    s.expect_equal();
    BOOST_CHECK(a->id_of("a").error().code == errc::invalid_argument); // itself
    BOOST_TEST((a->id_of("hub") == hub->id()));
    BOOST_REQUIRE((a->id_of("b") == b->id()));
    auto unknown = a->id_of("c");
    BOOST_CHECK(unknown.error().code == errc::not_found);
    BOOST_TEST(unknown.error().detail.find("hub") != std::string::npos);
    b.kill(false); // under `interval` it starts with another id
    s.start(b);
    BOOST_REQUIRE(b->counter("visits").increment());
    s.expect_equal();
    BOOST_REQUIRE((a->id_of("b") == b->id()));
    BOOST_REQUIRE(a->transact(
        [](transaction& t) { return t.bounded_counter("seats").transfer(*t.id_of("b"), 4); }));
    s.expect_equal();
    BOOST_TEST(s.sell(b) == 4);

    b.kill(true);
    b.replace_directory(std::make_unique<sim_directory>(fresh_facts(4), "b"));
    s.start(b);
    s.run_ms(5'000);
    BOOST_TEST(a->id_of("b").value() == b->id());
    BOOST_TEST(hub->id_of("b").value() == b->id());
}

BOOST_AUTO_TEST_CASE(rights_reach_a_relayed_member_that_never_wrote_or_has_a_new_disk) {
    sellers_around_a_hub s;
    auto& [hub, a, b] = s.all;
    s.run_ms(1'000);
    BOOST_REQUIRE(hub->set_topology({.kind = plan_kind::star, .hub = "hub"}));
    s.run_ms(60'000);
    BOOST_REQUIRE(a->area("shop").bounded_counter("seats").create_at_least(0, 10));
    for (std::uint64_t disk = 1; disk <= 3; ++disk) {
        BOOST_TEST_INFO_SCOPE("disk " << disk);
        s.run_ms(60'000);
        BOOST_REQUIRE(a->area("shop").bounded_counter("seats").transfer("b", 1));
        s.run_ms(5'000);
        BOOST_TEST(b->area("shop").bounded_counter("seats").decrement().has_value());
        s.run_ms(5'000);
        b.kill(true);
        b.replace_directory(std::make_unique<sim_directory>(fresh_facts(40 + disk), "b"));
        s.start(b);
    }
}

BOOST_AUTO_TEST_CASE(a_claimer_that_never_wrote_is_known_to_the_next_one) {
    sellers_around_a_hub s;
    auto& [hub, a, b] = s.all;
    host& gone = s.open_seller("gone", {"hub"});
    s.create_seats(gone);
    s.expect_equal();
    BOOST_REQUIRE(gone.stop());
    s.run_ms(10'000);
    BOOST_REQUIRE(b.stop());
    BOOST_REQUIRE(s.claim(a, {"gone"}));
    a.kill(true);
    hub.kill(true);
    s.start(hub);
    s.start(b);
    const auto second = s.claim(b, {"gone"});
    BOOST_REQUIRE(!second);
    BOOST_TEST(second.error().detail.find("'a'") != std::string::npos, second.error().detail);
    BOOST_TEST(s.rights(b) == 0U);
}

BOOST_AUTO_TEST_CASE(a_claim_without_a_list_waits_for_the_slow_disk_of_a_relayed_member) {
    sellers s;
    host& hub = s.open_seller("hub", {});
    host& a = s.open_seller("a", {"hub"});
    s.open_seller("b", {"hub"}, sync_policy::none);
    s.create_seats(hub);
    s.run_ms(10'000);
    BOOST_TEST(s.claim(a).has_value());
}

BOOST_AUTO_TEST_CASE(counters_that_were_created_at_once_wait_for_a_person) {
    sellers_around_a_hub s;
    auto& [hub, a, b] = s.all;
    s.run_ms(1'000);
    s.isolate(a);
    for (host* one : {&a, &b}) {
        BOOST_REQUIRE((*one)->bounded_counter("seats").create_at_least(0, one == &a ? 10 : 7));
        BOOST_REQUIRE((*one)->bounded_counter("empty").create_at_least(0, 0));
    }
    host& shown = a->id() < b->id() ? a : b;
    host& hidden = &shown == &a ? b : a;
    s.heal();
    s.expect_equal();
    const std::vector<open_conflict> all = hub->conflicts().value();
    BOOST_REQUIRE(all.size() == 1U);
    const conflict& seen = all.front().what;
    BOOST_TEST(seen.path.front() == "seats");
    BOOST_TEST(seen.siblings.at(0).member == shown.name());
    BOOST_TEST(seen.siblings.at(1).content->as_int().value() == (&hidden == &a ? 10 : 7));
    BOOST_TEST(!hub->resolve(seen, {.take = seen.siblings.at(1).at}).has_value());
    BOOST_TEST(!hub->resolve(seen, {.content = value(17)}).has_value());
    BOOST_REQUIRE(hub->resolve(seen, {.take = seen.siblings.at(0).at, .who = "Ada"}));
    BOOST_TEST(s.sell(shown, 2) == 2);
    s.expect_equal();
    BOOST_REQUIRE(hidden.stop());
    s.start(hidden);
    for (host* one : {&hub, &a, &b}) BOOST_TEST((*one)->status()->conflicts_waiting == 0U);
}

BOOST_AUTO_TEST_CASE(a_sale_from_a_hidden_counter_opens_its_conflict_again) {
    sellers_around_a_hub s;
    auto& [hub, a, b] = s.all;
    s.run_ms(1'000);
    host& shown = a->id() < b->id() ? a : b;
    host& hidden = &shown == &a ? b : a;
    s.isolate(shown);
    for (host* one : {&a, &b}) s.create_seats(*one);
    s.run_ms(1'000);
    s.heal();
    s.cut("hub", hidden.name());
    s.wait_until([&] { return hub->status()->conflicts_waiting == 1; });
    const conflict seen = hub->conflicts().value().front().what;
    BOOST_REQUIRE(hub->resolve(seen, {.take = seen.siblings.front().at}));
    BOOST_TEST(hub->status()->conflicts_waiting == 0U);
    BOOST_TEST(s.sell(hidden, 3) == 3);
    s.heal();
    s.expect_equal();
    BOOST_REQUIRE(shown.stop());
    s.start(shown);
    for (host* one : {&hub, &a, &b})
        BOOST_TEST(
            (*one)->conflicts().value().at(0).what.siblings.at(1).content->as_int().value() == 7);
}

BOOST_AUTO_TEST_CASE(a_claim_takes_nothing_from_who_was_sent_rights_and_never_wrote) {
    sellers_around_a_hub s;
    auto& [hub, a, b] = s.all;
    s.create_seats(hub);
    s.expect_equal();
    BOOST_REQUIRE(hub->bounded_counter("seats").transfer(a->id(), 4));
    BOOST_REQUIRE(s.claim(hub)); // all links are closed for it
    BOOST_TEST(s.rights(hub) == 6U);
    s.expect_equal();
    BOOST_REQUIRE(a.stop());
    auto waits = s.claim(b); // which has no link with `a`, and never had one
    BOOST_REQUIRE(!waits);
    BOOST_TEST(waits.error().detail.find("'a'") != std::string::npos);
    s.start(a);
    s.expect_equal();
    BOOST_REQUIRE(s.claim(b)); // `a` answers through the hub
    BOOST_TEST(s.sell(b) == 0);
    BOOST_TEST(s.sell(a) == 4);
    BOOST_TEST(s.sell(hub) == 6);
}

BOOST_AUTO_TEST_CASE(rights_that_came_while_a_member_was_away_are_answered_too) {
    sellers_around_a_hub s;
    auto& [hub, a, b] = s.all;
    s.create_seats(hub);
    s.expect_equal();
    replica_id old = a->id();
    BOOST_REQUIRE(a.stop());
    BOOST_REQUIRE(hub->bounded_counter("seats").transfer(old, 4));
    s.run_ms(100);
    s.start(a);
    s.expect_equal();
    BOOST_REQUIRE(s.claim(b)); // `a` answers through the hub
    BOOST_TEST(s.rights(b) == 0U);
    BOOST_TEST(s.sell(a) == 4);
    BOOST_REQUIRE(a.stop());
    BOOST_TEST(!s.claim(b));
    s.start(a);
    s.expect_equal();
    BOOST_TEST(s.sell(hub) == 6);
    BOOST_TEST(s.sell(b) == 0);
}

BOOST_AUTO_TEST_CASE(two_relayed_members_without_a_list_do_not_claim_the_same_rights) {
    sellers_around_a_hub s;
    auto& [hub, a, b] = s.all;
    host& gone = s.open_seller("gone", {"hub"});
    s.create_seats(gone);
    s.expect_equal();
    BOOST_REQUIRE(gone.stop());
    s.run_ms(10'000);
    BOOST_REQUIRE(s.claim(a, {"gone"}));
    BOOST_REQUIRE(s.claim(b, {"gone"}));
    BOOST_TEST(s.rights(a) == 10U);
    BOOST_TEST(s.rights(b) + s.rights(hub) == 0U);
}

BOOST_AUTO_TEST_CASE(a_member_that_was_taken_for_gone_gives_way_when_it_returns) {
    sellers s;
    host& a = s.open_seller("a", {"b"});
    host& b = s.open_seller("b", {"a"});
    s.create_seats(a);
    s.expect_equal();
    BOOST_REQUIRE(a.stop());
    s.run_ms(100);
    BOOST_REQUIRE(s.claim(b, {"a"}));
    BOOST_TEST(s.rights(b) == 10U);
    s.start(a);
    s.expect_equal();
    s.run_ms(1'000);
    BOOST_TEST(s.rights(a) == 0U);
    BOOST_TEST(s.sell(a) + s.sell(b) == 10);
}

BOOST_AUTO_TEST_CASE(what_is_sold_leaves_only_once_it_is_durable) {
    for (sync_policy policy : {sync_policy::interval, sync_policy::none}) {
        sellers s;
        host& a = s.open_seller("a", {"b"}, policy);
        host& b = s.open_seller("b", {"a"}, policy);
        s.create_seats(a);
        s.expect_equal();
        s.run_ms(3'000);
        a.set_sync_ms(5'000, 5'000);
        BOOST_TEST(s.sell(a, 4) == 4);
        s.run_ms(3'000);
        BOOST_TEST(b->bounded_counter("seats").read().value() == 10);
        s.expect_equal();
        BOOST_TEST(b->bounded_counter("seats").read().value() == 6);
    }
}

} // namespace weft::sim
