#pragma once
#include "base/env.hpp"

#include <optional>
#include <string>
#include <string_view>

// Files of a replica's directory whose names end in a number: "log-00000000000003e8.weft" is number 1,000 of
// the kind "log".
namespace weft {

[[nodiscard]] std::string numbered_name(std::string_view kind, std::uint64_t number);

// The number in such a name; nothing if `name` is no file of that kind.
[[nodiscard]] std::optional<std::uint64_t> number_in_name(std::string_view kind,
                                                          std::string_view name);

// Whether weft made a file of that name. Unfinished files, and those that were put aside, count too.
[[nodiscard]] inline bool is_weft_file(std::string_view name) {
    return name.find(".weft") != std::string_view::npos;
}

// Reads the 16 hexadecimal digits that to_hex writes of a number.
[[nodiscard]] std::optional<std::uint64_t> parse_hex(std::string_view digits);

} // namespace weft
