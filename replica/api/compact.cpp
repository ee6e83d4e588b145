#include "replica/api/compact.hpp"

#include "replica/areas/driver_ties.hpp"
#include "replica/member/compaction.hpp"
#include "replica/runtime/driver.hpp"
#include "replica/runtime/waited_for.hpp"

namespace weft {

void compact(replica& area, std::function<void(result<compaction_report>)> done) {
    driver& engine = driver_of(area);
    const std::shared_ptr<driver> common = engine.closed() ? nullptr : common_driver_of(engine);
    if (!common) return done(fail(engine.why_closed()));
    auto begin = [name = area.area_name()](const auto& member, const auto& answer) {
        area_set& all = *ties_of(*member).all;
        std::vector<std::string> names = name.empty() ? all.names() : std::vector<std::string>();
        names.insert(names.begin(), name);
        compact_areas(all, std::move(names), answer);
    };
    common->post_while_open(std::move(done), begin);
}

result<compaction_report> compact(replica& area) {
    return blocking_call<compaction_report>(driver_of(area),
                                            [&](const auto& answer) { compact(area, answer); });
}

} // namespace weft
