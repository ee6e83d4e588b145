#include "replica/structs/plain_content.hpp"

#include "crdt/json_array.hpp"
#include "crdt/sequence/list_edits.hpp"
#include "replica/api/sequence_handles.hpp"
#include "replica/state/object_content.hpp"
#include "replica/state/shown_objects.hpp"
#include "replica/structs/merging.hpp"
#include "replica/structs/stored_part.hpp"

#include <algorithm>
#include <array>
#include <set>

namespace weft {
namespace {

// An insertion looks at so many elements on each side.
constexpr std::size_t neighbours_max = 8;

bool is_json_object(const value& one) { return bracket_of(one) == '{'; }

std::vector<value> elements_or_none(const value& array) {
    return elements_of_json(array).value_or(std::vector<value>());
}

// Of a name that comes twice, the last counts.
std::map<std::string, value, std::less<>> fields_by_name(const value& content) {
    std::map<std::string, value, std::less<>> out;
    if (auto fields = fields_of_json(content)) {
        for (auto& [name, one] : *fields) out[name] = std::move(one);
    }
    return out;
}

// JSON in the form that merging.hpp compares. The field `id` is the key of an element.
member_tree tree_of_json(const value& content) {
    member_tree out;
    if (!content.as_json()) {
        out.content = content;
    } else if (is_json_object(content)) {
        out.what = member_tree::form::dictionary;
        out.content = value::of_json("{}").value_or(value());
        for (const auto& [name, one] : fields_by_name(content)) {
            out.parts.push_back(tree_of_json(one));
            out.parts.back().name = name;
            out.parts.back().is_key = name == "id";
        }
    } else {
        out.what = member_tree::form::list;
        out.content = value::of_json("[]").value_or(value());
        for (const value& one : elements_or_none(content)) out.parts.push_back(tree_of_json(one));
    }
    return out;
}

bool is_same_json(const value& one, const value& other) {
    return one == other || is_same_content(tree_of_json(one), tree_of_json(other));
}

member_tree tree_of_element(const value& content, std::string_view key_field) {
    member_tree out = tree_of_json(content);
    if (key_field.empty() || std::ranges::count(out.parts, key_field, &member_tree::name) == 0)
        return out;
    for (member_tree& field : out.parts) field.is_key = field.name == key_field;
    return out;
}

// Gives the parts of a tree the types that they are stored as.
void note_stored_types(const stored_part& stored, member_tree& into) {
    for (const stored_part& field : stored.parts) {
        const auto part = std::ranges::find(into.parts, field.name, &member_tree::name);
        if (part == into.parts.end()) continue;
        part->type = field.type.value_or(type_id{});
        if (part->type.kind == type_kind::map) note_stored_types(field, *part);
    }
}

// Whether the stored object can be edited so that it reads as `content`.
bool can_become(const stored_part& old, const value& content) {
    if (!old.type) return false;
    if (can_read_as(*old.type, content)) return true;
    auto tagged = fields_by_name(as_json_object(content));
    return old.type->kind == type_kind::map && !tagged.empty() &&
           std::ranges::count(old.parts, tagged.begin()->first, &stored_part::name) > 0;
}

// After the first error it does nothing more.
class content_writer {
public:
    content_writer(store_access& all, path_names path, json_as how, std::string_view key_field)
        : all_(all), path_(path.begin(), path.end()), how_(how), key_field_(key_field) {}

    result<void> outcome;

    // Makes the object at the path read as `content`. `old` is null if it is new.
    void write(const stored_part* old, type_id type, const value& content,
               const usual_types& usual) {
        if (type.kind == type_kind::map) return write_map(old, content, usual);
        if (type.kind == type_kind::list)
            return splice(0, old == nullptr ? std::span<const stored_part>() : old->parts,
                          elements_or_none(content), usual.elements());
        if (is_set(type.kind)) return write_set(old, type, content);
        if (is_plain_counter(type.kind)) return write_counter(old, type, content);
        if (type.kind == type_kind::text)
            return edit(type, [&](sequence_target& to) {
                return assign_text(to, content.as_text().value_or(""));
            });
        if (type.kind == type_kind::lww_register) return apply(type, action::write, content);
        if (type.kind == type_kind::mv_register)
            return apply(type, action::write, elements_or_none(content).front());
        apply(type, content == value(true) ? action::enable : action::disable);
    }

    // `old` are the elements from position `first` on that `wanted` replaces.
    void splice(std::uint32_t first, std::span<const stored_part> old,
                std::span<const value> wanted, const usual_types& usual, bool may_edit = true) {
        std::vector<member_tree> before;
        std::vector<member_tree> after;
        for (const stored_part& one : old)
            note_stored_types(one, before.emplace_back(tree_of_element(one.content, key_field_)));
        for (const value& one : wanted) after.push_back(tree_of_element(one, key_field_));
        const auto origins = match_elements(before, after);
        struct new_object {
            std::size_t of;
            type_id type;
            std::uint32_t position;
            std::size_t index;
        };
        std::vector<new_object> fresh;
        std::vector<bool> stays(old.size());
        rearrangement how;
        std::uint32_t next = first; // the position behind the last element that stays
        for (std::size_t at = 0; at < wanted.size(); ++at) {
            const element_origin from = origins[at].value_or(element_origin{});
            const stored_part* was = origins[at] ? &old[from.at] : nullptr;
            if (was != nullptr && !is_same_content(before[from.at], after[at]) &&
                !(may_edit && edit_element(*was, wanted[at], usual)))
                was = nullptr;
            if (was != nullptr && !from.moved) {
                stays[from.at] = true;
                next = first + static_cast<std::uint32_t>(from.at) + 1;
                continue;
            }
            std::vector<value>& row = how.inserted[next];
            auto type = was == nullptr ? type_of_element(wanted[at], usual) : std::nullopt;
            if (type) fresh.push_back({at, *type, next, row.size()});
            row.push_back(type ? unnamed_object(static_cast<std::uint8_t>(type->kind))
                          : was != nullptr && was->type ? value::of_object(was->name)
                                                        : wanted[at]);
        }
        for (std::uint32_t at = 0; at < old.size(); ++at) {
            if (!stays[at]) how.erased.push_back(first + at);
        }
        edit({type_kind::list}, [&](sequence_target& to) {
            auto made = how.inserted.empty() ? to.create() : result<void>();
            return made ? rearrange(to, how) : made;
        });
        for (const new_object& one : fresh) {
            const step into(path_, how.inserted[one.position][one.index].as_object().value_or(""));
            write(nullptr, one.type, wanted[one.of], usual);
        }
    }

private:
    // Lengthens the path while it lives.
    struct step {
        step(std::vector<std::string_view>& of, std::string_view name) : path(of) {
            path.push_back(name);
        }
        step(const step&) = delete;
        step& operator=(const step&) = delete;
        ~step() { path.pop_back(); }

        std::vector<std::string_view>& path;
    };

    void apply(type_id type, action what, const value& argument = {}, std::int64_t amount = 0) {
        if (outcome)
            outcome = all_.write({path_, type, what, false, argument.borrowed(), amount, nullptr});
    }
    void edit(type_id type, const edit_history::edit& how) {
        if (outcome) outcome = edit_object(all_, path_, type, how);
    }

    // Nothing for a plain value.
    [[nodiscard]] std::optional<type_id> type_of_element(const value& content,
                                                         const usual_types& usual) const {
        if (auto type = usual.object_for(content)) return type;
        if (is_json_object(content) && how_ != json_as::neighbours) return type_id{type_kind::map};
        if (usual.is_in_register(content)) return type_id{};
        if (!is_json_object(content) || usual.is_plain(content)) return std::nullopt;
        return type_id{type_kind::map};
    }

    // An empty map or set is not stored, so an empty object or array stays a value.
    [[nodiscard]] type_id type_of_field(const value& content, const usual_types& usual) const {
        if (auto type = usual.object_for(content)) return *type;
        if (!content.as_json() || usual.is_in_register(content)) return {};
        if (is_json_object(content))
            return content.as_json() == "{}" && how_ != json_as::imports ? type_id{}
                                                                         : type_id{type_kind::map};
        const std::vector<value> elements = elements_or_none(content);
        if (!elements.empty() && std::ranges::all_of(elements, is_json_object))
            return {type_kind::list};
        bool are_scalars =
            std::ranges::all_of(elements, [](const value& one) { return !one.as_json(); });
        return how_ == json_as::imports && are_scalars ? set_type_for(elements) : type_id{};
    }

    // False if the element must be replaced instead.
    bool edit_element(const stored_part& old, const value& content, const usual_types& usual) {
        if (!can_become(old, content)) return false;
        const step into(path_, old.name);
        write(&old, old.type.value_or(type_id{}), content, usual);
        if (outcome) outcome = keep_emptied_elements(all_, path_);
        return true;
    }

    void write_map(const stored_part* old, const value& content, const usual_types& usual) {
        auto wanted = fields_by_name(as_json_object(content));
        std::map<std::string_view, const stored_part*> left;
        for (const stored_part& one : old == nullptr ? std::span<const stored_part>() : old->parts)
            left.emplace(one.name, &one);
        for (const auto& [name, one] : wanted) {
            auto was = left.extract(name);
            const step into(path_, name);
            write_field(was ? was.mapped() : nullptr, one, usual.field(name));
        }
        for (const auto& [name, unused] : left) {
            object_path map;
            for (std::string_view part : path_) map = map.child(part);
            if (outcome) outcome = map_handle(all_, map).remove_field(name);
        }
    }

    // A register makes room for any type, and null replaces any type. Else the field keeps its type.
    void write_field(const stored_part* old, const value& content, const usual_types& usual) {
        if (old == nullptr) return write(nullptr, type_of_field(content, usual), content, usual);
        if (is_same_json(old->content, content)) return;
        const type_id held = old->type.value_or(type_id{});
        const bool may_change = held == type_id{} ? bracket_of(old->content) != bracket_of(content)
                                                  : content == value();
        const type_id type = may_change ? type_of_field(content, usual) : held;
        if (type != held) {
            write(nullptr, type, content, usual);
            apply(held, action::remove);
        } else if (can_become(*old, content)) {
            write(old, type, content, usual);
        } else if (outcome) {
            outcome = fail(content_refusal(path_, held, content));
        }
    }

    void write_set(const stored_part* old, type_id type, const value& content) {
        const std::vector<value> stored = elements_or_none(old == nullptr ? value() : old->content);
        const std::vector<value> given = elements_or_none(content);
        std::set<value> left(stored.begin(), stored.end());
        for (const value& one : std::set<value>(given.begin(), given.end())) {
            if (left.erase(one) == 0) apply(type, action::add, one);
        }
        for (const value& one : left) apply(type, action::remove_element, one);
    }

    void write_counter(const stored_part* old, type_id type, const value& content) {
        std::int64_t by = 0;
        const std::int64_t was = old == nullptr ? 0 : old->content.as_int().value_or(0);
        if (__builtin_sub_overflow(whole_number(content).value_or(0), was, &by) && outcome)
            outcome =
                fail(errc::over_limit, shown(path_) + " would change by more than 64 bits hold");
        if (by != 0 || old == nullptr) apply(type, action::increment, {}, by);
    }

    store_access& all_;
    std::vector<std::string_view> path_;
    json_as how_;
    std::string_view key_field_;
};

// False for a list that never held an object. Such a list is written without being read.
bool may_hold_objects(const state_view& now, path_names path) {
    const object* list = now.objects.find(path, {type_kind::list});
    if (list == nullptr) return false;
    if (now.objects.find_record(path, {type_kind::list_objects}) != nullptr) return true;
    // Objects without content are only in the list itself.
    const list_content all = content_of_list(now, path);
    return all.at(0).value_or(value()).as_object().has_value();
}

usual_types usual_types_of(std::span<const stored_part> elements) {
    usual_types out;
    for (const stored_part& one : elements) out.add(one);
    return out;
}

// JSON objects that stand among the maps as values were put there by earlier releases.
bool is_list_of_maps(std::span<const stored_part> elements) {
    auto is_map = [](const stored_part& one) { return one.type == type_id{type_kind::map}; };
    return std::ranges::any_of(elements, is_map) &&
           std::ranges::all_of(elements, [&](const stored_part& one) {
               return is_map(one) || is_json_object(one.content);
           });
}

// Whether one of the map's texts or integers shows that it lacks these fields. That needs no JSON.
bool surely_differs(const map_store& map, const std::map<std::string, value, std::less<>>& fields) {
    return std::ranges::any_of(fields, [&](const auto& field) {
        const auto& [name, wanted] = field;
        const object* there = wanted.as_text() || wanted.as_int() ? map.find({name, {}}) : nullptr;
        if (there == nullptr || there->writes()->size() != 1) return false;
        const value& held = there->writes()->begin()->payload.content;
        return held.kind() == wanted.kind() && held != wanted;
    });
}

// In a swap, the first assignment gives what another element has, and the second replaces that other one.
// Neither is an edit: concurrent writes would land on the wrong element.
bool is_part_of_swap(const state_view& now, path_names path, std::size_t at, const value& old,
                     const value& wanted) {
    const std::array both{fields_by_name(old), fields_by_name(wanted)};
    const object* objects = now.objects.find_record(path, {type_kind::list_objects});
    std::size_t next = 0;
    bool out = false;
    content_of_list(now, path).for_each(0, [&](item_id, std::string_view, const value* element) {
        const std::size_t position = next++;
        const auto name =
            element == nullptr || objects == nullptr ? std::nullopt : element->as_object();
        const object* map =
            name ? objects->as<map_store>().find({*name, {type_kind::map}}) : nullptr;
        const auto differs = [&](const auto& fields) {
            return surely_differs(map->as<map_store>(), fields);
        };
        if (position == at || (map != nullptr && std::ranges::all_of(both, differs))) return true;
        const value other = stored_elements(now, path, position, 1).front().content;
        out = is_same_json(other, wanted) || is_same_json(other, old);
        return !out;
    });
    return out;
}

} // namespace

result<void> write_content(store_access& all, path_names path, type_id type, const value& content,
                           json_as how, std::string_view key_field) {
    if (!can_read_as(type, content)) return fail(content_refusal(path, type, content));
    if (type.kind == type_kind::list)
        return assign_list(all, path, elements_or_none(content), how, key_field);
    content_writer writer(all, path, how, key_field);
    writer.write(nullptr, type, content, {});
    return writer.outcome;
}

result<void> assign_list(store_access& all, path_names path, std::span<const value> wanted,
                         json_as how, std::string_view key_field) {
    std::vector<stored_part> old;
    bool is_plain = how == json_as::values || std::ranges::any_of(wanted, [](const value& one) {
                        return one.as_object().has_value();
                    });
    auto was_read = all.read([&](const state_view& now) {
        if (is_plain) return;
        is_plain = how == json_as::neighbours &&
                   std::ranges::all_of(content_of_list(now, path).elements(),
                                       [](const value& one) { return !one.as_object(); });
        if (!is_plain) old = stored_elements(now, path, 0, SIZE_MAX);
    });
    if (!was_read) return was_read;
    if (is_plain)
        return edit_object(all, path, {type_kind::list},
                           [&](sequence_target& to) { return assign_elements(to, wanted); });
    content_writer writer(all, path, how, key_field);
    writer.splice(0, old, wanted, usual_types_of(old));
    return writer.outcome;
}

result<void> splice_list(store_access& all, path_names path, element_range old,
                         std::span<const value> wanted, json_as how, std::string_view key_field) {
    std::vector<stored_part> near;
    std::uint64_t first = 0;
    std::uint64_t in_front = 0; // how many of `near` are
    bool may_edit = true;
    bool makes_maps = how == json_as::maps || how == json_as::imports;
    auto may_be_map = [](const value& one) { return is_json_object(as_json_object(one)); };
    if (how != json_as::values && std::ranges::any_of(wanted, may_be_map)) {
        auto was_read = all.read([&](const state_view& now) {
            if (!makes_maps && !may_hold_objects(now, path)) return;
            const std::uint64_t size = content_of_list(now, path).size();
            first = old.first.value_or(size);
            in_front = std::min<std::uint64_t>(first, neighbours_max);
            near =
                stored_elements(now, path, first - in_front, in_front + old.count + neighbours_max);
            bool edits_map = old.count > 0 && in_front < near.size() && near[in_front].type;
            may_edit = !edits_map ||
                       !is_part_of_swap(now, path, first, near[in_front].content, wanted.front());
            // The plain edit below names a position behind the end.
            makes_maps = first <= size && old.count <= size - first &&
                         (makes_maps || edits_map || is_list_of_maps(near));
        });
        if (!was_read) return was_read;
    } else {
        makes_maps = false;
    }
    if (makes_maps) {
        content_writer writer(all, path, how, key_field);
        writer.splice(static_cast<std::uint32_t>(first),
                      std::span(near).subspan(in_front, old.count), wanted, usual_types_of(near),
                      may_edit);
        return writer.outcome;
    }
    return edit_object(all, path, {type_kind::list}, [&](sequence_target& to) -> result<void> {
        if (!old.first) return append_elements(to, wanted);
        auto gone = old.count == 0 ? result<void>() : erase_items(to, *old.first, old.count);
        return gone ? insert_elements(to, *old.first, wanted) : gone;
    });
}

result<void> keep_emptied_elements(store_access& all, path_names path) {
    for (std::size_t depth = path.size() - 1; depth > 0; --depth) {
        if (!is_object_name(path[depth])) continue;
        return edit_object(all, path.first(depth), {type_kind::list},
                           [&](sequence_target& to) { return keep_if_empty(to, path[depth]); });
    }
    return {};
}

} // namespace weft
