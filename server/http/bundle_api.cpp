#include "json/text.hpp"
#include "server/http/api.hpp"
#include "server/http/position_text.hpp"

// The routes of changes as bytes.
namespace weft {
namespace json = boost::json;

void api::bundle(const http_request& request, const reply_function& reply) {
    std::string_view since = request.parameter("since");
    auto seen = since.empty() ? result<version_vector>() : parse_position(since);
    if (!seen) { // a member, then
        auto known = area_of(request).known_to(since);
        if (!known) {
            return reply(refusal({known.error().code, known.error().detail +
                                                          "; or give a position, or a bundle that "
                                                          "came from there"}));
        }
        seen = std::move(known);
    }
    area_of(request).make_bundle(std::move(*seen), [reply](const result<bundle_content>& made) {
        if (!made) return reply(refusal(made.error()));
        bytes data = encode_bundle(*made);
        reply({200, std::string(as_text(data)), "application/octet-stream"});
    });
}

void api::apply_bundle(const http_request& request, const reply_function& reply) {
    byte_view body = as_bytes(request.body);
    area_of(request).take_bundle(
        bytes(body.begin(), body.end()), [reply](const result<bundle_outcome>& done) {
            if (!done) return reply(refusal(done.error()));
            reply(ok(json::object{{"changes", done->changes},
                                  {"known", done->known},
                                  {"waits_for", done->waits_for.empty()
                                                    ? json::value()
                                                    : json::value(done->waits_for)}}));
        });
}

} // namespace weft
