// `rekey` at a member that has areas, an attachment, a vote, and rights on a bounded counter.
#include "recovery/disk/key_guard.hpp"
#include "recovery/disk/keyed_files.hpp"
#include "recovery/disk/vote_file.hpp"
#include "recovery/rekey.hpp"
#include "tests/recovery/test_loop.hpp"
#include "tests/sanitized.hpp"
#include "tests/sim/attaching.hpp"
#include "tests/sim/crash_images.hpp"
#include "tests/sim/electing_story.hpp"

namespace weft::sim {
namespace {

const encryption_key old_key = encryption_key::of_bytes(bytes(32, std::byte{1}));
const encryption_key new_key = encryption_key::of_bytes(bytes(32, std::byte{2}));
const std::array<rekey_options, 3> rekeyings{{{{}, new_key}, {old_key, new_key}, {old_key, {}}}};

result<rekey_report> rekey_simulated(sim_directory& directory, const rekey_options& how) {
    test_loop run;
    sim_disk files(directory, run, run, [] { return 0; });
    return rekey(files, how);
}

hard_state votes_in(sim_directory& directory, const encryption_key& key) {
    test_loop run;
    sim_disk stored(directory, run, run, [] { return 0; });
    keyed_files files(stored, key);
    return open_votes(files, voter_id{1}, true).value().on_disk;
}

struct stocked_member : electing {
    explicit stocked_member(const encryption_key& key, bool killed = false) : a(add("a", {})) {
        a.options().dir_key = key;
        start(a);
        enable(a);
        wait_until([&] { return primary() == &a; });
        BOOST_REQUIRE(a->bounded_counter("stock").create_at_least(0, 10));
        BOOST_REQUIRE(a->area("site").counter("n").increment(7));
        photo = attach_in(*this, a, "site", "photo", noise_of(300, 1));
        run_ms(2'000);
        id = a->id();
        if (killed) {
            a.kill(false);
        } else {
            BOOST_REQUIRE(a.stop());
        }
        votes = votes_in(a.directory(), key);
        BOOST_REQUIRE(votes.self != voter_id{1});
    }

    // The directory must open with exactly one of the two keys, as the member that it was. Gives that key.
    encryption_key expect_same_member(const sim_directory& image, const rekey_options& how) const {
        cluster aside({.seed = seeds::unit + 1}); // else a new id would be the old one
        host& opened = aside.add("a", {});
        opened.replace_directory(image.copy(image.facts()));
        opened.options().dir_key = how.to;
        if (auto tried = opened.start(); !tried) {
            BOOST_REQUIRE_MESSAGE(tried.error().code == errc::wrong_key, to_string(tried.error()));
            opened.options().dir_key = how.from;
            start(opened);
        }
        BOOST_REQUIRE(opened->id() == id);
        BOOST_REQUIRE(opened->bounded_counter("stock").rights().value() == 10U);
        BOOST_REQUIRE(opened->area("site").counter("n").read().value() == 7);
        BOOST_REQUIRE(read_in(aside, opened, "site", photo).value_or(bytes()) == noise_of(300, 1));
        BOOST_REQUIRE(
            encode_hard_state(votes_in(*image.copy(image.facts()), opened.options().dir_key)) ==
            encode_hard_state(votes));
        return opened.options().dir_key;
    }

    void expect_finished_by_another_call(sim_directory& image, const rekey_options& how) const {
        auto again = rekey_simulated(image, how);
        BOOST_REQUIRE_MESSAGE(again, to_string(again ? error{} : again.error()));
        for (const std::string& name : image.names())
            BOOST_REQUIRE_MESSAGE(name == "identity.weft" || key_in_name(name) == again->key_name,
                                  name);
        BOOST_REQUIRE(expect_same_member(image, how) == how.to);
    }

    host& a;
    replica_id id{};
    hard_state votes;
    attachment photo;
};

} // namespace

BOOST_AUTO_TEST_SUITE(rekeyed_directories)

BOOST_AUTO_TEST_CASE(a_power_cut_at_any_step_leaves_the_same_member_and_another_call_finishes) {
    const std::size_t every = tests::in_parts ? 100 : 1;
    for (const rekey_options& how : rekeyings) {
        stocked_member s(how.from);
        crash_images images{random_generator(seeds::unit)};
        std::size_t before_commit = 0;
        std::size_t after_commit = 0;
        s.a.directory().on_change = [&] {
            images.each(s.a.directory(), 0, [&](std::unique_ptr<sim_directory> image) {
                if (images.given() % every != tests::this_turn() % every) return;
                ++(s.expect_same_member(*image, how) == how.to ? after_commit : before_commit);
                s.expect_finished_by_another_call(*image, how);
            });
        };
        BOOST_REQUIRE(rekey_simulated(s.a.directory(), how));
        BOOST_TEST_MESSAGE(before_commit << " images before the commit, " << after_commit
                                         << " after");
        BOOST_TEST(before_commit > 0U);
        BOOST_TEST(after_commit > 0U);
    }
}

// The second call runs on what the failed one left unsynced, and the power fails right after it.
BOOST_AUTO_TEST_CASE(an_error_at_any_step_leaves_the_same_member) {
    const std::uint64_t every = tests::in_parts ? 16 : 1;
    for (const rekey_options& how : rekeyings) {
        stocked_member s(how.from);
        for (std::uint64_t at = tests::this_turn() % every;; at += every) {
            auto image = s.a.directory().copy(s.a.directory().facts());
            image->fail(sim_fault{at, errc::io_failed});
            bool done = rekey_simulated(*image, how).has_value();
            if (image->operations() <= at) {
                BOOST_TEST((done && at > 50));
                break;
            }
            image->fail(std::nullopt);
            BOOST_REQUIRE(s.expect_same_member(*image, how) == how.to || !done);
            s.expect_finished_by_another_call(*image, how);
            image->crash(s.random);
            BOOST_REQUIRE(s.expect_same_member(*image, how) == how.to);
        }
    }
}

BOOST_AUTO_TEST_CASE(what_was_written_after_an_interruption_is_kept) {
    for (const rekey_options& how : rekeyings) {
        stocked_member s(how.from);
        std::unique_ptr<sim_directory> half;
        rekey_options watched = how;
        watched.progress = [&](std::uint64_t, std::uint64_t) {
            half = s.a.directory().copy(s.a.directory().facts());
        };
        BOOST_REQUIRE(rekey_simulated(s.a.directory(), watched));
        s.a.replace_directory(std::move(half));
        s.start(s.a);
        add_to(s.a, "later", 3);
        BOOST_REQUIRE(s.a.stop());
        BOOST_TEST(rekey_simulated(s.a.directory(), how).value().resumed);
        s.a.options().dir_key = how.to;
        s.start(s.a);
        BOOST_TEST(count_of(s.a, "later") == 3);
        BOOST_TEST(s.a->id() == s.id);
    }
}

BOOST_AUTO_TEST_CASE(a_killed_member_keeps_its_id) {
    for (const rekey_options& how : rekeyings) {
        stocked_member s(how.from, true);
        s.expect_finished_by_another_call(s.a.directory(), how);
    }
}

// Else the replica could use its dots a second time.
BOOST_AUTO_TEST_CASE(files_that_were_put_back_do_not_become_originals) {
    for (std::string_view put_back : {"identity.weft", "log-"}) {
        stocked_member s({}, true);
        sim_directory& directory = s.a.directory();
        for (const std::string& name : directory.names()) {
            if (name == put_back) directory.overwrite(name, directory.contents(name));
            if (name == put_back || !name.starts_with(put_back)) continue;
            test_loop run;
            sim_disk(directory, run, run, [] { return 0; })
                .open(name)
                .value()
                ->set_written(1)
                .value();
        }
        BOOST_REQUIRE(rekey_simulated(directory, {{}, new_key}));
        s.a.options().dir_key = new_key;
        s.start(s.a);
        BOOST_TEST(s.a->id() != s.id, put_back);
    }
}

BOOST_AUTO_TEST_CASE(a_refusal_changes_nothing) {
    stocked_member s(old_key);
    sim_directory& directory = s.a.directory();
    auto refuses = [&](const rekey_options& how, errc code) {
        bool changed = false;
        directory.on_change = [&] { changed = true; };
        auto done = rekey_simulated(directory, how);
        directory.on_change = nullptr;
        return !done && done.error().code == code && !changed;
    };
    BOOST_TEST(refuses({{}, new_key}, errc::wrong_key));
    BOOST_TEST(refuses({new_key, {}}, errc::wrong_key));
    directory.limit_to(200'000);
    BOOST_TEST(refuses({old_key, new_key}, errc::disk_full));
    directory.limit_to(0);
    directory.overwrite("log-0000000000000000.weft", {});
    BOOST_TEST(refuses({old_key, {}}, errc::invalid_argument));
    s.start(s.a);
    BOOST_TEST(refuses({old_key, new_key}, errc::locked));
}

BOOST_AUTO_TEST_SUITE_END()

} // namespace weft::sim
