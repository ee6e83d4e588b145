#include "node/client.hpp"
#include "node/commands.hpp"
#include "node/terminal.hpp"

namespace weft {

int run(const reload_command& args) {
    auto node = client::connect(args.dir);
    if (!node) return complain(node.error());
    auto answer = node->ask("POST", target_of({"reload"}));
    if (!answer) return complain(answer.error());
    std::string applied = plain_list(answer->at("applied"));
    std::string waiting = plain_list(answer->at("need_restart"));
    if (!applied.empty()) print_line("changed: " + applied);
    if (!waiting.empty()) print_line("needs a restart: " + waiting);
    if (applied.empty() && waiting.empty()) print_line("nothing changed");
    return done;
}

} // namespace weft
