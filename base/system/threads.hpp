#pragma once
#include <array>
#include <cstddef>
#include <thread>
#include <utility>

// A new thread inherits the signal mask of the thread that starts it. Windows has no such masks.
namespace weft {

// A set of blocked signals.
class signal_mask {
public:
    [[nodiscard]] static signal_mask of_this_thread();
    // All signals, except those of faults and of profilers, which are meant for the thread that gets them.
    [[nodiscard]] static signal_mask asynchronous();
    void apply_to_this_thread() const;

private:
    alignas(8) std::array<std::byte, 128> set_{}; // a sigset_t
};

// Gives what `start` returns. The threads that it starts take none of the program's signals.
template <class Start>
auto with_signals_blocked(Start start) {
    struct restore {
        signal_mask before = signal_mask::of_this_thread();
        ~restore() { before.apply_to_this_thread(); }
    } const at_end;
    signal_mask::asynchronous().apply_to_this_thread();
    return start();
}

// The library starts each of its threads here. `Thread` may also be std::jthread.
template <class Thread = std::thread, class Work>
[[nodiscard]] Thread start_thread(Work work) {
    return with_signals_blocked([&] { return Thread(std::move(work)); });
}

} // namespace weft
