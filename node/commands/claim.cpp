#include "json/values.hpp"
#include "node/client.hpp"
#include "node/commands.hpp"
#include "node/terminal.hpp"

namespace weft {
namespace json = boost::json;

int run(const claim_command& args) {
    auto node = client::connect(args.dir, args.area);
    if (!node) return complain(node.error());
    json::array gone(args.gone.begin(), args.gone.end());
    auto answer = node->ask("POST", target_of({"claim"}), to_text(json::object{{"gone", gone}}));
    if (!answer) return complain(answer.error());
    print_line("claimed: this replica can now spend the rights of its earlier ids");
    return done;
}

} // namespace weft
