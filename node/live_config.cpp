#include "node/live_config.hpp"

#include "server/config/config_file.hpp"

#include <algorithm>

namespace weft {
namespace {

bool has(const std::vector<std::string>& all, const std::string& one) {
    return std::find(all.begin(), all.end(), one) != all.end();
}

} // namespace

live_config::live_config(const serve_command& started, replica& node, event_log& log)
    : node_(node), log_(log), file_(started.config_file), started_text_(started.config_text),
      text_(started.config_text), peers_(started.options.peers), areas_(started.options.hold),
      insecure_listen_(started.options.insecure_listen) {
    serve_command from_file;
    if (file_.empty() || !parse_config(text_, file_, from_file)) return;
    peers_overridden_ = from_file.options.peers != peers_;
    areas_overridden_ = from_file.options.hold != areas_;
    log_overridden_ = from_file.log != started.log;
}

// An area that the list no longer names stays: only 'weft release' erases data.
result<bool> live_config::hold_new(const std::vector<std::string>& areas) {
    auto now = node_.status();
    if (!now) return fail(now.error());
    bool wants_full = has(areas, "*");
    if (!areas.empty() && wants_full == now->areas.partial) return false;
    for (const std::string& name : areas) {
        if (wants_full || name.empty() || has(areas_, name)) continue;
        if (auto held = node_.hold(name); !held) return fail(held.error());
    }
    areas_ = areas;
    return true;
}

result<reloaded> live_config::reload() {
    std::lock_guard hold(one_at_a_time_);
    if (file_.empty())
        return fail(errc::not_found, "this node was started without --config: there is nothing to "
                                     "read again; files for TLS are read when they change");
    auto text = read_config_text(file_);
    if (!text) return fail(text.error());
    serve_command from_file;
    if (auto good = parse_config(*text, file_, from_file); !good) return fail(good.error());
    auto changed = changed_options(text_, *text);
    if (!changed) return fail(changed.error());
    from_file.options.insecure_listen |= insecure_listen_; // which the command line may have set
    if (has(*changed, "listen") || has(*changed, "http_name")) { // before a restart fails
        if (auto good = check_places(from_file); !good) return fail(good.error());
    }
    for (const std::string& url : from_file.options.peers) { // before anything changes
        if (auto good = node_.check_peer(url); !good && !peers_overridden_)
            return fail(good.error());
    }
    reloaded out;
    for (const std::string& name : *changed) {
        if (name == "peer" && !peers_overridden_) {
            for (const std::string& url : from_file.options.peers) {
                if (has(peers_, url)) continue;
                if (auto added = node_.add_peer(url); !added) return fail(added.error());
            }
            for (const std::string& url : peers_) {
                // The error is ignored: a peer that the node does not know is gone already.
                if (!has(from_file.options.peers, url)) (void)node_.remove_peer(url);
            }
            peers_ = from_file.options.peers;
            out.applied.push_back(name);
        } else if (name == "hold" && !areas_overridden_) {
            auto applied = hold_new(from_file.options.hold);
            if (!applied) return fail(applied.error());
            (*applied ? out.applied : out.need_restart).push_back(name);
        } else if ((name == "log_level" || name == "log_format") && !log_overridden_) {
            log_.set(from_file.log);
            out.applied.push_back(name);
        } else {
            out.need_restart.push_back(name);
        }
    }
    auto since_start = changed_options(started_text_, *text);
    if (!since_start) return fail(since_start.error());
    for (const std::string& name : waiting_) {
        if (!has(*changed, name)) out.need_restart.push_back(name);
    }
    std::erase_if(out.need_restart, [&](const auto& name) { return !has(*since_start, name); });
    waiting_ = out.need_restart;
    text_ = std::move(*text);
    return out;
}

} // namespace weft
