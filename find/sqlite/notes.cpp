#include "find/sqlite/notes.hpp"

#include "base/plain_text.hpp"

#include <algorithm>
#include <cmath>
#include <sqlite3.h>

namespace weft {
namespace {

template <class Names>
std::string first_names(const Names& all) {
    constexpr std::size_t named_max = 10;
    std::string out;
    std::size_t count = 0;
    for (const std::string& one : all) {
        if (++count > named_max) return out + " and more";
        out += (count == 1 ? "" : ", ") + one;
    }
    return out;
}

class note_writer {
public:
    note_writer(sql_answer& to, const query_traits& traits, query_context& context)
        : to_(to), traits_(traits), context_(context) {}

    void note_table(const sql_table& table) {
        if (!table.has_rows) note_empty(table);
        if (table.is_common && !table.name.starts_with(common_table_prefix)) {
            add(table.name + " has no rows here, so it is the common area's table; write " +
                std::string(common_table_prefix) + table.name + " to name that table explicitly");
        }
        if (!table.twin.empty()) {
            add("in this query " + table.name + " has the keys that begin with '" + table.prefix +
                "'; weft('" + table.twin + ":') has those of " + table.twin);
        }
        for (const std::string& field : table.shadowed) {
            if (traits_.shows_all_columns || traits_.has_name(field)) note_shadowed(table, field);
        }
        query_context::table_findings& found = context_.found[&table];
        for (std::size_t at = 0; at < found.fields.size(); ++at) {
            const column_findings& one = found.fields[at];
            columns_.emplace(lower_case(table.fields[at]), named_column{&table.fields[at], &one});
            if (!one.other_spelling.empty()) {
                note_shadowed(table, one.other_spelling);
            } else if (at >= table.found_fields && one.is_read && !one.has_field) {
                add("no object of " + table.name + " that was read has a field '" +
                    table.fields[at] + "', so it is null; a text stands in single quotes");
            }
        }
        if (found.left_out.empty()) return;
        add("* shows the fields of the first objects of " + table.name +
            ", and leaves out those that only others have; name them in the query: " +
            first_names(found.left_out));
    }

    void note_comparison(const sql_comparison& asked, const std::vector<value>& parameters) {
        using with = sql_comparison::with;
        const other_side other = other_side_of(asked, parameters);
        for (auto [at, end] = columns_.equal_range(asked.column); at != end; ++at) {
            const auto& [name, found] = at->second;
            note_times(*name, *found, other);
            if (!found->number_as_text.empty() &&
                (other.is_number || asked.what == with::its_own_values)) {
                add(*name + " has texts such as '" + found->number_as_text +
                    "'. Texts are sorted by their letters, and each is greater than every "
                    "number; " +
                    *name + " + 0 compares them as numbers");
            } else if (found->has_number && !found->has_time && other.is_number_as_text) {
                add(*name + " has numbers, and is compared with a text that looks like one. No "
                            "number equals a text, and each is less; + 0 makes the text a number");
            }
        }
    }

    void note_rounding() {
        constexpr double exact_max = 9'007'199'254'740'992; // 2^53
        constexpr double whole_max = 1e40; // nobody takes a larger number for exact
        if (!traits_.rounded_number.empty())
            add(traits_.rounded_number + " has more than 64 bits, and was rounded");
        std::vector<bool> is_rounded(to_.columns.size());
        for (const std::vector<value>& row : to_.rows) {
            for (std::size_t at = 0; at < row.size(); ++at) {
                if (row[at].kind() != value_kind::real || is_rounded[at]) continue;
                double size = std::abs(row[at].as_double().value_or(0));
                is_rounded[at] = size >= exact_max && size < whole_max;
                if (is_rounded[at])
                    add(to_.columns[at] + " has floating-point numbers above 2^53, whose last "
                                          "digits may be rounded");
            }
        }
    }

    void add(std::string note) {
        if (std::ranges::count(to_.notes, note) == 0) to_.notes.push_back(std::move(note));
    }

private:
    struct named_column {
        const std::string* name;
        const column_findings* found;
    };

    // What a column is compared with.
    struct other_side {
        bool is_number = false;
        bool is_number_as_text = false;
        bool is_seconds = false;
        bool is_time = false;
        bool is_text = false;
        bool is_date = false;            // as text
        std::string date = "2010-01-31"; // for the example

        void add(const column_findings& of) {
            is_number = is_number || of.has_number;
            is_number_as_text = is_number_as_text || !of.number_as_text.empty();
            is_time = is_time || of.has_time;
            is_date = is_date || !of.date_as_text.empty();
        }
    };

    [[nodiscard]] other_side other_side_of(const sql_comparison& asked,
                                           const std::vector<value>& parameters) const {
        using with = sql_comparison::with;
        other_side out{.is_number = asked.what == with::number || asked.what == with::seconds,
                       .is_seconds = asked.what == with::seconds,
                       .is_date = asked.what == with::date};
        if (asked.what == with::column) {
            for (auto [at, end] = columns_.equal_range(asked.other); at != end; ++at)
                out.add(*at->second.found);
        } else if (asked.what == with::text ||
                   (asked.what == with::parameter && asked.parameter < parameters.size())) {
            const value given =
                asked.what == with::text ? asked.other : parameters[asked.parameter];
            column_findings of_value;
            of_value.note(given);
            out.add(of_value);
            out.is_text = given.kind() == value_kind::text;
            if (out.is_date) out.date = of_value.date_as_text;
        }
        return out;
    }

    void note_times(const std::string& name, const column_findings& found,
                    const other_side& other) {
        const std::string seconds = "unixepoch('" + other.date + "')";
        if (found.has_time && (other.is_text || other.is_date || other.is_number_as_text)) {
            add(name +
                " has times, which are Unix milliseconds in SQL, and is compared with a "
                "text. Each number is less than every text; " +
                seconds + " * 1000 is that date as a time");
        } else if (found.has_time && other.is_seconds) {
            add(name + " has times, which are Unix milliseconds in SQL, and unixepoch() gives "
                       "seconds; multiply them by 1000");
        } else if (found.has_number && other.is_date) {
            add(name +
                " has numbers, and is compared with a date, which is a text. Each number is "
                "less than every text; " +
                seconds + " gives Unix seconds, and * 1000 makes them milliseconds");
        } else if (!found.date_as_text.empty() && (other.is_time || other.is_seconds)) {
            add(name + " has dates as texts, such as '" + found.date_as_text +
                "', and each is greater than every number; unixepoch(" + name + ")" +
                (other.is_time ? " * 1000" : "") + " can be compared with that time");
        }
    }

    void note_empty(const sql_table& table) {
        std::string out = "no key begins with '" + table.prefix + "'";
        if (!context_.scope.empty())
            out += " among those that begin with '" + std::string(context_.scope) + "'";
        std::set<std::string> others;
        for (const table_part& part : context_.parts_of(table)) {
            for (std::string& one :
                 table_names(part.frozen, context_.scope, limits::sql_tables_searched))
                others.insert(std::move(one));
        }
        if (!others.empty()) out += "; tables with rows: " + first_names(others);
        std::string in_common = std::string(common_table_prefix) + table.name;
        if (!table.is_common && context_.sources.common &&
            sql_table::find(context_, in_common, false).value_or(sql_table{}).has_rows)
            out += "; " + in_common + " has those of the common area";
        add(std::move(out));
    }

    void note_shadowed(const sql_table& table, const std::string& field) {
        std::string column = lower_case(field);
        auto same = std::ranges::find(table.fields, column, lower_case);
        bool is_field = same != table.fields.end() &&
                        same - table.fields.begin() + sql_table::first_field != table.area_column;
        add("some objects of " + table.name + " have a field '" + field + "', and the column " +
            (is_field ? "of that name reads the field '" + *same + "': SQL ignores capitals"
                      : column + " is weft's own") +
            "; json ->> '" + field + "' reads it");
    }

    sql_answer& to_;
    const query_traits& traits_;
    query_context& context_;
    std::multimap<std::string, named_column> columns_; // by name in lower case
};

// `address.city` as `address ->> 'city'`.
std::string hint_for_dots(std::string_view name) {
    std::size_t dot = name.find('.');
    if (dot == name.npos) return {};
    std::string_view below = name.substr(dot + 1);
    return "; a field inside a field is read as " + std::string(name.substr(0, dot)) + " ->> '" +
           (below.find('.') == below.npos ? "" : "$.") + std::string(below) + "'";
}

// For a name that SQL reads as a keyword, or splits into several tokens.
std::string hint_for_syntax(std::string_view near, std::string_view query) {
    std::vector<sql_token> all = tokens_of(query);
    for (std::size_t at = 1; at < all.size(); ++at) {
        const sql_token& before = all[at - 1];
        if (!all[at].is(lower_case(near))) continue;
        if (is_sql_keyword(near) &&
            before.is_one_of({"from", "join", "select", "where", "by", "and", "or", ",", "."}) &&
            !all[at].is("from")) {
            return "; " + std::string(near) + " is a word of SQL: as a name it stands in double " +
                   "quotes, \"" + std::string(near) + "\"";
        }
        if (at > 1 && all[at - 2].is_one_of({"from", "join"}) && before.is_name() &&
            before.at + before.size == all[at].at) {
            std::string_view name = query.substr(before.at);
            return "; a name with signs in it stands in double quotes: \"" +
                   std::string(name.substr(0, name.find_first_of(" \t\r\n;,)"))) + "\"";
        }
    }
    return {};
}

} // namespace

void add_notes(sql_answer& to, const prepared_statements::statement& asked, query_context& context,
               const std::vector<value>& parameters) {
    note_writer notes(to, asked.traits, context);
    for (const sql_table* table : asked.tables) {
        if (!table->is_function()) notes.note_table(*table);
    }
    for (const sql_comparison& one : asked.traits.comparisons)
        notes.note_comparison(one, parameters);
    notes.note_rounding();
    if (context.bounds.has_hidden_edits())
        notes.add("a Yjs document has hidden edits, which the answer lacks: 'weft get KEY --yjs "
                  "json' says why");
}

error with_hint(error why, std::string_view query) {
    constexpr std::string_view no_column = "no such column: ";
    constexpr std::string_view near = "near \"";
    constexpr std::string_view syntax = "\": syntax error";
    std::string_view text = why.detail;
    if (text.starts_with(no_column)) {
        why.detail += hint_for_dots(text.substr(no_column.size()));
    } else if (text.starts_with(near) && text.ends_with(syntax)) {
        text.remove_suffix(syntax.size());
        why.detail += hint_for_syntax(text.substr(near.size()), query);
    }
    return why;
}

bool is_sql_keyword(std::string_view word) {
    return sqlite3_keyword_check(word.data(), static_cast<int>(word.size())) != 0;
}

} // namespace weft
