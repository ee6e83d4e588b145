#include "recovery/archive/run_shipper.hpp"

#include "replica/afresh/fork_notes.hpp"
#include "replica/runtime/engine_port.hpp"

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

// The log of a directory that was put back may end inside a pack, whose name then proves nothing. Such a
// pack of one of `ids` is read, and each of its runs is named as a pack.
result<run_index> split_at_log_end(repository& there, const run_index& packs,
                                   const std::vector<replica_id>& ids,
                                   const version_vector& applied) {
    std::set<pack_name> names;
    for (const auto& [origin, some] : packs.all()) {
        std::uint64_t last = std::ranges::count(ids, origin) > 0 ? applied.at(origin) : 0;
        for (const pack_name& one : some) {
            names.insert(one);
            if (last < one.first || last + 1 >= one.end) continue;
            auto content = there.store().get(to_string(one), 0, UINT32_MAX);
            auto runs = content ? unpack(one, std::move(*content)) : fail(content.error());
            if (!runs) return fail(runs.error());
            for (const shared_bytes& run : *runs) {
                run_header header = *read_run_header(run.view);
                names.insert({origin, header.end, header.first, hash_of(run.view)});
            }
        }
    }
    run_index out;
    for (const pack_name& one : names) out.add(one);
    return out;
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
    applied_at_scan_ = applied;
    log_index first = engine->log().first();
    // Void runs in the archive may cover the counters of valid ones, which are not copied then.
    jumped_ = jumped_ || engine->with_state(
                             [](locked_state& locked) { return has_fork_notes(locked.objects()); });
    on_worker<repository::coverage>(
        [floor, applied, whole = needless_.empty(), earlier = engine->identity().earlier.ids](
            repository& there) -> result<repository::coverage> {
            auto found = there.covered(floor, applied, whole);
            if (!found) return found;
            auto packs = split_at_log_end(there, found->packs, earlier, applied);
            if (!packs) return fail(packs.error());
            found->packs = std::move(*packs);
            return found;
        },
        [this, first](repository::coverage found) {
            covered_ = std::move(found.upto);
            covered_.join(needless_);
            lacking_ = std::move(found.lacking);
            jumped_ = jumped_ || !lacking_.empty();
            replica_identity self = engine_.lock()->identity();
            own_packs_ = found.packs.all();
            std::erase_if(own_packs_, [&](const auto& one) {
                return one.first != self.id && std::ranges::count(self.earlier.ids, one.first) == 0;
            });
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
    if (auto id = std::exchange(forked_, {})) {
        return finish(
            fail(errc::dot_reused,
                 "the archive has changes of this member's replica id " + to_string(*id) +
                     " that its log lacks: the machine may have been rolled back. If this "
                     "stays, use 'weft restore --replace', or give the cluster a new archive"));
    }
    if (waiting_bytes_ >= pack_bytes) return send();
    if (next_ >= engine->log().durable_end()) {
        asked_.clear();
        return waiting_.empty() ? finish({}) : send();
    }
    engine->run().post([weak = weak_from_this()] {
        if (auto self = weak.lock()) self->gather();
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
    compare(run, origin, first, end);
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

// Packs end where runs end, and their names have the hash there.
void run_shipper::compare(const shared_bytes& run, replica_id origin, std::uint64_t first,
                          std::uint64_t end) {
    auto packs = own_packs_.find(origin);
    if (packs == own_packs_.end()) return;
    auto next = std::ranges::upper_bound(packs->second, first, {}, &pack_name::end);
    if (next == packs->second.end()) return;
    bool differs = next->end < end || (next->end == end && next->last != hash_of(run.view));
    // With a pack that ends behind the log, the names cannot tell.
    bool is_ahead =
        next->end - 1 > applied_at_scan_.at(origin) && end - 1 <= applied_at_scan_.at(origin);
    if (differs || is_ahead) forked_ = origin;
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
