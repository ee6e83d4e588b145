#include "health/report.hpp"

#include "base/bytes_text.hpp"
#include "base/name_list.hpp"
#include "clock/time_text.hpp"
#include "replica/types/engine_options.hpp"

#include <algorithm>

namespace weft {
namespace {

constexpr std::uint64_t little_space_bytes = 512U << 20U;
constexpr double little_space_share = 0.05;
constexpr double much_state_share = 0.9;
constexpr double much_log_share = 0.8;

double share_of(std::uint64_t part, std::uint64_t whole) {
    return static_cast<double>(part) / static_cast<double>(whole);
}

std::string percent(double share) {
    return std::to_string(static_cast<std::uint64_t>(share * 100)) + " %";
}

// Empty while the next snapshot of the largest area would fit even if it grew by half.
std::string snapshot_warning(const health_facts& now) {
    const disk_status& disk = now.status.disk;
    const std::uint64_t usable =
        now.disk_free_bytes + disk.spare_bytes + now.status.snapshot_bytes_written;
    const std::uint64_t room = usable - std::min(usable, disk.reserve_bytes);
    if (now.disk_bytes == 0 || disk.snapshot_bytes + disk.snapshot_bytes / 2 <= room) return "";
    return "the next snapshot of " +
           (disk.largest_area.empty() ? "the common area" : "area '" + disk.largest_area + "'") +
           " needs about " + rounded_bytes(disk.snapshot_bytes) + ", and the disk has room for " +
           rounded_bytes(room) +
           ". Once it does not fit, the log grows until the disk is full. Delete data, or add "
           "space";
}

health_finding disk_of(const health_facts& now) {
    health_finding out{"disk", health_level::pass, true, "there is space", std::nullopt, "bytes"};
    if (now.disk_bytes > 0) out.observed = static_cast<double>(now.disk_free_bytes);
    double share = now.disk_bytes == 0 ? 1 : share_of(now.disk_free_bytes, now.disk_bytes);
    if (now.status.disk_full) {
        out.level = health_level::fail;
        out.text = "the disk is full: writes are refused until there is space";
        if (!now.status.disk.remedy.empty()) out.text += ". " + now.status.disk.remedy;
    } else if (!now.status.disk.remedy.empty()) {
        out.level = health_level::warn;
        out.text = "the disk is so full that large writes are refused. " + now.status.disk.remedy;
    } else if (std::string warning = snapshot_warning(now); !warning.empty()) {
        out.level = health_level::warn;
        out.text = std::move(warning);
    } else if (now.disk_bytes > 0 &&
               (now.disk_free_bytes < little_space_bytes || share < little_space_share)) {
        out.level = health_level::warn;
        out.text = "only " + percent(share) + " of the disk is free";
    }
    return out;
}

// Of the budget that is nearest to its end. One full area beside the common one is no failure: the member
// serves the others.
health_finding memory_of(const replica_status& status) {
    auto share_or_0 = [](std::uint64_t part, std::uint64_t whole) {
        return whole == 0 ? 0 : share_of(part, whole);
    };
    double of_common = share_or_0(status.state_bytes, status.state_bytes_max);
    double of_area = share_or_0(status.areas.largest_state_bytes, status.state_bytes_max);
    double of_all = share_or_0(status.memory_bytes, status.memory_bytes_max);
    double share = std::max({of_common, of_area, of_all});
    health_finding out{"memory",
                       health_level::pass,
                       true,
                       "the state takes " + percent(share) + " of its budget",
                       static_cast<double>(status.state_bytes),
                       "bytes"};
    if (of_all > std::max(of_common, of_area)) {
        out.text =
            "all areas together take " + percent(share) + " of the memory that they may have";
        out.observed = static_cast<double>(status.memory_bytes);
    } else if (of_area > of_common) {
        out.text = "area '" + status.areas.largest + "' takes " + percent(share) + " of its budget";
        out.observed = static_cast<double>(status.areas.largest_state_bytes);
    }
    if (share >= much_state_share) out.level = health_level::warn;
    if (std::max(of_common, of_all) >= 1) out.level = health_level::fail;
    if (share >= 1) out.text += ": additions are refused until something is deleted";
    return out;
}

health_finding expiry_of(const replica_status& status) {
    std::uint64_t hidden = status.expired_objects + status.areas.expired_objects;
    const std::string& why =
        status.expiry_waits.empty() ? status.areas.expiry_waits : status.expiry_waits;
    return {"expiry",
            why.empty() ? health_level::pass : health_level::warn,
            false,
            why.empty() ? "expired objects are being removed"
                        : std::to_string(hidden) + " expired objects still take memory: " + why,
            static_cast<double>(hidden),
            "objects"};
}

health_finding log_of(const replica_status& status) {
    health_finding out{
        "log",  health_level::pass, true, "it takes writes", static_cast<double>(status.log_bytes),
        "bytes"};
    if (!status.damage.empty()) {
        out.level = health_level::warn; // the state in memory is right, so the replica stays ready
        out.text = status.damage;
        return out;
    }
    if (status.log_bytes_max == 0) return out;
    double share = share_of(status.log_bytes, status.log_bytes_max);
    if (share < much_log_share) return out;
    out.level = health_level::warn;
    out.text = "the log takes " + percent(share) + " of --log-bytes-max, because ";
    const bool is_for_others =
        status.log_held.empty() || std::ranges::any_of(status.log_held, [](const held_log& part) {
            return part.why.starts_with("not confirmed");
        });
    if (is_for_others) {
        out.text += "other members have not confirmed it: 'weft status' names them. Beyond the "
                    "limit they need the whole state";
    } else {
        out.text += "it is cut only at the older of two snapshots. 'weft compact' cuts it now, if "
                    "a new snapshot fits on the disk";
    }
    return out;
}

health_finding state_of(const replica_status& status) {
    if (status.awaits_restore)
        return {"state",      health_level::fail,
                true,         why_restore_is_awaited(status.name),
                std::nullopt, ""};
    if (status.awaits_archive && !status.awaits_state)
        return {"state",      health_level::fail,
                true,         "this replica started empty, and its archive has not answered yet",
                std::nullopt, ""};
    if (status.awaits_state) {
        std::string text = "this replica started empty, and the state of its peers is not here yet";
        if (!status.areas.partial && status.join_warnings.empty() &&
            std::ranges::all_of(status.peers,
                                [](const peer_status& one) { return one.name.empty(); }))
            text +=
                ". If this is the first member of a new cluster, start it once with --new-cluster";
        return {"state", health_level::fail, true, text, std::nullopt, ""};
    }
    return {"state",
            health_level::pass,
            true,
            "the state is loaded",
            static_cast<double>(status.objects),
            "objects"};
}

health_finding peer_of(const peer_status& peer, const replica_status& status) {
    const area_totals& areas = status.areas;
    bool is_metered = std::ranges::count(status.metered_peers, peer.name) > 0;
    health_finding out{"peer:" + (peer.name.empty() ? peer.url : peer.name),
                       health_level::pass,
                       false,
                       std::string(to_string(peer.state)),
                       static_cast<double>(peer.lag_ms) / 1'000,
                       "s"};
    if (is_metered && peer.state == peer_state::failed) out.text = "away, on a metered line";
    if (peer.stopped) out.text = "stopped";
    bool away = (peer.state == peer_state::failed && !peer.stopped && !is_metered) ||
                peer.state == peer_state::blocked;
    if (away) out.text += ": " + peer.error;
    const std::string via = status.way_to(peer.name);
    if (!via.empty()) out.text += "; it is reached through '" + via + "'";
    // A peer that is away, and had everything, is not known to lack anything.
    std::uint64_t lag_areas = areas.lacked_by(peer.name);
    std::string lag = std::to_string(peer.lag_ms / 1'000) + " s";
    if (peer.lag != lag_level::normal && peer.lag_ops > 0) {
        out.text += "; it is " + lag + " behind";
    } else if (peer.lag != lag_level::normal && !via.empty()) {
        out.text += "; it is behind on that way";
    } else if (peer.lag != lag_level::normal) {
        out.text +=
            areas.held > 0 ? "; it has all of the common area" : "; it has all that is here";
        out.text += ", and was last heard " + lag + " ago";
    }
    if (peer.lag != lag_level::normal && lag_areas > 0)
        out.text += "; " + std::to_string(lag_areas) + " of its areas changed since";
    if (peer.lag != lag_level::normal && areas.only_here > 0)
        out.text += "; " + std::to_string(areas.only_here) + " operations in areas are only here";
    if (peer.digest_mismatch)
        out.text += "; it differs though it saw the same changes: 'weft verify'";
    bool lacks = !peer.stopped || peer.lag_ops + lag_areas + areas.only_here > 0;
    if (away || (peer.lag != lag_level::normal && lacks) || peer.digest_mismatch)
        out.level = health_level::warn;
    return out;
}

// The members behind relays. Nothing if all is well with them.
std::optional<health_finding> distant_of(const std::vector<distant_member>& all) {
    constexpr std::size_t names_max = 10;
    std::string text;
    std::size_t troubled = 0;
    for (const distant_member& one : all) {
        const bool is_away = one.state == member_state::away;
        if (one.stopped || one.metered || (!is_away && one.lag == lag_level::normal)) continue;
        if (++troubled > names_max) continue;
        text += (text.empty() ? "'" : "; '") + one.name +
                (is_away ? "' is away" : "' is behind on the way through '" + one.via + "'");
    }
    if (troubled == 0) return std::nullopt;
    if (troubled > names_max) text += "; and " + std::to_string(troubled - names_max) + " more";
    return health_finding{"members",
                          health_level::warn,
                          false,
                          text + ": see 'weft members'",
                          static_cast<double>(troubled),
                          "members"};
}

health_finding backup_of(const replica_status& status) {
    const backup_record record = status.backups.value_or(backup_record());
    health_finding out{"backup",
                       health_level::pass,
                       false,
                       record.newest_ms == 0
                           ? "there is no backup yet"
                           : "the newest backup is of " + time_text(record.newest_ms),
                       std::nullopt,
                       ""};
    auto warn = [&](const std::string& text) {
        out.level = health_level::warn;
        out.text += "; " + text;
    };
    if (const std::string why = backup_failure(status); !why.empty()) {
        warn("the last attempt failed: " + why);
    } else if (record.late) {
        warn("the next one is overdue. The store may hang, or this program may never run long "
             "enough to make one");
    }
    if (record.verification_is_late)
        warn("the verification is overdue. It follows a backup, and may not get the time that it "
             "needs");
    if (!record.damage.empty())
        warn("the verification of " + time_text(record.verified_ms) + " failed: " + record.damage +
             ". See 'weft backups verify'");
    return out;
}

health_finding rpo_of(const health_facts& now) {
    const std::string target = "the RPO of " + std::to_string(now.targets.rpo_s) + " s";
    health_finding out{"rpo",
                       health_level::pass,
                       false,
                       target + " is kept",
                       static_cast<double>(now.rpo_ms) / 1'000,
                       "s"};
    if (now.rpo_ms <= now.targets.rpo_s * 1'000) return out;
    out.level = health_level::warn;
    out.text = target + " is missed: older changes are not known to be in another region, or in an "
                        "archive outside of this one. See 'weft dr status'";
    return out;
}

health_finding archive_of(const archive_status& status) {
    health_finding out{"archive", health_level::pass, false, status.place, std::nullopt, ""};
    if (!status.error.empty()) {
        out.text += ": " + status.error;
    } else if (status.late) {
        out.text += ": it does not advance; the store may hang, or be too slow";
    }
    if (!status.error.empty() || status.late) out.level = health_level::warn;
    auto add = [&](const std::vector<std::string>& all, const char* what) {
        for (std::size_t i = 0; i < all.size(); ++i) out.text += (i == 0 ? what : ", ") + all[i];
    };
    add(status.only_there, "; it has more than this member: ");
    add(status.missing, "; it lacks ");
    add(status.gaps, "; only a backup covers ");
    if (!status.only_there.empty() || !status.missing.empty()) out.level = health_level::warn;
    return out;
}

health_finding clock_of(const replica_status& status) {
    health_finding out{"clock",      health_level::pass,
                       false,        "the clock agrees with those of the other members",
                       std::nullopt, "s"};
    auto warn = [&](std::uint64_t ms, std::string text) {
        out.level = health_level::warn;
        out.observed = static_cast<double>(ms) / 1'000;
        out.text = std::move(text);
    };
    if (status.clock_behind_ms > 0) {
        warn(status.clock_behind_ms, "this machine's clock is behind those of most others: set it");
    } else if (!status.clocks_ahead.empty()) {
        const clock_ahead& first = status.clocks_ahead.front();
        warn(first.ahead_ms,
             "the clock of " + first.member + " is ahead: set it, and restart the node there");
    } else if (!status.clocks_differ.empty()) {
        warn(0, "this machine's clock and that of " + status.clocks_differ.front().member +
                    " differ: check which one is right");
    }
    return out;
}

// Never a failure: the member serves its other areas.
health_finding areas_of(const area_totals& areas) {
    health_finding out{"areas",
                       health_level::pass,
                       true,
                       "all held areas are here",
                       static_cast<double>(areas.held),
                       "areas"};
    if (areas.stopped + areas.not_here_yet == 0) return out;
    out.level = health_level::warn;
    out.text = "of " + std::to_string(areas.held) + " held";
    if (areas.stopped > 0) out.text += ", " + std::to_string(areas.stopped) + " stopped";
    if (areas.not_here_yet > 0)
        out.text += ", " + std::to_string(areas.not_here_yet) + " not here yet";
    out.text += ": 'weft areas' names them";
    if (areas.not_here_yet > 0 && areas.reaches_only_partial)
        out.text += ". This member is linked only with partial members, and only a full member can "
                    "give it an area: let it reach one";
    return out;
}

health_finding conflicts_of(const replica_status& status) {
    std::uint64_t waiting = status.conflicts_waiting + status.areas.conflicts_waiting;
    health_finding out{"conflicts",
                       health_level::pass,
                       false,
                       "none waits for a person",
                       static_cast<double>(waiting),
                       "conflicts"};
    if (waiting == 0) return out;
    out.level = health_level::warn;
    out.text = "they wait for a person: 'weft conflicts list'";
    if (status.areas.conflicts_waiting > 0) out.text += "; 'weft areas' says in which areas";
    return out;
}

// Nothing if all replicas that are known have the same rules.
std::optional<health_finding> rules_of(const replica_status& status) {
    constexpr std::size_t names_max = 10;
    const devices_with_other_rules& devices = status.devices.other_rules;
    const std::uint64_t count = status.other_rules.size() + devices.count;
    if (count == 0) return std::nullopt;
    std::vector<std::string> names = status.other_rules;
    names.insert(names.end(), devices.first.begin(), devices.first.end());
    names.resize(std::min(names.size(), names_max));
    std::string text;
    for (const std::string& name : names) text += (text.empty() ? "'" : ", '") + name + "'";
    if (count > names.size()) text += " and " + std::to_string(count - names.size()) + " more";
    text += count == 1 ? " has" : " have";
    text += " other conflict rules than this replica, and may read other values. ";
    text += status.rules_revision == 0
                ? "Store one set for all with 'weft rules set FILE', or give all the same rules"
                : "If that lasts, upgrade to a release that reads stored rules, or check the links";
    return health_finding{"rules", health_level::warn,         false,
                          text,    static_cast<double>(count), "replicas"};
}

// A device that waits for a reason of its own is no warning, or one stolen tablet could raise an alarm.
// A quota that runs out is one, because only an operator can raise it in time.
health_finding devices_of(const device_totals& devices) {
    health_finding out{"devices",
                       health_level::pass,
                       false,
                       std::to_string(devices.linked) + " of " + std::to_string(devices.enrolled) +
                           " are linked here",
                       static_cast<double>(devices.linked),
                       "devices"};
    if (devices.waiting > 0)
        out.text +=
            ", and " + std::to_string(devices.waiting) + " of them wait: 'weft devices' says why";
    if (devices.paused) {
        out.level = health_level::warn;
        out.text = "none is served since a restore. Revoke those that were revoked after the "
                   "backup, and run 'weft devices resume'";
    } else if (devices.waiting > 0 && !devices.why_all_wait.empty()) {
        out.level = health_level::warn;
        out.text = "the changes of all devices wait: " + devices.why_all_wait;
    } else if (!devices.nearly_full.empty()) {
        out.level = health_level::warn;
        out.text = devices.nearly_full;
    }
    return out;
}

health_finding waits_of(const own_device_status& own) {
    health_finding out{"device",
                       health_level::pass,
                       false,
                       "no member makes it wait",
                       static_cast<double>(own.waits.size()),
                       "waits"};
    if (own.waits.empty() && own.nearly_full.empty()) return out;
    out.level = health_level::warn;
    out.text = own.nearly_full;
    if (own.waits.empty()) return out;
    const device_wait& first = own.waits.front();
    out.text = (first.area.empty() ? "" : "area '" + first.area + "' waits: ") + first.why.detail;
    return out;
}

health_finding job_of(const job_status& job) {
    health_finding out{"job:" + job.name,
                       health_level::pass,
                       false,
                       job.is_running ? "it runs" : "it does not run here",
                       job.failures,
                       "failures"};
    if (job.failures > 0) {
        out.level = health_level::warn;
        out.text += "; its last failure: " + job.failure;
    }
    return out;
}

health_finding primary_of(const primary_status& primary) {
    health_finding out{"primary", health_level::pass, false, primary.name, std::nullopt, ""};
    auto away = std::count_if(primary.voters.begin(), primary.voters.end(),
                              [](const voter_status& one) { return !one.linked && !one.relayed; });
    if (primary.name.empty()) {
        out.level = health_level::warn;
        out.text = "nobody is the primary: " + primary.why;
    } else if (!primary.here && !primary.past.empty() && primary.past.front().caught_up_ms == 0) {
        out.level = health_level::warn;
        out.text += " is elected, and does not serve until it has caught up";
    } else if (away > 0) {
        out.level = health_level::warn;
        out.text += "; of " + std::to_string(primary.voters.size()) + " voters " +
                    std::to_string(away) + (away == 1 ? " is away" : " are away");
    }
    return out;
}

} // namespace

std::string_view to_string(health_level level) {
    switch (level) {
        case health_level::pass: return "pass";
        case health_level::warn: return "warn";
        case health_level::fail: return "fail";
    }
    return "unknown";
}

health_level health_report::level() const {
    health_level out = health_level::pass;
    for (const health_finding& one : findings)
        out = std::max(out, one.own ? one.level : std::min(one.level, health_level::warn));
    return out;
}

bool health_report::ready(const std::vector<std::string>& without) const {
    return std::none_of(findings.begin(), findings.end(), [&](const health_finding& one) {
        return one.makes_unready() &&
               std::find(without.begin(), without.end(), one.name) == without.end();
    });
}

std::string backup_failure(const replica_status& status) {
    const backup_record record = status.backups.value_or(backup_record());
    const auto& last = status.backup;
    if (!record.error.empty() || !last || last->error.empty()) return record.error;
    // What others put into the archive makes up for no backup at another place.
    const bool is_elsewhere =
        record.late_from_ms == 0 && status.archive && status.archive->place != last->place;
    return last->under_way || is_elsewhere || last->ended_ms > record.newest_ms
               ? last->place + ": " + last->error
               : "";
}

std::vector<health_finding> findings_of(const health_facts& now) {
    const replica_status& status = now.status;
    std::vector<health_finding> out{disk_of(now), log_of(status), memory_of(status),
                                    state_of(status)};
    std::string of_joining;
    for (const std::string& one : status.join_warnings)
        of_joining += (of_joining.empty() ? "" : "; ") + one;
    if (!of_joining.empty())
        out.push_back({"join", health_level::warn, false, of_joining, std::nullopt, ""});
    if (status.areas.held > 0) out.push_back(areas_of(status.areas));
    if (status.expired_objects + status.areas.expired_objects > 0) out.push_back(expiry_of(status));
    if (std::uint64_t listed = status.areas.void_changes; listed > 0) {
        out.push_back(
            {"void", health_level::warn, false,
             "a reset has left changes that were not written again: see 'weft void [--area AREA]'",
             static_cast<double>(listed), "changes"});
    }
    if (!now.draining.empty())
        out.push_back({"drain", health_level::fail, true, now.draining, std::nullopt, ""});
    for (const peer_status& peer : status.peers) {
        if (peer.state != peer_state::paused) out.push_back(peer_of(peer, status));
    }
    if (auto found = distant_of(status.distant)) out.push_back(*std::move(found));
    if (!status.behind_partial.empty()) {
        out.push_back({"relays", health_level::warn, false,
                       "only ways through partial members lead to " +
                           first_names(status.behind_partial) +
                           ", so the areas that those do not hold do not arrive. Repair or add a "
                           "link between the full members",
                       static_cast<double>(status.behind_partial.size()), "members"});
    }
    if (!status.devices.listening.empty() || status.devices.paused)
        out.push_back(devices_of(status.devices));
    if (status.device) out.push_back(waits_of(*status.device));
    if (const attachment_traffic& files = status.attachments; files.stuck > 0) {
        out.push_back({"attachments", health_level::warn, false,
                       (files.stuck > 1 ? std::to_string(files.stuck) + " are stuck; " : "") +
                           files.why_stuck,
                       static_cast<double>(files.stuck), "attachments"});
    }
    if (status.archive) out.push_back(archive_of(*status.archive));
    if (status.backup || status.backups) out.push_back(backup_of(status));
    if (now.targets.rpo_s != 0) out.push_back(rpo_of(now));
    out.push_back(clock_of(status));
    out.push_back(conflicts_of(status));
    std::string of_rules;
    for (const std::string& one : status.rule_warnings)
        of_rules += (of_rules.empty() ? "" : "; ") + one;
    if (!of_rules.empty())
        out.push_back({"stored_rules", health_level::warn, false, of_rules, std::nullopt, ""});
    if (auto found = rules_of(status)) out.push_back(*std::move(found));
    if (now.primary.enabled) {
        out.push_back(primary_of(now.primary));
    } else if (now.wants_primary && now.primary.token == 0) {
        out.push_back({"primary", health_level::warn, false,
                       "it is not enabled yet. That needs this member's state, an answer from "
                       "every address of `join`, and the consent of most members",
                       std::nullopt, ""});
    }
    for (const job_status& job : now.primary.jobs) out.push_back(job_of(job));
    return out;
}

} // namespace weft
