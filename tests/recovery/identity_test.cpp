#include "recovery/disk/envelope.hpp"
#include "recovery/disk/identity.hpp"
#include "recovery/disk/log_format.hpp"
#include "recovery/disk/snapshot.hpp"
#include "tests/recovery/golden_files.hpp"
#include "tests/recovery/log_world.hpp"
#include "tests/seeds.hpp"

#include <boost/test/unit_test.hpp>
#include <rapidcheck.h>

namespace weft {
namespace {

identity someone() {
    identity out{replica_id{7}, replica_id{6},     "cluster",           "berlin-1", "eu",
                 home(),        hlc::at_ms(1'000), sync_policy::commit, 500,        log_index{0}};
    out.log_first = log_index{40};
    out.snapshots = {log_index{50}, log_index{60}};
    out.rules_version = 9;
    out.rules_since = log_index{30};
    out.forked = replica_id{5};
    out.where.filesystem = 4;
    out.where.boot = "first";
    out.earlier = {{replica_id{5}, replica_id{6}}, 1};
    out.formats = {{"berlin-1", 2, 1}, {"oslo", 1, 300}};
    out.met = {"tcp://oslo:7411", "unix:/run/\xff"};
    out.awaits_state = out.clock_behind = true;
    return out;
}

log_report whole_log(bool clean) {
    log_report out;
    out.exists = true;
    out.clean = clean;
    return out;
}

struct identity_place {
    sim_directory directory{home()};
    test_loop loop;
    sim_disk disk{directory, loop, loop, [] { return 5; }};
};

} // namespace

BOOST_AUTO_TEST_CASE(an_id_is_kept_only_where_no_dot_can_have_been_lost) {
    auto decide = [](const std::optional<identity>& stored, const directory_facts& here,
                     const log_report& log) { return decide_identity(stored, here, log).keep; };
    identity who = someone();

    BOOST_TEST(!decide(std::nullopt, home(), {}));              // a new directory
    BOOST_TEST(!decide(std::nullopt, home(), whole_log(true))); // the file was lost or is damaged
    BOOST_TEST(!decide(who, home(), {}));                       // the log was lost
    BOOST_TEST(decide(who, home(), whole_log(true)));
    BOOST_TEST(decide(who, home(), whole_log(false)));

    for (int fact = 0; fact < 4; ++fact) {
        directory_facts here = who.where;
        if (fact == 0) here.machine = "another";
        if (fact == 1) here.filesystem += 1;
        if (fact == 2) here.inode += 1;
        if (fact == 3) here.birth_ns += 1;
        BOOST_TEST(!decide(who, here, whole_log(true)));
    }

    for (auto policy : {sync_policy::commit, sync_policy::interval, sync_policy::none}) {
        who.policy = policy;
        log_report cut = whole_log(false);
        cut.cut = log_cut{"log-0000000000000000.weft", 99, 1, "torn"};
        BOOST_TEST(!decide(who, home(), cut));
        BOOST_TEST(decide(who, home(), whole_log(true)));
        BOOST_TEST(decide(who, home(), whole_log(false)) == (policy == sync_policy::commit));
    }
}

BOOST_AUTO_TEST_CASE(a_log_that_was_put_back_leaves_the_old_rights_unclaimed) {
    for (bool cut : {false, true}) {
        log_report log = whole_log(false);
        if (cut) log.cut = log_cut{"log-0000000000000000.weft", 99, 1, "torn"};
        log.put_back = true;
        identity_decision decided = decide_identity(someone(), home(), log);
        BOOST_TEST(!decided.keep);
        BOOST_TEST(!decided.inherits);
    }
    log_report stopped = whole_log(true); // and another owner was given to its files
    stopped.put_back = true;
    BOOST_TEST(decide_identity(someone(), home(), stopped).keep);
}

BOOST_AUTO_TEST_CASE(an_identity_that_was_written_over_with_the_same_contents_is_a_copy) {
    identity_place place;
    REQUIRE_GOOD(store_identity(place.disk, someone()));
    REQUIRE_GOOD((*place.disk.open("identity.weft"))
                     ->overwrite(0, place.directory.contents("identity.weft")));
    BOOST_CHECK(load_identity(place.disk).value()->where == directory_facts{});
}

BOOST_AUTO_TEST_CASE(a_device_number_counts_only_for_a_disk_within_one_boot) {
    directory_facts stored = someone().where;
    directory_facts here = stored;
    here.device = 9;
    BOOST_TEST(same_directory(stored, here)); // an overlay, Btrfs or NFS, mounted again
    here.filesystem = 5;
    BOOST_TEST(!same_directory(stored, here)); // another container of one image
    here.filesystem = stored.filesystem;
    stored.device = std::uint64_t{8} << 32U;
    here.device = stored.device + 1;
    BOOST_TEST(!same_directory(stored, here)); // a copy of the file system, mounted beside it
    here.boot = "second";
    BOOST_TEST(same_directory(stored, here));
    stored.filesystem = 0; // as an older release wrote it
    BOOST_TEST(same_directory(stored, here));
    here.boot = stored.boot;
    BOOST_TEST(!same_directory(stored, here));
    here.device = stored.device;
    BOOST_TEST(same_directory(stored, here));
}

BOOST_AUTO_TEST_CASE(
    a_new_id_inherits_rights_where_nobody_else_can_and_all_that_was_spent_is_known) {
    identity who = someone();
    who.policy = sync_policy::interval;
    auto inherits = [&](const identity& now, const log_report& log) {
        identity_decision decided = decide_identity(who, now, log);
        BOOST_TEST(!decided.keep);
        return decided.inherits;
    };
    identity now = who;
    BOOST_TEST(inherits(now, whole_log(false)));
    BOOST_TEST(!inherits(now, {}));
    now.where.inode += 1;
    BOOST_TEST(!inherits(now, whole_log(true)));

    now = who;
    who.spent_durably = false;
    BOOST_TEST(!inherits(now, whole_log(false)));
    now.member = "berlin-2";
    BOOST_TEST(inherits(now, whole_log(true)));
    now.where.boot = "second"; // perhaps of a copy of the whole machine
    BOOST_TEST(!inherits(now, whole_log(true)));
    now = who;
    now.region = "us";
    BOOST_TEST(inherits(now, whole_log(true)));
    now.where.boot = who.where.boot = "";
    BOOST_TEST(!inherits(now, whole_log(true)));
}

BOOST_AUTO_TEST_CASE(one_start_that_inherits_nothing_leaves_all_rights_before_it_unclaimed) {
    identity now = someone();
    auto next = [&](bool inherits) {
        return settle_identity(now, {false, "", inherits}, now, replica_id{8}).earlier;
    };
    std::vector<replica_id> ids{replica_id{5}, replica_id{6}, replica_id{7}};
    BOOST_CHECK(next(true) == (earlier_ids{ids, 1}));
    BOOST_CHECK(next(false) == (earlier_ids{ids, 3}));
    BOOST_CHECK(settle_identity(now, {true, ""}, now, replica_id{8}).earlier == now.earlier);
}

BOOST_AUTO_TEST_CASE(the_reason_says_what_was_found) {
    log_report cut = whole_log(false);
    cut.cut = log_cut{"log-0000000000000000.weft", 99, 13, "torn"};
    auto decided = decide_identity(someone(), home(), cut);
    BOOST_TEST(decided.reason == "a torn tail of 13 bytes was cut from the log at byte 99 of "
                                 "log-0000000000000000.weft");
}

BOOST_AUTO_TEST_CASE(a_new_id_remembers_the_one_before_and_its_clock) {
    identity now = someone();
    now.id = replica_id{};
    now.predecessor = replica_id{7};
    now.ceiling = hlc::at_ms(900);
    now.policy = sync_policy::none;

    identity kept = settle_identity(someone(), {true, ""}, now, replica_id{8});
    BOOST_CHECK(kept.id == replica_id{7});
    BOOST_CHECK(kept.predecessor == replica_id{6});
    BOOST_CHECK(kept.ceiling == hlc::at_ms(1'000));
    BOOST_CHECK(kept.policy == sync_policy::none);

    identity renewed = settle_identity(someone(), {false, ""}, now, replica_id{8});
    BOOST_CHECK(renewed.id == replica_id{8});
    BOOST_CHECK(renewed.predecessor == replica_id{7});
    BOOST_CHECK(renewed.ceiling == hlc::at_ms(1'000));
    BOOST_TEST(renewed.durable == 500U);
    BOOST_CHECK(renewed.base == log_index{0});

    BOOST_CHECK(renewed.forked == replica_id{5});

    now.predecessor = replica_id{};
    identity first = settle_identity(std::nullopt, {false, ""}, now, replica_id{8});
    BOOST_CHECK(first.id == replica_id{8});
    BOOST_CHECK(first.predecessor == replica_id{});
}

BOOST_AUTO_TEST_CASE(an_identity_survives_a_power_cut_once_stored) {
    random_generator random(seeds::unit);
    identity_place place;
    BOOST_CHECK(load_identity(place.disk).value() == std::nullopt);
    REQUIRE_GOOD(store_identity(place.disk, someone()));
    place.directory.crash(random);
    sim_disk again{place.directory, place.loop, place.loop, [] { return 5; }};
    BOOST_CHECK(load_identity(again).value() == someone());
    BOOST_CHECK(same_directory(load_identity(again).value()->where, again.facts().value()));
}

BOOST_AUTO_TEST_CASE(any_identity_reads_back) {
    rc::check([](std::uint64_t id, std::int64_t birth, std::uint64_t ceiling) {
        identity who = someone();
        who.id = replica_id{id};
        who.where.birth_ns = birth;
        who.ceiling.raw = ceiling;
        who.durable = ceiling / 2;
        if (id % 2 == 0) who.base.reset();
        who.member = *rc::gen::container<std::string>(rc::gen::inRange('a', 'z'));
        who.policy =
            *rc::gen::element(sync_policy::commit, sync_policy::interval, sync_policy::none);
        identity_place place;
        REQUIRE_GOOD(store_identity(place.disk, who));
        RC_ASSERT(load_identity(place.disk).value() == who);
    });
}

BOOST_AUTO_TEST_CASE(a_ceiling_is_persisted_without_waiting) {
    random_generator random(seeds::unit);
    identity_place place;
    REQUIRE_GOOD(store_identity(place.disk, someone()));
    bool answered = false;
    identity later = someone();
    later.ceiling = hlc::at_ms(2'000);
    auto kept = store_identity_later(place.disk, place.loop, later, [&](const result<void>& done) {
        BOOST_TEST(done.has_value());
        answered = true;
    });
    BOOST_TEST(!answered);
    place.loop.run();
    BOOST_TEST(answered);
    place.directory.crash(random);
    sim_disk again{place.directory, place.loop, place.loop, [] { return 5; }};
    BOOST_CHECK(load_identity(again).value() == later);
}

BOOST_AUTO_TEST_CASE(one_that_nobody_wants_any_more_takes_no_other_s_place) {
    identity_place place;
    REQUIRE_GOOD(store_identity(place.disk, someone()));
    identity later = someone();
    later.ceiling = hlc::at_ms(2'000);
    auto kept = store_identity_later(place.disk, place.loop, later,
                                     [](const result<void>&) { BOOST_ERROR("it was given up"); });
    kept.reset();
    identity last = someone();
    last.ceiling = hlc::at_ms(3'000);
    REQUIRE_GOOD(store_identity(place.disk, last));
    place.loop.run();
    BOOST_CHECK(load_identity(place.disk).value() == last);
}

BOOST_AUTO_TEST_CASE(whatever_fails_while_it_is_replaced_the_old_identity_or_the_new_is_there) {
    for (bool later : {false, true}) {
        for (int mode = 0; mode < 2; ++mode) {
            bool passed = false;
            for (std::uint64_t at = 0; !passed; ++at) {
                for (std::uint64_t seed : {1U, 2U, 3U, 4U}) {
                    random_generator random(seed);
                    identity_place place;
                    REQUIRE_GOOD(store_identity(place.disk, someone()));
                    identity changed = someone();
                    changed.ceiling = hlc::at_ms(2'000);
                    place.directory.fail(sim_fault{at, errc::io_failed, mode == 1});
                    std::shared_ptr<void> kept;
                    result<void> stored;
                    bool answered = !later;
                    if (later) {
                        kept = store_identity_later(place.disk, place.loop, changed,
                                                    [&](const result<void>& done) {
                                                        stored = done;
                                                        answered = true;
                                                    });
                        place.loop.run();
                    } else {
                        stored = store_identity(place.disk, changed);
                    }
                    BOOST_TEST(answered);
                    passed = place.directory.operations() <= at;
                    BOOST_TEST(stored.has_value() == passed);
                    place.directory.fail(std::nullopt);
                    place.directory.crash(random);
                    sim_disk again{place.directory, place.loop, place.loop, [] { return 5; }};
                    auto found = load_identity(again);
                    REQUIRE_GOOD(found);
                    BOOST_CHECK(*found == changed || (!stored && *found == someone()));
                    REQUIRE_GOOD(store_identity(again, changed)); // leftovers are no obstacle
                }
            }
        }
    }
}

BOOST_AUTO_TEST_CASE(any_flipped_byte_or_missing_end_of_the_identity_file_is_noticed) {
    identity_place place;
    REQUIRE_GOOD(store_identity(place.disk, someone()));
    bytes good = place.directory.contents("identity.weft");
    auto refused = [&](bytes content) {
        place.directory.overwrite("identity.weft", std::move(content));
        auto found = load_identity(place.disk);
        BOOST_REQUIRE(!found.has_value());
        BOOST_CHECK(found.error().code == errc::log_damaged);
        BOOST_TEST(found.error().detail.find("sim/identity.weft: damaged at byte ") !=
                   std::string::npos);
    };
    for (std::size_t i = 0; i < good.size(); ++i) {
        for (unsigned bit = 0; bit < 8; ++bit) {
            bytes flipped = good;
            flipped[i] ^= static_cast<std::byte>(1U << bit);
            refused(flipped);
        }
        refused(bytes(good.begin(), good.begin() + static_cast<std::ptrdiff_t>(i)));
    }
    bytes longer = good;
    longer.push_back(std::byte{0});
    refused(longer);
}

BOOST_AUTO_TEST_CASE(files_that_an_identity_states_and_that_are_not_there_are_named) {
    identity_place place;
    auto missing = [&](const identity& who) { return missing_files(place.disk, who).value(); };
    BOOST_TEST(missing({}).empty());
    identity who = someone();
    BOOST_TEST(missing(who) ==
               (std::vector<std::string>{segment_name(40), snapshot_name(log_index{50}),
                                         snapshot_name(log_index{60})}));
    place.directory.overwrite(segment_name(40), {});
    place.directory.overwrite(segment_name(41), {});
    place.directory.overwrite(snapshot_name(log_index{60}), {});
    BOOST_TEST(missing(who) == std::vector<std::string>{snapshot_name(log_index{50})});
}

BOOST_AUTO_TEST_CASE(identities_of_all_formats_are_read) {
    identity_place place;
    place.directory.overwrite("identity.weft", golden::content_of(golden::identity_6));
    BOOST_CHECK(load_identity(place.disk).value() == someone());
    place.directory.overwrite("identity.weft", golden::content_of(golden::identity_5));
    identity released;
    released.id = replica_id{0x773e45dd5ef18487};
    released.cluster = "golden";
    released.member = "clean";
    released.ceiling.raw = 0x01a2852115b00000;
    released.durable = 2155;
    released.log_first = log_index{0};
    released.snapshots = {log_index{14}};
    released.spent_durably = false;
    BOOST_CHECK(load_identity(place.disk).value() == released);
}

BOOST_AUTO_TEST_CASE(
    an_identity_of_a_format_before_states_no_ids_then_a_lost_end_no_rules_and_no_files) {
    identity_place place;
    REQUIRE_GOOD(store_identity(place.disk, someone()));
    bytes content = place.directory.contents("identity.weft");
    bytes body(content.begin() + 20, content.end());
    identity expected = someone();
    body.resize(body.size() - (8 + 1 + expected.where.boot.size() + 1 + 2 * 8 + 1 + 1 +
                               (9 + 1 + 1) + (5 + 1 + 2) + 1 + 16 + 12 + 1 + 1 + 2 + 8));
    expected.where.filesystem = 0;
    expected.where.boot.clear();
    expected.earlier = {};
    expected.spent_durably = false;
    expected.formats.clear();
    expected.met.clear();
    expected.awaits_state = expected.clock_behind = false;
    place.directory.alter("identity.weft", wrap("weft-id\n", 5, body));
    BOOST_CHECK(load_identity(place.disk).value() == expected);
    body.resize(body.size() - 8);
    for (bool forked : {true, false}) {
        byte_writer lost;
        lost.u8(1);
        for (auto id : {replica_id{5}, replica_id{70}, replica_id{35}})
            lost.u64(static_cast<std::uint64_t>(id));
        lost.u8(forked ? 1 : 0);
        bytes with_end = body;
        with_end.insert(with_end.end(), lost.view().begin(), lost.view().end());
        place.directory.alter("identity.weft", wrap("weft-id\n", 4, with_end));
        if (!forked) expected.forked = {};
        BOOST_CHECK(load_identity(place.disk).value() == expected);
    }
    place.directory.alter("identity.weft", wrap("weft-id\n", 3, body));
    BOOST_CHECK(load_identity(place.disk).value() == expected);
    body.resize(body.size() - 2 * sizeof(std::uint64_t));
    place.directory.alter("identity.weft", wrap("weft-id\n", 2, body));
    expected.rules_version = 0;
    expected.rules_since = {};
    BOOST_CHECK(load_identity(place.disk).value() == expected);
    body.resize(body.size() - (8 + 1 + 2 * 8));
    place.directory.alter("identity.weft", wrap("weft-id\n", 1, body));
    expected.log_first.reset();
    expected.snapshots.clear();
    BOOST_CHECK(load_identity(place.disk).value() == expected);
    place.directory.alter("identity.weft", wrap("weft-id\n", 9, body));
    BOOST_CHECK(load_identity(place.disk).error().code == errc::incompatible);
}

} // namespace weft
