#include "base/limits.hpp"
#include "crdt/json_scanner.hpp"
#include "json/text.hpp"
#include "server/import/record_key.hpp"
#include "server/import/record_reader.hpp"

#include <algorithm>
#include <vector>

namespace weft {
namespace json = boost::json;
namespace {

// JSON has no line breaks inside of strings, so one there stays an error.
void put_on_one_line(std::string& text) {
    auto breaks = [](char c) { return c == '\n' || c == '\r'; };
    for (std::size_t at = 0; at < text.size(); ++at) {
        if (breaks(text[at])) text[at] = ' ';
        if (text[at] != '"') continue;
        std::size_t end = std::min(json_closing_quote(text, at + 1), text.size());
        for (; at < end; ++at) {
            if (breaks(text[at])) text[at] = '\x01';
        }
    }
}

class value_records final : public record_reader {
public:
    value_records(text_window& from, const record_shape& how)
        : from_(from), key_field_(how.key_field) {}

    result<std::optional<found_record>> next() override {
        for (;;) {
            if (!skip_blank()) {
                if (auto whole = from_.end(); !whole) return fail(whole.error());
                if (inside_.empty()) return std::nullopt;
                return fail(errc::io_failed, from_.from().name() + " ends in the middle of a list");
            }
            char first = from_.rest().front();
            if (!inside_.empty() && first == (inside_.back() == place::list ? ']' : '}')) {
                from_.take(1);
                inside_.pop_back();
                continue;
            }
            std::string_view rest = from_.rest().substr(0, inside_.empty() ? fence_bytes_max : 0);
            if (std::string_view fence = rest.substr(0, rest.find('\n'));
                is_markdown_fence(fence)) {
                from_.take(fence.size());
                continue;
            }
            name_.clear();
            if (!inside_.empty() && inside_.back() == place::object) {
                auto held = enter_field();
                if (!held) return fail(held.error());
                if (!*held) continue;
            } else if (inside_.empty() && first == '[') {
                go_into(place::list);
                continue;
            }
            std::uint64_t line = from_.line();
            auto size = value_size();
            bool too_long = !size && size.error().code == errc::over_limit;
            if (!size && !too_long) return fail(size.error());
            if (inside_.empty() && from_.rest().front() == '{') {
                std::string_view object = from_.rest().substr(0, too_long ? SIZE_MAX : *size);
                auto what = content_of(object, key_field_);
                if (what != object_content::a_record) {
                    by_name_ = what == object_content::records_by_name;
                    go_into(place::object);
                    continue;
                }
            }
            if (too_long) {
                if (auto gone = pass_over(); !gone) return fail(gone.error());
                return found_record{{}, line, size.error()};
            }
            text_ = from_.rest().substr(0, *size);
            from_.take(*size);
            put_on_one_line(text_);
            if (!name_.empty()) add_name();
            return found_record{text_, line, std::nullopt};
        }
    }

private:
    static constexpr std::size_t fence_bytes_max = 20;
    enum class place : std::uint8_t { list, object };

    void go_into(place what) {
        inside_.push_back(what);
        from_.take(1);
    }
    bool skip_blank() {
        for (;;) {
            std::size_t at = from_.rest().find_first_not_of(" \t\r\n,");
            if (at != std::string_view::npos) {
                from_.take(at);
                return true;
            }
            from_.take(from_.rest().size());
            if (!from_.more()) return false;
        }
    }
    // Of the value that comes next. over_limit: it is longer than a record may be.
    result<std::size_t> value_size() {
        json_end ends;
        for (std::size_t at = 0;;) {
            std::size_t end = ends.find(from_.rest(), at);
            if (end != std::string_view::npos) return end;
            at = from_.rest().size();
            if (at > limits::import_line_bytes_max)
                return fail(errc::over_limit, "longer than 4 MiB");
            if (!from_.more()) return cut_off();
        }
    }
    result<void> pass_over() {
        json_end ends;
        for (;;) {
            std::size_t end = ends.find(from_.rest(), 0);
            from_.take(std::min(end, from_.rest().size()));
            if (end != std::string_view::npos) return {};
            if (!from_.more()) return cut_off();
        }
    }
    [[nodiscard]] tl::unexpected<error> cut_off() const {
        if (auto whole = from_.end(); !whole) return fail(whole.error());
        return fail(errc::invalid_argument, from_.from().name() +
                                                " ends in the middle of a value, that of line " +
                                                std::to_string(from_.line()));
    }
    // Reads the name of a field and moves to its value. True if the value is a record. A list of records is
    // entered, and any other value is skipped.
    result<bool> enter_field() {
        auto size = value_size();
        if (!size) return fail(size.error());
        std::string name(from_.rest().substr(0, *size));
        from_.take(*size);
        bool colon = skip_blank() && from_.rest().front() == ':';
        if (!colon)
            return fail(errc::invalid_argument, from_.from().name() + " line " +
                                                    std::to_string(from_.line()) +
                                                    ": expected ':'");
        from_.take(1);
        if (!skip_blank()) return cut_off();
        char first = from_.rest().front();
        if (first == '{' && by_name_) {
            name_ = std::move(name);
            return true;
        }
        if (first == '[' && !by_name_ && lists_objects()) {
            go_into(place::list);
            return false;
        }
        if (auto gone = pass_over(); !gone) return fail(gone.error());
        return false;
    }
    bool lists_objects() {
        std::size_t at = std::string_view::npos;
        do at = from_.rest().find_first_not_of(json_blank, 1);
        while (at == std::string_view::npos && from_.more());
        return at != std::string_view::npos && from_.rest()[at] == '{';
    }
    void add_name() {
        auto parsed = parse_json(text_);
        const json::object* fields = parsed ? parsed->if_object() : nullptr;
        if (fields != nullptr && !fields->contains(key_field_) && !key_field_.contains(','))
            text_ = with_field(text_, key_field_, name_);
    }

    text_window& from_;
    std::string key_field_;
    std::vector<place> inside_;
    bool by_name_ = false; // the object's fields are records
    std::string name_;     // of the record, as JSON
    std::string text_;
};

} // namespace

fields_of_text::fields_of_text(std::string_view object)
    : rest_(object.find('{') == object.npos ? "" : object.substr(object.find('{') + 1)) {}

bool fields_of_text::next() {
    auto skip = [&](std::string_view what) {
        rest_.remove_prefix(std::min(rest_.find_first_not_of(what), rest_.size()));
    };
    skip(" \t\r\n,");
    if (!rest_.starts_with('"')) return false;
    std::size_t end = json_end().find(rest_, 0);
    if (end == std::string_view::npos) return false;
    name_ = rest_.substr(0, end);
    rest_.remove_prefix(end);
    skip(" \t\r\n:");
    content_ = rest_.substr(0, json_end().find(rest_, 0));
    rest_.remove_prefix(content_.size());
    return !content_.empty();
}

bool fields_of_text::is_named(std::string_view name) const {
    if (name_.find('\\') == std::string_view::npos)
        return name_.substr(1, name_.size() - 2) == name;
    auto parsed = parse_json(name_);
    return parsed && string_in(*parsed) == name;
}

bool fields_of_text::is_any_of(const std::vector<std::string_view>& names) const {
    return std::ranges::any_of(names, [this](std::string_view name) { return is_named(name); });
}

object_content content_of(std::string_view object, std::string_view key_field) {
    bool list = false;
    bool all_objects = true;
    bool any = false;
    const std::vector<std::string_view> names = key_names(key_field);
    for (fields_of_text fields(object); fields.next(); any = true) {
        if (fields.is_any_of(names)) return object_content::a_record;
        std::string_view content = fields.content();
        all_objects = all_objects && content.starts_with('{');
        std::size_t second = content.find_first_not_of(json_blank, 1);
        list = list || (content.starts_with('[') && second != std::string_view::npos &&
                        content[second] == '{');
    }
    if (list) return object_content::a_list;
    return any && all_objects ? object_content::records_by_name : object_content::a_record;
}

std::string with_field(std::string_view object, std::string_view name,
                       std::string_view json_value) {
    std::size_t open = object.find('{');
    if (open == std::string_view::npos) return std::string(object);
    std::string_view rest = object.substr(open + 1);
    bool empty =
        rest.substr(std::min(rest.find_first_not_of(json_blank), rest.size())).starts_with('}');
    return "{" + to_text(json::value(json::string(name))) + ":" + std::string(json_value) +
           (empty ? "" : ",") + std::string(rest);
}

std::unique_ptr<record_reader> read_values(text_window& from, const record_shape& how) {
    return std::make_unique<value_records>(from, how);
}

} // namespace weft
