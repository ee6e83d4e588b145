#include "server/http/members_json.hpp"

#include "json/fields.hpp"
#include "json/text.hpp"
#include "topology/plan.hpp"

#include <algorithm>
#include <array>

namespace weft {
namespace json = boost::json;
namespace {

field_reader kind(std::string_view name, plan_kind& into) {
    return [name, &into](const json::value& input) -> result<void> {
        const json::string* found = input.if_string();
        auto known =
            found == nullptr ? std::nullopt : parse_plan_kind({found->data(), found->size()});
        if (!known) return fail(wrong_field(name, "mesh, star, tree, regions or links"));
        into = *known;
        return {};
    };
}

field_reader links(std::vector<planned_link>& into) {
    return [&into](const json::value& input) -> result<void> {
        constexpr const char* wanted = "an array of pairs of names";
        const json::array* all = input.if_array();
        if (all == nullptr) return fail(wrong_field("links", wanted));
        for (const json::value& one : *all) {
            const json::array* ends = one.if_array();
            if (ends == nullptr || ends->size() != 2 || !ends->at(0).is_string() ||
                !ends->at(1).is_string())
                return fail(wrong_field("links", wanted));
            into.push_back({json::value_to<std::string>(ends->at(0)),
                            json::value_to<std::string>(ends->at(1))});
        }
        return {};
    };
}

constexpr std::array states{member_state::self, member_state::linked, member_state::relayed,
                            member_state::away, member_state::removed};

json::array planned_links(const cluster_status& now) {
    std::vector<member> all;
    for (const member_status& m : now.members) {
        if (m.state != member_state::removed) all.push_back(m.planned());
    }
    json::array out;
    if (auto made = plan(std::move(all), now.shape, 0)) {
        for (const planned_link& one : made->links()) out.push_back({one.dialer, one.acceptor});
    }
    return out;
}

} // namespace

json::object json_of(const plan_shape& shape) {
    json::array links;
    for (const planned_link& link : shape.links) links.push_back({link.dialer, link.acceptor});
    json::object out{{"kind", to_string(shape.kind)},     {"hub", shape.hub},
                     {"fan_out", shape.fan_out},          {"redundancy", shape.redundancy},
                     {"inside", to_string(shape.inside)}, {"between", to_string(shape.between)},
                     {"links", std::move(links)}};
    if (shape.search) out["search"] = true;
    return out;
}

json::object json_of(const cluster_status& now) {
    json::array members;
    for (const member_status& m : now.members) {
        json::array ids;
        for (replica_id id : m.ids) ids.push_back(json::string(to_string(id)));
        members.push_back(json::object{{"name", m.name},
                                       {"url", m.url},
                                       {"region", m.region},
                                       {"cost", m.cost},
                                       {"priority", m.priority},
                                       {"observer", m.observer},
                                       {"votes", m.votes},
                                       {"partial", m.partial},
                                       {"metered", m.metered},
                                       {"depends_on", m.depends_on},
                                       {"http", m.http},
                                       {"state", to_string(m.state)},
                                       {"via", m.via},
                                       {"lag", to_string(m.lag)},
                                       {"stopped", m.stopped},
                                       {"replica_ids", std::move(ids)},
                                       {"role", m.relays ? "relay" : "leaf"},
                                       {"heard_ms", m.heard_ms},
                                       {"lag_ops", m.lag_ops},
                                       {"kept_bytes", m.kept_bytes}});
        if (!m.other_urls.empty())
            members.back().as_object()["other_urls"] = json::value_from(m.other_urls);
    }
    json::array open;
    for (const planned_link& one : now.open_links)
        open.push_back(json::array{one.dialer, one.acceptor});
    json::object out{{"cluster_id", to_string(replica_id{now.id})},
                     {"plan", json_of(now.shape)},
                     {"members", std::move(members)},
                     {"older_members", json::array()},
                     {"open_links", std::move(open)},
                     {"knows_links", now.knows_links},
                     {"knows_reach", now.knows_reach},
                     {"unmapped", json::array()}};
    if (now.shape.search) { // the answer has it beside the plan
        out["plan"].as_object().erase("search");
        out["search"] = true;
    }
    if (now.shape.has_root()) {
        out["root"] = now.shape.hub;
        out["root_waits_for"] = json::array(now.root_waits_for.begin(), now.root_waits_for.end());
    }
    // A mesh of full members links all of them, so its links are not listed.
    bool partial = std::any_of(now.members.begin(), now.members.end(),
                               [](const member_status& m) { return m.partial; });
    if (now.shape.kind != plan_kind::mesh || partial) out["links"] = planned_links(now);
    return out;
}

result<cluster_status> read_cluster(const json::value& answer) {
    auto shape = read_plan_shape(answer.at("plan"));
    if (!shape) return fail(shape.error());
    cluster_status out{0, *std::move(shape), {}, {}};
    if (auto id = parse_replica_id(json::value_to<std::string>(answer.at("cluster_id"))))
        out.id = static_cast<std::uint64_t>(*id);
    for (const json::value& one : answer.at("members").as_array()) {
        member_status m;
        m.name = json::value_to<std::string>(one.at("name"));
        m.url = json::value_to<std::string>(one.at("url"));
        if (const json::value* more = one.as_object().if_contains("other_urls"))
            m.other_urls = json::value_to<std::vector<std::string>>(*more);
        m.region = json::value_to<std::string>(one.at("region"));
        m.cost = one.at("cost").to_number<std::uint32_t>();
        m.votes = one.at("votes").as_bool();
        m.observer = one.at("observer").as_bool();
        m.priority = one.at("priority").to_number<std::uint32_t>();
        m.http = json::value_to<std::string>(one.at("http"));
        m.metered = one.at("metered").as_bool();
        m.partial = one.at("partial").as_bool();
        m.depends_on = json::value_to<std::string>(one.at("depends_on"));
        m.via = json::value_to<std::string>(one.at("via"));
        m.stopped = one.at("stopped").as_bool();
        for (lag_level level : {lag_level::warning, lag_level::critical}) {
            if (json::value_to<std::string>(one.at("lag")) == to_string(level)) m.lag = level;
        }
        for (member_state state : states) {
            if (json::value_to<std::string>(one.at("state")) == to_string(state)) m.state = state;
        }
        for (const json::value& id : one.at("replica_ids").as_array()) {
            if (auto known = parse_replica_id(json::value_to<std::string>(id)))
                m.ids.push_back(*known);
        }
        m.heard_ms = one.at("heard_ms").to_number<std::int64_t>();
        m.lag_ops = one.at("lag_ops").to_number<std::uint64_t>();
        m.kept_bytes = one.at("kept_bytes").to_number<std::uint64_t>();
        m.relays = one.at("role") == "relay";
        out.members.push_back(std::move(m));
    }
    out.shape.search = answer.as_object().contains("search");
    if (const json::value* waits = answer.as_object().if_contains("root_waits_for")) {
        out.root_waits_for = json::value_to<std::vector<std::string>>(*waits);
        if (!out.root_waits_for.empty()) out.shape.root = tree_root::waits;
    } else if (out.shape.has_root()) {
        out.shape.root = tree_root::ignored;
    }
    if (auto read = links(out.open_links)(answer.at("open_links")); !read)
        return fail(read.error());
    out.knows_links = answer.at("knows_links").as_bool();
    out.knows_reach = answer.at("knows_reach").as_bool();
    return out;
}

result<plan_shape> read_plan_shape(const json::value& input) {
    plan_shape out;
    std::optional<bool> search;
    auto done = read_fields(input, {{"kind", kind("kind", out.kind)},
                                    {"hub", text("hub", out.hub)},
                                    {"fan_out", count("fan_out", out.fan_out)},
                                    {"redundancy", count("redundancy", out.redundancy)},
                                    {"inside", kind("inside", out.inside)},
                                    {"between", kind("between", out.between)},
                                    {"links", links(out.links)},
                                    {"search", flag("search", search)}});
    if (!done) return fail(done.error());
    out.search = search.value_or(false);
    return out;
}

result<plan_shape> read_plan_shape(std::string_view body) {
    auto parsed = parse_json(body);
    if (!parsed) return fail(parsed.error());
    return read_plan_shape(*parsed);
}

result<member_settings> read_member_settings(std::string_view body) {
    auto parsed = parse_json(body);
    if (!parsed) return fail(parsed.error());
    member_settings out;
    auto done = read_fields(*parsed, {{"url", text("url", out.url)},
                                      {"region", text("region", out.region)},
                                      {"cost", count("cost", out.cost)},
                                      {"priority", count("priority", out.priority, 0)},
                                      {"observer", flag("observer", out.observer)},
                                      {"http", text("http", out.http)},
                                      {"reset", flag("reset", out.reset)}});
    if (!done) return fail(done.error());
    return out;
}

} // namespace weft
