// How keys move between the tree, the flat records and the blocks.
#include "replica/state/paging/cold_keys.hpp"

#include "replica/state/flat/limits.hpp"
#include "replica/state/flat/record_outline.hpp"
#include "replica/state/moved_documents.hpp"
#include "replica/state/paging/residence.hpp"
#include "replica/state/shown_objects.hpp"
#include "replica/state/state_image.hpp"

#include <deque>
#include <numeric>

namespace weft {
namespace {

constexpr std::uint64_t written_key_bytes = 48; // in `written_`
// A larger key stays while it is written, also beyond the allowance. Each write would else unpack all of it.
constexpr std::uint64_t repacked_bytes_max = 2U << 20U;

// In the units of cold_keys::work. A moved block counts, because only a checkpoint frees its old file.
constexpr std::uint64_t operation_work = 2;
constexpr std::uint64_t thaw_work = 64;
constexpr std::uint64_t moved_block_work = 16;
constexpr std::uint64_t indexed_key_work = 4;
constexpr std::uint64_t finished_index_work = UINT32_MAX; // so that the next start has it

key_window entries_of(const map_store& root, std::string_view key) {
    key_window out{nullptr, root.children().lower_bound(child_ref{key, before_all_types})};
    for (out.end = out.at; out.end != root.children().end() && out.end->key.name() == key;)
        ++out.end;
    return out;
}

// Scans do not ask the rules whether a record is there, so a map that they may hide is none.
bool is_record(key_window entries) {
    if (entries.at == entries.end || entries.at->key.type().kind != type_kind::map ||
        !entries.at->value.live() || may_be_ruled_out(entries.at->value, entries.at->key.type()))
        return false;
    ++entries.at;
    if (entries.at != entries.end && entries.at->key.type().kind == type_kind::expiry) ++entries.at;
    return entries.at == entries.end;
}

std::uint64_t unpacked_bytes_of(const field_index& index) {
    return index.entries().unpacked_bytes();
}

std::uint64_t unpacked_index_bytes(const keyspace& of) {
    std::uint64_t out = 0;
    for (const field_index& one : of.indexes()) out += unpacked_bytes_of(one);
    return out;
}

std::uint64_t bytes_if_large(std::uint64_t size) {
    return size >= large_key_bytes && size <= limits::packed_key_bytes_max ? size : 0;
}

object_weight weigh_entry(const child_entry& one) {
    const path_hash path = path_hash{}.child(one.key.name(), one.key.type());
    object_weight out = weigh(path, one.value);
    out.state_bytes += path.entry_bytes;
    return out;
}

} // namespace

// Keys that have left the tree, and are not in the table yet.
struct cold_keys::batch {
    std::deque<std::pair<std::string, bytes>> contents;
    std::vector<packed_key> keys;
    byte_writer scratch;
    byte_writer field_sizes;
    int sweeps = 0; // that have ended
};

void cold_keys::begin_packing(std::shared_ptr<key_cache> cache) {
    WEFT_CHECK(!packs_keys());
    cache_ = std::move(cache);
    table_ = block_table(cache_->block_bytes(), nullptr);
}

std::uint64_t cold_keys::hot_bytes(const keyspace& of) const {
    return of.state_bytes() - weight_.state_bytes + (written_.size() * written_key_bytes) +
           flat_bytes();
}

cold_keys& cold_keys::of_state(keyspace& state) {
    if (!state.cold_) state.cold_.reset(new cold_keys());
    return *state.cold_;
}

// A flat record takes about an eighth of its tree.
std::uint64_t cold_keys::shape_bytes_max() const {
    return limits::flat_shapes_free_bytes + (weight_.state_bytes / 64);
}

template <class Map>
std::optional<bytes> cold_keys::encode_counted(const Map& fields, const expiry_store& moments) {
    flat_tables::numbering numbers(flat_.tables());
    std::optional<bytes> out = encode_flat(fields, moments, numbers);
    if (!out || !numbers.commit(shape_bytes_max())) return std::nullopt;
    flat_.tables().add_record(*out);
    return out;
}

std::uint64_t cold_keys::evictable_bytes(const keyspace& of) const {
    return evictable_key_bytes(of) + unpacked_index_bytes(of);
}

std::uint64_t cold_keys::evictable_key_bytes(const keyspace& of) const {
    std::uint64_t staying = sweep_.staying_bytes;
    if (!sweep_.growing_key.empty()) {
        staying += of.state_bytes();
        staying -= std::min(staying, sweep_.grows_from_bytes);
    }
    // A sweep over many resident keys has to be worth its time.
    if (staying >= large_key_bytes) staying += staying / 16;
    return hot_bytes(of) - std::min(hot_bytes(of), staying);
}

void cold_keys::set_staying(std::string_view key, usage& used, std::uint64_t size) {
    if (size == used.staying_bytes) return;
    sweep_.staying.count(key, used.why, used.staying_bytes, size);
    sweep_.large_bytes += bytes_if_large(size) - bytes_if_large(used.staying_bytes);
    sweep_.staying_bytes += size - std::exchange(used.staying_bytes, size);
}

// The cache knows the other areas, but neither the state of a job nor the keys of this sweep.
bool cold_keys::has_room_for_large(std::uint64_t slack_bytes) const {
    return std::max(sweep_.large_bytes, cache_->usage().large_bytes) <
           cache_->allowance_bytes() + slack_bytes;
}

std::uint64_t cold_keys::reserved_bytes() const {
    constexpr std::uint64_t hidden_key_bytes = 80; // its timer becomes an entry, and joins an order
    return expiring_bytes_ + (expiring_ * (hidden_key_bytes + written_key_bytes));
}

void cold_keys::end_growth(const keyspace& of) {
    sweep_.last_written.clear();
    if (sweep_.growing_key.empty()) return;
    usage& used = *written_.find(child_ref{sweep_.growing_key, {}});
    const std::uint64_t sum = used.staying_bytes + of.state_bytes();
    set_staying(sweep_.growing_key, used,
                sum >= sweep_.grows_from_bytes + large_key_bytes ? sum - sweep_.grows_from_bytes
                                                                 : 0);
    sweep_.growing_key.clear();
}

// Lets the hand judge some staying keys again, because time alone can end their reason. Also goes on with a
// compaction that writes have begun.
void cold_keys::review(keyspace& of, std::int64_t now_ms) {
    constexpr std::int64_t review_ms = 1'000;
    constexpr std::size_t compacted_at_once = 500;
    constexpr std::size_t reviewed_at_once = 10'000;
    if (now_ms < sweep_.next_review_ms) return;
    sweep_.next_review_ms = now_ms + review_ms;
    work_ += moved_block_work * table_.compact(compacted_at_once);
    for (field_index& one : of.indexes_)
        work_ += moved_block_work * one.entries().compact(table_, compacted_at_once);
    std::vector<child_key> due;
    auto at = written_.lower_bound(child_ref{sweep_.review_hand, {}});
    for (std::size_t left = reviewed_at_once; left > 0 && at != written_.end(); --left, ++at) {
        const usage& used = at->value;
        if (used.staying_bytes > limits::packed_key_bytes_max)
            continue; // only a write can change that
        if (used.staying_bytes > 0 && (used.is_recent || used.stays_until_ms <= now_ms))
            due.push_back(at->key);
    }
    sweep_.review_hand = at == written_.end() ? "" : at->key.name();
    for (const child_key& key : due) {
        usage& used = *written_.find(key);
        // Staying keys grow. The slack is for the last one that was admitted.
        if ((used.staying_bytes > repacked_bytes_max ||
             has_room_for_large(limits::packed_key_bytes_max)) &&
            std::exchange(used.is_recent, false)) {
            used.stays_until_ms = now_ms + large_key_stays_ms;
        } else {
            set_staying(key.name(), used, 0);
        }
    }
}

// Otherwise a removal would free nothing until the hand comes, and each walk would pass over the stale forms.
void cold_keys::drop_removed(const keyspace& of) {
    end_growth(of);
    std::vector<packed_key> stale;
    for (const std::string& key : removed_) {
        if (table_.block_of(key) != nullptr) stale.push_back({key});
        if (const key_window left = entries_of(of.root_, key); left.at != left.end) continue;
        set_staying(key, *written_.find(child_ref{key, {}}), 0);
        written_.erase(child_ref{key, {}});
        unpin(key); // readers would find it again
    }
    table_.update(stale, of.expiries_.hidden_upto_ms());
    removed_.clear();
}

bool cold_keys::purge(keyspace& of, block_purge& progress) {
    constexpr std::size_t purged_at_once = 256;
    constexpr std::uint64_t packed_at_once_bytes = 1U << 20U;
    unpin();
    if (progress.stage == block_purge::drops_stale_keys) {
        // Any written key may have ended without a plain remove. A checkpoint would keep its name.
        auto at = written_.lower_bound(child_ref{progress.hand, {}});
        for (std::size_t left = purged_at_once; left > 0 && at != written_.end(); --left, ++at)
            removed_.emplace(at->key.name());
        progress.hand = at == written_.end() ? "" : at->key.name();
        if (at == written_.end()) progress.stage = block_purge::packs_indexes;
        drop_removed(of);
        of.expiries_.count_cold(expiring_, table_.next_ms());
        return false;
    }
    if (progress.stage == block_purge::packs_indexes) {
        progress.stage = block_purge::moves_blocks;
        for (field_index& one : of.indexes_) {
            if (one.entries().table() == nullptr) continue;
            (void)one.entries().pack(table_, UINT64_MAX, packed_at_once_bytes);
            if (unpacked_bytes_of(one) > 0) progress.stage = block_purge::packs_indexes;
        }
        return false;
    }
    std::size_t moved = table_.compact(purged_at_once);
    std::size_t blocks = table_.blocks().size();
    for (field_index& one : of.indexes_) {
        moved += one.entries().compact(table_, purged_at_once);
        if (const block_table* table = one.entries().table())
            blocks = std::max(blocks, table->blocks().size());
    }
    work_ += moved_block_work * moved;
    progress.idle_calls = moved > 0 ? 0 : progress.idle_calls + 1;
    // A search goes on where the last one has ended, so a whole round takes a call more.
    return progress.idle_calls > 1 + blocks / (purged_at_once * block_table::searched_per_block);
}

void cold_keys::count_operations(std::size_t count) {
    if (table_.sink() != nullptr) table_.sink()->throw_if_failed();
    work_ += count * operation_work;
    pins_.is_whole_stale = true;
}

void cold_keys::thaw_for(keyspace& of, const operation& op) {
    constexpr std::size_t dropped_at_once = 32;
    count_operations(1);
    if (op.what == action::remove && op.path.size() == 1 && packs_keys()) {
        if (removed_.size() >= dropped_at_once) drop_removed(of);
        removed_.emplace(op.path[0]);
    }
    if (op.path[0] == sweep_.last_written) return;
    thaw(of, op.path[0], true);
    sweep_.last_written = op.path[0];
}

void cold_keys::thaw(keyspace& of, std::string_view key, bool is_used) {
    pins_.is_whole_stale = true;
    end_growth(of);
    if (!packs_keys()) return void(thaw_flat(of, key));
    const std::size_t before = written_.size();
    usage& used = written_.find_or_insert(child_ref{key, {}}, [] { return usage(); });
    used.is_recent = used.is_recent || is_used;
    if (used.staying_bytes < large_key_bytes) {
        set_staying(key, used, 0);
    } else {
        sweep_.growing_key = key;
        sweep_.grows_from_bytes = of.state_bytes();
    }
    if (thaw_flat(of, key)) return;
    const key_block* block = written_.size() == before ? nullptr : table_.block_of(key);
    if (block == nullptr) return;
    work_ += thaw_work;
    block_reader in = read_for_thaw(*block, key);
    const auto packed = in.find(key);
    if (!packed) return;
    thawed_bytes_ += packed->state_bytes;
    if (const auto known = cache_->find(*block, key, true).tree)
        return take_in(of, *packed, *known);
    keyspace one;
    decode(*packed, one);
    take_in(of, *packed, one);
}

void cold_keys::take_in(keyspace& of, const packed_key& packed, const keyspace& decoded) {
    if (listener_.one != nullptr) listener_.one->on_thaw(packed.key, decoded);
    adopt(of, packed, decoded);
    if (packed.is_flat()) flat_.tables().drop_record(packed.parts);
}

bool cold_keys::thaw_flat(keyspace& of, std::string_view key) {
    const std::optional<packed_key> flat = flat_.find(key);
    if (!flat) return false;
    const auto pinned = pins_.keys.find(key); // many writers have just read the key
    keyspace fresh;
    if (pinned == pins_.keys.end()) decode(*flat, fresh);
    const keyspace& one = pinned == pins_.keys.end() ? fresh : *pinned->second;
    const std::string name(key); // `key` may lie in the entry that goes
    const packed_key counted{.key = name, .state_bytes = flat->state_bytes};
    thawed_bytes_ += counted.state_bytes;
    flat_.tables().drop_record(flat->parts);
    flat_.erase(name); // first, because `adopt` thaws the key again
    adopt(of, counted, one);
    return true;
}

bool cold_keys::flatten(keyspace& of, const std::string& key) {
    const key_window entries = entries_of(of.root_, key);
    if (!is_record(entries)) return false;
    // The encoder comes first, because it gives up on a large map without a pass over it.
    flat_tables::numbering numbers(flat_.tables());
    const std::optional<bytes> content = encode_flat(
        entries.at->value.as<map_store>(), of.expiries_.moments_of(of.root_, key), numbers);
    if (!content || residence_of(of, key, entries).stays || !numbers.commit()) return false;
    if (usage* used = written_.find(child_ref{key, {}})) {
        set_staying(key, *used, 0);
        *used = {};
    }
    const object_weight weight = take_out(of, key, weigh_entry(*entries.at)).first;
    unpin(key); // that is of an older form
    flat_.tables().add_record(*content);
    flat_.add(key, flat_record(*content, weight.state_bytes));
    ++of.cold_objects_;
    if (table_.block_of(key) == nullptr) written_.erase(child_ref{key, {}}); // no stale form
    return true;
}

void cold_keys::flatten(keyspace& of) {
    if (removed_.empty()) {
        end_growth(of);
    } else {
        drop_removed(of);
    }
    std::vector<std::string> keys;
    for (const child_entry& one : of.root_.children()) {
        if (one.key.type().kind == type_kind::map) keys.emplace_back(one.key.name());
    }
    for (const std::string& key : keys) (void)flatten(of, key);
    unpin();
}

block_reader cold_keys::read_for_thaw(const key_block& block, std::string_view key) try {
    return block_reader(block, &flat_.tables());
} catch (...) {
    written_.erase(child_ref{key, {}}); // or it would count as removed
    throw;
}

// The indexes stay as they are, because they have cold keys, too.
void cold_keys::adopt(keyspace& of, const packed_key& packed, const keyspace& decoded) {
    const state_digest digest = of.digest();
    if (packed.is_hidden())
        of.expiries_.remove_packed({packed.moment_ms, child_key({packed.key, {}})},
                                   decoded.expiries_.hidden_objects(), packed.state_bytes);
    for (const child_entry& one : decoded.root_.children()) {
        const child_ref name{packed.key, one.key.type()};
        if (name.type.kind != type_kind::expiry)
            (void)of.insert(name, object(one.value.unhidden()));
    }
    if (decoded.may_hold_expiries()) of.put_moments(packed.key, decoded.moments_of(packed.key));
    object_weight moved{of.digest(), packed.state_bytes};
    moved.digest.subtract(digest);
    of.weight_.subtract(moved);
    weight_.subtract(moved);
    of.cold_objects_ -= decoded.objects();
    if (packed.due_ms() == never_ms) return;
    expiring_bytes_ -= packed.state_bytes;
    of.expiries_.count_cold(--expiring_, table_.next_ms());
}

void cold_keys::thaw_due(keyspace& of, std::int64_t now_ms) {
    pins_.is_whole_stale = true;
    for (const std::string& key : table_.take_due(now_ms)) thaw(of, key, false);
    for (const std::string& key : of.expiries_.packed_after(now_ms)) thaw(of, key, false);
    end_growth(of);
    of.expiries_.count_cold(expiring_, table_.next_ms());
}

std::optional<std::string> cold_keys::next_hot(const keyspace& of) const {
    const child_ref hand{sweep_.hand, before_all_types};
    std::optional<std::string> out;
    if (const auto at = of.root_.children().lower_bound(hand); at != key_window::place())
        out = at->key.name();
    if (const auto at = written_.lower_bound(hand);
        at != written_.end() && (!out || at->key.name() < *out))
        out = at->key.name();
    if (const auto at = flat_.from(sweep_.hand);
        at != flat_.records().end() && (!out || at->key.name() < *out))
        out = at->key.name();
    return out;
}

void cold_keys::note_indexed(const field_index& built, std::size_t keys) {
    work_ += built.is_whole() ? finished_index_work : keys * indexed_key_work;
}

// The largest first, so that a small index gets no file.
void cold_keys::pack_indexes(keyspace& of, std::uint64_t bytes_max, std::uint64_t work_bytes) {
    for (field_index& one : of.indexes_) {
        if (one.entries().has_hollow_blocks()) (void)one.entries().pack(table_, 0, 0);
    }
    for (std::uint64_t done = 0, all = unpacked_index_bytes(of);
         all > bytes_max && done < work_bytes; all = unpacked_index_bytes(of)) {
        field_index& largest = *std::ranges::max_element(of.indexes_, {}, unpacked_bytes_of);
        done += largest.entries().pack(table_, all - bytes_max, work_bytes - done);
    }
}

void cold_keys::evict(keyspace& of, std::uint64_t bytes_max, std::uint64_t work_bytes,
                      std::int64_t now_ms) {
    drop_removed(of);
    review(of, now_ms);
    const std::uint64_t index_bytes_max = bytes_max / 8;
    pack_indexes(of, index_bytes_max, work_bytes);
    bytes_max -= std::min(index_bytes_max, unpacked_index_bytes(of));
    batch packed;
    for (std::uint64_t done = 0; evictable_key_bytes(of) > bytes_max && done < work_bytes;
         done += written_key_bytes) {
        if (const auto key = next_hot(of)) {
            done += visit(of, *key, now_ms, packed);
            sweep_.hand = *key + '\0';
        } else {
            flush(of, packed);
            sweep_.hand.clear();
            ++packed.sweeps;
        }
    }
    flush(of, packed);
    unpin();
}

// Packs the key unless it has to stay. Gives the bytes that it had to read.
std::uint64_t cold_keys::visit(keyspace& of, const std::string& key, std::int64_t now_ms,
                               batch& into) {
    const usage* known = std::as_const(written_).find(child_ref{key, {}});
    if (flat_.find(key) && (known == nullptr || !known->is_recent)) return pack_flat(key, into);
    usage& used = written_.find_or_insert(child_ref{key, {}}, [] { return usage(); });
    const bool is_recent = std::exchange(used.is_recent, false);
    if (is_recent) used.stays_until_ms = now_ms + large_key_stays_ms;
    // If the hand has passed all keys twice in vain, some noted size is out of date.
    if (is_recent || (used.staying_bytes > 0 && into.sweeps < 3)) return 0;
    set_staying(key, used, 0);

    const key_window entries = entries_of(of.root_, key);
    object_weight of_objects;
    std::uint64_t size = written_key_bytes;
    for (auto at = entries.at; at != entries.end; ++at) {
        const object_weight one = weigh_entry(*at);
        if (at->key.type().kind != type_kind::expiry) of_objects.add(one);
        size += one.state_bytes + (at.timer() ? of.expiries_.weigh_timer(at).state_bytes : 0);
    }
    const bool is_large = size > limits::packed_key_bytes_max ||
                          (size >= large_key_bytes && now_ms < used.stays_until_ms &&
                           (size > repacked_bytes_max || has_room_for_large(0)));
    const residence found =
        is_large ? residence{stay_reason::large} : residence_of(of, key, entries);
    if (found.stays) {
        used.why = *found.stays;
        set_staying(key, used, size);
        if (used.stays_until_ms <= now_ms) used.stays_until_ms = now_ms + large_key_stays_ms;
    } else {
        pack(of, key, of_objects, found.marks, into);
    }
    return size;
}

std::pair<object_weight, std::size_t> cold_keys::take_out(keyspace& of, const std::string& key,
                                                          const object_weight& of_objects) {
    const object_weight total = of.weight_;
    if (of.may_hold_expiries()) of.put_moments(key, {});
    object_weight moved = total;
    moved.subtract(std::exchange(of.weight_, total));
    moved.add(of_objects);
    weight_.add(moved);
    std::size_t live = 0;
    for (key_window left = entries_of(of.root_, key); left.at != left.end;
         left = entries_of(of.root_, key)) {
        const child_ref name{key, left.at->key.type()};
        live += left.at->value.live() ? 1 : 0;
        of.root_.erase(name);
        if (name.type.kind == type_kind::sorted_set)
            of.orders_.after_change(of.root_, {&name.name, 1});
    }
    return {moved, live};
}

void cold_keys::pack(keyspace& of, const std::string& key, const object_weight& of_objects,
                     std::uint8_t marks, batch& into) {
    into.scratch.clear();
    into.field_sizes.clear();
    const key_window entries = entries_of(of.root_, key);
    const bool has_record = is_record(entries);
    const std::optional<bytes> flat = has_record && marks == 0
                                          ? encode_counted(entries.at->value.as<map_store>(),
                                                           of.expiries_.moments_of(of.root_, key))
                                          : std::nullopt;
    if (flat) {
        marks = mark_flat;
        into.scratch.raw(*flat);
    } else {
        image_chunks::pack(of, entries, into.scratch, has_record ? &into.field_sizes : nullptr);
    }
    const std::int64_t moment_ms = of.moment_of(key);

    const bool is_hidden = (marks & mark_hidden) != 0;
    const version_vector hidden_dots = is_hidden ? of.expiries_.hidden_dots() : version_vector();
    const auto [moved, live] = take_out(of, key, of_objects);
    if (moment_ms != never_ms && !is_hidden) {
        ++expiring_;
        expiring_bytes_ += moved.state_bytes;
    }
    written_.erase(child_ref{key, {}});
    if (is_hidden) {
        of.expiries_.add_packed({moment_ms, child_key({key, {}})}, live, moved.state_bytes,
                                hidden_dots);
    } else {
        of.cold_objects_ += live;
    }
    if (listener_.one != nullptr) listener_.one->on_packed(key);

    const std::size_t parts_size = into.scratch.size();
    if (parts_size == 0 && table_.block_of(key) == nullptr) return;
    into.scratch.raw(into.field_sizes.view());
    const byte_view both = into.scratch.view();
    const auto& kept = into.contents.emplace_back(key, bytes(both.begin(), both.end()));
    into.keys.push_back({kept.first, byte_view(kept.second).first(parts_size), moment_ms,
                         moved.state_bytes, byte_view(kept.second).subspan(parts_size), nullptr,
                         marks});
}

// Its bytes move as they are. Gives the work.
std::uint64_t cold_keys::pack_flat(const std::string& key, batch& into) {
    const packed_key flat = *flat_.find(key);
    const auto& kept = into.contents.emplace_back(key, bytes(flat.parts.begin(), flat.parts.end()));
    into.keys.push_back({.key = kept.first,
                         .parts = kept.second,
                         .state_bytes = flat.state_bytes,
                         .marks = mark_flat});
    const std::uint64_t before = flat_.memory_bytes();
    flat_.erase(key);
    written_.erase(child_ref{key, {}});
    return 2 * (before - flat_.memory_bytes());
}

void cold_keys::flush(keyspace& of, batch& packed) {
    list_counted(of, packed.keys);
    packed.keys.clear();
    packed.contents.clear();
}

bool cold_keys::is_in_memory(const keyspace& of, std::string_view key) const {
    const key_window hot = entries_of(of.root_, key);
    return hot.at != hot.end || is_written(key) || flat_.find(key);
}

bool cold_keys::is_unknown(const keyspace& of, std::string_view key) const {
    return !is_in_memory(of, key) && table_.block_of(key) == nullptr;
}

bool cold_keys::is_absent(const keyspace& of, std::string_view key) const {
    return !is_in_memory(of, key) && (!packs_keys() || !is_packed(key));
}

std::optional<packed_key> cold_keys::count_unlisted(keyspace& of, const map_store& objects,
                                                    const expiry_store& moments, packed_key given,
                                                    bytes& flat) {
    given.moment_ms = moments.moment_ms();
    // The index of expiries takes note of the first moment and of the first carried one. It also watches keys
    // that are hidden, or whose moments follow their objects.
    if (!moments.empty() && (!of.may_hold_expiries() || moments.is_only_carried() ||
                             outlives(objects, given.key, moments) ||
                             (moments.has_carried() && !of.expiries_.had_carried()) ||
                             given.moment_ms <= of.expiries_.hidden_upto_ms()))
        return std::nullopt;
    const key_window entries{nullptr, objects.children().begin()};
    const residence found = residence_of(of, given.key, entries);
    if (found.stays || objects.children().empty()) return std::nullopt;
    object_weight weight = of.expiries_.weigh_moments(given.key, entries.at->key.type(), moments);
    for (const child_entry& one : objects.children()) weight.add(weigh_entry(one));
    if (weight.state_bytes >= large_key_bytes) return std::nullopt;
    const bool has_record = is_record(entries);
    std::optional<bytes> content =
        has_record && found.marks == 0
            ? of.cold_->encode_counted(entries.at->value.as<map_store>(), moments)
            : std::nullopt;

    for (const child_entry& one : objects.children()) of.note_types(one.value);
    of.root_.add_kinds(objects.kinds());
    of.cold_->count_loaded(of, given, weight, objects.live_children());
    given.marks = content ? mark_flat : found.marks;
    if (!has_record || content) given.field_sizes = {};
    if (content) given.parts = flat = std::move(*content);
    return given;
}

std::optional<packed_key> cold_keys::count_unlisted(keyspace& of, std::string_view key,
                                                    const record_outline& record,
                                                    const expiry_store& moments, bytes& flat) {
    if (!moments.empty() && (!of.may_hold_expiries() || moments.has_carried())) return std::nullopt;
    const residence found = residence_of(of, key, {});
    if (found.stays || found.marks != 0) return std::nullopt;
    object_weight weight = record.weight();
    weight.add(of.expiries_.weigh_moments(key, {type_kind::map}, moments));
    std::optional<bytes> content = weight.state_bytes < large_key_bytes
                                       ? of.cold_->encode_counted(record.top(), moments)
                                       : std::nullopt;
    if (!content) return std::nullopt;

    of.had_documents_ = of.had_documents_ || record.has(type_kind::remove_wins_map);
    of.had_texts_ = of.had_texts_ || record.has(type_kind::text);
    of.root_.add_kinds(1U << static_cast<unsigned>(type_kind::map));
    packed_key out{.key = key, .parts = flat = std::move(*content), .marks = mark_flat};
    of.cold_->count_loaded(of, out, weight, 1);
    return out;
}

void cold_keys::count_loaded(keyspace& of, packed_key& one, const object_weight& weight,
                             std::size_t objects) {
    of.indexes_.clear();
    of.weight_.add(weight);
    of.cold_objects_ += objects;
    pins_.is_whole_stale = true;
    weight_.add(weight);
    if (one.moment_ms != never_ms) {
        ++expiring_;
        expiring_bytes_ += weight.state_bytes;
    }
    one.state_bytes = weight.state_bytes;
}

void cold_keys::list_counted(keyspace& of, std::span<const packed_key> keys) {
    cold_keys& cold = *of.cold_;
    cold.table_.update(keys, of.expiries_.hidden_upto_ms());
    cold.work_ += moved_block_work * cold.table_.compact(2 * keys.size());
    of.expiries_.count_cold(cold.expiring_, cold.table_.next_ms());
}

void cold_keys::check_invariants(const keyspace& of) const {
    table_.check_invariants();
    flat_.check_invariants();
    if (cache_) cache_->check_invariants();
    std::uint64_t staying = 0;
    std::uint64_t large = 0;
    for (const auto& one : written_) {
        staying += one.value.staying_bytes;
        large += bytes_if_large(one.value.staying_bytes);
    }
    const auto& by_reason = sweep_.staying.all().bytes_by_reason;
    WEFT_CHECK(staying == std::accumulate(by_reason.begin(), by_reason.end(), std::uint64_t{0}));
    WEFT_CHECK(staying == sweep_.staying_bytes && large == sweep_.large_bytes);
    for (const std::string& key : removed_) WEFT_CHECK(is_written(key));
    const keyspace all = keyspace(of).whole(); // that checks the sums
    all.check_invariants();
    std::string last;
    flat_.tables().check_invariants([this](const auto& count) {
        for_each({}, {}, [&](const packed_key& one) {
            if (one.is_flat()) count(one.parts);
            return true;
        });
    });
    for_each({}, {}, [&](const packed_key& one) {
        WEFT_CHECK(std::exchange(last, one.key) < one.key);
        if (one.is_flat()) {
            byte_writer direct;
            byte_writer of_tree;
            write_flat_parts(direct, one.key, one.parts, flat_.tables());
            image_chunks::pack(all, entries_of(all.root_, one.key), of_tree, nullptr);
            WEFT_CHECK(std::ranges::equal(direct.view(), of_tree.view()));
        }
        const key_window hot = entries_of(of.root_, one.key);
        const residence found = residence_of(all, one.key, entries_of(all.root_, one.key));
        WEFT_CHECK(hot.at == hot.end && !found.stays &&
                   (found.marks | mark_hidden | mark_flat) ==
                       (one.marks | mark_hidden | mark_flat));
        WEFT_CHECK(one.moment_ms == all.moment_of(one.key) &&
                   one.due_ms() >= of.expiries_.next_ms());
        // A start has hidden no hot key yet.
        if (one.is_hidden()) {
            WEFT_CHECK(is_emptied_by_move(all, one.key) &&
                       of.expiries_.is_packed({one.moment_ms, child_key({one.key, {}})}));
            return true;
        }
        WEFT_CHECK(one.is_record() == is_record(entries_of(all.root_, one.key)));
        if (one.is_record()) {
            WEFT_CHECK(one.decode_fields([](std::string_view) { return true; }) ==
                       *all.root_.find({one.key, {type_kind::map}}));
        }
        return true;
    });
}

} // namespace weft
