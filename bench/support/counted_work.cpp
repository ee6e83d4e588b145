// The work whose instructions bench/instructions.py counts. In the simulator every run is the same.
// usage: counted_work NAME      prints how many operations `counted` has made
#include "base/check.hpp"
#include "base/random.hpp"
#include "bench/support/orders.hpp"
#include "server/redis/session.hpp"

#include <fmt/format.h>

#include <weft/simulator.hpp>

using namespace weft;

namespace {

constexpr std::size_t keys = 10'000;
constexpr std::size_t operations = 32'000;

[[gnu::noinline]] void counted(const std::function<void()>& work, std::size_t count = operations) {
    work();
    fmt::print("{}\n", count);
}

std::vector<std::string> random_names(std::string_view pattern) {
    random_generator random(1);
    std::vector<std::string> out;
    while (out.size() < operations)
        out.push_back(fmt::format(fmt::runtime(pattern), random.below(keys)));
    return out;
}

// Registers of 100 bytes, one a transaction. They lie in an area, because the simulator subscribes to the
// common one.
void registers(sim::simulation& world, replica& member, std::string_view what) {
    replica a = member.area("site");
    const std::vector<std::string> names = random_names("key:{:06}");
    const value content(std::string(100, 'x'));
    auto write = [&] {
        for (const std::string& key : names) WEFT_CHECK(a.lww_register(key).set(content));
    };
    sim::host& b = world.add({.name = "b", .join = {"sim:a"}});
    WEFT_CHECK(b.start());
    world.run_ms(1'000);
    write();
    world.run_ms(5'000);
    if (what == "write") return counted(write);
    if (what == "read") {
        return counted([&] {
            for (const std::string& key : names) WEFT_CHECK(a.lww_register(key).get().value());
        });
    }
    write();
    counted([&] { world.run_ms(5'000); });
    WEFT_CHECK(a.status()->vector == b->area("site").status()->vector);
}

// A put of a new order, its way to another member, or an update of one of its fields.
void records(sim::simulation& world, replica& member, std::string_view what) {
    constexpr std::size_t count = 1'000;
    replica area = member.area("site");
    world.run_ms(1'000);
    auto orders = area.documents<bench::order>("order:");
    const bench::order content = bench::order_of(0);
    auto put = [&] {
        for (std::size_t at = 0; at < count; ++at)
            WEFT_CHECK(orders.put(bench::order_key(at), content));
    };
    if (what == "put record") return counted(put, count);
    if (what == "remote record") {
        sim::host& b = world.add({.name = "b", .join = {"sim:a"}});
        WEFT_CHECK(b.start());
        world.run_ms(5'000);
        put();
        counted([&] { world.run_ms(5'000); }, count);
        WEFT_CHECK(area.status()->vector == b->area("site").status()->vector);
        return;
    }
    put();
    world.run_ms(5'000);
    counted(
        [&] {
            for (std::size_t at = 0; at < count; ++at)
                WEFT_CHECK(
                    orders.update(bench::order_key(at), [](bench::order& one) { ++one.placed; }));
        },
        count);
}

// A get or an update among 1,000 orders, beside 10 MB of other keys. With a budget, these have pushed the
// orders into blocks before their first use.
void orders_in_use(sim::simulation& world, replica& member, std::string_view what) {
    constexpr std::size_t count = 1'000;
    const bool updates = what != "get order";
    replica area = member.area("site");
    if (what == "update indexed order") WEFT_CHECK(area.add_index("order:", "placed"));
    auto orders = area.documents<bench::order>("order:");
    for (std::size_t at = 0; at < count; ++at)
        WEFT_CHECK(orders.put(bench::order_key(at), bench::order_of(at)));
    for (std::size_t at = 0; at < keys; ++at)
        WEFT_CHECK(area.lww_register(fmt::format("text:{:06}", at)).set(std::string(1'000, 'x')));
    auto use = [&] {
        for (std::size_t at = 0; at < count; ++at) {
            const std::string key = bench::order_key(at);
            WEFT_CHECK(updates
                           ? orders.update(key, [](bench::order& one) { ++one.placed; }).has_value()
                           : orders.get(key).value().has_value());
        }
    };
    world.run_ms(5'000);
    use();
    world.run_ms(5'000);
    counted(use, count);
}

// For each map with one field: a read from a frozen state, or its way to a member that takes the area.
void whole_state(sim::simulation& world, replica& member, bool transfers) {
    replica area = member.area("site");
    for (std::size_t at = 0; at < keys; ++at)
        WEFT_CHECK(area.map(fmt::format("user:{:06}", at)).put("visits", 1));
    world.run_ms(5'000);
    auto read_all = [](replica of) {
        std::size_t sum = 0;
        const auto now = of.freeze();
        for (frozen_object one : now->objects("user:"))
            sum += one.field<std::size_t>("visits").value_or(0);
        WEFT_CHECK(sum == keys);
    };
    if (!transfers) return counted([&] { read_all(member.area("site")); }, keys);
    sim::host& b = world.add({.name = "b", .join = {"sim:a"}, .hold = {"site"}});
    WEFT_CHECK(b.start());
    counted([&] { world.run_ms(10'000); }, keys);
    read_all(b->area("site"));
}

// Pipelines of 16, from their bytes to the answers.
void redis_commands(sim::simulation& world, replica& a, const std::vector<std::string>& requests) {
    auto drop = [](const std::function<void()>&) {};
    redis_hub hub(a, {}, {drop, drop, drop, drop}, 1);
    WEFT_CHECK(hub.prepare_area());
    world.run_ms(1'000);
    auto session = std::make_shared<redis_session>(hub, ack_level::memory(), "client", false);
    auto ask = [&] {
        for (std::size_t at = 0; at < requests.size();) {
            for (int i = 0; i < 16; ++i) session->take(requests[at++]);
            WEFT_CHECK(!session->work());
            std::string& answers = session->client.out.bytes;
            WEFT_CHECK(!answers.empty() && answers.find('-') == answers.npos);
            answers.clear();
        }
    };
    ask();
    world.run_ms(5'000);
    counted(ask, requests.size());
    session->end();
}

// Each pipeline sets a long binary value, and then has that request.
std::vector<std::string> on_a_long_value(const std::string& request) {
    std::vector<std::string> out(16, request);
    out[0] = "*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$50000\r\n" + std::string(50'000, '\xff') + "\r\n";
    return out;
}

} // namespace

int main(int argc, char** argv) try {
    const std::map<std::string_view, std::string_view> commands{
        {"INCR", "*2\r\n$4\r\nINCR\r\n$20\r\ncounter:{:012}\r\n"},
        {"SADD", "*3\r\n$4\r\nSADD\r\n$5\r\nmyset\r\n$20\r\nelement:{:012}\r\n"},
        {"HSET", "*4\r\n$4\r\nHSET\r\n$6\r\nmyhash\r\n$20\r\nelement:{:012}\r\n$3\r\nxxx\r\n"},
        {"SET", "*3\r\n$3\r\nSET\r\n$16\r\nkey:{:012}\r\n$3\r\nxxx\r\n"}};
    WEFT_CHECK(argc == 2);
    std::string_view what = argv[1];
    sim::simulation world({.seed = 1});
    sim::host& a = world.add({.name = "a"});
    if (constexpr std::string_view packed = "packed "; what.starts_with(packed)) {
        what.remove_prefix(packed.size());
        a.options().cache_bytes = 16U << 20U;
    }
    WEFT_CHECK(a.start());
    if (what == "write" || what == "read" || what == "remote change") {
        registers(world, *a, what);
    } else if (what.ends_with(" record")) {
        records(world, *a, what);
    } else if (what.ends_with(" order")) {
        orders_in_use(world, *a, what);
    } else if (what == "frozen read" || what == "state transfer") {
        whole_state(world, *a, what == "state transfer");
    } else if (what == "APPEND") {
        redis_commands(world, *a, on_a_long_value("*3\r\n$6\r\nAPPEND\r\n$1\r\nk\r\n$1\r\nx\r\n"));
    } else if (what == "SETRANGE") {
        redis_commands(
            world, *a,
            on_a_long_value("*4\r\n$8\r\nSETRANGE\r\n$1\r\nk\r\n$1\r\n9\r\n$1\r\nx\r\n"));
    } else {
        redis_commands(world, *a, random_names(commands.at(what)));
    }
} catch (const std::exception& why) {
    std::puts(why.what());
    return 1;
}
