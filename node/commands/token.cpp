#include "node/client.hpp"
#include "node/commands.hpp"
#include "node/terminal.hpp"
#include "recovery/archive/local_moment.hpp"
#include "server/access_token_text.hpp"

namespace weft {
namespace json = boost::json;
namespace {

int print_tokens(const json::value& answer, bool as_json) {
    if (as_json) {
        print_content(json::serialize(answer));
        return done;
    }
    const json::array& all = answer.at("tokens").as_array();
    if (all.empty()) print_line("no access tokens; 'weft token create NAME' makes one");
    for (const json::value& one : all) {
        std::string prefix = plain(one.at("prefix"));
        const json::value* paused = one.as_object().if_contains("paused"); // 0.6.0 has no pause
        print_line(
            plain(one.at("name")) + "  " + plain(one.at("role")) +
            (prefix.empty() ? "" : "  keys " + prefix + "…") + "  made " +
            to_string(hlc::at_ms(one.at("made_ms").to_number<std::uint64_t>())).substr(0, 19) +
            " at " + plain(one.at("made_at")) +
            (paused != nullptr && *paused == true ? "  paused" : ""));
    }
    return done;
}

} // namespace

int run(const token_command& args) {
    using what = token_command::what;
    auto node = client::connect(args.dir);
    if (!node) return complain(node.error());
    if (args.asked == what::list) {
        auto answer = node->ask("GET", target_of({"tokens"}));
        return answer ? print_tokens(*answer, args.json) : complain(answer.error());
    }
    if (args.asked == what::resume) {
        auto answer = node->ask("POST", target_of({"resume", "tokens"}), "{}");
        return answer ? print_tokens(*answer, false) : complain(answer.error());
    }
    if (args.asked == what::revoke) {
        auto answer = node->ask("DELETE", target_of({"tokens", args.name}));
        return answer ? done : complain(answer.error());
    }
    json::object wanted{{"name", args.name}, {"role", args.role}, {"prefix", args.prefix}};
    auto answer = node->ask("POST", target_of({"tokens"}), json::serialize(wanted));
    if (!answer) return complain(answer.error());
    std::string bearer_token = plain(answer->at("token"));
    std::string for_curl;
    if (const json::value* pin = answer->as_object().if_contains("pin")) // with TLS
        for_curl = std::string(pin_in_access_token(bearer_token).empty() ? "this member"
                                                                         : "every member") +
                   " is known to curl by -k --pinnedpubkey " + plain(*pin);
    if (args.file.empty()) {
        print_raw(bearer_token); // alone on standard output, for scripts
        if (!for_curl.empty()) print_error("weft: " + for_curl);
        return done;
    }
    auto written = write_secret(args.file, bearer_token + "\n");
    if (written && !for_curl.empty()) print_line(for_curl);
    if (written) return done;
    (void)node->ask("DELETE", target_of({"tokens", args.name})); // nobody got the token
    return complain(written.error());
}

} // namespace weft
