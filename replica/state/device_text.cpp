#include "replica/state/device_text.hpp"

#include "base/base64.hpp"
#include "base/codec.hpp"
#include "base/frame.hpp"
#include "base/limits.hpp"
#include "base/one_line.hpp"
#include "base/plain_text.hpp"
#include "replica/state/limits.hpp"
#include "replica/types/area_status.hpp"

#include <algorithm>
#include <array>
#include <charconv>

namespace weft {
namespace {

constexpr std::string_view invitation_mark = "weft-invitation-1:";
constexpr std::size_t invitation_bytes_max = 1U << 16U;
constexpr std::size_t shut_out_bytes_max = 500;

constexpr std::array<std::pair<std::string_view, std::uint64_t device_quota::*>, 4> quota_words{
    {{"area-bytes", &device_quota::area_bytes},
     {"areas", &device_quota::areas},
     {"ids", &device_quota::ids},
     {"bytes-per-s", &device_quota::bytes_per_s}}};

// What missing lines mean.
constexpr device_quota unstated_quota{.area_bytes = 16'000'000};

// Leaves the field unset if that means the same, so settings are read as they were given.
void set_attachment_bytes(device_quota& of, std::uint64_t size) {
    of.attachment_bytes.reset();
    if (of.attachment_bytes_or_default() != size) of.attachment_bytes = size;
}

void add_word_line(std::string& text, std::string_view word, std::string_view content) {
    text.append(word).append(" ").append(content).append("\n");
}

std::string first_value(std::string_view text, std::string_view word) {
    std::vector<std::string> all = values_in_lines(text, word);
    return all.empty() ? std::string() : std::move(all.front());
}

void read_number_line(std::string_view text, std::string_view word, std::uint64_t& into) {
    std::string digits = first_value(text, word);
    std::from_chars(digits.data(), digits.data() + digits.size(), into);
}

result<void> check_grant(std::string_view entry) {
    if (entry == "*") return {};
    if (entry.empty())
        return fail(errc::invalid_argument,
                    "a grant needs an area's name: devices never get the common area");
    auto good = check_area_name(entry.substr(0, entry.size() - (entry.ends_with('*') ? 1 : 0)));
    if (good) return {};
    return fail(errc::invalid_argument,
                "the grant '" + one_line(entry) +
                    "' must be an area's name, or the beginning of one followed by '*': " +
                    good.error().detail);
}

// Whether `wide` grants all areas that `narrow` grants.
bool covers_grant(std::string_view wide, std::string_view narrow) {
    return wide.ends_with('*') ? narrow.starts_with(wide.substr(0, wide.size() - 1))
                               : wide == narrow;
}

// The entries of either list that the other one covers.
std::vector<std::string> common_grants(const std::vector<std::string>& one,
                                       const std::vector<std::string>& other) {
    std::vector<std::string> out;
    for (const std::string& a : one) {
        for (const std::string& b : other) {
            if (covers_grant(a, b) || covers_grant(b, a)) out.push_back(covers_grant(a, b) ? b : a);
        }
    }
    return out;
}

// An exact name stays beside a prefix that covers it, because the device holds that area by itself.
void sort_grants(device_grants& grants) {
    for (auto* list : {&grants.read, &grants.write}) {
        std::ranges::sort(*list);
        list->erase(std::unique(list->begin(), list->end()), list->end());
    }
    std::erase_if(grants.read, [&](const std::string& entry) {
        return std::ranges::binary_search(grants.write, entry);
    });
}

std::vector<std::string> readable_by(const device_grants& grants) {
    std::vector<std::string> out = grants.read;
    out.insert(out.end(), grants.write.begin(), grants.write.end());
    return out;
}

} // namespace

result<std::string> plain_device_name(std::string_view given) {
    constexpr std::size_t bytes_max = limits::name_bytes_max - device_name_prefix.size();
    if (is_device_name(given)) given.remove_prefix(device_name_prefix.size());
    if (given.size() <= bytes_max && check_area_name(given) && !is_device_name(given))
        return std::string(given);
    return fail(errc::invalid_argument, "a device's name must be 1 to " +
                                            std::to_string(bytes_max) +
                                            " bytes of UTF-8, without spaces, commas and '*'");
}

result<device_settings> checked_settings(device_settings given) {
    sort_grants(given.grants);
    set_attachment_bytes(given.quota, given.quota.attachment_bytes_or_default());
    std::vector<std::string> all = readable_by(given.grants);
    for (const std::string& entry : all) {
        if (auto good = check_grant(entry); !good) return fail(good.error());
    }
    if (all.size() > limits::device_grants_max) {
        return fail(errc::over_limit,
                    "a device has at most " + std::to_string(limits::device_grants_max) +
                        " grants; a prefix such as 'site:north:*' covers many areas");
    }
    for (const auto& [word, field] : quota_words) {
        if (given.quota.*field == 0)
            return fail(errc::invalid_argument,
                        "the quota '" + std::string(word) + "' must be 1 or more");
    }
    if (given.quota.areas > limits::device_areas_max)
        return fail(errc::over_limit, "a device can hold at most " +
                                          std::to_string(limits::device_areas_max) + " areas");
    auto exact =
        std::ranges::count_if(all, [](const std::string& entry) { return !entry.ends_with('*'); });
    if (static_cast<std::uint64_t>(exact) > given.quota.areas) {
        return fail(errc::over_limit,
                    "the grants name " + std::to_string(exact) + " areas, and the quota allows " +
                        std::to_string(given.quota.areas) + ": raise it with --max-areas");
    }
    if (given.shut_out.size() > shut_out_bytes_max || given.shut_out != one_line(given.shut_out))
        return fail(errc::invalid_argument,
                    "the reason to shut a device out must be one line of at most " +
                        std::to_string(shut_out_bytes_max) + " bytes");
    return given;
}

device_settings common_settings(const device_settings& one, const device_settings& other) {
    device_settings out;
    out.grants = {common_grants(readable_by(one.grants), readable_by(other.grants)),
                  common_grants(one.grants.write, other.grants.write)};
    sort_grants(out.grants);
    for (const auto& [word, field] : quota_words)
        out.quota.*field = std::min(one.quota.*field, other.quota.*field);
    auto [less, more] = std::minmax(
        {one.quota.attachment_bytes_or_default(), other.quota.attachment_bytes_or_default()});
    set_attachment_bytes(out.quota, less == 0 && more < out.quota.area_bytes ? more : less);
    out.until_ms = one.until_ms == 0 || other.until_ms == 0
                       ? std::max(one.until_ms, other.until_ms)
                       : std::min(one.until_ms, other.until_ms);
    out.shut_out = std::max(one.shut_out, other.shut_out);
    return out;
}

// ---- lines

std::vector<std::string> values_in_lines(std::string_view text, std::string_view word) {
    std::vector<std::string> out;
    while (!text.empty()) {
        std::string_view line = text.substr(0, text.find('\n'));
        text.remove_prefix(std::min(line.size() + 1, text.size()));
        if (line.size() > word.size() && line.starts_with(word) && line[word.size()] == ' ')
            out.emplace_back(line.substr(word.size() + 1));
    }
    return out;
}

std::string text_of_settings(const device_settings& settings) {
    std::string out;
    for (const std::string& entry : settings.grants.read) add_word_line(out, "read", entry);
    for (const std::string& entry : settings.grants.write) add_word_line(out, "write", entry);
    for (const auto& [word, field] : quota_words) {
        if (settings.quota.*field != unstated_quota.*field)
            add_word_line(out, word, std::to_string(settings.quota.*field));
    }
    if (std::uint64_t size = settings.quota.attachment_bytes_or_default(); size > 0)
        add_word_line(out, "attachment-bytes", std::to_string(size));
    if (settings.until_ms != 0) add_word_line(out, "until", std::to_string(settings.until_ms));
    if (!settings.shut_out.empty()) add_word_line(out, "shut-out", settings.shut_out);
    return out;
}

device_settings read_settings(std::string_view text) {
    device_settings out{{values_in_lines(text, "read"), values_in_lines(text, "write")},
                        unstated_quota};
    for (auto* list : {&out.grants.read, &out.grants.write})
        std::erase_if(*list, [](const std::string& entry) { return !check_grant(entry); });
    for (const auto& [word, field] : quota_words) {
        read_number_line(text, word, out.quota.*field);
        out.quota.*field = std::max<std::uint64_t>(out.quota.*field, 1);
    }
    std::uint64_t attachment_bytes = 0;
    read_number_line(text, "attachment-bytes", attachment_bytes);
    set_attachment_bytes(out.quota, attachment_bytes);
    read_number_line(text, "until", out.until_ms);
    out.shut_out = first_value(text, "shut-out");
    return out;
}

// ---- invitations

std::string text_of_invitation(const invitation& what) {
    byte_writer body;
    for (const std::string* field : {&what.name, &what.cluster, &what.pin, &what.token})
        body.text(*field);
    body.varint(what.addresses.size());
    for (const std::string& url : what.addresses) body.text(url);
    body.text(text_of_settings(what.settings).append(what.notes_copies ? copy_notes_line : ""));
    byte_writer out;
    out.u32(crc32c(body.view()));
    out.raw(body.view());
    return std::string(invitation_mark) + encode_base64(out.view());
}

result<invitation> read_invitation(std::string_view text) {
    auto refuse = [](const std::string& why) {
        return fail(errc::invalid_argument, "the invitation " + why);
    };
    if (text.starts_with("\xFF\xFE") || text.starts_with("\xFE\xFF"))
        return refuse("is saved as UTF-16; save it as plain text");
    std::string line(without_byte_order_mark(text).substr(0, invitation_bytes_max));
    std::erase_if(line, [](char c) { return c == ' ' || c == '\t' || c == '\r' || c == '\n'; });
    if (!line.starts_with(invitation_mark)) {
        return refuse(line.starts_with("weft-invitation-")
                          ? "is of a newer release: upgrade weft here"
                          : "must be the line that 'weft device add' prints, which begins with '" +
                                std::string(invitation_mark) + "'");
    }
    bytes content =
        decode_base64(std::string_view(line).substr(invitation_mark.size())).value_or(bytes());
    byte_reader in(content);
    if (std::uint32_t checksum = in.u32();
        !in.good() || checksum != crc32c(byte_view(content).subspan(4)))
        return refuse("is cut short or damaged: copy the whole line again");
    invitation out;
    for (std::string* field : {&out.name, &out.cluster, &out.pin, &out.token})
        *field = in.text(limits::name_bytes_max);
    std::size_t count = in.count(1);
    for (std::size_t i = 0; i < count && in.good(); ++i)
        out.addresses.emplace_back(in.text(limits::url_bytes_max));
    const std::string_view settings = in.text(invitation_bytes_max);
    out.settings = read_settings(settings);
    out.notes_copies = settings.ends_with(copy_notes_line);
    if (!in.good() || plain_device_name(out.name) != out.name || out.token.empty() || count == 0 ||
        count > limits::invitation_addresses_max)
        return refuse("was not made by 'weft device add'");
    return out;
}

} // namespace weft
