#include "base/reserved_key.hpp"
#include "replica/api/attachments.hpp"
#include "replica/api/member_loop.hpp"
#include "replica/api/weak_replica.hpp"
#include "replica/areas/driver_ties.hpp"
#include "replica/member/local_member.hpp"

#include <algorithm>

namespace weft {
namespace {

// For so long an entry stays after it was collected, so that holders which are away erase its parts, too.
constexpr std::uint64_t collected_entry_ms = std::uint64_t{30} * 86'400'000;
constexpr std::uint64_t unlisted_part_ms_min = 3'600'000;
constexpr std::size_t collected_at_once = 1'000; // writes in one change

void add_waiting(collect_report& report, const collect_options& how, std::uint64_t since_ms,
                 std::uint64_t size) {
    std::uint64_t due_ms = since_ms + std::min(how.unused_ms, UINT64_MAX - since_ms);
    report.next_ms = report.waiting++ == 0 ? due_ms : std::min(report.next_ms, due_ms);
    report.waiting_bytes += size;
}

// Frees the bytes of changes that the device has dropped. Nothing says which parts made up a file, so each
// counts as one. The loop cannot wait for the disk, and gets an empty report.
result<collect_report> collect_on_device(driver& member, driver& engine,
                                         const collect_options& how) {
    const std::uint64_t now_ms = member.environment().time.wall_ms();
    const std::uint64_t before_ms =
        how.unused_ms == 0 ? UINT64_MAX : now_ms - std::min(now_ms, how.unused_ms);
    using files = std::vector<found_part_file>;
    auto erase = [&](const auto& self, const auto& done) {
        local_member_of(*self).attachments().erase_unlisted(engine, how.dry_run ? 0 : before_ms,
                                                            done);
    };
    collect_report out;
    if (member.run().in_loop_thread() && !member.run().can_run_for_caller()) {
        erase(&member, [](const result<files>&) {});
        return out;
    }
    auto found = blocking_call<files>(
        member, [&](auto answer) { member.post_while_open<files>(std::move(answer), erase); });
    if (!found) return fail(found.error());
    for (const found_part_file& one : *found) {
        if (one.written_ms >= before_ms) {
            add_waiting(out, how, one.written_ms, one.size_bytes);
        } else {
            ++out.freed;
            out.freed_bytes += one.size_bytes;
        }
    }
    return out;
}

std::vector<catalogue_write>
plan_collecting(const keyspace& state, std::uint64_t now_ms, const collect_options& how,
                const std::function<bool(const attachment_entry&)>& awaits_archive,
                collect_report& report) {
    const std::set<std::string> named = all_referenced_hashes(state);
    std::vector<catalogue_write> out;
    auto age_of = [now_ms](std::uint64_t ms) { return now_ms - std::min(now_ms, ms); };
    auto plan = [&](const attachment_entry& one) {
        const std::uint64_t since_ms = one.unused_ms.value_or(now_ms);
        if (named.contains(one.sha256)) {
            if (one.collected_ms) out.push_back(write_of_parts(one)); // an archive may have it
            if (one.unused_ms && !one.collected_ms) out.push_back(write_of_unused(one, {}));
        } else if (one.collected_ms && one.unused_ms && awaits_archive(one)) { // by another member
            ++(how.unused_ms > 0 ? report.unarchived : report.freed);
            if (how.unused_ms > 0) return true;
            report.freed_bytes += one.size;
            out.push_back(write_of_unused(one, {}));
        } else if (one.collected_ms) {
            if (age_of(*one.collected_ms) >= collected_entry_ms)
                std::ranges::move(writes_of_forgetting(state, one.sha256), std::back_inserter(out));
        } else if (age_of(since_ms) >= how.unused_ms && how.unused_ms > 0 && awaits_archive(one)) {
            ++report.unarchived;
        } else if (age_of(since_ms) >= how.unused_ms) {
            if (how.unused_ms == 0 && one.unused_ms) out.push_back(write_of_unused(one, {}));
            out.push_back(write_of_collected(one, now_ms));
            ++report.freed;
            report.freed_bytes += one.size;
        } else {
            if (!one.unused_ms) out.push_back(write_of_unused(one, now_ms));
            add_waiting(report, how, since_ms, one.size);
        }
        return true;
    };
    for_each_attachment_entry(state, "", plan, collected_entries::included);
    return out;
}

// Inside of a transaction. An entry that was attached again since the plan must not be forgotten.
result<void> write_collecting(core& open, std::span<const catalogue_write> writes) {
    std::set<std::string> current;
    for (const catalogue_write& one : writes) {
        if (find_attachment_entry(open.state(), one.fields.front()))
            current.insert(one.fields.front());
    }
    for (const catalogue_write& one : writes) {
        bool is_mark =
            one.content || one.fields == write_of_unused({one.fields.front()}, {}).fields;
        if (!is_mark && current.contains(one.fields.front())) continue;
        if (auto done = open.data.changes.write_reserved(attachments_key, one); !done) return done;
    }
    return {};
}

} // namespace

result<collect_report> collect_attachments(const replica& area, const collect_options& how) {
    auto kept = weak_replica(area).lock();
    if (!kept) return fail(kept.error());
    driver& engine = driver_of(**kept);
    if (engine.closed()) return fail(engine.why_closed());
    std::shared_ptr<driver> member = common_driver_of(engine);
    if (!member || holds_an_area_lock(*member))
        return fail(errc::nested_transaction,
                    "attachments cannot be collected inside a transaction or a read");
    keyspace state; // a copy, so that writers can go on
    bool has_void = false;
    auto read = area.read([&](const keyspace& now) {
        state = now;
        has_void = engine.unlocked_core().links.forks.void_changes() > 0;
    });
    if (!read) return fail(read.error());
    if (has_void)
        return fail(errc::outdated, "the area has void changes, which may name attachments: retry "
                                    "or drop them first, with 'weft void'");

    if (engine.options().is_device()) return collect_on_device(*member, engine, how);

    auto awaits_archive = [&](const attachment_entry& one) {
        return !member->options().archive.url.empty() &&
               on_loop_of<bool>(*member, [&](area_set& all) {
                   return local_member_of(all).attachments().awaits_archive(area.area_name(), one);
               }).value_or(true);
    };
    const std::uint64_t now_ms = area.wall_ms();
    collect_report out;
    const std::vector<catalogue_write> writes =
        plan_collecting(state, now_ms, how, awaits_archive, out);
    if (how.dry_run) return out;
    if (has_attachment_table(state)) {
        const auto raise = [](const auto& self, const auto& /*done*/) {
            self->with_core([](core& c) { c.level_keeper.note_collecting(); });
            self->happened(woken{});
        };
        engine.post_while_open<void>([](const result<void>&) {}, raise);
    }
    bool is_synced = false;
    for (std::span<const catalogue_write> rest = writes; !rest.empty();) {
        auto some = rest.first(std::min(rest.size(), collected_at_once));
        auto made = (*kept)->transact(
            [&](transaction&) { return write_collecting(engine.unlocked_core(), some); });
        if (!made) return fail(made.error());
        rest = rest.subspan(some.size());
        // The bytes go only after a sync, and a brief program closes right after this call. Where the wait
        // is refused, as in a callback, the keeper erases them a moment later.
        if (rest.empty() && out.freed > 0) is_synced = made->wait().has_value();
    }
    auto erased = on_loop_of<void>(*member, [&](area_set& all) {
        if (is_synced) local_member_of(all).attachments().resume_erasing();
        local_member_of(all).attachments().erase_unlisted(
            engine, now_ms - std::min(now_ms, std::max(how.unused_ms, unlisted_part_ms_min)),
            [](const auto&) {});
        return result<void>();
    });
    if (!erased) return fail(erased.error());
    return out;
}

} // namespace weft
