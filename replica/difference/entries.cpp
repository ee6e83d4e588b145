#include "replica/difference/entries.hpp"

#include <xxhash.h>

namespace weft {

bool state_entry::is_within(const version_vector& seen) const {
    bool out = true;
    auto check = [&](dot one) { out = out && seen.covers(one); };
    if (whole != nullptr) whole->for_each_dot(check);
    if (adds != nullptr) adds->for_each_dot(check);
    if (marks != nullptr) marks->for_each_dot(check);
    return out;
}

std::uint64_t state_entry::name_hash(byte_writer& scratch) const {
    if (element == nullptr) return place.low;
    scratch.clear();
    encode(scratch, *element);
    return XXH3_64bits_withSeed(scratch.view().data(), scratch.size(), place.low);
}

std::uint64_t state_entry::hash(byte_writer& scratch, std::uint64_t salt) const {
    scratch.clear();
    scratch.u64(place.high);
    encode_to(scratch);
    return XXH3_64bits_withSeed(scratch.view().data(), scratch.size(), salt);
}

void state_entry::encode_to(byte_writer& out) const {
    if (whole != nullptr) return whole->encode_to(out);
    out.u8(1); // a partial set
    out.varint(1);
    encode(out, *element);
    if (adds != nullptr) adds->encode_to(out);
    if (marks != nullptr) marks->encode_to(out);
}

void state_entry::copy_to(keyspace& other) const {
    object part = whole != nullptr ? *whole : object::of_type(type.kind);
    if (adds != nullptr) part.as<add_wins_store<value>>().put(*element, *adds);
    if (marks != nullptr) part.as<remove_wins_elements>().put(*element, *marks);
    other.load(path, type, std::move(part));
}

entry_walk::entry_walk(keyspace frozen, std::string_view first_key) : frozen_(std::move(frozen)) {
    levels_.push_back(
        {frozen_.root().children().lower_bound(child_ref{first_key, before_all_types}), {}});
}

bool entry_walk::next_element() {
    auto take = [this]<class Place>(Place& at, auto& store) {
        store = nullptr;
        if (at == Place()) return;
        entry_.element = &at->key;
        store = &at->value;
        ++at;
    };
    entry_.whole = nullptr;
    entry_.element = nullptr;
    take(adds_, entry_.adds);
    take(marks_, entry_.marks);
    return entry_.element != nullptr;
}

const state_entry* entry_walk::next() {
    while (!next_element()) {
        if (levels_.empty()) return nullptr;
        level& in = levels_.back();
        if (in.next == map_store::children_type::const_iterator()) {
            levels_.pop_back();
            continue;
        }
        gave_timer_ = !gave_timer_ && levels_.size() == 1 && in.next.timer();
        entry_.path.resize(levels_.size());
        entry_.path.back() = in.next->key.name();
        entry_.type = gave_timer_ ? type_id{type_kind::expiry} : in.next->key.type();
        entry_.place = in.place.child(entry_.path.back(), entry_.type);
        if (gave_timer_) timer_ = object(frozen_.whole().expiries().timer_at(in.next));
        const object& one = gave_timer_ ? timer_ : in.next->value.unhidden();
        if (!gave_timer_) ++in.next;
        if (const auto* map = std::get_if<map_store>(&one.data())) {
            levels_.push_back({map->children().begin(), entry_.place});
        } else if (const auto* adds = std::get_if<add_wins_store<value>>(&one.data())) {
            adds_ = adds->begin();
        } else if (const auto* marks = std::get_if<remove_wins_elements>(&one.data())) {
            marks_ = marks->marks().begin();
        } else {
            entry_.whole = &one;
            break;
        }
    }
    return &entry_;
}

} // namespace weft
