#pragma once
#include "recovery/archive/repository_format.hpp"
#include "recovery/disk/snapshot.hpp"

#include <memory>
#include <optional>
#include <utility>
#include <vector>

// How a backup cuts a state into the objects that it stores.
namespace weft {

inline constexpr std::size_t part_raw_bytes = 8U << 20U; // of a state, in one object

struct packed_part {    // of a state, on its way
    std::size_t at = 0; // its place among them
    std::unique_ptr<chunk_packer> packer = std::make_unique<chunk_packer>();
    state_part what;
    std::optional<error> failed;
};

// Gathers the chunks of a state into parts, and counts the parts that are not stored yet.
class part_queue {
public:
    void add(snapshot_source::stored_chunk chunk) {
        chunk_bytes_ += static_cast<std::size_t>(chunk.raw_bytes);
        chunks_.push_back(std::move(chunk));
    }
    [[nodiscard]] bool has_chunks() const { return !chunks_.empty(); }
    [[nodiscard]] bool is_full() const { return chunk_bytes_ >= part_raw_bytes; }
    [[nodiscard]] std::vector<snapshot_source::stored_chunk> take_chunks() {
        chunk_bytes_ = 0;
        return std::exchange(chunks_, {});
    }

    // The next part, with a packer that was used before if one is free.
    [[nodiscard]] std::shared_ptr<packed_part> begin_part() {
        ++in_flight_;
        auto part = std::make_shared<packed_part>();
        part->at = begun_++;
        if (!free_packers_.empty()) {
            part->packer = std::move(free_packers_.back());
            free_packers_.pop_back();
        }
        return part;
    }
    void on_stored(packed_part& part) {
        --in_flight_;
        free_packers_.push_back(std::move(part.packer));
    }
    [[nodiscard]] std::size_t in_flight() const { return in_flight_; }
    // The next part is the first of another state.
    void restart() { begun_ = 0; }

private:
    std::vector<snapshot_source::stored_chunk> chunks_;
    std::size_t chunk_bytes_ = 0; // of `chunks_`, uncompressed
    std::vector<std::unique_ptr<chunk_packer>> free_packers_;
    std::size_t begun_ = 0;
    std::size_t in_flight_ = 0;
};

} // namespace weft
