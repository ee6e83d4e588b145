#include "recovery/disk/posix_disk.hpp"

#include "base/descriptors.hpp"
#include "base/first_directory.hpp"
#include "base/path_text.hpp"
#include "base/system/files.hpp"
#include "base/system/paths.hpp"
#include "base/system/process.hpp"
#include "base/system/threads.hpp"

#include <algorithm>
#include <condition_variable>
#include <deque>
#include <mutex>
#include <thread>
#include <utility>

namespace weft {
namespace {

constexpr std::string_view lock_name = "lock";

// The syncs of one open file or folder, from any thread. Linux reports a lost page to one fdatasync of a
// descriptor and then forgets it, so a failure is remembered here: no later sync may pass for a good one.
class sync_target {
public:
    template <class Open>
    sync_target(const Open& open, std::string path, sync_failure_callback on_failure = {})
        : sync_([open] { return open.sync(); }), path_(std::move(path)),
          on_failure_(std::move(on_failure)) {}

    result<void> sync() {
        std::lock_guard hold(mutex_);
        if (has_failed_) return fail(errc::io_failed, path_ + ": an earlier fdatasync failed");
        result<void> done = sync_();
        has_failed_ = !done;
        if (!done && on_failure_) on_failure_(done.error());
        return done;
    }

private:
    const std::function<result<void>()> sync_;
    const std::string path_;
    const sync_failure_callback on_failure_;
    std::mutex mutex_;
    bool has_failed_ = false;
};

// The one thread of a disk. It owns what it works on, so files may go while a sync is in progress.
class sync_worker {
public:
    explicit sync_worker(loop& event_loop) : loop_(event_loop) {}
    ~sync_worker() { end(); }
    // Finishes and answers all queued syncs. After that the loop may be destroyed, even if open files keep
    // this object alive.
    void end() {
        {
            std::lock_guard hold(mutex_);
            stopping_ = true;
        }
        changed_.notify_one();
        if (thread_.joinable()) thread_.join();
    }
    sync_worker(const sync_worker&) = delete;
    sync_worker& operator=(const sync_worker&) = delete;

    struct job {
        std::shared_ptr<sync_target> open;
        std::function<void(result<void>)> done; // on the loop
    };

    void sync(job what) {
        {
            std::lock_guard hold(mutex_);
            if (stopping_) return; // nobody could be answered
            jobs_.push_back(std::move(what));
            if (!thread_.joinable()) thread_ = start_thread([this] { work(); });
        }
        changed_.notify_one(); // without the mutex, or the thread would wake only to wait for it
    }

private:
    void work() {
        std::unique_lock hold(mutex_);
        for (;;) {
            changed_.wait(hold, [this] { return stopping_ || !jobs_.empty(); });
            if (jobs_.empty()) return;
            job next = std::move(jobs_.front());
            jobs_.pop_front();
            hold.unlock();
            const result<void> outcome = std::exchange(next.open, nullptr)->sync();
            loop_.post([done = std::move(next.done), outcome] { done(outcome); });
            hold.lock();
        }
    }

    loop& loop_;
    std::mutex mutex_;
    std::condition_variable changed_;
    std::deque<job> jobs_;
    bool stopping_ = false;
    std::thread thread_;
};

class native_disk_file final : public file {
public:
    native_disk_file(native_file open, std::string path, std::shared_ptr<sync_worker> worker)
        : open_(std::move(open)), syncs_(std::make_shared<sync_target>(open_, std::move(path))),
          worker_(std::move(worker)) {}

    result<void> append(byte_view data) override { return open_.append(data); }
    result<void> append_all(std::span<const byte_view> parts) override {
        return open_.append_all(parts);
    }
    result<void> overwrite(std::uint64_t offset, byte_view data) override {
        return open_.overwrite(offset, data);
    }

    result<bytes> read(std::uint64_t offset, std::size_t size) override {
        return read_into({}, offset, size);
    }

    result<bytes> read_into(bytes out, std::uint64_t offset, std::size_t size) override {
        auto whole = this->size();
        if (!whole) return fail(whole.error());
        if (offset >= *whole) return bytes{};
        out.resize(static_cast<std::size_t>(std::min<std::uint64_t>(size, *whole - offset)));
        return open_.read_at(offset, std::move(out));
    }

    shared_reader reader() override {
        open_.keep_over_fork(); // a frozen state outlives a fork
        return [open = open_](std::uint64_t offset, std::size_t size) {
            return open.read_at(offset, bytes(size));
        };
    }

    result<std::uint64_t> size() override {
        auto found = open_.status();
        if (!found) return fail(found.error());
        return found->size;
    }

    result<file_stat> facts() override { return open_.facts(); }
    result<void> set_written(std::int64_t at_ns) override { return open_.set_written(at_ns); }
    result<void> truncate(std::uint64_t size) override { return open_.truncate(size); }
    result<void> sync() override { return syncs_->sync(); }

    void sync_later(std::function<void(result<void>)> done) override {
        worker_->sync({syncs_, std::move(done)});
    }
    shared_sync syncer() override {
        return [syncs = syncs_] { return syncs->sync(); };
    }

private:
    native_file open_;
    std::shared_ptr<sync_target> syncs_;
    std::shared_ptr<sync_worker> worker_;
};

class native_lock final : public directory_lock {
public:
    explicit native_lock(native_file open) : open_(std::move(open)) {}
    // Closing alone leaves it locked while a process that was forked just now still has the file open.
    ~native_lock() override {
        if (!home_.left()) open_.unlock();
    }
    native_lock(const native_lock&) = delete;
    native_lock& operator=(const native_lock&) = delete;

private:
    native_file open_;
    home_process home_;
};

class native_disk final : public disk {
public:
    native_disk(native_folder directory, std::string path, loop& event_loop,
                sync_failure_callback on_failure)
        : directory_(std::move(directory)), path_(std::move(path)),
          on_failure_(std::move(on_failure)),
          syncs_(std::make_shared<sync_target>(directory_, path_, on_failure_)), loop_(event_loop),
          worker_(new sync_worker(event_loop), [home = home_process()](sync_worker* one) {
              if (!home.left()) delete one; // else its thread is not here
          }) {}
    ~native_disk() override {
        if (!home_.left()) worker_->end();
    }
    native_disk(const native_disk&) = delete;
    native_disk& operator=(const native_disk&) = delete;

    result<std::unique_ptr<directory_lock>> lock() override {
        auto open = directory_.file(std::string(lock_name), file_creation::if_missing);
        auto is_ours = open ? open->try_lock() : fail(open.error());
        if (!is_ours) return fail(is_ours.error());
        const std::string own_id = std::to_string(process_id());
        if (!*is_ours) {
            const bytes owner = open->read_at(0, bytes(32)).value_or(bytes());
            std::string_view pid = as_text(owner);
            pid = pid.substr(0, pid.find('\n'));
            std::string holder = pid.empty() ? "another process" : "process " + std::string(pid);
            if (pid == own_id) holder = "a replica of this process, until that object is destroyed";
            return fail(errc::locked, path_text(path_) + ": in use by " + holder +
                                          "; a directory belongs to one replica at a time");
        }
        // Only for the message above: the lock holds without it, even on a full disk.
        if (open->truncate(0)) (void)open->append(as_bytes(own_id + "\n"));
        return std::make_unique<native_lock>(std::move(*open));
    }

    result<directory_facts> facts() override { return directory_.facts(); }

    result<std::vector<std::string>> list() override {
        auto out = directory_.list();
        if (!out) return out;
        std::erase(*out, lock_name);
        std::erase(*out, "control.port"); // on Windows, in the place of the control socket
        std::sort(out->begin(), out->end());
        return out;
    }

    result<std::unique_ptr<file>> create(std::string_view name) override {
        return file_at(name, file_creation::must_be_new);
    }

    result<std::unique_ptr<file>> open(std::string_view name) override {
        return file_at(name, file_creation::never);
    }

    result<void> rename(std::string_view from, std::string_view to) override {
        for (auto name : {from, to}) {
            if (auto good = check_name(name); !good) return good;
        }
        return directory_.rename(std::string(from), std::string(to));
    }

    result<void> remove(std::string_view name) override {
        if (auto good = check_name(name); !good) return good;
        return directory_.remove(std::string(name));
    }

    result<void> sync_directory() override { return syncs_->sync(); }

    void sync_directory_later(std::function<void(result<void>)> done) override {
        worker_->sync({syncs_, std::move(done)});
    }

    disk_space space() override { return directory_.space(); }

    std::string place() const override { return started_in_.resolve_if_left(path_); }

    result<std::unique_ptr<disk>> folder(std::string_view name, bool makes) override {
        if (auto good = check_name(name); !good) return fail(good.error());
        auto opened = directory_.folder(std::string(name), makes);
        if (!opened) return fail(opened.error());
        if (auto synced = makes ? sync_directory() : result<void>(); !synced)
            return fail(synced.error());
        return std::make_unique<native_disk>(std::move(*opened), at(name), loop_, on_failure_);
    }

private:
    std::string at(std::string_view name) const { return path_ + "/" + std::string(name); }

    result<void> check_name(std::string_view name) const {
        bool plain = !name.empty() && name != "." && name != ".." &&
                     name.find_first_of(path_separators) == std::string_view::npos &&
                     name.find('\0') == std::string_view::npos;
        if (plain) return {};
        return fail(errc::invalid_argument, path_ + ": '" + std::string(name) +
                                                "' is not a plain file name in this directory");
    }

    result<std::unique_ptr<file>> file_at(std::string_view name, file_creation how) {
        if (auto good = check_name(name); !good) return fail(good.error());
        auto open = directory_.file(std::string(name), how);
        if (!open) return fail(open.error());
        return std::make_unique<native_disk_file>(std::move(*open), at(name), worker_);
    }

    native_folder directory_;
    first_directory started_in_;
    std::string path_;
    sync_failure_callback on_failure_;
    std::shared_ptr<sync_target> syncs_;
    loop& loop_;
    home_process home_;
    std::shared_ptr<sync_worker> worker_;
};

} // namespace

result<std::unique_ptr<disk>> open_posix_disk(std::string directory, loop& event_loop,
                                              sync_failure_callback on_failure) {
    directory = without_last_separators(std::move(directory));
    if (auto made = make_directories(directory); !made) {
        return fail(made.error().code, path_text(directory) + ": " + made.error().detail +
                                           "; give a directory that can be made and written here");
    }
    auto opened = native_folder::open(directory);
    if (!opened) return fail(opened.error());
    return std::make_unique<native_disk>(std::move(*opened), std::move(directory), event_loop,
                                         std::move(on_failure));
}

} // namespace weft
