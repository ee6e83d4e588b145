#include "node/redis_import/redis_records.hpp"

#include "base/limits.hpp"
#include "json/text.hpp"
#include "json/values.hpp"
#include "server/redis/arguments.hpp"

#include <chrono>
#include <sstream>

namespace weft {
namespace json = boost::json;
namespace {

constexpr const char* keys_at_once = "200"; // keys of a database, and elements of a key

struct found_key {
    std::string name;
    std::string type;           // as Redis says it
    std::int64_t expires_at_ms; // 0: never
};

redis_link::command reading(const found_key& key, const std::string& cursor) {
    if (key.type == "string") return {"GET", key.name};
    return {key.type == "hash"  ? "HSCAN"
            : key.type == "set" ? "SSCAN"
                                : "ZSCAN",
            key.name, cursor, "COUNT", keys_at_once};
}

bool is_page(const redis_answer& answer) {
    return answer.parts.size() == 2 && answer.parts[1].kind == '*';
}

std::string line_of(const found_key& key, json::value content) {
    std::string store;
    type_id type = key.type == "string" ? type_id{type_kind::lww_register}
                   : key.type == "set"  ? type_id{type_kind::add_wins_set, element_kind::text}
                   : key.type == "hash" ? type_id{type_kind::map}
                                        : type_id{type_kind::sorted_set};
    json::object out{
        {"weft", 1}, {"key", escaped_name(key.name, store)}, {"type", to_string(type)}};
    if (key.expires_at_ms != 0) out["expires_at_ms"] = key.expires_at_ms;
    out[key.type == "string" || key.type == "set" ? "value" : "fields"] = std::move(content);
    return to_text(out);
}

// One answer of HSCAN, SSCAN or ZSCAN, in lines that a node takes.
result<void> hand_over_page(const found_key& key, const std::vector<redis_answer>& parts,
                            const redis_record_sink& to) {
    constexpr std::size_t line_bytes =
        100'000; // before the last element, and before JSON escapes them
    bool is_set = key.type == "set";
    bool is_hash = key.type == "hash";
    std::size_t name_bytes_max = is_set
                                     ? limits::value_bytes_max
                                     : limits::field_bytes_max - (is_hash ? 0 : member_mark.size());
    json::array some;
    std::size_t size = 0;
    for (std::size_t at = 0; at + (is_set ? 0 : 1) < parts.size(); at += is_set ? 1 : 2) {
        std::string store;
        std::string_view name =
            is_hash ? escaped_name(parts[at].text, store) : escaped(parts[at].text, store);
        std::string_view text = is_set ? std::string_view() : parts[at + 1].text;
        if (name.size() > name_bytes_max || text.size() > limits::value_bytes_max) {
            bool is_name = name.size() > name_bytes_max;
            to.leave_out(key.name,
                         "only its elements that fit are imported. One has " +
                             std::to_string(is_name ? name.size() : text.size()) +
                             " bytes, and weft takes up to " +
                             std::to_string(is_name ? name_bytes_max : limits::value_bytes_max));
            continue;
        }
        if (is_set) {
            some.emplace_back(name);
        } else {
            some.push_back(json::object{
                {"field", name},
                {"value", json_of(is_hash ? value_for(text) : value(real_in(text).value_or(0)))}});
        }
        size += name.size() + text.size();
        if (size < line_bytes) continue;
        if (auto taken = to.take(key.name, line_of(key, std::exchange(some, {}))); !taken)
            return taken;
        size = 0;
    }
    return some.empty() ? result<void>() : to.take(key.name, line_of(key, std::move(some)));
}

// `answer` is that of `reading` from the beginning.
result<void> hand_over(redis_link& from, const found_key& key, redis_answer answer,
                       const redis_record_sink& to) {
    if (answer.kind == '_') return {}; // it has gone meanwhile
    if (key.type == "string" && answer.kind == '$')
        return to.take(key.name, line_of(key, json_of(value_for(answer.text))));
    while (is_page(answer)) {
        if (auto taken = hand_over_page(key, answer.parts[1].parts, to); !taken) return taken;
        if (answer.parts[0].text == "0") return {};
        auto more = from.ask_all({reading(key, answer.parts[0].text)});
        if (!more) return fail(more.error());
        answer = std::move(more->front());
    }
    to.leave_out(key.name, "Redis says: " + answer.text);
    return {};
}

result<void> read_keys(redis_link& from, const std::vector<redis_answer>& names,
                       const redis_record_sink& to) {
    std::vector<redis_link::command> questions;
    for (const redis_answer& name : names) {
        for (const char* what : {"TYPE", "PTTL", "STRLEN"}) questions.push_back({what, name.text});
    }
    auto key_infos = from.ask_all(questions);
    if (!key_infos) return fail(key_infos.error());
    auto now = std::chrono::system_clock::now().time_since_epoch() / std::chrono::milliseconds(1);
    std::vector<found_key> keys;
    questions.clear();
    for (std::size_t at = 0; at < names.size(); ++at) {
        const redis_answer& type = (*key_infos)[3 * at];
        std::int64_t left_ms = std::min((*key_infos)[3 * at + 1].number, INT64_MAX - 1 - now);
        std::int64_t size = (*key_infos)[3 * at + 2].number;
        if (type.text == "none" || left_ms == -2) continue; // it has gone meanwhile
        if (type.is_error() || (*key_infos)[3 * at + 1].is_error()) {
            to.leave_out(names[at].text,
                         "Redis says: " + (type.is_error() ? type : (*key_infos)[3 * at + 1]).text);
        } else if (type.text != "string" && type.text != "hash" && type.text != "set" &&
                   type.text != "zset") {
            to.leave_out(names[at].text,
                         "it is a " + type.text + ", and weft has no commands for that type");
        } else if (size > std::int64_t{limits::value_bytes_max}) {
            to.leave_out(names[at].text, "it has " + std::to_string(size) +
                                             " bytes, and weft keeps values of up to " +
                                             std::to_string(limits::value_bytes_max));
        } else {
            keys.push_back({names[at].text, type.text, left_ms < 0 ? 0 : now + left_ms});
            questions.push_back(reading(keys.back(), "0"));
        }
    }
    auto contents = from.ask_all(questions);
    if (!contents) return fail(contents.error());
    for (std::size_t at = 0; at < keys.size(); ++at) {
        if (auto done = hand_over(from, keys[at], std::move((*contents)[at]), to); !done)
            return done;
    }
    return {};
}

} // namespace

result<std::map<int, std::uint64_t>> redis_databases_of(redis_link& from) {
    std::map<int, std::uint64_t> out;
    if (auto only = from.database()) {
        auto size = from.ask({"SELECT", std::to_string(*only)}).and_then([&](const auto&) {
            return from.ask({"DBSIZE"});
        });
        if (!size) return fail(size.error());
        out[*only] = static_cast<std::uint64_t>(size->number);
        return out;
    }
    auto info = from.ask({"INFO", "keyspace"});
    if (!info) return fail(info.error());
    std::istringstream lines(info->text);
    // db0:keys=3,expires=0,avg_ttl=0
    for (std::string line; std::getline(lines, line);) {
        std::size_t keys = line.find(":keys=");
        if (!line.starts_with("db") || keys == std::string::npos) continue;
        auto number = integer_in(line.substr(2, keys - 2));
        auto count = integer_in(line.substr(keys + 6, line.find(',') - keys - 6));
        if (number && count) out[static_cast<int>(*number)] = static_cast<std::uint64_t>(*count);
    }
    return out;
}

result<std::vector<std::string>> other_shards_of(redis_link& from) {
    std::vector<std::string> out;
    auto info = from.ask({"INFO", "server"});
    if (!info) return out; // this user may only read keys
    if (info->text.find("_mode:sentinel") != std::string::npos) {
        return fail(errc::invalid_argument,
                    "that is a Sentinel, which has no keys: name the master "
                    "that 'SENTINEL masters' shows");
    }
    if (info->text.find("_mode:cluster") == std::string::npos) return out;
    auto nodes = from.ask({"CLUSTER", "NODES"});
    if (!nodes) return fail(nodes.error());
    std::istringstream lines(nodes->text);
    // id 127.0.0.1:6379@16379 myself,master - 0 0 1 connected 0-5460
    for (std::string line; std::getline(lines, line);) {
        std::string id;
        std::string address;
        std::string flags;
        std::istringstream(line) >> id >> address >> flags;
        if (flags.find("master") != std::string::npos && flags.find("myself") == std::string::npos)
            out.push_back(address.substr(0, address.find('@')));
    }
    return out;
}

result<void> read_redis_database(redis_link& from, int database, const redis_record_sink& to) {
    if (auto chosen = from.ask({"SELECT", std::to_string(database)}); !chosen)
        return fail(chosen.error());
    for (std::string cursor = "0";;) {
        auto page = from.ask({"SCAN", cursor, "COUNT", keys_at_once});
        if (!page) return fail(page.error());
        if (!is_page(*page))
            return fail(errc::bad_message, from.place() + " does not answer SCAN as Redis does");
        if (auto done = read_keys(from, page->parts[1].parts, to); !done) return done;
        cursor = page->parts[0].text;
        if (cursor == "0") return {};
    }
}

} // namespace weft
