#pragma once
#include "base/env.hpp"
#include "replica/storage/lazy_check.hpp"

#include <memory>
#include <vector>

namespace weft {

class area_store;
class driver;

// Sets the pace at which a member checks the bytes that its start has not read. A large directory notes when
// all of them were found good, so that the starts of the next day read none. Loop thread only.
class background_check {
public:
    // Both outlive this object.
    background_check(driver& member, area_store& areas);

private:
    void plan(std::int64_t after_ms);
    void tick();
    void note_end();

    driver& member_;
    env environment_;
    std::vector<lazy_check*> files_;
    bool is_large_ = false;
    std::unique_ptr<timer> timer_;
    instant next_retry_; // of files that could not be read
};

// Whether a check has ended within the last day, and has found nothing.
[[nodiscard]] bool was_checked_lately(const env& member);

} // namespace weft
