#include "replica/state/paging/packed_key.hpp"

#include "replica/state/paging/block_source.hpp"
#include "replica/state/part_codec.hpp"
#include "replica/state/path_codec.hpp"

#include <array>

namespace weft {
namespace {

std::string_view next_name(byte_reader& in) { return as_text(in.raw(in.varint())); }

// Puts parts into a map. They come in order, so it keeps its place among the nested maps. It checks less than
// read_image_chunk, because this member has packed them, and their block has a checksum.
class part_inserter {
public:
    // `into` is the map at the first `top` names of the paths. The moments of a key lie above its fields.
    part_inserter(map_store& into, std::size_t top) : into_(into), top_(top), depth_(top) {}

    // False if the parts are malformed.
    [[nodiscard]] bool add_all(byte_view parts, expiry_store* moments) {
        std::size_t size = top_;
        for (byte_reader in(parts); !in.at_end();) {
            const part_type type = decode_part_type(parts, in);
            const path_lead lead = decode_path_lead(in, size);
            if (!in.good() || is_container(type.of.kind)) return false;
            if (lead.size <= top_) break;
            size = lead.size;
            for (std::size_t at = lead.kept; at < size; ++at) levels_[at].name = next_name(in);
            object fragment = decode_part_content(in, type);
            if (!in.good()) return false;
            if (type.of.kind != type_kind::expiry) {
                add(size - 1, type.of, std::move(fragment));
            } else if (moments != nullptr) {
                *moments = std::move(fragment.as<expiry_store>());
            }
        }
        close_to(top_);
        return true;
    }

private:
    struct level {
        std::string_view name; // in the path of the newest part
        child_ref open;
        object* content = nullptr; // of `open`
    };

    void add(std::size_t maps, type_id type, object&& fragment) {
        auto name_at = [&](std::size_t at) {
            return child_ref{levels_[at].name, container_of(levels_[at + 1].name)};
        };
        std::size_t kept = top_;
        while (kept < std::min(depth_, maps) &&
               child_less::equal(levels_[kept].open, name_at(kept)))
            ++kept;
        for (close_to(kept); depth_ < maps; ++depth_) {
            levels_[depth_].open = name_at(depth_);
            levels_[depth_].content = &innermost().find_or_insert(levels_[depth_].open);
        }
        const child_ref name{levels_[maps].name, type};
        object& leaf = innermost().find_or_insert(name);
        if (is_set(type.kind)) { // its fragment is partial
            leaf.join(fragment, nothing_seen{}, nothing_seen{});
        } else {
            leaf = std::move(fragment);
        }
        innermost().settle(name, leaf, false);
    }
    void close_to(std::size_t depth) {
        while (depth_ > depth) {
            const level& last = levels_[--depth_];
            innermost().settle(last.open, *last.content, false);
        }
    }
    map_store& innermost() {
        return depth_ == top_ ? into_ : levels_[depth_ - 1].content->as<map_store>();
    }

    map_store& into_;
    std::size_t top_;
    std::size_t depth_;
    std::array<level, path_parts_max> levels_;
};

// The field with whose first part these bytes begin. Only the first field has the key before it.
[[gnu::flatten]] std::string_view field_at(byte_view parts, bool is_first) {
    byte_reader in(parts);
    (void)in.u8();
    (void)in.varint();
    if (is_first) (void)next_name(in);
    return next_name(in);
}

} // namespace

expiry_store packed_key::decode(map_store& root) const {
    expiry_store moments;
    if (!part_inserter(root, 0).add_all(parts, &moments)) source->reject();
    return moments;
}

object packed_key::decode_fields(const field_filter& wanted) const {
    object out{map_store()};
    byte_view left = parts;
    for (byte_reader sizes(field_sizes); !sizes.at_end();) {
        const auto size = static_cast<std::size_t>(sizes.varint());
        if (size > left.size()) source->reject();
        const byte_view field = size == 0 ? left : left.first(size);
        if (wanted(field_at(field, left.size() == parts.size())) &&
            !part_inserter(out.as<map_store>(), 1).add_all(field, nullptr))
            source->reject();
        left = left.subspan(size);
    }
    return out;
}

} // namespace weft
