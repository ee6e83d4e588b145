#include "replica/api/rules_in_force.hpp"

#include "replica/api/member_loop.hpp"
#include "replica/runtime/slow_strategies.hpp"

#include <utility>

namespace weft {

result<void> adopt_rules(replica& any_area, rules fresh) {
    return blocking_call<void>(any_area.engine(), [&](auto answer) {
        adopt_rules(any_area, std::move(fresh), std::move(answer));
    });
}

void adopt_rules(replica& any_area, rules fresh, std::function<void(result<void>)> done) {
    any_area.engine().post_while_open<void>(
        std::move(done), [fresh = std::move(fresh)](const auto& engine, const auto& answer) {
            area_set& areas = *ties_of(*engine).all;
            if (!areas.is_running()) return answer(fail(errc::closed, "the replica is closed"));
            answer(areas.adopt_rules(watched(fresh, areas.member().environment())));
        });
}

} // namespace weft
