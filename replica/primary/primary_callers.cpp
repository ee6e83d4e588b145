#include "replica/primary/primary_callers.hpp"

#include "base/limits.hpp"

#include <algorithm>
#include <utility>

namespace weft {

void primary_callers::request(request_called& call) {
    const primary_record& current = record_.current();
    result<void> valid = check_request(call.what);
    if (!valid || (!call.what.to.empty() && call.what.to == current.holder))
        return context_.reply(std::move(call.callback), std::move(valid));
    call.what.token = current.token;
    context_.add(submit_request{{std::move(call.what), context_.now().after_ms(call.timeout_ms),
                                 std::move(call.callback), current.failed.number}});
}

result<void> primary_callers::check_request(const primary_request& what) const {
    const primary_record& current = record_.current();
    if (current.group == 0 || current.off)
        return fail(errc::not_found,
                    "this cluster has no primary: 'weft primary enable' has it elect one");
    if (what.settings) {
        if (auto good = check(*what.settings); !good) return good;
    }
    if (what.to.empty() || what.to == current.holder) return {};
    if (std::ranges::count(current.wanted, what.to) == 0) {
        std::string voters;
        for (const std::string& name : current.wanted)
            voters += (voters.empty() ? "" : ", ") + name;
        return fail(errc::not_found, "no voter '" + what.to + "'; there are " + voters);
    }
    if (votes(what.to)) return {};
    return fail(errc::not_found, "'" + what.to +
                                     "' does not vote yet: voters come in pairs, once they "
                                     "are linked and caught up");
}

// False only if this replica knows that the member does not vote.
bool primary_callers::votes(const std::string& member) const {
    const std::vector<voter>& voters = raft_.state().newest.voters;
    if (!voters.empty() && cluster_.copy.at <= raft_.state().newest.at)
        return std::ranges::count(voters, member, &voter::member) > 0;
    const primary_record& copy = cluster_.copy; // this replica is no voter, and has only the copy
    return copy.voting.empty() || copy.at < record_.current().at ||
           std::ranges::count(copy.voting, member) > 0;
}

bool primary_callers::on_submitted(request_submitted& submitted) {
    if (!submitted.outcome) {
        context_.reply(std::move(submitted.request.callback), submitted.outcome);
        return false;
    }
    requests_.push_back(std::move(submitted.request));
    return true;
}

bool primary_callers::add_note(note_called& call, bool stopped) {
    if (stopped || !record_.is_primary() || call.text.size() > limits::runbook_bytes_max) {
        context_.reply(std::move(call.callback),
                       fail(errc::outdated,
                            "this replica is the primary no more, or the note is longer than " +
                                std::to_string(limits::runbook_bytes_max) + " bytes"));
        return false;
    }
    if (note_) context_.reply(std::move(note_->callback), {});
    note_ = std::move(call);
    return true;
}

void primary_callers::wait_for_handover(election_callback callback) {
    handover_waiters_.push_back(std::move(callback));
}

void primary_callers::wait_for_catch_up(election_callback callback) {
    catch_up_waiters_.push_back(std::move(callback));
}

void primary_callers::answer_due(bool handing_over, bool catching_up) {
    bool is_primary = record_.is_primary();
    const primary_record& committed = record_.committed();
    if (note_ && (!is_primary || (committed.runbook == note_->text &&
                                  committed.runbook_runs == note_->in_progress))) {
        context_.reply(std::exchange(note_, std::nullopt)->callback,
                       is_primary ? result<void>{}
                                  : fail(errc::outdated, "this replica is the primary no more"));
    }
    if (!is_primary || !handing_over) {
        for (election_callback& one : std::exchange(handover_waiters_, {}))
            context_.reply(std::move(one), {});
    }
    if (!catching_up) {
        for (election_callback& one : std::exchange(catch_up_waiters_, {}))
            context_.reply(std::move(one), {});
    }
    std::vector<answer_caller> answers; // they follow all requests that are written again
    std::erase_if(requests_, [&](pending_request& one) {
        std::optional<result<void>> outcome = poll(one);
        if (outcome) answers.push_back({std::move(one.callback), std::move(*outcome)});
        return outcome.has_value();
    });
    for (answer_caller& one : answers) context_.add(std::move(one));
}

std::optional<result<void>> primary_callers::poll(pending_request& one) {
    const primary_record& current = record_.current();
    primary_request& what = one.what;
    bool done = (what.to.empty() || what.to == current.holder) &&
                (!what.settings || *what.settings == current.settings) &&
                (!what.off || current.off) &&
                (what.runbook.empty() || current.runbook.starts_with(what.runbook));
    bool late = context_.now() >= one.until;
    if (done) {
        const bool serves =
            what.to.empty() || current.past.empty() || current.past.front().caught_up_ms != 0;
        if (serves) return result<void>{};
        if (!late) return std::nullopt;
        return result<void>(
            fail(errc::timed_out,
                 "'" + what.to +
                     "' is elected, and has not caught up yet: 'weft primary' there says why"));
    }
    if (!what.to.empty() && current.failed.to == what.to &&
        current.failed.number != one.failed_before)
        return result<void>(fail(errc::aborted, current.failed.why));
    if (current.token != what.token && !current.holder.empty()) { // there is another primary
        if (late || what.to.empty()) {
            return result<void>(
                fail(errc::outdated,
                     "'" + current.holder + "' became the primary meanwhile: ask again"));
        }
        what.token = current.token; // a transfer is requested again, of the new primary
        context_.add(write_request{context_.self(), what});
    }
    if (!late) return std::nullopt;
    return result<void>(
        fail(errc::timed_out,
             current.holder.empty()
                 ? "the voters have no leader that could do it: 'weft primary' shows how many are "
                   "reachable"
                 : "'" + current.holder + "' has not done it in time; it may do it yet"));
}

void primary_callers::close_requests() {
    for (pending_request& one : std::exchange(requests_, {}))
        context_.reply_closed(std::move(one.callback));
    for (auto* waiters : {&handover_waiters_, &catch_up_waiters_}) {
        for (election_callback& one : std::exchange(*waiters, {}))
            context_.reply_closed(std::move(one));
    }
}

void primary_callers::close_note() {
    if (note_) context_.reply_closed(std::exchange(note_, std::nullopt)->callback);
}

instant primary_callers::deadline() const {
    instant next = instant::never();
    for (const pending_request& one : requests_) next = std::min(next, one.until);
    return next;
}

} // namespace weft
