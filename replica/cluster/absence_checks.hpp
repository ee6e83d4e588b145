#pragma once
#include "replica/links/peers.hpp"
#include "replica/links/sessions.hpp"
#include "replica/step/step_context.hpp"
#include "replica/types/engine_options.hpp"

#include <functional>
#include <string>
#include <vector>

namespace weft {

// Owns the checks that members which an operator calls gone are not reached, for claims in any area.
//
// One look at the map would not do: a dead member is still stated for some seconds, and a living one may be
// about to dial again. So a check first lets sessions::relink_ms pass. Then it asks all neighbours, and
// goes on asking while one of the members has been unreached too briefly to count as away.
class absence_checks {
public:
    absence_checks(const engine_options& options, step_context& step, peers& peers,
                   const sessions& sessions);

    // Calls back through an effect; with invalid_argument if one of `gone` runs, and with timed_out at the
    // deadline.
    void begin(std::vector<std::string> gone, instant now, instant deadline,
               std::function<void(result<void>)> callback);
    void tick() {
        if (!checks_.empty()) advance();
    }
    [[nodiscard]] instant due() const { return next_; }
    void cancel(const error& why);

private:
    struct absence_check {
        std::vector<std::string> gone;
        instant asks_at;
        instant deadline;
        std::function<void(result<void>)> callback;
        std::uint64_t question = 0; // 0: none is under way
    };

    void advance();
    [[nodiscard]] std::optional<result<void>> verdict(absence_check& one);
    [[nodiscard]] bool is_alone(const absence_check& one) const;

    const engine_options& options_;
    step_context& step_;
    peers& peers_;
    const sessions& sessions_;
    std::vector<absence_check> checks_;
    instant next_ = instant::never();
};

} // namespace weft
