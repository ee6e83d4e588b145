#include "clock/time_text.hpp"
#include "recovery/archive/archive_reader.hpp"
#include "recovery/archive/revert.hpp"
#include "replica/core.hpp"
#include "tests/run_forger.hpp"
#include "tests/run_judge.hpp"
#include "tests/sanitized.hpp"
#include "tests/sim/archived_world.hpp"
#include "tests/sim/value_world.hpp"
#include "tests/sim/world.hpp"

// What members do with the runs of devices, once these are admitted.
namespace weft::sim {
namespace {

// A member that archives, and a device whose runs the test makes up.
struct forged_story : archived_world {
    forged_story() {
        BOOST_REQUIRE(hub->lww_register("k").set("kept"));
        BOOST_REQUIRE(hub->grow_counter("g").increment(1));
        run_ms(3'000);
        before_ms = hub->wall_ms();
        run_ms(6'000);
    }

    // What was added to `device` arrives as one change.
    void arrives(std::int64_t ahead_ms = 0) {
        auto stamp_ms =
            static_cast<std::uint64_t>(static_cast<std::int64_t>(hub->wall_ms()) + ahead_ms);
        shared_bytes run = device.write(hlc::at_ms(stamp_ms), hub.applied());
        hub->take_bundle(
            encode_bundle({hub.options().cluster, 0, device.who.member, device.id, {}, {}, {run}}),
            [](const result<bundle_outcome>& done) {
                BOOST_TEST(done.has_value(), (done ? "" : done.error().detail));
            });
        wait_until([&] { return hub.applied().at(device.id) == device.next - 1; });
    }
    result<revert_report> revert_all(revert_request request) {
        request.all = true;
        if (request.to.is_latest()) request.to = {time_text(before_ms)};
        std::optional<result<revert_report>> out;
        revert(*hub, request, [&](result<revert_report> done) { out = std::move(done); });
        wait_until([&] { return out.has_value(); });
        return *out;
    }
    [[nodiscard]] bool has_key() { return hub->lww_register("k").get().value().has_value(); }
    [[nodiscard]] version_vector archived_at(std::uint64_t wall_ms) {
        wait_for_archive();
        auto opened = store.environment().open("sim", {});
        return archive_reader::open(**opened)->at_exactly(wall_ms).value().upto;
    }

    host& hub = open_archiving("hub", {});
    tests::run_forger device;
    std::uint64_t before_ms = 0;
};

// Judges the log of a member as if each writer were a device. Gives the number of runs that are admitted.
std::size_t judge_honest_log(host& of) {
    constexpr std::array not_for_devices{admission_rule::bounded_counter, admission_rule::one_area,
                                         admission_rule::reserved_key, admission_rule::removes};
    state_image state;
    std::map<replica_id, std::string> writers;
    std::size_t admitted = 0;
    for (auto log = of.read_log(); bytes& one : log.value().all) {
        const shared_bytes run(std::move(one));
        const run_header header = read_run_header(run.view).value();
        if (header.who) writers[header.origin] = header.who->member;
        admission judged = tests::judge(state, run, writers[header.origin], device_quota().ids);
        auto lacks = [](const broken_rule& broken) {
            return broken.why.code == errc::not_here_yet;
        };
        if (std::ranges::any_of(judged.broken, lacks)) break; // the member has taken a state here
        for (const broken_rule& broken : judged.broken)
            BOOST_TEST(std::ranges::count(not_for_devices, broken.rule) == 1, broken.why.detail);
        admitted += judged.is_admitted() ? 1 : 0;
        if (!apply_run(state, header, run)) break;
    }
    return admitted;
}

template <class World>
std::size_t judge_honest_world(const world_options& options) {
    World one(options);
    one.run();
    std::size_t admitted = 0;
    BOOST_TEST_CONTEXT("./dev sim " << command_line(options)) {
        for (const auto& member : one.members()) admitted += judge_honest_log(*member);
    }
    return admitted;
}

} // namespace

BOOST_AUTO_TEST_SUITE(admitted_runs)

BOOST_AUTO_TEST_CASE(honest_runs_are_refused_only_for_what_devices_may_not_do) {
    const std::uint64_t step =
        tests::in_parts && std::getenv("WEFT_ALL_WORLDS") == nullptr ? 33 : 1;
    std::size_t admitted = 0;
    for (std::uint64_t seed = 1 + tests::this_turn() % step; seed <= 100; seed += step) {
        admitted += seed % 3 == 0
                        ? judge_honest_world<value_world>({.seed = seed, .values = true})
                        : judge_honest_world<world>({.seed = seed, .conflicts = seed % 3 == 1});
    }
    BOOST_TEST(admitted > 100U, admitted << " runs are admitted");
}

BOOST_AUTO_TEST_CASE(a_backdated_delete_is_dated_by_its_arrival) {
    forged_story s;
    const std::uint64_t came_ms = s.hub->wall_ms();
    s.device.add({"k"}, type_kind::lww_register, action::remove);
    s.arrives(-3'600'000);
    BOOST_REQUIRE(!s.has_key());
    BOOST_TEST(s.archived_at(s.before_ms).at(s.device.id) == 0U);
    BOOST_TEST(s.archived_at(came_ms + 1'200).at(s.device.id) == 1U);
    revert_report plan = s.revert_all({.dry_run = true}).value();
    BOOST_TEST(plan.deeds.at(0).member == "device/tab7");
    BOOST_TEST(
        (plan.deeds.at(0).first_ms >= came_ms && plan.deeds.at(0).first_ms < came_ms + 1'200));
    BOOST_TEST(s.revert_all({}).value().keys == 1U);
    BOOST_TEST(s.has_key());
}

BOOST_AUTO_TEST_CASE(a_moment_has_the_changes_of_devices_on_which_its_other_changes_build) {
    forged_story s;
    add_to(s.hub, "n"); // no other mark comes for a second
    s.run_ms(100);
    s.device.add({"k"}, type_kind::lww_register, action::remove);
    s.arrives(3'600'000);
    add_to(s.hub, "n");
    s.run_ms(10);
    const std::uint64_t moment_ms = s.hub->wall_ms();
    const version_vector then = s.hub.applied();
    s.run_ms(10);
    add_to(s.hub, "n");
    BOOST_TEST(to_string(s.archived_at(moment_ms)) == to_string(then));
    std::string exactly = to_string(hlc::at_ms(moment_ms));
    exactly.resize(exactly.find('+'));
    BOOST_TEST(s.revert_all({.to = {exactly}, .dry_run = true}).value().to == to_string(then));
}

BOOST_AUTO_TEST_CASE(a_stamp_of_a_device_moves_no_clock) {
    forged_story s;
    auto is_on_time = [](host& one) {
        return one->transact([](transaction& t) { (void)t.counter("n").increment(); })
                   ->stamp()
                   .ms() <= one->wall_ms();
    };
    s.device.add({"late"}, type_kind::lww_register, action::write, 1);
    s.arrives(limits::clock_drift_ms_max - 1'000);
    BOOST_TEST(is_on_time(s.hub));
    s.device.add({"later"}, type_kind::lww_register, action::write, 1);
    s.arrives(86'400'000);
    const replica_id id = s.hub->id();
    BOOST_REQUIRE(s.hub.stop());
    s.start(s.hub);
    BOOST_TEST(is_on_time(s.hub), "after a replay");
    BOOST_TEST(s.hub->id() == id);
    BOOST_TEST(!reported(s.hub, "clock.ahead"));

    s.wait_for_archive();
    auto opened = s.store.environment().open("sim", {});
    auto archive = archive_reader::open(**opened);
    auto built = rebuild(*archive, find_moment(*archive, {}, s.hub->wall_ms()).value(), true);
    BOOST_TEST(built.value().image.header.newest.ms() <= s.hub->wall_ms(), "of a restored state");
}

BOOST_AUTO_TEST_CASE(a_revert_can_skip_what_only_grows) {
    forged_story s;
    s.device.add({"k"}, type_kind::lww_register, action::remove);
    s.device.add({"g"}, type_kind::grow_counter, action::increment).amount = 1;
    s.arrives();
    BOOST_TEST(s.revert_all({}).error().detail.find("grow_counter 'g'; --skip") !=
               std::string::npos);
    BOOST_TEST(s.revert_all({.dry_run = true, .skip = true}).value().skipped == 1U);
    BOOST_TEST(!s.has_key());
    BOOST_TEST(s.revert_all({.skip = true}).value().skipped_objects ==
               std::vector<std::string>{"grow_counter 'g'"});
    BOOST_TEST(s.has_key());
    BOOST_TEST(s.hub->grow_counter("g").read().value() == 2);
}

BOOST_AUTO_TEST_CASE(a_revert_can_skip_a_step_that_fails_and_makes_the_others_once) {
    forged_story s;
    auto counter_in_map = [&](const char* name) { return s.hub->map("m").counter(name); };
    for (const char* name : {"a", "z"}) BOOST_REQUIRE(counter_in_map(name).increment(1));
    BOOST_REQUIRE(counter_in_map("full").increment(INT64_MAX));
    s.run_ms(2'000);
    s.before_ms = s.hub->wall_ms();
    s.run_ms(2'000);
    s.device.add({"k"}, type_kind::lww_register, action::remove);
    for (const char* name : {"a", "full", "z"})
        s.device.add({"m", name}, type_kind::counter, action::increment).amount = -5;
    s.arrives();
    BOOST_TEST(s.revert_all({}).error().detail.find("overflow 64 bits; --skip") !=
               std::string::npos);
    revert_report done = s.revert_all({.skip = true}).value();
    BOOST_TEST(done.skipped == 1U);
    BOOST_TEST(done.skipped_objects.at(0).starts_with("counter 'm' field 'full' ("));
    BOOST_TEST((s.has_key() && counter_in_map("a").read() == 1 && counter_in_map("z").read() == 1));
}

BOOST_AUTO_TEST_CASE(a_map_with_more_counters_than_one_change_can_reset_goes_back) {
    forged_story s;
    const std::string long_name(1'000, 'x'); // so 8,000 resets are over the bytes of a change
    for (int i = 1; i <= 8'000; ++i) {
        s.device.add({"m", std::to_string(i) + long_name}, type_kind::counter, action::increment)
            .amount = 1;
        if (i % 2'000 == 0) s.arrives();
    }
    BOOST_TEST(s.revert_all({}).value().going == 1U);
    BOOST_TEST(s.hub->status()->objects == 2U);
}

BOOST_AUTO_TEST_SUITE_END()

} // namespace weft::sim
