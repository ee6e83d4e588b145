#include "replica/structs/packed_members.hpp"

#include "crdt/json_array.hpp"
#include "replica/structs/record_shape.hpp"
#include "replica/structs/stored_part.hpp"

#include <algorithm>
#include <map>

namespace weft {
namespace {

std::string packed_text(const member_tree& part, const value& stored);

// The fields of the JSON object `element` that tell a record like this from others: its key, or all it knows.
std::map<std::string, value> identity_in(const value& element, const member_tree& record) {
    const bool has_key = std::ranges::any_of(record.parts, &member_tree::is_key);
    std::map<std::string, value> out;
    if (auto fields = fields_of_json(as_json_object(element)))
        out.insert(fields->begin(), fields->end());
    std::erase_if(out, [&](const auto& field) {
        auto member = std::ranges::find(record.parts, field.first, &member_tree::name);
        return member == record.parts.end() || (has_key && !member->is_key);
    });
    return out;
}

// A record gets the unknown fields of the stored element that has its identity.
std::string packed_elements(const member_tree& all, const value& stored) {
    std::multimap<std::map<std::string, value>, value> old;
    if (!all.parts.empty() && all.parts.front().what == member_tree::form::record) {
        for (const value& one : literal_elements_of_json(stored).value_or(std::vector<value>()))
            old.emplace(identity_in(one, all.parts.front()), one);
    }
    std::vector<std::string> texts;
    for (const member_tree& one : all.parts) {
        std::string& text = texts.emplace_back(packed_text(one, {}));
        if (old.empty()) continue;
        if (auto same = old.extract(identity_in(value::of_json(text).value_or(value()), one)))
            text = packed_text(one, same.mapped());
    }
    if (all.what == member_tree::form::set) std::ranges::sort(texts);
    std::string out;
    for (const std::string& one : texts) out.append(out.empty() ? "" : ",").append(one);
    return '[' + out + ']';
}

std::string packed_fields(const member_tree& map, const value& stored) {
    std::map<std::string_view, value> old;
    std::map<std::string_view, std::string> texts;
    const auto fields = literal_fields_of_json(as_json_object(stored));
    for (std::size_t at = 0; fields && at < fields->size(); ++at) {
        const auto& [name, one] = (*fields)[at];
        old[name] = one;
        if (map.what == member_tree::form::record) texts[name] = to_string(one);
    }
    for (const member_tree& one : map.parts) {
        std::string_view name = one.name;
        texts.erase(name);
        for (const former_field* former : one.former) {
            if (!old.contains(name)) name = former->name;
            if (one.is_absent) texts.erase(former->name);
        }
        if (one.is_absent) continue;
        if (one.what != member_tree::form::value || one.type.kind == type_kind::list) {
            texts[name] = packed_text(one, old[name]);
            continue;
        }
        for (const auto& [field, content] : registers_of(one, name))
            texts[field] = to_string(content);
    }
    std::string out;
    for (const auto& [name, text] : texts)
        out.append(out.empty() ? "" : ",").append(to_string(value(name))).append(":").append(text);
    return '{' + out + '}';
}

std::string packed_text(const member_tree& part, const value& stored) {
    using form = member_tree::form;
    if (part.what == form::value) return to_string(part.content);
    return part.what == form::set || part.what == form::list ? packed_elements(part, stored)
                                                             : packed_fields(part, stored);
}

} // namespace

// Older programs read and write the former fields. They empty an optional by removing its field, so a
// renamed optional must not have a second one.
std::map<std::string_view, value> registers_of(const member_tree& member,
                                               std::string_view name_in_use) {
    if (member.is_optional && !is_retyped(member)) return {{name_in_use, member.content}};
    std::map<std::string_view, value> out{{member.name, member.content}};
    for (const former_field* one : member.former) {
        if (!one->is_one_way())
            out[one->name] =
                one->write == nullptr ? member.content : one->write(*one, member.content);
    }
    return out;
}

bool is_list_of_values(const member_tree& member) {
    return member.what == member_tree::form::list && member.shape != nullptr &&
           member.shape->stored_as == type_kind::list;
}

result<member_tree> pack_member(const member_tree& member, const value& stored) {
    auto content = value::of_json(packed_text(member, stored));
    if (!content)
        return fail(content.error().code,
                    "member '" + member.name + "': " + content.error().detail);
    return member_tree{.name = member.name,
                       .is_absent = member.is_absent,
                       .is_optional = member.is_optional,
                       .type = {member.is_whole ? type_kind::lww_register : type_kind::list},
                       .content = std::move(*content),
                       .former = member.former};
}

} // namespace weft
