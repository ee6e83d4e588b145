#include "recovery/disk/identity.hpp"

#include "base/check.hpp"
#include "base/codec.hpp"
#include "recovery/disk/envelope.hpp"
#include "recovery/disk/key_guard.hpp"
#include "recovery/disk/log_format.hpp"
#include "recovery/disk/snapshot.hpp"
#include "replica/state/vector_codec.hpp"

#include <algorithm>

namespace weft {
namespace {

constexpr std::uint32_t identity_version = 8;
constexpr std::uint32_t unraised_identity_version = 7; // the same layout, which 0.6.0 reads
constexpr std::size_t text_bytes_max = 1024;
constexpr std::uint32_t first_with_durable_spending = 6;

static_assert(static_cast<int>(sync_policy::commit) == 0 &&
              static_cast<int>(sync_policy::interval) == 1 &&
              static_cast<int>(sync_policy::none) == 2);

bytes encode(const identity& writer, const file_stat& self) {
    byte_writer out;
    out.u64(self.inode);
    out.u64(static_cast<std::uint64_t>(self.birth_ns));
    out.u64(static_cast<std::uint64_t>(writer.id));
    out.u64(static_cast<std::uint64_t>(writer.predecessor));
    out.text(writer.cluster);
    out.text(writer.member);
    out.text(writer.region);
    out.text(writer.where.machine);
    out.u64(writer.where.device);
    out.u64(writer.where.inode);
    out.u64(static_cast<std::uint64_t>(writer.where.birth_ns));
    out.u64(writer.ceiling.raw);
    out.u8(static_cast<std::uint8_t>(writer.policy));
    out.u64(writer.durable);
    out.u64(writer.base ? static_cast<std::uint64_t>(*writer.base) + 1 : 0);
    out.u64(writer.log_first ? static_cast<std::uint64_t>(*writer.log_first) + 1 : 0);
    out.varint(writer.snapshots.size());
    for (log_index at : writer.snapshots) out.u64(static_cast<std::uint64_t>(at));
    out.u64(writer.rules_version);
    out.u64(static_cast<std::uint64_t>(writer.rules_since));
    out.u64(static_cast<std::uint64_t>(writer.forked));
    out.u64(writer.where.filesystem);
    out.text(writer.where.boot);
    out.varint(writer.earlier.ids.size());
    for (replica_id before : writer.earlier.ids) out.u64(static_cast<std::uint64_t>(before));
    out.varint(writer.earlier.unclaimed);
    out.varint(writer.formats.size());
    for (const member_format& f : writer.formats) {
        out.text(f.member);
        out.varint(f.level);
        out.varint(f.version);
    }
    out.varint(writer.met.size());
    for (const std::string& url : writer.met) {
        out.varint(url.size());
        out.raw(as_bytes(url));
    }
    out.u8(writer.awaits_state ? 1 : 0);
    out.u8(static_cast<std::uint8_t>((writer.clock_behind ? 1U : 0U) | (writer.removed ? 2U : 0U) |
                                     (writer.is_unsent_only_here ? 4U : 0U)));
    encode_vector(out, writer.unsent);
    out.varint(writer.newest.size());
    for (const stamped_dot& one : writer.newest) {
        out.u64(static_cast<std::uint64_t>(one.at.replica));
        out.varint(one.at.counter);
        out.u64(one.stamp.raw);
    }
    out.u64(static_cast<std::uint64_t>(self.written_ns));
    return wrap(identity_magic, writer.is_raised ? identity_version : unraised_identity_version,
                out.view());
}

result<identity> decode(std::uint32_t version, byte_view body, const file_stat& self) {
    byte_reader in(body);
    file_stat written = self;
    written.inode = in.u64();
    written.birth_ns = static_cast<std::int64_t>(in.u64());
    identity out;
    out.id = replica_id{in.u64()};
    out.predecessor = replica_id{in.u64()};
    out.cluster = in.text(text_bytes_max);
    out.member = in.text(text_bytes_max);
    out.region = in.text(text_bytes_max);
    out.where.machine = in.text(text_bytes_max);
    out.where.device = in.u64();
    out.where.inode = in.u64();
    out.where.birth_ns = static_cast<std::int64_t>(in.u64());
    out.ceiling.raw = in.u64();
    std::uint8_t policy = in.u8();
    if (policy > static_cast<std::uint8_t>(sync_policy::none)) in.reject("unknown sync policy");
    out.policy = sync_policy{policy};
    out.durable = in.u64();
    if (std::uint64_t base = in.u64(); base > 0) out.base = log_index{base - 1};
    if (version > 1) {
        if (std::uint64_t first = in.u64(); first > 0) out.log_first = log_index{first - 1};
        for (std::uint64_t left = in.varint(); left > 0 && in.good(); --left)
            out.snapshots.push_back(log_index{in.u64()});
    }
    if (version > 2) {
        out.rules_version = in.u64();
        out.rules_since = log_index{in.u64()};
    }
    if (version == 4 && in.u8() == 1) { // an id whose tail was lost, two unused fields, forked
        replica_id which{in.u64()};
        (void)in.u64();
        (void)in.u64();
        if (in.u8() == 1) out.forked = which;
    }
    if (version > 4) out.forked = replica_id{in.u64()};
    out.is_raised = version > unraised_identity_version;
    out.spent_durably = version >= first_with_durable_spending;
    if (version > 5) {
        out.where.filesystem = in.u64();
        out.where.boot = in.text(text_bytes_max);
        for (std::size_t left = in.count(8); left > 0 && in.good(); --left)
            out.earlier.ids.push_back(replica_id{in.u64()});
        out.earlier.unclaimed = static_cast<std::size_t>(in.varint());
        if (out.earlier.unclaimed > out.earlier.ids.size())
            in.reject("invalid count of earlier replica ids");
        for (std::size_t left = in.count(3); left > 0 && in.good(); --left) {
            std::string member(in.text(text_bytes_max));
            auto level = static_cast<std::uint32_t>(in.varint());
            out.formats.push_back({std::move(member), level, in.varint()});
        }
        for (std::size_t left = in.count(1); left > 0 && in.good(); --left)
            out.met.emplace_back(as_text(in.raw(in.varint())));
        out.awaits_state = in.u8() != 0;
        std::uint8_t flags = in.u8();
        out.clock_behind = (flags & 1U) != 0;
        out.removed = (flags & 2U) != 0;
        out.is_unsent_only_here = (flags & 4U) != 0;
        if (version > 6) {
            out.unsent = decode_vector(in);
            for (std::size_t left = in.count(17); left > 0 && in.good(); --left)
                out.newest.push_back({{replica_id{in.u64()}, in.varint()}, hlc{in.u64()}});
        }
        written.written_ns = static_cast<std::int64_t>(in.u64());
    }
    if (!in.at_end()) in.reject("bytes left over");
    if (!in.good()) return fail(errc::log_damaged, in.problem());
    if (written.inode == 0) written.inode = self.inode; // see deferred_files
    if (written != self) out.where = {};
    return out;
}

// Writes the new identity under a temporary name, without a sync. The file records its creation time, and its
// modification time is set to that. So if the same bytes are written over it later, it shows as a copy.
result<std::unique_ptr<file>> write_fresh(disk& files,
                                          const std::function<bytes(const file_stat&)>& content) {
    auto gone = files.remove(fresh_identity_file); // left by a crash
    if (!gone && gone.error().code != errc::not_found) return fail(gone.error());
    auto fresh = files.create(fresh_identity_file);
    if (!fresh) return fresh;
    auto self = (*fresh)->facts();
    if (!self) return fail(self.error());
    if (auto written = (*fresh)->append(content(*self)); !written) return fail(written.error());
    if (auto set = (*fresh)->set_written(self->written_ns); !set) return fail(set.error());
    return fresh;
}

} // namespace

bool same_directory(const directory_facts& stored, const directory_facts& here) {
    if (stored.machine != here.machine || stored.inode != here.inode ||
        stored.birth_ns != here.birth_ns) {
        return false;
    }
    bool has_id = stored.filesystem != 0 && here.filesystem != 0; // else an older release wrote it
    bool rebooted = stored.boot.empty() || stored.boot != here.boot;
    // The kernel gives the next free number to a file system without a disk of its own, at each mount.
    bool has_no_disk = stored.device >> 32U == 0 && here.device >> 32U == 0;
    if (has_id && (rebooted || has_no_disk)) return stored.filesystem == here.filesystem;
    // Without ids the birth time of the directory has to do.
    if (rebooted && !stored.boot.empty() && stored.filesystem == 0 && here.birth_ns != 0)
        return true;
    return stored.device == here.device && (!has_id || stored.filesystem == here.filesystem);
}

identity_decision decide_identity(const std::optional<identity>& stored, const identity& now,
                                  const log_report& log) {
    identity_decision out = decide_identity(stored, now.where, log);
    if (!stored || (stored->member == now.member && stored->region == now.region)) return out;
    if (out.keep) {
        out.reason = stored->member != now.member
                         ? "the member was renamed from '" + stored->member + "'"
                         : "the member moved from region '" + stored->region + "'";
    }
    out.keep = false;
    // After a reboot this may be a copy of the whole machine, made to become another member.
    out.inherits = out.inherits && !now.where.boot.empty() && stored->where.boot == now.where.boot;
    return out;
}

identity_decision decide_identity(const std::optional<identity>& stored,
                                  const directory_facts& here, const log_report& log) {
    if (!stored && !log.exists) return {false, "a new directory"};
    if (!stored) return {false, "there is a log, but no readable identity file beside it"};
    if (stored->where == directory_facts{}) {
        return {false, "the identity file is a copy: the directory was restored, or repaired"};
    }
    if (stored->where.machine != here.machine) {
        return {false, "the directory was last used on another machine"};
    }
    if (!same_directory(stored->where, here))
        return {false, "the directory was copied, moved or restored"};
    if (!log.exists) return {false, "the log of the stored identity is gone"};
    if (!log.clean && log.put_back) {
        return {false,
                "after the last stop, which was not clean, the log was put back from a copy, or "
                "another owner or mode was given to its files"};
    }
    bool inherits = log.clean || stored->spent_durably || stored->policy == sync_policy::commit;
    if (log.cut) {
        return {false,
                "a torn tail of " + std::to_string(log.cut->bytes) +
                    " bytes was cut from the log at byte " + std::to_string(log.cut->offset) +
                    " of " + log.cut->file,
                inherits};
    }
    if (!log.clean && stored->policy != sync_policy::commit) {
        return {false,
                "the last stop was not clean, and under the sync policy '" +
                    std::string(to_string(stored->policy)) +
                    "' own changes may have been sent before they were durable",
                inherits};
    }
    return {true,
            log.clean ? "the last stop was clean"
                      : "the last stop was not clean, but own changes are sent only once durable, "
                        "and the log is whole",
            inherits};
}

identity settle_identity(const std::optional<identity>& stored, const identity_decision& decision,
                         identity now, replica_id fresh) {
    if (stored) {
        now.ceiling = std::max(now.ceiling, stored->ceiling);
        now.durable = std::max(now.durable, stored->durable);
        now.base = stored->base;
        now.forked = stored->forked;
        now.earlier = stored->earlier;
        // A repair that found no identity has stored one without an id.
        if (!decision.keep && stored->id != replica_id{})
            now.earlier.add(stored->id, decision.inherits);
        now.formats = stored->formats;
        now.met = stored->met;
        now.awaits_state = stored->awaits_state;
        now.clock_behind = stored->clock_behind;
        // The original of a copy may have sent these changes since.
        bool may_be_copy = !decision.keep && !decision.inherits;
        if (!may_be_copy || stored->forked != replica_id{}) now.unsent = stored->unsent;
        now.newest = stored->newest;
        now.removed = stored->removed;
        now.is_raised = stored->is_raised;
    }
    if (decision.keep) {
        WEFT_CHECK(stored.has_value());
        now.id = stored->id;
        now.predecessor = stored->predecessor;
    } else {
        now.id = fresh;
    }
    return now;
}

result<std::optional<identity>> load_identity(disk& files) {
    auto opened = files.open(identity_file);
    if (!opened && opened.error().code == errc::not_found) return std::nullopt;
    if (!opened) return fail(opened.error());
    auto size = (*opened)->size();
    if (!size) return fail(size.error());
    auto content = (*opened)->read(0, static_cast<std::size_t>(*size));
    if (!content) return fail(content.error());

    std::string path =
        files.place() + "/" + std::string(identity_file) + suffix_of_key(files.key_name());
    auto damaged = [&](std::size_t at, const std::string& why) {
        return fail(errc::log_damaged, path + ": damaged at byte " + std::to_string(at) + ": " +
                                           why + ". Start without it, under a new replica id");
    };
    auto unwrapped = unwrap(identity_magic, *content);
    if (!unwrapped) return damaged(0, unwrapped.error().detail);
    if (unwrapped->version == guard_version)
        return fail(errc::wrong_key, files.place() + " is encrypted, and no key was given");
    if (unwrapped->version == 0 || unwrapped->version > identity_version) {
        return fail(errc::incompatible,
                    path + ": identity format " + std::to_string(unwrapped->version) +
                        ", this release reads " + std::to_string(identity_version));
    }
    if (unwrapped->size != content->size()) return damaged(unwrapped->size, "bytes follow its end");
    auto self = (*opened)->facts();
    if (!self) return fail(self.error());
    auto writer = decode(unwrapped->version, unwrapped->body, *self);
    if (!writer) return damaged(0, writer.error().detail);
    return *writer;
}

result<std::vector<std::string>> missing_files(disk& files, const identity& writer) {
    auto there = files.list();
    if (!there) return there;
    std::vector<std::string> out;
    auto note_if_missing = [&](std::string name) {
        if (!std::binary_search(there->begin(), there->end(), name)) out.push_back(std::move(name));
    };
    if (writer.log_first)
        note_if_missing(segment_name(static_cast<std::uint64_t>(*writer.log_first)));
    for (log_index at : writer.snapshots) note_if_missing(snapshot_name(at));
    return out;
}

result<void> store_identity(disk& files, const identity& writer) {
    return replace_identity_file(files,
                                 [&](const file_stat& self) { return encode(writer, self); });
}

result<void> carry_identity(disk& from, disk& to) {
    auto known = load_identity(from);
    auto content = known ? read_file(from, identity_file) : fail(known.error());
    auto old = content ? unwrap(identity_magic, *content) : fail(content.error());
    if (!old) return fail(old.error());
    bool is_copy = (*known)->where == directory_facts{};
    bool has_time = old->version > 5;
    return replace_identity_file(to, [&](const file_stat& self) {
        byte_writer out;
        out.u64(is_copy ? self.inode + 1 : self.inode);
        out.u64(static_cast<std::uint64_t>(self.birth_ns));
        byte_view fields = old->body.subspan(out.view().size());
        out.raw(fields.first(fields.size() - (has_time ? sizeof self.written_ns : 0)));
        if (has_time) out.u64(static_cast<std::uint64_t>(self.written_ns));
        return wrap(identity_magic, old->version, out.view());
    });
}

result<void> replace_identity_file(disk& files,
                                   const std::function<bytes(const file_stat&)>& content) {
    auto fresh = write_fresh(files, content);
    if (!fresh) return fail(fresh.error());
    if (auto synced = (*fresh)->sync(); !synced) return synced;
    if (auto renamed = files.rename(fresh_identity_file, identity_file); !renamed) return renamed;
    return files.sync_directory();
}

std::shared_ptr<void> store_identity_later(disk& files, loop& event_loop, const identity& writer,
                                           std::function<void(result<void>)> done) {
    struct pending_write {
        std::unique_ptr<file> fresh;
    };
    auto out = std::make_shared<pending_write>();
    auto answer = [still = std::weak_ptr(out), done = std::move(done)](const result<void>& how) {
        if (!still.expired()) done(how);
    };
    auto fresh = write_fresh(files, [&](const file_stat& self) { return encode(writer, self); });
    if (!fresh) { // answered on the loop like every other outcome
        event_loop.post([answer, failed = fresh.error()] { answer(fail(failed)); });
        return out;
    }
    out->fresh = std::move(*fresh);
    out->fresh->sync_later([&files, answer,
                            still = std::weak_ptr(out)](const result<void>& synced) {
        if (still.expired()) return;
        still.lock()->fresh.reset(); // Windows cannot replace an open file
        result<void> renamed = synced ? files.rename(fresh_identity_file, identity_file) : synced;
        if (!renamed) return answer(renamed);
        files.sync_directory_later(answer);
    });
    return out;
}

} // namespace weft
