#include "replica/state/field_index.hpp"

#include "base/reserved_key.hpp"
#include "replica/state/index_cursor.hpp"
#include "replica/state/scan_cursor.hpp"

#include <algorithm>
#include <array>
#include <mutex>

namespace weft {
namespace {

// A longer text would be copied at each of its edits.
constexpr std::uint32_t ranked_characters_max = 256;

} // namespace

field_index::field_index(std::string prefix, std::string field,
                         std::shared_ptr<const rules> ruled_by)
    : prefix_(std::move(prefix)), field_(std::move(field)), ruled_by_(std::move(ruled_by)),
      next_(prefix_) {}

bool field_index::follow(const rules& in_force) {
    if (!ruled_by_) return in_force.empty();
    if (ruled_by_->version() == in_force.version()) return true;
    if (!ruled_by_->may_decide_like(in_force)) return false;
    ruled_by_ = std::make_shared<const rules>(in_force);
    return true;
}

bool field_index::covers(std::string_view key) const {
    return key.starts_with(prefix_) && (!next_ || key < *next_) && !is_reserved(key);
}

kind_bits field_index::kinds() const {
    kind_bits out = 0;
    for (std::size_t kind = 0; kind < entries_by_kind_.size(); ++kind)
        out |= entries_by_kind_[kind] > 0 ? kind_bits{1} << kind : 0;
    return out;
}

field_index::typed_entry field_index::entry_in(const map_view& fields, child_key key) const {
    const field_view field = fields.find(field_);
    if (!field) return {{{}, std::move(key)}};
    const type_id type = field.type();
    const std::array<std::string_view, 2> path{key.name(), field_};
    const bool is_unknown =
        (ruled_by_ && is_register(type.kind) &&
         ruled_by_->may_decide(path, type, field.writes())) ||
        (type.kind == type_kind::text &&
         field.entry().value.as<sequence_store>().items().size().points > ranked_characters_max);
    value made;
    const value* content = is_unknown ? nullptr : single_value(field, made);
    if (content == nullptr) return {{value::absent(), std::move(key)}, value_kind::absent};
    typed_entry out{{comparable(*content), std::move(key)}};
    if (out.place.rank.kind() != value_kind::null) out.kind = content->kind();
    return out;
}

std::optional<field_index::typed_entry> field_index::entry_of(const map_store& root,
                                                              std::string_view key) const {
    const auto& all = root.children();
    const child_entry* map = all.find_entry(child_ref{key, {type_kind::map}});
    if (map != nullptr && map->value.unhidden().live())
        return entry_in(&map->value.unhidden(), map->key);
    for (auto at = all.lower_bound(child_ref{key, before_all_types});
         at != all.end() && at->key.name() == key; ++at) {
        if (at->value.unhidden().live()) return typed_entry{{{}, at->key}};
    }
    return std::nullopt;
}

void field_index::tally(const std::optional<typed_entry>& one, bool is_added) {
    if (!one || one->kind == value_kind::null) return;
    std::size_t& entries = entries_by_kind_.at(static_cast<std::size_t>(one->kind));
    entries = is_added ? entries + 1 : entries - 1;
}

void field_index::replace(std::string_view key, const map_view& before, const map_view& after) {
    follows_ = covers(key);
    if (!follows_) return;
    before_.reset();
    if (before) before_ = entry_in(before, child_key({key, {type_kind::map}}));
    update(entry_in(after, child_key({key, {type_kind::map}})), key);
}

void field_index::update(const std::optional<typed_entry>& now, std::string_view key) {
    const std::optional<typed_entry> before = std::exchange(before_, std::nullopt);
    whole_.is_current = false;
    if (follows_) {
        tally(before, false);
        tally(now, true);
    }
    if (!follows_) { // the field stayed as it was, so a key that went had none
        if (!now) entries_.erase({value(), key});
    } else if (before) {
        if (now && std::is_eq(compare_as_sql(before->place.rank, now->place.rank))) return;
        entries_.erase(rank_less::probe(before->place));
    }
    if (now) entries_.insert(now->place);
}

void field_index::build(const keyspace& state, std::size_t count) {
    if (!next_) return;
    whole_.is_current = false;
    auto is_indexed = [this](std::string_view name) { return name == field_; };
    std::string key;
    for (scan_cursor at(state, *next_, prefix_ + '\xFF'); at; ++at) {
        if (at->key() == key || is_reserved(at->key())) continue;
        key = at->key();
        if (count-- == 0) {
            next_ = key;
            return;
        }
        std::optional<object> made;
        const std::optional<typed_entry> found =
            at->is_record() ? entry_in(at->fields(is_indexed, made), child_key({key, {}}))
                            : entry_of(at->around(), key);
        if (found) entries_.insert(found->place);
        tally(found, true);
    }
    next_.reset();
}

const ranked_keys& field_index::keys() const {
    if (entries_.table() == nullptr) return entries_.unpacked();
    static std::mutex making;
    const std::lock_guard hold(making);
    if (!whole_.is_current) {
        whole_.keys.clear();
        index_cursor at(entries_);
        for (const ranked_key* one = at.first(); one != nullptr; one = at.next())
            (void)whole_.keys.find_or_insert(*one, [] { return no_payload{}; });
        whole_.is_current = true;
    }
    return whole_.keys;
}

bool field_index::release(std::size_t& left) { return entries_.release(left); }

void field_index::check_invariants(const keyspace& state) const {
    entries_.check_invariants();
    field_index again(prefix_, field_, ruled_by_);
    again.build(state, SIZE_MAX);
    WEFT_CHECK(!is_whole() || entries_by_kind_ == again.entries_by_kind_);
    ranked_keys wanted = again.keys();
    wanted.erase_if([this](const auto& one) { return !covers(one.key.key.name()); });
    WEFT_CHECK(std::ranges::equal(keys(), wanted, [](const auto& a, const auto& b) {
        return !rank_less()(a.key, b.key) && !rank_less()(b.key, a.key);
    }));
}

const field_index* index_for(const std::vector<field_index>& all, std::string_view prefix,
                             std::string_view field) {
    const field_index* best = nullptr;
    for (const field_index& one : all) {
        if (!one.is_whole() || one.field() != field || !prefix.starts_with(one.prefix())) continue;
        if (best == nullptr || one.prefix().size() > best->prefix().size()) best = &one;
    }
    return best;
}

} // namespace weft
