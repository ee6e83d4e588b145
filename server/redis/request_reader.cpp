#include "server/redis/request_reader.hpp"

#include "server/redis/arguments.hpp"
#include "server/redis/bounds.hpp"

#include <charconv>

namespace weft {
namespace {

constexpr std::size_t length_line_bytes_max = 32;

bool is_blank(char c) { return c == ' ' || (c >= '\t' && c <= '\r'); }

// Decodes the escape at `at`, which follows a backslash in quotes. Advances `at` behind it.
char unescaped_at(std::string_view line, std::size_t& at) {
    unsigned code = 0;
    if (line[at] == 'x' && at + 2 < line.size() &&
        std::from_chars(&line[at + 1], &line[at + 1] + 2, code, 16).ptr == &line[at + 1] + 2) {
        at += 3;
        return static_cast<char>(code);
    }
    std::size_t known = std::string_view("nrtba").find(line[at++]);
    return known == std::string_view::npos ? line[at - 1] : "\n\r\t\b\a"[known];
}

} // namespace

redis_request_reader::outcome redis_request_reader::refuse(std::string_view why) {
    problem_ = "ERR Protocol error: " + std::string(why);
    return outcome::wrong;
}

redis_request_reader::outcome redis_request_reader::read(std::span<char>& input, bool is_trusted,
                                                         std::vector<std::string_view>& args) {
    if (input.empty()) return outcome::unfinished;
    outcome out =
        input[0] == '*' ? read_array({input.data(), input.size()}, is_trusted) : read_line(input);
    if (out != outcome::whole) return out;
    for (auto [first, size] : places_) args.emplace_back(input.data() + first, size);
    input = input.subspan(std::exchange(at_, 0));
    args_left_ = -1;
    places_.clear();
    return out;
}

// Reads the number behind the '*' or '$' at `at_`, and advances `at_` to the next line.
redis_request_reader::outcome
redis_request_reader::read_length(std::string_view input, std::int64_t& length, bool of_array) {
    std::size_t end = at_ + 1;
    if (input.size() - end >= 4 && input[end] >= '1' &&
        input[end] <= '9') { // most have one or two digits
        length = input[end++] - '0';
        if (input[end] >= '0' && input[end] <= '9') length = 10 * length + (input[end++] - '0');
        if (input[end] == '\r') {
            at_ = end + 2;
            return outcome::whole;
        }
    }
    while (end < input.size() && input[end] != '\r' && end - at_ < length_line_bytes_max) ++end;
    if (end + 1 >= input.size()) return outcome::unfinished;
    auto number = integer_in(input.substr(at_ + 1, end - at_ - 1));
    if (!number) return refuse(of_array ? "invalid multibulk length" : "invalid bulk length");
    length = *number;
    at_ = end + 2;
    return outcome::whole;
}

redis_request_reader::outcome redis_request_reader::read_array(std::string_view input,
                                                               bool is_trusted) {
    if (args_left_ < 0) {
        std::int64_t count = 0;
        if (outcome read = read_length(input, count, true); read != outcome::whole) return read;
        if (count > redis_bounds::request_args_max) return refuse("invalid multibulk length");
        if (!is_trusted && count > redis_bounds::unauthenticated_args_max)
            return refuse("unauthenticated multibulk length");
        args_left_ = std::max<std::int64_t>(count, 0);
    }
    for (; args_left_ > 0; --args_left_) {
        if (at_ == input.size()) return outcome::unfinished;
        if (input[at_] != '$') return refuse(std::string("expected '$', got '") + input[at_] + "'");
        std::size_t begin = at_;
        std::int64_t length = 0;
        if (outcome read = read_length(input, length, false); read != outcome::whole) return read;
        auto size = static_cast<std::size_t>(length);
        if (length < 0 || size + at_ > redis_bounds::request_bytes_max)
            return refuse("invalid bulk length");
        if (!is_trusted && size > redis_bounds::unauthenticated_arg_bytes_max)
            return refuse("unauthenticated bulk length");
        if (input.size() < at_ + size + 2) {
            at_ = begin;
            return outcome::unfinished;
        }
        places_.emplace_back(at_, size);
        at_ += size + 2;
    }
    return outcome::whole;
}

redis_request_reader::outcome redis_request_reader::read_line(std::span<char> input) {
    std::string_view line(input.data(), std::min(input.size(), redis_bounds::line_bytes_max));
    std::size_t end = line.find('\n', std::exchange(at_, line.size()));
    if (end == line.npos)
        return at_ < redis_bounds::line_bytes_max ? outcome::unfinished
                                                  : refuse("too big inline request");
    at_ = end + 1;
    line = line.substr(0, end);
    // Each argument is written over its own text, which is never shorter.
    for (std::size_t at = 0; at < line.size();) {
        if (is_blank(line[at])) {
            ++at;
            continue;
        }
        std::size_t first = at;
        std::size_t to = at;
        char quote = 0;
        while (at < line.size() && (quote != 0 || !is_blank(line[at]))) {
            char c = line[at++];
            if (quote == 0 && (c == '"' || c == '\'')) {
                quote = c;
            } else if (quote != 0 && c == quote) {
                if (at < line.size() && !is_blank(line[at])) break;
                quote = 0;
            } else if (c == '\\' && at < line.size() &&
                       (quote == '"' || (quote != 0 && line[at] == quote))) {
                input[to++] = unescaped_at(line, at);
            } else {
                input[to++] = c;
            }
        }
        if (quote != 0) return refuse("unbalanced quotes in request");
        places_.emplace_back(first, to - first);
    }
    return outcome::whole;
}

} // namespace weft
