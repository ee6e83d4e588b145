#include "base/system/process.hpp"
#include "base/system/threads.hpp"
#include "base/system/windows/calls.hpp"

#include <chrono>
#include <condition_variable>
#include <deque>
#include <mutex>
#include <thread>
#include <utility>

namespace weft {
namespace {

void write_text(HANDLE to, const std::string& text) {
    DWORD unused = 0;
    if (::GetConsoleMode(to, &unused) == 0) {
        ::WriteFile(to, text.data(), static_cast<DWORD>(text.size()), &unused, nullptr);
        return;
    }
    const std::wstring wide = to_wide(text);
    ::WriteConsoleW(to, wide.data(), static_cast<DWORD>(wide.size()), &unused, nullptr);
}

// Windows does not say whether a write would wait, and a console waits for as long as text is selected. So a
// thread writes the lines.
class line_writer {
public:
    explicit line_writer(int to) {
        start_thread([this, to] { work(to); }).detach();
    }

    void offer(std::string_view line) {
        constexpr std::size_t lines_max = 256;
        std::unique_lock hold(mutex_);
        if (lines_.size() >= lines_max) {
            ++left_out_;
            return;
        }
        std::string& text = lines_.emplace_back();
        if (left_out_ > 0)
            text = "(" + std::to_string(std::exchange(left_out_, 0)) +
                   " lines left out: nobody read them)\n";
        text.append(line) += '\n';
        changed_.notify_all();
        // The process may end right after this line.
        if (!is_behind_)
            is_behind_ = !changed_.wait_for(hold, std::chrono::milliseconds(100),
                                            [this] { return lines_.empty(); });
    }

private:
    void work(int to) {
        for (std::unique_lock hold(mutex_);;) {
            changed_.wait(hold, [this] { return !lines_.empty(); });
            const std::string text = std::move(lines_.front());
            hold.unlock();
            write_text(standard_handle(to), text);
            hold.lock();
            lines_.pop_front();
            if (lines_.empty()) is_behind_ = false;
            changed_.notify_all();
        }
    }

    std::mutex mutex_;
    std::condition_variable changed_;
    std::deque<std::string> lines_; // the first one is being written
    std::size_t left_out_ = 0;
    bool is_behind_ = false;
};

template <int To>
line_writer& writer_of() {
    static auto* const only = new line_writer(To); // for ever, like its thread
    return *only;
}

} // namespace

void offer_line(int to, std::string_view line) {
    (to == standard_output ? writer_of<standard_output>() : writer_of<standard_error>())
        .offer(line);
}

} // namespace weft
