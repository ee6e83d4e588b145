// The commands of Redis for strings, which are registers.
#include "base/limits.hpp"
#include "server/redis/call.hpp"

#include <algorithm>

namespace weft {
namespace {

// The content of a string. It is valid until the next write.
class found_string {
public:
    found_string(redis_database& in, std::string_view key)
        : found_string(in, in.find_as(key, redis_type::string)) {}
    found_string(redis_database& in, const child_entry* found)
        : there(found), content(found == nullptr ? nullptr : &in.content(*found, made_)) {}
    found_string(const found_string&) = delete;
    found_string& operator=(const found_string&) = delete;

    [[nodiscard]] std::string_view bytes() {
        return content == nullptr ? "" : bytes_of(*content, store_);
    }
    void answer(redis_reply_writer& out) { content == nullptr ? out.null() : out.bulk(bytes()); }

private:
    value made_;
    std::string store_;

public:
    const child_entry* there;
    const value* content;
};

// Replaces whatever the key holds, and its expiry.
void replace_key(redis_database& in, std::string_view key, const child_entry* there, value content,
                 std::int64_t moment_ms) {
    bool is_other = there != nullptr && there->key.type().kind != type_kind::lww_register;
    bool changes_moment =
        moment_ms != never_ms || (there != nullptr && in.moment_of(key) != never_ms);
    if (is_other) (void)in.remove(key);
    if (moment_ms != never_ms && moment_ms > in.now_ms())
        return in.put_expiring(key, std::move(content), moment_ms);
    in.put(key, nullptr, std::move(content));
    if (changes_moment) in.expire_at(key, moment_ms);
}

// The options of SET and GETEX.
struct string_options {
    bool only_new = false;
    bool only_old = false;
    bool gets = false;
    bool keeps_moment = false; // KEEPTTL
    bool persists = false;
    std::optional<std::int64_t> moment_ms;

    string_options(redis_call& c, std::size_t first, bool of_set) {
        constexpr std::array<std::string_view, 4> units{"ex", "px", "exat", "pxat"};
        std::optional<std::size_t> unit;
        std::size_t time_at = 0;
        for (std::size_t at = first; at < c.size(); ++at) {
            auto named = static_cast<std::size_t>(
                std::ranges::find_if(units, [&](auto one) { return c.is(at, one); }) -
                units.begin());
            if (of_set && c.is(at, "nx") && !only_old) {
                only_new = true;
            } else if (of_set && c.is(at, "xx") && !only_new) {
                only_old = true;
            } else if (of_set && c.is(at, "get")) {
                gets = true;
            } else if (c.is(at, of_set ? "keepttl" : "persist") && !unit) {
                (of_set ? keeps_moment : persists) = true;
            } else if (named < units.size() && unit.value_or(named) == named && !keeps_moment &&
                       !persists && at + 1 < c.size()) {
                unit = named;
                time_at = ++at;
            } else {
                refuse_syntax();
            }
        }
        if (!unit || (!of_set && c.db().find_as(c.key(1), redis_type::string) == nullptr)) return;
        if (c.integer(time_at) <= 0) c.refuse_time();
        moment_ms = c.moment(time_at, *unit % 2 == 0 ? 1'000 : 1, *unit < 2);
    }
};

void set_string(redis_call& c) {
    const string_options how(c, 3, true);
    std::string_view key = c.key(1);
    value content = c.content(2);
    const child_entry* there = c.db().find(key);
    if (how.gets) found_string(c.db(), key).answer(c.out);
    bool applies = there == nullptr ? !how.only_old : !how.only_new;
    if (applies) {
        std::int64_t kept = how.keeps_moment && there != nullptr ? c.db().moment_of(key) : never_ms;
        replace_key(c.db(), key, there, std::move(content), how.moment_ms.value_or(kept));
    }
    if (!how.gets) applies ? c.out.ok() : c.out.null();
}

template <std::int64_t UnitMs>
void set_expiring(redis_call& c) {
    if (c.integer(2) <= 0) c.refuse_time();
    std::string_view key = c.key(1);
    replace_key(c.db(), key, c.db().find(key), c.content(3), c.moment(2, UnitMs, true));
    c.out.ok();
}

template <bool OnlyNew>
void set_several(redis_call& c) {
    if (c.size() % 2 == 0) c.refuse_count();
    std::vector<std::string_view> keys = c.keys(1, c.size(), 2);
    for (std::size_t at = 2; at < c.size(); at += 2) check_value_size(c.args[at].size());
    if (OnlyNew && std::ranges::any_of(keys, [&](auto key) { return c.db().find(key) != nullptr; }))
        return c.out.integer(0);
    for (std::size_t at = 0; at < keys.size(); ++at)
        replace_key(c.db(), keys[at], c.db().find(keys[at]), c.content(2 * at + 2), never_ms);
    OnlyNew ? c.out.integer(1) : c.out.ok();
}

void get_string(redis_call& c) { found_string(c.db(), c.key(1)).answer(c.out); }

void get_several(redis_call& c) {
    std::vector<std::string_view> keys = c.keys(1, c.size());
    c.out.array(keys.size());
    for (std::string_view key : keys) {
        const read_scope pins(c.db().state().objects);
        const child_entry* there = c.db().find(key);
        bool is_string = there != nullptr && redis_type_of(there->key.type()) == redis_type::string;
        found_string(c.db(), is_string ? there : nullptr).answer(c.out);
    }
}

void get_and_set(redis_call& c) {
    value content = c.content(2);
    get_string(c);
    replace_key(c.db(), c.key(1), c.db().find(c.key(1)), std::move(content), never_ms);
}

void get_and_delete(redis_call& c) {
    get_string(c);
    (void)c.db().remove(c.key(1));
}

void get_and_expire(redis_call& c) {
    const string_options how(c, 2, false);
    get_string(c);
    if ((how.moment_ms || how.persists) && c.db().find(c.key(1)) != nullptr)
        c.db().expire_at(c.key(1), how.moment_ms.value_or(never_ms));
}

// ---- numbers

void add_to_string(redis_call& c, std::int64_t by) {
    std::string_view key = c.key(1);
    found_string now(c.db(), key);
    add_integer(c, key, now.there, now.content, by, "value is not an integer or out of range");
}

void decrement_by(redis_call& c) {
    if (c.integer(2) == INT64_MIN) refuse("decrement would overflow");
    add_to_string(c, -c.integer(2));
}

void add_fraction(redis_call& c) {
    constexpr std::string_view no_number = "value is not a valid float";
    std::string_view key = c.key(1);
    found_string now(c.db(), key);
    auto by = long_real_in(c.args[2]);
    if (!by) refuse(no_number);
    add_real(c, key, now.there, now.content, *by, no_number);
}

// ---- parts

// A register is written whole, and a text takes only the new bytes. Two members that turned one string into a
// text would have it twice, so only the one writer of an area does that.
bool becomes_text(redis_database& in, std::string_view key, std::string_view bytes) {
    const object* hidden = in.root_of(key).children().find(child_ref{key, {type_kind::text}});
    return bytes.size() > redis_bounds::rewritten_bytes_max &&
           (hidden == nullptr || !hidden->live()) && in.is_only_writer() && is_plain_text(bytes);
}

void turn_into_text(redis_database& in, std::string_view key, type_id type,
                    std::string_view content) {
    std::int64_t moment_ms = in.moment_of(key);
    in.apply(key, type, action::remove);
    in.must(in.change().text(key).append(content));
    in.expire_at(key, moment_ms);
}

void write_over(redis_call& c, std::string_view key, found_string& now, std::size_t at,
                std::string_view part) {
    check_value_size(at + part.size());
    type_kind kind = now.there == nullptr ? type_kind::lww_register : now.there->key.type().kind;
    if (!is_register(kind) && kind != type_kind::text) refuse_type();
    std::size_t size = now.bytes().size();
    c.out.count(std::max(size, at + part.size()));
    bool adds_text = at == size && is_plain_text(part);
    if (adds_text && kind == type_kind::text)
        return c.db().must(c.db().change().text(key).append(part));
    std::string whole;
    whole.reserve(std::max(size, at + part.size()));
    whole.assign(now.bytes());
    whole.resize(std::max(size, at + part.size()));
    whole.replace(at, part.size(), part);
    if (adds_text && kind == type_kind::lww_register && becomes_text(c.db(), key, now.bytes()))
        return turn_into_text(c.db(), key, now.there->key.type(), whole);
    std::int64_t moment_ms = c.db().moment_of(key);
    c.db().put(key, now.there, value_for(whole));
    if (kind == type_kind::text) c.db().expire_at(key, moment_ms);
}

void append_to_string(redis_call& c) {
    std::string_view key = c.key(1);
    found_string now(c.db(), key);
    write_over(c, key, now, now.bytes().size(), c.args[2]);
}

void set_range(redis_call& c) {
    if (c.integer(2) < 0) refuse("offset is out of range");
    std::string_view key = c.key(1);
    found_string now(c.db(), key);
    if (c.args[3].empty()) return c.out.count(now.bytes().size());
    write_over(c, key, now, static_cast<std::size_t>(c.integer(2)), c.args[3]);
}

void get_range(redis_call& c) {
    std::int64_t first = c.integer(2);
    std::int64_t last = c.integer(3);
    found_string now(c.db(), c.key(1));
    std::string_view all = now.bytes();
    auto size = static_cast<std::int64_t>(all.size());
    if (first < 0 && last < 0 && first > last) return c.out.bulk("");
    if (first < 0) first = std::max<std::int64_t>(first + size, 0);
    last = std::min(last < 0 ? std::max<std::int64_t>(last + size, 0) : last, size - 1);
    c.out.bulk(first > last ? ""
                            : all.substr(static_cast<std::size_t>(first),
                                         static_cast<std::size_t>(last - first + 1)));
}

using enum redis_command::flag;
constexpr std::array string_table = std::to_array<redis_command>({
    {"set", -3, writes | redis_command::one_key, set_string},
    {"setnx", 3, writes, set_several<true>},
    {"setex", 4, writes, set_expiring<1'000>},
    {"psetex", 4, writes, set_expiring<1>},
    {"mset", -3, writes, set_several<false>, 1, -1, 2},
    {"msetnx", -3, writes, set_several<true>, 1, -1, 2},
    {"get", 2, reads, get_string},
    {"mget", -2, reads, get_several, 1, -1},
    {"getset", 3, writes, get_and_set},
    {"getdel", 2, writes, get_and_delete},
    {"getex", -2, writes, get_and_expire},
    {"incr", 2, writes, [](redis_call& c) { add_to_string(c, 1); }},
    {"decr", 2, writes, [](redis_call& c) { add_to_string(c, -1); }},
    {"incrby", 3, writes, [](redis_call& c) { add_to_string(c, c.integer(2)); }},
    {"decrby", 3, writes, decrement_by},
    {"incrbyfloat", 3, writes, add_fraction},
    {"append", 3, writes, append_to_string},
    {"setrange", 4, writes, set_range},
    {"getrange", 4, reads, get_range},
    {"substr", 4, reads, get_range},
    {"strlen", 2, reads,
     [](redis_call& c) { c.out.count(found_string(c.db(), c.key(1)).bytes().size()); }},
});

} // namespace

std::span<const redis_command> string_commands() { return string_table; }

} // namespace weft
