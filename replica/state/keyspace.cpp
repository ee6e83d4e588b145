#include "replica/state/keyspace.hpp"

#include "base/check.hpp"
#include "base/reserved_key.hpp"
#include "base/reused.hpp"
#include "replica/state/paging/cold_keys.hpp"
#include "replica/state/undo_log.hpp"

#include <algorithm>
#include <array>

namespace weft {
namespace {

struct all_seen {
    static bool covers(dot) { return true; }
};

// Writes one entry into a leaf store. Its dot is new, and a local operation has seen all that is here: the
// old store is moved to `undo` instead of being joined away.
template <class Store>
void write_leaf(Store& mine, typename Store::entry fresh, const operation_seen& seen,
                undo_step* undo) {
    if (undo != nullptr) {
        undo->before = std::move(mine);
        mine = Store();
        mine.insert(std::move(fresh));
    } else {
        mine.write(std::move(fresh), seen);
    }
}

// Of a register.
[[gnu::flatten]] bool is_contested(const object& there) {
    const auto& writes = there.as<register_store<value>>();
    std::size_t count = writes.size();
    return count > 1 || (count == 1 && writes.begin()->payload.content.is_absent());
}

} // namespace

void undo_log::add(std::span<const std::string_view> path, type_id type) {
    undo_step& step = steps.emplace_back();
    step.path_at = name_ends.size();
    step.path_size = path.size();
    step.type = type;
    for (std::string_view part : path) {
        names += part;
        name_ends.push_back(names.size());
    }
}

std::string_view undo_log::name(std::size_t index) const {
    std::size_t begin = index == 0 ? 0 : name_ends[index - 1];
    return std::string_view(names).substr(begin, name_ends[index] - begin);
}

void undo_log::clear() {
    empty_for_reuse(steps);
    empty_for_reuse(names);
    empty_for_reuse(name_ends);
}

contested keyspace::apply(const operation& op, value&& argument, dot at, hlc stamp,
                          const version_vector& dependencies, undo_log* undo,
                          const glimpse* found) {
    const operation_seen seen{dependencies, at};
    contested where;
    if (cold_) [[unlikely]] {
        if (cold_->overwrite(*this, op, argument, seen, stamp, undo)) return where;
        cold_->thaw_for(*this, op);
    }
    bool is_sorted = is_of_sorted_set(op.path, op.type);
    if (is_sorted) orders_.before_change(root_, op.path);
    for (field_index& one : indexes_)
        one.before_change(root_, op.path[0], op.path.size() > 1 ? op.path[1] : "");
    if (op.moment != 0 || op.type.kind == type_kind::expiry ||
        (may_hold_expiries() && touches_expiry(op))) [[unlikely]] {
        apply_with_expiry(op, std::move(argument), seen, stamp, undo, found, where);
    } else if (op.in_document) [[unlikely]] {
        apply_shown(op, std::move(argument), seen, stamp, undo, where);
    } else {
        if (undo != nullptr) undo->add(op);
        apply_at(root_, {}, 0, op, std::move(argument), seen, stamp, undo, found, where);
        // The write that has brought the key's moment may have lost now.
        if (where.object && op.path.size() == 1 && may_hold_expiries()) [[unlikely]] {
            if (expiry_store moments = moments_of(op.path[0]); outlives(root_, op.path[0], moments))
                put_moments(op.path[0], std::move(moments));
        }
    }
    for (field_index& one : indexes_) one.after_change(root_, op.path[0], where.came_or_went);
    if (is_sorted) orders_.after_change(root_, op.path);
    return where;
}

// The key is not hidden. A document's creations learn of the writer before its write is applied.
void keyspace::apply_shown(const operation& op, value&& argument, const operation_seen& seen,
                           hlc stamp, undo_log* undo, contested& where) {
    using standing = creation_store::standing;
    standing write = standing::known;
    if (op.in_document) {
        const creation_store* made = creations_of(op.path[0]);
        write = made == nullptr ? standing::dead : made->of_write(seen.at.replica, any_seen(seen));
    }
    if (write == standing::first) {
        const object* document = find(op.path.first(1), {type_kind::map});
        creation_store::writer fresh = writer_of(document->as<map_store>(), seen.at);
        const std::array path{op.path[0], creations_field};
        operation note;
        note.path = path;
        note.type = {type_kind::remove_wins_map};
        if (undo != nullptr) undo->add(note);
        change_at(root_, {}, path, note.type, [&](object& made, const path_hash& here) {
            if (undo != nullptr) undo->steps.back().before = made;
            weight_.subtract(weigh(here, made));
            made.as<creation_store>().add(fresh, any_seen(seen));
            weight_.add(weigh(here, made));
        });
    }
    if (undo != nullptr) undo->add(op);
    is_lost_ = write == standing::dead;
    if (is_lost_) {
        dropped_.clear();
        add_dropped_write(op, argument, seen.at, stamp, dropped_);
        where.dropped = true;
    }
    apply_at(root_, {}, 0, op, std::move(argument), seen, stamp, undo, nullptr, where);
    is_lost_ = false;
}

// Says whether it is a document.
bool keyspace::find_dropped(const object& removed, std::string_view key,
                            const operation_seen& seen) {
    dropped_.clear();
    const auto* map = std::get_if<map_store>(&removed.unhidden().data());
    if (map == nullptr || !loses_creations(*map, {}, any_seen(seen))) return false;
    find_dropped_writes(key, *map, {}, any_seen(seen), dropped_);
    return true;
}

// A write into a document that is gone. It removes what it would have replaced, and leaves nothing. Counters
// and texts take it all the same, because its writer's later operations count from it.
void keyspace::apply_lost(object& target, const path_hash& here, const operation& op,
                          value&& argument, const operation_seen& seen, hlc stamp) {
    type_kind kind = op.type.kind;
    operation instead;
    instead.type = op.type;
    instead.what = action::remove;
    bool writes = op.what == action::write || op.what == action::retract ||
                  op.what == action::enable || op.what == action::disable ||
                  (op.what == action::resolve && is_register(kind));
    if (writes) return apply_here(target, here, instead, {}, seen, stamp, nullptr);
    if (op.what == action::increment && is_register(kind)) return;
    if (op.what == action::add && kind != type_kind::remove_wins_set) {
        instead.what = action::remove_element;
        return apply_here(target, here, instead, std::move(argument), seen, stamp, nullptr);
    }
    if (kind == type_kind::remove_wins_set && op.what != action::remove) {
        auto& set = target.as<remove_wins_elements>();
        weight_.subtract(weigh_element(here, argument, set.marks().find(argument)));
        weight_.add(weigh_element(here, argument, set.join_at(argument, {}, nothing_seen{}, seen)));
        return;
    }
    author_id by = author_of(seen.at.replica);
    std::uint64_t clock =
        is_sequence(kind) ? target.as<sequence_store>().items().next_clock(by) : 0;
    apply_here(target, here, op, std::move(argument), seen, stamp, nullptr);
    if (op.what != action::increment && op.what != action::insert) return;
    weight_.subtract(weigh(here, target));
    if (op.what == action::increment) {
        auto& store = target.as<counter_store>();
        const counter_store::row own = *store.find(seen.at.replica);
        store.join(counter_store({own.replica, 0, 0, own.last_op, own.sum}));
    } else {
        auto& store = target.as<sequence_store>();
        std::uint64_t end = store.items().next_clock(by);
        if (end > clock) store.erase({{by, clock, end}}, nullptr, shown_);
        store.join({}, nothing_seen{}, only_seen{seen.at});
        store.tidy();
        shown_.changes.emplace();
    }
    weight_.add(weigh(here, target));
}

void keyspace::apply_to_sums(object& target, const path_hash& here, const operation& op,
                             value&& argument, const operation_seen& seen, hlc stamp,
                             undo_step* undo) {
    had_sums_ = true;
    std::optional<register_increment> increment;
    if (op.what == action::increment) {
        byte_reader in(*argument.as_binary());
        increment = decode_register_increment(in);
    }
    if (undo != nullptr) { // most increments change one row, and nothing else
        const sum_row* row = increment && target.summed() != nullptr
                                 ? target.summed()->row(seen.at.replica, increment->first_op)
                                 : nullptr;
        if (row != nullptr) {
            undo->before = *row;
        } else {
            undo->before = target;
        }
    }
    weight_.subtract(weigh(here, target));
    auto change = [&](summed_register& sums) {
        if (increment) return sums.add(seen.at, stamp, *increment);
        if (op.what == action::forget) return sums.forget(op.extra->to);
        if (op.what != action::reset)
            return sums.write({seen.at, {stamp, value(argument)}}, any_seen(seen));
        byte_reader in(*argument.as_binary());
        sums.take(decode_taken(in));
    };
    target.change_sums(std::ref(change));
    weight_.add(weigh(here, target));
}

void keyspace::apply_at(map_store& parent, const path_hash& parent_hash, std::size_t depth,
                        const operation& op, value&& argument, const operation_seen& seen,
                        hlc stamp, undo_log* undo, const glimpse* found, contested& where) {
    bool last = depth + 1 == op.path.size();
    child_ref name{op.path[depth], last ? op.type : container_of(op.path[depth + 1])};
    if (op.what == action::remove) {
        const object* there = std::as_const(parent).find(name);
        if (there == nullptr) return;
        if (had_documents_ && op.path.size() == 1)
            where.dropped = find_dropped(*there, name.name, seen);
    }
    bool alone = false;
    std::size_t entries = parent.children().size();
    object& child = parent.find_or_insert(name, &alone, found);
    bool was_live = child.live();
    path_hash here = parent_hash.child(name.name, name.type);
    if (last) {
        bool writes = is_register(op.type.kind);
        bool before = writes && is_contested(child);
        if (is_lost_) [[unlikely]] {
            apply_lost(child, here, op, std::move(argument), seen, stamp);
        } else {
            apply_here(child, here, op, std::move(argument), seen, stamp,
                       undo == nullptr ? nullptr : &undo->steps.back());
        }
        where.object = before || (writes && is_contested(child)) || op.what == action::resolve ||
                       (op.type.kind == type_kind::bounded_counter &&
                        child.as<bounded_store>().instances().size() > 1) ||
                       (depth == 1 && op.path[0] == settled_counters_key);
    } else {
        last_map_ = {&child.as<map_store>(), here};
        apply_at(child.as<map_store>(), here, depth + 1, op, std::move(argument), seen, stamp, undo,
                 nullptr, where);
    }
    bool came_or_went = parent.settle(name, child, was_live);
    count_entry(here, entries, parent);
    where.came_or_went = came_or_went; // the top level is the last to say it
    where.came = !was_live;
    if (came_or_went && depth > 0 && is_object_name(name.name)) where.in_list = true;
    if (came_or_went && !alone && parent.lives_beside(name)) where.names |= 1U << depth;
}

// An object may have come into its parent, or gone from there, since the parent had `before` entries.
void keyspace::count_entry(const path_hash& here, std::size_t before, const map_store& parent) {
    weight_.state_bytes += (parent.children().size() - before) * here.entry_bytes; // wraps around
}

void keyspace::apply_here(object& target, const path_hash& here, const operation& op,
                          value&& argument, const operation_seen& seen, hlc stamp,
                          undo_step* undo) {
    auto write_flag = [&](flag_store& store, bool enabled) {
        weight_.subtract(weigh(here, store));
        write_leaf(store, {seen.at, enabled}, seen, undo);
        weight_.add(weigh(here, store));
    };
    auto write_register = [&](register_store<value>& store) {
        weight_.subtract(weigh(here, store));
        stamped<value>* old = undo != nullptr ? nullptr : store.write_over(seen.at, seen);
        if (old != nullptr) {
            // Hashed before it is copied: reading what was just written would wait for the copy.
            weight_.digest.add(digest_of_write(here, seen.at, stamp, argument));
            old->at = stamp;
            old->content.take(std::move(argument));
            weight_.state_bytes += old->content.allocated_bytes();
            return;
        }
        stamped<value> fresh{stamp, {}};
        fresh.content.take(std::move(argument));
        write_leaf(store, {seen.at, std::move(fresh)}, seen, undo);
        weight_.add(weigh(here, store));
    };
    auto change_element = [&](auto& set, const auto* before, const auto& fragment) {
        weight_.subtract(weigh_element(here, argument, before));
        if (undo != nullptr) {
            undo->element = argument;
            if (before != nullptr) {
                undo->before = *before;
            } else {
                undo->before = std::decay_t<decltype(fragment)>();
            }
        }
        weight_.add(
            weigh_element(here, argument, set.join_at(argument, fragment, nothing_seen{}, seen)));
    };
    auto to_sums = [&] { apply_to_sums(target, here, op, std::move(argument), seen, stamp, undo); };
    auto change_whole = [&](auto change) {
        if (undo != nullptr) undo->before = target;
        weight_.subtract(weigh(here, target));
        change();
        weight_.add(weigh(here, target));
    };
    switch (op.what) {
        case action::forget: return to_sums();
        case action::resolve:
            if (!is_register(op.type.kind)) break; // it names who; what settles is beside it
            [[fallthrough]];
        case action::write:
        case action::retract:
            if (op.what == action::retract) argument = value::absent();
            if (target.summed() != nullptr) return to_sums();
            write_register(target.as<register_store<value>>());
            break;
        case action::enable:
        case action::disable: write_flag(target.as<flag_store>(), op.what == action::enable); break;
        case action::add:
        case action::remove_element:
            if (op.type.kind == type_kind::remove_wins_set) {
                auto& set = target.as<remove_wins_elements>();
                change_element(set, set.marks().find(argument),
                               flag_store(seen.at, op.what == action::add));
            } else {
                auto& set = target.as<add_wins_store<value>>();
                change_element(set, std::as_const(set).find(argument),
                               op.what == action::add ? dot_set(seen.at) : dot_set());
            }
            break;
        case action::increment:
            if (is_register(op.type.kind)) return to_sums();
            if (op.type.kind == type_kind::bounded_counter) {
                auto& store = target.as<bounded_store>();
                change_whole([&] { store.join(store.add(seen.at, op.extra->spec, op.amount)); });
            } else {
                auto& store = target.as<counter_store>();
                const auto* row = store.find(seen.at.replica);
                if (undo != nullptr) {
                    undo->before =
                        row == nullptr ? counter_store::row{seen.at.replica, 0, 0, 0, 0} : *row;
                }
                weight_.subtract(weigh(here, store));
                store.join(store.increment(seen.at, op.amount));
                weight_.add(weigh(here, store));
            }
            break;
        case action::reset:
            if (is_register(op.type.kind)) return to_sums();
            return change_whole([&] { target.as<counter_store>().join(op.extra->rows); });
        case action::create:
        case action::transfer:
            return change_whole([&] {
                if (op.type.kind == type_kind::remove_wins_map) {
                    had_documents_ = true;
                    return target.as<creation_store>().create(seen.at);
                }
                auto& store = target.as<bounded_store>();
                store.join(op.what == action::create
                               ? bounded_store::create(seen.at, op.extra->spec)
                               : store.transfer(seen.at, op.extra->spec, op.extra->to,
                                                static_cast<std::uint64_t>(op.amount)));
            });
        case action::insert:
        case action::erase: {
            auto& store = target.as<sequence_store>();
            sequence_undo* before =
                undo == nullptr ? nullptr : &undo->before.emplace<sequence_undo>();
            author_id by = author_of(seen.at.replica);
            byte_reader in(*argument.as_binary());
            weight_.subtract(weigh(here, store));
            had_texts_ = had_texts_ || op.type.kind == type_kind::text;
            if (op.what == action::insert) {
                store.insert(seen.at, decode_insertion(in, by), seen, before, shown_);
            } else {
                store.erase(decode_ranges(in, by), before, shown_);
            }
            if (undo == nullptr) store.tidy(); // nothing is taken back
            weight_.add(weigh(here, store));
            break;
        }
        case action::remove:
            return change_whole(
                [&] { target.join(object::of_type(op.type.kind), nothing_seen{}, seen); });
    }
}

void keyspace::change_at(map_store& parent, const path_hash& parent_hash,
                         std::span<const std::string_view> path, type_id type,
                         const std::function<void(object&, const path_hash&)>& change) {
    bool last = path.size() == 1;
    child_ref name{path.front(), last ? type : container_of(path[1])};
    std::size_t entries = parent.children().size();
    object& child = parent.find_or_insert(name);
    bool was_live = child.live();
    path_hash here = parent_hash.child(name.name, name.type);
    if (last) {
        change(child, here);
    } else {
        change_at(child.as<map_store>(), here, path.subspan(1), type, change);
    }
    parent.settle(name, child, was_live);
    count_entry(here, entries, parent);
}

void keyspace::note_types(const object& fresh) {
    had_sums_ = had_sums_ || fresh.summed() != nullptr;
    had_documents_ = had_documents_ || std::holds_alternative<creation_store>(fresh.data());
    if (const auto* map = std::get_if<map_store>(&fresh.data())) {
        had_texts_ = had_texts_ || map->may_hold(type_kind::text);
        for (const auto& child : map->children()) note_types(child.value);
    }
}

void keyspace::load(std::span<const std::string_view> path, type_id type, object&& fragment) {
    if (cold_) cold_->thaw(*this, path[0], false);
    indexes_.clear();
    if (type.kind == type_kind::expiry) return load_moments(path[0], fragment.as<expiry_store>());
    note_types(fragment);
    had_texts_ = had_texts_ || type.kind == type_kind::text;
    const auto* items = std::get_if<sequence_store>(&fragment.data());
    may_have_holes_ = may_have_holes_ || (items != nullptr && !items->items().is_whole());
    auto into = [&](object& child, const path_hash& here) {
        load_into(child, here, std::move(fragment));
    };
    auto change = [&] { change_at(root_, {}, path, type, std::ref(into)); };
    bool is_sorted = is_of_sorted_set(path, type);
    if (is_sorted) orders_.before_change(root_, path);
    if (!is_watched(path[0])) {
        change();
    } else { // a sorted set comes behind its moments
        (void)expiries_.change(root_, weight_, path[0], [&](expiry_store& moments) {
            moments.is_outlived =
                moments.is_outlived || (moments.is_only_carried() && outlives(fragment, moments));
            change();
        });
    }
    if (is_sorted) orders_.after_change(root_, path);
}

void keyspace::load_into(object& child, const path_hash& here, object&& fragment) {
    if (auto* adds = std::get_if<add_wins_store<value>>(&fragment.data())) {
        auto& set = child.as<add_wins_store<value>>();
        for (const auto& e : *adds) {
            weight_.subtract(weigh_element(here, e.key, std::as_const(set).find(e.key)));
            weight_.add(weigh_element(here, e.key,
                                      set.join_at(e.key, e.value, nothing_seen{}, nothing_seen{})));
        }
    } else if (auto* marks = std::get_if<remove_wins_elements>(&fragment.data())) {
        auto& set = child.as<remove_wins_elements>();
        for (const auto& e : marks->marks()) {
            weight_.subtract(weigh_element(here, e.key, set.marks().find(e.key)));
            weight_.add(weigh_element(here, e.key,
                                      set.join_at(e.key, e.value, nothing_seen{}, nothing_seen{})));
        }
    } else if (child.empty()) {
        child = std::move(fragment);
        weight_.add(weigh(here, child));
    } else if (const auto* items = std::get_if<sequence_store>(&fragment.data())) {
        auto& store = child.as<sequence_store>();
        weight_.subtract(weigh(here, store));
        store.append(*items);
        may_have_holes_ = true;
        weight_.add(weigh(here, store));
    } else {
        weight_.subtract(weigh(here, child));
        child.join(fragment, nothing_seen{}, nothing_seen{});
        weight_.add(weigh(here, child));
    }
}

object_weight keyspace::put(const child_ref& where, object&& whole) {
    if (cold_) cold_->thaw(*this, where.name, false);
    indexes_.clear();
    note_types(whole);
    return insert(where, std::move(whole));
}

object_weight keyspace::insert(const child_ref& where, object&& whole) {
    path_hash here = path_hash{}.child(where.name, where.type);
    object_weight weight = weigh(here, whole);
    weight.state_bytes += here.entry_bytes;
    WEFT_CHECK(where.type.kind != type_kind::expiry);
    object& child = root_.find_or_insert(where);
    WEFT_CHECK(child.empty() && !whole.empty());
    child = std::move(whole);
    weight_.add(weight);
    root_.settle(where, child, false);
    if (where.type.kind == type_kind::sorted_set) orders_.after_change(root_, {&where.name, 1});
    return weight;
}

void keyspace::roll_back(undo_log&& undo) {
    for (auto step = undo.steps.rbegin(); step != undo.steps.rend(); ++step) {
        auto change = [&](expiry_store& moments) {
            if (step->type.kind != type_kind::expiry) return restore(root_, {}, 0, *step, undo);
            moments = std::get<object>(step->before).as<expiry_store>();
        };
        std::string_view key = undo.name(step->path_at);
        if (cold_) cold_->thaw(*this, key, false);
        const std::array names{key, undo.name(step->path_at + (step->path_size > 1 ? 1 : 0))};
        auto top = std::span(names).first(std::min<std::size_t>(step->path_size, 2));
        bool is_sorted = is_of_sorted_set(top, step->type);
        if (is_sorted) orders_.before_change(root_, top);
        for (field_index& one : indexes_) one.before_change(root_, key, {});
        if (may_hold_expiries()) {
            (void)expiries_.change(root_, weight_, key, std::ref(change));
        } else if (step->type.kind != type_kind::expiry) {
            restore(root_, {}, 0, *step, undo);
        }
        for (field_index& one : indexes_) one.after_change(root_, key, false);
        if (is_sorted) orders_.after_change(root_, top);
    }
}

void keyspace::tidy(const undo_log& undo) {
    for (const undo_step& step : undo.steps) {
        const auto* items = std::get_if<sequence_undo>(&step.before);
        if (items == nullptr || items->erased.empty() || is_hidden(undo.name(step.path_at)))
            continue;
        map_store* parent = &root_;
        for (std::size_t depth = 0; parent != nullptr; ++depth) {
            bool last = depth + 1 == step.path_size;
            std::string_view name = undo.name(step.path_at + depth);
            object* child = parent->find(
                {name, last ? step.type : container_of(undo.name(step.path_at + depth + 1))});
            if (last && child != nullptr) {
                auto& store = child->as<sequence_store>();
                weight_.state_bytes -= store.items().state_bytes();
                store.tidy();
                weight_.state_bytes += store.items().state_bytes();
            }
            parent = last || child == nullptr ? nullptr : &child->as<map_store>();
        }
    }
}

void keyspace::restore(map_store& parent, const path_hash& parent_hash, std::size_t depth,
                       undo_step& step, const undo_log& undo) {
    bool last = depth + 1 == step.path_size;
    child_ref name{undo.name(step.path_at + depth),
                   last ? step.type : container_of(undo.name(step.path_at + depth + 1))};
    std::size_t entries = parent.children().size();
    object& child = parent.find_or_insert(name);
    bool was_live = child.live();
    path_hash here = parent_hash.child(name.name, name.type);
    auto weighed = [&] { // what the step changed
        if (!last) return object_weight();
        if (!step.element) return weigh(here, child);
        if (const auto* adds = std::get_if<add_wins_store<value>>(&child.data()))
            return weigh_element(here, *step.element, adds->find(*step.element));
        const auto& marks = child.as<remove_wins_elements>().marks();
        return weigh_element(here, *step.element, marks.find(*step.element));
    };
    weight_.subtract(weighed());
    if (!last) {
        restore(child.as<map_store>(), here, depth + 1, step, undo);
    } else if (auto* whole = std::get_if<object>(&step.before)) {
        child = std::move(*whole);
    } else if (auto* items = std::get_if<sequence_undo>(&step.before)) {
        child.as<sequence_store>().take_back(std::move(*items));
    } else if (auto* writes = std::get_if<register_store<value>>(&step.before)) {
        child.as<register_store<value>>() = std::move(*writes);
    } else if (auto* row = std::get_if<counter_store::row>(&step.before)) {
        child.as<counter_store>().put(*row);
    } else if (auto* sums = std::get_if<sum_row>(&step.before)) {
        child.as<summed_register>().put(*sums);
    } else if (auto* adds = std::get_if<dot_set>(&step.before)) {
        auto& set = child.as<add_wins_store<value>>();
        set.join_at(*step.element, {}, nothing_seen{}, all_seen{});
        if (!adds->empty()) set.put(*step.element, std::move(*adds));
    } else if (auto* marks = std::get_if<flag_store>(&step.before)) {
        if (step.element) {
            child.as<remove_wins_elements>().put(*step.element, std::move(*marks));
        } else {
            child.as<flag_store>() = std::move(*marks);
        }
    }
    weight_.add(weighed());
    parent.settle(name, child, was_live);
    count_entry(here, entries, parent);
}

const object* keyspace::find_record(std::span<const std::string_view> path, type_id type) const {
    if (path.empty()) return nullptr;
    const map_store* parent = cold_ ? &paged_root_of(path, type) : &root_;
    for (std::size_t depth = 0; depth < path.size(); ++depth) {
        bool last = depth + 1 == path.size();
        const object* child =
            parent->find({path[depth], last ? type : container_of(path[depth + 1])});
        if (child == nullptr || last) return child;
        parent = &child->as<map_store>();
    }
    return nullptr;
}

const object* keyspace::find(std::span<const std::string_view> path, type_id type) const {
    const object* found = find_record(path, type);
    return found != nullptr && found->live() ? found : nullptr;
}

const creation_store* keyspace::creations_of(std::string_view key) const {
    const object* map = had_documents_ ? root_of(key).find({key, {type_kind::map}}) : nullptr;
    return map == nullptr ? nullptr : map->as<map_store>().creations();
}

const map_store* keyspace::around(std::span<const std::string_view> path) const {
    if (path.size() == 1) return &root_of(path[0]);
    const object* above = find_record(path.first(path.size() - 1), container_of(path.back()));
    return above == nullptr ? nullptr : &above->as<map_store>();
}

namespace {

void check_sequences(const object& here) {
    if (const auto* items = std::get_if<sequence_store>(&here.data())) items->check_invariants();
    if (const auto* map = std::get_if<map_store>(&here.data())) {
        for (const auto& child : map->children()) check_sequences(child.value);
    }
}

bool has_holes_below(const map_store& map) {
    return std::ranges::any_of(map.children(), [](const auto& child) {
        const object::data_type& data = child.value.unhidden().data();
        if (const auto* below = std::get_if<map_store>(&data)) return has_holes_below(*below);
        const auto* items = std::get_if<sequence_store>(&data);
        return items != nullptr && !items->items().is_whole();
    });
}

} // namespace

bool keyspace::has_holes() const { return may_have_holes_ && has_holes_below(root_); }

void keyspace::check_invariants() const {
    if (cold_) cold_->check_invariants(*this);
    object_weight recounted = cold_ ? cold_->weight() : object_weight();
    std::size_t live = 0;
    std::size_t stored = cold_objects_;
    for (auto at = root_.children().begin(); at != root_.children().end(); ++at) {
        const auto& child = *at;
        if (at.timer()) recounted.add(expiries_.weigh_timer(at));
        path_hash here = path_hash{}.child(child.key.name(), child.key.type());
        recounted.add(weigh(here, child.value));
        recounted.state_bytes += here.entry_bytes;
        live += child.value.live() ? 1 : 0;
        WEFT_CHECK(!child.value.empty());
        check_sequences(child.value.unhidden());
        type_kind kind = child.key.type().kind;
        bool hides = kind != type_kind::expiry && kind != type_kind::bounded_counter;
        bool hidden = &child.value.unhidden() != &child.value;
        WEFT_CHECK(hidden == (hides && moment_of(child.key.name()) <= expiries_.hidden_upto_ms()));
        stored += child.value.unhidden().live() ? 1 : 0;
    }
    WEFT_CHECK(stored == stored_objects());
    expiries_.check_invariants(root_);
    WEFT_CHECK(live == root_.live_children());
    WEFT_CHECK(recounted == weight_);
    orders_.check_invariants(root_);
    if (cold_) return; // its whole copy has checked the indexes
    for (const field_index& one : indexes_) one.check_invariants(*this);
}

} // namespace weft
