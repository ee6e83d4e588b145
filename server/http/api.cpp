#include "server/http/api.hpp"

#include "base/limits.hpp"
#include "base/plain_text.hpp"
#include "base/reserved_key.hpp"
#include "json/places.hpp"
#include "json/text.hpp"
#include "json/values.hpp"
#include "replica/api/caller_acknowledges.hpp"
#include "replica/api/compact.hpp"
#include "replica/api/replica_probe.hpp"
#include "replica/api/verification.hpp"
#include "replica/state/shown_objects.hpp"
#include "replica/types/engine_options.hpp"
#include "server/http/conflict_json.hpp"
#include "server/http/device_json.hpp"
#include "server/http/export_api.hpp"
#include "server/http/object_pages.hpp"
#include "server/http/pending_api.hpp"
#include "server/http/presence_api.hpp"
#include "server/http/reset_api.hpp"
#include "server/http/routes.hpp"
#include "server/http/sql_api.hpp"
#include "server/http/status_json.hpp"
#include "server/http/text_reading.hpp"
#include "server/http/tree_api.hpp"
#include "server/listen_places.hpp"

#include <algorithm>
#include <cctype>
#include <chrono>
#include <ranges>
#include <thread>

namespace weft {
namespace json = boost::json;
namespace {

unsigned http_status(errc code) {
    switch (code) {
        case errc::invalid_argument:
        case errc::over_limit: return 400;
        case errc::unauthenticated: return 401;
        case errc::forbidden: return 403;
        case errc::not_found: return 404;
        case errc::wrong_type:
        case errc::incompatible:
        case errc::outdated:
        case errc::bound_exceeded: return 409;
        case errc::not_held: return 421;
        case errc::not_here_yet:
        case errc::unreachable:
        case errc::closed: return 503;
        case errc::timed_out: return 504;
        case errc::disk_full:
        case errc::over_budget: return 507;
        default: return 500;
    }
}

result<std::optional<type_id>> asked_type(const http_request& request) {
    std::string_view name = request.parameter("type");
    if (name.empty()) return std::optional<type_id>();
    if (auto type = parse_type(name)) return type;
    return fail(errc::invalid_argument, "no type '" + std::string(name) + "'; see docs/types.md");
}

// Registers at and below a place, and the fields on the way there.
using visit_register =
    std::function<void(std::vector<std::string_view>&, type_id, const register_store<value>&)>;
void walk_registers(const object& there, type_id type, std::vector<std::string_view>& fields,
                    const visit_register& visit) {
    if (const auto* writes = there.writes()) {
        visit(fields, type, *writes);
    } else if (const auto* map = std::get_if<map_store>(&there.data())) {
        for (const auto& child : map->children()) {
            fields.push_back(child.key.name());
            walk_registers(child.value, child.key.type(), fields, visit);
            fields.pop_back();
        }
    }
}

// The siblings of a register. For a map: the siblings of each register in it that holds more than one write.
// Nothing if they do not fit into an answer.
std::optional<json::array> siblings_of(const object& there, type_id type,
                                       const conflict_index& conflicts) {
    constexpr std::size_t around = 150; // dot, names, stamp
    std::size_t left = limits::http_answer_bytes_max;
    bool fits = true;
    bool is_map = type.kind == type_kind::map;
    json::array out;
    std::vector<std::string_view> fields;
    auto visit = [&](const std::vector<std::string_view>& at, type_id of,
                     const register_store<value>& writes) {
        if (!fits || (is_map && writes.size() < 2)) return;
        json::array all;
        for (const sibling& s : conflicts.siblings(writes)) {
            std::size_t bytes = around + (s.content ? text_bytes(*s.content) : 0);
            fits = fits && bytes <= left;
            if (!fits) return;
            left -= bytes;
            all.push_back(json_of(s));
        }
        if (!is_map) {
            out = std::move(all);
            return;
        }
        json::array path;
        for (std::string_view field : at) path.push_back(json::string(field));
        out.push_back(json::object{
            {"field", std::move(path)}, {"type", to_string(of)}, {"siblings", std::move(all)}});
    };
    walk_registers(there, type, fields, visit);
    if (!fits) return std::nullopt;
    return out;
}

} // namespace

http_response ok(const json::value& content) { return {200, to_text(content) + '\n'}; }

http_response refusal(unsigned status, const error& why) {
    return {status, to_text(json_of(why)) + '\n'};
}

http_response refusal(const error& why) { return refusal(http_status(why.code), why); }

std::optional<ack_level> parse_ack(std::string_view text) {
    if (text == "memory") return ack_level::memory();
    if (text == "disk") return ack_level::disk();
    if (text == "majority") return ack_level::majority();
    constexpr std::string_view counted = "replicated=";
    if (!text.starts_with(counted)) return std::nullopt;
    text.remove_prefix(counted.size());
    std::uint32_t members = 0;
    auto read = std::from_chars(text.data(), text.data() + text.size(), members);
    if (read.ptr != text.data() + text.size() || members == 0) return std::nullopt;
    return ack_level::replicated(members);
}

result<std::size_t> page_limit(const http_request& request, std::size_t most) {
    auto parameter = number(request, "limit", most);
    if (!parameter) return parameter;
    return std::clamp<std::size_t>(*parameter, 1, most);
}

result<std::int64_t> wait_parameter(const http_request& request, std::string_view name,
                                    std::int64_t absent_ms) {
    constexpr std::int64_t wait_ms_max = 1'000'000'000'000; // some clocks count in nanoseconds
    auto parameter = number(request, name, absent_ms);
    if (!parameter) return parameter;
    return std::min(*parameter, wait_ms_max);
}

result<bool> flag(const http_request& request, std::string_view name) {
    auto parameter = request.find_parameter(name);
    if (!parameter) return false;
    std::string text = lower_case(*parameter);
    if (text.empty() || text == "true" || text == "1" || text == "yes") return true;
    if (text == "false" || text == "0" || text == "no") return false;
    return fail(errc::invalid_argument, std::string(name) + " must be true or false, not '" +
                                            std::string(*parameter) + "'");
}

result<api::awaited> api::awaited_by(const http_request& request) const {
    awaited out{ack_level::disk()};
    if (auto text = request.find_parameter("ack")) {
        auto level = parse_ack(*text);
        if (!level) {
            return fail(errc::invalid_argument,
                        "ack must be memory, disk, replicated=K or majority, not '" +
                            std::string(*text) + "'");
        }
        out.level = *level;
    }
    // An impossible level is refused before the change is made.
    if (auto possible = area_of(request).check(out.level); !possible) return fail(possible.error());
    auto timeout = wait_parameter(request, "timeout_ms", out.timeout_ms);
    if (!timeout) return fail(timeout.error());
    out.timeout_ms = *timeout;
    return out;
}

void api::answer(const http_request& asked, const reply_function& reply) {
    const caller_acknowledges by_request;
    auto here = at_primary(asked);
    if (!here) return reply(redirect_to_primary(asked, here.error()));
    const route* to = route_of(*here);
    if (to == nullptr) {
        if (is_path(*here))
            return reply(refusal(
                405, {errc::invalid_argument, here->method + " is not allowed for this path"}));
        return reply(refusal(
            404,
            {errc::not_found,
             "no such path; there are /v1/status, keys, objects, objects/KEY, ops, "
             "watch, tree, tree/KEY, yjs/KEY, sql, tables, indexes, import, export, "
             "snapshot, compact, backup, "
             "revert, verify, "
             "claim, reset, void, pending, pending/keys, conflicts, "
             "conflicts/KEY, rules, audit, areas, areas/NAME, hold/NAME, release/NAME, move, "
             "members, members/NAME, topology, primary, health, rights, dr, fail-over, tokens, "
             "devices, devices/NAME, resume/devices, resume/tokens, attachments, "
             "attachments/KEY, collect, "
             "presence, presence/NAME, messages, bundle, apply, reload, stop and "
             "link/PEER/pause or resume"}));
    }
    if (auto good = check_request(*here, *to); !good) return reply(refusal(good.error()));
    auto allowed = permitted(std::move(*here), *to);
    if (!allowed) return reply(refusal(allowed.error()));
    if (auto runs = replica_probe(node_).check_failure();
        !runs && to->name != "health" && to->name != "stop")
        return reply(refusal(runs.error()));
    // A list of keys would look complete while the state of the area is missing.
    bool lists = to->what == route::about::keys ||
                 (to->what == route::about::records && to->method == "DELETE");
    if (auto entered = enter_area(*allowed, lists); !entered)
        return reply(refusal(entered.error()));
    if (!allowed->area) return dispatch(*allowed, reply);
    // The area stays in memory until the request is answered.
    dispatch(*allowed,
             [kept = allowed->area, reply](http_response made) { reply(std::move(made)); });
}

void api::dispatch(const http_request& request, const reply_function& reply) {
    const auto& path = request.path;
    if (path[1] == "status") return reply(status(request));
    if (path[1] == "areas" && path.size() == 2) return reply(areas(request));
    if (path[1] == "areas" && request.method == "DELETE") return remove_area(request, reply);
    if (path[1] == "areas") return area_at(request, reply);
    if (path[1] == "hold") return hold(request, reply);
    if (path[1] == "release") return release(request, reply);
    if (path[1] == "move") return move(request, reply);
    if (path[1] == "presence")
        return reply(answer_presence(area_of(request), request, presence_expiries_));
    if (path[1] == "messages") return reply(answer_publish(area_of(request), request));
    if (path[1] == "keys") return reply(keys(request));
    if (path[1] == "export") return reply(answer_export(area_of(request), request));
    if (path[1] == "sql")
        return reply(answer_sql(area_of(request), request, queries_.get_token(), sql_turns_));
    if (path[1] == "yjs") return reply(answer_yjs(area_of(request), request));
    if (path[1] == "tables") return reply(answer_tables(area_of(request), request));
    if (path[1] == "tree" && request.method == "GET")
        return reply(answer_tree(area_of(request), request));
    if (path[1] == "tree") return purge(request, reply);
    if (path[1] == "rules") return answer_rules(request, reply);
    if (path[1] == "indexes") return indexes(request, reply);
    if (path[1] == "pending") return answer_pending(area_of(request), request, reply);
    if (path[1] == "link" && path.size() == 3)
        return answer_peer_wait(area_of(request), request, reply);
    if (path[1] == "link") return reply(link(request));
    if (path[1] == "redial") {
        node_.network_changed();
        return reply(ok(json::object{{"asked", "redial"}}));
    }
    if (path[1] == "snapshot") return snapshot(request, reply);
    if (path[1] == "compact") return compact(request, reply);
    if (path[1] == "backup") return backup(request, reply);
    if (path[1] == "revert") return revert(request, reply);
    if (path[1] == "verify") return verify(request, reply);
    if (path[1] == "claim") return claim(request, reply);
    if (path[1] == "reset") return answer_reset(area_of(request), request, reply);
    if (path[1] == "void") return answer_void(area_of(request), request, reply);
    if (path[1] == "members" && path.size() == 2) return list_members(reply);
    if (path[1] == "members") return change_member(request, reply);
    if (path[1] == "topology") return set_topology(request, reply);
    if (path[1] == "health") return reply(health_now());
    if (path[1] == "rights") {
        bool writes = request.by.role >= access_role::write && !node_.read_only();
        if (const auto now = node_.status(); now && now->device)
            writes = writes && now->device->settings.grants.may_write(request.parameter("area"));
        return reply(ok(json::object{{"role", to_string(request.by.role)},
                                     {"prefix", request.by.prefix},
                                     {"writes", writes}}));
    }
    if (path[1] == "fail-over") return fail_over(request, reply);
    if (path[1] == "dr") {
        if (request.method == "GET") return reply(disaster_report(request.by));
        return run_runbook(request, reply);
    }
    if (path[1] == "tokens" || (path[1] == "resume" && path[2] == "tokens"))
        return tokens(request, reply);
    if (path[1] == "devices" || path[1] == "resume") return devices(request, reply);
    if (path[1] == "attachments" || path[1] == "collect") return attachments(request, reply);
    if (path[1] == "bundle") return bundle(request, reply);
    if (path[1] == "apply") return apply_bundle(request, reply);
    if (path[1] == "reload") {
        return reply(on_reload ? on_reload()
                               : refusal({errc::not_found, "this node reads no configuration"}));
    }
    if (path[1] == "stop") return stop(request, reply);
    if (path[1] == "primary") {
        if (path.size() == 3 && path[2] == "jobs") return run_named_job(request, reply);
        if (path.size() == 2 && request.method != "GET") return change_primary(request, reply);
        if (path.size() == 2) return reply(primary());
        return reply(refusal({errc::not_found, "there are /v1/primary and /v1/primary/jobs"}));
    }
    if (path[1] == "audit") return audit(request, reply);
    if (path[1] == "conflicts") {
        if (request.method == "POST") return resolve(request, reply);
        return reply(path.size() == 2 ? conflicts(request) : conflicts_at(request));
    }
    if (path[1] == "ops") return write(request, request.body, reply);
    if (path[1] == "import") return import_records(request, reply);
    if (path.size() == 2 && request.method == "DELETE") return delete_page(request, reply);
    if (path.size() == 2) return objects(request, reply);
    if (request.method == "GET") return reply(object_at(request));
    json::object removal{{"op", "delete"}, {"key", path[2]}};
    if (request.query.contains("type")) removal["type"] = request.parameter("type");
    write(request, to_text(json::array{removal}), reply);
}

http_response api::status(const http_request& request) const {
    auto now = area_of(request).status();
    if (!now) return refusal(now.error());
    json::object out = json_of(*now);
    auto listening = node_.listening();
    out["listen"] = json::array(listening.begin(), listening.end());
    auto missing = missing_places(listening, place_names::left_out);
    out["listen_missing"] = json::array(missing.begin(), missing.end());
    out["http_bytes"] = buffered_bytes->load();
    out["rpo"] = nullptr;
    if (auto age_ms = health_ != nullptr ? health_->rpo_ms() : std::nullopt)
        out["rpo"] = {
            {"age_ms", *age_ms}, {"target_s", dr_.rpo_s}, {"missed", *age_ms > dr_.rpo_s * 1'000}};
    if (!request.area) out["changes"] = history_->changes();
    return ok(out);
}

http_response api::keys(const http_request& request) const {
    auto most = page_limit(request, limits::http_keys_max);
    if (!most) return refusal(most.error());
    auto count_only = flag(request, "count");
    if (!count_only) return refusal(count_only.error());
    auto names_bounded = flag(request, "bounded");
    if (!names_bounded) return refusal(names_bounded.error());
    std::string_view prefix = request.parameter("prefix");
    std::string_view after = request.parameter("after");

    if (*count_only) {
        auto count = count_keys(area_of(request), prefix, after);
        return count ? ok(json::object{{"count", *count}}) : refusal(count.error());
    }
    json::array found;
    json::array bounded;
    std::size_t found_bytes = 0;
    bool more = false;
    if (auto whole = area_of(request).check_synced(); !whole) return refusal(whole.error());
    auto read = area_of(request).read([&](const state_view& state) {
        for_each_shown_key(state, prefix, after, [&](std::string_view key) {
            more = found.size() == *most || found_bytes >= limits::http_keys_bytes_max;
            if (more) return false;
            found_bytes += key.size();
            found.push_back(json::string(key));
            if (*names_bounded && holds_bounded_counter(state.objects, key))
                bounded.push_back(found.back());
            return true;
        });
    });
    if (!read) return refusal(read.error());
    json::value next = more ? found.back() : json::value();
    json::object out{{"keys", std::move(found)}, {"next", std::move(next)}};
    if (*names_bounded) out["bounded"] = std::move(bounded);
    return ok(out);
}

void api::indexes(const http_request& request, const reply_function& reply) {
    std::optional<commit> made;
    if (request.method != "GET") {
        auto changed = change_index(area_of(request), request);
        if (!changed) return reply(refusal(changed.error()));
        made = *changed;
    }
    auto now = area_of(request).status();
    if (!now) return reply(refusal(now.error()));
    http_response list = ok(json::object{{"indexes", json_of(now->indexes)}});
    if (!made) return reply(std::move(list));
    acknowledge(request, made, {ack_level::disk()}, std::move(list), reply);
}

// Counts some keys at a time, so that writers can run in between.
result<std::uint64_t> api::count_keys(const replica& area, std::string_view prefix,
                                      std::string_view after) {
    if (auto whole = area.check_synced(); !whole) return fail(whole.error());
    std::uint64_t count = 0;
    std::string last(after);
    for (bool more = true; more;) {
        std::size_t visited = 0;
        auto read = area.read([&](const state_view& state) {
            more = false;
            for_each_shown_key(state, prefix, last, [&](std::string_view key) {
                ++count;
                more = ++visited == limits::keys_counted_at_once;
                if (more) last = key;
                return !more;
            });
        });
        if (!read) return fail(read.error());
        // A thread that waits for the lock is asleep. The pause lets it get the lock first.
        if (more) std::this_thread::sleep_for(std::chrono::microseconds(50));
    }
    return count;
}

void api::objects(const http_request& request, const reply_function& reply) const {
    auto most = page_limit(request, limits::http_keys_max);
    if (!most) return reply(refusal(most.error()));
    std::string_view as = request.parameter("as");
    if (!as.empty() && as != "read" && as != "exported") {
        return reply(
            refusal({errc::invalid_argument, "the parameter 'as' must be read or exported, not '" +
                                                 std::string(as) + "'"}));
    }
    auto written = flag(request, "written");
    if (!written) return reply(refusal(written.error()));
    if (*written && as == "exported")
        return reply(refusal({errc::invalid_argument,
                              "the parameter 'written' cannot be combined with as=exported"}));
    constexpr std::size_t written_max = 1'000;
    object_page page;
    std::vector<std::vector<kept_write>> writes;
    auto read = area_of(request).read([&](const state_view& state) {
        page = list_objects(state, request.parameter("prefix"), request.parameter("after"),
                            *written ? std::min(*most, written_max) : *most,
                            as == "exported" ? listed_as::exported : listed_as::read);
        if (*written) writes = newest_writes(state.objects, page.objects);
    });
    if (!read) return reply(refusal(read.error()));
    json::object out{{"objects", std::move(page.objects)},
                     {"next", page.next ? json::value(*page.next) : json::value()}};
    if (!*written) return reply(ok(out));
    auto history = request.area ? std::make_shared<write_history>(*request.area) : history_;
    history->find(std::move(writes), [out = std::move(out), reply](const auto& found) mutable {
        for (std::size_t i = 0; i < found.size(); ++i)
            out["objects"].as_array()[i].as_object()["written"] = json_of(found[i]);
        reply(ok(out));
    });
}

http_response api::object_at(const http_request& request) const {
    auto asked = asked_type(request);
    if (!asked) return refusal(asked.error());
    const std::string& key = request.path[2];
    auto siblings = flag(request, "siblings");
    if (!siblings) return refusal(siblings.error());
    auto items = flag(request, "items");
    if (!items) return refusal(items.error());
    auto parts = flag(request, "parts");
    auto behind = request.find_parameter("behind") ? flag(request, "behind") : true;
    if (!parts || !behind) return refusal(parts ? behind.error() : parts.error());
    json::value below;
    if (auto field = request.find_parameter("field")) {
        auto parsed = parse_json(*field);
        below =
            parsed && parsed->is_array() ? std::move(*parsed) : json::value(json::string(*field));
    }
    auto to = find_below(area_of(request), key, below.is_null() ? nullptr : &below);
    if (!to) return refusal(to.error());
    if (const value* inner = to->inner_value(*asked))
        return ok(json::object{{"key", key},
                               {"type", "register"},
                               {"types", json::array{"register"}},
                               {"value", json_of(*inner)}});
    std::optional<json::object> out;
    std::optional<http_response> refused;
    auto read = to->at.inspect([&](const state_view& now, std::span<const std::string_view> path) {
        const keyspace& state = now.objects;
        if (to->is_value) {
            auto element = content_of_list(now, path).at(*to->position);
            if (element)
                out = json::object{{"key", key},
                                   {"type", to_string(element->kind())},
                                   {"types", json::array()},
                                   {"value", json_of(*element)}};
            return;
        }
        std::vector<type_id> there = *siblings ? state.types_at(path) : shown_types(now, path);
        json::array types;
        auto shown_as = [&](type_id type) { return shown_type(type, *state.find(path, type)); };
        for (type_id type : there) types.push_back(json::string(to_string(shown_as(type))));
        if (*asked)
            std::erase_if(there, [&](type_id t) { return t != **asked && shown_as(t) != **asked; });
        if (there.empty()) return;
        const object& chosen = *state.find(path, there.front());
        // The size is checked first, because the replica is locked while the JSON is built.
        const map_store& around = *state.around(path);
        constexpr std::size_t most = limits::http_answer_bytes_max;
        if (text_bytes(around, {path.back(), there.front()}, most) +
                (*parts ? parts_bytes(chosen, most) : 0) >
            most) {
            refused = refusal(413, too_large(key, there.front(), chosen));
            return;
        }
        out = json::object{{"key", key},
                           {"type", to_string(shown_as(there.front()))},
                           {"types", std::move(types)}};
        auto content =
            json_of(around, chosen, there.front(), {path.begin(), path.end()}, now.conflicts);
        (*out)["value"] = content ? std::move(*content) : json::value();
        add_creation(*out, state, key);
        add_expiry(*out, state.root_of(key), key, there.front());
        if (const json::value* moment = out->if_contains("expires_at_ms")) {
            std::int64_t left_ms = moment->get_int64() - now.now_ms;
            (*out)["expires_in_ms"] = left_ms;
        }
        if (there.front().kind == type_kind::bounded_counter)
            describe_bound(*out, chosen, now.rights);
        if (*items && is_sequence(there.front().kind)) describe_items(*out, chosen, there.front());
        if (auto told = describe_text(*out, to->at, request, {*parts, *behind}); !told)
            refused = refusal(told.error());
        bool map = there.front().kind == type_kind::map;
        if (*siblings && (map || is_register(there.front().kind))) {
            auto all = siblings_of(chosen, there.front(), now.conflicts);
            if (!all) {
                refused = refusal(413, too_large(key, there.front(), chosen));
                return;
            }
            (*out)[map ? "field_siblings" : "siblings"] = std::move(*all);
        } else if (*siblings) {
            refused =
                refusal({errc::wrong_type,
                         "a " + to_string(there.front()) +
                             " has no siblings: only registers have them, also those in a map"});
            return;
        }
        // A conflict rule may hide an object that is there. A request for siblings still gets it, and so
        // shows why.
        if (!content && !*siblings) out.reset();
    });
    if (!read) return refusal(read.error());
    if (refused) return *refused;
    if (out) return ok(*out);
    std::string what(request.parameter("type"));
    if (request.area) {
        if (auto here = request.area->check_synced(); !here) return refusal(here.error());
    }
    auto status = area_of(request).status();
    if (status && status->awaits_restore)
        return refusal({errc::not_here_yet, why_restore_is_awaited(status->name)});
    return refusal({errc::not_found,
                    "no " + (what.empty() ? "object" : what) + " under the key " + to->at.place() +
                        (status && status->awaits_state
                             ? " yet: this replica started empty and awaits the state "
                               "of its peers"
                             : "")});
}

http_response api::link(const http_request& request) {
    const std::string& peer = request.path[2];
    const std::string& what = request.path[3];
    if (what != "pause" && what != "resume") {
        return refusal(404,
                       {errc::not_found, "a link can be paused or resumed: /v1/link/PEER/pause"});
    }
    auto done = what == "pause" ? node_.pause_peer(peer) : node_.resume_peer(peer);
    if (!done) return refusal(done.error());
    return ok(json::object{{"peer", peer}, {"asked", what}});
}

void api::snapshot(const http_request& request, const reply_function& reply) {
    area_of(request).snapshot([reply](result<snapshot_info> written) {
        reply(written ? ok(json_of(*written)) : refusal(written.error()));
    });
}

void api::compact(const http_request& request, const reply_function& reply) {
    weft::compact(area_of(request), [reply](const result<compaction_report>& report) {
        reply(report ? ok(json_of(*report)) : refusal(report.error()));
    });
}

void api::verify(const http_request& request, const reply_function& reply) {
    auto only_linked = flag(request, "linked");
    if (!only_linked) return reply(refusal(only_linked.error()));
    verify_options how{std::string(request.parameter("peer")), *only_linked};
    for (const auto name : std::views::split(request.parameter("skip"), ','))
        how.skip.emplace_back(name.begin(), name.end());
    verify_members(area_of(request), std::move(how), [reply](const result<verification>& found) {
        reply(found ? ok(json_of(*found)) : refusal(found.error()));
    });
}

void api::claim(const http_request& request, const reply_function& reply) {
    auto parsed = parse_json(request.body.empty() ? "{}" : request.body);
    if (!parsed) return reply(refusal(parsed.error()));
    const json::object* asked = parsed->if_object();
    const json::value* names = asked == nullptr ? nullptr : asked->if_contains("gone");
    const json::array* all = names == nullptr ? nullptr : names->if_array();
    bool good = asked != nullptr && asked->size() == (all == nullptr ? 0 : 1);
    std::vector<std::string> gone;
    for (const json::value& name : all == nullptr ? json::array() : *all) {
        auto text = string_in(name);
        good = good && text;
        if (good) gone.emplace_back(*text);
    }
    if (!good) {
        return reply(refusal({errc::invalid_argument,
                              "the body must be empty, or an object with \"gone\": an array "
                              "of the names of members that never come back"}));
    }
    area_of(request).claim_rights(std::move(gone), [reply](const result<void>& done) {
        reply(done ? ok(json::object{{"claimed", true}}) : refusal(done.error()));
    });
}

} // namespace weft
