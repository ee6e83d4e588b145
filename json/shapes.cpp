#include "json/shapes.hpp"

#include "base/known_names.hpp"
#include "json/values.hpp"

#include <map>
#include <set>

namespace weft {
namespace json = boost::json;
namespace {

value container_as_json(const stored_fields& in, const field_view& field) {
    auto content =
        in.with_place(field, [&](const map_store& around, std::span<const std::string_view> path,
                                 const conflict_index& rules) {
            return json_of(around, field.entry().value, field.type(), {path.begin(), path.end()},
                           rules);
        });
    return whole_value_of(content.value_or(nullptr)).value_or(value());
}

const std::map<std::string_view, shape_type>& plain_types() {
    using kind = shape_type::kind;
    static const auto& all = *new std::map<std::string_view, shape_type>{
        {"value", {.holds = kind::single}},
        {"any", {.holds = kind::any, .as_json = &container_as_json}},
        {"attachments", {.holds = kind::single, .has_attachments = true}},
        {"bool", {.holds = kind::boolean}},
        {"int", {.holds = kind::integer}},
        {"real", {.holds = kind::real}},
        {"string", {.holds = kind::string}},
        {"bytes", {.holds = kind::binary}},
        {"time", {.holds = kind::time}},
        {"counter", {.holds = kind::integer, .stored_as = type_kind::counter}},
        {"text", {.holds = kind::string, .stored_as = type_kind::text}},
    };
    return all;
}

// Its functions throw an `error`.
class shape_parser {
    using form = member_tree::form;

public:
    explicit shape_parser(whole_shape& into) : shape_(into) {}

    void parse(const json::value& all) {
        if (!all.is_object() || all.get_object().empty())
            refuse("must be an object with the members of each record, by the record's name");
        for (const auto& one : all.get_object()) {
            if (plain_types().contains(one.key()))
                refuse("'" + std::string(one.key()) + "' is the name of a type");
            records_[one.key()] = &shape_.records.emplace_back();
        }
        shape_.top = {.what = form::record, .members = &shape_.records.front()};
        for (const auto& one : all.get_object()) parse_record(one.key(), one.value());
    }

private:
    [[noreturn]] void refuse(const std::string& why) const {
        throw error{errc::invalid_argument, "the shape" + place_ + ": " + why};
    }

    void parse_record(std::string_view record, const json::value& members) {
        place_ = " of '" + std::string(record) + "'";
        std::vector<shape_member>& all = *records_.at(record);
        if (!members.is_array() || (members.get_array().empty() && &all == shape_.top.members))
            refuse("must be an array of members");
        std::set<std::string, std::less<>> taken;
        for (const json::value& one : members.get_array()) {
            place_ = " of '" + std::string(record) + "'";
            const shape_member& member = all.emplace_back(parse_member(one));
            std::set<std::string_view> own{member.name};
            for (const former_field* former : member.former) own.insert(former->name);
            for (std::string_view name : own) {
                if (!taken.emplace(name).second)
                    refuse("another member has the name '" + std::string(name) +
                           "', now or formerly");
            }
        }
    }

    std::string name_in(const json::value* text, const char* what) const {
        auto name = text == nullptr ? std::nullopt : string_in(*text);
        if (!name || name->empty())
            refuse(std::string(what) + " must be a string that is not empty");
        return std::string(*name);
    }

    shape_member parse_member(const json::value& from) {
        const json::object* fields = from.if_object();
        if (fields == nullptr) refuse("a member must be an object with \"name\" and \"type\"");
        shape_member out{.name = name_in(fields->if_contains("name"), "\"name\""), .type = {}};
        place_ += ", member '" + out.name + "'";
        if (auto known =
                check_fields(*fields, {"name", "type", "key", "names", "default", "formerly"});
            !known)
            refuse(known.error().detail);
        if (!fields->contains("type")) refuse("needs \"type\"");
        out.type = parse_type_of(fields->at("type"));
        if (const json::value* key = fields->if_contains("key")) {
            if (!key->is_bool()) refuse("\"key\" must be true or false");
            out.is_key = key->get_bool();
        }
        if (const json::value* names = fields->if_contains("names")) {
            if (!names->is_bool()) refuse("\"names\" must be true or false");
            out.type.is_name = names->get_bool();
        }
        if (const json::value* given = fields->if_contains("default")) {
            auto content = whole_value_of(*given);
            auto fitting = content ? as_member(out.type, *content) : std::nullopt;
            if (!fitting || out.type.what != form::value || out.type.is_optional ||
                out.type.stored_as != type_kind::lww_register)
                refuse(
                    "\"default\" must be a value of the member's type; optionals, counters, texts "
                    "and containers are empty without a field");
            out.otherwise = std::move(*fitting);
        }
        if (const json::value* names = fields->if_contains("formerly")) {
            if (!names->is_array())
                refuse("\"formerly\" must be an array of names, the newest first");
            for (const json::value& one : names->get_array())
                out.former.push_back(&shape_.former_fields.emplace_back(former_field{
                    shape_.former_names.emplace_back(name_in(&one, "a former name"))}));
        }
        return out;
    }

    shape_type parse_type_of(const json::value& from) {
        if (auto name = string_in(from)) {
            if (auto plain = plain_types().find(*name); plain != plain_types().end())
                return plain->second;
            if (auto record = records_.find(*name); record != records_.end())
                return {.what = form::record, .members = record->second};
            std::vector<std::string_view> known;
            for (const auto& one : plain_types()) known.push_back(one.first);
            for (const auto& one : records_) known.push_back(one.first);
            refuse(unknown_name("type", *name, known));
        }
        const json::object* only = from.if_object();
        if (only == nullptr || only->size() != 1)
            refuse("a type must be a name, or an object such as {\"list\": TYPE}");
        if (auto known = check_fields(*only, {"optional", "dictionary", "set", "list", "whole"});
            !known)
            refuse(known.error().detail);
        std::string_view how = only->begin()->key();
        shape_type inner = parse_type_of(only->begin()->value());
        if (how == "optional") {
            inner.is_optional = true;
            return inner;
        }
        bool is_map = inner.what == form::record || inner.what == form::dictionary;
        if (how == "whole") {
            if (!is_map) refuse("only a record or a dictionary can be whole");
            inner.is_whole = true;
            return inner;
        }
        bool is_single = inner.what == form::value && inner.stored_as == type_kind::lww_register;
        if (how == "list" && is_single)
            return {.what = form::list,
                    .stored_as = type_kind::list,
                    .inner = &shape_.types.emplace_back(inner)};
        if (how == "list" && (!is_map || inner.is_optional || inner.is_whole))
            refuse("a list holds records, dictionaries or single values");
        if (how == "set" && !is_single) refuse("a set holds single values");
        return {.what = how == "list"  ? form::list
                        : how == "set" ? form::set
                                       : form::dictionary,
                .inner = &shape_.types.emplace_back(inner)};
    }

    whole_shape& shape_;
    std::map<std::string_view, std::vector<shape_member>*> records_;
    std::string place_;
};

} // namespace

result<std::shared_ptr<const whole_shape>> parse_shape(std::string_view text) try {
    auto parsed = parse_json(text);
    if (!parsed) return fail(errc::invalid_argument, "the shape: " + parsed.error().detail);
    auto shape = std::make_shared<whole_shape>();
    shape_parser(*shape).parse(*parsed);
    return shape;
} catch (const error& why) {
    return fail(why);
}

} // namespace weft
