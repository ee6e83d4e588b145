#include "tests/replica/engine.hpp"

// What becomes of links with members that were removed.
using namespace weft;
using namespace weft::tests;

namespace {

// An engine that has removed its peer 'b', replica 20, with its newest change.
struct removing_engine : engine {
    removing_engine() {
        opens(wire, hello_of("b", replica_id{20}));
        lists_member("b");
        lists(removal_of("b", {{replica_id{20}, 1}}));
    }
    void is_called_by_removed() {
        happens(link_up{wire, {}, "test:b"});
        happens(received{wire, hello_of("b", replica_id{20}), 100});
    }
    [[nodiscard]] bool keeps_out(replica_id id) const {
        return decisions.links.removals.keeps_out("b", id, {});
    }
};

} // namespace

BOOST_AUTO_TEST_SUITE(removals_test)

BOOST_AUTO_TEST_CASE(a_member_that_is_removed_is_told_and_loses_its_link) {
    removing_engine a;
    BOOST_TEST(a.sent<removals_message>().at(0).all.at(0).member == "b");
    BOOST_TEST((a.sent<notice_message>().at(0).code == errc::wrong_cluster));
    BOOST_TEST(a.count<close_link>() == 1U);
    BOOST_TEST(a.keeps_out(replica_id{20}));
    BOOST_TEST(!a.keeps_out(replica_id{21}), "an empty directory");
}

BOOST_AUTO_TEST_CASE(a_removed_member_that_comes_back_gets_the_removals_once_and_no_session) {
    removing_engine a;
    a.is_called_by_removed();
    BOOST_TEST(a.sent<removals_message>().size() == 1U);
    a.receives(run_of(replica_id{20}));
    BOOST_TEST(a.decisions.applied().at(replica_id{20}) == 0U);
    a.happens(received{wire, removals_message{}, 100});
    BOOST_TEST(a.sent<removals_message>().empty());
    BOOST_TEST(a.count<close_link>() == 1U);
    BOOST_TEST(a.keeps_out(replica_id{20}));
}

BOOST_AUTO_TEST_CASE(two_members_that_removed_each_other_both_stay) {
    removing_engine a;
    a.is_called_by_removed();
    removal of_a{"a", {replica_id{20}, 2}, {{replica_id{10}, 1}}};
    a.happens(received{wire, removals_message{{of_a}}, 100});
    BOOST_TEST(!a.decisions.links.membership.is_removed());
    BOOST_TEST(!a.keeps_out(replica_id{20}));
    a.is_called_by_removed();
    BOOST_TEST(a.reported("session.open"));
}

BOOST_AUTO_TEST_CASE(a_replica_learns_its_own_removal_from_a_peer) {
    engine a;
    a.opens(wire, hello_of("b", replica_id{20}));
    removal of_a{"a", {replica_id{20}, 2}, {{replica_id{10}, 1}}};
    a.happens(received{wire, removals_message{{of_a}}, 100});
    BOOST_TEST(a.decisions.links.membership.is_removed());
    BOOST_TEST(a.reported("member.removed"));
    BOOST_TEST(a.count<close_link>() == 1U);
}

BOOST_AUTO_TEST_SUITE_END()
