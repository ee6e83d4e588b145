#include "health/own_checks.hpp"

#include "base/system/threads.hpp"

#include <algorithm>
#include <condition_variable>
#include <map>
#include <mutex>
#include <optional>
#include <thread>

namespace weft {

using steady = std::chrono::steady_clock;

struct own_checks::runner {
    explicit runner(own_check what) : check(std::move(what)) {
        thread = start_thread<std::jthread>([this](const std::stop_token& stop) { run(stop); });
    }

    [[nodiscard]] result<void> look() const {
        try {
            return check.look();
        } catch (const std::exception& thrown) {
            return fail(errc::invalid_argument, std::string("the check threw: ") + thrown.what());
        }
    }

    void run(const std::stop_token& stop) {
        while (!stop.stop_requested()) {
            {
                std::lock_guard hold(lock);
                began = steady::now();
            }
            result<void> outcome = look();
            std::unique_lock hold(lock);
            last = std::move(outcome);
            took = steady::now() - *began;
            longest = std::max(longest, took);
            began.reset();
            wake.wait_for(hold, stop, check.every, [] { return false; });
        }
    }

    [[nodiscard]] health_finding finding() {
        std::lock_guard hold(lock);
        health_finding out{check.name,         health_level::pass, check.needed,
                           "the check passed", std::nullopt,       "s",
                           check.group};
        auto wrong = [&](std::string text) {
            out.level = check.needed ? health_level::fail : health_level::warn;
            out.text = std::move(text);
        };
        auto since = [](auto length) { return std::chrono::duration<double>(length).count(); };
        if (began && steady::now() - *began > check.timeout) {
            out.observed = since(steady::now() - *began);
            wrong("no answer for " + std::to_string(static_cast<int>(*out.observed)) + " s");
        } else if (!last) {
            out.text = "the first check is in progress";
        } else {
            out.observed = since(took);
            if (!*last) wrong(last->error().detail);
        }
        return out;
    }

    own_check check;
    std::mutex lock;
    std::condition_variable_any wake;
    std::optional<steady::time_point> began; // while it looks
    steady::duration took{};
    steady::duration longest{};
    std::optional<result<void>> last;
    std::jthread thread; // declared last, so it is joined before the other members go
};

struct own_checks::state {
    mutable std::mutex lock;
    std::map<std::string, std::unique_ptr<runner>> all;
};

own_checks::own_checks() : state_(std::make_unique<state>()) {}
own_checks::~own_checks() = default;

void own_checks::add(own_check what) {
    std::string name = what.name;
    auto fresh = std::make_unique<runner>(std::move(what));
    std::lock_guard hold(state_->lock);
    std::swap(state_->all[name], fresh);
}

std::optional<std::chrono::milliseconds> own_checks::longest_period() const {
    std::lock_guard hold(state_->lock);
    steady::duration out{0};
    for (const auto& [name, one] : state_->all) {
        if (!one->check.needed) continue;
        std::lock_guard running(one->lock);
        const auto so_far = one->began ? steady::now() - *one->began : steady::duration{0};
        if (!one->last && so_far <= one->check.timeout) return std::nullopt;
        const auto run =
            std::min<steady::duration>(std::max(one->longest, so_far), one->check.timeout);
        out = std::max(out, one->check.every + run);
    }
    return std::chrono::ceil<std::chrono::milliseconds>(out);
}

std::vector<health_finding> own_checks::findings() const {
    std::lock_guard hold(state_->lock);
    std::vector<health_finding> out;
    for (const auto& [name, one] : state_->all) out.push_back(one->finding());
    return out;
}

} // namespace weft
