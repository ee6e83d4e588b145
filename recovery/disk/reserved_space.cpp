#include "recovery/disk/reserved_space.hpp"

#include <algorithm>

namespace weft {
namespace {

constexpr std::byte reserved_fill{0xA5};
// So much is always left. Fewer bytes could be the beginning of a record.
constexpr std::uint64_t reserved_bytes_min = 32;
constexpr std::uint64_t reserved_step_bytes = 64U << 10U;
// Reserved bytes are written twice. That pays only for a log that gets many small writes.
constexpr std::uint64_t small_write_bytes = 4'096;
constexpr std::uint64_t small_writes_min = 32;

} // namespace

bool is_reserved_space(byte_view tail) {
    return tail.size() >= reserved_bytes_min &&
           std::ranges::all_of(tail, [](std::byte one) { return one == reserved_fill; });
}

reserved_space::reserved_space(std::uint64_t segment_bytes)
    : step_bytes_(std::min(reserved_step_bytes, segment_bytes / 4)) {}

result<void> reserved_space::write(file& to, std::uint64_t end, std::span<const byte_view> parts) {
    if (to.is_chained()) return to.append_all(parts); // a write would spoil the reserved bytes
    std::uint64_t size = 0;
    for (byte_view part : parts) size += part.size();
    const std::uint64_t needed = size + reserved_bytes_min;
    small_writes_ = size <= small_write_bytes ? small_writes_ + 1 : 0;
    if (left_bytes_ < needed && small_writes_ > small_writes_min && needed <= step_bytes_) {
        auto reserved = to.append(bytes(static_cast<std::size_t>(step_bytes_), reserved_fill));
        left_bytes_ += step_bytes_;
        if (!reserved) { // the write alone may still fit
            if (reserved.error().code != errc::disk_full) return reserved;
            small_writes_ = 0;
            if (auto back = cut(to, end); !back) return back;
        }
    }
    if (left_bytes_ < needed) {
        auto back = give_back(to, end);
        return back ? to.append_all(parts) : back;
    }
    joined_.clear();
    for (byte_view part : parts) joined_.insert(joined_.end(), part.begin(), part.end());
    left_bytes_ -= size;
    return to.overwrite(end, joined_);
}

result<void> reserved_space::cut(file& of, std::uint64_t end) {
    auto done = of.truncate(end);
    if (done) left_bytes_ = 0;
    return done ? done : fail(errc::io_failed, done.error().detail);
}

} // namespace weft
