#pragma once
#include "tests/replica/trees/tree_mirror.hpp"
#include "tests/sim/story.hpp"

#include <deque>
#include <sstream>
#include <string>

namespace weft::tree_tests {

// Three members with the tree "P(A(c) B) Q". Changes travel only in `sync`.
struct scene_story : sim::story {
    struct person {
        explicit person(sim::host& at)
            : host(at), scene(at->tree<part>("n:")), edits(at->area("")) {}

        sim::host& host;
        tree_handle<part> scene;
        undo_stack edits;
    };

    scene_story() {
        people.emplace_back(open("1", {"2", "3"}));
        people.emplace_back(open("2", {"1", "3"}));
        people.emplace_back(open("3", {"1", "2"}));
        run_ms(2'000);
        play("1:P>^ 1:Q>^ 1:A>P 1:B>P 1:c>A");
        one().edits.clear();
    }

    person& one() { return people[0]; }
    person& two() { return people[1]; }
    [[nodiscard]] std::string shown(std::size_t who = 0) const {
        return drawn(people[who].scene.view().value());
    }

    void sync() {
        heal();
        run_ms(100);
        expect_equal();
        BOOST_TEST(shown(1) == shown());
        BOOST_TEST(shown(2) == shown());
        for (const person& each : people) isolate(each.host);
    }

    // "1:A>B" is member 1 moving or inserting A below B, as one step. "^" is the top, and "-" the trash.
    // "1:A+" restores, "1:A!" purges, "1:A=" edits the record, "1:u" is an undo, and "1:r" a redo. "|" is a
    // sync, as is the end. Each word is later than the one before it. Gives the tree.
    std::string play(const std::string& script) {
        std::istringstream words(script + " |");
        for (std::string word; words >> word; run_ms(10))
            word == "|" ? sync()
                        : act(people.at(static_cast<std::size_t>(word[0] - '1')), word.substr(2));
        return shown();
    }

    std::deque<person> people;
    std::vector<kept_part> kept; // by the last undo or redo

private:
    void act(person& who, const std::string& what) {
        if (what.size() == 1) {
            kept = (what == "u" ? who.edits.undo() : who.edits.redo()).value().kept;
            return;
        }
        const std::string key = "n:" + what.substr(0, 1);
        if (what[1] == '!') return (void)who.scene.purge(key).value();
        auto change = [&](transaction& t) -> result<void> {
            const tree_handle<part> scene = who.scene.in(t);
            if (what[1] == '+') return scene.restore(key);
            if (what[1] == '=') return t.remove_wins_map(key).put("weight", 7);
            if (what[2] == '-') return scene.remove(key);
            const tree_target to = what[2] == '^' ? at_top() : below("n:" + what.substr(2));
            return scene.view().value().contains(key) ? scene.move(key, to)
                                                      : scene.insert(key, {key}, to);
        };
        const auto done = who.edits.transact(what, change);
        BOOST_REQUIRE_MESSAGE(done.has_value(),
                              (done ? "" : what + ": " + to_string(done.error())));
    }
};

inline std::string after_script(const std::string& script) { return scene_story().play(script); }

} // namespace weft::tree_tests
