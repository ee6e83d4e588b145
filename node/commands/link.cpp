#include "node/client.hpp"
#include "node/commands.hpp"
#include "node/terminal.hpp"

namespace weft {

int run(const link_command& args) {
    auto node = client::connect(args.dir);
    if (!node) return complain(node.error());
    bool of_all = args.action == "redial";
    auto answer = node->ask("POST", of_all ? target_of({"redial"})
                                           : target_of({"link", args.peer, args.action}));
    if (!answer) return complain(answer.error());
    print_line(of_all ? "dialing" : args.action + "d " + args.peer);
    return done;
}

} // namespace weft
