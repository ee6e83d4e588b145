#pragma once
#include "server/editors/hub.hpp"

#include <map>
#include <memory>
#include <optional>
#include <string>

namespace weft {

// What a client's request for a WebSocket says.
struct editor_request {
    std::optional<std::string> key; // for y-websocket. Hocuspocus names a document in each message
    std::string area = {};
    std::string token = {};
    std::string needs_token = {}; // why; empty if it needs none
};

// The protocol of one connection, y-websocket or Hocuspocus. It knows no sockets.
class editor_session {
public:
    // None of these destroys the session at once.
    struct output {
        // One message, in two parts.
        std::function<void(const shared_bytes& head, const shared_bytes& rest)> send;
        std::function<void(const error& why)> close;
        std::function<void(const error& why)> report; // a refusal that leaves the connection open
    };
    editor_session(editor_hub& hub, editor_request asked, output to);
    ~editor_session();
    editor_session(const editor_session&) = delete;
    editor_session& operator=(const editor_session&) = delete;

    void take(byte_view message);
    // Whether it needs an access token, and has not shown one.
    [[nodiscard]] bool is_stranger() const { return !asked_.needs_token.empty() && !was_admitted_; }
    // Closes the connection if one of its access tokens was revoked.
    void check_access_tokens();

private:
    struct seat;
    [[nodiscard]] result<std::shared_ptr<seat>> admit(const std::string& key,
                                                      std::string_view token);
    void log_in(const std::string& name, byte_reader& in);
    [[nodiscard]] result<void> take(seat& at, editor_message kind, byte_reader& in);
    [[nodiscard]] result<void> take_sync(seat& at, sync_step step, byte_view payload);
    void close(const error& why);

    editor_hub& hub_;
    editor_request asked_;
    output to_;
    std::map<std::string, std::shared_ptr<seat>, std::less<>>
        seats_; // by the name in Hocuspocus' messages
    bool was_admitted_ = false;
    bool is_closed_ = false;
};

} // namespace weft
