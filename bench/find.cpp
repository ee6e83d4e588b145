#include "bench/support/sqlite_orders.hpp"
#include "bench/support/support.hpp"
#include "find/collection.hpp"
#include "find/sql.hpp" // IWYU pragma: keep

#include <array>
#include <atomic>
#include <cstdio>
#include <cstdlib>
#include <ctime>
#include <sqlite3.h>

// What do questions, indexes and live results cost?
using namespace weft;

namespace {

struct job {
    std::string owner;
    std::int64_t due = 0;
    std::int64_t seen = 0;
};

struct place_names {
    std::string name;
    std::string admin;
};

} // namespace

template <>
struct weft::fields<place_names> {
    static constexpr auto list =
        std::tuple(field("name", &place_names::name), field("admin", &place_names::admin));
};

template <>
struct weft::fields<job> {
    static constexpr auto list =
        std::tuple(field("owner", &job::owner), field("due", &job::due), field("seen", &job::seen));
};

namespace {

constexpr int rounds = 7;

std::string job_key(std::size_t i) { return "job:" + bench::key(i); }
std::string owner_of(std::size_t i, std::size_t jobs) {
    return "u" + std::to_string(i % std::max<std::size_t>(jobs / 10, 1));
}

// Each owner has ten of them.
void add_jobs(replica& r, std::size_t jobs) {
    for (std::size_t first = 0; first < jobs; first += 100) {
        r.transact([&](transaction& t) {
             for (std::size_t i = first; i < std::min(first + 100, jobs); ++i) {
                 map_handle one = t.map(job_key(i));
                 (void)one.put("owner", owner_of(i, jobs));
                 (void)one.put("due", i);
                 (void)one.put("seen", 0);
             }
         }).value();
    }
}

void add_index(replica& r, const char* field) {
    r.add_index("job:", field).value();
    bench::wait_until([&] { return r.status()->indexes.at(0).ready; });
}

void report_rounds(benchmark::State& state, const std::string& name,
                   const std::vector<double>& all) {
    state.counters[name] = bench::quantile(all, 0.5);
    state.counters[name + "_least"] = bench::quantile(all, 0);
    state.counters[name + "_most"] = bench::quantile(all, 1);
}

// The places of examples/data, which SQLite reads, as a table of its own and as maps.
void load_places(sqlite3* own, replica& r) {
    // NOLINTNEXTLINE(bugprone-command-processor): the command is a constant
    std::FILE* lines = ::popen("gzip -dc examples/data/cities.jsonl.gz", "r");
    sqlite3_exec(
        own, "create table place(key text, name, country, admin, feature, population, lon, lat)",
        nullptr, nullptr, nullptr);
    sqlite3_stmt* insert = nullptr;
    sqlite3_prepare_v2(own,
                       "insert into place select 'place:' || (?1->>'id'), ?1->>'name', "
                       "?1->>'country', ?1->>'admin', ?1->>'feature', ?1->>'population', "
                       "?1->>'lon', ?1->>'lat' returning *",
                       -1, &insert, nullptr);
    auto text_at = [&](int at) {
        return reinterpret_cast<const char*>(sqlite3_column_text(insert, at));
    };
    std::array<char, 1'000> line{};
    for (std::size_t left = bench::sized(140'000);
         left > 0 && std::fgets(line.data(), line.size(), lines) != nullptr; --left) {
        sqlite3_bind_text(insert, 1, line.data(), -1, SQLITE_STATIC);
        if (sqlite3_step(insert) != SQLITE_ROW) std::abort();
        r.transact([&](transaction& t) {
             for (int at = 1; at < sqlite3_column_count(insert); ++at) {
                 int type = sqlite3_column_type(insert, at);
                 value content = type == SQLITE_INTEGER ? value(sqlite3_column_int64(insert, at))
                                 : type == SQLITE_FLOAT ? value(sqlite3_column_double(insert, at))
                                                        : value(text_at(at));
                 (void)t.map(text_at(0)).put(sqlite3_column_name(insert, at), content);
             }
         }).value();
        sqlite3_reset(insert);
    }
    sqlite3_finalize(insert);
    ::pclose(lines);
}

// How long do a start with default options, its first read, and the close take?
void first_read_of_places(benchmark::State& state) {
    bench::scratch place;
    auto open = [&](replica_options options) {
        return open_replica((place.path / "a").string(), std::move(options)).value();
    };
    std::string key;
    {
        durable_replica r = open({.name = "a", .ack = ack_level::memory()});
        (void)r->sql("select 1").value();
        sqlite3* own = nullptr;
        sqlite3_open(":memory:", &own);
        load_places(own, *r);
        sqlite3_close(own);
        key = r->keys("place:").value().back();
    }
    for (auto _ : state) {
        std::vector<double> reads_ms;
        std::vector<double> closes_ms;
        for (int round = 0; round < rounds; ++round) {
            auto began = bench::clock::now();
            durable_replica r = open({.name = "a"});
            if (!r->map(key).get<std::string>("name").value()) std::abort();
            reads_ms.push_back(bench::seconds_since(began) * 1e3);
            began = bench::clock::now();
            r->close().value();
            closes_ms.push_back(bench::seconds_since(began) * 1e3);
        }
        report_rounds(state, "read_ms", reads_ms);
        report_rounds(state, "close_ms", closes_ms);
    }
}
BENCHMARK(first_read_of_places)->Iterations(1);

void places_grouped(benchmark::State& state, const char* query) {
    bench::scratch place;
    durable_replica r = bench::open(place, "a", bench::plain());
    (void)r->sql("select 1").value(); // as in a node: weft is the first to use SQLite
    sqlite3* own = nullptr;
    sqlite3_open(":memory:", &own);
    load_places(own, *r);
    for (auto _ : state) {
        std::vector<double> times_ms;
        std::vector<double> ratios;
        for (int round = 0; round < rounds; ++round) {
            auto began = bench::clock::now();
            benchmark::DoNotOptimize(r->sql(query).value());
            times_ms.push_back(bench::seconds_since(began) * 1e3);
            began = bench::clock::now();
            if (sqlite3_exec(own, query, nullptr, nullptr, nullptr) != SQLITE_OK) std::abort();
            ratios.push_back(times_ms.back() / (bench::seconds_since(began) * 1e3));
        }
        state.counters["weft_ms"] = bench::quantile(times_ms, 0.5);
        report_rounds(state, "ratio", ratios);
    }
    sqlite3_close(own);
}
BENCHMARK_CAPTURE(places_grouped, all,
                  "select country, count(*), max(population) from place group by country")
    ->Iterations(1);
BENCHMARK_CAPTURE(
    places_grouped, one_country,
    "select admin, count(*), max(population) from place where country = 'PL' group by "
    "admin order by 3 desc limit 10")
    ->Iterations(1);

// Runs both in turn, and reports the time of the first, and its ratio to that of the second.
void compare_times(benchmark::State& state, const std::string& name, int calls, const auto& one,
                   const auto& other) {
    auto time_us = [calls](const auto& work) {
        const auto began = bench::clock::now();
        for (int left = calls; left > 0; --left) benchmark::DoNotOptimize(work());
        return bench::seconds_since(began) * 1e6 / calls;
    };
    std::vector<double> times;
    std::vector<double> ratios;
    for (int round = 0; round < rounds; ++round) {
        times.push_back(time_us(one));
        ratios.push_back(times.back() / time_us(other));
    }
    state.counters[name + "_us"] = bench::quantile(times, 0.5);
    report_rounds(state, name + "_ratio", ratios);
}

// How long does a search take, compared with a scan that reads the same fields? The places have their names,
// and then also a note of about 200 bytes in Latin or in Cyrillic letters.
void search_box(benchmark::State& state) {
    bench::scratch place;
    durable_replica r = bench::open(place, "a", bench::plain());
    sqlite3* own = nullptr;
    sqlite3_open(":memory:", &own);
    load_places(own, *r);
    sqlite3_close(own);
    auto scan = [&] {
        std::size_t size = 0;
        for (const frozen_object one : r->freeze()->objects("place:"))
            size += one.field<std::string>("name").value().size() +
                    one.field<std::string>("admin").value().size();
        return size;
    };
    auto compare = [&](const char* name, const char* typed, const std::string& sentence) {
        std::string note;
        while (!sentence.empty() && note.size() < 180) note += sentence;
        if (!note.empty()) {
            for (const std::string& key : r->keys("place:").value())
                r->map(key).put("admin", note).value();
        }
        const auto asked = search(typed, &place_names::name, &place_names::admin);
        compare_times(
            state, name, 1,
            [&] { return r->collection<place_names>("place:").find(asked)->size(); }, scan);
    };
    for (auto _ : state) {
        compare("names", "sao jo", "");
        compare("latin", "sao jo", "Die Tür zum Keller schließt nicht, Schloss defekt. ");
        compare("cyrillic", "насос", "Дверь в подвал не закрывается, замок сломан снова. ");
    }
}
BENCHMARK(search_box)->Iterations(1);

// What does page 1,000 of 50 rows cost, compared with page 1? All jobs tie in `seen`, and none in `due`.
void late_page(benchmark::State& state, const char* field, std::int64_t job::* member) {
    bench::scratch place;
    durable_replica r = bench::open(place, "a", bench::plain());
    add_jobs(*r, bench::sized(1'000'000));
    add_index(*r, field);
    auto page = [&, jobs = r->collection<job>("job:")](const std::string& cursor) {
        return jobs.page(order_by(member).descending(), first(50), start_after(cursor))
            .value()
            .cursor;
    };
    std::string late;
    for (int number = 1; number < 1'000; ++number) late = page(late);
    for (auto _ : state)
        compare_times(state, "page", 100, [&] { return page(late); }, [&] { return page(""); });
}
BENCHMARK_CAPTURE(late_page, distinct, "due", &job::due)->Iterations(1);
BENCHMARK_CAPTURE(late_page, ties, "seen", &job::seen)->Iterations(1);

// What do a range and a count cost among a million packed orders? Each customer has 20 orders, placed in a
// row, so that the range and the equality read the same ones. Half of all orders are open.
void packed_orders(benchmark::State& state) {
    using bench::order;
    const std::size_t count = bench::sized(1'000'000);
    bench::scratch place;
    replica_options options = bench::plain();
    options.cache_bytes = 32U << 20U;
    durable_replica r = bench::open(place, "a", options);
    (void)r->sql("select 1").value();
    bench::sqlite_orders own(":memory:");
    for (const char* field : {"customer", "state", "placed"}) {
        r->add_index("order:", field).value();
        bench::statement(own.db(), fmt::format("create index by_{0} on o({0})", field).c_str())
            .run();
    }
    auto customer_of = [](std::size_t number) { return "customer " + std::to_string(number / 20); };
    const auto orders = r->collection<order>("order:");
    for (std::size_t number = 0; number < count; ++number) {
        order one = bench::order_of(number);
        one.customer = customer_of(number);
        if (number % 2 == 0) one.state = "sent";
        orders.put(bench::order_key(number), one).value();
        own.put(bench::order_key(number), one);
    }
    random_generator random(1);
    auto twenty = [&](bool is_range) {
        const std::size_t number = random.below(count / 20) * 20;
        const std::int64_t from = bench::order_of(number).placed;
        const auto placed = where(&order::placed);
        const auto found = orders.find(is_range ? placed >= from && placed < from + 20
                                                : where(&order::customer) == customer_of(number));
        WEFT_CHECK(found->size() == 20);
        return found->size();
    };
    auto compare_counts = [&](const std::string& name, const char* rest, auto... conditions) {
        bench::statement native(own.db(), fmt::format("select count(*) from o {}", rest).c_str());
        std::int64_t wanted = 0;
        auto by_sqlite = [&] {
            native.ask([&] { wanted = native.number(0); });
            return wanted;
        };
        auto by_collection = [&] { return orders.count(conditions...).value(); };
        auto by_sql = [&] {
            return r->sql(fmt::format(R"(select count(*) from "order" {})", rest))
                ->rows.at(0)
                .at(0);
        };
        WEFT_CHECK(std::cmp_equal(by_collection(), by_sqlite()) && by_sql() == value(wanted));
        compare_times(state, name, 1, by_collection, by_sqlite);
        compare_times(state, name + "_sql", 1, by_sql, by_sqlite);
    };
    for (auto _ : state) {
        compare_times(
            state, "range", 300, [&] { return twenty(true); }, [&] { return twenty(false); });
        const std::int64_t middle = bench::order_of(count / 2).placed;
        compare_counts("all", "");
        compare_counts("equal", "where state = 'open'", where(&order::state) == "open");
        compare_counts("since", fmt::format("where placed >= {}", middle).c_str(),
                       where(&order::placed) >= middle);
    }
}
BENCHMARK(packed_orders)->Iterations(1);

// Each question is about another owner, and follows a write.
void indexed_question(benchmark::State& state) {
    std::size_t jobs = bench::sized(1'000'000);
    bench::scratch place;
    durable_replica r = bench::open(place, "a", bench::plain());
    add_jobs(*r, jobs);
    r->snapshot().value(); // memory that the writes have freed is not counted for the index
    double before = bench::rss_bytes();
    auto began = bench::clock::now();
    add_index(*r, "owner");
    state.counters["build_s"] = bench::seconds_since(began);
    state.counters["rss_entry_bytes"] = (bench::rss_bytes() - before) / static_cast<double>(jobs);
    auto median_us = [&](auto ask) {
        std::vector<double> times;
        for (std::size_t i = 0; i < 1'000; ++i) {
            (void)r->map(job_key(i % jobs)).put("seen", i);
            std::string owner = owner_of(i * 7'919, jobs);
            auto asked = bench::clock::now();
            if (ask(owner) != 10) std::abort();
            times.push_back(bench::seconds_since(asked) * 1e6);
        }
        return bench::quantile(times, 0.5);
    };
    for (auto _ : state) {
        state.counters["parameter_us"] = median_us([&](const std::string& owner) {
            return r->sql("select key, due from job where owner = ?", {.parameters = {owner}})
                ->rows.size();
        });
        state.counters["new_text_us"] = median_us([&](const std::string& owner) {
            return r->sql("select key, due from job where owner = '" + owner + "'")->rows.size();
        });
        state.counters["find_us"] = median_us([&](const std::string& owner) {
            return r->collection<job>("job:").find(where(&job::owner) == owner)->size();
        });
    }
}
BENCHMARK(indexed_question)->Iterations(1);

// One field of jobs all over the state, a change each. Gives the seconds of one.
double write_jobs(replica& r, std::size_t jobs, const char* field, random_generator& random) {
    std::size_t writes = bench::sized(200'000);
    auto began = bench::clock::now();
    for (std::size_t i = 0; i < writes; ++i)
        r.map(job_key(random.below(jobs))).put(field, random.below(jobs)).value();
    r.last_commit()->wait().value();
    return bench::seconds_since(began) / static_cast<double>(writes);
}

// Two replicas with the same jobs, one of them with the index, take the same writes in turn.
void writes_beside_index(benchmark::State& state) {
    std::size_t jobs = bench::sized(1'000'000);
    bench::scratch place;
    durable_replica plain = bench::open(place, "plain", bench::plain());
    durable_replica indexed = bench::open(place, "indexed", bench::plain());
    add_jobs(*plain, jobs);
    add_jobs(*indexed, jobs);
    add_index(*indexed, "due");
    random_generator random(1);
    for (auto _ : state) {
        std::vector<double> more_us;
        std::vector<double> more_shares;
        for (int round = 0; round < rounds; ++round) {
            more_us.push_back(1e6 * (write_jobs(*indexed, jobs, "due", random) -
                                     write_jobs(*plain, jobs, "due", random)));
            more_shares.push_back(write_jobs(*indexed, jobs, "seen", random) /
                                      write_jobs(*plain, jobs, "seen", random) -
                                  1);
        }
        report_rounds(state, "its_field_more_us", more_us);
        report_rounds(state, "other_field_more", more_shares);
    }
}
BENCHMARK(writes_beside_index)->Iterations(1);

// How much of the rate of writes is lost while a live result of ten is told? The writes go as fast as they
// can to other objects of its collection: to a field that it does not ask for, or to the one of its order.
void writes_beside_live_result(benchmark::State& state) {
    std::size_t jobs = bench::sized(1'000'000);
    bench::scratch place;
    durable_replica r = bench::open(place, "a", bench::plain());
    add_jobs(*r, jobs);
    add_index(*r, "owner");
    random_generator random(1);
    auto lost_share = [&](const char* field) {
        double without = write_jobs(*r, jobs, field, random);
        auto mine = r->collection<job>("job:").live(where(&job::owner) == "u7", order_by(&job::due),
                                                    first(10));
        std::atomic<int> told = 0;
        auto hold = mine.on_change([&](const live_change&) { ++told; }).value();
        bench::wait_until([&] { return told == 10; });
        state.counters["writes/s"] = 1 / without;
        return 1 - without / write_jobs(*r, jobs, field, random);
    };
    for (auto _ : state) {
        std::vector<double> other;
        std::vector<double> ordered;
        for (int round = 0; round < rounds; ++round) {
            other.push_back(lost_share("seen"));
            ordered.push_back(lost_share("due"));
        }
        report_rounds(state, "other_field_lost", other);
        report_rounds(state, "its_field_lost", ordered);
    }
}
BENCHMARK(writes_beside_live_result)->Iterations(1);

// How long does `update` of one field take, beside a read of the struct and a put of that field?
void update_of_one_field(benchmark::State& state) {
    bench::scratch place;
    durable_replica r = bench::open(place, "a", bench::plain());
    constexpr std::size_t count = 1'000;
    add_jobs(*r, count);
    auto jobs = r->collection<job>("job:");
    auto ns_each = [](auto change) {
        std::size_t calls = bench::sized(200'000);
        auto began = std::chrono::steady_clock::now();
        for (std::size_t i = 0; i < calls; ++i) change(job_key(i % count)).value();
        return std::chrono::duration<double, std::nano>(std::chrono::steady_clock::now() - began)
                   .count() /
               static_cast<double>(calls);
    };
    for (auto _ : state) {
        std::vector<double> times;
        std::vector<double> ratios;
        for (int round = 0; round < rounds; ++round) {
            times.push_back(ns_each([&](const std::string& key) {
                return jobs.update(key, [](job& one) { ++one.seen; });
            }));
            ratios.push_back(times.back() / ns_each([&](const std::string& key) {
                                 return r->map(key).put("seen",
                                                        jobs.get(key).value().value().seen + 1);
                             }));
        }
        report_rounds(state, "ns", times);
        report_rounds(state, "to_by_hand", ratios);
    }
}
BENCHMARK(update_of_one_field)->Iterations(1);

} // namespace
