#include "server/http/rule_json.hpp"

#include "base/known_names.hpp"
#include "base/limits.hpp"
#include "json/values.hpp"
#include "resolve/rule_codec.hpp"

namespace weft {
namespace json = boost::json;
namespace {

std::string text_with_customs(const resolver& how) {
    std::string out;
    for (const strategy& one : how.chain()) {
        const bool is_own = rule_functions().strategy_named(one.name).is_missing;
        out += (out.empty() ? "" : " > ") + (is_own ? "custom(" + one.name + ")" : one.name);
    }
    return out.empty() ? "manual" : out;
}

result<void> take_rule_text(std::string_view name, const std::string& text, rule& into) {
    if (name == "key") into.key = text;
    if (name == "field") into.field = text;
    if (name == "check") into.check = rule_functions().check_named(text);
    if (name == "type") {
        const auto type = parse_type(text);
        if (!type) return fail(errc::invalid_argument, "no type '" + text + "'");
        into.type = type->kind;
    }
    if (name != "resolve") return {};
    auto how = parse_with_customs(text);
    if (!how) return fail(how.error());
    into.how = std::move(*how);
    return {};
}

result<void> take_rule_setting(std::string_view name, const json::value& content, rule& into) {
    auto expected = [name](const char* what) {
        return fail(errc::invalid_argument, "'" + std::string(name) + "' must be " + what);
    };
    const std::vector<std::string_view> all{"key",           "field", "type", "resolve",
                                            "keeps_removes", "min",   "max",  "check"};
    if (std::ranges::count(all, name) == 0)
        return fail(errc::invalid_argument, unknown_name("part of a rule", name, all));
    if (name == "keeps_removes") {
        if (!content.is_bool()) return expected("true or false");
        into.keeps_removes = content.get_bool();
    } else if (name == "min" || name == "max") {
        const auto bound = whole_value_of(content); // also {"real":"inf"}
        if (!bound) return expected("a number");
        (name == "min" ? into.min : into.max) = *bound;
    } else {
        if (!content.is_string()) return expected("a text");
        return take_rule_text(name, std::string(content.get_string()), into);
    }
    return {};
}

} // namespace

result<resolver> parse_with_customs(std::string_view text, std::span<const strategy> known) {
    constexpr std::string_view opening = "custom(";
    std::vector<strategy> named;
    for (std::size_t at = text.find(opening);
         at != text.npos && named.size() <= limits::strategies_max;) {
        const std::size_t end = text.find(')', at);
        if (end != text.npos && end > at + opening.size())
            named.push_back({.name = std::string(text.substr(at, end + 1 - at)),
                             .resolve = {},
                             .is_missing = true});
        at = text.find(opening, end);
    }
    auto parsed = parse_resolver(text, named);
    if (!parsed) return parsed;
    std::vector<strategy> chain = parsed->chain();
    for (strategy& one : chain) {
        if (!one.is_missing) continue;
        one.name = one.name.substr(opening.size(), one.name.size() - opening.size() - 1);
        const auto own = std::ranges::find(known, one.name, &strategy::name);
        if (own != known.end()) one = *own;
    }
    return resolver(std::move(chain));
}

json::value settings_of(const rules& all) {
    json::array out;
    for (const rule& one : all.all()) {
        json::object settings;
        if (!one.key.empty()) settings["key"] = one.key;
        if (!one.field.empty()) settings["field"] = one.field;
        if (one.type) settings["type"] = to_string(type_id{*one.type});
        if (one.how) settings["resolve"] = text_with_customs(*one.how);
        if (one.keeps_removes) settings["keeps_removes"] = true;
        if (one.min) settings["min"] = json_of(*one.min);
        if (one.max) settings["max"] = json_of(*one.max);
        if (one.check) settings["check"] = one.check->name;
        out.push_back(std::move(settings));
    }
    return out;
}

result<rules> rules_from_settings(const json::value& all) {
    if (!all.is_array()) return fail(errc::invalid_argument, "expected an array of rules");
    if (auto fits = rules::check_count(all.get_array().size()); !fits) return fail(fits.error());
    std::vector<rule> out;
    for (const json::value& one : all.get_array()) {
        const std::string where = "rule " + std::to_string(out.size() + 1) + ": ";
        if (!one.is_object()) return fail(errc::invalid_argument, where + "expected an object");
        rule& into = out.emplace_back();
        for (const auto& setting : one.get_object()) {
            if (auto taken = take_rule_setting(setting.key(), setting.value(), into); !taken)
                return fail(taken.error().code, where + taken.error().detail);
        }
    }
    return rules::make(std::move(out));
}

} // namespace weft
