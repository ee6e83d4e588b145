#pragma once
#include "base/result.hpp"
#include "health/report.hpp"

#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace weft {

// What an application adds to the health of its node.
struct own_check {
    std::string name;
    std::string group = {};
    // Returns an error if something is wrong. It is called in a thread of its own.
    std::function<result<void>()> look;
    std::chrono::milliseconds every{10'000};
    std::chrono::milliseconds timeout{5'000}; // a check that takes longer has failed
    // If the node cannot serve without this, a failure makes the node unready, and a primary hands its role
    // over after two in a row. Otherwise a failure is a warning.
    bool needed = false;
};

// Runs the checks of the application, and remembers how each one ended. From any thread.
class own_checks {
public:
    // Begins without checks.
    own_checks();
    // Waits for checks that are running.
    ~own_checks();
    own_checks(const own_checks&) = delete;
    own_checks& operator=(const own_checks&) = delete;

    // Adds a check, and begins to run it. It replaces a check of the same name.
    void add(own_check what);
    // The latest outcome of each check.
    [[nodiscard]] std::vector<health_finding> findings() const;
    // The longest time that a needed check has taken to come round: its `every`, and its longest run. Nothing
    // while one has not answered yet.
    [[nodiscard]] std::optional<std::chrono::milliseconds> longest_period() const;

private:
    struct runner;
    struct state;
    std::unique_ptr<state> state_;
};

} // namespace weft
