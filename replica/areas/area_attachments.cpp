// What an area_set does for its attachment_keeper.
#include "base/limits.hpp"
#include "replica/areas/area_set.hpp"
#include "replica/areas/attachment_keeper.hpp"
#include "replica/core.hpp"
#include "replica/runtime/driver.hpp"

namespace weft {

// A release without attachments may have closed an area that lists some.
void area_set::start_attachments(std::function<std::unique_ptr<worker>(loop&)> make_worker) {
    attachments_ = std::make_shared<attachment_keeper>(*this, *member_, std::move(make_worker));
    attachments_->start();
    for (const auto& [name, area] : held_) {
        const std::optional<attachment_totals>& counted = area.summary.attachments;
        bool lacks = counted && counted->count > 0 &&
                     (counted->missing > 0 || !attachments_->store().has_folder());
        if (area.summary.closed &&
            (!counted || (lacks && !member_->options().attachments_on_demand)))
            attachments_->look_at(name);
    }
}

void area_set::on_part_frame(session_id over, byte_view content) {
    auto frame = decode_area_frame(content);
    if (!frame)
        return member_->with_core(
            [&](core& c) { c.links.session_teardown.drop(over, frame.error(), true); });
    if (const auto* said = std::get_if<part_frame>(&*frame)) attachments_->on_frame(over, *said);
}

bool area_set::is_held_at(session_id peer, const std::string& name) {
    const area_offers::peer* found = offers_.find(peer);
    return found != nullptr && found->has(name);
}

bool area_set::may_open_now(const std::string& name) const {
    return name.empty() || open_.contains(name) || open_.size() < limits::areas_open_max * 7 / 8;
}

std::vector<attachment_totals> area_set::attachments_by_area() {
    std::vector<attachment_totals> out{attachments_->totals_of(*member_)};
    for (const auto& [name, area] : held_) {
        if (area.open) {
            out.push_back(attachments_->totals_of(*area.open->engine));
        } else if (area.summary.attachments && area.summary.attachments->count > 0) {
            out.push_back(*area.summary.attachments);
            out.back().area = name;
            out.back().wanted = member_->options().attachments_on_demand
                                    ? attachments_->wanted_in(name)
                                    : out.back().missing;
        }
    }
    std::erase_if(out, [](const attachment_totals& one) { return one.count == 0; });
    return out;
}

} // namespace weft
