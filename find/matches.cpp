#include "find/matches.hpp"

#include <algorithm>

namespace weft {
namespace {

constexpr type_id of_map{type_kind::map};

value rank_by(const std::vector<member_order>& order, const frozen_object& one) {
    std::string out;
    for (const member_order& by : order) {
        std::size_t begin = out.size();
        value member = by.member.read(one);
        if (member.is_absent()) break; // unreadable: it might be the first
        append_in_order(out, member);
        if (!by.descends) continue;
        for (std::size_t at = begin; at < out.size(); ++at) out[at] = static_cast<char>(~out[at]);
    }
    return value::of_bytes(as_bytes(out));
}

} // namespace

void matches::add(const frozen_object& one) {
    if (one.type() != of_map || (asked_.test.holds && !asked_.test.holds(one))) return;
    ranked_key place{rank_by(asked_.order, one), child_key({one.key(), of_map})};
    (void)order_.find_or_insert(place, [] { return no_payload{}; });
    (void)ranks_.find_or_insert(place.key, [&] { return place.rank; });
}

void matches::read_all(const frozen_state& state) {
    order_.clear();
    ranks_.clear();
    all_stale_ = true;
    for (const auto& [field, wanted] : asked_.test.equal) {
        const field_index* index = index_for(state.view().objects.indexes(), asked_.prefix, field);
        if (index == nullptr) continue;
        for (const value& rank : {value::absent(), wanted}) {
            for (auto at = index->keys().lower_bound(rank_probe{rank, asked_.prefix});
                 at != index->keys().end() && std::is_eq(compare_as_sql(at->key.rank, rank)) &&
                 at->key.key.name().starts_with(asked_.prefix);
                 ++at) {
                if (auto one = state.find_map(at->key.key.name())) add(*one);
            }
        }
        return;
    }
    for (const frozen_object& one : state.objects(asked_.prefix)) add(one);
}

bool matches::is_in_view(const rank_probe& place) const {
    return shown_->size() < asked_.count ||
           (!shown_->empty() && !rank_less()(shown_->back().place, place));
}

bool matches::shows(std::string_view key) const {
    const value* rank = ranks_.find(child_ref{key, of_map});
    return rank != nullptr && is_in_view({*rank, key});
}

void matches::read_again(const frozen_state& state, std::string_view key) {
    bool was_shown = shows(key);
    const child_ref name{key, of_map};
    if (const value* rank = std::as_const(ranks_).find(name)) {
        order_.erase(rank_probe{*rank, key});
        ranks_.erase(name);
    }
    if (auto one = state.find_map(key)) add(*one);
    if (was_shown || shows(key)) stale_.emplace_back(key);
}

void matches::show(const frozen_state& state) {
    if (stale_.empty() && !all_stale_) return;
    std::ranges::sort(stale_);
    const keyspace& objects = state.view().objects;
    unreadable_.clear();
    shown_rows rows;
    auto old = shown_->begin();
    for (auto at = order_.begin(); at != order_.end() && rows.size() < asked_.count; ++at) {
        std::string_view key = at->key.key.name();
        while (old != shown_->end() && rank_less()(old->place, at->key)) ++old;
        bool stays = !all_stale_ && old != shown_->end() && old->place.key.name() == key &&
                     !std::ranges::binary_search(stale_, key, std::less<>());
        if (auto failure =
                stays || !asked_.check ? std::nullopt : asked_.check(state.find_map(key).value())) {
            unreadable_.push_back(std::move(*failure));
            continue;
        }
        const read_scope pins(objects);
        rows.push_back(
            {at->key,
             stays ? old->content : weigh({}, *objects.root_of(key).find({key, of_map})).digest});
    }
    shown_ = std::make_shared<const shown_rows>(std::move(rows));
    stale_.clear();
    all_stale_ = false;
}

} // namespace weft
