#pragma once
#include "election/hard_state.hpp"

#include <functional>

namespace weft {

// Where a voter keeps its ballot. recovery/disk/vote_file fulfils it. Loop thread only.
class vote_store {
public:
    virtual ~vote_store() = default;

    // Makes it durable in the place of the one before; `done` is called once, on the loop. One at a time.
    // After an error either is there, and it may be tried again.
    virtual void store_later(const hard_state& what, std::function<void(result<void>)> done) = 0;
};

} // namespace weft
