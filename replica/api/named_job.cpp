#include "replica/api/named_job.hpp"

#include "base/limits.hpp"
#include "replica/api/job_claim.hpp"
#include "replica/areas/driver_ties.hpp"
#include "replica/core.hpp"
#include "replica/member/elector.hpp"
#include "replica/member/local_member.hpp"
#include "replica/runtime/driver.hpp"
#include "replica/state/object_content.hpp"

#include <algorithm>
#include <array>
#include <utility>

namespace weft {

// Named jobs are registers of the map `jobs_key`, in its field `names`.
namespace {

constexpr std::string_view jobs_key{"\0weft-jobs", 10};
constexpr const char* names_field = "names";

const map_store* all_named_jobs(const keyspace& state) {
    std::array<std::string_view, 2> path = {jobs_key, names_field};
    const object* there = state.find(path, {type_kind::map});
    return there == nullptr ? nullptr : &there->as<map_store>();
}

bytes encode_named_job(const named_job& what) {
    byte_writer out;
    out.text(what.member);
    out.u64(what.token);
    out.text(what.run);
    out.varint(what.tries);
    out.u64(what.begun_ms);
    out.u64(what.ended_ms);
    out.u64(static_cast<std::uint32_t>(what.status));
    return out.take();
}

// Later releases may add fields at the end.
std::optional<named_job> read_named_job(const object& from) {
    auto content = newest_bytes_in(&from);
    if (!content) return std::nullopt;
    byte_reader in(*content);
    named_job out;
    out.member = in.text(limits::name_bytes_max);
    out.token = in.u64();
    out.run = in.text(limits::name_bytes_max);
    out.tries = static_cast<std::uint32_t>(in.varint());
    out.begun_ms = in.u64();
    out.ended_ms = in.u64();
    out.status = static_cast<std::int32_t>(static_cast<std::uint32_t>(in.u64()));
    if (!in.good()) return std::nullopt;
    return out;
}

std::optional<named_job> read_named_job(const keyspace& state, const std::string& name) {
    const map_store* all = all_named_jobs(state);
    const object* there = all == nullptr ? nullptr : all->find({name, {type_kind::lww_register}});
    return there != nullptr && there->live() ? read_named_job(*there) : std::nullopt;
}

// The names that make room for one more.
std::vector<std::string> outdated_jobs(const keyspace& state, std::uint64_t now_ms) {
    std::vector<std::pair<std::uint64_t, std::string>> all;
    const map_store* there = all_named_jobs(state);
    if (there == nullptr) return {};
    for (const auto& one : there->children()) {
        if (!one.value.live()) continue;
        auto job = read_named_job(one.value);
        if (job)
            all.emplace_back(std::max(job->begun_ms, job->ended_ms), std::string(one.key.name()));
    }
    std::sort(all.begin(), all.end());
    std::vector<std::string> out;
    for (auto& [at_ms, name] : all) {
        bool is_old = at_ms + job_name_ms_max < now_ms;
        if (!is_old && all.size() - out.size() < job_names_max) break;
        out.push_back(std::move(name));
    }
    return out;
}

// Inside a transaction.
result<void> write_named_job(replica& at, const std::string& name, const named_job& what) {
    if (auto good = check_job_name(name); !good) return good;
    core& open = driver_of(at).unlocked_core();
    if (!open.common)
        return fail(errc::invalid_argument,
                    "jobs are noted in the common area, not in another one");
    for (const std::string& old : outdated_jobs(open.state(), at.wall_ms())) {
        if (old == name) continue;
        auto done = open.data.changes.write_reserved(jobs_key, {{names_field, old}, std::nullopt});
        if (!done) return done;
    }
    return open.data.changes.write_reserved(
        jobs_key, {{names_field, name}, value::of_bytes(encode_named_job(what))});
}

} // namespace

result<void> check_job_name(const std::string& name) {
    if (!name.empty() && name.size() <= limits::field_bytes_max && is_utf8(name)) return {};
    return fail(errc::invalid_argument, "the name of a job must be text of 1 to " +
                                            std::to_string(limits::field_bytes_max) + " bytes");
}

result<std::optional<named_job>> find_named_job(const replica& at, const std::string& name) {
    std::optional<named_job> out;
    auto looked = at.read([&](const keyspace& state) { out = read_named_job(state, name); });
    if (!looked) return fail(looked.error());
    return out;
}

result<commit> note_named_job(replica& at, const std::string& name, const named_job& what) {
    return at.transact([&](transaction&) { return write_named_job(at, name, what); });
}

// ---- who runs a job

namespace {

job_runners& runners_of(replica& at) { return local_member_of(driver_of(at)).election().runners(); }

} // namespace

std::function<void()> add_job_runner(replica& at, const std::string& name,
                                     const std::string& runner) {
    runners_of(at).add(runner, driver_of(at).now());
    return [&at, name, runner] {
        runners_of(at).remove(runner, driver_of(at).now());
        auto there = find_named_job(at, name);
        const primary_status now = at.primary();
        if (!there || !*there || !now.here) return;
        named_job next = **there;
        if (next.run != runner || next.ended_ms != 0 || next.token != now.token) return;
        next.token = 0; // all members learn that it was interrupted
        (void)note_named_job(at, name, next);
    };
}

void claim_named_job(replica& at, const job_claim& asked,
                     const std::function<void(result<job_verdict>)>& done) {
    job_verdict out;
    const primary_status now = at.primary();
    // Gives the record to write, if any.
    auto decide = [&](const keyspace& state) -> std::optional<named_job> {
        out.job = read_named_job(state, asked.name);
        const std::optional<named_job>& job = out.job;
        const bool is_own = job && job->run == asked.runner;
        const bool is_this_try = is_own && job->token == asked.fencing_token;
        const bool has_ended = job && job->ended_ms != 0;
        // What an earlier primary began has ended, or is fenced off. Fencing token 0: its runner is gone.
        out.runs =
            job && !has_ended &&
            (job->member != at.name()
                 ? job->token >= now.token
                 : (job->token == 0 || job->token >= now.token) &&
                       runners_of(at).may_run(job->run, now.settings.stop_ms, driver_of(at).now()));
        named_job next = job.value_or(named_job());
        if (asked.status) {
            if (!is_this_try || has_ended) return std::nullopt;
            next.ended_ms = at.wall_ms();
            next.status = *asked.status;
        } else {
            const bool was_interrupted = job && !has_ended && !out.runs;
            if (asked.fencing_token == 0 || has_ended || (out.runs && !is_own) ||
                (was_interrupted && asked.at_most_once) || !now.here ||
                now.token != asked.fencing_token)
                return std::nullopt;
            next.tries += is_this_try ? 0 : 1;
            next.member = at.name();
            next.token = asked.fencing_token;
            next.run = asked.runner;
            next.begun_ms = at.wall_ms();
            out.begins = true;
            out.again = next.tries > 1;
        }
        return next;
    };
    if (asked.fencing_token == 0) { // a member that takes no writes may ask, too
        const auto looked = at.read([&](const keyspace& state) { (void)decide(state); });
        return done(looked.map([&] { return out; }));
    }
    // The transaction keeps two runners at this member from beginning at the same moment.
    bool has_noted = false;
    const auto decided = at.transact([&](transaction&) -> result<void> {
        const std::optional<named_job> next = decide(driver_of(at).unlocked_core().state());
        has_noted = next.has_value();
        return next ? write_named_job(at, asked.name, *next) : result<void>();
    });
    if (!decided) return done(fail(decided.error()));
    if (!has_noted) return done(out);
    constexpr std::int64_t patience_ms = 10'000;
    at.confirm_primary(
        asked.fencing_token, patience_ms,
        [out, done](const result<void>& confirmed) { done(confirmed.map([&] { return out; })); });
}

} // namespace weft
