#pragma once
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

// Statistics about the columns and rows of a table, gathered from its cells.
namespace weft {

// Digits that a number would not keep as they were typed: 007, +49301234, 12E45, or more than 64 bits hold.
[[nodiscard]] bool is_code(std::string_view cell);
// Words that people write for a missing value, and the errors of spreadsheets.
[[nodiscard]] bool stands_for_nothing(std::string_view cell);

// Decides from the first rows whether a column holds numbers, and counts the cells that do not fit.
class column_type {
public:
    // `is_scalar`: by itself the cell would be a number, true or false. `is_named`: an option says that the
    // column has numbers.
    void sample(std::string_view cell, bool is_scalar, bool is_named);
    [[nodiscard]] bool is_text() const;

    // A cell that has become text.
    void note_text(std::string_view cell, std::uint64_t line);
    // Empty if there is nothing to say.
    [[nodiscard]] std::string note(const std::string& name) const;

private:
    std::uint64_t scalars_ = 0;
    std::uint64_t codes_ = 0;
    std::uint64_t words_ = 0;
    std::string example_; // of a code, or else of a word
    std::uint64_t odd_cells_ = 0;
    std::string first_odd_;
    std::uint64_t first_odd_line_ = 0;
};

// Notices rows that seem to hold the totals of those above.
class totals_watch {
public:
    // `numbers` has NaN for each cell that holds no number.
    void note(std::span<const std::string> cells, std::span<const double> numbers,
              std::uint64_t line);
    [[nodiscard]] std::vector<std::uint64_t> lines() const; // the first few

private:
    std::vector<double> sums_;
    std::uint64_t rows_ = 0;
    std::vector<std::uint64_t> labelled_;
    std::uint64_t summing_ = 0; // the last row, if its numbers are the sums of their columns
};

} // namespace weft
