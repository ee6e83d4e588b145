// What the office and both versions of the till share. Each shop is an area.
#pragma once
#include <cstdint>
#include <string>
#include <weft/weft.hpp>

// Both add to an order, and take the goods from the stock in the same change.
namespace old_till {
weft::result<weft::commit> sell(weft::replica& shop, const std::string& key,
                                const std::string& name, const std::string& product, int quantity,
                                double euros);
void print_bill(weft::replica& shop, const std::string& key);
} // namespace old_till

namespace new_till {
weft::result<weft::commit> sell(weft::replica& shop, const std::string& key,
                                const std::string& customer, const std::string& product,
                                int quantity, std::int64_t cents);
} // namespace new_till
