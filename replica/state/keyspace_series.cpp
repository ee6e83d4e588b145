// How a keyspace applies many operations in a row.
#include "replica/state/keyspace.hpp"
#include "replica/state/paging/cold_keys.hpp"

#include <algorithm>
#include <array>

namespace weft {
namespace {

// Of fewer objects than this most lie in a cache anyway.
constexpr std::size_t worth_fetching = 2'000;

// A write of a register in a map, which says nothing about the expiry of its key.
bool is_plain_field_write(const operation& op) {
    return op.what == action::write && op.type.kind == type_kind::lww_register && op.moment == 0 &&
           container_of(op.path.back()).kind == type_kind::map;
}

type_id type_of_key(const operation& op) {
    return op.path.size() == 1 ? op.type : container_of(op.path[1]);
}

} // namespace

[[gnu::flatten]] void keyspace::series::fetch() {
    const map_store::children_type& all = into_.root_.children();
    std::size_t count = std::min(left_.size(), together);
    next_ = 0;
    last_ = nullptr; // the keyspace may be copied now
    // The operations of one record have one key.
    const bool has_several = count > 1 && left_[0].path[0] != left_[count - 1].path[0];
    fetched_ = has_several && all.size() >= worth_fetching ? count : 0;
    if (fetched_ == 0) return;
    auto& places = places_ ? *places_ : places_.emplace();
    if (readers_ != nullptr) readers_->open();
    auto name = [&](std::size_t i) { return child_ref{left_[i].path[0], type_of_key(left_[i])}; };
    struct sighting {
        const map_store::children_type::entry* entry;
        std::size_t of;
    };
    std::array<sighting, together> unsure;
    std::array<const object*, together> found;
    // Leaves and values lie in pages of their own. In a short loop the processor looks up several at once.
    all.approach(std::span(places).first(count), name);
    for (std::size_t i = 0; i < count; ++i) places[i].fetch();
    for (std::size_t i = 0; i < count; ++i) unsure[i] = {all.sight(places[i], name(i)), i};
    while (count > 0) { // about every tenth key shares its tag with an earlier one in its leaf
        std::size_t sure = 0;
        for (auto [entry, i] : std::span(unsure).first(std::exchange(count, 0))) {
            if (entry == nullptr) continue;
            if (child_less::equal(entry->key, name(i))) {
                found[sure++] = &entry->value;
            } else {
                unsure[count++] = {all.sight(places[i], name(i)), i};
            }
        }
        for (std::size_t i = 0; i < sure; ++i) found[i]->fetch();
    }
    if (readers_ != nullptr) readers_->close();
}

// Null if the next operation has to be applied.
[[gnu::always_inline]] inline const built_step*
keyspace::series::next_built(const stamped_dot& at) {
    if (on_key_ == 0) {
        const operation& first = left_.front();
        for (on_key_ = 1; on_key_ < building_ && same_name(left_[on_key_].path[0], first.path[0]);)
            ++on_key_;
        built_.clear();
        // A map that begins with one field mostly grows field by field.
        if (on_key_ > 1 && !first.in_document && into_.may_build(first.path[0]))
            built_ = into_.build(left_.first(on_key_), at, nullptr);
    }
    --on_key_;
    return built_.empty() ? nullptr : &built_[built_.size() - 1 - on_key_];
}

contested keyspace::series::take(dot at, hlc stamp, const version_vector& dependencies,
                                 undo_log* undo) {
    if (next_ == together) fetch();
    const auto* where = next_ < fetched_ ? &(*places_)[next_] : nullptr;
    ++next_;
    operation& op = left_.front();
    const built_step* built = nullptr;
    if (building_ > 0) {
        if (on_key_ > 0 || op.path.size() > 1) built = next_built({at, stamp});
        --building_;
    }
    left_ = left_.subspan(1);
    if (built != nullptr) [[unlikely]] {
        last_ = nullptr;
        return into_.pass(op, *built);
    }
    if (op.path.size() == 1) {
        last_ = nullptr;
        return into_.apply(op, std::move(op.argument), at, stamp, dependencies, undo, where);
    }
    bool is_plain = undo == nullptr && is_plain_field_write(op);
    if (is_plain && is_beside_last(op))
        return into_.apply_beside(op, std::move(op.argument), {dependencies, at}, stamp);
    if (into_.cold_) [[unlikely]] {
        last_ = nullptr;
        if (into_.cold_->overwrite(into_, op, op.argument, {dependencies, at}, stamp, undo))
            return {};
        into_.cold_->thaw_for(into_, op); // `touches_expiry` sees only hot keys
    }
    is_plain = is_plain && !(into_.may_hold_expiries() && into_.touches_expiry(op));
    contested out = into_.apply(op, std::move(op.argument), at, stamp, dependencies, undo, where);
    last_ = is_plain && !out.dropped ? &op : nullptr;
    return out;
}

[[gnu::flatten]] bool keyspace::series::is_beside_last(const operation& op) const {
    return last_ != nullptr && op.in_document == last_->in_document &&
           std::ranges::equal(op.path.first(op.path.size() - 1),
                              last_->path.first(last_->path.size() - 1), same_name);
}

contested keyspace::apply_beside(const operation& op, value&& argument, const operation_seen& seen,
                                 hlc stamp) {
    contested where;
    for (field_index& one : indexes_) one.before_change(root_, op.path[0], op.path[1]);
    const written_map parent = last_map_;
    apply_at(*parent.fields, parent.hash, op.path.size() - 1, op, std::move(argument), seen, stamp,
             nullptr, nullptr, where);
    where.came_or_went = where.came = false; // they are said of the key
    for (field_index& one : indexes_) one.after_change(root_, op.path[0], false);
    return where;
}

} // namespace weft
