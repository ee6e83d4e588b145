#include "server/editors/session.hpp"

#include "base/limits.hpp"
#include "server/access_token_text.hpp"
#include "server/editors/limits.hpp"
#include "server/http/routes.hpp"

#include <utility>

namespace weft {
namespace {

// Version 4 of Hocuspocus may append a zero byte and a session to the name.
std::string key_in(const std::string& name) { return name.substr(0, name.find('\0')); }

} // namespace

editor_session::editor_session(editor_hub& hub, editor_request asked, editor_output to)
    : hub_(hub), asked_(std::move(asked)), to_(std::move(to)) {
    to_.close_if_alone = [this](const error& why) { return close_if_alone(why); };
    if (!asked_.key) return;
    if (auto given = admit(*asked_.key, asked_.token)) {
        (seats_[""] = std::make_shared<client_seat>(to_, std::nullopt))->admit(std::move(*given));
    } else {
        to_.close(given.error());
    }
}

editor_session::~editor_session() {
    for (const auto& [name, one] : seats_) one->leave();
}

result<editor_admission> editor_session::admit(const std::string& key, std::string_view token) {
    if (token.empty() && !asked_.needs_token.empty())
        return fail(errc::unauthenticated, asked_.needs_token);
    editor_admission out;
    if (!token.empty()) out.token_hash = hash_of_access_token(token);
    auto by = token.empty() ? grant() : hub_.grant_of(out.token_hash);
    if (!by) return fail(by.error());
    if (key.empty() || key.size() > limits::key_bytes_max || !is_utf8(key))
        return fail(errc::invalid_argument, "the name of a document must be 1 to " +
                                                std::to_string(limits::key_bytes_max) +
                                                " bytes of UTF-8");
    if (auto may = permit_write(*by, key); !may) return fail(may.error());
    auto room = hub_.room(asked_.area, key);
    if (!room) return fail(room.error());
    out.room = std::move(*room);
    if (by->role < access_role::write) out.why_read_only = "its access token only reads";
    if (hub_.node.read_only()) out.why_read_only = "this node only reads";
    was_admitted_ = true;
    return out;
}

void editor_session::tick() {
    check_access_tokens();
    for (const auto& [name, one] : seats_) one->tick();
}

// If no document is left, the connection is closed: a provider asks its application for a token again then.
void editor_session::check_access_tokens() {
    std::vector<std::pair<client_seat*, error>> revoked;
    bool has_others = false;
    for (const auto& [name, one] : seats_) {
        const editor_admission& given = one->admission();
        auto by = given.token_hash.empty() ? grant() : hub_.grant_of(given.token_hash);
        if (!by) revoked.emplace_back(one.get(), by.error());
        has_others = has_others || (by && given.room);
    }
    for (const auto& [seat, why] : revoked) has_others ? seat->lock_out(why) : to_.close(why);
}

bool editor_session::close_if_alone(const error& why) {
    if (seats_.size() != 1) return false;
    hub_.note_close(asked_.area, key_in(seats_.begin()->first));
    to_.close(why);
    return true;
}

// A refused document keeps its seat, so that a later login can go on with it.
void editor_session::log_in(const std::string& name, std::string_view token, hocuspocus_age age) {
    constexpr std::size_t seats_of_stranger_max = 16;
    const auto known = seats_.find(name);
    const bool is_new = known == seats_.end();
    const hocuspocus_client client{age, hub_.was_closed_lately(asked_.area, key_in(name))};
    const auto seat = is_new ? std::make_shared<client_seat>(to_, name, client) : known->second;
    if (is_new && seats_.size() >= limits::editor_documents_max)
        return seat->lock_out({errc::over_limit, "one connection can have " +
                                                     std::to_string(limits::editor_documents_max) +
                                                     " documents"});
    auto given = admit(key_in(name), token.empty() ? asked_.token : token);
    // Hocuspocus soon connects again after a close, but not after a refused login.
    if (!given && (given.error().code == errc::not_here_yet ||
                   given.error().code == errc::not_held || given.error().code == errc::over_budget))
        return to_.close(given.error());
    if (!is_stranger() || seats_.size() < seats_of_stranger_max) seats_[name] = seat;
    given ? seat->admit(std::move(*given)) : seat->lock_out(given.error());
}

// Hocuspocus may send updates before its login. The answer that follows the login has them again. Its ping is
// a single byte.
void editor_session::take(byte_view message, const std::optional<error>& oversized) {
    if (oversized && is_stranger()) return to_.close(*oversized);
    if (!asked_.key && message.size() == 1) return;
    byte_reader in(message);
    const std::string name(asked_.key ? "" : yjs::read_text(in));
    const auto kind = editor_message{in.u8()};
    if (!in.good() || name.size() > 2 * limits::key_bytes_max)
        return to_.close(
            {errc::invalid_argument,
             "invalid message; y-websocket connects to /yjs, Hocuspocus to /hocuspocus"});
    if (!asked_.key && kind == editor_message::login) {
        if (in.varint() != static_cast<std::uint64_t>(login_step::token)) return;
        std::string_view token = yjs::read_text(in);
        if (!in.good())
            return to_.close({errc::invalid_argument, "invalid login: " + in.problem()});
        return log_in(name, token,
                      in.left() > 0 ? hocuspocus_age::current : hocuspocus_age::unknown);
    }
    // Without a token, version 2 of Hocuspocus sends no login. Where one is needed, it may yet follow.
    if (!asked_.key && kind == editor_message::sync &&
        sync_step{byte_reader(in).u8()} == sync_step::question && !seats_.contains(name)) {
        if (!asked_.needs_token.empty() && asked_.token.empty())
            return to_.report(
                {errc::unauthenticated, "a client has not logged in: " + asked_.needs_token});
        log_in(name, "", hocuspocus_age::version_2);
    }
    auto at = seats_.find(name);
    if (at == seats_.end()) return;
    if (asked_.key || kind != editor_message::leave) return at->second->take(kind, in, oversized);
    at->second->leave();
    seats_.erase(at);
}

} // namespace weft
