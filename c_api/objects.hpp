#pragma once
#include "json/writer.hpp"

#include <functional>

// Finds the objects that paths name, for reads and writes.
namespace weft::c {

// Below the key a path may name members of a sorted set, and positions in lists.
[[nodiscard]] place_below place_of(const object_scope& in, std::span<const std::string_view> path,
                                   std::optional<type_id> asked = {});

// The handle of a place. Throws wrong_type if that is a plain value in a list.
[[nodiscard]] inline untyped_handle object_place(const place_below& place) {
    if (place.is_value)
        throw error{errc::wrong_type,
                    "that element of " + place.at.place() + " is a value, and no object"};
    return place.at;
}

struct found_object {
    const state_view& now;
    std::span<const std::string_view> path;
    const map_store& around;
    const object& there;
    type_id type;

    // Throws wrong_type.
    [[noreturn]] void refuse(std::string_view wanted) const;
};
enum class finding : std::uint8_t { found, absent, not_here_yet };
// Calls `visit` with the object that a read without a type gives, if there is one.
finding visit_object(const untyped_handle& at,
                     const std::function<void(const found_object&)>& visit);

// Its argument is valid only in the call.
using member_visitor = std::function<void(const value&)>;
// The keys that begin with `prefix`.
void for_each_key(const state_view& now, std::string_view prefix, const member_visitor& visit);
// The same for the fields of a map and the members of a sorted set; or all elements of a set.
void for_each_member(const found_object& of, std::string_view prefix, const member_visitor& visit,
                     std::size_t count_max = SIZE_MAX);

} // namespace weft::c
