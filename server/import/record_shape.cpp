#include "base/bytes.hpp"
#include "base/limits.hpp"
#include "base/plain_text.hpp"
#include "crdt/json_scanner.hpp"
#include "json/exported_object.hpp"
#include "json/extended.hpp"
#include "json/text.hpp"
#include "server/import/record_key.hpp"
#include "server/import/record_reader.hpp"
#include "server/import/table_row.hpp"

#include <algorithm>
#include <utility>
#include <vector>

// What a file holds, by how it begins.
namespace weft {
namespace json = boost::json;
namespace {

constexpr std::size_t sample_bytes = 65'536;
constexpr std::size_t sample_lines = 10;

// The first lines that are complete and not blank.
std::vector<std::string_view> first_lines(text_window& from) {
    auto enough = [&] {
        std::string_view rest = from.rest();
        return rest.size() > limits::import_line_bytes_max ||
               (rest.size() > sample_bytes && rest.find('\n') != std::string_view::npos);
    };
    bool at_end = false;
    while (!at_end && !enough()) at_end = !from.more();
    std::vector<std::string_view> out;
    std::string_view rest = from.rest();
    while (!rest.empty() && out.size() < sample_lines) {
        std::size_t end = rest.find('\n');
        if (end == std::string_view::npos && !at_end && !out.empty()) break;
        std::string_view line = rest.substr(0, end);
        if (line.find_first_not_of(json_blank) != std::string_view::npos) out.push_back(line);
        rest.remove_prefix(std::min(line.size() + 1, rest.size()));
    }
    return out;
}

std::optional<json::object> object_in(std::string_view line) {
    if (!line.starts_with('{')) return std::nullopt;
    auto parsed = parse_json(trimmed(line));
    if (!parsed) {
        auto mended = with_numbers_of_python(trimmed(line));
        if (mended) parsed = parse_json(*mended);
    }
    if (!parsed || !parsed->is_object()) return std::nullopt;
    return std::move(parsed->as_object());
}

std::string names_in(const json::object& fields) {
    std::string out;
    std::size_t names = 0;
    for (const auto& one : fields) {
        constexpr std::size_t most = 8;
        if (++names > most) return out + ", …";
        out += (out.empty() ? "" : ", ") + std::string(one.key());
    }
    return out;
}

bool all_hold_objects(const json::object& fields) {
    return !fields.empty() && std::all_of(fields.begin(), fields.end(),
                                          [](const auto& one) { return one.value().is_object(); });
}

bool holds_records(const json::object& fields) {
    return all_hold_objects(fields) ||
           std::any_of(fields.begin(), fields.end(), [](const auto& one) {
               const json::array* list = one.value().if_array();
               return list != nullptr && !list->empty() && list->front().is_object();
           });
}

bool has_field(std::string_view object, std::string_view name) {
    fields_of_text fields(object);
    while (fields.next()) {
        if (fields.is_named(name)) return true;
    }
    return false;
}

// Whether the text begins with a valid JSON value that has a line break in it.
bool is_over_several_lines(std::string_view text) {
    text = trimmed(text, json_blank);
    const std::string_view first = text.substr(0, json_end().find(text, 0));
    return first.contains('\n') && parse_json(first);
}

// Whether the first of the JSON values have `_id`, as in MongoDB, and none has the usual key field. The
// arrays in such a record are no lists of records.
bool has_only_other_id(text_window& from, const record_shape& usual) {
    while (from.rest().size() < limits::import_line_bytes_max && from.more()) {
    }
    if (trimmed(from.rest(), json_blank).starts_with('{') && has_field(from.rest(), "_id"))
        return !has_field(from.rest(), usual.key_field);
    auto text = text_source::of(from.rest(), from.from().name());
    if (!text) return false;
    text_window sample(std::move(*text));
    const auto records = read_values(sample, usual);
    bool out = false;
    for (std::size_t left = sample_lines; left > 0; --left) {
        const auto one = records->next().value_or(std::nullopt);
        if (!one) break;
        if (has_field(one->text, usual.key_field)) return false;
        out = out || has_field(one->text, "_id");
    }
    return out;
}

// {"index":{"_id":"7"}}
bool is_action(const json::object& line) {
    const json::object* what = line.size() == 1 ? line.begin()->value().if_object() : nullptr;
    return what != nullptr && what->contains("_id");
}

auto refused(const text_window& from, const std::string& why) {
    return fail(errc::invalid_argument, from.from().name() + " " + why);
}

// -3,49 or 1.250,00
bool has_decimal_comma(std::string_view field) {
    if (field.starts_with('-')) field.remove_prefix(1);
    std::size_t comma = field.find(',');
    constexpr std::string_view digits = "0123456789";
    bool groups = field.size() - std::min(comma, field.size()) == 4; // 1,234 may be a thousand
    if (groups && field.find('.') > comma) return false;
    return comma != field.npos && comma > 0 && comma + 1 < field.size() &&
           field.substr(0, comma).find_first_not_of("0123456789.") == field.npos &&
           field.substr(comma + 1).find_first_not_of(digits) == field.npos;
}

// The row of a table that names its columns.
struct header_row {
    std::vector<std::string> names;
    std::size_t begins = 0;
    std::size_t ends = 0;
    char delimiter = ',';
};

// The first rows, as each delimiter divides them. Titles and remarks may stand above the header.
std::vector<header_row> possible_headers(std::string_view text, std::string_view delimiters) {
    constexpr std::size_t rows_max = 30;
    std::vector<header_row> out;
    for (std::size_t rows = 0, at = 0; rows < rows_max && at < text.size();) {
        std::size_t end = std::min(text.find('\n', at), text.size());
        if (!trimmed(text.substr(at, end - at)).empty()) {
            ++rows;
            for (char one : delimiters) {
                auto row = row_at_start(text.substr(at, std::max(sample_bytes, end + 1 - at)), one);
                if (row) out.push_back({row->row.fields(), at, at + row->size, one});
            }
        }
        at = end + 1;
    }
    return out;
}

std::ptrdiff_t columns_in(const header_row& one) {
    return std::count_if(one.names.begin(), one.names.end(),
                         [](const std::string& name) { return !name.empty(); });
}

// The first row that can be a header and has a column `name`, split by the delimiter that finds the most
// columns. A row of one column counts only if it is the first line.
const header_row* header_with(const std::vector<header_row>& possible, std::string_view name) {
    const header_row* out = nullptr;
    for (const header_row& one : possible) {
        if (out != nullptr && one.begins > out->begins) break;
        bool fits = one.names.size() > 1 || one.begins == possible.front().begins;
        if (!fits || !column_named(one.names, name) ||
            (out != nullptr && one.names.size() <= out->names.size()))
            continue;
        // A row below one with as many cells is data: a title would have fewer. "ID" may be a value there,
        // for Idaho.
        bool is_value = std::any_of(possible.begin(), possible.end(), [&](const header_row& above) {
            return above.begins < one.begins && above.delimiter == one.delimiter &&
                   columns_in(above) >= columns_in(one);
        });
        if (!is_value) out = &one;
    }
    return out;
}

// A title with as many cells as the header is mistaken for the header. This hint names the line that the user
// may mean.
std::string other_header_hint(const text_window& from, const std::vector<header_row>& possible,
                              const std::string& name) {
    for (const header_row& one : possible) {
        if (one.names.size() < 2 || !column_named(one.names, name)) continue;
        std::string_view above = from.rest().substr(0, one.begins);
        std::string line = std::to_string(
            from.line() + static_cast<std::uint64_t>(std::count(above.begin(), above.end(), '\n')));
        return ". Line " + line + " has a cell '" + name +
               "'; if that line is the header, leave out the lines above it: tail -n +" + line;
    }
    return {};
}

std::string columns_listed(const std::vector<std::string>& names) {
    std::string all;
    for (const std::string& name : names) {
        if (!name.empty()) all += (all.empty() ? "" : ", ") + name;
    }
    return all;
}

// The columns that --numbers names, each by itself or several with commas between them.
result<void> read_as_numbers(const text_window& from, record_shape& out,
                             const std::vector<std::string>& wanted, char decimal) {
    std::vector<std::string> names;
    for (const table_column& one : out.columns) names.push_back(one.name);
    for (const std::string& option : wanted) {
        for (std::string_view rest = option; !rest.empty();) {
            std::string_view name =
                column_named(names, rest) ? rest : rest.substr(0, rest.find(','));
            auto column = column_named(names, trimmed(name));
            if (!column)
                return refused(from, "has no column '" + std::string(trimmed(name)) +
                                         "' of numbers: it has " + columns_listed(names));
            out.columns[*column].decimal = decimal;
            rest.remove_prefix(std::min(name.size() + 1, rest.size()));
        }
    }
    return {};
}

result<void> name_columns(const text_window& from, record_shape& out,
                          std::vector<std::string> names) {
    // Each record repeats the names.
    for (const std::string& name : names) {
        if (name.size() > limits::field_bytes_max)
            return fail(errc::over_limit, from.from().name() + ": the name of a column has " +
                                              std::to_string(name.size()) + " bytes, limit " +
                                              std::to_string(limits::field_bytes_max));
    }
    std::vector<std::string_view> keys = key_names(out.key_field);
    if (column_named(names, out.key_field)) {
        keys.resize(1);
    } else {
        keys.erase(keys.begin());
    }
    for (const std::string_view key : keys) {
        const auto column = column_named(names, key);
        if (!column)
            return refused(from, "has no column '" + std::string(key) + "' for the key: it has " +
                                     presentable(columns_listed(names), 1'000));
        names[*column] = key;
    }
    for (std::size_t at = 0; at < names.size(); ++at) {
        if (names[at].empty()) names[at] = "column " + std::to_string(at + 1);
        out.columns.push_back(
            {.name = names[at], .is_key = std::ranges::count(keys, names[at]) > 0});
    }
    std::sort(names.begin(), names.end());
    auto twice = std::adjacent_find(names.begin(), names.end());
    if (twice != names.end())
        return refused(from, "has two columns '" + presentable(*twice, 100) +
                                 "': give one of them another name");
    for (auto [wanted, decimal] :
         {std::pair(&out.numbers, '.'), std::pair(&out.comma_numbers, ',')}) {
        if (auto known = read_as_numbers(from, out, *wanted, decimal); !known) return known;
    }
    return {};
}

// Nothing if the text is no table.
result<std::optional<record_shape>> shape_of_table(text_window& from, record_shape out,
                                                   bool has_key_option) {
    std::string_view text = from.rest();
    std::string delimiters = "\t,;|";
    // A spreadsheet's first line may name the delimiter: sep=;
    constexpr std::string_view named = "sep=";
    if (text.starts_with(named) && text.size() > named.size()) {
        delimiters = text[named.size()];
        from.take(std::min(text.find('\n'), text.size() - 1) + 1);
        text = from.rest();
    }
    std::vector<header_row> possible = possible_headers(text, delimiters);
    const header_row* found = nullptr;
    for (const std::string_view name : key_names(out.key_field)) {
        // Split by another delimiter, the header "a,b" is one column with the name of the whole key.
        if (found == nullptr || (found->names.size() == 1 && out.key_field.contains(',')))
            found = header_with(possible, name);
    }
    if (found == nullptr && !has_key_option) {
        found = header_with(possible, "_id");
        if (found != nullptr) out.key_field = "_id";
    }
    if (found == nullptr) {
        auto widest = std::max_element(possible.begin(), possible.end(),
                                       [&](const header_row& a, const header_row& b) {
                                           return columns_in(a) < columns_in(b);
                                       });
        if (widest == possible.end() || widest->names.size() < 2)
            return std::optional<record_shape>();
        return refused(from, "is a table without a column '" + out.key_field +
                                 "': say with --key which one holds the key, of " +
                                 presentable(columns_listed(widest->names), 1'000) +
                                 other_header_hint(from, possible, out.key_field));
    }
    out.what = record_shape::kind::table;
    out.delimiter = found->delimiter;
    std::string_view rest = text.substr(found->ends);
    for (std::size_t rows = 0; rows < sample_lines && !rest.empty(); ++rows) {
        auto row = row_at_start(rest, out.delimiter);
        if (!row || out.delimiter == ',') break;
        const auto& fields = row->row.fields();
        out.decimal_comma = out.decimal_comma ||
                            std::any_of(fields.begin(), fields.end(),
                                        [](const auto& one) { return has_decimal_comma(one); });
        rest.remove_prefix(row->size);
    }
    from.take(found->begins);
    out.header_line = from.line();
    from.take(found->ends - found->begins);
    if (auto named_well = name_columns(from, out, found->names); !named_well)
        return fail(named_well.error());
    return std::optional(std::move(out));
}

} // namespace

bool is_markdown_fence(std::string_view line) {
    if (!line.starts_with("```") && !line.starts_with("~~~")) return false;
    std::string_view language = trimmed(line, "`~ \t\r");
    return std::ranges::all_of(lower_case(language), [](char c) { return c >= 'a' && c <= 'z'; });
}

result<record_shape> recognise_shape(text_window& from, record_shape out, bool has_key_option) {
    std::vector<std::string_view> lines = first_lines(from);
    if (lines.size() > 1 && is_markdown_fence(lines.front())) {
        from.take(static_cast<std::size_t>(lines[1].data() - from.rest().data()));
        lines = first_lines(from);
    }
    if (lines.empty()) return out;
    std::string_view first = trimmed(lines.front());
    const bool begins_json = first.starts_with('{') || first.starts_with('[');
    if (first.starts_with('{') && first.size() > limits::import_line_bytes_max) {
        // Nothing behind it is known yet. A record that is too long is a line of its own, like others.
        if (!has_key_option && has_field(first, "_id") && !has_field(first, out.key_field))
            out.key_field = "_id";
        if (content_of(first, out.key_field) != object_content::a_record)
            out.what = record_shape::kind::values;
        return out;
    }
    std::vector<json::object> objects; // those that are a line each
    for (std::string_view line : lines) {
        if (auto object = object_in(line)) objects.push_back(std::move(*object));
    }
    if (!begins_json && objects.empty()) {
        std::string begins = presentable(std::string(first), 40);
        auto table = shape_of_table(from, out, has_key_option);
        if (!table) return fail(table.error());
        if (*table) return std::move(**table);
        return refused(from, "holds neither JSON nor a table: it begins with '" + begins + "'");
    }
    bool alone = lines.size() == 1 && !objects.empty();
    if (!objects.empty() && is_exported(objects.front())) return out;
    auto has = [&](const std::string& name) {
        return std::ranges::any_of(key_names(name), [&](std::string_view part) {
            return std::ranges::any_of(objects,
                                       [&](const auto& one) { return one.contains(part); });
        });
    };
    bool in_a_list = first.starts_with('[') && json_end().find(first, 0) != first.size();
    if (objects.empty() || in_a_list || is_over_several_lines(from.rest()) ||
        (alone && !has(out.key_field) && holds_records(objects.front()))) {
        if (!has_key_option && has_only_other_id(from, out)) out.key_field = "_id";
        out.what = record_shape::kind::values;
        return out;
    }
    if (is_action(objects.front()) && !has(out.key_field) && !out.key_field.contains(',')) {
        out.what = record_shape::kind::bulk;
        return out;
    }
    if (has(out.key_field)) {
        const json::value* key = objects.front().if_contains(out.key_field);
        bool columns = key != nullptr && key->is_object() && !key->get_object().empty() &&
                       !key->get_object().begin()->key().starts_with('$') &&
                       all_hold_objects(objects.front());
        if (!columns) return out;
        return refused(from, "is a table by columns, as pandas writes it by default: write it with "
                             "to_json(FILE, orient=\"records\", lines=True)");
    }
    if (!has_key_option && has("_id")) {
        out.key_field = "_id";
        return out;
    }
    return refused(from, "has no field '" + out.key_field +
                             "' to be the key: say with --key which one it is, of " +
                             names_in(objects.front()));
}

} // namespace weft
