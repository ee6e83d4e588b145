#include "server/http/routes.hpp"

#include "base/known_names.hpp"
#include "base/reserved_key.hpp"

#include <algorithm>
#include <ranges>

namespace weft {
namespace {

using namespace std::string_view_literals;
using about = route::about;
using as = access_role;

const std::vector<route>& routes() {
    static const auto& all = *new std::vector<route>{
        {"GET", "status", 2, as::read, about::cluster, {"area"}},
        {"GET",
         "keys",
         2,
         as::read,
         about::keys,
         {"prefix", "after", "limit", "count", "bounded", "area"}},
        {"GET",
         "objects",
         2,
         as::read,
         about::keys,
         {"prefix", "after", "limit", "as", "written", "area"}},
        {"GET",
         "objects",
         3,
         as::read,
         about::key,
         {"type", "siblings", "items", "parts", "anchors", "behind", "indexes", "field", "area"}},
        {"GET", "export", 2, as::read, about::keys, {"prefix", "area"}},
        {"DELETE",
         "objects",
         2,
         as::write,
         about::records,
         {"prefix", "after", "limit", "ack", "timeout_ms", "area"}},
        {"DELETE", "objects", 3, as::write, about::key, {"type", "ack", "timeout_ms", "area"}},
        {"POST", "ops", 2, as::write, about::operations, {"ack", "timeout_ms", "area"}, true},
        {"POST",
         "import",
         2,
         as::write,
         about::records,
         {"prefix", "key", "line", "arrays", "types", "numbers", "comma_numbers", "repeated",
          "encoding", "type", "expire_ms", "ack", "timeout_ms", "area"},
         true},
        {"GET",
         "attachments",
         2,
         as::read,
         about::cluster,
         {"areas", "after", "limit", "sha256", "info", "kept", "wait_ms", "name", "area"}},
        {"GET",
         "attachments",
         3,
         as::read,
         about::key,
         {"field", "sha256", "info", "kept", "wait_ms", "name", "area"}},
        {"PUT",
         "attachments",
         3,
         as::write,
         about::key,
         {"field", "type", "document", "reference", "kept", "ack", "timeout_ms", "area"}},
        {"POST", "collect", 2, as::operate, about::cluster, {"unused_ms", "dry_run", "area"}},
        {"POST", "link", 4, as::operate},
        {"GET", "link", 3, as::read, about::cluster, {"until", "wait_ms", "area"}},
        {"GET", "pending", 2, as::read, about::cluster, {"wait_ms"}},
        {"GET", "pending", 3, as::read, about::cluster, {"prefix", "after", "limit", "area"}},
        {"POST", "redial", 2, as::operate},
        {"GET",
         "watch",
         2,
         as::read,
         about::keys,
         {"prefix", "from", "conflicts", "presence", "waiting", "pending", "sql", "parameters",
          "tree", "label", "alive", "area"}},
        {"GET",
         "tree",
         2,
         as::read,
         about::records,
         {"prefix", "part", "below", "levels", "label", "after", "limit", "area"}},
        {"DELETE", "tree", 2, as::write, about::records, {"prefix", "ack", "timeout_ms", "area"}},
        {"DELETE", "tree", 3, as::write, about::records, {"prefix", "ack", "timeout_ms", "area"}},
        {"POST", "sql", 2, as::read, about::operations, {"area"}, true},
        {"GET", "yjs", 3, as::read, about::key, {"as", "root", "skip_hidden", "area"}},
        {"GET", "tables", 2, as::read, about::keys, {"prefix", "area"}},
        {"GET", "indexes", 2, as::read, about::cluster, {"area"}},
        {"POST", "indexes", 2, as::operate, about::cluster, {"prefix", "field", "area"}},
        {"DELETE", "indexes", 2, as::operate, about::cluster, {"prefix", "field", "area"}},
        {"GET", "presence", 2, as::read, about::cluster, {"area"}},
        {"DELETE", "presence", 2, as::write, about::cluster, {"area"}},
        {"POST", "presence", 3, as::write, about::cluster, {"area"}, true},
        {"DELETE", "presence", 3, as::write, about::cluster, {"area"}},
        {"GET", "messages", 2, as::read, about::cluster, {"topic", "alive", "area"}},
        {"POST", "messages", 2, as::write, about::cluster, {"area"}, true},
        {"POST", "snapshot", 2, as::operate, about::cluster, {"area"}},
        {"POST", "compact", 2, as::operate, about::cluster, {"area"}},
        {"POST", "backup", 2, as::operate, about::cluster, {"area"}, true},
        {"POST", "revert", 2, as::operate, about::cluster, {"area"}, true},
        {"DELETE", "revert", 2, as::operate, about::cluster, {"area"}},
        {"GET", "rules", 2, as::read},
        {"POST", "rules", 2, as::operate, about::cluster, {"dry_run"}, true},
        {"GET", "conflicts", 2, as::read, about::keys, {"prefix", "all", "after", "limit", "area"}},
        {"GET", "conflicts", 3, as::read, about::key, {"after", "limit", "area"}},
        {"POST", "conflicts", 3, as::write, about::key, {"ack", "timeout_ms", "area"}, true},
        {"GET",
         "audit",
         2,
         as::read,
         about::keys,
         {"since", "until", "key", "prefix", "strategy", "replica", "from", "limit", "area"}},
        {"POST", "verify", 2, as::operate, about::cluster, {"peer", "area", "linked", "skip"}},
        {"POST", "claim", 2, as::operate, about::cluster, {"area"}, true},
        {"POST",
         "reset",
         2,
         as::operate,
         about::cluster,
         {"from", "dry_run", "accept_loss", "accept_own_loss", "write_again", "area"}},
        {"GET", "void", 2, as::operate, about::cluster, {"skip", "limit", "area"}},
        {"POST", "void", 3, as::operate, about::cluster, {"area"}},
        {"DELETE", "void", 3, as::operate, about::cluster, {"area"}},
        {"GET", "areas", 2, as::read, about::cluster, {"prefix", "after", "limit"}},
        {"GET", "areas", 3, as::read, about::cluster, {"wait_ms"}},
        {"DELETE", "areas", 3, as::operate, about::cluster, {"ack", "timeout_ms"}},
        {"POST", "hold", 3, as::operate, about::cluster, {"wait_ms"}},
        {"POST", "release", 3, as::operate, about::cluster, {"timeout_ms", "accept_loss"}},
        {"POST",
         "move",
         2,
         as::operate,
         about::cluster,
         {"prefix", "key", "force", "if_synced", "to", "strip_prefix", "dry_run", "after", "limit",
          "ack", "timeout_ms", "area"}},
        {"GET", "members", 2, as::read},
        {"POST", "members", 3, as::operate, about::cluster, {}, true},
        {"DELETE", "members", 3, as::operate},
        {"POST", "topology", 2, as::operate, about::cluster, {}, true},
        {"GET", "primary", 2, as::read},
        {"POST", "primary", 2, as::operate, about::cluster, {}, true},
        {"DELETE", "primary", 2, as::operate},
        {"GET", "primary", 3, as::operate, about::cluster, {"job", "run", "fenced"}},
        {"POST", "primary", 3, as::operate, about::cluster, {}, true},
        {"GET", "health", 2, as::read},
        {"GET", "rights", 2, as::read, about::operations, {"area"}},
        {"GET", "dr", 2, as::read},
        {"POST", "dr", 2, as::operate, about::cluster, {}, true},
        {"POST", "fail-over", 2, as::operate, about::cluster, {}, true},
        {"GET", "bundle", 2, as::operate, about::cluster, {"since", "area"}},
        {"POST", "apply", 2, as::operate, about::cluster, {"area"}, true},
        {"GET", "tokens", 2, as::operate},
        {"POST", "tokens", 2, as::operate, about::cluster, {}, true},
        {"DELETE", "tokens", 3, as::operate},
        {"GET", "devices", 2, as::operate, about::cluster, {"prefix", "after", "limit"}},
        {"POST", "devices", 2, as::operate, about::cluster, {"ack", "timeout_ms"}, true},
        {"GET", "devices", 3, as::operate},
        {"POST", "devices", 3, as::operate, about::cluster, {"ack", "timeout_ms"}, true},
        {"DELETE", "devices", 3, as::operate, about::cluster, {"ack", "timeout_ms"}},
        {"POST", "resume", 3, as::operate, about::cluster, {"ack", "timeout_ms"}, true},
        {"POST", "reload", 2, as::operate},
        {"POST", "stop", 2, as::operate, about::cluster, {"after_s", "when_idle"}},
    };
    return all;
}

bool leads_to(const http_request& request, const route& r) {
    const auto& path = request.path;
    return path.size() == r.parts && path[0] == "v1" && path[1] == r.name;
}

// Nothing, or an object without fields.
bool is_empty_body(std::string_view body) {
    auto signs = body | std::views::filter([](char one) { return !" \t\r\n"sv.contains(one); });
    return signs.empty() || std::ranges::equal(signs, "{}"sv);
}

} // namespace

const route* route_of(const http_request& request) {
    auto found = std::find_if(routes().begin(), routes().end(), [&](const route& r) {
        return r.method == request.method && leads_to(request, r);
    });
    return found == routes().end() ? nullptr : &*found;
}

bool is_path(const http_request& request) {
    return std::any_of(routes().begin(), routes().end(),
                       [&](const route& r) { return leads_to(request, r); });
}

result<void> check_request(const http_request& request, const route& to) {
    std::string where = request.method + " /v1/" + std::string(to.name);
    for (const auto& [name, unused] : request.query) {
        if (std::find(to.parameters.begin(), to.parameters.end(), name) != to.parameters.end())
            continue;
        return fail(errc::invalid_argument,
                    where + ": " + unknown_name("parameter", name, to.parameters));
    }
    if (to.takes_body && request.body.starts_with("\x1f\x8b")) {
        return fail(
            errc::invalid_argument,
            where + ": the body is compressed; the header 'Content-Encoding: gzip' has to say so");
    }
    if (to.takes_body || is_empty_body(request.body)) return {};
    std::string instead;
    for (std::string_view name : to.parameters)
        instead += (instead.empty() ? "; it has parameters: " : ", ") + std::string(name);
    return fail(errc::invalid_argument, where + " takes no body" + instead);
}

result<void> permit_key(const grant& by, std::string_view key) {
    // The access tokens of the cluster are among the reserved keys.
    if (is_reserved(key) && !by.sees_all())
        return fail(
            errc::forbidden,
            "keys with this prefix are weft's own, and this access token does not cover them");
    if (key.starts_with(by.prefix)) return {};
    return fail(errc::forbidden, "this access token is for keys that begin with '" + by.prefix +
                                     "', and '" + std::string(key) + "' does not");
}

// A write reads first, and its refusal would reveal what is there. So the key must be permitted for reading.
result<void> permit_write(const grant& by, std::string_view key) {
    auto may = permit_key(by, key);
    if (!may || !is_reserved(key)) return may;
    return fail(errc::invalid_argument, "keys with this prefix are weft's own: choose another key");
}

result<http_request> permitted(http_request request, const route& to) {
    const grant& by = request.by;
    if (by.role < to.needs) {
        return fail(errc::forbidden,
                    "this access token may " + std::string(to_string(by.role)) + ", and " +
                        request.method + " /v1/" + std::string(to.name) + " needs one that may " +
                        std::string(to_string(to.needs)) + ": 'weft token create' makes it");
    }
    if (by.sees_all()) return request;
    switch (to.what) {
        case about::operations: return request;
        case about::cluster:
            if (by.prefix.empty()) return request;
            return fail(errc::forbidden,
                        "this access token is for objects whose keys begin with '" + by.prefix +
                            "', and for nothing else");
        case about::key:
            if (auto may = permit_key(by, request.path[2]); !may) return fail(may.error());
            return request;
        case about::records:
            if (auto may = permit_key(by, request.parameter("prefix")); !may)
                return fail(may.error());
            return request;
        case about::keys: break;
    }
    if (auto key = request.find_parameter("key"); key && !key->empty()) { // of the audit trail
        if (auto may = permit_key(by, *key); !may) return fail(may.error());
        return request;
    }
    std::string wanted(request.parameter("prefix"));
    if (by.prefix.empty() || !by.prefix.starts_with(wanted)) {
        if (auto may = permit_key(by, wanted); !may) return fail(may.error());
        return request;
    }
    request.query["prefix"] = by.prefix; // the part of the wanted keys that the token may see
    return request;
}

bool api::reads_long(const http_request& request) {
    if (request.path.size() == 3)
        return request.path[1] == "yjs" || request.path[1] == "pending" ||
               (request.path[1] == "areas" && request.method == "DELETE");
    if (request.path.size() != 2) return false;
    const std::string& name = request.path[1];
    return name == "sql" || name == "collect" || name == "move" || name == "tables" ||
           (name == "tree" && request.method == "GET") ||
           (name == "rules" && request.query.contains("dry_run")) ||
           (name == "keys" && request.query.contains("count"));
}

bool api::asks_members(const http_request& request) {
    return request.method == "GET" && request.path.size() == 2 &&
           (request.path[1] == "dr" || request.path[1] == "bundle");
}

bool api::writes_long(const http_request& request) {
    if (request.body.size() > limits::http_large_body_bytes) return true;
    if (request.path.size() > 1 && request.path[1] == "tree") return true;
    if (request.path.size() != 2) return false;
    const std::string& name = request.path[1];
    return name == "import" || name == "apply";
}

} // namespace weft
