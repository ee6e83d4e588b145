#include "replica/state/paging/block_table.hpp"

#include "base/compress.hpp"
#include "base/limits.hpp"

#include <atomic>

namespace weft {
namespace {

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

std::uint64_t memory_of(const key_block& one) {
    constexpr std::size_t listing_bytes = 96; // its entry in the table, and the allocator's share
    return sizeof one + listing_bytes + 2 * one.first_key.size() + one.stored.size();
}

} // namespace

block_reader::block_reader(const key_block& of) : in_(of.stored) {
    if (of.stored.size() == of.raw_bytes) return;
    constexpr std::size_t kept_bytes_max = 32U << 10U;
    last_block* last = last_block::of_thread();
    if (last != nullptr && last->serial == of.serial) {
        raw_ = last->raw;
    } else {
        raw_ = std::make_shared<bytes>(decompress(codec::lz4, of.stored, of.raw_bytes).value());
        if (last != nullptr && of.raw_bytes <= kept_bytes_max) {
            last->serial = of.serial;
            last->raw = raw_;
        }
    }
    in_ = byte_reader(*raw_);
}

std::optional<packed_key> block_reader::next() {
    if (in_.at_end()) return std::nullopt;
    packed_key out;
    if (const std::uint64_t moment = in_.varint())
        out.moment_ms = static_cast<std::int64_t>(moment);
    out.state_bytes = in_.varint();
    out.parts = in_.raw(in_.varint());
    byte_reader first_part(out.parts); // its type, the lead of its path, and then the key
    (void)first_part.u8();
    (void)first_part.varint();
    out.key = as_text(first_part.raw(first_part.varint()));
    WEFT_CHECK(in_.good() && first_part.good());
    return out;
}

std::optional<packed_key> block_reader::find(std::string_view key) {
    std::optional<packed_key> one = next();
    while (one && one->key < key) one = next();
    return one && one->key == key ? one : std::nullopt;
}

const key_block* block_table::block_of(std::string_view key) const {
    const auto at = blocks_.lower_bound(child_ref{key, {}});
    return at != blocks_.end() && at->value.block->first_key <= key ? at->value.block.get()
                                                                    : nullptr;
}

void block_table::for_each(std::string_view first, const visitor& visit) const {
    for (auto at = blocks_.lower_bound(child_ref{first, {}}); at != blocks_.end(); ++at) {
        for (block_reader in(*at->value.block); const auto one = in.next();) {
            if (one->key >= first && !visit(*one)) return;
        }
    }
}

void block_table::update(std::span<const packed_key> changes, std::int64_t now_ms) {
    while (!changes.empty()) changes = changes.subspan(update_block(changes, now_ms));
}

// Rewrites the block of the first change, together with a small block before it. Gives the number of changes
// that belong there.
std::size_t block_table::update_block(std::span<const packed_key> changes, std::int64_t now_ms) {
    const child_ref first{changes.front().key, {}};
    std::vector<child_key> replaced;
    if (const auto* before = blocks_.last_below(first);
        before != nullptr && before->value.block->raw_bytes < block_bytes_ / 2)
        replaced.push_back(before->key);
    if (const auto at = blocks_.lower_bound(first); at != blocks_.end()) {
        const key_block& next = *at->value.block;
        const bool stays = next.raw_bytes > 2 * block_bytes_ && first.name < next.first_key;
        changes = {changes.begin(),
                   std::ranges::partition_point(changes, [&](const packed_key& one) {
                       return stays ? one.key < next.first_key : one.key <= at->key.name();
                   })};
        if (!stays) replaced.push_back(at->key);
    }
    std::vector<listed_block> old;
    std::vector<block_reader> readers;
    std::vector<packed_key> kept;
    for (const child_key& last_key : replaced) {
        block_reader& in = readers.emplace_back(*old.emplace_back(unlist(last_key)).block);
        while (const auto one = in.next()) kept.push_back(*one);
    }
    std::vector<packed_key> merged; // of equal keys, the union takes that of its first range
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
    static std::atomic<std::uint64_t> last_serial{0};
    std::int64_t due_ms = never_ms;
    byte_writer raw;
    raw.reserve(2 * block_bytes_);
    for (const packed_key& one : keys) {
        raw.varint(one.moment_ms == never_ms ? 0 : static_cast<std::uint64_t>(one.moment_ms));
        raw.varint(one.state_bytes);
        raw.text(as_text(one.parts));
        if (one.moment_ms > now_ms) due_ms = std::min(due_ms, one.moment_ms);
    }
    const bytes shorter =
        raw.size() <= limits::run_bytes_max ? compress(codec::lz4, raw.view()) : bytes();
    const byte_view stored = !shorter.empty() && shorter.size() < raw.size() ? shorter : raw.view();
    key_block made{++last_serial, std::string(keys.front().key), raw.size(),
                   bytes(stored.begin(), stored.end())};
    list(keys.back().key, {std::make_shared<const key_block>(std::move(made)), due_ms});
}

void block_table::list(std::string_view last_key, listed_block one) {
    const child_key name({last_key, {}});
    memory_bytes_ += memory_of(*one.block);
    if (one.due_ms != never_ms)
        (void)due_.find_or_insert(expiry_index::due_key{one.due_ms, name},
                                  [] { return no_payload{}; });
    (void)blocks_.find_or_insert(name, [&] { return std::move(one); });
}

block_table::listed_block block_table::unlist(const child_key& last_key) {
    listed_block out = *std::as_const(blocks_).find(last_key);
    memory_bytes_ -= memory_of(*out.block);
    due_.erase(expiry_index::due_key{out.due_ms, last_key});
    blocks_.erase(last_key);
    return out;
}

std::vector<std::string> block_table::take_due(std::int64_t now_ms) {
    std::vector<std::string> out;
    while (!due_.empty() && next_ms() <= now_ms) {
        const child_key last_key = due_.begin()->key.key;
        listed_block again{unlist(last_key).block};
        for (block_reader in(*again.block); const auto one = in.next();) {
            if (one->moment_ms <= now_ms) {
                out.emplace_back(one->key);
            } else {
                again.due_ms = std::min(again.due_ms, one->moment_ms);
            }
        }
        list(last_key.name(), std::move(again));
    }
    return out;
}

bool block_table::release(std::size_t& left) {
    return blocks_.release(left, [](listed_block&, std::size_t&) { return true; });
}

void block_table::check_invariants() const {
    std::string before;
    std::uint64_t memory = 0;
    std::size_t with_moment = 0;
    for (const auto& listed : blocks_) {
        const key_block& block = *listed.value.block;
        WEFT_CHECK(block_reader(block).next()->key == block.first_key);
        for (block_reader in(block); const auto one = in.next();)
            WEFT_CHECK(std::exchange(before, one->key) < one->key);
        WEFT_CHECK(before == listed.key.name());
        memory += memory_of(block);
        with_moment += listed.value.due_ms == never_ms ? 0 : 1;
    }
    WEFT_CHECK(memory == memory_bytes_ && with_moment == due_.size());
}

} // namespace weft
