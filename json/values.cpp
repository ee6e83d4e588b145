#include "json/values.hpp"

#include "base/known_names.hpp"
#include "base/limits.hpp"
#include "crdt/score_order.hpp"
#include "crdt/sequence/sequence_target.hpp"
#include "replica/state/object_content.hpp"

#include <algorithm>
#include <cmath>
#include <limits>

namespace weft {
namespace json = boost::json;
namespace {

constexpr const char* not_hex_pairs = "bytes that are not pairs of hexadecimal digits";

// The size of `text` in JSON, with its escapes.
std::size_t text_bytes(std::string_view text) {
    std::size_t out = text.size();
    for (char c : text) {
        bool control = static_cast<unsigned char>(c) < 0x20;
        out += control ? 5 : c == '"' || c == '\\' ? 1 : 0;
    }
    return out;
}

// For the text of a verbatim part, which otherwise is a number.
bool is_array_or_object(std::string_view json_text) {
    return json_text.starts_with('[') || json_text.starts_with('{');
}

json::object tagged(std::string_view tag, json::value what) {
    json::object out;
    out[tag] = std::move(what);
    return out;
}

std::optional<json::value> json_of(const register_store<value>& writes, type_id type,
                                   std::span<const std::string_view> path,
                                   const conflict_index& conflicts) {
    auto ruled = conflicts.read(path, type, writes);
    if (type.kind == type_kind::lww_register) {
        if (ruled && ruled->values.empty()) return std::nullopt;
        if (ruled && ruled->values.size() == 1) return json_of(ruled->values.front());
        return json_of(shown_write(writes, path)->payload.content);
    }
    if (ruled && ruled->values.empty()) return std::nullopt;
    json::array out;
    if (ruled) {
        for (const value& v : ruled->values) out.push_back(json_of(v));
        return out;
    }
    for (const auto& e : writes) {
        if (is_present(e.payload.content)) out.push_back(json_of(e.payload.content));
    }
    return out;
}

} // namespace

json::array json_of_fields(std::span<const std::string> names) {
    json::array out;
    for (const std::string& name : names) out.emplace_back(member_in(name));
    return out;
}

json::object json_of(const version_vector& vector) {
    json::object out;
    for (const auto& e : vector.entries()) out[to_string(e.replica)] = e.counter;
    return out;
}

json::object json_of(const error& failure) {
    return tagged("error",
                  json::object{{"code", to_string(failure.code)}, {"detail", failure.detail}});
}

std::size_t text_bytes(const value& content) {
    if (auto text = content.as_text()) return 3 + text_bytes(*text);
    if (auto data = content.as_binary()) return 13 + 2 * data->size();
    if (auto text = content.as_json()) return 1 + text->size();
    return to_string(content).size() + 1;
}

result<void> check_fields(const json::object& input, const std::vector<std::string_view>& known) {
    for (const auto& field : input) {
        std::string_view name = field.key();
        if (std::find(known.begin(), known.end(), name) == known.end())
            return fail(errc::invalid_argument, unknown_name("field", name, known));
    }
    return {};
}

result<value> scalar_of(const json::value& content) {
    if (auto text = verbatim_text(content); text && !is_array_or_object(*text)) {
        return fail(errc::invalid_argument,
                    std::string(*text) +
                        " has more than 64 bits; keep it as text: in quotes, or with --string");
    }
    switch (content.kind()) {
        case json::kind::null: return value();
        case json::kind::bool_: return value(content.get_bool());
        case json::kind::int64: return value(content.get_int64());
        case json::kind::double_: return value(content.get_double());
        case json::kind::uint64: return value(content.get_uint64());
        case json::kind::string:
            if (verbatim_text(content)) break;
            return value(std::string_view(content.get_string()));
        case json::kind::array:
        case json::kind::object: break;
    }
    return fail(errc::invalid_argument, "expected a single value, not an array or object");
}

namespace {

// An error if an object looks like {"bytes":…}, {"real":…} or {"time":…} with a typing mistake. Stored as a
// plain object, the mistake would go unnoticed.
std::optional<error> misspelt_tagged_value(std::string_view compact) {
    auto between = [&](std::string_view before, std::string_view behind) {
        bool there = compact.starts_with(before) && compact.ends_with(behind);
        return there ? compact.substr(before.size(), compact.size() - before.size() - behind.size())
                     : std::string_view();
    };
    auto only = [](std::string_view text, std::string_view characters) {
        return !text.empty() && text.find_first_not_of(characters) == text.npos;
    };
    auto slip = [](const char* wanted) { return error{errc::invalid_argument, wanted}; };
    std::string_view hex = between(R"({"bytes":")", R"("})");
    if (only(hex, "0123456789abcdefABCDEF") && hex.size() % 2 == 1) return slip(not_hex_pairs);
    std::string_view name = between(R"({"real":")", R"("})");
    if (only(name, "nNaAiIfF-") && name != "nan" && name != "inf" && name != "-inf")
        return slip(R"("real" must be "nan", "inf" or "-inf")");
    std::string_view time = between(R"({"time":)", "}");
    if (only(time, "0123456789+-.eE") && time.find_first_of(".eE") != time.npos)
        return slip("a time must be a whole number of Unix milliseconds");
    return std::nullopt;
}

} // namespace

result<value> value_of(const json::value& content) {
    if (auto text = verbatim_text(content); text && is_array_or_object(*text)) {
        auto kept = value::of_json(*text);
        if (!kept) return kept;
        std::string_view compact = kept->as_json().value_or("");
        if (auto typo = misspelt_tagged_value(compact)) return fail(*typo);
        for (std::string_view tag : {R"({"time":)", R"({"bytes":)", R"({"real":)"}) {
            if (!compact.starts_with(tag)) continue;
            auto parsed = parse_json(compact);
            if (!parsed || to_text(*parsed) != compact) continue; // a name came twice
            if (auto special = value_of(*parsed)) return special;
        }
        return kept;
    }
    const json::object* only = content.if_object();
    if (only == nullptr || only->size() != 1) return scalar_of(content);
    std::string_view tag = only->begin()->key();
    const json::value& what = only->begin()->value();
    if (tag == "time" && what.is_int64()) return value::of_time_ms(what.get_int64());
    if (tag == "bytes" && what.is_string()) {
        auto data = parse_hex_bytes(what.get_string());
        if (!data) return fail(errc::invalid_argument, not_hex_pairs);
        return value::of_bytes(*data);
    }
    if (tag == "real" && what.is_string()) {
        constexpr double infinity = std::numeric_limits<double>::infinity();
        if (what == "nan") return value(std::numeric_limits<double>::quiet_NaN());
        if (what == "inf") return value(infinity);
        if (what == "-inf") return value(-infinity);
    }
    return scalar_of(content);
}

json::value json_of(const value& content) {
    switch (content.kind()) {
        case value_kind::null:
        case value_kind::absent: return nullptr;
        case value_kind::boolean: return content.as_bool().value_or(false);
        case value_kind::integer: return content.as_int().value_or(0);
        case value_kind::text: return json::string(content.as_text().value_or(""));
        case value_kind::binary:
            return tagged("bytes", json::string(to_hex(content.as_binary().value_or(byte_view()))));
        case value_kind::timestamp: return tagged("time", content.as_time_ms().value_or(0));
        case value_kind::uinteger: return content.as_uint().value_or(0);
        case value_kind::json: return verbatim_part(content.as_json().value_or(""));
        case value_kind::object:
            return tagged("object", json::string(content.as_object().value_or("")));
        case value_kind::real: break;
    }
    double number = content.as_double().value_or(0);
    if (std::isnan(number)) return tagged("real", "nan");
    if (std::isinf(number)) return tagged("real", number > 0 ? "inf" : "-inf");
    return number;
}

void add_creation(json::object& to, const keyspace& state, std::string_view key) {
    if (const creation_store* made = state.creations_of(key))
        to["document"] = to_string(made->all().front().at);
}

void add_expiry(json::object& to, const map_store& keys, std::string_view key, type_id type) {
    if (type.kind == type_kind::bounded_counter) return;
    std::int64_t moment_ms = expiry_index::moment_of(keys, key);
    if (moment_ms != never_ms) to["expires_at_ms"] = moment_ms;
}

bool holds_objects(const object& there, type_id type) {
    bool out = false;
    if (type.kind != type_kind::list) return out;
    there.as<sequence_store>().items().for_each_run([&](const item_run& run) {
        for (const value& each : run.values) out = out || (!run.deleted && each.as_object());
    });
    return out;
}

std::optional<json::array> object_names(const map_store& around, const object& there, type_id type,
                                        std::span<const std::string_view> path,
                                        const conflict_index& conflicts) {
    if (!holds_objects(there, type)) return std::nullopt;
    json::array out;
    for (const value& element : content_of_list(around, there, path, &conflicts).elements()) {
        auto name = element.as_object();
        out.push_back(name ? json::value(json::string(*name)) : json::value());
    }
    return out;
}

listed_object object_in_list(const map_store& around, std::span<const std::string_view> path,
                             std::string_view name, const conflict_index& conflicts) {
    listed_object out;
    out.type = {static_cast<type_kind>(type_in_object_name(name))};
    const object* objects = around.find({path.back(), {type_kind::list_objects}});
    if (objects == nullptr) return out;
    out.around = &objects->as<map_store>();
    if (const child_entry* found = shown_object_in(objects, path, name, &conflicts)) {
        out.there = &found->value;
        out.type = found->key.type();
    }
    return out;
}

namespace {

// Without ".0".
json::value json_of_score(double score) {
    auto whole = whole_number(score);
    return whole ? json::value(*whole) : json_of(value(score));
}

} // namespace

json::value json_of_element(const map_store& around, const value& element,
                            std::vector<std::string_view>& path, const conflict_index& conflicts) {
    auto name = element.as_object();
    if (!name) return json_of(element);
    listed_object found = object_in_list(around, path, *name, conflicts);
    if (found.there == nullptr) { // as it is without content
        if (is_register(found.type.kind)) return nullptr;
        return *json_of(map_store(), object::of_type(found.type.kind), found.type, {*name},
                        conflicts);
    }
    path.push_back(*name);
    auto content = json_of(*found.around, *found.there, found.type, path, conflicts);
    path.pop_back();
    return content ? std::move(*content) : json::value();
}

namespace {} // namespace

std::optional<json::value> json_of(const map_store& around, const object& there, type_id type,
                                   std::vector<std::string_view> path,
                                   const conflict_index& conflicts) {
    switch (type.kind) {
        case type_kind::lww_register:
        case type_kind::mv_register:
            return json_of(there.as<register_store<value>>(), type, path, conflicts);
        case type_kind::counter:
        case type_kind::grow_counter: return there.as<counter_store>().read();
        case type_kind::bounded_counter: return there.as<bounded_store>().chosen()->read();
        case type_kind::enable_wins_flag: return any_enabled(there.as<flag_store>());
        case type_kind::disable_wins_flag: return all_enabled(there.as<flag_store>());
        case type_kind::add_wins_set:
        case type_kind::grow_set: {
            json::array out;
            for (const auto& e : there.as<add_wins_store<value>>()) out.push_back(json_of(e.key));
            return out;
        }
        case type_kind::remove_wins_set: {
            json::array out;
            for (const auto& e : there.as<remove_wins_elements>().marks()) {
                if (all_enabled(e.value)) out.push_back(json_of(e.key));
            }
            return out;
        }
        case type_kind::text: return json::string(there.as<sequence_store>().items().text());
        case type_kind::list: {
            json::array out;
            content_of_list(around, there, path, &conflicts)
                .for_each(0, [&](item_id, std::string_view character, const value* element) {
                    out.push_back(element == nullptr
                                      ? json::value(character)
                                      : json_of_element(around, *element, path, conflicts));
                    return true;
                });
            return out;
        }
        case type_kind::sorted_set: {
            json::object out;
            for (const auto& one : score_order(there.as<map_store>()).between(0, SIZE_MAX))
                out[one.member()] = json_of_score(one.score);
            return out;
        }
        case type_kind::map:
        case type_kind::expiry:
        case type_kind::remove_wins_map:
        case type_kind::list_objects: break;
    }
    if (there.live() &&
        is_ruled_out(there, type, std::span(path).first(path.size() - 1), path.back(), conflicts))
        return std::nullopt;
    json::object out;
    const auto& fields = there.as<map_store>();
    for (const auto& child : fields.children()) {
        std::string_view name = child.key.name();
        if (!child.value.live() || out.contains(name)) continue;
        path.push_back(name);
        if (auto content = json_of(fields, child.value, child.key.type(), path, conflicts))
            out[name] = std::move(*content);
        path.pop_back();
    }
    return out;
}

std::size_t parts_bytes(const object& there, std::size_t most) {
    constexpr std::size_t around_part = 28;
    std::size_t out = 0;
    if (const auto* map = std::get_if<map_store>(&there.data())) {
        for (const auto& child : map->children()) {
            if (out <= most && child.key.type().kind != type_kind::list)
                out += parts_bytes(child.value, most - out);
        }
    } else if (const auto* text = std::get_if<sequence_store>(&there.data());
               text != nullptr && text->items().has_marks()) {
        for_each_text_part(text->items(), [&](const text_part& one) {
            out += around_part;
            for (const auto& [name, content] : one.attributes)
                out += 3 + text_bytes(std::string_view(name)) + text_bytes(content);
            return out <= most;
        });
    }
    return out;
}

std::size_t text_bytes(const map_store& around, child_ref which, std::size_t most) {
    const object& there = *around.find(which);
    std::size_t out = 8; // a number or a word
    auto add = [&](const value& content) { out += text_bytes(content); };
    auto add_children = [&](const map_store& fields) {
        for (const auto& child : fields.children()) {
            if (out > most) break;
            if (!child.value.live()) continue;
            out += 4 + text_bytes(child.key.name());
            out += text_bytes(fields, {child.key.name(), child.key.type()},
                              most - std::min(most, out));
        }
    };
    switch (which.type.kind) {
        case type_kind::lww_register:
        case type_kind::mv_register:
            for (const auto& sibling : there.as<register_store<value>>())
                add(sibling.payload.content);
            break;
        case type_kind::counter:
        case type_kind::grow_counter:
        case type_kind::bounded_counter:
        case type_kind::enable_wins_flag:
        case type_kind::disable_wins_flag:
        case type_kind::expiry:
        case type_kind::remove_wins_map: break;
        case type_kind::add_wins_set:
        case type_kind::grow_set:
            for (const auto& e : there.as<add_wins_store<value>>()) {
                if (out > most) break;
                add(e.key);
            }
            break;
        case type_kind::remove_wins_set:
            for (const auto& e : there.as<remove_wins_elements>().marks()) {
                if (out > most) break;
                if (all_enabled(e.value)) add(e.key);
            }
            break;
        case type_kind::text:
        case type_kind::list:
            there.as<sequence_store>().items().for_each_run([&](const item_run& run) {
                if (out > most || run.deleted) return;
                out += text_bytes(run.text);
                for (const value& element : run.values) add(element);
            });
            if (const object* objects = around.find({which.name, {type_kind::list_objects}}))
                add_children(objects->as<map_store>());
            break;
        case type_kind::map:
        case type_kind::sorted_set:
        case type_kind::list_objects: add_children(there.as<map_store>()); break;
    }
    return out;
}

result<value> whole_value_of(const json::value& content) {
    auto out = value_of(content);
    bool container = content.is_array() || content.is_object();
    return out || !container ? out : value::of_json(to_text(content));
}

std::string shown_items(const sequence& of) {
    std::vector<item_range> shown;
    if (of.size().points > 0) shown = of.items_at(0, of.size().points, &extent::points);
    byte_writer out;
    encode_ranges(out, shown, no_item.author);
    return to_hex(out.view());
}

std::optional<std::vector<item_range>> shown_items_of(std::string_view text) {
    if (text.empty()) return std::vector<item_range>(); // of a text that was not there
    auto data = parse_hex_bytes(text);
    if (!data) return std::nullopt;
    byte_reader in(*data);
    std::vector<item_range> out = decode_ranges(in, no_item.author);
    if (!in.good() || !in.at_end()) return std::nullopt;
    return out;
}

} // namespace weft
