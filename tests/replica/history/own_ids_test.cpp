#include "replica/history/own_ids.hpp"

#include <boost/test/unit_test.hpp>

// The ids of a replica, and whose rights it spends.
using namespace weft;

namespace {

// A replica that wrote as 1 and as 2, and is 3 now.
struct third_id {
    step_context step;
    read_gate readers;
    keyspace state;
    own_ids ids{step, readers};

    third_id() {
        std::vector<replica_id> before{replica_id{1}, replica_id{2}};
        ids.start({.id = replica_id{3}, .predecessor = replica_id{2}, .earlier = {before, 0}},
                  before);
    }
    // Ends the step. Gives its first wish to store the identity, if it has one.
    std::optional<persist_identity> stored() {
        step.give_identity({});
        for (effect& e : step.end()) {
            if (auto* one = std::get_if<persist_identity>(&e)) return *one;
        }
        return std::nullopt;
    }
};

} // namespace

BOOST_AUTO_TEST_SUITE(own_ids_test)

BOOST_AUTO_TEST_CASE(a_new_id_is_stored_before_its_runs_and_follows_the_last_id_that_wrote) {
    for (bool wrote : {true, false}) {
        third_id a;
        a.ids.renew(a.state, {.fresh = replica_id{4}, .wrote = wrote}, "its log lost its end");
        BOOST_TEST((a.ids.id() == replica_id{4}));
        BOOST_TEST((a.ids.predecessor() == replica_id{wrote ? 3U : 2U}));
        BOOST_TEST(a.ids.past().size() == (wrote ? 3U : 2U));
        BOOST_TEST(a.stored().value().before_runs);
    }
}

BOOST_AUTO_TEST_CASE(later_ids_are_withheld_from_a_peer_that_has_more_of_an_earlier_one) {
    third_id a;
    version_vector here{{replica_id{1}, 5}};
    version_vector more{{replica_id{1}, 6}};
    BOOST_TEST(a.ids.withholds(replica_id{2}, more, here));
    BOOST_TEST(a.ids.withholds(replica_id{3}, more, here));
    BOOST_TEST(!a.ids.withholds(replica_id{1}, more, here));
    BOOST_TEST(!a.ids.withholds(replica_id{20}, more, here), "an id of another replica");
    BOOST_TEST(!a.ids.withholds(replica_id{3}, more, more), "the rest has come");
}

BOOST_AUTO_TEST_CASE(a_fork_of_an_earlier_id_withholds_the_later_ids_from_everybody) {
    third_id a;
    a.ids.note_fork(a.state, replica_id{20});
    BOOST_TEST(!a.step.asks(), "an id of another replica");
    a.ids.note_fork(a.state, replica_id{2});
    BOOST_TEST((a.ids.forked() == replica_id{2}));
    BOOST_TEST(a.stored().has_value());
    BOOST_TEST(a.ids.withholds(replica_id{3}, {}, {}));
    BOOST_TEST(!a.ids.withholds(replica_id{1}, {}, {}));
    a.ids.note_fork(a.state, replica_id{1});
    a.ids.note_fork(a.state, replica_id{2});
    BOOST_TEST((a.ids.forked() == replica_id{1}), "the first forked id counts");
}

BOOST_AUTO_TEST_CASE(lost_rights_are_not_spent_until_they_are_claimed) {
    third_id a;
    BOOST_TEST(a.ids.rights().spends(replica_id{1}));
    a.ids.lose_rights(a.state, "a copy may live");
    BOOST_TEST(!a.ids.rights().spends(replica_id{1}));
    BOOST_TEST(a.ids.rights().spends(replica_id{3}));
    BOOST_TEST(a.stored().has_value());
    a.ids.claim(a.state, {replica_id{1}, replica_id{2}});
    BOOST_TEST(a.ids.rights().spends(replica_id{1}));
    BOOST_TEST(a.stored().value().before_runs);
}

BOOST_AUTO_TEST_SUITE_END()
