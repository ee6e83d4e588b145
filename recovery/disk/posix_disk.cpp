#include "recovery/disk/posix_disk.hpp"

#include "base/descriptors.hpp"
#include "base/file_owner.hpp"
#include "base/first_directory.hpp"
#include "base/idle_thread.hpp"
#include "base/path_text.hpp"
#include "recovery/disk/filesystem_id.hpp"
#include "recovery/disk/posix_calls.hpp"

#include <climits>

#include <algorithm>
#include <array>
#include <cerrno>
#include <condition_variable>
#include <deque>
#include <dirent.h>
#include <fcntl.h>
#include <mutex>
#include <optional>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/uio.h>
#include <thread>
#include <unistd.h>

namespace weft {
namespace {

constexpr std::string_view lock_name = "lock";
constexpr std::size_t spares_kept = 8; // more than a replica has open at once, but for its sockets
constexpr std::int64_t second_ns = 1'000'000'000;

struct descriptor : owned_descriptor {
    explicit descriptor(int opened, bool a_directory = false)
        : owned_descriptor(opened), directory(a_directory) {}

    const bool directory;
    std::mutex syncing;
    bool sync_failed = false; // under `syncing`
};
using shared_descriptor = std::shared_ptr<descriptor>;

// Holds descriptors in reserve. If the application has used up all others, a spare is closed so that a file
// can be opened.
class spare_descriptors {
public:
    // As open_descriptor.
    template <class Call>
    int open(Call call) {
        int opened = open_descriptor(call);
        while (opened < 0 && (errno == EMFILE || errno == ENFILE) && !held_.empty()) {
            held_.pop_back();
            opened = open_descriptor(call);
        }
        int code = errno;
        while (opened >= 0 && held_.size() < spares_kept) {
            auto spare = std::make_unique<descriptor>(open_path("/", O_PATH));
            if (spare->number < 0) break;
            held_.push_back(std::move(spare));
        }
        errno = code;
        return opened;
    }

private:
    std::vector<std::unique_ptr<descriptor>> held_;
};

// Linux reports a lost page to one fdatasync of a descriptor and then forgets it, so a failure is
// remembered here: no later sync may pass for a good one.
result<void> sync_now(descriptor& open, const std::string& path) {
    std::lock_guard hold(open.syncing);
    if (open.sync_failed) return fail(errc::io_failed, path + ": an earlier fdatasync failed");
    int done = open.directory ? sync_directory(open.number)
                              : uninterrupted([&] { return ::fdatasync(open.number); });
    if (done != 0) {
        open.sync_failed = true;
        return refused("fdatasync", path);
    }
    return {};
}

// The one thread of a disk. It owns what it works on, so files may go while a sync is in progress.
//
// A thread that waits for a sync may be lent to the worker. It then does that sync itself, and goes on at
// once. Otherwise two more threads would have to wake up first.
class sync_worker {
public:
    explicit sync_worker(loop& event_loop) : answers_(std::make_shared<answers>()) {
        answers_->event_loop = &event_loop;
    }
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
        std::lock_guard hold(answers_->mutex);
        answers_->event_loop = nullptr;
    }
    sync_worker(const sync_worker&) = delete;
    sync_worker& operator=(const sync_worker&) = delete;

    struct job {
        shared_descriptor open;
        std::string path;
        std::function<void(result<void>)> done; // on the loop
        std::function<void()> synced = {};      // before that, on the thread that synced
    };

    void sync(job what) {
        {
            std::lock_guard hold(mutex_);
            jobs_.push_back(std::move(what));
            if (lent_) give_first(*std::exchange(lent_, nullptr));
            if (jobs_.empty()) return;
            if (!thread_.joinable()) thread_ = std::thread([this] { work(); });
        }
        changed_.notify_one(); // without the mutex, or the thread would wake only to wait for it
    }
    void lend(const std::shared_ptr<idle_thread>& waiting, bool next) {
        std::lock_guard hold(mutex_);
        if (next) {
            lent_ = waiting;
        } else if (!jobs_.empty()) {
            give_first(*waiting);
        }
    }

private:
    // Where answers are posted. It is shared, because a lent thread may outlive this object.
    struct answers {
        std::mutex mutex;
        loop* event_loop = nullptr; // null once it is gone
    };

    void work() {
        std::unique_lock hold(mutex_);
        for (;;) {
            changed_.wait(hold, [this] { return stopping_ || !jobs_.empty(); });
            if (jobs_.empty()) return;
            job next = std::move(jobs_.front());
            jobs_.pop_front();
            hold.unlock();
            perform(next, *answers_);
            hold.lock();
        }
    }
    // Syncs, releases the descriptor and posts the answer. It must not throw: without an answer the replica
    // would wait for ever.
    static void perform(job& what, answers& to) noexcept {
        result<void> outcome = sync_now(*what.open, what.path);
        if (outcome && what.synced) what.synced();
        what.open.reset();
        std::lock_guard hold(to.mutex);
        if (to.event_loop == nullptr) return;
        to.event_loop->post([done = std::move(what.done), outcome] { done(outcome); });
    }
    // Hands the first job to the lent thread. The job stays queued if that thread no longer waits.
    void give_first(idle_thread& waiting) {
        auto first = std::make_shared<job>(std::move(jobs_.front()));
        std::function<void()> work = [first, to = answers_] { perform(*first, *to); };
        if (waiting.give(work)) {
            jobs_.pop_front();
        } else {
            jobs_.front() = std::move(*first);
        }
    }

    std::shared_ptr<answers> answers_;
    std::mutex mutex_;
    std::condition_variable changed_;
    std::deque<job> jobs_;
    std::shared_ptr<idle_thread> lent_; // for the next job
    bool stopping_ = false;
    std::thread thread_;
};

// Of an open file or directory; nothing, with errno set, if the system refuses.
std::optional<file_stat> stat_of(int number, std::uint64_t* device = nullptr) {
    struct statx found{};
    constexpr unsigned wanted = STATX_INO | STATX_BTIME | STATX_MTIME | STATX_CTIME;
    if (::statx(number, "", AT_EMPTY_PATH, wanted, &found) != 0) return std::nullopt;
    auto ns = [](const statx_timestamp& at) { return at.tv_sec * second_ns + at.tv_nsec; };
    file_stat out;
    out.inode = found.stx_ino;
    if ((found.stx_mask & STATX_BTIME) != 0) out.birth_ns = ns(found.stx_btime);
    out.written_ns = ns(found.stx_mtime);
    out.changed_ns = ns(found.stx_ctime);
    if (device != nullptr)
        *device = std::uint64_t{found.stx_dev_major} << 32U | found.stx_dev_minor;
    return out;
}

class posix_file final : public file {
public:
    posix_file(shared_descriptor open, std::string path, std::shared_ptr<sync_worker> worker)
        : open_(std::move(open)), path_(std::move(path)), worker_(std::move(worker)) {}

    result<void> append(byte_view data) override {
        return write_fully(open_->number, path_, data); // opened with O_APPEND
    }

    result<void> append_all(std::span<const byte_view> parts) override {
        std::vector<iovec> left;
        left.reserve(parts.size());
        for (byte_view part : parts)
            left.push_back({const_cast<std::byte*>(part.data()), part.size()}); // only read
        for (auto first = left.begin(); first != left.end();) {
            auto count = std::min<std::ptrdiff_t>(left.end() - first, IOV_MAX);
            ssize_t written = uninterrupted(
                [&] { return ::writev(open_->number, &*first, static_cast<int>(count)); });
            if (written < 0) return refused("write", path_);
            auto done = static_cast<std::size_t>(written);
            for (; first != left.end() && done >= first->iov_len; ++first) done -= first->iov_len;
            if (done == 0) continue;
            first->iov_base = static_cast<std::byte*>(first->iov_base) + done;
            first->iov_len -= done;
        }
        return {};
    }

    result<void> overwrite(std::uint64_t offset, byte_view data) override {
        // Linux appends whatever the offset while O_APPEND is set.
        int flags = ::fcntl(open_->number, F_GETFL);
        if (flags < 0 || ::fcntl(open_->number, F_SETFL, flags & ~O_APPEND) != 0)
            return refused("fcntl", path_);
        result<void> done;
        while (done && !data.empty()) {
            ssize_t written = uninterrupted([&] {
                return ::pwrite(open_->number, data.data(), data.size(),
                                static_cast<off_t>(offset));
            });
            if (written < 0) {
                done = refused("write", path_);
            } else {
                offset += static_cast<std::uint64_t>(written);
                data = data.subspan(static_cast<std::size_t>(written));
            }
        }
        if (::fcntl(open_->number, F_SETFL, flags) != 0) return refused("fcntl", path_);
        return done;
    }

    result<bytes> read(std::uint64_t offset, std::size_t size) override {
        return read_into({}, offset, size);
    }

    result<bytes> read_into(bytes out, std::uint64_t offset, std::size_t size) override {
        auto whole = this->size();
        if (!whole) return fail(whole.error());
        if (offset >= *whole) return bytes{};
        out.resize(static_cast<std::size_t>(std::min<std::uint64_t>(size, *whole - offset)));
        return read_fully(open_->number, path_, offset, std::move(out));
    }

    shared_reader reader() override {
        keep_in_children(open_->number); // a frozen state outlives a fork
        return [open = open_, path = path_](std::uint64_t offset, std::size_t size) {
            return read_fully(open->number, path, offset, bytes(size));
        };
    }

    result<std::uint64_t> size() override {
        struct stat facts{};
        if (::fstat(open_->number, &facts) != 0) return refused("fstat", path_);
        return static_cast<std::uint64_t>(facts.st_size);
    }

    result<file_stat> facts() override {
        auto found = stat_of(open_->number);
        if (!found) return refused("statx", path_);
        return *found;
    }

    result<void> set_written(std::int64_t at_ns) override {
        std::array<timespec, 2> times{{{0, UTIME_OMIT}, {at_ns / second_ns, at_ns % second_ns}}};
        if (::futimens(open_->number, times.data()) != 0) return refused("futimens", path_);
        return {};
    }

    result<void> truncate(std::uint64_t size) override {
        auto call = [&] { return ::ftruncate(open_->number, static_cast<off_t>(size)); };
        if (uninterrupted(call) != 0) return refused("ftruncate", path_);
        return {};
    }

    result<void> sync() override { return sync_now(*open_, path_); }

    void sync_later(std::function<void(result<void>)> done) override {
        worker_->sync({open_, path_, std::move(done)});
    }
    void sync_and_note(std::function<void()> synced,
                       std::function<void(result<void>)> done) override {
        worker_->sync({open_, path_, std::move(done), std::move(synced)});
    }

private:
    shared_descriptor open_;
    std::string path_;
    std::shared_ptr<sync_worker> worker_;
};

class posix_lock final : public directory_lock {
public:
    explicit posix_lock(shared_descriptor open) : open_(std::move(open)) {}
    // Closing alone leaves it locked while a process that was forked just now still has the file open.
    ~posix_lock() override {
        if (!home_.left()) (void)::flock(open_->number, LOCK_UN);
    }
    posix_lock(const posix_lock&) = delete;
    posix_lock& operator=(const posix_lock&) = delete;

private:
    shared_descriptor open_;
    home_process home_;
};

class posix_disk final : public disk {
public:
    posix_disk(shared_descriptor directory, std::string path, loop& event_loop)
        : directory_(std::move(directory)), path_(std::move(path)), loop_(event_loop),
          worker_(new sync_worker(event_loop), [home = home_process()](sync_worker* one) {
              if (!home.left()) delete one; // else its thread is not here
          }) {}
    ~posix_disk() override {
        if (!home_.left()) worker_->end();
    }
    posix_disk(const posix_disk&) = delete;
    posix_disk& operator=(const posix_disk&) = delete;

    result<std::unique_ptr<directory_lock>> lock() override {
        auto open = open_at(lock_name, O_RDWR | O_CREAT);
        if (!open) return fail(open.error());
        int number = (*open)->number;
        if (uninterrupted([&] { return ::flock(number, LOCK_EX | LOCK_NB); }) != 0) {
            if (errno != EWOULDBLOCK) return refused("flock", at(lock_name));
            std::array<char, 32> owner{};
            ssize_t got = ::pread(number, owner.data(), owner.size(), 0);
            std::string_view pid(owner.data(), got < 0 ? 0 : static_cast<std::size_t>(got));
            pid = pid.substr(0, pid.find('\n'));
            std::string holder = pid.empty() ? "another process" : "process " + std::string(pid);
            if (pid == std::to_string(::getpid()))
                holder = "a replica of this process, until that object is destroyed";
            return fail(errc::locked, path_text(path_) + ": in use by " + holder +
                                          "; a directory belongs to one replica at a time");
        }
        // Only for the message above: the lock holds without it, even on a full disk.
        std::string pid = std::to_string(::getpid()) + "\n";
        if (::ftruncate(number, 0) == 0) {
            [[maybe_unused]] ssize_t written = ::pwrite(number, pid.data(), pid.size(), 0);
        }
        return std::make_unique<posix_lock>(std::move(*open));
    }

    result<directory_facts> facts() override {
        directory_facts out;
        auto found = stat_of(directory_->number, &out.device);
        if (!found) return refused("statx", path_);
        out.machine = first_line("/etc/machine-id");
        out.boot = first_line("/proc/sys/kernel/random/boot_id");
        out.filesystem = filesystem_id(directory_->number, out.device);
        out.inode = found->inode;
        out.birth_ns = found->birth_ns;
        return out;
    }

    result<std::vector<std::string>> list() override {
        int copy = spares_.open([this] {
            return ::openat(directory_->number, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
        });
        if (copy < 0) return refused("open", path_, errno, path_);
        keep_in_children(copy); // it is closed below
        std::unique_ptr<DIR, int (*)(DIR*)> listing(::fdopendir(copy), ::closedir);
        if (!listing) {
            auto why = refused("fdopendir", path_);
            ::close(copy);
            return why;
        }
        std::vector<std::string> out;
        errno = 0;
        while (const dirent* entry = ::readdir(listing.get())) {
            std::string name = entry->d_name;
            struct stat found{};
            bool plain = ::fstatat(copy, name.c_str(), &found, AT_SYMLINK_NOFOLLOW) == 0 &&
                         S_ISREG(found.st_mode);
            if (plain && name != lock_name) out.push_back(std::move(name));
            errno = 0;
        }
        if (errno != 0) return refused("readdir", path_);
        std::sort(out.begin(), out.end());
        return out;
    }

    result<std::unique_ptr<file>> create(std::string_view name) override {
        return file_at(name, O_RDWR | O_APPEND | O_CREAT | O_EXCL);
    }

    result<std::unique_ptr<file>> open(std::string_view name) override {
        return file_at(name, O_RDWR | O_APPEND);
    }

    result<void> rename(std::string_view from, std::string_view to) override {
        for (auto name : {from, to}) {
            if (auto good = check_name(name); !good) return good;
        }
        int moved = ::renameat(directory_->number, std::string(from).c_str(), directory_->number,
                               std::string(to).c_str());
        if (moved != 0) return refused("rename to " + std::string(to), at(from), errno, path_);
        return {};
    }

    result<void> remove(std::string_view name) override {
        if (auto good = check_name(name); !good) return good;
        if (::unlinkat(directory_->number, std::string(name).c_str(), 0) != 0) {
            return refused("unlink", at(name), errno, path_);
        }
        return {};
    }

    result<void> sync_directory() override { return sync_now(*directory_, path_); }

    void sync_directory_later(std::function<void(result<void>)> done) override {
        worker_->sync({directory_, path_, std::move(done)});
    }

    disk_space space() override {
        struct statvfs found{};
        if (::fstatvfs(directory_->number, &found) != 0) return {};
        return {std::uint64_t{found.f_blocks} * found.f_frsize,
                std::uint64_t{found.f_bavail} * found.f_frsize, found.f_files, found.f_favail};
    }

    std::string place() const override { return started_in_.resolve_if_left(path_); }
    void lend(const std::shared_ptr<idle_thread>& waiting, bool next) override {
        worker_->lend(waiting, next);
    }

    result<std::unique_ptr<disk>> folder(std::string_view name, bool makes) override {
        if (auto good = check_name(name); !good) return fail(good.error());
        std::string text(name);
        bool is_new = makes && ::mkdirat(directory_->number, text.c_str(), 0750) == 0;
        if (makes && !is_new && errno != EEXIST) return refused("mkdir", at(name), errno, path_);
        int number = spares_.open([&] {
            return ::openat(directory_->number, text.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
        });
        if (number < 0) return refused("open", at(name), errno, path_);
        auto opened = std::make_shared<descriptor>(number, true);
        if (is_new) give_to_owner_of(directory_->number, number);
        if (auto synced = makes ? sync_directory() : result<void>(); !synced)
            return fail(synced.error());
        return std::make_unique<posix_disk>(std::move(opened), at(name), loop_);
    }

private:
    std::string at(std::string_view name) const { return path_ + "/" + std::string(name); }

    result<void> check_name(std::string_view name) const {
        bool plain = !name.empty() && name != "." && name != ".." &&
                     name.find('/') == std::string_view::npos &&
                     name.find('\0') == std::string_view::npos;
        if (plain) return {};
        return fail(errc::invalid_argument, path_ + ": '" + std::string(name) +
                                                "' is not a plain file name in this directory");
    }

    result<shared_descriptor> open_at(std::string_view name, int flags) {
        if (auto good = check_name(name); !good) return fail(good.error());
        std::string text(name);
        int number = uninterrupted([&] {
            return spares_.open([&] {
                return ::openat(directory_->number, text.c_str(), flags | O_CLOEXEC, 0640);
            });
        });
        bool creates = (flags & O_CREAT) != 0;
        if (number < 0) return refused(creates ? "create" : "open", at(name), errno, path_);
        if (creates) give_to_owner_of(directory_->number, number);
        return std::make_shared<descriptor>(number);
    }

    result<std::unique_ptr<file>> file_at(std::string_view name, int flags) {
        auto open = open_at(name, flags);
        if (!open) return fail(open.error());
        return std::make_unique<posix_file>(std::move(*open), at(name), worker_);
    }

    static std::string first_line(const char* path) {
        owned_descriptor open(path, O_RDONLY);
        std::array<char, 64> room{};
        ssize_t got = open.number < 0 ? 0 : ::read(open.number, room.data(), room.size());
        std::string_view text(room.data(), got < 0 ? 0 : static_cast<std::size_t>(got));
        return std::string(text.substr(0, text.find('\n')));
    }

    shared_descriptor directory_;
    first_directory started_in_;
    std::string path_;
    loop& loop_;
    home_process home_;
    std::shared_ptr<sync_worker> worker_;
    spare_descriptors spares_;
};

} // namespace

result<std::unique_ptr<disk>> open_posix_disk(std::string directory, loop& event_loop) {
    while (directory.size() > 1 && directory.back() == '/') directory.pop_back();
    if (auto made = make_directories(directory); !made) {
        return fail(made.error().code, path_text(directory) + ": " + made.error().detail +
                                           "; give a directory that can be made and written here");
    }
    int number = open_path(directory, O_RDONLY | O_DIRECTORY);
    if (number < 0) return refused("open", directory, errno, directory);
    return std::make_unique<posix_disk>(std::make_shared<descriptor>(number, true),
                                        std::move(directory), event_loop);
}

} // namespace weft
