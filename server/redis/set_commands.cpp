// The commands of Redis for sets, which are add-wins sets. A new one holds texts.
#include "server/redis/elements.hpp"

#include <algorithm>
#include <set>

namespace weft {
namespace {

// A set, or the place for one.
class found_set {
public:
    found_set(redis_database& in, std::string_view key) : in_(in), key_(key) {
        const child_entry* there = in.find_as(key, redis_type::set);
        if (there != nullptr) type_ = there->key.type();
    }

    [[nodiscard]] redis_elements elements() const {
        return redis_elements(in_.find_as(key_, redis_type::set));
    }
    // The element that these bytes stand for; nothing if the set's kind of elements has none. It may borrow
    // the bytes.
    [[nodiscard]] std::optional<value> element_for(std::string_view raw) const {
        std::string store;
        auto whole = type_.element == element_kind::text ? std::nullopt : integer_in(raw);
        if (whole && (type_.element == element_kind::integer || holds(*whole))) return *whole;
        if (type_.element == element_kind::binary) return value::of_bytes(as_bytes(raw));
        std::string_view name = escaped(raw, store);
        value text = store.empty() ? value::lent(value_kind::text, as_bytes(name)) : value(name);
        return admits(type_.element, text) ? std::optional(std::move(text)) : std::nullopt;
    }
    [[nodiscard]] bool has(std::string_view raw) const {
        auto element = element_for(raw);
        return element && holds(*element);
    }
    // Throws unless the bytes can be added.
    void check(std::string_view raw) const {
        auto element =
            type_.element == element_kind::text && raw.size() < 1'000 ? value() : element_for(raw);
        if (!element) refuse_type();
        check_value_size(element->content_bytes());
    }
    // A member that is there already is added again, so that it survives a concurrent remove.
    bool add(std::string_view raw) {
        value element = element_for(raw).value();
        bool is_new = !holds(element);
        in_.apply(key_, type_, action::add, std::move(element));
        return is_new;
    }
    bool remove(const std::optional<value>& element) {
        if (type_.kind == type_kind::grow_set) refuse_type();
        if (!element || !holds(*element)) return false;
        in_.apply(key_, type_, action::remove_element, *element);
        return true;
    }

private:
    [[nodiscard]] bool holds(const value& element) const {
        const object* there = in_.root_of(key_).find({key_, type_});
        return there != nullptr && there->as<add_wins_store<value>>().find(element) != nullptr;
    }

    redis_database& in_;
    std::string_view key_;
    type_id type_{type_kind::add_wins_set, element_kind::text};
};

void add_members(redis_call& c) {
    found_set to(c.db(), c.key(1));
    for (std::string_view one : c.args.subspan(2)) to.check(one);
    std::size_t added = 0;
    for (std::string_view one : c.args.subspan(2)) added += to.add(one) ? 1 : 0;
    c.out.count(added);
}

void remove_members(redis_call& c) {
    found_set from(c.db(), c.key(1));
    std::size_t removed = 0;
    for (std::string_view one : c.args.subspan(2))
        removed += from.remove(from.element_for(one)) ? 1 : 0;
    c.db().tidy(c.key(1));
    c.out.count(removed);
}

void move_member(redis_call& c) {
    std::string_view target = c.key(2);
    if (c.db().find(c.key(1)) == nullptr) return c.out.integer(0);
    found_set from(c.db(), c.key(1));
    found_set to(c.db(), target);
    bool has = from.has(c.args[3]);
    if (has && c.key(1) != target) {
        to.check(c.args[3]);
        (void)from.remove(from.element_for(c.args[3]));
        c.db().tidy(c.key(1));
        (void)to.add(c.args[3]);
    }
    c.out.truth(has);
}

void are_members(redis_call& c) {
    c.reads(c.size());
    found_set in(c.db(), c.key(1));
    c.out.array(c.size() - 2);
    for (std::string_view one : c.args.subspan(2)) c.out.truth(in.has(one));
}

template <bool Removes>
void draw_members(redis_call& c) {
    if (c.size() > 3) refuse_syntax();
    std::int64_t count = c.size() == 2 ? 1
                         : Removes     ? c.integer(2, 0, "value is out of range, must be positive")
                                       : c.integer(2);
    found_set from(c.db(), c.key(1));
    std::vector<redis_element> drawn = from.elements().draw(c, count);
    if (c.size() == 2 && drawn.empty()) return c.out.null();
    if (c.size() == 3) Removes ? c.out.set(drawn.size()) : c.out.array(drawn.size());
    for (const redis_element& one : drawn) answer_name(c.out, one.name);
    if (!Removes) return;
    for (const redis_element& one : drawn) (void)from.remove(one.name);
    c.db().tidy(c.key(1));
}

// ---- several sets

enum class set_algebra : std::uint8_t { common, all, only_first };

// The different sets among these keys; the first one stays first.
std::vector<found_set> different_sets(redis_call& c, std::size_t first, std::size_t end) {
    std::vector<std::string_view> keys = c.keys(first, end);
    std::sort(keys.begin() + 1, keys.end());
    keys.erase(std::unique(keys.begin() + 1, keys.end()), keys.end());
    std::vector<found_set> out;
    for (std::string_view key : keys) out.emplace_back(c.db(), key);
    return out;
}

// Gives at most `most` elements, sorted.
//
//   cost    an intersection: the smallest set times their number. A difference: the first set, and of each
//           other set no more than that. A union: all sets
std::vector<std::string> combine_sets(redis_call& c, std::size_t first, std::size_t end,
                                      set_algebra how, std::size_t most = SIZE_MAX) {
    std::vector<found_set> sets = different_sets(c, first, end);
    auto size_of = [](const found_set& one) { return one.elements().size(); };
    const found_set& source =
        how == set_algebra::common ? *std::ranges::min_element(sets, {}, size_of) : sets.front();
    std::size_t work = 0;
    for (const found_set& one : sets)
        work += how == set_algebra::all ? size_of(one) : std::min(size_of(one), size_of(source));
    if (most >= size_of(source)) c.reads(work);

    std::set<std::string, std::less<>> out;
    std::size_t visited = 0;
    auto each_in = [&](const found_set& one, const std::function<void(std::string_view)>& visit) {
        one.elements().for_each({}, [&](const redis_element& element) {
            std::string store;
            c.reads(++visited);
            visit(bytes_of_name(element.name, store));
            return out.size() < most;
        });
    };
    auto add = [&](std::string_view raw) {
        if (out.contains(raw)) return;
        c.gathers(raw.size());
        if (how != set_algebra::only_first) c.writes(out.size() + 1);
        out.emplace_hint(out.end(), raw);
    };
    each_in(source, [&](std::string_view raw) {
        auto has_it = [&](const found_set& other) { return &other == &source || other.has(raw); };
        if (how != set_algebra::common || std::ranges::all_of(sets, has_it)) add(raw);
    });
    for (const found_set& other : std::span(sets).subspan(1)) {
        if (how == set_algebra::all) {
            each_in(other, add);
        } else if (how == set_algebra::only_first && size_of(other) < out.size()) {
            each_in(other, [&](std::string_view raw) { out.erase(std::string(raw)); });
        } else if (how == set_algebra::only_first) {
            std::erase_if(out, [&](const std::string& raw) { return other.has(raw); });
        }
    }
    std::vector<std::string> sorted;
    while (!out.empty()) sorted.push_back(std::move(out.extract(out.begin()).value()));
    return sorted;
}

template <set_algebra How>
void answer_combined(redis_call& c) {
    std::vector<std::string> all = combine_sets(c, 1, c.size(), How);
    // See redis_elements::order_as_redis.
    if (std::ranges::all_of(all, [](const auto& one) { return integer_in(one).has_value(); }))
        std::ranges::sort(all, {}, integer_in);
    c.out.set(all.size());
    for (const std::string& one : all) c.out.bulk(one);
}

// A large set is not copied.
void list_members(redis_call& c) {
    redis_elements all = found_set(c.db(), c.key(1)).elements();
    if (all.size() <= redis_bounds::elements_at_once) return answer_combined<set_algebra::all>(c);
    c.reads(all.size());
    c.out.set(all.size());
    all.for_each({}, [&](const redis_element& one) {
        answer_name(c.out, one.name);
        return true;
    });
}

template <set_algebra How>
void store_combined(redis_call& c) {
    std::string_view key = c.key(1);
    std::vector<std::string> all = combine_sets(c, 2, c.size(), How);
    c.writes(all.size());
    (void)c.db().remove(key);
    found_set to(c.db(), key);
    for (const std::string& one : all) (void)to.add(one);
    c.out.count(all.size());
}

void count_common(redis_call& c) {
    auto keys = static_cast<std::size_t>(c.integer(1, 1, "numkeys should be greater than 0"));
    if (keys > c.size() - 2) refuse("Number of keys can't be greater than number of args");
    std::int64_t limit = 0;
    for (std::size_t at = 2 + keys; at < c.size(); at += 2) {
        if (!c.is(at, "limit") || at + 1 == c.size()) refuse_syntax();
        limit = c.integer(at + 1, 0, "LIMIT can't be negative");
    }
    std::size_t most = limit == 0 ? SIZE_MAX : static_cast<std::size_t>(limit);
    c.out.count(combine_sets(c, 2, 2 + keys, set_algebra::common, most).size());
}

using enum redis_command::flag;
constexpr std::array set_table = std::to_array<redis_command>({
    {"sadd", -3, writes | redis_command::one_element, add_members},
    {"srem", -3, writes, remove_members},
    {"smove", 4, writes, move_member, 1, 2},
    {"smembers", 2, reads, list_members},
    {"sismember", 3, reads,
     [](redis_call& c) { c.out.truth(found_set(c.db(), c.key(1)).has(c.args[2])); }},
    {"smismember", -3, reads, are_members},
    {"scard", 2, reads,
     [](redis_call& c) { c.out.count(found_set(c.db(), c.key(1)).elements().size()); }},
    {"spop", -2, writes, draw_members<true>},
    {"srandmember", -2, reads, draw_members<false>},
    {"sinter", -2, reads, answer_combined<set_algebra::common>, 1, -1},
    {"sunion", -2, reads, answer_combined<set_algebra::all>, 1, -1},
    {"sdiff", -2, reads, answer_combined<set_algebra::only_first>, 1, -1},
    {"sinterstore", -3, writes, store_combined<set_algebra::common>, 1, -1},
    {"sunionstore", -3, writes, store_combined<set_algebra::all>, 1, -1},
    {"sdiffstore", -3, writes, store_combined<set_algebra::only_first>, 1, -1},
    {"sintercard", -3, reads, count_common, 0, 0, 0},
    {"sscan", -3, reads, [](redis_call& c) { scan_key(c, redis_type::set, nullptr); }},
});

} // namespace

std::span<const redis_command> set_commands() { return set_table; }

} // namespace weft
