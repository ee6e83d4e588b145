#pragma once
#include "replica/state/expiry_index.hpp"

#include <functional>
#include <memory>
#include <span>
#include <string>

namespace weft {

// All objects and moments of one key. It borrows its bytes.
struct packed_key {
    std::string_view key;
    byte_view parts = {}; // as a state image has them; empty if the key is gone
    std::int64_t moment_ms = never_ms;
    std::uint64_t state_bytes = 0; // when it was hot
};

// Packed keys in order, compressed. It never changes.
struct key_block {
    std::uint64_t serial = 0; // unique in the process, so that caches can name the block
    std::string first_key;
    std::size_t raw_bytes = 0;
    bytes stored; // compressed if it is shorter than that
};

// Reads the keys of a block. They stay valid while it lives. A thread keeps the last small block that it has
// decompressed, because one write asks for its key several times.
class block_reader {
public:
    explicit block_reader(const key_block& of);

    [[nodiscard]] std::optional<packed_key> next();
    // Passes over lesser keys.
    [[nodiscard]] std::optional<packed_key> find(std::string_view key);

private:
    std::shared_ptr<bytes> raw_;
    byte_reader in_;
};

// Blocks that do not overlap, so a lookup reads at most one. Copies are O(1) and independent.
class block_table {
public:
    using visitor = std::function<bool(const packed_key&)>;

    explicit block_table(std::size_t block_bytes) : block_bytes_(block_bytes) {}

    // The block that may have that key, or null.
    [[nodiscard]] const key_block* block_of(std::string_view key) const;
    // Visits the keys from `first` on, until `visit` returns false.
    void for_each(std::string_view first, const visitor& visit) const;
    // Replaces, adds or removes these keys, which are in order. Moments up to `now_ms` are not due again.
    void update(std::span<const packed_key> changes, std::int64_t now_ms);
    // The keys whose moments have come since the last call, and perhaps some of earlier calls.
    [[nodiscard]] std::vector<std::string> take_due(std::int64_t now_ms);
    // No further key is due before this.
    [[nodiscard]] std::int64_t next_ms() const {
        return due_.empty() ? never_ms : due_.begin()->key.moment_ms;
    }

    [[nodiscard]] std::uint64_t memory_bytes() const { return memory_bytes_; }
    bool release(std::size_t& left); // see ordered_map
    void check_invariants() const;

private:
    struct listed_block {
        std::shared_ptr<const key_block> block;
        std::int64_t due_ms = never_ms;
    };

    [[nodiscard]] std::size_t update_block(std::span<const packed_key> changes,
                                           std::int64_t now_ms);
    void add_blocks(std::span<const packed_key> keys, std::int64_t now_ms);
    void add_block(std::span<const packed_key> keys, std::int64_t now_ms);
    void list(std::string_view last_key, listed_block one);
    listed_block unlist(const child_key& last_key);

    std::size_t block_bytes_;
    ordered_map<child_key, listed_block, child_less> blocks_; // by last key
    ordered_map<expiry_index::due_key, no_payload> due_;      // those with a moment
    std::uint64_t memory_bytes_ = 0;
};

} // namespace weft
