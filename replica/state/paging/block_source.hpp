#pragma once
#include "base/bytes.hpp"
#include "base/unreadable_block.hpp"

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

// Where the blocks of a table lie. This is the only I/O of a core; replica/storage/block_store implements it.
// All functions: from any thread.
namespace weft {

class block_source;

struct block_place {
    std::shared_ptr<const block_source> source;
    std::uint64_t offset = 0;
    std::uint32_t size = 0;
    std::uint32_t crc = 0;
};

// A file of blocks, or the memory of one block.
class block_source {
public:
    virtual ~block_source() = default;
    // The bytes that were put there. Throws unreadable_block.
    [[nodiscard]] virtual bytes read(const block_place& at) const = 0;
    // Also for a block that has the right checksum, and still cannot be decoded.
    [[noreturn]] void reject(const std::string& problem = "a block is malformed") const {
        throw unreadable_block(note_fault(problem));
    }
    // Stops whoever depends on these blocks, and gives the error for that.
    [[nodiscard]] virtual error note_fault(const std::string& problem) const = 0;
    // Names the file; 0 for memory.
    [[nodiscard]] virtual std::uint64_t number() const { return 0; }
    // Whether a table that needs only so many of its bytes should move them. If so, it gets no more blocks.
    [[nodiscard]] virtual bool retire_if_sparse(std::uint64_t /*live_bytes*/) const {
        return false;
    }
};

// How far keyspace::purge_blocks has come.
struct block_purge {
    enum stage_name : std::uint8_t { drops_stale_keys, packs_indexes, moves_blocks };
    stage_name stage = drops_stale_keys;
    std::string hand = {};      // the next key
    bool has_retired = false;   // the caller retires the files before their blocks move
    std::size_t idle_calls = 0; // in a row, that have moved nothing
};

class block_sink {
public:
    virtual ~block_sink() = default;
    // Nothing if the block has to stay in memory.
    [[nodiscard]] virtual std::optional<block_place> put(byte_view block) = 0;
    // The same for a block of a sparse file. That frees space, so it also works on a nearly full disk.
    [[nodiscard]] virtual std::optional<block_place> put_moved(byte_view block) = 0;
    [[nodiscard]] virtual bool takes_blocks() const = 0;
    // Whether the disk needs the space of all files, so that their blocks are to move to memory.
    [[nodiscard]] virtual bool is_spilling() const { return false; }
    // Throws unreadable_block if a read has failed. A change may be half applied then, so none may follow.
    virtual void throw_if_failed() const = 0;
    // A sink with files of its own, for another table. Tables that append to one file would each take the
    // other's blocks for dead ones. It goes on in the file with that number; 0 begins a new one.
    [[nodiscard]] virtual std::shared_ptr<block_sink> branch(std::uint64_t file_number) = 0;
};

} // namespace weft
