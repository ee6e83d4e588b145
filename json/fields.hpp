#pragma once
#include "base/result.hpp"
#include "json/text.hpp"

#include <boost/json.hpp>

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

// Reading JSON objects whose fields are all known. invalid_argument names the field.
namespace weft {

using field_reader = std::function<result<void>(const boost::json::value&)>;
[[nodiscard]] result<void> read_fields(const boost::json::value& input,
                                       const std::map<std::string_view, field_reader>& readers);
[[nodiscard]] result<void> read_fields(std::string_view body,
                                       const std::map<std::string_view, field_reader>& readers);

// The error for a field of the wrong kind, such as "'name' must be text".
[[nodiscard]] error wrong_field(std::string_view field, const char* wanted);

template <class Text> // a string, or an optional one
[[nodiscard]] field_reader text(std::string_view name, Text& into) {
    return [name, &into](const boost::json::value& input) -> result<void> {
        auto found = string_in(input);
        if (!found) return fail(wrong_field(name, "text"));
        into = std::string(*found);
        return {};
    };
}
template <class Number>
[[nodiscard]] field_reader count(std::string_view name, Number& into, std::uint32_t least = 1) {
    return [name, &into, least](const boost::json::value& input) -> result<void> {
        boost::system::error_code bad;
        auto number = input.to_number<std::uint32_t>(bad);
        if (bad || !input.is_number() || number < least)
            return fail(
                wrong_field(name, least == 0 ? "a whole number" : "a whole number of at least 1"));
        into = number;
        return {};
    };
}
[[nodiscard]] field_reader texts(std::string_view name, std::vector<std::string>& into);
template <class Truth> // a bool, or an optional one
[[nodiscard]] field_reader flag(std::string_view name, Truth& into) {
    return [name, &into](const boost::json::value& input) -> result<void> {
        if (!input.is_bool()) return fail(wrong_field(name, "true or false"));
        into = input.as_bool();
        return {};
    };
}

} // namespace weft
