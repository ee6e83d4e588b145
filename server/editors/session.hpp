#pragma once
#include "server/editors/client_seat.hpp"
#include "server/editors/hub.hpp"
#include "server/editors/request.hpp"

#include <map>
#include <memory>
#include <optional>
#include <string>

namespace weft {

// The protocol of one connection, y-websocket or Hocuspocus. It knows no sockets.
class editor_session {
public:
    editor_session(editor_hub& hub, editor_request asked, editor_output to);
    ~editor_session();
    editor_session(const editor_session&) = delete;
    editor_session& operator=(const editor_session&) = delete;

    // Of an oversized message, the beginning is enough.
    void take(byte_view message, const std::optional<error>& oversized);
    // Whether it needs an access token, and has not shown one.
    [[nodiscard]] bool is_stranger() const { return !asked_.needs_token.empty() && !was_admitted_; }
    void tick(); // once a second

private:
    [[nodiscard]] result<editor_admission> admit(const std::string& key, std::string_view token);
    void log_in(const std::string& name, std::string_view token, hocuspocus_age age);
    [[nodiscard]] bool close_if_alone(const error& why);
    void check_access_tokens();

    editor_hub& hub_;
    editor_request asked_;
    editor_output to_;
    std::map<std::string, std::shared_ptr<client_seat>, std::less<>>
        seats_; // by the name in Hocuspocus' messages
    bool was_admitted_ = false;
};

} // namespace weft
