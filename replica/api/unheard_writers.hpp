#pragma once
#include "replica/api/replica.hpp"

#include <string>
#include <vector>

namespace weft {

struct writer_check {
    bool with_devices = true;
    // Each writer must say what it has now, and that must arrive within a few seconds. A link alone
    // proves little: it may have lost its signal, or carry a backlog. Where the caller cannot wait, the last
    // word of each linked writer counts, and relayed ones are unheard.
    bool asks = false;
};

// The holders and devices of an area whose newest edits may not be here. If there is such a holder, the
// devices are not looked at.
[[nodiscard]] result<std::vector<std::string>> unheard_writers(replica& area, writer_check how);

} // namespace weft
