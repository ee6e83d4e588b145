#include "replica/state/paging/flat_keys.hpp"

#include "base/check.hpp"

namespace weft {
namespace {

// With its entry, the room that nodes leave free, and the rest of the allocator's block.
std::uint64_t memory_of_flat_key(std::string_view key, const flat_record& record) {
    constexpr std::size_t entry_bytes = sizeof(flat_keys::record_map::entry) + 12;
    return entry_bytes + value::allocated_bytes_of_text(key.size() + 2) + record.memory_bytes() +
           (record.memory_bytes() / 16);
}

} // namespace

void flat_keys::add(std::string_view key, byte_view content, std::uint64_t state_bytes) {
    const flat_record& added = records_.find_or_insert(
        child_ref{key, {}}, [&] { return flat_record(content, state_bytes); });
    memory_bytes_ += memory_of_flat_key(key, added);
}

[[gnu::flatten]] void flat_keys::replace(std::string_view key, flat_record fresh) {
    flat_record& there = *records_.find(child_ref{key, {}});
    memory_bytes_ += memory_of_flat_key(key, fresh) - memory_of_flat_key(key, there);
    there = std::move(fresh);
}

void flat_keys::erase(std::string_view key) {
    memory_bytes_ -= memory_of_flat_key(key, *std::as_const(records_).find(child_ref{key, {}}));
    records_.erase(child_ref{key, {}});
    if (records_.empty()) tables_ = {};
}

bool flat_keys::release(std::size_t& left) {
    return records_.release(left, [](flat_record&, std::size_t&) { return true; });
}

void flat_keys::check_invariants() const {
    std::uint64_t memory = 0;
    for (const auto& one : records_) memory += memory_of_flat_key(one.key.name(), one.value);
    WEFT_CHECK(memory == memory_bytes_);
}

} // namespace weft
