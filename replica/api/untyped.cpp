#include "replica/api/untyped.hpp"

#include "base/reserved_key.hpp"
#include "crdt/json_array.hpp"
#include "crdt/sequence/list_edits.hpp"
#include "replica/state/object_content.hpp"
#include "replica/state/shown_objects.hpp"

#include <algorithm>
#include <array>

namespace weft {
namespace {

using path_names = std::span<const std::string_view>;

element_kind common_kind(std::span<const value> members) {
    auto kind = members.empty() ? element_kind::any : element_kind_for(members.front());
    bool alike = std::all_of(members.begin(), members.end(),
                             [&](const value& m) { return element_kind_for(m) == kind; });
    return alike ? kind : element_kind::any;
}

// The types that take each kind of write.
using taking_kinds = std::span<const type_kind>;
constexpr std::array register_kinds = {
    type_kind::lww_register,      type_kind::mv_register, type_kind::enable_wins_flag,
    type_kind::disable_wins_flag, type_kind::text,        type_kind::list};
constexpr std::array set_kinds = {type_kind::add_wins_set, type_kind::remove_wins_set,
                                  type_kind::grow_set};
constexpr std::array sequence_kinds = {type_kind::list, type_kind::text};
constexpr std::array counter_kinds = {type_kind::counter, type_kind::grow_counter,
                                      type_kind::bounded_counter};
constexpr std::array summed_kinds = {type_kind::lww_register};
constexpr std::array bounded_kinds = {type_kind::bounded_counter};

// The type for a write to `path`, whose last part is a child of `above`; null if that is not there.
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
    if (is_sequence(first->kind) && is_set(otherwise.kind))
        return fail(errc::wrong_type,
                    shown(path) + " is a " + to_string(*first) +
                        ", whose elements have positions: insert or remove them with --at N");
    return fail(errc::wrong_type, shown(path) + " holds a " + to_string(*first) + ", and a " +
                                      to_string(otherwise) +
                                      " is written; delete what is there first");
}

// The map at `path`, a child of `above`; null if it is not there. Fields of anything else there would make a
// second object beside it.
result<const map_store*> map_in(const state_view& now, const map_store* above, path_names path,
                                type_kind kind = type_kind::map) {
    auto type = choose_in(now, above, path, {&kind, 1}, {kind});
    if (!type) return fail(type.error());
    const object* there = above == nullptr ? nullptr : above->find({path.back(), *type});
    return there == nullptr ? nullptr : &there->as<map_store>();
}

// What the last name of a path lies in; null if that is not there.
result<const map_store*> map_around(const state_view& now, path_names path) {
    const map_store* above = &now.objects.root();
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

bool counts_in_registers(const state_view& now) {
    return now.area.starts_with(redis_area_prefix) ||
           now.objects.find({&registers_key, 1}, {type_kind::lww_register}) != nullptr;
}

result<void> write_one(store_access& all, path_names path, type_id type, action what,
                       value argument = {}, std::int64_t amount = 0) {
    operation op;
    op.path = path;
    op.type = type;
    op.what = what;
    op.argument = std::move(argument);
    op.amount = amount;
    return all.write(std::move(op));
}

result<void> not_a_text(path_names path, const value& content) {
    return fail(errc::wrong_type, shown(path) + " is a text, and " + to_string(content) +
                                      " is not a string: put it in quotes, or use --string");
}

result<void> write_sequence(store_access& all, path_names path, type_id type,
                            const value& content) {
    if (type.kind == type_kind::text) {
        auto text = content.as_text();
        if (!text) return not_a_text(path, content);
        return edit_object(all, path, type,
                           [&](sequence_target& to) { return assign_text(to, *text); });
    }
    auto elements = elements_of_json(content);
    if (!elements)
        return fail(errc::wrong_type,
                    shown(path) + " is a list; set it to a JSON array, with --json");
    return edit_object(all, path, type,
                       [&](sequence_target& to) { return assign_elements(to, *elements); });
}

result<void> write_value(store_access& all, path_names path, type_id type, value content) {
    if (is_sequence(type.kind)) return write_sequence(all, path, type, content);
    if (type.kind != type_kind::enable_wins_flag && type.kind != type_kind::disable_wins_flag)
        return write_one(all, path, type, action::write, std::move(content));
    auto enabled = content.as_bool();
    if (!enabled)
        return fail(errc::wrong_type, shown(path) + " is a flag; set it to true or false");
    return write_one(all, path, type, *enabled ? action::enable : action::disable);
}

result<void> write_members(store_access& all, path_names path, type_id type, action what,
                           std::span<const value> members) {
    if (type.kind == type_kind::list && what == action::add)
        return edit_object(all, path, type,
                           [&](sequence_target& to) { return assign_elements(to, members); });
    if (!is_set(type.kind))
        return fail(errc::wrong_type, shown(path) + ": " + to_string(type) + " is not a set");
    for (const value& element : members) {
        if (!admits(type.element, element)) {
            return fail(errc::wrong_type, shown(path) + " is a " + to_string(type) + ", and " +
                                              to_string(element) + " is of another kind (" +
                                              std::string(to_string(element.kind())) + ")");
        }
        if (auto done = write_one(all, path, type, what, element); !done) return done;
    }
    return {};
}

// After a remove at or below `path`. A moved object without content counts as deleted, and the positions
// behind it would shift. So a new object takes the place of the object if it has become empty.
result<void> keep_emptied_elements(store_access& all, path_names path) {
    for (std::size_t depth = path.size() - 1; depth > 0; --depth) {
        if (!is_object_name(path[depth])) continue;
        return edit_object(all, path.first(depth), {type_kind::list},
                           [&](sequence_target& to) { return keep_if_empty(to, path[depth]); });
    }
    return {};
}

// Gives each field that asks for no type its own, before the first is written.
result<void> choose_types(const state_view& now, const map_store* above,
                          std::vector<std::string_view>& path, std::vector<untyped_field>& fields) {
    for (untyped_field& field : fields) {
        path.push_back(field.name);
        result<type_id> type = field.type.value_or(type_id{type_kind::map});
        if (auto* below = std::get_if<std::vector<untyped_field>>(&field.content)) {
            auto map = map_in(now, above, path);
            if (!map) return fail(map.error());
            if (auto done = choose_types(now, *map, path, *below); !done) return done;
        } else if (auto* members = std::get_if<std::vector<value>>(&field.content)) {
            if (!field.type)
                type = choose_in(now, above, path, set_kinds,
                                 {type_kind::add_wins_set, common_kind(*members)});
        } else if (!field.type) {
            type = choose_in(now, above, path, register_kinds, {type_kind::lww_register});
        }
        if (!type) return fail(type.error());
        field.type = *type;
        path.pop_back();
    }
    return {};
}

result<void> write_fields(store_access& all, std::vector<std::string_view>& path,
                          std::vector<untyped_field>& fields) {
    for (untyped_field& field : fields) {
        path.push_back(field.name);
        result<void> done;
        if (auto* below = std::get_if<std::vector<untyped_field>>(&field.content)) {
            done = write_fields(all, path, *below);
        } else if (auto* members = std::get_if<std::vector<value>>(&field.content)) {
            done = write_members(all, path, *field.type, action::add, *members);
        } else {
            done = write_value(all, path, *field.type, std::move(std::get<value>(field.content)));
        }
        if (!done) return done;
        path.pop_back();
    }
    return {};
}

} // namespace

untyped_handle untyped_handle::as(std::optional<type_id> type) const {
    untyped_handle out = *this;
    out.asked_ = type ? std::optional(stored_type(*type)) : type;
    out.is_document_ = type && type->kind == type_kind::remove_wins_map;
    if (out.is_document_) out.access_ = into_document(access_);
    return out;
}

result<void>
untyped_handle::look(const std::function<void(const state_view&, path_names)>& see) const {
    object_path::parts path(path_);
    return access_->read_alone_at(path_, [&](const state_view& now) { see(now, path); });
}

std::string untyped_handle::place() const { return shown(object_path::parts(path_)); }

result<std::vector<type_id>> untyped_handle::types() const {
    std::vector<type_id> out;
    object_path::parts path(path_);
    auto was_read = access_->read_alone_at(path_, [&](const state_view& now) {
        if (!is_document_ || now.objects.creations_of(path_.key()) != nullptr)
            out = shown_types(now, path);
    });
    if (!was_read) return fail(was_read.error());
    if (asked_) std::erase_if(out, [&](type_id t) { return t != *asked_; });
    return out;
}

result<type_id> untyped_handle::choose(const store_access& from, taking_kinds taking,
                                       type_id otherwise) const {
    object_path::parts parts(path_);
    path_names path = parts;
    result<type_id> out = type_id{};
    auto was_read = from.read([&](const state_view& now) {
        auto above = map_around(now, path);
        if (!above) {
            out = fail(above.error());
        } else {
            out = asked_ ? *asked_ : choose_in(now, *above, path, taking, otherwise);
            if (!out)
                out.error().detail +=
                    ", or name a type to make a second object of that name beside it";
        }
    });
    if (!was_read) return fail(was_read.error());
    return out;
}

result<void> untyped_handle::set(value content) const {
    return access_->together([&](store_access& all) -> result<void> {
        auto type = choose(all, register_kinds, {type_kind::lww_register});
        if (!type) return fail(type.error());
        return write_value(all, object_path::parts(path_), *type, std::move(content));
    });
}

result<void> untyped_handle::put(std::vector<untyped_field> fields) const {
    return access_->together([&](store_access& all) -> result<void> {
        object_path::parts parts(path_);
        path_names here = parts;
        std::vector<std::string_view> path;
        path.reserve(here.size() + 4);
        path.assign(here.begin(), here.end());
        result<void> chosen;
        auto was_read = all.read([&](const state_view& now) {
            auto above = map_around(now, here);
            auto map = above ? map_in(now, *above, here) : above;
            chosen = map ? choose_types(now, *map, path, fields) : fail(map.error());
        });
        if (!was_read) return was_read;
        if (!chosen) return chosen;
        if (auto made = is_document_ ? create_document(all, path_) : result<void>(); !made)
            return made;
        return write_fields(all, path, fields);
    });
}

result<void> untyped_handle::add(std::span<const value> members) const {
    return change_members(members, action::add);
}

result<void> untyped_handle::remove_members(std::span<const value> members) const {
    return change_members(members, action::remove_element);
}

result<void> untyped_handle::change_members(std::span<const value> members, action what) const {
    return access_->together([&](store_access& all) -> result<void> {
        auto type = choose(all, set_kinds, {type_kind::add_wins_set, common_kind(members)});
        if (!type) return fail(type.error());
        object_path::parts path(path_);
        if (what == action::remove_element && is_set(type->kind)) {
            bool there = false;
            auto was_read = all.read([&](const state_view& now) {
                there = now.objects.find_record(path, *type) != nullptr;
            });
            if (!was_read) return was_read;
            if (!there) return not_found(all, *type);
        }
        auto done = write_members(all, path, *type, what, members);
        return done && what == action::remove_element ? keep_emptied_elements(all, path) : done;
    });
}

result<void> untyped_handle::insert(std::optional<std::uint64_t> at,
                                    std::span<const value> what) const {
    return access_->together([&](store_access& all) -> result<void> {
        auto type = choose(all, sequence_kinds, {type_kind::list});
        if (!type) return fail(type.error());
        object_path::parts path(path_);
        if (type->kind == type_kind::list) {
            return edit_object(all, path, *type, [&](sequence_target& to) {
                return at ? insert_elements(to, *at, what) : append_elements(to, what);
            });
        }
        std::string text;
        for (const value& part : what) {
            if (!part.as_text()) return not_a_text(path, part);
            text += *part.as_text();
        }
        return edit_object(all, path, *type, [&](sequence_target& to) {
            return insert_text(to, at.value_or(to.items().size().points), text);
        });
    });
}

result<untyped_handle> untyped_handle::object_at(std::uint64_t at) const {
    object_path::parts path(path_);
    result<std::string> name = fail(errc::wrong_type, place() + " is no list");
    auto was_read = access_->read_alone_at(path_, [&](const state_view& now) {
        if (now.objects.find(path, {type_kind::list}) != nullptr)
            name = object_in(content_of_list(now, path), at);
    });
    if (!was_read) return fail(was_read.error());
    if (!name) return fail(name.error().code, place() + ": " + name.error().detail);
    return field(*name);
}

result<untyped_handle> untyped_handle::insert_object(std::optional<std::uint64_t> at,
                                                     type_kind type) const {
    std::string name;
    auto done = edit_only(type_kind::list, [&](sequence_target& to) -> result<void> {
        auto made = weft::insert_object(to, at, type);
        if (!made) return fail(made.error());
        name = std::move(*made);
        return {};
    });
    if (!done) return fail(done.error());
    return field(name);
}

result<void> untyped_handle::replace(std::uint64_t at, const value& what) const {
    return edit_only(type_kind::list, [&](sequence_target& to) -> result<void> {
        if (auto gone = erase_items(to, at, 1); !gone) return gone;
        return insert_elements(to, at, {&what, 1});
    });
}

result<void> untyped_handle::move(std::uint64_t from, std::uint64_t to) const {
    return edit_only(type_kind::list, [&](sequence_target& list) -> result<void> {
        auto done = move_element(list, from, to);
        return done ? done : fail(done.error().code, place() + ": " + done.error().detail);
    });
}

result<void> untyped_handle::reverse() const {
    auto there = types();
    if (!there || there->empty()) return there ? result<void>() : fail(there.error());
    return edit_only(type_kind::list, reverse_elements);
}

result<void> untyped_handle::mark_as_moved(const std::vector<std::uint32_t>& positions) const {
    if (positions.empty()) return {};
    return edit_only(type_kind::list, [&](sequence_target& to) {
        const list_content list = to.content();
        rearrangement how;
        std::uint32_t first = 0; // of the positions in a row
        for (std::uint32_t position : positions) {
            value element = list.at(position).value_or(value());
            if (!element.as_object() || !to.has_content(element.as_object().value_or(""))) continue;
            if (how.erased.empty() || how.erased.back() + 1 != position) first = position;
            how.inserted[first].push_back(std::move(element));
            how.erased.push_back(position);
        }
        return rearrange(to, how);
    });
}

result<void> untyped_handle::erase(std::uint64_t at, std::uint64_t count) const {
    return access_->together([&](store_access& all) -> result<void> {
        auto type = choose(all, sequence_kinds, {type_kind::list});
        if (!type) return fail(type.error());
        return edit_object(all, object_path::parts(path_), *type,
                           [&](sequence_target& to) { return erase_items(to, at, count); });
    });
}

result<void> untyped_handle::edit_only(type_kind kind, const edit_history::edit& how) const {
    return access_->together([&](store_access& all) -> result<void> {
        auto type = choose(all, {&kind, 1}, {kind});
        if (!type) return fail(type.error());
        return edit_object(all, object_path::parts(path_), *type, how);
    });
}

result<void> untyped_handle::merge(const std::vector<item_range>& shown,
                                   const std::vector<older_edit>& edits) const {
    bool has_expired = false;
    auto was_read = look([&](const state_view& now, path_names) {
        has_expired = now.objects.is_hidden(path_.key());
    });
    if (!was_read) return was_read;
    if (has_expired && !shown.empty())
        return fail(errc::not_found, place() + " has expired meanwhile");
    return edit_only(type_kind::text,
                     [&](sequence_target& to) { return merge_edits(to, shown, edits); });
}

result<void> untyped_handle::set_parts(const std::vector<text_part>& wanted) const {
    return edit_only(type_kind::text,
                     [&](sequence_target& to) { return assign_parts(to, wanted); });
}

result<std::uint64_t> untyped_handle::convert(type_kind to) const {
    if (to == type_kind::map) return convert_to_maps();
    std::uint64_t out = 0;
    auto done = access_->together([&](store_access& all) -> result<void> {
        untyped_handle here(all, path_);
        auto there = here.types();
        if (!there) return fail(there.error());
        std::optional<value> content;
        std::vector<std::string> fields;
        std::int64_t moment_ms = never_ms;
        auto was_read = all.read([&](const state_view& now) {
            moment_ms = now.objects.moment_of(path_.key());
            object_path::parts path(path_);
            if (const object* map = now.objects.find(path, {type_kind::map})) {
                for (const auto& child : map->as<map_store>().children()) {
                    if (child.value.live()) fields.emplace_back(child.key.name());
                }
            }
            if (const object* one = now.objects.find(path, {type_kind::lww_register}))
                content = one_value_in(*one, path, {type_kind::lww_register}, now.conflicts);
        });
        if (!was_read) return was_read;
        for (const std::string& field : fields) {
            auto below = here.field(field).convert(to);
            if (!below) return fail(below.error());
            out += *below;
        }
        bool fits = content && (to == type_kind::text ? content->as_text().has_value()
                                                      : elements_of_json(*content).has_value());
        if (!fits) return {};
        auto beside = here.as(type_id{to}).types();
        if (!beside || !beside->empty())
            return beside ? fail(errc::wrong_type, place() + " holds a " + to_string(type_id{to}) +
                                                       ", too: delete the one or the other first")
                          : fail(beside.error());
        ++out;
        if (auto gone = here.as(type_id{type_kind::lww_register}).remove(); !gone) return gone;
        auto written = here.as(type_id{to}).set(std::move(*content));
        if (!written || moment_ms == never_ms) return written;
        return untyped_handle(all, object_path().child(path_.key())).expire_at(moment_ms);
    });
    if (!done) return fail(done.error());
    return out;
}

result<std::int64_t> untyped_handle::increment(std::int64_t by,
                                               std::optional<counter_bound> bound) const {
    auto sum = add_to(by, bound, true);
    if (!sum) return fail(sum.error());
    return sum->as_int().value_or(0);
}

result<value> untyped_handle::add_number(const value& by) const { return add_to(by, {}, false); }

// Where a counter and a register have the name, the counter takes it.
result<value> untyped_handle::add_to(const value& by, std::optional<counter_bound> bound,
                                     bool whole) const {
    value sum = 0;
    auto done = access_->together([&](store_access& all) -> result<void> {
        bool is_integer = by.kind() == value_kind::integer;
        bool makes_counter = is_integer && !is_member_name(path_.last());
        auto asked = all.read([&](const state_view& now) {
            makes_counter = makes_counter && !counts_in_registers(now);
        });
        if (!asked) return asked;
        auto type = bound ? choose(all, bounded_kinds, {type_kind::bounded_counter})
                          : choose(all, counter_kinds,
                                   {makes_counter ? type_kind::counter : type_kind::lww_register});
        if (!type && !bound) {
            if (auto other = choose(all, summed_kinds, {type_kind::lww_register})) type = other;
        }
        if (!type) return fail(type.error());
        bool bounded = type->kind == type_kind::bounded_counter;
        if (bound && !bounded)
            return fail(errc::wrong_type, place() + ": only a bounded_counter has a bound");
        bool is_summed = is_register(type->kind);
        if (!is_summed && !is_integer) {
            return fail(errc::wrong_type,
                        place() + " is a " + to_string(*type) + ", and " + to_string(by) +
                            " is no integer of 64 bits; a register takes fractions");
        }
        object_path::parts path(path_);
        std::int64_t amount = is_integer ? by.as_int().value_or(0) : 0;
        if (bound || !asked_) {
            if (auto known = check_known(all, *type, amount); !known) return known;
        }
        auto written = bounded ? increment_bounded(all, amount, bound)
                               : write_one(all, path, *type, action::increment,
                                           is_summed ? by : value(), amount);
        if (!written) return written;
        auto was_read = all.read([&](const state_view& now) {
            const object* there = now.objects.find(path, *type);
            if (there == nullptr) return;
            auto ruled =
                is_summed ? now.conflicts.read(path, *type, *there->writes()) : std::nullopt;
            sum = ruled && ruled->values.size() == 1 ? ruled->values.front()
                  : is_summed                        ? latest(*there->writes())->payload.content
                  : bounded                          ? there->as<bounded_store>().chosen()->read()
                                                     : there->as<counter_store>().read();
        });
        if (!was_read || !whole || sum.kind() == value_kind::integer) return was_read;
        return fail(errc::wrong_type, place() + " holds no integer of 64 bits: use add_number");
    });
    if (!done) return fail(done.error());
    return sum;
}

// A replica that started empty creates no counter while its peers may have a bounded counter of that name. A
// plain counter beside a bounded one would take every sale, and a second bounded one would have rights of its
// own. There are two exceptions. A caller who names a plain type knows that the peers have no bounded one.
// And if nobody listens at any peer's address, this may be the cluster's first member, so a new counter may
// rise.
result<void> untyped_handle::check_known(const store_access& all, type_id counter,
                                         std::int64_t by) const {
    object_path::parts parts(path_);
    path_names path = parts;
    if (path.size() > 1) return {}; // bounded counters are not in maps
    bool guesses = false;
    auto was_read = all.read([&](const state_view& now) {
        guesses = (now.state_comes || (now.awaits_state && by < 0)) &&
                  now.objects.find_record(path, counter) == nullptr;
    });
    if (!was_read || !guesses) return was_read;
    return fail(errc::outdated,
                "no counter " + place() +
                    " yet: this replica started empty and awaits the state of its peers, where it "
                    "may be a bounded one. Try again when its status says that it awaits no state, "
                    "or name the type (--type counter) to make a plain one now");
}

result<void> untyped_handle::increment_bounded(store_access& all, std::int64_t by,
                                               std::optional<counter_bound> bound) const {
    object_path::parts path(path_);
    if (path_names(path).size() > 1)
        return fail(errc::invalid_argument, place() + ": a bounded counter cannot be in a map");
    bounded_counter_handle counter(all, path_);
    if (bound) {
        auto made =
            bound->at_most
                ? counter.create_at_most(bound->limit, std::min<std::int64_t>(bound->limit, 0))
                : counter.create_at_least(bound->limit, std::max<std::int64_t>(bound->limit, 0));
        if (!made) return made;
    }
    return counter.increment(by);
}

// The error of a remove that finds nothing. The remove is tried first: the engine refuses it if objects may
// still be on their way here.
result<void> untyped_handle::not_found(store_access& all, std::optional<type_id> type) const {
    object_path::parts path(path_);
    type_id missing = type.value_or(type_id{}); // without one there is nothing at all of that name
    bool removable = missing.kind != type_kind::bounded_counter;
    auto known = removable ? write_one(all, path, missing, action::remove) : result<void>();
    if (!known) return known;
    return fail(errc::not_found, "no " + (type ? to_string(*type) : "object") + " " + place());
}

result<void> untyped_handle::remove() const {
    return access_->together([&](store_access& all) -> result<void> {
        auto wanted = is_document_ ? std::optional(type_id{type_kind::remove_wins_map}) : asked_;
        result<std::vector<type_id>> there;
        auto was_read = all.read([&](const state_view& now) {
            view_access seen(now);
            there = untyped_handle(seen, path_).as(wanted).types();
        });
        if (!was_read) return was_read;
        if (!there) return fail(there.error());
        if (there->empty() && is_document_)
            return fail(errc::not_found, "no remove_wins_map " + place());
        if (there->empty()) return not_found(all, asked_);
        object_path::parts path(path_);
        for (type_id type : *there) {
            if (auto done = write_one(all, path, type, action::remove); !done) return done;
        }
        return keep_emptied_elements(all, path);
    });
}

} // namespace weft
