#include "replica/api/untyped.hpp"

#include "base/reserved_key.hpp"
#include "crdt/json_array.hpp"
#include "crdt/sequence/list_edits.hpp"
#include "crdt/tree/node_place.hpp"
#include "replica/api/new_record.hpp"
#include "replica/state/field_value.hpp"
#include "replica/state/object_content.hpp"
#include "replica/state/shown_objects.hpp"
#include "replica/state/type_rules.hpp"
#include "replica/structs/plain_content.hpp"

#include <algorithm>
#include <array>

namespace weft {
namespace {

constexpr std::array summed_kinds = {type_kind::lww_register};
constexpr std::array bounded_kinds = {type_kind::bounded_counter};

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

// A multi-value register reads as an array, and is assigned one value.
result<void> write_value(store_access& all, path_names path, type_id type, value content,
                         json_as how = json_as::neighbours, std::string_view key_field = {}) {
    if (is_register(type.kind) || !takes(type, write_kind::assignment))
        return write_one(all, path, type, action::write, std::move(content));
    return write_content(all, path, type, content, how, key_field);
}

result<void> write_members(store_access& all, path_names path, type_id type, action what,
                           std::span<const value> members) {
    if (type.kind == type_kind::list && what == action::add)
        return assign_list(all, path, members, json_as::neighbours);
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
                type = choose_in(now, above, path, kinds_taking(write_kind::membership),
                                 set_type_for(*members));
        } else if (!field.type) {
            type = choose_in(now, above, path, kinds_taking(write_kind::assignment), {});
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
untyped_handle::inspect(const std::function<void(const state_view&, path_names)>& see) const {
    object_path::parts path(path_);
    return access_->read_alone_at(path_, [&](const state_view& now) { see(now, path); });
}

std::string untyped_handle::place() const { return shown(object_path::parts(path_)); }

result<std::vector<type_id>> untyped_handle::types() const {
    std::vector<type_id> out;
    object_path::parts path(path_);
    auto was_read = access_->read_alone_at(path_, [&](const state_view& now) {
        if (!is_document_ || now.objects.is_document(path_.key())) out = shown_types(now, path);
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
        // A register in a flat record is alone under its name.
        if (const auto flat = now.objects.flat_register(path, {});
            flat && !flat->is_absent() && std::ranges::count(taking, type_kind::lww_register) > 0) {
            out = asked_.value_or(type_id{});
            return;
        }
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

result<untyped_handle> untyped_handle::only(type_id type) const {
    auto there = as({}).types();
    if (!there) return fail(there.error());
    if (!there->empty() && std::ranges::count(*there, type) == 0)
        return fail(type_refusal(object_path::parts(path_), there->front(), type));
    return as(type);
}

result<void> untyped_handle::set(value content, json_as how, std::string_view key_field) const {
    return access_->together([&](store_access& all) -> result<void> {
        constexpr type_kind list = type_kind::list;
        auto type = how == json_as::maps ? choose(all, {&list, 1}, {list})
                                         : choose(all, kinds_taking(write_kind::assignment), {});
        if (type)
            return write_value(all, object_path::parts(path_), *type, std::move(content), how,
                               key_field);
        return counts(all, content) ? result<void>() : fail(type.error());
    });
}

// Whether a counter of this name has that value.
bool untyped_handle::counts(const store_access& all, const value& content) const {
    bool out = false;
    object_path::parts path(path_);
    (void)all.read([&](const state_view& now) {
        for (type_id type : shown_types(now, path)) {
            value made;
            out = out || (takes(type, write_kind::increment) &&
                          *single_value(*now.objects.find(path, type), type, made) == content);
        }
    });
    return out;
}

result<void> untyped_handle::put(std::vector<untyped_field> fields) const {
    return access_->together([&](store_access& all) -> result<void> {
        if (put_new_record(all, path_, fields, is_document_)) return {};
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

bool untyped_handle::put_if_new(std::span<const untyped_field> fields) const {
    return put_new_record(*access_, path_, fields, is_document_);
}

result<void> untyped_handle::add(std::span<const value> members) const {
    return change_members(members, action::add);
}

result<void> untyped_handle::remove_members(std::span<const value> members) const {
    return change_members(members, action::remove_element);
}

result<void> untyped_handle::change_members(std::span<const value> members, action what) const {
    return access_->together([&](store_access& all) -> result<void> {
        auto type = choose(all, kinds_taking(write_kind::membership), set_type_for(members));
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

result<void> untyped_handle::insert(std::optional<std::uint64_t> at, std::span<const value> what,
                                    json_as how) const {
    return access_->together([&](store_access& all) -> result<void> {
        constexpr type_kind list = type_kind::list;
        const bool is_of_maps = how == json_as::maps || how == json_as::imports;
        auto type = choose(
            all, is_of_maps ? taking_kinds(&list, 1) : kinds_taking(write_kind::position), {list});
        if (!type) return fail(type.error());
        object_path::parts path(path_);
        if (type->kind == list) return splice_list(all, path, {at, 0}, what, how);
        std::string text;
        for (const value& part : what) {
            if (!part.as_text()) return fail(content_refusal(path, *type, part));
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

result<void> untyped_handle::replace(std::uint64_t at, const value& what, json_as how,
                                     std::string_view key_field) const {
    return access_->together([&](store_access& all) -> result<void> {
        constexpr type_kind list = type_kind::list;
        auto type = choose(all, {&list, 1}, {list});
        if (!type) return fail(type.error());
        if (type->kind != list) return fail(type_refusal(object_path::parts(path_), *type, {list}));
        return splice_list(all, object_path::parts(path_), {at, 1}, {&what, 1}, how, key_field);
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
        auto type = choose(all, kinds_taking(write_kind::position), {type_kind::list});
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

result<void> untyped_handle::format(std::uint64_t at, std::uint64_t count, std::string_view name,
                                    const value& content) const {
    return access_->together([&](store_access& all) -> result<void> {
        if (asked_ && asked_->kind != type_kind::text)
            return fail(errc::wrong_type,
                        place() + ": only a text has formats, and no " + to_string(*asked_));
        return untyped_handle(all, path_)
            .as(asked_)
            .edit_only(type_kind::text, [&](sequence_target& to) {
                return format_text(to, at, count, name, content);
            });
    });
}

result<std::vector<text_part>> untyped_handle::parts() const {
    const auto items = text_or_list(false);
    return items ? text_handle(access_, path_).parts() : fail(items.error());
}

// Where nothing is, that is an empty text.
result<sequence_handle> untyped_handle::text_or_list(bool takes_list) const {
    const auto there = types();
    if (!there) return fail(there.error());
    auto has = [&](type_kind kind) { return std::ranges::count(*there, type_id{kind}) > 0; };
    if (there->empty() || has(type_kind::text)) return sequence_handle(text_handle(access_, path_));
    if (takes_list && has(type_kind::list))
        return sequence_handle(list_handle<value>(access_, path_));
    return fail(errc::wrong_type, place() + " is a " + to_string(there->front()) +
                                      (takes_list ? ", and no text or list" : ", and no text"));
}

result<text_anchor> untyped_handle::anchor(std::uint64_t at, bool behind) const {
    const auto items = text_or_list(true);
    return items ? items->anchor(at, behind) : fail(items.error());
}

result<std::size_t> untyped_handle::index(text_anchor anchor) const {
    const auto items = text_or_list(true);
    return items ? items->index(anchor) : fail(items.error());
}

result<void> untyped_handle::merge(const std::vector<item_range>& shown,
                                   const std::vector<older_edit>& edits) const {
    bool has_expired = false;
    auto was_read = inspect([&](const state_view& now, path_names) {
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
        result<void> is_known; // what others read in the register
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
            if (const object* one = now.objects.find(path, {type_kind::lww_register})) {
                content = one_value_in(*one, path, {type_kind::lww_register}, now.conflicts);
                is_known =
                    now.conflicts.check_decidable(path, {type_kind::lww_register}, *one->writes());
            }
        });
        if (!was_read) return was_read;
        for (const std::string& field : fields) {
            // Two concurrent moves would merge into a text that is no place.
            if (field == place_field && here.has_place().value_or(false)) continue;
            auto below = here.field(field).convert(to);
            if (!below) return fail(below.error());
            out += *below;
        }
        if (!content || !can_read_as({to}, *content)) return {};
        if (!is_known) return is_known;
        auto beside = here.as(type_id{to}).types();
        if (!beside || !beside->empty())
            return beside ? fail(errc::wrong_type, place() + " holds a " + to_string(type_id{to}) +
                                                       ", too: delete the one or the other first")
                          : fail(beside.error());
        ++out;
        if (auto gone = here.as(type_id{type_kind::lww_register}).remove(); !gone) return gone;
        type_id made{to};
        if (is_set(to))
            made.element =
                set_type_for(elements_of_json(*content).value_or(std::vector<value>())).element;
        auto written = write_content(all, object_path::parts(path_), made, *content);
        if (written)
            written = all.note_copies(
                std::array{copied_object{owned_path(object_path::parts(path_)), made}});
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
                          : choose(all, kinds_taking(write_kind::increment),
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
    if (auto good = check_place(type_kind::bounded_counter, object_path::parts(path_)); !good)
        return good;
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
