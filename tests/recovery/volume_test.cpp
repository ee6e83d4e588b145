#include "recovery/disk/identity.hpp"
#include "recovery/disk/reserved_space.hpp"
#include "recovery/disk/volume_format.hpp"
#include "recovery/disk/volume_salvage.hpp"
#include "tests/recovery/volume_world.hpp"

#include <boost/test/unit_test.hpp>

#include <algorithm>
#include <optional>
#include <vector>

namespace weft {
namespace {

// Random operations on a volume and on a plain map, side by side.
struct volume_trial {
    volume_world world;
    random_generator random;
    volume_contents model;
    std::vector<volume_contents> at_records{
        {}};                      // the model at the end of each record since the last start
    std::size_t acknowledged = 0; // the index of the newest of them that must survive
    std::uint64_t dots = 0;
    bool failed = false;
    std::vector<bytes> checkpoints; // that starts have found
    std::size_t quick_starts = 0;

    explicit volume_trial(std::uint64_t seed) : random(seed) {
        world.options.segment_bytes = std::uint64_t{50} << random.below(8);
    }

    result<void> open() {
        if (auto opened = world.open(); !opened) return opened;
        failed = false;
        world.store->set_listener({.before_record = [this] { at_records.push_back(model); },
                                   .disk_full = {},
                                   .failed = [this](const error&) { failed = true; }});
        return {};
    }

    std::string text() {
        std::string out(random.below(random.chance(0.1) ? 900 : 40), ' ');
        for (char& each : out) each = static_cast<char>('a' + random.below(26));
        return out;
    }

    result<void> change_file() {
        std::string area(random.below(3), 'a');
        std::string name = "f" + std::to_string(random.below(3));
        auto files = world.store->directory(area);
        auto opened = model.contains({area, name}) ? files->open(name) : files->create(name);
        if (!opened) return fail(opened.error());
        std::string& content = model[{area, name}];
        std::string data = text();
        std::size_t offset = random.below(content.size() + 1);
        switch (random.below(10)) {
            case 0: model.erase({area, name}); return files->remove(name);
            case 1: {
                std::string to = "f" + std::to_string(random.below(3));
                model[{area, to}] = std::move(model.extract({area, name}).mapped());
                return files->rename(name, to);
            }
            case 2:
                content.resize(offset + random.below(3));
                return (*opened)->truncate(content.size());
            case 3:
            case 4:
                data.resize(std::min(data.size(), content.size() - offset));
                content.replace(offset, data.size(), data);
                return (*opened)->overwrite(offset, as_bytes(data));
            case 5: {
                auto got = (*opened)->read(offset, data.size());
                if (got) BOOST_REQUIRE(as_text(*got) == content.substr(offset, data.size()));
                return {};
            }
            default: content += data; return (*opened)->append(as_bytes(data));
        }
    }

    // The state of now is in the next record at the latest.
    void sync_later() {
        std::size_t index = at_records.size() - (model == at_records.back() ? 1 : 0);
        world.store->sync_later([this, index](const result<void>& synced) {
            if (synced) acknowledged = std::max(acknowledged, index);
        });
    }

    void step() {
        std::uint64_t what = random.below(100);
        if (what < 50) {
            volume_contents before = model;
            if (!change_file()) model = before;
        } else if (what < 60) {
            sync_later();
        } else if (what < 62) {
            bool confirmed = world.options.common.at(replica_id{1}) == dots;
            if (world.store->sync_now() && confirmed) acknowledged = at_records.size() - 1;
        } else if (what < 63) {
            world.store->scrub_later([](const result<void>&) {});
        } else if (what < 65) {
            world.store->depend_on({replica_id{1}, ++dots});
        } else if (what < 72) {
            confirm();
        } else {
            for (std::uint64_t left = random.below(4); left > 0; --left) world.loop.run_one();
        }
    }

    void confirm() {
        world.options.common.advance(replica_id{1}, dots);
        world.store->confirm(world.options.common);
    }

    // After a stop of any kind: the volume is as it was at the end of some record, and lacks nothing that was
    // acknowledged.
    void open_and_check() {
        world.directory.fail(std::nullopt);
        if (world.has_checkpoint())
            checkpoints.push_back(world.directory.contents(std::string(volume_checkpoint_file)));
        if (!checkpoints.empty() && random.chance(0.3))
            world.directory.overwrite(std::string(volume_checkpoint_file),
                                      checkpoints[random.below(checkpoints.size())]);
        // Some runs are of a release without checkpoints.
        world.options.skipped_bytes_min = random.chance(0.7) ? 1 + random.below(500) : UINT64_MAX;
        open().value();
        quick_starts += world.store->has_unchecked() ? 1 : 0;
        while (world.store->has_unchecked()) world.store->check_some(1'000).value();
        model = world.contents();
        if (world.has_checkpoint()) {
            volume_contents salvaged;
            const salvaged_volume all = salvage_volume(*world.real, world.options.cluster).value();
            for (const auto& [area, files] : all) {
                for (const auto& [name, content] : files) salvaged[{area, name}] = as_text(content);
            }
            BOOST_REQUIRE(salvaged == model);
        }
        auto first = at_records.begin() + static_cast<std::ptrdiff_t>(acknowledged);
        BOOST_REQUIRE(std::find(first, at_records.end(), model) != at_records.end());
        at_records = {model};
        acknowledged = 0;
    }
};

std::size_t volume_events(const volume_world& world, std::string_view what) {
    auto is_it = [&](const log_event& each) { return each.what == what; };
    return static_cast<std::size_t>(std::ranges::count_if(world.events.seen, is_it));
}

void flip_volume_byte(volume_world& world, const std::string& name, std::size_t offset) {
    bytes content = world.directory.contents(name);
    content[offset] ^= std::byte{0x10};
    world.directory.alter(name, std::move(content));
}

// Several segments, none of them worth cleaning.
void fill_volume(volume_world& world) {
    world.options.segment_bytes = 200;
    world.open().value();
    for (int i = 0; i < 7; ++i) {
        world.append("a", "f", std::string(100, 'x'));
        world.sync().value();
    }
}

} // namespace

BOOST_AUTO_TEST_SUITE(volume_test)

BOOST_AUTO_TEST_CASE(an_unused_volume_makes_no_file_and_sets_no_timer) {
    volume_world world;
    world.options.copied = true;
    world.open().value();
    BOOST_TEST(world.directory.operations() == 1U);
    BOOST_TEST(!world.loop.run_one());
    bool scrubbed = false;
    world.store->scrub_later([&](const result<void>& done) { scrubbed = done.has_value(); });
    world.sync().value();
    world.store->close().value();
    BOOST_TEST(scrubbed);
    BOOST_TEST(world.directory.names().empty());
}

BOOST_AUTO_TEST_CASE(random_operations_match_a_plain_model_across_restarts) {
    for (std::uint64_t seed = 0; seed < 20; ++seed) {
        BOOST_TEST_INFO_SCOPE("seed " << seed);
        volume_trial trial(seed);
        trial.open().value();
        for (int round = 0; round < 8; ++round) {
            for (int i = 0; i < 200; ++i) trial.step();
            BOOST_REQUIRE(trial.world.contents() == trial.model);
            trial.confirm();
            if (round % 2 == 0) {
                trial.world.loop.run(); // cleaning ends
                const std::string real = trial.world.real_bytes();
                BOOST_REQUIRE(trial.world.store->size_bytes() <= real.size());
                const byte_view rest = as_bytes(real).subspan(trial.world.store->size_bytes());
                BOOST_TEST((rest.empty() || is_reserved_space(rest)));
            }
            trial.world.store->close().value();
            trial.open().value();
            BOOST_REQUIRE(trial.world.contents() == trial.model);
        }
        BOOST_TEST((trial.world.store->doubted() == area_store::doubts{}));
        BOOST_TEST(trial.world.directory.names().front() != volume_segment_name(0));
    }
}

BOOST_AUTO_TEST_CASE(
    a_power_cut_at_any_disk_operation_leaves_whole_records_and_all_that_was_durable) {
    for (std::uint64_t seed = 0; seed < 4; ++seed) {
        for (std::uint64_t n = 0; n < 150; ++n) {
            BOOST_TEST_INFO_SCOPE("seed " << seed << ", operation " << n);
            volume_trial trial(seed);
            random_generator power(n);
            trial.open().value();
            for (int round = 0; round < 2; ++round) {
                trial.world.directory.fail(sim_fault{.at = n, .lasting = true});
                while (!trial.failed) trial.step();
                trial.world.power_cut(power);
                trial.world.directory.fail(sim_fault{.at = power.below(25), .lasting = true});
                (void)trial.open();
                trial.world.power_cut(power);
                trial.open_and_check();
            }
        }
    }
}

BOOST_AUTO_TEST_CASE(kills_power_cuts_and_faults_in_any_order_lose_nothing_that_was_durable) {
    std::size_t quick_starts = 0;
    for (std::uint64_t seed = 0; seed < 40; ++seed) {
        BOOST_TEST_INFO_SCOPE("seed " << seed);
        volume_trial trial(seed);
        random_generator& random = trial.random;
        trial.open().value();
        for (int round = 0; round < 15; ++round) {
            if (std::uint64_t kind = random.below(4); kind == 0) {
                trial.world.directory.fail(
                    sim_fault{.at = random.below(20), .of = sim_operations::syncs});
            } else if (kind == 1) {
                trial.world.directory.fail(sim_fault{random.below(20), errc::disk_full,
                                                     random.chance(0.5), sim_operations::growth});
            }
            for (std::uint64_t left = random.below(150); left > 0; --left) trial.step();
            area_store::doubts before = trial.world.store->doubted();
            std::size_t cuts = volume_events(trial.world, "areas.tail_cut");
            random.chance(0.5) ? trial.world.kill() : trial.world.power_cut(random);
            trial.open_and_check();
            cuts = volume_events(trial.world, "areas.tail_cut") - cuts;
            BOOST_TEST(trial.world.store->doubted().cuts == before.cuts + cuts);
        }
        quick_starts += trial.quick_starts;
    }
    BOOST_TEST(quick_starts > 40U);
}

BOOST_AUTO_TEST_CASE(many_callers_share_one_write_and_one_sync) {
    volume_world world;
    world.options.segment_bytes = 1U << 20U;
    world.open().value();
    world.append("", "first", "x");
    world.sync().value();
    world.directory.fail(std::nullopt);
    int answered = 0;
    for (int i = 0; i < 100; ++i) {
        world.append(std::to_string(i), "log", "change");
        world.store->directory("a")->sync_directory_later(
            [&](const result<void>& done) { answered += done ? 1 : 0; });
    }
    BOOST_TEST(answered == 0);
    world.loop.run();
    BOOST_TEST(answered == 100);
    BOOST_TEST(world.directory.operations() == 2U);
}

BOOST_AUTO_TEST_CASE(a_record_is_durable_only_once_its_dependency_is_confirmed) {
    volume_world world;
    world.open().value();
    world.store->depend_on({replica_id{1}, 5});
    world.append("a", "f", "x");
    bool durable = false;
    world.store->sync_later([&](const result<void>& done) { durable = done.has_value(); });
    world.store->confirm({{replica_id{1}, 4}});
    world.loop.run();
    BOOST_TEST(!durable);
    world.store->confirm({{replica_id{1}, 5}});
    world.loop.run();
    BOOST_TEST(durable);
}

BOOST_AUTO_TEST_CASE(a_start_cuts_before_an_unmet_dependency_and_no_crash_loses_the_doubt) {
    for (std::uint64_t n = 0; n < 200; ++n) {
        volume_world world;
        world.options.segment_bytes = 200;
        world.open().value();
        world.append("a", "f", "kept");
        world.sync().value();
        world.store->depend_on({replica_id{1}, 5});
        for (int i = 0; i < 3; ++i) {
            world.append("a", "f", std::string(200, 'x'));
            world.loop.run();
        }
        world.store->close().value();
        BOOST_REQUIRE(world.directory.names().size() == 4U);

        random_generator random(n);
        world.directory.fail(sim_fault{.at = n % 40, .lasting = true});
        (void)world.open();
        world.power_cut(random);
        world.directory.fail(std::nullopt);
        world.open().value();
        BOOST_TEST((world.contents() == volume_contents{{{"a", "f"}, "kept"}}));
        BOOST_TEST(world.store->doubted().cuts == 1U);
    }
}

BOOST_AUTO_TEST_CASE(a_record_that_was_durable_stays_if_the_common_area_loses_its_dependency) {
    volume_world world;
    world.open().value();
    world.store->depend_on({replica_id{1}, 5});
    world.append("a", "f", "x");
    BOOST_TEST(!world.sync());
    world.store->confirm({{replica_id{1}, 5}});
    world.restart();
    BOOST_TEST(world.contents().size() == 1U);
    BOOST_TEST(volume_events(world, "areas.dependency_lost") == 1U);
}

BOOST_AUTO_TEST_CASE(doubts_outlast_restarts_and_cleaning) {
    volume_world world;
    fill_volume(world);
    world.options.copied = true;
    world.restart();
    random_generator random(1);
    world.power_cut(random);
    world.options.copied = false;
    world.open().value();
    world.store->scrub_later([](const result<void>&) {});
    world.loop.run();
    world.restart();
    BOOST_TEST((world.store->doubted() == area_store::doubts{.copies = 1}));
}

BOOST_AUTO_TEST_CASE(on_a_full_disk_writes_wait_in_memory_and_can_be_read) {
    volume_world world;
    world.open().value();
    std::vector<bool> reported;
    world.store->set_listener({{}, [&](bool full) { reported.push_back(full); }, {}});
    world.directory.limit_to(100);
    world.append("a", "f", std::string(500, 'x'));
    bool durable = false;
    world.store->sync_later([&](const result<void>& done) { durable = done.has_value(); });
    world.run_for_ms(3500);
    world.append("a", "f", "y");
    BOOST_TEST((world.store->sync_now().error().code == errc::disk_full));
    volume_contents all{{{"a", "f"}, std::string(500, 'x') + "y"}};
    BOOST_TEST((!durable && world.contents() == all));

    world.directory.limit_to(0);
    world.loop.run();
    BOOST_TEST(durable);
    BOOST_TEST((reported == std::vector{true, false}));
    world.restart();
    BOOST_TEST((world.contents() == all));
}

BOOST_AUTO_TEST_CASE(torn_space_behind_a_roll_mark_is_cut_only_in_the_newest_segment) {
    volume_world world;
    world.options.segment_bytes = 200;
    world.open().value();
    world.append("a", "f", std::string(300, 'x'));
    world.sync().value();
    world.kill();
    bytes torn = world.directory.contents(volume_segment_name(0));
    torn.resize(torn.size() + 100);
    world.directory.alter(volume_segment_name(0), std::move(torn));
    const auto refused = world.open();
    BOOST_TEST(
        (!refused && refused.error().detail.find("follow the roll mark") != std::string::npos));
    world.real->remove(volume_segment_name(1)).value();
    world.open().value();
    BOOST_TEST((world.contents() == volume_contents{{{"a", "f"}, std::string(300, 'x')}}));
}

BOOST_AUTO_TEST_CASE(a_torn_volume_opens_on_a_full_disk_and_keeps_its_doubt) {
    volume_world world;
    world.open().value();
    world.append("a", "f", "kept");
    world.sync().value();
    world.append("a", "f", "torn");
    world.sync().value();
    world.kill();
    flip_volume_byte(world, volume_segment_name(0), world.real_bytes().size() - 1);
    world.directory.limit_to(1);
    for (int start = 0; start < 2; ++start) {
        world.open().value();
        BOOST_TEST(world.store->doubted().cuts == 1U);
    }
    bool full = false;
    world.store->set_listener({{}, [&](bool now) { full = now; }, {}});
    world.run_for_ms(1);
    BOOST_TEST(full);
    world.directory.limit_to(0);
    world.loop.run();
    world.restart();
    BOOST_TEST((world.contents() == volume_contents{{{"a", "f"}, "kept"}}));
    BOOST_TEST(world.store->doubted().cuts == 1U);

    world.directory.limit_to(1);
    world.options.copied = true;
    BOOST_TEST((world.open().error().code == errc::disk_full));
}

BOOST_AUTO_TEST_CASE(after_a_failed_sync_every_write_and_sync_fails) {
    volume_world world;
    world.open().value();
    int reported = 0;
    world.store->set_listener({{}, {}, [&](const error&) { ++reported; }});
    world.append("a", "f", "x");
    world.directory.fail(sim_fault{.code = errc::disk_full, .of = sim_operations::syncs});
    BOOST_TEST((world.sync().error().code == errc::io_failed));
    BOOST_TEST((world.sync().error().code == errc::io_failed));
    BOOST_TEST(!world.store->directory("a")->create("g"));
    BOOST_TEST(!world.store->sync_now());
    BOOST_TEST(!world.store->close());
    BOOST_TEST(reported == 1);
}

BOOST_AUTO_TEST_CASE(damage_to_any_byte_before_the_end_mark_is_refused_and_changes_nothing) {
    volume_world world;
    fill_volume(world);
    world.store->close().value();
    std::vector<std::string> names = world.directory.names();
    for (const std::string& name : names) {
        std::size_t end = world.directory.contents(name).size();
        if (name == names.back()) end -= volume_record_header_bytes;
        for (std::size_t offset = 0; offset < end; ++offset) {
            flip_volume_byte(world, name, offset);
            std::string before = world.real_bytes();
            error why = world.open().error();
            BOOST_REQUIRE(why.code == errc::log_damaged);
            BOOST_REQUIRE(why.detail.find(name + ": damaged at byte") != std::string::npos);
            BOOST_REQUIRE(world.real_bytes() == before);
            flip_volume_byte(world, name, offset);
        }
    }
}

BOOST_AUTO_TEST_CASE(behind_a_checkpoint_each_flipped_byte_is_found_and_none_is_read) {
    const std::string content(14'000, 'x');
    const std::string saved(volume_checkpoint_file);
    const std::string name = volume_segment_name(0);
    volume_world world;
    world.options = {.cluster = "cluster", .skipped_bytes_min = 1};
    world.open().value();
    world.append("a", "f", content);
    world.store->close().value();
    const bytes checkpoint = world.directory.contents(saved);
    std::size_t found_late = 0;
    for (std::size_t at = 0;
         at < world.directory.contents(name).size() - volume_record_header_bytes; ++at) {
        flip_volume_byte(world, name, at);
        if (world.open()) {
            ++found_late;
            while (at % 2 == 0 && world.store->has_unchecked())
                (void)world.store->check_some(1'000);
            BOOST_REQUIRE(world.store->found_damage().has_value() == (at % 2 == 0));
            BOOST_REQUIRE(!read_file(*world.store->directory("a"), "f"));
            BOOST_REQUIRE(world.store->found_damage()->detail.find(
                              name + ": damaged at byte 4096") != std::string::npos);
        }
        BOOST_REQUIRE(world.open().error().code == errc::log_damaged);
        flip_volume_byte(world, name, at);
        world.directory.overwrite(saved, checkpoint);
    }
    BOOST_TEST(found_late == block_checksums::block_bytes);
    for (std::size_t at = 0; at < checkpoint.size(); ++at) {
        world.directory.overwrite(saved, checkpoint);
        flip_volume_byte(world, saved, at);
        world.open().value();
        BOOST_REQUIRE(
            (!world.store->has_unchecked() && world.contents().at({"a", "f"}) == content));
    }
}

BOOST_AUTO_TEST_CASE(a_repair_keeps_all_that_was_readable_beside_late_damage) {
    for (bool is_found : {false, true}) {
        volume_world world;
        world.options = {.cluster = "cluster", .skipped_bytes_min = 1};
        world.open().value();
        world.append("small", "f", "first");
        world.append("large", "f", std::string(30'000, 'x')); // in the same record
        world.store->close().value();
        flip_volume_byte(world, volume_segment_name(0), 10'000);
        world.open().value();
        while (is_found && world.store->has_unchecked()) (void)world.store->check_some(1'000);
        world.append("small", "f", " later");
        world.store->close().value();
        auto all = salvage_volume(*world.real, "cluster").value();
        BOOST_TEST(as_text(all["small"]["f"]) == "first later");
        BOOST_TEST(std::ranges::count(all["large"]["f"], std::byte{}) == 4'096);
    }
}

BOOST_AUTO_TEST_CASE(a_missing_segment_is_never_a_silent_loss) {
    volume_world world;
    fill_volume(world);
    world.store->close().value();
    std::vector<std::string> names = world.directory.names();
    BOOST_REQUIRE(names.size() > 2U);
    for (const std::string& name : names) {
        BOOST_TEST(is_volume_file(name));
        bytes content = world.directory.contents(name);
        world.directory.erase(name);
        if (name == names.back()) break;
        BOOST_TEST(world.open().error().detail.find(name + ": the file is missing") !=
                   std::string::npos);
        world.directory.overwrite(name, content);
    }
    world.open().value(); // a crash may leave the same
    BOOST_TEST(world.store->doubted().cuts == 1U);
}

BOOST_AUTO_TEST_CASE(another_cluster_and_a_newer_format_are_refused) {
    volume_world world;
    fill_volume(world);
    world.options.cluster = "other";
    BOOST_TEST((world.open().error().code == errc::wrong_cluster));
    volume_header newer;
    newer.version = volume_version + 1;
    world.directory.overwrite(volume_segment_name(0), encode(newer));
    BOOST_TEST((world.open().error().code == errc::incompatible));
}

BOOST_AUTO_TEST_CASE(a_scrub_leaves_no_name_and_no_content_of_what_was_removed) {
    volume_world world;
    world.options.skipped_bytes_min = 100;
    world.open().value();
    for (int i = 0; i < 100; ++i) {
        world.append("secret-area", "secret-file", "secret-content");
        world.append("other", "f", "stays");
        world.loop.run();
    }
    auto still_open = world.store->directory("secret-area")->open("secret-file").value();
    BOOST_TEST(world.has_checkpoint());
    world.store->remove("secret-area");
    std::optional<std::string> left;
    world.store->scrub_later([&](const result<void>& done) {
        done.value();
        left = world.real_bytes();
    });
    world.loop.run();
    BOOST_TEST(left.value().find("secret") == std::string::npos);
    BOOST_TEST(as_text(still_open->read(0, 14).value()) == "secret-content");
    world.restart();
    BOOST_TEST(world.store->names() == std::vector<std::string>{"other"});
    BOOST_TEST(world.store->size_bytes("other") == 500U);
}

BOOST_AUTO_TEST_CASE(a_small_store_stays_small_and_a_large_file_survives_cleaning) {
    volume_world world;
    world.options.segment_bytes = volume_options{}.segment_bytes;
    world.open().value();
    std::string large;
    for (char each = 'a'; each < 'k'; ++each) {
        large += std::string(256U << 10U, each);
        world.append("a", "large", std::string(256U << 10U, each));
    }
    for (int i = 0; i < 80; ++i) {
        world.append("a", "new", std::string(256U << 10U, 'n'));
        world.store->directory("a")->rename("new", "snapshot").value();
        world.loop.run();
        BOOST_REQUIRE(world.store->size_bytes() < 10U << 20U);
    }
    world.restart();
    BOOST_TEST((world.contents().at({"a", "large"}) == large));
}

BOOST_AUTO_TEST_CASE(an_identity_is_no_copy_after_cleaning_and_file_numbers_are_not_used_again) {
    volume_world world;
    world.open().value();
    auto files = world.store->directory("site:42");
    BOOST_TEST(files->place() == "sim (area 'site:42')");
    identity who;
    who.where = files->facts().value();
    store_identity(*files, who).value();
    std::uint64_t highest = files->create("gone").value()->facts().value().inode;
    files->remove("gone").value();
    world.store->scrub_later([](const result<void>&) {});
    world.loop.run();
    world.restart();
    files = world.store->directory("site:42");
    BOOST_TEST((load_identity(*files).value().value().where == world.directory.facts()));
    BOOST_TEST(files->create("new").value()->facts().value().inode > highest);
}

BOOST_AUTO_TEST_CASE(callbacks_may_write_sync_and_destroy_the_store) {
    volume_world world;
    world.open().value();
    world.store->set_listener({[&] {
                                   world.append("a", "f", "+");
                                   world.store->sync_now().value();
                               },
                               {},
                               {}});
    world.append("a", "f", "x");
    auto files = world.store->directory("a");
    auto open = files->open("f").value();
    open->sync_later([&](const result<void>&) { world.store.reset(); });
    open->sync_later([](const result<void>&) { BOOST_FAIL("the store is gone"); });
    world.loop.run();
    BOOST_TEST((open->size().error().code == errc::closed));
    BOOST_TEST((files->list().error().code == errc::closed));
    world.open().value();
    BOOST_TEST(world.contents().at({"a", "f"}) == "x+");
}

BOOST_AUTO_TEST_CASE(an_abandoned_store_writes_nothing_and_calls_nobody) {
    volume_world world;
    world.open().value();
    world.append("a", "f", "x");
    world.store->sync_later([](const result<void>&) { BOOST_FAIL("called"); });
    world.store->abandon();
    world.store->directory("a")->sync_directory_later(
        [](const result<void>&) { BOOST_FAIL("called"); });
    world.loop.run();
    BOOST_TEST(world.directory.names().empty());
}

BOOST_AUTO_TEST_SUITE_END()

} // namespace weft
