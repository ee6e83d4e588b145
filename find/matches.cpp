#include "find/matches.hpp"

#include "replica/state/shown_objects.hpp"

#include <algorithm>

namespace weft {
namespace {

constexpr type_id of_map{type_kind::map};

// A scan that sorts keeps so many more than it needs, so that some unreadable objects do not repeat it.
constexpr std::size_t spare_matches = 1'000;
constexpr std::size_t cached_matches = 256;

std::string_view bytes_of_rank(const value& rank) { return as_text(rank.as_binary().value()); }

std::size_t capped_sum(std::size_t a, std::size_t b) { return a + std::min(b, SIZE_MAX - a); }

} // namespace

bool matches::surely_holds(const frozen_state& state, const object_query& asked,
                           std::string_view key) {
    const state_view now = state.view();
    scanned_object found = map_or_first(now.objects, key, &now.conflicts);
    return found && asked.test.surely_holds({state.part(), std::move(found)});
}

void matches::each_key(const frozen_state& state, const object_query& asked,
                       const std::function<void(std::string_view key)>& visit) {
    const query_indexes indexes(asked, state.view().objects);
    auto take = [&](std::string_view key) {
        if (surely_holds(state, asked, key)) visit(key);
        return walk_on::next_key;
    };
    const index_ranges* deciding = indexes.deciding();
    if (const auto unsure = deciding != nullptr ? deciding->unsure_keys() : std::nullopt) {
        deciding->for_each_sure_key(visit);
        std::ranges::for_each(*unsure, take);
    } else if (const auto keys = indexes.keys_in_ranges([](std::size_t) { return true; })) {
        std::ranges::for_each(*keys, take);
    } else if (const field_index* index = indexes.by_value()) {
        (void)index_walk(*index, asked.prefix, SIZE_MAX, take).with_values(indexes.values());
    } else {
        for (const frozen_object& one : state.objects(asked.prefix)) {
            if (asked.test.surely_holds(one)) visit(one.borrowed_key());
        }
    }
}

std::size_t matches::count(const frozen_state& state, const object_query& asked) {
    if (!asked.test.holds && !asked.test.fails)
        return count_shown_keys(state.view(), asked.prefix, true);
    const query_indexes indexes(asked, state.view().objects);
    const index_ranges* deciding = indexes.deciding();
    std::size_t out = 0;
    if (const auto unsure = deciding != nullptr ? deciding->unsure_keys() : std::nullopt) {
        for (const std::string& key : *unsure) out += surely_holds(state, asked, key) ? 1 : 0;
        return out + deciding->count_sure_keys();
    }
    each_key(state, asked, [&out](std::string_view) { ++out; });
    return out;
}

// For an object that does not come behind the start.
walk_on matches::pass_to_start(const object_rank& rank) const {
    const std::string_view first = bytes_of_rank(rank.all).substr(0, rank.first_bytes);
    const std::string_view start = bytes_of_rank(start_.value().rank);
    if (!start.starts_with(first)) return walk_on::before_start;
    return asked_.order.size() <= 1 && first == start ? walk_on::to_start_key : walk_on::next_key;
}

walk_on matches::add(const frozen_object& one) {
    if (one.type() != of_map) return walk_on::next_key;
    auto holds = [&] { return !asked_.test.holds || asked_.test.holds(one); };
    const bool is_bounded = horizon_ || start_; // then also an object that fails can steer a walk
    if (!is_bounded && !holds()) return walk_on::next_key;
    object_rank rank = rank_by(asked_.order, one);
    if (start_ && !rank_less()(*start_, rank_probe{rank.all, one.borrowed_key()}))
        return pass_to_start(rank);
    if (horizon_ && rank_less()(*horizon_, rank_probe{rank.all, one.borrowed_key()})) {
        if (bytes_of_rank(rank.all).substr(0, rank.first_bytes) > bytes_of_rank(horizon_->rank))
            return walk_on::stop;
        return asked_.order.size() > 1 ? walk_on::next_key : walk_on::next_rank;
    }
    if (is_bounded && !holds()) return walk_on::next_key;
    const ranked_key place{std::move(rank.all), child_key({one.borrowed_key(), of_map})};
    (void)order_.find_or_insert(place, [] { return no_payload{}; });
    (void)ranks_.find_or_insert(place.key, [&] { return place.rank; });
    if (order_.size() > kept_max_) {
        const ranked_key last = order_.last()->key;
        order_.erase(last);
        ranks_.erase(last.key);
    }
    if (order_.size() == kept_max_) horizon_ = order_.last()->key;
    return walk_on::next_key;
}

void matches::keep_at_most(std::size_t count) {
    horizon_.reset();
    kept_max_ = count;
}

void matches::read_all(const frozen_state& state) {
    order_.clear();
    ranks_.clear();
    horizon_.reset();
    all_stale_ = true;
    if (asked_.count > 0) read_more(state);
}

// At least doubles what is kept, so that all readings together cost about twice the last one.
void matches::read_more(const frozen_state& state) {
    const std::string known(horizon_ ? horizon_->key.name() : start_ ? start_->key.name() : "");
    const std::size_t wanted =
        capped_sum(order_.size() + (is_page_ ? 1 : 0), std::max(order_.size(), asked_.count));
    const query_indexes indexes(asked_, state.view().objects);
    if (!read_in_order(state, indexes, wanted) && !read_by_ranges(state, indexes, wanted, known) &&
        !read_by_values(state, indexes, wanted))
        read_by_scan(state, wanted, known);
    kept_max_ = SIZE_MAX;
}

// `known` is the key of the last horizon, or of the start.
void matches::read_by_scan(const frozen_state& state, std::size_t wanted, std::string_view known) {
    if (asked_.order.empty()) {
        keep_at_most(wanted);
        const frozen_range rest = state.objects(asked_.prefix, known);
        for (auto at = rest.begin(); !horizon_ && at != frozen_range::end(); ++at) add(*at);
        return;
    }
    keep_at_most(is_live_ ? SIZE_MAX : capped_sum(wanted, spare_matches));
    for (const frozen_object& one : state.objects(asked_.prefix)) add(one);
}

walk_on matches::add_key(const frozen_state& state, std::string_view key, bool is_mostly_shown) {
    // `show` finds such an object in the cache, and so its block is read once.
    if (is_mostly_shown && order_.size() < cached_matches) {
        const auto found = state.find_map(key);
        return found ? add(*found) : walk_on::next_key;
    }
    const state_view now = state.view();
    scanned_object found = map_or_first(now.objects, key, &now.conflicts);
    return found ? add({state.part(), std::move(found)}) : walk_on::next_key;
}

bool matches::read_in_order(const frozen_state& state, const query_indexes& indexes,
                            std::size_t wanted) {
    if (asked_.order.empty()) return false;
    const member_order& by = asked_.order.front();
    if (by.is_folded || by.key.of || by.member.ordered_like == value()) return false;
    const field_index* index =
        index_for(state.view().objects.indexes(), asked_.prefix, by.member.field);
    if (index == nullptr || wanted >= index->entries().size()) return false;
    const index_ranges* within = indexes.ranges_in(*index);
    auto take = [&, is_mostly_shown = asked_.test.fields.empty() ||
                                      (within != nullptr && within == indexes.deciding())](
                    std::string_view key) { return add_key(state, key, is_mostly_shown); };
    // Nobody knows how many entries the prefix and the condition reject. So both ways get a growing number of
    // steps in turn. A live result must not pay for a long walk again and again.
    const std::size_t steps_max = 8 * wanted + 1'000 + (is_live_ ? 0 : index->entries().size() / 8);
    keep_at_most(wanted);
    for (std::size_t steps = 2 * wanted + (start_ ? 16 : 8);
         steps <= steps_max && !indexes.reads_few(steps / 2, *index); steps *= 4) {
        if (index_walk(*index, asked_.prefix, steps, take, start_ ? &*start_ : nullptr)
                .in_order(by, within))
            return true;
    }
    return false;
}

bool matches::read_by_ranges(const frozen_state& state, const query_indexes& indexes,
                             std::size_t wanted, std::string known) {
    const bool is_by_key = asked_.order.empty();
    keep_at_most(is_by_key ? wanted : is_live_ ? SIZE_MAX : capped_sum(wanted, spare_matches));
    // In the order of the keys, the other ways end with the last wanted match. If the range is wide, that
    // comes soon. So a scan goes on beside the index, whose steps are cheaper.
    bool has_scanned = false;
    const auto keys = indexes.keys_in_ranges([&](std::size_t steps) {
        if (!is_by_key || asked_.count == SIZE_MAX) return true;
        if (indexes.by_value() != nullptr) return steps / 16 < wanted;
        auto at = state.objects(asked_.prefix, known).begin();
        for (std::size_t left = steps / 8; left > 0 && !horizon_ && at != frozen_range::end();
             ++at) {
            if ((*at).type() != of_map) continue; // the map of that key may still come
            add(*at);
            known = (*at).borrowed_key();
            --left;
        }
        has_scanned = horizon_ || at == frozen_range::end();
        return !has_scanned;
    });
    if (!keys) return has_scanned;
    const bool is_mostly_shown = asked_.test.is_only_ranges && asked_.test.ranges.size() == 1 &&
                                 (is_by_key || keys->size() <= wanted);
    for (auto at = is_by_key ? std::ranges::upper_bound(*keys, known) : keys->begin();
         at != keys->end() && !(is_by_key && horizon_); ++at)
        add_key(state, *at, is_mostly_shown);
    return true;
}

bool matches::read_by_values(const frozen_state& state, const query_indexes& indexes,
                             std::size_t wanted) {
    if (indexes.by_value() == nullptr) return false;
    keep_at_most(is_live_ ? SIZE_MAX
                          : capped_sum(wanted, asked_.order.empty() ? 0 : spare_matches));
    auto take = [&](std::string_view key) {
        const walk_on next = add_key(state, key, asked_.test.fields.size() == 1);
        return asked_.order.empty() ? next : walk_on::next_key;
    };
    return index_walk(*indexes.by_value(), asked_.prefix, SIZE_MAX, take,
                      start_ ? &*start_ : nullptr)
        .with_values(indexes.values(), indexes.values_like());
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
        if (was_shown) left_.push_back({*rank, child_key(name)});
        order_.erase(rank_probe{*rank, key});
        ranks_.erase(name);
    }
    if (auto one = state.find_map(key)) add(*one);
    if (was_shown || shows(key)) stale_.emplace_back(key);
}

// Gives the first match behind `last`, when all known ones were visited.
ranked_keys::const_iterator matches::read_on(const frozen_state& state,
                                             const std::optional<ranked_key>& last) {
    ranked_keys::const_iterator at;
    while (horizon_ && at == order_.end()) {
        read_more(state);
        at = behind(last);
    }
    return at;
}

ranked_keys::const_iterator matches::behind(const std::optional<ranked_key>& last) const {
    auto at = last ? order_.lower_bound(*last) : order_.begin();
    if (last && at != order_.end() && !rank_less()(*last, at->key)) ++at;
    return at;
}

result<page_end> matches::end_of_page(const frozen_state& state) {
    if (asked_.count == 0)
        return fail(errc::invalid_argument, "a page needs a `first` of at least 1");
    if (shown_->empty()) return page_end{asked_.cursor};
    const ranked_key& last = shown_->back().place;
    return page_end{cursor_at(last, asked_),
                    shown_->size() == asked_.count &&
                        (behind(last) != order_.end() || read_on(state, last) != order_.end())};
}

// False if it has to go through all rows.
bool matches::show_only_stale(const frozen_state& state) {
    if (all_stale_ || horizon_ || order_.size() > asked_.count || shown_->size() >= asked_.count ||
        !unreadable_.empty())
        return false;
    shown_rows rows = *shown_;
    for (const ranked_key& place : left_) rows.erase(place);
    for (const std::string& key : stale_) {
        const value* rank = std::as_const(ranks_).find(child_ref{key, of_map});
        if (rank == nullptr) continue;
        if (asked_.check && asked_.check(state.find_map(key).value())) return false;
        rows.insert({{*rank, child_key({key, of_map})}, content_digest(state, key)});
    }
    shown_ = std::make_shared<const shown_rows>(std::move(rows));
    return true;
}

void matches::show(const frozen_state& state) {
    if (stale_.empty() && !all_stale_) return;
    std::ranges::sort(stale_);
    stale_.erase(std::ranges::unique(stale_).begin(), stale_.end());
    if (!show_only_stale(state)) show_all(state);
    stale_.clear();
    left_.clear();
    all_stale_ = false;
}

void matches::show_all(const frozen_state& state) {
    unreadable_.clear();
    shown_rows rows;
    auto before = shown_->rows();
    auto old = before.begin();
    for (auto at = order_.begin(); rows.size() < asked_.count; ++at) {
        if (at == order_.end())
            at = read_on(state, order_.empty() ? std::nullopt : std::optional(order_.last()->key));
        if (at == order_.end()) break;
        std::string_view key = at->key.key.name();
        while (old != before.end() && rank_less()(old->place, at->key)) ++old;
        bool stays = !all_stale_ && old != before.end() && old->place.key.name() == key &&
                     !std::ranges::binary_search(stale_, key, std::less<>());
        if (auto failure =
                stays || !asked_.check ? std::nullopt : asked_.check(state.find_map(key).value())) {
            unreadable_.push_back(std::move(*failure));
            continue;
        }
        rows.push_back({at->key, stays      ? old->content
                                 : is_live_ ? content_digest(state, key)
                                            : state_digest()});
    }
    shown_ = std::make_shared<const shown_rows>(std::move(rows));
}

} // namespace weft
