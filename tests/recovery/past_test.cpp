#include "base/reserved_key.hpp"
#include "recovery/archive/past.hpp"
#include "replica/state/fork_notes.hpp"
#include "tests/recovery/log_world.hpp"

#include <boost/test/unit_test.hpp>

#include <map>

namespace weft {
namespace {

constexpr replica_id id_a{1};
constexpr replica_id id_b{2};

// Runs of two origins, in which each change of one builds on the newest of the other.
struct written_runs {
    std::map<replica_id, std::vector<shared_bytes>> runs;

    // Changes that add 1 to a counter, each with the dependencies given.
    void add(replica_id origin, const std::vector<version_vector>& changes) {
        auto& mine = runs[origin];
        auto before = mine.empty() ? run_header{} : *read_run_header(mine.back().view);
        std::uint64_t first = mine.empty() ? 1 : before.end;
        run_encoder encoder;
        for (const version_vector& seen : changes) {
            std::string_view key = origin == id_a ? "of a" : "of b";
            operation op;
            op.path = {&key, 1};
            op.type = {type_kind::counter};
            op.what = action::increment;
            op.amount = 1;
            encoder.begin_change(hlc::at_ms(first + 100), seen.entries());
            encoder.add(op);
            encoder.end_change();
        }
        run_hash last = mine.empty() ? run_hash{} : hash_of(mine.back().view);
        mine.emplace_back(encoder.seal(origin, first, last, {"m", "", {}}, codec::none));
    }

    past::run_source source() const {
        return [this](dot wanted) -> result<std::optional<shared_bytes>> {
            auto found = runs.find(wanted.replica);
            if (found == runs.end()) return std::optional<shared_bytes>();
            for (const shared_bytes& run : found->second) {
                auto header = read_run_header(run.view);
                if (header->first <= wanted.counter && wanted.counter < header->end) return run;
            }
            return std::optional<shared_bytes>();
        };
    }
};

written_runs a_and_b() {
    written_runs out;
    out.add(id_a, {{}, {}});                   // a1, a2
    out.add(id_b, {{{id_a, 2}}, {}});          // b1 knows a2; b2
    out.add(id_a, {{{id_b, 1}}, {{id_b, 2}}}); // a3 knows b1, a4 knows b2
    out.add(id_b, {{{id_a, 4}}});              // b3 knows a4
    return out;
}

std::int64_t count(const past& state, std::string_view key) {
    const object* there = state.objects().find({&key, 1}, {type_kind::counter});
    return there == nullptr ? 0 : there->as<counter_store>().read();
}

} // namespace

BOOST_AUTO_TEST_CASE(changes_come_behind_their_causes) {
    written_runs all = a_and_b();
    past state({});
    REQUIRE_GOOD(state.go_to({{id_a, 4}, {id_b, 3}}, all.source()));
    BOOST_TEST(count(state, "of a") == 4);
    BOOST_TEST(count(state, "of b") == 3);
    BOOST_TEST(state.changes() == 7U);
    state_image image = state.take_image();
    BOOST_CHECK(image.header.vector() == (version_vector{{id_a, 4}, {id_b, 3}}));
    BOOST_CHECK(image.header.origins[0].last == hash_of(all.runs[id_a].back().view));
}

BOOST_AUTO_TEST_CASE(a_state_may_end_inside_a_run_and_go_on) {
    written_runs all = a_and_b();
    past state({});
    REQUIRE_GOOD(state.go_to({{id_a, 3}, {id_b, 1}}, all.source()));
    BOOST_TEST(count(state, "of a") == 3);
    REQUIRE_GOOD(state.go_to({{id_a, 4}, {id_b, 3}}, all.source()));
    BOOST_TEST(count(state, "of a") == 4);
    past other({});
    for (const shared_bytes& run : all.runs[id_a]) REQUIRE_GOOD(other.take(run, {{id_a, 3}}));
    BOOST_TEST(count(other, "of a") == 3);
}

BOOST_AUTO_TEST_CASE(a_moment_that_never_was_is_refused) {
    written_runs all = a_and_b();
    past state({});
    auto refused = state.go_to({{id_a, 4}, {id_b, 1}}, all.source()); // a4 knows b2
    BOOST_REQUIRE(!refused);
    BOOST_CHECK(refused.error().code == errc::invalid_argument);
}

BOOST_AUTO_TEST_CASE(what_is_missing_is_named_and_the_rest_is_built) {
    written_runs all = a_and_b();
    all.runs[id_b].erase(all.runs[id_b].begin());
    past state({});
    auto refused = state.go_to({{id_a, 4}, {id_b, 3}}, all.source());
    BOOST_REQUIRE(!refused);
    BOOST_CHECK(refused.error().code == errc::not_found);
    BOOST_TEST(refused.error().detail.find(to_string(dot{id_b, 1})) != std::string::npos);
    past latest({});
    REQUIRE_GOOD(latest.go_towards({{id_a, 4}, {id_b, 3}}, all.source()));
    BOOST_CHECK(latest.applied() == (version_vector{{id_a, 2}}));
}

// Peers compare that hash with theirs, and take a wrong one for a fork.
BOOST_AUTO_TEST_CASE(a_run_that_is_not_applied_leaves_the_hash_of_the_one_before) {
    written_runs all = a_and_b();
    past stopped({});
    REQUIRE_GOOD(stopped.go_towards({{id_a, 4}}, all.source())); // a3 waits for b1
    BOOST_CHECK(stopped.take_image().header.origins[0].last == hash_of(all.runs[id_a][0].view));
    past inside({});
    REQUIRE_GOOD(inside.go_towards({{id_a, 4}}, all.source()));
    REQUIRE_GOOD(inside.go_to({{id_a, 4}, {id_b, 2}}, all.source()));
    BOOST_CHECK(inside.take_image().header.origins[0].last == hash_of(all.runs[id_a][1].view));
}

BOOST_AUTO_TEST_CASE(a_run_that_a_verdict_names_is_refused) {
    for (bool is_this_run : {true, false}) {
        written_runs all;
        all.add(id_a, {version_vector()});
        catalogue_write verdict = write_of_verdict(
            {id_a, 1, is_this_run ? hash_of(all.runs[id_a][0].view) : run_hash{7}}, 1);
        std::vector<std::string_view> path{forks_key};
        path.insert(path.end(), verdict.fields.begin(), verdict.fields.end());
        run_encoder encoder;
        encoder.begin_change(hlc::at_ms(200), {});
        encoder.add(operation_at(path, type_kind::lww_register, action::write,
                                 verdict.content.value_or(value())));
        encoder.end_change();
        all.runs[id_b].emplace_back(encoder.seal(id_b, 1, {}, {"m", "", {}}, codec::none));
        past state({});
        auto went = state.go_to({{id_a, 1}, {id_b, 1}}, all.source());
        BOOST_TEST(went.has_value() != is_this_run);
        if (!went) BOOST_TEST(went.error().detail.find("a reset made void") != std::string::npos);
    }
}

BOOST_AUTO_TEST_CASE(only_wanted_keys_are_built) {
    written_runs all = a_and_b();
    past state({}, [](std::string_view key) { return key == "of b"; });
    REQUIRE_GOOD(state.go_to({{id_a, 4}, {id_b, 3}}, all.source()));
    BOOST_TEST(count(state, "of a") == 0);
    BOOST_TEST(count(state, "of b") == 3);
}

BOOST_AUTO_TEST_CASE(two_histories_under_one_id_are_noticed) {
    written_runs all = a_and_b();
    past state({});
    REQUIRE_GOOD(state.go_to({{id_a, 2}}, all.source()));
    written_runs fork;
    fork.add(id_a, {{}});
    fork.add(id_a, {{}});
    fork.add(id_a, {{}}); // begins at 3 as the other does, and follows another run
    auto refused = state.go_to({{id_a, 3}}, fork.source());
    BOOST_REQUIRE(!refused);
    BOOST_CHECK(refused.error().code == errc::dot_reused);
}

} // namespace weft
