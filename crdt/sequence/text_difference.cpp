#include "crdt/sequence/text_difference.hpp"

#include "base/whole_characters.hpp"
#include "crdt/sequence/words.hpp"

#include <algorithm>
#include <functional>
#include <numeric>
#include <optional>
#include <utility>

namespace weft {
namespace {

// More differences are not worth the search.
constexpr std::ptrdiff_t differences_max = 1'000;
// Nor is more work: two large texts that have little in common would hold up the replica for seconds. What is
// not compared any more is replaced as a whole.
constexpr std::size_t steps_max = 20'000'000;

// An equal part of both: where it begins, and how long it is.
struct common {
    std::size_t old_at, new_at, size;
};

// The equal parts, in their order, by the fewest differences (Myers, "An O(ND) Difference Algorithm", 1986).
// Nothing where more differ than is worth the search.
template <class All>
std::optional<std::vector<common>> few_differences(const All& a, const All& b,
                                                   std::size_t& steps_left) {
    auto n = static_cast<std::ptrdiff_t>(a.size());
    auto m = static_cast<std::ptrdiff_t>(b.size());
    // With each difference more: how far the old one is read on each diagonal of the two.
    std::vector<std::vector<std::ptrdiff_t>> steps;
    std::ptrdiff_t furthest = std::min(n + m, differences_max);
    std::vector<std::ptrdiff_t> reached(static_cast<std::size_t>(2 * furthest + 3));
    auto at = [&](std::vector<std::ptrdiff_t>& all, std::ptrdiff_t diagonal,
                  std::ptrdiff_t width) -> std::ptrdiff_t& {
        return all[static_cast<std::size_t>(diagonal + width + 1)];
    };
    std::ptrdiff_t d = 0;
    bool done = false;
    for (; d <= furthest && !done; ++d) {
        auto diagonals = static_cast<std::size_t>(d + 1);
        if (steps_left < diagonals) return std::nullopt;
        steps_left -= diagonals;
        std::vector<std::ptrdiff_t> now(static_cast<std::size_t>(2 * d + 3));
        for (std::ptrdiff_t k = -d; k <= d; k += 2) {
            bool down =
                k == -d || (k != d && at(reached, k - 1, furthest) < at(reached, k + 1, furthest));
            std::ptrdiff_t x =
                down ? at(reached, k + 1, furthest) : at(reached, k - 1, furthest) + 1;
            while (x < n && x - k < m &&
                   a[static_cast<std::size_t>(x)] == b[static_cast<std::size_t>(x - k)])
                ++x;
            at(reached, k, furthest) = x;
            at(now, k, d) = x;
            done = done || (x >= n && x - k >= m);
        }
        steps.push_back(std::move(now));
    }
    if (!done) return std::nullopt;
    std::vector<common> out;
    std::ptrdiff_t x = n;
    std::ptrdiff_t y = m;
    for (--d; d >= 0; --d) {
        std::ptrdiff_t k = x - y;
        std::ptrdiff_t before_x = 0;
        std::ptrdiff_t before_y = 0;
        std::ptrdiff_t from_x = 0; // where the equal part begins
        if (d > 0) {
            auto& last = steps[static_cast<std::size_t>(d - 1)];
            auto there = [&](std::ptrdiff_t diagonal) { return at(last, diagonal, d - 1); };
            bool down = k == -d || (k != d && there(k - 1) < there(k + 1));
            before_x = down ? there(k + 1) : there(k - 1);
            before_y = before_x - (down ? k + 1 : k - 1);
            from_x = down ? before_x : before_x + 1;
        }
        if (x > from_x)
            out.push_back({static_cast<std::size_t>(from_x), static_cast<std::size_t>(from_x - k),
                           static_cast<std::size_t>(x - from_x)});
        x = before_x;
        y = before_y;
    }
    std::reverse(out.begin(), out.end());
    return out;
}

// The items that occur exactly once in each sequence, reduced to the longest chain that has the same order in
// both. These items surely stayed. This is the "patience" of Bram Cohen's diff.
template <class Item>
std::vector<common> anchors(std::span<const Item> a, std::span<const Item> b) {
    auto sorted = [](std::span<const Item> all) {
        std::vector<std::size_t> out(all.size());
        std::iota(out.begin(), out.end(), std::size_t{0});
        std::sort(out.begin(), out.end(),
                  [&](std::size_t x, std::size_t y) { return all[x] < all[y]; });
        return out;
    };
    std::vector<std::size_t> in_a = sorted(a);
    std::vector<std::size_t> in_b = sorted(b);
    auto is_single = [](std::span<const Item> all, const std::vector<std::size_t>& in,
                        std::size_t i) {
        return (i == 0 || all[in[i - 1]] < all[in[i]]) &&
               (i + 1 == in.size() || all[in[i]] < all[in[i + 1]]);
    };
    std::vector<common> both;
    for (std::size_t i = 0, j = 0; i < in_a.size() && j < in_b.size();) {
        if (a[in_a[i]] < b[in_b[j]]) {
            ++i;
        } else if (b[in_b[j]] < a[in_a[i]]) {
            ++j;
        } else {
            if (is_single(a, in_a, i) && is_single(b, in_b, j))
                both.push_back({in_a[i], in_b[j], 1});
            ++i;
            ++j;
        }
    }
    std::sort(both.begin(), both.end(),
              [](const common& x, const common& y) { return x.old_at < y.old_at; });
    // The longest part that rises in `new_at`, too: of each length the chain that ends lowest.
    std::vector<std::size_t> ends;
    std::vector<std::size_t> before(both.size());
    for (std::size_t i = 0; i < both.size(); ++i) {
        auto place =
            std::lower_bound(ends.begin(), ends.end(), both[i].new_at,
                             [&](std::size_t e, std::size_t at) { return both[e].new_at < at; });
        before[i] = place == ends.begin() ? both.size() : *(place - 1);
        if (place == ends.end()) {
            ends.push_back(i);
        } else {
            *place = i;
        }
    }
    std::vector<common> out;
    for (std::size_t i = ends.empty() ? both.size() : ends.back(); i < both.size(); i = before[i])
        out.push_back(both[i]);
    std::reverse(out.begin(), out.end());
    return out;
}

// The equal parts of two sequences, however much they differ.
template <class Item>
std::vector<common> equal_parts(std::span<const Item> a, std::span<const Item> b,
                                std::size_t& steps_left) {
    if (auto all = few_differences(a, b, steps_left)) return *all;
    std::vector<common> out;
    std::size_t old_at = 0;
    std::size_t new_at = 0;
    auto compare_up_to = [&](std::size_t old_end, std::size_t new_end) {
        if (old_at == old_end || new_at == new_end) return;
        auto some = few_differences(a.subspan(old_at, old_end - old_at),
                                    b.subspan(new_at, new_end - new_at), steps_left);
        if (!some) return;
        for (const common& part : *some)
            out.push_back({old_at + part.old_at, new_at + part.new_at, part.size});
    };
    for (const common& anchor : anchors(a, b)) {
        compare_up_to(anchor.old_at, anchor.new_at);
        out.push_back(anchor);
        old_at = anchor.old_at + 1;
        new_at = anchor.new_at + 1;
    }
    compare_up_to(a.size(), b.size());
    return out;
}

template <class All>
std::size_t equal_front(const All& a, const All& b) {
    auto differs = std::mismatch(a.begin(), a.end(), b.begin(), b.end());
    return static_cast<std::size_t>(differs.first - a.begin());
}

template <class All>
std::size_t equal_back(const All& a, const All& b, std::size_t front) {
    std::size_t longest = std::min(a.size(), b.size()) - front;
    std::size_t back = 0;
    while (back < longest && a[a.size() - back - 1] == b[b.size() - back - 1]) ++back;
    return back;
}

// What stands between the equal parts of two sequences of these sizes.
std::vector<replacement> between(const std::vector<common>& equal, std::size_t old_size,
                                 std::size_t new_size) {
    std::vector<replacement> out;
    common last{0, 0, 0};
    auto add_up_to = [&](const common& part) {
        std::size_t old_at = last.old_at + last.size;
        std::size_t new_at = last.new_at + last.size;
        if (old_at < part.old_at || new_at < part.new_at)
            out.push_back({old_at, part.old_at, new_at, part.new_at});
        last = part;
    };
    for (const common& part : equal) add_up_to(part);
    add_up_to({old_size, new_size, 0});
    return out;
}

using text_pieces = std::span<const std::string_view>;

// Each line keeps its end.
std::vector<std::string_view> lines_with_ends(std::string_view text) {
    std::vector<std::string_view> out;
    while (!text.empty()) {
        out.push_back(text.substr(0, std::min(text.find('\n'), text.size() - 1) + 1));
        text.remove_prefix(out.back().size());
    }
    return out;
}

std::size_t words_among(text_pieces all, std::size_t first, std::size_t end) {
    return static_cast<std::size_t>(
        std::ranges::count_if(all.subspan(first, end - first), is_word_token));
}

std::vector<std::string_view> characters_of(std::string_view text) {
    std::vector<std::string_view> out;
    for (; !text.empty(); text.remove_prefix(out.back().size()))
        out.push_back(text.substr(0, character_bytes(text.front())));
    return out;
}

// The deletions that turn the word `was` into `is`, as replacements of its bytes. None unless they are
// enough, and look like the correction of a typo: apart from doubled letters, only one goes, and most stay.
std::vector<replacement> surplus_letters(std::string_view was, std::string_view is) {
    if (is.size() >= was.size() || 2 * is.size() <= was.size() || has_digit(was)) return {};
    std::vector<replacement> out;
    std::size_t at = 0;
    std::size_t kept = 0;
    std::size_t singles = 0;
    for (std::string_view one : characters_of(was)) {
        if (is.substr(kept).starts_with(one)) {
            kept += one.size();
        } else {
            singles += was.substr(0, at).ends_with(one) ? 0 : 1;
            out.push_back({at, at + one.size(), kept, kept});
        }
        at += one.size();
    }
    if (kept < is.size() || singles > 1) out.clear();
    return out;
}

// Widens edits of the tokens `a`, so that two rewrites of the same words do not interleave.
class edit_widening {
public:
    // `is_uniform` says whether the tokens from `first` up to `end` have one format. New words get only one.
    edit_widening(text_pieces a, text_pieces b,
                  std::function<bool(std::size_t first, std::size_t end)> is_uniform)
        : a_(a), b_(b), is_uniform_(std::move(is_uniform)) {}

    std::vector<replacement> of(std::span<const replacement> edits) && {
        while (!edits.empty()) edits = edits.subspan(take_sentence(edits));
        return std::move(out_);
    }

private:
    [[nodiscard]] bool is_break(std::size_t at) const {
        return at == 0 || at == a_.size() || is_sentence_break(a_[at - 1], a_[at]);
    }

    // Takes the edits of the first one's sentence, and gives their number. What a rewritten sentence shares
    // with the old one is chance, so it is replaced as a whole.
    std::size_t take_sentence(std::span<const replacement> edits) {
        const std::size_t reached = out_.empty() ? 0 : out_.back().end;
        std::size_t first = edits.front().first;
        while (first > reached && !is_break(first)) --first;
        std::size_t end = first;
        std::size_t count = 0;
        std::size_t erased = 0;
        std::size_t inserted = 0;
        while (count == 0 || !is_break(end)) {
            if (count == edits.size() || end < edits[count].first) {
                ++end;
                continue;
            }
            const replacement& one = edits[count++];
            erased += words_among(a_, one.first, one.end);
            inserted += words_among(b_, one.new_first, one.new_end);
            end = one.end;
        }
        const std::size_t kept = words_among(a_, first, end) - erased;
        const replacement& last = edits[count - 1];
        // Words in a row cannot interleave, so they have to be more of the sentence.
        const bool is_one_row = words_among(a_, edits.front().first, last.end) == erased;
        const std::size_t rewritten_min =
            is_one_row ? 2 * kept + 1 : std::max<std::size_t>(kept, 2);
        if (std::min(erased, inserted) >= rewritten_min && is_uniform_(first, end)) {
            append({first, end, edits.front().new_first - (edits.front().first - first),
                    last.new_end + (end - last.end)});
        } else {
            for (const replacement& one : edits.first(count)) append(one);
        }
        return count;
    }

    // An edit joins the last one if no word and no line end stands between them.
    void append(const replacement& one) {
        auto separates = [](std::string_view token) {
            return token == "\n" || is_word_token(token);
        };
        if (out_.empty() ||
            std::ranges::any_of(a_.subspan(out_.back().end, one.first - out_.back().end),
                                separates) ||
            !is_uniform_(out_.back().first, one.end))
            return out_.push_back(one);
        out_.back().end = one.end;
        out_.back().new_end = one.new_end;
    }

    text_pieces a_;
    text_pieces b_;
    std::function<bool(std::size_t, std::size_t)> is_uniform_;
    std::vector<replacement> out_;
};

struct comparison_rules {
    text_grain grain = text_grain::sentences;
    bool deletes_letters = false;
    std::span<const std::size_t> part_starts = {};
};

class text_comparison {
public:
    text_comparison(std::string_view before, std::string_view after, comparison_rules rules)
        : before_(before), after_(after), rules_(rules) {}

    // Compares whole lines by words. If they differ much, it `may_split` them, and compares lines first.
    void compare(const replacement& range, bool may_split) {
        const std::string_view was = before_.substr(range.first, range.end - range.first);
        const std::string_view is = after_.substr(range.new_first, range.new_end - range.new_first);
        if (was.empty() || is.empty()) return edits.push_back(range);
        std::vector<std::string_view> a = text_tokens(was);
        std::vector<std::string_view> b = text_tokens(is);
        if (auto found = token_edits(a, b, may_split)) {
            if (rules_.grain == text_grain::sentences) return add_widened(a, b, *found);
            for (const replacement& one : *found) edits.push_back(in_bytes(a, b, one));
            return;
        }
        a = lines_with_ends(was);
        b = lines_with_ends(is);
        for (const replacement& one :
             between(equal_parts<std::string_view>(a, b, steps_left_), a.size(), b.size()))
            compare(in_bytes(a, b, one), false);
    }

    std::vector<replacement> edits;

private:
    void add_widened(text_pieces a, text_pieces b, std::span<const replacement> found) {
        std::vector<replacement> deletions; // of letters, in bytes
        std::vector<replacement> others;
        for (const replacement& one : found) {
            const bool is_one_word = one.end == one.first + 1 && one.new_end == one.new_first + 1;
            const std::vector<replacement> letters =
                is_one_word && rules_.deletes_letters
                    ? surplus_letters(a[one.first], b[one.new_first])
                    : std::vector<replacement>();
            if (letters.empty()) others.push_back(one);
            const replacement word = in_bytes(a, b, one);
            for (const replacement& some : letters)
                deletions.push_back({word.first + some.first, word.first + some.end,
                                     word.new_first + some.new_first,
                                     word.new_first + some.new_end});
        }
        auto is_uniform = [&, starts = rules_.part_starts](std::size_t first, std::size_t end) {
            const replacement range = in_bytes(a, b, {first, end, 0, 0});
            const auto next = std::ranges::upper_bound(starts, range.first);
            return next == starts.end() || *next >= range.end;
        };
        auto next = deletions.begin();
        for (const replacement& one : edit_widening(a, b, is_uniform).of(others)) {
            const replacement wide = in_bytes(a, b, one);
            for (; next != deletions.end() && next->first < wide.end; ++next) {
                if (next->first < wide.first) edits.push_back(*next);
            }
            edits.push_back(wide);
        }
        edits.insert(edits.end(), next, deletions.end());
    }

    std::optional<std::vector<replacement>> token_edits(text_pieces a, text_pieces b,
                                                        bool only_few) {
        const std::size_t front = equal_front(a, b);
        const std::size_t back = equal_back(a, b, front);
        a = a.subspan(front, a.size() - front - back);
        b = b.subspan(front, b.size() - front - back);
        std::optional<std::vector<common>> equal(std::in_place);
        if (!a.empty() && !b.empty())
            equal = only_few ? few_differences(a, b, steps_left_) : equal_parts(a, b, steps_left_);
        if (!equal) return std::nullopt;
        std::vector<replacement> out = between(*equal, a.size(), b.size());
        for (replacement& one : out)
            one = {front + one.first, front + one.end, front + one.new_first, front + one.new_end};
        return out;
    }

    [[nodiscard]] replacement in_bytes(text_pieces a, text_pieces b, const replacement& one) const {
        auto place = [](std::string_view text, text_pieces all, std::size_t at) {
            const char* there =
                at < all.size() ? all[at].data() : all.back().data() + all.back().size();
            return static_cast<std::size_t>(there - text.data());
        };
        return {place(before_, a, one.first), place(before_, a, one.end),
                place(after_, b, one.new_first), place(after_, b, one.new_end)};
    }

    std::string_view before_;
    std::string_view after_;
    comparison_rules rules_;
    std::size_t steps_left_ = steps_max;
};

// The size of a space at the end of `text`, together with a sign such as $ or ( behind it. 0 without one.
std::size_t space_at_end(std::string_view text) {
    constexpr std::size_t bytes_max = 4;
    const std::size_t space = text.find_last_of(" \n");
    if (space == text.npos || text[space] != ' ' || text.size() - space > bytes_max) return 0;
    return std::ranges::any_of(text_tokens(text.substr(space)), is_word_token)
               ? 0
               : text.size() - space;
}

// Inserting "b " behind "a " is the same as inserting " b" behind "a". All edits take the second form, so a
// space belongs to the word behind it, and concurrent edits of neighbouring words share none.
void lead_with_spaces(std::string_view before, std::string_view after,
                      std::vector<replacement>& edits) {
    std::size_t reached = 0;
    for (replacement& one : edits) {
        if (one.first > reached && before[one.first - 1] == ' ' && before[one.end - 1] == ' ' &&
            after[one.new_end - 1] == ' ')
            one = {one.first - 1, one.end - 1, one.new_first - 1, one.new_end - 1};
        reached = one.end;
    }
}

std::vector<replacement> compare_texts(std::string_view before, std::string_view after,
                                       comparison_rules rules) {
    if (before == after) return {};
    const std::size_t front = equal_front(before, after);
    const std::size_t back = before.size() - equal_back(before, after, front);
    // The changed lines, but of a long one only as much as a sentence may need.
    constexpr std::size_t context_bytes = 2'000;
    const std::size_t first =
        std::max(before.substr(0, front).rfind('\n') + 1,
                 before.substr(0, front - std::min(front, context_bytes)).rfind(' ') + 1);
    const std::size_t end =
        std::min({before.find('\n', back), before.find(' ', back + context_bytes), before.size()});
    text_comparison both(before, after, rules);
    both.compare({first, end, first, after.size() - (before.size() - end)}, true);
    lead_with_spaces(before, after, both.edits);
    return std::move(both.edits);
}

// Whether they differ in at most one of four characters, or in one of three.
bool is_spelled_alike(std::string_view one, std::string_view other) {
    std::vector<std::string_view> a = characters_of(one);
    std::vector<std::string_view> b = characters_of(other);
    std::size_t steps_left = steps_max;
    std::size_t shared = 0;
    for (const common& part : equal_parts<std::string_view>(a, b, steps_left)) shared += part.size;
    const std::size_t size = std::max(a.size(), b.size());
    return size >= 3 && size - shared <= std::max<std::size_t>(size / 4, 1);
}

std::string in_small_letters(std::string_view text) {
    std::string out(text);
    for (char& one : out) one = one >= 'A' && one <= 'Z' ? static_cast<char>(one - 'A' + 'a') : one;
    return out;
}

} // namespace

std::vector<replacement> text_difference(std::string_view before, std::string_view after,
                                         text_grain grain) {
    return compare_texts(before, after, {.grain = grain});
}

bool is_correction(std::string_view before, std::string_view after) {
    const std::string was = in_small_letters(before);
    const std::string is = in_small_letters(after);
    auto has_word = [](std::string_view text) {
        return std::ranges::any_of(text_tokens(text), is_word_token);
    };
    std::size_t added = 0; // bytes of words that only one of both has
    std::size_t removed = 0;
    for (const replacement& one : text_difference(was, is, text_grain::words)) {
        const auto gone = std::string_view(was).substr(one.first, one.end - one.first);
        const auto fresh = std::string_view(is).substr(one.new_first, one.new_end - one.new_first);
        if (has_digit(gone) || has_digit(fresh)) return false;
        if (is_spelled_alike(gone, fresh)) continue;
        // In a script without spaces, a replaced character may be a typo or a word. It counts twice.
        const bool replaces = has_word(gone) && has_word(fresh);
        if (replaces && !(is_unspaced(gone) && is_unspaced(fresh))) return false;
        removed += gone.size() * (replaces ? 2 : 1);
        added += fresh.size() * (replaces ? 2 : 1);
    }
    return 3 * removed <= was.size() && 3 * added <= is.size();
}

std::vector<replacement> text_edits(std::string_view before, std::string_view after,
                                    std::span<const std::size_t> part_starts) {
    std::vector<replacement> out =
        compare_texts(before, after, {.deletes_letters = true, .part_starts = part_starts});
    // A space would take the format of its word, and a line end would lose its own.
    if (!part_starts.empty()) return out;
    auto is_blank = [](char one) { return one == ' ' || one == '\n' || one == '\r'; };
    for (std::size_t at = 0; at < out.size(); ++at) {
        replacement& one = out[at];
        if (one.new_first == one.new_end || is_blank(after[one.new_end - 1])) continue;
        const std::size_t reached = at == 0 ? 0 : out[at - 1].end;
        const std::size_t next = at + 1 < out.size() ? out[at + 1].first : before.size();
        const bool has_space = is_blank(after[one.new_first]);
        const std::size_t front =
            has_space ? 0 : space_at_end(before.substr(reached, one.first - reached));
        // The first words of a line can only take the space behind them. Inserted words may be their
        // neighbours, so they bring both spaces.
        const bool needs_back = one.first == one.end
                                    ? after[one.new_first] == ' '
                                    : !has_space && front == 0 && !is_blank(before[one.first]);
        const std::size_t back = needs_back && one.end < next && before[one.end] == ' ' ? 1 : 0;
        one = {one.first - front, one.end + back, one.new_first - front, one.new_end + back};
    }
    return out;
}

std::vector<replacement> element_difference(std::span<const value> before,
                                            std::span<const value> after) {
    std::size_t steps_left = steps_max;
    return between(equal_parts(before, after, steps_left), before.size(), after.size());
}

} // namespace weft
