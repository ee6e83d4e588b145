// How cold keys are read, and for how long they stay decoded.
#include "base/reserved_key.hpp"
#include "replica/state/paging/cold_keys.hpp"

#include <algorithm>

namespace weft {
namespace {

constexpr std::size_t usual_run_records = 16;

read_scope*& innermost_scope() {
    thread_local read_scope* scope = nullptr;
    return scope;
}

// As cold_keys::skip_records, where all keys up to `end` are flat.
std::size_t skip_flat_keys(const flat_keys& all, std::string& first, std::string_view end,
                           std::size_t most) {
    std::size_t out = 0;
    const flat_keys::record_map::entry* last = nullptr;
    for (auto at = all.from(first), stop = all.from(end); at != stop && out < most; ++at, ++out)
        last = &*at;
    if (last != nullptr) first = std::string(last->key.name()) + '\0';
    return out;
}

} // namespace

// Most scopes read one key, and so need no map.
struct read_scope::pinned {
    std::string key;
    std::shared_ptr<const keyspace> decoded; // null if the key is not cold
    std::map<std::string, std::shared_ptr<const keyspace>, std::less<>> older;
    std::map<std::string, flat_record, std::less<>> records; // of packed keys
};

// Inlined, GCC takes the address for one that outlives the scope: it does not see `leave`.
[[gnu::noinline]] void read_scope::enter() { outer_ = std::exchange(innermost_scope(), this); }

void read_scope::leave() {
    innermost_scope() = outer_;
    delete newest_;
}

const keyspace& read_scope::pin(std::string_view key, std::shared_ptr<const keyspace> decoded) {
    if (newest_ == nullptr) newest_ = new pinned;
    if (newest_->decoded) newest_->older.emplace(newest_->key, std::move(newest_->decoded));
    newest_->key = key;
    newest_->decoded = std::move(decoded);
    return newest_->decoded ? *newest_->decoded : *of_;
}

cold_keys::pins::pins(const pins& other) {
    const std::lock_guard hold(other.mutex);
    if (!other.is_whole_stale) whole = other.whole;
}

void cold_keys::decode(const packed_key& packed, keyspace& into) {
    expiry_store moments = packed.decode(into.root_);
    if (!moments.empty()) into.put_moments(packed.key, std::move(moments));
    // The cold keys that are not hidden have later moments.
    if (packed.is_hidden() && packed.moment_ms > into.expiries_.hidden_upto_ms())
        into.expiries_.hide_upto(into.root_, into.weight_, packed.moment_ms, {});
}

void cold_keys::for_each(std::string_view first, const std::function<bool(std::string_view)>& ends,
                         const block_table::visitor& visit) const {
    auto flat = flat_.from(first);
    bool goes_on = true;
    auto reaches = [&](std::string_view key) { return goes_on = !ends || !ends(key); };
    auto visit_flat_below = [&](std::string_view end) {
        for (; goes_on && flat != flat_.records().end() && flat->key.name() < end; ++flat)
            goes_on = reaches(flat->key.name()) && visit(flat_.as_cold(*flat));
        return goes_on;
    };
    table_.for_each(
        first, [&](std::string_view key) { return !visit_flat_below(key) || !reaches(key); },
        [&](const packed_key& one) { return goes_on = is_written(one.key) || visit(one); },
        &flat_.tables());
    (void)visit_flat_below("\xFF"); // no key has this byte
}

std::string_view cold_keys::end_before_flat(std::string_view first, std::string_view end) const {
    const auto flat = flat_.from(first);
    return flat == flat_.records().end() ? end : std::min(end, flat->key.name());
}

std::shared_ptr<const keyspace> cold_keys::decoded(std::string_view key, bool counts) const {
    const std::optional<packed_key> flat = flat_.find(key);
    const key_block* block = flat || is_written(key) ? nullptr : table_.block_of(key);
    cached_key known = block == nullptr ? cached_key() : cache_->find(*block, key, false);
    if (counts && cache_ && !is_reserved(key)) cache_->count_read(block == nullptr || known);
    if (known.tree || (!flat && block == nullptr)) return known.tree;
    std::optional<block_reader> in;
    const std::optional<packed_key> packed = flat ? flat
                                             : known.flat
                                                 ? flat_.as_cold(key, *known.flat)
                                                 : in.emplace(*block, &flat_.tables()).find(key);
    if (!packed) return nullptr;
    auto out = std::make_shared<keyspace>();
    decode(*packed, *out);
    if (flat) return out;
    if (out->root_.may_hold(type_kind::sorted_set))
        out->orders_.after_change(out->root_, {&key, 1});
    known.tree = out;
    if (packed->is_flat() && !known.flat) known.flat.emplace(packed->parts, packed->state_bytes);
    cache_->add(*block, key, packed->state_bytes, std::move(known));
    return out;
}

const key_block* cold_keys::block_of_flat(std::string_view key) const {
    const key_block* out = table_.block_of(key);
    return out != nullptr && (out->marks & mark_flat) != 0 ? out : nullptr;
}

std::optional<flat_record> cold_keys::read_flat(const key_block& block, std::string_view key,
                                                bool counts) const {
    cached_key out = cache_->find(block, key, false);
    const bool is_hit = static_cast<bool>(out);
    if (!is_hit) {
        block_reader in(block);
        const auto packed = in.find(key);
        if (packed && packed->is_flat()) out.flat.emplace(packed->parts, packed->state_bytes);
        if (out) cache_->add(block, key, 0, out);
    }
    if (out.flat && counts) cache_->count_read(is_hit);
    return std::move(out.flat);
}

const flat_record* cold_keys::pin_packed_flat(const keyspace& of, std::string_view key) const {
    if (!packs_keys() || is_written(key)) return nullptr;
    read_scope* scope = scope_of(of);
    auto pin_in = [&](auto& pinned) -> const flat_record* {
        if (const auto known = pinned.find(key); known != pinned.end()) return &known->second;
        const key_block* block = block_of_flat(key);
        auto fresh = block == nullptr ? std::nullopt : read_flat(*block, key, scope != nullptr);
        return fresh ? &pinned.emplace(key, std::move(*fresh)).first->second : nullptr;
    };
    if (scope != nullptr) {
        if (scope->newest_ == nullptr) scope->newest_ = new read_scope::pinned;
        return pin_in(scope->newest_->records);
    }
    const std::lock_guard hold(pins_.mutex);
    return pin_in(pins_.records);
}

std::shared_ptr<const record_run> cold_keys::record(std::string_view key) const {
    if (const std::optional<packed_key> flat = flat_.find(key)) {
        count_hit();
        return std::make_shared<const record_run>(record_run{.records = {*flat}});
    }
    const key_block* block = is_written(key) ? nullptr : table_.block_of(key);
    if (block == nullptr || block->raw_bytes >= large_key_bytes / 4) return nullptr;
    record_run out;
    if ((block->marks & mark_flat) != 0) out.cached = read_flat(*block, key, true);
    if (out.cached) {
        out.cached_key.assign(as_bytes(key).begin(), as_bytes(key).end());
        out.records = {flat_.as_cold(as_text(out.cached_key), *out.cached)};
        out.records[0].source = block->stored.source.get();
        return std::make_shared<const record_run>(std::move(out));
    }
    if (cache_->find(*block, key, false)) return nullptr;
    const auto packed = out.block.emplace(*block).find(key);
    if (!packed || !packed->is_record()) return nullptr;
    cache_->count_read(false);
    out.records = {*packed};
    return std::make_shared<const record_run>(std::move(out));
}

read_scope* cold_keys::scope_of(const keyspace& of) {
    read_scope* scope = innermost_scope();
    while (scope != nullptr && scope->of_ != &of) scope = scope->outer_;
    return scope;
}

// NOLINTBEGIN(bugprone-return-const-ref-from-parameter): `of` owns this object
const keyspace& cold_keys::holder_of(const keyspace& of, std::string_view key) const {
    if (read_scope* scope = scope_of(of)) {
        const read_scope::pinned* last = scope->newest_;
        if (last == nullptr) return scope->pin(key, decoded(key));
        if (last->key == key) return last->decoded ? *last->decoded : of;
        const auto known = last->older.find(key);
        return known != last->older.end() ? *known->second : scope->pin(key, decoded(key));
    }
    if (is_written(key) && !flat_.find(key)) return of;
    const std::lock_guard hold(pins_.mutex);
    if (const auto known = pins_.keys.find(key); known != pins_.keys.end()) return *known->second;
    auto fresh = decoded(key, false);
    return fresh ? *pins_.keys.emplace(key, std::move(fresh)).first->second : of;
}
// NOLINTEND(bugprone-return-const-ref-from-parameter)

key_window cold_keys::window(const keyspace& of, std::string_view first, std::string_view end,
                             const keyspace::packed_taker& takes,
                             const block_table::visitor& ends) const {
    constexpr std::uint64_t window_bytes = 16U << 10U;
    const auto& tree = of.root_.children();
    key_window out{nullptr, tree.lower_bound(child_ref{first, before_all_types})};
    std::shared_ptr<keyspace> some;
    std::uint64_t size = 0;
    byte_writer of_flat;
    auto ends_before = [&](std::string_view key) {
        const bool is_behind = size >= window_bytes || key >= end ||
                               (out.at != tree.end() && out.at->key.name() < key);
        if (is_behind) out.next = key;
        return is_behind;
    };
    for_each(first, ends_before, [&](const packed_key& one) {
        if (ends && ends(one)) {
            out.next = one.key;
            return false;
        }
        if (!some && takes) {
            of_flat.clear();
            if (one.is_flat()) write_flat_parts(of_flat, one.key, one.parts, flat_.tables());
            if (takes(one.is_flat() ? of_flat.view() : one.parts)) return true;
        }
        if (!some) some = std::make_shared<keyspace>();
        decode(one, *some);
        size += one.state_bytes;
        return true;
    });
    if (!some) {
        if (!out.next.empty()) out.end = tree.lower_bound(child_ref{out.next, before_all_types});
        return out;
    }
    if (out.at != tree.end() && (out.next.empty() || out.at->key.name() < out.next))
        out.next = out.at->key.name();
    out.at = some->root_.children().begin();
    out.decoded = std::move(some);
    return out;
}

// The records from `first` on that lie in one block. No hot or flat key may lie before `end`.
scan_window cold_keys::scan_block(std::string_view first, std::string_view end) const {
    const auto block = table_.blocks().lower_bound(child_ref{first, {}});
    if (block == table_.blocks().end() ||
        (block->value.has_one_key ? block->key.name() : first) >= end)
        return {};
    record_run run{block_reader(block->value, &flat_.tables())};
    run.records.reserve(block->value.keys);
    auto written = written_.lower_bound(child_ref{first, {}}); // cheaper than a lookup of each key
    std::optional<packed_key> one;
    while ((one = run.block->next()) && one->key < end) {
        while (written != written_.end() && written->key.name() < one->key) ++written;
        if (one->key < first || (written != written_.end() && written->key.name() == one->key))
            continue;
        if (!one->is_record()) break;
        run.records.push_back(*one);
    }
    if (run.records.empty()) return {};
    scan_window out;
    out.entries.next = one ? std::min(one->key, end) : block->key.name();
    if (!one) out.entries.next += '\0';
    out.run = std::make_shared<const record_run>(std::move(run));
    return out;
}

// The same for the flat keys with which the cold ones begin. No hot key may lie before `end`.
scan_window cold_keys::scan_flat(std::string_view first, std::string_view end) const {
    if (end_before_flat(first, end) == end) return {};
    record_run run;
    run.records.reserve(usual_run_records);
    auto take = [&](const packed_key& one) {
        if (!one.lies_in_block()) run.records.push_back(one);
        return !one.lies_in_block() && run.records.size() < usual_run_records;
    };
    if (table_.blocks().empty()) {
        auto at = flat_.from(first);
        while (at != flat_.records().end() && at->key.name() < end && take(flat_.as_cold(*at)))
            ++at;
    } else {
        for_each(first, [&](std::string_view key) { return key >= end; }, take);
    }
    if (run.records.empty()) return {};
    scan_window out;
    out.entries.next = std::string(run.records.back().key) + '\0';
    out.run = std::make_shared<const record_run>(std::move(run));
    return out;
}

scan_window cold_keys::scan(const keyspace& of, std::string_view first,
                            std::string_view end) const {
    const auto hot = of.root_.children().lower_bound(child_ref{first, before_all_types});
    const std::string_view cold_end =
        hot == key_window::place() ? end : std::min(end, hot->key.name());
    scan_window out;
    if (packs_keys()) out = scan_block(first, end_before_flat(first, cold_end));
    if (!out.run) out = scan_flat(first, cold_end);
    if (!out.run) out.entries = window(of, first, end, {}, &packed_key::is_record);
    if (out.entries.next >= end) out.entries.next.clear();
    return out;
}

std::size_t cold_keys::skip_records(const keyspace& of, std::string& first, std::string_view end,
                                    std::size_t most) const {
    if (const auto hot = of.root_.children().lower_bound(child_ref{first, before_all_types});
        hot != key_window::place())
        end = std::min(end, hot->key.name());
    const block_table::block_map& blocks = table_.blocks();
    auto at = blocks.lower_bound(child_ref{first, {}});
    if (at == blocks.end()) return first < end ? skip_flat_keys(flat_, first, end, most) : 0;
    if (const auto* before = blocks.last_below(at->key);
        !at->value.has_one_key &&
        (before == nullptr || first != std::string(before->key.name()) + '\0'))
        return 0; // the block may begin before `first`
    if (const auto written = written_.lower_bound(child_ref{first, {}}); written != written_.end())
        end = std::min(end, written->key.name());
    end = end_before_flat(first, end);
    std::size_t out = 0;
    std::string_view last;
    for (; out < most && at != blocks.end() && at->value.has_only_records && at->key.name() < end;
         ++at) {
        out += at->value.keys;
        last = at->key.name();
    }
    if (out > 0) first = std::string(last) + '\0';
    return out;
}

const keyspace& cold_keys::whole(const keyspace& of) const {
    std::unique_lock hold(pins_.mutex);
    if (!pins_.whole || pins_.is_whole_stale) {
        hold.unlock();
        auto all = std::make_shared<keyspace>(of);
        const keyspace::cold_pointer left = std::move(all->cold_);
        for_each({}, {}, [&](const packed_key& packed) {
            keyspace one;
            decode(packed, one);
            left->adopt(*all, packed, one);
            return true;
        });
        WEFT_CHECK(left->weight_ == object_weight() && left->expiring_ == 0 &&
                   left->expiring_bytes_ == 0 && all->cold_objects_ == 0);
        all->expiries_.count_cold(0, never_ms);
        hold.lock();
        if (std::exchange(pins_.is_whole_stale, false) || !pins_.whole)
            pins_.whole = std::move(all);
    }
    read_scope* scope = scope_of(of);
    return scope != nullptr ? scope->pin({}, pins_.whole) : *pins_.whole;
}

std::vector<std::string> cold_keys::keys_from(std::string_view first, std::size_t count) const {
    std::vector<std::string> out;
    auto take = [&](std::string_view key) {
        if (key >= first && out.size() < count && !is_written(key)) out.emplace_back(key);
    };
    for (auto at = table_.blocks().lower_bound(child_ref{first, {}});
         at != table_.blocks().end() && out.size() < count; ++at) {
        if (at->value.has_one_key) {
            take(at->key.name());
        } else {
            for (block_reader in(at->value); const auto one = in.next();) take(one->key);
        }
    }
    const std::size_t packed = out.size();
    for (auto at = flat_.from(first); at != flat_.records().end() && out.size() - packed < count;
         ++at)
        out.emplace_back(at->key.name());
    std::ranges::inplace_merge(out, out.begin() + static_cast<std::ptrdiff_t>(packed));
    out.resize(std::min(out.size(), count));
    return out;
}

std::string cold_keys::last_key_between(std::string_view floor, std::string_view end) const {
    const block_table::block_map& blocks = table_.blocks();
    const auto around = blocks.lower_bound(child_ref{end, {}});
    const auto* flat = flat_.records().last_below(child_ref{end, {}});
    std::string out(flat == nullptr ? floor : std::max(floor, flat->key.name()));
    for (const auto* block = around == blocks.end() ? blocks.last() : &*around;
         block != nullptr && block->key.name() > out; block = blocks.last_below(block->key)) {
        auto take = [&](std::string_view key) {
            if (key < end && key > out && !is_written(key)) out = key;
        };
        if (block->value.has_one_key) {
            take(block->key.name());
        } else {
            for (block_reader in(block->value); const auto one = in.next();) take(one->key);
        }
    }
    return out;
}

bool cold_keys::has_marks(std::string_view key, std::uint8_t marks) const {
    const key_block* block = is_written(key) ? nullptr : table_.block_of(key);
    if (block == nullptr || (block->marks & marks) != marks) return false;
    if (block->has_one_key) return true;
    block_reader in(*block);
    const auto packed = in.find(key);
    return packed && (packed->marks & marks) == marks;
}

std::uint64_t cold_keys::block_bytes_of(std::string_view key) const {
    if (const std::optional<packed_key> flat = flat_.find(key)) return flat->parts.size();
    const key_block* block = is_written(key) ? nullptr : table_.block_of(key);
    return block == nullptr ? 0 : block->raw_bytes;
}

void cold_keys::for_each_marked(std::uint8_t marks,
                                const std::function<void(std::string_view)>& visit) const {
    table_.for_each_marked(marks, [&](std::string_view key) {
        if (!is_written(key)) visit(key);
    });
}

void for_each_key_with_siblings(
    const keyspace& state, std::uint8_t marks,
    const std::function<void(const map_store& root, std::string_view key)>& visit) {
    const map_store& tree = state.resident();
    auto hot = tree.children().begin();
    auto visit_hot_below = [&](std::optional<std::string_view> end) {
        for (std::string_view last;
             hot != tree.children().end() && (!end || hot->key.name() < *end); ++hot) {
            if (std::exchange(last, hot->key.name()) != hot->key.name()) visit(tree, last);
        }
    };
    if (state.is_paged()) {
        state.cold()->for_each_marked(marks, [&](std::string_view key) {
            visit_hot_below(key);
            const read_scope pins(state);
            visit(state.root_of(key), key);
        });
    }
    visit_hot_below(std::nullopt);
}

std::string_view cold_keys::keep_name(std::string_view key) const {
    const std::lock_guard hold(pins_.mutex);
    return *pins_.names.emplace(key).first;
}

bool cold_keys::has_pins() const {
    const std::lock_guard hold(pins_.mutex);
    return !pins_.keys.empty() || !pins_.records.empty();
}

// Only the writer calls it.
void cold_keys::unpin(std::string_view key) {
    if (const auto pinned = pins_.keys.find(key); pinned != pins_.keys.end())
        pins_.keys.erase(pinned);
    if (const auto pinned = pins_.records.find(key); pinned != pins_.records.end())
        pins_.records.erase(pinned);
}

void cold_keys::unpin() {
    const std::lock_guard hold(pins_.mutex);
    pins_.keys.clear();
    pins_.records.clear();
    if (pins_.is_whole_stale) pins_.whole.reset();
}

} // namespace weft
