#include "base/shell_word.hpp"
#include "base/system/paths.hpp"
#include "json/text.hpp"
#include "node/client.hpp"
#include "node/commands.hpp"
#include "node/progress_line.hpp"
#include "node/terminal.hpp"

#include <algorithm>
#include <filesystem>
#include <map>

namespace weft {
namespace json = boost::json;
namespace {

std::string minute_text(const json::value& unix_ms) {
    constexpr std::size_t up_to_minutes = 16;
    return to_string(hlc::at_ms(unix_ms.to_number<std::uint64_t>())).substr(0, up_to_minutes) +
           " UTC";
}

std::string contact_of(const json::value& device) {
    if (device.at("linked") == true) return "linked";
    if (device.at("heard_ms").is_null()) return "-";
    auto ago_s = device.at("heard_ms").to_number<std::uint64_t>() / 1'000;
    if (ago_s < 120) return std::to_string(ago_s) + " s ago";
    return ago_s < 7'200 ? std::to_string(ago_s / 60) + " min ago"
                         : std::to_string(ago_s / 3'600) + " h ago";
}

// Why the device is not served, or waits.
std::vector<std::string> troubles_of(const json::value& device) {
    std::vector<std::string> out;
    if (!device.at("shut_out").is_null())
        out.push_back("shut out: " + plain(device.at("shut_out")) + ". 'weft device set " +
                      word_for_shell(plain(device.at("name"))) + " --allow' lets it in again");
    if (const json::value* other = device.as_object().if_contains("other_rules");
        other != nullptr && *other == true)
        out.emplace_back("it has other conflict rules than this member, and may read other values");
    for (const json::value& one : device.at("waits").as_array())
        out.push_back("area '" + plain(one.at("area")) + "' waits: " + plain(one.at("why")));
    return out;
}

void print_devices(const json::array& all) {
    if (all.empty())
        return print_line("no devices; 'weft device add NAME --read AREA' invites one");
    std::vector<std::vector<std::string>> table{
        {"DEVICE", "GRANTS", "UNTIL", "CONTACT", "AREAS", "OPS BEHIND"}};
    std::vector<std::string> troubles;
    for (const json::value& one : all) {
        bool is_linked = one.at("linked") == true;
        table.push_back({plain(one.at("name")), grants_text(one),
                         one.at("until_ms").is_null() ? "-" : minute_text(one.at("until_ms")),
                         contact_of(one), is_linked ? plain(one.at("areas")) : "-",
                         is_linked ? plain(one.at("lacked_operations")) : "-"});
        for (const std::string& line : troubles_of(one))
            troubles.push_back(plain(one.at("name")) + ": " + line);
    }
    print_table(table, 4);
    for (const std::string& line : troubles) print_line(line);
}

void print_recovery(const json::array& all) {
    std::map<std::string, std::size_t> counts;
    for (const json::value& one : all) {
        const json::value* how_far = one.as_object().if_contains("recovery");
        if (how_far != nullptr && how_far->is_string()) ++counts[plain(*how_far)];
    }
    if (counts.empty()) return;
    print_line("since the restore: " + std::to_string(counts["healed"]) + " healed, " +
               std::to_string(counts["catching_up"]) + " catching up, " +
               std::to_string(counts["waits"]) + " waiting, " + std::to_string(counts["unheard"]) +
               " not heard by this member since its start");
}

void print_device(const json::value& one) {
    print_devices({one});
    print_line("quota: " + plain(one.at("max_areas")) + " areas of " +
               bytes_text(one.at("max_area_bytes").to_number<double>()) + ", " +
               plain(one.at("max_ids")) + " replica ids in each, " +
               bytes_text(one.at("max_bytes_per_s").to_number<double>()) + " a second");
    print_line("added " + minute_text(one.at("made_ms")) + " at " + plain(one.at("made_at")) +
               (one.at("url").is_null() ? "" : "; linked last from " + plain(one.at("url"))));
    const json::value* files = one.as_object().if_contains("max_attachment_bytes");
    if (files != nullptr && *files != 0)
        print_line("attachments: " + bytes_text(files->to_number<double>()) + " in each area");
}

json::object body_of(const device_command& args) {
    json::object out;
    auto add_list = [&](const char* name, const std::vector<std::string>& list) {
        if (!list.empty()) out[name] = json::array(list.begin(), list.end());
    };
    auto add_number = [&](const char* name, const std::optional<std::uint64_t>& number) {
        if (number) out[name] = *number;
    };
    add_list("read", args.read);
    add_list("write", args.write);
    add_list("add_read", args.add_read);
    add_list("add_write", args.add_write);
    add_list("remove", args.remove);
    add_list("addresses", args.addresses);
    add_number("max_area_bytes", args.max_area_bytes);
    add_number("max_attachment_bytes", args.max_attachment_bytes);
    add_number("max_areas", args.max_areas);
    add_number("max_ids", args.max_ids);
    add_number("max_bytes_per_s", args.max_bytes_per_s);
    if (args.for_s) out["for_ms"] = static_cast<std::uint64_t>(*args.for_s * 1'000);
    if (args.allow) out["allow"] = true;
    return out;
}

int add_device(client& node, const device_command& args) {
    std::error_code unknown;
    if (!args.file.empty() && std::filesystem::exists(native_path(args.file), unknown))
        return complain(
            {errc::io_failed, args.file + " exists, and stays as it is: name a new file"});
    json::object wanted = body_of(args);
    wanted["name"] = args.name;
    auto answer = node.ask("POST", target_of({"devices"}), json::serialize(wanted));
    if (!answer) return complain(answer.error());
    std::string text = plain(answer->at("invitation"));
    if (!args.file.empty()) {
        if (auto written = write_secret(args.file, text + "\n"); !written) {
            (void)node.ask("DELETE",
                           target_of({"devices", args.name})); // nobody got the invitation
            return complain(written.error());
        }
        answer->as_object().erase("invitation");
    }
    std::string summary = plain(answer->at("name")) + ": " + grants_text(*answer) + ". It dials " +
                          plain_list(answer->at("addresses"));
    if (args.json) {
        print_content(to_text(*answer));
    } else if (args.file.empty()) {
        print_raw(text); // alone on standard output, for scripts
        print_error("weft: " + summary);
    } else {
        print_line(summary);
        print_line("copy " + args.file +
                   " to the device, and start it there: weft serve --dir DIR --invitation " +
                   word_for_shell(utf8_path(lexical_path(args.file).filename())));
    }
    return done;
}

// People raise the quota of an area to make room for photos.
void note_quota_of_attachments(const json::value& device) {
    const json::value* files = device.as_object().if_contains("max_attachment_bytes");
    if (files == nullptr || *files == 0) return;
    print_error("weft: attachments have a quota of their own, which stays at " +
                bytes_text(files->to_number<double>()) +
                " in each area; --max-attachment-bytes changes it");
}

int set_device(client& node, const device_command& args) {
    json::object wanted = body_of(args);
    if (wanted.empty()) {
        print_error(
            "weft: say what to change, such as --add-read AREA; see 'weft device set --help'");
        return wrong_usage;
    }
    auto before = node.ask("GET", target_of({"devices", args.name}));
    if (!before) return complain(before.error());
    auto answer = node.ask("POST", target_of({"devices", args.name}), json::serialize(wanted));
    if (!answer) return complain(answer.error());
    if (args.max_area_bytes && !args.max_attachment_bytes) note_quota_of_attachments(*answer);
    if (args.json) {
        print_content(to_text(*answer));
        return done;
    }
    std::string was = grants_text(*before);
    print_line(plain(answer->at("name")) + ": " + grants_text(*answer) +
               (was == grants_text(*answer) ? "" : " (before: " + was + ")") +
               (answer->at("until_ms") == before->at("until_ms") || answer->at("until_ms").is_null()
                    ? ""
                    : ", until " + minute_text(answer->at("until_ms"))));
    return done;
}

int list_devices(client& node, const device_command& args) {
    json::array all;
    for (json::value after = ""; !after.is_null();) {
        auto page = node.ask(
            "GET", target_of({"devices"}, {{"prefix", args.prefix}, {"after", plain(after)}}));
        if (!page) return complain(page.error());
        all.insert(all.end(), page->at("devices").as_array().begin(),
                   page->at("devices").as_array().end());
        after = page->at("next");
    }
    if (args.json) {
        print_content(to_text(json::object{{"devices", std::move(all)}}));
        return done;
    }
    print_devices(all);
    print_recovery(all);
    if (auto status = node.ask("GET", target_of({"status"}));
        status && status->at("devices").at("paused") == true)
        print_line("PAUSED since a restore. Revoke the devices that were revoked after the backup, "
                   "and run 'weft devices resume'");
    return done;
}

int resume_devices(client& node, const device_command& args) {
    const auto& [accept_loss, devices, gone] = args.decided;
    if (accept_loss && !(args.name.empty() && args.prefix.empty())) {
        print_error("weft: name the devices with --device NAME or --device 'PREFIX*'");
        return wrong_usage;
    }
    const json::object body{{"accept_loss", accept_loss},
                            {"devices", json::array(devices.begin(), devices.end())},
                            {"gone", json::array(gone.begin(), gone.end())}};
    auto answer = node.ask("POST", target_of({"resume", "devices"}),
                           accept_loss ? json::serialize(body) : "");
    if (!answer) return complain(answer.error());
    if (args.json) {
        print_content(to_text(*answer));
    } else {
        print_line("devices are served again");
        if (accept_loss)
            print_line((devices.empty() ? "all devices" : plain_list(body.at("devices"))) +
                       " may drop what others wrote and the cluster has lost. 'weft devices' shows "
                       "how many have healed");
    }
    return done;
}

} // namespace

std::string grants_text(const json::value& device) {
    std::string out;
    for (const char* verb : {"read", "write"}) {
        if (!device.at(verb).as_array().empty())
            out +=
                (out.empty() ? "" : "; ") + std::string(verb) + " " + plain_list(device.at(verb));
    }
    return out.empty() ? "no grants" : out;
}

int run(const device_command& args) {
    using what = device_command::what;
    auto node = client::connect(args.dir);
    if (!node) return complain(node.error());
    if (args.asked == what::add) return add_device(*node, args);
    if (args.asked == what::set) return set_device(*node, args);
    if (args.asked == what::resume) return resume_devices(*node, args);
    if (args.asked == what::list && args.name.empty()) return list_devices(*node, args);
    auto answer =
        node->ask(args.asked == what::list ? "GET" : "DELETE", target_of({"devices", args.name}));
    if (!answer) return complain(answer.error());
    if (args.json) {
        print_content(to_text(*answer));
    } else if (args.asked == what::revoke) {
        print_line(plain(answer->at("revoked")) + " is revoked. It keeps the data that it has");
    } else {
        print_device(*answer);
    }
    return done;
}

} // namespace weft
