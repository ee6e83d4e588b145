#pragma once
#include "base/env.hpp"
#include "clock/stability.hpp"

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <vector>

namespace weft {

// The callers that wait until a change is durable at a number of members.
class acknowledgements {
public:
    using callback = std::function<void(result<void>)>;
    struct due {
        callback done;
        result<void> outcome;
    };

    // As `members`: more than half of the members. They are counted anew in each `collect`, because a peer
    // may turn out to be no member.
    static constexpr std::size_t majority = SIZE_MAX;
    // Waits until `members` members have `last`, the last dot of a change, on their disks. This replica must
    // be one of them. So every level except `memory` also means that the change survives here.
    // Unless `among` is empty, only those members count.
    void wait(dot last, std::size_t members, instant deadline, callback done,
              std::vector<std::string> among = {});

    // Says whether all members are known. Until they are, the size of a majority is unknown, and callers that
    // asked for a majority wait.
    void knows_members(bool all) { all_known_ = all; }

    // Takes out the callers whose wait is over: first those whose change is durable, then those that timed
    // out.
    [[nodiscard]] std::vector<due> collect(const version_vector& own_durable, const stability& seen,
                                           instant now);
    // Each caller waits for the dot that `to` gives instead. Takes out those for which it gives an error.
    [[nodiscard]] std::vector<due> redirect(const std::function<result<dot>(dot)>& to);
    // Takes out all callers, each with this error.
    [[nodiscard]] std::vector<due> cancel(const error& why);

    [[nodiscard]] instant deadline() const;
    // Whether somebody waits for another member than this one.
    [[nodiscard]] bool for_others() const;
    [[nodiscard]] std::size_t size() const { return size_; }

private:
    struct quorum {
        std::size_t members = 0;
        std::vector<std::string> among = {};

        auto operator<=>(const quorum&) const = default;
    };
    void forget_deadline(instant when, const std::pair<quorum, dot>& whose);

    struct waiter {
        instant deadline;
        callback done;
    };
    std::map<quorum, std::multimap<dot, waiter>> waiting_;
    std::multimap<instant, std::pair<quorum, dot>> deadlines_;
    std::size_t size_ = 0;
    bool all_known_ = true;
};

} // namespace weft
