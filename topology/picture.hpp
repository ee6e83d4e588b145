#pragma once
#include "topology/plan.hpp"

#include <string>
#include <vector>

namespace weft {

// The colour of each member says when a change reaches it.
struct picture_colours {
    std::vector<double> arrivals{}; // one for each member; below 0: never
    std::string unit{};             // "ms", "hops"
    double scale = 0;               // what the last colour stands for; at least the latest arrival
    bool curve = false;             // below: how the share of members that have the change grows
};

// A plan as an SVG image, 800 by 860 pixels. Members that are near the middle of the plan are in the middle
// of the image; with `by_region` each region has a place of its own. The names of members are text,
// whatever is in them.
[[nodiscard]] std::string picture_of(const std::vector<member>& members, const link_plan& plan,
                                     const std::string& title, const picture_colours& colours,
                                     bool by_region);

// How many links a change of `origin` passes before it reaches each member, as colours.
[[nodiscard]] picture_colours hops_from(const std::vector<member>& members, const link_plan& plan,
                                        const std::string& origin);

// One measure over time.
struct time_chart {
    std::string title;
    std::vector<std::vector<double>> series; // for each member; samples at equal steps
};
// The charts below each other, as SVG. Members whose names differ only in a last number share a colour.
[[nodiscard]] std::string picture_over_time(const std::vector<member>& members,
                                            const std::vector<time_chart>& charts, double seconds);

} // namespace weft
