#include "json/extended.hpp"

#include "base/system/c_locale.hpp"
#include "crdt/json_scanner.hpp"
#include "json/text.hpp"
#include "json/values.hpp"

#include <array>
#include <charconv>
#include <chrono>
#include <cmath>
#include <cstdlib>
#include <string>

namespace weft {
namespace json = boost::json;
namespace {

std::optional<std::int64_t> integer_in(const json::value& from) {
    if (from.is_int64()) return from.get_int64();
    const json::string* text = from.if_string();
    if (text == nullptr) return std::nullopt;
    std::int64_t out = 0;
    auto done = std::from_chars(text->data(), text->data() + text->size(), out);
    bool whole = done.ec == std::errc() && done.ptr == text->data() + text->size();
    return whole ? std::optional(out) : std::nullopt;
}

// "1815-12-10T00:00:00.000+01:00", in Unix milliseconds; also before 1970.
std::optional<std::int64_t> time_in(const std::string& text) {
    int year = 0;
    unsigned month = 0;
    unsigned day = 0;
    int hour = 0;
    int minute = 0;
    double second = 0;
    char zone = 0;
    int zone_hour = 0;
    int zone_minute = 0;
    const c_locale with_point;
    int read = std::sscanf(text.c_str(), "%d-%u-%uT%d:%d:%lf%c%2d:%2d", &year, &month, &day, &hour,
                           &minute, &second, &zone, &zone_hour, &zone_minute);
    std::chrono::year_month_day date{std::chrono::year(year), std::chrono::month(month),
                                     std::chrono::day(day)};
    bool known_zone = zone == 'Z' || ((zone == '+' || zone == '-') && read >= 8);
    bool known_time =
        hour >= 0 && hour <= 24 && minute >= 0 && minute < 60 && second >= 0 && second < 61;
    if (read < 7 || !date.ok() || !known_time || !known_zone) return std::nullopt;
    std::int64_t minutes = (zone == '-' ? 1 : -1) * (std::int64_t(zone_hour) * 60 + zone_minute);
    if (zone == 'Z') minutes = 0;
    std::int64_t days = std::chrono::sys_days(date).time_since_epoch().count();
    return ((days * 24 + hour) * 60 + minute + minutes) * 60'000 + std::llround(second * 1'000);
}

} // namespace

std::optional<value> extended_value(const json::object& from) {
    if (from.size() != 1 || !from.begin()->key().starts_with('$')) return std::nullopt;
    std::string_view what = from.begin()->key();
    const json::value& content = from.begin()->value();
    const json::string* text = content.if_string();
    if (what == "$date") {
        std::optional<std::int64_t> ms = integer_in(content);
        if (text != nullptr) ms = time_in(std::string(*text));
        if (const json::object* inside = content.if_object();
            inside && inside->contains("$numberLong"))
            ms = integer_in(inside->at("$numberLong"));
        return ms ? std::optional(value::of_time_ms(*ms)) : std::nullopt;
    }
    if (what == "$numberLong" || what == "$numberInt") {
        auto number = integer_in(content);
        return number ? std::optional(value(*number)) : std::nullopt;
    }
    if (text == nullptr) return std::nullopt;
    if (what == "$numberDouble") {
        const c_locale with_point;
        char* end = nullptr;
        const double number = std::strtod(text->c_str(), &end); // knows Infinity and NaN, too
        return text->empty() || *end != '\0' ? std::nullopt : std::optional(value(number));
    }
    if (what == "$oid" || what == "$numberDecimal" || what == "$uuid" || what == "$symbol")
        return value(std::string(*text));
    return std::nullopt;
}

std::optional<std::string> with_plain_arrays(std::string_view json_text) {
    if (!json_text.contains("\"$")) return std::nullopt;
    std::string out;
    std::size_t copied = 0;
    std::size_t arrays = 0; // that are open
    for (std::size_t at = 0; at < json_text.size(); ++at) {
        const char c = json_text[at];
        if (c == '"') at = json_closing_quote(json_text, at + 1);
        if (c == '[') ++arrays;
        if (c == ']') --arrays;
        if (c != '{' || arrays == 0 ||
            !json_text.substr(json_text.find_first_not_of(json_blank, at + 1)).starts_with("\"$"))
            continue;
        const std::string_view rest = json_text.substr(at);
        const std::string_view wrapper = rest.substr(0, json_end().find(rest, 0));
        const auto parsed = parse_json(wrapper);
        const auto plain = parsed ? extended_value(parsed->as_object()) : std::nullopt;
        if (!plain) continue;
        out.append(json_text.substr(copied, at - copied)).append(to_text(json_of(*plain)));
        copied = at + wrapper.size();
        at = copied - 1;
    }
    if (copied == 0) return std::nullopt;
    return out.append(json_text.substr(copied));
}

std::optional<std::string> with_numbers_of_python(std::string_view json_text) {
    struct spelling {
        std::string_view python;
        std::string_view extended;
        std::string_view in_array;
    };
    constexpr std::array spellings{
        spelling{"NaN", R"({"$numberDouble":"NaN"})", R"({"real":"nan"})"},
        spelling{"Infinity", R"({"$numberDouble":"Infinity"})", R"({"real":"inf"})"},
        spelling{"-Infinity", R"({"$numberDouble":"-Infinity"})", R"({"real":"-inf"})"},
    };
    std::string out;
    std::size_t copied = 0;
    std::size_t arrays = 0; // that are open
    for (std::size_t at = 0; at < json_text.size(); ++at) {
        char c = json_text[at];
        if (c == '"') at = json_closing_quote(json_text, at + 1);
        if (c == '[') ++arrays;
        if (c == ']' && arrays > 0) --arrays;
        if (c != 'N' && c != 'I' && c != '-') continue;
        for (const spelling& one : spellings) {
            if (!json_text.substr(at).starts_with(one.python)) continue;
            out += json_text.substr(copied, at - copied);
            out += arrays > 0 ? one.in_array : one.extended;
            copied = at + one.python.size();
            at = copied - 1;
            break;
        }
    }
    if (copied == 0) return std::nullopt;
    return out.append(json_text.substr(copied));
}

} // namespace weft
