#include "recovery/replay.hpp"

#include "recovery/disk/envelope.hpp"
#include "recovery/disk/snapshot.hpp"
#include "replica/storage/block_store.hpp"

#include <algorithm>

namespace weft {
namespace {

// A log is dropped by whole segments, so a small limit needs small ones.
std::uint64_t segment_bytes(const engine_options& options) {
    return std::min(options.log_segment_bytes, options.log_bytes_max / 8);
}

result<std::unique_ptr<core>> load_one(env& environment, log_index at,
                                       const engine_options& options,
                                       std::optional<log_index> rules_since, replica_id slow_clock,
                                       std::uint64_t seed, version_vector& floor) {
    state_image image;
    auto header = read_snapshot(environment.files, at, options.cluster,
                                part_loader(image.objects, paging_of(options)));
    if (!header) return fail(header.error());
    floor = header->floor;
    image.header = std::move(*header);
    auto out = std::make_unique<core>(options, seed);
    out->data.arbiter.had_rules_since(rules_since);
    out->basics.clocks.had_slow_clock(slow_clock);
    if (auto good = out->data.history.load(std::move(image), environment.time.wall_ms()); !good) {
        return fail(good.error().code, environment.files.place() + "/" + snapshot_name(at) +
                                           ": damaged at byte 0: " + good.error().detail);
    }
    return out;
}

// Reads only the headers of older snapshots; the running replica verifies the rest bit by bit. A snapshot of
// another cluster is no disk fault, so it stops the start.
result<void> check_older(env& environment, std::span<const snapshot_info> older,
                         const engine_options& options, starting_state& out) {
    for (const snapshot_info& one : older) {
        auto header = read_snapshot_header(environment.files, one.at, options.cluster);
        if (header) continue;
        if (header.error().code != errc::log_damaged) return fail(header.error());
        out.damaged.push_back({one.at, header.error()});
    }
    return {};
}

std::string what_is_missing(const std::string& path, log_index state, const wal& log) {
    auto number = [](log_index at) { return std::to_string(static_cast<std::uint64_t>(at)); };
    return path + " is missing: it existed, and weft did not remove it. What was read: " +
           (state > log_index{} ? "the snapshot at log run " + number(state) + ", and " : "") +
           "the log from run " + number(log.first()) + " on";
}

// Puts the missing and damaged files in front of the error's text, because they may be its cause.
error with_causes(const std::string& place, const std::vector<std::string>& missing,
                  const std::vector<damaged_snapshot>& damaged, error why) {
    if (missing.empty() && damaged.empty()) return why;
    std::string causes;
    for (const std::string& name : missing) causes += place + "/" + name + " is missing; ";
    for (const damaged_snapshot& one : damaged) causes += one.why.detail + "; ";
    bool helps =
        why.code == errc::log_damaged && why.detail.find(damage_remedy) == std::string::npos;
    return {why.code, causes + why.detail + (helps ? std::string(damage_remedy) : "")};
}

} // namespace

result<starting_state> load_newest(env& environment, std::span<const snapshot_info> kept,
                                   const engine_options& options, std::optional<log_index> base,
                                   std::optional<log_index> rules_since, replica_id slow_clock) {
    starting_state out;
    std::uint64_t seed = environment.random.draw();
    for (std::size_t i = kept.size(); i-- > 0;) {
        if (base && kept[i].at < *base) break;
        auto loaded =
            load_one(environment, kept[i].at, options, rules_since, slow_clock, seed, out.floor);
        if (loaded) {
            out.state = std::move(*loaded);
            out.at = kept[i].at;
            if (auto checked = check_older(environment, kept.first(i), options, out); !checked)
                return fail(checked.error());
            return out;
        }
        if (loaded.error().code != errc::log_damaged) return fail(loaded.error());
        out.damaged.push_back({kept[i].at, loaded.error()});
    }
    if (base) {
        std::string what = out.damaged.empty()
                               ? environment.files.place() + "/" + snapshot_name(*base) +
                                     " is missing, and so is every later snapshot"
                               : out.damaged.front().why.detail;
        return fail(errc::log_damaged,
                    what + "; a peer's state is in it, which the log does not have" +
                        std::string(damage_remedy));
    }
    out.floor = {};
    out.state = std::make_unique<core>(options, seed);
    out.state->data.arbiter.had_rules_since(rules_since);
    out.state->basics.clocks.had_slow_clock(slow_clock);
    return out;
}

std::optional<log_index> rules_since(const std::optional<identity>& known,
                                     const engine_options& options) {
    if (!known || known->rules_version != options.conflict_rules.version()) return std::nullopt;
    return known->rules_since;
}

std::uint64_t worth_skipping_bytes(const engine_options& options) {
    constexpr std::uint64_t segments = 8;
    return segments * std::min(options.log_segment_bytes, large_segment_bytes / segments);
}

result<std::unique_ptr<wal>> replay_log(env& environment, starting_state& into, wal_options how) {
    const engine_options& options = into.state->basics.options;
    how.from = into.at;
    how.cluster = options.cluster;
    how.segment_bytes_target = segment_bytes(options);
    how.reserves_space = options.is_common();
    const std::uint64_t wall_ms = environment.time.wall_ms();
    return open_wal(environment.files, environment.run, environment.events, std::move(how),
                    [&](log_index, const shared_bytes& run) {
                        into.state->data.pager.before_replay(run);
                        return into.state->data.history.replay(run, wall_ms);
                    });
}

result<replayed_state> replay_directory(env& environment, std::span<const snapshot_info> kept,
                                        const engine_options& options,
                                        const std::optional<identity>& known,
                                        std::uint64_t skipped_bytes_min) {
    std::optional<log_index> base = known ? known->base : std::nullopt;
    std::vector<damaged_snapshot> forked;
    std::vector<std::string> missing;
    if (known) {
        auto found = missing_files(environment.files, *known);
        if (!found) return fail(found.error());
        missing = std::move(*found);
    }
    for (;;) {
        auto start = load_newest(environment, kept, options, base, rules_since(known, options),
                                 known && known->clock_behind ? known->id : replica_id{});
        if (!start) return fail(with_causes(environment.files.place(), missing, {}, start.error()));
        auto log = replay_log(
            environment, *start,
            {.durable = known ? known->durable : 0, .skipped_bytes_min = skipped_bytes_min});
        // Only the identity may have said how far the log was durable.
        if (log && !known && (*log)->report().cut) {
            const log_cut& cut = *(*log)->report().cut;
            return fail(errc::log_damaged,
                        environment.files.place() + "/" + cut.file + ": damaged at byte " +
                            std::to_string(cut.offset) + ": " + cut.why + "; " +
                            std::string(identity_file) +
                            " is damaged or missing, too, so this may be more than a torn tail" +
                            std::string(damage_remedy));
        }
        if (log) {
            start->damaged.insert(start->damaged.end(), forked.begin(), forked.end());
            for (std::string& name : missing)
                name = what_is_missing(environment.files.place() + "/" + name, start->at, **log);
            return replayed_state{std::move(*start), std::move(*log), std::move(missing)};
        }
        // The snapshot may hold a peer's state that the log does not continue. If it was joined just before
        // the process died, and nothing relies on it yet, an older state is tried instead.
        auto used = std::find_if(kept.begin(), kept.end(),
                                 [&](const snapshot_info& s) { return s.at == start->at; });
        bool goes = log.error().code == errc::dot_reused && used != kept.end() &&
                    (!base || *base < start->at);
        if (!goes) {
            return fail(
                with_causes(environment.files.place(), missing, start->damaged, log.error()));
        }
        forked.push_back({start->at, log.error()});
        kept = kept.first(static_cast<std::size_t>(used - kept.begin()));
    }
}

} // namespace weft
