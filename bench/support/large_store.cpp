// The life of a large store of orders, on weft and on SQLite. Each phase is a new process, and every order
// that is read is compared with what was written. Prints a table in Markdown.
//
// usage: bench_large_store [ORDERS] [WORD...]      300,000 by default; the files lie in the temporary
// directory
//   varied    random keys, and contents that compress badly
//   area      the orders lie in a named area, as on a device
//   noindex   no index, and no query
//   cache=N   replica_options::cache_bytes in MiB
//   jobs      also a snapshot, a backup, a new member and a restore
#include "base/random.hpp"
#include "bench/support/sqlite_orders.hpp"
#include "recovery/archive/backup.hpp"
#include "recovery/archive/restore.hpp"
#include "recovery/open_replica.hpp"

#include <chrono>
#include <csignal>
#include <ctime>
#include <filesystem>
#include <fstream>
#include <set>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <thread>
#include <unistd.h>

namespace {

using namespace weft;
using namespace weft::bench;
namespace fs = std::filesystem;

constexpr std::size_t samples = 20'000;
constexpr std::size_t orders_per_customer = 20;
constexpr std::size_t orders_per_transaction = 100;
constexpr std::size_t few_orders = 1'000;

struct workload {
    fs::path folder;
    std::size_t count = 300'000;
    bool is_varied = false;
    bool is_indexed = true;
    std::string area = {};
    std::optional<std::uint64_t> cache_bytes = {};

    [[nodiscard]] replica_options with_cache(replica_options options) const {
        options.cache_bytes = cache_bytes;
        options.ack = ack_level::memory(); // the benchmark waits for the disk where it says so
        return options;
    }
    [[nodiscard]] std::string key(std::size_t number) const {
        return is_varied ? fmt::format("order:{:016x}", random_generator(number).next())
                         : order_key(number);
    }
    [[nodiscard]] order content(std::size_t number) const {
        order out = order_of(number);
        out.customer = fmt::format("customer {}", number % (count / orders_per_customer));
        if (!is_varied) return out;
        random_generator random(number);
        for (char& one : out.note) one = static_cast<char>('a' + random.below(26));
        for (std::size_t at = 0; order_line& line : out.lines)
            line = {fmt::format("product {}", random.below(20'000) * out.lines.size() + at++),
                    static_cast<int>(random.below(16)),
                    static_cast<std::int64_t>(random.below(65'536))};
        return out;
    }
    [[nodiscard]] std::size_t any(std::size_t turn) const {
        return random_generator(turn).below(count);
    }

    void read_and_check(auto& store, std::size_t number) const {
        order got = store.get(key(number));
        const order wanted = content(number);
        got.placed = wanted.placed; // it counts the updates
        WEFT_CHECK(got == wanted);
    }
    void check_sum(auto& store) const {
        const auto first = static_cast<std::size_t>(order_of(0).placed);
        WEFT_CHECK(std::cmp_equal(store.sum_placed(),
                                  count * first + count * (count - 1) / 2 + 6 * samples));
    }
};

// ---- measuring

double of_process(const std::string& file, const std::string& name) {
    std::ifstream in("/proc/self/" + file);
    double out = 0;
    for (std::string word; in >> word;) {
        if (word == name) in >> out;
    }
    return out;
}

double processor_ms(const auto& work) {
    const std::clock_t began = std::clock();
    work();
    return 1e3 * static_cast<double>(std::clock() - began) / CLOCKS_PER_SEC;
}

double bytes_in(const fs::path& folder) {
    std::uintmax_t out = 0;
    for (const auto& one : fs::recursive_directory_iterator(folder))
        out += one.is_regular_file() ? one.file_size() : 0;
    return static_cast<double>(out);
}

// The figures of one store. They lie in a file, because many processes add to them.
struct figures {
    fs::path file;

    void add(const std::string& row, double number) const {
        std::ofstream(file, std::ios::app) << number << ' ' << row << '\n';
    }
    void add_peak(const std::string& row) const {
        add(row + ": peak memory, MB", of_process("status", "VmHWM:") * 1024e-6);
    }
    void add_memory(const std::string& row) const {
        add(row + ": memory, MB", of_process("status", "VmRSS:") * 1024e-6);
        add_peak(row);
    }
    void time_each(const std::string& row, std::size_t count, const auto& work) const {
        const double ms = processor_ms([&] {
            for (std::size_t turn = 0; turn < count; ++turn) work(turn);
        });
        add(row + ": processor µs", 1e3 * ms / static_cast<double>(count));
    }
    void time_job(const std::string& row, const auto& work) const {
        std::ofstream("/proc/self/clear_refs") << "5"; // resets the peak
        add(row + ": processor ms", processor_ms(work));
        add_peak(row);
    }
    [[nodiscard]] std::vector<std::pair<std::string, double>> read() const {
        std::vector<std::pair<std::string, double>> out;
        std::ifstream in(file);
        double number = 0;
        for (std::string row; in >> number && std::getline(in >> std::ws, row);)
            out.emplace_back(row, number);
        return out;
    }
};

// Runs each in a process of its own, all at the same time.
void in_processes(const std::vector<std::function<void()>>& all) {
    for (const auto& work : all) {
        if (::fork() != 0) continue;
        ::prctl(PR_SET_PDEATHSIG, SIGKILL);
        work();
        std::_Exit(0);
    }
    for (std::size_t left = all.size(); left > 0; --left) {
        int status = 1;
        ::wait(&status);
        if (status != 0) throw std::runtime_error("a phase has failed, or has run out of memory");
    }
}

void wait_until(const auto& holds) {
    while (!holds()) std::this_thread::sleep_for(std::chrono::milliseconds(10));
}

// ---- the stores

struct on_weft {
    static constexpr const char* name = "weft";

    explicit on_weft(const workload& load, const char* place = name,
                     const replica_options& options = {.name = "a"})
        : member(open_replica(load.folder / place, load.with_cache(options)).value()),
          area(member->area(load.area)) {}

    void add_index() { area.add_index("order:", "customer").value(); }
    void put(const workload& load, std::size_t first, std::size_t end) {
        area.transact([&](transaction& t) {
                for (std::size_t at = first; at < end; ++at)
                    t.remove_wins_map(load.key(at)).put(load.content(at)).value();
            })
            .value();
    }
    order get(const std::string& key) { return orders.get(key).value().value(); }
    void update(const std::string& key) {
        orders.update(key, [](order& one) { ++one.placed; }).value();
    }
    void await_disk() { area.last_commit()->wait(ack_level::disk()).value(); }
    void await_index() {
        wait_until(
            [&] { return std::ranges::any_of(area.status()->indexes, &index_status::ready); });
    }
    std::size_t query(const std::string& customer) {
        return orders.find(where(&order::customer) == customer).value().size();
    }
    std::int64_t sum_placed() {
        std::int64_t sum = 0;
        const auto now = area.freeze();
        for (frozen_object one : now->objects("order:"))
            sum += one.field<std::int64_t>("placed").value();
        return sum;
    }

    durable_replica member;
    replica area;
    collection_handle<order> orders = area.documents<order>("order:");
};

struct on_sqlite : sqlite_orders {
    static constexpr const char* name = "sqlite";

    explicit on_sqlite(const workload& load) : sqlite_orders(load.folder / name / "db") {
        pragma("cache_size=-65536");
    }

    void add_index() { statement(db(), "create index by_customer on o(customer)").run(); }
    void put(const workload& load, std::size_t first, std::size_t end) {
        transact([&] {
            for (std::size_t at = first; at < end; ++at) insert(load.key(at), load.content(at));
        });
    }
    // Its calls return only when both hold.
    void await_disk() {}
    void await_index() {}
    std::size_t query(const std::string& customer) {
        std::vector<order> found;
        by_customer.ask([&] { found.push_back(read(by_customer.text(0))); }, customer);
        return found.size();
    }
    std::int64_t sum_placed() {
        std::int64_t out = 0;
        statement sum(db(), "select sum(placed) from o");
        sum.ask([&] { out = sum.number(0); });
        return out;
    }

    statement by_customer{db(), "select k from o where customer=?"};
};

// ---- the phases

template <class Store>
std::unique_ptr<Store> open_and_read(const workload& load, const figures& out,
                                     const std::string& row) {
    std::unique_ptr<Store> store;
    const auto began = std::chrono::steady_clock::now();
    out.add(row + ": processor ms", processor_ms([&] {
                store = std::make_unique<Store>(load);
                load.read_and_check(*store, load.any(0));
            }));
    out.add(row + ": ms",
            std::chrono::duration<double, std::milli>(std::chrono::steady_clock::now() - began)
                .count());
    out.add_memory(row);
    out.add(row + ": read, MB", of_process("io", "rchar:") / 1e6);
    if (load.is_indexed)
        out.add(row + ", then the index: processor ms",
                processor_ms([&] { store->await_index(); }));
    return store;
}

template <class Store>
void fill(const workload& load, const figures& out) {
    const auto count = static_cast<double>(load.count);
    fs::create_directory(load.folder / Store::name);
    const double ms = processor_ms([&] {
        Store store(load);
        if (load.is_indexed) store.add_index();
        for (std::size_t at = 0; at < load.count; at += orders_per_transaction)
            store.put(load, at, at + orders_per_transaction);
        out.add_memory("load");
    });
    out.add("load and close: processor µs an order", 1e3 * ms / count);
    out.add("load and close: bytes written an order", of_process("io", "wchar:") / count);
    out.add("disk: bytes an order", bytes_in(load.folder / Store::name) / count);
}

template <class Store>
void work_and_die(const workload& load, const figures& out) {
    const auto store = open_and_read<Store>(load, out, "open");
    out.time_each("get, any order", samples,
                  [&](std::size_t turn) { load.read_and_check(*store, load.any(turn)); });
    out.time_each("get, among 1,000", 5 * samples, [&](std::size_t turn) {
        load.read_and_check(*store, load.any(turn % few_orders));
    });
    if (load.is_indexed)
        out.time_each("indexed query of 20 orders", 500, [&](std::size_t turn) {
            WEFT_CHECK(store->query(load.content(load.any(turn + samples)).customer) ==
                       orders_per_customer);
        });
    out.time_each("update, among 1,000", samples,
                  [&](std::size_t turn) { store->update(load.key(load.any(turn % few_orders))); });
    const double written_bytes = of_process("io", "wchar:");
    out.time_each("update, any order", 5 * samples,
                  [&](std::size_t turn) { store->update(load.key(load.any(turn + 2 * samples))); });
    store->await_disk();
    out.add("update, any order: bytes written",
            (of_process("io", "wchar:") - written_bytes) / (5.0 * samples));
    out.add_memory("after this work");
    std::_Exit(0);
}

template <class Store>
void measure(const workload& load, const figures& out) {
    in_processes({[&] { fill<Store>(load, out); }});
    in_processes({[&] { work_and_die<Store>(load, out); }});
    in_processes({[&] {
        const auto store = open_and_read<Store>(load, out, "open after a kill");
        out.time_job("scan of one field", [&] { load.check_sum(*store); });
    }});
}

void measure_jobs(const workload& load, const figures& out) {
    const auto count = static_cast<double>(load.count);
    const std::string archive = load.folder / "archive";
    auto await_file = [&](const char* name) {
        wait_until([&] { return fs::exists(load.folder / name); });
    };
    auto giver = [&] {
        on_weft store(
            load, on_weft::name,
            {.name = "a", .listen = {"tcp://127.0.0.1:0"}, .log_segment_bytes = 1U << 18U});
        if (load.is_indexed) store.await_index();
        store.area.counter("last").increment().value();
        out.time_job("snapshot", [&] {
            out.add("snapshot: bytes an order",
                    static_cast<double>(store.area.snapshot().value().size_bytes) / count);
        });
        store.area.counter("last").increment().value();
        out.time_job("backup", [&] { back_up(*store.member, archive).value(); });
        out.add("backup: bytes an order", bytes_in(archive) / count);
        std::this_thread::sleep_for(
            std::chrono::seconds(3)); // the old log goes, so the new member gets a state
        std::ofstream(load.folder / "url") << store.member->listening().at(0);
        fs::create_directory(load.folder / "ready");
        out.time_job("giver of the new member", [&] { await_file("joined"); });
    };
    auto newcomer = [&] {
        await_file("ready");
        std::string url;
        std::ifstream(load.folder / "url") >> url;
        std::optional<on_weft> store;
        out.time_job("new member", [&] {
            store.emplace(load, "second", replica_options{.name = "b", .join = {url}});
            wait_until(
                [&] { return store->area.counter("last").read() == 2 && store->area.freeze(); });
        });
        load.check_sum(*store);
        fs::create_directory(load.folder / "joined");
    };
    in_processes({giver, newcomer});
    in_processes({[&] { open_and_read<on_weft>(load, out, "open from a snapshot"); }});
    in_processes({[&] {
        out.time_job("restore", [&] {
            restore(archive, load.folder / "restored",
                    {.as_cluster = "again", .cache_bytes = load.cache_bytes})
                .value();
        });
    }});
    in_processes({[&] {
        on_weft store(load, "restored", {.name = "c", .cluster = "again"});
        load.check_sum(store);
    }});
}

void print_table(std::size_t count, const figures& ours, const figures& theirs) {
    const auto rows = theirs.read();
    const std::map<std::string, double> of_sqlite(rows.begin(), rows.end());
    fmt::print("| {} orders | weft | SQLite | ratio |\n| --- | --- | --- | --- |\n", count);
    for (const auto& [row, number] : ours.read()) {
        const auto other = of_sqlite.find(row);
        const bool has_other = other != of_sqlite.end();
        fmt::print("| {} | {:.1f} | {} | {} |\n", row, number,
                   has_other ? fmt::format("{:.1f}", other->second) : "",
                   has_other && other->second >= 0.05
                       ? fmt::format("{:.2f}", number / other->second)
                       : "");
    }
}

void run(const fs::path& folder, std::set<std::string> words) {
    workload load{folder};
    load.is_varied = words.erase("varied") > 0;
    load.is_indexed = words.erase("noindex") == 0;
    if (words.erase("area") > 0) load.area = "shop";
    const bool has_jobs = words.erase("jobs") > 0;
    if (auto word = words.lower_bound("cache="); word != words.end() && word->starts_with("cache="))
        load.cache_bytes = std::stoull(words.extract(word).value().substr(6)) << 20U;
    if (!words.empty()) load.count = std::strtoul(words.begin()->c_str(), nullptr, 10);
    if (words.size() > 1 || load.count == 0 || load.count % orders_per_transaction != 0)
        throw std::invalid_argument("usage: bench_large_store [ORDERS, a multiple of 100] [varied] "
                                    "[area] [noindex] [jobs] [cache=MIB]");
    fs::create_directory(folder);
    const figures ours{folder / "ours"};
    const figures theirs{folder / "theirs"};
    measure<on_weft>(load, ours);
    if (has_jobs) measure_jobs(load, ours);
    measure<on_sqlite>(load, theirs);
    print_table(load.count, ours, theirs);
}

} // namespace

int main(int argc, char** argv) {
    fs::path folder;
    int status = 0;
    try {
        folder = fs::temp_directory_path() / fmt::format("weft-large-store-{}", ::getpid());
        run(folder, {argv + 1, argv + argc});
    } catch (const std::exception& why) {
        std::puts(why.what());
        status = 1;
    }
    std::error_code ignored;
    fs::remove_all(folder, ignored);
    return status;
}
