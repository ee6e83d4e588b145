#include "base/limits.hpp"
#include "replica/api/area_move.hpp"
#include "tests/sanitized.hpp"
#include "tests/sim/attaching.hpp"

#include <map>

// Attachments between members.
namespace weft::sim {
namespace {

constexpr std::size_t one_part = limits::attachment_part_bytes;

// The partial members "left" and "right" hold "site", and are linked only with the full member "hub".
struct hub_story : story {
    explicit hub_story(std::int64_t bytes_per_ms = 100'000,
                       const std::function<void(replica_options&)>& adjust_right = {})
        : story({.latency_us_min = 10'000,
                 .latency_us_max = 10'000,
                 .bytes_per_ms_min = bytes_per_ms,
                 .bytes_per_ms_max = bytes_per_ms,
                 .window_bytes = 64U << 20U}),
          hub(add("hub", {"left", "right"})), left(add("left", {"hub"})),
          right(add("right", {"hub"})) {
        network().on_frame = [this](const std::string& from, const std::string& to,
                                    byte_view body) { sent[from + ">" + to] += body.size(); };
        left.options().hold = right.options().hold = {"site"};
        if (adjust_right) adjust_right(right.options());
        for (const auto& one : all()) start(*one);
        run_ms(5'000);
    }
    void expect_here(host& at, std::string_view area, const attachment& what,
                     std::int64_t ms_max = 60'000) {
        wait_until([&] { return status_at(at, area, what).is_here; }, ms_max);
    }
    result<void> release(host& at, std::int64_t timeout_ms) {
        return outcome_in<void>(*this,
                                [&](const auto& done) { at->release("site", timeout_ms, done); });
    }
    static void damage_a_part(host& at) {
        std::string name = part_files_of(at).at(0);
        bytes content = at.directory().contents(name);
        content.at(content.size() / 2) ^= std::byte{1};
        at.directory().alter(name, content);
    }

    host& hub;
    host& left;
    host& right;
    std::map<std::string, std::size_t> sent;
};

} // namespace

BOOST_AUTO_TEST_SUITE(simulated_attachments)

BOOST_AUTO_TEST_CASE(an_acknowledgement_covers_the_bytes_and_waits_while_they_move) {
    hub_story s(100); // a file takes 30 s
    auto expect_at_hub = [](const std::pair<result<void>, bool>& outcome) {
        BOOST_TEST(outcome.first.has_value());
        BOOST_TEST(outcome.second);
    };
    for (const char* area : {"", "site"}) {
        auto acknowledged = [&](host& at, std::uint64_t seed, ack_level level,
                                const std::function<void()>& meanwhile) {
            const attached done =
                try_attach(s, at, area, "video", noise_of(3'000'000, seed)).value();
            const auto reached = outcome_in<void>(s, [&](const auto& answer) {
                done.made.when(level, 15'000, answer);
                meanwhile();
            });
            return std::pair(reached, status_at(s.hub, area, done.what).is_here);
        };
        expect_at_hub(acknowledged(s.left, 1, ack_level::replicated(2), [] {}));
        (void)try_attach(s, s.left, area, "ahead", noise_of(2'500'000, 9)).value();
        s.run_ms(100);
        expect_at_hub(acknowledged(s.left, 2, ack_level::majority(), [] {}));
        // The other holders are partial, and so write no notes.
        expect_at_hub(acknowledged(s.hub, 3, ack_level::majority(), [] {}));
        s.right.kill(true);
        s.run_ms(60'000);
        expect_at_hub(acknowledged(s.hub, 5, ack_level::majority(), [] {}));
        s.start(s.right);
        s.run_ms(120'000);

        const auto [cut_off, is_there] = acknowledged(s.left, 4, ack_level::majority(), [&] {
            s.run_ms(5'000);
            s.isolate(s.left);
        });
        BOOST_TEST((cut_off.error().code == errc::timed_out));
        BOOST_TEST(!is_there);
        s.heal();
        s.run_ms(120'000);
    }
}

BOOST_AUTO_TEST_CASE(a_file_passes_over_a_hub_and_is_stored_once_in_each_area) {
    hub_story s;
    for (const char* area : {"", "site"}) {
        for (std::size_t size : {std::size_t{0}, std::size_t{1}, one_part, one_part + 1}) {
            const bytes file = noise_of(size, size);
            attachment what = attach_in(s, s.left, area, {"note", "photo"}, file);
            BOOST_TEST(what.size == size);
            s.expect_here(s.right, area, what);
            BOOST_TEST((attachment_at(s.right->area(area), {"note", "photo"}).value() == what));
            BOOST_TEST((read_in(s, s.right, area, what).value() == file));
            BOOST_TEST(outcome_in<void>(s, [&](const auto& done) {
                           when_kept(s.left->area(area), what, 1, 5'000, done);
                       }).has_value());
            BOOST_TEST(status_at(s.left, area, what).kept_by == std::vector<std::string>{"hub"});
            BOOST_TEST(!status_at(s.left, area, what).only_here);
        }
    }
    s.sent.clear();
    attach_in(s, s.right, "site", "copy", noise_of(one_part, one_part));
    s.run_ms(5'000);
    BOOST_TEST(s.sent["right>hub"] < 10'000U);
    for (const auto& one : s.all()) BOOST_TEST(part_files_of(*one).size() == 8U);
    BOOST_TEST(
        (attachments_by_area(*s.right).value() ==
         std::vector<attachment_totals>{{"", 4, 2 * one_part + 2}, {"site", 4, 2 * one_part + 2}}));
}

BOOST_AUTO_TEST_CASE(a_small_change_passes_a_transfer_on_one_megabit_within_a_second) {
    hub_story s(125);
    attachment what = attach_in(s, s.left, "site", "video", noise_of(3'000'000, 1));
    const std::int64_t began_ms = s.now_ms();
    for (std::int64_t count = 1; count <= 8; ++count) {
        s.run_ms(1'700);
        const char* area = count % 2 == 0 ? "" : "site";
        BOOST_REQUIRE(s.left->area(area).lww_register("state").set(count));
        s.wait_until(
            [&] { return s.hub->area(area).lww_register("state").get().value() == value(count); },
            1'000);
    }
    BOOST_TEST(!status_at(s.hub, "site", what).is_here);
    s.expect_here(s.hub, "site", what);
    BOOST_TEST(s.now_ms() - began_ms < 30'000); // the line needs 24 s
}

BOOST_AUTO_TEST_CASE(a_backlog_of_changes_goes_before_an_attachment) {
    hub_story s(125);
    attachment what = attach_in(s, s.left, "site", "video", noise_of(3'000'000, 1));
    s.run_ms(2'000);
    BOOST_REQUIRE(
        s.left->area("site").lww_register("large").set(value::of_bytes(noise_of(500'000, 2))));
    s.wait_until([&] { return !s.hub->area("site").keys("large")->empty(); }, 5'500); // alone: 4 s
    BOOST_TEST(!status_at(s.hub, "site", what).is_here);
}

BOOST_AUTO_TEST_CASE(after_a_kill_of_either_side_no_stored_part_is_sent_again) {
    for (bool kills_giver : {true, false}) {
        hub_story s(2'000);
        s.right.kill(false);
        const bytes file = noise_of(3 * one_part, 1);
        attachment what = attach_in(s, s.left, "site", "video", file);
        s.wait_until([&] {
            return status_at(s.hub, "site", what).bytes_here > 2 * one_part + one_part / 2;
        });
        host& victim = kills_giver ? s.left : s.hub;
        victim.kill(true);
        s.sent.clear();
        s.start(victim);
        s.expect_here(s.hub, "site", what);
        BOOST_TEST(s.sent["left>hub"] < (kills_giver ? one_part / 2 : one_part) + 100'000);
        BOOST_TEST((read_in(s, s.hub, "site", what).value() == file));
        BOOST_TEST(part_files_of(s.hub).size() == 3U);
    }
}

BOOST_AUTO_TEST_CASE(a_line_that_breaks_more_often_than_a_part_takes_brings_it) {
    hub_story s(125);
    attachment what = attach_in(s, s.left, "site", "photo", noise_of(1'500'000, 1));
    for (int breaks = 0; !status_at(s.hub, "site", what).is_here; ++breaks) {
        BOOST_REQUIRE(breaks < 12);
        s.run_ms(4'000);
        s.network().cut("left", "hub");
    }
}

BOOST_AUTO_TEST_CASE(a_damaged_part_is_found_by_a_reader_and_fetched_anew) {
    hub_story s;
    const bytes file = noise_of(100'000, 1);
    attachment what = attach_in(s, s.left, "site", "photo", file);
    s.expect_here(s.right, "site", what);
    s.damage_a_part(s.right);
    BOOST_TEST((read_in(s, s.right, "site", what, 5'000).value() == file));
    BOOST_TEST(reported(s.right, "attachment.damaged"));
    BOOST_TEST(part_files_of(s.right).size() == 1U);
}

BOOST_AUTO_TEST_CASE(a_giver_finds_its_damage_takes_its_note_back_and_mends_it) {
    hub_story s;
    s.right.kill(false);
    const bytes file = noise_of(100'000, 1);
    attachment what = attach_in(s, s.left, "site", "photo", file);
    s.wait_until([&] { return !status_at(s.left, "site", what).kept_by.empty(); });
    s.left.kill(false);
    s.damage_a_part(s.hub);
    s.start(s.right);
    s.wait_until([&] { return reported(s.hub, "attachment.damaged"); });
    s.run_ms(2'000);
    BOOST_TEST(status_at(s.right, "site", what).kept_by.empty());
    BOOST_TEST(fails_with(read_in(s, s.right, "site", what, 1'000), errc::not_here_yet, "'left'"));
    BOOST_TEST(part_files_of(s.hub).at(0).ends_with(".damaged.weft"));
    s.start(s.left);
    BOOST_TEST((read_in(s, s.right, "site", what, 30'000).value() == file));
}

BOOST_AUTO_TEST_CASE(a_reference_works_only_in_its_area_and_keeps_its_key_there) {
    hub_story s;
    attachment what = attach_in(s, s.hub, "site", {"note:1", "photo"}, noise_of(1'000, 1));
    BOOST_REQUIRE(s.hub->area("other").lww_register("copy").set(what.text()));
    BOOST_TEST(fails_with(read_in(s, s.hub, "other", what), errc::not_found, "in another area"));
    BOOST_TEST(fails_with(attach_again(s.hub->area("other"), "again", what), errc::not_found));
    BOOST_TEST(attach_again(s.hub->area("site"), "again", what).has_value());
    BOOST_TEST(
        (status_at(s.hub, "site", what).keys == std::vector<std::string>{"again", "note:1"}));

    replica site = s.hub->area("site");
    BOOST_REQUIRE(site.set<std::string>("note:2").add(what.text()));
    BOOST_REQUIRE(site.lww_register("note:3").set(
        value::of_json("{\"a\":[\"" + what.text() + "\"]}").value()));
    BOOST_REQUIRE(site.lww_register("note:4").set("plain"));
    moved_batch moved = move_to_area(site, {.prefix = "note:", .to = "other"}).value();
    BOOST_TEST(moved.keys == 4U);
    BOOST_TEST(read_in(s, s.hub, "other", what).has_value());
    BOOST_TEST((status_at(s.hub, "other", what).keys == std::vector<std::string>{"note:1"}));
}

BOOST_AUTO_TEST_CASE(a_key_that_names_a_collected_file_does_not_move) {
    hub_story s;
    const attachment what = attach_in(s, s.hub, "site", {"note:1", "photo"}, noise_of(1'000, 1));
    replica site = s.hub->area("site");
    BOOST_REQUIRE(site.map("note:1").put("photo", "none"));
    s.run_ms(1'000);
    BOOST_REQUIRE_EQUAL(collect_attachments(site, {.unused_ms = 0}).value().freed, 1U);
    s.run_ms(5'000);
    BOOST_REQUIRE(site.map("note:1").put("photo", what.text()));
    const moved_batch moved = move_to_area(site, {.to = "other", .key = "note:1"}).value();
    BOOST_TEST(moved.left.at(0).why.detail.find("was collected") != std::string::npos);
}

BOOST_AUTO_TEST_CASE(a_field_of_an_object_in_a_list_is_named_by_its_position) {
    hub_story s;
    BOOST_REQUIRE(
        s.hub->untyped("items").insert_object({}, type_kind::map)->field("name").set("pump"));
    const attachment_place photo{"items", std::vector<std::string>{"0", "photo"}};
    attachment what = attach_in(s, s.hub, "", photo, noise_of(10, 1));
    BOOST_TEST((attachment_at(*s.hub, photo).value() == what));
    BOOST_TEST(fails_with(try_attach(s, s.hub, "", {"items", "photo"}, {}), errc::invalid_argument,
                          "position"));
}

BOOST_AUTO_TEST_CASE(what_cannot_be_attached_is_refused_and_leaves_nothing) {
    hub_story s;
    BOOST_REQUIRE(s.left->area("site").counter("n").increment());
    const bytes small = noise_of(10, 1);
    BOOST_TEST(fails_with(try_attach(s, s.left, "site", "n", small), errc::wrong_type));
    BOOST_TEST(fails_with(try_attach(s, s.left, "far", "k", small), errc::not_held));
    BOOST_TEST(fails_with(try_attach(s, s.left, "site", "k", small, {"a\r\nb/c"}),
                          errc::invalid_argument));
    BOOST_TEST(fails_with(
        try_attach(s, s.left, "site", "k", small, {.size = limits::attachment_bytes_max + 1}),
        errc::over_limit));
    s.left.directory().limit_to(7'000'000);
    BOOST_TEST(
        fails_with(try_attach(s, s.left, "site", "k", noise_of(2 * one_part, 1)), errc::disk_full));
    s.run_ms(100);
    BOOST_TEST(part_files_of(s.left).empty());
    BOOST_TEST(list_attachments(s.left->area("site")).value().empty());
    BOOST_TEST(s.left->area("site").keys("k")->empty());
    BOOST_TEST(s.left->area("site").counter("n").increment().has_value());
}

BOOST_AUTO_TEST_CASE(a_receiver_with_a_full_disk_waits_and_release_waits_for_the_bytes) {
    hub_story s(100'000, [](replica_options& right) { right.hold = {""}; });
    s.hub.directory().limit_to(3'000'000);
    const bytes file = noise_of(one_part, 1);
    attachment what = attach_in(s, s.left, "site", "photo", file);
    attach_in(s, s.left, "", "logo", noise_of(10, 2));
    BOOST_TEST(
        fails_with(s.release(s.left, 15'000), errc::timed_out, "bytes of 1 of its attachments"));
    BOOST_TEST(s.hub.count("attachment.not_stored") >= 1U);
    BOOST_TEST(s.sent["left>hub"] < 100'000U);
    BOOST_TEST(status_at(s.left, "site", what).only_here);
    s.hub.directory().limit_to(0);
    BOOST_TEST(s.release(s.left, 30'000).has_value());
    BOOST_TEST((read_in(s, s.hub, "site", what).value() == file));
    s.run_ms(5'000);
    BOOST_TEST(part_files_of(s.left).size() == 1U); // of the common area
    BOOST_REQUIRE(s.left->hold("site"));
    s.expect_here(s.left, "site", what);
}

BOOST_AUTO_TEST_CASE(files_come_back_if_a_release_times_out_while_it_erases_them) {
    auto with_photo = [](hub_story& s) {
        const attachment what = attach_in(s, s.hub, "site", "photo", noise_of(100, 1));
        s.expect_here(s.left, "site", what);
        return what;
    };
    auto without_site = [](replica_options& right) { right.hold = {""}; };
    hub_story rehearsal(100'000, without_site);
    with_photo(rehearsal);
    rehearsal.left->release("site", 30'000, [](const result<void>&) {});
    std::int64_t erased_ms = 0;
    for (; erased_ms < 30'000 && !part_files_of(rehearsal.left).empty(); ++erased_ms)
        rehearsal.run_ms(1);

    std::size_t while_erasing = 0;
    for (std::int64_t timeout_ms = erased_ms - 3; timeout_ms <= erased_ms; ++timeout_ms) {
        hub_story s(100'000, without_site);
        const attachment what = with_photo(s);
        if (!fails_with(s.release(s.left, timeout_ms), errc::timed_out, "are being erased"))
            continue;
        ++while_erasing;
        s.run_ms(5'000);
        BOOST_TEST(status_at(s.left, "site", what).is_here, timeout_ms);
    }
    BOOST_TEST(while_erasing > 0U, erased_ms);
}

BOOST_AUTO_TEST_CASE(on_demand_only_what_is_read_is_fetched) {
    hub_story s(100'000, [](replica_options& right) { right.attachments_on_demand = true; });
    const bytes file = noise_of(200'000, 1);
    attachment first = attach_in(s, s.left, "site", "a", file);
    attachment second = attach_in(s, s.left, "site", "b", noise_of(200'000, 2));
    s.run_ms(5'000);
    BOOST_TEST(part_files_of(s.right).empty());
    BOOST_TEST((read_in(s, s.right, "site", first, 5'000).value() == file));
    BOOST_TEST(!status_at(s.right, "site", second).is_wanted);
    BOOST_TEST(part_files_of(s.right).size() == 1U);
    BOOST_REQUIRE(s.hub.stop());
    s.hub.options().attachments_on_demand = true;
    BOOST_TEST(fails_with(s.hub.start(), errc::invalid_argument, "full member"));
}

BOOST_AUTO_TEST_CASE(an_area_that_was_closed_meanwhile_gets_its_bytes_after_a_restart) {
    hub_story s(125);
    attachment what = attach_in(s, s.left, "site", "photo", noise_of(1'000'000, 1));
    s.run_ms(2'000);
    s.left.kill(false);
    s.run_ms(3 * limits::area_idle_ms);
    BOOST_TEST((attachments_by_area(*s.right).value() ==
                std::vector<attachment_totals>{{"site", 1, 1'000'000, 1, 1}}));
    for (host* one : {&s.hub, &s.right}) {
        BOOST_REQUIRE(one->stop());
        s.start(*one);
    }
    s.run_ms(3 * limits::area_idle_ms);
    s.start(s.left);
    s.wait_until([&] { return attachments_by_area(*s.right)->at(0).missing == 0; }, 60'000);
    BOOST_TEST(status_at(s.left, "site", what).kept_by == std::vector<std::string>{"hub"});
}

BOOST_AUTO_TEST_CASE(a_hub_that_lost_its_disk_takes_the_bytes_from_a_partial_member) {
    hub_story s;
    attachment what = attach_in(s, s.hub, "site", "manual", noise_of(100'000, 1));
    s.expect_here(s.left, "site", what);
    s.hub.kill(true);
    s.hub.replace_directory(std::make_unique<sim_directory>(fresh_facts(77)));
    s.start(s.hub);
    s.expect_here(s.hub, "site", what);
}

BOOST_AUTO_TEST_CASE(an_encrypted_directory_shows_neither_bytes_nor_area_nor_hash) {
    story s;
    std::vector<std::string> names;
    const std::string text(1'000, 'x');
    for (int key : {1, 2}) {
        host& one = s.add("m" + std::to_string(key), {});
        one.options().dir_key = encryption_key::of_bytes(bytes(32, static_cast<std::byte>(key)));
        s.start(one);
        attachment what = attach_in(s, one, "secret-area", "k", as_bytes(text));
        BOOST_TEST(as_text(read_in(s, one, "secret-area", what).value()) == text);
        const std::string name = part_files_of(one).at(0);
        for (const std::string& shown :
             {text.substr(0, 8), std::string("secret-area"), what.sha256.substr(0, 8)}) {
            BOOST_TEST(name.find(shown) == std::string::npos);
            BOOST_TEST(as_text(one.directory().contents(name)).find(shown) == std::string::npos);
        }
        names.push_back(name.substr(name.find('/') + 1));
    }
    BOOST_TEST(names[0].substr(0, 16) != names[1].substr(0, 16));
    BOOST_TEST(names[0].substr(17, 32) != names[1].substr(17, 32));
}

// Members attach, die, lose power, and are cut off. A note must never outlive the bytes.
BOOST_AUTO_TEST_CASE(under_faults_every_listed_file_reaches_every_holder) {
    const std::uint64_t worlds = tests::in_parts ? 3 : 60;
    for (std::uint64_t seed = tests::this_turn() % 1'000, end = seed + worlds; seed < end; ++seed) {
        BOOST_TEST_CONTEXT("seed " << seed) {
            hub_story s(1'000);
            random_generator random(seed);
            std::map<std::pair<std::string, std::string>, bytes> files; // by area and hash
            for (int step = 0; step < 40; ++step) {
                host& one = *s.all()[random.below(3)];
                const std::string area = random.chance(0.5) ? "" : "site";
                if (!one.up()) {
                    s.start(one);
                } else if (random.chance(0.5)) {
                    bytes file = noise_of(1 + random.below(600'000), random.next());
                    attachment what = attach_in(s, one, area, "k" + std::to_string(step), file);
                    files[{area, what.sha256}] = std::move(file);
                } else if (random.chance(0.5)) {
                    one.kill(random.chance(0.5));
                } else {
                    s.network().cut("hub", random.chance(0.5) ? "left" : "right");
                }
                s.run_ms(static_cast<std::int64_t>(random.below(400)));
                for (const auto& [name, file] : s.hub.up() ? files : decltype(files)()) {
                    attachment_status now = status_at(s.hub, name.first, {name.second, 0, ""});
                    BOOST_REQUIRE(now.kept_by.empty() || now.is_here);
                }
            }
            for (const auto& one : s.all()) {
                if (!one->up()) s.start(*one);
            }
            s.run_ms(90'000);
            std::size_t listed = 0;
            for (const auto& [name, file] : files) {
                const attachment what{name.second, file.size(), "a/b"};
                if (status_at(s.hub, name.first, what).sha256.empty())
                    continue; // its change was lost
                ++listed;
                for (const auto& one : s.all())
                    BOOST_REQUIRE((read_in(s, *one, name.first, what).value_or(bytes()) == file));
            }
            BOOST_TEST(2 * listed > files.size());
        }
    }
}

BOOST_AUTO_TEST_SUITE_END()

} // namespace weft::sim
