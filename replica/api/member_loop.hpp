#pragma once
#include "replica/areas/area_set.hpp"
#include "replica/areas/driver_ties.hpp"
#include "replica/core.hpp"
#include "replica/runtime/driver.hpp"
#include "replica/runtime/waited_for.hpp"

// How calls of `replica` reach the area_set, which belongs to the member's loop.
namespace weft {

// Runs `work` on the member's loop, and gives its outcome.
template <class Outcome, class Work>
result<Outcome> on_loop_of(driver& member, Work work) {
    auto on_loop =
        member.with_open_core([&](core&) -> result<bool> { return member.run().in_loop_thread(); });
    if (!on_loop) return fail(on_loop.error());
    if (*on_loop) return work(*ties_of(member).all);
    return waited_for<result<Outcome>>([&](auto answer) {
        member.post_while_open<Outcome>(std::move(answer), [&](const auto& self, const auto& done) {
            done(work(*ties_of(*self).all));
        });
    });
}

// Calls `then` with that area once it has a channel in the link with each of its holders, or a little later.
void once_linked(replica& area, std::function<void(replica&)> then);

// Whether this thread is inside a transaction or a read of any area.
inline bool holds_an_area_lock(const driver& member) {
    return member.inside() || driver::entered_area() != nullptr;
}

} // namespace weft
