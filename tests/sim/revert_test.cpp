#include "recovery/archive/revert.hpp"
#include "recovery/archive/revert_record.hpp"
#include "replica/core.hpp"
#include "tests/sim/archived_world.hpp"

#include <boost/test/data/monomorphic.hpp>
#include <boost/test/data/test_case.hpp>

#include <regex>

// Data that goes back to a moment, while others write.
using namespace weft;
using namespace weft::sim;

namespace {

constexpr auto revert_seeds = [] {
    std::array<std::uint64_t, 30> out{};
    for (std::size_t i = 0; i < out.size(); ++i) out[i] = i + 1;
    return out;
}();

struct reverting : archived_world {
    using archived_world::archived_world;

    std::uint64_t now_at(host& where) { return where->wall_ms(); }

    std::optional<result<revert_report>> answer;
    void begin(host& where, const revert_request& request) {
        answer.reset();
        weft::revert(*where, request,
                     [this](result<revert_report> done) { answer = std::move(done); });
        run_ms(5); // from here on it runs
    }
    void expect_end(const std::function<bool()>& ended) {
        if (run_until(ended, 30'000)) return;
        std::string said;
        for (const auto& one : all()) {
            for (const log_event& e : one->events())
                said += "\n" + one->name() + " " + e.what + " " + e.text;
        }
        BOOST_FAIL("the revert does not end" << said);
    }
    revert_report expect_done() {
        expect_end([this] { return answer.has_value(); });
        BOOST_REQUIRE_MESSAGE(answer->has_value(), (*answer ? "" : to_string(answer->error())));
        return **answer;
    }
};

std::string at(std::uint64_t unix_ms) {
    std::string stamp = to_string(hlc::at_ms(unix_ms));
    return stamp.substr(0, stamp.find('+'));
}

// What users read, without who wrote it when.
readings read_by_users(const host& where) {
    readings out =
        of_users(driver_of(*where).with_core([](core& c) { return read_all(c.state()); }));
    static const std::regex writes(R"([0-9a-f]{16}:\d+( \S+Z\+\d+)?)");
    for (auto& [name, content] : out) content = std::regex_replace(content, writes, "");
    return out;
}

} // namespace

BOOST_AUTO_TEST_SUITE(simulated_revert)

// Random data of all types that can go back.
BOOST_DATA_TEST_CASE(everything_looks_as_it_did, revert_seeds, seed) {
    reverting world(seed);
    random_generator random(seed);
    std::vector<std::string> names{"a", "b"};
    host& a = world.open("a", names);
    host& b = world.open("b", names);
    auto write = [&](int changes) {
        for (int i = 0; i < changes; ++i) {
            host& where = random.chance(0.5) ? a : b;
            std::string key = "k" + std::to_string(random.below(12));
            auto done = where->transact([&](transaction& t) {
                switch (random.below(9)) {
                    case 0: (void)t.counter(key).increment(random.between(-5, 9)); break;
                    case 1:
                        (void)t.lww_register<std::string>(key).set("v" + std::to_string(i));
                        break;
                    case 2:
                        (void)t.set<std::string>(key).add("e" + std::to_string(random.below(6)));
                        break;
                    case 3:
                        (void)t.set<std::string>(key).remove_element(
                            "e" + std::to_string(random.below(6)));
                        break;
                    case 4:
                        (void)(random.chance(0.5) ? t.flag(key).enable() : t.flag(key).disable());
                        break;
                    case 5:
                        (void)t.map(key)
                            .lww_register<std::string>("f" + std::to_string(random.below(4)))
                            .set("w" + std::to_string(i));
                        break;
                    case 6: (void)t.map(key).counter("n").increment(1); break;
                    case 7: (void)t.map(key).remove(); break;
                    default: (void)t.lww_register<std::string>(key).remove(); break;
                }
            });
            (void)done; // who removes what is not there is refused
            world.run_ms(random.between(1, 30));
        }
    };
    write(80);
    world.expect_equal();
    world.run_ms(1'500);
    readings then = read_by_users(a);
    std::uint64_t moment = world.now_at(a);
    world.run_ms(1'500);
    write(80);
    world.expect_equal();
    bool offline = random.chance(0.5); // one who is away undoes nothing when it comes back
    if (offline) b.kill(false);
    world.begin(a, {.all = true, .to = {at(moment)}, .force = offline});
    (void)world.expect_done();
    if (offline) story::start(b);
    world.expect_equal();
    std::string differs = difference(then, read_by_users(a));
    BOOST_TEST(differs.empty(), differs);
    world.begin(a, {.all = true, .to = {at(moment)}, .dry_run = true});
    BOOST_TEST(world.expect_done().keys == 0U);
    world.expect_sound();
}

BOOST_AUTO_TEST_CASE(what_is_written_meanwhile_stays) {
    reverting world;
    host& a = world.open("a", {"b"});
    host& b = world.open("b", {"a"});
    for (int i = 0; i < 3'000; ++i) {
        auto done = a->transact([&](transaction& t) {
            (void)t.lww_register<std::int64_t>("r" + std::to_string(i)).set(1);
            (void)t.counter("c" + std::to_string(i)).increment(10);
        });
        BOOST_REQUIRE(done.has_value());
        if (i % 100 == 0) world.run_ms(1);
    }
    world.expect_equal();
    world.run_ms(1'500);
    std::uint64_t moment = world.now_at(a);
    world.run_ms(1'500);
    for (int i = 0; i < 3'000; ++i) {
        auto done = b->transact([&](transaction& t) {
            (void)t.lww_register<std::int64_t>("r" + std::to_string(i)).set(2);
            (void)t.counter("c" + std::to_string(i)).increment(100);
        });
        BOOST_REQUIRE(done.has_value());
    }
    world.expect_equal();
    world.begin(a, {.all = true, .to = {at(moment)}});
    int written = 0;
    while (!world.answer) {
        int i = (written++ * 37) % 3'000;
        auto done = a->transact([&](transaction& t) {
            (void)t.lww_register<std::int64_t>("r" + std::to_string(i)).set(3);
            (void)t.counter("c" + std::to_string(i)).increment(1'000);
        });
        BOOST_REQUIRE(done.has_value());
        world.run_ms(1);
    }
    (void)world.expect_done();
    world.expect_equal();
    BOOST_TEST(written > 3);
    for (int i = 0; i < 3'000; ++i) {
        int times = 0; // it was written since the revert began
        for (int n = 0; n < written; ++n) times += (n * 37) % 3'000 == i ? 1 : 0;
        std::int64_t value = *a->lww_register<std::int64_t>("r" + std::to_string(i)).get().value();
        BOOST_TEST(value == (times > 0 ? 3 : 1));
        BOOST_TEST(count_of(a, "c" + std::to_string(i)) == 10 + 1'000 * times);
    }
}

// A process that dies on the way goes on where it stopped, and does nothing twice.
BOOST_AUTO_TEST_CASE(an_interrupted_revert_goes_on) {
    int went_on = 0;
    for (int die_after = 0; die_after < 24; ++die_after) {
        reverting world;
        host& a = world.open("a", {"b"});
        host& b = world.open("b", {"a"});
        for (int i = 0; i < 2'000; ++i) {
            auto done = a->transact(
                [&](transaction& t) { (void)t.counter("c" + std::to_string(i)).increment(10); });
            BOOST_REQUIRE(done.has_value());
        }
        world.expect_equal();
        world.run_ms(1'500);
        std::uint64_t moment = world.now_at(a);
        world.run_ms(1'500);
        for (int i = 0; i < 2'000; ++i) {
            auto done = a->transact(
                [&](transaction& t) { (void)t.counter("c" + std::to_string(i)).increment(1); });
            BOOST_REQUIRE(done.has_value());
        }
        world.expect_equal();
        revert_request request{.all = true, .to = {at(moment)}};
        weft::revert(*a, request, [](const result<revert_report>&) {});
        while (count_of(a, "c0") == 11) world.timeline().run_one();
        for (int i = 0; i < die_after; ++i) world.timeline().run_one();
        a.kill(false);
        BOOST_REQUIRE(b->counter("c0").increment(5)); // meanwhile
        story::start(a);
        bool goes_on = driver_of(*a).with_core(
            [](core& c) { return read_revert_record(c.state()).has_value(); });
        went_on += goes_on ? 1 : 0;
        if (goes_on) {
            world.expect_end([&] { return reported(a, "revert.done"); });
        } else if (count_of(a, "c0") == 11) { // it died before anything of it was in the log
            world.begin(a, request);
            (void)world.expect_done();
        }
        world.expect_equal();
        for (int i = 0; i < 2'000; ++i)
            BOOST_TEST(count_of(a, "c" + std::to_string(i)) == (i == 0 ? 15 : 10));
    }
    BOOST_TEST(went_on > 3);
}

BOOST_AUTO_TEST_CASE(types_that_cannot_go_back_are_named_and_nothing_is_written) {
    reverting world;
    host& a = world.open("a", {});
    add_to(a, "visits", 1);
    BOOST_REQUIRE(a->grow_counter("ever").increment(1));
    BOOST_REQUIRE(a->bounded_counter("stock").create_at_least(0, 5));
    world.run_ms(1'500);
    std::uint64_t moment = world.now_at(a);
    world.run_ms(1'500);
    add_to(a, "visits", 1);
    BOOST_REQUIRE(a->grow_counter("ever").increment(1));
    BOOST_REQUIRE(a->bounded_counter("stock").increment(5));
    world.begin(a, {.all = true, .to = {at(moment)}});
    world.wait_until([&] { return world.answer.has_value(); });
    BOOST_REQUIRE(!*world.answer);
    for (const char* name : {"ever", "stock"})
        BOOST_TEST(world.answer->error().detail.find(name) != std::string::npos);
    BOOST_TEST(count_of(a, "visits") == 2);
    world.begin(a, {.keys = {"visits"}, .to = {at(moment)}});
    BOOST_TEST(world.expect_done().keys == 1U);
    BOOST_TEST(count_of(a, "visits") == 1);
}

// What others had written by then belongs to that moment, also if it came later.
BOOST_AUTO_TEST_CASE(changes_that_came_late_belong_to_their_time) {
    reverting world;
    host& a = world.open("a", {"b"});
    host& b = world.open("b", {"a"});
    add_to(a, "n", 1);
    world.expect_equal();
    world.cut("a", "b");
    world.run_ms(1'500);
    add_to(b, "n", 10);
    world.run_ms(1'500);
    std::uint64_t moment = world.now_at(a);
    world.run_ms(1'500);
    add_to(b, "n", 100);
    world.network().heal_all();
    world.expect_equal();
    world.begin(a, {.all = true, .to = {at(moment)}});
    (void)world.expect_done();
    world.expect_equal();
    BOOST_TEST(count_of(b, "n") == 11);
}

BOOST_AUTO_TEST_CASE(one_runs_at_a_time_in_a_cluster) {
    reverting world;
    host& a = world.open("a", {"b"});
    host& b = world.open("b", {"a"});
    for (int i = 0; i < 2'000; ++i) add_to(a, "c" + std::to_string(i), 10);
    world.run_ms(1'500);
    revert_request request{.all = true, .to = {at(world.now_at(a))}};
    world.run_ms(1'500);
    for (int i = 0; i < 2'000; ++i) add_to(a, "c" + std::to_string(i), 1);
    world.expect_equal();
    world.begin(a, request);
    world.wait_until([&] { return count_of(b, "c0") == 10; });
    BOOST_TEST(count_of(b, "c999") == 11);
    a.kill(false);
    world.begin(b, request);
    world.wait_until([&] { return world.answer.has_value(); });
    BOOST_REQUIRE(!*world.answer);
    BOOST_TEST(world.answer->error().detail.find("'a'") != std::string::npos);
    BOOST_REQUIRE(forget_revert(*b));
    BOOST_TEST(!forget_revert(*b));
    request.force = true;
    world.begin(b, request);
    (void)world.expect_done();
    story::start(a); // it learns that its own was forgotten
    world.run_ms(5'000);
    world.expect_equal();
    BOOST_TEST(!driver_of(*b).with_core([](core& c) { return read_revert_record(c.state()); }));
}

// The past is in the archive where the log does not reach back so far.
BOOST_AUTO_TEST_CASE(the_archive_knows_what_the_log_has_not_any_more) {
    reverting world;
    host& a = world.add("a", {});
    a.set_archive(world.store.environment());
    a.options().archive = {.url = "sim", .interval_ms = 200};
    a.options().snapshot_log_bytes = 4'000;
    a.options().log_segment_bytes = 1'000;
    a.options().log_bytes_max = 10'000;
    story::start(a);
    BOOST_REQUIRE(a->lww_register<std::string>("k").set("first"));
    world.run_ms(1'500);
    std::uint64_t moment = world.now_at(a);
    world.run_ms(1'500);
    for (int i = 0; i < 200; ++i) {
        BOOST_REQUIRE(
            a->lww_register<std::string>("k").set(std::string(200, 'x') + std::to_string(i)));
        world.run_ms(50);
    }
    world.wait_for_archive();
    BOOST_TEST(a->status()->log_first > 1U);
    world.begin(a, {.keys = {"k"}, .to = {at(moment)}});
    (void)world.expect_done();
    BOOST_TEST(*a->lww_register<std::string>("k").get().value() == "first");
}

// A mass deletion is undone, and what others wrote since stays. Nothing comes back twice, however it is asked
// for.
BOOST_AUTO_TEST_CASE(what_was_deleted_comes_back_once) {
    reverting world;
    host& a = world.open("a", {"b"});
    host& b = world.open("b", {"a"});
    auto done = a->transact([](transaction& t) {
        for (int i = 0; i < 1'000; ++i) {
            (void)t.counter("c" + std::to_string(i)).increment(10);
            (void)t.map("m" + std::to_string(i)).lww_register<std::string>("f").set("old");
        }
    });
    BOOST_REQUIRE(done.has_value());
    world.expect_equal();
    world.run_ms(1'500);
    std::uint64_t moment = world.now_at(a);
    world.run_ms(1'500);
    auto deleted = b->transact([](transaction& t) {
        for (int i = 0; i < 1'000; i += 2) {
            (void)t.counter("c" + std::to_string(i)).remove();
            (void)t.map("m" + std::to_string(i)).remove();
        }
    });
    BOOST_REQUIRE(deleted.has_value());
    for (int i = 0; i < 1'000; i += 5) {
        add_to(b, "c" + std::to_string(i), 1);
        BOOST_REQUIRE(
            b->map("m" + std::to_string(i)).lww_register<std::string>("g").set("new").has_value());
    }
    BOOST_REQUIRE(b->lww_register<std::string>("later").set("new"));
    world.expect_equal();
    auto revert = [&](host& where, const revert_request& asked, std::uint64_t keys) {
        world.begin(where, asked);
        BOOST_TEST(world.expect_done().keys == keys);
        world.expect_equal();
        for (int i = 0; i < 1'000; ++i) {
            BOOST_TEST(count_of(a, "c" + std::to_string(i)) == (i % 5 == 0 ? 11 : 10));
            auto map = a->map("m" + std::to_string(i));
            BOOST_TEST(*map.lww_register<std::string>("f").get().value() == "old");
            BOOST_TEST(map.lww_register<std::string>("g").get()->has_value() == (i % 5 == 0));
        }
        BOOST_TEST(*a->lww_register<std::string>("later").get().value() == "new");
    };
    revert(a, {.all = true, .to = {at(moment)}, .deleted = true}, 1'000);
    revert(b, {.all = true, .to = {at(moment)}, .deleted = true}, 0);
    revert(a, {.change = to_string(deleted->id())}, 0);
}

// A service goes on with INCR after a wrong FLUSHDB.
BOOST_AUTO_TEST_CASE(deleted_numbers_come_back_below_later_increments) {
    for (bool by_change : {true, false}) {
        reverting world;
        host& a = world.open("a", {"b"});
        host& b = world.open("b", {"a"});
        world.run_ms(3'000); // until each knows what the other can read
        auto number = [&](std::string_view key) { return a->lww_register<std::int64_t>(key); };
        BOOST_REQUIRE(number("set").set(10) && number("replaced").set(10));
        BOOST_REQUIRE(number("summed").increment(10) && a->sorted_set("best").set("ann", 10));
        world.expect_equal();
        world.run_ms(1'500);
        std::uint64_t moment = world.now_at(a);
        world.run_ms(1'500);
        auto deleted = b->transact([](transaction& t) {
            for (const char* key : {"set", "replaced", "summed"})
                (void)t.lww_register(key).remove();
            (void)t.sorted_set("best").remove();
        });
        BOOST_REQUIRE(deleted.has_value());
        world.expect_equal();
        BOOST_REQUIRE(number("set").increment(1) && number("replaced").set(1));
        BOOST_REQUIRE(number("summed").increment(1) && a->sorted_set("best").increment("ann", 1));
        const revert_request of_change{.change = to_string(deleted->id())};
        const revert_request of_deleted{.all = true, .to = {at(moment)}, .deleted = true};
        for (int time = 0; time < 2; ++time) {
            world.expect_equal();
            world.begin(a, by_change ? of_change : of_deleted);
            (void)world.expect_done();
            BOOST_TEST(*number("set").get().value() == 11);
            BOOST_TEST(*number("summed").get().value() == 11);
            BOOST_TEST(*number("replaced").get().value() == 1);
            BOOST_TEST(*a->sorted_set("best").score("ann").value() == 11);
        }
    }
}

BOOST_AUTO_TEST_CASE(increments_that_survived_a_deletion_do_not_come_back_again) {
    reverting world;
    host& a = world.open("a", {"b"});
    host& b = world.open("b", {"a"});
    world.run_ms(3'000); // until each knows what the other can read
    auto add = [&](std::int64_t by) {
        BOOST_REQUIRE(a->counter("c").increment(by) && a->lww_register("r").increment(by));
    };
    add(10);
    world.expect_equal();
    BOOST_REQUIRE(a->pause_peer("b").has_value());
    add(5);
    world.run_ms(1'500);
    std::uint64_t moment = world.now_at(a);
    world.run_ms(1'500);
    BOOST_REQUIRE(b->remove("c") && b->remove("r") && a->resume_peer("b"));
    add(1);
    world.expect_equal();
    BOOST_TEST(count_of(a, "c") == 6);
    world.begin(a, {.all = true, .to = {at(moment)}, .deleted = true});
    (void)world.expect_done();
    BOOST_TEST(count_of(a, "c") == 16);
    BOOST_TEST(*a->lww_register<std::int64_t>("r").get().value() == 16);
}

BOOST_AUTO_TEST_CASE(a_key_that_was_begun_anew_does_not_get_its_old_expiry) {
    reverting world;
    host& a = world.open("a", {"b"});
    (void)world.open("b", {"a"});
    world.run_ms(3'000); // until each knows what the other can read
    for (auto [key, seconds] : {std::pair{"past", 5}, {"coming", 60}}) {
        BOOST_REQUIRE(a->counter(key).increment(10).has_value());
        BOOST_REQUIRE(a->counter(key).expire_after(std::chrono::seconds(seconds)).has_value());
    }
    world.run_ms(1'500);
    std::uint64_t moment = world.now_at(a);
    world.run_ms(1'500);
    for (const char* key : {"past", "coming"})
        BOOST_REQUIRE(a->remove(key) && a->counter(key).increment(1));
    world.run_ms(5'000);
    world.begin(a, {.all = true, .to = {at(moment)}, .deleted = true});
    (void)world.expect_done();
    world.run_ms(60'000);
    BOOST_TEST(count_of(a, "past") == 1);
    BOOST_TEST(count_of(a, "coming") == 11);
}

BOOST_AUTO_TEST_CASE(one_change_is_undone_once_and_later_ones_stay) {
    reverting world;
    host& a = world.open("a", {"b"});
    host& b = world.open("b", {"a"});
    std::vector<std::string> changes;
    for (int by : {1, 10, 100, 1'000}) {
        auto done = (by % 100 == 0 ? a : b)->transact([by](transaction& t) {
            (void)t.counter("n").increment(by);
            (void)t.set<std::int64_t>("all").add(by);
        });
        BOOST_REQUIRE(done.has_value());
        changes.push_back(to_string(done->id()));
        world.expect_equal();
    }
    for (auto [change, left] :
         {std::pair(std::size_t{1}, 1'101), {1, 1'101}, {3, 101}, {1, 101}, {0, 100}}) {
        world.begin(a, {.change = changes.at(change)});
        (void)world.expect_done();
        world.expect_equal();
        BOOST_TEST(count_of(b, "n") == left);
    }
    BOOST_TEST(b->set<std::int64_t>("all").contains(100).value());
    BOOST_TEST(b->set<std::int64_t>("all").size().value() == 1U);
}

BOOST_AUTO_TEST_SUITE_END()
