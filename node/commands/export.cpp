#include "base/limits.hpp"
#include "base/system/process.hpp"
#include "node/client.hpp"
#include "node/commands.hpp"
#include "node/commands/other_areas.hpp"
#include "node/progress_line.hpp"
#include "node/terminal.hpp"

namespace weft {

int run(const export_command& args) {
    auto node = client::connect(args.dir, args.area);
    if (!node) return complain(node.error());
    warn_if_state_is_awaited(*node, args.area);
    progress_line progress(is_terminal(standard_error) && !is_terminal(standard_output));
    std::uint64_t written = 0;
    std::uint64_t left_out = 0;
    result<void> whole = fail(errc::link_lost, "the node has ended its answer");
    auto ended =
        node->stream(target_of({"export"}, {{"prefix", args.prefix}}), [&](std::string_view line) {
            if (line.starts_with(R"({"weft":)")) {
                print_content(line);
                ++written;
                if (progress.due()) progress.show(std::to_string(written) + " objects");
                return true;
            }
            if (line == R"({"end":true})") {
                whole = {};
                return true;
            }
            const error why = error_in_answer(line, 200, "");
            if (!line.starts_with(R"({"key":)")) {
                whole = fail(why);
                return false;
            }
            progress.clear();
            print_error("weft: left out: " + why.detail);
            ++left_out;
            return true;
        });
    flush_output();
    progress.clear();
    if (!ended && ended.error().detail.starts_with("no such path")) {
        return complain({errc::incompatible,
                         "the node is of an older release, which cannot export "
                         "one moment: upgrade it, or use its own 'weft export'"});
    }
    if (!whole) {
        error why = ended ? whole.error() : ended.error();
        if (written > 0)
            why.detail +=
                "; the export is incomplete. A node also ends it if nothing is read for " +
                std::to_string(limits::http_idle_ms_max / 1000) + " s";
        return complain(why);
    }
    if (written + left_out == 0 && !args.prefix.empty()) {
        print_error("weft: nothing is exported: no key begins with '" + args.prefix +
                    "'. To export into a file, write: weft export > FILE");
    }
    if (args.area.empty() && args.prefix.empty()) warn_of_other_areas(*node, "export");
    warn_of_attachments(*node, args.area, "export");
    return left_out == 0 ? done : data_problem;
}

} // namespace weft
