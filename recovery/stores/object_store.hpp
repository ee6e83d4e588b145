#pragma once
#include "base/bytes.hpp"
#include "base/result.hpp"

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace weft {

// One entry of a store's listing.
struct stored_object {
    // The name within the store.
    std::string name;
    // The size of the content.
    std::uint64_t size_bytes = 0;
    // Whether the object is packed inside a parcel. See object_store::shows_parcels.
    bool in_parcel = false;

    // Compares all fields.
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
    // Closes the store. Its objects stay.
    virtual ~object_store() = default;

    // Writes an object, whole and durable. Returns false and writes nothing if the name exists. After an
    // error the object may or may not exist.
    [[nodiscard]] virtual result<bool> put(std::string_view name, byte_view content) = 0;
    // Reads up to `size` bytes from `offset`; fewer only at the end. not_found if there is no such object.
    // forbidden if it is in deep storage, and must be brought back first.
    [[nodiscard]] virtual result<bytes> get(std::string_view name, std::uint64_t offset,
                                            std::uint64_t size) = 0;
    // Lists the objects whose names begin with `prefix` and sort after `after`, in byte order. Files whose
    // names break the rule are left out.
    [[nodiscard]] virtual result<std::vector<stored_object>> list(std::string_view prefix,
                                                                  std::string_view after = {}) = 0;
    // Removes an object. Succeeds also if the object does not exist.
    [[nodiscard]] virtual result<void> remove(std::string_view name) = 0;
    // The store's URL without secrets, for messages.
    [[nodiscard]] virtual std::string place() const = 0;
    // Sets a callback that gets the reason whenever a call is about to wait before a retry. It runs in the
    // thread of that call.
    void set_wait_callback(std::function<void(const std::string& why)> callback) {
        tell_waits(std::move(callback));
    }
    // The function behind set_wait_callback, which a store overrides if it retries. It keeps its released
    // name.
    virtual void tell_waits(std::function<void(const std::string& why)> callback) {
        (void)callback;
    }
    // The time by the store's own clock, in Unix milliseconds. Nothing if it has none, or was not asked yet.
    [[nodiscard]] virtual std::optional<std::uint64_t> clock_ms() const { return std::nullopt; }
    // True only for weft's own views of a store, which also list and read the objects inside parcels.
    [[nodiscard]] virtual bool shows_parcels() const { return false; }
};

// Fails with invalid_argument if `name` breaks the rule for names that object_store states, or is longer than
// 512 bytes.
[[nodiscard]] result<void> check_object_name(std::string_view name);

// Whether a call of a store that failed so may succeed later.
[[nodiscard]] inline bool is_transient(const error& why) {
    return why.code == errc::unreachable || why.code == errc::io_failed ||
           why.code == errc::timed_out || why.code == errc::disk_full ||
           why.code == errc::link_lost;
}

// Opens the store in a directory. The first `put` creates the directory. Objects are files of the same names.
[[nodiscard]] std::unique_ptr<object_store> open_directory_store(std::string directory);

} // namespace weft
