#include "node/drill/fence.hpp"

#include "base/system/paths.hpp"
#include "base/system/process.hpp"
#include "json/text.hpp"
#include "node/commands.hpp"
#include "node/terminal.hpp"
#include "recovery/open_replica.hpp"
#include "recovery/stores/whole_url.hpp"
#include "server/runbooks/runbook_runner.hpp"

#include <algorithm>
#include <filesystem>

namespace weft {
namespace json = boost::json;
namespace {

template <class T, class... List>
constexpr bool is_listed = (std::is_same_v<T, List> || ...);

// The list of what a drill allows at a node of the copy. A new command is left out until it is added here.
template <class Command>
bool acts_only_on_its_node(const Command&) {
    return is_listed<
        Command, status_command, health_command, verify_command, link_command, snapshot_command,
        compact_command, get_command, keys_command, export_command, sql_command, index_command,
        watch_command, set_command, incr_command, expire_command, transfer_command, claim_command,
        add_command, remove_command, insert_command, put_command, convert_command, delete_command,
        presence_command, publish_command, listen_command, conflicts_command, audit_command,
        areas_command, hold_command, release_command, pending_command, area_move_command,
        area_remove_command, reset_command, void_command, primary_command, rules_command>;
}
bool acts_only_on_its_node(const import_command& c) { return c.file.find("://") == c.file.npos; }
bool acts_only_on_its_node(const topology_command& c) { return c.how.svg.empty(); }
bool acts_only_on_its_node(const token_command& c) { return c.file.empty(); }
bool acts_only_on_its_node(const device_command& c) { return c.file.empty(); }
bool acts_only_on_its_node(const members_command& c) { return !c.settings.url && !c.settings.http; }
bool acts_only_on_its_node(const dr_command& c) {
    return c.asked == dr_command::what::status || c.asked == dr_command::what::fail_over;
}

template <class Command>
std::string* node_of(Command& asked) {
    if constexpr (requires { asked.dir; }) return &asked.dir;
    if constexpr (requires { asked.to.dir; }) return &asked.to.dir;
    if constexpr (requires { asked.from.dir; }) return &asked.from.dir;
    return nullptr;
}

struct confinement {
    drill_fence fence;

    static int leave_out(const std::string& why) {
        print_error(why);
        return runbook_drill::left_out_status;
    }

    [[nodiscard]] bool is_in_copy(const std::string& dir) const {
        return whole_url(dir).starts_with(fence.folder + '/');
    }
    [[nodiscard]] std::string restored_instead(const std::string& dir) const {
        return fence.folder + "/restored-" +
               to_hex(std::hash<std::string>()(whole_url(dir))).substr(0, 4);
    }

    [[nodiscard]] std::optional<int> check_left(const std::string& url) const {
        if (!fence.is_lost(url)) return std::nullopt;
        return complain({errc::not_found, url + " would be lost in this disaster"});
    }

    // The member of the real cluster whose directory that is; empty if there is none.
    [[nodiscard]] std::string real_member_in(const std::string& dir) const {
        if (cluster_of(dir) == fence.cluster) return member_name_in(dir);
        auto status = ask_at_once(dir, "status"); // only its node can read an encrypted directory
        return status && plain(status->at("cluster")) == fence.cluster ? plain(status->at("name"))
                                                                       : "";
    }

    template <class Command>
    std::optional<int> operator()(Command& asked) const {
        std::string* dir = node_of(asked);
        if (dir == nullptr || !acts_only_on_its_node(asked))
            return leave_out("a drill does not run this command");
        std::error_code unknown;
        if (std::filesystem::exists(native_path(restored_instead(*dir)), unknown))
            *dir = restored_instead(*dir);
        if (is_in_copy(*dir)) return std::nullopt;
        bool is_url = dir->find("://") != dir->npos;
        if (!is_url && !std::filesystem::exists(native_path(*dir), unknown))
            return complain({errc::unreachable, *dir + ": this machine has no such directory"});
        auto played = fence.members.find(is_url ? *dir : real_member_in(*dir));
        if (played == fence.members.end()) return leave_out("the drill has no copy of " + *dir);
        *dir = played->second;
        return std::nullopt;
    }

    std::optional<int> operator()(backups_command& asked) const {
        using what = backups_command::what;
        if (auto lost = check_left(asked.url)) return lost;
        bool only_shows = asked.asked == what::timelines && !asked.drop && asked.export_to.empty();
        if (asked.asked == what::list || asked.asked == what::show || asked.asked == what::verify ||
            only_shows)
            return std::nullopt;
        return leave_out("it would change the real archive");
    }

    std::optional<int> operator()(restore_command& asked) const {
        if (!is_in_copy(asked.dir)) asked.dir = restored_instead(asked.dir);
        // A replaced member would belong to the real cluster, and know its addresses. So that restore is only
        // checked, and a cluster of its own takes its place.
        if (auto lost = check_left(asked.url)) return lost;
        encryption_key& key = asked.options.dir_key;
        if (auto lost = key.given() ? check_left(key.file()) : std::nullopt) return lost;
        if (auto readable = load_key(key); !readable) return complain(readable.error());
        key = fence.key;
        if (!asked.options.replace.empty()) {
            restore_options trial = asked.options;
            trial.dry_run = true;
            if (auto good = restore(asked.url, asked.dir, trial); !good)
                return complain(good.error());
            asked.options.replace.clear();
        }
        if (!asked.options.dry_run) asked.report_file = fence.restore_report_file();
        return std::nullopt;
    }
};

} // namespace

bool drill_fence::is_lost(const std::string& url) const {
    return std::ranges::any_of(lost_places, [&](const std::string& place) {
        return url.find(place) != url.npos || whole_url(url).starts_with(place);
    });
}

std::string drill_fence::encode() const {
    return to_text(json::array{folder, cluster, json::value_from(members),
                               json::value_from(lost_places),
                               key.secret() ? to_hex(*key.secret()) : ""});
}

std::optional<int> confine_to_drill(command& asked) {
    const auto text = environment_variable(runbook_drill::variable);
    if (!text) return std::nullopt;
    auto parts = parse_json(*text);
    if (!parts || !parts->is_array() || parts->as_array().size() != 5)
        return complain(
            {errc::invalid_argument, "WEFT_DRILL is set, and not by a drill; unset it"});
    confinement rules{{plain(parts->at(0)), plain(parts->at(1)),
                       json::value_to<std::map<std::string, std::string>>(parts->at(2)),
                       json::value_to<std::vector<std::string>>(parts->at(3))}};
    if (std::string key = plain(parts->at(4)); !key.empty())
        rules.fence.key = encryption_key::of_bytes(as_bytes(key));
    return std::visit(rules, asked);
}

} // namespace weft
