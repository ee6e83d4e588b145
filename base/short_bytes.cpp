#include "base/short_bytes.hpp"

#include <new>

namespace weft {

[[gnu::flatten]] void short_bytes::take(short_bytes&& from) {
    byte_view content = from.view();
    bool outside =
        from.size_ == elsewhere || (from.size_ == on_heap && content.size() <= copied_max);
    // The acquire orders the reads of earlier owners before our write.
    bool fits = outside && size_ == on_heap && view().size() == content.size() &&
                shared()->owners.load(std::memory_order_acquire) == 1;
    if (fits) {
        std::memcpy(static_cast<void*>(shared() + 1), content.data(), content.size());
    } else if (from.size_ == elsewhere) {
        *this = std::as_const(from);
    } else {
        *this = std::move(from);
    }
}

void short_bytes::hold_outside(byte_view content) {
    size_ = on_heap;
    auto* part = ::new (::operator new(sizeof(heap_part) + content.size())) heap_part;
    std::memcpy(static_cast<void*>(part + 1), content.data(), content.size());
    refer_to(part, content.size());
}

void short_bytes::release() {
    heap_part* part = shared();
    // A single owner need not count down: nobody else can become one. That saves a locked instruction, which
    // would wait for all that was written before it.
    bool last = part->owners.load(std::memory_order_acquire) == 1 ||
                part->owners.fetch_sub(1, std::memory_order_acq_rel) == 1;
    if (!last) return;
    part->~heap_part();
    ::operator delete(part);
}

} // namespace weft
