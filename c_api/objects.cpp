#include "c_api/objects.hpp"

#include "c_api/calls.hpp"
#include "replica/state/shown_objects.hpp"

namespace weft::c {
namespace {

void for_each_name(const state_view& now, const map_store& in,
                   std::span<const std::string_view> path, std::string_view prefix,
                   const member_visitor& visit, std::size_t count_max) {
    std::optional<std::string_view> last;
    for (auto at = in.children().lower_bound(child_ref{prefix, before_all_types});
         at != in.children().end() && at->key.name().starts_with(prefix); ++at) {
        std::string_view name = at->key.name();
        if (name == last) continue;
        if (!is_shown(*at, path, is_member_name(name) ? nullptr : &now.conflicts)) continue;
        last = name;
        if (count_max-- == 0) return;
        visit(value::lent(value_kind::text, as_bytes(member_in(name))));
    }
}

} // namespace

place_below place_of(const object_scope& in, std::span<const std::string_view> path,
                     std::optional<type_id> asked) {
    if (path.empty()) misuse("the path is empty: it needs a key");
    if (!std::ranges::all_of(path, is_utf8)) misuse("a key or field is not UTF-8");
    boost::json::value fields = boost::json::array(path.begin() + 1, path.end());
    return must(find_below(in, path[0], path.size() > 1 ? &fields : nullptr, asked));
}

void found_object::refuse(std::string_view wanted) const {
    throw error{errc::wrong_type,
                shown(path) + " holds a " + to_string(type) + ", and no " + std::string(wanted)};
}

finding visit_object(const untyped_handle& at,
                     const std::function<void(const found_object&)>& visit) {
    std::optional<error> refused;
    finding out = finding::found;
    must(at.inspect([&](const state_view& now, std::span<const std::string_view> path) {
        // Of a flat record, only that field is decoded.
        const map_view flat =
            path.size() > 1 && !is_object_name(path.back()) && now.objects.is_flat(path[0])
                ? now.objects.find_map(path.first(path.size() - 1))
                : map_view();
        const field_view field = flat.find(path.back());
        const map_store* around = field ? &field.around() : now.objects.around(path);
        const child_entry* there =
            around == nullptr
                ? nullptr
                : first_shown(*around, path.first(path.size() - 1), path.back(), &now.conflicts);
        if (there == nullptr) out = now.awaits_state ? finding::not_here_yet : finding::absent;
        try {
            if (there != nullptr) visit({now, path, *around, there->value, there->key.type()});
        } catch (const error& why) {
            refused = why;
        }
    }));
    if (refused) throw error(*refused);
    return out;
}

void for_each_key(const state_view& now, std::string_view prefix, const member_visitor& visit) {
    for_each_shown_key(now, prefix, {}, [&](std::string_view key) {
        visit(value::lent(value_kind::text, as_bytes(key)));
        return true;
    });
}

void for_each_member(const found_object& of, std::string_view prefix, const member_visitor& visit,
                     std::size_t count_max) {
    if (const auto* map = std::get_if<map_store>(&of.there.data())) {
        for_each_name(of.now, *map, of.path,
                      of.type.kind == type_kind::sorted_set ? member_name(prefix)
                                                            : std::string(prefix),
                      visit, count_max);
    } else if (of.type.kind == type_kind::remove_wins_set) {
        for (const auto& one : of.there.as<remove_wins_elements>().marks()) {
            if (!all_enabled(one.value)) continue;
            if (count_max-- == 0) return;
            visit(one.key);
        }
    } else if (is_set(of.type.kind)) {
        for (const auto& one : of.there.as<add_wins_store<value>>()) {
            if (count_max-- == 0) return;
            visit(one.key);
        }
    } else {
        of.refuse("map or set");
    }
}

} // namespace weft::c
