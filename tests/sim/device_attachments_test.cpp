#include "base/limits.hpp"
#include "base/reserved_key.hpp"
#include "replica/state/attachment_table.hpp"
#include "tests/run_forger.hpp"
#include "tests/sim/attaching.hpp"
#include "tests/sim/device_story.hpp"

// Attachments of devices, honest and not.
namespace weft::sim {
namespace {

struct part_liar : lying_device {
    part_liar(device_story& s, device_grants grants)
        : lying_device(s, s.invite("liar", {std::move(grants)})) {
        dial();
        hello_message greeting = hello();
        greeting.features |= feature_pieces | feature_attachments;
        say(greeting);
        BOOST_REQUIRE(!closed);
    }
    std::vector<part_frame> take_part_frames() {
        std::vector<part_frame> out;
        for (const area_frame& one : std::exchange(frames, {})) {
            if (const auto* part = std::get_if<part_frame>(&one)) out.push_back(*part);
        }
        return out;
    }
};

part_id only_part_of(const std::string& area, byte_view file) {
    return {area, sha256_of(file), static_cast<std::uint32_t>(file.size())};
}

} // namespace

BOOST_AUTO_TEST_SUITE(attachments_of_devices)

BOOST_AUTO_TEST_CASE(a_device_uploads_into_its_area_and_reads_what_it_is_granted) {
    device_story s;
    const bytes manual = noise_of(50'000, 1);
    attachment shared = attach_in(s, s.other, "manuals", "pump", manual);
    host& tab = s.open_device("tab", {.read = {"manuals"}, .write = {"a"}});
    s.partition(std::array{tab.name()}, sim_partition::stall);
    const bytes photo = noise_of(limits::attachment_part_bytes + 1'000, 2);
    attachment own = attach_in(s, tab, "a", {"note", "photo"}, photo);
    BOOST_TEST(fails_with(try_attach(s, tab, "manuals", "k", manual), errc::forbidden));
    BOOST_TEST(fails_with(try_attach(s, tab, "", "k", manual), errc::forbidden));
    s.network().heal_all();
    BOOST_TEST(outcome_in<void>(s, [&](const auto& done) {
                   when_kept(tab->area("a"), own, 2, 60'000, done);
               }).has_value());
    BOOST_TEST((read_in(s, s.other, "a", own).value() == photo));
    BOOST_TEST((read_in(s, tab, "manuals", shared, 10'000).value() == manual));
}

BOOST_AUTO_TEST_CASE(a_device_cannot_fetch_another_area_s_attachment_by_its_hash) {
    device_story s;
    const bytes file = noise_of(500, 1);
    attach_in(s, s.hub, "wages", "k", file);
    attach_in(s, s.hub, "", "k", file);
    part_liar liar(s, {.read = {"granted"}, .write = {"a"}});
    for (const char* area : {"wages", "", "a", "none"}) {
        for (auto asks : {part_frame::step::ask, part_frame::step::ask_checked}) {
            liar.say_frame(part_frame{asks, only_part_of(area, file)});
            BOOST_TEST(
                (liar.take_part_frames() ==
                 std::vector<part_frame>{{part_frame::step::lacking, only_part_of(area, file)}}));
        }
    }
    attach_in(s, s.hub, "wages", "later", noise_of(500, 2));
    attach_in(s, s.hub, "granted", "k", file);
    liar.say_frame(part_frame{part_frame::step::ask, only_part_of("granted", file)});
    BOOST_TEST((
        liar.take_part_frames() ==
        std::vector<part_frame>{{part_frame::step::data, only_part_of("granted", file), 0, file}}));

    std::size_t files = part_files_of(s.hub).size();
    liar.say_frame(part_frame{part_frame::step::data, only_part_of("a", file), 0, file});
    BOOST_TEST(part_files_of(s.hub).size() == files); // nobody has asked for it
}

BOOST_AUTO_TEST_CASE(an_entry_that_names_another_area_s_hash_brings_no_bytes) {
    device_story s;
    const bytes file = noise_of(500, 1);
    attachment secret = attach_in(s, s.hub, "wages", "k", file);
    part_liar liar(s, {.write = {"a"}});
    liar.open("a");
    tests::run_forger forger(replica_id{77}, "device/liar");
    for (const catalogue_write& one :
         writes_of_attaching({secret.sha256, 500, {sha256_of(file)}}, "device/liar", "k")) {
        std::vector<std::string> path = one.fields;
        path.insert(path.begin(), std::string(attachments_key));
        forger.add(path, type_kind::lww_register, action::write, *one.content);
    }
    liar.say_in("a", runs_message{{forger.write(hlc::at_ms(s.hub->wall_ms()))}});
    s.wait_until([&] { return status_at(s.hub, "a", secret).is_wanted; });
    for (auto asked : {part_frame::step::ask, part_frame::step::ask_checked}) {
        s.run_ms(100);
        BOOST_TEST(
            (liar.take_part_frames() == std::vector<part_frame>{{asked, only_part_of("a", file)}}));
        liar.say_frame(
            part_frame{part_frame::step::data, only_part_of("a", file), 0, noise_of(500, 2)});
    }
    s.run_ms(1'000);
    BOOST_TEST(liar.take_part_frames().empty());
    BOOST_TEST(reported(s.hub, "attachment.wrong_part", "device/liar"));
    BOOST_TEST(fails_with(read_in(s, s.hub, "a", secret), errc::not_here_yet));
    BOOST_TEST(part_files_of(s.hub).size() == 1U);
}

BOOST_AUTO_TEST_CASE(attachments_count_against_the_quota_on_the_device_and_at_the_member) {
    device_story s;
    device_settings allowed{{.write = {"a"}}};
    allowed.quota.area_bytes = 1'000'000;
    host& tab = s.machine_for("tab", s.invite("tab", allowed));
    s.start(tab);
    const bytes photo = noise_of(400'000, 1);
    attach_in(s, tab, "a", "1", photo);
    attach_in(s, tab, "a", "second", noise_of(400'000, 5));
    BOOST_TEST(try_attach(s, tab, "a", "the same", photo, {.size = photo.size()}).has_value());
    BOOST_TEST(fails_with(try_attach(s, tab, "a", "2", noise_of(700'000, 2), {.size = 700'000}),
                          errc::over_budget, "--max-area-bytes"));
    s.run_ms(3'000);
    s.partition(std::array{tab.name()}, sim_partition::stall);
    attach_in(s, s.hub, "a", "manual", noise_of(2'000'000, 3));
    s.add_in(tab, "a");
    attachment late = attach_in(s, tab, "a", "3", noise_of(100'000, 4));
    s.network().heal_all();
    s.expect_count(s.hub, "a", 1); // attachments hold up only attachments
    s.wait_until([&] { return !s.listed("tab").waits.empty(); });
    BOOST_TEST(status_at(s.hub, "a", late).sha256.empty());
    BOOST_REQUIRE(
        s.hub->change_device("tab", [](device_settings& to) { to.quota.area_bytes = 5'000'000; }));
    s.wait_until([&] { return status_at(s.hub, "a", late).is_here; });
}

BOOST_AUTO_TEST_CASE(a_device_keeps_its_bytes_through_a_reset) {
    device_story s;
    s.add_in(s.hub, "a");
    host& tab = s.open_device("tab", {.write = {"a"}});
    s.expect_count(tab, "a", 1);
    s.partition(std::array{tab.name()}, sim_partition::stall);
    s.run_ms(10'000);
    const bytes photo = noise_of(10'000, 1);
    attachment what = attach_in(s, tab, "a", "photo", photo);
    s.grant("tab", {.read = {"a"}});
    s.network().heal_all();
    s.run_ms(20'000);
    BOOST_REQUIRE(
        outcome_in<reset_summary>(s, [&](const auto& done) { tab->area("a").reset({}, done); }));
    BOOST_TEST(status_at(tab, "a", what).sha256.empty());
    s.grant("tab", {.write = {"a"}});
    s.run_ms(20'000);
    BOOST_TEST(outcome_in<std::uint64_t>(s, [&](const auto& done) {
                   tab->area("a").settle_void(void_action::retry, {}, done);
               }).value() == 1U);
    s.wait_until([&] { return status_at(s.other, "a", what).is_here; });
    BOOST_TEST(
        (read_in(s, s.other, "a", attachment_at(s.other->area("a"), "photo").value()).value() ==
         photo));
}

BOOST_AUTO_TEST_CASE(a_record_that_is_retried_alone_brings_its_file) {
    for (bool drops_first : {false, true}) {
        device_story s;
        s.add_in(s.hub, "a");
        host& tab = s.open_device("tab", {.write = {"a"}});
        s.expect_count(tab, "a", 1);
        s.partition(std::array{tab.name()}, sim_partition::stall);
        s.run_ms(10'000);
        const bytes photo = noise_of(10'000, 1);
        attachment what =
            try_attach(s, tab, "a", "note", photo, {.writes_reference = false}).value().what;
        BOOST_REQUIRE(tab->area("a").map("note").put("photo", what.text()));
        attachment other = attach_in(s, tab, "a", "other", noise_of(100, 2));
        s.grant("tab", {.read = {"a"}});
        s.network().heal_all();
        s.run_ms(20'000);
        BOOST_REQUIRE(outcome_in<reset_summary>(
            s, [&](const auto& done) { tab->area("a").reset({}, done); }));
        s.grant("tab", {.write = {"a"}});
        s.run_ms(20'000);
        auto listed = outcome_in<std::vector<void_change>>(s, [&](const auto& done) {
                          tab->area("a").void_changes(done);
                      }).value();
        BOOST_TEST_REQUIRE(listed.size() == 3U);
        auto settle = [&](void_action how, const std::vector<dot>& which) {
            return outcome_in<std::uint64_t>(
                       s, [&](const auto& done) { tab->area("a").settle_void(how, which, done); })
                .value();
        };
        if (drops_first) settle(void_action::drop, {listed[0].first});
        BOOST_TEST(settle(void_action::retry, {listed[1].first}) == 1U);
        settle(void_action::drop, {});
        s.run_ms(5'000);
        BOOST_TEST((read_in(s, s.other, "a", what, 10'000) == photo));
        BOOST_TEST(fails_with(read_in(s, s.other, "a", other), errc::not_found));
    }
}

BOOST_AUTO_TEST_CASE(a_device_gives_back_a_collected_file_whose_reference_it_has_copied) {
    device_story s;
    const bytes photo = noise_of(10'000, 1);
    attachment what = attach_in(s, s.hub, "a", "first", photo);
    host& tab = s.open_device("tab", {.write = {"a"}});
    s.wait_until([&] { return status_at(tab, "a", what).is_here; });
    s.partition(std::array{tab.name()}, sim_partition::stall);
    BOOST_REQUIRE(tab->area("a").map("copy").put("photo", what.text()));
    BOOST_REQUIRE(s.hub->area("a").remove("first"));
    BOOST_TEST(collect_attachments(s.hub->area("a"), {.unused_ms = 0}).value().freed == 1U);
    s.wait_until([&] { return part_files_of(s.hub).empty() && part_files_of(s.other).empty(); });
    s.network().heal_all();
    s.run_ms(30'000);
    BOOST_TEST((read_in(s, s.other, "a", what, 10'000) == photo));
}

BOOST_AUTO_TEST_CASE(many_small_files_are_no_offence) {
    device_story s;
    host& tab = s.open_device("tab", {.write = {"a"}});
    s.partition(std::array{tab.name()}, sim_partition::stall);
    for (std::uint64_t i = 0; i < 200; ++i)
        attach_in(s, tab, "a", std::to_string(i), noise_of(100, i));
    s.network().heal_all();
    s.wait_until([&] { return attachments_by_area(*tab)->at(0).only_here == 0; }, 60'000);
    BOOST_TEST(!reported(s.hub, "device.misbehaved"));
}

BOOST_AUTO_TEST_SUITE_END()

} // namespace weft::sim
