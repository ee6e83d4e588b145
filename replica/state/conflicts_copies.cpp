// How a conflict_index follows concurrent copies of counters, texts and lists.
#include "replica/state/conflicts.hpp"
#include "replica/state/rival_copies.hpp"

namespace weft {

bool conflict_index::has_rival_copies() const { return copies_ && !copies_->rivals().empty(); }

copy_index& conflict_index::own_copies() {
    if (!copies_) copies_ = std::make_shared<copy_index>();
    return *copies_;
}

std::set<conflict_index::place> conflict_index::take_copy_news() {
    return copies_ ? std::exchange(copies_->news, {}) : std::set<place>();
}

std::optional<open_conflict> conflict_index::conflict_of_copies(const keyspace& state,
                                                                const place& where) const {
    const auto rivals = copies_->rivals().find(where);
    if (rivals == copies_->rivals().end()) return std::nullopt;
    std::vector<standing_copy> left = standing_copies(state, where, rivals->second);
    if (left.size() < 2) return std::nullopt;
    open_conflict out;
    out.what = {conflict_kind::write_write, where.path, where.type, {}};
    for (standing_copy& one : left) {
        sibling& added = out.what.siblings.emplace_back(written_by(one.of.note));
        added.stamp = one.of.stamp;
        added.content = std::move(one.content);
    }
    out.made.strategy = "manual";
    return out;
}

// Keys with rivals are never parked, because their conflicts change with another key.
void conflict_index::unpark_key(const keyspace& state, std::string_view key) {
    if (const auto parked = parked_.all.find(key); parked != parked_.all.end())
        unpark(parked, state);
}

std::set<conflict_index::place> conflict_index::read_copy_notes(const keyspace& state,
                                                                std::span<const std::string> fields,
                                                                bool all) {
    std::set<place> changed;
    if (all && (copies_ || copy_notes_in(state) != nullptr))
        own_copies().update_all(state, changed);
    for (const std::string& field : fields) own_copies().update(state, field, changed);
    for (const place& where : changed) unpark_key(state, where.path.front());
    return changed;
}

} // namespace weft
