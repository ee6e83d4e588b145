#include "json/fields.hpp"

#include "json/values.hpp"

namespace weft {
namespace json = boost::json;

error wrong_field(std::string_view field, const char* wanted) {
    return {errc::invalid_argument, "'" + std::string(field) + "' must be " + wanted};
}

result<void> read_fields(const json::value& input,
                         const std::map<std::string_view, field_reader>& readers) {
    const json::object* all = input.if_object();
    if (all == nullptr) return fail(errc::invalid_argument, "expected a JSON object");
    std::vector<std::string_view> names;
    for (const auto& [name, unused] : readers) names.push_back(name);
    if (auto known = check_fields(*all, names); !known) return known;
    for (const auto& field : *all) {
        if (auto done = readers.at(std::string_view(field.key()))(field.value()); !done)
            return done;
    }
    return {};
}

result<void> read_fields(std::string_view body,
                         const std::map<std::string_view, field_reader>& readers) {
    auto parsed = parse_json(body);
    if (!parsed) return fail(parsed.error());
    return read_fields(*parsed, readers);
}

field_reader texts(std::string_view name, std::vector<std::string>& into) {
    return [name, &into](const json::value& input) -> result<void> {
        const json::array* all = input.if_array();
        for (const json::value& one : all == nullptr ? json::array() : *all) {
            auto found = string_in(one);
            if (!found) return fail(wrong_field(name, "an array of strings"));
            into.emplace_back(*found);
        }
        if (all == nullptr) return fail(wrong_field(name, "an array of strings"));
        return {};
    };
}

} // namespace weft
