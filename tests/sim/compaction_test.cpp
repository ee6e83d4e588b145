#include "tests/sanitized.hpp"
#include "tests/sim/archiving_office.hpp"
#include "tests/sim/crash_images.hpp"
#include "tests/sim/device_story.hpp"
#include "tests/sim/readings.hpp"

namespace weft::sim {
namespace {

constexpr std::array<std::string_view, 2> compacted_areas = {"", "site"};

std::string reading_key(std::uint64_t number) { return "r:" + std::to_string(1'000 + number); }

void write_readings(story& s, host& at, std::string_view area, std::uint64_t count) {
    for (std::uint64_t i = 0; i < count; ++i) {
        must_be(at->area(area).map(reading_key(i)).put("v", letters_of(200, i)));
        if (i % 10 == 0) s.run_ms(10);
    }
    s.run_ms(100);
}

// Each tenth stays.
void delete_readings(story& s, host& at, std::string_view area, std::uint64_t count) {
    for (std::uint64_t i = 0; i < count; ++i) {
        if (i % 10 != 0) must_be(at->area(area).remove(reading_key(i)));
    }
    s.run_ms(100);
}

void expect_readings(host& at, std::string_view area, std::uint64_t count) {
    BOOST_REQUIRE_EQUAL(must_be(at->area(area).keys("r:")).size(), count / 10);
    for (std::uint64_t i = 0; i < count; i += 10) {
        auto field = at->area(area).map(reading_key(i)).lww_register<std::string>("v").get();
        BOOST_REQUIRE(must_be(field) == letters_of(200, i));
    }
}

std::string file_with(host& at, const std::string& text) {
    for (const std::string& name : at.directory().names()) {
        if (as_text(at.directory().contents(name)).find(text) != std::string_view::npos)
            return name;
    }
    return "";
}

std::string reasons_of(const compaction_report& report) {
    std::string out;
    for (const kept_files& one : report.kept)
        out += one.area + " " + one.what + ": " + one.why + "\n";
    return out;
}

host& open_recorder(story& s, std::uint64_t cache_bytes) {
    host& out = s.add("a", {});
    out.options().packed = codec::none;
    out.options().cache_bytes = cache_bytes;
    s.start(out);
    return out;
}

} // namespace

BOOST_AUTO_TEST_SUITE(compacted_stores)

BOOST_AUTO_TEST_CASE(a_deleted_value_of_each_type_is_erased_or_named_in_the_report) {
    using step = std::function<void(replica&, const std::string& secret)>;
    struct deletion {
        step write;
        step erase;
        std::string reported = {};
    };
    const step remove_key = [](replica& in, const auto&) { must_be(in.remove("k")); };
    const step remove_secret_key = [](replica& in, const auto& key) { must_be(in.remove(key)); };
    const step add_to_remove_wins = [](replica& in, const auto& one) {
        must_be(in.remove_wins_set<std::string>("k").add(one));
        must_be(in.remove_wins_set<std::string>("k").add("stays"));
    };
    const step remove_from_remove_wins = [](replica& in, const auto& one) {
        must_be(in.remove_wins_set<std::string>("k").remove_element(one));
    };
    const step link_passage = [](replica& in, const auto& link) {
        must_be(in.text("k").append("stays, goes, stays"));
        must_be(in.text("k").format(0, 9, "bold", true));
        must_be(in.text("k").format(7, 4, "link", link));
    };
    const std::vector<deletion> all{
        {[](replica& in, const auto& one) { must_be(in.lww_register<std::string>(one).set(one)); },
         remove_secret_key},
        {[](replica& in, const auto& one) { must_be(in.mv_register<std::string>("k").set(one)); },
         remove_key},
        {[](replica& in, const auto& one) { must_be(in.flag(one).enable()); }, remove_secret_key},
        {[](replica& in, const auto& one) { must_be(in.set<std::string>("k").add(one)); },
         remove_key},
        {[](replica& in, const auto& one) { must_be(in.grow_set<std::string>("k").add(one)); },
         remove_key},
        {[](replica& in, const auto& one) { must_be(in.map(one).put(one, one)); },
         remove_secret_key},
        {[](replica& in, const auto& one) {
             must_be(in.remove_wins_map(one).put({{"title", one}}));
         },
         remove_secret_key},
        {[](replica& in, const auto& one) { must_be(in.sorted_set("k").set(one, 1)); }, remove_key},
        {[](replica& in, const auto& one) { must_be(in.map("m:0").put("name", one)); },
         [](replica& in, const auto&) { must_be(in.remove("m:0")); }},
        {[](replica& in, const auto& one) {
             must_be(in.list<std::string>("k").push_back(one));
             must_be(in.list<std::string>("k").push_back("stays"));
         },
         [](replica& in, const auto&) { must_be(in.list<std::string>("k").erase(0, 1)); }},
        {link_passage, [](replica& in, const auto&) { must_be(in.text("k").erase(7, 4)); }},
        {link_passage,
         [](replica& in, const auto&) { must_be(in.text("k").format(7, 4, "link", value())); }},
        {[](replica& in, const auto& one) {
             must_be(in.map("k").put("yjs.0123", value::of_bytes(as_bytes(one))));
         },
         [](replica&, const auto&) {}, "documents of editors"},
        {link_passage, remove_key, "names of deleted objects"},
        {add_to_remove_wins, remove_from_remove_wins, "removed elements"},
        {add_to_remove_wins,
         [&](replica& in, const auto& one) {
             remove_from_remove_wins(in, one);
             remove_key(in, one);
         }},
        {[](replica& in, const auto& one) { must_be(in.counter(one).increment()); },
         remove_secret_key, "names of deleted objects"},
        {[](replica& in, const auto& one) { must_be(in.map(one).text("t").append("x")); },
         remove_secret_key, "names of deleted objects"},
    };
    const std::string secret = "A" + letters_of(24, 900);
    for (std::size_t number = 0; number < 2 * all.size(); ++number) {
        BOOST_TEST_INFO_SCOPE("deletion " << number / 2 << (number % 2 == 0 ? "" : ", packed"));
        const deletion& one = all[number / 2];
        story s;
        host& a = open_recorder(s, number % 2 == 0 ? unlimited_cache : 20'000);
        replica in = a->area(compacted_areas[number / 2 % 2]);
        must_be(in.add_index("m:", "name"));
        one.write(in, secret);
        for (std::uint64_t i = 1; i < 300; ++i)
            must_be(in.map("m:" + std::to_string(i)).put("name", letters_of(100, 5'000 + i)));
        s.run_ms(12'000); // for a checkpoint
        BOOST_TEST(file_with(a, secret) != "");
        one.erase(in, secret);
        const auto parts = in.text("k").parts().value_or(std::vector<text_part>());

        const compaction_report report = must_be(compact_at(s, a));
        BOOST_TEST((in.text("k").parts().value_or(std::vector<text_part>()) == parts));
        must_be(a.stop());
        BOOST_TEST(report.kept.size() == (one.reported.empty() ? 0U : 1U), reasons_of(report));
        BOOST_TEST(reasons_of(report).find(one.reported) != std::string::npos);
        const bool may_stay = one.reported == "removed elements" ||
                              one.reported == "documents of editors" ||
                              reasons_of(report).find(secret) != std::string::npos;
        BOOST_TEST((file_with(a, secret) != "") == may_stay, file_with(a, secret));
    }
}

BOOST_AUTO_TEST_CASE(text_that_is_typed_into_an_erased_format_does_not_get_the_one_before) {
    for (const bool has_pairs : {false, true}) {
        story s;
        host& a = s.add("a", {"b"});
        host& b = s.add("b", {});
        s.start(a);
        s.start(b);
        s.run_ms(2'000);
        const auto linked = [](const char* letters, const char* link) {
            return text_part{letters, value::absent(), {{"link", link}}};
        };
        if (has_pairs) {
            must_be(a->text("k").append("aaabbbccc"));
            for (std::size_t at = 0; const char* link : {"X", "Y", "X"})
                must_be(a->text("k").format(3 * at++, 3, "link", link));
        } else {
            must_be(a->untyped("k").set_parts(
                {linked("aaa", "X"), linked("bbb", "Y"), linked("ccc", "X")}));
        }
        s.expect_equal();
        s.isolate(b);
        must_be(a->text("k").erase(6, 3));
        must_be(b->text("k").insert(7, "NEW"));
        must_be(compact_at(s, a));
        s.heal();
        s.expect_equal();
        const std::vector wanted{linked("aaa", "X"), linked("bbb", "Y"),
                                 text_part{"NEW", value::absent(), {}}};
        BOOST_TEST((must_be(b->text("k").parts()) == wanted));
    }
}

BOOST_AUTO_TEST_CASE(no_file_of_a_lone_member_keeps_a_deleted_value) {
    for (const std::uint64_t cache_bytes : {unlimited_cache, std::uint64_t{20'000}}) {
        story s;
        host& a = open_recorder(s, cache_bytes);
        std::vector<std::string> secrets;
        auto secret = [&] { return secrets.emplace_back(letters_of(24, 900 + secrets.size())); };
        for (const std::string_view area : compacted_areas) {
            replica in = a->area(area);
            must_be(in.add_index("m:", "name"));
            must_be(in.lww_register<std::string>("overwritten").set(secret()));
            must_be(in.set<std::string>("set").add(secret()));
            must_be(in.set<std::string>("set").add("stays"));
            must_be(in.text("text").append("stays " + secret()));
            must_be(in.lww_register<std::string>("expires").set(secret()));
            must_be(in.lww_register<std::string>("expires").expire_after(std::chrono::seconds(20)));
            for (std::uint64_t i = 0; i < 300; ++i)
                must_be(in.map("m:" + std::to_string(i)).put("name", letters_of(24, 5'000 + i)));
            must_be(in.map("m:150").put("name", secret()));
            write_readings(s, a, area, 400);
            must_be(outcome_in<snapshot_info>(s, [&](const auto& done) { in.snapshot(done); }));
        }
        s.run_ms(12'000); // for a checkpoint
        secrets.push_back(letters_of(200, 7).substr(50, 24));
        for (const std::string& one : secrets) BOOST_TEST(file_with(a, one) != "");
        for (std::size_t first = 0; const std::string_view area : compacted_areas) {
            replica in = a->area(area);
            must_be(in.lww_register<std::string>("overwritten").set("new"));
            must_be(in.set<std::string>("set").remove_element(secrets[first + 1]));
            must_be(in.text("text").assign("stays "));
            must_be(in.map("m:150").put("name", "new"));
            delete_readings(s, a, area, 400);
            first += 5;
        }
        s.run_ms(15'000);
        const std::uint64_t before = used_bytes(a);
        const std::uint64_t freeable = a->status()->disk.freeable_bytes;

        const compaction_report report = must_be(compact_at(s, a));
        BOOST_TEST(reasons_of(report) == "");
        BOOST_TEST(report.areas == 2U);
        for (const std::string& one : secrets) BOOST_TEST(file_with(a, one) == "");
        BOOST_TEST(used_bytes(a) < before / 2);
        BOOST_TEST(report.freed_bytes() > before / 2);
        BOOST_TEST((freeable > report.freed_bytes() / 2 && freeable < before));
        BOOST_TEST(a->status()->disk.freeable_bytes < freeable / 10);
        s.run_ms(12'000);
        for (const std::string& one : secrets) BOOST_TEST(file_with(a, one) == "");
        a.kill(true);
        s.start(a);
        for (const std::string_view area : compacted_areas) expect_readings(a, area, 400);
        BOOST_TEST(!reported(a, "file.missing"));
    }
}

BOOST_AUTO_TEST_CASE(nothing_goes_unasked_and_an_area_can_be_compacted_alone) {
    story s;
    host& a = open_recorder(s, unlimited_cache);
    for (const std::string_view area : compacted_areas) {
        write_readings(s, a, area, 100);
        delete_readings(s, a, area, 100);
    }
    const std::uint64_t before = used_bytes(a);
    s.run_ms(600'000); // the area closes
    BOOST_TEST(used_bytes(a) >= before);
    BOOST_TEST(must_be(compact_at(s, a, "site")).areas == 1U);
    BOOST_TEST(a->status()->log_first == 0U);
    BOOST_TEST(a->area("site").status()->log_first > 0U);

    std::optional<error> second;
    compact(*a, [](const result<compaction_report>&) {});
    compact(*a, [&](const result<compaction_report>& done) { second = done.error(); });
    s.wait_until([&] { return second.has_value(); });
    BOOST_TEST((second->code == errc::outdated));
    BOOST_REQUIRE(a.stop());
}

BOOST_AUTO_TEST_CASE(a_power_cut_at_any_operation_loses_nothing) {
    const std::size_t every = tests::in_parts && std::getenv("WEFT_ALL_CUTS") == nullptr ? 40 : 1;
    for (const std::uint64_t cache_bytes : {unlimited_cache, std::uint64_t{8'000}}) {
        story s;
        host& a = open_recorder(s, cache_bytes);
        for (const std::string_view area : compacted_areas) {
            write_readings(s, a, area, 60);
            must_be(outcome_in<snapshot_info>(
                s, [&](const auto& done) { a->area(area).snapshot(done); }));
            s.run_ms(6'000);
            delete_readings(s, a, area, 60);
        }
        crash_images images{random_generator(seeds::unit)};
        a.directory().on_change = [&] {
            images.each(a.directory(), 0, [&](std::unique_ptr<sim_directory> image) {
                if (images.given() % every != tests::this_turn() % every) return;
                cluster aside({.seed = seeds::unit + 1}); // else new files get the old names
                host& opened = aside.add("a", {});
                opened.options().cache_bytes = cache_bytes;
                opened.replace_directory(std::move(image));
                story::start(opened);
                for (const std::string_view area : compacted_areas)
                    expect_readings(opened, area, 60);
                BOOST_REQUIRE(!reported(opened, "file.missing"));
                BOOST_REQUIRE_EQUAL(reasons_of(must_be(compact_at(aside, opened))), "");
                BOOST_REQUIRE_EQUAL(file_with(opened, letters_of(200, 7).substr(50, 24)), "");
            });
        };
        must_be(compact_at(s, a));
        a.directory().on_change = nullptr;
        BOOST_TEST_MESSAGE(images.given() << " images");
        BOOST_TEST(images.given() > 50U);
    }
}

BOOST_AUTO_TEST_CASE(a_snapshot_that_does_not_read_back_costs_no_other_file) {
    story s;
    host& a = open_recorder(s, unlimited_cache);
    write_readings(s, a, "", 100);
    must_be(outcome_in<snapshot_info>(s, [&](const auto& done) { a->snapshot(done); }));
    delete_readings(s, a, "", 100);
    const std::vector<std::string> before = a.directory().names();
    a.on_event = [&](const log_event& event) {
        if (event.what != "snapshot.written") return;
        auto names = a.directory().names();
        std::erase_if(names, [](const std::string& name) {
            return !name.starts_with("snapshot-") || !name.ends_with(".weft");
        });
        bytes content = a.directory().contents(names.back());
        content[content.size() / 2] ^= std::byte{1};
        a.directory().alter(names.back(), std::move(content));
    };
    const auto report = compact_at(s, a);
    a.on_event = nullptr;
    BOOST_REQUIRE(!report);
    BOOST_TEST(report.error().detail.find("cannot be read back") != std::string::npos);
    BOOST_TEST(std::ranges::includes(a.directory().names(), before));
    a.kill(true);
    s.start(a);
    expect_readings(a, "", 100);
}

BOOST_AUTO_TEST_CASE(the_log_stays_for_an_absent_member_until_it_has_it) {
    for (const bool restarts : {false, true}) {
        story s;
        host& a = s.open("a", {"b"});
        host& b = s.open("b", {"a"});
        for (const std::string_view area : compacted_areas) write_readings(s, a, area, 10);
        s.run_ms(3'000);
        BOOST_REQUIRE(b.stop());
        for (const std::string_view area : compacted_areas) {
            write_readings(s, a, area, 100);
            delete_readings(s, a, area, 100);
        }
        if (restarts) {
            BOOST_REQUIRE(a.stop());
            s.start(a);
        }
        const std::string why =
            restarts ? " log: not confirmed by 'sim:b'\n" : " log: not confirmed by 'b'\n";
        BOOST_TEST(reasons_of(must_be(compact_at(s, a))) == why + "site" + why);
        s.start(b);
        s.run_ms(10'000);
        for (const std::string_view area : compacted_areas) expect_readings(b, area, 100);
        BOOST_TEST(!reported(b, "transfer.done"));
        s.run_ms(600'000); // the areas close, and forget their channels
        BOOST_TEST(reasons_of(must_be(compact_at(s, a))) == "");
    }
}

BOOST_AUTO_TEST_CASE(the_log_stays_for_a_member_that_gets_only_bundles) {
    story s;
    host& a = s.open("a", {});
    host& ship = s.open("ship", {});
    auto carry = [&](host& from, host& to) {
        const auto made = must_be(outcome_in<bundle_content>(
            s, [&](const auto& done) { from->make_bundle(to.applied(), done); }));
        must_be(outcome_in<bundle_outcome>(
            s, [&](const auto& done) { to->take_bundle(encode_bundle(made), done); }));
    };
    add_to(ship, "visits");
    s.run_ms(100);
    carry(ship, a);
    write_readings(s, a, "", 100);
    delete_readings(s, a, "", 100);
    BOOST_REQUIRE(a.stop());
    s.start(a);
    s.run_ms(3'000'000); // it no longer expects members to dial again
    BOOST_TEST(reasons_of(must_be(compact_at(s, a))) == " log: not confirmed by 'ship'\n");
    carry(a, ship);
    expect_readings(ship, "", 100);
}

BOOST_AUTO_TEST_CASE(the_log_stays_for_the_archive) {
    archiving_office s;
    for (const std::string_view area : compacted_areas) write_readings(s, s.hub, area, 10);
    s.run_ms(3'000);
    s.store.unreachable = true;
    for (const std::string_view area : compacted_areas) {
        write_readings(s, s.hub, area, 100);
        delete_readings(s, s.hub, area, 100);
    }
    BOOST_TEST(reasons_of(must_be(compact_at(s, s.hub))) ==
               " log: not confirmed by the archive\nsite log: not confirmed by the archive\n");
    s.store.unreachable = false;
    s.run_ms(120'000);
    BOOST_TEST(reasons_of(must_be(compact_at(s, s.hub))) == "");
    BOOST_TEST(s.hub->status()->archive->waiting.operations == 0U);
}

BOOST_AUTO_TEST_CASE(a_device_keeps_its_changes_and_gets_those_of_a_compacted_member) {
    device_story s;
    host& tab = s.open_device("tab", {.write = {"site"}});
    s.add_in(s.hub, "site");
    s.expect_count(tab, "site", 1);
    s.add_in(tab, "site");
    s.expect_count(s.hub, "site", 2);
    s.run_ms(3'000);
    BOOST_TEST(reasons_of(must_be(compact_at(s, tab))) ==
               "site log: in case a member is restored\n");

    BOOST_REQUIRE(tab.stop());
    write_readings(s, s.hub, "site", 100);
    delete_readings(s, s.hub, "site", 100);
    for (host* one : {&s.hub, &s.other}) {
        BOOST_TEST(reasons_of(must_be(compact_at(s, *one))) == "");
    }
    for (host* one : {&s.hub, &s.other}) one->kill(false);
    s.start(tab);
    s.add_in(tab, "site", 5);
    BOOST_TEST(reasons_of(must_be(compact_at(s, tab))).find("not confirmed") != std::string::npos);
    for (host* one : {&s.hub, &s.other}) s.start(*one);
    s.expect_count(s.hub, "site", 7, 120'000);
    s.run_ms(10'000);
    expect_readings(tab, "site", 100);
}

BOOST_AUTO_TEST_CASE(a_device_with_a_full_log_writes_again_after_a_compaction_and_an_upload) {
    device_story s;
    host& tab = s.machine_for("tab", s.invite("tab", {.grants = {.write = {"site"}}}));
    tab.options().log_bytes_max = 10'000;
    s.start(tab);
    s.add_in(s.hub, "site");
    s.expect_count(tab, "site", 1);
    for (host* one : {&s.hub, &s.other}) one->kill(false);
    write_readings(s, tab, "site", 100);
    must_be(compact_at(s, tab));
    BOOST_TEST((tab->area("site").counter("n").increment().error().code == errc::over_budget));
    for (host* one : {&s.hub, &s.other}) s.start(*one);
    s.wait_until([&] { return tab->area("site").counter("n").increment().has_value(); }, 120'000);
}

BOOST_AUTO_TEST_CASE(a_value_that_has_just_expired_goes_too) {
    story s;
    host& a = open_recorder(s, unlimited_cache);
    const std::string secret = letters_of(24, 1);
    must_be(a->lww_register<std::string>("k").set(secret));
    must_be(a->lww_register<std::string>("k").expire_after(std::chrono::milliseconds(1'500)));
    s.run_ms(1'501);
    BOOST_TEST(reasons_of(must_be(compact_at(s, a))) == "");
    BOOST_TEST(file_with(a, secret) == "");
}

BOOST_AUTO_TEST_SUITE_END()

} // namespace weft::sim
