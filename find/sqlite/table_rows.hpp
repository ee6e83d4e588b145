#pragma once
#include "replica/state/field_index.hpp"
#include "replica/state/index_cursor.hpp"
#include "replica/state/shown_objects.hpp"

#include <functional>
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

// Goes through the rows of a table. A row is the map of a key, or else the key's first object. Each is valid
// until the next step.
//
// A row is read only when it is asked for. After some rows that nobody asked for, as in count(*), the reader
// counts those that follow, and its steps only count down. If a row is asked for after all, it catches up.
class row_reader {
public:
    // In the order of the keys. With `each_object` each object of a key is a row; not backwards.
    void begin(const state_view& state, key_range keys, bool backwards, bool each_object = false);
    // In the order of an index that knows all its ranks, and that outlives the reading. With `may_count`,
    // the remaining entries may be counted at once: the caller will not stop early, and `keys` rejects none.
    void begin(const state_view& state, key_range keys, bool backwards, const index_entries& index,
               rank_range ranks, bool may_count);
    void next() {
        if (ahead_ == 0) return next_uncounted();
        --ahead_;
        ++behind_;
    }
    [[nodiscard]] bool has_row() const { return behind_ > 0 || is_unloaded_ || row_; }
    // Empty behind the last one.
    [[nodiscard]] const scanned_object& row() {
        unasked_ = 0;
        if (behind_ > 0 || is_unloaded_) load();
        return row_;
    }
    // These two read no object. They give null unless the row comes from an index, and has not been read.
    [[nodiscard]] const value* rank();
    [[nodiscard]] const child_key* key();
    // The same in each loop over this state, and another one for each row.
    [[nodiscard]] std::uint64_t row_id();

private:
    void reset(const state_view& state, key_range keys, bool backwards);
    void next_uncounted();
    void count_ahead();
    void catch_up();
    void load();
    void step();
    void next_key();
    void key_before(std::string key);
    [[nodiscard]] const ranked_key* next_ranked();

    const keyspace* objects_ = nullptr;
    const conflict_index* rules_ = nullptr;
    key_range keys_;
    bool backwards_ = false;
    bool each_object_ = false;
    scanned_object row_;
    std::optional<scan_cursor> at_;

    std::optional<index_cursor> index_;
    rank_range ranks_;
    bool has_one_rank_ = false; // then the index has the keys in order, too
    bool may_count_ = false;
    const ranked_key* ranked_ = nullptr; // the newest one
    bool is_unloaded_ = false;           // it has a row, which is not in `row_`

    std::size_t unasked_ = 0;      // rows since the last one that was asked for
    std::size_t counts_after_ = 0; // so many of those
    std::size_t ahead_ = 0;        // counted rows that are still to come
    std::size_t behind_ = 0;       // counted rows that have come
    std::string counted_from_;     // the key of the first one, unless an index has them
};

// One field of a row, which it borrows. No other field of a packed row is decoded.
class row_field {
public:
    row_field(const scanned_object& row, std::string_view name, const conflict_index& rules);
    row_field(const row_field&) = delete;
    row_field& operator=(const row_field&) = delete;
    ~row_field() = default;

    // False if the row is no map, or lacks the field.
    [[nodiscard]] bool exists() const { return static_cast<bool>(field_); }
    // Of a field that exists; as cell_reader::json.
    [[nodiscard]] const value* content(value& made) const;

private:
    std::string_view key_;
    const conflict_index& rules_;
    std::optional<object> decoded_;
    map_view fields_;
    field_view field_;
};

// Reads the cells of rows.
struct cell_reader {
    const state_view& state;

    // The result points into the row, or to `made`. A null pointer means JSON that is longer than
    // limits::sql_value_bytes_max.
    [[nodiscard]] const value* json(const scanned_object& row, value& made) const;
    // Orders the rows in that range by one field. Every rank in the result is known. `may_grow` is asked
    // before each entry; if it refuses, the result is not whole.
    using growth = std::function<bool(const value& rank)>;
    [[nodiscard]] index_entries order_by(const key_range& keys, std::string_view field,
                                         const growth& may_grow) const;
    // The same, starting from an index. Only the entries whose ranks the index does not know are read.
    [[nodiscard]] index_entries complete(const field_index& index, const growth& may_grow) const;

private:
    [[nodiscard]] bool add(index_entries& to, const scanned_object& row, std::string_view field,
                           const growth& may_grow) const;
};

} // namespace weft
