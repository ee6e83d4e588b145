#pragma once
#include "recovery/archive/known_archives.hpp"
#include "replica/member/engine_port.hpp"

#include <algorithm>
#include <memory>
#include <optional>

namespace weft {

inline constexpr std::int64_t idle_mark_ms = 60'000; // between marks while nothing changes

// Decides when an archive is late. A store that hangs gives no error, and rounds may succeed without bringing
// the archive forward. Loop thread only.
class archive_pace {
public:
    // If no round succeeds soon, the directory notes that. Otherwise each brief run would begin to count
    // anew.
    void start(engine_port& member, std::int64_t interval_ms) {
        member_ = &member;
        interval_ms_ = interval_ms;
        started_ = member.now();
        unreached_ms_ = known_unreached_ms(member.files());
        if (unreached_ms_ != 0) return;
        first_round_ = member.run().make_timer(
            [this] { keep_unreached_ms(member_->files(), unreached_ms_ = member_->wall_ms()); });
        first_round_->set(started_.after_ms(first_round_ms));
    }

    // After each round that succeeded.
    void on_round() {
        first_round_.reset();
        last_round_ = member_->now();
        if (std::exchange(unreached_ms_, 0) != 0) keep_unreached_ms(member_->files(), 0);
    }

    // As archive_status::late_from_ms.
    [[nodiscard]] std::uint64_t late_from_ms(std::uint64_t complete_ms) const {
        auto wall_ms_of = [this](instant then) {
            return member_->wall_ms() - static_cast<std::uint64_t>(member_->now().ms_since(then));
        };
        std::uint64_t round_ms = wall_ms_of(last_round_.value_or(started_));
        if (unreached_ms_ != 0) round_ms = std::min(round_ms, unreached_ms_);
        const std::uint64_t mark_due_ms = std::max(complete_ms, wall_ms_of(started_)) +
                                          static_cast<std::uint64_t>(idle_mark_ms + interval_ms_);
        return std::min(round_ms, mark_due_ms) +
               static_cast<std::uint64_t>(std::max(late_intervals * interval_ms_, late_ms_min));
    }

private:
    static constexpr std::int64_t first_round_ms = 2'000;
    static constexpr std::int64_t late_intervals = 3;
    static constexpr std::int64_t late_ms_min = 15'000;

    engine_port* member_ = nullptr;
    std::int64_t interval_ms_ = 0;
    instant started_;
    std::optional<instant> last_round_;
    std::uint64_t unreached_ms_ = 0;
    std::unique_ptr<timer> first_round_;
};

} // namespace weft
