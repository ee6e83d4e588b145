#include "replica/structs/stored_content.hpp"

#include "crdt/json_array.hpp"
#include "replica/structs/packed_members.hpp"
#include "replica/structs/record_shape.hpp"

#include <algorithm>
#include <set>

namespace weft {
namespace {

bool is_any_number(const value& one) {
    return one.kind() == value_kind::integer || one.kind() == value_kind::real;
}

bool is_empty_part(const member_tree& part) {
    return part.is_absent ||
           (part.what != member_tree::form::value &&
            std::ranges::all_of(part.parts, is_empty_part) && part.what != member_tree::form::list);
}

} // namespace

bool reads_as(const member_tree& part, const value& stored) {
    if (part.is_absent) return stored == value();
    if (part.reread != nullptr) return part.reread(stored) == part.content;
    return stored == part.content || (is_any_number(stored) && is_any_number(part.content) &&
                                      std::is_eq(compare_as_sql(stored, part.content)));
}

bool is_stored_map(const stored_fields& map, const member_tree& whole, bool as_read) {
    if (whole.what != member_tree::form::record) {
        std::set<std::string_view> names;
        for (const member_tree& one : whole.parts) names.insert(one.name);
        for (std::string_view name : map.names()) {
            if (!names.contains(name)) return false;
        }
    }
    return std::ranges::all_of(
        whole.parts, [&](const member_tree& one) { return is_stored(map, one, as_read); });
}

bool is_stored(const stored_fields& in, const member_tree& part, bool as_read) {
    using form = member_tree::form;
    std::string_view name = in.name_in_use(part.name, part.former);
    if (!in.find(name) || (in.is_null(name) && part.what != form::value))
        return is_empty_part(part) || (part.what == form::list && part.parts.empty()) ||
               (as_read && !part.is_optional &&
                (part.what == form::value || part.what == form::record));
    if (part.is_absent) return in.is_null(name);
    if (part.what == form::value) {
        value made;
        const value* stored = in.value_of(part.name, part.former, made);
        return stored != nullptr && reads_as(part, *stored);
    }
    if (part.what == form::set) {
        std::set<value> wanted;
        for (const member_tree& one : part.parts) wanted.insert(one.content);
        std::vector<value> stored = in.set(name, part.type.element);
        return std::set<value>(stored.begin(), stored.end()) == wanted;
    }
    if (is_list_of_values(part)) {
        value made;
        const value* stored = in.value_of(part.name, part.former, made);
        auto elements = stored == nullptr ? std::nullopt : elements_of_json(*stored);
        return elements && std::ranges::equal(part.parts, *elements, reads_as);
    }
    auto is_same = [&](const stored_fields& map, const member_tree& one) {
        return is_stored_map(map, one, as_read);
    };
    if (part.what == form::list) return std::ranges::equal(in.list(name), part.parts, is_same);
    auto map = part.is_whole ? in.whole(name) : in.map(name);
    return map && is_same(*map, part);
}

std::optional<std::string> unknown_field(const stored_fields& map, const member_tree& as_read) {
    using form = member_tree::form;
    for (std::string_view name : map.names()) {
        const auto part = std::ranges::find_if(as_read.parts, [&](const member_tree& one) {
            return one.name == name ||
                   std::ranges::count(one.former, name, &former_field::name) > 0;
        });
        std::optional<std::string> out;
        if (part == as_read.parts.end()) {
            if (as_read.what == form::record) out = name;
        } else if (part->what == form::list && !is_list_of_values(*part)) {
            const std::vector<stored_fields> rows = map.list(name);
            for (std::size_t at = 0; !out && at < std::min(rows.size(), part->parts.size()); ++at)
                out = unknown_field(rows[at], part->parts[at]);
        } else if (!part->is_absent && part->what != form::value && part->what != form::set &&
                   part->what != form::list) {
            if (const auto inner = part->is_whole ? map.whole(name) : map.map(name))
                out = unknown_field(*inner, *part);
        }
        if (out) return out;
    }
    return std::nullopt;
}

bool has_unseen_value(const stored_fields& in, const member_tree& as_read) {
    using form = member_tree::form;
    if (as_read.what == form::set || as_read.what == form::list) return false;
    std::string_view name = in.name_in_use(as_read.name, as_read.former);
    const field_view field = in.find(name);
    if (!field) return false;
    if (field.writes() > 0) {
        if (as_read.is_whole)
            return in.is_governed(as_read.name, as_read.former) && !is_stored(in, as_read, true);
        if (as_read.what != form::value || !in.is_governed(as_read.name, as_read.former))
            return false;
        value made;
        const value* stored = in.value_of(as_read.name, as_read.former, made);
        return stored != nullptr && !reads_as(as_read, *stored);
    }
    auto map = field.type().kind == type_kind::map && as_read.what != form::value ? in.map(name)
                                                                                  : std::nullopt;
    if (!map) return false;
    auto is_unseen = [&](const member_tree& one) { return has_unseen_value(*map, one); };
    auto is_new_entry = [&](std::string_view entry) {
        return std::ranges::count(as_read.parts, entry, &member_tree::name) == 0 &&
               is_unseen({.name = std::string(entry), .is_absent = true});
    };
    return std::ranges::any_of(as_read.parts, is_unseen) ||
           (as_read.what != form::record && std::ranges::any_of(map->names(), is_new_entry));
}

bool was_emptied_unseen(const stored_fields& in, const member_tree& as_read) {
    std::string_view name = in.name_in_use(as_read.name, as_read.former);
    if (!as_read.is_optional || is_empty_part(as_read) || in.find(name)) return false;
    if (as_read.what == member_tree::form::value || as_read.is_whole)
        return in.is_governed(as_read.name, as_read.former);
    if (as_read.what == member_tree::form::set || as_read.what == member_tree::form::list)
        return false;
    const stored_fields gone = in.below(name, nullptr);
    return std::ranges::any_of(as_read.parts, [&](const member_tree& one) {
        return one.what == member_tree::form::value && !one.is_absent &&
               gone.is_governed(one.name, one.former);
    });
}

} // namespace weft
