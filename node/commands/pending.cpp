#include "clock/time_text.hpp"
#include "json/text.hpp"
#include "node/client.hpp"
#include "node/commands.hpp"
#include "node/progress_line.hpp"
#include "node/terminal.hpp"
#include "node/wait_notice.hpp"

namespace weft {
namespace json = boost::json;
namespace {

std::string files_text(const json::value& count, const json::value& size_bytes) {
    return counted(count.to_number<std::uint64_t>(), "attachment") + " of " +
           bytes_text(size_bytes.to_number<double>());
}

result<json::array> ask_pending_keys(client& node, const json::array& areas) {
    json::array out;
    for (const json::value& area : areas) {
        for (json::value after = ""; !after.is_null();) {
            auto page = node.ask("GET", target_of({"pending", "keys"}, {{"area", plain(area)},
                                                                        {"after", plain(after)}}));
            if (!page) return fail(page.error());
            for (const json::value& key : page->at("keys").as_array())
                out.push_back(json::object{{"area", area}, {"key", key}});
            after = page->at("next");
        }
    }
    return out;
}

void print_pending(const json::object& now) {
    auto print = [](const char* name, const std::string& text) {
        print_line(padded(name, 14) + text);
    };
    print("uploaded", now.at("uploaded") == true ? "yes" : "NO: " + pending_text(now));
    const bool counts_say_it =
        now.at("state") == "syncing" && (now.at("changes") != 0 || now.at("attachments") != 0);
    print("state",
          plain(now.at("state")) +
              (now.at("reason").is_null() || counts_say_it ? "" : ": " + plain(now.at("reason"))));
    if (const json::value& heard = now.at("last_contact_ms"); !heard.is_null())
        print("last contact", exact_time_text(heard.to_number<std::int64_t>() / 1'000 * 1'000));
    if (now.at("incoming_attachments") != 0)
        print("to come", files_text(now.at("incoming_attachments"), now.at("incoming_bytes")));
    if (!now.contains("keys") || now.at("keys").as_array().empty()) return;
    std::vector<std::vector<std::string>> rows{{"AREA", "KEY"}};
    for (const json::value& one : now.at("keys").as_array())
        rows.push_back({one.at("area") == "" ? "-" : plain(one.at("area")), plain(one.at("key"))});
    print_line("");
    print_table(rows, 2);
}

} // namespace

std::string pending_text(const json::value& pending) {
    std::vector<std::string> parts;
    if (auto changes = pending.at("changes").to_number<std::uint64_t>(); changes > 0)
        parts.push_back((pending.at("exact") == true ? "" : "at least ") +
                        counted(changes, "change"));
    if (pending.at("attachments") != 0)
        parts.push_back(files_text(pending.at("attachments"), pending.at("attachment_bytes")));
    if (auto listed = pending.at("void_changes").to_number<std::uint64_t>(); listed > 0)
        parts.push_back(counted(listed, "void change"));
    return parts.empty() ? "work that a member has yet to confirm"
                         : comma_list(parts, parts.size());
}

int run(const pending_command& args) {
    auto node = client::connect(args.dir);
    if (!node) return complain(node.error());
    auto now = node->ask("GET", target_of({"pending"}));
    if (now && args.wait && now->at("uploaded") != true) {
        wait_notice waiting("the upload of " + pending_text(*now));
        now = node->ask("GET", target_of({"pending"}, {{"wait_ms", ms_parameter(args.timeout_s)}}));
        if (!now && now.error().code == errc::timed_out)
            now = node->ask("GET", target_of({"pending"}));
    }
    if (!now) return complain(now.error());
    if (args.keys) {
        auto keys = ask_pending_keys(*node, now->at("areas").as_array());
        if (!keys) return complain(keys.error());
        now->as_object()["keys"] = std::move(*keys);
    }
    args.json ? print_content(to_text(*now)) : print_pending(now->as_object());
    if (!args.wait || now->at("uploaded") == true) return done;
    return complain({errc::timed_out, "not all is uploaded yet; --timeout gives more time"});
}

} // namespace weft
