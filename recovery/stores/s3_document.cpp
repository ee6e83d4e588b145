#include "recovery/stores/s3_document.hpp"

#include <boost/url/pct_string_view.hpp>
#include <expat.h>

#include <algorithm>
#include <charconv>
#include <limits>
#include <memory>
#include <new>

namespace weft {
namespace {

constexpr std::size_t xml_depth_max = 32;

// Collects the fields of one document from Expat's callbacks.
class xml_reader {
public:
    xml_reader() : parser_(XML_ParserCreate("UTF-8"), XML_ParserFree) {
        XML_Parser parser = parser_.get();
        if (parser == nullptr) throw std::bad_alloc();
        XML_SetUserData(parser, this);
        XML_SetElementHandler(
            parser, [](void* self, const char* name, const char**) { of(self).open(name); },
            [](void* self, const char*) { of(self).close(); });
        XML_SetCharacterDataHandler(parser, [](void* self, const char* text, int size) {
            of(self).text_.append(text, static_cast<std::size_t>(size));
        });
        // Entities can only be declared in a DTD, so this refuses them too.
        XML_SetStartDoctypeDeclHandler(parser, [](void* self, const char*, const char*, const char*,
                                                  int) { of(self).refuse(); });
        // An unknown entity stays as it is written. Expat allows that only if it assumes a DTD which it has
        // not read. It loads none, because it has no handler for external entities.
        XML_UseForeignDTD(parser, XML_TRUE);
        XML_SetSkippedEntityHandler(parser, [](void* self, const char* name, int) {
            of(self).text_.append("&").append(name).append(";");
        });
    }
    xml_reader(const xml_reader&) = delete;
    xml_reader& operator=(const xml_reader&) = delete;

    result<xml_document> read(std::string_view text) {
        // Text around the markup is ignored: a service may send white space to keep the connection alive,
        // even before the XML declaration.
        text.remove_prefix(std::min(text.find('<'), text.size()));
        if (std::size_t last = text.find_last_of("<>"); !text.empty() && text[last] == '>')
            text = text.substr(0, last + 1);
        bool fits = text.size() <= std::size_t{std::numeric_limits<int>::max()};
        if (fits && XML_Parse(parser_.get(), text.data(), static_cast<int>(text.size()),
                              XML_TRUE) == XML_STATUS_OK)
            return std::move(out_);
        if (XML_GetErrorCode(parser_.get()) != XML_ERROR_NO_ELEMENTS)
            return fail(errc::bad_message, "its XML is not well formed");
        return fail(errc::bad_message,
                    out_.root.empty() ? "it holds no XML" : "its XML is cut off");
    }

private:
    struct element {
        std::string name;
        std::size_t number;
        bool holds_elements = false;
    };

    static xml_reader& of(void* self) { return *static_cast<xml_reader*>(self); }

    void refuse() {
        refused_ = true;
        XML_StopParser(parser_.get(), XML_FALSE);
    }

    void open(std::string_view name) {
        name.remove_prefix(name.find(':') + 1); // the namespace's prefix; npos + 1 is 0
        if (name.empty() || open_.size() == xml_depth_max) {
            refuse();
            return;
        }
        if (open_.empty()) {
            out_.root = name;
        } else {
            open_.back().holds_elements = true;
        }
        open_.push_back({std::string(name), begun_++});
        text_.clear();
    }

    void close() {
        if (refused_) return; // Expat still reports the end of an empty element that was refused
        element closed = std::move(open_.back());
        open_.pop_back();
        if (!closed.holds_elements && !open_.empty())
            out_.fields.push_back(
                {open_.back().number, open_.back().name, std::move(closed.name), std::move(text_)});
        text_.clear();
    }

    std::unique_ptr<XML_ParserStruct, decltype(&XML_ParserFree)> parser_;
    std::vector<element> open_;
    std::size_t begun_ = 0;
    bool refused_ = false;
    std::string text_; // of the innermost element, up to here
    xml_document out_;
};

// As `encoding-type=url` asks for: %XX, and '+' for a space. A name with a broken escape stays as it is.
std::string without_escapes(std::string_view text) {
    boost::urls::encoding_opts form;
    form.space_as_plus = true;
    const auto escaped = boost::urls::make_pct_string_view(text);
    return escaped ? escaped->decode(form) : std::string(text);
}

} // namespace

std::string_view xml_document::text_of(std::string_view name) const {
    auto found = std::find_if(fields.begin(), fields.end(),
                              [&](const field& one) { return one.name == name; });
    return found == fields.end() ? std::string_view() : std::string_view(found->text);
}

result<xml_document> read_xml(std::string_view text) { return xml_reader().read(text); }

result<s3_page> read_s3_page(const xml_document& answer) {
    if (answer.root != "ListBucketResult")
        return fail(errc::bad_message,
                    "it is a '" + presentable(answer.root, 64) + "', and no list");
    s3_page out;
    out.more = answer.text_of("IsTruncated") == "true";
    out.continuation_token = answer.text_of("NextContinuationToken");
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
