#pragma once
#include "replica/handles.hpp"

namespace weft {

// The same store for writes that must go into a remove_wins_map. Other writes to fields are not_found.
[[nodiscard]] access_ref into_document(access_ref to);
// Creates the remove_wins_map `key`, if it is not there. wrong_type if a plain map is.
result<void> create_document(store_access& in, const object_path& key);

// A map that is removed whole, a document. A remove also takes what others wrote without knowing of it, and
// an object that is put under the same key later is only itself.
//
//   create   only `put` of the whole object does that
//   errors   every other write is not_found where the object is not there, also through handles on its fields
//   place    it has a key of its own, and is no field of another map
class document_handle : public map_handle {
public:
    document_handle(const access_ref& access, const object_path& path)
        : map_handle(into_document(access), path) {}

    using map_handle::put; // of one field
    // Creates the object if it is not there, and writes these fields. put({}) makes an empty one.
    result<void> put(std::initializer_list<std::pair<std::string_view, value>> fields);
    // The same with the members of a struct.
    template <has_fields Struct>
    result<void> put(const Struct& content) {
        return access_->together([&](store_access& all) {
            if (auto made = create_document(all, path_); !made) return made;
            return map_handle(all, path_).put(content);
        });
    }
    [[nodiscard]] result<bool> exists() const; // a plain map of that key does not count
    [[nodiscard]] type_id type() const { return {type_kind::remove_wins_map}; }
};

inline document_handle object_scope::remove_wins_map(std::string_view name) const {
    return {access_, below(name)};
}

} // namespace weft
