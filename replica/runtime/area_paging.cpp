#include "replica/runtime/area_paging.hpp"

#include "base/check.hpp"
#include "replica/storage/block_store.hpp"

namespace weft {

void area_paging::start(driver& of, core& started, std::function<void()> on_failure) {
    WEFT_CHECK(!checkpoints_);
    checkpoints_.emplace(of, started, *store_);
    store_->end_start();
    store_->folder()->on_failure(store_->prefix(), std::move(on_failure));
}

void area_paging::before_step(core& locked) {
    if (checkpoints_) checkpoints_->before_step(locked);
}

void area_paging::after_step() {
    if (checkpoints_) checkpoints_->after_step();
}

std::uint64_t area_paging::drop_retired_blocks() {
    if (checkpoints_) checkpoints_->discard();
    return store_->retired_bytes();
}

void area_paging::stop() {
    if (checkpoints_) checkpoints_->stop();
}

void area_paging::write_last_checkpoint(bool member_closes) {
    if (checkpoints_) checkpoints_->write_last(member_closes);
}

void area_paging::close() {
    if (!checkpoints_) return;
    checkpoints_.reset();
    store_->folder()->on_failure(store_->prefix(), {});
    store_->close();
    if (closes_folder_) store_->folder()->close();
}

error area_paging::failure() const { return store_->folder()->failure(); }

} // namespace weft
