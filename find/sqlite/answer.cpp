// Runs a prepared query, and gathers its answer.
#include "base/plain_text.hpp"
#include "base/unreadable_block.hpp"
#include "find/sql.hpp"
#include "find/sqlite/notes.hpp"

#include <algorithm>
#include <sqlite3.h>

namespace weft {
namespace {

result<void> bind_parameters(sqlite3_stmt* code, const std::vector<value>& parameters,
                             bool may_lack) {
    auto wanted = static_cast<std::size_t>(sqlite3_bind_parameter_count(code));
    if (parameters.size() > wanted || (parameters.size() < wanted && !may_lack)) {
        return fail(errc::invalid_argument, "the query has " + std::to_string(wanted) +
                                                " parameters, and values for " +
                                                std::to_string(parameters.size()) + " are given");
    }
    int number = 0;
    for (const value& each : parameters) {
        value one = comparable(each);
        int status = SQLITE_OK;
        ++number;
        if (auto whole = one.as_int()) {
            status = sqlite3_bind_int64(code, number, *whole);
        } else if (auto text = one.as_text()) {
            status = sqlite3_bind_text64(code, number, text->data(), text->size(), SQLITE_TRANSIENT,
                                         SQLITE_UTF8);
        } else if (auto data = one.as_binary()) {
            status =
                sqlite3_bind_blob64(code, number, data->data(), data->size(), SQLITE_TRANSIENT);
        } else if (auto real = one.as_double()) {
            status = sqlite3_bind_double(code, number, *real);
        }
        if (status != SQLITE_OK)
            return fail(errc::over_limit, "parameter " + std::to_string(number) + " is too large");
    }
    return {};
}

// A text that is not UTF-8 becomes binary.
value column_value(sqlite3_stmt* code, int column) {
    int type = sqlite3_column_type(code, column);
    if (type == SQLITE_NULL) return {};
    if (type == SQLITE_INTEGER) return sqlite3_column_int64(code, column);
    if (type == SQLITE_FLOAT) return sqlite3_column_double(code, column);
    const auto* first = static_cast<const std::byte*>(sqlite3_column_blob(code, column));
    byte_view data(first, static_cast<std::size_t>(sqlite3_column_bytes(code, column)));
    return type == SQLITE_TEXT && is_utf8(as_text(data)) ? value(as_text(data))
                                                         : value::of_bytes(data);
}

result<sql_answer> gather_rows(sqlite3_stmt* code, query_bounds& bounds,
                               std::size_t answer_bytes_max) {
    constexpr std::size_t row_bytes = 64; // beside its values
    sql_answer out;
    int status = sqlite3_step(code); // it may prepare the statement again
    int columns = sqlite3_column_count(code);
    for (int at = 0; at < columns; ++at) {
        const char* name = sqlite3_column_name(code, at);
        out.columns.emplace_back(name == nullptr ? "" : name);
    }
    for (std::size_t content_bytes = 0; status == SQLITE_ROW; status = sqlite3_step(code)) {
        std::vector<value>& row = out.rows.emplace_back();
        row.reserve(out.columns.size());
        std::size_t size = row_bytes;
        for (int at = 0; at < columns; ++at)
            size += sizeof(value) + row.emplace_back(column_value(code, at)).allocated_bytes();
        if (!bounds.take(static_cast<std::int64_t>(size))) break;
        for (const value& one : row) content_bytes += one.content_bytes();
        if (content_bytes > answer_bytes_max)
            return fail(errc::over_limit,
                        "the answer is too large: its first " + std::to_string(out.rows.size()) +
                            " rows have over " + std::to_string(answer_bytes_max >> 20U) +
                            " MiB; name fewer columns, or ask page by page: where key > 'LAST' "
                            "order by key limit N");
    }
    if (status == SQLITE_DONE) return out;
    return fail(status == SQLITE_TOOBIG ? errc::over_limit : errc::invalid_argument,
                sqlite3_errmsg(sqlite3_db_handle(code)));
}

// SQLite's rows of a plan have four columns: id, parent id, an unused one, and text. Each becomes one line,
// indented below its parent.
void format_plan(sql_answer& plan) {
    std::map<value, std::size_t> depths;
    for (std::vector<value>& row : plan.rows) {
        auto above = depths.find(row[1]);
        std::size_t depth = depths[row[0]] = above == depths.end() ? 0 : above->second + 1;
        std::string text(row[3].as_text().value_or(""));
        constexpr std::string_view ours = " VIRTUAL TABLE INDEX ";
        if (std::size_t at = text.find(ours); at != text.npos) {
            std::size_t detail_at = text.find(':', at) + 1;
            text.replace(at, detail_at - at, detail_at < text.size() ? ": " : "");
        }
        row = {value(std::string(2 * depth, ' ') + text)};
    }
    plan.columns = {"plan"};
}

// The prefix of all keys that the answer depends on. That of a table without rows does not count: rows may
// appear under the same name with other capitals.
std::string prefix_of(const prepared_statements::statement& asked, std::string_view scope) {
    const sql_table* only = asked.tables.size() == 1 ? asked.tables.front() : nullptr;
    bool is_narrower = only != nullptr && only->has_rows && only->prefix.starts_with(scope);
    return is_narrower ? only->prefix : std::string(scope);
}

bool depends_on_more(const prepared_statements::statement& asked, const query_context& context,
                     const std::vector<value>& parameters) {
    auto is_now = [](const value& one) { return lower_case(one.as_text().value_or("")) == "now"; };
    return asked.traits.uses_time || std::ranges::any_of(parameters, is_now) ||
           context.sources.shows_areas || context.common.has_value();
}

result<sql_answer> answer_query(const std::string& text, const sql_options& how,
                                query_context& context) {
    thread_local prepared_statements prepared;
    auto asked = prepared.prepare(text, context);
    if (!asked) return fail(with_hint(asked.error(), text));
    context.shows_all_columns = (*asked)->traits.shows_all_columns;
    context.reads_all_rows = (*asked)->traits.counts_all_rows();
    // The statement lets go of the state, however this function ends.
    auto let_go = [](sqlite3_stmt* code) {
        sqlite3_reset(code);
        sqlite3_clear_bindings(code);
    };
    std::unique_ptr<sqlite3_stmt, decltype(let_go)> code((*asked)->code.get(), let_go);
    if (auto bound = bind_parameters(code.get(), how.parameters, how.plan); !bound)
        return fail(bound.error());
    auto out = gather_rows(code.get(), context.bounds, how.answer_bytes_max);
    if (!out) return out;
    if (how.plan) format_plan(*out);
    add_notes(*out, **asked, context, how.parameters);
    out->depends_on_more = depends_on_more(**asked, context, how.parameters);
    out->prefix = prefix_of(**asked, how.prefix);
    return out;
}

} // namespace

result<sql_answer> sql(const sql_sources& of, std::string_view query, const sql_options& how) try {
    if (of.areas.empty()) return fail(errc::invalid_argument, "a query needs an area");
    if (query.size() > limits::sql_bytes_max) {
        return fail(errc::over_limit, "a query of " + std::to_string(query.size()) +
                                          " bytes, limit " + std::to_string(limits::sql_bytes_max) +
                                          "; give long values as parameters");
    }
    if (!is_utf8(query) || query.find('\0') != query.npos)
        return fail(errc::invalid_argument, "the query is not UTF-8; convert it with iconv");
    query_bounds bounds(how);
    query_context context(of, how.prefix, bounds);
    std::string text = with_common_tables_quoted(query, is_sql_keyword);
    auto out = answer_query((how.plan ? "explain query plan " : "") + text, how, context);
    if (context.unreadable) return fail(*context.unreadable);
    if (!out && !bounds.may_go_on()) return fail(*bounds.crossed());
    return out;
} catch (const unreadable_block& why) {
    return fail(why.error());
}

} // namespace weft
