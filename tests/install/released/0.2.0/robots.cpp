// Four robots and a dispatcher, each a member of one cluster. The terminal shows what the dispatcher knows.
//
//   presence   where each robot is, and which task it heads for: ten steps a second, never logged
//   objects    the tasks. A task that no robot reaches in time expires
//   messages   a robot says that it has done a task
//
//   robots [TASKS]
#include <algorithm>
#include <array>
#include <chrono>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <map>
#include <mutex>
#include <random>
#include <thread>
#include <unistd.h>
#include <weft/weft.hpp>

namespace {

using namespace std::chrono_literals;

constexpr int floor_width = 60;
constexpr int floor_height = 14;
constexpr auto step_time = 100ms;
constexpr auto task_time = 2s;
constexpr int steps_between_tasks = 4;

volatile std::sig_atomic_t interrupted = 0;

template <class T>
T must(weft::result<T> outcome) {
    if (!outcome) {
        std::fprintf(stderr, "%s\n", weft::to_string(outcome.error()).c_str());
        std::exit(1);
    }
    if constexpr (!std::is_void_v<T>) return std::move(*outcome);
}

struct spot {
    int x = 0;
    int y = 0;

    [[nodiscard]] int steps_to(spot other) const {
        return std::max(std::abs(x - other.x), std::abs(y - other.y));
    }
    void step_to(spot goal) {
        x += std::clamp(goal.x - x, -1, 1);
        y += std::clamp(goal.y - y, -1, 1);
    }
};

// The tasks that are there now, by key. An expired task is in no list.
std::map<std::string, spot> open_tasks(weft::replica& member) {
    std::map<std::string, spot> out;
    for (const std::string& key : must(member.keys("task:"))) {
        auto x = member.map(key).get<int>("x");
        auto y = member.map(key).get<int>("y");
        if (x && y && *x && *y) out[key] = {**x, **y};
    }
    return out;
}

void add_task(weft::replica& dispatcher, const std::string& key, spot where) {
    must(dispatcher.transact([&](weft::transaction& t) {
        (void)t.map(key).put("x", where.x);
        (void)t.map(key).put("y", where.y);
        (void)t.map(key).expire_after(task_time);
    }));
}

// Heads for the nearest task that no other robot heads for. Of two robots with one task, the first by name
// keeps it.
void drive(weft::replica& robot, spot at, const std::stop_token& stop) {
    for (std::string goal; !stop.stop_requested(); std::this_thread::sleep_for(step_time)) {
        std::map<std::string, spot> tasks = open_tasks(robot);
        for (const weft::member_presence& other : must(robot.presence().everybody())) {
            std::string theirs = other.get<std::string>("task").value_or("");
            if (!other.local && (theirs != goal || other.member < robot.name()))
                tasks.erase(theirs);
        }
        auto nearest = std::ranges::min_element(
            tasks, {}, [&](const auto& task) { return at.steps_to(task.second); });
        goal = nearest == tasks.end() ? "" : nearest->first;
        if (!goal.empty()) at.step_to(nearest->second);
        must(robot.presence().put({{"x", at.x}, {"y", at.y}, {"task", goal}}));
        if (goal.empty() || at.steps_to(nearest->second) > 0) continue;
        must(robot.publish("done", goal));
        must(robot.remove(goal));
    }
}

// Robots are their first letters, and tasks are stars.
void draw(weft::replica& dispatcher, const std::string& news) {
    std::vector<std::string> rows(floor_height, std::string(floor_width, '.'));
    auto mark = [&](spot at, char letter) {
        rows.at(static_cast<std::size_t>(at.y)).at(static_cast<std::size_t>(at.x)) = letter;
    };
    for (const auto& [key, at] : open_tasks(dispatcher)) mark(at, '*');
    std::string legend;
    for (const weft::member_presence& robot : must(dispatcher.presence().everybody())) {
        mark({robot.get<int>("x").value_or(0), robot.get<int>("y").value_or(0)}, robot.member[0]);
        std::string task = robot.get<std::string>("task").value_or("");
        legend += robot.member + ": " + (task.empty() ? "idle" : task) + "  ";
    }
    rows.push_back(legend);
    rows.push_back(news);
    for (const std::string& row : rows) std::printf("%-79s\n", row.c_str());
}

void run_robots(const std::filesystem::path& place, int task_count) {
    auto dispatcher = must(weft::open_replica((place / "dispatcher").string(),
                                              {.name = "dispatcher", .listen = {"inproc:floor"}}));
    std::mutex lock;
    std::map<std::string, bool> ended; // the tasks, and whether a robot did each
    std::string news;
    auto note = [&](const std::string& task, bool done, const std::string& what) {
        std::lock_guard hold(lock);
        if (ended.emplace(task, done).second) news = what;
    };
    auto heard = must(dispatcher->on_message("done", [&](const weft::message_event& said) {
        note(said.text, true, said.member + " has done " + said.text);
    }));
    // When a moment passes, subscribers are told the state of the key.
    auto expiring = must(dispatcher->subscribe_prefix("task:", [&](const weft::change_event& e) {
        for (const weft::object_change& one : e.objects) {
            if (one.what == "state") note(one.key, false, one.key + " has expired");
        }
    }));

    constexpr std::array names{"Ada", "Bob", "Cyd", "Dee"};
    std::vector<weft::durable_replica> robots;
    std::vector<std::jthread> drivers;
    for (const char* name : names) {
        spot start{static_cast<int>(robots.size()) * floor_width / 4, floor_height / 2};
        weft::replica& robot = *robots.emplace_back(must(weft::open_replica(
            (place / name).string(), {.name = name, .peers = {"inproc:floor"}})));
        drivers.emplace_back([&robot, start](const std::stop_token& stop) {
            must(robot.wait_for_peer("inproc:floor", weft::peer_wait::until_it_gave_all));
            drive(robot, start, stop);
        });
    }

    bool on_terminal = isatty(STDOUT_FILENO) == 1;
    std::minstd_rand random(7);
    auto below = [&](int end) { return static_cast<int>(random() % static_cast<unsigned>(end)); };
    for (int step = 0, made = 0; interrupted == 0; ++step) {
        bool all_are_there = must(dispatcher->presence().everybody()).size() == names.size();
        if (all_are_there && made < task_count && step % steps_between_tasks == 0) {
            std::string key = "task:" + std::to_string(++made);
            add_task(*dispatcher, key, {below(floor_width), below(floor_height)});
        }
        std::unique_lock hold(lock);
        bool is_over = std::ssize(ended) == task_count;
        std::string latest = news;
        hold.unlock();
        is_over = is_over && open_tasks(*dispatcher).empty();
        if (on_terminal && step > 0)
            std::printf("\x1b[%dA", floor_height + 2); // over the last picture
        if (on_terminal || is_over) draw(*dispatcher, latest);
        std::fflush(stdout);
        if (is_over) break;
        std::this_thread::sleep_for(step_time);
    }
    dispatcher->unsubscribe(expiring);
    std::lock_guard hold(lock);
    auto done = std::ranges::count_if(ended, [](const auto& task) { return task.second; });
    std::printf("%zu tasks: %td done, %td expired\n", ended.size(), done, std::ssize(ended) - done);
}

} // namespace

int main(int argc, char** argv) {
    int task_count = argc == 2 ? std::atoi(argv[1]) : 40;
    if (argc > 2 || task_count < 1) {
        std::fprintf(stderr, "usage: robots [TASKS]\n");
        return 1;
    }
    auto place =
        std::filesystem::temp_directory_path() / ("weft-robots-" + std::to_string(getpid()));
    std::filesystem::create_directories(place);
    (void)std::signal(SIGINT, [](int) { interrupted = 1; });
    run_robots(place, task_count);
    std::filesystem::remove_all(place);
}
