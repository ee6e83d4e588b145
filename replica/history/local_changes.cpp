#include "replica/history/local_changes.hpp"

#include "base/check.hpp"
#include "base/limits.hpp"
#include "base/reserved_key.hpp"
#include "replica/state/area_level.hpp"
#include "replica/state/fork_notes.hpp"
#include "replica/state/object_path.hpp"
#include "replica/state/operation_checks.hpp"
#include "replica/state/shown_objects.hpp"
#include "replica/state/start_marks.hpp"
#include "replica/state/withdrawn_maps.hpp"

#include <algorithm>

namespace weft {
namespace {

result<void> check_path(std::span<const std::string_view> path) {
    if (path.size() > 1 + limits::map_depth_max) {
        return fail(errc::over_limit, "map nested " + std::to_string(path.size() - 1) +
                                          " deep, limit " + std::to_string(limits::map_depth_max));
    }
    for (std::string_view name : path) {
        if (is_valid_name(name)) continue;
        if (name.empty()) return fail(errc::invalid_argument, "empty key or field");
        if (name.size() > limits::key_bytes_max) {
            return fail(errc::over_limit, "key or field of " + std::to_string(name.size()) +
                                              " bytes, limit " +
                                              std::to_string(limits::key_bytes_max));
        }
        return fail(errc::invalid_argument, "key or field that is not UTF-8");
    }
    return {};
}

// An edit of a text or list, which a caller may also give as bytes.
result<void> check_edit(const operation& op, author_id author) {
    auto content = op.argument.as_binary();
    if (!content) return fail(errc::invalid_argument, "an edit must be given as bytes");
    byte_reader in(*content);
    if (op.what == action::insert) {
        (void)decode_insertion(in, author);
    } else {
        (void)decode_ranges(in, author);
    }
    if (in.good() && in.at_end()) return {};
    return fail(errc::invalid_argument, "an edit that does not decode: " + in.problem());
}

bool inserts_paired_mark(const operation& op) {
    const byte_view edit = op.argument.as_binary().value_or(byte_view());
    if (op.type.kind != type_kind::text || !inserts_mark(edit)) return false;
    byte_reader in(edit);
    return decode_insertion(in, {}).run.is_paired_mark();
}

// A write of a register in a map, at any depth.
bool is_field_write(const operation& op) {
    return op.what == action::write && op.path.size() > 1 &&
           op.type.kind == type_kind::lww_register &&
           container_of(op.path[1]).kind == type_kind::map;
}

std::string joined_path(std::span<const std::string_view> path) {
    std::string out;
    for (std::string_view part : path)
        out += (out.empty() ? "" : "/") +
               std::string(is_object_name(part) ? "element" : member_in(part));
    return out;
}

// wrong_type if the counter was made with other bounds only.
result<void> has_bound(const bounded_store& counter, const bounded_spec& wanted) {
    const auto& all = counter.instances();
    bool alike = std::any_of(all.begin(), all.end(), [&](const auto& one) {
        return one.spec.bound == wanted.bound && one.spec.at_most == wanted.at_most;
    });
    if (alike) return {};
    auto shown = [](const bounded_spec& spec) {
        return (spec.at_most ? "at most " : "at least ") + std::to_string(spec.bound);
    };
    return fail(errc::wrong_type,
                "it was made with the bound " + shown(counter.chosen()->spec) + ", not " +
                    shown(wanted) +
                    ", and a bound never changes; leave it out, or use another key");
}

result<void> check_no_twin(const keyspace& state, const operation& op) {
    std::vector<type_id> types = state.types_at(op.path);
    auto twin = std::ranges::find(types, op.type.kind, &type_id::kind);
    if (twin == types.end() || std::ranges::count(types, op.type) > 0) return {};
    return fail(errc::wrong_type,
                shown(op.path) + " is a " + to_string(*twin) + ", and a " + to_string(op.type) +
                    " would be a second set of that name; use the same element type");
}

// The live counters, incremented registers, texts and lists at and below a path. A removal says of each what
// it takes away: dots alone do not tell.
void find_counted(const object& here, type_id type, std::vector<std::string_view>& path,
                  std::vector<std::pair<std::vector<std::string>, type_id>>& out) {
    if (std::holds_alternative<counter_store>(here.data()) || here.summed() != nullptr ||
        std::holds_alternative<sequence_store>(here.data())) {
        if (here.live()) out.emplace_back(owned_path(path), type);
    } else if (const auto* map = std::get_if<map_store>(&here.data())) {
        for (const auto& child : map->children()) {
            path.push_back(child.key.name());
            find_counted(child.value, child.key.type(), path, out);
            path.pop_back();
        }
    }
}

} // namespace

local_changes::local_changes(const engine_options& options, const own_ids& ids,
                             durability& durability, const arbiter& arbiter, history& history,
                             const initial_sync& initial_sync)
    : options_(options), ids_(ids), durability_(durability), arbiter_(arbiter), history_(history),
      initial_sync_(initial_sync), further_checks_{options.is_device()},
      device_{options.is_device()} {}

local_changes::~local_changes() {
    if (options_.memory) counted_.count(*options_.memory, 0, 0);
}

result<void> local_changes::begin(std::uint64_t wall_ms, hlc stamp_max) {
    if (history_.own().is_open())
        return fail(errc::nested_transaction, "a transaction is already open");
    if (durability_.is_stuck() || further_checks_.disk ||
        (options_.disk && options_.disk->is_tight())) [[unlikely]] {
        if (auto room = begin_on_tight_disk(); !room) return room;
    }
    if (device_.is_log_full) {
        return fail(errc::over_budget,
                    "the log of this area is full of changes that no member has confirmed. Writes "
                    "work again when a "
                    "member has taken them; 'weft status' says what they wait for");
    }
    if (history_.own().next_counter() == 1 && history_.id_table_full()) {
        return fail(errc::over_limit, "nothing can be written under the new id " +
                                          to_string(ids_.id()) + ": " + too_many_origins().detail +
                                          "; peers' changes are taken, and reads go on");
    }
    emptied_.clear();
    unlisted_.clear();
    last_field_.next_counter = 0;
    begun_bytes_ = history_.state_bytes();
    allowed_bytes_ = options_.state_bytes_max;
    if (const memory_budget* all = options_.memory.get()) {
        std::uint64_t of_others = all->used_bytes() - counted_.bytes();
        std::uint64_t limit = all->limit_bytes();
        std::uint64_t room = limit - std::min(limit, of_others);
        if (history_.objects().is_paged() || (begun_bytes_ > room / 2 && options_.cache))
            [[unlikely]] {
            room = state_bytes_in(room);
            further_checks_.unpacked = {};
            further_checks_.are_due =
                device_.is_one || further_checks_.disk || history_.objects().packs_keys();
        }
        allowed_bytes_ = std::min(allowed_bytes_, room);
    }
    start_mark_.begin_change();
    if (device_.quota) [[unlikely]] {
        history_.see_time(wall_ms);
        device_.usage = history_.usage();
        device_.is_over_quota = !fits_state({options_.name, *device_.quota}, device_.usage);
    }
    history_.begin_change(wall_ms, stamp_max);
    // A member judges a run by the state before it. So a removal that makes room goes in a run of its own.
    if (device_.is_over_quota) history_.end_run_with_change();
    return {};
}

result<void> local_changes::make(std::uint64_t wall_ms, const std::function<result<void>()>& write,
                                 open_change::made* made, hlc stamp_max) {
    if (auto begun = begin(wall_ms, stamp_max); !begun) return begun;
    auto written = write();
    if (written && further_checks_.disk) written = claim_disk();
    if (!written) {
        history_.roll_back_change();
        return written;
    }
    open_change::made change = history_.end_change();
    if (made != nullptr) *made = change;
    return {};
}

result<void> local_changes::apply(operation&& op) {
    WEFT_CHECK(history_.own().is_open() && !op.path.empty());
    if (!is_start_marked()) [[unlikely]] {
        if (auto marked = write_start_mark(); !marked) return marked;
    }
    auto where = [&] { return to_string(op.type) + " '" + joined_path(op.path) + "': "; };
    if (op.type.kind == type_kind::expiry) [[unlikely]] {
        if (op.amount != 0) { // a lifetime in place of a moment
            std::int64_t at_ms = 0;
            if (__builtin_add_overflow(history_.latest_now_ms(), std::exchange(op.amount, 0),
                                       &at_ms))
                at_ms = never_ms;
            op.argument = value::of_time_ms(at_ms);
        }
        if (joins_last_write(op)) return {};
    }
    if (op.moment > 0) [[unlikely]]
        return apply_expiring(std::move(op));
    op.moment = 0;
    if (auto good = check_path(op.path); !good) return good;
    if (is_reserved(op.path.front()) && !writes_reserved_)
        return fail(errc::invalid_argument,
                    "keys with this prefix are weft's own: choose another key");
    if (further_checks_.are_due) [[unlikely]] {
        if (auto good = check_further(op); !good)
            return fail(good.error().code, where() + good.error().detail);
    }
    if (auto good = check_value(op); !good)
        return fail(good.error().code, where() + good.error().detail);
    if (op.what == action::retract && op.type.kind == type_kind::map && op.path.size() == 1)
        return remove_seen(op.path.front());
    // A device has seen the level, or writes its own change again. Its member then raises the area.
    if (op.what == action::insert && !device_.is_one && inserts_paired_mark(op)) [[unlikely]] {
        if (auto raised = raise_level(); !raised)
            return fail(raised.error().code, where() + raised.error().detail);
    }
    if (arbiter_.conflicts().guards_writes() && adds_state(op.what)) [[unlikely]] {
        if (auto may = check_decidable(op); !may) return may;
        if (auto removed = remove_ruled_out(op); !removed) return removed;
    }
    const keyspace& state = history_.objects();
    if (op.in_document && op.path.size() == 1) op.in_document = false;
    // Of an expiry, `reset` ends objects that are hidden. It is no operation of a run.
    bool ends_expired = op.type.kind == type_kind::expiry && op.what == action::reset;
    bool is_ours =
        op.what == action::forget || (op.what == action::reset && is_register(op.type.kind));
    if ((!applies_to(op.what, op.type.kind) && !ends_expired) || is_ours) {
        bool for_ever = op.type.kind == type_kind::bounded_counter && op.what == action::remove;
        bool counts = applies_to(action::increment, op.type.kind) && !is_register(op.type.kind);
        return fail(errc::wrong_type,
                    where() +
                        (for_ever ? "a bounded counter cannot be removed"
                                  : "does not know " + std::string(to_string(op.what))) +
                        (counts && op.what == action::write ? "; 'weft incr' adds to it" : ""));
    }
    bool needs_spec = op.type.kind == type_kind::bounded_counter;
    if (needs_spec && op.extra == nullptr) {
        return fail(errc::invalid_argument,
                    where() + "the counter's bound and creator are missing");
    }
    if (is_set(op.type.kind)
            ? op.type.element < element_kind::boolean || op.type.element > element_kind::any
            : op.type.element != element_kind::any) {
        return fail(errc::wrong_type, where() + "invalid type: it cannot have that element kind");
    }
    if (op.path.size() > 1) {
        if (auto good = check_below_key(op); !good) return good;
        if (adds_state(op.what) && (is_object_name(op.path.back()) || !is_in_last_map(op)))
            note_unlisted(op);
        if (op.path.size() > 2 && !removes_fragment_ && !is_in_last_map(op)) {
            if (auto unmarked = remove_marks_above(op.path); !unmarked) return unmarked;
        }
    }
    if (is_set(op.type.kind) && op.what != action::remove &&
        !admits(op.type.element, op.argument)) {
        return fail(errc::wrong_type, where() + "an element of kind " +
                                          std::string(to_string(op.argument.kind())) +
                                          " does not fit");
    }
    // What is pending counts, too, and is applied only where that decides.
    if (adds_state(op.what) && op.type.kind != type_kind::expiry &&
        history_.state_bytes() + history_.own().pending_state_bytes() >= allowed_bytes_ &&
        !make_room()) [[unlikely]]
        return write_without_growth(std::move(op), where());
    if (!state.may_hold_level_4() && !op.in_document && history_.own().pending().moments() == 0)
        [[likely]]
        return write(std::move(op));
    return prepare_and_write(std::move(op));
}

bool local_changes::follows_field_write(const operation& op) const {
    return last_field_.next_counter == history_.own().next_counter() && is_field_write(op) &&
           (last_field_.in_document || !op.in_document) && !history_.objects().may_hold_sums() &&
           op.path.front() == last_field_.map.front();
}

[[gnu::flatten]] bool local_changes::is_in_last_map(const operation& op) const {
    return last_field_.next_counter == history_.own().next_counter() &&
           std::ranges::equal(op.path.first(op.path.size() - 1), last_field_.map, same_name);
}

result<void> local_changes::prepare_and_write(operation&& op) {
    std::string_view key = op.path.front();
    carries_later_ = false;
    if (follows_field_write(op)) {
        op.in_document = last_field_.in_document;
        op.moment = last_field_.moment;
    } else if (auto ready = prepare(op); !ready) {
        return ready;
    }
    const bool is_field = is_field_write(op);
    if (is_field) {
        if (!is_in_last_map(op)) last_field_.map.assign(op.path.begin(), op.path.end() - 1);
        last_field_.in_document = op.in_document;
        last_field_.moment = op.moment;
    }
    last_field_.next_counter = 0;
    bool removes_key =
        op.what == action::remove && op.path.size() == 1 && op.type.kind != type_kind::list_objects;
    bool carries_later = carries_later_;
    if (auto written = write(std::move(op)); !written) return written;
    if (is_field) last_field_.next_counter = history_.own().next_counter();
    if (carries_later) history_.carry_later();
    return removes_key ? drop_unused_moment(key) : result<void>();
}

result<void> local_changes::write(operation&& op) {
    auto where = [&] { return to_string(op.type) + " '" + joined_path(op.path) + "': "; };
    bool blind = op.what == action::write || op.what == action::enable ||
                 op.what == action::disable || op.what == action::add ||
                 op.what == action::retract || op.what == action::resolve;
    if (op.type.kind == type_kind::expiry) {
        history_.apply_pending();
        return change_expiry(op);
    }
    if (op.refuses_twin && history_.objects().find(op.path, op.type) == nullptr) {
        history_.apply_pending();
        if (auto alone = check_no_twin(history_.objects(), op); !alone) return alone;
    }
    if (blind) {
        if (auto room = history_.own().has_room(op); !room) return room;
        bool takes_none =
            op.what == action::enable || op.what == action::disable || op.what == action::retract;
        if (takes_none) op.argument = {}; // the run does not hold it
        history_.add_pending(std::move(op));
        return {};
    }
    if (history_.own().has_pending()) history_.apply_pending();
    // Of a bounded counter; the ids before may have what lacks.
    auto refused = [&](const object& counter, error why) -> result<void> {
        const auto* one = counter.as<bounded_store>().find(op.extra->spec);
        std::uint64_t unclaimed = one == nullptr ? 0 : one->rights_of(ids_.rights().unclaimed());
        if (unclaimed > 0) {
            why.detail += "; " + std::to_string(unclaimed) +
                          " are of ids that this replica had before: see 'weft claim --help'";
        }
        return fail(why.code, where() + why.detail);
    };
    auto not_yet = [this](const std::string& what) {
        return fail(options_.is_common() ? errc::outdated : errc::not_here_yet,
                    what + ": " + why_awaited(options_));
    };
    auto nothing_found = [&]() -> result<void> {
        if (!initial_sync_.awaits()) return {};
        std::string what = "nothing under '" + joined_path(op.path) + "'";
        if (op.what == action::remove_element)
            what = "no " + to_string(op.argument) + " in " + to_string(op.type) + " '" +
                   joined_path(op.path) + "'";
        return not_yet(what + " yet");
    };
    const object* there = history_.objects().find_record(op.path, op.type);
    switch (op.what) {
        case action::increment:
            if (is_register(op.type.kind)) {
                auto added = add_to_register(op, there);
                if (!added) added.error().detail.insert(0, where());
                return added;
            }
            if (op.type.kind == type_kind::bounded_counter) {
                if (there == nullptr) return fail(errc::not_found, where() + "not created yet");
                // If this replica's disk was lost, its peers may know a counter of that name, whose rights
                // are spent. Releases up to 0.2.0 could create it again meanwhile.
                if (initial_sync_.awaits() && op.extra->spec.spends(op.amount))
                    return not_yet(where() + "its rights cannot be spent yet");
                auto holder = [this](replica_id id) {
                    auto known = history_.origins().find(id);
                    if (known == history_.origins().end()) return to_string(id);
                    const std::string& member = known->second.who.member;
                    return member == options_.name ? std::string() : member; // see `refused`
                };
                auto allowed = there->as<bounded_store>().check_add(
                    ids_.rights().spendable(), op.extra->spec, op.amount, holder);
                if (!allowed) return refused(*there, allowed.error());
                if (op.extra->spec.spends(op.amount)) history_.spends();
            } else {
                if (op.type.kind == type_kind::grow_counter && op.amount < 0) {
                    return fail(errc::invalid_argument, where() + "cannot fall");
                }
                if (there != nullptr &&
                    there->as<counter_store>().would_overflow(ids_.id(), op.amount)) {
                    return fail(errc::over_limit,
                                where() + "this replica's sum would overflow 64 bits");
                }
            }
            return history_.apply_own(op);
        case action::create:
            if (op.type.kind == type_kind::remove_wins_map) {
                if (there != nullptr)
                    return {}; // a second creation would outlive a remove of the first
                if (history_.objects().find(op.path.first(1), {type_kind::map}) == nullptr)
                    return create_document(op);
                return fail(errc::wrong_type, shown(op.path.first(1)) +
                                                  " holds a map, and a remove_wins_map is written; "
                                                  "delete what is there first");
            }
            if (op.extra->spec.creator != ids_.id() || !op.extra->spec.valid() ||
                op.extra->spec.initial_rights() > std::uint64_t{1} << 62U) {
                return fail(errc::invalid_argument,
                            where() + "starts beyond its bound or too far from it");
            }
            // The cluster may have the counter, with rights that are spent.
            if (there == nullptr && initial_sync_.awaits())
                return not_yet(where() + "not created yet");
            // Made already, by an earlier life, another thread or another replica: a second creation would
            // mint its rights again.
            if (there != nullptr) {
                auto made = has_bound(there->as<bounded_store>(), op.extra->spec);
                if (!made) return fail(made.error().code, where() + made.error().detail);
                return {};
            }
            return history_.apply_own(op);
        case action::transfer: {
            if (there == nullptr) return fail(errc::not_found, where() + "not created yet");
            auto allowed = there->as<bounded_store>().check_transfer(
                ids_.rights().spendable(), op.extra->spec,
                op.amount <= 0 ? 0 : static_cast<std::uint64_t>(op.amount));
            if (!allowed) return refused(*there, allowed.error());
            history_.spends();
            return history_.apply_own(op);
        }
        case action::insert:
        case action::erase:
            if (auto good = check_edit(op, author_of(ids_.id())); !good)
                return fail(good.error().code, where() + good.error().detail);
            return history_.apply_own(op);
        case action::remove_element:
            // An add-wins set keeps no mark, so removing what is not there says nothing.
            if (op.type.kind == type_kind::add_wins_set &&
                (there == nullptr ||
                 there->as<add_wins_store<value>>().find(op.argument) == nullptr)) {
                return nothing_found();
            }
            return history_.apply_own(op);
        case action::reset:
        case action::remove: {
            if (there == nullptr) return nothing_found();
            if (op.type.kind == type_kind::list) { // and the objects that stand in it
                operation all;
                all.path = op.path;
                all.type = {type_kind::list_objects};
                all.what = action::remove;
                const object* objects = history_.objects().find_record(all.path, all.type);
                if (objects != nullptr && !dots_of(*objects).empty()) {
                    if (auto done = apply(std::move(all)); !done) return done;
                    there = history_.objects().find_record(op.path, op.type);
                }
            }
            std::vector<owned_place> kept;
            bool is_document = shown_type(op.type, *there).kind == type_kind::remove_wins_map;
            if (arbiter_.conflicts().rules().any_keeps_removes() && !is_document &&
                !ends_expired_) {
                std::vector<std::string> at(op.path.begin(), op.path.end());
                find_kept(*there, op.type, at, kept);
                // A register leaves its mark, and a map those of the registers in it, once it is gone.
                if (keeps_removes(op.path, op.type)) return retract(kept);
            }
            std::vector<std::string_view> path(op.path.begin(), op.path.end());
            // Owns the names: after a write, those in the state may belong to a frozen copy alone.
            std::vector<std::pair<std::vector<std::string>, type_id>> counted;
            find_counted(*there, op.type, path, counted);
            for (const auto& [names, type] : counted) {
                std::vector<std::string_view> at = path_views(names);
                auto done =
                    is_register(type.kind) ? take_sums(at) : history_.apply_own(emptying(at, type));
                if (!done) return done;
            }
            there = history_.objects().find_record(op.path, op.type);
            bool counts =
                op.type.kind == type_kind::counter || op.type.kind == type_kind::grow_counter;
            if (counts || there == nullptr) return {};
            bool nothing_there = true;
            there->for_each_dot([&](dot) { nothing_there = false; });
            if (nothing_there) return nothing_found();
            if (auto done = history_.apply_own(op); !done) return done;
            return retract(kept);
        }
        case action::write:
        case action::enable:
        case action::disable:
        case action::add:
        case action::retract:
        case action::forget:
        case action::resolve: break; // see above
    }
    return {};
}

result<void> local_changes::write_reserved(std::string_view key, const catalogue_write& what) {
    std::vector<std::string_view> path{key};
    path.insert(path.end(), what.fields.begin(), what.fields.end());
    operation op;
    op.path = path;
    op.type = {type_kind::lww_register};
    op.what = what.content ? action::write : action::remove;
    if (what.content) op.argument = *what.content;
    return apply_reserved(std::move(op));
}

result<void> local_changes::raise_level() {
    if (history_.own().has_pending()) history_.apply_pending();
    if (is_raised(history_.objects())) return {};
    if (!may_raise_level_) {
        return fail(errc::incompatible,
                    "its formats need format level 8, and a member or device that may run 0.6.0 "
                    "holds this area back. Upgrade those that 'weft status' names");
    }
    return write_reserved(level_key, {{}, value(std::int64_t{format_level})});
}

result<void> local_changes::apply_reserved(operation&& op) {
    const std::string_view key = op.path.front();
    if (device_.is_one && key == attachments_key) {
        if (auto may = check_attaching_on_device(op); !may) return may;
    } else if (device_.is_one && key != starts_key && key != copies_key &&
               !is_note_of_device(op, options_.name)) {
        return fail(errc::forbidden, "a device cannot change the settings of an area or of the "
                                     "cluster: do that at a member");
    }
    bool outer = std::exchange(writes_reserved_, true);
    result<void> done = apply(std::move(op));
    writes_reserved_ = outer;
    return done;
}

// The mark is the first operation of the first change. So a process that only reads still writes nothing, and
// a change that is rolled back leaves nothing.
result<void> local_changes::write_start_mark() {
    if (is_start_marked()) return {};
    replica_id id = start_mark_.take();
    if (id != ids_.id() || has_start_mark(history_.state(), id, start_mark_.start())) return {};
    start_mark_.note_written(id);
    auto marked =
        write_reserved(starts_key, {fields_of_start_mark({id, history_.own().next_counter()}),
                                    value(start_mark_.start())});
    if (!marked) return marked;
    std::vector<std::string> oldest = fields_of_surplus_mark(history_.state(), id);
    if (!oldest.empty()) marked = write_reserved(starts_key, {std::move(oldest), {}});
    history_.exempt_operations();
    if (begun_bytes_ + history_.own().pending_state_bytes() >= allowed_bytes_) {
        history_.apply_pending(); // the mark is not what the caller's change adds
        begun_bytes_ = history_.state_bytes();
    }
    return marked;
}

// ---- objects in lists

void local_changes::note_unlisted(const operation& op) {
    for (std::size_t depth = 1; depth < op.path.size(); ++depth) {
        auto path = op.path.first(depth + 1);
        if (is_object_name(path.back()) && !is_listed(history_.objects(), path))
            unlisted_.insert(owned_path(path));
    }
}

// An undo writes an object first, and then inserts its element again.
result<void> local_changes::check_whole() {
    if (auto listed = unlisted_.empty() ? result<void>() : check_listed(); !listed) return listed;
    return further_checks_.disk ? claim_disk() : result<void>();
}

result<void> local_changes::check_listed() {
    for (const auto& one : unlisted_) {
        std::vector<std::string_view> path = path_views(one);
        if (is_listed(history_.state(), path)) continue;
        return fail(errc::not_found,
                    shown(path) + " was deleted from its list, so nobody would read this write");
    }
    return {};
}

// ---- removals

// What takes away all that is seen of a counter, text or list.
operation local_changes::emptying(std::span<const std::string_view> path, type_id type) const {
    operation out;
    out.path = path;
    out.type = type;
    const object& there = *history_.objects().find_record(path, type);
    if (const auto* items = std::get_if<sequence_store>(&there.data())) {
        byte_writer all;
        encode_ranges(all, items->items().clocks(), author_of(ids_.id()));
        out.what = action::erase;
        out.argument = value::of_bytes(all.view());
    } else {
        out.what = action::reset;
        out.extra = std::make_unique<operation_extra>();
        out.extra->rows = there.as<counter_store>().reset();
    }
    return out;
}

bool local_changes::keeps_removes(std::span<const std::string_view> path, type_id type) const {
    if (!is_register(type.kind)) return false;
    const rule* by = arbiter_.conflicts().rules().find_how(path, type);
    return by != nullptr && by->keeps_removes;
}

void local_changes::find_kept(const object& here, type_id type, std::vector<std::string>& path,
                              std::vector<owned_place>& out) const {
    if (const auto* map = std::get_if<map_store>(&here.data())) {
        for (const auto& child : map->children()) {
            path.emplace_back(child.key.name());
            find_kept(child.value, child.key.type(), path, out);
            path.pop_back();
        }
    } else if (here.live() && keeps_removes(path_views(path), type)) {
        out.emplace_back(path, type);
    }
}

result<void> local_changes::retract(std::span<const owned_place> kept) {
    for (const auto& [at, type] : kept) {
        std::vector<std::string_view> path = path_views(at);
        operation one;
        one.path = path;
        one.type = type;
        one.what = action::retract;
        if (auto done = apply(std::move(one)); !done) return done;
    }
    return {};
}

} // namespace weft
