#pragma once
#include "replica/state/field_index.hpp"
#include "replica/state/shown_objects.hpp"

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

// The objects of a state as rows and cells. Nothing here knows SQLite.
namespace weft {

// The keys from `first` on, up to and without `end`.
struct key_range {
    std::string first;
    std::string end = "\xFF"; // no key has this byte

    void only_from(std::string_view key);
    void only_before(std::string_view key);
    void only_upto(std::string_view key) { only_before(std::string(key) + '\0'); }
    void only_prefix(std::string_view prefix);
    [[nodiscard]] bool holds(std::string_view key) const { return key >= first && key < end; }
};

// The ranks between two ends. By default it covers all ranks that an index knows.
struct rank_range {
    struct end {
        value rank;
        bool is_in = true;
    };
    end low;
    std::optional<end> high = {};

    void only_above(end bound);
    void only_below(end bound);
};

// A row is the map of a key, or else the key's first object.
struct table_row {
    const child_entry* entry = nullptr;           // null if there is no row
    std::shared_ptr<const keyspace> decoded = {}; // has the entry; null if the state has it itself
};

// Goes through the rows of a table. Each is valid until the next step.
class row_reader {
public:
    // In the order of the keys. With `each_object` each object of a key is a row; not backwards.
    void begin(const state_view& state, key_range keys, bool backwards, bool each_object = false);
    // In the order of an index that knows all its ranks, and that outlives the reading.
    void begin(const state_view& state, key_range keys, bool backwards, const ranked_keys& index,
               rank_range ranks);
    void next();
    [[nodiscard]] const child_entry* row() const { return row_.entry; } // null behind the last one
    [[nodiscard]] const table_row& whole_row() const { return row_; }
    // The same in each loop over this state, and another one for each row.
    [[nodiscard]] std::uint64_t row_id() const;

private:
    void next_key();
    void key_before(std::string key);
    [[nodiscard]] const ranked_key* next_ranked();

    const keyspace* objects_ = nullptr;
    const conflict_index* rules_ = nullptr;
    key_range keys_;
    bool backwards_ = false;
    bool each_object_ = false;
    table_row row_;
    std::optional<key_cursor> at_;

    const ranked_keys* index_ = nullptr;
    rank_range ranks_;
    bool has_one_rank_ = false; // then the index has the keys in order, too
    ranked_keys::const_iterator ranked_at_;
    const ranked_key* ranked_ = nullptr; // the newest one, when it goes backwards
};

// Reads the cells of rows. A result points into the row, or to `made`. A null pointer means JSON that is
// longer than limits::sql_value_bytes_max.
struct cell_reader {
    const state_view& state;

    [[nodiscard]] const value* json(const table_row& row, value& made) const;
    // `field` is a child of the row's map.
    [[nodiscard]] const value* content(const child_entry& row, const child_entry& field,
                                       value& made) const;
    // Orders the rows in that range by one field. Every rank in the result is known. `may_grow` is asked
    // before each entry; if it refuses, the result is not whole.
    using growth = std::function<bool(const value& rank)>;
    [[nodiscard]] ranked_keys order_by(const key_range& keys, std::string_view field,
                                       const growth& may_grow) const;
    // The same, starting from an index. Only the entries whose ranks the index does not know are read.
    [[nodiscard]] ranked_keys complete(const field_index& index, const growth& may_grow) const;

private:
    [[nodiscard]] value rank_of(const child_entry& row, std::string_view field) const;
};

// Null if the row is no map, or lacks the field.
[[nodiscard]] const child_entry* field_in(const child_entry& row, std::string_view field,
                                          const conflict_index& rules);

} // namespace weft
