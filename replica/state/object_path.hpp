#pragma once
#include <array>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace weft {

// For messages: "'user:42' field 'name'", or "'todos' element field 'title'".
[[nodiscard]] std::string shown(std::span<const std::string_view> path);

// Where an object is: its key, then fields of maps. Handles hold one each; for an object with a short key it
// needs no memory of its own.
class object_path {
public:
    object_path() = default; // of the keyspace itself

    // The path of a field of this map; for the keyspace, of a key.
    [[nodiscard]] object_path child(std::string_view name) const;
    // The first part: the top-level key.
    [[nodiscard]] const std::string& key() const { return key_; }
    // The last part: the innermost field, or else the key.
    [[nodiscard]] const std::string& last() const {
        return fields_.empty() ? key_ : fields_.back();
    }

    // The path's parts, as operations and the keyspace take them. Borrows the path, and cannot be copied or
    // moved.
    class parts {
    public:
        explicit parts(const object_path& of);
        parts(const parts&) = delete;
        parts& operator=(const parts&) = delete;
        operator std::span<const std::string_view>() const { return all_; }

    private:
        std::array<std::string_view, 4> few_;
        std::vector<std::string_view> many_;
        std::span<const std::string_view> all_;
    };

private:
    explicit object_path(std::string_view key) : key_(key), has_key_(true) {}

    std::string key_;
    bool has_key_ = false; // else this is the keyspace
    std::vector<std::string> fields_;
};

} // namespace weft
