#pragma once
#include "clock/boot_clock.hpp"
#include "replica/api/replica.hpp"

#include <chrono>
#include <condition_variable>
#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <thread>

namespace weft {

// Removes the presence entries that clients have not renewed in time. The node outlives its clients, so its
// entries would otherwise stay. From any thread.
class presence_expiries {
public:
    // Sets an entry. Without `life` it stays.
    [[nodiscard]] result<void> put(const replica& area, const std::string& name,
                                   const value& content,
                                   std::optional<std::chrono::milliseconds> life);

private:
    using clock = boot_clock;
    struct entry {
        std::shared_ptr<replica> area;
        clock::time_point end;
    };
    void remove_due(const std::stop_token& stop);

    std::mutex mutex_;
    std::condition_variable_any changed_;
    bool has_news_ = false;
    std::map<std::pair<std::string, std::string>, entry> entries_; // by area and name
    std::jthread thread_;                                          // from the first expiry on
};

} // namespace weft
