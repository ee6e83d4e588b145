#pragma once
#include "replica/state/keyspace.hpp"

#include <boost/json.hpp>

#include <map>
#include <string>
#include <vector>

namespace weft {

// Finds the fields to which an import gives another type than the stored records have. Nested fields have
// dotted names.
class type_changes {
public:
    void add_imported(std::string key, const boost::json::object& fields);
    // Reads a sample: the first records that will be written over, and the first ones with that prefix. It
    // reads on while the sample lacks one of the imported fields.
    void add_stored(const keyspace& state, std::string_view prefix);
    [[nodiscard]] std::vector<std::string> notes() const;

private:
    static constexpr std::size_t sample_records = 200;
    static constexpr std::size_t searched_records_max = 20'000;
    using type_counts = std::map<std::string_view, std::size_t>; // by the type's name

    void add_fields(const std::string& above, const boost::json::object& fields);
    void add_record(const std::string& above, const object& stored);

    std::vector<std::string> keys_;
    std::map<std::string, type_counts> imported_; // by field, like the next
    std::map<std::string, type_counts> stored_;
};

} // namespace weft
