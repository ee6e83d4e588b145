#include "recovery/stores/s3_signature.hpp"

#include "base/check.hpp"
#include "base/system/machine.hpp"

#include <boost/url/encode.hpp>
#include <boost/url/rfc/unreserved_chars.hpp>

#include <array>
#include <ctime>
#include <openssl/evp.h>
#include <openssl/hmac.h>

namespace weft {
namespace {

using sha256_digest = std::array<std::byte, 32>;

sha256_digest sha256(byte_view data) {
    sha256_digest out;
    WEFT_CHECK(EVP_Digest(data.data(), data.size(), reinterpret_cast<unsigned char*>(out.data()),
                          nullptr, EVP_sha256(), nullptr) == 1);
    return out;
}

sha256_digest hmac_sha256(byte_view key, std::string_view text) {
    sha256_digest out;
    WEFT_CHECK(HMAC(EVP_sha256(), key.data(), static_cast<int>(key.size()),
                    reinterpret_cast<const unsigned char*>(text.data()), text.size(),
                    reinterpret_cast<unsigned char*>(out.data()), nullptr) != nullptr);
    return out;
}

// Writes each byte as %XX, except letters, digits, "-._~" and the characters in `also`.
std::string escaped(std::string_view text, const char* also = "") {
    return boost::urls::encode(text, boost::urls::unreserved_chars + also);
}

std::string utc_time(std::int64_t unix_s) {
    const std::tm parts = utc_parts(unix_s);
    std::array<char, 32> out{};
    std::size_t size = std::strftime(out.data(), out.size(), "%Y%m%dT%H%M%SZ", &parts);
    return {out.data(), size};
}

} // namespace

std::string escaped_path(const s3_request& request) { return escaped(request.path, "/"); }

std::string escaped_query(const s3_request& request) {
    std::string out;
    for (const auto& [name, content] : request.query) {
        if (!out.empty()) out += '&';
        out += escaped(name) + "=" + escaped(content);
    }
    return out;
}

std::string content_md5(byte_view body) {
    std::array<unsigned char, 16> digest{};
    if (EVP_Digest(body.data(), body.size(), digest.data(), nullptr, EVP_md5(), nullptr) != 1)
        return {};
    std::array<unsigned char, 25> text{}; // 24 characters, and the zero that OpenSSL adds
    int size = EVP_EncodeBlock(text.data(), digest.data(), static_cast<int>(digest.size()));
    return {text.begin(), text.begin() + size};
}

void sign(s3_request& request, const s3_credentials& credentials, std::string_view region,
          std::int64_t unix_s) {
    std::string time = utc_time(unix_s);
    std::string day = time.substr(0, 8);
    std::string body_hash = to_hex(sha256(request.body));
    request.headers.erase("authorization"); // of an earlier try
    request.headers["x-amz-date"] = time;
    request.headers["x-amz-content-sha256"] = body_hash;
    if (!credentials.session_token.empty())
        request.headers["x-amz-security-token"] = credentials.session_token;

    std::string headers;
    std::string names;
    for (const auto& [name, content] : request.headers) {
        headers += name + ":" + content + "\n";
        names += (names.empty() ? "" : ";") + name;
    }
    std::string canonical = request.method + "\n" + escaped_path(request) + "\n" +
                            escaped_query(request) + "\n" + headers + "\n" + names + "\n" +
                            body_hash;

    std::string scope = day + "/" + std::string(region) + "/s3/aws4_request";
    std::string text =
        "AWS4-HMAC-SHA256\n" + time + "\n" + scope + "\n" + to_hex(sha256(as_bytes(canonical)));
    sha256_digest key = hmac_sha256(as_bytes("AWS4" + credentials.secret), day);
    for (std::string_view part : {region, std::string_view("s3"), std::string_view("aws4_request")})
        key = hmac_sha256(key, part);
    request.headers["authorization"] = "AWS4-HMAC-SHA256 Credential=" + credentials.key_id + "/" +
                                       scope + ",SignedHeaders=" + names +
                                       ",Signature=" + to_hex(hmac_sha256(key, text));
}

} // namespace weft
