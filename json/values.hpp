#pragma once
#include "json/text.hpp"
#include "replica/state/shown_objects.hpp"

#include <boost/json.hpp>

#include <optional>
#include <string>
#include <string_view>
#include <vector>

// Values and objects as JSON, and back. docs/http.md describes the forms.
namespace weft {

// A scalar, or a verbatim array or object. Also {"bytes":"hex"}, {"time":Unix milliseconds} and
// {"real":"nan"}, for what JSON lacks. invalid_argument for other arrays and objects, and for integers of
// more than 64 bits.
[[nodiscard]] result<value> value_of(const boost::json::value& content);
// Like value_of, but accepts only a JSON scalar.
[[nodiscard]] result<value> scalar_of(const boost::json::value& content);
[[nodiscard]] boost::json::value json_of(const value& content);

// What a reader sees of an object: a scalar, a number, a bool, an array (sets, mv_register) or an object
// (map). If a map has two objects under one field, the result has the one that a read without a type gives.
// Registers follow the replica's rules; the result is nothing if the rules say that the object is absent.
// `around` is the parent of the object: a map, or the whole keyspace. The object's name there is the last of
// `path`.
[[nodiscard]] std::optional<boost::json::value> json_of(const map_store& around,
                                                        const object& there, type_id type,
                                                        std::vector<std::string_view> path,
                                                        const conflict_index& conflicts);
// Whether it is a list with objects of their own in it.
[[nodiscard]] bool holds_objects(const object& there, type_id type);
// For a list that holds objects: the name of each element that is an object, and null for each other element.
// The path of a change below such an element begins with its name.
[[nodiscard]] std::optional<boost::json::array> object_names(const map_store& around,
                                                             const object& there, type_id type,
                                                             std::span<const std::string_view> path,
                                                             const conflict_index& conflicts);
// The object of that name that stands in the list at `path`, and its type; null if it holds nothing yet.
struct listed_object {
    const map_store* around = nullptr; // the objects of that list
    const object* there = nullptr;
    type_id type;
};
[[nodiscard]] listed_object object_in_list(const map_store& around,
                                           std::span<const std::string_view> path,
                                           std::string_view name, const conflict_index& conflicts);

// One element of the list at `path`, which is as before afterwards.
[[nodiscard]] boost::json::value json_of_element(const map_store& around, const value& element,
                                                 std::vector<std::string_view>& path,
                                                 const conflict_index& conflicts);

// The names below a key. The member of a sorted set appears without its mark.
[[nodiscard]] boost::json::array json_of_fields(std::span<const std::string> names);
[[nodiscard]] boost::json::object json_of(const version_vector& vector);
[[nodiscard]] boost::json::object json_of(const error& failure); // {"error":{"code","detail"}}

// invalid_argument, with the nearest known name, for a field that is none of those.
[[nodiscard]] result<void> check_fields(const boost::json::object& input,
                                        const std::vector<std::string_view>& known);

// How many bytes of text json_of(content) has, with a comma behind it.
[[nodiscard]] std::size_t text_bytes(const value& content);
// An estimate of the text size of json_of for a child of `around`. Counting stops once the size exceeds
// `most`.
[[nodiscard]] std::size_t text_bytes(const map_store& around, child_ref which, std::size_t most);
// What the formats of the texts in an object add to that, if each text is given in parts.
[[nodiscard]] std::size_t parts_bytes(const object& there, std::size_t most);

// Like value_of, but also accepts an array or object that is not verbatim, and keeps it as one value.
[[nodiscard]] result<value> whole_value_of(const boost::json::value& content);

// shown_items encodes the visible items of a text or list, for a client to send back with a later edit.
// shown_items_of decodes them.
[[nodiscard]] std::string shown_items(const sequence& of);
[[nodiscard]] std::optional<std::vector<item_range>> shown_items_of(std::string_view text);

// Adds "expires_at_ms", if the object of that key and type expires.
void add_expiry(boost::json::object& to, const map_store& keys, std::string_view key, type_id type);

// Adds "document", the name of a creation, if that key is a remove_wins_map.
void add_creation(boost::json::object& to, const keyspace& state, std::string_view key);

} // namespace weft
