#pragma once
#include "base/thread_safety.hpp"
#include "recovery/stores/object_store.hpp"

#include <atomic>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

// A parcel is one object that holds many small ones: all that a member archives in one round, of all areas.
// docs/internals/formats.md, "Repository". parcel_store.hpp reads parcels, and merge.hpp unpacks them later.
namespace weft {

inline constexpr std::string_view parcels_prefix = "parcels/";

using object_set = std::map<std::string, bytes>; // by name

struct parcel_name {
    std::uint64_t made_ms = 0;     // of its oldest content
    std::uint64_t merges = 0;      // how often that content was merged into another parcel
    std::uint64_t index_bytes = 0; // at its front
    std::uint64_t hash = 0;
};
[[nodiscard]] std::optional<parcel_name> parse_parcel_name(std::string_view name);

struct parcel_entry {
    std::string name;
    std::uint64_t offset = 0;
    std::uint64_t size_bytes = 0;
};
// The entries of a parcel, sorted by name. `front` is at least its index. log_damaged unless the index is
// intact, and fits the size of the parcel.
[[nodiscard]] result<std::vector<parcel_entry>> read_parcel_index(const stored_object& parcel,
                                                                  byte_view front);
// Each object has a checksum of its own, which is not checked here.
[[nodiscard]] result<object_set> open_parcel(const std::string& name, byte_view content);
// Gives the name of the parcel.
[[nodiscard]] result<std::string> put_parcel(object_store& into, const object_set& all,
                                             std::uint64_t made_ms, std::uint64_t merges);

// Gathers what the workers of one member put. An object is in the store only after the next `flush` that
// succeeds, and never before one that was put earlier. Only a large pack goes ahead.
class parcel_writer {
public:
    // Whether objects are gathered from now on, or written one by one. Does not block.
    void gather(bool on, std::uint64_t now_ms) {
        gathers_ = on;
        now_ms_ = now_ms;
    }
    // Whether `put` may keep something, or has kept it. Does not block.
    [[nodiscard]] bool needs_flush() const { return gathers_ || waiting_bytes_ > 0; }

    // These block, as the store's calls do. From any thread, each with a store of its own.
    [[nodiscard]] result<void> put(object_store& into, const std::string& name, byte_view content);
    [[nodiscard]] result<void> flush(object_store& into);

private:
    std::atomic<bool> gathers_{false};
    std::atomic<std::uint64_t> now_ms_{0};
    std::atomic<std::size_t> waiting_bytes_{0};
    checked_mutex mutex_; // of `waiting_`; held during a flush, so that parcels keep their order
    object_set waiting_ WEFT_GUARDED_BY(mutex_);
};

} // namespace weft
