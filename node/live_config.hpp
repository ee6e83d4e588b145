#pragma once
#include "base/result.hpp"
#include "node/config.hpp"
#include "replica/api/replica.hpp"
#include "server/config/event_log.hpp"

#include <mutex>
#include <string>
#include <vector>

namespace weft {

// Applies what can change while a node runs: its peers, more areas to hold, and what it logs. Any thread.
class live_config {
public:
    live_config(const serve_command& started, replica& node, event_log& log);

    // invalid_argument if the file is wrong: then everything stays as it was.
    [[nodiscard]] result<reloaded> reload();

private:
    // Holds the areas that are new in the list. False if the list needs a restart instead.
    [[nodiscard]] result<bool> hold_new(const std::vector<std::string>& areas);

    std::mutex one_at_a_time_;
    replica& node_;
    event_log& log_;
    std::string file_;
    std::string started_text_;         // the file's text at the start
    std::string text_;                 // the file's text when it was last read
    std::vector<std::string> waiting_; // options that needed a restart then
    std::vector<std::string> peers_;   // now
    std::vector<std::string> areas_;   // that the file named when it was last applied
    // True for options that the command line set. The file does not override them.
    bool peers_overridden_ = false;
    bool areas_overridden_ = false;
    bool log_overridden_ = false;
    bool insecure_listen_ = false;
};

} // namespace weft
