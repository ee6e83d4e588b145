// The commands of Redis for single members of sorted sets, and for several sorted sets.
#include "server/redis/elements.hpp"
#include "server/redis/scores.hpp"

#include <algorithm>
#include <cmath>
#include <map>

namespace weft {
namespace {

constexpr type_id of_score{type_kind::lww_register};

std::optional<double> score_at(redis_database& in, std::string_view key, std::string_view name) {
    const child_entry* there = in.find_as(key, redis_type::zset);
    return there == nullptr ? std::nullopt : score_in(there->value.as<map_store>(), name);
}

void answer_score(redis_reply_writer& out, std::optional<double> score) {
    score ? out.real(*score) : out.null();
}

struct add_options {
    bool nx = false;
    bool xx = false;
    bool gt = false;
    bool lt = false;
    bool counts_changed = false;
    bool adds_up = false;
    std::size_t first = 2; // score

    explicit add_options(redis_call& c) : adds_up(c.command.name == "zincrby") {
        const std::array<std::pair<std::string_view, bool*>, 6> all{{{"nx", &nx},
                                                                     {"xx", &xx},
                                                                     {"gt", &gt},
                                                                     {"lt", &lt},
                                                                     {"ch", &counts_changed},
                                                                     {"incr", &adds_up}}};
        for (; first < c.size(); ++first) {
            const auto* named =
                std::ranges::find_if(all, [&](const auto& one) { return c.is(first, one.first); });
            if (named == all.end()) break;
            *named->second = true;
        }
        if (first == c.size() || (c.size() - first) % 2 == 1) refuse_syntax();
        if (nx && xx) refuse("XX and NX options at the same time are not compatible");
        if ((gt && lt) || (nx && (gt || lt)))
            refuse("GT, LT, and/or NX options at the same time are not compatible");
        if (adds_up && c.size() - first > 2)
            refuse("INCR option supports a single increment-element pair");
    }
    [[nodiscard]] bool allows(std::optional<double> has, double wanted) const {
        return has ? !nx && !(gt && wanted <= *has) && !(lt && wanted >= *has) : !xx;
    }
};

void add_scores(redis_call& c) {
    const add_options how(c);
    std::string_view key = c.key(1);
    for (std::size_t at = how.first; c.size() > how.first + 2 && at < c.size(); at += 2) {
        (void)c.real(at); // a refusal comes before the first write
        (void)c.member(at + 1);
    }
    std::size_t counted = 0;
    for (std::size_t at = how.first; at < c.size(); at += 2) {
        double wanted = c.real(at) + 0.0; // Redis keeps no -0
        std::string_view name = c.member(at + 1);
        std::optional<double> has = score_at(c.db(), key, name);
        if (how.adds_up) {
            wanted += has.value_or(0);
            if (std::isnan(wanted) && !how.nx) refuse("resulting score is not a number (NaN)");
            if (!how.allows(has, wanted)) return c.out.null();
            c.db().raise({key, name}, nullptr, has.value_or(0), wanted);
            return c.out.real(wanted);
        }
        if (!how.allows(has, wanted)) continue;
        c.db().apply({key, name}, of_score, action::write, wanted);
        counted += !has || (how.counts_changed && *has != wanted) ? 1 : 0;
    }
    c.out.count(counted);
}

void remove_named(redis_call& c) {
    std::string_view key = c.key(1);
    std::vector<std::string_view> names;
    for (std::size_t at = 2; at < c.size(); ++at) names.push_back(c.member(at));
    std::size_t removed = 0;
    for (std::string_view name : names) {
        if (!score_at(c.db(), key, name)) continue;
        c.db().apply({key, name}, of_score, action::remove);
        ++removed;
    }
    c.db().tidy(key);
    c.out.count(removed);
}

void several_scores(redis_call& c) {
    c.reads(c.size());
    c.out.array(c.size() - 2);
    for (std::size_t at = 2; at < c.size(); ++at)
        answer_score(c.out, score_at(c.db(), c.key(1), c.member(at)));
}

template <bool FromHighest>
void rank_of_member(redis_call& c) {
    std::string_view name = c.member(2);
    auto score = score_at(c.db(), c.key(1), name);
    if (!score) return c.out.null();
    score_order order = order_at(c.db(), c.key(1));
    std::size_t rank = order.rank_of(*score, name);
    c.out.count(FromHighest ? order.size() - 1 - rank : rank);
}

double score_of_element(const child_entry& of, const child_entry& element) {
    return score_in(of.value.as<map_store>(), element.key.name()).value_or(0);
}

// ---- several sorted sets

enum class score_algebra : std::uint8_t { common, all, only_first };

// The arguments of ZUNION and its relatives, from the number of keys on.
struct combination {
    std::vector<const child_entry*> sources; // sets and sorted sets
    std::vector<double> weights;
    double (*aggregate)(double, double) = [](double a, double b) { return a + b; };
    bool with_scores = false;
    std::int64_t limit = 0;

    combination(redis_call& c, std::size_t at, score_algebra how, bool only_counts) {
        bool stores = at == 2;
        if (c.integer(at) < 1)
            refuse("at least 1 input key is needed for '" + std::string(c.command.name) +
                   "' command");
        auto keys = static_cast<std::size_t>(c.integer(at++));
        if (keys > c.size() - at) refuse_syntax();
        for (std::string_view key : c.keys(at, at + keys)) {
            const child_entry* there = c.db().find(key, redis_type::zset);
            bool is_set = there != nullptr && redis_type_of(there->key.type()) == redis_type::set;
            sources.push_back(c.db().find_as(key, is_set ? redis_type::set : redis_type::zset));
        }
        weights.assign(keys, 1);
        bool weighs = how != score_algebra::only_first && !only_counts;
        for (at += keys; at < c.size(); ++at) {
            if (weighs && c.is(at, "weights") && keys < c.size() - at) {
                for (double& weight : weights) {
                    auto parsed = real_in(c.args[++at]);
                    if (!parsed) refuse("weight value is not a float");
                    weight = *parsed;
                }
            } else if (weighs && c.is(at, "aggregate") && at + 1 < c.size()) {
                choose_aggregate(c, ++at);
            } else if (!stores && !only_counts && c.is(at, "withscores")) {
                with_scores = true;
            } else if (only_counts && c.is(at, "limit") && at + 1 < c.size()) {
                limit = c.integer(++at, 0, "LIMIT can't be negative");
            } else {
                refuse_syntax();
            }
        }
    }

    void choose_aggregate(redis_call& c, std::size_t at) {
        if (c.is(at, "min")) {
            aggregate = [](double a, double b) { return std::min(a, b); };
        } else if (c.is(at, "max")) {
            aggregate = [](double a, double b) { return std::max(a, b); };
        } else if (c.is(at, "sum")) {
            aggregate = [](double a, double b) { return a + b; };
        } else {
            refuse_syntax();
        }
    }

    // A union reads all sources. The others read one, and look each of its members up in the rest.
    [[nodiscard]] scored_members members(redis_call& c, score_algebra how) const {
        auto size_of = [](const child_entry* one) { return redis_elements(one).size(); };
        std::size_t work = 0;
        std::size_t lead = 0;
        if (how == score_algebra::common)
            lead = std::size_t(std::ranges::min_element(sources, {}, size_of) - sources.begin());
        for (const child_entry* one : sources)
            work += how == score_algebra::all ? size_of(one) : size_of(sources[lead]);
        if (limit == 0) c.reads(work);
        std::map<std::string, double> by_name;
        auto keep = [&](std::string name, double score) {
            c.gathers(name.size());
            c.writes(by_name.size() + 1);
            by_name.emplace(std::move(name), score);
        };
        std::size_t visited = 0;
        for (std::size_t at = 0; at < sources.size(); ++at) {
            if (how != score_algebra::all && at != lead) continue;
            redis_elements(sources[at]).for_each({}, [&](const redis_element& one) {
                std::string raw;
                std::string store;
                std::string name = member_name(escaped(bytes_of_name(one.name, raw), store));
                double score = weighed(
                    at, one.entry == nullptr ? 1 : score_of_element(*sources[at], *one.entry));
                c.reads(visited += how == score_algebra::all ? 1 : sources.size());
                if (how != score_algebra::all) {
                    if (auto sum = score_in_all(name, score, how)) keep(std::move(name), *sum);
                } else if (auto known = by_name.find(name); known != by_name.end()) {
                    known->second = as_number(aggregate(known->second, score));
                } else {
                    keep(std::move(name), score);
                }
                return limit == 0 || std::cmp_less(by_name.size(), limit);
            });
        }
        scored_members out;
        for (const auto& [name, score] : by_name)
            out.push_back({score, child_key({name, of_score})});
        std::ranges::stable_sort(out, {}, &score_order::entry::score);
        return out;
    }

private:
    static double as_number(double score) { return std::isnan(score) ? 0 : score; }
    [[nodiscard]] double weighed(std::size_t source, double score) const {
        return as_number(weights[source] * score);
    }

    // An element of a set has the score 1.
    static std::optional<double> score_of_member(const child_entry* source, std::string_view name) {
        if (source == nullptr) return std::nullopt;
        const auto* set = std::get_if<add_wins_store<value>>(&source->value.data());
        if (set == nullptr) return score_in(source->value.as<map_store>(), name);
        std::string store;
        std::string_view raw = unescaped(member_in(name), store);
        bool has_it = set->find(value(member_in(name))) != nullptr ||
                      set->find(value_for(raw)) != nullptr ||
                      set->find(value::of_bytes(as_bytes(raw))) != nullptr;
        return has_it ? std::optional(1.0) : std::nullopt;
    }

    // The score that a member of the leading source has in the result; nothing if it is not there.
    [[nodiscard]] std::optional<double> score_in_all(std::string_view name, double own,
                                                     score_algebra how) const {
        std::optional<double> out;
        for (std::size_t at = how == score_algebra::common ? 0 : 1; at < sources.size(); ++at) {
            std::optional<double> there = score_of_member(sources[at], name);
            if (there.has_value() != (how == score_algebra::common)) return std::nullopt;
            if (there)
                out = out ? as_number(aggregate(*out, weighed(at, *there))) : weighed(at, *there);
        }
        return out.value_or(own);
    }
};

template <score_algebra How>
void answer_combined_scores(redis_call& c) {
    const combination asked(c, 1, How, false);
    answer_members(c.out, asked.members(c, How), asked.with_scores);
}

template <score_algebra How>
void store_combined_scores(redis_call& c) {
    store_scored(c, c.key(1), combination(c, 2, How, false).members(c, How));
}

void count_common_scored(redis_call& c) {
    const combination asked(c, 1, score_algebra::common, true);
    c.out.count(asked.members(c, score_algebra::common).size());
}

void draw_scored(redis_call& c) {
    draw_with_values(c, redis_type::zset, "withscores",
                     [](redis_call& to, const child_entry& of, const child_entry& one) {
                         to.out.real(score_of_element(of, one));
                     });
}

void scan_scored(redis_call& c) {
    scan_key(c, redis_type::zset,
             [](redis_call& to, const child_entry& of, const child_entry& one) {
                 to.out.bulk(score_text(score_of_element(of, one)));
             });
}

using enum redis_command::flag;
constexpr std::array sorted_set_table = std::to_array<redis_command>({
    {"zadd", -4, writes, add_scores},
    {"zincrby", 4, writes, add_scores},
    {"zrem", -3, writes, remove_named},
    {"zscore", 3, reads,
     [](redis_call& c) { answer_score(c.out, score_at(c.db(), c.key(1), c.member(2))); }},
    {"zmscore", -3, reads, several_scores},
    {"zcard", 2, reads,
     [](redis_call& c) {
         c.out.count(redis_elements(c.db().find_as(c.key(1), redis_type::zset)).size());
     }},
    {"zrank", 3, reads, rank_of_member<false>},
    {"zrevrank", 3, reads, rank_of_member<true>},
    {"zrandmember", -2, reads, draw_scored},
    {"zscan", -3, reads, scan_scored},
    {"zunion", -3, reads, answer_combined_scores<score_algebra::all>, 0, 0, 0},
    {"zinter", -3, reads, answer_combined_scores<score_algebra::common>, 0, 0, 0},
    {"zdiff", -3, reads, answer_combined_scores<score_algebra::only_first>, 0, 0, 0},
    {"zunionstore", -4, writes, store_combined_scores<score_algebra::all>},
    {"zinterstore", -4, writes, store_combined_scores<score_algebra::common>},
    {"zdiffstore", -4, writes, store_combined_scores<score_algebra::only_first>},
    {"zintercard", -3, reads, count_common_scored, 0, 0, 0},
});

} // namespace

std::span<const redis_command> sorted_set_commands() { return sorted_set_table; }

} // namespace weft
