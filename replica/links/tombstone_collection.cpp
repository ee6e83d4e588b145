#include "replica/links/tombstone_collection.hpp"

#include "base/limits.hpp"
#include "base/reserved_key.hpp"
#include "replica/links/limits.hpp"
#include "replica/state/copy_notes.hpp"

#include <algorithm>
#include <ranges>
#include <tuple>

namespace weft {
namespace {

constexpr std::size_t forgotten_at_once = 1'000;
// The pause after relayed holders were asked doubles, up to about an hour.
constexpr std::int64_t asking_pause_ms_min = 30'000;
constexpr unsigned asking_doublings_max = 7;

// Also in a hidden object.
const summed_register* sums_at(const map_store& root, const std::vector<std::string>& path) {
    const map_store* in = &root;
    for (std::size_t depth = 0;; ++depth) {
        bool last = depth + 1 == path.size();
        type_id type = last ? type_id{type_kind::lww_register} : container_of(path[depth + 1]);
        const object* there = in->children().find(child_ref{path[depth], type});
        if (there == nullptr) return nullptr;
        if (last) return there->unhidden().summed();
        in = &there->unhidden().as<map_store>();
    }
}

} // namespace

tombstone_collection::tombstone_collection(const engine_options& options, step_context& step,
                                           const own_ids& ids, const arbiter& arbiter,
                                           history& history, local_changes& changes,
                                           const membership& membership, const peers& peers,
                                           detours& detours, expiry& expiry)
    : options_(options), step_(step), ids_(ids), arbiter_(arbiter), history_(history),
      changes_(changes), membership_(membership), peers_(peers), detours_(detours),
      expiry_(expiry) {}

void tombstone_collection::find_all(const map_store& in, place& path) {
    for (const auto& child : in.children()) {
        const object& one = child.value.unhidden();
        const auto* map = std::get_if<map_store>(&one.data());
        bool has_some =
            one.summed() != nullptr && !std::ranges::all_of(one.summed()->rows(), &sum_row::live);
        if (map == nullptr && !has_some) continue;
        path.emplace_back(child.key.name());
        if (has_some) to_check_.insert(path);
        if (map != nullptr) find_all(*map, path);
        path.pop_back();
    }
}

std::set<replica_id> tombstone_collection::ended_ids() const {
    std::set<replica_id> out{ids_.predecessor()};
    for (const auto& [id, known] : history_.origins()) {
        out.insert(known.who.predecessor);
        if (membership_.listed().is_gone(known.who.member)) out.insert(id);
    }
    out.erase(replica_id{});
    out.erase(ids_.id());
    return out;
}

// If it `defers`, then of a complete mesh only the first member by name hears all.
bool tombstone_collection::have_holders_answered(const std::function<void(const session&)>& hear,
                                                 bool defers) {
    if (!membership_.knows_members()) return false;
    std::vector<std::string> others = expiry_.holders();
    std::erase(others, options_.name);
    for (const peer_entry& p : peers_) {
        if (peers_.is_member(p) && !p.listed) others.push_back(p.shown_name());
    }
    auto has_answered = [&](session& s) {
        hear(s);
        if (s.detour) return asked_ && asked_->has_stated(s);
        const bool goes_first = defers && peers_[*s.peer].listed && membership_.complete_mesh() &&
                                s.name < options_.name;
        return s.caught_up && !(goes_first && s.is_full());
    };
    const holder_poll of_linked(detours_, detour_purpose::background, step_.now);
    return (asked_ ? asked_->unanswered(others, has_answered)
                   : of_linked.unanswered_so_far(others, has_answered))
        .empty();
}

// The ended ids of which no holder has more than is here.
std::set<replica_id> tombstone_collection::complete_ids(std::set<replica_id> ended) {
    auto hear = [&](const session& s) {
        std::erase_if(ended, [&](replica_id id) {
            return s.their_applied.at(id) > history_.applied().at(id);
        });
    };
    if (ended.empty() || !have_holders_answered(hear)) return {};
    return ended;
}

// Notes that a conflict needs stay. Older notes go first, because newer ones may have superseded them.
void tombstone_collection::remove_notes(const map_store& all, const writing_devices& devices) {
    if (devices.names == nullptr) return;
    auto hear = [this](const session& s, version_vector& heard) {
        heard.meet(history_.applied().covers(s.their_applied) ? s.their_applied : version_vector());
    };
    version_vector at_devices = history_.applied();
    std::set<std::string_view> unheard(devices.names->begin(), devices.names->end());
    if (devices.linked != nullptr) {
        for (const auto& [id, s] : *devices.linked) {
            if (s.open && unheard.erase(s.name) > 0) hear(s, at_devices);
        }
    }
    if (!unheard.empty()) at_devices = {};

    const conflict_index& conflicts = arbiter_.conflicts();
    std::set<dot> in_conflict;
    for (const auto& [where, rivals] : conflicts.copies()->rivals()) {
        const auto open = conflicts.in_memory().find(where);
        if (open == conflicts.in_memory().end() || !open->second.is_of_copies()) continue;
        for (const rival_copy& one : rivals) in_conflict.insert(one.note);
    }
    const auto needed = conflicts.copies()->names_around(in_conflict);
    const std::int64_t now_ms = history_.now_ms();
    auto age_ms = [now_ms](hlc stamp) { return now_ms - static_cast<std::int64_t>(stamp.ms()); };
    std::vector<std::tuple<hlc, dot, std::string>> ripe;
    for (const child_entry& one : all.children()) {
        const auto* write = one.value.writes() == nullptr ? nullptr : latest(*one.value.writes());
        if (write != nullptr && !needed.contains(note_name_in(one.key.name())) &&
            (at_devices.covers(write->at) || age_ms(write->payload.at) > limits::copy_note_ms))
            ripe.emplace_back(write->payload.at, write->at, one.key.name());
    }
    if (ripe.empty()) return;
    std::ranges::sort(ripe);
    version_vector at_holders = history_.applied();
    // The first member may be one that writes nothing.
    const bool is_overdue = age_ms(std::get<hlc>(ripe.front())) > asking_pause_ms_min;
    if (!have_holders_answered([&](const session& s) { hear(s, at_holders); }, !is_overdue)) {
        notes_await_holders_ = is_overdue;
        has_unseen_step_ = !is_overdue;
        return;
    }
    std::erase_if(ripe, [&](const auto& one) { return !at_holders.covers(std::get<dot>(one)); });
    has_unseen_step_ = ripe.size() > forgotten_at_once;
    (void)changes_.make(step_.wall_ms, [&] { // or at the next look
        result<void> done;
        for (const auto& [stamp, at, name] : ripe | std::views::take(forgotten_at_once)) {
            if (done) done = changes_.write_reserved(copies_key, {{name}, {}});
        }
        return done;
    });
}

// If every holder asked, n members would open n * n detours.
void tombstone_collection::plan_poll() {
    if (!to_check_.empty()) return;
    if (waiting_for_links_.empty() && !notes_await_holders_) {
        asked_.reset();
        askings_ = 0;
    } else if (asked_) {
        if (step_.now.ms_since(asked_->began()) >= limits::silence_ms_max) asked_.reset();
    } else if (step_.now >= next_asking_) {
        next_asking_ =
            step_.now.after_ms(asking_pause_ms_min << std::min(askings_++, asking_doublings_max));
        const std::vector<std::string>& holders = expiry_.holders();
        if (!holders.empty() && holders.front() == options_.name)
            asked_.emplace(detours_, detour_purpose::background, step_.now);
    }
}

bool tombstone_collection::check_place(const place& where, const std::set<replica_id>& ended,
                                       const std::set<replica_id>& complete) {
    const summed_register* sums = sums_at(history_.objects().resident(), where);
    if (sums == nullptr) return true;
    std::vector<replica_id> forgotten;
    bool all = true;
    for (const sum_row& row : sums->rows()) {
        if (row.live() || (row.replica != ids_.id() && !ended.contains(row.replica))) continue;
        if (row.replica == ids_.id() || complete.contains(row.replica)) {
            forgotten.push_back(row.replica);
        } else {
            all = false;
        }
    }
    for (replica_id whose : forgotten) {
        auto forget = [&] { return changes_.forget(path_views(where), whose); };
        all = changes_.make(step_.wall_ms, forget).has_value() && all;
    }
    return all;
}

// The first look searches the whole state, so it does not belong to the start.
instant tombstone_collection::next_poll() const {
    return std::max(next_poll_, step_.started.after_ms(limits::tombstone_poll_ms));
}

void tombstone_collection::look(const std::function<writing_devices()>& devices) {
    if (options_.is_device()) return;
    const bool has_notes = arbiter_.conflicts().copies() != nullptr && !options_.read_only &&
                           copy_notes_in(history_.objects()) != nullptr;
    has_unseen_step_ = has_notes && step_.now < next_poll();
    if (step_.now < next_poll()) return;
    next_poll_ = step_.now.after_ms(limits::tombstone_poll_ms);
    notes_await_holders_ = false;
    if (has_notes) remove_notes(*copy_notes_in(history_.objects()), devices());
    if (history_.objects().may_hold_sums()) forget_sums();
    plan_poll();
}

void tombstone_collection::forget_sums() {
    std::set<replica_id> ended = ended_ids();
    history::taken_sums taken = history_.take_taken_sums();
    to_check_.merge(taken.at);
    if (ended_id_count_ != ended.size()) asked_.reset(); // the answers may be from before an end
    if (std::exchange(ended_id_count_, ended.size()) != ended.size() || taken.anywhere) {
        place path;
        find_all(history_.objects().resident(), path);
    }
    if (to_check_.empty() && waiting_for_links_.empty()) return;
    const std::set<replica_id> complete = complete_ids(ended);
    if (to_check_.empty() && complete == ended) to_check_.swap(waiting_for_links_);
    for (std::size_t count = 0; count < forgotten_at_once && !to_check_.empty(); ++count) {
        auto next = to_check_.extract(to_check_.begin());
        if (!check_place(next.value(), ended, complete)) waiting_for_links_.insert(std::move(next));
    }
    if (!to_check_.empty()) next_poll_ = step_.now.after_ms(1);
}

// Leftovers of ended ids wait for links, and links bring steps.
instant tombstone_collection::due() const {
    bool waits =
        asked_ || has_unseen_step_ ||
        (history_.objects().may_hold_sums() && (!to_check_.empty() || history_.has_taken_sums()));
    return waits && !options_.is_device() ? next_poll() : instant::never();
}

} // namespace weft
