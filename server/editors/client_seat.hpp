#pragma once
#include "server/editors/room.hpp"

#include <functional>
#include <memory>
#include <optional>
#include <string>

namespace weft {

// The second number of a `login`. y-websocket knows only the first, and takes it for a refusal.
enum class login_step : std::uint8_t { token, refused, admitted };

// Hocuspocus 2 lacks the message `leave`, and throws if it gets one. Version 4 names itself in its login, and
// only version 2 sends none. Others are told apart by a request for their token, which 3.4 answers.
enum class hocuspocus_age : std::uint8_t { unknown, version_2, before_3_4, current };

struct hocuspocus_client {
    hocuspocus_age age = hocuspocus_age::unknown;
    bool has_reconnected = false; // after a refusal has closed its socket
};

// A connection. None of these destroys its seats at once.
struct editor_output {
    // One message, in two parts.
    std::function<void(const shared_bytes& head, const shared_bytes& rest)> send;
    std::function<void(const error& why)> close;
    std::function<void(const error& why)> report; // a refusal that leaves the connection open
    // Closes the connection if it has only one document, and says whether it did.
    std::function<bool(const error& why)> close_if_alone = {};
};

// What a login gives.
struct editor_admission {
    std::shared_ptr<editor_room> room;
    std::string token_hash = {};
    std::string why_read_only = {}; // empty if the client may write
};

// The code with which a WebSocket is closed if a new connection would be refused again; else nothing.
[[nodiscard]] std::optional<std::uint16_t> lasting_close_code(errc why);

// One document of one connection.
//
// Hocuspocus has several documents on a socket, and connects again after any close. So a refusal leaves its
// socket open, and *stalls* the seat: later updates build on the refused one, and are dropped. When the cause
// may be gone, the seat asks for all that the document lacks. An answer that is stored ends the stall.
// Only a close has a code. So a socket with one document is closed once, and the next socket stalls.
class client_seat final : public editor_seat {
public:
    // `name` begins each message of Hocuspocus; y-websocket has none. `to` outlives this.
    client_seat(const editor_output& to, std::optional<std::string_view> name,
                hocuspocus_client client = {});

    // Also for a renewed login.
    void admit(editor_admission given);
    void lock_out(const error& why);
    void leave(); // before it is destroyed
    [[nodiscard]] const editor_admission& admission() const { return admission_; }

    // `in` stands behind the message's kind. An oversized message has only its beginning.
    void take(editor_message kind, byte_reader& in, const std::optional<error>& oversized);
    void tick(); // once a second

    void send(const shared_bytes& message) override { to_.send(head_, message); }
    void ask(const shared_bytes& question) override;
    void confirm(std::size_t number) override;
    void refuse(const error& why) override;
    void close(const error& why) override;

private:
    [[nodiscard]] bool is_hocuspocus() const { return !head_.view.empty(); }
    void send_scope();
    bool close_once(const error& why);
    void tell(const error& why);
    void take_cursors(const result<byte_view>& payload);
    [[nodiscard]] result<void> take_question(byte_view payload);
    [[nodiscard]] result<void> take_update(sync_step step, byte_view payload, bool is_counted);
    void uncount_if_queued(const yjs::store& update);
    void take_from_reader(sync_step step, yjs::store update, bool is_counted);

    const editor_output& to_;
    shared_bytes head_;
    hocuspocus_age age_;
    bool may_repeat_refusal_;     // for which its last socket was closed; until an answer is stored
    std::optional<error> untold_; // a refusal, while the provider is asked for its token
    std::int64_t token_wait_s_ = 0;
    editor_admission admission_; // without a room while it is locked out
    // Hocuspocus counts each update as unsaved, and the answer that follows its own question.
    std::size_t counted_ = 0;
    std::size_t confirmed_ = 0;
    bool counts_answer_ = false;
    yjs::state_vector had_; // at its question, until that answer comes
    std::optional<std::size_t> counted_before_queue_;
    std::size_t largest_bytes_ = 0; // of its updates since the last confirmation
    bool is_stalled_ = false;
    bool wants_retry_ = false;
    std::int64_t retry_in_s_ = 0;
    std::int64_t pause_s_ = 1; // doubles, because each retry may upload a large edit in vain
};

} // namespace weft
