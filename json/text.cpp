#include "json/text.hpp"

#include "base/limits.hpp"
#include "crdt/json_scanner.hpp"
#include "crdt/value.hpp"

#include <boost/json/basic_parser_impl.hpp>

#include <charconv>
#include <cmath>

namespace weft {
namespace json = boost::json;
namespace {

// Begins the string that stands for a verbatim part. No text does: this byte is not in UTF-8.
constexpr char verbatim_mark = '\xFF';

void write(std::string& out, const json::value& content) {
    if (auto text = verbatim_text(content)) {
        out += *text;
    } else if (content.is_double()) {
        out += to_string(value(content.get_double()));
    } else if (const json::array* array = content.if_array()) {
        out += '[';
        for (const json::value& item : *array) {
            if (&item != array->begin()) out += ',';
            write(out, item);
        }
        out += ']';
    } else if (const json::object* fields = content.if_object()) {
        out += '{';
        for (const auto& field : *fields) {
            if (&field != fields->begin()) out += ',';
            out += json::serialize(field.key());
            out += ':';
            write(out, field.value());
        }
        out += '}';
    } else {
        out += json::serialize(content);
    }
}

// Builds a value from what the parser meets, with doubles rounded as IEEE 754 asks. Boost.JSON 1.81's own
// conversion is off by one in the last place now and then.
class value_builder {
public:
    static constexpr std::size_t max_object_size = json::object::max_size();
    static constexpr std::size_t max_array_size = json::array::max_size();
    static constexpr std::size_t max_key_size = json::string::max_size();
    static constexpr std::size_t max_string_size = json::string::max_size();
    using error_code = boost::system::error_code;
    using string_view = json::string_view;

    value_builder(std::string_view source, json::storage_ptr where, verbatim keeps)
        : source_(source), keeps_(keeps) {
        stack_.reset(std::move(where));
    }
    [[nodiscard]] json::value release() { return stack_.release(); }
    // How many fields were parsed outside of verbatim parts.
    [[nodiscard]] std::size_t names() const { return names_; }

    bool on_document_begin(error_code&) { return true; }
    bool on_document_end(error_code&) { return true; }
    bool on_object_begin(error_code&) {
        begin(false);
        return true;
    }
    bool on_object_end(std::size_t size, error_code&) {
        if (!end()) stack_.push_object(size);
        return true;
    }
    bool on_array_begin(error_code&) {
        begin(true);
        return true;
    }
    bool on_array_end(std::size_t size, error_code&) {
        if (!end()) stack_.push_array(size);
        return true;
    }
    bool on_key_part(string_view part, std::size_t, error_code&) {
        if (is_kept()) return true;
        name_ += part;
        stack_.push_chars(part);
        return true;
    }
    bool on_key(string_view part, std::size_t, error_code&) {
        if (is_kept()) return true;
        std::string_view name = name_.empty() ? std::string_view(part) : name_ += part;
        under_value_ = name == "value";
        under_result_ = name == "result";
        name_.clear();
        ++names_;
        stack_.push_key(part);
        return true;
    }
    bool on_string_part(string_view part, std::size_t, error_code&) {
        if (!is_kept()) stack_.push_chars(part);
        return true;
    }
    bool on_string(string_view part, std::size_t, error_code&) {
        if (!is_kept()) stack_.push_string(part);
        return true;
    }
    bool on_number_part(string_view part, error_code&) {
        number_ += part;
        return true;
    }
    bool on_int64(std::int64_t whole, string_view, error_code&) {
        if (!is_kept()) stack_.push_int64(whole);
        number_.clear();
        return true;
    }
    bool on_uint64(std::uint64_t whole, string_view, error_code&) {
        if (!is_kept()) stack_.push_uint64(whole);
        number_.clear();
        return true;
    }
    bool on_double(double nearly, string_view part, error_code& failure) {
        std::string number = std::exchange(number_, {});
        if (is_kept()) return true;
        number += part;
        if (number.find_first_of(".eE") == std::string::npos) {
            stack_.push_string(verbatim_part(number));
            return true;
        }
        double exact = 0;
        auto read = std::from_chars(number.data(), number.data() + number.size(), exact);
        if (read.ec == std::errc::result_out_of_range && std::abs(nearly) > 1) {
            failure = json::error::exponent_overflow;
            return false;
        }
        if (read.ec == std::errc::result_out_of_range) exact = std::copysign(0.0, nearly);
        stack_.push_double(exact);
        return true;
    }
    bool on_bool(bool b, error_code&) {
        if (!is_kept()) stack_.push_bool(b);
        return true;
    }
    bool on_null(error_code&) {
        if (!is_kept()) stack_.push_null();
        return true;
    }
    bool on_comment_part(string_view, error_code&) { return true; }
    bool on_comment(string_view, error_code&) { return true; }

private:
    [[nodiscard]] bool is_kept() const { return kept_depth_ > 0; }
    [[nodiscard]] bool keeps(bool array) const {
        switch (keeps_) {
            case verbatim::nothing_else: return false;
            case verbatim::arrays: return array;
            case verbatim::values: return under_value_;
            case verbatim::parts: return depth_ > 0;
        }
        return false;
    }
    void begin(bool array) {
        ++brackets_;
        if (is_kept()) {
            ++kept_depth_;
        } else if (keeps(array)) {
            kept_depth_ = 1;
            kept_from_ = find_bracket();
        } else {
            ++depth_;
            under_value_ = std::exchange(under_result_, false) && array;
        }
    }
    bool end() { // false if it is not kept
        ++brackets_;
        if (!is_kept()) {
            --depth_;
            under_value_ = false;
            return false;
        }
        if (--kept_depth_ > 0) return true;
        std::size_t size = find_bracket() + 1 - kept_from_;
        stack_.push_chars({&verbatim_mark, 1});
        stack_.push_string(source_.substr(kept_from_, size));
        return true;
    }
    // The parser does not report its position, but it reports every bracket. Counting finds the newest one.
    std::size_t find_bracket() {
        for (;; ++at_) {
            char c = source_[at_];
            if (c == '"') {
                at_ = json_closing_quote(source_, at_ + 1);
            } else if ((c == '[' || c == ']' || c == '{' || c == '}') && --brackets_ == 0) {
                return at_++;
            }
        }
    }

    std::string_view source_;
    json::value_stack stack_;
    std::size_t names_ = 0;
    verbatim keeps_;
    bool under_value_ = false;   // the newest name is "value", or this is an element of "result"
    bool under_result_ = false;  // the newest name is "result"
    std::string name_;           // the parts read so far
    std::string number_;         // the parts read so far
    std::size_t depth_ = 0;      // of what is open and not kept
    std::size_t kept_depth_ = 0; // of what is open and kept
    std::size_t kept_from_ = 0;  // where the outermost of that begins
    std::size_t at_ = 0;         // how far find_bracket has read
    std::size_t brackets_ = 0;   // brackets that the parser has met since then
};

std::size_t fields_in(const json::value& content) {
    std::size_t out = 0;
    if (const json::object* fields = content.if_object()) {
        out = fields->size();
        for (const auto& field : *fields) out += fields_in(field.value());
    } else if (const json::array* items = content.if_array()) {
        for (const json::value& item : *items) out += fields_in(item);
    }
    return out;
}

} // namespace

json::string verbatim_part(std::string_view json_text) {
    json::string out(1, verbatim_mark);
    out.append(json_text);
    return out;
}

std::optional<std::string_view> verbatim_text(const json::value& content) {
    const json::string* text = content.if_string();
    if (text == nullptr || text->empty() || text->front() != verbatim_mark) return std::nullopt;
    return std::string_view(*text).substr(1);
}

std::optional<std::string_view> string_in(const json::value& content) {
    const json::string* text = content.if_string();
    if (text == nullptr || verbatim_text(content)) return std::nullopt;
    return std::string_view(*text);
}

std::string to_text(const json::value& content) {
    std::string out;
    write(out, content);
    return out;
}

result<json::value> parse_json(std::string_view text, verbatim keeps, json::storage_ptr where) {
    boost::system::error_code failure;
    json::parse_options how;
    how.max_depth =
        limits::json_depth_max + limits::map_depth_max + 4; // what an answer has around them
    json::basic_parser<value_builder> parser(how, text, std::move(where), keeps);
    std::size_t read = parser.write_some(false, text.data(), text.size(), failure);
    if (!failure && read < text.size()) failure = json::error::extra_data;
    if (failure) {
        if (!is_utf8(text)) {
            return fail(errc::invalid_argument,
                        "not UTF-8 at byte " + std::to_string(read) +
                            ": convert it, as with iconv -f LATIN1 -t UTF-8");
        }
        return fail(errc::invalid_argument,
                    "not JSON at byte " + std::to_string(read) + ": " + failure.message());
    }
    json::value out = parser.handler().release();
    // The later of two fields took the place of the first.
    if (fields_in(out) != parser.handler().names())
        return fail(errc::invalid_argument, "a field is there twice in one object");
    return out;
}

} // namespace weft
