#pragma once
#include <chrono>
#include <condition_variable>
#include <mutex>
#include <string>
#include <thread>

namespace weft {

// Prints on standard error what a command waits for, once the wait gets long. Unlike a progress line, this
// also reaches cron's mail and the journal. Any thread.
class wait_notice {
public:
    // `what` is waited for: "s3://backups/shop".
    explicit wait_notice(std::string what);
    ~wait_notice();
    wait_notice(const wait_notice&) = delete;
    wait_notice& operator=(const wait_notice&) = delete;

    void moved();                                   // there was progress
    void moved_on(std::string what);                // the same, and now `what` is waited for
    void is_hindered_by(const std::string& reason); // why the last try failed

private:
    using steady = std::chrono::steady_clock;
    void watch();

    std::mutex lock_;
    std::condition_variable changed_;
    std::string what_;
    std::string reason_;
    steady::time_point since_ = steady::now();
    steady::time_point reported_at_;
    bool reported_ = false;
    bool gave_reason_ = false; // in that line
    bool stopping_ = false;
    std::thread thread_;
};

} // namespace weft
