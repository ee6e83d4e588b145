#include "c_api/objects.hpp"

#include "base/reserved_key.hpp"
#include "c_api/calls.hpp"
#include "replica/state/field_value.hpp"

namespace weft::c {
namespace {

void for_each_name(const state_view& now, const map_store& in, std::vector<std::string_view> path,
                   std::string_view prefix, const member_visitor& visit) {
    path.emplace_back();
    std::optional<std::string_view> last;
    for (auto at = in.children().lower_bound(child_ref{prefix, before_all_types});
         at != in.children().end() && at->key.name().starts_with(prefix); ++at) {
        std::string_view name = path.back() = at->key.name();
        if (!at->value.live() || name == last || (path.size() == 1 && is_reserved(name))) continue;
        last = name;
        if (is_register(at->key.type().kind)) { // a rule may read it as removed
            auto ruled = now.conflicts.read(path, at->key.type(), *at->value.writes());
            if (ruled && ruled->values.empty()) continue;
        }
        visit(value::lent(value_kind::text, as_bytes(member_in(name))));
    }
}

} // namespace

place_below place_of(const object_scope& in, std::span<const std::string_view> path) {
    if (path.empty()) misuse("the path is empty: it needs a key");
    if (!std::ranges::all_of(path, is_utf8)) misuse("a key or field is not UTF-8");
    boost::json::value fields = boost::json::array(path.begin() + 1, path.end());
    return must(find_below(in, path[0], path.size() > 1 ? &fields : nullptr));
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
        const map_store* around = now.objects.around(path);
        const child_entry* there = around == nullptr ? nullptr : first_live(*around, path.back());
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
    for_each_name(now, now.objects.root(), {}, prefix, visit);
}

void for_each_member(const found_object& of, std::string_view prefix, const member_visitor& visit) {
    if (const auto* map = std::get_if<map_store>(&of.there.data())) {
        for_each_name(of.now, *map, {of.path.begin(), of.path.end()},
                      of.type.kind == type_kind::sorted_set ? member_name(prefix)
                                                            : std::string(prefix),
                      visit);
    } else if (of.type.kind == type_kind::remove_wins_set) {
        for (const auto& one : of.there.as<remove_wins_elements>().marks())
            if (all_enabled(one.value)) visit(one.key);
    } else if (is_set(of.type.kind)) {
        for (const auto& one : of.there.as<add_wins_store<value>>()) visit(one.key);
    } else {
        of.refuse("map or set");
    }
}

} // namespace weft::c
