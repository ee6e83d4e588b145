#include "server/redis/elements.hpp"

#include "crdt/score_order.hpp"
#include "replica/state/shown_objects.hpp"
#include "server/redis/hub.hpp"

#include <algorithm>
#include <charconv>
#include <set>

namespace weft {
namespace {

// Redis scans a collection of up to this size in one answer, and programs rely on that.
constexpr std::size_t scanned_whole = 128;

} // namespace

redis_elements::redis_elements(const child_entry* of, const conflict_index* rules) {
    if (of == nullptr) return;
    if (of->key.type().kind == type_kind::map) rules_ = rules;
    key_ = of->key.name();
    map_ = std::get_if<map_store>(&of->value.data());
    set_ = std::get_if<add_wins_store<value>>(&of->value.data());
}

redis_elements::redis_elements(const state_view& state, std::string prefix)
    : rules_(&state.conflicts), keys_(&state.objects), prefix_(std::move(prefix)) {}

std::size_t redis_elements::size() const {
    if (keys_ != nullptr) return count_users_objects(*keys_, rules_);
    return map_ != nullptr   ? count_shown(*map_, path(), rules_)
           : set_ != nullptr ? set_->size()
                             : 0;
}

void redis_elements::for_each(const std::optional<value>& after,
                              const std::function<bool(const redis_element&)>& visit,
                              const std::function<bool(std::string_view)>& pass) const {
    if (set_ != nullptr) {
        for (auto at = after ? set_->entries().lower_bound(*after) : set_->begin();
             at != set_->end(); ++at) {
            if (at->key != after && !visit({at->key, nullptr})) return;
        }
    }
    std::string_view last = after ? after->as_text().value_or("") : "";
    if (keys_ != nullptr) return for_each_key(last, visit, pass);
    if (map_ == nullptr) return;
    std::string_view passed; // its key may still have a live object of a later type
    const auto& children = map_->children();
    for (auto at = children.lower_bound(child_ref{last, before_all_types}); at != children.end();
         ++at) {
        std::string_view name = at->key.name();
        if (pass && !passed.empty() && passed != name && !pass(std::exchange(passed, {}))) return;
        if (name == last) continue;
        bool is_listed = is_shown(*at, path(), rules_);
        passed = is_listed ? std::string_view() : name;
        if (!is_listed) continue;
        last = name;
        if (!visit({value::lent(value_kind::text, as_bytes(name)), &*at})) return;
    }
}

void redis_elements::for_each_key(std::string_view after,
                                  const std::function<bool(const redis_element&)>& visit,
                                  const std::function<bool(std::string_view)>& pass) const {
    for (auto at = key_cursor::with_prefix(*keys_, prefix_, after); at; at.next_key()) {
        const std::string_view key = at->key.name();
        if (key == after) continue;
        const child_entry* shown = first_shown(at, rules_);
        if (shown == nullptr ? pass && !pass(key)
                             : !visit({value::lent(value_kind::text, as_bytes(key)), shown}))
            return;
    }
}

std::vector<redis_element> redis_elements::all(redis_call& c) const {
    std::vector<redis_element> out;
    for_each({}, [&](const redis_element& one) {
        c.gathers(one.name.content_bytes());
        out.push_back(one);
        return true;
    });
    order_as_redis(out);
    return out;
}

void redis_elements::order_as_redis(std::vector<redis_element>& some) const {
    if (keys_ != nullptr || size() > scanned_whole) return;
    std::string store;
    auto number = [&](const redis_element& one) {
        return integer_in(bytes_of_name(one.name, store));
    };
    auto written = [](const redis_element& one) {
        const auto* writes = one.entry->value.writes();
        const auto* newest = writes == nullptr ? nullptr : latest(*writes);
        return newest == nullptr ? std::pair<hlc, std::uint64_t>()
                                 : std::pair(newest->payload.at, newest->at.counter);
    };
    if (set_ != nullptr) {
        if (std::ranges::all_of(some, [&](const auto& one) { return number(one).has_value(); }))
            std::ranges::sort(some, {}, number);
    } else if (!some.empty() && is_member_name(some[0].entry->key.name())) {
        std::ranges::stable_sort(
            some, {}, [&](const auto& one) { return score_in(*map_, one.entry->key.name()); });
    } else {
        std::ranges::stable_sort(some, {}, written);
    }
}

std::optional<redis_element> redis_elements::any(redis_call& c, std::uint64_t chance) const {
    if (size() == 0) return std::nullopt;
    if (set_ != nullptr) return redis_element{set_->entries().any(chance)->key, nullptr};
    std::optional<redis_element> out;
    auto take = [&](const redis_element& one) {
        out = one;
        return false;
    };
    std::size_t passed = 0;
    auto pass = [&](std::string_view) {
        c.reads(++passed);
        return true;
    };
    for_each(keys_ != nullptr ? value(keys_->any_key(chance))
                              : value(map_->children().any(chance)->key.name()),
             take, pass);
    if (!out) for_each({}, take, pass);
    return out;
}

std::vector<redis_element> redis_elements::draw(redis_call& c, std::int64_t count) const {
    if (count < -static_cast<std::int64_t>(redis_bounds::drawn_max))
        refuse("value is out of range");
    if (size() == 0) return {};
    std::size_t wanted = count < 0 ? static_cast<std::size_t>(-count)
                                   : std::min(static_cast<std::size_t>(count), size());
    c.reads(wanted);
    c.writes(wanted);
    random_generator random(c.hub.chance());
    std::vector<redis_element> out;
    if (count > 0 && wanted > size() / 4) {
        out = all(c);
        wanted = std::min(wanted, out.size());
        for (std::size_t at = 0; at < wanted && wanted < out.size(); ++at)
            std::swap(out[at], out[at + random.below(out.size() - at)]);
        out.resize(wanted);
        return out;
    }
    std::set<value> taken;
    while (out.size() < wanted) {
        redis_element one = any(c, random.next()).value();
        c.gathers(one.name.content_bytes());
        if (count < 0 || taken.insert(one.name).second) out.push_back(std::move(one));
    }
    return out;
}

std::string_view bytes_of_name(const value& name, std::string& store) {
    auto text = name.as_text();
    return text ? unescaped(member_in(*text), store) : bytes_of(name, store);
}

void answer_name(redis_reply_writer& out, const value& name) {
    std::string store;
    out.bulk(bytes_of_name(name, store));
}

// ---- SCAN

redis_scan redis_scan::of(redis_call& c, std::size_t cursor_at) {
    std::string_view digits = c.args[cursor_at];
    std::uint64_t number = 0;
    auto read = std::from_chars(digits.data(), digits.data() + digits.size(), number);
    if (!digits.empty() && (read.ec != std::errc() || read.ptr != digits.data() + digits.size()))
        refuse("invalid cursor");
    redis_scan out{c.hub.use_cursor(number)};
    // For HSCAN, SSCAN and ZSCAN, Redis checks the options only if the key exists.
    if (cursor_at == 2 && c.db().find(c.key(1)) == nullptr) return out;
    if (number != 0 && !out.after) {
        refuse("invalid cursor: it is of another member or an earlier process, or it is too old. "
               "Scan again from 0, and stay at one member");
    }
    for (std::size_t at = cursor_at + 1; at < c.size(); at += 2) {
        if (at + 1 == c.size()) refuse_syntax();
        if (c.is(at, "count")) {
            if (c.integer(at + 1) < 1) refuse_syntax();
            out.count = static_cast<std::size_t>(c.integer(at + 1));
        } else if (c.is(at, "match")) {
            out.pattern = c.pattern(at + 1);
        } else if (c.is(at, "type") && cursor_at == 1) {
            out.type = c.args[at + 1];
        } else {
            refuse_syntax();
        }
    }
    return out;
}

std::vector<redis_element> redis_scan::next(redis_call& c, const redis_elements& in) const {
    std::size_t left =
        c.command.first_key != 0 && in.size() <= scanned_whole ? scanned_whole : count;
    c.reads(std::min(left, in.size()));
    std::vector<redis_element> out;
    value last;
    bool has_more = false;
    std::size_t passed = 0;
    auto pass = [&](std::string_view name) {
        last = name;
        has_more = ++passed > redis_bounds::elements_at_once;
        return !has_more;
    };
    auto take = [&](const redis_element& one) {
        has_more = left-- == 0;
        if (has_more) return false;
        if (left == 0) last = one.name;
        c.gathers(one.name.content_bytes());
        std::string store;
        if ((!pattern || matches_pattern(*pattern, bytes_of_name(one.name, store))) &&
            (!type || is_keyword(*type, to_string(redis_type_of(one.entry->key.type())))))
            out.push_back(one);
        return true;
    };
    in.for_each(after, take, pass);
    in.order_as_redis(out);
    c.out.array(2);
    c.out.bulk(std::to_string(has_more ? c.hub.new_cursor(std::move(last)) : 0));
    return out;
}

void scan_key(redis_call& c, redis_type type,
              void (*answer_value)(redis_call&, const child_entry&, const child_entry&)) {
    if (c.args[2].find_first_not_of("0123456789") != std::string_view::npos)
        refuse("invalid cursor");
    const child_entry* there = c.db().find_as(c.key(1), type);
    std::vector<redis_element> found =
        redis_scan::of(c, 2).next(c, redis_elements(there, &c.db().state().conflicts));
    c.out.array(found.size() * (answer_value == nullptr ? 1 : 2));
    for (const redis_element& one : found) {
        answer_name(c.out, one.name);
        if (answer_value != nullptr) answer_value(c, *there, *one.entry);
    }
}

void draw_with_values(redis_call& c, redis_type type, std::string_view with,
                      void (*answer_value)(redis_call&, const child_entry&, const child_entry&)) {
    std::int64_t count = c.size() > 2 ? c.integer(2) : 1;
    if (c.size() > 4 || (c.size() == 4 && !c.is(3, with))) refuse_syntax();
    const child_entry* there = c.db().find_as(c.key(1), type);
    std::vector<redis_element> drawn =
        redis_elements(there, &c.db().state().conflicts).draw(c, count);
    if (c.size() == 2) return drawn.empty() ? c.out.null() : answer_name(c.out, drawn[0].name);
    std::size_t width = c.size() - 2;
    c.out.elements(drawn.size(), width);
    for (const redis_element& one : drawn) {
        c.out.element(width);
        answer_name(c.out, one.name);
        if (width == 2) answer_value(c, *there, *one.entry);
    }
}

} // namespace weft
