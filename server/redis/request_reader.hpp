#pragma once
#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace weft {

// Reads the requests of a Redis client: arrays of bulk strings, and lines as a person types them.
//
//   cost    each byte is looked at once, however the bytes arrive
//   source  redis.io/docs/latest/develop/reference/protocol-spec
class redis_request_reader {
public:
    enum class outcome : std::uint8_t { whole, unfinished, wrong };

    // `input` begins with the request. After `unfinished`, call again with the same bytes and more behind
    // them. After `whole`, the request's arguments are added to `args`, and `input` begins behind the
    // request. The arguments point into the input, where quoted ones are rewritten in place. A request may
    // have no arguments. Without `is_trusted` only small requests are accepted.
    [[nodiscard]] outcome read(std::span<char>& input, bool is_trusted,
                               std::vector<std::string_view>& args);
    // The error after `wrong`, as Redis would report it. Nothing more can be read then.
    [[nodiscard]] const std::string& problem() const { return problem_; }

private:
    [[nodiscard]] outcome read_array(std::string_view input, bool is_trusted);
    [[nodiscard]] outcome read_length(std::string_view input, std::int64_t& length, bool of_array);
    [[nodiscard]] outcome read_line(std::span<char> input);
    [[nodiscard]] outcome refuse(std::string_view why);

    std::size_t at_ = 0;          // how many bytes of the request are read
    std::int64_t args_left_ = -1; // of an array whose length is read
    std::vector<std::pair<std::uint32_t, std::uint32_t>>
        places_; // offset and size of each argument
    std::string problem_;
};

} // namespace weft
