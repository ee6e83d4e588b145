#pragma once
#include "clock/boot_clock.hpp"

#include <chrono>
#include <csignal>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace weft {

// A program that may run only until a deadline, which its caller extends. The deadline also holds for all
// processes that the program starts, in whatever process group or session. A separate process watches them,
// so they end in time even if the caller, or its whole process group, is killed or stopped.
class guarded_program {
public:
    using time = boot_clock::time_point;

    // Forks the watching process, so it must be called before any thread exists. `before` is the signal mask
    // that the program gets.
    guarded_program(const std::vector<std::string>& argv, const sigset_t& before);
    ~guarded_program();
    guarded_program(const guarded_program&) = delete;
    guarded_program& operator=(const guarded_program&) = delete;

    // Starts the program; an earlier program must have ended. WEFT_TOKEN holds `fencing_token`. WEFT_AGAIN is
    // 1 if `again`, and unset otherwise. The descriptor `held` stays open until the program has ended, also
    // if the caller is killed.
    void start(std::uint64_t fencing_token, time until, std::chrono::milliseconds stop, bool again,
               int held);
    // Moves the deadline to `until`. If no later call moves it again, the program then has `stop` to end.
    void permit(time until, std::chrono::milliseconds stop);
    // SIGTERM at once, and SIGKILL for what is left after three quarters of the time.
    void stop(std::chrono::milliseconds within);

    struct outcome {
        int status = 0;          // as a shell gives it
        bool has_lapsed = false; // it was ended because its deadline had passed
    };
    // How the program has ended, once all its processes have. The caller gets SIGUSR1 at that moment.
    [[nodiscard]] std::optional<outcome> ended();

private:
    int link_ = -1;
    pid_t overseer_ = 0;
};

} // namespace weft
