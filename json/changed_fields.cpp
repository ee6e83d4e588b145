#include "json/changed_fields.hpp"

#include "replica/state/object_content.hpp"
#include "replica/state/shown_objects.hpp"

#include <algorithm>

namespace weft {
namespace {

// Null, a number or a text, and no array.
bool holds_scalar(const object& there) {
    const auto* newest = latest<value>(there.as<register_store<value>>());
    return newest != nullptr && !newest->payload.content.as_json();
}

// Which of the fields are there as they are written, and which have to make room.
class record_comparison {
public:
    // Compares with the map at `path`, if there is one.
    void compare_at(const state_view& now, std::span<const std::string_view> path,
                    const untyped_handle& at, std::vector<untyped_field>& fields) {
        path_.assign(path.begin(), path.end());
        rules_ = &now.conflicts;
        if (const object* there = find_shown(now, path, {type_kind::map}))
            compare(there->as<map_store>(), at, fields);
    }
    [[nodiscard]] const std::vector<untyped_handle>& in_the_way() const { return in_the_way_; }
    [[nodiscard]] std::size_t replaced() const { return replaced_ + in_the_way_.size(); }
    [[nodiscard]] const std::optional<error>& refused() const { return refused_; }

private:
    void compare(const map_store& there, const untyped_handle& at,
                 std::vector<untyped_field>& fields) {
        std::erase_if(fields, [&](untyped_field& field) {
            const object* alone = nullptr;
            type_id type;
            std::size_t live = 0;
            const auto& children = there.children();
            for (auto child = children.lower_bound(child_ref{field.name, before_all_types});
                 child != children.end() && child->key.name() == field.name; ++child) {
                if (!is_shown(*child, path_, rules_)) continue;
                ++live;
                alone = &child->value;
                type = child->key.type();
            }
            // Several objects of one name are a conflict, which the write settles or meets.
            return live == 1 && is_same(*alone, type, at, field);
        });
    }

    bool is_same(const object& there, type_id type, const untyped_handle& at,
                 untyped_field& field) {
        type_kind kind = type.kind;
        bool set_or_list = kind == type_kind::add_wins_set || kind == type_kind::list;
        if (auto* below = std::get_if<std::vector<untyped_field>>(&field.content)) {
            if (kind == type_kind::map) {
                path_.push_back(field.name);
                compare(there.as<map_store>(), at.field(field.name), *below);
                path_.pop_back();
                return below->empty();
            }
            if (is_register(kind) || set_or_list) in_the_way_.push_back(at.field(field.name));
            return false;
        }
        if (auto* members = std::get_if<std::vector<value>>(&field.content)) {
            bool to_list = field.type && field.type->kind == type_kind::list;
            if (kind == type_kind::add_wins_set && !to_list) {
                const auto& elements = there.as<add_wins_store<value>>();
                std::erase_if(*members, [&](const value& one) {
                    const dot_set* dots = elements.find(one);
                    return dots != nullptr && !dots->empty();
                });
                return members->empty();
            }
            if (kind == type_kind::map || (is_register(kind) && holds_scalar(there))) {
                in_the_way_.push_back(at.field(field.name));
            } else if (to_list && kind != type_kind::list && !refused_) {
                refused_ = error{errc::wrong_type, at.field(field.name).place() + " holds a " +
                                                       to_string(type) +
                                                       ", and a list is written; delete what is "
                                                       "there first"};
            }
            return false;
        }
        const value& content = std::get<value>(field.content);
        if (is_register(kind)) {
            const auto& writes = there.as<register_store<value>>();
            if (writes.size() == 1 && writes.begin()->payload.content == content) return true;
            // A register takes an array as one value, so nothing has to make room.
            if (holds_scalar(there) == content.as_json().has_value()) ++replaced_;
            return false;
        }
        if (is_plain_counter(kind)) return value(there.as<counter_store>().read()) == content;
        bool takes_array = kind == type_kind::list && content.as_json();
        if (kind == type_kind::map || (set_or_list && !takes_array))
            in_the_way_.push_back(at.field(field.name));
        return false;
    }

    std::vector<std::string_view> path_; // of the map that is compared
    const conflict_index* rules_ = nullptr;
    std::vector<untyped_handle> in_the_way_;
    std::size_t replaced_ = 0; // others of another kind
    std::optional<error> refused_;
};

} // namespace

result<std::size_t> leave_changes(const untyped_handle& map, std::vector<untyped_field>& fields) {
    record_comparison found;
    auto was_read = map.inspect([&](const state_view& now, std::span<const std::string_view> path) {
        found.compare_at(now, path, map, fields);
    });
    if (!was_read) return fail(was_read.error());
    if (found.refused()) return fail(*found.refused());
    for (const untyped_handle& one : found.in_the_way()) {
        if (auto gone = one.remove(); !gone) return fail(gone.error());
    }
    return found.replaced();
}

} // namespace weft
