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
    explicit unchanged_disk(disk& real) : real_(&real), place_(real.place()) {}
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

    void read_segment(volume_place at, byte_view content) {
        while (at.offset < content.size()) {
            auto record =
                parse_volume_record(at, content.subspan(static_cast<std::size_t>(at.offset)));
            at.offset += record ? record->size() : 1;
            if (!record || !parse_volume_entries(record->payload, entries_)) continue;
            for (const volume_entry& entry : entries_) apply(entry, record->payload);
        }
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
