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

void flat_keys::add(std::string_view key, flat_record fresh) {
    memory_bytes_ += memory_of_flat_key(key, fresh);
    state_bytes_ += fresh.state_bytes();
    (void)records_.find_or_insert(child_ref{key, {}}, [&] { return std::move(fresh); });
}

[[gnu::flatten]] void flat_keys::replace(std::string_view key, flat_record fresh) {
    flat_record& there = *records_.find(child_ref{key, {}});
    memory_bytes_ += memory_of_flat_key(key, fresh) - memory_of_flat_key(key, there);
    state_bytes_ += fresh.state_bytes() - there.state_bytes();
    there = std::move(fresh);
}

void flat_keys::erase(std::string_view key) {
    const flat_record& old = *std::as_const(records_).find(child_ref{key, {}});
    memory_bytes_ -= memory_of_flat_key(key, old);
    state_bytes_ -= old.state_bytes();
    records_.erase(child_ref{key, {}});
}

bool flat_keys::release(std::size_t& left) {
    return records_.release(left, [](flat_record&, std::size_t&) { return true; });
}

void flat_keys::check_invariants() const {
    flat_keys again;
    for (const auto& one : records_) again.add(one.key.name(), one.value);
    WEFT_CHECK(again.memory_bytes_ == memory_bytes_ && again.state_bytes_ == state_bytes_);
}

} // namespace weft
