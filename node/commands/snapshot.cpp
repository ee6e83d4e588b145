#include "node/client.hpp"
#include "node/commands.hpp"
#include "node/progress_line.hpp"
#include "node/terminal.hpp"

namespace weft {
namespace {

// Of each area that is here. Gives the exit status.
int snapshot_areas(client& node) {
    std::vector<std::string> names;
    auto listed = each_area(node, "", [&](const boost::json::object& area) {
        if (area.at("state") != "not_here_yet") names.push_back(plain(area.at("name")));
    });
    if (!listed) return listed.error().code == errc::not_found ? done : complain(listed.error());
    progress_line progress = progress_line::for_terminal();
    int status = done;
    std::uint64_t written = 0;
    std::uint64_t size = 0;
    for (const std::string& name : names) {
        if (progress.due())
            progress.show(std::to_string(written) + " of " + counted(names.size(), "area"));
        auto answer = node.ask("POST", target_of({"snapshot"}, {{"area", name}}));
        if (answer) {
            ++written;
            size += answer->at("bytes").to_number<std::uint64_t>();
        } else if (answer.error().code != errc::not_held) { // else it was released meanwhile
            progress.clear();
            status = complain({answer.error().code, "area " + name + ": " + answer.error().detail});
            if (status == no_node) return status;
        }
    }
    progress.clear();
    if (written > 0)
        print_line("snapshots of " + counted(written, "area") + ", " + std::to_string(size) +
                   " bytes");
    return status;
}

} // namespace

int run(const snapshot_command& args) {
    auto node = client::connect(args.dir);
    if (!node) return complain(node.error());
    auto answer = node->ask("POST", target_of({"snapshot"}, {{"area", args.area.value_or("")}}));
    if (!answer) return complain(answer.error());
    const auto& written = answer->as_object();
    print_line("snapshot at log run " + plain(written.at("log_run")) + ", " +
               plain(written.at("bytes")) + " bytes");
    return args.area ? done : snapshot_areas(*node);
}

} // namespace weft
