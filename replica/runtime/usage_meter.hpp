#pragma once
#include "base/env.hpp"
#include "replica/types/status.hpp"

#include <map>
#include <mutex>
#include <string>
#include <vector>

namespace weft {

// Counts the bytes of the links with each member, by day and month in UTC. Loop thread only, but for `read`.
class usage_meter {
public:
    usage_meter(disk& files, time_source& time) : files_(files), time_(time) {}

    void add(const std::string& member, std::uint64_t size);
    // From now on the counts outlive the process, and include those of earlier processes.
    void keep();
    // Writes the file, if the counts are kept and have changed. A failure costs only counts.
    void save();
    [[nodiscard]] std::vector<link_usage> read() const;

private:
    struct counts {
        std::uint32_t day = 0; // since 1970
        std::uint64_t of_day = 0;
        std::uint64_t of_month = 0;

        // Without what does not belong to that day or its month.
        [[nodiscard]] counts on(std::uint32_t other) const;
    };
    [[nodiscard]] std::uint32_t today() const;
    void merge(const std::string& member, const counts& more);

    disk& files_;
    time_source& time_;
    bool keeps_ = false;
    bool has_news_ = false;
    instant next_save_;
    mutable std::mutex mutex_; // for changes of the next, and for `read`
    std::map<std::string, counts> all_;
};

} // namespace weft
