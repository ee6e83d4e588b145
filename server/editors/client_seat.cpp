#include "server/editors/client_seat.hpp"

#include "base/check.hpp"
#include "server/editors/limits.hpp"

#include <algorithm>
#include <utility>

namespace weft {
namespace {

shared_bytes login_message(login_step step, std::string_view text) {
    byte_writer out;
    out.u8(static_cast<std::uint8_t>(editor_message::login));
    out.u8(static_cast<std::uint8_t>(step));
    out.text(text);
    return shared_bytes(out.take());
}

shared_bytes token_request() {
    return shared_bytes(bytes{static_cast<std::byte>(editor_message::login),
                              static_cast<std::byte>(login_step::token)});
}

bool may_pass(const error& why) {
    return why.code == errc::over_budget || why.code == errc::disk_full;
}

shared_bytes leave_message(std::string_view reason) {
    byte_writer out;
    out.u8(static_cast<std::uint8_t>(editor_message::leave));
    out.text(reason);
    return shared_bytes(out.take());
}

shared_bytes saved_message(bool is_saved) {
    return shared_bytes(
        bytes{static_cast<std::byte>(editor_message::saved), static_cast<std::byte>(is_saved)});
}

} // namespace

// y-websocket does not connect again after a code from 4400 to 4499.
std::optional<std::uint16_t> lasting_close_code(errc why) {
    switch (why) {
        case errc::invalid_argument:
        case errc::wrong_type: return 4400;
        case errc::unauthenticated: return 4401;
        case errc::forbidden: return 4403;
        case errc::over_limit: return 4413;
        default: return std::nullopt;
    }
}

client_seat::client_seat(const editor_output& to, std::optional<std::string_view> name,
                         hocuspocus_client client)
    : to_(to), age_(client.age), may_repeat_refusal_(client.has_reconnected) {
    if (!name) return;
    byte_writer head;
    head.text(*name);
    head_ = shared_bytes(head.take());
}

// ---- logins and refusals

void client_seat::admit(editor_admission given) {
    const bool joins = !admission_.room;
    WEFT_CHECK(given.room && (joins || given.room == admission_.room));
    // The deletions in a reader's answer were dropped without a refusal.
    is_stalled_ = is_stalled_ || (!admission_.why_read_only.empty() && given.why_read_only.empty());
    admission_ = std::move(given);
    send_scope();
    if (const auto why =
            std::exchange(untold_, std::nullopt)) { // this is the token that was asked for
        age_ = hocuspocus_age::current;
        return tell(*why);
    }
    if (!joins && age_ == hocuspocus_age::before_3_4)
        age_ = hocuspocus_age::current; // it was only slow
    wants_retry_ = is_stalled_;
    if (!joins) return;
    admission_.room->join(*this);
    if (is_stalled_) admission_.room->answer(*this, {}); // a provider asks only on a new socket
}

void client_seat::send_scope() {
    if (is_hocuspocus())
        send(login_message(login_step::admitted,
                           admission_.why_read_only.empty() ? "read-write" : "readonly"));
}

void client_seat::lock_out(const error& why) {
    to_.report(why);
    send(login_message(login_step::refused, why.detail));
    if (!admission_.room) return;
    leave();
    is_stalled_ = true;
    if (age_ != hocuspocus_age::version_2) send(leave_message(why.detail));
}

void client_seat::leave() {
    if (admission_.room) admission_.room->leave(*this);
    admission_ = {};
    untold_.reset();
}

void client_seat::refuse(const error& why) {
    if (!may_pass(why) && !(is_hocuspocus() && lasting_close_code(why.code))) return to_.close(why);
    if (!may_pass(why) && close_once(why)) return;
    wants_retry_ = wants_retry_ || may_pass(why);
    is_stalled_ = true;
    to_.report(why);
    is_hocuspocus() ? tell(why) : send(login_message(login_step::token, why.detail));
}

bool client_seat::close_once(const error& why) {
    return !may_repeat_refusal_ && to_.close_if_alone(why);
}

// Brings a refusal to the application of Hocuspocus.
void client_seat::tell(const error& why) {
    constexpr std::int64_t token_wait_s_max = 5;
    if (age_ == hocuspocus_age::current) return send(leave_message(why.detail));
    if (age_ == hocuspocus_age::unknown) {
        if (std::exchange(untold_, why)) return;
        token_wait_s_ = token_wait_s_max;
        return send(token_request());
    }
    // A refused login would end the retries. After a close the application knows the reason already.
    if (may_pass(why)) close_once(why);
    if (may_pass(why) || may_repeat_refusal_) return;
    // With the first message version 2 gives the document up, so only version 3 reads the second.
    send(login_message(login_step::refused, why.detail));
    if (age_ == hocuspocus_age::before_3_4) send(leave_message(why.detail));
}

void client_seat::close(const error& why) {
    lasting_close_code(why.code) ? refuse(why) : to_.close(why);
}

void client_seat::ask(const shared_bytes& question) {
    if (!is_stalled_) send(question);
}

void client_seat::tick() {
    if (untold_ && --token_wait_s_ == 0) {
        age_ = hocuspocus_age::before_3_4;
        const error why = *std::exchange(untold_, std::nullopt);
        if (is_stalled_) tell(why);
    }
    if (--retry_in_s_ > 0 || !is_stalled_ || !wants_retry_ || !admission_.room) return;
    wants_retry_ = false;
    constexpr std::size_t retried_bytes_per_s = 32U << 10U;
    pause_s_ = std::min(2 * pause_s_,
                        10 + static_cast<std::int64_t>(largest_bytes_ / retried_bytes_per_s));
    retry_in_s_ = pause_s_;
    send(admission_.room->question());
}

void client_seat::confirm(std::size_t number) {
    WEFT_CHECK(number <= counted_);
    if (!is_stalled_) {
        pause_s_ = 1;
        largest_bytes_ = 0;
        may_repeat_refusal_ = false;
    }
    for (const shared_bytes saved = saved_message(true); confirmed_ < number; ++confirmed_)
        send(saved);
}

// ---- messages

// Messages of other kinds are those of applications that have a server of their own.
void client_seat::take(editor_message kind, byte_reader& in,
                       const std::optional<error>& oversized) {
    if (kind == editor_message::cursors_wanted && admission_.room)
        admission_.room->send_cursors(*this);
    const bool is_sync =
        kind == editor_message::sync || (is_hocuspocus() && kind == editor_message::sync_reply);
    if (!is_sync && kind != editor_message::cursors) return;
    const auto step = is_sync ? sync_step{in.u8()} : sync_step{};
    largest_bytes_ = std::max(largest_bytes_, in.left());
    result<byte_view> payload = in.raw(in.varint());
    if (step > sync_step::update) in.reject("an unknown step");
    if (!in.good()) payload = fail(errc::invalid_argument, "invalid message: " + in.problem());
    if (oversized) payload = fail(*oversized);
    if (!is_sync) return take_cursors(payload);

    const bool is_counted =
        is_hocuspocus() && (step == sync_step::update ||
                            (step == sync_step::answer && std::exchange(counts_answer_, false)));
    if (is_counted) ++counted_;
    if (!counts_answer_) had_.clear();
    is_stalled_ = is_stalled_ || !admission_.room;
    if (!payload) return refuse(payload.error());
    auto taken = step == sync_step::question ? take_question(*payload)
                                             : take_update(step, *payload, is_counted);
    if (!taken) refuse(taken.error());
}

void client_seat::take_cursors(const result<byte_view>& payload) {
    if (!admission_.room) return;
    std::vector<editor_cursor> good;
    auto read = payload ? decode_cursors(*payload, good) : fail(payload.error());
    if (!read) to_.report({read.error().code, "a cursor is not shown: " + read.error().detail});
    admission_.room->take(*this, good);
}

result<void> client_seat::take_question(byte_view payload) {
    auto has = yjs::parse_vector(payload);
    if (!has) return fail(has.error());
    counts_answer_ = true;
    if (is_hocuspocus()) had_ = *has;
    counted_before_queue_.reset();
    if (is_stalled_ || !had_.empty()) confirmed_ = counted_; // the provider begins to count anew
    wants_retry_ = is_stalled_;
    if (admission_.room) admission_.room->answer(*this, std::move(*has));
    return {};
}

result<void> client_seat::take_update(sync_step step, byte_view payload, bool is_counted) {
    if (!admission_.room) return {};
    editor_room& room = *admission_.room;
    const auto memory = claim_yjs_memory({&payload, 1}, yjs_work::store);
    auto update = memory ? yjs::store::parse(payload) : fail(memory.error());
    if (!update) return fail(update.error());
    if (!admission_.why_read_only.empty()) {
        take_from_reader(step, std::move(*update), is_counted);
        return {};
    }
    if (is_counted) uncount_if_queued(*update);
    // A large update is written alone, so that its refusal hits nobody else.
    const bool is_large = payload.size() > limits::editor_piece_bytes_min;
    if (is_large) room.write();
    if (is_stalled_ && step == sync_step::update) {
        wants_retry_ = wants_retry_ || update->has_deletions();
        return {};
    }
    // Before the answer, any update may be a queued one. Confirming that would say that all is saved.
    const bool confirms = (is_counted || is_stalled_) && had_.empty();
    auto taken =
        room.take(*this, std::move(*update), confirms ? std::optional(counted_) : std::nullopt);
    if (taken && std::exchange(is_stalled_, false)) send_scope();
    if (is_large) room.write();
    return taken;
}

// On a new socket, Hocuspocus sends the updates that it has queued, one after the other, and counts none of
// them. Their items were in its question already. A mere deletion can be told only between two such updates.
void client_seat::uncount_if_queued(const yjs::store& update) {
    auto was_there = [this](const auto& row) {
        auto had = had_.find(row.first);
        return had != had_.end() && row.second.rbegin()->second.end() <= had->second;
    };
    if (!update.has_items() || !std::ranges::all_of(update.items(), was_there)) return;
    counted_ = std::max(confirmed_, counted_before_queue_.value_or(counted_ - 1));
    counted_before_queue_ = counted_;
}

// The answer of a client that never edits may have deletions: Yjs deletes replaced map entries.
void client_seat::take_from_reader(sync_step step, yjs::store update, bool is_counted) {
    const yjs::store news = admission_.room->outline().news_in(std::move(update));
    if (step == sync_step::update ? news.empty() : !news.has_items()) {
        if (is_counted) confirm(confirmed_ + 1);
        if (step == sync_step::answer && confirmed_ == counted_) is_stalled_ = false;
        return;
    }
    const error why{errc::forbidden, "an edit is not stored: " + admission_.why_read_only};
    to_.report(why);
    is_stalled_ = is_hocuspocus(); // until a login allows it
    if (!is_hocuspocus()) send(login_message(login_step::token, why.detail));
    if (is_counted) send(saved_message(false));
}

} // namespace weft
