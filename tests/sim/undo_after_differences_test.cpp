// A member without an archive reverts its own changes, though it has taken differences since.
#include "clock/time_text.hpp"
#include "recovery/archive/revert.hpp"
#include "tests/sim/archiving_office.hpp"

#include <boost/test/data/test_case.hpp>
#include <boost/test/unit_test.hpp>

namespace weft::sim {
namespace {

struct office_of_a_van : member_story {
    explicit office_of_a_van(bool in_named_area) : area(in_named_area ? "site" : "") {
        office.set_archive(unused.environment()); // for its worker
        start(office);
        for (const char* key : {"price:1", "price:2"})
            must_be(office->area(area).lww_register(key).set(5));
        van.options().join = {"sim:office"};
        van.options().listen = {};
        van.options().hold = {"site"};
        van.options().line = line_kind::metered;
        start(van);
        run_ms(20'000);
    }
    // The van rewrites its readings often while it is away, and returns.
    void take_difference(const std::string& also_writes = "reading:0") {
        version_vector before = office->area(area).status()->floor;
        cut("van", "office");
        network().cut("van", "office");
        for (int write = 0; write < 2'000; ++write) {
            bytes noise(100);
            for (std::byte& one : noise) one = static_cast<std::byte>(random().next());
            must_be(van->area(area)
                        .lww_register("reading:" + std::to_string(write % 20))
                        .set(value::of_bytes(noise)));
            if (write % 50 == 0) run_ms(10);
        }
        must_be(van->area(area).lww_register(also_writes).set(7));
        network().heal_all();
        wait_until([&] { return office->area(area).status()->floor != before; }, 120'000);
        run_ms(90'000); // the area closes, and the log is cut
    }
    std::string remove_price() {
        auto made = must_be(
            office->area(area).transact([](transaction& t) { return t.remove("price:1"); }));
        run_ms(2'000);
        return to_string(made.id());
    }
    result<revert_report> revert_prices(const std::string& before, bool only_deleted) {
        revert_request what{.prefixes = {"price:"},
                            .to = {.before = before},
                            .dry_run = true,
                            .deleted = only_deleted};
        auto shown = run_revert(what);
        if (!shown) return shown;
        // As the command does, once a person has confirmed.
        what.to = {.at = shown->to};
        what.since = shown->since;
        what.dry_run = false;
        return run_revert(what);
    }
    result<revert_report> run_revert(const revert_request& what) {
        std::optional<result<revert_report>> out;
        revert(*must_be(office->open_area(area)), what,
               [&](result<revert_report> how) { out = std::move(how); });
        wait_until([&] { return out.has_value(); });
        return *out;
    }
    bool has(const char* key) { return office->area(area).lww_register(key).exists().value(); }

    std::string area;
    store_contents unused{timeline(), seeds::unit};
    host& office = add("office", {});
    host& van = add("van", {});
};

BOOST_AUTO_TEST_SUITE(undo_after_differences)

BOOST_DATA_TEST_CASE(a_deletion_is_undone_after_many_differences_and_a_restart,
                     boost::unit_test::data::xrange(4), way) {
    office_of_a_van s(way % 2 == 1);
    if (way >= 2) s.take_difference();
    std::string mistake = s.remove_price();
    for (int differences = 0; differences < 4; ++differences) s.take_difference();
    must_be(s.office.stop());
    s.start(s.office);
    s.run_ms(5'000);
    BOOST_TEST(s.office->area(s.area).status()->snapshots.size() <= limits::snapshots_kept);
    must_be(s.revert_prices(mistake, true));
    BOOST_TEST(s.has("price:1"));
}

BOOST_DATA_TEST_CASE(a_time_after_a_difference_has_it_and_a_time_before_is_refused,
                     boost::unit_test::data::xrange(2), in_named_area) {
    office_of_a_van s(in_named_area == 1);
    const std::string before = time_text(s.office->wall_ms());
    s.take_difference("price:3");
    const std::string after = time_text(s.office->wall_ms());
    s.run_ms(5'000);
    (void)s.remove_price();
    BOOST_TEST(!s.run_revert({.all = true, .to = {before}}));
    must_be(s.run_revert({.all = true, .to = {after}}));
    BOOST_TEST((s.has("price:1") && s.has("price:3")));
}

BOOST_DATA_TEST_CASE(what_came_in_a_difference_before_the_change_stays,
                     boost::unit_test::data::xrange(2), in_named_area) {
    office_of_a_van s(in_named_area == 1);
    s.take_difference("price:3");
    must_be(s.revert_prices(s.remove_price(), false));
    BOOST_TEST((s.has("price:1") && s.has("price:3")));
}

BOOST_DATA_TEST_CASE(a_past_whose_snapshot_is_gone_is_refused, boost::unit_test::data::xrange(2),
                     in_named_area) {
    office_of_a_van s(in_named_area == 1);
    s.take_difference("price:3");
    std::string mistake = s.remove_price();
    for (int differences = 0; differences < 3; ++differences) {
        s.take_difference();
        must_be(s.office->area(s.area).counter("visits").increment());
    }
    auto refused = s.revert_prices(mistake, false);
    BOOST_TEST((!refused && refused.error().code == errc::not_found));
    BOOST_TEST(s.has("price:3"));
}

BOOST_AUTO_TEST_SUITE_END()

} // namespace
} // namespace weft::sim
