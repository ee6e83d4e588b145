#include "replica/member/background_check.hpp"

#include "replica/areas/area_store.hpp"
#include "replica/core.hpp"
#include "replica/runtime/driver.hpp"
#include "replica/storage/small_file.hpp"

#include <utility>

namespace weft {
namespace {

constexpr std::int64_t check_begins_ms = 2'000; // the application's first reads come before it
constexpr std::int64_t check_pause_ms = 10;
constexpr std::int64_t check_retry_ms = 60'000;
constexpr std::size_t checked_at_once_bytes = 256U << 10U;

constexpr std::string_view checked_file = "checked.weft";
constexpr std::uint64_t check_holds_ms = 86'400'000;
constexpr std::uint64_t large_directory_bytes = 32U
                                                << 20U; // a smaller one is checked at each start

} // namespace

bool was_checked_lately(const env& member) {
    const auto content = read_file(member.files, checked_file);
    if (!content) return false;
    byte_reader in(*content);
    const std::uint64_t ended_ms = in.u64();
    const std::uint64_t now_ms = member.time.wall_ms();
    return in.good() && ended_ms <= now_ms && now_ms - ended_ms < check_holds_ms;
}

background_check::background_check(driver& member, area_store& areas)
    : member_(member), environment_(member.environment()), files_{&member.log(), &areas} {
    std::uint64_t size = member.log().size_bytes() + areas.size_bytes();
    for (const snapshot_info& one : member.storage().snapshots().kept()) size += one.size_bytes;
    is_large_ = size >= large_directory_bytes;
    plan(check_begins_ms);
}

void background_check::plan(std::int64_t after_ms) {
    // The check of a damaged log goes on once that segment is dropped.
    std::erase_if(files_, [](const lazy_check* one) {
        return !one->has_unchecked() && one->problem().empty();
    });
    if (files_.empty() && !is_large_) return;
    if (!timer_) timer_ = environment_.run.make_timer([this] { tick(); });
    timer_->set(environment_.time.now().after_ms(after_ms));
}

// The snapshots of the common area are checked by its core.
void background_check::note_end() {
    const bool is_over = member_.with_core([](core& c) {
        const retention& kept = c.data.snapshots.kept();
        return !kept.is_verifying() && !kept.is_newest_unread();
    });
    if (!is_over) return plan(check_begins_ms);
    byte_writer out;
    out.u64(environment_.time.wall_ms());
    (void)write_whole(environment_.files, checked_file,
                      out.view()); // or the next start checks again
}

void background_check::tick() {
    if (files_.empty()) return note_end();
    std::int64_t pause_ms = check_retry_ms;
    const bool retries = environment_.time.now() >= next_retry_;
    for (lazy_check* one : files_) {
        if (!retries && !one->problem().empty()) continue;
        const auto checked = one->check_some(checked_at_once_bytes / files_.size());
        if (checked && one->has_unchecked()) pause_ms = check_pause_ms;
        if (checked || one->found_damage()) {
            one->set_unreadable({});
            continue;
        }
        one->set_unreadable(checked.error().detail + ". Check the disk");
        next_retry_ = environment_.time.now().after_ms(check_retry_ms);
        environment_.events.on({severity::warning, "file.unchecked", one->problem()});
    }
    const bool is_done = std::ranges::all_of(files_, [](const lazy_check* one) {
        return !one->has_unchecked() && one->problem().empty();
    });
    plan(is_done ? check_pause_ms : pause_ms);
}

} // namespace weft
