#include "replica/history/history.hpp"

#include "base/check.hpp"
#include "base/limits.hpp"
#include "base/reserved_key.hpp"
#include "base/unreadable_block.hpp"
#include "replica/history/run_locality.hpp"
#include "replica/state/fork_notes.hpp"
#include "replica/state/moved_documents.hpp"
#include "replica/state/object_path.hpp"
#include "replica/storage/block_store.hpp"
#include "resolve/decision_pass.hpp"

#include <algorithm>

namespace weft {
namespace {

constexpr std::size_t runs_counted_max = 1'000;
constexpr std::size_t stamps_kept_max = 2'048;
constexpr std::size_t runs_compared_max = 256; // with a run that comes a second time

} // namespace

history::history(const engine_options& options, random_generator& random, step_context& step,
                 read_gate& readers, clocks& clocks, member_formats& formats,
                 subscribers& subscribers, own_ids& ids, durability& durability, arbiter& arbiter)
    : options_(options), random_(random), step_(step), readers_(readers), clocks_(clocks),
      formats_(formats), subscribers_(subscribers), ids_(ids), durability_(durability),
      arbiter_(arbiter), own_(options.is_device()),
      held_back_(limits::buffer_share(options_.buffer_bytes_max)) {}

// ---- the start

result<void> history::load(state_image image, std::uint64_t wall_ms) {
    WEFT_CHECK(applied_.empty());
    image_header& header = image.header;
    const std::size_t objects = image.objects.stored_objects();
    if (image.objects.digest() != header.digest || objects != header.objects) {
        return fail(errc::log_damaged, "the snapshot's objects do not match its digest: digest " +
                                           to_string(image.objects.digest()) + " of " +
                                           std::to_string(objects) + ", stated " +
                                           to_string(header.digest) + " of " +
                                           std::to_string(header.objects));
    }
    if (image.objects.has_holes())
        return fail(errc::log_damaged, "a text or list of the snapshot lacks some of its items");
    applied_ = loaded_ = header.vector();
    floor_ = header.floor;
    lineage_.loaded_at = header.at;
    lineage_.loaded_bytes = image.objects.state_bytes();
    for (const image_origin& o : header.origins) {
        known_origin& known = origins_[o.id];
        known.last = o.last;
        known.who = o.who;
        know(o.id, o.who);
    }
    step_.wall_ms = wall_ms;
    clocks_.load(header.newest, applied_);
    dependencies_ = std::move(header.dependencies);
    tail_ = log_tail(header.at, applied_);
    state_ = std::move(image.objects);
    state_.follow_siblings(&arbiter_.listener());
    arbiter_.load(state_, header.at, header.newest);
    return {};
}

result<void> history::replay(const shared_bytes& run, std::uint64_t wall_ms) {
    step_.wall_ms = wall_ms;
    arbiter_.replay_reaches(tail_.end());
    auto header = read_run_header(run.view);
    if (!header) return fail(header.error());
    if (loaded_.covers({header->origin, header->end - 1})) { // it came with a state, too
        logged_bytes_ += run.view.size();
        tail_.push(as_logged(tail_.end(), *header, run, hash_of(run.view)));
        return {};
    }
    auto taken = take_run(*header, run, true);
    if (!taken) return fail(taken.error());
    switch (taken->what) {
        case run_outcome::applied: return {};
        case run_outcome::duplicate: return fail(errc::log_damaged, "the log holds one run twice");
        case run_outcome::missing_causes: break;
    }
    return fail(errc::log_damaged, "the log holds a run before its causes");
}

void history::start(const replica_identity& who, const version_vector& log_floor) {
    ids_.start(who, ids_before(who.predecessor));
    know(who.id, own_incarnation());
    for (const stamped_dot& one : who.newest) {
        auto known = origins_.find(one.at.replica);
        if (known != origins_.end() && known->second.newest.at.counter == 0 &&
            applied_.covers(one.at))
            known->second.newest = one;
    }
    lineage_.base = who.base;
    reserved_.start(state_);
    floor_.join(log_floor);
    arbiter_.start(tail_.end());
    durability_.start(tail_.end(), applied_);
    let_go(tail_.end());
    tail_.compact();
    own_.start(who.id, applied_.at(who.id) + 1, dependencies_.open(who.id));
    started_after_ = last_operation();
    ids_.report_unclaimed(
        state_, "this replica may not know all rights that were spent under its earlier ids");
}

// That id and the ids before it, oldest first: the first run of each id names the one before.
std::vector<replica_id> history::ids_before(replica_id newest) const {
    std::vector<replica_id> out;
    for (replica_id before = newest; before != replica_id{} && applied_.at(before) > 0;) {
        bool circle = std::find(out.begin(), out.end(), before) != out.end();
        if (circle) break; // no replica writes such a circle
        out.insert(out.begin(), before);
        auto known = origins_.find(before);
        before = known == origins_.end() ? replica_id{} : known->second.who.predecessor;
    }
    return out;
}

// Notes the member behind a replica id.
void history::know(replica_id which, const incarnation& who) {
    read_gate::change meanwhile(readers_);
    arbiter_.know(which, who);
    formats_.know(which, who);
}

incarnation history::own_incarnation() const {
    return {options_.name, options_.region, ids_.predecessor()};
}

void history::hide_expired() {
    read_gate::change meanwhile(readers_);
    std::vector<std::string> keys;
    bool expire = true; // else the clock was set back
    state_.hide_upto(now_ms_, [&](std::string_view key, bool hidden) {
        expire = hidden;
        arbiter_.touch_key(state_, key, hidden);
        subscribers_.following().note(key, {});
        if (subscribers_.of_changes()) keys.emplace_back(key);
    });
    if (subscribers_.following().has_news()) step_.again();
    if (arbiter_.is_touched()) arbiter_.settle_unrecorded(state_, step_.wall_ms);
    if (keys.empty()) return;
    expire ? subscribers_.add_expired(step_, std::move(keys))
           : subscribers_.add_state({}, std::move(keys));
    step_.again();
}

// Of other types, whoever takes one writes its content again, so that nothing is lost.
void history::report_clash(const operation& settling, const change_view& of, replica_id origin) {
    auto erases = [](const operation& op) { return op.what == action::erase; };
    if (settling.extra->settles != conflict_kind::type_clash ||
        state_.types_at(settling.path).size() < 2 || std::ranges::none_of(of.operations, erases))
        return;
    step_.report(severity::warning, "conflict.text_dropped",
                 shown(settling.path) + " is in a type clash again: " + name_of(origin) +
                     " dropped a text or list that somebody else took or wrote meanwhile. "
                     "'weft revert --change " +
                     to_string(dot{origin, of.first}) + "' brings its content back");
}

void history::note_sums(const operation& op) {
    if (op.what == action::reset && is_register(op.type.kind) && !taken_sums_.anywhere)
        taken_sums_.at.insert(owned_path(op.path));
}

// ---- own changes

result<void> history::apply_own(const operation& op) {
    if (own_.has_pending()) apply_pending();
    if (auto room = own_.make_room_for(op); !room) return room;
    dot at{ids_.id(), own_.next_counter()};
    readers_.close(); // until the change ends or is rolled back
    note_sums(op);
    if (is_reserved(op.path.front())) [[unlikely]]
        note_reserved(op);
    if (state_.expiries().had_carried() && moved_document(state_, op.path.front()) != nullptr)
        arbiter_.documents().note_moved(op.path.front());
    contested found = own_.apply(op, state_, applied_);
    own_.note_key(at, found);
    if (found.dropped) [[unlikely]]
        note_own_remove(op.path.front());
    note_for_followers(op, at, found);
    arbiter_.note(state_, op, at, own_.so_far().stamp, found);
    return {};
}

void history::apply_pending(bool at_end) {
    own_.carry(state_);
    read_gate::change meanwhile(readers_);
    // Readers may go on meanwhile, because they read no key that is pending. That does not hold if the open
    // change has applied operations already: their keys are no longer marked as pending.
    read_gate* readers = meanwhile.opens() ? &readers_ : nullptr;
    if (own_.is_open() && !at_end) meanwhile.go_on(); // the gate stays closed until the change ends
    own_.apply_pending(
        state_, applied_, at_end, readers,
        [this](const operation& op, dot at, hlc stamp, contested where) {
            if (is_reserved(op.path.front())) [[unlikely]]
                note_reserved(op);
            note_for_followers(op, at, where);
            own_.note_key(at, where);
            arbiter_.note(state_, op, at, stamp, where);
        },
        [this](hlc stamp) {
            if (arbiter_.is_touched()) arbiter_.settle(state_, tail_.end(), stamp.ms());
        });
    readers_.clear_pending();
}

open_change::made history::end_change(bool applied_later) {
    open_change::made out = own_.so_far();
    if (out.end == out.first.counter) {
        roll_back_change();
        return out;
    }
    own_.carry(state_);
    if (!applied_later || !own_.may_end_pending()) apply_pending(true);
    auto objects = own_.end(state_);
    readers_.open();
    if (!objects.empty()) notify_local(out, std::move(objects));
    if (arbiter_.is_touched()) arbiter_.settle(state_, tail_.end(), out.stamp.ms());
    if (own_.is_full()) seal();
    return out;
}

// A part is sent only once it is durable. Otherwise a peer could have that part alone after a power cut here.
open_change::made history::end_part(joint_part of) {
    WEFT_CHECK(own_.is_sealed());
    own_.join(of);
    spends();
    open_change::made out = end_change();
    seal();
    return out;
}

// Destructors call this. After a failed read nobody reads the state again, so it stays as it is.
void history::roll_back_change() {
    if (options_.blocks && options_.blocks->folder()->has_failed()) return;
    if (followers& all = subscribers_.following(); !all.empty()) all.note_roll_back(own_.undo());
    subscribers_.following().watched().roll_back(own_.so_far().first.counter + 1);
    if (!run_replica_task([this] { own_.roll_back(state_); })) return;
    if (!own_.has_pending()) readers_.clear_pending();
    readers_.open();
    arbiter_.roll_back();
}

void history::notify_local(const open_change::made& change, std::vector<object_change> objects) {
    change_event what;
    what.first = change.first;
    what.end = change.end;
    what.stamp = change.stamp;
    what.member = options_.name;
    what.local = true;
    what.objects = object_changes(std::move(objects));
    subscribers_.notify(step_, what);
}

void history::seal() {
    if (own_.is_sealed()) return;
    (void)state();
    incarnation who = own_incarnation();
    known_origin& own = origins_[ids_.id()];
    shared_bytes run(own_.seal(own.last, who, durability_.own_codec()));
    auto header = read_run_header(run.view);
    WEFT_CHECK(header && header->end == own_.next_counter());
    own.who = who;
    log_run(*header, run, hash_of(run.view));
    if (std::exchange(run_spends_, false)) durability_.spent_before(tail_.end());
}

void history::take_new_id(const std::string& why, bool forked) {
    seal();
    read_gate::change meanwhile(readers_);
    bool wrote = own_.next_counter() > 1;
    if (wrote) dependencies_.open(ids_.id()) = own_.dependencies();
    ids_.renew(state_, {replica_id{random_.next()}, wrote, forked, own_.next_counter() - 1}, why);
    know(ids_.id(), own_incarnation());
    own_.start(ids_.id(), 1, {});
}

// ---- runs

// Asks to append the run, and keeps it in the log's tail. Both hold the same bytes, because the driver
// recognises by their address what is not in the log yet. They are compact, so that the frame in which the
// run came is freed.
void history::log_run(const run_header& header, const shared_bytes& in, run_hash hash) {
    shared_bytes run = in.compact();
    origins_[header.origin].last = hash;
    applied_.advance(header.origin, header.end - 1);
    durability_.logged({header.origin, header.end - 1});
    logged_bytes_ += run.view.size();
    step_.append(run, header.joint.has_value());
    tail_.push(as_logged(tail_.end(), header, std::move(run), hash));
}

result<taken_run> history::take_run(const run_header& header, const shared_bytes& run,
                                    bool replaying) {
    auto name = [&] { return "run " + to_string(dot{header.origin, header.first}); };
    std::uint64_t expected = applied_.at(header.origin) + 1;
    auto known = origins_.find(header.origin);
    if (expected == 1 && id_table_full()) {
        return fail(errc::over_limit, name() + ": " + too_many_origins().detail);
    }
    auto forked = [&](const std::string& how) {
        std::string who = known != origins_.end() ? known->second.who.member : std::string();
        return fail(errc::dot_reused, name() + (who.empty() ? "" : " of " + who) + " " + how +
                                          ": two histories under one replica id. " +
                                          std::string(fork_remedy));
    };
    if (!replaying && is_void(state_, header.origin, run.view))
        return forked("was made void when a fork was mended");
    if (header.end <= expected) {
        // Only recent runs are compared. An older fork shows when the run behind it comes.
        origin_state end{header.origin, header.end - 1, hash_of(run.view)};
        if (find(end, runs_compared_max) == finding::differs)
            return forked("differs from the one here");
        return taken_run{run_outcome::duplicate};
    }
    if (header.first > expected)
        return taken_run{run_outcome::missing_causes, {header.origin, header.first - 1}};
    if (header.first < expected) return forked("overlaps what is here");
    run_hash last = known == origins_.end() ? run_hash{} : known->second.last;
    if (header.previous != last) return forked("does not continue the run before it");

    auto decoded = decode_run(header, run.view);
    if (!decoded) return fail(decoded.error());
    decoded_run& whole = **decoded;
    for (const change_view& change : whole.changes) {
        for (const auto& e : change.dependencies) {
            dot needed{e.replica, e.counter};
            if (applied_.covers(needed)) continue;
            return taken_run{run_outcome::missing_causes, needed};
        }
    }
    if (!replaying && !parts_.passes(step_, header)) return taken_run{run_outcome::missing_causes};
    return taken_run{run_outcome::applied, {}, apply_decoded(whole, run, replaying)};
}

admission history::judge(const run_header& header, const shared_bytes& run, std::string_view device,
                         std::uint64_t ids_max) {
    const version_vector none;
    auto known = origins_.find(header.origin);
    bool is_of_device = known != origins_.end() && known->second.who.member == device;
    return admit(header, run.view,
                 {device, ids_max, state(), applied_,
                  [this](replica_id id) { return member_of(id); },
                  known == origins_.end() ? run_hash{} : known->second.last,
                  is_of_device ? dependencies_.open(header.origin) : none});
}

void history::take_admitted(admission judged, const shared_bytes& run) {
    WEFT_CHECK(judged.is_admitted());
    (void)apply_decoded(*judged.run, run, false);
}

// Gives taken_run::ahead.
bool history::apply_decoded(decoded_run& whole, const shared_bytes& run, bool replaying) {
    const run_header& header = whole.header;
    if (!replaying) seal();
    known_origin& from = origins_[header.origin];
    if (const auto& who = header.who) {
        from.who = *who;
        know(header.origin, *who);
    }
    apply_changes(whole, from, replaying);
    hlc newest = whole.changes.back().stamp;
    from.newest = {{header.origin, header.end - 1}, newest};
    // All areas share one clock, and a device must not move that of any replica but itself.
    bool is_dated = !is_device_name(from.who.member) || from.who.member == options_.name;
    if (replaying && is_dated) clocks_.replay({header.origin, header.end - 1}, newest);
    bool ahead =
        !replaying && is_dated && !clocks_.observe(newest) && report_ahead(header.origin, newest);
    if (!replaying && ids_.rights().spends(header.origin))
        ids_.lose_rights(state_, "changes of replica id " + to_string(header.origin) +
                                     " came back from peers");
    run_hash hash = hash_of(run.view);
    if (replaying) {
        if (is_dated && (!oldest_replayed_ || newest < *oldest_replayed_))
            oldest_replayed_ = newest;
        from.last = hash;
        logged_bytes_ += run.view.size();
        applied_.advance(header.origin, header.end - 1);
        tail_.push(as_logged(tail_.end(), header, run, hash));
    } else {
        log_run(header, run, hash);
    }
    return ahead;
}

// A rule may show or hide the whole map when any of its fields changes. A write of one field also
// shows all others again if its key was hidden, as after a move to another area.
void history::note_for_followers(const operation& op, dot at, const contested& where,
                                 const version_vector* seen) {
    followers& all = subscribers_.following();
    if (!all.watched().empty()) [[unlikely]]
        all.watched().note(state_, op, (seen == nullptr ? at.counter : seen->at(ids_.id())) + 1,
                           seen == nullptr);
    if (all.empty()) return;
    all.note(op, where.came_or_went || where.object || where.flipped ||
                     arbiter_.conflicts().may_hide());
}

void history::apply_changes(decoded_run& run, const known_origin& from, bool replaying) {
    read_gate::change meanwhile(readers_);
    const decision_pass pass;
    bool notifies = !replaying && subscribers_.of_changes();
    version_vector& seen = dependencies_.open(run.header.origin);
    keyspace::series left(state_, run.operations);
    const bool is_of_device = is_device_name(from.who.member);
    const bool evicts = state_.packs_keys() && !revisits_keys(run.operations);
    std::uint64_t hot_bytes = evicts ? state_.evictable_bytes() : 0;
    std::string_view last_key;
    for (const change_view& change : run.changes) {
        for (const auto& e : change.dependencies) seen.advance(e.replica, e.counter);
        std::optional<object_changes> notified;
        if (notifies) notified = subscribers_.notify(step_, change, run.header, from.who.member);
        state_.want_shown(notified.has_value());
        left.build_records(change.operations.size());
        std::size_t entry = 0;             // of `said`
        std::optional<bool> is_concurrent; // found out only where it matters
        for (dot at{run.header.origin, change.first}; at.counter < change.end; ++at.counter) {
            const operation& op = left.next();
            if (evicts && std::exchange(last_key, op.path[0]) != op.path[0] &&
                evict_within_run(hot_bytes, change.stamp, replaying)) [[unlikely]]
                left.forget_places();
            if (is_reserved(op.path.front())) [[unlikely]]
                note_reserved(op);
            if (op.what == action::transfer && ids_.rights().spends(op.extra->to))
                came_.rights = true;
            if (op.type.kind == type_kind::bounded_counter) came_.counters = true;
            note_sums(op);
            if (is_of_device || state_.expiries().had_carried()) [[unlikely]]
                note_late(op, change, {seen, at}, from.who.member, replaying);
            contested where = left.take(at, change.stamp, seen, nullptr);
            if (notified && (op.what == action::insert || op.what == action::erase))
                notified->show(entry, state_.shown());
            if (notified && where.key_came_or_went()) notified->note_key(entry, where.came);
            if (notified && (where.in_list || where.object)) notified->note_list(entry);
            entry += op.moment > 0 ? 2 : 1;
            note_for_followers(op, at, where, &seen);
            arbiter_.note(state_, op, at, change.stamp, where);
            if (op.what == action::resolve && !replaying) report_clash(op, change, at.replica);
            if (where.dropped) [[unlikely]]
                note_dropped(op, change, at, seen, replaying);
            if (!merge_losses::concerns(op, where) || replaying) continue;
            if (!is_concurrent) is_concurrent = !operation_seen{seen, at}.covers_all(applied_);
            if (*is_concurrent) arbiter_.losses().note(state_, op, where, {seen, at});
        }
        left.end_change();
        if (is_concurrent == true)
            arbiter_.audit_dropped(
                arbiter_.losses().end_change(state_, {run.header.origin, change.first}), {},
                tail_.end());
        if (arbiter_.is_touched())
            arbiter_.settle(state_, tail_.end(), replaying ? change.stamp.ms() : step_.wall_ms);
    }
}

// Reports a stamp that is too far ahead. False if one of that origin was reported less than a second ago.
bool history::report_ahead(replica_id which, hlc stamp) {
    known_origin& from = origins_[which];
    if (step_.now < from.next_ahead_report) return false;
    from.next_ahead_report = step_.now.after_ms(1000);
    step_.report(severity::warning, "clock.ahead",
                 "a change of " + name_of(which) + " is stamped " + to_string(stamp) +
                     ", more than " + std::to_string(limits::clock_drift_ms_max / 1000) +
                     " s ahead of here; applied, our clock does not follow");
    return true;
}

void history::retry_held_back(const retried& on_result) {
    retries_ = false;
    for (bool progress = true; progress;) {
        progress = false;
        for (auto [origin_id, first] : held_back_.heads()) {
            held_back_.drop_covered(origin_id, applied_.at(origin_id));
            const held_back::waiting* head = held_back_.find(origin_id, first);
            if (head == nullptr || !applied_.covers(head->missing)) continue;
            if (has_many_events()) { // subscribers are told first; this goes on in the next step
                retries_ = true;
                return;
            }
            session_id from = head->from;
            shared_bytes run = head->run;
            auto header = read_run_header(run.view);
            WEFT_CHECK(header.has_value()); // it was read when the run came
            auto taken = durability_.admits(run.view)
                             ? take_run(*header, run, false)
                             : fail(errc::disk_full, "no space for the run");
            if (taken && taken->what == run_outcome::missing_causes) {
                held_back_.wait_for(origin_id, first, taken->missing);
                continue;
            }
            held_back_.remove(origin_id, first);
            on_result(from, *header, taken);
            progress = true;
        }
    }
}

// A member may have thousands of areas open.
void history::let_go(log_index before) {
    if (!options_.is_common()) tail_.shorten(before, limits::area_tail_bytes);
    tail_.let_go(before);
}

bool history::has_many_events() const {
    return step_.unnotified_bytes > limits::buffer_share(options_.buffer_bytes_max);
}

finding history::find(const origin_state& point, std::size_t runs_max) const {
    auto by_hash = [&](run_hash here) {
        return here == point.last ? finding::same : finding::differs;
    };
    std::uint64_t newest = applied_.at(point.origin);
    if (point.counter > newest) return finding::beyond;
    if (point.counter == newest) return by_hash(origins_.at(point.origin).last);
    for (log_index at = tail_.end(); at > tail_.begin() && runs_max > 0; --runs_max) {
        at = previous(at);
        const logged_run& run = tail_.at(at);
        if (run.origin != point.origin || run.first > point.counter) continue;
        if (run.end <= point.counter) break; // a state brought it
        return run.end - 1 == point.counter ? by_hash(run.hash) : finding::differs;
    }
    return finding::dropped;
}

// ---- whole states

state_image history::image() const {
    WEFT_CHECK(own_.is_sealed() && !own_.is_open());
    state_image out;
    out.header.cluster = options_.cluster;
    out.header.at = tail_.end();
    out.header.newest = clocks_.last();
    out.header.objects = state_.stored_objects();
    out.header.digest = state_.digest();
    out.header.floor = floor_;
    for (const auto& e : applied_.entries()) {
        const known_origin& known = origins_.at(e.replica);
        out.header.origins.push_back({e.replica, e.counter, known.last, known.who});
    }
    out.header.dependencies = dependencies_;
    if (applied_.at(ids_.id()) > 0) out.header.dependencies.open(ids_.id()) = own_.dependencies();
    out.objects = state_;
    return out;
}

void history::replace(state_image&& joined, const version_vector& durable) {
    read_gate::change meanwhile(readers_);
    reserved_.note_other_state(state_, joined.objects);
    arbiter_.before_replacement(state_);
    step_.ask(release_state{std::exchange(state_, std::move(joined.objects))});
    state_.follow_siblings(&arbiter_.listener());
    came_.rights = came_.counters = taken_sums_.anywhere = true;
    subscribers_.following().note_all();
    for (const image_origin& o : joined.header.origins) {
        known_origin& known = origins_[o.id];
        known.last = o.last;
        if (!o.who.member.empty()) {
            known.who = o.who;
            know(o.id, o.who);
        }
        held_back_.drop_covered(o.id, o.counter);
    }
    applied_ = joined.header.vector();
    dependencies_ = std::move(joined.header.dependencies);
    durability_.written(durable); // the rest is as durable as the log
    floor_.join(joined.header.floor);
    lineage_.base = joined.header.at;
    ++lineage_.replacements;
    step_.store_identity_before_runs();
}

keyspace history::start_afresh(state_image&& taken_state, const replica_identity& who) {
    WEFT_CHECK(own_.is_sealed() && !own_.is_open());
    read_gate::change meanwhile(readers_);
    keyspace before = state_;
    log_index at = taken_state.header.at;
    clocks_.observe(taken_state.header.newest);
    origins_.clear();
    held_back_.drop_orphans([](session_id) { return true; }, instant::never());
    floor_ = loaded_ = {};
    step_.drop_appends();
    replace(std::move(taken_state), {});
    tail_ = log_tail(at, applied_);
    durability_.start_afresh(at, applied_);
    ids_.start(who, ids_before(who.predecessor));
    know(who.id, own_incarnation());
    own_.start(who.id, 1, {});
    run_spends_ = false;
    arbiter_.rebuild(state_, at, step_.wall_ms);
    return before;
}

// ---- questions

version_vector history::seen() const {
    version_vector out = applied_;
    out.advance(ids_.id(), own_.next_counter() - 1);
    return out;
}

std::vector<origin_state> history::heads() const {
    std::vector<origin_state> out;
    out.reserve(applied_.size());
    for (const auto& e : applied_.entries())
        out.push_back({e.replica, e.counter, origins_.at(e.replica).last});
    return out;
}

std::vector<stamped_dot> history::newest_stamps() const {
    std::vector<stamped_dot> out;
    for (const auto& [id, known] : origins_) {
        if (known.newest.at.counter > 0) out.push_back(known.newest);
    }
    if (out.size() <= stamps_kept_max) return out;
    std::ranges::stable_sort(out, std::greater(), &stamped_dot::stamp);
    out.resize(stamps_kept_max);
    return out;
}

bool history::id_table_full() const {
    bool own_comes = applied_.at(ids_.id()) == 0 && !own_.is_sealed(); // with the open run
    return applied_.size() + (own_comes ? 1 : 0) >= limits::vector_entries_max;
}

std::string history::member_of(replica_id which) const {
    if (which == ids_.id()) return options_.name;
    auto known = origins_.find(which);
    return known == origins_.end() ? std::string() : known->second.who.member;
}

std::string history::name_of(replica_id which) const {
    std::string member = member_of(which);
    return member.empty() ? to_string(which) : member;
}

version_vector history::known_of(std::string_view member) const {
    version_vector out;
    for (const auto& [id, known] : origins_) {
        if (known.who.member == member) out.advance(id, applied_.at(id));
    }
    return out;
}

change_position history::newest_position() const {
    return {seen(), tail_.end(), arbiter_.conflicts().rules().version()};
}

log_index history::first_beyond(const version_vector& has) const {
    if (!has.covers(tail_.before())) return {};
    log_index out = tail_.end();
    for (log_index at = tail_.end(); at > tail_.begin();) {
        at = previous(at);
        const logged_run& run = tail_.at(at);
        if (run.end - 1 > has.at(run.origin)) out = at;
    }
    return out;
}

missing_part history::lacked_by(const version_vector& has) const {
    missing_part out;
    out.operations = applied_.operations_beyond(has);
    std::uint64_t counted = 0;
    log_index at = tail_.end();
    for (std::size_t runs = 0; counted < out.operations && at > tail_.begin(); ++runs) {
        if (runs == runs_counted_max) break;
        at = previous(at);
        const logged_run& run = tail_.at(at);
        std::uint64_t there = has.at(run.origin);
        if (there >= run.end - 1) continue;
        counted += run.end - std::max(run.first, there + 1);
        out.changes += run.changes;
        out.bytes += run.size;
    }
    if (counted >= out.operations) return out;
    constexpr std::uint64_t operation_bytes =
        16; // a low guess, for no run is in memory after a start
    if (counted == 0) return {out.operations, out.operations, out.operations * operation_bytes};
    double more = static_cast<double>(out.operations) / static_cast<double>(counted);
    out.changes = static_cast<std::uint64_t>(static_cast<double>(out.changes) * more);
    out.bytes = static_cast<std::uint64_t>(static_cast<double>(out.bytes) * more);
    return out;
}

void history::check_invariants() const {
    state_.check_invariants();
    own_.check_invariants(applied_.at(ids_.id()));
    durability_.check_invariants(tail_.end(), applied_);
}

} // namespace weft
