#include "server/redis/reply_writer.hpp"

#include "server/redis/arguments.hpp"
#include "server/redis/bounds.hpp"

#include <array>
#include <charconv>

namespace weft {

void redis_reply_writer::line(char kind, std::int64_t number) {
    std::array<char, 24> text{kind};
    char* end = std::to_chars(text.begin() + 1, text.end() - 2, number).ptr;
    *end++ = '\r';
    *end++ = '\n';
    bytes.append(text.data(), static_cast<std::size_t>(end - text.data()));
}

void redis_reply_writer::status(std::string_view text) {
    bytes.append("+").append(text).append("\r\n");
}

// An error may quote a client, and is one line.
void redis_reply_writer::error(std::string_view text) {
    bytes += '-';
    for (char c : text) bytes += c == '\r' || c == '\n' ? ' ' : c;
    bytes += "\r\n";
}

void redis_reply_writer::bulk(std::string_view content) {
    if (bytes.size() > size_at_once_max) throw too_much_at_once{};
    if (bytes.size() > redis_bounds::answer_bytes_at_once &&
        bytes.size() > redis_bounds::unread_bytes_max()) {
        throw redis_error{"ERR more than " +
                          std::to_string(redis_bounds::unread_bytes_max() >> 20U) +
                          " MiB of answers wait for this client; read them, or ask for less"};
    }
    head('$', content.size());
    bytes.append(content).append("\r\n", 2);
}

void redis_reply_writer::name(std::string_view escaped_name) {
    std::string store;
    bulk(unescaped(escaped_name, store));
}

void redis_reply_writer::text(std::string_view content) {
    if (!is_resp3) return bulk(content);
    head('=', content.size() + 4);
    bytes.append("txt:").append(content).append("\r\n");
}

void redis_reply_writer::real(double number) {
    if (!is_resp3) return bulk(score_text(number));
    bytes.append(",").append(score_text(number)).append("\r\n");
}

std::string score_text(double number) {
    std::array<char, 32> digits{};
    return {
        digits.begin(),
        std::to_chars(digits.begin(), digits.end(), number, std::chars_format::general, 17).ptr};
}

} // namespace weft
