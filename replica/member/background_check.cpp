#include "replica/member/background_check.hpp"

#include <utility>

namespace weft {
namespace {

constexpr std::int64_t check_begins_ms = 2'000; // the application's first reads come before it
constexpr std::int64_t check_pause_ms = 10;
constexpr std::int64_t check_retry_ms = 60'000;
constexpr std::size_t checked_at_once_bytes = 256U << 10U;

} // namespace

background_check::background_check(const env& environment, std::vector<lazy_check*> files)
    : environment_(environment), files_(std::move(files)) {
    plan(check_begins_ms);
}

void background_check::plan(std::int64_t after_ms) {
    // The check of a damaged log goes on once that segment is dropped.
    std::erase_if(files_, [](const lazy_check* one) {
        return !one->has_unchecked() && one->problem().empty();
    });
    if (files_.empty()) return;
    if (!timer_) timer_ = environment_.run.make_timer([this] { tick(); });
    timer_->set(environment_.time.now().after_ms(after_ms));
}

void background_check::tick() {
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
    plan(pause_ms);
}

} // namespace weft
