#include "replica/state/flat/flat_record.hpp"

#include "base/check.hpp"

#include <algorithm>
#include <new>

namespace weft {

flat_record::flat_record(byte_view content, std::uint64_t state_bytes) {
    WEFT_CHECK(content.size() <= UINT32_MAX && state_bytes <= UINT32_MAX);
    head_ = counted_pointer(new (::operator new(sizeof(head) + content.size())) head{
        1, static_cast<std::uint32_t>(content.size()), static_cast<std::uint32_t>(state_bytes)});
    std::ranges::copy(content, reinterpret_cast<std::byte*>(head_.get() + 1));
}

void flat_record::head::destroy() noexcept { ::operator delete(this); }

} // namespace weft
