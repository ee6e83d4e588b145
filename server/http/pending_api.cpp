#include "server/http/pending_api.hpp"

namespace weft {
namespace json = boost::json;
namespace {

constexpr std::size_t pending_keys_max = 10'000; // in one answer

http_response answer_pending_keys(const replica& area, const http_request& request) {
    if (request.path[2] != "keys")
        return refusal({errc::not_found, "there are only /v1/pending and /v1/pending/keys"});
    auto limit = page_limit(request, pending_keys_max);
    if (!limit) return refusal(limit.error());
    auto page = area.pending_keys({std::string(request.parameter("prefix")),
                                   std::string(request.parameter("after")), *limit});
    if (!page) return refusal(page.error());
    const std::vector<std::string>& keys = page->keys;
    return ok(json::object{
        {"keys", json::array(keys.begin(), keys.end())},
        {"next", page->has_more && !keys.empty() ? json::value(keys.back()) : json::value()},
        {"exact", page->is_exact}});
}

} // namespace

json::object json_of(const pending_status& status) {
    return {{"state", to_string(status.state)},
            {"reason", status.reason.empty() ? json::value() : json::value(status.reason)},
            {"last_contact_ms",
             status.last_contact_ms == 0 ? json::value() : json::value(status.last_contact_ms)},
            {"uploaded", status.uploaded},
            {"changes", status.changes},
            {"exact", status.is_exact},
            {"void_changes", status.void_changes},
            {"attachments", status.attachments},
            {"attachment_bytes", status.attachment_bytes},
            {"areas", json::array(status.areas.begin(), status.areas.end())},
            {"incoming_attachments", status.incoming_attachments},
            {"incoming_bytes", status.incoming_bytes}};
}

void answer_pending(const replica& area, const http_request& request,
                    const api::reply_function& reply) {
    if (request.path.size() == 3) return reply(answer_pending_keys(area, request));
    auto wait_ms = wait_parameter(request, "wait_ms", 0);
    if (!wait_ms) return reply(refusal(wait_ms.error()));
    auto then = [reply](const result<pending_status>& now) {
        reply(now ? ok(json_of(*now)) : refusal(now.error()));
    };
    request.find_parameter("wait_ms") ? area.when_uploaded(*wait_ms, then) : area.pending(then);
}

result<peer_wait> parse_peer_wait(std::string_view until) {
    if (until == "has_all") return peer_wait::until_it_has_all;
    if (until == "gave_all") return peer_wait::until_it_gave_all;
    return fail(errc::invalid_argument,
                "'until' must be has_all or gave_all, not '" + std::string(until) + "'");
}

void answer_peer_wait(replica& area, const http_request& request,
                      const api::reply_function& reply) {
    constexpr std::int64_t usual_wait_ms = 30'000;
    auto wait_ms = wait_parameter(request, "wait_ms", usual_wait_ms);
    if (!wait_ms) return reply(refusal(wait_ms.error()));
    const std::string until(request.parameter("until"));
    auto what = parse_peer_wait(until);
    if (!what) return reply(refusal(what.error()));
    area.when_peer(request.path[2], *what, *wait_ms, [reply, until](const result<void>& met) {
        reply(met ? ok(json::object{{until, true}}) : refusal(met.error()));
    });
}

} // namespace weft
