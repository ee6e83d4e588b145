#include "recovery/archive/attachment_return.hpp"

#include "base/limits.hpp"
#include "recovery/archive/area_objects.hpp"
#include "replica/member/engine_port.hpp"

namespace weft {

void attachment_return::want(const keyspace& state, std::string_view key) {
    std::set<std::string> hashes;
    add_referenced_hashes(state, key, hashes);
    for (const std::string& one : hashes) wanted_[one].emplace_back(key);
}

void attachment_return::run(bool fetches_unkept,
                            const std::function<result<std::shared_ptr<object_store>>()>& open,
                            std::function<void()> done) {
    done_ = std::move(done);
    area_.lock()->with_state([&](locked_state& locked) {
        std::erase_if(wanted_, [&](const auto& e) {
            auto entry = find_attachment_entry(locked.objects(), e.first);
            return entry && !(fetches_unkept && entry->kept_by.empty());
        });
    });
    if (!wanted_.empty()) whole_ = open();
    next();
}

template <class Outcome>
void attachment_return::on_store(std::function<result<Outcome>(object_store&)> job,
                                 std::function<void(Outcome)> then) {
    auto outcome = std::make_shared<result<Outcome>>();
    work_.run(
        [whole = whole_, area = area_.lock()->area(), job = std::move(job), outcome] {
            *outcome = whole ? job(*open_area_objects(**whole, area)) : fail(whole.error());
        },
        [weak = weak_from_this(), outcome, then = std::move(then)] {
            auto self = weak.lock();
            auto area = self ? self->area_.lock() : nullptr;
            if (!area || area->closed()) return;
            *outcome ? then(std::move(**outcome)) : self->give_up(outcome->error().detail);
        });
}

void attachment_return::next() {
    if (wanted_.empty()) return done_();
    on_store<attachment_entry>(
        [objects = objects_,
         sha256 = wanted_.begin()->first](object_store& store) -> result<attachment_entry> {
            if (!*objects) *objects = attachment_objects(store);
            auto found = **objects ? get_attachment_list(store, ***objects, sha256)
                                   : fail((*objects)->error());
            if (!found) return fail(found.error());
            if (*found && has_whole_attachment(***objects, **found)) return std::move(**found);
            return fail(errc::not_found, "the archive does not have it");
        },
        [this](const attachment_entry& entry) {
            auto listed = list(entry); // first, so nothing takes the parts for unused
            listed ? fetch(entry, 0) : give_up(listed.error().detail);
        });
}

result<void> attachment_return::list(const attachment_entry& entry) {
    auto listed = area_.lock()->with_state([&](locked_state& locked) {
        return locked.change([&] {
            result<void> done;
            for (const std::string& key : wanted_.begin()->second) {
                if (done) done = locked.list_attachment(entry, key);
            }
            return done;
        });
    });
    return listed ? result<void>() : fail(listed.error());
}

// Once a collected file is listed again, a member whose archive has it fetches it.
void attachment_return::leave_to_others() {
    auto area = area_.lock();
    if (!area || area->closed()) return;
    auto entry = area->with_state([this](locked_state& locked) {
        return find_attachment_entry(locked.objects(), wanted_.begin()->first,
                                     collected_entries::included);
    });
    if (entry && entry->collected_ms) (void)list(*entry); // the report names it in any case
}

void attachment_return::fetch(const attachment_entry& entry, std::size_t index) {
    auto area = area_.lock();
    if (!area || area->closed()) return;
    if (index == entry.parts.size()) {
        ++report_.returned_attachments;
        wanted_.erase(wanted_.begin());
        return next();
    }
    const part_id part = entry.part(area->area(), index);
    auto go_on = [weak = weak_from_this(), entry, index](const result<void>& stored) {
        auto self = weak.lock();
        if (!self || (!stored && stored.error().code == errc::closed)) return;
        stored ? self->fetch(entry, index + 1) : self->give_up(stored.error().detail);
    };
    on_store<bytes>([part](object_store& store) { return get_part(store, part); },
                    [this, part, go_on](bytes data) {
                        area_.lock()->store_part(part, std::move(data), go_on);
                    });
}

void attachment_return::give_up(const std::string& why) {
    leave_to_others();
    auto lost = wanted_.extract(wanted_.begin());
    if (report_.lost_attachments++ < limits::reverted_keys_listed_max) {
        report_.lost_attachment_names.push_back(
            shown_attachment("", {.sha256 = lost.key(), .keys = std::move(lost.mapped())}) + ": " +
            why);
    }
    next();
}

} // namespace weft
