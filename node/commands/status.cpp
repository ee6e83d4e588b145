#include "base/plain_text.hpp"
#include "json/text.hpp"
#include "node/commands.hpp"
#include "node/progress_line.hpp"
#include "node/terminal.hpp"
#include "replica/types/engine_options.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cstdlib>
#include <vector>

namespace weft {
namespace json = boost::json;
namespace {

std::string bytes_of(const json::value& content) { return bytes_text(content.to_number<double>()); }

std::string seconds_of(const json::value& ms) {
    return std::to_string(ms.to_number<std::uint64_t>() / 1000) + " s";
}

std::string snapshots_of(const json::object& status) {
    std::string out;
    for (const json::value& one : status.at("snapshots").as_array())
        out += (out.empty() ? "" : ", ") + bytes_of(one.as_object().at("bytes"));
    if (out.empty()) out = "none yet";
    if (status.at("snapshot_under_way").as_bool()) {
        out += ", another under way: " + bytes_of(status.at("snapshot_bytes_written")) + " written";
    }
    return out + "; log since the newest " + bytes_of(status.at("log_bytes_since_snapshot"));
}

std::string log_of(const json::object& status) {
    return bytes_of(status.at("log_bytes")) + " of " + bytes_of(status.at("log_bytes_max")) +
           ", sync " + plain_or_dash(status.at("sync"));
}

// A line for each part of the log and each snapshot.
std::vector<std::string> held_of(const json::object& status) {
    std::vector<std::string> out;
    auto add = [&](const std::string& what, const json::object& one) {
        out.push_back(what + ", " + bytes_of(one.at("bytes")) + ": " +
                      plain_or_dash(one.at("why")));
    };
    for (const json::value& each : status.at("log_held").as_array()) {
        const json::object& part = each.as_object();
        add("log runs " + plain_or_dash(part.at("first_run")) + " to " +
                plain_or_dash(part.at("end_run")),
            part);
    }
    for (const json::value& each : status.at("snapshots").as_array()) {
        const json::object& one = each.as_object();
        add("snapshot at log run " + plain_or_dash(one.at("log_run")), one);
    }
    return out;
}

std::string buffers_of(const json::object& status) {
    std::string parts;
    std::uint64_t sum = 0;
    for (auto [key, what] : {std::pair{"log_tail_bytes", "log"},
                             {"held_back_bytes", "held back"},
                             {"sending_bytes", "sending"},
                             {"arriving_bytes", "arriving"},
                             {"vector_bytes", "vectors"},
                             {"http_bytes", "HTTP"}}) {
        const json::value& bytes = status.at(key);
        sum += bytes.to_number<std::uint64_t>();
        parts += (parts.empty() ? "" : ", ") + std::string(what) + " " + bytes_of(bytes);
    }
    return bytes_of(sum) + " of " + bytes_of(status.at("buffer_bytes_max")) + ": " + parts;
}

std::string transfer_of(const json::object& transfer) {
    return plain_or_dash(transfer.at("phase")) + " the state of " +
           plain_or_dash(transfer.at("peer")) + ", " + bytes_of(transfer.at("bytes")) + " of " +
           bytes_of(transfer.at("bytes_total"));
}

// The peer's name, or its URL while the name is not known.
std::string peer_label(const json::object& peer) {
    const json::value& name = peer.at("name");
    return plain_or_dash(name.as_string().empty() ? peer.at("url") : name);
}

// "-" for a peer that has confirmed everything: its lag in milliseconds then only says how long it was
// silent.
std::string lag_of(const json::object& peer) {
    const json::value& ms = peer.at("lag_ms");
    bool silent = plain(peer.at("lag_ops")) == "0" && plain(ms) != "0";
    return silent ? "-" : plain_or_dash(ms);
}

// What went over each link lately, and how far its peer was behind.
void print_links(const json::array& peers) {
    std::vector<std::vector<std::string>> table{
        {"PEER", "IN/s", "OUT/s", "PACKED", "LAG ms, 1 min", "1 hour", "1 day: p50/p99/max"}};
    for (const json::value& one : peers) {
        const json::object& p = one.as_object();
        std::vector<std::string> row{peer_label(p), bytes_of(p.at("bytes_in_per_s")),
                                     bytes_of(p.at("bytes_out_per_s")),
                                     plain_or_dash(p.at("compression")) + "x"};
        for (const char* span : {"minute", "hour", "day"}) {
            const json::value& lag = p.at("lag_over_ms").at(span);
            row.push_back(plain_or_dash(lag.at("p50")) + "/" + plain_or_dash(lag.at("p99")) + "/" +
                          plain_or_dash(lag.at("max")));
        }
        table.push_back(std::move(row));
    }
    print_line("");
    print_table(table, 1);
}

std::string time_left(const json::value& ms) {
    if (ms.is_null()) return "-";
    std::uint64_t s = (ms.to_number<std::uint64_t>() + 999) / 1'000;
    if (s < 120) return std::to_string(s) + " s";
    if (s < 3'600) return std::to_string(s / 60) + " min " + std::to_string(s % 60) + " s";
    return std::to_string(s / 3'600) + " h " + std::to_string(s / 60 % 60) + " min";
}

void print_usage(const json::object& status) {
    const json::array& usage = status.at("usage").as_array();
    if (usage.empty()) return;
    std::vector<std::vector<std::string>> table{{"PEER", "TODAY", "THIS MONTH"}};
    for (const json::value& one : usage)
        table.push_back({plain(one.at("peer")), bytes_of(one.at("today_bytes")),
                         bytes_of(one.at("month_bytes"))});
    print_line("");
    print_table(table, 1);
}

void print_link_progress(const json::object& status) {
    const json::array& links = status.at("links").as_array();
    if (links.empty()) return;
    std::vector<std::vector<std::string>> table{{"PEER", "DELIVERS/s", "WAITING", "TIME LEFT"}};
    for (const json::value& link : links) {
        const json::value& rate = link.at("bytes_per_s");
        table.push_back({plain_or_dash(link.at("peer")), rate.is_null() ? "-" : bytes_of(rate),
                         bytes_of(link.at("waiting_bytes")), time_left(link.at("remaining_ms"))});
    }
    print_line("");
    print_table(table, 1);
}

// Adds warnings about wrong clocks.
void warn_of_clocks(const json::object& status,
                    std::vector<std::pair<std::string, std::string>>& to) {
    for (const json::value& one : status.at("clocks_ahead").as_array()) {
        const json::object& clock = one.as_object();
        to.emplace_back("WARNING",
                        "the clock of " + plain_or_dash(clock.at("member")) + " is " +
                            seconds_of(clock.at("ahead_ms")) +
                            " ahead, so its writes win over later ones of others: set the "
                            "time there, then restart it; no write is lost");
    }
    if (const json::value& behind = status.at("clock_behind_ms"); behind != 0) {
        to.emplace_back("WARNING", "this machine's clock is " + seconds_of(behind) +
                                       " behind those of most others: set the time");
    }
    for (const json::value& one : status.at("clocks_differ").as_array()) {
        auto later_ms = one.at("later_ms").to_number<std::int64_t>();
        to.emplace_back("WARNING", "the clocks of " + plain_or_dash(status.at("name")) + " and " +
                                       plain_or_dash(one.at("member")) + " differ by " +
                                       seconds_of(std::abs(later_ms)) +
                                       ", and writes of one may win over later ones of the other: "
                                       "check which one is right, and set the other");
    }
}

void add_archive(const json::object& status, std::vector<std::pair<std::string, std::string>>& to) {
    const json::value& only_here = status.at("only_here");
    auto part = [](const json::value& of) {
        return counted(of.at("changes").to_number<std::uint64_t>(), "change") + ", " +
               bytes_of(of.at("bytes"));
    };
    bool archives = status.at("archive").is_object();
    if (archives) {
        const json::object& archive = status.at("archive").as_object();
        const json::value& until = archive.at("complete_until");
        std::string line = plain(archive.at("url")) + ": " +
                           (until.is_null() ? "nothing yet" : "complete until " + plain(until));
        if (archive.at("waiting").at("operations").to_number<std::uint64_t>() > 0)
            line += "; waiting: " + part(archive.at("waiting"));
        if (archive.contains("late") && archive.at("late") == true) line += "; it does not advance";
        to.emplace_back("archive", line);
        if (!archive.at("error").is_null()) {
            to.emplace_back("WARNING", "the archive has failed since " +
                                           plain(archive.at("failing_since")) + ": " +
                                           plain(archive.at("error")));
        }
        auto add_each = [&](const char* field, const char* label, const char* before,
                            const char* after) {
            for (const json::value& one : archive.at(field).as_array())
                to.emplace_back(label, before + plain(one) + after);
        };
        add_each("only_there", "WARNING", "the archive has more than this member, ", "");
        add_each("missing", "WARNING", "the archive lacks ", "; see 'weft backups verify'");
        add_each("gaps", "archive gap", "", ": only the moments before and after can be restored");
    }
    bool alone = status.at("peers").as_array().empty() && !archives;
    if (only_here.at("operations").to_number<std::uint64_t>() == 0) return;
    to.emplace_back("only here",
                    alone ? "everything: there is neither another member nor an archive"
                          : part(only_here) + ": lost if this machine were destroyed now");
}

// A node of 0.6.0 reports neither.
void add_protection(const json::object& status,
                    std::vector<std::pair<std::string, std::string>>& to) {
    if (const json::value* rpo = status.if_contains("rpo"); rpo != nullptr && rpo->is_object()) {
        const std::string target = "the target of " + plain(rpo->at("target_s")) + " s";
        if (rpo->at("missed") == true) {
            to.emplace_back("WARNING", "the RPO misses " + target + ": see 'weft dr status'");
        } else {
            to.emplace_back("rpo", plain(rpo->at("age_ms")) + " ms, within " + target);
        }
    }
    const json::value* all = status.if_contains("backups");
    if (all == nullptr || all->is_null()) return;
    std::string line =
        all->at("newest").is_null() ? "none yet" : "the newest is of " + plain(all->at("newest"));
    if (!all->at("verified").is_null()) line += "; verified at " + plain(all->at("verified"));
    to.emplace_back("backups", line);
    if (all->at("late") == true) to.emplace_back("WARNING", "a backup is overdue");
    if (!all->at("error").is_null())
        to.emplace_back("WARNING", "no backup can be made: " + plain(all->at("error")));
    if (!all->at("damage").is_null())
        to.emplace_back("WARNING", "the verification failed: " + plain(all->at("damage")));
}

void add_backup(const json::object& status, std::vector<std::pair<std::string, std::string>>& to) {
    if (!status.at("backup").is_object()) return;
    const json::object& backup = status.at("backup").as_object();
    std::string line = plain(backup.at("name")) + " to " + plain(backup.at("url")) + ": " +
                       plain(backup.at("doing"));
    if (backup.at("under_way").as_bool() && backup.at("all_bytes").to_number<std::uint64_t>() > 0)
        line +=
            ", " + bytes_of(backup.at("done_bytes")) + " of " + bytes_of(backup.at("all_bytes"));
    if (!backup.at("error").is_null()) line += ": " + plain(backup.at("error"));
    to.emplace_back("backup", line);
}

void add_areas(const json::object& status, std::vector<std::pair<std::string, std::string>>& to) {
    const json::object* areas = status.at("areas").if_object(); // null in a named area
    if (areas == nullptr) return;
    auto number = [&](const char* name) { return areas->at(name).to_number<std::uint64_t>(); };
    bool partial = areas->at("partial").as_bool();
    if (number("held") == 0 && !partial) return;
    std::string line = std::to_string(number("held")) + " beside the common one (" +
                       (partial ? "partial" : "full") + " member), " +
                       std::to_string(number("open")) + " in memory; " +
                       counted(number("objects"), "object") + ", " +
                       bytes_of(areas->at("disk_bytes")) + " on the disk";
    if (number("only_here") > 0)
        line += "; " + counted(number("only_here"), "operation") + " only here";
    if (number("conflicts_waiting") > 0)
        line += "; " + counted(number("conflicts_waiting"), "conflict") + " for a person";
    to.emplace_back("areas", line);
    for (auto [name, what] :
         {std::pair{"stopped", " stopped"}, {"not_here_yet", " not here yet"}}) {
        if (number(name) > 0)
            to.emplace_back("WARNING", counted(number(name), "area") + what + "; see 'weft areas'");
    }
    for (auto [name, thing, what] :
         {std::tuple{"conflicts_failing", "conflict", " that a strategy could not decide"},
          {"conflicts_out_of_bounds", "value", " outside of what a rule allows"},
          {"unclaimed_counters", "bounded counter", " with rights to be claimed"}}) {
        if (number(name) > 0)
            to.emplace_back("WARNING", "areas have " + counted(number(name), thing) + what +
                                           "; 'weft areas --json' says which");
    }
    if (number("largest_state_bytes") > status.at("state_bytes_max").to_number<std::uint64_t>())
        to.emplace_back("WARNING", "area '" + plain(areas->at("largest")) + "' is full: it takes " +
                                       bytes_of(areas->at("largest_state_bytes")) +
                                       ", more than --state-bytes-max");
    if (areas->at("expiry_waits") != "")
        to.emplace_back("WARNING", "expired objects wait in " + plain(areas->at("expiry_waits")));
}

void add_unpackable(const json::value& all, std::vector<std::pair<std::string, std::string>>& to) {
    auto words = [](std::string reason) {
        std::ranges::replace(reason, '_', ' ');
        return reason;
    };
    std::string reasons;
    for (const auto& [why, size] : all.at("by_reason").as_object())
        reasons += (reasons.empty() ? ": " : ", ") + words(std::string(why)) + " " + bytes_of(size);
    if (!reasons.empty()) to.emplace_back("unpackable", bytes_of(all.at("bytes")) + reasons);
    std::string keys;
    for (const json::value& one : all.at("largest").as_array()) {
        const std::string area = plain(one.at("area"));
        keys += (keys.empty() ? "'" : ", '") + plain(one.at("key")) +
                (area.empty() ? "'" : "' in " + area) + " (" + bytes_of(one.at("bytes")) + ", " +
                words(plain(one.at("reason"))) + ")";
    }
    if (!keys.empty()) to.emplace_back("its largest", keys);
}

void add_cache(const json::object& cache, std::vector<std::pair<std::string, std::string>>& to) {
    if (cache.at("hot_bytes") == 0 && cache.at("disk_bytes") == 0) return; // a small state
    to.emplace_back("cache", bytes_of(cache.at("hot_bytes")) + " hot, with a budget of " +
                                 bytes_of(cache.at("budget_bytes")) + "; " +
                                 bytes_of(cache.at("disk_bytes")) + " on disk");
    to.emplace_back("cache use",
                    fmt::format("{:.1f} % of reads hit; writers have waited {:.1f} s for packing",
                                100 * cache.at("hit_share").to_number<double>(),
                                cache.at("writers_waited_us").to_number<double>() / 1e6));
    add_unpackable(cache.at("unpackable"), to);
}

void add_memory(const json::object& status, std::vector<std::pair<std::string, std::string>>& to) {
    const json::value& all = status.at("memory_bytes");
    const json::value& most = status.at("memory_bytes_max");
    bool has_limit = most.to_number<std::uint64_t>() > 0;
    to.emplace_back("memory", bytes_of(all) + (has_limit ? " of " + bytes_of(most) : "") +
                                  " for the states of all areas");
    if (const json::object* cache = status.at("cache").if_object()) add_cache(*cache, to);
    if (has_limit && all.to_number<std::uint64_t>() > most.to_number<std::uint64_t>())
        to.emplace_back("WARNING", "that memory is used up: writes that add something are refused");
    if (status.at("expiry_waits") != "")
        to.emplace_back("WARNING", "expired objects wait: " + plain(status.at("expiry_waits")));
}

std::string state_of_peer(const json::object& peer) {
    if (peer.at("metered") == true && peer.at("state") == "failed") return "away";
    return peer.at("stopped") == true ? "stopped" : plain_or_dash(peer.at("state"));
}

bool is_unreachable(const json::object& peer) {
    return state_of_peer(peer) == "failed" || state_of_peer(peer) == "blocked";
}

// The first member on the way to a peer whose link is down; else empty.
std::string way_to(const json::object& peer) { return plain(peer.at("via")); }

void add_distant(const json::object& status,
                 std::vector<std::pair<std::string, std::string>>& lines) {
    constexpr std::size_t names_max = 10;
    std::vector<std::string> excused; // health warns of the others
    for (const json::value& one : status.at("distant").as_array()) {
        if (one.at("state") != "away" || (one.at("stopped") == false && one.at("metered") == false))
            continue;
        excused.push_back(plain(one.at("name")) +
                          (one.at("stopped") == true ? " (stopped)" : " (metered)"));
    }
    if (!excused.empty()) lines.emplace_back("away", comma_list(excused, names_max));
}

constexpr std::string_view all_is_well = "all is well";

std::string verdict_of(const json::object& status,
                       const std::vector<std::pair<std::string, std::string>>& lines) {
    auto warnings = static_cast<std::uint64_t>(
        std::ranges::count_if(lines, [](const auto& one) { return one.first == "WARNING"; }));
    std::uint64_t away = 0;
    std::uint64_t unlinked = 0;
    std::uint64_t behind = 0;
    for (const json::value& one : status.at("peers").as_array()) {
        const json::object& peer = one.as_object();
        bool has_all = state_of_peer(peer) == "stopped" && peer.at("lag_ops") == 0;
        if (is_unreachable(peer))
            ++(state_of_peer(peer) == "failed" && !way_to(peer).empty() ? unlinked : away);
        behind += !is_unreachable(peer) && !has_all && peer.at("lag") != "normal" ? 1 : 0;
    }
    std::string out;
    if (std::ranges::any_of(lines, [](const auto& one) { return one.first == "awaits"; }))
        out += ", the state is not here yet";
    if (warnings > 0) out += ", " + counted(warnings, "warning");
    if (away > 0) out += ", " + counted(away, "peer") + " away or blocked";
    if (unlinked > 0) out += ", " + counted(unlinked, "planned link") + " down";
    if (behind > 0) out += ", " + counted(behind, "peer") + " far behind";
    return out.empty() ? std::string(all_is_well) : "see below: " + out.substr(2);
}

// The status is never "all is well" while a health check says otherwise. Some checks have lines of their own.
void add_health(const json::object& status, const json::object& checks,
                std::vector<std::pair<std::string, std::string>>& to) {
    constexpr std::array<std::string_view, 8> with_own_line{"archive", "areas", "clock", "device",
                                                            "expiry",  "join",  "state", "peer"};
    bool seems_well = verdict_of(status, to) == all_is_well;
    const auto linked_with_other_rules = static_cast<double>(
        std::ranges::count_if(status.at("peers").as_array(), [](const json::value& one) {
            return one.at("other_rules") == true;
        }));
    for (const auto& [name, found] : checks) {
        const json::value& one = found.at(0);
        std::string_view kind(name.data(), std::min(name.find(':'), name.size()));
        if (kind == "rules" &&
            one.at("observedValue").to_number<double>() <= linked_with_other_rules)
            continue;
        if (one.at("status") != "pass" &&
            (seems_well || std::ranges::count(with_own_line, kind) == 0))
            to.emplace_back("WARNING", std::string(name) + ": " + plain(one.at("output")));
    }
}

void add_devices(const json::object& status,
                 std::vector<std::pair<std::string, std::string>>& lines) {
    if (const json::value& own = status.at("device"); own.is_object()) {
        lines.emplace_back("device", grants_text(own));
        for (const json::value& one : own.at("waits").as_array())
            lines.emplace_back(
                "WAITS", (one.at("area") == "" ? "" : "area '" + plain(one.at("area")) + "': ") +
                             plain(one.at("why")));
    }
    const json::value& all = status.at("devices");
    if (all.at("enrolled") == 0 && all.at("listen").as_array().empty()) return;
    lines.emplace_back("devices", plain(all.at("enrolled")) + " enrolled; " +
                                      (all.at("listen").as_array().empty()
                                           ? "this member serves none"
                                           : plain(all.at("linked")) + " linked at " +
                                                 plain_list(all.at("listen"))));
}

void print_status(const json::object& status, const json::object& checks) {
    std::vector<std::pair<std::string, std::string>> lines{
        {"replica",
         plain_or_dash(status.at("name")) + " (" + plain_or_dash(status.at("replica_id")) + ")"},
        {"cluster", plain_or_dash(status.at("cluster"))},
        {"version", plain(status.at("version"))},
        {"objects", plain_or_dash(status.at("objects"))},
        {"digest", plain_or_dash(status.at("digest"))},
        {"log", log_of(status)},
        {"snapshot", snapshots_of(status)},
    };
    if (status.at("area") != "") lines.emplace(lines.begin(), "area", plain(status.at("area")));
    add_areas(status, lines);
    add_devices(status, lines);
    if (const json::value* left = status.if_contains("pending"))
        lines.emplace_back("pending", pending_text(*left));
    for (const std::string& line : held_of(status)) lines.emplace_back("held", line);
    const json::value& disk = status.at("disk");
    constexpr double worth_freeing_bytes = 1U << 20U;
    if (disk.at("freeable_bytes").to_number<double>() >= worth_freeing_bytes)
        lines.emplace_back("disk",
                           "'weft compact' can free up to " + bytes_of(disk.at("freeable_bytes")));
    add_archive(status, lines);
    add_backup(status, lines);
    add_protection(status, lines);
    lines.emplace_back("state", bytes_of(status.at("state_bytes")) + " of " +
                                    bytes_of(status.at("state_bytes_max")));
    add_memory(status, lines);
    for (const json::value& one : status.at("join_warnings").as_array())
        lines.emplace_back("WARNING", plain(one));
    for (const json::value& one : status.at("indexes").as_array()) {
        lines.emplace_back("index",
                           plain(one.at("prefix")) + " " + plain(one.at("field")) + ", " +
                               counted(one.at("entries").to_number<std::uint64_t>(), "key") + ", " +
                               bytes_of(one.at("memory_bytes")) +
                               (one.at("ready") == true ? "" : "; it is being built"));
    }
    lines.emplace_back("buffers", buffers_of(status));
    if (status.at("conflicts").to_number<std::uint64_t>() > 0 ||
        status.at("rules").to_number<std::uint64_t>() > 0) {
        lines.emplace_back("conflicts",
                           plain_or_dash(status.at("conflicts")) + "; waiting for a person: " +
                               plain_or_dash(status.at("conflicts_waiting")) + "; " +
                               counted(status.at("rules").to_number<std::uint64_t>(), "rule") +
                               "; audit trail " + bytes_of(status.at("audit_bytes")));
    }
    if (status.at("conflicts_failing").to_number<std::uint64_t>() > 0) {
        lines.emplace_back(
            "WARNING",
            counted(status.at("conflicts_failing").to_number<std::uint64_t>(), "conflict") +
                " that a strategy could not decide; see 'weft "
                "conflicts list --all'");
    }
    if (status.at("conflicts_out_of_bounds").to_number<std::uint64_t>() > 0) {
        lines.emplace_back(
            "WARNING",
            counted(status.at("conflicts_out_of_bounds").to_number<std::uint64_t>(), "value") +
                " outside of what a rule allows; see 'weft "
                "conflicts list'");
    }
    if (const json::value& key = status.at("dir_key"); key.is_string())
        lines.emplace_back("encrypted", "the directory, with the key " + plain(key));
    lines.emplace_back("ids", plain_or_dash(status.at("known_ids")) + " of " +
                                  plain_or_dash(status.at("known_ids_max")));
    if (!status.at("transfer").is_null())
        lines.emplace_back("transfer", transfer_of(status.at("transfer").as_object()));
    std::string vector;
    for (const auto& e : status.at("version_vector").as_object()) {
        vector +=
            (vector.empty() ? "" : " ") + std::string(e.key()) + ":" + plain_or_dash(e.value());
    }
    lines.emplace_back("vector", vector);
    const json::array& missing = status.at("listen_missing").as_array();
    for (const json::value& url : status.at("listen").as_array()) {
        bool here = std::ranges::find(missing, url) == missing.end();
        lines.emplace_back("listening", plain_or_dash(url) + (here ? ""
                                                                   : " (this machine does not have "
                                                                     "that address now)"));
    }
    if (const json::value& totals = status.at("areas");
        totals.is_object() && totals.at("void_changes") != 0) {
        lines.emplace_back("void",
                           counted(totals.at("void_changes").to_number<std::uint64_t>(), "change") +
                               " of a fork, not written again: see 'weft void [--area AREA]'");
    }
    if (status.contains("awaits_restore") && status.at("awaits_restore") == true) {
        lines.emplace_back("WARNING", why_restore_is_awaited(plain(status.at("name"))));
    } else if (status.at("awaits_state").as_bool()) {
        lines.emplace_back("awaits",
                           "the state of its peers: this replica started empty, so reads miss "
                           "what is not here yet, and removes that find nothing are refused");
    }
    if (const json::value* held = status.if_contains("level_held_by");
        held != nullptr && !held->as_array().empty()) {
        std::string names;
        for (const json::value& one : held->as_array()) add_quoted(names, plain(one));
        lines.emplace_back("level",
                           "8 waits for " + names + ", not known to run a release after 0.6.0");
    }
    auto warn = [&](std::string_view name, const char* text) {
        if (status.at(name).as_bool()) lines.emplace_back("WARNING", text);
    };
    if (const json::value& unclaimed = status.at("unclaimed_counters"); unclaimed != 0) {
        lines.emplace_back("WARNING",
                           "earlier ids of this replica have rights on " +
                               counted(unclaimed.to_number<std::uint64_t>(), "bounded counter") +
                               " that it may not spend; see 'weft "
                               "claim --help'");
    }
    warn("disk_full", "the disk is full: writes are refused until there is space");
    if (disk.at("remedy") != "") lines.emplace_back("WARNING", plain(disk.at("remedy")));
    if (auto lost = status.at("presence").at("messages_dropped").to_number<std::uint64_t>();
        lost > 0)
        lines.emplace_back("dropped", counted(lost, "message") + ": a link was too slow");
    add_distant(status, lines);
    warn_of_clocks(status, lines);
    for (const json::value& one : status.at("peers").as_array()) {
        const json::object& p = one.as_object();
        if (p.at("other_rules").as_bool()) {
            lines.emplace_back("WARNING",
                               plain_or_dash(p.at("name")) +
                                   " settles conflicts by other rules: it may read the same "
                                   "siblings differently");
        }
        if (!p.at("digest_mismatch").as_bool()) continue;
        std::string keys = plain_or_dash(p.at("digest_mismatch_keys"));
        lines.emplace_back("WARNING", "this replica and " + plain_or_dash(p.at("name")) +
                                          " differ though they saw the same changes" +
                                          (keys.empty() ? "" : "; in: " + keys));
    }
    add_health(status, checks, lines);
    lines.emplace(lines.begin(), "status", verdict_of(status, lines));
    for (const auto& [name, content] : lines) print_line(padded(name, 9) + "  " + content);

    const json::array& peers = status.at("peers").as_array();
    if (peers.empty()) return;
    std::vector<std::vector<std::string>> table{
        {"PEER", "STATE", "LAG ms", "LAG ops", "RTT us", "IN", "OUT", "CHANGES IN", "OUT"}};
    for (const json::value& one : peers) {
        const json::object& p = one.as_object();
        table.push_back({peer_label(p), state_of_peer(p), lag_of(p), plain_or_dash(p.at("lag_ops")),
                         plain_or_dash(p.at("rtt_us")), bytes_of(p.at("bytes_in")),
                         bytes_of(p.at("bytes_out")), plain_or_dash(p.at("changes_in")),
                         plain_or_dash(p.at("changes_out"))});
    }
    print_line("");
    print_table(table);
    for (std::size_t at = 0; at < peers.size(); ++at) {
        const json::object& p = peers[at].as_object();
        if (is_unreachable(p) && !p.at("error").is_null()) {
            print_line(table[at + 1][0] + ": " + plain_or_dash(p.at("error")));
        }
        if (is_unreachable(p) && !way_to(p).empty())
            print_line(table[at + 1][0] + ": it is reached through " + way_to(p));
    }
    print_links(peers);
    print_usage(status);
    print_link_progress(status);
}

} // namespace

int run(const status_command& args) {
    auto answer = ask_at_once(args.dir, "status", args.area);
    if (!answer) return complain(answer.error());
    if (args.json) {
        print_content(to_text(*answer));
        return done;
    }
    json::object checks; // they are of the whole member
    if (args.area.empty()) {
        if (auto health = ask_at_once(args.dir, "health"))
            checks = health->at("checks").as_object();
        if (answer->at("areas").at("partial") == true) {
            if (auto left = ask_at_once(args.dir, "pending"); left && left->at("uploaded") != true)
                answer->as_object()["pending"] = std::move(*left);
        }
    }
    print_status(answer->as_object(), checks);
    return done;
}

} // namespace weft
