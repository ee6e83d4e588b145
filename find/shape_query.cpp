#include "find/shape_query.hpp"

#include "find/shape_member_path.hpp"
#include "json/values.hpp"

#include <map>

namespace weft {
namespace {

// Its functions throw an `error`.
class query_parser {
    using relation = object_test::relation;

public:
    query_parser(const shape_type& record, const named_sort_keys& keys)
        : record_(record), keys_(keys) {}

    void parse(const boost::json::value& from, shape_query& into) const {
        const boost::json::object* parts = from.if_object();
        if (parts == nullptr) refuse("must be an object");
        if (auto known = check_fields(*parts, {"where", "order", "first", "start_after", "count"});
            !known)
            refuse(known.error().detail);
        if (const auto* where = parts->if_contains("where")) into.test = condition_of(*where);
        if (const auto* order = parts->if_contains("order")) {
            if (!order->is_array()) refuse("\"order\" must be an array of members' names");
            for (const boost::json::value& one : order->get_array())
                into.order.push_back(order_of(one));
        }
        if (const auto* cursor = parts->if_contains("start_after")) {
            if (!cursor->is_string())
                refuse(R"("start_after" must be the cursor of a page, or "")");
            into.cursor = cursor->get_string();
            into.is_page = true;
        }
        if (const auto* counts = parts->if_contains("count")) {
            if (!counts->is_bool())
                refuse(R"("count" must be true or false; "first" limits a result)");
            into.only_counts = counts->get_bool();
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

    [[nodiscard]] shape_member_path path_of(std::string_view name) const {
        auto path = path_named(record_, name);
        if (!path) refuse(path.error().detail);
        return std::move(*path);
    }
    static struct_member one_value_at(const shape_member_path& path) {
        struct_member out = reader_at(path);
        if (!out.read)
            refuse("conditions and orders need a member that is one value, and '" +
                   path.back()->name + "' is not");
        return out;
    }

    [[nodiscard]] sort_key sort_key_of(const boost::json::object& order) const {
        const boost::json::value* own = order.if_contains("sort_key");
        const boost::json::value* named = own != nullptr ? own : order.if_contains("locale");
        if (order.size() != 2 || named == nullptr || !named->is_string())
            refuse(R"(a collated order is {"collated": MEMBER, "locale": "sv_SE"}, or has )"
                   R"("sort_key": NAME instead of the locale)");
        const std::string name(named->get_string());
        if (own == nullptr) {
            auto found = sort_key::of_locale(name);
            if (!found) refuse(found.error().detail);
            return std::move(*found);
        }
        if (!keys_)
            refuse("\"sort_key\" needs a function: give it to weft_find_sorted or weft_live");
        return {name, [name, keys = keys_](std::string_view text) { return keys(name, text); }};
    }

    [[nodiscard]] member_order order_of(const boost::json::value& from) const {
        if (const auto* parts = from.if_object(); parts != nullptr && parts->contains("collated")) {
            const member_order plain = order_of(parts->at("collated"));
            return {plain.member, plain.descends, false, sort_key_of(*parts)};
        }
        const boost::json::value* folded = from.is_object() && from.get_object().size() == 1
                                               ? from.get_object().if_contains("folded")
                                               : nullptr;
        const std::string_view name = string_in(folded != nullptr ? *folded : from).value_or("");
        const bool descends = name.starts_with('-');
        return {one_value_at(path_of(name.substr(descends ? 1 : 0))), descends, folded != nullptr};
    }

    static value operand_of(const boost::json::value& from, const std::string& name,
                            shape_type wanted) {
        auto given = whole_value_of(from);
        if (!given) refuse(given.error().detail);
        // A number compares with numbers of both kinds.
        if (wanted.holds == shape_type::kind::integer) wanted.holds = shape_type::kind::real;
        if (!as_member(wanted, *given) && !(wanted.is_optional && *given == value()))
            refuse("'" + name + "' cannot hold " + to_string(*given));
        return comparable(*given);
    }

    [[nodiscard]] object_test comparison_of(const boost::json::array& parts) const {
        static const auto& relations = *new std::map<std::string_view, relation>{
            {"=", relation::equal},    {"!=", relation::unequal}, {"<", relation::less},
            {"<=", relation::at_most}, {">", relation::greater},  {">=", relation::at_least}};
        const std::string_view how = parts.size() == 3 ? string_in(parts[1]).value_or("") : "";
        if (!relations.contains(how) && how != "contains" && (how != "in" || !parts[2].is_array()))
            refuse("a comparison is [MEMBER, \"=\", VALUE], or with !=, <, <=, > or >=; or "
                   "[MEMBER, \"contains\", VALUE]; or [MEMBER, \"in\", […]]");
        const shape_member_path path = path_of(string_in(parts[0]).value_or(""));
        const shape_member& leaf = *path.back();
        if (how == "contains") {
            const struct_member member = reader_at(path);
            if (!member.read_elements) refuse("'" + leaf.name + "' is no set or list of values");
            return object_test::containing(member,
                                           operand_of(parts[2], leaf.name, element_type_of(leaf)));
        }
        const struct_member member = one_value_at(path);
        if (how != "in")
            return object_test::of(member, relations.at(how),
                                   operand_of(parts[2], leaf.name, leaf.type));
        std::vector<value> wanted;
        for (const boost::json::value& one : parts[2].get_array())
            wanted.push_back(operand_of(one, leaf.name, leaf.type));
        return object_test::one_of(member, std::move(wanted));
    }
    static const shape_type& element_type_of(const shape_member& member) {
        return member.type.inner != nullptr ? *member.type.inner : member.type;
    }

    [[nodiscard]] object_test search_of(const boost::json::value& from) const {
        const boost::json::array* parts = from.if_array();
        if (parts == nullptr || parts->size() < 2 || !parts->front().is_string())
            refuse("a search is {\"search\": [TEXT, MEMBER, …]}");
        std::vector<struct_member> members;
        for (std::size_t at = 1; at < parts->size(); ++at) {
            const shape_member_path path = path_of(string_in((*parts)[at]).value_or(""));
            const struct_member& added = members.emplace_back(reader_at(path));
            if ((!added.read && !added.read_elements) ||
                !as_member(element_type_of(*path.back()), ""))
                refuse("a search needs strings, and '" + path.back()->name + "' holds none");
        }
        return object_test::searching(std::move(members), parts->front().get_string());
    }

    [[nodiscard]] object_test condition_of(const boost::json::value& from) const {
        if (from.is_array()) return comparison_of(from.get_array());
        const boost::json::object* only = from.if_object();
        std::string_view how = only != nullptr && only->size() == 1 ? only->begin()->key() : "";
        if (how == "search") return search_of(only->begin()->value());
        if (how == "not") return object_test::opposite(condition_of(only->begin()->value()));
        const boost::json::array* parts =
            how == "all" || how == "any" ? only->begin()->value().if_array() : nullptr;
        if (parts == nullptr || parts->empty())
            refuse("a condition is a comparison, {\"search\": […]}, {\"all\": […]}, {\"any\": […]} "
                   "or {\"not\": …}");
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
    const named_sort_keys& keys_;
};

} // namespace

result<shape_query> parse_query(std::string prefix, const shape_type& record, std::string_view text,
                                const named_sort_keys& keys) try {
    auto parsed = parse_json(text);
    if (!parsed) return fail(errc::invalid_argument, "the query: " + parsed.error().detail);
    shape_query out{{std::move(prefix)}};
    query_parser(record, keys).parse(*parsed, out);
    return out;
} catch (const error& why) {
    return fail(why);
}

} // namespace weft
