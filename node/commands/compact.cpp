#include "base/system/process.hpp"
#include "node/client.hpp"
#include "node/commands.hpp"
#include "node/progress_line.hpp"
#include "node/terminal.hpp"

#include <future>

namespace weft {
namespace {

std::string size_in(const boost::json::value& object, const char* field) {
    return bytes_text(object.at(field).to_number<double>());
}

// The request has no answer until the end, so a second connection asks how far it is.
result<boost::json::value> compact_with_progress(client& node, const compact_command& args) {
    auto answer = std::async(std::launch::async, [&] {
        return node.ask("POST", target_of({"compact"}, {{"area", args.area}}));
    });
    progress_line progress = progress_line::for_terminal();
    while (answer.wait_for(std::chrono::seconds(1)) != std::future_status::ready) {
        if (!progress.due()) continue;
        auto watcher = client::connect(args.dir);
        const auto status = watcher ? watcher->ask("GET", "/v1/status") : fail(watcher.error());
        if (!status) continue;
        const boost::json::value& disk = status->at("disk");
        progress.show_count("areas compacted",
                            disk.at("compacted_areas").to_number<std::uint64_t>(),
                            disk.at("areas_to_compact").to_number<std::uint64_t>());
    }
    return answer.get();
}

void print_compaction(const boost::json::value& report) {
    print_line("freed " + size_in(report, "freed_bytes") +
               "; logs, snapshots and blocks now take " + size_in(report, "after_bytes"));
    for (const boost::json::value& one : report.at("kept").as_array()) {
        const std::string area = plain(one.at("area"));
        print_line("kept " + size_in(one, "bytes") + " of " + plain(one.at("what")) +
                   (area.empty() ? "" : " in area '" + area + "'") + ": " + plain(one.at("why")));
    }
}

} // namespace

int run(const compact_command& args) {
    auto node = client::connect(args.dir);
    if (!node) return complain(node.error());
    print_error("after this, 'weft revert' can go back before now only with an archive");
    print_error("until the next snapshot, there is none to fall back on");
    if (!args.yes && is_terminal(standard_input) && !confirm("Compact?")) return data_problem;
    const auto report = compact_with_progress(*node, args);
    if (!report) return complain(report.error());
    if (args.json) {
        print_line(boost::json::serialize(*report));
    } else {
        print_compaction(*report);
    }
    return done;
}

} // namespace weft
