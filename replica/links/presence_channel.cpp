#include "replica/links/presence_channel.hpp"

#include "base/limits.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

namespace weft {
namespace {

// After frames went out, the next ones wait so long for each of them. A frame costs a system call of about
// 10 us, so sending takes a twentieth of a core.
constexpr std::int64_t frame_pause_us = 200;
constexpr std::int64_t frames_pause_us_min = 1'000;
constexpr std::int64_t frames_pause_us_max = 100'000;

} // namespace

presence_channel::presence_channel(const engine_options& options, step_context& step,
                                   const durability& durability, presence& presence,
                                   messages& messages, const history& history,
                                   const membership& membership, sessions& sessions,
                                   session_teardown& session_teardown)
    : options_(options), step_(step), durability_(durability), presence_(presence),
      messages_(messages), membership_(membership), sessions_(sessions),
      teardown_(session_teardown), waiting_(step, presence, messages, history.applied()),
      sent_revision_(presence.revision()) {}

bool presence_channel::is_in_use() const {
    return wants_links() || messages_.expects_copies() || presence_.is_watched() ||
           messages_.is_watched() || !waiting_.empty();
}

// ---- links

void presence_channel::expect(const std::string& member, instant linked_since) {
    if (expected_since_.size() >= limits::peers_max)
        expected_since_.clear(); // of channels that never opened
    expected_since_[member] = linked_since;
}

void presence_channel::follow_sessions() {
    if (std::exchange(followed_news_, membership_.news()) == membership_.news()) return;
    bool changed =
        std::erase_if(links_, [this](const auto& e) { return !sessions_.find(e.first); }) > 0;
    for (const auto& [id, s] : sessions_) {
        if (!s.open || (s.greeting.features & feature_presence) == 0 || links_.contains(id))
            continue;
        peer_link& fresh = links_[id];
        fresh.nonce = s.greeting.nonce;
        fresh.steps = presence_.new_cursor();
        fresh.first_message = fresh.linked_at = messages_.end();
        if (auto since = expected_since_.extract(s.name))
            fresh.first_message = messages_.first_since(since.mapped());
        fresh.next_message = fresh.first_message;
        changed = true;
    }
    if (!changed) return;
    for (auto& [id, one] : links_) {
        one.knows_links = false;
        one.onward.reset();
    }
    some_link_is_behind_ = some_link_is_behind_ || wants_links();
}

const onward_links& presence_channel::onward_from(session_id id, peer_link& from) {
    if (from.onward) return *from.onward;
    std::vector<session_id> others;
    for (const auto& [other_id, other] : links_) {
        if (other_id != id && !from.their_links.contains(other.nonce)) others.push_back(other_id);
    }
    return from.onward.emplace(std::move(others));
}

// Tells `to` our other links. `to` passes nothing on to the peers named here. So a peer is named only if it
// gets all messages that `to` is still to get, which begin at `from`.
void presence_channel::write_links(peer_link& to, messages::position from, byte_writer& out) const {
    if (std::exchange(to.knows_links, true)) return;
    std::vector<std::uint64_t> now;
    for (const auto& [id, other] : links_) {
        if (&other == &to) continue;
        if (other.first_message <= from) {
            now.push_back(other.nonce);
        } else {
            to.knows_links = false;
        }
    }
    std::sort(now.begin(), now.end());
    link_news news;
    std::ranges::set_difference(now, to.sent_links, std::back_inserter(news.linked));
    std::ranges::set_difference(to.sent_links, now, std::back_inserter(news.unlinked));
    to.sent_links = std::move(now);
    if (news != link_news{}) write_record(out, news);
}

// ---- frames that come

void presence_channel::on_presence(session& s, const presence_message& incoming) {
    follow_sessions();
    auto found = links_.find(s.id);
    if (found == links_.end()) return; // its Hello did not announce presence
    peer_link& from = found->second;
    bool was_full = from.sent - from.sent_taken >= limits::presence_credit_bytes;
    from.sent_taken = std::clamp(incoming.taken, from.sent_taken, from.sent);
    some_link_is_behind_ = some_link_is_behind_ || was_full;
    if (incoming.sent <= from.taken) return; // it only returns credit, or came twice

    auto records = decode_presence_records(incoming.records.view);
    if (records) {
        for (std::uint64_t nonce : records->news.unlinked) from.their_links.erase(nonce);
        from.their_links.insert(records->news.linked.begin(), records->news.linked.end());
        if (records->news != link_news{}) from.onward.reset();
        if (from.their_links.size() > limits::peers_max)
            records = fail(errc::bad_message, "presence: more links than a member can have");
    }
    if (!records)
        return teardown_.drop(s.id, {errc::bad_message, s.name + ": " + records.error().detail},
                              true);
    const onward_links& onward = onward_from(s.id, from);
    for (auto& [step, age_ms] : records->steps) waiting_.take(std::move(step), age_ms, onward);
    for (auto& [what, age_ms] : records->published) waiting_.take(std::move(what), age_ms, onward);

    from.taken = incoming.sent;
    if (from.taken - from.taken_reported < limits::presence_credit_bytes / 2) return;
    from.taken_reported = from.taken;
    sessions_.send(s, presence_message{{}, from.sent, from.taken});
}

// ---- frames that go

bool presence_channel::has_news() const {
    return some_link_is_behind_ || presence_.revision() != sent_revision_ ||
           messages_.end() != sent_end_;
}

void presence_channel::tick() {
    follow_sessions();
    waiting_.tick();
    // Under other policies a crash brings a new replica id.
    const leave_test may_leave = [this](const std::vector<earlier_write>& after) {
        return options_.sync != sync_policy::commit ||
               waiting_.are_durable(after, durability_.durable());
    };
    presence_.tick(may_leave);
    messages_.release(may_leave);
    messages_.tick();
    if (has_news() && step_.now >= next_frames_) send_all(true);
}

instant presence_channel::due() const {
    instant frames = has_news() ? next_frames_ : instant::never();
    return std::min({frames, presence_.due(), messages_.due(), waiting_.due()});
}

void presence_channel::leave() {
    (void)presence_.set({});
    follow_sessions();
    // A clean stop syncs the log, unless the disk is full.
    const leave_test may_leave = [this](const std::vector<earlier_write>& after) {
        return !durability_.is_stuck() || waiting_.are_durable(after, durability_.durable());
    };
    presence_.tick(may_leave);
    messages_.release(may_leave);
    do {
        send_all(false);
    } while (some_link_is_behind_);
}

void presence_channel::send_all(bool with_credit) {
    sent_revision_ = presence_.revision();
    sent_end_ = messages_.end();
    some_link_is_behind_ = false;
    std::int64_t frames = 0;
    messages::position slowest = sent_end_;
    messages::position fastest = links_.empty() ? sent_end_ : 0;
    for (auto& [id, to] : links_) {
        if (!with_credit || to.sent - to.sent_taken < limits::presence_credit_bytes) {
            frames += send_frame(id, to) ? 1 : 0;
            some_link_is_behind_ =
                some_link_is_behind_ || presence_.has_more(to.steps) || to.next_message < sent_end_;
        }
        slowest = std::min(slowest, to.next_message);
        fastest = std::max(fastest, to.next_message);
    }
    messages_.note_sent(slowest, fastest);
    if (frames == 0) return;
    std::int64_t pause_us =
        std::clamp(frames * frame_pause_us, frames_pause_us_min, frames_pause_us_max);
    next_frames_ = {step_.now.ns + pause_us * 1'000};
}

// Steps come first. Messages fill no more than the link's credit, because the next steps wait behind them.
bool presence_channel::send_frame(session_id id, peer_link& to) {
    byte_writer out;
    messages::position from = to.next_message;
    presence_.write(id, to.steps, out, limits::presence_batch_bytes);
    std::size_t in_progress = to.sent - to.sent_taken;
    std::size_t room = in_progress < limits::presence_credit_bytes
                           ? limits::presence_credit_bytes - in_progress
                           : limits::presence_batch_bytes; // the replica closes
    messages_.write(id, to.linked_at, to.next_message, out, out.size() + room);
    if (out.size() == 0) return false;
    write_links(to, from, out);
    to.sent += out.size() + limits::presence_frame_cost_bytes;
    to.taken_reported = to.taken;
    step_.ask(send_message{id, presence_message{shared_bytes(out.take()), to.sent, to.taken}});
    return true;
}

} // namespace weft
