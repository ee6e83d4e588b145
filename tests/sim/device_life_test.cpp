#include "replica/api/area_move.hpp"
#include "tests/sim/attaching.hpp"
#include "tests/sim/device_story.hpp"

// What happens to an honest device over time: wrong clocks, quotas, and records that change hands.
namespace weft::sim {
namespace {

using std::chrono::hours;
using std::chrono::seconds;
constexpr std::int64_t life_hour_ms = 3'600'000;

// "tab" may write the area "a".
struct life_story : device_story {
    explicit life_story(const device_quota& quota = {}, std::int64_t skew_ms = 0,
                        line_kind line = {})
        : tab(machine_for("tab", invite("tab", {{.write = {"a"}}, quota}))) {
        BOOST_REQUIRE(hub->area("a").map("ticket").put("owner", "Ada"));
        BOOST_REQUIRE(hub->area("a").map("ticket").expire_after(hours(1)));
        add_in(hub, "a");
        tab.set_skew_ms(skew_ms);
        tab.options().line = line;
        start(tab);
        expect_count(tab, "a", 1);
    }

    void go_offline() {
        run_ms(2'000);
        partition(std::array{tab.name()}, sim_partition::lose);
        wait_until([this] { return !listed("tab").linked; }, 60'000);
    }
    void catch_up() {
        network().heal_all();
        wait_until(
            [this] {
                return listed("tab").linked &&
                       status_in(tab, "a").digest == status_in(hub, "a").digest;
            },
            120'000);
        run_ms(6'000);
    }
    void reboot(std::int64_t skew_ms) {
        run_ms(10'000);
        tab.kill(true);
        tab.set_skew_ms(skew_ms);
        start(tab);
    }
    static std::size_t fields_at(host& at, std::string_view area, const std::string& key) {
        return at->area(area).map(key).names().value().size();
    }
    // The ticket is alive on the device, and a key that is given an hour there lives so many minutes.
    void expect_lifetime(std::int64_t minutes) {
        BOOST_TEST(fields_at(tab, "a", "ticket") == 1U);
        BOOST_REQUIRE(tab->area("a").lww_register("k").set(1));
        BOOST_REQUIRE(tab->area("a").lww_register("k").expire_after(hours(1)));
        BOOST_REQUIRE(tab->area("a").read([&](const keyspace& state) {
            const std::int64_t left_ms =
                state.moment_of("k") - static_cast<std::int64_t>(hub->wall_ms());
            BOOST_TEST((left_ms + 30'000) / 60'000 == minutes);
        }));
    }
    result<void> put(const std::string& key, std::optional<seconds> lifetime = {}) {
        auto made = tab->area("a").transact([&](transaction& t) {
            (void)t.map(key).put("data", value::of_bytes(noise_of(5'000, random().next())));
            if (lifetime) (void)t.map(key).expire_after(*lifetime);
        });
        run_ms(10);
        return made ? result<void>() : fail(made.error());
    }
    void add_job(const std::string& key) {
        BOOST_REQUIRE(hub->area("a").remove_wins_map(key).put({{"title", "Pump"}}));
    }
    result<moved_batch> move(const std::string& key, bool force = false) {
        replica from = hub->area("a");
        return move_to_area(from, {.to = "b", .key = key, .force = force});
    }
    std::size_t audited(const std::string& key) {
        return outcome_in<audit_page>(*this,
                                      [&](const auto& done) { hub->area("a").audit({key}, done); })
            .value()
            .entries.size();
    }

    host& tab;
};

// A draft that expires soon, 100 s of uploading, and then the draft's renewal.
struct backlog_story : life_story {
    backlog_story() : life_story({.bytes_per_s = 2'000}) {
        go_offline();
        BOOST_REQUIRE(put("draft", seconds(8)));
        for (int i = 0; i < 40; ++i) BOOST_REQUIRE(put("other"));
        BOOST_REQUIRE(tab->area("a").map("draft").persist());
        run_ms(10'000);
        network().heal_all();
        wait_until([this] { return status_in(hub, "a").expired_objects == 1; }, 60'000);
        run_ms(20'000);
        go_offline();
    }
};

} // namespace

BOOST_AUTO_TEST_SUITE(device_life)

BOOST_AUTO_TEST_CASE(a_device_has_the_members_time_as_soon_as_it_has_data) {
    for (line_kind line : {line_kind{}, line_kind::metered}) {
        for (std::int64_t off : {2, -2, 0})
            life_story({}, off * life_hour_ms, line).expect_lifetime(60);
    }
}

BOOST_AUTO_TEST_CASE(offline_it_keeps_that_time_through_steps_and_restarts) {
    life_story s({}, 2 * life_hour_ms);
    s.go_offline();
    for (std::int64_t off : {2, 0, 5, -3}) {
        s.tab.set_skew_ms(off * life_hour_ms);
        s.expect_lifetime(60);
        s.tab.kill(false);
        s.tab.set_skew_ms(-off * life_hour_ms);
        s.start(s.tab);
        s.expect_lifetime(60);
    }
}

BOOST_AUTO_TEST_CASE(after_a_reboot_it_hides_by_the_earlier_time_and_sets_by_the_later) {
    for (auto [before, after, minutes] :
         {std::array{2, 2, 180}, {2, 0, 60}, {-2, -2, 60}, {-2, 0, 180}}) {
        life_story s({}, before * life_hour_ms);
        s.go_offline();
        for (int times = 0; times < 2; ++times) {
            s.reboot(after * life_hour_ms);
            s.expect_lifetime(minutes);
        }
        s.catch_up();
        s.expect_lifetime(60);
    }
}

BOOST_AUTO_TEST_CASE(a_clock_without_a_battery_goes_on_from_the_last_known_time) {
    life_story s;
    s.partition(std::array{s.tab.name()}, sim_partition::lose);
    s.reboot(-100'000 * life_hour_ms);
    s.expect_lifetime(60);
}

BOOST_AUTO_TEST_CASE(a_heartbeat_that_has_waited_does_not_set_the_time_back) {
    life_story s;
    s.tab.pause();
    s.run_ms(600'000);
    s.partition(std::array{s.tab.name()}, sim_partition::stall);
    s.tab.resume();
    s.run_ms(100);
    s.expect_lifetime(60);
}

BOOST_FIXTURE_TEST_CASE(nothing_expires_within_a_backlog_even_if_the_link_breaks, backlog_story) {
    run_ms(120'000);
    catch_up();
    for (host* one : {&hub, &other, &tab}) BOOST_TEST(fields_at(*one, "a", "draft") == 1U);
}

BOOST_FIXTURE_TEST_CASE(nothing_expires_within_a_backlog_even_if_the_member_restarts,
                        backlog_story) {
    hub.kill(false);
    start(hub);
    run_ms(120'000);
    catch_up();
    for (host* one : {&hub, &other, &tab}) BOOST_TEST(fields_at(*one, "a", "draft") == 1U);
}

BOOST_FIXTURE_TEST_CASE(a_backlog_that_never_comes_delays_expiry_by_an_hour, backlog_story) {
    BOOST_REQUIRE(tab.stop());
    run_ms(life_hour_ms + 30'000);
    BOOST_TEST(status_in(hub, "a").expired_objects == 0U);
}

BOOST_AUTO_TEST_CASE(defaults_are_stored_and_missing_lines_mean_what_they_did) {
    BOOST_TEST(text_of_settings({}) == "area-bytes 256000000\nattachment-bytes 4000000000\n");
    BOOST_TEST((read_settings(text_of_settings({})) == device_settings()));
    BOOST_TEST(read_settings("").quota.area_bytes == 16'000'000U);
    for (const char* text : {"", "area-bytes 256000000\n"})
        BOOST_TEST(read_settings(text).quota.attachment_bytes_or_default() == 0U);
}

BOOST_AUTO_TEST_CASE(attachments_have_a_quota_of_their_own_and_both_sides_warn) {
    life_story s({.area_bytes = 50'000, .attachment_bytes = 1'000'000});
    attach_in(s, s.tab, "a", "1", noise_of(700'000, 1));
    s.catch_up();
    BOOST_TEST(s.hub->status()->devices.nearly_full + s.tab->status()->device->nearly_full == "");
    attach_in(s, s.tab, "a", "2", noise_of(150'000, 2));
    s.run_ms(120'000); // the area closes
    BOOST_TEST(s.hub->status()->devices.nearly_full.starts_with("area 'a' has used 85 %"));
    BOOST_TEST(s.tab->status()->device->nearly_full == s.hub->status()->devices.nearly_full);
    BOOST_TEST(fails_with(try_attach(s, s.tab, "a", "3", noise_of(200'000, 3)), errc::over_budget,
                          "--max-attachment-bytes"));
    attach_in(s, s.tab, "a", "4", noise_of(150'000, 4));
}

BOOST_AUTO_TEST_CASE(a_member_allows_a_quarter_more) {
    life_story s({.area_bytes = 50'000});
    s.go_offline();
    s.add_in(s.tab, "a");
    BOOST_REQUIRE(s.hub->area("a").lww_register("large").set(std::string(55'000, 'x')));
    s.catch_up();
    BOOST_TEST(fails_with(s.put("more"), errc::over_budget, "remove something"));
}

BOOST_AUTO_TEST_CASE(expired_objects_may_take_eight_times_the_quota) {
    life_story s({.area_bytes = 50'000});
    s.go_offline();
    int written = 0;
    for (; written < 100 && s.put(std::to_string(written), seconds(1)); ++written) s.run_ms(1'000);
    BOOST_TEST((written > 60 && written <= 80));
    BOOST_TEST(fails_with(s.put("more"), errc::over_budget, "of expired objects"));
    s.catch_up();
    s.wait_until([&] { return s.put("more").has_value(); });
}

BOOST_AUTO_TEST_CASE(two_backlogs_of_expired_objects_do_not_block_each_other) {
    const device_quota quota{.area_bytes = 50'000, .bytes_per_s = 20'000};
    life_story s(quota);
    host& till = s.machine_for("till", s.invite("till", {{.write = {"a"}}, quota}));
    s.start(till);
    s.go_offline();
    s.partition(std::array{till.name()}, sim_partition::lose);
    for (int i = 0; i < 120; ++i) {
        replica area = (i % 2 == 0 ? till : s.tab)->area("a");
        BOOST_REQUIRE(area.map(std::to_string(i)).put("data", std::string(5'000, 'x')));
        BOOST_REQUIRE(area.map(std::to_string(i)).expire_after(seconds(1)));
        s.run_ms(1'000);
    }
    for (host* one : {&till, &s.tab}) s.add_in(*one, "a");
    s.network().heal_all();
    s.expect_count(s.hub, "a", 3, 120'000);
}

BOOST_AUTO_TEST_CASE(a_quiet_link_counts_for_a_move_only_if_it_answers) {
    for (bool is_dead : {false, true}) {
        life_story s({}, 0, line_kind::metered);
        s.run_ms(15'000);
        if (is_dead) s.partition(std::array{s.tab.name()}, sim_partition::stall);
        BOOST_TEST(s.move("ticket").value().keys ==
                   0U); // on the loop it cannot wait for the answer
        s.run_ms(1'000);
        BOOST_TEST(s.move("ticket").value().keys == (is_dead ? 0U : 1U));
    }
}

BOOST_AUTO_TEST_CASE(the_error_names_what_deleted_records_have_left) {
    life_story s({.area_bytes = 50'000});
    for (int i = 0; i < 1'000 && s.tab->area("a").list(std::to_string(i)).push_back(1); ++i)
        BOOST_REQUIRE(s.tab->area("a").list(std::to_string(i)).remove());
    BOOST_TEST(fails_with(s.put("more"), errc::over_budget, "deleted records have left"));
}

BOOST_FIXTURE_TEST_CASE(one_key_moves_with_its_files_once_they_are_here, life_story) {
    for (const char* key : {"job:1", "job:10"}) add_job(key);
    catch_up();
    const bytes photo = noise_of(5'000'000, 1);
    const attachment what = attach_in(*this, tab, "a", {"job:1", "photo"}, photo);
    BOOST_REQUIRE(run_until([this] { return fields_at(hub, "a", "job:1") == 2; }, 10'000));
    BOOST_TEST((move("job:1").value().left.at(0).why.code == errc::not_here_yet));
    catch_up();
    BOOST_TEST(move("job:1").value().keys == 1U);
    BOOST_TEST(fails_with(move("job:1"), errc::not_found));
    BOOST_TEST(fails_with(move(""), errc::invalid_argument));
    BOOST_TEST(collect_attachments(hub->area("a"), {0}).value().freed == 1U);
    host& next = open_device("next", {.write = {"b"}});
    run_ms(5'000);
    BOOST_TEST(next->area("b").keys().value() == std::vector<std::string>{"job:1"});
    BOOST_TEST((read_in(*this, next, "b", what).value() == photo));
}

BOOST_FIXTURE_TEST_CASE(a_moved_document_stays_while_a_device_may_write, life_story) {
    for (const char* key : {"job:1", "job:2"}) add_job(key);
    go_offline();
    BOOST_REQUIRE(tab->area("a").remove_wins_map("job:1").put("report", "done"));
    for (const char* key : {"job:1", "job:2"}) BOOST_TEST(move(key).value().keys == 1U);
    BOOST_REQUIRE(hub->area("a").map("ticket").expire_after(seconds(1)));
    run_ms(120'000);
    BOOST_TEST(status_in(hub, "a").expired_objects == 2U);
    BOOST_TEST(hub->status()->areas.expiry_waits == "");
    catch_up();
    BOOST_TEST(hub->area("a").map("job:1").names().value() == std::vector<std::string>{"report"});
    BOOST_TEST(reported(hub, "document.edited_after_move", "weft get job:1 --area a"));
    run_ms(120'000);
    BOOST_REQUIRE(hub->revoke_device("tab"));
    wait_until([this] { return hub->status()->areas.expired_objects == 0; });
}

BOOST_FIXTURE_TEST_CASE(keys_whose_edits_could_not_stay_wait_for_the_device, life_story) {
    for (const char* key : {"job:1", "job:2"}) {
        add_job(key);
        BOOST_REQUIRE(hub->area("a")
                          .untyped(key)
                          .field("steps")
                          .insert_object({}, type_kind::map)
                          ->field("what")
                          .set("oil"));
    }
    go_offline();
    BOOST_REQUIRE(
        tab->area("a").untyped("job:1").field("steps").object_at(0)->field("result").set("low"));
    BOOST_REQUIRE(tab->area("a").map("ticket").persist());
    for (const char* key : {"job:1", "ticket"}) {
        BOOST_TEST(move(key).value().left.at(0).why.detail.find("'device/tab'") !=
                   std::string::npos);
        BOOST_TEST(move(key, true).value().keys == 1U);
    }
    catch_up();
    for (const char* key : {"job:1", "ticket"}) BOOST_TEST(audited(key) == 1U, key);
    BOOST_TEST(move("job:2").value().keys == 1U);
}

// The model: each increment that was accepted is in exactly one of the two areas.
BOOST_AUTO_TEST_CASE(no_edit_is_lost_among_moves_cuts_and_wrong_clocks) {
    for (std::uint64_t seed = 1; seed <= 4; ++seed) {
        life_story s;
        random_generator dice(seed);
        std::map<std::string, std::int64_t> model;
        for (int step = 0; step < 150; ++step) {
            const std::string key = "job:" + std::to_string(dice.between(step / 10, step / 10 + 2));
            const std::uint64_t choice = dice.below(16);
            if (model.try_emplace(key).second) s.add_job(key);
            if (choice < 8 && s.tab->area("a").remove_wins_map(key).counter("n").increment())
                ++model[key];
            if (choice == 8 || choice == 9) (void)s.move(key);
            if (choice == 10) s.partition(std::array{s.tab.name()}, sim_partition::lose);
            if (choice == 11 || choice == 12) s.network().heal_all();
            if (choice == 13) s.reboot(dice.between(-3, 3) * life_hour_ms);
            if (choice == 14 && s.hub.stop()) s.start(s.hub);
            s.run_ms(dice.between(10, 8'000));
        }
        s.catch_up();
        for (const auto& [key, count] : model) {
            std::int64_t found = 0;
            for (const char* area : {"a", "b"})
                found += s.other->area(area).map(key).counter("n").read().value();
            BOOST_TEST(found == count,
                       "seed " << seed << ", " << key << ": " << found << " of " << count);
        }
    }
}

BOOST_FIXTURE_TEST_CASE(an_area_with_files_is_released_after_its_grant, life_story) {
    attach_in(*this, hub, "a", "manual", noise_of(1'000, 1));
    attach_in(*this, tab, "a", "photo", noise_of(1'000, 2));
    catch_up();
    grant("tab", {});
    run_ms(5'000);
    BOOST_TEST(outcome_in<void>(*this, [this](const auto& done) {
                   tab->release("a", 5'000, done);
               }).has_value());
    BOOST_TEST(part_files_of(tab).empty());
}

BOOST_AUTO_TEST_CASE(two_copies_back_off_and_say_so) {
    life_story s({}, 0, line_kind::metered);
    host& copy = s.machine_for("copy", s.tab.options().invitation);
    copy.options().name.clear();
    copy.options().line = line_kind::metered;
    s.start(copy);
    s.run_ms(600'000);
    BOOST_TEST(s.hub.count("device.linked") < 20U);
    BOOST_TEST(s.hub.count("device.twice") > 0U);
    auto waits = copy->status()->device->waits;
    if (waits.empty()) waits = s.tab->status()->device->waits;
    BOOST_TEST((waits.at(0).refusal == device_refusal::twice));
    for (host* one : {&copy, &s.tab}) s.add_in(*one, "a");
    s.expect_count(s.hub, "a", 3, 600'000);
}

BOOST_AUTO_TEST_SUITE_END()

} // namespace weft::sim
