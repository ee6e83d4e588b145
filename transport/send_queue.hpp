#pragma once
#include "base/bytes.hpp"
#include "base/frame.hpp"
#include "base/limits.hpp"
#include "base/part_checksums.hpp"

#include <algorithm>
#include <deque>
#include <utility>
#include <vector>

namespace weft {

// Frames that wait to be written to a socket. They lie in chunks, and one system call writes several chunks.
// Small frames share a chunk. The body of a large frame is not copied.
class send_queue {
public:
    explicit send_queue(part_checksums& shared) : checksums_(&shared) {}

    [[nodiscard]] bool empty() const { return chunks_.empty(); }
    [[nodiscard]] std::size_t bytes() const { return bytes_; } // not written yet

    void add(weft::bytes&& body) {
        if (body.size() >= large_bytes) return add({shared_bytes(std::move(body))});
        chunk& last = chunk_for(frame_size(body));
        append_frame(last.frames, body);
    }
    void add(std::vector<shared_bytes>&& parts) {
        std::size_t size = frame_size(parts);
        chunk& last = chunk_for(size);
        checksums_->append_frame_header(last.frames, parts);
        last.large = std::move(parts);
        last.large_size = size - limits::frame_header_bytes;
    }
    [[nodiscard]] static std::size_t frame_size(const weft::bytes& body) {
        return limits::frame_header_bytes + body.size();
    }
    [[nodiscard]] static std::size_t frame_size(const std::vector<shared_bytes>& parts) {
        std::size_t out = limits::frame_header_bytes;
        for (const shared_bytes& part : parts) out += part.view.size();
        return out;
    }
    // The next bytes to write. They stay where they are until `written` is called, with 0 if nothing was
    // written.
    void gather(std::vector<byte_view>& out) {
        out.clear();
        std::size_t skip = written_of_first_;
        for (const chunk& c : chunks_) {
            if (out.size() >= buffers_max) break;
            auto give = [&](byte_view part) {
                std::size_t left_out = std::min(skip, part.size());
                if (left_out < part.size()) out.push_back(part.subspan(left_out));
                skip -= left_out;
            };
            give(c.frames);
            for (const shared_bytes& part : c.large) give(part.view);
            ++in_write_;
        }
    }
    void written(std::size_t size) {
        in_write_ = 0;
        if (chunks_.empty()) return; // they were given up meanwhile
        bytes_ -= size;
        written_of_first_ += size;
        while (!chunks_.empty() && written_of_first_ >= chunks_.front().size()) {
            written_of_first_ -= chunks_.front().size();
            chunks_.pop_front();
        }
    }
    // Drops all chunks that have not begun to leave. That drops whole frames, because a chunk holds whole
    // frames.
    void drop_unbegun() {
        std::size_t stay = std::max<std::size_t>(in_write_, written_of_first_ > 0 ? 1 : 0);
        for (; chunks_.size() > stay; chunks_.pop_back()) bytes_ -= chunks_.back().size();
    }
    void clear() { *this = send_queue(*checksums_); }

private:
    static constexpr std::size_t large_bytes = 16U << 10U; // a body of this size is not copied
    static constexpr std::size_t chunk_bytes_target = 64U << 10U;
    static constexpr std::size_t buffers_max = 63; // what one system call gathers, or one more

    struct chunk {
        weft::bytes frames;              // back to back
        std::vector<shared_bytes> large; // the body of the last of them
        std::size_t large_size = 0;

        [[nodiscard]] std::size_t size() const { return frames.size() + large_size; }
    };

    // Where a frame of that size goes.
    chunk& chunk_for(std::size_t size) {
        // Never behind what is being written: it must not move.
        bool fits = chunks_.size() > in_write_ && chunks_.back().large.empty() &&
                    chunks_.back().size() + size <= chunk_bytes_target;
        if (!fits) chunks_.emplace_back();
        bytes_ += size;
        return chunks_.back();
    }

    part_checksums* checksums_;
    std::deque<chunk> chunks_;
    std::size_t written_of_first_ = 0;
    std::size_t in_write_ = 0; // chunks, from the front
    std::size_t bytes_ = 0;
};

} // namespace weft
