#include "base/bytes.hpp"
#include "base/limits.hpp"
#include "base/plain_text.hpp"
#include "json/text.hpp"
#include "server/import/record_reader.hpp"
#include "server/import/table_findings.hpp"
#include "server/import/table_row.hpp"
#include "server/import/written_number.hpp"

#include <algorithm>
#include <charconv>
#include <cmath>
#include <vector>

namespace weft {
namespace json = boost::json;
namespace {

std::string json_text_of(std::string_view text) { return to_text(json::value(json::string(text))); }

// A number, true or false, if it is written like one; 007 and +49 are text.
std::optional<std::string> scalar_in(std::string_view field) {
    auto is = [&](std::string_view word) {
        return std::equal(field.begin(), field.end(), word.begin(), word.end(),
                          [](char a, char b) { return (a >= 'A' && a <= 'Z' ? a + 32 : a) == b; });
    };
    for (const char* word : {"true", "false"}) {
        if (is(word)) return word;
    }
    // As Python writes them. Nan is a name.
    for (std::string_view word : {"nan", "NaN", "inf", "-inf", "Infinity", "-Infinity"}) {
        if (field == word) return "{\"$numberDouble\":\"" + std::string(word) + "\"}";
    }
    if (field.empty() || field.find_first_not_of("0123456789+-.eE") != std::string_view::npos)
        return std::nullopt;
    auto parsed = parse_json(field);
    bool number = parsed && (parsed->is_int64() || parsed->is_uint64() || parsed->is_double());
    return number ? std::optional(std::string(field)) : std::nullopt;
}

// An integer, or one that is written as 12.0; a key like 12E3 or 1.50 may be something else.
bool is_whole(std::string_view field) {
    std::size_t point = std::min(field.find('.'), field.size());
    return field.substr(0, point).find_first_not_of("-0123456789") == std::string_view::npos &&
           field.substr(point).find_first_not_of(".0") == std::string_view::npos;
}

// What the values of a column that stayed text look like.
class text_statistics {
public:
    void note(const std::string& field, bool quoted) {
        constexpr std::uint64_t sampled_values_max = 1'000;
        if (seen_ == sampled_values_max || stands_for_nothing(field)) return;
        ++seen_;
        auto by_point = written_number(field, '.', false);
        auto by_comma = written_number(field, ',', false);
        if (!by_point && !by_comma) {
            ++others_;
            return;
        }
        // "12" may be text on purpose, unless all of the file stands in quotes.
        tally& to = quoted && scalar_in(field) ? plain_ : written_;
        if (to.numbers++ == 0) to.example = field;
        to.by_point += by_point ? 1 : 0;
        to.by_comma += by_comma ? 1 : 0;
    }
    [[nodiscard]] std::optional<text_column> as_numbers(const std::string& name, bool all_quoted,
                                                        bool decimal_comma) const {
        const tally none;
        const tally& plain = all_quoted ? plain_ : none;
        std::uint64_t found = written_.numbers + plain.numbers;
        if (found == 0 || others_ * 10 > found) return std::nullopt;
        std::uint64_t by_point = written_.by_point + plain.by_point;
        std::uint64_t by_comma = written_.by_comma + plain.by_comma;
        bool comma = by_point == by_comma ? decimal_comma : by_comma > by_point;
        for (const tally* one : {&written_, &plain}) {
            auto read = written_number(one->example, comma ? ',' : '.', false);
            if (read) return text_column{name, one->example, *read, comma};
        }
        return std::nullopt;
    }

private:
    struct tally {
        std::uint64_t numbers = 0;
        std::uint64_t by_point = 0; // values that read as numbers with a decimal point
        std::uint64_t by_comma = 0; // values that read as numbers with a decimal comma
        std::string example;
    };
    std::uint64_t seen_ = 0;
    std::uint64_t others_ = 0;
    tally written_; // $12, 1.234,50
    tally plain_;   // "12"
};

class table_records final : public record_reader {
public:
    table_records(text_window& from, const record_shape& how)
        : from_(from), how_(how), row_(how.delimiter), statistics_(how.columns.size()),
          types_(how.columns.size()) {
        for (const table_column& one : how_.columns)
            names_.push_back(json_text_of(presentable(one.name, one.name.size())));
        if (!how_.all_is_text) sample_columns();
    }

    result<std::optional<found_record>> next() override {
        for (;;) {
            std::uint64_t line = from_.line();
            auto more = next_row();
            if (!more) return fail(more.error());
            if (!*more) return std::nullopt;
            if (row_.is_blank() || is_markdown()) continue;
            if (repeats_header()) {
                if (repeated_headers_++ == 0) first_repeated_header_ = line;
                continue;
            }
            const auto& fields = row_.fields();
            auto beyond = fields.begin() +
                          static_cast<std::ptrdiff_t>(std::min(names_.size(), fields.size()));
            if (std::any_of(beyond, fields.end(), [](const auto& one) { return !one.empty(); })) {
                std::string header = how_.header_line > 1
                                         ? "line " + std::to_string(how_.header_line)
                                         : "the first line";
                std::string why = std::to_string(fields.size()) + " fields, and " + header +
                                  " names " + std::to_string(names_.size());
                return found_record{{}, line, error{errc::invalid_argument, std::move(why)}};
            }
            if (fields.size() == 1 && names_.size() > 1 && single_cells_++ == 0)
                first_single_cell_ = line;
            write_record(line);
            return found_record{text_, line, std::nullopt};
        }
    }

    [[nodiscard]] std::vector<text_column> text_columns() const override {
        std::vector<text_column> out;
        for (std::size_t at = 0; at < statistics_.size(); ++at) {
            auto numbers =
                statistics_[at].as_numbers(how_.columns[at].name, all_quoted_, how_.decimal_comma);
            if (numbers) out.push_back(std::move(*numbers));
        }
        return out;
    }

    [[nodiscard]] std::vector<std::string> notes() const override {
        std::vector<std::string> out;
        for (std::size_t at = 0; at < types_.size(); ++at) {
            bool is_reported =
                statistics_[at].as_numbers({}, all_quoted_, how_.decimal_comma).has_value();
            std::string note = types_[at].note(how_.columns[at].name);
            if (!note.empty() && !is_reported) out.push_back(std::move(note));
        }
        if (repeated_headers_ > 0) {
            out.push_back("line " + std::to_string(first_repeated_header_) +
                          (repeated_headers_ == 1
                               ? " repeats the header, and is no record"
                               : " and " + std::to_string(repeated_headers_ - 1) +
                                     " more repeat the header, and are no records"));
        }
        if (single_cells_ > 0) {
            out.push_back(
                "line " + std::to_string(first_single_cell_) +
                (single_cells_ == 1 ? " has"
                                    : " and " + std::to_string(single_cells_ - 1) + " more have") +
                " only one cell. If that is a remark, take it out: it counts as a record");
        }
        for (std::uint64_t line : totals_.lines()) {
            out.push_back("line " + std::to_string(line) +
                          " looks like a row of totals. As a record it counts twice in sums");
        }
        return out;
    }

private:
    // Reads ahead, and takes nothing from the text.
    void sample_columns() {
        constexpr std::size_t typed_by_bytes = 4U << 20U;
        while (from_.rest().size() < typed_by_bytes && from_.more()) {
        }
        bool is_all = from_.rest().size() < typed_by_bytes;
        for (std::string_view rest = from_.rest(); !rest.empty();) {
            row_.clear();
            std::size_t end = row_.read(rest);
            if (end == rest.npos && !is_all) break;
            if (end == rest.npos) row_.end();
            rest.remove_prefix(std::min(end, rest.size() - 1) + 1);
            if (row_.is_blank() || is_markdown() || repeats_header()) continue;
            for (std::size_t at = 0; at < std::min(types_.size(), row_.fields().size()); ++at) {
                const std::string& cell = row_.fields()[at];
                // A key such as 12E45 is text by itself, and leaves the other keys as they are.
                bool is_power_key = how_.columns[at].is_key && is_code(cell) &&
                                    cell.find_first_of("eE") != cell.npos;
                if (!cell.empty() && !is_power_key)
                    types_[at].sample(cell, scalar_at(at).has_value(),
                                      how_.columns[at].decimal != '\0');
            }
        }
    }

    // A fence, or the dashes below the header of a table.
    [[nodiscard]] bool is_markdown() const {
        const auto& cells = row_.fields();
        if (cells.size() == 1) return !row_.was_quoted(0) && is_markdown_fence(cells.front());
        return how_.delimiter == '|' && std::ranges::all_of(cells, [](const std::string& cell) {
                   return cell.empty() ||
                          (cell.size() > 1 && cell.find_first_not_of("-:") == cell.npos);
               });
    }

    // A file that was joined to this one may begin with a byte order mark.
    [[nodiscard]] bool repeats_header() const {
        const auto& cells = row_.fields();
        if (cells.size() < how_.columns.size()) return false;
        for (std::size_t at = 0; at < how_.columns.size(); ++at) {
            std::string_view cell = without_byte_order_mark(cells[at]);
            if (cell.size() < cells[at].size()) cell = trimmed(cell, "\"");
            const std::string& name = how_.columns[at].name;
            if (cell.empty() && name == "column " + std::to_string(at + 1)) continue;
            if (cell.size() != name.size() || lower_case(cell) != lower_case(name)) return false;
        }
        return true;
    }

    // A number, true or false; nothing for text.
    [[nodiscard]] std::optional<std::string> scalar_at(std::size_t at) const {
        const std::string& field = row_.fields()[at];
        char decimal = how_.columns[at].decimal;
        if (decimal != '\0') {
            auto number = written_number(field, decimal, true);
            return number || decimal == ',' ? number : scalar_in(field);
        }
        if (how_.all_is_text || row_.was_quoted(at) || is_code(field)) return std::nullopt;
        // 1.200 may be 1200.
        if (how_.decimal_comma && field.find('.') != std::string::npos) return std::nullopt;
        return how_.columns[at].is_key && !is_whole(field) ? std::nullopt : scalar_in(field);
    }

    void write_record(std::uint64_t line) {
        text_ = "{";
        numbers_.assign(names_.size(), NAN);
        for (std::size_t at = 0; at < std::min(names_.size(), row_.fields().size()); ++at) {
            const std::string& field = row_.fields()[at];
            if (field.empty()) continue; // nothing stands there
            auto scalar = scalar_at(at);
            bool is_text_for_column = scalar && types_[at].is_text();
            if (is_text_for_column) scalar.reset();
            if (!scalar && !how_.columns[at].is_key) types_[at].note_text(field, line);
            if (scalar && !how_.columns[at].is_key)
                std::from_chars(scalar->data(), scalar->data() + scalar->size(), numbers_[at]);
            text_ += (text_.size() > 1 ? "," : "") + names_[at] + ":" +
                     (scalar ? *scalar : json_text_of(field));
            all_quoted_ = all_quoted_ && row_.was_quoted(at);
            if (!scalar && !is_text_for_column && !how_.all_is_text && !how_.columns[at].is_key)
                statistics_[at].note(field, row_.was_quoted(at));
        }
        text_ += '}';
        totals_.note(row_.fields(), numbers_, line);
    }

    // False at the end of the file.
    result<bool> next_row() {
        row_.clear();
        bool any = false;
        std::size_t size = 0;
        std::uint64_t line = from_.line();
        for (;;) {
            std::string_view rest = from_.rest();
            std::size_t end = row_.read(rest);
            bool whole = end != std::string_view::npos;
            any = any || !rest.empty();
            size += whole ? end : rest.size();
            from_.take(whole ? end + 1 : rest.size());
            if (whole) return true;
            if (size > limits::import_line_bytes_max) {
                return fail(errc::over_limit,
                            from_.from().name() + ": a row before line " +
                                std::to_string(from_.line()) + " is longer than 4 MiB" +
                                (row_.in_quotes()
                                     ? "; line " +
                                           std::to_string(line + row_.lines_before_quote()) +
                                           " opens quotes that are still open there"
                                     : ""));
            }
            if (from_.more()) continue;
            if (auto good = from_.end(); !good) return fail(good.error());
            if (row_.in_quotes())
                return fail(
                    errc::invalid_argument,
                    from_.from().name() + ": line " +
                        std::to_string(line + row_.lines_before_quote()) +
                        " opens quotes that nothing closes, so nothing from there on is imported; "
                        "a quote inside of a field is written twice, in quotes: \"5\"\" pipe\"");
            row_.end();
            return any;
        }
    }

    text_window& from_;
    record_shape how_;
    table_row row_;
    std::vector<std::string> names_; // as JSON
    std::vector<text_statistics> statistics_;
    std::vector<column_type> types_;
    totals_watch totals_;
    std::vector<double> numbers_;    // of the row
    std::uint64_t single_cells_ = 0; // rows of only one cell
    std::uint64_t first_single_cell_ = 0;
    std::uint64_t repeated_headers_ = 0;
    std::uint64_t first_repeated_header_ = 0; // its line
    bool all_quoted_ = true;                  // every non-empty field so far was in quotes
    std::string text_;
};

} // namespace

std::unique_ptr<record_reader> read_table(text_window& from, const record_shape& how) {
    return std::make_unique<table_records>(from, how);
}

} // namespace weft
