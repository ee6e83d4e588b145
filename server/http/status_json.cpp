#include "server/http/status_json.hpp"

#include "base/limits.hpp"
#include "crdt/json_array.hpp"
#include "health/report.hpp"
#include "server/http/archive_json.hpp"
#include "server/http/device_json.hpp"
#include "server/http/or_null.hpp"
#include "server/http/presence_api.hpp"
#include "server/http/sql_api.hpp"

#include <cmath>

namespace weft {
namespace json = boost::json;
namespace {

json::value ms_or_null(std::int64_t ms) { return ms < 0 ? json::value() : json::value(ms); }

// A number that is written without a fraction.
std::int64_t whole(double number) { return std::llround(number); }

json::object json_of(const lag_summary& lag) { // in milliseconds
    return {{"mean", whole(lag.mean_ms)}, {"deviation", whole(lag.deviation_ms)},
            {"p50", lag.p50_ms},          {"p95", lag.p95_ms},
            {"p99", lag.p99_ms},          {"max", lag.max_ms},
            {"seconds", lag.seconds}};
}

json::array json_of(const std::vector<link_usage>& usage) {
    json::array out;
    for (const link_usage& one : usage)
        out.push_back(json::object{{"peer", one.peer},
                                   {"today_bytes", one.today_bytes},
                                   {"month_bytes", one.month_bytes}});
    return out;
}

json::array json_of(const std::vector<link_progress>& links) {
    json::array out;
    for (const link_progress& one : links) {
        out.push_back(json::object{
            {"peer", one.peer},
            {"waiting_bytes", one.waiting_bytes},
            {"bytes_per_s",
             one.bytes_per_s > 0 ? json::value(whole(one.bytes_per_s)) : json::value()},
            {"remaining_ms", ms_or_null(one.remaining_ms.value_or(-1))},
            {"pieces", one.pieces},
        });
    }
    return out;
}

json::object json_of(const peer_status& peer, bool is_metered, std::uint64_t lag_areas) {
    return {
        {"name", peer.name},
        {"replica_id", peer.id == replica_id{} ? json::value() : json::value(to_string(peer.id))},
        {"url", peer.url},
        {"configured", peer.configured},
        {"state", to_string(peer.state)},
        {"error", text_or_null(peer.error)},
        {"lag_ms", peer.lag_ms},
        {"lag_ops", peer.lag_ops},
        {"lag_changes", peer.lag_changes},
        {"lag_areas", lag_areas},
        {"stopped", peer.stopped},
        {"metered", is_metered},
        {"lag_bytes", peer.lag_bytes},
        {"lag", to_string(peer.lag)},
        {"lag_over_ms", json::object{{"minute", json_of(peer.lag_minute)},
                                     {"hour", json_of(peer.lag_hour)},
                                     {"day", json_of(peer.lag_day)}}},
        {"rtt_us", peer.rtt_us},
        {"bytes_in", peer.bytes_in},
        {"bytes_out", peer.bytes_out},
        {"changes_in", peer.changes_in},
        {"changes_out", peer.changes_out},
        {"bytes_in_per_s", whole(peer.rates.bytes_in)},
        {"bytes_out_per_s", whole(peer.rates.bytes_out)},
        {"changes_in_per_s", std::round(peer.rates.changes_in * 10) / 10},
        {"changes_out_per_s", std::round(peer.rates.changes_out * 10) / 10},
        {"compression", std::round(peer.compression * 100) / 100},
        {"duplicate_runs", peer.duplicate_runs},
        {"digest_compared_ms", ms_or_null(peer.digest_compared_ms)},
        {"digest_mismatch", peer.digest_mismatch},
        {"digest_mismatch_keys", peer.digest_mismatch_keys},
        {"other_rules", peer.other_rules},
        {"state_bytes_sent", peer.state_bytes_sent},
        {"state_bytes_total", peer.state_bytes_total},
    };
}

// The edit as steps from the beginning of the sequence: retain, delete and insert code points or elements.
json::array delta_of(const object_change& change) {
    json::array out;
    std::uint32_t at = 0;
    // Of several elements the argument is an array of them.
    auto elements =
        change.type.kind == type_kind::list ? elements_of_json(change.argument) : std::nullopt;
    for (const shown_change& each : *change.shown) {
        if (each.at > at) out.push_back(json::object{{"retain", each.at - at}});
        if (each.erased > 0) out.push_back(json::object{{"delete", each.erased}});
        json::object last;
        if (each.inserted > 1 && elements) {
            for (const value& one : *elements)
                out.push_back(json::object{{"insert", json_of(one)}});
        } else if (each.inserted > 0) {
            last["insert"] = json_of(change.argument);
        }
        if (each.formatted > 0) last["retain"] = each.formatted;
        json::object attributes;
        for (const auto& [name, content] : each.attributes) attributes[name] = json_of(content);
        if (!attributes.empty()) last["attributes"] = std::move(attributes);
        if (!last.empty()) out.push_back(std::move(last));
        at = each.at + each.inserted + each.formatted;
    }
    return out;
}

json::object json_of(const object_change& change) {
    json::object out{{"what", change.what}};
    out["type"] = to_string(change.type);
    if (!change.fields.empty()) out["field"] = json_of_fields(change.fields);
    if (change.what == "write" || change.what == "add" || change.what == "remove_element" ||
        change.what == "insert") {
        out["value"] = json_of(change.argument);
    }
    if (change.shown) out["delta"] = delta_of(change);
    if (change.what == "increment" || change.what == "transfer") out["amount"] = change.amount;
    if (change.what == "increment" && change.argument.kind() == value_kind::real)
        out["amount"] = json_of(change.argument);
    if (change.what == "expire") out["expires_at_ms"] = change.argument.as_time_ms().value_or(0);
    if (!change.now.is_absent()) out["now"] = json_of(change.now);
    return out;
}

} // namespace

json::object json_of(const compaction_report& report) {
    json::array kept;
    for (const kept_files& one : report.kept) {
        kept.push_back(json::object{
            {"area", one.area}, {"what", one.what}, {"bytes", one.bytes}, {"why", one.why}});
    }
    return {{"areas", report.areas},
            {"freed_bytes", report.freed_bytes()},
            {"before_bytes", report.before_bytes},
            {"after_bytes", report.after_bytes},
            {"kept", std::move(kept)}};
}

json::object json_of(const snapshot_info& snapshot) {
    return {{"log_run", static_cast<std::uint64_t>(snapshot.at)}, {"bytes", snapshot.size_bytes}};
}

json::object json_of(const verification& found) {
    auto listed = [](const std::vector<peer_verification>& all) {
        json::array out;
        for (const peer_verification& one : all) out.push_back(json_of(one));
        return out;
    };
    json::object out{{"peers", listed(found.peers)}};
    if (!found.left_out.empty()) out["left_out"] = listed(found.left_out);
    if (found.other_rules.count > 0) out["devices_with_other_rules"] = json_of(found.other_rules);
    return out;
}

json::object json_of(const peer_verification& one) {
    json::object out{{"peer", one.peer},
                     {"replica_id", to_string(one.id)},
                     {"outcome", "not_compared"},
                     {"keys", nullptr},
                     {"error", nullptr}};
    if (one.other_rules) out["other_rules"] = true;
    if (!one.outcome) {
        out["error"] = json_of(one.outcome.error()).at("error");
        return out;
    }
    out["outcome"] = one.outcome->equal ? "equal" : "differs";
    if (!one.outcome->keys.empty()) out["keys"] = one.outcome->keys;
    return out;
}

json::object json_of(const unpackable_memory& all) {
    json::object by_reason;
    std::uint64_t sum = 0;
    for (std::size_t why = 0; why < all.bytes_by_reason.size(); ++why) {
        const std::uint64_t size = all.bytes_by_reason.at(why);
        if (size > 0) by_reason[to_string(static_cast<stay_reason>(why))] = size;
        sum += size;
    }
    json::array largest;
    for (const unpackable_memory::key& one : all.largest)
        largest.push_back(json::object{{"area", one.area},
                                       {"key", one.name},
                                       {"bytes", one.size_bytes},
                                       {"reason", to_string(one.why)}});
    return {{"bytes", sum}, {"by_reason", std::move(by_reason)}, {"largest", std::move(largest)}};
}

json::object json_of(const cache_status& cache) {
    return {{"budget_bytes", cache.budget_bytes},
            {"hot_bytes", cache.hot_bytes},
            {"disk_bytes", cache.disk_bytes},
            {"hits", cache.hits},
            {"misses", cache.misses},
            {"hit_share", cache.hit_share()},
            {"writers_waited_us", cache.writers_waited_us},
            {"unpackable", json_of(cache.unpackable)}};
}

json::object json_of(const transfer_status& transfer) {
    return {{"peer", transfer.peer},
            {"phase", to_string(transfer.phase)},
            {"bytes", transfer.bytes},
            {"bytes_total", transfer.bytes_total}};
}

json::object json_of(const area_status& area) {
    return {{"name", area.name},
            {"state", to_string(area.state)},
            {"error", text_or_null(area.error)},
            {"objects", area.objects},
            {"state_bytes", area.state_bytes},
            {"disk_bytes", area.disk_bytes},
            {"holders", json::array(area.holders.begin(), area.holders.end())},
            {"only_here", area.only_here},
            {"conflicts_waiting", area.conflicts_waiting},
            {"open", area.open},
            {"expired_objects", area.expired_objects},
            {"expiry_waits", area.expiry_waits},
            {"conflicts_failing", area.conflicts_failing},
            {"conflicts_out_of_bounds", area.conflicts_out_of_bounds},
            {"unclaimed_counters", area.unclaimed_counters},
            {"void_changes", area.void_changes},
            {"conflicts", area.conflicts}};
}

json::object json_of(const area_totals& all) {
    return {{"partial", all.partial},
            {"held", all.held},
            {"open", all.open},
            {"not_here_yet", all.not_here_yet},
            {"stopped", all.stopped},
            {"objects", all.objects},
            {"disk_bytes", all.disk_bytes},
            {"only_here", all.only_here},
            {"conflicts_waiting", all.conflicts_waiting},
            {"expired_objects", all.expired_objects},
            {"expiry_waits", all.expiry_waits},
            {"conflicts_failing", all.conflicts_failing},
            {"conflicts_out_of_bounds", all.conflicts_out_of_bounds},
            {"unclaimed_counters", all.unclaimed_counters},
            {"void_changes", all.void_changes},
            {"largest", all.largest},
            {"largest_state_bytes", all.largest_state_bytes},
            {"conflicts", all.conflicts}};
}

json::object json_of(const replica_status& status) {
    json::array snapshots;
    for (const held_snapshot& one : status.snapshots) {
        snapshots.push_back(json_of(one.what));
        snapshots.back().as_object()["why"] = one.why;
    }
    json::array log;
    for (const held_log& part : status.log_held) {
        log.push_back(json::object{{"first_run", part.first},
                                   {"end_run", part.end},
                                   {"bytes", part.bytes},
                                   {"why", part.why}});
    }
    json::array peers;
    for (const peer_status& peer : status.peers) {
        peers.push_back(json_of(peer, std::ranges::count(status.metered_peers, peer.name) > 0,
                                status.areas.lacked_by(peer.name)));
        peers.back().as_object()["via"] = status.way_to(peer.name);
    }
    json::array distant;
    for (const distant_member& one : status.distant) {
        distant.push_back(json::object{{"name", one.name},
                                       {"state", to_string(one.state)},
                                       {"via", one.via},
                                       {"lag", to_string(one.lag)},
                                       {"stopped", one.stopped},
                                       {"metered", one.metered}});
    }
    json::array clocks;
    for (const clock_ahead& one : status.clocks_ahead)
        clocks.push_back(json::object{{"member", one.member}, {"ahead_ms", one.ahead_ms}});
    json::array differing;
    for (const clock_difference& one : status.clocks_differ)
        differing.push_back(json::object{{"member", one.member}, {"later_ms", one.later_ms}});
    return {
        {"name", status.name},
        {"version", WEFT_VERSION},
        {"replica_id", to_string(status.id)},
        {"cluster", status.cluster},
        {"region", status.region},
        {"objects", status.objects},
        {"expired_objects", status.expired_objects},
        {"version_vector", json_of(status.vector)},
        {"durable_vector", json_of(status.durable)},
        {"digest", to_string(status.digest)},
        {"digest_mismatch", status.digest_mismatch},
        {"digest_compared_ms", ms_or_null(status.digest_compared_ms)},
        {"log_bytes", status.log_bytes},
        {"log_bytes_max", status.log_bytes_max},
        {"buffer_bytes_max", status.buffer_bytes_max},
        {"log_tail_bytes", status.log_tail_bytes},
        {"sending_bytes", status.sending_bytes},
        {"arriving_bytes", status.arriving_bytes},
        {"vector_bytes", status.vector_bytes},
        {"known_ids_max", status.known_ids_max},
        {"log_runs", status.log_runs},
        {"log_first_run", status.log_first},
        {"log_held", std::move(log)},
        {"floor", json_of(status.floor)},
        {"transfer", status.transfer ? json::value(json_of(*status.transfer)) : nullptr},
        {"snapshots", std::move(snapshots)},
        {"snapshot_under_way", status.snapshot_under_way},
        {"snapshot_bytes_written", status.snapshot_bytes_written},
        {"log_bytes_since_snapshot", status.log_bytes_since_snapshot},
        {"state_bytes", status.state_bytes},
        {"state_bytes_max", status.state_bytes_max},
        {"memory_bytes", status.memory_bytes},
        {"memory_bytes_max", status.memory_bytes_max},
        {"cache", status.cache ? json::value(json_of(*status.cache)) : nullptr},
        {"expiry_waits", status.expiry_waits},
        {"held_back_runs", status.held_back_runs},
        {"held_back_bytes", status.held_back_bytes},
        {"known_ids", status.known_ids},
        {"unclaimed_counters", status.unclaimed_counters},
        {"sync", to_string(status.sync)},
        {"writers_waiting", status.writers_waiting},
        {"usage", json_of(status.usage)},
        {"format_level", status.format_level},
        {"level_held_by", json::array(status.level_held_by.begin(), status.level_held_by.end())},
        {"awaits_state", status.awaits_state},
        {"awaits_restore", status.awaits_restore},
        {"join_warnings", json::array(status.join_warnings.begin(), status.join_warnings.end())},
        {"damage", status.damage.empty() ? json::value() : json::value(status.damage)},
        {"dir_key", status.dir_key_name.empty() ? json::value() : json::value(status.dir_key_name)},
        {"devices", json_of(status.devices)},
        {"attachments", json::object{{"wanted", status.attachments.wanted},
                                     {"wanted_bytes", status.attachments.wanted_bytes},
                                     {"stuck", status.attachments.stuck},
                                     {"why_stuck", status.attachments.why_stuck}}},
        {"device", status.device ? json::value(json_of(*status.device)) : json::value()},
        {"disk_full", status.disk_full},
        {"disk", json::object{{"freeable_bytes", status.disk.freeable_bytes},
                              {"spare_bytes", status.disk.spare_bytes},
                              {"reserve_bytes", status.disk.reserve_bytes},
                              {"snapshot_bytes", status.disk.snapshot_bytes},
                              {"largest_area", status.disk.largest_area},
                              {"remedy", status.disk.remedy},
                              {"compacted_areas", status.disk.compacted_areas},
                              {"areas_to_compact", status.disk.areas_to_compact}}},
        {"clock_ahead", status.clock_ahead},
        {"clocks_ahead", std::move(clocks)},
        {"clock_behind_ms", status.clock_behind_ms},
        {"clocks_differ", std::move(differing)},
        {"conflicts", status.conflicts},
        {"conflicts_waiting", status.conflicts_waiting},
        {"conflicts_failing", status.conflicts_failing},
        {"conflicts_out_of_bounds", status.conflicts_out_of_bounds},
        {"rules", status.rules},
        {"rules_version", to_hex(status.rules_version)},
        {"rules_revision", status.rules_revision},
        {"other_rules", json::array(status.other_rules.begin(), status.other_rules.end())},
        {"audit_bytes", status.audit_bytes},
        {"only_here", json_of(status.only_here)},
        {"archive", status.archive ? json::value(json_of(*status.archive)) : nullptr},
        {"backup", status.backup ? json::value(json_of(*status.backup)) : nullptr},
        {"backup_failure", text_or_null(backup_failure(status))},
        {"backups", status.backups ? json::value(json_of(*status.backups)) : nullptr},
        {"links", json_of(status.links)},
        {"peers", std::move(peers)},
        {"distant", std::move(distant)},
        {"unmapped", json::array()},
        {"older_members", json::array()},
        {"presence", json_of(status.presence)},
        {"indexes", json_of(status.indexes)},
        {"area", status.area},
        {"areas", status.area.empty() ? json::value(json_of(status.areas)) : nullptr},
    };
}

// Whether what is read there is more than one value: siblings, or what is left of a map or set.
bool reads_whole(const object_change& one) {
    bool holds_many = is_container(one.type.kind) || is_set(one.type.kind);
    bool old_edit = one.type.kind == type_kind::list && !one.shown &&
                    (one.what == "insert" || one.what == "erase");
    return one.type.kind == type_kind::mv_register || (one.what == "remove" && holds_many) ||
           old_edit;
}

std::string watch_lines(const change_event& change, std::size_t& at,
                        const std::function<json::object(const object_change&)>& whole,
                        const std::function<bool(const object_change&)>& is_known) {
    std::string out;
    auto top = [](const object_change& o) {
        if (o.fields.empty()) return o.type;
        return type_id{is_object_name(o.fields[0]) ? type_kind::list
                                                   : container_of(o.fields[0]).kind};
    };
    while (at < change.objects.size() && out.size() < limits::watch_slice_bytes) {
        const object_change& first = change.objects[at];
        json::array changes;
        std::size_t line_bytes = 0;
        do {
            const object_change& one = change.objects[at++];
            line_bytes += sizeof one + one.argument.content_bytes();
            json::object entry = json_of(one);
            if (reads_whole(one) ||
                (one.shown && !one.shown->empty() && is_known && is_known(one))) {
                entry.erase("delta");
                entry.erase("now");
                for (auto& [name, content] : whole(one)) entry[name] = std::move(content);
            }
            changes.push_back(std::move(entry));
        } while (line_bytes < limits::watch_slice_bytes && at < change.objects.size() &&
                 change.objects[at].key == first.key && top(change.objects[at]) == top(first));
        out += to_text(json::object{
            {"key", first.key},
            {"type", to_string(top(first))},
            {"changes", std::move(changes)},
            {"origin", change.member},
            {"replica_id", to_string(change.first.replica)},
            {"change", to_string(change.first)},
            {"hlc", to_string(change.stamp)},
            {"local", change.local},
        });
        out += '\n';
    }
    return out;
}

} // namespace weft
