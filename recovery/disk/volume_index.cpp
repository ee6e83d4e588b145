#include "recovery/disk/volume_index.hpp"

#include <algorithm>
#include <utility>

namespace weft {
namespace {

constexpr std::uint64_t volume_file_overhead_bytes = 16; // of one name entry and one write entry

std::uint64_t live_bytes_of(const volume_file& file) {
    if (file.directory == nullptr) return 0;
    return file.size() + file.directory->size() + file.name.size() + volume_file_overhead_bytes;
}

// Makes an extent start at `offset`, unless the file ends there. Returns the index of that extent.
std::size_t split_extent(volume_file& file, std::uint64_t offset) {
    if (offset > file.size()) file.extents.push_back({offset, 0});
    if (offset == file.size()) return file.extents.size();
    std::size_t at = file.extent_at(offset);
    std::uint64_t before = offset - file.start_of(at);
    if (before == 0) return at;
    std::uint64_t position = file.extents[at].position;
    if (position != 0) file.extents[at].position += before;
    file.extents.insert(file.extents.begin() + static_cast<std::ptrdiff_t>(at), {offset, position});
    return at + 1;
}

void put_extent(volume_file& file, std::uint64_t offset, volume_file::extent added) {
    auto& extents = file.extents;
    if (added.end == offset) return;
    if (offset == file.size()) return extents.push_back(added);
    auto first = static_cast<std::ptrdiff_t>(split_extent(file, offset));
    auto end = static_cast<std::ptrdiff_t>(split_extent(file, added.end));
    *(extents.begin() + first) = added;
    extents.erase(extents.begin() + first + 1, extents.begin() + end);
    if (extents.capacity() > 4 * extents.size()) extents.shrink_to_fit();
}

auto place_of_name(const std::vector<volume_file*>& files, std::string_view name) {
    return std::partition_point(files.begin(), files.end(),
                                [name](const volume_file* each) { return each->name < name; });
}

} // namespace

std::size_t volume_file::extent_at(std::uint64_t offset) const {
    auto found = std::partition_point(extents.begin(), extents.end(),
                                      [offset](const extent& each) { return each.end <= offset; });
    return static_cast<std::size_t>(found - extents.begin());
}

// A replay may meet a file before its name, because cleaning moves names to the end of the volume.
void volume_index::apply(const volume_entry& entry, std::uint64_t position) {
    volume_file& file = files_[entry.file];
    file.number = entry.file;
    if (entry.what == volume_entry::kind::remove) return remove(file);
    if (entry.what == volume_entry::kind::name) {
        file.named_at = position;
        return give_name(file, std::string(entry.directory), std::string(entry.name));
    }
    live_bytes_ -= live_bytes_of(file);
    if (entry.what == volume_entry::kind::write) {
        put_extent(file, entry.offset, {entry.offset + entry.size, position});
    } else {
        file.extents.resize(split_extent(file, entry.size));
    }
    live_bytes_ += live_bytes_of(file);
}

void volume_index::give_name(volume_file& file, std::string directory, std::string name) {
    volume_file* replaced = find(directory, name);
    if (replaced == &file) return;
    if (replaced != nullptr) remove(*replaced);
    take_name(file);
    auto& [key, files] = *directories_.try_emplace(std::move(directory)).first;
    files.insert(place_of_name(files, name), &file);
    file.directory = &key;
    file.name = std::move(name);
    live_bytes_ += live_bytes_of(file);
}

void volume_index::take_name(volume_file& file) {
    if (file.directory == nullptr) return;
    live_bytes_ -= live_bytes_of(file);
    auto directory = directories_.find(*std::exchange(file.directory, nullptr));
    directory->second.erase(place_of_name(directory->second, file.name));
    if (directory->second.empty()) directories_.erase(directory);
}

void volume_index::remove(volume_file& file) {
    take_name(file);
    std::uint64_t number = file.number;
    if (file.handles > 0) {
        removed_but_open_.insert(number);
    } else {
        removed_but_open_.erase(number);
        files_.erase(number);
    }
}

void volume_index::release(volume_file& file) {
    if (--file.handles == 0 && file.directory == nullptr) remove(file);
}

const volume_file* volume_index::finish_replay(std::uint64_t first) {
    std::erase_if(files_, [](const auto& each) { return each.second.directory == nullptr; });
    for (auto& [number, file] : files_) {
        if (file.named_at <= first) return &file;
        file.extents.shrink_to_fit();
        for (const auto& each : file.extents) {
            if (each.position <= first) return &file;
        }
    }
    return nullptr;
}

volume_file* volume_index::find(std::string_view directory, std::string_view name) const {
    auto files = directories_.find(directory);
    if (files == directories_.end()) return nullptr;
    auto found = place_of_name(files->second, name);
    return found != files->second.end() && (*found)->name == name ? *found : nullptr;
}

volume_file* volume_index::first_from(std::uint64_t number) {
    auto found = files_.lower_bound(number);
    return found == files_.end() ? nullptr : &found->second;
}

std::vector<volume_file*> volume_index::files_of(std::string_view directory) const {
    auto found = directories_.find(directory);
    return found == directories_.end() ? std::vector<volume_file*>{} : found->second;
}

std::vector<std::string> volume_index::directories() const {
    std::vector<std::string> out;
    out.reserve(directories_.size());
    for (const auto& [name, files] : directories_) out.push_back(name);
    return out;
}

bool volume_index::removed_file_uses(std::uint64_t first, std::uint64_t end) const {
    for (std::uint64_t number : removed_but_open_) {
        for (const auto& each : files_.at(number).extents) {
            if (each.position >= first && each.position < end) return true;
        }
    }
    return false;
}

} // namespace weft
