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
    std::erase_if(files_, [](const lazy_check* one) { return !one->has_unchecked(); });
    if (files_.empty()) return;
    if (!timer_) timer_ = environment_.run.make_timer([this] { tick(); });
    timer_->set(environment_.time.now().after_ms(after_ms));
}

void background_check::tick() {
    const auto checked = files_.front()->check_some(checked_at_once_bytes);
    if (checked || files_.front()->found_damage()) return plan(check_pause_ms);
    std::swap(files_.front(), files_.back());
    plan(check_retry_ms);
    environment_.events.on({severity::warning, "file.unchecked", to_string(checked.error())});
}

} // namespace weft
