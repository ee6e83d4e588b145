#pragma once
#include "base/result.hpp"

#include <boost/json.hpp>

#include <atomic>
#include <chrono>
#include <cstdint>
#include <functional>
#include <initializer_list>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <thread>
#include <utility>

namespace weft {

// "/v1/objects/a%2Fb?type=set": parts and parameters, percent-encoded; empty parameters are left out.
[[nodiscard]] std::string
target_of(std::initializer_list<std::string_view> path,
          std::initializer_list<std::pair<std::string_view, std::string_view>> query = {});

// The error that the body of a refusal names. `location` is that of a redirection.
[[nodiscard]] error error_in_answer(std::string_view body, unsigned status,
                                    std::string_view location);

// Talks to the node that runs in a directory, through its control socket; or to one on another machine, by
// the URL of its --http, with the token of the file that WEFT_TOKEN_FILE names. One thread.
//
//   errors  unreachable: no node runs there, or it went away in between. Else the node's own answer
class client {
public:
    // Waits for a node that has just been started, but no longer than `most`.
    [[nodiscard]] static result<client>
    connect(const std::string& directory_or_url,
            std::chrono::milliseconds most = std::chrono::seconds(30));
    // The same for requests about one area: see `use_area`.
    [[nodiscard]] static result<client> connect(const std::string& directory_or_url,
                                                std::string area);
    client(client&&) noexcept;
    client& operator=(client&&) noexcept;
    ~client();

    // All requests from here on get the parameter `area`; none does if the name is empty.
    void use_area(std::string name);

    [[nodiscard]] result<boost::json::value> ask(std::string_view method, std::string_view target,
                                                 const std::string& body = {});
    // Like `ask`, but gives the answer's text as the node wrote it.
    [[nodiscard]] result<std::string> ask_text(std::string_view method, std::string_view target,
                                               const std::string& body = {});
    // GET; gives each line to `take` as it comes, until the node ends the answer or `take` says false.
    [[nodiscard]] result<void> stream(std::string_view target,
                                      const std::function<bool(std::string_view line)>& take);
    // PUT with a body of any size. `read` fills the front of its argument, and gives how much; 0 at the end.
    // With `size`, the body is that many bytes.
    using body_source = std::function<result<std::size_t>(std::span<char>)>;
    [[nodiscard]] result<boost::json::value>
    upload(std::string_view target, std::optional<std::uint64_t> size, const body_source& read);
    // GET of a body of any size, from `offset` on; `take` gets it piece by piece. link_lost if it ends early.
    [[nodiscard]] result<void> download(std::string_view target, std::uint64_t offset,
                                        const std::function<result<void>(std::string_view)>& take);
    // Ends a call that waits for the node; from any thread.
    void interrupt();
    // The descriptor of the connection.
    [[nodiscard]] int socket() const;
    // Sets how long each later call may wait for its answer. By default a call that only reads has ten
    // minutes. Other calls, such as a backup, have no limit: they end only if the node hangs.
    void answers_within(std::chrono::milliseconds most);

private:
    struct state;
    explicit client(std::unique_ptr<state> owned);
    std::unique_ptr<state> state_;
};

// Ends a call that waits for a node that hangs. Such a node accepts connections and never answers.
class answer_deadline {
public:
    using milliseconds = std::chrono::milliseconds;
    // Calls `end` after `most` of silence. If `lives` is given, it is asked after each `pause` of silence,
    // and `end` is called as soon as it answers false.
    answer_deadline(std::function<void()> end, milliseconds most, milliseconds pause = {},
                    std::function<bool()> lives = {});
    // Interrupts the client's call after `most` of silence.
    answer_deadline(client& with, milliseconds most)
        : answer_deadline([&with] { with.interrupt(); }, most) {}
    // Restarts the wait. Call it whenever the node has sent something.
    void heard() { heard_at_ = std::chrono::steady_clock::now(); }
    // The error of a failed call. If the call was ended here, it says that the node does not answer.
    [[nodiscard]] error explain(error why) const;
    [[nodiscard]] bool is_over() const { return silent_s_ >= 0; }

private:
    void watch(const std::stop_token& done, milliseconds pause);

    std::function<void()> end_;
    std::function<bool()> lives_;
    milliseconds most_;
    // Seconds of silence after which `end` was called; -1 before that.
    std::atomic<std::int64_t> silent_s_ = -1;
    std::atomic<std::chrono::steady_clock::time_point> heard_at_ = std::chrono::steady_clock::now();
    std::jthread watch_;
};

} // namespace weft
