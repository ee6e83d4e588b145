#pragma once
#include "json/places.hpp"
#include "replica/api/transaction.hpp"

#include <boost/json.hpp>

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

namespace weft {

// Applies writes that are given as JSON, inside a transaction. A write without a type takes the type of the
// existing object (replica/api/untyped.hpp).
class json_writer {
public:
    explicit json_writer(transaction& change) : change_(change) {}

    // Applies one operation of POST /v1/ops. Gives the new value for an increment, the count for a
    // conversion, and null otherwise.
    result<boost::json::value> apply(const boost::json::value& operation);

    // Writes `fields` into the map under `key`, as registers, nested maps, and a set of scalars for each
    // array. A verbatim array (json/text.hpp) becomes one value, or a list with `arrays_to_lists`. An
    // existing set or list keeps its type. Existing fields and members that `fields` does not name stay.
    // Unchanged content is not written again. Gives the number of fields that changed their kind: see
    // leave_changes.
    result<std::size_t> put_fields(std::string_view key, const boost::json::object& fields,
                                   bool arrays_to_lists = false, bool as_document = false);

private:
    result<boost::json::value> write(std::string_view what, std::string_view key,
                                     std::optional<type_id> asked,
                                     const boost::json::object& operation);
    result<void> put_document(std::string_view key, const boost::json::object& operation);
    result<void> transfer(const boost::json::object& operation);
    // Fails unless the place reads as `wanted`. If `wanted` is null, fails unless the place is absent.
    result<void> expect(const place_below& place, std::optional<type_id> type,
                        const boost::json::value* wanted);
    // Converts the target. That scans a whole map, so one request may do it only a few times for one place.
    result<boost::json::value> convert(const untyped_handle& target, type_kind to);

    transaction& change_;
    std::map<std::string, std::size_t> converted_; // how often, by place
    std::size_t read_bytes_ = 0;                   // by `expect`
};

} // namespace weft
