#pragma once
#include "server/editors/cursors.hpp"
#include "server/editors/stored_document.hpp"

#include <map>
#include <memory>
#include <set>

namespace weft {

class editor_hub;

// The first number of a message: docs/internals/protocol.md, "Editors".
enum class editor_message : std::uint8_t {
    sync,
    cursors,
    login,
    cursors_wanted,
    sync_reply,
    leave = 7,
    saved
};
// The second number of a `sync`.
enum class sync_step : std::uint8_t { question, answer, update };

// A client's place in one room. None of these calls makes it leave at once.
class editor_seat : public std::enable_shared_from_this<editor_seat> {
public:
    virtual ~editor_seat() = default;
    virtual void send(const shared_bytes& message) = 0;
    // Sends the question for what the document lacks, unless the answer is known to be refused.
    virtual void ask(const shared_bytes& question) = 0;
    // Its updates up to that number are on the disk.
    virtual void confirm(std::size_t number) = 0;
    // One of its updates is not stored.
    virtual void refuse(const error& why) = 0;
    // The document cannot be served.
    virtual void close(const error& why) = 0;
};

// An open document, and the clients that edit it. Their updates and cursors gather until the hub calls
// `flush`. An update reaches other clients only once the replica has it.
class editor_room : public std::enable_shared_from_this<editor_room> {
public:
    editor_room(editor_hub& hub, std::shared_ptr<replica> area, std::string key);
    // Reads the document, and follows it from now on.
    [[nodiscard]] result<void> open();

    void join(editor_seat& who);
    void leave(editor_seat& who);

    // Sends what the client lacks, and asks for what the document lacks.
    void answer(editor_seat& who, yjs::state_vector has);
    [[nodiscard]] const yjs::store& outline() const { return document_.outline(); }
    // The message that asks for what the document lacks.
    [[nodiscard]] shared_bytes question();
    // With a number, the update is confirmed.
    [[nodiscard]] result<void> take(editor_seat& from, yjs::store update,
                                    std::optional<std::size_t> number);
    // Writes the updates that have gathered. If that fails, all their authors are refused.
    void write();
    void take(editor_seat& from, const std::vector<editor_cursor>& some);
    void send_cursors(editor_seat& to) const;

    void flush();
    void tick(); // once a second

private:
    void send_answers();
    void send_update(const yjs::store& update, const editor_seat* but = nullptr) const;
    void follow();
    void send_to_all(const shared_bytes& message, const editor_seat* but = nullptr) const;
    void hear(const std::string& text);
    void publish(const std::vector<editor_cursor>& some);

    editor_hub& hub_;
    std::shared_ptr<replica> area_;
    std::string key_;
    std::string topic_; // of its cursors
    stored_document document_;
    cursor_table cursors_;
    std::set<editor_seat*> seats_;
    std::map<editor_seat*, yjs::state_vector> unanswered_;
    std::set<editor_seat*> authors_;                  // of what is unwritten
    std::map<editor_seat*, std::size_t> unconfirmed_; // the last number of each
    std::map<std::uint64_t, editor_cursor> unsent_cursors_;
    bool is_touched_ = false;
    int ticks_ = 0;
    std::vector<scoped_subscription> subscriptions_;
};

} // namespace weft
