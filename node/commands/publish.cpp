#include "json/text.hpp"
#include "node/client.hpp"
#include "node/commands.hpp"
#include "replica/types/presence_event.hpp"

namespace weft {

int run(const publish_command& args) {
    write_options as_text = args.to;
    as_text.as_string = true;
    auto content = value_from_args(args.text, as_text);
    if (!content) return complain(content.error());
    auto text = string_in(*content);
    if (!text) {
        return complain({errc::invalid_argument,
                         "the message is not UTF-8: encode bytes as text first, as base64 does"});
    }
    // JSON could not carry what is not UTF-8 to the node.
    if (auto good = check_published(args.topic, *text); !good) return complain(good.error());
    auto node = client::connect(args.to.dir, args.to.area);
    if (!node) return complain(node.error());
    auto answer = node->ask("POST", target_of({"messages"}),
                            to_text(boost::json::object{{"topic", args.topic}, {"text", *text}}));
    return answer ? done : complain(answer.error());
}

} // namespace weft
