#pragma once
#include "server/import/text_source.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace weft {

// The part of a text that is being read, and its line numbers.
class text_window {
public:
    explicit text_window(text_source from) : from_(std::move(from)) {}

    [[nodiscard]] std::string_view rest() const { return std::string_view(text_).substr(at_); }
    // Reads more text; false if there is none. It invalidates the views that `rest` gave.
    bool more();
    void take(std::size_t size); // of the rest
    // Why there is no more: the end of the file, or an error, which says after which line.
    [[nodiscard]] result<void> end() const;

    [[nodiscard]] std::uint64_t line() const { return line_; } // of what comes next
    [[nodiscard]] const text_source& from() const { return from_; }

private:
    text_source from_;
    std::string text_;
    std::size_t at_ = 0;
    std::uint64_t line_ = 1;
    bool ended_ = false;
    std::optional<error> failed_;
};

} // namespace weft
