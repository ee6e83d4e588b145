#include "json/document_put.hpp"

#include "crdt/json_array.hpp"
#include "json/extended.hpp"
#include "json/values.hpp"
#include "replica/structs/stored_part.hpp"

#include <algorithm>

namespace weft {
namespace {

struct field_before_put {
    std::optional<type_id> type;
    value content;      // null for a map
    bool waits = false; // for a person to settle its conflict
};

result<field_before_put> look_before_put(const untyped_handle& field) {
    field_before_put out;
    auto was_read = field.inspect([&](const state_view& now, path_names path) {
        const std::vector<type_id> types = shown_types(now, path);
        if (types.empty()) return;
        const type_id type = out.type.emplace(types.front());
        if (type.kind != type_kind::map) out.content = stored_json(now, path, type);
        const auto open = now.conflicts.conflict_at(now.objects, path, type);
        out.waits = open && open->waits();
    });
    return was_read ? result<field_before_put>(out) : fail(was_read.error());
}

// The one value that a JSON object stands for; nothing if it is a map.
std::optional<value> single_value_for(const boost::json::value& given,
                                      const field_before_put& old) {
    if (old.type == type_id{type_kind::map} || extended_value(given.get_object()))
        return std::nullopt;
    auto out = bracket_of(old.content) == '{' ? value::of_json(to_text(given)) : value_of(given);
    return out ? std::optional(std::move(*out)) : std::nullopt;
}

// Whether a part is like {"bytes":"AB"}, which would read back in lower case.
bool has_bytes_in_capitals(const boost::json::value& given) {
    if (const auto* all = given.if_array()) return std::ranges::any_of(*all, has_bytes_in_capitals);
    if (!given.is_object()) return false;
    if (const auto one = value_of(given); one && one->kind() == value_kind::binary)
        return json_of(*one) != given;
    return std::ranges::any_of(given.get_object(),
                               [](const auto& one) { return has_bytes_in_capitals(one.value()); });
}

auto refuse_capitals(const untyped_handle& field) {
    return fail(errc::invalid_argument,
                field.place() + R"(: an object like {"bytes":"AB"} is stored as bytes, and loses )"
                                "its capitals. Write bytes in lower case; to keep a text, write "
                                "that field by its path");
}

} // namespace

result<void> document_put::take_from(const untyped_handle& map, boost::json::object& fields) {
    boost::json::object left;
    for (auto& [name, given] : fields) {
        auto is_taken = take(map.field(name), given);
        if (!is_taken) return fail(is_taken.error());
        if (!*is_taken) left.emplace(name, std::move(given));
    }
    fields = std::move(left);
    return {};
}

result<bool> document_put::take(const untyped_handle& field, boost::json::value& given) {
    auto old = look_before_put(field);
    if (!old) return fail(old.error());
    const type_kind held = old->type.value_or(type_id{}).kind;
    auto assign = [&](const value& content, json_as how, bool replaces) {
        writes_.emplace_back([=, key_field = key_field_] {
            auto gone = replaces ? field.remove() : result<void>();
            return gone ? field.set(content, how, key_field) : gone;
        });
    };
    if (given.is_object()) {
        const auto content = single_value_for(given, *old);
        if (!content) return take_from(field, given.get_object()).map([] { return false; });
        if (content->kind() == value_kind::binary && old->content.kind() != value_kind::binary &&
            has_bytes_in_capitals(given))
            return refuse_capitals(field);
        if (*content != old->content || old->waits)
            assign(*content, json_as::neighbours, is_set(held) || held == type_kind::list);
        return true;
    }
    const value wanted = value_of(given).value_or(value::absent());
    // Written again, a stale new name of a renamed field would win over the former name.
    if (old->type == type_id{} && wanted == old->content && !old->waits &&
        !(makes_maps_ && wanted.as_json()))
        return true;
    const std::vector<value> elements = elements_of_json(wanted).value_or(std::vector<value>());
    if (elements.empty()) return false;
    const bool are_opened = makes_maps_ || held == type_kind::list || is_set(held);
    if (are_opened && !old->content.as_json().value_or("").contains(R"({"bytes":)") &&
        has_bytes_in_capitals(parse_json(to_text(given)).value_or(nullptr)))
        return refuse_capitals(field);
    if (makes_maps_ &&
        std::ranges::all_of(elements, [](const value& one) { return bracket_of(one) == '{'; })) {
        assign(wanted, json_as::maps, old->type && (is_register(held) || held == type_kind::map));
        return true;
    }
    if (held == type_kind::list && !key_field_.empty()) {
        assign(wanted, json_as::neighbours, false);
        return true;
    }
    if (held == type_kind::mv_register) return wanted == old->content; // it reads as an array
    if (!is_set(held)) return false;
    std::vector<value> stored = elements_of_json(old->content).value_or(std::vector<value>());
    std::ranges::sort(stored);
    std::vector<value> added = elements;
    std::erase_if(added, [&](const value& one) { return std::ranges::binary_search(stored, one); });
    if (std::ranges::any_of(added, [](const value& one) { return one.as_json().has_value(); }))
        return false;
    if (!added.empty()) writes_.emplace_back([=] { return field.add(added); });
    return true;
}

result<void> document_put::write() const {
    for (const auto& one : writes_) {
        if (auto done = one(); !done) return done;
    }
    return {};
}

} // namespace weft
