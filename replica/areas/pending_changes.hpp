#pragma once
#include "base/ids.hpp"
#include "clock/version_vector.hpp"
#include "replica/types/pending.hpp"

#include <deque>
#include <optional>
#include <set>

// Finds the own changes of an open area that no full member has confirmed. They are read from the log when
// somebody asks, so writers pay nothing for that. Loop thread only.
namespace weft {

class driver;

// A change in several areas has a share of this weight in each of them, so that it counts once.
inline constexpr std::uint64_t change_weight = 720'720; // divisible by 1 to 16

// The work of one area that is not uploaded.
struct area_pending {
    std::uint64_t weight = 0; // of its changes
    bool is_exact = true;     // as in pending_status
    std::uint64_t attachments = 0;
    std::uint64_t attachment_bytes = 0;
    bool needs_channel = false; // a full member may confirm more

    [[nodiscard]] bool empty() const { return weight == 0 && is_exact && attachments == 0; }
    bool operator==(const area_pending&) const = default;
};

// What a stretch of the log holds of such changes.
struct pending_stretch {
    log_index first{};
    log_index end{};
    std::size_t size_bytes = 0;
    version_vector own = {};       // where the own runs in it end
    version_vector confirmed = {}; // of `own`, when it was read
    std::uint64_t operations = 0;
    std::uint64_t weight = 0;
};

// Counts them, and remembers what it has read.
class pending_counter {
public:
    // Sets `weight` and `is_exact`, and takes what it reads from the budget. False if that was too little.
    [[nodiscard]] bool count(driver& engine, std::int64_t& budget_bytes, area_pending& into);

private:
    void check_invariants() const;

    std::deque<pending_stretch> read_; // without gaps
    log_index first_{};                // all own runs before it are confirmed
    version_vector confirmed_;         // of the own operations, at the last count
};

// Gathers one page of their keys.
class pending_key_search {
public:
    explicit pending_key_search(pending_range range) : range_(std::move(range)) {}

    // True when all is read.
    [[nodiscard]] bool read_some(driver& engine);
    void add(std::string_view key);
    [[nodiscard]] pending_page page() const;

private:
    pending_range range_;
    std::set<std::string, std::less<>> keys_;
    bool has_more_ = false;
    bool is_exact_ = true;
    log_index next_{};
    std::optional<log_index> end_; // of the log, when the search began
};

} // namespace weft
