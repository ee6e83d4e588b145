#include "node/drill/real_cluster.hpp"

#include "node/commands.hpp"
#include "server/http/archive_json.hpp"

#include <algorithm>

namespace weft {
namespace json = boost::json;
namespace {

result<dr_settings> dr_settings_in(const json::object& dr, const json::object& status) {
    auto seconds = [&](const char* name) {
        return dr.at(name).is_null() ? 0 : dr.at(name).to_number<std::uint64_t>();
    };
    dr_settings out{dr.at("configured") == true, seconds("rto_s"), seconds("rpo_s"),
                    dr.at("primary_moves") == true};
    for (const auto& [place, region] : dr.at("places").as_object())
        out.places[place] = plain(region);
    for (const json::value& one : dr.at("stores").as_array()) {
        out.stores.push_back(
            {plain(one.at("url")), one.at("interval_ms").to_number<std::int64_t>()});
        if (auto read = read_store_options(one.at("store"), out.stores.back().store); !read)
            return fail(read.error());
    }
    for (const char* name : {"archive", "backup"}) {
        if (status.at(name).is_object()) out.stores.push_back({plain(status.at(name).at("url"))});
    }
    return out;
}

} // namespace

result<real_cluster> real_cluster::read(client& node) {
    real_cluster out;
    json::object listed;
    for (auto [name, into] : {std::pair{"status", &out.status},
                              {"members", &listed},
                              {"primary", &out.primary},
                              {"dr", &out.dr}}) {
        auto answer = node.ask("GET", target_of({name}));
        if (!answer) return fail(answer.error());
        *into = answer->as_object();
    }
    auto settings = dr_settings_in(out.dr, out.status);
    if (!settings) return fail(settings.error());
    out.settings = std::move(*settings);
    out.plan = listed.at("plan");

    std::map<std::string, std::vector<std::string>> held;
    auto areas = each_area(node, "", [&](const json::object& area) {
        out.areas.push_back(plain(area.at("name")));
        for (const json::value& one : area.at("holders").as_array())
            held[plain(one)].push_back(out.areas.back());
    });
    if (!areas && areas.error().code != errc::not_found) return fail(areas.error());

    for (const json::value& one : listed.at("members").as_array()) {
        if (one.at("state") == "removed") continue;
        real_member next{plain(one.at("name")), plain(one.at("region")), plain(one.at("http")),
                         one.at("priority").to_number<std::uint32_t>()};
        next.listens = one.at("url") != "";
        next.observer = one.at("observer").as_bool();
        next.votes =
            std::ranges::any_of(out.primary.at("voters").as_array(), [&](const json::value& v) {
                return v.at("name") == one.at("name");
            });
        next.away = one.at("state") == "away";
        if (one.at("partial") == true) {
            next.hold = held[next.name];
            if (next.hold.empty()) next.hold = {""};
        }
        out.members.push_back(std::move(next));
    }
    if (out.members.empty())
        out.members.push_back({plain(out.status.at("name")), plain(out.status.at("region"))});
    return out;
}

result<std::map<std::string, json::object>> real_cluster::vectors(client& node) const {
    std::map<std::string, json::object> out{{"", status.at("version_vector").as_object()}};
    for (const std::string& area : areas) {
        auto answer = node.ask("GET", target_of({"status"}, {{"area", area}}));
        if (!answer) return fail(answer.error());
        out[area] = answer->at("version_vector").as_object();
    }
    return out;
}

bool real_cluster::has_jobs() const {
    return primary.contains("jobs") && !primary.at("jobs").as_array().empty();
}

bool real_cluster::jobs_are_fenced() const {
    return has_jobs() &&
           std::ranges::all_of(primary.at("jobs").as_array(),
                               [](const json::value& one) { return one.at("fenced") == true; });
}

} // namespace weft
