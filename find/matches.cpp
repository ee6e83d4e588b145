#include "find/matches.hpp"

#include "replica/state/shown_objects.hpp"

#include <algorithm>

namespace weft {
namespace {

constexpr type_id of_map{type_kind::map};

// A scan that sorts keeps so many more than it needs, so that some unreadable objects do not repeat it.
constexpr std::size_t spare_matches = 1'000;
constexpr std::size_t cached_matches = 256;

// An index, and the values of which each match has one.
struct index_lookup {
    const field_index* index = nullptr;
    std::span<const value> values = {};
};

index_lookup lookup_for(const object_query& asked, const keyspace& state) {
    for (const auto& [field, wanted] : asked.test.equal) {
        if (const auto* index = index_for(state.indexes(), asked.prefix, field))
            return {index, {&wanted, 1}};
    }
    for (const auto& [field, wanted] : asked.test.among) {
        if (const auto* index = index_for(state.indexes(), asked.prefix, field))
            return {index, wanted};
    }
    return {};
}

std::string_view bytes_of_rank(const value& rank) { return as_text(rank.as_binary().value()); }

std::size_t capped_sum(std::size_t a, std::size_t b) { return a + std::min(b, SIZE_MAX - a); }

} // namespace

void matches::each_key(const frozen_state& state, const object_query& asked,
                       const std::function<void(std::string_view key)>& visit) {
    const state_view now = state.view();
    const index_lookup by_value = lookup_for(asked, now.objects);
    if (by_value.index == nullptr) {
        for (const frozen_object& one : state.objects(asked.prefix)) {
            if (asked.test.surely_holds(one)) visit(one.borrowed_key());
        }
        return;
    }
    auto take = [&, part = state.part()](std::string_view key) {
        scanned_object found = map_or_first(now.objects, key, &now.conflicts);
        if (found && asked.test.surely_holds({part, std::move(found)})) visit(key);
        return walk_on::next_key;
    };
    (void)index_walk(*by_value.index, asked.prefix, SIZE_MAX, take).with_values(by_value.values);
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
    if (!read_by_index(state, wanted)) read_by_scan(state, wanted, known);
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

bool matches::read_by_index(const frozen_state& state, std::size_t wanted) {
    const state_view now = state.view();
    const ranked_key* start = start_ ? &*start_ : nullptr;
    const auto part = state.part();
    bool is_mostly_shown = asked_.test.fields.empty();
    auto take = [&](std::string_view key) {
        // `show` finds such an object in the cache, and so its block is read once.
        if (is_mostly_shown && order_.size() < cached_matches) {
            const auto found = state.find_map(key);
            return found ? add(*found) : walk_on::next_key;
        }
        scanned_object found = map_or_first(now.objects, key, &now.conflicts);
        return found ? add({part, std::move(found)}) : walk_on::next_key;
    };
    const index_lookup by_value = lookup_for(asked_, now.objects);
    const field_index* by_order =
        asked_.order.empty() || asked_.order[0].is_folded ||
                asked_.order[0].member.ordered_like == value()
            ? nullptr
            : index_for(now.objects.indexes(), asked_.prefix, asked_.order[0].member.field);

    // Whether another way reads at most so many objects.
    auto is_few = [&](std::size_t count) {
        if (by_value.index != nullptr &&
            index_walk(*by_value.index, asked_.prefix, count, [](std::string_view) {
                return walk_on::next_key;
            }).with_values(by_value.values))
            return true;
        if (asked_.prefix == by_order->prefix()) return by_order->entries().size() <= count;
        scan_cursor at(now.objects, asked_.prefix, asked_.prefix + '\xFF');
        for (; at && count > 0; --count) ++at;
        return !at;
    };
    if (by_order != nullptr && wanted < by_order->entries().size()) {
        // Nobody knows how many entries the prefix and the condition reject. So both ways get a growing
        // number of steps in turn. A live result must not pay for a long walk again and again.
        const std::size_t steps_max =
            8 * wanted + 1'000 + (is_live_ ? 0 : by_order->entries().size() / 8);
        keep_at_most(wanted);
        for (std::size_t steps = 2 * wanted + (start_ ? 16 : 8);
             steps <= steps_max && !is_few(steps / 2); steps *= 4) {
            if (index_walk(*by_order, asked_.prefix, steps, take, start).in_order(asked_.order[0]))
                return true;
        }
    }
    if (by_value.index == nullptr) return false;
    is_mostly_shown = asked_.test.fields.size() == 1;
    keep_at_most(is_live_ ? SIZE_MAX
                          : capped_sum(wanted, asked_.order.empty() ? 0 : spare_matches));
    return index_walk(
               *by_value.index, asked_.prefix, SIZE_MAX,
               [&](std::string_view key) {
                   const walk_on next = take(key);
                   return asked_.order.empty() ? next : walk_on::next_key;
               },
               start)
        .with_values(by_value.values);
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

void matches::show(const frozen_state& state) {
    if (stale_.empty() && !all_stale_) return;
    std::ranges::sort(stale_);
    const keyspace& objects = state.view().objects;
    unreadable_.clear();
    shown_rows rows;
    auto old = shown_->begin();
    for (auto at = order_.begin(); rows.size() < asked_.count; ++at) {
        if (at == order_.end())
            at = read_on(state, order_.empty() ? std::nullopt : std::optional(order_.last()->key));
        if (at == order_.end()) break;
        std::string_view key = at->key.key.name();
        while (old != shown_->end() && rank_less()(old->place, at->key)) ++old;
        bool stays = !all_stale_ && old != shown_->end() && old->place.key.name() == key &&
                     !std::ranges::binary_search(stale_, key, std::less<>());
        if (auto failure =
                stays || !asked_.check ? std::nullopt : asked_.check(state.find_map(key).value())) {
            unreadable_.push_back(std::move(*failure));
            continue;
        }
        shown_row& row =
            rows.emplace_back(shown_row{at->key, stays ? old->content : state_digest()});
        if (stays || !is_live_) continue;
        const read_scope pins(objects);
        row.content = weigh({}, *objects.root_of(key).find({key, of_map})).digest;
        // Other rules give the same writes other values.
        row.content.words[0] ^= state.view().conflicts.hash_of_readings(objects, key);
    }
    shown_ = std::make_shared<const shown_rows>(std::move(rows));
    stale_.clear();
    all_stale_ = false;
}

} // namespace weft
