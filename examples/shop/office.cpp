// An office and two shops. The northern till runs the first version of the program; the southern till and
// the office run the second. All three are in this process, so that one command shows them.
//
// With a directory and an address, the office stays open for the commands of `weft` and for a browser:
//
//   example_shop /tmp/shop 127.0.0.1:7480
//   weft status --dir /tmp/shop/office
#include "examples/shop/order.hpp"
#include "examples/shop/shop.hpp"

#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <semaphore>
#include <unistd.h>
#include <weft/server.hpp>

namespace {

template <class T>
T must(weft::result<T> outcome) {
    if (!outcome) {
        std::fprintf(stderr, "%s\n", weft::to_string(outcome.error()).c_str());
        std::exit(1);
    }
    if constexpr (!std::is_void_v<T>) return std::move(*outcome);
}

// Returns once the office and the till both have what was written here.
void share(const weft::replica& shop) {
    must(must(shop.last_commit()).wait(weft::ack_level::replicated(2)));
}

// Starts a till, and gives it ten of each product to sell.
weft::durable_replica open_shop(weft::replica& office, const std::filesystem::path& place,
                                const std::string& name) {
    std::string area = "shop:" + name;
    auto till = must(weft::open_replica((place / name).string(),
                                        {.name = name, .join = {"inproc:office"}, .hold = {area}}));
    must(till->wait_until_synced(area));
    must(till->area(area).flag("open").enable());
    share(till->area(area));
    must(office.wait_until_synced(area));
    for (const char* key : {"stock:tea", "stock:cake"}) {
        auto stock = office.area(area).bounded_counter(key);
        must(stock.create_at_least(0, 10));
        must(stock.transfer(name, 10));
    }
    share(office.area(area));
    return till;
}

void print_totals(weft::replica& office) {
    long long cents = 0;
    long long tea = 0;
    long long cake = 0;
    for (const weft::area_status& area : must(office.areas())) {
        weft::replica shop = office.area(area.name);
        for (const auto& [key, order] : must(shop.documents<customer_order>("order:").find())) {
            std::string lines;
            for (const order_line& one : order.lines) {
                cents += one.quantity * one.cents;
                lines += (lines.empty() ? "" : "; ") + std::to_string(one.quantity) + " " +
                         one.product + " at " + std::to_string(one.cents) +
                         (one.remark.empty() ? "" : " (" + one.remark + ")");
            }
            std::printf("  %s %s %s: %s\n", area.name.c_str(), key.c_str(), order.customer.c_str(),
                        lines.c_str());
        }
        tea += must(shop.bounded_counter("stock:tea").read());
        cake += must(shop.bounded_counter("stock:cake").read());
    }
    std::printf("  total %lld cents; in stock %lld tea, %lld cake\n", cents, tea, cake);
}

void serve_until_stopped(weft::replica& office, const std::string& http) {
    std::counting_semaphore<> stops(0);
    auto admin = must(weft::serve(
        office, {.control_socket = true, .http = http, .on_stop = [&](const weft::stop_request&) {
                     stops.release();
                 }}));
    std::printf("the office is at %s until 'weft stop'\n", admin.http_url().c_str());
    std::fflush(stdout);
    stops.acquire();
    admin.finish();
}

void run_shops(const std::filesystem::path& place, const std::string& http) {
    auto office = must(weft::open_replica((place / "office").string(),
                                          {.name = "office", .listen = {"inproc:office"}}));
    auto north_till = open_shop(*office, place, "north");
    auto south_till = open_shop(*office, place, "south");
    weft::replica north = north_till->area("shop:north");
    weft::replica south = south_till->area("shop:south");

    std::puts("both tills sell");
    must(old_till::sell(north, "order:1", "Ada", "tea", 2, 3.5));
    must(old_till::sell(north, "order:1", "Ada", "cake", 1, 4.2));
    must(old_till::sell(north, "order:2", "Bob", "tea", 1, 3.5));
    must(new_till::sell(south, "order:1", "Cyd", "cake", 3, 420));
    share(north);
    share(south);
    print_totals(*office);
    if (auto sold = new_till::sell(south, "order:1", "Cyd", "cake", 9, 420); !sold)
        std::printf("  9 more cakes: %s\n",
                    std::string(weft::to_string(sold.error().code)).c_str());

    std::puts("the old till is offline, and adds a tea to each order");
    must(north_till->pause_peer("office"));
    must(old_till::sell(north, "order:1", "Ada", "tea", 1, 3.5));
    must(old_till::sell(north, "order:2", "Bob", "tea", 1, 3.5));

    std::puts("meanwhile the office edits one of them in a form, and deletes the other");
    auto orders = office->area("shop:north").documents<customer_order>("order:");
    const customer_order shown = must(orders.get("order:1")).value();
    customer_order edited = shown;
    edited.customer = "Ada Lovelace";
    edited.lines[0].cents = 300;
    edited.lines[0].remark = "regular guest";
    must(orders.remove("order:2"));

    std::puts("the line is back, and then the form is saved");
    must(north_till->resume_peer("office"));
    share(north);
    must(orders.update("order:1", shown, edited));
    share(office->area("shop:north"));
    print_totals(*office);
    old_till::print_bill(north, "order:1");
    if (!http.empty()) serve_until_stopped(*office, http);
}

} // namespace

int main(int argc, char** argv) {
    if (argc == 3 && !std::filesystem::exists(std::filesystem::path(argv[1]) / "office")) {
        run_shops(argv[1], argv[2]);
        return 0;
    }
    if (argc > 1) {
        std::fputs("usage: example_shop [NEW_DIRECTORY HOST:PORT]\n", stderr);
        return 1;
    }
    auto place = std::filesystem::temp_directory_path() / ("weft-shop-" + std::to_string(getpid()));
    run_shops(place, "");
    std::filesystem::remove_all(place);
}
