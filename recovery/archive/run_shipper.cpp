#include "recovery/archive/run_shipper.hpp"

#include "replica/member/engine_port.hpp"
#include "replica/state/fork_notes.hpp"

#include <algorithm>

namespace weft {
namespace {

constexpr std::size_t shipped_read_bytes = 1U << 20U; // at once, on the loop
constexpr std::size_t taken_at_once = 1'000;          // of those in memory
constexpr std::size_t pack_bytes = 8U << 20U;         // of runs, in one object

// How many runs at the front follow one another without a gap.
std::size_t consecutive(std::span<const shared_bytes> runs) {
    std::uint64_t end = 0;
    for (std::size_t i = 0; i < runs.size(); ++i) {
        auto header = read_run_header(runs[i].view);
        if (!header || (i > 0 && header->first != end)) return i;
        end = header->end;
    }
    return runs.size();
}

} // namespace

template <class Outcome>
void run_shipper::on_worker(std::function<result<Outcome>(repository&)> job,
                            std::function<void(Outcome)> then) {
    auto outcome = std::make_shared<result<Outcome>>();
    worker_.run([into = repository_, job = std::move(job), outcome] { *outcome = job(*into); },
                [weak = weak_from_this(), outcome, then = std::move(then)] {
                    auto self = weak.lock();
                    if (!self || self->engine_.expired()) return;
                    if (!*outcome) return self->finish(fail(outcome->error()));
                    then(std::move(**outcome));
                });
}

void run_shipper::ship(callback done) {
    done_ = std::move(done);
    auto engine = engine_.lock();
    if (!engine || engine->closed()) return;
    own_ = {engine->identity().id};
    version_vector earlier = engine->own_operations();
    for (const auto& e : earlier.entries()) own_.insert(e.replica);
    unawaited_.clear();
    for (const auto& [id, writer] : engine->origins()) {
        if (never_archive_.contains(writer.name) || writer.is_partial) unawaited_.insert(id);
    }
    // A state has come, and with it changes whose runs will never be in this log.
    if (coverage_known_ && !covered_.covers(engine->position().floor)) {
        coverage_known_ = false;
        jumped_ = true;
    }
    // What was cut from the log meanwhile may be missing there for good.
    if (engine->log().first() > next_) coverage_known_ = false;
    if (coverage_known_) {
        ask_for_others();
    } else {
        read_coverage();
    }
}

void run_shipper::finish(result<void> outcome) {
    waiting_.clear();
    waiting_bytes_ = 0;
    if (!outcome) coverage_known_ = false; // what was on its way is there, or not
    if (done_) std::exchange(done_, {})(std::move(outcome));
}

void run_shipper::read_coverage() {
    auto engine = engine_.lock();
    version_vector floor = engine->log().floor();
    history_position here = engine->position();
    floor.join(here.floor);
    version_vector applied = std::move(here.applied);
    log_index first = engine->log().first();
    // A fork that has healed needs a timeline, and a full backup.
    jumped_ = jumped_ || engine->with_state(
                             [](locked_state& locked) { return has_fork_notes(locked.objects()); });
    version_vector older = vector_of(needless_);
    older.join(floor);
    if (const auto archived = engine->archived();
        !notes_older_ || (archived && archived->upto.covers(older)))
        older = {};
    on_worker<repository::coverage>(
        [floor, applied, older,
         whole = needless_.empty()](repository& there) -> result<repository::coverage> {
            if (!older.empty()) {
                if (auto noted = there.note_gaps_before(older); !noted) return fail(noted.error());
            }
            return there.covered(floor, applied, whole);
        },
        [this, first](repository::coverage found) {
            covered_ = std::move(found.upto);
            covered_.join(vector_of(needless_));
            lacking_ = std::move(found.lacking);
            jumped_ = jumped_ || !lacking_.empty();
            jumped_ = jumped_ || !forks().empty();
            branch_ = branch_check(std::move(found.packs), found.stays, needless_);
            next_ = first;
            foreign_.clear();
            coverage_known_ = true;
            gather();
        });
}

// Looks whether other members have archived their runs. Runs that are overdue are copied from here.
void run_shipper::ask_for_others() {
    std::set<replica_id> origins;
    for (const foreign_run& one : foreign_) origins.insert(one.last.replica);
    if (scans_first_) {
        version_vector applied = engine_.lock()->position().applied;
        for (const auto& e : applied.above(covered_)) {
            if (!own_.contains(e.replica)) origins.insert(e.replica);
        }
    }
    if (origins.empty()) return gather();
    on_worker<version_vector>(
        [covered = covered_, asked = std::vector(origins.begin(), origins.end())](
            repository& there) { return there.look_again(covered, asked); },
        [this](version_vector found) {
            auto engine = engine_.lock();
            covered_ = std::move(found);
            std::erase_if(foreign_,
                          [this](const foreign_run& r) { return covered_.covers(r.last); });
            instant due{engine->now().ns - patience_ms_ * 1'000'000};
            for (const foreign_run& one : foreign_) {
                if (one.seen > due) break;
                next_ = std::min(next_, one.at);
                take_all_ = next(one.at);
            }
            if (take_all_ > next_) foreign_.clear(); // they are looked at again
            gather();
        });
}

// Reads one piece of the log in each task of the loop.
void run_shipper::gather() {
    auto engine = engine_.lock();
    if (!engine || engine->closed()) return;
    if (auto read = read_some(*engine); !read) return finish(fail(read.error()));
    if (!forks().empty()) {
        replica_id id = forks().begin()->first;
        return finish(fail(errc::dot_reused,
                           "the archive has another branch of the changes of '" +
                               engine->member_of(id) + "' (replica id " + to_string(id) +
                               ") than this member: that machine may have been rolled back. The "
                               "archive goes on with a new timeline once the fork is settled"));
    }
    bool at_end = next_ >= engine->log().durable_end();
    if ((at_end || waiting_bytes_ >= pack_bytes) && branch_.has_doubts()) return prove_branch();
    if (waiting_bytes_ >= pack_bytes) return send();
    if (at_end) {
        asked_.clear();
        return waiting_.empty() ? finish({}) : send();
    }
    engine->run().post([weak = weak_from_this()] {
        if (auto self = weak.lock()) self->gather();
    });
}

void run_shipper::prove_branch() {
    on_worker<found_forks>([doubts = branch_.take_doubts()](
                               repository& there) { return settle_doubts(there.store(), doubts); },
                           [this](const found_forks& found) {
                               branch_.add(found);
                               gather();
                           });
}

result<void> run_shipper::read_some(engine_port& engine) {
    if (next_ >= engine.log().durable_end()) return {};
    if (next_ < engine.log().first()) {
        coverage_known_ = false;
        return fail(errc::outdated, "the log was cut before all of it was archived");
    }
    if (take_newest(engine)) return {};
    auto runs = engine.log().read(next_, shipped_read_bytes);
    // Damage in segments that are archived already must not keep newer changes out.
    if (!runs && runs.error().code == errc::log_damaged && engine.log().seek(covered_) > next_) {
        next_ = std::min(engine.log().seek(covered_), engine.log().durable_end());
        return {};
    }
    if (!runs) return fail(runs.error());
    for (const shared_bytes& run : *runs) {
        if (next_ >= engine.log().durable_end()) break;
        auto header = read_run_header(run.view);
        if (!header) return fail(header.error());
        take(run, header->origin, header->first, header->end, engine.now());
        next_ = next(next_);
    }
    return {};
}

// The newest runs are in memory, and need neither be read nor copied.
bool run_shipper::take_newest(engine_port& engine) {
    std::size_t taken = 0;
    return engine.visit_recent_runs(next_, [&](const recent_run& run) {
        if (taken++ == taken_at_once || waiting_bytes_ >= pack_bytes ||
            next_ >= engine.log().durable_end())
            return false;
        take(run.bytes, run.origin, run.first, run.end, engine.now());
        next_ = next(next_);
        return true;
    });
}

void run_shipper::copy_again(std::vector<missing_runs> which) {
    std::ranges::move(which, std::back_inserter(asked_));
    if (auto engine = engine_.lock(); engine && coverage_known_) next_ = engine->log().first();
}

void run_shipper::take(const shared_bytes& run, replica_id origin, std::uint64_t first,
                       std::uint64_t end, instant now) {
    branch_.compare(run, origin, first, end);
    bool is_asked = std::any_of(asked_.begin(), asked_.end(), [&](const missing_runs& gap) {
        return gap.origin == origin && first < gap.end && gap.first < end;
    });
    if (!is_asked && end - 1 <= covered_.at(origin)) return;
    bool is_due = is_asked || patience_ms_ == 0 || next_ < take_all_ || own_.contains(origin) ||
                  unawaited_.contains(origin);
    if (!is_due) {
        foreign_.push_back({next_, {origin, end - 1}, now});
        return;
    }
    waiting_[origin].push_back(run);
    waiting_bytes_ += run.view.size();
}

void run_shipper::send() {
    auto all = std::make_shared<batch>(std::exchange(waiting_, {}));
    waiting_bytes_ = 0;
    on_worker<std::vector<pack_name>>(
        [all](repository& there) -> result<std::vector<pack_name>> {
            std::vector<pack_name> out;
            for (const auto& [origin, runs] : *all) {
                for (std::span<const shared_bytes> left = runs; !left.empty();) {
                    std::size_t count = consecutive(left);
                    auto put = there.put_runs(left.first(count));
                    if (!put) return fail(put.error());
                    out.push_back(*put);
                    left = left.subspan(count);
                }
            }
            return out;
        },
        [this](const std::vector<pack_name>& sent) {
            for (const pack_name& one : sent) {
                if (one.first <= covered_.at(one.origin) + 1) {
                    covered_.advance(one.origin, one.end - 1);
                } else { // it lies behind a gap
                    coverage_known_ = false;
                    jumped_ = true;
                }
            }
            gather();
        });
}

} // namespace weft
