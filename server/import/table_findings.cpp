#include "server/import/table_findings.hpp"

#include "base/bytes.hpp"
#include "base/plain_text.hpp"
#include "server/import/written_number.hpp"

#include <algorithm>
#include <array>
#include <cmath>

namespace weft {
namespace {

bool names_total(std::string_view cell) {
    constexpr std::array<std::string_view, 12> words{
        "total",  "totals",      "grand total", "subtotal", "sum",   "summe",
        "gesamt", "gesamtsumme", "totale",      "totaal",   "somme", "suma"};
    constexpr std::size_t longest = 16;
    return cell.size() < longest &&
           std::ranges::count(words, lower_case(trimmed(cell, " :*="))) > 0;
}

} // namespace

// Programs write a power with a point or a sign: 1.2E46, 1E+20, 1e-05.
bool is_code(std::string_view cell) {
    constexpr std::size_t exact_digits_max = 19;
    constexpr std::size_t phone_digits_min = 7;
    auto is_digits = [](std::string_view text) {
        return !text.empty() && text.find_first_not_of("0123456789") == text.npos;
    };
    if (std::size_t e = cell.find_first_of("eE"); e != cell.npos)
        return is_digits(cell.substr(0, e)) && is_digits(cell.substr(e + 1));
    std::string_view digits = cell.substr(cell.starts_with('+') ? 1 : 0);
    if (!is_digits(digits)) return false;
    return (digits.size() < cell.size() && digits.size() >= phone_digits_min) ||
           (digits.size() > 1 && digits[0] == '0') || digits.size() > exact_digits_max;
}

bool stands_for_nothing(std::string_view cell) {
    constexpr std::array<std::string_view, 9> words{"-",    "n/a",  "N/A",  "NA", "null",
                                                    "NULL", "None", "#N/A", "\\N"};
    return std::ranges::count(words, cell) > 0 ||
           (cell.starts_with('#') && (cell.ends_with('!') || cell.ends_with('?')));
}

void column_type::sample(std::string_view cell, bool is_scalar, bool is_named) {
    if (is_named) {
        scalars_ += is_scalar ? 1 : 0;
    } else if (is_code(cell)) {
        if (codes_++ == 0) example_ = cell;
    } else if (is_scalar) {
        ++scalars_;
    } else if (!stands_for_nothing(cell)) {
        if (words_++ == 0 && codes_ == 0) example_ = cell;
    }
}

bool column_type::is_text() const {
    return codes_ > 0 || words_ > scalars_ || (words_ > 1 && words_ * 10 > scalars_);
}

void column_type::note_text(std::string_view cell, std::uint64_t line) {
    if (is_text() || odd_cells_++ > 0) return;
    first_odd_ = cell;
    first_odd_line_ = line;
}

std::string column_type::note(const std::string& name) const {
    constexpr std::size_t shown_max = 40;
    if (scalars_ == 0 || (!is_text() && odd_cells_ == 0)) return {};
    if (is_text()) {
        return "all of column " + name + " is text, because it has cells such as '" +
               presentable(example_, shown_max) + "'; --numbers names columns of numbers";
    }
    return "column " + name + " has numbers, but '" + presentable(first_odd_, shown_max) +
           "' in line " + std::to_string(first_odd_line_) +
           (odd_cells_ == 1 ? " is"
                            : " and " + std::to_string(odd_cells_ - 1) + " more cells are") +
           " text, which SQL sorts behind all numbers";
}

void totals_watch::note(std::span<const std::string> cells, std::span<const double> numbers,
                        std::uint64_t line) {
    constexpr std::size_t named_max = 5;
    constexpr std::size_t label_columns = 3;
    sums_.resize(std::max(sums_.size(), numbers.size()));
    std::size_t summed = 0;
    std::size_t differing = 0;
    for (std::size_t at = 0; at < numbers.size(); ++at) {
        if (std::isnan(numbers[at])) continue;
        bool is_sum = sums_[at] != 0 && std::abs(numbers[at] - sums_[at]) <= 0.011;
        ++(is_sum ? summed : differing);
        sums_[at] += numbers[at];
    }
    bool has_gap = std::ranges::any_of(cells, &std::string::empty);
    summing_ =
        rows_ >= (has_gap || summed > 1 ? 2U : 4U) && summed > 0 && differing == 0 ? line : 0;
    if (rows_++ > 0 && summed + differing > 0 && labelled_.size() < named_max &&
        std::ranges::any_of(cells.first(std::min(cells.size(), label_columns)), names_total))
        labelled_.push_back(line);
}

std::vector<std::uint64_t> totals_watch::lines() const {
    std::vector<std::uint64_t> out = labelled_;
    if (summing_ != 0 && std::ranges::count(out, summing_) == 0) out.push_back(summing_);
    return out;
}

} // namespace weft
