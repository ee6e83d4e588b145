// Random edits of one tree by members that are often apart.
#include "tests/replica/trees/tree_mirror.hpp"
#include "tests/seed_range.hpp"
#include "tests/sim/story.hpp"

#include <boost/test/unit_test.hpp>

#include <deque>
#include <map>
#include <string>
#include <vector>

namespace weft::tree_tests {
namespace {

const tests::seed_range tree_seeds(2'000);
constexpr std::uint64_t seeds_per_world = 50;

// What the seeds have met, so that the test knows that they have.
struct tree_tally {
    std::size_t yielded = 0;
    std::size_t orphans = 0;
    std::size_t rollbacks = 0;
    std::size_t transfers = 0;
    std::size_t changes = 0;
};

std::map<std::string, std::string> parents_in(const tree_view& now) {
    std::map<std::string, std::string> out;
    for (const auto& roots : {now.roots(), now.trash(), now.orphans()}) {
        for (const tree_row& row : subtrees(now, roots))
            BOOST_REQUIRE(out.emplace(row.key, now.parent(row.key)).second);
    }
    BOOST_REQUIRE(out.size() == now.size());
    return out;
}

class random_editor {
public:
    random_editor(sim::host& at, const std::string& prefix, random_generator& dice)
        : at_(at), prefix_(prefix), dice_(dice), scene_(at->tree<part>(prefix)),
          edits_(at->area("")), trash_feed_(scene_.feed(true)),
          hold_(scene_.on_change([this](const tree_change& one) { widget_.apply(one); }).value()) {}

    void edit(tree_tally& tally) {
        const std::uint64_t what = dice_.below(20);
        if (what == 0) return write_as_a_tool();
        if (what == 1) return (void)edits_.undo().value();
        if (what == 2) return (void)edits_.redo().value();
        const tree_view earlier = scene_.view().value();
        const bool aborts = dice_.chance(0.15);
        auto change = [&](transaction& t) {
            for (std::uint64_t left = 1 + dice_.below(2); left > 0 && !t.failure(); --left)
                edit_in(t);
            if (aborts) t.abort("a rollback");
        };
        if (what < 10 ? edits_.transact("edit", change) : at_->transact(change)) return;
        ++tally.rollbacks;
        BOOST_REQUIRE(scene_.view()->has_same_outline(earlier));
    }

    tree_view check(tree_tally& tally) {
        const tree_view now = scene_.view().value();
        now.check_invariants();
        BOOST_REQUIRE(now.has_same_outline(tree_view::of(now.records(), prefix_).value()));
        BOOST_REQUIRE(parents_in(now).size() == scene_.records().count().value());
        const std::vector<tree_change> changes = trash_feed_.take().value();
        for (const tree_change& one : changes) trash_.apply(one);
        BOOST_REQUIRE(trash_.shows(now, now.trash()));
        tally.yielded += now.yielded().size();
        tally.orphans += now.orphans().size();
        return now;
    }
    [[nodiscard]] const tree_mirror& widget() const { return widget_; }

private:
    std::string any_key() { return prefix_ + std::to_string(dice_.below(8)); }

    void write_as_a_tool() {
        const std::string key = any_key();
        const std::vector<value> places{
            7, "[0]", "[\"" + key.substr(prefix_.size()) + "\",\"0\",1125899906842624]",
            "[\"" + std::to_string(dice_.below(9)) + "\",\"0\",1]"};
        dice_.chance(0.2)
            ? (void)at_->map(key).remove()
            : (void)at_->remove_wins_map(key).put({{"_place", places[dice_.below(places.size())]}});
    }

    void edit_in(transaction& t) {
        const tree_handle<part> scene = scene_.in(t);
        const tree_view now = scene.view().value();
        const std::string key = any_key();
        std::string parent = any_key();
        if (!now.contains(parent) || now.part_of(parent) == tree_part::trash) parent.clear();
        const std::size_t index =
            dice_.below(now.child_count(parent) + (now.contains(key) && now.parent(key) == parent &&
                                                           now.part_of(key) != tree_part::trash
                                                       ? 0
                                                       : 1));
        const std::uint64_t what = now.contains(key) ? dice_.below(10) : 9;
        if (what == 0) return (void)t.remove_wins_map(key).put("weight", dice_.below(100));
        if (now.part_of(key) == tree_part::trash && what < 7)
            return what < 3 ? (void)scene.purge(key) : (void)scene.restore(key);
        if (what == 1) return (void)scene.remove(key);
        if (!(now.contains(key) ? scene.move(key, below(parent, index))
                                : scene.insert(key, {key}, below(parent, index))))
            return;
        // The node is where it was sent, and no other node has changed its parent.
        const tree_view next = scene.view().value();
        auto expected = parents_in(now);
        expected[key] = parent;
        BOOST_REQUIRE(next.children(parent).at(index) == key && parents_in(next) == expected &&
                      next.yielded().empty());
    }

    sim::host& at_;
    std::string prefix_;
    random_generator& dice_;
    tree_handle<part> scene_;
    undo_stack edits_;
    tree_mirror widget_;
    tree_mirror trash_;
    tree_feed trash_feed_;
    scoped_subscription hold_;
};

// Writes and drops so much of the log that the others must take this member's state.
void outrun_the_log(sim::story& world, sim::host& apart) {
    world.isolate(apart);
    for (int left = 6; left > 0; --left) {
        std::string noise(3'000, ' ');
        for (char& one : noise) one = static_cast<char>('0' + world.random().below(75));
        apart->lww_register<std::string>("noise").set(noise).value();
        world.run_ms(200);
    }
}

void edit_together(sim::story& world, std::uint64_t seed, tree_tally& tally) {
    random_generator dice(seed);
    std::deque<random_editor> editors;
    for (const auto& one : world.all())
        editors.emplace_back(*one, "t" + std::to_string(seed) + ":", dice);
    for (int step = 0; step < 60; ++step) {
        const std::size_t who = dice.below(editors.size());
        if (step == 40 && seed % 4 == 0) outrun_the_log(world, *world.all()[who]);
        if (dice.chance(0.1)) world.isolate(*world.all()[who]);
        if (dice.chance(0.1)) world.heal();
        if (dice.chance(0.3)) world.run_ms(dice.between(1, 30));
        editors[who].edit(tally);
        if (dice.chance(0.4)) (void)editors[who].check(tally);
    }
    world.heal();
    world.expect_equal(120'000);
    world.run_ms(50);
    const tree_view first = editors[0].check(tally);
    for (random_editor& one : editors) {
        BOOST_REQUIRE(one.check(tally).has_same_outline(first));
        BOOST_REQUIRE(one.widget().shows(first, first.roots()));
        tally.changes += one.widget().changes;
    }
}

// One person, whose model is the list of the trees that the steps have left.
void walk_back_and_forth(sim::host& at, std::uint64_t seed) {
    random_generator dice(seed);
    const std::string prefix = "t" + std::to_string(seed) + ":";
    const auto scene = at->tree<part>(prefix);
    undo_stack edits(at->area(""));
    auto state = [&] { return drawn(scene.view()->rows()); };
    std::vector<std::string> states{state()};
    for (int step = 0; step < 25; ++step) {
        const std::string label = std::to_string(step);
        {
            const undo_group all = edits.group(label);
            for (std::uint64_t left = 1 + dice.below(3); left > 0; --left) {
                const std::string key = prefix + std::to_string(dice.below(8));
                const std::string other = prefix + std::to_string(dice.below(8));
                const tree_target to =
                    std::array{at_top(dice.below(3)), below(other), before(other)}[dice.below(3)];
                (void)edits.transact(label,
                                     [&, what = dice.below(8)](transaction& t) -> result<void> {
                                         if (!scene.view()->contains(key))
                                             return scene.in(t).insert(key, {key}, to);
                                         if (what == 0) return scene.in(t).remove(key);
                                         if (what == 1) return scene.in(t).restore(key);
                                         if (what == 2)
                                             return t.remove_wins_map(key).put("weight", step + 1);
                                         return scene.in(t).move(key, to);
                                     });
            }
        }
        if (edits.undo_label() == label) states.push_back(state());
        BOOST_REQUIRE(states.back() == state());
    }
    for (std::size_t index = states.size() - 1; index > 0; --index) {
        BOOST_REQUIRE(edits.undo().value().kept.empty());
        BOOST_REQUIRE_MESSAGE(state() == states[index - 1],
                              state() + " is not " + states[index - 1]);
    }
    while (edits.redo_label()) BOOST_REQUIRE(edits.redo().value().kept.empty());
    BOOST_REQUIRE(state() == states.back());
    edits.check_invariants();
}

} // namespace

BOOST_AUTO_TEST_SUITE(tree_model)

BOOST_AUTO_TEST_CASE(members_with_wrong_clocks_transfers_and_rollbacks_show_one_tree) {
    tree_tally tally;
    for (std::uint64_t seed = tree_seeds.first; seed < tree_seeds.end;) {
        sim::story world;
        sim::open_forgetful(world, "a", {"b", "c"});
        sim::open_forgetful(world, "b", {"a", "c"}).set_skew_ms(-900'000);
        sim::open_forgetful(world, "c", {"a", "b"}).set_skew_ms(seed % 100 == 0 ? 900'000 : 20'000);
        world.run_ms(3'000);
        for (const std::uint64_t end = seed + seeds_per_world; seed < end; ++seed) {
            BOOST_TEST_INFO_SCOPE("seed " << seed);
            edit_together(world, seed, tally);
        }
        for (const auto& one : world.all())
            tally.transfers += static_cast<std::size_t>(std::ranges::count_if(
                one->events(), [](const log_event& e) { return e.what == "transfer.done"; }));
    }
    BOOST_TEST_MESSAGE(tally.yielded << " yielded, " << tally.orphans << " orphans, "
                                     << tally.rollbacks << " rollbacks, " << tally.transfers
                                     << " transfers, " << tally.changes << " changes");
    BOOST_TEST(std::min({tally.yielded, tally.orphans, tally.rollbacks, tally.changes}) >
               tree_seeds.size);
    BOOST_TEST(tally.transfers > tree_seeds.size / 8);
}

BOOST_AUTO_TEST_CASE(one_person_walks_through_exactly_the_earlier_trees) {
    for (std::uint64_t seed = tree_seeds.first; seed < tree_seeds.end;) {
        sim::story world;
        sim::host& alone = world.open("a", {});
        for (const std::uint64_t end = seed + seeds_per_world; seed < end;
             ++seed, world.run_ms(10)) {
            BOOST_TEST_INFO_SCOPE("seed " << seed);
            walk_back_and_forth(alone, seed);
        }
    }
}

BOOST_AUTO_TEST_SUITE_END()

} // namespace weft::tree_tests
