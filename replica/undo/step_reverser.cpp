#include "replica/undo/step_reverser.hpp"

#include "replica/history/reverts.hpp"
#include "replica/history/undo_plan.hpp"
#include "replica/state/attachment_table.hpp"
#include "replica/trees/kept_outline.hpp"
#include "replica/trees/stored_places.hpp"
#include "replica/trees/tree_editor.hpp"
#include "replica/undo/part_reading.hpp"

#include <algorithm>
#include <array>
#include <map>
#include <optional>
#include <set>
#include <utility>

namespace weft {
namespace {

using why_kept = kept_part::reason;

// The object at the first `depth` + 1 names of a part's path is gone.
struct loss {
    std::size_t depth = 0;
    why_kept why = why_kept::removed;
    bool is_heard = false; // as a removal, which each part knows of by itself
};

// A document that an undo writes again has a new creation, which succeeds the old one as a copy does an item.
constexpr type_id document_type{type_kind::remove_wins_map};
item_id item_of_creation(dot at) { return {author_of(at.replica), at.counter}; }

// Adds a write of each value in `hidden` that has lost against a removal, by a rule that keeps removals.
void add_beaten_writes(const object& hidden, type_id type, std::vector<std::string>& path,
                       undo_plan& to) {
    if (const auto* map = std::get_if<map_store>(&hidden.data())) {
        for (const child_entry& one : map->children()) {
            path.emplace_back(one.key.name());
            if (one.value.live()) add_beaten_writes(one.value, one.key.type(), path, to);
            path.pop_back();
        }
    } else if (const auto* newest =
                   hidden.writes() == nullptr ? nullptr : latest(*hidden.writes())) {
        to.steps.push_back({path, type, action::write, newest->payload.content});
    }
}

// The values of the concurrent writes of a register, a flag or an element of a set.
std::vector<value> siblings_in(const object* there, const std::optional<value>& element) {
    std::vector<value> out;
    if (there == nullptr) return out;
    if (const auto* writes = there->writes()) {
        for (const auto& one : *writes) out.push_back(one.payload.content);
    } else if (const auto* flag = std::get_if<flag_store>(&there->data())) {
        for (const auto& one : *flag) out.emplace_back(one.payload);
    } else if (const auto* adds = std::get_if<add_wins_store<value>>(&there->data())) {
        if (const dot_set* dots = adds->find(element.value_or(value())))
            out.resize(dots->size(), true);
    } else if (const flag_store* marks =
                   there->as<remove_wins_elements>().marks().find(element.value_or(value()))) {
        for (const auto& one : *marks) out.push_back(one.payload ? value(true) : value::absent());
    }
    return out;
}

// Whether no write, reset or removal has taken that increment away.
bool still_counts(const object& number, dot increment) {
    if (const auto* count = std::get_if<counter_store>(&number.data())) {
        const counter_store::row* own = count->find(increment.replica);
        return own != nullptr && own->reset_op < increment.counter;
    }
    return number.summed() != nullptr &&
           std::ranges::any_of(number.summed()->rows(), [&](const sum_row& row) {
               return row.replica == increment.replica && row.first_op <= increment.counter &&
                      increment.counter <= row.last_op && row.taken_op < increment.counter;
           });
}

// The items of a list that are not erased, by the objects that they name.
// None in a list without moves, where an object has only the item that created it.
std::vector<item_id> places_of_moved(const sequence& items, std::string_view object) {
    return items.has_moved_objects() ? items.items_naming(object) : std::vector<item_id>();
}

bool has_item(const std::vector<item_range>& ranges, item_id item) {
    return std::ranges::any_of(ranges, [&](const item_range& one) {
        return one.author == item.author && one.first <= item.clock && item.clock < one.end;
    });
}

// The undo of a move would replace a concurrent move or removal that has lost against it. Two removals agree.
std::optional<why_kept> why_of_beaten_move(const node_move& own, const object* places) {
    if (places == nullptr || places->writes()->size() < 2) return std::nullopt;
    for (const auto& write : *places->writes()) {
        const std::vector<node_place> stored = decode_places(write.payload.content);
        if (stored.empty() || is_quiet_place(write.payload.content) ||
            stored.front().is_same_spot(own.after) || stored.front().is_same_spot(own.before))
            continue;
        if (stored.front().parent != tree_trash) return why_kept::changed;
        if (own.after.parent != tree_trash) return why_kept::removed;
    }
    return std::nullopt;
}

// Whether the undo of a part writes content that the part has taken away.
bool brings_back(const step_part& part) {
    if (const auto* changed = std::get_if<value_change>(&part.what))
        return !changed->before.is_absent();
    if (const auto* edited = std::get_if<items_change>(&part.what))
        return !edited->edit.erased.empty();
    return std::holds_alternative<object_removal>(part.what);
}

// Whether it can have twice its effect if a revert does the same.
bool undo_adds_up(const step_part& part) {
    return std::holds_alternative<number_change>(part.what) ||
           (brings_back(part) && !std::holds_alternative<value_change>(part.what));
}

// Whether its undo can make the objects on its path anew, if others have merely emptied them.
bool needs_no_object(const step_part& part) {
    if (const auto* changed = std::get_if<value_change>(&part.what))
        return changed->after.is_absent();
    if (std::holds_alternative<number_change>(part.what))
        return !is_register(part.type.kind) ? part.watched->removed_before == 0
                                            : part.left.has_value();
    return brings_back(part);
}

// Whether nobody else has ever counted in a number, or written into a text or list, that is there now.
bool is_only_of(replica_id self, const object& there) {
    auto is_own = [self](const auto& row) { return row.replica == self || !row.live(); };
    if (const auto* count = std::get_if<counter_store>(&there.data()))
        return std::ranges::all_of(count->rows(), is_own);
    if (there.writes() != nullptr)
        return there.summed() == nullptr || std::ranges::all_of(there.summed()->rows(), is_own);
    return std::ranges::all_of(sequence_items_in(&there).clocks(), [self](const item_range& one) {
        return one.author == author_of(self);
    });
}

class step_reverser {
public:
    step_reverser(const recorded_step& step, transaction& open, store_access& all,
                  step_recorder& recorder, step_history& history, undo_report& report)
        : step_(step), open_(open), all_(all), recorder_(recorder), history_(history),
          report_(report) {}

    result<void> run() {
        const revert_windows reverted(now().objects);
        for (auto part = step_.parts.rbegin(); part != step_.parts.rend(); ++part) {
            part_ = &*part;
            path_ = path_views(part->path);
            if (const auto by = undo_adds_up(*part)
                                    ? reverting_member(now().objects, path_[0], part->at)
                                    : std::nullopt) {
                return fail(errc::locked, "a revert by '" + *by +
                                              "' is under way, and may take back " + shown(path_) +
                                              ", too. Try again when it has ended. If that member "
                                              "is lost, run 'weft revert --forget'");
            }
            if (reverted.covers(path_[0], part->at)) {
                keep(why_kept::reverted);
            } else if (auto done = reverse_part(); !done) {
                return done;
            }
        }
        if (auto noted = all_.note_copies(restored_); !noted) return noted;
        std::ranges::reverse(report_.kept);
        for (const std::string& sha256 : references_) {
            if (!find_attachment_entry(now().objects, sha256))
                report_.missing_attachments.push_back(sha256);
        }
        return {};
    }

private:
    // What is found in it is valid until the next write.
    [[nodiscard]] state_view now() const {
        std::optional<state_view> out;
        (void)all_.read(
            [&](const state_view& state) { out.emplace(state); }); // a transaction always reads
        return out.value();
    }

    void keep(why_kept why, std::string_view below = {}) {
        const auto* move = std::get_if<node_move>(&part_->what);
        if (move != nullptr && move->what == node_move::kind::renumbered)
            return; // nobody has asked for that
        std::vector<std::string> path = part_->path;
        if (!below.empty()) path.emplace_back(below);
        if (kept_paths_.insert(path).second) report_.kept.push_back({std::move(path), why});
    }

    result<void> leave(why_kept why) {
        if (std::holds_alternative<object_removal>(part_->what))
            recorder_.note_outcome(*part_, true);
        keep(why);
        return {};
    }

    result<void> write(action what, value argument = {}, std::int64_t amount = 0) {
        return all_.write({path_, part_->type, what, false, std::move(argument), amount, nullptr});
    }

    result<void> reverse_part() {
        if (const auto gone = find_loss()) {
            // Earlier parts would find the vacancies that they have left, and bring old content back.
            if (!gone->is_heard)
                lost_.try_emplace(owned_path(std::span(path_).first(gone->depth + 1)), gone->why);
            return std::holds_alternative<object_creation>(part_->what) ? result<void>()
                                                                        : leave(gone->why);
        }
        if (is_name_taken()) return leave(why_kept::changed);
        if (auto freed = has_withdrawn_node() ? write(action::remove) : result<void>(); !freed)
            return freed;
        const std::string_view key = path_[0];
        const bool was_gone = !now().objects.shows_expirable(key);
        auto done = std::visit([this](const auto& what) { return reverse(what); }, part_->what);
        // A key loses its expiry with its last object, and gets it back with that.
        if (!done || !was_gone || !now().objects.shows_expirable(key) ||
            now().objects.moment_of(key) == part_->life.moment_ms)
            return done;
        return all_.write(operation_at({&key, 1}, type_kind::expiry, action::write,
                                       value::of_time_ms(part_->life.moment_ms)));
    }

    // Whether the object of the part, or one above it, is no longer the one that the step has written.
    [[nodiscard]] std::optional<loss> find_loss() const {
        const state_view state = now();
        const std::span<const std::string_view> path = path_;
        for (std::size_t depth = 0; !lost_.empty() && depth < path.size(); ++depth) {
            if (const auto known = lost_.find(owned_path(path.first(depth + 1)));
                known != lost_.end())
                return loss{depth, known->second};
        }
        if (state.objects.is_hidden(path[0]) || part_->life.moment_ms <= state.now_ms)
            return loss{0, why_kept::expired};
        if (!part_->ends_key() && !is_same_document(state)) return loss{0};
        if (part_->type.kind == type_kind::expiry) return std::nullopt;
        const bool is_creation = std::holds_alternative<object_creation>(part_->what);
        if (is_creation && part_->left) return std::nullopt; // nothing was left of it
        const std::size_t needed = part_->left ? part_->left->depth : path.size();
        const std::size_t depth_shown = shown_depth(state, path, part_->type);
        if (depth_shown < needed && !needs_no_object(*part_)) return loss{depth_shown};
        if (const auto removed = find_removal(needed))
            return loss{*removed, why_kept::removed, true};
        for (std::size_t depth = 1; depth < path.size(); ++depth) {
            if (is_object_name(path[depth]) && !is_listed(state.objects, path.first(depth + 1)))
                return loss{depth};
        }
        return std::nullopt;
    }

    // The outermost of the first `count` objects on the path that was removed since. What a removal had not
    // seen has survived it, and can go.
    [[nodiscard]] std::optional<std::size_t> find_removal(std::size_t count) const {
        std::optional<std::size_t> out;
        if (std::holds_alternative<node_move>(part_->what)) return out; // the tree knows its nodes
        if (is_plain_counter(part_->type.kind))
            count = std::min(count, path_.size() - 1); // it has its rows
        for (const watched_object* one = part_->watched.get(); one->parent;
             one = one->parent.get()) {
            if (one->depth < count &&
                one->removed_before > (brings_back(*part_) ? 0 : part_->at.counter))
                out = one->depth;
        }
        return out;
    }

    [[nodiscard]] bool is_same_document(const state_view& state) const {
        if (!part_->life.document) return true;
        item_id wanted = item_of_creation(*part_->life.document);
        if (const successor_table* renewed =
                history_.successors_of({part_->path[0]}, document_type))
            wanted = renewed->follow({wanted}).item;
        const creation_store* made = state.objects.creations_of(path_[0]);
        return made != nullptr && std::ranges::any_of(made->all(), [&](const auto& one) {
                   return item_of_creation(one.at) == wanted;
               });
    }

    // Whether somebody has put an object of another type where the part has left nothing.
    [[nodiscard]] bool is_name_taken() const {
        const std::optional<vacancy>& left = part_->left;
        if (!left || std::holds_alternative<object_creation>(part_->what)) return false;
        return std::ranges::any_of(shown_types(now(), std::span(path_).first(left->depth + 1)),
                                   [&](type_id there) {
                                       return there != type_at(path_, part_->type, left->depth) &&
                                              std::ranges::count(left->others, there) == 0;
                                   });
    }

    [[nodiscard]] bool has_waiting_conflict(const state_view& state) const {
        const auto open = state.conflicts.conflict_at(state.objects, path_, part_->type);
        return open && open->waits();
    }

    result<void> reverse(const value_change& change) {
        const state_view state = now();
        std::vector<value> others =
            siblings_in(state.objects.find_record(path_, part_->type), change.element);
        if (others.size() > 1 && has_waiting_conflict(state)) return leave(why_kept::conflict);
        const value present = shown_value(state, path_, part_->type, change.element);
        if (present == change.before) return {};
        // A rule may read a single value otherwise than it was written.
        if (present != change.after && others != std::vector{change.after})
            return leave(why_kept::changed);
        if (others.size() <= 1) return put_back(change, change.before);
        // The step has won against a concurrent write.
        std::erase(others, change.after);
        if (others.size() != 1) return leave(why_kept::changed);
        const std::optional<value> without =
            change.replaced == dot() ? others.front() : read_without(change, state);
        return without ? put_back(change, *without) : leave(why_kept::changed);
    }

    // What readers would see in a register without the step, beside which it has one other write. If that
    // rival had seen the write that the step has replaced, they would see the rival, and else the winner of
    // the two. The state does not say what a write has seen, so the answer can be unknown.
    [[nodiscard]] std::optional<value> read_without(const value_change& change,
                                                    const state_view& state) const {
        const auto& rival = *std::ranges::find_if(
            *state.objects.find_record(path_, part_->type)->writes(),
            [&](const auto& one) { return one.payload.content != change.after; });
        if (rival.at.replica == change.replaced.replica) return rival.payload.content;
        register_store<value> both(rival.at, rival.payload);
        both.insert({change.replaced, {change.replaced_at, change.before}});
        value winner = one_value_in(object(std::move(both)), path_, part_->type, state.conflicts)
                           .value_or(value::absent());
        const bool may_have_seen = change.replaced_at < rival.payload.at;
        if (may_have_seen && winner != rival.payload.content) return std::nullopt;
        return winner;
    }

    result<void> put_back(const value_change& change, const value& content) {
        if (change.element) {
            if (!content.is_absent()) add_referenced_hashes(*change.element, references_);
            return write(content.is_absent() ? action::remove_element : action::add,
                         *change.element);
        }
        if (content.is_absent()) return write(action::remove);
        if (!is_register(part_->type.kind))
            return write(content == value(true) ? action::enable : action::disable);
        add_referenced_hashes(content, references_);
        return write(action::write, content);
    }

    result<void> reverse(const moment_change& change) {
        const state_view state = now();
        const std::int64_t present_ms = state.objects.moment_of(path_[0]);
        if (present_ms == change.before_ms || !state.objects.shows_expirable(path_[0])) return {};
        if (present_ms != change.after_ms) return leave(why_kept::changed);
        if (change.before_ms <= state.now_ms) return leave(why_kept::expired);
        return write(action::write, value::of_time_ms(change.before_ms));
    }

    result<void> reverse(const number_change& change) {
        const state_view state = now();
        const object* number = state.objects.find(path_, part_->type);
        const bool is_untouched = shown_value(state, path_, part_->type) == change.after;
        const bool is_register_there = number != nullptr && number->writes() != nullptr;
        if (is_register_there && number->writes()->size() > 1) return leave(why_kept::conflict);
        // An undo that has cleared a number away has not reset it.
        const bool was_never_set =
            !is_register_there
                ? part_->watched->removed_before == 0 || number == nullptr
                : part_->left && number->summed() != nullptr && number->summed()->writes().empty();
        if (!is_untouched && !was_never_set && !still_counts(*number, change.at))
            return leave(why_kept::changed);
        const bool was_made = is_untouched && change.before.is_absent() && number != nullptr &&
                              is_only_of(state.self, *number);
        const auto whole = change.inverse.as_int();
        auto done =
            whole ? write(action::increment, {}, *whole) : write(action::increment, change.inverse);
        if (done && was_made) return recorder_.tidy_away(all_, path_, part_->type);
        // A fraction that is added and subtracted can leave a rounding error.
        if (done && is_untouched && !part_->left && !change.before.is_absent() &&
            shown_value(now(), path_, part_->type) != change.before)
            done = write(action::write, change.before);
        return done;
    }

    result<void> reverse(const items_change& change) {
        for (const recorded_edit::erased_part& one : change.edit.erased) {
            add_referenced_hashes(value::lent(value_kind::text, as_bytes(one.text)), references_);
            for (const value& element : one.elements) add_referenced_hashes(element, references_);
        }
        bool is_empty = false;
        auto done = edit_object(all_, path_, part_->type, [&](sequence_target& to) {
            return history_.with_successors(
                part_->path, part_->type, [&](successor_table& successors) -> result<void> {
                    const auto is_whole = part_->type.kind == type_kind::list
                                              ? without_claimed_objects(change.edit, to, successors)
                                                    .take_back(to, successors)
                                              : change.edit.take_back(to, successors);
                    if (!is_whole) return fail(is_whole.error());
                    if (!*is_whole) keep(why_kept::changed);
                    is_empty = to.items().size().points == 0;
                    return {};
                });
        });
        const object* there =
            done && change.created && is_empty ? now().objects.find(path_, part_->type) : nullptr;
        return there != nullptr && is_only_of(now().self, *there)
                   ? recorder_.tidy_away(all_, path_, part_->type)
                   : done;
    }

    // An inserted element stays if its object still has content, which is then somebody else's. An erased one
    // stays away if somebody has moved its object since.
    recorded_edit without_claimed_objects(const recorded_edit& edit, const sequence_target& list,
                                          const successor_table& successors) {
        const sequence& items = list.items();
        recorded_edit out;
        for (const item_range& range : items.shown_in(successors.with_successors(edit.inserted))) {
            std::string text;
            std::vector<value> elements;
            items.content_of(range, text, elements);
            out.inserted.push_back(range);
            for (std::size_t at = 0; at < elements.size(); ++at) {
                const auto name = elements[at].as_object();
                if (!name || !list.has_content(*name) || places_of_moved(items, *name).size() > 1)
                    continue;
                keep(why_kept::changed, *name);
                out.inserted.back().end = range.first + at;
                out.inserted.push_back({range.author, range.first + at + 1, range.end});
            }
        }
        for (const recorded_edit::erased_part& part : edit.erased)
            add_returning(part, items, successors, out);
        return out;
    }

    void add_returning(const recorded_edit::erased_part& part, const sequence& items,
                       const successor_table& successors, recorded_edit& into) {
        if (part.kind != item_kind::element) return into.erased.push_back(part);
        bool goes_on = false;
        for (std::size_t at = 0; at < part.elements.size(); ++at) {
            const auto name = part.elements[at].as_object();
            if (std::ranges::any_of(places_of_moved(items, name.value_or("")), [&](item_id place) {
                    return !has_item(inserted_by_step(successors), place);
                })) {
                keep(why_kept::changed, name.value_or(""));
                goes_on = false;
                continue;
            }
            const std::uint64_t clock = part.items.first + at;
            if (!std::exchange(goes_on, true))
                into.erased.push_back(
                    {{part.items.author, clock, clock}, {}, {}, item_kind::element});
            recorded_edit::erased_part& last = into.erased.back();
            // An empty object would get a new name, by which the steps that fill it would not find it.
            if (std::ranges::count(part.empty_objects, at) > 0 &&
                !history_.names_object(name.value_or("")))
                last.empty_objects.push_back(last.elements.size());
            last.elements.push_back(part.elements[at]);
            ++last.items.end;
        }
    }

    // In the list of the present part.
    [[nodiscard]] std::vector<item_range>
    inserted_by_step(const successor_table& successors) const {
        std::vector<item_range> out;
        for (const step_part& one : step_.parts) {
            const auto* edited = std::get_if<items_change>(&one.what);
            if (edited != nullptr && one.type == part_->type && one.path == part_->path)
                std::ranges::copy(edited->edit.inserted, std::back_inserter(out));
        }
        return successors.with_successors(std::move(out));
    }

    result<void> reverse(const object_creation& change) {
        const state_view state = now();
        const object* there = find_shown(state, path_, part_->type);
        if (there == nullptr || part_->left) return {};
        const object_summary content = summary_of(state, path_, part_->type, *there);
        const bool has_its_expiry =
            path_.size() > 1 || state.objects.moment_of(path_[0]) == change.moment_ms;
        if (content.has_siblings || content.content_hash != change.content_hash || !has_its_expiry)
            return leave(why_kept::changed);
        const auto children = recorder_.children_of(path_, part_->type);
        if (!children) return fail(children.error());
        if (content.parent != change.parent || !std::ranges::includes(change.children, *children) ||
            has_new_child(change))
            return leave(why_kept::changed);
        return write(action::remove);
    }

    // In any tree, also in one that nobody has open here.
    [[nodiscard]] bool has_new_child(const object_creation& made) const {
        const auto& heard = part_->watched->children;
        const state_view state = now();
        return path_.size() == 1 && (!heard || std::ranges::any_of(*heard, [&](const auto& child) {
                   const std::string_view key = child.first;
                   const object* node = find_shown(state, {&key, 1}, {type_kind::map});
                   if (node == nullptr || std::ranges::binary_search(made.children, child.first))
                       return false;
                   const std::vector<node_place> places =
                       decode_places(places_in(node, key, state.conflicts));
                   return !places.empty() && places.front().parent == path_[0].substr(child.second);
               }));
    }

    result<void> reverse(const node_move& change) {
        tree_editor editor(open_, change.tree);
        const auto read = editor.now();
        if (!read) return fail(read.error());
        const std::string_view id = path_[0].substr(change.tree->prefix().size());
        if (const auto why = why_node_stays(change, **read, id)) return leave(*why);
        using kind = node_move::kind;
        const kind inverse = change.what == kind::inserted    ? kind::withdrawn
                             : change.what == kind::withdrawn ? kind::inserted
                                                              : change.what;
        return editor.put_back(id, change.before, inverse);
    }

    // The undo of an insertion leaves its node in the trash. There it would keep the key from the record that
    // an older step has deleted.
    [[nodiscard]] bool has_withdrawn_node() const {
        if (!part_->ends_key() || !std::holds_alternative<object_removal>(part_->what))
            return false;
        const state_view state = now();
        const object* there = find_shown(state, path_, part_->type);
        if (there == nullptr || part_->type.kind != type_kind::map) return false;
        const object_summary content = summary_of(state, path_, part_->type, *there);
        auto is_its_withdrawal = [&](const step_part& one) {
            const auto* move = std::get_if<node_move>(&one.what);
            return move != nullptr && move->what == node_move::kind::withdrawn &&
                   one.path == part_->path && move->content_hash == content.content_hash;
        };
        return content.parent == tree_trash && !content.has_siblings &&
               (std::ranges::any_of(recorder_.so_far().parts, is_its_withdrawal) ||
                history_.has_undone(is_its_withdrawal));
    }

    [[nodiscard]] std::optional<why_kept>
    why_node_stays(const node_move& change, const outline& tree, std::string_view id) const {
        const state_view state = now();
        const std::array field{path_[0], place_field};
        const auto open =
            state.conflicts.conflict_at(state.objects, field, {type_kind::lww_register});
        if (open && open->waits()) return why_kept::conflict;
        const bool is_insertion = change.what == node_move::kind::inserted;
        if (const auto why =
                why_of_beaten_move(change, state.objects.find(field, {type_kind::lww_register})))
            return why;
        const node_place present = tree.place_of(id);
        if (!is_insertion && present.is_same_spot(change.before))
            return std::nullopt; // such as a move that has yielded
        if (!present.is_same_spot(change.after))
            return tree.root_of(id) == tree_trash ? why_kept::removed : why_kept::changed;
        if (is_insertion) {
            const object_summary content =
                summary_of(state, path_, part_->type, *find_shown(state, path_, part_->type));
            const auto children = recorder_.children_of(path_, part_->type);
            const bool has_other_work =
                !children || !std::ranges::includes(change.children, *children) ||
                content.has_siblings || content.content_hash != change.content_hash;
            return has_other_work ? std::optional(why_kept::changed) : std::nullopt;
        }
        const std::string& parent = change.before.parent;
        if (!tree.highest_rank_above(parent, id)) return why_kept::changed;
        const bool is_gone = parent != tree_top && parent != tree_trash && !tree.contains(parent);
        if (change.was_orphan) return std::nullopt; // the same undo may bring its parent back
        if (is_gone || (tree.root_of(parent) == tree_trash && !change.was_in_trash))
            return why_kept::removed;
        return std::nullopt;
    }

    result<void> reverse(const object_removal& change) {
        const state_view state = now();
        if (find_shown(state, path_, part_->type) != nullptr) return leave(why_kept::changed);
        undo_plan plan;
        for (const child_entry& one : change.around.children()) {
            const object_times times{&one.value, nullptr,
                                     state.objects.find_record(path_, one.key.type()),
                                     &change.around, state.objects.around(path_)};
            make_undo_plan(part_->path, one.key.type(), times, {}, state.conflicts, plan);
        }
        if (!plan.impossible.empty()) return leave(why_kept::conflict);
        if (const object* hidden = state.objects.find(path_, part_->type)) {
            std::vector<std::string> path = part_->path;
            add_beaten_writes(*hidden, part_->type, path, plan);
        }
        for (const child_entry& one : change.around.children())
            add_referenced_hashes(one, references_);
        recorder_.note_outcome(*part_, false);
        recorder_.note_creation(state, path_, part_->type);
        for (const back_step& one : plan.steps) {
            if (auto done = write_again(one); !done) return done;
        }
        if (std::ranges::any_of(plan.steps, &back_step::adds_up))
            restored_.push_back({part_->path, part_->type});
        const auto* map = std::get_if<map_store>(&change.around.children().begin()->value.data());
        if (map != nullptr && map->creations() != nullptr) renew_document(*map->creations());
        return {};
    }

    void renew_document(const creation_store& old) {
        const creation_store* fresh = now().objects.creations_of(path_[0]);
        if (fresh == nullptr) return;
        (void)history_.with_successors(
            part_->path, document_type, [&](successor_table& successors) {
                for (const auto& one : old.all()) {
                    const item_id was = item_of_creation(one.at);
                    successors.add({was.author, was.clock, was.clock + 1},
                                   item_of_creation(fresh->all().front().at));
                }
                return result<void>();
            });
    }

    result<void> write_again(const back_step& step) {
        const state_view state = now();
        const std::vector<std::string_view> path = path_views(step.path);
        if (step.restores.first < step.restores.end) {
            const author_id self = author_of(state.self);
            const item_id fresh{
                self,
                sequence_items_in(state.objects.find_record(path, step.type)).next_clock(self)};
            (void)history_.with_successors(step.path, step.type, [&](successor_table& successors) {
                successors.add(step.restores, fresh);
                return result<void>();
            });
        }
        return all_.write(step.at(path, state.objects, state.self));
    }

    const recorded_step& step_;
    transaction& open_;
    store_access& all_;
    step_recorder& recorder_;
    step_history& history_;
    undo_report& report_;
    const step_part* part_ = nullptr; // that is taken back
    std::vector<std::string_view> path_;
    std::set<std::vector<std::string>> kept_paths_;
    std::vector<copied_object> restored_;
    std::map<std::vector<std::string>, why_kept> lost_; // objects that later parts have found gone
    std::set<std::string> references_;                  // to attachments, in what has come back
};

} // namespace

result<void> reverse_step(const recorded_step& step, transaction& open, store_access& all,
                          step_recorder& recorder, step_history& history, undo_report& report) {
    return step_reverser(step, open, all, recorder, history, report).run();
}

} // namespace weft
