#include "node/memory_watch.hpp"

#include "base/system/machine.hpp"
#include "node/address_limit.hpp"
#include "node/unused_memory.hpp"
#include "recovery/working_memory.hpp"
#include "replica/api/replica_probe.hpp"
#include "server/http/query_memory.hpp"

#include <algorithm>
#include <utility>

namespace weft {
namespace {

constexpr std::chrono::milliseconds memory_poll_interval{2'000};
constexpr std::chrono::milliseconds between_rounds{100};
constexpr unsigned polls_min = 2; // what is in use for a moment only is not much trouble
constexpr unsigned polls_max = 16;
// The program itself, and what a quiet node holds beside its state.
constexpr std::uint64_t own_bytes = std::uint64_t{24} << 20U;
constexpr std::uint64_t much = std::uint64_t{24} << 20U;

} // namespace

memory_watch::memory_watch(replica& node, std::function<void(const std::function<void()>&)> server)
    : node_(node), server_(std::move(server)), round_(give_back_rounds), patience_(polls_min) {
    leave_freed_memory_to_application();
    give_back_after_queries(
        [] { has_changed_allocator() ? give_back_freed_memory() : give_back_unused_at_once(); });
    reserve_addresses(address_reserve_bytes());
    ask_for_state_bytes();
}

// The caller does not wait: a loop that hangs must not keep it from anything else.
void memory_watch::ask_for_state_bytes() const {
    if (answer_->awaited.exchange(true)) return;
    replica_probe probe(node_);
    probe.post([probe, to = answer_] {
        if (probe.is_open()) to->state_bytes = probe.state_bytes();
        to->awaited = false;
    });
}

// What is neither state nor program. Buffers may be among it that are in use.
std::uint64_t memory_watch::unused_bytes() const {
    std::uint64_t state = answer_->state_bytes;
    std::uint64_t used = own_bytes + state + state / 8;
    std::uint64_t resident = resident_bytes();
    std::uint64_t unused = resident - std::min(used, resident);
    return unused < std::max(much, state / 8) ? 0 : unused;
}

void memory_watch::give_back() const {
    if (has_changed_allocator()) return give_back_freed_memory();
    auto step = [round = round_] { give_back_unused(round); };
    step();
    server_(step);
    replica_probe(node_).post(step);
}

std::chrono::milliseconds memory_watch::poll() {
    if (round_ < give_back_rounds) {
        give_back();
        ++round_;
        return between_rounds;
    }
    ask_for_state_bytes();
    std::uint64_t unused = unused_bytes();
    if (unused == 0) {
        polls_ = 0;
        unused_before_ = 0;
        patience_ = polls_min;
        return memory_poll_interval;
    }
    if (polls_ == 0 && unused_before_ > 0) {
        // The last time left most of it: it is in use.
        bool helped = unused < unused_before_ / 2;
        patience_ = helped ? polls_min : std::min(2 * patience_, polls_max);
    }
    if (++polls_ < patience_) return memory_poll_interval;
    polls_ = 0;
    unused_before_ = unused;
    round_ = 0;
    return between_rounds;
}

} // namespace weft
