#pragma once
#include "base/bytes.hpp"
#include "base/result.hpp"

#include <memory>
#include <string>

namespace weft {

// Writes a user's file so that nobody finds half of it: the bytes go into a file beside it, which `finish`
// renames. A device, a pipe or a symbolic link is written directly.
class whole_file {
public:
    [[nodiscard]] static result<whole_file> begin(const std::string& path);
    [[nodiscard]] result<void> append(byte_view data);
    // Makes the file durable. Without this call, what was written beside it is removed.
    [[nodiscard]] result<void> finish();

private:
    struct state;
    explicit whole_file(std::shared_ptr<state> shared) : state_(std::move(shared)) {}
    std::shared_ptr<state> state_;
};

} // namespace weft
