#pragma once
#include "replica/state/state_image.hpp"

#include <array>
#include <map>
#include <optional>

namespace weft {

// Checks whether two states have two histories of a replica id, where no hash can tell: they end at different
// operations of it, and no log reaches back. The stamps of one id grow with its op counter, and a machine
// that was rolled back writes the same counters again, later. So a register of one state is out of order with
// the newest register of the other. Start marks are compared first (start_marks.hpp).
//
//   cost    two passes over the registers of both states; none if they end alike in all ids that both know
class stamp_check {
public:
    // Both outlive this, and stay as they are.
    stamp_check(const state_image& mine, const state_image& theirs);

    [[nodiscard]] bool done() const { return pass_ == passes || forked_.has_value(); }
    void step(std::size_t entries); // checks about that many
    [[nodiscard]] std::optional<replica_id> forked() const { return forked_; }

private:
    struct stamped_counter {
        std::uint64_t counter = 0;
        hlc stamp;
    };
    // The first two find the newest register of each side. The others compare each side with them.
    static constexpr std::size_t passes = 4;

    [[nodiscard]] std::size_t scan(const object& one);
    void check_write(dot at, hlc stamp);

    std::array<const keyspace*, 2> sides_;
    std::map<replica_id, std::array<stamped_counter, 2>> newest_; // of each side
    std::size_t pass_ = 0;
    key_cursor next_;
    std::optional<replica_id> forked_;
};

} // namespace weft
