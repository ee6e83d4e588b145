#include "base/limits.hpp"
#include "replica/state/rights.hpp"
#include "replica/step/subscribers.hpp"
#include "tests/replica/engine.hpp"

#include <boost/test/unit_test.hpp>

#include <set>

using namespace weft;
using namespace weft::tests;

namespace {

struct empty_state {
    keyspace objects;
    conflict_index conflicts;
    own_rights rights;
    state_view view{objects, {}, conflicts, rights};
};

change_event change_of(std::vector<std::string> keys) {
    std::vector<object_change> all(keys.size());
    for (std::size_t i = 0; i < keys.size(); ++i) all[i].key = keys[i];
    change_event out;
    out.objects = object_changes(std::move(all));
    return out;
}

// What those who are told hear once the step has ended: a line for each event.
std::vector<std::string> hear(step_context& step, std::vector<std::string>& heard) {
    heard.clear();
    for (effect& e : step.end()) {
        if (auto* told = std::get_if<notify>(&e)) told->callback->notify(told->what);
    }
    return heard;
}

// Three runs of so many operations each, of which subscribers are told much more than is in them: the key is
// once in a run, however often it is written.
runs_message has_many_events(std::uint64_t operations, const version_vector& dependencies) {
    std::string key(limits::key_bytes_max, 'k');
    std::string_view name = key;
    runs_message frame;
    run_hash previous{};
    for (std::uint64_t n = 0; n < 3; ++n) {
        run_encoder encoder;
        operation op;
        op.path = {&name, 1};
        op.type = {type_kind::counter};
        op.what = action::increment;
        op.amount = 1;
        encoder.begin_change(hlc::at_ms(wall_ms),
                             n == 0 ? dependencies.entries() : version_vector{}.entries());
        for (std::uint64_t i = 0; i < operations; ++i) encoder.add(op);
        encoder.end_change();
        shared_bytes run(
            encoder.seal(replica_id{20}, 1 + n * operations, previous, {"m", "", {}}, codec::none));
        previous = hash_of(run.view);
        frame.runs.push_back(std::move(run));
    }
    return frame;
}

} // namespace

BOOST_AUTO_TEST_SUITE(subscribers_test)

BOOST_AUTO_TEST_CASE(each_hears_of_the_keys_that_it_asked_for) {
    subscribers all;
    step_context step;
    std::vector<std::string> heard;
    auto as = [&heard](const std::string& name) {
        return [&heard, name](const change_event& what) {
            std::string line = name;
            for (const object_change& one : what.objects) line += " " + one.key;
            heard.push_back(line);
        };
    };
    auto users = all.add({"user:", true}, as("users"));
    auto one = all.add({"user:1", false}, as("one"));
    BOOST_REQUIRE(users && one);
    all.notify(step, change_of({"user:1", "user:10", "visits"}));
    BOOST_TEST(step.unnotified_bytes > 0U);
    BOOST_TEST(hear(step, heard) ==
                   (std::vector<std::string>{"users user:1 user:10", "one user:1"}),
               boost::test_tools::per_element());
    BOOST_TEST(step.unnotified_bytes == 0U);

    all.remove(*users);
    all.notify(step, change_of({"user:1"}));
    BOOST_TEST(hear(step, heard) == std::vector<std::string>{"one user:1"},
               boost::test_tools::per_element());
    all.remove(*one);
    BOOST_TEST(!all.of_changes());
}

BOOST_AUTO_TEST_CASE(keys_of_a_joined_state_come_in_slices_with_a_pause_behind_each) {
    subscribers all;
    step_context step;
    std::size_t keys = 0;
    auto added = all.add({"", true}, [&](const change_event& what) {
        BOOST_TEST(what.member == "b");
        BOOST_TEST(what.objects[0].what == "state");
        keys += what.objects.size();
    });
    BOOST_REQUIRE(added);
    empty_state nothing;
    std::vector<std::string> heard;
    BOOST_TEST((all.due() == instant::never()));
    all.add_state("b", std::vector<std::string>(limits::state_keys_per_event_max + 1, "key"));
    all.notify_states(step, nothing.view);
    all.notify_states(step, nothing.view); // at the same time
    hear(step, heard);
    BOOST_TEST(keys == limits::state_keys_per_event_max);

    step.now = all.due();
    all.notify_states(step, nothing.view);
    hear(step, heard);
    BOOST_TEST(keys == limits::state_keys_per_event_max + 1);
    BOOST_TEST((all.due() == instant::never()));
}

BOOST_AUTO_TEST_CASE(without_a_list_all_keys_of_a_joined_state_are_told) {
    subscribers all;
    step_context step;
    std::vector<std::string> heard;
    auto hears = [&](const change_event& what) {
        BOOST_TEST(what.member == "b");
        for (const auto& one : what.objects) heard.push_back(one.key);
    };
    BOOST_REQUIRE(all.add({"", true}, hears));
    empty_state now;
    std::size_t count = limits::state_keys_per_event_max + 1;
    for (std::size_t i = 0; i < count; ++i) {
        object flag = object::of_type(type_kind::enable_wins_flag);
        flag.as<flag_store>().insert({{replica_id{1}, i + 1}, true});
        (void)now.objects.put({"key " + std::to_string(i), {type_kind::enable_wins_flag}},
                              std::move(flag));
    }
    all.add_state("b", std::nullopt);
    std::vector<std::string> unused;
    all.notify_states(step, now.view);
    hear(step, unused);
    BOOST_TEST(heard.size() == limits::state_keys_per_event_max);
    step.now = all.due();
    all.notify_states(step, now.view);
    hear(step, unused);
    BOOST_TEST(std::set<std::string>(heard.begin(), heard.end()).size() == count);
    BOOST_TEST((all.due() == instant::never()));
}

BOOST_AUTO_TEST_CASE(there_is_a_bound_for_all_subscriptions_together) {
    subscribers all;
    for (std::size_t i = 1; i < limits::subscriptions_max; ++i)
        BOOST_REQUIRE(all.add({"k", true}, [](const change_event&) {}));
    auto last = all.add([](const conflict_event&) {});
    BOOST_REQUIRE(last);
    auto refused = all.add({"k", true}, [](const change_event&) {});
    BOOST_REQUIRE(!refused);
    BOOST_TEST((refused.error().code == errc::over_limit));
    all.remove(*last);
    BOOST_TEST(!all.of_conflicts());
    BOOST_TEST(all.add([](const conflict_event&) {}).has_value());
}

// The application takes long: 100 bytes of events may wait for it.
BOOST_AUTO_TEST_CASE(beyond_the_bound_subscribers_are_told_later_which_keys_changed) {
    subscribers all;
    step_context step;
    std::vector<std::string> heard;
    auto added = all.add({"a", true}, [&](const change_event& what) {
        for (const object_change& one : what.objects) heard.push_back(one.what + " " + one.key);
    });
    BOOST_REQUIRE(added);
    empty_state nothing;
    all.count_waiting(101, 100);
    all.notify(step, change_of({"a2"}));
    all.notify(step, change_of({"a1", "b"}));
    all.notify(step, change_of({"a2"}));
    all.notify_states(step, nothing.view);
    BOOST_TEST(hear(step, heard).empty());
    BOOST_TEST((all.due() == instant::never()));
    BOOST_REQUIRE(all.waits_for_drain().has_value());

    all.count_waiting(*all.waits_for_drain(), 100);
    all.notify_states(step, nothing.view);
    all.notify(step, change_of({"a3"}));
    std::vector<std::string> expected{"state a1", "state a2", " a3"};
    BOOST_TEST(hear(step, heard) == expected, boost::test_tools::per_element());
    BOOST_TEST(!all.waits_for_drain().has_value());
}

BOOST_AUTO_TEST_CASE(of_very_many_keys_the_removed_ones_are_named_and_all_others_told) {
    subscribers all;
    step_context step;
    std::set<std::string> heard;
    auto added = all.add({"", true}, [&](const change_event& what) {
        for (const object_change& one : what.objects) heard.insert(one.key);
    });
    BOOST_REQUIRE(added);
    empty_state now;
    object flag = object::of_type(type_kind::enable_wins_flag);
    flag.as<flag_store>().insert({{replica_id{1}, 1}, true});
    (void)now.objects.put({"there", {type_kind::enable_wins_flag}}, std::move(flag));
    const std::string long_name(limits::key_bytes_max - 10, 'x');
    std::size_t count = limits::late_keys_bytes_max / limits::key_bytes_max / 3;
    all.count_waiting(101, 100);
    all.notify(step, change_of({"there"}));
    for (std::size_t i = 0; i < count; ++i)
        all.notify(step, change_of({long_name + std::to_string(i)}));
    all.notify_states(step, now.view);
    all.count_waiting(0, 100);
    std::vector<std::string> unused;
    for (all.notify_states(step, now.view); all.due() != instant::never();) {
        step.now = all.due();
        all.notify_states(step, now.view);
    }
    hear(step, unused);
    BOOST_TEST(heard.size() == count + 1);
    BOOST_TEST(heard.contains("there"));
}

BOOST_AUTO_TEST_CASE(of_each_conflict_the_newest_event_waits_for_an_application_that_takes_long) {
    subscribers all;
    step_context step;
    std::vector<std::string> heard;
    auto added = all.add([&](const conflict_event& what) {
        heard.push_back(what.now.what.path.front() + " " + std::string(to_string(what.happened)));
    });
    BOOST_REQUIRE(added);
    auto tell = [&](const std::string& key, conflict_event::kind what) {
        conflict_event one;
        one.happened = what;
        one.now.what.path = {key};
        all.notify(step, one);
    };
    all.count_waiting(101, 100);
    tell("b", conflict_event::kind::opened);
    tell("a", conflict_event::kind::opened);
    tell("b", conflict_event::kind::closed);
    BOOST_TEST(step.end().empty());
    all.count_waiting(0, 100);
    empty_state nothing;
    all.notify_states(step, nothing.view);
    for (effect& e : step.end()) {
        if (auto* told = std::get_if<notify_conflict>(&e)) (*told->callback)(told->what);
    }
    BOOST_TEST(heard == (std::vector<std::string>{"a opened", "b closed"}),
               boost::test_tools::per_element());
}

BOOST_AUTO_TEST_CASE(what_subscribers_are_told_of_what_was_held_back_is_bounded_too) {
    replica_options options{.name = "a"};
    options.buffer_bytes_max = limits::buffer_bytes_min;
    engine a(options);
    BOOST_REQUIRE(a.decisions.subscribe({"", true}, [](const change_event&) {}));
    std::uint64_t operations =
        limits::buffer_share(options.buffer_bytes_max) / limits::key_bytes_max;
    a.meets("b", replica_id{20});
    a.happens(received{wire, has_many_events(operations, {{replica_id{30}, 1}}), 100});
    BOOST_TEST(a.decisions.status(a.now).held_back_runs == 3U);
    a.receives(run_of(replica_id{30}));
    for (std::uint64_t n = 1; n <= 3; ++n) {
        BOOST_TEST(a.decisions.applied().at(replica_id{20}) == n * operations);
        if (n < 3) BOOST_TEST((a.decisions.deadline() <= a.now), "the rest is for the next step");
        a.happens(woken{});
    }
    BOOST_TEST((a.decisions.deadline() > a.now));
    BOOST_TEST(a.decisions.status(a.now).held_back_runs == 0U);
}

BOOST_AUTO_TEST_CASE(what_subscribers_are_told_of_one_frame_is_bounded_and_the_rest_comes_again) {
    replica_options options{.name = "a"};
    options.buffer_bytes_max = limits::buffer_bytes_min;
    engine a(options);
    BOOST_REQUIRE(a.decisions.subscribe({"", true}, [](const change_event&) {}));
    std::uint64_t operations =
        limits::buffer_share(options.buffer_bytes_max) / limits::key_bytes_max;
    runs_message frame = has_many_events(operations, {});
    a.meets("b", replica_id{20});
    for (std::uint64_t n = 1; n <= 3; ++n) {
        a.happens(received{wire, frame, 100});
        BOOST_TEST(a.decisions.applied().at(replica_id{20}) == n * operations);
        BOOST_TEST(a.count<notify>() == 1U);
    }
    // After the last there was nothing left to ask for; after those before there was.
    engine b(options);
    BOOST_REQUIRE(b.decisions.subscribe({"", true}, [](const change_event&) {}));
    b.meets("b", replica_id{20});
    b.happens(received{wire, frame, 100});
    bool asked = false;
    for (int look = 0; look < 10 && !asked; ++look) {
        b.now = b.now.after_ms(limits::repair_ms);
        b.happens(woken{});
        for (const effect& e : b.asked) {
            const auto* sent = std::get_if<send_message>(&e);
            const auto* want = sent ? std::get_if<interest_message>(&sent->what) : nullptr;
            asked =
                asked || (want && want->resend && want->applied.at(replica_id{20}) == operations);
        }
    }
    BOOST_TEST(asked);
}

BOOST_AUTO_TEST_CASE(subscribers_share_what_they_are_told) {
    engine a;
    std::vector<object_changes> told;
    auto keep = [&](const change_event& change) { told.push_back(change.objects); };
    for (int i = 0; i < 3; ++i) BOOST_REQUIRE(a.decisions.subscribe({"", true}, keep));
    BOOST_REQUIRE(a.decisions.subscribe({"other", true}, keep));
    std::size_t before = a.decisions.unlogged_bytes();
    (void)a.writes();
    BOOST_TEST(a.decisions.unlogged_bytes() > before + sizeof(object_change),
               "writers wait for it");
    a.happens(woken{});
    BOOST_TEST(a.decisions.unlogged_bytes() == 0U);
    for (effect& e : a.asked) {
        if (auto* one = std::get_if<notify>(&e)) one->callback->notify(one->what);
    }
    BOOST_REQUIRE(told.size() == 3U);
    BOOST_TEST((told[0].shares(told[1]) && told[0].shares(told[2])));
}

BOOST_AUTO_TEST_SUITE_END()
