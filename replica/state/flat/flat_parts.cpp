// How a flat record becomes the parts of a state image, without a tree between them.
#include "crdt/sequence/object_name.hpp"
#include "replica/state/flat/flat_dots.hpp"
#include "replica/state/flat/flat_record.hpp"
#include "replica/state/part_codec.hpp"
#include "replica/state/path_codec.hpp"

#include <algorithm>
#include <array>
#include <string>

namespace weft {
namespace {

class flat_part_writer {
public:
    flat_part_writer(byte_writer& out, const flat_tables& tables, byte_view record)
        : out_(&out), tables_(&tables), record_(record), top_(record, tables), base_(top_.base()) {}

    void write_record(std::string_view key) {
        enter(0, key);
        write_map(top_, 1);
        byte_reader in(record_);
        (void)read_flat_base(in, *tables_);
        if (in.u8() == 0) return;
        encode(*out_, type_id{type_kind::expiry});
        encode_path_lead(*out_, {1, 1});
        expiry_store{{read_flat_dot(in, base_, *tables_).at, never_ms}}.encode_to(*out_);
    }

private:
    void enter(std::size_t depth, std::string_view name) {
        if (depth >= size_ || path_[depth] != name) kept_ = std::min(kept_, depth);
        path_[depth] = name;
        size_ = depth + 1;
    }

    void write_path() {
        const std::size_t kept = std::min(std::exchange(kept_, size_), size_);
        encode_path_lead(*out_, {kept, size_});
        for (std::size_t at = kept; at < size_; ++at) out_->text(path_[at]);
    }

    void write_map(const flat_map& map, std::size_t depth) {
        for (const flat_field& one : map.fields()) {
            enter(depth, one.key.name());
            write_cell(one.key.type(), {one.form, map.cell(one)}, depth);
        }
    }

    [[gnu::flatten]] void write_register(byte_view cell) {
        byte_reader in(cell);
        const auto [at, stamp] = read_flat_dot(in, base_, *tables_);
        out_->varint(1);
        encode(*out_, at);
        out_->u64(stamp.raw);
        out_->raw(cell.subspan(in.position()));
    }

    void write_cell(type_id type, const flat_cell& cell, std::size_t depth) {
        if (cell.form == cell_form::map) return write_map(top_.map_in(cell.content), depth + 1);
        cell.form == cell_form::sums ? out_->u8(summed_register_byte) : encode(*out_, type);
        write_path();
        if (cell.form == cell_form::write) return write_register(cell.content);
        if (cell.form == cell_form::list) return write_list(cell.content, depth);
        if (is_set(type.kind)) out_->u8(1); // an image has each set as a partial one
        out_->raw(cell.content.subspan(is_set(type.kind) ? 1 : 0));
    }

    // The objects of a list follow it, in the order of their names.
    void write_list(byte_view list, std::size_t depth) {
        const dot written = top_.dot_in(list).at;
        const author_id author = author_of(written.replica);
        const flat_table elements = flat_map::elements_in(list);
        std::vector<std::pair<std::string, byte_view>> objects;
        objects.reserve(elements.size());
        values_.clear();
        for (std::size_t at = 0; at < elements.size(); ++at) {
            const byte_view element = elements.cell(at);
            if (element[0] == std::byte{0}) {
                values_.raw(element.subspan(1));
                continue;
            }
            const auto kind = static_cast<std::uint8_t>(type_of(element).kind);
            objects.emplace_back(object_name(kind, {author, at}), element);
            values_.u8(static_cast<std::uint8_t>(value_kind::object));
            values_.text(objects.back().first);
        }
        out_->varint(1);
        encode(*out_, written);
        sequence::encode_appended(*out_, author, elements.size(), values_.view());
        std::ranges::sort(objects, {}, &decltype(objects)::value_type::first);
        for (const auto& [name, element] : objects) {
            enter(depth + 1, name);
            const type_id type = type_of(element);
            write_cell(type, *flat_map::object_in(element, type), depth + 1);
        }
        size_ = depth + 1; // their names end here
    }

    [[nodiscard]] static type_id type_of(byte_view element) {
        byte_reader in(element.subspan(1));
        return decode_type(in);
    }

    byte_writer* out_;
    const flat_tables* tables_;
    byte_view record_;
    flat_map top_;
    stamped_dot base_;
    std::array<std::string_view, path_parts_max> path_;
    std::size_t size_ = 0; // of the path
    std::size_t kept_ = 0; // of its names, which the last part had, too
    byte_writer values_;
};

} // namespace

void write_flat_parts(byte_writer& out, std::string_view key, byte_view record,
                      const flat_tables& tables) {
    flat_part_writer(out, tables, record).write_record(key);
}

} // namespace weft
