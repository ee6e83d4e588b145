#include "base/limits.hpp"
#include "json/text.hpp"
#include "server/import/record_reader.hpp"

#include <utility>

namespace weft {
namespace json = boost::json;
namespace {

class line_records final : public record_reader {
public:
    line_records(text_window& from, const record_shape& how)
        : from_(from), bulk_(how.what == record_shape::kind::bulk), key_field_(how.key_field) {}

    result<std::optional<found_record>> next() override {
        for (;;) {
            auto line = next_line();
            if (!line || !*line || !bulk_ || (*line)->refused) return line;
            // {"index":{"_id":"7"}}, and then the record.
            auto parsed = parse_json((*line)->text);
            const json::object* action = parsed ? parsed->if_object() : nullptr;
            if (!id_ && action != nullptr && action->size() == 1) {
                const json::object* what = action->begin()->value().if_object();
                const json::value* id = what == nullptr ? nullptr : what->if_contains("_id");
                if (id != nullptr) {
                    id_ = to_text(*id);
                    continue;
                }
            }
            if (!id_) return line;
            text_ = with_field((*line)->text, key_field_, *std::exchange(id_, std::nullopt));
            (*line)->text = text_;
            return line;
        }
    }

private:
    result<std::optional<found_record>> next_line() {
        constexpr std::string_view blank = " \t\r";
        bool too_long = false;
        for (std::size_t searched = 0;;) {
            std::string_view rest = from_.rest();
            std::size_t end = rest.find('\n', searched);
            if (end == std::string_view::npos) {
                searched = rest.size();
                if (rest.size() > limits::import_line_bytes_max) {
                    too_long = true;
                    from_.take(std::exchange(searched, 0)); // there is no newline in it
                }
                if (from_.more()) continue;
                if (auto whole = from_.end(); !whole) return fail(whole.error());
                rest = from_.rest();
                if (rest.empty() && !too_long) return std::nullopt;
                end = rest.size();
            }
            found_record out{rest.substr(0, end), from_.line(), std::nullopt};
            too_long = too_long || end > limits::import_line_bytes_max;
            from_.take(std::min(end + 1, rest.size()));
            if (too_long) {
                out.refused = error{errc::over_limit, "longer than 4 MiB"};
                return out;
            }
            bool is_blank = out.text.find_first_not_of(blank) == std::string_view::npos;
            if (!is_blank && !is_markdown_fence(out.text)) return out;
            searched = 0;
        }
    }

    text_window& from_;
    bool bulk_;
    std::string key_field_;
    std::optional<std::string> id_; // of the record that comes next
    std::string text_;
};

} // namespace

std::unique_ptr<record_reader> read_lines(text_window& from, const record_shape& how) {
    return std::make_unique<line_records>(from, how);
}

} // namespace weft
