#pragma once
#include <chrono>
#include <condition_variable>
#include <mutex>
#include <string>
#include <thread>

namespace weft {

// Says on standard error what a command waits for, once that takes long: a line that also reaches the mail of
// cron and the journal, where no progress is shown. Any thread.
class wait_notice {
public:
    // `what` is waited for: "s3://backups/shop".
    explicit wait_notice(std::string what);
    ~wait_notice();
    wait_notice(const wait_notice&) = delete;
    wait_notice& operator=(const wait_notice&) = delete;

    void moved();                                   // something came
    void moved_on(std::string what);                // and the next thing is waited for
    void is_hindered_by(const std::string& reason); // at the last try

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
