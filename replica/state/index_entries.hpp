#pragma once
#include "replica/state/field_value.hpp"

#include <memory>
#include <optional>
#include <set>
#include <string>

namespace weft {

class block_table; // replica/state/paging/block_table.hpp

// A key with the value by which it is ordered. The type of the key means nothing here.
struct ranked_key {
    value rank;
    child_key key;
    static constexpr bool trivially_relocatable = true;
};
// A place among ranked keys.
struct rank_probe {
    const value& rank;
    std::string_view key = {};
    bool behind_all_keys = false;
};
// The order of an index: by rank, as SQL compares, then by key.
struct rank_less {
    // `probe` gives either kind of key in the form that is compared.
    static rank_probe probe(const ranked_key& of) { return {of.rank, of.key.name()}; }
    // NOLINTNEXTLINE(bugprone-return-const-ref-from-parameter): it is used only during a comparison
    static const rank_probe& probe(const rank_probe& of) { return of; }
    // See ordered_map.
    static std::uint64_t head(const auto& of) { return head_as_sql(of.rank); }
    bool operator()(const auto& one, const auto& other) const {
        const rank_probe& a = probe(one);
        const rank_probe& b = probe(other);
        if (auto order = compare_as_sql(a.rank, b.rank); std::is_neq(order))
            return std::is_lt(order);
        if (a.behind_all_keys || b.behind_all_keys) return !a.behind_all_keys;
        return a.key < b.key;
    }
};
// The ranks between two ends. By default it covers all ranks that an index knows.
struct rank_range {
    // One end, and whether its rank belongs to the range.
    struct end {
        value rank;
        bool is_in = true;
    };
    end low;
    std::optional<end> high = {};

    // Raises the lower end, unless that is higher already.
    void only_above(end bound);
    // The same for the upper end.
    void only_below(end bound);
    // Keeps only the ranks that the other range has, too.
    void narrow_to(const rank_range& other);
    // Whether that rank lies between the ends.
    [[nodiscard]] bool holds(const value& rank) const;
    // Whether the ends leave no rank.
    [[nodiscard]] bool is_empty() const;
    // Whether both ends have the same rank. An index then has the keys in order, too.
    [[nodiscard]] bool has_one_rank() const;
};
// Ranked keys in order, all in memory.
using ranked_keys = ordered_map<ranked_key, no_payload, rank_less>;

// A set of ranked keys, of which most may lie packed in blocks. index_cursor reads it.
//
// Neighbours in an index are far apart in the keyspace, so packing a key could rewrite a block of each index.
// Changes therefore wait in memory, whether their keys are hot or not. A hand sweeps over them in the index's
// order, and rewrites each block once for many of them.
//
//   cost    a change: O(log n), and no block is read. A copy: O(1)
class index_entries {
public:
    static constexpr std::size_t entry_bytes = 40; // in memory, with the free room in its leaf

    // Once some entries are packed, `insert` needs an entry that is not there, and `erase` one that is.
    void insert(const ranked_key& entry);
    // See `insert`.
    void erase(const rank_probe& entry);

    [[nodiscard]] std::size_t size() const { return size_; }
    // Whether some rank is not null.
    [[nodiscard]] bool has_ranks() const { return size_ > null_ranks_; }
    // How many entries lie from `first` up to, and without, `end`; null stands for no end. It reads two
    // blocks, and steps over the entries in memory.
    [[nodiscard]] std::size_t count_between(const rank_probe& first, const rank_probe* end) const;
    // Null while no entry is packed.
    [[nodiscard]] const block_table* table() const { return table_.get(); }
    // The entries that are not packed.
    [[nodiscard]] const ranked_keys& unpacked() const { return added_; }
    // The memory that `pack` can free.
    [[nodiscard]] std::uint64_t unpacked_bytes() const { return unpacked_bytes_; }
    // As in index_status.
    [[nodiscard]] std::uint64_t memory_bytes() const;

    // Whether so much of some block was removed that readers are slow until the next `pack`.
    [[nodiscard]] bool has_hollow_blocks() const { return !hollow_.empty(); }
    // Packs changes until `wanted_bytes` are freed, or about `work_bytes` were written. Gives the latter. The
    // blocks are like those of `keys`, and lie in files of their own.
    std::uint64_t pack(const block_table& keys, std::uint64_t wanted_bytes,
                       std::uint64_t work_bytes);
    // Moves the entries of one block back to memory, and drops the table with the last. Gives the work.
    std::uint64_t unpack_block();
    // As in block_table.
    std::size_t compact(const block_table& keys, std::size_t blocks_max);

    bool release(std::size_t& left); // see ordered_map
    // For tests; reads all blocks.
    void check_invariants() const;

private:
    friend class index_cursor;
    friend class checkpoint_codec;

    // An entry as bytes that have its order, and back. Nothing for other bytes.
    [[nodiscard]] static std::string name_of(const rank_probe& entry);
    [[nodiscard]] static std::optional<ranked_key> entry_named(std::string_view name);
    [[nodiscard]] static ranked_key
    place_named(std::string_view name); // or else before all entries

    void note_if_hollow(const rank_probe& removed);
    bool add(ranked_keys& to, const ranked_key& entry);
    bool drop(ranked_keys& from, const rank_probe& entry);
    [[nodiscard]] std::shared_ptr<block_table> writable_table(const block_table& keys) const;
    std::uint64_t pack_next(block_table& into, std::string& hand);

    ranked_keys added_;                        // the table lacks these
    ranked_keys removed_;                      // the table has these
    std::shared_ptr<const block_table> table_; // of names
    std::string hand_;                         // a name
    std::set<std::string> hollow_;             // the names at which such blocks begin
    std::size_t size_ = 0;
    std::size_t null_ranks_ = 0;
    std::uint64_t unpacked_bytes_ = 0;
};

} // namespace weft
