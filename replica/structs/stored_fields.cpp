#include "replica/structs/stored_fields.hpp"

#include "crdt/sequence/object_name.hpp"
#include "replica/state/field_value.hpp"
#include "replica/state/object_content.hpp"

#include <set>

namespace weft {
namespace {

const map_store::children_type* fields_in(const object* map) {
    static const map_store nothing;
    return &(map == nullptr ? nothing : map->as<map_store>()).children();
}

hlc written_at(const stored_fields::entry& field) {
    const auto* writes = field.value.writes();
    return writes == nullptr ? hlc() : latest(*writes)->payload.at;
}

} // namespace

error unreadable_object::why() const {
    return {errc::wrong_type, "'" + key + "' field '" + field + "' holds " + holds +
                                  ", which cannot be read as the requested type"};
}

stored_fields::stored_fields(const object* map, std::span<const std::string_view> path,
                             const conflict_index* rules, std::optional<unreadable_object>& failure)
    : fields_(fields_in(map)), rules_(rules == nullptr || rules->rules().empty() ? nullptr : rules),
      failure_(&failure), top_(path) {}

stored_fields stored_fields::below(std::string_view name, const object* map) const {
    stored_fields out(map, top_, rules_, *failure_);
    out.above_ = this;
    out.name_ = name;
    return out;
}

std::vector<std::string> stored_fields::path(bool for_people) const {
    if (above_ == nullptr) return {top_.begin(), top_.end()};
    std::vector<std::string> out = above_->path(for_people);
    if (!list_.empty()) out.emplace_back(list_);
    out.push_back(for_people && !list_.empty() ? std::to_string(position_) : std::string(name_));
    return out;
}

void stored_fields::refuse_as(std::string_view name, std::string holds) const {
    if (*failure_) return;
    std::vector<std::string> parts = path(true);
    std::string field;
    for (std::size_t at = 1; at < parts.size(); ++at)
        field += (is_object_name(parts[at]) ? "element" : parts[at]) + '/';
    *failure_ = {parts.front(), field.append(name), std::move(holds)};
}

void stored_fields::refuse(std::string_view name, const value& content) const {
    refuse_as(name, "a value of kind " + std::string(to_string(content.kind())));
}

const stored_fields::entry* stored_fields::find(std::string_view name, type_id preferred) const {
    const entry* usual = fields_->find_entry(child_ref{name, preferred});
    if (usual != nullptr && usual->value.live()) return usual;
    for (auto at = fields_->lower_bound(child_ref{name, before_all_types});
         at != fields_->end() && at->key.name() == name; ++at) {
        if (at->value.live()) return &*at;
    }
    return nullptr;
}

const object* stored_fields::of_kind(std::string_view name, type_kind kind) const {
    const entry* there = find(name, {kind});
    if (there == nullptr) return nullptr;
    if (there->key.type().kind == kind) return &there->value;
    const auto* writes = there->value.writes();
    if (writes == nullptr || latest(*writes)->payload.content != value()) // imports have nulls
        refuse_as(name, "a " + to_string(there->key.type()));
    return nullptr;
}

std::string_view stored_fields::name_in_use(std::string_view name, former_fields former) const {
    for (const former_field* one : former) {
        if (find(name) != nullptr) break;
        name = one->name;
    }
    return name;
}

std::vector<std::string_view> stored_fields::names() const {
    std::vector<std::string_view> out;
    for (const entry& one : *fields_) {
        if (one.value.live() && (out.empty() || out.back() != one.key.name()))
            out.push_back(one.key.name());
    }
    return out;
}

const value* stored_fields::content_of(const entry& field, value& made) const {
    const auto* writes = field.value.writes();
    if (writes == nullptr) {
        const value* content = single_value(field.value, field.key.type(), made);
        if (content == nullptr) refuse_as(field.key.name(), "a " + to_string(field.key.type()));
        return content;
    }
    if (rules_ == nullptr) return &latest(*writes)->payload.content;
    std::vector<std::string> above = path(false);
    std::vector<std::string_view> parts(above.begin(), above.end());
    parts.push_back(field.key.name());
    auto ruled = one_value_in(field.value, parts, field.key.type(), *rules_);
    return ruled ? &(made = std::move(*ruled)) : nullptr;
}

const value* stored_fields::value_of(std::string_view name, former_fields former,
                                     value& made) const {
    const entry* newest = find(name);
    for (const former_field* one : former) {
        const entry* other = find(one->name);
        if (other == nullptr || (newest != nullptr && written_at(*other) <= written_at(*newest)))
            continue;
        // An older program that found no field has put its default there.
        const value* content =
            newest != nullptr && one->is_one_way() ? content_of(*other, made) : nullptr;
        if (content == nullptr || !one->is_default(*content)) newest = other;
    }
    const value* content = newest == nullptr ? nullptr : content_of(*newest, made);
    if (content == nullptr || former.empty()) return content;
    bool is_current = newest->key.name() == name;
    bool is_refused = false;
    for (const former_field* one : former) {
        if (one->name != newest->key.name()) continue;
        if (one->read == nullptr) return content;
        if (is_current && one->is_one_way() && one->is_new_type(*content)) return content;
        if (auto converted = one->read(*one, *content)) return &(made = std::move(*converted));
        is_refused = !is_current || !one->is_new_type(*content);
    }
    if (!is_refused) return content;
    refuse(newest->key.name(), *content);
    return nullptr;
}

std::vector<value> stored_fields::set(std::string_view name, element_kind preferred) const {
    std::vector<value> out;
    const entry* there = find(name, {type_kind::add_wins_set, preferred});
    bool fits = there != nullptr && is_set(there->key.type().kind);
    for_each_set_element(fits ? &there->value : of_kind(name, type_kind::add_wins_set),
                         [&](const value& one, const auto&) { out.push_back(one); });
    return out;
}

std::optional<stored_fields> stored_fields::map(std::string_view name) const {
    const object* there = of_kind(name, type_kind::map);
    return there == nullptr ? std::nullopt : std::optional(below(name, there));
}

// An element that two members moved at once stands twice. One that was deleted meanwhile has no content.
std::vector<stored_fields> stored_fields::list(std::string_view name) const {
    const entry* objects = fields_->find_entry(child_ref{name, {type_kind::list_objects}});
    std::vector<stored_fields> out;
    std::set<std::string_view> seen;
    auto add = [&](item_id item, std::string_view, const value* element) {
        auto inner = element == nullptr ? std::nullopt : element->as_object();
        if (!inner || type_in_object_name(*inner) != static_cast<std::uint8_t>(type_kind::map)) {
            refuse_as(name, "a list whose element " + std::to_string(out.size()) + " is no map");
            return false;
        }
        const object* map = objects == nullptr
                                ? nullptr
                                : objects->value.as<map_store>().find({*inner, {type_kind::map}});
        bool is_deleted = (map == nullptr || !map->live()) && item != item_in_object_name(*inner);
        if (is_deleted || !seen.insert(*inner).second) return true;
        out.push_back(below(*inner, map));
        out.back().list_ = name;
        out.back().position_ = out.size() - 1;
        return true;
    };
    sequence_items_in(of_kind(name, type_kind::list)).for_each_shown(0, add);
    return out;
}

} // namespace weft
