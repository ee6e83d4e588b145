#include "node/progress_line.hpp"

#include "base/one_line.hpp"
#include "base/system/process.hpp"

#include <algorithm>
#include <array>
#include <cstdio>
#include <utility>

namespace weft {

progress_line progress_line::for_terminal() { return progress_line(is_terminal(standard_error)); }

bool progress_line::due() const {
    return wanted_ && steady::now() - shown_at_ >= std::chrono::milliseconds(200);
}

void progress_line::show(const std::string& text) {
    if (!due()) return;
    shown_at_ = steady::now();
    std::fprintf(stderr, "\r%s\033[K", one_line(text).c_str());
    std::fflush(stderr);
    on_screen_ = true;
}

void progress_line::show_bytes(const std::string& what, std::uint64_t done, std::uint64_t all) {
    if (!due()) return;
    double rate = static_cast<double>(done) / std::max(seconds(), 0.001);
    std::string text = what + ": " + bytes_text(static_cast<double>(done));
    if (all > 0) text += " of " + bytes_text(static_cast<double>(all));
    text += ", " + bytes_text(rate) + "/s";
    if (all > done && rate > 0)
        text += ", " +
                std::to_string(static_cast<std::uint64_t>(static_cast<double>(all - done) / rate)) +
                " s left";
    show(text);
}

void progress_line::show_count(std::string_view what, std::uint64_t done, std::uint64_t all) {
    if (due()) show(std::string(what) + ": " + std::to_string(done) + " of " + std::to_string(all));
}

void progress_line::clear() {
    if (std::exchange(on_screen_, false)) std::fputs("\r\033[K", stderr);
}

double progress_line::seconds() const {
    return std::chrono::duration<double>(steady::now() - began_).count();
}

} // namespace weft
