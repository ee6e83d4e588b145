#include "replica/api/new_record.hpp"

#include "base/limits.hpp"
#include "crdt/sequence/object_name.hpp"
#include "crdt/sequence/sequence_edit.hpp"
#include "replica/state/flat/limits.hpp"
#include "replica/structs/packed_members.hpp"

#include <algorithm>

namespace weft {
namespace {

// Lists the operations for the fields of a new record. Its functions give false for anything but registers,
// maps and lists of maps, and for more than a flat record holds.
class new_fields {
    using form = member_tree::form;

public:
    explicit new_fields(std::string_view key) { path_.push_back(key); }

    // The operations borrow from `content`, and from this object.
    template <class Content>
    bool list(const Content& content, replica_id writer, std::vector<operation>& out) {
        constexpr std::size_t usual_names = 96;
        out_ = &out;
        author_ = author_of(writer);
        names_.reserve(usual_names);
        const std::size_t first = out.size();
        if (!add_map(content)) return false;
        std::span<const std::string_view> left = names_;
        for (operation& op : std::span(out).subspan(first)) {
            op.path = left.first(op.path.size());
            left = left.subspan(op.path.size());
        }
        return true;
    }

private:
    bool add(type_id type, action what, value argument) {
        names_.insert(names_.end(), path_.begin(), path_.end());
        // Only the size of this path counts, because `names_` may still move.
        out_->push_back({path_, type, what, false, std::move(argument), 0, nullptr});
        return out_->size() <= limits::flat_cells_max;
    }
    bool add_write(type_id type, const value& content) {
        return is_register(type.kind) && type.element == element_kind::any &&
               add(type, action::write, content.borrowed());
    }
    template <class Add>
    bool below(std::string_view name, Add add_there) {
        path_.push_back(name);
        const bool out = path_.size() <= 1 + limits::map_depth_max && add_there();
        path_.shorten(path_.size() - 1);
        return out;
    }

    bool add_map(std::span<const untyped_field> fields) {
        return std::ranges::all_of(fields, [this](const untyped_field& one) {
            return below(one.name, [&] {
                if (const auto* inner = std::get_if<std::vector<untyped_field>>(&one.content))
                    return add_map(*inner);
                const auto* content = std::get_if<value>(&one.content);
                return content != nullptr && add_write(one.type.value_or(type_id{}), *content);
            });
        });
    }

    // In the order of field_writer.
    bool add_map(const member_tree& map) {
        if (map.parts.size() > limits::flat_fields_max) return false;
        short_vector<const member_tree*, limits::flat_fields_max> fields;
        for (const bool first : {true, false}) {
            for (const member_tree& one : map.parts) {
                if ((map.what == form::record && one.what == form::list) == first)
                    fields.push_back(&one);
            }
        }
        if (map.what == form::dictionary) std::ranges::sort(fields, {}, &member_tree::name);
        return std::ranges::all_of(fields, [this](const member_tree* one) {
            return one->is_absent || below(one->name, [&] { return add_member(*one); });
        });
    }

    bool add_member(const member_tree& one) {
        if (one.is_whole || one.has_attachments || !one.former.empty() || is_list_of_values(one))
            return false;
        if (one.what == form::value) return add_write(one.type, one.content);
        if (one.what == form::set) return one.parts.empty();
        return one.what == form::list ? add_list(one.parts) : add_map(one);
    }

    bool add_list(std::span<const member_tree> maps) {
        if (maps.size() > limits::flat_cells_max) return false;
        std::vector<value> made;
        made.reserve(maps.size());
        for (item_id item{author_, 0}; item.clock < maps.size(); ++item.clock)
            made.push_back(
                value::of_object(object_name(static_cast<std::uint8_t>(type_kind::map), item)));
        item_run run;
        run.first = {author_, 0};
        run.values = elements_.emplace_back(std::move(made));
        if (!maps.empty()) run.kind = item_kind::element;
        byte_writer edit;
        edit.reserve(16 * (1 + maps.size()));
        encode_insertion(edit, run, false);
        if (!add({type_kind::list}, action::insert, value::of_bytes(edit.view()))) return false;
        for (std::size_t at = 0; at < maps.size(); ++at) {
            if (!below(run.values[at].as_object().value_or(""), [&] { return add_map(maps[at]); }))
                return false;
        }
        return true;
    }

    std::vector<operation>* out_ = nullptr;
    author_id author_{};
    short_vector<std::string_view, 2 + limits::map_depth_max> path_;
    std::vector<std::string_view> names_;      // of all paths, one after the other
    std::vector<std::vector<value>> elements_; // of all lists; they hold the names of the maps
};

template <class Content>
bool create_with(store_access& all, const object_path& path, const Content& content,
                 bool is_document) {
    if (&path.last() != &path.key()) return false;
    new_fields fields(path.key());
    auto list = [&](replica_id writer, std::vector<operation>& out) {
        return fields.list(content, writer, out);
    };
    return all.create(path.key(), is_document, std::ref(list));
}

} // namespace

bool put_new_record(store_access& all, const object_path& path, const member_tree& content,
                    bool is_document) {
    return create_with(all, path, content, is_document);
}

bool put_new_record(store_access& all, const object_path& path,
                    std::span<const untyped_field> fields, bool is_document) {
    return create_with(all, path, fields, is_document);
}

} // namespace weft
