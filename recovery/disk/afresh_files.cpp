#include "recovery/disk/afresh_files.hpp"

#include "base/check.hpp"
#include "recovery/disk/envelope.hpp"
#include "recovery/disk/log_format.hpp"
#include "recovery/disk/numbered_file.hpp"
#include "recovery/disk/snapshot.hpp"

#include <algorithm>

namespace weft {
namespace {

constexpr std::string_view afresh_prefix = "afresh-";
constexpr std::string_view void_kind = "void";
constexpr std::string_view void_magic = "weftvoid";
constexpr std::uint32_t void_version = 1;

class prefixed_files final : public disk {
public:
    prefixed_files(disk& all, std::string prefix) : all_(all), prefix_(std::move(prefix)) {}

    result<std::unique_ptr<directory_lock>> lock() override { return all_.lock(); }
    result<directory_facts> facts() override { return all_.facts(); }
    result<std::vector<std::string>> list() override {
        auto names = all_.list();
        if (!names) return names;
        std::vector<std::string> out;
        for (const std::string& name : *names) {
            if (name.starts_with(prefix_)) out.push_back(name.substr(prefix_.size()));
        }
        return out;
    }
    result<std::unique_ptr<file>> create(std::string_view name) override {
        return all_.create(whole(name));
    }
    result<std::unique_ptr<file>> open(std::string_view name) override {
        return all_.open(whole(name));
    }
    result<void> rename(std::string_view from, std::string_view to) override {
        return all_.rename(whole(from), whole(to));
    }
    result<void> remove(std::string_view name) override { return all_.remove(whole(name)); }
    result<void> sync_directory() override { return all_.sync_directory(); }
    void sync_directory_later(std::function<void(result<void>)> done) override {
        all_.sync_directory_later(std::move(done));
    }
    [[nodiscard]] std::string place() const override { return all_.place(); }

private:
    [[nodiscard]] std::string whole(std::string_view name) const {
        return prefix_ + std::string(name);
    }

    disk& all_;
    std::string prefix_;
};

std::string pending_name(const std::string& name) { return std::string(afresh_prefix) + name; }

result<void> write_pending(disk& files, const std::string& name, byte_view content) {
    (void)files.remove(pending_name(name)); // if an earlier try left it
    auto made = files.create(pending_name(name));
    if (!made) return fail(made.error());
    if (auto written = (*made)->append(content); !written) return written;
    return (*made)->sync();
}

// May be repeated after a crash, as long as the snapshot has its pending name.
result<void> finish_afresh(disk& files, const std::vector<std::string>& names, log_index at) {
    auto first = static_cast<std::uint64_t>(at);
    for (const std::string& name : names) {
        auto index = parse_segment_name(name);
        if (!index) index = number_in_name("snapshot", name);
        if (!index || *index == first) continue;
        if (auto removed = files.remove(name); !removed) return removed;
    }
    for (const std::string& name :
         {numbered_name(void_kind, first), segment_name(first), snapshot_name(at)}) {
        if (!std::ranges::binary_search(names, pending_name(name))) continue;
        if (auto synced = files.sync_directory(); !synced) return synced;
        if (auto renamed = files.rename(pending_name(name), name); !renamed) return renamed;
    }
    return files.sync_directory();
}

class afresh_files final : public afresh_store {
public:
    afresh_files(const env& environment, std::string cluster, wal& log, snapshot_store& snapshots,
                 identity_store& identities)
        : files_(environment.files), loop_(environment.run),
          pending_(files_, std::string(afresh_prefix)), cluster_(std::move(cluster)), log_(log),
          snapshots_(snapshots), identities_(identities) {}

    void write_later(state_image image, std::function<void(result<snapshot_info>)> done) override {
        auto opened = open_snapshots(pending_, loop_);
        if (!opened) return done(fail(opened.error()));
        writer_ = std::move(*opened);
        writer_->write_later(std::move(image), std::move(done));
    }

    bool may_commit() const override { return log_.started() && log_.is_idle(); }

    result<void> prepare(log_index at, byte_view aside) override {
        auto first = static_cast<std::uint64_t>(at);
        header_.cluster = cluster_;
        header_.first = first;
        header_.start = header_.durable = log_.durable_position(); // as the identity will say
        bytes start = encode(header_);
        header_.size = start.size();
        auto done = write_pending(files_, numbered_name(void_kind, first),
                                  wrap(void_magic, void_version, aside));
        if (done) done = write_pending(files_, segment_name(first), start);
        return done ? files_.sync_directory() : done;
    }

    result<void> commit(const replica_identity& writer) override {
        writer_.reset();
        if (auto stored = identities_.store(writer); !stored) return stored;
        if (auto settled = settle_afresh(files_, writer.base); !settled) return settled;
        if (auto listed = snapshots_.rescan(); !listed) return listed;
        return log_.begin_anew(header_);
    }

    void give_up() override {
        if (std::exchange(writer_, nullptr)) (void)settle_afresh(files_, {}); // else a start does
    }

    result<std::map<std::uint64_t, shared_bytes>> read_aside() override {
        auto names = files_.list();
        if (!names) return fail(names.error());
        std::map<std::uint64_t, shared_bytes> out;
        for (const std::string& name : *names) {
            auto number = number_in_name(void_kind, name);
            if (!number) continue;
            auto content = read_file(files_, name);
            if (!content) return fail(content.error());
            shared_bytes whole(std::move(*content));
            std::string path = files_.place() + "/" + name;
            auto found = unwrap(void_magic, whole.view);
            if (!found) {
                return fail(errc::log_damaged,
                            path + ": damaged at byte 0: " + found.error().detail +
                                ". It holds void changes; move it away to start without them");
            }
            if (found->version != void_version) {
                return fail(errc::incompatible,
                            path + ": format " + std::to_string(found->version) +
                                ", this release reads " + std::to_string(void_version));
            }
            out[*number] = whole.part(envelope_front_bytes, found->body.size());
        }
        return out;
    }

    result<void> keep_aside(std::uint64_t number, byte_view aside) override {
        std::string name = numbered_name(void_kind, number);
        auto done = write_pending(files_, name, wrap(void_magic, void_version, aside));
        if (done) done = files_.rename(pending_name(name), name);
        return done ? files_.sync_directory() : done;
    }

    result<void> remove_aside(std::uint64_t number) override {
        return files_.remove(numbered_name(void_kind, number));
    }

private:
    disk& files_;
    loop& loop_;
    prefixed_files pending_;
    std::string cluster_;
    wal& log_;
    snapshot_store& snapshots_;
    identity_store& identities_;
    std::unique_ptr<snapshot_store> writer_; // from `write_later` on
    segment_header header_;
};

} // namespace

result<void> wal::begin_anew(const segment_header& only) {
    const std::lock_guard hold(mutex_);
    WEFT_CHECK(is_idle());
    segment added;
    added.name = segment_name(only.first);
    added.first = only.first;
    added.start = only.start;
    added.size = only.size;
    auto opened = files_.open(added.name);
    if (!opened) return fail(opened.error());
    added.handle = std::move(*opened);
    segments_.clear();
    segments_.push_back(std::move(added));
    space_.forget();
    reader_.reset();
    skipped_ = {};
    forget_damage();
    last_.clear();
    end_ = durable_end_ = only.first;
    durable_position_ = position();
    unsynced_ = reader_of_ = 0;
    return {};
}

result<void> settle_afresh(disk& files, std::optional<log_index> base) {
    auto names = files.list();
    if (!names) return fail(names.error());
    if (base && std::ranges::binary_search(*names, pending_name(snapshot_name(*base))))
        return finish_afresh(files, *names, *base);
    for (const std::string& name : *names) {
        if (!name.starts_with(afresh_prefix) || !is_weft_file(name)) continue;
        if (auto removed = files.remove(name); !removed) return removed;
    }
    return {};
}

std::unique_ptr<afresh_store> open_afresh_files(const env& environment, std::string cluster,
                                                wal& log, snapshot_store& snapshots,
                                                identity_store& identities) {
    return std::make_unique<afresh_files>(environment, std::move(cluster), log, snapshots,
                                          identities);
}

std::unique_ptr<disk> files_with_prefix(disk& all, std::string prefix) {
    return std::make_unique<prefixed_files>(all, std::move(prefix));
}

} // namespace weft
