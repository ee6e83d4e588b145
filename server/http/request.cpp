#include "server/http/request.hpp"

#include <boost/url.hpp>

#include <array>
#include <charconv>

namespace weft {

std::string_view http_request::parameter(std::string_view name) const {
    return find_parameter(name).value_or("");
}

std::optional<std::string_view> http_request::find_parameter(std::string_view name) const {
    auto found = query.find(name);
    if (found == query.end()) return std::nullopt;
    return found->second;
}

result<http_request> taken_apart(raw_request from) {
    auto url = boost::urls::parse_origin_form(from.target);
    if (!url)
        return fail(errc::invalid_argument,
                    "the request's target is not a path with a query; write quotes, "
                    "brackets and spaces as %22, %5B, %5D and %20");
    http_request out;
    out.method = std::move(from.method);
    out.target = from.target;
    for (const auto& segment : url->segments()) out.path.push_back(segment);
    for (const auto& parameter : url->params()) {
        if (parameter.key.empty() && !parameter.has_value) continue; // of "/v1/watch?"
        if (out.query.emplace(parameter.key, parameter.value).second) continue;
        return fail(errc::invalid_argument, "the parameter '" + parameter.key + "' is given twice");
    }
    out.body = std::move(from.body);
    out.content = std::move(from.content);
    return out;
}

} // namespace weft
