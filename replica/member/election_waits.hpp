#pragma once
#include "replica/primary/election_events.hpp"

#include <map>
#include <set>
#include <string>
#include <vector>

namespace weft {

class driver;

// Performs the election's waits for other members, in all areas. Loop thread only, and not inside a step,
// because areas may open. Callbacks come in tasks of their own, and not once the member is closed.
class election_waits {
public:
    explicit election_waits(driver& common) : common_(common) {}

    void wait(const await_member& what, const election_callback& done);
    void wait(const await_voters& what, const election_callback& done);
    void on_area_opened(driver& area);
    // `voters` is empty unless this member is the primary. If they lack the area's changes, the next wait for
    // voters opens it again.
    void on_area_closes(driver& area, const std::vector<std::string>& voters);

private:
    [[nodiscard]] bool is_settled(driver& area, const std::vector<std::string>& voters);
    [[nodiscard]] election_callback in_own_task(election_callback then) const;

    driver& common_;
    std::set<std::string> closed_early_;
    // For each open area, the own operation up to which nothing has to be awaited.
    std::map<std::string, dot> settled_;
};

} // namespace weft
