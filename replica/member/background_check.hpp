#pragma once
#include "base/env.hpp"
#include "replica/storage/lazy_check.hpp"

#include <memory>
#include <vector>

namespace weft {

// Sets the pace at which a member checks the bytes that its start has not read. Loop thread only.
class background_check {
public:
    // The files outlive this object.
    background_check(const env& environment, std::vector<lazy_check*> files);

private:
    void plan(std::int64_t after_ms);
    void tick();

    env environment_;
    std::vector<lazy_check*> files_;
    std::unique_ptr<timer> timer_;
    instant next_retry_; // of files that could not be read
};

} // namespace weft
