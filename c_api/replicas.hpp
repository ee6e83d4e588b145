#pragma once
#include "c_api/handles.hpp"
#include "include/weft/weft.h"
#include "server/http/api.hpp"
#include "server/serve.hpp"

#include <condition_variable>
#include <map>
#include <mutex>
#include <optional>
#include <vector>

namespace weft::c {

// The streams that weft_link has given to peers "own:NAME", until they are dialed.
struct offered_streams {
    std::mutex mutex;
    std::map<std::string, std::optional<own_stream>> by_name;
};

class event_queue;

// Ends the queues of a replica that has failed. From any thread.
class failure_notice {
public:
    void add(const std::shared_ptr<event_queue>& queue);
    void announce(const error& cause);

private:
    std::mutex mutex_;
    std::optional<error> cause_;
    std::vector<std::weak_ptr<event_queue>> queues_;
};

// An open replica, with all that borrows it.
struct running {
    running(durable_replica of, std::shared_ptr<offered_streams> own,
            std::shared_ptr<failure_notice> notice)
        : opened(std::move(of)), streams(std::move(own)), failure(std::move(notice)) {
        routes.set_health(checks);
    }

    durable_replica opened;
    std::shared_ptr<offered_streams> streams;
    std::shared_ptr<failure_notice> failure;
    health checks{*opened};
    std::stop_source queries;
    std::mutex mutex; // for the rest
    api routes{*opened};
    std::optional<servers> served;
    std::map<const void*, std::function<void()>> watches; // what ends each queue and undo stack
};

// What the handles of a replica and of its areas share. Its end closes the replica.
class member {
public:
    explicit member(std::unique_ptr<running> opened) : running_(std::move(opened)) {}
    ~member() { (void)close(); }
    // Ends the calls in progress, waits for them, and frees the directory.
    result<void> close();

    // One call. Throws `closed`.
    class use {
    public:
        explicit use(std::shared_ptr<member> of);
        ~use();
        use(const use&) = delete;
        use& operator=(const use&) = delete;
        running* operator->() const { return of_->running_.get(); }

    private:
        std::shared_ptr<member> of_;
    };

private:
    std::mutex mutex_;
    std::condition_variable changed_;
    std::size_t calls_ = 0;
    bool is_closing_ = false;
    std::unique_ptr<running> running_;
};

struct replica_handle final : owned {
    static constexpr const char* noun = "replica";
    std::shared_ptr<member> of;
    std::string area_name;
};

// One call on a handle of a replica or area, outside of a transaction.
struct replica_call {
    explicit replica_call(weft_replica* which);
    [[nodiscard]] replica& area();
    // A request of the HTTP API, about this area.
    [[nodiscard]] http_request request(std::string method, std::vector<std::string> path,
                                       weft_names parameters) const;

    std::shared_ptr<replica_handle> handle;
    member::use open;

private:
    std::shared_ptr<replica> area_;
};

} // namespace weft::c
