// Rules that are stored in the cluster: who reads by them, and what a missing function prevents.
#include "health/report.hpp"
#include "replica/api/rules_in_force.hpp"
#include "resolve/rule_codec.hpp"
#include "tests/sim/archiving_office.hpp"
#include "tests/sim/attaching.hpp"
#include "tests/sim/fork_story.hpp"

#include <boost/test/unit_test.hpp>

#include <cstdlib>

namespace weft::sim::stored_rules_tests {
namespace {

rules for_all(std::string_view how) {
    return must_be(rules::make({{.key = "limit*", .how = must_be(parse_resolver(how))}}));
}

rules by_lowest() {
    const strategy lowest{"lowest", fold_min().resolve};
    return must_be(rules::make({{.key = "limit*", .how = resolver({lowest, fold_max()})}}));
}

int limit_at(host& at, std::string_view area = "", std::string_view key = "limit") {
    return at->area(area).lww_register<int>(key).get().value_or(std::nullopt).value_or(-1);
}

std::string rule_checks_at(host& at) {
    health_facts facts;
    facts.status = must_be(at->status());
    std::string out;
    for (const health_finding& one : findings_of(facts)) {
        if (one.name.ends_with("rules")) out += one.text;
    }
    return out;
}

// "limit" is 5 and, later, 80: in the common area and in "site". The hub archives, and serves devices.
struct contested_office : archiving_office {
    explicit contested_office(std::uint64_t seed = seeds::unit)
        : archiving_office(seed), shop(join("shop", "hub")) {
        must_be(hub.stop());
        hub.options().listen_devices = {"sim:hub-door"};
        start(hub);
        run_ms(20'000);
        cut("hub", "shop");
        for (const char* area : {"", "site"}) {
            must_be(hub->area(area).lww_register<int>("limit").set(5));
            run_ms(10);
            must_be(shop->area(area).lww_register<int>("limit").set(80));
        }
        heal();
        expect_equal(60'000);
    }
    host& device(const std::string& name, const std::string& region = {}) {
        host& fresh = simulation::add({.name = name, .region = region}, false);
        fresh.options().invitation =
            must_be(hub->add_device(name, {{.write = {"site"}}})).invitation;
        start(fresh);
        return fresh;
    }
    void restart(host& one) {
        must_be(one.stop());
        start(one);
    }
    void restart(host& one, rules given) {
        one.options().conflict_rules = std::move(given);
        restart(one);
    }

    host& shop;
};

// Members set rules at random, also while they are apart, and are killed and replaced from the archive.
void play_world(std::uint64_t seed) {
    constexpr std::array strategies{"min", "max", "sum", "priority(shop)", "priority(hub) > min"};
    contested_office s(seed);
    random_generator dice(seed);
    host& gate = s.gateway("gate", "site");
    host& tab = s.device("tab");
    const std::array members{&s.hub, &s.shop, &gate};
    const std::array everybody{&s.hub, &s.shop, &gate, &tab};
    auto drawn = [&] { return for_all(strategies.at(dice.below(strategies.size()))); };
    must_be(set_rules(*s.hub, drawn()));
    s.run_ms(5'000);
    for (int turn = 0; turn < 40; ++turn) {
        host& any = *everybody.at(dice.below(everybody.size()));
        host& member = *members.at(dice.below(members.size()));
        switch (dice.below(10)) {
            case 0: s.isolate(any); break;
            case 1: s.heal(); break;
            case 2:
            case 3: (void)set_rules(*member, drawn()); break; // refused while its state is awaited
            case 4:
                any.kill(dice.chance(0.5));
                any.options().conflict_rules = drawn();
                any.options().rules_revision = dice.below(6);
                story::start(any);
                break;
            default:
                (void)any->area(&any == &tab || dice.chance(0.5) ? "site" : "")
                    .lww_register<int>("limit" + std::to_string(dice.below(3)))
                    .set(static_cast<int>(dice.below(100)));
        }
        s.run_ms(dice.between(0, 300));
    }
    s.heal();
    s.run_ms(60'000);
    if (dice.chance(0.5)) {
        s.shop.kill(true);
        s.shop.replace_directory(std::make_unique<sim_directory>(fresh_facts(99)));
        must_be(s.restore_to(s.shop.directory(), {.replace = "shop"}));
        story::start(s.shop);
        s.run_ms(60'000);
        (void)s.hub->resume_devices(); // not_found if the hub never paused
    }
    s.run_ms(60'000);
    host& copy = s.restored({});
    host& of_site = s.restored({.areas = {"site"}});
    const rules wanted = must_be(rules_of(*s.hub)).all;
    BOOST_TEST(wanted.revision() > 0U);
    for (host* one : {&s.shop, &gate, &tab, &copy, &of_site}) {
        BOOST_TEST_INFO_SCOPE(one->name());
        BOOST_TEST(must_be(rules_of(**one)).all.version() == wanted.version());
        for (const char* key : {"limit", "limit0", "limit1", "limit2"}) {
            BOOST_TEST(limit_at(*one, "site", key) == limit_at(s.hub, "site", key));
            if (one != &tab && one != &of_site)
                BOOST_TEST(limit_at(*one, "", key) == limit_at(s.hub, "", key));
        }
    }
}

} // namespace

BOOST_AUTO_TEST_SUITE(simulated_stored_rules)

BOOST_AUTO_TEST_CASE(everybody_reads_by_them_without_an_option) {
    contested_office s;
    const rules_preview preview = must_be(preview_rules(*s.hub, for_all("min")));
    BOOST_TEST((preview.changed == 2 && preview.first.at(1).area == "site"));
    BOOST_TEST((preview.first.at(0).then == std::vector{value(5)}));
    BOOST_TEST(limit_at(s.hub) == 80);
    s.wait_until([&] { return archiving_office::open_areas(s.shop) == 0; }, 600'000);
    must_be(set_rules(*s.hub, for_all("min")));
    BOOST_TEST(limit_at(s.hub) == 5);
    s.wait_until([&] { return must_be(s.shop->status()).areas.conflicts == 1; });

    for (const std::string name : {"full", "partial"}) {
        host& fresh = s.add(name, {});
        fresh.options().join = {"sim:hub"};
        if (name == "partial") fresh.options().hold = {"site"};
        story::start(fresh);
        must_be(s.answer<void>([&](auto done) { fresh->when_synced("site", 60'000, done); }));
        BOOST_TEST(limit_at(fresh, "site") == 5, name);
    }
    host& tab = s.device("tab");
    s.wait_until([&] { return limit_at(tab, "site") != -1; });
    BOOST_TEST(limit_at(tab, "site") == 5);
    BOOST_TEST((set_rules(*tab, {}).error().code == errc::forbidden));
    s.run_ms(10'000);
    for (const auto& one : s.all()) {
        BOOST_TEST(rule_checks_at(*one) == "");
        BOOST_TEST(one->count("conflict.other_rules") == 0U, one->name());
    }
    s.isolate(tab);
    tab.kill(true);
    story::start(tab);
    BOOST_TEST(limit_at(tab, "site") == 5);

    for (const restore_options& how :
         {restore_options(), {.areas = {"site"}}, {.prefixes = {"limit"}}}) {
        restore_report report;
        BOOST_TEST(limit_at(s.restored(how, &report), "site") == 5);
        BOOST_TEST(report.rules_revision == 1U);
    }
}

BOOST_AUTO_TEST_CASE(an_option_holds_only_with_a_higher_revision) {
    contested_office s;
    s.shop.options().conflict_rules = for_all("min");
    s.shop.options().rules_revision = 3;
    s.restart(s.shop);
    BOOST_TEST(limit_at(s.shop) == 5);
    s.wait_until([&] { return limit_at(s.hub, "site") == 5; }, 120'000);
    s.shop.options().conflict_rules = for_all("sum");
    s.restart(s.shop);
    BOOST_TEST(limit_at(s.shop) == 5);
    s.wait_until([&] { return reported(s.shop, "rules.overridden", "revision 3"); });

    must_be(set_rules(*s.hub, {}));
    s.wait_until([&] { return limit_at(s.shop, "site") == 80; });
    BOOST_TEST(must_be(s.shop->status()).rules_revision == 4U);
}

BOOST_AUTO_TEST_CASE(of_two_sets_with_one_revision_one_holds_and_health_warns) {
    contested_office s;
    s.cut("hub", "shop");
    must_be(set_rules(*s.hub, for_all("min")));
    must_be(set_rules(*s.shop, for_all("sum")));
    s.heal();
    s.run_ms(30'000);
    BOOST_TEST(limit_at(s.hub) == limit_at(s.shop));
    BOOST_TEST(rule_checks_at(s.hub).starts_with("2 sets of rules"));
    must_be(set_rules(*s.shop, for_all("min")));
    s.run_ms(5'000);
    BOOST_TEST(rule_checks_at(s.hub) + rule_checks_at(s.shop) == "");
}

BOOST_AUTO_TEST_CASE(a_concurrent_set_with_a_lower_revision_is_reported_too) {
    contested_office s;
    s.cut("hub", "shop");
    for (const char* how : {"max", "min"}) must_be(set_rules(*s.hub, for_all(how)));
    must_be(set_rules(*s.shop, for_all("sum")));
    s.heal();
    s.run_ms(30'000);
    BOOST_TEST(limit_at(s.shop) == 5);
    for (host* one : {&s.hub, &s.shop})
        BOOST_TEST(rule_checks_at(*one).starts_with("2 sets of rules"));
}

BOOST_AUTO_TEST_CASE(a_rollout_and_a_rollback_of_options_take_effect_once) {
    contested_office s;
    host& tab = s.device("tab");
    auto expect = [&](int limit, std::uint64_t revision) {
        s.run_ms(60'000);
        for (host* one : {&s.hub, &s.shop, &tab}) {
            BOOST_TEST_INFO_SCOPE(one->name() << " at revision " << revision);
            BOOST_TEST(limit_at(*one, "site") == limit);
            BOOST_TEST(must_be((*one)->status()).rules_revision == revision);
        }
        BOOST_TEST(rule_checks_at(s.hub) + rule_checks_at(s.shop) == "");
    };
    s.cut("hub", "shop");
    for (host* one : {&s.hub, &s.shop}) s.restart(*one, for_all("min"));
    s.heal();
    expect(5, 1);
    s.restart(s.shop, for_all("sum"));
    BOOST_TEST(limit_at(s.shop) == 85);
    expect(85, 2);
    s.restart(s.hub, for_all("min")); // an old program
    s.restart(s.shop, {});            // a tool
    expect(85, 2);
    BOOST_TEST(reported(s.hub, "rules.overridden", "revision 2"));
    s.restart(s.shop, for_all("min"));
    expect(5, 3);
    s.restart(s.shop, for_all("sum")); // it ends before it has stored them
    s.restart(s.shop, for_all("average"));
    s.restart(s.shop, for_all("max"));
    expect(80, 4);
}

BOOST_AUTO_TEST_CASE(a_member_that_was_away_brings_back_no_rules) {
    contested_office s;
    for (host* one : {&s.hub, &s.shop}) s.restart(*one, for_all("min"));
    s.run_ms(60'000);
    s.isolate(s.shop);
    s.restart(s.shop, for_all("sum"));
    for (const char* how : {"sum", "min"}) must_be(set_rules(*s.hub, for_all(how)));
    s.run_ms(60'000);
    s.heal();
    s.run_ms(60'000);
    s.restart(s.shop);
    s.run_ms(60'000);
    for (host* one : {&s.hub, &s.shop}) BOOST_TEST(limit_at(*one) == 5);
    BOOST_TEST(must_be(s.hub->status()).rules_revision == 3U);
}

BOOST_AUTO_TEST_CASE(a_replica_that_was_used_alone_follows_the_cluster_that_it_joins) {
    contested_office s;
    must_be(set_rules(*s.hub, for_all("min")));
    host& laptop = s.open("laptop", {});
    for (const char* how : {"sum", "max"}) {
        s.restart(laptop, for_all(how));
        must_be(laptop->counter("n").increment());
        s.run_ms(1'000);
    }
    laptop.options().join = {"sim:hub"};
    s.restart(laptop);
    s.run_ms(60'000);
    for (host* one : {&s.hub, &laptop}) BOOST_TEST(limit_at(*one) == 5);
    BOOST_TEST(rule_checks_at(s.hub) == "");
}

BOOST_AUTO_TEST_CASE(a_member_on_a_new_disk_waits_for_the_rules_of_its_cluster) {
    contested_office s;
    must_be(set_rules(*s.hub, for_all("min")));
    s.run_ms(5'000);
    s.isolate(s.hub);
    s.hub.options().archive = {};
    s.hub.options().backups = {.url = "sim"};
    s.hub.options().conflict_rules = for_all("max");
    s.wipe_hub();
    s.run_ms(60'000);
    s.heal();
    s.run_ms(60'000);
    for (host* one : {&s.hub, &s.shop}) BOOST_TEST(limit_at(*one) == 5);
    BOOST_TEST(rule_checks_at(s.shop) == "");
}

BOOST_AUTO_TEST_CASE(the_trail_of_a_closed_area_notes_the_conflicts_that_new_rules_end) {
    contested_office s;
    rule bounded{.key = "stock", .type = type_kind::counter, .min = 0};
    must_be(set_rules(*s.hub, must_be(rules::make({for_all("min").all().front(), bounded}))));
    s.run_ms(5'000);
    s.cut("hub", "shop");
    for (host* one : {&s.hub, &s.shop})
        must_be((*one)->area("site").lww_register<int>("limit2").set(1));
    s.heal();
    s.run_ms(30'000);
    must_be(s.hub->area("site").lww_register<int>("limit2").set(2));
    must_be(s.hub->area("site").counter("stock").increment(-1));
    for (int round = 0; round < 2; ++round) {
        s.wait_until([&] { return must_be(s.shop->status()).areas.open == 0; }, 600'000);
        if (round == 0) must_be(set_rules(*s.hub, {}));
        s.run_ms(10'000);
        std::optional<std::string> ended;
        replica site = s.shop->area("site");
        site.audit({}, [&](const result<audit_page>& page) {
            ended.emplace();
            for (const audit_entry& one : page.value().entries) {
                if (one.strategy == settled_by_new_rules)
                    *ended += one.path.front() + "=" + to_string(one.result.at(0).content) + " ";
            }
        });
        s.wait_until([&] { return ended.has_value(); });
        BOOST_TEST(ended.value_or("") == "limit=80 stock=-1 ");
    }
}

BOOST_AUTO_TEST_CASE(a_replica_that_cannot_store_its_rules_reads_as_its_members_do) {
    contested_office s;
    host& reader = s.add("reader", {});
    reader.options().join = {"sim:hub"};
    reader.options().read_only = true;
    story::start(reader);
    for (host* one : {&reader, &s.device("tab")}) {
        BOOST_TEST_INFO_SCOPE(one->name());
        s.restart(*one, for_all("min"));
        s.run_ms(30'000);
        BOOST_TEST(limit_at(*one, "site") == 80);
        BOOST_TEST(reported(*one, "rules.overridden", "the members have no conflict rules"));
        s.isolate(*one);
        s.restart(*one);
        BOOST_TEST(limit_at(*one, "site") == 80);
        s.heal();
    }
}

BOOST_AUTO_TEST_CASE(a_member_without_the_function_overwrites_no_conflict) {
    contested_office s;
    const std::string before = s.now();
    must_be(set_rules(*s.hub, by_lowest()));
    s.run_ms(5'000);
    BOOST_TEST(limit_at(s.hub, "site") == 5);
    BOOST_TEST(rule_checks_at(s.hub) == "");
    BOOST_TEST(rule_checks_at(s.shop).find("'lowest'") != std::string::npos);
    BOOST_TEST(must_be(s.shop->conflicts()).size() == 1U, "the chain does not go on to max");
    for (const char* area : {"", "site"}) {
        const auto refused = s.shop->area(area).lww_register<int>("limit").set(81);
        BOOST_REQUIRE(!refused);
        BOOST_TEST(refused.error().detail.find("lacks the resolver 'lowest'") != std::string::npos);
    }
    must_be(s.shop->lww_register<int>("limit of another").set(1));
    must_be(s.shop->remove("limit"));
    s.run_ms(5'000);
    const auto reverted = s.revert_in(s.shop, "", {.keys = {"limit"}, .to = {.at = before}});
    BOOST_REQUIRE(!reverted);
    BOOST_TEST(reverted.error().detail.find("'lowest'") != std::string::npos);

    must_be(s.answer<void>([&](auto done) { adopt_rules(*s.shop, by_lowest(), done); }));
    BOOST_TEST(limit_at(s.shop, "site") == 5);
    BOOST_TEST(rule_checks_at(s.shop) == "");
    must_be(s.shop->area("site").lww_register<int>("limit").set(6));
}

BOOST_AUTO_TEST_CASE(a_device_gives_itself_no_priority_and_no_rules) {
    contested_office s;
    must_be(set_rules(*s.hub, for_all("priority(hq, hub)")));
    host& tab = s.device("tab", "hq");
    s.wait_until([&] { return limit_at(tab, "site") == 5; });
    s.isolate(tab);
    tab.options().conflict_rules = for_all("max");
    tab.options().rules_revision = 9;
    s.restart(tab);
    must_be(s.hub->area("site").lww_register<int>("limit").set(6));
    must_be(tab->area("site").lww_register<int>("limit").set(90));
    s.heal();
    s.run_ms(60'000);
    BOOST_TEST(must_be(s.hub->area("site").lww_register<int>("limit").siblings()).size() == 2U);
    BOOST_TEST(limit_at(s.hub, "site") == 6);
    BOOST_TEST(limit_at(tab, "site") == 6);
}

BOOST_AUTO_TEST_CASE(a_device_follows_a_restore_to_older_rules) {
    contested_office s;
    host& tab = s.device("tab");
    must_be(set_rules(*s.hub, for_all("min")));
    const std::string before = s.now();
    must_be(set_rules(*s.hub, for_all("sum")));
    s.wait_until([&] { return limit_at(tab, "site") == 85; });
    s.run_ms(10'000);
    for (host* one : {&s.hub, &s.shop}) must_be(one->stop());
    s.hub.replace_directory(std::make_unique<sim_directory>(fresh_facts(77)));
    s.hub.options().archive = {};
    s.hub.options().cluster = "again";
    must_be(s.restore_to(s.hub.directory(),
                         {.when = {.at = before}, .as_cluster = "again", .name = "hub"}));
    story::start(s.hub);
    s.run_ms(1'000);
    must_be(s.hub->resume_devices());
    s.wait_until([&] { return limit_at(tab, "site") == 5; }, 600'000);
}

BOOST_AUTO_TEST_CASE(a_device_follows_a_member_whose_disk_went_back) {
    contested_office s;
    host& tab = s.device("tab");
    must_be(set_rules(*s.hub, for_all("min")));
    s.run_ms(10'000);
    for (host* one : {&s.hub, &s.shop}) must_be(one->stop());
    auto earlier = s.hub.directory().copy(fresh_facts(77));
    s.hub.options().archive = {};
    story::start(s.hub);
    s.run_ms(10'000);
    for (const char* how : {"max", "sum"}) must_be(set_rules(*s.hub, for_all(how)));
    s.wait_until([&] { return limit_at(tab, "site") == 85; }, 120'000);
    must_be(s.hub.stop());
    s.hub.replace_directory(std::move(earlier));
    story::start(s.hub);
    s.wait_until([&] { return limit_at(tab, "site") == 5; }, 180'000);
    s.run_ms(5'000);
    s.isolate(tab);
    s.restart(tab);
    BOOST_TEST(must_be(tab->status()).rules_revision == 1U);
}

BOOST_AUTO_TEST_CASE(healing_follows_rules_that_were_stored_meanwhile) {
    auto sets = [](const char* key, int number) {
        return [=](replica& at) { must_be(at.lww_register<int>(key).set(number)); };
    };
    for (const std::string area : {"", "site"}) {
        forking::rolled_back s({area}, false);
        s.fork(sets("limit", 50), sets("other", 1), sets("third", 1));
        for (std::uint64_t i = 0; !area.empty() && i < 20; ++i) { // the rules come behind these
            must_be((*s.office)->map("backlog").put(std::to_string(i),
                                                    value::of_bytes(noise_of(500'000, i))));
            s.run_ms(100);
        }
        must_be(set_rules(**s.office,
                          must_be(rules::make({{.key = "limit", .how = resolver({fold_min()})}}))));
        sets("limit", 5)(*s.area_at(*s.office, area));
        s.run_ms(10);
        s.write(sets("limit", 80));
        s.network().heal_all();
        s.network().slow("office", "gateway", 1'000);
        s.expect_everywhere(
            [](replica& at) { return at.lww_register<int>("limit").get().value() == 5; });
        BOOST_TEST(forking::void_at(s, *s.area_at(*s.gateway, area)).size() == 1U);
    }
}

BOOST_AUTO_TEST_CASE(a_revision_that_is_not_stored_is_reported_or_ignored) {
    contested_office s;
    must_be(set_rules(*s.hub, for_all("min")));
    for (const bool is_read_only : {true, false}) {
        host& fresh = s.add(is_read_only ? "reader" : "lonely", {});
        fresh.options().join = {is_read_only ? "sim:hub" : "sim:nobody"};
        fresh.options().read_only = is_read_only;
        fresh.options().conflict_rules = for_all("sum");
        fresh.options().rules_revision = 7;
        story::start(fresh);
        s.run_ms(20'000);
        if (is_read_only) BOOST_TEST(limit_at(fresh) == 5);
        BOOST_TEST(rule_checks_at(fresh).ends_with("not stored in the cluster yet") !=
                   is_read_only);
    }
}

BOOST_AUTO_TEST_CASE(a_closed_area_is_counted_again_when_a_function_comes) {
    contested_office s;
    must_be(set_rules(*s.hub, by_lowest()));
    s.run_ms(5'000);
    s.wait_until([&] { return archiving_office::open_areas(s.shop) == 0; }, 600'000);
    BOOST_TEST(must_be(s.shop->status()).areas.conflicts_waiting == 1U);
    s.shop.options().resolvers = {{"lowest", fold_min().resolve}};
    s.restart(s.shop);
    s.wait_until([&] { return must_be(s.shop->status()).areas.conflicts_waiting == 0; });
}

BOOST_AUTO_TEST_CASE(a_full_disk_delays_only_the_file) {
    contested_office s;
    host& tab = s.device("tab");
    s.wait_until([&] { return limit_at(tab, "site") == 80; });
    tab.set_disk_fault(
        sim_fault{.code = errc::disk_full, .lasting = true, .of = sim_operations::growth});
    must_be(set_rules(*s.hub, for_all("min")));
    s.wait_until([&] { return limit_at(tab, "site") == 5; });
    s.wait_until([&] { return reported(tab, "rules.not_stored"); });
    tab.set_disk_fault(std::nullopt);
    s.run_ms(20'000);
    s.isolate(tab);
    s.restart(tab);
    BOOST_TEST(limit_at(tab, "site") == 5);
}

BOOST_AUTO_TEST_CASE(encoded_rules_keep_their_version) {
    const rules all = must_be(
        rules::make({{.key = "a*",
                      .field = "f",
                      .how = resolver({priority({"x, y", "z"})}),
                      .keeps_removes = true},
                     {.key = "b", .type = type_kind::counter, .min = 0, .max = 1.5},
                     {.key = "c", .check = bound_check{"even", [](const value&) { return "odd"; }}},
                     {.key = "d"}}));
    const bytes content = encode_rules(all);
    const rules bare = must_be(decode_rules(content, {}));
    BOOST_TEST(bare.version() == all.version());
    BOOST_TEST(bare.missing_functions() == std::vector<std::string>{"even"});
    BOOST_TEST(std::ranges::any_of(bare.all(), [](const rule& one) {
        return one.how && std::ranges::any_of(one.how->chain(), [](const strategy& each) {
                   return std::ranges::count(each.prefers, "x, y") > 0;
               });
    }));
    for (std::size_t size = 0; size < content.size(); ++size)
        BOOST_TEST(!decode_rules(byte_view(content).first(size), {}));
}

BOOST_AUTO_TEST_CASE(worlds_end_with_equal_reads) {
    // WEFT_RULE_SEEDS asks for a longer sweep.
    const char* asked = std::getenv("WEFT_RULE_SEEDS");
    const std::uint64_t count = asked != nullptr ? std::stoull(asked) : 8;
    for (std::uint64_t seed = 1; seed <= count; ++seed) {
        BOOST_TEST_INFO_SCOPE("seed " << seed);
        play_world(seed);
    }
}

BOOST_AUTO_TEST_SUITE_END()

} // namespace weft::sim::stored_rules_tests
