// The commands of Redis about one client: who it is, its database, and its transaction.
#include "server/access_token_text.hpp"
#include "server/redis/call.hpp"
#include "server/redis/hub.hpp"

#include <algorithm>

namespace weft {
namespace {

constexpr std::size_t client_name_bytes_max = 1'024;

void ping(redis_call& c) {
    if (c.size() > 2) c.refuse_count();
    c.hub.check_failure();
    if (c.client.subscriptions() > 0 && !c.out.is_resp3) {
        c.out.array(2);
        c.out.bulk("pong");
        return c.out.bulk(c.size() == 2 ? c.args[1] : "");
    }
    c.size() == 2 ? c.out.bulk(c.args[1]) : c.out.status("PONG");
}

// The password is an access token. The user name is ignored.
void log_in(redis_call& c, std::string_view password) {
    if (c.hub.in_transaction) refuse("weft runs AUTH only outside of MULTI");
    // A Redis without a password accepts any password for its default user; so does this.
    if (!c.client.needs_access_token && hash_of_access_token(password).empty()) return;
    const auto admitted = c.hub.admit(c.client, hash_of_access_token(password));
    if (!admitted && admitted.error().code == errc::forbidden)
        throw redis_error{"WRONGPASS " + admitted.error().detail};
    if (!admitted) {
        throw redis_error{
            "WRONGPASS invalid username-password pair or user is disabled." +
            (hash_of_access_token(password).empty() ? " " + std::string(how_to_log_in) : "")};
    }
    if (!c.client.prefix.empty()) c.hub.channels.unsubscribe_all(c.client);
}

void auth(redis_call& c) {
    if (c.size() > 3) refuse_syntax();
    if (c.size() == 2 && !c.client.needs_access_token && hash_of_access_token(c.args[1]).empty()) {
        refuse("AUTH <password> called without any password configured for the default user. Are "
               "you sure your configuration is correct?");
    }
    log_in(c, c.args.back());
    c.out.ok();
}

std::string_view printable_argument(std::string_view arg, const std::string& what) {
    if (arg.size() > client_name_bytes_max ||
        std::ranges::any_of(arg, [](char one) { return one < '!' || one > '~'; }))
        refuse(what + " cannot contain spaces, newlines or special characters.");
    return arg;
}

void hello(redis_call& c) {
    std::int64_t version = c.out.is_resp3 ? 3 : 2;
    if (c.size() > 1)
        version = c.integer(1, INT64_MIN, "Protocol version is not an integer or out of range");
    if (version != 2 && version != 3) throw redis_error{"NOPROTO unsupported protocol version"};
    std::optional<std::string_view> password;
    std::string_view name = c.client.name;
    for (std::size_t at = 2; at < c.size(); ++at) {
        if (c.is(at, "auth") && at + 2 < c.size()) {
            password = c.args[at += 2];
        } else if (c.is(at, "setname") && at + 1 < c.size()) {
            name = printable_argument(c.args[++at], "Client names");
        } else {
            refuse("Syntax error in HELLO option '" + std::string(c.args[at].substr(0, 128)) + "'");
        }
    }
    if (password) log_in(c, *password);
    if (!c.client.is_admitted()) {
        throw redis_error{
            "NOAUTH HELLO must be called with the client already authenticated, otherwise the "
            "HELLO AUTH <user> <pass> option can be used to authenticate the client and "
            "select the RESP protocol version at the same time. " +
            std::string(how_to_log_in)};
    }
    c.client.name = std::string(name);
    c.out.is_resp3 = version == 3;
    c.out.map(7);
    for (std::string_view arg : {"server", "redis", "version", redis_version, "proto"})
        c.out.bulk(arg);
    c.out.integer(version);
    c.out.bulk("id");
    c.out.count(c.client.id);
    for (std::string_view arg : {"mode", "standalone", "role", "master", "modules"})
        c.out.bulk(arg);
    c.out.array(0);
}

std::string line_about(const redis_client& one) {
    auto age = std::chrono::duration_cast<std::chrono::seconds>(std::chrono::steady_clock::now() -
                                                                one.since);
    return "id=" + std::to_string(one.id) + " addr=" + one.address + " name=" + one.name +
           " age=" + std::to_string(age.count()) + " db=" + std::to_string(one.database) +
           " sub=" + std::to_string(one.channels.size()) +
           " psub=" + std::to_string(one.patterns.size()) +
           " multi=" + (one.queued ? std::to_string(one.queued->commands.size()) : "-1") +
           " omem=" + std::to_string(one.out.bytes.size()) +
           " idle=0 flags=N qbuf=0 qbuf-free=0 argv-mem=0 obl=0 oll=0 tot-mem=0" // libraries ask for these

           " resp=" +
           (one.out.is_resp3 ? "3" : "2") + " lib-name=" + one.library +
           " lib-ver=" + one.library_version + "\n";
}

void about_client(redis_call& c) {
    redis_client& own = c.client;
    if (c.is_subcommand("id", 0, 0)) return c.out.count(own.id);
    if (c.is_subcommand("getname", 0, 0))
        return own.name.empty() ? c.out.null() : c.out.bulk(own.name);
    if (c.is_subcommand("info", 0, 0)) return c.out.text(line_about(own));
    if (c.is(1, "list")) {
        bool by_type = c.size() == 4 && c.is(2, "type");
        if (c.size() > 2 && !by_type && (c.size() < 4 || !c.is(2, "id"))) refuse_syntax();
        std::string lines;
        for (const auto& [id, one] : c.hub.clients) {
            bool is_asked_for =
                by_type ? c.is(3, one->subscriptions() > 0 ? "pubsub" : "normal")
                        : c.size() == 2 ||
                              std::ranges::count(c.args.subspan(3), std::to_string(id)) > 0;
            if (is_asked_for && (own.prefix.empty() || one == &own)) lines += line_about(*one);
        }
        return c.out.text(lines);
    }
    if (c.is_subcommand("setname", 1, 1)) {
        own.name = printable_argument(c.args[2], "Client names");
    } else if (c.is_subcommand("setinfo", 2, 2)) {
        std::string what(c.args[2].substr(0, 128));
        if (!c.is(2, "lib-name") && !c.is(2, "lib-ver"))
            refuse("Unrecognized option '" + what + "'");
        (c.is(2, "lib-name") ? own.library : own.library_version) =
            printable_argument(c.args[3], what);
    } else {
        c.refuse_subcommand();
    }
    c.out.ok();
}

void select_database(redis_call& c) {
    c.client.database = c.database(1);
    c.out.ok();
}

void quit(redis_call& c) {
    c.client.leaves = true;
    c.out.ok();
}

void reset_client(redis_call& c) {
    redis_client& own = c.client;
    c.hub.channels.unsubscribe_all(own);
    own.queued.reset();
    own.watched.clear();
    own.database = 0;
    own.name.clear();
    own.token_hash.clear();
    own.role = access_role::operate;
    own.prefix.clear();
    c.out.is_resp3 = false;
    c.out.status("RESET");
}

// ---- transactions; redis_session does EXEC

void multi(redis_call& c) {
    if (c.client.queued) refuse("MULTI calls can not be nested");
    c.client.queued = redis_client::queue();
    c.out.ok();
}

void unwatch(redis_call& c) {
    c.client.watched.clear();
    c.out.ok();
}

void discard(redis_call& c) {
    if (!c.client.queued) refuse("DISCARD without MULTI");
    c.client.queued.reset();
    unwatch(c);
}

// WATCH changes the client's state, so it must not move to another thread.
void watch_keys(redis_call& c) {
    if (c.client.queued) refuse("WATCH inside MULTI is not allowed");
    if (c.client.watched.size() + c.size() - 1 > redis_bounds::subscriptions_max)
        refuse("a client watches at most " + std::to_string(redis_bounds::subscriptions_max) +
               " keys");
    c.may_move_aside = false;
    for (std::string_view key : c.keys(1, c.size()))
        c.client.watched.try_emplace({c.client.database, std::string(key)}, c.db(), key);
    c.out.ok();
}

using enum redis_command::flag;
constexpr std::array connection_table = std::to_array<redis_command>({
    {"ping", -1, while_subscribed, ping, 0, 0, 0},
    {"echo", 2, 0, [](redis_call& c) { c.out.bulk(c.args[1]); }, 0, 0, 0},
    {"auth", -2, before_auth, auth, 0, 0, 0},
    {"hello", -1, before_auth, hello, 0, 0, 0},
    {"client", -2, 0, about_client, 0, 0, 0},
    {"select", 2, 0, select_database, 0, 0, 0},
    {"quit", -1, before_auth | while_subscribed | at_once, quit, 0, 0, 0},
    {"reset", 1, before_auth | while_subscribed | at_once, reset_client, 0, 0, 0},
    {"multi", 1, at_once, multi, 0, 0, 0},
    {"exec", 1, at_once | of_session, nullptr, 0, 0, 0},
    {"discard", 1, at_once, discard, 0, 0, 0},
    {"watch", -2, reads | at_once, watch_keys, 1, -1},
    {"unwatch", 1, 0, unwatch, 0, 0, 0},
    // Behind MULTI the change is not committed yet, so WAIT answers 0.
    {"wait", 3, of_session, [](redis_call& c) { c.out.integer(0); }, 0, 0, 0},
});

} // namespace

std::span<const redis_command> connection_commands() { return connection_table; }

} // namespace weft
