#include "recovery/disk/snapshot.hpp"

#include "base/bytes_text.hpp"
#include "base/check.hpp"
#include "base/compress.hpp"
#include "base/frame.hpp"
#include "base/limits.hpp"
#include "recovery/disk/envelope.hpp"
#include "recovery/disk/numbered_file.hpp"
#include "recovery/disk/snapshot_writer.hpp"
#include "recovery/repair.hpp"
#include "replica/state/state_release.hpp"

#include <xxhash.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <map>
#include <mutex>
#include <optional>

namespace weft {
namespace {

using snapshot_format::chunk_kind;
using snapshot_format::header_bytes;
using snapshot_format::record_crc;
using snapshot_format::snapshot_magic;
using snapshot_format::snapshot_writer;
using snapshot_format::whole_hash;

// Written between two syncs: little, so that the log, which shares the disk, never waits long.
constexpr std::size_t sync_bytes = 1U << 20U;

std::optional<log_index> parse_snapshot_name(std::string_view name) {
    auto number = number_in_name("snapshot", name);
    if (!number) return std::nullopt;
    return log_index{*number};
}

// Reads records of a snapshot file one after another.
class snapshot_reader {
public:
    snapshot_reader(file& from, std::string path, log_index at)
        : from_(from), path_(std::move(path)), at_(at) {}

    struct record {
        chunk_kind kind{};
        codec packed{};
        std::uint64_t raw_bytes = 0;
        bytes whole;
        [[nodiscard]] byte_view stored() const { return byte_view(whole).subspan(header_bytes); }
    };

    result<image_header> header(std::string_view cluster) {
        auto whole = header_raw();
        if (!whole) return fail(whole.error());
        auto opened = unwrap(snapshot_magic, *whole);
        constexpr auto newest = static_cast<std::uint32_t>(newest_image_format);
        if (opened->version == 0 || opened->version > newest) {
            return fail(errc::incompatible, path_ + ": snapshot format " +
                                                std::to_string(opened->version) +
                                                ", this release reads " + std::to_string(newest));
        }
        auto header = decode_image_header(opened->body, static_cast<image_format>(opened->version));
        if (!header) return fail(damaged_at(0, header.error().detail));
        if (header->cluster != cluster && !cluster.empty()) {
            return fail(errc::wrong_cluster, path_ + ": a snapshot of cluster '" + header->cluster +
                                                 "', not of '" + std::string(cluster) + "'");
        }
        if (header->at != at_)
            return fail(damaged_at(0, "its name and its header give different places"));
        return header;
    }

    // Reads into the memory of `before`, a record that nobody needs any more.
    result<record> next(record before) {
        auto raw = next_raw(std::move(before.whole));
        if (!raw) return fail(raw.error());
        byte_reader in(byte_view(*raw).subspan(4));
        record out;
        out.kind = static_cast<chunk_kind>(in.u32() >> 30U);
        out.raw_bytes = in.u32();
        out.packed = static_cast<codec>(in.u8());
        out.whole = std::move(*raw);
        return out;
    }

    // The whole record as it stands in the file, checked.
    result<bytes> next_raw(bytes into = {}) {
        auto size = next_size();
        if (!size) return fail(size.error());
        auto raw = from_.read_into(std::move(into), offset_, *size);
        if (!raw) return raw;
        if (raw->size() < *size) return fail(damaged("it ends inside a record"));
        byte_view all = *raw;
        byte_reader in(all);
        byte_view fields = all.subspan(4, header_bytes - 4);
        if (record_crc(at_, offset_, fields, all.subspan(header_bytes)) != in.u32())
            return fail(damaged("the checksum of a record does not match"));
        record_at_ = offset_;
        offset_ += *size;
        return raw;
    }

    // How long it claims to be.
    result<std::size_t> next_size() {
        auto head = from_.read(offset_, header_bytes);
        if (!head) return fail(head.error());
        if (head->size() < header_bytes) return fail(damaged("it ends before its end record"));
        byte_reader in(byte_view(*head).subspan(4));
        std::uint32_t kind_and_length = in.u32();
        (void)in.u32();
        std::uint8_t packed = in.u8();
        std::uint32_t length = kind_and_length & 0x3FFF'FFFFU;
        std::uint32_t kind = kind_and_length >> 30U;
        bool sensible = kind <= static_cast<std::uint32_t>(chunk_kind::end) && length > 0 &&
                        length <= limits::run_bytes_max &&
                        packed <= static_cast<std::uint8_t>(codec::gzip);
        if (!sensible) return fail(damaged("no record is there"));
        return header_bytes + length;
    }

    // The file's header as it stands there, checked.
    result<bytes> header_raw() {
        auto start = from_.read(0, envelope_magic_bytes + 12);
        if (!start) return start;
        if (start->size() < envelope_magic_bytes + 12)
            return fail(damaged_at(0, "it ends inside its header"));
        byte_reader in(byte_view(*start).subspan(envelope_magic_bytes + 4));
        std::uint64_t claimed = start->size() + in.u32();
        auto size = from_.size();
        if (!size) return fail(size.error());
        auto whole = from_.read(0, static_cast<std::size_t>(std::min(claimed, *size)));
        if (!whole) return whole;
        auto opened = unwrap(snapshot_magic, *whole);
        if (!opened) return fail(damaged_at(0, opened.error().detail));
        offset_ = opened->size;
        return whole;
    }

    void go_to(std::uint64_t offset) { offset_ = offset; }
    [[nodiscard]] std::uint64_t place() const { return offset_; }

    [[nodiscard]] result<bool> at_end() const {
        auto size = from_.size();
        if (!size) return fail(size.error()); // an unreadable file is not a damaged one
        return *size == offset_;
    }
    [[nodiscard]] error damaged(const std::string& how) const { return damaged_at(offset_, how); }
    [[nodiscard]] error damaged_before(const std::string& how) const { // in the record just read
        return damaged_at(record_at_, how);
    }

private:
    [[nodiscard]] error damaged_at(std::uint64_t offset, const std::string& how) const {
        return {errc::log_damaged,
                path_ + ": damaged at byte " + std::to_string(offset) + ": " + how};
    }

    file& from_;
    std::string path_;
    log_index at_;
    std::uint64_t offset_ = 0;
    std::uint64_t record_at_ = 0;
};

// Gives any bytes of a snapshot file, each only after the checksum that covers it was checked.
class checked_reader {
public:
    checked_reader(std::unique_ptr<file> from, std::string path, const snapshot_info& which)
        : from_(std::move(from)), in_(*from_, std::move(path), which.at), size_(which.size_bytes) {}

    // Up to `size` bytes; none only at the end.
    result<bytes> read(std::uint64_t offset, std::size_t size) {
        if (offset >= size_) return bytes{};
        if (auto found = find(offset); !found) return fail(found.error());
        byte_view rest = byte_view(part_).subspan(static_cast<std::size_t>(offset - part_at_));
        rest = rest.first(std::min(rest.size(), size));
        return bytes(rest.begin(), rest.end());
    }

private:
    // Reads the part, the header or a record, in which that byte is.
    result<void> find(std::uint64_t offset) {
        if (offset >= part_at_ && offset - part_at_ < part_.size()) return {};
        if (parts_.empty()) { // also to learn where the records begin
            if (auto taken = take(0, in_.header_raw()); !taken) return taken;
            parts_ = {0, in_.place()};
        }
        while (parts_.back() <= offset) { // where one ends that was not read yet
            in_.go_to(parts_.back());
            auto length = in_.next_size();
            if (!length) return fail(length.error());
            parts_.push_back(parts_.back() + *length);
        }
        auto part = std::prev(std::upper_bound(parts_.begin(), parts_.end(), offset));
        if (part == parts_.begin()) return take(0, in_.header_raw());
        in_.go_to(*part);
        return take(*part, in_.next_raw());
    }

    result<void> take(std::uint64_t at, result<bytes> part) {
        if (!part) return fail(part.error());
        part_ = std::move(*part);
        part_at_ = at;
        return {};
    }

    std::unique_ptr<file> from_;
    snapshot_reader in_;
    std::uint64_t size_;
    std::vector<std::uint64_t>
        parts_;  // where they begin, ascending, and where the last of them ends
    bytes part_; // the one read last
    std::uint64_t part_at_ = 0;
};

class snapshot_files final : public snapshot_store {
public:
    snapshot_files(disk& files, loop& event_loop, std::vector<snapshot_info> kept,
                   std::shared_ptr<disk_budget> budget, disk_use use)
        : files_(files), loop_(event_loop), kept_(std::move(kept)), budget_(std::move(budget)),
          use_(use) {}
    // A replica that has stopped may be destroyed in any thread, while the loop writes a slice.
    ~snapshot_files() override {
        // The loop itself, which may hold other locks here, never waits. `loop_` may be gone.
        std::unique_lock hold(*turn_, std::try_to_lock);
        if (!hold) hold.lock();
        alive_.reset();
        if (job_) job_->alive.reset();
    }

    void write_later(state_image image, std::function<void(result<snapshot_info>)> done) override {
        WEFT_CHECK(!job_);
        refused_bytes_ = 0;
        // A state takes more bytes in memory than in a file. Half of the room is left to the log.
        const std::uint64_t bound = image.objects.state_bytes();
        if (budget_) budget_->measure();
        const bool surely_fits = !budget_ || budget_->fits(disk_use::growth, 2 * bound);
        job_.emplace(files_, image, std::move(done), budget_);
        if (!surely_fits || !job_->claim.add(use_, bound))
            job_->trial.emplace(files_, std::move(image));
        loop_.post([this, alive = std::weak_ptr(alive_), turn = turn_] {
            const std::lock_guard hold(*turn);
            if (!alive.expired()) job_->trial ? measure_some() : begin();
        });
    }
    std::uint64_t refused_bytes() const override { return refused_bytes_; }
    std::uint64_t in_progress_bytes() const override { return in_progress_bytes_; }
    const std::vector<snapshot_info>& kept() const override { return kept_; }

    result<void> rescan() override {
        auto there = list_snapshots(files_);
        if (!there) return fail(there.error());
        kept_ = std::move(*there);
        readers_.clear();
        return {};
    }

    result<void> remove(log_index at) override {
        if (auto removed = files_.remove(snapshot_name(at)); !removed) return removed;
        std::erase_if(kept_, [at](const snapshot_info& s) { return s.at == at; });
        readers_.erase(at);
        return {};
    }

    result<std::string> put_aside(log_index at) override {
        auto aside = weft::put_aside(files_, snapshot_name(at));
        if (!aside) return aside;
        std::erase_if(kept_, [at](const snapshot_info& s) { return s.at == at; });
        readers_.erase(at);
        return aside;
    }

    void verify_later(log_index at, const std::string& cluster,
                      std::function<void(result<void>)> done) override {
        WEFT_CHECK(!verifying_);
        verifying_.emplace();
        verifying_->at = at;
        verifying_->done = std::move(done);
        loop_.post([this, at, cluster, alive = std::weak_ptr(alive_), turn = turn_] {
            const std::lock_guard hold(*turn);
            if (!alive.expired()) begin_verifying(at, cluster);
        });
    }

    result<bytes> read(const snapshot_info& which, std::uint64_t offset,
                       std::size_t size) override {
        auto gone = [&] {
            return fail(errc::not_found,
                        path_of(which.at) + " is not there any more, or is a newer one by now");
        };
        auto known = std::find(kept_.begin(), kept_.end(), which);
        if (known == kept_.end()) return gone();
        auto& reader = readers_[which.at];
        if (!reader) {
            auto opened = files_.open(snapshot_name(which.at));
            if (!opened) return fail(opened.error());
            // A state that was joined takes the place of the file before it is known here.
            auto there = (*opened)->size();
            if (!there) return fail(there.error());
            if (*there != which.size_bytes) return gone();
            reader = std::make_unique<checked_reader>(std::move(*opened), path_of(which.at), which);
        }
        return reader->read(offset, size);
    }

private:
    struct job {
        job(disk& files, state_image image, std::function<void(result<snapshot_info>)> callback,
            std::shared_ptr<disk_budget> budget)
            : out(files, std::move(image)), claim(std::move(budget)), done(std::move(callback)) {}

        snapshot_writer out;
        std::optional<snapshot_writer> trial; // finds the size first, if it may not fit
        disk_claim claim;
        std::function<void(result<snapshot_info>)> done;
        std::uint64_t synced_bytes = 0; // or being synced
        bool syncing = false;
        bool waits = false; // for that sync, with as much written behind it
        std::shared_ptr<bool> alive = std::make_shared<bool>(true); // guards its answers
    };

    struct verification {
        log_index at;
        std::unique_ptr<file> from;
        std::unique_ptr<snapshot_source> source;
        std::function<void(result<void>)> done;
    };

    std::string path_of(log_index at) const { return files_.place() + "/" + snapshot_name(at); }

    void begin_verifying(log_index at, const std::string& cluster) {
        auto opened = files_.open(snapshot_name(at));
        if (!opened) return end_verifying(fail(opened.error()));
        verifying_->from = std::move(*opened);
        verifying_->source = std::make_unique<snapshot_source>(*verifying_->from, path_of(at), at);
        auto header = verifying_->source->header(cluster);
        if (!header) return end_verifying(fail(header.error()));
        verify();
    }

    // A chunk, then what else there is to do, and so on.
    void verify() {
        auto more = verifying_->source->next({});
        if (!more || !*more) return end_verifying(more ? result<void>{} : fail(more.error()));
        loop_.post([this, alive = std::weak_ptr(alive_), turn = turn_] {
            const std::lock_guard hold(*turn);
            if (!alive.expired()) verify();
        });
    }

    void end_verifying(result<void> outcome) {
        auto done = std::move(verifying_->done);
        verifying_.reset();
        done(std::move(outcome));
    }

    // A failed write would fill the disk for a moment, and in the store of the areas for good.
    void measure_some() {
        snapshot_writer& trial = *job_->trial;
        if (auto counted = trial.write_some(); !counted) return finish(fail(counted.error()));
        if (!trial.ended()) {
            return loop_.post([this, job = std::weak_ptr(job_->alive), turn = turn_] {
                const std::lock_guard hold(*turn);
                if (!job.expired()) measure_some();
            });
        }
        const std::uint64_t size = trial.header_bytes() + trial.size();
        job_->trial.reset();
        budget_->measure();
        if (job_->claim.add(use_, size)) return begin();
        refused_bytes_ = size;
        finish(fail(errc::disk_full, files_.place() + ": a snapshot of " + rounded_bytes(size) +
                                         " does not fit on the disk, which has " +
                                         rounded_bytes(budget_->available_bytes()) +
                                         " free. Delete data, or add space"));
    }

    void begin() {
        if (auto begun = job_->out.begin(); !begun) return finish(fail(begun.error()));
        write_some();
    }

    // A chunk, then what else there is to do, and so on: the loop is held for no longer than a chunk takes.
    // After each MiB a sync, so that the last one has not all of the file to write. The next MiB is written
    // meanwhile.
    void write_some() {
        snapshot_writer& out = job_->out;
        if (auto written = out.write_some(); !written) return finish(fail(written.error()));
        job_->claim.spend(out.size() - in_progress_bytes_);
        in_progress_bytes_ = out.size();
        go_on();
    }

    void go_on() {
        snapshot_writer& out = job_->out;
        bool due = out.ended() || out.size() - job_->synced_bytes >= sync_bytes;
        job_->waits = due && job_->syncing;
        if (job_->waits) return;
        if (due) sync();
        if (out.ended()) return;
        loop_.post([this, job = std::weak_ptr(job_->alive), turn = turn_] {
            const std::lock_guard hold(*turn);
            if (!job.expired()) write_some();
        });
    }

    void sync() {
        job_->synced_bytes = job_->out.size();
        job_->syncing = true;
        auto then = [this, job = std::weak_ptr(job_->alive),
                     turn = turn_](const result<void>& synced) {
            const std::lock_guard hold(*turn);
            if (job.expired()) return;
            job_->syncing = false;
            if (!synced) return finish(fail(synced.error()));
            if (job_->waits) return go_on();
            if (job_->out.ended()) make_visible();
        };
        job_->out.out().sync_later(then);
    }

    // A joined state replaces the snapshot at its place, and Windows cannot replace an open file.
    void make_visible() {
        const log_index at = job_->out.written().at;
        if (verifying_ && verifying_->at == at) {
            return loop_.post([this, job = std::weak_ptr(job_->alive), turn = turn_] {
                const std::lock_guard hold(*turn);
                if (!job.expired()) make_visible();
            });
        }
        readers_.erase(at);
        if (auto renamed = job_->out.make_visible(); !renamed) return finish(fail(renamed.error()));
        files_.sync_directory_later(guarded([this](const result<void>& synced) {
            if (!synced) return finish(fail(synced.error()));
            finish(job_->out.written());
        }));
    }

    void finish(result<snapshot_info> outcome) {
        if (outcome) {
            log_index at = outcome->at; // one there before was replaced
            std::erase_if(kept_, [at](const snapshot_info& s) { return s.at == at; });
            readers_.erase(at);
            kept_.push_back(*outcome);
        } else {
            job_->out.give_up();
        }
        auto done = std::move(job_->done);
        release_later(loop_, job_->out.take_state());
        job_.reset();
        in_progress_bytes_ = 0;
        done(std::move(outcome));
    }

    std::function<void(result<void>)> guarded(std::function<void(const result<void>&)> then) {
        return [alive = std::weak_ptr(alive_), turn = turn_,
                then = std::move(then)](const result<void>& outcome) {
            const std::lock_guard hold(*turn);
            if (!alive.expired()) then(outcome);
        };
    }

    disk& files_;
    loop& loop_;
    std::vector<snapshot_info> kept_;
    std::shared_ptr<disk_budget> budget_;
    disk_use use_;
    std::uint64_t refused_bytes_ = 0;
    std::optional<job> job_;
    std::atomic<std::uint64_t> in_progress_bytes_ = 0;
    std::optional<verification> verifying_;
    std::map<log_index, std::unique_ptr<checked_reader>> readers_; // of those that peers fetch
    // Each callback holds it while it runs.
    std::shared_ptr<std::recursive_mutex> turn_ = std::make_shared<std::recursive_mutex>();
    std::shared_ptr<bool> alive_ =
        std::make_shared<bool>(true); // the lifetime token for pending callbacks
};

} // namespace

snapshot_format::whole_hash::whole_hash() : state_(XXH3_createState(), XXH3_freeState) {
    XXH3_128bits_reset(state_.get());
}

void snapshot_format::whole_hash::add(byte_view stored) {
    XXH3_128bits_update(state_.get(), stored.data(), stored.size());
}

std::array<std::uint64_t, 2> snapshot_format::whole_hash::words() const {
    XXH128_hash_t hash = XXH3_128bits_digest(state_.get());
    return {hash.low64, hash.high64};
}

std::string snapshot_name(log_index at) {
    return numbered_name("snapshot", static_cast<std::uint64_t>(at));
}

result<void> write_snapshot_now(disk& files, state_image image) {
    constexpr std::uint64_t unsynced_bytes_max = 4U << 20U; // a volume keeps them in memory
    snapshot_writer out(files, std::move(image));
    auto write = [&]() -> result<void> {
        if (auto begun = out.begin(); !begun) return begun;
        for (std::uint64_t synced_bytes = 0; !out.ended();) {
            if (auto written = out.write_some(); !written) return written;
            if (out.size() - synced_bytes < unsynced_bytes_max) continue;
            synced_bytes = out.size();
            if (auto synced = out.out().sync(); !synced) return synced;
        }
        if (auto synced = out.out().sync(); !synced) return synced;
        if (auto renamed = out.make_visible(); !renamed) return renamed;
        return files.sync_directory();
    };
    auto written = write();
    if (!written) out.give_up();
    return written;
}

result<std::vector<snapshot_info>> list_snapshots(disk& files) {
    auto names = files.list();
    if (!names) return fail(names.error());
    std::vector<snapshot_info> kept;
    for (const std::string& name : *names) {
        auto at = parse_snapshot_name(name);
        if (!at) continue;
        auto opened = files.open(name);
        if (!opened) return fail(opened.error());
        auto size = (*opened)->size();
        if (!size) return fail(size.error());
        kept.push_back({*at, *size});
    }
    return kept;
}

result<std::unique_ptr<snapshot_store>>
open_snapshots(disk& files, loop& event_loop, std::shared_ptr<disk_budget> budget, disk_use use) {
    auto names = files.list();
    if (!names) return fail(names.error());
    for (const std::string& name : *names) {
        std::string_view whole = name;
        if (!whole.ends_with(".new") || !parse_snapshot_name(whole.substr(0, whole.size() - 4)))
            continue;
        if (auto removed = files.remove(name); !removed) return fail(removed.error());
    }
    auto kept = list_snapshots(files);
    if (!kept) return fail(kept.error());
    return std::make_unique<snapshot_files>(files, event_loop, std::move(*kept), std::move(budget),
                                            use);
}

struct snapshot_source::position {
    snapshot_reader in;
    whole_hash whole;
    std::uint64_t count = 0;
    snapshot_reader::record chunk; // the one read last
    bytes content;                 // of the one before: memory for the next

    // False if there was no chunk left, and then all of the file is whole.
    result<bool> advance();
};

snapshot_source::snapshot_source(file& from, std::string path, log_index at)
    : at_(new position{snapshot_reader(from, std::move(path), at), {}, 0, {}, {}}) {}

snapshot_source::~snapshot_source() = default;

result<image_header> snapshot_source::header(std::string_view cluster) {
    return at_->in.header(cluster);
}

result<bool> snapshot_source::position::advance() {
    auto record = in.next(std::exchange(chunk, {}));
    if (!record) return fail(record.error());
    chunk = std::move(*record);
    if (chunk.kind == chunk_kind::objects) {
        whole.add(chunk.stored());
        ++count;
        return true;
    }
    auto last = decompress(chunk.packed, chunk.stored(), chunk.raw_bytes);
    if (!last) return fail(in.damaged_before(last.error().detail));
    byte_reader end(*last);
    std::uint64_t stated = end.u64();
    std::array<std::uint64_t, 2> hash{end.u64(), end.u64()};
    if (!end.good() || !end.at_end() || stated != count || hash != whole.words())
        return fail(in.damaged_before("chunks are missing, or are of another snapshot"));
    auto at_end = in.at_end();
    if (!at_end) return fail(at_end.error());
    if (!*at_end) return fail(in.damaged("bytes after the end record"));
    return false;
}

result<std::optional<snapshot_source::stored_chunk>> snapshot_source::next_stored() {
    auto more = at_->advance();
    if (!more) return fail(more.error());
    if (!*more) return std::nullopt;
    const snapshot_reader::record& chunk = at_->chunk;
    byte_view stored = chunk.stored();
    return stored_chunk{chunk.packed, chunk.raw_bytes, bytes(stored.begin(), stored.end())};
}

result<bool> snapshot_source::next(const std::function<result<void>(image_part&&)>& on_part) {
    auto more = at_->advance();
    if (!more || !*more || !on_part) return more;
    const snapshot_reader::record& chunk = at_->chunk;
    byte_view content = chunk.stored();
    if (chunk.packed != codec::none || content.size() != chunk.raw_bytes) {
        auto raw = decompress(chunk.packed, content, chunk.raw_bytes, std::move(at_->content));
        if (!raw) return fail(at_->in.damaged_before(raw.error().detail));
        at_->content = std::move(*raw);
        content = at_->content;
    }
    if (auto read = read_image_chunk(content, on_part); !read) {
        if (read.error().code != errc::bad_message) return fail(read.error());
        return fail(at_->in.damaged_before(read.error().detail));
    }
    return true;
}

result<image_header> read_snapshot_header(disk& files, log_index at, std::string_view cluster) {
    std::string name = snapshot_name(at);
    auto opened = files.open(name);
    if (!opened) return fail(opened.error());
    return snapshot_source(**opened, files.place() + "/" + name, at).header(cluster);
}

result<image_header> read_snapshot(disk& files, log_index at, std::string_view cluster,
                                   const std::function<result<void>(image_part&&)>& on_part) {
    std::string name = snapshot_name(at);
    auto opened = files.open(name);
    if (!opened) return fail(opened.error());
    snapshot_source in(**opened, files.place() + "/" + name, at);
    auto header = in.header(cluster);
    if (!header) return header;
    for (;;) {
        auto more = in.next(on_part);
        if (!more) return fail(more.error());
        if (!*more) return header;
    }
}

} // namespace weft
