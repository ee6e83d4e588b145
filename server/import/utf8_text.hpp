#pragma once
#include "base/result.hpp"

#include <cstdint>
#include <string>
#include <string_view>

namespace weft {

// Turns the bytes of a text file into UTF-8: without a byte-order mark, from UTF-16 if it is that, and with a
// newline for a carriage return alone.
class utf8_text {
public:
    // `file` is its name, for messages.
    explicit utf8_text(std::string file) : file_(std::move(file)) {}

    // Appends the text of these bytes. The first call gets at least the first 512, or all there are.
    // invalid_argument: it is no text, or in a legacy encoding.
    result<void> put(std::string_view raw, std::string& to);
    void end(std::string& to); // appends what was held back for the next bytes

private:
    enum class encoding : std::uint8_t { unknown, utf8, utf16_little, utf16_big };
    result<void> recognise(std::string_view first);
    void put_utf16(std::string_view raw, std::string& to);
    void put_unit(std::uint16_t unit, std::string& to);
    void end_lines(std::string& text, std::size_t from);

    std::string file_;
    encoding encoding_ = encoding::unknown;
    std::string pending_bytes_;        // of a unit of UTF-16
    std::uint16_t high_surrogate_ = 0; // the first of two units
    bool return_waits_ = false;        // a carriage return was last
    bool returns_alone_ = false;       // a carriage return alone ends a line
    bool line_ends_known_ = false;
};

} // namespace weft
