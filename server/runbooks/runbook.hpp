#pragma once
#include "base/result.hpp"
#include "base/store_options.hpp"

#include <chrono>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace weft {

// What a step does or checks. A check holds if the action succeeds.
struct runbook_action {
    enum class kind : std::uint8_t {
        none,
        weft, // a command of the program `weft`, at the node that works through the runbook
        http, // a request; it succeeds with a status of 2xx
        run,  // a program
        call, // a function of the application: serve_options::actions
    };
    kind what = kind::none;
    std::vector<std::string> argv; // of weft, run and call; of http: method, URL and body
};
[[nodiscard]] std::string to_string(const runbook_action& what);

struct runbook_step {
    std::string name;
    runbook_action before; // has to hold, or the step is not done
    runbook_action action;
    runbook_action after; // holds once the step is done; if it does already, nothing is done
    runbook_action undo;
    // The step may be repeated if nobody knows whether it was done. `weft` commands always may.
    bool repeat = false;
    std::chrono::seconds timeout{60}; // for each action and each check
};

// Steps to take in a disaster, each with a check before and after: docs/drills.md.
struct runbook {
    std::string name;
    std::map<std::string, std::string> variables; // each with its description
    bool undo_on_failure = false;                 // what was done is undone, the last first
    std::vector<runbook_step> steps;
};

using runbook_variables = std::map<std::string, std::string>;

// Reads TOML, with ${name} replaced in all texts. invalid_argument, with the line, for what it does not know;
// names the variables that are not given.
[[nodiscard]] result<runbook> parse_runbook(std::string_view text, const std::string& file_name,
                                            const runbook_variables& values);

// These options as the program takes them: "--key-file=FILE".
[[nodiscard]] std::vector<std::string> store_arguments(const store_options& store);
// Gives the options to each `weft` command of the runbook that uses the archive at `url`, and lacks them.
void add_store_arguments(runbook& book, const std::string& url, const store_options& store);
// Gives --dir-key to each `weft restore` and `weft repair` of the runbook that lacks it.
void add_key_argument(runbook& book, const std::string& key_file);

// The text of a runbook that comes with weft; empty if there is none of that name.
[[nodiscard]] std::string_view shipped_runbook(std::string_view name);
[[nodiscard]] std::vector<std::string_view> shipped_runbooks();
// A shipped one by its name, or a file.
[[nodiscard]] result<std::string> read_runbook(const std::string& name_or_file);

} // namespace weft
