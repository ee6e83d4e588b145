#include "replica/api/compact.hpp"
#include "tests/sanitized.hpp"
#include "tests/sim/crash_images.hpp"
#include "tests/sim/story.hpp"

// A write with the default level appends and syncs on the caller's thread, while the loop goes on.
namespace weft::sim {
namespace {

struct blocking_writer : story {
    blocking_writer() : story({.latency_us_min = 200, .latency_us_max = 2'000}, true) {
        start(till);
        start(office);
        till.set_sync_ms(0, 5);
        run_ms(3'000);
    }
    static std::int64_t read(host& at, std::string_view area, std::string_view counter) {
        return at->area(area).counter(counter).read().value_or(-1);
    }

    host& till = add("till", {"office"});
    host& office = add("office", {});
};

// What has returned, and what was begun.
struct counted_writes {
    std::int64_t returned = 0;
    std::int64_t begun = 0;

    void write(const std::function<bool()>& one) {
        ++begun;
        BOOST_REQUIRE(one());
        ++returned;
    }
    [[nodiscard]] bool allows(std::int64_t count) const {
        return count >= returned && count <= begun;
    }
};

} // namespace

BOOST_FIXTURE_TEST_SUITE(syncs_of_callers, blocking_writer)

BOOST_AUTO_TEST_CASE(each_crash_image_has_all_writes_that_have_returned) {
    counted_writes single;
    counted_writes joint;
    std::size_t changes_by_caller = 0;
    std::size_t wrong = 0;
    crash_images images{random_generator(seeds::unit), 4};
    auto check = [&](std::unique_ptr<sim_directory> image) {
        if (tests::in_parts && images.given() % 8 != 0) return;
        cluster aside({.seed = seeds::unit + 1});
        host& opened = aside.add("till", {});
        opened.replace_directory(std::move(image));
        const bool is_right = opened.start() && single.allows(read(opened, "", "single")) &&
                              joint.allows(read(opened, "", "joint")) &&
                              read(opened, "site", "joint") == read(opened, "", "joint");
        wrong += is_right ? 0 : 1;
    };
    till->area("site").counter("other").increment().value();
    till.directory().on_change = [&] {
        changes_by_caller += timeline().is_in_event() ? 0 : 1;
        images.each(till.directory(),
                    static_cast<std::uint64_t>(single.returned * 1'000 + joint.returned), check);
    };
    // These are written while a caller syncs, or just before its write.
    auto meanwhile = [&](std::uint64_t kind) {
        if (kind == 0) (void)office->counter("remote").increment();
        if (kind == 1) (void)till->counter("gathered").increment();
        if (kind == 2) till->snapshot([](const auto&) {});
    };
    for (int round = 0; round < 100; ++round) {
        const std::uint64_t kind = random().below(8);
        timeline().at(instant{timeline().now().ns +
                              static_cast<std::int64_t>(random().between(0, 4'000'000))},
                      [meanwhile, kind] { meanwhile(kind); });
        single.write([&] { return till->counter("single").increment().has_value(); });
        if (round % 10 == 3) {
            joint.write([&] {
                return till
                    ->transact({"site"},
                               [](transaction& t) {
                                   (void)t.counter("joint").increment();
                                   (void)t.area("site").counter("joint").increment();
                               })
                    .has_value();
            });
        }
        if (round == 50) BOOST_REQUIRE(compact(*till));
    }
    till.directory().on_change = nullptr;
    BOOST_TEST(wrong == 0U);
    BOOST_TEST(images.given() > 300U);
    BOOST_TEST(changes_by_caller > 30U, changes_by_caller << " appends were made by the caller");
    wait_until([&] { return read(office, "", "single") == 100; });
}

BOOST_AUTO_TEST_CASE(a_failed_sync_is_no_acknowledgement_and_stops_the_replica) {
    till->counter("n").increment().value();
    run_ms(100);
    till.set_disk_fault(sim_fault{.of = sim_operations::syncs});
    const auto failed = till->counter("n").increment();
    BOOST_REQUIRE(!failed);
    BOOST_TEST((failed.error().code == errc::io_failed), to_string(failed.error()));
    run_ms(1'000);
    BOOST_TEST(till.count("replica.stopped") == 1U);
    BOOST_TEST(read(office, "", "n") == 1);
}

BOOST_AUTO_TEST_CASE(a_write_that_finds_the_disk_full_times_out_and_is_logged_once_later) {
    till->counter("n").increment().value();
    run_ms(100);
    till.set_disk_fault(
        sim_fault{.code = errc::disk_full, .lasting = true, .of = sim_operations::growth});
    BOOST_TEST((till->counter("n").increment().error().code == errc::timed_out));
    till.set_disk_fault(std::nullopt);
    run_ms(3'000);
    till->counter("n").increment().value();
    till.kill(true);
    start(till);
    BOOST_TEST(read(till, "", "n") == 3);
}

BOOST_AUTO_TEST_SUITE_END()

} // namespace weft::sim
