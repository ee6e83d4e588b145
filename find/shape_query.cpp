#include "find/shape_query.hpp"

#include "base/known_names.hpp"
#include "json/values.hpp"

#include <map>

namespace weft {
namespace {

// Its functions throw an `error`.
class query_parser {
    using relation = object_test::relation;

public:
    explicit query_parser(const shape_type& record) : record_(record) {}

    void parse(const boost::json::value& from, object_query& into) const {
        const boost::json::object* parts = from.if_object();
        if (parts == nullptr) refuse("must be an object");
        if (auto known = check_fields(*parts, {"where", "order", "first"}); !known)
            refuse(known.error().detail);
        if (const auto* where = parts->if_contains("where")) into.test = condition_of(*where);
        if (const auto* order = parts->if_contains("order")) {
            if (!order->is_array()) refuse("\"order\" must be an array of members' names");
            for (const boost::json::value& one : order->get_array()) {
                std::string_view name = string_in(one).value_or("");
                bool descends = name.starts_with('-');
                into.order.push_back(
                    {reader_of(member_named(name.substr(descends ? 1 : 0))), descends});
            }
        }
        if (const auto* count = parts->if_contains("first")) {
            if (!count->is_int64() || count->get_int64() < 0) refuse("\"first\" must be 0 or more");
            into.count = static_cast<std::size_t>(count->get_int64());
        }
    }

private:
    [[noreturn]] static void refuse(const std::string& why) {
        throw error{errc::invalid_argument, "the query: " + why};
    }

    [[nodiscard]] const shape_member& member_named(std::string_view name) const {
        std::vector<std::string_view> known;
        for (const shape_member& one : *record_.members) {
            known.emplace_back(one.name);
            if (one.name != name) continue;
            if (one.type.what != member_tree::form::value)
                refuse("conditions and orders need a member that is one value, and '" + one.name +
                       "' is not");
            return one;
        }
        refuse(unknown_name("member", name, known));
    }

    static value ordered_like(const shape_type& type) {
        switch (type.holds) {
            case shape_type::kind::boolean:
            case shape_type::kind::integer:
            case shape_type::kind::time: return 0;
            case shape_type::kind::real: return 0.0;
            case shape_type::kind::string: return "";
            case shape_type::kind::binary: return value::of_bytes({});
            default: return {};
        }
    }

    // As member_of does for a struct.
    static struct_member reader_of(const shape_member& member) {
        struct_member out{.field = member.name,
                          .absent = comparable(missing_value(member)),
                          .is_exact = member.former.empty(),
                          .read = {}};
        for (const former_field* one : member.former) out.former.emplace_back(one->name);
        if (member.former.empty()) out.ordered_like = ordered_like(member.type);
        out.read = [&member, absent = out.absent](const frozen_object& of) {
            value found = absent;
            auto failure = of.with_field(member.name, member.former, [&](const stored_fields& all) {
                value made;
                const value* there = all.value_of(member.name, member.former, made);
                if (there == nullptr || (member.type.is_optional && *there == value())) return;
                auto content = as_member(member.type, *there);
                found = content ? comparable(*content) : value::absent();
            });
            return failure ? value::absent() : found;
        };
        return out;
    }

    [[nodiscard]] object_test comparison_of(const boost::json::array& parts) const {
        static const std::map<std::string_view, relation> relations{
            {"=", relation::equal},    {"!=", relation::unequal}, {"<", relation::less},
            {"<=", relation::at_most}, {">", relation::greater},  {">=", relation::at_least}};
        auto how = relations.find(parts.size() == 3 ? string_in(parts[1]).value_or("") : "");
        if (how == relations.end())
            refuse("a comparison is [MEMBER, \"=\", VALUE], or with !=, <, <=, > or >=");
        const shape_member& member = member_named(string_in(parts[0]).value_or(""));
        auto given = whole_value_of(parts[2]);
        if (!given) refuse(given.error().detail);
        // A number compares with numbers of both kinds.
        shape_type wanted = member.type;
        if (wanted.holds == shape_type::kind::integer) wanted.holds = shape_type::kind::real;
        if (!as_member(wanted, *given) && !(wanted.is_optional && *given == value()))
            refuse("'" + member.name + "' cannot hold " + to_string(*given));
        return object_test::of(reader_of(member), how->second, comparable(*given));
    }

    [[nodiscard]] object_test condition_of(const boost::json::value& from) const {
        if (from.is_array()) return comparison_of(from.get_array());
        const boost::json::object* only = from.if_object();
        std::string_view how = only != nullptr && only->size() == 1 ? only->begin()->key() : "";
        if (how == "not") return object_test::opposite(condition_of(only->begin()->value()));
        const boost::json::array* parts =
            how == "all" || how == "any" ? only->begin()->value().if_array() : nullptr;
        if (parts == nullptr || parts->empty())
            refuse("a condition is a comparison, {\"all\": […]}, {\"any\": […]} or {\"not\": …}");
        return combined(how == "all", {parts->begin(), parts->end()});
    }
    // In halves, so that a long list nests few functions.
    [[nodiscard]] object_test combined(bool all, std::span<const boost::json::value> parts) const {
        if (parts.size() == 1) return condition_of(parts.front());
        object_test front = combined(all, parts.first(parts.size() / 2));
        object_test back = combined(all, parts.subspan(parts.size() / 2));
        return all ? object_test::both(std::move(front), std::move(back))
                   : object_test::either(std::move(front), std::move(back));
    }

    const shape_type& record_;
};

} // namespace

result<object_query> parse_query(std::string prefix, const shape_type& record,
                                 std::string_view text) try {
    auto parsed = parse_json(text);
    if (!parsed) return fail(errc::invalid_argument, "the query: " + parsed.error().detail);
    object_query out{std::move(prefix)};
    query_parser(record).parse(*parsed, out);
    return out;
} catch (const error& why) {
    return fail(why);
}

} // namespace weft
