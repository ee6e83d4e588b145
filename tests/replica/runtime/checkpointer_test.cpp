#include "base/unreadable_block.hpp"
#include "replica/api/compact.hpp"
#include "simulator/simulation.hpp"
#include "tests/replica/place.hpp"
#include "tests/sanitized.hpp"
#include "tests/sim/crash_images.hpp"

#include <boost/test/unit_test.hpp>

#include <thread>

using namespace weft;

namespace {

using texts = std::map<std::string, std::string>; // by area and key

constexpr std::array both_areas{"", "shop"};

std::vector<std::string> block_files(const sim_directory& in, std::string_view with = {}) {
    auto out = in.names();
    std::erase_if(out, [&](const auto& name) {
        return !name.starts_with("blocks/") || name.find(with) == name.npos;
    });
    return out;
}

// A member whose two areas have no hot keys, and what they should hold.
struct paged_member {
    sim::simulation world{{}};
    sim::host& a = world.add({.name = "a", .cache_bytes = 0});
    random_generator dice{1};
    texts wanted;

    explicit paged_member(bool is_encrypted = false) {
        if (is_encrypted) a.options().dir_key = encryption_key::of_bytes(bytes(32, std::byte{7}));
    }
    void write(int count, std::size_t text_bytes = 20) {
        for (; count > 0; --count) {
            const std::string area = both_areas.at(dice.below(2));
            const std::string key = "key" + std::to_string(dice.below(8));
            std::string text(text_bytes, ' ');
            for (char& one : text) one = static_cast<char>('a' + dice.below(26));
            a->area(area).map(key).put("text", text).value();
            wanted[area + key] = text;
            if (count % 4 == 0) world.run_ms(20);
        }
        world.run_ms(200);
    }
    void live(int writes) {
        a.start().value();
        write(writes);
        a.stop().value();
    }
    [[nodiscard]] texts read() const {
        texts out;
        for (const std::string area : both_areas) {
            for (const frozen_object one : a->area(area).freeze()->objects())
                out[area + std::string(one.key())] = one.field<std::string>("text").value();
        }
        return out;
    }
    [[nodiscard]] auto copy() const { return a.directory().copy(a.directory().facts()); }
    // Whether the start had to build blocks.
    bool start_is_slow() {
        const std::size_t before = a.count("blocks.rebuilding");
        a.start().value();
        (void)a->area("shop").position();
        return a.count("blocks.rebuilding") > before;
    }
    void damage_newest_snapshot() {
        auto names = a.directory().names();
        std::erase_if(names, [](const auto& name) { return !name.starts_with("snapshot"); });
        bytes content = a.directory().contents(names.back());
        content.back() ^= std::byte{1};
        a.directory().alter(names.back(), content);
    }
    // Flips a bit of that text, wherever a log has it.
    void damage_log(const std::string& text) {
        std::size_t hits = 0;
        for (const std::string& name : a.directory().names()) {
            bytes content = a.directory().contents(name);
            const std::size_t at = as_text(content).find(text);
            if (name.starts_with("blocks/") || at == std::string::npos) continue;
            content[at] ^= std::byte{1};
            a.directory().alter(name, content);
            ++hits;
        }
        BOOST_REQUIRE(hits > 0);
    }
    // Then only the checkpoint has all keys of that area.
    void live_and_damage_old_log(const std::string& area) {
        a.options().packed = codec::none;
        a.options().log_segment_bytes = 200;
        live(60);
        const std::string old = wanted.lower_bound(area + "key")->second;
        live(200);
        damage_log(old);
    }
    [[nodiscard]] std::map<std::string, bytes> files() const {
        std::map<std::string, bytes> out;
        for (const auto& name : a.directory().names()) out[name] = a.directory().contents(name);
        return out;
    }
    [[nodiscard]] std::uint64_t block_bytes() const {
        std::uint64_t out = 0;
        for (const auto& name : block_files(a.directory()))
            out += a.directory().contents(name).size();
        return out;
    }
};

// A member whose state fits its budget, and is large enough for a checkpoint.
struct fitting_member : paged_member {
    explicit fitting_member(bool is_encrypted = false) : paged_member(is_encrypted) {
        a.options().cache_bytes = 128U << 10U;
    }
    // Records and other keys in turn.
    void fill(const std::string& text) {
        for (int number = 10; number < 40; ++number) {
            const std::string key = "key" + std::to_string(number);
            a->transact([&](transaction& t) {
                 t.map(key).put("text", text + key).value();
                 t.map(key).put("more", std::string(100, 'x')).value();
                 if (number % 2 == 0) t.map(key).counter("count").increment().value();
             }).value();
            wanted[key] = text + key;
        }
    }
    [[nodiscard]] bool has_blocks() const { return a->freeze()->view().objects.packs_keys(); }
    [[nodiscard]] bool shows(std::string_view text) const {
        return std::ranges::any_of(
            files(), [&](const auto& one) { return as_text(one.second).contains(text); });
    }
};

// Reads and writes by several calls. Each is right, or fails with io_failed, and so do all after it.
bool uses_all_keys(paged_member& one) {
    bool has_failed = false;
    auto is_good = [&](const auto& got) {
        BOOST_REQUIRE_MESSAGE(got ? !has_failed : got.error().code == errc::io_failed,
                              (got ? "a call went on" : got.error().detail));
        has_failed = !got;
        return got.has_value();
    };
    for (const std::string name : both_areas) {
        replica area = one.a->area(name);
        if (auto got = area.map("key1").get<std::string>("text"); is_good(got))
            BOOST_TEST((*got == one.wanted[name + "key1"]));
        if (auto got = area.keys("key"); is_good(got)) BOOST_TEST(got->size() == 8U);
        (void)is_good(area.transact([&](transaction& t) {
            t.map("key2").put("more", 1).value();
            (void)t.map("key5").get<std::string>("text");
            t.map("key7").put("more", 1).value();
        }));
        area.snapshot([](const auto&) {});
        one.world.run_ms(50);
        if (!one.a.active()) return false;
    }
    return !has_failed;
}

} // namespace

BOOST_AUTO_TEST_SUITE(checkpoints)

BOOST_AUTO_TEST_CASE(each_crash_image_opens_to_the_same_state_without_its_checkpoint) {
    for (const bool is_encrypted : {false, true}) {
        paged_member one(is_encrypted);
        one.live(20);
        one.a.start().value();
        one.a->add_index("key", "text").value();
        crash_images images{random_generator(1), 2};
        std::size_t quick = 0;
        std::size_t slow = 0;
        auto compare = [&](std::unique_ptr<sim_directory> image) {
            if (tests::in_parts && images.given() % 32 != 0) return;
            paged_member with(is_encrypted);
            paged_member without(is_encrypted);
            with.a.replace_directory(std::move(image));
            without.a.replace_directory(with.copy());
            for (const auto& name : block_files(without.a.directory(), "checkpoint"))
                without.a.directory().erase(name);
            ++(with.start_is_slow() ? slow : quick);
            BOOST_REQUIRE(without.start_is_slow());
            BOOST_REQUIRE((with.read() == without.read() && with.a.digest() == without.a.digest()));
            with.a.check_invariants();
        };
        random_generator moments(tests::this_turn());
        one.a.directory().on_change = [&] {
            if (moments.chance(tests::in_parts ? 0.02 : 1))
                images.each(one.a.directory(), 0, compare);
        };
        one.write(40, 400);
        one.a->snapshot([](const auto&) {});
        one.write(40, 400);
        one.a.stop().value();
        one.a.directory().on_change = nullptr;
        BOOST_TEST_MESSAGE(quick << " quick starts, " << slow << " slow ones");
        BOOST_TEST(quick > slow);
    }
}

BOOST_FIXTURE_TEST_CASE(a_state_that_fits_starts_from_blocks_and_then_leaves_them, fitting_member) {
    a.start().value();
    a->add_index("key", "text").value();
    fill("first");
    BOOST_TEST(!has_blocks());
    a.stop().value();
    const auto blocks = block_files(a.directory());
    for (const bool is_killed : {false, true}) {
        BOOST_REQUIRE(!start_is_slow());
        BOOST_TEST((has_blocks() && read() == wanted && a->status()->indexes.at(0).ready));
        world.run_ms(12'000);
        BOOST_TEST((!has_blocks() && read() == wanted));
        a.check_invariants();
        if (!is_killed) a->map("key10").put("more", "little").value();
        is_killed ? a.kill(true) : a.stop().value();
        BOOST_TEST(block_files(a.directory()) == blocks, "little has changed");
    }
    a.start().value();
    world.run_ms(12'000);
    for (int round = 0; round < 10; ++round) fill("second");
    world.run_ms(12'000);
    BOOST_TEST(block_files(a.directory()) != blocks, "a quiet time has come");
    a.kill(true);
    BOOST_REQUIRE(!start_is_slow());
    BOOST_TEST((has_blocks() && read() == wanted));
}

BOOST_AUTO_TEST_CASE(each_crash_image_of_a_state_that_fits_opens_to_the_same_state) {
    for (const bool is_encrypted : {false, true}) {
        fitting_member one(is_encrypted);
        one.a.start().value();
        one.a->add_index("key", "text").value();
        crash_images images{random_generator(1), 2};
        std::size_t quick = 0;
        auto compare = [&](std::unique_ptr<sim_directory> image) {
            if (block_files(*image).empty()) return;
            if (tests::in_parts && quick > 0 && images.given() % 8 != 0) return;
            fitting_member with(is_encrypted);
            fitting_member without(is_encrypted);
            with.a.replace_directory(std::move(image));
            without.a.replace_directory(with.copy());
            for (const auto& name : block_files(without.a.directory()))
                without.a.directory().erase(name);
            with.a.start().value();
            without.a.start().value();
            quick += with.has_blocks() ? 1 : 0;
            BOOST_REQUIRE((with.read() == without.read() && with.a.digest() == without.a.digest()));
            with.world.run_ms(2'000);
            BOOST_REQUIRE((!with.has_blocks() && with.read() == without.read()));
            with.a.check_invariants();
        };
        auto watch_quiet_time = [&] {
            one.a.directory().on_change = [&] { images.each(one.a.directory(), 0, compare); };
            one.world.run_ms(12'000);
            one.a.directory().on_change = nullptr;
        };
        one.fill("first");
        watch_quiet_time();
        for (int round = 0; round < 10; ++round) one.fill("second");
        watch_quiet_time();
        BOOST_TEST(quick > 0U);
    }
}

BOOST_FIXTURE_TEST_CASE(a_change_that_deletes_many_packed_keys_finds_none_of_them_again,
                        paged_member) {
    a.start().value();
    auto key_of = [](int number) { return "key" + std::to_string(number); };
    for (int number = 0; number < 80; ++number) {
        a->map(key_of(number)).put("text", "old").value();
        a->map(key_of(number)).put("other", 1).value();
        a->lww_register("plain" + key_of(number)).set(1).value();
    }
    world.run_ms(1'000);
    a->transact([&](transaction& t) {
         for (int number = 0; number < 80; ++number) {
             BOOST_TEST(t.lww_register("plain" + key_of(number)).exists().value());
             t.remove(key_of(number)).value();
             t.remove("plain" + key_of(number)).value();
         }
         BOOST_TEST(!t.lww_register("plainkey0").exists().value());
         t.map("key0").put("text", "new").value();
         BOOST_TEST(!t.map("key0").get<int>("other").value());
     }).value();
    BOOST_TEST((read() == texts{{"key0", "new"}}));
    a.check_invariants();
}

BOOST_AUTO_TEST_CASE(writes_settle_the_bounds_that_packed_records_break) {
    for (const std::int64_t wait_ms : {0, 3'000}) { // before and after the keys are unpacked
        fitting_member one;
        rule bounded{.key = "key*", .field = "seats"};
        bounded.max = value(100);
        one.a.options().conflict_rules = rules::make({bounded}).value();
        one.a.start().value();
        for (const char* key : {"key1", "key2", "key3"}) one.a->map(key).put("seats", 500).value();
        one.fill("first");
        one.a.stop().value();
        BOOST_REQUIRE(!one.start_is_slow() && one.has_blocks());
        BOOST_TEST(one.a->status()->conflicts == 3U);
        one.world.run_ms(wait_ms);
        one.a->map("key1").put("seats", 5).value();
        one.a->map("key2").put("seats", 600).value();
        one.a->remove("key3").value();
        BOOST_TEST(one.a->status()->conflicts == 1U);
    }
}

BOOST_FIXTURE_TEST_CASE(a_state_that_fits_gets_no_blocks_on_a_nearly_full_disk, fitting_member) {
    a.start().value();
    fill("first");
    world.run_ms(1'000);
    a.directory().overwrite("other", bytes(9'000'000));
    a.directory().limit_to(10'000'000);
    world.run_ms(12'000);
    a.stop().value();
    BOOST_TEST((block_files(a.directory()).empty() && a.count("blocks.not_written") == 0U));
    a.start().value();
    BOOST_TEST((!has_blocks() && read() == wanted));
}

BOOST_AUTO_TEST_CASE(a_compaction_leaves_no_deleted_name_or_value_in_a_checkpoint) {
    for (const std::uint64_t cache_bytes : {0U, 128U << 10U}) {
        fitting_member one;
        one.a.options().cache_bytes = cache_bytes;
        one.a.options().packed = codec::none;
        one.a.start().value();
        one.fill("first");
        one.a
            ->transact([](transaction& t) {
                t.map("key15a").put("Qx7#Zv9@", "Jw3%Yk5&").value();
                t.map("key15a").put("text", "").value();
            })
            .value();
        one.world.run_ms(12'000);
        one.a.stop().value();
        BOOST_REQUIRE(!one.start_is_slow() && one.has_blocks());
        one.world.run_ms(2'000);
        one.a->remove("key15a").value();
        bool is_done = false;
        compact(*one.a, [&](const auto& report) { is_done = report.has_value(); });
        BOOST_REQUIRE(one.world.run_until([&] { return is_done; }));
        one.world.run_ms(12'000);
        one.a.stop().value();
        BOOST_TEST(!block_files(one.a.directory(), "checkpoint").empty());
        BOOST_TEST((!one.shows("Qx7#Zv9@") && !one.shows("Jw3%Yk5&")));
    }
}

BOOST_FIXTURE_TEST_CASE(each_failed_read_stops_the_member_and_the_next_start_is_whole,
                        paged_member) {
    live(100);
    const auto before = copy();
    std::uint64_t at = 0;
    for (bool is_over = false; !is_over; ++at) {
        BOOST_TEST_INFO_SCOPE("read " << at);
        a.directory().restore_in_place(*before);
        BOOST_REQUIRE(!start_is_slow());
        a.set_disk_fault(sim_fault{at, errc::io_failed, true, sim_operations::shared_reads});
        is_over = uses_all_keys(*this);
        a.set_disk_fault({});
        if (a.up()) a.kill(false);
        BOOST_REQUIRE(start_is_slow() == !is_over);
        BOOST_REQUIRE(read() == wanted);
        for (const char* area : both_areas)
            BOOST_TEST((a->area(area).map("key2").get<int>("more").value() ==
                        a->area(area).map("key7").get<int>("more").value()));
        a.stop().value();
    }
    BOOST_TEST(at > 20U);
}

BOOST_FIXTURE_TEST_CASE(a_read_is_tried_twice, paged_member) {
    live(100);
    BOOST_REQUIRE(!start_is_slow());
    a.set_disk_fault(sim_fault{0, errc::io_failed, false, sim_operations::shared_reads});
    BOOST_TEST(uses_all_keys(*this));
}

BOOST_FIXTURE_TEST_CASE(a_flipped_byte_costs_one_slow_start, paged_member) {
    live(16);
    const auto before = copy();
    std::size_t stops = 0;
    const std::size_t step = tests::in_parts ? 17 : 1;
    for (const auto& name : block_files(*before)) {
        for (std::size_t at = tests::this_turn() % step; at < before->contents(name).size();
             at += step) {
            BOOST_TEST_INFO_SCOPE(name << ", byte " << at);
            a.directory().restore_in_place(*before);
            bytes content = before->contents(name);
            content[at] ^= std::byte{0x10};
            a.directory().alter(name, content);
            BOOST_REQUIRE(start_is_slow() || name.find("checkpoint") == name.npos);
            texts got;
            if (!run_replica_task([&] { got = read(); })) {
                ++stops;
                BOOST_REQUIRE(a.stop().error().code == errc::io_failed);
                BOOST_REQUIRE(start_is_slow());
                got = read();
            }
            BOOST_REQUIRE(got == wanted);
            a.stop().value();
        }
    }
    BOOST_TEST(stops > 0U);
}

// Two directories go on from one. Each age of each gets the blocks of all others.
BOOST_FIXTURE_TEST_CASE(older_newer_and_foreign_blocks_give_no_wrong_answer, paged_member) {
    std::vector<std::pair<std::unique_ptr<sim_directory>, texts>> ages;
    for (int age = 0; age < 6; ++age) {
        if (age == 3) {
            a.directory().restore_in_place(*ages[0].first);
            wanted = ages[0].second;
        }
        a.start().value();
        if (age == 5) a->snapshot([](const auto&) {});
        for (int turn = 0; turn < 16; ++turn) { // the branches differ in nothing but their texts
            const std::string area = both_areas.at(static_cast<std::size_t>(turn % 2));
            const std::string key = "key" + std::to_string(turn / 2);
            a->area(area).map(key).put("text", wanted[area + key] = std::to_string(age)).value();
            world.run_ms(20);
        }
        a.stop().value();
        ages.emplace_back(copy(), wanted);
    }
    for (std::size_t log = 0; log < ages.size(); ++log) {
        for (std::size_t blocks = 0; blocks < ages.size(); ++blocks) {
            BOOST_TEST_INFO_SCOPE("log " << log << ", blocks " << blocks);
            a.directory().restore_in_place(*ages[log].first);
            for (const auto& name : block_files(*ages[blocks].first))
                a.directory().overwrite(name, ages[blocks].first->contents(name));
            const bool is_ancestor = blocks == 0 || (blocks <= log && blocks / 3 == log / 3);
            BOOST_TEST(start_is_slow() == !is_ancestor);
            BOOST_TEST((read() == ages[log].second));
            a.stop().value();
        }
    }
}

BOOST_FIXTURE_TEST_CASE(files_of_dead_blocks_go_unless_a_frozen_state_needs_them, paged_member) {
    a.start().value();
    a->map("rare").put("text", wanted["rare"] = "once").value();
    write(50, 400);
    const frozen_state early = a->freeze().value();
    const std::string text = wanted["key1"];
    for (int round = 0; round < 12; ++round) { // each would keep one file
        const std::string key = "rare" + std::to_string(round);
        a->map(key).put("text", wanted[key] = std::string(100, 'x')).value();
        write(50, 400);
    }
    world.run_ms(12'000);
    BOOST_TEST(block_bytes() < 70'000U);
    a.kill(true);
    BOOST_TEST(!start_is_slow());
    BOOST_TEST((read() == wanted && early.find_map("key1")->field<std::string>("text") == text));
}

BOOST_FIXTURE_TEST_CASE(a_close_leaves_no_file_that_the_next_start_must_remove, paged_member) {
    a.start().value();
    write(50, 400);
    const frozen_state early = a->freeze().value();
    const std::string text = wanted["key1"];
    write(200, 400);
    a.stop().value();
    const auto left = block_files(a.directory());
    BOOST_TEST(!start_is_slow());
    BOOST_TEST(std::ranges::includes(block_files(a.directory()), left));
    BOOST_TEST((early.find_map("key1")->field<std::string>("text") == text));
}

BOOST_FIXTURE_TEST_CASE(blocks_wait_in_memory_while_the_disk_is_nearly_full, paged_member) {
    a.directory().overwrite("other", bytes(9'000'000));
    a.directory().limit_to(10'000'000);
    live(50);
    BOOST_TEST(start_is_slow());
    write(50);
    world.run_ms(7'000);
    BOOST_TEST((block_bytes() == 0 && a.count("blocks.not_written") > 0 && read() == wanted));
    a.directory().erase("other");
    world.run_ms(15'000);
    a.kill(true);
    BOOST_TEST((!start_is_slow() && read() == wanted));
}

BOOST_FIXTURE_TEST_CASE(a_damaged_snapshot_is_replaced_from_the_blocks, paged_member) {
    a.start().value();
    write(50);
    a->snapshot([](const auto&) {});
    write(50);
    a.stop().value();
    damage_newest_snapshot();
    BOOST_TEST(!start_is_slow());
    BOOST_TEST(a->status()->log_bytes_since_snapshot > 1'000U);
    world.run_ms(20'000);
    BOOST_TEST((a.count("snapshot.damaged") == 1 && a.count("snapshot.written") == 2));
}

BOOST_AUTO_TEST_CASE(a_repair_keeps_what_only_the_checkpoint_has) {
    for (const std::string area : both_areas) {
        paged_member one;
        one.live_and_damage_old_log(area);
        if (area.empty()) one.live(3);
        const auto before = one.files();
        BOOST_TEST(one.a.repair(true).value().needed);
        BOOST_TEST((one.files() == before));
        BOOST_TEST(one.a.repair().value().gaps.empty());
        one.a.start().value();
        BOOST_TEST((one.read() == one.wanted), "area '" << area << "'");
    }
}

BOOST_FIXTURE_TEST_CASE(a_repair_takes_no_checkpoint_of_another_history, paged_member) {
    live(20);
    const auto common_past = copy();
    live(200);
    const auto other_history = copy();
    a.directory().restore_in_place(*common_past);
    live_and_damage_old_log("");
    for (const auto& name : block_files(a.directory())) a.directory().erase(name);
    const version_vector without_blocks = a.repair(true).value().kept;
    for (const auto& name : block_files(*other_history))
        a.directory().overwrite(name, other_history->contents(name));
    BOOST_TEST((a.repair().value().kept == without_blocks));
}

BOOST_FIXTURE_TEST_CASE(a_refused_start_changes_no_file, paged_member) {
    live_and_damage_old_log("");
    auto expect_refusal = [this](std::uint64_t cache_bytes) {
        const auto before = files();
        a.options().cache_bytes = cache_bytes;
        BOOST_REQUIRE(!a.start());
        BOOST_TEST((files() == before));
    };
    expect_refusal(unlimited_cache);
    a.options().log_segment_bytes = limits::segment_bytes_target; // so it reads the whole log
    expect_refusal(0);
    a.repair().value();
    a.start().value();
    BOOST_TEST((read() == wanted));
}

BOOST_FIXTURE_TEST_CASE(a_full_disk_keeps_the_fallback_of_a_damaged_snapshot, paged_member) {
    a.options().log_segment_bytes = 1'024;
    a.start().value();
    for (int turn = 0; turn < 2; ++turn) {
        write(50, 400);
        a->snapshot([](const auto&) {});
        world.run_ms(2'000);
    }
    a.stop().value();
    damage_newest_snapshot();
    a.set_disk_fault(sim_fault{0, errc::disk_full, true, sim_operations::growth});
    a.start().value();
    world.run_ms(20'000);
    a.kill(false);
    a.set_disk_fault({});
    for (const auto& name : block_files(a.directory())) a.directory().erase(name);
    BOOST_TEST((start_is_slow() && read() == wanted));
}

BOOST_FIXTURE_TEST_CASE(deleting_frees_blocks_on_a_nearly_full_disk, paged_member) {
    a.start().value();
    for (int number = 0; number < 2'000; ++number)
        a->map(std::to_string(number))
            .put("text", std::to_string(dice.next()) + std::string(60, 'x'))
            .value();
    world.run_ms(12'000);
    const std::uint64_t before = block_bytes();
    a.directory().overwrite("other", bytes(9'000'000));
    a.directory().limit_to(10'000'000);
    for (int number = 0; number < 2'000; ++number) {
        if (number % 10 != 0) a->remove(std::to_string(number)).value();
    }
    world.run_ms(20'000);
    BOOST_TEST(block_bytes() < before / 3);
}

// The first step of each area reads blocks, because other rules need another index.
BOOST_FIXTURE_TEST_CASE(each_read_of_a_start_may_fail, paged_member) {
    a.start().value();
    for (const char* area : both_areas) a->area(area).add_index("key", "text").value();
    write(100);
    a.kill(false);
    a.options().conflict_rules =
        rules::make({{.key = "other", .how = parse_resolver("max").value()}}).value();
    const auto before = copy();
    for (std::uint64_t at = 0; at < 80; ++at) {
        a.directory().restore_in_place(*before);
        a.set_disk_fault(sim_fault{at, errc::io_failed, true, sim_operations::shared_reads});
        const auto started = a.start();
        BOOST_REQUIRE(started || started.error().code == errc::io_failed);
        world.run_ms(100);
        a.set_disk_fault({});
        if (a.up()) a.kill(false);
        a.start().value();
        BOOST_REQUIRE(read() == wanted);
        a.stop().value();
    }
}

BOOST_FIXTURE_TEST_CASE(small_areas_make_no_block_file, paged_member) {
    a.options().cache_bytes = 1U << 20U;
    a.start().value();
    for (int number = 0; number < (tests::in_parts ? 200 : 10'000); ++number) {
        a->area("a" + std::to_string(number)).map("k").put("text", std::string(5'000, 'x')).value();
        if (number % 100 == 0) world.run_ms(3'000);
    }
    a.stop().value();
    BOOST_TEST(block_files(a.directory()).empty());
}

// For the thread sanitizer.
BOOST_AUTO_TEST_CASE(threads_read_during_checkpoints_compactions_and_the_close) {
    tests::place here;
    const durable_replica member = here.open(
        "a", {}, {},
        {.dir_key = encryption_key::of_bytes(bytes(32, std::byte{7})), .cache_bytes = 4'096});
    constexpr int keys = 40;
    auto key_of = [](int turn) { return "key" + std::to_string(turn % keys); };
    for (int turn = 0; turn < keys; ++turn)
        member->map(key_of(turn)).put("name", key_of(turn)).value();
    std::atomic<int> wrong{0};
    auto read_on = [&, kept = member->freeze().value()](const std::stop_token& stop) mutable {
        for (int turn = 0; turn < keys || !stop.stop_requested(); ++turn) {
            const auto got = member->map(key_of(turn)).get<std::string>("name");
            if (got ? *got != key_of(turn) : got.error().code != errc::closed) ++wrong;
            if (turn % keys == 0) kept = member->freeze().value_or(kept);
            if (kept.find_map(key_of(turn))->field<std::string>("name") != key_of(turn)) ++wrong;
            std::this_thread::yield();
        }
    };
    {
        const std::jthread first(read_on);
        const std::jthread second(read_on);
        for (int turn = 0; turn < 1'000; ++turn) {
            member->map(key_of(turn * turn)).put("turn", turn).value();
            if (turn % 50 == 0) member->last_commit()->wait(ack_level::disk()).value();
        }
        member->close().value();
    }
    BOOST_TEST(wrong == 0);
}

BOOST_AUTO_TEST_SUITE_END()
