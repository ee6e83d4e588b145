#include "replica/links/handshake.hpp"

#include "base/limits.hpp"
#include "replica/state/area_level.hpp"

#include <algorithm>

namespace weft {
namespace {

constexpr std::uint32_t all_codecs = 0b1111;
constexpr std::int64_t preface_wait_ms = 250;

// Whether the peer was heard a moment ago.
bool is_alive(const session& s, instant now) {
    return now.ms_since(s.last_heard) < std::int64_t{2} * limits::heartbeat_ms;
}

} // namespace

handshake::handshake(const engine_options& options, random_generator& random, step_context& step,
                     clocks& clocks, const member_formats& formats, const own_ids& ids,
                     durability& durability, const history& history, initial_sync& initial_sync,
                     membership& membership, peers& peers, sessions& sessions, interests& interests,
                     addresses& addresses, session_teardown& session_teardown, acks& acks,
                     forks& forks, format_exchange& format_exchange, const rights_claims& claims,
                     removals& removals)
    : options_(options), step_(step), clocks_(clocks), formats_(formats), ids_(ids),
      durability_(durability), history_(history), initial_sync_(initial_sync),
      membership_(membership), peers_(peers), sessions_(sessions), interests_(interests),
      addresses_(addresses), teardown_(session_teardown),
      peer_rules_(options, step, membership, peers, sessions, session_teardown), acks_(acks),
      forks_(forks), format_exchange_(format_exchange), claims_(claims), removals_(removals),
      nonce_(random.next()) {}

// ---- our side

void handshake::on_link_up(const link_up& up) {
    bool tries = up.peer && !peers_[*up.peer].tries.empty();
    if (up.peer) {
        peer_entry& p = peers_[*up.peer];
        // Paused, met on another link, or merged with another entry, while the dial was under way.
        if (!tries && (p.paused || p.session || p.url.empty())) {
            p.dialing.connecting = false;
            step_.ask(close_link{up.session});
            return;
        }
    }
    if (options_.is_device() && options_.is_common() &&
        !up.peer) // only members that it dials get its token
        return step_.ask(close_link{up.session});
    if (sessions_.size() >= limits::peers_max) {
        step_.ask(close_link{up.session});
        step_.report_rate_limited(severity::warning, "session.refused", up.url,
                                  "too many sessions");
        if (up.peer) {
            peer_entry& p = peers_[*up.peer];
            p.dialing.connecting = false;
            p.tries.clear();
            peers_.schedule_dial(p, true);
        }
        return;
    }
    session s;
    s.id = up.session;
    s.peer = up.peer;
    s.dialed = up.peer.has_value();
    s.tries = tries;
    s.url = up.url;
    s.certified = up.certified;
    s.beats.timeouts = up.timeouts;
    s.opened = s.last_heard = step_.now;
    s.beats.next_heartbeat = step_.now.after_ms(limits::heartbeat_ms);
    s.interest.next_repair = step_.now.after_ms(limits::repair_ms);
    session& kept = sessions_.add(std::move(s));
    // On the first dial of a URL we let the peer say Hello first. It may be linked with us already under
    // another URL, and would take our Hello as a request to replace that link. The same holds for a URL that
    // leads to another member, as one of several addresses may. But the other end of a cable learns only
    // from our Hello that we are there.
    peer_entry* dialed = sessions_.entry_of(kept);
    if (options_.is_device() || !options_.check_public(up.url) ||
        (dialed == nullptr && !had_quiet_link_))
        return greet(kept);
    if (dialed == nullptr) {
        kept.greeting.greets_at = step_.now.after_ms(preface_wait_ms);
    } else if (!tries && std::exchange(dialed->dialing.sends_preface, false)) {
        sessions_.send(kept, share_lists(kept));
    } else if (!dialed->name.empty() && !dialed->dialing.misleads && dialed->dialing.also.empty() &&
               !tries) {
        greet(kept);
    }
}

void handshake::on_dial_failed(const dial_failed& failed) {
    peer_entry& p = peers_[failed.peer];
    p.dialing.connecting = false;
    if (!p.tries.empty()) return addresses_.on_tried(p, failed.why);
    peers_.cannot_reach(p, failed.why, failed.lacks_scheme);
}

// Under `commit`, a crash may take the own runs that are not durable, and the next process uses their dots
// again. A peer that reads this Hello late, after it has got those, would take the old head for a fork.
std::vector<origin_state> handshake::stated_heads() const {
    std::vector<origin_state> out = history_.heads();
    const std::uint64_t durable = durability_.durable().at(ids_.id());
    const auto own = std::ranges::find(out, ids_.id(), &origin_state::origin);
    if (options_.sync != sync_policy::commit || own == out.end() || own->counter == durable)
        return out;
    const log_tail& tail = history_.tail();
    for (log_index at = std::max(durability_.durable_end(), tail.begin()); at < tail.end();
         at = next(at)) {
        const logged_run& run = tail.at(at);
        if (run.origin != ids_.id() || run.first != durable + 1) continue;
        if (durable == 0) {
            out.erase(own);
        } else if (const auto header = read_run_header(run.bytes.view)) {
            *own = {ids_.id(), durable, header->previous};
        }
        break;
    }
    return out;
}

hello_message handshake::make_hello() const {
    hello_message hello;
    hello.protocol_min = hello.protocol_max = protocol_version;
    hello.cluster = options_.cluster;
    hello.id = ids_.id();
    hello.name = options_.name;
    hello.process_nonce = nonce_;
    hello.codecs = all_codecs;
    hello.features = feature_checks | feature_election | feature_bare_runs | feature_consent |
                     feature_address | feature_areas | feature_presence | feature_forks |
                     feature_pieces | feature_differences | feature_quiet | feature_ends_offers |
                     feature_attachments | feature_many_parts |
                     (options_.is_common() ? feature_comparisons | feature_stored_rules : 0) |
                     stated_features_ | (options_.is_partial() ? 0 : feature_full);
    if (options_.is_common() && !options_.is_device())
        hello.features |= feature_link_map | feature_detours;
    if (options_.is_common() && initial_sync_.polls()) hello.features |= feature_is_new;
    if (options_.is_common() && initial_sync_.is_on_its_way())
        hello.features |= feature_state_comes;
    if (options_.line == line_kind::metered) {
        hello.features |= feature_metered;
        hello.keep_alive_ms = static_cast<std::uint32_t>(options_.keep_alive_ms);
    } else if (rare_pings_ms() > 0) {
        hello.features |= feature_rare_pings;
        hello.keep_alive_ms = rare_pings_ms();
    }
    if (options_.catch_up == catch_up_policy::log || !options_.archive.url.empty())
        hello.features |= feature_wants_log;
    if (options_.catch_up == catch_up_policy::difference)
        hello.features |= feature_wants_difference;
    hello.clock = clocks_.last();
    hello.floor = history_.floor();
    hello.rules_version = options_.conflict_rules.version();
    hello.rules_revision = options_.conflict_rules.revision();
    hello.formats = formats_.stated_in_hello();
    hello.applied = stated_heads();
    hello.rights.assign(ids_.rights().spendable().begin(), ids_.rights().spendable().end());
    std::erase(hello.rights, ids_.id());
    hello.claims = claims_.claimed_ids();
    for (auto* ids : {&hello.rights, &hello.claims})
        ids->resize(std::min(ids->size(), limits::vector_entries_max));
    hello.cluster_id = membership_.listed().id;
    hello.joins = !membership_.listed().exists && !options_.join.empty();
    if (addresses_.own().url().size() <= limits::url_bytes_max) hello.url = addresses_.own().url();
    hello.region = options_.region;
    hello.observer = options_.observes();
    return hello;
}

void handshake::greet(session& s) {
    if (std::exchange(s.greeting.greeted, true)) return;
    s.greeting.greets_at = instant::never();
    s.greeting.greeted_at = step_.now;
    s.beats.sent_formats = formats_.revision();
    hello_message hello = make_hello();
    if (s.greeting.omits_floor) hello.floor = {};
    s.greeting.sent_floor = hello.floor;
    s.greeting.sent_features = hello.features;
    s.greeting.sent_rules_version = hello.rules_version;
    if (s.sent(feature_state_comes)) said_state_comes_ = true;
    hello.named = sessions_.is_named_peer(s);
    if (options_.is_device() && options_.is_common()) {
        hello.token = options_.device_token;
        hello.url = sessions_.entry_of(s)->url;
    }
    sessions_.send(s, std::move(hello));
}

void handshake::greet_newcomers_again() {
    if (initial_sync_.is_on_its_way() || !std::exchange(said_state_comes_, false)) return;
    teardown_.drop_those(
        [](const session& s) {
            return s.sent(feature_state_comes) && (!s.open || s.has(feature_is_new));
        },
        {errc::closed, "this member has its state now, and says so in its next Hello"}, false);
}

void handshake::refuse(session& s, const error& why) {
    step_.report_rate_limited(severity::warning, "session.refused", s.url, why.detail);
    greet(s); // so that the peer sees the same
    teardown_.drop(s.id, why, true);
}

// ---- the peer's Hello

void handshake::on_hello(session& s, const hello_message& hello) {
    agree_on_quiet(s, hello);
    if (!s.dialed) greet(s);
    // A device knows its members by their key. A restore may have given their cluster a new name.
    const std::string& cluster = options_.is_device() ? hello.cluster : options_.cluster;
    hello_verdict verdict =
        judge_hello(hello, s,
                    {cluster, membership_.listed().id, options_.name, ids_.id(), nonce_,
                     history_.applied(), sessions_.is_named_peer(s) || is_cofounder(hello)});
    if (verdict.refused) return refuse(s, *verdict.refused);
    if (verdict.is_own && !options_.check_public(s.url))
        return refuse(s, {errc::unreachable, "the line echoes, or leads to this member itself"});
    if (verdict.is_own) return leave_out(s);
    if (leads_elsewhere(s, hello)) return;
    const auto level = level_of_peer(hello);
    if (!level) return refuse(s, level.error());
    if (auto reads = check_reads_area(history_.objects(), options_.area, hello.name, *level);
        !reads && options_.is_common())
        return refuse(s, reads.error());
    s.greeting.reads = *level;
    if (removals_.keeps_out(hello.name, hello.id, hello.rights)) {
        greet(s);
        s.greeting.held = hello;
        return removals_.notify(s);
    }
    // A new node would carry what this member wrote after its removal into the cluster.
    if (options_.is_common() && !options_.rejoin && membership_.knows_removal() &&
        membership_.listed().find(hello.name) == nullptr)
        return refuse(s, {errc::unreachable,
                          "'" + options_.name +
                              "' is no member of its cluster any more: join at another member"});
    format_exchange_.learn(s, hello);
    if (duplicates_.found(hello, sessions_.all(), step_.now)) return refuse_duplicate_ids(s, hello);
    if (!leave_join_address(s, hello) || !settle_other_links(s, hello)) return;
    greet(s);
    if (enter(s, hello)) open(s, hello);
}

// Members that start together may each begin a list, before a second link between them comes up.
bool handshake::is_cofounder(const hello_message& hello) const {
    auto known = peers_.named(hello.name);
    return known && peers_[*known].is_cofounder && peers_[*known].id == hello.id;
}

// Of two empty full members that join each other, the one with the lower name begins the list.
bool handshake::begins_list_for(const hello_message& hello) const {
    if (!hello.joins || membership_.listed().exists) return false;
    return options_.join.empty() || !hello.applied.empty() || !history_.applied().empty() ||
           (hello.features & feature_full) == 0 || options_.name < hello.name;
}

// Takes a link from the address to join by at which it was dialed. False if `s` was closed as needless.
bool handshake::leave_join_address(session& s, const hello_message& hello) {
    peer_entry* address = sessions_.entry_of(s);
    if (address == nullptr || !address->joins) return true;
    std::optional<peer_id> member = peers_.named(hello.name);
    bool is_linked = std::ranges::any_of(sessions_, [&](const auto& e) {
        return e.second.open && e.second.greeting.nonce == hello.process_nonce;
    });
    // Just after a start, all are missing.
    const auto missing = peers_.reach.missing().find(hello.name);
    s.greeting.finds_missing = membership_.listed().shape.allows_search() &&
                               missing != peers_.reach.missing().end() &&
                               step_.now.ms_since(missing->second) >= limits::search_after_ms;
    bool is_unplanned = address->dialing.is_patient && membership_.is_listed() &&
                        !s.greeting.finds_missing &&
                        membership_.listed().find(hello.name) != nullptr &&
                        !(member && peers_[*member].plan.should_link);
    bool is_needless = is_linked || is_unplanned || (member && peers_[*member].paused);
    address->last_error.reset();
    address->dialing.connecting = false;
    address->dialing.led_to = hello.name;
    address->dialing.refusals = member ? peers_[*member].dialing.refusals : 0;
    peers_.schedule_dial(*address, is_needless);
    membership_.mark(stale::links);
    s.greeting.by_join = true;
    s.peer = is_needless ? std::nullopt : member;
    if (is_needless) teardown_.drop(s.id, {errc::closed, "the link is not needed"}, false);
    return !is_needless;
}

// Two live processes have one replica id: neither keeps a link.
void handshake::refuse_duplicate_ids(session& s, const hello_message& hello) {
    error why = two_with_one_id(hello.id, "'" + hello.name + "'");
    std::vector<session_id> its;
    for (const auto& [id, other] : sessions_) {
        if (other.open && other.their_id == hello.id) its.push_back(id);
    }
    for (session_id id : its) {
        duplicates_.note_replaced(sessions_.at(id), step_.now);
        teardown_.drop(id, why, true);
    }
    refuse(s, why);
}

// Leaves one link with the member that says this Hello. False if `s` was closed.
bool handshake::settle_other_links(session& s, const hello_message& hello) {
    session* stays = nullptr;
    std::vector<session_id> replaced;
    for (auto& [id, other] : sessions_) {
        if (id == s.id || !other.open) continue;
        switch (judge_links(hello, s, other, is_alive(other, step_.now), ids_.id())) {
            case two_links::unrelated: break;
            case two_links::name_taken:
                refuse_second(s, "two live replicas call themselves '" + hello.name + "' (" +
                                     to_string(hello.id) + " and " + to_string(other.their_id) +
                                     "); give each member its own name");
                return false;
            case two_links::second_url: drop_second_url(s, hello, other); return false;
            case two_links::older_stays:
                if (stays == nullptr) stays = &other;
                break;
            case two_links::newer_stays: replaced.push_back(id); break;
        }
    }
    if (stays != nullptr) {
        give_way(s, hello, *stays);
        return false;
    }
    for (session_id id : replaced) {
        session& other = sessions_.at(id);
        if (other.greeting.nonce != hello.process_nonce) {
            duplicates_.note_replaced(other, step_.now);
        } else if (peer_entry* entry = sessions_.entry_of(other);
                   entry != nullptr && entry->session == id) {
            entry->session = s.id; // the member was not lost
        }
        teardown_.drop(id, {errc::closed, "replaced by a newer link with " + hello.name}, false);
    }
    return true;
}

void handshake::refuse_second(session& s, const std::string& why) {
    step_.report_rate_limited(severity::warning, "session.refused", s.url, why);
    teardown_.drop(s.id, {errc::invalid_argument, why}, true);
}

void handshake::drop_second_url(session& s, const hello_message& hello, const session& other) {
    if (!membership_.follows_list()) {
        return refuse_second(s, "it leads to '" + hello.name + "', which is linked as " +
                                    other.url + " already; remove one of the two URLs");
    }
    // The list has a URL for that member, so this one is dialed only when a link is missing.
    peer_entry& alias = *sessions_.entry_of(s);
    alias.given = false;
    alias.joins = alias.name.empty();
    alias.dialing.led_to = hello.name;
    if (alias.joins) alias.plan = {};
    membership_.mark(stale::count);
    membership_.mark(stale::links);
    teardown_.drop(s.id, {errc::closed, "it is linked as " + other.url}, false);
}

// Closes `s` for another link with the same process.
void handshake::give_way(session& s, const hello_message& hello, session& stays) {
    if (s.peer) { // the configured entry learns who is there, and need not dial
        peer_entry& p = peers_[*s.peer];
        peers_.meet(p, hello);
        if (stays.peer && stays.peer != s.peer) peers_.merge(*stays.peer, *s.peer);
        stays.peer = s.peer;
        sessions_.note_durable(stays);
        p.session = stays.id;
        membership_.mark(stale::count);
        membership_.note_news(); // areas count the member by its name from now on
    }
    teardown_.drop(s.id, {errc::closed, "a second link with " + hello.name + " is not needed"},
                   false);
}

// Gives the session its entry in the peer table. False if `s` was closed.
bool handshake::enter(session& s, const hello_message& hello) {
    if (!s.peer) {
        s.peer = peers_.named(hello.name);
        if (!s.peer) {
            s.peer = peers_.free_entry(sessions_.used_entries());
            if (!s.peer) {
                refuse(s, {errc::over_limit, "too many peers"});
                return false;
            }
            peers_[*s.peer].url = s.url;
        }
    } else if (auto other = peers_.named(hello.name); other && *other != *s.peer) {
        peers_.merge(*other, *s.peer); // the peer dialed us before; now we know its URL
    }
    peer_entry& entry = peers_[*s.peer];
    peers_.meet(entry, hello);
    if (!entry.paused) return true;
    teardown_.drop(s.id, {errc::closed, "replication with '" + hello.name + "' is paused here"},
                   true);
    return false;
}

void handshake::open(session& s, const hello_message& hello) {
    peer_entry& entry = peers_[*s.peer];
    entry.session = s.id;
    if (s.dialed && !s.greeting.by_join) entry.dialing.connecting = false;
    if (s.dialed && entry.is_at(s.url)) entry.dialing.misleads = false;
    entry.dialing.passed_over.clear();
    entry.ever_open = true;
    entry.may_not_count_us = s.greeting.by_join;
    entry.stopped = false;
    entry.dialing.failures = 0;
    peers_.note_away(entry, false);
    if (hello.joins && !membership_.listed().exists) entry.is_cofounder = true;
    if (begins_list_for(hello)) membership_.begin_list();
    if (membership_.follows_list()) membership_.mark(stale::links);
    if (!entry.listed) membership_.mark(stale::count);
    entry.last_error.reset();
    entry.blocked.reset();
    entry.lag.lacks_since.reset();
    version_vector has = vector_of(hello.applied);
    if (!entry.counted_as.empty())
        durability_.of_members().has_at_most(entry.counted_as, has); // it may have lost its disk
    initial_sync_.meet(hello.name, has, (hello.features & feature_state_comes) != 0);

    s.open = true;
    membership_.note_news();
    s.take_hello(hello, history_.applied(), history_.tail().end());
    s.greeting.gives_whole =
        !options_.is_common() && options_.is_partial() && initial_sync_.awaits();
    s.lag.probe_stale = true;
    bool may_offer = s.is_full() && s.has(feature_offers);
    if (may_offer && options_.is_common() && !options_.is_partial())
        initial_sync_.meet_area_giver();
    s.beats.keep_alive_ms = keep_alive_ms(hello);
    entry.dialing.sends_preface = s.is_quiet();
    s.beats.is_prompt = s.has(feature_rare_pings) && rare_pings_ms() > 0;
    if (s.beats.is_prompt) s.beats.keep_alive_ms = rare_pings_ms();
    if (std::exchange(entry.dialing.idle.nonce, hello.process_nonce) != hello.process_nonce)
        entry.dialing.idle.cut_after_ms = 0;
    if (entry.dialing.idle.keep_alive_ms > 0)
        s.beats.keep_alive_ms = std::min(s.beats.keep_alive_ms, entry.dialing.idle.keep_alive_ms);
    s.greeting.joins = hello.joins;
    bool knows_url = sessions_.is_named_peer(s) && options_.check_public(entry.url);
    s.greeting.states = {hello.url.empty() && knows_url ? entry.url : hello.url, hello.region};
    if (hello.observer) s.greeting.states.observer = true;
    entry.is_partial = s.is_partial();
    if (s.is_partial()) s.greeting.states.partial = true;
    peer_rules_.hear(s, hello.rules_version, hello.rules_revision);
    s.state.below_floor = interests_.below_floor(s);
    if (s.known.covers(history_.floor())) entry.fetching.reset(); // it needs no state
    s.sending.cursor = history_.tail().end();                     // its Interest will rewind it
    step_.report(severity::info, "session.open", hello.name + " (" + s.url + ")");
    // The clock in a Hello is only a hint; the stamps of the peer's changes decide.
    clocks_.observe(hello.clock);
    acks_.send_soon();
    if (options_.is_common()) addresses_.ask(s);
    if (forks_.check_hello(s, hello)) interests_.refresh();
}

// ---- URLs that lead elsewhere

void handshake::hear_tried(session& s, const message& incoming) {
    peer_entry* entry = sessions_.entry_of(s);
    const auto* hello = std::get_if<hello_message>(&incoming);
    const session* asks =
        entry != nullptr && entry->session ? sessions_.find(*entry->session) : nullptr;
    bool there =
        asks != nullptr && hello != nullptr && hello->process_nonce == asks->greeting.nonce;
    error why{errc::unreachable,
              s.url + (hello == nullptr ? ": it is refused there"
                                        : ": it leads to '" + hello->name + "'")};
    s.tries = false; // session_teardown::forget has nothing to tell
    teardown_.drop(s.id, {errc::closed, "the test of the URL is finished"}, false);
    if (entry != nullptr) addresses_.on_tried(*entry, there ? std::nullopt : std::optional(why));
}

// A URL led to this replica itself, as happens where all nodes have the same list of URLs. Such a URL is no
// peer, and counts as no member, unless the list of members has it for another one.
void handshake::leave_out(session& s) {
    peer_entry* dialed = sessions_.entry_of(s);
    const std::string url = s.url;
    s.peer.reset(); // what becomes of the entry is decided here
    teardown_.drop(s.id, {errc::closed, "it leads to this replica itself"}, false);
    if (dialed == nullptr) return;
    if (peers_.is_of_other_member(*dialed, options_.name))
        return peers_.mislead(*dialed, url, "this replica itself");
    if (!std::exchange(dialed->dialing.led_here, true))
        step_.report(severity::info, "peer.self",
                     dialed->url + " leads to this replica itself: it counts as no other member");
    if (dialed->joins && std::ranges::count(options_.listen, dialed->url) == 0) {
        // A load balancer may lead to another member next time.
        dialed->dialing.connecting = false;
        dialed->last_error.reset();
        membership_.mark(stale::links);
        peers_.schedule_dial(*dialed, true);
        return;
    }
    if (dialed->configured) durability_.of_members().remove_member(dialed->counted_as);
    *dialed = {};
    membership_.mark(stale::count);
    membership_.note_news();
}

// Handles a URL of one member that led to another member. The link is kept, unless there is one with that
// other member already. True if `s` was closed.
bool handshake::leads_elsewhere(session& s, const hello_message& hello) {
    peer_entry* entry = sessions_.entry_of(s);
    if (entry == nullptr || !s.dialed || !peers_.is_of_other_member(*entry, hello.name))
        return false;
    peers_.mislead(*entry, s.url, "'" + hello.name + "'");
    s.peer = peers_.named(hello.name);
    bool linked = std::any_of(sessions_.begin(), sessions_.end(), [&](const auto& e) {
        const session& other = e.second;
        return other.open && other.their_id == hello.id &&
               other.greeting.nonce == hello.process_nonce && is_alive(other, step_.now);
    });
    // A peer that got our Hello replaces the older link, so we must do the same.
    if (!linked || s.greeting.greeted) return false;
    s.peer.reset();
    teardown_.drop(s.id, {errc::closed, "there is a link with '" + hello.name + "'"}, false);
    return true;
}

} // namespace weft
