#pragma once
#include "replica/history/local_changes.hpp"
#include "replica/types/status.hpp"

#include <string_view>
#include <vector>

namespace weft {

// Decides which indexes the state has, and builds them in slices. The list of indexes is replicated under
// `indexes_key`. Their entries are not: each member makes them from its own state.
// Only a checkpoint keeps them over a start.
class indexes {
public:
    indexes(step_context& step, const arbiter& arbiter, history& history, local_changes& changes);

    // In the open change. `add` does nothing if the index is there.
    [[nodiscard]] result<void> add(std::string_view prefix, std::string_view field);
    [[nodiscard]] result<void> remove(std::string_view prefix, std::string_view field);
    [[nodiscard]] std::vector<index_status> status() const;

    // Drops the indexes that are not listed or do not fit the conflict rules, and begins the missing ones.
    void follow_list();
    void tick();
    [[nodiscard]] instant due() const { return next_slice_; }

private:
    struct named {
        std::string_view prefix;
        std::string_view field;
        bool operator==(const named&) const = default;
    };
    [[nodiscard]] std::vector<named> wanted() const;

    step_context& step_;
    const arbiter& arbiter_;
    history& history_;
    local_changes& changes_;

    instant next_slice_ = instant::never();
};

} // namespace weft
