#include "recovery/archive/attachment_copy.hpp"

#include "recovery/archive/area_objects.hpp"
#include "recovery/archive/expiry.hpp"
#include "recovery/archive/repository.hpp"
#include "replica/api/replica.hpp"
#include "replica/member/engine_port.hpp"

#include <algorithm>
#include <iterator>

namespace weft {
namespace {

// A directory store would make the folders of a disk that is not mounted.
result<bool> put_if_repository_is_there(object_store& whole, object_store& area,
                                        const std::string& name, byte_view content) {
    auto about = read_about(whole);
    return about ? area.put(name, content) : fail(about.error());
}

} // namespace

template <class Outcome>
void attachment_copy::on_store(
    std::function<result<Outcome>(object_store& whole, object_store& area)> job,
    std::function<void(Outcome)> then) {
    auto outcome = std::make_shared<result<Outcome>>();
    work_.run([whole = whole_, area = area_, job = std::move(job),
               outcome] { *outcome = job(*whole, *open_area_objects(*whole, area)); },
              [weak = weak_from_this(), outcome, then = std::move(then)] {
                  auto self = weak.lock();
                  if (self)
                      *outcome ? then(std::move(**outcome)) : self->end(fail(outcome->error()));
              });
}

void attachment_copy::run(std::function<void(result<void>)> done) {
    done_ = std::move(done);
    next();
}

void attachment_copy::next() {
    auto member = member_.lock();
    if (!member || member->closed()) return;
    if (!pass_begun_) pass_begun_ = member->now();
    if (entries_.empty() && !added_.empty()) {
        auto some = added_.extract(added_.begin());
        area_ = some.key();
        are_entries_claimed_ = false;
        for (auto& [sha256, entry] : some.mapped()) entries_.push_back(std::move(entry));
    }
    if (entries_.empty() && !found_.empty()) return fetch_first();
    if (entries_.empty() && !stranded_.empty()) return find_stranded();
    if (entries_.empty() && unread_.empty() && !repeats_pass(member->now())) return end({});
    if (entries_.empty()) return read_entries(*member);
    if (!are_entries_claimed_) return claim_entries();
    const auto there = there_.find(area_);
    auto is_here = [&](const attachment_entry& one) {
        for (std::size_t i = 0; i < one.parts.size(); ++i) {
            if (!member->has_part(one.part(area_, i)) &&
                !there->second.contains(object_of_part(one.parts[i])))
                return false;
        }
        return true;
    };
    while (!entries_.empty()) {
        if (has_whole_attachment(there->second, entries_.front())) {
            if (is_of_archive) member->note_archived(area_, entries_.front());
            entries_.pop_front();
        } else if (!is_here(entries_.front())) {
            leave_first_out();
        } else {
            return copy_first();
        }
    }
    next();
}

// A backup needs its files only once its manifest is there. So those that a long pass has copied first may
// have expired by its end.
bool attachment_copy::repeats_pass(instant now) {
    const bool was_long = std::cmp_greater(now.ms_since(*pass_begun_), expiry_wait_ms / 2);
    if (is_of_archive || !was_long || !std::exchange(has_uploaded_, false)) return false;
    pass_begun_ = now;
    lacking_ = 0;
    unread_ = whole_areas_;
    return true;
}

// An object may be marked as expired, or gone since the listing. So it counts as there only if it is found
// after its mark was removed.
void attachment_copy::claim_entries() {
    constexpr std::size_t looked_up_max = 100; // for more, a listing is cheaper
    std::set<std::string> names;
    for (const attachment_entry& one : entries_) names.insert_range(objects_of_attachment(one));
    std::vector<std::string> trusted;
    if (const auto there = there_.find(area_); there != there_.end()) {
        std::ranges::copy_if(names, std::back_inserter(trusted),
                             [&](const std::string& one) { return there->second.contains(one); });
        for (const std::string& one : trusted) there->second.erase(one);
        if (trusted.size() > looked_up_max) there_.erase(there);
    }
    on_store<std::set<std::string>>(
        [names = std::move(names), trusted = std::move(trusted), lists = !there_.contains(area_)](
            object_store&, object_store& area) -> result<std::set<std::string>> {
            if (auto done = unmark_objects(area, names); !done) return fail(done.error());
            if (lists) return attachment_objects(area);
            std::set<std::string> found;
            for (const std::string& one : trusted) {
                if (area.get(one, 0, 1)) found.insert(one); // else it is stored again
            }
            return found;
        },
        [this](std::set<std::string> found) {
            there_[area_].merge(found);
            are_entries_claimed_ = true;
            next();
        });
}

// An area that cannot be opened is the business of those who copy its changes.
void attachment_copy::read_entries(engine_port& member) {
    area_ = unread_.extract(unread_.begin()).value();
    are_entries_claimed_ = false;
    auto opened = area_.empty() ? nullptr : member.open_area(area_).value_or(nullptr);
    if (area_.empty() || opened) {
        (opened ? engine_port::of(*opened) : member).with_state([this](locked_state& locked) {
            for_each_attachment_entry(locked.objects(), "", [this](attachment_entry one) {
                entries_.push_back(std::move(one));
                return true;
            });
        });
    }
    member.run().post([weak = weak_from_this()] { // links and callers come between two areas
        if (auto self = weak.lock()) self->next();
    });
}

void attachment_copy::find_stranded() {
    auto some = stranded_.extract(stranded_.begin());
    area_ = some.key();
    on_store<std::set<std::string>>(
        [](object_store&, object_store& area) { return attachment_objects(area); },
        [this, parts = std::move(some.mapped())](std::set<std::string> names) {
            for (const part_id& one : parts) {
                if (names.contains(object_of_part(one.hash))) found_.insert(one);
            }
            there_[area_] = std::move(names);
            next();
        });
}

// A part that cannot be read does not stop the others. A full disk is left to the member's own events.
void attachment_copy::fetch_first() {
    const part_id part = found_.extract(found_.begin()).value();
    area_ = part.area;
    auto read = std::make_shared<result<bytes>>();
    on_store<bool>(
        [part, read](object_store&, object_store& area) {
            return (*read = get_part(area, part)).has_value();
        },
        [this, part, read](bool is_read) {
            auto member = member_.lock();
            if (!member || member->closed() || member->has_part(part)) return next();
            if (!is_read) {
                member->report_unreturned_part(read->error());
                return next();
            }
            member->store_part(part, std::move(**read),
                               [weak = weak_from_this()](const result<void>& stored) {
                                   auto self = weak.lock();
                                   if (self && !stored) self->found_.clear();
                                   if (self) self->next();
                               });
        });
}

// Another member may have uploaded a part since the listing. For a large part it pays to look.
void attachment_copy::copy_first() {
    const attachment_entry& entry = entries_.front();
    std::set<std::string>& there = there_.at(area_);
    auto lacked = std::ranges::find_if(entry.parts, [&](const sha256_digest& one) {
        return !there.contains(object_of_part(one));
    });
    if (lacked == entry.parts.end()) {
        const std::string name = object_of_list(entry);
        return on_store<bool>(
            [name, content = encode_parts(entry)](object_store& whole, object_store& area) {
                return put_if_repository_is_there(whole, area, name, content);
            },
            [this, &there, name](bool) {
                there.insert(name);
                next();
            });
    }
    const part_id part = entry.part(area_, static_cast<std::size_t>(lacked - entry.parts.begin()));
    constexpr std::uint32_t looked_for_bytes_min = 256U << 10U;
    if (part.size < looked_for_bytes_min) return copy_part(part);
    on_store<bool>(
        [name = object_of_part(part.hash)](object_store&, object_store& area) {
            return area.get(name, 0, 1).has_value();
        },
        [this, &there, part](bool is_there) {
            if (!is_there) return copy_part(part);
            there.insert(object_of_part(part.hash));
            copy_first();
        });
}

void attachment_copy::copy_part(const part_id& part) {
    auto member = member_.lock();
    if (!member || member->closed()) return;
    member->read_part(part, [weak = weak_from_this(), part](result<bytes> data) {
        auto self = weak.lock();
        auto still = self ? self->member_.lock() : nullptr;
        if (!still || (!data && data.error().code == errc::closed)) return;
        if (!data) return still->has_part(part) ? self->end(fail(data.error())) : self->next();
        const std::string name = object_of_part(part.hash);
        self->on_store<bool>(
            [name, content = shared_bytes(std::move(*data))](object_store& whole,
                                                             object_store& area) {
                return put_if_repository_is_there(whole, area, name, content.view);
            },
            [copy = self.get(), name, size = part.size](bool is_new) {
                copy->there_.at(copy->area_).insert(name);
                if (is_new) copy->on_stored(size);
                copy->has_uploaded_ = copy->has_uploaded_ || is_new;
                copy->copy_first();
            });
    });
}

void attachment_copy::leave_first_out() {
    if (lacking_++ == 0) first_lacking_ = shown_attachment(area_, entries_.front());
    entries_.pop_front();
}

std::string attachment_copy::lacking() const {
    if (lacking_ == 0) return {};
    return "it lacks the bytes of " + first_lacking_ +
           (lacking_ == 1 ? "" : " and of " + std::to_string(lacking_ - 1) + " more") +
           ", which have not come to this member";
}

} // namespace weft
