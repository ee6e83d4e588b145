#include "base/system/paths.hpp"
#include "json/text.hpp"
#include "node/client.hpp"
#include "node/commands.hpp"
#include "node/progress_line.hpp"
#include "node/terminal.hpp"
#include "node/wait_notice.hpp"
#include "server/http/archive_json.hpp"

#include <chrono>
#include <filesystem>
#include <future>

namespace weft {
namespace json = boost::json;
namespace {

void show(progress_line& line, const json::object& now) {
    std::string what = plain(now.at("doing"));
    if (!now.at("error").is_null()) what += " (" + plain(now.at("error")) + ")";
    line.show_bytes(what, now.at("done_bytes").to_number<std::uint64_t>(),
                    now.at("all_bytes").to_number<std::uint64_t>());
}

// Notifies `waiting` of the backup's progress, and what hinders it.
class backup_watch {
public:
    explicit backup_watch(wait_notice& waiting) : waiting_(waiting) {}

    void update(const json::object& now) {
        if (!now.at("under_way").as_bool()) return;
        auto stored = now.at("stored_bytes").to_number<std::uint64_t>() +
                      now.at("reused_bytes").to_number<std::uint64_t>();
        std::string doing = plain(now.at("doing"));
        if (!now.at("error").is_null()) {
            waiting_.is_hindered_by(plain(now.at("error")));
        } else if (doing != doing_ || stored != stored_) {
            waiting_.moved();
        }
        doing_ = doing;
        stored_ = stored;
    }

private:
    wait_notice& waiting_;
    std::string doing_;
    std::uint64_t stored_ = 0;
};

void print(const json::object& made) {
    std::string note = plain(made.at("note"));
    if (!note.empty()) print_error("weft: " + note);
    std::string size = bytes_text(made.at("stored_bytes").to_number<double>()) +
                       (made.at("kind") == "full" ? " written" : " of changes");
    auto reused = made.at("reused_bytes").to_number<double>();
    if (reused > 0) size += ", " + bytes_text(reused) + " were there already";
    if (const json::value& areas = made.at("areas"); areas != 0)
        size = "with " + counted(areas.to_number<std::uint64_t>(), "area") + ", " + size;
    print_line(plain(made.at("name")) + ": " + plain(made.at("kind")) + " backup of " +
               plain(made.at("moment")) + ", " + size);
}

// A node with its own /tmp, or in a container, writes where the caller does not look.
result<void> check_visible(const backup_command& args, const std::string& name) {
    namespace fs = std::filesystem;
    if (args.url.find("://") != args.url.npos || args.dir.find("://") != args.dir.npos) return {};
    std::error_code failure;
    bool is_whole = args.area.empty();
    for (fs::directory_iterator at(native_path(args.url) / (is_whole ? "backups" : ""), failure);
         !failure && at != fs::directory_iterator(); at.increment(failure)) {
        if (!is_whole || utf8_path(at->path().filename()).find(name) != std::string::npos)
            return {};
    }
    if (failure == std::errc::permission_denied) return {};
    return fail(errc::not_found,
                "the node has written backup '" + name + "' to its " + args.url +
                    ", and it is not there for this command. The node sees other files, as with "
                    "systemd's PrivateTmp or in a container, and the backup may vanish with it. "
                    "Name a folder that both see");
}

} // namespace

int run(const backup_command& args) {
    warn_of_exposed(args.options.store);
    auto node = client::connect(args.dir, args.area);
    if (!node) return complain(node.error());
    auto asked = std::async(std::launch::async, [&] {
        return node->ask(
            "POST", target_of({"backup"}),
            to_text(json_of(backup_request{args.url, args.options, args.new_archive})));
    });
    progress_line line = progress_line::for_terminal();
    auto watcher = client::connect(args.dir, args.area);
    {
        wait_notice waiting(args.url);
        backup_watch watch(waiting);
        std::chrono::milliseconds pause(300);
        while (asked.wait_for(pause) != std::future_status::ready) {
            if (!line.due()) pause = std::chrono::seconds(2); // no progress line is shown
            if (!watcher) continue;
            auto status = watcher->ask("GET", target_of({"status"}));
            if (!status || !status->at("backup").is_object()) continue;
            show(line, status->at("backup").as_object());
            watch.update(status->at("backup").as_object());
        }
    }
    line.clear();
    auto made = asked.get();
    if (!made) return complain(made.error());
    if (auto seen = check_visible(args, plain(made->at("name"))); !seen)
        return complain(seen.error());
    if (args.json) {
        print_content(to_text(*made));
    } else {
        print(made->as_object());
    }

    return done;
}

} // namespace weft
