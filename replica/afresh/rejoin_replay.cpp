#include "replica/afresh/rejoin_replay.hpp"

#include "base/reserved_key.hpp"
#include "crdt/sequence/object_name.hpp"
#include "replica/afresh/described.hpp"
#include "replica/afresh/given_up.hpp"
#include "replica/afresh/void_attachments.hpp"
#include "replica/state/fork_notes.hpp"
#include "replica/state/object_content.hpp"
#include "replica/state/object_path.hpp"
#include "replica/state/withdrawn_maps.hpp"

#include <algorithm>

namespace weft {
namespace {

// The dots of what the operation changes: of one element of a set, or of the whole object.
std::vector<dot> dots_at(const object& there, const operation& op) {
    std::vector<dot> out;
    const auto* elements = std::get_if<add_wins_store<value>>(&there.data());
    if (elements != nullptr && op.what == action::remove_element) {
        const dot_set* one = elements->find(op.argument);
        if (one != nullptr) one->for_each_dot([&](dot at) { out.push_back(at); });
    } else {
        there.for_each_dot([&](dot at) { out.push_back(at); });
    }
    return out;
}

// Whether a flag, or an element of a remove-wins set, has a concurrent mark that wins over the operation.
bool loses_to_unseen(const operation& op, const object* there,
                     const std::function<bool(dot)>& was_seen) {
    if (there == nullptr) return false;
    const auto* marks = std::get_if<flag_store>(&there->data());
    if (const auto* set = std::get_if<remove_wins_elements>(&there->data()))
        marks = set->marks().find(op.argument);
    bool winner = op.type.kind == type_kind::enable_wins_flag;
    return marks != nullptr && winner == (op.what == action::disable) &&
           std::ranges::any_of(
               *marks, [&](const auto& one) { return one.payload == winner && !was_seen(one.at); });
}

// An object in a list is named after its first item. The history that stays may have another object of that
// name, so a void one gets a name that no author gives.
std::string name_again(const set_aside& all, const item_clocks& first_clocks,
                       const std::string& list, std::string_view name) {
    item_id item = item_in_object_name(name);
    auto first = first_clocks.find({list, item.author});
    if (first == first_clocks.end() || item.clock < first->second) return std::string(name);
    for (const void_branch& one : all.branches) {
        if (author_of(one.origin) != item.author) continue;
        auto hash = static_cast<std::uint64_t>(hash_of(as_bytes(one.name())));
        return object_name(type_in_object_name(name), {author_of(replica_id{hash}), item.clock});
    }
    return std::string(name);
}

// Why a device does not write that change yet.
std::optional<std::string> why_out_of_order(const set_aside& all, const old_change& old,
                                            const listed_keys& listed, const void_order& order) {
    if (const std::string* key = listed.shared_with(old))
        return std::string(given_up_mark) + ", because an earlier change of '" + *key +
               "' is listed: retry or drop that one first";
    const std::string* other = order.waits_for(old);
    if (other == nullptr) return std::nullopt;
    std::string why =
        "refused: it follows a lost change of '" + *other +
        "', which should be written again first. A second retry writes it all the same";
    auto told = all.refused.find(old.id());
    return told != all.refused.end() && told->second == why ? std::nullopt : std::optional(why);
}

} // namespace

rejoin_replay::rejoin_replay(const engine_options& options, const own_ids& ids, history& history,
                             local_changes& changes)
    : options_(options), ids_(ids), history_(history), changes_(changes) {}

rejoin_replay::outcome rejoin_replay::write_own(set_aside& all, std::uint64_t wall_ms) {
    return write_some(all, nullptr, wall_ms);
}

rejoin_replay::outcome rejoin_replay::retry(set_aside& all, const std::set<dot>& which,
                                            std::uint64_t wall_ms) {
    return write_some(all, &which, wall_ms);
}

rejoin_replay::outcome rejoin_replay::write_some(set_aside& all, const std::set<dot>* which,
                                                 std::uint64_t wall_ms) {
    outcome out;
    const version_vector is_here = arrived(all);
    const item_clocks first_clocks = first_clocks_behind(all, is_here);
    void_order order(all, history_.state(), is_here);
    std::set<std::string, std::less<>> held_keys; // of changes that wait
    listed_keys listed;
    last_moments moments;
    for_each_void_change(all, [&](const old_change& old) {
        for (const operation& op : old.change.operations) {
            bool sets = op.type.kind == type_kind::expiry && op.what == action::write;
            if (old.branch.own && (sets || op.moment > 0))
                moments[std::string(op.path.front())] = sets ? moment_in(op) : op.moment;
        }
    });
    void_attachments files;
    auto write_with_files = [&](const attempt& at) {
        auto done = write_again(at);
        // Members ask a device only for the files that it has attached.
        const std::string by = options_.is_device() ? options_.name : "";
        for (const catalogue_write& one :
             files.writes_for(at.old.change.operations, history_.state(), by)) {
            if (done) done = changes_.write_reserved(attachments_key, one);
        }
        return done;
    };
    for_each_void_change(all, [&](const old_change& old) {
        if (is_here.covers(old.id()) ||
            written_changes(history_.state(), old.branch.name()).has(old.change.stamp))
            return;
        bool wanted = which != nullptr ? which->contains(old.id())
                                       : old.branch.own && old.change.first >= old.branch.proved &&
                                             !all.refused.contains(old.id());
        wanted = wanted && !all.dropped.contains(old.id());
        auto is_held = [&](const operation& op) { return held_keys.contains(op.path.front()); };
        if (wanted && which == nullptr &&
            (order.waits_for(old) != nullptr ||
             std::ranges::any_of(old.change.operations, is_held))) {
            for (const operation& op : old.change.operations) held_keys.emplace(op.path.front());
            ++out.waiting;
        } else if (auto why_not = wanted && options_.is_device()
                                      ? why_out_of_order(all, old, listed, order)
                                      : std::nullopt) {
            all.refused[old.id()] = std::move(*why_not);
        } else if (wanted) {
            dot first{ids_.id(), history_.own().next_counter()};
            bool keeps_stamp = which == nullptr && may_keep(old.change.stamp);
            // A change replaces concurrent work only after its user could read that it would.
            auto why = all.refused.find(old.id());
            bool insists = which != nullptr &&
                           (why == all.refused.end() || !why->second.starts_with(given_up_mark));
            open_change::made made;
            auto done = changes_.make(
                wall_ms,
                [&] {
                    return write_with_files(
                        {all, old, moments, order, is_here, first_clocks, first, insists});
                },
                &made, keeps_stamp ? old.change.stamp : any_stamp);
            if (done) {
                for (const operation& op : old.change.operations)
                    all.had_keys.erase(std::string(op.path.front()));
                newest_ = {history_.last_operation(), made.stamp};
                order.note_span(old.branch, {order.span_for(old.branch, first),
                                             history_.last_operation().counter});
                return (void)++out.written;
            }
            bool oversold = done.error().code == errc::bound_exceeded;
            all.refused[old.id()] = (oversold ? "oversold: " : "refused: ") + done.error().detail;
        }
        if (options_.is_device() && old.branch.own &&
            (which != nullptr || all.refused.contains(old.id())) && !all.dropped.contains(old.id()))
            listed.note(old);
        files.note(old.change.operations);
        out.left_own = out.left_own || old.branch.own;
    });
    return out;
}

// How far the lacked branches are in this history again.
version_vector rejoin_replay::arrived(const set_aside& all) const {
    constexpr std::size_t runs_compared_max = 256;
    version_vector out;
    std::set<replica_id> ended;
    for (const shared_bytes& run : all.void_runs) {
        run_header header = *read_run_header(run.view);
        if (!all.branch_of(header.origin)->is_lacked || ended.contains(header.origin)) continue;
        finding found =
            history_.find({header.origin, header.end - 1, hash_of(run.view)}, runs_compared_max);
        if (found == finding::same || found == finding::dropped) {
            out.advance(header.origin, header.end - 1);
        } else {
            ended.insert(header.origin);
        }
    }
    return out;
}

// The stamps of one replica id must grow.
bool rejoin_replay::may_keep(hlc stamp) const {
    dot last = history_.last_operation();
    return last.counter == 0 || (last == newest_.at && newest_.stamp < stamp);
}

std::vector<void_change> rejoin_replay::listed(const set_aside& all) {
    std::vector<void_change> out;
    for (const shared_bytes& run : all.valid) {
        auto decoded = decode_run(run.view);
        const run_header& header = (*decoded)->header;
        if (history_.applied().covers({header.origin, header.end - 1})) continue;
        out.push_back({{header.origin, header.first},
                       header.oldest,
                       history_.name_of(header.origin),
                       "it is valid, and waits for changes that were lost here",
                       described((*decoded)->operations, false)});
    }
    const version_vector is_here = arrived(all);
    for_each_void_change(all, [&](const old_change& old) {
        if (options_.is_device() && !old.branch.own) return;
        if (all.dropped.contains(old.id()) || is_here.covers(old.id()) ||
            written_changes(history_.state(), old.branch.name()).has(old.change.stamp))
            return;
        auto refused = all.refused.find(old.id());
        std::string why = "another member made it, and writes it again if it still has it";
        if (old.branch.own) why = "it waits for a void change of another member that it builds on";
        if (old.change.first < old.branch.proved)
            why = "no log reaches back to the fork: the history that stays may have it";
        if (refused != all.refused.end()) why = refused->second;
        out.push_back({old.id(), old.change.stamp, old.branch.member, std::move(why),
                       described(old.change.operations, all.of_removed_member)});
    });
    return out;
}

// ---- one change

result<void> rejoin_replay::write_again(const attempt& at) {
    changes_.lift_budgets();
    const old_change& old = at.old;
    for (std::size_t i = 0; i < old.change.operations.size(); ++i) {
        if (std::size_t end = behind_housekeeping(old.change.operations, i); end > i) {
            i = end - 1;
            continue;
        }
        const operation& op = old.change.operations[i];
        if (!matters(op, at.all.of_removed_member)) continue;
        auto done = is_reserved(op.path.front())        ? apply_reserved(at, op)
                    : op.type.kind == type_kind::expiry ? expire_again(at, op)
                                                        : apply_again(at, i);
        if (!done) return done;
    }
    written_changes own(history_.state(), old.branch.name(), options_.name);
    own.add(old.before, old.change.stamp);
    auto noted = changes_.write_reserved(forks_key, own.write_of(old.branch.name(), options_.name));
    if (!noted) return noted;
    return changes_.write_reserved(
        forks_key, write_of_span(old.branch.name(), at.order.span_for(old.branch, at.first),
                                 old.branch.first, old.change.end - 1, old.branch.is_lacked));
}

bool rejoin_replay::was_seen(const attempt& at, std::string_view key, dot operation) const {
    // An operation that was given up, and has arrived after all, is the one that the writer saw.
    const old_change& old = at.old;
    if (at.arrived.covers(operation) &&
        (operation.replica == old.branch.origin || old.branch.seen.covers(operation) ||
         old.causes.covers(operation)))
        return true;
    return at.old.seen.covers(operation) ||
           (operation.replica == at.first.replica && operation.counter >= at.first.counter) ||
           at.order.of(operation, key, at.old) == void_order::standing::seen;
}

// A new write replaces all that a register holds. False if a later write stays instead. An error if a merge
// would have kept both.
result<bool> rejoin_replay::may_replace(const attempt& at, const operation& op,
                                        const object* there) const {
    if (there == nullptr) return true;
    auto is_unseen = [&](dot one) { return !was_seen(at, op.path.front(), one); };
    const summed_register* sums = there->summed();
    const register_store<value>& writes = sums != nullptr ? sums->writes() : *there->writes();
    bool keeps_siblings = op.type.kind == type_kind::mv_register ||
                          options_.conflict_rules.find(op.path, op.type) != nullptr;
    if (keeps_siblings && at.is_retry) return true;
    if (keeps_siblings && std::ranges::any_of(writes, [&](auto& one) { return is_unseen(one.at); }))
        return fail(errc::outdated, "it would replace a concurrent value");
    const auto* newest = latest(writes);
    if (newest != nullptr && is_unseen(newest->at) && newest->payload.at > at.old.change.stamp)
        return false;
    auto adds_unseen = [&](const sum_row& row) {
        return row.live() && is_unseen({row.replica, row.last_op});
    };
    if (sums != nullptr && !at.is_retry && std::ranges::any_of(sums->rows(), adds_unseen))
        return fail(errc::outdated, "it would replace concurrent increments");
    return true;
}

// An object must not expire between two changes that are written again, if a later one renews it.
std::int64_t rejoin_replay::moment_again(const attempt& at, std::string_view key,
                                         std::int64_t moment_ms) const {
    auto last = at.moments.find(key);
    bool has_come = moment_ms <= history_.now_ms();
    return has_come && last != at.moments.end() ? std::max(moment_ms, last->second) : moment_ms;
}

// Of two expiries the later one stays.
result<void> rejoin_replay::expire_again(const attempt& at, const operation& op) {
    const keyspace& state = history_.state();
    std::string_view key = op.path.front();
    expiry_store moments = state.moments_of(key);
    bool newer = std::ranges::any_of(
        moments, [&](const auto& one) { return !was_seen(at, key, one.at) && one.payload > 0; });
    if (op.what != action::write) {
        if (newer || state.is_hidden(key)) return {};
        // The end of a move. A field that somebody wrote meanwhile keeps the document.
        const object* document =
            state.creations_of(key) ? state.find(op.path, {type_kind::map}) : nullptr;
        if (op.moment < 0 && document != nullptr &&
            std::ranges::none_of(
                document->as<map_store>().children(),
                [](const auto& one) { return one.value.live(); }))
            return changes_.end_emptied(key);
        return changes_.apply(operation_at(op.path, type_kind::expiry, action::remove));
    }
    std::int64_t moment_ms = moment_again(at, key, moment_in(op));
    if (newer && moment_ms < moments.moment_ms()) return {};
    if (!state.shows_expirable(key)) {
        // Its writer ended an expired object, to begin a new one.
        if (moment_in(op) == never_ms)
            return changes_.apply(operation_at(op.path, type_kind::expiry, action::reset));
        if (moment_ms <= history_.now_ms() || !state.is_hidden(key)) return {};
    }
    return changes_.apply(
        operation_at(op.path, type_kind::expiry, action::write, value::of_time_ms(moment_ms)));
}

// Weft's own keys hold only registers.
result<void> rejoin_replay::apply_reserved(const attempt& at, const operation& op) {
    const object* there = history_.state().find(op.path, op.type);
    const auto* writes = there == nullptr ? nullptr : there->writes();
    const auto* newest = writes == nullptr ? nullptr : latest(*writes);
    bool is_write = op.what == action::write || op.what == action::resolve;
    if (newest == nullptr ? !is_write
                          : !was_seen(at, op.path.front(), newest->at) &&
                                newest->payload.at > at.old.change.stamp)
        return {};
    catalogue_write again{{op.path.begin() + 1, op.path.end()}, {}};
    if (is_write) again.content = op.argument;
    return changes_.write_reserved(op.path.front(), again);
}

result<void> rejoin_replay::apply_again(const attempt& at, std::size_t index) {
    const operation& op = at.old.change.operations[index];
    auto refuse = [&](const std::string& why) {
        return fail(errc::outdated, shown(op.path.first(1)) + ": " + why);
    };
    std::vector<std::string> names(op.path.begin(), op.path.end());
    for (std::size_t i = 1; i < names.size(); ++i) {
        if (!is_object_name(names[i])) continue;
        std::string list = place_of(op.path.first(i), {type_kind::list});
        if (!edits_at(at, list).renamed(item_in_object_name(names[i])))
            return refuse("it writes into an element that was not inserted again");
        names[i] = name_again(at.all, at.first_clocks, list, names[i]);
    }
    std::vector<std::string_view> path = path_views(names);

    const keyspace& state = history_.state();
    std::int64_t moment_ms = op.moment > 0 ? moment_again(at, path.front(), op.moment) : 0;
    if (op.moment < 0 && !state.shows_expirable(path.front())) { // it keeps the expiry that it saw
        moment_ms = moment_again(at, path.front(), -op.moment);
        if (moment_ms <= history_.now_ms()) return {};
    }
    if (state.is_hidden(path.front())) {
        if (takes_away(op.what)) return {};
        bool is_whole = op.what == action::write && path.size() == 1;
        if (!is_whole && !at.is_retry) return refuse("it has expired meanwhile");
    }
    if (!at.is_retry && !takes_away(op.what) && at.all.had_keys.contains(path.front()) &&
        !state.shows_expirable(path.front()) && !state.is_hidden(path.front()) &&
        std::ranges::none_of(at.old.change.operations.first(index), [&](const operation& one) {
            return one.path.front() == path.front();
        }))
        return refuse("it was deleted after the reset");
    const creation_store* document = state.creations_of(path.front());
    if (op.in_document && document != nullptr && !at.is_retry &&
        std::ranges::none_of(document->all(),
                             [&](const auto& one) { return was_seen(at, path.front(), one.at); }))
        return refuse("the document was deleted and made anew meanwhile");
    for (std::size_t depth = next_emptied(state, path); depth > 0 && !is_in_marks(path);
         depth = next_emptied(state, path, depth)) {
        if (!is_withdrawn(state.find_record(std::span(path).first(depth), {type_kind::map})))
            continue;
        if (takes_away(op.what)) return {};
        if (!at.is_retry) return refuse("it edits an optional struct that was emptied meanwhile");
    }
    const object* there =
        state.is_hidden(path.front()) ? nullptr : state.find_record(path, op.type);
    std::vector<dot> dots = there == nullptr ? std::vector<dot>() : dots_at(*there, op);
    auto seen =
        std::ranges::count_if(dots, [&](dot one) { return was_seen(at, path.front(), one); });
    bool newer = std::cmp_less(seen, dots.size());
    auto is_doubted = [&](dot one) {
        return at.order.of(one, path.front(), at.old) == void_order::standing::not_known;
    };
    bool replaces_any = takes_away(op.what) ? op.what != action::erase : op.what == action::write;
    if (replaces_any && !at.is_retry && std::ranges::any_of(dots, is_doubted))
        return refuse("another member has written it again, and it is not known which was first");

    operation again;
    again.path = path;
    again.type = op.type;
    again.what = op.what;
    again.argument = op.argument;
    again.amount = op.amount;
    again.in_document = op.in_document;
    again.moment = moment_ms == never_ms ? 0 : moment_ms;
    if (op.what == action::reset && is_register(op.type.kind))
        return {}; // the write behind it counts
    switch (op.what) {
        case action::forget: return {};
        case action::write:
        case action::resolve: {
            if (!is_register(op.type.kind) || op.argument.is_absent())
                return refuse("it settles a conflict that may be another one now");
            auto replaces = may_replace(at, op, there);
            if (!replaces) return refuse(replaces.error().detail);
            if (!*replaces) return {};
            again.what = action::write;
            break;
        }
        case action::enable:
        case action::disable:
        case action::add:
            if (loses_to_unseen(op, there,
                                [&](dot one) { return was_seen(at, path.front(), one); }))
                return {};
            break;
        case action::increment:
            if (is_register(op.type.kind))
                again.argument = describe(op).argument; // a fraction, if any
            if (!op.extra) break;
            again.extra = std::make_unique<operation_extra>();
            again.extra->spec = op.extra->spec;
            break;
        case action::remove_element:
            if (op.type.kind == type_kind::remove_wins_set) break;
            if (newer || there == nullptr) return {};
            break;
        case action::remove:
        case action::reset:
        case action::retract: {
            if (op.what == action::retract && is_in_marks(path)) break;
            if (op.what == action::retract) again.what = action::remove;
            if (there == nullptr) return {};
            if (!newer || at.is_retry) break;
            // The erase before it has taken what was seen of a text or list.
            bool has_parts = is_container(op.type.kind) || is_set(op.type.kind);
            if (op.what != action::reset && !(has_parts && seen > 0)) return {};
            return refuse("it removes what others have changed meanwhile");
        }
        case action::insert:
        case action::erase:
            if (auto made = edit_again(at, index, again); !made) return refuse(made.error().detail);
            break;
        case action::create:
            if (op.type.kind == type_kind::remove_wins_map) break;
            return refuse("it creates a bounded counter, whose rights must not exist twice");
        case action::transfer: return refuse("it moves rights of an earlier replica id");
    }
    return changes_.apply(std::move(again));
}

// ---- texts and lists

edits_again rejoin_replay::edits_at(const attempt& at, const std::string& where) {
    edits_again out;
    for (const void_branch& one : at.all.branches) {
        auto first = at.first_clocks.find({where, author_of(one.origin)});
        if (first == at.first_clocks.end()) continue;
        out.set(author_of(one.origin),
                {first->second, items_made(history_.state(), one.name(), where)});
    }
    return out;
}

// Gives `again` the edit that names the items as they are now.
result<void> rejoin_replay::edit_again(const attempt& at, std::size_t index, operation& again) {
    const operation& op = at.old.change.operations[index];
    std::string where = place_of(op.path, op.type);
    edits_again edits = edits_at(at, where);
    const object* there = history_.state().find_record(again.path, op.type);
    const sequence& items = sequence_items_in(there == nullptr ? nullptr : &there->unhidden());
    author_id old = author_of(at.old.branch.origin);
    std::optional<bytes> made;
    if (op.what == action::erase) {
        made = edits.erase(*op.argument.as_binary(), old, items, author_of(ids_.id()));
    } else {
        byte_reader in(*op.argument.as_binary());
        insertion what = decode_insertion(in, old);
        for (value& element : what.values) {
            if (auto name = element.as_object())
                element = value::of_object(name_again(at.all, at.first_clocks, where, *name));
        }
        made = edits.insert(what, {old, at.old.clocks[index]}, items, author_of(ids_.id()));
    }
    if (!made)
        return fail(errc::outdated, "it edits next to text or list items that this replica lacks");
    again.argument = value::of_bytes(*made);
    if (op.what == action::erase) return {};
    return changes_.write_reserved(forks_key,
                                   write_of_items(at.old.branch.name(), where, edits.of(old).made));
}

} // namespace weft
