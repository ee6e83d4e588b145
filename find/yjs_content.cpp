// Writes the content of a Yjs document as text or JSON.
#include "base/plain_text.hpp"
#include "crdt/json_scanner.hpp"
#include "crdt/yjs/tree.hpp"
#include "find/yjs_fields.hpp"
#include "json/text.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <bit>
#include <cmath>

namespace weft {
namespace yjs {
namespace {

constexpr std::size_t shown_depth_max = 200;
constexpr std::size_t shown_bytes_max = 64U << 20U;

std::string as_json(std::string_view text) { return to_text(boost::json::string(text)); }
std::string bytes_as_json(byte_view data) { return R"({"bytes":")" + to_hex(data) + R"("})"; }
std::string as_json(double number) {
    return std::isfinite(number) ? fmt::format("{}", number) : "null";
}

void append_any(std::string& out, byte_reader& in) {
    switch (const auto tag = any_tag{in.u8()}; tag) {
        case any_tag::undefined:
        case any_tag::null: out += "null"; return;
        case any_tag::no: out += "false"; return;
        case any_tag::yes: out += "true"; return;
        case any_tag::integer: out += std::to_string(read_integer(in)); return;
        case any_tag::real32:
            out += as_json(std::bit_cast<float>(__builtin_bswap32(in.u32())));
            return;
        case any_tag::real64:
            out += as_json(std::bit_cast<double>(__builtin_bswap64(in.u64())));
            return;
        case any_tag::big_integer:
            out += std::to_string(static_cast<std::int64_t>(__builtin_bswap64(in.u64())));
            return;
        case any_tag::string: out += as_json(read_text(in)); return;
        case any_tag::bytes: out += bytes_as_json(in.raw(in.varint())); return;
        case any_tag::object:
        case any_tag::array:
            out += tag == any_tag::object ? '{' : '[';
            for (std::uint64_t i = 0, count = in.varint(); i < count; ++i) {
                if (i > 0) out += ',';
                if (tag == any_tag::object) out += as_json(read_text(in)) + ':';
                append_any(out, in);
            }
            out += tag == any_tag::object ? '}' : ']';
    }
}

type_ref type_of(const tree::entry& one) { return static_cast<type_ref>(one.body.front()); }
bool is_text(type_ref type) { return type == type_ref::text || type == type_ref::xml_text; }
bool is_xml(type_ref type) {
    return type == type_ref::element || type == type_ref::fragment || type == type_ref::xml_text;
}

// Updates do not say which type a root has. Nothing if it is empty.
std::optional<type_ref> type_of_root(const tree::node& root) {
    if (root.list.empty()) return root.map.empty() ? std::nullopt : std::optional(type_ref::map);
    auto is_of_text = [](const tree::entry& one) {
        return one.kind == content::string || one.kind == content::embed ||
               one.kind == content::mark;
    };
    auto is_of_xml = [](const tree::entry& one) {
        return one.kind == content::type && is_xml(type_of(one));
    };
    if (std::ranges::any_of(root.list, is_of_text)) return type_ref::text;
    return std::ranges::all_of(root.list, is_of_xml) ? type_ref::fragment : type_ref::array;
}

class content_writer {
public:
    content_writer(const tree& of, yjs_form form) : tree_(of), form_(form) {}

    result<std::string> root(std::size_t which) && {
        const tree::node& node = tree_.nodes[which];
        auto type = type_of_root(node);
        if (!type) return form_ == yjs_form::text ? "" : "null";
        if (form_ != yjs_form::text) {
            write_type(node, *type, "");
        } else if (*type == type_ref::text || *type == type_ref::fragment) {
            write_characters(node, true);
        } else {
            return fail(errc::wrong_type, "it has maps or arrays, and no text: read it as JSON");
        }
        if (!may_go_on())
            return fail(errc::over_limit,
                        "the document is nested too deeply, or its content is too large");
        return std::move(out_);
    }

private:
    bool may_go_on() {
        is_over_ = is_over_ || depth_ > shown_depth_max || out_.size() + spent_ > shown_bytes_max;
        return !is_over_;
    }

    // Lexical and Slate keep paragraphs, list items and links as texts inside a root or another text. Between
    // characters such a text is a link; elsewhere it gets a line of its own.
    void write_characters(const tree::node& node, bool is_root_or_text) {
        ++depth_;
        const bool has_lines = is_root_or_text && std::ranges::count(node.list, content::string,
                                                                     &tree::entry::kind) == 0;
        for (bool needs_break = false; const tree::entry& one : node.list) {
            if (one.kind == content::string) out_ += one.body;
            if (one.kind != content::type || !may_go_on()) continue;
            const type_ref type = type_of(one);
            const tree::node& inner = tree_.nodes[one.inner];
            if (!is_text(type) &&
                (!is_xml(type) || (inner.list.empty() && form_ != yjs_form::text)))
                continue;
            if (needs_break) out_ += '\n';
            write_characters(inner, is_text(type));
            const bool is_open = inner.list.empty() || !out_.ends_with('\n');
            if (type == type_ref::element && is_open) out_ += '\n';
            needs_break = has_lines && is_text(type) && is_open;
        }
        --depth_;
    }

    void write_type(const tree::node& node, type_ref type, std::string_view name) {
        ++depth_;
        if (!may_go_on()) return;
        if (is_text(type)) {
            form_ == yjs_form::delta ? write_delta(node) : write_string(node);
        } else if (type == type_ref::element) {
            out_ += R"({"name":)" + as_json(name) + R"(,"attributes":)";
            write_map(node);
            out_ += R"(,"children":)";
            write_list(node);
            out_ += '}';
        } else {
            type == type_ref::map || type == type_ref::hook ? write_map(node) : write_list(node);
        }
        --depth_;
    }

    void separate() {
        if (out_.back() != '[' && out_.back() != '{') out_ += ',';
    }

    // Writes one unit of the entry, which `in` reads.
    void write_unit(const tree::entry& one, byte_reader& in) {
        switch (one.kind) {
            case content::any: return append_any(out_, in);
            case content::binary: out_ += bytes_as_json(in.raw(in.varint())); return;
            case content::subdocument:
                out_ += R"({"subdocument":)" + as_json(read_text(in)) + '}';
                return;
            case content::json:
            case content::embed: {
                std::string_view text = read_text(in);
                out_ += text == "undefined" ? "null" : without_lone_surrogates(std::string(text));
                return;
            }
            case content::type: {
                const auto type = type_ref{in.u8()};
                return write_type(tree_.nodes[one.inner], type,
                                  type == type_ref::element ? read_text(in) : "");
            }
            default: out_ += "null"; // a character or a format, outside of a text
        }
    }

    void write_list(const tree::node& node) {
        out_ += '[';
        for (const tree::entry& one : node.list) {
            byte_reader in(as_bytes(one.body));
            for (std::uint64_t i = 0; i < one.length; ++i) {
                separate();
                write_unit(one, in);
            }
        }
        out_ += ']';
    }

    void write_map(const tree::node& node) {
        out_ += '{';
        for (const auto& [key, one] : node.map) {
            separate();
            out_ += as_json(key) + ':';
            byte_reader in(as_bytes(one.body));
            for (std::uint64_t i = 0, begin = out_.size(); i < one.length; ++i) {
                out_.resize(begin);
                write_unit(one, in);
            }
        }
        out_ += '}';
    }

    void write_string(const tree::node& node) {
        const std::size_t begin = out_.size();
        write_characters(node, true);
        out_.replace(begin, out_.npos, as_json(std::string_view(out_).substr(begin)));
    }

    std::string attributes_of(const std::map<std::string_view, std::string_view>& marks) {
        std::string out;
        for (auto [name, value] : marks)
            out += (out.empty() ? R"(,"attributes":{)" : ",") + as_json(name) + ':' +
                   without_lone_surrogates(std::string(value));
        spent_ += out.size();
        return out.empty() ? out : out + '}';
    }

    void write_delta(const tree::node& node) {
        std::map<std::string_view, std::string_view> marks;
        std::string run; // characters with `attributes` that are not written yet
        std::string attributes;
        auto end_run = [&] {
            if (run.empty()) return;
            separate();
            out_ += R"({"insert":)" + as_json(std::exchange(run, {})) + attributes + '}';
        };
        out_ += '[';
        for (bool marks_changed = false; const tree::entry& one : node.list) {
            if (!may_go_on()) return;
            byte_reader in(as_bytes(one.body));
            if (one.kind == content::mark) {
                std::string_view name = read_text(in);
                marks[name] = read_text(in);
                if (marks[name] == "null") marks.erase(name);
                marks_changed = true;
                continue;
            }
            if (std::exchange(marks_changed, false)) {
                std::string next = attributes_of(marks);
                if (next != attributes) end_run();
                attributes = std::move(next);
            }
            if (one.kind == content::string) {
                run += one.body;
                continue;
            }
            end_run();
            separate();
            out_ += R"({"insert":)";
            write_unit(one, in);
            out_ += attributes + '}';
        }
        end_run();
        out_ += ']';
    }

    const tree& tree_;
    yjs_form form_;
    std::string out_;
    std::size_t depth_ = 0;
    std::size_t spent_ = 0; // bytes that were made beside `out_`
    bool is_over_ = false;
};

result<std::string> content_of_all_roots(const tree& document, yjs_form form) {
    std::string out;
    std::optional<error> without_text;
    for (const auto& [name, which] : document.roots) {
        auto one = content_writer(document, form).root(which);
        if (!one && one.error().code != errc::wrong_type) return one;
        if (!one) {
            without_text = one.error();
        } else if (form != yjs_form::text) {
            out += (out.empty() ? "" : ",") + as_json(name) + ':' + *one;
        } else if (!one->empty()) {
            out += (out.empty() || out.ends_with('\n') ? "" : "\n") + *one;
        }
        if (out.size() > shown_bytes_max)
            return fail(errc::over_limit, "the document's content is too large");
    }
    if (out.empty() && without_text) return fail(*without_text);
    return form == yjs_form::text ? out : '{' + out + '}';
}

} // namespace
} // namespace yjs

result<std::string> yjs_content(const std::vector<bytes>& updates, yjs_form form,
                                std::optional<std::string_view> root, yjs_hidden_edits hidden) {
    const auto memory = claim_yjs_memory(updates, yjs_work::tree);
    if (!memory) return fail(memory.error());
    yjs::store all = yjs_store_of(updates);
    const bool has_gaps = all.has_gaps();
    auto document = yjs::tree::of(std::move(all));
    if (!document) return fail(document.error());
    if (document->roots.empty() && has_gaps)
        return fail(errc::outdated, "the document cannot be read: " + std::string(yjs_gaps_text));
    if (document->hides_content && hidden == yjs_hidden_edits::refuse)
        return fail(errc::outdated,
                    "the document is not whole: " + std::string(yjs_gaps_text) +
                        ". If members are still syncing, try again. --skip-hidden reads the rest");
    if (!root) return yjs::content_of_all_roots(*document, form);
    if (auto found = document->roots.find(std::string(*root)); found != document->roots.end())
        return yjs::content_writer(*document, form).root(found->second);
    std::string others;
    for (const auto& [name, which] : document->roots) add_quoted(others, name);
    constexpr std::size_t listed_bytes_max = 500;
    return fail(errc::not_found,
                "the document has no root '" + std::string(*root) + "'" +
                    (others.empty() ? "" : "; it has " + presentable(others, listed_bytes_max)));
}

} // namespace weft
