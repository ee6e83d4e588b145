#include "server/editors/session.hpp"

#include "base/limits.hpp"
#include "server/access_token_text.hpp"
#include "server/editors/limits.hpp"
#include "server/http/routes.hpp"

#include <utility>

namespace weft {
namespace {

// The second number of a `login`. y-websocket knows only the first, and takes it for a refusal.
enum class login_step : std::uint8_t { token, refused, admitted };

shared_bytes login_message(login_step step, std::string_view text) {
    byte_writer out;
    out.u8(static_cast<std::uint8_t>(editor_message::login));
    out.u8(static_cast<std::uint8_t>(step));
    out.text(text);
    return shared_bytes(out.take());
}

shared_bytes saved_message(bool is_saved) {
    return shared_bytes(
        bytes{static_cast<std::byte>(editor_message::saved), static_cast<std::byte>(is_saved)});
}

shared_bytes head_of(std::string_view name) {
    byte_writer out;
    out.text(name);
    return shared_bytes(out.take());
}

} // namespace

struct editor_session::seat final : editor_seat {
    explicit seat(editor_session& of) : session(of) {}
    void send(const shared_bytes& message) override {
        if (!session.is_closed_) session.to_.send(head, message);
    }
    void confirm(std::size_t updates) override {
        for (const shared_bytes saved = saved_message(true); updates > 0; --updates) send(saved);
    }
    void close(const error& why) override { session.close(why); }

    editor_session& session;
    std::shared_ptr<editor_room> room;
    shared_bytes head; // of each message
    std::string token_hash;
    bool may_write = false;
    // Hocuspocus counts the answer as unsaved that follows its own question, and no other.
    bool counts_answer = false;
};

editor_session::editor_session(editor_hub& hub, editor_request asked, output to)
    : hub_(hub), asked_(std::move(asked)), to_(std::move(to)) {
    if (!asked_.key) return;
    auto made = admit(*asked_.key, asked_.token);
    if (made) {
        (*made)->room->join(**made);
        seats_[""] = std::move(*made);
    } else {
        close(made.error());
    }
}

editor_session::~editor_session() {
    is_closed_ = true;
    for (const auto& [name, one] : seats_) one->room->leave(*one);
}

void editor_session::close(const error& why) {
    if (!std::exchange(is_closed_, true)) to_.close(why);
}

result<std::shared_ptr<editor_session::seat>> editor_session::admit(const std::string& key,
                                                                    std::string_view token) {
    if (token.empty() && !asked_.needs_token.empty())
        return fail(errc::unauthenticated, asked_.needs_token);
    auto made = std::make_shared<seat>(*this);
    if (!token.empty()) made->token_hash = hash_of_access_token(token);
    auto by = token.empty() ? grant() : hub_.grant_of(made->token_hash);
    if (!by) return fail(by.error());
    if (key.empty() || key.size() > limits::key_bytes_max || !is_utf8(key))
        return fail(errc::invalid_argument, "the name of a document must be 1 to " +
                                                std::to_string(limits::key_bytes_max) +
                                                " bytes of UTF-8");
    if (auto may = permit_write(*by, key); !may) return fail(may.error());
    auto room = hub_.room(asked_.area, key);
    if (!room) return fail(room.error());
    made->room = std::move(*room);
    made->may_write = by->role >= access_role::write && !hub_.node.read_only();
    was_admitted_ = true;
    return made;
}

void editor_session::check_access_tokens() {
    for (const auto& [name, one] : seats_) {
        if (one->token_hash.empty()) continue;
        if (auto by = hub_.grant_of(one->token_hash); !by) return close(by.error());
    }
}

// Version 4 of Hocuspocus may append a zero byte and a session to the name.
void editor_session::log_in(const std::string& name, byte_reader& in) {
    if (in.varint() != static_cast<std::uint64_t>(login_step::token)) return;
    std::string_view token = yjs::read_text(in);
    if (!in.good()) return close({errc::invalid_argument, "invalid login: " + in.problem()});
    if (auto before = seats_.extract(name)) before.mapped()->room->leave(*before.mapped());
    auto made = seats_.size() < limits::editor_documents_max
                    ? admit(name.substr(0, name.find('\0')), token.empty() ? asked_.token : token)
                    : fail(errc::over_limit, "one connection can have " +
                                                 std::to_string(limits::editor_documents_max) +
                                                 " documents");
    // Hocuspocus soon connects again after a close, but not after a refused login.
    if (!made && (made.error().code == errc::not_here_yet || made.error().code == errc::not_held))
        return close(made.error());
    if (!made) {
        to_.report(made.error());
        return to_.send(head_of(name), login_message(login_step::refused, made.error().detail));
    }
    seat& fresh = *(seats_[name] = std::move(*made));
    fresh.head = head_of(name);
    fresh.send(login_message(login_step::admitted, fresh.may_write ? "read-write" : "readonly"));
    fresh.room->join(fresh);
}

// Hocuspocus may send updates before its login. The answer that follows the login has them again. Its ping is
// a single byte.
void editor_session::take(byte_view message) {
    if (is_closed_ || (!asked_.key && message.size() == 1)) return;
    byte_reader in(message);
    const std::string name(asked_.key ? "" : in.text(2 * limits::key_bytes_max));
    const auto kind = editor_message{in.u8()};
    if (!in.good())
        return close({errc::invalid_argument,
                      "invalid message; y-websocket connects to /yjs, Hocuspocus to /hocuspocus"});
    if (!asked_.key && kind == editor_message::login) return log_in(name, in);
    auto at = seats_.find(name);
    if (at == seats_.end()) return;
    if (!asked_.key && kind == editor_message::leave) {
        at->second->room->leave(*at->second);
        seats_.erase(at);
    } else if (auto taken = take(*at->second, kind, in); !taken) {
        close(taken.error());
    }
}

// Messages of other kinds are those of applications that have a server of their own.
result<void> editor_session::take(seat& at, editor_message kind, byte_reader& in) {
    if (kind == editor_message::cursors_wanted) at.room->send_cursors(at);
    const bool is_sync =
        kind == editor_message::sync || (!asked_.key && kind == editor_message::sync_reply);
    if (!is_sync && kind != editor_message::cursors) return {};
    const auto step = is_sync ? sync_step{in.u8()} : sync_step{};
    const byte_view payload = in.raw(in.varint());
    if (step > sync_step::update) in.reject("an unknown step");
    if (!in.good()) return fail(errc::invalid_argument, "invalid message: " + in.problem());
    if (is_sync) return take_sync(at, step, payload);
    auto cursors = decode_cursors(payload);
    if (!cursors) return fail(cursors.error());
    at.room->take(at, *cursors);
    return {};
}

result<void> editor_session::take_sync(seat& at, sync_step step, byte_view payload) {
    if (step == sync_step::question) {
        auto has = yjs::parse_vector(payload);
        if (!has) return fail(has.error());
        at.counts_answer = true;
        at.room->answer(at, std::move(*has));
        return {};
    }
    auto update = yjs::store::parse(payload);
    if (!update) return fail(update.error());
    const bool is_counted =
        !asked_.key && (step == sync_step::update || std::exchange(at.counts_answer, false));
    if (at.may_write) return at.room->take(at, *update, is_counted);
    // The answer of a client that never edits may have deletions: Yjs deletes replaced map entries.
    const yjs::store news = at.room->outline().news_in(*update);
    const bool is_refused = step == sync_step::update ? !news.empty() : news.has_items();
    const error why{errc::forbidden, hub_.node.read_only()
                                         ? "an edit is not stored: this node only reads"
                                         : "an edit is not stored: its access token only reads"};
    if (is_refused) to_.report(why);
    if (is_refused && asked_.key) at.send(login_message(login_step::token, why.detail));
    if (is_counted) at.send(saved_message(!is_refused));
    return {};
}

} // namespace weft
