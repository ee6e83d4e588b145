#include "server/http/byte_range.hpp"

#include "base/plain_text.hpp"

#include <algorithm>
#include <charconv>

namespace weft {
namespace {

// A number that is too large counts as the largest.
std::optional<std::uint64_t> range_position(std::string_view digits) {
    std::uint64_t out = UINT64_MAX;
    auto read = std::from_chars(digits.data(), digits.data() + digits.size(), out);
    if (digits.empty() || read.ptr != digits.data() + digits.size()) return std::nullopt;
    return out;
}

} // namespace

std::optional<byte_range> range_in_header(std::string_view header, std::uint64_t size) {
    constexpr std::string_view unit = "bytes=";
    std::size_t dash = header.find('-');
    if (lower_case(header.substr(0, unit.size())) != unit || dash == header.npos)
        return std::nullopt;
    std::string_view before = header.substr(unit.size(), dash - unit.size());
    std::string_view behind = header.substr(dash + 1);
    auto first = range_position(before);
    auto last = range_position(behind);
    if (before.empty() && last) return byte_range{size - std::min(*last, size), size};
    if (!first || (!behind.empty() && (!last || *last < *first))) return std::nullopt;
    if (*first >= size) return byte_range{size, size};
    return byte_range{*first, std::min(last.value_or(size), size - 1) + 1};
}

} // namespace weft
