#pragma once
#include "base/bytes.hpp"
#include "base/result.hpp"

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace weft {

struct stored_object {
    std::string name;
    std::uint64_t size_bytes = 0;
    bool in_parcel = false; // see object_store::shows_parcels

    bool operator==(const stored_object&) const = default;
};

// A place outside the cluster that keeps whole, unchanging objects under names: a directory or an S3 bucket.
// All members write to it at the same time.
//
//   names    parts of letters, digits and "-_.%=", with '/' between them; no part begins with a dot
//   errors   unreachable: nothing answered; io_failed: the store refused, and why. Both after some tries
//   threads  every call waits for its answer; one thread at a time
class object_store {
public:
    virtual ~object_store() = default;

    // Writes an object, whole and durable. Returns false and writes nothing if the name exists. After an
    // error the object may or may not exist.
    [[nodiscard]] virtual result<bool> put(std::string_view name, byte_view content) = 0;
    // Up to `size` bytes from `offset`; fewer only at the end. not_found if there is no such object.
    // forbidden if it is in deep storage, and must be brought back first.
    [[nodiscard]] virtual result<bytes> get(std::string_view name, std::uint64_t offset,
                                            std::uint64_t size) = 0;
    // The objects whose names begin with `prefix` and sort after `after`, in byte order.
    [[nodiscard]] virtual result<std::vector<stored_object>> list(std::string_view prefix,
                                                                  std::string_view after = {}) = 0;
    // Succeeds also if the object does not exist.
    [[nodiscard]] virtual result<void> remove(std::string_view name) = 0;
    // Its URL, for messages; without secrets.
    [[nodiscard]] virtual std::string place() const = 0;
    // When a call waits before another try, it first calls `whom` with the reason, in its own thread.
    virtual void tell_waits(std::function<void(const std::string& why)> whom) { (void)whom; }
    // The time by the store's own clock, in Unix milliseconds. Nothing if it has none, or was not asked yet.
    [[nodiscard]] virtual std::optional<std::uint64_t> clock_ms() const { return std::nullopt; }
    // True only for weft's own views of a store, which also list and read the objects inside parcels.
    [[nodiscard]] virtual bool shows_parcels() const { return false; }
};

[[nodiscard]] result<void> check_object_name(std::string_view name);

// The store in a directory, which is made by the first `put`. Objects are files of the same names.
[[nodiscard]] std::unique_ptr<object_store> open_directory_store(std::string directory);

} // namespace weft
