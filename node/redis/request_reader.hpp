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

    // `input` begins with the request; after `unfinished` the next call gives it again, with more behind it.
    // Of a whole request the words are added to `words`, and `input` moves behind it. They lie in the input,
    // whose quotes are rewritten. A request may have no words. Until `is_trusted` only small ones are taken.
    [[nodiscard]] outcome read(std::span<char>& input, bool is_trusted,
                               std::vector<std::string_view>& words);
    // After `wrong`, as Redis says it. Nothing more can be read then.
    [[nodiscard]] const std::string& problem() const { return problem_; }

private:
    [[nodiscard]] outcome read_array(std::string_view input, bool is_trusted);
    [[nodiscard]] outcome read_length(std::string_view input, std::int64_t& length, bool of_array);
    [[nodiscard]] outcome read_line(std::span<char> input);
    [[nodiscard]] outcome refuse(std::string_view why);

    std::size_t at_ = 0;           // in the request: all before is read
    std::int64_t words_left_ = -1; // of an array whose length is read
    std::vector<std::pair<std::uint32_t, std::uint32_t>> places_; // of its words, with their sizes
    std::string problem_;
};

} // namespace weft
