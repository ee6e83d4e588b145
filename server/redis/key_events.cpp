#include "server/redis/key_events.hpp"

#include "server/redis/reply_writer.hpp"

#include <algorithm>
#include <set>

namespace weft {
namespace {

constexpr std::string_view all_groups = "g$lshzxetd"; // what the letter A stands for

// There is no event if `what` is empty.
redis_key_event event_of(const object_change& one, const change_event& change) {
    auto make_event = [&](std::string_view what, char group) {
        return redis_key_event{one.key, what, group};
    };
    if (change.expired) return make_event("expired", 'x');
    if (one.what == "insert" && one.type.kind == type_kind::text) return make_event("set", '$');
    if (one.what == "expire" || one.what == "persist") return make_event(one.what, 'g');
    if (one.what == "reset" || one.what == "forget" || one.what == "create")
        return make_event("", 'g');
    bool removes = one.what == "remove" || one.what == "retract";
    bool adds = one.what == "increment";
    bool is_fraction = adds && one.argument.kind() == value_kind::real;
    if (!one.fields.empty() && is_member_name(one.fields[0]))
        return make_event(removes ? "zrem" : adds ? "zincr" : "zadd", 'z');
    if (!one.fields.empty())
        return make_event(removes       ? "hdel"
                          : is_fraction ? "hincrbyfloat"
                          : adds        ? "hincrby"
                                        : "hset",
                          'h');
    if (removes) return make_event("del", 'g');
    if (is_set(one.type.kind)) return make_event(one.what == "add" ? "sadd" : "srem", 's');
    return make_event(is_fraction ? "incrbyfloat" : adds ? "incrby" : "set", '$');
}

} // namespace

// One command may be several operations. An operation that only clears the place for a write gives no event.
std::vector<redis_key_event> key_events_of(const change_event& change) {
    std::vector<redis_key_event> out;
    std::set<std::string_view> removed;
    std::set<std::string_view> fresh; // keys whose `new` is still to be sent
    for (const object_change& one : change.objects) {
        if (one.key_went) removed.insert(one.key);
        if (one.key_came && !removed.contains(one.key)) fresh.insert(one.key);
        redis_key_event next = event_of(one, change);
        if (next.what.empty()) continue;
        auto last_is = [&](std::string_view what) {
            return !out.empty() && out.back().key == next.key && out.back().what == what;
        };
        bool writes = next.group != 'g' && next.group != 'x';
        if (next.what == "persist" && last_is("set")) continue;
        if (next.what == "del" && (last_is("hdel") || last_is("zrem") || last_is("persist")))
            out.pop_back();
        if (writes && (last_is("del") || last_is("persist"))) out.pop_back();
        if (writes && fresh.erase(one.key) > 0) out.push_back({one.key, "new", 'n'});
        bool is_one_operation =
            next.what == "incrby" || (next.what == "set" && one.what == "write");
        if (is_one_operation || !last_is(next.what)) out.push_back(next);
    }
    return out;
}

std::string event_letters(std::string_view letters) {
    constexpr std::string_view others = "nKEm";
    if (letters.find_first_not_of(std::string(all_groups) + "A" + std::string(others)) !=
        letters.npos) {
        throw redis_error{"ERR CONFIG SET failed (possibly related to argument "
                          "'notify-keyspace-events') - Invalid event class character. Use "
                          "'Ag$lshzxeKEtmdn'."};
    }
    auto is_wanted = [&](char group) { return wants_event(letters, group); };
    std::string out;
    std::ranges::copy_if(all_groups, std::back_inserter(out), is_wanted);
    if (out == all_groups) out = "A";
    std::ranges::copy_if(others, std::back_inserter(out), is_wanted);
    return out;
}

bool wants_event(std::string_view letters, char group) {
    return letters.find(group) != letters.npos ||
           (letters.find('A') != letters.npos && all_groups.find(group) != all_groups.npos);
}

} // namespace weft
