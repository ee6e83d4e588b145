// Records, which are read and written by a shape.
#include "c_api/records.hpp"

#include "base/limits.hpp"
#include "c_api/calls.hpp"
#include "c_api/objects.hpp"
#include "c_api/reads.hpp"
#include "c_api/replicas.hpp"
#include "c_api/transactions.hpp"
#include "c_api/values.hpp"
#include "crdt/sequence/object_name.hpp"
#include "find/last_write.hpp"
#include "find/left_out.hpp"
#include "find/shape_member_path.hpp"
#include "json/shapes.hpp"

#include <ranges>

namespace weft::c {
namespace {

std::uint32_t checked_flags(std::uint32_t flags, std::uint32_t known) {
    if ((flags & ~known) != 0)
        misuse("this call does not know the flags " + std::to_string(flags & ~known));
    return flags;
}

// Reads maps by a shape, into the memory of one value.
class record_reader {
public:
    explicit record_reader(value_tree& into) : tree_(into) {}

    weft_value read(const stored_fields& from, const whole_shape& shape) {
        const container_reader untyped = [this](const stored_fields& in, const field_view& field) {
            containers_.push_back(in.with_place(field, [&](const map_store& around,
                                                           std::span<const std::string_view> path,
                                                           const conflict_index& rules) {
                return content_of(tree_, around, field.entry(), path, rules)
                    .value_or(tree_.scalar({}));
            }));
            // What stands in for the container is an object whose clock is its position.
            return value::of_object(object_name(0, {author_id{}, containers_.size() - 1}));
        };
        return value_of_part(read_by_shape(from, shape.top, &untyped));
    }

    weft_value value_of_part(const member_tree& part) {
        using form = member_tree::form;
        if (part.is_absent || part.what == form::value) {
            auto container = containers_.empty() ? std::nullopt : part.content.as_object();
            return container ? containers_.at(item_in_object_name(*container).clock)
                             : tree_.scalar(part.content);
        }
        auto each = [this](const member_tree& one) { return value_of_part(one); };
        if (part.what == form::set || part.what == form::list) {
            weft_value out = tree_.array(part.parts, each);
            out.data = part.what == form::set ? "set" : "list";
            out.size = std::strlen(out.data);
            return out;
        }
        std::vector<std::pair<std::string_view, const member_tree*>> fields;
        fields.reserve(part.parts.size());
        for (const member_tree& one : part.parts) {
            if (!one.is_absent || one.is_optional) fields.emplace_back(one.name, &one);
        }
        return tree_.fields(fields,
                            [&](std::string_view, const member_tree* one) { return each(*one); });
    }

private:
    value_tree& tree_;
    std::vector<weft_value> containers_; // that members of the kind `any` hold
};

} // namespace

weft_value object_of(value_tree& tree,
                     const std::vector<std::pair<std::string_view, weft_value>>& parts) {
    return tree.fields(parts, [](std::string_view, const weft_value& part) { return part; });
}

weft_value record_of(value_tree& into, const stored_fields& from, const whole_shape& shape) {
    return record_reader(into).read(from, shape);
}

member_tree plain_data_of(const weft_value& from, std::size_t depth) {
    member_tree out;
    if (from.kind != WEFT_ARRAY && from.kind != WEFT_OBJECT) {
        const value lent = lent_value(from);
        out.content = lent; // a copy owns its text
        return out;
    }
    if (depth > limits::map_depth_max)
        throw error{errc::over_limit, "the record is nested more than " +
                                          std::to_string(limits::map_depth_max) + " deep"};
    bool is_object = from.kind == WEFT_OBJECT;
    out.what = is_object ? member_tree::form::dictionary : member_tree::form::list;
    for (std::size_t at = 0; at < from.count; ++at) {
        const weft_value& item = given(from.items, "items")[at];
        const weft_value* name = is_object ? &given(from.names, "names")[at] : nullptr;
        if (name != nullptr && name->kind == WEFT_NULL && item.kind == WEFT_INT) {
            out.identity = item.integer;
            continue;
        }
        member_tree& part = out.parts.emplace_back(plain_data_of(item, depth + 1));
        if (name == nullptr) continue;
        if (name->kind != WEFT_TEXT) misuse("the names of an object must be texts");
        part.name = data_of(*name);
    }
    return out;
}

weft_value value_of_member(value_tree& into, const member_tree& member) {
    return record_reader(into).value_of_part(member);
}

record_write::record_write(std::string_view key, weft_shape* of, const weft_value* as_read,
                           const weft_value* edited, weft_names named, std::uint32_t flags)
    : shape(find<shape_handle>(of)->shape), is_document((flags & WEFT_DOCUMENT) != 0),
      is_current((flags & WEFT_FOR_UPDATE) != 0), is_checked_first((flags & WEFT_CHECK_FIRST) != 0),
      may_create((flags & WEFT_CREATE) != 0) {
    checked_flags(flags, WEFT_DOCUMENT | WEFT_FOR_UPDATE | WEFT_CHECK_FIRST | WEFT_CREATE);
    if (is_current && !is_in_transaction())
        misuse("WEFT_FOR_UPDATE is for a record that was read in the same weft_transact");
    const std::string place = shown({&key, 1});
    if (as_read != nullptr)
        before = must(fit_to_shape(shape->top, plain_data_of(*as_read), place, true));
    after =
        must(fit_to_shape(shape->top, plain_data_of(*given(edited, "the edited record")), place));
    for (const std::string& name : texts_of(named)) {
        auto member = std::ranges::find(after.parts, name, &member_tree::name);
        if (member == after.parts.end()) misuse("the shape has no member '" + name + "'");
        member->is_named = true;
    }
}

result<void> record_write::check(const untyped_handle& at) const {
    return at.check_record(before ? &*before : nullptr, after,
                           {.is_document = is_document, .may_create = may_create});
}

void record_write::apply(const untyped_handle& at) const {
    must(at.write_record(
        before ? &*before : nullptr, after,
        {.is_current = is_current, .is_document = is_document, .may_create = may_create}));
}

extern "C" weft_code weft_shape_new(const char* json, weft_shape** out) {
    return guarded([&] {
        given(out, "out");
        auto handle = std::make_shared<shape_handle>();
        handle->shape = must(parse_shape(given(json, "the shape")));
        *out = static_cast<weft_shape*>(hand_out(handle));
    });
}

extern "C" weft_code weft_read(weft_replica* replica, weft_names path, weft_shape* shape,
                               uint32_t flags, const weft_value** out) {
    return guarded([&] {
        given(out, "out");
        auto by = find<shape_handle>(shape)->shape;
        bool for_update = checked_flags(flags, WEFT_FOR_UPDATE) != 0;
        transaction* part = open_part(replica);
        std::optional<replica_call> call;
        std::optional<transaction::blind_reads> of_own_record;
        if (part == nullptr) call.emplace(replica);
        if (part != nullptr && for_update) of_own_record.emplace(*part);
        std::vector<std::string_view> names;
        for (weft_names at = path; at != nullptr && *at != nullptr; ++at) names.emplace_back(*at);
        place_below place = place_of(
            part != nullptr ? static_cast<const object_scope&>(*part) : call->area(), names);
        if (place.is_value)
            throw error{errc::wrong_type,
                        "that element of " + place.at.place() + " is a value, and no object"};
        auto tree = std::make_shared<value_tree>();
        bool is_there = must(place.at.read_record([&](const stored_fields& fields) {
            tree->root = record_reader(*tree).read(fields, *by);
        }));
        weft_value* address = &tree->root;
        *out =
            is_there ? static_cast<const weft_value*>(hand_out(std::move(tree), address)) : nullptr;
    });
}

extern "C" weft_code weft_last_write(weft_replica* replica, const char* key, weft_shape* shape,
                                     const char* member, const weft_value** out) {
    return guarded([&] {
        given(out, "out");
        auto by = find<shape_handle>(shape)->shape;
        replica_call call(replica);
        const auto path = stored_members_at(must(path_named(by->top, given(member, "the member"))));
        const auto stamp =
            must(last_write_of(weak_replica(call.area()), given(key, "the key"), path));
        *out = !stamp ? nullptr : hand_out_value([&](value_tree& tree) {
            const value time = value::of_time_ms(stamp->time.time_since_epoch().count());
            return object_of(tree,
                             {{"member", tree.text(stamp->member)}, {"time", tree.scalar(time)}});
        });
    });
}

extern "C" weft_code weft_field_writers(weft_replica* replica, const char* key, const char* field,
                                        uint32_t* out) {
    return guarded([&] {
        given(out, "out");
        const transaction* part = open_part(replica);
        std::optional<replica_call> call;
        if (part == nullptr) call.emplace(replica);
        const field_writers found = must(
            writers_of(part != nullptr ? static_cast<const object_scope&>(*part) : call->area(),
                       given(key, "the key"), given(field, "the field")));
        *out = (found.has_member ? unsigned{WEFT_BY_MEMBER} : 0U) |
               (found.has_device ? unsigned{WEFT_BY_DEVICE} : 0U);
    });
}

} // namespace weft::c
