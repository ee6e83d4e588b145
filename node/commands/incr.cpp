#include "json/values.hpp"
#include "node/commands.hpp"
#include "node/terminal.hpp"

#include <chrono>
#include <thread>

namespace weft {
namespace {

// A node that has just started empty refuses with `outdated` until it knows whether its peers have data. That
// takes only a moment.
constexpr std::chrono::milliseconds initial_sync_wait{1'000};
constexpr std::chrono::milliseconds between_tries{50};

} // namespace

int run(const incr_command& args) {
    auto by = parse_json(args.by);
    if (!by) return complain(by.error());
    boost::json::object operation{{"by", *by}};
    if (!args.at_least.empty()) operation["at_least"] = std::stoll(args.at_least);
    if (!args.at_most.empty()) operation["at_most"] = std::stoll(args.at_most);
    auto value = commit_operation(args.to, "incr", operation);
    auto end = std::chrono::steady_clock::now() + initial_sync_wait;
    while (!value && value.error().code == errc::outdated &&
           std::chrono::steady_clock::now() < end) {
        std::this_thread::sleep_for(between_tries);
        value = commit_operation(args.to, "incr", operation);
    }
    if (!value) return complain(value.error());
    print_content(to_text(*value));
    return done;
}

} // namespace weft
