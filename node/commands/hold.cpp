#include "node/client.hpp"
#include "node/commands.hpp"
#include "node/progress_line.hpp"
#include "node/terminal.hpp"
#include "node/wait_notice.hpp"

#include <algorithm>
#include <chrono>
#include <cmath>

namespace weft {
namespace json = boost::json;
namespace {

constexpr std::int64_t area_poll_ms = 500; // between two reports of progress

// How many bytes of the area's state have come, and of how many. Nothing before the transfer begins.
std::optional<std::pair<std::uint64_t, std::uint64_t>> transfer_of_area(client& node,
                                                                        const std::string& area) {
    auto status = node.ask("GET", target_of({"status"}, {{"area", area}}));
    if (!status || status->at("transfer").is_null()) return std::nullopt;
    const json::value& transfer = status->at("transfer");
    return std::pair(transfer.at("bytes").to_number<std::uint64_t>(),
                     transfer.at("bytes_total").to_number<std::uint64_t>());
}

// The area as GET /v1/areas/NAME has it, once it is here.
result<json::value> wait_for_area(client& node, const std::string& area,
                                  std::chrono::steady_clock::time_point end) {
    progress_line progress = progress_line::for_terminal();
    wait_notice waiting("the state of the area " + area);
    for (std::uint64_t arrived = 0;;) {
        auto left_ms = (end - std::chrono::steady_clock::now()) / std::chrono::milliseconds(1);
        std::string wait_ms = std::to_string(std::clamp<std::int64_t>(left_ms, 1, area_poll_ms));
        auto answer = node.ask("GET", target_of({"areas", area}, {{"wait_ms", wait_ms}}));
        if (answer || answer.error().code != errc::timed_out) return answer;
        if (left_ms <= area_poll_ms) {
            return fail(errc::timed_out, answer.error().detail + ". It stays held");
        }
        auto transfer = transfer_of_area(node, area);
        if (!transfer) {
            waiting.is_hindered_by(answer.error().detail);
            continue;
        }
        if (std::exchange(arrived, transfer->first) != transfer->first) waiting.moved();
        progress.show_bytes(area, transfer->first, transfer->second);
    }
}

} // namespace

int run(const hold_command& args) {
    using steady = std::chrono::steady_clock;
    auto node = client::connect(args.dir);
    if (!node) return complain(node.error());
    auto end = steady::time_point::max();
    if (args.timeout_s)
        end = steady::now() + std::chrono::milliseconds(std::llround(*args.timeout_s * 1000));
    // All are taken first, so that their states come side by side.
    std::vector<json::value> held;
    for (const std::string& area : args.areas) {
        auto answer = node->ask("POST", target_of({"hold", area}));
        if (!answer) return complain(answer.error());
        held.push_back(std::move(*answer));
    }
    for (const json::value& taken : held) {
        std::string area = plain(taken.at("name"));
        auto now = args.no_wait ? result<json::value>(taken) : wait_for_area(*node, area, end);
        if (!now) return complain(now.error());
        print_line(now->at("state") == "here"
                       ? area + " is here: " +
                             counted(now->at("objects").to_number<std::uint64_t>(), "object")
                       : area + " is held: " + plain(now->at("state")));
    }
    return done;
}

} // namespace weft
