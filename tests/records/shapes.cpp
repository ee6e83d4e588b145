#include "tests/records/shapes.hpp"

#include "find/shape_query.hpp"
#include "json/shapes.hpp"
#include "json/text.hpp"
#include "json/values.hpp"

namespace weft::records {
namespace {

constexpr std::string_view common_members = R"(
    {"name": "price", "type": "real", "default": 0}, {"name": "seal", "type": {"optional": "seal"}},
    {"name": "visits", "type": "counter"}, {"name": "notes", "type": "text"},
    {"name": "tags", "type": {"set": "string"}}, {"name": "labels", "type": {"dictionary": "string"}},
    {"name": "photos", "type": {"list": "string"}},
    {"name": "approval", "type": {"optional": {"whole": "seal"}}},
    {"name": "remarks", "type": {"list": "remark"}}, {"name": "slots", "type": {"list": "slot"}}],
    "seal": [{"name": "by", "type": "string", "default": ""},
             {"name": "role", "type": "string", "default": ""}],
    "remark": [{"name": "id", "type": "string", "default": ""},
               {"name": "text", "type": "string", "default": ""}],
    "slot": [{"name": "mark", "type": {"optional": "string"}}],
    "line": [{"name": "id", "type": "string", "key": true}, {"name": "count", "type": "counter"},)";

std::string shape_text(int version) {
    if (version == 1) {
        return R"({"order": [{"name": "name", "type": "string", "default": ""},
                   {"name": "due", "type": {"optional": "string"}},
                   {"name": "lines", "type": {"list": "line"}},)" +
               std::string(common_members) +
               R"({"name": "note", "type": "string", "default": ""}]})";
    }
    return R"({"order": [{"name": "customer", "type": "string", "default": "", "formerly": ["name"]},
               {"name": "deadline", "type": {"optional": "string"}, "formerly": ["due"]},
               {"name": "items", "type": {"list": "line"}, "formerly": ["lines"]},
               {"name": "extra", "type": {"optional": "string"}},)" +
           std::string(common_members) +
           R"({"name": "comment", "type": "string", "default": "", "formerly": ["note"]},
              {"name": "colour", "type": {"optional": "string"}}]})";
}

json::value json_of_tree(const member_tree& part) {
    using form = member_tree::form;
    if (part.is_absent) return nullptr;
    if (part.what == form::value) return json_of(part.content);
    json::array elements;
    json::object fields;
    for (const member_tree& one : part.parts) {
        if (part.what == form::set || part.what == form::list) {
            elements.push_back(json_of_tree(one));
        } else if (!one.is_absent) {
            fields[one.former.empty() ? one.name : one.former.back()->name] = json_of_tree(one);
        }
    }
    return part.what == form::set || part.what == form::list ? json::value(elements) : fields;
}

member_tree data_of_json(const json::value& from, int version) {
    static const std::map<std::string_view, std::string_view> renamed{
        {"name", "customer"}, {"due", "deadline"}, {"lines", "items"}, {"note", "comment"}};
    member_tree out;
    if (const json::array* elements = from.if_array()) {
        out.what = member_tree::form::list;
        for (const json::value& one : *elements) out.parts.push_back(data_of_json(one, version));
    } else if (const json::object* fields = from.if_object()) {
        out.what = member_tree::form::dictionary;
        for (const auto& [name, one] : *fields) {
            member_tree& part = out.parts.emplace_back(data_of_json(one, version));
            part.name =
                version == 2 && renamed.contains(name) ? renamed.at(name) : std::string_view(name);
            if (name == "price") part.content = euros_of(one.as_int64());
        }
    } else {
        out.content = must(value_of(from));
    }
    return out;
}

} // namespace

const whole_shape& shape_of_version(int version) {
    static const std::array all{must(parse_shape(shape_text(1))), must(parse_shape(shape_text(2)))};
    return *all.at(static_cast<std::size_t>(version - 1));
}

json::value read_shaped(const replica& in, const std::string& key, int version) {
    json::value read;
    must(in.untyped(key).read_record([&](const stored_fields& fields) {
        read = json_of_tree(read_by_shape(fields, shape_of_version(version).top));
    }));
    if (read.is_null()) return read;
    if (json::value* seal = read.as_object().if_contains("seal"))
        *seal = without_defaults(seal->as_object());
    // A line without its key would be dropped unseen.
    for (json::value& one : read.at("lines").as_array()) one.as_object().emplace("id", "no key");
    return projected(read, 2);
}

std::vector<std::string> find_shaped(const replica& in, const std::string& prefix,
                                     const std::string& name, int version) {
    json::object query{{"where", {version == 1 ? "name" : "customer", "=", name}}};
    std::vector<std::string> out;
    must(find_objects(weak_replica(in),
                      must(parse_query(prefix, shape_of_version(version).top, to_text(query))),
                      [&](const frozen_object& one) { out.emplace_back(one.key()); }));
    return out;
}

result<void> write_shaped(replica& in, const std::string& key, int version,
                          const json::value* as_read, const json::value& edited,
                          record_writing how) {
    auto fitted = [&](const json::value& one) {
        return must(fit_to_shape(shape_of_version(version).top, data_of_json(one, version), key));
    };
    std::optional<member_tree> before;
    if (as_read != nullptr) before = fitted(*as_read);
    return in.untyped(key).write_record(before ? &*before : nullptr, fitted(edited), how);
}

} // namespace weft::records
