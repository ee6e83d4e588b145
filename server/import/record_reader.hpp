#pragma once
#include "server/import/text_window.hpp"

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace weft {

struct table_column {
    std::string name;
    // The decimal sign, if the user named this as a column of numbers; '\0' otherwise.
    char decimal = '\0';
    bool is_key = false; // or a part of it
};

// How the records of a file are to be read.
struct record_shape {
    enum class kind : std::uint8_t {
        lines,  // a JSON object a line
        bulk,   // the same, each behind a line that holds its key, as Elasticsearch has it
        values, // JSON values of any layout, in arrays or objects
        table,  // a header line, and fields between delimiters
    };
    kind what = kind::lines;
    std::string key_field = "id"; // as key_of_record takes it
    bool merges_repeated = false; // as in key_counter
    std::string encoding = {};    // as in text_decoder
    // Of a table:
    bool all_is_text = false;                    // even fields that read as numbers or as true
    std::vector<std::string> numbers = {};       // columns of numbers, also in quotes or as $12
    std::vector<std::string> comma_numbers = {}; // the same with a decimal comma
    // Found by recognise_shape:
    char delimiter = ',';
    bool decimal_comma = false; // 3,49 stands in the first lines, so 1.200 may be 1200
    std::vector<table_column> columns = {};
    std::uint64_t header_line = 0;
};

struct found_record {
    std::string_view text;  // a JSON object on one line; until the next call
    std::uint64_t line = 0; // where it begins
    std::optional<error> refused;
};

// A column whose values look like numbers, but were kept as text.
struct text_column {
    std::string name;
    std::string example;   // one of its values
    std::string as_number; // `example`, read as a number
    bool decimal_comma = false;
};

// Finds the records of a text, one after the other.
class record_reader {
public:
    record_reader() = default;
    record_reader(const record_reader&) = delete;
    record_reader& operator=(const record_reader&) = delete;
    virtual ~record_reader() = default;
    // Nothing at the end. An error ends the file there; what came before stays good.
    virtual result<std::optional<found_record>> next() = 0;
    // As far as the text was read.
    [[nodiscard]] virtual std::vector<text_column> text_columns() const { return {}; }
    // Other surprises in the file, as messages for the user.
    [[nodiscard]] virtual std::vector<std::string> notes() const { return {}; }
};
[[nodiscard]] std::unique_ptr<record_reader> read_lines(text_window& from, const record_shape& how);
[[nodiscard]] std::unique_ptr<record_reader> read_values(text_window& from,
                                                         const record_shape& how);
[[nodiscard]] std::unique_ptr<record_reader> read_table(text_window& from, const record_shape& how);

// Finds the shape from the beginning of the text. Of a table it consumes everything above the first row of
// data. `has_key_option`: the user named the key field. invalid_argument says why the text holds no readable
// records.
[[nodiscard]] result<record_shape> recognise_shape(text_window& from, record_shape wanted,
                                                   bool has_key_option);

// Walks over the fields of a JSON object as text, also if the object is cut off. It stops at anything that is
// not JSON.
class fields_of_text {
public:
    explicit fields_of_text(std::string_view object);
    bool next(); // goes to the first field, and on; false at the end
    [[nodiscard]] bool is_named(std::string_view name) const;
    [[nodiscard]] bool is_any_of(const std::vector<std::string_view>& names) const;
    [[nodiscard]] std::string_view name() const { return name_; } // as JSON
    [[nodiscard]] std::string_view content() const { return content_; }

private:
    std::string_view rest_;
    std::string_view name_;
    std::string_view content_;
};

// What an object holds.
enum class object_content : std::uint8_t {
    a_record,
    a_list,         // of records, beside other things
    records_by_name // and nothing else
};
[[nodiscard]] object_content content_of(std::string_view object, std::string_view key_field);

// The object with one more field in front.
[[nodiscard]] std::string with_field(std::string_view object, std::string_view name,
                                     std::string_view json_value);

// ``` or ```csv: such lines surround data that was copied from a chat or a README.
[[nodiscard]] bool is_markdown_fence(std::string_view line);

} // namespace weft
