#include "recovery/disk/identity.hpp"
#include "tests/sim/fork_story.hpp"

#include <set>

// Two histories of one replica id: a directory was put back without a trace, and written to before it met who
// knows what was lost. Nothing of one history is applied to the other. The replica takes a peer's state and
// writes its changes again: by itself if they have not left it, else after a reset.
using namespace weft;
using namespace weft::sim;
using forking::add_word;
using forking::members;
using forking::words;

namespace {

// It takes what it saw, by their dots.
void remove_all(host& where) {
    BOOST_REQUIRE(where->transact([](transaction& t) { return t.remove("s"); }).has_value());
}

void start_in(host& where, const std::string& region) {
    BOOST_REQUIRE(where.stop());
    where.options().region = region;
    story::start(where);
}

// What b has, and a wrote before its directory was put back to where it had only the seed.
const words kept{"seed", "lost 1", "lost 2", "lost 3"};

// So much that a forgetful replica cuts its log.
void fill(story& s, host& where) {
    for (int i = 0; i < 300; ++i) {
        auto done = where->transact([](transaction& t) {
            (void)t.lww_register<std::string>("last").set(std::string(200, 'x'));
        });
        BOOST_REQUIRE(done.has_value());
        s.run_ms(5);
    }
}

std::string noise(story& s, std::size_t size) {
    std::string out;
    while (out.size() < size) out += static_cast<char>('!' + s.random().below(90));
    return out;
}

struct put_back_how {
    bool a_forgets = false;
    bool c_is_away = false; // while the three were written
};

// a does not reach the others, has lost three changes, and has written `own` ones over them.
struct put_back : story {
    explicit put_back(int own, put_back_how how = {}) {
        a = how.a_forgets ? &open_forgetful(*this, "a", {"b", "c"}) : &open("a", {"b", "c"});
        b = &open("b", {"a", "c"});
        c = &open("c", {"a", "b"});
        add_word(*a, "seed");
        expect_equal();
        if (how.c_is_away) BOOST_REQUIRE(c->stop());
        forking::lose(*a, [&] {
            for (const std::string& one : kept) {
                if (one != "seed") add_word(*a, one);
            }
            wait_until([this] { return members(*b) == kept; });
            if (!how.c_is_away) expect_equal();
        });
        cut("a", "b");
        cut("a", "c");
        start(*a);
        for (int i = 0; i < own; ++i) add_word(*a, "mine " + std::to_string(i));
        run_ms(100);
    }
    // All have what was lost, and these words beside it.
    void expect_healed(words more, bool has_seed = true) {
        more.insert(kept.begin(), kept.end());
        if (!has_seed) more.erase("seed");
        wait_until([&] { return equal() && members(*b) == more; }, 120'000);
        a->check_invariants();
    }
    void expect_kept() {
        BOOST_TEST((members(*b) == kept));
        BOOST_TEST((members(*c) == kept));
    }

    host* a = nullptr;
    host* b = nullptr;
    host* c = nullptr;
};

// a was rolled back and is gone. b has its first history and c its second; the two have not met since.
struct third_parties : story {
    third_parties(int first, int second, const std::string& forgetful, bool only_sets = false)
        : writes_sets(only_sets) {
        auto begin = [&](const std::string& name, const std::vector<std::string>& peers) {
            return name == forgetful ? &open_forgetful(*this, name, peers) : &open(name, peers);
        };
        host& a = open("a", {"b", "c"});
        b = begin("b", {"a", "c"});
        c = begin("c", {"a", "b"});
        add_word(a, "seed");
        expect_equal();
        BOOST_REQUIRE(c->stop());
        forking::lose(a, [&] { write(a, "first ", first); });
        BOOST_REQUIRE(b->stop());
        start(*c);
        start(a);
        write(a, "second ", second);
        a.kill(true);
        cut("b", "c");
        start(*b);
    }
    void write(host& where, const std::string& prefix, int times) {
        for (int i = 0; i < times; ++i) {
            std::string key = prefix + std::to_string(i);
            BOOST_REQUIRE(writes_sets ? where->set<std::string>(key).add("x")
                                      : where->lww_register<std::string>(key).set("x"));
            run_ms(1'000);
        }
    }

    bool writes_sets; // which have no stamps
    host* b = nullptr;
    host* c = nullptr;
};

forking::rolled_back::writing counts_and_types(std::int64_t by, const std::string& text) {
    return [=](replica& at) {
        BOOST_REQUIRE(at.counter("n").increment(by));
        for (char letter : text) BOOST_REQUIRE(at.text("t").append(std::string(1, letter)));
    };
}

// After "ab", "xyz" that was lost, and "123" over it.
bool has_each_once(replica& at) {
    std::string text = at.text("t").str().value_or("");
    return at.counter("n").read() == 111 && (text == "abxyz123" || text == "ab123xyz");
}

} // namespace

BOOST_AUTO_TEST_SUITE(simulated_forks)
using namespace weft::sim::forking;

BOOST_AUTO_TEST_CASE(a_fork_that_has_not_left_heals_by_itself) {
    for (int own : {2, 3, 5}) { // fewer than were lost, as many, and more
        put_back s(own);
        host& a = *s.a;
        start_in(a, ""); // under the same id
        std::optional<result<void>> acknowledged;
        auto last = a->transact([](transaction& t) { (void)t.set<std::string>("s").add("last"); });
        last->when(ack_level::majority(), 600'000, [&](result<void> how) {
            acknowledged = std::move(how);
            BOOST_TEST((members(*s.b).contains("last") || members(*s.c).contains("last")));
        });
        words mine{"last"};
        for (int i = 0; i < own; ++i) mine.insert("mine " + std::to_string(i));
        s.network().heal_all();
        s.expect_healed(mine);
        s.wait_until([&] { return acknowledged.has_value(); });
        BOOST_TEST(acknowledged->has_value());
        BOOST_TEST(a.count("reset.done") == 1U);
        start_in(a, "");
        add_word(a, "later");
        mine.insert("later");
        s.expect_healed(mine);
        BOOST_TEST(void_at(s, *a).empty());
        BOOST_TEST(std::ranges::none_of(a.directory().names(), [](const std::string& name) {
            return name.starts_with("void-") || name.starts_with("afresh-");
        }));
    }
}

BOOST_AUTO_TEST_CASE(counters_and_texts_are_written_again_once_in_each_area) {
    for (bool is_partial : {true, false}) {
        rolled_back s({"", "site:1", "site:2"}, is_partial);
        s.fork(counts_and_types(1, "ab"), counts_and_types(10, "xyz"), counts_and_types(60, "12"));
        start_in(*s.gateway, "north"); // another id builds on the fork
        s.write(counts_and_types(40, "3"));
        s.network().heal_all();
        s.expect_everywhere(has_each_once);
        start_in(*s.gateway, "north");
        s.expect_everywhere(has_each_once);
    }
}

// The process ends, or the power is cut, at each change of the directory in turn.
BOOST_AUTO_TEST_CASE(a_crash_while_healing_writes_nothing_twice) {
    for (const char* area : {"", "site:1"}) {
        for (std::uint64_t at = 0;; at += *area == 0 ? 2 : 1) {
            rolled_back s({area}, true);
            s.fork(counts_and_types(1, "ab"), counts_and_types(10, "xyz"),
                   counts_and_types(100, "123"));
            host& gateway = *s.gateway;
            std::unique_ptr<sim_directory> image;
            std::uint64_t changes = 0;
            gateway.directory().on_change = [&] {
                if (changes++ == at) image = gateway.directory().copy(gateway.directory().facts());
            };
            auto old_office = s.office->directory().copy(fresh_facts(9));
            s.network().heal_all();
            s.wait_until([&] { return image || has_each_once(*s.area_at(*s.office, area)); });
            gateway.directory().on_change = {};
            if (!image) break;
            gateway.kill(false);
            gateway.replace_directory(std::move(image));
            s.start(gateway);
            s.expect_everywhere(has_each_once);
        }
    }
}

// The office has only a state, in which the gateway's forked dots look like those of removed writes.
BOOST_AUTO_TEST_CASE(a_fork_point_beyond_the_log_is_proved_by_stamps) {
    rolled_back s({""}, false, true);
    auto much = [&](replica& at) {
        counts_and_types(10, "xyz")(at);
        fill(s, *s.gateway);
    };
    s.fork(counts_and_types(1, "ab"), much, counts_and_types(100, "123"));
    fill(s, *s.office);
    start_in(*s.office, "");
    start_in(*s.gateway, "");
    BOOST_TEST((*s.office)->status()->floor.at((*s.gateway)->id()) > 100U);
    s.network().heal_all();
    s.expect_everywhere(has_each_once);
}

// The machine's clock went back with it, so stamps prove nothing. Its start mark proves that the change after
// the rollback is void. Nothing proves on which side a change lies that was unsent at the snapshot.
BOOST_AUTO_TEST_CASE(what_cannot_be_proved_stays_listed_until_it_is_retried) {
    rolled_back s({""}, false, true);
    auto unsent = [&](replica& at) {
        s.cut("gateway", "office");
        s.run_ms(30'000);
        BOOST_REQUIRE(at.counter("n").increment(100));
    };
    auto much = [&](replica& at) {
        s.network().heal_all();
        s.run_ms(30'000);
        for (int i = 0; i < 600; ++i, s.run_ms(5)) BOOST_REQUIRE(at.counter("other").increment());
    };
    s.fork(unsent, much, [&](replica& at) {
        s.gateway->set_skew_ms(-30'000);
        BOOST_REQUIRE(at.counter("n").increment(11));
    });
    fill(s, *s.office);
    start_in(*s.office, "");
    s.network().heal_all();
    s.expect_everywhere([](replica& at) { return at.counter("n").read() == 111; });
    BOOST_TEST(reported(*s.gateway, "changes.void"));
    start_in(*s.gateway, "");
    std::vector<void_change> listed = void_at(s, **s.gateway);
    BOOST_REQUIRE(listed.size() == 1U);
    BOOST_TEST(listed[0].objects.at(0).amount == 100);
    BOOST_TEST(settle(s, **s.gateway, void_action::retry) == 1U);
    BOOST_TEST(settle(s, **s.gateway, void_action::retry) == 0U);
    s.expect_everywhere([](replica& at) { return at.counter("n").read() == 211; });
}

BOOST_AUTO_TEST_CASE(a_spending_on_the_wrong_side_is_listed_whole_as_oversold) {
    rolled_back s({"site:1"}, true);
    auto sell = [](replica& at) {
        BOOST_REQUIRE(at.transact([](transaction& t) {
            (void)t.counter("sold").increment();
            return t.bounded_counter("seats").decrement();
        }));
    };
    s.fork([](replica& at) { BOOST_REQUIRE(at.bounded_counter("seats").create_at_least(0, 1)); },
           sell, sell);
    s.network().heal_all();
    s.wait_until([&] { return reported(*s.gateway, "changes.void"); });
    s.expect_everywhere([](replica& at) { return at.counter("sold").read() == 1; });
    start_in(*s.gateway, "");
    auto area = s.area_at(*s.gateway, "site:1");
    BOOST_TEST(void_at(s, *area).at(0).why.starts_with("oversold"));
    BOOST_TEST(settle(s, *area, void_action::retry) == 0U);
    BOOST_TEST(settle(s, *area, void_action::drop) == 1U);
    BOOST_TEST(void_at(s, *area).empty());
}

BOOST_AUTO_TEST_CASE(what_was_kept_alive_on_either_side_does_not_expire) {
    using namespace std::chrono_literals;
    rolled_back s({"site:1"}, true);
    auto set = [](replica& at, const char* key, std::chrono::seconds lifetime) {
        BOOST_REQUIRE(at.transact([&](transaction& t) {
            (void)t.lww_register<int>(key).set(1);
            return t.lww_register<int>(key).expire_after(lifetime);
        }));
    };
    s.fork(
        [&](replica& at) { set(at, "renewed there", 20s); },
        [](replica& at) { BOOST_REQUIRE(at.lww_register<int>("renewed there").expire_after(1h)); },
        [&](replica& at) {
            set(at, "renewed here", 5s);
            set(at, "expired", 5s);
            BOOST_REQUIRE(at.lww_register<int>("renewed here").expire_after(1h));
            s.run_ms(200'000);
        });
    s.network().heal_all();
    s.expect_everywhere([](replica& at) {
        auto has = [&](const char* key) { return at.lww_register<int>(key).get()->has_value(); };
        return has("renewed there") && has("renewed here") && !has("expired");
    });
    BOOST_TEST(!reported(*s.gateway, "changes.void"));
}

// On both sides the element has the same name.
BOOST_AUTO_TEST_CASE(an_object_in_a_list_stays_apart_from_that_of_the_other_history) {
    rolled_back s({""}, false);
    auto todo = [](const std::string& what) {
        return [=](replica& at) {
            auto element = at.list<value>("todo").insert_object(0, type_kind::map);
            BOOST_REQUIRE(element->map().lww_register<std::string>("what").set(what));
        };
    };
    s.fork(todo("first"), todo("lost"), todo("forked"));
    s.network().heal_all();
    s.expect_everywhere([](replica& at) {
        words all;
        for (std::uint64_t i = 0; i < at.list<value>("todo").size().value(); ++i) {
            auto what =
                at.list<value>("todo").object_at(i)->map().lww_register<std::string>("what");
            all.insert(what.get()->value_or(""));
        }
        return all == words{"first", "lost", "forked"};
    });
}

BOOST_AUTO_TEST_CASE(a_machine_that_is_rolled_back_again_writes_only_what_is_new) {
    rolled_back s({""}, false);
    s.fork(counts_and_types(1, "ab"), counts_and_types(10, "xyz"), counts_and_types(100, "123"));
    auto count_is = [](std::int64_t n) {
        return [n](replica& at) { return at.counter("n").read() == n; };
    };
    lose(*s.gateway, [&] {
        s.write(counts_and_types(1'000, ""));
        s.network().heal_all();
        s.expect_everywhere(count_is(1'111));
    });
    s.cut("gateway", "office");
    s.start(*s.gateway);
    s.write(counts_and_types(10'000, "")); // under the dot that the thousand had
    s.network().heal_all();
    s.expect_everywhere(count_is(11'111));
}

// Nobody is met before the id changes, once or more, for a reason that has nothing to do with the loss.
BOOST_AUTO_TEST_CASE(an_id_that_changes_before_a_fork_is_found_hides_nothing) {
    for (int own : {1, 2, 3, 5}) {
        for (bool renamed : {false, true}) {
            put_back s(own);
            host& a = *s.a;
            if (renamed) a.options().name = "other";
            start_in(a, "north");
            start_in(a, "south"); // the one between wrote nothing
            remove_all(a);
            start_in(a, "west");
            add_word(a, "more");
            s.network().heal_all();
            s.wait_until([&] { return a.count("reset.done") > 0; }, 60'000);
            // The remove took nothing of the other history: it is listed, for others have changed the set.
            words mine{"more"};
            for (int i = 0; i < own; ++i) mine.insert("mine " + std::to_string(i));
            s.expect_healed(mine);
            BOOST_TEST(void_at(s, *a).size() == 1U);
        }
    }
}

// Nothing was written over what was lost, which takes half a minute to come back: what follows waits for it.
BOOST_AUTO_TEST_CASE(what_was_lost_comes_back_before_what_follows_goes_out) {
    story s({.latency_us_min = 1'000,
             .latency_us_max = 1'000,
             .bytes_per_ms_min = 10,
             .bytes_per_ms_max = 10});
    auto& a = s.open("a", {"b"});
    auto& b = s.open("b", {});
    add_word(a, "seed");
    s.expect_equal();
    lose(a, [&] {
        for (int i = 0; i < 5; ++i) add_word(a, "lost " + noise(s, 60'000));
        s.expect_equal(120'000);
    });
    s.cut("a", "b");
    s.start(a);
    start_in(a, "north");
    remove_all(a); // the seed
    add_word(a, "more");
    s.network().heal_all();
    s.wait_until([&] { return members(b).contains("more"); }, 120'000);
    BOOST_TEST(members(a).size() == 6U);
    s.expect_equal(120'000);
    BOOST_TEST(!members(b).contains("seed"));
    BOOST_TEST(a.count("identity.forked") == 0U);
    s.expect_sound();
}

// What follows is in the log on the disk, and the lost end comes while that is read.
BOOST_AUTO_TEST_CASE(what_was_passed_over_on_the_disk_goes_out_when_the_lost_end_came) {
    story s;
    auto& a = s.add("a", {"b"});
    a.options().packed = codec::none;
    s.start(a);
    auto& b = s.open("b", {});
    add_word(a, "seed");
    s.expect_equal();
    lose(a, [&] {
        add_word(a, "lost 1");
        s.expect_equal();
    });
    s.cut("a", "b");
    s.start(a);
    start_in(a, "north");
    for (int i = 0; i < 40; ++i) add_word(a, std::to_string(i) + std::string(60'000, 'x'));
    bool written = false;
    a->snapshot([&](const result<snapshot_info>& done) { written = done.has_value(); });
    s.wait_until([&] { return written; });
    start_in(a, "north"); // so that nothing of it is in memory
    s.network().heal_all();
    s.expect_equal();
    BOOST_TEST(members(b).size() == 42U);
    s.expect_sound();
}

// c has less than both histories, takes a's, and builds on it. Then an operator decides.
BOOST_AUTO_TEST_CASE(where_both_sides_have_spread_one_reset_mends_all_of_one_side) {
    for (int own : {2, 3, 4}) {
        for (const char* at : {"a", "b", "c"}) {
            put_back s(own, {.c_is_away = true});
            BOOST_REQUIRE(s.b->stop());
            s.network().heal_all();
            s.start(*s.c);
            s.wait_until([&] { return members(*s.c).contains("mine 1"); });
            BOOST_REQUIRE((*s.c)->set<std::string>("s").remove_element("mine 1"));
            add_to(*s.c, "n", 5);
            s.run_ms(1'000);
            s.start(*s.b);
            s.run_ms(30'000);
            BOOST_TEST((members(*s.b) == kept));
            BOOST_TEST(reported(*s.b, "session.blocked", "weft reset --from"));
            BOOST_TEST(reported(*s.a, "reset.needed", "weft reset --from b"));
            add_word(*s.a, "meanwhile"); // each side goes on by itself
            s.wait_until([&] { return members(*s.c).contains("meanwhile"); });

            host& gives_way = s.at(at);
            std::string from = &gives_way == s.b ? "a" : "b";
            auto plan = reset(s, *gives_way, {from, true});
            BOOST_TEST((plan.value().written_again > 0U) == (&gives_way != s.b));
            BOOST_TEST(gives_way.count("reset.done") == 0U);
            BOOST_TEST(reset(s, *gives_way, {from}).value().written_again == plan->written_again);
            if (&gives_way == s.b) // their origin has lost them
                BOOST_TEST(settle(s, *gives_way, void_action::retry) == 3U);
            s.wait_until(
                [&] {
                    return s.equal() && members(*s.b).contains("meanwhile") &&
                           members(*s.c).contains("lost 3");
                },
                120'000);
            s.run_ms(15'000);
            for (host* one : {s.a, s.b, s.c}) {
                BOOST_TEST(members(*one).contains("mine 0"));
                BOOST_TEST(count_of(*one, "n") == 5);
                BOOST_TEST(void_at(s, **one).empty());
            }
        }
    }
}

BOOST_AUTO_TEST_CASE(void_changes_of_two_members_keep_their_order) {
    for (bool origin_is_first : {true, false}) {
        put_back s(0, {.c_is_away = true});
        BOOST_REQUIRE(s.b->stop());
        s.network().heal_all();
        s.start(*s.c);
        auto both_have_it = [&] {
            s.wait_until([&] { return (*s.a)->status()->digest == (*s.c)->status()->digest; });
        };
        BOOST_REQUIRE((*s.a)->lww_register<std::string>("order").set("new"));
        add_word(*s.a, "eve");
        both_have_it();
        BOOST_REQUIRE((*s.c)->lww_register<std::string>("order").set("paid"));
        BOOST_REQUIRE((*s.c)->set<std::string>("s").remove_element("eve"));
        add_word(*s.c, "bob");
        both_have_it();
        BOOST_REQUIRE((*s.a)->set<std::string>("s").remove_element("bob"));
        both_have_it();
        s.start(*s.b);
        s.run_ms(30'000);
        BOOST_REQUIRE(reset(s, origin_is_first ? **s.a : **s.c, {"b"}));
        s.run_ms(60'000);
        s.expect_healed({});
        BOOST_TEST((*s.b)->lww_register<std::string>("order").get().value().value() == "paid");
        for (host* one : {s.a, s.c}) BOOST_TEST(void_at(s, **one).empty());
    }
}

BOOST_AUTO_TEST_CASE(what_a_merge_would_keep_is_not_written_over) {
    put_back s(1);
    replica& a = **s.a;
    replica& b = **s.b;
    BOOST_REQUIRE(b.mv_register<std::string>("both").set("of b"));
    BOOST_REQUIRE(b.lww_register("stock").increment(5));
    s.run_ms(100);
    BOOST_REQUIRE(a.mv_register<std::string>("both").set("of a"));
    BOOST_REQUIRE(a.lww_register("stock").set(100));
    s.network().heal_all();
    s.expect_healed({"mine 0"});
    BOOST_TEST(void_at(s, **s.a).size() == 2U);
    BOOST_TEST(b.lww_register<std::int64_t>("stock").get().value().value() == 5);
}

// Without a fork, all that only this replica has stays under its dots.
BOOST_AUTO_TEST_CASE(a_reset_keeps_valid_changes_and_names_what_it_would_lose) {
    story s;
    auto& a = open_forgetful(s, "a", {"b"});
    auto& b = s.open("b", {});
    add_word(a, "seed");
    s.expect_equal();
    BOOST_TEST((reset(s, *a, {"nobody"}).error().code == errc::unreachable));
    std::optional<result<reset_summary>> done;
    a->reset({"b"}, [&](result<reset_summary> how) { done = std::move(how); });
    std::int64_t count = 0;
    for (; !done; s.run_ms(1), ++count) add_to(a, "n");
    BOOST_TEST(done->value().kept > 0U);
    BOOST_TEST(done->value().void_ids.empty());
    s.expect_equal();
    BOOST_TEST(count_of(b, "n") == count);

    lose(a, [&] {
        add_word(a, "lost");
        s.expect_equal();
    });
    s.cut("a", "b");
    s.start(a);
    fill(s, a); // its log drops the forked changes
    start_in(a, "");
    s.network().heal_all();
    s.wait_until([&] { return reported(a, "reset.needed", "only as state"); }, 60'000);
    BOOST_TEST(reset(s, *a, {"b", true}).value().lost_operations > 0U);
    BOOST_TEST((reset(s, *a, {"b"}).error().code == errc::outdated));
    BOOST_REQUIRE(reset(s, *a, {"b", false, true}));
    s.expect_equal();
    BOOST_TEST((members(a) == words{"seed", "lost"}));
}

// Each has an end that the other lost, and one of the two comes only after the other's state.
BOOST_AUTO_TEST_CASE(two_that_lost_ends_of_each_other_do_not_wait_for_ever) {
    story s;
    auto& a = s.open("a", {"b", "c"});
    auto& b = open_forgetful(s, "b", {"a", "c"});
    auto& c = s.open("c", {"a", "b"});
    add_word(a, "of a");
    add_word(b, "of b");
    s.expect_equal();
    BOOST_REQUIRE(a.stop());
    auto old_a = a.directory().copy(fresh_facts(7));
    s.cut("b", "c");
    s.cut("a", "b");
    s.start(a);
    add_word(a, "a's end");
    s.wait_until([&] { return members(c).contains("a's end"); });
    BOOST_REQUIRE(a.stop());
    a.directory().restore_in_place(*old_a);
    BOOST_REQUIRE(b.stop());
    auto old_b = b.directory().copy(fresh_facts(8));
    s.start(b);
    s.network().heal_all();
    s.cut("a", "c");
    s.cut("b", "c");
    s.start(a);
    start_in(a, "north");
    add_word(a, "a, later");
    s.wait_until([&] { return members(b).contains("a, later"); });
    add_word(b, "b's end");
    s.wait_until([&] { return members(a).contains("b's end"); });
    BOOST_REQUIRE(b.stop());
    b.directory().restore_in_place(*old_b);
    s.network().heal_all();
    s.cut("a", "b");
    s.cut("a", "c");
    s.start(b);
    start_in(b, "north");
    s.wait_until([&] { return members(b).contains("a's end"); });
    fill(s, b);
    s.wait_until([&] { return !b->status().value().floor.empty(); });
    BOOST_REQUIRE(c.stop());
    s.network().heal_all();
    s.wait_until([&] { return a.applied() == b.applied(); }, 120'000);
    BOOST_TEST((members(a) == words{"of a", "of b", "a's end", "a, later", "b's end"}));
    BOOST_TEST((members(a) == members(b)));
}

// Of those whom a new replica asks some never give their state.
BOOST_AUTO_TEST_CASE(a_state_is_fetched_from_who_gives_it) {
    story s;
    auto& good = open_forgetful(s, "good", {});
    for (std::string name : {"bad 1", "bad 2"}) {
        auto& bad = open_forgetful(s, name, {"good"});
        auto at_good = [&](const std::string& word) {
            add_word(bad, word);
            s.wait_until([&] { return members(good).contains(word); });
        };
        at_good("seed of " + name);
        lose(bad, [&] { at_good("lost of " + name); });
        s.cut("good", name);
        s.start(bad);
        add_word(bad, "mine");
        fill(s, bad); // so that it cannot heal
        s.network().heal_all();
        s.wait_until([&] { return bad.count("identity.forked") > 0; });
        BOOST_TEST(!bad->status().value().floor.empty());
        s.cut("good", name);
    }
    fill(s, good);
    s.wait_until([&] { return !good->status().value().floor.empty(); });
    auto& fresh = s.open("fresh", {"bad 1", "bad 2", "good"});
    s.wait_until([&] { return reported(fresh, "transfer.done"); });
    BOOST_TEST((members(fresh) == members(good)));
}

// A peer that needs the state, for its log was cut meanwhile, gets none that has the other history in it.
BOOST_AUTO_TEST_CASE(a_state_takes_nothing_of_the_other_history) {
    for (int own : {0, 2, 3, 4}) {
        put_back s(own, {.a_forgets = true});
        host& a = *s.a;
        auto& d = s.open("d", {"a"});
        fill(s, d);
        s.wait_until([&] { return !a->status().value().floor.empty(); });
        d.kill(true);
        s.network().heal_all();
        if (own > 0) {
            s.run_ms(60'000);
            s.expect_kept();
            BOOST_TEST(!reported(*s.b, "transfer.done"), own);
            BOOST_TEST(reported(a, "reset.needed"), own);
            continue;
        }
        s.expect_equal();
        s.expect_kept();
        BOOST_TEST((*s.b)->lww_register<std::string>("last").get().value().has_value());
    }
}

BOOST_AUTO_TEST_CASE(stamps_and_start_marks_show_a_fork_that_no_log_reaches) {
    for (int round = 0; round < 4; ++round) {
        std::string giver = round % 2 == 0 ? "b" : "c";
        third_parties s(giver == "b" ? 6 : 3, giver == "b" ? 3 : 6, giver, round >= 2);
        host& taker = giver == "b" ? *s.c : *s.b;
        fill(s, s.at(giver));
        s.run_ms(5'000);
        start_in(s.at(giver), ""); // its memory has the runs no more
        s.network().heal_all();
        s.wait_until([&] { return reported(taker, "transfer.failed", "weft reset --from"); });
        BOOST_TEST(!reported(taker, "transfer.done"));
        BOOST_TEST(taker->keys(giver == "b" ? "second" : "first")->size() == 3U);
        BOOST_REQUIRE(reset(s, *taker, {giver}));
        s.wait_until([&] { return taker->status()->digest == s.at(giver)->status()->digest; });
        BOOST_TEST(taker->keys(giver == "b" ? "first" : "second")->size() == 6U);
    }
}

BOOST_AUTO_TEST_CASE(a_bundle_that_builds_on_the_other_history_is_refused) {
    third_parties s(6, 3, "");
    add_word(*s.c, "on top");
    s.run_ms(100);
    auto made = answer_of_call<bundle_content>(
        s, [&](auto done) { (*s.c)->make_bundle(s.b->applied(), done); });
    auto taken = answer_of_call<bundle_outcome>(
        s, [&](auto done) { (*s.b)->take_bundle(encode_bundle(made.value()), done); });
    BOOST_REQUIRE(!taken);
    BOOST_TEST((taken.error().code == errc::dot_reused));
    BOOST_TEST(!members(*s.b).contains("on top"));
}

BOOST_AUTO_TEST_CASE(no_run_leaves_before_the_identity_says_so) {
    story s;
    host& a = s.open("a", {"b"}, sync_policy::none);
    host& b = s.open("b", {"a"});
    s.run_ms(1'000);
    a.set_sync_ms(500, 500);
    dot first = add_to(a, "n");
    s.wait_until([&] { return b.applied().covers(first); });
    a.kill(true);
    sim_timeline all;
    sim_time time(all, 0, 0);
    sim_loop run(all, time);
    sim_disk files(a.directory(), run, time, [] { return 0; });
    BOOST_TEST(load_identity(files).value().value().unsent.at(first.replica) == 0U);
}

BOOST_AUTO_TEST_SUITE_END()
