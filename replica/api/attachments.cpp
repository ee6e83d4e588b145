#include "replica/api/attachments.hpp"

#include "base/limits.hpp"
#include "base/reserved_key.hpp"
#include "replica/api/attachment_commits.hpp"
#include "replica/api/caller_acknowledges.hpp"
#include "replica/api/member_loop.hpp"
#include "replica/api/weak_replica.hpp"
#include "replica/areas/driver_ties.hpp"
#include "replica/attachments/area_attachments.hpp"
#include "replica/member/local_member.hpp"
#include "replica/state/object_content.hpp"
#include "replica/state/shown_objects.hpp"

#include <algorithm>
#include <charconv>
#include <mutex>

namespace weft {
namespace {

// The replica of an area, which stays in memory while the result lives.
result<std::shared_ptr<replica>> kept_area(const replica& area) {
    auto out = weak_replica(area).lock();
    if (out && driver_of(**out).closed()) return fail(driver_of(**out).why_closed());
    return out;
}

// Runs `use` on the loop, with the member's keeper and `done`.
template <class Outcome, class Use>
void post_to_keeper(replica& area, std::function<void(result<Outcome>)> done, Use use) {
    driver_of(area).post_while_open(std::move(done),
                                    [use = std::move(use)](const auto& self, const auto& answer) {
                                        use(local_member_of(*self).attachments(), answer);
                                    });
}

// The same, waited for. `use` returns the outcome.
template <class Outcome, class Use>
result<Outcome> ask_area_set(replica& area, Use use) {
    std::shared_ptr<driver> member = common_driver_of(driver_of(area));
    if (!member) return fail(errc::closed, "the replica is closed");
    if (holds_an_area_lock(*member))
        return fail(errc::nested_transaction,
                    "attachments cannot be used inside a transaction or a read");
    return on_loop_of<Outcome>(*member, use);
}

template <class Outcome, class Start>
result<Outcome> wait_on(replica& area, Start start) {
    return blocking_call<Outcome>(driver_of(area), start);
}

result<untyped_handle> handle_of_place(const object_scope& in, const attachment_place& where) {
    result<untyped_handle> out = in.untyped(where.key);
    for (const std::string& field : where.fields) {
        auto types = out ? out->types() : fail(out.error());
        if (!types) return fail(types.error());
        std::uint64_t position = 0;
        bool is_position =
            !types->empty() && types->front().kind == type_kind::list && !is_object_name(field);
        if (is_position &&
            std::from_chars(field.data(), field.data() + field.size(), position).ptr !=
                field.data() + field.size())
            return fail(errc::invalid_argument,
                        out->place() + " is a list: expected a position, counted from 0");
        out = is_position ? out->object_at(position) : out->field(field);
    }
    return out;
}

// `in` is the area, or its transaction.
result<attachment> reference_at(const replica& area, const object_scope& in,
                                const attachment_place& where) {
    auto place = handle_of_place(in, where);
    if (!place) return fail(place.error());
    bool is_there = false;
    std::optional<value> content;
    auto read = place->inspect([&](const state_view& now, std::span<const std::string_view> path) {
        for (type_id type : shown_types(now, path)) {
            is_there = true;
            if (!content && is_register(type.kind))
                content = one_value_in(*now.objects.find(path, type), path, type, now.conflicts);
        }
    });
    if (read && !is_there) read = area.check_synced();
    if (!read) return fail(read.error());
    if (!is_there) return fail(errc::not_found, "nothing is under " + place->place());
    auto out = attachment::parse(content ? content->as_text().value_or("") : "");
    if (!out) out.error().detail = place->place() + " holds no reference to an attachment";
    return out;
}

result<void> check_document(const transaction& t, const std::string& key) {
    bool is_there = false;
    auto read = t.untyped(key).inspect(
        [&](const state_view& now, auto) { is_there = now.objects.is_document(key); });
    if (!read || is_there) return read;
    return fail(errc::not_found,
                "there is no document '" + key + "': write it before you attach to it");
}

result<attachment_entry> listed_entry(replica& area, std::string_view sha256) {
    if (!is_sha256_hex(sha256))
        return fail(errc::invalid_argument, "a SHA-256 has 64 hexadecimal digits in lower case");
    std::optional<attachment_entry> out;
    auto read =
        area.read([&](const state_view& now) { out = find_attachment_entry(now.objects, sha256); });
    if (out) return std::move(*out);
    if (read) read = area.check_synced();
    if (!read) return fail(read.error());
    const std::string& name = area.area_name();
    return fail(errc::not_found, (name.empty() ? "the common area" : "area '" + name + "'") +
                                     " has no attachment " + std::string(sha256) +
                                     ". Its file was attached in another area or by a void change, "
                                     "or was collected while no value named it: attach it again");
}

result<attachment_entry> listed_entry(replica& area, const attachment& what) {
    auto out = listed_entry(area, what.sha256);
    if (!out || out->size == what.size) return out;
    return fail(errc::not_found, "attachment " + what.sha256 + " has " + std::to_string(out->size) +
                                     " bytes, and the reference says " + std::to_string(what.size));
}

// Inside of a transaction of that area.
result<void> write_entry(replica& area, const std::vector<catalogue_write>& writes) {
    core& open = driver_of(area).unlocked_core();
    result<void> done;
    for (const catalogue_write& one : writes) {
        if (done) done = open.data.changes.write_reserved(attachments_key, one);
    }
    return done;
}

// A text or a list would take the reference as an edit, and concurrent ones would be mixed.
result<void> write_reference(transaction& t, const attachment_place& where,
                             const attachment& what) {
    transaction::blind_reads blind(t);
    auto place = handle_of_place(t, where);
    auto types = place ? place->types() : fail(place.error());
    if (!types) return fail(types.error());
    if (!types->empty() && !is_register(types->front().kind)) {
        return fail(errc::wrong_type, place->place() + " is a " + to_string(types->front()) +
                                          ", and a reference needs a register: name a field");
    }
    return place->set(what.text());
}

// On a device, the notes of members may be among the changes that a restored cluster has lost. On the loop.
result<void> check_notes_hold(replica& area, const attachment& what,
                              const std::shared_ptr<attachment_keeper::file_proof>& proof) {
    std::shared_ptr<driver> member = common_driver_of(driver_of(area));
    if (!member || !member->options().is_device()) return {};
    area_set& all = *ties_of(*member).all;
    auto unknown = [&](const std::string& why) {
        return fail(errc::timed_out, "it is not known whether a member still has attachment " +
                                         what.sha256 + ": " + why);
    };
    const bool may_ask = all.hooks().may_read(area.area_name());
    for (const device_wait& one : local_member_of(all).device()->status_of_device(*member).waits) {
        const errc why = one.why.code;
        bool differs =
            why == errc::not_here_yet || why == errc::outdated || why == errc::dot_reused;
        if (one.area.empty() || (one.area == area.area_name() && (differs || !may_ask)))
            return unknown(one.why.detail);
    }
    if (!may_ask ||
        local_member_of(all).attachments().is_shown(driver_of(area), what.sha256, proof))
        return {};
    return unknown("no linked member has shown it");
}

result<void> check_attachment_size(std::uint64_t size) {
    if (size <= limits::attachment_bytes_max) return {};
    return fail(errc::over_limit, "an attachment may have at most 4 GiB (" +
                                      std::to_string(limits::attachment_bytes_max) +
                                      " bytes): split the file");
}

} // namespace

// ---- uploads

struct attachment_upload::state : std::enable_shared_from_this<state> {
    state(std::shared_ptr<replica> of, attachment_place at, upload_options options)
        : area(std::move(of)), where(std::move(at)), how(std::move(options)) {}
    state(const state&) = delete;
    state& operator=(const state&) = delete;
    // NOLINTNEXTLINE(bugprone-exception-escape): of lack of memory only, and then it should end
    ~state() {
        if (spooled > 0) drafts.insert(unfinished_part(area->area_name()));
        if (drafts.empty()) return;
        auto member = common_driver_of(driver_of(*area));
        if (!member) return;
        member->post_while_open<void>(
            [](const result<void>&) {},
            [all = std::move(drafts), of = tag](const auto& self, const auto&) {
                local_member_of(*self).attachments().store().discard({all.begin(), all.end()}, of);
            });
    }

    // Writes entry and reference; with `only_tries` nothing stays.
    result<commit> write(const attachment_entry& of, bool only_tries) const {
        const caller_acknowledges later;
        return area->transact([&](transaction& t) -> result<void> {
            auto done = write_entry(*area, writes_of_attaching(of, area->name(), where.key));
            // After a crash, a peer must not bring back a reference to bytes that no entry here protects.
            if (!only_tries) driver_of(*area).unlocked_core().data.history.spends();
            if (done && how.condition) done = how.condition(reference_at(*area, t, where));
            if (done && how.in_document) done = check_document(t, where.key);
            if (done && how.writes_reference)
                done = write_reference(t, where, {of.sha256, of.size, how.media_type});
            return done && only_tries ? fail(errc::aborted, "only tried") : done;
        });
    }

    struct piece {
        shared_bytes data;
        bool ends_part = true;
    };
    // Takes what is unstored. Under the mutex.
    piece cut(bool ends_part) {
        cut_bytes = ends_part ? 0 : cut_bytes + unstored.size();
        return {shared_bytes(std::exchange(unstored, {})), ends_part};
    }

    // Stores pieces in drafts, one after the other. On the loop.
    void store(attachment_keeper& keeper, std::vector<piece> parts,
               const part_store::answer<void>& done) {
        if (failure) return done(fail(*failure));
        if (parts.empty()) return done({});
        const shared_bytes data = parts.front().data;
        const bool ends_part = parts.front().ends_part;
        parts.erase(parts.begin());
        if (tag == draft_tag{}) tag = keeper.new_draft_tag();
        std::uint64_t stored = entry.parts.size() * limits::attachment_part_bytes + spooled;
        std::uint64_t to_come = how.size.value_or(0) - std::min(how.size.value_or(0), stored);
        if (auto room =
                keeper.store().check_room(std::max<std::uint64_t>(data.view.size(), to_come));
            !room) {
            failure = room.error();
            return done(room);
        }
        const std::uint32_t before = spooled;
        spooled = ends_part ? 0 : before + static_cast<std::uint32_t>(data.view.size());
        auto job = [name = area->area_name(), data, ends_part, before,
                    of = tag](disk& folder) -> result<part_id> {
            if (ends_part) return finish_draft(folder, name, of, before, data.view);
            if (auto written =
                    append_to_draft(folder, unfinished_part(name), of, before, data.view);
                !written)
                return fail(written.error());
            return unfinished_part(name);
        };
        keeper.store().run<part_id>(job,
                                    [self = shared_from_this(), &keeper, parts = std::move(parts),
                                     done](const result<part_id>& part) {
                                        if (part && part->size > 0) {
                                            self->entry.parts.push_back(part->hash);
                                            self->drafts.insert(*part);
                                        } else if (!part) {
                                            self->failure = part.error();
                                        }
                                        self->store(keeper, parts, done);
                                    });
    }

    // Stores the last part, and gives all parts their names.
    void seal(std::function<void(result<void>)> done) {
        std::vector<piece> last;
        {
            std::lock_guard hold(mutex);
            if (!std::exchange(is_sealed, true)) entry.sha256 = to_hex(hasher.finish());
            if (!unstored.empty() || cut_bytes > 0) last.push_back(cut(true));
        }
        post_to_keeper(
            *area, std::move(done),
            [self = shared_from_this(), last](attachment_keeper& keeper, const auto& answer) {
                self->store(keeper, last, [self, &keeper, answer](const result<void>& stored) {
                    // Parts must not appear in an area that is being released.
                    auto may = stored ? driver_of(*self->area).takes_writes() : stored;
                    self->failure =
                        may ? error{errc::closed, "this upload is finished"} : may.error();
                    if (!may || self->drafts.empty()) return answer(may);
                    self->pin = keeper.pin();
                    auto all = std::exchange(self->drafts, {});
                    keeper.store().publish({all.begin(), all.end()}, self->tag, false, answer);
                });
            });
    }

    result<attached> commit_sealed(const result<void>& sealed) {
        auto made = sealed ? write(entry, false) : fail(sealed.error());
        pin.reset();
        if (!made) return fail(made.error());
        const attachment what{entry.sha256, entry.size, how.media_type};
        return attached{what, attachment_commits::covering(*area, what, std::move(*made))};
    }

    const std::shared_ptr<replica> area;
    const attachment_place where;
    const upload_options how;
    // The caller still hashes when the loop answers, and the next call may come from there.
    std::recursive_mutex mutex;
    sha256_hasher hasher;
    bytes unstored;
    std::size_t cut_bytes = 0; // of the same part, before those
    bool is_sealed = false;
    attachment_entry entry;    // the loop adds the parts
    std::shared_ptr<void> pin; // from when the parts get their names until the change is made
    // Only the loop uses the rest.
    std::set<part_id> drafts;
    std::uint32_t spooled = 0; // bytes in the draft of the unfinished part
    draft_tag tag{};
    std::optional<error> failure;
};

result<attachment_upload> attachment_upload::begin(const replica& area, attachment_place where,
                                                   upload_options how) {
    auto kept = kept_area(area);
    auto type = kept ? plain_media_type(how.media_type) : fail(kept.error());
    if (!type) return fail(type.error());
    how.media_type = std::move(*type);
    if (auto fits = check_attachment_size(how.size.value_or(0)); !fits) return fail(fits.error());
    attachment_entry like{to_hex(sha256_digest{}),
                          std::max<std::uint64_t>(how.size.value_or(0), 1)};
    like.parts.resize((like.size - 1) / limits::attachment_part_bytes + 1);
    auto shared = std::make_shared<state>(std::move(*kept), std::move(where), std::move(how));
    auto tried = shared->write(like, true);
    if (!tried &&
        tried.error().code == errc::over_budget) { // unless it is a file that the area has already
        (void)area.read([&](const state_view& now) {
            for_each_attachment_entry(now.objects, "", [&](attachment_entry one) {
                if (one.size == like.size) like = std::move(one);
                return true;
            });
        });
        tried = shared->write(like, true);
    }
    if (!tried && tried.error().code != errc::aborted) return fail(tried.error());
    return attachment_upload(std::move(shared));
}

void attachment_upload::append(byte_view data, std::function<void(result<void>)> done) {
    std::shared_ptr<state> self = state_;
    std::lock_guard hold(self->mutex);
    result<void> takes = self->is_sealed ? fail(errc::closed, "this upload is finished")
                                         : check_attachment_size(self->entry.size += data.size());
    constexpr std::size_t spooled_bytes_min = 8U << 10U;
    std::vector<state::piece> whole;
    for (byte_view rest = data; takes && !rest.empty();) {
        bytes& part = self->unstored;
        byte_view some = rest.first(
            std::min(rest.size(), limits::attachment_part_bytes - self->cut_bytes - part.size()));
        if (!self->how.saves_memory && self->entry.size > limits::attachment_part_bytes)
            part.reserve(limits::attachment_part_bytes);
        part.insert(part.end(), some.begin(), some.end());
        rest = rest.subspan(some.size());
        const bool ends_part = self->cut_bytes + part.size() == limits::attachment_part_bytes;
        if (ends_part || (self->how.saves_memory && part.size() >= spooled_bytes_min &&
                          self->how.size != self->entry.size))
            whole.push_back(self->cut(ends_part));
    }
    post_to_keeper(*self->area, std::move(done),
                   [self, takes, whole](attachment_keeper& keeper, const auto& answer) {
                       if (!takes && !self->failure) self->failure = takes.error();
                       self->store(keeper, whole, answer);
                   });
    if (takes) self->hasher.add(data); // meanwhile the worker hashes and writes the parts
}

result<void> attachment_upload::append(byte_view data) {
    return wait_on<void>(*state_->area, [&](auto answer) { append(data, std::move(answer)); });
}

void attachment_upload::finish(std::function<void(result<attached>)> done) {
    state_->seal([self = state_, done = std::move(done)](const result<void>& sealed) {
        done(self->commit_sealed(sealed));
    });
}

result<attached> attachment_upload::finish() {
    auto out = state_->commit_sealed(
        wait_on<void>(*state_->area, [&](auto answer) { state_->seal(std::move(answer)); }));
    const auto reached =
        out ? attachment_commits::acknowledged(*state_->area, out->made) : fail(out.error());
    return reached ? out : fail(reached.error());
}

// ---- readers

struct attachment_reader::state {
    std::shared_ptr<replica> area;
    std::shared_ptr<const attachment_entry> entry;
    std::uint64_t offset = 0;
    std::shared_ptr<sha256_hasher> hasher = {}; // if the whole file is to be checked
    std::size_t piece_bytes = SIZE_MAX;
    std::size_t checked_index = SIZE_MAX; // of the part that was read last

    [[nodiscard]] std::size_t index() const { return offset / limits::attachment_part_bytes; }

    result<bytes> take(result<bytes> part) {
        if (!part) return part;
        if (hasher && index() != checked_index && index() + 1 == entry->parts.size() &&
            to_hex(std::exchange(hasher, std::make_shared<sha256_hasher>())->finish()) !=
                entry->sha256) {
            return fail(errc::bad_message,
                        "the parts that a device has listed for attachment " + entry->sha256 +
                            " do not have that hash. Attach the file again at a member");
        }
        checked_index = index();
        offset += part->size();
        return part;
    }
};

// Members are trusted to list the right parts, and the hash of an only part is that of the file.
result<attachment_reader> attachment_reader::open(const replica& area, const attachment& what,
                                                  std::uint64_t offset) {
    auto kept = kept_area(area);
    auto entry = kept ? listed_entry(**kept, what) : fail(kept.error());
    if (!entry) return fail(entry.error());
    auto shared =
        std::make_shared<state>(state{*kept, std::make_shared<attachment_entry>(*entry), offset});
    if (offset == 0 && entry->parts.size() > 1 &&
        (entry->attached_by.empty() || std::ranges::any_of(entry->attached_by, is_device_name)))
        shared->hasher = std::make_shared<sha256_hasher>();
    return attachment_reader(std::move(shared));
}

void attachment_reader::set_piece_bytes(std::size_t size) {
    state_->piece_bytes = std::max<std::size_t>(size, 1);
}

void attachment_reader::next(std::int64_t timeout_ms, std::function<void(result<bytes>)> done) {
    post_to_keeper(
        *state_->area, std::move(done),
        [self = state_, timeout_ms](attachment_keeper& keeper, const auto& answer) {
            if (self->offset >= self->entry->size) return answer(bytes());
            keeper.read(
                {self->area->area_name(),
                 self->entry,
                 self->index(),
                 {static_cast<std::uint32_t>(self->offset % limits::attachment_part_bytes),
                  self->piece_bytes},
                 self->index() == self->checked_index,
                 driver_of(*self->area).now().after_ms(timeout_ms),
                 self->hasher,
                 [self, answer](result<bytes> part) { answer(self->take(std::move(part))); }});
        });
}

result<bytes> attachment_reader::next(std::int64_t timeout_ms) {
    return wait_on<bytes>(*state_->area, [&](auto answer) { next(timeout_ms, std::move(answer)); });
}

// ---- references

result<attachment> attachment_at(const replica& area, const attachment_place& where) {
    return reference_at(area, area, where);
}

result<attachment> attachment_under(const replica& area, std::string_view key,
                                    const std::string& sha256) {
    std::optional<attachment> out;
    auto read = area.read([&](const keyspace& state) {
        if (!is_reserved(key) && !state.is_hidden(key)) out = reference_under(state, key, sha256);
    });
    if (!read) return fail(read.error());
    if (!out)
        return fail(errc::not_found,
                    "'" + std::string(key) + "' holds no reference with that SHA-256");
    return std::move(*out);
}

result<commit> attach_again(const replica& area, const attachment_place& where,
                            const attachment& what) {
    auto kept = kept_area(area);
    if (!kept) return fail(kept.error());
    if (auto valid = attachment::parse(what.text()); !valid) return fail(valid.error());
    const auto write = [&](transaction& t) -> result<void> {
        auto entry = listed_entry(**kept, what);
        if (!entry) return fail(entry.error());
        auto done = write_entry(**kept, writes_of_attaching(*entry, "", where.key));
        return done ? write_reference(t, where, what) : done;
    };
    auto made = [&] {
        const caller_acknowledges later;
        return (*kept)->transact(write);
    }();
    if (!made) return made;
    return attachment_commits::acknowledged(
        **kept, attachment_commits::covering(**kept, what, std::move(*made)));
}

// ---- what is where

result<attachment_status> find_attachment(const replica& area, std::string_view sha256) {
    auto kept = kept_area(area);
    auto entry = kept ? listed_entry(**kept, sha256) : fail(kept.error());
    if (!entry) return fail(entry.error());
    return ask_area_set<attachment_status>(**kept, [&](area_set& all) {
        return local_member_of(all).attachments().status_of(area.area_name(), std::move(*entry));
    });
}

result<std::vector<attachment_status>> list_attachments(const replica& area, std::string_view after,
                                                        std::size_t limit) {
    auto kept = kept_area(area);
    if (!kept) return fail(kept.error());
    std::vector<attachment_entry> entries;
    auto read = area.read([&](const keyspace& state) {
        for_each_attachment_entry(state, after, [&](attachment_entry one) {
            if (entries.size() < limit) entries.push_back(std::move(one));
            return entries.size() < limit;
        });
    });
    if (!read) return fail(read.error());
    return ask_area_set<std::vector<attachment_status>>(**kept, [&](area_set& all) {
        std::vector<attachment_status> out;
        out.reserve(entries.size());
        for (attachment_entry& one : entries)
            out.push_back(
                local_member_of(all).attachments().status_of(area.area_name(), std::move(one)));
        return out;
    });
}

result<std::vector<attachment_totals>> attachments_by_area(const replica& member) {
    auto kept = kept_area(member);
    if (!kept) return fail(kept.error());
    return ask_area_set<std::vector<attachment_totals>>(**kept, [](area_set& all) {
        return attachments_by_area(all, local_member_of(all).attachments());
    });
}

void when_kept(const replica& area, const attachment& what, std::uint32_t members,
               std::int64_t timeout_ms, std::function<void(result<void>)> done) {
    auto kept = kept_area(area);
    if (!kept) return done(fail(kept.error()));
    auto proof = std::make_shared<attachment_keeper::file_proof>();
    auto outcome = [of = *kept, what, members, proof]() -> result<void> {
        auto status = find_attachment(*of, what.sha256);
        if (!status) return fail(status.error());
        std::erase(status->kept_by, of->name());
        if (status->kept_by.size() >= members)
            return members == 0 ? result<void>() : check_notes_hold(*of, what, proof);
        return fail(
            errc::timed_out,
            "attachment " + what.sha256 + " is attached, and " +
                std::to_string(status->kept_by.size()) + " of " + std::to_string(members) +
                " other full members have its bytes so far. The rest goes on as links allow");
    };
    driver_of(**kept).post_while_open(std::move(done), [outcome, timeout_ms](const auto& self,
                                                                             const auto& answer) {
        ties_of(*self).all->wait(
            {[outcome] {
                 auto now = outcome();
                 return now || now.error().code != errc::timed_out;
             },
             self->now().after_ms(timeout_ms),
             [outcome, answer, all = ties_of(*self).all.get()](bool) {
                 answer(all->finishing() ? fail(errc::closed, "the replica is closed") : outcome());
             }});
    });
}

result<void> wait_until_kept(const replica& area, const attachment& what, std::uint32_t members,
                             std::int64_t timeout_ms) {
    auto kept = kept_area(area);
    if (!kept) return fail(kept.error());
    return wait_on<void>(**kept, [&](auto answer) {
        when_kept(area, what, members, timeout_ms, std::move(answer));
    });
}

} // namespace weft
