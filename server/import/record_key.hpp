#pragma once
#include <boost/json.hpp>

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace weft {

// The key that the key field of a record gives: text, or an integer of any size. Nothing for anything else.
[[nodiscard]] std::optional<std::string> key_in(const boost::json::value& name);

// Counts the keys that come more than once. It keeps a hash of each key, which costs 8 to 16 bytes, in at
// most 128 MiB. Once that is full, new keys are still compared with the stored ones, but not stored.
class key_counter {
public:
    bool add(std::string_view key); // whether it came before

    [[nodiscard]] std::uint64_t keys_repeated() const { return keys_repeated_; } // different ones
    // How often a key came that had come before.
    [[nodiscard]] std::uint64_t times_repeated() const { return times_repeated_; }

private:
    std::uint64_t& place_of(std::uint64_t hash);
    void grow();

    // 0 where nothing is. The lowest bit says that the key came again.
    std::vector<std::uint64_t> places_;
    std::size_t taken_ = 0;
    std::uint64_t keys_repeated_ = 0;
    std::uint64_t times_repeated_ = 0;
};

} // namespace weft
