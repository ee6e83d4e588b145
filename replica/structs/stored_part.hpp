#pragma once
#include "replica/state/type_rules.hpp"

#include <map>
#include <optional>
#include <string>
#include <vector>

// What a caller without a shape gets in place of one: the types of what is stored.
namespace weft {

// A copy of a field or of an element of a list, with all that lies below it.
struct stored_part {
    std::string name;                    // of the field or object
    std::optional<type_id> type;         // nothing for a plain value in a list
    value content;                       // as JSON shows it
    std::vector<stored_part> parts = {}; // fields or elements
};

// Up to `count` elements of the list at `path`, from position `first` on.
[[nodiscard]] std::vector<stored_part> stored_elements(const state_view& now, path_names path,
                                                       std::size_t first, std::size_t count);

// The object at `path` as JSON shows it; null if it is not there.
[[nodiscard]] value stored_json(const state_view& now, path_names path, type_id type);

// The command that converts the field at `path` to that type.
[[nodiscard]] std::string convert_command(const state_view& now, path_names path,
                                          std::string_view type);

// The types that the elements of one list have, each at the same place in its element.
class usual_types {
public:
    void add(const stored_part& one);

    // The type, other than a register, that the neighbours have for such content.
    [[nodiscard]] std::optional<type_id> object_for(const value& content) const;
    // Whether a neighbour has such content, be it an array, an object or neither, in a register.
    [[nodiscard]] bool is_in_register(const value& content) const;
    // The same for a plain value in a list.
    [[nodiscard]] bool is_plain(const value& content) const;
    // Of one field of the maps here, and of the elements of the lists here.
    [[nodiscard]] const usual_types& field(std::string_view name) const;
    [[nodiscard]] const usual_types& elements() const { return field({}); }

private:
    std::vector<type_id> objects_;
    std::string in_registers_; // as bracket_of gives them
    std::string plain_;
    std::map<std::string, usual_types, std::less<>> below_; // no field has the empty name
};

// '[' for a JSON array, '{' for a JSON object, and else a space.
[[nodiscard]] char bracket_of(const value& content);
// The same content as a JSON object, if JSON writes it so. A time is {"time":5}, and so is a map whose only
// field is `time`.
[[nodiscard]] value as_json_object(const value& content);

} // namespace weft
