#include "replica/state/change_codec.hpp"

#include "base/check.hpp"
#include "base/limits.hpp"
#include "replica/state/object_path.hpp"
#include "replica/state/path_codec.hpp"
#include "replica/state/vector_codec.hpp"

#include <xxhash.h>

#include <algorithm>
#include <cstdlib>

// XXH3_64bits with the widest vectors that the processor has. Only some builds of xxHash have this function.
// NOLINTNEXTLINE(readability-identifier-naming)
extern "C" [[gnu::weak]] XXH64_hash_t XXH3_64bits_dispatch(const void* input, std::size_t size);

namespace weft {
namespace {

constexpr std::uint8_t run_version = 2; // 1 did not say what is settled
// Written only for runs that need it. Its header says which optional fields follow.
constexpr std::uint8_t wide_run_version = 3;
constexpr std::uint64_t has_joint_part = 1;
constexpr std::uint64_t has_moments_field = 2;
// With that field, one of these bytes may follow an operation. The first two have a moment behind them, as
// its distance from the change's stamp.
constexpr std::uint8_t sets_moment_byte = 0xFE;
constexpr std::uint8_t carries_moment_byte = 0xFD;
constexpr std::uint8_t sets_never_byte = 0xFC;
// Format 3: an operation that starts with this byte states its type, its action and its fields as varints.
constexpr std::uint8_t escape_byte = 0xFF;
constexpr std::uint64_t in_document_field = 1;
constexpr std::uint64_t short_number_max = 14; // of a type or an action in half a byte
// Below this a run is not worth compressing: headers cost more than they save.
constexpr std::size_t compress_from_bytes = 128;

std::string place_of(const run_header& header) {
    return "run " + to_string(dot{header.origin, header.first});
}

// What an operation starts with.
struct operation_lead {
    std::uint64_t type = 0;
    std::uint64_t what = 0;
    std::uint64_t fields = 0; // one bit for each optional field

    [[nodiscard]] bool fits_one_byte() const {
        return type <= short_number_max && what <= short_number_max && fields == 0;
    }
    // Whether this release reads such an operation.
    [[nodiscard]] bool is_known() const {
        return type != 0 && type <= static_cast<std::uint64_t>(type_kind::sorted_set) &&
               what <= static_cast<std::uint64_t>(action::forget) && fields <= in_document_field &&
               applies_to(static_cast<action>(what), static_cast<type_kind>(type));
    }
};
static_assert(static_cast<std::uint64_t>(type_kind::list_objects) == short_number_max);

operation_lead decode_escaped_lead(byte_reader& in) {
    operation_lead out;
    out.type = in.varint();
    out.what = in.varint();
    out.fields = in.varint();
    if (out.fits_one_byte()) in.reject("needless escape of an operation");
    return out;
}

error of_later_release(const run_header& header, const operation_lead& lead) {
    return {errc::incompatible, place_of(header) + ": an operation of a later release (type " +
                                    std::to_string(lead.type) + ", action " +
                                    std::to_string(lead.what) + ", fields " +
                                    std::to_string(lead.fields) + ")"};
}

bool may_settle(conflict_kind what, type_kind of) {
    switch (what) {
        case conflict_kind::write_write:
        case conflict_kind::delete_write: return is_register(of);
        case conflict_kind::type_clash: return of == type_kind::map;
        case conflict_kind::bound:
            return is_register(of) || of == type_kind::counter || of == type_kind::grow_counter;
    }
    return false;
}

void encode_operation(byte_writer& out, const operation& op) {
    switch (op.what) {
        case action::write:
        case action::add:
        case action::remove_element: encode(out, op.argument); break;
        case action::enable:
        case action::disable: break;
        case action::increment:
            if (is_register(op.type.kind)) return out.raw(*op.argument.as_binary());
            out.zigzag(op.amount);
            if (op.type.kind == type_kind::bounded_counter) encode(out, op.extra->spec);
            break;
        case action::reset:
            if (is_register(op.type.kind)) return out.raw(*op.argument.as_binary());
            op.extra->rows.encode_to(out);
            break;
        case action::create:
            if (op.type.kind == type_kind::bounded_counter) encode(out, op.extra->spec);
            break;
        case action::forget: out.u64(static_cast<std::uint64_t>(op.extra->to)); break;
        case action::transfer:
            encode(out, op.extra->spec);
            out.u64(static_cast<std::uint64_t>(op.extra->to));
            out.zigzag(op.amount);
            break;
        case action::remove:
        case action::retract: break;
        case action::resolve:
            out.u8(static_cast<std::uint8_t>(op.extra->settles));
            out.text(op.extra->who);
            encode(out, op.argument);
            break;
        case action::insert:
        case action::erase: out.raw(*op.argument.as_binary()); break;
    }
}

void decode_operation(byte_reader& in, byte_view body, operation& op, replica_id origin) {
    auto extra = [&]() -> operation_extra& {
        if (!op.extra) op.extra = std::make_unique<operation_extra>();
        return *op.extra;
    };
    // Such an argument stays as it is written; here it is only checked.
    auto lend_since = [&, first = in.position()] {
        op.argument = value::lent(value_kind::binary, body.subspan(first, in.position() - first));
    };
    switch (op.what) {
        case action::write:
            op.argument = lend_value(in);
            if (op.type.kind == type_kind::expiry && op.argument.as_time_ms().value_or(0) < 1)
                in.reject("expiry without a moment");
            break;
        case action::forget: extra().to = replica_id{in.u64()}; break;
        case action::add:
        case action::remove_element:
            op.argument = lend_value(in);
            if (!admits(op.type.element, op.argument))
                in.reject("element of another kind than the set's");
            break;
        case action::enable:
        case action::disable:
        case action::remove:
        case action::retract: break;
        case action::increment:
            if (is_register(op.type.kind)) {
                op.amount = decode_register_increment(in).by.whole;
                return lend_since();
            }
            op.amount = in.zigzag();
            if (op.type.kind == type_kind::grow_counter && op.amount < 0)
                in.reject("grow_counter that falls");
            if (op.type.kind == type_kind::bounded_counter) extra().spec = decode_bounded_spec(in);
            break;
        case action::reset:
            if (is_register(op.type.kind)) {
                (void)decode_taken(in);
                return lend_since();
            }
            extra().rows = counter_store::decode_from(in);
            for (const counter_store::row& r : extra().rows.rows()) {
                if (r.last_op != 0) in.reject("reset that increments");
            }
            break;
        case action::create:
            if (op.type.kind != type_kind::bounded_counter) break;
            extra().spec = decode_bounded_spec(in);
            if (extra().spec.creator != origin) in.reject("created in another's name");
            break;
        case action::transfer:
            extra().spec = decode_bounded_spec(in);
            extra().to = replica_id{in.u64()};
            op.amount = in.zigzag();
            if (op.amount <= 0) in.reject("transfer of no rights");
            break;
        case action::resolve:
            extra().settles = static_cast<conflict_kind>(in.u8());
            if (!may_settle(extra().settles, op.type.kind)) in.reject("settles what is not there");
            extra().who = in.text(limits::who_bytes_max);
            op.argument = decode_value_or_absent(in);
            break;
        case action::insert:
        case action::erase:
            if (op.what == action::insert) {
                insertion what = decode_insertion(in, author_of(origin));
                if (op.type.kind == type_kind::list && what.run.kind != item_kind::element &&
                    what.run.items() > 0)
                    in.reject("text in a list");
            } else {
                (void)decode_ranges(in, author_of(origin));
            }
            return lend_since();
    }
}

void decode_moment(byte_reader& in, std::uint8_t lead, hlc stamp, operation& op) {
    std::int64_t moment_ms = never_ms;
    if (lead != sets_never_byte && (__builtin_add_overflow(in.zigzag(), stamp.ms(), &moment_ms) ||
                                    moment_ms < 1 || moment_ms == never_ms))
        return in.reject("expiry without a moment");
    bool may_have_one = op.type.kind == type_kind::expiry
                            ? op.what == action::remove && lead == carries_moment_byte
                            : op.type.kind != type_kind::bounded_counter;
    if (op.moment != 0 || !may_have_one) in.reject("moment of an operation that can have none");
    op.moment = lead == carries_moment_byte ? carried(moment_ms) : moment_ms;
}

// Reads one path: some parts of the path before, then new ones. Gives where it starts in `parts`.
std::size_t decode_path(byte_reader& in, std::vector<std::string_view>& parts, std::size_t before,
                        std::size_t before_size, std::size_t& size) {
    path_lead lead = decode_path_lead(in, before_size);
    size = lead.size;
    if (size == 0) return before;
    if (lead.kept == size && size == before_size) return before; // the same path again
    std::size_t at = parts.size();
    for (std::size_t i = 0; i < lead.kept; ++i) parts.push_back(parts[before + i]);
    for (std::size_t i = lead.kept; i < size; ++i) parts.push_back(decode_path_name(in, i));
    return at;
}

} // namespace

bool applies_to(action what, type_kind kind) {
    bool counts = kind == type_kind::counter || kind == type_kind::grow_counter;
    switch (what) {
        case action::write: return is_register(kind) || kind == type_kind::expiry;
        case action::retract: return is_register(kind);
        case action::forget: return kind == type_kind::lww_register;
        case action::resolve: return is_register(kind) || counts || kind == type_kind::map;
        case action::enable:
        case action::disable:
            return kind == type_kind::enable_wins_flag || kind == type_kind::disable_wins_flag;
        case action::add: return is_set(kind);
        case action::remove_element:
            return kind == type_kind::add_wins_set || kind == type_kind::remove_wins_set;
        case action::increment:
            return counts || kind == type_kind::bounded_counter || kind == type_kind::lww_register;
        case action::reset: return counts || kind == type_kind::lww_register;
        case action::create:
            return kind == type_kind::bounded_counter || kind == type_kind::remove_wins_map;
        case action::transfer: return kind == type_kind::bounded_counter;
        case action::remove:
            return kind != type_kind::bounded_counter && kind != type_kind::remove_wins_map;
        case action::insert:
        case action::erase: return is_sequence(kind);
    }
    return false;
}

bool may_lie_at(type_kind kind, std::span<const std::string_view> path) {
    if (kind == type_kind::remove_wins_map) return path.size() == 2 && path[1] == creations_field;
    if (path.size() < 2) return true;
    if (std::any_of(path.begin() + 1, path.end(), is_member_name))
        return path.size() == 2 && kind == type_kind::lww_register;
    return kind != type_kind::bounded_counter && kind < type_kind::expiry;
}

result<void> check_place(type_kind kind, std::span<const std::string_view> path) {
    if (may_lie_at(kind, path)) return {};
    const char* why = "a sorted_set needs a key of its own, and its members can hold only a score";
    if (kind == type_kind::expiry) {
        why = "a field cannot expire, only a whole object";
    } else if (kind == type_kind::remove_wins_map) {
        why = "a remove_wins_map cannot be a field: it needs a key of its own";
    } else if (kind == type_kind::bounded_counter) {
        why = "a bounded counter cannot be in a map";
    }
    return fail(errc::invalid_argument, shown(path) + ": " + why);
}

std::string_view to_string(action what) {
    switch (what) {
        case action::write: return "write";
        case action::enable: return "enable";
        case action::disable: return "disable";
        case action::add: return "add";
        case action::remove_element: return "remove_element";
        case action::increment: return "increment";
        case action::reset: return "reset";
        case action::create: return "create";
        case action::transfer: return "transfer";
        case action::remove: return "remove";
        case action::retract: return "retract";
        case action::resolve: return "resolve";
        case action::insert: return "insert";
        case action::erase: return "erase";
        case action::forget: return "forget";
    }
    return "unknown";
}

bool is_of_format_3(byte_view run) {
    return !run.empty() && run.front() == std::byte{wide_run_version};
}

run_hash hash_of(byte_view run) {
    auto* fastest = XXH3_64bits_dispatch != nullptr ? XXH3_64bits_dispatch : XXH3_64bits;
    std::uint64_t hash = fastest(run.data(), run.size());
    return run_hash{hash == 0 ? 1 : hash};
}

result<run_header> read_run_header(byte_view run) {
    byte_reader in(run);
    run_header out;
    std::uint8_t version = in.u8();
    if (version != run_version && version != wide_run_version) {
        return fail(errc::incompatible,
                    "run format " + std::to_string(version) + ", known are 2 and 3");
    }
    std::uint8_t packed = in.u8();
    if (packed > static_cast<std::uint8_t>(codec::gzip)) {
        return fail(errc::incompatible, "run in codec " + std::to_string(packed));
    }
    out.packed = static_cast<codec>(packed);
    out.origin = replica_id{in.u64()};
    out.first = in.varint();
    std::uint64_t operations = in.varint();
    out.changes = in.varint();
    out.previous = run_hash{in.u64()};
    out.oldest = hlc{in.u64()};
    if (out.packed != codec::none) out.raw_bytes = in.varint();
    if (out.first == 1) {
        incarnation who;
        who.member = in.text(limits::name_bytes_max);
        who.region = in.text(limits::name_bytes_max);
        who.predecessor = replica_id{in.u64()};
        out.who = std::move(who);
    }
    std::uint64_t fields = version == wide_run_version ? in.varint() : 0;
    if (in.good() && (fields & ~(has_joint_part | has_moments_field)) != 0)
        return fail(errc::incompatible, "run with fields of a later release in its header");
    if ((fields & has_joint_part) != 0) {
        std::uint64_t number = in.u64();
        std::uint64_t parts = in.varint();
        if (number == 0 || parts < 2 || parts > limits::change_areas_max || out.changes != 1)
            in.reject("run that is no part of one change in several areas");
        out.joint = joint_part{number, static_cast<std::uint32_t>(parts)};
    }
    out.has_moments = (fields & has_moments_field) != 0;
    out.body_at = in.position();
    if (out.packed == codec::none) out.raw_bytes = in.left();
    if (out.first == 0 || operations == 0 || out.changes == 0 || out.changes > operations)
        in.reject("run without operations");
    if (UINT64_MAX - out.first < operations) in.reject("run beyond the last counter");
    if ((out.first == 1) != (out.previous == run_hash{}))
        in.reject("run without its predecessor's hash");
    if (operations > limits::run_operations_max) in.reject("run with too many operations");
    if (out.raw_bytes > limits::run_bytes_max) in.reject("run over its limit");
    if (!in.good()) return fail(errc::bad_run, "run header: " + in.problem());
    out.end = out.first + operations;
    return out;
}

[[gnu::flatten]] void
run_encoder::begin_change(hlc stamp, std::span<const version_vector::entry> dependencies) {
    if (empty()) oldest_ = newest_ = stamp;
    change_at_ = body_.size();
    change_operations_ = 0;
    path_before_ = path_;
    newest_before_ = newest_;
    WEFT_CHECK(stamp >= newest_ && stamp.raw - newest_.raw < UINT64_MAX / 2);
    body_.varint((stamp.raw - newest_.raw) << 1U | (dependencies.empty() ? 0U : 1U));
    newest_ = stamp;
    if (dependencies.empty()) return;
    encode_entries(body_, dependencies);
}

[[gnu::flatten]] void run_encoder::write_path(std::span<const std::string_view> path) {
    std::size_t kept = 0;
    while (kept < path.size() && kept < path_.size()) {
        if (!same_name(name(path_[kept]), path[kept])) break;
        ++kept;
    }
    encode_path_lead(body_, {kept, path.size()});
    path_.resize(kept);
    for (std::size_t i = kept; i < path.size(); ++i) {
        body_.text(path[i]);
        path_.push_back({body_.size() - path[i].size(), path[i].size()});
    }
}

[[gnu::flatten]] void run_encoder::add(const operation& op) {
    WEFT_CHECK(applies_to(op.what, op.type.kind) && !op.path.empty());
    const operation_lead lead{static_cast<std::uint64_t>(op.type.kind),
                              static_cast<std::uint64_t>(op.what),
                              op.in_document ? in_document_field : 0};
    if (needs_format_3(op)) [[unlikely]]
        wide_at_ = std::min(wide_at_, body_.size());
    if (lead.fits_one_byte()) [[likely]] {
        body_.u8(static_cast<std::uint8_t>(lead.type << 4U | lead.what));
    } else {
        body_.u8(escape_byte);
        body_.varint(lead.type);
        body_.varint(lead.what);
        body_.varint(lead.fields);
    }
    write_path(op.path);
    if (is_set(op.type.kind)) body_.u8(static_cast<std::uint8_t>(op.type.element));
    encode_operation(body_, op);
    ++change_operations_;
    operation_end_ = body_.size();
    if (op.moment != 0) set_moment(op.moment);
}

void run_encoder::set_moment(std::int64_t moment) {
    WEFT_CHECK(change_operations_ > 0 && moment != 0);
    body_.shrink_to(operation_end_);
    moments_at_ = std::min(moments_at_, operation_end_);
    wide_at_ = std::min(wide_at_, operation_end_);
    if (moment == never_ms) return body_.u8(sets_never_byte);
    body_.u8(moment > 0 ? sets_moment_byte : carries_moment_byte);
    body_.zigzag(std::abs(moment) - static_cast<std::int64_t>(newest_.ms()));
}

[[gnu::flatten]] void run_encoder::end_change() {
    WEFT_CHECK(change_operations_ > 0);
    body_.u8(0);
    operations_ += change_operations_;
    ++changes_;
    change_operations_ = 0;
    change_at_ = body_.size();
}

std::size_t run_encoder::packed_change_bytes(codec by) const {
    if (by == codec::none || change_bytes() < compress_from_bytes) return change_bytes();
    return std::min(change_bytes(), compress(by, body_.view().subspan(change_at_)).size());
}

void run_encoder::roll_back_change() {
    body_.shrink_to(change_at_);
    if (wide_at_ >= change_at_) wide_at_ = SIZE_MAX;
    if (moments_at_ >= change_at_) moments_at_ = SIZE_MAX;
    path_ = path_before_;
    newest_ = newest_before_;
    change_operations_ = 0;
}

bytes run_encoder::seal(replica_id origin, std::uint64_t first, run_hash previous,
                        const incarnation& who, codec wanted) {
    WEFT_CHECK(!empty() && change_operations_ == 0);
    bytes packed;
    if (wanted != codec::none && body_.size() >= compress_from_bytes) {
        packed = compress(wanted, body_.view());
        if (packed.size() + 4 >= body_.size()) packed.clear();
    }
    bool pays = !packed.empty();
    byte_writer out;
    out.reserve(64 + (pays ? packed.size() : body_.size()));
    bool wide = std::exchange(wide_at_, SIZE_MAX) != SIZE_MAX || joint_;
    out.u8(wide ? wide_run_version : run_version);
    out.u8(static_cast<std::uint8_t>(pays ? wanted : codec::none));
    out.u64(static_cast<std::uint64_t>(origin));
    out.varint(first);
    out.varint(operations_);
    out.varint(changes_);
    out.u64(static_cast<std::uint64_t>(previous));
    out.u64(oldest_.raw);
    if (pays) out.varint(body_.size());
    if (first == 1) {
        out.text(who.member);
        out.text(who.region);
        out.u64(static_cast<std::uint64_t>(who.predecessor));
    }
    bool has_moments = std::exchange(moments_at_, SIZE_MAX) != SIZE_MAX;
    if (wide) out.varint((joint_ ? has_joint_part : 0) | (has_moments ? has_moments_field : 0));
    if (auto part = std::exchange(joint_, std::nullopt)) {
        WEFT_CHECK(changes_ == 1);
        out.u64(part->number);
        out.varint(part->parts);
    }
    out.raw(pays ? byte_view(packed) : body_.view());
    body_.clear_for_reuse();
    path_.clear();
    change_at_ = 0;
    operations_ = 0;
    changes_ = 0;
    return out.take();
}

result<std::unique_ptr<decoded_run>> decode_run(byte_view run) {
    auto header = read_run_header(run);
    if (!header) return fail(header.error());
    return decode_run(*header, run);
}

result<std::unique_ptr<decoded_run>> decode_run(const run_header& header, byte_view run) {
    auto out = std::make_unique<decoded_run>();
    out->header = header;
    byte_view packed = run.subspan(header.body_at);
    byte_view body = packed;
    if (header.packed != codec::none) {
        auto raw = decompress(header.packed, packed, header.raw_bytes);
        if (!raw) return fail(errc::bad_run, place_of(header) + ": " + raw.error().detail);
        out->body = std::move(*raw);
        body = out->body;
    }

    std::uint64_t operations = header.end - header.first;
    out->operations.reserve(static_cast<std::size_t>(operations));
    out->path_parts.reserve(static_cast<std::size_t>(operations)); // or more, in maps
    out->changes.reserve(static_cast<std::size_t>(header.changes));
    struct path_range {
        std::size_t at = 0;
        std::size_t size = 0;
    };
    std::vector<path_range> paths;
    paths.reserve(static_cast<std::size_t>(operations));
    byte_reader in(body);
    const bool wide = is_of_format_3(run);
    bool needs_wide = header.joint.has_value();
    bool has_moments = false;
    path_range path;
    hlc stamp = header.oldest;
    while (in.good() && !in.at_end()) {
        change_view change;
        change.first = header.first + out->operations.size();
        std::uint64_t lead = in.varint();
        if (UINT64_MAX - stamp.raw < lead >> 1U) in.reject("time stamp beyond the last");
        stamp.raw += lead >> 1U;
        change.stamp = stamp;
        if ((lead & 1U) != 0) {
            change.dependencies = decode_entries(in, header.origin);
            if (change.dependencies.empty()) in.reject("dependencies without entries");
        }
        for (std::uint8_t lead_byte = in.u8(); lead_byte != 0 && in.good(); lead_byte = in.u8()) {
            if (header.has_moments && lead_byte >= sets_never_byte && lead_byte != escape_byte) {
                if (header.first + out->operations.size() == change.first) {
                    in.reject("moment without an operation");
                    break;
                }
                decode_moment(in, lead_byte, stamp, out->operations.back());
                needs_wide = has_moments = true;
                continue;
            }
            operation_lead start{std::uint64_t{lead_byte} >> 4U, lead_byte & 15U};
            bool escaped = wide && lead_byte == escape_byte;
            if (escaped) start = decode_escaped_lead(in);
            if (!start.is_known() || (!escaped && !start.fits_one_byte())) [[unlikely]] {
                if (wide && in.good() && start.type != 0 && start.what != 0)
                    return fail(of_later_release(header, start));
                in.reject("unknown operation");
                break;
            }
            operation op;
            op.type.kind = static_cast<type_kind>(start.type);
            op.what = static_cast<action>(start.what);
            op.in_document = start.fields == in_document_field;
            std::size_t size = 0;
            path.at = decode_path(in, out->path_parts, path.at, path.size, size);
            path.size = size;
            if (op.type.kind == type_kind::bounded_counter && size > 1)
                in.reject("bounded_counter in a map");
            if (!in.good()) break;
            op.path = std::span(out->path_parts).subspan(path.at, size); // until more parts come
            bool is_wide = needs_format_3(op);
            if (is_wide || size > 2) [[unlikely]] {
                needs_wide = needs_wide || is_wide;
                if (is_wide && !wide) in.reject("unknown operation");
                bool fits = !op.in_document || (size > 1 && op.type.kind < type_kind::expiry &&
                                                !is_member_name(op.path[1]));
                if (!fits || !may_lie_at(op.type.kind, op.path))
                    in.reject("operation at a path where none can be");
            }
            if (is_set(op.type.kind)) {
                op.type.element = static_cast<element_kind>(in.u8());
                if (op.type.element < element_kind::boolean ||
                    op.type.element > element_kind::any) {
                    in.reject("unknown element kind");
                }
            }
            decode_operation(in, body, op, header.origin);
            if (out->operations.size() == operations)
                in.reject("more operations than the header says");
            if (!in.good()) break;
            out->operations.push_back(std::move(op));
            paths.push_back(path);
        }
        change.end = header.first + out->operations.size();
        if (change.end == change.first) in.reject("change without operations");
        out->changes.push_back(std::move(change));
    }
    if (in.good() &&
        (out->operations.size() != operations || out->changes.size() != header.changes)) {
        in.reject("fewer operations or other changes than the header says");
    }
    if (header.has_moments && !has_moments) in.reject("run without the moments that it announces");
    if (wide && !needs_wide) in.reject("run of format 3 that needs only format 2");
    if (!in.good()) return fail(errc::bad_run, place_of(header) + ": " + in.problem());

    // The vectors do not grow any more: now views into them are safe.
    for (std::size_t i = 0; i < paths.size(); ++i) {
        out->operations[i].path = std::span(out->path_parts).subspan(paths[i].at, paths[i].size);
    }
    for (change_view& change : out->changes) {
        change.operations = std::span(out->operations)
                                .subspan(static_cast<std::size_t>(change.first - header.first),
                                         static_cast<std::size_t>(change.end - change.first));
    }
    return out;
}

} // namespace weft
