#include "find/sqlite/table_rows.hpp"

#include "base/limits.hpp"
#include "base/plain_text.hpp"
#include "base/reserved_key.hpp"
#include "json/values.hpp"

#include <array>

namespace weft {
namespace {

const map_store& map_around(const keyspace& state, const table_row& row) {
    return (row.decoded ? *row.decoded : state).resident();
}

table_row row_at(const keyspace& state, std::string_view key, const conflict_index* rules) {
    table_row out{nullptr, state.decoded(key)};
    const map_store& root = map_around(state, out);
    const child_entry* map = root.children().find_entry(child_ref{key, {type_kind::map}});
    out.entry =
        map != nullptr && is_shown(*map, {}, rules) ? map : first_shown(root, {}, key, rules);
    return out;
}

const value* json_text(const map_store& around, const child_entry& one,
                       std::vector<std::string_view> path, const conflict_index& conflicts,
                       value& made) {
    constexpr std::size_t most = limits::sql_value_bytes_max;
    if (text_bytes(around, {one.key.name(), one.key.type()}, most) > most) return nullptr;
    auto content = json_of(around, one.value, one.key.type(), std::move(path), conflicts);
    made = content ? value(to_text(*content)) : value();
    return &made;
}

} // namespace

void key_range::only_from(std::string_view key) {
    if (key > first) first = key;
}
void key_range::only_before(std::string_view key) {
    if (key < end) end = key;
}
void key_range::only_prefix(std::string_view prefix) {
    only_from(prefix);
    only_before(std::string(prefix) + '\xFF');
}

void rank_range::only_above(end bound) {
    auto order = compare_as_sql(bound.rank, low.rank);
    if (std::is_gt(order) || (std::is_eq(order) && !bound.is_in)) low = std::move(bound);
}
void rank_range::only_below(end bound) {
    auto order = high ? compare_as_sql(bound.rank, high->rank) : std::weak_ordering::less;
    if (std::is_lt(order) || (std::is_eq(order) && !bound.is_in)) high = std::move(bound);
}

// ---- rows

void row_reader::begin(const state_view& state, key_range keys, bool backwards, bool each_object) {
    objects_ = &state.objects;
    rules_ = &state.conflicts;
    keys_ = std::move(keys);
    backwards_ = backwards;
    each_object_ = each_object;
    index_ = nullptr;
    if (backwards) return key_before(keys_.end);
    at_.emplace(state.objects, keys_.first);
    next_key();
}

void row_reader::next_key() {
    key_cursor& at = at_.value();
    for (row_.entry = nullptr; at; ++at) {
        std::string_view key = at->key.name();
        if (row_.entry != nullptr) {
            if (each_object_ || !same_name(key, row_.entry->key.name())) return;
            if (is_shown(*at, {}, rules_) && at->key.type().kind == type_kind::map)
                row_.entry = &*at;
        } else if (key >= keys_.end) {
            return;
        } else if (is_shown(*at, {}, rules_) && !is_reserved(key)) {
            row_.entry = &*at;
            row_.decoded = at.decoded();
        }
    }
}

void row_reader::key_before(std::string key) {
    for (row_ = {}; row_.entry == nullptr;) {
        key = objects_->key_before(key);
        if (key.empty() || key < keys_.first) return;
        if (!is_reserved(key)) row_ = row_at(*objects_, key, rules_);
    }
}

// A packed key is decoded to another address each time, but its kept name stays where it is.
std::uint64_t row_reader::row_id() const {
    const void* place = row();
    if (row_.decoded) place = objects_->keep_name(row()->key.name()).data();
    const type_id type = row()->key.type();
    return reinterpret_cast<std::uintptr_t>(place) << 16U | static_cast<unsigned>(type.kind) << 8U |
           static_cast<unsigned>(type.element);
}

void row_reader::begin(const state_view& state, key_range keys, bool backwards,
                       const ranked_keys& index, rank_range ranks) {
    objects_ = &state.objects;
    rules_ = &state.conflicts;
    keys_ = std::move(keys);
    backwards_ = backwards;
    index_ = &index;
    ranks_ = std::move(ranks);
    has_one_rank_ = ranks_.high && std::is_eq(compare_as_sql(ranks_.low.rank, ranks_.high->rank));
    ranked_ = nullptr;
    if (!backwards) {
        ranked_at_ = index.lower_bound(rank_probe{ranks_.low.rank, keys_.first, !ranks_.low.is_in});
    }
    next();
}

const ranked_key* row_reader::next_ranked() {
    auto is_past = [](std::weak_ordering order, const rank_range::end& at) {
        return std::is_gt(order) || (std::is_eq(order) && !at.is_in);
    };
    const auto& high = ranks_.high;
    if (!backwards_) {
        if (ranked_at_ == index_->end()) return nullptr;
        const ranked_key* out = &ranked_at_->key;
        ++ranked_at_;
        return high && is_past(compare_as_sql(out->rank, high->rank), *high) ? nullptr : out;
    }
    const ranked_keys::entry* before =
        ranked_ != nullptr ? index_->last_below(*ranked_)
        : high             ? index_->last_below(
                     rank_probe{high->rank, high->is_in ? keys_.end : std::string_view()})
               : index_->last();
    if (before == nullptr || is_past(compare_as_sql(ranks_.low.rank, before->key.rank), ranks_.low))
        return nullptr;
    return ranked_ = &before->key;
}

void row_reader::next() {
    if (index_ == nullptr)
        return backwards_ ? key_before(std::string(row()->key.name())) : next_key();
    for (row_ = {}; row_.entry == nullptr;) {
        const ranked_key* found = next_ranked();
        if (found == nullptr) return;
        if (keys_.holds(found->key.name())) {
            row_ = row_at(*objects_, found->key.name(), rules_);
        } else if (has_one_rank_) {
            return;
        }
    }
}

// ---- cells

const child_entry* field_in(const child_entry& row, std::string_view field,
                            const conflict_index& rules) {
    std::string_view key = row.key.name();
    const auto* fields = std::get_if<map_store>(&row.value.data());
    return fields == nullptr ? nullptr : first_shown(*fields, {&key, 1}, field, &rules);
}

const value* cell_reader::json(const table_row& row, value& made) const {
    return json_text(map_around(state.objects, row), *row.entry, {row.entry->key.name()},
                     state.conflicts, made);
}

const value* cell_reader::content(const child_entry& row, const child_entry& field,
                                  value& made) const {
    type_id type = field.key.type();
    if (type.kind == type_kind::lww_register && !state.conflicts.rules().empty()) {
        const std::array path{row.key.name(), field.key.name()};
        auto ruled = state.conflicts.read(path, type, *field.value.writes());
        if (ruled && ruled->values.size() < 2)
            return &(made = ruled->values.empty() ? value() : ruled->values.front());
    }
    if (const value* single = single_value(field.value, type, made)) return single;
    return json_text(row.value.as<map_store>(), field, {row.key.name(), field.key.name()},
                     state.conflicts, made);
}

value cell_reader::rank_of(const child_entry& row, std::string_view field) const {
    const child_entry* there = field_in(row, field, state.conflicts);
    value made;
    const value* found = there == nullptr ? nullptr : content(row, *there, made);
    return found == nullptr ? value() : comparable(*found);
}

ranked_keys cell_reader::order_by(const key_range& keys, std::string_view field,
                                  const growth& may_grow) const {
    ranked_keys out;
    row_reader rows;
    for (rows.begin(state, keys, false); rows.row() != nullptr; rows.next()) {
        value rank = rank_of(*rows.row(), field);
        if (!may_grow(rank)) break;
        (void)out.find_or_insert(ranked_key{std::move(rank), rows.row()->key},
                                 [] { return no_payload{}; });
    }
    return out;
}

ranked_keys cell_reader::complete(const field_index& index, const growth& may_grow) const {
    ranked_keys out = index.keys();
    for (const auto& unknown : index.keys()) {
        if (!unknown.key.rank.is_absent()) break;
        const table_row found = row_at(state.objects, unknown.key.key.name(), &state.conflicts);
        const child_entry* row = found.entry;
        if (row == nullptr) continue;
        value rank = rank_of(*row, index.field());
        if (!may_grow(rank)) break;
        (void)out.find_or_insert(ranked_key{std::move(rank), row->key},
                                 [] { return no_payload{}; });
    }
    return out;
}

} // namespace weft
