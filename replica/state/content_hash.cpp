#include "replica/state/content_hash.hpp"

#include "crdt/sequence/sequence_target.hpp"
#include "replica/state/object_content.hpp"
#include "replica/state/shown_objects.hpp"

#include <xxhash.h>

#include <vector>

namespace weft {
namespace {

// Writes the content in one canonical form. What counts as absent takes no bytes.
class content_writer {
public:
    content_writer(const conflict_index& conflicts, std::span<const std::string_view> path)
        : conflicts_(conflicts), path_(path.begin(), path.end()) {}

    // A node of a tree that has moved back has its parent again, but another rank and other former places.
    void note_place(const value& stored) {
        if (stored == value()) return;
        const std::vector<node_place> places = decode_places(stored);
        if (places.empty()) return encode(out_, stored); // a field of the application
        if (places.front().parent != tree_top) summary_.parent = places.front().parent;
    }

    void write(const map_store& around, type_id type, const object& one) {
        if (is_container(type.kind)) return write_map(one.as<map_store>());
        if (is_register(type.kind)) {
            summary_.has_siblings = summary_.has_siblings || one.writes()->size() > 1;
            summary_.remove_operations += one.summed() != nullptr ? 1 : 0;
            encode(out_, one_value_in(one, path_, type, conflicts_).value_or(value::absent()));
        } else if (is_plain_counter(type.kind)) {
            ++summary_.remove_operations;
            if (const std::int64_t count = one.as<counter_store>().read(); count != 0)
                out_.zigzag(count);
        } else if (is_set(type.kind)) {
            for_each_set_element(&one,
                                 [&](const value& element, const auto&) { encode(out_, element); });
        } else if (type.kind == type_kind::text) {
            ++summary_.remove_operations;
            write_text(sequence_items_in(&one));
        } else if (type.kind == type_kind::list) {
            summary_.remove_operations += 2;
            write_list(around, one);
        } else if (const auto* marks = std::get_if<flag_store>(&one.data())) {
            summary_.has_siblings = summary_.has_siblings || marks->size() > 1;
            out_.u8(flag_is_on(one, type.kind) ? 1 : 0);
        }
    }

    [[nodiscard]] object_summary take() {
        summary_.content_hash = XXH3_64bits(out_.view().data(), out_.size());
        return summary_;
    }

private:
    // `label` tells the child from its neighbours.
    void write_child(const map_store& around, const child_entry& child, std::string_view label) {
        const std::size_t before = out_.size();
        out_.text(label);
        encode(out_, child.key.type());
        const std::size_t begin = out_.size();
        path_.push_back(child.key.name());
        write(around, child.key.type(), child.value);
        path_.pop_back();
        if (out_.size() == begin) return out_.shrink_to(before);
        out_.varint(out_.size() - begin);
    }

    void write_map(const map_store& map) {
        if (map.creations() != nullptr && map.creations()->all().size() > 1)
            summary_.has_siblings = true;
        for (const child_entry& child : map.children()) {
            const bool is_place =
                path_.size() == 1 && child.key.name() == place_field &&
                (is_register(child.key.type().kind) || child.key.type().kind == type_kind::text);
            if (!is_place && is_shown(child, path_, &conflicts_))
                write_child(map, child, child.key.name());
        }
    }

    void write_text(const sequence& items) {
        for_each_text_part(items, [&](const text_part& part) {
            out_.text(part.text);
            encode(out_, part.embedded);
            out_.varint(part.attributes.size());
            for (const auto& [name, content] : part.attributes) {
                out_.text(name);
                encode(out_, content);
            }
            return true;
        });
    }

    void write_list(const map_store& around, const object& list) {
        const object* objects = around.find({path_.back(), {type_kind::list_objects}});
        for (const value& element :
             content_of_list(&list, objects, path_, &conflicts_).elements()) {
            const auto name = element.as_object();
            if (!name) {
                out_.u8(1); // an object begins with 0, for its empty label
                encode(out_, element);
            } else if (const child_entry* child =
                           shown_object_in(objects, path_, *name, &conflicts_)) {
                ++summary_.remove_operations;
                write_child(objects->as<map_store>(), *child, {});
            }
        }
    }

    const conflict_index& conflicts_;
    std::vector<std::string_view> path_;
    byte_writer out_;
    object_summary summary_;
};

} // namespace

object_summary summary_of(const state_view& now, std::span<const std::string_view> path,
                          type_id type, const object& there, const value& places) {
    content_writer content(now.conflicts, path);
    content.note_place(places);
    content.write(*now.objects.around(path), type, there);
    return content.take();
}

} // namespace weft
