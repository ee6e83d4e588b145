// One change goes through the same fifty members, linked in three ways: real replicas, simulated links.
// With a file name, it draws the three side by side, coloured by the time at which the change arrives.
#include "simulator/spread.hpp"
#include "topology/cost.hpp"
#include "topology/picture.hpp"

#include <algorithm>
#include <array>
#include <cstdio>
#include <fstream>

namespace {

constexpr std::array kinds{weft::plan_kind::mesh, weft::plan_kind::star, weft::plan_kind::tree};

// Pictures of 800 by 860, next to each other.
std::string row_of(const std::vector<std::string>& pictures) {
    std::string out = "<svg xmlns=\"http://www.w3.org/2000/svg\" viewBox=\"0 0 " +
                      std::to_string(pictures.size() * 800) + " 860\">\n";
    for (std::size_t i = 0; i < pictures.size(); ++i) {
        out += "<svg x=\"" + std::to_string(i * 800) + "\" width=\"800\" height=\"860\"" +
               pictures[i].substr(std::string("<svg").size());
    }
    return out + "</svg>\n";
}

} // namespace

int main(int count, char** words) {
    weft::sim::spread_scenario what;
    for (int i = 1; i <= 50; ++i) {
        std::string name = "m" + std::to_string(i);
        what.members.push_back({.name = name, .url = "sim:" + name});
    }
    std::printf("%-6s %6s %10s %8s %16s %9s\n", "plan", "links", "hops most", "bytes",
                "most by one", "all have");
    std::vector<weft::link_plan> plans;
    std::vector<std::vector<double>> arrivals;
    double slowest = 0;
    for (weft::plan_kind kind : kinds) {
        what.shape = {.kind = kind, .fan_out = 4};
        auto made = weft::plan(what.members, what.shape, 0);
        auto came = weft::sim::simulate_spread(what);
        if (!made || !came) {
            std::fprintf(stderr, "%s\n",
                         weft::to_string(!made ? made.error() : came.error()).c_str());
            return 1;
        }
        weft::plan_cost cost = weft::cost_of(what.members, *made);
        double latest = *std::max_element(came->arrivals_ms.begin(), came->arrivals_ms.end());
        std::printf("%-6s %6llu %10u %8llu %16llu %6.1f ms\n", std::string(to_string(kind)).c_str(),
                    static_cast<unsigned long long>(cost.links), cost.hops_max,
                    static_cast<unsigned long long>(came->bytes),
                    static_cast<unsigned long long>(came->busiest_bytes), latest);
        slowest = std::max(slowest, latest);
        plans.push_back(*std::move(made));
        arrivals.push_back(came->arrivals_ms);
    }
    if (count < 2) return 0;
    std::vector<std::string> pictures;
    for (std::size_t i = 0; i < kinds.size(); ++i) {
        std::string title = std::string(to_string(kinds[i])) + ": " +
                            std::to_string(plans[i].links().size()) + " links";
        weft::picture_colours colours{.arrivals = arrivals[i], .unit = "ms", .scale = slowest};
        pictures.push_back(weft::picture_of(what.members, plans[i], title, colours, false));
    }
    std::ofstream file(words[1], std::ios::binary);
    file << row_of(pictures);
    if (file.flush()) return 0;
    std::fprintf(stderr, "%s: cannot be written\n", words[1]);
    return 1;
}
