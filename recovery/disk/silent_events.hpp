#pragma once
#include "base/env.hpp"

namespace weft {

// Drops every event. For reading or writing a directory in which no replica runs.
class silent_events final : public event_sink {
public:
    void on(const log_event&) override {}
};

} // namespace weft
