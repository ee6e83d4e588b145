#pragma once
#include "base/result.hpp"

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace weft {

// What a Redis server answers, in version 2 of its protocol.
struct redis_answer {
    char kind = '$';                      // its first byte; '_' for a null
    std::string text = {};                // of a string, a status or an error
    std::int64_t number = 0;              // of an integer
    std::vector<redis_answer> parts = {}; // of an array

    [[nodiscard]] bool is_error() const { return kind == '-'; }
};

[[nodiscard]] bool is_redis_url(const std::string& arg);

// A connection to a Redis server, as its client.
//
//   errors  unreachable: no connection, or no answer for a minute. bad_message: this is no Redis
class redis_link {
public:
    using command = std::vector<std::string>;

    // redis://[[USER]:PASSWORD@]HOST[:PORT][/DATABASE], or rediss:// for TLS with the authorities of the
    // system. Without a password in the URL, REDISCLI_AUTH gives it.
    [[nodiscard]] static result<redis_link> open(const std::string& url);
    redis_link(redis_link&&) noexcept;
    ~redis_link();

    [[nodiscard]] const std::string& place() const; // the URL without the password
    [[nodiscard]] std::optional<int> database() const;

    // One answer for each command. Errors of Redis are among the answers.
    [[nodiscard]] result<std::vector<redis_answer>> ask_all(const std::vector<command>& commands);
    // An error of Redis fails the call.
    [[nodiscard]] result<redis_answer> ask(const command& one);

private:
    struct state;
    explicit redis_link(std::unique_ptr<state> owned);
    std::unique_ptr<state> state_;
};

} // namespace weft
