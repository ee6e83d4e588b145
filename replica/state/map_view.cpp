#include "replica/state/map_view.hpp"

#include <algorithm>

namespace weft {

struct map_view::decoded_field {
    const flat_field* field;
    map_store tree;
    std::shared_ptr<const decoded_field> older;
};

const map_store& field_view::around() const {
    if (entry_ != nullptr) return *in_->tree_;
    for (const auto* one = in_->decoded_.get(); one != nullptr; one = one->older.get()) {
        if (one->field == field_) return one->tree;
    }
    in_->decoded_ = std::make_shared<const map_view::decoded_field>(
        map_view::decoded_field{field_, in_->flat_.decode(*field_), in_->decoded_});
    return in_->decoded_->tree;
}

bool field_view::lives() const {
    if (field_->form == cell_form::write || field_->form == cell_form::list) return true;
    if (field_->form == cell_form::map) return map().live();
    return type().kind != type_kind::remove_wins_map && entry().value.live();
}

value field_view::written() const { return flat_map::value_in(in_->flat_.cell(*field_)); }

stamped_dot field_view::flat_write() const { return in_->flat_.dot_in(in_->flat_.cell(*field_)); }

hlc field_view::written_at() const {
    if (is_flat_write()) return flat_write().stamp;
    return is_register(type().kind) ? latest(*entry().value.writes())->payload.at : hlc();
}

map_view field_view::map() const {
    if (entry_ != nullptr) return &entry_->value;
    return map_view(in_->flat_.map_in(in_->flat_.cell(*field_)));
}

bool map_view::live() const {
    if (tree_ != nullptr) return tree_->live();
    return !is_empty() || has({creations_field, {type_kind::remove_wins_map}});
}

bool map_view::is_empty() const {
    if (!flat_) return tree_ == nullptr || tree_->live_children() == 0;
    return std::ranges::none_of(
        flat_.fields(), [this](const flat_field& one) { return field_view(*this, one).live(); });
}

bool map_view::has(const child_ref& child) const {
    if (flat_) return flat_.find(child) != nullptr;
    return tree_ != nullptr && tree_->may_hold(child.type.kind) && tree_->find(child) != nullptr;
}

// A flat map has at most one live field of a name, because a clash keeps its key in the tree.
field_view map_view::find(std::string_view name, type_id preferred) const {
    if (flat_) {
        for (const flat_field* one = flat_.next_named(name, nullptr); one != nullptr;
             one = flat_.next_named(name, one)) {
            if (const field_view out(*this, *one); out.lives()) return out;
        }
    }
    if (tree_ == nullptr) return {};
    const auto& all = tree_->children();
    const child_entry* usual = all.find_entry(child_ref{name, preferred});
    if (usual != nullptr && usual->value.live()) return {*this, *usual};
    if (preferred == type_id{} && tree_->holds_only(type_kind::lww_register)) return {};
    for (auto at = all.lower_bound(child_ref{name, before_all_types});
         at != all.end() && at->key.name() == name; ++at) {
        if (at->value.live()) return {*this, *at};
    }
    return {};
}

[[gnu::flatten]] const value* map_view::plain_value(std::string_view name, value& made) const {
    const child_ref wanted{name, {type_kind::lww_register}};
    if (flat_) {
        const flat_field* field = flat_.find(wanted);
        if (field == nullptr || field->form != cell_form::write) return nullptr;
        return &(made = flat_map::value_in(flat_.cell(*field)));
    }
    const object* there = tree_ == nullptr ? nullptr : tree_->children().find(wanted);
    const auto* writes =
        there == nullptr ? nullptr : std::get_if<register_store<value>>(&there->data());
    if (writes == nullptr || writes->size() != 1) return nullptr;
    const value& content = writes->begin()->payload.content;
    return is_present(content) ? &content : nullptr;
}

void map_view::for_each(const std::function<void(const field_view&)>& visit) const {
    auto visit_live = [&](const auto& all) {
        for (const auto& one : all) {
            if (const field_view field(*this, one); field.live()) visit(field);
        }
    };
    if (flat_) visit_live(flat_.fields());
    if (tree_ != nullptr) visit_live(tree_->children());
}

[[gnu::flatten]] bool map_view::for_each_flat_element(
    const field_view& list,
    const std::function<void(item_id, const flat_map&, std::size_t)>& visit) const {
    if (!list.is_flat() || list.field_->form != cell_form::list) return false;
    const byte_view cell = flat_.cell(*list.field_);
    const flat_table elements = flat_map::elements_in(cell);
    for (item_id item{author_of(flat_.dot_in(cell).at.replica), 0}; item.clock < elements.size();
         ++item.clock) {
        const auto map = flat_map::object_in(elements.cell(item.clock), {type_kind::map});
        if (!map) return false;
        visit(item, flat_.map_in(map->content), elements.size());
    }
    return true;
}

} // namespace weft
