#pragma once
#include "replica/state/shown_objects.hpp"

#include <boost/json.hpp>

#include <algorithm>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

namespace weft {

// How objects are listed: as 'weft get' reads them, or so that an import makes them again.
enum class listed_as : std::uint8_t { read, exported };

// One object; nothing where the rules of the replica say that it is not there. `holder` has its key, as
// key_cursor::holder does.
[[nodiscard]] std::optional<boost::json::object>
list_object(const state_view& state, const keyspace& holder, std::string_view key, type_id type,
            const object& there, listed_as how = listed_as::read);

// Adds what a bounded counter has beside its value.
void describe_bound(boost::json::object& out, const object& there, const own_rights& rights);
// Adds what a client needs to edit a text or list.
void describe_items(boost::json::object& out, const object& there, type_id type);

// Visits the objects with that prefix behind the key `after`. Once `visit` says false, it ends with that
// key's last object. Gives that key if more follow.
[[nodiscard]] std::optional<std::string>
walk_objects(const state_view& state, std::string_view prefix, std::string_view after,
             const std::function<bool(const key_cursor& at)>& visit);

struct object_page {
    boost::json::array objects; // in the order of keys; {"key", "type", "value"} or as exported
    std::optional<std::string> next; // the key behind which the next page begins
};

// Lists the objects with that prefix behind the key `after`: at most `most`, and fewer if they are large. All
// objects of one key are in one page. An object that is too large for an answer has "error" instead of its
// value.
[[nodiscard]] object_page list_objects(const state_view& state, std::string_view prefix,
                                       std::string_view after, std::size_t most, listed_as how);

[[nodiscard]] bool holds_bounded_counter(const keyspace& state, std::string_view key);

// The error for an object that is too large for an answer.
[[nodiscard]] error too_large(std::string_view key, type_id type, const object& there);

} // namespace weft
