#include "base/random.hpp"
#include "crdt/sequence/format_change.hpp"
#include "crdt/text.hpp"

#include <boost/test/unit_test.hpp>

#include <string>

namespace weft::format_tests {
namespace {

constexpr std::size_t letters = 31; // no format reaches the last one
constexpr author_id me{1};
constexpr author_id other{2};

// A digit for each letter: the value of its attribute, or 0.
std::string weights_in(const text& of) {
    std::string out;
    for (const text_part& one : of.parts()) {
        const auto found = one.attributes.find("weight");
        out.append(
            one.text.size(),
            static_cast<char>(
                '0' + (found == one.attributes.end() ? 0 : found->second.as_int().value_or(9))));
    }
    return out;
}

// As an area below format level 8 writes it. paired_marks_test.cpp has the pairs.
struct any_format {
    any_format(random_generator& dice, std::int64_t of)
        : first(dice.below(letters - 2)), count(1 + dice.below(letters - 1 - first)), weight(of) {}
    result<void> operator()(sequence_target& to) const {
        return write_single_marks(to, static_cast<std::uint32_t>(first),
                                  static_cast<std::uint32_t>(first + count), "weight",
                                  weight == 0 ? value() : value(weight));
    }

    std::uint64_t first;
    std::uint64_t count;
    std::int64_t weight;
};

text formatted_letters(random_generator& dice) {
    text out;
    edit_history unused;
    out.insert(author_id{3}, 0, std::string(letters, 'x')).value();
    out.edit(author_id{3}, unused, any_format(dice, 1)).value();
    return out;
}

} // namespace

BOOST_AUTO_TEST_SUITE(formats_of_texts)

BOOST_AUTO_TEST_CASE(of_two_concurrent_formats_none_runs_to_the_end) {
    random_generator dice(1);
    for (int pair = 0; pair < 2'000; ++pair) {
        text mine = formatted_letters(dice);
        text theirs = mine;
        edit_history my_edits;
        edit_history their_edits;
        mine.edit(me, my_edits, any_format(dice, dice.between(0, 1))).value();
        theirs.edit(other, their_edits, any_format(dice, dice.between(0, 1))).value();
        mine.join(theirs);
        BOOST_REQUIRE_MESSAGE(weights_in(mine).back() == '0',
                              "pair " << pair << ": " << weights_in(mine));
    }
}

BOOST_AUTO_TEST_CASE(no_format_runs_to_the_end_beside_a_concurrent_undo_or_redo) {
    random_generator dice(3);
    for (int pair = 0; pair < 2'000; ++pair) {
        text mine = formatted_letters(dice);
        edit_history my_edits;
        edit_history their_edits;
        mine.edit(me, my_edits, any_format(dice, dice.between(0, 2))).value();
        const bool is_redo = dice.chance(0.3);
        if (is_redo) mine.undo(me, my_edits).value();
        text theirs = mine;
        (is_redo ? mine.redo(me, my_edits) : mine.undo(me, my_edits)).value();
        theirs.edit(other, their_edits, any_format(dice, dice.between(0, 2))).value();
        mine.join(theirs);
        BOOST_REQUIRE_MESSAGE(weights_in(mine).back() == '0',
                              "pair " << pair << ": " << weights_in(mine));
    }
}

BOOST_AUTO_TEST_CASE(an_undo_changes_exactly_the_letters_that_still_have_its_value) {
    random_generator dice(2);
    for (int round = 0; round < 2'000; ++round) {
        text shared = formatted_letters(dice);
        edit_history mine;
        edit_history theirs;
        const std::string before = weights_in(shared);
        shared.edit(me, mine, any_format(dice, dice.between(0, 2))).value();
        const std::string after = weights_in(shared);
        for (std::uint64_t left = dice.below(3); left > 0; --left)
            shared.edit(other, theirs, any_format(dice, dice.between(0, 3))).value();
        const std::string edited = weights_in(shared);
        std::string wanted = edited;
        for (std::size_t at = 0; at < letters; ++at)
            wanted[at] = edited[at] == after[at] ? before[at] : edited[at];
        shared.undo(me, mine).value();
        BOOST_REQUIRE_EQUAL(weights_in(shared), wanted);
        shared.redo(me, mine).value();
        BOOST_REQUIRE_EQUAL(weights_in(shared), edited);
    }
}

BOOST_AUTO_TEST_CASE(a_cursor_follows_an_undone_deletion) {
    text shared;
    edit_history mine;
    shared.insert(me, 0, "one two three").value();
    const text_anchor cursor = shared.anchor(6).value();
    for (int round = 0; round < 3; ++round) {
        shared.edit(me, mine, [](sequence_target& to) { return erase_items(to, 2, 9); }).value();
        BOOST_TEST(shared.index(mine.follow(cursor)) == 2U);
        shared.undo(me, mine).value();
        BOOST_TEST(shared.index(mine.follow(cursor)) == 6U);
    }
}

BOOST_AUTO_TEST_CASE(anchors_have_one_text_form) {
    for (const item_id item :
         {no_item, item_id{me, 0}, item_id{author_id{author_id_max}, 4'000'000'000}}) {
        for (const bool behind : {false, true})
            BOOST_TEST((parse_anchor(to_string(text_anchor{item, behind})).value() ==
                        text_anchor{item, behind}));
    }
    BOOST_TEST(to_string(text_anchor{{other, 7}, true}) == "after-2-7");
    for (const char* wrong :
         {"", "7", "after-", "after-2", "after-2-07", "after-2-7 ", "after-2--7", "behind-2-7",
          "after-2-4294967296", "after-9007199254740992-7"})
        BOOST_TEST(!parse_anchor(wrong), wrong);
}

BOOST_AUTO_TEST_SUITE_END()

} // namespace weft::format_tests
