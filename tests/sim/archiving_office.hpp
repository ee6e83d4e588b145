#pragma once
#include "clock/time_text.hpp"
#include "recovery/archive/area_objects.hpp"
#include "recovery/archive/backup.hpp"
#include "recovery/archive/expiry.hpp"
#include "recovery/archive/merge.hpp"
#include "recovery/archive/parcel_store.hpp"
#include "recovery/archive/repair_archive.hpp"
#include "recovery/archive/restore.hpp"
#include "recovery/archive/revert.hpp"
#include "recovery/archive/verify_archive.hpp"
#include "replica/runtime/driver.hpp"
#include "simulator/store.hpp"
#include "tests/sim/member_story.hpp"

namespace weft::sim {

template <class T>
T must_be(result<T> outcome) {
    BOOST_REQUIRE_MESSAGE(outcome.has_value(), (outcome ? "" : to_string(outcome.error())));
    if constexpr (!std::is_void_v<T>) return std::move(*outcome);
}

// An office that archives, and its gateways.
struct archiving_office : member_story {
    store_contents store;
    host& hub;

    explicit archiving_office(std::uint64_t seed = seeds::unit)
        : store(timeline(), seed), hub(add("hub", {})) {
        hub.set_archive(store.environment());
        hub.options().archive = {.url = "sim", .interval_ms = 200};
        start(hub);
        run_ms(1'000);
    }

    host& gateway(const std::string& name, const std::string& area) {
        host& fresh = add(name, {});
        fresh.set_archive(store.environment());
        fresh.options().join = {"sim:hub"};
        fresh.options().hold = {area};
        start(fresh);
        run_ms(15'000);
        return fresh;
    }

    static void add_in(host& where, std::string_view area, std::int64_t by = 1) {
        must_be(where->area(area).counter("n").increment(by));
    }
    static std::int64_t count_in(host& where, std::string_view area) {
        return where->area(area).counter("n").read().value_or(-1);
    }

    // A time that lies well between what was written before and what is written after.
    std::string now() {
        run_ms(2'500);
        std::string out = time_text(driver_of(*hub).wall_ms());
        run_ms(2'500);
        return out;
    }

    template <class Outcome, class Start>
    result<Outcome> answer(Start begin) {
        std::optional<result<Outcome>> out;
        begin([&](result<Outcome> how) { out = std::move(how); });
        wait_until([&] { return out.has_value(); }, 600'000);
        return *out;
    }
    result<backup_status> backup(host& at, const backup_options& how, std::string_view area = "") {
        auto of = must_be(at->open_area(area));
        return answer<backup_status>([&](auto done) { back_up(*of, "sim", how, done); });
    }
    result<revert_report> revert_in(host& at, std::string_view area, const revert_request& what) {
        return answer<revert_report>(
            [&](auto done) { revert(*must_be(at->open_area(area)), what, done); });
    }

    // Calls `use` with the doors of a process that works on a directory in which nothing runs.
    template <class Use>
    auto with_environment(sim_directory& of, Use use) {
        sim_time time(timeline(), 0, 0);
        sim_loop run(timeline(), time);
        sim_random chance(random().fork());
        struct : event_sink {
            void on(const log_event&) override {}
        } nobody;
        sim_disk files(of, run, time, [] { return 0; });
        return use(env{time, chance, files, run, nobody});
    }
    result<restore_report> restore_to(sim_directory& into, const restore_options& how) {
        return with_environment(
            into, [&](env environment) { return restore(*store.open(), environment, how); });
    }
    // A new cluster of one member on what was restored.
    host& restored(restore_options how, restore_report* told = nullptr) {
        how.as_cluster = how.name = "copy" + std::to_string(all().size());
        host& copy = add(how.name, {});
        restore_report report = must_be(restore_to(copy.directory(), how));
        if (told != nullptr) *told = report;
        copy.options().cluster = how.as_cluster;
        start(copy);
        run_ms(100);
        return copy;
    }

    std::vector<verified_moment> problems() {
        sim_time time(timeline(), 0, 0);
        auto all = must_be(verify_archive(*store.open(), time, ""));
        std::erase_if(all, [](const verified_moment& one) { return !one.problem; });
        return all;
    }
    void expect_verified() {
        for (const verified_moment& one : problems())
            BOOST_ERROR(one.area << ' ' << one.name << ": " << one.problem->detail);
        BOOST_TEST(must_be(find_missing_runs(*store.open())).empty());
        checked_objects objects = must_be(check_objects(*store.open()));
        BOOST_TEST((objects.damaged.empty() && objects.missing.empty()));
    }
    // Also those in parcels.
    [[nodiscard]] std::vector<std::string> objects_at(std::string_view prefix) {
        std::vector<std::string> out;
        for (stored_object& one : must_be(with_parcels(*store.open())->list(prefix)))
            out.push_back(std::move(one.name));
        return out;
    }
    // So that a test can lose single objects.
    void unpack_parcels() {
        auto whole = store.open();
        for (const merge_step& step : must_be(plan_parcel_merges(*whole, 0, 0))) {
            for (const std::string& name : must_be(merge_objects(*whole, step)))
                store.objects.erase(name);
        }
    }
    // The hub loses its disk, and starts empty.
    void wipe_hub() {
        hub.kill(true);
        hub.replace_directory(std::make_unique<sim_directory>(fresh_facts(77)));
        start(hub);
    }
    [[nodiscard]] archive_status archive_of_hub() const { return *must_be(hub->status()).archive; }
    static std::size_t open_areas(host& at) {
        auto all = must_be(at->areas());
        return static_cast<std::size_t>(std::ranges::count_if(all, &area_status::open));
    }
};

} // namespace weft::sim
