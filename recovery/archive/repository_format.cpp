#include "recovery/archive/repository_format.hpp"

#include "base/check.hpp"
#include "base/limits.hpp"
#include "recovery/disk/envelope.hpp"
#include "recovery/disk/mark_series.hpp"
#include "recovery/disk/numbered_file.hpp"
#include "recovery/stores/encrypted_object.hpp"

#include <xxhash.h>

#include <algorithm>

namespace weft {
namespace {

constexpr std::string_view about_magic = "weft-rp\n";
constexpr std::string_view owner_magic = "weft-ro\n";
constexpr std::string_view pack_magic = "weft-rs\n";
constexpr std::string_view mark_batch_magic = "weft-ms\n";
constexpr std::string_view part_magic = "weft-st\n";
constexpr std::string_view timeline_magic = "weft-tl\n";
constexpr std::uint32_t repository_version = 1; // of each of them
constexpr std::size_t packs_max = 10'000'000;   // in one manifest
constexpr std::size_t members_max = 100'000;

error damaged(std::string_view what, std::string why) {
    return {errc::log_damaged, std::string(what) + ": " + std::move(why)};
}

// The body of a whole object of that kind.
result<byte_view> open_object(std::string_view magic, std::string_view what, byte_view content) {
    auto opened = unwrap(magic, content);
    if (!opened) return fail(damaged(what, opened.error().detail));
    if (opened->version != repository_version) {
        return fail(errc::incompatible,
                    std::string(what) + ": format " + std::to_string(opened->version) +
                        ", and this release reads " + std::to_string(repository_version));
    }
    if (opened->size != content.size()) return fail(damaged(what, "bytes after its end"));
    return opened->body;
}

result<void> finished(byte_reader& in, std::string_view what) {
    if (in.good() && !in.at_end()) in.reject("bytes after the end");
    if (!in.good()) return fail(damaged(what, in.problem()));
    return {};
}

// Takes the next part up to `end`, or all that is left for 0.
std::string_view take_part(std::string_view& rest, char end) {
    std::size_t at = end == 0 ? rest.size() : std::min(rest.find(end), rest.size());
    std::string_view out = rest.substr(0, at);
    rest.remove_prefix(std::min(at + 1, rest.size()));
    return out;
}

bool is_plain(char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '-' ||
           c == '_';
}

std::array<std::uint64_t, 2> hash_of_part(byte_view content) {
    XXH128_hash_t hash = XXH3_128bits(content.data(), content.size());
    return {hash.low64, hash.high64};
}

} // namespace

std::string as_name(std::string_view text, capitals how) {
    std::string out;
    for (char c : text) {
        if (is_plain(c) && (how == capitals::kept || c < 'A' || c > 'Z')) {
            out += c;
        } else {
            out += '%' + to_hex(as_bytes({&c, 1}));
        }
    }
    return out;
}

std::optional<std::string> from_name(std::string_view name) {
    std::string out;
    for (std::size_t i = 0; i < name.size(); ++i) {
        if (name[i] != '%') {
            if (!is_plain(name[i])) return std::nullopt;
            out += name[i];
            continue;
        }
        auto code = parse_hex("00000000000000" + std::string(name.substr(i + 1, 2)));
        if (!code) return std::nullopt;
        out += static_cast<char>(*code);
        i += 2;
    }
    return out;
}

bytes encode(const repository_about& about) {
    byte_writer out;
    out.u64(about.id);
    out.text(about.cluster);
    out.u64(about.made_ms);
    return wrap(about_magic, repository_version, out.view());
}

result<repository_about> decode_about(byte_view content) {
    if (is_encrypted(content))
        return fail(errc::invalid_argument,
                    "the repository is encrypted; give its key, with --key FILE");
    auto body = open_object(about_magic, repository_object, content);
    if (!body) return fail(body.error());
    byte_reader in(*body);
    repository_about out;
    out.id = in.u64();
    out.cluster = in.text(limits::name_bytes_max);
    out.made_ms = in.u64();
    if (auto good = finished(in, repository_object); !good) return fail(good.error());
    return out;
}

bytes encode(const repository_owner& owner) {
    byte_writer out;
    out.u64(owner.cluster_id);
    out.u64(static_cast<std::uint64_t>(owner.writer));
    return wrap(owner_magic, repository_version, out.view());
}

result<repository_owner> decode_owner(byte_view content) {
    auto body = open_object(owner_magic, owner_object, content);
    if (!body) return fail(body.error());
    byte_reader in(*body);
    repository_owner out;
    out.cluster_id = in.u64();
    out.writer = replica_id{in.u64()};
    if (auto good = finished(in, owner_object); !good) return fail(good.error());
    return out;
}

// ---- runs

std::string to_string(const pack_name& name) {
    return std::string(runs_prefix) + to_string(name.origin) + '/' + to_hex(name.end) + '-' +
           to_hex(name.first) + '-' + to_hex(static_cast<std::uint64_t>(name.last));
}

std::string packs_after(replica_id origin, std::uint64_t counter) {
    return std::string(runs_prefix) + to_string(origin) + '/' + to_hex(counter) + '.';
}

std::optional<pack_name> parse_pack_name(std::string_view name) {
    if (!name.starts_with(runs_prefix)) return std::nullopt;
    name.remove_prefix(runs_prefix.size());
    auto origin = parse_replica_id(take_part(name, '/'));
    auto end = parse_hex(take_part(name, '-'));
    auto first = parse_hex(take_part(name, '-'));
    auto last = parse_hex(take_part(name, 0));
    if (!origin || !end || !first || !last || *first == 0 || *first >= *end) return std::nullopt;
    return pack_name{*origin, *end, *first, run_hash{*last}};
}

pack_name pack(std::span<const shared_bytes> runs, bytes& into) {
    WEFT_CHECK(!runs.empty());
    into.resize(envelope_front_bytes);
    auto append = [&into](byte_view data) { into.insert(into.end(), data.begin(), data.end()); };
    byte_writer size;
    size.varint(runs.size());
    append(size.view());
    for (const shared_bytes& run : runs) {
        size.clear();
        size.varint(run.view.size());
        append(size.view());
        append(run.view);
    }
    wrap_in_place(into, pack_magic, repository_version);
    auto first = read_run_header(runs.front().view);
    auto last = read_run_header(runs.back().view);
    WEFT_CHECK(first && last);
    return {first->origin, last->end, first->first, hash_of(runs.back().view)};
}

result<std::vector<shared_bytes>> unpack(const pack_name& name, bytes content) {
    std::string what = to_string(name);
    shared_bytes whole(std::move(content));
    auto body = open_object(pack_magic, what, whole.view);
    if (!body) return fail(body.error());
    byte_reader in(*body);
    std::vector<shared_bytes> out;
    std::uint64_t next = name.first;
    run_hash last{};
    for (std::size_t left = in.count(2); left > 0 && in.good(); --left) {
        byte_view run = in.raw(in.varint());
        if (!in.good()) break;
        auto header = read_run_header(run);
        if (!header) return fail(damaged(what, header.error().detail));
        bool follows = header->origin == name.origin && header->first == next &&
                       (out.empty() || header->previous == last);
        if (!follows) return fail(damaged(what, "its runs do not follow one another"));
        next = header->end;
        last = hash_of(run);
        out.push_back(
            whole.part(static_cast<std::size_t>(run.data() - whole.view.data()), run.size()));
    }
    if (auto good = finished(in, what); !good) return fail(good.error());
    if (out.empty() || next != name.end || last != name.last)
        return fail(damaged(what, "its content does not match its name"));
    return out;
}

// ---- marks

std::string to_string(const mark_batch_name& name) {
    return std::string(marks_prefix) + as_name(name.member) + '/' + to_hex(name.last_ms) + '-' +
           to_hex(name.first_ms) + '-' + to_hex(name.hash);
}

std::optional<mark_batch_name> parse_mark_batch_name(std::string_view name) {
    if (!name.starts_with(marks_prefix)) return std::nullopt;
    name.remove_prefix(marks_prefix.size());
    auto member = from_name(take_part(name, '/'));
    auto last = parse_hex(take_part(name, '-'));
    auto first = parse_hex(take_part(name, '-'));
    auto hash = parse_hex(take_part(name, 0));
    if (!member || !last || !first || !hash) return std::nullopt;
    return mark_batch_name{*member, *last, *first, *hash};
}

bytes encode(const mark_batch& batch) {
    byte_writer out;
    out.text(batch.member);
    out.varint(batch.others.size());
    for (const std::string& name : batch.others) out.text(name);
    out.varint(batch.marks.size());
    mark_series series;
    for (const time_mark& mark : batch.marks) series.write(out, mark);
    return wrap(mark_batch_magic, repository_version, out.view());
}

mark_batch_name name_of(const mark_batch& batch, byte_view content) {
    mark_batch_name out{batch.member, 0, 0, XXH3_64bits(content.data(), content.size())};
    for (const time_mark& mark : batch.marks) { // a clock may have been set back between them
        if (mark.clock_doubted) continue;
        out.first_ms = out.last_ms == 0 ? mark.wall_ms : std::min(out.first_ms, mark.wall_ms);
        out.last_ms = std::max(out.last_ms, mark.wall_ms);
    }
    return out;
}

result<mark_batch> decode_mark_batch(byte_view content) {
    constexpr std::string_view what = "marks of a member";
    auto body = open_object(mark_batch_magic, what, content);
    if (!body) return fail(body.error());
    byte_reader in(*body);
    mark_batch out;
    out.member = in.text(limits::name_bytes_max);
    std::size_t others = in.count(1);
    if (others > members_max) in.reject("more members than a cluster can have");
    for (; others > 0 && in.good(); --others)
        out.others.emplace_back(in.text(limits::name_bytes_max));
    mark_series series;
    for (std::size_t left = in.count(34); left > 0 && in.good(); --left)
        out.marks.push_back(series.read(in));
    if (auto good = finished(in, what); !good) return fail(good.error());
    return out;
}

// ---- states

std::string name_of(const state_part& part) {
    return std::string(states_prefix) + to_hex(part.hash[1]) + to_hex(part.hash[0]);
}

void chunk_packer::add(byte_view chunk) {
    raw_.varint(chunk.size());
    raw_.raw(chunk);
}

state_part chunk_packer::pack(codec packed, std::uint8_t salt) {
    constexpr std::size_t fields_bytes = 6;
    constexpr std::size_t front = envelope_front_bytes + fields_bytes;
    compress_behind(content_, front, packed, raw_.view());
    if (content_.size() - front >= raw_.size())
        compress_behind(content_, front, packed = codec::none, raw_.view());
    byte_writer fields;
    fields.u8(salt);
    fields.u8(static_cast<std::uint8_t>(packed));
    fields.u32(static_cast<std::uint32_t>(raw_.size()));
    std::copy(fields.view().begin(), fields.view().end(), content_.begin() + envelope_front_bytes);
    wrap_in_place(content_, part_magic, repository_version);
    return {hash_of_part(content_), content_.size(), raw_.size()};
}

result<void> check_part(std::string_view name, byte_view content) {
    if (name == name_of(state_part{hash_of_part(content), 0, 0})) return {};
    return fail(damaged(name, "its content does not match the hash in its name"));
}

result<void> unpack_chunks(const state_part& part, byte_view content,
                           const std::function<result<void>(byte_view chunk)>& on_chunk) {
    std::string what = name_of(part);
    if (auto good = check_part(what, content); !good) return good;
    auto body = open_object(part_magic, what, content);
    if (!body) return fail(body.error());
    byte_reader in(*body);
    (void)in.u8(); // the salt
    auto packed = static_cast<codec>(in.u8());
    std::uint64_t raw_bytes = in.u32();
    auto raw = decompress(packed, in.raw(in.left()), raw_bytes);
    if (!raw) return fail(damaged(what, raw.error().detail));
    byte_reader chunks(*raw);
    while (chunks.good() && !chunks.at_end()) {
        byte_view chunk = chunks.raw(chunks.varint());
        if (!chunks.good()) break;
        if (auto taken = on_chunk(chunk); !taken) return taken;
    }
    if (!chunks.good()) return fail(damaged(what, chunks.problem()));
    return {};
}

// ---- backups

std::string_view to_string(backup_kind kind) {
    switch (kind) {
        case backup_kind::full: return "full";
        case backup_kind::differential: return "differential";
        case backup_kind::incremental: return "incremental";
    }
    return "unknown";
}

bytes encode(const backup_manifest& manifest) {
    byte_writer out;
    out.u8(static_cast<std::uint8_t>(manifest.kind));
    out.text(manifest.cluster);
    out.text(manifest.member);
    out.u64(manifest.made_ms);
    mark_series().write(out, manifest.moment);
    out.text(manifest.base);
    bytes state = manifest.state ? encode(*manifest.state) : bytes{};
    out.u8(static_cast<std::uint8_t>(newest_image_format));
    out.varint(state.size());
    out.raw(state);
    out.u8(static_cast<std::uint8_t>(manifest.packed));
    out.varint(manifest.parts.size());
    for (const state_part& part : manifest.parts) {
        for (std::uint64_t word : part.hash) out.u64(word);
        out.varint(part.stored_bytes);
        out.varint(part.raw_bytes);
    }
    out.varint(manifest.packs.size());
    for (const pack_name& pack : manifest.packs) {
        out.u64(static_cast<std::uint64_t>(pack.origin));
        out.varint(pack.first);
        out.varint(pack.end);
        out.u64(static_cast<std::uint64_t>(pack.last));
    }
    out.varint(manifest.pack_bytes);
    return wrap(manifest_magic, repository_version, out.view());
}

result<backup_manifest> decode_manifest(byte_view content) {
    constexpr std::string_view what = "the manifest of a backup";
    auto body = open_object(manifest_magic, what, content);
    if (!body) return fail(body.error());
    byte_reader in(*body);
    backup_manifest out;
    std::uint8_t kind = in.u8();
    if (kind > static_cast<std::uint8_t>(backup_kind::incremental)) in.reject("another kind");
    out.kind = backup_kind{kind};
    out.cluster = in.text(limits::name_bytes_max);
    out.member = in.text(limits::name_bytes_max);
    out.made_ms = in.u64();
    out.moment = mark_series().read(in);
    out.base = in.text(limits::name_bytes_max);
    std::uint8_t format = in.u8();
    if (format == 0 || format > static_cast<std::uint8_t>(newest_image_format))
        in.reject("a state image of another format");
    byte_view state = in.raw(in.varint());
    if (in.good() && !state.empty()) {
        auto header = decode_image_header(state, image_format{format});
        if (!header) return fail(damaged(what, header.error().detail));
        out.state = std::move(*header);
    }
    if (in.good() && out.state.has_value() != (out.kind == backup_kind::full))
        in.reject("a state that does not fit its kind");
    out.packed = static_cast<codec>(in.u8());
    for (std::size_t left = in.count(18); left > 0 && in.good(); --left) {
        std::array<std::uint64_t, 2> hash{in.u64(), in.u64()};
        out.parts.push_back({hash, in.varint(), in.varint()});
    }
    std::size_t packs = in.count(18);
    if (packs > packs_max) in.reject("more packs than a backup can have");
    for (; packs > 0 && in.good(); --packs) {
        pack_name one;
        one.origin = replica_id{in.u64()};
        one.first = in.varint();
        one.end = in.varint();
        one.last = run_hash{in.u64()};
        if (one.first == 0 || one.first >= one.end) in.reject("a pack without operations");
        out.packs.push_back(one);
    }
    out.pack_bytes = in.varint();
    if (auto good = finished(in, what); !good) return fail(good.error());
    return out;
}

result<void> check_backup_name(std::string_view name) {
    bool good =
        !name.empty() && name.size() <= limits::name_bytes_max && name.front() != '.' &&
        std::all_of(name.begin(), name.end(), [](char c) { return is_plain(c) || c == '.'; });
    if (good) return {};
    return fail(errc::invalid_argument,
                "a backup's name must have 1 to " + std::to_string(limits::name_bytes_max) +
                    " letters, digits and '-', '_', '.', and not begin with a dot; not '" +
                    std::string(name) + "'");
}

// ---- timelines

std::string timeline_object(std::uint64_t number) {
    return std::string(timelines_prefix) + to_hex(number);
}

bytes encode(const timeline_note& note) {
    byte_writer out;
    out.varint(note.number);
    out.text(note.member);
    mark_series().write(out, note.begin);
    out.varint(note.forks.size());
    for (const archived_fork& one : note.forks) {
        out.u64(static_cast<std::uint64_t>(one.stays.origin));
        out.varint(one.stays.counter);
        out.u64(static_cast<std::uint64_t>(one.stays.last));
        for (std::uint64_t field : {one.common, one.last, one.timeline, one.without_verdict})
            out.varint(field);
        out.varint(one.void_runs.size());
        for (run_hash hash : one.void_runs) out.u64(static_cast<std::uint64_t>(hash));
    }
    return wrap(timeline_magic, repository_version, out.view());
}

result<timeline_note> decode_timeline_note(byte_view content) {
    constexpr std::string_view what = "the note of a timeline";
    auto body = open_object(timeline_magic, what, content);
    if (!body) return fail(body.error());
    byte_reader in(*body);
    timeline_note out;
    out.number = in.varint();
    out.member = in.text(limits::name_bytes_max);
    out.begin = mark_series().read(in);
    for (std::size_t left = in.count(22); left > 0 && in.good(); --left) {
        archived_fork one{{replica_id{in.u64()}, in.varint(), run_hash{in.u64()}},
                          in.varint(),
                          in.varint(),
                          in.varint(),
                          in.varint()};
        for (std::size_t hashes = in.count(8); hashes > 0 && in.good(); --hashes)
            one.void_runs.push_back(run_hash{in.u64()});
        out.forks.push_back(std::move(one));
    }
    if (auto good = finished(in, what); !good) return fail(good.error());
    return out;
}

} // namespace weft
