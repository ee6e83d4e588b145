#pragma once
#include "find/struct_member.hpp"
#include "replica/api/weak_replica.hpp"

#include <chrono>
#include <optional>
#include <span>
#include <string>

namespace weft {

// Who wrote the value of a field, and when.
struct write_stamp {
    std::string member; // or the device; empty if its name is not known here
    std::chrono::sys_time<std::chrono::milliseconds> time; // by the writer's clock

    bool operator==(const write_stamp&) const = default;
};

// The part of collection_handle::last_write that does not depend on the struct. `path` is not empty.
[[nodiscard]] result<std::optional<write_stamp>>
last_write_of(const weak_replica& in, std::string_view key, std::span<const stored_member> path);

} // namespace weft
