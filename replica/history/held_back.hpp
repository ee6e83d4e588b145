#pragma once
#include "base/env.hpp"
#include "replica/state/change_codec.hpp"

#include <functional>
#include <map>
#include <vector>

namespace weft {

// Runs whose causes are missing, within a bound of bytes and of runs. What does not fit is not taken.
class held_back {
public:
    explicit held_back(std::size_t bytes_max) : bytes_max_(bytes_max) {}

    struct waiting {
        shared_bytes run;
        session_id from{};
        instant since;
        dot missing; // a cause that was not there when it was last looked at
        // Links that brought it before `from`, oldest first. None of them sends it again.
        std::vector<session_id> earlier = {};
    };

    // False if the run does not fit. If the run waits here already, the result is true, and `one.from`
    // becomes its source.
    [[nodiscard]] bool add(const run_header& header, waiting one);

    // The next candidate of each origin: the waiting run that starts lowest.
    [[nodiscard]] std::vector<std::pair<replica_id, std::uint64_t>> heads() const;
    [[nodiscard]] const waiting* find(replica_id origin, std::uint64_t first) const;
    void wait_for(replica_id origin, std::uint64_t first, dot missing);
    void remove(replica_id origin, std::uint64_t first);
    // Drops what `applied` covers by now.
    void drop_covered(replica_id origin, std::uint64_t applied);

    // Drops the runs that came by `since_before`, and only over links that are gone. A peer that still has
    // such a run sends it again. Perhaps nobody has its causes any more.
    void drop_orphans(const std::function<bool(session_id)>& is_gone, instant since_before);

    // Whether a run from that link has waited since `since_before` or longer.
    [[nodiscard]] bool waits_for(session_id from, instant since_before) const;
    [[nodiscard]] std::size_t runs() const { return runs_; }
    [[nodiscard]] std::size_t bytes() const { return bytes_; }

private:
    std::map<replica_id, std::map<std::uint64_t, waiting>> by_origin_;
    std::size_t bytes_max_;
    std::size_t runs_ = 0;
    std::size_t bytes_ = 0;
};

} // namespace weft
