// The user interface of both programs: a command on each line, and one line as its answer. A real application
// has the event loop of its toolkit in this place.
#pragma once
#include "examples/inspections/inspection.hpp"

#include <condition_variable>
#include <deque>
#include <future>
#include <iostream>
#include <sstream>
#include <thread>

namespace inspections {

inline std::string next_word(std::istream& words) {
    std::string word;
    if (!(words >> word)) throw std::runtime_error("a word is missing; try 'help'");
    return word;
}

inline std::string rest_of(std::istream& words) {
    std::string rest;
    std::getline(words >> std::ws, rest);
    return rest;
}

inline std::string summary(const inspection& job) {
    std::string text = job.site + (job.done ? " (done)" : "") + " |";
    std::istringstream notes(job.notes);
    for (std::string word; notes >> word;) text += " " + word;
    for (const check& one : job.checklist)
        text += " | " + one.item + ": " + (one.finding.empty() ? "-" : one.finding);
    return text + " | photos: " + std::to_string(job.photos.size());
}

inline void print(const std::string& line) { std::cout << line << '\n' << std::flush; }

class terminal {
public:
    using commands = std::function<std::string(const std::string& name, std::istream& words)>;

    // From any thread.
    void post(std::function<void()> task) {
        const std::lock_guard hold(mutex_);
        tasks_.push_back(std::move(task));
        has_task_.notify_one();
    }

    // Runs commands and posted tasks in this thread, until the input ends or a command calls `quit`.
    void run(const commands& answer) {
        const std::jthread keyboard([&] { read_lines(answer); });
        while (const auto task = next_task()) task();
    }
    void quit() { quits_ = true; }

private:
    void read_lines(const commands& answer) {
        for (std::string line; !quits_ && std::getline(std::cin, line);) {
            auto command =
                std::make_shared<std::packaged_task<void()>>([&] { print(outcome(answer, line)); });
            const auto answered = command->get_future();
            post([command] { (*command)(); });
            answered.wait();
        }
        post(nullptr);
    }

    static std::string outcome(const commands& answer, const std::string& line) try {
        std::istringstream words(line);
        return answer(next_word(words), words);
    } catch (const std::exception& why) {
        return std::string("error: ") + why.what();
    }

    std::function<void()> next_task() {
        std::unique_lock hold(mutex_);
        has_task_.wait(hold, [this] { return !tasks_.empty(); });
        auto task = std::move(tasks_.front());
        tasks_.pop_front();
        return task;
    }

    std::mutex mutex_;
    std::condition_variable has_task_;
    std::deque<std::function<void()>> tasks_;
    bool quits_ = false;
};

} // namespace inspections
