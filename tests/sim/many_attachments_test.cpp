#include "replica/api/area_move.hpp"
#include "tests/sim/archiving_office.hpp"
#include "tests/sim/attaching.hpp"
#include "tests/sim/device_story.hpp"

// Which files a replica fetches and keeps when there are more than it needs, or has room for.
namespace weft::sim {
namespace {

constexpr std::size_t photo_bytes = 10'000;

// A gateway that fetches on demand, and has room for three photos.
struct caching_story : archiving_office {
    explicit caching_story(std::uint64_t budget_bytes = 3 * photo_bytes)
        : gw(gateway("gw", "site")) {
        gw.options().attachments_on_demand = true;
        gw.options().attachment_cache_bytes = budget_bytes;
        restart();
    }
    void restart() {
        must_be(gw.stop());
        start(gw);
        run_ms(5'000);
    }
    void attach_at(host& at, char name, std::size_t size = photo_bytes) {
        files[name] = attach_in(*this, at, "site", std::string(1, name),
                                noise_of(size, static_cast<std::uint8_t>(name)));
        run_ms(3'000);
    }
    void read(char name) {
        BOOST_TEST((read_in(*this, gw, "site", files.at(name), 10'000) ==
                    noise_of(photo_bytes, static_cast<std::uint8_t>(name))));
        run_ms(3'000);
    }
    std::string here() {
        std::string out;
        for (const auto& [name, what] : files) {
            if (status_at(gw, "site", what).is_here) out += name;
        }
        return out;
    }

    host& gw;
    std::map<char, attachment> files;
};

} // namespace

BOOST_AUTO_TEST_SUITE(many_attachments)

BOOST_AUTO_TEST_CASE(a_read_fetches_its_part_and_the_next) {
    caching_story s(0);
    s.attach_at(s.hub, 'v', 4 * limits::attachment_part_bytes);
    auto reader =
        attachment_reader::open(s.gw->area("site"), s.files['v'], limits::attachment_part_bytes)
            .value();
    reader.set_piece_bytes(2);
    BOOST_TEST(
        outcome_in<bytes>(s, [&](const auto& done) { reader.next(60'000, done); }).value().size() ==
        2U);
    s.run_ms(60'000);
    BOOST_TEST(part_files_of(s.gw).size() == 2U);
}

// The model is a list in the order of use. The gateway's own files have capital letters.
BOOST_FIXTURE_TEST_CASE(the_cache_drops_what_was_read_longest_ago_and_own_files_last,
                        caching_story) {
    std::string model;
    for (int step = 0; step < 80; ++step) {
        const std::string_view names = step < 50 ? "abcdeA" : "abABCD";
        const char name = names[random().below(names.size())];
        if (!files.contains(name)) attach_at(name < 'a' ? gw : hub, name);
        read(name);
        std::erase(model, name);
        model += name;
        // A file is not dropped while it is read, but it is right afterwards.
        if (model.size() > 3)
            model.erase(std::ranges::max_element(model, {}, [](char one) { return one >= 'a'; }));
        if (step % 9 == 0) restart();
        BOOST_TEST_REQUIRE(std::ranges::is_permutation(here(), model),
                           step << ": " << here() << " for " << model);
    }
}

BOOST_AUTO_TEST_CASE(an_own_file_stays_until_it_is_archived) {
    caching_story s(1);
    s.store.unreachable = true;
    s.attach_at(s.gw, 'A');
    s.run_ms(70'000);
    BOOST_TEST(s.here() == "A");
    BOOST_TEST(s.gw.count("attachment.cache_full") == 1U);
    s.store.unreachable = false;
    s.wait_until([&] { return s.here().empty(); }, 600'000);
}

BOOST_AUTO_TEST_CASE(a_member_without_the_archive_confirms_no_own_file_whatever_else_is_asked) {
    archiving_office s;
    host& door = s.add("door", {});
    door.options().join = {"sim:hub"};
    door.options().listen_devices = {"sim:devices"};
    s.start(door);
    s.run_ms(10'000);
    host& camera = s.simulation::add(
        {.name = "camera", .attachments_on_demand = true, .attachment_cache_bytes = 1}, false);
    camera.options().invitation =
        must_be(door->add_device("camera", {{.write = {"a"}}})).invitation;
    s.start(camera);
    for (std::uint64_t i = 0; i < 10; ++i) {
        const attachment what = attach_in(s, camera, "a", "photo", noise_of(photo_bytes, i));
        for (int times = 0; times < 20; ++times)
            must_be(outcome_in<void>(
                s, [&](const auto& done) { when_kept(camera->area("a"), what, 1, 30'000, done); }));
    }
    BOOST_TEST(part_files_of(camera).size() == 10U);
}

BOOST_AUTO_TEST_CASE(the_cache_mends_a_damaged_copy_of_the_member_before_it_drops_its_own) {
    caching_story s(photo_bytes);
    s.store.unreachable = true;
    s.attach_at(s.hub, 'a');
    s.read('a');
    const std::string name = part_files_of(s.hub).at(0);
    bytes content = s.hub.directory().contents(name);
    content.at(photo_bytes / 2) ^= std::byte{1};
    s.hub.directory().alter(name, content);
    s.attach_at(s.gw, 'B');
    s.wait_until([&] { return s.here() == "B"; });
    s.read('a');
}

BOOST_AUTO_TEST_CASE(collect_waits_for_the_archive_at_any_member) {
    caching_story s;
    s.store.unreachable = true;
    s.attach_at(s.hub, 'a');
    must_be(s.hub->area("site").lww_register("a").remove());
    BOOST_TEST(must_be(collect_attachments(s.hub->area("site"), {1'000})).waiting == 1U);
    s.run_ms(3'000);
    BOOST_TEST(must_be(collect_attachments(s.hub->area("site"), {1'000})).unarchived == 1U);
    BOOST_TEST(must_be(collect_attachments(s.gw->area("site"), {1'000})).freed == 1U);
    s.run_ms(20'000);
    BOOST_TEST(must_be(collect_attachments(s.hub->area("site"), {0, true})).freed == 1U);
    BOOST_TEST(part_files_of(s.hub).size() == 1U);
    s.store.unreachable = false;
    s.wait_until([&] { return part_files_of(s.hub).empty(); }, 600'000);
    BOOST_TEST(std::ranges::any_of(
        s.store.objects, [](const auto& e) { return e.second == noise_of(photo_bytes, 'a'); }));
}

BOOST_FIXTURE_TEST_CASE(an_upload_in_pieces_of_any_size_gives_the_same_file, archiving_office) {
    for (std::size_t size : {std::size_t{100'000}, limits::attachment_part_bytes,
                             limits::attachment_part_bytes + 50'000}) {
        const bytes file = noise_of(size, size);
        auto upload = must_be(attachment_upload::begin(*hub, "k", {.saves_memory = true}));
        for (byte_view rest = file; !rest.empty();) {
            byte_view piece =
                rest.first(std::min<std::size_t>(rest.size(), random().below(60'000)));
            must_be(outcome_in<void>(*this, [&](const auto& done) { upload.append(piece, done); }));
            rest = rest.subspan(piece.size());
        }
        const attached made =
            must_be(outcome_in<attached>(*this, [&](const auto& done) { upload.finish(done); }));
        BOOST_TEST((read_in(*this, hub, "", made.what) == file));
    }
    BOOST_TEST(part_files_of(hub).size() == 4U);
}

BOOST_FIXTURE_TEST_CASE(a_device_fetches_only_what_its_keys_name, device_story) {
    const attachment deleted = attach_in(*this, hub, "a", "passport", noise_of(photo_bytes, 1));
    const attachment early =
        try_attach(*this, hub, "a", "job", noise_of(photo_bytes, 2), {.writes_reference = false})
            .value()
            .what;
    must_be(hub->area("a").lww_register("passport").remove());
    host& guest = open_device("guest", {.read = {"a"}});
    run_ms(120'000);
    BOOST_TEST(part_files_of(guest).empty());
    BOOST_TEST(attachments_by_area(*guest).value().at(0).wanted == 0U);
    must_be(hub->area("a").map("job").put("photo", early.text()));
    wait_until([&] { return status_at(guest, "a", early).is_here; });
    BOOST_TEST(!status_at(guest, "a", deleted).is_wanted);
    BOOST_TEST(read_in(*this, guest, "a", deleted, 5'000).has_value());
}

BOOST_FIXTURE_TEST_CASE(a_device_fetches_the_file_of_a_renamed_record, device_story) {
    replica area = hub->area("a");
    for (int number = 0; number < 10'000; ++number)
        must_be(area.lww_register("filler:" + std::to_string(number)).set(number));
    auto rename = [&](std::uint64_t seed, const std::string& to) {
        const attachment made = attach_in(*this, hub, "a", "draft", noise_of(100, seed));
        must_be(area.map(to).put("photo", made.text()));
        must_be(area.lww_register("draft").remove());
        return made;
    };
    const attachment before = rename(1, "job:1");
    (void)rename(2, "job:deleted");
    must_be(area.map("job:deleted").remove());
    host& guest = open_device("guest", {.read = {"a"}});
    auto is_here_once_idle = [&](const attachment& file, const char* key) {
        wait_until([&] {
            return guest->area("a").map(key).get("photo").value_or(std::nullopt).has_value();
        });
        while (must_be(outcome_in<pending_status>(*this, [&](const auto& done) {
                   guest->pending(done);
               })).state != sync_state::idle)
            run_ms(5);
        return status_at(guest, "a", file).is_here;
    };
    BOOST_TEST(is_here_once_idle(before, "job:1"));
    BOOST_TEST(is_here_once_idle(rename(3, "job:2"), "job:2"));
    run_ms(10'000);
    BOOST_TEST(part_files_of(guest).size() == 2U);
}

BOOST_FIXTURE_TEST_CASE(a_copied_reference_counts_after_a_move_until_it_is_deleted, device_story) {
    replica from = hub->area("a");
    for (const std::string key : {"job:1", "job:22"})
        must_be(from.lww_register(key).set(
            attach_in(*this, hub, "a", "manual", noise_of(100, key.size())).text()));
    must_be(move_to_area(from, {.prefix = "job:", .to = "b"}));
    must_be(hub->area("b").lww_register("job:1").remove());
    host& guest = open_device("guest", {.read = {"b"}});
    run_ms(10'000);
    BOOST_TEST(part_files_of(guest).size() == 1U);
}

BOOST_FIXTURE_TEST_CASE(files_stop_before_changes_and_removals_pass_the_reserve, device_story) {
    host& tab = open_device("tab", {.write = {"a"}});
    hub.directory().limit_to(10'000'000);
    for (std::uint64_t i = 0; i < 20; ++i)
        attach_in(*this, tab, "a", "photo", noise_of(500'000, i));
    wait_until([this] { return hub.count("attachment.not_stored") > 0; });
    run_ms(3'000);
    add_in(tab, "a");
    expect_count(hub, "a", 1);
    hub.directory().limit_to(8'000'000);
    run_ms(3'000);
    must_be(tab->area("a").counter("n").remove());
    expect_count(hub, "a", 0);
    add_in(tab, "a");
    wait_until([this] { return !listed("tab").waits.empty(); });
}

BOOST_AUTO_TEST_SUITE_END()

} // namespace weft::sim
