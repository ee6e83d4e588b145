#pragma once
#include "replica/member/engine_port.hpp"

namespace weft {

// A machine that was rolled back writes a second history under its id, and does not know it. Its peers know,
// and so does the archive once they have had their rounds. So what a history gets after a start is not
// archived until a peer has caught up with it, or until that time is over. Loop thread only.
class start_doubt {
public:
    static constexpr std::int64_t intervals = 3;

    // `engine` has just been opened.
    explicit start_doubt(engine_port& engine) : before_(engine.position().last_operation) {}

    // `started` is when the member began to archive.
    [[nodiscard]] bool lasts(engine_port& engine, instant started) {
        std::shared_ptr<engine_port> member = engine.member();
        instant over = started.after_ms(intervals * engine.options().archive.interval_ms);
        if (before_.counter == 0 || engine.now() >= over || !member || member->finishing())
            return false;
        if (!member->has_other_members()) return false;
        for (const peer_session& s : engine.sessions()) {
            if (s.caught_up) before_ = {};
        }
        return before_.counter > 0 && engine.position().seen.at(before_.replica) > before_.counter;
    }

private:
    dot before_; // the newest own operation then; none once a peer has caught up
};

} // namespace weft
