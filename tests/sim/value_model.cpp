#include "tests/sim/value_model.hpp"

#include <algorithm>
#include <map>

namespace weft::sim {

bool value_model::done::undoes(const done& other) const {
    if (!has_seen(other)) return false;
    if (what == verb::remove) return field.empty() || field == other.field;
    if (ends_moments && other.what == verb::expire) return true;
    if (what == verb::expire || other.what == verb::expire) return what == other.what;
    if (field != other.field) return false;
    return what == verb::set || (what == verb::take_out && number == other.number);
}

void value_model::add(dot first, hlc stamp, const version_vector& seen,
                      const std::vector<deed>& change) {
    version_vector has = seen;
    has.advance(first.replica, first.counter);
    for (const deed& one : change) {
        done fresh{one, first, all_.size(), stamp, seen, {}};
        for (const done* other : standing(has, one.key, "")) {
            if (other->what == verb::create && !one.field.empty())
                fresh.creations.push_back(other->index);
        }
        if (one.what == verb::set || one.what == verb::add || one.what == verb::put_in)
            fresh.carried_ms = moment_ms(has, one.key);
        fresh.ends_moments = are_moments_beaten(has, one.key);
        all_.push_back(std::move(fresh));
    }
}

void value_model::lose_behind(dot last) {
    for (done& one : all_) {
        if (one.change.replica == last.replica && one.change.counter > last.counter)
            one.key.clear();
    }
}

std::vector<const value_model::done*>
value_model::standing(const version_vector& has, const std::string& key,
                      const std::optional<std::string>& field) const {
    std::vector<const done*> known;
    for (const done& one : all_) {
        if (one.key == key && has.covers(one.change)) known.push_back(&one);
    }
    auto is_undone = [&](const done& one) {
        return std::ranges::any_of(known, [&](const done* other) { return other->undoes(one); });
    };
    std::vector<const done*> out;
    for (const done* one : known) {
        if (one->what == verb::remove || one->what == verb::take_out) continue;
        if ((field && one->field != *field) || is_undone(*one)) continue;
        bool is_lost = !one->creations.empty() &&
                       std::ranges::all_of(one->creations,
                                           [&](std::size_t at) { return is_undone(all_[at]); });
        if (!is_lost) out.push_back(one);
    }
    return out;
}

bool value_model::is_there(const version_vector& has, const std::string& key) const {
    return std::ranges::any_of(standing(has, key, std::nullopt),
                               [](const done* one) { return one->what != verb::expire; });
}

// A moment of 0 stands for "never".
std::optional<std::int64_t> value_model::moment_ms(const version_vector& has,
                                                   const std::string& key) const {
    std::optional<std::int64_t> out;
    if (are_moments_beaten(has, key)) return out;
    for (const done* one : standing(has, key, "")) {
        if (one->what != verb::expire) continue;
        if (one->number == 0) return std::nullopt;
        out = std::max(out.value_or(0), static_cast<std::int64_t>(one->number));
    }
    return out ? out : carried_ms(has, key);
}

// Each replica's newest write counts, until a remove or an expiry has seen it.
std::map<replica_id, const value_model::done*> value_model::carriers(const version_vector& has,
                                                                     const std::string& key) const {
    auto is_known = [&](const done& one) { return one.key == key && has.covers(one.change); };
    std::map<replica_id, const done*> newest;
    for (const done& one : all_) {
        auto ends_it = [&](const done& other) {
            bool is_whole = other.what == verb::remove && other.field.empty();
            return is_known(other) &&
                   (is_whole || other.what == verb::expire || other.ends_moments) &&
                   other.has_seen(one);
        };
        if (is_known(one) && one.carried_ms && std::ranges::none_of(all_, ends_it))
            newest[one.change.replica] = &one;
    }
    return newest;
}

bool value_model::are_moments_beaten(const version_vector& has, const std::string& key) const {
    const std::vector<const done*> all = standing(has, key, "");
    const done* winner = nullptr;
    for (const done* one : all) {
        if (one->what == verb::set &&
            (winner == nullptr ||
             std::tie(winner->stamp, winner->change) < std::tie(one->stamp, one->change)))
            winner = one;
    }
    bool has_moment = false;
    for (const done* one : all) {
        if (one->what != verb::expire) continue;
        const done* value = one->index == 0 ? nullptr : &all_[one->index - 1];
        if (value == winner || one->number == 0 || std::ranges::count(all, value) == 0 ||
            value->what != verb::set || value->change != one->change)
            return false;
        has_moment = true;
    }
    if (!has_moment) return false;
    const auto newest = carriers(has, key);
    const auto carrier = newest.find(winner->change.replica);
    return carrier == newest.end() || carrier->second->index < winner->index;
}

std::optional<std::int64_t> value_model::carried_ms(const version_vector& has,
                                                    const std::string& key) const {
    const auto newest = carriers(has, key);
    for (const done* one : standing(has, key, std::nullopt)) {
        auto carrier = newest.find(one->change.replica);
        if (carrier == newest.end() || carrier->second->index < one->index) return std::nullopt;
    }
    std::optional<std::int64_t> out;
    for (const auto& [writer, one] : newest) out = std::max(out, one->carried_ms);
    return out;
}

std::optional<double> value_model::number(const version_vector& has, const std::string& key,
                                          const std::string& field) const {
    std::optional<double> sum;
    const done* newest = nullptr;
    for (const done* one : standing(has, key, field)) {
        if (one->what == verb::add) sum = sum.value_or(0) + one->number;
        if (one->what != verb::set) continue;
        if (newest == nullptr ||
            std::tie(newest->stamp, newest->change) < std::tie(one->stamp, one->change))
            newest = one;
    }
    return newest == nullptr ? sum : newest->number + sum.value_or(0);
}

std::vector<int> value_model::elements(const version_vector& has, const std::string& key,
                                       const std::string& field) const {
    std::vector<int> out;
    for (const done* one : standing(has, key, field)) out.push_back(static_cast<int>(one->number));
    std::ranges::sort(out);
    return out;
}

} // namespace weft::sim
