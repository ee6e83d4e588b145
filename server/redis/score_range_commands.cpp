// The commands of Redis for ranges of a sorted set: by rank, by score, or by the members' bytes.
#include "base/system/c_locale.hpp"
#include "server/redis/scores.hpp"

#include <algorithm>
#include <cmath>
#include <cstdlib>

namespace weft {
namespace {

enum class range_by : std::uint8_t { rank, score, bytes };

struct rank_span {
    std::size_t first = 0;
    std::size_t end = 0;
    [[nodiscard]] std::size_t size() const { return end > first ? end - first : 0; }
};

// Gives how many members lie in front of one end of a range.
using range_end = std::function<std::size_t(const score_order&)>;

range_end end_by_score(std::string_view arg, bool is_upper) {
    bool is_open = arg.starts_with('(');
    std::string text(arg.substr(is_open ? 1 : 0));
    const c_locale with_point;
    char* end = nullptr;
    double score = std::strtod(text.c_str(), &end);
    if (*end != '\0' || std::isnan(score)) refuse("min or max is not a float");
    return [=](const score_order& all) {
        return all.count_before([=](const auto& one) {
            return is_open != is_upper ? one.score <= score : one.score < score;
        });
    };
}

range_end end_by_bytes(std::string_view arg, bool is_upper) {
    if (arg == "-" || arg == "+")
        return [=](const score_order& all) { return arg == "+" ? all.size() : 0; };
    if (!arg.starts_with('(') && !arg.starts_with('['))
        refuse("min or max not valid string range item");
    return [=](const score_order& all) {
        return all.count_before([=](const score_order::entry& one) {
            std::string store;
            std::string_view raw = unescaped(one.member(), store);
            return arg.starts_with('(') != is_upper ? raw <= arg.substr(1) : raw < arg.substr(1);
        });
    };
}

// A range, parsed from arguments. They are checked before the key is read.
class member_range {
public:
    member_range(redis_call& c, range_by by, std::size_t low, std::size_t high,
                 bool from_highest = false)
        : from_highest_(from_highest) {
        if (by == range_by::rank) {
            first_ = c.integer(low);
            last_ = c.integer(high);
            return;
        }
        if (from_highest) std::swap(low, high);
        auto* read = by == range_by::score ? end_by_score : end_by_bytes;
        lower_ = read(c.args[low], false);
        upper_ = read(c.args[high], true);
    }

    [[nodiscard]] rank_span in(const score_order& all) const {
        if (lower_) return {lower_(all), upper_(all)};
        auto size = static_cast<std::int64_t>(all.size());
        std::int64_t first = std::max<std::int64_t>(first_ < 0 ? first_ + size : first_, 0);
        std::int64_t end = std::min(last_ < 0 ? last_ + size : last_, size - 1) + 1;
        if (first >= end) return {};
        if (from_highest_) first = size - std::exchange(end, size - first);
        return {static_cast<std::size_t>(first), static_cast<std::size_t>(end)};
    }

private:
    bool from_highest_;
    std::int64_t first_ = 0;
    std::int64_t last_ = 0;
    range_end lower_;
    range_end upper_;
};

// The options of ZRANGE. Its older relatives say `by` and the direction by their names.
struct range_options {
    std::optional<range_by> by;
    std::optional<bool> from_highest;
    bool with_scores = false;
    std::int64_t offset = 0;
    std::int64_t count = -1;

    void read(redis_call& c, std::size_t first, bool stores) {
        for (std::size_t at = first; at < c.size(); ++at) {
            if (!stores && c.is(at, "withscores")) {
                with_scores = true;
            } else if (c.is(at, "limit") && at + 2 < c.size()) {
                offset = c.integer(++at);
                count = c.integer(++at);
            } else if (!from_highest && c.is(at, "rev")) {
                from_highest = true;
            } else if (!by && (c.is(at, "byscore") || c.is(at, "bylex"))) {
                by = c.is(at, "bylex") ? range_by::bytes : range_by::score;
            } else {
                refuse_syntax();
            }
        }
        if (count != -1 && by.value_or(range_by::rank) == range_by::rank)
            refuse("syntax error, LIMIT is only supported in combination with either BYSCORE or "
                   "BYLEX");
        if (with_scores && by == range_by::bytes)
            refuse("syntax error, WITHSCORES not supported in combination with BYLEX");
    }

    // In the order of the answer.
    [[nodiscard]] scored_members members(redis_call& c, std::size_t key_at) const {
        range_by kind = by.value_or(range_by::rank);
        bool descends = from_highest.value_or(false);
        member_range range(c, kind, key_at + 1, key_at + 2, descends);
        score_order order = order_at(c.db(), c.key(key_at));
        rank_span ranks = range.in(order);
        if (kind != range_by::rank) {
            std::size_t passed = std::min(static_cast<std::size_t>(offset), ranks.size());
            std::size_t taken = std::min(static_cast<std::size_t>(count), ranks.size() - passed);
            ranks.first = descends ? ranks.end - passed - taken : ranks.first + passed;
            ranks.end = ranks.first + taken;
        }
        c.reads(ranks.size());
        c.writes(ranks.size());
        scored_members out = order.between(ranks.first, ranks.end);
        if (descends) std::ranges::reverse(out);
        return out;
    }
};

void answer_range(redis_call& c, range_options how) {
    how.read(c, 4, false);
    answer_members(c.out, how.members(c, 1), how.with_scores);
}

template <range_by By, bool FromHighest>
void answer_range_by(redis_call& c) {
    answer_range(c, {By, FromHighest});
}

void store_range(redis_call& c) {
    range_options how;
    how.read(c, 5, true);
    store_scored(c, c.key(1), how.members(c, 2));
}

template <range_by By>
void count_range(redis_call& c) {
    member_range range(c, By, 2, 3);
    c.out.count(range.in(order_at(c.db(), c.key(1))).size());
}

// Gives a copy of the members. The order must be released before the first write, or its pages would be
// copied.
scored_members members_in(redis_call& c, std::string_view key,
                          const std::function<rank_span(const score_order&)>& which) {
    score_order order = order_at(c.db(), key);
    rank_span ranks = which(order);
    c.writes(ranks.size());
    return order.between(ranks.first, ranks.end);
}

template <range_by By>
void remove_range(redis_call& c) {
    member_range range(c, By, 2, 3);
    scored_members gone =
        members_in(c, c.key(1), [&](const score_order& all) { return range.in(all); });
    remove_scored(c.db(), c.key(1), gone);
    c.out.count(gone.size());
}

// ---- the ends

scored_members pop_members(redis_call& c, std::string_view key, std::int64_t count,
                           bool from_highest) {
    scored_members out = members_in(c, key, [&](const score_order& all) {
        std::size_t taken = std::min(static_cast<std::size_t>(count), all.size());
        return from_highest ? rank_span{all.size() - taken, all.size()} : rank_span{0, taken};
    });
    if (from_highest) std::ranges::reverse(out);
    remove_scored(c.db(), key, out);
    return out;
}

void answer_pair(redis_reply_writer& out, const score_order::entry& one) {
    out.array(2);
    out.name(one.member());
    out.real(one.score);
}

template <bool FromHighest>
void pop_end(redis_call& c) {
    if (c.size() > 3) refuse_syntax();
    std::int64_t count =
        c.size() == 3 ? c.integer(2, 0, "value is out of range, must be positive") : 1;
    scored_members taken = pop_members(c, c.key(1), count, FromHighest);
    c.size() == 2 && !taken.empty() ? answer_pair(c.out, taken[0])
                                    : answer_members(c.out, taken, true);
}

void pop_from_first(redis_call& c) {
    auto keys = static_cast<std::size_t>(c.integer(1, 1, "numkeys should be greater than 0"));
    if (keys >= c.size() - 2) refuse_syntax();
    std::size_t end_at = 2 + keys;
    if (!c.is(end_at, "min") && !c.is(end_at, "max")) refuse_syntax();
    std::int64_t count = 1;
    if (c.size() > end_at + 1) {
        if (!c.is(end_at + 1, "count") || c.size() == end_at + 2) refuse_syntax();
        count = c.integer(end_at + 2, 1, "count should be greater than 0");
        if (c.size() > end_at + 3) refuse_syntax();
    }
    for (std::string_view key : c.keys(2, end_at)) {
        scored_members taken = pop_members(c, key, count, c.is(end_at, "max"));
        if (taken.empty()) continue;
        c.out.array(2);
        c.out.name(key);
        c.out.array(taken.size());
        for (const score_order::entry& one : taken) answer_pair(c.out, one);
        return;
    }
    c.out.null_array();
}

using enum redis_command::flag;
constexpr std::array score_range_table = std::to_array<redis_command>({
    {"zrange", -4, reads, [](redis_call& c) { answer_range(c, {}); }},
    {"zrevrange", -4, reads, answer_range_by<range_by::rank, true>},
    {"zrangebyscore", -4, reads, answer_range_by<range_by::score, false>},
    {"zrevrangebyscore", -4, reads, answer_range_by<range_by::score, true>},
    {"zrangebylex", -4, reads, answer_range_by<range_by::bytes, false>},
    {"zrevrangebylex", -4, reads, answer_range_by<range_by::bytes, true>},
    {"zrangestore", -5, writes, store_range, 1, 2},
    {"zcount", 4, reads, count_range<range_by::score>},
    {"zlexcount", 4, reads, count_range<range_by::bytes>},
    {"zremrangebyrank", 4, writes, remove_range<range_by::rank>},
    {"zremrangebyscore", 4, writes, remove_range<range_by::score>},
    {"zremrangebylex", 4, writes, remove_range<range_by::bytes>},
    {"zpopmin", -2, writes, pop_end<false>},
    {"zpopmax", -2, writes, pop_end<true>},
    {"zmpop", -4, writes, pop_from_first, 0, 0, 0},
});

} // namespace

std::span<const redis_command> score_range_commands() { return score_range_table; }

} // namespace weft
