#include "base/name_list.hpp"
#include "json/text.hpp"
#include "node/client.hpp"
#include "node/commands.hpp"
#include "node/terminal.hpp"
#include "node/wait_notice.hpp"
#include "server/http/archive_json.hpp"

#include <cstdint>
#include <string>
#include <vector>

namespace weft {
namespace json = boost::json;
namespace {

std::uint64_t number_in(const json::object& from, std::string_view name) {
    return from.at(name).to_number<std::uint64_t>();
}

void print_deeds(const json::object& plan) {
    const json::array& deeds = plan.at("who").as_array();
    if (deeds.empty()) return;
    std::vector<std::vector<std::string>> table{
        {"WHO", "DID", "FROM", "UNTIL", "FIRST CHANGE", "KEYS", "CHANGES"}};
    for (const json::value& one : deeds) {
        table.push_back({plain(one.at("member")), plain(one.at("did")),
                         plain_or_dash(one.at("begun")), plain_or_dash(one.at("ended")),
                         plain(one.at("first_change")), plain(one.at("keys")),
                         plain(one.at("changes"))});
    }
    print_table(table, 5);
    print_line("");
}

void print_keys(const json::object& plan, std::size_t most) {
    const json::array& list = plan.at("list").as_array();
    if (list.empty()) return;
    std::vector<std::vector<std::string>> table{
        {"KEY", "WOULD", "CHANGED BY", "LAST CHANGE", "AT"}};
    for (const json::value& each : list) {
        if (table.size() > most) break;
        const json::object& one = each.as_object();
        std::string who = plain_list(one.at("changed_by"));
        const json::value& way = one.at("way");
        std::string would = way == "returns"   ? "come back"
                            : way == "goes"    ? "be deleted"
                            : way == "expired" ? "stay expired"
                                               : "change";
        table.push_back({plain(one.at("key")), would, who.empty() ? "-" : who,
                         plain_or_dash(one.at("change")), plain_or_dash(one.at("changed"))});
    }
    print_table(table, 5);
    auto keys = number_in(plan, "keys");
    if (keys + 1 > table.size())
        print_line("… and " + std::to_string(keys + 1 - table.size()) + " more");
}

void print_plan(const json::object& plan, const revert_request& asked, std::size_t keys_shown) {
    print_deeds(plan);
    print_keys(plan, keys_shown);
    auto going = number_in(plan, "going");
    if (going > 0 && asked.change.empty()) {
        print_line("WARNING: " + counted(going, "key") +
                   (going == 1 ? " is newer than that moment, and would be deleted"
                               : " are newer than that moment, and would be deleted") +
                   "; --deleted only brings back what was deleted since");
    }
}

void print_skipped(const json::object& done, bool is_dry_run) {
    std::uint64_t skipped = number_in(done, "skipped");
    if (skipped == 0) return;
    print_line(counted(skipped, "object") + " cannot go back, and " +
               (is_dry_run     ? "would be"
                : skipped == 1 ? "was"
                               : "were") +
               " left out:");
    const json::array& names = done.at("skipped_objects").as_array();
    for (const json::value& one : names) print_line("  " + plain(one));
    if (skipped > names.size())
        print_line("  … and " + std::to_string(skipped - names.size()) + " more");
}

void print_attachments(const json::object& done) {
    if (std::uint64_t count = number_in(done, "returned_attachments"); count > 0)
        print_line(counted(count, "attachment") + " came back from the archive");
    if (std::uint64_t count = number_in(done, "lost_attachments"); count > 0) {
        print_error("weft: warning: of " + counted(count, "attachment") +
                    ", only the reference is back:");
        for (const json::value& one : done.at("lost_attachment_names").as_array())
            print_error("  " + plain(one));
    }
}

void warn_of_doubts(const json::object& done) {
    std::vector<std::string> unread;
    for (const json::value& one : done.at("unread_writers").as_array())
        unread.push_back(plain(one));
    if (!unread.empty()) {
        print_error("weft: warning: changes of " + first_names(unread) +
                    " are missing from the log or archive, as after a state transfer, so they "
                    "count as later than the "
                    "undone change. If they were concurrent and wrote its keys, the result can be "
                    "wrong. Check those keys, or revert at a member that was linked");
    }
    if (number_in(done, "keys") == 0) return;
    if (const std::uint64_t unseen = number_in(done, "unseen_operations"); unseen > 0) {
        print_error("weft: warning: the archive's moment has " + counted(unseen, "operation") +
                    " that this member has never had. The revert writes their effects anew, so "
                    "counters, texts and lists have them twice if they still arrive. 'weft status' "
                    "says what the member lacks");
    }
    if (const std::uint64_t late = number_in(done, "late_devices"); late > 0) {
        print_error(
            "weft: warning: changes of " + counted(late, "device") +
            " count as later because they came here after that time, but their stamps do not "
            "confirm it. If a link between other members was down then, revert at the device's "
            "member, "
            "or with --archive");
    }
}

void print_end(const json::object& done, const revert_request& asked) {
    auto keys = number_in(done, "keys");
    std::string to = !done.at("moment").is_null() ? " as of " + plain(done.at("moment"))
                     : asked.change.empty()       ? " as of that moment"
                                                  : " as they would without that change";
    if (done.at("other_areas") != 0) {
        print_error("weft: warning: that change wrote in " +
                    counted(number_in(done, "other_areas"), "more area") +
                    ", where it stays; 'weft revert --area AREA' undoes it there");
    }
    print_skipped(done, asked.dry_run);
    print_attachments(done);
    if (const std::uint64_t expired = number_in(done, "expired"); expired > 0) {
        print_line(counted(expired, "key") + " cannot come back: expired meanwhile");
        keys -= expired;
        if (keys == 0) return;
    }
    if (keys == 0 && number_in(done, "skipped") + number_in(done, "returned_attachments") > 0)
        return print_line("nothing else to do");
    if (keys == 0 && asked.deleted) return print_line("nothing to do: nothing was deleted since");
    if (keys == 0) return print_line("nothing to do: all keys look" + to);
    std::string operations = counted(number_in(done, "operations"), "operation");
    if (asked.deleted) {
        print_line(counted(keys, "key") +
                   (asked.dry_run ? " would come back: "
                    : keys == 1   ? " is there again: "
                                  : " are there again: ") +
                   operations);
    } else {
        print_line(counted(keys, "key") + " " +
                   (asked.dry_run ? "would look again"
                    : keys == 1   ? "looks again"
                                  : "look again") +
                   to + ": " + operations +
                   (asked.dry_run ? "" : ", in " + plain(done.at("took_ms")) + " ms"));
    }
    auto kept = number_in(done, "kept");
    if (kept > 0 && asked.deleted) {
        print_line(
            "what was written there since stays; increments since are added to the old numbers");
    } else if (kept > 0 && !asked.change.empty()) {
        print_line("what was written there since stays");
    } else if (kept > 0) {
        print_line(counted(kept, "part") + " not reverted: somebody wrote there meanwhile");
    }
}

result<json::value> ask_revert(client& node, const revert_request& asked) {
    wait_notice waiting("the node, which looks for the past in " +
                        (asked.archive.empty() ? "its log and its archive" : asked.archive));
    return node.ask("POST", target_of({"revert"}), to_text(json_of(asked)));
}

} // namespace

int run(const revert_command& args) {
    constexpr std::size_t keys_shown = 10; // before somebody is asked
    warn_of_exposed(args.what.store);
    auto node = client::connect(args.dir, args.area);
    if (!node) return complain(node.error());
    if (args.forget) {
        auto forgotten = node->ask("DELETE", target_of({"revert"}));
        if (!forgotten) return complain(forgotten.error());
        print_line(args.json ? "{}" : "the unfinished revert is forgotten; another one can begin");
        return done;
    }
    revert_request wanted = args.what;
    bool previews = !wanted.dry_run && !args.json && !args.yes;
    json::value moment;
    if (previews) {
        wanted.dry_run = true;
        auto plan = ask_revert(*node, wanted);
        if (!plan) return complain(plan.error());
        const json::object& would = plan->as_object();
        print_plan(would, wanted, keys_shown);
        warn_of_doubts(would);
        if (wanted.change.empty() && number_in(would, "going") > 0 && !confirm("Go on?")) {
            print_error("weft: nothing was changed");
            return data_problem;
        }
        wanted.dry_run = false;
        moment = would.at("moment");
        if (wanted.change.empty()) {
            // An age means another moment by now, and what came since was not in the summary.
            wanted.to = {plain(would.at("to")), {}};
            wanted.since = plain(would.at("since"));
        }
        if (number_in(would, "keys") == 0 && wanted.archive.empty()) { // else files may come back
            print_end(would, wanted);
            return done;
        }
    }
    auto answer = ask_revert(*node, wanted);
    if (!answer) return complain(answer.error());
    if (previews) answer->as_object()["moment"] = moment; // as it was typed
    if (args.json) {
        print_content(to_text(*answer));
    } else {
        if (wanted.dry_run) print_plan(answer->as_object(), wanted, SIZE_MAX - 1);
        if (!previews) warn_of_doubts(answer->as_object());
        print_end(answer->as_object(), wanted);
    }
    return done;
}

} // namespace weft
