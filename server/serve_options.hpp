#pragma once
#include "base/result.hpp"
#include "health/own_checks.hpp"
#include "replica/types/options.hpp"
#include "server/redis/settings.hpp"

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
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

// For a program that works through runbooks, as `weft serve` does.
struct runbook_format {
    // Checks the body of POST /v1/dr, and gives the text for replica::run_runbook.
    std::function<result<std::string>(std::string_view body, std::uint64_t wall_ms)> accept = {};
    // primary_status::runbook as a JSON object, with or without the output of its steps.
    std::function<std::string(const std::string& kept, bool with_output)> describe = {};
};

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

    // These are called on a thread of the servers, and must not destroy them. Without them `weft stop`,
    // `weft reload` and runbooks for the primary are refused.
    std::function<void(const stop_request&)> on_stop = {};
    std::function<result<reloaded>()> on_reload = {};
    runbook_format runbooks = {};

    editor_settings editors = {};
};

} // namespace weft
