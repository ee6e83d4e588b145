#include "crdt/summed_register.hpp"

#include <algorithm>
#include <bit>
#include <cmath>

namespace weft {
namespace {

using wide_integer = __int128;

bool row_before(const sum_row& a, const sum_row& b) {
    return std::tie(a.replica, a.first_op) < std::tie(b.replica, b.first_op);
}

// The row of `all` with the same replica and `first_op` as `like`; null if there is none.
template <class Rows>
auto* row_like(Rows& all, const sum_row& like) {
    auto found = std::lower_bound(all.begin(), all.end(), like, row_before);
    return found == all.end() || row_before(like, *found) ? nullptr : &*found;
}

void insert_row(std::vector<sum_row>& into, const sum_row& fresh) {
    into.insert(std::lower_bound(into.begin(), into.end(), fresh, row_before), fresh);
}

void take_from(sum_row& mine, const sum_row& theirs) {
    if (theirs.taken_op <= mine.taken_op) return;
    mine.taken_op = theirs.taken_op;
    mine.taken = theirs.taken;
}

// Whether to drop a row that the other side lacks. A state that has seen a tombstone and lacks it has
// forgotten it. An operation ends only the tombstones of its own writer.
bool is_ended_by(const any_seen& other, const sum_row& row) {
    return other.covers({row.replica, row.last_op}) &&
           (row.live() || other.writer().value_or(row.replica) == row.replica);
}

std::optional<wide_integer> integer_in(const value& number) {
    if (number.kind() == value_kind::integer) return number.as_int().value_or(0);
    if (number.kind() == value_kind::uinteger) return number.as_uint().value_or(0);
    return std::nullopt;
}

// `number` with the live rows added. Integers saturate.
value with_rows(const value& number, std::span<const sum_row> rows) {
    std::optional<wide_integer> exact = integer_in(number);
    if (!exact && number.kind() != value_kind::real) return number;
    wide_integer whole = exact.value_or(0);
    bool is_real = !exact;
    for (const sum_row& r : rows) {
        if (!r.live()) continue;
        whole += wide_integer{r.sum.whole} - r.taken.whole;
        is_real = is_real || r.sum.fraction != r.taken.fraction;
    }
    if (!is_real) {
        if (whole > INT64_MAX && number.kind() == value_kind::uinteger)
            return static_cast<std::uint64_t>(std::min<wide_integer>(whole, UINT64_MAX));
        return static_cast<std::int64_t>(std::clamp<wide_integer>(whole, INT64_MIN, INT64_MAX));
    }
    double out = static_cast<double>(whole) + (exact ? 0 : number.as_double().value_or(0));
    for (const sum_row& r : rows) {
        if (r.live()) out += r.sum.fraction - r.taken.fraction;
    }
    return out;
}

void encode_sum(byte_writer& out, const number_sum& sum) {
    out.zigzag(sum.whole);
    out.u8(sum.fraction == 0 ? 0 : 1);
    if (sum.fraction != 0) out.u64(std::bit_cast<std::uint64_t>(sum.fraction));
}

number_sum decode_sum(byte_reader& in) {
    number_sum out{in.zigzag()};
    std::uint8_t has_fraction = in.u8();
    if (has_fraction == 0) return out;
    out.fraction = std::bit_cast<double>(in.u64());
    if (has_fraction != 1 || out.fraction == 0 || !std::isfinite(out.fraction))
        in.reject("invalid fraction");
    return out;
}

// Nothing if a part leaves its range.
std::optional<number_sum> added(const number_sum& a, const number_sum& b) {
    number_sum out{0, a.fraction + b.fraction};
    if (__builtin_add_overflow(a.whole, b.whole, &out.whole) || !std::isfinite(out.fraction))
        return std::nullopt;
    return out;
}

} // namespace

void encode(byte_writer& out, const register_increment& what) {
    encode_sum(out, what.by);
    out.varint(what.first_op);
    if (what.first_op != 0) encode_sum(out, what.before);
}

register_increment decode_register_increment(byte_reader& in) {
    register_increment out;
    out.by = decode_sum(in);
    out.first_op = in.varint();
    if (out.first_op != 0) out.before = decode_sum(in);
    if (!added(out.before, out.by)) in.reject("a sum beyond its range");
    return out;
}

void encode_taken(byte_writer& out, std::span<const sum_row> rows) {
    out.varint(rows.size());
    for (const sum_row& r : rows) {
        encode(out, dot{r.replica, r.first_op});
        out.varint(r.taken_op);
        encode_sum(out, r.taken);
    }
}

std::vector<sum_row> decode_taken(byte_reader& in) {
    std::vector<sum_row> out;
    for (std::size_t left = in.count(12); left > 0 && in.good(); --left) {
        dot first = decode_dot(in);
        sum_row r{first.replica, first.counter, 0, {}, {}, in.varint(), decode_sum(in)};
        if (!out.empty() && !row_before(out.back(), r)) in.reject("rows out of order");
        out.push_back(r);
    }
    return out;
}

std::optional<value> sum_of(const value& number, const value& by) {
    std::optional<wide_integer> a = integer_in(number);
    std::optional<wide_integer> b = integer_in(by);
    if (a && b) {
        wide_integer sum = *a + *b;
        if (sum >= INT64_MIN && sum <= INT64_MAX) return static_cast<std::int64_t>(sum);
        if (sum > 0 && sum <= UINT64_MAX && number.kind() == value_kind::uinteger)
            return static_cast<std::uint64_t>(sum);
        return std::nullopt;
    }
    if ((!a && number.kind() != value_kind::real) || (!b && by.kind() != value_kind::real))
        return std::nullopt;
    double sum = (a ? static_cast<double>(*a) : number.as_double().value_or(0)) +
                 (b ? static_cast<double>(*b) : by.as_double().value_or(0));
    return std::isfinite(sum) ? std::optional<value>(sum) : std::nullopt;
}

summed_register::summed_register(register_store<value> writes, std::vector<sum_row> rows)
    : body_(new body{std::move(writes), std::move(rows), {}}) {
    settle();
}
summed_register::summed_register(const summed_register& other) : body_(new body(*other.body_)) {}
summed_register::summed_register(summed_register&& other) noexcept = default;
summed_register& summed_register::operator=(summed_register other) noexcept {
    std::swap(body_, other.body_);
    return *this;
}
summed_register::~summed_register() = default;

register_increment summed_register::increment(replica_id replica, number_sum by,
                                              std::uint64_t not_before) const {
    auto own = std::find_if(rows().rbegin(), rows().rend(),
                            [&](const sum_row& r) { return r.replica == replica; });
    bool goes_on = own != rows().rend() && own->taken_op == 0 && own->first_op >= not_before &&
                   added(own->sum, by);
    return goes_on ? register_increment{by, own->first_op, own->sum}
                   : register_increment{by, 0, {}};
}

std::vector<sum_row> summed_register::taken_by(replica_id writer) const {
    std::vector<sum_row> out;
    for (const sum_row& r : rows()) {
        if (r.live() && r.replica != writer)
            out.push_back({r.replica, r.first_op, 0, {}, {}, r.last_op, r.sum});
    }
    return out;
}

const sum_row* summed_register::row(replica_id replica, std::uint64_t first_op) const {
    return row_like(rows(), {replica, first_op, 0, {}, {}, 0, {}});
}

void summed_register::put(const sum_row& before) {
    *row_like(body_->rows, before) = before;
    settle();
}

void summed_register::add(dot fresh, hlc at, const register_increment& what) {
    bool begins = what.first_op == 0 || what.first_op >= fresh.counter;
    sum_row now{fresh.replica,
                begins ? fresh.counter : what.first_op,
                fresh.counter,
                at,
                added(what.before, what.by).value_or(what.before),
                0,
                {}};
    if (sum_row* there = row_like(body_->rows, now)) {
        take_from(now, *there);
        *there = now;
    } else {
        if (!begins) { // the row was taken whole, and is forgotten
            now.taken_op = fresh.counter - 1;
            now.taken = what.before;
        }
        insert_row(body_->rows, now);
    }
    settle();
}

void summed_register::take(std::span<const sum_row> taken) {
    for (const sum_row& theirs : taken) {
        if (sum_row* mine = row_like(body_->rows, theirs)) take_from(*mine, theirs);
    }
    settle();
}

void summed_register::write(register_store<value>::entry fresh, const any_seen& seen) {
    body_->writes.write(std::move(fresh), seen);
    std::erase_if(body_->rows, [&](const sum_row& r) { return is_ended_by(seen, r); });
    settle();
}

void summed_register::forget(replica_id replica) {
    std::erase_if(body_->rows, [&](const sum_row& r) { return r.replica == replica && !r.live(); });
}

void summed_register::join(const register_store<value>& their_writes,
                           std::span<const sum_row> their_rows, const any_seen& my_seen,
                           const any_seen& their_seen) {
    body_->writes.join(their_writes, my_seen, their_seen);
    std::erase_if(body_->rows, [&](const sum_row& r) {
        return is_ended_by(their_seen, r) && row_like(their_rows, r) == nullptr;
    });
    for (const sum_row& theirs : their_rows) {
        sum_row* mine = row_like(body_->rows, theirs);
        if (mine == nullptr) {
            if (!my_seen.covers({theirs.replica, theirs.last_op})) insert_row(body_->rows, theirs);
            continue;
        }
        sum_row newer = theirs.last_op > mine->last_op ? theirs : *mine;
        take_from(newer, theirs);
        take_from(newer, *mine);
        *mine = newer;
    }
    settle();
}

// Drops the tombstones that a later row of their replica stands for, and works out what readers see.
[[gnu::flatten]] void summed_register::settle() {
    std::vector<sum_row>& all = body_->rows;
    const sum_row* newest = nullptr;
    for (std::size_t at = 0; at < all.size();) {
        if (!all[at].live() && at + 1 < all.size() && all[at + 1].replica == all[at].replica) {
            all.erase(all.begin() + static_cast<std::ptrdiff_t>(at));
            continue;
        }
        if (all[at].live() && (newest == nullptr || newest->at < all[at].at)) newest = &all[at];
        ++at;
    }
    register_store<value>& shown = body_->shown;
    shown = {};
    for (const auto& e : writes()) {
        const value& content = e.payload.content;
        shown.insert({e.at, {e.payload.at, newest == nullptr ? content : with_rows(content, all)}});
    }
    if (newest != nullptr && !any_present(writes()))
        shown.insert({{newest->replica, newest->last_op}, {newest->at, with_rows(0, all)}});
}

void summed_register::encode_to(byte_writer& out) const {
    writes().encode_to(out);
    encode_taken(out, rows());
    for (const sum_row& r : rows()) {
        out.varint(r.last_op);
        out.u64(r.at.raw);
        encode_sum(out, r.sum);
    }
}

summed_register summed_register::decode_from(byte_reader& in) {
    auto writes = register_store<value>::decode_from(in);
    std::vector<sum_row> rows = decode_taken(in);
    for (sum_row& r : rows) {
        r.last_op = in.varint();
        r.at = hlc{in.u64()};
        r.sum = decode_sum(in);
        if (r.last_op < r.first_op) in.reject("a row that ends before it begins");
    }
    return summed_register(std::move(writes), std::move(rows));
}

bool summed_register::operator==(const summed_register& other) const {
    return writes() == other.writes() && rows() == other.rows();
}

} // namespace weft
