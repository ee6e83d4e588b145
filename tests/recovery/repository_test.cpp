#include "recovery/archive/expiry.hpp"
#include "recovery/archive/known_archives.hpp"
#include "recovery/archive/repository.hpp"
#include "simulator/disk.hpp"
#include "tests/recovery/days.hpp"
#include "tests/recovery/log_world.hpp"
#include "tests/recovery/s3_bucket.hpp"
#include "tests/recovery/temporary_directory.hpp"
#include "tests/recovery/test_loop.hpp"

#include <boost/test/unit_test.hpp>

#include <filesystem>

// Whose an archive is, whether it is the one that was there, and what expires in it.
namespace weft {
namespace {

repository_user user(std::uint64_t replica) {
    repository_user out;
    out.cluster = "weft";
    out.member = "m" + std::to_string(replica);
    out.fresh_id = 1'000 + replica;
    out.now_ms = today - 100 * one_day;
    out.self = replica_id{replica};
    out.known = {out.self};
    return out;
}

backup_manifest full_backup(std::uint64_t at_ms, std::uint64_t counter) {
    backup_manifest what;
    what.kind = backup_kind::full;
    what.cluster = "weft";
    what.member = "m1";
    what.made_ms = at_ms;
    what.moment = {at_ms, false, log_index{counter}, {{replica_id{1}, counter, run_hash{5}}}, {}};
    what.state.emplace();
    what.state->cluster = "weft";
    what.state->origins = {{replica_id{1}, counter, run_hash{5}, {"m1", "", {}}}};
    return what;
}

struct place {
    temporary_directory root;

    [[nodiscard]] std::string path() const { return root.path + "/shop"; }
    [[nodiscard]] std::unique_ptr<object_store> store() const {
        return open_directory_store(path());
    }
    // The id of the repository, or the error.
    [[nodiscard]] result<std::uint64_t> open(const repository_user& who) const {
        repository in(store());
        if (auto opened = in.open(who); !opened) return fail(opened.error());
        return in.id();
    }
    [[nodiscard]] bool is_empty() const { return !std::filesystem::exists(path()); }
    void write_runs(int count) const { // of replica 1
        run_maker runs;
        std::vector<shared_bytes> all;
        for (int i = 0; i < count; ++i) all.push_back(runs.make());
        repository in(store());
        BOOST_REQUIRE(in.put_runs(all).has_value());
    }
    void write_backup(std::uint64_t at_ms, std::uint64_t counter) const {
        auto put = store()->put(std::string(backups_prefix) + std::to_string(at_ms / one_day),
                                encode(full_backup(at_ms, counter)));
        BOOST_REQUIRE(put.has_value());
    }
    [[nodiscard]] std::vector<std::string> backups() const {
        std::vector<std::string> out;
        auto all = list_backups(*store());
        BOOST_REQUIRE(all.has_value());
        for (const listed_backup& one : *all) out.push_back(one.name);
        return out;
    }
};

bool is(const result<std::uint64_t>& outcome, errc code, std::string_view word) {
    return !outcome && outcome.error().code == code &&
           outcome.error().detail.find(word) != std::string::npos;
}

} // namespace

BOOST_AUTO_TEST_SUITE(repositories)

BOOST_AUTO_TEST_CASE(one_that_was_there_is_asked_for) {
    place there;
    repository_user who = user(1);
    BOOST_REQUIRE(there.open(who).value() == 1'001U);
    who.expected = 1'001;
    who.fresh_id = 7;
    BOOST_TEST(there.open(who).value() == 1'001U);
    std::filesystem::rename(there.path(), there.path() + ".unplugged");
    BOOST_TEST(is(there.open(who), errc::not_found, "mounted"));
    BOOST_TEST(is(there.open(who), errc::not_found, "--new-archive"));
    BOOST_TEST(there.is_empty());
    // Somebody who had none there begins one: that is no reason to go on in it.
    BOOST_REQUIRE(there.open(user(2)).has_value());
    BOOST_TEST(is(there.open(who), errc::not_found, "mounted"));
}

BOOST_AUTO_TEST_CASE(all_members_follow_the_one_that_replaced_it) {
    place there;
    BOOST_REQUIRE(there.open(user(1)).has_value());
    std::filesystem::remove_all(there.path());
    repository_user first = user(1);
    first.expected = 1'001;
    first.fresh_id = 7;
    first.begins_anew = true;
    BOOST_TEST(there.open(first).value() == 7U);
    repository_user second = user(2);
    second.known.insert(replica_id{1});
    second.expected = 1'001;
    BOOST_TEST(there.open(second).value() == 7U);
    second.expected = 55; // it had another one there
    BOOST_TEST(is(there.open(second), errc::not_found, "mounted"));
}

// In a store that lets the last writer win, two members may both have begun it.
BOOST_AUTO_TEST_CASE(who_began_it_at_the_same_time_goes_on_with_what_stayed) {
    place there;
    repository first(there.store());
    BOOST_REQUIRE(first.open(user(1)).has_value());
    BOOST_TEST(!first.settled());
    auto store = there.store();
    auto write = [&](std::uint64_t id, const std::string& cluster) {
        BOOST_REQUIRE(store->remove(repository_object).has_value());
        BOOST_REQUIRE(store->put(repository_object, encode(repository_about{id, cluster, 1})));
    };
    write(7, "weft");
    BOOST_REQUIRE(first.check_there().has_value());
    BOOST_TEST(first.id() == 7U);
    repository_user again = user(1);
    again.expected = 1'001; // it died before it learned of the other one
    BOOST_TEST(there.open(again).value() == 7U);
    // What stayed may be another cluster's.
    repository second(there.store());
    BOOST_REQUIRE(second.open(again).has_value());
    BOOST_TEST(second.settled());
    BOOST_REQUIRE(store->put(std::string(replaced_prefix) + to_hex(std::uint64_t{7}), {}));
    write(8, "other");
    auto refused = second.check_there();
    BOOST_REQUIRE(!refused.has_value());
    BOOST_TEST((refused.error().code == errc::wrong_cluster));
}

BOOST_AUTO_TEST_CASE(a_manifest_in_deep_storage_hides_no_other_backup) {
    s3_bucket bucket;
    auto store = bucket.open();
    for (const char* name : {"backups/new", "backups/old"})
        BOOST_REQUIRE(store->put(name, encode(full_backup(today, 1))).value());
    std::vector<error> damaged;
    BOOST_TEST(list_backups(*store, &damaged)->size() == 2U);
    bucket.server.archive("members/all/backups/old");
    auto left = list_backups(*store, &damaged);
    BOOST_REQUIRE(left.has_value());
    BOOST_TEST(left->size() == 1U);
    BOOST_REQUIRE(damaged.size() == 1U);
    BOOST_TEST(damaged.front().detail.find("deep storage") != std::string::npos);
}

BOOST_AUTO_TEST_CASE(two_clusters_of_one_name_are_told_apart) {
    place there;
    repository_user a = user(1);
    a.cluster_ids = {10};
    BOOST_REQUIRE(there.open(a).has_value());
    repository_user b = user(2);
    b.cluster_ids = {20};
    BOOST_TEST(is(there.open(b), errc::wrong_cluster, "another cluster"));
    // Two lists that became one keep both ids; the lower one counts.
    a.self = replica_id{3};
    a.known = {a.self};
    a.cluster_ids = {5, 10};
    BOOST_TEST(there.open(a).has_value());
}

BOOST_AUTO_TEST_CASE(clusters_without_a_list_are_told_apart_by_their_members) {
    place there;
    repository_user a = user(1);
    BOOST_REQUIRE(there.open(a).has_value()); // nothing was written yet
    BOOST_TEST(is(there.open(user(2)), errc::wrong_cluster, "another cluster"));
    a.cluster_ids = {10}; // it has a list by now
    BOOST_TEST(there.open(a).has_value());
    repository_user joined = user(2);
    joined.cluster_ids = {10};
    joined.known.insert(replica_id{1});
    BOOST_TEST(there.open(joined).has_value());
    repository_user other = user(3);
    other.cluster_ids = {20};
    BOOST_TEST(is(there.open(other), errc::wrong_cluster, "another cluster"));
}

// Release 0.1.0 writes no owner.
BOOST_AUTO_TEST_CASE(an_older_archive_belongs_to_who_knows_its_changes) {
    place there;
    BOOST_REQUIRE(there.open(user(1)).has_value());
    there.write_runs(3);
    BOOST_REQUIRE(there.store()->remove(owner_object).has_value());
    repository_user other = user(2);
    other.cluster_ids = {20};
    BOOST_TEST(is(there.open(other), errc::wrong_cluster, "another cluster"));
    repository_user member = user(4);
    member.cluster_ids = {10};
    member.known.insert(replica_id{1});
    BOOST_TEST(there.open(member).has_value());
    BOOST_TEST(decode_owner(there.store()->get(owner_object, 0, 1'000).value())->cluster_id == 10U);
}

BOOST_AUTO_TEST_CASE(the_directory_keeps_which_archives_it_had) {
    sim_directory directory{directory_facts{"sim", 1, 1, 1, 1, "first"}};
    test_loop loop;
    sim_disk files(directory, loop, loop, [] { return 5; });
    BOOST_TEST(known_archive(files, "/a") == 0U);
    BOOST_REQUIRE(keep_known_archive(files, "/a", 1).has_value());
    BOOST_REQUIRE(keep_known_archive(files, "/b", 2).has_value());
    BOOST_REQUIRE(keep_known_archive(files, "/a", 3).has_value());
    for (int i = 0; i < 998; ++i)
        BOOST_REQUIRE(keep_known_archive(files, "/c" + std::to_string(i), 4).has_value());
    BOOST_TEST(known_archive(files, "/a") == 3U);
    BOOST_TEST(known_archive(files, "/b") == 2U);
    BOOST_REQUIRE(keep_known_archive(files, "/d", 5).has_value());
    BOOST_TEST(known_archive(files, "/b") == 0U); // the one that was used longest ago
    BOOST_TEST(known_archive(files, "/a") == 3U);
}

// ---- expiry

BOOST_AUTO_TEST_CASE(a_clock_years_ahead_expires_nothing) {
    place there;
    BOOST_REQUIRE(there.open(user(1)).has_value());
    for (std::uint64_t n = 3; n > 0; --n) there.write_backup(today - n * one_day, 10 - n);
    auto store = there.store();
    std::uint64_t wrong = today + one_day * 5 * 365;
    for (std::uint64_t keep_days : {3U, 30U}) {
        auto gone = expire(*store, keep_days * one_day, 1, wrong, false);
        BOOST_REQUIRE(gone.has_value());
        BOOST_TEST(gone->backups.empty());
        BOOST_TEST(gone->doubt.find("clock") != std::string::npos);
    }
    // Its own backup by that clock changes nothing.
    there.write_backup(wrong, 10);
    BOOST_TEST(expire(*store, 30 * one_day, 1, wrong, false)->backups.empty());
    BOOST_TEST(there.backups().size() == 4U);
    // The right clock does what it should.
    auto gone = expire(*store, one_day + 1, 1, today, false);
    BOOST_REQUIRE(gone.has_value());
    BOOST_TEST(gone->doubt == "");
    BOOST_TEST(gone->backups.size() == 1U); // the second one is where the last day begins
}

// A clock behind dated the newest state as the oldest. The moments before it do not build on it.
BOOST_AUTO_TEST_CASE(a_state_dated_too_early_expires_no_runs) {
    place there;
    BOOST_REQUIRE(there.open(user(1)).has_value());
    there.write_runs(3);
    there.write_backup(today - 50 * one_day, 1'000);
    there.write_backup(today - 2 * one_day, 1);
    there.write_backup(today - one_day, 2);
    auto gone = expire(*there.store(), 30 * one_day, 1, today, false);
    BOOST_REQUIRE(gone.has_value());
    BOOST_TEST(gone->marked == 0U);
}

BOOST_AUTO_TEST_CASE(marks_by_a_wrong_clock_are_made_anew) {
    place there;
    BOOST_REQUIRE(there.open(user(1)).has_value());
    there.write_backup(today - one_day, 1);
    auto store = there.store();
    std::string part = name_of(state_part{});
    for (std::uint64_t at : {std::uint64_t{1'000}, today + 1'000 * one_day}) {
        BOOST_REQUIRE(store->put(part, {}).has_value());
        std::string mark = std::string(expired_prefix) + to_hex(at) + "/" + part;
        BOOST_REQUIRE(store->put(mark, {}).has_value());
        BOOST_TEST(expire(*store, 0, 1, today, false)->deleted == 0U);
        BOOST_TEST(expire(*store, 0, 1, today + expiry_wait_ms - 1, false)->deleted == 0U);
        BOOST_TEST(expire(*store, 0, 1, today + expiry_wait_ms, false)->deleted == 1U);
        BOOST_TEST(store->list(expired_prefix)->empty());
    }
}

BOOST_AUTO_TEST_CASE(only_a_repository_is_tidied_up) {
    place there;
    auto store = there.store();
    BOOST_REQUIRE(store->put("states/of the art", {}).has_value() == false); // no such name
    BOOST_REQUIRE(store->put("states/somebodys", {}).has_value());
    auto refused = expire(*store, 0, 1, today, false);
    BOOST_REQUIRE(!refused.has_value());
    BOOST_TEST(refused.error().detail.find("mounted") != std::string::npos);
    BOOST_TEST(!delete_backup(*store, "monday", today).has_value());
    BOOST_TEST(store->list("")->size() == 1U);
}

BOOST_AUTO_TEST_CASE(a_backup_in_deep_storage_can_be_deleted) {
    s3_bucket bucket;
    repository in(bucket.open());
    BOOST_REQUIRE(in.open(user(1)).has_value());
    std::string monday = std::string(backups_prefix) + "monday";
    BOOST_REQUIRE(in.store().put(monday, encode(full_backup(today, 1))).value());
    bucket.server.archive("members/all/" + monday);
    auto gone = delete_backup(in.store(), "monday", today);
    BOOST_TEST(gone.has_value(), (gone ? std::string() : to_string(gone.error())));
    BOOST_TEST(in.store().list(backups_prefix)->empty());
    auto none = delete_backup(in.store(), "tuesday", today);
    BOOST_REQUIRE(!none.has_value());
    BOOST_TEST((none.error().code == errc::not_found));
}

BOOST_AUTO_TEST_CASE(the_clock_of_a_bucket_counts) {
    s3_bucket bucket;
    repository in(bucket.open());
    BOOST_REQUIRE(in.open(user(1)).has_value());
    auto there = in.store().clock_ms();
    BOOST_REQUIRE(there.has_value());
    auto gone = expire(in.store(), one_day, 1, *there + one_day * 5 * 365, false);
    BOOST_REQUIRE(gone.has_value());
    BOOST_TEST(gone->doubt.find("the archive's clock is used") != std::string::npos);
    BOOST_TEST(expire(in.store(), one_day, 1, *there, false)->doubt == "");
}

BOOST_AUTO_TEST_SUITE_END()

} // namespace weft
