#include "crdt/sequence/text_difference.hpp"

#include "base/whole_characters.hpp"

#include <algorithm>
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

bool is_cut(std::string_view text, std::size_t at) { // between two characters
    return at >= text.size() || begins_character(text[at]);
}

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

// Shrinks ranges of equal bytes to the characters that are whole in both texts.
std::vector<common> equal_characters(std::string_view before, std::string_view after,
                                     const std::vector<common>& equal) {
    std::vector<common> out;
    for (const common& part : equal) {
        std::size_t begin = 0; // the bytes before it are equal, their characters are not
        while (begin < part.size && !is_cut(before, part.old_at + begin)) ++begin;
        std::size_t end = part.size;
        while (end > begin &&
               !(is_cut(before, part.old_at + end) && is_cut(after, part.new_at + end)))
            --end;
        if (begin < end) out.push_back({part.old_at + begin, part.new_at + begin, end - begin});
    }
    return out;
}

// Splits `text`. Each piece keeps the separator at its end.
std::vector<std::string_view> pieces_of(std::string_view text, char separator) {
    std::vector<std::string_view> out;
    while (!text.empty()) {
        std::size_t end = text.find(separator);
        std::size_t size = end == text.npos ? text.size() : end + 1;
        out.push_back(text.substr(0, size));
        text.remove_prefix(size);
    }
    return out;
}

// Texts that differ much are compared by lines first, and differing lines by words. `separators` are the ones
// that were not tried yet.
void add_differences(std::string_view before, std::string_view after, std::size_t old_at,
                     std::size_t new_at, std::string_view separators, std::size_t& steps_left,
                     std::vector<replacement>& out) {
    std::size_t front = equal_front(before, after);
    while (front > 0 && !(is_cut(before, front) && is_cut(after, front))) --front;
    std::size_t back = equal_back(before, after, front);
    while (back > 0 && !is_cut(before, before.size() - back)) --back;
    before = before.substr(front, before.size() - back - front);
    after = after.substr(front, after.size() - back - front);
    old_at += front;
    new_at += front;
    if (before.empty() && after.empty()) return;
    auto add = [&](const replacement& one) {
        out.push_back(
            {old_at + one.first, old_at + one.end, new_at + one.new_first, new_at + one.new_end});
    };
    if (before.empty() || after.empty()) return add({0, before.size(), 0, after.size()});
    if (auto equal = few_differences(before, after, steps_left)) {
        for (const replacement& one :
             between(equal_characters(before, after, *equal), before.size(), after.size()))
            add(one);
        return;
    }
    if (separators.empty()) return add({0, before.size(), 0, after.size()});
    std::vector<std::string_view> a = pieces_of(before, separators.front());
    std::vector<std::string_view> b = pieces_of(after, separators.front());
    separators.remove_prefix(1);
    auto place = [](std::string_view text, const std::vector<std::string_view>& pieces,
                    std::size_t at) {
        return at == pieces.size() ? text.size()
                                   : static_cast<std::size_t>(pieces[at].data() - text.data());
    };
    std::vector<common> equal = equal_parts<std::string_view>(a, b, steps_left);
    for (const replacement& one : between(equal, a.size(), b.size())) {
        std::size_t first = place(before, a, one.first);
        std::size_t new_first = place(after, b, one.new_first);
        add_differences(before.substr(first, place(before, a, one.end) - first),
                        after.substr(new_first, place(after, b, one.new_end) - new_first),
                        old_at + first, new_at + new_first, separators, steps_left, out);
    }
}

} // namespace

std::vector<replacement> text_difference(std::string_view before, std::string_view after) {
    std::vector<replacement> out;
    std::size_t steps_left = steps_max;
    add_differences(before, after, 0, 0, "\n ", steps_left, out);
    return out;
}

std::vector<replacement> element_difference(std::span<const value> before,
                                            std::span<const value> after) {
    std::size_t steps_left = steps_max;
    return between(equal_parts(before, after, steps_left), before.size(), after.size());
}

} // namespace weft
