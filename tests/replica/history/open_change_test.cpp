#include "replica/history/open_change.hpp"

#include <boost/test/unit_test.hpp>

using namespace weft;

namespace {

constexpr replica_id own_id{10};
constexpr replica_id their_id{20};

operation increment_of(const std::string_view& key) {
    operation op;
    op.path = {&key, 1};
    op.type = {type_kind::counter};
    op.what = action::increment;
    op.amount = 1;
    return op;
}

operation write_of(const std::string_view& key) {
    operation op;
    op.path = {&key, 1};
    op.what = action::write;
    op.argument = value(std::int64_t{7});
    return op;
}

constexpr std::string_view visits = "visits";
constexpr std::string_view note = "note";

} // namespace

BOOST_AUTO_TEST_SUITE(open_change_test)

BOOST_AUTO_TEST_CASE(what_is_pending_is_applied_in_order_and_under_its_own_dots) {
    open_change own;
    keyspace state;
    own.start(own_id, 5, {});
    own.begin(hlc::at_ms(1), {}, true);
    own.add_pending(write_of(note));
    own.add_pending(write_of(visits));
    BOOST_TEST(state.objects() == 0U);
    std::vector<std::string> applied;
    own.apply_pending(
        state, {}, true, nullptr,
        [&](const operation& op, dot at, hlc, contested) {
            applied.push_back(to_string(at) + " " + std::string(op.path[0]));
        },
        [](hlc) {});
    BOOST_TEST(applied == (std::vector<std::string>{to_string(dot{own_id, 5}) + " note",
                                                    to_string(dot{own_id, 6}) + " visits"}),
               boost::test_tools::per_element());
    BOOST_TEST(state.objects() == 2U);
    auto list = own.end(state);
    BOOST_REQUIRE(list.size() == 2U);
    BOOST_TEST(list[1].key == "visits");
    BOOST_TEST(own.next_counter() == 7U);
    own.check_invariants(4);
}

// What is applied later leaves the same state as what is applied at the end of each change.
BOOST_AUTO_TEST_CASE(changes_may_end_before_they_are_applied) {
    open_change own;
    open_change other;
    keyspace state;
    keyspace expected;
    auto ignore = [](const operation&, dot, hlc, contested) {};
    std::vector<hlc> ended;
    own.start(own_id, 1, {});
    other.start(own_id, 1, {});
    std::uint64_t ms = 0;
    for (std::string_view key : {note, visits, note}) {
        ++ms;
        for (open_change* one : {&own, &other}) {
            one->begin(hlc::at_ms(ms), {}, false);
            one->add_pending(write_of(key));
        }
        BOOST_TEST(own.may_end_pending());
        (void)own.end(state);
        other.apply_pending(expected, {}, true, nullptr, ignore, [](hlc) {});
        (void)other.end(expected);
    }
    own.begin(hlc::at_ms(9), {}, false); // rolled back, it takes nothing of the others along
    own.add_pending(write_of("never"));
    own.roll_back(state);
    BOOST_TEST(state.objects() == 0U);
    own.begin(hlc::at_ms(10), {}, false);
    own.add_pending(write_of("open"));
    own.apply_pending(state, {}, false, nullptr, ignore, [&](hlc at) { ended.push_back(at); });
    BOOST_TEST((ended == std::vector{hlc::at_ms(1), hlc::at_ms(2), hlc::at_ms(3)}));
    BOOST_TEST(state.objects() == 3U);
    own.roll_back(state);
    BOOST_TEST((state.digest() == expected.digest()));
    state.check_invariants();
    own.check_invariants(0);
}

BOOST_AUTO_TEST_CASE(a_change_that_is_rolled_back_leaves_the_state_the_run_and_the_counter) {
    open_change own;
    keyspace state;
    own.start(own_id, 1, {});
    own.begin(hlc::at_ms(1), {}, false);
    (void)own.apply(increment_of(visits), state, {});
    (void)own.end(state);
    state_digest before = state.digest();

    version_vector applied;
    applied.advance(their_id, 3);
    own.begin(hlc::at_ms(2), applied, false);
    (void)own.apply(increment_of(visits), state, applied);
    own.add_pending(write_of(note));
    own.roll_back(state);
    BOOST_TEST((state.digest() == before));
    BOOST_TEST(own.next_counter() == 2U);
    BOOST_TEST(own.dependencies().empty()); // the next change states them
    BOOST_TEST(!own.is_open());

    shared_bytes run(own.seal({}, {"a", "", {}}, codec::none));
    auto decoded = decode_run(run.view);
    BOOST_REQUIRE(decoded);
    BOOST_TEST((*decoded)->changes.size() == 1U);
    BOOST_TEST((*decoded)->operations.size() == 1U);
    BOOST_TEST(own.is_sealed());
}

BOOST_AUTO_TEST_CASE(a_change_states_what_others_did_since_the_one_before_it) {
    open_change own;
    keyspace state;
    own.start(own_id, 1, {});
    version_vector applied;
    applied.advance(own_id, 9); // of itself it states nothing
    for (std::uint64_t seen : {3U, 3U, 8U}) {
        applied.advance(their_id, seen);
        own.begin(hlc::at_ms(seen), applied, false);
        (void)own.apply(increment_of(visits), state, applied);
        (void)own.end(state);
    }
    shared_bytes run(own.seal({}, {"a", "", {}}, codec::none));
    auto decoded = decode_run(run.view);
    BOOST_REQUIRE(decoded);
    const auto& changes = (*decoded)->changes;
    BOOST_REQUIRE(changes.size() == 3U);
    BOOST_REQUIRE(changes[0].dependencies.size() == 1U);
    BOOST_TEST(changes[0].dependencies[0].counter == 3U);
    BOOST_TEST(changes[1].dependencies.empty());
    BOOST_REQUIRE(changes[2].dependencies.size() == 1U);
    BOOST_TEST(changes[2].dependencies[0].counter == 8U);
}

BOOST_AUTO_TEST_SUITE_END()
