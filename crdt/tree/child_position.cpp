#include "crdt/tree/child_position.hpp"

#include "base/limits.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <numeric>

namespace weft {
namespace {

constexpr int position_base = 36;
constexpr std::size_t number_digits_max = 10;
constexpr std::int64_t series_step = 1'296; // "100": ten halvings fit between two neighbours

// Above the numbers that short series reach, so that a tag is seldom taken for one of those.
std::int64_t tag_of_writer(replica_id writer) {
    return (position_base * series_step) +
           static_cast<std::int64_t>(static_cast<std::uint64_t>(writer) & 0xFF'FFFFU);
}

bool is_storable(const child_position& position, std::size_t bytes_max) {
    constexpr std::int64_t number_end =
        series_step * series_step * series_step * series_step * series_step;
    return std::ranges::all_of(
               position, [](std::int64_t one) { return -number_end < one && one < number_end; }) &&
           child_position_text(position).size() <= bytes_max;
}

// A position between two equal ones repeats what their ids begin with, in up to three bytes for each.
std::size_t bytes_for_ids(child_gap gap) {
    auto size_of = [](const child_node* one) { return one == nullptr ? 0 : one->id.size(); };
    return 3 * std::min(limits::key_bytes_max, std::max(size_of(gap.left), size_of(gap.right)));
}

// The sort keys of the neighbours.
class gap_bounds {
public:
    explicit gap_bounds(child_gap gap) : has_high_(gap.right != nullptr) {
        if (gap.left != nullptr) low_ = gap.left->sort_key();
        if (gap.right != nullptr) high_ = gap.right->sort_key();
    }

    // Whether a node with any id would lie in the gap.
    [[nodiscard]] bool holds(child_position position) const {
        if (position <= low_) return false;
        position.push_back(INT64_MAX);
        return !has_high_ || position < high_;
    }

    // The first position of a new series. It leaves the left neighbour at the first number that has room.
    [[nodiscard]] child_position new_series(std::int64_t tag) const {
        child_position out;
        for (bool is_bounded = has_high_;;) {
            const std::size_t at = out.size();
            is_bounded = is_bounded && at < high_.size();
            if (at == low_.size()) {
                out.push_back(is_bounded ? high_[at] - series_step : 0);
                break;
            }
            out.push_back(is_bounded ? std::midpoint(low_[at], high_[at]) : low_[at] + series_step);
            if (out.back() != low_[at]) break;
            is_bounded = low_[at] == high_[at];
        }
        out.insert(out.end(), {tag, 0});
        return out;
    }

private:
    child_position low_;
    child_position high_;
    bool has_high_;
};

// `direction` is 1 behind the neighbour, and -1 in front of it.
std::optional<child_position> next_in_series(const child_node* neighbour, int direction,
                                             std::int64_t tag, const gap_bounds& bounds) {
    if (neighbour == nullptr || neighbour->position.size() < 2 ||
        neighbour->position.end()[-2] != tag)
        return std::nullopt;
    child_position next = neighbour->position;
    for (std::int64_t step = series_step; step >= 1; step /= 2) {
        next.back() = neighbour->position.back() + (direction * step);
        if (bounds.holds(next)) return next;
    }
    return std::nullopt;
}

} // namespace

std::string child_position_text(const child_position& position) {
    std::string out;
    for (const std::int64_t number : position) {
        if (!out.empty()) out += '.';
        std::array<char, 16> digits{};
        out.append(
            digits.data(),
            std::to_chars(digits.data(), digits.data() + digits.size(), number, position_base).ptr);
    }
    return out;
}

std::optional<child_position> parse_child_position(std::string_view text) {
    if (text.size() > read_position_bytes_max) return std::nullopt;
    child_position out;
    out.reserve(4);
    for (std::size_t first = 0; first <= text.size();) {
        const std::string_view number = text.substr(first, text.find('.', first) - first);
        const std::string_view digits = number.substr(number.starts_with('-') ? 1 : 0);
        auto is_digit = [](char one) {
            return ('0' <= one && one <= '9') || ('a' <= one && one <= 'z');
        };
        if (digits.empty() || digits.size() > number_digits_max ||
            !std::ranges::all_of(digits, is_digit))
            return std::nullopt;
        std::from_chars(number.data(), number.data() + number.size(), out.emplace_back(),
                        position_base);
        first += number.size() + 1;
    }
    return out;
}

child_position child_node::sort_key() const {
    child_position out;
    out.reserve(position.size() + 1 + id.size());
    out = position;
    out.push_back(0);
    for (const char one : id) out.push_back(static_cast<unsigned char>(one));
    return out;
}

std::optional<child_position> position_between(child_gap gap, replica_id writer) {
    const gap_bounds bounds(gap);
    const std::int64_t tag = tag_of_writer(writer);
    auto out = next_in_series(gap.left, 1, tag, bounds);
    if (!out) out = next_in_series(gap.right, -1, tag, bounds);
    if (!out) out = bounds.new_series(tag);
    return bounds.holds(*out) && is_storable(*out, position_bytes_max + bytes_for_ids(gap))
               ? out
               : std::nullopt;
}

std::vector<child_position> positions_between(child_gap gap, replica_id writer, std::size_t count) {
    const gap_bounds bounds(gap);
    child_position next = bounds.new_series(tag_of_writer(writer));
    // Half of the limit stays free, or the next insertion would renumber again.
    if (!bounds.holds(next) || !is_storable(next, (position_bytes_max / 2) + bytes_for_ids(gap)))
        return {};
    std::vector<child_position> out;
    for (; out.size() < count; next.back() += series_step) out.push_back(next);
    return out;
}

} // namespace weft
