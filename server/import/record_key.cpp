#include "server/import/record_key.hpp"

#include "base/bytes.hpp"
#include "base/plain_text.hpp"
#include "json/extended.hpp"
#include "json/text.hpp"

#include <cmath>
#include <functional>
#include <ranges>
#include <utility>

namespace weft {
namespace json = boost::json;
namespace {

// Text, or an integer of any size. Nothing for anything else.
std::optional<std::string> key_in(const json::value& name) {
    if (auto text = verbatim_text(name))
        return text->starts_with('[') ? std::nullopt : std::optional<std::string>(*text);
    if (name.is_string()) return std::string(name.get_string());
    if (name.is_int64() || name.is_uint64()) return to_text(name);
    if (const json::object* object = name.if_object()) {
        auto extended = extended_value(*object);
        if (!extended) return std::nullopt;
        if (auto text = extended->as_text()) return std::string(*text);
        auto number = extended->as_int();
        return number ? std::optional(std::to_string(*number)) : std::nullopt;
    }
    // 3.0 is 3: some programs write every number so.
    constexpr double exact_max = 9'007'199'254'740'992;
    if (name.is_double() && std::abs(name.get_double()) <= exact_max &&
        std::trunc(name.get_double()) == name.get_double())
        return std::to_string(static_cast<std::int64_t>(name.get_double()));
    return std::nullopt;
}

} // namespace

std::vector<std::string_view> key_names(std::string_view key_field) {
    std::vector<std::string_view> out{key_field};
    if (!key_field.contains(',')) return out;
    for (const auto part : std::views::split(key_field, ','))
        out.push_back(trimmed(std::string_view(part.begin(), part.end())));
    return out;
}

result<std::string> key_of_record(const json::object& fields, std::string_view key_field) {
    auto part_in = [&](std::string_view name) -> result<std::string> {
        const json::value* content = fields.if_contains(name);
        if (content == nullptr)
            return fail(errc::invalid_argument,
                        "no field '" + std::string(name) + "' to be the key");
        if (auto part = key_in(*content)) return std::move(*part);
        return fail(errc::invalid_argument,
                    "the key field '" + std::string(name) + "' holds neither text nor an integer");
    };
    if (!key_field.contains(',') || fields.contains(key_field)) return part_in(key_field);
    const std::vector<std::string_view> names = key_names(key_field);
    std::string out;
    for (const std::string_view name : names | std::views::drop(1)) {
        auto part = part_in(name);
        if (!part) return part;
        out.append(*part).push_back(':');
    }
    out.pop_back();
    return out;
}

result<void> key_counter::add(std::string_view key, std::string_view record) {
    constexpr std::hash<std::string_view> hash_of;
    const auto content = static_cast<std::uint32_t>(hash_of(trimmed(record)));
    const auto [first, is_new] = by_key_.try_emplace(hash_of(key), first_record{content});
    if (is_new) return {};
    if (!std::exchange(first->second.is_repeated, true)) ++keys_repeated_;
    if (merges_ || first->second.hash == content) return {};
    return fail(errc::invalid_argument,
                "an earlier record has the key '" + presentable(std::string(key), 100) +
                    "', too. Name fields that tell them apart, as in --key a,b. If the file is a "
                    "log of changes, add --repeated merge");
}

} // namespace weft
