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

stored_fields::stored_fields(map_view map, std::span<const std::string_view> path,
                             const conflict_index* rules, std::optional<unreadable_object>& failure,
                             std::optional<element_fragment>* left_out)
    : map_(std::move(map)), rules_(rules == nullptr || rules->rules().empty() ? nullptr : rules),
      failure_(&failure), left_out_(left_out), top_(path) {}

stored_fields stored_fields::below(std::string_view name, map_view map) const {
    stored_fields out(std::move(map), top_, rules_, *failure_, left_out_);
    out.above_ = this;
    out.name_ = name;
    return out;
}

void stored_fields::make_element(std::string_view list, std::size_t position, item_id item) {
    list_ = list;
    position_ = position;
    item_ = item;
}

std::string_view stored_fields::name() const {
    if (!made_name_) return name_;
    if (made_name_->empty())
        made_name_ = object_name(static_cast<std::uint8_t>(type_kind::map), item_);
    return *made_name_;
}

std::vector<std::string_view> stored_fields::path() const {
    if (above_ == nullptr) return {top_.begin(), top_.end()};
    std::vector<std::string_view> out = above_->path();
    if (!list_.empty()) out.push_back(list_);
    out.push_back(name());
    return out;
}

std::vector<std::string_view> stored_fields::path_to(std::string_view field) const {
    std::vector<std::string_view> out = path();
    out.push_back(field);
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
    const field_view there = content.as_json() ? find(name) : field_view();
    if (there && there.type().kind == type_kind::list)
        return refuse_as(name, "a list", is_expected);
    refuse_as(name, "a value of kind " + std::string(to_string(content.kind())), is_expected);
}

void stored_fields::refuse_value(std::string_view name, former_fields former, const value& content,
                                 bool is_expected) const {
    const field_view field = field_of_value(name, former);
    refuse(field ? field.name() : name, content, is_expected);
}

bool stored_fields::is_shown(const field_view& field) const {
    return rules_ == nullptr || field.is_flat() ||
           !may_be_ruled_out(field.entry().value, field.type()) ||
           weft::is_shown(field.entry(), path(), rules_);
}

field_view stored_fields::find(std::string_view name, type_id preferred) const {
    const field_view first = map_.find(name, preferred);
    if (!first || rules_ == nullptr || is_shown(first)) return first;
    const child_entry* other = first_shown(first.around(), path(), name, rules_);
    return other == nullptr ? field_view() : map_.find(name, other->key.type());
}

// What a register holds, if that is JSON which begins with this bracket.
std::optional<value> stored_fields::json_in(std::string_view name, char bracket) const {
    const field_view there = find(name, {bracket == '[' ? type_kind::list : type_kind::map});
    if (!there || there.type().kind != type_kind::lww_register) return std::nullopt;
    value made;
    // Inside JSON, a struct whose only member is called `time` looks like a time.
    const value* content = opened_ != nullptr
                               ? &latest(*there.entry().value.writes())->payload.content
                               : content_of(there, made);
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
    out.map_ = map_view(*map);
    out.opened_ = std::move(map);
    out.rules_ = nullptr;
    return out;
}

bool stored_fields::is_null(std::string_view name) const {
    const field_view there = find(name);
    value made;
    const value* content = !there || there.writes() == 0 ? nullptr : content_of(there, made);
    return content != nullptr && *content == value();
}

field_view stored_fields::container(std::string_view name, former_fields former) const {
    const field_view there = find(name_in_use(name, former));
    if (!there) return {};
    type_kind kind = there.type().kind;
    return is_container(kind) || is_set(kind) || kind == type_kind::list ||
                   kind == type_kind::mv_register
               ? there
               : field_view();
}

const conflict_index& stored_fields::rules_or_none() const {
    static const auto& none = *new conflict_index();
    return rules_ == nullptr ? none : *rules_;
}

bool stored_fields::is_governed(std::string_view name, former_fields former) const {
    if (rules_ == nullptr) return false;
    auto governs = [this](std::string_view called) {
        const field_view there = map_.find(called);
        const rule* by =
            rules_->rules().find_how(path_to(called), there ? there.type() : type_id{});
        return by != nullptr && by->how.value_or(resolver()).name() != "last_writer_wins";
    };
    return governs(name) || std::ranges::any_of(former, governs, &former_field::name);
}

bool stored_fields::has_siblings(std::string_view name, former_fields former) const {
    auto is_contested = [this](std::string_view called) {
        const field_view there = find(called);
        return there && there.writes() > 1;
    };
    return is_contested(name) || std::ranges::any_of(former, is_contested, &former_field::name);
}

field_view stored_fields::of_kind(std::string_view name, type_kind kind) const {
    const field_view there = find(name, {kind});
    if (!there || there.type().kind == kind) return there;
    const auto* writes = there.entry().value.writes();
    if (writes == nullptr || latest(*writes)->payload.content != value()) // imports have nulls
        refuse_as(name, "a " + to_string(there.type()));
    return {};
}

std::string_view stored_fields::name_in_use(std::string_view name, former_fields former) const {
    for (const former_field* one : former) {
        if (find(name)) break;
        name = one->name;
    }
    return name;
}

std::vector<std::string_view> stored_fields::names() const {
    std::vector<std::string_view> out;
    map_.for_each([&](const field_view& one) {
        if (is_shown(one) && (out.empty() || out.back() != one.name())) out.push_back(one.name());
    });
    return out;
}

const value* stored_fields::content_of(const field_view& field, value& made) const {
    if (field.is_flat_write() &&
        (rules_ == nullptr || !rules_->rules().may_decide(path_to(field.name()), field.type(), 1)))
        return &(made = field.written());
    const object& there = field.entry().value;
    const auto* writes = there.writes();
    if (field.type().kind == type_kind::list) {
        const std::vector<value> all = list_content(sequence_items_in(&there)).elements();
        if (std::ranges::all_of(all, [](const value& one) { return !one.as_object(); }))
            return &(made = json_array_of_vector(all));
    }
    if (writes == nullptr) {
        const value* content = single_value(there, field.type(), made);
        if (content == nullptr) refuse_as(field.name(), "a " + to_string(field.type()));
        return content;
    }
    if (opened_ != nullptr && latest(*writes)->payload.content.as_json())
        return &(made = untagged(latest(*writes)->payload.content));
    if (rules_ == nullptr && (writes->size() == 1 || field.name() != place_field))
        return &latest(*writes)->payload.content;
    auto ruled = one_value_in(there, path_to(field.name()), field.type(), rules_or_none());
    return ruled ? &(made = std::move(*ruled)) : nullptr;
}

// Whether a rule chooses among concurrent writes of a register.
bool stored_fields::is_decided(const field_view& field) const {
    return rules_ != nullptr && field.writes() > 1 &&
           rules_->read(path_to(field.name()), field.type(), *field.entry().value.writes());
}

// Decides between two fields of one member that have the same timestamp. One program wrote both, so mostly
// they agree, and the newer name is more exact. They differ if a rule chose another write for the older name,
// or if a copy has lost the order of their writes. Then the older name is right: all programs write it.
bool stored_fields::outdates(const field_view& older, const former_field& as,
                             const field_view& newer, std::string_view name,
                             former_fields former) const {
    if (as.is_one_way() || older.writes() == 0 || newer.writes() == 0) return false;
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
field_view stored_fields::newest_of(std::string_view name, former_fields former) const {
    auto field = [this](std::string_view called) {
        const field_view shown = find(called);
        return shown || rules_ == nullptr ? shown : map_.find(called);
    };
    field_view newest = field(name);
    for (const former_field* one : former) {
        const field_view other = field(one->name);
        if (!other || other == newest) continue;
        if (newest) {
            auto age = other.written_at() <=> newest.written_at();
            if (std::is_lt(age) ||
                (std::is_eq(age) && !outdates(other, *one, newest, name, former)))
                continue;
            // An older program that found no field has put its default there.
            value made;
            const value* content = one->is_one_way() ? content_of(other, made) : nullptr;
            if (content != nullptr && one->is_default(*content)) continue;
        }
        newest = other;
    }
    return newest;
}

// The content of one of a member's fields, in the member's present type.
const value* stored_fields::converted(const field_view& field, std::string_view name,
                                      former_fields former, value& made) const {
    const value* content = content_of(field, made);
    if (content == nullptr || former.empty()) return content;
    bool is_current = field.name() == name;
    bool is_refused = false;
    for (const former_field* one : former) {
        if (one->name != field.name()) continue;
        if (one->read == nullptr) return content;
        if (is_current && one->is_one_way() && one->is_new_type(*content)) return content;
        if (auto now = one->read(*one, *content)) return &(made = std::move(*now));
        is_refused = !is_current || !one->is_new_type(*content);
    }
    if (!is_refused) return content;
    refuse(field.name(), *content);
    return nullptr;
}

// A program that knows both names writes both. Reverts and tools may not.
void stored_fields::note_stale_former(const field_view& newest, std::string_view name,
                                      former_fields former) const {
    if (left_out_ == nullptr || *left_out_ || opened_ != nullptr || newest.name() != name ||
        newest.writes() == 0)
        return;
    for (const former_field* one : former) {
        if (one->is_one_way() || one->name == name) continue;
        const field_view other = find(one->name);
        if (!other || (other.written_at() < newest.written_at() &&
                       outdates(other, *one, newest, name, former)))
            *left_out_ = {std::string(top_.front()), place_for_people().append(name),
                          std::string(one->name)};
    }
}

field_view stored_fields::field_of_value(std::string_view name, former_fields former) const {
    const field_view newest = newest_of(name, former);
    return newest && is_shown(newest) ? newest : field_view();
}

const value* stored_fields::value_of(std::string_view name, former_fields former,
                                     value& made) const {
    // Whether a bound may apply depends only on the key and the last name.
    if (former.empty() && opened_ == nullptr &&
        (rules_ == nullptr || !rules_->rules().may_bound(std::array{top_.front(), name}, {}))) {
        if (const value* usual = map_.plain_value(name, made)) return usual;
    }
    const field_view newest = former.empty() ? find(name) : field_of_value(name, former);
    if (!newest) return nullptr;
    if (former.empty()) return content_of(newest, made);
    note_stale_former(newest, name, former);
    return converted(newest, name, former, made);
}

bool stored_fields::has_place() const {
    if (above_ != nullptr || top_.size() != 1) return false;
    const field_view field = find(place_field);
    if (!field || (field.writes() == 0 && field.type().kind != type_kind::text)) return false;
    value made;
    const value* content = content_of(field, made);
    return content != nullptr && !decode_places(*content).empty();
}

std::vector<value> stored_fields::set(std::string_view name, element_kind preferred) const {
    std::vector<value> out;
    field_view there = find(name, {type_kind::add_wins_set, preferred});
    if (!there || !is_set(there.type().kind)) {
        if (auto array = json_in(name, '[')) return elements_of_json(*array).value_or(out);
        there = of_kind(name, type_kind::add_wins_set);
    }
    for_each_set_element(there ? &there.entry().value : nullptr,
                         [&](const value& one, const auto&) { out.push_back(one); });
    return out;
}

std::optional<stored_fields> stored_fields::map(std::string_view name) const {
    if (auto content = json_in(name, '{')) return below(name, nullptr).opened(*content);
    const field_view there = of_kind(name, type_kind::map);
    return !there || is_withdrawn(there) ? std::nullopt : std::optional(below(name, there.map()));
}

std::optional<stored_fields> stored_fields::whole(std::string_view name) const {
    if (opened_ != nullptr) return map(name);
    const field_view there = find(name);
    value made;
    const value* content = !there || there.writes() == 0 ? nullptr : content_of(there, made);
    auto out =
        content == nullptr ? std::nullopt : below(name, nullptr).opened(as_json_object(*content));
    return out ? out : map(name);
}

std::vector<stored_fields> stored_fields::list(std::string_view name) const {
    std::vector<stored_fields> out;
    auto add_flat = [&](item_id item, const flat_map& map, std::size_t count) {
        if (out.empty()) out.reserve(count);
        stored_fields& one = out.emplace_back(map_view(map), top_, rules_, *failure_, left_out_);
        one.above_ = this;
        one.made_name_.emplace();
        one.make_element(name, out.size() - 1, item);
    };
    const field_view first = map_.find(name, {type_kind::list});
    if (map_.for_each_flat_element(first, std::ref(add_flat))) return out;
    out.clear();
    const object* objects =
        first ? first.around().find({name, {type_kind::list_objects}}) : nullptr;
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
        one->make_element(name, out.size(), item);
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
    if (rules_ != nullptr) parts = path_to(name);
    const field_view there = of_kind(name, type_kind::list);
    content_of_list(there ? &there.entry().value : nullptr, objects, parts, rules_)
        .for_each(0, add);
    return out;
}

} // namespace weft
