#include "json/text.hpp"
#include "node/client.hpp"
#include "node/commands.hpp"
#include "node/terminal.hpp"

namespace weft {
namespace {

void say_message(std::string_view line) {
    auto one = parse_json(line);
    if (!one) return say(line);
    if (auto missed = one->at("missed").to_number<std::uint64_t>(); missed > 0)
        say_error("weft: the node was too busy, and dropped " + counted(missed, "message"));
    say(plain(one->at("topic")) + "  " + plain(one->at("member")) + "  " + plain(one->at("text")));
}

} // namespace

int run(const listen_command& given) {
    auto node = client::connect(given.dir, given.area);
    if (!node) return complain(node.error());
    return follow(*node, target_of({"messages"}, {{"topic", given.topic}}),
                  given.json ? say_content : say_message);
}

} // namespace weft
