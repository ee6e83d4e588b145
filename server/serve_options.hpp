#pragma once
#include "base/limits.hpp"
#include "base/result.hpp"
#include "health/own_checks.hpp"
#include "replica/types/options.hpp"
#include "server/redis/settings.hpp"

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <stop_token>
#include <string>
#include <vector>

namespace weft {

// What a disaster may cost, and in which region other services are: the table [dr] of a node's configuration.
struct dr_settings {
    bool configured = false;
    std::uint64_t rto_s = 0;                        // the time until work goes on; 0: not set
    std::uint64_t rpo_s = 0;                        // the greatest age of a lost change; 0: not set
    bool primary_moves = false;                     // the role may move to another region by itself
    std::map<std::string, std::string> places = {}; // the region of each address
    std::vector<archive_options> stores = {}; // of the archive and of backups; `serve` sets it
    std::optional<std::string> archive_region = {}; // if it is known; `serve` sets it

    // Whether a primary that is enabled gets primary_settings::stays_in_region.
    [[nodiscard]] bool keeps_primary_in_region() const { return configured && !primary_moves; }
};

// A node that was asked to stop still serves for `after_ms`. With `when_idle` it stops as soon as no client
// is connected; if `after_ms` is 0, it waits for that without a time limit.
struct stop_request {
    std::int64_t after_ms = 0;
    bool when_idle = false;
};

// The names of the settings that a reload found changed.
struct reloaded {
    std::vector<std::string> applied;
    std::vector<std::string> need_restart;
};

// A function that a runbook calls, with the words behind its name. Its text is shown with the step. `stop` is
// requested when this member is the primary no more, or the step's time is over.
using runbook_function = std::function<result<std::string>(
    const std::vector<std::string>& arguments, std::stop_token stop)>;

// The server for editors that use Yjs: docs/editors.md.
struct editor_settings {
    std::string listen = {}; // HOST:PORT; empty: there is no such server
    // Sites such as https://wiki.example.com, whose pages need no access token at a loopback address.
    std::vector<std::string> origins = {};
    // Documents that are written here keep their deleted content, at all members. For `gc: false` in Yjs.
    bool history = false;
};

// What weft::serve opens. An address is HOST:PORT, and port 0 takes a free one; empty opens nothing.
struct serve_options {
    // control.sock in the replica's directory, for its owner only. The commands of `weft` use it.
    bool control_socket = true;
    std::string http = {};                    // the page, the HTTP API, probes and /metrics
    std::string probe = {};                   // only probes and /metrics; needs no TLS anywhere
    std::vector<std::string> http_names = {}; // host names under which proxies ask for `http`
    redis_settings redis = {};
    // Allows `http`, `redis` and `editors` where other machines reach them, without replica_options::tls.
    bool insecure_listen = false;
    std::vector<own_check> checks = {}; // the application's own; they count from the first probe on
    dr_settings dr = {};

    // These are called on a thread of the servers, and must not destroy them. Without them `weft stop` and
    // `weft reload` are refused.
    std::function<void(const stop_request&)> on_stop = {};
    std::function<result<reloaded>()> on_reload = {};

    editor_settings editors = {};

    // Tells systemd, or whoever has set NOTIFY_SOCKET, that the service has started and that it stops. Feeds
    // its watchdog while health::alive holds.
    bool notifies = false;
    // With either of these, the primary works through the runbooks of `weft dr run`: docs/drills.md. This is
    // the path of the program `weft`. Whoever may operate this member can then start any program as its user.
    std::string weft_program = {};
    std::map<std::string, runbook_function> actions = {}; // for `call = "NAME"`
    // An HTTP connection that is idle for so long is closed. It must be longer than that of a load balancer.
    std::uint32_t http_idle_ms = limits::http_idle_ms_max;
};

} // namespace weft
