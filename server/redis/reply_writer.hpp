#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace weft {

// An error that a command answers, such as "ERR syntax error". It is an exception because nearly every line
// of a command may refuse. Commands throw it before they write. redis_session catches it.
struct redis_error {
    std::string text;
};

// A command that reads much throws this. It then runs again in another thread, on a frozen state.
struct too_much_at_once {};

// Appends answers in version 2 or 3 of the protocol of Redis.
struct redis_reply_writer {
    std::string bytes;
    bool is_resp3 = false;
    std::size_t size_at_once_max = SIZE_MAX; // beyond this size `bulk` throws too_much_at_once

    void ok() { bytes += "+OK\r\n"; }
    void status(std::string_view text);
    void error(std::string_view text);
    void integer(std::int64_t number) { line(':', number); }
    void count(std::size_t number) { integer(static_cast<std::int64_t>(number)); }
    void truth(bool is_so) { integer(is_so ? 1 : 0); }
    // Throws redis_error if too many unread answers wait for the client.
    void bulk(std::string_view content);
    void bulk_or_null(const std::optional<std::string_view>& content) {
        content ? bulk(*content) : null();
    }
    void name(std::string_view escaped_name); // as bulk, with its escapes undone
    void text(std::string_view content);      // for people
    void real(double number);
    void null() { bytes += is_resp3 ? "_\r\n" : "$-1\r\n"; }
    void null_array() { bytes += is_resp3 ? "_\r\n" : "*-1\r\n"; }

    // The elements follow. Version 2 has arrays only, and a map is one of names and values.
    void array(std::size_t size) { head('*', size); }
    void set(std::size_t size) { head(is_resp3 ? '~' : '*', size); }
    void push(std::size_t size) { head(is_resp3 ? '>' : '*', size); }
    void map(std::size_t size) { is_resp3 ? head('%', size) : head('*', 2 * size); }
    // An array whose elements have `width` parts, 1 or 2. `element` stands in front of each.
    void elements(std::size_t size, std::size_t width) { array(is_resp3 ? size : size * width); }
    void element(std::size_t width) {
        if (is_resp3 && width > 1) array(width);
    }

private:
    void head(char kind, std::size_t size) { line(kind, static_cast<std::int64_t>(size)); }
    void line(char kind, std::int64_t number);
};

// With 17 digits, as Redis 7.0 writes a score.
[[nodiscard]] std::string score_text(double number);

} // namespace weft
