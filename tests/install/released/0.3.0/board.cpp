// The office of a task board. It hands out tasks, and waits until robot.py has done them.
//
//   office DIR    keeps its replica in DIR/office
#include <chrono>
#include <cstdio>
#include <filesystem>
#include <set>
#include <string>
#include <thread>
#include <weft/weft.hpp>

struct task {
    std::string title;
    bool done = false;
    int minutes = 0;
    std::set<std::string> workers = {};
};

template <>
struct weft::fields<task> {
    static constexpr auto list =
        std::tuple(field("title", &task::title), field("done", &task::done),
                   field("minutes", &task::minutes).as_counter(), field("workers", &task::workers));
};

int main(int argc, char** argv) try {
    if (argc != 2) {
        std::fprintf(stderr, "usage: office DIR\n");
        return 1;
    }
    std::string dir = std::filesystem::absolute(argv[1]);
    auto office = weft::open_replica(dir + "/office",
                                     {.name = "office", .listen = {"unix:" + dir + "/office.sock"}})
                      .value();
    auto tasks = office->collection<task>("task:");
    auto hand_out = [](weft::transaction& t) {
        (void)t.map("task:1").put(task{.title = "Sweep", .minutes = 5});
        (void)t.map("task:2").put(task{.title = "Count bolts"});
    };
    office->transact(hand_out).value();

    while (!tasks.find(weft::where(&task::done) == false).value().empty())
        std::this_thread::sleep_for(std::chrono::milliseconds(50));
    auto all = tasks.find().value();
    for (const auto& [key, one] : all) {
        for (const std::string& worker : one.workers)
            std::printf("%s: done by %s in %d minutes\n", one.title.c_str(), worker.c_str(),
                        one.minutes);
    }
    return 0;
} catch (const std::exception& why) {
    std::fprintf(stderr, "%s\n", why.what());
    return 2;
}
