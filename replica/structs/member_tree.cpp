#include "replica/structs/member_tree.hpp"

#include "crdt/json_array.hpp"
#include "replica/api/sequence_handles.hpp"
#include "replica/state/attachment_table.hpp"
#include "replica/state/object_content.hpp"
#include "replica/state/type_rules.hpp"
#include "replica/state/withdrawn_maps.hpp"
#include "replica/structs/emptied_optionals.hpp"
#include "replica/structs/merging.hpp"
#include "replica/structs/packed_members.hpp"
#include "replica/structs/plain_content.hpp"
#include "replica/structs/planned_elements.hpp"
#include "replica/structs/record_shape.hpp"
#include "replica/structs/stored_content.hpp"
#include "replica/structs/stored_part.hpp"

#include <algorithm>
#include <map>
#include <set>

namespace weft {
namespace {

member_tree absent_member() {
    member_tree out;
    out.is_absent = true;
    return out;
}

// A member of the same form with nothing in it.
member_tree emptied(const member_tree& of) {
    member_tree out;
    out.what = of.what;
    if (of.what != member_tree::form::record) return out;
    for (const member_tree& part : of.parts) {
        member_tree& empty = out.parts.emplace_back(absent_member());
        empty.name = part.name;
        empty.former = part.former;
    }
    return out;
}

// Writes the fields of one map. After the first error it does nothing more.
class field_writer {
    using form = member_tree::form;

public:
    // `is_new` says that the map holds nothing. Then it is written without being read.
    field_writer(store_access& all, const object_path& path, result<void>& outcome, bool is_current,
                 bool is_new = false)
        : all_(all), path_(path), outcome_(outcome), is_current_(is_current), is_new_(is_new) {}

    void write_map(const member_tree* before, const member_tree& after) {
        if (before == nullptr && !is_new_)
            read([&](const stored_fields& now) { is_new_ = now.is_empty(); });
        if (after.what == form::choice && before != nullptr) {
            const member_tree& which = after.parts.front();
            if (which.content != before->parts.front().content) {
                for (const member_tree& one : before->parts) check_seen(one, false);
                before = nullptr;
            } else if (look_at(which).content.value_or(which.content) != which.content) {
                return refuse(errc::outdated, which.name, "has changed meanwhile; read it again");
            }
        }
        if (after.what == form::record && is_new_) {
            // Lists come first, because they read the state. So all registers are applied together.
            for (bool lists : {true, false}) {
                for (const member_tree& one : after.parts) {
                    if ((one.what == form::list) == lists) write_field(nullptr, one);
                }
            }
            return;
        }
        if (after.what == form::record) {
            for (std::size_t at = 0; at < after.parts.size(); ++at)
                write_field(before == nullptr ? nullptr : &before->parts[at], after.parts[at]);
            return;
        }
        std::map<std::string, const member_tree*, std::less<>> old;
        if (before == nullptr) {
            read([&](const stored_fields& now) {
                for (std::string_view name : now.names()) old.emplace(name, nullptr);
            });
        } else {
            for (const member_tree& one : before->parts) old.emplace(one.name, &one);
        }
        member_tree none = absent_member();
        std::vector<const member_tree*> sorted; // whatever order the container has
        for (const member_tree& one : after.parts) sorted.push_back(&one);
        if (after.what == form::dictionary) std::ranges::sort(sorted, {}, &member_tree::name);
        for (const member_tree* one : sorted) {
            auto was = old.extract(one->name);
            none.name = one->name;
            write_field(was ? was.mapped() : before == nullptr ? nullptr : &none, *one);
        }
        for (const auto& [name, was] : old) {
            if (was != nullptr) check_seen(*was, false);
            remove(name);
        }
    }

private:
    struct stored_member {
        std::string_view name; // the member's, or a former one
        std::optional<type_id> type;
        std::optional<value> content;
        bool has_siblings = false; // only of a named member
        bool is_withdrawn = false;
    };

    void keep(result<void> step) {
        if (outcome_) outcome_ = std::move(step);
    }
    void refuse(errc code, std::string_view name, const std::string& why) {
        keep(fail(code, shown(object_path::parts(path_.child(name))) + " " + why));
    }

    // What the visitor sees is invalid after the next write.
    template <class Visit>
    std::optional<unreadable_object> read(Visit visit) {
        std::optional<unreadable_object> failure;
        object_path::parts parts(path_);
        if (is_new_) {
            visit(stored_fields(nullptr, parts, nullptr, failure));
            return failure;
        }
        auto look = [&](const state_view& now) {
            awaits_state_ = now.awaits_state;
            visit(stored_fields(now.objects.find_map(parts), parts, &now.conflicts, failure));
        };
        keep(all_.read(std::ref(look)));
        return failure;
    }

    // A form must not replace what it did not show, where a rule asks for more than the last writer.
    void check_seen(const member_tree& as_read, bool is_written) {
        if (is_current_) return;
        bool is_unseen = false;
        read([&](const stored_fields& now) {
            is_unseen = (is_written && was_emptied_unseen(now, as_read)) ||
                        ((!is_written || as_read.what == form::value || as_read.is_whole) &&
                         has_unseen_value(now, as_read));
        });
        if (is_unseen)
            refuse(errc::outdated, as_read.name,
                   "has changed since it was read, and a conflict rule governs it; read it again");
    }

    void apply(std::string_view name, type_id type, action what, const value& argument = {},
               std::int64_t amount = 0) {
        if (field_.empty()) {
            const object_path::parts parts(path_);
            const path_names names = parts;
            field_.reserve(names.size() + 1);
            field_.assign(names.begin(), names.end());
            field_.emplace_back();
        }
        field_.back() = name;
        if (outcome_)
            keep(all_.write({field_, type, what, false, argument.borrowed(), amount, nullptr}));
    }

    void remove(std::string_view name) {
        bool is_there = false;
        read([&](const stored_fields& now) { is_there = static_cast<bool>(now.find(name)); });
        if (is_there && outcome_) keep(map_handle(all_, path_).remove_field(name));
    }

    static type_id usual_type(const member_tree& of) {
        if (of.what == form::value || of.is_whole) return {};
        if (of.what == form::set) return of.type;
        return {of.what == form::list ? type_kind::list : type_kind::map};
    }

    stored_member look_at(const member_tree& member) {
        stored_member out;
        if (is_new_ && member.former.empty()) {
            out.name = member.name;
            return out;
        }
        read([&](const stored_fields& now) {
            out.name = now.name_in_use(member.name, member.former);
            const field_view there = now.find(out.name, usual_type(member));
            if (!there) return;
            out.type = there.type();
            out.is_withdrawn = is_withdrawn(there);
            out.has_siblings = member.is_named && now.has_siblings(member.name, member.former);
            if (member.what != form::value && !is_register(out.type->kind)) return;
            if (member.shape != nullptr && member.shape->as_json != nullptr &&
                !is_register(out.type->kind) && now.container(member.name, member.former)) {
                out.content = member.shape->as_json(now, there);
                return;
            }
            value made;
            if (const value* content = now.value_of(member.name, member.former, made))
                out.content = *content;
        });
        return out;
    }

    // Programs with a shape also read the map as plain data, where a null that was removed would be missed.
    void write_absent(const member_tree& member) {
        auto clear = [&](std::string_view name) {
            bool stays = false;
            if (member.shape != nullptr && member.is_optional) {
                read([&](const stored_fields& now) {
                    stays = now.is_null(name) && !now.has_siblings(name, {});
                });
            }
            if (!stays) remove(name);
        };
        clear(member.name);
        for (const former_field* one : member.former) clear(one->name);
    }

    // Empties an optional struct, unless that is withdrawn already.
    void withdraw(const member_tree& member) {
        std::optional<std::vector<object_path>> marks;
        keep(all_.read(
            [&](const state_view& now) { marks = marks_for_emptying(now, path_, member); }));
        if (!marks) return;
        write_absent(member);
        for (const object_path& one : *marks) {
            if (outcome_)
                keep(all_.write(operation_at(object_path::parts(one), type_kind::lww_register,
                                             action::retract)));
        }
    }

    void write_field(const member_tree* before, const member_tree& after) {
        if (after.is_named) before = nullptr;
        if (!outcome_ || (before != nullptr && is_same_content(*before, after))) return;
        if (after.is_absent) {
            if (before != nullptr) check_seen(*before, false);
            return after.defaults != nullptr && !after.is_whole ? withdraw(after)
                                                                : write_absent(after);
        }
        if (after.is_one_element) {
            return write_element(
                path_.child(after.name),
                {.object = after.parts.front().name, .before = &before->parts.front()},
                after.parts.front(), true);
        }
        if (after.is_whole) return write_whole(before, after);
        if (is_list_of_values(after)) return write_packed(before, after);
        stored_member now = look_at(after);
        if (now.is_withdrawn) {
            remove(now.name);
            now = {now.name, {}, {}};
        }
        if (after.what == form::value && is_merged_by_element(after, now) && !is_retyped(after))
            return write_elements(before, after, now);
        if (before != nullptr &&
            !(after.what == form::value && now.content && reads_as(after, *now.content)))
            check_seen(*before, true);
        // An entry of a dictionary may have held null.
        if (before != nullptr && !before->is_absent && before->what != after.what) before = nullptr;
        std::optional<member_tree> empty;
        if (before != nullptr && before->is_absent) { // somebody else may have made it meanwhile
            bool merges = now.type && after.what != form::choice;
            before = merges ? &empty.emplace(emptied(after)) : nullptr;
        }
        if (after.what == form::value && after.shape != nullptr && after.type != type_id{} &&
            now.content == value()) { // the null's register would not merge as a counter or text
            remove(now.name);
            now = {now.name, {}, {}};
            before = nullptr;
        }
        if (after.has_attachments && before != nullptr && now.content &&
            bracket_of(*now.content) == '[')
            return write_value(nullptr, with_unseen_files(*before, after, now.name, *now.content),
                               now);
        if (after.what == form::value) return write_value(before, after, now);
        std::string_view json = now.content ? now.content->as_json().value_or("") : "";
        if (before == nullptr && !json.empty() && is_stored_as_json(after)) return;
        if (now.content == value() || json == "[]" || json == "{}") { // as imports have them
            remove(now.name);
            now.type.reset();
        } else if (!json.empty()) { // two members that converted it would double a list
            if (after.what != form::set)
                return keep(fail(json_value_refusal(object_path::parts(path_.child(now.name)))));
            return refuse(errc::wrong_type, now.name,
                          "holds a JSON array, and no set; convert it first, at one member: " +
                              conversion_of(now.name, "set"));
        }
        if (now.type && *now.type != usual_type(after) &&
            !(after.what == form::set && is_set(now.type->kind)))
            return refuse_twin(now, usual_type(after));
        if (after.what == form::set) return write_set(before, after, now);
        if (after.what == form::list) return write_list(before, after, now.name);
        // The member's default may differ from that of its type, which counts once the map is there.
        member_tree defaults;
        if (!now.type && before != nullptr && after.what != form::dictionary) {
            if (awaits_state_) return refuse_unknown(now.name);
            before = nullptr;
            if (after.defaults != nullptr && !after.is_optional) {
                defaults = after.defaults(after);
                for (member_tree& part : defaults.parts) {
                    if (part.what != form::value || part.is_optional || part.type != type_id{})
                        part = {.name = part.name, .is_absent = true, .former = part.former};
                }
                if (!is_same_content(defaults, after)) before = &defaults;
            }
        }
        field_writer(all_, path_.child(now.name), outcome_, is_current_, is_new_)
            .write_map(before, after);
    }

    // A map of that name is from before the member was whole, or from a tool. The value takes its place.
    void write_whole(const member_tree* before, const member_tree& after) {
        const stored_member now = look_at(after);
        const object_path field = path_.child(now.name);
        value map;
        if (now.type) {
            if (*now.type != type_id{} && now.type->kind != type_kind::map)
                return refuse_twin(now, {});
            if (!now.content && before == nullptr && is_stored_as_json(after)) return;
            keep(all_.read([&](const state_view& state) {
                map = stored_json(state, object_path::parts(field), {type_kind::map});
            }));
        }
        auto packed = pack_member(after, now.content.value_or(map));
        if (!packed) return keep(fail(packed.error()));
        if (now.content == packed->content && !now.has_siblings) return;
        if (before != nullptr) check_seen(*before, true);
        apply(now.name, {}, action::write, packed->content);
        if (map != value()) apply(now.name, {type_kind::map}, action::remove);
    }

    void write_packed(const member_tree* before, const member_tree& after) {
        auto was =
            pack_member(before != nullptr && is_list_of_values(*before) ? *before : emptied(after));
        auto is = pack_member(after);
        if (!was || !is) return keep(fail(was ? is.error() : was.error()));
        write_elements(before == nullptr ? nullptr : &*was, *is, look_at(*is));
    }

    // Of a list of values, whose content is a JSON array.
    void write_elements(const member_tree* before, const member_tree& after,
                        const stored_member& now) {
        const value stored = now.content.value_or(value());
        const std::vector<value> wanted =
            merge_elements(before == nullptr ? stored : before->content, after, stored);
        if (elements_of_json(stored) == wanted) return;
        if (now.type == type_id{} && (stored == value() || stored.as_json() == "[]")) {
            write_absent(after);
        } else if (now.type == type_id{} &&
                   bracket_of(stored) == '[') { // two converters would double it
            return refuse(errc::wrong_type, now.name,
                          "holds a JSON array, and no list; convert it first, at one member: " +
                              conversion_of(now.name, "list"));
        } else if (now.type && (now.type->kind != type_kind::list || !now.content)) {
            return refuse_twin(now, after.type);
        }
        if (outcome_)
            keep(assign_list(all_, object_path::parts(path_.child(now.name)), wanted,
                             json_as::values));
    }

    // A rule that names the field needs a register to decide about.
    bool is_merged_by_element(const member_tree& member, const stored_member& now) {
        if (member.type.kind == type_kind::list) return true;
        if (!member.has_attachments) return false;
        if (now.type) return now.type->kind == type_kind::list;
        const auto by = rule_for(path_.child(now.name));
        return !by || by->field.empty();
    }

    std::optional<rule> rule_for(const object_path& field, type_id type = {}) {
        std::optional<rule> out;
        keep(all_.read([&](const state_view& now) {
            if (const rule* by = now.conflicts.rules().find(object_path::parts(field), type))
                out = *by;
        }));
        return out;
    }

    // An edit of a stored array keeps the files that its writer was not shown: those that came after a
    // form was read, and those of concurrent writes that no rule has decided against.
    member_tree with_unseen_files(const member_tree& before, member_tree after,
                                  std::string_view name, const value& stored) {
        std::vector<value> all = merge_elements(before.content, after, stored);
        const std::vector<value> shown = elements_of_json(stored).value_or(std::vector<value>());
        std::set<value> known(all.begin(), all.end());
        known.insert(shown.begin(), shown.end());
        read([&](const stored_fields& now) {
            const auto* writes = now.find(name).entry().value.writes();
            if (writes == nullptr || now.is_governed(name, {})) return;
            for (const auto& one : *writes) {
                for (const value& file :
                     elements_of_json(one.payload.content).value_or(std::vector<value>())) {
                    if (known.insert(file).second) all.push_back(file);
                }
            }
        });
        after.content = json_array_of_vector(all);
        return after;
    }

    // A form that saves a vector of strings replaces what others have added meanwhile.
    void report_unseen_files(const value& as_read, const member_tree& after, const value& stored) {
        if (is_current_) return;
        if (auto lost = lost_reference(stored, std::array{as_read, after.content}))
            all_.warn(lost_reference_event, "a form replaces an attachment",
                      why_reference_lost(object_path::parts(path_.child(after.name)), *lost));
    }

    std::string conversion_of(std::string_view name, const char* type) {
        std::string out;
        keep(all_.read([&](const state_view& now) {
            out = convert_command(now, object_path::parts(path_.child(name)), type);
        }));
        return out;
    }

    bool is_stored_as_json(const member_tree& member) {
        bool out = false;
        auto failure = read([&](const stored_fields& now) { out = is_stored(now, member); });
        return out && !failure;
    }

    void refuse_twin(const stored_member& now, type_id wanted) {
        keep(fail(type_refusal(object_path::parts(path_.child(now.name)),
                               now.type.value_or(type_id{}), wanted)));
    }
    void refuse_unknown(std::string_view name) {
        refuse(errc::not_here_yet, name, "is not known before the first state has come");
    }

    void write_value(const member_tree* before, const member_tree& after,
                     const stored_member& now) {
        type_id type = now.type.value_or(after.type);
        if (is_retyped(after) && (!is_register(type.kind) || after.type != type_id{}))
            return refuse(errc::invalid_argument, now.name,
                          "is a counter, flag, text or list, and cannot have a converter");
        if (!now.type && before != nullptr && awaits_state_ && is_register(type.kind))
            return refuse_unknown(now.name);
        value stored = now.content.value_or(value());
        const value& base = before != nullptr ? before->content : stored;
        bool counts = is_plain_counter(type.kind) || (after.type.kind == type_kind::counter &&
                                                      type == type_id{} && whole_number(stored));
        if (auto wanted = whole_number(after.content); wanted && counts) {
            std::int64_t by = 0;
            if (__builtin_sub_overflow(*wanted, whole_number(base).value_or(0), &by))
                return refuse(errc::over_limit, now.name, "would change by more than 64 bits hold");
            if (by == 0 && now.type) return;
            return is_register(type.kind) ? apply(now.name, type, action::increment, by)
                                          : apply(now.name, type, action::increment, {}, by);
        }
        if (now.content == after.content && !now.has_siblings) return;
        if (after.shape != nullptr && after.type.kind == type_kind::text && is_register(type.kind))
            return refuse(
                errc::wrong_type, now.name,
                "holds a register, which would not merge as a text; convert it first, at one "
                "member: " +
                    conversion_of(now.name, "text"));
        // A tool has converted the array.
        if (type.kind == type_kind::list && after.shape == nullptr && now.content &&
            can_read_as(type, after.content))
            return write_elements(before, after, now);
        report_unseen_files(base, after, stored);
        if (is_register(type.kind)) return write_registers(after, now, type);
        // A struct cannot read a list of objects as one value.
        if (!takes(type, write_kind::assignment) || !can_read_as(type, after.content) ||
            (type.kind == type_kind::list && after.shape == nullptr))
            return refuse_twin(now, after.type);
        value wanted = after.content;
        if (type.kind == type_kind::text && base != stored) {
            auto merged = merge_texts(base.as_text().value_or(""), wanted.as_text().value_or(""),
                                      stored.as_text().value_or(""));
            if (!merged)
                return refuse(errc::outdated, now.name,
                              "has changed in the edited words since it was read; read it again");
            wanted = *merged;
        }
        if (outcome_)
            keep(write_content(all_, object_path::parts(path_.child(now.name)), type, wanted));
    }

    void write_registers(const member_tree& after, const stored_member& now, type_id type) {
        if (after.former.empty()) return apply(after.name, type, action::write, after.content);
        const auto writes = registers_of(after, now.name);
        for (const auto& [name, content] : writes) {
            apply(name, type, action::write, content);
            if (name != after.name && writes.size() > 1) check_rules(after.name, name, type);
        }
    }

    // Older programs never see what a rule decides for the new name alone.
    void check_rules(std::string_view name, std::string_view former, type_id type) {
        auto renamed = rule_for(path_.child(name), type);
        if (!renamed || renamed->field.empty()) return;
        renamed->field = former;
        const auto of_old = rule_for(path_.child(former), type);
        if (!of_old || to_string(*of_old) != to_string(*renamed))
            all_.warn(
                "struct.rules_differ", "a renamed member",
                "the rule for the field '" + std::string(name) +
                    "' does not apply to its former name '" + std::string(former) +
                    "', so old and new programs may read different values; give the rule to '" +
                    std::string(former) + "'");
    }

    void write_set(const member_tree* before, const member_tree& after, const stored_member& now) {
        type_id type = now.type.value_or(after.type);
        std::set<value> stored;
        if (before == nullptr || after.shape != nullptr) {
            read([&](const stored_fields& map) {
                for (value& one : map.set(now.name, type.element)) stored.insert(std::move(one));
            });
        }
        // A shape reads 1 as 1.0 and the reverse, so a number stands for the one that is stored.
        auto as_stored = [&](const value& given) -> value {
            if (after.shape == nullptr || stored.contains(given)) return given;
            for (auto kind : {shape_type::kind::integer, shape_type::kind::real}) {
                auto other = as_member({.holds = kind}, given);
                if (other && stored.contains(*other) && reads_as({.content = given}, *other))
                    return *other;
            }
            return given;
        };
        std::set<value> old;
        if (before == nullptr) {
            old = stored;
        } else {
            for (const member_tree& one : before->parts) old.insert(as_stored(one.content));
        }
        std::vector<value> added;
        for (const member_tree& one : after.parts) {
            value element = as_stored(one.content);
            if (old.erase(element) == 0) added.push_back(std::move(element));
        }
        // A set that loses all its elements is gone, so one for another kind can take its place.
        bool is_replaced = after.shape != nullptr && type.kind == type_kind::add_wins_set &&
                           std::ranges::includes(old, stored) &&
                           !std::ranges::all_of(
                               added, [&](const value& one) { return admits(type.element, one); });
        for (const value& one : added)
            apply(now.name, is_replaced ? after.type : type, action::add, one);
        for (const value& one : old) apply(now.name, type, action::remove_element, one);
    }

    struct stored_list {
        std::vector<member_tree> elements; // without fragments
        std::vector<item_id> items;
    };

    stored_list read_list(const member_tree& list, std::string_view name) {
        stored_list out;
        auto failure = read([&](const stored_fields& now) {
            for (const stored_fields& one : now.list(name)) {
                member_tree element = list.read_element(one, list);
                if (element.is_absent) continue;
                out.elements.emplace_back(std::move(element)).name = one.name();
                out.items.push_back(one.item());
            }
        });
        if (failure) keep(fail(failure->why()));
        return out;
    }

    // For each element of `base`: where it is stored now.
    [[nodiscard]] std::vector<std::optional<element_origin>>
    find_stored(const std::vector<member_tree>& stored,
                const std::vector<member_tree>& base) const {
        if (&stored != &base && (!is_current_ || stored.size() != base.size()))
            return match_elements(stored, base);
        std::vector<std::optional<element_origin>> out;
        while (out.size() < base.size()) out.emplace_back(element_origin{out.size()});
        return out;
    }

    // The writer may have meant to rename these rows, and their successors get only what it knows of them.
    void check_replaceable(std::string_view name,
                           const std::map<item_id, const member_tree*>& rows) {
        std::optional<std::string> unknown;
        read([&](const stored_fields& now) {
            for (const stored_fields& one : now.list(name)) {
                if (const auto row = rows.find(one.item()); !unknown && row != rows.end())
                    unknown = unknown_field(one, *row->second);
            }
        });
        if (unknown)
            refuse(errc::wrong_type, name,
                   "has an element whose new name makes it a new element, which would lose the "
                   "field '" +
                       *unknown +
                       "' that this program does not know. Give the elements a key, or remove "
                       "the element in one update and add its successor in another");
    }

    void write_list(const member_tree* before, const member_tree& after, std::string_view name) {
        const stored_list stored = read_list(after, name);
        if (!outcome_) return;
        const std::vector<member_tree>& base = before == nullptr ? stored.elements : before->parts;
        const auto stored_at = find_stored(stored.elements, base);
        std::set<item_id> known; // what others inserted meanwhile stays where it is
        for (const auto& one : stored_at) {
            if (one) known.insert(stored.items[one->at]);
        }
        object_path list = path_.child(name);
        std::vector<planned_element> plan;
        std::vector<std::size_t> renamed;
        const auto origins = match_elements(base, after.parts, &renamed);
        std::map<item_id, const member_tree*> replaced;
        for (std::size_t at : renamed) {
            const auto& there = stored_at[at];
            if (!there || !is_same_content(stored.elements[there->at], base[at]))
                return refuse(errc::outdated, name,
                              "has changed meanwhile in the renamed element " + std::to_string(at) +
                                  "; read it again");
            replaced.emplace(stored.items[there->at], &stored.elements[there->at]);
        }
        if (!replaced.empty()) check_replaceable(name, replaced);
        for (const auto& from : origins) {
            const member_tree& wanted = after.parts[plan.size()];
            planned_element& one = plan.emplace_back();
            if (!from) continue;
            one = {.before = &base[from->at], .moves = from->moved};
            const auto& there = stored_at[from->at];
            if (!there) {
                if (is_same_content(*one.before, wanted)) continue;
                return refuse(errc::outdated, name,
                              "has lost the changed element " + std::to_string(plan.size() - 1) +
                                  " meanwhile; read it again");
            }
            one.item = stored.items[there->at];
            one.object = stored.elements[there->at].name;
            one.lacks_key = stored.elements[there->at].lacks_key;
            if (one.object.empty() && (one.moves || !is_same_content(*one.before, wanted)))
                return keep(fail(json_value_refusal(object_path::parts(list))));
        }
        // Old elements are written first, because their content decides how they can move.
        for (std::size_t at = 0; at < plan.size(); ++at) {
            if (!plan[at].object.empty())
                write_element(list, plan[at], after.parts[at], before == nullptr);
        }
        if (!outcome_) return;
        keep(edit_object(
            all_, object_path::parts(list), {type_kind::list},
            [&](sequence_target& to) { return arrange_elements(to, plan, std::move(known)); }));
        for (std::size_t at = 0; at < plan.size(); ++at) {
            if (plan[at].before == nullptr) write_element(list, plan[at], after.parts[at], true);
        }
    }

    void write_element(const object_path& list, const planned_element& one,
                       const member_tree& after, bool is_current) {
        bool needs_key = one.moves && one.lacks_key; // or else it would read as a fragment
        if (!needs_key && one.before != nullptr && is_same_content(*one.before, after)) return;
        object_path path = list.child(one.object);
        field_writer fields(all_, path, outcome_, is_current || is_current_, one.before == nullptr);
        fields.write_map(one.before, after);
        for (const member_tree& part : after.parts) {
            if (needs_key && is_required_key(part)) fields.write_field(nullptr, part);
        }
    }

    store_access& all_;
    const object_path& path_;
    result<void>& outcome_;
    bool is_current_; // as in write_members
    bool is_new_;
    bool awaits_state_ = false;
    std::vector<std::string_view> field_; // the path of the field that is written
};

} // namespace

result<void> write_members(store_access& all, const object_path& path, const member_tree* before,
                           const member_tree& after, bool is_current) {
    result<void> outcome;
    field_writer(all, path, outcome, is_current).write_map(before, after);
    return outcome;
}

error json_value_refusal(std::span<const std::string_view> path) {
    return {errc::wrong_type,
            shown(path) + " holds JSON as one value, so a part of it cannot be changed or moved; "
                          "convert it first, at one member: 'weft convert KEY --type map'"};
}

} // namespace weft
