#include "find/shape_member_path.hpp"

#include "base/known_names.hpp"
#include "crdt/json_array.hpp"

#include <algorithm>

namespace weft {
namespace {

value ordered_like_kind(const shape_type& type) {
    switch (type.holds) {
        case shape_type::kind::boolean:
        case shape_type::kind::integer:
        case shape_type::kind::time: return 0;
        case shape_type::kind::real: return 0.0;
        case shape_type::kind::string: return "";
        case shape_type::kind::binary: return value::of_bytes({});
        default: return value::absent();
    }
}

member_reading reading_of_kind(const shape_type& type) {
    switch (type.holds) {
        case shape_type::kind::boolean: return reading_of<bool>();
        case shape_type::kind::integer: return reading_of<std::int64_t>();
        case shape_type::kind::time: return {bit_of(value_kind::timestamp)};
        case shape_type::kind::real: return reading_of<double>();
        case shape_type::kind::string: return reading_of<std::string>();
        case shape_type::kind::binary: return reading_of<bytes>();
        default: return {~kind_bits{0}};
    }
}

// As member_of does for a struct.
struct_member top_level_reader(const shape_member& member) {
    struct_member out{.field = member.name,
                      .absent = comparable(missing_value(member)),
                      .is_exact = member.former.empty(),
                      .read = {}};
    for (const former_field* one : member.former) out.former.emplace_back(one->name);
    if (member.former.empty()) out.ordered_like = ordered_like_kind(member.type);
    out.reading = reading_of_kind(member.type);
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

// Reads the top-level member as its record does, and gives the part at the end of the path.
class nested_reader {
public:
    explicit nested_reader(const shape_member_path& path) : path_(path), top_{*path.front()} {}

    // Nothing if it is unreadable.
    std::optional<member_tree> operator()(const frozen_object& of) const {
        member_tree record;
        auto failure = of.with_field(top_[0].name, top_[0].former, [&](const stored_fields& all) {
            record = read_by_shape(all, {.what = member_tree::form::record, .members = &top_});
        });
        if (failure) return std::nullopt;
        member_tree* part = &record;
        for (auto step = path_.begin(); step != path_.end(); ++step) {
            part = &*std::ranges::find(part->parts, (*step)->name, &member_tree::name);
            if (!part->is_absent) continue;
            member_tree missing;
            if (std::none_of(step, path_.end(),
                             [](const auto* one) { return one->type.is_optional; }))
                missing.content = missing_value(*path_.back());
            return missing;
        }
        return std::move(*part);
    }

private:
    shape_member_path path_;
    std::vector<shape_member> top_;
};

std::vector<value> comparable_elements_of(const member_tree& part) {
    std::vector<value> out;
    if (comparable(part.content) != value())
        out = elements_of_json(part.content).value_or(std::vector{part.content});
    for (const member_tree& one : part.parts) out.push_back(one.content);
    for (value& one : out) one = comparable(one);
    return out;
}

} // namespace

result<shape_member_path> path_named(const shape_type& record, std::string_view name) {
    const std::vector<shape_member>& members = *record.members;
    if (const auto own = std::ranges::find(members, name, &shape_member::name);
        own != members.end())
        return shape_member_path{&*own};
    std::vector<std::string_view> known;
    for (const shape_member& one : members) {
        known.emplace_back(one.name);
        if (one.type.what != member_tree::form::record || !name.starts_with(one.name + '.'))
            continue;
        if (std::cmp_greater(std::ranges::count(name, '.'), limits::map_depth_max)) continue;
        auto out = path_named(one.type, name.substr(one.name.size() + 1));
        if (out) out->insert(out->begin(), &one);
        return out;
    }
    return fail(errc::invalid_argument, unknown_name("member", name, known));
}

struct_member reader_at(const shape_member_path& path) {
    using form = member_tree::form;
    const shape_type& leaf = path.back()->type;
    struct_member out;
    if (path.size() == 1 && leaf.what == form::value) {
        out = top_level_reader(*path.front());
    } else {
        out.field = path.front()->name;
        for (const former_field* one : path.front()->former) out.former.emplace_back(one->name);
        for (const shape_member* one : std::span(path).subspan(1)) out.inner += '.' + one->name;
    }
    if (path.size() > 1 && leaf.what == form::value) {
        out.read = [read = nested_reader(path)](const frozen_object& of) {
            const auto part = read(of);
            return part ? comparable(part->content) : value::absent();
        };
    }
    if (leaf.what == form::set || (leaf.what == form::list && leaf.inner->what == form::value) ||
        (leaf.what == form::value &&
         (leaf.holds == shape_type::kind::any || leaf.has_attachments))) {
        out.read_elements = [read = nested_reader(path)](const frozen_object& of) {
            const auto part = read(of);
            return part ? std::optional(comparable_elements_of(*part)) : std::nullopt;
        };
    }
    return out;
}

std::vector<stored_member> stored_members_at(const shape_member_path& path) {
    std::vector<stored_member> out;
    for (const shape_member* one : path) {
        const shape_type& type = one->type;
        const shape_type& content = type.what == member_tree::form::list ? *type.inner : type;
        out.push_back({one->name, one->former, content.what == member_tree::form::value,
                       type.is_whole, type.stored_as});
    }
    return out;
}

} // namespace weft
