#include "tests/replica/engine.hpp"

// Who else holds what, and for whom the log is kept.
using namespace weft;
using namespace weft::tests;

namespace {

// An engine with two durable operations of its own.
struct writing_engine : engine {
    explicit writing_engine(replica_options options = {.name = "a"}) : engine(std::move(options)) {
        for (int change = 0; change < 2; ++change) {
            (void)writes();
            happens(woken{});
        }
        happens(log_synced{logged});
    }
    [[nodiscard]] holders& others() const { return decisions.links.holders; }
};

} // namespace

BOOST_AUTO_TEST_SUITE(holders_test)

BOOST_AUTO_TEST_CASE(the_log_is_kept_for_a_member_until_it_has_it_on_its_disk) {
    writing_engine a({.name = "a", .peers = {"test:b"}});
    a.meets("b", replica_id{20}, peer_id{0});
    ack_message ack;
    ack.applied = {{replica_id{10}, 2}};
    for (std::uint64_t durable : {1U, 2U}) {
        ack.durable = {{replica_id{10}, durable}};
        a.happens(received{wire, ack, 100});
        BOOST_TEST(a.others().seen_by_all().at(replica_id{10}) == durable);
        BOOST_TEST(a.others().only_here().operations == 2 - durable);
        BOOST_TEST(a.others().behind(a.decisions.applied()) == (durable == 1 ? "'b'" : ""));
    }
}

BOOST_AUTO_TEST_CASE(the_log_is_kept_for_an_archive_as_for_a_member) {
    writing_engine a;
    BOOST_TEST(a.others().seen_by_all().at(replica_id{10}) == 2U);
    BOOST_TEST(a.others().only_here().operations == 2U);
    a.decisions.data.marks.is_archived(archived_part{{{replica_id{10}, 1}}, {}});
    BOOST_TEST(a.others().seen_by_all().at(replica_id{10}) == 1U);
    BOOST_TEST(a.others().only_here().operations == 1U);
    BOOST_TEST(a.others().behind(a.decisions.applied()) == "the archive");
}

BOOST_AUTO_TEST_CASE(after_a_start_the_log_is_kept_a_while_for_a_member_that_wrote) {
    core again(engine_options({.name = "a"}), 1);
    BOOST_REQUIRE(again.data.history.replay(run_of(replica_id{30}), wall_ms));
    engine a(again);
    again.start({replica_id{10}}, {}, a.now);
    a.passes(limits::members_return_ms - 1);
    BOOST_TEST(again.links.holders.seen_by_all().empty());
    a.passes(1);
    BOOST_TEST(again.links.holders.seen_by_all().at(replica_id{30}) == 1U);
}

BOOST_AUTO_TEST_CASE(bundles_tell_what_a_member_without_a_link_has) {
    writing_engine a;
    BOOST_TEST(!a.others().known_to("ship").has_value());
    a.others().note_brought("ship", {{replica_id{10}, 2}});
    a.others().note_brought("ship", {{replica_id{10}, 1}}); // an older bundle
    BOOST_TEST(a.others().known_to("ship").value().at(replica_id{10}) == 2U);
}

BOOST_AUTO_TEST_SUITE_END()
