#include "replica/attachments/area_attachments.hpp"

#include "replica/areas/area_report.hpp"
#include "replica/areas/area_set.hpp"
#include "replica/attachments/attachment_keeper.hpp"
#include "replica/core.hpp"
#include "replica/runtime/driver.hpp"

namespace weft {

// A release without attachments may have closed an area that lists some.
void start_attachments(area_set& areas, attachment_keeper& keeper) {
    keeper.start();
    for (const auto& [name, area] : areas.held()) {
        const std::optional<attachment_totals>& counted = area.summary.attachments;
        bool lacks =
            counted && counted->count > 0 && (counted->missing > 0 || !keeper.store().has_folder());
        bool has_unsent = areas.is_partial() && counted && counted->only_here > 0;
        bool may_have_lost = lacks && area.summary.pending && area.summary.pending->attachments > 0;
        bool is_cached =
            counted && counted->count > 0 && areas.member().options().attachment_cache_bytes > 0;
        if (area.summary.closed && (!counted || is_cached || has_unsent || may_have_lost ||
                                    (lacks && !areas.member().options().attachments_on_demand)))
            keeper.look_at(name);
    }
}

std::vector<attachment_totals> attachments_by_area(area_set& areas, attachment_keeper& keeper) {
    std::vector<attachment_totals> out{keeper.totals_of(areas.member())};
    for (const auto& [name, area] : areas.held()) {
        if (area.open) {
            out.push_back(keeper.totals_of(*area.open->engine));
        } else if (area.summary.attachments && area.summary.attachments->count > 0) {
            out.push_back(*area.summary.attachments);
            out.back().area = name;
            out.back().wanted =
                areas.member().options().attachments_on_demand || areas.hooks().is_device()
                    ? keeper.wanted_in(name)
                    : out.back().missing;
        }
    }
    std::erase_if(out, [](const attachment_totals& one) { return one.count == 0; });
    return out;
}

std::vector<std::string> names_with_attachments(area_set& areas) {
    auto has_table = [](driver& engine) {
        return engine.with_core([](core& c) { return has_attachment_table(c.state()); });
    };
    std::vector<std::string> out;
    if (has_table(areas.member())) out.emplace_back();
    for (const auto& [name, area] : areas.held()) {
        const std::optional<attachment_totals>& counted = area.summary.attachments;
        if (area.open ? has_table(*area.open->engine)
                      : !area.stopped && area.summary.hash != 0 && (!counted || counted->count > 0))
            out.push_back(name);
    }
    return out;
}

} // namespace weft
