#include "server/http/text_reading.hpp"

#include "json/values.hpp"

#include <charconv>
#include <string>
#include <utility>
#include <vector>

namespace weft {
namespace json = boost::json;
namespace {

json::object json_of_part(const text_part& part) {
    json::object attributes;
    for (const auto& [name, content] : part.attributes) attributes[name] = json_of(content);
    json::object out{{"attributes", std::move(attributes)}};
    if (part.embedded.is_absent()) {
        out["text"] = part.text;
    } else {
        out["embedded"] = json_of(part.embedded);
    }
    return out;
}

// Answers each item of a parameter that is a list with commas.
template <class Answer>
result<void> answer_each(json::object& out, const http_request& request, const char* parameter,
                         Answer answer) {
    const auto given = request.find_parameter(parameter);
    if (!given) return {};
    json::array all;
    for (std::string_view left = *given; !left.empty();) {
        const std::string_view item = left.substr(0, left.find(','));
        left.remove_prefix(std::min(left.size(), item.size() + 1));
        result<json::value> one = answer(item);
        if (!one)
            return fail(one.error().code,
                        "the parameter '" + std::string(parameter) + "': " + one.error().detail);
        all.push_back(std::move(*one));
    }
    out[parameter] = std::move(all);
    return {};
}

} // namespace

result<void> describe_text(json::object& out, const untyped_handle& text,
                           const http_request& request, text_questions asked) {
    if (asked.parts) {
        const auto parts = text.parts();
        if (!parts) return fail(parts.error());
        json::array& all = out["parts"].emplace_array();
        for (const text_part& one : *parts) all.emplace_back(json_of_part(one));
    }
    auto anchor_of = [&](std::string_view item) -> result<json::value> {
        std::uint64_t at = 0;
        const auto read = std::from_chars(item.data(), item.data() + item.size(), at);
        if (read.ec != std::errc() || read.ptr != item.data() + item.size())
            return fail(errc::invalid_argument,
                        "'" + std::string(item) + "' is no position; they count from 0");
        const auto made = text.anchor(at, asked.behind);
        return made ? result<json::value>(json::string(to_string(*made))) : fail(made.error());
    };
    auto index_of_anchor = [&](std::string_view item) -> result<json::value> {
        const auto anchor = parse_anchor(item);
        const auto at = anchor ? text.index(*anchor) : fail(anchor.error());
        return at ? result<json::value>(json::value(std::uint64_t{*at})) : fail(at.error());
    };
    auto done = answer_each(out, request, "anchors", anchor_of);
    return done ? answer_each(out, request, "indexes", index_of_anchor) : done;
}

} // namespace weft
