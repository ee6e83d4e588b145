#include "base/limits.hpp"
#include "replica/history/retention.hpp"
#include "tests/replica/engine.hpp"

using namespace weft;

namespace {

// Snapshots at runs 10 and 20 of a log that is kept from its beginning.
retention with_two_snapshots() {
    retention out;
    out.start(log_index{0}, {{log_index{10}, 1}, {log_index{20}, 1}});
    return out;
}

run_log::droppable up_to(log_index first) {
    run_log::droppable out;
    out.first = out.needed = first;
    return out;
}

std::string nobody(log_index) { return {}; }
std::string no_member(const version_vector&) { return {}; }

} // namespace

BOOST_AUTO_TEST_SUITE(retention_test)

BOOST_AUTO_TEST_CASE(the_log_stays_from_a_held_run_on_until_it_is_released) {
    retention kept = with_two_snapshots();
    auto hold = kept.hold(log_index{5}, "backup 'nightly'");
    BOOST_REQUIRE(hold);
    instant now{1'000'000'000};
    BOOST_TEST((kept.search_cut(now) == log_index{5}));
    BOOST_TEST(kept.cut(up_to(log_index{5})));
    BOOST_TEST((kept.log_first() == log_index{5}));
    auto parts = kept.held_log_parts(log_index{30}, no_member);
    BOOST_REQUIRE(parts.size() == 1U);
    BOOST_TEST(parts[0].first == 5U);
    BOOST_TEST(parts[0].why ==
               "what follows the oldest snapshot; from run 5 on for backup 'nightly'");

    kept.release(*hold);
    BOOST_TEST((kept.due() == now.after_ms(limits::log_cut_ms)));
    BOOST_TEST((kept.search_cut(kept.due()) == log_index{10}));
    BOOST_TEST(kept.held_log_parts(log_index{30}, no_member).back().why ==
               "what follows the oldest snapshot");
}

BOOST_AUTO_TEST_CASE(a_hold_that_comes_while_a_cut_is_looked_for_prevents_it) {
    retention kept = with_two_snapshots();
    instant now{1'000'000'000};
    BOOST_TEST((kept.search_cut(now) == log_index{10}));
    BOOST_REQUIRE(kept.hold(log_index{3}, "backup 'nightly'"));
    BOOST_TEST(!kept.cut(up_to(log_index{10})));
    BOOST_TEST((kept.log_first() == log_index{0}));
    BOOST_TEST((kept.search_cut(kept.due()) == log_index{3}));
}

BOOST_AUTO_TEST_CASE(runs_that_are_gone_cannot_be_held) {
    retention kept = with_two_snapshots();
    BOOST_REQUIRE(kept.search_cut(instant{1'000'000'000}));
    BOOST_TEST(kept.cut(up_to(log_index{8})));
    auto late = kept.hold(log_index{7}, "backup 'nightly'");
    BOOST_REQUIRE(!late);
    BOOST_TEST((late.error().code == errc::outdated));
    BOOST_TEST(late.error().detail.find("begins at run 8") != std::string::npos);
    BOOST_TEST(kept.hold(log_index{8}, "backup 'nightly'").has_value());
}

BOOST_AUTO_TEST_CASE(an_old_snapshot_stays_while_a_peer_fetches_it) {
    retention kept = with_two_snapshots();
    kept.add({log_index{30}, 1});
    auto fetched = [](log_index at) { return at == log_index{10} ? "'b'" : std::string(); };
    BOOST_TEST(kept.drop_old(fetched).empty());
    BOOST_TEST(kept.held_snapshots(fetched)[0].why == "fetched by 'b'");
    auto gone = kept.drop_old(nobody);
    BOOST_REQUIRE(gone.size() == 1U);
    BOOST_TEST((gone[0] == log_index{10}));
    BOOST_TEST(kept.snapshots().size() == 2U);
}

BOOST_AUTO_TEST_CASE(status_says_for_whom_the_log_is_held) {
    weft::tests::engine e;
    e.writes();
    e.happens(woken{});
    auto hold = e.decisions.data.snapshots.hold(log_index{0}, "backup 'nightly'");
    BOOST_REQUIRE(hold);
    BOOST_TEST(e.decisions.status(e.now).log_held.at(0).why ==
               "until there are two snapshots; from run 0 on for backup 'nightly'");
    e.decisions.data.snapshots.release(*hold);
    BOOST_TEST(e.decisions.status(e.now).log_held.at(0).why == "until there are two snapshots");
}

BOOST_AUTO_TEST_SUITE_END()
