#include "tests/replica/engine.hpp"

// Who is a member, and who was removed.
using namespace weft;
using namespace weft::tests;

BOOST_AUTO_TEST_SUITE(membership_test)

BOOST_AUTO_TEST_CASE(a_stale_plan_makes_the_links_stale_and_each_is_taken_once) {
    engine a;
    a.happens(woken{});
    membership& members = a.decisions.links.membership;
    BOOST_TEST(!members.is_stale(stale::links));
    members.mark(stale::plan);
    BOOST_TEST(!members.is_stale(stale::own_entry));
    for (stale what : {stale::plan, stale::links}) {
        BOOST_TEST(members.take(what));
        BOOST_TEST(!members.take(what));
    }
}

BOOST_AUTO_TEST_CASE(the_list_is_read_again_when_it_changes) {
    engine a;
    a.has_url();
    const membership& members = a.decisions.links.membership;
    a.happens(woken{});
    BOOST_TEST(!members.follows_list());
    BOOST_TEST(!members.is_listed());
    std::uint64_t news = members.news();
    a.lists_member("b");
    BOOST_TEST(members.follows_list());
    BOOST_TEST(members.is_listed());
    BOOST_TEST(members.planned_members().size() == 2U);
    BOOST_TEST(members.news() > news);
    BOOST_TEST(members.complete_mesh());
    a.lists(writes_of(plan_shape{.kind = plan_kind::star}));
    BOOST_TEST(!members.complete_mesh());
}

BOOST_AUTO_TEST_CASE(who_joins_does_not_know_the_members_before_the_list_is_here) {
    engine joining({.name = "a", .join = {"test:b"}});
    joining.opens(wire, hello_of("b", replica_id{20}), peer_id{0});
    BOOST_TEST(joining.decisions.links.membership.follows_list());
    BOOST_TEST(!joining.decisions.links.membership.knows_members());
    engine alone;
    BOOST_TEST(alone.decisions.links.membership.knows_members());
}

BOOST_AUTO_TEST_CASE(a_removal_is_about_the_ids_that_it_names_and_those_that_follow_them) {
    engine a;
    a.lists_member("b");
    a.lists(removal_of("b", {{replica_id{20}, 1}}));
    const membership& members = a.decisions.links.membership;
    const std::vector<replica_id> before{replica_id{20}};
    BOOST_TEST(members.was_removed("b", replica_id{20}, {}));
    BOOST_TEST(members.was_removed("b", replica_id{21}, before));
    BOOST_TEST(!members.was_removed("b", replica_id{21}, {}), "an empty directory");
    BOOST_TEST(!members.is_removed());
    a.lists({return_of("b", replica_id{21})});
    a.lists_member("b");
    BOOST_TEST(!members.was_removed("b", replica_id{21}, before), "it came back");
    BOOST_TEST(members.was_removed("b", replica_id{20}, {}));
}

BOOST_AUTO_TEST_SUITE_END()
