#include "server/import/record_source.hpp"

#include "base/limits.hpp"
#include "json/text.hpp"

#include <utility>

namespace weft {

record_source::record_source(std::unique_ptr<text_window> from, record_shape shape)
    : from_(std::move(from)), shape_(std::move(shape)) {
    using kind = record_shape::kind;
    auto make = shape_.what == kind::values  ? read_values
                : shape_.what == kind::table ? read_table
                                             : read_lines;
    reader_ = make(*from_, shape_);
}

result<record_source> record_source::open(const std::string& file, const record_shape& wanted,
                                          bool has_key_option) {
    auto text = text_source::open(file);
    return text ? open(std::move(*text), wanted, has_key_option) : fail(text.error());
}

result<record_source> record_source::of(std::string_view text, std::string name,
                                        const record_shape& wanted, bool has_key_option) {
    return open(text_source::of(text, std::move(name)), wanted, has_key_option);
}

result<record_source> record_source::open(text_source text, const record_shape& wanted,
                                          bool has_key_option) {
    auto from = std::make_unique<text_window>(std::move(text));
    auto shape = recognise_shape(*from, wanted, has_key_option);
    // A file that cannot be read at all says why, and not that it has no records.
    if (auto good = from->end(); !good && from->rest().empty()) return fail(good.error());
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
        out.text += one.text;
        out.text += '\n';
        out.lines.push_back(one.line);
        count_key(one.text);
    }
    out.packed_bytes_read = from_->from().packed_bytes_read();
    return out;
}

// Counts the record's key. Lines that the node will refuse, as no record or without a key, are not counted.
void record_source::count_key(std::string_view record) {
    fields_of_text fields(record);
    for (bool first = true; fields.next(); first = false) {
        // A large object that 'weft export' wrote takes several lines.
        if (first && fields.is_named("weft")) return;
        if (!fields.is_named(shape_.key_field)) continue;
        std::string_view text = fields.content();
        if (text.size() > 1 && text.front() == '"' && text.find('\\') == text.npos) {
            keys_.add(text.substr(1, text.size() - 2));
            return;
        }
        auto content = parse_json(text);
        auto key = content ? key_in(*content) : std::nullopt;
        if (key) keys_.add(*key);
        return;
    }
}

} // namespace weft
