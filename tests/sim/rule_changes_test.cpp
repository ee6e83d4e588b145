// One member's conflict rules change at random, while it and two others write concurrently. The model is a
// replica that is freshly opened, under the same rules, on a copy of that member's directory.
#include "find/collection.hpp"
#include "find/sql.hpp"
#include "json/exported_object.hpp"
#include "json/values.hpp"
#include "replica/api/rules_in_force.hpp"
#include "replica/member/engine_port.hpp"
#include "replica/state/shown_objects.hpp"
#include "simulator/simulation.hpp"

#include <boost/test/unit_test.hpp>
#include <fmt/core.h>

#include <cstdlib>
#include <list>
#include <map>

namespace weft::rule_change_tests {

struct task {
    std::optional<int> rank;
    std::optional<int> size;
};

} // namespace weft::rule_change_tests

template <>
struct weft::fields<weft::rule_change_tests::task> {
    using of = rule_change_tests::task;
    static constexpr auto list = std::tuple(field("rank", &of::rank), field("size", &of::size));
};

namespace weft::rule_change_tests {
namespace {

using lines = std::map<std::string, std::string>;
constexpr std::array area_names{"", "shop"};

rules drawn_rules(random_generator& dice) {
    constexpr std::array strategies{"min",         "max",    "sum",   "last_writer_wins",
                                    "priority(b)", "manual", "union", "priority(c) > max"};
    std::vector<rule> all;
    if (dice.chance(0.15)) return {};
    for (rule one : {rule{.key = "task:*", .field = "rank"}, rule{.key = "task:*"},
                     rule{.key = "limit:*"}, rule{.key = "offer:*"}}) {
        if (dice.chance(0.35)) continue;
        one.how = parse_resolver(strategies.at(dice.below(strategies.size()))).value();
        // Another function under the same name leaves the version of the rules as it is.
        if (dice.chance(0.15))
            one.how = resolver({{"own", (dice.chance(0.5) ? fold_min() : fold_max()).resolve}});
        one.keeps_removes = dice.chance(0.3);
        if (dice.chance(0.25)) one.max = value(dice.between(3, 8));
        all.push_back(std::move(one));
    }
    if (dice.chance(0.3)) all.push_back({.key = "stock:*", .type = type_kind::counter, .min = 0});
    return rules::make(std::move(all)).value();
}

void write_something(replica& area, random_generator& dice) {
    const std::string number = std::to_string(dice.below(6));
    const std::int64_t content = dice.between(0, 9);
    (void)area.transact([&](transaction& t) {
        switch (dice.below(12)) {
            case 0: return (void)t.remove("task:" + number);
            case 1: return (void)t.remove("limit:" + number);
            case 2: return (void)t.map("task:" + number).remove_field("rank");
            case 3: return (void)t.counter("stock:" + number).increment(content - 5);
            case 4: return (void)t.mv_register("offer:" + number).set(value(content));
            case 5:
            case 6: return (void)t.lww_register("limit:" + number).set(value(content));
            case 7: return (void)t.map("task:" + number).put("size", content);
            default: return (void)t.map("task:" + number).put("rank", content);
        }
    });
}

std::string content_of(replica& area, const std::string& key) {
    std::string out;
    BOOST_REQUIRE(area.read([&](const state_view& now) {
        const std::array<std::string_view, 1> path{key};
        for (const type_id type : shown_types(now, path)) {
            const auto whole = exported(*now.objects.around(path), *now.objects.find(path, type),
                                        type, key, now.conflicts);
            const auto plain = json_of(*now.objects.around(path), *now.objects.find(path, type),
                                       type, {key}, now.conflicts);
            out += to_text(whole.value()) + to_text(plain.value());
        }
    }));
    return out;
}

std::string place_of(const conflict& what) {
    std::string out;
    for (const std::string& part : what.path) out += part + "/";
    return out;
}

std::string decision_of(const open_conflict& one) {
    std::string out = std::string(to_string(one.what.kind)) + " " + one.made.strategy;
    for (const value& each : one.made.read.value_or(reading()).values) out += " " + to_string(each);
    return out;
}

std::string rows_of(const std::vector<keyed<task>>& all) {
    std::string out;
    for (const auto& [key, one] : all)
        out += fmt::format("{}={},{} ", key, one.rank.value_or(-1), one.size.value_or(-1));
    return out;
}

auto with_query(const auto& use) {
    return use(where(&task::rank) >= 2, order_by(&task::rank), first(4));
}

// What a reader finds that asks now.
struct direct_reads {
    lines objects;
    lines conflicts;
    std::string rows;
    std::size_t count = 0;
    std::string more;

    explicit direct_reads(replica& area) {
        const std::vector<std::string> keys = area.keys().value();
        for (const std::string& key : keys) objects[key] = content_of(area, key);
        const std::vector<open_conflict> open = area.conflicts("", true).value();
        for (const open_conflict& one : open) conflicts[place_of(one.what)] = decision_of(one);
        const auto tasks = area.collection<task>("task:");
        rows =
            rows_of(with_query([&](const auto&... parts) { return tasks.find(parts...).value(); }));
        count = tasks.count(where(&task::rank) >= 5).value();
        BOOST_TEST(area.freeze().value().size() == keys.size());
        const replica_status status = area.status().value();
        more = fmt::format("{} {} {} ", status.conflicts, status.conflicts_waiting,
                           status.conflicts_out_of_bounds);
        const auto answer = area.sql("select key, rank from task where rank >= 5 order by 2, 1");
        // A build without SQLite refuses.
        BOOST_TEST(
            (answer ? answer->rows.size() == count : answer.error().code == errc::incompatible));
        for (const auto& row : answer.value_or(sql_answer()).rows)
            more += to_string(row[0]) + to_string(row[1]);
    }
    [[nodiscard]] std::string text() const {
        return text_of(objects) + text_of(conflicts) + fmt::format("{}\n{}\n{}", rows, count, more);
    }
    static std::string text_of(const lines& all) {
        std::string out;
        for (const auto& [name, content] : all) out += name + " " + content + "\n";
        return out;
    }
};

// What an application keeps, by nothing but its subscriptions.
struct copies {
    explicit copies(std::shared_ptr<replica> of) : area(std::move(of)) {
        const auto follow_keys = [this](const change_event& event) {
            for (const object_change& one : event.objects) {
                objects[one.key] = content_of(*area, one.key);
                if (objects[one.key].empty()) objects.erase(one.key);
            }
        };
        BOOST_REQUIRE(area->subscribe_prefix("", follow_keys, start_with::state));
        conflicts = direct_reads(*area).conflicts;
        BOOST_REQUIRE(area->subscribe_conflicts([this](const conflict_event& event) {
            conflicts[place_of(event.now.what)] = decision_of(event.now);
            if (event.happened == conflict_event::kind::closed)
                conflicts.erase(place_of(event.now.what));
        }));
        const auto tasks = area->collection<task>("task:");
        of_rows = with_query([&](const auto&... parts) {
                      return tasks.live(parts...);
                  }).on_items([this](const auto& now) {
                        rows = rows_of(now);
                    }).value();
        of_count = tasks.live(where(&task::rank) >= 5)
                       .on_count([this](std::size_t now) { count = now; })
                       .value();
    }
    void expect_as(const direct_reads& wanted) const {
        BOOST_TEST(direct_reads::text_of(objects) == direct_reads::text_of(wanted.objects));
        BOOST_TEST(direct_reads::text_of(conflicts) == direct_reads::text_of(wanted.conflicts));
        BOOST_TEST(rows == wanted.rows);
        BOOST_TEST(count == wanted.count);
    }

    std::shared_ptr<replica> area;
    lines objects;
    lines conflicts;
    std::string rows;
    std::size_t count = 0;
    scoped_subscription of_rows;
    scoped_subscription of_count;
};

class rule_world {
public:
    rule_world(std::uint64_t seed, std::optional<std::uint64_t> cache_bytes)
        : world_({.seed = seed, .blocking_calls = true}), dice_(seed),
          subject_(world_.add({.name = "a", .peers = {"sim:b", "sim:c"}})),
          fresh_(world_.add({.name = "fresh"}, false)) {
        subject_.options().cache_bytes = cache_bytes;
        subject_.options().conflict_rules = drawn_rules(dice_);
        subject_.options().new_cluster = true;
        writers_ = {&subject_, &world_.add({.name = "b", .peers = {"sim:a", "sim:c"}}),
                    &world_.add({.name = "c", .peers = {"sim:a", "sim:b"}})};
        for (host* one : writers_) BOOST_REQUIRE(one->start());
        world_.run_ms(5'000);
        for (const char* name : area_names)
            BOOST_REQUIRE(subject_->area(name).add_index("task:", "rank"));
        settle();
        follow();
    }

    void play_round() {
        for (host* one : writers_) world_.isolate(*one);
        for (std::size_t left = 10 + dice_.below(30); left > 0; --left) {
            replica area = (*writers_.at(dice_.below(3)))->area(area_names.at(dice_.below(2)));
            write_something(area, dice_);
            if (dice_.chance(0.04)) change_rules(*writers_.at(dice_.below(3)));
            if (dice_.chance(0.04)) world_.heal();
            if (dice_.chance(0.3)) world_.run_ms(dice_.between(1, 20));
        }
        if (dice_.chance(0.2)) restart();
        settle();
        const frozen_state before = subject_->freeze().value();
        const std::string read_before = rows_in(before);
        change_rules(subject_);
        BOOST_TEST(rows_in(before) == read_before);
        std::vector<std::string> at_once; // indexes are still being built
        for (const copies& one : copies_) at_once.push_back(direct_reads(*one.area).text());
        settle();
        compare(at_once);
    }

    std::size_t differences = 0; // of reads before and after a change of the rules
    std::uint64_t packed_bytes = 0;

private:
    using host = sim::host;

    static std::string rows_in(const frozen_state& state) {
        std::vector<keyed<task>> all;
        for (const frozen_object one : state.objects("task:"))
            all.push_back({std::string(one.key()), one.get<task>().value_or(task())});
        return rows_of(all);
    }
    void follow() {
        for (const char* name : area_names) copies_.emplace_back(subject_->open_area(name).value());
    }
    void settle() {
        world_.heal();
        BOOST_REQUIRE(world_.run_until([this] { return world_.equal(); }, 120'000));
        world_.run_ms(2'000);
    }
    void restart() {
        std::list<copies> old = std::exchange(copies_, {});
        for (copies& one : old) {
            one.of_rows.end();
            one.of_count.end();
            one.area.reset();
        }
        subject_.kill(false);
        BOOST_REQUIRE(subject_.start());
        follow();
    }
    void change_rules(host& at) {
        const std::string before = direct_reads(*at).text();
        at.options().conflict_rules = drawn_rules(dice_);
        BOOST_REQUIRE(adopt_rules(*at, at.options().conflict_rules));
        differences += direct_reads(*at).text() != before ? 1 : 0;
    }
    void compare(const std::vector<std::string>& at_once) {
        fresh_.replace_directory(subject_.directory().copy(sim::fresh_facts(dice_.next())));
        fresh_.options().conflict_rules = subject_.options().conflict_rules;
        BOOST_REQUIRE(fresh_.start());
        auto read_at_once = at_once.begin();
        for (const copies& one : copies_) {
            BOOST_TEST_INFO_SCOPE("area '" << one.area->area_name() << "'");
            replica model = fresh_->area(one.area->area_name());
            const direct_reads wanted(model);
            BOOST_TEST(*read_at_once++ == wanted.text());
            BOOST_TEST(direct_reads(*one.area).text() == wanted.text());
            one.expect_as(wanted);
            BOOST_TEST(one.area->status().value().indexes.at(0).ready);
            engine_port::of(*one.area).check_invariants();
            expect_audited(*one.area);
        }
        fresh_.kill(false);
        packed_bytes += subject_->status().value().cache.value_or(cache_status()).disk_bytes;
    }
    // The last entry about each open conflict has the decision of the rules in force.
    static void expect_audited(replica& area) {
        std::map<std::vector<std::string>, audit_entry> last;
        for (std::optional<std::uint64_t> next = 0; next;) {
            audit_page page = area.audit({.from = *next}).value();
            for (audit_entry& one : page.entries) last[one.path] = std::move(one);
            next = page.next;
        }
        const std::vector<open_conflict> open = area.conflicts("", true).value();
        for (const open_conflict& one : open) {
            BOOST_TEST_INFO_SCOPE(place_of(one.what));
            BOOST_TEST((last[one.what.path].result == audit_of(one.what, one.made, 0).result));
            BOOST_TEST(last[one.what.path].strategy == one.made.strategy);
        }
    }

    sim::simulation world_;
    random_generator dice_;
    host& subject_;
    host& fresh_;
    std::vector<host*> writers_;
    std::list<copies> copies_;
};

// Three readers with different budgets get the same runs from one of two writers, and the same rules.
class budget_world {
public:
    explicit budget_world(std::uint64_t seed)
        : world_({.seed = seed, .blocking_calls = true}), dice_(seed),
          relay_(world_.add({.name = "b", .peers = {"sim:c"}})),
          other_(world_.add({.name = "c", .peers = {"sim:b"}})) {
        relay_.options().new_cluster = true;
        for (const std::uint64_t budget : {unlimited_cache, std::uint64_t{0}, std::uint64_t{8'192}})
            readers_.push_back(&world_.add({.name = fmt::format("r{}", readers_.size()),
                                            .peers = {"sim:b"},
                                            .cache_bytes = budget}));
        for (const auto& one : world_.all()) BOOST_REQUIRE(one->start());
        world_.run_ms(5'000);
    }

    void play_round() {
        if (dice_.chance(0.5)) change_rules();
        world_.isolate(other_);
        for (std::size_t left = 10 + dice_.below(60); left > 0; --left) {
            write_something(*(dice_.chance(0.5) ? relay_ : other_), dice_);
            if (dice_.chance(0.3)) world_.run_ms(dice_.between(1, 200));
        }
        world_.heal();
        BOOST_REQUIRE(world_.run_until([this] { return world_.equal(); }, 120'000));
        world_.run_ms(3'000);
        compare();
        if (!dice_.chance(0.4)) return;
        for (sim::host* one : readers_) one->kill(false);
        for (sim::host* one : readers_) BOOST_REQUIRE(one->start());
        world_.run_ms(5'000);
        compare();
    }

    std::size_t parked = 0;

private:
    void change_rules() {
        const rules drawn = drawn_rules(dice_);
        for (sim::host* one : readers_) {
            one->options().conflict_rules = drawn;
            BOOST_REQUIRE(adopt_rules(**one, drawn));
        }
    }
    // The clocks of the readers differ, so their entries are compared without times.
    static std::string trail_of(replica& area) {
        std::string out;
        for (std::optional<std::uint64_t> next = 0; next;) {
            const audit_page page = area.audit({.from = *next}).value();
            for (const audit_entry& one : page.entries)
                out += fmt::format("{} {:x} {}\n", one.path.front(), one.id[0], one.strategy);
            next = page.next;
        }
        return out;
    }
    void compare() {
        replica& model = **readers_.front();
        for (sim::host* one : readers_) {
            BOOST_TEST(direct_reads(**one).text() == direct_reads(model).text());
            BOOST_TEST(trail_of(**one) == trail_of(model));
            BOOST_TEST((*one)->status().value().state_bytes == model.status().value().state_bytes);
            engine_port::of(**one).check_invariants();
            BOOST_REQUIRE((*one)->read([this](const state_view& now) {
                BOOST_TEST(now.conflicts.all().size() == now.conflicts.size());
                parked += now.conflicts.size() - now.conflicts.in_memory().size();
            }));
        }
    }

    sim::simulation world_;
    random_generator dice_;
    sim::host& relay_;
    sim::host& other_;
    std::vector<sim::host*> readers_;
};

// WEFT_RULE_SEEDS asks for a longer sweep.
std::uint64_t seeds_to_play() {
    const char* asked = std::getenv("WEFT_RULE_SEEDS");
    return asked != nullptr ? std::stoull(asked) : 6;
}

constexpr std::size_t rounds = 8;

void play(std::optional<std::uint64_t> cache_bytes) {
    for (std::uint64_t seed = 1; seed <= seeds_to_play(); ++seed) {
        rule_world world(seed, cache_bytes);
        for (std::size_t round = 0; round < rounds; ++round) {
            BOOST_TEST_INFO_SCOPE("seed " << seed << ", round " << round);
            world.play_round();
        }
        BOOST_TEST(world.differences > 0U);
        BOOST_TEST((world.packed_bytes > 0) == cache_bytes.has_value());
    }
}

} // namespace

BOOST_AUTO_TEST_SUITE(simulated_rule_changes)

BOOST_AUTO_TEST_CASE(all_readers_equal_a_fresh_replica) { play(std::nullopt); }

BOOST_AUTO_TEST_CASE(all_readers_equal_a_fresh_replica_with_packed_keys) { play(0); }

BOOST_AUTO_TEST_CASE(conflicts_and_audit_are_equal_under_all_budgets_also_after_a_kill) {
    std::size_t parked = 0;
    for (std::uint64_t seed = 1; seed <= seeds_to_play(); ++seed) {
        budget_world world(seed);
        for (std::size_t round = 0; round < rounds; ++round) {
            BOOST_TEST_INFO_SCOPE("seed " << seed << ", round " << round);
            world.play_round();
        }
        parked += world.parked;
    }
    BOOST_TEST(parked > 0U);
}

BOOST_AUTO_TEST_SUITE_END()

} // namespace weft::rule_change_tests
