// The columns of a table, and the best way to its rows.
#include "find/sqlite/table.hpp"

#include <algorithm>
#include <sqlite3.h>

namespace weft {
namespace {

std::string quoted_name(std::string_view name) {
    std::string out = "\"";
    for (char c : name) out.append(c == '"' ? 2 : 1, c);
    return out + '"';
}

// Collects the fields of the first rows. Leaves out those that SQL could not tell from another column.
void find_fields(sql_table& table, const map_store& root, std::string_view scope) {
    key_range keys;
    keys.only_prefix(table.prefix);
    keys.only_prefix(scope);
    std::set<std::string_view> seen;
    std::set<std::string> taken{"key", "json"};
    const map_store* before = nullptr;
    auto same_field = [](const child_entry& a, const child_entry& b) {
        return a.key == b.key && a.value.live();
    };
    row_reader rows;
    rows.begin(root, std::move(keys), false);
    table.has_rows = rows.row() != nullptr;
    for (std::size_t left = limits::sql_objects_sampled; left > 0 && rows.row() != nullptr;
         --left, rows.next()) {
        const auto* map = std::get_if<map_store>(&rows.row()->value.data());
        if (map == nullptr) continue;
        if (map->children().size() <= limits::sql_columns_max && before != nullptr &&
            std::ranges::equal(before->children(), map->children(), same_field))
            continue;
        before = map;
        std::size_t looked_at = 0;
        for (const auto& field : map->children()) {
            if (table.fields.size() == limits::sql_columns_max) return;
            if (++looked_at > limits::sql_columns_max) break;
            std::string_view name = field.key.name();
            if (field.value.live() && seen.insert(name).second && name.find('\0') == name.npos &&
                taken.insert(lower_case(name)).second)
                table.fields.emplace_back(name);
        }
    }
    table.has_more_rows = rows.row() != nullptr;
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
        if (compares ? is_key || table.is_function() || table.narrows_by_fields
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
    using way = table_access::way;
    offer best;
    for (const auto& [number, one] : usable) {
        offer next{{}, is_equality(one.relation) ? 1 : rows_in_range};
        if (one.column != sql_table::key_column) {
            if (table.is_function() || one.column < sql_table::first_field) continue;
            if (std::ranges::count(table.indexed, table.field_at(one.column)) > 0) {
                next = {{way::by_index, one.column},
                        is_equality(one.relation) ? rows_of_value : 2 * rows_in_range};
            } else if (is_equality(one.relation) && table.is_found(one.column)) {
                next = {{way::by_equal_field, one.column}, rows_of_unindexed_value};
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
    using way = table_access::way;
    if (asked.nOrderBy != 1) return false;
    const auto& by = asked.aOrderBy[0];
    table_access& access = chosen.access;
    bool has_one_rank = access.how == way::by_index && chosen.rows == rows_of_value;
    if (by.iColumn == sql_table::key_column) {
        if ((access.how == way::by_index && !has_one_rank) || (table.is_function() && by.desc != 0))
            return false;
    } else if (access.how != way::by_index || access.column != by.iColumn) {
        // An index is slower than a sort of all rows, but a limit may end it early.
        bool is_indexed = !table.is_function() && by.iColumn >= sql_table::first_field &&
                          std::ranges::count(table.indexed, table.field_at(by.iColumn)) > 0;
        if (!is_indexed || chosen.rows != all_rows || sqlite3_vtab_distinct(&asked) != 0)
            return false;
        access = {way::by_index, by.iColumn};
    }
    access.backwards = by.desc != 0;
    return true;
}

} // namespace

sql_table sql_table::find(const frozen_state& in, std::string name, std::string_view scope) {
    const keyspace& state = in.view().objects;
    sql_table out{.name = std::move(name), .prefix = {}};
    if (lower_case(out.name) == "weft") return out;
    out.prefix = out.name + ':';
    find_fields(out, state.root(), scope);
    for (const std::string& other : table_names(in, scope, limits::sql_tables_searched)) {
        if (other == out.name || lower_case(other) != lower_case(out.name)) continue;
        if (out.has_rows) {
            out.twin = other;
        } else { // SQL knows no capitals
            out.prefix = other + ':';
            find_fields(out, state.root(), scope);
        }
    }
    out.found_fields = out.fields.size();
    out.indexed = indexed_fields(state, out.prefix);
    return out;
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
    if (is_function()) {
        return "create table x(key text, type text, json text, prefix hidden, "
               "primary key(key, type)) without rowid";
    }
    std::string out = "create table x(key text primary key, json text";
    for (std::size_t at = 0; at < fields.size(); ++at)
        out += ", " + quoted_name(fields[at]) + (at < found_fields ? "" : " blob hidden");
    return out + ") without rowid";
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
        if (one.column != key_column && one.column != access.column && !is_argument) continue;
        access.conditions.push_back(one);
        asked.aConstraintUsage[number].argvIndex = static_cast<int>(access.conditions.size());
        asked.aConstraintUsage[number].omit = is_argument ? 1 : 0;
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
        if (one.column == access.column && one.column != key_column) continue;
        if (keys != "one key")
            keys = one.column == key_column && is_equality(one.relation) ? "one key"
                                                                         : "a range of keys";
    }
    if (access.how == table_access::way::by_key) return keys;
    if (access.how == table_access::way::by_index) return "the index of " + field_at(access.column);
    return keys + ", for no index has " + field_at(access.column);
}

} // namespace weft
