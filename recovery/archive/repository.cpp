#include "recovery/archive/repository.hpp"

#include "base/shell_word.hpp"
#include "recovery/archive/archive_reader.hpp"
#include "recovery/archive/area_objects.hpp"
#include "recovery/archive/expiry.hpp"
#include "recovery/archive/foreign_objects.hpp"
#include "recovery/archive/parcel_store.hpp"
#include "recovery/archive/repair_archive.hpp"
#include "recovery/archive/timeline.hpp"
#include "recovery/stores/store_url.hpp"
#include "replica/types/area_status.hpp"

#include <algorithm>

namespace weft {
namespace {

std::string note_of_replaced(std::uint64_t id) { return std::string(replaced_prefix) + to_hex(id); }

result<void> write_now(object_store& into, const std::string& name, byte_view content) {
    auto put = into.put(name, content);
    return put ? result<void>{} : fail(put.error());
}

// Without those that expiry has marked.
result<std::vector<stored_object>> staying_marks(object_store& store) {
    auto expired = marked_objects(store);
    auto out = expired ? store.list(marks_prefix) : fail(expired.error());
    if (out)
        std::erase_if(*out, [&](const stored_object& one) { return expired->contains(one.name); });
    return out;
}

} // namespace

result<std::vector<listed_backup>> list_backups(object_store& store, std::vector<error>* damaged) {
    auto names = store.list(backups_prefix);
    if (!names) return fail(names.error());
    std::vector<listed_backup> out;
    for (const stored_object& one : *names) {
        auto foreign = is_foreign(store, one.name);
        if (!foreign) return fail(foreign.error());
        if (*foreign) continue;
        auto content = store.get(one.name, 0, one.size_bytes);
        if (!content && content.error().code == errc::not_found) continue; // it was just deleted
        if (!content && is_transient(content.error())) return fail(content.error());
        // It may be in deep storage, or fail to decrypt.
        auto manifest = content ? decode_manifest(*content) : fail(content.error());
        std::string name = one.name.substr(backups_prefix.size());
        if (manifest) {
            out.push_back({std::move(name), std::move(*manifest)});
        } else if (damaged != nullptr) {
            damaged->push_back(
                {manifest.error().code, "backup '" + name + "': " + manifest.error().detail});
        }
    }
    std::sort(out.begin(), out.end(), [](const listed_backup& a, const listed_backup& b) {
        return std::tie(a.what.moment.wall_ms, a.name) < std::tie(b.what.moment.wall_ms, b.name);
    });
    return out;
}

result<std::vector<listed_backup>> list_backups(const std::string& url, const store_options& how) {
    auto store = open_store(url, how);
    if (!store) return fail(store.error());
    if (auto about = read_about(**store); !about) return fail(about.error());
    return list_backups(**store);
}

result<repository_about> read_about(object_store& store) {
    auto content = store.get(repository_object, 0, UINT32_MAX);
    if (!content && content.error().code == errc::not_found) {
        return fail(errc::not_found,
                    store.place() +
                        ": no repository is there. If there was one, its disk may not be "
                        "mounted; 'weft backup' and 'weft serve --archive' begin one");
    }
    if (!content) return fail(content.error());
    auto about = decode_about(*content);
    if (!about) return fail(about.error().code, store.place() + ": " + about.error().detail);
    return about;
}

repository::repository(std::shared_ptr<object_store> whole, std::string area)
    : area_(std::move(area)), store_(with_parcels(std::move(whole), damaged_parcels::skipped)) {
    if (area_.empty()) return;
    common_ = std::make_unique<repository>(std::move(store_));
    store_ = open_area_objects(common_->store(), area_);
}

result<void> repository::write(const std::string& in_whole, byte_view content) {
    object_store& whole = whole_store();
    return parcels_ ? parcels_->put(whole, in_whole, content) : write_now(whole, in_whole, content);
}

// An area's repository has the id of the common one, so members that begin it at the same time agree.
result<void> repository::open_area(const repository_user& who) {
    if (auto opened = common_->open(who); !opened) return opened;
    id_ = common_->id();
    cluster_ = cluster_of_area(who.cluster, area_);
    auto about = read_about(*store_);
    if (!about && about.error().code == errc::not_found) {
        about = repository_about{id_, cluster_, who.now_ms};
        auto made = write(name_in_whole(area_, repository_object), encode(*about));
        if (!made) return fail(made.error());
    }
    if (!about) return fail(about.error());
    if (about->cluster != cluster_) return of_another(about->cluster);
    auto ours = about->id == id_ ? true : common_->was_replaced(about->id);
    if (!ours) return fail(ours.error());
    if (!*ours) {
        return fail(errc::wrong_cluster, store_->place() +
                                             ": it is left over from another archive that was at " +
                                             whole_place() + "; move it away");
    }
    return write(area_name_object(area_), {}); // last, so that each listed area can be read
}

result<void> repository::open(const repository_user& who) {
    if (common_) return open_area(who);
    std::string place = store_->place();
    settled_ = true;
    is_of_namesake_ = false;
    auto about = find_or_begin(who);
    if (!about) return fail(about.error());
    if (who.restored_from.contains(to_hex(about->id))) {
        return fail(
            errc::wrong_cluster,
            place +
                ": this cluster was restored from there, and began a history of its own; give it "
                "another place, or the two histories would be mixed");
    }
    cluster_ = who.cluster;
    if (about->cluster != cluster_) return of_another(about->cluster);
    bool replaces = who.expected != 0 && about->id != who.expected;
    if (replaces && !who.begins_anew) { // an operator may have done so at another member
        auto noted = was_replaced(who.expected);
        if (!noted) return fail(noted.error());
        if (!*noted) return gone();
    }
    if (auto good = check_owner(who, id_ == 0 && about->id == who.expected); !good) return good;
    if (replaces && who.begins_anew) {
        auto put = store_->put(note_of_replaced(who.expected), {});
        if (!put) return fail(put.error());
    }
    id_ = about->id;
    return {};
}

tl::unexpected<error> repository::of_another(const std::string& cluster) const {
    return fail(errc::wrong_cluster, store_->place() + ": it holds the archive of cluster '" +
                                         cluster + "', not of '" + cluster_ +
                                         "'; give a place of its own");
}

// Whether whoever had that repository may go on with the one that is there.
result<bool> repository::was_replaced(std::uint64_t earlier) {
    auto found = store_->get(note_of_replaced(earlier), 0, 1);
    if (!found && found.error().code != errc::not_found) return fail(found.error());
    return found.has_value();
}

result<repository_about> repository::find_or_begin(const repository_user& who) {
    auto there = read_about(*store_);
    if (there || there.error().code != errc::not_found) return there;
    if (who.expected != 0 && !who.begins_anew) return gone();
    // Several members may begin one at the same time, and some stores then keep what came last, though they
    // told each that it was the first. So each one notes first that its own may be replaced.
    auto noted = store_->put(note_of_replaced(who.fresh_id), {});
    if (!noted) return fail(noted.error());
    repository_about fresh{who.fresh_id, who.cluster, who.now_ms};
    auto made = store_->put(repository_object, encode(fresh));
    if (!made) return fail(made.error());
    settled_ = false;
    auto about = read_about(*store_);
    bool comes_late = *made && !about && about.error().code == errc::not_found;
    return comes_late ? fresh : about;
}

tl::unexpected<error> repository::gone() const {
    return fail(
        errc::not_found,
        store_->place() +
            ": the archive that this node had there is gone; perhaps a disk is not mounted. "
            "Nothing is written there until it is back. If it is gone for good, 'weft backup " +
            word_for_shell(store_->place()) + " --new-archive' begins another one in its place");
}

// Members know each other by the id of their list. While one side has no list, by their replica ids. An id
// that never wrote in the common area is known only to its neighbours, and only while it is in use. So each
// member that is let in adds its own, and one that `was_here` in an earlier process needs none.
result<void> repository::check_owner(const repository_user& who, bool was_here) {
    auto content = store_->get(owner_object, 0, UINT32_MAX);
    if (!content && content.error().code == errc::not_found) {
        auto fits = fits_history(who);
        if (!fits) return fail(fits.error());
        if (*fits) {
            std::uint64_t id = who.cluster_ids.empty() ? 0 : *who.cluster_ids.begin();
            auto put = store_->put(owner_object, encode(repository_owner{id, who.self}));
            if (!put) return fail(put.error());
            settled_ = false;
            content = store_->get(owner_object, 0, UINT32_MAX); // another one may have been faster
        }
    }
    if (!content && content.error().code != errc::not_found) return fail(content.error());
    if (content) {
        auto owner = decode_owner(*content);
        if (!owner) return fail(owner.error().code, store_->place() + ": " + owner.error().detail);
        bool by_list = owner->cluster_id != 0 && !who.cluster_ids.empty();
        if (by_list ? who.cluster_ids.contains(owner->cluster_id) : who.self == owner->writer)
            return {};
        auto known = by_list                                         ? false
                     : was_here || who.known.contains(owner->writer) ? true
                                                                     : knows_a_writer(who);
        if (!known) return fail(known.error());
        if (*known)
            return write_now(*store_, std::string(writers_prefix) + to_string(who.self), {});
    }
    is_of_namesake_ = true;
    return fail(errc::wrong_cluster,
                store_->place() + ": it holds the archive of another cluster that has the name '" +
                    who.cluster +
                    "', too; give this one a place of its own. If this node is of that cluster and "
                    "lost its data, 'weft restore' brings it back first");
}

result<bool> repository::knows_a_writer(const repository_user& who) {
    auto all = store_->list(writers_prefix);
    if (!all) return fail(all.error());
    return std::ranges::any_of(*all, [&](const stored_object& one) {
        auto id = parse_replica_id(std::string_view(one.name).substr(writers_prefix.size()));
        return id && who.known.contains(*id);
    });
}

result<bool> repository::fits_history(const repository_user& who) {
    bool empty = true;
    auto runs = store_->list(runs_prefix);
    if (!runs) return fail(runs.error());
    for (const stored_object& one : *runs) {
        auto pack = parse_pack_name(one.name);
        if (pack && who.known.contains(pack->origin)) return true;
        empty = empty && !pack;
    }
    auto all = backups();
    if (!all) return fail(all.error());
    for (const listed_backup& one : *all) {
        for (const auto& e : one.what.moment.vector().entries()) {
            if (who.known.contains(e.replica)) return true;
            empty = false;
        }
    }
    return empty;
}

result<void> repository::check_there() {
    if (common_) {
        auto there = read_about(*store_);
        if (there) return {};
        return there.error().code == errc::not_found ? common_->gone() : fail(there.error());
    }
    auto about = read_about(*store_);
    if (about && about->id == id_) return {};
    if (!about && about.error().code != errc::not_found) return fail(about.error());
    if (!about) return gone();
    auto noted = was_replaced(id_);
    if (!noted) return fail(noted.error());
    if (!*noted) return gone();
    if (about->cluster != cluster_) return of_another(about->cluster);
    id_ = about->id;
    settled_ = false;
    return {};
}

result<void> repository::read_timeline() {
    auto notes = read_timeline_notes(*store_);
    if (!notes) return fail(notes.error());
    timeline_.reset();
    if (notes->all.empty()) return {};
    auto all = backups();
    auto line = all ? timeline::read(*store_, std::move(*notes), *all) : fail(all.error());
    if (!line) return fail(line.error());
    timeline_ = std::make_shared<const timeline>(std::move(*line));
    return {};
}

bool repository::is_current(const time_mark& moment) const {
    return !timeline_ || timeline_->has(moment);
}

result<run_index> repository::packs_of(replica_id origin, std::uint64_t after,
                                       std::map<pack_name, std::uint64_t>* sizes) {
    std::string prefix = std::string(runs_prefix) + to_string(origin) + '/';
    auto names = store_->list(prefix, packs_after(origin, after));
    if (!names) return fail(names.error());
    run_index out;
    for (const stored_object& one : *names) {
        auto pack = parse_pack_name(one.name);
        if (!pack) continue;
        out.add(*pack);
        if (sizes != nullptr) sizes->emplace(*pack, one.size_bytes);
    }
    if (!timeline_ || out.all().empty()) return out;
    if (std::ranges::any_of(out.all().at(origin),
                            [&](const pack_name& one) { return timeline_->lacks(one); })) {
        if (auto read = read_timeline(); !read) return fail(read.error());
    }
    return timeline_ ? timeline_->runs_of(out, {}, origin) : out;
}

result<repository::coverage> repository::covered(const version_vector& from,
                                                 const version_vector& upto, bool notes_gaps) {
    if (auto read = read_timeline(); !read) return fail(read.error());
    coverage out;
    std::optional<result<version_vector>> expired;
    if (timeline_) {
        for (const archived_fork& one : timeline_->notes().all.back().forks)
            out.stays.push_back(one.stays);
    }
    for (const auto& e : upto.entries()) {
        std::uint64_t floor = std::min(from.at(e.replica), e.counter);
        std::uint64_t before = floor == 0 ? 0 : floor - 1; // so that the last of them must be there
        auto packs = packs_of(e.replica, before);
        if (!packs) return fail(packs.error());
        std::uint64_t reached = packs->reach({{e.replica, before}}).at(e.replica);
        if (notes_gaps && reached < e.counter &&
            reached <= floor) { // the log may still have what has expired
            if (!expired) expired = expired_runs();
            if (!*expired) return fail(expired->error());
            if (const std::uint64_t gone = std::min((*expired)->at(e.replica), e.counter);
                gone > floor)
                reached = packs->reach({{e.replica, gone}}).at(e.replica);
        }

        // Behind a gap, the repository may have the log's runs all the same.
        out.upto.advance(e.replica,
                         packs->reach({{e.replica, std::max(reached, floor)}}).at(e.replica));
        for (const auto& [origin, some] : packs->all()) {
            for (const pack_name& one : some)
                out.packs.add_part(packs->object_of(one), one.end - 1, one.last);
        }
        if (reached < floor) out.lacking.advance(e.replica, floor);
    }
    if (out.lacking.empty()) return out;
    auto all = backups();
    if (!all) return fail(all.error());
    std::erase_if(*all, [this](const listed_backup& one) { return !is_current(one.what.moment); });
    if (notes_gaps) {
        if (auto noted = note_gaps_before(out.lacking); !noted) return fail(noted.error());
    }
    for (const listed_backup& one : *all) {
        if (!one.what.state) continue;
        version_vector left;
        for (const auto& e : out.lacking.above(one.what.state->vector()))
            left.advance(e.replica, e.counter);
        out.lacking = std::move(left);
    }
    return out;
}

// The state of the newest full backup that is older than all marks. No moment needs the runs in it.
result<version_vector> repository::expired_runs() {
    auto all = backups();
    if (!all) return fail(all.error());
    if (all->empty()) return version_vector();
    auto marks = staying_marks(*store_);
    if (marks && marks->empty() && common_)
        marks = staying_marks(whole_store()); // an idle area has none
    if (!marks) return fail(marks.error());
    std::uint64_t begin_ms = marks->empty() ? 0 : UINT64_MAX;
    for (const stored_object& one : *marks)
        begin_ms =
            std::min(begin_ms, parse_mark_batch_name(one.name).value_or(mark_batch_name()).last_ms);
    version_vector out;
    for (const listed_backup& one : *all) {
        if (one.what.state && one.what.moment.wall_ms <= begin_ms && is_current(one.what.moment))
            out = one.what.state->vector();
    }
    return out;
}

// Runs that no moment needs leave no gap. Nor do those under a mark: they came, or were noted before it.
result<void> repository::note_gaps_before(const version_vector& floor) {
    const auto expired = expired_runs();
    if (!expired) return fail(expired.error());
    auto archive = archive_reader::open(*store_);
    const auto read = archive ? archive->marked(UINT64_MAX) : fail(archive.error());
    if (!read && is_transient(read.error())) return fail(read.error());
    const version_vector marked = read.value_or(version_vector()); // a damaged mark stops no round
    std::vector<missing_runs> gaps;
    for (const auto& e : floor.above(marked)) {
        auto packs = packs_of(e.replica, 0);
        if (!packs) return fail(packs.error());
        if (packs->has(e.replica, e.counter, e.counter + 1)) continue;
        std::uint64_t first = 1;
        for (const auto& [origin, some] : packs->all()) {
            for (const pack_name& one : some) first = one.end <= e.counter ? one.end : first;
        }
        if (first > 1 || expired->at(e.replica) < e.counter)
            gaps.push_back({e.replica, std::max(first, marked.at(e.replica) + 1), e.counter + 1});
    }
    return note_gaps(*store_, gaps);
}

result<version_vector> repository::look_again(const version_vector& covered,
                                              const std::vector<replica_id>& origins) {
    version_vector out = covered;
    for (replica_id origin : origins) {
        auto packs = packs_of(origin, covered.at(origin));
        if (!packs) return fail(packs.error());
        out.join(packs->reach({{origin, covered.at(origin)}}));
    }
    return out;
}

result<pack_name> repository::put_runs(std::span<const shared_bytes> runs) {
    pack_name name = pack(runs, buffer_);
    if (auto done = write(name_in_whole(area_, to_string(name)), buffer_); !done)
        return fail(done.error());
    return name;
}

result<void> repository::put_marks(const mark_batch& batch) {
    bytes content = encode(batch);
    return write(name_in_whole(area_, to_string(name_of(batch, content))), content);
}

result<std::uint64_t> repository::newest_mark_ms(const std::string& member,
                                                 std::uint64_t since_ms) {
    std::string first = to_string(mark_batch_name{member, since_ms, 0, 0});
    auto names = store_->list(first.substr(0, first.rfind('/') + 1), first);
    if (!names) return fail(names.error());
    if (names->empty()) return 0;
    auto newest = parse_mark_batch_name(names->back().name);
    return newest ? newest->last_ms : 0;
}

result<std::optional<repository::chosen_packs>>
repository::packs_between(const version_vector& after, const version_vector& upto) {
    chosen_packs out;
    for (const auto& e : upto.above(after)) {
        std::uint64_t from = after.at(e.replica);
        std::map<pack_name, std::uint64_t> sizes;
        auto packs = packs_of(e.replica, from, &sizes);
        if (!packs) return fail(packs.error());
        auto some = packs->cover(e.replica, from, e.counter);
        if (some.empty() || some.back().end <= e.counter) return std::nullopt;
        for (const pack_name& one : some) out.bytes += sizes[packs->object_of(one)];
        out.names.insert(out.names.end(), some.begin(), some.end());
    }
    return out;
}

} // namespace weft
