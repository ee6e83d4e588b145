#include "replica/attachments/part_files.hpp"

#include "base/codec.hpp"
#include "base/limits.hpp"
#include "base/path_text.hpp"

#include <algorithm>
#include <utility>

namespace weft {
namespace {

constexpr std::string_view part_magic = "WEFTPART";
constexpr std::uint8_t part_version = 1;
constexpr std::size_t area_name_digits = 16;
constexpr std::size_t part_name_digits = 32;
constexpr std::size_t part_stem_size = area_name_digits + 1 + part_name_digits;
constexpr std::string_view part_suffix = ".weft";
constexpr std::string_view damaged_part_suffix = ".damaged.weft";
constexpr std::size_t part_read_bytes = 128U << 10U;
constexpr std::string_view draft_mark = ".new-";

bytes header_of_part(const part_id& part) {
    byte_writer out;
    out.raw(as_bytes(part_magic));
    out.u8(part_version);
    out.text(part.area);
    out.raw(part.hash);
    out.u32(part.size);
    return out.take();
}

std::string stem_of_part(const disk& names, const part_id& part) {
    return prefix_of_parts(names, part.area) +
           names.hidden_name(as_text(header_of_part(part))).substr(0, part_name_digits);
}

std::string name_of_draft(const disk& names, const part_id& part, draft_tag tag) {
    return stem_of_part(names, part) + std::string(draft_mark) +
           to_hex(static_cast<std::uint64_t>(tag)) + std::string(part_suffix);
}

// Visits `size` bytes from `from` on, or up to the end of the file. Buffers of a whole part would stay with
// the allocator of each thread that has had one.
result<void> for_each_piece(file& of, std::uint64_t from, std::size_t size,
                            const std::function<result<void>(std::size_t at, byte_view)>& visit) {
    result<bytes> piece;
    for (std::size_t at = 0; at < size; at += piece->size()) {
        piece = of.read_into(std::move(*piece), from + at, std::min(part_read_bytes, size - at));
        if (!piece) return fail(piece.error());
        if (piece->empty()) break;
        if (auto done = visit(at, *piece); !done) return done;
    }
    return {};
}

// Nothing unless the file holds exactly that part.
result<std::optional<bytes>> read_if_intact(disk& folder, const std::string& name,
                                            const part_id& part, part_slice wanted,
                                            sha256_hasher* into) {
    const bytes header = header_of_part(part);
    auto opened = folder.open(name);
    auto stored = opened ? (*opened)->read(0, header.size()) : fail(opened.error());
    if (!stored) return fail(stored.error());
    bytes out;
    out.reserve(std::min<std::size_t>(wanted.size_max, part.size - wanted.offset));
    sha256_hasher own;
    std::size_t size = 0;
    auto check = [&](std::size_t at, byte_view piece) {
        own.add(piece);
        size += piece.size();
        if (at < wanted.offset) piece = piece.subspan(std::min(wanted.offset - at, piece.size()));
        piece = piece.first(std::min(piece.size(), wanted.size_max - out.size()));
        out.insert(out.end(), piece.begin(), piece.end());
        return result<void>();
    };
    auto done = for_each_piece(**opened, header.size(), std::size_t{part.size} + 1, check);
    if (done && (*stored != header || size != part.size || own.finish() != part.hash))
        return std::nullopt;
    if (done && into != nullptr) {
        done = for_each_piece(**opened, header.size(), size, [into](std::size_t, byte_view piece) {
            into->add(piece);
            return result<void>();
        });
    }
    if (!done) return fail(done.error());
    return out;
}

result<found_part_file> find_part_file(disk& folder, const std::string& name) {
    auto opened = folder.open(name);
    auto facts = opened ? (*opened)->facts() : fail(opened.error());
    if (!facts) return fail(facts.error());
    return found_part_file{
        name, (*opened)->size().value_or(0),
        static_cast<std::uint64_t>(std::max<std::int64_t>(facts->written_ns, 0) / 1'000'000)};
}

error damage_of_part(const disk& folder, const std::string& name) {
    return {errc::log_damaged, path_text(folder.place() + "/" + name) + " is damaged"};
}

} // namespace

std::string prefix_of_parts(const disk& names, const std::string& area) {
    return names.hidden_name("area " + area).substr(0, area_name_digits) + "-";
}

std::string name_of_part(const disk& names, const part_id& part) {
    return stem_of_part(names, part) + std::string(part_suffix);
}

bool is_name_of_part(std::string_view name) {
    return name.size() == part_stem_size + part_suffix.size() && name.ends_with(part_suffix);
}

bool is_name_of_draft(std::string_view name) { return name.find(draft_mark) == part_stem_size; }

std::optional<std::string> name_before_damage(std::string_view name) {
    if (!name.ends_with(damaged_part_suffix)) return std::nullopt;
    return std::string(name.substr(0, part_stem_size)).append(part_suffix);
}

result<void> append_to_draft(disk& folder, const part_id& part, draft_tag tag, std::uint32_t offset,
                             byte_view data) {
    const std::string name = name_of_draft(folder, part, tag);
    if (offset == 0) (void)folder.remove(name); // if it is there
    auto opened = offset == 0 ? folder.create(name) : folder.open(name);
    if (!opened) return fail(opened.error());
    auto written = offset == 0 ? (*opened)->append(header_of_part(part)) : result<void>();
    if (written) written = (*opened)->append(data);
    if (written && offset + data.size() == part.size) written = (*opened)->sync();
    if (!written) (void)folder.remove(name);
    return written;
}

result<part_id> finish_draft(disk& folder, const std::string& area, draft_tag tag,
                             std::uint32_t spooled, byte_view rest) {
    const part_id unfinished = unfinished_part(area);
    const std::string name = name_of_draft(folder, unfinished, tag);
    auto for_each = [&](const std::function<result<void>(std::size_t at, byte_view)>& visit) {
        if (spooled == 0) return visit(0, rest);
        auto opened = folder.open(name);
        result<void> done =
            opened ? for_each_piece(**opened, header_of_part(unfinished).size(), spooled, visit)
                   : fail(opened.error());
        return done && !rest.empty() ? visit(spooled, rest) : done;
    };
    sha256_hasher hasher;
    std::size_t size = 0;
    auto done = for_each([&](std::size_t, byte_view piece) {
        hasher.add(piece);
        size += piece.size();
        return result<void>();
    });
    if (done && size != spooled + rest.size()) done = fail(damage_of_part(folder, name));
    part_id out{area, hasher.finish(), static_cast<std::uint32_t>(size)};
    if (done) {
        done = for_each([&](std::size_t at, byte_view piece) {
            return append_to_draft(folder, out, tag, static_cast<std::uint32_t>(at), piece);
        });
    }
    if (spooled > 0) (void)folder.remove(name);
    if (!done) return fail(done.error());
    return out;
}

result<void> copy_to_draft(disk& folder, const part_id& part, const part_id& copy, draft_tag tag,
                           sha256_hasher& into) {
    auto data = read_checked_part(folder, part, {}, &into);
    return data ? append_to_draft(folder, copy, tag, 0, *data) : fail(data.error());
}

result<void> check_draft(disk& folder, const part_id& part, draft_tag tag) {
    auto data = read_if_intact(folder, name_of_draft(folder, part, tag), part, {0, 0}, nullptr);
    if (!data) return fail(data.error());
    if (!*data) return fail(errc::bad_message, "a part does not have the hash that its area lists");
    return {};
}

result<void> publish_drafts(disk& folder, std::span<const part_id> parts, draft_tag tag) {
    for (const part_id& part : parts) {
        auto named = folder.rename(name_of_draft(folder, part, tag), name_of_part(folder, part));
        if (!named) return named;
        (void)folder.remove(stem_of_part(folder, part) + std::string(damaged_part_suffix));
    }
    return folder.sync_directory();
}

// What stays is removed at the next start.
void remove_drafts(disk& folder, std::span<const part_id> parts, draft_tag tag) {
    for (const part_id& part : parts) (void)folder.remove(name_of_draft(folder, part, tag));
}

result<bytes> read_part_slice(disk& folder, const part_id& part, std::uint32_t offset,
                              std::size_t size) {
    const std::string name = name_of_part(folder, part);
    auto opened = folder.open(name);
    if (!opened) return fail(opened.error());
    auto data = (*opened)->read(header_of_part(part).size() + offset, size);
    if (data && data->size() != size) return fail(damage_of_part(folder, name));
    return data;
}

// The damaged file may be the only copy, and most of it may be good. So it is not removed.
result<bytes> read_checked_part(disk& folder, const part_id& part, part_slice wanted,
                                sha256_hasher* into) {
    const std::string name = name_of_part(folder, part);
    auto data = read_if_intact(folder, name, part, wanted, into);
    if (!data) return fail(data.error());
    if (*data) return std::move(**data);
    (void)folder.rename(name, stem_of_part(folder, part) + std::string(damaged_part_suffix));
    return fail(damage_of_part(folder, name));
}

result<std::uint64_t> time_of_part(disk& folder, const part_id& part) {
    auto found = find_part_file(folder, name_of_part(folder, part));
    if (!found) return fail(found.error());
    return found->written_ms;
}

result<void> set_time_of_part(disk& folder, const part_id& part, std::uint64_t wall_ms) {
    auto opened = folder.open(name_of_part(folder, part));
    if (!opened) return fail(opened.error());
    return (*opened)->set_written(static_cast<std::int64_t>(wall_ms * 1'000'000));
}

std::vector<found_part_file> erase_some_parts(disk& folder, const std::set<std::string>& names,
                                              std::uint64_t before_ms) {
    std::vector<found_part_file> out;
    for (const std::string& own : names) {
        for (std::string_view suffix : {part_suffix, damaged_part_suffix}) {
            auto found = find_part_file(folder, own.substr(0, part_stem_size).append(suffix));
            if (found && (found->written_ms >= before_ms || folder.remove(found->name)))
                out.push_back(std::move(*found));
        }
    }
    return out;
}

result<void> erase_parts(disk& folder, const std::string& area) {
    const std::string prefix = prefix_of_parts(folder, area);
    auto names = folder.list();
    if (!names) return fail(names.error());
    for (const std::string& name : *names) {
        if (!name.starts_with(prefix)) continue;
        if (auto removed = folder.remove(name); !removed) return removed;
    }
    return folder.sync_directory();
}

result<std::optional<std::string>> name_with_other_key(disk& from, std::string_view name,
                                                       const disk& to) {
    constexpr std::size_t header_bytes_max = 64 + limits::name_bytes_max;
    if (name.size() <= part_stem_size || is_name_of_draft(name)) return std::nullopt;
    auto opened = from.open(name);
    auto header = opened ? (*opened)->read(0, header_bytes_max) : fail(opened.error());
    if (!header) return fail(header.error());
    byte_reader in(*header);
    (void)in.raw(part_magic.size() + 1);
    part_id part{std::string(in.text(limits::name_bytes_max))};
    std::ranges::copy(in.raw(part.hash.size()), part.hash.begin());
    part.size = in.u32();
    if (!in.good() || !name.starts_with(stem_of_part(from, part))) return std::nullopt;
    return stem_of_part(to, part) + std::string(name.substr(part_stem_size));
}

} // namespace weft
