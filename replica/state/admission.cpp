#include "replica/state/admission.hpp"

#include "base/reserved_key.hpp"
#include "replica/state/attachment_table.hpp"
#include "replica/state/copy_notes.hpp"
#include "replica/state/fork_notes.hpp"
#include "replica/state/limits.hpp"
#include "replica/state/operation_checks.hpp"
#include "replica/state/start_marks.hpp"

#include <algorithm>
#include <set>

namespace weft {
namespace {

// The object of an operation, also if it is hidden or holds only records; null if there is none.
const object* stored_at(const keyspace& state, const operation& op) {
    const object* found = state.root_of(op.path.front())
                              .children()
                              .find(child_ref{op.path.front(), root_type(op.path, op.type)});
    if (found != nullptr) found = &found->unhidden();
    for (auto rest = op.path.subspan(1); found != nullptr && !rest.empty(); rest = rest.subspan(1))
        found = found->as<map_store>().children().find(
            child_ref{rest.front(), root_type(rest, op.type)});
    return found;
}

class run_judge {
public:
    run_judge(const run_header& header, const admission_view& here, admission& out)
        : header_(header), here_(here), out_(out) {}

    void check_id() {
        std::string owner = here_.member_of(header_.origin);
        bool is_new = owner.empty() && here_.applied.at(header_.origin) == 0;
        bool is_named = !header_.who || header_.who->member == here_.device;
        if (header_.origin == replica_id{} || !is_named || (!is_new && owner != here_.device))
            refuse(rule::own_id, errc::forbidden,
                   "its replica id or its name is not this device's");
        if (!header_.who) return;
        // All that the predecessor wrote may have been lost on the device, so it need not be known.
        std::string before = here_.member_of(header_.who->predecessor);
        if (header_.who->predecessor == header_.origin ||
            (!before.empty() && before != here_.device))
            refuse(rule::own_predecessor, errc::forbidden,
                   "it follows an id that is not this device's");
        if (is_new) check_room_for_id();
    }

    void check_chain(byte_view run) {
        std::uint64_t next = here_.applied.at(header_.origin) + 1;
        if (header_.first > next) {
            refuse(rule::chain, errc::not_here_yet,
                   "the member lacks the device's earlier changes, from " +
                       to_string(dot{header_.origin, next}) + " on");
        } else if (header_.first < next || header_.previous != here_.last ||
                   is_void(here_.state, header_.origin, run)) {
            refuse(rule::chain, errc::dot_reused,
                   "it does not continue what the member has of this device: two histories under "
                   "one replica id");
        }
        if (header_.joint)
            refuse(rule::one_area, errc::forbidden,
                   "a device cannot make one change in several areas");
    }

    // Before the run is decompressed.
    [[nodiscard]] bool check_size(byte_view run) {
        if (header_.end - header_.first <= limits::device_run_operations_max &&
            std::max<std::uint64_t>(header_.raw_bytes, run.size()) <= limits::device_run_bytes_max)
            return true;
        refuse(rule::size, errc::over_limit, "it is larger than a run of a device may be");
        return false;
    }

    void check_changes(const decoded_run& run) {
        for (const change_view& change : run.changes) {
            for (const auto& e : change.dependencies) check_cause({e.replica, e.counter});
            dot at{header_.origin, change.first};
            for (const operation& op : change.operations) {
                is_reserved(op.path.front()) ? check_reserved(op, at) : check_operation(op, at);
                ++at.counter;
            }
        }
    }

    void refuse(admission_rule broken, errc code, const std::string& why) {
        if (out_.breaks(broken)) return;
        out_.broken.push_back(
            {broken, {code, "run " + to_string(dot{header_.origin, header_.first}) + ": " + why}});
    }

private:
    using rule = admission_rule;

    void check_room_for_id() {
        auto own = std::ranges::count_if(here_.applied.entries(), [this](const auto& e) {
            return here_.member_of(e.replica) == here_.device;
        });
        if (static_cast<std::uint64_t>(own) >= here_.ids_max) {
            refuse(rule::id_quota, errc::over_limit,
                   "the device has written under " + std::to_string(own) +
                       " replica ids in this area. At a member, 'weft device set' with --max-ids "
                       "allows more");
        }
        if (here_.applied.size() >= limits::vector_entries_max / 2)
            refuse(rule::id_table, errc::over_limit,
                   "this area has no room for another replica id of a device");
    }

    void check_cause(dot cause) {
        if (here_.applied.covers(cause)) return grown_.advance(cause.replica, cause.counter);
        out_.missing = cause;
        refuse(rule::causes, errc::not_here_yet,
               "it builds on the change " + to_string(cause) + ", which this member lacks");
    }

    void check_operation(const operation& op, dot at) {
        auto valid = check_value(op); // the decoder has checked the names
        if (valid && op.path.size() > 1) valid = check_below_key(op);
        if (!valid) refuse(rule::valid_content, valid.error().code, valid.error().detail);
        if (op.type.kind == type_kind::bounded_counter)
            refuse(rule::bounded_counter, errc::forbidden, "a device cannot use bounded counters");
        if (op.what == action::forget && op.extra->to != at.replica)
            refuse(rule::own_forget, errc::forbidden,
                   "it drops what is kept of another's increments");
        // What the run has seen is known only once its causes are here. It is judged again then.
        const bool judges_reset = op.what == action::reset && !out_.breaks(rule::causes);
        if (judges_reset && !resets_only_seen(op, at))
            refuse(rule::seen_resets, errc::forbidden, "it resets increments that it has not seen");
        if (judges_reset && !out_.breaks(rule::seen_resets) && !states_true_sums(op))
            refuse(rule::seen_resets, errc::forbidden, "it resets increments that were not made");
        if (op.what == action::insert && !names_only_known_types(op))
            refuse(rule::valid_content, errc::invalid_argument,
                   "it inserts an object of a type that no list can hold");
        if (auto counted = removes_.add(op); !counted && valid)
            refuse(rule::removes, counted.error().code, counted.error().detail);
    }

    [[nodiscard]] bool resets_only_seen(const operation& op, dot at) const {
        auto saw = [&](dot one) {
            return one.replica == at.replica ? one.counter < at.counter
                                             : here_.seen.covers(one) || grown_.covers(one);
        };
        if (!is_register(op.type.kind)) {
            return std::ranges::all_of(op.extra->rows.rows(), [&](const auto& row) {
                return saw({row.replica, row.reset_op});
            });
        }
        byte_reader in(op.argument.as_binary().value_or(byte_view()));
        return std::ranges::all_of(
            decode_taken(in), [&](const auto& row) { return saw({row.replica, row.taken_op}); });
    }

    // A wrong sum behind another's newest increment would show only in that one's next increment, so no
    // revert would see it. Behind an older increment it shows at once.
    [[nodiscard]] bool states_true_sums(const operation& op) const {
        if (is_register(op.type.kind)) return true; // its next increment begins a new row
        const object* counter = stored_at(here_.state, op);
        return std::ranges::all_of(op.extra->rows.rows(), [&](const counter_store::row& stated) {
            if (stated.replica == header_.origin) return true;
            const auto* row =
                counter == nullptr ? nullptr : counter->as<counter_store>().find(stated.replica);
            return row != nullptr &&
                   (stated.reset_op < row->last_op ||
                    (stated.reset_op == row->last_op && stated.reset_sum == row->sum));
        });
    }

    [[nodiscard]] bool names_only_known_types(const operation& op) const {
        byte_reader in(op.argument.as_binary().value_or(byte_view()));
        return std::ranges::all_of(
            decode_insertion(in, author_of(header_.origin)).values, [](const value& one) {
                auto name = one.as_object();
                if (!name) return true;
                auto kind = static_cast<type_kind>(type_in_object_name(*name));
                return kind >= type_kind::lww_register && kind <= type_kind::list &&
                       kind != type_kind::bounded_counter;
            });
    }

    void check_reserved(const operation& op, dot at) {
        bool is_plain = op.type == type_id{} && op.moment == 0 && !op.in_document &&
                        check_value(op) && std::ranges::none_of(op.path, is_object_name);
        if (op.path.front() == starts_key) {
            if (!is_plain || !keeps_start_marks(op, at))
                refuse(rule::start_marks, errc::forbidden,
                       "it writes or removes a start mark out of turn");
        } else if (!is_plain || !(is_note_of_device(op, here_.device) || writes_copy_note(op) ||
                                  is_attaching_of_device(op, here_.device, here_.state))) {
            refuse(rule::reserved_key, errc::forbidden, "a device cannot change weft's own keys");
        }
    }

    // A mark that is missing counts as a fork. So a run has one new mark at most, and removes only the mark
    // that this one pushes out.
    [[nodiscard]] bool keeps_start_marks(const operation& op, dot at) {
        auto is_mark = [&](dot of) {
            return std::ranges::equal(op.path.subspan(1), fields_of_start_mark(of));
        };
        if (op.what == action::write)
            return std::exchange(marked_at_, at.counter) == 0 && is_mark(at) &&
                   op.argument.as_int();
        if (op.what != action::remove || marked_at_ == 0 || marked_at_ + 1 != at.counter)
            return false;
        std::vector<start_mark> kept = start_marks_of(here_.state, at.replica);
        return kept.size() >= start_marks_max && is_mark({at.replica, kept.front().counter});
    }

    const run_header& header_;
    const admission_view& here_;
    admission& out_;
    version_vector grown_; // the causes that the run has stated so far
    remove_count removes_;
    std::uint64_t marked_at_ = 0;
};

} // namespace

bool admission::breaks(admission_rule rule) const {
    return std::ranges::count(broken, rule, &broken_rule::rule) > 0;
}

admission admit(const run_header& header, byte_view run, const admission_view& here) {
    admission out;
    run_judge judge(header, here, out);
    judge.check_id();
    judge.check_chain(run);
    if (!judge.check_size(run)) return out;
    auto decoded = decode_run(header, run);
    if (!decoded) {
        out.broken.push_back({admission_rule::decodes, decoded.error()});
        return out;
    }
    out.run = std::move(*decoded);
    judge.check_changes(*out.run);
    return out;
}

run_demand demand_of(const decoded_run& run, const keyspace& state) {
    constexpr std::uint64_t operation_bytes = 200;
    constexpr std::uint64_t name_bytes = 160; // of its entry in a map, and of that map
    run_demand out{false, 2 * run.header.raw_bytes + run.path_parts.size() * name_bytes};
    std::set<std::pair<std::string_view, std::uint64_t>> attached;
    for (const operation& op : run.operations) {
        out.adds = out.adds || needs_quota(op);
        if (std::uint64_t size = newly_attached_bytes(op, state);
            size > 0 && attached.emplace(op.path[1], size).second)
            out.attached_bytes += size;
        out.memory_bytes += operation_bytes;
        for (std::string_view name : op.path) out.memory_bytes += name.size();
        if (op.what == action::insert)
            out.memory_bytes += op.argument.content_bytes() * sizeof(value); // one a byte
    }
    return out;
}

result<void> remove_count::add(const operation& op) {
    type_kind kind = op.type.kind;
    if (op.what != action::remove || !(is_container(kind) || is_set(kind) || is_sequence(kind)))
        return {};
    byte_writer place;
    for (std::string_view name : op.path) place.text(name);
    place.u8(static_cast<std::uint8_t>(kind));
    if (++by_place_[hash_of(place.view())] <= limits::device_removes_max) return {};
    return fail(errc::over_limit, "a device may remove " + shown(op.path) + " at most " +
                                      std::to_string(limits::device_removes_max) +
                                      " times in one change");
}

} // namespace weft
