// Calls that block in a simulation, and what else an application's own tests need.
#include "replica/api/area_move.hpp"
#include "tests/records/members.hpp"

namespace weft::records {
namespace {

struct blocking_pair {
    explicit blocking_pair(std::uint64_t seed = 1, bool blocks = true)
        : world({.seed = seed, .blocking_calls = blocks}) {
        a.start().value();
        b.start().value();
        world.run_ms(3'000);
    }
    [[nodiscard]] result<void> catch_up() const {
        return b->wait_for_peer("a", peer_wait::until_it_gave_all, 2'000);
    }

    sim::simulation world;
    sim::host& a = world.add({.name = "a"});
    sim::host& b = world.add({.name = "b", .join = {"sim:a"}});
};

// Ten seconds of a line with 20 KB/s.
void write_backlog(sim::simulation& world, sim::host& writer) {
    std::string noise(200'000, ' ');
    for (char& one : noise) one = static_cast<char>(world.random().between('!', '~'));
    writer->area("a").lww_register("backlog").set(noise).value();
}

struct listed_inside {
    std::string name;
    std::vector<listed_inside> parts = {};

    static constexpr auto weft_fields = std::tuple(field("name", &listed_inside::name).as_key(),
                                                   field("parts", &listed_inside::parts));
};

} // namespace

BOOST_AUTO_TEST_SUITE(blocking_in_a_simulation)

BOOST_AUTO_TEST_CASE(each_acknowledged_write_survives_and_a_seed_gives_one_run) {
    auto run = [](std::uint64_t seed) {
        blocking_pair two(seed);
        two.b.options().ack = ack_level::disk();
        random_generator dice(seed);
        std::int64_t acknowledged = 0;
        for (int round = 0; round < 8; ++round) {
            two.b.kill(true);
            two.b.start().value();
            BOOST_REQUIRE_EQUAL(two.b->counter("n").read().value(), acknowledged);
            dice.chance(0.5) ? two.world.isolate(two.b) : two.world.heal();
            for (auto left = dice.below(4); left > 0; --left, ++acknowledged)
                two.b->counter("n").increment().value();
        }
        two.world.heal();
        two.b->wait_until_uploaded(120'000).value();
        BOOST_TEST(two.a->counter("n").read().value() == acknowledged);
        return two.world.trace_hash();
    };
    for (std::uint64_t seed = 1; seed <= 5; ++seed) {
        const std::uint64_t hash = run(seed);
        BOOST_TEST(run(seed) == hash);
    }
}

BOOST_AUTO_TEST_CASE(a_timeout_passes_in_virtual_time) {
    blocking_pair two;
    two.world.isolate(two.b);
    const std::int64_t begun_ms = two.world.now_ms();
    BOOST_TEST((two.catch_up().error().code == errc::timed_out));
    BOOST_TEST((two.world.now_ms() - begun_ms) / 1'000 == 2);
}

BOOST_AUTO_TEST_CASE(a_fast_writer_waits_for_the_log) {
    const blocking_pair two;
    for (int i = 0; i < 30; ++i)
        BOOST_REQUIRE(two.a->lww_register("k").set(std::string(500'000, 'x')));
}

BOOST_AUTO_TEST_CASE(a_move_if_synced_takes_each_earlier_edit_along_or_is_refused) {
    for (const auto line : {line_kind::unmetered, line_kind::metered}) {
        sim::simulation world({.blocking_calls = true});
        sim::host& hub = world.add({.name = "hub", .listen_devices = {"sim:hub"}});
        hub.start().value();
        replica_options options;
        options.line = line;
        options.invitation =
            hub->add_device("tab", {.grants = {.write = {"a"}}}).value().invitation;
        BOOST_TEST(world.add(options).name() == "tab");
        sim::host& tab = world.add(options);
        BOOST_TEST(tab.name() == "tab-2");
        tab.start().value();
        replica from = hub->area("a");
        for (int round = 0; round < 30; ++round) {
            const std::string key = "job:" + std::to_string(round);
            tab->area("a").remove_wins_map(key).put({{"state", "open"}}).value();
            tab->wait_until_uploaded(600'000).value();
            world.run_ms(20);
            if (round % 2 == 0) world.isolate(tab);
            tab->area("a").remove_wins_map(key).put("state", "done").value();
            world.run_ms(world.random().between(0, round % 3 == 0 ? 5 : 4'000));
            auto moves = [&] {
                return move_to_area(from, {.to = "b", .key = key, .if_synced = true})
                           .value()
                           .keys == 1;
            };
            if (!moves()) {
                world.heal();
                BOOST_REQUIRE(world.run_until(moves, 600'000));
            }
            BOOST_TEST(hub->area("b").map(key).get<std::string>("state").value().value() == "done",
                       key);
        }
    }
}

// The writer is a device, a partial or a full member. Its edit is behind a backlog, or its link is dead.
BOOST_AUTO_TEST_CASE(a_guarded_move_waits_for_each_kind_of_writer) {
    for (std::uint64_t seed = 0; seed < 24; ++seed) {
        const bool expires = seed / 3 % 2 == 0;
        sim::simulation world({.seed = seed + 1, .blocking_calls = true});
        sim::host& hub =
            world.add({.name = "hub", .listen = {"sim:hub"}, .listen_devices = {"sim:door"}});
        hub.start().value();
        replica from = hub->area("a");
        replica_options options;
        options.line = seed / 6 % 2 == 0 ? line_kind::metered : line_kind::unmetered;
        options.rate_bytes_per_s = 20'000;
        if (seed % 3 == 0) {
            options.invitation =
                hub->add_device("tab", {.grants = {.write = {"a"}}}).value().invitation;
        } else {
            options.name = "van";
            options.join = {"sim:hub"};
            if (seed % 3 == 1) options.hold = std::vector<std::string>{"a"};
        }
        from.remove_wins_map("job").put({{"state", "open"}}).value();
        if (expires) from.untyped("job").expire_at(std::int64_t{1} << 42U).value();
        sim::host& writer = world.add(options);
        writer.start().value();
        writer->area("a").counter("visits").increment().value();
        world.run_ms(world.random().between(10'000, 60'000));

        if (seed / 12 == 0) world.isolate(writer);
        write_backlog(world, writer);
        writer->area("a").remove_wins_map("job").put("state", "done").value();
        world.run_ms(20);
        auto moves = [&] {
            return move_to_area(from, {.to = "b", .key = "job", .if_synced = !expires})
                       .value()
                       .keys == 1;
        };
        for (int tries = 0; tries < 1'000 && !moves(); ++tries) {
            world.heal();
            world.run_ms(300);
        }
        BOOST_TEST(hub->area("b").map("job").get<std::string>("state").value().value_or("") ==
                       "done",
                   "seed " << seed);
    }
}

BOOST_AUTO_TEST_CASE(a_guarded_move_does_not_wait_for_the_backlog_of_another_area) {
    blocking_pair two;
    two.b.kill(false);
    two.b.options().rate_bytes_per_s = 20'000;
    two.b.start().value();
    two.a->counter("n").increment().value();
    two.world.run_ms(5'000);
    write_backlog(two.world, two.b);
    two.world.run_ms(500);
    BOOST_TEST(move_to_area(*two.a, {.to = "b", .key = "n", .if_synced = true}).value().keys == 1U);
}

BOOST_AUTO_TEST_CASE(a_call_is_refused_where_time_cannot_pass) {
    BOOST_TEST((blocking_pair(1, false).catch_up().error().code == errc::invalid_argument));

    blocking_pair two;
    int refused = 0;
    auto wait = [&](auto&&...) {
        const auto done = two.catch_up();
        refused += !done && done.error().code == errc::invalid_argument ? 1 : 0;
    };
    two.a->transact(wait).value();
    two.a->area("x").transact(wait).value();
    two.b.pause();
    wait();
    two.b.resume();
    const scoped_subscription watching(*two.a, two.a->subscribe_key("n", wait));
    two.a->counter("n").increment().value();
    two.catch_up().value();
    BOOST_TEST(refused == 4);
    BOOST_TEST(!two.a->while_primary([](std::uint64_t, const std::stop_token&) {}).has_value());
}

BOOST_AUTO_TEST_CASE(a_struct_that_lists_its_own_fields_is_followed_from_an_empty_list) {
    blocking_pair two;
    std::vector<std::string> shown;
    const auto following =
        two.b->documents<listed_inside>("p:").live().on_items([&](const auto& rows) {
            shown.push_back(rows.empty() ? "none" : rows[0].content.parts.at(0).name);
        });
    two.world.run_ms(100);
    two.a->documents<listed_inside>("p:").put("p:1", {"pump", {{"seal"}}}).value();
    two.world.run_ms(100);
    two.a->remove("p:1").value();
    two.world.run_ms(100);
    BOOST_TEST(shown == (std::vector<std::string>{"none", "seal", "none"}));
}

BOOST_AUTO_TEST_SUITE_END()

} // namespace weft::records
