#pragma once
#include "find/collection.hpp"

#include <string>
#include <vector>

// The record of the benchmarks: an order with five fields and five lines.
namespace weft::bench {

struct order_line {
    std::string product;
    int quantity = 0;
    std::int64_t cents = 0;

    bool operator==(const order_line&) const = default;
};
struct order {
    std::string customer;
    std::string state;
    std::string note;
    std::int64_t placed = 0;
    bool paid = false;
    std::vector<order_line> lines = {};

    bool operator==(const order&) const = default;
};

inline std::string order_key(std::size_t number) {
    return "order:" + std::to_string(1'000'000 + number);
}

inline order order_of(std::size_t number) {
    order out{"customer " + std::to_string(number % 977), "open", "leave it at the back door",
              1'700'000'000 + static_cast<std::int64_t>(number)};
    for (int at = 1; at <= 5; ++at)
        out.lines.push_back(
            {"product " + std::to_string((number + static_cast<std::size_t>(at)) % 311), at,
             std::int64_t{199} * at});
    return out;
}

} // namespace weft::bench

template <>
struct weft::fields<weft::bench::order_line> {
    using of = bench::order_line;
    static constexpr auto list =
        std::tuple(field("product", &of::product).as_key(), field("quantity", &of::quantity),
                   field("cents", &of::cents));
};
template <>
struct weft::fields<weft::bench::order> {
    using of = bench::order;
    static constexpr auto list = std::tuple(
        field("customer", &of::customer), field("state", &of::state), field("note", &of::note),
        field("placed", &of::placed), field("paid", &of::paid), field("lines", &of::lines));
};
