#pragma once
#include "replica/api/replica.hpp"
#include "server/import/record_reader.hpp"

#include <boost/json.hpp>

#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace weft {

// JSON lines to import: each line is an object, and becomes a map. Its key is `prefix` and then the value of
// `key_field`.
struct import_batch {
    std::string_view lines;
    std::string prefix;
    std::string key_field = "id";
    std::uint64_t first_line = 1; // the number of the first of them, for errors
    // What an array becomes. With `value` it is kept as one value, unless a set or a list is in that place
    // already.
    enum class array_form : std::uint8_t { value, set, list } arrays = array_form::value;
    bool merges_repeated = false; // as in key_counter
    bool as_documents = false;    // records become remove_wins_maps
    std::int64_t expire_ms = 0; // of each record, from when it is written; 0: no expiry is written
};

// How many refused lines and fields one answer lists. Further ones are only counted.
inline constexpr std::size_t import_refusals_max = 10'000;

struct import_outcome {
    struct refused_line {
        std::uint64_t line = 0;
        error why;
        std::optional<std::string> field = {}; // the refused field; the line's others were written
    };
    // Keeps the first ones up to import_refusals_max, and counts the others.
    void refuse(refused_line one) {
        ++(one.field ? fields_left_out : skipped);
        if (refused.size() < import_refusals_max) {
            refused.push_back(std::move(one));
        } else {
            ++refused_left_out;
        }
    }
    // Remembers `made` as the last change, unless it changed nothing.
    void note(const commit& made) {
        if (made.end() > made.id().counter) last = made;
    }

    std::uint64_t applied = 0;         // lines
    std::uint64_t skipped = 0;         // lines
    std::uint64_t fields_left_out = 0; // of lines that were applied
    // How many keys occur in more than one line.
    std::uint64_t keys_repeated = 0;
    // Fields that held another kind of value before, such as null where an object comes now.
    std::uint64_t fields_replaced = 0;
    std::vector<text_column> text_columns; // of a table
    std::vector<std::string> notes;        // the same
    std::vector<refused_line> refused;
    std::uint64_t refused_left_out = 0; // further ones
    std::optional<commit> last;         // of the changes that were made
    std::optional<error> stopped; // the replica takes no more writes now: not a fault of a line
};

// Applies the lines as one transaction. It takes several if the lines are too large for one, or if a line is
// refused. The lines around a refused one are still applied, and so are those of its fields that fit.
[[nodiscard]] import_outcome import_lines(replica& into, const import_batch& batch);

// The same for the body of one request, in any form that recognise_shape knows. Errors are those of
// record_source, and over_limit if the text as JSON lines is longer than a request may be. After an error
// nothing is written.
[[nodiscard]] result<import_outcome> import_text(replica& into, import_batch batch,
                                                 record_shape wanted, bool has_key_option);

// As POST /v1/import answers, and `weft import --json` prints. `whole`: also what is 0 or empty.
[[nodiscard]] boost::json::object json_of(const import_outcome& outcome, bool whole);

} // namespace weft
