#include "replica/state/expiry_index.hpp"

#include "base/check.hpp"

#include <vector>

namespace weft {
namespace {

using root_timers = map_timers<map_store::children_type>;

constexpr type_id expiry_type{type_kind::expiry};
constexpr std::uint64_t timer_state_bytes = sizeof(map_timer) + 1;
// The note of a timer is its dot: the place of the replica in `writers_`, and then the counter.
constexpr unsigned timer_counter_bits = 48;
constexpr std::size_t timer_writers_max = std::size_t{1} << (64 - timer_counter_bits);

expiry_index::due_key due_at(std::int64_t moment_ms, std::string_view key = {}) {
    return {moment_ms, child_key({key, {}})};
}

// The first entry of a key, or an entry of another key, or the end.
expiry_index::place first_of_key(const map_store& root, std::string_view key) {
    const auto& all = root.children();
    if (root.may_hold(type_kind::lww_register)) { // the first of all types, and found faster
        auto found = all.locate(child_ref{key, {type_kind::lww_register}});
        if (found != all.end()) return found;
    }
    return all.lower_bound(child_ref{key, before_all_types});
}

bool is_of_key(const expiry_index::place& at, std::string_view key) {
    return at != expiry_index::place() && same_name(at->key.name(), key);
}

// The entry that has the key's moments, as a timer or as its content. The end if there is none.
expiry_index::place find_moments(const map_store& root, std::string_view key) {
    if (!root_timers::may_have_any(root.children())) {
        if (!root.may_hold(type_kind::expiry)) return {};
        return root.children().locate(child_ref{key, expiry_type});
    }
    for (auto at = first_of_key(root, key); is_of_key(at, key); ++at) {
        if (at.timer() || at->key.type() == expiry_type) return at;
    }
    return {};
}

std::uint64_t state_bytes_of_key(const map_store& root, std::string_view key) {
    std::uint64_t out = 0;
    for (auto at = first_of_key(root, key); is_of_key(at, key); ++at) {
        const path_hash path = path_hash{}.child(key, at->key.type());
        out += path.entry_bytes + weigh(path, at->value).state_bytes +
               (at.timer() ? timer_state_bytes : 0);
    }
    return out;
}

state_digest digest_of_moment(const path_hash& path, const expiry_store::entry& one) {
    return weigh(path, expiry_store{{one.at, one.payload}}).digest;
}

object_weight weigh_as_entry(const path_hash& path, const expiry_store& moments) {
    if (moments.empty()) return {};
    object_weight out = weigh(path, moments);
    out.state_bytes += path.entry_bytes;
    return out;
}

// Whether the last write has no moment, and each moment that was set came with a write that has lost to it.
bool has_beaten(const register_store<value>& writes, const expiry_store& moments) {
    const auto* last = writes.size() < 2 ? nullptr : latest(writes);
    return last != nullptr && !moments.has_carried_by(last->at) &&
           std::ranges::all_of(moments, [&](const expiry_store::entry& one) {
               return one.payload < 0 ||
                      std::ranges::any_of(
                          writes, [&](const auto& write) { return write.at == one.at; });
           });
}

} // namespace

std::int64_t expiry_index::moment_of(const map_store& root, std::string_view key) {
    place at = find_moments(root, key);
    if (at == place()) return never_ms;
    return at.timer() ? at.timer().due() : at->value.as<expiry_store>().moment_ms();
}

expiry_store expiry_index::moments_of(const map_store& root, std::string_view key) const {
    place at = find_moments(root, key);
    if (at == place()) return {};
    return at.timer() ? timer_at(at) : at->value.as<expiry_store>();
}

// ---- timers

dot expiry_index::dot_of(map_timer timer) const {
    return {writers_[timer.note() >> timer_counter_bits],
            timer.note() & ((std::uint64_t{1} << timer_counter_bits) - 1)};
}

// Not set if the moment does not fit a timer, or has come.
map_timer expiry_index::timer_for(const expiry_store::entry& moment) {
    if (moment.payload <= std::max<std::int64_t>(hidden_upto_ms_, 0) ||
        moment.payload >= map_timer::unset || moment.at.counter >> timer_counter_bits != 0)
        return {};
    auto known = std::find(writers_.rbegin(), writers_.rend(), moment.at.replica);
    auto behind = static_cast<std::uint64_t>(writers_.rend() - known);
    if (behind == 0) {
        if (writers_.size() == timer_writers_max) return {};
        writers_.push_back(moment.at.replica);
        behind = writers_.size();
    }
    return {moment.payload, (behind - 1) << timer_counter_bits | moment.at.counter};
}

expiry_store expiry_index::timer_at(const place& entry) const {
    return {{dot_of(entry.timer()), entry.timer().due()}};
}

object_weight expiry_index::weigh_timer(const place& entry) const {
    path_hash path = path_hash{}.child(entry->key.name(), expiry_type);
    return {weigh(path, timer_at(entry)).digest, timer_state_bytes};
}

object_weight expiry_index::weigh_moments(std::string_view key, type_id first,
                                          const expiry_store& moments) {
    if (moments.empty()) return {};
    object_weight out = weigh_as_entry(path_hash{}.child(key, expiry_type), moments);
    if (moments.size() == 1 && first < expiry_type && timer_for(*moments.begin()))
        out.state_bytes = timer_state_bytes;
    return out;
}

[[gnu::flatten]] bool expiry_index::replace_timer(map_store& root, object_weight& weight,
                                                  const place& entry,
                                                  const expiry_store::entry& fresh) {
    std::string_view key = entry->key.name();
    if (!root.holds_only(type_kind::lww_register)) {
        place next = entry;
        if (is_of_key(++next, key)) return false;
    }
    map_timer timer = timer_for(fresh);
    if (!timer) return false;
    path_hash path = path_hash{}.child(key, expiry_type);
    if (map_timer before = entry.timer()) {
        weight.digest.subtract(digest_of_moment(path, {dot_of(before), before.due()}));
    } else {
        weight.state_bytes += timer_state_bytes;
        ++timers_;
    }
    weight.digest.add(digest_of_moment(path, fresh));
    root.set_timer(entry, timer);
    next_ms_ = std::min(next_ms_, fresh.payload);
    was_used_ = true;
    return true;
}

// ---- changes

// Replaces the entry of type `expiry`. An empty store stands for no entry.
void expiry_index::put_entry(map_store& root, object_weight& weight, std::string_view key,
                             const expiry_store& before, expiry_store after) {
    if (before.empty() && after.empty()) return;
    path_hash path = path_hash{}.child(key, expiry_type);
    weight.subtract(weigh_as_entry(path, before));
    weight.add(weigh_as_entry(path, after));
    following_ += std::size_t{after.follows_objects()} - std::size_t{before.follows_objects()};
    std::int64_t before_ms = before.moment_ms();
    std::int64_t after_ms = after.moment_ms();
    if (after.empty()) {
        root.erase({key, expiry_type});
    } else {
        root.find_or_insert({key, expiry_type}) = object(std::move(after));
    }
    if (after_ms == before_ms) return;
    if (before_ms != never_ms) order_.erase(due_at(before_ms, key));
    if (after_ms != never_ms)
        (void)order_.find_or_insert(due_at(after_ms, key), [] { return no_payload{}; });
}

bool expiry_index::change(map_store& root, object_weight& weight, std::string_view key,
                          const std::function<void(expiry_store&)>& change) {
    const std::uint64_t before_bytes = weight.state_bytes;
    expiry_store in_entry;
    expiry_store moments;
    if (place at = find_moments(root, key); at != place() && at.timer()) {
        moments = timer_at(at);
        weight.subtract(weigh_timer(at));
        root.set_timer(at, {});
        --timers_;
    } else if (at != place()) {
        moments = in_entry = at->value.as<expiry_store>();
    }
    bool was_hidden = moments.moment_ms() <= hidden_upto_ms_;
    if (was_hidden) hide(root, key, false);

    change(moments);

    was_used_ = was_used_ || !moments.empty();
    had_carried_ = had_carried_ || moments.has_carried();
    std::int64_t moment_ms = moments.moment_ms();
    if (map_timer timer = moments.size() == 1 && !moments.is_outlived ? timer_for(*moments.begin())
                                                                      : map_timer()) {
        // An image has the moments behind the types that come before `expiry`.
        place first = first_of_key(root, key);
        if (is_of_key(first, key) && first->key.type() < expiry_type) {
            root.set_timer(first, timer);
            ++timers_;
            weight.add({digest_of_moment(path_hash{}.child(key, expiry_type), *moments.begin()),
                        timer_state_bytes});
            moments = {};
        }
    }
    put_entry(root, weight, key, in_entry, std::move(moments));
    bool is_hidden = moment_ms <= hidden_upto_ms_;
    if (is_hidden) hide(root, key, true);
    if (was_hidden) hidden_bytes_ += weight.state_bytes - before_bytes;
    if (was_hidden && !is_hidden) hidden_bytes_ -= state_bytes_of_key(root, key);
    if (is_hidden && !was_hidden) hidden_bytes_ += state_bytes_of_key(root, key);
    if (!is_hidden) next_ms_ = std::min(next_ms_, moment_ms);
    if (size() == 0) next_ms_ = never_ms;
    return was_hidden != is_hidden;
}

// ---- hiding

void expiry_index::hide(map_store& root, std::string_view key, bool hidden) {
    hidden_keys_ = hidden ? hidden_keys_ + 1 : hidden_keys_ - 1;
    if (!hides_any()) hidden_dots_ = {};
    std::vector<type_id> types;
    for (auto at = first_of_key(root, key); is_of_key(at, key); ++at) {
        type_id type = at->key.type();
        if (type == expiry_type && hidden) {
            at->value.for_each_dot([this](dot d) { hidden_dots_.advance(d.replica, d.counter); });
        } else if (type != expiry_type && type.kind != type_kind::bounded_counter) {
            types.push_back(type);
        }
    }
    hidden_objects_ += root.live_children();
    for (type_id type : types) root.hide({key, type}, hidden);
    hidden_objects_ -= root.live_children();
}

void expiry_index::find_next(const map_store& root) {
    auto next = std::as_const(order_).lower_bound(due_at(hidden_upto_ms_ + 1));
    next_ms_ = std::min(cold_next_ms_, next == order_.end() ? never_ms : next->key.moment_ms);
    if (timers_ > 0) next_ms_ = std::min(next_ms_, root_timers::earliest(root.children()));
}

void expiry_index::hide_upto(map_store& root, object_weight& weight, std::int64_t now_ms,
                             const flip& flipped) {
    std::vector<std::pair<child_key, map_timer>> due;
    root.take_timers(now_ms,
                     [&](const child_key& key, map_timer timer) { due.emplace_back(key, timer); });
    for (const auto& [key, timer] : due) {
        expiry_store moments{{dot_of(timer), timer.due()}};
        path_hash path = path_hash{}.child(key.name(), expiry_type);
        weight.subtract({weigh(path, moments).digest, timer_state_bytes});
        put_entry(root, weight, key.name(), {}, std::move(moments));
    }
    timers_ -= due.size();

    bool hides = now_ms > hidden_upto_ms_;
    auto [after_ms, upto_ms] = std::minmax<std::int64_t>({hidden_upto_ms_, now_ms});
    for (auto at = std::as_const(order_).lower_bound(due_at(after_ms + 1));
         at != order_.end() && at->key.moment_ms <= upto_ms; ++at) {
        hide(root, at->key.key.name(), hides);
        const std::uint64_t size = state_bytes_of_key(root, at->key.key.name());
        hidden_bytes_ = hides ? hidden_bytes_ + size : hidden_bytes_ - size;
        if (flipped) flipped(at->key.key.name(), hides);
    }
    hidden_upto_ms_ = now_ms;
    find_next(root);
}

std::optional<expiry_index::due_key>
expiry_index::first_hidden(const std::optional<due_key>& after) const {
    auto first_of = [&after](const due_keys& all) -> const due_key* {
        auto at = after ? all.lower_bound(*after) : all.begin();
        if (after && at != all.end() && !(*after < at->key)) ++at;
        return at == all.end() ? nullptr : &at->key;
    };
    const due_key* out = first_of(order_);
    if (out != nullptr && out->moment_ms > hidden_upto_ms_) out = nullptr;
    const due_key* packed = first_of(packed_.keys);
    if (packed != nullptr && (out == nullptr || *packed < *out)) out = packed;
    return out == nullptr ? std::nullopt : std::optional(*out);
}

std::int64_t expiry_index::last_hidden_ms() const {
    const auto* last = order_.last_below(due_at(hidden_upto_ms_ + 1));
    const auto* packed = packed_.keys.last();
    return std::max<std::int64_t>(last == nullptr ? 0 : last->key.moment_ms,
                                  packed == nullptr ? 0 : packed->key.moment_ms);
}

void expiry_index::add_packed(const due_key& key, std::size_t objects, std::uint64_t state_bytes,
                              const version_vector& dots) {
    (void)packed_.keys.find_or_insert(key, [] { return no_payload{}; });
    packed_.objects += objects;
    packed_.state_bytes += state_bytes;
    hidden_dots_.join(dots);
}

void expiry_index::remove_packed(const due_key& key, std::size_t objects,
                                 std::uint64_t state_bytes) {
    packed_.keys.erase(key);
    packed_.objects -= objects;
    packed_.state_bytes -= state_bytes;
}

std::vector<std::string> expiry_index::packed_after(std::int64_t now_ms) const {
    std::vector<std::string> out;
    if (now_ms == never_ms) return out;
    for (auto at = packed_.keys.lower_bound(due_at(now_ms + 1)); at != packed_.keys.end(); ++at)
        out.emplace_back(at->key.key.name());
    return out;
}

bool expiry_index::release(std::size_t& left) {
    auto nothing = [](no_payload&, std::size_t&) { return true; };
    return order_.release(left, nothing) && packed_.keys.release(left, nothing);
}

void expiry_index::check_invariants(const map_store& root) const {
    std::size_t timers = 0;
    std::size_t ordered = 0;
    std::size_t following = 0;
    std::uint64_t hidden_bytes = 0;
    for (place at = root.children().begin(); at != place(); ++at) {
        std::string_view key = at->key.name();
        if (map_timer timer = at.timer()) {
            ++timers;
            WEFT_CHECK(find_moments(root, key) == at && root.find({key, expiry_type}) == nullptr);
            WEFT_CHECK(!outlives(root, key, timer_at(at)));
            WEFT_CHECK(timer.due() > hidden_upto_ms_ && timer.due() >= next_ms_);
            WEFT_CHECK(timer.due() >= root_timers::earliest(root.children()));
        }
        if (at->key.type() != expiry_type) continue;
        const auto& moments = at->value.as<expiry_store>();
        ordered += moments.moment_ms() == never_ms ? 0 : 1;
        if (moments.moment_ms() <= hidden_upto_ms_) hidden_bytes += state_bytes_of_key(root, key);
        following += moments.follows_objects() ? 1 : 0;
        WEFT_CHECK(moments.is_outlived == outlives(root, key, moments));
    }
    WEFT_CHECK(hidden_bytes == hidden_bytes_);
    WEFT_CHECK(has_packed() || (packed_.objects == 0 && packed_.state_bytes == 0));
    WEFT_CHECK(timers == timers_ && ordered == order_.size() && following == following_);
}

bool outlives(const object& objects, const expiry_store& moments) {
    if (const auto* map = std::get_if<map_store>(&objects.data())) {
        return std::ranges::any_of(
            map->children(), [&](const auto& child) { return outlives(child.value, moments); });
    }
    bool out = false;
    if (objects.live())
        objects.for_each_dot([&](dot d) { out = out || !moments.has_carried_by(d); });
    return out;
}

bool outlives(const map_store& root, std::string_view key, const expiry_store& moments) {
    if (moments.empty()) return false;
    if (!moments.is_only_carried()) {
        const object* plain = root.children().find(child_ref{key, {type_kind::lww_register}});
        return plain != nullptr && has_beaten(*plain->unhidden().writes(), moments);
    }
    for (auto at = first_of_key(root, key); is_of_key(at, key); ++at) {
        if (at->key.type().kind != type_kind::bounded_counter &&
            outlives(at->value.unhidden(), moments))
            return true;
    }
    return false;
}

} // namespace weft
