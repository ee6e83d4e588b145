#include "server/access_token_text.hpp"

#include "base/bytes.hpp"
#include "base/sha256.hpp"

#include <array>
#include <openssl/rand.h>
#include <span>

namespace weft {
namespace {

constexpr std::string_view token_mark = "weft_";
constexpr std::size_t token_digits = 64;

} // namespace

std::string new_access_token(std::string_view pin) {
    std::array<unsigned char, token_digits / 2> random{};
    RAND_bytes(random.data(), random.size());
    std::string out = std::string(token_mark) + to_hex(std::as_bytes(std::span(random)));
    return pin.empty() ? out : out + "_" + std::string(pin);
}

// An access token is random and cannot be guessed, so one round of SHA-256 is enough.
std::string hash_of_access_token(std::string_view bearer_token) {
    if (!bearer_token.starts_with(token_mark) ||
        bearer_token.size() < token_mark.size() + token_digits)
        return {};
    return sha256_hex(bearer_token.substr(token_mark.size(), token_digits));
}

std::string pin_in_access_token(std::string_view bearer_token) {
    std::size_t end = token_mark.size() + token_digits;
    return bearer_token.size() > end && bearer_token[end] == '_'
               ? std::string(bearer_token.substr(end + 1))
               : std::string();
}

} // namespace weft
