#include "tests/replica/engine.hpp"

// A peer's state on its way here.
using namespace weft;
using namespace weft::tests;

namespace {

// An engine that has asked 'b' for its state: b holds five operations of its own only as state.
struct fetching_engine : engine {
    static constexpr snapshot_ref file{log_index{9}, 6};
    session_id newest{}; // each link has an id of its own

    fetching_engine() { meets_holder(); }
    void meets_holder() {
        hello_message hello = hello_of("b", replica_id{20});
        hello.floor.advance(hello.id, 5);
        hello.applied = {{hello.id, 5, run_hash{1}}};
        newest = session_id{static_cast<std::uint32_t>(newest) + 1};
        happens(link_up{newest, {}, "test:b"});
        happens(received{newest, hello, 100});
        BOOST_REQUIRE(sent<state_request>().size() == 1U);
    }
    void gets_half(std::uint64_t offset) {
        happens(received{newest, state_chunk{file, offset, shared_bytes(bytes(3))}, 100});
    }
    void gets_all() {
        gets_half(0);
        gets_half(3);
        BOOST_REQUIRE(count<join_state>() == 1U);
    }
};

} // namespace

BOOST_AUTO_TEST_SUITE(state_transfer_test)

BOOST_AUTO_TEST_CASE(a_transfer_that_was_cut_goes_on_where_it_was) {
    fetching_engine a;
    a.gets_half(3);
    BOOST_TEST(a.count<stage_state>() == 0U, "not the next piece");
    a.gets_half(0);
    BOOST_TEST(a.count<stage_state>() == 1U);
    a.happens(link_down{a.newest, {errc::link_lost, ""}});
    a.meets_holder();
    state_request rest = a.sent<state_request>().at(0);
    BOOST_TEST((rest.snapshot == fetching_engine::file));
    BOOST_TEST(rest.from == 3U);
    a.gets_half(3);
    BOOST_TEST(a.count<join_state>() == 1U);
}

BOOST_AUTO_TEST_CASE(a_joined_state_becomes_ours_once_it_is_written_and_keeps_what_came_meanwhile) {
    fetching_engine a;
    a.gets_all();
    joined_state joined{a.effects<join_state>().at(0).mine, {}, {}};
    joined.image.header.origins.push_back({replica_id{20}, 5, run_hash{1}, {"b", "", {}}});
    joined.image.header.floor.advance(replica_id{20}, 5);
    a.happens(state_joined{joined});
    BOOST_REQUIRE(a.count<write_snapshot>() == 1U);
    (void)a.writes();
    a.happens(woken{});
    state_digest with_the_write = a.decisions.state().digest();
    BOOST_TEST(a.decisions.applied().at(replica_id{20}) == 0U);
    a.happens(snapshot_written{{joined.image.header.at, 6}, {}});
    BOOST_TEST(a.decisions.applied().at(replica_id{20}) == 5U);
    BOOST_TEST(a.decisions.applied().at(replica_id{10}) == 1U);
    BOOST_TEST((a.decisions.state().digest() == with_the_write));
    BOOST_TEST(a.count<discard_staged>() == 1U);
    BOOST_TEST(!a.decisions.data.transfer.incoming());
}

BOOST_AUTO_TEST_CASE(the_peer_is_blamed_for_a_damaged_state_and_not_for_our_disk) {
    for (errc why : {errc::log_damaged, errc::io_failed}) {
        fetching_engine a;
        a.gets_all();
        auto blamed = a.decisions.data.transfer.on_joined({fail(why, "")});
        BOOST_TEST(blamed.has_value() == (why == errc::log_damaged));
        if (blamed) BOOST_TEST((blamed->callback == a.newest));
        a.happens(woken{});
        BOOST_TEST(a.count<discard_staged>() == 1U);
    }
}

BOOST_AUTO_TEST_CASE(each_failure_in_a_row_doubles_the_wait) {
    fetching_engine a;
    for (std::int64_t times : {1, 2, 4}) {
        a.happens(staging_failed{{errc::io_failed, "disk"}});
        BOOST_TEST(a.reported("transfer.failed"));
        a.happens(link_down{a.newest, {errc::link_lost, ""}});
        a.passes(times * limits::transfer_stall_ms - 2);
        BOOST_TEST(!a.decisions.data.transfer.may_fetch());
        a.passes(1);
        BOOST_TEST(a.decisions.data.transfer.may_fetch());
        a.meets_holder();
    }
}

BOOST_AUTO_TEST_SUITE_END()
