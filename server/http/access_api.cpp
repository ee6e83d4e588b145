#include "json/fields.hpp"
#include "json/text.hpp"
#include "server/access_token_text.hpp"
#include "server/http/api.hpp"

// Authenticates requests from other machines, and serves the routes for access tokens.
namespace weft {
namespace json = boost::json;

result<grant> api::admit(std::string_view authorization) const {
    constexpr std::string_view bearer = "Bearer ";
    std::string hash;
    if (authorization.starts_with(bearer))
        hash = hash_of_access_token(authorization.substr(bearer.size()));
    auto known = node_.check_access_token(hash);
    if (!known) return fail(known.error());
    return grant{known->role, known->prefix};
}

void api::tokens(const http_request& request, const reply_function& reply) {
    auto listing = [this] {
        auto all = node_.access_tokens();
        if (!all) return refusal(all.error());
        json::array out;
        for (const auto& [hash, one] : *all) {
            out.push_back(json::object{{"name", one.name},
                                       {"role", to_string(one.role)},
                                       {"prefix", one.prefix},
                                       {"made_ms", one.made_ms},
                                       {"made_at", one.made_at},
                                       {"paused", one.paused}});
        }
        return ok(json::object{{"tokens", std::move(out)}});
    };
    if (request.method == "GET") return reply(listing());
    auto answer = [&](const result<commit>& done, http_response then) {
        if (!done) return reply(refusal(done.error()));
        last_ = *done;
        acknowledge({ack_level::disk()}, std::move(then), reply);
    };
    if (const bool resumes = request.path[1] == "resume"; resumes || request.method == "DELETE") {
        auto done =
            resumes ? node_.resume_access_tokens() : node_.revoke_access_token(request.path[2]);
        return answer(done, done ? listing() : http_response());
    }
    auto parsed = parse_json(request.body);
    if (!parsed) return reply(refusal(parsed.error()));
    access_token wanted;
    auto read = read_fields(
        *parsed,
        {{"name", text("name", wanted.name)},
         {"prefix", text("prefix", wanted.prefix)},
         {"role", [&](const json::value& name) -> result<void> {
              auto role = name.is_string() ? parse_access_role(name.get_string()) : std::nullopt;
              if (!role)
                  return fail(errc::invalid_argument, "the role must be read, write or operate");
              wanted.role = *role;
              return {};
          }}});
    if (!read) return reply(refusal(read.error()));
    std::string bearer_token = new_access_token(key_pin ? key_pin() : "");
    auto done = node_.allow_access_token(hash_of_access_token(bearer_token), wanted);
    json::object out{{"token", bearer_token}};
    if (std::string pin = curl_pin ? curl_pin() : ""; !pin.empty()) out["pin"] = pin;
    answer(done, ok(out));
}

} // namespace weft
