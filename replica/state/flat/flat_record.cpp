#include "replica/state/flat/flat_record.hpp"

#include "base/check.hpp"
#include "replica/state/flat/flat_map.hpp"

#include <algorithm>
#include <new>

namespace weft {

flat_record::flat_record(std::size_t size, std::uint64_t state_bytes) {
    WEFT_CHECK(size <= UINT32_MAX && state_bytes <= UINT32_MAX);
    head_ = counted_pointer(new (::operator new(sizeof(head) + size)) head{
        1, static_cast<std::uint32_t>(size), static_cast<std::uint32_t>(state_bytes)});
}

flat_record::flat_record(byte_view content, std::uint64_t state_bytes)
    : flat_record(content.size(), state_bytes) {
    std::ranges::copy(content, data());
}

flat_record flat_record::with_cell(byte_view cell, std::span<const byte_view> moving,
                                   byte_view fresh, std::uint64_t state_bytes) const {
    const byte_view old = content();
    auto offset_of = [&old](byte_view part) {
        return static_cast<std::size_t>(part.data() - old.data());
    };
    flat_record out(old.size() - cell.size() + fresh.size(), state_bytes);
    std::byte* next = out.data();
    for (const byte_view part :
         {old.first(offset_of(cell)), fresh, old.subspan(offset_of(cell) + cell.size())})
        next = std::ranges::copy(part, next).out;
    for (const byte_view ends : moving) { // they lie before the cell
        for (std::size_t at = offset_of(ends); at < offset_of(ends) + ends.size(); at += 2) {
            const std::size_t end = flat_table::number_at(&old[at]) - cell.size() + fresh.size();
            out.data()[at] = static_cast<std::byte>(end);
            out.data()[at + 1] = static_cast<std::byte>(end >> 8U);
        }
    }
    return out;
}

void flat_record::head::destroy() noexcept { ::operator delete(this); }

} // namespace weft
