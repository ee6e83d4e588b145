#include "base/random.hpp"
#include "crdt/sequence/format_marks.hpp"
#include "crdt/sequence/sequence_target.hpp"

#include <boost/test/unit_test.hpp>

#include <array>

namespace weft::format_index_tests {
namespace {

constexpr std::array<std::string_view, 2> attributes{"bold", "size"};

// A text that compares each answer of its index with a pass over all marks.
class checked_text final : public sequence_target {
public:
    explicit checked_text(std::uint64_t seed) : dice_(seed) {
        BOOST_REQUIRE(insert_text(*this, 0, "abcdefghijkl"));
    }

    [[nodiscard]] const sequence& items() const override { return items_; }
    [[nodiscard]] author_id author() const override { return author_id{1}; }
    result<void> insert(const item_run& what) override {
        item_run run = what;
        run.first = {author(), items_.next_clock(author())};
        items_.insert(run);
        if (run.kind != item_kind::mark) return {};
        written_.push_back({run.values[0], run.values[1]});
        BOOST_REQUIRE(items_.formats().effect_of(items_, run.first) ==
                      shown_by(items_, {&run.first, 1}, marks_change::came));
        return {};
    }
    result<void> erase(const std::vector<item_range>& all) override {
        for (const item_range& one : all) items_.erase(one);
        return {};
    }

    void step() {
        const std::uint32_t size = items_.size().points;
        const auto at = static_cast<std::uint32_t>(dice_.below(size));
        const std::uint64_t what = dice_.below(100);
        if (what < 15) {
            BOOST_REQUIRE(insert_text(*this, at, "xy"));
        } else if (what < 25 && size > 4) {
            BOOST_REQUIRE(erase(items_.items_at(at, 1, &extent::points)));
        } else if (what < 30) {
            erase_a_mark();
        } else if (what < 36 && !written_.empty()) { // as a redo does, but anywhere
            const std::array again = written_[dice_.below(written_.size())];
            const sequence::gap where = items_.gap_at(at, &extent::points);
            BOOST_REQUIRE(insert({.first = {},
                                  .after = where.after,
                                  .before = where.before,
                                  .kind = item_kind::mark,
                                  .values = again}));
        } else {
            const item_id from{author(), items_.next_clock(author())};
            format(at, at + 1 + static_cast<std::uint32_t>(dice_.below(std::min(size - at, 6U))));
            if (what < 40) items_.retract(from);
        }
        check_beginnings();
    }

private:
    [[nodiscard]] std::vector<text_attributes> letters() const {
        std::vector<text_attributes> out;
        for_each_text_part(items_, [&](const text_part& part) {
            out.insert(out.end(), part.text.size(), part.attributes);
            return true;
        });
        return out;
    }
    static value value_in(const text_attributes& all, std::string_view attribute) {
        const auto found = all.find(std::string(attribute));
        return found == all.end() ? value() : found->second;
    }

    void format(std::uint32_t first, std::uint32_t end) {
        const std::string_view attribute = attributes.at(dice_.below(attributes.size()));
        const value content = dice_.chance(0.3) ? value() : value(dice_.between(1, 2));
        const auto covers = [&] {
            const std::vector<text_attributes> all = letters();
            return std::ranges::all_of(
                std::span(all).subspan(first, end - first),
                [&](const auto& letter) { return value_in(letter, attribute) == content; });
        };
        const bool covered = covers();
        const std::uint64_t clock = items_.next_clock(author());
        BOOST_REQUIRE(write_format_pair(*this, first, end, attribute, content));
        BOOST_REQUIRE(covers());
        BOOST_REQUIRE(covered == (clock == items_.next_clock(author())));
    }

    void erase_a_mark() {
        std::vector<item_id> marks;
        for_each_format_mark(items_, [&](item_id item, auto, auto) { marks.push_back(item); });
        if (marks.empty()) return;
        const item_id one = marks[dice_.below(marks.size())];
        const item_range range{one.author, one.clock, one.clock + 1};
        items_.erase(range);
        check_beginnings();
        if (dice_.chance(0.5)) items_.restore(range);
    }

    void check_beginnings() const {
        text_attributes in_front;
        for (std::uint32_t at = 0; const text_attributes& letter : letters()) {
            text_attributes anew;
            for (const std::string_view attribute : attributes) {
                if (value_in(letter, attribute) != value_in(in_front, attribute))
                    anew.emplace(attribute, value_in(letter, attribute));
            }
            BOOST_REQUIRE(items_.formats().beginning_at(items_, at++) == anew);
            in_front = letter;
        }
    }

    random_generator dice_;
    sequence items_;
    std::vector<std::array<value, 2>> written_;
};

} // namespace

BOOST_AUTO_TEST_SUITE(index_of_formats)

BOOST_AUTO_TEST_CASE(it_says_what_a_pass_over_the_text_says) {
    for (std::uint64_t seed = 0; seed < 150; ++seed) {
        BOOST_TEST_INFO_SCOPE("seed " << seed);
        checked_text text(seed);
        for (int step = 0; step < 60; ++step) text.step();
    }
}

BOOST_AUTO_TEST_SUITE_END()

} // namespace weft::format_index_tests
