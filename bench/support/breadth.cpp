// The rows of bench/breadth.py that call C++ and C. A row prepares data of a size, and gives one small call.
// usage: bench_breadth                  prints name, size, microseconds and baseline of each row
//        bench_breadth NAME SIZE        makes that call in `counted`, for bench/instructions.py
#include "base/check.hpp"
#include "base/random.hpp"
#include "bench/support/orders.hpp"
#include "recovery/archive/revert.hpp"
#include "recovery/open_replica.hpp"
#include "replica/api/area_move.hpp"
#include "replica/undo/undo_stack.hpp"

#include <fmt/format.h>

#include <atomic>
#include <chrono>
#include <filesystem>
#include <thread>
#include <weft/weft.h>

using namespace weft;
using bench::order;
using bench::order_key;

namespace {

struct ledger {
    std::map<std::string, int> totals;
    static constexpr auto weft_fields = std::tuple(field("totals", &ledger::totals));
};

using call = std::function<void(std::size_t at)>; // `at` is below the size
struct setting {
    replica& r;
    std::size_t size;
    std::string folder;
};
struct row {
    std::string name;
    std::function<call(const setting&)> prepare;
    std::string baseline = {}; // another row at the same size; else this one at the small size
    std::chrono::milliseconds pause = {}; // before each call, and not timed
    int counted_calls = 50;
};

void each_of(const setting& in, const std::function<void(transaction&, std::size_t)>& write) {
    for (std::size_t first = 0; first < in.size; first += 1'000) {
        WEFT_CHECK(in.r.transact([&](transaction& t) {
            for (std::size_t at = first; at < std::min(in.size, first + 1'000); ++at) write(t, at);
        }));
    }
}

list_handle<value> list_of_maps(const setting& in, bool has_move) {
    each_of(in, [](transaction& t, std::size_t at) {
        (void)t.list<value>("l").insert_object(at, type_kind::map)->map().put("n", 0);
    });
    if (has_move) WEFT_CHECK(in.r.list<value>("l").move(0, in.size / 2));
    return in.r.list<value>("l");
}

call edit_in(const list_handle<value>& in) {
    return [list = in](std::size_t at) { WEFT_CHECK(list.object_at(at)->map().put("n", 1)); };
}

auto orders_in(const setting& in) {
    auto all = in.r.documents<order>("order:");
    for (std::size_t at = 0; at < in.size; ++at) WEFT_CHECK(all.put(order_key(at), order()));
    return all;
}

map_handle long_order(const setting& in) {
    order out;
    for (std::size_t at = 0; at < in.size; ++at) out.lines.push_back({std::to_string(at), 1, 199});
    WEFT_CHECK(in.r.map("o").put(out));
    return in.r.map("o");
}

map_handle long_ledger(const setting& in) {
    ledger out;
    for (std::size_t at = 0; at < in.size; ++at) out.totals[std::to_string(at)] = 1;
    WEFT_CHECK(in.r.map("o").put(out));
    return in.r.map("o");
}

call update_of(const auto& orders) {
    return [orders](std::size_t at) mutable {
        WEFT_CHECK(orders.update(order_key(at), [](order& one) { ++one.placed; }));
    };
}

text_handle long_text(const setting& in) {
    each_of(in, [](transaction& t, std::size_t at) {
        (void)t.text("t").insert(at * 7'919 % (at + 1) * 6, "words ");
    });
    return in.r.text("t");
}

call format_of_a_word(const setting& in) {
    call out = [text = long_text(in), turn = 0](std::size_t at) mutable {
        WEFT_CHECK(text.format(at * 6, 5, "size", ++turn));
    };
    for (std::size_t at = 0; at < in.size; at += 10) out(at);
    return out;
}

// It has a counter and a text, so a copy of it leaves a note.
void put_job(transaction& t, std::size_t at) {
    map_handle job = t.map(order_key(at));
    for (const char* name : {"title", "owner", "state"}) (void)job.put(name, "some words");
    (void)job.counter("minutes").increment(30);
    (void)job.text("notes").append("Leaks.");
}

call undo_of_removal(const setting& in) {
    each_of(in, put_job);
    return [edits = std::make_shared<undo_stack>(in.r)](std::size_t at) {
        WEFT_CHECK(
            edits->transact("Delete", [&](transaction& t) { return t.remove(order_key(at)); }));
        WEFT_CHECK(edits->undo());
    };
}

call move_and_back(const setting& in) {
    each_of(in, put_job);
    return [&r = in.r, site = in.r.open_area("site").value()](std::size_t at) {
        WEFT_CHECK(move_to_area(r, {.to = "site", .key = order_key(at)})->keys == 1);
        WEFT_CHECK(move_to_area(*site, {.to = "", .key = order_key(at)})->keys == 1);
    };
}

call dry_revert(const setting& in, std::size_t keys) {
    const setting many{in.r, in.size * 10, in.folder};
    each_of(many, [](transaction& t, std::size_t at) { (void)t.map(order_key(at)).put("n", 0); });
    WEFT_CHECK(in.r.snapshot());
    const auto wrong = in.r.transact([&](transaction& t) {
        for (std::size_t at = 0; at < keys; ++at)
            (void)t.map(order_key(at * many.size / keys)).put("n", 1);
    });
    return [&r = in.r, keys, change = to_string(wrong.value().id())](std::size_t) {
        WEFT_CHECK(revert(r, {.dry_run = true, .change = change}).value().keys == keys);
    };
}

call in_c(const setting& in, void (*ask)(weft_replica*, weft_names, std::size_t)) {
    weft_replica* opened = nullptr;
    weft_batch* batch = nullptr;
    WEFT_CHECK(weft_open((in.folder + "/c").c_str(), "name='c'\nsync='interval'", &opened) ==
                   WEFT_OK &&
               weft_batch_new(&batch) == WEFT_OK);
    for (std::size_t at = 0; at < in.size; ++at) {
        const std::string name = order_key(at);
        weft_set_register(batch, std::array<const char*, 3>{"m", name.c_str()}.data(), weft_int(1));
    }
    WEFT_CHECK(weft_commit(opened, batch, nullptr) == WEFT_OK && weft_free(batch) == WEFT_OK);
    return [r = std::shared_ptr<weft_replica>(opened, weft_free), ask](std::size_t at) {
        ask(r.get(), std::array<const char*, 2>{"m"}.data(), at);
    };
}

std::vector<row> rows() {
    return {
        {"edit in a list of maps",
         [](const setting& in) { return edit_in(list_of_maps(in, false)); }},
        {"edit in a list of maps, after a move",
         [](const setting& in) { return edit_in(list_of_maps(in, true)); },
         "edit in a list of maps"},
        {"move in a list of maps",
         [](const setting& in) -> call {
             return [list = list_of_maps(in, false), size = in.size](std::size_t at) mutable {
                 WEFT_CHECK(list.move(at, (at * 31 + 7) % size));
             };
         },
         "Loro: move in a list of maps"},
        {"move in a list of maps, and its undo",
         [](const setting& in) -> call {
             (void)list_of_maps(in, false);
             return [edits = std::make_shared<undo_stack>(in.r)](std::size_t at) {
                 WEFT_CHECK(edits->transact("Move", [&](transaction& t) {
                     return t.list<value>("l").move(at / 2 + 1, 0);
                 }));
                 WEFT_CHECK(edits->undo());
             };
         }},
        {"get of a record with a long list",
         [](const setting& in) -> call {
             return [map = long_order(in)](std::size_t) { WEFT_CHECK(map.get<order>().value()); };
         },
         "get of a record with a long list"},
        {"update of one element",
         [](const setting& in) -> call {
             return [map = long_order(in)](std::size_t at) mutable {
                 WEFT_CHECK(map.update<order>([&](order& one) { ++one.lines[at].quantity; }));
             };
         },
         "get of a record with a long list"},
        {"get of a record with a long dictionary",
         [](const setting& in) -> call {
             return [map = long_ledger(in)](std::size_t) { WEFT_CHECK(map.get<ledger>().value()); };
         },
         "get of a record with a long dictionary"},
        {"update of one entry",
         [](const setting& in) -> call {
             return [map = long_ledger(in)](std::size_t at) mutable {
                 WEFT_CHECK(
                     map.update<ledger>([&](ledger& one) { ++one.totals[std::to_string(at)]; }));
             };
         },
         "get of a record with a long dictionary"},
        {"update of a record, after prefer_throughput",
         [](const setting& in) {
             in.r.prefer_throughput();
             return update_of(orders_in(in));
         }},
        {"update of a record", [](const setting& in) { return update_of(orders_in(in)); },
         "update of a record, after prefer_throughput"},
        {"update, until a live result shows it",
         [](const setting& in) -> call {
             auto orders = orders_in(in);
             auto shown = std::make_shared<std::atomic<std::size_t>>(0);
             auto watch = std::make_shared<scoped_subscription>(
                 orders.live(order_by(&order::placed))
                     .on_change([shown](const live_change& one) {
                         if (!one.is_last) return;
                         ++*shown;
                         shown->notify_all();
                     })
                     .value());
             shown->wait(0);
             return [update = update_of(orders), shown, watch](std::size_t at) {
                 const std::size_t before = *shown;
                 update(at);
                 shown->wait(before);
             };
         },
         "", std::chrono::milliseconds(12)}, // changes that follow each other sooner are gathered
        {"dry revert of a change of keys all over the store",
         [](const setting& in) { return dry_revert(in, 100); },
         "dry revert of a change of keys all over the store",
         {},
         3},
        {"dry revert of a change of one key",
         [](const setting& in) { return dry_revert(in, 1); },
         "dry revert of a change of keys all over the store",
         {},
         3},
        {"write among subscribers of other keys",
         [](const setting& in) -> call {
             for (std::size_t at = 0; at < in.size / 10; ++at)
                 WEFT_CHECK(in.r.subscribe_key(order_key(at), [](const change_event&) {}));
             return [&r = in.r](std::size_t) { WEFT_CHECK(r.counter("n").increment()); };
         }},
        {"first ten records by key",
         [](const setting& in) -> call {
             return [all = orders_in(in)](std::size_t) { WEFT_CHECK(all.find(first(10))); };
         }},
        {"letter typed into a text",
         [](const setting& in) -> call {
             return [text = long_text(in)](std::size_t at) mutable {
                 WEFT_CHECK(text.insert(at, "x"));
             };
         }},
        {"format of a word", format_of_a_word, "Loro: format of a word"},
        {"format of a word, with a subscriber",
         [](const setting& in) {
             WEFT_CHECK(in.r.subscribe_key("t", [](const change_event&) {}));
             return format_of_a_word(in);
         }},
        {"score in a sorted set",
         [](const setting& in) -> call {
             each_of(in, [](transaction& t, std::size_t at) {
                 (void)t.sorted_set("z").set(order_key(at), 1);
             });
             return [&r = in.r](std::size_t at) {
                 WEFT_CHECK(r.sorted_set("z").increment(order_key(at)));
             };
         }},
        {"removal of a record, and its undo", undo_of_removal},
        {"move of a record to an area, and back", move_and_back},
        {"C: first field of a map",
         [](const setting& in) {
             return in_c(in, [](weft_replica* r, weft_names map, std::size_t) {
                 const weft_value* found = nullptr;
                 WEFT_CHECK(weft_range(r, map, 0, 1, &found) == WEFT_OK &&
                            weft_free(found) == WEFT_OK);
             });
         }},
        {"C: first field of a listing",
         [](const setting& in) {
             return in_c(in, [](weft_replica* r, weft_names map, std::size_t) {
                 weft_listing* all = nullptr;
                 const weft_value* found = nullptr;
                 WEFT_CHECK(weft_listing_new(r, map, "", &all) == WEFT_OK &&
                            weft_listing_next(all, 1, &found) == WEFT_OK &&
                            weft_free(found) == WEFT_OK && weft_free(all) == WEFT_OK);
             });
         }},
        {"C: size of a map",
         [](const setting& in) {
             return in_c(in, [](weft_replica* r, weft_names map, std::size_t) {
                 std::uint64_t size = 0;
                 WEFT_CHECK(weft_count(r, map, &size) == WEFT_OK);
             });
         }},
    };
}

[[gnu::noinline]] void counted(const std::function<void()>& work) { work(); }

// Gives the microseconds of a call, as the median of several rounds; or else the number of counted calls.
double measure(const row& what, std::size_t size, bool is_counted) {
    std::string folder = std::filesystem::temp_directory_path() / "weft-breadth-XXXXXX";
    WEFT_CHECK(mkdtemp(folder.data()) != nullptr);
    std::vector<double> rounds;
    {
        const auto member =
            open_replica(folder + "/a", {.name = "a", .sync = sync_policy::interval}).value();
        const call one = what.prepare({*member, size, folder});
        random_generator random(1);
        one(0);
        if (is_counted) {
            counted([&] {
                for (int left = what.counted_calls; left > 0; --left) one(random.below(size));
            });
            rounds.push_back(what.counted_calls);
        }
        while (!is_counted && rounds.size() < 7) {
            std::chrono::duration<double, std::micro> took{};
            int calls = 0;
            for (; calls < 500 && (took + calls * what.pause).count() < 50'000; ++calls) {
                std::this_thread::sleep_for(what.pause);
                const auto began = std::chrono::steady_clock::now();
                one(random.below(size));
                took += std::chrono::steady_clock::now() - began;
            }
            rounds.push_back(took.count() / calls);
        }
    }
    std::filesystem::remove_all(folder);
    std::ranges::sort(rounds);
    return rounds[rounds.size() / 2];
}

} // namespace

int main(int argc, char** argv) try {
    for (const row& one : rows()) {
        if (argc == 3 && one.name == argv[1])
            fmt::print("{}\n", measure(one, std::stoul(argv[2]), true));
        for (const std::size_t size : {100U, 10'000U}) {
            if (argc == 1)
                fmt::print("{}\t{}\t{}\t{}\n", one.name, size, measure(one, size, false),
                           one.baseline);
        }
    }
} catch (const std::exception& why) {
    std::puts(why.what());
    return 1;
}
