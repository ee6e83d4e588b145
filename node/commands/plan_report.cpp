#include "node/commands/plan_report.hpp"

#include "json/text.hpp"
#include "node/commands.hpp"
#include "node/terminal.hpp"
#include "topology/cost.hpp"
#include "topology/picture.hpp"

#include <algorithm>
#include <cstdio>

namespace weft {
namespace json = boost::json;
namespace {

// A mesh has a link for every two members. Beyond so many members it is no choice, and takes long to write
// down.
constexpr std::size_t mesh_members_max = 3'000;

struct costed {
    plan_shape shape;
    plan_cost cost;
};

result<link_plan> planned(const std::vector<member>& members, const plan_shape& shape) {
    bool meshed = shape.kind == plan_kind::mesh ||
                  (shape.kind == plan_kind::regions &&
                   (shape.inside == plan_kind::mesh || shape.between == plan_kind::mesh));
    if (meshed && members.size() > mesh_members_max) {
        return fail(errc::over_limit, "a mesh has at most " + std::to_string(mesh_members_max) +
                                          " members here, and these are " +
                                          std::to_string(members.size()) +
                                          ": choose a star or a tree, also inside regions");
    }
    return plan(members, shape, 1);
}

std::string fixed_number(double what) {
    char out[32];
    std::snprintf(out, sizeof out, "%.*f", what < 10 ? 1 : 0, what);
    return out;
}

json::object to_json(const costed& one, bool chosen) {
    return {{"kind", std::string(to_string(one.shape.kind))},
            {"chosen", chosen},
            {"links", one.cost.links},
            {"hops_mean", one.cost.hops_mean},
            {"hops_max", one.cost.hops_max},
            {"copies", one.cost.copies},
            {"copies_between_regions", one.cost.copies_between_regions},
            {"busiest", one.cost.busiest},
            {"links_of_busiest", one.cost.links_of_busiest},
            {"cut_off", one.cost.cut_off},
            {"sampled", one.cost.sampled}};
}

void print(const std::vector<costed>& all) {
    print_line(
        "  plan     links   hops mean, most   copies of a change   between regions   busiest "
        "member");
    for (const costed& one : all) {
        const plan_cost& c = one.cost;
        print_line((&one == &all.front() ? "> " : "  ") +
                   padded(std::string(to_string(one.shape.kind)), 9) +
                   padded(std::to_string(c.links), 8) +
                   padded(fixed_number(c.hops_mean) + ", " + std::to_string(c.hops_max), 18) +
                   padded(fixed_number(c.copies), 21) +
                   padded(fixed_number(c.copies_between_regions), 18) + c.busiest + ", " +
                   counted(c.links_of_busiest, "link"));
        if (c.cut_off > 0)
            print_line("    cut off, no path leads there: " + counted(c.cut_off, "member"));
    }
}

} // namespace

std::string describe(const plan_shape& shape) {
    std::string out(to_string(shape.kind));
    if (shape.kind == plan_kind::star && !shape.hub.empty()) out += " around " + shape.hub;
    if (shape.has_root() && shape.root == tree_root::on_top) out += " from " + shape.hub;
    if (shape.kind == plan_kind::links && shape.search) out += ", with a search";
    if (shape.kind == plan_kind::tree) out += ", " + std::to_string(shape.fan_out) + " below each";
    if (shape.kind == plan_kind::regions) {
        out += ", " + std::string(to_string(shape.inside)) + " inside, " +
               std::string(to_string(shape.between)) + " between";
    }
    if (shape.redundancy > 1) out += ", redundancy " + std::to_string(shape.redundancy);
    return out;
}

void report_sole_servers(const std::map<std::string, std::string>& servers) {
    constexpr std::size_t names_max = 5;
    std::map<std::string, std::vector<std::string>> served;
    for (const auto& [name, server] : servers) served[server].push_back(name);
    for (const auto& [server, names] : served) {
        print_line(counted(names.size(), "partial member") +
                   (names.size() == 1 ? " depends on " : " depend on ") + server +
                   " alone: " + comma_list(names, names_max));
    }
}

int report_plans(const std::vector<member>& members, const plan_shape& chosen,
                 const plan_report& how) {
    auto made = planned(members, chosen);
    if (!made) return complain(made.error());
    std::vector<costed> all{{chosen, cost_of(members, *made)}};
    for (plan_kind kind : {plan_kind::mesh, plan_kind::star, plan_kind::tree, plan_kind::regions}) {
        plan_shape other = chosen;
        other.kind = kind;
        other.root = tree_root::ignored; // the hub of a star is not meant as a root
        if (kind == chosen.kind) continue;
        if (auto possible = planned(members, other))
            all.push_back({other, cost_of(members, *possible)});
    }
    if (!how.svg.empty()) {
        std::string origin = how.from.empty() ? members.front().name : how.from;
        picture_colours colours = hops_from(members, *made, origin);
        if (*std::max_element(colours.arrivals.begin(), colours.arrivals.end()) < 0)
            return complain({errc::not_found, "no member is named '" + origin + "'"});
        std::string title = std::string(to_string(chosen.kind)) + " of " +
                            std::to_string(members.size()) + " members, a change of " + origin;
        std::string picture =
            picture_of(members, *made, title, colours, chosen.kind == plan_kind::regions);
        if (auto saved = write_file(how.svg, picture); !saved) return complain(saved.error());
    }
    if (how.json) {
        json::array plans;
        for (const costed& one : all) plans.push_back(to_json(one, &one == &all.front()));
        json::array links;
        for (const planned_link& link : made->links())
            links.push_back({link.dialer, link.acceptor});
        json::object out{{"plans", std::move(plans)}, {"links", std::move(links)}};
        for (const auto& [name, server] : sole_servers(members, *made)) {
            json::value& known = out["depends_on"];
            (known.is_null() ? known.emplace_object() : known.as_object())[name] = server;
        }
        print_content(to_text(out));
    } else {
        print(all);
        report_sole_servers(sole_servers(members, *made));
    }
    return done;
}

} // namespace weft
