#include "replica/state/paging/block_table.hpp"

#include "base/compress.hpp"
#include "base/limits.hpp"
#include "base/random.hpp"
#include "base/reserved_key.hpp"

#include <atomic>

namespace weft {
namespace {

// A key's marks lie above its size.
constexpr unsigned marks_shift = 26;

struct last_block {
    static inline thread_local bool has_ended = false;
    std::uint64_t serial = 0;
    std::shared_ptr<bytes> raw;

    ~last_block() { has_ended = true; }
    // Null while the thread ends: destructors of static objects run later, and may use a replica.
    static last_block* of_thread() {
        if (has_ended) return nullptr;
        thread_local last_block one;
        return &one;
    }
};

class memory_block final : public block_source {
public:
    explicit memory_block(byte_view content) : content_(content.begin(), content.end()) {}
    [[nodiscard]] bytes read(const block_place& /*at*/) const override { return content_; }
    [[nodiscard]] error note_fault(const std::string& /*problem*/) const override {
        WEFT_CHECK(false); // this process has packed the block
        return {};
    }

private:
    bytes content_;
};

std::uint64_t listing_bytes_of(std::string_view last_key) {
    return sizeof(key_block) + 2 * sizeof(child_key) + last_key.size();
}

std::shared_ptr<bytes> raw_content_of(const key_block& block) {
    constexpr std::size_t kept_bytes_max = 32U << 10U;
    last_block* last = last_block::of_thread();
    if (last != nullptr && last->serial == block.serial) return last->raw;
    auto out = std::make_shared<bytes>(block.stored.source->read(block.stored));
    bytes spare; // after many small frees, a large allocation is slow
    if (last != nullptr && last->raw.use_count() == 1) {
        spare.swap(*last->raw);
        last->serial = 0;
    }
    if (out->size() < block.raw_bytes) {
        auto raw = decompress(codec::lz4, *out, block.raw_bytes, std::move(spare));
        if (!raw) block.stored.source->reject();
        *out = std::move(*raw);
    }
    if (last != nullptr && block.raw_bytes <= kept_bytes_max) {
        last->serial = block.serial;
        last->raw = out;
    }
    return out;
}

} // namespace

bytes parts_of_name(std::string_view name) {
    byte_writer out;
    out.u8(0);
    out.varint(0);
    out.text(name);
    return out.take();
}

block_reader::block_reader(const key_block& of, const flat_tables* tables)
    : source_(of.stored.source), tables_(tables), raw_(raw_content_of(of)), in_(*raw_) {}

[[gnu::flatten]] std::optional<packed_key> block_reader::next() {
    if (in_.at_end()) return std::nullopt;
    packed_key out;
    if (const std::uint64_t moment = in_.varint())
        out.moment_ms = static_cast<std::int64_t>(moment);
    const std::uint64_t size_and_marks = in_.varint();
    out.state_bytes = size_and_marks & ((std::uint64_t{1} << marks_shift) - 1);
    out.marks = static_cast<std::uint8_t>(size_and_marks >> marks_shift);
    if (out.is_hidden() && (out.moment_ms <= 0 || out.moment_ms == never_ms)) source_->reject();
    out.field_sizes = in_.raw(in_.varint());
    out.parts = in_.raw(in_.varint());
    out.source = source_.get();
    if (!in_.good()) source_->reject();
    if (out.is_flat()) { // it has its key in place of the sizes
        out.key = as_text(std::exchange(out.field_sizes, {}));
        out.tables = tables_;
        return out;
    }
    byte_reader first_part(out.parts); // its type, the lead of its path, and then the key
    (void)first_part.u8();
    (void)first_part.varint();
    out.key = as_text(first_part.raw(first_part.varint()));
    if (!first_part.good()) source_->reject();
    return out;
}

std::optional<packed_key> block_reader::find(std::string_view key) {
    std::optional<packed_key> one = next();
    while (one && one->key < key) one = next();
    return one && one->key == key ? one : std::nullopt;
}

const key_block* block_table::block_of(std::string_view key) const {
    const auto at = blocks_.lower_bound(child_ref{key, {}});
    if (at == blocks_.end() || is_reserved(key)) return nullptr;
    return at->value.has_one_key && at->key.name() != key ? nullptr : &at->value;
}

void block_table::for_each(std::string_view first, const visitor& visit) const {
    for_each(first, [](std::string_view) { return false; }, visit);
}

void block_table::for_each(std::string_view first,
                           const std::function<bool(std::string_view)>& ends, const visitor& visit,
                           const flat_tables* tables) const {
    for (auto at = blocks_.lower_bound(child_ref{first, {}}); at != blocks_.end(); ++at) {
        const bool is_named = at->value.has_one_key;
        if (is_named && ends(at->key.name())) return;
        for (block_reader in(at->value, tables); const auto one = in.next();) {
            if (one->key >= first && ((!is_named && ends(one->key)) || !visit(*one))) return;
        }
    }
}

std::size_t block_table::count_between(std::string_view first, std::string_view end) const {
    std::size_t out = 0;
    const auto begin = blocks_.lower_bound(child_ref{first, {}});
    for (auto at = begin; at != blocks_.end(); ++at) {
        const bool is_last = at->key.name() >= end;
        if (at != begin && !is_last) {
            out += at->value.keys;
            continue;
        }
        for (block_reader in(at->value); const auto one = in.next();)
            out += one->key >= first && one->key < end ? 1 : 0;
        if (is_last) break;
    }
    return out;
}

void block_table::for_each_marked(std::uint8_t marks,
                                  const std::function<void(std::string_view)>& visit) const {
    for (const auto& listed : blocks_) {
        if ((listed.value.marks & marks) == 0) continue;
        for (block_reader in(listed.value); const auto one = in.next();) {
            if ((one->marks & marks) != 0) visit(one->key);
        }
    }
}

std::string block_table::any_key(std::uint64_t chance) const {
    std::vector<std::string_view> keys;
    block_reader in(blocks_.any(chance)->value);
    while (const auto one = in.next()) keys.push_back(one->key);
    return std::string(keys[random_generator(chance).below(keys.size())]);
}

void block_table::update(std::span<const packed_key> changes, std::int64_t now_ms) {
    while (!changes.empty()) changes = changes.subspan(update_block(changes, now_ms));
}

block_reader block_table::take_first(const flat_tables* tables) {
    block_reader out(blocks_.begin()->value, tables);
    (void)unlist(child_key(blocks_.begin()->key));
    return out;
}

// Rewrites the block of the first change, together with a small block before it. Gives the number of changes
// that belong there.
std::size_t block_table::update_block(std::span<const packed_key> changes, std::int64_t now_ms) {
    const child_ref first{changes.front().key, {}};
    std::vector<child_key> replaced;
    if (const auto* before = blocks_.last_below(first);
        before != nullptr && before->value.raw_bytes < block_bytes_ / 2)
        replaced.push_back(before->key);
    if (const auto at = blocks_.lower_bound(first); at != blocks_.end()) {
        const std::string_view last_key = at->key.name();
        const bool stays =
            at->value.has_one_key && at->value.raw_bytes > block_bytes_ && first.name < last_key;
        changes = {changes.begin(),
                   std::ranges::partition_point(changes, [&](const packed_key& one) {
                       return stays ? one.key < last_key : one.key <= last_key;
                   })};
        if (!stays) replaced.push_back(at->key);
    }
    std::vector<block_reader> readers;
    std::vector<packed_key> kept;
    for (const child_key& last_key : replaced) {
        block_reader& in = readers.emplace_back(unlist(last_key));
        while (const auto one = in.next()) kept.push_back(*one);
    }
    std::vector<packed_key> merged; // of equal keys, the union takes that of its first range
    merged.reserve(changes.size() + kept.size());
    std::ranges::set_union(changes, kept, std::back_inserter(merged), {}, &packed_key::key,
                           &packed_key::key);
    std::erase_if(merged, [](const packed_key& one) { return one.parts.empty(); });
    add_blocks(merged, now_ms);
    return changes.size();
}

// A large key gets a block of its own, so that no neighbour has to decompress it.
void block_table::add_blocks(std::span<const packed_key> keys, std::int64_t now_ms) {
    std::size_t left_bytes = 0;
    for (const packed_key& one : keys) left_bytes += one.parts.size();
    std::size_t first = 0;
    std::size_t size = 0;
    for (std::size_t end = 1; end <= keys.size(); ++end) {
        const std::size_t added = keys[end - 1].parts.size();
        size += added;
        left_bytes -= added;
        const bool is_full = size >= block_bytes_ && left_bytes >= block_bytes_ / 2;
        if (end < keys.size() && !is_full &&
            std::max(added, keys[end].parts.size()) <= block_bytes_)
            continue;
        add_block(keys.subspan(first, end - first), now_ms);
        first = end;
        size = 0;
    }
}

void block_table::add_block(std::span<const packed_key> keys, std::int64_t now_ms) {
    std::int64_t due_ms = never_ms;
    std::uint8_t marks = 0;
    byte_writer raw;
    raw.reserve(2 * block_bytes_);
    for (const packed_key& one : keys) {
        raw.varint(one.moment_ms == never_ms ? 0 : static_cast<std::uint64_t>(one.moment_ms));
        WEFT_CHECK(one.state_bytes >> marks_shift == 0);
        raw.varint(one.state_bytes | std::uint64_t{one.marks} << marks_shift);
        marks |= one.marks;
        raw.text(one.is_flat() ? one.key : as_text(one.field_sizes));
        raw.text(as_text(one.parts));
        if (one.due_ms() > now_ms) due_ms = std::min(due_ms, one.due_ms());
    }
    const bytes shorter =
        raw.size() <= limits::run_bytes_max ? compress(codec::lz4, raw.view()) : bytes();
    const byte_view stored = !shorter.empty() && shorter.size() < raw.size() ? shorter : raw.view();
    WEFT_CHECK(raw.size() <= UINT32_MAX);
    std::optional<block_place> place = sink_ ? sink_->put(stored) : std::nullopt;
    if (!place)
        place = {std::make_shared<memory_block>(stored), 0,
                 static_cast<std::uint32_t>(stored.size())};
    add(keys.back().key,
        {std::move(*place), static_cast<std::uint32_t>(raw.size()), keys.size() == 1, due_ms, marks,
         std::ranges::all_of(keys, &packed_key::is_record),
         static_cast<std::uint32_t>(keys.size())});
}

void block_table::add(std::string_view last_key, key_block one) {
    static std::atomic<std::uint64_t> last_serial{0};
    one.serial = ++last_serial;
    list(last_key, std::move(one));
}

void block_table::list(std::string_view last_key, key_block one) {
    const child_ref name{last_key, {}};
    listing_bytes_ += listing_bytes_of(last_key);
    count(one.stored, true);
    if (one.due_ms != never_ms)
        (void)due_.find_or_insert(expiry_index::due_key{one.due_ms, child_key(name)},
                                  [] { return no_payload{}; });
    (void)blocks_.find_or_insert(name, [&] { return std::move(one); });
}

key_block block_table::unlist(const child_key& last_key) {
    key_block out = *std::as_const(blocks_).find(last_key);
    listing_bytes_ -= listing_bytes_of(last_key.name());
    count(out.stored, false);
    due_.erase(expiry_index::due_key{out.due_ms, last_key});
    blocks_.erase(last_key);
    return out;
}

void block_table::count(const block_place& block, bool is_added) {
    const std::uint64_t change =
        is_added ? block.size : 0 - std::uint64_t{block.size}; // wraps around
    if (block.source->number() == 0) {
        unsaved_bytes_ += change;
        return;
    }
    auto used = std::ranges::find(files_, block.source, &file_usage::file);
    if (used == files_.end()) used = files_.insert(used, {block.source});
    used->live_bytes += change;
    if (used->live_bytes == 0) files_.erase(used);
}

std::size_t block_table::compact(std::size_t blocks_max) {
    if (blocks_max == 0 || !sink_) return 0;
    std::vector<std::uint64_t> emptied;
    if (!is_on_disk() && sink_->takes_blocks() && !sink_->is_spilling()) emptied.push_back(0);
    for (const file_usage& one : files_) {
        if (one.file->retire_if_sparse(one.live_bytes)) emptied.push_back(one.file->number());
    }
    if (emptied.empty()) return 0;

    std::vector<child_key> found;
    auto at = blocks_.lower_bound(child_ref{compacted_upto_, {}});
    for (std::size_t left = blocks_max * searched_per_block;
         left > 0 && found.size() < blocks_max && at != blocks_.end(); --left, ++at) {
        if (std::ranges::count(emptied, at->value.stored.source->number()) > 0)
            found.push_back(at->key);
    }
    compacted_upto_ = at == blocks_.end() ? "" : at->key.name();
    std::size_t moved = 0;
    for (; moved < found.size(); ++moved) {
        block_place& place = blocks_.find(found[moved])->stored;
        const bytes content = place.source->read(place);
        auto fresh = place.source->number() == 0 ? sink_->put(content) : sink_->put_moved(content);
        if (!fresh && place.source->number() != 0 && sink_->is_spilling())
            fresh = {std::make_shared<memory_block>(content), 0, place.size};
        if (!fresh) break;
        count(*fresh, true);
        count(std::exchange(place, std::move(*fresh)), false);
    }
    return moved;
}

std::vector<std::string> block_table::take_due(std::int64_t now_ms) {
    std::vector<std::string> out;
    while (!due_.empty() && next_ms() <= now_ms) {
        const child_key last_key = due_.begin()->key.key;
        key_block again = unlist(last_key);
        again.due_ms = never_ms;
        for (block_reader in(again); const auto one = in.next();) {
            if (one->due_ms() <= now_ms) {
                out.emplace_back(one->key);
            } else {
                again.due_ms = std::min(again.due_ms, one->due_ms());
            }
        }
        list(last_key.name(), std::move(again));
    }
    return out;
}

bool block_table::release(std::size_t& left) {
    return blocks_.release(left, [](key_block&, std::size_t&) { return true; });
}

void block_table::check_invariants() const {
    std::string before;
    block_table again(block_bytes_, nullptr);
    for (const auto& listed : blocks_) {
        std::size_t keys = 0;
        std::uint8_t marks = 0;
        for (block_reader in(listed.value); const auto one = in.next(); ++keys) {
            WEFT_CHECK(std::exchange(before, one->key) < one->key);
            WEFT_CHECK(one->is_record() || !listed.value.has_only_records);
            marks |= one->marks;
        }
        WEFT_CHECK(marks == listed.value.marks);
        WEFT_CHECK(listed.value.keys == keys);
        WEFT_CHECK(before == listed.key.name() && listed.value.has_one_key == (keys == 1));
        again.list(before, listed.value);
    }
    WEFT_CHECK(again.memory_bytes() == memory_bytes() && again.due_.size() == due_.size());
    WEFT_CHECK(std::ranges::is_permutation(files_, again.files_, {}, &file_usage::live_bytes,
                                           &file_usage::live_bytes));
}

} // namespace weft
