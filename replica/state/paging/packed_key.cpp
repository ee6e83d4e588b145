#include "replica/state/paging/packed_key.hpp"

#include "base/check.hpp"
#include "replica/state/flat/flat_record.hpp"
#include "replica/state/paging/block_source.hpp"
#include "replica/state/paging/part_inserter.hpp"
#include "replica/state/part_codec.hpp"
#include "replica/state/path_codec.hpp"

#include <array>

namespace weft {
namespace {

std::string_view next_name(byte_reader& in) { return as_text(in.raw(in.varint())); }

// Adds packed parts to the map at the first `top` names of their paths. The moments of a key lie above its
// fields. False if the parts are malformed. It checks less than read_image_chunk, because this member has
// checked them before, and their block has a checksum.
bool add_packed_parts(byte_view parts, map_store& into, std::size_t top, expiry_store* moments) {
    part_inserter inserter(into, top);
    std::array<std::string_view, path_parts_max> path;
    std::size_t size = top;
    for (byte_reader in(parts); !in.at_end();) {
        const part_type type = decode_part_type(parts, in);
        const path_lead lead = decode_path_lead(in, size);
        if (!in.good() || is_container(type.of.kind)) return false;
        if (lead.size <= top) break;
        size = lead.size;
        for (std::size_t at = lead.kept; at < size; ++at) path[at] = next_name(in);
        object fragment = decode_part_content(in, type);
        if (!in.good()) return false;
        if (type.of.kind != type_kind::expiry) {
            if (!inserter.add(std::span(path).first(size), type.of, fragment)) return false;
        } else if (moments != nullptr) {
            *moments = std::move(fragment.as<expiry_store>());
        }
    }
    inserter.finish();
    return true;
}

// The field with whose first part these bytes begin. Only the first field has the key before it.
[[gnu::flatten]] std::string_view field_at(byte_view parts, bool is_first) {
    byte_reader in(parts);
    (void)in.u8();
    (void)in.varint();
    if (is_first) (void)next_name(in);
    return next_name(in);
}

decoded_record tree_of_flat(const packed_key& flat, const field_filter& wanted) {
    std::optional<decoded_record> out = decode_flat(flat.parts, *flat.tables, wanted);
    if (!out && flat.lies_in_block()) flat.source->reject();
    WEFT_CHECK(out.has_value());
    return std::move(*out);
}

} // namespace

expiry_store packed_key::decode(map_store& root) const {
    if (is_flat()) {
        decoded_record whole = tree_of_flat(*this, {});
        const child_ref name{key, {type_kind::map}};
        root.settle(name, root.append(name, std::move(whole.map)), false);
        return std::move(whole.moments);
    }
    expiry_store moments;
    if (!add_packed_parts(parts, root, 0, &moments)) source->reject();
    return moments;
}

object packed_key::decode_fields(const field_filter& wanted) const {
    if (is_flat()) return tree_of_flat(*this, wanted).map;
    object out{map_store()};
    byte_view left = parts;
    for (byte_reader sizes(field_sizes); !sizes.at_end();) {
        const auto size = static_cast<std::size_t>(sizes.varint());
        if (size > left.size()) source->reject();
        const byte_view field = size == 0 ? left : left.first(size);
        if (wanted(field_at(field, left.size() == parts.size())) &&
            !add_packed_parts(field, out.as<map_store>(), 1, nullptr))
            source->reject();
        left = left.subspan(size);
    }
    return out;
}

} // namespace weft
