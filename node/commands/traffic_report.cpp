#include "node/commands/traffic_report.hpp"

#include "json/text.hpp"
#include "node/commands.hpp"
#include "node/progress_line.hpp"
#include "node/terminal.hpp"
#include "topology/picture.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cmath>
#include <numeric>

namespace weft {
namespace json = boost::json;
namespace {

// Each bar is the highest of some samples, as a share of the highest of all.
template <class Number>
std::string bars_of(const std::vector<Number>& samples) {
    constexpr std::array bars{"▁", "▂", "▃", "▄", "▅", "▆", "▇", "█"};
    std::size_t width = std::min<std::size_t>(samples.size(), 24);
    std::vector<Number> highest(width);
    for (std::size_t at = 0; at < samples.size(); ++at) {
        Number& bar = highest[at * width / samples.size()];
        bar = std::max(bar, samples[at]);
    }
    Number top = std::max<Number>(std::ranges::max(highest), 1);
    std::string out;
    for (Number one : highest) out += bars.at(static_cast<std::size_t>(7 * one / top));
    return out;
}

std::string traffic_picture(const scenario& what, const sim::traffic& found) {
    time_chart lag{"lag, in seconds", {}};
    time_chart sums{"sent and received so far, in KiB", {}};
    for (const sim::member_traffic& one : found.members) {
        lag.series.emplace_back();
        sums.series.emplace_back();
        double sum = 0;
        for (std::int64_t ms : one.lag_ms)
            lag.series.back().push_back(static_cast<double>(ms) / 1'000);
        for (std::uint64_t size : one.bytes)
            sums.series.back().push_back(sum += static_cast<double>(size) / 1'024);
    }
    return picture_over_time(what.members, {lag, sums}, what.seconds);
}

} // namespace

int report_traffic(const scenario& what, const plan_report& how) {
    constexpr double month_s = 30 * 86'400;
    auto found = sim::simulate_traffic(what);
    if (!found) return complain(found.error());
    if (!how.svg.empty()) {
        if (auto saved = write_file(how.svg, traffic_picture(what, *found)); !saved)
            return complain(saved.error());
    }
    json::object members;
    std::vector<std::vector<std::string>> table{
        {"MEMBER", "LAG OVER TIME", "AT MOST", "BYTES OVER TIME", "IN ALL", "A MONTH"}};
    for (std::size_t at = 0; at < what.members.size(); ++at) {
        const auto& [lag_ms, sizes] = found->members[at];
        members[what.members[at].name] = {{"lag_ms", json::array(lag_ms.begin(), lag_ms.end())},
                                          {"bytes", json::array(sizes.begin(), sizes.end())}};
        auto sum = static_cast<double>(std::reduce(sizes.begin(), sizes.end()));
        table.push_back(
            {what.members[at].name, bars_of(lag_ms),
             fmt::format("{:.1f} s", static_cast<double>(std::ranges::max(lag_ms)) / 1'000),
             bars_of(sizes), bytes_text(sum), bytes_text(sum * month_s / what.seconds)});
    }
    if (how.json) {
        print_content(to_text(json::object{{"seconds", what.seconds},
                                           {"sample_ms", found->sample_ms},
                                           {"members", std::move(members)}}));
        return done;
    }
    print_line(fmt::format(
        "{} of {} members, for {} s. Bytes are those of both directions, without TCP, IP and TLS",
        describe(what.shape), what.members.size(), what.seconds));
    print_table(table, 1);
    return done;
}

} // namespace weft
