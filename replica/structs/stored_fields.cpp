#include "replica/structs/stored_fields.hpp"

#include "crdt/json_array.hpp"
#include "crdt/sequence/object_name.hpp"
#include "crdt/tree/node_place.hpp"
#include "replica/state/field_value.hpp"
#include "replica/state/object_content.hpp"
#include "replica/state/withdrawn_maps.hpp"
#include "replica/structs/stored_part.hpp"

#include <algorithm>

namespace weft {
namespace {

const map_store* fields_in(const object* map) {
    static const auto& nothing = *new map_store();
    return map == nullptr ? &nothing : &map->as<map_store>();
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

std::string element_fragment::why() const {
    if (!stale_former.empty()) {
        return "'" + key + "' field '" + field + "' was written without its former field '" +
               stale_former +
               "', so old programs read another value. Write the former field, too; or take "
               "`formerly` away if no old program runs";
    }
    return "'" + key + "' field '" + field +
           "' was deleted while another member moved and edited it, and lacks its key. 'weft get' "
           "shows what is left: delete that element, or write its key";
}

stored_fields::stored_fields(const object* map, std::span<const std::string_view> path,
                             const conflict_index* rules, std::optional<unreadable_object>& failure,
                             std::optional<element_fragment>* left_out)
    : map_(fields_in(map)), rules_(rules == nullptr || rules->rules().empty() ? nullptr : rules),
      failure_(&failure), left_out_(left_out), top_(path) {}

stored_fields stored_fields::below(std::string_view name, const object* map) const {
    stored_fields out(map, top_, rules_, *failure_, left_out_);
    out.above_ = this;
    out.name_ = name;
    return out;
}

std::vector<std::string_view> stored_fields::path() const {
    if (above_ == nullptr) return {top_.begin(), top_.end()};
    std::vector<std::string_view> out = above_->path();
    if (!list_.empty()) out.push_back(list_);
    out.push_back(name_);
    return out;
}

// The fields below the key, each with a slash behind it.
std::string stored_fields::place_for_people() const {
    std::string out;
    if (above_ == nullptr) {
        for (std::string_view part : top_.subspan(1))
            out += (is_object_name(part) ? "element" : std::string(part)) + '/';
        return out;
    }
    out = above_->place_for_people();
    if (list_.empty()) return out.append(name_) + '/';
    return out.append(list_) + '/' + std::to_string(position_) + '/';
}

void stored_fields::refuse_as(std::string_view name, std::string holds, bool is_expected) const {
    if (*failure_) return;
    *failure_ = {std::string(top_.front()), place_for_people().append(name), std::move(holds),
                 is_expected};
}

void stored_fields::leave_out() const {
    if (left_out_ == nullptr || (*left_out_ && (*left_out_)->stale_former.empty())) return;
    *left_out_ = {std::string(top_.front()), place_for_people()};
    (*left_out_)->field.pop_back();
}

void stored_fields::refuse(std::string_view name, const value& content, bool is_expected) const {
    const entry* there = content.as_json() ? find(name) : nullptr;
    if (there != nullptr && there->key.type().kind == type_kind::list)
        return refuse_as(name, "a list", is_expected);
    refuse_as(name, "a value of kind " + std::string(to_string(content.kind())), is_expected);
}

void stored_fields::refuse_value(std::string_view name, former_fields former, const value& content,
                                 bool is_expected) const {
    const entry* field = field_of_value(name, former);
    refuse(field != nullptr ? field->key.name() : name, content, is_expected);
}

bool stored_fields::is_shown(const entry& field) const {
    if (rules_ == nullptr || !may_be_ruled_out(field.value, field.key.type()))
        return field.value.live();
    return weft::is_shown(field, path(), rules_);
}

const stored_fields::entry* stored_fields::find(std::string_view name, type_id preferred) const {
    const entry* first = find_stored(name, preferred);
    if (first == nullptr || rules_ == nullptr || is_shown(*first)) return first;
    for (auto at = map_->children().lower_bound(child_ref{name, before_all_types});
         at != map_->children().end() && at->key.name() == name; ++at) {
        if (is_shown(*at)) return &*at;
    }
    return nullptr;
}

const stored_fields::entry* stored_fields::find_stored(std::string_view name,
                                                       type_id preferred) const {
    const entry* usual = map_->children().find_entry(child_ref{name, preferred});
    if (usual != nullptr && usual->value.live()) return usual;
    for (auto at = map_->children().lower_bound(child_ref{name, before_all_types});
         at != map_->children().end() && at->key.name() == name; ++at) {
        if (at->value.live()) return &*at;
    }
    return nullptr;
}

// What a register holds, if that is JSON which begins with this bracket.
std::optional<value> stored_fields::json_in(std::string_view name, char bracket) const {
    const entry* there = find(name, {bracket == '[' ? type_kind::list : type_kind::map});
    if (there == nullptr || there->key.type().kind != type_kind::lww_register) return std::nullopt;
    value made;
    // Inside JSON, a struct whose only member is called `time` looks like a time.
    const value* content = opened_ != nullptr ? &latest(*there->value.writes())->payload.content
                                              : content_of(*there, made);
    if (content == nullptr || !content->as_json().value_or("").starts_with(bracket))
        return std::nullopt;
    return *content;
}

std::optional<stored_fields> stored_fields::opened(const value& content) const {
    auto fields = literal_fields_of_json(content);
    if (!fields) return std::nullopt;
    auto map = std::make_shared<map_store>();
    for (auto& [name, one] : *fields) {
        const child_ref place{name, {type_kind::lww_register}};
        object& field = map->find_or_insert(place);
        bool was_live = field.live(); // of a name that comes twice, the last counts
        field.as<register_store<value>>() = {dot{replica_id{1}, 1}, {hlc(), std::move(one)}};
        map->settle(place, field, was_live);
    }
    stored_fields out = *this;
    out.map_ = map.get();
    out.opened_ = std::move(map);
    out.rules_ = nullptr;
    return out;
}

bool stored_fields::is_null(std::string_view name) const {
    const entry* there = find(name);
    value made;
    const value* content =
        there == nullptr || there->value.writes() == nullptr ? nullptr : content_of(*there, made);
    return content != nullptr && *content == value();
}

const stored_fields::entry* stored_fields::container(std::string_view name,
                                                     former_fields former) const {
    const entry* there = find(name_in_use(name, former));
    if (there == nullptr) return nullptr;
    type_kind kind = there->key.type().kind;
    return is_container(kind) || is_set(kind) || kind == type_kind::list ||
                   kind == type_kind::mv_register
               ? there
               : nullptr;
}

const conflict_index& stored_fields::rules_or_none() const {
    static const auto& none = *new conflict_index();
    return rules_ == nullptr ? none : *rules_;
}

bool stored_fields::is_governed(std::string_view name, former_fields former) const {
    if (rules_ == nullptr) return false;
    auto governs = [this](std::string_view called) {
        const entry* there = find_stored(called);
        std::vector<std::string_view> parts = path();
        parts.push_back(called);
        const rule* by =
            rules_->rules().find_how(parts, there == nullptr ? type_id{} : there->key.type());
        return by != nullptr && by->how.value_or(resolver()).name() != "last_writer_wins";
    };
    return governs(name) || std::ranges::any_of(former, governs, &former_field::name);
}

bool stored_fields::has_siblings(std::string_view name, former_fields former) const {
    auto is_contested = [this](std::string_view called) {
        const entry* there = find(called);
        return there != nullptr && there->value.writes() != nullptr &&
               there->value.writes()->size() > 1;
    };
    return is_contested(name) || std::ranges::any_of(former, is_contested, &former_field::name);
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
    for (const entry& one : map_->children()) {
        if (is_shown(one) && (out.empty() || out.back() != one.key.name()))
            out.push_back(one.key.name());
    }
    return out;
}

const value* stored_fields::content_of(const entry& field, value& made) const {
    const auto* writes = field.value.writes();
    if (field.key.type().kind == type_kind::list) {
        const std::vector<value> all = list_content(sequence_items_in(&field.value)).elements();
        if (std::ranges::all_of(all, [](const value& one) { return !one.as_object(); }))
            return &(made = json_array_of_vector(all));
    }
    if (writes == nullptr) {
        const value* content = single_value(field.value, field.key.type(), made);
        if (content == nullptr) refuse_as(field.key.name(), "a " + to_string(field.key.type()));
        return content;
    }
    if (opened_ != nullptr && latest(*writes)->payload.content.as_json())
        return &(made = untagged(latest(*writes)->payload.content));
    if (rules_ == nullptr && (writes->size() == 1 || field.key.name() != place_field))
        return &latest(*writes)->payload.content;
    std::vector<std::string_view> parts = path();
    parts.push_back(field.key.name());
    auto ruled = one_value_in(field.value, parts, field.key.type(), rules_or_none());
    return ruled ? &(made = std::move(*ruled)) : nullptr;
}

// Whether a rule chooses among concurrent writes of a register.
bool stored_fields::is_decided(const entry& field) const {
    if (rules_ == nullptr || field.value.writes()->size() < 2) return false;
    std::vector<std::string_view> parts = path();
    parts.push_back(field.key.name());
    return rules_->read(parts, field.key.type(), *field.value.writes()).has_value();
}

// Decides between two fields of one member that have the same timestamp. One program wrote both, so mostly
// they agree, and the newer name is more exact. They differ if a rule chose another write for the older name,
// or if a copy has lost the order of their writes. Then the older name is right: all programs write it.
bool stored_fields::outdates(const entry& older, const former_field& as, const entry& newer,
                             std::string_view name, former_fields former) const {
    if (as.is_one_way() || older.value.writes() == nullptr || newer.value.writes() == nullptr)
        return false;
    std::optional<unreadable_object> unreadable;
    stored_fields trial = *this;
    trial.failure_ = &unreadable;
    value made_new;
    value made_old;
    const value* now = trial.converted(newer, name, former, made_new);
    const value* was = content_of(older, made_old);
    bool agree =
        now != nullptr && was != nullptr &&
        (as.write == nullptr ? *now == *was : as.is_new_type(*now) && as.write(as, *now) == *was);
    return !agree && (!is_decided(newer) || is_decided(older));
}

// The field that holds the member's value. A rule may read it as removed.
const stored_fields::entry* stored_fields::newest_of(std::string_view name,
                                                     former_fields former) const {
    auto field = [this](std::string_view called) {
        const entry* shown = find(called);
        return shown != nullptr || rules_ == nullptr ? shown : find_stored(called);
    };
    const entry* newest = field(name);
    for (const former_field* one : former) {
        const entry* other = field(one->name);
        if (other == nullptr || other == newest) continue;
        if (newest != nullptr) {
            auto age = written_at(*other) <=> written_at(*newest);
            if (std::is_lt(age) ||
                (std::is_eq(age) && !outdates(*other, *one, *newest, name, former)))
                continue;
            // An older program that found no field has put its default there.
            value made;
            const value* content = one->is_one_way() ? content_of(*other, made) : nullptr;
            if (content != nullptr && one->is_default(*content)) continue;
        }
        newest = other;
    }
    return newest;
}

// The content of one of a member's fields, in the member's present type.
const value* stored_fields::converted(const entry& field, std::string_view name,
                                      former_fields former, value& made) const {
    const value* content = content_of(field, made);
    if (content == nullptr || former.empty()) return content;
    bool is_current = field.key.name() == name;
    bool is_refused = false;
    for (const former_field* one : former) {
        if (one->name != field.key.name()) continue;
        if (one->read == nullptr) return content;
        if (is_current && one->is_one_way() && one->is_new_type(*content)) return content;
        if (auto now = one->read(*one, *content)) return &(made = std::move(*now));
        is_refused = !is_current || !one->is_new_type(*content);
    }
    if (!is_refused) return content;
    refuse(field.key.name(), *content);
    return nullptr;
}

// A program that knows both names writes both. Reverts and tools may not.
void stored_fields::note_stale_former(const entry& newest, std::string_view name,
                                      former_fields former) const {
    if (left_out_ == nullptr || *left_out_ || opened_ != nullptr || newest.key.name() != name ||
        newest.value.writes() == nullptr)
        return;
    for (const former_field* one : former) {
        if (one->is_one_way() || one->name == name) continue;
        const entry* other = find(one->name);
        if (other == nullptr || (written_at(*other) < written_at(newest) &&
                                 outdates(*other, *one, newest, name, former)))
            *left_out_ = {std::string(top_.front()), place_for_people().append(name),
                          std::string(one->name)};
    }
}

const stored_fields::entry* stored_fields::field_of_value(std::string_view name,
                                                          former_fields former) const {
    const entry* newest = newest_of(name, former);
    return newest != nullptr && is_shown(*newest) ? newest : nullptr;
}

const value* stored_fields::value_of(std::string_view name, former_fields former,
                                     value& made) const {
    const entry* newest = former.empty() ? find(name) : field_of_value(name, former);
    if (newest == nullptr) return nullptr;
    if (former.empty()) return content_of(*newest, made);
    note_stale_former(*newest, name, former);
    return converted(*newest, name, former, made);
}

bool stored_fields::has_place() const {
    if (above_ != nullptr || top_.size() != 1) return false;
    const entry* field = find(place_field);
    if (field == nullptr ||
        (field->value.writes() == nullptr && field->key.type().kind != type_kind::text))
        return false;
    value made;
    const value* content = content_of(*field, made);
    return content != nullptr && !decode_places(*content).empty();
}

std::vector<value> stored_fields::set(std::string_view name, element_kind preferred) const {
    std::vector<value> out;
    const entry* there = find(name, {type_kind::add_wins_set, preferred});
    bool fits = there != nullptr && is_set(there->key.type().kind);
    if (auto array = fits ? std::nullopt : json_in(name, '['))
        return elements_of_json(*array).value_or(out);
    for_each_set_element(fits ? &there->value : of_kind(name, type_kind::add_wins_set),
                         [&](const value& one, const auto&) { out.push_back(one); });
    return out;
}

std::optional<stored_fields> stored_fields::map(std::string_view name) const {
    if (auto content = json_in(name, '{')) return below(name, nullptr).opened(*content);
    const object* there = of_kind(name, type_kind::map);
    return there == nullptr || is_withdrawn(there) ? std::nullopt
                                                   : std::optional(below(name, there));
}

std::optional<stored_fields> stored_fields::whole(std::string_view name) const {
    if (opened_ != nullptr) return map(name);
    const entry* there = find(name);
    value made;
    const value* content =
        there == nullptr || there->value.writes() == nullptr ? nullptr : content_of(*there, made);
    auto out =
        content == nullptr ? std::nullopt : below(name, nullptr).opened(as_json_object(*content));
    return out ? out : map(name);
}

std::vector<stored_fields> stored_fields::list(std::string_view name) const {
    const entry* found = map_->children().find_entry(child_ref{name, {type_kind::list_objects}});
    const object* objects = found == nullptr ? nullptr : &found->value;
    std::vector<stored_fields> out;
    auto add = [&](item_id item, std::string_view, const value* element) {
        auto inner = element == nullptr ? std::nullopt : element->as_object();
        std::optional<stored_fields> one;
        if (inner && type_in_object_name(*inner) == static_cast<std::uint8_t>(type_kind::map)) {
            one = below(*inner, objects == nullptr
                                    ? nullptr
                                    : objects->as<map_store>().find({*inner, {type_kind::map}}));
        } else if (element != nullptr) {
            one = below("", nullptr).opened(*element);
        }
        if (!one) {
            refuse_as(name, "a list whose element " + std::to_string(out.size()) + " is no map");
            return false;
        }
        one->list_ = name;
        one->position_ = out.size();
        one->item_ = item;
        one->was_moved_ = is_moved(item, element);
        out.push_back(std::move(*one));
        return true;
    };
    if (auto array = json_in(name, '[')) {
        for (const value& one : literal_elements_of_json(*array).value_or(std::vector<value>())) {
            if (!add(no_item, {}, &one)) break;
        }
        return out;
    }
    std::vector<std::string_view> parts; // only rules need them
    if (rules_ != nullptr) (parts = path()).push_back(name);
    content_of_list(of_kind(name, type_kind::list), objects, parts, rules_).for_each(0, add);
    return out;
}

} // namespace weft
