#include "replica/primary/election_core.hpp"

#include <algorithm>
#include <utility>
#include <variant>

namespace weft {

election_core::election_core(const engine_options& options, std::uint64_t seed, hard_state on_disk,
                             instant now)
    : context_{options}, raft_(seed) {
    raft_.start(std::move(on_disk), now);
}

std::vector<election_effect> election_core::step(election_event happened) {
    context_.readings = happened.readings;
    std::visit([this](auto& what) { on(what); }, happened.what);
    return std::exchange(context_.effects, {});
}

// ---- events from outside

void election_core::on(election_started&) { bootstrap_.start(); }

void election_core::on(election_stopped& what) {
    if (std::exchange(stopped_, true)) return;
    if (what.cleanly) {
        raft_.resign(context_.now());
        links_.send(raft_.take_output().send, leader_.load());
        jobs_.forbid(record_.newest().settings.stop_ms);
    }
    callers_.close_requests();
    proofs_.close();
    bootstrap_.stop();
    callers_.close_note();
}

void election_core::on(election_due&) { begin_round(); }

void election_core::on(cluster_changed& what) {
    if (stopped_) return;
    cluster_ = std::move(what.view);
    const hard_state& mine = raft_.state();
    const primary_record& copy = cluster_.copy;
    bool disabled = copy.off && copy.group == mine.group && copy.at >= mine.newest.at;
    bool over = copy.group > mine.group || disabled;
    if (mine.group != 0 && (over || cluster_.removed)) raft_.leave(context_.now());
    raft_.linked_with(links_.linked(), context_.now());
    links_.refresh();
    reporter_.invalidate();
    leader_.review_soon();
    begin_round();
}

void election_core::on(raft_received& what) {
    if (stopped_ || !links_.note_sender(what)) return;
    if (what.what.what == raft_step::announce) leader_.review_soon();
    if (!bootstrap_.consented_to_new_group() || what.what.group != raft_.state().group)
        raft_.take(what.what, context_.now());
    begin_round();
}

void election_core::on(votes_stored& what) {
    if (stopped_) return;
    if (votes_.on_stored(what)) return begin_round();
    set_timer();
}

void election_core::on(jobs_updated&) {
    jobs_.renew_soon();
    begin_round();
}

void election_core::on(member_awaited& what) {
    if (stopped_) return;
    catch_up_.on_answer(what);
    handover_.on_answer(what);
    leader_.on_answer(what);
    proofs_.on_answer(what);
    if (catch_up_.is_pending() || handover_.is_under_way()) leader_.review_soon();
    begin_round();
}

void election_core::on(own_fitness& what) {
    context_.fitness = std::move(what);
    leader_.review_soon();
    begin_round();
}

// ---- calls

void election_core::on(enable_called& what) {
    if (stopped_) return context_.reply_closed(std::move(what.callback));
    bootstrap_.enable(what);
}

void election_core::on(request_called& what) {
    if (stopped_) return context_.reply_closed(std::move(what.callback));
    callers_.request(what);
}

void election_core::on(leave_called& what) {
    closes_ = closes_ || what.closes;
    if (stopped_ || !leader_.step_down(what.closes))
        return context_.reply(std::move(what.callback), {});
    callers_.wait_for_handover(std::move(what.callback));
    begin_round();
}

void election_core::on(confirm_called& what) {
    if (stopped_) return context_.reply_closed(std::move(what.callback));
    proofs_.begin(what, serves());
    set_timer();
}

void election_core::on(note_called& what) {
    if (!callers_.add_note(what, stopped_)) return;
    leader_.review_soon();
    begin_round();
}

// ---- replies to effects

void election_core::on(election_resumed&) { continue_round(); }

void election_core::on(number_drawn& what) { bootstrap_.on_drawn(what.number); }

void election_core::on(links_polled& what) {
    cluster_.links = std::move(what.links);
    cluster_.applied = std::move(what.applied);
    cluster_.answered = std::move(what.answered);
}

void election_core::on(operation_polled& what) {
    cluster_.last_operation = what.last_operation;
    pass_output_on();
}

void election_core::on(registration_polled& what) { bootstrap_.on_polled(what); }

void election_core::on(consent_written& what) {
    if (bootstrap_.on_written(what)) begin_round();
}

void election_core::on(record_copied& what) {
    record_.on_copied(what);
    if (election_callback caller = bootstrap_.on_copied(what.outcome))
        callers_.wait_for_catch_up(std::move(caller));
}

void election_core::on(request_submitted& what) {
    if (callers_.on_submitted(what)) set_timer();
}

// ---- rounds

void election_core::begin_round() {
    if (next_stage_ != stage::idle) return;
    next_stage_ = stage::retry;
    continue_round();
}

void election_core::continue_round() {
    while (next_stage_ != stage::idle && !stopped_) {
        if (!context_.effects.empty()) return context_.add(resume_election{});
        next_stage_ = perform(next_stage_);
    }
}

election_core::stage election_core::perform(stage current) {
    switch (current) {
        case stage::idle: break;
        case stage::retry: votes_.retry_if_due(); return stage::bootstrap;
        case stage::bootstrap:
            refresh_record();
            bootstrap_.tick(votes_.has_failed());
            return stage::tick;
        case stage::tick:
            if (!is_passive()) raft_.tick(context_.now());
            votes_.watch_disk(record_.newest().settings.times, handover_.stops_work());
            return stage::flush;
        case stage::flush: flush(); return stage::lead;
        case stage::lead: return lead();
        case stage::review: return leader_.review(callers_.note()) ? stage::flush : stage::copy;
        case stage::copy:
            if (!raft_.leads()) leader_.end_term();
            record_.copy_if_due();
            return stage::allow;
        case stage::allow:
            jobs_.allow_or_forbid(closes_ || handover_.stops_work() || catch_up_.is_pending());
            return stage::renew;
        case stage::renew: jobs_.renew_if_due(handover_.stops_work()); return stage::publish;
        case stage::publish: reporter_.publish_if_changed(); return stage::reply;
        case stage::reply:
            callers_.answer_due(handover_.stops_work(), catch_up_.is_pending());
            proofs_.answer_due(serves());
            return stage::sleep;
        case stage::sleep: set_timer(); break;
    }
    return stage::idle;
}

election_core::stage election_core::lead() {
    refresh_record();
    if (raft_.leads()) catch_up_.advance();
    if (!raft_.may_propose()) return stage::copy;
    if (raft_.state().newest.at.term != raft_.state().term) {
        leader_.begin_term(bootstrap_.initial_record());
        return stage::flush;
    }
    if (!leader_.is_review_due()) return stage::copy;
    context_.add(poll_links{});
    return stage::review;
}

// Each message names this replica's newest operation, so that is read first.
void election_core::flush() {
    output_ = raft_.take_output();
    if (output_.send.empty()) return pass_output_on();
    context_.add(poll_operation{});
}

void election_core::pass_output_on() {
    raft::output out = std::exchange(output_, {});
    links_.send(std::move(out.send), leader_.load());
    if (out.store) votes_.store({out.store->first, std::move(out.store->second)});
}

void election_core::refresh_record() {
    if (record_.refresh()) reporter_.invalidate();
}

// Whether this replica must not ask for votes: it is no voter, is no longer wanted as one, or has consented
// to a new group.
bool election_core::is_passive() const {
    const hard_state& mine = raft_.state();
    if (mine.group == 0 || bootstrap_.consented_to_new_group()) return true;
    return cluster_.copy.at > mine.newest.at && cluster_.copy.group == mine.group &&
           !cluster_.wants_as_voter(context_.self());
}

void election_core::set_timer() {
    instant next = std::min({votes_.retry_at(), is_passive() ? instant::never() : raft_.deadline(),
                             leader_.deadline(), callers_.deadline(), proofs_.deadline(),
                             bootstrap_.deadline()});
    context_.add(set_election_timer{std::max(next, instant{context_.now().ns + 1})});
}

} // namespace weft
