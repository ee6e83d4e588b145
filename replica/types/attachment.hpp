#pragma once
#include "base/result.hpp"
#include "crdt/value.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace weft {

// Names a file that an area holds beside its objects: docs/attachments.md. The file never changes. Objects
// hold the reference as a text.
struct attachment {
    std::string sha256 = {};     // of the whole file: 64 hexadecimal digits
    std::uint64_t size = 0;      // in bytes
    std::string media_type = {}; // as whoever attached it has stated it, such as "image/jpeg"

    // The reference: "weft-attachment:1:SHA256:SIZE:MEDIA_TYPE".
    [[nodiscard]] std::string text() const;
    // wrong_type if `text` is no reference.
    [[nodiscard]] static result<attachment> parse(std::string_view text);

    bool operator==(const attachment&) const = default;
};

// An attachment can be a member of a struct, or the content of a register or set. An empty one is "".
template <>
struct value_traits<attachment> {
    static constexpr auto kind = value_kind::text;
    static value wrap(const attachment& what) {
        return what.sha256.empty() ? std::string() : what.text();
    }
    static std::optional<attachment> unwrap(const value& stored) {
        auto text = stored.as_text();
        if (text && text->empty()) return attachment{};
        auto out = attachment::parse(text.value_or(""));
        return out ? std::optional(std::move(*out)) : std::nullopt;
    }
};

// Each reference begins with this.
inline constexpr std::string_view attachment_reference_prefix = "weft-attachment:1:";

// The media type for a file's name, by its extension; "application/octet-stream" if that is not known.
[[nodiscard]] std::string media_type_of(std::string_view file_name);
// A media type as references hold it: in lower case, and without parameters such as "; charset=utf-8". An
// empty one gives "application/octet-stream". invalid_argument unless it is TYPE/SUBTYPE.
[[nodiscard]] result<std::string> plain_media_type(std::string_view stated);

// What a replica knows of one attachment.
struct attachment_status {
    std::string sha256;
    std::uint64_t size = 0;
    std::uint64_t bytes_here = 0;
    bool is_here = false;   // all of it, on this disk
    bool is_wanted = false; // this replica fetches it as soon as a peer has it
    bool only_here = false; // it is here, and no other full member has noted that it has it
    std::vector<std::string> attached_by = {}; // members and devices
    std::vector<std::string> kept_by = {};     // the full members that have noted that they have it
    std::vector<std::string> keys = {};        // under which it was attached
};

// The attachments of one area at one replica.
struct attachment_totals {
    std::string area = {};
    std::uint64_t count = 0;
    std::uint64_t bytes = 0;     // of all of them, here or not
    std::uint64_t missing = 0;   // that are not here, or only in part
    std::uint64_t wanted = 0;    // of the missing ones: as in attachment_status
    std::uint64_t only_here = 0; // the same

    bool operator==(const attachment_totals&) const = default;
};

} // namespace weft
