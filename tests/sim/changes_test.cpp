#include "tests/sim/story.hpp"

#include <map>
#include <set>

// What who follows the changes of a replica is told, while they happen and after an interruption.
namespace weft::sim {
namespace {

// A copy that is kept by events alone: what each key reads.
struct view {
    std::map<std::string, value> now;
    void take(const change_event& what) {
        for (const object_change& one : what.objects) {
            if (one.now.is_absent()) {
                now.erase(one.key);
            } else {
                now[one.key] = one.now;
            }
        }
    }
};

std::map<std::string, value> registers_of(host& from) {
    std::map<std::string, value> out;
    auto read = from->read([&](const state_view& state) {
        for (const auto& child : state.objects.root().children()) {
            if (is_reserved(child.key.name()) || !child.value.live()) continue;
            const auto& writes = child.value.as<register_store<value>>();
            out[std::string(child.key.name())] = latest<value>(writes)->payload.content;
        }
    });
    BOOST_REQUIRE(read.has_value());
    return out;
}

void set(host& where, const std::string& key, std::int64_t to) {
    BOOST_REQUIRE(where->lww_register<std::int64_t>(key).set(to));
}

// All that was missed since `from`, in as many parts as it takes.
missed_changes all_missed(story& s, host& at, change_position from,
                          const std::string& prefix = "") {
    missed_changes out;
    out.position = std::move(from);
    for (bool more = true; more;) {
        std::optional<result<missed_changes>> part;
        at->changes_since(out.position, prefix,
                          [&](result<missed_changes> got) { part = std::move(got); });
        s.wait_until([&] { return part.has_value(); });
        BOOST_REQUIRE_MESSAGE(part->has_value(), (*part ? "" : to_string(part->error())));
        out.events.insert(out.events.end(), (*part)->events.begin(), (*part)->events.end());
        out.position = (*part)->position;
        more = !out.position.seen.covers((*part)->newest);
    }
    return out;
}

} // namespace

BOOST_AUTO_TEST_SUITE(changes_test)

// A write that lost against a newer one is told, with what is read all the same.
BOOST_AUTO_TEST_CASE(a_copy_that_is_kept_by_events_reads_as_the_replica) {
    story s;
    auto& a = s.open("a", {"b"});
    auto& b = s.open("b", {"a"});
    for (int i = 0; i < 5; ++i) set(a, "old" + std::to_string(i), i);
    s.expect_equal();
    std::map<host*, view> copies;
    std::map<host*, int> lost;
    for (host* one : {&a, &b}) {
        auto told = (*one)->subscribe_prefix(
            "",
            [&, one](const change_event& what) {
                copies[one].take(what);
                for (const object_change& o : what.objects)
                    lost[one] += o.what == "write" && o.now != o.argument ? 1 : 0;
            },
            start_with::state);
        BOOST_REQUIRE(told.has_value());
    }
    for (int round = 0; round < 10; ++round) {
        s.cut("a", "b");
        for (int i = 0; i < 8; ++i) {
            set(i % 2 == 0 ? a : b, "k" + std::to_string(i / 2), 100 * round + i);
            s.run_ms(3);
            set(i % 2 == 0 ? b : a, "k" + std::to_string(i / 2), 1'000'000 + 100 * round + i);
        }
        if (round % 3 == 0) BOOST_REQUIRE(b->lww_register<std::int64_t>("k0").remove());
        s.network().heal_all();
        s.expect_equal();
    }
    s.run_ms(1'000);
    for (host* one : {&a, &b}) {
        BOOST_TEST((copies[one].now == registers_of(*one)));
        BOOST_TEST(copies[one].now.size() >= 8U);
        BOOST_TEST(lost[one] > 0, "else nothing was tried");
    }
    s.expect_sound();
}

BOOST_AUTO_TEST_CASE(a_position_means_the_same_at_every_member) {
    story s;
    auto& a = s.open("a", {"b"}, sync_policy::interval);
    auto& b = s.open("b", {"a"}, sync_policy::interval);
    auto write = [&](int count) {
        for (int i = 0; i < count; ++i) {
            add_to(i % 3 == 0 ? a : b, i % 2 == 0 ? "k" : "other");
            if (i % 5 == 0) s.run_ms(7);
        }
    };
    write(50);
    auto from = a->position(); // also what is not in the log yet, and what only a has
    BOOST_REQUIRE(from.has_value());
    write(400);
    s.expect_equal();
    std::multiset<std::string> expected;
    for (const seen_change& one : a.seen())
        if (!from->seen.covers(one.first)) expected.insert(to_string(one.first));
    BOOST_TEST(expected.size() >= 400U);
    for (host* one : {&a, &b}) {
        change_position start = *from;
        if (one == &b) start.next = {}; // only a knows where that is in its log
        std::multiset<std::string> told;
        for (const change_event& event : all_missed(s, *one, start).events) {
            told.insert(to_string(event.first));
            BOOST_TEST(event.local == (event.member == one->name()));
        }
        BOOST_TEST((told == expected), told.size() << " of " << expected.size());
        for (const change_event& event : all_missed(s, *one, start, "k").events)
            for (const object_change& o : event.objects) BOOST_TEST(o.key == "k");
    }
}

BOOST_AUTO_TEST_CASE(a_position_that_the_log_does_not_reach_is_refused) {
    story s;
    auto& a = open_forgetful(s, "a", {});
    auto from = a->position();
    for (int i = 0; i < 400; ++i) {
        set(a, "k", i);
        s.run_ms(50);
    }
    BOOST_REQUIRE(a->status()->log_first > 0U);
    std::optional<errc> why;
    a->changes_since(*from, "", [&](const result<missed_changes>& got) {
        why = got ? errc{} : got.error().code;
    });
    s.wait_until([&] { return why.has_value(); });
    BOOST_TEST((why == errc::outdated));
}

BOOST_AUTO_TEST_SUITE_END()

} // namespace weft::sim
