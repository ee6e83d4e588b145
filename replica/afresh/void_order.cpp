#include "replica/afresh/void_order.hpp"

#include "base/reserved_key.hpp"
#include "replica/types/devices.hpp"

#include <algorithm>

namespace weft {

void_order::void_order(const set_aside& all, const keyspace& state, const version_vector& arrived) {
    for (const void_branch& one : all.branches) {
        branches_.emplace(one.origin, known_branch{one, written_changes(state, one.name()),
                                                   new_spans(state, one.name())});
    }
    if (all.branches.size() < 2) return;
    for_each_void_change(all, [&](const old_change& old) {
        known_branch& of = branches_.at(old.branch.origin);
        of.newest = old.change.stamp;
        if (old.branch.own || arrived.covers(old.id())) return;
        if (old.branch.is_lacked && !is_device_name(old.branch.member))
            return; // nobody writes it again
        for (const operation& op : old.change.operations) {
            if (is_reserved(op.path.front())) continue;
            std::vector<key_change>& changes = of.by_key[std::string(op.path.front())];
            if (changes.empty() || changes.back().first != old.change.first)
                changes.push_back({old.change.first, old.change.stamp, true});
            if (op.what != action::increment) changes.back().only_adds = false;
        }
    });
}

std::pair<std::span<const void_order::key_change>, std::span<const void_order::key_change>>
void_order::known_branch::split(std::string_view key, const old_change& old) const {
    auto found = by_key.find(key);
    if (found == by_key.end()) return {};
    const std::vector<key_change>& all = found->second;
    auto end = std::ranges::upper_bound(all, old.causes.at(what.origin), {}, &key_change::first);
    return {{all.begin(), end}, {end, all.end()}};
}

const std::string* void_order::waits_for(const old_change& old) const {
    for (const auto& [origin, other] : branches_) {
        for (const operation& op : old.change.operations) {
            std::span<const key_change> seen = other.split(op.path.front(), old).first;
            if (seen.empty() || other.written.has(seen.back().stamp)) continue;
            if (!seen.back().only_adds || op.what != action::increment) return &other.what.member;
        }
    }
    return nullptr;
}

void_order::standing void_order::of(dot operation, std::string_view key,
                                    const old_change& old) const {
    auto has_it = [&](const new_span& one) {
        return one.first.replica == operation.replica && one.first.counter <= operation.counter &&
               operation.counter <= one.last;
    };
    for (const auto& [origin, other] : branches_) {
        if (std::ranges::none_of(other.spans, has_it)) continue;
        if (other.what.own || origin == old.branch.origin) return standing::seen;
        std::span<const key_change> unseen = other.split(key, old).second;
        bool is_sure = !other.written.has_later_than(other.newest) &&
                       (unseen.empty() || !other.written.has(unseen.front().stamp));
        return is_sure ? standing::seen : standing::not_known;
    }
    return standing::valid;
}

dot void_order::span_for(const void_branch& branch, dot change) const {
    for (const new_span& one : branches_.at(branch.origin).spans) {
        if (one.first.replica == change.replica && one.last + 1 == change.counter) return one.first;
    }
    return change;
}

void void_order::note_span(const void_branch& branch, new_span made) {
    std::vector<new_span>& spans = branches_.at(branch.origin).spans;
    std::erase_if(spans, [&](const new_span& one) { return one.first == made.first; });
    spans.push_back(made);
}

void listed_keys::note(const old_change& listed) {
    for (const operation& op : listed.change.operations) {
        if (is_reserved(op.path.front())) continue;
        bool& only_adds = only_adds_.emplace(op.path.front(), true).first->second;
        only_adds = only_adds && op.what == action::increment;
    }
}

const std::string* listed_keys::shared_with(const old_change& later) const {
    for (const operation& op : later.change.operations) {
        auto found = only_adds_.find(op.path.front());
        if (found != only_adds_.end() && !(found->second && op.what == action::increment))
            return &found->first;
    }
    return nullptr;
}

} // namespace weft
