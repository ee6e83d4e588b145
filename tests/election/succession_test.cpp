#include "base/limits.hpp"
#include "election/succession.hpp"

#include <boost/test/unit_test.hpp>

// Who follows a primary, and what is written down about it.
using namespace weft;

namespace {

successor ready(std::uint64_t id, const std::string& name, std::uint32_t priority) {
    successor out;
    out.id = voter_id{id};
    out.member = name;
    out.region = "north";
    out.priority = priority;
    out.ready = true;
    out.linked_ms = 100'000;
    return out;
}

primary_record record_of(promotion by = promotion::priority) {
    primary_record out;
    out.group = 5;
    out.holder = "berlin";
    out.region = "north";
    out.token = 6;
    out.settings.by = by;
    return out;
}

} // namespace

BOOST_AUTO_TEST_SUITE(succession)

BOOST_AUTO_TEST_CASE(preferences_are_an_order_and_not_a_veto) {
    successor a = ready(1, "a", 0);
    successor b = ready(2, "b", 100);
    successor c = ready(3, "c", 100);
    c.lag_ms = 60'000;
    b.load = 900;
    auto order = [&](promotion by) { return order_of(record_of(by), {a, b, c}); };
    using ids = std::vector<voter_id>;
    BOOST_TEST((order(promotion::priority) == ids{b.id, c.id, a.id}));
    BOOST_TEST((order(promotion::lag) == ids{b.id, a.id, c.id}));
    BOOST_TEST((order(promotion::load) == ids{c.id, a.id, b.id}));
    b.ready = false;
    BOOST_TEST((order(promotion::priority) == ids{c.id, a.id, b.id}));
}

BOOST_AUTO_TEST_CASE(who_is_preferred_gets_the_role_back_after_a_while) {
    primary_record now = record_of();
    successor back = ready(2, "oslo", 200);
    BOOST_TEST((heir_of(now, 100, 0, 0, {back}) == back.id));
    back.linked_ms = now.settings.failback_ms - 1;
    BOOST_TEST(!heir_of(now, 100, 0, 0, {back}).has_value());
    back.linked_ms = now.settings.failback_ms;
    back.lag_ms = 5'000;
    BOOST_TEST(!heir_of(now, 100, 0, 0, {back}).has_value());
    back.lag_ms = 0;
    now.settings.failback_ms = -1;
    BOOST_TEST(!heir_of(now, 100, 0, 0, {back}).has_value());
}

BOOST_AUTO_TEST_CASE(a_new_leader_is_the_primary_and_says_whom_it_follows) {
    primary_record next = take_office(record_of(), {"oslo", "north", 9, 2'000, 1'900});
    BOOST_TEST(next.holder == "oslo");
    BOOST_TEST(next.token == 9);
    BOOST_REQUIRE(next.past.size() == 1);
    BOOST_TEST(next.past.front().from == "berlin");
    BOOST_TEST(next.past.front().missed_ms == 1'900);
    for (std::uint64_t term = 10; term < 40; ++term)
        next = take_office(next, {"oslo", "north", term, 2'000, 1'900});
    BOOST_TEST(next.past.size() == limits::failovers_kept);
}

BOOST_AUTO_TEST_CASE(by_hand_nobody_follows_until_somebody_says_who) {
    primary_record vacant =
        take_office(record_of(promotion::hand), {"oslo", "north", 9, 2'000, 1'900});
    BOOST_TEST(vacant.holder.empty());
    BOOST_TEST(vacant.token == 6);
    BOOST_TEST(vacant.why.find("'berlin' is not heard") != std::string::npos);
    vacant.next = "oslo";
    primary_record next = take_office(vacant, {"oslo", "north", 9, 3'000, 3'000});
    BOOST_TEST(next.holder == "oslo");
    BOOST_TEST(next.past.front().from.empty());
}

BOOST_AUTO_TEST_CASE(a_role_that_stays_in_its_region_does_not_leave_it_by_itself) { // GitHub 2018
    primary_record now = record_of();
    now.settings.stays_in_region = true;
    BOOST_TEST(take_office(now, {"rome", "south", 9, 2'000, 1'900}).holder.empty());
    BOOST_TEST(take_office(now, {"oslo", "north", 9, 2'000, 1'900}).holder == "oslo");
    now.next = "rome";
    BOOST_TEST(take_office(now, {"rome", "south", 9, 2'000, 1'900}).holder == "rome");
}

BOOST_AUTO_TEST_CASE(a_record_is_read_as_it_was_written) {
    primary_record now = take_office(record_of(), {"oslo", "north", 9, 2'000, 1'900});
    now.wanted = {"oslo", "berlin"};
    now.next = "lima";
    now.released = true;
    now.settings.stop_ms = 17;
    now.past.front().missing_first = {replica_id{3}, 8};
    now.past.front().missing = 4;
    now.runbook = "anything";
    auto read = decode_record(encode_record(now));
    BOOST_REQUIRE(read.has_value());
    BOOST_TEST((*read == now));
    BOOST_TEST(decode_record(encode_record(now) + "what a later release adds").has_value());
    std::string whole = encode_record(now);
    whole.pop_back(); // as 0.6.0 writes it
    BOOST_TEST((decode_record(whole) == now));
    now.failed = {1, "b", "it is not heard"};
    BOOST_TEST((decode_record(encode_record(now)) == now));
    for (std::size_t size = 0; size < whole.size(); ++size)
        BOOST_TEST(!decode_record(std::string_view(whole).substr(0, size)).has_value());
}

BOOST_AUTO_TEST_CASE(a_long_reason_is_cut_between_two_characters) {
    primary_record record;
    record.why = "x";
    for (int i = 0; i < 300; ++i) record.why += "ü";
    record.past.emplace_back().why = record.why;
    auto read = decode_record(encode_record(record));
    BOOST_REQUIRE(read.has_value());
    BOOST_TEST(read->why == record.why.substr(0, 511));
    BOOST_TEST(read->past.front().why == read->why);
}

BOOST_AUTO_TEST_SUITE_END()
