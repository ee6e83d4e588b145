#include "json/text.hpp"
#include "node/client.hpp"
#include "node/commands.hpp"
#include "node/progress_line.hpp"
#include "node/terminal.hpp"

#include <set>

namespace weft {
namespace json = boost::json;
namespace {

// What one pass over the keys did, or would do.
struct move_tally {
    std::uint64_t keys = 0;
    std::uint64_t bytes = 0;
    std::uint64_t changes = 0;
    json::array left;
    std::optional<error> failed; // it ended early
};

move_tally move_keys(client& node, const area_move_command& args, bool dry_run) {
    move_tally out;
    progress_line progress = progress_line::for_terminal();
    std::string timeout_ms = ms_parameter(args.from.timeout_s);
    std::set<std::string> named(args.keys.begin(), args.keys.end());
    for (std::string after;;) {
        const std::string key = named.empty() ? "" : named.extract(named.begin()).value();
        std::string target = target_of({"move"}, {{"prefix", args.prefix},
                                                  {"key", key},
                                                  {"force", args.force ? "true" : ""},
                                                  {"if_synced", args.if_synced ? "true" : ""},
                                                  {"to", args.to},
                                                  {"strip_prefix", args.strip_prefix ? "true" : ""},
                                                  {"dry_run", dry_run ? "true" : "false"},
                                                  {"after", after},
                                                  {"ack", args.from.ack},
                                                  {"timeout_ms", timeout_ms}});
        // The node requires these two parameters, and target_of leaves empty ones out.
        if (args.prefix.empty() && key.empty()) target += "&prefix=";
        if (args.to.empty()) target += "&to=";
        auto batch = node.ask("POST", target);
        if (!batch && batch.error().code == errc::not_found && args.keys.size() > 1) {
            out.left.push_back(json::object{
                {"key", key}, {"code", "not_found"}, {"detail", batch.error().detail}});
            if (named.empty()) return out;
            continue;
        }
        if (!batch) {
            out.failed = batch.error();
            return out;
        }
        auto keys = batch->at("keys").to_number<std::uint64_t>();
        out.keys += keys;
        out.bytes += batch->at("bytes").to_number<std::uint64_t>();
        if (keys > 0) ++out.changes;
        for (json::value& one : batch->at("left").as_array()) out.left.push_back(std::move(one));
        if (!named.empty()) continue;
        if (batch->at("next").is_null()) return out;
        after = batch->at("next").as_string();
        if (progress.due())
            progress.show(counted(out.keys, "key") + (dry_run ? " looked at" : " moved"));
    }
}

std::string area_for_people(const std::string& name) {
    return name.empty() ? "the common area" : "the area " + name;
}

void print_tally(const move_tally& tally, const area_move_command& args, bool dry_run) {
    constexpr std::size_t left_shown = 20;
    std::string verb = dry_run ? "would be left: " : "left: ";
    for (std::size_t at = 0; at < tally.left.size() && at < left_shown; ++at)
        print_line(verb + plain(tally.left[at].at("key")) + ": " +
                   plain(tally.left[at].at("detail")));
    if (tally.left.size() > left_shown)
        print_line("… and " + std::to_string(tally.left.size() - left_shown) +
                   " more; --json names all");
    print_line(counted(tally.keys, "key") + " (" + bytes_text(static_cast<double>(tally.bytes)) +
               ") " + (dry_run ? "would move" : "moved") + " from " +
               area_for_people(args.from.area) + " to " + area_for_people(args.to) +
               (args.strip_prefix ? ", without the prefix '" + args.prefix + "'" : "") +
               (tally.left.empty() ? "" : "; " + counted(tally.left.size(), "key") + " left"));
}

} // namespace

int run(const area_move_command& args) {
    auto node = connect_to_write(args.from);
    if (!node) return complain(node.error());
    if (!args.dry_run && !args.json && !args.yes) {
        move_tally plan = move_keys(*node, args, true);
        if (plan.failed) return complain(*plan.failed);
        print_tally(plan, args, true);
        if (plan.keys == 0) return plan.left.empty() ? done : data_problem;
        if (!confirm("Only members that hold " + area_for_people(args.to) +
                     " will have these keys. Go on?")) {
            print_error("weft: nothing was moved");
            return data_problem;
        }
    }
    move_tally tally = move_keys(*node, args, args.dry_run);
    if (args.json) {
        print_content(to_text(json::object{{"keys", tally.keys},
                                           {"bytes", tally.bytes},
                                           {"changes", tally.changes},
                                           {"left", tally.left},
                                           {"dry_run", args.dry_run}}));
    } else if (!tally.failed || tally.keys > 0) {
        print_tally(tally, args, args.dry_run);
    }
    if (!tally.failed) return tally.left.empty() ? done : data_problem;
    int status = complain(*tally.failed);
    if (tally.keys > 0 && !args.dry_run)
        print_error("weft: each key is in one of the two areas; the same command moves the rest");
    return status;
}

} // namespace weft
