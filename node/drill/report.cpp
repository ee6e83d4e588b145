#include "node/drill/report.hpp"

#include "base/system/paths.hpp"
#include "json/text.hpp"
#include "node/commands.hpp"
#include "node/terminal.hpp"

#include <fstream>

namespace weft {
namespace json = boost::json;
namespace {

// Escaped, so that text from members, steps and programs cannot end a line of the report.
std::string printable_text(const json::value& part) { return one_line(plain(part)); }

std::string report_line(const std::string& label, const std::string& text) {
    return padded(label, 20) + one_line(text) + "\n";
}

std::string missing_lines(const json::value& exposed) {
    constexpr std::size_t parts_shown = 10;
    auto count = [](const json::value& number, const char* noun) {
        return counted(number.to_number<std::uint64_t>(), noun);
    };
    std::string out =
        report_line("missing now", count(exposed.at("missing").at("operations"), "operation") +
                                       " of the real cluster");
    std::size_t shown = 0;
    for (const json::value& part : exposed.at("parts").as_array()) {
        if (shown++ == parts_shown) return out + report_line("", "and more: see --json");
        const json::value* area = part.as_object().if_contains("area");
        out +=
            report_line("", count(part.at("operations"), "operation") +
                                (part.at("member") == "" ? "" : " of " + plain(part.at("member"))) +
                                (area == nullptr || *area == "" ? "" : " in area " + plain(*area)) +
                                " from " + plain(part.at("from")) + " on");
    }
    return out;
}

std::string drill_text(const json::object& report) {
    const json::value& lost = report.at("lost");
    std::string out = "drill of " + printable_text(report.at("at")) + ": " +
                      (lost == "all"    ? "every member"
                       : lost == "none" ? "no member"
                                        : "region '" + printable_text(lost) + "'") +
                      " is lost; the copy had " +
                      counted(report.at("members").to_number<std::uint64_t>(), "member") +
                      " with " +
                      counted(report.at("objects").to_number<std::uint64_t>(), "object") + "\n\n";
    for (const json::value& one : report.at("runbook").at("steps").as_array())
        out += "  " + padded(printable_text(one.at("state")), 14) + printable_text(one.at("name")) +
               (one.at("said") == "" ? "" : ": " + printable_text(one.at("said"))) + "\n";
    const json::value& took = report.at("rto_ms");
    const json::value& wanted = report.at("wanted_rto_s");
    out += "\n" + report_line("work went on after",
                              (took.is_null() ? "-" : plain(took) + " ms") + " (wanted: " +
                                  (wanted.is_null() ? "not said" : plain(wanted) + " s") + ")");
    if (const json::value& job = report.at("job_ms"); !job.is_null())
        out += report_line("a job ran after",
                           plain(job) + (report.at("job_is_fenced") == true ? " ms (fenced)"
                                                                            : " ms (not fenced)"));
    if (report.at("missing").is_object()) out += missing_lines(report.at("missing"));
    for (auto [field, label] : {std::pair{"needed", "needed from there"},
                                {"left_out", "left out"},
                                {"outside_checks", "really called"},
                                {"notes", "note"}}) {
        for (const json::value& one : report.at(field).as_array())
            out += report_line(label, plain(one));
    }
    out += "\nverdict: " + printable_text(report.at("verdict")) + "\n";
    for (const json::value& one : report.at("wrong").as_array())
        out += "  " + printable_text(one) + "\n";
    return out;
}

} // namespace

std::string drills_folder(const std::string& dir) {
    return without_last_separators(absolute_path(dir)) + ".drills";
}

int publish_drill(const dr_command& args, const json::object& report) {
    std::string readable = drill_text(report);
    auto write_report = [&](const std::string& base) {
        auto saved = write_file(base + ".txt", readable);
        return saved ? write_file(base + ".json", to_text(report) + '\n') : saved;
    };
    (void)write_report(drills_folder(args.dir) + "/last");
    auto written = args.report.empty() ? result<void>() : write_report(args.report);
    if (args.json) {
        print_content(to_text(report));
    } else {
        print_lines(readable);
    }
    if (!written) return complain(written.error());
    return report.at("wrong").as_array().empty() ? done : data_problem;
}

std::optional<json::object> last_drill(const std::string& dir) {
    std::ifstream file(native_path(drills_folder(dir) + "/last.json"));
    std::string text((std::istreambuf_iterator<char>(file)), {});
    auto parsed = parse_json(text);
    if (!parsed || !parsed->is_object()) return std::nullopt;
    return parsed->as_object();
}

} // namespace weft
