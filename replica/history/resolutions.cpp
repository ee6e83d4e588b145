#include "replica/history/resolutions.hpp"

#include "base/check.hpp"
#include "base/limits.hpp"
#include "base/reserved_key.hpp"
#include "crdt/sequence/sequence_edit.hpp"
#include "replica/state/hidden_counters.hpp"
#include "replica/state/object_content.hpp"

#include <array>

namespace weft {
namespace {

// The operation that notes who settled a conflict. The caller gives it its argument.
operation resolving(std::span<const std::string_view> path, type_id type, conflict_kind kind,
                    const std::string& who) {
    operation out;
    out.path = path;
    out.type = type;
    out.what = action::resolve;
    out.extra = std::make_unique<operation_extra>();
    out.extra->who = who;
    out.extra->settles = kind;
    return out;
}

} // namespace

resolutions::resolutions(const engine_options& options, const own_ids& ids, const arbiter& arbiter,
                         history& history, local_changes& changes, copy_keeper& copies)
    : options_(options), ids_(ids), arbiter_(arbiter), history_(history), changes_(changes),
      copies_(copies) {}

struct resolutions::piece {
    std::vector<std::string> path;
    type_id type;
    action what{};
    value content;
    std::int64_t amount = 0; // of a counter
};

result<void> resolutions::resolve(const conflict& seen, const resolution& how) {
    WEFT_CHECK(history_.own().is_open());
    if (seen.path.empty()) return fail(errc::invalid_argument, "the conflict's path is empty");
    if (how.take && how.content)
        return fail(errc::invalid_argument, "take a sibling, or give a value: not both");
    bool clash = seen.kind == conflict_kind::type_clash;
    std::vector<std::string_view> path = path_views(seen.path);
    history_.apply_pending();
    auto now = arbiter_.conflicts().conflict_at(history_.objects(), path,
                                                clash ? conflict_index::whole_name : seen.type);
    if (now) now = conflict_index::shown(history_.objects(), std::move(*now));
    if (!now || !same_siblings(now->what, seen)) {
        return fail(errc::outdated,
                    to_string(seen.type) + " '" + seen.path.back() +
                        (now ? "' has other siblings by now" : "' is in no conflict any more") +
                        "; look again");
    }
    const sibling* taken = nullptr;
    for (const sibling& s : now->what.siblings) {
        if (how.take && s.at == *how.take) taken = &s;
    }
    if (how.take && taken == nullptr)
        return fail(errc::not_found, "no sibling " + to_string(*how.take) + "; look again");
    if (clash) return resolve_clash(now->what, how);
    if (seen.type.kind == type_kind::bounded_counter) return resolve_creations(now->what, how);

    if (now->is_of_copies()) {
        if (auto done = copies_.settle(now->what, how); !done || is_sequence(seen.type.kind))
            return done;
    }

    operation settles =
        resolving(path, seen.type, seen.kind, how.who.empty() ? options_.name : how.who);
    if (is_plain_counter(seen.type.kind)) {
        const std::optional<value>& chosen =
            now->is_of_copies() && taken != nullptr ? taken->content : how.content;
        auto wanted = chosen ? chosen->as_int() : std::nullopt;
        if (!wanted) {
            return fail(
                errc::invalid_argument,
                now->is_of_copies()
                    ? "copies of a counter are settled by taking one, or with a whole number"
                    : "a counter beyond its bound must be settled with a whole number");
        }
        auto done = check_bound(path, seen.type, *wanted);
        if (done) done = set_counter(path, seen.type, *wanted);
        copied_object copy{seen.path, seen.type};
        if (how.content) copy.origin = 0;
        if (done) done = copies_.note({&copy, 1});
        settles.argument = *wanted;
        return !done || now->is_of_copies() ? done : changes_.apply(std::move(settles));
    }
    settles.argument = value::absent();
    if (taken != nullptr && taken->content) settles.argument = *taken->content;
    if (how.content) settles.argument = *how.content;
    if (is_present(settles.argument)) {
        if (auto within = check_bound(path, seen.type, settles.argument); !within) return within;
    }
    return changes_.apply(std::move(settles));
}

// A value that settles a conflict must be within the bound of the rule.
result<void> resolutions::check_bound(std::span<const std::string_view> path, type_id type,
                                      const value& chosen) const {
    const rule* by = arbiter_.conflicts().rules().find(path, type);
    std::string why = by == nullptr ? std::string() : by->outside(chosen);
    if (why.empty()) return {};
    return fail(errc::bound_exceeded, to_string(type) + " '" + std::string(path.back()) +
                                          "' cannot be settled with that value: " + why);
}

// Resets the counter, and adds the amount that it shall have. That is a copy, which the caller notes.
result<void> resolutions::set_counter(std::span<const std::string_view> path, type_id type,
                                      std::int64_t amount) {
    const object* there = history_.objects().find_record(path, type);
    std::string where = to_string(type) + " '" + std::string(path.back()) + "' ";
    if (type.kind == type_kind::grow_counter && amount < 0)
        return fail(errc::invalid_argument, where + "cannot be below 0");
    if (there != nullptr && there->as<counter_store>().would_overflow(ids_.id(), amount))
        return fail(errc::over_limit, where + "would take this replica's sum beyond 64 bits");
    operation one;
    one.path = path;
    one.type = type;
    one.what = action::reset;
    if (auto done = changes_.apply(std::move(one)); !done) return done;
    one = {};
    one.path = path;
    one.type = type;
    one.what = action::increment;
    one.amount = amount;
    return changes_.apply(std::move(one));
}

// Gathers the operations that write an object again as it reads now, with everything below it.
result<void> resolutions::find_content(const object& here, type_id type,
                                       std::vector<std::string>& path,
                                       std::vector<piece>& out) const {
    result<void> fits; // over_limit once it is more than one change can hold
    auto add = [&](action what, value content, std::int64_t amount = 0) {
        if (fits && out.size() == limits::change_operations_max) {
            fits = fail(errc::over_limit,
                        "the chosen object is too large to be written again in one change, limit " +
                            std::to_string(limits::change_operations_max) +
                            " parts; remove the other types instead");
        }
        if (fits) out.push_back({path, type, what, std::move(content), amount});
    };
    if (const auto* map = std::get_if<map_store>(&here.data())) {
        for (const auto& child : map->children()) {
            if (!child.value.live() && child.key.type().kind != type_kind::list_objects) continue;
            path.emplace_back(child.key.name());
            auto done = find_content(child.value, child.key.type(), path, out);
            path.pop_back();
            if (!done) return done;
        }
    } else if (const auto* writes = here.writes()) {
        auto views = path_views(path);
        auto open = writes->size() > 1
                        ? arbiter_.conflicts().conflict_at(history_.objects(), views, type)
                        : std::nullopt;
        auto ruled = arbiter_.conflicts().read(views, type, *writes);
        bool several = ruled && ruled->values.size() > 1 && type.kind == type_kind::mv_register;
        if (several || (open && open->waits())) {
            return fail(errc::invalid_argument, to_string(type) + " '" + path.back() +
                                                    "' has several values itself: settle those "
                                                    "first");
        }
        bool as_plain = !ruled || ruled->values.size() > 1;
        const auto* newest = latest<value>(*writes);
        if (as_plain && newest != nullptr) add(action::write, newest->payload.content);
        if (!as_plain && !ruled->values.empty()) add(action::write, ruled->values.front());
    } else if (const auto* items = std::get_if<sequence_store>(&here.data())) {
        // Written again, its items would stand twice where two people take it. An empty insertion only keeps
        // the object, so that the clash shows again where somebody else has dropped it.
        item_run nothing;
        nothing.first = {author_of(ids_.id()), items->items().next_clock(author_of(ids_.id()))};
        byte_writer edit;
        encode_insertion(edit, nothing, goes_on(items->items(), nothing));
        add(action::insert, value::of_bytes(edit.view()));
    } else if (const auto* rows = std::get_if<counter_store>(&here.data())) {
        add(action::increment, {}, rows->read());
    } else if (std::holds_alternative<flag_store>(here.data())) {
        add(flag_is_on(here, type.kind) ? action::enable : action::disable, {});
    } else if (const auto* adds = std::get_if<add_wins_store<value>>(&here.data())) {
        for (const auto& e : *adds) {
            if (!fits) break;
            add(action::add, e.key);
        }
    } else if (const auto* both = std::get_if<remove_wins_elements>(&here.data())) {
        for (const auto& e : both->marks()) {
            if (!fits) break;
            if (all_enabled(e.value)) add(action::add, e.key);
        }
    }
    return fits;
}

// It books nothing: two people who did so at once would create the missing rights twice.
result<void> resolutions::resolve_creations(const conflict& seen, const resolution& how) {
    const std::string_view key = seen.path.front();
    if (how.take != seen.siblings.front().at) {
        return fail(errc::invalid_argument,
                    "bounded_counter '" + std::string(key) +
                        "' was created several times at once, and only the first sibling counts. "
                        "Take that one, and add what it lacks with an increment");
    }
    const std::array path{settled_counters_key, key};
    operation settles = resolving(path, {type_kind::lww_register}, seen.kind,
                                  how.who.empty() ? options_.name : how.who);
    settles.argument =
        mark_of_hidden(history_.objects().find({&key, 1}, seen.type)->as<bounded_store>());
    return changes_.apply_reserved(std::move(settles));
}

// Removes the other types under the name, and writes the chosen one again. So it survives if somebody else
// chooses another type at the same time, and removes this one.
result<void> resolutions::resolve_clash(const conflict& seen, const resolution& how) {
    if (!how.take) {
        return fail(errc::invalid_argument, "a type clash can only be settled by taking one of the "
                                            "types; its content can be written afterwards");
    }
    std::vector<std::string_view> path = path_views(seen.path);
    std::vector<type_id> types = history_.objects().types_at(path);
    type_id chosen = types.at(static_cast<std::size_t>(how.take->counter) - 1);
    std::vector<piece> content;
    std::vector<std::string> at = seen.path;
    if (auto found = find_content(*history_.objects().find(path, chosen), chosen, at, content);
        !found)
        return found;
    std::vector<copied_object> counters;
    for (piece& each : content) {
        std::vector<std::string_view> where = path_views(each.path);
        if (is_plain_counter(each.type.kind)) {
            if (auto done = set_counter(where, each.type, each.amount); !done) return done;
            counters.push_back({each.path, each.type});
            continue;
        }
        operation again;
        again.path = where;
        again.type = each.type;
        again.what = each.what;
        again.argument = std::move(each.content);
        if (auto done = changes_.apply(std::move(again)); !done) return done;
    }
    if (auto noted = copies_.note(counters); !noted) return noted;
    for (type_id other : types) {
        if (other == chosen) continue;
        operation removal;
        removal.path = path;
        removal.type = other;
        removal.what = action::remove;
        if (auto done = changes_.apply(std::move(removal)); !done) return done;
    }
    // Notes who settled it, and which type they took. On a map that changes no content.
    operation settles = resolving(path, {type_kind::map}, conflict_kind::type_clash,
                                  how.who.empty() ? options_.name : how.who);
    settles.argument = value(to_string(chosen));
    return changes_.apply(std::move(settles));
}

} // namespace weft
