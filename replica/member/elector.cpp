#include "replica/member/elector.hpp"

#include "replica/core.hpp"
#include "replica/primary/election_core.hpp"
#include "replica/runtime/driver.hpp"
#include "replica/storage/log.hpp"

#include <algorithm>
#include <utility>
#include <variant>

namespace weft {
namespace {

cluster_view view_of_cluster(core& c, instant now) {
    cluster_view out;
    out.links = c.common->election_state.linked(now);
    out.answered = c.common->election_state.answered();
    out.copy = c.common->election_state.primary();
    out.requests = read_primary_requests(c.state());
    out.consents = read_consents(c.state());
    out.electorate = c.common->election_state.electorate(c.data.durability.of_members());
    out.last_operation = c.data.history.last_operation();
    out.applied = c.applied();
    out.distant = c.links.peers.reach.distant();
    // A metered member may have heard that a whole keep-alive ago.
    if (c.basics.options.line == line_kind::metered)
        std::erase_if(out.distant, [](const auto& e) { return !e.second; });
    out.removed = c.links.membership.is_removed();
    out.all_linked = c.links.membership.listed().shape.kind == plan_kind::mesh;
    for (const peer_entry& p : c.links.peers) {
        if (p.plan.should_link) out.planned.insert(p.name);
    }
    for (const listed_member& one : c.links.membership.listed().members) {
        if (one.what.metered && !c.links.membership.complete_mesh()) out.all_linked = false;
        out.listed[one.what.name] = one.what.partial   ? member_kind::partial
                                    : one.what.metered ? member_kind::metered
                                                       : member_kind::full;
        if (!one.service_url.empty()) out.service_urls[one.what.name] = one.service_url;
        if (!one.observer)
            out.members[one.what.name] = {one.what.name, one.what.region, one.priority,
                                          one.what.votes};
    }
    return out;
}

} // namespace

elector::elector(driver& of, std::unique_ptr<vote_store> votes, hard_state on_disk)
    : of_(of), votes_(std::move(votes)),
      election_(std::make_unique<election_core>(of.options(), of.environment().random.draw(),
                                                std::move(on_disk), of.now())),
      jobs_(of.environment().time, of.environment().events) {}

elector::~elector() = default;

// ---- events

void elector::start() {
    timer_ = of_.run().make_timer([weak = weak_from_this()] {
        if (auto self = weak.lock(); self && self->is_running()) self->happened(election_due{});
    });
    jobs_timer_ = of_.run().make_timer([weak = weak_from_this()] {
        auto self = weak.lock();
        if (!self || !self->is_running()) return;
        self->jobs_.tick();
        self->jobs_changed();
    });
    happened(election_started{});
    refresh_cluster();
}

void elector::stop(bool cleanly) {
    if (election_->stopped()) return;
    timer_.reset();
    jobs_timer_.reset();
    happened(election_stopped{cleanly});
}

void elector::refresh_cluster() {
    if (!is_running()) return;
    happened(cluster_changed{
        of_.on_loop([this] { return view_of_cluster(of_.unlocked_core(), of_.now()); })});
}

void elector::take(session_id from, const raft_message& what) {
    if (is_running()) happened(raft_received{from, what});
}

void elector::enable(const primary_settings& how, bool again, answer done) {
    refresh_cluster();
    result<void> possible;
    if (is_running())
        possible =
            of_.with_core([](core& c) { return c.common->election_state.check_may_bootstrap(); });
    happened(enable_called{how, again, std::move(possible), std::move(done)});
}

void elector::request(primary_request what, std::int64_t timeout_ms, answer done) {
    happened(request_called{std::move(what), timeout_ms, std::move(done)});
}

void elector::leave(answer done, bool closes) { happened(leave_called{std::move(done), closes}); }

void elector::confirm(std::uint64_t fencing_token, std::int64_t timeout_ms, answer done) {
    happened(confirm_called{fencing_token, timeout_ms, std::move(done)});
}

void elector::on_area_closes(driver& area) {
    const primary_status status = now();
    // A primary whose lease has lapsed may yet go on in the same term.
    const bool may_confirm = !status.past.empty() && status.past.front().to == of_.options().name;
    std::vector<std::string> voters;
    for (const voter_status& one : status.voters) {
        if (may_confirm) voters.push_back(one.name);
    }
    waits_.on_area_closes(area, voters);
}

void elector::note(std::string text, bool in_progress, answer done) {
    happened(note_called{std::move(text), in_progress, std::move(done)});
}

void elector::jobs_changed() {
    happened(jobs_updated{});
    follow_jobs();
}

void elector::follow_jobs() {
    published_.publish_jobs(jobs_.status());
    if (!is_running()) return;
    const instant next = jobs_.deadline();
    next == instant::never() ? jobs_timer_->cancel() : jobs_timer_->set(next);
    note_fitness(judge::jobs, jobs_.verdict());
}

void elector::note_fitness(judge by, own_fitness verdict) {
    if (!is_running() || verdicts_[by] == verdict) return;
    verdicts_[by] = std::move(verdict);
    happened(std::ranges::max_element(verdicts_, {}, [](const auto& e) {
                 return e.second.level;
             })->second);
}

void elector::happened(decltype(election_event::what) what) {
    for (election_effect& next : election_->step({take_readings(), std::move(what)}))
        std::visit([this](auto& one) { perform(one); }, next);
}

election_readings elector::take_readings() const {
    election_readings out{.now = of_.now(),
                          .wall_ms = of_.wall_ms(),
                          .busy_us = of_.pacer().busy_us(),
                          .jobs_running = jobs_.running(),
                          .jobs = jobs_.allowed()};
    if (!is_running()) return out; // the log may be closed
    out.log_end = of_.log().end();
    out.durable_end = of_.log().durable_end();
    return out;
}

// ---- effects outside the replica's core

void elector::perform(log_event& what) { of_.environment().events.on(what); }

void elector::perform(send_raft& what) {
    of_.links().table().send(what.session, std::move(what.what));
}

void elector::perform(store_votes& what) {
    votes_->store_later(what.what, [weak = weak_from_this(), what](const result<void>& outcome) {
        if (auto self = weak.lock(); self && self->is_running())
            self->happened(votes_stored{what.version, what.what, outcome});
    });
}

void elector::perform(allow_jobs& what) {
    jobs_.allow(what.fencing_token, what.which);
    follow_jobs();
}

void elector::perform(forbid_jobs& what) {
    jobs_.forbid(what.within_ms);
    follow_jobs();
}

void elector::perform(renew_jobs& what) { jobs_.renew(what.lease_end.ms_since(of_.now())); }

void elector::perform(publish_lease& what) { published_.set_lease_end(what.end); }

// The event sink and the subscribers may ask who the primary is, so they are called without the mutex.
void elector::perform(publish_primary& what) {
    std::vector<primary_callback> callbacks = published_.publish(what.status, what.notifies);
    if (what.logged) perform(*what.logged);
    for (const primary_callback& one : callbacks) one(what.status);
}

void elector::perform(answer_caller& what) { what.callback(std::move(what.outcome)); }

void elector::perform(set_election_timer& what) {
    if (!is_running()) return;
    if (what.when == instant::never()) return timer_->cancel();
    timer_->set(what.when);
}

void elector::perform(resume_election&) { happened(election_resumed{}); }

void elector::perform(draw_number&) { happened(number_drawn{of_.environment().random.draw()}); }

// ---- reads and writes of the replica's core

void elector::perform(poll_links&) {
    happened(of_.on_loop([this] {
        core& c = of_.unlocked_core();
        return links_polled{c.common->election_state.linked(of_.now()), c.applied(),
                            c.common->election_state.answered()};
    }));
}

template <class Wait>
void elector::begin_wait(const Wait& what) {
    of_.run().post([weak = weak_from_this(), what] {
        const auto self = weak.lock();
        if (!self || !self->is_running()) return;
        self->waits_.wait(what, [weak, number = what.number](const result<void>& outcome) {
            if (auto still = weak.lock(); still && still->is_running())
                still->happened(member_awaited{number, outcome});
        });
    });
}

void elector::perform(await_member& what) { begin_wait(what); }

void elector::perform(await_voters& what) { begin_wait(what); }

void elector::perform(poll_operation&) {
    happened(operation_polled{
        of_.on_loop([this] { return of_.unlocked_core().data.history.last_operation(); })});
}

void elector::perform(poll_registration& what) {
    instant from = of_.on_loop(
        [this] { return of_.unlocked_core().common->member_registration.writes_from(); });
    happened(registration_polled{std::move(what.wanted), from});
}

void elector::perform(write_consent& what) {
    auto outcome = of_.with_core(
        [&](core& c) { return c.common->election_state.state_consent(what.what, of_.wall_ms()); });
    happened(consent_written{std::move(what.what), std::move(outcome)});
}

void elector::perform(copy_record& what) {
    auto outcome = of_.with_core(
        [&](core& c) { return c.common->election_state.write_primary(what.what, of_.wall_ms()); });
    happened(record_copied{std::move(what.what), std::move(outcome)});
}

void elector::perform(write_request& what) {
    (void)of_.with_core([&](core& c) {
        return c.common->election_state.put_request(what.member, what.what, of_.wall_ms());
    });
}

void elector::perform(submit_request& what) {
    auto outcome = of_.with_core([&](core& c) {
        return c.common->election_state.put_request(of_.options().name, what.request.what,
                                                    of_.wall_ms());
    });
    happened(request_submitted{std::move(what.request), std::move(outcome)});
}

// ---- for any thread

primary_status elector::now() const { return published_.read(of_.environment().time); }

} // namespace weft
