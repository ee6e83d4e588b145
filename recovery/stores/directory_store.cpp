#include "base/system/files.hpp"
#include "base/system/machine.hpp"
#include "base/system/paths.hpp"
#include "recovery/stores/object_store.hpp"

#include <algorithm>

namespace weft {
namespace {

// Where objects are written before they get their names.
constexpr std::string_view unfinished_folder = ".unfinished";

result<void> write_durably(const std::string& path, byte_view content, const std::string& root) {
    auto out = create_shared(path, root);
    if (!out) return fail(out.error());
    if (auto written = out->append(content); !written) return written;
    return out->sync();
}

class directory_store final : public object_store {
public:
    explicit directory_store(std::string directory)
        : root_(without_last_separators(std::move(directory))) {}

    result<bool> put(std::string_view name, byte_view content) override {
        if (auto good = check_object_name(name); !good) return fail(good.error());
        std::string path = path_of(name);
        if (auto other = other_spelling(root_, name))
            return fail(errc::invalid_argument,
                        path + ": this file system cannot tell that name from '" + *other +
                            "'. Give the members names that differ in more than capitals, or use "
                            "an archive in S3");
        if (path_exists(path)) return false;
        std::string folder = path.substr(0, path.rfind('/'));
        for (const std::string& one : {path_of(unfinished_folder), folder}) {
            // The archive may have been replaced since.
            if (one == made_ && path_exists(one)) continue;
            if (auto made = make_shared_directories(one, root_); !made) return fail(made.error());
        }
        made_ = folder;
        std::string fresh = path_of(unfinished_folder) + "/" + to_hex(draw_entropy());
        auto written = write_durably(fresh, content, root_);
        auto is_ours = written ? rename_if_free(fresh, path, root_) : fail(written.error());
        if (!is_ours || !*is_ours) (void)remove_file(fresh);
        if (!is_ours) return is_ours;
        // Also what another wrote is to be durable when this returns.
        if (auto synced = sync_folder(folder, root_); !synced) return fail(synced.error());
        return is_ours;
    }

    result<bytes> get(std::string_view name, std::uint64_t offset, std::uint64_t size) override {
        if (auto good = check_object_name(name); !good) return fail(good.error());
        if (other_spelling(root_, name))
            return fail(errc::not_found, path_of(name) + ": no such object");
        auto in = open_to_read(path_of(name), root_);
        auto found = in ? in->status() : fail(in.error());
        if (!found) return fail(found.error());
        size = std::min(size, found->size - std::min(offset, found->size));
        return in->read_at(offset, bytes(static_cast<std::size_t>(size)));
    }

    result<std::vector<stored_object>> list(std::string_view prefix,
                                            std::string_view after) override {
        std::vector<stored_object> out;
        // The folders above the prefix may have ten thousand entries. The root is read if it is missing, to
        // say so.
        std::string top(prefix.substr(0, prefix.rfind('/') + 1));
        if (!check_object_name(top + 'x') || !may_read(path_of("."))) top.clear();
        if (other_spelling(root_, top)) return out;
        if (auto read = read_folder(top, prefix, after, out); !read) return fail(read.error());
        std::sort(out.begin(), out.end(),
                  [](const stored_object& a, const stored_object& b) { return a.name < b.name; });
        return out;
    }

    result<void> remove(std::string_view name) override {
        if (auto good = check_object_name(name); !good) return good;
        if (other_spelling(root_, name)) return {};
        auto gone = remove_file(path_of(name), root_);
        return gone || gone.error().code == errc::not_found ? result<void>() : gone;
    }

    std::string place() const override { return root_; }

private:
    [[nodiscard]] std::string path_of(std::string_view name) const {
        return root_ + "/" + std::string(name);
    }

    // `folder` ends in '/', or is empty: the root.
    result<void> read_folder(const std::string& folder, std::string_view prefix,
                             std::string_view after, std::vector<stored_object>& out) const {
        auto entries = list_folder(path_of(folder), root_);
        if (!entries && entries.error().code == errc::not_found && !folder.empty()) return {};
        if (!entries) return fail(entries.error());
        for (const folder_entry& entry : *entries) {
            std::string name = folder + entry.name;
            if (!check_object_name(name)) continue;
            if (entry.status.kind == file_kind::folder) {
                name += '/';
                bool inside = name.starts_with(prefix) || prefix.starts_with(name);
                bool later = name.starts_with(after) || after.starts_with(name) || name > after;
                if (!inside || !later) continue;
                if (auto read = read_folder(name, prefix, after, out); !read) return read;
            } else if (name.starts_with(prefix) && name > after) {
                out.push_back({std::move(name), entry.status.size});
            }
        }
        return {};
    }

    std::string root_;
    std::string made_; // the folder that was written to last
};

} // namespace

result<void> check_object_name(std::string_view name) {
    auto plain = [](char c) {
        return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
               std::string_view("-_.%=/").find(c) != std::string_view::npos;
    };
    bool good =
        !name.empty() && name.size() <= 512 && std::all_of(name.begin(), name.end(), plain) &&
        name.front() != '/' && name.back() != '/' && name.front() != '.' &&
        name.find("//") == std::string_view::npos && name.find("/.") == std::string_view::npos;
    if (good) return {};
    return fail(errc::invalid_argument, "'" + std::string(name) + "' is not a valid object name");
}

std::unique_ptr<object_store> open_directory_store(std::string directory) {
    return std::make_unique<directory_store>(std::move(directory));
}

} // namespace weft
