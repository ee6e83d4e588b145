#include "recovery/disk/volume_salvage.hpp"

#include "recovery/disk/numbered_file.hpp"
#include "recovery/disk/silent_events.hpp"
#include "recovery/disk/volume_format.hpp"
#include "recovery/disk/volume_replay.hpp"

#include <algorithm>

namespace weft {
namespace {

// Reads a real file or bytes in memory, and forgets what is written.
class unchanged_file final : public file {
public:
    explicit unchanged_file(std::unique_ptr<file> real) : real_(std::move(real)) {}
    explicit unchanged_file(byte_view content) : content_(content) {}

    result<bytes> read(std::uint64_t offset, std::size_t size) override {
        if (real_) return real_->read(offset, size);
        byte_view rest = content_.subspan(std::min<std::size_t>(offset, content_.size()));
        rest = rest.first(std::min(size, rest.size()));
        return bytes(rest.begin(), rest.end());
    }
    result<std::uint64_t> size() override { return real_ ? real_->size() : content_.size(); }
    result<file_stat> facts() override { return real_ ? real_->facts() : file_stat{}; }
    result<void> append(byte_view) override { return {}; }
    result<void> overwrite(std::uint64_t, byte_view) override { return {}; }
    result<void> truncate(std::uint64_t) override { return {}; }
    result<void> sync() override { return {}; }
    void sync_later(std::function<void(result<void>)> done) override { done({}); }

private:
    std::unique_ptr<file> real_;
    byte_view content_;
};

// The same for a directory.
class unchanged_disk final : public disk {
public:
    explicit unchanged_disk(disk& real) : unchanged_disk(real, real.place()) {}
    unchanged_disk(disk& real, std::string place) : real_(&real), place_(std::move(place)) {}
    unchanged_disk(const salvaged_files& files, std::string place)
        : files_(&files), place_(std::move(place)) {}

    result<std::vector<std::string>> list() override {
        if (real_ != nullptr) return real_->list();
        std::vector<std::string> out;
        for (const auto& [name, content] : *files_) out.push_back(name);
        return out;
    }
    result<std::unique_ptr<file>> open(std::string_view name) override {
        if (real_ != nullptr) {
            auto opened = real_->open(name);
            if (!opened) return opened;
            return std::make_unique<unchanged_file>(std::move(*opened));
        }
        auto found = files_->find(std::string(name));
        if (found == files_->end())
            return fail(errc::not_found, place_ + "/" + std::string(name) + ": no such file");
        return std::make_unique<unchanged_file>(byte_view(found->second));
    }
    result<std::unique_ptr<file>> create(std::string_view) override {
        return fail(errc::invalid_argument, place_ + " is read-only");
    }
    result<std::unique_ptr<directory_lock>> lock() override { return nullptr; }
    result<directory_facts> facts() override { return directory_facts{}; }
    result<void> rename(std::string_view, std::string_view) override { return {}; }
    result<void> remove(std::string_view) override { return {}; }
    result<void> sync_directory() override { return {}; }
    void sync_directory_later(std::function<void(result<void>)> done) override { done({}); }
    [[nodiscard]] std::string place() const override { return place_; }

private:
    disk* real_ = nullptr;
    const salvaged_files* files_ = nullptr;
    std::string place_;
};

class volume_salvager {
public:
    // No file is larger than all segments together.
    explicit volume_salvager(std::uint64_t volume_bytes) : file_bytes_max_(volume_bytes) {}

    // A record has writes of many areas. A member that started from a checkpoint has gone on with those whose
    // blocks were intact, so losing the whole record would cut their later changes off.
    void use_checkpoint(disk& files) {
        for (std::string_view name : {volume_salvage_file, volume_checkpoint_file}) {
            index_ = volume_index();
            auto saved = decode_volume_checkpoint(read_file(files, name).value_or(bytes()), index_);
            if (!saved || !fits_segments(*saved, files)) continue;
            indexed_ = std::move(saved->segments);
            for (auto* one = index_.first_from(0); one != nullptr;
                 one = index_.first_from(one->number + 1)) {
                give_name(one->number, {*one->directory, one->name});
                apply({.what = volume_entry::kind::truncate,
                       .file = one->number,
                       .size = one->size()},
                      {});
            }
            return;
        }
    }

    void read_segment(volume_place at, byte_view content) {
        const auto indexed = std::ranges::find(indexed_, at.segment, &volume_segment::number);
        if (indexed != indexed_.end() && indexed->written.size <= content.size()) {
            take_extents(indexed->start, intact_bytes(at, content, indexed->written));
            at.offset = indexed->written.size;
        }
        for_each_record(at, content, [&](const volume_record& record) {
            if (!parse_volume_entries(record.payload, entries_)) return;
            for (const volume_entry& entry : entries_) apply(entry, record.payload);
        });
    }

    salvaged_volume take() {
        salvaged_volume out;
        for (const auto& [name, number] : numbers_)
            out[name.first][name.second] = std::move(files_[number].content);
        return out;
    }

private:
    using file_name = std::pair<std::string, std::string>; // directory, and name in it
    struct known_file {
        std::optional<file_name> name;
        bytes content;
    };

    template <class Visit>
    static void for_each_record(volume_place at, byte_view content, Visit visit) {
        while (at.offset < content.size()) {
            auto record =
                parse_volume_record(at, content.subspan(static_cast<std::size_t>(at.offset)));
            at.offset += record ? record->size() : 1;
            if (record) visit(*record);
        }
    }

    // Zeros stand for what is neither in an intact block nor in an intact record.
    static bytes intact_bytes(volume_place at, byte_view content, const block_checksums& written) {
        bytes out(static_cast<std::size_t>(written.size));
        auto keep = [&](byte_view part) {
            if (!part.empty())
                std::ranges::copy(part, out.begin() + (part.data() - content.data()));
        };
        for (std::size_t first = 0; first < out.size(); first += block_checksums::block_bytes) {
            const byte_view block =
                content.first(static_cast<std::size_t>(written.end_of(first))).subspan(first);
            if (!written.find_damage(first, written.end_of(first), block)) keep(block);
        }
        for_each_record(at, content.first(out.size()),
                        [&](const volume_record& record) { keep(record.payload); });
        return out;
    }

    // Of the segment that begins at that position.
    void take_extents(std::uint64_t start, byte_view content) {
        for (auto* one = index_.first_from(0); one != nullptr;
             one = index_.first_from(one->number + 1)) {
            for (std::size_t at = 0; at < one->extents.size(); ++at) {
                const std::uint64_t position = one->extents[at].position;
                const std::uint64_t size = one->extents[at].end - one->start_of(at);
                if (position < start || position + size > start + content.size()) continue;
                apply({.what = volume_entry::kind::write,
                       .file = one->number,
                       .offset = one->start_of(at),
                       .size = size},
                      content.subspan(static_cast<std::size_t>(position - start)));
            }
        }
    }

    void apply(const volume_entry& entry, byte_view payload) {
        using kind = volume_entry::kind;
        if (entry.what == kind::name) {
            give_name(entry.file, {std::string(entry.directory), std::string(entry.name)});
        } else if (entry.what == kind::remove) {
            forget_name(entry.file);
            files_.erase(entry.file);
        } else if (entry.what == kind::truncate && entry.size <= file_bytes_max_) {
            files_[entry.file].content.resize(static_cast<std::size_t>(entry.size));
        } else if (entry.what == kind::write && entry.offset + entry.size <= file_bytes_max_) {
            bytes& content = files_[entry.file].content;
            content.resize(std::max<std::size_t>(content.size(), entry.offset + entry.size));
            std::ranges::copy(payload.subspan(entry.end, static_cast<std::size_t>(entry.size)),
                              content.begin() + static_cast<std::ptrdiff_t>(entry.offset));
        }
    }

    void forget_name(std::uint64_t number) {
        if (auto name = std::exchange(files_[number].name, std::nullopt)) numbers_.erase(*name);
    }

    void give_name(std::uint64_t number, file_name name) {
        forget_name(number);
        if (auto other = numbers_.find(name); other != numbers_.end()) files_.erase(other->second);
        numbers_[name] = number;
        files_[number].name = std::move(name);
    }

    std::uint64_t file_bytes_max_;
    volume_index index_; // of the checkpoint, as are these segments
    std::deque<volume_segment> indexed_;
    std::map<std::uint64_t, known_file> files_;
    std::map<file_name, std::uint64_t> numbers_;
    std::vector<volume_entry> entries_;
};

} // namespace

result<void> check_volume(env& environment, const std::string& cluster) {
    silent_events nobody;
    unchanged_disk files(environment.files);
    env reading{environment.time, environment.random, files, environment.run, nobody};
    volume_index index;
    auto replayed = replay_volume(reading, {.cluster = cluster}, index);
    return replayed ? result<void>{} : fail(replayed.error());
}

result<void>
read_intact_volume(env& environment, const std::string& cluster,
                   const std::function<result<void>(const std::string& name, disk& files)>& read) {
    silent_events nobody;
    unchanged_disk files(environment.files);
    env reading{environment.time, environment.random, files, environment.run, nobody};
    auto volume = open_volume(reading, {.cluster = cluster});
    if (!volume) return fail(volume.error());
    result<void> done;
    for (const std::string& name : (*volume)->names()) {
        const std::unique_ptr<disk> directory = (*volume)->directory(name);
        unchanged_disk unchanged(*directory, files.place() + " (area " + name + ")");
        if (done) done = read(name, unchanged);
    }
    (*volume)->abandon();
    return done;
}

result<salvaged_volume> salvage_volume(disk& files, const std::string& cluster) {
    auto names = files.list();
    if (!names) return fail(names.error());
    std::erase_if(*names, [](const std::string& name) { return !is_volume_file(name); });
    std::uint64_t volume_bytes = 0;
    for (const std::string& name : *names) {
        auto opened = files.open(name);
        auto size = opened ? (*opened)->size() : fail(opened.error());
        if (!size) return fail(size.error());
        volume_bytes += *size;
    }
    volume_salvager work(volume_bytes + volume_options{}.segment_bytes); // one may be missing
    work.use_checkpoint(files);
    for (const std::string& name : *names) {
        auto content = read_file(files, name);
        if (!content) return fail(content.error());
        auto header = parse_volume_header(*content);
        if (header && (header->version != volume_version || header->cluster != cluster)) continue;
        work.read_segment({*parse_volume_segment_name(name), header ? header->size : 0}, *content);
    }
    return work.take();
}

std::unique_ptr<disk> open_salvaged(const salvaged_files& files, std::string place) {
    return std::make_unique<unchanged_disk>(files, std::move(place));
}

} // namespace weft
