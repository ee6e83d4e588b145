#pragma once
#include "base/env.hpp"

#include <map>
#include <memory>
#include <string>

namespace weft {

// The files of an area that has none yet. They stay in memory while the area is only read, and go to the
// store with the first data. From then on every call goes to the store.
class deferred_files : public std::enable_shared_from_this<deferred_files> {
public:
    // `real` is an empty directory of an area_store.
    explicit deferred_files(std::unique_ptr<disk> real) : real_(std::move(real)) {}

    [[nodiscard]] std::unique_ptr<disk> directory();
    // Off while the area opens and closes. The identity and the marks never count: they change with time
    // alone.
    void store_at_next_write(bool is_on) { is_armed_ = is_on; }

private:
    class kept_file;
    class kept_directory;
    struct content {
        std::string name;
        bytes data = {};
        std::unique_ptr<file> real = {}; // once it is stored
    };

    [[nodiscard]] result<void> before_write(std::string_view name);

    std::unique_ptr<disk> real_;
    std::map<std::string, std::shared_ptr<content>, std::less<>> files_; // until they are stored
    bool is_armed_ = false;
    bool is_stored_ = false;
};

} // namespace weft
