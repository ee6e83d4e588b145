// What the servers keep for a client, when the conflict rules change.
#include "replica/api/rules_in_force.hpp"
#include "server/http/change_feed.hpp"
#include "server/redis/watched_key.hpp"
#include "simulator/simulation.hpp"

#include <boost/test/unit_test.hpp>

namespace weft {
namespace {

// The key "limit" has the concurrent values 5 and 80.
struct contested_limit {
    contested_limit() {
        BOOST_REQUIRE(a.start());
        BOOST_REQUIRE(b.start());
        BOOST_REQUIRE(a->lww_register<int>("limit").set(5));
        BOOST_REQUIRE(b->lww_register<int>("limit").set(80));
        BOOST_REQUIRE(a->lww_register<int>("plain").set(1));
        world.run_ms(5'000);
        decide_by("min");
    }
    void decide_by(std::string_view how) {
        BOOST_REQUIRE(adopt_rules(
            *a, rules::make({{.key = "limit", .how = parse_resolver(how).value()}}).value()));
    }
    // The lines that a watcher gets who has fallen behind.
    std::string catch_up(change_feed& feed) {
        std::string out;
        world.run_ms(1'000);
        feed.collects();
        do {
            while (feed.reads_state()) out += feed.read_state().value();
            result<missed_changes> answer;
            feed.ask([&](result<missed_changes> got) { answer = std::move(got); });
            world.run_ms(100);
            const std::vector<change_event> missed = feed.take(std::move(answer)).value();
            for (const change_event& one : missed) {
                std::size_t at = 0;
                out += feed.lines(one, at);
                feed.mark_sent(one);
            }
        } while (!feed.passed());
        return out;
    }

    sim::simulation world{{.blocking_calls = true}};
    sim::host& a = world.add({.name = "a", .peers = {"sim:b"}});
    sim::host& b = world.add({.name = "b", .peers = {"sim:a"}});
};

} // namespace

BOOST_FIXTURE_TEST_SUITE(served_under_new_rules, contested_limit)

BOOST_AUTO_TEST_CASE(a_watcher_that_is_behind_gets_the_new_values_and_the_removes) {
    const auto without_positions = change_feed::open(*a, "", std::nullopt).value();
    const auto with_positions = change_feed::open(*a, "", "now").value();
    decide_by("max");
    BOOST_REQUIRE(a->remove("plain"));
    const std::string plain = catch_up(*without_positions);
    BOOST_TEST(plain.find(R"("now":80)") != std::string::npos, plain);
    BOOST_TEST(plain.find(R"("what":"remove")") != std::string::npos, plain);
    const std::string anew = catch_up(*with_positions);
    BOOST_TEST(anew.starts_with(R"({"state":"begins"})"), anew);
    BOOST_TEST(anew.find(R"("now":80)") != std::string::npos, anew);
    BOOST_TEST(catch_up(*without_positions) + catch_up(*with_positions) == "");
}

BOOST_AUTO_TEST_CASE(a_key_that_redis_watches_has_changed_if_it_reads_differently) {
    auto in_database = [this](const auto& use) {
        const frozen_state now = a->freeze().value();
        redis_database database(now, 0);
        return use(database);
    };
    const watched_key limit = in_database([](auto& in) { return watched_key(in, "limit"); });
    auto has_changed = [&](redis_database& in) { return limit.has_changed(in, "limit"); };
    decide_by("min > max");
    BOOST_TEST(!in_database(has_changed));
    decide_by("max");
    BOOST_TEST(in_database(has_changed));
}

BOOST_AUTO_TEST_SUITE_END()

} // namespace weft
