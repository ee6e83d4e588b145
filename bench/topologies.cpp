#include "base/frame.hpp"
#include "bench/support/process.hpp"
#include "bench/support/support.hpp"
#include "tests/seeds.hpp"
#include "transport/message.hpp"

#include <array>
#include <memory>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

// What the way that a change takes costs: a chain, a star, and the time after a partition.
using namespace weft;

namespace {

// How long from a write at one end of a chain of idle replicas to the next one, and to the other end?
void chain(benchmark::State& state) {
    constexpr std::size_t others = 4;
    bench::scratch place;
    std::vector<std::unique_ptr<bench::process>> all;
    std::string before;
    for (std::size_t i = others; i > 0; --i) { // the far end first: each dials the one behind it
        std::string name(1, static_cast<char>('a' + i));
        std::vector<std::string> peers;
        if (!before.empty()) peers.push_back(before);
        all.push_back(std::make_unique<bench::process>([&](bench::channel line) {
            auto r = bench::open(place, name, bench::plain({"tcp://127.0.0.1:0"}, peers));
            (void)r->subscribe_key("n", [&](const change_event&) { line.tell(bench::now_s()); });
            line.tell(r->listening().at(0));
            line.wait_for_end();
        }));
        before = all.back()->line().hear();
    }
    auto r = bench::open(place, "a", bench::plain({}, {before}));
    auto arrived_at = [&](std::size_t hop) { return all[others - hop]->line().hear_number(); };
    (void)r->counter("n").increment(); // the first one finds the way
    for (std::size_t hop = 1; hop <= others; ++hop) (void)arrived_at(hop);
    std::vector<double> one_hop;
    std::vector<double> to_the_end;
    for (auto _ : state) {
        std::this_thread::sleep_for(std::chrono::milliseconds(2)); // until it is idle
        double began = bench::now_s();
        (void)r->counter("n").increment();
        for (std::size_t hop = 1; hop <= others; ++hop) {
            double micros = (arrived_at(hop) - began) * 1e6;
            if (hop == 1) one_hop.push_back(micros);
            if (hop == others) to_the_end.push_back(micros);
        }
    }
    state.counters["one_hop_p50_us"] = bench::quantile(one_hop, 0.5);
    state.counters["to_the_end_p50_us"] = bench::quantile(to_the_end, 0.5);
}
BENCHMARK(chain)->Iterations(1'000)->UseRealTime();

// ---- a star

constexpr std::size_t receivers = 8;
constexpr std::size_t value_bytes = 10'000;

int connect_to(int port) {
    int out = socket(AF_INET, SOCK_STREAM, 0);
    sockaddr_in where{};
    where.sin_family = AF_INET;
    where.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    where.sin_port = htons(static_cast<std::uint16_t>(port));
    if (connect(out, reinterpret_cast<sockaddr*>(&where), sizeof where) != 0) std::_Exit(1);
    return out;
}

// Until so many bytes came; `told` hears of each part.
template <class Told>
void read_from(int socket, double wanted, const Told& told) {
    std::vector<char> buffer(1U << 18U);
    for (double taken = 0; taken < wanted;) {
        ssize_t came = recv(socket, buffer.data(), buffer.size(), 0);
        if (came <= 0) std::_Exit(1);
        taken += static_cast<double>(came);
        told(taken);
    }
}

// A member that only reads what comes, and acknowledges it.
void read_as_member(const std::string& url, const std::string& name, double wanted) {
    int hub = connect_to(std::stoi(url.substr(url.rfind(':') + 1)));
    auto say = [&](const message& what) {
        bytes frame;
        append_frame(frame, encode_message(what));
        if (send(hub, frame.data(), frame.size(), MSG_NOSIGNAL) < 0) std::_Exit(1);
    };
    hello_message hello;
    hello.protocol_min = hello.protocol_max = 1;
    hello.cluster = replica_options().cluster;
    hello.name = name;
    hello.process_nonce = std::hash<std::string>()(name) | 1U;
    hello.id = replica_id{hello.process_nonce};
    hello.codecs = 1;
    hello.features = feature_areas | feature_forks | feature_full;
    hello.formats = {{name, format_level, 1}};
    say(hello);
    say(interest_message{});
    std::uint64_t told = 0;
    read_from(hub, wanted, [&](double taken) {
        auto now = static_cast<std::uint64_t>(taken);
        if (now - told < limits::credit_bytes / 4) return;
        told = now;
        say(ack_message{.applied = {}, .durable = {}, .taken_bytes = now});
    });
}

// One leaf writes, and the hub sends that to all receivers. Bytes a second out of the hub.
double through_hub(std::size_t operations) {
    double bytes_each = static_cast<double>(operations * value_bytes);
    bench::scratch place;
    std::vector<std::unique_ptr<bench::process>> all;
    for (std::size_t i = 0; i < receivers; ++i) {
        all.push_back(std::make_unique<bench::process>([&](bench::channel line) {
            std::string url = line.hear();
            read_as_member(url, "reader" + std::to_string(i), bytes_each);
            line.tell(bench::now_s());
            line.wait_for_end();
        }));
    }
    bench::process leaf([&](bench::channel line) {
        auto r = bench::open(place, "leaf", bench::plain({}, {line.hear()}));
        bench::wait_until([&] { return r->status()->peers.at(0).state == peer_state::active; });
        bench::noise values;
        random_generator random(seeds::bench);
        line.tell(bench::now_s());
        for (std::size_t done = 0; done < operations; done += 10) {
            (void)r->transact([&](transaction& t) {
                for (std::size_t i = 0; i < 10; ++i)
                    (void)t.lww_register(bench::key(i)).set(values.fresh(random, value_bytes));
            });
        }
        line.wait_for_end();
    });
    auto hub = bench::open(place, "hub", bench::plain({"tcp://127.0.0.1:0"}));
    for (const auto& one : all) one->line().tell(hub->listening().at(0));
    bench::wait_until([&] { return hub->status()->peers.size() == receivers; });
    leaf.line().tell(hub->listening().at(0));
    double began = leaf.line().hear_number();
    double ended = 0;
    for (const auto& one : all) ended = std::max(ended, one->line().hear_number());
    return bytes_each * receivers / (ended - began);
}

// The same bytes from one process to as many others, which only read them.
double plain_copy(double bytes_each) {
    int port = socket(AF_INET, SOCK_STREAM, 0);
    sockaddr_in where{};
    where.sin_family = AF_INET;
    where.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    socklen_t size = sizeof where;
    auto* address = reinterpret_cast<sockaddr*>(&where);
    bool open = bind(port, address, size) == 0 && listen(port, receivers) == 0 &&
                getsockname(port, address, &size) == 0;
    if (!open) return 0;
    std::vector<std::unique_ptr<bench::process>> all;
    std::array<int, receivers> sockets{};
    for (int& one : sockets) {
        all.push_back(std::make_unique<bench::process>([&](bench::channel line) {
            read_from(connect_to(ntohs(where.sin_port)), bytes_each, [](double) {});
            line.tell(bench::now_s());
            line.wait_for_end();
        }));
        one = accept(port, nullptr, nullptr);
    }
    std::vector<char> chunk(1U << 18U, 'x');
    double began = bench::now_s();
    for (double left = bytes_each; left > 0; left -= static_cast<double>(chunk.size())) {
        for (int one : sockets) {
            if (send(one, chunk.data(), chunk.size(), MSG_NOSIGNAL) < 0) return 0;
        }
    }
    double ended = 0;
    for (const auto& one : all) ended = std::max(ended, one->line().hear_number());
    for (int one : sockets) close(one);
    close(port);
    return bytes_each * receivers / (ended - began);
}

void star(benchmark::State& state) {
    for (auto _ : state) {
        std::size_t operations = bench::sized(30'000) / 10 * 10;
        double hub = through_hub(operations);
        double copy = plain_copy(static_cast<double>(operations * value_bytes));
        if (copy == 0) return state.SkipWithError("no connection");
        state.counters["hub_bytes/s"] = hub;
        state.counters["copy_bytes/s"] = copy;
        state.counters["share"] = hub / copy;
    }
}
BENCHMARK(star)->Iterations(1)->Unit(benchmark::kMillisecond);

// ---- a partition

// How long from the moment at which two replicas may speak again until both are equal?
void after_a_partition(benchmark::State& state) {
    std::size_t missing = bench::sized(10'000);
    bench::scratch place;
    bench::process b([&](bench::channel a) {
        auto r = bench::open(place, "b", bench::plain({"tcp://127.0.0.1:0"}));
        a.tell(r->listening().at(0));
        bench::wait_until([&] { return r->status()->vector.operations_beyond({}) >= 2 * missing; });
        a.tell(bench::now_s());
        a.tell(to_string(r->status()->digest));
        a.wait_for_end();
    });
    auto r = bench::open(place, "a", bench::plain({}, {b.line().hear()}));
    auto linked = [&] { return r->status()->peers.at(0).state == peer_state::active; };
    auto write = [&] {
        for (std::size_t i = 0; i < missing; ++i) (void)r->counter(bench::key(i)).increment();
    };
    bench::wait_until(linked);
    write();
    std::string peer = r->status()->peers.at(0).url;
    (void)r->pause_peer(peer);
    bench::wait_until([&] { return !linked(); });
    write();
    for (auto _ : state) {
        double began = bench::now_s();
        (void)r->resume_peer(peer);
        state.SetIterationTime(b.line().hear_number() - began);
        if (b.line().hear() != to_string(r->status()->digest))
            return state.SkipWithError("the digests differ");
    }
}
BENCHMARK(after_a_partition)->Iterations(1)->UseManualTime()->Unit(benchmark::kMillisecond);

} // namespace
