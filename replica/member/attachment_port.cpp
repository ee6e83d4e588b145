// What jobs and the simulator may do with attachments.
#include "base/reserved_key.hpp"
#include "replica/areas/area_report.hpp"
#include "replica/areas/driver_ties.hpp"
#include "replica/attachments/area_attachments.hpp"
#include "replica/core.hpp"
#include "replica/member/local_member.hpp"
#include "replica/runtime/driver.hpp"

#include <algorithm>

namespace weft {

result<void> locked_state::list_attachment(const attachment_entry& entry, const std::string& key) {
    result<void> done;
    for (const catalogue_write& one : writes_of_attaching(entry, "", key)) {
        if (done) done = core_.data.changes.write_reserved(attachments_key, one);
    }
    return done;
}

std::vector<std::string> engine_port::areas_with_attachments() {
    return names_with_attachments(*ties_of(driver_).all);
}

attachment_entries engine_port::take_whole_attachments() {
    return local_member_of(driver_).attachments().take_whole();
}

void engine_port::note_archived(const std::string& area, const attachment_entry& entry) {
    local_member_of(driver_).attachments().note_archived(area, entry);
}

void engine_port::forget_archived_attachments() {
    local_member_of(driver_).attachments().forget_archived();
}

std::vector<part_id> engine_port::stranded_parts() const {
    return local_member_of(driver_).attachments().stranded_parts();
}

void engine_port::report_unreturned_part(const error& why) {
    local_member_of(driver_).attachments().on_archive_failed(why);
}

bool engine_port::has_part(const part_id& part) const {
    return local_member_of(driver_).attachments().store().has(part);
}

void engine_port::read_part(const part_id& part, std::function<void(result<bytes>)> done) {
    local_member_of(driver_).attachments().store().read(part, {}, nullptr, std::move(done));
}

void engine_port::store_part(const part_id& part, bytes data,
                             std::function<void(result<void>)> done) {
    attachment_keeper& keeper = local_member_of(driver_).attachments();
    if (auto room = keeper.store().check_room(data.size()); !room) return done(room);
    const draft_tag tag = keeper.new_draft_tag();
    keeper.store().run<void>(
        [part, tag, whole = shared_bytes(std::move(data))](disk& folder) {
            return append_to_draft(folder, part, tag, 0, whole.view);
        },
        [&keeper, part, tag, done = std::move(done)](const result<void>& written) {
            written ? keeper.store().publish({part}, tag, true, done) : done(written);
        });
}

bool engine_port::has_same_areas(engine_port& other) {
    area_set& ours = *ties_of(driver_).all;
    area_set& theirs = *ties_of(other.driver_).all;
    auto is_shared = [&](const std::string& area) {
        return theirs.holds(area) && ours.hooks().may_read(area) && theirs.hooks().may_read(area);
    };
    for (const std::string& area : ours.names()) {
        if (is_shared(area) && state_hash_of(ours, area) != state_hash_of(theirs, area))
            return false;
    }
    return std::ranges::none_of(
        local_member_of(ours).attachments().wanted_parts(),
        [&](const part_id& part) { return is_shared(part.area) && other.has_part(part); });
}

} // namespace weft
