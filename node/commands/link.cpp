#include "node/client.hpp"
#include "node/commands.hpp"
#include "node/terminal.hpp"

namespace weft {

int run(const link_command& args) {
    auto node = client::connect(args.dir);
    if (!node) return complain(node.error());
    auto answer =
        node->ask("POST", target_of({"link", args.peer, args.pause ? "pause" : "resume"}));
    if (!answer) return complain(answer.error());
    print_line((args.pause ? "paused " : "resumed ") + args.peer);
    return done;
}

} // namespace weft
