// Undos, reverts and trees beside a second writer: single cases, and a seeded model of all three.
#include "include/weft/weft.hpp"
#include "recovery/archive/revert.hpp"
#include "tests/sim/device_story.hpp"

#include <boost/test/data/monomorphic.hpp>
#include <boost/test/data/test_case.hpp>
#include <boost/test/unit_test.hpp>

#include <algorithm>
#include <array>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace weft::second_writer_tests {
namespace {

struct card {
    std::string name = {};
    static constexpr auto weft_fields = std::tuple(field("name", &card::name));
};

// With `by_state`, `a` gets what `b` writes in `later_at_b` as a state.
struct colleagues : sim::story {
    explicit colleagues(bool by_state = false)
        : a(by_state ? sim::open_forgetful(*this, "a", {"b"}) : open("a", {"b"})),
          b(by_state ? sim::open_forgetful(*this, "b", {"a"}) : open("b", {"a"})),
          by_state_(by_state) {
        run_ms(2'000);
    }
    void sync() {
        network().heal_all();
        run_ms(100);
        expect_equal(120'000);
    }
    void later_at_b(const std::function<void()>& write) {
        sync();
        cut("a", "b");
        write();
        for (int left = by_state_ ? 200 : 0; left > 0; --left) {
            b->map("filler").put("x", std::string(500, static_cast<char>('a' + left % 26))).value();
            run_ms(200);
        }
        sync();
        BOOST_REQUIRE(sim::reported(a, "transfer.done") == by_state_);
    }
    result<revert_report> revert_at(sim::host& at, const revert_request& request) {
        std::optional<result<revert_report>> answer;
        revert(*at, request, [&](result<revert_report> done) { answer = std::move(done); });
        wait_until([&] { return answer.has_value(); });
        return answer.value();
    }
    std::string moment() {
        run_ms(5);
        return to_string(a->freeze()->applied());
    }
    // Adds 100 to a stock of 5, and deletes a word.
    dot edit_stock() {
        a->counter("stock").increment(5).value();
        a->text("note").append("mind the gap").value();
        sync();
        before = moment();
        const dot out = hers.transact("Edit",
                                      [](transaction& t) {
                                          (void)t.counter("stock").increment(100);
                                          (void)t.text("note").erase(5, 4);
                                      })
                            ->id();
        sync();
        return out;
    }
    void expect_old_stock() {
        sync();
        BOOST_TEST(b->counter("stock").read().value() == 5);
        BOOST_TEST(b->text("note").str().value() == "mind the gap");
    }

    sim::host& a;
    sim::host& b;
    undo_stack hers{a->area("")};
    undo_stack his{b->area("")};
    std::string before;

private:
    bool by_state_;
};

bool keeps_only(const undo_report& done, kept_part::reason why) {
    return !done.kept.empty() &&
           std::ranges::all_of(done.kept, [why](const kept_part& one) { return one.why == why; });
}

BOOST_FIXTURE_TEST_SUITE(second_writer, colleagues)

BOOST_AUTO_TEST_CASE(an_emptied_set_or_map_is_no_removed_one) {
    map_handle job = a->map("job");
    job.put("title", "Mend").value();
    for (const char* name : {"one", "other"}) {
        job.set<std::string>("tags").add(name).value();
        job.map("parts").put(name, 9).value();
    }
    auto take = [](const char* name) {
        return [name](transaction& t) {
            (void)t.map("job").set<std::string>("tags").remove_element(name);
            (void)t.map("job").map("parts").remove_field(name);
        };
    };
    hers.transact("Remove", take("one")).value();
    later_at_b([&] { b->transact(take("other")).value(); });
    BOOST_TEST(hers.undo()->kept.empty());
    BOOST_TEST(job.set<std::string>("tags").contains("one").value());
    BOOST_TEST((job.map("parts").get<int>("one").value() == 9));
}

BOOST_AUTO_TEST_CASE(a_redo_counts_and_types_whoever_made_the_object) {
    undo_stack other_window(a->area(""));
    for (undo_stack* second : {&his, &other_window}) {
        const std::string key = second == &his ? "remote" : "local";
        auto add = [&](transaction& t) {
            (void)t.counter(key + ":count").increment();
            (void)t.text(key + ":text").append("x");
        };
        auto then = [this](const auto& done) {
            BOOST_REQUIRE(done.has_value());
            sync();
        };
        then(hers.transact("Add", add));
        then(second->transact("Add", add));
        then(second->undo());
        then(hers.undo());
        then(second->redo());
        then(hers.redo());
        BOOST_TEST(a->counter(key + ":count").read().value() == 2);
        BOOST_TEST(a->text(key + ":text").str().value() == "xx");
    }
}

BOOST_DATA_TEST_CASE(an_undo_writes_into_no_new_record, std::vector({false, true}), by_state) {
    colleagues both(by_state);
    map_handle bed = both.a->map("bed");
    for (const char* name : {"patient", "allergy"}) bed.put(name, "old").value();
    both.hers.transact("Edit", [](transaction& t) { return t.map("bed").remove_field("allergy"); })
        .value();
    both.later_at_b([&] {
        both.b->remove("bed").value();
        both.b->map("bed").put("patient", "Carl").value();
    });
    both.hers.transact("Later", [](transaction& t) { return t.map("bed").put("diet", "none"); })
        .value();
    BOOST_TEST(both.hers.undo()->kept.empty());
    BOOST_TEST(keeps_only(both.hers.undo().value(), kept_part::reason::removed));
    BOOST_TEST(!bed.get("allergy")->has_value());
}

BOOST_AUTO_TEST_CASE(a_stack_loses_nothing_to_its_own_removals) {
    for (const char* name : {"a", "b"}) a->map("m").put(name, 1).value();
    hers.transact("Replace",
                  [](transaction& t) {
                      for (const char* name : {"a", "b"}) (void)t.map("m").remove_field(name);
                      (void)t.map("m").put("z", 1);
                  })
        .value();
    BOOST_TEST(hers.undo()->kept.empty());
    BOOST_TEST((a->map("m").get<int>("a").value() == 1));
}

BOOST_AUTO_TEST_CASE(older_steps_stay_out_of_a_record_that_has_replaced_a_deleted_one) {
    for (const char* name : {"patient", "allergy"}) a->map("bed").put(name, "old").value();
    hers.transact("Edit", [](transaction& t) { return t.map("bed").remove_field("allergy"); })
        .value();
    hers.transact("Delete", [](transaction& t) { return t.remove("bed"); }).value();
    later_at_b([&] { b->map("bed").put("patient", "Carl").value(); });
    BOOST_TEST(keeps_only(hers.undo().value(), kept_part::reason::changed));
    BOOST_TEST(keeps_only(hers.undo().value(), kept_part::reason::removed));
}

BOOST_AUTO_TEST_CASE(an_earlier_revert_is_no_undo) {
    edit_stock();
    for (const dot change : {sim::add_to(a, "stock"), sim::add_to(a, "stock")})
        revert_at(a, {.change = to_string(change)}).value();
    BOOST_TEST(sim::count_of(a, "stock") == 105);
}

BOOST_AUTO_TEST_CASE(a_removal_that_is_rolled_back_costs_no_step) {
    for (const char* name : {"patient", "allergy"}) a->map("bed").put(name, "old").value();
    hers.transact("Edit", [](transaction& t) { return t.map("bed").remove_field("allergy"); })
        .value();
    BOOST_TEST(!a->transact([](transaction& t) {
                     (void)t.remove("bed");
                     t.abort("a rollback");
                 }).has_value());
    BOOST_TEST(hers.undo()->kept.empty());
}

BOOST_DATA_TEST_CASE(the_undo_of_a_put_leaves_no_orphan, std::vector({false, true}), by_state) {
    colleagues both(by_state);
    both.hers
        .transact("New",
                  [](transaction& t) { return t.remove_wins_map("p:folder").put(card{"Folder"}); })
        .value();
    both.later_at_b(
        [&] { both.b->tree<card>("p:").insert("p:file", {"File"}, below("p:folder")).value(); });
    BOOST_TEST(keeps_only(both.hers.undo().value(), kept_part::reason::changed));
}

BOOST_AUTO_TEST_CASE(an_undo_knows_of_a_revert_of_its_keys) {
    edit_stock();
    revert_at(b, {.keys = {"stock", "note"}, .to = {before}}).value();
    sync();
    BOOST_TEST(keeps_only(hers.undo().value(), kept_part::reason::reverted));
    expect_old_stock();
}

BOOST_AUTO_TEST_CASE(a_revert_of_another_key_leaves_an_undo_whole) {
    edit_stock();
    b->counter("other").increment().value();
    revert_at(b, {.keys = {"other"}, .to = {before}}).value();
    sync();
    BOOST_TEST(hers.undo()->kept.empty());
    expect_old_stock();
}

BOOST_AUTO_TEST_CASE(a_revert_knows_of_an_undo) {
    const dot change = edit_stock();
    const std::string since = moment();
    hers.undo().value();
    sync();
    for (const revert_request& request :
         {revert_request{.change = to_string(change)},
          revert_request{.all = true, .to = {before}, .since = since}})
        BOOST_TEST((revert_at(b, request).error().code == errc::outdated));
    expect_old_stock();
    revert_at(b, {.keys = {"stock"}, .change = to_string(change), .force = true}).value();
    BOOST_TEST(b->counter("stock").read().value() == -95);
}

BOOST_AUTO_TEST_CASE(a_deletion_that_was_undone_does_not_come_back_again) {
    edit_stock();
    const std::string then = moment();
    hers.transact("Delete", [](transaction& t) { return t.remove("stock"); }).value();
    hers.undo().value();
    sync();
    BOOST_TEST((revert_at(b, {.keys = {"stock"}, .to = {then}, .deleted = true}).error().code ==
                errc::outdated));
}

BOOST_AUTO_TEST_CASE(a_revert_waits_for_a_member_and_an_undo_for_the_revert) {
    edit_stock();
    cut("a", "b");
    const revert_request request{.all = true, .to = {before}};
    const error refused = revert_at(b, request).error();
    BOOST_TEST((refused.code == errc::unreachable && refused.detail.contains("'a'")));
    std::optional<result<revert_report>> answer;
    revert(*a, request, [&](result<revert_report> done) { answer = std::move(done); });
    run_ms(500);
    BOOST_TEST((hers.undo().error().code == errc::locked && hers.undo_label() == "Edit"));
    wait_until([&] { return answer.has_value(); });
    BOOST_TEST(hers.undo()->kept.empty());
    expect_old_stock();
}

BOOST_AUTO_TEST_CASE(neither_a_step_nor_a_revert_decides_a_waiting_conflict) {
    cut("a", "b");
    a->mv_register("dose").set(5).value();
    b->mv_register("dose").set(50).value();
    sync();
    BOOST_TEST(
        (hers.transact("Delete", [](transaction& t) { return t.remove("dose"); }).error().code ==
         errc::outdated));
    BOOST_TEST((hers.transact("Set", [](transaction& t) { return t.mv_register("dose").set(7); })
                    .error()
                    .code == errc::outdated));
    const std::string then = moment();
    a->remove("dose").value();
    const std::string why = revert_at(a, {.keys = {"dose"}, .to = {then}}).error().detail;
    BOOST_TEST((why.contains("5 and 50") || why.contains("50 and 5")));
    BOOST_TEST(revert_at(a, {.keys = {"dose"}, .to = {then}, .skip = true})->skipped == 1U);
}

BOOST_AUTO_TEST_CASE(a_renumbering_and_its_undo_take_no_move_back) {
    const auto cards = a->tree<card>("c:");
    auto insert = [](const tree_handle<card>& into, int number) {
        return into.insert("c:" + std::to_string(number), {},
                           below("c:todo", into.view()->child_count("c:todo") / 2));
    };
    for (const char* key : {"c:todo", "c:done"}) cards.insert(key, {}, at_top()).value();
    for (int number = 0; number < 200; ++number) insert(cards, number).value();
    sync();
    cut("a", "b");
    const std::vector<std::string> moved = cards.view()->children("c:todo");
    for (const std::string& key : moved) cards.move(key, below("c:done")).value();
    run_ms(10);
    const auto at_b = b->tree<card>("c:");
    for (int number = 200; number < 500; ++number)
        his.transact("New", [&](transaction& t) { return insert(at_b.in(t), number); }).value();
    while (his.undo_label()) his.undo().value();
    sync();
    BOOST_TEST(at_b.view()->children("c:done") == moved);
}

BOOST_AUTO_TEST_SUITE_END()

BOOST_FIXTURE_TEST_CASE(a_revert_waits_for_the_device_that_wrote, sim::device_story) {
    sim::host& till = open_device("till", {.write = {"shop"}});
    add_in(hub, "shop", 5);
    expect_count(till, "shop", 5);
    undo_stack edits(till->area("shop"));
    const dot change =
        edits.transact("Add", [](transaction& t) { return t.counter("n").increment(100); })->id();
    expect_count(hub, "shop", 105);
    auto go_back = [&] {
        std::optional<result<revert_report>> answer;
        revert(*hub->open_area("shop").value(), {.change = to_string(change)},
               [&](result<revert_report> done) { answer = std::move(done); });
        wait_until([&] { return answer.has_value(); });
        return answer.value();
    };
    isolate(till);
    BOOST_TEST(go_back().error().detail.contains("'device/till'"));
    network().heal_all();
    run_ms(30'000);
    go_back().value();
    expect_count(till, "shop", 5);
    BOOST_TEST(keeps_only(edits.undo().value(), kept_part::reason::reverted));
}

// No list says who is partial. The far member is reached through the full one, and says that it is no holder.
BOOST_FIXTURE_TEST_CASE(a_revert_does_not_wait_for_a_peer_without_the_area, sim::story) {
    sim::host& office = open("office", {"second"});
    open("second", {"office"});
    for (sim::host* gw : {&add("far", {"second"}), &add("gw", {"office", "far"})}) {
        gw->options().hold = {"other"};
        start(*gw);
        (*gw)->counter("starts").increment().value();
    }
    office->area("shop").counter("n").increment(2).value();
    const dot change = office->area("shop")
                           .transact([](transaction& t) { return t.counter("n").increment(5); })
                           ->id();
    run_ms(5'000);
    std::optional<result<revert_report>> answer;
    revert(*office->open_area("shop").value(), {.change = to_string(change)},
           [&](result<revert_report> done) { answer = std::move(done); });
    wait_until([&] { return answer.has_value(); });
    BOOST_TEST(answer.value().has_value());
    BOOST_TEST(office->area("shop").counter("n").read().value() == 2);
}

// Each step of a stack writes a marker and counts it. Reverts take steps back, and both people move nodes.
class shared_history {
public:
    struct tally {
        std::size_t reverts = 0;
        std::size_t refusals = 0;
        std::size_t reverted_steps = 0;
        std::size_t yields = 0;
        std::size_t moves_checked = 0;
    };

    shared_history(colleagues& world, std::uint64_t seed, tally& met)
        : world_(world), dice_(seed), met_(met), prefix_("h" + std::to_string(seed) + ":") {
        for (undo_stack* one : {&world.hers, &world.his}) one->clear();
        world.a->counter(prefix_ + "count").increment(0).value();
        for (std::uint64_t number = 0; number < 4; ++number)
            tree_at(world.a).insert(node(number), {}, at_top()).value();
        world.sync();
        moments_.push_back(world.moment());
    }

    void play() {
        for (int left = 30; left > 0; --left) {
            const bool is_hers = dice_.chance(0.5);
            act(is_hers ? world_.a : world_.b, is_hers ? world_.hers : world_.his);
            world_.run_ms(dice_.between(1, 3));
        }
        world_.wait_until([this] { return reverts_running_ == 0; });
        world_.sync();
        BOOST_REQUIRE_EQUAL(world_.a->counter(prefix_ + "count").read().value(),
                            world_.a->keys(prefix_ + "marker")->size());
        check_moves();
    }

private:
    struct node_edit {
        std::string parent; // "trash" for a removal
        dot at;
        version_vector seen;
        bool has_yielded = false;
    };

    [[nodiscard]] tree_handle<card> tree_at(sim::host& at) const {
        return at->tree<card>("tree:" + prefix_);
    }
    [[nodiscard]] std::string node(std::uint64_t number) const {
        return "tree:" + prefix_ + std::to_string(number);
    }

    void act(sim::host& at, undo_stack& edits) {
        const std::uint64_t what = dice_.below(20);
        if (what < 2) return world_.cut("a", "b");
        if (what < 4) {
            world_.sync();
            return moments_.push_back(world_.moment());
        }
        if (what < 8) {
            const std::string marker = prefix_ + "marker" + std::to_string(changes_.size());
            return changes_.push_back(
                edits
                    .transact("Add",
                              [&](transaction& t) {
                                  (void)t.lww_register(marker).set(1);
                                  (void)t.counter(prefix_ + "count").increment();
                              })
                    ->id());
        }
        if (what < 12) {
            const auto done = what == 8 ? edits.redo() : edits.undo();
            BOOST_REQUIRE(done || done.error().code == errc::locked);
            met_.reverted_steps += done && keeps_only(*done, kept_part::reason::reverted) ? 1 : 0;
            return;
        }
        what < 14 ? begin_revert(at) : edit_tree(at);
    }

    void begin_revert(sim::host& at) {
        revert_request request{.prefixes = {prefix_}};
        if (changes_.empty() || dice_.chance(0.5)) {
            request.to.at = moments_[dice_.below(moments_.size())];
        } else {
            request.change = to_string(changes_[dice_.below(changes_.size())]);
        }
        ++reverts_running_;
        revert(*at, request, [this](const result<revert_report>& done) {
            --reverts_running_;
            ++(done ? met_.reverts : met_.refusals);
        });
        if (dice_.chance(0.5)) world_.run_ms(200);
    }

    tree_view note_yields(sim::host& at) {
        const tree_view now = tree_at(at).view().value();
        for (const std::string& key : now.yielded()) {
            ++met_.yields;
            for (node_edit& one : edits_[key]) one.has_yielded = true;
        }
        return now;
    }

    void edit_tree(sim::host& at) {
        const tree_view now = note_yields(at);
        const std::string key = node(dice_.below(4));
        const std::string parent = dice_.chance(0.1)   ? "trash"
                                   : dice_.chance(0.2) ? ""
                                                       : node(dice_.below(4));
        if (parent_in(now, key) == parent) return;
        const auto done = at->transact([&](transaction& t) {
            return parent == "trash" ? tree_at(at).in(t).remove(key)
                                     : tree_at(at).in(t).move(key, below(parent));
        });
        if (!done) return; // a cycle, or a parent in the trash
        version_vector seen = now.records().applied();
        seen.advance(done->id().replica, done->id().counter);
        edits_[key].push_back({parent, done->id(), std::move(seen)});
    }

    static std::string parent_in(const tree_view& now, const std::string& key) {
        return std::ranges::count(now.trash(), key) > 0 ? "trash" : now.parent(key);
    }

    // A move that has seen all others of its node holds, unless it has closed a cycle.
    void check_moves() {
        const tree_view now = note_yields(world_.a);
        for (const auto& [key, all] : edits_) {
            if (all.empty() || all.back().has_yielded ||
                !std::ranges::all_of(
                    all, [&](const node_edit& one) { return all.back().seen.covers(one.at); }))
                continue;
            ++met_.moves_checked;
            BOOST_REQUIRE_EQUAL(parent_in(now, key), all.back().parent);
        }
    }

    colleagues& world_;
    random_generator dice_;
    tally& met_;
    std::string prefix_;
    std::vector<std::string> moments_;
    std::vector<dot> changes_;
    int reverts_running_ = 0;
    std::map<std::string, std::vector<node_edit>> edits_;
};

BOOST_AUTO_TEST_CASE(counters_equal_their_markers_and_no_move_is_beaten) {
    constexpr std::uint64_t histories = 2'000;
    constexpr std::uint64_t in_one_world = 10;
    shared_history::tally met;
    for (std::uint64_t first = 0; first < histories; first += in_one_world) {
        colleagues world;
        for (std::uint64_t seed = first; seed < first + in_one_world; ++seed) {
            BOOST_TEST_CONTEXT("seed " << seed) { shared_history(world, seed, met).play(); }
        }
    }
    for (const std::size_t count :
         {met.reverts, met.refusals, met.reverted_steps, met.yields, met.moves_checked})
        BOOST_TEST(count > 50U);
}

} // namespace
} // namespace weft::second_writer_tests
