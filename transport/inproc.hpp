#pragma once
#include "base/env.hpp"
#include "transport/link.hpp"

namespace weft {

// Where the `inproc:` listeners of a process are found by name. Any thread.
class inproc_hub {
public:
    inproc_hub();
    ~inproc_hub();
    inproc_hub(const inproc_hub&) = delete;
    inproc_hub& operator=(const inproc_hub&) = delete;

private:
    friend class inproc_transport;
    struct state;
    std::shared_ptr<state> state_;
};

// The hub of this process. Replicas that are opened by their directory alone find each other there. A child
// that fork() makes has a hub of its own, without the names of its parent.
[[nodiscard]] inproc_hub& process_hub();

// Links inside one process, `inproc:name`. The replicas may be on one loop or on several, real or simulated,
// because a link only posts tasks to the two loops. `event_loop` and `hub` must outlive the transport and its
// links.
[[nodiscard]] std::unique_ptr<transport> make_inproc_transport(loop& event_loop, inproc_hub& hub);

} // namespace weft
