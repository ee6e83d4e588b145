#pragma once
#include "base/env.hpp"
#include "recovery/disk/volume_files.hpp"
#include "replica/areas/area_store.hpp"

#include <atomic>
#include <memory>
#include <string>

namespace weft {

// How directories and files reach their volume. They share this object, so it outlives the volume.
struct volume_link {
    disk& real;
    loop& event_loop;
    std::string place; // of the real directory
    area_store& store;
    volume_files* files = nullptr;
    bool blocks_loop = false;      // as in volume_options
    std::atomic<bool> open = true; // `real`, `store` and `files` may be used only while this is set
    bool abandoned = false;
    // Of the real directory, once it has answered. Thousands of areas ask at a start.
    result<directory_facts> facts = fail(errc::not_found, {});
};

// The directory `name` of a volume, as a disk.
[[nodiscard]] std::unique_ptr<disk> make_volume_directory(std::shared_ptr<volume_link> link,
                                                          std::string name);

} // namespace weft
