#pragma once
#include "server/import/record_key.hpp"
#include "server/import/record_reader.hpp"

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace weft {

// The records of a file as people save it, each as a JSON object on a line.
class record_source {
public:
    // `has_key_option`: the user named the key field. Errors: text_source::open, recognise_shape
    [[nodiscard]] static result<record_source>
    open(const std::string& file, const record_shape& wanted, bool has_key_option);
    // Of a text that outlives this; `name` stands for it in messages.
    [[nodiscard]] static result<record_source> of(std::string_view text, const std::string& name,
                                                  const record_shape& wanted, bool has_key_option);

    struct batch {
        std::string text;                 // whole lines, each with its newline
        std::vector<std::uint64_t> lines; // where in the file each of them begins
        struct refused_line {
            std::uint64_t line = 0;
            error why;
        };
        std::vector<refused_line> refused;
        bool last = false;
        std::uint64_t packed_bytes_read = 0; // of the file, so far
    };
    // At most that many records, and no more than fit one request to the node. io_failed: the file is damaged
    // or ends too early; what came before stays good.
    [[nodiscard]] result<batch> next(std::uint64_t records_max);

    // Of the lines that were given so far.
    [[nodiscard]] const key_counter& keys() const { return keys_; }
    [[nodiscard]] std::vector<text_column> text_columns() const { return reader_->text_columns(); }
    [[nodiscard]] std::vector<std::string> notes() const { return reader_->notes(); }

    // The text is a record a line already.
    [[nodiscard]] bool is_lines() const { return shape_.what == record_shape::kind::lines; }
    [[nodiscard]] const std::string& key_field() const { return shape_.key_field; }
    [[nodiscard]] std::uint64_t packed_bytes() const { return from_->from().packed_bytes(); }

private:
    record_source(std::unique_ptr<text_window> from, record_shape shape);
    [[nodiscard]] static result<record_source> open(text_source text, const record_shape& wanted,
                                                    bool has_key_option);
    [[nodiscard]] result<void> count_key(std::string_view record);

    std::unique_ptr<text_window> from_;
    record_shape shape_;
    std::unique_ptr<record_reader> reader_;
    key_counter keys_;
    std::optional<error> failed_;
};

} // namespace weft
