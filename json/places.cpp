#include "json/places.hpp"

#include "base/limits.hpp"
#include "crdt/json_array.hpp"
#include "json/text.hpp"
#include "replica/state/shown_objects.hpp"
#include "replica/structs/stored_part.hpp"

#include <algorithm>
#include <charconv>

namespace weft {
namespace json = boost::json;
namespace {

// Conflicts and watches name an element so, because its position may change.
result<std::optional<std::uint64_t>> position_of(const untyped_handle& list,
                                                 std::string_view name) {
    std::optional<std::uint64_t> out;
    auto was_read =
        list.inspect([&](const state_view& now, std::span<const std::string_view> path) {
            const std::vector<value> all = content_of_list(now, path).elements();
            auto found = std::ranges::find(all, value::of_object(name));
            if (found != all.end()) out = static_cast<std::uint64_t>(found - all.begin());
        });
    if (!was_read) return fail(was_read.error());
    if (!out)
        return fail(errc::not_found, list.place() + " no longer has the element of that name");
    return out;
}

// The position that `part` names in the list `at`; nothing if `at` is no list.
result<std::optional<std::uint64_t>> position_in(const untyped_handle& at,
                                                 const json::value& part) {
    auto types = at.types();
    if (!types) return fail(types.error());
    if (types->empty() || types->front().kind != type_kind::list)
        return std::optional<std::uint64_t>();
    if (part.is_int64() && part.get_int64() >= 0)
        return std::optional(static_cast<std::uint64_t>(part.get_int64()));
    std::string_view digits = string_in(part).value_or("");
    if (is_object_name(digits)) return position_of(at, digits);
    std::uint64_t out = 0;
    auto read = std::from_chars(digits.data(), digits.data() + digits.size(), out);
    if (digits.empty() || read.ec != std::errc() || read.ptr != digits.data() + digits.size())
        return fail(errc::invalid_argument,
                    at.place() + " is a list: expected a position, counted from 0");
    return std::optional(out);
}

std::optional<tagged_value> tagged_at(const untyped_handle& at) {
    std::optional<tagged_value> out;
    (void)at.inspect([&](const state_view& now, std::span<const std::string_view> path) {
        if (now.objects.find(path, type_id{}) == nullptr ||
            now.objects.creations_of(path.front()) == nullptr ||
            shown_types(now, path) != std::vector{type_id{}})
            return;
        const value content = stored_json(now, path, type_id{});
        auto fields = content.as_json() ? std::nullopt : fields_of_json(as_json_object(content));
        if (fields && fields->size() == 1)
            out = tagged_value{at, fields->front().first, fields->front().second};
    });
    return out;
}

result<place_below> walk_below(const object_scope& in, std::string_view key,
                               const json::value* input, bool is_sorted_set) {
    place_below out{in.untyped(key), in.untyped(key)};
    if (input == nullptr) return out;
    json::array parts = input->is_array() ? input->get_array() : json::array{*input};
    if (auto member = parts.size() == 1 ? string_in(parts[0]) : std::nullopt) {
        auto was_read =
            out.at.inspect([&](const state_view& now, std::span<const std::string_view> path) {
                is_sorted_set =
                    is_sorted_set || (now.objects.resident().may_hold(type_kind::sorted_set) &&
                                      now.objects.find(path, {type_kind::sorted_set}) != nullptr &&
                                      now.objects.find(path, {type_kind::map}) == nullptr);
            });
        if (was_read && is_sorted_set)
            return place_below{out.at.field(member_name(*member)), out.list};
    }
    auto no_name = [] {
        return fail(errc::invalid_argument,
                    "\"field\" must be a name, or an array of names, and of positions in lists");
    };
    if (parts.empty()) return no_name();
    // Each step starts at the key, so a path that no object has is refused before the first. The place of
    // a value in a list may come behind the last name.
    if (parts.size() > limits::map_depth_max + 1)
        return fail(errc::over_limit, "\"field\" has " + std::to_string(parts.size()) +
                                          " names, limit " + std::to_string(limits::map_depth_max));
    for (const json::value& part : parts) {
        if (out.is_value)
            return fail(errc::invalid_argument, "element " + std::to_string(*out.position) +
                                                    " of " + out.at.place() +
                                                    " is a value: it has no fields or elements");
        auto position = position_in(out.at, part);
        if (!position) return fail(position.error());
        out.position = *position;
        if (out.position) {
            out.list = out.at;
            auto object = out.list.object_at(*out.position);
            if (!object && object.error().code != errc::wrong_type) return fail(object.error());
            out.is_value = !object;
            if (object) out.at = *object;
            continue;
        }
        auto name = string_in(part);
        if (!name) return no_name();
        if (&part != parts.data() && !out.tagged && (out.tagged = tagged_at(out.at)))
            out.tagged->is_named = &part == &parts.back() && *name == out.tagged->field;
        out.at = out.at.field(*name);
    }
    return out;
}

} // namespace

result<place_below> find_below(const object_scope& in, std::string_view key,
                               const json::value* below, std::optional<type_id> asked) {
    // The member of a sorted set is named like a field, and is itself a register.
    const bool is_member = asked == type_id{type_kind::sorted_set} && below != nullptr &&
                           (!below->is_array() || below->get_array().size() == 1);
    auto out = walk_below(in, key, below, is_member);
    if (!out || !asked || is_member) return out;
    out->at = out->at.as(asked);
    result<void> allowed;
    if (below != nullptr)
        (void)out->at.inspect([&](const state_view&, std::span<const std::string_view> path) {
            allowed = check_place(asked->kind, path);
        });
    return allowed ? out : fail(allowed.error());
}

result<void> place_below::untag() const {
    if (!tagged) return {};
    auto gone = tagged->at.remove();
    return gone ? tagged->at.field(tagged->field).set(tagged->content) : gone;
}

result<void> place_below::set(value content, json_as how, std::string_view key_field) const {
    const bool is_map = position && !is_value &&
                        type_in_object_name(at.name()) == static_cast<std::uint8_t>(type_kind::map);
    if (position && (is_value || (is_map && bracket_of(as_json_object(content)) == '{')))
        return list.replace(*position, content, how, key_field);
    return at.set(std::move(content), how, key_field);
}

result<void> place_below::remove() const {
    return position ? list.erase(*position, 1) : at.remove();
}

} // namespace weft
