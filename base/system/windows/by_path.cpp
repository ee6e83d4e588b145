// Calls that name a file or a folder by its path.
#include "base/system/machine.hpp"
#include "base/system/paths.hpp"
#include "base/system/windows/calls.hpp"

namespace weft {
namespace {

constexpr std::string_view removed_prefix = ".weft-removed-";

result<native_file> opened_as(tl::expected<owned_handle, DWORD> open, std::string_view call,
                              const std::string& path, const std::string& whole = {}) {
    if (!open) return refused(call, path, open.error(), whole);
    return native_file(std::make_shared<native_file::state>(std::move(*open), path));
}

result<void> make_with_parents(const std::string& path, const std::string& whole, bool is_private) {
    const std::string parent = parent_folder(path);
    if (!path_exists(path)) {
        if (parent != path && !path_exists(parent)) {
            if (auto above = make_with_parents(parent, whole, is_private); !above) return above;
        }
        auto rights = is_private ? access_list::private_in(parent) : access_list();
        if (!rights) return fail(rights.error());
        if (DWORD code = make_folder(path, *rights)) return refused("mkdir", path, code, whole);
    }
    // Only who may write into a folder can flush it.
    return open_handle(parent, {FILE_ADD_FILE}) ? sync_folder(parent, whole) : result<void>();
}

} // namespace

result<native_file> open_to_read(const std::string& path, const std::string& whole) {
    return opened_as(open_handle(path, {GENERIC_READ}), "open", path, whole);
}

result<native_file> open_to_write(const std::string& path) {
    return opened_as(open_handle(path, {GENERIC_WRITE, CREATE_ALWAYS}), "create", path);
}

result<native_file> create_to_replace(const std::string& path, const std::string& target) {
    const access_list rights = access_list::of(target);
    return opened_as(open_handle(path, {GENERIC_WRITE, CREATE_NEW, &rights}), "create", target);
}

result<native_file> create_private(const std::string& path) {
    auto rights = access_list::private_in(parent_folder(path));
    if (!rights) return fail(rights.error());
    return opened_as(open_handle(path, {GENERIC_WRITE, CREATE_NEW, &*rights}), "create", path);
}

result<native_file> create_shared(const std::string& path, const std::string& root) {
    return opened_as(open_handle(path, {GENERIC_WRITE, CREATE_NEW}), "create", path, root);
}

result<native_file> open_standard_stream(int number, const std::string& name) {
    HANDLE self = ::GetCurrentProcess();
    HANDLE out = nullptr;
    if (::DuplicateHandle(self, standard_handle(number), self, &out, 0, FALSE,
                          DUPLICATE_SAME_ACCESS) == 0)
        return refused("open", name, ::GetLastError());
    return opened_as(owned_handle(out), "open", name);
}

bool path_exists(const std::string& path) { return kind_at(path).has_value(); }

bool may_read(const std::string& path) { return open_handle(path, {GENERIC_READ}).has_value(); }

std::optional<file_kind> kind_at(const std::string& path) {
    const std::filesystem::path native = native_path(path);
    if (native.native().starts_with(LR"(\\.\)")) return file_kind::other;
    const DWORD found = ::GetFileAttributesW(native.c_str());
    if (found == INVALID_FILE_ATTRIBUTES) return std::nullopt;
    return (found & FILE_ATTRIBUTE_DIRECTORY) != 0 ? file_kind::folder : file_kind::regular;
}

std::string behind_links(const std::string& path) {
    std::error_code failed;
    if (kind_at(path) != file_kind::regular ||
        !std::filesystem::is_symlink(native_path(path), failed))
        return path;
    const std::filesystem::path target = std::filesystem::canonical(native_path(path), failed);
    return failed ? path : utf8_path(target);
}

std::optional<std::string> other_spelling(const std::string& root, std::string_view name) {
    for (std::size_t first = 0; first < name.size();) {
        const std::size_t end = std::min(name.find('/', first), name.size());
        WIN32_FIND_DATAW found{};
        HANDLE search = ::FindFirstFileW(
            native_path(root + "/" + std::string(name.substr(0, end))).c_str(), &found);
        if (search == INVALID_HANDLE_VALUE) break;
        ::FindClose(search);
        const std::string stored = from_wide(found.cFileName);
        if (stored != name.substr(first, end - first))
            return std::string(name.substr(0, first)) + stored;
        first = end + 1;
    }
    return std::nullopt;
}

result<std::vector<WIN32_FIND_DATAW>> entries_of(const std::string& folder,
                                                 const std::string& whole) {
    const std::filesystem::path native = native_path(folder);
    if (native.empty()) return refused("open", folder, ERROR_PATH_NOT_FOUND);
    const std::filesystem::path pattern = native / L"*";
    const std::wstring removed = to_wide(removed_prefix);
    std::vector<WIN32_FIND_DATAW> out;
    WIN32_FIND_DATAW one{};
    HANDLE first = ::FindFirstFileExW(pattern.c_str(), FindExInfoBasic, &one, FindExSearchNameMatch,
                                      nullptr, 0);
    if (first == INVALID_HANDLE_VALUE) {
        const DWORD code = ::GetLastError();
        if (code == ERROR_FILE_NOT_FOUND && kind_at(folder) == file_kind::folder)
            return out; // an empty drive
        return refused("open", folder, code == ERROR_DIRECTORY ? ERROR_PATH_NOT_FOUND : code,
                       whole);
    }
    const std::unique_ptr<void, decltype(&::FindClose)> search(first, ::FindClose);
    do {
        const std::wstring_view name = one.cFileName;
        if (name.starts_with(removed)) {
            ::DeleteFileW((native / name).c_str());
        } else if (name != L"." && name != L"..") {
            out.push_back(one);
        }
    } while (::FindNextFileW(search.get(), &one) != 0);
    if (DWORD code = ::GetLastError(); code != ERROR_NO_MORE_FILES)
        return refused("list", folder, code);
    return out;
}

result<std::vector<folder_entry>> list_folder(const std::string& path, const std::string& whole) {
    auto all = entries_of(path, whole);
    if (!all) return fail(all.error());
    std::vector<folder_entry> out;
    for (const WIN32_FIND_DATAW& one : *all) {
        if (one.cFileName[0] == L'.') continue;
        const bool is_folder = (one.dwFileAttributes & FILE_ATTRIBUTE_DIRECTORY) != 0;
        out.push_back({from_wide(one.cFileName),
                       {is_folder ? file_kind::folder : file_kind::regular,
                        std::uint64_t{one.nFileSizeHigh} << 32U | one.nFileSizeLow}});
    }
    return out;
}

// The name of a deleted file stays taken while somebody has the file open. So the file first gets a name that
// nobody needs.
result<void> remove_file(const std::string& path, const std::string& whole) {
    if (kind_at(path) == file_kind::folder)
        return fail(errc::io_failed, path + ": remove: Is a directory");
    const std::filesystem::path native = native_path(path);
    const std::filesystem::path aside =
        native.parent_path() / to_wide(std::string(removed_prefix) + to_hex(draw_entropy()));
    DWORD code = despite_scanners([&] { return ::MoveFileExW(native.c_str(), aside.c_str(), 0); });
    if (code == ERROR_SUCCESS) {
        ::SetFileAttributesW(aside.c_str(), FILE_ATTRIBUTE_NORMAL); // it may be read-only
        ::DeleteFileW(aside.c_str());                               // or else entries_of does
    } else if (code == ERROR_DISK_FULL) {
        code = despite_scanners([&] { return ::DeleteFileW(native.c_str()); });
    }
    if (code != ERROR_SUCCESS) return refused("remove", path, code, whole);
    return {};
}

result<void> rename_over(const std::string& from, const std::string& to) {
    if (DWORD code = move_over(from, to)) return refused("rename", to, code);
    return {};
}

result<bool> rename_if_free(const std::string& from, const std::string& to,
                            const std::string& whole) {
    const std::filesystem::path source = native_path(from);
    const std::filesystem::path target = native_path(to);
    const DWORD code =
        despite_scanners([&] { return ::MoveFileExW(source.c_str(), target.c_str(), 0); });
    if (code == ERROR_ALREADY_EXISTS || code == ERROR_FILE_EXISTS) return false;
    if (code != ERROR_SUCCESS) return refused("rename", to, code, whole);
    return true;
}

result<void> sync_folder(const std::string& path, const std::string& whole) {
    auto open = open_handle(path, {FILE_ADD_FILE});
    if (!open) return refused("open", path, open.error(), whole);
    if (::FlushFileBuffers(open->get()) != 0) return {};
    const DWORD code = ::GetLastError();
    if (code == ERROR_INVALID_FUNCTION || code == ERROR_NOT_SUPPORTED)
        return {}; // on a network drive
    return refused("flush", path, code);
}

result<void> make_directories(const std::string& path, const std::string& whole) {
    return make_with_parents(path, whole, true);
}

result<void> make_shared_directories(const std::string& path, const std::string& root) {
    if (auto made = path_exists(root) ? result<void>() : make_directories(root, root); !made)
        return made;
    return make_with_parents(path, root, false);
}

bool has_chosen_group(const std::string& /*path*/) { return false; } // files have no group here

} // namespace weft
