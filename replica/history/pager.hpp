#pragma once
#include "replica/history/history.hpp"
#include "replica/history/snapshots.hpp"
#include "replica/state/paging/cache_usage.hpp"

namespace weft {

// Decides when the state of an area evicts keys, and how many: replica/state/paging/cold_keys.hpp. It owns
// the area's share of the member's cache. Whoever adds hot keys also packs as many, so writers cannot outrun
// it.
class pager {
public:
    pager(const engine_options& options, const step_context& step, history& history,
          const snapshots& snapshots)
        : cache_(options.cache), memory_(options.memory), step_(step), history_(history),
          snapshots_(snapshots), tick_at_bytes_(cache_ ? 0 : UINT64_MAX) {}
    pager(const pager&) = delete;
    pager& operator=(const pager&) = delete;
    ~pager();

    // Whether a call under the lock needs a `tick`. Most calls on a state that fits the budget do not.
    [[nodiscard]] bool wants_tick() const {
        return history_.objects().state_bytes() >= tick_at_bytes_ || history_.objects().has_pins();
    }
    // After each step. Pointers into the state end here.
    void tick() {
        if (history_.own().is_open()) return;
        history_.unpin();
        if (cache_) keep_budget();
    }
    // The same before each replayed run. Its stamp is the time, so that large keys do not stay for good.
    void before_replay(const shared_bytes& run);
    [[nodiscard]] instant due() const { return due_; }
    // Whether far more keys are hot than the budget allows, as after a state transfer.
    [[nodiscard]] bool is_behind() const;
    // Whether the state has started from blocks, and is about to leave them because it fits the budget.
    [[nodiscard]] bool is_unpacking() const {
        return unpacks_at_ && *unpacks_at_ != instant::never();
    }

private:
    [[nodiscard]] bool is_spilling() const; // as in block_sink, while blocks are left in files
    void keep_budget();
    void unpack_some();
    void count();
    [[nodiscard]] std::uint64_t allowed_bytes() const;
    void evict_excess(std::uint64_t before_bytes, std::int64_t now_ms);

    std::shared_ptr<key_cache> cache_;
    std::shared_ptr<const memory_budget> memory_;
    const step_context& step_;
    history& history_;
    const snapshots& snapshots_;
    cache_usage counted_;
    std::uint64_t tick_at_bytes_;
    std::optional<std::string> reported_area_;
    hlc replayed_;
    instant next_poll_;
    std::optional<instant> unpacks_at_; // nothing before the first step
    instant due_ = instant::never();
};

} // namespace weft
