// How a keyspace applies the operations that concern the expiry of their key.
#include "replica/state/keyspace.hpp"
#include "replica/state/paging/cold_keys.hpp"
#include "replica/state/undo_log.hpp"

namespace weft {
namespace {

// Whether the operation leaves its dot in a live object, whatever the state is.
bool leaves_live_dot(const operation& op) {
    bool adds = op.what == action::add && op.type.kind != type_kind::remove_wins_set;
    return !op.in_document && op.type.kind != type_kind::expiry &&
           (op.what == action::write || adds);
}

void write_moments(expiry_store& moments, const operation& op, const value& argument,
                   const operation_seen& seen) {
    if (op.type.kind == type_kind::expiry && op.what == action::remove) {
        moments.join({}, nothing_seen{}, seen);
    } else if (op.type.kind == type_kind::expiry) {
        moments.write({seen.at, argument.as_time_ms().value_or(never_ms)}, seen);
    }
    if (op.moment > 0) moments.write({seen.at, op.moment}, seen);
    if (op.moment < 0) moments.carry(seen.at, -op.moment);
}

} // namespace

const expiry_store* keyspace::expiry_entry(std::string_view key) const {
    const object* there = root_.find({key, {type_kind::expiry}});
    return there == nullptr ? nullptr : &there->as<expiry_store>();
}

bool keyspace::has_come(std::string_view key) const {
    if (const expiry_store* moments = expiry_entry(key))
        return moments->moment_ms() <= expiries_.hidden_upto_ms();
    return expiries_.has_packed() && cold_->is_hidden(key);
}

bool keyspace::is_watched(std::string_view key) const {
    const expiry_store* moments = expiries_.watches_any() ? expiry_entry(key) : nullptr;
    return moments != nullptr &&
           (moments->follows_objects() || moments->moment_ms() <= expiries_.hidden_upto_ms());
}

// An operation that empties an object would take the object's timer along.
bool keyspace::touches_expiry(const operation& op) const {
    if (is_watched(op.path[0])) return true;
    bool keeps_entry = op.what == action::write || op.what == action::add;
    return expiries_.has_timers() && (!keeps_entry || op.in_document) &&
           moment_of(op.path[0]) != never_ms;
}

bool keyspace::shows_expirable(std::string_view key) const {
    for (type_kind usual : {type_kind::lww_register, type_kind::map}) { // found without a search
        if (root_.may_hold(usual) && find({&key, 1}, {usual}) != nullptr) return true;
    }
    const auto& all = root_of(key).children();
    for (auto at = all.lower_bound(child_ref{key, before_all_types});
         at != all.end() && at->key.name() == key; ++at) {
        if (at->value.live() && at->key.type().kind != type_kind::bounded_counter) return true;
    }
    return false;
}

void keyspace::apply_with_expiry(const operation& op, value&& argument, const operation_seen& seen,
                                 hlc stamp, undo_log* undo, const glimpse* found,
                                 contested& where) {
    std::string_view key = op.path[0];
    bool is_applied = op.type.kind == type_kind::expiry; // to the objects
    bool is_usual = op.moment > 0 && op.what == action::write && op.path.size() == 1 &&
                    op.type.kind == type_kind::lww_register && undo == nullptr;
    if (is_usual && !is_hidden(key)) {
        apply_at(root_, {}, 0, op, std::move(argument), seen, stamp, nullptr, found, where);
        auto entry = root_.children().locate(child_ref{key, op.type}, found);
        if (!where.object &&
            expiries_.replace_timer(root_, weight_, entry, {seen.at, op.moment}, seen))
            return;
        is_applied = true;
    }
    // NOLINTNEXTLINE(bugprone-use-after-move): a moved `argument` is not read, because `is_applied` is set
    auto change = [&](expiry_store& moments) {
        if (undo != nullptr) {
            undo->add(op.path.first(1), {type_kind::expiry});
            undo->steps.back().before = object(moments);
        }
        bool was_known = moments.is_only_carried();
        bool was_live = was_known && find(op.path, op.type) != nullptr;
        write_moments(moments, op, argument, seen);
        if (!is_applied) apply_shown(op, std::move(argument), seen, stamp, undo, where);
        if (!moments.is_only_carried()) {
            moments.is_outlived = outlives(root_, key, moments);
            return;
        }
        // Mostly the operation tells, and the objects need not be searched.
        bool stays_covered = was_known && !moments.is_outlived &&
                             op.type.kind != type_kind::expiry &&
                             (op.moment < 0 || op.what == action::remove);
        // An object that comes alive shows older dots again, as the marks of a remove-wins set.
        if (stays_covered && (!was_live || op.what == action::remove)) {
            const object* there = find_record(op.path, op.type);
            stays_covered = there == nullptr || !outlives(*there, moments);
        }
        moments.is_outlived = (op.moment == 0 && leaves_live_dot(op)) ||
                              (!stays_covered && outlives(root_, key, moments));
    };
    where.flipped = expiries_.change(root_, weight_, key, std::ref(change));
    if (where.flipped) where.came = !is_hidden(key);
}

void keyspace::put_moments(std::string_view key, expiry_store moments) {
    if (cold_) cold_->thaw(*this, key, false);
    (void)expiries_.change(root_, weight_, key, [&](expiry_store& there) {
        there = std::move(moments);
        there.is_outlived = outlives(root_, key, there);
    });
}

void keyspace::load_moments(std::string_view key, const expiry_store& fragment) {
    expiry_store all = moments_of(key);
    all.join(fragment, nothing_seen{}, nothing_seen{});
    put_moments(key, std::move(all));
}

} // namespace weft
