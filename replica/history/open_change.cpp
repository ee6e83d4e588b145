#include "replica/history/open_change.hpp"

#include "base/check.hpp"
#include "base/limits.hpp"
#include "replica/state/limits.hpp"

namespace weft {
namespace {

// How many operations of ended changes may be pending. Applying more would keep the loop, or a reader, from
// the state for longer than a few microseconds.
constexpr std::size_t pending_max = 64;

static_assert(limits::device_run_operations_target + limits::device_change_operations_max + 2 <=
                  limits::device_run_operations_max,
              "a start mark takes two");
static_assert(limits::run_bytes_target + limits::device_change_bytes_max +
                  limits::value_bytes_max * 3 / 2 <
              limits::device_run_bytes_max);

} // namespace

open_change::open_change(bool of_device)
    : of_device_(of_device),
      most_(of_device
                ? size_limits{limits::device_change_operations_max, limits::device_change_bytes_max,
                              limits::device_run_operations_target}
                : size_limits{limits::change_operations_max,
                              limits::change_bytes_max - limits::value_bytes_max * 2,
                              limits::run_operations_target}) {}

void open_change::start(replica_id self, std::uint64_t next_counter, version_vector dependencies) {
    WEFT_CHECK(!open_ && run_.empty());
    self_ = self;
    next_counter_ = next_counter;
    exempt_until_ = 0;
    dependencies_ = std::move(dependencies);
}

void open_change::begin(hlc stamp, const version_vector& applied, bool lists) {
    WEFT_CHECK(!open_);
    stamp_ = stamp;
    lists_ = lists;
    if (of_device_) removes_.clear();
    if (run_.empty()) run_first_ = next_counter_;
    std::vector<version_vector::entry> grown = applied.above(dependencies_, self_);
    dependencies_before_.reset();
    if (!grown.empty()) dependencies_before_ = dependencies_;
    for (const auto& e : grown) dependencies_.advance(e.replica, e.counter);
    run_.begin_change(stamp_, grown);
    first_ = next_counter_;
    open_ = true;
}

// A write has only one value, so it needs less of the reserve. Seven of the largest values then fit, which
// the largest document of an editor takes.
result<void> open_change::has_room(const operation& op) const {
    bool has_few =
        run_.change_operations() < most_.change_operations ||
        (exempt_until_ > first_ && next_counter_ - exempt_until_ < most_.change_operations);
    if (has_few && run_.change_bytes() < most_.change_bytes) return {};
    if (has_few && !of_device_ && op.what == action::write &&
        run_.change_bytes() < most_.change_bytes + limits::value_bytes_max / 2)
        return {};
    return fail(errc::over_limit, std::string("the transaction is too large: ") +
                                      (of_device_ ? "on a device " : "") + "it may hold at most " +
                                      std::to_string(most_.change_operations) +
                                      " operations and about " +
                                      std::to_string(most_.change_bytes >> 20U) + " MiB; split it");
}

// Members count the removes of a run. So a change that has any is the last of its run.
result<void> open_change::make_room_for(const operation& op) {
    if (auto room = has_room(op); !room || !of_device_) return room;
    auto counted = removes_.add(op);
    ends_run_ = ends_run_ || !removes_.empty();
    return counted;
}

void open_change::list(const operation& op) {
    if (list_.empty()) listed_at_.clear();
    listed_at_.push_back(list_.size());
    describe(op, list_);
}

void open_change::add_pending(operation&& op) {
    if (lists_) list(op);
    run_.add(op);
    takes_moment_ = op.what == action::write;
    pending_.add(std::move(op), run_);
    ++next_counter_;
}

bool open_change::set_moment(std::string_view key, std::int64_t moment_ms) {
    if (!takes_moment_ || !same_name(run_.name(run_.path().front()), key)) return false;
    if (lists_) list_.push_back(describe_expiry(key, moment_ms));
    owes_moment_ = false;
    run_.set_moment(moment_ms); // may move the bytes of `key`
    pending_.set_moment(moment_ms);
    return true;
}

void open_change::look_up_moment(const keyspace& state) {
    owes_moment_ = false;
    std::string_view key = run_.name(run_.path().front());
    std::int64_t moment_ms = pending_.moment_of(key, run_);
    if (moment_ms == 0) moment_ms = state.moment_of(key);
    if (moment_ms == never_ms) return;
    if (!state.shows_expirable(key) && !pending_.had_key(key, run_)) {
        (void)set_moment(key, never_ms); // the moment was meant for an object that is gone
        return;
    }
    run_.set_moment(carried(moment_ms));
    pending_.set_moment(carried(moment_ms));
}

contested open_change::apply(const operation& op, keyspace& state, const version_vector& applied) {
    WEFT_CHECK(op.moment <= 0);
    if (lists_) list(op);
    run_.add(op);
    state.want_shown(lists_);
    contested out = state.apply(op, {self_, next_counter_++}, stamp_, applied, &undo_);
    if (lists_ && (op.what == action::insert || op.what == action::erase))
        list_.back().shown = state.shown();
    return out;
}

std::vector<built_step> open_change::build(std::span<const operation> all, keyspace& state) {
    std::vector<built_step> out = state.build(all, {{self_, next_counter_}, stamp_}, &undo_);
    state.want_shown(lists_);
    for (std::size_t at = 0; at < out.size(); ++at, ++next_counter_) {
        const operation& op = all[at];
        run_.add(op);
        if (!lists_) continue;
        list(op);
        note_key({self_, next_counter_}, state.pass(op, out[at]));
        if (op.what == action::insert) list_.back().shown = state.shown();
    }
    return out;
}

std::uint64_t open_change::pending_state_bytes() const {
    constexpr std::uint64_t beside_content = 512; // of an operation, with the maps on its path
    return has_pending() ? run_.body_bytes() + pending_.size() * beside_content : 0;
}

bool open_change::may_end_pending() const {
    return undo_.steps.empty() && list_.empty() && pending_.size() < pending_max;
}

std::vector<object_change> open_change::end(keyspace& state) {
    WEFT_CHECK(open_ && !owes_moment_ && (!has_pending() || may_end_pending()));
    run_.end_change();
    pending_.end_change(stamp_);
    if (!undo_.steps.empty()) {
        state.tidy(undo_);
        undo_.clear();
    }
    open_ = takes_moment_ = false;
    std::vector<object_change> out;
    out.swap(list_);
    return out;
}

void open_change::roll_back(keyspace& state) {
    WEFT_CHECK(open_);
    pending_.roll_back_change();
    state.roll_back(std::exchange(undo_, {}));
    run_.roll_back_change();
    next_counter_ = first_;
    if (dependencies_before_) dependencies_ = std::move(*dependencies_before_);
    list_.clear();
    open_ = takes_moment_ = owes_moment_ = false;
}

bool open_change::is_full() const {
    return run_.body_bytes() >= limits::run_bytes_target ||
           run_.operations() >= most_.run_operations || ends_run_;
}

bytes open_change::seal(run_hash previous, const incarnation& who, codec wanted) {
    ends_run_ = false;
    return run_.seal(self_, run_first_, previous, who, wanted);
}

void open_change::check_invariants(std::uint64_t sealed) const {
    WEFT_CHECK(next_counter_ == sealed + 1 + run_.operations() + run_.change_operations());
}

} // namespace weft
