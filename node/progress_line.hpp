#pragma once
#include "base/bytes_text.hpp"

#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>

namespace weft {

// One line on standard error that is written again and again while something takes long.
class progress_line {
public:
    explicit progress_line(bool wanted) : wanted_(wanted) {}
    // A line that is shown only if standard error is a terminal.
    [[nodiscard]] static progress_line for_terminal();
    ~progress_line() { clear(); }
    progress_line(const progress_line&) = delete;
    progress_line& operator=(const progress_line&) = delete;

    // Whether `show` would print now: the line is wanted, and was last printed some time ago.
    [[nodiscard]] bool due() const;
    void show(const std::string& text);
    // Shows the bytes done, the total, the rate and the time left. `all` is 0 if the total is not known.
    void show_bytes(const std::string& what, std::uint64_t done, std::uint64_t all);
    // "what: 3 of 10"
    void show_count(std::string_view what, std::uint64_t done, std::uint64_t all);
    void clear();
    [[nodiscard]] double seconds() const; // since it was made

private:
    using steady = std::chrono::steady_clock;
    bool wanted_;
    bool on_screen_ = false;
    steady::time_point began_ = steady::now();
    steady::time_point shown_at_;
};

} // namespace weft
