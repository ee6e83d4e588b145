#include "replica/state/type_rules.hpp"

#include "crdt/json_array.hpp"
#include "replica/state/object_path.hpp"
#include "replica/state/shown_objects.hpp"

#include <algorithm>
#include <array>

namespace weft {

taking_kinds kinds_taking(write_kind what) {
    static constexpr std::array assigned = {
        type_kind::lww_register,      type_kind::mv_register, type_kind::enable_wins_flag,
        type_kind::disable_wins_flag, type_kind::text,        type_kind::list};
    static constexpr std::array sets = {type_kind::add_wins_set, type_kind::remove_wins_set,
                                        type_kind::grow_set};
    static constexpr std::array sequences = {type_kind::list, type_kind::text};
    static constexpr std::array counters = {type_kind::counter, type_kind::grow_counter,
                                            type_kind::bounded_counter};
    switch (what) {
        case write_kind::assignment: return assigned;
        case write_kind::membership: return sets;
        case write_kind::position: return sequences;
        case write_kind::increment: break;
    }
    return counters;
}

bool takes(type_id type, write_kind what) {
    return std::ranges::count(kinds_taking(what), type.kind) > 0;
}

bool can_read_as(type_id type, const value& content) {
    std::string_view json = content.as_json().value_or("");
    auto elements = [&] { return elements_of_json(content).value_or(std::vector<value>()); };
    switch (type.kind) {
        case type_kind::lww_register: return true;
        case type_kind::mv_register: return elements().size() == 1;
        case type_kind::counter:
        case type_kind::grow_counter: return whole_number(content).has_value();
        case type_kind::enable_wins_flag:
        case type_kind::disable_wins_flag: return content.as_bool().has_value();
        case type_kind::add_wins_set:
        case type_kind::remove_wins_set:
        case type_kind::grow_set:
            return json.starts_with('[') && std::ranges::all_of(elements(), [&](const value& one) {
                       return admits(type.element, one);
                   });
        case type_kind::text: return content.as_text().has_value();
        case type_kind::list: return json.starts_with('[');
        case type_kind::map: return json.starts_with('{');
        case type_kind::bounded_counter:
        case type_kind::list_objects:
        case type_kind::expiry:
        case type_kind::remove_wins_map:
        case type_kind::sorted_set: break;
    }
    return false;
}

type_id set_type_for(std::span<const value> elements) {
    auto kind = elements.empty() ? element_kind::any : element_kind_for(elements.front());
    bool are_alike = std::ranges::all_of(
        elements, [&](const value& one) { return element_kind_for(one) == kind; });
    return {type_kind::add_wins_set, are_alike ? kind : element_kind::any};
}

error type_refusal(path_names path, type_id held, type_id wanted) {
    if (is_sequence(held.kind) && is_set(wanted.kind))
        return {errc::wrong_type,
                shown(path) + " is a " + to_string(held) +
                    ", whose elements have positions: insert or remove them with --at N"};
    if (takes(held, write_kind::increment) && wanted == type_id{})
        return {errc::wrong_type,
                shown(path) + " holds a " + to_string(held) +
                    ", and a register is written; increment it, or delete it first"};
    bool converts = held == type_id{} && is_sequence(wanted.kind);
    return {errc::wrong_type, shown(path) + " holds a " + to_string(held) + ", and a " +
                                  to_string(wanted) + " is written; delete " +
                                  (converts ? "or convert " : "") + "what is there first"};
}

error content_refusal(path_names path, type_id held, const value& content) {
    constexpr std::size_t shown_bytes_max = 80;
    std::string given = presentable(to_string(content), shown_bytes_max);
    std::string why = " is a " + to_string(held) + ", which cannot hold " + given +
                      "; delete what is there first";
    if (held.kind == type_kind::text) {
        why = " is a text, and " + given + " is not a string: put it in quotes, or use --string";
    } else if (held.kind == type_kind::list) {
        why = " is a list; set it to a JSON array, with --json";
    } else if (applies_to(action::enable, held.kind)) {
        why = " is a flag; set it to true or false";
    }
    return {errc::wrong_type, shown(path) + why};
}

result<type_id> choose_in(const state_view& now, const map_store* above, path_names path,
                          taking_kinds taking, type_id otherwise) {
    if (above == nullptr) return otherwise;
    std::optional<type_id> first;
    std::optional<type_id> taker;
    bool several = false;
    const auto& children = above->children();
    for (auto at = children.lower_bound(child_ref{path.back(), before_all_types});
         at != children.end() && at->key.name() == path.back(); ++at) {
        if (!is_shown(*at, path.first(path.size() - 1), &now.conflicts)) continue;
        type_id type = at->key.type();
        if (!first) first = type;
        if (std::find(taking.begin(), taking.end(), type.kind) == taking.end()) continue;
        several = taker.has_value();
        if (!taker) taker = type;
    }
    if (!first) return otherwise;
    // One set decides what its elements are; of several, the members' kind does.
    if (taker) return several && is_set(otherwise.kind) ? otherwise : *taker;
    return fail(type_refusal(path, *first, otherwise));
}

result<const map_store*> map_in(const state_view& now, const map_store* above, path_names path,
                                type_kind kind) {
    auto type = choose_in(now, above, path, {&kind, 1}, {kind});
    if (!type) return fail(type.error());
    const object* there = above == nullptr ? nullptr : above->find({path.back(), *type});
    return there == nullptr ? nullptr : &there->as<map_store>();
}

result<const map_store*> map_around(const state_view& now, path_names path) {
    const map_store* above = &now.objects.root_of(path.front());
    for (std::size_t depth = 1; depth < path.size() && above != nullptr; ++depth) {
        if (is_object_name(path[depth])) {
            const object* there = above->find({path[depth - 1], {type_kind::list_objects}});
            above = there == nullptr ? nullptr : &there->as<map_store>();
            continue;
        }
        auto map = map_in(now, above, path.first(depth), container_of(path[depth]).kind);
        if (!map) return map;
        above = *map;
    }
    return above;
}

} // namespace weft
