#include <iostream>
#include <weft/weft.hpp>

struct site {
    std::string name;
    std::string note;
};
template <>
struct weft::fields<site> {
    static constexpr auto list = std::tuple(field("name", &site::name), field("note", &site::note).as_text());
};

int main() {
    auto r = weft::open_replica("./sites", {.name = "office"}).value();
    auto sites = r->collection<site>("site:");
    sites.put("site:1", {"Bahn", "platform 2"}).value();
    sites.put("site:2", {"Zeche", "Café at the gate"}).value();
    sites.put("site:3", {"alter Hof", "cafeteria closed"}).value();
    sites.put("site:4", {"Ölmühle", "now a CAFE"}).value();

    auto typed = weft::search("cafe", &site::name, &site::note);
    auto by_name = weft::order_by(&site::name).folded();
    std::cout << sites.count(typed).value() << " sites\n";

    weft::result_page<site> page;
    do {
        page = sites.page(typed, by_name, weft::first(2), weft::start_after(page.cursor)).value();
        std::cout << "page:";
        for (const auto& [key, one] : page.rows) std::cout << ' ' << one.name << ';';
        std::cout << '\n';
    } while (page.has_more);
}
