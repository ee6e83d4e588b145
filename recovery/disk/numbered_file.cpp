#include "recovery/disk/numbered_file.hpp"

#include "base/ids.hpp"

namespace weft {
namespace {

constexpr std::string_view numbered_ending = ".weft";

} // namespace

std::string numbered_name(std::string_view kind, std::uint64_t number) {
    return std::string(kind) + '-' + to_hex(number) + std::string(numbered_ending);
}

std::optional<std::uint64_t> number_in_name(std::string_view kind, std::string_view name) {
    if (!name.starts_with(kind) || !name.ends_with(numbered_ending)) return std::nullopt;
    name.remove_prefix(kind.size());
    if (!name.starts_with('-') || name.size() < 1 + numbered_ending.size()) return std::nullopt;
    return parse_hex(name.substr(1, name.size() - 1 - numbered_ending.size()));
}

std::optional<std::uint64_t> parse_hex(std::string_view digits) {
    auto same_digits = parse_replica_id(digits);
    if (!same_digits) return std::nullopt;
    return static_cast<std::uint64_t>(*same_digits);
}

} // namespace weft
