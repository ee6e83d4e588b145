#include "node/client.hpp"
#include "node/commands.hpp"
#include "node/terminal.hpp"
#include "node/token_text.hpp"
#include "recovery/archive/local_moment.hpp"

namespace weft {
namespace json = boost::json;
namespace {

int list(const json::value& answer, bool as_json) {
    if (as_json) {
        say_content(json::serialize(answer));
        return done;
    }
    const json::array& all = answer.at("tokens").as_array();
    if (all.empty()) say("no tokens; 'weft token create NAME' makes one");
    for (const json::value& one : all) {
        std::string prefix = plain(one.at("prefix"));
        say(plain(one.at("name")) + "  " + plain(one.at("role")) +
            (prefix.empty() ? "" : "  keys " + prefix + "…") + "  made " +
            to_string(hlc::at_ms(one.at("made_ms").to_number<std::uint64_t>())).substr(0, 19) +
            " at " + plain(one.at("made_at")));
    }
    return done;
}

} // namespace

int run(const token_command& given) {
    using what = token_command::what;
    auto node = client::connect(given.dir);
    if (!node) return complain(node.error());
    if (given.asked == what::list) {
        auto answer = node->ask("GET", target_of({"tokens"}));
        return answer ? list(*answer, given.json) : complain(answer.error());
    }
    if (given.asked == what::revoke) {
        auto answer = node->ask("DELETE", target_of({"tokens", given.name}));
        return answer ? done : complain(answer.error());
    }
    json::object wanted{{"name", given.name}, {"role", given.role}, {"prefix", given.prefix}};
    auto answer = node->ask("POST", target_of({"tokens"}), json::serialize(wanted));
    if (!answer) return complain(answer.error());
    std::string token = plain(answer->at("token"));
    std::string for_curl;
    if (const json::value* pin = answer->as_object().if_contains("pin")) // a newer node says it
        for_curl = std::string(pin_in_token(token).empty() ? "this member" : "every member") +
                   " is known to curl by -k --pinnedpubkey " + plain(*pin);
    if (given.file.empty()) {
        say_as_is(token); // alone on standard output, for scripts
        if (!for_curl.empty()) say_error("weft: " + for_curl);
        return done;
    }
    auto written = write_secret(given.file, token + "\n");
    if (written && !for_curl.empty()) say(for_curl);
    if (written) return done;
    (void)node->ask("DELETE", target_of({"tokens", given.name})); // nobody got the token
    return complain(written.error());
}

} // namespace weft
