#include "json/exported_object.hpp"

#include "json/values.hpp"
#include "replica/api/untyped.hpp"
#include "replica/state/object_content.hpp"

#include <algorithm>
#include <functional>
#include <utility>
#include <vector>

namespace weft {
namespace json = boost::json;
namespace {

constexpr std::int64_t export_format = 1;
constexpr std::size_t part_entries_max = 10'000;
// Holds the text of a JSON value that would be read as something else: as a time, say.
constexpr std::string_view json_tag = "json";

// `from`, parsed one level deep if it is a verbatim part.
result<json::value> outer_level_of(const json::value& from) {
    auto text = verbatim_text(from);
    return text ? parse_json(*text, verbatim::parts) : result<json::value>(from);
}

result<value> exact_value(const json::value& from) {
    if (auto text = verbatim_text(from); text && text->starts_with('{')) {
        auto parsed = parse_json(*text);
        const json::object* only = parsed ? parsed->if_object() : nullptr;
        const json::value* inside =
            only == nullptr || only->size() != 1 ? nullptr : only->if_contains(json_tag);
        if (inside != nullptr && inside->is_string())
            return value::of_json(std::string_view(inside->get_string()));
    }
    return whole_value_of(from);
}

json::value exact_json(json::value content) {
    auto text = verbatim_text(content);
    if (!text) return content;
    if (!parse_json(*text)) return json::object{{json_tag, json::string(*text)}};
    if (!text->starts_with('{')) return content;
    auto back = exact_value(content);
    if (back && back->as_json() == text) return content;
    return json::object{{json_tag, json::string(*text)}};
}

// What readers see comes first, because an import keeps the first value: a rule's result, or else the
// newest write.
json::array all_written(const register_store<value>& writes, std::span<const std::string_view> path,
                        const std::optional<reading>& ruled) {
    json::array out;
    auto add = [&](const value& one) { out.push_back(exact_json(json_of(one))); };
    const auto* newest = shown_write(writes, path);
    std::vector<value> first;
    if (ruled) first = ruled->values;
    std::ranges::for_each(first, add);
    auto add_written = [&](const value& one) {
        const auto same = std::ranges::find(first, one);
        if (same != first.end()) {
            first.erase(same);
        } else if (is_present(one)) {
            add(one);
        }
    };
    add_written(newest->payload.content);
    for (const auto& one : writes) {
        if (&one != newest) add_written(one.payload.content);
    }
    return out;
}

// The parts of a text that has formatting or embedded values; nothing for a plain text.
std::optional<json::array> parts_of_text(const object& there) {
    std::vector<text_part> parts = text_parts(there.as<sequence_store>().items());
    if (parts.empty() ||
        (parts.size() == 1 && parts[0].attributes.empty() && parts[0].embedded.is_absent()))
        return std::nullopt;
    json::array out;
    for (const text_part& part : parts) {
        json::object one;
        if (part.embedded.is_absent()) {
            one["text"] = part.text;
        } else {
            one["embedded"] = exact_json(json_of(part.embedded));
        }
        json::object attributes;
        for (const auto& [name, content] : part.attributes)
            attributes[name] = exact_json(json_of(content));
        if (!attributes.empty()) one["attributes"] = std::move(attributes);
        out.push_back(std::move(one));
    }
    return out;
}

result<std::vector<text_part>> text_parts_of(const json::value& from) {
    auto parsed = outer_level_of(from);
    const json::array* all = parsed ? parsed->if_array() : nullptr;
    std::vector<text_part> out;
    for (const json::value& one : all == nullptr ? json::array() : *all) {
        auto opened = outer_level_of(one);
        const json::object* part = opened ? opened->if_object() : nullptr;
        if (part == nullptr) break;
        text_part fresh;
        if (const json::value* text = part->if_contains("text");
            text != nullptr && text->is_string())
            fresh.text = text->get_string();
        if (const json::value* embedded = part->if_contains("embedded")) {
            auto content = exact_value(*embedded);
            if (!content) return fail(content.error());
            fresh.embedded = std::move(*content);
        }
        if (const json::value* attributes = part->if_contains("attributes")) {
            auto named = outer_level_of(*attributes);
            if (!named || !named->is_object()) break;
            for (const auto& each : named->get_object()) {
                auto content = exact_value(each.value());
                if (!content) return fail(content.error());
                fresh.attributes[std::string(each.key())] = std::move(*content);
            }
        }
        out.push_back(std::move(fresh));
    }
    if (all == nullptr || out.size() != all->size())
        return fail(errc::invalid_argument,
                    "\"parts\" of a text must be an array of objects, each with \"text\" or "
                    "\"embedded\", and perhaps \"attributes\"");
    return out;
}

bool describe(json::object& out, const map_store& around, const object& there, type_id type,
              std::vector<std::string_view>& path, const conflict_index& conflicts);

// Of a list with objects in it.
json::array elements_of_list(const map_store& around, const object& list,
                             std::vector<std::string_view>& path, const conflict_index& conflicts) {
    static const auto& nothing = *new map_store();
    json::array out;
    auto add = [&](item_id item, std::string_view character, const value* element) {
        json::object one;
        auto name = element == nullptr ? std::nullopt : element->as_object();
        if (!name) { // a character is there if a peer put it there
            one["value"] =
                element == nullptr ? json::value(character) : exact_json(json_of(*element));
            out.push_back(std::move(one));
            return true;
        }
        listed_object found = object_in_list(around, path, *name, conflicts);
        path.push_back(*name);
        one["type"] = to_string(found.type);
        if (is_moved(item, element)) one["moved"] = true;
        if (found.there != nullptr) {
            (void)describe(one, *found.around, *found.there, found.type, path, conflicts);
        } else if (!is_register(found.type.kind)) {
            (void)describe(one, nothing, object::of_type(found.type.kind), found.type, path,
                           conflicts);
        }
        path.pop_back();
        out.push_back(std::move(one));
        return true;
    };
    content_of_list(around, list, path, &conflicts).for_each(0, add);
    return out;
}

bool describe(json::object& out, const map_store& around, const object& there, type_id type,
              std::vector<std::string_view>& path, const conflict_index& conflicts) {
    if (type != type_id{} || path.size() == 1) out["type"] = to_string(shown_type(type, there));
    if (const auto* map = std::get_if<map_store>(&there.data())) {
        json::array fields;
        for (const auto& child : map->children()) {
            if (!is_shown(child, path, &conflicts)) continue;
            path.push_back(child.key.name());
            json::object one{{"field", member_in(child.key.name())}};
            if (describe(one, *map, child.value, child.key.type(), path, conflicts))
                fields.push_back(std::move(one));
            path.pop_back();
        }
        out["fields"] = std::move(fields);
        return true;
    }
    if (type.kind == type_kind::text) {
        if (auto parts = parts_of_text(there)) {
            out["parts"] = std::move(*parts);
            return true;
        }
    }
    if (holds_objects(there, type)) {
        out["elements"] = elements_of_list(around, there, path, conflicts);
        return true;
    }
    auto content = json_of(around, there, type, path, conflicts);
    if (!content) return false;
    if (type.kind == type_kind::bounded_counter) {
        const bounded_spec& spec = there.as<bounded_store>().chosen()->spec;
        out[spec.at_most ? "at_most" : "at_least"] = spec.bound;
    }
    if (type.kind == type_kind::mv_register) {
        const auto& writes = there.as<register_store<value>>();
        out["value"] = all_written(writes, path, conflicts.read(path, type, writes));
    } else {
        out["value"] = exact_json(std::move(*content));
    }
    return true;
}

auto unfit(std::string detail) { return fail(errc::invalid_argument, std::move(detail)); }

// The type that a JSON string names; nothing for null and for any other value.
std::optional<type_id> type_named_by(const json::value* name) {
    return name != nullptr && name->is_string() ? parse_type(name->get_string()) : std::nullopt;
}

// Writes the parts of one object, each at its place below the key.
class writer {
public:
    writer(transaction& to, std::string_view key) : to_(to), names_{std::string(key)} {}

    result<void> write(const untyped_handle& at, const json::object& from) {
        type_id type;
        if (const json::value* name = from.if_contains("type")) {
            auto found = type_named_by(name);
            if (!found) return unfit(at.place() + ": no type " + to_text(*name));
            type = *found;
        }
        if (type.kind == type_kind::remove_wins_map) {
            if (auto made = at.as(type).put({}); !made) return made;
        }
        if (stored_type(type).kind == type_kind::map || type.kind == type_kind::sorted_set)
            return write_fields(at, from, type.kind == type_kind::sorted_set);
        untyped_handle target = at.as(type);
        if (const json::value* parts = from.if_contains("parts");
            parts != nullptr && type.kind == type_kind::text) {
            auto wanted = text_parts_of(*parts);
            return wanted ? target.set_parts(*wanted)
                          : unfit(at.place() + ": " + wanted.error().detail);
        }
        if (const json::value* elements = from.if_contains("elements");
            elements != nullptr && type.kind == type_kind::list)
            return write_elements(target, *elements);
        const json::value* content = from.if_contains("value");
        if (content == nullptr) return unfit(at.place() + ": no \"value\"");
        if (is_counter(type.kind)) return count(target, type, from, *content);
        bool flag =
            type.kind == type_kind::enable_wins_flag || type.kind == type_kind::disable_wins_flag;
        if (type.kind == type_kind::lww_register || type.kind == type_kind::text || flag) {
            auto one = exact_value(*content);
            return one ? target.set(std::move(*one)) : fail(one.error());
        }
        auto all = elements_of(*content);
        if (!all || (type.kind == type_kind::mv_register && all->empty()))
            return unfit(at.place() + ": \"value\" of a " + to_string(type) + " must be an array");
        return type.kind == type_kind::mv_register ? target.set(all->front()) : target.add(*all);
    }

private:
    static bool is_counter(type_kind kind) {
        return kind == type_kind::counter || kind == type_kind::grow_counter ||
               kind == type_kind::bounded_counter;
    }

    result<void> write_fields(const untyped_handle& at, const json::object& from,
                              bool are_members) {
        const json::value* found = from.if_contains("fields");
        const json::array* fields = found == nullptr ? nullptr : found->if_array();
        if (fields == nullptr) return unfit(at.place() + ": a map needs \"fields\", an array");
        for (const json::value& one : *fields) {
            const json::object* field = one.if_object();
            const json::value* name = field == nullptr ? nullptr : field->if_contains("field");
            if (name == nullptr || !name->is_string())
                return unfit(at.place() + ": an entry of \"fields\" lacks \"field\"");
            std::string_view input = name->get_string();
            names_.push_back(are_members ? member_name(input) : std::string(input));
            if (auto done = write(at.field(names_.back()), *field); !done) return done;
            names_.pop_back();
        }
        return {};
    }

    // What the list held before goes.
    result<void> write_elements(const untyped_handle& list, const json::value& from) {
        const json::array* all = from.if_array();
        if (all == nullptr) return unfit(list.place() + ": \"elements\" must be an array");
        if (auto done = list.add({}); !done) return done;
        std::vector<std::uint32_t> moved;
        for (const json::value& one : *all) {
            const json::object* element = one.if_object();
            if (element == nullptr) return unfit(list.place() + ": each element must be an object");
            const json::value* type = element->if_contains("type");
            const json::value* content = element->if_contains("value");
            if (type == nullptr && content != nullptr) {
                auto plain = exact_value(*content);
                if (!plain) return fail(plain.error());
                if (auto done = list.insert({}, {&*plain, 1}, json_as::values); !done) return done;
                continue;
            }
            auto named = type_named_by(type);
            if (!named) return unfit(list.place() + ": an element needs \"value\" or a \"type\"");
            auto object = list.insert_object({}, named->kind);
            if (!object) return fail(object.error());
            if (const json::value* flag = element->if_contains("moved");
                flag != nullptr && *flag == true)
                moved.push_back(static_cast<std::uint32_t>(&one - all->data()));
            if (is_register(named->kind) && content == nullptr) continue; // never written
            names_.push_back(object->name());
            if (auto done = write(*object, *element); !done) return done;
            names_.pop_back();
        }
        return list.mark_as_moved(moved);
    }

    static result<std::vector<value>> elements_of(const json::value& content) {
        auto parsed = outer_level_of(content);
        if (!parsed || !parsed->is_array()) return unfit("no array");
        std::vector<value> out;
        for (const json::value& one : parsed->get_array()) {
            auto element = exact_value(one);
            if (!element) return fail(element.error());
            out.push_back(std::move(*element));
        }
        return out;
    }

    // Increments a counter by the difference to its exported value.
    result<void> count(const untyped_handle& target, type_id type, const json::object& from,
                       const json::value& content) {
        if (!content.is_int64())
            return unfit(target.place() + ": the value of a counter must be a whole number");
        std::int64_t wanted = content.get_int64();
        if (type.kind == type_kind::bounded_counter) return count_bounded(from, wanted);
        auto now = read(type.kind);
        if (!now) return fail(now.error());
        std::int64_t by = 0;
        if (__builtin_sub_overflow(wanted, *now, &by))
            return fail(errc::over_limit, target.place() + ": the sum would overflow 64 bits");
        auto done = target.increment(by);
        return done ? result<void>() : fail(done.error());
    }

    result<void> count_bounded(const json::object& from, std::int64_t wanted) {
        bool at_most = from.contains("at_most");
        const json::value* bound = from.if_contains(at_most ? "at_most" : "at_least");
        if (bound == nullptr || !bound->is_int64())
            return unfit("'" + names_.front() +
                         R"(': a bounded counter needs "at_least" or "at_most")");
        auto counter = to_.bounded_counter(names_.front());
        auto there = counter.exists();
        if (!there) return fail(there.error());
        if (!*there) {
            return at_most ? counter.create_at_most(bound->get_int64(), wanted)
                           : counter.create_at_least(bound->get_int64(), wanted);
        }
        auto now = counter.read();
        if (!now) return fail(now.error());
        std::int64_t by = 0;
        if (__builtin_sub_overflow(wanted, *now, &by))
            return fail(errc::over_limit,
                        "'" + names_.front() + "': the difference would overflow 64 bits");
        // Refused if it has another bound.
        auto done =
            to_.untyped(names_.front()).increment(by, counter_bound{bound->get_int64(), at_most});
        return done ? result<void>() : fail(done.error());
    }

    [[nodiscard]] result<std::int64_t> read(type_kind kind) const {
        auto in = [&](const object_scope& scope) {
            return kind == type_kind::counter ? scope.counter(names_.back()).read()
                                              : scope.grow_counter(names_.back()).read();
        };
        if (names_.size() == 1) return in(to_);
        map_handle parent = to_.map(names_.front());
        for (std::size_t at = 1; at + 1 < names_.size(); ++at) parent = parent.map(names_[at]);
        return in(parent);
    }

    transaction& to_;
    std::vector<std::string> names_; // the key, then fields
};

// What may be divided: the fields of a map, the elements of a set.
json::array entries_of(const json::object& from) {
    if (const json::value* fields = from.if_contains("fields"))
        return fields->is_array() ? fields->get_array() : json::array();
    const json::value* name = from.if_contains("type");
    const json::value* content = from.if_contains("value");
    auto type = type_named_by(name);
    auto text =
        type && is_set(type->kind) && content != nullptr ? verbatim_text(*content) : std::nullopt;
    auto elements = text ? parse_json(*text, verbatim::parts) : result<json::value>(nullptr);
    return elements && elements->is_array() ? elements->get_array() : json::array();
}

// `around` puts a part of a field into its map.
void add_parts(const json::object& from, const std::function<json::object(json::object)>& around,
               std::vector<json::object>& out) {
    constexpr std::size_t bytes_max = 1U << 20U;
    json::array entries = entries_of(from);
    const char* name = from.contains("fields") ? "fields" : "value";
    json::object empty; // all but the entries
    for (const auto& field : from) {
        if (field.key() != name) empty.insert(field);
    }
    auto part_of = [&](json::array some) {
        json::object part(empty);
        part[name] = std::move(some);
        return around(std::move(part));
    };
    json::array some;
    std::size_t bytes_together = 0;
    std::size_t parts_before = out.size();
    for (json::value& one : entries) {
        std::size_t size = to_text(one).size();
        const json::object* field = one.if_object();
        if (size > bytes_max && field != nullptr && field->contains("fields")) {
            add_parts(*field, [&](json::object part) { return part_of({std::move(part)}); }, out);
            continue;
        }
        if (some.size() == part_entries_max ||
            (!some.empty() && bytes_together + size > bytes_max)) {
            out.push_back(part_of(std::exchange(some, {})));
            bytes_together = 0;
        }
        bytes_together += size;
        some.push_back(std::move(one));
    }
    bool whole = out.size() == parts_before;
    if (whole) {
        out.push_back(around(from));
    } else if (!some.empty()) {
        out.push_back(part_of(std::move(some)));
    }
}

} // namespace

std::optional<json::object> exported(const map_store& around, const object& there, type_id type,
                                     std::string_view key, const conflict_index& conflicts) {
    json::object out{{"weft", export_format}, {"key", key}};
    std::vector<std::string_view> path{key};
    if (is_ruled_out(there, type, {}, key, conflicts) ||
        !describe(out, around, there, type, path, conflicts))
        return std::nullopt;
    add_expiry(out, around, key, type);
    return out;
}

bool is_exported(const json::object& record) {
    return record.contains("weft") && record.contains("key") && record.contains("type") &&
           (record.contains("value") || record.contains("fields") || record.contains("parts") ||
            record.contains("elements"));
}

std::vector<json::object> parts_of_exported(const json::object& from) {
    std::vector<json::object> out;
    add_parts(from, [](json::object part) { return part; }, out);
    return out;
}

void append_exported(std::string& lines, json::object from) {
    const std::string whole = to_text(std::move(from));
    // An entry takes at least two bytes. Parsed again, a set has the form that `entries_of` reads.
    const auto large = whole.size() > 2 * part_entries_max ? parse_json(whole, verbatim::values)
                                                           : result<json::value>(nullptr);
    if (!large || large->is_null()) {
        lines.append(whole).push_back('\n');
        return;
    }
    for (json::object& part : parts_of_exported(large->as_object()))
        lines.append(to_text(std::move(part))).push_back('\n');
}

result<void> write_exported(transaction& to, const std::string& key, const json::object& from) {
    const json::value& format = from.at("weft");
    if (format != export_format) {
        return unfit("an exported object of format " + to_text(format) + ", and this weft reads " +
                     std::to_string(export_format) + ": use the one that wrote it, or a newer one");
    }
    const json::value* moment = from.if_contains("expires_at_ms");
    if (moment != nullptr && !moment->is_int64())
        return unfit("\"expires_at_ms\" must be a whole number");
    auto written = writer(to, key).write(to.untyped(key), from);
    return written && moment != nullptr ? to.untyped(key).expire_at(moment->get_int64()) : written;
}

} // namespace weft
