// The calls of a keyspace that its cold keys answer.
#include "replica/state/paging/cold_keys.hpp"

namespace weft {

cold_keys* keyspace::cold_pointer::copy_of(const cold_keys& other) { return new cold_keys(other); }
void keyspace::cold_deleter::operator()(cold_keys* old) const { delete old; }

const keyspace& keyspace::paged_holder_of(std::string_view key) const {
    return cold_->packs_keys() || has_flat(key) ? cold_->holder_of(*this, key) : *this;
}

const map_store& keyspace::paged_root_of(std::span<const std::string_view> path,
                                         type_id type) const {
    const type_kind top = root_type(path, type).kind;
    const bool is_hot = top != type_kind::map && top != type_kind::expiry &&
                        (!cold_->packs_keys() || has_flat(path[0]));
    return is_hot ? root_ : root_of(path[0]);
}

bool keyspace::has_flat(std::string_view key) const {
    const flat_keys::record_map& all = cold_->flat().records();
    return (!all.empty() && all.find(child_ref{key, {}}) != nullptr) ||
           (cold_->packs_keys() && cold_->pin_packed_flat(*this, key) != nullptr);
}

flat_map keyspace::flat_map_of(std::string_view key, bool counts) const {
    if (!cold_ || cold_->flat().tables().shapes() == 0) return {};
    const flat_record* record = cold_->flat().records().find(child_ref{key, {}});
    if (record != nullptr && counts) cold_->count_hit();
    if (record == nullptr) record = cold_->pin_packed_flat(*this, key);
    return record == nullptr ? flat_map() : flat_map(record->content(), cold_->flat().tables());
}

map_view keyspace::find_map_record(std::span<const std::string_view> path) const {
    const flat_map top = cold_ && !path.empty() ? flat_map_of(path[0], true) : flat_map();
    if (!top) return find_record(path, {type_kind::map});
    if (path.size() == 1) return map_view(top);
    const auto cell = top.locate(path.subspan(1), {type_kind::map}, nullptr);
    return cell ? map_view(top.map_in(cell->content)) : map_view();
}

map_view keyspace::find_map(std::span<const std::string_view> path) const {
    map_view out = find_map_record(path);
    if (!out.live()) out = {};
    return out;
}

std::vector<type_id> keyspace::types_at(std::span<const std::string_view> path) const {
    std::vector<type_id> out;
    if (is_flat(path[0]) && !is_object_name(path.back())) {
        if (path.size() == 1) return {{type_kind::map}};
        const map_view map = find_map_record(path.first(path.size() - 1));
        if (const field_view field = map.find(path.back())) out.push_back(field.type());
        return out;
    }
    const map_store* parent = around(path);
    if (parent == nullptr) return out;
    for (auto at = parent->children().lower_bound(child_ref{path.back(), before_all_types});
         at != parent->children().end() && at->key.name() == path.back(); ++at) {
        if (at->value.live()) out.push_back(at->key.type());
    }
    return out;
}

std::optional<value> keyspace::find_flat_register(std::span<const std::string_view> path,
                                                  type_id type) const {
    const flat_map top = flat_map_of(path[0], true);
    if (!top) return std::nullopt;
    const std::optional<flat_cell> cell = top.locate(path.subspan(1), type, nullptr);
    if (cell && cell->form != cell_form::write) return std::nullopt;
    return cell ? flat_map::value_in(cell->content) : value::absent();
}

bool keyspace::is_document(std::string_view key) const {
    if (const flat_map top = cold_ ? flat_map_of(key) : flat_map())
        return top.find({creations_field, {type_kind::remove_wins_map}}) != nullptr;
    return creations_of(key) != nullptr;
}

std::shared_ptr<const keyspace> keyspace::decoded(std::string_view key) const {
    return cold_ ? cold_->decoded(key) : nullptr;
}

key_window keyspace::window(std::string_view first, const packed_taker& takes) const {
    return cold_ ? cold_->window(*this, first, "\xFF", takes) : window_below(first, {});
}

key_window keyspace::window_below(std::string_view first, std::string_view end) const {
    if (cold_) return cold_->window(*this, first, end, {});
    return {nullptr, root_.children().lower_bound(child_ref{first, before_all_types})};
}

std::vector<std::string> keyspace::keys_from(std::string_view first, std::size_t count) const {
    std::vector<std::string> out = cold_ ? cold_->keys_from(first, count) : decltype(out)();
    const std::size_t cold = out.size();
    for (auto at = root_.children().lower_bound(child_ref{first, before_all_types});
         at != root_.children().end() && out.size() - cold < count; ++at) {
        if (out.size() == cold || out.back() != at->key.name()) out.emplace_back(at->key.name());
    }
    std::ranges::inplace_merge(out, out.begin() + static_cast<std::ptrdiff_t>(cold));
    out.resize(std::min(out.size(), count));
    return out;
}

std::string keyspace::key_before(std::string_view end) const {
    const child_entry* hot = root_.children().last_below(child_ref{end, before_all_types});
    const std::string_view floor = hot == nullptr ? "" : hot->key.name();
    return cold_ ? cold_->last_key_between(floor, end) : std::string(floor);
}

std::string keyspace::any_key(std::uint64_t chance) const {
    const std::size_t hot = root_.children().size();
    if (cold_objects_ > 0) {
        const flat_keys::record_map& flat = cold_->flat().records();
        const std::size_t all = hot + cold_objects_;
        const std::size_t which = std::exchange(chance, chance / all) % all;
        if (which >= hot + flat.size()) return cold_->table().any_key(chance);
        if (which >= hot) return std::string(flat.any(chance)->key.name());
    }
    return hot == 0 ? std::string() : std::string(root_.children().any(chance)->key.name());
}

const keyspace& keyspace::whole() const { return cold_ ? cold_->whole(*this) : *this; }

std::string_view keyspace::keep_name(std::string_view key) const { return cold_->keep_name(key); }

void keyspace::thaw(std::string_view key) {
    if (cold_) cold_->thaw(*this, key, false);
}

void keyspace::unpin() {
    if (cold_) cold_->unpin();
}

bool keyspace::has_pinned_keys() const { return cold_->has_pins(); }

bool keyspace::packs_keys() const { return cold_ && cold_->packs_keys(); }

void keyspace::flatten() { cold_keys::of_state(*this).flatten(*this); }

void keyspace::evict(const std::shared_ptr<key_cache>& cache, std::uint64_t bytes_max,
                     std::uint64_t work_bytes, std::int64_t now_ms,
                     std::shared_ptr<block_sink> sink, sibling_listener* listener) {
    if (!cold_keys::of_state(*this).packs_keys()) cold_->begin_packing(cache);
    if (listener != nullptr) cold_->set_listener(listener);
    if (sink) cold_->set_sink(std::move(sink));
    cold_->evict(*this, bytes_max, work_bytes, now_ms);
}

void keyspace::unpack(std::uint64_t work_bytes) {
    if (cold_->unpack(*this, work_bytes) && cold_->flat().records().empty()) cold_.reset();
}

bool keyspace::purge_blocks(block_purge& progress) {
    return !packs_keys() || cold_->purge(*this, progress);
}

void keyspace::follow_siblings(sibling_listener* listener) {
    if (cold_) cold_->set_listener(listener);
}

std::uint64_t keyspace::evictable_bytes() const {
    return cold_ ? cold_->evictable_bytes(*this) : state_bytes();
}

std::uint64_t keyspace::paged_bytes() const { return cold_->memory_bytes(*this); }

void keyspace::hide_upto(std::int64_t now_ms, const expiry_index::flip& flipped) {
    if (cold_) cold_->thaw_due(*this, now_ms);
    expiries_.hide_upto(root_, weight_, now_ms, flipped);
}

void keyspace::build_index(field_index& which, std::size_t count) {
    which.build(*this, count);
    if (cold_) cold_->note_indexed(which, count);
}

bool keyspace::release(std::size_t entries) {
    for (field_index& one : indexes_) {
        if (!one.release(entries)) return false;
    }
    return (!cold_ || cold_->release(entries)) && orders_.release(entries) &&
           expiries_.release(entries) && root_.release(entries);
}

} // namespace weft
