#pragma once
#include "replica/api/attachments.hpp" // IWYU pragma: export

#include <cstdint>
#include <functional>
#include <iosfwd>
#include <string>

// Attaches files and streams, and reads attachments into them: docs/attachments.md. These calls block.
//
//   auto photo = weft::attach(r.area("user:7"), {"note:1", "photo"}, "holiday.jpg");
//   auto saved = weft::read_attachment(r.area("user:7"), photo->what, "copy.jpg");
namespace weft {

// Is called on the caller's thread while bytes move. `all_bytes` is 0 if that is not known. If it returns
// false, the call ends with `aborted`.
using attachment_progress = std::function<bool(std::uint64_t done_bytes, std::uint64_t all_bytes)>;

// How `attach` writes.
struct attach_options {
    std::string media_type = {}; // empty: by the file's extension, else application/octet-stream
    attachment_progress progress = {};
    bool writes_reference = true; // as in upload_options
    bool in_document = false;     // the same
};

// Stores the file, and then writes its reference at `where`. The errors are those of attachment_upload, and
// those of reading the file. After an error the area has no entry of it.
[[nodiscard]] result<attached> attach(const replica& area, const attachment_place& where,
                                      const std::string& path, const attach_options& how = {});
// The same with all that is left in a stream. Open it in binary mode.
[[nodiscard]] result<attached> attach(const replica& area, const attachment_place& where,
                                      std::istream& from, const attach_options& how = {});

// How read_attachment waits.
struct attachment_read_options {
    // The call ends with not_here_yet when bytes are missing, and none has come for so long.
    std::int64_t timeout_ms = 30'000;
    attachment_progress progress = {};
};

// Writes an attachment into a file, and waits for the bytes that are not here yet. The file appears only when
// it is whole, and replaces one of that name. The errors are those of attachment_reader, and of writing.
[[nodiscard]] result<void> read_attachment(const replica& area, const attachment& what,
                                           const std::string& path,
                                           const attachment_read_options& how = {});
// The same into a stream. After an error it may have got a part of the bytes.
[[nodiscard]] result<void> read_attachment(const replica& area, const attachment& what,
                                           std::ostream& into,
                                           const attachment_read_options& how = {});

} // namespace weft
