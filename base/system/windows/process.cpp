#include "base/system/process.hpp"

#include "base/descriptors.hpp"
#include "base/system/machine.hpp"
#include "base/system/windows/calls.hpp"

namespace weft {
namespace {

// A DLL with weft inside stays loaded after FreeLibrary, because its threads may still run.
[[gnu::constructor]] void pin_own_module() {
    HMODULE self = nullptr;
    ::GetModuleHandleExW(GET_MODULE_HANDLE_EX_FLAG_PIN | GET_MODULE_HANDLE_EX_FLAG_FROM_ADDRESS,
                         L"any address in it", &self);
}

} // namespace

// Windows has no fork, its handles are never those of the standard streams, and it allows millions of them.
// So base/descriptors.hpp has nothing to guard against.
streams_reserved::streams_reserved() = default;
streams_reserved::~streams_reserved() {
} // NOLINT(modernize-use-equals-default): as on Linux, not trivial
void close_in_children(int /*descriptor*/) {}
void keep_in_children(int /*descriptor*/) {}
std::uint64_t descriptors_max() { return std::uint64_t{1} << 24U; }
bool has_spare_descriptors() { return true; }
void allow_descriptors(std::uint64_t /*wanted*/) {}
bool leaves_free(int /*descriptor*/, std::size_t /*spare*/) { return true; }
std::atomic<unsigned> home_process::forks{0};
home_process::home_process() : forks_(0) {}
bool call_around_fork(void (* /*before*/)(), void (* /*after*/)()) { return true; }

std::int64_t process_id() { return ::GetCurrentProcessId(); }

bool process_exists(std::int64_t id) {
    const owned_handle process(
        ::OpenProcess(PROCESS_QUERY_LIMITED_INFORMATION, FALSE, static_cast<DWORD>(id)));
    if (!process) return ::GetLastError() != ERROR_INVALID_PARAMETER;
    DWORD status = STILL_ACTIVE;
    ::GetExitCodeProcess(process.get(), &status);
    return status == STILL_ACTIVE;
}

std::optional<std::string> environment_variable(const char* name) {
    constexpr DWORD size_max = 32'768;
    const std::wstring wide_name = to_wide(name);
    if (::GetEnvironmentVariableW(wide_name.c_str(), nullptr, 0) == 0) return std::nullopt;
    std::wstring out(size_max, L'\0');
    out.resize(::GetEnvironmentVariableW(wide_name.c_str(), out.data(), size_max));
    return from_wide(out);
}

// The C library has a copy of the environment. This call changes both.
void set_environment_variable(const char* name, const std::optional<std::string>& content) {
    ::_wputenv_s(to_wide(name).c_str(), to_wide(content.value_or("")).c_str());
}

// NOLINTNEXTLINE(performance-unnecessary-value-param): Linux takes them over
result<std::shared_ptr<running_program>> running_program::start(std::vector<std::string> /*words*/,
                                                                int /*stream*/,
                                                                const std::string& /*directory*/) {
    return fail(needs_linux("exec:", "use tls: or wss:"));
}

} // namespace weft
