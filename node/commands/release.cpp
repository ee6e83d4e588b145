#include "node/client.hpp"
#include "node/commands.hpp"
#include "node/terminal.hpp"
#include "node/wait_notice.hpp"

namespace weft {

int run(const release_command& args) {
    auto node = client::connect(args.dir);
    if (!node) return complain(node.error());
    std::string timeout_ms = ms_parameter(args.timeout_s);
    int status = done;
    for (const std::string& area : args.areas) {
        wait_notice waiting("a full member, to confirm that it has all of " + area);
        auto answer =
            node->ask("POST", target_of({"release", area},
                                        {{"timeout_ms", timeout_ms},
                                         {"accept_loss", args.accept_loss ? "true" : ""}}));
        if (answer) {
            print_line(area + (args.accept_loss
                                   ? " is erased here, with the changes that no member has"
                                   : " is released: erased here, kept by the other holders"));
            continue;
        }
        status = complain(answer.error());
        if (status == no_node) break;
    }
    return status;
}

} // namespace weft
