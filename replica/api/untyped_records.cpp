// The calls of untyped_handle that take a map as a whole record.
#include "crdt/json_array.hpp"
#include "replica/api/new_record.hpp"
#include "replica/api/untyped.hpp"
#include "replica/state/object_content.hpp"
#include "replica/structs/merging.hpp"
#include "replica/structs/stored_content.hpp"

namespace weft {
namespace {

// Calls `visit` with the map at `path`, or with the JSON object that a register holds there. False if nothing
// is there; wrong_type if something else is.
result<bool> visit_record(const state_view& now, std::span<const std::string_view> path,
                          std::optional<element_fragment>* left_out,
                          const std::function<void(const stored_fields&, bool is_map)>& visit) {
    std::optional<unreadable_object> failure;
    const map_view map = find_shown_map(now, path);
    const stored_fields fields(map, path, &now.conflicts, failure, left_out);
    if (map) {
        visit(fields, true);
    } else {
        std::vector<type_id> types = shown_types(now, path);
        if (types.empty()) {
            // An element of a list is there without content, too.
            if (!is_object_name(path.back()) || !is_in_shown_elements(now, path)) return false;
            visit(fields, true);
            return true;
        }
        const object& there = *now.objects.find(path, types.front());
        auto content = there.writes() == nullptr
                           ? std::nullopt
                           : one_value_in(there, path, types.front(), now.conflicts);
        auto opened = fields.opened(content.value_or(value()));
        if (!opened)
            return fail(errc::wrong_type,
                        shown(path) + " holds a " + to_string(types.front()) + ", and no map");
        visit(*opened, false);
    }
    if (failure) return fail(failure->why());
    return true;
}

error not_known_yet(const std::string& place) {
    return {errc::not_here_yet,
            "nothing under " + place + " yet: this replica awaits the state of its peers"};
}

bool holds_nothing(const member_tree& part) {
    return part.is_absent ||
           (!part.is_whole && part.what != member_tree::form::value &&
            part.what != member_tree::form::list && std::ranges::all_of(part.parts, holds_nothing));
}

enum class record_step : std::uint8_t { nothing, create, update };

result<record_step> plan_record(const store_access& all, const object_path& where,
                                const member_tree* before, const member_tree& after,
                                record_writing how) {
    object_path::parts path(where);
    bool is_document = how.is_document;
    result<bool> is_there = false;
    bool is_value = false;
    bool is_same = false;
    bool awaits_state = false;
    auto was_read = all.read([&](const state_view& now) {
        awaits_state = now.awaits_state;
        is_document = is_document || now.objects.is_document(where.key());
        is_there = visit_record(now, path, nullptr, [&](const stored_fields& fields, bool is_map) {
            is_value = !is_map;
            is_same = is_value && (before == nullptr ? is_stored_map(fields, after)
                                                     : is_same_content(*before, after));
        });
    });
    if (!was_read || !is_there) return fail(was_read ? is_there.error() : was_read.error());
    if (is_same) return record_step::nothing;
    if (is_value) return fail(json_value_refusal(path));
    if (!*is_there && before != nullptr) {
        if (awaits_state) return fail(not_known_yet(shown(path)));
        if (!how.may_create)
            return fail(errc::not_found, shown(path) + " is not there, or was deleted");
    }
    if (std::span<const std::string_view>(path).size() == 1 && !is_document && holds_nothing(after))
        return fail(errc::invalid_argument,
                    shown(path) +
                        ": all fields are empty, and an empty map is not stored; use documents");
    return *is_there ? record_step::update : record_step::create;
}

// A JSON object becomes a map, and an array of objects a list of maps.
bool has_maps(const value& content) {
    auto text = content.as_json();
    if (!text || text->front() == '{') return text.has_value();
    auto elements = elements_of_json(content).value_or(std::vector<value>());
    return !elements.empty() && std::ranges::all_of(elements, [](const value& one) {
        return one.as_json().value_or("").starts_with('{');
    });
}

result<void> write_as_maps(const untyped_handle& at, const value& content) {
    if (!has_maps(content)) return at.set(content);
    if (auto fields = fields_of_json(content)) {
        for (const auto& [name, one] : *fields) {
            if (auto done = write_as_maps(at.field(name), one); !done) return done;
        }
        return {};
    }
    for (const value& one : elements_of_json(content).value_or(std::vector<value>())) {
        auto element = at.insert_object({}, type_kind::map);
        if (auto done = element ? write_as_maps(*element, one) : fail(element.error()); !done)
            return done;
    }
    return {};
}

} // namespace

result<bool>
untyped_handle::read_record(const std::function<void(const stored_fields&)>& visit) const {
    result<bool> out = false;
    std::optional<element_fragment> left_out;
    auto was_read = inspect([&](const state_view& now, std::span<const std::string_view> path) {
        out = visit_record(now, path, &left_out,
                           [&](const stored_fields& fields, bool) { visit(fields); });
        if (out && !*out && now.awaits_state) out = fail(not_known_yet(place()));
    });
    struct_codec::report(*access_, left_out);
    return was_read ? out : fail(was_read.error());
}

result<void> untyped_handle::write_record(const member_tree* before, const member_tree& after,
                                          record_writing how) const {
    return access_->together([&](store_access& all) -> result<void> {
        auto step = plan_record(all, path_, before, after, how);
        if (!step) return fail(step.error());
        if (*step == record_step::nothing) return {};
        if (*step == record_step::create && before == nullptr &&
            put_new_record(all, path_, after, how.is_document))
            return {};
        if (*step == record_step::create && how.is_document) {
            if (auto made = create_document(all, path_); !made) return made;
        }
        return write_members(all, path_, before, after,
                             how.is_current || (*step == record_step::create && before != nullptr));
    });
}

result<void> untyped_handle::check_record(const member_tree* before, const member_tree& after,
                                          record_writing how) const {
    auto step = plan_record(*access_, path_, before, after, how);
    return step ? result<void>() : fail(step.error());
}

result<bool> untyped_handle::has_place() const {
    bool out = false;
    auto was_read = inspect([&](const state_view& now, std::span<const std::string_view> path) {
        std::optional<unreadable_object> failure;
        out = stored_fields(now.objects.find_map(path), path, &now.conflicts, failure).has_place();
    });
    return was_read ? result<bool>(out) : fail(was_read.error());
}

result<std::uint64_t> untyped_handle::convert_to_maps() const {
    std::uint64_t out = 0;
    auto done = access_->together([&](store_access& all) -> result<void> {
        const untyped_handle here(all, path_);
        std::optional<value> content;
        result<void> is_known;                                 // what others read in the register
        std::vector<std::string> below;                        // fields and objects
        std::vector<std::pair<std::uint64_t, value>> elements; // that are JSON objects
        std::int64_t moment_ms = never_ms;
        copied_object copy{{}, {type_kind::list}};
        auto was_read = here.inspect([&](const state_view& now,
                                         std::span<const std::string_view> path) {
            copy.path = owned_path(path);
            copy.first_clock = sequence_items_in(now.objects.find_record(path, copy.type))
                                   .next_clock(author_of(now.self));
            moment_ms = now.objects.moment_of(path_.key());
            if (const object* one = find_shown(now, path, {type_kind::lww_register})) {
                content = one_value_in(*one, path, {type_kind::lww_register}, now.conflicts);
                is_known =
                    now.conflicts.check_decidable(path, {type_kind::lww_register}, *one->writes());
            }
            if (const object* map = find_shown(now, path, {type_kind::map})) {
                for (const child_entry& child : map->as<map_store>().children()) {
                    if (child.value.live()) below.emplace_back(child.key.name());
                }
            }
            for (std::uint64_t at = 0; const value& one : content_of_list(now, path).elements()) {
                if (auto name = one.as_object()) below.emplace_back(*name);
                if (one.as_json().value_or("").starts_with('{')) elements.emplace_back(at, one);
                ++at;
            }
        });
        if (!was_read) return was_read;
        for (const std::string& name : below) {
            auto inner = here.field(name).convert_to_maps();
            if (!inner) return fail(inner.error());
            out += *inner;
        }
        for (const auto& [at, one] : elements) {
            auto element = here.insert_object(at, type_kind::map);
            result<void> written = element ? write_as_maps(*element, one) : fail(element.error());
            if (written) written = here.erase(at + 1, 1);
            if (!written) return written;
            ++out;
        }
        if (auto noted = elements.empty() ? result<void>() : all.note_copies({&copy, 1}); !noted)
            return noted;
        if (!content || !has_maps(*content) || is_object_name(path_.last())) return {};
        if (!is_known) return is_known;
        ++out;
        result<void> written = here.as(type_id{type_kind::lww_register}).remove();
        if (written) written = write_as_maps(here, *content);
        const bool is_array = content->as_json().value_or("").starts_with('[');
        copy = {std::move(copy.path), {is_array ? type_kind::list : type_kind::map}};
        if (written) written = all.note_copies({&copy, 1});
        if (!written || moment_ms == never_ms) return written;
        return untyped_handle(all, object_path().child(path_.key())).expire_at(moment_ms);
    });
    if (!done) return fail(done.error());
    return out;
}

} // namespace weft
