#include "recovery/archive/local_moment.hpp"

#include "clock/time_text.hpp"
#include "recovery/archive/contacts.hpp"
#include "replica/member/engine_port.hpp"

#include <set>

namespace weft {
namespace {

constexpr std::size_t scanned_bytes = 1U << 20U; // of the log, in one task of the loop

error not_here(const std::string& what) {
    return {errc::not_found, "this replica's own log does not reach back to " + what};
}

// The newest mark that is not `too_new`, and whose clock is not doubted. Marks are found by their places in
// the log, and get later with them.
result<std::optional<time_mark>> newest_mark(mark_store& marks, log_index end,
                                             const std::function<bool(const time_mark&)>& too_new) {
    std::optional<time_mark> best;
    log_index low{};
    log_index high = next(end);
    while (low < high) {
        auto middle =
            log_index{(static_cast<std::uint64_t>(low) + static_cast<std::uint64_t>(high)) / 2};
        auto some = marks.read(middle, 1);
        if (!some) return fail(some.error());
        if (some->empty() || too_new(some->front())) {
            high = middle;
            continue;
        }
        low = next(some->front().at);
        if (!some->front().clock_doubted) best = std::move(some->front());
    }
    return best;
}

// A state or a difference adds nothing to the log, so later marks at the same place can have more.
result<std::optional<time_mark>> newest_mark(mark_store& marks, log_index end,
                                             std::uint64_t wall_ms) {
    constexpr std::size_t marks_at_one_place_max = 1'000;
    auto best =
        newest_mark(marks, end, [&](const time_mark& one) { return one.wall_ms > wall_ms; });
    if (!best || !*best) return best;
    auto later = marks.read((*best)->at, marks_at_one_place_max);
    if (!later) return fail(later.error());
    for (time_mark& one : *later) {
        if (one.at != (*best)->at || one.wall_ms > wall_ms) break;
        if (!one.clock_doubted) *best = std::move(one);
    }
    return best;
}

// Whether some mark up to that time was made after the clock had been set back.
result<bool> went_back_to(mark_store& marks, std::uint64_t wall_ms) {
    auto all = marks.read(log_index{}, SIZE_MAX);
    if (!all) return fail(all.error());
    std::uint64_t latest_ms = 0;
    for (const time_mark& one : *all) {
        if (one.clock_doubted) continue;
        if (one.wall_ms <= wall_ms && one.wall_ms + contact_slack_ms < latest_ms) return true;
        latest_ms = std::max(latest_ms, one.wall_ms);
    }
    return false;
}

// Whether other full members may have had changes at that time which came here only later.
bool may_have_been_away(engine_port& member, std::uint64_t wall_ms) {
    if (member.other_full_members().empty()) return false;
    bool is_linked = false;
    for (const peer_session& s : member.sessions()) {
        if (s.is_partial) continue;
        if (wall_ms + static_cast<std::uint64_t>(member.now().ms_since(s.opened)) <
            member.wall_ms())
            return true;
        is_linked = true;
    }
    return !is_linked;
}

// The operations that may have come with a link that is younger than some time.
struct caught_up_part {
    version_vector after;
    version_vector upto;

    [[nodiscard]] bool has(dot one) const { return upto.covers(one) && !after.covers(one); }
};

caught_up_part caught_up_since(engine_port& area, std::uint64_t wall_ms) {
    const instant now = area.now();
    const std::uint64_t now_ms = area.wall_ms();
    const instant since = now.after_ms(-static_cast<std::int64_t>(now_ms - wall_ms));
    const auto span = area.catching_up_after(since);
    if (!span) return {};
    auto had_at = [&](instant at) -> std::optional<version_vector> {
        if (at >= now) return std::nullopt;
        auto mark = newest_mark(area.marks(), area.log().end(),
                                now_ms - static_cast<std::uint64_t>(now.ms_since(at)));
        return mark && *mark ? std::optional((*mark)->vector()) : std::nullopt;
    };
    // A peer may have been catching up itself, and pass changes on a little later.
    constexpr std::int64_t relaying_ms = 10'000;
    instant end = span->second.after_ms(contact_slack_ms);
    bool is_linked = false;
    for (const peer_session& s : area.member()->sessions()) {
        if (s.is_partial || s.opened <= since) continue;
        is_linked = true;
        end = std::max(end, s.opened.after_ms(relaying_ms));
    }
    caught_up_part out{had_at(span->first).value_or(version_vector()),
                       had_at(end).value_or(area.position().applied)};
    if (!is_linked) out.upto.meet(area.brought());
    return out;
}

// This member cannot see whether the link between those two was down. Without a list of members, it knows
// some only by their links or their changes.
bool knows_two_others(engine_port& area) {
    const std::vector<std::string> full = area.member()->other_full_members();
    std::set<std::string> all(full.begin(), full.end());
    for (const peer_session& s : area.member()->sessions()) {
        if (!s.is_partial) all.insert(s.name);
    }
    for (engine_port* one : {&area, area.member().get()}) {
        for (const auto& [id, writer] : one->origins()) {
            if (!writer.is_partial && !is_device_name(writer.name)) all.insert(writer.name);
        }
    }
    all.erase(area.options().name);
    return all.size() > 1;
}

error cannot_date(dot change, std::uint64_t wall_ms) {
    return {errc::not_found,
            "this member has not been linked with the others ever since " + time_text(wall_ms) +
                ", so it cannot tell whether they had the change " + to_string(change) +
                " of a device by then. Revert at a member that has been, or name a change with "
                "--before"};
}

} // namespace

void local_moment::find(callback done) {
    done_ = std::move(done);
    auto engine = engine_.lock();
    if (!engine) return;
    if (!engine->area().empty() || wanted_.before.empty()) refuse_before_state(*engine);
    if (!wanted_.before.empty()) {
        auto change = parse_dot(wanted_.before);
        if (!change) return done_(fail(not_a_change(wanted_.before)));
        return find_change(*engine, *change);
    }
    if (auto vector = parse_vector(wanted_.at)) return done_(moment{std::move(*vector), {}});
    auto time = parse_time(wanted_.at, engine->wall_ms());
    if (time && *time > engine->wall_ms())
        return done_(fail(errc::invalid_argument, "'" + wanted_.at + "' is in the future"));
    if (time) return find_time(*engine, *time);
    if (!check_backup_name(wanted_.at)) return done_(fail(time.error()));
    done_(fail(errc::not_found, time.error().detail + "; perhaps it is a backup's name"));
}

// A member may write in an area before the area's state has come. Its marks and its log of that time lack
// what others had, and a revert to them would delete that. A time before a later state or difference is
// refused too, because that does not say which of its changes are older. The moment before a change is simply
// what was here then.
void local_moment::refuse_before_state(engine_port& engine) {
    if (parse_vector(wanted_.at)) return;
    version_vector of_others;
    for (const auto& [id, writer] : engine.origins()) {
        if (writer.name != engine.options().name) of_others.advance(id, 1);
    }
    done_ = [done = std::move(done_), area = engine.area(), came = engine.position().floor,
             of_others, is_partial = engine.options().is_partial()](result<moment> found) {
        if (!found || found->upto.covers(came)) return done(std::move(found));
        // A partial member gets no change of another member before the first state.
        bool had_area = !is_partial || std::ranges::any_of(found->upto.entries(), [&](auto e) {
            return of_others.at(e.replica) > 0;
        });
        if (found->change && had_area) return done(std::move(found));
        done(fail(
            errc::not_found,
            "this member got " + (area.empty() ? "its data" : "area '" + area + "'") +
                " only after that moment, or has since taken a state or a "
                "difference in place of its changes. Revert at another member, or with --archive"));
    };
}

void local_moment::find_time(engine_port& engine, std::uint64_t wall_ms) {
    auto went_back = engine.options().is_partial() ? went_back_to(engine.marks(), wall_ms) : false;
    if (!went_back) return done_(fail(went_back.error()));
    if (*went_back) {
        return done_(
            fail(errc::not_found, "this member's clock was set back, so it cannot tell what it "
                                  "had at " +
                                      time_text(wall_ms) + ": revert at a full member"));
    }
    auto mark = newest_mark(engine.marks(), engine.log().end(), wall_ms);
    auto soon = newest_mark(engine.marks(), engine.log().end(), wall_ms + contact_slack_ms);
    if (!mark || !soon) return done_(fail((mark ? soon : mark).error()));
    if (!*mark || (*mark)->at < engine.log().first()) {
        error why = not_here(time_text(wall_ms));
        auto oldest = engine.marks().read(engine.log().first(), 1);
        if (oldest && !oldest->empty()) // a whole second at which there is something
            why.detail += "; it begins at " + time_text(oldest->front().wall_ms + 999);
        return done_(fail(std::move(why)));
    }
    at_ = (*mark)->at;
    found_.upto = (*mark)->vector();
    (*mark)->wall_ms = wall_ms;
    found_.marks = {std::move(**mark)};
    found_.wall_ms = wall_ms;
    std::vector<contact> known = noted_contacts(engine.member()->files());
    for (contact& one : known) one.until_ms = one.lasts ? UINT64_MAX : one.until_ms;
    std::map<replica_id, stamp_trust> trusts;
    version_vector came_soon = *soon ? (*soon)->vector() : found_.upto;
    std::set<replica_id> of_devices;
    for (const auto& [id, writer] : engine.origins()) {
        if (is_device_name(writer.name)) of_devices.insert(id);
        stamp_trust& trust = trusts[id] = trust_in(known, writer.name, wall_ms);
        if (trust.was_linked) trust.last = came_soon.at(id);
    }
    // The stamp of a device dates nothing, but it may show that this member's marks are too late.
    // So may its arrival with a new link, whatever its stamp says.
    const caught_up_part came_with_link = caught_up_since(engine, wall_ms);
    const bool was_away = may_have_been_away(*engine.member(), wall_ms);
    const bool has_peers = !engine.member()->sessions().empty();
    const bool has_distant_links = knows_two_others(engine);
    auto doubted = std::make_shared<std::map<replica_id, std::uint64_t>>();
    if (was_away || !came_with_link.upto.empty()) {
        done_ = [done = std::move(done_), doubted, wall_ms](result<moment> found) {
            for (const auto& [id, first] : *doubted) {
                if (found && !found->upto.covers({id, first}))
                    return done(fail(cannot_date({id, first}, wall_ms)));
            }
            done(std::move(found));
        };
    }
    scan(
        [this, trusts, of_devices, doubted, came_with_link, was_away, has_peers, has_distant_links](
            const run_header& header, const shared_bytes& run) mutable -> result<bool> {
            if (header.who && is_device_name(header.who->member)) of_devices.insert(header.origin);
            if (of_devices.contains(header.origin)) {
                if (((has_peers && header.oldest.ms() + contact_slack_ms < found_.wall_ms) ||
                     (has_distant_links && !came_when_stamped(header))) &&
                    writes_keys(run))
                    misdated_.advance(header.origin, header.first);
                if ((was_away && header.oldest.ms() + contact_slack_ms < found_.wall_ms) ||
                    came_with_link.has({header.origin, header.first}))
                    (*doubted)[header.origin] = header.first;
                return false;
            }
            auto is_of_device = [&](dot cause) { return of_devices.contains(cause.replica); };
            if (auto added = found_.add_late(header, run, trusts[header.origin], is_of_device);
                !added)
                return fail(added.error());
            return false;
        },
        false);
}

bool local_moment::writes_keys(const shared_bytes& run) const {
    const auto decoded = decode_run(run.view);
    return !decoded || std::ranges::any_of((*decoded)->operations, [this](const operation& op) {
        return keys_(op.path.front());
    });
}

// Of the run at `at_`. If not, it was delayed or its clock is wrong, and a delay can hide behind a fast
// clock.
bool local_moment::came_when_stamped(const run_header& header) {
    const std::uint64_t came_ms = arrivals_.of_run_before(next(at_), *engine_.lock()).ms();
    const std::uint64_t stamp_ms = header.oldest.ms();
    return std::max(came_ms, stamp_ms) - std::min(came_ms, stamp_ms) <= contact_slack_ms;
}

// What came as a state is in no run of the log. It belongs to the moment if a change before the moment builds
// on it, or if a mark before the moment has it.
void local_moment::find_change(engine_port& engine, dot operation) {
    at_ = engine.log().first();
    found_.upto = engine.log().floor();
    bool took_state = !found_.upto.covers(engine.position().floor);
    scan(
        [this, operation, took_state](const run_header& header,
                                      const shared_bytes& run) -> result<bool> {
            bool holds_it = header.origin == operation.replica &&
                            header.first <= operation.counter && operation.counter < header.end;
            if (!holds_it && !took_state) {
                found_.upto.advance(header.origin, header.end - 1);
                return false;
            }
            auto decoded = decode_run(header, run.view);
            if (!decoded) return fail(decoded.error());
            for (const change_view& change : (*decoded)->changes) {
                for (const auto& e : change.dependencies) found_.upto.advance(e.replica, e.counter);
                if (holds_it && operation.counter < change.end) break;
                found_.upto.advance(header.origin, change.end - 1);
            }
            if (!holds_it) return false;
            if (auto added = took_state ? add_mark_before(operation) : result<void>(); !added)
                return fail(added.error());
            found_.change = weft::find_change(**decoded, operation, found_.upto);
            return true;
        },
        true);
}

result<void> local_moment::add_mark_before(dot operation) {
    auto engine = engine_.lock();
    auto mark = newest_mark(engine->marks(), at_, [&](const time_mark& one) {
        return one.at > at_ || one.vector().covers(operation);
    });
    if (!mark) return fail(mark.error());
    if (*mark) found_.upto.join((*mark)->vector());
    // The run is in the log, but its change had come with the state before.
    if (found_.upto.covers(operation)) return fail(not_here("the change " + wanted_.before));
    return {};
}

void local_moment::scan(std::function<result<bool>(const run_header&, const shared_bytes&)> take,
                        bool must_end) {
    auto engine = engine_.lock();
    if (!engine || engine->closed()) return;
    if (at_ < engine->log().first()) return done_(fail(not_here("that moment any more")));
    if (at_ >= engine->log().end()) {
        return done_(must_end ? fail(not_here("the change " + wanted_.before))
                              : result<moment>(std::move(found_)));
    }
    auto runs = engine->log().read(at_, scanned_bytes);
    if (!runs) return done_(fail(runs.error()));
    for (const shared_bytes& run : *runs) {
        auto header = read_run_header(run.view);
        if (!header) return done_(fail(header.error()));
        auto ended = take(*header, run);
        if (!ended) return done_(fail(ended.error()));
        if (*ended) return done_(std::move(found_));
        at_ = next(at_);
    }
    engine->run().post([weak = weak_from_this(), take = std::move(take), must_end] {
        if (auto self = weak.lock()) self->scan(take, must_end);
    });
}

} // namespace weft
