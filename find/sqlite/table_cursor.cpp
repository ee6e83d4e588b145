// The functions through which SQLite reads a table.
#include "base/plain_text.hpp"
#include "base/unreadable_block.hpp"
#include "find/sqlite/table.hpp"

#include <algorithm>
#include <cmath>
#include <new>
#include <sqlite3.h>

namespace weft {
namespace {

// A loop that repeats more often than this gets an index that is built for the query.
constexpr int loops_without_index = 4;

struct table_source {
    sql_table& table;
    query_context* const* context;
};
struct virtual_table : sqlite3_vtab {
    table_source source;
};
struct table_cursor : sqlite3_vtab_cursor {
    const sql_table& table;
    query_context& context;
    query_context::table_findings& found;
    row_reader rows = {};
    std::string argument = {}; // of the function
    // The state of the current loop.
    std::span<const table_part> parts = {}; // the first is being read
    const table_access* access = nullptr;
    key_range keys = {};
    rank_range ranks = {};
    bool has_reals = false; // among the values of the index, which keeps 5.0 as 5
};

// No exception may pass through SQLite.
template <class Work>
int guarded(Work work) noexcept {
    try {
        return work();
    } catch (const std::bad_alloc&) {
        return SQLITE_NOMEM;
    } catch (...) {
        return SQLITE_INTERNAL;
    }
}

template <class Work>
int guarded(table_cursor& cursor, Work work) noexcept {
    return guarded([&] {
        try {
            return work();
        } catch (const unreadable_block& why) {
            cursor.context.unreadable = why.error();
            return SQLITE_IOERR;
        }
    });
}

std::string_view text_of(sqlite3_value* input) {
    const auto* text = reinterpret_cast<const char*>(sqlite3_value_text(input));
    return {text == nullptr ? "" : text, static_cast<std::size_t>(sqlite3_value_bytes(input))};
}

value rank_of(sqlite3_value* input) {
    switch (sqlite3_value_type(input)) {
        case SQLITE_INTEGER: return sqlite3_value_int64(input);
        case SQLITE_FLOAT: return sqlite3_value_double(input);
        case SQLITE_TEXT: return text_of(input);
        case SQLITE_BLOB: {
            const auto* first = static_cast<const std::byte*>(sqlite3_value_blob(input));
            return value::of_bytes({first, static_cast<std::size_t>(sqlite3_value_bytes(input))});
        }
        default: return {};
    }
}

// Narrows to the keys that begin with the pattern's text before its first wildcard. LIKE ignores capitals, so
// its text ends before the first letter beyond ASCII.
void narrow_by_pattern(key_range& keys, std::string_view pattern, bool is_like,
                       const std::string& prefix) {
    std::string_view begin = pattern.substr(0, pattern.find_first_of(is_like ? "%_" : "*?["));
    begin = begin.substr(0, begin.find('\0'));
    if (!is_like) return keys.only_prefix(begin);
    auto is_beyond_ascii = [](char c) { return static_cast<unsigned char>(c) >= 0x80; };
    std::string highest = lower_case({begin.begin(), std::ranges::find_if(begin, is_beyond_ascii)});
    std::string lowest = highest;
    for (char& c : lowest) c = c >= 'a' && c <= 'z' ? static_cast<char>(c - 'a' + 'A') : c;
    bool has_prefix = highest.starts_with(lower_case(prefix));
    // These are also like some letters beyond ASCII.
    highest.resize(
        std::min(highest.size(), highest.find_first_of("iks", has_prefix ? prefix.size() : 0)));
    if (has_prefix) {
        lowest.replace(0, prefix.size(), prefix);
        highest.replace(0, prefix.size(), prefix);
    }
    keys.only_from(lowest);
    keys.only_before(highest + '\xFF');
}

// SQLite checks each row again, so a range may hold too much.
void narrow(key_range& keys, int relation, sqlite3_value* input, const std::string& prefix) {
    int type = sqlite3_value_type(input);
    if (type == SQLITE_NULL || relation == SQLITE_INDEX_CONSTRAINT_ISNULL)
        return keys.only_before("");
    if (relation == SQLITE_INDEX_CONSTRAINT_EQ || relation == SQLITE_INDEX_CONSTRAINT_IS) {
        if (type != SQLITE_TEXT)
            return keys.only_before(prefix.empty() ? "\xFF" : ""); // ':' is in no number
        keys.only_from(text_of(input));
        return keys.only_upto(text_of(input));
    }
    if (type != SQLITE_TEXT) return;
    switch (relation) {
        case SQLITE_INDEX_CONSTRAINT_GT:
        case SQLITE_INDEX_CONSTRAINT_GE: return keys.only_from(text_of(input));
        case SQLITE_INDEX_CONSTRAINT_LT:
        case SQLITE_INDEX_CONSTRAINT_LE: return keys.only_upto(text_of(input));
        default:
            return narrow_by_pattern(keys, text_of(input), relation == SQLITE_INDEX_CONSTRAINT_LIKE,
                                     prefix);
    }
}

void narrow(rank_range& ranks, int relation, sqlite3_value* input) {
    value rank = relation == SQLITE_INDEX_CONSTRAINT_ISNULL ? value() : rank_of(input);
    bool takes_null =
        relation == SQLITE_INDEX_CONSTRAINT_IS || relation == SQLITE_INDEX_CONSTRAINT_ISNULL;
    if (!takes_null) ranks.only_above({value(), false});
    if (!takes_null && rank.kind() == value_kind::null) return ranks.only_below({value(), false});
    if (relation != SQLITE_INDEX_CONSTRAINT_LT && relation != SQLITE_INDEX_CONSTRAINT_LE)
        ranks.only_above({rank, relation != SQLITE_INDEX_CONSTRAINT_GT});
    if (relation != SQLITE_INDEX_CONSTRAINT_GT && relation != SQLITE_INDEX_CONSTRAINT_GE)
        ranks.only_below({rank, relation != SQLITE_INDEX_CONSTRAINT_LT});
}

key_range all_keys(const table_cursor& at) {
    key_range out;
    out.only_prefix(at.table.prefix);
    out.only_prefix(at.context.scope);
    return out;
}

column_findings& findings_of(table_cursor& at, int column) {
    return at.found.fields[static_cast<std::size_t>(column - sql_table::first_field)];
}

// An index hides the rows of the other kind. Numbers come first in it, and then the texts that begin like
// one.
void note_kinds(column_findings& into, const index_entries& index) {
    constexpr int visited_max = 8;
    index_cursor at(index);
    for (const value& from : {value(-HUGE_VAL), value("-"), value("0")}) {
        const ranked_key* one = at.first_from({from});
        for (int left = visited_max; left > 0 && one != nullptr; --left, one = at.next())
            into.note(one->rank);
    }
}

// The index for the access in the area that is being read; null if it goes by key.
const index_entries* order_for(table_cursor& at) {
    const table_access& access = *at.access;
    if (access.how == table_access::method::by_key) return nullptr;
    const table_part& part = at.parts.front();
    query_context::field_order& order = at.context.orders[{&at.table, &part, access.column}];
    at.has_reals = order.has_reals;
    if (order.keys) return &*order.keys;
    const std::string& field = at.table.field_at(access.column);
    const cell_reader cells{part.state};
    auto may_grow = [&bounds = at.context.bounds, &order](const value& rank) {
        order.has_reals = order.has_reals || rank.kind() == value_kind::real;
        return bounds.take(std::int64_t(field_index::entry_bytes + rank.allocated_bytes())) &&
               bounds.may_go_on();
    };
    if (access.how == table_access::method::by_index) {
        const field_index& index = *index_for(part.state.objects.indexes(), at.table.prefix, field);
        order.has_reals = (index.kinds() & bit_of(value_kind::real)) != 0;
        order.keys = cells.complete(index, may_grow);
        column_findings& found = findings_of(at, access.column);
        note_kinds(found, *order.keys);
        found.has_time = found.has_time || (index.kinds() & bit_of(value_kind::timestamp)) != 0;
    } else if (++order.loops > loops_without_index) {
        order.keys = cells.order_by(all_keys(at), field, may_grow);
    }
    at.has_reals = order.has_reals;
    return order.keys ? &*order.keys : nullptr;
}

bool may_count_entries(const table_cursor& at) {
    if (!at.context.reads_all_rows || at.ranks.has_one_rank()) return at.context.reads_all_rows;
    if (at.access->how != table_access::method::by_index) return false;
    const std::string& indexed = index_for(at.parts.front().state.objects.indexes(),
                                           at.table.prefix, at.table.field_at(at.access->column))
                                     ->prefix();
    return at.keys.first <= indexed && at.keys.end >= indexed + '\xFF';
}

// Goes to the first row of the first area that has one.
int begin_part(table_cursor& at) {
    for (; !at.parts.empty(); at.parts = at.parts.subspan(1)) {
        const state_view& state = at.parts.front().state;
        if (const index_entries* order = order_for(at)) {
            at.rows.begin(state, at.keys, at.access->backwards, *order, at.ranks,
                          may_count_entries(at));
        } else {
            at.rows.begin(state, at.keys, at.access->backwards, at.table.is_function());
        }
        if (at.rows.has_row()) break;
    }
    return at.context.bounds.may_go_on() ? SQLITE_OK : SQLITE_INTERRUPT;
}

int begin_loop(table_cursor& at, const table_access& access, sqlite3_value** input) {
    at.access = &access;
    at.parts = at.context.parts_of(at.table);
    at.keys = all_keys(at);
    at.ranks = {};
    for (const auto& [column, relation] : access.conditions) {
        sqlite3_value* one = *input++;
        if (column == sql_table::key_column) {
            narrow(at.keys, relation, one, at.table.prefix);
        } else if (column == at.table.area_column) {
            at.parts = std::ranges::equal_range(at.parts, text_of(one), {}, &table_part::area);
        } else if (!at.table.is_function()) {
            narrow(at.ranks, relation, one);
        } else {
            at.argument = text_of(one);
            at.keys.only_prefix(sqlite3_value_type(one) == SQLITE_NULL ? "\xFF" : at.argument);
        }
    }
    return begin_part(at);
}

int next_row(table_cursor& at) {
    at.rows.next();
    if (at.rows.has_row()) return SQLITE_OK;
    at.parts = at.parts.subspan(1);
    return begin_part(at);
}

void give_text(sqlite3_context* to, std::string_view text, bool stays) {
    sqlite3_result_text64(to, text.data(), text.size(), stays ? SQLITE_STATIC : SQLITE_TRANSIENT,
                          SQLITE_UTF8);
}

// `stays`: the content lies in the state, which outlives the query.
void give(sqlite3_context* to, const value& content, bool stays) {
    switch (content.kind()) {
        case value_kind::null: return;
        case value_kind::text: return give_text(to, content.as_text().value_or(""), stays);
        case value_kind::integer: return sqlite3_result_int64(to, content.as_int().value_or(0));
        case value_kind::real: return sqlite3_result_double(to, content.as_double().value_or(0));
        case value_kind::binary: {
            byte_view data = content.as_binary().value_or(byte_view());
            return sqlite3_result_blob64(to, data.data(), data.size(), SQLITE_TRANSIENT);
        }
        default: return give(to, comparable(content), false);
    }
}

// Calls `visit` with the names of the first fields of a row.
template <class Visit>
void each_field(const object& row, Visit visit) {
    const auto* map = std::get_if<map_store>(&row.data());
    if (map == nullptr) return;
    std::size_t left = 2 * limits::sql_columns_max;
    for (auto at = map->children().begin(); at != map->children().end() && left-- > 0; ++at) {
        if (at->value.live()) visit(at->key.name());
    }
}

void note_other_spelling(column_findings& into, const scanned_object& row, std::string_view field) {
    auto is_alike = [field](std::string_view name) {
        return std::ranges::equal(
            name, field, [](char a, char b) { return small_letter(a) == small_letter(b); });
    };
    std::optional<object> made;
    each_field(row.with(is_alike, made), [&](std::string_view name) {
        if (is_alike(name)) into.other_spelling = name;
    });
}

void note_left_out(table_cursor& at, const object& row) {
    constexpr std::size_t named_max = 10;
    std::span shown = std::span(at.table.fields).first(at.table.found_fields);
    auto next = shown.begin(); // rows mostly have their fields in the order of the columns
    each_field(row, [&](std::string_view name) {
        if (at.found.left_out.size() > named_max) return;
        next = std::find(next, shown.end(), name);
        if (next == shown.end()) next = std::ranges::find(shown, name);
        if (next == shown.end() && std::ranges::count(at.table.shadowed, name) == 0)
            at.found.left_out.emplace(name);
    });
}

// The result may point into `field`.
const value* field_content(table_cursor& at, int column, std::optional<row_field>& field,
                           value& made) {
    column_findings& found = findings_of(at, column);
    found.is_read = true;
    const std::string& name = at.table.field_at(column);
    const row_field& there = field.emplace(at.rows.row(), name, at.parts.front().state.conflicts);
    if (!there.exists()) {
        if (found.other_spelling.empty()) note_other_spelling(found, at.rows.row(), name);
        return &made;
    }
    const value* content = there.content(made);
    if (content != nullptr) found.note(*content);
    return content;
}

// Gives the key or the indexed field without reading the row. False if the index does not tell it.
bool give_from_index(table_cursor& at, sqlite3_context* to, int column) {
    if (column == sql_table::key_column) {
        const child_key* key = at.rows.key();
        if (key != nullptr) give_text(to, key->name(), false);
        return key != nullptr;
    }
    const value* rank = at.rows.rank();
    if (rank == nullptr || column != at.access->column || rank->kind() == value_kind::real ||
        (at.has_reals && rank->kind() == value_kind::integer))
        return false;
    column_findings& found = findings_of(at, column);
    found.is_read = true;
    found.note(*rank);
    give(to, *rank, false);
    return true;
}

int give_cell(table_cursor& at, sqlite3_context* to, int column) {
    if (at.access->how == table_access::method::by_index && give_from_index(at, to, column))
        return SQLITE_OK;
    const scanned_object& row = at.rows.row();
    const bool stays = !row.is_packed();
    std::optional<row_field> field;
    value made;
    const value* content = &made;
    if (column == sql_table::key_column || column == at.table.area_column) {
        give_text(to, column == sql_table::key_column ? row.key() : at.parts.front().area, stays);
        return SQLITE_OK;
    }
    if (!at.table.is_function() && column >= sql_table::first_field) {
        content = field_content(at, column, field, made);
    } else if (at.table.is_function() && column == sql_table::type_column) {
        made = to_string(shown_type(row.type(), row.entry().value));
    } else if (column == sql_table::prefix_column) {
        made = at.argument;
    } else {
        if (at.context.shows_all_columns && at.table.has_more_rows)
            note_left_out(at, row.entry().value);
        content = cell_reader{at.parts.front().state}.json(row, made);
        if (!at.context.bounds.may_go_on()) return SQLITE_INTERRUPT;
    }
    if (content != nullptr) {
        give(to, *content, stays && content != &made);
        return SQLITE_OK;
    }
    std::string why = "'" + std::string(row.key()) + "' has more than " +
                      std::to_string(limits::sql_value_bytes_max) +
                      " bytes as JSON; ask for single fields of it";
    sqlite3_result_error(to, why.c_str(), -1);
    return SQLITE_ERROR;
}

table_cursor& cursor_of(sqlite3_vtab_cursor* of) { return *static_cast<table_cursor*>(of); }
table_source& source_of(sqlite3_vtab* of) { return static_cast<virtual_table*>(of)->source; }

sqlite3_module table_module() {
    sqlite3_module out{};
    out.xConnect = [](sqlite3* database, void* own, int, const char* const*, sqlite3_vtab** made,
                      char**) {
        return guarded([&] {
            const auto& source = *static_cast<table_source*>(own);
            int status = sqlite3_declare_vtab(database, source.table.declaration().c_str());
            if (status == SQLITE_OK) *made = new virtual_table{{}, source};
            return status;
        });
    };
    out.xDisconnect = [](sqlite3_vtab* table) {
        delete static_cast<virtual_table*>(table);
        return SQLITE_OK;
    };
    out.xBestIndex = [](sqlite3_vtab* table, sqlite3_index_info* asked) {
        return guarded([&] { return source_of(table).table.plan(*asked); });
    };
    out.xOpen = [](sqlite3_vtab* table, sqlite3_vtab_cursor** made) {
        return guarded([&] {
            const table_source& of = source_of(table);
            query_context::table_findings& found = (*of.context)->found[&of.table];
            found.fields.resize(of.table.fields.size());
            *made = new table_cursor{{}, of.table, **of.context, found};
            return SQLITE_OK;
        });
    };
    out.xClose = [](sqlite3_vtab_cursor* at) {
        delete &cursor_of(at);
        return SQLITE_OK;
    };
    out.xFilter = [](sqlite3_vtab_cursor* at, int number, const char*, int, sqlite3_value** input) {
        table_cursor& cursor = cursor_of(at);
        const table_access& access = cursor.table.accesses[static_cast<std::size_t>(number)];
        return guarded(cursor, [&] { return begin_loop(cursor, access, input); });
    };
    out.xNext = [](sqlite3_vtab_cursor* at) {
        return guarded(cursor_of(at), [&] { return next_row(cursor_of(at)); });
    };
    out.xEof = [](sqlite3_vtab_cursor* at) { return cursor_of(at).parts.empty() ? 1 : 0; };
    out.xColumn = [](sqlite3_vtab_cursor* at, sqlite3_context* to, int column) {
        return guarded(cursor_of(at), [&] { return give_cell(cursor_of(at), to, column); });
    };
    // The tables have no row ids. But SQLite asks for one to tell rows apart in a right join.
    out.xRowid = [](sqlite3_vtab_cursor* at, sqlite3_int64* id) {
        return guarded([&] {
            *id = static_cast<sqlite3_int64>(cursor_of(at).rows.row_id());
            return SQLITE_OK;
        });
    };
    return out;
}

} // namespace

bool add_table(sqlite3* database, sql_table& table, query_context* const* context) {
    static const sqlite3_module functions = table_module();
    return sqlite3_create_module_v2(
               database, table.name.c_str(), &functions, new table_source{table, context},
               [](void* own) { delete static_cast<table_source*>(own); }) == SQLITE_OK;
}

} // namespace weft
