#include "replica/structs/record_shape.hpp"

#include "crdt/json_array.hpp"
#include "replica/structs/packed_members.hpp"

#include <algorithm>

namespace weft {
namespace {

using tree_form = member_tree::form;

member_tree read_element_by_shape(const stored_fields& from, const member_tree& list);
member_tree defaults_by_shape(const member_tree& record);

// A part that has no content yet.
member_tree part_of_type(const shape_type& type, std::string_view name) {
    member_tree out;
    out.name = name;
    out.what = type.what;
    out.is_optional = type.is_optional;
    out.type = {type.stored_as};
    out.shape = &type;
    out.is_whole = type.is_whole;
    out.has_attachments = type.has_attachments;
    if (type.what == tree_form::list) out.read_element = &read_element_by_shape;
    if (type.what == tree_form::record) out.defaults = &defaults_by_shape;
    return out;
}

member_tree part_of_member(const shape_member& member) {
    member_tree out = part_of_type(member.type, member.name);
    out.is_key = member.is_key;
    out.former = member.former;
    return out;
}

// Gives a member what it reads as without a field.
void fill_missing(member_tree& part, const shape_member& member) {
    if (part.what == tree_form::value) {
        value missing = missing_value(member);
        part.is_absent = member.type.is_optional || missing.is_absent();
        if (!part.is_absent) part.content = std::move(missing);
    } else {
        part.is_absent = member.type.is_optional || part.what == tree_form::record;
    }
}

member_tree defaults_by_shape(const member_tree& record) {
    member_tree out = part_of_type(*record.shape, record.name);
    for (const shape_member& one : *record.shape->members)
        fill_missing(out.parts.emplace_back(part_of_member(one)), one);
    return out;
}

bool lacks_key_of(const stored_fields& element, const shape_type& type) {
    if (type.members == nullptr) return false;
    bool has_key = false;
    for (const shape_member& one : *type.members) {
        if (!one.is_key || one.type.what != tree_form::value || one.type.is_optional) continue;
        if (element.find(element.name_in_use(one.name, one.former))) return false;
        has_key = true;
    }
    return has_key;
}

class shape_reader {
public:
    explicit shape_reader(const container_reader* containers) : containers_(containers) {}

    // Fills a record or dictionary.
    void read_map(const stored_fields& from, member_tree& into) const {
        const shape_type& type = *into.shape;
        if (type.what == tree_form::record) {
            into.parts.reserve(type.members->size());
            for (const shape_member& one : *type.members) {
                member_tree& part = into.parts.emplace_back(part_of_member(one));
                if (!read_field(from, part)) fill_missing(part, one);
            }
            return;
        }
        for (std::string_view name : from.names()) {
            member_tree entry = part_of_type(*type.inner, name);
            entry.is_optional = true;
            if (!read_field(from, entry) || entry.is_absent) {
                if (!type.inner->is_optional) continue;
                entry = member_tree{.name = std::string(name), .is_optional = true}; // null
            }
            into.parts.push_back(std::move(entry));
        }
    }

private:
    // Says whether the field is there.
    bool read_field(const stored_fields& from, member_tree& part) const {
        if (part.what == tree_form::value) return read_value(from, part);
        std::string_view name = from.name_in_use(part.name, part.former);
        if (part.what == tree_form::set) {
            for (const value& one : from.set(name, element_kind::any)) {
                auto content = as_member(*part.shape->inner, one);
                if (!content) from.refuse(name, one);
                if (content) part.parts.emplace_back().content = std::move(*content);
            }
            return !part.parts.empty();
        }
        if (is_list_of_values(part)) return read_values(from, part);
        if (part.what == tree_form::list) {
            for (const stored_fields& one : from.list(name)) {
                if (one.was_moved() && lacks_key_of(one, *part.shape->inner)) {
                    one.leave_out();
                } else {
                    read_map(one, part.parts.emplace_back(part_of_type(*part.shape->inner, "")));
                }
            }
            return from.find(name) && !from.is_null(name);
        }
        auto map = part.is_whole ? from.whole(name) : from.map(name);
        if (map) read_map(*map, part);
        return map.has_value();
    }

    static bool read_values(const stored_fields& from, member_tree& list) {
        value made;
        const value* there = from.value_of(list.name, list.former, made);
        if (there == nullptr || *there == value()) return false;
        const auto elements = elements_of_json(*there);
        if (!elements) from.refuse_value(list.name, list.former, *there);
        const shape_type& type = *list.shape->inner;
        for (const value& one : elements.value_or(std::vector<value>())) {
            auto content = type.is_optional && one == value() ? one : as_member(type, one);
            if (!content) from.refuse_value(list.name, list.former, one);
            if (content) list.parts.emplace_back().content = std::move(*content);
        }
        return true;
    }

    bool read_value(const stored_fields& from, member_tree& part) const {
        const shape_type& type = *part.shape;
        if (type.holds == shape_type::kind::any) {
            if (const field_view field = from.container(part.name, part.former)) {
                part.content = containers_ == nullptr ? type.as_json(from, field)
                                                      : (*containers_)(from, field);
                return true;
            }
        }
        value made;
        const value* there = from.value_of(part.name, part.former, made);
        if (there == nullptr || (type.is_optional && *there == value())) return false;
        auto content = as_member(type, *there);
        if (!content) from.refuse_value(part.name, part.former, *there);
        if (content) part.content = std::move(*content);
        return content.has_value();
    }

    const container_reader* containers_;
};

member_tree read_element_by_shape(const stored_fields& from, const member_tree& list) {
    member_tree out = part_of_type(*list.shape->inner, "");
    out.lacks_key = lacks_key_of(from, *out.shape);
    out.is_absent = out.lacks_key && from.was_moved();
    if (!out.is_absent) shape_reader(nullptr).read_map(from, out);
    return out;
}

// After the first misfit it does nothing more.
class shape_fitter {
public:
    shape_fitter(std::string_view place, bool is_as_read)
        : place_(place), is_as_read_(is_as_read) {}

    void fit(member_tree& part, member_tree&& data) {
        const shape_type& type = *part.shape;
        bool is_null = data.what == tree_form::value && data.content == value();
        if (is_null && type.is_optional) {
            part.is_absent = true;
        } else if (type.what == tree_form::value) {
            auto content =
                data.what == tree_form::value ? as_member(type, data.content) : std::nullopt;
            if (!content) return refuse(part.name, "has another type in the shape");
            part.content = std::move(*content);
        } else if (type.what == tree_form::set || type.what == tree_form::list) {
            if (data.what != tree_form::list) return refuse(part.name, "must be an array");
            fit_elements(part, std::move(data.parts));
        } else if (data.what != tree_form::dictionary) {
            refuse(part.name, "must be an object");
        } else {
            path_.push_back(part.name);
            type.what == tree_form::record ? fit_members(part, std::move(data.parts))
                                           : fit_entries(part, std::move(data.parts));
            path_.pop_back();
        }
    }

    std::optional<error> failure;

private:
    void fit_members(member_tree& record, std::vector<member_tree>&& given) {
        const std::vector<shape_member>& members = *record.shape->members;
        record.parts.reserve(members.size());
        std::size_t used = 0;
        for (const shape_member& one : members) {
            member_tree& part = record.parts.emplace_back(part_of_member(one));
            // Mostly they come in the order of the shape.
            auto found = used < given.size() && given[used].name == one.name
                             ? given.begin() + static_cast<std::ptrdiff_t>(used)
                             : std::ranges::find(given, one.name, &member_tree::name);
            if (found == given.end()) {
                fill_missing(part, one);
                if (part.is_absent && !part.is_optional && !is_as_read_)
                    refuse(one.name, "is missing, and has no default");
                continue;
            }
            ++used;
            fit(part, std::move(*found));
        }
        for (std::size_t at = 0; used < given.size() && at < given.size(); ++at) {
            if (std::ranges::count(members, given[at].name, &shape_member::name) == 0 ||
                std::ranges::count(given, given[at].name, &member_tree::name) > 1)
                refuse(given[at].name, "is no member of the shape, or is given twice");
        }
    }

    // An empty optional is an entry that holds null.
    void fit_entries(member_tree& dictionary, std::vector<member_tree>&& given) {
        std::ranges::sort(given, {}, &member_tree::name);
        if (auto twice = std::ranges::adjacent_find(given, {}, &member_tree::name);
            twice != given.end())
            return refuse(twice->name, "is given twice");
        for (member_tree& one : given) {
            member_tree& entry =
                dictionary.parts.emplace_back(part_of_type(*dictionary.shape->inner, one.name));
            fit(entry, std::move(one));
            if (entry.is_absent) entry = member_tree{.name = std::move(entry.name)};
            entry.is_optional = true;
        }
    }

    void fit_elements(member_tree& all, std::vector<member_tree>&& given) {
        path_.push_back(all.name);
        for (member_tree& one : given) {
            member_tree element = part_of_type(*all.shape->inner, std::to_string(all.parts.size()));
            element.identity = one.identity;
            fit(element, std::move(one));
            element.name.clear();
            element.is_absent = false; // a set holds null as a value
            all.parts.push_back(std::move(element));
        }
        path_.pop_back();
        if (all.what != tree_form::set) return;
        std::ranges::sort(all.parts, {}, &member_tree::content);
        auto repeated = std::ranges::unique(all.parts, {}, &member_tree::content);
        all.parts.erase(repeated.begin(), repeated.end());
        all.type = {type_kind::add_wins_set, all.parts.empty()
                                                 ? element_kind::any
                                                 : element_kind_for(all.parts.front().content)};
        for (const member_tree& one : all.parts) {
            if (element_kind_for(one.content) != all.type.element)
                all.type.element = element_kind::any;
        }
    }

    void refuse(std::string_view name, const char* why) {
        if (failure) return;
        std::string field;
        for (std::size_t at = 1; at < path_.size(); ++at) field.append(path_[at]) += '/';
        field.append(name);
        failure = {errc::wrong_type,
                   std::string(place_) + (field.empty() ? " " : " member '" + field + "' ") + why};
    }

    std::string_view place_;
    bool is_as_read_;
    std::vector<std::string_view> path_;
};

} // namespace

std::optional<value> as_member(const shape_type& type, const value& content) {
    auto only = [&](value_kind wanted) {
        return content.kind() == wanted ? std::optional(content) : std::nullopt;
    };
    switch (type.holds) {
        case shape_type::kind::single:
        case shape_type::kind::any: break;
        case shape_type::kind::boolean: return only(value_kind::boolean);
        case shape_type::kind::integer: {
            auto whole = whole_number(content);
            return whole ? std::optional<value>(*whole) : only(value_kind::uinteger);
        }
        case shape_type::kind::real: {
            auto number = value_traits<double>::unwrap(content);
            return number ? std::optional<value>(*number) : std::nullopt;
        }
        case shape_type::kind::string: return only(value_kind::text);
        case shape_type::kind::binary: return only(value_kind::binary);
        case shape_type::kind::time: return only(value_kind::timestamp);
    }
    return content;
}

value missing_value(const shape_member& member) {
    if (member.type.is_optional) return {};
    if (member.type.stored_as == type_kind::counter) return 0;
    return member.type.stored_as == type_kind::text ? value("") : member.otherwise;
}

member_tree read_by_shape(const stored_fields& from, const shape_type& record,
                          const container_reader* containers) {
    member_tree out = part_of_type(record, "");
    shape_reader(containers).read_map(from, out);
    return out;
}

result<member_tree> fit_to_shape(const shape_type& record, member_tree data, std::string_view place,
                                 bool is_as_read) {
    member_tree out = part_of_type(record, "");
    shape_fitter fitter(place, is_as_read);
    fitter.fit(out, std::move(data));
    if (fitter.failure) return fail(std::move(*fitter.failure));
    return out;
}

} // namespace weft
