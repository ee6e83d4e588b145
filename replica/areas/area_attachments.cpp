// What an area_set and an engine_port do with the attachment_keeper.
#include "base/limits.hpp"
#include "base/reserved_key.hpp"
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
        bool has_unsent = partial_ && counted && counted->only_here > 0;
        bool is_cached =
            counted && counted->count > 0 && member_->options().attachment_cache_bytes > 0;
        if (area.summary.closed && (!counted || is_cached || has_unsent ||
                                    (lacks && !member_->options().attachments_on_demand)))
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
            out.back().wanted = member_->options().attachments_on_demand || devices_.own
                                    ? attachments_->wanted_in(name)
                                    : out.back().missing;
        }
    }
    std::erase_if(out, [](const attachment_totals& one) { return one.count == 0; });
    return out;
}

std::vector<std::string> area_set::areas_with_attachments() {
    auto has_table = [](driver& engine) {
        return engine.with_core([](core& c) { return has_attachment_table(c.state()); });
    };
    std::vector<std::string> out;
    if (has_table(*member_)) out.emplace_back();
    for (const auto& [name, area] : held_) {
        const std::optional<attachment_totals>& counted = area.summary.attachments;
        if (area.open ? has_table(*area.open->engine)
                      : !area.stopped && area.summary.hash != 0 && (!counted || counted->count > 0))
            out.push_back(name);
    }
    return out;
}

result<void> locked_state::list_attachment(const attachment_entry& entry, const std::string& key) {
    result<void> done;
    for (const catalogue_write& one : writes_of_attaching(entry, "", key)) {
        if (done) done = core_.data.changes.write_reserved(attachments_key, one);
    }
    return done;
}

std::vector<std::string> engine_port::areas_with_attachments() {
    return driver_.ties().all->areas_with_attachments();
}

attachment_entries engine_port::take_whole_attachments() {
    return driver_.ties().all->attachments().take_whole();
}

void engine_port::note_archived(const std::string& area, const attachment_entry& entry) {
    driver_.ties().all->attachments().note_archived(area, entry);
}

void engine_port::forget_archived_attachments() {
    driver_.ties().all->attachments().forget_archived();
}

std::vector<part_id> engine_port::stranded_parts() const {
    return driver_.ties().all->attachments().stranded_parts();
}

void engine_port::report_unreturned_part(const error& why) {
    driver_.ties().all->attachments().on_archive_failed(why);
}

bool engine_port::has_part(const part_id& part) const {
    return driver_.ties().all->attachments().store().has(part);
}

void engine_port::read_part(const part_id& part, std::function<void(result<bytes>)> done) {
    driver_.ties().all->attachments().store().read(part, {}, nullptr, std::move(done));
}

void engine_port::store_part(const part_id& part, bytes data,
                             std::function<void(result<void>)> done) {
    attachment_keeper& keeper = driver_.ties().all->attachments();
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

} // namespace weft
