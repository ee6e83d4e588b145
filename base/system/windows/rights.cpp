// Users, owners and access lists.
#include "base/shell_word.hpp"
#include "base/system/paths.hpp"
#include "base/system/process.hpp"
#include "base/system/windows/calls.hpp"

#include <aclapi.h>
#include <algorithm>
#include <array>
#include <sddl.h>
#include <span>

namespace weft {
namespace {

// Security ids are kept as text, such as S-1-5-18. An unknown one is empty.
std::wstring text_of(PSID id) {
    wchar_t* text = nullptr;
    if (id == nullptr || ::ConvertSidToStringSidW(id, &text) == 0) return {};
    const local_memory held(text);
    return text;
}

local_memory id_from(const std::wstring& text) {
    PSID out = nullptr;
    ::ConvertStringSidToSidW(text.c_str(), &out);
    return local_memory(out);
}

// Null for a process that this user may not ask.
owned_handle token_of(HANDLE process) {
    HANDLE token = nullptr;
    ::OpenProcessToken(process, TOKEN_QUERY, &token);
    return owned_handle(token);
}

std::wstring user_id(const owned_handle& token) {
    struct {
        TOKEN_USER head;
        std::array<char, SECURITY_MAX_SID_SIZE> id;
    } found{};
    DWORD size = 0;
    if (::GetTokenInformation(token.get(), TokenUser, &found, sizeof found, &size) == 0) return {};
    return text_of(found.head.User.Sid);
}

std::wstring own_id() { return user_id(token_of(::GetCurrentProcess())); }

std::wstring owner_id(const std::string& path) {
    PSID owner = nullptr;
    PSECURITY_DESCRIPTOR all = nullptr;
    ::GetNamedSecurityInfoW(native_path(path).c_str(), SE_FILE_OBJECT, OWNER_SECURITY_INFORMATION,
                            &owner, nullptr, nullptr, nullptr, &all);
    const local_memory held(all);
    return text_of(owner);
}

std::string name_of(const std::wstring& id) {
    std::array<wchar_t, 257> name{};
    std::array<wchar_t, 257> domain{};
    DWORD name_size = name.size();
    DWORD domain_size = domain.size();
    SID_NAME_USE kind = SidTypeUnknown;
    const bool is_known =
        !id.empty() && ::LookupAccountSidW(nullptr, id_from(id).get(), name.data(), &name_size,
                                           domain.data(), &domain_size, &kind) != 0;
    return from_wide(is_known ? name.data() : id);
}

bool is_administrator() {
    BOOL is_member = FALSE;
    ::CheckTokenMembership(nullptr, id_from(L"BA").get(), &is_member);
    return is_member != FALSE;
}

// Everyone, authenticated users, users, and those who have logged in at the machine.
constexpr std::array<std::wstring_view, 4> ids_of_everybody{L"S-1-1-0", L"S-1-5-11",
                                                            L"S-1-5-32-545", L"S-1-5-4"};

bool is_everybody(const std::wstring& id) { return std::ranges::count(ids_of_everybody, id) > 0; }

} // namespace

result<access_list> access_list::private_in(const std::string& folder) {
    std::vector<std::wstring> admitted{L"SY", L"BA", own_id()};
    if (std::wstring owner = is_administrator() ? owner_id(folder) : L"";
        !owner.empty() && owner != admitted.back() && !is_everybody(owner))
        admitted.push_back(std::move(owner));
    // A server may know this user by another account. That account owns the new file.
    if (is_on_network(folder)) admitted.emplace_back(L"OW");
    std::wstring text = L"D:P"; // protected: it inherits nothing
    for (const std::wstring& id : admitted) text += L"(A;OICI;FA;;;" + id + L")";
    PSECURITY_DESCRIPTOR made = nullptr;
    if (::ConvertStringSecurityDescriptorToSecurityDescriptorW(text.c_str(), SDDL_REVISION_1, &made,
                                                               nullptr) == 0)
        return refused("make an access list", folder, ::GetLastError());
    access_list out;
    out.descriptor_.reset(made);
    return out;
}

access_list access_list::of(const std::string& path) {
    PSECURITY_DESCRIPTOR found = nullptr;
    ::GetNamedSecurityInfoW(native_path(path).c_str(), SE_FILE_OBJECT, DACL_SECURITY_INFORMATION,
                            nullptr, nullptr, nullptr, nullptr, &found);
    access_list out;
    out.descriptor_.reset(found);
    return out;
}

ACCESS_MASK access_list::of_everybody() const {
    BOOL is_present = FALSE;
    BOOL is_default = FALSE;
    ACL* list = nullptr;
    if (!descriptor_ ||
        ::GetSecurityDescriptorDacl(descriptor_.get(), &is_present, &list, &is_default) == 0)
        return 0;
    if (list == nullptr) return FILE_ALL_ACCESS;
    ACCESS_MASK out = 0;
    void* entry = nullptr;
    for (DWORD at = 0; ::GetAce(list, at, &entry) != 0; ++at) {
        auto* one = static_cast<ACCESS_ALLOWED_ACE*>(entry);
        if (one->Header.AceType == ACCESS_ALLOWED_ACE_TYPE && is_everybody(text_of(&one->SidStart)))
            out |= one->Mask;
    }
    GENERIC_MAPPING of_files{FILE_GENERIC_READ, FILE_GENERIC_WRITE, FILE_GENERIC_EXECUTE,
                             FILE_ALL_ACCESS};
    ::MapGenericMask(&out, &of_files);
    return out;
}

bool is_own_or_privileged(HANDLE process) {
    const owned_handle token = token_of(process);
    const std::wstring id = user_id(token);
    if (id.empty()) return false;
    if (id == own_id() || id == L"S-1-5-18") return true;
    // An elevated token alone is no proof: services and backup operators have one, too.
    DWORD size = 0;
    ::GetTokenInformation(token.get(), TokenGroups, nullptr, 0, &size);
    const local_memory held(::LocalAlloc(LPTR, size));
    if (::GetTokenInformation(token.get(), TokenGroups, held.get(), size, &size) == 0) return false;
    const auto& groups = *static_cast<const TOKEN_GROUPS*>(held.get());
    return std::ranges::any_of(
        std::span(&groups.Groups[0], groups.GroupCount), [](const auto& one) {
            return (one.Attributes & SE_GROUP_ENABLED) != 0 && text_of(one.Sid) == L"S-1-5-32-544";
        });
}

std::string own_user() { return name_of(own_id()); }

std::string owner_of(const std::string& path) { return name_of(owner_id(path)); }

std::string remedy_of_denied(const std::string& path, const std::string& whole) {
    const DWORD found = ::GetFileAttributesW(native_path(path).c_str());
    if ((found & (FILE_ATTRIBUTE_READONLY | FILE_ATTRIBUTE_DIRECTORY)) == FILE_ATTRIBUTE_READONLY)
        return "; the file is read-only: attrib -r " + word_for_shell(path);
    const std::string self = own_user();
    const std::string who = "; this process runs as '" + self + "'";
    if (!path_exists(whole)) return who + ": use a path that this user may use";
    return who + ". To admit that user, run as administrator: icacls " + word_for_shell(whole) +
           " /t /grant " + word_for_shell(self + ":(OI)(CI)F") + " " + word_for_shell(self + ":F");
}

std::optional<log_event> exposed_secret(const std::string& file) {
    if (kind_at(file) != file_kind::regular) return std::nullopt;
    const ACCESS_MASK granted = access_list::of(file).of_everybody();
    if ((granted & (FILE_READ_DATA | FILE_WRITE_DATA)) == 0) return std::nullopt;
    std::string command = "icacls " + word_for_shell(file) + " /inheritance:r /grant " +
                          word_for_shell(own_user() + ":F") + " /remove";
    for (std::wstring_view id : ids_of_everybody) command += " *" + from_wide(id);
    return log_event{severity::warning, "secret.exposed",
                     file + ": every user of this machine can " +
                         ((granted & FILE_READ_DATA) != 0 ? "read" : "change") +
                         " this secret; to fix it, run: " + command};
}

} // namespace weft
