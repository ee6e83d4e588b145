#include "tests/election/raft_group.hpp"

#include <boost/test/data/monomorphic.hpp>
#include <boost/test/data/test_case.hpp>
#include <boost/test/unit_test.hpp>

#include <cstdlib>

// A group of voters elects one leader, whatever happens to it, and forgets nothing that it agreed on.
using namespace weft;

namespace {

// Where a planted bug is looked for, 2,000 of each size; see tests/sim/planted.
std::uint64_t worlds() { return std::getenv("WEFT_WORLDS") == nullptr ? 300 : 6000; }

struct group : raft_group {
    explicit group(std::size_t voters) : raft_group(voters, 7) {
        BOOST_REQUIRE(run_until([this] { return leader().has_value(); }, 5'000));
        run_ms(500);
    }
    [[nodiscard]] std::int64_t wait_for_other(std::size_t than) {
        instant from = now();
        BOOST_REQUIRE(run_until([&] { return leader() && *leader() != than; }, 10'000));
        return now().ms_since(from);
    }
    void expect_sound() const {
        for (const std::string& one : problems()) BOOST_ERROR(one);
    }
};

} // namespace

BOOST_AUTO_TEST_SUITE(raft_voters)

BOOST_AUTO_TEST_CASE(the_death_of_a_leader_elects_the_next_one_at_once) {
    group g(3);
    std::size_t first = *g.leader();
    std::size_t named = (first + 2) % 3;
    g.at(first).name_successors({g.id(named), g.id((first + 1) % 3)});
    g.run_ms(300);
    g.kill(first, false);
    BOOST_TEST(g.wait_for_other(first) < 100);
    BOOST_TEST(*g.leader() == named);
    g.expect_sound();
}

BOOST_AUTO_TEST_CASE(a_leader_that_falls_silent_is_replaced_after_the_time_of_silence) {
    group g(3);
    std::size_t first = *g.leader();
    g.pause(first, true);
    std::int64_t took_ms = g.wait_for_other(first);
    BOOST_TEST(took_ms > 400);
    BOOST_TEST(took_ms < 750);
    g.pause(first, false);
    g.run_ms(1'000);
    BOOST_TEST(!g.at(first).leads());
    g.expect_sound();
}

BOOST_AUTO_TEST_CASE(a_new_voter_that_never_heard_the_leader_helps_to_elect_the_next) {
    const voter_id candidate{1};
    raft_message ask;
    ask.what = raft_step::pre_vote;
    ask.group = 50;
    ask.term = 52;
    ask.from = candidate;
    ask.to = voter_id{4};
    ask.newest = {51, 7};
    // One that has been in a term of that group has forgotten its entries.
    for (const std::uint64_t term : {0U, 51U}) {
        raft fresh(1);
        fresh.start({0, ask.to, term, {}, {}}, {});
        std::size_t granted = 0;
        for (const raft_step step : {raft_step::pre_vote, raft_step::vote}) {
            ask.what = step;
            fresh.take(ask, {});
            for (raft::output out; out = fresh.take_output(), out.store || !out.send.empty();) {
                for (const raft_message& one : out.send) granted += one.granted ? 1 : 0;
                if (out.store) fresh.stored(out.store->first, {});
            }
        }
        BOOST_TEST(granted == (term == 0 ? 2U : 0U));
        BOOST_TEST((fresh.state().voted_for == candidate) == (term == 0));
    }
}

BOOST_AUTO_TEST_CASE(one_broken_link_changes_nothing) { // etcd 8129; Cloudflare 2020
    group g(3);
    std::size_t first = *g.leader();
    std::size_t other = (first + 1) % 3;
    std::size_t terms = g.terms();
    g.cut(first, other, true);
    g.cut(other, first, true);
    g.run_ms(60'000);
    g.cut(other, first, false);
    g.run_ms(60'000);
    BOOST_TEST(*g.leader() == first);
    BOOST_TEST(g.terms() == terms);
    g.expect_sound();
}

BOOST_AUTO_TEST_CASE(a_leader_without_a_majority_leads_no_more) {
    group g(3);
    std::size_t first = *g.leader();
    for (std::size_t i = 0; i < 3; ++i) {
        if (i == first) continue;
        g.cut(first, i, true);
        g.cut(i, first, true);
    }
    g.run_ms(2'100);
    BOOST_TEST(!g.at(first).leads());
    BOOST_TEST(*g.leader() != first);
    g.expect_sound();
}

BOOST_AUTO_TEST_CASE(the_role_goes_to_who_is_named) {
    group g(5);
    std::size_t first = *g.leader();
    std::size_t next = (first + 3) % 5;
    g.at(first).hand_over(g.id(next), g.now());
    g.act(first);
    BOOST_TEST(g.wait_for_other(first) < 50);
    BOOST_TEST(*g.leader() == next);
    g.expect_sound();
}

BOOST_AUTO_TEST_CASE(voters_change_one_after_the_other) {
    group g(5);
    g.want_voters({0, 1, 2});
    g.run_ms(1'000);
    std::size_t leads = *g.leader();
    BOOST_TEST(g.at(leads).state().newest.voters.size() == (leads > 2 ? 4 : 3));
    g.want_voters({0, 1, 2, 3, 4});
    g.run_ms(1'000);
    BOOST_TEST(g.at(leads).state().newest.voters.size() == 5);
    g.expect_sound();
}

BOOST_AUTO_TEST_CASE(who_has_the_newest_entry_is_elected_though_it_is_last_in_line) { // NuRaft 30
    group g(3);
    std::size_t first = *g.leader();
    std::size_t last = (first + 1) % 3;
    std::size_t preferred = (first + 2) % 3;
    g.at(first).name_successors({g.id(preferred), g.id(last)});
    g.run_ms(300);
    g.cut(first, preferred, true); // what follows reaches only one of them
    BOOST_REQUIRE(g.append("x"));
    BOOST_REQUIRE(g.run_until([&] { return g.committed().ends_with("x"); }, 1'000));
    g.kill(first, false);
    BOOST_TEST(g.wait_for_other(first) < 3'000);
    BOOST_TEST(*g.leader() == last);
    g.expect_sound();
}

namespace {

// Of three voters the first, by hand.
struct one_voter {
    raft voter{1};
    hard_state disk;
    instant now{1'000'000'000};

    one_voter() {
        disk = {100,
                voter_id{1},
                100,
                {},
                {{100, 7}, {{voter_id{1}, "a"}, {voter_id{2}, "b"}, {voter_id{3}, "c"}}, "x"}};
        voter.start(disk, now);
        voter.linked_with({voter_id{2}, voter_id{3}}, now);
    }
    void restart() {
        voter = raft(2);
        voter.start(disk, now);
    }
    // What it sends, once its disk has what it wants to keep.
    std::vector<raft_message> sent() {
        std::vector<raft_message> out;
        for (;;) {
            raft::output next = voter.take_output();
            out.insert(out.end(), next.send.begin(), next.send.end());
            if (!next.store) return out;
            disk = next.store->second;
            voter.stored(next.store->first, now);
        }
    }
    raft_message from(std::uint64_t who, raft_step what, std::uint64_t term) const {
        raft_message out;
        out.what = what;
        out.group = disk.group;
        out.from = voter_id{who};
        out.to = disk.self;
        out.term = term;
        out.newest = disk.newest.at;
        return out;
    }
};

} // namespace

BOOST_AUTO_TEST_CASE(a_hard_state_is_read_as_it_was_written) {
    hard_state mine = one_voter().disk;
    mine.newest.content = std::string("\0\xff\xfe", 3); // any bytes
    auto read = decode_hard_state(encode_hard_state(mine));
    BOOST_REQUIRE(read.has_value());
    BOOST_TEST((*read == mine));
    bytes whole = encode_hard_state(mine);
    for (std::size_t size = 0; size < whole.size(); ++size)
        BOOST_TEST(!decode_hard_state(byte_view(whole).first(size)).has_value());
}

BOOST_AUTO_TEST_CASE(a_vote_outlives_a_restart) {
    one_voter a;
    a.voter.take(a.from(2, raft_step::vote, 101), a.now);
    auto first = a.sent();
    BOOST_REQUIRE(first.size() == 1);
    BOOST_TEST(first.front().granted);
    a.restart();
    a.voter.take(a.from(3, raft_step::vote, 101), a.now);
    auto second = a.sent();
    BOOST_REQUIRE(second.size() == 1);
    BOOST_TEST(!second.front().granted);
}

BOOST_AUTO_TEST_CASE(
    a_new_leader_commits_nothing_before_an_entry_of_its_own_term) { // Raft, figure 8
    one_voter a;
    a.voter.take(a.from(2, raft_step::take_over, 100), a.now);
    (void)a.sent();
    raft_message vote = a.from(3, raft_step::vote, 101);
    vote.answer = vote.granted = true;
    a.voter.take(vote, a.now);
    BOOST_REQUIRE(a.voter.leads());
    BOOST_TEST(!a.voter.committed());
    a.voter.propose("xy", a.disk.newest.voters, a.now);
    (void)a.sent();
    BOOST_TEST(!a.voter.has_lease());
    raft_message has = a.from(3, raft_step::append, 101);
    has.answer = has.granted = true;
    a.voter.take(has, a.now);
    BOOST_TEST(a.voter.has_lease());
}

BOOST_DATA_TEST_CASE(whatever_goes_wrong_there_is_one_leader_and_nothing_agreed_on_is_lost,
                     boost::unit_test::data::make({3, 5, 7}), voters) {
    for (std::uint64_t seed = 1; seed <= worlds() / 3; ++seed) {
        raft_group g(static_cast<std::size_t>(voters),
                     seed * 10 + static_cast<std::uint64_t>(voters));
        g.run_with_faults(40'000);
        g.heal();
        bool agreed = g.run_until(
            [&] {
                (void)g.append(".");
                return g.committed().ends_with(".");
            },
            20'000);
        BOOST_TEST_CONTEXT("seed " << seed << ", " << voters << " voters, " << g.terms()
                                   << " terms") {
            for (const std::string& one : g.problems()) BOOST_ERROR(one);
            BOOST_TEST(agreed);
            if (!agreed || !g.problems().empty()) return;
        }
    }
}

BOOST_AUTO_TEST_SUITE_END()
