#include "base/limits.hpp"
#include "json/text.hpp"
#include "server/http/api.hpp"
#include "server/http/archive_json.hpp"
#include "server/http/primary_json.hpp"
#include "server/runbooks/runbook_runner.hpp"

#include <algorithm>
#include <optional>

// What a disaster would cost, and runbooks that the primary works through.
namespace weft {
namespace json = boost::json;
namespace {

// The largest group of voters that could still reach each other without that region.
std::size_t voters_left(const region_exposure& lost, const primary_status& primary,
                        const std::vector<member_status>& members) {
    auto survives = [&](const std::string& name) {
        return std::ranges::count(lost.members, name) == 0;
    };
    // Only a voter has sessions with all voters, and so knows who is away.
    const auto self = std::ranges::find_if(primary.voters, &voter_status::self);
    const bool knows_links = self != primary.voters.end();
    std::size_t reached = 0;
    std::size_t cut_off = 0; // their relay is lost
    for (const voter_status& voter : primary.voters) {
        if (!survives(voter.name) || (knows_links && !voter.linked)) continue;
        const auto listed = std::ranges::find(members, voter.name, &member_status::name);
        const bool loses_relay = knows_links && survives(self->name) && listed != members.end() &&
                                 !survives(listed->via);
        ++(loses_relay ? cut_off : reached);
    }
    const bool can_link =
        members.empty() || std::ranges::any_of(members, [&](const member_status& one) {
            return survives(one.name) && !one.partial && !one.metered && !one.url.empty();
        });
    return can_link ? std::max(reached, cut_off) : std::min<std::size_t>(reached, 1);
}

json::object json_of(const region_exposure& one, const primary_status& primary,
                     const std::vector<member_status>& members, std::uint64_t now_ms) {
    auto voters =
        static_cast<std::size_t>(std::ranges::count_if(primary.voters, [&](const auto& v) {
            return std::ranges::count(one.members, v.name) > 0;
        }));
    const std::size_t left = voters_left(one, primary, members);
    bool has_no_successor = primary.settings.stays_in_region && voters == 1 &&
                            std::ranges::count(one.members, primary.name) > 0;
    std::uint64_t since_ms = std::min(one.since_ms.value_or(now_ms), now_ms);
    json::array parts;
    for (const auto& part : one.parts)
        parts.push_back(json::object{{"member", part.member},
                                     {"area", part.area},
                                     {"from", to_string(part.first)},
                                     {"operations", part.operations}});
    return {{"region", one.region},
            {"members", json::array(one.members.begin(), one.members.end())},
            {"missing", json_of(one.missing)},
            {"age_ms", since_ms == 0 ? json::value() : json::value(now_ms - since_ms)},
            {"voters", voters},
            {"primary_has_no_successor", has_no_successor},
            {"majority_left",
             primary.enabled ? json::value(2 * left > primary.voters.size()) : json::value()},
            {"parts", std::move(parts)},
            {"unknown", json::array(one.unknown.begin(), one.unknown.end())}};
}

// The output of a runbook's programs may hold anything, also a fresh access token. So only those who may run
// a runbook see it.
json::value runbook_of(const std::string& kept, const grant& by) {
    if (kept.empty()) return nullptr;
    auto progress = decode_runbook(kept);
    auto what = progress ? parse_runbook(progress->text, progress->file, progress->variables)
                         : fail(progress.error());
    if (!what) return json::object{{"error", what.error().detail}};
    if (by.role < access_role::operate) {
        for (auto& one : progress->steps) one.message.clear();
    }
    return json_of(*progress, *what);
}

} // namespace

http_response api::disaster_report(const grant& by) const {
    auto status = node_.status();
    auto regions = node_.exposure(dr_.archive_region);
    if (!regions) return refusal(regions.error());
    primary_status primary = node_.primary();
    const std::vector<member_status> members = node_.cluster().value_or(cluster_status()).members;
    json::array all;
    for (const region_exposure& one : *regions)
        all.push_back(json_of(one, primary, members, node_.wall_ms()));
    json::object places;
    for (const auto& [address, region] : dr_.places) places[address] = region;
    json::array stores;
    for (const archive_options& one : dr_.stores) {
        if (!one.url.empty() && by.role >= access_role::operate)
            stores.push_back(json::object{
                {"url", one.url}, {"interval_ms", one.interval_ms}, {"store", json_of(one.store)}});
    }
    return ok(json::object{{"regions", std::move(all)},
                           {"areas", status ? status->areas.held : 0},
                           {"only_here_in_areas", status ? status->areas.only_here : 0},
                           {"rto_s", dr_.rto_s == 0 ? json::value() : json::value(dr_.rto_s)},
                           {"rpo_s", dr_.rpo_s == 0 ? json::value() : json::value(dr_.rpo_s)},
                           {"primary_moves", dr_.primary_moves},
                           {"places", std::move(places)},
                           {"configured", dr_.configured},
                           {"stores", std::move(stores)},
                           {"runbook", runbook_of(primary.runbook, by)},
                           {"runbook_runs", primary.runbook_runs},
                           {"last_failover", primary.past.empty()
                                                 ? json::value()
                                                 : json::value(json_of(primary.past.front()))}});
}

void api::fail_over(const http_request& request, const reply_function& reply) {
    auto asked = read_fail_over_request(request.body);
    if (!asked) return reply(refusal(asked.error()));
    weft::fail_over(node_, *asked, [reply](const result<fail_over_report>& done) {
        reply(done ? ok(json_of(*done)) : refusal(done.error()));
    });
}

void api::run_runbook(const http_request& request, const reply_function& reply) {
    if (request.body.size() > limits::runbook_bytes_max)
        return reply(
            refusal({errc::over_limit, "a runbook of " + std::to_string(request.body.size()) +
                                           " bytes with its variables, limit " +
                                           std::to_string(limits::runbook_bytes_max)}));
    if (!check_runbook)
        return reply(refusal({errc::not_found,
                              "this replica's application works through no runbooks: use 'weft dr "
                              "run --here', or let it set serve_options::weft_program"}));
    auto asked = decode_runbook(request.body.substr(0, request.body.find('\n')));
    auto what =
        asked ? parse_runbook(asked->text, asked->file, asked->variables) : fail(asked.error());
    if (auto good = what ? check_runbook(*what) : fail(what.error()); !good)
        return reply(refusal(good.error()));
    asked->asked = std::to_string(node_.wall_ms());
    const std::string whole = encode_runbook(*asked);
    node_.run_runbook(whole.substr(0, whole.find('\n')),
                      [this, alive = alive_, reply, by = request.by](const result<void>& begun) {
                          alive->pass(
                              [&] { reply(begun ? disaster_report(by) : refusal(begun.error())); });
                      });
}

} // namespace weft
