#include "server/import/record_source.hpp"

#include "base/limits.hpp"
#include "base/plain_text.hpp"
#include "crdt/json_scanner.hpp"
#include "json/text.hpp"

#include <utility>

namespace weft {

record_source::record_source(std::unique_ptr<text_window> from, record_shape shape)
    : from_(std::move(from)), shape_(std::move(shape)), keys_(shape_.merges_repeated) {
    using kind = record_shape::kind;
    auto make = shape_.what == kind::values  ? read_values
                : shape_.what == kind::table ? read_table
                                             : read_lines;
    reader_ = make(*from_, shape_);
}

result<record_source> record_source::open(const std::string& file, const record_shape& wanted,
                                          bool has_key_option) {
    auto text = text_source::open(file, wanted.encoding);
    return text ? open(std::move(*text), wanted, has_key_option) : fail(text.error());
}

result<record_source> record_source::of(std::string_view text, const std::string& name,
                                        const record_shape& wanted, bool has_key_option) {
    auto decoded = text_source::of(text, name, wanted.encoding);
    return decoded ? open(std::move(*decoded), wanted, has_key_option) : fail(decoded.error());
}

result<record_source> record_source::open(text_source text, const record_shape& wanted,
                                          bool has_key_option) {
    auto from = std::make_unique<text_window>(std::move(text));
    auto shape = recognise_shape(*from, wanted, has_key_option);
    // A file that cannot be read at all says why, and not that it has no records. A file in another encoding
    // is refused whole if the sample shows that.
    if (auto good = from->end();
        !good && (from->rest().empty() || good.error().code == errc::invalid_argument))
        return fail(good.error());
    if (!shape) return fail(shape.error());
    bool of_columns = !wanted.numbers.empty() || !wanted.comma_numbers.empty();
    if (of_columns && shape->what != record_shape::kind::table)
        return fail(errc::invalid_argument,
                    from->from().name() + " is no table, so it has no columns of numbers");
    return record_source(std::move(from), std::move(*shape));
}

result<record_source::batch> record_source::next(std::uint64_t records_max) {
    batch out;
    if (failed_) return fail(*failed_);
    while (out.lines.size() + out.refused.size() < records_max &&
           out.text.size() + limits::import_line_bytes_max < limits::http_body_bytes_max) {
        auto found = reader_->next();
        if (!found) {
            // The good records first; the error comes again with the next call.
            failed_ = found.error();
            if (!out.lines.empty() || !out.refused.empty()) break;
            return fail(*failed_);
        }
        out.last = !*found;
        if (out.last) break;
        const found_record& one = **found;
        if (one.refused) {
            out.refused.push_back({one.line, *one.refused});
            continue;
        }
        if (auto is_new = count_key(one.text); !is_new) {
            out.refused.push_back({one.line, is_new.error()});
            continue;
        }
        out.text += one.text;
        out.text += '\n';
        out.lines.push_back(one.line);
    }
    out.packed_bytes_read = from_->from().packed_bytes_read();
    return out;
}

// Counts the record's key. A line that is cut off, or has no key, is left to the node, which refuses it.
result<void> record_source::count_key(std::string_view record) {
    const std::vector<std::string_view> names = key_names(shape_.key_field);
    boost::json::object of_key;
    fields_of_text fields(record);
    for (bool first = true; of_key.size() < names.size() && fields.next(); first = false) {
        // A large object that 'weft export' wrote takes several lines.
        if (first && fields.is_named("weft")) {
            if (fields_of_text second = fields; second.next() && second.is_named("key")) return {};
        }
        for (const std::string_view name : names) {
            if (fields.is_named(name))
                of_key[name] = parse_json(fields.content()).value_or(nullptr);
        }
    }
    const auto key = key_of_record(of_key, shape_.key_field);
    const bool is_whole = json_end().find(trimmed(record), 0) != std::string_view::npos;
    return key && is_whole ? keys_.add(*key, record) : result<void>();
}

} // namespace weft
