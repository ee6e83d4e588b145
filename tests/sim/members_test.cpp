#include "tests/sim/member_story.hpp"
#include "transport/message.hpp"

// Members that join with one address, and the plans that link them.
namespace weft::sim {
BOOST_AUTO_TEST_CASE(who_joins_by_one_address_learns_all_and_is_learned_by_all) {
    member_story s;
    s.join_all({"a", "b", "c", "d"});
    for (const auto& one : s.all()) {
        auto all = (*one)->cluster();
        BOOST_REQUIRE(all->members.size() == 4U);
        for (const member_status& m : all->members) BOOST_TEST(m.url == "sim:" + m.name);
    }
    s.wait_until([&] { return s.linked(s.at("d")) == "a b c"; }, 20'000);
    s.wait_until([&] { return s.linked(s.at("b")) == "a c d"; }, 20'000);
    BOOST_TEST(s.at("c")->keys()->empty()); // the list is no key of a user
    BOOST_TEST(s.at("c")->status()->objects == 0U);
}

BOOST_AUTO_TEST_CASE(a_running_cluster_becomes_a_star_and_a_mesh_again) {
    member_story s;
    s.join_all({"a", "b", "c", "d", "e"});
    host& hub = s.at("c");
    s.set_plan(s.at("a"), {.kind = plan_kind::star, .hub = "c"});
    s.wait_until([&] { return s.linked(s.at("a")) == "c"; }, 60'000);
    s.wait_until([&] { return s.linked(s.at("e")) == "c"; }, 60'000);
    BOOST_TEST(s.linked(hub) == "a b d e");
    BOOST_REQUIRE(s.at("a")->counter("n").increment());
    s.wait_until([&] { return *s.at("e")->counter("n").read() == 1; }, 500);
    s.set_plan(s.at("e"), {.kind = plan_kind::mesh});
    s.wait_until([&] { return s.linked(s.at("a")) == "b c d e"; }, 60'000);
}

BOOST_AUTO_TEST_CASE(when_a_hub_dies_changes_flow_through_another_within_two_seconds) {
    member_story s;
    s.join_all({"a", "b", "c", "d", "e"});
    s.set_plan(s.at("a"), {.kind = plan_kind::star, .hub = "c"});
    s.run_ms(30'000);
    s.at("c").kill(false);
    BOOST_REQUIRE(s.at("a")->counter("n").increment());
    for (const char* name : {"b", "d", "e"})
        s.wait_until([&] { return *s.at(name)->counter("n").read() == 1; }, 2'000);
    s.start(s.at("c"));
    s.wait_until([&] { return s.linked(s.at("b")) == "c"; }, 60'000);
    BOOST_TEST(s.linked(s.at("c")) == "a b d e");
}

BOOST_AUTO_TEST_CASE(the_first_change_of_a_member_passes_a_chain_at_once) {
    member_story s;
    std::vector<std::string> names{"a", "b", "c", "d", "e"};
    s.join_all(names);
    plan_shape chain{.kind = plan_kind::links};
    for (std::size_t i = 1; i < names.size(); ++i) chain.links.push_back({names[i - 1], names[i]});
    s.set_plan(s.at("a"), chain);
    s.run_ms(30'000);
    BOOST_TEST(s.linked(s.at("b")) == "a c");
    BOOST_REQUIRE(s.at("a")->counter("n").increment());
    s.wait_until([&] { return *s.at("e")->counter("n").read() == 1; }, 200);
}

BOOST_AUTO_TEST_CASE(a_leaf_learns_that_a_majority_has_its_change) {
    member_story s;
    s.join_all({"a", "b", "c", "d", "e"});
    s.set_plan(s.at("a"), {.kind = plan_kind::star, .hub = "c"});
    s.run_ms(30'000);
    BOOST_TEST(s.linked(s.at("a")) == "c");
    for (ack_level level : {ack_level::majority(), ack_level::replicated(5)}) {
        auto made = s.at("a")->transact([](transaction& t) { (void)t.counter("n").increment(); });
        std::optional<result<void>> answer;
        made->when(level, 20'000, [&](result<void> done) { answer = std::move(done); });
        s.wait_until([&] { return answer.has_value(); }, 1'000);
        BOOST_TEST(answer->has_value());
    }
    s.at("d").kill(false);
    s.at("e").kill(false);
    s.at("b").kill(false);
    auto made = s.at("a")->transact([](transaction& t) { (void)t.counter("n").increment(); });
    std::optional<result<void>> answer;
    made->when(ack_level::majority(), 5'000, [&](result<void> done) { answer = std::move(done); });
    s.wait_until([&] { return answer.has_value(); }, 10'000);
    BOOST_TEST(!answer->has_value());
}

// The answer to somebody who asks for an acknowledgement of a new change at that level.
static std::optional<result<void>> acknowledged(member_story& s, host& at, ack_level level,
                                                std::int64_t timeout_ms) {
    auto made = at->transact([](transaction& t) { (void)t.counter("n").increment(); });
    BOOST_REQUIRE(made.has_value());
    auto answer = std::make_shared<std::optional<result<void>>>();
    made->when(level, timeout_ms, [answer](result<void> done) { *answer = std::move(done); });
    (void)s.run_until([&] { return answer->has_value(); }, timeout_ms + 1'000);
    return *answer;
}

BOOST_AUTO_TEST_CASE(who_joins_does_not_take_itself_for_a_majority) {
    member_story s; // the list cannot be written as long as c was never there
    s.open("a", {"b", "c"});
    s.open("b", {"a", "c"});
    (void)add_to(s.at("a"), "n");
    s.run_ms(2'000);
    host& fresh = s.join("new", "a");
    s.wait_until([&] { return count_of(fresh, "n") == 1; });
    s.run_ms(3'000);
    BOOST_TEST(fresh->check(ack_level::replicated(4)).has_value());
    auto most = acknowledged(s, fresh, ack_level::majority(), 4'000);
    BOOST_REQUIRE((most && !*most));
    BOOST_TEST(most->error().detail.find("list of members is not here") != std::string::npos);
    auto two = acknowledged(s, fresh, ack_level::replicated(2), 4'000);
    BOOST_TEST((two && *two), "its disk and that of a");
    auto at_first = acknowledged(s, s.at("a"), ack_level::majority(), 4'000);
    BOOST_TEST((at_first && *at_first), "who was there before goes on");
    s.open("c", {"a", "b"});
    s.wait_until([&] { return s.lists_all(4); }, 30'000);
    most = acknowledged(s, fresh, ack_level::majority(), 4'000);
    BOOST_TEST((most && *most));
}

BOOST_AUTO_TEST_CASE(a_majority_waits_until_a_used_member_begins_the_list) {
    member_story s;
    host& a = s.open("a", {});
    (void)add_to(a, "n");
    BOOST_REQUIRE(a.stop());
    s.start(a); // it may be a copy, so it writes nothing by itself for a while
    s.join("b", "a");
    host& c = s.join("c", "a");
    s.run_ms(3'000);
    BOOST_TEST(c->cluster()->members.empty());
    s.network().partition("c", "a", sim_partition::stall);
    auto cut_off = acknowledged(s, c, ack_level::majority(), 1'000);
    BOOST_REQUIRE((cut_off && !*cut_off));
    s.network().heal_all();
    auto patient = acknowledged(s, c, ack_level::majority(), 30'000);
    BOOST_TEST((patient && *patient));
    BOOST_TEST(!c->cluster()->members.empty());
    s.wait_until([&] { return s.lists_all(3); }, 1'000);
}

BOOST_AUTO_TEST_CASE(who_joins_counts_at_the_first_member_from_then_on) {
    member_story s;
    host& a = s.open("a", {});
    (void)add_to(a, "n");
    BOOST_REQUIRE(a.stop());
    s.start(a);
    s.join("b", "a");
    s.join("c", "a");
    s.run_ms(3'000);
    BOOST_TEST(a->check(ack_level::replicated(3)).has_value());
    for (const char* name : {"b", "c"}) s.network().partition(name, "a", sim_partition::stall);
    auto alone = acknowledged(s, a, ack_level::majority(), 1'000);
    BOOST_TEST((alone && !*alone));
}

BOOST_AUTO_TEST_CASE(who_joined_counts_while_its_link_is_down_and_no_list_exists) {
    member_story s;
    host& a = s.open("a", {});
    (void)add_to(a, "n");
    BOOST_REQUIRE(a.stop());
    s.start(a); // its list of members waits for 15 s
    s.join("b", "a");
    s.join("c", "a");
    s.run_ms(3'000);
    s.partition(std::vector<std::string>{"a"}, sim_partition::lose);
    for (const char* name : {"b", "c"}) s.network().cut("a", name);
    s.run_ms(8'000);
    BOOST_TEST(a->cluster()->members.empty());
    auto alone = acknowledged(s, a, ack_level::majority(), 3'000);
    BOOST_TEST((alone && !*alone));
    BOOST_TEST(a->check(ack_level::replicated(3)).has_value());
    s.network().heal_all();
    auto most = acknowledged(s, a, ack_level::majority(), 60'000);
    BOOST_TEST((most && *most));
    s.wait_until([&] { return s.lists_all(3); }, 60'000);
}

BOOST_AUTO_TEST_CASE(members_that_were_used_before_are_listed_and_linked_at_once) {
    member_story s;
    for (const char* name : {"b", "c"}) {
        host& used = s.open(name, {});
        (void)add_to(used, name);
        BOOST_REQUIRE(used.stop());
        used.options().join = {"sim:a"};
    }
    host& a = s.open("a", {});
    (void)add_to(a, "n"); // in this life, so it is no copy
    s.start(s.at("b"));
    s.start(s.at("c"));
    s.wait_until([&] { return s.linked(s.at("b")) == "a c" && s.linked(s.at("c")) == "a b"; },
                 3'000);
    auto all = a->cluster();
    for (const member_status& m : all->members) BOOST_TEST(m.url == "sim:" + m.name);
}

BOOST_AUTO_TEST_CASE(a_command_names_members_that_the_list_lacks) {
    member_story s;
    host& a = s.open("a", {});
    (void)add_to(a, "n");
    BOOST_REQUIRE(a.stop());
    s.start(a);
    s.join("b", "a");
    s.run_ms(1'000);
    BOOST_TEST(a->cluster()->members.empty());
    s.set_plan(a, {.kind = plan_kind::star, .hub = "a"});
    s.wait_until([&] { return s.lists_all(2); }, 1'000);
    BOOST_TEST(!a->set_topology({.kind = plan_kind::star, .hub = "x"}).has_value());
}

BOOST_AUTO_TEST_CASE(who_has_not_joined_yet_begins_no_list_of_its_own) {
    member_story s;
    host& used = s.open("b", {});
    (void)add_to(used, "n");
    BOOST_REQUIRE(used.stop());
    s.join("a", "");
    s.join("c", "a");
    s.wait_until([&] { return s.lists_all(2); });
    s.at("a").kill(false);
    used.options().join = {"sim:a"};
    s.start(used);
    s.run_ms(1'000);
    auto early = used->set_topology({});
    BOOST_REQUIRE(!early.has_value());
    BOOST_TEST(early.error().detail.find("sim:a") != std::string::npos);
    BOOST_TEST(peer_of(used, "").url == "sim:a"); // which its status shows
    s.start(s.at("a"));
    s.wait_until([&] { return s.lists_all(3); }, 30'000);
}

BOOST_AUTO_TEST_CASE(whom_the_listed_links_leave_out_is_linked_all_the_same) {
    member_story s;
    s.join_all({"a", "b", "c"});
    BOOST_TEST(!s.at("a")->set_topology({.kind = plan_kind::links}));
    s.set_plan(s.at("a"), {.kind = plan_kind::links, .links = {{"a", "b"}, {"b", "c"}}});
    s.run_ms(30'000);
    BOOST_TEST(s.linked(s.at("c")) == "b");
    s.join("d", "a"); // which no link names
    s.run_ms(30'000);
    BOOST_TEST(!s.linked(s.at("d")).empty());
    std::size_t closed = s.at("d").count("session.closed");
    s.at("b").kill(false); // the middle of the chain
    BOOST_REQUIRE(s.at("a")->counter("n").increment());
    s.wait_until([&] { return *s.at("c")->counter("n").read() == 1; }, 5'000);
    s.run_ms(30'000);
    BOOST_TEST(s.at("d").count("session.closed") <= closed + 1);
}

BOOST_AUTO_TEST_CASE(a_removed_member_is_told_and_counts_no_more) {
    member_story s;
    s.join_all({"a", "b", "c"});
    host& gone = s.at("c");
    BOOST_REQUIRE(gone->counter("n").increment());
    s.run_ms(5'000);
    gone.kill(false);
    BOOST_TEST(!s.at("a")->remove_member("a"));
    BOOST_REQUIRE(s.at("a")->remove_member("c"));
    s.wait_until(
        [&] { return s.at("b")->cluster()->members.back().state == member_state::removed; }, 5'000);
    BOOST_TEST(!s.at("a")->check(ack_level::replicated(3)));
    s.start(gone);
    s.run_ms(10'000);
    BOOST_TEST(gone.count("member.removed") == 1U);
    BOOST_TEST(s.linked(s.at("a")) == "b");
    BOOST_REQUIRE(s.at("a")->remove_member("b")); // while it is linked
    s.wait_until([&] { return s.linked(s.at("a")).empty(); }, 1'000);
    gone.kill(false);
    gone.replace_directory(
        std::make_unique<sim_directory>(fresh_facts(77))); // begins anew under its name
    gone.options().join = {"sim:a"};
    s.start(gone);
    s.wait_until([&] { return s.linked(s.at("a")) == "c"; }, 10'000);
    BOOST_TEST(gone->counter("n").read().value() == 1);
}

BOOST_AUTO_TEST_CASE(who_began_anew_may_claim_the_rights_of_its_old_ids) {
    member_story s;
    s.join_all({"a", "b", "c"});
    host& anew = s.at("c");
    BOOST_REQUIRE(anew->counter("n").increment());
    s.run_ms(20'000);
    anew.kill(false);
    BOOST_REQUIRE(s.at("a")->remove_member("c"));
    anew.replace_directory(std::make_unique<sim_directory>(fresh_facts(78)));
    anew.options().join = {"sim:a"};
    s.start(anew);
    s.wait_until([&] { return s.linked(s.at("b")) == "a c"; }, 60'000);
    std::optional<result<void>> answer;
    anew->claim_rights({}, [&](result<void> done) { answer = std::move(done); });
    s.wait_until([&] { return answer.has_value(); });
    BOOST_TEST(answer->has_value());
    s.network().cut("a", "c"); // whoever meets it again sees whose rights it spends
    s.run_ms(10'000);
    BOOST_TEST(s.linked(anew) == "a b");
    BOOST_TEST(anew.count("member.removed") == 0U);
}

BOOST_AUTO_TEST_CASE(what_a_peer_has_lost_is_not_awaited) {
    member_story s;
    host& a = s.add("a", {}, sync_policy::none);
    s.start(a);
    std::string large(100'000, 'x');
    BOOST_REQUIRE(a->lww_register<std::string>("large").set(large));
    s.run_ms(10);
    s.network().slow("a", "b", 10);
    host& b = s.join("b", "a");
    s.wait_until([&] { return b.count("state.awaited") > 0; });
    a.kill(true); // before it came to b, or to the disk
    s.network().slow("a", "b", 0);
    BOOST_TEST(b->status()->awaits_state);
    s.start(a);
    s.wait_until([&] { return !b->status()->awaits_state && s.lists_all(2); });
    BOOST_TEST(b->keys()->empty());
}

BOOST_AUTO_TEST_CASE(two_halves_that_remove_each_other_keep_their_members) {
    member_story s;
    s.join_all({"a", "b", "c", "d"});
    s.run_ms(20'000);
    std::vector<std::string> half{"a", "b"};
    s.partition(half, sim_partition::lose);
    s.run_ms(10'000);
    BOOST_REQUIRE(s.at("a")->remove_member("c"));
    BOOST_REQUIRE(s.at("a")->remove_member("d"));
    BOOST_REQUIRE(s.at("d")->remove_member("b"));
    BOOST_REQUIRE(s.at("c")->remove_member("a"));
    for (const char* one : {"b", "c"}) BOOST_REQUIRE(s.at(one)->counter("n").increment());
    s.run_ms(10'000);
    BOOST_TEST(s.linked(s.at("a")) == "b");
    s.network().heal_all();
    s.wait_until([&] { return s.linked(s.at("a")) == "b c d"; }, 120'000);
    s.wait_until([&] { return s.linked(s.at("d")) == "a b c"; }, 120'000);
    for (const auto& one : s.all()) {
        BOOST_TEST((*one)->counter("n").read().value() == 2);
        BOOST_TEST(one->count("member.stays") > 0U);
    }
}

BOOST_AUTO_TEST_CASE(a_renamed_member_takes_its_old_place) {
    member_story s;
    s.join_all({"a", "b", "c"});
    BOOST_REQUIRE(s.at("a")->set_member("c", {.region = "north", .cost = 7}));
    s.run_ms(20'000);
    host& moved = s.at("c");
    BOOST_REQUIRE(moved.stop());
    moved.options().name = "d";
    s.start(moved);
    s.wait_until([&] { return s.linked(s.at("a")) == "b d"; }, 60'000);
    auto now = s.at("b")->cluster();
    BOOST_REQUIRE(now->members.size() == 4U);
    BOOST_TEST((now->members[2].state == member_state::removed));
    BOOST_TEST(now->members[3].region == "north");
    BOOST_TEST(now->members[3].cost == 7U);
}

BOOST_AUTO_TEST_CASE(a_hub_that_comes_and_goes_makes_few_plans) {
    member_story s;
    s.join_all({"a", "b", "c", "d"});
    s.set_plan(s.at("a"), {.kind = plan_kind::star, .hub = "c"});
    s.run_ms(30'000);
    std::size_t before = s.at("a").count("session.open");
    for (int times = 0; times < 20; ++times) {
        s.at("c").kill(false);
        s.run_ms(3'000);
        s.start(s.at("c"));
        s.run_ms(12'000);
    }
    std::size_t opened = s.at("a").count("session.open") - before;
    BOOST_TEST(opened <= 30U, opened << " links"); // 20 to the hub
    BOOST_REQUIRE(s.at("a")->counter("n").increment());
    s.wait_until([&] { return *s.at("d")->counter("n").read() == 1; }, 1'000);
}

BOOST_AUTO_TEST_CASE(two_clusters_refuse_each_other) {
    member_story s;
    s.join("a", "");
    s.join("b", "a");
    s.join("x", "");
    s.join("y", "x");
    s.wait_until([&] { return s.lists_all(2); }, 20'000);
    BOOST_TEST(s.at("a")->cluster()->id == s.at("b")->cluster()->id);
    BOOST_TEST(s.at("a")->cluster()->id != s.at("x")->cluster()->id);
    BOOST_REQUIRE(s.at("y").stop());
    s.at("y").options().join = {"sim:a"}; // a wrong address
    s.start(s.at("y"));
    s.run_ms(20'000);
    BOOST_TEST(s.at("y").count("session.refused") > 0U);
    BOOST_TEST(s.at("a")->cluster()->members.size() == 2U);
}

BOOST_AUTO_TEST_CASE(named_peers_are_one_cluster_though_each_began_a_list_of_its_own) {
    member_story s;
    s.open("a", {"b"});
    s.open("b", {"a"});
    s.run_ms(5'000);
    s.cut("a", "b");
    for (const char* name : {"a", "b"}) s.set_plan(s.at(name), {});
    s.run_ms(10'000);
    BOOST_TEST(s.at("a")->cluster()->id != s.at("b")->cluster()->id);
    s.network().heal_all();
    s.wait_until([&] { return s.linked(s.at("a")) == "b" && s.lists_all(2); }, 60'000);
    BOOST_TEST(s.at("a")->cluster()->id == s.at("b")->cluster()->id);
}

BOOST_AUTO_TEST_CASE(who_was_removed_rejoins_and_writes_again_what_only_it_has) {
    member_story s;
    s.join_all({"a", "b", "c"});
    host& gone = s.at("c");
    BOOST_REQUIRE(gone->counter("shared").increment());
    BOOST_REQUIRE(gone->set<std::string>("tags").add("old"));
    s.run_ms(20'000);
    s.partition(std::vector<std::string>{"c"}, sim_partition::lose);
    s.run_ms(10'000);
    BOOST_REQUIRE(s.at("a")->remove_member("c"));
    BOOST_REQUIRE(gone->counter("shared").increment(5));
    BOOST_REQUIRE(gone->lww_register<std::string>("early").set("mine"));
    BOOST_REQUIRE(gone->set<std::string>("tags").remove_element("old"));
    s.run_ms(10);
    BOOST_REQUIRE(s.at("b")->lww_register<std::string>("early").set("later"));
    BOOST_REQUIRE(gone->lww_register<std::string>("late").set("mine"));
    s.network().heal_all();
    s.run_ms(20'000);
    BOOST_TEST(gone.count("member.removed") > 0U);
    BOOST_REQUIRE(gone.stop());
    gone.options().join = {"sim:a"};
    gone.options().rejoin = true;
    for (int starts = 0; starts < 2; ++starts) { // the second finds nothing more to do
        s.start(gone);
        s.run_ms(30'000);
        BOOST_TEST(gone.count("rejoin.done") == 1U);
        BOOST_TEST(s.linked(s.at("a")) == "b c");
        for (const auto& one : s.all()) {
            replica& there = **one;
            BOOST_TEST(there.counter("shared").read().value() == 6);
            BOOST_TEST(there.lww_register<std::string>("early").get().value().value() == "later");
            BOOST_TEST(there.lww_register<std::string>("late").get().value().value() == "mine");
            BOOST_TEST(!there.set<std::string>("tags").contains("old").value());
        }
        BOOST_REQUIRE(gone.stop());
    }
}

BOOST_AUTO_TEST_CASE(an_interrupted_rejoining_goes_on_and_names_what_it_cannot_write) {
    member_story s;
    s.join_all({"a", "b", "c"});
    host& gone = s.at("c");
    BOOST_REQUIRE(gone->counter("n").increment());
    s.run_ms(20'000);
    gone.kill(false);
    BOOST_REQUIRE(s.at("a")->remove_member("c"));
    std::vector<std::string> alone{"c"};
    s.partition(alone, sim_partition::stall);
    gone.options().log_bytes_max =
        2'000; // so snapshots push the first of its changes out of the log
    gone.options().log_segment_bytes = 1'000;
    gone.options().snapshot_log_bytes = 2'000;
    s.start(gone);
    for (int i = 0; i < 200; ++i) {
        BOOST_REQUIRE(gone->counter("n" + std::to_string(i)).increment());
        s.run_ms(20);
    }
    BOOST_REQUIRE(gone.stop());
    gone.options().join = {"sim:a"};
    gone.options().rejoin = true;
    s.start(gone); // and reaches nobody
    s.run_ms(2'000);
    gone.kill(false);
    gone.options().rejoin = false;
    s.network().heal_all();
    s.start(gone);
    s.wait_until([&] { return gone.count("rejoin.done") == 1; });
    s.wait_until([&] { return *s.at("a")->counter("n199").read() == 1; });
    BOOST_TEST(gone.count("rejoin.incomplete") == 1U);
    BOOST_TEST(*s.at("a")->counter("n0").read() == 0);
}

BOOST_AUTO_TEST_CASE(who_is_refused_or_removed_does_not_dial_without_a_pause) {
    member_story s;
    s.join_all({"a", "b", "c"});
    host& gone = s.at("c");
    s.run_ms(20'000);
    BOOST_REQUIRE(s.at("a")->remove_member("c"));
    s.run_ms(60'000);
    BOOST_TEST(gone.count("session.closed") < 30U);
    host& twin = s.add("twin", {});
    twin.options().name = "b";
    twin.options().join = {"sim:a"};
    s.start(twin);
    s.run_ms(20'000);
    BOOST_TEST(twin.count("session.open") + twin.count("session.closed") < 40U);
}

BOOST_AUTO_TEST_CASE(many_that_came_and_went_cost_little) {
    member_story s;
    s.join_all({"a", "b"});
    std::uint64_t before = s.at("a")->status()->state_bytes;
    std::size_t hello_bytes = 0;
    s.network().on_frame = [&](const std::string& from, const std::string& to, byte_view body) {
        if (from != "a" || to != "b") return;
        auto what = decode_message(shared_bytes(bytes(body.begin(), body.end())));
        if (what && std::holds_alternative<hello_message>(*what)) hello_bytes = body.size();
    };
    constexpr std::size_t times = 150;
    for (std::size_t i = 0; i < times; ++i) {
        std::string name = "v" + std::to_string(i);
        host& visitor = s.join(name, "a");
        s.wait_until(
            [&] {
                return s.at("a")->cluster()->id == visitor->cluster()->id &&
                       s.linked(s.at("b")) == "a " + name;
            },
            20'000);
        visitor.kill(false);
        BOOST_REQUIRE(s.at("a")->remove_member(name));
    }
    s.run_ms(20'000);
    std::uint64_t each = (s.at("a")->status()->state_bytes - before) / times;
    BOOST_TEST(each < 200U, each << " bytes each");
    s.network().cut("a", "b");
    s.wait_until([&] { return hello_bytes > 0 && s.linked(s.at("a")) == "b"; });
    BOOST_TEST(hello_bytes / times < 100U, hello_bytes / times << " bytes each in a Hello");
    BOOST_TEST(s.at("a").count("session.refused") == 0U);
    BOOST_TEST(s.linked(s.at("a")) == "b");
}

} // namespace weft::sim
