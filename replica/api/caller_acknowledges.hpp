#pragma once
#include <utility>

namespace weft {

// While one of these lives, this thread's writes return without waiting for replica_options::ack. It is for
// code of weft that waits by itself, as a server does at the level of each request.
class caller_acknowledges {
public:
    caller_acknowledges() : outer_(std::exchange(flag(), true)) {}
    ~caller_acknowledges() { flag() = outer_; }
    caller_acknowledges(const caller_acknowledges&) = delete;
    caller_acknowledges& operator=(const caller_acknowledges&) = delete;

    [[nodiscard]] static bool is_active() { return flag(); }

private:
    [[nodiscard]] static bool& flag(); // not inline, so that all of weft's libraries share it

    bool outer_;
};

} // namespace weft
