#pragma once
#include "base/bytes.hpp"
#include "base/ids.hpp"
#include "clock/version_vector.hpp"
#include "replica/state/change_codec.hpp"

#include <deque>

namespace weft {

// A run in the log and what every session needs to know of it.
struct logged_run {
    log_index index{};
    replica_id origin{};
    std::uint64_t first = 0;
    std::uint64_t end = 0;
    std::uint64_t changes = 0;
    std::uint64_t saved_bytes = 0; // by compression
    std::size_t size = 0;          // of `bytes`
    shared_bytes bytes;            // empty once the tail let go of them
    run_hash hash{};
};

[[nodiscard]] inline logged_run as_logged(log_index at, const run_header& header, shared_bytes run,
                                          run_hash hash) {
    std::size_t size = run.view.size();
    return {at,         header.origin,  header.first,
            header.end, header.changes, header.saved_bytes(size),
            size,       std::move(run), hash};
}

// Owns the newest runs of the log. It keeps them in memory, within a bound, so that sessions that keep up
// read no disk. Of somewhat older runs it keeps only the descriptions; their bytes are in the log.
class log_tail {
public:
    explicit log_tail(log_index begin, version_vector before)
        : begin_(begin), first_held_(begin), before_(std::move(before)) {}

    void push(logged_run run);
    // Lets go of the bytes of runs before `index`, the oldest first, while more than log_tail_bytes_kept are
    // here. These runs must be in the log.
    void let_go(log_index index);
    // Forgets runs before `index` altogether, the oldest first, while the tail reaches over more than
    // `reach_bytes`. These runs must be in the log.
    void shorten(log_index index, std::size_t reach_bytes);
    // Copies the runs out of the file contents that the replay read, so that those can be freed.
    void compact();

    [[nodiscard]] log_index begin() const { return begin_; } // of the runs that it knows
    [[nodiscard]] log_index end() const;
    [[nodiscard]] const logged_run& at(log_index index) const;
    [[nodiscard]] bool holds_bytes_of(log_index index) const { return index >= first_held_; }
    // What the runs before `begin` cover.
    [[nodiscard]] const version_vector& before() const { return before_; }
    [[nodiscard]] bool holds_much() const; // more than log_tail_bytes_kept
    // The memory that the tail takes. A small run takes more than its bytes.
    [[nodiscard]] std::size_t size_bytes() const {
        return held_bytes_ + runs_.size() * sizeof(logged_run);
    }
    [[nodiscard]] static std::size_t memory_bytes(const shared_bytes& run) {
        return sizeof(logged_run) + buffer_bytes(run.view.size());
    }

private:
    static std::size_t buffer_bytes(std::size_t size) {
        constexpr std::size_t allocations = 80; // the buffer's owner and what malloc adds, twice
        return allocations + size;
    }
    void let_go_of_one();
    void forget_one();

    log_index begin_;
    log_index first_held_; // the first run whose bytes are here
    version_vector before_;
    std::deque<logged_run> runs_;
    std::size_t held_bytes_ = 0;  // of the runs from `first_held_` on
    std::size_t reach_bytes_ = 0; // as size_bytes() would be if the tail had let go of nothing
};

} // namespace weft
