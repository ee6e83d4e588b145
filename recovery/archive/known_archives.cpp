#include "recovery/archive/known_archives.hpp"

#include "base/codec.hpp"
#include "base/reserved_key.hpp"
#include "recovery/disk/envelope.hpp"
#include "recovery/disk/numbered_file.hpp"
#include "replica/member/engine_port.hpp"
#include "replica/state/attachment_marks.hpp"
#include "replica/storage/small_file.hpp"

#include <xxhash.h>

#include <array>
#include <vector>

namespace weft {
namespace {

constexpr std::string_view unfinished_archives_file = "archives.weft.new";
constexpr std::string_view archives_magic = "weft-ka\n";
constexpr std::uint32_t archives_version = 1;
constexpr std::size_t places_max = 1'000;
constexpr std::size_t place_bytes_max = 64U << 10U;

struct known_place {
    std::string place;
    std::uint64_t id = 0;
};

struct known_places {
    std::vector<known_place> all; // the one that was used last is the last one
    std::uint64_t newest_backup_ms = 0;
    std::uint64_t unreached_ms = 0;
};

known_places read_places(disk& files) {
    known_places out;
    auto content = read_file(files, known_archives_file);
    if (!content) return out;
    auto opened = unwrap(archives_magic, *content);
    if (!opened || opened->version != archives_version) return out;
    byte_reader in(opened->body);
    for (std::size_t left = in.count(9); left > 0 && in.good(); --left) {
        std::string place(in.text(place_bytes_max));
        out.all.push_back({std::move(place), in.u64()});
    }
    if (!in.at_end()) {
        out.newest_backup_ms = in.u64();
        out.unreached_ms = in.u64();
    }
    return in.good() ? out : known_places();
}

result<void> write_places(disk& files, const known_places& known) {
    byte_writer body;
    body.varint(known.all.size());
    for (const known_place& one : known.all) {
        body.text(one.place);
        body.u64(one.id);
    }
    if (known.newest_backup_ms != 0 || known.unreached_ms != 0) {
        body.u64(known.newest_backup_ms);
        body.u64(known.unreached_ms);
    }
    return replace_file(files, known_archives_file, unfinished_archives_file,
                        wrap(archives_magic, archives_version, body.view()), file_sync::durable);
}

// A place may be longer than a field's name.
std::string field_of_place(const std::string& place) {
    return to_hex(XXH3_64bits(place.data(), place.size()));
}

} // namespace

std::uint64_t known_archive(disk& files, const std::string& place) {
    for (const known_place& one : read_places(files).all) {
        if (one.place == place) return one.id;
    }
    return 0;
}

result<void> keep_known_archive(disk& files, const std::string& place, std::uint64_t id) {
    known_places known = read_places(files);
    std::vector<known_place>& all = known.all;
    if (!all.empty() && all.back().place == place && all.back().id == id) return {};
    std::erase_if(all, [&](const known_place& one) { return one.place == place; });
    if (all.size() >= places_max) all.erase(all.begin());
    all.push_back({place, id});
    return write_places(files, known);
}

std::uint64_t known_backup_ms(disk& files) { return read_places(files).newest_backup_ms; }

std::uint64_t known_unreached_ms(disk& files) { return read_places(files).unreached_ms; }

void keep_unreached_ms(disk& files, std::uint64_t wall_ms) {
    known_places known = read_places(files);
    known.unreached_ms = wall_ms;
    (void)write_places(files, known); // only a warning depends on it
}

// If the file cannot be written, the next start knows an older backup, which errs on the safe side.
void keep_backups(engine_port& member, backup_record record) {
    if (record.newest_ms != member.backups().value_or(backup_record()).newest_ms) {
        known_places known = read_places(member.files());
        if (std::exchange(known.newest_backup_ms, record.newest_ms) != record.newest_ms)
            (void)write_places(member.files(), known);
    }
    member.set_backups(std::move(record));
}

std::uint64_t cluster_archive(const keyspace& common, const std::string& place) {
    std::string field = field_of_place(place);
    const object* there =
        common.find(std::array<std::string_view, 3>{archive_key, places_field, field},
                    {type_kind::lww_register});
    const auto* write = there == nullptr ? nullptr : latest(*there->writes());
    return write == nullptr
               ? 0
               : static_cast<std::uint64_t>(write->payload.content.as_int().value_or(0));
}

result<void> keep_cluster_archive(locked_state& common, const std::string& place, std::uint64_t id,
                                  bool archives) {
    auto made = common.change([&] {
        auto marked =
            archives ? common.write_reserved(archive_key, places_field,
                                             std::string(continuous_archive_field), value(true))
                     : result<void>();
        if (!marked) return marked;
        return common.write_reserved(archive_key, places_field, field_of_place(place),
                                     value(static_cast<std::int64_t>(id)));
    });
    return made ? result<void>() : fail(made.error());
}

} // namespace weft
