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

entry_walk::entry_walk(keyspace frozen, std::string_view first_key)
    : frozen_(std::move(frozen)), keys_(frozen_, first_key) {}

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

// Also sets the path, type and place of the entry. Null at the end.
const object* entry_walk::next_object() {
    while (!levels_.empty() && levels_.back().next == key_window::place()) levels_.pop_back();
    const child_entry* child = nullptr;
    if (levels_.empty()) {
        if (std::exchange(is_entered_, false)) ++keys_;
        if (!keys_) return nullptr;
        gave_timer_ = !gave_timer_ && keys_.place().timer();
        is_entered_ = !gave_timer_;
        child = &*keys_;
    } else {
        child = &*levels_.back().next;
        ++levels_.back().next;
    }
    entry_.path.resize(levels_.size() + 1);
    entry_.path.back() = child->key.name();
    entry_.type = gave_timer_ ? type_id{type_kind::expiry} : child->key.type();
    entry_.place = (levels_.empty() ? path_hash() : levels_.back().place)
                       .child(child->key.name(), entry_.type);
    if (!gave_timer_) return &child->value.unhidden();
    timer_ = object(keys_.holder().expiries().timer_at(keys_.place()));
    return &timer_;
}

const state_entry* entry_walk::next() {
    while (!next_element()) {
        const object* found = next_object();
        if (found == nullptr) return nullptr;
        const object& one = *found;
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
