#pragma once
#include "base/one_line.hpp" // IWYU pragma: export

#include <cstddef>
#include <cstdint>
#include <stdexcept>
#include <string>
#include <string_view>
#include <vector>

// All that the program says as text. What others wrote, keys, names and values, goes through here, so that it
// can neither make a line of its own nor steer a terminal.
namespace weft {

// Standard output cannot be written. Thrown by what says something there, and by flush_output; main ends the
// command with it. A standard error that cannot be written ends nothing.
class output_lost : public std::runtime_error {
public:
    explicit output_lost(int code); // an errno
    // On standard error. If the reader ended early, as in `weft watch | head`, the process ends here instead,
    // by SIGPIPE and without a word, like other tools.
    void explain() const;

private:
    int code_;
};
void flush_output();

// A line on standard output, and one on standard error: one_line of it.
void say(std::string_view line);
void say_error(std::string_view line);
// The latter, if that file holds a secret that every user of this machine can read or change.
void warn_of_exposed(const std::string& secret_file);

// Asks a person whether to do what is hard to undo. Without a terminal nothing is asked, and the answer is
// yes.
[[nodiscard]] bool confirm(std::string_view question);

// Text that nobody else wrote a part of, as it is, and a newline.
void say_as_is(std::string_view text);

// With spaces behind it, up to that many letters.
[[nodiscard]] std::string padded(std::string text, std::size_t width);

// "1 link", "3 links".
[[nodiscard]] std::string counted(std::uint64_t number, std::string_view one);

// "a, b, c". Beyond `shown_max` names, "a, b and 3 more".
[[nodiscard]] std::string comma_list(const std::vector<std::string>& names,
                                     std::size_t shown_max = SIZE_MAX);

// Columns as wide as their widest cell; the first ones to the left, the rest to the right.
void print_table(const std::vector<std::vector<std::string>>& rows, std::size_t to_the_left = 2);
void print_table(const std::vector<std::vector<std::string>>& rows,
                 const std::vector<bool>& to_the_right);

// Content that was asked for, or JSON, and a newline: one_line of it for a terminal, as it is for a pipe or a
// file.
void say_content(std::string_view content);
// The same for text of several lines, which stay lines.
void say_lines(std::string_view text);

} // namespace weft
