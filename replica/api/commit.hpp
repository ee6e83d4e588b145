#pragma once
#include "base/duration.hpp"
#include "clock/dot.hpp"
#include "clock/hlc.hpp"
#include "replica/types/options.hpp"

#include <chrono>
#include <functional>
#include <memory>
#include <vector>

namespace weft {

class driver;

// A committed change, whose acknowledgement can be waited for. Copies name the same change. For a change in
// several areas, `id` is the id of the part in the first area by name, and a wait is for all parts.
class commit {
public:
    [[nodiscard]] dot id() const { return first_; } // the change's first dot
    // The change's op counters are [id().counter, end()).
    [[nodiscard]] std::uint64_t end() const { return end_; }
    // The time of the change, by this replica's hybrid logical clock.
    [[nodiscard]] hlc stamp() const { return stamp_; }

    // Waits until the change is acknowledged at that level. timed_out means that the outcome is unknown; the
    // change is not rolled back. closed: the replica closed meanwhile.
    // With a timeout of 10 seconds or more, the calling thread may perform the disk's next sync itself. The
    // call then returns when that sync ends, even if the timeout has passed.
    [[nodiscard]] result<void> wait(ack_level level = ack_level::disk(),
                                    std::int64_t timeout_ms = 30'000) const;
    template <class Rep, class Period>
    [[nodiscard]] result<void> wait(ack_level level,
                                    std::chrono::duration<Rep, Period> timeout) const {
        return wait(level, to_ms(timeout));
    }
    // Calls `done` once, on the loop.
    void when(ack_level level, std::int64_t timeout_ms,
              std::function<void(result<void>)> done) const;
    template <class Rep, class Period>
    void when(ack_level level, std::chrono::duration<Rep, Period> timeout,
              std::function<void(result<void>)> done) const {
        when(level, to_ms(timeout), std::move(done));
    }

private:
    friend class replica;
    friend class attachment_commits;
    void when_part(ack_level level, std::int64_t timeout_ms,
                   std::function<void(result<void>)> done) const;

    std::weak_ptr<driver> driver_;
    dot first_;
    std::uint64_t end_ = 0;
    hlc stamp_;
    std::shared_ptr<const void> keeps_; // keeps the change's area in memory
    // The other parts of a change in several areas.
    std::shared_ptr<const std::vector<commit>> others_;
    // Of a change that attaches a file: waits until other members have the file's bytes, too.
    using further_wait =
        std::function<void(ack_level, std::int64_t, std::function<void(result<void>)>)>;
    std::shared_ptr<const further_wait> beyond_;
};

} // namespace weft
