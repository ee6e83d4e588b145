#pragma once
#include "replica/runtime/driver.hpp"

namespace weft {

// A machine that was rolled back writes a second history under its id, and does not know it. Its peers know,
// and so does the archive once they have had their rounds. So what a history gets after a start is not
// archived until a peer has caught up with it, or until that time is over. Loop thread only.
class start_doubt {
public:
    static constexpr std::int64_t intervals = 3;

    // `engine` has just been opened.
    explicit start_doubt(driver& engine)
        : before_(engine.with_core([](core& c) { return c.data.history.last_operation(); })) {}

    // `started` is when the member began to archive.
    [[nodiscard]] bool lasts(driver& engine, instant started) {
        std::shared_ptr<driver> member = engine.member();
        instant over = started.after_ms(intervals * engine.options().archive.interval_ms);
        if (before_.counter == 0 || engine.now() >= over || !member || member->finishing())
            return false;
        if (member->with_core([](core& c) { return c.links.peers.other_members().empty(); }))
            return false;
        return engine.with_core([this](core& c) {
            for (const auto& [id, s] : c.links.sessions) {
                if (s.open && s.caught_up) before_ = {};
            }
            return before_.counter > 0 &&
                   c.data.history.seen().at(before_.replica) > before_.counter;
        });
    }

private:
    dot before_; // the newest own operation then; none once a peer has caught up
};

} // namespace weft
