#pragma once
#include "replica/api/replica.hpp"
#include "replica/types/attachment.hpp" // IWYU pragma: export

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

// Files that an area holds beside its objects: docs/attachments.md. recovery/attach.hpp has the simple calls,
// for files and streams.
//
//   areas      each call takes the replica of an area: `r` for the common one, or r.area("user:7")
//   callbacks  a call with `done` does not wait. `done` is called once, on the loop. The same call without
//              `done` blocks, and is refused where other calls that wait are
namespace weft {

// The register that holds a reference: a key, or a field below it. In a list, a field is a position: "0".
struct attachment_place {
    std::string key;
    std::vector<std::string> fields = {};

    // {"note:1", "photo"} is the field `photo` of the map `note:1`.
    attachment_place(std::string of_key, std::string field)
        : key(std::move(of_key)), fields{std::move(field)} {}
    // The key itself, or a field at any depth.
    attachment_place(std::string of_key, std::vector<std::string> below = {})
        : key(std::move(of_key)), fields(std::move(below)) {}
    // The key itself.
    attachment_place(const char* of_key) : key(of_key) {}
};

// An attachment, and the change that has written it.
struct attached {
    attachment what;
    commit made; // its acknowledgements also cover the bytes, as when_kept does for their level
};

// How an upload ends.
struct upload_options {
    std::string media_type = {}; // empty: application/octet-stream
    // If the size is known, a file that is too large, or does not fit, is refused before any of it is stored.
    std::optional<std::uint64_t> size = {};
    // False: the area lists the attachment for the place's key, and the caller writes the reference.
    bool writes_reference = true;
    // not_found unless the key is a document that is there. Without this, a missing key becomes a plain map.
    bool in_document = false;
    // An unfinished part waits on the disk, and not in up to 4 MiB of memory. For many slow uploads at once.
    bool saves_memory = false;
    // Gets what attachment_at gives for the place: at the beginning, and inside of the change that writes the
    // reference. Its error ends the upload.
    std::function<result<void>(const result<attachment>&)> condition = {};
};

// Stores one attachment, piece by piece. `finish` then writes its reference and its entry in one change. An
// upload that is destroyed before that leaves nothing. Make one call at a time, from any thread.
//
//   over_limit    more than limits::attachment_bytes_max, 4 GiB
//   disk_full     it does not fit beside the space that is left to the log
//   over_budget   on a device: the area with its attachments would be over the quota
//   wrong_type    the place holds an object that is no register. Otherwise as replica::transact
class attachment_upload {
public:
    // Checks that the reference could be written now.
    [[nodiscard]] static result<attachment_upload>
    begin(const replica& area, attachment_place where, upload_options how = {});
    // Adds bytes, which are copied. After an error every later call fails.
    void append(byte_view data, std::function<void(result<void>)> done);
    [[nodiscard]] result<void> append(byte_view data);
    // The bytes are on this disk before the change is made. The blocking form then waits for
    // replica_options::ack. The other form leaves that to attached::made.
    void finish(std::function<void(result<attached>)> done);
    [[nodiscard]] result<attached> finish();

private:
    struct state;
    explicit attachment_upload(std::shared_ptr<state> shared) : state_(std::move(shared)) {}
    std::shared_ptr<state> state_;
};

// Reads one attachment, part by part. Each part is checked against its hash; one that is damaged or missing
// is fetched first. Make one call at a time, from any thread.
class attachment_reader {
public:
    // Reading begins at `offset`. not_found if the area does not list the attachment.
    [[nodiscard]] static result<attachment_reader> open(const replica& area, const attachment& what,
                                                        std::uint64_t offset = 0);
    // Makes `next` give at most so many bytes at a time, to save memory. Each part is still checked whole.
    void set_piece_bytes(std::size_t size);
    // The next bytes, at most 4 MiB. Empty at the end.
    //
    //   not_here_yet   they have not come within `timeout_ms`; says why. The call may be repeated
    //   bad_message    a device has listed parts that do not make up the file
    void next(std::int64_t timeout_ms, std::function<void(result<bytes>)> done);
    [[nodiscard]] result<bytes> next(std::int64_t timeout_ms = 30'000);

private:
    struct state;
    explicit attachment_reader(std::shared_ptr<state> shared) : state_(std::move(shared)) {}
    std::shared_ptr<state> state_;
};

// The reference that a register holds. not_found if nothing is there, wrong_type if it is something else.
[[nodiscard]] result<attachment> attachment_at(const replica& area, const attachment_place& where);
// The reference with that hash under a key, at any depth, also inside a text or JSON. Else not_found.
[[nodiscard]] result<attachment> attachment_under(const replica& area, std::string_view key,
                                                  const std::string& sha256);
// Writes the reference of an attachment that the area lists at one more place. not_found if it does not.
[[nodiscard]] result<commit> attach_again(const replica& area, const attachment_place& where,
                                          const attachment& what);

// What this replica has of an attachment, and who else has it. not_found if the area does not list it.
[[nodiscard]] result<attachment_status> find_attachment(const replica& area,
                                                        std::string_view sha256);
// The same for up to `limit` attachments of the area, sorted by hash, behind the hash `after`.
[[nodiscard]] result<std::vector<attachment_status>>
list_attachments(const replica& area, std::string_view after = "", std::size_t limit = 1'000);
// The totals of each area that has attachments at this member, sorted by name.
[[nodiscard]] result<std::vector<attachment_totals>> attachments_by_area(const replica& member);

// What collect_attachments frees.
struct collect_options {
    std::uint64_t unused_ms = std::uint64_t{7} * 86'400'000; // what no value has named for so long
    bool dry_run = false;                                    // nothing is written or erased
};

// What collect_attachments has found.
struct collect_report {
    std::uint64_t freed = 0; // attachments
    std::uint64_t freed_bytes = 0;
    std::uint64_t waiting = 0; // that no value names, but not for long enough yet
    std::uint64_t waiting_bytes = 0;
    std::uint64_t next_ms = 0; // Unix milliseconds from which a call frees the first of those
    std::uint64_t unarchived =
        0; // unused for long enough, but this member's archive has yet to copy them
};

// Frees the area's attachments that no value names, at all its holders. A call notes which are unused, and a
// call `unused_ms` later frees those that still are. So call it regularly, at one member. It reads the whole
// area, and blocks; writers go on. On a device it frees only the bytes of changes that the device has
// dropped.
//
//   outdated   the area has void changes, which may name attachments
[[nodiscard]] result<collect_report> collect_attachments(const replica& area,
                                                         const collect_options& how = {});

// Waits until so many full members other than this replica have noted that the bytes are on their disks.
// timed_out: the attachment stays, and goes on travelling.
void when_kept(const replica& area, const attachment& what, std::uint32_t members,
               std::int64_t timeout_ms, std::function<void(result<void>)> done);
// The same for a level of K disks. It waits for K - 1 other full members, or for all of them if there are
// fewer. `timeout_ms` counts from the last time that a member which lacks it got bytes from here.
void when_kept(const replica& area, const attachment& what, ack_level level,
               std::int64_t timeout_ms, std::function<void(result<void>)> done);
// Blocks; otherwise like when_kept.
[[nodiscard]] result<void> wait_until_kept(const replica& area, const attachment& what,
                                           std::uint32_t members = 1,
                                           std::int64_t timeout_ms = 30'000);

} // namespace weft
