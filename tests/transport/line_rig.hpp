#pragma once
#include "simulator/time.hpp"
#include "transport/pieces/paced_line.hpp"

#include <deque>
#include <optional>

namespace weft::tests {

// A member with one paced_line. What it sends waits in `sent` until the test carries it over.
struct line_end final : link {
    line_end(sim_timeline& all, std::size_t budget_bytes)
        : time(all, 0, 0), run(all, time), context{time, run, piece_store(budget_bytes)} {
        link_again();
    }
    void link_again() {
        sent.clear();
        line.emplace(*this, context, [this](std::size_t size) { sent_bytes += size; });
    }

    void start(link_handlers) override {}
    void send(bytes body) override { sent.push_back(std::move(body)); }
    std::size_t queued_bytes() const override { return 0; }
    std::uint64_t taken_bytes() const override { return sent_bytes; }
    void close() override {}
    void close_with(bytes) override {}
    std::string peer() const override { return "test:"; }

    sim_time time;
    sim_loop run;
    line_context context;
    std::deque<bytes> sent;
    std::size_t sent_bytes = 0;
    std::optional<paced_line> line;
};

} // namespace weft::tests
