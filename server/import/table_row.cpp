#include "server/import/table_row.hpp"

#include <algorithm>

namespace weft {

void table_row::clear() {
    fields_.assign(1, {});
    quoted_.assign(1, false);
    quoted_size_ = 0;
    in_quotes_ = false;
    was_quote_ = false;
    lines_ = 0;
    quote_line_ = 0;
}

std::size_t table_row::read(std::string_view text) {
    for (std::size_t at = 0; at < text.size(); ++at) {
        char c = text[at];
        std::string& field = fields_.back();
        if (in_quotes_) {
            if (c == '\n') ++lines_;
            // A quote is written twice inside of quotes: the second one opens them again.
            in_quotes_ = c != '"';
            if (in_quotes_) field += c;
            if (!in_quotes_) quoted_size_ = field.size();
            was_quote_ = !in_quotes_;
            continue;
        }
        if (c == '"' && (was_quote_ || (field.empty() && !quoted_.back()))) {
            if (was_quote_) field += c;
            if (!was_quote_) quote_line_ = lines_;
            in_quotes_ = true;
            quoted_.back() = true;
        } else if (c == delimiter_) {
            end_field();
            fields_.emplace_back();
            quoted_.push_back(false);
            quoted_size_ = 0;
        } else if (c == '\n') {
            end_field();
            return at;
        } else if (c != '\r' && (!field.empty() || (c != ' ' && c != '\t'))) {
            field += c;
        }
        was_quote_ = false;
    }
    return std::string_view::npos;
}

void table_row::end() { end_field(); }

void table_row::end_field() {
    std::string& field = fields_.back();
    std::size_t last = field.find_last_not_of(" \t");
    field.resize(std::max(quoted_size_, last == std::string::npos ? 0 : last + 1));
}

bool table_row::is_blank() const {
    // Tables that were copied from a web page have no-break spaces in their empty cells.
    constexpr std::string_view no_break = "\xc2\xa0";
    return std::all_of(fields_.begin(), fields_.end(), [&](std::string_view one) {
        while (one.starts_with(no_break) || one.starts_with(' '))
            one.remove_prefix(one.front() == ' ' ? 1 : no_break.size());
        return one.empty();
    });
}

std::optional<first_row> row_at_start(std::string_view text, char delimiter) {
    first_row out{table_row(delimiter), 0};
    std::size_t end = out.row.read(text);
    if (end == std::string_view::npos) {
        if (out.row.in_quotes()) return std::nullopt;
        out.row.end();
    }
    out.size = end == std::string_view::npos ? text.size() : end + 1;
    return out;
}

std::optional<std::size_t> column_named(const std::vector<std::string>& names,
                                        std::string_view wanted) {
    auto exact = std::find(names.begin(), names.end(), wanted);
    auto small = [](char c) { return c >= 'A' && c <= 'Z' ? static_cast<char>(c + 32) : c; };
    auto found = exact != names.end()
                     ? exact
                     : std::find_if(names.begin(), names.end(), [&](const std::string& name) {
                           return std::equal(name.begin(), name.end(), wanted.begin(), wanted.end(),
                                             [&](char a, char b) { return small(a) == small(b); });
                       });
    if (found == names.end()) return std::nullopt;
    return static_cast<std::size_t>(found - names.begin());
}

} // namespace weft
