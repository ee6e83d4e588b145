#include "find/sqlite/statements.hpp"

#include "base/plain_text.hpp"

#include <algorithm>
#include <sqlite3.h>

namespace weft {
namespace {

constexpr std::size_t statements_kept = 32;
constexpr std::size_t tables_kept = 64;
// A new field can change the meaning of a query that does not name it, by hiding an alias.
constexpr std::chrono::seconds columns_trusted{1};

// The text between `before` and `behind`, if the error begins and ends with these.
std::optional<std::string_view> named_in(const error& why, std::string_view before,
                                         std::string_view behind = {}) {
    std::string_view text = why.detail;
    if (!text.starts_with(before) || !text.ends_with(behind)) return std::nullopt;
    return text.substr(before.size(), text.size() - before.size() - behind.size());
}

bool some_row_has(const sql_table& table, std::string_view field, const query_context& context) {
    key_range keys;
    keys.only_prefix(table.prefix);
    keys.only_prefix(context.scope);
    return std::ranges::any_of(context.parts_of(table), [&](const table_part& part) {
        row_reader rows;
        rows.begin(part.state, keys, false);
        while (rows.row() && !row_field(rows.row(), field, part.state.conflicts).exists())
            rows.next();
        return static_cast<bool>(rows.row());
    });
}

error only_reads() {
    return {errc::invalid_argument,
            "SQL only reads here, and only the tables of keys: a query begins with select, with or "
            "values. 'weft set', 'put' and 'delete' write; 'weft index add' makes an index"};
}

} // namespace

void prepared_statements::finalize_statement::operator()(sqlite3_stmt* statement) const {
    sqlite3_finalize(statement);
}

void prepared_statements::close() {
    statements_.clear();
    database_.reset();
}

void prepared_statements::forget() {
    close();
    tables_.clear();
}

// Only the state of one area is followed. A table that depends on other areas is found anew for each query.
bool prepared_statements::is_current(const sql_table& table, bool exactly) {
    if (table.is_function()) return true;
    if (table.is_common || (!table.has_rows && context_->sources.common)) return false;
    const keyspace& state = context_->areas.front().state.objects;
    if (table.indexed != sql_table::indexed_fields(state, table.prefix)) return false;
    known_table& known = *std::ranges::find(tables_, &table, [](auto& one) { return &one.table; });
    if (known.digest == state.digest() && known.objects == state.objects()) return true;
    auto now = std::chrono::steady_clock::now();
    if (!exactly && table.has_rows && now < known.found_at + columns_trusted) return true;
    sql_table fresh = sql_table::find(*context_, table.name, false).value_or(sql_table{});
    if (fresh.prefix != table.prefix || fresh.has_rows != table.has_rows ||
        fresh.twin != table.twin || fresh.shadowed != table.shadowed ||
        fresh.has_more_rows != table.has_more_rows ||
        !std::ranges::equal(fresh.fields, std::span(table.fields).first(table.found_fields)))
        return false;
    known.digest = state.digest();
    known.objects = state.objects();
    known.found_at = now;
    return true;
}

result<const prepared_statements::statement*> prepared_statements::prepare(const std::string& text,
                                                                           query_context& context) {
    context_ = &context;
    replica_id self = context.sources.shows_areas ? replica_id{} : context.areas.front().state.self;
    if (self == replica_id{} || of_replica_ != self || scope_ != context.scope) forget();
    of_replica_ = self;
    scope_ = context.scope;
    auto fits = [&](const statement& one, bool exactly) {
        return std::ranges::all_of(one.tables,
                                   [&](const sql_table* t) { return is_current(*t, exactly); });
    };
    if (auto kept = statements_.find(text); kept != statements_.end()) {
        if (fits(kept->second, kept->second.traits.takes_all_columns)) return &kept->second;
        forget();
    }
    // The names that one query has added would change the meaning of another.
    auto has_added_names = [](const known_table& one) {
        return one.table.fields.size() > one.table.found_fields || !one.table.twin.empty();
    };
    if (std::ranges::any_of(tables_, has_added_names) || tables_.size() > tables_kept) forget();
    if (statements_.size() == statements_kept) statements_.clear();
    traits_ = query_traits::of(text);
    auto made = compile(text);
    if (!made || traits_.has_subquery || !fits(*made, traits_.takes_all_columns)) {
        made = fail(errc::outdated, {}); // its code goes before its database
        made = prepare_anew(text);
    }
    if (!made) return fail(made.error());
    made->traits = std::move(traits_);
    return &(statements_[text] = std::move(*made));
}

result<prepared_statements::statement> prepared_statements::prepare_anew(const std::string& text) {
    bool are_current = std::ranges::all_of(
        tables_, [&](const known_table& one) { return is_current(one.table, true); });
    if (!are_current) forget();
    for (;;) {
        auto made = compile(text);
        if (made && traits_.has_subquery && learn_shadowed(made->tables)) {
            made = fail(errc::outdated, {}); // its code goes before its database
            close();
            continue;
        }
        if (made || !context_->bounds.may_go_on()) return made;
        const error& why = made.error();
        bool learned = false;
        if (auto table = named_in(why, "no such table: ")) {
            auto found = learn_table(*table);
            if (!found) return fail(found.error());
            learned = *found;
        } else if (auto column = named_in(why, "no such column: ")) {
            learned = learn_column(*column, text, why);
        } else if (auto shared = named_in(why, "cannot join using column ",
                                          " - column not present in both tables")) {
            for (known_table& one : tables_) {
                if (one.table.is_function() || one.table.has_column(*shared)) continue;
                one.table.fields.emplace_back(*shared);
                learned = true;
            }
            close();
        }
        if (!learned) return made;
    }
}

// If a subquery's table seems to lack a name, SQLite takes the column of the outer query and reports no
// error. So fields that only rows beyond the sample have must be looked for here.
bool prepared_statements::learn_shadowed(const std::vector<const sql_table*>& used) {
    bool learned = false;
    for (known_table& known : tables_) {
        sql_table& own = known.table;
        if (!own.has_more_rows || std::ranges::count(used, &own) == 0) continue;
        for (const sql_table* other : used) {
            for (const std::string& field : other->fields) {
                if (own.has_column(field) || !traits_.has_name(field) ||
                    !some_row_has(own, field, *context_))
                    continue;
                own.fields.push_back(field);
                learned = true;
            }
        }
    }
    return learned;
}

result<bool> prepared_statements::learn_table(std::string_view name) {
    if (name.starts_with("main.") && learn_table(name.substr(5)).value_or(false)) return true;
    auto is_it = [&](const known_table& one) {
        return lower_case(one.table.name) == lower_case(name);
    };
    if (std::ranges::any_of(tables_, is_it)) return false;
    auto found = sql_table::find(*context_, std::string(name), traits_.reads_several_tables);
    if (!found) return fail(found.error());
    const keyspace& state = context_->areas.front().state.objects;
    tables_.push_back(
        {std::move(*found), state.digest(), state.objects(), std::chrono::steady_clock::now()});
    return add_table(database_.get(), tables_.back().table, &context_);
}

// The error does not say which table the column belongs to, nor whether a dot is part of its name. So each
// possibility is tried, until the error changes.
bool prepared_statements::learn_column(std::string_view name, const std::string& text,
                                       const error& why) {
    // SQLite 3.41 and later add a hint to a name in double quotes.
    constexpr std::string_view hint = "\" - should this be a string literal in single-quotes?";
    if (name.ends_with(hint)) name = name.substr(1, name.size() - hint.size() - 1);
    std::vector<sql_table*> tables;
    for (known_table& one : tables_) {
        if (!one.table.is_function()) tables.push_back(&one.table);
    }
    if (tables.size() > 1 && name.find('.') == name.npos)
        std::ranges::stable_partition(
            tables, [&](auto* one) { return some_row_has(*one, name, *context_); });
    for (std::size_t dot = 0; dot != name.npos; dot = name.find('.', dot + 1)) {
        std::string_view field = name.substr(dot == 0 ? 0 : dot + 1);
        for (sql_table* one : tables) {
            if (field.empty() || one->has_column(field)) continue;
            close();
            one->fields.emplace_back(field);
            auto again = compile(text);
            if (again || again.error() != why) return true;
            one->fields.pop_back();
        }
    }
    close();
    return false;
}

result<prepared_statements::statement> prepared_statements::compile(const std::string& text) {
    if (!database_) {
        database_ = open_sandboxed_database();
        for (known_table& one : tables_) {
            one.table.accesses.clear();
            if (database_ && !add_table(database_.get(), one.table, &context_)) database_.reset();
        }
        if (!database_) return fail(errc::over_limit, "no memory for SQLite");
    }
    for (known_table& one : tables_) {
        one.table.is_planned = false;
        one.table.narrows_by_patterns = !traits_.has_join;
        one.table.narrows_by_keys = !traits_.has_collation;
        one.table.narrows_by_fields = !traits_.has_cast && !traits_.has_collation;
        one.table.trusts_ranks =
            traits_.counts_all_rows() && !traits_.reads_several_tables && !traits_.has_subquery;
    }
    statement out;
    for (const char* rest = text.c_str(); *rest != '\0';) {
        sqlite3_stmt* code = nullptr;
        int status = sqlite3_prepare_v2(database_.get(), rest, -1, &code, &rest);
        statement next{decltype(out.code)(code)};
        if (out.code && (next.code || status != SQLITE_OK))
            return fail(errc::invalid_argument,
                        "one query at a time: there is more text after the ';'");
        std::string_view why = status == SQLITE_OK ? "" : sqlite3_errmsg(database_.get());
        if (status == SQLITE_AUTH || why.ends_with(" may not be modified") ||
            why.ends_with(" may not be indexed") || sqlite3_stmt_readonly(code) == 0)
            return fail(only_reads());
        if (status != SQLITE_OK) return fail(errc::invalid_argument, std::string(why));
        if (next.code) out = std::move(next);
    }
    if (!out.code) return fail(errc::invalid_argument, "the query is empty");
    for (const known_table& one : tables_) {
        if (one.table.is_planned) out.tables.push_back(&one.table);
    }
    return out;
}

} // namespace weft
