#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace weft {

// A row of a table as RFC 4180 has it, with any delimiter. Blanks around a field do not belong to it; those
// in quotes do.
class table_row {
public:
    explicit table_row(char delimiter) : delimiter_(delimiter) { clear(); }

    void clear();
    // Adds `text` to the row. Gives the position of the newline that ends the row, or npos if all of `text`
    // belongs to the row.
    std::size_t read(std::string_view text);
    void end(); // of the row, at the end of the file

    [[nodiscard]] const std::vector<std::string>& fields() const { return fields_; }
    [[nodiscard]] bool was_quoted(std::size_t field) const { return quoted_[field]; }
    // Whether the row is empty: a line of nothing, of blanks, or of delimiters, as spreadsheets write empty
    // rows.
    [[nodiscard]] bool is_blank() const;

    [[nodiscard]] bool in_quotes() const { return in_quotes_; }
    // How many lines of this row lie before the quote that opened last.
    [[nodiscard]] std::uint64_t lines_before_quote() const { return quote_line_; }

private:
    void end_field();

    char delimiter_;
    std::vector<std::string> fields_;
    std::vector<bool> quoted_;
    std::size_t quoted_size_ = 0; // of the newest field, up to its last closing quote
    bool in_quotes_ = false;
    bool was_quote_ = false;  // the last letter closed quotes
    std::uint64_t lines_ = 0; // line ends in quotes, so far
    std::uint64_t quote_line_ = 0;
};

// The row that a text begins with, and its size with the line end. Nothing if a quote stays open.
struct first_row {
    table_row row;
    std::size_t size = 0;
};
[[nodiscard]] std::optional<first_row> row_at_start(std::string_view text, char delimiter);

// The index of `wanted` in `names`, or else of a name that differs from it only in case.
[[nodiscard]] std::optional<std::size_t> column_named(const std::vector<std::string>& names,
                                                      std::string_view wanted);

} // namespace weft
