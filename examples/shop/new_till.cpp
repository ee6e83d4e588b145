// The second version of the till.
#include "examples/shop/order.hpp"
#include "examples/shop/shop.hpp"

weft::result<weft::commit> new_till::sell(weft::replica& shop, const std::string& key,
                                          const std::string& customer, const std::string& product,
                                          int quantity, std::int64_t cents) {
    return shop.transact([&](weft::transaction& t) {
        auto stored = t.remove_wins_map(key);
        if (stored.exists() == false) (void)stored.put(customer_order{customer, {}});
        (void)stored.update<customer_order>(
            [&](customer_order& one) { one.lines.push_back({product, quantity, cents}); });
        return t.bounded_counter("stock:" + product).decrement(quantity);
    });
}
