#include "tests/replica/engine.hpp"

#include <algorithm>

// Which runs are applied, held back or refused, and what is kept of them.
using namespace weft;
using namespace weft::tests;

namespace {

// A state that so many others made.
state_image made_by(std::size_t origins) {
    state_image out;
    out.header.cluster = "weft";
    for (std::uint64_t id = 1; id <= origins; ++id)
        out.header.origins.push_back({replica_id{1'000 + id}, 1, run_hash{1}, {}});
    return out;
}

} // namespace

BOOST_AUTO_TEST_SUITE(history_test)

// Else the next Hello, which states them all, could not be encoded; nor could the log be replayed.
BOOST_AUTO_TEST_CASE(the_bound_of_ids_holds_for_ones_own_fresh_id_too) {
    for (std::size_t left : {0U, 1U}) {
        core decisions{engine_options({.name = "a"}), 1};
        BOOST_REQUIRE(
            decisions.data.history.load(made_by(limits::vector_entries_max - left), wall_ms));
        decisions.start({replica_id{10}, {}, {}}, {}, instant{1});
        engine a(decisions);
        auto begun = a.decisions.begin_change(wall_ms);
        BOOST_TEST(begun.has_value() == (left == 1));
        if (begun) {
            a.decisions.roll_back_change();
            (void)a.writes(); // still in the open run when others ask for the last place
        } else {
            BOOST_TEST((begun.error().code == errc::over_limit));
            BOOST_TEST(begun.error().detail.find("one too many") != std::string::npos);
        }
        a.meets("b", replica_id{20});
        a.receives(run_of(replica_id{30}));
        BOOST_TEST(a.reported("session.blocked"));
        BOOST_TEST(a.decisions.applied().at(replica_id{30}) == 0U);
        a.receives(run_of(replica_id{1'001}, 2, run_hash{1}));
        BOOST_TEST(a.decisions.applied().at(replica_id{1'001}) == 2U, "whom it knows goes on");
        BOOST_TEST(a.decisions.applied().size() == limits::vector_entries_max);
        a.happens(link_up{session_id{2}, {}, "test:c"});
        a.now = a.now.after_ms(limits::heartbeat_ms);
        a.happens(woken{});
        std::size_t sent = 0;
        for (const effect& e : a.asked) {
            if (const auto* out = std::get_if<send_message>(&e))
                sent += encode_message(out->what).size();
        }
        BOOST_TEST(sent > 0U);
        core again{engine_options({.name = "a"}), 1};
        BOOST_TEST(again.data.history.load(a.decisions.data.history.image(), wall_ms).has_value());
    }
}

BOOST_AUTO_TEST_CASE(nothing_is_taken_from_a_peer_that_has_another_history) {
    engine a;
    a.meets("b", replica_id{20});
    shared_bytes x1 = run_of(replica_id{30});
    a.receives(x1);
    a.receives(run_of(replica_id{30}, 1, {}, {}, 7)); // another history
    BOOST_TEST(a.reported("session.blocked"));
    shared_bytes x2 = run_of(replica_id{30}, 2, hash_of(x1.view));
    a.receives(x2);
    BOOST_TEST(a.decisions.applied().at(replica_id{30}) == 1U);
    version_vector after_x2{{replica_id{30}, 2}};
    shared_bytes y1 = run_of(replica_id{40}, 1, {}, after_x2);
    shared_bytes y2 = run_of(replica_id{40}, 2, hash_of(y1.view));
    a.receives(y1);
    a.receives(y2);
    BOOST_TEST(a.decisions.status(a.now).held_back_runs == 0U);
    BOOST_TEST((a.decisions.status(a.now).peers.at(0).state == peer_state::blocked));

    // The peer has started afresh, and links again.
    a.happens(peer_command{peer_id{0}, true});
    a.happens(peer_command{peer_id{0}, false});
    a.meets("b", replica_id{20});
    for (const shared_bytes& run : {x2, y1, y2}) a.receives(run);
    BOOST_TEST(a.decisions.applied().at(replica_id{30}) == 2U);
    BOOST_TEST(a.decisions.applied().at(replica_id{40}) == 2U);
    BOOST_TEST((a.decisions.status(a.now).peers.at(0).state != peer_state::blocked));
    a.decisions.data.history.check_invariants();
}

BOOST_AUTO_TEST_CASE(what_a_peer_brought_is_not_held_back_once_it_has_another_history) {
    engine a;
    a.meets("b", replica_id{20});
    a.receives(run_of(replica_id{30}));
    version_vector after_x2{{replica_id{30}, 2}};
    a.receives(run_of(replica_id{40}, 1, {}, after_x2));
    a.receives(run_of(replica_id{50}, 1, {}, {{replica_id{40}, 1}}));
    BOOST_TEST(a.decisions.status(a.now).held_back_runs == 2U);
    a.receives(run_of(replica_id{30}, 1, {}, {}, 7));
    BOOST_TEST(a.decisions.status(a.now).held_back_runs == 0U);
}

BOOST_AUTO_TEST_CASE(a_run_that_is_kept_does_not_keep_its_frame) {
    engine a;
    a.meets("b", replica_id{20});
    shared_bytes applied = run_of(replica_id{30});
    shared_bytes waits = run_of(replica_id{40}, 2, run_hash{7});
    for (const shared_bytes& run : {applied, waits}) {
        bytes frame(1U << 20U);
        std::copy(run.view.begin(), run.view.end(), frame.begin());
        shared_bytes whole(std::move(frame));
        std::weak_ptr<const bytes> alive = whole.owner;
        a.receives(whole.part(0, run.view.size()));
        whole = {};
        a.asked.clear();
        BOOST_TEST(alive.expired());
    }
    BOOST_TEST(a.decisions.status(a.now).log_tail_bytes == log_tail::memory_bytes(applied));
    BOOST_TEST(a.decisions.status(a.now).held_back_bytes == waits.view.size());
}

BOOST_AUTO_TEST_CASE(a_replayed_log_does_not_keep_its_segments) {
    core decisions{engine_options({.name = "a"}), 1};
    shared_bytes run = run_of(replica_id{30});
    bytes segment(1U << 20U);
    std::copy(run.view.begin(), run.view.end(), segment.begin());
    shared_bytes whole(std::move(segment));
    std::weak_ptr<const bytes> alive = whole.owner;
    BOOST_REQUIRE(decisions.data.history.replay(whole.part(0, run.view.size()), wall_ms));
    whole = {};
    decisions.start({replica_id{10}, {}, {}}, {}, instant{1});
    BOOST_TEST(alive.expired());
}

BOOST_AUTO_TEST_SUITE_END()
