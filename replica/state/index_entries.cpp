#include "replica/state/index_entries.hpp"

#include "replica/state/index_cursor.hpp"

namespace weft {
namespace {

std::uint64_t unpacked_size_of(const rank_probe& entry) {
    return index_entries::entry_bytes + entry.rank.allocated_bytes() +
           value::allocated_bytes_of_text(entry.key.size());
}

} // namespace

void rank_range::only_above(end bound) {
    auto order = compare_as_sql(bound.rank, low.rank);
    if (std::is_gt(order) || (std::is_eq(order) && !bound.is_in)) low = std::move(bound);
}
void rank_range::only_below(end bound) {
    auto order = high ? compare_as_sql(bound.rank, high->rank) : std::weak_ordering::less;
    if (std::is_lt(order) || (std::is_eq(order) && !bound.is_in)) high = std::move(bound);
}

void rank_range::narrow_to(const rank_range& other) {
    only_above(other.low);
    if (other.high) only_below(*other.high);
}

bool rank_range::holds(const value& rank) const {
    rank_range one = *this;
    one.only_above({rank});
    one.only_below({rank});
    return !one.is_empty();
}

bool rank_range::is_empty() const {
    const auto order = high ? compare_as_sql(low.rank, high->rank) : std::weak_ordering::less;
    return std::is_gt(order) || (high && std::is_eq(order) && !(low.is_in && high->is_in));
}

bool rank_range::has_one_rank() const {
    return high && std::is_eq(compare_as_sql(low.rank, high->rank));
}

// No key has the byte 0xFF.
std::string index_entries::name_of(const rank_probe& entry) {
    std::string out;
    append_in_order(out, entry.rank);
    return out.append(entry.behind_all_keys ? "\xFF" : entry.key);
}

std::optional<ranked_key> index_entries::entry_named(std::string_view name) {
    std::optional<value> rank = take_in_order(name);
    if (!rank) return std::nullopt;
    return ranked_key{std::move(*rank), child_key({name, {}})};
}

ranked_key index_entries::place_named(std::string_view name) {
    return entry_named(name).value_or(ranked_key{value::absent(), child_key({})});
}

bool index_entries::add(ranked_keys& to, const ranked_key& entry) {
    const std::size_t before = to.size();
    (void)to.find_or_insert(entry, [] { return no_payload{}; });
    if (to.size() > before) unpacked_bytes_ += unpacked_size_of(rank_less::probe(entry));
    return to.size() > before;
}

bool index_entries::drop(ranked_keys& from, const rank_probe& entry) {
    const std::size_t before = from.size();
    if (before > 0) from.erase(entry);
    if (from.size() < before) unpacked_bytes_ -= unpacked_size_of(entry);
    return from.size() < before;
}

void index_entries::insert(const ranked_key& entry) {
    if (!drop(removed_, rank_less::probe(entry)) && !add(added_, entry)) return;
    ++size_;
    if (entry.rank.kind() == value_kind::null) ++null_ranks_;
}

void index_entries::erase(const rank_probe& entry) {
    if (!drop(added_, entry)) {
        if (!table_ || !add(removed_, {entry.rank, child_key({entry.key, {}})})) return;
        note_if_hollow(entry);
    }
    --size_;
    if (entry.rank.kind() == value_kind::null) --null_ranks_;
}

// A queue removes the first entries, and each reader would pass over all of them until the hand comes.
void index_entries::note_if_hollow(const rank_probe& removed) {
    constexpr std::size_t packed_entry_bytes = 22; // at most, beside its characters
    const block_table::block_map& blocks = table_->blocks();
    const auto block = blocks.lower_bound(child_ref{name_of(removed), {}});
    if (block == blocks.end()) return;
    const auto* before = blocks.last_below(block->key);
    const std::string first = before == nullptr ? "" : std::string(before->key.name()) + '\0';
    const ranked_key last = entry_named(block->key.name()).value();
    const std::size_t enough =
        std::min<std::size_t>(block->value.raw_bytes, table_->block_bytes() / 4);
    std::size_t size = 0;
    for (auto at = removed_.lower_bound(place_named(first));
         size < enough && at != removed_.end() && !rank_less()(last, at->key); ++at)
        size += packed_entry_bytes + at->key.rank.content_bytes() + at->key.key.name().size();
    if (size >= enough) hollow_.insert(first);
}

std::size_t index_entries::count_between(const rank_probe& first, const rank_probe* end) const {
    if (end != nullptr && !rank_less()(first, *end)) return 0;
    auto count_in = [&](const ranked_keys& some) {
        std::size_t out = 0;
        const auto behind = end == nullptr ? some.end() : some.lower_bound(*end);
        for (auto at = some.lower_bound(first); at != behind; ++at) ++out;
        return out;
    };
    const std::size_t packed =
        table_ ? table_->count_between(name_of(first), end == nullptr ? "\xFF" : name_of(*end)) : 0;
    return packed + count_in(added_) - count_in(removed_);
}

std::uint64_t index_entries::memory_bytes() const {
    return (added_.size() + removed_.size()) * entry_bytes + (table_ ? table_->memory_bytes() : 0);
}

std::shared_ptr<block_table> index_entries::writable_table(const block_table& keys) const {
    auto out = table_ ? std::make_shared<block_table>(*table_)
                      : std::make_shared<block_table>(keys.block_bytes(), nullptr);
    if (out->sink() != nullptr || keys.sink() == nullptr) return out;
    // Otherwise each start would leave a small file.
    const auto emptiest =
        std::ranges::min_element(out->files(), {}, &block_table::file_usage::live_bytes);
    out->set_sink(
        keys.sink()->branch(emptiest == out->files().end() ? 0 : emptiest->file->number()));
    return out;
}

std::uint64_t index_entries::pack(const block_table& keys, std::uint64_t wanted_bytes,
                                  std::uint64_t work_bytes) {
    const std::uint64_t goal_bytes = unpacked_bytes_ - std::min(unpacked_bytes_, wanted_bytes);
    const auto table = writable_table(keys);
    table_ = table;
    std::uint64_t done = 0;
    for (std::string hand : std::exchange(hollow_, {})) done += pack_next(*table, hand);
    while (unpacked_bytes_ > goal_bytes && done < work_bytes) done += pack_next(*table, hand_);
    (void)table->compact(static_cast<std::size_t>(done / table->block_bytes()));
    return done;
}

// Packs the changes of the first block behind the hand that has any.
std::uint64_t index_entries::pack_next(block_table& into, std::string& hand) {
    constexpr std::size_t changes_max = 2'000;
    const ranked_key from = place_named(hand);
    auto added = added_.lower_bound(from);
    auto removed = removed_.lower_bound(from);
    std::vector<std::pair<std::string, bytes>> changes; // a removal has no parts
    std::optional<std::string> last_name;
    while (changes.size() < changes_max && (added != added_.end() || removed != removed_.end())) {
        const bool is_added = removed == removed_.end() ||
                              (added != added_.end() && rank_less()(added->key, removed->key));
        auto& next = is_added ? added : removed;
        std::string name = name_of(rank_less::probe(next->key));
        if (changes.empty()) {
            const auto block = into.blocks().lower_bound(child_ref{name, {}});
            if (block != into.blocks().end()) last_name = block->key.name();
        }
        if (last_name && name > *last_name) break;
        bytes parts = is_added ? parts_of_name(name) : bytes();
        changes.emplace_back(std::move(name), std::move(parts));
        ++next;
    }
    hand = changes.empty() ? "" : changes.back().first;
    if (changes.empty()) return 0;

    std::vector<packed_key> packed;
    packed.reserve(changes.size());
    for (const auto& [name, parts] : changes) packed.push_back({name, parts});
    block_table next = into; // a failed read leaves all as it was
    next.update(packed, 0);
    into = std::move(next);
    const std::uint64_t before_bytes = unpacked_bytes_;
    for (const auto& [name, parts] : changes) {
        const ranked_key entry = entry_named(name).value();
        WEFT_CHECK(drop(parts.empty() ? removed_ : added_, rank_less::probe(entry)));
    }
    return into.block_bytes() + before_bytes - unpacked_bytes_;
}

std::uint64_t index_entries::unpack_block() {
    auto table = std::make_shared<block_table>(*table_);
    std::uint64_t done = 0;
    if (!table->blocks().empty()) {
        for (block_reader in = table->take_first(); const auto one = in.next();) {
            const ranked_key entry = entry_named(one->key).value();
            if (!drop(removed_, rank_less::probe(entry))) add(added_, entry);
            done += 4 * entry_bytes;
        }
    }
    hollow_.clear();
    table_ = table->blocks().empty() ? nullptr : std::move(table);
    return done;
}

std::size_t index_entries::compact(const block_table& keys, std::size_t blocks_max) {
    if (!table_) return 0;
    auto table = writable_table(keys);
    const std::size_t moved = table->compact(blocks_max);
    table_ = std::move(table);
    return moved;
}

bool index_entries::release(std::size_t& left) {
    auto nothing = [](no_payload&, std::size_t&) { return true; };
    return added_.release(left, nothing) && removed_.release(left, nothing);
}

void index_entries::check_invariants() const {
    std::size_t packed = 0;
    std::size_t removed = 0;
    if (table_) {
        table_->check_invariants();
        table_->for_each({}, [&](const packed_key& one) {
            const ranked_key entry = entry_named(one.key).value();
            WEFT_CHECK(added_.find(entry) == nullptr);
            ++(removed_.find(entry) == nullptr ? packed : removed);
            return true;
        });
    }
    WEFT_CHECK(size_ == packed + added_.size() && removed == removed_.size());
    std::uint64_t bytes_again = 0;
    for (const ranked_keys* changes : {&added_, &removed_}) {
        for (const auto& one : *changes) bytes_again += unpacked_size_of(rank_less::probe(one.key));
    }
    std::size_t nulls = 0;
    index_cursor at(*this);
    for (const ranked_key* one = at.first(); one != nullptr; one = at.next())
        nulls += one->rank.kind() == value_kind::null ? 1 : 0;
    WEFT_CHECK(bytes_again == unpacked_bytes_ && nulls == null_ranks_);
}

} // namespace weft
