#pragma once
#include "base/codec.hpp"
#include "base/result.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace weft {

// What Yjs calls a client's awareness: a JSON value with its name and selection, or null once it has left.
struct editor_cursor {
    std::uint64_t client = 0;
    std::uint64_t clock = 0;
    std::string state = "null";

    [[nodiscard]] bool is_gone() const { return state == "null"; }
    // How it travels between members: "CLIENT CLOCK STATE".
    [[nodiscard]] std::string text() const;
    [[nodiscard]] static std::optional<editor_cursor> parse(std::string_view text);
};

// Reads an awareness update of Yjs. After invalid_argument or over_limit, `into` has the good cursors.
[[nodiscard]] result<void> decode_cursors(byte_view update, std::vector<editor_cursor>& into);
[[nodiscard]] bytes encode_cursors(const std::vector<editor_cursor>& some);

// The cursors in one document. An owner is a client here; null stands for one at another member.
class cursor_table {
public:
    // False if it is not newer: clients echo the cursors of others.
    [[nodiscard]] bool take(const editor_cursor& one, const void* owner);
    // Gives the cursors of that owner, which are gone now.
    [[nodiscard]] std::vector<editor_cursor> remove_owner(const void* owner);
    // Also those that are gone. A client that returns and finds its own there sends it with a higher clock.
    [[nodiscard]] std::vector<editor_cursor> all() const;
    [[nodiscard]] std::vector<editor_cursor> owned_here() const;
    // Once a second. Forgets those that were not renewed, as clients do.
    void tick();

private:
    struct entry {
        editor_cursor cursor;
        const void* owner = nullptr;
        int age_s = 0;
    };
    std::map<std::uint64_t, entry> by_client_;
};

} // namespace weft
