#include "recovery/disk/volume.hpp"

#include "base/check.hpp"
#include "recovery/disk/log_format.hpp"
#include "recovery/disk/volume_checkpointer.hpp"
#include "recovery/disk/volume_directory.hpp"
#include "recovery/disk/volume_files.hpp"

#include <algorithm>
#include <deque>
#include <utility>

namespace weft {
namespace {

constexpr std::int64_t volume_retry_ms = 1000;

// Decides when records end, when the disk works, and who is called. All of that happens in `work`, a task of
// the loop. Whoever is called may write, sync, close or destroy the volume; the link tells if it is still
// open.
class disk_volume final : public area_store {
public:
    disk_volume(env& environment, const volume_options& options)
        : time_(environment.time), loop_(environment.run),
          files_(
              environment.files, options, [this] { work_soon(); }, [this] { work(); }),
          log_(files_.log()), checkpoints_(environment.files, files_, options),
          link_(new volume_link{environment.files, environment.run, environment.files.place(),
                                *this, &files_, options.blocks_loop}) {
        log_.on_damage = [this, &events = environment.events](const error& why) {
            if (!note_damage(why)) return;
            files_.stop_cleaning();
            checkpoints_.keep_for_repair();
            events.on({severity::error, "file.damaged", why.detail});
            work_soon();
        };
    }
    ~disk_volume() override { link_->open = false; }
    disk_volume(const disk_volume&) = delete;
    disk_volume& operator=(const disk_volume&) = delete;

    result<void> open(env& environment, const volume_options& options) {
        auto opened = files_.open(environment, options);
        if (opened) opened = checkpoints_.start();
        // Callers take an unreadable file of the member itself for a missing one.
        bytes content;
        for (const volume_file* each : files_.index().files_of("")) {
            if (opened && has_unchecked()) opened = files_.read(*each, 0, each->size(), content);
        }
        if (opened && !log_.segments().empty()) work_soon();
        return opened;
    }

    [[nodiscard]] bool has_unchecked() const override {
        return usable() && checked_ < files_.skipped_end() &&
               log_.segments().front().start < files_.skipped_end() && !found_damage();
    }

    result<void> check_some(std::size_t size) override {
        if (!has_unchecked()) return {};
        checked_ = std::max(checked_, log_.segments().front().start);
        const auto got = log_.read(checked_, size);
        if (!got) return fail(got.error());
        checked_ += got->size();
        return {};
    }

    void set_listener(listener callback) override {
        listener_ = std::move(callback);
        reported_full_ = false;
        if (log_.full() || log_.broken()) work_soon();
    }

    std::vector<std::string> names() const override { return files_.index().directories(); }
    std::unique_ptr<disk> directory(const std::string& name) override {
        return make_volume_directory(link_, name);
    }
    std::uint64_t size_bytes() const override { return log_.size_bytes(); }
    doubts doubted() const override { return log_.doubted(); }

    std::uint64_t size_bytes(const std::string& name) const override {
        std::uint64_t sum = 0;
        for (const volume_file* each : files_.index().files_of(name)) sum += each->size();
        return sum;
    }

    void remove(const std::string& name) override {
        if (!usable()) return;
        for (const volume_file* each : files_.index().files_of(name)) files_.remove(*each);
    }

    void scrub_later(std::function<void(result<void>)> done) override {
        if (!link_->open) return answer_closed(std::move(done));
        // It has the names of removed files.
        if (auto gone = found_damage() ? result<void>() : checkpoints_.discard(); !gone)
            log_.give_up(gone.error());
        scrubs_.push_back({files_.scrub(), std::move(done)});
        work_soon();
    }

    [[nodiscard]] std::uint64_t unwritten_bytes() const override { return log_.unwritten_bytes(); }
    [[nodiscard]] std::uint64_t cleaning_bytes() const override {
        std::uint64_t largest = 0;
        for (const volume_segment& one : log_.segments())
            largest = std::max(largest, one.written.size);
        return std::min(largest, files_.index().live_bytes());
    }
    [[nodiscard]] bool lacks_room() const override {
        return log_.full() || (files_.lacks_room() && files_.copies_end() == 0);
    }
    [[nodiscard]] std::uint64_t blocked_copies_bytes() const override {
        return files_.blocked_copies_bytes();
    }
    void reclaim(bool is_low) override {
        files_.reclaim(is_low);
        if (files_.should_clean()) work_soon();
    }

    void sync_later(std::function<void(result<void>)> done) override {
        if (!link_->open) return answer_closed(std::move(done));
        syncs_.push_back({log_.end(), std::move(done)});
        work_soon();
    }

    result<void> sync_now() override {
        if (!link_->open || !end_record()) return closed();
        if (link_->blocks_loop && usable() && files_.should_roll()) log_.roll();
        work_soon();
        return log_.sync_now();
    }

    void end_record_now() override {
        if (link_->open && end_record()) work_soon();
    }

    void depend_on(dot operation) override {
        if (!usable()) return;
        log_.depend_on(operation);
        if (log_.gathering()) work_soon();
    }

    void confirm(const version_vector& durable) override {
        std::uint64_t before = log_.durable();
        log_.confirm(durable);
        if (log_.durable() != before) work_soon();
    }

    result<void> close() override {
        if (!link_->open || !end_record()) return {};
        auto synced = log_.sync_and_mark();
        if (synced) synced = log_.give_back_space();
        if (synced) checkpoints_.close();
        stop();
        return synced;
    }

    void abandon() override {
        link_->abandoned = true;
        stop();
    }

private:
    struct waiter {
        std::uint64_t goal = 0; // a sync: a position; a scrub: a segment number
        std::function<void(result<void>)> done;
    };

    [[nodiscard]] bool usable() const { return link_->open && !log_.broken(); }
    static result<void> closed() { return fail(errc::closed, "the store of the areas is closed"); }

    void answer_closed(std::function<void(result<void>)> done) {
        if (!link_->abandoned) loop_.post([done = std::move(done)] { done(closed()); });
    }

    void stop() {
        link_->open = false;
        log_.give_up(closed().error()); // a sync that is in progress takes no further step
        if (retry_) retry_->cancel();
        // Destroying these functions may destroy anything, so it comes last.
        auto syncs = std::exchange(syncs_, {});
        auto scrubs = std::exchange(scrubs_, {});
        auto callback = std::exchange(listener_, {});
    }

    void work_soon() {
        if (!link_->open || std::exchange(work_posted_, true)) return;
        loop_.post([this, link = link_] {
            if (!link->open) return;
            work_posted_ = false;
            work();
        });
    }

    // Waiters come first, so that what they write shares the next sync.
    void work() {
        if (!link_->open || !answer_waiters()) return;
        if (log_.all_written()) files_.clean_slice();
        if (usable() && log_.gathering() && !end_record()) return;
        if (usable() && files_.should_roll()) log_.roll();
        files_.drop_cleaned();
        log_.advance(std::max(syncs_.empty() ? 0 : syncs_.back().goal, files_.copies_end()));
        checkpoints_.tick();
        if (checkpoints_.awaited() > 0) log_.advance(checkpoints_.awaited());
        bool unanswered = log_.broken() && !(syncs_.empty() && scrubs_.empty());
        if (unanswered || (log_.all_written() && files_.should_clean())) work_soon();
        retry_if_full();
        notify_listener();
    }

    // Returns whether the volume is still open, as do the next two functions.
    bool end_record() {
        if (listener_.before_record && !in_before_record_ && !log_.broken()) {
            auto link = link_;
            auto before_record = listener_.before_record;
            in_before_record_ = true;
            before_record();
            if (!link->open) return false;
            in_before_record_ = false;
        }
        log_.end_record();
        return true;
    }

    bool answer_waiters() {
        return answer(syncs_, log_.broken(),
                      [this](std::uint64_t goal) { return goal <= log_.durable(); }) &&
               answer(scrubs_, log_.broken() ? log_.broken() : found_damage(),
                      [this](std::uint64_t goal) { return files_.dropped_before(goal); });
    }

    // Waiters that come in meanwhile are left for the next task.
    template <class Reached>
    bool answer(std::deque<waiter>& waiters, const std::optional<error>& failure, Reached reached) {
        auto link = link_;
        for (std::size_t left = waiters.size(); left > 0; --left) {
            if (!failure && !reached(waiters.front().goal)) break;
            {
                auto done = std::move(waiters.front().done);
                waiters.pop_front();
                done(failure ? fail(*failure) : result<void>{});
            }
            if (!link->open) return false;
        }
        return true;
    }

    void retry_if_full() {
        if (!log_.full() || log_.broken() || std::exchange(retry_set_, true)) return;
        if (!retry_) {
            retry_ = loop_.make_timer([this] {
                retry_set_ = false;
                log_.retry();
                work_soon();
            });
        }
        retry_->set(time_.now().after_ms(volume_retry_ms));
    }

    void notify_listener() {
        if (log_.broken()) {
            error why = *log_.broken();
            if (auto failed = std::exchange(listener_.failed, nullptr)) failed(why);
        } else if (listener_.disk_full && reported_full_ != log_.full()) {
            reported_full_ = log_.full();
            auto disk_full = listener_.disk_full;
            disk_full(log_.full());
        }
    }

    time_source& time_;
    loop& loop_;
    volume_files files_;
    volume_log& log_;
    volume_checkpointer checkpoints_;
    std::uint64_t checked_ = 0; // the next position for `check_some`
    std::shared_ptr<volume_link> link_;
    listener listener_;
    std::deque<waiter> syncs_; // by goal, as are the scrubs
    std::deque<waiter> scrubs_;
    std::unique_ptr<timer> retry_;
    bool retry_set_ = false;
    bool work_posted_ = false;
    bool in_before_record_ = false;
    bool reported_full_ = false;
};

} // namespace

result<std::unique_ptr<area_store>> open_volume(env& environment, const volume_options& options) {
    WEFT_CHECK(options.cluster.size() <= cluster_bytes_max);
    auto out = std::make_unique<disk_volume>(environment, options);
    if (auto opened = out->open(environment, options); !opened) return fail(opened.error());
    return out;
}

bool is_volume_file(std::string_view name) { return parse_volume_segment_name(name).has_value(); }

} // namespace weft
