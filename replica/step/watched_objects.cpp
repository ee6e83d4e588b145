#include "replica/step/watched_objects.hpp"

#include "crdt/tree/node_place.hpp"
#include "replica/state/object_content.hpp"
#include "replica/state/object_path.hpp"

#include <algorithm>
#include <array>

namespace weft {
namespace {

constexpr std::size_t places_read_max = 10'000; // of the keys that one state has changed
constexpr std::size_t children_noted_max = 1'000;

bool lies_in_removed(const watched_object& one) {
    return one.parent && (one.parent->removed_before > 0 || lies_in_removed(*one.parent));
}

// Whether a write, an increment or an item of `old` is still in `fresh`.
bool keeps_content(const object& old, const object* fresh) {
    if (fresh == nullptr || !old.live()) return false;
    if (const auto* map = std::get_if<map_store>(&old.data())) {
        return std::ranges::any_of(map->children(), [&](const child_entry& one) {
            return keeps_content(one.value,
                                 fresh->as<map_store>().find({one.key.name(), one.key.type()}));
        });
    }
    if (const auto* counter = std::get_if<counter_store>(&old.data())) {
        return std::ranges::any_of(counter->rows(), [&](const counter_store::row& row) {
            const counter_store::row* now = fresh->as<counter_store>().find(row.replica);
            return row.live() && now != nullptr && now->reset_op < row.last_op;
        });
    }
    if (std::holds_alternative<sequence_store>(old.data()))
        return !sequence_items_in(fresh).shown_in(sequence_items_in(&old).clocks()).empty();
    std::vector<dot> before = dots_of(old);
    std::ranges::sort(before);
    return std::ranges::any_of(dots_of(*fresh),
                               [&](dot one) { return std::ranges::binary_search(before, one); });
}

// A state shows no removals, so this is a guess. It errs towards a removal, after which an undo leaves things
// as they are. Documents have an identity of their own, and a set loses its elements one by one.
bool seems_removed(const object& old, const object* fresh, type_id type, bool is_top) {
    if (is_set(type.kind) ||
        (type.kind == type_kind::map && old.as<map_store>().creations() != nullptr))
        return false;
    if (fresh == nullptr || !fresh->live()) return true;
    const bool is_empty = is_sequence(type.kind) && sequence_items_in(&old).size().points == 0;
    return (is_top || is_plain_counter(type.kind)) && !is_empty && !keeps_content(old, fresh);
}

} // namespace

std::shared_ptr<watched_object> watched_objects::watch(std::span<const std::string_view> path,
                                                       type_id type, const void* stack) {
    if (all_.size() > 2 * swept_size_) {
        auto is_left = [](const auto& one) { return one.second.expired(); };
        std::erase_if(all_, is_left);
        std::erase_if(records_, is_left);
        swept_size_ = all_.size();
    }
    std::shared_ptr<watched_object> out = root_.lock();
    if (!out) root_ = out = std::make_shared<watched_object>();
    for (std::size_t depth = 0; depth < path.size(); ++depth) {
        type_id here = depth + 1 == path.size() ? type : container_of(path[depth + 1]);
        if (here.kind == type_kind::list_objects) here = {type_kind::list};
        if (!is_container(here.kind) && !is_set(here.kind) && !is_sequence(here.kind) &&
            !is_plain_counter(here.kind))
            break;
        name wanted{{path.begin(), path.begin() + static_cast<std::ptrdiff_t>(depth) + 1}, here};
        std::shared_ptr<watched_object> child;
        for (auto [one, end] = all_.equal_range(wanted); one != end && !child; ++one) {
            child = one->second.lock();
            if (child &&
                (child->parent != out || child->stack != stack || child->removed_before > 0))
                child.reset();
        }
        if (!child) {
            child = std::make_shared<watched_object>(watched_object{out, stack, depth});
            all_.emplace(std::move(wanted), child);
        }
        out = std::move(child);
    }
    return out;
}

void watched_objects::watch_children(std::string_view key,
                                     const std::shared_ptr<watched_object>& record) {
    const auto [first, end] = records_.equal_range(key);
    if (std::none_of(first, end, [&](const auto& one) { return one.second.lock() == record; }))
        records_.emplace(key, record);
}

void watched_objects::set_removed(const std::shared_ptr<watched_object>& one, bool is_removed,
                                  std::uint64_t own) {
    if (!is_removed) for_roll_back_.push_back({own, one, one->removed_before});
    one->removed_before = is_removed ? own : 0;
}

void watched_objects::note(const keyspace& state, const operation& op, std::uint64_t own,
                           bool is_local) {
    if (op.what == action::write && op.path.size() == 2 && op.path[1] == place_field)
        return note_places(state, op.path[0]);
    if ((op.what != action::remove && op.what != action::reset) || is_tidying) return;
    for (auto [at, end] = all_.equal_range({{op.path.begin(), op.path.end()}, op.type}); at != end;
         ++at) {
        const auto one = at->second.lock();
        if (!one || one->stack == writer || lies_in_removed(*one)) continue;
        if (is_local) for_roll_back_.push_back({own, one, one->removed_before});
        one->removed_before = std::max(one->removed_before, own);
    }
}

// A place names its parent without the prefix of the tree, which can be any beginning of the key.
void watched_objects::note_places(const keyspace& state, std::string_view key) {
    const object* places =
        records_.empty() ? nullptr
                         : state.find(std::array{key, place_field}, {type_kind::lww_register});
    if (places == nullptr) return;
    for (const auto& write : *places->writes()) {
        const std::vector<node_place> stored = decode_places(write.payload.content);
        for (std::size_t prefix = 0; !stored.empty() && prefix <= key.size(); ++prefix) {
            for (auto [at, end] = records_.equal_range(std::string(key.substr(0, prefix)) +
                                                       stored.front().parent);
                 at != end; ++at) {
                const auto record = at->second.lock();
                if (!record || !record->children) continue;
                record->children->insert_or_assign(std::string(key), prefix);
                if (record->children->size() > children_noted_max) record->children.reset();
            }
        }
    }
}

void watched_objects::roll_back(std::uint64_t first) {
    for (; !for_roll_back_.empty() && for_roll_back_.back().changed_at >= first;
         for_roll_back_.pop_back())
        for_roll_back_.back().of->removed_before = for_roll_back_.back().removed_before;
}

void watched_objects::note_state(const keyspace& old, const keyspace& fresh,
                                 const std::optional<std::vector<std::string>>& changed) {
    for (const auto& [where, weak] : all_) {
        const auto one = weak.lock();
        if (!one || lies_in_removed(*one) ||
            (changed && !std::ranges::binary_search(*changed, where.first.front())))
            continue;
        const read_scope old_pins(old);
        const read_scope pins(fresh);
        const std::vector<std::string_view> path(where.first.begin(), where.first.end());
        const object* before = old.find(path, where.second);
        if (before != nullptr &&
            seems_removed(*before, fresh.find(path, where.second), where.second, path.size() == 1))
            one->removed_before = UINT64_MAX;
    }
    if (records_.empty()) return;
    if (!changed || changed->size() > places_read_max) {
        for (const auto& [key, weak] : records_) {
            if (const auto record = weak.lock()) record->children.reset();
        }
        return;
    }
    for (const std::string& key : *changed) {
        const read_scope pins(fresh);
        note_places(fresh, key);
    }
}

void watched_objects::tick() {
    for_roll_back_.clear();
    if (!empty() || all_.empty()) return;
    all_.clear();
    records_.clear();
    swept_size_ = 0;
}

} // namespace weft
