#include "replica/links/tombstone_collection.hpp"

#include "base/limits.hpp"
#include "replica/links/limits.hpp"

#include <algorithm>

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
                                           const own_ids& ids, history& history,
                                           local_changes& changes, const membership& membership,
                                           const peers& peers, detours& detours, expiry& expiry)
    : options_(options), step_(step), ids_(ids), history_(history), changes_(changes),
      membership_(membership), peers_(peers), detours_(detours), expiry_(expiry) {}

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

// The ended ids of which no holder has more than is here. Of a complete mesh only the first member by name
// finds any.
std::set<replica_id> tombstone_collection::complete_ids(std::set<replica_id> ended) {
    if (ended.empty() || !membership_.knows_members()) return {};
    std::vector<std::string> others = expiry_.holders();
    std::erase(others, options_.name);
    for (const peer_entry& p : peers_) {
        if (peers_.is_member(p) && !p.listed) others.push_back(p.shown_name());
    }
    auto has_answered = [&](session& s) {
        std::erase_if(ended, [&](replica_id id) {
            return s.their_applied.at(id) > history_.applied().at(id);
        });
        if (s.detour) return asked_ && asked_->has_stated(s);
        const bool goes_first =
            peers_[*s.peer].listed && membership_.complete_mesh() && s.name < options_.name;
        return s.caught_up && !(goes_first && s.is_full());
    };
    const holder_poll of_linked(detours_, detour_purpose::background, step_.now);
    if (!(asked_ ? asked_->unanswered(others, has_answered)
                 : of_linked.unanswered_so_far(others, has_answered))
             .empty())
        return {};
    return ended;
}

// If every holder asked, n members would open n * n detours.
void tombstone_collection::plan_poll() {
    if (!to_check_.empty()) return;
    if (waiting_for_links_.empty()) {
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

void tombstone_collection::tick() {
    if (!history_.objects().may_hold_sums()) return asked_.reset();
    if (step_.now < next_poll() || options_.is_device()) return;
    next_poll_ = step_.now.after_ms(limits::tombstone_poll_ms);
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
    plan_poll();
}

// Leftovers of ended ids wait for links, and links bring steps.
instant tombstone_collection::due() const {
    bool waits = history_.objects().may_hold_sums() &&
                 (!to_check_.empty() || asked_ || history_.has_taken_sums());
    return waits && !options_.is_device() ? next_poll() : instant::never();
}

} // namespace weft
