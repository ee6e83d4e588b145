// The second version of an order. It adds `remark`, renames `name`, retypes `price`, and removes `printed`.
#pragma once
#include <cmath>
#include <weft/weft.hpp>

struct order_line {
    std::string product;
    int quantity = 0;
    std::int64_t cents = 0;
    std::string remark = {};
};
struct customer_order {
    std::string customer;
    std::vector<order_line> lines;
};

inline std::int64_t cents_of(double euros) { return std::llround(euros * 100); }
inline double euros_of(std::int64_t cents) { return static_cast<double>(cents) / 100; }

template <>
struct weft::fields<order_line> {
    static constexpr auto list =
        std::tuple(field("product", &order_line::product).as_key(),
                   field("quantity", &order_line::quantity).as_counter(),
                   field("cents", &order_line::cents).formerly<double>("price", cents_of, euros_of),
                   field("remark", &order_line::remark).as_text());
};
template <>
struct weft::fields<customer_order> {
    static constexpr auto list =
        std::tuple(field("customer", &customer_order::customer).formerly("name"),
                   field("lines", &customer_order::lines));
};
