#include "replica/links/device_sessions.hpp"

#include "base/limits.hpp"
#include "replica/links/device_gate.hpp"
#include "replica/state/area_level.hpp"

#include <algorithm>

namespace weft {
namespace {

constexpr std::int64_t device_look_ms = 100;       // while something is on its way, or waits
constexpr std::int64_t device_snapshot_ms = 1'000; // between two snapshots that devices cause
constexpr std::int64_t lacked_ms =
    10'000; // without a run, before the device is told that it is ahead
constexpr std::size_t forked_origins_max = 64; // that one session keeps

// Whether serving it may take a search of the log, a snapshot or a frozen state.
bool is_costly(const message& what) {
    if (const auto* step = std::get_if<difference_message>(&what))
        return step->what == difference_message::step::ask;
    return std::holds_alternative<fork_message>(what) ||
           std::holds_alternative<interest_message>(what);
}

} // namespace

device_sessions::device_sessions(const engine_options& options, step_context& step,
                                 const member_formats& formats, own_ids& ids,
                                 durability& durability, history& history, snapshots& snapshots,
                                 membership& membership, peers& peers, sessions& of_members,
                                 detours& detours, expiry& expiry, forks& forks,
                                 heartbeats& heartbeats, const handshake& handshake)
    : options_(options), step_(step), ids_(ids), durability_(durability), history_(history),
      snapshots_(snapshots), expiry_(expiry), forks_(forks), heartbeats_(heartbeats),
      handshake_(handshake), table_(options, step, durability, history, peers),
      sender_(options, step, formats, ids, durability, history, snapshots, membership, table_,
              forks, heartbeats),
      differences_(options, step, ids, durability, history, table_),
      giver_(options, step, ids, durability, history, snapshots, table_, forks, differences_),
      intake_(options, step, durability, history, forks, expiry.holds(), table_),
      roll_call_(options, step, history, of_members, detours, expiry, forks),
      greeted_as_(ids.id()) {}

// ---- beginning and ending

void device_sessions::begin_step() {
    only_.reset();
    if (std::exchange(greeted_as_, ids_.id()) != ids_.id()) close();
}

void device_sessions::on_event_of(session_id id) {
    only_ = id;
    active_.insert(id);
}

// A session that has caught up keeps two vectors. A fifth of the budget is left for those that catch up.
result<void> device_sessions::check_room(std::size_t more) {
    const std::size_t writers = history_.applied().size();
    if ((table_.size() + more) * 2 * writers * sizeof(version_vector::entry) <=
        limits::buffer_share(options_.buffer_bytes_max) / 5 * 4)
        return {};
    const std::string why = "the member has no memory for more devices in an area with so many "
                            "writers. Raise --buffer-bytes-max there";
    step_.report_rate_limited(severity::warning, "device.waits", "more devices", why);
    return fail(errc::not_held, why);
}

// The vectors are mostly the member's own, so no device is blamed. It opens another channel.
void device_sessions::keep_within_budget() {
    while (const session* large = table_.over_budget()) drop(large->id);
}

void device_sessions::on_link_up(const link_up& up) {
    session fresh;
    fresh.id = up.session;
    fresh.device = up.device;
    fresh.name = up.device->name;
    fresh.url = up.url;
    // Differences are kept by this id, so a device must not choose it.
    fresh.their_id = replica_id{static_cast<std::uint64_t>(hash_of(as_bytes(fresh.name))) | 1U};
    fresh.opened = fresh.last_heard = step_.now;
    fresh.acks.shared = std::make_shared<acked_vectors>();
    session& s = table_.add(std::move(fresh));
    hello_message hello = handshake_.make_hello();
    s.greeting.greeted = true;
    s.greeting.sent_floor = hello.floor;
    table_.send(s, std::move(hello));
    on_event_of(s.id);
}

void device_sessions::forget(session_id id) {
    held_.erase(id);
    active_.erase(id);
    roll_call_.forget(id);
    kept_by_writers_.erase(id);
    if (const session* s = table_.find(id)) intake_.forget(*s);
    (void)table_.remove(id);
    only_ = id;
}

void device_sessions::drop(session_id id) {
    step_.ask(close_link{id});
    forget(id);
    only_.reset();
}

void device_sessions::refuse(session& s, const error& why) {
    s.device->offence = error{why.code, "area '" + options_.area + "': " + why.detail};
    drop(s.id);
}

void device_sessions::close() {
    while (table_.size() > 0) drop(table_.begin()->first);
}

// ---- what devices say

void device_sessions::on_received(const received& got) {
    session& s = table_.at(got.session);
    on_event_of(s.id);
    s.last_heard = step_.now;
    auto allowed = let_in_from_device(got.what, gate_place::area);
    if (!allowed) return refuse(s, allowed.error());
    if (!*allowed) return;
    if (s.open == std::holds_alternative<hello_message>(**allowed) &&
        !std::holds_alternative<notice_message>(**allowed))
        return refuse(s, {errc::bad_message, s.open ? "a second Hello" : "a message before Hello"});
    if (auto* runs = std::get_if<runs_message>(&**allowed)) {
        if (auto queued = intake_.on_runs(s, std::move(*runs), got.frame_bytes); !queued)
            refuse(s, queued.error());
        return;
    }
    // Acks and pings may pass what waits. Other messages rely on those before them.
    bool passes = std::holds_alternative<ack_message>(**allowed) ||
                  std::holds_alternative<heartbeat_message>(**allowed);
    if (!passes && (held_.contains(s.id) || must_wait(s, **allowed))) {
        std::deque<message>& held = held_[s.id];
        held.push_back(std::move(**allowed));
        s.flow.held_bytes += got.frame_bytes;
        if (held.size() > limits::device_messages_held_max ||
            s.flow.held_bytes > limits::frame_bytes_max)
            refuse(s, {errc::over_limit, "it goes on asking while its requests wait"});
        return;
    }
    if (auto done = deliver(s, **allowed); !done) return refuse(s, done.error());
    if (s.their_applied.size() > history_.applied().size() + limits::vector_entries_max)
        return refuse(
            s, {errc::over_limit, "its version vectors name more ids than an area can have"});
    table_.count_vectors(s);
    keep_within_budget();
}

// One costly request at a time, and at the device's pace.
bool device_sessions::must_wait(session& s, const message& what) {
    if (!is_costly(what)) return false;
    if (s.fork.compares > 0) return true;
    const auto* said = std::get_if<fork_message>(&what);
    if (said != nullptr && said->what == fork_message::step::ask && roll_call_.delays(s, *said))
        return true;
    return !s.device->may_ask(step_.now);
}

result<void> device_sessions::deliver(session& s, const message& what) {
    if (const auto* hello = std::get_if<hello_message>(&what)) return on_hello(s, *hello);
    if (const auto* fork = std::get_if<fork_message>(&what)) return on_fork(s, *fork);
    if (const auto* step = std::get_if<difference_message>(&what))
        return giver_.on_difference(s, *step);
    if (const auto* interest = std::get_if<interest_message>(&what))
        sender_.on_interest(s, *interest);
    if (const auto* beat = std::get_if<heartbeat_message>(&what)) on_heartbeat(s, *beat);
    if (const auto* asked = std::get_if<state_request>(&what)) on_state_request(s, *asked);
    if (const auto* ack = std::get_if<ack_message>(&what)) on_ack(s, *ack);
    if (const auto* notice = std::get_if<notice_message>(&what)) {
        // A fork below both logs shows only in the state that the device fetches.
        if (notice->code == errc::dot_reused && s.open) stop_for_fork(s);
        step_.report_rate_limited(severity::warning, "device.notice", s.name,
                                  "it reports " + std::string(to_string(notice->code)) +
                                      "; its own status says more");
    }
    return {};
}

result<void> device_sessions::on_hello(session& s, const hello_message& hello) {
    const auto level = level_of_peer(hello);
    if (!level) return fail(level.error());
    s.open = true;
    s.greeting.features = hello.features;
    s.greeting.claimed_id = hello.id;
    s.greeting.reads = *level;
    std::map<std::string, error>& waits = s.device->waits;
    if (const auto told = waits.find(options_.area);
        told != waits.end() && told->second.code == errc::incompatible)
        waits.erase(told);
    check_level(s);
    s.greeting.their_start = s.their_applied = s.known = vector_of(hello.applied);
    s.greeting.our_start = history_.applied();
    await_backlog(s);
    check_for_doubles(s);
    s.sending.cursor = s.greeting.our_end =
        history_.tail().end(); // its Interest will rewind the cursor
    if (s.has(feature_metered))
        s.beats.keep_alive_ms = std::max(hello.keep_alive_ms, limits::heartbeat_ms);

    forks::compared_heads compared = forks_.compare_heads(hello.applied, true);
    if (!compared.void_runs.empty())
        table_.send(s, fork_message{.what = fork_message::step::void_runs,
                                    .points = std::move(compared.void_runs)});
    if (!compared.on_disk.empty()) {
        ++s.fork.compares;
        step_.ask(compare_log{s.id, std::move(compared.on_disk)});
    }
    std::vector<replica_id> forked;
    for (std::size_t i = 0; i < hello.applied.size(); ++i) {
        if (compared.findings[i] == finding::differs) forked.push_back(hello.applied[i].origin);
    }
    tell_of_forks(s, forked);
    table_.send(s, interest_message{false, {}, history_.applied()});
    next_acks_ = std::min(next_acks_, step_.now.after_ms(limits::ack_delay_ms));
    return {};
}

// Only this area stops, and the device keeps its changes.
void device_sessions::check_level(session& s) {
    const auto reads =
        check_reads_area(history_.objects(), options_.area, s.name, s.greeting.reads);
    if (reads) return;
    s.device->waits[options_.area] = *(s.blocked = reads.error());
    if (!std::exchange(s.greeting.is_too_old, true))
        step_.report_rate_limited(severity::warning, "device.waits", s.name, s.blocked->detail);
}

// After a rollback, only a device may have the end of this replica's history. Its word changes nothing here.
// But the next write uses those dots again, and then the device's copy has forked for certain.
void device_sessions::check_for_reused_dots(session& s) {
    const replica_id own = ids_.id();
    const std::uint64_t at_hello = s.greeting.our_start.at(own);
    if (s.greeting.their_start.at(own) > at_hello && history_.applied().at(own) > at_hello)
        tell_of_forks(s, {own});
}

void device_sessions::check_for_doubles(session& s) {
    s.fork.would_double =
        std::ranges::any_of(s.their_applied.above(history_.applied()), [&](const auto& e) {
            return e.replica != s.greeting.claimed_id &&
                   rewritten_.in(history_.objects()).contains(e.replica);
        });
}

void device_sessions::await_backlog(const session& s) {
    if (s.device->settings.grants.may_write(options_.area))
        expiry_.holds().await_backlog(s.name, s.their_applied, step_.now, history_.now_ms());
}

// Only a device that may write can hurry the member's disk.
void device_sessions::on_ack(session& s, const ack_message& ack) {
    if (ack.taken_bytes > s.flow.acked_bytes) s.flow.moved = step_.now;
    s.take_ack(ack);
    if (!ack.waiting || !s.device->settings.grants.may_write(options_.area)) return;
    s.acks.at_once_until = step_.now.after_ms(limits::ack_at_once_ms);
    durability_.ask_for_sync();
}

void device_sessions::take_runs() {
    if (step_.now < intake_.due()) return;
    for (auto [id, origin] : intake_.tick()) tell_of_forks(table_.at(id), {origin});
    next_acks_ =
        std::min(next_acks_, step_.now.after_ms(limits::ack_delay_ms)); // they return credit
}

// The member pings of its own accord only before a move. A ping follows the answer, so that the device
// compares digests. An empty vector is stated only by a ping.
void device_sessions::on_heartbeat(session& s, const heartbeat_message& beat) {
    s.their_applied.join(beat.applied);
    await_backlog(s);
    if (beat.pong != 0)
        s.beats.answered = {std::min(s.beats.pinged.ns, static_cast<std::int64_t>(beat.pong))};
    if (beat.ping == 0) return;
    heartbeats_.send(s, beat.ping);
    if (history_.applied().empty() ||
        (!s.is_quiet() && s.beats.sent_applied != hash_of_vector(history_.applied())))
        heartbeats_.send(s, 0);
}

// A device gets a snapshot that has all that was here at its Hello, unless devices would cause too many. Then
// it gets an older one, and the log behind it.
void device_sessions::on_state_request(session& s, const state_request& asked) {
    if (s.fork.would_double && !s.fork.gives_state) return;
    const std::vector<snapshot_info>& kept = snapshots_.kept().snapshots();
    if (!s.fork.gives_state && (kept.empty() || kept.back().at < s.greeting.our_end)) {
        if (kept.size() >= limits::device_snapshots_max) {
            s.greeting.our_end = kept.back().at;
        } else if (forced_ &&
                   (snapshots_.in_progress() ||
                    (!kept.empty() && step_.now.ms_since(forced_->first) < device_snapshot_ms))) {
            s.greeting.our_end = std::min(s.greeting.our_end, forced_->second);
        } else {
            forced_ = {step_.now, history_.tail().end()};
        }
    }
    giver_.on_request(s, asked);
}

// ---- forks

// Only this session stops. Whatever a device has, the member's own history stays as it is.
void device_sessions::tell_of_forks(session& s, const std::vector<replica_id>& origins) {
    std::size_t known = s.fork.origins.size();
    for (replica_id origin : origins) {
        if (s.fork.origins.size() < forked_origins_max) s.fork.origins.insert(origin);
    }
    if (s.fork.origins.size() == known) return;
    stop_for_fork(s);
    table_.send(s, forks_.evidence_for(s));
}

void device_sessions::stop_for_fork(session& s) {
    s.forked = true;
    s.blocked = error{errc::dot_reused,
                      "the device has another history of this area than the member. Unless it "
                      "starts afresh by itself, run 'weft reset' on the device"};
    s.device->waits[options_.area] = *s.blocked;
    step_.report_rate_limited(severity::warning, "device.forked", s.name, s.blocked->detail);
}

result<void> device_sessions::on_fork(session& s, const fork_message& said) {
    if (said.what == fork_message::step::ask) {
        if (s.device->settings.grants.may_write(options_.area) &&
            said.verdicts.size() <= forked_origins_max)
            kept_by_writers_[s.id] = said.verdicts;
        ++s.fork.compares;
        step_.ask(compare_log{s.id, said.points, compare_log::kind::question, said.number});
    } else if (said.what == fork_message::step::cannot_heal) {
        s.fork.gives_state = false;
        s.device->healing[options_.area].obstacle = static_cast<heal_obstacle>(said.number);
    } else if (said.what == fork_message::step::wants_state) {
        intake_.drop_sent(s);
        history_.seal();
        s.fork.gives_state = ids_.forked() == replica_id{};
        s.greeting.our_end = history_.tail().end();
    } else {
        std::vector<replica_id> origins;
        for (const auto& e : said.verdicts.entries()) origins.push_back(e.replica);
        tell_of_forks(s, origins);
    }
    return {};
}

void device_sessions::on_compared(const compare_log& asked, std::vector<finding> findings,
                                  version_vector stamps) {
    session& s = table_.at(asked.session);
    --s.fork.compares;
    step_.again();
    if (asked.of == compare_log::kind::question) {
        const std::optional<std::string> doubt = roll_call_.end(s);
        s.device->healing[options_.area].doubt = doubt;
        version_vector kept;
        for (const auto& [id, own] : kept_by_writers_) kept.join(own);
        kept.meet(s.their_applied);
        return table_.send(s, fork_message{fork_message::step::answer, std::move(kept),
                                           history_.heads(), std::move(findings), std::move(stamps),
                                           asked.number, !doubt});
    }
    std::vector<replica_id> forked;
    for (std::size_t i = 0; i < findings.size(); ++i) {
        if (findings[i] == finding::differs) forked.push_back(asked.points[i].origin);
    }
    tell_of_forks(s, forked);
}

// ---- sending

void device_sessions::on_log_read(const log_read& read) {
    on_event_of(read.session);
    sender_.on_log_read(read);
}

void device_sessions::on_state_read(const state_read& read) {
    on_event_of(read.session);
    first_served_.try_emplace(read.snapshot.at, history_.logged_bytes());
    giver_.on_read(read);
}

// A device gives only its own runs, and only those in its log. What else it has beyond the member must come
// from other members, or is lost.
void device_sessions::note_what_is_lacked(session& s) {
    std::map<std::string, error>& waits = s.device->waits;
    if (!s.fork.would_double &&
        (s.caught_up || history_.applied().covers(s.greeting.their_start))) {
        if (auto told = waits.find(options_.area);
            told != waits.end() && told->second.code == errc::outdated)
            waits.erase(told);
        return;
    }
    if (s.forked || s.greeting.is_too_old || intake_.has_work_for(s.id)) return;
    instant is_sure =
        std::max({s.opened, s.flow.last_run_at, s.flow.backlog_until}).after_ms(lacked_ms);
    if (step_.now < is_sure) {
        next_look_ = std::min(next_look_, is_sure);
        return;
    }
    const error why{errc::outdated,
                    "the device has changes that the member lacks, and cannot give them. " +
                        remedy_for_lost_changes(options_.area)};
    if (waits.try_emplace(options_.area, why).second)
        step_.report_rate_limited(severity::warning, "device.waits", s.name, why.detail);
}

// It may end the session.
void device_sessions::look_at(session& s, bool acknowledges) {
    for (auto held = held_.find(s.id); held != held_.end() && !must_wait(s, held->second.front());
         held = held_.find(s.id)) {
        message next = std::move(held->second.front());
        held->second.pop_front();
        if (held->second.empty()) {
            held_.erase(held);
            s.flow.held_bytes = 0;
        }
        if (auto done = deliver(s, next); !done) return refuse(s, done.error());
    }
    if (!s.open) return;
    // The device opens another channel, and finds our floor in its Hello.
    if (table_.stalled(s) || giver_.left_behind(s)) return drop(s.id);
    check_level(s);
    check_for_reused_dots(s);
    check_for_doubles(s);
    if (!s.fork.would_double) giver_.serve_difference(s);
    sender_.pump(s);
    giver_.serve(s);
    note_what_is_lacked(s);
    if (s.caught_up) {
        for (auto* needless :
             {&s.greeting.their_start, &s.greeting.our_start, &s.greeting.sent_floor})
            *needless = version_vector();
    }
    table_.count_vectors(s);
    if (history_.applied().covers(s.their_applied) && !intake_.has_work_for(s.id) && !s.forked) {
        s.device->ahead_in.erase(options_.area);
        s.device->healing.erase(options_.area);
    } else {
        s.device->ahead_in.insert(options_.area);
    }
    if (acknowledges || step_.now < s.acks.at_once_until ||
        s.flow.taken_bytes - s.acks.reported_bytes >= limits::credit_bytes / 4) {
        if (auto ack = s.make_ack(looked_at_.vectors)) table_.send(s, std::move(*ack));
    }
    if (is_busy(s)) next_look_ = std::min(next_look_, step_.now.after_ms(device_look_ms));
    if (is_settled(s)) {
        active_.erase(s.id);
    } else {
        active_.insert(s.id);
    }
}

void device_sessions::tick() {
    std::optional<session_id> only = only_;
    begin_step();
    standing now{history_.tail().end(), durability_.durable_end(),
                 snapshots_.kept().snapshots().size(), looked_at_.vectors};
    if (table_.size() > 0 && (!now.vectors || now.vectors->applied != history_.applied() ||
                              now.vectors->durable != durability_.durable()))
        now.vectors = std::make_shared<acked_vectors>(
            acked_vectors{history_.applied(), durability_.durable()});
    bool has_grown = std::exchange(looked_at_, now) != now;
    if (has_grown && table_.size() > 0)
        next_acks_ = std::min(next_acks_, step_.now.after_ms(limits::ack_delay_ms));
    bool acknowledges = step_.now >= next_acks_;
    if (only && !has_grown && !acknowledges && step_.now < next_look_) {
        if (session* s = table_.find(*only)) look_at(*s, false);
        return;
    }
    if (acknowledges) next_acks_ = instant::never();
    // Devices get, and are confirmed, only what is durable.
    if (acknowledges && options_.sync == sync_policy::none && now.durable_end < now.end)
        durability_.ask_for_sync();
    next_look_ = instant::never();
    giver_.drop_old_differences();
    std::erase_if(first_served_, [this](const auto& e) {
        return std::ranges::count(snapshots_.kept().snapshots(), e.first, &snapshot_info::at) == 0;
    });
    if (has_grown) {
        for (auto next = table_.begin(); next != table_.end();)
            look_at((next++)->second, acknowledges);
    } else {
        for (auto next = active_.begin(); next != active_.end();)
            look_at(table_.at(*next++), acknowledges);
    }
    keep_within_budget();
}

instant device_sessions::due() const {
    return std::min({next_look_, next_acks_, differences_.due(), intake_.due()});
}

bool device_sessions::is_busy(const session& s) const {
    bool fetches =
        s.state.serving && step_.now.ms_since(s.state.last_served_at) < limits::transfer_stall_ms;
    bool lacks_runs = s.sending.wanted && !s.stands_still() && !s.fork.would_double &&
                      s.sending.cursor < history_.tail().end();
    return fetches || lacks_runs || s.state.asked || s.state.difference.is_given ||
           s.fork.compares > 0 || s.flow.undrained_bytes > 0 ||
           s.flow.sent_bytes > s.flow.acked_bytes || held_.contains(s.id);
}

bool device_sessions::is_busy() const {
    return intake_.is_busy() ||
           std::ranges::any_of(active_, [this](session_id id) { return is_busy(table_.at(id)); });
}

bool device_sessions::has_waiting() const {
    return std::ranges::any_of(
        table_, [this](const auto& e) { return e.second.device->waits.contains(options_.area); });
}

// Whether nothing is to be done until the area grows, or the device speaks.
bool device_sessions::is_settled(const session& s) const {
    return s.caught_up && !s.fork.would_double && !is_busy(s) && !intake_.has_work_for(s.id) &&
           s.acks.shared == looked_at_.vectors && s.acks.reported_bytes == s.flow.taken_bytes;
}

void device_sessions::check_invariants() const {
    table_.check_invariants();
    for (const auto& [id, s] : table_) WEFT_CHECK(active_.contains(id) || is_settled(s));
    intake_.check_invariants();
    roll_call_.check_invariants(table_);
}

// The log behind a snapshot is kept with it. So a slow device must not keep a snapshot for ever.
bool device_sessions::is_fetched(log_index snapshot) const {
    auto since = first_served_.find(snapshot);
    if (since != first_served_.end() &&
        history_.logged_bytes() - since->second > options_.log_bytes_max)
        return false;
    return std::ranges::any_of(active_, [&](session_id id) {
        const session& s = table_.at(id);
        if (!s.state.serving || s.state.serving->at != snapshot) return false;
        return s.flow.undrained_bytes > 0 ||
               step_.now.ms_since(s.state.last_served_at) < limits::transfer_stall_ms;
    });
}

} // namespace weft
