#include "recovery/stores/s3_settings.hpp"

#include "recovery/stores/object_store.hpp"
#include "recovery/stores/s3_credentials.hpp"

#include <boost/url.hpp>

#include <algorithm>

namespace weft {
namespace {

constexpr std::string_view s3_scheme = "s3://";
// In the URL of an endpoint: there the bucket belongs, and not into the path.
constexpr std::string_view bucket_in_host = "://{bucket}.";

std::string first_of(const std::string& option, std::initializer_list<const char*> variables) {
    return option.empty() ? from_environment(variables) : option;
}

bool is_bucket_name(std::string_view name) {
    auto plain = [](char c) {
        return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
               c == '-' || c == '.' || c == '_';
    };
    return name.size() >= 3 && name.size() <= 63 && std::all_of(name.begin(), name.end(), plain) &&
           name.front() != '.' && name.front() != '-';
}

std::string amazon_endpoint(const std::string& region) {
    return "https://s3." + region + ".amazonaws.com" + (region.starts_with("cn-") ? ".cn" : "");
}

// Whether the endpoint is one of Amazon's, whose certificates and names cover each bucket.
bool is_amazon(std::string_view host) {
    return host.ends_with(".amazonaws.com") || host.ends_with(".amazonaws.com.cn");
}

// The texts of these errors do not repeat the URL: people put passwords into URLs.
result<void> read_endpoint(const std::string& text, s3_settings& out, bool& is_address) {
    auto url = boost::urls::parse_uri(text);
    bool http = url && url->scheme() == "http";
    if (!url || (!http && url->scheme() != "https") || url->host().empty()) {
        return fail(errc::invalid_argument, "the endpoint of an S3 service must be a URL such as "
                                            "https://s3.example.com or http://127.0.0.1:9000");
    }
    if (url->has_userinfo() || url->has_query() || url->has_fragment()) {
        return fail(errc::invalid_argument,
                    "the endpoint of an S3 service may have only a host, a port and a path; put "
                    "credentials into the environment or a file");
    }
    out.endpoint.tls = !http;
    out.endpoint.host = url->host_address();
    out.endpoint.port = url->has_port() ? url->port_number() : http ? 80 : 443;
    out.host = url->host();
    if (out.endpoint.port != (http ? 80 : 443)) out.host += ":" + std::to_string(out.endpoint.port);
    out.root_path = url->path();
    while (out.root_path.ends_with('/')) out.root_path.pop_back();
    is_address = url->host_type() != boost::urls::host_type::name;
    return {};
}

} // namespace

result<s3_settings> read_s3_settings(const std::string& url, const store_options& how) {
    std::string_view rest = std::string_view(url).substr(s3_scheme.size());
    std::string bucket(rest.substr(0, rest.find('/')));
    std::string_view prefix = rest.substr(std::min(rest.size(), bucket.size() + 1));
    while (prefix.ends_with('/')) prefix.remove_suffix(1);
    if (!is_bucket_name(bucket) || (!prefix.empty() && !check_object_name(prefix))) {
        return fail(errc::invalid_argument,
                    "invalid S3 URL, expected s3://bucket/prefix: a bucket has 3 to 63 letters, "
                    "digits, '-' and '.', a prefix also '/'; neither holds credentials");
    }

    s3_settings out;
    out.bucket = bucket;
    out.region = first_of(how.region, {"AWS_REGION", "AWS_DEFAULT_REGION"});
    out.region_is_guessed = out.region.empty();
    if (out.region_is_guessed) out.region = "us-east-1";
    std::string endpoint = first_of(how.endpoint, {"AWS_ENDPOINT_URL_S3", "AWS_ENDPOINT_URL"});
    out.endpoint_is_guessed = endpoint.empty();
    if (out.endpoint_is_guessed) endpoint = amazon_endpoint(out.region);
    std::size_t mark = endpoint.find(bucket_in_host);
    bool by_host = mark != std::string::npos;
    if (by_host) endpoint.erase(mark + 3, bucket_in_host.size() - 3);
    bool is_address = false;
    auto read = read_endpoint(endpoint, out, is_address);
    if (!read) return fail(read.error());
    if (by_host && (is_address || how.path_style)) {
        return fail(errc::invalid_argument,
                    "the endpoint of an S3 service has '{bucket}' in its name, which cannot be "
                    "combined with an IP address or with the path style");
    }

    if (!prefix.empty()) out.prefix = std::string(prefix) + "/";
    out.root_path += "/" + bucket;
    // A certificate for *.example.com covers no name with one more dot, and an address has no names below it.
    bool dotted = out.endpoint.tls && bucket.find('.') != std::string::npos;
    out.may_name_bucket_in_host = !how.path_style && !is_address && !dotted;
    if (by_host || (out.may_name_bucket_in_host && is_amazon(out.endpoint.host)))
        name_bucket_in_host(out);
    out.endpoint.ca_file = first_of(how.ca_file, {"AWS_CA_BUNDLE"});
    out.credentials_file = how.credentials_file;
    return out;
}

void name_bucket_in_host(s3_settings& of) {
    of.root_path.resize(of.root_path.size() - of.bucket.size() - 1);
    if (of.host.starts_with(of.endpoint.host)) // else it is the address behind that name
        of.endpoint.host = of.bucket + "." + of.endpoint.host;
    of.host = of.bucket + "." + of.host;
    of.may_name_bucket_in_host = false;
}

bool move_to_region(s3_settings& of, const std::string& region) {
    constexpr std::size_t region_bytes_max = 32;
    auto plain = [](char c) {
        return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '-';
    };
    if (!of.region_is_guessed || region == of.region || region.empty() ||
        region.size() > region_bytes_max || !std::all_of(region.begin(), region.end(), plain))
        return false;
    if (of.endpoint_is_guessed) {
        for (std::string* host : {&of.endpoint.host, &of.host}) {
            std::size_t at = host->rfind("s3." + of.region + ".");
            if (at != std::string::npos) host->replace(at + 3, of.region.size(), region);
        }
    }
    of.region = region;
    return true;
}

} // namespace weft
