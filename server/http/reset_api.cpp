#include "server/http/reset_api.hpp"

#include "json/text.hpp"
#include "recovery/archive/rebuild.hpp"
#include "server/http/status_json.hpp"

#include <algorithm>

namespace weft {
namespace json = boost::json;
namespace {

json::object json_of_reset(const reset_options& asked, const reset_summary& summary) {
    json::array ids;
    for (const reset_summary::void_id& one : summary.void_ids) {
        ids.push_back(json::object{{"replica_id", to_string(one.id)},
                                   {"member", one.member},
                                   {"last_valid", one.last_valid}});
    }
    return {{"from", summary.from},
            {"dry_run", asked.dry_run},
            {"void_ids", std::move(ids)},
            {"kept", summary.kept},
            {"written_again", summary.written_again},
            {"listed", summary.listed},
            {"lost_operations", summary.lost_operations},
            {"lost_own_operations", summary.lost_own_operations}};
}

void list_void(replica& area, const http_request& request,
               const std::function<void(http_response)>& reply) {
    constexpr std::size_t void_page_max = 1'000;
    auto limit = page_limit(request, void_page_max);
    if (!limit) return reply(refusal(limit.error()));
    auto skip = number<std::int64_t>(request, "skip", 0);
    if (!skip) return reply(refusal(skip.error()));
    area.void_changes([reply, most = *limit, first = static_cast<std::size_t>(*skip)](
                          const result<std::vector<void_change>>& all) {
        if (!all) return reply(refusal(all.error()));
        json::array page;
        for (std::size_t i = first; i < all->size() && page.size() < most; ++i)
            page.push_back(json_of_void((*all)[i]));
        reply(ok(json::object{{"count", all->size()}, {"changes", std::move(page)}}));
    });
}

} // namespace

json::object json_of_void(const void_change& change) {
    change_event event;
    event.objects = object_changes(change.objects);
    json::array keys;
    for (std::size_t at = 0; at < change.objects.size();) {
        std::string lines =
            watch_lines(event, at, [](const object_change&) { return json::object(); });
        for (std::size_t begin = 0, end = 0; begin < lines.size(); begin = end + 1) {
            end = lines.find('\n', begin);
            auto line = parse_json(std::string_view(lines).substr(begin, end - begin));
            if (!line) continue;
            keys.push_back(json::object{{"key", line->at("key")},
                                        {"type", line->at("type")},
                                        {"changes", line->at("changes")}});
        }
    }
    return {{"change", to_string(change.first)},
            {"origin", change.member},
            {"hlc", to_string(change.stamp)},
            {"why", change.why},
            {"keys", std::move(keys)}};
}

void answer_reset(replica& area, const http_request& request,
                  const std::function<void(http_response)>& reply) {
    reset_options asked{std::string(request.parameter("from"))};
    for (auto [name, into] :
         {std::pair("dry_run", &asked.dry_run), std::pair("accept_loss", &asked.accept_loss),
          std::pair("write_again", &asked.write_again),
          std::pair("accept_own_loss", &asked.accept_own_loss)}) {
        auto parameter = flag(request, name);
        if (!parameter) return reply(refusal(parameter.error()));
        *into = *parameter;
    }
    area.reset(asked, [reply, asked](const result<reset_summary>& done) {
        reply(done ? ok(json_of_reset(asked, *done)) : refusal(done.error()));
    });
}

void answer_void(replica& area, const http_request& request,
                 const std::function<void(http_response)>& reply) {
    if (request.method == "GET") return list_void(area, request, reply);
    std::vector<dot> which;
    if (std::string_view name = request.path[2]; name != "all") {
        auto id = parse_dot(name);
        if (!id) {
            return reply(
                refusal({errc::invalid_argument,
                         "'" + std::string(name) +
                             "' names no change: give ID:COUNTER as it is listed, or all"}));
        }
        which.push_back(*id);
    }
    bool drops = request.method == "DELETE";
    area.settle_void(drops ? void_action::drop : void_action::retry, std::move(which),
                     [reply, drops](const result<std::uint64_t>& done) {
                         reply(done ? ok(json::object{{drops ? "dropped" : "written_again", *done}})
                                    : refusal(done.error()));
                     });
}

} // namespace weft
