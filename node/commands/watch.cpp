#include "node/client.hpp"
#include "node/commands.hpp"
#include "node/terminal.hpp"

namespace weft {

int run(const watch_command& args) {
    auto node = client::connect(args.dir, args.area);
    if (!node) return complain(node.error());
    if (args.presence) return follow(*node, target_of({"watch"}, {{"presence", "true"}}));
    int status =
        follow(*node, target_of({"watch"}, {{"prefix", args.prefix}, {"from", args.from}}));
    if (status == no_node && !args.from.empty())
        print_error("weft: to resume without a gap, pass the last position to --from");
    return status;
}

} // namespace weft
