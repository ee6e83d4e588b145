#pragma once
#include "base/bytes.hpp"
#include "base/result.hpp"

#include <compare>
#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

// The environment: everything outside a replica, as five narrow interfaces that are borrowed for its
// lifetime. Above them nothing reads a clock, draws a number, touches a file or waits. The real
// ones live with their topic (clock/system_time, recovery/disk/posix_disk, transport/asio_loop),
// simulated ones in tests/sim.
namespace weft {

// A reading of the monotonic clock. Meaningful only within one process.
struct instant {
    std::int64_t ns = 0;

    auto operator<=>(const instant&) const = default;
    // A time too long for the clock gives never(), so INT64_MAX means "for ever".
    [[nodiscard]] instant after_ms(std::int64_t ms) const {
        instant out;
        bool overflows = __builtin_mul_overflow(ms, 1'000'000, &out.ns) ||
                         __builtin_add_overflow(ns, out.ns, &out.ns);
        return !overflows ? out : ms > 0 ? never() : *this;
    }
    // Whole milliseconds, rounded toward zero. Negative if `earlier` is later.
    [[nodiscard]] std::int64_t ms_since(instant earlier) const {
        return (ns - earlier.ns) / 1'000'000;
    }
    // Later than every reading of the clock.
    static constexpr instant never() { return {INT64_MAX}; }
};

// The two clocks. clock/system_time.hpp has the machine's.
class time_source {
public:
    virtual ~time_source() = default;
    [[nodiscard]] virtual instant now() = 0;           // monotonic; it counts the machine's sleep
    [[nodiscard]] virtual std::uint64_t wall_ms() = 0; // Unix milliseconds; may jump
    // How long the calling thread has computed so far. Always 0 where that is not known.
    [[nodiscard]] virtual std::int64_t processor_ns() { return 0; }
    // The time since the machine started, which all its processes read alike. -1 where that is not known.
    [[nodiscard]] virtual std::int64_t since_boot_ms() { return -1; }
};

// Random numbers. clock/system_time.hpp has the operating system's.
class random_source {
public:
    virtual ~random_source() = default;
    [[nodiscard]] virtual std::uint64_t draw() = 0; // for seeds and ids; nothing else draws
};

// Tells one file from another, whatever their names and contents. A copy is another file.
struct file_stat {
    std::uint64_t inode = 0;
    std::int64_t birth_ns = 0; // 0 if the file system keeps none
    // Both are equal after a write.
    std::int64_t written_ns = 0; // when it was last written; programs may set this
    std::int64_t changed_ns = 0; // when anything of it last changed; only the system sets this

    bool operator==(const file_stat&) const = default;
};

// An open file of a `disk`. One thread at a time.
class file {
public:
    virtual ~file() = default;
    // All of `data` or an error; after an error the end of the file is unspecified.
    [[nodiscard]] virtual result<void> append(byte_view data) = 0;
    // Appends all `parts`, in order.
    [[nodiscard]] virtual result<void> append_all(std::span<const byte_view> parts);
    // Writes over bytes that are there already; after an error each of them is the old or the new one.
    // In a chained file, other bytes than were there spoil up to 31 bytes behind them.
    [[nodiscard]] virtual result<void> overwrite(std::uint64_t offset, byte_view data) = 0;
    // Whether each stored byte depends on those before it, as in an encrypted file. Then damage, too, spoils
    // up to 31 bytes more.
    [[nodiscard]] virtual bool is_chained() const { return false; }
    // Up to `size` bytes from `offset`; fewer only at the end of the file.
    [[nodiscard]] virtual result<bytes> read(std::uint64_t offset, std::size_t size) = 0;
    // Like `read`, but may reuse the memory of `spare`. For callers that read piece after piece.
    // NOLINTNEXTLINE(performance-unnecessary-value-param): those that use `spare` take it over
    [[nodiscard]] virtual result<bytes> read_into(bytes /*spare*/, std::uint64_t offset,
                                                  std::size_t size) {
        return read(offset, size);
    }
    [[nodiscard]] virtual result<std::uint64_t> size() = 0;
    // The identity and the times of the file, as they are now.
    [[nodiscard]] virtual result<file_stat> facts() = 0;
    // Sets `written_ns`; the next write changes it again. A disk whose files have no times does nothing.
    [[nodiscard]] virtual result<void> set_written(std::int64_t) { return {}; }
    // Cuts the file to `size` bytes. That is durable after the next sync.
    [[nodiscard]] virtual result<void> truncate(std::uint64_t size) = 0;
    // Returns when all that was written before is durable. After a sync has failed, every later one fails,
    // too, because nobody knows what was lost. If the file is opened again, syncs may succeed. They say
    // nothing of earlier writes: those are durable only after they were written again.
    [[nodiscard]] virtual result<void> sync() = 0;
    // The same without waiting; `done` is called once, on the loop. At most one runs at a time per
    // file; the file stays open until `done` was called.
    virtual void sync_later(std::function<void(result<void>)> done) = 0;
    // Like `sync`. While it runs, other threads may write or destroy the file.
    using shared_sync = std::function<result<void>()>;
    // For a thread that waits for a write. The default is empty; the loop then syncs with `sync_later`.
    [[nodiscard]] virtual shared_sync syncer() { return {}; }
    // Like `read`, for bytes that no longer change. Many threads may call it at once, also after the file,
    // its disk and the loop are destroyed.
    using shared_reader = std::function<result<bytes>(std::uint64_t offset, std::size_t size)>;
    // The default gives an empty function. Packed keys then stay in memory.
    [[nodiscard]] virtual shared_reader reader() { return {}; }
};

class directory_lock { // held until destroyed
public:
    virtual ~directory_lock() = default;
};

// Where a directory lies. recovery/disk/identity.hpp compares the facts of two starts.
struct directory_facts {
    std::string machine;          // the operating system's machine id; empty if it has none
    std::uint64_t device = 0;     // of the file system; a reboot may change it
    std::uint64_t inode = 0;      // of the directory
    std::int64_t birth_ns = 0;    // of the directory; 0 if the file system keeps none
    std::uint64_t filesystem = 0; // made from the file system's UUID; 0 if it has none
    std::string boot = {};        // a random name of the machine's present boot; empty if unknown

    bool operator==(const directory_facts&) const = default;
};

// Of the file system of a directory, in bytes; `size` is 0 if unknown.
struct disk_space {
    std::uint64_t size = 0;
    std::uint64_t free = 0;
    std::uint64_t inodes = 0; // how many files it can have; 0 if unknown or unlimited
    std::uint64_t free_inodes = 0;
    std::uint64_t kept_for_root = 0; // further free bytes, if this process is root
};

// One replica's directory. Names are plain file names in it.
class disk {
public:
    virtual ~disk() = default;
    // Takes the directory for this process. `locked` if another process has it.
    [[nodiscard]] virtual result<std::unique_ptr<directory_lock>> lock() = 0;
    // Where the directory lies now. A start finds out by this whether it was copied or moved.
    [[nodiscard]] virtual result<directory_facts> facts() = 0;
    [[nodiscard]] virtual result<std::vector<std::string>> list() = 0; // sorted
    [[nodiscard]] virtual result<std::unique_ptr<file>>
    create(std::string_view name) = 0; // must not exist
    [[nodiscard]] virtual result<std::unique_ptr<file>>
    open(std::string_view name) = 0; // must exist
    [[nodiscard]] virtual result<void> rename(std::string_view from,
                                              std::string_view to) = 0; // replaces
    // Deletes a file. That is durable after sync_directory.
    [[nodiscard]] virtual result<void> remove(std::string_view name) = 0;
    // Makes create, rename and remove durable.
    [[nodiscard]] virtual result<void> sync_directory() = 0;
    // The same without waiting; `done` is called once, on the loop.
    virtual void sync_directory_later(std::function<void(result<void>)> done) = 0;
    // The size and the free space of the file system. The default says that they are unknown.
    [[nodiscard]] virtual disk_space space() { return {}; }
    [[nodiscard]] virtual std::string place() const = 0; // the directory's path, for messages
    // The public name of the key that encrypts the files; empty if they are not encrypted.
    [[nodiscard]] virtual std::string key_name() const { return {}; }
    // A folder in this directory, as a disk that another thread may use. It must not outlive this one. With
    // `makes` a missing folder is made, durably; without, it is not_found. The default has no folders, and
    // so no attachments.
    [[nodiscard]] virtual result<std::unique_ptr<disk>> folder(std::string_view name, bool makes);
    // 64 hexadecimal digits that stand for `text` in the name of a file. If the files are encrypted, only the
    // key tells for which text. From any thread.
    [[nodiscard]] virtual std::string hidden_name(std::string_view text) const;
};

// All of a file.
[[nodiscard]] result<bytes> read_file(disk& files, std::string_view name);

class timer { // calls its function once per `set`, on the loop; destroying it cancels
public:
    virtual ~timer() = default;
    virtual void set(instant when) = 0; // replaces an earlier time
    virtual void cancel() = 0;          // the function is not called until the next `set`
};

// An event loop: it runs tasks and timers one after the other. transport/asio_loop.hpp has the real one.
class loop {
public:
    virtual ~loop() = default;
    virtual void post(std::function<void()> task) = 0; // from any thread; tasks run in order
    // A timer that is not set yet. It must be destroyed before the loop.
    [[nodiscard]] virtual std::unique_ptr<timer> make_timer(std::function<void()> task) = 0;
    // Whether the caller runs on the loop. There it must not wait for the loop.
    [[nodiscard]] virtual bool in_loop_thread() const = 0;
    // Calls the application, which may take as long as it likes: the loop does not wait. Such calls run one
    // after the other, in order. A loop that has one thread only runs them at once. From any thread.
    virtual void call_application(std::function<void()> what) { what(); }
    // Whether this thread runs such a call, and is not the loop's.
    [[nodiscard]] virtual bool in_application_call() const { return false; }
    // Whether a caller on the loop's thread may wait now, by running it. Only a simulation allows that.
    [[nodiscard]] virtual bool can_run_for_caller() const { return false; }
    // Runs the loop until `is_answered`. Only if can_run_for_caller.
    virtual void run_for_caller(const std::function<bool()>& /*is_answered*/) {}
};

// How much a log_event matters, in ascending order.
enum class severity : std::uint8_t { debug, info, warning, error };
// "debug", "info", "warning" or "error".
[[nodiscard]] std::string_view to_string(severity level);

// One entry of a replica's operational log.
struct log_event {
    severity level = severity::info;
    std::string what; // stable, for programs: "session.blocked"
    std::string text; // for people: where, why, remedy
};

class event_sink { // one stream for logs, metrics and the traces that tests compare
public:
    virtual ~event_sink() = default;
    // Takes one event. The reference is valid only during the call.
    virtual void on(const log_event& event) = 0;
};

// The environment of one replica. All five must outlive the replica.
struct env {
    time_source& time;
    random_source& random;
    disk& files;
    loop& run;
    event_sink& events;
};

} // namespace weft
