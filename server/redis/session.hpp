#pragma once
#include "server/redis/call.hpp"
#include "server/redis/hub.hpp"
#include "server/redis/request_reader.hpp"

#include <bitset>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <vector>

namespace weft {

// One client of the Redis server, without its socket: takes its bytes, runs its commands in order, and leaves
// the answers in `client.out`.
//
//   together  commands that arrive together run under one lock, and their writes are one change. If weft
//             refuses that change, they run again one by one
//   waits     for an acknowledgement, and for work in another thread. Then `client.wake` is called, and
//             `work` goes on
//   threads   the server's
class redis_session : public std::enable_shared_from_this<redis_session> {
public:
    redis_session(redis_hub& hub, ack_level ack, std::string address, bool needs_access_token);
    redis_session(const redis_session&) = delete;
    redis_session& operator=(const redis_session&) = delete;
    // Call it when the client is gone, before the session is destroyed. The destructor may run in another
    // thread.
    void end();

    redis_client client;

    void take(std::string_view more);
    // Runs some commands. True if more can run at once.
    [[nodiscard]] bool work();
    [[nodiscard]] bool waits() const { return waits_; }
    [[nodiscard]] bool waits_without_end() const { return waits_ && waits_for_others_; }
    [[nodiscard]] std::size_t input_bytes() const {
        return input_.size() - read_ + arrived_.size();
    }

private:
    using database_set = std::bitset<redis_bounds::databases>;
    struct request {
        const redis_command* command; // null if it is not known
        std::span<const std::string_view> args;
    };
    using locked_work = std::function<void(const redis_databases&)>;

    [[nodiscard]] bool read_requests();
    [[nodiscard]] std::string refusal_of(const request& one) const;
    void run_next();
    void queue(const request& one);
    void run_together(std::size_t count);
    void perform(const request& one, const redis_databases& with, bool may_move_aside);
    // Runs `work` under the locks of these databases. Gives the change, if one was made.
    [[nodiscard]] result<std::optional<commit>> locked(database_set which, bool writes,
                                                       const locked_work& work);
    [[nodiscard]] database_set databases_of(const request& one, int selected) const;

    // session_waits.cpp
    void pause();
    void exec();
    void flush(const request& one);
    void wait_for_members(const request& one);
    void count_members(const std::vector<commit>& changes, std::uint32_t known);
    void read_aside(const request& one);
    // Holds back the `count` answers that begin at byte `from` of the output, until the change is as safe as
    // `ack_` demands.
    void acknowledge(const std::optional<commit>& change, std::size_t from, std::size_t count);
    // Begins a wait, and gives the function that ends it. Call that function from any thread. `then` runs in
    // the server's thread afterwards, unless the client is gone.
    template <class Outcome>
    [[nodiscard]] std::function<void(Outcome)> wait_then(std::function<void(Outcome)> then);

    redis_hub& hub_;
    ack_level ack_;
    redis_request_reader reader_;
    std::string input_;
    std::size_t read_ = 0; // of `input_`
    std::string arrived_;  // bytes that came while `requests_` point into `input_`
    std::vector<std::string_view> args_;
    std::vector<request> requests_;
    std::size_t next_ = 0;          // of `requests_`
    std::size_t unbatched_end_ = 0; // the requests before this index run one by one
    database_set written_;          // by this client
    bool waits_ = false;
    bool waits_for_others_ = false;
    bool has_ended_ = false;
};

} // namespace weft
