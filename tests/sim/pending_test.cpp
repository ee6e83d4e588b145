#include "replica/api/area_move.hpp"
#include "replica/api/rules_in_force.hpp"
#include "tests/sanitized.hpp"
#include "tests/sim/attaching.hpp"
#include "tests/sim/device_story.hpp"
#include "tests/sim/restoring_story.hpp"

// "Is all my work uploaded?"
namespace weft::sim {
namespace {

pending_status pending_at(host& one) { return must_be(one->pending()); }

void save_job(host& at, const std::string& area, const std::string& key,
              std::size_t scan_bytes = 10) {
    must_be(at->area(area).transact([&](transaction& t) {
        (void)t.map(key).put("site", "Mill");
        (void)t.map(key).put("scan", value::of_bytes(noise_of(scan_bytes, key.size())));
    }));
}

enum class uploader_kind : std::uint8_t { device, partial, full };
constexpr std::array uploader_kinds{uploader_kind::device, uploader_kind::partial,
                                    uploader_kind::full};

// "tab" writes `areas`, and "hub" is the only other member.
struct upload_story : story {
    explicit upload_story(uploader_kind kind, sync_policy of_hub = sync_policy::commit)
        : hub(add("hub", {})),
          tab(kind == uploader_kind::device ? simulation::add({.name = "tab"}, false)
                                            : add("tab", {})) {
        hub.options().listen_devices = {"sim:hub-door"};
        hub.options().sync = of_hub;
        start(hub);
        if (kind == uploader_kind::partial) tab.options().hold = areas;
        if (kind == uploader_kind::device) {
            tab.options().invitation =
                must_be(hub->add_device("tab", {{.write = areas}})).invitation;
        } else {
            tab.options().join = {"sim:hub"};
            areas.emplace_back();
        }
        start(tab);
        run_ms(10'000);
    }
    void expect_idle() {
        wait_until([this] { return pending_at(tab).state == sync_state::idle; }, 120'000);
        BOOST_TEST(pending_at(tab).uploaded);
    }
    void let_areas_close() {
        wait_until([this] { return tab->status()->areas.open == 0; }, 120'000);
    }

    std::vector<std::string> areas{"a", "b"};
    host& hub;
    host& tab;
};

// Writes and troubles by a seed, and a model of what was written.
struct upload_world : upload_story {
    upload_world(uploader_kind kind, std::uint64_t seed)
        : upload_story(kind, seed % 2 == 0 ? sync_policy::commit : sync_policy::interval),
          chance(seed) {
        hub.set_sync_ms(0, 200);
    }

    void write() {
        work one{areas[chance.below(areas.size())], "k" + std::to_string(written.size())};
        if (chance.chance(0.3)) {
            one.file = attach_in(*this, tab, one.area, {one.key, "photo"},
                                 noise_of(1 + chance.below(300'000), chance.next()));
        } else {
            save_job(tab, one.area, one.key, chance.chance(0.2) ? 100'000 : 10);
        }
        must_be(outcome_in<void>(*this, [&](const auto& done) {
            tab->area(one.area).last_commit()->when(ack_level::disk(), 60'000, done);
        }));
        written.push_back(std::move(one));
    }
    void trouble() {
        host& one = chance.chance(0.7) ? tab : hub;
        switch (chance.below(5)) {
            case 0: return cut("tab", "hub");
            case 1: return run_ms(45'000); // areas close
            case 2: one.kill(chance.chance(0.5)); return start(one);
            case 3: must_be(one.stop()); return start(one);
            default: network().heal_all();
        }
    }
    // The hub loses its power at the moment of the answer. What the answer does not name must be there.
    void check_answer() {
        const pending_status said = pending_at(tab);
        std::set<std::string> named;
        for (const std::string& area : said.areas) {
            for (std::string& key : must_be(tab->area(area).pending_keys()).keys)
                named.insert(std::move(key));
        }
        BOOST_TEST((said.is_exact && said.uploaded == named.empty()));
        BOOST_TEST(
            (said.changes <= named.size() && named.size() <= said.changes + said.attachments));
        BOOST_TEST((said.uploaded || !said.reason.empty()));
        uploads += said.uploaded ? 1 : 0;
        hub.kill(true);
        cut("tab", "hub");
        start(hub);
        for (const work& one : written) {
            if (named.contains(one.key)) continue;
            BOOST_TEST(std::ranges::count(must_be(hub->area(one.area).keys(one.key)), one.key) == 1,
                       one.key);
            if (one.file) BOOST_TEST(read_in(*this, hub, one.area, *one.file).has_value(), one.key);
        }
        network().heal_all();
    }

    struct work {
        std::string area;
        std::string key;
        std::optional<attachment> file = {};
    };
    random_generator chance;
    std::vector<work> written;
    int uploads = 0;
};

} // namespace

BOOST_AUTO_TEST_SUITE(pending_work)

BOOST_AUTO_TEST_CASE(uploaded_is_true_when_it_is_said_and_is_said_after_healing) {
    const std::uint64_t first = (tests::this_turn() % 100'000) * 1'000;
    for (std::uint64_t seed = first; seed < first + (tests::in_parts ? 12U : 120U); ++seed) {
        BOOST_TEST_INFO_SCOPE("seed " << seed);
        upload_world s(uploader_kinds.at(seed % 3), seed);
        for (int round = 0; round < 10; ++round) {
            for (std::uint64_t steps = 1 + s.chance.below(8); steps > 0; --steps) {
                s.chance.chance(0.6) ? s.write() : s.trouble();
                s.run_ms(s.chance.between(0, s.chance.chance(0.5) ? 20 : 3'000));
            }
            if (round % 2 == 1) {
                s.network().heal_all();
                s.wait_until([&] { return pending_at(s.tab).uploaded; }, 120'000);
            }
            s.check_answer();
        }
        s.expect_idle();
        BOOST_TEST(s.uploads >= 5);
    }
}

BOOST_AUTO_TEST_CASE(a_rejoin_is_not_uploaded_before_it_has_written_the_old_changes_again) {
    upload_story s(uploader_kind::full);
    s.cut("hub", "tab");
    save_job(s.tab, "a", "job:1");
    must_be(s.tab.stop());
    must_be(s.hub->remove_member("tab"));
    s.tab.options().rejoin = true;
    s.start(s.tab);
    s.run_ms(5'000);
    BOOST_TEST(!pending_at(s.tab).uploaded);
    s.network().heal_all();
    s.wait_until([&] { return pending_at(s.tab).uploaded; }, 120'000);
    BOOST_TEST(must_be(s.hub->area("a").map("job:1").exists()));
}

BOOST_AUTO_TEST_CASE(stored_rules_are_work) {
    upload_story s(uploader_kind::full);
    s.expect_idle();
    s.cut("hub", "tab");
    must_be(
        set_rules(*s.tab, must_be(rules::make({{.key = "limit", .how = resolver({fold_min()})}}))));
    s.run_ms(1'000);
    BOOST_TEST((!pending_at(s.tab).uploaded && pending_at(s.tab).changes == 1));
    s.network().heal_all();
    s.wait_until([&] { return pending_at(s.tab).uploaded; }, 120'000);
}

BOOST_AUTO_TEST_CASE(nothing_is_uploaded_once_the_only_other_member_is_removed) {
    upload_story s(uploader_kind::full);
    save_job(s.tab, "a", "job:1");
    s.expect_idle();
    s.hub.kill(false);
    must_be(s.tab->remove_member("hub"));
    s.run_ms(1'000);
    BOOST_TEST(!pending_at(s.tab).uploaded);
}

BOOST_AUTO_TEST_CASE(three_saves_are_three_after_a_kill_a_stop_and_in_closed_areas) {
    for (uploader_kind kind : uploader_kinds) {
        upload_story s(kind);
        for (std::size_t i = 0; i < 300; ++i)
            save_job(s.tab, s.areas[i % s.areas.size()], "old", 2'000);
        s.expect_idle();
        s.run_ms(1); // the store writes in the next task of the loop
        s.hub.kill(false);
        s.tab.kill(false);
        s.start(s.tab);
        BOOST_TEST(pending_at(s.tab).uploaded);
        for (const char* key : {"job:2", "job:1"}) save_job(s.tab, "a", key);
        (void)attach_in(s, s.tab, s.areas.back(), {"job:3", "photo"}, noise_of(5'000, 1));
        auto check = [&] {
            const pending_status now = pending_at(s.tab);
            BOOST_TEST((now.state == sync_state::offline && !now.uploaded && now.is_exact));
            BOOST_TEST(now.changes == 3U);
            BOOST_TEST((now.attachments == 1U && now.attachment_bytes == 5'000U &&
                        now.areas.size() == 2U));
        };
        check();
        s.run_ms(1'000);
        s.tab.kill(kind == uploader_kind::device); // a power cut leaves the common area in doubt
        s.start(s.tab);
        check();
        must_be(s.tab.stop());
        s.start(s.tab);
        s.run_ms(1'000);
        s.let_areas_close();
        check();
        BOOST_TEST(s.tab->status()->areas.open == 0U);
        pending_page page = must_be(s.tab->area("a").pending_keys({.limit = 1}));
        BOOST_TEST((page.keys == std::vector<std::string>{"job:1"} && page.has_more));
        page = must_be(s.tab->area("a").pending_keys({.after = "job:1", .limit = 1}));
        BOOST_TEST((page.keys == std::vector<std::string>{"job:2"} && !page.has_more));
        s.start(s.hub);
        s.expect_idle();
    }
}

BOOST_AUTO_TEST_CASE(a_change_in_several_areas_counts_once) {
    upload_story s(uploader_kind::partial);
    s.hub.kill(false);
    must_be(s.tab->transact({"a", "b"}, [](transaction& t) {
        for (const char* area : {"", "a", "b"}) (void)t.area(area).counter("n").increment();
    }));
    BOOST_TEST(pending_at(s.tab).changes == 1U);
}

BOOST_AUTO_TEST_CASE(a_subscriber_sees_a_backlog_shrink_and_no_peer_has_all_before) {
    upload_story s(uploader_kind::device);
    must_be(
        s.hub->change_device("tab", [](device_settings& of) { of.quota.bytes_per_s = 200'000; }));
    must_be(s.hub.stop());
    for (int i = 0; i < 300; ++i) {
        save_job(s.tab, "a", std::to_string(i), 10'000);
        s.run_ms(20);
    }
    std::vector<pending_status> told;
    auto watching =
        must_be(s.tab->on_pending([&](const pending_status& now) { told.push_back(now); }));
    int had_all = 0;
    scoped_subscription of_peer(*s.tab, s.tab->on_peer_progress([&](const peer_progress& now) {
        had_all += now.has_all ? 1 : 0;
    }));
    BOOST_TEST(fails_with(outcome_in<void>(s,
                                           [&](const auto& done) {
                                               s.tab->last_commit()->when(ack_level::replicated(2),
                                                                          1'000, done);
                                           }),
                          errc::timed_out));
    s.start(s.hub);
    BOOST_TEST(!s.equal());
    s.wait_until([&] { return had_all > 0; }, 120'000);
    BOOST_TEST(s.hub->area("a").keys()->size() == 300U);
    s.run_ms(5'000);
    BOOST_TEST(s.equal());
    BOOST_TEST((told.front().changes == 300U && told.back().state == sync_state::idle &&
                told.size() > 10U));
    BOOST_TEST(std::ranges::is_sorted(told, std::greater(), &pending_status::changes));
    BOOST_TEST(std::ranges::all_of(told, &pending_status::is_exact));
    const std::size_t calls = told.size();
    s.run_ms(120'000);
    BOOST_TEST((told.size() == calls && had_all == 1));
}

BOOST_AUTO_TEST_CASE(a_wait_makes_a_lazy_member_sync) {
    upload_story s(uploader_kind::partial, sync_policy::none);
    save_job(s.tab, "", "k");
    must_be(outcome_in<pending_status>(
        s, [&](const auto& done) { s.tab->when_uploaded(5'000, done); }));
}

BOOST_AUTO_TEST_CASE(a_restore_takes_uploaded_back_and_void_changes_are_not_uploaded) {
    restoring_story s;
    host& tab = s.device("tab");
    must_be(tab.stop());
    tab.options().manual_reset = true;
    s.start(tab);
    s.keep_backup();
    for (std::uint64_t i : {1U, 2U}) {
        (void)attach_in(s, tab, "a", std::to_string(i), noise_of(1'000, i));
        s.wait_until([&] { return pending_at(tab).uploaded; });
    }
    s.restore_hub({.replace = "hub"});
    s.expect_wait(tab, "", "resume");
    must_be(s.hub->resume_devices());
    BOOST_TEST(!s.run_until([&] { return pending_at(tab).uploaded; }, 20'000));
    BOOST_TEST((pending_at(tab).state == sync_state::blocked && pending_at(tab).attachments == 1U));
    must_be(reset_in(s, tab));
    BOOST_TEST(!s.run_until([&] { return pending_at(tab).uploaded; }, 20'000));
    BOOST_TEST(
        (pending_at(tab).void_changes == 1U && pending_at(tab).state == sync_state::blocked));
    settle_in(s, tab, void_action::retry);
    s.wait_until([&] { return pending_at(tab).uploaded; });
}

BOOST_AUTO_TEST_CASE(a_photo_outlasts_its_grant_and_is_reported_if_a_revocation_strands_it) {
    for (bool revokes : {false, true}) {
        upload_story s(uploader_kind::device);
        must_be(s.tab.stop());
        s.tab.options().rate_bytes_per_s = 50'000;
        s.start(s.tab);
        const attachment photo = attach_in(s, s.tab, "a", "k", noise_of(1'000'000, 1));
        auto has_all = [&](std::int64_t ms) {
            return outcome_in<void>(s, [&](const auto& done) {
                s.tab->when_peer("sim:hub-door", peer_wait::until_it_has_all, ms, done);
            });
        };
        BOOST_TEST(fails_with(has_all(5'000), errc::timed_out, "attachments"));
        BOOST_TEST(s.tab->status()->links.at(0).waiting_bytes > 600'000U);
        BOOST_TEST(pending_at(s.hub).incoming_bytes > 600'000U);
        if (revokes) {
            must_be(s.hub->revoke_device("tab"));
            s.wait_until([&] { return s.hub->status()->attachments.stuck == 1; }, 60'000);
            BOOST_TEST(pending_at(s.hub).reason.find("device/tab") != std::string::npos);
            BOOST_TEST(!pending_at(s.tab).uploaded);
        } else {
            must_be(s.hub->change_device("tab",
                                         [](device_settings& of) { of.grants = {.read = {"a"}}; }));
            s.run_ms(3'000);
            must_be(has_all(60'000));
            BOOST_TEST(read_in(s, s.hub, "a", photo).has_value());
            s.expect_idle();
        }
    }
}

BOOST_AUTO_TEST_CASE(a_photo_that_the_member_has_no_room_for_blocks_both) {
    upload_story s(uploader_kind::partial);
    s.hub.directory().limit_to(2'000'000);
    (void)attach_in(s, s.tab, "a", "k", noise_of(3'000'000, 1));
    for (host* one : {&s.hub, &s.tab}) {
        s.wait_until([&] { return (*one)->status()->attachments.stuck == 1; }, 120'000);
        BOOST_TEST((pending_at(*one).state == sync_state::blocked));
    }
    s.hub.directory().limit_to(2'000'000'000);
    s.expect_idle();
}

BOOST_AUTO_TEST_CASE(a_silent_members_confirmation_is_doubted_while_the_change_waits_at_another) {
    device_story s;
    host& tab = s.open_device("tab", {.write = {"a"}}, {"sim:hub-door", "sim:other-door"});
    device_story::add_in(s.hub, "a");
    s.expect_count(s.other, "a", 1);
    s.network().partition("hub", "other", sim_partition::lose);
    device_story::add_in(s.hub, "a");
    s.expect_count(tab, "a", 2);
    device_story::add_in(tab, "a");
    s.run_ms(3'000);
    s.hub.kill(true);
    BOOST_TEST(pending_at(tab).changes == 0U);
    BOOST_TEST(!pending_at(tab).uploaded);
    s.isolate(tab); // so the wait at "other" outlives its link
    s.run_ms(60'000);
    s.network().heal("hub", "other");
    s.start(s.hub);
    s.expect_count(s.other, "a", 3, 120'000);
    s.heal();
    s.run_ms(120'000);
    s.wait_until([&] { return pending_at(tab).uploaded; }, 120'000);
}

// The model is the price that the hub had when the wait began.
BOOST_AUTO_TEST_CASE(a_replica_that_is_called_current_has_the_newest_price) {
    for (const uploader_kind kind : uploader_kinds) {
        upload_story s(kind);
        random_generator chance(seeds::unit);
        for (std::int64_t price = 1; price <= 24; ++price) {
            BOOST_TEST_INFO_SCOPE(static_cast<int>(kind) << " " << price);
            const std::string area = s.areas[chance.below(2)];
            const bool restarts = price % 3 != 0;
            s.run_ms(chance.chance(0.3) ? 45'000 : 1'000);
            if (restarts) chance.chance(0.5) ? must_be(s.tab.stop()) : s.tab.kill(false);
            must_be(s.hub->area(area).lww_register<std::int64_t>("price").set(price));
            if (restarts) s.start(s.tab);
            auto price_here = [&] {
                return s.tab->area(area).lww_register<std::int64_t>("price").get();
            };
            if (restarts && price % 4 == 0) {
                s.expect_idle();
                BOOST_TEST((price_here() == price));
                continue;
            }
            const char* url = kind == uploader_kind::device ? "sim:hub-door" : "sim:hub";
            replica asked = s.tab->area(chance.chance(0.3) ? area : "");
            must_be(outcome_in<void>(s, [&](const auto& done) {
                asked.when_peer(chance.chance(0.5) ? "hub" : url, peer_wait::until_it_gave_all,
                                30'000, [&, done](const result<void>& how) {
                                    BOOST_TEST((price_here() == price));
                                    done(how);
                                });
            }));
        }
    }
}

BOOST_AUTO_TEST_CASE(a_lost_file_blocks_only_while_a_value_names_it) {
    for (const bool on_demand : {false, true}) {
        upload_story s(uploader_kind::device);
        s.cut("hub", "tab");
        const attachment photo =
            attach_in(s, s.tab, "a", {on_demand ? "draft" : "report", "photo"}, noise_of(1'000, 1));
        must_be(s.tab->area("a").map("report").put("photo", photo.text()));
        if (on_demand) must_be(s.tab->area("a").remove("draft"));
        must_be(s.tab.stop());
        for (const std::string& name : part_files_of(s.tab)) s.tab.directory().erase(name);
        s.tab.options().attachments_on_demand = on_demand;
        s.network().heal_all();
        for (int starts = 0; starts < 2; ++starts) {
            s.start(s.tab);
            s.run_ms(90'000);
            const pending_status said = pending_at(s.tab);
            BOOST_TEST((!said.uploaded && said.state == sync_state::blocked));
            BOOST_TEST(said.reason.find("a file of 'report' is lost") != std::string::npos,
                       said.reason);
            must_be(s.tab.stop());
        }
        s.start(s.tab);
        attach_in(s, s.tab, "a", {"report", "photo"}, noise_of(1'000, 2));
        s.expect_idle();
    }
}

BOOST_AUTO_TEST_CASE(a_device_above_its_quota_of_areas_is_not_called_current) {
    upload_story s(uploader_kind::device);
    must_be(s.hub->change_device("tab", [](device_settings& to) {
        to.grants.write = {"a*", "b*"};
        to.quota.areas = 1;
    }));
    s.run_ms(20'000);
    BOOST_TEST((pending_at(s.tab).state == sync_state::blocked));
    const auto current = outcome_in<void>(s, [&](const auto& done) {
        s.tab->when_peer("hub", peer_wait::until_it_gave_all, 20'000, done);
    });
    BOOST_TEST(fails_with(current, errc::over_limit, "--max-areas"));
}

BOOST_AUTO_TEST_CASE(a_metered_member_learns_at_once_that_its_peer_has_nothing) {
    story s;
    s.open("hub", {});
    host& shop = s.add("shop", {"hub"});
    shop.options().line = line_kind::metered;
    s.start(shop);
    s.run_ms(5'000);
    must_be(outcome_in<void>(s, [&](const auto& done) {
        shop->when_peer("hub", peer_wait::until_it_gave_all, 2'000, done);
    }));
}

BOOST_AUTO_TEST_CASE(a_full_disk_is_the_reason_for_what_is_not_uploaded) {
    for (const uploader_kind kind : uploader_kinds) {
        upload_story s(kind);
        s.tab.set_disk_fault(sim_fault{0, errc::disk_full, true, sim_operations::growth});
        save_job(s.tab, s.areas.back(), "job:1", 900'000);
        s.run_ms(3'000);
        BOOST_TEST(pending_at(s.tab).reason == "this replica's disk is full: make space");
        s.tab.set_disk_fault(std::nullopt);
        s.expect_idle();
    }
}

BOOST_AUTO_TEST_CASE(a_rejoin_leaves_no_empty_document_behind_a_move) {
    upload_story s(uploader_kind::full);
    for (const char* key : {"job:1", "job:2"})
        must_be(s.tab->area("a").remove_wins_map(key).put({{"site", "Mill"}}));
    s.expect_idle();
    s.cut("hub", "tab");
    {
        replica from = s.tab->area("a");
        BOOST_TEST(must_be(move_to_area(from, {.prefix = "job:", .to = "b"})).keys == 2U);
    }
    must_be(s.hub->area("a").map("job:2").put("note", "late"));
    must_be(s.tab.stop());
    must_be(s.hub->remove_member("tab"));
    s.tab.options().rejoin = true;
    s.network().heal_all();
    s.start(s.tab);
    s.run_ms(60'000);
    BOOST_TEST(must_be(s.hub->area("b").keys()).size() == 2U);
    BOOST_TEST(must_be(s.hub->area("a").keys()) == std::vector<std::string>{"job:2"});
}

BOOST_AUTO_TEST_SUITE_END()

} // namespace weft::sim
