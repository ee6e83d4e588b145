#include "c_api/calls.hpp"

#include "base/before_wait.hpp"
#include "base/unreadable_block.hpp"
#include "base/whole_characters.hpp"

#include <algorithm>
#include <array>

namespace weft::c {
namespace {

// Without a destructor, because functions of atexit run after those of a thread's variables.
thread_local std::array<char, 2'048> last_error{};
thread_local std::uint64_t error_count = 0;

weft_code report(weft_code code, std::string_view text) {
    ++error_count;
    text = whole_characters(text, last_error.size() - 1);
    last_error[text.copy(last_error.data(), text.size())] = 0;
    return code;
}

} // namespace

void misuse(std::string why) { throw error{errc::invalid_argument, std::move(why)}; }

std::vector<std::string> texts_of(weft_names list) {
    std::vector<std::string> out;
    for (; list != nullptr && *list != nullptr; ++list) out.emplace_back(*list);
    return out;
}

std::int64_t wait_ms(std::int64_t timeout_ms) {
    constexpr std::int64_t most = 1'000'000'000'000; // clocks count in nanoseconds
    return timeout_ms < 0 ? most : std::min(timeout_ms, most);
}

std::uint64_t errors_of_thread() { return error_count; }

weft_code report_exception() noexcept try { throw; } catch (const error& why) {
    return report(static_cast<weft_code>(why.code) + 1, why.detail);
} catch (const unreadable_block& why) {
    return report(WEFT_IO_FAILED, why.error().detail);
} catch (const std::bad_alloc&) {
    return report(WEFT_OVER_BUDGET, "out of memory");
} catch (const std::exception& why) {
    return report(WEFT_IO_FAILED, why.what());
} catch (...) {
    return report(WEFT_ABORTED, "the transaction's function threw an exception");
}

extern "C" const char* weft_why() { return last_error.data(); }
extern "C" const char* weft_version() { return WEFT_VERSION; }

extern "C" weft_code weft_before_wait(void (*function)()) {
    before_wait = function;
    return WEFT_OK;
}

extern "C" const char* weft_code_name(weft_code code) {
    if (code == WEFT_OK) return "ok";
    if (code < 0 || code > UINT8_MAX) return "unknown";
    return &to_string(static_cast<errc>(code - 1)).front(); // a literal
}

} // namespace weft::c
