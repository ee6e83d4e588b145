#pragma once
#include "base/check.hpp"
#include "replica/state/field_value.hpp"
#include "replica/state/flat/flat_map.hpp"

#include <functional>
#include <memory>

namespace weft {

class map_view;

// One field of a map_view, or none. It and all that it gives are valid while that view stays where it is.
class field_view {
public:
    field_view() = default;

    explicit operator bool() const { return in_ != nullptr; }
    bool operator==(const field_view&) const = default;

    // `name` and `type` are the two halves of its identity.
    [[nodiscard]] std::string_view name() const { return key().name(); }
    [[nodiscard]] type_id type() const { return key().type(); }
    // As object::live.
    [[nodiscard]] bool live() const { return entry_ != nullptr ? entry_->value.live() : lives(); }
    // Whether it lies in a flat record. Then it has no concurrent writes, at any depth.
    [[nodiscard]] bool is_flat() const { return field_ != nullptr; }
    // Whether it is a register in a flat record, and `written` gives its only value.
    [[nodiscard]] bool is_flat_write() const {
        return field_ != nullptr && field_->form == cell_form::write;
    }
    [[nodiscard]] value written() const;
    // How many concurrent writes a register holds; 0 for other types.
    [[nodiscard]] std::size_t writes() const {
        if (is_flat_write() || !is_register(type().kind)) return is_flat_write() ? 1 : 0;
        return entry().value.writes()->size();
    }
    // The stamp of a live register's latest write; zero for other types.
    [[nodiscard]] hlc written_at() const;
    // The write of a register for which `is_flat_write` holds.
    [[nodiscard]] stamped_dot flat_write() const;
    // The fields of a map.
    [[nodiscard]] map_view map() const;

    // The field in a tree. That of a flat record is decoded for this, once for each view.
    [[nodiscard]] const child_entry& entry() const {
        return entry_ != nullptr ? *entry_ : *around().children().begin();
    }
    // A map that has `entry`, and the objects of a list.
    [[nodiscard]] const map_store& around() const;

private:
    friend map_view;
    field_view(const map_view& in, const child_entry& entry) : in_(&in), entry_(&entry) {}
    field_view(const map_view& in, const flat_field& field) : in_(&in), field_(&field) {}

    [[nodiscard]] const child_key& key() const {
        if (entry_ != nullptr) return entry_->key;
        WEFT_CHECK(field_ != nullptr);
        return field_->key;
    }
    [[nodiscard]] bool lives() const;

    const map_view* in_ = nullptr;
    const child_entry* entry_ = nullptr; // one of these two is set
    const flat_field* field_ = nullptr;
};

// A map for readers, whether it is a tree or lies in a flat record. It borrows the state, and belongs to one
// thread. It knows no conflict rules.
class map_view {
public:
    // Of no map, if `map` is null. That has no fields.
    map_view(const object* map = nullptr)
        : tree_(map == nullptr ? nullptr : &map->as<map_store>()) {}
    explicit map_view(const map_store& tree) : tree_(&tree) {}
    explicit map_view(const flat_map& flat) : flat_(flat) {}

    explicit operator bool() const { return tree_ != nullptr || flat_; }
    // As map_store::live.
    [[nodiscard]] bool live() const;
    // Whether no field is live.
    [[nodiscard]] bool is_empty() const;
    // Whether it has that child, also without a live dot.
    [[nodiscard]] bool has(const child_ref& child) const;

    // The live field of that name; of several types, preferably that one.
    [[nodiscard]] field_view find(std::string_view name, type_id preferred = {}) const;
    // The quick way to the usual field: a last-writer-wins register with one value, and no increments. The
    // result lies in the state or in `made`. Null for any other field, or none.
    [[nodiscard]] const value* plain_value(std::string_view name, value& made) const;
    // Visits the live fields in order.
    void for_each(const std::function<void(const field_view&)>& visit) const;
    // If the field is a flat list of maps, visits them with their items. Else it gives false, perhaps after
    // some visits.
    [[nodiscard]] bool for_each_flat_element(
        const field_view& list,
        const std::function<void(item_id, const flat_map&, std::size_t count)>& visit) const;

private:
    friend field_view;
    struct decoded_field;

    const map_store* tree_ = nullptr;
    flat_map flat_;
    mutable std::shared_ptr<const decoded_field> decoded_; // the newest
};

} // namespace weft
