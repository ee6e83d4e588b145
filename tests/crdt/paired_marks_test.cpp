#include "base/random.hpp"
#include "crdt/sequence/format_change.hpp"
#include "crdt/sequence/format_marks.hpp"
#include "crdt/text.hpp"

#include <boost/test/unit_test.hpp>

#include <map>
#include <set>
#include <string>

namespace weft::paired_marks_tests {
namespace {

// No letter is typed twice, so a letter is its own id. With each comes its colour, or 0.
using colours = std::vector<std::pair<char, std::int64_t>>;

colours colours_in(const text& of) {
    colours out;
    for (const text_part& part : of.parts()) {
        const auto found = part.attributes.find("colour");
        for (const char letter : part.text)
            out.emplace_back(
                letter, found == part.attributes.end() ? 0 : found->second.as_int().value_or(-1));
    }
    return out;
}

// Three writers type, erase, format, undo and redo, over a format with single marks.
class history_of_formats {
public:
    explicit history_of_formats(std::uint64_t seed) : dice_(seed) {
        text first;
        edit_history unused;
        first.insert(author_id{9}, 0, "abcdefghijklmnop").value();
        const auto red = [](sequence_target& to) {
            return write_single_marks(to, 4, 10, "colour", 1);
        };
        first.edit(author_id{9}, unused, red).value();
        at_first_.insert_range(colours_in(first));
        for (std::uint64_t number = 1; writer& one : writers_) {
            one.author = author_id{number++};
            one.content = first;
        }
    }

    void step() {
        writer& by = writers_.at(dice_.below(3));
        const std::uint64_t what = dice_.below(100);
        const std::size_t size = by.content.size();
        if (what < 20) {
            give(writers_.at(dice_.below(3)), by);
        } else if (what < 27 && size > 4) {
            by.content.erase(dice_.below(size), 1).value();
        } else if (what < 40) {
            type(by);
        } else if (what < 55 && !by.done.empty()) {
            BOOST_REQUIRE(by.content.undo(by.author, by.edits).value());
            turn(by.done, by.undone).is_undone = true;
        } else if (what < 65 && !by.undone.empty()) {
            BOOST_REQUIRE(by.content.redo(by.author, by.edits).value());
            format& again = turn(by.undone, by.done);
            again.is_undone = false;
            by.seen.insert(again.writing = ++writings_);
        } else {
            colour(by);
        }
    }

    // Each first letter has the value of a format that stands, and that no other such format has seen.
    void check_the_end() {
        for (const auto [from, to] : {std::pair(0U, 1U), {1U, 2U}, {2U, 0U}, {2U, 1U}})
            give(writers_.at(from), writers_.at(to));
        const colours merged = colours_in(writers_[0].content);
        for (const writer& one : writers_) BOOST_REQUIRE(colours_in(one.content) == merged);
        for (const auto& [letter, colour] : merged) {
            if (!at_first_.contains(letter)) continue;
            const auto covers = [&](const format& one) {
                return !one.is_undone && one.letters.contains(letter);
            };
            std::set<std::int64_t> allowed;
            for (std::size_t number = 0; number < formats_.size(); ++number) {
                const auto replaces = [&](const format& other) {
                    return covers(other) && other.saw.contains(number);
                };
                if (covers(formats_[number]) && std::ranges::none_of(formats_, replaces))
                    allowed.insert(formats_[number].colour);
            }
            if (allowed.empty()) allowed.insert(at_first_.at(letter));
            BOOST_REQUIRE_MESSAGE(allowed.contains(colour), letter << " has colour " << colour);
        }
    }

private:
    struct format {
        std::int64_t colour = 0;
        std::string letters;
        std::set<std::size_t> saw;
        std::uint64_t writing = 0; // the number of its last writing or redo
        bool is_undone = false;
    };
    struct writer {
        author_id author{};
        text content;
        edit_history edits;
        std::set<std::uint64_t> seen; // writings
        std::vector<std::size_t> done;
        std::vector<std::size_t> undone;
    };

    static void give(const writer& from, writer& to) {
        if (&from == &to) return;
        to.content.join(from.content);
        to.seen.insert_range(from.seen);
    }
    format& turn(std::vector<std::size_t>& from, std::vector<std::size_t>& to) {
        to.push_back(from.back());
        from.pop_back();
        return formats_.at(to.back());
    }

    void type(writer& by) {
        colours wanted = colours_in(by.content);
        const std::size_t at = dice_.below(wanted.size() + 1);
        const char letter = next_letter_++;
        wanted.emplace(wanted.begin() + static_cast<std::ptrdiff_t>(at), letter,
                       at == 0 ? 0 : wanted[at - 1].second);
        by.content.insert(by.author, at, {&letter, 1}).value();
        BOOST_REQUIRE(colours_in(by.content) == wanted);
    }

    void colour(writer& by) {
        const colours before = colours_in(by.content);
        const std::size_t first = dice_.below(before.size());
        const std::size_t count = 1 + dice_.below(before.size() - first);
        format fresh{.colour = dice_.between(0, 2), .letters = {}, .saw = {}};
        colours wanted = before;
        for (auto& [letter, colour] : std::span(wanted).subspan(first, count)) {
            fresh.letters += letter;
            colour = fresh.colour;
        }
        if (wanted == before) return;
        for (std::size_t number = 0; number < formats_.size(); ++number) {
            if (!formats_[number].is_undone && by.seen.contains(formats_[number].writing))
                fresh.saw.insert(number);
        }
        const auto edit = [&](sequence_target& to) {
            return format_text(to, first, count, "colour",
                               fresh.colour == 0 ? value() : value(fresh.colour));
        };
        by.content.edit(by.author, by.edits, edit).value();
        BOOST_REQUIRE(colours_in(by.content) == wanted);
        by.seen.insert(fresh.writing = ++writings_);
        by.done.push_back(formats_.size());
        by.undone.clear();
        formats_.push_back(std::move(fresh));
    }

    random_generator dice_;
    std::array<writer, 3> writers_;
    std::map<char, std::int64_t> at_first_;
    std::vector<format> formats_;
    std::uint64_t writings_ = 0;
    char next_letter_ = 'A';
};

} // namespace

BOOST_AUTO_TEST_SUITE(paired_marks)

BOOST_AUTO_TEST_CASE(each_letter_has_a_value_that_somebody_gave_it) {
    for (std::uint64_t seed = 0; seed < 2'000; ++seed) {
        BOOST_TEST_INFO_SCOPE("seed " << seed);
        history_of_formats story(seed);
        for (int step = 0; step < 24; ++step) story.step();
        story.check_the_end();
    }
}

BOOST_AUTO_TEST_CASE(a_format_that_changes_nothing_writes_nothing) {
    text note;
    note.insert(author_id{1}, 0, "one two three").value();
    note.format(author_id{1}, 0, 7, "bold", true).value();
    byte_writer edits;
    note.format(author_id{1}, 2, 4, "bold", true, &edits).value();
    note.format(author_id{1}, 7, 6, "bold", value(), &edits).value();
    BOOST_TEST(edits.size() == 0U);
    BOOST_TEST(!note.format(author_id{1}, 0, 1, "\xFF", true));
}

BOOST_AUTO_TEST_CASE(a_malformed_mark_formats_nothing) {
    using namespace std::string_view_literals;
    for (const std::string_view head :
         {""sv, "\0\1"sv, "\2\1\1\0\0\0\0\0\0\0\0bold"sv, "\0\1\1\0\0\0\0\0\0\0\0\xFF"sv})
        BOOST_TEST(!format_mark::of(std::array{value::of_bytes(as_bytes(head)), value(true)}));
    const std::array good{value::of_bytes(as_bytes("\0\1\1\0\0\0\0\0\0\0\0bold"sv)), value(true)};
    BOOST_TEST(format_mark::of(good).value_or(format_mark()).attribute == "bold");
}

BOOST_AUTO_TEST_SUITE_END()

} // namespace weft::paired_marks_tests
