// An application with a struct, for tests in which a tool edits its records.
//
//   record_program DIR put     saves the order "order"
//   record_program DIR count   adds 1 to the count of each line
//
// Then it prints the lines as the struct reads them, or the error.
#include "find/collection.hpp"
#include "recovery/open_replica.hpp"

#include <iostream>
#include <set>

namespace {

struct line {
    std::string item;
    std::int64_t count = 0;
    std::set<std::string> tags = {};
};
struct order {
    std::string customer;
    std::vector<line> lines = {};
};

} // namespace

template <>
struct weft::fields<line> {
    static constexpr auto list =
        std::tuple(field("item", &line::item), field("count", &line::count).as_counter(),
                   field("tags", &line::tags));
};
template <>
struct weft::fields<order> {
    static constexpr auto list =
        std::tuple(field("customer", &order::customer), field("lines", &order::lines));
};

int main(int count, char** given) {
    const std::vector<std::string> arguments(given, given + count);
    auto complain = [](const weft::error& why) {
        std::cout << to_string(why) << '\n';
        return 1;
    };
    auto opened = weft::open_replica(arguments.at(1), {.name = "berlin"});
    if (!opened) return complain(opened.error());
    auto orders = (*opened)->collection<order>("");
    auto written = arguments.at(2) == "put"
                       ? orders.put("order", {"Ada", {{"tae", 2, {"hot"}}, {"cake", 1}}})
                       : orders.update("order", [](order& one) {
                             for (line& each : one.lines) ++each.count;
                         });
    if (!written) return complain(written.error());
    auto read = orders.get("order");
    if (!read) return complain(read.error());
    const order found = read->value_or(order{});
    for (const line& one : found.lines)
        std::cout << one.count << ' ' << one.item << ", " << one.tags.size() << " tags\n";
    return 0;
}
