#include "recovery/stores/s3_document.hpp"

#include "base/whole_characters.hpp"

#include <algorithm>
#include <charconv>
#include <optional>

namespace weft {
namespace {

constexpr std::size_t xml_depth_max = 32;

// What stands for `entity`, the text between '&' and ';'.
std::optional<std::string> meaning_of(std::string_view entity) {
    if (entity == "lt") return "<";
    if (entity == "gt") return ">";
    if (entity == "amp") return "&";
    if (entity == "quot") return "\"";
    if (entity == "apos") return "'";
    if (!entity.starts_with('#')) return {};
    entity.remove_prefix(1);
    int base = entity.starts_with('x') ? 16 : 10;
    if (base == 16) entity.remove_prefix(1);
    std::uint32_t code = 0;
    auto [end, failure] = std::from_chars(entity.begin(), entity.end(), code, base);
    bool surrogate = code >= 0xD800 && code < 0xE000;
    if (failure != std::errc{} || end != entity.end() || code > 0x10FFFF || surrogate) return {};
    std::string out;
    append_utf8(out, code);
    return out;
}

// An entity that is not known stays as it is.
void append_decoded(std::string& out, std::string_view text) {
    while (!text.empty()) {
        std::size_t mark = std::min(text.find('&'), text.size());
        out += text.substr(0, mark);
        text.remove_prefix(mark);
        std::size_t end = text.find(';');
        if (text.empty() || end == std::string_view::npos) break;
        auto meaning = meaning_of(text.substr(1, end - 1));
        out += meaning ? *meaning : std::string(text.substr(0, 1));
        text.remove_prefix(meaning ? end + 1 : 1);
    }
    out += text;
}

// The end of the tag that `text` begins with; a '>' inside quotes does not end it.
std::size_t tag_end(std::string_view text) {
    char quote = 0;
    for (std::size_t at = 0; at < text.size(); ++at) {
        char c = text[at];
        if (quote != 0) {
            if (c == quote) quote = 0;
        } else if (c == '"' || c == '\'') {
            quote = c;
        } else if (c == '>') {
            return at;
        }
    }
    return std::string_view::npos;
}

std::string_view local_name(std::string_view tag) {
    tag = tag.substr(0, tag.find_first_of(" \t\r\n/"));
    return tag.substr(tag.find(':') + 1); // npos + 1 is 0
}

class xml_reader {
public:
    explicit xml_reader(std::string_view text) : left_(text) {}

    result<xml_document> read() {
        while (!left_.empty()) {
            std::size_t mark = std::min(left_.find('<'), left_.size());
            if (!open_.empty()) append_decoded(text_, left_.substr(0, mark));
            left_.remove_prefix(mark);
            if (!left_.empty() && !take_markup())
                return fail(errc::bad_message, "its XML is not well formed");
        }
        if (out_.root.empty() || !open_.empty())
            return fail(errc::bad_message,
                        out_.root.empty() ? "it holds no XML" : "its XML is cut off");
        return std::move(out_);
    }

private:
    struct element {
        std::string_view name;
        std::size_t number;
        bool holds_elements = false;
    };

    // Skips `opening`, and all up to the end of `closing`. False if that is missing.
    bool skip(std::string_view opening, std::string_view closing) {
        std::size_t end = left_.find(closing, opening.size());
        if (end == std::string_view::npos) return false;
        left_.remove_prefix(end + closing.size());
        return true;
    }

    bool take_markup() {
        constexpr std::string_view verbatim = "<![CDATA[";
        if (left_.starts_with("<!--")) return skip("<!--", "-->");
        if (left_.starts_with("<?")) return skip("<?", "?>");
        if (left_.starts_with(verbatim)) {
            std::string_view from = left_.substr(verbatim.size());
            if (!skip(verbatim, "]]>")) return false;
            text_ += from.substr(0, from.find("]]>"));
            return true;
        }
        if (left_.starts_with("<!")) return skip("<!", ">");
        std::size_t end = tag_end(left_);
        if (end == std::string_view::npos) return false;
        std::string_view tag = left_.substr(1, end - 1);
        left_.remove_prefix(end + 1);
        if (tag.starts_with('/')) return close(local_name(tag.substr(1)));
        return open(local_name(tag)) && (!tag.ends_with('/') || close(local_name(tag)));
    }

    bool open(std::string_view name) {
        if (name.empty() || open_.size() == xml_depth_max) return false;
        if (open_.empty()) {
            if (!out_.root.empty()) return false; // a second one
            out_.root = name;
        } else {
            open_.back().holds_elements = true;
        }
        open_.push_back({name, begun_++});
        text_.clear();
        return true;
    }

    bool close(std::string_view name) {
        if (open_.empty() || open_.back().name != name) return false;
        bool holds_elements = open_.back().holds_elements;
        open_.pop_back();
        if (!holds_elements && !open_.empty())
            out_.fields.push_back({open_.back().number, std::string(open_.back().name),
                                   std::string(name), std::move(text_)});
        text_.clear();
        return true;
    }

    std::string_view left_;
    std::vector<element> open_;
    std::size_t begun_ = 0;
    std::string text_; // of the innermost element, up to here
    xml_document out_;
};

// As `encoding-type=url` asks for: %XX, and '+' for a space.
std::string without_escapes(std::string_view text) {
    std::string out;
    for (std::size_t at = 0; at < text.size(); ++at) {
        unsigned code = 0;
        const char* digits = text.data() + at + 1;
        if (text[at] == '%' && text.size() - at > 2 &&
            std::from_chars(digits, digits + 2, code, 16).ptr == digits + 2) {
            out += static_cast<char>(code);
            at += 2;
        } else {
            out += text[at] == '+' ? ' ' : text[at];
        }
    }
    return out;
}

} // namespace

std::string_view xml_document::text_of(std::string_view name) const {
    auto found = std::find_if(fields.begin(), fields.end(),
                              [&](const field& one) { return one.name == name; });
    return found == fields.end() ? std::string_view() : std::string_view(found->text);
}

result<xml_document> read_xml(std::string_view text) { return xml_reader(text).read(); }

result<s3_page> read_s3_page(const xml_document& answer) {
    if (answer.root != "ListBucketResult")
        return fail(errc::bad_message,
                    "it is a '" + presentable(answer.root, 64) + "', and no list");
    s3_page out;
    out.more = answer.text_of("IsTruncated") == "true";
    out.token = answer.text_of("NextContinuationToken");
    bool encoded = answer.text_of("EncodingType") == "url";
    std::size_t object = 0; // the element that the last of `objects` is made from; 0 is the root
    for (const xml_document::field& one : answer.fields) {
        if (one.parent_name != "Contents" || (one.name != "Key" && one.name != "Size")) continue;
        if (one.parent != object) out.objects.emplace_back();
        object = one.parent;
        stored_object& last = out.objects.back();
        if (one.name == "Key") {
            last.name = encoded ? without_escapes(one.text) : one.text;
        } else {
            std::from_chars(one.text.data(), one.text.data() + one.text.size(), last.size_bytes);
        }
    }
    return out;
}

} // namespace weft
