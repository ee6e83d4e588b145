#include "replica/types/attachment.hpp"

#include "base/limits.hpp"
#include "base/plain_text.hpp"
#include "base/sha256.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <utility>

namespace weft {
namespace {

constexpr std::string_view unknown_media_type = "application/octet-stream";

// The characters of RFC 6838, 4.2, in lower case.
bool is_media_name(std::string_view name) {
    return !name.empty() && std::ranges::all_of(name, [](char c) {
        return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') ||
               std::string_view("!#$&-^_.+").find(c) != std::string_view::npos;
    });
}

bool is_media_type(std::string_view text) {
    std::size_t slash = text.find('/');
    return text.size() <= limits::media_type_bytes_max && slash != std::string_view::npos &&
           is_media_name(text.substr(0, slash)) && is_media_name(text.substr(slash + 1));
}

} // namespace

std::string attachment::text() const {
    return std::string(attachment_reference_prefix) + sha256 + ":" + std::to_string(size) + ":" +
           media_type;
}

result<attachment> attachment::parse(std::string_view text) {
    std::string_view rest = text.substr(std::min(text.size(), attachment_reference_prefix.size()));
    auto next_field = [&rest] {
        std::string_view out = rest.substr(0, rest.find(':'));
        rest.remove_prefix(std::min(out.size() + 1, rest.size()));
        return out;
    };
    attachment out{std::string(next_field()), 0, {}};
    std::string_view digits = next_field();
    std::from_chars(digits.data(), digits.data() + digits.size(), out.size);
    out.media_type = rest;
    if (is_sha256_hex(out.sha256) && is_media_type(rest) && out.text() == text) return out;
    return fail(errc::wrong_type, "the value is no reference to an attachment");
}

std::string media_type_of(std::string_view file_name) {
    using entry = std::pair<std::string_view, std::string_view>;
    static constexpr std::array known = std::to_array<entry>({
        {".avif", "image/avif"},       {".csv", "text/csv"},        {".gif", "image/gif"},
        {".gz", "application/gzip"},   {".heic", "image/heic"},     {".htm", "text/html"},
        {".html", "text/html"},        {".jpeg", "image/jpeg"},     {".jpg", "image/jpeg"},
        {".json", "application/json"}, {".m4a", "audio/mp4"},       {".md", "text/markdown"},
        {".mov", "video/quicktime"},   {".mp3", "audio/mpeg"},      {".mp4", "video/mp4"},
        {".ogg", "audio/ogg"},         {".pdf", "application/pdf"}, {".png", "image/png"},
        {".svg", "image/svg+xml"},     {".tif", "image/tiff"},      {".tiff", "image/tiff"},
        {".txt", "text/plain"},        {".wav", "audio/wav"},       {".webm", "video/webm"},
        {".webp", "image/webp"},       {".xml", "application/xml"}, {".zip", "application/zip"},
    });
    const std::string name = lower_case(file_name);
    for (const auto& [extension, type] : known) {
        if (name.ends_with(extension)) return std::string(type);
    }
    return std::string(unknown_media_type);
}

result<std::string> plain_media_type(std::string_view stated) {
    if (stated.empty()) return std::string(unknown_media_type);
    std::string_view plain = stated.substr(0, stated.find(';'));
    while (plain.ends_with(' ')) plain.remove_suffix(1);
    if (std::string out = lower_case(plain); is_media_type(out)) return out;
    return fail(errc::invalid_argument,
                "invalid media type '" +
                    presentable(std::string(stated), limits::media_type_bytes_max) +
                    "': give one such as image/jpeg");
}

} // namespace weft
