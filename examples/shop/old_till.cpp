// The first version of the till. It knows nothing of the second.
#include "examples/shop/shop.hpp"

#include <algorithm>
#include <cstdio>

namespace old_till {
struct line {
    std::string product;
    int quantity = 0;
    double price = 0; // in euros
};
struct order {
    std::string name;
    std::vector<line> lines;
    bool printed = false;
};
} // namespace old_till

template <>
struct weft::fields<old_till::line> {
    using line = old_till::line;
    static constexpr auto list =
        std::tuple(field("product", &line::product).as_key(),
                   field("quantity", &line::quantity).as_counter(), field("price", &line::price));
};
template <>
struct weft::fields<old_till::order> {
    using order = old_till::order;
    static constexpr auto list =
        std::tuple(field("name", &order::name), field("lines", &order::lines),
                   field("printed", &order::printed));
};

weft::result<weft::commit> old_till::sell(weft::replica& shop, const std::string& key,
                                          const std::string& name, const std::string& product,
                                          int quantity, double euros) {
    return shop.transact([&](weft::transaction& t) {
        auto stored = t.remove_wins_map(key);
        if (stored.exists() == false) (void)stored.put(order{name, {}});
        (void)stored.update<order>([&](order& one) {
            auto at = std::ranges::find(one.lines, product, &line::product);
            if (at == one.lines.end()) at = one.lines.insert(at, {product, 0, euros});
            at->quantity += quantity;
        });
        return t.bounded_counter("stock:" + product).decrement(quantity);
    });
}

void old_till::print_bill(weft::replica& shop, const std::string& key) {
    auto orders = shop.documents<order>("order:");
    order bill = orders.get(key).value().value();
    double euros = 0;
    for (const line& one : bill.lines) euros += one.quantity * one.price;
    std::printf("  the old till bills %s %.2f euros\n", bill.name.c_str(), euros);
    orders.update(key, [](order& one) { one.printed = true; }).value();
}
