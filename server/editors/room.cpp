#include "server/editors/room.hpp"

#include "base/sha256.hpp"
#include "server/editors/hub.hpp"
#include "server/editors/limits.hpp"

#include <algorithm>
#include <utility>

namespace weft {
namespace {

constexpr std::string_view cursors_question = "?";

shared_bytes message_of(editor_message kind, std::optional<sync_step> step, byte_view payload) {
    byte_writer out;
    out.u8(static_cast<std::uint8_t>(kind));
    if (step) out.u8(static_cast<std::uint8_t>(*step));
    out.text(as_text(payload));
    return shared_bytes(out.take());
}
shared_bytes message_of(sync_step step, byte_view payload) {
    return message_of(editor_message::sync, step, payload);
}
shared_bytes message_of(const std::vector<editor_cursor>& some) {
    return message_of(editor_message::cursors, {}, encode_cursors(some));
}

// For each piece, Yjs copies the items of all earlier ones. So there are few pieces where items are many.
std::size_t piece_bytes_for(const yjs::store& all, std::size_t size) {
    constexpr std::size_t many_items = 10'000;
    constexpr std::size_t pieces_max = 16;
    std::size_t items = 0;
    for (const auto& [client, row] : all.items()) items += row.size();
    return items > many_items ? limits::editor_piece_bytes_max
                              : std::max(limits::editor_piece_bytes_min, size / pieces_max);
}

// What `has` lacks. Only the last message is of that step.
std::vector<shared_bytes> messages_of(sync_step step, const yjs::store& all,
                                      const yjs::state_vector& has = {}) {
    std::vector<bytes> pieces;
    const std::size_t size = pieces.emplace_back(all.encode(has)).size();
    if (const std::size_t piece_bytes = piece_bytes_for(all, size); size > piece_bytes) {
        pieces.clear();
        pieces = all.encode_pieces(has, piece_bytes);
    }
    std::vector<shared_bytes> out;
    out.reserve(pieces.size());
    for (bytes& one : pieces)
        out.push_back(
            message_of(&one == &pieces.back() ? step : sync_step::update, std::exchange(one, {})));
    return out;
}

} // namespace

// A key may be longer than a topic.
editor_room::editor_room(editor_hub& hub, std::shared_ptr<replica> area, std::string key)
    : hub_(hub), area_(std::move(area)), key_(std::move(key)),
      topic_("weft-cursors:" + to_hex(sha256_of(as_bytes(key_)))),
      document_(*area_, key_, hub.marks_history, hub.on_event) {}

result<void> editor_room::open() {
    auto in_room = [post = hub_.post,
                    weak = weak_from_this()](std::function<void(editor_room&)> task) {
        post([weak, task = std::move(task)] {
            if (auto self = weak.lock()) task(*self);
        });
    };
    auto touches = area_->on_touch(key_, [in_room] {
        in_room([](editor_room& self) {
            self.is_touched_ = true;
            self.hub_.flush_soon(self);
        });
    });
    if (!touches) return fail(touches.error());
    subscriptions_.push_back(std::move(*touches));
    auto messages = area_->on_message(topic_, [in_room](const message_event& one) {
        if (!one.local) in_room([text = one.text](editor_room& self) { self.hear(text); });
    });
    if (!messages) return fail(messages.error());
    subscriptions_.push_back(std::move(*messages));
    auto read = document_.follow();
    if (!read) return fail(read.error());
    if (read->news.has_gaps()) document_.report_gaps();
    (void)area_->publish(topic_, cursors_question);
    return {};
}

void editor_room::join(editor_seat& who) {
    seats_.insert(&who);
    send_cursors(who);
}

void editor_room::leave(editor_seat& who) {
    write();
    seats_.erase(&who);
    unanswered_.erase(&who);
    if (seats_.empty()) document_.shrink(true);
    const std::vector<editor_cursor> gone = cursors_.remove_owner(&who);
    for (const editor_cursor& one : gone) unsent_cursors_[one.client] = one;
    publish(gone);
    hub_.flush_soon(*this);
}

// ---- updates

void editor_room::answer(editor_seat& who, yjs::state_vector has) {
    unanswered_[&who] = std::move(has);
    is_touched_ = true;
    hub_.flush_soon(*this);
}

shared_bytes editor_room::question() {
    write();
    return message_of(sync_step::question, outline().encode_vector());
}

result<void> editor_room::take(editor_seat& from, yjs::store update,
                               std::optional<std::size_t> number) {
    auto is_new = document_.take(std::move(update));
    if (!is_new) return fail(is_new.error());
    // What is not new may still be unwritten, from another client.
    if (*is_new || !authors_.empty()) authors_.insert(&from);
    if (number) unconfirmed_[&from] = *number;
    hub_.flush_soon(*this);
    return {};
}

void editor_room::write() {
    const auto authors = std::exchange(authors_, {});
    auto unconfirmed = std::exchange(unconfirmed_, {});
    auto update = document_.write();
    if (update) {
        send_update(*update, authors.size() == 1 ? *authors.begin() : nullptr);
    } else {
        for (editor_seat* one : authors) {
            one->refuse(update.error());
            unconfirmed.erase(one);
        }
        follow();
    }
    if (unconfirmed.empty()) return;
    std::vector<std::pair<std::weak_ptr<editor_seat>, std::size_t>> waiting;
    waiting.reserve(unconfirmed.size());
    for (auto [seat, number] : unconfirmed) waiting.emplace_back(seat->weak_from_this(), number);
    auto confirm = [waiting = std::move(waiting)](const result<void>& durable) {
        for (const auto& [weak, number] : waiting) {
            if (auto seat = weak.lock())
                durable ? seat->confirm(number)
                        : seat->close({errc::timed_out, durable.error().detail});
        }
    };
    document_.when_durable([post = hub_.post, confirm](const result<void>& durable) {
        post([confirm, durable] { confirm(durable); });
    });
}

void editor_room::send_update(const yjs::store& update, const editor_seat* but) const {
    if (update.empty() || (but != nullptr && seats_.size() == 1)) return;
    for (const shared_bytes& one : messages_of(sync_step::update, update)) send_to_all(one, but);
}

void editor_room::follow() {
    auto changed = document_.follow();
    if (!changed) {
        unanswered_.clear();
        for (editor_seat* one : seats_) one->close(changed.error());
        return;
    }
    send_update(changed->news);
    if (!changed->has_lost) return;
    const shared_bytes asked = question();
    for (editor_seat* one : seats_) one->ask(asked);
}

// Clients that lack the same share one answer in memory. Each different one needs memory of its own.
void editor_room::send_answers() {
    const shared_bytes asked = question();
    auto whole = document_.content();
    std::map<yjs::state_vector, std::vector<editor_seat*>> by_state;
    for (auto& [seat, has] : std::exchange(unanswered_, {}))
        by_state[std::move(has)].push_back(seat);
    for (std::size_t answered_bytes = 0; const auto& [has, seats] : by_state) {
        if (answered_bytes > limits::editor_document_bytes_max) {
            for (editor_seat* one : seats) answer(*one, has); // after a new look at the memory
            continue;
        }
        if (!whole) {
            for (editor_seat* one : seats) one->close(whole.error());
            continue;
        }
        for (const shared_bytes& message : messages_of(sync_step::answer, whole->all, has)) {
            answered_bytes += message.view.size();
            for (editor_seat* one : seats) one->send(message);
        }
        for (editor_seat* one : seats) one->ask(asked);
    }
}

void editor_room::flush() {
    write();
    if (std::exchange(is_touched_, false)) follow();
    if (!unanswered_.empty()) send_answers();
    if (unsent_cursors_.empty()) return;
    std::vector<editor_cursor> moved;
    for (auto& [client, one] : std::exchange(unsent_cursors_, {})) moved.push_back(std::move(one));
    send_to_all(message_of(moved));
}

// Clients take 30 s without a message for a broken link. A released area says so only when it is read.
void editor_room::tick() {
    constexpr int pause_s = 10;
    cursors_.tick();
    if (++ticks_ >= pause_s) {
        ticks_ = 0;
        send_to_all(message_of({}));
        write();
        document_.shrink(false);
    }
    is_touched_ = is_touched_ || !area_->position();
    if (is_touched_) hub_.flush_soon(*this);
}

void editor_room::send_to_all(const shared_bytes& message, const editor_seat* but) const {
    for (editor_seat* one : seats_) {
        if (one != but) one->send(message);
    }
}

// ---- cursors

void editor_room::take(editor_seat& from, const std::vector<editor_cursor>& some) {
    for (const editor_cursor& one : some) {
        if (!cursors_.take(one, &from)) continue;
        unsent_cursors_[one.client] = one;
        publish({one});
        hub_.flush_soon(*this);
    }
}

void editor_room::send_cursors(editor_seat& to) const { to.send(message_of(cursors_.all())); }

void editor_room::hear(const std::string& text) {
    if (text == cursors_question) return publish(cursors_.owned_here());
    auto one = editor_cursor::parse(text);
    if (!one || !cursors_.take(*one, nullptr)) return;
    unsent_cursors_[one->client] = *one;
    hub_.flush_soon(*this);
}

// A cursor that is lost comes again when its client renews it.
void editor_room::publish(const std::vector<editor_cursor>& some) {
    for (const editor_cursor& one : some) (void)area_->publish(topic_, one.text());
}

} // namespace weft
