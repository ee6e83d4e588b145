#include "replica/links/tombstone_collection.hpp"

#include "base/limits.hpp"

#include <algorithm>

namespace weft {
namespace {

constexpr std::size_t forgotten_at_once = 1'000;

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

tombstone_collection::tombstone_collection(const replica_options& options, step_context& step,
                                           const own_ids& ids, history& history,
                                           local_changes& changes, const membership& membership,
                                           const peers& peers, const sessions& sessions)
    : options_(options), step_(step), ids_(ids), history_(history), changes_(changes),
      membership_(membership), peers_(peers), sessions_(sessions) {}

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

// Of a complete mesh only the first member by name answers true.
bool tombstone_collection::has_all_of(replica_id ended) const {
    return membership_.knows_members() && std::ranges::all_of(peers_, [&](const peer_entry& p) {
               if (!peers_.is_member(p)) return true;
               const session* s = p.session ? &sessions_.at(*p.session) : nullptr;
               bool goes_first = p.listed && membership_.complete_mesh() && p.name < options_.name;
               return s != nullptr && s->caught_up && !(goes_first && s->is_full()) &&
                      s->their_applied.at(ended) <= history_.applied().at(ended);
           });
}

bool tombstone_collection::check_place(const place& where, const std::set<replica_id>& ended) {
    const summed_register* sums = sums_at(history_.objects().resident(), where);
    if (sums == nullptr) return true;
    std::vector<replica_id> forgotten;
    bool all = true;
    for (const sum_row& row : sums->rows()) {
        if (row.live() || (row.replica != ids_.id() && !ended.contains(row.replica))) continue;
        if (row.replica == ids_.id() || has_all_of(row.replica)) {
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
    if (!history_.objects().may_hold_sums() || step_.now < next_poll() || options_.is_device())
        return;
    next_poll_ = step_.now.after_ms(limits::tombstone_poll_ms);
    std::set<replica_id> ended = ended_ids();
    history::taken_sums taken = history_.take_taken_sums();
    to_check_.merge(taken.at);
    if (std::exchange(ended_id_count_, ended.size()) != ended.size() || taken.anywhere) {
        place path;
        find_all(history_.objects().resident(), path);
    }
    bool may_end = !waiting_for_links_.empty() &&
                   std::ranges::all_of(ended, [this](replica_id id) { return has_all_of(id); });
    if (to_check_.empty() && may_end) to_check_.swap(waiting_for_links_);
    for (std::size_t count = 0; count < forgotten_at_once && !to_check_.empty(); ++count) {
        auto next = to_check_.extract(to_check_.begin());
        if (!check_place(next.value(), ended)) waiting_for_links_.insert(std::move(next));
    }
    if (!to_check_.empty()) next_poll_ = step_.now.after_ms(1);
}

// Leftovers of ended ids wait for links, and links bring steps.
instant tombstone_collection::due() const {
    bool waits =
        history_.objects().may_hold_sums() && (!to_check_.empty() || history_.has_taken_sums());
    return waits && !options_.is_device() ? next_poll() : instant::never();
}

} // namespace weft
