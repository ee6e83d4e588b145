#pragma once
#include "replica/difference/sliced_work.hpp"
#include "replica/state/state_join.hpp"

#include <set>
#include <string>

namespace weft {

// Two states, and what they consist of. All share the memory of what is equal.
struct state_difference {
    state_image mine;
    state_image theirs;
    keyspace equal;
    keyspace only_mine;
    keyspace only_theirs;
    std::set<std::string> keys; // of the last two
};

// Gives what state_join gives for the two whole states, in time that follows the difference.
class difference_join : public sliced_work {
public:
    // `of` outlives this.
    explicit difference_join(const state_difference& of, const paging& pages = {})
        : join_({of.only_mine, of.mine.header.vector()},
                {of.only_theirs, of.theirs.header.vector()}, state_join::large_entries, pages),
          joined_(of.equal), pager_(pages) {
        repeat([this] {
            join_.step(slice_entries);
            return join_.done();
        });
        then([this] { differing_ = join_.take(); });
        for_each_entry(differing_, [this](const state_entry& one) {
            pager_.before_part(joined_, one.path.front());
            one.copy_to(joined_);
        });
        // Whether carried moments count depends on all entries of their key.
        repeat([this, next = of.keys.begin(), end = of.keys.end()]() mutable {
            for (std::size_t left = slice_entries; left > 0 && next != end; --left, ++next) {
                pager_.keep_budget(joined_);
                expiry_store moments = moments_of(*next);
                if (!moments.empty()) joined_.put_moments(*next, std::move(moments));
            }
            return next == end;
        });
    }

    // As in state_join, once it is not busy.
    [[nodiscard]] keyspace take() { return std::move(joined_); }
    [[nodiscard]] const std::vector<std::string>& changed() const { return join_.changed(); }
    [[nodiscard]] const dropped_by_join& dropped() const { return join_.dropped(); }

private:
    [[nodiscard]] expiry_store moments_of(std::string_view key) const {
        const read_scope pins(joined_);
        return joined_.moments_of(key);
    }

    state_join join_;
    keyspace differing_;
    keyspace joined_;
    job_pager pager_;
};

} // namespace weft
