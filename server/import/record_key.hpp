#pragma once
#include "base/result.hpp"

#include <boost/json.hpp>
#include <boost/unordered/unordered_flat_map.hpp>

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace weft {

// The fields that `key_field` may mean: itself, and then those between its commas, if it has any.
[[nodiscard]] std::vector<std::string_view> key_names(std::string_view key_field);

// The key of a record: the text or integer in the field `key_field`. Where there is no such field, those in
// the fields between its commas, joined by colons.
[[nodiscard]] result<std::string> key_of_record(const boost::json::object& fields,
                                                std::string_view key_field);

// Finds the keys that come more than once. It keeps two hashes for each key, in up to 60 bytes.
class key_counter {
public:
    // With `merges`, records with one key are a log of changes.
    explicit key_counter(bool merges) : merges_(merges) {}

    // invalid_argument if the key came before with another record, which this one would be mixed with.
    [[nodiscard]] result<void> add(std::string_view key, std::string_view record);
    [[nodiscard]] std::uint64_t keys_repeated() const { return keys_repeated_; } // different ones

private:
    struct first_record {
        std::uint32_t hash = 0;
        bool is_repeated = false;
    };

    bool merges_;
    boost::unordered_flat_map<std::uint64_t, first_record> by_key_;
    std::uint64_t keys_repeated_ = 0;
};

} // namespace weft
