#pragma once
#include "base/bytes.hpp"

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

namespace weft {

// The credentials for an S3 service. They must never appear in an error, a log or a command line.
struct s3_credentials {
    std::string key_id;
    std::string secret;
    std::string session_token = {}; // only of temporary ones

    bool operator==(const s3_credentials&) const = default;
};

// An HTTP request to an S3 service.
struct s3_request {
    std::string method;
    std::string path;                                // "/bucket/runs/a%", without escapes
    std::map<std::string, std::string> query = {};   // without escapes
    std::map<std::string, std::string> headers = {}; // names in lower case
    byte_view body = {};                             // borrowed
};

// Path and query with their escapes, as the first line of the request has them and as they are signed.
[[nodiscard]] std::string escaped_path(const s3_request& request);
[[nodiscard]] std::string escaped_query(const s3_request& request);

// The header `content-md5` of a body. A bucket with Object Lock takes no object without a checksum. Empty
// where OpenSSL knows no MD5, as in its FIPS mode.
[[nodiscard]] std::string content_md5(byte_view body);

// Adds the headers of AWS Signature Version 4, which cover the method, the path, the query, all headers that
// are there, among them `host`, and the body. Services take a signature for some minutes around `unix_s`.
//
//   source  https://docs.aws.amazon.com/AmazonS3/latest/API/sig-v4-header-based-auth.html
void sign(s3_request& request, const s3_credentials& credentials, std::string_view region,
          std::int64_t unix_s);

} // namespace weft
