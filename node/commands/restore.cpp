#include "base/shell_word.hpp"
#include "clock/time_text.hpp"
#include "json/values.hpp"
#include "node/commands.hpp"
#include "node/commands/plan_report.hpp"
#include "node/progress_line.hpp"
#include "node/terminal.hpp"
#include "node/wait_notice.hpp"
#include "recovery/opening.hpp"
#include "server/http/archive_json.hpp"
#include "server/http/members_json.hpp"
#include "server/http/primary_json.hpp"

#include <optional>

namespace weft {
namespace json = boost::json;
namespace {

std::string seconds_text(std::int64_t ms) {
    std::string out = std::to_string(ms / 1000) + "." + std::to_string(ms % 1000 / 100);
    return out + " s";
}

std::string command_to_set(const plan_shape& plan) {
    const plan_shape usual;
    std::string out = "weft topology set " + std::string(to_string(plan.kind));
    if (!plan.hub.empty() && plan.root != tree_root::ignored)
        out += " --hub " + word_for_shell(plan.hub);
    if (plan.fan_out != usual.fan_out) out += " --fan-out " + std::to_string(plan.fan_out);
    if (plan.redundancy != usual.redundancy)
        out += " --redundancy " + std::to_string(plan.redundancy);
    if (plan.inside != usual.inside) out += " --inside " + std::string(to_string(plan.inside));
    if (plan.between != usual.between) out += " --between " + std::string(to_string(plan.between));
    for (const planned_link& one : plan.links)
        out += " --link " + word_for_shell(one.dialer + "=" + one.acceptor);
    if (plan.search) out += " --search";
    return out;
}

// Without addresses, because they belong to the old machines.
std::string options_to_set(const member_settings& set) {
    std::string out;
    if (set.region) out += " --region " + word_for_shell(*set.region);
    if (set.cost) out += " --cost " + std::to_string(*set.cost);
    if (set.priority) out += " --priority " + std::to_string(*set.priority);
    if (set.observer) out += *set.observer ? " --observer yes" : " --observer no";
    return out;
}

std::vector<std::string> plan_commands(const restore_report& r, const std::string& dir) {
    std::vector<std::string> out;
    for (const auto& [name, set] : r.former_settings) {
        if (const std::string options = options_to_set(set); !options.empty())
            out.push_back("weft member set " + word_for_shell(name) + options);
    }
    if (r.former_plan) out.push_back(command_to_set(*r.former_plan));
    for (std::string& one : out) one += " --dir " + word_for_shell(dir);
    return out;
}

std::string command_for_primary(const primary_settings& how, const restore_command& args) {
    const std::string dir = " --dir " + word_for_shell(args.dir);
    if (!args.options.replace.empty()) return "weft dr fail-over --majority-is-lost" + dir;
    const primary_settings usual;
    std::string out = "weft primary enable";
    auto add = [&](const char* option, std::int64_t ms, std::int64_t usual_ms) {
        if (ms != usual_ms)
            out +=
                option + (ms < 0 ? "never" : to_text(json::value(static_cast<double>(ms) / 1'000)));
    };
    if (how.by != usual.by) out += " --promote " + std::string(to_string(how.by));
    add(" --failback ", how.failback_ms, usual.failback_ms);
    add(" --stop ", how.stop_ms, usual.stop_ms);
    add(" --heartbeat ", how.times.heartbeat_ms, usual.times.heartbeat_ms);
    add(" --silence ", how.times.silence_ms, usual.times.silence_ms);
    return out + (how.stays_in_region ? " --stay-in-region" : "") + dir;
}

// The warning is the last line, which is all that a runbook shows of a step.
void print_rules(const restore_report& r) {
    constexpr std::size_t shown_max = 10;
    if (r.rules_version == 0) return;
    for (std::size_t at = 0; at < std::min(r.rules.size(), shown_max); ++at)
        print_line("rule       " + r.rules[at]);
    if (r.rules.size() > shown_max)
        print_line("rule       and " + std::to_string(r.rules.size() - shown_max) +
                   " more; --json lists all");
    if (r.rules_revision > 0)
        return print_line("rules      revision " + std::to_string(r.rules_revision) +
                          " of the stored conflict rules comes with the data");
    print_line("warning    the backup was made under conflict rules, which are not restored. Start "
               "with the same ones (--config), or some keys may read other values");
}

void print(const restore_command& args, const restore_report& r) {
    bool dry = args.options.dry_run;
    print_line((dry ? "would restore " : "restored ") + counted(r.objects, "object") +
               (r.areas == 0 ? "" : ", with " + counted(r.areas, "area") + ",") + " into " +
               args.dir + ", as cluster '" + r.cluster + "'");
    print_line("from       " + (r.from.empty() ? "the first change on" : "backup " + r.from) +
               (r.areas > 0 ? " (areas may begin with backups of their own), " : ", ") +
               counted(r.changes, "change") + " replayed");
    if (r.newest_ms > 0) print_line("newest     change of " + time_text(r.newest_ms));
    print_line("complete   " +
               (r.complete_ms == 0
                    ? std::string("not known: some members have archived nothing yet")
                    : "until " + time_text(r.complete_ms) +
                          (r.areas == 0 ? ": all that members did up to then is in it"
                                        : ": all that full members had by then is in it")));
    for (const std::string& member : r.open) print_line("missing?   later changes of " + member);
    for (const std::string& member : r.by_own_clock) {
        print_line("too new?   changes of " + member +
                   ": no other member had them at that time, so only its own clock dates them");
    }
    if (r.left_out_operations > 0) {
        print_line(
            "left out   " + std::to_string(r.left_out_operations) +
            " later operations, for others before them are missing; 'weft backups repair' has "
            "members bring them");
    }
    for (const std::string& area : r.on_ended_timeline) {
        print_line("timeline   " + (area.empty() ? "the common area" : "area '" + area + "'") +
                   " is on a timeline that has ended; the cluster went on without it");
    }
    if (r.ended_changes > 0) {
        print_line("left out   " + counted(r.ended_changes, "change") +
                   " of a timeline that has ended; see 'weft backups timelines'");
    }
    for (const std::string& area : r.unknown_areas) print_line("left out   area " + area);
    if (r.attachments > 0)
        print_line("with       " + counted(r.attachments, "attachment") + ", " +
                   bytes_text(static_cast<double>(r.attachment_bytes)));
    for (const std::string& one : r.lost_attachment_names) print_line("left out   " + one);
    if (r.lost_attachments > r.lost_attachment_names.size())
        print_line("left out   " +
                   counted(r.lost_attachments - r.lost_attachment_names.size(), "more attachment"));
    for (const std::string& change : r.torn_changes) print_line("only       " + change);
    std::string writers;
    for (const auto& [member, ids] : r.writers)
        writers += (writers.empty() ? "" : ", ") + member +
                   (ids == 1 ? "" : " (" + std::to_string(ids) + " ids)");
    if (!writers.empty()) print_line("written by " + writers);
    print_line("checked    " + digest_text(r.compared, r.unchecked));
    print_line("took       " + seconds_text(r.readable_ms) + " until it could be read" +
               (dry ? "" : ", " + seconds_text(r.writable_ms) + " until it was on the disk"));
    if (r.devices > 0) {
        print_line("devices    " + std::to_string(r.devices) +
                   ", not served yet: revoke those that were revoked since, "
                   "and run 'weft devices resume'");
    }
    if (r.paused_tokens > 0) {
        print_line("tokens     " + std::to_string(r.paused_tokens) + ", paused" +
                   (args.options.replace.empty()
                        ? ":"
                        : " until the state of another member has come. Without one,") +
                   " revoke those that were revoked since, and run 'weft token resume'");
    }
    if (const auto commands = plan_commands(r, args.dir); !commands.empty()) {
        print_line("plan       the backup had: " + describe(r.former_plan.value_or(plan_shape())) +
                   ". A new cluster begins as a plain mesh. When its members have joined, run:");
        for (const std::string& one : commands) print_line("           " + one);
    }
    if (r.former_primary) {
        print_line(args.options.replace.empty()
                       ? "primary    the cluster had one, and a new cluster has none. When its "
                         "members have joined, run:"
                       : "primary    the cluster had one. If most voters have lost their disks, "
                         "none is elected until you run:");
        print_line("           " + command_for_primary(*r.former_primary, args));
    }
    if (dry) return;
    std::string start = "start it   weft serve --dir " + word_for_shell(args.dir) +
                        dir_key_words(args.options.dir_key);
    if (!args.options.store.key_file.empty() && !args.options.dir_key.given())
        print_line("note       the archive is encrypted, but this directory is not; see --dir-key");
    if (args.options.replace.empty()) {
        const std::string& name = args.options.name;
        print_line(start + (name.empty() ? "" : " --name " + word_for_shell(name)));
        print_line(
            "note       this is a new cluster. If other members still run, restore with --replace "
            "NAME");
    } else {
        print_line(start + " --cluster " + word_for_shell(r.cluster) + " --name " +
                   word_for_shell(args.options.replace) +
                   " …, as before; see 'weft claim --help' for its bounded counters");
        if (r.areas > 0)
            print_line(
                "note       this is a full member. A partial one starts empty, with its --hold");
    }
}

json::object json_of(const restore_report& r, const restore_command& args) {
    const std::string& dir = args.dir;
    json::object writers;
    for (const auto& [member, ids] : r.writers) writers[member] = ids;
    json::object out{
        {"cluster", r.cluster},
        {"dir", dir},
        {"from", r.from},
        {"objects", r.objects},
        {"areas", r.areas},
        {"devices", r.devices},
        {"paused_tokens", r.paused_tokens},
        {"attachments", r.attachments},
        {"attachment_bytes", r.attachment_bytes},
        {"lost_attachments", r.lost_attachments},
        {"lost_attachment_names",
         json::array(r.lost_attachment_names.begin(), r.lost_attachment_names.end())},
        {"areas_left_out", json::array(r.unknown_areas.begin(), r.unknown_areas.end())},
        {"torn_changes", json::array(r.torn_changes.begin(), r.torn_changes.end())},
        {"changes_replayed", r.changes},
        {"newest_change", time_or_null(r.newest_ms)},
        {"complete_until", time_or_null(r.complete_ms)},
        {"digest_compared", r.compared},
        {"changes_since_compared", r.unchecked},
        {"version_vector", json_of(r.upto)},
        {"open", json::array(r.open.begin(), r.open.end())},
        {"by_own_clock", json::array(r.by_own_clock.begin(), r.by_own_clock.end())},
        {"left_out_operations", r.left_out_operations},
        {"on_ended_timeline", json::array(r.on_ended_timeline.begin(), r.on_ended_timeline.end())},
        {"ended_changes", r.ended_changes},
        {"may_lack_members", r.may_lack_members},
        {"replica_ids", std::move(writers)},
        {"readable_ms", r.readable_ms},
        {"writable_ms", r.writable_ms}};
    if (const auto commands = plan_commands(r, dir); !commands.empty()) {
        out["former_plan"] = weft::json_of(r.former_plan.value_or(plan_shape()));
        out["plan_commands"] = json::array(commands.begin(), commands.end());
    }
    if (r.former_primary) {
        out["former_primary"] = weft::json_of(*r.former_primary);
        out["primary_command"] = command_for_primary(*r.former_primary, args);
    }
    if (r.rules_version != 0) {
        out["rules_version"] = to_hex(r.rules_version);
        out["rules_revision"] = r.rules_revision;
        out["rules"] = json::array(r.rules.begin(), r.rules.end());
    }
    return out;
}

} // namespace

int run(const restore_command& args) {
    warn_of_exposed(args.options.store);
    warn_of_exposed(args.options.dir_key.file());
    progress_line line = progress_line::for_terminal();
    restore_options options = args.options;
    if (options.name.empty()) options.name = default_member_name(args.dir);
    std::optional<wait_notice> waiting(args.url);
    options.waits = [&](const std::string& why) { waiting->is_hindered_by(why); };
    auto made = restore(args.url, args.dir, options,
                        [&](std::string_view what, std::uint64_t done, std::uint64_t all) {
                            waiting->moved();
                            line.show_count(what, done, all);
                        });
    waiting.reset();
    line.clear();
    if (!made) return complain(made.error());
    if (!args.report_file.empty()) {
        if (auto saved = write_file(args.report_file, to_text(json_of(*made, args))); !saved)
            return complain(saved.error());
    }
    if (args.json) {
        print_content(to_text(json_of(*made, args)));
    } else {
        print(args, *made);
        print_rules(*made);
    }
    if (made->may_lack_members) {
        print_error("weft: warning: this cluster has no list of members, so the backup knows only "
                    "those that wrote. If there are others, name them with --peer at the first "
                    "start. Otherwise expiry can erase keys that they have renewed since");
    }
    return done;
}

} // namespace weft
