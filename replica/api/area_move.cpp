#include "replica/api/area_move.hpp"

#include "base/name_list.hpp"
#include "base/plain_text.hpp"
#include "base/reserved_key.hpp"
#include "replica/api/member_loop.hpp"
#include "replica/api/moved_attachments.hpp"
#include "replica/api/unheard_writers.hpp"
#include "replica/history/undo_plan.hpp"
#include "replica/state/copy_notes.hpp"
#include "replica/state/object_content.hpp"
#include "replica/state/shown_objects.hpp"

#include <algorithm>
#include <set>

namespace weft {
namespace {

// A batch ends with the key that exceeds one of these limits, so that other writers get their turn.
constexpr std::size_t moved_parts_at_once = 10'000;
constexpr std::size_t moved_bytes_at_once = 1U << 20U;
constexpr std::uint64_t moved_file_bytes_at_once = 64U << 20U;

// Writes objects of one state anew in a transaction of another area.
class object_copier {
public:
    object_copier(const state_view& from, const transaction& to, std::vector<copied_object>& copied)
        : from_(from), to_(to), copied_(copied) {}

    result<void> copy_key(std::string_view key, std::string_view new_key) {
        old_path_ = {std::string(key)};
        new_path_ = {std::string(new_key)};
        untyped_handle target = to_.untyped(new_key);
        result<void> done;
        if (from_.objects.creations_of(key) != nullptr)
            done = target.as(type_id{type_kind::remove_wins_map}).put({});
        if (done) done = copy_named(from_.objects.root_of(key), target);
        std::int64_t moment_ms = from_.objects.moment_of(key);
        return done && moment_ms != never_ms ? target.expire_at(moment_ms) : done;
    }

    std::size_t parts = 0;
    std::size_t bytes = 0;

private:
    // All objects that have the last name of the path.
    result<void> copy_named(const map_store& around, const untyped_handle& target) {
        const std::string name = old_path_.back();
        bytes += name.size();
        const std::vector<std::string> owned(old_path_.begin(), old_path_.end() - 1);
        const std::vector<std::string_view> above = path_views(owned);
        const auto& all = around.children();
        for (auto at = all.lower_bound(child_ref{name, before_all_types});
             at != all.end() && at->key.name() == name; ++at) {
            type_id type = at->key.type();
            if (!is_shown(*at, above, &from_.conflicts)) continue;
            ++parts;
            if (is_sequence(type.kind)) copied_.push_back({new_path_, type, 0});
            if (is_plain_counter(type.kind))
                copied_.push_back(
                    {new_path_, type, {}, origin_of(at->value.as<counter_store>(), false)});
            auto done = is_container(type.kind)        ? copy_map(at->value, target)
                        : type.kind == type_kind::list ? copy_list(around, at->value, target)
                        : type.kind == type_kind::text ? copy_text(at->value, target)
                                                       : copy_plain(at->value, type);
            if (!done) return done;
        }
        return {};
    }

    result<void> copy_child(const map_store& around, std::string_view name,
                            const untyped_handle& target) {
        old_path_.emplace_back(name);
        new_path_.push_back(target.name());
        auto done = copy_named(around, target);
        old_path_.pop_back();
        new_path_.pop_back();
        return done;
    }

    result<void> copy_map(const object& map, const untyped_handle& target) {
        const auto& fields = map.as<map_store>();
        std::optional<std::string_view> last;
        for (const auto& child : fields.children()) {
            std::string_view name = child.key.name();
            if (std::exchange(last, name) == name) continue;
            if (auto done = copy_child(fields, name, target.field(name)); !done) return done;
        }
        return {};
    }

    result<void> copy_text(const object& text, const untyped_handle& target) {
        std::vector<text_part> all = text_parts(text.as<sequence_store>().items());
        for (const text_part& part : all) bytes += part.text.size() + part.embedded.content_bytes();
        parts += all.size();
        untyped_handle made = target.as(type_id{type_kind::text});
        return all.empty() ? made.set(value(std::string_view())) : made.set_parts(all);
    }

    // An object in a list is named after its element, so it gets a new name.
    result<void> copy_list(const map_store& around, const object& list,
                           const untyped_handle& target) {
        untyped_handle made = target.as(type_id{type_kind::list});
        const object* objects = around.find({old_path_.back(), {type_kind::list_objects}});
        std::vector<value> waiting; // plain values are inserted together
        auto insert_waiting = [&] {
            return waiting.empty() ? result<void>()
                                   : made.insert({}, std::exchange(waiting, {}), json_as::values);
        };
        auto copy_element = [&](const value& element) -> result<void> {
            ++parts;
            auto name = element.as_object();
            if (!name) {
                bytes += element.content_bytes();
                waiting.push_back(element);
                return {};
            }
            if (auto done = insert_waiting(); !done) return done;
            auto fresh = made.insert_object({}, static_cast<type_kind>(type_in_object_name(*name)));
            if (!fresh) return fail(fresh.error());
            if (objects == nullptr) return {};
            return copy_child(objects->as<map_store>(), *name, *fresh);
        };
        result<void> done = made.add({}); // also an empty list is made
        std::vector<std::uint32_t> moved;
        std::uint32_t position = 0;
        content_of_list(&list, objects, path_views(old_path_), &from_.conflicts)
            .for_each(0, [&](item_id item, std::string_view character, const value* element) {
                if (is_moved(item, element)) moved.push_back(position);
                ++position;
                if (done) done = copy_element(element == nullptr ? value(character) : *element);
                return done.has_value();
            });
        if (done) done = insert_waiting();
        return done ? made.mark_as_moved(moved) : done;
    }

    // A register, counter, flag or set.
    result<void> copy_plain(const object& there, type_id type) {
        if (is_register(type.kind) && reads_several(there, type)) {
            return fail(errc::wrong_type,
                        "a register in it holds several values, and a copy would hold one: write "
                        "one value there first");
        }
        undo_plan way;
        make_undo_plan(old_path_, type, {.then = &there}, {}, from_.conflicts, way);
        std::vector<std::string_view> path = path_views(new_path_);
        for (const back_step& step : way.steps) {
            ++parts;
            bytes += step.argument.content_bytes();
            if (auto done = to_.apply(step.at(path)); !done) return done;
        }
        return {};
    }

    [[nodiscard]] bool reads_several(const object& there, type_id type) const {
        const auto& writes = there.as<register_store<value>>();
        if (auto ruled = from_.conflicts.read(path_views(old_path_), type, writes))
            return ruled->values.size() > 1;
        if (type.kind != type_kind::mv_register) return false;
        const auto* newest = latest(writes);
        return std::any_of(writes.begin(), writes.end(), [&](const auto& one) {
            return is_present(one.payload.content) &&
                   one.payload.content != newest->payload.content;
        });
    }

    const state_view& from_;
    const transaction& to_;
    std::vector<copied_object>& copied_; // what adds up
    std::vector<std::string> old_path_;
    std::vector<std::string> new_path_;
};

bool has_objects_in_list(const object& here, type_id type) {
    const auto* map = std::get_if<map_store>(&here.data());
    return map != nullptr && std::ranges::any_of(map->children(), [&](const auto& child) {
               return type.kind == type_kind::list_objects
                          ? child.value.live()
                          : has_objects_in_list(child.value, child.key.type());
           });
}

// A move would undo a renewal of such a key, or hide a write into such an object, that is not here yet.
bool may_lose_unseen_edits(const keyspace& state, std::string_view key) {
    const auto& all = state.root_of(key).children();
    for (auto at = all.lower_bound(child_ref{key, before_all_types});
         at != all.end() && at->key.name() == key; ++at) {
        if (has_objects_in_list(at->value, at->key.type())) return true;
    }
    return state.moment_of(key) != never_ms;
}

// Who may have edits of one area that are not here. To ask them takes a round trip, so a batch does it only
// once it has met a key for which that matters.
struct unheard_in_area {
    writer_check check;
    std::vector<std::string> names = {};
    bool must_ask = false; // the try at the batch does not count

    result<void> find(replica& area) {
        check.asks = std::exchange(must_ask, false) || check.asks;
        return unheard_writers(area, check).map([&](auto found) { names = std::move(found); });
    }
    [[nodiscard]] bool hinder() {
        must_ask = names.empty() && !check.asks;
        return !names.empty();
    }
};

struct unheard_holders {
    unheard_in_area of_old;
    unheard_in_area of_new;

    [[nodiscard]] bool must_ask() const { return of_old.must_ask || of_new.must_ask; }
};

error waits_for(const std::vector<std::string>& holders, const std::string& what,
                const std::string& way_out =
                    ". With --force it moves now, and their late edits go to the audit trail") {
    if (is_device_name(holders.front())) {
        constexpr std::size_t named_max = 10;
        return {errc::unreachable, what + ", and " + first_names(holders, named_max) +
                                       " may have edited it: move it when those devices are linked "
                                       "with this member and have caught up" +
                                       way_out};
    }
    return {errc::unreachable, what + ", and '" + holders.front() +
                                   "' may have edited it: move it when all holders are linked with "
                                   "this member or reached through others, and have caught up"};
}

// One try at a batch, inside its transaction.
class batch_mover {
public:
    batch_mover(const area_move& what, unheard_holders& unheard, moved_attachments& files,
                std::size_t keys_max)
        : what_(what), unheard_(unheard), files_(files), keys_max_(keys_max) {}

    result<void> move(transaction& from, transaction& to) {
        auto done = move_keys(from, to);
        return done ? to.note_copies(copied_) : done;
    }

    moved_batch batch;
    std::size_t looked_at = 0;            // keys that moved or were left
    std::optional<std::string> failed_at; // the key that failed the transaction

private:
    result<void> move_keys(transaction& from, transaction& to) {
        for (std::string last = what_.after;;) {
            auto key = key_behind(from, last);
            if (!key) return {};
            bool full = looked_at == keys_max_ || parts_ >= moved_parts_at_once ||
                        batch.bytes >= moved_bytes_at_once ||
                        file_bytes_ >= moved_file_bytes_at_once;
            if (full) {
                batch.next = std::move(last);
                return {};
            }
            last = *key;
            auto why = hindrance(from, to, *key);
            if (unheard_.must_ask()) return {};
            if (why) {
                batch.left.push_back({*key, std::move(*why)});
            } else if (auto done = move_key(from, to, *key); !done) {
                failed_at = *key;
                return done;
            }
            ++looked_at;
        }
    }

    [[nodiscard]] std::string_view new_key(std::string_view key) const {
        return key.substr(what_.strip_prefix ? what_.prefix.size() : 0);
    }

    static void look(const transaction& in, const std::function<void(const state_view&)>& see) {
        (void)in.untyped("-").inspect([&](const state_view& state, auto) { see(state); });
    }

    [[nodiscard]] std::optional<std::string> key_behind(const transaction& from,
                                                        std::string_view last) const {
        std::optional<std::string> out;
        look(from, [&](const state_view& state) {
            std::string_view first =
                std::max<std::string_view>(what_.key ? *what_.key : what_.prefix, last);
            for (auto at = key_cursor::with_prefix(state.objects, what_.prefix, first); at && !out;
                 ++at) {
                std::string_view key = at->key.name();
                if (what_.key && key != *what_.key) break;
                if (is_shown(*at, {}, &state.conflicts) && !is_reserved(key) && key > last)
                    out = key;
            }
        });
        return out;
    }

    // Why a key stays, as far as that is known before anything is written.
    [[nodiscard]] std::optional<error> hindrance(const transaction& from, const transaction& to,
                                                 std::string_view key) const {
        std::optional<error> out;
        look(from, [&](const state_view& state) {
            std::string_view path[] = {key};
            auto note_waiting = [&](const conflict_index::place& where, const open_conflict& one) {
                // A clash of types moves along, because each of its objects does.
                if (where.path.front() == key && where.type != conflict_index::whole_name &&
                    one.waits())
                    out = {errc::outdated, "a conflict waits for a person: settle it first"};
                return where.path.front() == key;
            };
            if (state.conflicts.has_conflicts(key))
                state.conflicts.for_each({{std::string(key)}, conflict_index::whole_name}, false,
                                         note_waiting);
            if (what_.if_synced && unheard_.of_old.hinder()) {
                out = waits_for(unheard_.of_old.names, "it is to move only if synced", "");
            } else if (may_lose_unseen_edits(state.objects, key) && unheard_.of_old.hinder()) {
                out = waits_for(unheard_.of_old.names, "it has an expiry, or objects in a list");
            }
            if (state.objects.find(path, {type_kind::bounded_counter}) != nullptr)
                out = {errc::wrong_type, "a bounded counter cannot be removed"};
            if (auto named = files_.of_key(state.objects, key); !named) out = named.error();
        });
        if (out) return out;
        if (new_key(key).empty())
            return error{errc::invalid_argument, "nothing is left of the key without the prefix"};
        look(to, [&](const state_view& state) {
            std::string_view path[] = {new_key(key)};
            if (state.objects.is_hidden(path[0]) && unheard_.of_new.hinder())
                out = waits_for(unheard_.of_new.names,
                                "the other area hides an expired or moved object of that name");
            if (shown_types(state, path).empty()) return;
            out = {errc::outdated, "the other area has the key '" + std::string(path[0]) +
                                       "' already: delete one of the two"};
        });
        return out;
    }

    result<void> move_key(const transaction& from, const transaction& to, const std::string& key) {
        result<void> done;
        bool is_document = false;
        std::vector<type_id> types;
        look(from, [&](const state_view& state) {
            std::string_view path[] = {key};
            is_document = state.objects.creations_of(key) != nullptr;
            types = shown_types(state, path);
            object_copier copier(state, to, copied_);
            done = copier.copy_key(key, new_key(key));
            parts_ += copier.parts;
            batch.bytes += copier.bytes;
            const auto named = files_.of_key(state.objects, key);
            for (const attachment_entry& file : *named) {
                file_bytes_ += file.size;
                if (done) done = files_.list(file, key, std::string(new_key(key)));
            }
        });
        // An edit that is not here yet stays in the old area.
        std::string_view path[] = {key};
        if (done && is_document)
            done = from.apply(operation_at(path, type_kind::map, action::retract));
        for (type_id type : types) {
            if (done && !(is_document && type.kind == type_kind::map))
                done = from.untyped(key).as(type).remove();
        }
        if (done) ++batch.keys;
        return done;
    }

    const area_move& what_;
    unheard_holders& unheard_;
    moved_attachments& files_;
    std::uint64_t file_bytes_ = 0;
    std::size_t keys_max_;
    std::size_t parts_ = 0; // that were written
    std::vector<copied_object> copied_;
};

} // namespace

result<moved_batch> move_to_area(replica& from, const area_move& what) {
    if (what.to == from.area_name())
        return fail(errc::invalid_argument, "the keys are in that area already: name another");
    if (what.key && (what.key->empty() || !what.key->starts_with(what.prefix)))
        return fail(errc::invalid_argument,
                    "the key to move is empty, or does not have the prefix");
    auto target = from.open_area(what.to);
    if (!target) return fail(target.error());
    for (const replica* area : {&from, target->get()}) {
        if (auto here = area->check_synced(); !here) return fail(here.error());
    }
    moved_attachments files(from, **target, what.dry_run);
    unheard_holders unheard{.of_old = {{.with_devices = !what.force, .asks = what.if_synced}},
                            .of_new = {{.with_devices = !what.force}}};
    for (std::size_t keys_max = std::max<std::size_t>(what.keys_max, 1);;) {
        // For each try, because files take time. The old area comes last, so its answer is the freshest.
        if (auto found = unheard.of_new.find(**target); !found) return fail(found.error());
        if (auto found = unheard.of_old.find(from); !found) return fail(found.error());
        batch_mover mover(what, unheard, files, keys_max);
        bool rolled_back = false;
        auto done = from.transact(std::vector{what.to}, [&](transaction& t) -> result<void> {
            if (auto moved = mover.move(t, t.area(what.to)); !moved) return moved;
            rolled_back =
                what.dry_run || mover.batch.keys == 0 || files.has_uncopied() || unheard.must_ask();
            return rolled_back ? fail(errc::aborted, "nothing is to be written") : result<void>();
        });
        if (rolled_back && (files.has_uncopied() || unheard.must_ask())) {
            files.copy();
            continue;
        }
        if (rolled_back && what.key && mover.looked_at == 0)
            return fail(errc::not_found,
                        "no key '" + *what.key + "' in " +
                            (from.area_name().empty() ? "the common area"
                                                      : "area '" + from.area_name() + "'"));
        if (done) mover.batch.change = *done;
        if (done || rolled_back) return std::move(mover.batch);
        errc why = done.error().code;
        bool is_of_key =
            why == errc::over_limit || why == errc::wrong_type || why == errc::invalid_argument;
        if (!mover.failed_at || !is_of_key) return fail(done.error());
        // The keys before the failed key move now. The failed key begins the next batch.
        if (mover.batch.keys > 0) {
            keys_max = mover.looked_at;
            continue;
        }
        mover.batch.bytes = 0;
        mover.batch.left.push_back({*mover.failed_at, done.error()});
        if (!what.key) mover.batch.next = mover.failed_at;
        return std::move(mover.batch);
    }
}

} // namespace weft
