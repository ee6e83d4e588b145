#pragma once
#include "find/sql.hpp"
#include "health/health.hpp"
#include "recovery/working_memory.hpp"
#include "replica/api/replica.hpp"
#include "replica/runtime/call_gate.hpp"
#include "server/http/change_feed.hpp"
#include "server/http/presence_expiries.hpp"
#include "server/http/query_memory.hpp"
#include "server/http/request.hpp"
#include "server/http/write_history.hpp"
#include "server/runbooks/runbook.hpp"
#include "server/serve_options.hpp"

#include <boost/json.hpp>

#include <atomic>
#include <charconv>
#include <functional>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace weft {

struct http_response {
    unsigned status = 200;
    std::string body; // JSON, one line
    std::string type = "application/json";
    std::string location = {}; // of a redirection
    std::vector<std::pair<std::string, std::string>> headers = {};
    // If set, `body` is only the first piece of `length` bytes. Each call answers with the next piece as a
    // body, or with a refusal. Without a length the answer is chunked, and an empty piece ends it.
    std::function<void(std::function<void(http_response)>)> more = {};
    std::optional<std::uint64_t> length = {};
    // With status 100, the route wants the request's body, which it gets piece by piece; an empty piece is
    // its end. Each call answers with status 100 to be called again, or with the response.
    std::function<void(std::string piece, std::function<void(http_response)>)> take = {};
};

[[nodiscard]] http_response ok(const boost::json::value& content);
[[nodiscard]] http_response refusal(const error& why);
[[nodiscard]] http_response refusal(unsigned status, const error& why);

// A parameter that is a whole number of 0 or more, or `absent` if it is not there.
template <class Number>
[[nodiscard]] result<Number> number(const http_request& request, std::string_view name,
                                    Number absent) {
    auto text = request.find_parameter(name);
    if (!text) return absent;
    Number out{};
    auto read = std::from_chars(text->data(), text->data() + text->size(), out);
    if (read.ec == std::errc() && read.ptr == text->data() + text->size() && out >= 0) return out;
    return fail(errc::invalid_argument,
                std::string(name) + " must be a whole number, not '" + std::string(*text) + "'");
}

// The parameter `limit`, brought into the range from 1 to `most`; `most` if it is not there.
[[nodiscard]] result<std::size_t> page_limit(const http_request& request, std::size_t most);

// A parameter that says how many milliseconds to wait, cut to what the clocks can count.
[[nodiscard]] result<std::int64_t> wait_parameter(const http_request& request,
                                                  std::string_view name, std::int64_t absent_ms);

// A parameter that says yes or no: false if it is not there, true if it has no value.
[[nodiscard]] result<bool> flag(const http_request& request, std::string_view name);

// "memory", "disk", "replicated=3", "majority".
[[nodiscard]] std::optional<ack_level> parse_ack(std::string_view text);

// Serves the routes of docs/http.md on one replica. Use it from one thread at a time.
class api {
public:
    using reply_function = std::function<void(http_response)>;

    explicit api(replica& node) : node_(node) {}
    api(const api&) = delete;
    api& operator=(const api&) = delete;
    ~api() {
        alive_->end();
        alive_->wait();
    }
    // Sets the health that probes are answered from. It must outlive this object.
    void set_health(health& how) { health_ = &how; }
    // Sets what the section [dr] of the configuration says.
    void expects(dr_settings what) { dr_ = std::move(what); }
    // Takes a connection of `weft stdio` over from the control socket.
    std::function<void(int socket)> on_link;
    // Called by POST /v1/stop.
    std::function<void(const stop_request&)> on_stop;
    // Called by POST /v1/reload.
    std::function<http_response()> on_reload;
    // Whether this member can work through that runbook. Without it, none is taken.
    std::function<result<void>(const runbook&)> check_runbook;
    // Gives the fingerprint of the cluster's key (transport/tls_keys.hpp), which new access tokens carry so
    // that clients know that key.
    std::function<std::string()> key_pin;
    // Gives the pin of the key that this node shows to clients of HTTPS, for curl.
    std::function<std::string()> curl_pin;

    // What a request with this `Authorization` header may do. unauthenticated: the header names no known
    // access token.
    [[nodiscard]] result<grant> admit(std::string_view authorization) const;
    // Why a watch with that header, which may be empty, cannot go on.
    [[nodiscard]] result<void> check_watch(std::string_view authorization) const;

    // Whether the path only reports the node's condition: /livez, /readyz, /health, /metrics, /primary,
    // /replica and /read-write. Answered at once, whatever the replica does.
    [[nodiscard]] static bool is_probe(const http_request& request);
    [[nodiscard]] http_response probe(const http_request& request) const;
    // Whether the request counts keys, asks in SQL, reads a Yjs document or a tree, collects, moves keys,
    // previews rules or removes an area.
    // That may take seconds, so `answer` may be called from another thread.
    [[nodiscard]] static bool reads_long(const http_request& request);
    // Whether the answer may wait for relayed members. It must not wait behind slow queries, too.
    [[nodiscard]] static bool asks_members(const http_request& request);
    // Whether the request imports, purges, applies a bundle, or has a large body. That may take seconds.
    [[nodiscard]] static bool writes_long(const http_request& request);
    // Whether the request comes from 'weft primary run'. Its connection stays open while the node runs.
    [[nodiscard]] static bool is_supervisor(const http_request& request);

    // Ends the queries that run, and all later ones. From any thread.
    void stop_queries() { queries_.request_stop(); }

    // Calls `reply` once, perhaps before it returns, perhaps later and from another thread.
    void answer(const http_request& request, const reply_function& reply);

    // `watch` serves GET /v1/watch, /v1/messages and /v1/primary/jobs, whose answers have no end. Changes
    // come through `on_change`, on the replica's loop, and `feed` makes lines of them. Everything else
    // (conflicts, jobs) comes as lines through `on_line`, and `feed` is null. The client wants a line at
    // least every `alive_s` seconds, unless that is 0. `on_end` is called, on the loop, when the watched area
    // was released or stopped.
    struct watching {
        std::function<void()> end;
        std::shared_ptr<change_feed> feed;
        std::uint32_t alive_s = 0;
        // Set for a tree, whose lines are made as the client reads them. It gives some lines, if there are
        // any now. `on_line` then gets only empty texts, which say that there may be more.
        std::function<result<std::string>()> more_lines = {};
    };
    [[nodiscard]] static bool is_watch(const http_request& request);
    [[nodiscard]] result<watching> watch(const http_request& request, change_callback on_change,
                                         std::function<void(std::string line)> on_line,
                                         const std::function<void(error why)>& on_end);

    // The memory of bodies that are being read, of answers, and of what watchers have not taken. The server
    // keeps this count.
    std::shared_ptr<std::atomic<std::size_t>> buffered_bytes =
        std::make_shared<std::atomic<std::size_t>>(0);
    // Calls `on_end` when that named area is released, or has stopped.
    [[nodiscard]] result<subscription_id> on_end_of(std::string area,
                                                    std::function<void(error why)> on_end);

private:
    struct awaited { // the acknowledgement that a write waits for
        ack_level level;
        std::int64_t timeout_ms = 30'000;
    };

    // The area that a request is about.
    [[nodiscard]] replica& area_of(const http_request& request) const {
        return request.area ? *request.area : node_;
    }
    // Opens the area that the request names. With `whole` its state has to be here.
    [[nodiscard]] result<void> enter_area(http_request& request, bool whole) const;
    [[nodiscard]] result<watching> watch_area(const http_request& request,
                                              change_callback on_change,
                                              std::function<void(std::string line)> on_line,
                                              const std::function<void(error why)>& on_end);
    void dispatch(const http_request& request, const reply_function& reply);

    [[nodiscard]] http_response areas(const http_request& request) const;
    void area_at(const http_request& request, const reply_function& reply) const;
    void hold(const http_request& request, const reply_function& reply);
    void release(const http_request& request, const reply_function& reply);
    void remove_area(const http_request& request, const reply_function& reply);
    void move(const http_request& request, const reply_function& reply);
    [[nodiscard]] http_response status(const http_request& request) const;
    [[nodiscard]] http_response keys(const http_request& request) const;
    [[nodiscard]] static result<std::uint64_t>
    count_keys(const replica& area, std::string_view prefix, std::string_view after);
    void answer_rules(const http_request& request, const reply_function& reply);
    void indexes(const http_request& request, const reply_function& reply);
    void objects(const http_request& request, const reply_function& reply) const;
    [[nodiscard]] http_response object_at(const http_request& request) const;
    [[nodiscard]] http_response link(const http_request& request);
    [[nodiscard]] http_response conflicts(const http_request& request) const;
    [[nodiscard]] http_response conflicts_at(const http_request& request) const;
    [[nodiscard]] http_response
    page_of_conflicts(const http_request& request, const conflict_index::place& first,
                      const std::function<bool(const conflict_index::place&)>& within) const;
    void resolve(const http_request& request, const reply_function& reply);
    void audit(const http_request& request, const reply_function& reply);
    void snapshot(const http_request& request, const reply_function& reply);
    void compact(const http_request& request, const reply_function& reply);
    void backup(const http_request& request, const reply_function& reply);
    void revert(const http_request& request, const reply_function& reply);
    void verify(const http_request& request, const reply_function& reply);
    void claim(const http_request& request, const reply_function& reply);
    [[nodiscard]] http_response members() const;
    void list_members(const reply_function& reply) const;
    [[nodiscard]] http_response primary() const;
    [[nodiscard]] result<http_request> at_primary(const http_request& asked) const;
    [[nodiscard]] http_response redirect_to_primary(const http_request& asked,
                                                    const error& why) const;
    [[nodiscard]] http_response health_now() const;
    void bundle(const http_request& request, const reply_function& reply);
    void apply_bundle(const http_request& request, const reply_function& reply);
    void stop(const http_request& request, const reply_function& reply);
    void devices(const http_request& request, const reply_function& reply);
    void attachments(const http_request& request, const reply_function& reply);
    [[nodiscard]] http_response begin_upload(const http_request& request);
    void tokens(const http_request& request, const reply_function& reply);
    [[nodiscard]] http_response disaster_report(const grant& by) const;
    void run_runbook(const http_request& request, const reply_function& reply);
    void fail_over(const http_request& request, const reply_function& reply);
    void change_primary(const http_request& request, const reply_function& reply);
    [[nodiscard]] std::function<void()>
    run_on_primary(const http_request& request,
                   const std::function<void(std::string line)>& on_line);
    void run_named_job(const http_request& request, const reply_function& reply);
    void answer_with_members(const result<commit>& done, const reply_function& reply);
    void change_member(const http_request& request, const reply_function& reply);
    void set_topology(const http_request& request, const reply_function& reply);
    void purge(const http_request& request, const reply_function& reply);
    void delete_page(const http_request& request, const reply_function& reply);
    void write(const http_request& request, std::string_view operations,
               const reply_function& reply);
    void import_records(const http_request& request, const reply_function& reply);
    // Answers once `last_` is safe.
    void acknowledge(awaited wanted, http_response then, const reply_function& reply);
    // Answers once all that was written in the area of the request is safe. `made` is the request's change.
    void acknowledge(const http_request& request, const std::optional<commit>& made, awaited wanted,
                     http_response then, const reply_function& reply);
    void answer_when_safe(const commit& change, awaited wanted, http_response then,
                          const reply_function& reply);
    [[nodiscard]] result<awaited> awaited_by(const http_request& request) const;

    replica& node_;
    // For callbacks that use this object: the replica may outlive it.
    std::shared_ptr<call_gate> alive_ = std::make_shared<call_gate>();
    health* health_ = nullptr;
    dr_settings dr_;
    std::stop_source queries_;
    presence_expiries presence_expiries_;
    std::shared_ptr<sql_limiter> sql_turns_ = std::make_shared<sql_limiter>(
        limits::http_readers, addresses_for_requests().value_or(SIZE_MAX), memory_for_queries);
    // Each SQL watch holds a copy, so the use count gives their number.
    std::shared_ptr<void> sql_watches_ = std::make_shared<bool>();
    std::shared_ptr<write_history> history_ = std::make_shared<write_history>(node_);
    // The newest change made here in the common area. Once it is safe, all earlier ones are. Changes of other
    // areas are not kept, because they would keep their areas in memory.
    std::optional<commit> last_;
    bool wrote_jointly_ = false; // a change in several areas may be newer than `last_`
};

} // namespace weft
