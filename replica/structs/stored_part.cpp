#include "replica/structs/stored_part.hpp"

#include "base/shell_word.hpp"
#include "crdt/json_array.hpp"
#include "replica/state/field_value.hpp"
#include "replica/state/object_content.hpp"
#include "replica/state/shown_objects.hpp"

#include <algorithm>

namespace weft {
namespace {

class part_reader {
public:
    part_reader(const conflict_index& rules, path_names path)
        : rules_(rules), path_(path.begin(), path.end()) {}

    // The list is the child of `around` that the path names.
    std::vector<stored_part> elements(const map_store& around, const object& list,
                                      std::size_t first, std::size_t count) {
        std::vector<stored_part> out;
        const object* objects = around.find({path_.back(), {type_kind::list_objects}});
        const list_content all = content_of_list(&list, objects, path_, &rules_);
        if (first >= all.size() || count == 0) return out;
        all.for_each(static_cast<std::uint32_t>(first),
                     [&](item_id, std::string_view character, const value* one) {
                         out.push_back(element(objects, one == nullptr ? value(character) : *one));
                         return out.size() < count;
                     });
        return out;
    }

    // The path names `around`.
    value child(const map_store& around, std::string_view name, type_id type, const object& there) {
        return read(around, name, type, there).content;
    }

private:
    stored_part element(const object* objects, const value& one) {
        auto name = one.as_object();
        if (!name) return {"", std::nullopt, one};
        if (const child_entry* found = shown_object_in(objects, path_, *name, &rules_))
            return read(objects->as<map_store>(), *name, found->key.type(), found->value);
        auto kind = static_cast<type_kind>(type_in_object_name(*name));
        return read(map_store(), *name, {kind}, object::of_type(kind));
    }

    stored_part read(const map_store& around, std::string_view name, type_id type,
                     const object& there) {
        stored_part out{std::string(name), type, {}};
        path_.push_back(name);
        std::vector<value> all;
        value made;
        if (type.kind == type_kind::map) {
            read_fields(there.as<map_store>(), out);
        } else if (type.kind == type_kind::list) {
            out.parts = elements(around, there, 0, SIZE_MAX);
            for (const stored_part& one : out.parts) all.push_back(one.content);
            out.content = json_array_of_vector(all);
        } else if (is_set(type.kind)) {
            for_each_set_element(&there,
                                 [&](const value& one, const auto&) { all.push_back(one); });
            out.content = json_array_of_vector(all);
        } else if (type.kind == type_kind::mv_register) {
            out.content = json_array_of_vector(siblings_in(there, type));
        } else if (type.kind == type_kind::lww_register) {
            out.content = one_value_in(there, path_, type, rules_).value_or(value());
        } else if (const value* content = single_value(there, type, made)) {
            out.content = *content;
        }
        path_.pop_back();
        return out;
    }

    void read_fields(const map_store& map, stored_part& into) {
        std::string text;
        for (const child_entry& one : map.children()) {
            std::string_view name = one.key.name();
            if (!is_shown(one, path_, &rules_) ||
                (!into.parts.empty() && into.parts.back().name == name))
                continue;
            into.parts.push_back(read(map, name, one.key.type(), one.value));
            text += text.empty() ? "" : ",";
            text += to_string(value(name)) + ':' + to_string(into.parts.back().content);
        }
        // Read as an element of an array, {"time":5} is a time, as it is in what the caller gives.
        auto elements = elements_of_json(value::of_json("[{" + text + "}]").value_or(value()));
        into.content = elements ? elements->front() : value();
    }

    [[nodiscard]] std::vector<value> siblings_in(const object& there, type_id type) const {
        if (auto ruled = rules_.read(path_, type, *there.writes())) return ruled->values;
        std::vector<value> out;
        for (const auto& one : *there.writes()) {
            if (is_present(one.payload.content)) out.push_back(one.payload.content);
        }
        return out;
    }

    const conflict_index& rules_;
    std::vector<std::string_view> path_;
};

void add_once(std::string& all, char one) {
    if (all.find(one) == std::string::npos) all += one;
}

} // namespace

std::vector<stored_part> stored_elements(const state_view& now, path_names path, std::size_t first,
                                         std::size_t count) {
    const object* list = now.objects.find(path, {type_kind::list});
    if (list == nullptr) return {};
    return part_reader(now.conflicts, path)
        .elements(*now.objects.around(path), *list, first, count);
}

value stored_json(const state_view& now, path_names path, type_id type) {
    const object* there = find_shown(now, path, type);
    if (there == nullptr) return {};
    return part_reader(now.conflicts, path.first(path.size() - 1))
        .child(*now.objects.around(path), path.back(), type, *there);
}

std::string convert_command(const state_view& now, path_names path, std::string_view type) {
    std::string out = "weft convert " + word_for_shell(std::string(path.front()));
    if (!now.area.empty()) out += " --area " + word_for_shell(std::string(now.area));
    for (std::size_t at = 1; at < path.size(); ++at) {
        std::string word(path[at]);
        if (is_object_name(word)) {
            const std::vector<value> all = content_of_list(now, path.first(at)).elements();
            word = std::to_string(std::ranges::find(all, value::of_object(word)) - all.begin());
        }
        out += " --field " + word_for_shell(word);
    }
    return out.append(" --type ").append(type);
}

void usual_types::add(const stored_part& one) {
    if (!one.type) return add_once(plain_, bracket_of(one.content));
    if (*one.type == type_id{}) return add_once(in_registers_, bracket_of(one.content));
    if (std::ranges::count(objects_, *one.type) == 0) objects_.push_back(*one.type);
    for (const stored_part& part : one.parts)
        below_[one.type->kind == type_kind::map ? part.name : ""].add(part);
}

std::optional<type_id> usual_types::object_for(const value& content) const {
    for (type_id type : objects_) {
        if (can_read_as(type, content)) return type;
        if (type.kind != type_kind::map) continue;
        auto tagged = fields_of_json(as_json_object(content));
        if (tagged && below_.contains(tagged->front().first)) return type;
    }
    return std::nullopt;
}

bool usual_types::is_in_register(const value& content) const {
    return in_registers_.find(bracket_of(content)) != std::string::npos;
}

bool usual_types::is_plain(const value& content) const {
    return plain_.find(bracket_of(content)) != std::string::npos;
}

const usual_types& usual_types::field(std::string_view name) const {
    static const auto& none = *new usual_types();
    auto found = below_.find(name);
    return found == below_.end() ? none : found->second;
}

char bracket_of(const value& content) { return content.as_json().value_or(" ").front(); }

value as_json_object(const value& content) {
    if (content.as_json() || content.as_text()) return content;
    std::string text = to_string(content);
    return text.starts_with('{') ? value::of_json(text).value_or(content) : content;
}

} // namespace weft
