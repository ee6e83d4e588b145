#include "base/limits.hpp"
#include "crdt/json_array.hpp"
#include "crdt/sequence/object_name.hpp"
#include "replica/state/change.hpp"
#include "replica/state/conflicts.hpp"
#include "replica/state/keyspace.hpp"
#include "replica/state/object_content.hpp"
#include "replica/state/shown_objects.hpp"
#include "replica/state/withdrawn_maps.hpp"
#include "replica/types/subscription.hpp"

#include <algorithm>
#include <array>
#include <set>

namespace weft {
namespace {

// All of a text or list as one value; true if it is too large for that.
value whole(const state_view& state, std::span<const std::string_view> path, const object& there,
            type_kind kind) {
    const sequence& items = there.as<sequence_store>().items();
    if (items.state_bytes() > limits::value_bytes_max) return value(true);
    if (kind == type_kind::text) return items.text();
    return json_array_of(content_of_list(state, path).elements());
}

std::vector<std::string_view> path_of_entry(const object_change& o) {
    std::vector<std::string_view> out{o.key};
    out.insert(out.end(), o.fields.begin(), o.fields.end());
    return out;
}

// Whether it is a list in a flat record, to which one replica has only appended.
bool is_flat_list(const state_view& state, std::span<const std::string_view> path) {
    const flat_map top = state.objects.flat_map_of(path[0]);
    const auto cell = top ? top.locate(path.subspan(1), {type_kind::list}, nullptr) : std::nullopt;
    return cell && cell->form == cell_form::list;
}

// An entry for each list on the path of `o` in which that path leads through a moved object.
void add_lists_around(const state_view& state, const object_change& o,
                      std::vector<object_change>& to) {
    for (std::size_t depth = 0; depth < o.fields.size(); ++depth) {
        const std::string& name = o.fields[depth];
        if (!is_object_name(name)) continue;
        std::vector<std::string_view> path = path_of_entry(o);
        path.resize(depth + 1);
        if (is_flat_list(state, path)) continue;
        const sequence& items = sequence_items_in(state.objects.find(path, {type_kind::list}));
        if (!items.has_moved_objects() || items.is_shown(item_in_object_name(name))) continue;
        object_change& list = to.emplace_back();
        list.key = o.key;
        list.fields.assign(path.begin() + 1, path.end());
        list.type = {type_kind::list};
        path.push_back(name);
        bool has_content = !shown_types(state, path).empty();
        list.what = has_content ? "insert" : "erase";
        if (has_content) list.argument = value::of_object(name);
    }
}

// The positions in the edits of a list count items that readers may not see, once an object was moved. So
// the last entry of such a list carries the whole list.
void show_moved_lists_whole(const state_view& state, std::vector<object_change>& all) {
    std::vector<object_change> around;
    bool rules_may_hide = state.conflicts.may_hide();
    for (const object_change& o : all) {
        if (o.may_change_list || rules_may_hide) add_lists_around(state, o, around);
    }
    std::set<std::vector<std::string_view>> edited;
    for (auto o = all.rbegin(); o != all.rend(); ++o) {
        if (o->type.kind != type_kind::list || (o->what != "insert" && o->what != "erase"))
            continue;
        std::vector<std::string_view> path = path_of_entry(*o);
        if (is_flat_list(state, path) ||
            !sequence_items_in(state.objects.find_record(path, o->type)).has_moved_objects())
            continue;
        o->shown.reset();
        if (!edited.insert(std::move(path)).second) o->shown.emplace();
    }
    std::vector<object_change> added;
    for (const object_change& list : around) {
        if (edited.insert(path_of_entry(list)).second) added.push_back(list);
    }
    all.insert(all.end(), added.begin(), added.end());
}

value value_at(const state_view& state, const object_change& o) {
    std::array<std::string_view, 1 + limits::map_depth_max> parts;
    parts[0] = o.key;
    std::size_t size = 1;
    for (const std::string& field : o.fields) parts.at(size++) = field;
    std::span path(parts.data(), size);
    if (auto flat =
            is_register(o.type.kind) ? shown_flat_register(state, path, o.type) : std::nullopt)
        return std::move(*flat);
    if (o.type.kind == type_kind::map
            ? size == 1 && state.objects.is_flat(o.key)
            : o.type.kind == type_kind::list && o.shown && is_flat_list(state, path))
        return value(true);
    const object* there = find_shown(state, path, o.type);
    if (there == nullptr || !is_in_shown_elements(state, path)) return value::absent();
    switch (o.type.kind) {
        case type_kind::lww_register:
        case type_kind::mv_register:
            return one_value_in(*there, path, o.type, state.conflicts).value_or(value::absent());
        case type_kind::counter:
        case type_kind::grow_counter: return value(there->as<counter_store>().read());
        case type_kind::bounded_counter: return value(there->as<bounded_store>().chosen()->read());
        case type_kind::enable_wins_flag:
        case type_kind::disable_wins_flag: return value(flag_is_on(*there, o.type.kind));
        case type_kind::add_wins_set:
        case type_kind::remove_wins_set:
        case type_kind::grow_set:
            if (o.what == "add" || o.what == "remove_element")
                return value(set_has_element(there, o.argument));
            break;
        case type_kind::text:
        case type_kind::list:
            // An event without positions, such as one read from the log, carries the whole text or list.
            if (!o.shown && (o.what == "insert" || o.what == "erase"))
                return whole(state, path, *there, o.type.kind);
            break;
        case type_kind::map:
        case type_kind::sorted_set:
        case type_kind::expiry:
        case type_kind::remove_wins_map:
        case type_kind::list_objects: break;
    }
    return value(true);
}

// What an insertion holds, for people.
value inserted(const operation& op) {
    byte_reader in(op.argument.as_binary().value_or(byte_view()));
    insertion what = decode_insertion(in, {});
    if (what.run.kind == item_kind::text) return what.run.text;
    if (what.run.kind != item_kind::element || what.values.empty()) return {};
    return what.values.size() == 1 ? what.values[0] : json_array_of(what.values);
}

} // namespace

object_change describe_expiry(std::string_view key, std::int64_t moment_ms) {
    object_change out;
    out.key = key;
    out.type = {type_kind::expiry};
    out.what = moment_ms == never_ms ? "persist" : "expire";
    if (moment_ms != never_ms) out.argument = value::of_time_ms(moment_ms);
    return out;
}

void describe(const operation& op, std::vector<object_change>& to) {
    to.push_back(describe(op));
    if (op.moment > 0) to.push_back(describe_expiry(op.path[0], op.moment));
}

object_change describe(const operation& op) {
    if (op.type.kind == type_kind::expiry) return describe_expiry(op.path[0], moment_in(op));
    object_change out;
    out.key = op.path[0];
    for (std::string_view field : op.path.subspan(1)) out.fields.emplace_back(field);
    // The objects of a list go when the list does.
    out.type = op.type.kind == type_kind::list_objects ? type_id{type_kind::list} : op.type;
    out.what = to_string(op.what);
    if (op.what == action::insert) {
        out.argument = inserted(op);
    } else if (op.what != action::erase) {
        out.argument = op.argument;
    }
    out.amount = op.amount;
    if (op.type.kind == type_kind::remove_wins_map) {
        out.fields.clear();
        out.type = stored_type(op.type);
    } else if (is_register(op.type.kind) &&
               (op.what == action::increment || op.what == action::reset)) {
        byte_reader in(op.argument.as_binary().value_or(byte_view()));
        double fraction = op.what == action::reset ? 0 : decode_register_increment(in).by.fraction;
        out.argument = fraction == 0 ? value() : value(fraction);
    }
    return out;
}

object_changes::object_changes(std::vector<object_change> all)
    : all_(std::make_shared<std::vector<object_change>>(std::move(all))) {
    for (const object_change& o : *all_) {
        bytes_ += sizeof o + o.key.size() + 2 * o.argument.content_bytes(); // `now` has as much
        for (const std::string& field : o.fields) bytes_ += sizeof(std::string) + field.size();
    }
}

void object_changes::read_now(const state_view& state) const {
    std::erase_if(*all_, [](const object_change& o) {
        return o.fields.size() > 1 && std::ranges::count(o.fields, emptied_field) > 0;
    });
    show_moved_lists_whole(state, *all_);
    for (object_change& o : *all_) {
        if (o.type.kind == type_kind::expiry && state.objects.is_flat(o.key))
            o.type = {type_kind::map};
        if (o.type.kind == type_kind::expiry) { // it is notified as a change of the object
            std::string_view key = o.key;
            const auto& all = state.objects.root_of(key).children();
            auto first = all.lower_bound(child_ref{key, before_all_types});
            std::vector<type_id> live = state.objects.types_at({&key, 1});
            bool is_hidden = first != all.end() && first->key.name() == key &&
                             first->key.type().kind != type_kind::expiry;
            o.type = !live.empty() ? live.front() : is_hidden ? first->key.type() : type_id{};
            if (live.empty() && o.what == "persist")
                o.what = "remove"; // the moment went with the object
        }
        o.now = value_at(state, o);
    }
}

void object_changes::show(std::size_t which,
                          const std::optional<std::vector<shown_change>>& what) const {
    (*all_)[which].shown = what;
}

void subscriber::notify(const change_event& what) const {
    auto asked_for = [this](const object_change& o) { return filter.matches(o.key); };
    if (std::all_of(what.objects.begin(), what.objects.end(), asked_for)) return callback(what);
    std::vector<object_change> some;
    std::copy_if(what.objects.begin(), what.objects.end(), std::back_inserter(some), asked_for);
    change_event filtered = what;
    filtered.objects = object_changes(std::move(some));
    callback(filtered);
}

} // namespace weft
