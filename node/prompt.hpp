#pragma once
#include <optional>
#include <string>

namespace weft {

// Reads lines from standard input. At a terminal it shows a prompt; and where weft was built with libedit,
// lines can be edited, and earlier ones are kept in a file.
class prompt {
public:
    // `history` names the file, which lies in $XDG_STATE_HOME/weft or ~/.local/state/weft.
    explicit prompt(const std::string& history);

    [[nodiscard]] bool is_for_person() const { return is_for_person_; }
    // Without its newline. Nothing at the end of the input.
    [[nodiscard]] std::optional<std::string> read_line(const char* shown) const;
    void remember(std::string entry) const;

private:
    bool is_for_person_;
    std::string history_; // empty: nothing is kept
};

} // namespace weft
