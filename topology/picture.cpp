#include "topology/picture.hpp"

#include "topology/link_graph.hpp"

#include <fmt/printf.h>

#include <algorithm>
#include <array>
#include <cmath>
#include <map>
#include <numbers>

namespace weft {
namespace {

constexpr double side = 800;
constexpr std::size_t labels_max = 40; // of more members the names would cover each other

struct point {
    double x = 0;
    double y = 0;
};

// `turn` is a part of a whole turn, clockwise from the top.
point on_circle(point middle, double radius, double turn) {
    double angle = (turn - 0.25) * 2 * std::numbers::pi;
    return {middle.x + radius * std::cos(angle), middle.y + radius * std::sin(angle)};
}

// Each member's place in a circle of that radius. If all members are linked with each other, the plan has no
// middle, and all stand on the rim. Otherwise a member stands as far out as it is from the middle of the
// plan, and behind the member that links it with the middle.
std::vector<point> spread(const link_graph& graph, double radius) {
    std::size_t count = graph.size();
    std::vector<point> out(count);
    if (count < 2) return out;
    if (count > 2 && graph.links() == count * (count - 1) / 2) {
        for (std::size_t i = 0; i < count; ++i)
            out[i] = on_circle({}, radius, static_cast<double>(i) / static_cast<double>(count));
        return out;
    }
    link_graph::ways ways;
    std::size_t middle = graph.middle();
    graph.find_ways(middle, ways);
    std::uint32_t rim = std::max(ways.hops[ways.order.back()], 1U);
    for (std::size_t i = 0; i < count; ++i) { // who is cut off stands on the rim, too
        if (ways.hops[i] != link_graph::unreached) continue;
        ways.hops[i] = rim;
        ways.before[i] = middle;
        ways.order.push_back(i);
    }
    std::vector<double> width(count, 0); // how many members at the end of a way lie behind each
    for (auto at = ways.order.rbegin(); at != ways.order.rend(); ++at) {
        if (width[*at] == 0) width[*at] = 1;
        if (*at != middle) width[ways.before[*at]] += width[*at];
    }
    std::vector<double> turn(count, 0); // where the share of the next member behind each begins
    for (std::size_t at : ways.order) {
        if (at == middle) continue;
        double& next = turn[ways.before[at]];
        double share = width[at] / width[middle];
        turn[at] = next;
        next += share;
        out[at] = on_circle({}, radius * ways.hops[at] / rim, turn[at] + share / 2);
    }
    return out;
}

struct region_label {
    std::string name;
    point at;
};

std::vector<point> places_of(const std::vector<member>& members, const link_plan& plan,
                             bool by_region, std::vector<region_label>& labels) {
    std::map<std::string, std::vector<std::size_t>> regions;
    for (std::size_t i = 0; i < members.size(); ++i)
        regions[by_region ? members[i].region : ""].push_back(i);
    constexpr double whole = side / 2 - 50;
    auto parts = static_cast<double>(regions.size());
    // Each region gets a circle. The circles stand along the rim of the picture, and touch each other.
    double each = regions.size() < 2 ? whole : whole / (1 + 1 / std::sin(std::numbers::pi / parts));
    std::vector<point> out(members.size());
    double number = 0;
    for (const auto& [name, there] : regions) {
        std::vector<member> own;
        for (std::size_t i : there) own.push_back(members[i]);
        std::vector<point> spread_there = spread(link_graph(own, plan), each * 0.7);
        point middle{side / 2, side / 2 + 40};
        if (regions.size() > 1) {
            middle = on_circle(middle, whole - each, number++ / parts);
            labels.push_back({name, {middle.x, middle.y - each * 0.7 - 22}});
        }
        for (std::size_t i = 0; i < there.size(); ++i)
            out[there[i]] = {middle.x + spread_there[i].x, middle.y + spread_there[i].y};
    }
    return out;
}

std::string escaped(std::string_view text) {
    std::string out;
    for (char c : text) {
        switch (c) {
            case '&': out += "&amp;"; break;
            case '<': out += "&lt;"; break;
            case '>': out += "&gt;"; break;
            case '"': out += "&quot;"; break;
            default: out += static_cast<unsigned char>(c) < 0x20 ? ' ' : c;
        }
    }
    return out;
}

using colour = std::array<double, 3>;
constexpr std::array<colour, 4> early_to_late{
    {{13, 8, 135}, {156, 23, 158}, {237, 121, 83}, {253, 202, 38}}};

std::string colour_at(double part) { // 0 early, 1 late
    double at = std::clamp(part, 0.0, 1.0) * (early_to_late.size() - 1);
    auto below = std::min(static_cast<std::size_t>(at), early_to_late.size() - 2);
    colour out{};
    for (std::size_t i = 0; i < out.size(); ++i) {
        out[i] = std::lerp(early_to_late[below][i], early_to_late[below + 1][i],
                           at - static_cast<double>(below));
    }
    return fmt::sprintf("#%02x%02x%02x", static_cast<unsigned>(out[0]),
                        static_cast<unsigned>(out[1]), static_cast<unsigned>(out[2]));
}

// How many of the members have the change, over time.
std::string curve_of(const picture_colours& colours, double latest) {
    std::vector<double> times;
    std::copy_if(colours.arrivals.begin(), colours.arrivals.end(), std::back_inserter(times),
                 [](double at) { return at >= 0; });
    std::sort(times.begin(), times.end());
    constexpr double left = 60, right = 760, top = 890, bottom = 1030;
    std::string line = fmt::sprintf("M%.1f %.1f", left, bottom);
    for (std::size_t i = 0; i < times.size(); ++i) {
        double share = static_cast<double>(i + 1) / static_cast<double>(colours.arrivals.size());
        line += fmt::sprintf("H%.1fV%.1f",
                             left + (right - left) * (latest == 0 ? 0 : times[i] / latest),
                             bottom - (bottom - top) * share);
    }
    return fmt::sprintf("<path d=\"M%.0f %.0fV%.0fH%.0f\" fill=\"none\" stroke=\"#445\"/>\n", left,
                        top, bottom, right) +
           "<path d=\"" + line + "\" fill=\"none\" stroke=\"#9c179e\" stroke-width=\"2\"/>\n" +
           "<text x=\"54\" y=\"896\" text-anchor=\"end\">100 %</text>\n"
           "<text x=\"54\" y=\"1034\" text-anchor=\"end\">0</text>\n"
           "<text x=\"760\" y=\"1050\" text-anchor=\"end\">" +
           fmt::sprintf("%.4g ", latest) + escaped(colours.unit) +
           "</text>\n<text x=\"60\" y=\"1050\">members that have the change</text>\n";
}

} // namespace

picture_colours hops_from(const std::vector<member>& members, const link_plan& plan,
                          const std::string& origin) {
    picture_colours out{.arrivals = std::vector<double>(members.size(), -1), .unit = "hops"};
    auto from = std::find_if(members.begin(), members.end(),
                             [&](const member& m) { return m.name == origin; });
    if (from == members.end()) return out;
    link_graph::ways ways;
    link_graph(members, plan).find_ways(static_cast<std::size_t>(from - members.begin()), ways);
    for (std::size_t there : ways.order) out.arrivals[there] = ways.hops[there];
    return out;
}

std::string picture_of(const std::vector<member>& members, const link_plan& plan,
                       const std::string& title, const picture_colours& colours, bool by_region) {
    std::vector<region_label> regions;
    std::vector<point> places = places_of(members, plan, by_region, regions);
    std::map<std::string_view, std::size_t> by_name;
    for (std::size_t i = 0; i < members.size(); ++i) by_name.emplace(members[i].name, i);
    double latest = colours.scale;
    for (double arrival : colours.arrivals) latest = std::max(latest, arrival);

    int height = colours.curve ? 1070 : 860;
    std::string out =
        fmt::sprintf("<svg xmlns=\"http://www.w3.org/2000/svg\" viewBox=\"0 0 800 %d\" "
                     "font-family=\"sans-serif\" font-size=\"13\">\n"
                     "<rect width=\"800\" height=\"%d\" fill=\"#fff\"/>\n",
                     height, height) +
        "<text x=\"20\" y=\"30\" font-size=\"18\">" + escaped(title) + "</text>\n";
    double crowded = std::sqrt(static_cast<double>(std::max<std::size_t>(plan.links().size(), 1)));
    out += fmt::sprintf("<g stroke=\"#445\" stroke-width=\"%.2f\" stroke-opacity=\"%.2f\">\n",
                        std::clamp(12 / crowded, 0.4, 1.5), std::clamp(6 / crowded, 0.15, 0.6));
    for (const planned_link& link : plan.links()) {
        auto dialer = by_name.find(link.dialer);
        auto acceptor = by_name.find(link.acceptor);
        if (dialer == by_name.end() || acceptor == by_name.end()) continue;
        point from = places[dialer->second];
        point to = places[acceptor->second];
        out += fmt::sprintf("<path d=\"M%.1f %.1fL%.1f %.1f\"/>\n", from.x, from.y, to.x, to.y);
    }
    out += "</g>\n";
    double radius = std::clamp(110 / std::sqrt(static_cast<double>(members.size() + 1)), 2.0, 14.0);
    bool labelled = members.size() <= labels_max;
    for (std::size_t i = 0; i < members.size(); ++i) {
        double arrival = i < colours.arrivals.size() ? colours.arrivals[i] : -1;
        std::string fill = arrival < 0 ? "#bbb" : colour_at(latest == 0 ? 0 : arrival / latest);
        std::string name = escaped(members[i].name);
        std::string paint = members[i].partial
                                ? fmt::sprintf("fill=\"#fff\" stroke=\"%s\" stroke-width=\"%.1f\"",
                                               fill.c_str(), radius / 2)
                                : fmt::sprintf("fill=\"%s\"", fill.c_str());
        out +=
            fmt::sprintf("<circle cx=\"%.1f\" cy=\"%.1f\" r=\"%.1f\" %s><title>", places[i].x,
                         places[i].y, members[i].partial ? radius * 0.75 : radius, paint.c_str());
        out += name + (members[i].partial ? ", partial" : "") +
               (arrival < 0 ? ": not reached"
                            : fmt::sprintf(": %.4g ", arrival) + escaped(colours.unit)) +
               "</title></circle>\n";
        if (!labelled) continue;
        out += fmt::sprintf("<text x=\"%.1f\" y=\"%.1f\" text-anchor=\"middle\" stroke=\"#fff\" "
                            "stroke-width=\"3\" paint-order=\"stroke\">",
                            places[i].x, places[i].y + radius + 14);
        out += name + "</text>\n";
    }
    for (const region_label& region : regions) {
        out +=
            fmt::sprintf("<text x=\"%.1f\" y=\"%.1f\" text-anchor=\"middle\" font-weight=\"bold\">",
                         region.at.x, region.at.y);
        out += escaped(region.name) + "</text>\n";
    }
    if (std::any_of(members.begin(), members.end(), [](const member& m) { return m.partial; }))
        out += "<text x=\"780\" y=\"54\" text-anchor=\"end\">rings are partial members</text>\n";
    constexpr int steps = 20;
    for (int i = 0; i < steps; ++i) {
        out += fmt::sprintf("<rect x=\"%d\" y=\"44\" width=\"10\" height=\"10\" fill=\"%s\"/>\n",
                            40 + 10 * i, colour_at(static_cast<double>(i) / (steps - 1)).c_str());
    }
    out += "<text x=\"20\" y=\"54\">0</text>\n<text x=\"250\" y=\"54\">" +
           fmt::sprintf("%.4g ", latest) + escaped(colours.unit) +
           " until a change is there</text>\n" + (colours.curve ? curve_of(colours, latest) : "") +
           "</svg>\n";
    return out;
}

std::string picture_over_time(const std::vector<member>& members,
                              const std::vector<time_chart>& charts, double seconds) {
    constexpr std::array paints{"#1f5fa8", "#d9731a", "#2a8c4a", "#b03060", "#6a4fb3", "#777777"};
    std::string out = fmt::sprintf(
        R"(<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 800 %zu" font-family="sans-serif" )"
        R"(font-size="13"><rect width="100%%" height="100%%" fill="white"/>)",
        250 * charts.size());
    std::vector<std::string> groups;
    std::vector<const char*> paint_of;
    for (const member& one : members) {
        std::string group = one.name.substr(0, one.name.find_last_not_of("-0123456789") + 1);
        auto place = static_cast<std::size_t>(std::ranges::find(groups, group) - groups.begin());
        paint_of.push_back(paints.at(place % paints.size()));
        if (place < groups.size()) continue;
        groups.push_back(group);
        out += fmt::sprintf(R"(<text x="690" y="%zu" fill="%s">)", 50 + (18 * place),
                            paint_of.back()) +
               escaped(group) + "</text>\n";
    }
    int base = 220;
    for (const time_chart& chart : charts) {
        double top = 1;
        for (const auto& samples : chart.series) {
            for (double one : samples) top = std::max(top, one);
        }
        double unit = std::pow(10, std::floor(std::log10(top)));
        top = std::ceil(top / unit) * unit;
        out += fmt::sprintf(R"(<text x="70" y="%d" font-weight="bold">)", base - 195) +
               escaped(chart.title) + "</text>\n";
        for (int tick = 0; tick <= 4; ++tick) {
            int y = base - (45 * tick);
            out += fmt::sprintf(
                R"(<path d="M70 %dh600" stroke="#ddd"/><text x="62" y="%d" text-anchor="end">%g</text>)",
                y, y + 4, top * tick / 4);
            out += fmt::sprintf(R"(<text x="%d" y="%d" text-anchor="middle">%g s</text>)",
                                70 + (150 * tick), base + 18, seconds * tick / 4) +
                   "\n";
        }
        for (std::size_t who = 0; who < chart.series.size(); ++who) {
            out += fmt::sprintf(
                R"(<polyline fill="none" stroke="%s" stroke-opacity="0.75" points="70,%d)",
                paint_of.at(who), base);
            double x = 70;
            for (double one : chart.series[who]) {
                x += 600.0 / static_cast<double>(chart.series[who].size());
                out += fmt::sprintf(" %.0f,%.1f", x, base - (180 * one / top));
            }
            out += "\"><title>" + escaped(members[who].name) + "</title></polyline>\n";
        }
        base += 250;
    }
    return out + "</svg>\n";
}

} // namespace weft
