#include "replica/state/paging/staying_keys.hpp"

#include "base/check.hpp"
#include "base/reserved_key.hpp"

#include <algorithm>
#include <functional>

namespace weft {
namespace {

constexpr std::size_t largest_staying_max = 5;

void add_to_largest(std::vector<unpackable_memory::key>& all, unpackable_memory::key one) {
    const auto at = std::ranges::upper_bound(all, one.size_bytes, std::greater<>(),
                                             &unpackable_memory::key::size_bytes);
    all.insert(at, std::move(one));
    if (all.size() > largest_staying_max) all.pop_back();
}

} // namespace

std::string_view to_string(stay_reason why) {
    constexpr std::array<std::string_view,
                         std::tuple_size_v<decltype(unpackable_memory::bytes_by_reason)>>
        names{"large",          "expired",         "kept_remove",
              "type_clash",     "bounded_counter", "replaced_increments",
              "moved_elements", "own_keys",        "conflicts",
              "block_list"};
    return names.at(static_cast<std::size_t>(why));
}

void unpackable_memory::add(const unpackable_memory& more) {
    std::ranges::transform(bytes_by_reason, more.bytes_by_reason, bytes_by_reason.begin(),
                           std::plus<>());
    for (const key& one : more.largest) add_to_largest(largest, one);
}

void staying_keys::count(std::string_view key, stay_reason why, std::uint64_t before_bytes,
                         std::uint64_t after_bytes) {
    WEFT_CHECK(all_[why] >= before_bytes);
    all_[why] += after_bytes - before_bytes; // wraps around
    std::vector<unpackable_memory::key>& largest = all_.largest;
    if (before_bytes > 0)
        std::erase_if(largest, [key](const auto& one) { return one.name == key; });
    if (after_bytes > (largest.size() < largest_staying_max ? 0 : largest.back().size_bytes) &&
        !is_reserved(key))
        add_to_largest(largest, {{}, std::string(key), after_bytes, why});
}

} // namespace weft
