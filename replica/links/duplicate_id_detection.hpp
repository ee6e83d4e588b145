#pragma once
#include "replica/links/session.hpp"

#include <map>
#include <vector>

namespace weft {

// Finds out whether two live processes use one replica id, as where a directory was copied.
//
// A restarted process replaces the link of its predecessor. A dead predecessor can leave only a Hello or two
// in transit. If it comes back more often while the new process lives, both are alive. Then both are refused
// until one has been silent for a while; otherwise they would replace each other for ever.
class duplicate_id_detection {
public:
    // The link of that process was replaced by one of another process with the same replica id.
    void note_replaced(const session& gone, instant now);
    // Whether the sender of this Hello has a rival. `sessions` are those of this replica.
    [[nodiscard]] bool found(const hello_message& hello,
                             const std::map<session_id, session>& sessions, instant now);

private:
    struct process {
        std::uint64_t nonce = 0;
        instant heard;
        unsigned returns = 0; // how often it came back while the other one lived
    };
    std::map<replica_id, std::vector<process>> replaced_;
};

} // namespace weft
