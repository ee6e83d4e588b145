#pragma once
#include "replica/state/expiry_index.hpp"
#include "replica/state/paging/block_source.hpp"
#include "replica/state/paging/packed_key.hpp"

#include <functional>
#include <memory>
#include <span>
#include <string>

namespace weft {

// Packed keys in order, compressed. Its content never changes.
struct key_block {
    block_place stored; // compressed if it is shorter than `raw_bytes`
    std::uint32_t raw_bytes = 0;
    bool has_one_key = false;
    std::int64_t due_ms = never_ms; // the next moment of its keys
    std::uint8_t marks = 0;
    bool has_only_records = false;
    std::uint32_t keys = 0;
    std::uint64_t serial = 0; // unique in the process, so that caches can name the block
};

// The parts of a packed key that is only a name, as the entries of an index are.
[[nodiscard]] bytes parts_of_name(std::string_view name);

// Reads the keys of a block. They stay valid while it lives. A thread keeps the last small block that it has
// decompressed, because one write asks for its key several times.
class block_reader {
public:
    // Without `tables`, the content of flat records can only be copied.
    explicit block_reader(const key_block& of, const flat_tables* tables = nullptr);

    [[nodiscard]] std::optional<packed_key> next();
    // Passes over lesser keys.
    [[nodiscard]] std::optional<packed_key> find(std::string_view key);

private:
    std::shared_ptr<const block_source> source_;
    const flat_tables* tables_;
    std::shared_ptr<bytes> raw_;
    byte_reader in_;
};

// Blocks that do not overlap, so a lookup reads at most one. Copies are O(1) and independent.
class block_table {
public:
    using visitor = std::function<bool(const packed_key&)>;

    using block_map = ordered_map<child_key, key_block, child_less>; // by last key
    struct file_usage {
        std::shared_ptr<const block_source> file;
        std::uint64_t live_bytes = 0;
    };

    // Without a sink, the blocks stay in memory.
    block_table(std::size_t block_bytes, std::shared_ptr<block_sink> sink)
        : block_bytes_(block_bytes), sink_(std::move(sink)) {}

    // The block that may have that key, or null.
    [[nodiscard]] const key_block* block_of(std::string_view key) const;
    // Visits the keys from `first` on, until `visit` returns false.
    void for_each(std::string_view first, const visitor& visit) const;
    // The same, but it also ends before a key whose name `ends`. A large key is not read for that question.
    void for_each(std::string_view first, const std::function<bool(std::string_view)>& ends,
                  const visitor& visit, const flat_tables* tables = nullptr) const;
    // How many keys lie from `first` up to, and without, `end`. Reads the blocks at both ends.
    [[nodiscard]] std::size_t count_between(std::string_view first, std::string_view end) const;
    // Visits the keys that have one of these marks, and reads only their blocks.
    void for_each_marked(std::uint8_t marks,
                         const std::function<void(std::string_view)>& visit) const;
    // Some key, by 64 random bits. There must be one.
    [[nodiscard]] std::string any_key(std::uint64_t chance) const;
    // Replaces, adds or removes these keys, which are in order. Moments up to `now_ms` are not due again.
    void update(std::span<const packed_key> changes, std::int64_t now_ms);
    // Removes the first block, and gives its keys. There must be one. After a failed read it is still there.
    [[nodiscard]] block_reader take_first(const flat_tables* tables = nullptr);
    // The keys whose moments have come since the last call, and perhaps some of earlier calls.
    [[nodiscard]] std::vector<std::string> take_due(std::int64_t now_ms);
    // No further key is due before this.
    [[nodiscard]] std::int64_t next_ms() const {
        return due_.empty() ? never_ms : due_.begin()->key.moment_ms;
    }

    // Moves at most so many blocks out of memory, and out of files that are mostly dead. Gives their number.
    // For each of them it looks at `searched_per_block`.
    std::size_t compact(std::size_t blocks_max);
    static constexpr std::size_t searched_per_block = 64;
    // Adds a block that overlaps no other one, and gives it a serial.
    void add(std::string_view last_key, key_block one);

    [[nodiscard]] const block_map& blocks() const { return blocks_; }
    [[nodiscard]] const std::vector<file_usage>& files() const { return files_; }
    [[nodiscard]] std::size_t block_bytes() const { return block_bytes_; }
    [[nodiscard]] block_sink* sink() const { return sink_.get(); }
    void set_sink(std::shared_ptr<block_sink> sink) { sink_ = std::move(sink); }
    [[nodiscard]] bool is_on_disk() const { return unsaved_bytes_ == 0; }
    [[nodiscard]] std::uint64_t memory_bytes() const { return listing_bytes_ + unsaved_bytes_; }
    bool release(std::size_t& left); // see ordered_map
    void check_invariants() const;

private:
    [[nodiscard]] std::size_t update_block(std::span<const packed_key> changes,
                                           std::int64_t now_ms);
    void add_blocks(std::span<const packed_key> keys, std::int64_t now_ms);
    void add_block(std::span<const packed_key> keys, std::int64_t now_ms);
    void list(std::string_view last_key, key_block one);
    key_block unlist(const child_key& last_key);
    void count(const block_place& block, bool is_added);

    std::size_t block_bytes_;
    std::shared_ptr<block_sink> sink_;
    block_map blocks_;
    ordered_map<expiry_index::due_key, no_payload> due_; // those with a moment
    std::vector<file_usage> files_;                      // those with a listed block
    std::string compacted_upto_;
    std::uint64_t listing_bytes_ = 0;
    std::uint64_t unsaved_bytes_ = 0; // of the blocks in memory
};

} // namespace weft
