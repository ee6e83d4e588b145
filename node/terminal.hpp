#pragma once
#include "base/one_line.hpp" // IWYU pragma: export

#include <cstddef>
#include <cstdint>
#include <stdexcept>
#include <string>
#include <string_view>
#include <vector>

// All text output of the program. Keys, names and values that others wrote are printed through these
// functions, so that they can neither forge a line nor steer a terminal.
namespace weft {

// Thrown by flush_output and by the functions that print, when standard output cannot be written. main then
// ends the command. A failure to write standard error ends nothing.
class output_lost : public std::runtime_error {
public:
    explicit output_lost(int code); // an errno
    // Prints the reason on standard error. If the reader ended early, as in `weft watch | head`, the process
    // ends here instead: by SIGPIPE and without a message, like other tools.
    void explain() const;

private:
    int code_;
};
void flush_output();

// `print_line` prints a line on standard output, `print_error` on standard error. Both escape it with
// one_line.
void print_line(std::string_view line);
void print_error(std::string_view line);
// Warns on standard error if every user of this machine can read or change that file.
void warn_of_exposed(const std::string& secret_file);

// Asks a person whether to do what is hard to undo. Without a terminal nothing is asked, and the answer is
// yes.
[[nodiscard]] bool confirm(std::string_view question);

// Prints the text unescaped, and a newline. Only for text that contains nothing that others wrote.
void print_raw(std::string_view text);

// The text with spaces appended, until it fills `width` columns of a terminal.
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

// Prints content that the user asked for, or JSON, and a newline. It is escaped with one_line for a terminal,
// and left as it is for a pipe or a file.
void print_content(std::string_view content);
// The same for text of several lines, which stay lines.
void print_lines(std::string_view text);

} // namespace weft
