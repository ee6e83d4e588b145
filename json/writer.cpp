#include "json/writer.hpp"

#include "base/known_names.hpp"
#include "base/limits.hpp"
#include "crdt/json_array.hpp"
#include "json/changed_fields.hpp"
#include "json/document_put.hpp"
#include "json/extended.hpp"
#include "json/tree_operation.hpp"
#include "json/values.hpp"

#include <algorithm>
#include <map>

namespace weft {
namespace json = boost::json;
namespace {

auto bad(std::string detail) { return fail(errc::invalid_argument, std::move(detail)); }

// The same error, with the place of `at` in front of its text.
auto failure_at(const untyped_handle& at, const error& why) {
    return fail(why.code, at.place() + ": " + why.detail);
}

result<std::string_view> text_at(const json::object& operation, std::string_view name) {
    const json::value* found = operation.if_contains(name);
    auto text = found == nullptr ? std::nullopt : string_in(*found);
    if (!text) return bad("an operation needs \"" + std::string(name) + "\", a string");
    return *text;
}

result<std::int64_t> integer_at(const json::object& operation, std::string_view name,
                                std::int64_t absent) {
    const json::value* found = operation.if_contains(name);
    if (found == nullptr) return absent;
    if (!found->is_int64())
        return bad("\"" + std::string(name) + "\" must be an integer of 64 bits, signed");
    return found->get_int64();
}

result<std::optional<type_id>> type_of(const json::object& operation) {
    if (!operation.contains("type")) return std::optional<type_id>();
    auto name = text_at(operation, "type");
    if (!name) return fail(name.error());
    auto type = parse_type(*name);
    if (!type) return bad("no type '" + std::string(*name) + "'; see docs/types.md");
    return type;
}

// Checks the name of the operation, and the names of its fields.
result<void> check_names(std::string_view what, const json::object& operation) {
    static const auto& own_fields = *new std::map<std::string_view, std::vector<std::string_view>>{
        {"set", {"value", "as", "key_field"}},
        {"incr", {"by", "at_least", "at_most"}},
        {"transfer", {"amount", "to"}},
        {"add", {"members"}},
        {"remove", {"members", "at", "count"}},
        {"insert", {"at", "values", "as"}},
        {"move", {"at", "to"}},
        {"reverse", {}},
        {"convert", {}},
        {"edit", {"items", "changes"}},
        {"format", {"at", "count", "name", "value"}},
        {"put", {"value", "as", "key_field"}},
        {"delete", {}},
        {"expect", {"value"}},
        {"expire", {"expires_at_ms"}},
        {"persist", {}},
        {"place", {"prefix", "below", "before", "after", "index", "value", "as", "key_field"}},
        {"trash", {"prefix"}},
        {"restore", {"prefix"}},
    };
    auto found = own_fields.find(what);
    if (found == own_fields.end()) {
        std::vector<std::string_view> all;
        for (const auto& [name, unused] : own_fields) all.push_back(name);
        return bad(unknown_name("operation", what, all));
    }
    std::vector<std::string_view> known = {"op", "key", "field", "type", "document"};
    bool adds = what != "delete" && what != "expect" && what != "transfer" && what != "persist";
    if (adds) known.emplace_back("expire_ms");
    if (is_tree_operation(what)) known = {"op", "key"};
    known.insert(known.end(), found->second.begin(), found->second.end());
    if (auto good = check_fields(operation, known); !good)
        return bad("\"" + std::string(what) + "\": " + good.error().detail);
    return {};
}

// The elements of a set.
result<std::vector<value>> members_of(const untyped_handle& of, const json::array& named) {
    std::vector<value> out;
    for (const json::value& member : named) {
        auto element = value_of(member);
        if (!element) return failure_at(of, element.error());
        out.push_back(std::move(*element));
    }
    return out;
}

result<std::vector<value>> scalars_of(const untyped_handle& of, const json::array& named) {
    bool scalars = std::none_of(named.begin(), named.end(), [](const json::value& v) {
        const json::object* fields =
            v.if_object(); // {"real":"nan"} and {"time":5} are single values
        const bool is_single = fields != nullptr && fields->size() == 1 &&
                               (fields->contains("real") || fields->contains("time"));
        return v.is_array() || (fields != nullptr && !is_single);
    });
    if (!scalars) return bad(of.place() + ": a set cannot hold arrays or objects");
    return members_of(of, named);
}

// An array is normally written as one value. If `to` is a set, it stays one: then this gives the elements to
// add.
result<std::optional<std::vector<value>>> members_for_set(const untyped_handle& to,
                                                          const value& content) {
    std::optional<std::vector<value>> none;
    auto text = content.as_json();
    if (!text) return none;
    auto there = to.types();
    if (!there) return fail(there.error());
    if (std::none_of(there->begin(), there->end(), [](type_id t) { return is_set(t.kind); }))
        return none;
    auto array = parse_json(*text);
    if (!array) return bad(to.place() + ": " + array.error().detail);
    auto members = scalars_of(to, array->as_array());
    if (!members) return fail(members.error());
    return std::optional(std::move(*members));
}

// Converts the fields of a map. `map` gives the existing types, and the place for errors.
result<std::vector<untyped_field>> content_of(const untyped_handle& map, const json::object& fields,
                                              bool arrays_to_lists) {
    std::vector<untyped_field> out;
    out.reserve(fields.size());
    for (const auto& field : fields) {
        std::string_view name = field.key();
        const json::object* nested = field.value().if_object();
        auto extended = nested == nullptr ? std::nullopt : extended_value(*nested);
        if (extended) {
            out.emplace_back(name, std::move(*extended));
        } else if (nested != nullptr) {
            auto below = content_of(map.field(name), *nested, arrays_to_lists);
            if (!below) return below;
            out.emplace_back(name, std::move(*below));
        } else if (const json::array* array = field.value().if_array()) {
            auto members = scalars_of(map.field(name), *array);
            if (!members) return fail(members.error());
            out.emplace_back(name, std::move(*members));
        } else if (auto content = value_of(field.value())) {
            auto members = members_for_set(map.field(name), *content);
            if (!members) return fail(members.error());
            auto elements =
                arrays_to_lists && !*members ? elements_of_json(*content) : std::nullopt;
            if (*members) {
                out.emplace_back(name, std::move(**members));
            } else if (elements) {
                out.push_back({name, std::move(*elements), type_id{type_kind::list}});
            } else {
                out.emplace_back(name, std::move(*content));
            }
        } else {
            return bad(map.field(name).place() + ": " + content.error().detail);
        }
    }
    return out;
}

result<value> increment(const untyped_handle& target, const json::object& operation) {
    const json::value* input = operation.if_contains("by");
    bool at_most = operation.contains("at_most");
    bool at_least = operation.contains("at_least");
    if (at_most && at_least)
        return bad("a counter can have only one bound: \"at_least\" or \"at_most\"");
    bool is_bounded = at_most || at_least;
    if (input != nullptr && input->is_double() && !is_bounded)
        return target.add_number(input->get_double());
    auto by = integer_at(operation, "by", 1);
    if (!by) return fail(by.error());
    if (!is_bounded) return target.add_number(*by);
    auto bound = integer_at(operation, at_most ? "at_most" : "at_least", 0);
    if (!bound) return fail(bound.error());
    auto sum = target.increment(*by, counter_bound{*bound, at_most});
    return sum ? result<value>(*sum) : fail(sum.error());
}

// What an operation says of the expiry of its key, if anything.
result<void> write_expiry(const untyped_handle& key, std::string_view what,
                          const json::object& operation) {
    bool is_own = what == "expire" || what == "persist";
    if (is_own && operation.contains("field"))
        return bad("a \"field\" cannot expire, only a whole object");
    if (what == "persist") return key.persist();
    bool at = operation.contains("expires_at_ms");
    if (is_own && at == operation.contains("expire_ms"))
        return bad("\"expire\" needs \"expire_ms\" or \"expires_at_ms\", and not both");
    if (!at && !operation.contains("expire_ms")) return {};
    auto ms = integer_at(operation, at ? "expires_at_ms" : "expire_ms", 0);
    if (!ms) return fail(ms.error());
    if (*ms < 1)
        return bad(std::string(at ? "\"expires_at_ms\"" : "\"expire_ms\"") + " must be 1 or more");
    return at ? key.expire_at(*ms) : key.expire_after(std::chrono::milliseconds(*ms));
}

// Fails unless the document exists. `which` is true, or the name of the creation that the client has read.
result<void> expect_document(const untyped_handle& key, const json::value* which) {
    auto name = which == nullptr ? std::nullopt : string_in(*which);
    if (which != nullptr && !name && !which->is_bool())
        return bad(
            "\"document\" must be true, or the \"document\" that a read of the object returned");
    bool is_there = false;
    auto was_read = key.inspect([&](const state_view& now, std::span<const std::string_view> path) {
        const creation_store* made = now.objects.creations_of(path.front());
        is_there = made != nullptr && std::ranges::any_of(made->all(), [&](const auto& one) {
                       return !name || to_string(one.at) == *name;
                   });
    });
    if (!was_read || is_there) return was_read;
    return fail(
        errc::not_found,
        "the remove_wins_map " + key.place() +
            (name ? " was removed meanwhile"
                  : " was removed, or never put. Only a put of the whole object creates it"));
}

} // namespace

result<void> json_writer::transfer(const json::object& operation) {
    auto amount = integer_at(operation, "amount", 0);
    if (!amount) return fail(amount.error());
    auto to = text_at(operation, "to");
    if (!to || operation.contains("field")) {
        return bad("\"transfer\" needs the key of a bounded counter, \"amount\", and \"to\", the "
                   "name of a member or its replica id");
    }
    auto id = change_.id_of(*to);
    auto input = parse_replica_id(*to);
    if (!id && !input) return fail(id.error());
    return change_.bounded_counter(*text_at(operation, "key")).transfer(id ? *id : *input, *amount);
}

namespace {

// The same JSON, with the values of other databases, such as {"$date":…}, in weft's form.
json::value without_extended(json::value content) {
    if (json::object* fields = content.if_object()) {
        if (auto extended = extended_value(*fields)) return json_of(*extended);
        for (auto& field : *fields) field.value() = without_extended(std::move(field.value()));
    }
    return content;
}

result<void> insert_maps(const untyped_handle& list, std::optional<std::uint64_t> at,
                         const json::array& given) {
    std::vector<value> maps;
    for (const json::value& one : given) {
        auto parsed = parse_json(to_text(one), verbatim::arrays);
        if (!parsed || !parsed->is_object())
            return bad(list.place() + ": a map must be given as an object, {\"field\": value}");
        for (auto& field : parsed->get_object())
            field.value() = without_extended(std::move(field.value()));
        auto content = value::of_json(to_text(*parsed));
        if (!content) return failure_at(list, content.error());
        maps.push_back(std::move(*content));
    }
    return list.insert(at, maps, json_as::imports);
}

// What a new object in a list holds at first.
result<void> fill(const untyped_handle& fresh, type_kind kind, const json::value& from) {
    if (kind == type_kind::counter || kind == type_kind::grow_counter) {
        if (!from.is_int64())
            return bad(fresh.place() + ": the value of a counter must be a whole number");
        auto counted = fresh.as(type_id{kind}).increment(from.get_int64());
        return counted ? result<void>() : fail(counted.error());
    }
    if (is_set(kind)) {
        if (!from.is_array()) return bad(fresh.place() + ": a set must be given as an array");
        auto members = scalars_of(fresh, from.get_array());
        return members ? fresh.as(type_id{kind}).add(*members) : fail(members.error());
    }
    auto content = whole_value_of(from);
    return content ? fresh.as(type_id{kind}).set(std::move(*content)) : fail(content.error());
}

// Elements of a list, or text.
result<void> insert_values(const untyped_handle& target, const json::object& operation) {
    const json::value* input = operation.if_contains("values");
    if (input == nullptr || !input->is_array()) return bad("\"insert\" needs \"values\", an array");
    auto at = integer_at(operation, "at", -1);
    if (!at) return fail(at.error());
    if (*at < 0 && operation.contains("at"))
        return bad("\"at\" must not be negative: it counts from 0");
    std::optional<std::uint64_t> place;
    if (*at >= 0) place = static_cast<std::uint64_t>(*at);
    if (operation.contains("as")) {
        auto name = text_at(operation, "as");
        auto type = name ? parse_type(*name) : std::nullopt;
        if (!type) return bad("\"as\" must name the type of the new objects: map, text, counter …");
        if (type->kind == type_kind::map) return insert_maps(target, place, input->get_array());
        for (const json::value& one : input->get_array()) {
            auto fresh = target.insert_object(place, type->kind);
            if (!fresh) return fail(fresh.error());
            if (auto done = fill(*fresh, type->kind, one); !done) return done;
            if (place) ++*place;
        }
        return {};
    }
    std::vector<value> values;
    for (const json::value& one : input->get_array()) {
        auto element = whole_value_of(one);
        if (!element) return failure_at(target, element.error());
        values.push_back(std::move(*element));
    }
    return target.insert(place, values);
}

// Applies the "changes" of an "edit". Its "items" say what the text showed when the client read it.
result<void> merge_changes(const untyped_handle& target, const json::object& operation) {
    auto items = text_at(operation, "items");
    const json::value* changes = operation.if_contains("changes");
    auto shown = items ? shown_items_of(*items) : std::nullopt;
    if (!shown || changes == nullptr || !changes->is_array())
        return bad("\"edit\" needs \"items\", as a read of the text returned them, and "
                   "\"changes\", an array");
    std::vector<older_edit> edits;
    for (const json::value& one : changes->get_array()) {
        const json::object* edit = one.if_object();
        if (edit == nullptr) return bad("each of \"changes\" must be an object");
        if (auto good = check_fields(*edit, {"at", "count", "text"}); !good) return good;
        auto at = integer_at(*edit, "at", 0);
        auto count = integer_at(*edit, "count", 0);
        const json::value* text = edit->if_contains("text");
        auto fresh = text == nullptr ? std::optional<std::string_view>("") : string_in(*text);
        if (!at || !count || *at < 0 || *count < 0 || !fresh)
            return bad(
                "each of \"changes\" needs \"at\" and \"count\", in UTF-16 units, and \"text\"");
        edits.push_back({static_cast<std::uint64_t>(*at), static_cast<std::uint64_t>(*count),
                         std::string(*fresh)});
    }
    return target.merge(*shown, edits);
}

result<void> erase_at(const untyped_handle& target, const json::object& operation) {
    auto at = integer_at(operation, "at", 0);
    auto count = integer_at(operation, "count", 1);
    if (!at || !count) return fail(at ? count.error() : at.error());
    if (*at < 0 || *count < 0) return bad("\"at\" and \"count\" must not be negative");
    if (operation.contains("members"))
        return bad("\"remove\" takes \"members\" or \"at\", not both");
    return target.erase(static_cast<std::uint64_t>(*at), static_cast<std::uint64_t>(*count));
}

result<void> format_part(const untyped_handle& text, const json::object& operation) {
    auto at = integer_at(operation, "at", -1);
    auto count = integer_at(operation, "count", -1);
    if (!at || !count) return fail(at ? count.error() : at.error());
    auto name = text_at(operation, "name");
    const json::value* given = operation.if_contains("value");
    if (*at < 0 || *count < 0 || !name || given == nullptr)
        return bad("\"format\" needs \"at\" and \"count\" in code points, the attribute's "
                   "\"name\", and its "
                   "\"value\", which is null to take it away");
    auto content = whole_value_of(*given);
    if (!content) return failure_at(text, content.error());
    return text.format(static_cast<std::uint64_t>(*at), static_cast<std::uint64_t>(*count), *name,
                       *content);
}

result<void> move_in_list(const untyped_handle& list, const json::object& operation) {
    auto at = integer_at(operation, "at", -1);
    auto to = integer_at(operation, "to", -1);
    if (!at || !to) return fail(at ? to.error() : at.error());
    if (*at < 0 || *to < 0)
        return bad("\"move\" needs \"at\", the element's position, and \"to\", its position "
                   "afterwards; both count from 0");
    return list.move(static_cast<std::uint64_t>(*at), static_cast<std::uint64_t>(*to));
}

void add_elements_in(const json::value& content, bool is_element,
                     std::vector<const json::object*>& out) {
    if (const json::array* list = content.if_array()) {
        for (const json::value& one : *list) add_elements_in(one, true, out);
    } else if (const json::object* fields = content.if_object()) {
        if (is_element) out.push_back(fields);
        for (const auto& field : *fields) add_elements_in(field.value(), false, out);
    }
}

// Empty if the operation names none. A mistyped name must not fall back to guessing.
result<std::string_view> key_field_of(const json::object& operation, bool is_element = false) {
    if (!operation.contains("key_field")) return std::string_view();
    auto name = text_at(operation, "key_field");
    if (!name) return name;
    auto content = parse_json(to_text(operation.at("value")));
    std::vector<const json::object*> elements;
    if (content) add_elements_in(*content, is_element, elements);
    if (elements.empty() || std::ranges::any_of(elements, [&](const json::object* one) {
            return one->contains(*name);
        }))
        return name;
    return bad("no element has the key field '" + std::string(*name) + "'");
}

result<void> set_value(const place_below& to, const json::object& operation) {
    auto content = value_of(operation.at("value"));
    if (!content) return failure_at(to.at, content.error());
    const json::value* as = operation.if_contains("as");
    if (as != nullptr && *as != "map") return bad("\"as\" of a \"set\" can only be \"map\"");
    auto key_field = key_field_of(operation, to.position.has_value());
    if (!key_field) return fail(key_field.error());
    return to.set(std::move(*content), as == nullptr ? json_as::neighbours : json_as::maps,
                  *key_field);
}

} // namespace

result<json::value> json_writer::convert(const untyped_handle& target, type_kind to) {
    constexpr std::size_t times_max = 10;
    if (++converted_[target.place()] > times_max)
        return fail(errc::over_limit, target.place() + " is converted more than " +
                                          std::to_string(times_max) + " times in one request");
    auto count = target.convert(to);
    if (!count) return fail(count.error());
    return json::value(*count);
}

result<void> json_writer::expect(const place_below& place, std::optional<type_id> type,
                                 const json::value* wanted) {
    const transaction::blind_reads decides(change_, false);
    const untyped_handle& target = place.at;
    std::optional<json::value> found;
    if (const value* inner = place.inner_value(type)) found = json_of(*inner);
    auto was_read =
        target.inspect([&](const state_view& now, std::span<const std::string_view> path) {
            std::vector<type_id> there = shown_types(now, path);
            if (type) std::erase_if(there, [&](type_id t) { return t != stored_type(*type); });
            if (there.empty()) return;
            const map_store& around = *now.objects.around(path);
            read_bytes_ +=
                text_bytes(around, {path.back(), there.front()}, limits::http_answer_bytes_max);
            if (read_bytes_ > limits::http_answer_bytes_max) return;
            found = json_of(around, *now.objects.find(path, there.front()), there.front(),
                            {path.begin(), path.end()}, now.conflicts);
        });
    if (!was_read) return was_read;
    if (read_bytes_ > limits::http_answer_bytes_max)
        return fail(
            errc::over_limit,
            target.place() +
                ": the objects that one request compares with expected values take more than " +
                std::to_string(limits::http_answer_bytes_max) + " bytes");
    auto same = [](const json::value& a, const json::value& b) {
        return parse_json(to_text(a)) == parse_json(to_text(b));
    };
    if (wanted == nullptr ? !found : found && same(*found, *wanted)) return {};
    return fail(errc::outdated, target.place() + " was changed meanwhile: read it again");
}

result<json::value> json_writer::apply(const json::value& input) {
    const json::object* operation = input.if_object();
    if (operation == nullptr) return bad("an operation must be an object");
    auto what = text_at(*operation, "op");
    if (!what) return fail(what.error());
    if (auto known = check_names(*what, *operation); !known) return fail(known.error());
    auto key = text_at(*operation, "key");
    if (!key) return fail(key.error());
    if (is_tree_operation(*what)) {
        const auto done = apply_tree_operation(change_, *what, *key, *operation,
                                               [&] { return put_document(*key, *operation); });
        return done ? result<json::value>() : fail(done.error());
    }
    auto asked = type_of(*operation);
    if (!asked) return fail(asked.error());
    const json::value* document = operation->if_contains("document");

    bool names_document = *asked && (*asked)->kind == type_kind::remove_wins_map;
    bool of_field = operation->contains("field");
    bool in_document = (document != nullptr && *document != false) || (names_document && of_field);
    if (in_document) {
        if (auto there = expect_document(change_.untyped(*key), document); !there)
            return fail(there.error());
    }
    if (names_document && of_field) asked->reset(); // no field is of that type
    const transaction::blind_reads of_types(change_, *what != "convert");

    result<json::value> out = json::value();
    if (names_document && !of_field && (*what == "put" || *what == "set")) {
        if (auto put = put_document(*key, *operation); !put) return fail(put.error());
    } else if (*what != "expire" && *what != "persist") {
        out = write(*what, *key, *asked, *operation);
    }
    if (!out) return out;
    if (auto set = write_expiry(change_.untyped(*key), *what, *operation); !set)
        return fail(set.error());
    return out;
}

result<void> json_writer::put_document(std::string_view key, const json::object& operation) {
    const json::value* as = operation.if_contains("as");
    if (as != nullptr && *as != "map") return bad("\"as\" of a document's put can only be \"map\"");
    const json::value* content = operation.if_contains("value");
    auto parsed = parse_json(content == nullptr ? "null" : to_text(*content), verbatim::arrays);
    if (!parsed || !parsed->is_object())
        return bad("a remove_wins_map must be given as an object, {\"field\": value}");
    auto key_field = key_field_of(operation);
    if (!key_field) return fail(key_field.error());
    document_put special(as != nullptr, *key_field);
    auto taken = special.take_from(change_.untyped(key), parsed->get_object());
    if (!taken) return taken;
    auto put = put_fields(key, parsed->get_object(), false, true);
    return put ? special.write() : fail(put.error());
}

result<json::value> json_writer::write(std::string_view what, std::string_view key,
                                       std::optional<type_id> asked,
                                       const json::object& operation) {
    if (asked == type_id{type_kind::sorted_set} && !operation.contains("field") &&
        what != "delete" && what != "expect")
        return bad("a sorted_set is written member by member: 'weft put KEY MEMBER SCORE', or with "
                   "\"field\"");
    auto to = find_below(change_, key, operation.if_contains("field"), asked);
    if (!to) return fail(to.error());
    const untyped_handle& target = to->at;
    if (is_member_name(target.name())) asked.reset();
    if (to->is_value && what != "set" && what != "put" && what != "delete")
        return bad("element " + std::to_string(*to->position) + " of " + target.place() +
                   " is a value: \"set\" replaces it, and \"delete\" deletes it");

    result<void> done = what == "expect" ? result<void>() : to->untag();
    if (!done) return fail(done.error());
    if (what == "incr") {
        auto counted = increment(target, operation);
        if (!counted) return fail(counted.error());
        return json_of(*counted);
    }
    if (what == "set" || what == "put") {
        if (!operation.contains("value"))
            return bad("\"" + std::string(what) + "\" needs \"value\"");
        if (what == "put" && !operation.contains("field")) return bad("\"put\" needs \"field\"");
        if (operation.contains("as") && asked && asked->kind != type_kind::list &&
            asked->kind != type_kind::map)
            return bad("\"as\" makes a list of maps, so it does not go with the \"type\" " +
                       to_string(*asked));
        done = set_value(*to, operation);
    } else if (what == "insert") {
        done = insert_values(target, operation);
    } else if (what == "move") {
        done = move_in_list(target, operation);
    } else if (what == "reverse") {
        done = target.reverse();
    } else if (what == "edit") {
        done = merge_changes(target, operation);
    } else if (what == "format") {
        done = format_part(target, operation);
    } else if (what == "convert") {
        auto kind = asked.value_or(type_id{type_kind::list}).kind;
        if (!is_sequence(kind) && kind != type_kind::map && kind != type_kind::add_wins_set)
            return bad(
                "\"convert\" makes lists, texts, sets or maps: name one of them as \"type\"");
        return convert(target, kind);
    } else if (what == "remove" && operation.contains("at")) {
        done = erase_at(target, operation);
    } else if (what == "add" || what == "remove") {
        const json::value* named = operation.if_contains("members");
        if (named == nullptr || !named->is_array()) {
            return bad("\"" + std::string(what) + "\" needs \"members\", an array");
        }
        auto members = members_of(target, named->get_array());
        if (!members) return fail(members.error());
        done = what == "add" ? target.add(*members) : target.remove_members(*members);
    } else if (what == "expect") {
        done = expect(*to, asked, operation.if_contains("value"));
    } else if (what == "delete") {
        done = to->remove();
    } else {
        done = transfer(operation);
    }
    if (!done) return fail(done.error());
    return json::value();
}

result<std::size_t> json_writer::put_fields(std::string_view key, const json::object& fields,
                                            bool arrays_to_lists, bool as_document) {
    const transaction::blind_reads of_types(change_);
    untyped_handle map = change_.untyped(key);
    if (as_document) map = map.as(type_id{type_kind::remove_wins_map});
    auto content = content_of(map, fields, arrays_to_lists);
    if (!content) return fail(content.error());
    auto replaced = leave_changes(map, *content);
    if (!replaced) return replaced;
    if (auto done = map.put(std::move(*content)); !done) return fail(done.error());
    return replaced;
}

} // namespace weft
