// The commands of Redis for keys of any type.
#include "base/limits.hpp"
#include "base/reserved_key.hpp"
#include "json/exported_object.hpp"
#include "json/values.hpp"
#include "server/redis/elements.hpp"
#include "server/redis/hub.hpp"

namespace weft {
namespace {

void del(redis_call& c) {
    std::size_t removed = 0;
    for (std::string_view key : c.keys(1, c.size())) removed += c.db().remove(key) ? 1 : 0;
    c.out.count(removed);
}

void exists(redis_call& c) {
    std::size_t found = 0;
    for (std::string_view key : c.keys(1, c.size())) {
        const read_scope pins(c.db().state().objects);
        found += c.db().find(key) != nullptr ? 1 : 0;
    }
    c.out.count(found);
}

void type_of_key(redis_call& c) {
    const child_entry* there = c.db().find(c.key(1));
    c.out.status(to_string(there == nullptr ? redis_type::none : redis_type_of(there->key.type())));
}

// ---- expiry

template <std::int64_t UnitMs, bool FromNow>
void expire_key(redis_call& c) {
    constexpr std::array<std::string_view, 4> names{"nx", "xx", "gt", "lt"};
    std::array<bool, 4> flags{};
    for (std::size_t at = 3; at < c.size(); ++at) {
        const auto* name = std::ranges::find_if(names, [&](auto one) { return c.is(at, one); });
        if (name == names.end()) refuse("Unsupported option " + std::string(c.args[at]));
        flags.at(static_cast<std::size_t>(name - names.begin())) = true;
    }
    auto [nx, xx, gt, lt] = flags;
    if (nx && (xx || gt || lt))
        refuse("NX and XX, GT or LT options at the same time are not compatible");
    if (gt && lt) refuse("GT and LT options at the same time are not compatible");
    std::int64_t wanted = c.moment(2, UnitMs, FromNow);
    std::string_view key = c.key(1);
    if (c.db().find(key) == nullptr) return c.out.integer(0);
    std::int64_t has = c.db().moment_of(key);
    bool applies = !(nx && has != never_ms) && !(xx && has == never_ms) && !(gt && wanted <= has) &&
                   !(lt && wanted >= has);
    if (applies) c.db().expire_at(key, wanted);
    c.out.truth(applies);
}

template <std::int64_t UnitMs, bool FromNow>
void time_to_live(redis_call& c) {
    std::string_view key = c.key(1);
    if (c.db().find(key) == nullptr) return c.out.integer(-2);
    std::int64_t ms = c.db().moment_of(key);
    if (ms == never_ms) return c.out.integer(-1);
    if (FromNow) ms = std::max<std::int64_t>(ms - c.db().now_ms(), 0);
    c.out.integer(ms / UnitMs + (2 * (ms % UnitMs) >= UnitMs ? 1 : 0));
}

void persist_key(redis_call& c) {
    std::string_view key = c.key(1);
    bool expires = c.db().find(key) != nullptr && c.db().moment_of(key) != never_ms;
    if (expires) c.db().expire_at(key, never_ms);
    c.out.truth(expires);
}

// ---- copies

// The copy is a new object: later writes of other members to the old key do not follow it.
void copy_object(redis_database& from, const child_entry& there, redis_database& to,
                 std::string_view key) {
    if (there.key.type().kind == type_kind::bounded_counter)
        refuse("a bounded counter cannot be copied");
    constexpr std::size_t most = 3 * limits::change_bytes_max; // as JSON
    if (text_bytes(from.root_of(there.key.name()), {there.key.name(), there.key.type()}, most) >
        most)
        refuse("over_limit: the object is too large to be copied in one change");
    from.must(from.state().conflicts.check_decidable(from.state().objects, there.key.name()));
    auto whole = exported(from.root_of(there.key.name()), there.value, there.key.type(),
                          there.key.name(), from.state().conflicts);
    (void)to.remove(key);
    if (whole) to.must(write_exported(to.change(), std::string(key), *whole));
}

template <bool OnlyToNew>
void rename_key(redis_call& c) {
    std::string_view from = c.key(1);
    std::string_view to = c.key(2);
    const child_entry* there = c.db().find(from);
    if (there == nullptr) refuse("no such key");
    bool moves = from != to && (!OnlyToNew || c.db().find(to) == nullptr);
    if (moves) {
        copy_object(c.db(), *there, c.db(), to);
        (void)c.db().remove(from);
    }
    OnlyToNew ? c.out.truth(moves) : c.out.ok();
}

// False if the source is missing, or the target is there and stays.
bool copy_to(redis_call& c, std::string_view from, int database, std::string_view to,
             bool replaces) {
    if (database == c.client.database && from == to)
        refuse("source and destination objects are the same");
    redis_database& target = *c.databases.at(static_cast<std::size_t>(database));
    const child_entry* there = c.db().find(from);
    if (there == nullptr || (!replaces && target.find(to) != nullptr)) return false;
    copy_object(c.db(), *there, target, to);
    return true;
}

void copy_key(redis_call& c) {
    int database = c.client.database;
    bool replaces = false;
    for (std::size_t at = 3; at < c.size(); ++at) {
        if (c.is(at, "replace")) {
            replaces = true;
        } else if (c.is(at, "db") && at + 1 < c.size()) {
            database = c.database(++at);
        } else {
            refuse_syntax();
        }
    }
    c.out.truth(copy_to(c, c.key(1), database, c.key(2), replaces));
}

void move_key(redis_call& c) {
    std::string_view key = c.key(1);
    c.out.truth(copy_to(c, key, c.database(2), key, false) && c.db().remove(key));
}

// ---- all keys

// The keys that the client may see, and that the pattern may match.
redis_elements keys_for(redis_call& c, std::string_view pattern = {}) {
    std::string_view begin = beginning_of_pattern(pattern);
    return {c.db().state(),
            std::string(begin.starts_with(c.client.prefix) ? begin : c.client.prefix)};
}

void answer_names(redis_call& c, const std::vector<redis_element>& all) {
    c.out.array(all.size());
    for (const redis_element& one : all) c.out.name(one.name.as_text().value_or(""));
}

void list_keys(redis_call& c) {
    std::string_view pattern = c.pattern(1);
    std::vector<redis_element> found;
    std::size_t visited = 0;
    auto visit_key = [&](std::string_view) {
        c.reads(++visited);
        return true;
    };
    auto take = [&](const redis_element& one) {
        std::string store;
        if (matches_pattern(pattern, bytes_of_name(one.name, store))) {
            c.gathers(one.name.content_bytes());
            found.push_back(one);
        }
        return visit_key({});
    };
    keys_for(c, pattern).for_each({}, take, visit_key);
    answer_names(c, found);
}

void scan_keys(redis_call& c) {
    redis_scan asked = redis_scan::of(c, 1);
    answer_names(c, asked.next(c, keys_for(c, asked.pattern.value_or(""))));
}

void random_key(redis_call& c) {
    if (c.db().size() == 0) return c.out.null();
    auto found = keys_for(c).any(c, c.hub.chance());
    found ? c.out.name(found->name.as_text().value_or("")) : c.out.null();
}

void count_keys(redis_call& c) {
    if (c.client.prefix.empty()) return c.out.count(c.db().size());
    std::size_t count = 0;
    std::size_t visited = 0;
    auto visit_key = [&](std::string_view) {
        c.reads(++visited);
        return true;
    };
    keys_for(c).for_each(
        {}, [&](const redis_element&) { return ++count > 0 && visit_key({}); }, visit_key);
    c.out.count(count);
}

// FLUSHDB behind MULTI. Outside of MULTI redis_session::flush does it.
void flush_database(redis_call& c) {
    check_flush_args(c.args);
    std::string after;
    (void)remove_some_keys(c.db(), c.client.prefix, after, limits::change_operations_max + 1);
    c.out.ok();
}

using enum redis_command::flag;
constexpr std::array key_table = std::to_array<redis_command>({
    {"del", -2, writes, del, 1, -1},
    {"unlink", -2, writes, del, 1, -1},
    {"exists", -2, reads, exists, 1, -1},
    {"touch", -2, reads, exists, 1, -1},
    {"type", 2, reads, type_of_key},
    {"expire", -3, writes, expire_key<1'000, true>},
    {"pexpire", -3, writes, expire_key<1, true>},
    {"expireat", -3, writes, expire_key<1'000, false>},
    {"pexpireat", -3, writes, expire_key<1, false>},
    {"ttl", 2, reads, time_to_live<1'000, true>},
    {"pttl", 2, reads, time_to_live<1, true>},
    {"expiretime", 2, reads, time_to_live<1'000, false>},
    {"pexpiretime", 2, reads, time_to_live<1, false>},
    {"persist", 2, writes, persist_key},
    {"rename", 3, writes, rename_key<false>, 1, 2},
    {"renamenx", 3, writes, rename_key<true>, 1, 2},
    {"copy", -3, writes, copy_key, 1, 2},
    {"move", 3, writes, move_key},
    {"keys", 2, reads, list_keys, 0, 0, 0},
    {"scan", -2, reads, scan_keys, 0, 0, 0},
    {"randomkey", 1, reads, random_key, 0, 0, 0},
    {"dbsize", 1, reads, count_keys, 0, 0, 0},
    {"flushdb", -1, writes | of_session, flush_database, 0, 0, 0},
    {"flushall", -1, writes | of_session,
     [](redis_call&) { refuse("weft runs FLUSHALL only outside of MULTI"); }, 0, 0, 0},
});

} // namespace

std::span<const redis_command> key_commands() { return key_table; }

void check_flush_args(std::span<const std::string_view> args) {
    if (args.size() > 2 ||
        (args.size() == 2 && !is_keyword(args[1], "sync") && !is_keyword(args[1], "async")))
        refuse_syntax();
}

bool remove_some_keys(redis_database& in, std::string_view prefix, std::string& after,
                      std::size_t most, const transaction* ends_early) {
    std::vector<std::string> keys;
    for (auto at = key_cursor::with_prefix(in.state().objects, prefix, after); at && most > 0;
         ++at) {
        if (at->key.name() == after) continue;
        after = at->key.name();
        --most;
        if (!is_reserved(after) &&
            at.around().find({after, {type_kind::bounded_counter}}) == nullptr)
            keys.push_back(after);
    }
    for (const std::string& key : keys) {
        (void)in.remove(key);
        if (ends_early == nullptr || !ends_early->is_full()) continue;
        after = key;
        return true;
    }
    return most == 0;
}

} // namespace weft
