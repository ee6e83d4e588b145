#pragma once
#include "replica/api/untyped.hpp"

#include <boost/json.hpp>

#include <functional>
#include <vector>

namespace weft {

// The fields in which the put of a document differs from an import, so that what a read gave can be put back:
// values such as {"time":5}, JSON objects that are stored as one value, and lists of maps.
class document_put {
public:
    // `makes_maps`: an array of objects becomes a list of maps. `key_field` is as in untyped_handle::set.
    document_put(bool makes_maps, std::string_view key_field)
        : makes_maps_(makes_maps), key_field_(key_field) {}

    // Takes those fields out of `fields`, whose arrays are verbatim. `map` is where they go.
    [[nodiscard]] result<void> take_from(const untyped_handle& map, boost::json::object& fields);
    // Writes them. Call it after the other fields are written.
    [[nodiscard]] result<void> write() const;

private:
    // False if the field stays.
    [[nodiscard]] result<bool> take(const untyped_handle& field, boost::json::value& given);

    bool makes_maps_;
    std::string_view key_field_;
    std::vector<std::function<result<void>()>> writes_;
};

} // namespace weft
