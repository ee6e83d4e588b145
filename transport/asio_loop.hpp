#pragma once
#include "base/env.hpp"
#include "transport/asio_context.hpp"

namespace weft {

// The real loop: it runs posted tasks, timers and sockets, one after the other. Timers take instants of
// `system_time`. All that is on the loop (timers, transports, links) is destroyed before it.
//
// Calls of the application:
//
//   start()  The loop's thread makes them. If one takes long, a second thread goes on with the loop meanwhile
//            (transport/loop_threads.hpp). So tasks and calls may run at the same time
//   run()    They run on the loop, as its tasks do. A call that takes long delays the tasks, and cannot wait
//            for the replica
class asio_loop final : public loop {
public:
    asio_loop();
    ~asio_loop() override; // stops; not from inside the loop

    void start(); // runs the loop in threads of its own; once
    void run();   // or in the calling thread alone, until `stop`

    // Ends the loop after the tasks that were posted before this call. Later tasks never run. A caller
    // outside the loop also waits for the threads of `start`.
    void stop();

    void post(std::function<void()> task) override;
    [[nodiscard]] std::unique_ptr<timer> make_timer(std::function<void()> task) override;
    [[nodiscard]] bool in_loop_thread() const override;
    void call_application(std::function<void()> what) override;
    [[nodiscard]] bool in_application_call() const override;

private:
    friend boost::asio::io_context& context_of(asio_loop& event_loop);

    struct state;
    std::unique_ptr<state> state_;
};

} // namespace weft
