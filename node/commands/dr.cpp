#include "base/system/process.hpp"
#include "json/text.hpp"
#include "node/client.hpp"
#include "node/commands.hpp"
#include "node/drill/drill.hpp"
#include "node/drill/report.hpp"
#include "node/progress_line.hpp"
#include "node/terminal.hpp"
#include "server/runbooks/runbook_runner.hpp"

#include <chrono>
#include <cstdlib>
#include <thread>

namespace weft {
namespace json = boost::json;
namespace {

void print_steps(const json::object& book) {
    std::vector<std::vector<std::string>> table{{"STEP", "", "WHAT IT SAID", "TOOK"}};
    for (const json::value& one : book.at("steps").as_array())
        table.push_back({plain(one.at("name")), plain(one.at("state")), plain(one.at("said")),
                         plain(one.at("took_ms")) + " ms"});
    print_table(table, 3);
    print_line("");
    print_line(plain(book.at("name")) + ": " + (book.at("done").as_bool() ? "done" : "not done"));
}

void print_regions(const json::object& now) {
    std::vector<std::vector<std::string>> table{
        {"IF LOST NOW", "MEMBERS", "MISSING", "", "NOT KNOWN"}};
    for (const json::value& one : now.at("regions").as_array()) {
        std::string members = plain_list(one.at("members"));
        std::string unknown = plain_list(one.at("unknown"));
        const json::value& missing = one.at("missing");
        std::string region = plain(one.at("region"));
        table.push_back({region.empty() ? "(no region)" : region, members,
                         counted(missing.at("changes").to_number<std::uint64_t>(), "change"),
                         bytes_text(missing.at("bytes").to_number<double>()), unknown});
    }
    if (table.size() == 1) {
        print_line("no list of members yet: regions are known once one member joined another");
        return;
    }
    print_table(table, 5);
    for (const json::value& one : now.at("regions").as_array()) {
        const json::value* left = one.as_object().if_contains("majority_left");
        if (left == nullptr) continue;
        std::string region = plain(one.at("region"));
        if (one.at("primary_has_no_successor") == true)
            print_line(
                "WARNING: the primary must stay in region '" + region +
                "', where no other member votes. If it "
                "fails, you choose the next one; see --stay-in-region of 'weft primary set'");
        if (*left != false) continue;
        print_line(
            "WARNING: without " +
            (region.empty() ? "the members that have no region" : "region '" + region + "'") +
            " no majority of the voters is left, and you would need the runbook lose-majority. "
            "Linked voters in three regions avoid that");
    }
}

int print_status(const dr_command& args, const json::object& now) {
    auto last = last_drill(args.dir);
    if (args.json) {
        json::object all = now;
        all["last_drill"] = last ? *last : json::value();
        print_content(to_text(all));
        return done;
    }
    print_regions(now);
    print_line("");
    if (const json::value& how = now.at("last_failover"); how.is_object()) {
        print_line("last failover  " + plain_or_dash(how.at("elected")) + ": " +
                   plain(how.at("to")) + " after " + plain(how.at("elected_after_ms")) + " ms; " +
                   plain(how.at("why")));
    }
    print_line("last drill     " + (last ? plain(last->at("at")) + ": " + plain(last->at("verdict"))
                                         : std::string("none yet: 'weft dr drill'")));
    if (!now.at("runbook").is_object()) return done;
    print_line(std::string("runbook        ") +
               (now.at("runbook_runs").as_bool() ? "under way" : "the last one"));
    print_line("");
    print_steps(now.at("runbook").as_object());
    return done;
}

// One line, which is all that a runbook shows of a step.
int fail_over_at_node(const dr_command& args) {
    auto node = client::connect(args.dir);
    if (!node) return complain(node.error());
    const fail_over_options& target = args.target;
    auto report = node->ask(
        "POST", target_of({"fail-over"}),
        to_text(json::object{{"to_region", target.to_region},
                             {"to", target.to},
                             {"majority_is_lost", target.majority_is_lost},
                             {"timeout_s", static_cast<double>(target.timeout_ms) / 1'000}}));
    if (!report) return complain(report.error());
    if (args.json) {
        print_content(to_text(*report));
        return done;
    }
    std::string line = plain(report->at("to")) + " is the primary after " +
                       plain(report->at("recovery_ms")) + " ms";
    if (report->at("meets_rto") == false) line += ", which misses the RTO";
    const auto missing = report->at("missing_operations").to_number<std::uint64_t>();
    line += missing == 0 ? "; nothing is known to be missing"
                         : "; missing: " + counted(missing, "operation") + " of " +
                               plain(report->at("from"));
    if (report->at("meets_rpo") == false) line += ", which misses the RPO";
    if (!report->at("away").as_array().empty()) line += "; away: " + plain_list(report->at("away"));
    print_line(line);
    return done;
}

int print_plan(const runbook& book) {
    auto line = [](const char* name, const runbook_action& one) {
        if (one.what != runbook_action::kind::none)
            print_line("     " + padded(name, 7) + " " + to_string(one));
    };
    print_line(book.name);
    for (std::size_t at = 0; at < book.steps.size(); ++at) {
        const runbook_step& step = book.steps[at];
        print_line(padded(std::to_string(at + 1) + ".", 4) + " " + step.name);
        line("before", step.before);
        line("does", step.action);
        line("after", step.after);
        line("undo", step.undo);
    }
    return done;
}

int show(const dr_command& args, const json::object& book) {
    if (args.json) {
        print_content(to_text(book));
    } else {
        print_steps(book);
    }
    return book.at("done").as_bool() ? done : data_problem;
}

int run_here(const dr_command& args, const runbook& book, runbook_progress& progress) {
    progress.by = "this command";
    runbook_surroundings around{
        args.dir, {path_of_program()}, [](const runbook_progress&) -> result<void> { return {}; }};
    if (auto good = around.means.check(book); !good) return complain(good.error());
    auto worked = work_through(book, progress, around, {});
    if (!worked) return complain(worked.error());
    return show(args, json_of(progress, book));
}

error no_primary_goes_on() {
    return {errc::timed_out,
            "a runbook is under way, and there is no primary to go on with it. Choose one with "
            "'weft primary transfer NAME', or run a runbook at this node with --here"};
}

int run_by_primary(const dr_command& args, const runbook_progress& asked) {
    auto node = client::connect(args.dir);
    if (!node) return complain(node.error());
    auto begun = node->ask("POST", target_of({"dr"}), encode_runbook(asked));
    if (!begun && begun.error().code == errc::timed_out)
        begun.error().detail += ". If it is lost, run this with --here";
    if (!begun) return complain(begun.error());
    progress_line line = progress_line::for_terminal();
    constexpr std::chrono::minutes away_max(5);
    auto heard = std::chrono::steady_clock::now();
    auto led = heard;
    for (;;) { // this node may stop with the old primary; the next primary goes on
        auto now = node->ask("GET", target_of({"dr"}));
        if (now) heard = std::chrono::steady_clock::now();
        if (now && !now->at("runbook_runs").as_bool()) {
            line.clear();
            return show(args, now->at("runbook").as_object());
        }
        if (now && now->at("runbook").is_object()) {
            for (const json::value& one : now->at("runbook").at("steps").as_array()) {
                if (one.at("state") == "begun") line.show(plain(one.at("name")));
            }
        }
        auto role = node->ask("GET", target_of({"primary"}));
        if (!role || !role->at("primary").is_null()) led = std::chrono::steady_clock::now();
        if (std::chrono::steady_clock::now() - led > std::chrono::minutes(1)) {
            line.clear();
            return complain(no_primary_goes_on());
        }
        bool is_gone = std::chrono::steady_clock::now() - heard > away_max;
        if (!now && (is_gone || now.error().code != errc::unreachable))
            return complain(now.error());
        std::this_thread::sleep_for(std::chrono::milliseconds(200));
    }
}

int run_runbook(const dr_command& args, const runbook& book, runbook_progress asked) {
    auto led = has_lasting_primary(args.dir);
    // The files that the options name are those of this machine.
    if (args.here || args.store != store_options{} || args.dir_key.given())
        return run_here(args, book, asked);
    if (!led)
        return complain(
            {led.error().code, led.error().detail + ". With --here a runbook needs no node"});
    // A member that does not vote may not have noticed that the voters are gone.
    bool begins_anew = std::ranges::any_of(book.steps, [](const runbook_step& one) {
        return one.action.what == runbook_action::kind::weft &&
               (std::ranges::count(one.action.argv, "--again") > 0 ||
                std::ranges::count(one.action.argv, "--majority-is-lost") > 0);
    });
    if (begins_anew) return run_here(args, book, asked);
    if (*led) return run_by_primary(args, asked);
    auto now = ask_at_once(args.dir, "dr");
    if (now && now->at("runbook_runs").as_bool()) return complain(no_primary_goes_on());
    print_error("weft: nobody is the primary, so this command works through the runbook");
    return run_here(args, book, asked);
}

} // namespace

bool understands(const runbook& book, const std::string& dir) {
    if (!dir.empty()) set_environment_variable("WEFT_DIR", dir);
    for (const runbook_step& step : book.steps) {
        for (const runbook_action* one : {&step.before, &step.action, &step.after, &step.undo}) {
            if (one->what != runbook_action::kind::weft) continue;
            std::vector<const char*> argv{"weft"};
            for (const std::string& arg : one->argv) argv.push_back(arg.c_str());
            auto read = parse_command_line(static_cast<int>(argv.size()), argv.data());
            if (std::holds_alternative<command>(read)) continue;
            print_error("weft: the step '" + step.name + "' says: " + to_string(*one));
            return false;
        }
    }
    return true;
}

result<bool> has_lasting_primary(const std::string& dir) {
    auto began = std::chrono::steady_clock::now();
    for (;;) {
        auto now = ask_at_once(dir, "primary");
        if (!now) return fail(now.error());
        if (!now->at("enabled").as_bool()) return false;
        std::chrono::duration<double> silence(
            now->at("settings").at("silence_s").to_number<double>());
        const json::value& name = now->at("primary");
        bool has = !name.is_null();
        for (const json::value& one : now->at("voters").as_array()) {
            if (one.at("self").as_bool())
                has = has && (now->at("here") == true || now->at("heard") == true);
        }
        // A lease outlasts its majority by two silences.
        if (std::chrono::steady_clock::now() - began > silence * (has ? 2.5 : 4)) return has;
        std::this_thread::sleep_for(std::chrono::milliseconds(50));
    }
}

int run(const dr_command& args) {
    using what = dr_command::what;
    if (args.asked == what::list) {
        for (std::string_view name : shipped_runbooks()) {
            std::string_view text = shipped_runbook(name);
            print_line(padded(std::string(name), 14) +
                       std::string(text.substr(2, text.find('\n') - 2)));
        }
        return done;
    }
    if (args.asked == what::fail_over) return fail_over_at_node(args);
    if (args.asked == what::clean) {
        auto removed = clean_drills(args.dir);
        if (!removed) return complain(removed.error());
        print_line(std::to_string(*removed) + (*removed == 1 ? " copy" : " copies") + " removed");
        return done;
    }
    if (args.asked == what::status) {
        auto node = client::connect(args.dir);
        if (!node) return complain(node.error());
        auto now = node->ask("GET", target_of({"dr"}));
        if (!now) return complain(now.error());
        return print_status(args, now->as_object());
    }
    auto text = read_runbook(args.book);
    if (!text) return complain(text.error());
    if (args.asked == what::show) {
        print_lines(*text);
        return done;
    }
    if (args.asked == what::drill) return run_drill(args, *text);
    auto book = parse_runbook(*text, args.book, args.variables);
    if (!book) return complain(book.error());
    if (auto archive = args.variables.find("archive"); archive != args.variables.end())
        add_store_arguments(*book, archive->second, args.store);
    if (args.dir_key.given()) add_key_argument(*book, args.dir_key.file());
    if (!understands(*book, args.dir)) return data_problem;
    if (args.dry_run) return print_plan(*book);
    return run_runbook(args, *book, {args.book, *text, args.variables, {}, {}});
}

} // namespace weft
