#include "replica/resets/mender.hpp"

#include "base/reserved_key.hpp"
#include "base/shell_word.hpp"
#include "replica/afresh/given_up.hpp"
#include "replica/core.hpp"
#include "replica/runtime/driver.hpp"
#include "replica/state/fork_notes.hpp"
#include "replica/state/stored_rules.hpp"

#include <algorithm>

namespace weft {
namespace {

constexpr std::int64_t mender_poll_ms = 10;
constexpr std::int64_t mender_retry_ms = 1'000; // doubles with each failure in a row
constexpr std::int64_t retry_answer_ms = 20'000;
constexpr std::int64_t void_count_ms = 10'000; // their origin may write listed changes again

std::string area_option_of(const driver& engine) {
    return engine.is_common() ? "" : " --area " + word_for_shell(engine.area());
}

// Applies the valid runs that are not here yet, and keeps those whose causes are missing.
void apply_valid(core& c, set_aside& all) {
    std::erase_if(all.valid, [&](const shared_bytes& run) {
        run_header header = *read_run_header(run.view);
        result<taken_run> taken;
        c.data.history.parts().let_through(header.joint ? header.joint->number : 0,
                                           [&] { taken = c.data.history.take(header, run); });
        return taken && taken->what != run_outcome::missing_causes;
    });
}

} // namespace

mender::mender(driver& engine, std::unique_ptr<afresh_store> store,
               const std::optional<device_areas>& device)
    : engine_(engine), store_(std::move(store)), healing_(engine, device) {}

result<void> mender::start() {
    auto files = store_->read_aside();
    if (!files) return fail(files.error());
    for (const auto& file : *files) {
        auto all = decode_set_aside(file.second);
        if (!all) return fail(all.error().code, "void changes: " + all.error().detail);
        if (all->passed) {
            aside_[file.first] = std::move(*all);
            continue;
        }
        reset_summary summary;
        engine_.on_loop(
            [&] { pass(engine_.unlocked_core(), file.first, std::move(*all), summary); });
    }
    if (!files->empty() || engine_.options().is_device()) soon(0);
    return {};
}

void mender::stop() {
    timer_.reset();
    attempt_.reset();
    store_.reset(); // a state that is being written is given up
    if (done_) unanswered_.push_back(std::exchange(done_, {}));
    for (const reset_callback& answer : std::exchange(unanswered_, {}))
        answer(fail(errc::closed, "the replica was closed"));
    if (auto asked = std::exchange(retry_, std::nullopt))
        asked->done(fail(errc::closed, "the replica was closed"));
}

void mender::soon(std::int64_t ms) {
    if (engine_.closed()) return;
    if (!timer_) {
        timer_ = engine_.run().make_timer([this, owner = engine_.weak_from_this()] {
            if (auto alive = owner.lock(); alive && !alive->closed()) tick();
        });
    }
    timer_->set(engine_.now().after_ms(ms));
}

void mender::hear(const mend& news) {
    if (news.answer && attempt_ && attempt_->ordered().link == news.session)
        attempt_->hear(*news.answer);
    if (news.answer && retry_ && retry_->link == news.session &&
        retry_->question == news.answer->number)
        retry_->answer = news.answer;
    soon(0);
}

void mender::tick() {
    end_retry();
    if (engine_.closed()) return;
    // A device may heal while the retry of a failed reset waits.
    const bool rests = engine_.now() < not_before_;
    if (!attempt_ && (!rests || engine_.options().is_device())) {
        healing_.use_up_decision();
        auto work = engine_.with_core(
            [&](core& c) { return rests ? healing_.find_work(c, has_set_aside()) : find_work(c); });
        if (work) begin_attempt(std::move(*work));
    }
    if (attempt_) {
        auto outcome = std::shared_ptr(attempt_)->go_on();
        if (engine_.closed()) return;
        if (!outcome) return soon(attempt_->waits() ? mender_poll_ms : 0);
        end_attempt(*outcome);
        return soon(0);
    }
    tidy();
    if (tidies_at_ || retry_) return soon(mender_poll_ms);
    if (engine_.now() < not_before_ || healing_.is_watching()) return soon(mender_retry_ms);
    if (!aside_.empty()) soon(std::max<std::int64_t>(next_count_.ms_since(engine_.now()), 1));
}

// ---- attempts

std::optional<fresh_start::order> mender::find_work(core& c) {
    for (auto& [id, s] : c.links.sessions) {
        if (!s.open) continue;
        if (c.links.forks.loses_to(s)) return fresh_start::order{id, {s.name}, reset_kind::ordered};
        if (s.fork.judged) continue;
        bool is_own = std::ranges::any_of(s.fork.origins, [&, &with = s](replica_id origin) {
            bool stays = 1 + verdict_on(c.state(), origin) >
                         std::max<std::uint64_t>(with.fork.their_verdicts.at(origin), 1);
            return !stays && c.data.ids.doubted_from(origin).has_value();
        });
        if (!is_own && !s.fork.doubted) continue;
        // A peer that took a difference cannot prove the fork point. One with a log may link soon.
        if (s.has(feature_metered) && !c.applied().covers(s.greeting.their_floor) &&
            engine_.now().ms_since(s.opened) < 2 * std::int64_t{limits::backoff_ms_max}) {
            not_before_ = engine_.now().after_ms(mender_retry_ms);
            continue;
        }
        return fresh_start::order{id, {s.name}, reset_kind::own_fork};
    }
    return healing_.find_work(c, has_set_aside());
}

void mender::leave_to_operator(core& c, session& s, const std::string& why, bool has_left) {
    s.fork.judged = true;
    if (has_left) c.data.ids.end_withholding();
    std::string text = "this replica and '" + s.name +
                       "' have two histories, and it cannot start afresh by itself: " + why +
                       ". Remedy: 'weft reset --from " + word_for_shell(s.name) +
                       area_option_of(engine_) + "' here, or 'weft reset --from " +
                       word_for_shell(c.name()) + area_option_of(engine_) +
                       "' there if this history is to stay";
    c.links.sessions.block(s, {errc::dot_reused, text});
    c.basics.step.report(severity::error, "reset.needed", std::move(text));
}

void mender::reset(const reset_options& asked, reset_callback done) {
    if (attempt_ && attempt_->ordered().kind == reset_kind::healing && !next_reset_) {
        attempt_->cancel();
        next_reset_ = asked;
        done_ = std::move(done);
        return;
    }
    if (attempt_) {
        return done(fail(errc::outdated, "this replica is comparing its history with that of '" +
                                             attempt_->ordered().asked.from +
                                             "' already; try again when that has ended"));
    }
    // The notes of what was written again would be given up, too.
    if (engine_.options().is_device() && !aside_.empty()) {
        next_count_ = {};
        tidy();
        soon(0);
        if (!aside_.empty()) {
            return done(
                fail(errc::outdated, "changes of an earlier reset are still listed or being saved: "
                                     "retry or drop them first, with 'weft void" +
                                         area_option_of(engine_) + "'"));
        }
    }
    auto what = engine_.with_core([&](core& c) { return order_for(c, asked); });
    if (!what) return done(fail(what.error()));
    done_ = std::move(done);
    begin_attempt(std::move(*what));
    soon(0);
}

result<fresh_start::order> mender::order_for(core& c, reset_options asked) const {
    const bool is_device = engine_.options().is_device();
    if (is_device && engine_.is_common())
        return fail(errc::invalid_argument,
                    "a device resets one area at a time: name it with --area");
    if (asked.from.empty() && !is_device)
        return fail(errc::invalid_argument,
                    "'from' is needed: it names the member whose history stays");
    if (asked.from == c.name())
        return fail(errc::invalid_argument,
                    "'" + asked.from + "' is this member: name the one whose history stays");
    for (const session* each : c.links.sessions.with_detours()) {
        const session& s = *each;
        if (!s.open || (s.name != asked.from && !asked.from.empty())) continue;
        if (s.detour && each != c.links.detours.session_with({s.name, detour_purpose::call}))
            continue;
        asked.from = s.name;
        return fresh_start::order{s.id, std::move(asked),
                                  is_device ? reset_kind::given_up : reset_kind::ordered};
    }
    if (asked.from.empty()) {
        return fail(errc::unreachable,
                    "no member serves area '" + engine_.area() +
                        "' now; 'weft status' says why. "
                        "Without a grant, 'weft release --accept-loss' erases the area");
    }
    return fail(errc::unreachable,
                "no member '" + asked.from + "'" +
                    (engine_.is_common() ? "" : " that holds area '" + engine_.area() + "'") +
                    " is linked with this one; 'weft status' lists the peers");
}

void mender::begin_attempt(fresh_start::order what) {
    attempt_ = std::make_shared<fresh_start>(
        engine_, *store_, std::move(what),
        [this](core& c, std::uint64_t number, set_aside all, reset_summary& summary) {
            pass(c, number, std::move(all), summary);
        });
}

void mender::end_attempt(const result<reset_summary>& outcome) {
    std::shared_ptr<fresh_start> over = std::exchange(attempt_, {});
    const fresh_start::order& what = over->ordered();
    if (what.kind == reset_kind::healing) return end_healing(*over, outcome);
    engine_.with_core([&](core& c) {
        if (over->has_replaced()) {
            failures_ = 0;
            return c.basics.step.report(
                severity::warning, "reset.done",
                "this replica took the state of '" + what.asked.from + "', and goes on as " +
                    to_string(c.data.ids.id()) + ". Of the changes that were only here, " +
                    std::to_string(outcome->kept) + " were kept, " +
                    std::to_string(outcome->written_again) + " were written again, and " +
                    std::to_string(outcome->listed) + " stay listed");
        }
        session* s = c.links.sessions.find(what.link);
        if (done_ || s == nullptr ||
            (what.kind == reset_kind::own_fork && c.links.forks.loses_to(*s)))
            return;
        if (outcome) { // none of our runs is proved to differ
            if (s->fork.doubted) c.links.forks.end_doubt(*s);
            if (s->forked) leave_to_operator(c, *s, "the fork is not in its own changes", true);
            return;
        }
        if (outcome.error().code == errc::dot_reused)
            return leave_to_operator(c, *s, outcome.error().detail, true);
        not_before_ = engine_.now().after_ms(mender_retry_ms << std::min(failures_++, 6U));
        if (failures_ == 3) leave_to_operator(c, *s, outcome.error().detail, false);
        s->fork.judged = false;
        c.basics.step.report_rate_limited(severity::warning, "reset.failed", what.asked.from,
                                          outcome.error().detail + "; it is tried again");
    });
    if (!done_) return;
    if (!over->has_replaced()) return std::exchange(done_, {})(outcome);
    // An area's files are not durable yet, and a power cut would bring back what a device has given up.
    unanswered_.push_back(std::exchange(done_, {}));
    engine_.environment().files.sync_directory_later(
        [weak = weak_from_this(), outcome](const result<void>& synced) {
            auto self = weak.lock();
            if (!self || self->unanswered_.empty()) return;
            reset_callback answer = std::move(self->unanswered_.front());
            self->unanswered_.pop_front();
            answer(synced ? outcome : fail(synced.error()));
        });
}

void mender::end_healing(const fresh_start& over, const result<reset_summary>& outcome) {
    engine_.with_core([&](core& c) {
        if (outcome) return healing_.on_healed(c, *outcome);
        if (!next_reset_)
            healing_.on_refused(c, over.refusal().value_or(heal_refusal{heal_obstacle::failed,
                                                                        outcome.error().detail}));
    });
    if (auto asked = std::exchange(next_reset_, std::nullopt))
        reset(*asked, std::exchange(done_, {}));
}

// ---- what is set aside

// May be repeated after a crash: the state says what was written again.
void mender::pass(core& c, std::uint64_t number, set_aside all, reset_summary& summary) {
    std::uint64_t wall_ms = engine_.wall_ms();
    apply_valid(c, all);
    // The rules say which changes can be written again, and the new state may have brought newer ones.
    if (c.common && stored_rules_in(c.state()).revision > c.conflicts().rules().revision())
        c.follow_rules(wall_ms);
    // Before the verdicts, so that the changes can keep their stamps.
    rejoin_replay::outcome done = c.data.rejoin_replay.write_own(all, wall_ms);
    std::vector<dot> own;
    for (const void_branch& one : all.branches) {
        if (one.own) own.push_back({one.origin, one.first});
        if (one.verdict == 0) continue;
        (void)c.data.changes.make(wall_ms, [&] { // without it, other members need an operator
            return c.data.changes.write_reserved(
                forks_key, write_of_verdict({one.origin, one.proved_last, one.hash}, one.verdict));
        });
    }
    summary.written_again = done.written + done.waiting;
    summary.listed = c.data.rejoin_replay.listed(all).size() - done.waiting;
    c.data.history.seal();
    std::optional<dot> instead;
    if (!done.left_own) instead = c.data.history.last_operation();
    c.data.durability.stand_in(own, instead);
    c.data.durability.ask_for_sync();
    tidies_at_ = c.data.history.tail().end();
    next_count_ = engine_.now().after_ms(done.waiting > 0 ? mender_retry_ms : void_count_ms);
    aside_[number] = std::move(all);
}

result<reset_summary> mender::take_over(std::uint64_t number, set_aside all) {
    if (auto there = aside_.find(number); there != aside_.end()) all = there->second;
    if (auto kept = store_->keep_aside(number, encode(all)); !kept) return fail(kept.error());
    reset_summary summary;
    engine_.with_core([&](core& c) { pass(c, number, std::move(all), summary); });
    soon(0);
    return summary;
}

// A file goes, or says that its changes were passed, only when what was written again is durable.
void mender::tidy() {
    if (aside_.empty() || (!tidies_at_ && engine_.now() < next_count_)) return;
    if (!tidies_at_) next_count_ = engine_.now().after_ms(void_count_ms);
    bool is_durable = engine_.with_core([&](core& c) {
        if (!tidies_at_) {
            for (auto& [number, all] : aside_) {
                apply_valid(c, all);
                std::size_t refused = all.refused.size();
                if (!engine_.takes_writes()) continue;
                auto done = c.data.rejoin_replay.write_own(all, engine_.wall_ms());
                if (done.waiting > 0) next_count_ = engine_.now().after_ms(mender_retry_ms);
                if (all.refused.size() > refused) all.passed = false; // so that they are stored
            }
            c.data.history.seal();
            tidies_at_ = c.data.history.tail().end();
            c.data.durability.ask_for_sync();
            c.basics.step.again();
        }
        return c.data.durability.durable_end() >= *tidies_at_;
    });
    if (!is_durable) return;
    tidies_at_.reset();
    for (auto at = aside_.begin(); at != aside_.end();) {
        set_aside& all = at->second;
        bool is_needed = engine_.with_core([&](core& c) {
            return !c.data.rejoin_replay.listed(all).empty() || !all.valid.empty();
        });
        bool has_passed = std::exchange(all.passed, true);
        if (is_needed && !has_passed)
            all.passed = store_->keep_aside(at->first, encode(all)).has_value();
        at = !is_needed && store_->remove_aside(at->first) ? aside_.erase(at) : std::next(at);
    }
    count_listed();
}

void mender::count_listed() {
    std::uint64_t count = listed().size();
    engine_.with_core([&](core& c) {
        if (count > c.links.forks.void_changes()) {
            c.basics.step.report(severity::error, "changes.void",
                                 std::to_string(count) +
                                     " void changes were not written again, and no reader sees "
                                     "them. 'weft void" +
                                     area_option_of(engine_) +
                                     "' lists them, to be retried or dropped");
        }
        c.links.forks.set_void_changes(count);
    });
}

std::vector<void_change> mender::listed() {
    return engine_.with_core([this](core& c) {
        std::vector<void_change> out;
        for (const auto& [number, all] : aside_)
            std::ranges::move(c.data.rejoin_replay.listed(all), std::back_inserter(out));
        return out;
    });
}

result<std::vector<dot>> mender::chosen(const std::vector<dot>& which) {
    std::vector<dot> all;
    for (const void_change& one : listed()) all.push_back(one.first);
    std::ranges::sort(all);
    for (dot id : which) {
        if (!std::ranges::binary_search(all, id))
            return fail(errc::not_found, "no void change " + to_string(id) + " is listed");
    }
    return which.empty() ? all : which;
}

void mender::retry(std::vector<dot> which, retry_callback done) {
    if (retry_) // it would count as the second try, which insists
        return done(fail(errc::outdated, "another retry is under way: wait for its answer"));
    asking_retry asked{std::move(which), std::move(done)};
    const bool has_doubts = std::ranges::any_of(aside_, [](const auto& file) {
        return std::ranges::any_of(
            file.second.refused, [](const auto& e) { return e.second.starts_with(doubted_mark); });
    });
    std::set<std::string> writers = has_doubts ? members_met_by(engine_) : std::set<std::string>();
    for (const auto& [number, all] : aside_) {
        for (const void_branch& one : all.branches) writers.insert(one.member);
    }
    engine_.with_core([&](core& c) {
        for (auto& [id, s] : c.links.sessions) {
            if (!has_doubts || !s.open || asked.question != 0) continue;
            asked.link = id;
            asked.question = ++s.fork.questions;
            asked.until = engine_.now().after_ms(retry_answer_ms);
            c.links.sessions.send(s, fork_message{.what = fork_message::step::ask,
                                                  .number = asked.question,
                                                  .writers = as_writers(writers)});
        }
    });
    if (asked.question == 0) return asked.done(retry_now(asked));
    retry_ = std::move(asked);
    soon(0);
}

void mender::end_retry() {
    if (!retry_) return;
    auto has_link = [this](core& c) { return c.links.sessions.find(retry_->link) != nullptr; };
    if (!retry_->answer && engine_.now() < retry_->until && engine_.with_core(has_link)) return;
    const asking_retry asked = std::move(*retry_);
    retry_.reset();
    asked.done(retry_now(asked));
}

// Whether the wanted changes may be written. A doubt ends with a member's word, or once the user was told.
bool mender::settle_doubts(const core& c, const std::set<dot>& wanted,
                           const std::optional<fork_message>& answer) {
    const version_vector coming = answer ? vector_of(answer->points) : version_vector();
    const std::string warning =
        std::string(doubted_mark) +
        ", and is away, or the archive has it. Retry it when all members are back or removed. A "
        "second retry writes it all the same, and then it may count twice";
    bool out = true;
    for (auto& [number, all] : aside_) {
        for (auto& [id, why] : all.refused) {
            if (!wanted.contains(id) || !why.starts_with(doubted_mark)) continue;
            if (coming.covers(id) && !c.applied().covers(id)) {
                out = false;
            } else if (why != warning && (!answer || !answer->knows_all_holders)) {
                out = false;
                why = warning;
            }
        }
    }
    return out;
}

result<std::uint64_t> mender::retry_now(const asking_retry& asked) {
    auto ids = chosen(asked.which);
    if (!ids) return fail(ids.error());
    std::set<dot> wanted(ids->begin(), ids->end());
    auto written = engine_.with_core([&](core& c) -> result<std::uint64_t> {
        if (auto may = engine_.takes_writes(); !may) return fail(may.error());
        if (!settle_doubts(c, wanted, asked.answer)) wanted.clear();
        std::uint64_t out = 0;
        for (auto& [number, all] : aside_) {
            out += c.data.rejoin_replay.retry(all, wanted, engine_.wall_ms()).written;
            all.passed = false; // so that the reasons are stored
        }
        c.data.history.seal();
        c.data.durability.ask_for_sync();
        if (!aside_.empty()) tidies_at_ = c.data.history.tail().end();
        return out;
    });
    count_listed();
    soon(0);
    return written;
}

result<std::uint64_t> mender::drop(const std::vector<dot>& which) {
    auto ids = chosen(which);
    if (!ids) return fail(ids.error());
    for (auto& [number, all] : aside_) {
        set_aside rest = all;
        rest.dropped.insert(ids->begin(), ids->end());
        std::erase_if(rest.valid, [&](const shared_bytes& run) {
            run_header header = *read_run_header(run.view);
            return rest.dropped.contains({header.origin, header.first});
        });
        if (auto kept = store_->keep_aside(number, encode(rest)); !kept) return fail(kept.error());
        all = std::move(rest);
    }
    count_listed();
    next_count_ = {};
    soon(0);
    return ids->size();
}

} // namespace weft
