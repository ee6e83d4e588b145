#include "crdt/json_scanner.hpp"

#include "base/check.hpp"
#include "base/limits.hpp"
#include "base/whole_characters.hpp"

#include <algorithm>
#include <charconv>
#include <cstdint>

namespace weft {
namespace {

bool is_digit(char c) { return c >= '0' && c <= '9'; }

// The UTF-16 unit of the \uXXXX that `text` begins with.
std::optional<std::uint32_t> read_json_unit(std::string_view text) {
    if (text.size() < 6 || !text.starts_with("\\u")) return std::nullopt;
    std::uint32_t unit = 0;
    const char* end = text.data() + 6;
    if (std::from_chars(text.data() + 2, end, unit, 16).ptr != end) return std::nullopt;
    return unit;
}

struct json_escape {
    std::size_t size = 0; // in bytes; 0 if the escape is invalid
    std::uint32_t code = 0;
};

// Reads the escape that `text` begins with. The two halves of a surrogate pair are one escape.
json_escape read_json_escape(std::string_view text) {
    constexpr std::string_view names = "\"\\/bfnrt";
    constexpr std::string_view meanings = "\"\\/\b\f\n\r\t";
    if (text.size() < 2) return {};
    if (std::size_t known = names.find(text[1]); known != std::string_view::npos)
        return {2, static_cast<unsigned char>(meanings[known])};
    auto unit = read_json_unit(text);
    if (!unit || (*unit >= 0xDC00 && *unit < 0xE000)) return {};
    if (*unit < 0xD800 || *unit >= 0xE000) return {6, *unit};
    auto low = read_json_unit(text.substr(6));
    if (!low || *low < 0xDC00 || *low >= 0xE000) return {};
    return {12, 0x10000 + ((*unit - 0xD800) << 10U) + (*low - 0xDC00)};
}

// The grammar behind check_json.
class json_checker {
public:
    json_checker(std::string_view text, std::string* compact, std::size_t depth_max)
        : text_(text), compact_(compact), depth_max_(depth_max) {}

    std::optional<error> scan() {
        enum class expected : std::uint8_t { value, first, name, more } next = expected::value;
        std::string open; // the brackets that are still to be closed
        do {
            skip_space();
            char c = peek();
            if (!open.empty() && c == open.back() &&
                (next == expected::first || next == expected::more)) {
                take(1);
                open.pop_back();
                next = expected::more;
                continue;
            }
            bool named = !open.empty() && open.back() == '}';
            if (next == expected::more) {
                if (c != ',') return wrong("a comma or the closing bracket is missing");
                take(1);
                next = named ? expected::name : expected::value;
                continue;
            }
            if (next == expected::name || (next == expected::first && named)) {
                if (!take_string()) return wrong("expected a name in quotes");
                skip_space();
                if (peek() != ':') return wrong("expected a colon");
                take(1);
                next = expected::value;
                continue;
            }
            if (c == '[' || c == '{') {
                if (open.size() == depth_max_) {
                    return error{errc::over_limit, "arrays and objects are nested more than " +
                                                       std::to_string(depth_max_) + " deep"};
                }
                take(1);
                open += c == '[' ? ']' : '}';
                next = expected::first;
                continue;
            }
            if (open.empty()) return wrong("expected an array or object");
            if (!take_scalar()) return wrong("no JSON value");
            next = expected::more;
        } while (!open.empty());
        skip_space();
        if (at_ < text_.size()) return wrong("unexpected text after the value");
        return std::nullopt;
    }

private:
    [[nodiscard]] char peek(std::size_t ahead = 0) const {
        return at_ + ahead < text_.size() ? text_[at_ + ahead] : '\0';
    }
    void take(std::size_t count) {
        if (compact_ != nullptr) *compact_ += text_.substr(at_, count);
        at_ += count;
    }
    void skip_space() {
        if (compact_ == nullptr) return; // white space is an error then
        at_ = std::min(text_.find_first_not_of(json_blank, at_), text_.size());
    }
    [[nodiscard]] std::optional<error> wrong(std::string_view why) const {
        return error{errc::invalid_argument,
                     "not JSON at byte " + std::to_string(at_) + ": " + std::string(why)};
    }

    bool take_scalar() {
        if (peek() == '"') return take_string();
        for (std::string_view word : {"true", "false", "null"}) {
            if (!text_.substr(at_).starts_with(word)) continue;
            take(word.size());
            return true;
        }
        return take_number();
    }
    bool take_number() {
        std::size_t size = peek() == '-' ? 1 : 0;
        auto digits = [&] {
            std::size_t first = size;
            while (is_digit(peek(size))) ++size;
            return size > first;
        };
        bool zero = peek(size) == '0';
        std::size_t first = size;
        if (!digits() || (zero && size > first + 1)) return false;
        if (peek(size) == '.') {
            ++size;
            if (!digits()) return false;
        }
        if (peek(size) == 'e' || peek(size) == 'E') {
            ++size;
            if (peek(size) == '+' || peek(size) == '-') ++size;
            if (!digits()) return false;
        }
        take(size);
        return true;
    }
    bool take_string() {
        if (peek() != '"') return false;
        for (std::size_t size = 1; at_ + size < text_.size();) {
            char c = peek(size);
            if (c == '"') {
                take(size + 1);
                return true;
            }
            if (static_cast<unsigned char>(c) < 0x20) return false;
            std::size_t escape = c == '\\' ? read_json_escape(text_.substr(at_ + size)).size : 1;
            if (escape == 0) return false;
            size += escape;
        }
        return false;
    }

    std::string_view text_;
    std::string* compact_;
    std::size_t depth_max_;
    std::size_t at_ = 0;
};

} // namespace

std::optional<error> check_json(std::string_view text, std::string* compact) {
    return check_json(text, compact, limits::json_depth_max);
}

std::optional<error> check_json(std::string_view text, std::string* compact,
                                std::size_t depth_max) {
    return json_checker(text, compact, depth_max).scan();
}

std::string without_lone_surrogates(std::string text) {
    for (std::size_t at = text.find('\\'); at < text.size(); at = text.find('\\', at)) {
        const std::string_view rest = std::string_view(text).substr(at);
        const std::size_t size = read_json_escape(rest).size;
        if (size == 0 && read_json_unit(rest)) text.replace(at + 2, 4, "fffd");
        at += std::max<std::size_t>(size, 1);
    }
    return text;
}

std::string json_unescaped(std::string_view content) {
    std::string out;
    for (std::size_t at = 0; at < content.size();) {
        if (content[at] != '\\') {
            out += content[at++];
            continue;
        }
        json_escape escape = read_json_escape(content.substr(at));
        WEFT_CHECK(escape.size > 0);
        append_utf8(out, escape.code);
        at += escape.size;
    }
    return out;
}

std::size_t json_end::find(std::string_view text, std::size_t at) {
    for (; at < text.size(); ++at) {
        if (in_string_) {
            at = json_closing_quote(text, in_escape_ ? at + 1 : at);
            in_escape_ = at > text.size();
            if (at >= text.size()) break;
            in_string_ = false;
            if (depth_ == 0) return at + 1;
            continue;
        }
        switch (text[at]) {
            case '"': in_string_ = true; break;
            case '{':
            case '[': ++depth_; break;
            case '}':
            case ']':
                if (depth_ == 0 && in_scalar_) return at;
                if (depth_ <= 1) return at + 1;
                --depth_;
                break;
            case ',':
            case ':':
            case ' ':
            case '\t':
            case '\r':
            case '\n':
                if (depth_ == 0 && in_scalar_) return at;
                break;
            default: in_scalar_ = in_scalar_ || depth_ == 0;
        }
    }
    return std::string_view::npos;
}

} // namespace weft
