#pragma once
#include "replica/types/options.hpp"
#include "server/config/event_log.hpp"
#include "server/config/outside.hpp"
#include "server/serve_options.hpp"

namespace weft {

// What a configuration file can say of a replica and its servers.
struct configuration {
    replica_options options;                  // an empty name means the default one
    std::string http;                         // HOST:PORT, empty for none
    std::string probe;                        // the same, for probes alone
    std::vector<std::string> http_names = {}; // host names under which proxies ask for `http`
    std::vector<configured_check> checks = {};
    dr_settings dr = {};
    std::uint32_t http_idle_ms = limits::http_idle_ms_max;
    bool must_exist = false;      // refuse a directory without a replica
    std::string config_text = {}; // as it was read
    log_settings log = {};
    redis_settings redis = {};
    editor_settings editors = {};
    // The option `ack`. It is refused while this is unset, because a node takes the level from each request.
    std::optional<std::string> ack = {};
};

} // namespace weft
