#pragma once
#include "replica/state/keyspace.hpp"

#include <boost/json.hpp>

#include <map>
#include <string>
#include <vector>

namespace weft {

// Finds the fields to which an import gives another type than the stored records have. It compares samples.
class type_changes {
public:
    void add_imported(std::string key, const boost::json::object& fields);
    [[nodiscard]] bool has_enough() const { return keys_.size() >= sample_records; }
    // Reads the records that will be written over, and the first ones with that prefix.
    void add_stored(const keyspace& state, std::string_view prefix);
    [[nodiscard]] std::vector<std::string> notes() const;

private:
    static constexpr std::size_t sample_records = 200;
    using type_counts = std::map<std::string_view, std::size_t>; // by the type's name

    void add_record(const object& stored);

    std::vector<std::string> keys_;
    std::map<std::string, type_counts> imported_; // by field, like the next
    std::map<std::string, type_counts> stored_;
};

} // namespace weft
