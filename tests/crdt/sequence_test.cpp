#include "base/random.hpp"
#include "crdt/sequence/edits_again.hpp"
#include "crdt/sequence/sequence_store.hpp"
#include "crdt/sequence/text_difference.hpp"
#include "crdt/text.hpp"
#include "tests/laws.hpp"
#include "tests/plain_sequence.hpp"

#include <boost/test/unit_test.hpp>

#include <algorithm>
#include <array>

namespace weft {

template <>
struct lawful<text> {
    // A state as the delta: what it leads to.
    static result<text> delta(const text& state, dot fresh, std::uint32_t choice) {
        static const std::array<std::string, 4> words = {"a", "bc", "gr\xC3\xBC\xC3\x9F",
                                                         "x\xF0\x9F\x98\x80y"};
        text out = state;
        author_id by = author_of(fresh.replica);
        std::uint32_t rest = choice / 8;
        std::size_t at = rest % (out.size() + 1);
        switch (choice % 8) {
            case 0:
            case 1:
                if (out.size() > at) (void)out.erase(at, 1 + rest / 7 % (out.size() - at));
                break;
            case 2: (void)out.embed(by, at, value(static_cast<int>(rest % 9))); break;
            case 3:
                if (out.size() > at)
                    (void)out.format(by, at, 1 + rest / 7 % (out.size() - at), "bold",
                                     rest % 3 != 0);
                break;
            default: (void)out.insert(by, at, words[rest / 7 % words.size()]); break;
        }
        return out;
    }
    static void read(const text& state) {
        (void)state.str();
        (void)state.parts();
        state.items().check_invariants();
        RC_ASSERT(text::saved_str(state.encoded()).value() == state.str());
    }
};

namespace {

struct edit { // of one replica, as others are told of it
    bytes told;
    std::vector<plain_sequence::item> inserted;
    std::vector<item_id> deleted;
};

// Where everybody has been told how many edits of everybody else.
struct replica {
    text real;
    plain_sequence plain;
    std::vector<std::size_t> order; // the edits that are here

    void take(const std::vector<edit>& all, std::size_t which) {
        if (std::find(order.begin(), order.end(), which) != order.end()) return;
        BOOST_REQUIRE(real.take(all[which].told).has_value());
        for (const auto& each : all[which].inserted) plain.insert(each);
        for (item_id each : all[which].deleted) plain.all[plain.place_of(each)].deleted = true;
        order.push_back(which);
    }
};

void edit_somewhere(replica& at, std::size_t self, random_generator& random,
                    std::vector<edit>& all) {
    edit made;
    byte_writer told;
    std::size_t size = at.real.size();
    std::size_t place = random.below(size + 1);
    author_id by{self + 1};
    if (random.chance(0.3) && place < size) {
        std::size_t count = 1 + random.below(std::min<std::size_t>(4, size - place));
        for (const item_range& range :
             at.real.items().items_at(static_cast<std::uint32_t>(place),
                                      static_cast<std::uint32_t>(count), &extent::points)) {
            for (std::uint64_t clock = range.first; clock < range.end; ++clock)
                made.deleted.push_back({range.author, clock});
        }
        BOOST_REQUIRE(at.real.erase(place, count, &told).has_value());
    } else {
        static const std::array<std::string, 4> letters = {"a", "b", "\xC3\xA9", "\xE4\xBD\xA0"};
        auto gap = at.real.items().gap_at(static_cast<std::uint32_t>(place), &extent::points);
        std::string word;
        std::uint64_t clock = at.real.items().next_clock(by);
        for (std::uint64_t left = 1 + random.below(3); left > 0; --left, ++clock) {
            const std::string& letter = letters[random.below(letters.size())];
            word += letter;
            made.inserted.push_back({{by, clock}, gap.after, gap.before, letter});
            gap.after = {by, clock};
        }
        BOOST_REQUIRE(at.real.insert(by, place, word, &told).has_value());
    }
    made.told = told.take();
    for (const auto& each : made.inserted) at.plain.insert(each);
    for (item_id each : made.deleted) at.plain.all[at.plain.place_of(each)].deleted = true;
    at.order.push_back(all.size());
    all.push_back(std::move(made));
}

BOOST_AUTO_TEST_SUITE(sequence_test)

BOOST_AUTO_TEST_CASE(text_join_laws) { check_join_laws<text>(); }

BOOST_AUTO_TEST_CASE(it_does_what_the_plainest_sequence_does) {
    for (std::uint64_t seed = 1; seed <= 300; ++seed) {
        random_generator random(seed);
        std::vector<edit> all;
        std::array<replica, 3> replicas;
        for (std::uint64_t step = 20 + random.below(100); step > 0; --step) {
            std::size_t self = random.below(3);
            replica& mine = replicas[self];
            if (random.chance(0.7)) {
                edit_somewhere(mine, self, random, all);
            } else { // all that another has, in its order
                for (std::size_t which : std::vector<std::size_t>(replicas[random.below(3)].order))
                    mine.take(all, which);
            }
            BOOST_TEST(mine.real.str() == mine.plain.text(), "seed " << seed);
            mine.real.items().check_invariants();
        }
        for (replica& each : replicas) {
            for (const replica& other : replicas) {
                for (std::size_t which : std::vector<std::size_t>(other.order))
                    each.take(all, which);
            }
        }
        for (const replica& each : replicas) {
            BOOST_TEST(each.real.str() == replicas[0].plain.text(), "seed " << seed);
            BOOST_TEST((each.real == replicas[0].real));
        }
    }
}

// As a replica does with the operations of a transaction that fails.
BOOST_AUTO_TEST_CASE(what_is_taken_back_leaves_no_trace) {
    for (std::uint64_t seed = 1; seed <= 300; ++seed) {
        random_generator random(seed);
        sequence_store all;
        replica_id me{seed};
        std::uint64_t counter = 0;
        for (int transaction = 0; transaction < 20; ++transaction) {
            bool fails = random.chance(0.5);
            all.tidy();
            sequence_store before = all;
            std::vector<sequence_undo> undo;
            for (std::uint64_t left = 1 + random.below(6); left > 0; --left) {
                const sequence& items = all.items();
                std::uint32_t size = items.size().points;
                auto at = static_cast<std::uint32_t>(random.below(size + 1));
                shown_effect shown;
                if (random.chance(0.4) && at < size) {
                    auto count =
                        static_cast<std::uint32_t>(1 + random.below(std::min(size - at, 5U)));
                    all.erase(items.items_at(at, count, &extent::points), &undo.emplace_back(),
                              shown);
                } else {
                    sequence::gap gap = items.gap_at(at, &extent::points);
                    insertion fresh;
                    fresh.run.after = gap.after;
                    fresh.run.before = gap.before;
                    fresh.run.text = random.chance(0.5) ? "ab" : "\xF0\x9F\x98\x80z";
                    if (random.chance(0.3)) {
                        fresh.values = {value("bold"), value(true)};
                        fresh.run.values = fresh.values;
                        fresh.run.text = {};
                        fresh.run.kind = random.chance(0.5) ? item_kind::mark : item_kind::element;
                    }
                    all.insert({me, ++counter}, fresh, nothing_seen{}, &undo.emplace_back(), shown);
                }
                all.check_invariants();
            }
            if (!fails) continue;
            for (auto step = undo.rbegin(); step != undo.rend(); ++step) {
                all.take_back(std::move(*step));
                all.items().check_invariants();
            }
            all.check_invariants();
            BOOST_TEST((all == before), "seed " << seed);
        }
    }
}

BOOST_AUTO_TEST_CASE(rivals_stand_in_the_order_of_their_authors_and_are_not_mixed) {
    text one;
    text two;
    byte_writer first;
    byte_writer second;
    for (char c : std::string_view("left"))
        BOOST_TEST(one.insert(author_id{1}, one.size(), {&c, 1}, &first).has_value());
    for (char c : std::string_view("right"))
        BOOST_TEST(two.insert(author_id{2}, two.size(), {&c, 1}, &second).has_value());
    BOOST_TEST(one.take(second.view()).has_value());
    BOOST_TEST(two.take(first.view()).has_value());
    BOOST_TEST(one.str() == "leftright");
    BOOST_TEST(two.str() == "leftright");
}

BOOST_AUTO_TEST_CASE(an_edit_before_its_causes_is_refused_and_one_that_comes_again_is_not) {
    text writer;
    byte_writer first;
    byte_writer second;
    BOOST_TEST(writer.insert(author_id{1}, 0, "one", &first).has_value());
    BOOST_TEST(writer.insert(author_id{2}, 3, " two", &second).has_value());
    text reader;
    BOOST_TEST((reader.take(second.view()).error().code == errc::not_found));
    BOOST_TEST(reader.take(first.view()).has_value());
    BOOST_TEST(reader.take(second.view()).has_value());
    BOOST_TEST(reader.take(first.view()).has_value());
    BOOST_TEST(reader.str() == "one two");
    BOOST_TEST((reader.take(as_bytes("nonsense")).error().code == errc::bad_message));
}

BOOST_AUTO_TEST_CASE(positions_count_characters_or_utf16_units) {
    text t;
    author_id me{1};
    BOOST_TEST(t.insert(me, 0, "a\xF0\x9F\x98\x80z").has_value());
    BOOST_TEST(t.size() == 3);
    BOOST_TEST(t.size_utf16() == 4);
    BOOST_TEST(t.insert(me, 2, "|").has_value());
    BOOST_TEST(t.insert(me, utf16(3), "!").has_value());
    BOOST_TEST(t.str() == "a\xF0\x9F\x98\x80!|z");
    BOOST_TEST(t.erase(utf16(1), 2).has_value());
    BOOST_TEST(t.str() == "a!|z");
    BOOST_TEST(t.insert(me, 5, "x").error().detail == "position 5 is past the end, which is at 4");
    BOOST_TEST((t.erase(3, 2).error().code == errc::invalid_argument));
    BOOST_TEST((t.insert(me, 0, "\xFF").error().code == errc::invalid_argument));
}

BOOST_AUTO_TEST_CASE(an_anchor_stays_beside_its_character) {
    text t;
    author_id me{1};
    BOOST_TEST(t.insert(me, 0, "hello world").has_value());
    text_anchor behind = *t.anchor(5);
    text_anchor in_front = *t.anchor(6, false);
    text_anchor end = *t.anchor(11, false);
    BOOST_TEST(t.insert(me, 0, ">> ").has_value());
    BOOST_TEST(t.insert(me, 8, ",").has_value());
    BOOST_TEST(t.index(behind) == 8);
    BOOST_TEST(t.index(in_front) == 10);
    BOOST_TEST(t.index(end) == t.size());
    BOOST_TEST(t.erase(4, 6).has_value());
    BOOST_TEST(t.str() == ">> hworld");
    BOOST_TEST(t.index(behind) == 4);
}

BOOST_AUTO_TEST_CASE(an_anchor_whose_character_has_not_come_is_at_the_end) {
    author_id me{1};
    sequence all;
    item_run behind;
    behind.first = {me, 0};
    behind.text = "behind";
    all.insert(behind);
    item_run front;
    front.first = {me, 6};
    front.before = {me, 0};
    front.text = "front ";
    all.insert(front);
    BOOST_TEST(all.text() == "front behind");
    BOOST_TEST(index_of(all, {{me, 2}, false}) == 8);

    byte_writer part;
    BOOST_REQUIRE(all.encode_part(part, {}, 1).has_value());
    sequence first_part;
    byte_reader in(part.view());
    first_part.append_from(in);
    BOOST_TEST(first_part.text() == "front ");
    BOOST_TEST(index_of(first_part, {{me, 2}, false}) == 6); // items 0 to 5 are a hole
    BOOST_TEST(index_of(first_part, {{me, 20}, true}) == 6);
    BOOST_TEST(index_of(first_part, {{author_id{2}, 0}, true}) == 6);
}

BOOST_AUTO_TEST_CASE(an_assignment_writes_the_difference_only) {
    text mine;
    byte_writer told;
    author_id me{1};
    BOOST_TEST(mine.insert(me, 0, "The quick brown fox jumps", &told).has_value());
    text theirs;
    BOOST_TEST(theirs.take(told.view()).has_value());
    told.clear();
    BOOST_TEST(mine.assign(me, "The quick red fox jumped", &told).has_value());
    BOOST_TEST(theirs.insert(author_id{2}, 9, "est").has_value());
    BOOST_TEST(theirs.take(told.view()).has_value());
    BOOST_TEST(theirs.str() == "The quickest red fox jumped");
    for (const char* wanted :
         {"", "\xC3\xA4\xC3\xB6\xC3\xBC", "\xC3\xA5\xC3\xB6\xE2\x82\xAC", "x", "The end"}) {
        BOOST_TEST(mine.assign(me, wanted).has_value());
        BOOST_TEST(mine.str() == wanted);
    }
}

BOOST_AUTO_TEST_CASE(formatting_covers_what_is_typed_at_its_end) {
    text t;
    author_id me{1};
    BOOST_TEST(t.insert(me, 0, "a bold word").has_value());
    BOOST_TEST(t.format(me, 2, 4, "bold", true).has_value());
    BOOST_TEST(t.insert(me, 6, "er").has_value());
    BOOST_TEST(t.insert(me, 2, "very ").has_value());
    std::vector<text_part> wanted = {{"a very ", value::absent(), {}},
                                     {"bolder", value::absent(), {{"bold", true}}},
                                     {" word", value::absent(), {}}};
    BOOST_TEST((t.parts() == wanted));
    BOOST_TEST(t.format(me, 0, t.size(), "bold", value()).has_value());
    BOOST_TEST(t.parts().size() == 1);
    BOOST_TEST(t.embed(me, 1, value::of_json(R"({"image":"cat.png"})").value()).has_value());
    BOOST_TEST(t.str() == "a\xEF\xBF\xBC very bolder word");
    BOOST_TEST(t.assign(me, "a\xEF\xBF\xBC word").has_value());
    BOOST_TEST(t.parts()[1].embedded.as_json().value_or("") == R"({"image":"cat.png"})");
}

result<void> edit_by_chance(sequence_target& to, random_generator& random) {
    std::uint64_t size = to.items().size().points;
    std::uint64_t at = random.below(size + 1);
    std::uint64_t count = random.below(size - at + 1);
    value content =
        random.chance(0.3) ? value() : value(static_cast<std::int64_t>(random.below(2)));
    switch (random.below(5)) {
        case 0: return erase_items(to, at, count);
        case 1: return format_text(to, at, count, random.chance(0.5) ? "bold" : "size", content);
        case 2: return insert_elements(to, at, {&content, 1});
        default:
            return insert_text(to, at, "a\xF0\x9F\x98\x80" + std::to_string(random.below(1'000)));
    }
}

BOOST_AUTO_TEST_CASE(undo_and_redo_give_each_earlier_text_with_its_formatting) {
    for (std::uint64_t seed = 1; seed <= 200; ++seed) {
        random_generator random(seed);
        text t;
        edit_history history;
        std::vector<std::vector<text_part>> model{{}};
        std::size_t now = 0;
        for (int step = 0; step < 60; ++step) {
            if (random.chance(0.35)) {
                now -= t.undo(author_id{1}, history).value() ? 1U : 0U;
            } else if (random.chance(0.3)) {
                now += t.redo(author_id{1}, history).value() ? 1U : 0U;
            } else {
                byte_writer edits;
                BOOST_REQUIRE(t.edit(
                    author_id{1}, history,
                    [&](sequence_target& to) { return edit_by_chance(to, random); }, &edits));
                if (edits.size() == 0) continue;
                model.resize(++now);
                model.push_back(t.parts());
            }
            BOOST_REQUIRE_MESSAGE(t.parts() == model.at(now), "seed " << seed << ", step " << step);
        }
    }
}

BOOST_AUTO_TEST_CASE(an_author_who_edits_an_older_save_is_reported) {
    const author_id me{1};
    text theirs;
    BOOST_REQUIRE(theirs.insert(me, 0, "Hello"));
    bytes saved = theirs.encoded();
    BOOST_REQUIRE(theirs.insert(me, 5, " world"));
    for (auto [at, what] : {std::pair{0U, "Oh, my: "}, {0U, " world"}, {5U, " there"}, {5U, "!"}}) {
        text mine = text::decoded(saved).value();
        byte_writer edits;
        BOOST_REQUIRE(mine.insert(me, at, what, &edits));
        for (const auto& done :
             {theirs.take(edits.view()), theirs.try_join(mine), mine.try_join(theirs)})
            BOOST_TEST((!done && done.error().code == errc::dot_reused));
        BOOST_TEST(theirs.str() == "Hello world");
    }
}

BOOST_AUTO_TEST_CASE(copies_of_one_author_are_reported_or_become_equal) {
    const author_id me{1};
    const std::array<std::string_view, 4> letters{"a", "ab", "\xC3\xA9", "\xF0\x9F\x98\x80"};
    for (std::uint64_t seed = 1; seed <= 5'000; ++seed) {
        random_generator random(seed);
        std::array<text, 2> copies;
        for (text& one : copies) {
            for (std::uint64_t left = 1 + random.below(3); left > 0; --left) {
                BOOST_REQUIRE(one.size() > 0 && random.chance(0.4)
                                  ? one.erase(random.below(one.size()), 1)
                                  : one.insert(me, random.below(one.size() + 1),
                                               letters[random.below(letters.size())]));
            }
        }
        auto [mine, theirs] = copies;
        bool is_reported = !mine.try_join(copies[1]) || !theirs.try_join(copies[0]);
        BOOST_REQUIRE_MESSAGE(is_reported || mine.str() == theirs.str(), "seed " << seed);
    }
}

BOOST_AUTO_TEST_CASE(an_author_that_no_save_can_hold_is_refused) {
    text t;
    BOOST_TEST(!t.insert(author_id{author_id_max + 1}, 0, "a"));
    BOOST_REQUIRE(t.insert(author_id{author_id_max}, 0, "b"));
    BOOST_TEST(text::decoded(t.encoded()).value().str() == "b");
}

BOOST_AUTO_TEST_CASE(repeated_edits_and_older_saves_are_no_reuse_of_an_author) {
    for (std::uint64_t seed = 1; seed <= 100; ++seed) {
        random_generator random(seed);
        std::array<text, 2> copies;
        std::vector<text> saves;
        byte_writer edits;
        for (int step = 0; step < 30; ++step) {
            std::size_t who = random.below(2);
            edit_history unused;
            BOOST_REQUIRE(copies[who].edit(
                author_id{who}, unused,
                [&](sequence_target& to) { return edit_by_chance(to, random); }, &edits));
            saves.push_back(text::decoded(copies[who].encoded()).value());
            BOOST_REQUIRE(copies[who].try_join(saves[random.below(saves.size())]));
        }
        BOOST_REQUIRE(copies[0].try_join(copies[1]));
        for (text& one : saves) {
            BOOST_REQUIRE(one.take(edits.view()));
            BOOST_REQUIRE(one.parts() == copies[0].parts());
        }
    }
}

BOOST_AUTO_TEST_CASE(undoing_takes_back_ones_own_edits_only) {
    text t;
    author_id me{1};
    author_id other{2};
    edit_history mine;
    auto type = [&](text_index at, std::string_view what) {
        return t.edit(me, mine, [&](sequence_target& to) { return insert_text(to, at, what); })
            .has_value();
    };
    BOOST_TEST(type(0, "one two three"));
    BOOST_TEST(
        t.edit(me, mine, [](sequence_target& to) { return erase_items(to, 4, 4); }).has_value());
    BOOST_TEST(t.insert(other, 0, "> ").has_value());
    BOOST_TEST(t.insert(other, 6, "2 ").has_value());
    BOOST_TEST(t.str() == "> one 2 three");
    BOOST_TEST(*t.undo(me, mine));
    BOOST_TEST((t.str() == "> one 2 two three" || t.str() == "> one two 2 three"));
    std::string undone = t.str();
    BOOST_TEST(*t.undo(me, mine));
    BOOST_TEST(t.str() == "> 2 ");
    BOOST_TEST(!*t.undo(me, mine));
    BOOST_TEST(*t.redo(me, mine));
    BOOST_TEST(t.str() == undone);
    BOOST_TEST(*t.redo(me, mine));
    BOOST_TEST(t.str() == "> one 2 three");
    BOOST_TEST(!*t.redo(me, mine));
    mine.begin_group();
    BOOST_TEST(type(0, "a"));
    BOOST_TEST(type(1, "b"));
    mine.end_group();
    BOOST_TEST(type(2, "c"));
    BOOST_TEST(*t.undo(me, mine));
    BOOST_TEST(*t.undo(me, mine));
    BOOST_TEST(t.str() == "> one 2 three");
}

BOOST_AUTO_TEST_CASE(an_undone_deletion_brings_back_what_was_embedded_and_what_is_long) {
    text t;
    text other;
    author_id me{1};
    edit_history mine;
    byte_writer told;
    auto erase_all = [](sequence_target& to) {
        return erase_items(to, 0, to.items().size().points);
    };
    BOOST_TEST(t.insert(me, 0, "ab", &told).has_value());
    BOOST_TEST(t.embed(me, 2, 7, &told).has_value());
    BOOST_TEST(t.insert(me, 3, "cd" + std::string(3'000'000, 'x'), &told).has_value());
    text before = t;
    BOOST_TEST(t.edit(me, mine, erase_all, &told).has_value());
    BOOST_TEST(t.size() == 0U);
    BOOST_TEST(*t.undo(me, mine, &told));
    BOOST_TEST((t.parts() == before.parts()));
    BOOST_TEST(other.take(told.view()).has_value());
    BOOST_TEST((other == t));
    // An undo ends a group.
    mine = {};
    mine.begin_group();
    BOOST_TEST(t.edit(me, mine, erase_all).has_value());
    BOOST_TEST(*t.undo(me, mine));
    BOOST_TEST(t.edit(me, mine, erase_all).has_value());
    BOOST_TEST(*t.undo(me, mine));
    BOOST_TEST((t.parts() == before.parts()));
}

BOOST_AUTO_TEST_CASE(half_a_character_and_a_length_without_end_are_refused) {
    text t;
    author_id me{1};
    BOOST_TEST(t.insert(me, 0, "hello\xF0\x9F\x98\x80").has_value());
    BOOST_TEST((t.insert(me, utf16(6), "X").error().code == errc::invalid_argument));
    BOOST_TEST((t.erase(utf16(6), 1).error().code == errc::invalid_argument));
    BOOST_TEST((t.erase(3, UINT64_MAX).error().code == errc::invalid_argument));
    BOOST_TEST((t.format(me, 3, UINT64_MAX, "bold", true).error().code == errc::invalid_argument));
    BOOST_TEST(t.insert(me, utf16(7), "!").has_value());
    BOOST_TEST(t.str() == "hello\xF0\x9F\x98\x80!");
}

BOOST_AUTO_TEST_CASE(texts_that_differ_in_much_keep_what_is_equal_between) {
    random_generator random(6);
    auto some = [&](std::size_t size) {
        std::string out;
        while (out.size() < size)
            out += random.chance(0.2) ? " "
                                      : std::string(1, static_cast<char>('a' + random.below(26)));
        return out;
    };
    std::string kept;
    for (int line = 0; line < 40; ++line) kept += some(50) + "\n";
    std::string before = some(900) + "\n" + kept + some(900);
    std::string after = some(900) + "\n" + kept + some(900);
    std::size_t first = before.find('\n') + 1;
    std::string rebuilt;
    std::size_t at = 0;
    for (const replacement& each : text_difference(before, after)) {
        BOOST_TEST((each.end <= first || each.first >= first + kept.size()));
        rebuilt += before.substr(at, each.first - at) +
                   after.substr(each.new_first, each.new_end - each.new_first);
        at = each.end;
    }
    BOOST_TEST((rebuilt + before.substr(at) == after));
}

// What the old author writes is in small letters, what the new one writes meanwhile in capitals.
BOOST_AUTO_TEST_CASE(edits_are_made_again_beside_what_the_new_author_writes) {
    author_id others{1};
    author_id old{2};
    author_id fresh{3};
    random_generator random(11);
    auto letters = [&](char first) {
        return std::string(1 + random.below(3),
                           static_cast<char>(first + static_cast<char>(random.below(26))));
    };
    auto write = [&](sequence& to, author_id by, char first) {
        std::string text = letters(first);
        sequence::gap where = to.gap_at(
            static_cast<std::uint32_t>(random.below(to.size().points + 1)), &extent::points);
        item_run run{{by, to.next_clock(by)}, where.after, where.before};
        run.text = text;
        byte_writer edit;
        encode_insertion(edit, run, goes_on(to, run));
        to.insert(run);
        return edit.take();
    };
    for (int round = 0; round < 200; ++round) {
        sequence here;
        sequence there;
        for (int i = 0; i < 5; ++i) (void)write(here, others, 'a');
        (void)write(here, old, 'a');
        there.join(here);
        edits_again again;
        again.set(old, {here.next_clock(old)});
        for (int i = 0; i < 20; ++i) {
            if (random.chance(0.4)) (void)write(there, fresh, 'A');
            std::optional<bytes> made;
            if (here.size().points > 0 && random.chance(0.3)) {
                std::vector<item_range> gone =
                    here.items_at(static_cast<std::uint32_t>(random.below(here.size().points)), 1,
                                  &extent::points);
                byte_writer edit;
                encode_ranges(edit, gone, old);
                here.erase(gone[0]);
                made = again.erase(edit.view(), old, there, fresh);
                BOOST_REQUIRE(made.has_value());
                byte_reader in(*made);
                for (const item_range& each : decode_ranges(in, fresh)) there.erase(each);
            } else {
                item_id first{old, here.next_clock(old)};
                bytes edit = write(here, old, 'a');
                byte_reader old_edit(edit);
                made = again.insert(decode_insertion(old_edit, old), first, there, fresh);
                BOOST_REQUIRE(made.has_value());
                byte_reader in(*made);
                insertion what = decode_insertion(in, fresh);
                there.insert(placed(what, there, fresh));
            }
        }
        std::string small = there.text();
        std::erase_if(small, [](char c) { return c < 'a'; });
        BOOST_REQUIRE_EQUAL(small, here.text());
    }
}

BOOST_AUTO_TEST_CASE(a_list_that_differs_in_much_keeps_what_is_equal_at_its_ends) {
    std::vector<value> before;
    for (int i = 0; i < 3'000; ++i) before.push_back(i);
    std::vector<value> after = before;
    for (std::size_t i = 1'000; i < 1'600; ++i) after[i] = "other";
    std::vector<replacement> wanted = {{1'000, 1'600, 1'000, 1'600}};
    BOOST_TEST((element_difference(before, after) == wanted));
}

BOOST_AUTO_TEST_CASE(the_content_of_what_was_deleted_leaves_the_memory) {
    text t;
    author_id me{1};
    BOOST_TEST(t.insert(me, 0, std::string(1'000'000, 'x')).has_value());
    BOOST_TEST(t.insert(me, 500'000, "kept").has_value());
    BOOST_TEST(t.erase(0, 500'000).has_value());
    BOOST_TEST(t.erase(4, 500'000).has_value());
    BOOST_TEST(t.str() == "kept");
    BOOST_TEST(t.items().memory_bytes() < 20'000);
    t.items().check_invariants();
}

BOOST_AUTO_TEST_CASE(what_was_deleted_from_a_list_can_be_cut_after_its_content_is_gone) {
    list mine;
    author_id me{1};
    for (int i = 0; i < 8; ++i) BOOST_TEST(mine.insert(me, mine.size(), i).has_value());
    BOOST_TEST(mine.erase(0, 8).has_value());
    list theirs = list::decoded(mine.encoded()).value(); // has the ids alone
    byte_writer told;
    list old;
    for (int i = 0; i < 8; ++i) BOOST_TEST(old.insert(me, old.size(), i).has_value());
    BOOST_TEST(old.insert(author_id{2}, 4, "between", &told).has_value());
    BOOST_TEST(theirs.take(told.view()).has_value());
    theirs.items().check_invariants();
    BOOST_TEST((theirs.elements() == std::vector<value>{"between"}));
}

BOOST_AUTO_TEST_CASE(a_list_holds_values_of_every_kind) {
    list mine;
    list theirs;
    byte_writer told;
    author_id me{1};
    BOOST_TEST(mine.insert(me, 0, 1, &told).has_value());
    BOOST_TEST(mine.insert(me, 1, "two", &told).has_value());
    BOOST_TEST(mine.insert(me, 1, value::of_json("[3]").value(), &told).has_value());
    BOOST_TEST(mine.erase(0, 1, &told).has_value());
    BOOST_TEST(theirs.take(told.view()).has_value());
    BOOST_TEST((theirs.elements() == std::vector<value>{value::of_json("[3]").value(), "two"}));
    BOOST_TEST((theirs.at(1) == value("two")));
    BOOST_TEST((theirs.at(2) == std::nullopt));
    BOOST_TEST((list::decoded(mine.encoded()).value() == theirs));
}

BOOST_AUTO_TEST_SUITE_END()

} // namespace
} // namespace weft
