#pragma once
#include "base/result.hpp"

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

namespace weft {

// Turns the bytes of a text file into UTF-8, without a byte-order mark. If the first line ends with a
// carriage return alone, all carriage returns become newlines.
class text_decoder {
public:
    // `encoding` is a name that iconv knows; empty means UTF-8. `file` is for messages.
    [[nodiscard]] static result<text_decoder> open(const std::string& encoding, std::string file);

    // Appends the text of the next bytes. invalid_argument: they are not valid in the encoding. The text
    // before the invalid byte is appended all the same.
    [[nodiscard]] result<void> put(std::string_view raw, bool is_last, std::string& to);

private:
    struct close_converter {
        void operator()(void* converter) const;
    };
    text_decoder() = default;
    [[nodiscard]] bool convert(bool is_last, std::string& to);
    void end_lines(std::string& text, std::size_t from, bool is_last);

    std::unique_ptr<void, close_converter> converter_;
    std::string encoding_;
    std::string file_;
    std::string pending_; // bytes that are not converted yet
    std::uint64_t converted_bytes_ = 0;
    bool has_begun_ = false;
    enum class line_ends : std::uint8_t { unknown, after_return, newlines, returns };
    line_ends line_ends_ = line_ends::unknown; // after_return: the first one is held back
};

} // namespace weft
