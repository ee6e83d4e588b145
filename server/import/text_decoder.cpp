#include "server/import/text_decoder.hpp"

#include "base/bytes.hpp"
#include "base/plain_text.hpp"

#include <algorithm>
#include <array>
#include <cerrno>
#include <iconv.h>
#include <utility>

namespace weft {

void text_decoder::close_converter::operator()(void* converter) const { iconv_close(converter); }

result<text_decoder> text_decoder::open(const std::string& encoding, std::string file) {
    text_decoder out;
    out.encoding_ = encoding.empty() ? "UTF-8" : encoding;
    out.file_ = std::move(file);
    iconv_t opened = iconv_open("UTF-8", out.encoding_.c_str());
    if (reinterpret_cast<std::intptr_t>(opened) == -1) {
        return fail(errc::invalid_argument,
                    "unknown encoding '" + presentable(encoding, 40) +
                        "': --encoding takes a name such as WINDOWS-1252, UTF-16LE or CP932");
    }
    out.converter_.reset(opened);
    return out;
}

result<void> text_decoder::put(std::string_view raw, bool is_last, std::string& to) {
    const std::size_t from = to.size();
    pending_ += raw;
    bool is_valid = convert(is_last, to);
    if (!has_begun_ && to.size() > from) {
        has_begun_ = true;
        const std::string_view text = std::string_view(to).substr(from);
        const std::size_t mark_size = text.size() - without_byte_order_mark(text).size();
        if (mark_size == 0 && without_byte_order_mark(raw) != raw) {
            to.resize(from);
            return fail(errc::invalid_argument,
                        file_ + " is marked as UTF-8: leave out --encoding");
        }
        // UTF-16 can be valid in other encodings, but no header or record has a zero byte.
        const bool has_zero = text.substr(0, text.find('\n', 1)).contains('\0');
        is_valid = is_valid && !has_zero;
        if (has_zero) converted_bytes_ = 0;
        to.erase(from, has_zero ? text.size() : mark_size);
    }
    end_lines(to, from, is_last || !is_valid);
    if (is_valid) return {};
    return fail(errc::invalid_argument,
                file_ + " is not valid " + encoding_ + " at byte " +
                    std::to_string(converted_bytes_ + 1) +
                    " (name the right one with --encoding, such as WINDOWS-1252 or UTF-16LE)");
}

// Converts what is pending, except for the beginning of a character at its end. False at an invalid byte.
bool text_decoder::convert(bool is_last, std::string& to) {
    std::array<char, 16'384> part;
    char* next = pending_.data();
    std::size_t left = pending_.size();
    // Without input, iconv gives the letter that it holds back for a possible accent.
    auto step = [&](char** input) {
        char* end = part.data();
        std::size_t room = part.size();
        const bool is_done = iconv(converter_.get(), input, &left, &end, &room) != SIZE_MAX;
        const int reason = is_done ? 0 : errno;
        to.append(part.data(), end);
        return reason;
    };
    int reason = E2BIG;
    while (reason == E2BIG) reason = step(&next);
    converted_bytes_ += pending_.size() - left;
    pending_.erase(0, pending_.size() - left);
    return is_last ? reason == 0 && step(nullptr) == 0 : reason != EILSEQ;
}

// The first line end tells how all are written. The text before `from` is done.
void text_decoder::end_lines(std::string& text, std::size_t from, bool is_last) {
    using enum line_ends;
    if (line_ends_ == after_return) text.insert(from, 1, '\r');
    if (line_ends_ == unknown || line_ends_ == after_return) {
        const std::size_t end = text.find_first_of("\r\n", from);
        if (end == text.npos) return;
        if (text[end] == '\r' && end + 1 == text.size() && !is_last) {
            line_ends_ = after_return;
            return text.pop_back();
        }
        line_ends_ = text[end] == '\r' && text[end + 1] != '\n' ? returns : newlines;
    }
    if (line_ends_ == returns)
        std::replace(text.begin() + static_cast<std::ptrdiff_t>(from), text.end(), '\r', '\n');
}

} // namespace weft
