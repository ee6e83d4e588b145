// What threads share without a lock, under Relacy. It runs the threads in random orders, and lets each load
// see every old value that C++ allows. x86 and emulators show fewer of those values than arm64 does.
#include "tests/memory_order/modelled_std.hpp"
// Behind the model:
#include "base/counted_pointer.hpp"
#include "base/short_bytes.cpp"                 // NOLINT(bugprone-suspicious-include)
#include "replica/runtime/loop_first_mutex.cpp" // NOLINT(bugprone-suspicious-include)
#include "replica/state/read_gate.hpp"

#include <iostream>

namespace weft {

// Relacy's threads share one thread of the system, and hand over only where they are told to.
std::size_t read_gate::number_of_thread() { return rl::thread_index(); }
void read_gate::pause() { rl::yield(1, RL_INFO); }
void read_gate::wait_for(const counter& readers) {
    while (readers.readers.load() != 0) pause();
}

namespace {

// Relacy reports two accesses that nothing orders, if one of them writes.
class plain_number {
public:
    plain_number() { held_(RL_INFO) = 0; }
    [[nodiscard]] int read() const { return held_(RL_INFO); }
    void add(int more) { held_(RL_INFO) = read() + more; }

private:
    rl::var<int> held_;
};

struct readers_see_whole_changes_that_have_ended
    : rl::test_suite<readers_see_whole_changes_that_have_ended, 3> {
    read_gate gate{1};
    plain_number state;
    rl::atomic<int> ended{0}; // the application tells its other threads

    void thread(unsigned number) {
        for (int round = 1; round <= 2; ++round) number == 0 ? write(round) : read();
    }
    void write(int round) {
        gate.add_pending("key");
        ended.store(round, rl::mo_release, RL_INFO);
        read_gate::change closed(gate);
        state.add(1);
        gate.clear_pending();
    }
    void read() {
        int known = ended.load(rl::mo_acquire, RL_INFO);
        if (auto pass = gate.enter("key", [] { return false; })) RL_ASSERT(state.read() >= known);
    }
};

struct callers_and_the_loop_take_turns : rl::test_suite<callers_and_the_loop_take_turns, 3> {
    loop_first_mutex mutex;
    plain_number turns;
    rl::atomic<int> busy{0};

    void thread(unsigned number) {
        for (int round = 0; round < 2; ++round) {
            if (number == 0) {
                plain_number own; // a caller may do the work, and the loop reads the result
                mutex.run_for_loop([&] { work(), own.add(1); });
                RL_ASSERT(own.read() == 1);
            } else {
                std::lock_guard hold(mutex);
                work();
            }
        }
    }
    // Some turns take so long that the others fall asleep.
    void work() {
        turns.add(1);
        for (unsigned left = rl::rand(4) == 0 ? 300 : 0; left > 0; --left)
            (void)busy.load(rl::mo_relaxed, RL_INFO);
    }
    void after() { RL_ASSERT(turns.read() == 6); }
};

// So a state is changed in place while a snapshot or a frozen state reads its copy.
struct a_node_is_changed_only_by_its_last_owner
    : rl::test_suite<a_node_is_changed_only_by_its_last_owner, 3> {
    struct node {
        std::atomic<std::uint32_t> owners{1};
        plain_number content;
        void destroy() { content.add(-100); }
    };
    node only;
    std::array<counted_pointer<node>, 3> copies;

    void before() { copies[2] = copies[1] = copies[0] = counted_pointer(&only); }
    void thread(unsigned number) {
        counted_pointer<node> mine = std::move(copies[number]);
        RL_ASSERT(mine->content.read() == 0);
        if (!mine.shared()) mine->content.add(1);
    }
    void after() { RL_ASSERT(only.content.read() == -100 || only.content.read() == -99); }
};

// The same for values, which count their owners by themselves.
struct bytes_are_overwritten_only_by_their_last_owner
    : rl::test_suite<bytes_are_overwritten_only_by_their_last_owner, 3> {
    std::array<std::byte, 20> next{};
    std::array<short_bytes, 3> copies;
    plain_number content; // stands for the shared bytes, which Relacy does not watch

    void before() { copies[2] = copies[1] = copies[0] = short_bytes(next); }
    void thread(unsigned number) {
        short_bytes mine = std::move(copies[number]);
        RL_ASSERT(content.read() == 0);
        if (number != 0) return;
        const std::byte* shared = mine.view().data();
        mine.take(short_bytes::lent(next));
        if (mine.view().data() == shared) content.add(1);
    }
};

template <class Test>
bool holds(std::memory_order strongest, std::ostream& report) {
    std::strongest_order = strongest;
    std::ostream progress(nullptr);
    rl::test_params how;
    how.iteration_count = 10'000;
    how.execution_depth_limit = 20'000;
    how.output_stream = &report;
    how.progress_stream = &progress;
    return rl::simulate<Test>(how);
}

// The test must hold as the source stands, and fail where no operation has more than the order `too_weak`.
template <class Test>
bool check(const char* claim, std::memory_order too_weak) {
    std::ostream nowhere(nullptr);
    bool as_written = holds<Test>(std::memory_order_seq_cst, std::cout);
    bool weakened = holds<Test>(too_weak, nowhere);
    std::cout << claim << ": " << (as_written ? "holds" : "FAILS") << "; with weaker orders it "
              << (weakened ? "STILL HOLDS" : "fails, as it must") << '\n';
    return as_written && !weakened;
}

} // namespace
} // namespace weft

#define CHECK(test, too_weak) weft::check<weft::test>(#test, std::memory_order_##too_weak)

int main() {
    weft::home_process first; // the first one allocates what Relacy would take for a leak
    std::array good{CHECK(readers_see_whole_changes_that_have_ended, acq_rel),
                    CHECK(callers_and_the_loop_take_turns, relaxed),
                    CHECK(a_node_is_changed_only_by_its_last_owner, relaxed),
                    CHECK(bytes_are_overwritten_only_by_their_last_owner, relaxed)};
    return std::ranges::count(good, false) == 0 ? 0 : 1;
}
