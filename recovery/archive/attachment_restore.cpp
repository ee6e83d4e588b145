#include "recovery/archive/attachment_restore.hpp"

#include "recovery/archive/area_objects.hpp"
#include "recovery/archive/unlisted_references.hpp"
#include "replica/attachments/part_files.hpp"

namespace weft {
namespace {

constexpr std::size_t lost_attachments_named_max = 100;

// Gives why a part is lost; empty if none is. The others are written all the same: a peer may have the rest.
result<std::string> restore_parts(object_store& store, const std::set<std::string>& objects,
                                  const std::string& area, const attachment_entry& entry,
                                  disk* folder, const std::function<void()>& moved) {
    std::string lost;
    std::set<part_id> drafts;
    for (std::size_t i = 0; i < entry.parts.size(); ++i) {
        const part_id part = entry.part(area, i);
        if (!objects.contains(object_of_part(part.hash))) {
            lost = "the archive does not have all its bytes";
        } else if (folder != nullptr && !drafts.contains(part)) {
            auto data = get_part(store, part);
            auto written =
                data ? append_to_draft(*folder, part, draft_tag{}, 0, *data) : fail(data.error());
            if (!written && (data || data.error().code != errc::log_damaged))
                return fail(written.error());
            if (written) drafts.insert(part);
            if (!written) lost = written.error().detail;
            moved();
        }
    }
    auto named = drafts.empty() ? result<void>()
                                : publish_drafts(*folder, std::vector(drafts.begin(), drafts.end()),
                                                 draft_tag{});
    if (!named) return fail(named.error());
    return lost;
}

} // namespace

result<void> restore_attachments(object_store& whole, const std::string& area,
                                 const keyspace& state, disk* into, restore_report& report,
                                 const progress_function& progress) {
    auto leave_out = [&](const attachment_entry& one, const std::string& why) {
        if (report.lost_attachments++ < lost_attachments_named_max)
            report.lost_attachment_names.push_back(shown_attachment(area, one) + ": " + why);
    };
    for (const attachment_entry& one : unlisted_references(state))
        leave_out(one, "the area had only its reference");
    if (!has_attachment_table(state)) return {};
    std::vector<attachment_entry> entries;
    for_each_attachment_entry(state, "", [&](attachment_entry one) {
        entries.push_back(std::move(one));
        return true;
    });
    auto store = open_area_objects(whole, area);
    auto objects = attachment_objects(*store);
    if (!objects) return fail(objects.error());
    auto folder =
        into == nullptr ? result<std::unique_ptr<disk>>() : into->folder(attachments_folder, true);
    if (!folder) return fail(folder.error());
    for (std::size_t done = 0; done < entries.size(); ++done) {
        const attachment_entry& one = entries[done];
        auto lost = restore_parts(*store, *objects, area, one, folder->get(), [&] {
            if (progress) progress("attachments", done, entries.size());
        });
        if (!lost)
            return fail(lost.error().code,
                        lost.error().detail + ". --without-attachments restores the rest");
        if (lost->empty()) {
            ++report.attachments;
            report.attachment_bytes += one.size;
        } else {
            leave_out(one, *lost);
        }
    }
    return {};
}

} // namespace weft
