#include "replica/history/unmatched_rules.hpp"

#include "base/reserved_key.hpp"
#include "replica/state/object_path.hpp"

#include <algorithm>
#include <set>
#include <utility>

namespace weft {
namespace {

constexpr std::string_view behind_subject = " does not apply to ";
constexpr std::size_t sampled_keys_max = 32;       // for each rule
constexpr std::size_t sampled_objects_max = 1'000; // the same

// People end a prefix with such a character, and hardly ever a whole key.
bool looks_like_prefix(std::string_view key) {
    return std::string_view(":/.-_|#").find(key.back()) != std::string_view::npos;
}

bool is_of_structure(type_kind kind) {
    return kind == type_kind::map || kind == type_kind::remove_wins_map ||
           kind == type_kind::list_objects || kind == type_kind::expiry;
}

bool is_counted(type_id type) {
    return type.kind == type_kind::counter || type.kind == type_kind::grow_counter;
}

std::string why_other_type(type_id type) {
    std::string out = "its type is " + to_string(type);
    if (is_register(type.kind)) return out + ", and the rule states another type";
    return out + ", which merges without conflicts" +
           (is_counted(type) ? ". To bound it, state that type in the rule" : "");
}

} // namespace

std::string_view subject_of_unmatched(std::string_view text) {
    return text.substr(0, text.find(behind_subject));
}

void unmatched_rules::follow(const rules& in_force) {
    *this = {};
    in_force_ = &in_force;
    for (const rule& one : in_force.all()) {
        if (!one.field.empty()) by_field_.push_back(&one);
        if (!one.key.empty() && !one.key.ends_with('*')) {
            by_whole_key_.push_back(&one);
        } else if (one.field.empty() && !one.type && (one.min || one.max)) {
            untyped_bounds_.push_back(&one);
        }
    }
    std::ranges::stable_sort(by_field_, {}, &rule::field);
    std::ranges::stable_sort(by_whole_key_, {}, &rule::key);
}

void unmatched_rules::note(std::span<const std::string_view> path, type_id type) {
    if (is_reserved(path.front()) || is_of_structure(type.kind)) return;
    if (!by_whole_key_.empty()) note_key(path, type);
    if (path.size() == 1 && is_counted(type)) note_counter(path, type);
    for (std::size_t depth = 1; depth < path.size(); ++depth) note_field(path, depth, type);
}

void unmatched_rules::note_field(std::span<const std::string_view> path, std::size_t depth,
                                 type_id type) {
    const bool is_nested = depth + 1 < path.size();
    for (auto at = std::ranges::lower_bound(by_field_, path[depth], std::less<>(), &rule::field);
         at != by_field_.end() && (*at)->field == path[depth];) {
        const rule& one = **at;
        const bool has_other_type = one.type ? *one.type != type.kind : !is_register(type.kind);
        const bool misses = one.fits_key(path.front()) &&
                            (is_nested ? path.back() != one.field
                                       : has_other_type && in_force_->find(path, type) == nullptr);
        if (!misses) {
            ++at;
            continue;
        }
        warn(one, path.first(depth + 1),
             is_nested ? "it is a nested record, and a rule decides single values. Write a rule "
                         "for each inner field, or store the record as one value"
                       : why_other_type(type));
        at = by_field_.erase(at);
    }
}

void unmatched_rules::note_key(std::span<const std::string_view> path, type_id type) {
    const std::string_view key = path.front();
    const auto behind = std::ranges::upper_bound(by_whole_key_, key, std::less<>(), &rule::key);
    if (behind == by_whole_key_.begin()) return;
    const auto nearest = std::prev(behind);
    const rule& one = **nearest;
    if (key == one.key) {
        if (path.size() == 1 && one.field.empty() && in_force_->find(path, type) == nullptr)
            warn(one, path, why_other_type(type));
    } else if (key.starts_with(one.key) && looks_like_prefix(one.key)) {
        warn(one, path.first(1),
             "it names one key. For all keys with that prefix, write '" + one.key + "*'");
    } else {
        return;
    }
    by_whole_key_.erase(nearest);
}

void unmatched_rules::note_counter(std::span<const std::string_view> path, type_id type) {
    // A bound without a type is one of registers, and the rules find those without a search.
    if (untyped_bounds_.empty() || !in_force_->may_bound(path, {type_kind::lww_register})) return;
    const auto found = std::ranges::find_if(
        untyped_bounds_, [&](const rule* one) { return one->fits_key(path.front()); });
    if (found == untyped_bounds_.end()) return;
    if (in_force_->find(path, type) == nullptr) warn(**found, path, why_other_type(type));
    untyped_bounds_.erase(found);
}

void unmatched_rules::sample(const keyspace& state) {
    std::set<std::string_view> prefixes;
    auto add = [&](const rule* one) {
        prefixes.insert(std::string_view(one->key).substr(0, one->key.find('*')));
    };
    for (const auto* some : {&by_field_, &by_whole_key_, &untyped_bounds_})
        std::ranges::for_each(*some, add);
    for (const std::string_view prefix : prefixes) {
        std::size_t keys_left = sampled_keys_max;
        std::size_t objects_left = sampled_objects_max;
        for (auto at = key_cursor::with_prefix(state, prefix); at; ++at) {
            if (is_reserved(at->key.name())) continue;
            std::vector<std::string_view> path{at->key.name()};
            note_all_in(at->value, at->key.type(), path, objects_left);
            if (--keys_left == 0 || objects_left == 0) break;
        }
    }
}

void unmatched_rules::note_all_in(const object& there, type_id type,
                                  std::vector<std::string_view>& path, std::size_t& left) {
    if (!there.live()) return;
    --left;
    const auto* map = std::get_if<map_store>(&there.data());
    if (map == nullptr) return note(path, type);
    for (const auto& child : map->children()) {
        if (left == 0) return;
        path.push_back(child.key.name());
        note_all_in(child.value, child.key.type(), path, left);
        path.pop_back();
    }
}

void unmatched_rules::warn(const rule& about, std::span<const std::string_view> path,
                           const std::string& why) {
    unreported_.push_back("rule '" + to_string(about) + "'" + std::string(behind_subject) +
                          shown(path) + ": " + why);
}

void unmatched_rules::report(step_context& step) {
    if (unreported_.empty()) return;
    for (std::string& text : std::exchange(unreported_, {}))
        step.report(severity::warning, std::string(unmatched_rule_event), std::move(text));
}

} // namespace weft
