#include "node/client.hpp"
#include "node/commands.hpp"
#include "node/terminal.hpp"

namespace weft {

int run(const watch_command& given) {
    auto node = client::connect(given.dir, given.area);
    if (!node) return complain(node.error());
    if (given.presence) return follow(*node, target_of({"watch"}, {{"presence", "true"}}));
    int status =
        follow(*node, target_of({"watch"}, {{"prefix", given.prefix}, {"from", given.from}}));
    if (status == no_node && !given.from.empty())
        say_error("weft: to go on without a gap, give --from the last position");
    return status;
}

} // namespace weft
