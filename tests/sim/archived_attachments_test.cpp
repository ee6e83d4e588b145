#include "base/limits.hpp"
#include "find/collection.hpp"
#include "recovery/archive/attachment_objects.hpp"
#include "replica/member/local_member.hpp"
#include "tests/sim/archiving_office.hpp"
#include "tests/sim/attaching.hpp"

// Attachments in archives and backups, and freeing their space.
namespace weft::sim {
namespace {

struct office_with_files : archiving_office {
    attachment attach_at(host& at, std::string_view area, const attachment_place& where,
                         std::size_t size) {
        return attach_in(*this, at, area, where, noise_of(size, size));
    }
    bool has(host& at, std::string_view area, const attachment& what) {
        return read_in(*this, at, area, what, 10'000) == noise_of(what.size, what.size);
    }
    collect_report collect(std::string_view area, const collect_options& how = {.unused_ms = 0}) {
        collect_report out = must_be(collect_attachments(hub->area(area), how));
        run_ms(2'000);
        return out;
    }
    std::vector<std::string> archived_parts() const {
        std::vector<std::string> out;
        for (const auto& [name, content] : store.objects) {
            if (name.find("attachments/parts/") != std::string::npos) out.push_back(name);
        }
        return out;
    }
    host& second_member() {
        host& other = join("other", "hub");
        run_ms(10'000);
        return other;
    }
};

struct site_visit {
    std::string place;
    attachment photo;
    std::optional<attachment> report;
    std::vector<attachment> more;
    bool operator==(const site_visit&) const = default;
};

} // namespace
} // namespace weft::sim

template <>
struct weft::fields<weft::sim::site_visit> {
    using visit = sim::site_visit;
    static constexpr auto list =
        std::tuple(field("place", &visit::place), field("photo", &visit::photo),
                   field("report", &visit::report), field("more", &visit::more));
};

namespace weft::sim {

BOOST_AUTO_TEST_SUITE(archived_attachments)

BOOST_AUTO_TEST_CASE(the_archive_restores_what_a_gateway_has_attached) {
    office_with_files s;
    host& gateway = s.gateway("gw", "site");
    attachment early =
        s.attach_at(gateway, "site", {"k", "photo"}, limits::attachment_part_bytes + 1);
    attachment empty = s.attach_at(s.hub, "", "empty", 0);
    s.run_ms(60'000);
    std::string then = s.now();
    attachment late = s.attach_at(s.hub, "", "late", 1'000);
    s.run_ms(3'000);
    s.expect_verified();

    restore_report told;
    host& old = s.restored({.when = {then}}, &told);
    BOOST_TEST((told.attachments == 2U && told.attachment_bytes == early.size &&
                told.lost_attachments == 0U));
    BOOST_TEST((s.has(old, "site", early) && s.has(old, "", empty)));
    BOOST_TEST(fails_with(read_in(s, old, "", late), errc::not_found));
    BOOST_TEST(s.has(s.restored({}), "", late));
    BOOST_TEST(part_files_of(s.restored({.without_attachments = true})).empty());
}

BOOST_AUTO_TEST_CASE(the_archive_catches_up_after_an_outage_and_a_power_cut) {
    office_with_files s;
    s.store.unreachable = true;
    std::vector<attachment> all;
    for (std::size_t size = 1; size <= 6; ++size)
        all.push_back(s.attach_at(s.hub, "a" + std::to_string(size % 2), "k", size));
    s.run_ms(5'000);
    s.hub.kill(true);
    s.start(s.hub);
    s.store.unreachable = false;
    s.store.failing = 0.3;
    s.run_ms(60'000);
    s.store.failing = 0;
    s.run_ms(60'000);
    host& copy = s.restored({});
    for (const attachment& one : all)
        BOOST_TEST(s.has(copy, "a" + std::to_string(one.size % 2), one));
}

BOOST_AUTO_TEST_CASE(bytes_that_no_peer_has_come_from_the_archive) {
    office_with_files s;
    host& other = s.second_member();
    attachment what = s.attach_at(s.hub, "site", "k", limits::attachment_part_bytes + 1);
    s.run_ms(30'000);
    for (host* at : {&s.hub, &other}) must_be(at->stop());
    for (host* at : {&s.hub, &other}) {
        for (const std::string& name : part_files_of(*at)) at->directory().alter(name, {});
        s.start(*at);
    }
    for (host* at : {&s.hub, &other})
        BOOST_TEST((read_in(s, *at, "site", what, 60'000) == noise_of(what.size, what.size)));
}

BOOST_AUTO_TEST_CASE(a_restore_of_some_keys_lists_only_their_files) {
    office_with_files s;
    attachment kept = s.attach_at(s.hub, "site", "new:1", 10);
    attachment other = s.attach_at(s.hub, "site", "old:1", 20);
    s.attach_at(s.hub, "", "old:2", 30);
    s.run_ms(3'000);
    host& copy = s.restored({.prefixes = {"new:"}});
    BOOST_TEST(s.has(copy, "site", kept));
    BOOST_TEST(fails_with(read_in(s, copy, "site", other), errc::not_found));
    BOOST_TEST(part_files_of(copy).size() == 1U);
}

BOOST_AUTO_TEST_CASE(a_clean_stop_waits_for_the_bytes) {
    office_with_files s;
    s.store.slow_ms = 50;
    attachment what = s.attach_at(s.hub, "site", "k", 3 * limits::attachment_part_bytes);
    must_be(s.answer<void>([&](const auto& done) { s.hub->close_then(done); }));
    s.run_ms(10'000);
    BOOST_TEST(s.has(s.restored({}), "site", what));
}

BOOST_AUTO_TEST_CASE(backups_upload_a_file_once_and_name_one_that_never_came) {
    office_with_files s;
    s.hub.kill(false);
    s.hub.options().archive = {};
    s.start(s.hub);
    host& gateway = s.gateway("gw", "site");
    attachment big = s.attach_at(s.hub, "site", "big", 1'000'000);
    attachment away = s.attach_at(gateway, "site", "away", 3 * limits::attachment_part_bytes);
    s.wait_until([&] { return status_at(s.hub, "site", away).size > 0; }, 10'000);
    gateway.kill(false);

    backup_status first = must_be(s.backup(s.hub, {}));
    BOOST_TEST(first.stored_bytes > big.size);
    BOOST_TEST(first.note.find("the attachment of 'away' in area 'site'") != std::string::npos);
    s.add_in(s.hub, "site");
    BOOST_TEST(must_be(s.backup(s.hub, {})).stored_bytes < big.size / 10);
    s.expect_verified();

    restore_report told;
    host& copy = s.restored({}, &told);
    BOOST_TEST(s.has(copy, "site", big));
    BOOST_TEST_REQUIRE(told.lost_attachment_names.size() == 1U);
    BOOST_TEST(told.lost_attachment_names[0].starts_with("the attachment of 'away'"));
    BOOST_TEST(fails_with(read_in(s, copy, "site", away), errc::not_here_yet));
}

BOOST_AUTO_TEST_CASE(verify_finds_a_damaged_part_and_a_missing_one_and_a_backup_repairs_them) {
    office_with_files s;
    attachment what = s.attach_at(s.hub, "site", "k", 1'000);
    s.run_ms(3'000);
    const std::string part = s.archived_parts().at(0);
    s.store.objects.at(part).back() ^= std::byte{1};
    BOOST_TEST(s.problems().at(0).problem->detail.find("is damaged") != std::string::npos);
    BOOST_TEST(must_be(check_objects(*s.store.open())).damaged.size() == 1U);
    restore_report told;
    BOOST_TEST(part_files_of(s.restored({}, &told)).empty());
    BOOST_TEST(told.lost_attachments == 1U);

    s.store.objects.erase(part);
    BOOST_TEST(s.problems().at(0).problem->detail.find("is missing") != std::string::npos);
    BOOST_TEST(must_be(check_objects(*s.store.open())).missing.size() == 1U);
    must_be(s.backup(s.hub, {}));
    s.expect_verified();
    BOOST_TEST(s.has(s.restored({}), "site", what));
}

BOOST_AUTO_TEST_CASE(collect_keeps_what_any_value_names) {
    office_with_files s;
    host& other = s.second_member();
    std::vector<attachment> kept;
    auto next = [&] {
        auto file = noise_of(kept.size() + 1, kept.size() + 1);
        return kept
            .emplace_back(
                must_be(try_attach(s, s.hub, "", "k", file, {.writes_reference = false})).what)
            .text();
    };
    must_be(s.hub->lww_register<std::string>("register").set(next()));
    must_be(s.hub->set<std::string>("set").add(next()));
    must_be(s.hub->list("list").push_back(next()));
    must_be(s.hub->text("text").append("see ![](" + next() + ")"));
    must_be(s.hub->map("map").map("inner").put("photo", next()));
    const std::string sibling = next();
    const std::string loser = next();
    const std::string hidden = next();
    s.run_ms(2'000);
    s.cut("hub", "other");
    must_be(s.hub->mv_register<std::string>("siblings").set(sibling));
    must_be(s.hub->lww_register<std::string>("lost").set(loser));
    must_be(s.hub->lww_register<std::string>("hidden").set(hidden));
    s.run_ms(100);
    must_be(other->mv_register<std::string>("siblings").set("none"));
    must_be(other->lww_register<std::string>("lost").set("none"));
    must_be(other->map("hidden").put("type", "another"));
    s.network().heal_all();
    attachment gone = s.attach_at(s.hub, "", "gone", 100);
    must_be(s.hub->remove("gone"));
    s.run_ms(20'000);

    collect_report report = s.collect("");
    BOOST_TEST((report.freed == 1U && report.freed_bytes == gone.size));
    for (host* at : {&s.hub, &other}) {
        for (const attachment& one : kept) BOOST_TEST(s.has(*at, "", one), one.size);
        BOOST_TEST(fails_with(read_in(s, *at, "", gone), errc::not_found));
        BOOST_TEST(part_files_of(*at).size() == kept.size());
    }
}

BOOST_AUTO_TEST_CASE(collect_frees_only_what_stayed_unused_for_the_whole_time) {
    office_with_files s;
    const collect_options minute{.unused_ms = 60'000};
    attachment named = s.attach_at(s.hub, "site", "named", 10);
    attachment gone = s.attach_at(s.hub, "site", "gone", 20);
    s.attach_at(s.hub, "site", "again", 30);
    for (const char* key : {"named", "gone", "again"}) must_be(s.hub->area("site").remove(key));
    BOOST_TEST(s.collect("site", {.unused_ms = 0, .dry_run = true}).freed == 3U);
    BOOST_TEST(s.collect("site", {.unused_ms = 60'000, .dry_run = true}).waiting == 3U);
    s.run_ms(70'000);
    BOOST_TEST(s.collect("site", minute).waiting_bytes == 60U); // a dry run has noted nothing

    must_be(s.hub->area("site").lww_register<std::string>("named").set(named.text()));
    s.attach_at(s.hub, "site", "again", 30);
    must_be(s.hub->area("site").remove("again"));
    s.run_ms(70'000);
    collect_report report = s.collect("site", minute);
    BOOST_TEST((report.freed_bytes == gone.size && report.waiting_bytes == 30U));
    must_be(s.hub->area("site").remove("named"));
    BOOST_TEST(s.collect("site", minute).waiting == 2U);
    BOOST_TEST(part_files_of(s.hub).size() == 2U);
}

BOOST_AUTO_TEST_CASE(what_is_attached_or_named_concurrently_stays) {
    for (bool attaches : {true, false}) {
        office_with_files s;
        host& gateway = s.gateway("gw", "site");
        attachment what = s.attach_at(s.hub, "site", "k", 1'000);
        must_be(s.hub->area("site").remove("k"));
        s.run_ms(3'000);
        s.cut("hub", "gw");
        if (attaches) s.attach_at(gateway, "site", "again", 1'000);
        if (!attaches)
            must_be(gateway->area("site").lww_register<std::string>("copy").set(what.text()));
        BOOST_TEST(s.collect("site").freed == 1U);
        BOOST_TEST(part_files_of(s.hub).empty());
        s.network().heal_all();
        s.run_ms(60'000);
        BOOST_TEST((s.has(s.hub, "site", what) && s.has(gateway, "site", what)), attaches);
    }
}

BOOST_AUTO_TEST_CASE(a_member_without_the_bytes_ends_its_search_after_a_restart) {
    office_with_files s;
    host& gateway = s.gateway("gw", "site");
    must_be(gateway.stop());
    gateway.options().attachments_on_demand = true;
    s.start(gateway);
    attachment what = s.attach_at(s.hub, "site", "k", 1'000);
    s.run_ms(3'000);
    s.cut("hub", "gw");
    must_be(s.hub->area("site").remove("k"));
    must_be(gateway->area("site").lww_register<std::string>("copy").set(what.text()));
    BOOST_TEST(s.collect("site").freed == 1U);
    {
        const auto upload = local_member_of(driver_of(*gateway)).attachments().pin();
        s.network().heal_all();
        s.run_ms(30'000); // an upload puts the search off
        BOOST_TEST_REQUIRE(status_at(gateway, "site", what).size == 0U);
    }
    must_be(gateway.stop());
    s.start(gateway);
    must_be(gateway->open_area("site"));
    s.run_ms(30'000);
    BOOST_TEST(status_at(s.hub, "site", what).size == what.size);
}

BOOST_AUTO_TEST_CASE(a_deletion_that_a_power_cut_takes_back_has_erased_no_file) {
    int taken_back = 0;
    for (const char* area : {"", "site"}) {
        for (std::int64_t cut_ms = 0; cut_ms < 60; cut_ms += 3) {
            story s;
            host& alone = s.open("alone", {}, sync_policy::interval);
            const attachment what = attach_in(s, alone, area, "k", noise_of(1'000, 1));
            s.run_ms(2'000);
            must_be(alone->area(area).remove("k"));
            must_be(collect_attachments(alone->area(area), {.unused_ms = 0}));
            s.run_ms(cut_ms);
            alone.kill(true);
            s.start(alone);
            if (!attachment_at(alone->area(area), "k")) continue;
            ++taken_back;
            BOOST_TEST(read_in(s, alone, area, what).has_value(), area << " after " << cut_ms);
        }
    }
    BOOST_TEST(taken_back > 0);
}

BOOST_AUTO_TEST_CASE(a_start_erases_what_waited_for_a_sync_at_the_close) {
    story s;
    host& alone = s.open("alone", {}, sync_policy::interval);
    attach_in(s, alone, "site", "k", noise_of(1'000, 1));
    s.run_ms(2'000);
    must_be(alone->area("site").remove("k"));
    must_be(collect_attachments(alone->area("site"), {.unused_ms = 0}));
    s.run_ms(1);
    must_be(alone.stop());
    BOOST_TEST_REQUIRE(part_files_of(alone).size() == 1U);
    s.start(alone);
    s.run_ms(2'000);
    BOOST_TEST(part_files_of(alone).empty());
}

BOOST_AUTO_TEST_CASE(steady_writes_do_not_keep_a_collected_file) {
    for (sync_policy sync : {sync_policy::commit, sync_policy::interval, sync_policy::none}) {
        story s;
        host& alone = s.open("alone", {}, sync);
        attach_in(s, alone, "", "k", noise_of(1'000, 1));
        must_be(alone->remove("k"));
        must_be(collect_attachments(*alone, {.unused_ms = 0}));
        for (int ms = 0; ms < 200; ++ms) {
            add_to(alone, "n");
            s.run_ms(1);
        }
        BOOST_TEST(part_files_of(alone).empty(), to_string(sync));
    }
}

BOOST_AUTO_TEST_CASE(a_part_that_another_file_has_stays) {
    office_with_files s;
    bytes file = noise_of(limits::attachment_part_bytes + 1, 1);
    attach_in(s, s.hub, "", "gone", file);
    file.back() ^= std::byte{1};
    attachment kept = attach_in(s, s.hub, "", "kept", file);
    must_be(s.hub->remove("gone"));
    BOOST_TEST(s.collect("").freed == 1U);
    BOOST_TEST(part_files_of(s.hub).size() == 2U);
    BOOST_TEST((read_in(s, s.hub, "", kept) == file));
}

BOOST_AUTO_TEST_CASE(a_revert_brings_back_what_was_collected_or_names_it) {
    office_with_files s;
    host& other = s.second_member();
    attachment back = s.attach_at(s.hub, "site", {"note:1", "photo"}, 1'000);
    attachment lost = s.attach_at(s.hub, "site", {"note:2", "photo"}, 2'000);
    std::string then = s.now();
    for (const char* key : {"note:1", "note:2"}) must_be(s.hub->area("site").remove(key));
    BOOST_TEST(s.collect("site").freed == 2U);
    BOOST_TEST(part_files_of(other).empty());
    std::erase_if(s.store.objects, [&](const auto& one) {
        return one.first.ends_with(object_of_part(sha256_of(noise_of(2'000, 2'000))));
    });

    revert_report report =
        must_be(s.revert_in(s.hub, "site", {.prefixes = {"note:"}, .to = {then}}));
    BOOST_TEST(report.returned_attachments == 1U);
    BOOST_TEST_REQUIRE(report.lost_attachment_names.size() == 1U);
    BOOST_TEST(report.lost_attachment_names[0].starts_with("the attachment of 'note:2'"));
    s.run_ms(3'000);
    BOOST_TEST(s.has(other, "site", back));
    BOOST_TEST(!read_in(s, s.hub, "site", lost));
}

BOOST_AUTO_TEST_CASE(after_a_revert_at_a_gateway_the_office_fetches_the_file_from_its_archive) {
    office_with_files s;
    host& gateway = s.gateway("gw", "site");
    attachment what = s.attach_at(gateway, "site", {"note", "photo"}, 1'000);
    s.run_ms(5'000);
    std::string then = s.now();
    must_be(s.hub->area("site").remove("note"));
    BOOST_TEST(s.collect("site").freed == 1U);
    s.run_ms(15'000);
    BOOST_TEST(must_be(s.revert_in(gateway, "site", {.prefixes = {"note"}, .to = {then}}))
                   .lost_attachments == 1U);
    s.run_ms(60'000);
    BOOST_TEST(s.has(gateway, "site", what));
}

BOOST_AUTO_TEST_CASE(a_reference_without_a_file_is_named_and_collect_brings_the_file_back) {
    office_with_files s;
    attachment what = s.attach_at(s.hub, "site", "k", 1'000);
    s.run_ms(3'000);
    must_be(s.hub->area("site").remove("k"));
    BOOST_TEST(s.collect("site").freed == 1U);
    must_be(s.hub->area("site").map("again").put("photo", what.text()));
    s.run_ms(3'000);
    restore_report told;
    s.restored({}, &told);
    BOOST_TEST_REQUIRE(told.lost_attachment_names.size() == 1U);
    BOOST_TEST(told.lost_attachment_names[0].starts_with("the attachment of 'again'"));
    s.collect("site");
    s.run_ms(60'000);
    BOOST_TEST(s.has(s.hub, "site", what));
}

BOOST_AUTO_TEST_CASE(an_attachment_is_a_member_of_a_struct) {
    office_with_files s;
    auto file = [&](std::size_t size) {
        return must_be(try_attach(s, s.hub, "", "visit:1", noise_of(size, size),
                                  {.writes_reference = false}))
            .what;
    };
    auto visits = s.hub->documents<site_visit>("visit:");
    site_visit visit{"pump", {}, {}, {}};
    must_be(visits.put("visit:1", visit));
    BOOST_TEST((must_be(visits.get("visit:1")) == visit));
    visit = {"pump", file(1), file(2), {file(3), file(4)}};
    must_be(visits.put("visit:1", visit));
    BOOST_TEST((must_be(visits.get("visit:1")) == visit));
    BOOST_TEST((attachment_at(*s.hub, {"visit:1", "photo"}) == visit.photo));
    BOOST_TEST(s.collect("").freed == 0U);
    must_be(s.hub->remove_wins_map("visit:1").put("photo", "pump.jpg"));
    BOOST_TEST(!visits.get("visit:1"));
}

BOOST_AUTO_TEST_SUITE_END()

} // namespace weft::sim
