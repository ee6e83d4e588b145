#include "recovery/paged_start.hpp"

#include "base/unreadable_block.hpp"
#include "recovery/cache_budget.hpp"
#include "recovery/disk/snapshot.hpp"
#include "replica/areas/area_set.hpp"
#include "replica/runtime/area_paging.hpp"
#include "replica/storage/checkpoint.hpp"

namespace weft {
namespace {

tl::unexpected<error> misfit(const std::string& with) {
    return fail(errc::outdated, "the checkpoint does not fit " + with);
}

// Each run names the hash of the one before it, so the last runs of all origins determine a state. A
// checkpoint must have those of the log at its place. It may have more only if a peer's state brought it, and
// then the snapshot has it, too. So no repair, restore or copy can make a wrong checkpoint pass.
result<void> check_heads(const image_header& saved, const image_header& snapshot,
                         const log_heads& log) {
    const version_vector has = saved.vector();
    const version_vector of_snapshot = snapshot.vector();
    for (const auto& [id, head] : log) {
        if (has.at(id) < head.counter) return misfit("the log");
    }
    for (const image_origin& one : saved.origins) {
        if (const auto head = log.find(one.id);
            head != log.end() && head->second.counter == one.counter) {
            if (head->second.hash != one.last) return misfit("the log");
        } else if (of_snapshot.at(one.id) < one.counter) {
            return misfit("the log");
        } else if (of_snapshot.at(one.id) == one.counter &&
                   std::ranges::lower_bound(snapshot.origins, one.id, {}, &image_origin::id)
                           ->last != one.last) {
            return misfit("the snapshot");
        }
    }
    if (has == of_snapshot && saved.digest != snapshot.digest) return misfit("the snapshot");
    return {};
}

bool fits_identity(const checkpoint& saved, const engine_options& options,
                   const std::optional<identity>& known) {
    return saved.image.header.cluster == options.cluster && (!known || saved.base == known->base);
}

// For reading and erasing. Nothing makes the folder.
std::shared_ptr<block_folder> existing_blocks(disk& member) {
    return std::make_shared<block_folder>(member.folder(blocks_folder, false),
                                          member.place() + "/" + std::string(blocks_folder), 0);
}

// An empty header if there is no snapshot. Whatever is odd is left to the usual start, which names it.
result<image_header> newest_snapshot_header(env& environment, std::span<const snapshot_info> kept,
                                            const identity& known) {
    const auto missing = missing_files(environment.files, known);
    if (!missing) return fail(missing.error());
    if (!missing->empty() || (known.base && (kept.empty() || kept.back().at < *known.base)))
        return misfit("the files that are left");
    result<image_header> out;
    for (const snapshot_info& one : kept) {
        if (out) out = read_snapshot_header(environment.files, one.at, known.cluster);
    }
    return out;
}

result<replayed_state> replay_from_checkpoint(env& environment, std::span<const snapshot_info> kept,
                                              const engine_options& options,
                                              const std::optional<identity>& known) try {
    auto saved = read_checkpoint(options.blocks, options.cache, options.conflict_rules, true);
    if (!saved) return fail(saved.error());
    const image_header header = saved->image.header;
    if (!known || !fits_identity(*saved, options, known)) {
        if (known) options.blocks->note_checkpoint(std::nullopt); // no repair would take it
        return misfit("the identity");
    }
    const auto snapshot = newest_snapshot_header(environment, kept, *known);
    if (!snapshot) return fail(snapshot.error());

    auto state = std::make_unique<core>(options, environment.random.draw());
    history& past = state->data.history;
    state->data.arbiter.had_rules_since(rules_since(known, options));
    state->basics.clocks.had_slow_clock(known->clock_behind ? known->id : replica_id{});
    byte_reader removals(saved->removals);
    state->data.arbiter.documents().load(removals);
    state->data.arbiter.losses().load(removals);
    if (!removals.good()) return fail(errc::log_damaged, "the checkpoint: " + removals.problem());
    saved->image.header.floor = snapshot->floor;
    if (auto loaded = past.load(std::move(saved->image), environment.time.wall_ms()); !loaded)
        return fail(loaded.error());
    starting_state start{std::move(state), header.at, snapshot->floor, {}};
    auto log = replay_log(environment, start,
                          {.durable = known->durable,
                           .skipped_bytes_min = worth_skipping_bytes(options),
                           .check_heads = [&](const log_heads& heads) {
                               return check_heads(header, *snapshot, heads);
                           }});
    if (!log) return misfit("the log");
    if ((*log)->first() > snapshot->at || (*log)->end() < snapshot->at ||
        !past.applied().covers(snapshot->vector()))
        return misfit("the snapshot");
    const std::uint64_t log_bytes = (*log)->bytes_from(snapshot->at);
    past.count_from_snapshot(snapshot->vector(), log_bytes,
                             log_bytes == 0
                                 ? std::nullopt
                                 : std::optional(std::max(saved->oldest_change, snapshot->newest)));
    start.at = snapshot->at; // no log or snapshot may go for the sake of a checkpoint
    return replayed_state{std::move(start), std::move(*log), {}};
} catch (const unreadable_block& why) {
    return fail(why.error());
}

// A state that fits its budget makes no block, and so no event.
struct rebuild_reporter {
    env environment;
    error cause;
    std::uint64_t snapshot_bytes = 0;
    std::uint64_t packed_bytes = 0;
    instant next_report = {};

    void operator()(std::size_t block_bytes) {
        constexpr std::int64_t report_ms = 5'000;
        const instant now = environment.time.now();
        if (std::exchange(packed_bytes, packed_bytes + block_bytes) == 0) {
            const bool is_usual = cause.code == errc::not_found || cause.code == errc::outdated;
            environment.events.on(
                {is_usual ? severity::info : severity::warning, "blocks.rebuilding",
                 cause.detail + ". So this start is slow: it packs all keys of the snapshot (" +
                     std::to_string(snapshot_bytes / 1'000'000) + " MB) and of the log behind it"});
        } else if (now >= next_report) {
            environment.events.on({severity::info, "blocks.progress",
                                   std::to_string(packed_bytes / 1'000'000) + " MB are packed"});
        } else {
            return;
        }
        next_report = now.after_ms(report_ms);
    }
};

result<replayed_state> rebuild_blocks(env& environment, std::span<const snapshot_info> kept,
                                      const engine_options& options,
                                      const std::optional<identity>& known,
                                      const error& cause) try {
    block_store& store = *options.blocks;
    const bool is_unusable = !store.has_checkpoint();
    store.roll_back_start();
    // The old blocks stay beside the new ones, unless they are of no use and their space is needed.
    if (is_unusable && (cause.code == errc::not_found ||
                        !store.folder()->check_room(store.folder()->disk_bytes(), false)))
        store.remove_other_files();
    store.on_rebuild =
        rebuild_reporter{environment, cause, kept.empty() ? 0 : kept.back().size_bytes};
    return replay_directory(environment, kept, options, known, worth_skipping_bytes(options));
} catch (const unreadable_block& why) {
    return fail(why.error());
}

// Reads every block.
result<state_image> copy_of(state_image saved, const paging& pages) {
    constexpr std::size_t chunk_bytes = 256U << 10U;
    state_image out{std::move(saved.header), {}};
    const auto load = part_loader(out.objects, pages);
    for (image_chunks chunks(std::move(saved.objects), chunk_bytes); !chunks.done();) {
        if (auto read = read_image_chunk(chunks.next(), load); !read) return fail(read.error());
    }
    if (auto whole = check_received(out); !whole) return fail(whole.error());
    return out;
}

} // namespace

void open_blocks(env& environment, engine_options& options) {
    if (!options.cache) return options.blocks.reset();
    auto folder = options.is_common() ? std::make_shared<block_folder>(environment)
                                      : options.blocks->folder();
    options.blocks = std::make_shared<block_store>(std::move(folder), options.area,
                                                   options.cache->budget_bytes());
}

result<replayed_state> replay_with_blocks(env& environment, std::span<const snapshot_info> kept,
                                          const engine_options& options,
                                          const std::optional<identity>& known) {
    if (!options.blocks) {
        auto out =
            replay_directory(environment, kept, options, known, worth_skipping_bytes(options));
        // On a full disk the log needs their space at once.
        const auto old = out && options.is_common() ? existing_blocks(environment.files) : nullptr;
        if (old && old->disk_bytes() > 0 && !old->check_room(0, true))
            (void)old->erase_area(""); // or erase_blocks_of_areas does
        return out;
    }
    auto out = replay_from_checkpoint(environment, kept, options, known);
    if (!out) out = rebuild_blocks(environment, kept, options, known, out.error());
    out ? options.blocks->remove_other_files() : options.blocks->roll_back_start();
    return out;
}

std::unique_ptr<area_paging> make_paging(const engine_options& options) {
    return options.blocks ? std::make_unique<area_paging>(options.blocks, options.is_common())
                          : nullptr;
}

void erase_blocks_of_areas(env& member, area_set& areas) {
    const auto folder = existing_blocks(member.files);
    std::vector<std::string> damaged =
        folder->disk_bytes() > 0 ? areas.names() : std::vector<std::string>();
    std::erase_if(damaged, [&](const std::string& name) {
        return !folder->open(block_folder::checkpoint_name(folder->prefix_of(name))) ||
               areas.open_area(name);
    });
    warn_of_kept_blocks(damaged.empty() ? erase_blocks(member.files) : folder->keep_only(damaged),
                        member.events);
}

result<std::optional<state_image>>
salvage_checkpoint(disk& member, const engine_options& options,
                   const std::optional<identity>& known, const version_vector& rescued,
                   const image_header& snapshot,
                   const std::function<result<log_heads>(log_index)>& heads_at) try {
    constexpr std::uint64_t reading_bytes = 4U << 20U;
    const auto store =
        std::make_shared<block_store>(existing_blocks(member), options.area, reading_bytes);
    auto saved = read_checkpoint(store, make_cache(reading_bytes), options.conflict_rules);
    if (!saved && saved.error().code == errc::over_limit) return fail(saved.error());
    if (!saved || !fits_identity(*saved, options, known) ||
        !saved->image.header.vector().covers(rescued) || saved->image.header.vector() == rescued)
        return std::nullopt;
    const auto heads = heads_at(saved->image.header.at);
    if (!heads) return fail(heads.error());
    if (!check_heads(saved->image.header, snapshot, *heads)) return std::nullopt;
    auto out = copy_of(std::move(saved->image), paging_of(options));
    return out ? std::optional(std::move(*out)) : std::nullopt;
} catch (const unreadable_block&) {
    return std::nullopt;
}

} // namespace weft
