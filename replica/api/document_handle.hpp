#pragma once
#include "replica/api/handles.hpp"

namespace weft {

// Wraps a store, so that writes to fields are not_found unless they go into a remove_wins_map.
[[nodiscard]] access_ref into_document(access_ref to);
// Creates the remove_wins_map `key`, if it is not there. wrong_type if a plain map is.
result<void> create_document(store_access& in, const object_path& key);

// A document: a map that is removed as a whole. A remove also takes away concurrent writes of other members.
// An object that is put under the same key later has nothing of the removed one.
//
//   create   only a `put` of the whole object, or an `upsert`, creates it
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
        return put_document(struct_codec::tree_of(content));
    }
    // As map_handle::upsert.
    template <has_fields Struct, std::invocable<Struct&> Change>
    result<void> upsert(Change change) {
        return struct_codec::upsert<Struct>(*access_, path_, change, [this](store_access& all) {
            return create_document(all, path_);
        });
    }
    // NOLINTBEGIN(bugprone-derived-method-shadowing-base-method): a map's handle knows no documents
    [[nodiscard]] result<bool> exists() const; // a plain map of that key does not count
    // Always remove_wins_map, although the object is stored as a map.
    [[nodiscard]] type_id type() const { return {type_kind::remove_wins_map}; }
    // NOLINTEND(bugprone-derived-method-shadowing-base-method)

private:
    result<void> put_document(const member_tree& content);
};

inline document_handle object_scope::remove_wins_map(std::string_view name) const {
    return {access_, below(name)};
}

} // namespace weft
