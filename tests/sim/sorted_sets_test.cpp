#include "base/random.hpp"
#include "tests/sim/story.hpp"

#include <algorithm>
#include <cmath>
#include <map>

namespace weft::sorted_set_tests {
namespace {

using sim::host;
using members = std::vector<scored_member>;

struct two : sim::story {
    host& a = open("a", {"b"});
    host& b = open("b", {"a"});

    two() { run_ms(2'000); }
    void cut() { partition(std::array{a.name()}, sim_partition::stall); }
    void heal() {
        network().heal_all();
        expect_equal(60'000);
    }
};

members in_order(const std::map<std::string, double>& scores) {
    members out;
    for (const auto& [member, score] : scores) out.push_back({member, score});
    std::ranges::stable_sort(out, {}, &scored_member::score);
    return out;
}

// The order, which is kept beside the scores, says what the scores say.
void expect_order_of_scores(const sorted_set_handle& best, std::uint64_t names) {
    std::map<std::string, double> scores;
    for (std::uint64_t name = 0; name < names; ++name) {
        if (auto score = best.score(std::to_string(name)).value())
            scores[std::to_string(name)] = *score;
    }
    members wanted = in_order(scores);
    BOOST_REQUIRE(best.by_rank().value() == wanted);
    BOOST_REQUIRE(best.size().value() == wanted.size());
    for (std::size_t rank = 0; rank < wanted.size(); rank += 7)
        BOOST_REQUIRE(best.rank(wanted[rank].member).value() == rank);
}

BOOST_AUTO_TEST_SUITE(sorted_sets_test)

BOOST_FIXTURE_TEST_CASE(members_are_in_order_and_have_ranks, two) {
    auto best = a->sorted_set("best");
    BOOST_REQUIRE(best.set("bob", 2) && best.set("ann", 2) && best.set("", -INFINITY) &&
                  best.increment("cy", 2.5));
    BOOST_TEST((best.by_rank(1, 2).value() == members{{"ann", 2}, {"bob", 2}}));
    BOOST_TEST((best.highest(1).value() == members{{"cy", 2.5}}));
    BOOST_TEST((best.by_score(2.1, INFINITY).value() == members{{"cy", 2.5}}));
    BOOST_TEST(best.by_rank(9).value().empty());
    BOOST_TEST(!best.rank("dan").value());
    BOOST_TEST((best.set("x", NAN).error().code == errc::invalid_argument));
    BOOST_TEST((best.set(std::string(1'022, 'x'), 1).error().code == errc::over_limit));
    BOOST_TEST(!a->map("game").sorted_set("best").set("x", 1));
}

BOOST_FIXTURE_TEST_CASE(increments_add_up_and_a_write_survives_a_remove, two) {
    BOOST_REQUIRE(a->sorted_set("best").set("ann", 1) && a->sorted_set("best").set("bob", 1) &&
                  a->sorted_set("best").set("cy", 1));
    expect_equal();
    cut();
    BOOST_REQUIRE(a->sorted_set("best").increment("ann", 2) &&
                  b->sorted_set("best").increment("ann", 4));
    BOOST_REQUIRE(a->sorted_set("best").remove_member("bob") &&
                  b->sorted_set("best").set("bob", 3));
    BOOST_REQUIRE(a->sorted_set("best").remove_member("cy"));
    heal();
    for (host* one : {&a, &b})
        BOOST_TEST(
            ((*one)->sorted_set("best").by_rank().value() == members{{"bob", 3}, {"ann", 7}}));
}

BOOST_FIXTURE_TEST_CASE(the_order_follows_merges_rollbacks_removes_and_restarts, two) {
    constexpr std::uint64_t names = 200; // more than one node of the order holds
    random_generator chance(7);
    auto write = [&](sorted_set_handle best) {
        std::string name = std::to_string(chance.below(names));
        double number = static_cast<double>(chance.below(40)) / 4;
        std::uint64_t what = chance.below(400);
        BOOST_REQUIRE(what == 0    ? best.remove()
                      : what < 200 ? best.set(name, number)
                      : what < 320 ? best.increment(name, number)
                                   : best.remove_member(name));
    };
    for (int round = 0; round < 12; ++round) {
        if (round % 3 == 0) cut();
        for (host* one : {&a, &b}) {
            for (int left = 80; left > 0; --left) write((*one)->sorted_set("best"));
            members before = (*one)->sorted_set("best").by_rank().value();
            BOOST_TEST(!(*one)->transact([&](transaction& t) -> result<void> {
                for (int left = 40; left > 0; --left) write(t.sorted_set("best"));
                expect_order_of_scores(t.sorted_set("best"), names);
                return fail(errc::invalid_argument, "not this one");
            }));
            BOOST_REQUIRE((*one)->sorted_set("best").by_rank().value() == before);
        }
        heal();
        if (round == 6) {
            std::atomic<bool> is_written = false;
            b->snapshot([&](const result<snapshot_info>& made) { is_written = made.has_value(); });
            wait_until([&] { return is_written.load(); });
            b.kill(true);
            start(b);
            expect_equal();
        }
        for (host* one : {&a, &b}) expect_order_of_scores((*one)->sorted_set("best"), names);
        BOOST_REQUIRE(a->sorted_set("best").by_rank().value() ==
                      b->sorted_set("best").by_rank().value());
    }
}

BOOST_AUTO_TEST_SUITE_END()

} // namespace
} // namespace weft::sorted_set_tests
