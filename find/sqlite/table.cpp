// The columns of a table, and the best way to its rows.
#include "find/sqlite/table.hpp"

#include "base/plain_text.hpp"

#include <algorithm>
#include <sqlite3.h>

namespace weft {
namespace {

std::string quoted_name(std::string_view name) {
    std::string out = "\"";
    for (char c : name) out.append(c == '"' ? 2 : 1, c);
    return out + '"';
}

// Collects the fields of the first rows. Sets aside those that SQL could not tell from another column.
class field_sampler {
public:
    explicit field_sampler(sql_table& table) : table_(table) {
        for (const std::string& name : table.fields) taken_.insert(name);
    }

    void sample(const state_view& state, std::string_view scope, std::size_t rows_max) {
        key_range keys;
        keys.only_prefix(table_.prefix);
        keys.only_prefix(scope);
        row_reader rows;
        rows.begin(state, std::move(keys), false);
        table_.has_rows = table_.has_rows || rows.row();
        for (; rows_max > 0 && rows.row(); --rows_max, rows.next()) {
            if (const auto* map = std::get_if<map_store>(&rows.row().entry().value.data()))
                sample_row(*map);
        }
        table_.has_more_rows = table_.has_more_rows || rows.row();
    }

private:
    void sample_row(const map_store& row) {
        auto same_field = [](const child_entry& a, const child_entry& b) {
            return a.key == b.key && a.value.live();
        };
        if (row.children().size() <= limits::sql_columns_max && before_ &&
            std::ranges::equal(before_->children(), row.children(), same_field))
            return;
        before_ = row;
        std::size_t visited = 0;
        for (const auto& field : row.children()) {
            if (seen_.size() == limits::sql_columns_max || ++visited > limits::sql_columns_max) {
                table_.has_more_rows = true;
                return;
            }
            std::string_view name = field.key.name();
            if (!field.value.live() || name.find('\0') != name.npos || !seen_.emplace(name).second)
                continue;
            bool is_new = taken_.insert(lower_case(name)).second;
            (is_new ? table_.fields : table_.shadowed).emplace_back(name);
        }
    }

    sql_table& table_;
    std::set<std::string> seen_;
    std::set<std::string> taken_{"key", "json"};
    std::optional<map_store> before_;
};

void find_fields(sql_table& table, const query_context& in) {
    constexpr std::size_t rows_min = 10; // of each area
    std::span<const table_part> parts = in.parts_of(table);
    field_sampler sampler(table);
    for (const table_part& one : parts) {
        sampler.sample(one.state, in.scope,
                       std::max(limits::sql_objects_sampled / parts.size(), rows_min));
    }
}

sql_table find_table(const query_context& in, std::string name, const std::string& of_keys,
                     bool is_common) {
    sql_table out{.name = std::move(name), .prefix = of_keys + ':', .is_common = is_common};
    if (in.sources.shows_areas && !is_common) {
        out.area_column = sql_table::first_field;
        out.fields = {"area"};
    }
    find_fields(out, in);
    std::span<const table_part> parts = in.parts_of(out);
    std::set<std::string> others;
    for (const table_part& one : parts) {
        for (std::string& other : table_names(one.frozen, in.scope, limits::sql_tables_searched)) {
            if (other != of_keys && lower_case(other) == lower_case(of_keys))
                others.insert(std::move(other));
        }
    }
    for (const std::string& other : others) {
        if (out.has_rows) {
            out.twin = other;
        } else { // SQL knows no capitals
            out.prefix = other + ':';
            find_fields(out, in);
        }
    }
    out.found_fields = out.fields.size();
    out.indexed = sql_table::indexed_fields(parts.front().state.objects, out.prefix);
    for (const table_part& one : parts.subspan(1)) {
        std::vector<std::string> there = sql_table::indexed_fields(one.state.objects, out.prefix);
        std::erase_if(out.indexed, [&](auto& field) { return !std::ranges::count(there, field); });
    }
    return out;
}

bool is_equality(int relation) {
    return relation == SQLITE_INDEX_CONSTRAINT_EQ || relation == SQLITE_INDEX_CONSTRAINT_IS ||
           relation == SQLITE_INDEX_CONSTRAINT_ISNULL;
}
bool is_order(int relation) {
    return relation == SQLITE_INDEX_CONSTRAINT_GT || relation == SQLITE_INDEX_CONSTRAINT_GE ||
           relation == SQLITE_INDEX_CONSTRAINT_LT || relation == SQLITE_INDEX_CONSTRAINT_LE;
}
bool is_pattern(int relation) {
    return relation == SQLITE_INDEX_CONSTRAINT_LIKE || relation == SQLITE_INDEX_CONSTRAINT_GLOB;
}

// The conditions of a query that a range of keys or ranks can serve, with SQLite's numbers of them.
std::map<int, table_access::condition> usable_conditions(const sql_table& table,
                                                         sqlite3_index_info& asked) {
    std::map<int, table_access::condition> out;
    for (int at = 0; at < asked.nConstraint; ++at) {
        const auto& one = asked.aConstraint[at];
        if (one.usable == 0 || one.iColumn < 0) continue;
        bool compares = (is_equality(one.op) || is_order(one.op)) &&
                        sqlite3_stricmp(sqlite3_vtab_collation(&asked, at), "BINARY") == 0;
        bool is_key = one.iColumn == sql_table::key_column;
        bool is_argument = table.is_function() && one.iColumn == sql_table::prefix_column;
        if (compares ? is_argument || (is_key ? table.narrows_by_keys : table.narrows_by_fields)
                     : is_key && is_pattern(one.op) && table.narrows_by_patterns)
            out[at] = {one.iColumn, one.op};
    }
    return out;
}

// Nothing counts the rows of a table, so all tables are taken to be equally large. Only the order of these
// estimates matters.
constexpr double all_rows = 1'000'000;
constexpr double rows_in_range = 30'000;
constexpr double rows_of_unindexed_value = 1'000;
constexpr double rows_of_value = 20;

struct offer {
    table_access access;
    double rows = all_rows;
};

offer best_offer(const sql_table& table, const std::map<int, table_access::condition>& usable) {
    using method = table_access::method;
    offer best;
    for (const auto& [number, one] : usable) {
        offer next{{}, is_equality(one.relation) ? 1 : rows_in_range};
        if (one.column != sql_table::key_column) {
            if (table.is_function() || one.column < sql_table::first_field ||
                one.column == table.area_column)
                continue;
            if (std::ranges::count(table.indexed, table.field_at(one.column)) > 0) {
                next = {{method::by_index, one.column},
                        is_equality(one.relation) ? rows_of_value : 2 * rows_in_range};
            } else if (is_equality(one.relation) && table.is_found(one.column)) {
                next = {{method::by_equal_field, one.column}, rows_of_unindexed_value};
            } else {
                continue;
            }
        }
        if (next.rows < best.rows) best = next;
    }
    return best;
}

// Whether the rows can come in the order that the query asks for. Changes the access so that they do.
bool serve_order(const sql_table& table, sqlite3_index_info& asked, offer& chosen) {
    using method = table_access::method;
    if (asked.nOrderBy != 1 || table.area_column != sql_table::no_column) return false;
    const auto& by = asked.aOrderBy[0];
    table_access& access = chosen.access;
    bool has_one_rank = access.how == method::by_index && chosen.rows == rows_of_value;
    if (by.iColumn == sql_table::key_column) {
        if ((access.how == method::by_index && !has_one_rank) ||
            (table.is_function() && by.desc != 0))
            return false;
    } else if (access.how != method::by_index || access.column != by.iColumn) {
        // An index is slower than a sort of all rows, but a limit may end it early.
        bool is_indexed = !table.is_function() && by.iColumn >= sql_table::first_field &&
                          std::ranges::count(table.indexed, table.field_at(by.iColumn)) > 0;
        if (!is_indexed || chosen.rows != all_rows || sqlite3_vtab_distinct(&asked) != 0)
            return false;
        access = {method::by_index, by.iColumn};
    }
    access.backwards = by.desc != 0;
    return true;
}

} // namespace

query_context::query_context(const sql_sources& of, std::string_view key_scope,
                             query_bounds& limits_of_query)
    : sources(of), scope(key_scope), bounds(limits_of_query) {
    for (const auto& one : of.areas) areas.push_back({one.name, one.state, one.state.view()});
}

result<void> query_context::freeze_common() {
    if (common) return {};
    auto state = sources.common ? sources.common() : sources.areas.front().state;
    if (!state) return fail(state.error());
    common_state = std::move(*state);
    common.emplace(table_part{"", *common_state, common_state->view()});
    return {};
}

void column_findings::note(const value& content) {
    has_field = true;
    if (content.kind() == value_kind::integer || content.kind() == value_kind::real) {
        has_number = true;
    } else if (const auto text = content.as_text()) {
        if (number_as_text.empty() && looks_like_number(*text))
            number_as_text = text->substr(0, 40);
        if (date_as_text.empty() && looks_like_date(*text)) date_as_text = text->substr(0, 10);
    } else if (content.kind() == value_kind::timestamp) {
        has_time = true;
    }
}

result<sql_table> sql_table::find(query_context& in, std::string name, bool may_be_common) {
    if (lower_case(name) == "weft") {
        return sql_table{.name = std::move(name),
                         .prefix = {},
                         .area_column = in.sources.shows_areas ? prefix_column + 1 : no_column};
    }
    sql_table own = find_table(in, name, name, false);
    bool names_common = name.starts_with(common_table_prefix);
    if (own.has_rows || !(names_common || (may_be_common && in.sources.common))) return own;
    if (auto frozen = in.freeze_common(); !frozen) return fail(frozen.error());
    sql_table common =
        find_table(in, name, name.substr(names_common ? common_table_prefix.size() : 0), true);
    return common.has_rows || names_common ? common : own;
}

std::vector<std::string> sql_table::indexed_fields(const keyspace& in, std::string_view prefix) {
    std::vector<std::string> out;
    for (const field_index& one : in.indexes()) {
        if (one.is_whole() && prefix.starts_with(one.prefix())) out.push_back(one.field());
    }
    return out;
}

bool sql_table::has_column(std::string_view column) const {
    std::string wanted = lower_case(column);
    return wanted == "key" || wanted == "json" ||
           std::ranges::count(fields, wanted, [](const auto& one) { return lower_case(one); }) > 0;
}

std::string sql_table::declaration() const {
    std::string out = "create table x(key text, json text";
    if (is_function()) out = "create table x(key text, type text, json text, prefix hidden";
    for (std::size_t at = 0; at < fields.size(); ++at)
        out += ", " + quoted_name(fields[at]) + (at < found_fields ? "" : " blob hidden");
    bool has_area = area_column != no_column;
    return out + (is_function() && has_area ? ", area" : "") + ", primary key(key" +
           (is_function() ? ", type" : "") + (has_area ? ", area" : "") + ")) without rowid";
}

int sql_table::plan(sqlite3_index_info& asked) {
    is_planned = true;
    auto usable = usable_conditions(*this, asked);
    auto is_prefix = [this](int column, int relation) {
        return is_function() && column == prefix_column && relation == SQLITE_INDEX_CONSTRAINT_EQ;
    };
    for (int at = 0; at < asked.nConstraint; ++at) { // another order of the loops has the argument
        if (is_prefix(asked.aConstraint[at].iColumn, asked.aConstraint[at].op) &&
            !usable.contains(at))
            return SQLITE_CONSTRAINT;
    }
    offer chosen = best_offer(*this, usable);
    asked.orderByConsumed = serve_order(*this, asked, chosen) ? 1 : 0;
    table_access& access = chosen.access;
    for (const auto& [number, one] : usable) {
        bool is_argument = is_prefix(one.column, one.relation);
        bool names_area = one.column == area_column && one.relation == SQLITE_INDEX_CONSTRAINT_EQ;
        if (one.column != key_column && one.column != access.column && !is_argument && !names_area)
            continue;
        if (names_area) chosen.rows = std::max(chosen.rows / 10, 0.5);
        access.conditions.push_back(one);
        const bool is_exact =
            trusts_ranks && access.how == table_access::method::by_index &&
            one.column == access.column &&
            (is_order(one.relation) || one.relation == SQLITE_INDEX_CONSTRAINT_EQ);
        asked.aConstraintUsage[number].argvIndex = static_cast<int>(access.conditions.size());
        asked.aConstraintUsage[number].omit = is_argument || is_exact ? 1 : 0;
    }
    asked.estimatedCost = chosen.rows;
    asked.estimatedRows = static_cast<sqlite3_int64>(chosen.rows);
    auto known = std::ranges::find(accesses, access);
    asked.idxNum = static_cast<int>(known - accesses.begin());
    if (known == accesses.end()) accesses.push_back(access);
    asked.idxStr = sqlite3_mprintf("%s", describe(access).c_str());
    asked.needToFreeIdxStr = 1;
    return SQLITE_OK;
}

std::string sql_table::describe(const table_access& access) const {
    std::string keys = "all keys";
    for (const auto& one : access.conditions) {
        if (one.column == area_column || (one.column == access.column && one.column != key_column))
            continue;
        if (keys != "one key")
            keys = one.column == key_column && is_equality(one.relation) ? "one key"
                                                                         : "a range of keys";
    }
    if (access.how == table_access::method::by_key) return keys;
    if (access.how == table_access::method::by_index)
        return "the index of " + field_at(access.column);
    return keys + ", for no index has " + field_at(access.column);
}

} // namespace weft
