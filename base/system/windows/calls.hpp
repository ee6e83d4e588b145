#pragma once
#include "base/system/files.hpp"

#include <memory>
#include <string>
#include <string_view>
#include <windows.h>

// What the sources for Windows share. They call only the functions for wide characters, because a library
// cannot choose the code page of its process.
namespace weft {

// What is not valid becomes U+FFFD.
[[nodiscard]] std::wstring to_wide(std::string_view text);
[[nodiscard]] std::string from_wide(std::wstring_view text);

// The error for a failed call, as base/system/files.hpp describes it.
[[nodiscard]] tl::unexpected<error> refused(std::string_view call, const std::string& path,
                                            DWORD code, const std::string& whole = {});

struct handle_closer {
    void operator()(HANDLE open) const { ::CloseHandle(open); }
};
using owned_handle = std::unique_ptr<void, handle_closer>;

struct local_freer {
    void operator()(void* memory) const { ::LocalFree(memory); }
};
using local_memory = std::unique_ptr<void, local_freer>;

// By the numbers of base/system/process.hpp.
[[nodiscard]] inline HANDLE standard_handle(int number) {
    return ::GetStdHandle(STD_INPUT_HANDLE - static_cast<DWORD>(number));
}

// Virus scanners and indexers open a new file for a moment, and share it with nobody. So this repeats `call`
// for five seconds while it fails for that reason, or with `also`. Gives the last error, or 0.
template <class Call>
[[nodiscard]] DWORD despite_scanners(Call call, DWORD also = ERROR_SHARING_VIOLATION) {
    constexpr int tries_max = 250;
    for (int tries = 1;; ++tries) {
        if (call()) return ERROR_SUCCESS;
        const DWORD code = ::GetLastError();
        if ((code != ERROR_SHARING_VIOLATION && code != also) || tries == tries_max) return code;
        ::Sleep(20);
    }
}

// Whether that process runs as this user, as SYSTEM, or with the rights of an administrator.
[[nodiscard]] bool is_own_or_privileged(HANDLE process);

// The rights of a new file or folder. The default inherits those of its folder.
class access_list {
public:
    // For this user, SYSTEM and administrators. What an administrator makes in the folder of another user is
    // for that user, too.
    [[nodiscard]] static result<access_list> private_in(const std::string& folder);
    // The rights that a file has; the default if they cannot be read.
    [[nodiscard]] static access_list of(const std::string& path);

    [[nodiscard]] SECURITY_ATTRIBUTES attributes() const {
        return {sizeof(SECURITY_ATTRIBUTES), descriptor_.get(), FALSE};
    }
    // What it grants to every user of the machine.
    [[nodiscard]] ACCESS_MASK of_everybody() const;

private:
    local_memory descriptor_;
};

// With all three, an open file can be renamed and removed.
inline constexpr DWORD share_all = FILE_SHARE_READ | FILE_SHARE_WRITE | FILE_SHARE_DELETE;

// The arguments of CreateFileW.
struct open_request {
    DWORD access = 0;
    DWORD creation = OPEN_EXISTING;
    const access_list* rights = nullptr;
    DWORD sharing = share_all;
};
// Opens a file or a folder. The error is the system's.
[[nodiscard]] tl::expected<owned_handle, DWORD> open_handle(const std::string& path,
                                                            const open_request& how);
// Gives the system's error, or 0.
[[nodiscard]] DWORD make_folder(const std::string& path, const access_list& rights);
[[nodiscard]] DWORD move_over(const std::string& from, const std::string& to);
// Without "." and "..". It clears away what remove_file has left.
[[nodiscard]] result<std::vector<WIN32_FIND_DATAW>> entries_of(const std::string& folder,
                                                               const std::string& whole);

[[nodiscard]] bool is_on_network(const std::string& path);

struct file_identity {
    std::uint64_t volume = 0;
    std::uint64_t file = 0;
};
[[nodiscard]] result<file_identity> identity_of(HANDLE open, const std::string& path);

struct native_file::state {
    state(owned_handle opened, std::string named)
        : handle(std::move(opened)), path(std::move(named)) {}

    const owned_handle handle;
    const std::string path; // for messages
    // The files of a native_folder have a second handle. Calls on one handle take turns, so a write would
    // otherwise wait for a sync.
    owned_handle for_syncs;
    bool appends = false; // else it writes at its position
    bool has_set_time =
        false; // then Windows no longer changes the time for writes through `handle`
};

} // namespace weft
