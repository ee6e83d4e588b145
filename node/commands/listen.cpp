#include "json/text.hpp"
#include "node/client.hpp"
#include "node/commands.hpp"
#include "node/terminal.hpp"

namespace weft {
namespace {

void print_message(std::string_view line) {
    auto one = parse_json(line);
    if (!one) return print_line(line);
    if (auto missed = one->at("missed").to_number<std::uint64_t>(); missed > 0)
        print_error("weft: the node was too busy, and dropped " + counted(missed, "message"));
    print_line(plain(one->at("topic")) + "  " + plain(one->at("member")) + "  " +
               plain(one->at("text")));
}

} // namespace

int run(const listen_command& args) {
    auto node = client::connect(args.dir, args.area);
    if (!node) return complain(node.error());
    return follow(*node, target_of({"messages"}, {{"topic", args.topic}}),
                  args.json ? print_content : print_message);
}

} // namespace weft
