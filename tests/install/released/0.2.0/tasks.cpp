// A task board. An office hands out tasks, and a robot's screen shows its three most urgent open ones. The
// screen keeps no copy of the tasks, and never searches them: a live result tells it what to redraw.
//
//   tasks DIR    keeps two replicas in DIR/office and DIR/r2d2
#include <condition_variable>
#include <cstdio>
#include <mutex>
#include <string>
#include <weft/weft.hpp>

struct task {
    std::string title;
    std::string owner;
    int due = 0; // a day
    bool done = false;

    bool operator==(const task&) const = default;
};

template <>
struct weft::fields<task> {
    static constexpr auto list =
        std::tuple(field("title", &task::title), field("owner", &task::owner),
                   field("due", &task::due), field("done", &task::done));
};

namespace {

class screen {
public:
    void apply(const weft::live_change& change) {
        std::lock_guard hold(mutex_);
        std::printf("  %s %s at %zu\n", std::string(to_string(change.what)).c_str(),
                    change.key.c_str(), change.at);
        list_.apply(change);
        if (!change.is_last) return;
        std::string line;
        for (const auto& [key, one] : list_)
            line +=
                (line.empty() ? "" : ", ") + one.title + " (day " + std::to_string(one.due) + ")";
        std::printf("board: %s\n", line.c_str());
        ++drawings_;
        drawn_.notify_all();
    }
    void wait_for_drawing(int number) {
        std::unique_lock hold(mutex_);
        drawn_.wait(hold, [&] { return drawings_ >= number; });
    }

private:
    std::mutex mutex_;
    std::condition_variable drawn_;
    weft::live_list<task> list_;
    int drawings_ = 0;
};

// A result's `value` throws its error.
void run_board(const std::string& dir) {
    std::string url = "unix:" + dir + "/office.sock";
    auto quiet = [](const weft::log_event&) {};
    auto office =
        weft::open_replica(dir + "/office", {.name = "office", .listen = {url}}, quiet).value();
    auto robot = weft::open_replica(dir + "/r2d2", {.name = "r2d2", .peers = {url}}, quiet).value();

    auto handed_out = office->collection<task>("task:");
    handed_out.put("task:1", {"Sweep", "r2d2", 3}).value();
    handed_out.put("task:2", {"Charge", "r2d2", 1}).value();
    handed_out.put("task:3", {"Count bolts", "c3po", 2}).value();
    handed_out.put("task:4", {"Paint", "r2d2", 5}).value();
    handed_out.put("task:5", {"Weld", "r2d2", 8}).value();
    robot->wait_for_peer(url, weft::peer_wait::until_it_gave_all).value();

    screen board;
    auto tasks = robot->collection<task>("task:");
    auto mine = tasks.live(weft::where(&task::owner) == "r2d2" && weft::where(&task::done) == false,
                           weft::order_by(&task::due), weft::first(3));
    auto hold = mine.on_change([&](const weft::live_change& c) { board.apply(c); }).value();
    board.wait_for_drawing(1);

    std::puts("the office wants the painting done today");
    handed_out.put("task:4", {"Paint", "r2d2", 0}).value();
    board.wait_for_drawing(2);

    std::puts("the robot has charged");
    tasks.put("task:2", {"Charge", "r2d2", 1, true}).value();
    board.wait_for_drawing(3);

    std::puts("the office swaps two tasks, in one change");
    auto swap = [](weft::transaction& t) {
        (void)t.map("task:1").put("owner", "c3po");
        (void)t.map("task:3").put("owner", "r2d2");
    };
    office->transact(swap).value();
    board.wait_for_drawing(4);
}

} // namespace

int main(int argc, char** argv) try {
    if (argc != 2) {
        std::fprintf(stderr, "usage: tasks DIR\n");
        return 1;
    }
    run_board(argv[1]);
    return 0;
} catch (const std::exception& why) {
    std::fprintf(stderr, "%s\n", why.what());
    return 2;
}
