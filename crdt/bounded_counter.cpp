#include "crdt/bounded_counter.hpp"

#include "base/check.hpp"

#include <algorithm>

namespace weft {
namespace {

// Amounts in all stay below 2^62, so no sum of a few of them leaves 64 bits.
constexpr std::uint64_t amount_max = std::uint64_t{1} << 62U;

std::uint64_t magnitude(std::int64_t by) {
    return by < 0 ? ~static_cast<std::uint64_t>(by) + 1 : static_cast<std::uint64_t>(by);
}

__int128 exact_value(const bounded_store::instance& counter) {
    __int128 away = 0; // from the initial value, away from the bound
    for (const auto& r : counter.rows) away += static_cast<__int128>(r.gained) - r.spent;
    return counter.spec.at_most ? counter.spec.initial - away : counter.spec.initial + away;
}

bounded_store::row joined_rows(const bounded_store::row& a, const bounded_store::row& b) {
    return a.last_op >= b.last_op ? a : b; // one writer: the later row holds all of the earlier
}

// A row keeps the sum of all that its replica has spent, and of all that it has sent to each other replica.
// These sums only grow, also where rights go back and forth.
template <class Sum>
result<void> check_sum(const bounded_store::instance& counter, std::span<const replica_id> self,
                       std::uint64_t amount, std::string_view of_what, Sum sum_in) {
    for (const bounded_store::row& r : counter.rows) {
        if (!std::ranges::binary_search(self, r.replica) || sum_in(r) <= UINT64_MAX - amount)
            continue;
        return fail(errc::over_limit, "the sum of all rights that this member has " +
                                          std::string(of_what) +
                                          " would overflow 64 bits; use a smaller amount, or go "
                                          "on with a new counter under another key");
    }
    return {};
}

std::uint64_t most_sent(const bounded_store::row& by) {
    std::uint64_t out = 0;
    for (const auto& one : by.sent) out = std::max(out, one.amount);
    return out;
}

} // namespace

std::uint64_t bounded_spec::initial_rights() const {
    return at_most ? static_cast<std::uint64_t>(bound) - static_cast<std::uint64_t>(initial)
                   : static_cast<std::uint64_t>(initial) - static_cast<std::uint64_t>(bound);
}

bool bounded_spec::valid() const {
    bool right_side = at_most ? initial <= bound : initial >= bound;
    return right_side && initial_rights() <= amount_max;
}

std::int64_t bounded_store::instance::read() const {
    return static_cast<std::int64_t>(
        std::clamp<__int128>(exact_value(*this), INT64_MIN, INT64_MAX));
}

std::uint64_t bounded_store::instance::rights_of(std::span<const replica_id> ids) const {
    auto counts = [&](replica_id id) { return std::binary_search(ids.begin(), ids.end(), id); };
    __int128 rights = counts(spec.creator) ? spec.initial_rights() : 0;
    for (const row& r : rows) {
        bool from_us = counts(r.replica);
        if (from_us) rights += static_cast<__int128>(r.gained) - r.spent;
        for (const sent_rights& s : r.sent) {
            if (counts(s.to)) rights += s.amount;
            if (from_us) rights -= s.amount;
        }
    }
    // The state may lack a transfer to one of these ids, but have what was spent of it.
    return static_cast<std::uint64_t>(std::clamp<__int128>(rights, 0, UINT64_MAX));
}

std::map<replica_id, std::int64_t> bounded_store::instance::balances() const {
    std::map<replica_id, __int128> exact{{spec.creator, spec.initial_rights()}};
    for (const row& r : rows) {
        exact[r.replica] += static_cast<__int128>(r.gained) - r.spent;
        for (const sent_rights& s : r.sent) {
            exact[s.to] += s.amount;
            exact[r.replica] -= s.amount;
        }
    }
    std::map<replica_id, std::int64_t> out;
    for (const auto& [id, rights] : exact)
        out[id] = static_cast<std::int64_t>(std::clamp<__int128>(rights, INT64_MIN, INT64_MAX));
    return out;
}

bounded_store bounded_store::create(dot fresh, const bounded_spec& spec) {
    bounded_store out;
    out.instances_.push_back({spec, {row{fresh.replica, fresh.counter, 0, 0, {}}}});
    return out;
}

bounded_store::row bounded_store::own_row(dot fresh, const bounded_spec& spec) const {
    row own{fresh.replica, 0, 0, 0, {}};
    if (const instance* here = find(spec)) {
        auto found = std::ranges::lower_bound(here->rows, fresh.replica, {}, &row::replica);
        if (found != here->rows.end() && found->replica == fresh.replica) own = *found;
    }
    own.last_op = fresh.counter;
    return own;
}

bounded_store bounded_store::add(dot fresh, const bounded_spec& spec, std::int64_t by) const {
    row own = own_row(fresh, spec);
    (spec.spends(by) ? own.spent : own.gained) += magnitude(by);
    bounded_store out;
    out.instances_.push_back({spec, {std::move(own)}});
    return out;
}

bounded_store bounded_store::transfer(dot fresh, const bounded_spec& spec, replica_id to,
                                      std::uint64_t amount) const {
    row own = own_row(fresh, spec);
    auto place = std::ranges::lower_bound(own.sent, to, {}, &sent_rights::to);
    if (place == own.sent.end() || place->to != to) place = own.sent.insert(place, {to, 0});
    place->amount += amount;
    bounded_store out;
    out.instances_.push_back({spec, {std::move(own)}});
    return out;
}

result<void> bounded_store::check_add(std::span<const replica_id> self, const bounded_spec& spec,
                                      std::int64_t by, const name_of_id& name) const {
    const instance* here = find(spec);
    if (here == nullptr) return fail(errc::not_found, "bounded counter that was never created");
    std::uint64_t amount = magnitude(by);
    if (!spec.spends(by)) {
        __int128 gained = amount;
        for (const row& r : here->rows) gained += r.gained;
        if (gained > amount_max) {
            return fail(errc::over_limit, "bounded counter moved by more than 2^62 in all");
        }
        __int128 moved = exact_value(*here) + by;
        if (moved < INT64_MIN || moved > INT64_MAX) {
            return fail(errc::over_limit, "the bounded counter overflows int64");
        }
        return {};
    }
    std::uint64_t rights = here->rights_of(self);
    if (amount <= rights)
        return check_sum(*here, self, amount, "spent", [](const row& r) { return r.spent; });
    std::map<std::string, std::int64_t> holders;
    for (const auto& [other, theirs] : here->balances()) {
        if (!std::binary_search(self.begin(), self.end(), other)) holders[name(other)] += theirs;
    }
    std::string others;
    for (const auto& [holder, theirs] : holders) {
        if (theirs <= 0 || holder.empty()) continue;
        others += (others.empty() ? "" : ", ") + holder + " has " + std::to_string(theirs);
    }
    return fail(errc::bound_exceeded,
                "moving by " + std::to_string(by) + " needs " + std::to_string(amount) +
                    " rights, here are " + std::to_string(rights) + " (value " +
                    std::to_string(here->read()) + ", bound " + std::to_string(spec.bound) + "); " +
                    (others.empty()
                         ? "no other replica is known to have any"
                         : "have some transferred here: " + others +
                               "; 'weft claim' takes over those of a member that is gone"));
}

result<void> bounded_store::check_transfer(std::span<const replica_id> self,
                                           const bounded_spec& spec, std::uint64_t amount) const {
    const instance* here = find(spec);
    if (here == nullptr) return fail(errc::not_found, "bounded counter that was never created");
    std::uint64_t rights = here->rights_of(self);
    if (amount > 0 && amount <= rights)
        return check_sum(*here, self, amount, "transferred", most_sent);
    return fail(errc::bound_exceeded, "transfer of " + std::to_string(amount) +
                                          " rights, here are " + std::to_string(rights));
}

const bounded_store::instance* bounded_store::find(const bounded_spec& spec) const {
    auto found = std::ranges::lower_bound(instances_, spec, {}, &instance::spec);
    return found != instances_.end() && found->spec == spec ? &*found : nullptr;
}

void bounded_store::join(const bounded_store& other) {
    for (const instance& theirs : other.instances_) {
        for (const row& r : theirs.rows) join(theirs.spec, r);
    }
}

void bounded_store::join(const bounded_spec& spec, const row& theirs) {
    auto mine = std::ranges::lower_bound(instances_, spec, {}, &instance::spec);
    if (mine == instances_.end() || mine->spec != spec)
        mine = instances_.insert(mine, instance{spec, {}});
    auto place = std::ranges::lower_bound(mine->rows, theirs.replica, {}, &row::replica);
    if (place != mine->rows.end() && place->replica == theirs.replica) {
        *place = joined_rows(*place, theirs);
    } else {
        mine->rows.insert(place, theirs);
    }
}

void encode(byte_writer& out, const bounded_spec& spec) {
    out.u64(static_cast<std::uint64_t>(spec.creator));
    out.zigzag(spec.bound);
    out.zigzag(spec.initial);
    out.u8(spec.at_most ? 1 : 0);
}

bounded_spec decode_bounded_spec(byte_reader& in) {
    bounded_spec spec;
    spec.creator = replica_id{in.u64()};
    spec.bound = in.zigzag();
    spec.initial = in.zigzag();
    std::uint8_t side = in.u8();
    spec.at_most = side == 1;
    if (side > 1 || !spec.valid()) in.reject("bounded counter beyond or too far from its bound");
    return spec;
}

void bounded_store::encode_to(byte_writer& out) const {
    out.varint(instances_.size());
    for (const instance& i : instances_) {
        encode(out, i.spec);
        out.varint(i.rows.size());
        for (const row& r : i.rows) {
            out.u64(static_cast<std::uint64_t>(r.replica));
            out.varint(r.last_op);
            out.varint(r.gained);
            out.varint(r.spent);
            out.varint(r.sent.size());
            for (const sent_rights& s : r.sent) {
                out.u64(static_cast<std::uint64_t>(s.to));
                out.varint(s.amount);
            }
        }
    }
}

bounded_store bounded_store::decode_from(byte_reader& in) {
    bounded_store out;
    for (std::size_t left = in.count(12); left > 0 && in.good(); --left) {
        instance i{decode_bounded_spec(in), {}};
        if (!out.empty() && !(out.instances_.back().spec < i.spec))
            in.reject("counters out of order");
        for (std::size_t rows = in.count(12); rows > 0 && in.good(); --rows) {
            row r;
            r.replica = replica_id{in.u64()};
            r.last_op = in.varint();
            r.gained = in.varint();
            r.spent = in.varint();
            if (r.last_op == 0) in.reject("row without an operation");
            if (!i.rows.empty() && i.rows.back().replica >= r.replica)
                in.reject("rows out of order");
            for (std::size_t sent = in.count(9); sent > 0 && in.good(); --sent) {
                sent_rights s{replica_id{in.u64()}, in.varint()};
                if (!r.sent.empty() && r.sent.back().to >= s.to)
                    in.reject("transfers out of order");
                if (s.amount == 0) in.reject("transfer of nothing");
                r.sent.push_back(s);
            }
            i.rows.push_back(std::move(r));
        }
        if (i.rows.empty()) in.reject("counter without a row");
        out.instances_.push_back(std::move(i));
    }
    return out;
}

bounded_counter bounded_counter::create(dot fresh, const bounded_spec& spec) {
    WEFT_CHECK(spec.valid() && spec.creator == fresh.replica);
    return delta(bounded_store::create(fresh, spec), fresh, dot_set());
}

result<bounded_counter> bounded_counter::increment(dot fresh, std::int64_t by) const {
    const auto* here = state_.store.chosen();
    if (here == nullptr) return fail(errc::not_found, "bounded counter that was never created");
    if (auto allowed = state_.store.check_add(fresh.replica, here->spec, by); !allowed) {
        return fail(allowed.error());
    }
    return delta(state_.store.add(fresh, here->spec, by), fresh, dot_set());
}

result<bounded_counter> bounded_counter::decrement(dot fresh, std::int64_t by) const {
    if (by == INT64_MIN) return fail(errc::over_limit, "decrement by -2^63");
    return increment(fresh, -by);
}

result<bounded_counter> bounded_counter::transfer(dot fresh, replica_id to,
                                                  std::uint64_t amount) const {
    const auto* here = state_.store.chosen();
    if (here == nullptr) return fail(errc::not_found, "bounded counter that was never created");
    if (auto allowed = state_.store.check_transfer(fresh.replica, here->spec, amount); !allowed) {
        return fail(allowed.error());
    }
    return delta(state_.store.transfer(fresh, here->spec, to, amount), fresh, dot_set());
}

std::int64_t bounded_counter::read() const {
    const auto* here = state_.store.chosen();
    return here == nullptr ? 0 : here->read();
}

std::uint64_t bounded_counter::rights_of(replica_id replica) const {
    const auto* here = state_.store.chosen();
    return here == nullptr ? 0 : here->rights_of(replica);
}

std::uint64_t bounded_store::instance::rights_of(replica_id replica) const {
    return rights_of({&replica, 1});
}

result<void> bounded_store::check_add(replica_id self, const bounded_spec& spec,
                                      std::int64_t by) const {
    return check_add({&self, 1}, spec, by);
}

result<void> bounded_store::check_transfer(replica_id self, const bounded_spec& spec,
                                           std::uint64_t amount) const {
    return check_transfer({&self, 1}, spec, amount);
}

} // namespace weft
