// Who learns that a replica has other conflict rules, and that a rule cannot match.
#include "health/report.hpp"
#include "recovery/archive/rule_notes.hpp"
#include "replica/api/rules_in_force.hpp"
#include "replica/api/verification.hpp"
#include "tests/sim/archiving_office.hpp"
#include "tests/sim/device_story.hpp"
#include "tests/sim/member_story.hpp"

#include <boost/test/unit_test.hpp>

namespace weft::sim::other_rules_tests {
namespace {

rule by(std::string key, std::string_view how, std::string field = {}) {
    return {std::move(key), std::move(field), {}, parse_resolver(how).value()};
}

rules only(rule one) { return rules::make({std::move(one)}).value(); }
rules smallest() { return only(by("limit", "min")); }
rules largest() { return only(by("limit", "max")); }

void adopt(story& s, host& at, const rules& fresh) {
    std::optional<result<void>> done;
    at.options().conflict_rules = fresh;
    adopt_rules(*at, fresh, [&](const result<void>& how) { done = how; });
    s.wait_until([&] { return done.has_value(); });
    BOOST_REQUIRE(done.value_or(result<void>()));
}

// The names in the health check `rules`.
std::string named_at(host& at) {
    health_facts facts;
    facts.status = at->status().value();
    const health_report report{findings_of(facts)};
    BOOST_TEST(report.ready() == !facts.status.disk_full);
    for (const health_finding& one : report.findings) {
        if (one.name == "rules" && one.level == health_level::warn)
            return one.text.substr(0, one.text.find(" ha"));
    }
    return {};
}

std::string verified_at(story& s, replica& area) {
    std::optional<verification> found;
    verify_members(area, {}, [&](const result<verification>& how) { found = how.value(); });
    s.wait_until([&] { return found.has_value(); });
    const verification all = found.value_or(verification());
    std::string out;
    for (const peer_verification& one : all.peers) {
        BOOST_TEST(one.outcome.value().equal);
        if (one.other_rules) out += one.peer + " ";
    }
    for (const std::string& name : all.other_rules.first) out += name + " ";
    return out;
}

struct chain_story : member_story {
    explicit chain_story(const std::vector<std::string>& names) {
        plan_shape shape{.kind = plan_kind::links};
        for (const std::string& name : names) {
            host& fresh = add(name, {});
            fresh.options().conflict_rules = smallest();
            if (name == "partial") fresh.options().hold = {"shop"};
            if (name != names.front()) {
                const std::string before = all().at(all().size() - 2)->name();
                fresh.options().join = {"sim:" + before};
                shape.links.push_back({name, before});
            }
            start(fresh);
            run_ms(1'000);
        }
        wait_until([&] { return lists_all(names.size()); });
        set_plan(at(names.front()), shape);
        BOOST_REQUIRE(at(names.front())->area("shop").counter("n").increment());
        run_ms(30'000);
    }
};

std::size_t unmatched_at(const host& at, std::string_view words) {
    return static_cast<std::size_t>(std::ranges::count_if(at.events(), [&](const log_event& e) {
        return e.what == "rules.unmatched" && e.text.find(words) != std::string::npos;
    }));
}

host& open_under(story& s, std::vector<rule> all) {
    host& fresh = s.add("a", {});
    fresh.options().region = "eu";
    fresh.options().conflict_rules = rules::make(std::move(all)).value();
    story::start(fresh);
    return fresh;
}

} // namespace

BOOST_AUTO_TEST_SUITE(simulated_other_rules)

BOOST_AUTO_TEST_CASE(members_behind_relays_are_named_until_they_have_the_same_rules) {
    chain_story s({"a", "b", "c", "d", "partial"});
    for (const auto& one : s.all()) BOOST_TEST(named_at(*one) == "");
    // On a full disk, new rules are in force but cannot be stored.
    host& a = s.at("a");
    a.set_disk_fault(
        sim_fault{.code = errc::disk_full, .lasting = true, .of = sim_operations::growth});
    (void)a->counter("n").increment();
    s.wait_until([&] { return a->status()->disk_full; });
    const std::size_t opened = s.at("b").count("session.open");
    adopt(s, a, largest());
    s.run_ms(10'000);
    BOOST_TEST(named_at(a) == "'b', 'c', 'd', 'partial'");
    for (const char* name : {"b", "d", "partial"}) {
        BOOST_TEST_INFO_SCOPE(name);
        BOOST_TEST(named_at(s.at(name)) == "'a'");
        replica shop = s.at(name)->area("shop");
        BOOST_TEST(verified_at(s, shop) == "a ");
    }
    BOOST_TEST(peer_of(s.at("b"), "a").other_rules);

    // The Hellos of the area's open channels are outdated from here on.
    replica shop = s.at("b")->area("shop");
    a.set_disk_fault(std::nullopt);
    s.run_ms(15'000);
    for (const auto& one : s.all()) BOOST_TEST(named_at(*one) == "");
    BOOST_TEST(verified_at(s, shop) == "");
    BOOST_TEST(shop.status().value().other_rules.empty());
    BOOST_TEST(s.at("b").count("session.open") == opened, "no link was closed for it");
}

BOOST_AUTO_TEST_CASE(a_device_counts_until_it_has_the_same_rules_or_is_revoked) {
    device_story s([](replica_options& o) { o.conflict_rules = smallest(); });
    host& tab = s.open_device("tab", {.write = {"site"}}, {"sim:hub-door"});
    device_story::add_in(tab, "site");
    s.run_ms(10'000);
    BOOST_TEST(named_at(s.hub) + named_at(tab) == "");

    BOOST_REQUIRE(tab.stop());
    adopt(s, s.hub, largest());
    s.run_ms(60'000);
    BOOST_TEST(named_at(s.hub) == "'device/tab'");
    BOOST_TEST(verified_at(s, *s.hub) == "device/tab ");
    BOOST_TEST(s.listed("tab").other_rules);
    story::start(tab);
    s.wait_until([&] { return named_at(s.hub).empty() && s.listed("tab").linked; });

    BOOST_REQUIRE(tab.stop());
    adopt(s, s.hub, smallest());
    s.run_ms(60'000);
    BOOST_TEST(named_at(s.hub) == "'device/tab'");
    BOOST_REQUIRE(s.hub->revoke_device("tab"));
    s.wait_until([&] { return named_at(s.hub).empty(); });
}

BOOST_AUTO_TEST_CASE(a_priority_that_names_a_device_like_a_member_is_reported) {
    const rules all = only(by("price", "priority(hq, tab, device/van)"));
    device_story s([&](replica_options& o) { o.conflict_rules = all; });
    for (const char* name : {"van", "tab"})
        story::start(s.machine_for(name, s.invite(name, {{.write = {"site"}}}, {"sim:hub-door"})));
    s.run_ms(10'000);
    BOOST_TEST(unmatched_at(s.hub, "For the device, write 'device/tab'") == 1U);
    BOOST_TEST(s.at("tab").count("rules.unmatched") == 0U, "it does not know the members");
}

BOOST_AUTO_TEST_CASE(a_priority_for_nobody_is_reported_once) {
    member_story s;
    host& a = open_under(s, {by("price", "priority(a, eu, b, north, osol)")});
    host& b = s.add("b", {});
    b.options().join = {"sim:a"};
    b.options().region = "north";
    story::start(b);
    s.run_ms(20'000);
    BOOST_TEST(a.count("rules.unmatched") == 1U);
    BOOST_TEST(unmatched_at(a, "is called 'osol'") == 1U);
    BOOST_REQUIRE(a->set_member("b", {.region = "south"}));
    s.run_ms(20'000);
    BOOST_TEST(a.count("rules.unmatched") == 2U);
    BOOST_TEST(unmatched_at(a, "gave to 'b', but its own region 'north'") == 1U);
    adopt(s, a, only(by("price", "priority(c)")));
    s.wait_until([&] { return unmatched_at(a, "is called 'c'") == 1; });
}

BOOST_AUTO_TEST_CASE(a_rule_that_names_an_object_and_cannot_apply_is_reported_once) {
    story s;
    host& a = open_under(s, {by("customer:*", "min", "address"),
                             by("customer:*", "min", "visits"),
                             by("customer:*", "min", "city"),
                             by("q:", "min"),
                             by("limit", "min"),
                             by("job:*", "min"),
                             {.key = "stock", .min = 0},
                             {.key = "seats:*", .max = 9}});
    for (const char* area : {"north", "south", "north"}) {
        BOOST_REQUIRE(a->area(area).transact([](transaction& t) {
            (void)t.map("customer:1").map("address").put("city", "Oslo");
            (void)t.map("customer:1").counter("visits").increment();
            (void)t.map("job:1").map("address").counter("n").increment();
            for (const char* key : {"stock", "seats:1"}) (void)t.counter(key).increment();
            for (const char* key : {"q:1", "limit", "limits"}) (void)t.lww_register(key).set(1);
        }));
        s.run_ms(100);
    }
    BOOST_TEST(a.count("rules.unmatched") == 5U);
    BOOST_TEST(unmatched_at(a, "it is a nested record") == 1U);
    BOOST_TEST(unmatched_at(a, "its type is counter") == 3U);
    BOOST_TEST(unmatched_at(a, "write 'q:*'") == 1U);

    BOOST_REQUIRE(a->map("shop:1").map("hours").put("monday", 8));
    adopt(s, a, only(by("shop:*", "max", "hours")));
    s.wait_until([&] { return unmatched_at(a, "it is a nested record") == 2; });
}

BOOST_AUTO_TEST_CASE(closed_areas_are_counted_again_under_new_rules) {
    story s;
    host& a = open_under(s, {});
    constexpr std::uint64_t areas = 30;
    for (std::uint64_t n = 0; n < areas; ++n)
        BOOST_REQUIRE(a->area("shop:" + std::to_string(n)).counter("stock").increment(-3));
    auto expect_waiting = [&](std::uint64_t count) {
        s.wait_until([&] { return a->status()->areas.conflicts_waiting == count; });
        s.wait_until([&] { return a->status()->areas.open == 0; }, 600'000);
        BOOST_TEST(a->status()->areas.conflicts == count);
    };
    auto restart = [&](const rules& all) {
        BOOST_REQUIRE(a.stop());
        a.options().conflict_rules = all;
        story::start(a);
    };
    const rules bounded = only({.key = "stock", .type = type_kind::counter, .min = 0});
    expect_waiting(0);
    adopt(s, a, bounded);
    expect_waiting(areas);
    restart(bounded);
    s.run_ms(1'000);
    BOOST_TEST(a->status()->areas.open == 0U, "nothing is outdated");
    expect_waiting(areas);
    restart({});
    expect_waiting(0);
    restart(bounded);
    a.kill(false); // the common area has the new rules, and no other area yet
    story::start(a);
    expect_waiting(areas);
}

BOOST_AUTO_TEST_CASE(a_position_is_outdated_under_other_rules) {
    story s;
    host& a = open_under(s, {by("limit", "min")});
    auto resume = [&](const change_position& from) {
        std::optional<result<missed_changes>> got;
        a->changes_since(from, "", [&](result<missed_changes> how) { got = std::move(how); });
        s.wait_until([&] { return got.has_value(); });
        return got.value_or(missed_changes());
    };
    const change_position before = a->position().value();
    add_to(a, "n");
    s.run_ms(100);
    const change_position later = resume(before).value().position;
    adopt(s, a, largest());
    BOOST_TEST((resume(later).error().code == errc::outdated));
    BOOST_TEST(resume({before.seen}).value().events.size() == 1U, "as earlier programs ask");
    BOOST_TEST(resume(a->position().value()).has_value());
}

BOOST_AUTO_TEST_CASE(rules_change_on_a_full_disk_and_a_start_audits_nothing_twice) {
    story s;
    host& a = s.open("a", {"b"});
    host& b = s.open("b", {"a"});
    s.run_ms(1'000);
    s.cut("a", "b");
    BOOST_REQUIRE(a->lww_register<int>("limit").set(5));
    s.run_ms(10);
    BOOST_REQUIRE(b->lww_register<int>("limit").set(80));
    s.heal();
    s.expect_equal();
    auto trail = [&] {
        std::optional<std::string> out;
        a->audit({}, [&](const result<audit_page>& page) {
            out.emplace();
            for (const audit_entry& one : page.value().entries) *out += one.strategy + " ";
        });
        s.wait_until([&] { return out.has_value(); });
        return out.value_or("");
    };
    for (const rules& all : {smallest(), smallest(), rules(), largest()}) adopt(s, a, all);
    add_to(a, "n");
    s.run_ms(5'000);
    a.kill(false);
    story::start(a);
    s.run_ms(1'000);
    BOOST_TEST(trail() == "min new_rules max ");

    a.set_disk_fault(
        sim_fault{.code = errc::disk_full, .lasting = true, .of = sim_operations::growth});
    (void)a->counter("n").increment();
    s.wait_until([&] { return a->status()->disk_full; });
    adopt(s, a, smallest());
    BOOST_TEST(a->lww_register<int>("limit").get().value().value_or(0) == 5);
    a.set_disk_fault(std::nullopt);
    s.wait_until([&] { return a->counter("n").increment().has_value(); });
    s.expect_equal();
}

BOOST_AUTO_TEST_CASE(a_revert_stops_when_the_rules_change) {
    archiving_office s;
    const dot wrong = must_be(s.hub->transact([](transaction& t) {
                          for (int n = 0; n < 2'000; ++n)
                              (void)t.lww_register("k" + std::to_string(n)).set(n);
                      })).id();
    s.run_ms(2'000);
    bool has_begun = false;
    BOOST_REQUIRE(s.hub->subscribe_prefix("k", [&](const change_event&) {
        if (!std::exchange(has_begun, true)) adopt_rules(*s.hub, smallest(), [](const auto&) {});
    }));
    const auto stopped = s.revert_in(s.hub, "", {.change = to_string(wrong)});
    BOOST_REQUIRE(!stopped);
    BOOST_TEST(stopped.error().detail.starts_with("the conflict rules changed"));
    BOOST_TEST(!must_be(s.hub->keys("k")).empty());
    must_be(s.revert_in(s.hub, "", {.change = to_string(wrong)}));
    BOOST_TEST(must_be(s.hub->keys("k")).empty());
}

BOOST_AUTO_TEST_CASE(an_archive_notes_the_rules_of_each_time) {
    archiving_office s;
    std::vector<std::pair<std::uint64_t, rules>> periods;
    for (const rules& all : {rules(), smallest(), largest(), rules()}) {
        adopt(s, s.hub, all);
        add_to(s.hub, "n");
        s.run_ms(5'000);
        periods.emplace_back(s.hub->wall_ms(), all);
        s.run_ms(5'000);
    }
    const auto from = s.store.open();
    must_be(put_rule_note(*from, {note_series::use::archive, "Other/one"}, note_of(largest()), 1));
    must_be(
        put_rule_note(*from, {note_series::use::archive, "Other/one"}, {}, periods[0].first - 1));
    BOOST_TEST(must_be(rule_history::of(*from)).at(*from, {1})->version == largest().version());
    for (const auto& [wall_ms, all] : periods) {
        const rule_note found = must_be(rule_history::of(*from)).at(*from, {wall_ms}).value();
        BOOST_TEST(found.version == all.version());
        BOOST_TEST(found.rules == note_of(all).rules);
    }
}

BOOST_AUTO_TEST_SUITE_END()

} // namespace weft::sim::other_rules_tests
