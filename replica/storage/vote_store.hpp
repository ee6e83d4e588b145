#pragma once
#include "election/hard_state.hpp"

#include <functional>

namespace weft {

// Where a voter keeps its hard state. recovery/disk/vote_file implements it. Loop thread only.
class vote_store {
public:
    virtual ~vote_store() = default;

    // Replaces the hard state durably; `done` is called once, on the loop. One at a time.
    // After an error the file has the old or the new state, and the write may be tried again.
    virtual void store_later(const hard_state& what, std::function<void(result<void>)> done) = 0;
};

} // namespace weft
