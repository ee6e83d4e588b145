#include "find/sqlite/table_rows.hpp"

#include "base/limits.hpp"
#include "base/plain_text.hpp"
#include "base/reserved_key.hpp"
#include "find/index_ranges.hpp"
#include "json/values.hpp"

#include <array>

namespace weft {
namespace {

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

// ---- rows

void row_reader::reset(const state_view& state, key_range keys, bool backwards) {
    objects_ = &state.objects;
    rules_ = &state.conflicts;
    keys_ = std::move(keys);
    backwards_ = backwards;
    is_unloaded_ = false;
    unasked_ = ahead_ = behind_ = 0;
    counts_after_ = 8;
}

void row_reader::begin(const state_view& state, key_range keys, bool backwards, bool each_object) {
    reset(state, std::move(keys), backwards);
    each_object_ = each_object;
    index_.reset();
    if (backwards) return key_before(keys_.end);
    at_.emplace(state.objects, keys_.first, keys_.end);
    next_key();
}

void row_reader::next_key() {
    scan_cursor& at = at_.value();
    for (row_ = {}; at; ++at) {
        if (row_) {
            if (each_object_ || !same_name(at->key(), row_.key())) return;
            if (is_shown(*at, rules_) && at->type().kind == type_kind::map) row_ = *at;
        } else if (is_shown(*at, rules_) && !is_reserved(at->key())) {
            row_ = *at;
        }
    }
}

void row_reader::key_before(std::string key) {
    for (row_ = {}; !row_;) {
        key = objects_->key_before(key);
        if (key.empty() || key < keys_.first) return;
        if (!is_reserved(key)) row_ = map_or_first(*objects_, key, rules_);
    }
}

// A packed key is decoded to another address each time, but its kept name stays where it is.
std::uint64_t row_reader::row_id() {
    const void* place = row().is_packed()
                            ? static_cast<const void*>(objects_->keep_name(row_.key()).data())
                            : &row_.entry();
    const type_id type = row_.type();
    return reinterpret_cast<std::uintptr_t>(place) << 16U | static_cast<unsigned>(type.kind) << 8U |
           static_cast<unsigned>(type.element);
}

void row_reader::begin(const state_view& state, key_range keys, bool backwards,
                       const index_entries& index, rank_range ranks, bool may_count) {
    reset(state, std::move(keys), backwards);
    if (!index_ || &index_->of() != &index) index_.emplace(index);
    ranks_ = std::move(ranks);
    has_one_rank_ = ranks_.has_one_rank();
    may_count_ = may_count;
    ranked_ = nullptr;
    step();
}

const ranked_key* row_reader::next_ranked() {
    auto is_past = [](std::weak_ordering order, const rank_range::end& at) {
        return std::is_gt(order) || (std::is_eq(order) && !at.is_in);
    };
    index_cursor& index = index_.value();
    const rank_range::end& low = ranks_.low;
    const auto& high = ranks_.high;
    if (!backwards_) {
        ranked_ = ranked_ != nullptr ? index.next()
                                     : index.first_from({low.rank, keys_.first, !low.is_in});
        if (ranked_ == nullptr ||
            (high && is_past(compare_as_sql(ranked_->rank, high->rank), *high)))
            return nullptr;
        return ranked_;
    }
    if (ranked_ != nullptr) {
        ranked_ = index.last_below(rank_less::probe(*ranked_));
    } else if (high) {
        ranked_ = index.last_below({high->rank, high->is_in ? keys_.end : std::string_view()});
    } else {
        ranked_ = index.last();
    }
    if (ranked_ == nullptr || is_past(compare_as_sql(low.rank, ranked_->rank), low)) return nullptr;
    return ranked_;
}

void row_reader::step() {
    if (!index_) return backwards_ ? key_before(std::string(row_.key())) : next_key();
    for (row_ = {}, is_unloaded_ = false; !row_ && !is_unloaded_;) {
        const ranked_key* found = next_ranked();
        if (found == nullptr) return;
        if (keys_.holds(found->key.name())) {
            is_unloaded_ = found->rank.kind() != value_kind::null &&
                           shows_ranked_map(*objects_, found->key.name());
            if (!is_unloaded_) row_ = map_or_first(*objects_, found->key.name(), rules_);
        } else if (has_one_rank_) {
            return;
        }
    }
}

void row_reader::next_uncounted() {
    if (std::exchange(behind_, 0) > 0 && index_) { // the count went to the end of the range
        is_unloaded_ = false;
        return;
    }
    if (++unasked_ >= counts_after_ && !backwards_) count_ahead();
    if (ahead_ > 0) return next();
    step();
}

void row_reader::count_ahead() {
    constexpr std::size_t counted_at_once = 4'096; // `catch_up` may have to read them
    if (!index_) {
        scan_cursor& at = at_.value();
        if (!at || !at->is_record()) return;
        counted_from_ = at->key();
        ahead_ = at.skip_records(counted_at_once);
    } else if (may_count_ && is_unloaded_ && !objects_->expiries().hides_any()) {
        const std::optional<rank_probe> end = end_place(ranks_, keys_.end);
        ahead_ = index_->of().count_between(rank_less::probe(*ranked_), end ? &*end : nullptr) - 1;
    }
}

void row_reader::catch_up() {
    unasked_ = 0;
    if (behind_ == 0) return;
    if (!index_) at_.emplace(*objects_, counted_from_, keys_.end);
    for (ahead_ = 0; behind_ > 0; --behind_) step();
    counts_after_ *= 16; // a query that asks for some rows must not read them twice again and again
}

void row_reader::load() {
    catch_up();
    if (std::exchange(is_unloaded_, false)) {
        row_ = map_or_first(*objects_, ranked_->key.name(), rules_);
        WEFT_CHECK(row_);
    }
}

const value* row_reader::rank() {
    if (!has_one_rank_) catch_up();
    return is_unloaded_ ? &ranked_->rank : nullptr;
}

const child_key* row_reader::key() {
    catch_up();
    return is_unloaded_ ? &ranked_->key : nullptr;
}

// ---- cells

row_field::row_field(const scanned_object& row, std::string_view name, const conflict_index& rules)
    : key_(row.key()), rules_(rules) {
    auto is_wanted = [name](std::string_view other) { return same_name(other, name); };
    fields_ = row.fields(is_wanted, decoded_);
    field_ = fields_.find(name);
    if (!field_ || field_.is_flat() || is_shown(field_.entry(), {&key_, 1}, &rules)) return;
    const child_entry* other = first_shown(field_.around(), {&key_, 1}, name, &rules);
    field_ = other == nullptr ? field_view() : fields_.find(name, other->key.type());
}

const value* row_field::content(value& made) const {
    const type_id type = field_.type();
    const std::array path{key_, field_.name()};
    if (type.kind == type_kind::lww_register && !rules_.rules().empty() &&
        (!field_.is_flat_write() || rules_.rules().may_decide(path, type, 1))) {
        auto ruled = rules_.read(path, type, *field_.entry().value.writes());
        if (ruled && ruled->values.size() < 2)
            return &(made = ruled->values.empty() ? value() : ruled->values.front());
    }
    if (const value* single = single_value(field_, made)) return single;
    return json_text(field_.around(), field_.entry(), {key_, field_.name()}, rules_, made);
}

const value* cell_reader::json(const scanned_object& row, value& made) const {
    return json_text(row.around(), row.entry(), {row.key()}, state.conflicts, made);
}

bool cell_reader::add(index_entries& to, const scanned_object& row, std::string_view field,
                      const growth& may_grow) const {
    const row_field there(row, field, state.conflicts);
    value made;
    const value* found = there.exists() ? there.content(made) : nullptr;
    value rank = found == nullptr ? value() : comparable(*found);
    if (!may_grow(rank)) return false;
    to.insert({std::move(rank), child_key({row.key(), {}})});
    return true;
}

index_entries cell_reader::order_by(const key_range& keys, std::string_view field,
                                    const growth& may_grow) const {
    index_entries out;
    row_reader rows;
    rows.begin(state, keys, false);
    while (rows.row() && add(out, rows.row(), field, may_grow)) rows.next();
    return out;
}

index_entries cell_reader::complete(const field_index& index, const growth& may_grow) const {
    index_entries out = index.entries();
    index_cursor at(index.entries());
    for (const ranked_key* unknown = at.first(); unknown != nullptr && unknown->rank.is_absent();
         unknown = at.next()) {
        const scanned_object row =
            map_or_first(state.objects, unknown->key.name(), &state.conflicts);
        if (row && !add(out, row, index.field(), may_grow)) break;
    }
    return out;
}

} // namespace weft
