#include "replica/state/copy_notes.hpp"

#include "base/reserved_key.hpp"
#include "replica/state/object_content.hpp"
#include "replica/state/path_codec.hpp"
#include "replica/state/vector_codec.hpp"

#include <xxhash.h>

#include <algorithm>
#include <array>
#include <charconv>

namespace weft {
namespace {

// The number behind the first such character; 0 if there is none.
std::uint64_t number_behind(char mark, std::string_view field) {
    std::uint64_t out = 0;
    if (const std::size_t at = field.find(mark); at != std::string_view::npos)
        (void)std::from_chars(field.data() + at + 1, field.data() + field.size(), out);
    return out;
}

dot note_of_field(std::string_view field) {
    return {parse_replica_id(field.substr(0, field.find(':'))).value_or(replica_id{}),
            number_behind(':', field)};
}

const register_store<value>::entry* write_in_field(const keyspace& state, std::string_view field) {
    const object* there = state.find(std::array{copies_key, field}, {type_kind::lww_register});
    return there == nullptr ? nullptr : latest(*there->writes());
}

// `path` may be null.
type_id decode_copied_place(byte_reader& in, std::vector<std::string>* path) {
    const std::size_t size = decode_path_lead(in, 0).size;
    for (std::size_t depth = 0; depth < size; ++depth) {
        const std::string_view name = decode_path_name(in, depth);
        if (depth == 0 && is_reserved(name)) in.reject("a key of weft's own");
        if (path != nullptr) path->emplace_back(name);
    }
    const type_id type = decode_type(in);
    if (!is_plain_counter(type.kind) && !is_sequence(type.kind)) in.reject("does not add up");
    return type;
}

void encode_copied_place(byte_writer& out, std::span<const std::string_view> path, type_id type) {
    encode_path_lead(out, {0, path.size()});
    for (const std::string_view name : path) out.text(name);
    encode(out, type);
}

copied_part decode_copied_part(byte_reader& in) {
    return {.first = in.varint(), .end = in.varint(), .sum = in.zigzag(), .content = in.u64()};
}

} // namespace

void encode_copied_part(byte_writer& out, std::span<const std::string_view> path, type_id type,
                        const copied_part& part) {
    encode_copied_place(out, path, type);
    out.varint(part.first);
    out.varint(part.end);
    out.zigzag(part.sum);
    out.u64(part.content);
}

std::uint64_t origin_of(const counter_store& counter, bool only_reset) {
    byte_writer out;
    out.reserve(64);
    for (const counter_store::row& row : counter.rows()) {
        const std::uint64_t upto = only_reset ? row.reset_op : row.last_op;
        if (upto == 0) continue;
        out.u64(std::to_underlying(row.replica));
        out.varint(upto);
    }
    return XXH3_64bits(out.view().data(), out.size()) & UINT32_MAX;
}

std::string rival_copy::claim_name() const {
    return to_string(note) + "/" + std::to_string(offset);
}

copy_claim rival_copy::claim_in(const keyspace& state) const {
    const auto* write = write_in_field(state, claim_name());
    const std::int64_t number = write == nullptr ? 0 : write->payload.content.as_int().value_or(0);
    return static_cast<copy_claim>(std::clamp<std::int64_t>(number, 0, 3));
}

bool writes_copy_note(const operation& op) {
    return op.path.size() == 2 && op.path[0] == copies_key &&
           (op.what == action::write || op.what == action::resolve);
}

bool writes_claim(const operation& op) {
    return writes_copy_note(op) && op.what == action::write && op.argument.as_int();
}

const map_store* copy_notes_in(const keyspace& state) {
    const object* all = state.resident().find({copies_key, {type_kind::map}});
    return all == nullptr || !all->live() ? nullptr : &all->as<map_store>();
}

// ---- the index

void copy_index::update(const keyspace& state, std::string_view field, std::set<place>& changed) {
    const dot at = note_of_field(field);
    if (field != to_string(at)) {
        if (auto where = place_of(field)) changed.insert(std::move(*where));
        return;
    }
    const auto* write = write_in_field(state, field);
    const bool is_there = write != nullptr && write->at == at;
    if (is_there == notes_.contains(at)) return;
    is_there ? add(at, *write, changed) : remove(at, changed);
}

void copy_index::update_all(const keyspace& state, std::set<place>& changed) {
    std::vector<dot> known;
    for (const auto& [at, one] : notes_) known.push_back(at);
    for (const dot at : known) update(state, to_string(at), changed);
    if (const map_store* all = copy_notes_in(state)) {
        for (const child_entry& one : all->children()) update(state, one.key.name(), changed);
    }
    for (const auto& [where, copies] : rivals_) changed.insert(where);
}

// A device may have written anything, so a note ends where it does not decode.
std::vector<copy_index::entry> copy_index::entries_of(dot at) const {
    const note& of = notes_.at(at);
    const byte_view all = of.content.as_binary().value_or(byte_view());
    std::vector<entry> out;
    out.reserve(4);
    byte_reader in(all);
    for ((void)in.raw(of.parts_offset); !in.at_end();) {
        const std::size_t offset = in.position();
        (void)decode_copied_place(in, nullptr);
        const std::size_t end = in.position();
        (void)decode_copied_part(in);
        if (in.good())
            out.push_back({hash_of(as_text(all.subspan(offset, end - offset))), at, offset});
    }
    return out;
}

std::pair<copy_index::place, copied_part> copy_index::part_of(const entry& one) const {
    byte_reader in(notes_.at(one.note).content.as_binary().value_or(byte_view()));
    (void)in.raw(one.offset);
    place where;
    where.type = decode_copied_place(in, &where.path);
    const copied_part part = decode_copied_part(in);
    return {in.good() ? std::move(where) : place(), part};
}

bool copy_index::has_other_writer(const entry& one) const {
    const auto first = entries_.lower_bound({one.place_hash, {}, 0});
    if (first == entries_.end() || first->place_hash != one.place_hash) return false;
    if (first->note.replica != one.note.replica) return true;
    const auto next = entries_.upper_bound({one.place_hash, {one.note.replica, UINT64_MAX}, 0});
    return next != entries_.end() && next->place_hash == one.place_hash;
}

void copy_index::add(dot at, const register_store<value>::entry& write, std::set<place>& changed) {
    byte_reader in(write.payload.content.as_binary().value_or(byte_view()));
    version_vector seen = decode_vector(in);
    const std::size_t parts_offset = in.good() ? in.position() : SIZE_MAX;
    notes_[at] = {write.payload.at, std::move(seen), write.payload.content, parts_offset};
    for (const entry& one : entries_of(at)) {
        entries_.insert(one);
        if (has_other_writer(one))
            find_rivals(*changed.insert(part_of(one).first).first, one.place_hash);
    }
}

void copy_index::remove(dot at, std::set<place>& changed) {
    for (const entry& one : entries_of(at)) {
        entries_.erase(one);
        if (has_other_writer(one))
            find_rivals(*changed.insert(part_of(one).first).first, one.place_hash);
    }
    notes_.erase(at);
}

void copy_index::find_rivals(const place& where, std::uint64_t place_hash) {
    std::vector<rival_copy> found;
    version_vector seen;
    for (auto at = entries_.lower_bound({place_hash, {}, 0});
         at != entries_.end() && at->place_hash == place_hash;) {
        at = entries_.upper_bound({place_hash, {at->note.replica, UINT64_MAX}, 0});
        const entry& newest = *std::prev(at);
        const auto [its_place, part] = part_of(newest);
        if (its_place != where) continue;
        const note& in = notes_.at(newest.note);
        found.push_back({newest.note, in.stamp, newest.offset, part});
        seen.join(in.seen);
    }
    std::erase_if(found, [&](const rival_copy& one) { return seen.covers(one.note); });
    if (found.size() > 1) {
        rivals_[where] = std::move(found);
    } else {
        rivals_.erase(where);
    }
}

bool copy_index::has_rivals_in(std::string_view key) const {
    const auto at = rivals_.lower_bound({{std::string(key)}, conflict_index::whole_name});
    return at != rivals_.end() && at->first.path.front() == key;
}

std::optional<copy_index::place> copy_index::place_of(std::string_view field) const {
    const dot at = note_of_field(field);
    if (!notes_.contains(at)) return std::nullopt;
    place where = part_of({0, at, number_behind('/', field)}).first;
    return where.path.empty() ? std::nullopt : std::optional(std::move(where));
}

std::optional<copied_part> copy_index::newest_part(std::span<const std::string_view> path,
                                                   type_id type, replica_id writer) const {
    byte_writer where;
    encode_copied_place(where, path, type);
    const std::uint64_t place_hash = hash_of(as_text(where.view()));
    const auto end = entries_.upper_bound({place_hash, {writer, UINT64_MAX}, 0});
    if (end == entries_.lower_bound({place_hash, {writer, 0}, 0})) return std::nullopt;
    return part_of(*std::prev(end)).second;
}

version_vector copy_index::newest_notes() const {
    version_vector out;
    for (auto at = notes_.begin(); at != notes_.end();) {
        at = notes_.upper_bound({at->first.replica, UINT64_MAX});
        out.advance(std::prev(at)->first.replica, std::prev(at)->first.counter);
    }
    return out;
}

std::set<std::string, std::less<>> copy_index::names_around(const std::set<dot>& some) const {
    std::set<dot> all = some;
    std::set<std::uint64_t> visited;
    for (std::vector open(some.begin(), some.end()); !open.empty();) {
        const std::vector<entry> parts = entries_of(open.back());
        open.pop_back();
        for (const entry& one : parts) {
            if (!visited.insert(one.place_hash).second) continue;
            for (auto other = entries_.lower_bound({one.place_hash, {}, 0});
                 other != entries_.end() && other->place_hash == one.place_hash; ++other) {
                if (all.insert(other->note).second) open.push_back(other->note);
            }
        }
    }
    std::set<std::string, std::less<>> out;
    for (const dot at : all) out.insert(to_string(at));
    return out;
}

} // namespace weft
