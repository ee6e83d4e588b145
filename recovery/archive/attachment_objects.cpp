#include "recovery/archive/attachment_objects.hpp"

#include <algorithm>

namespace weft {
namespace {

constexpr std::string_view archived_parts_prefix = "attachments/parts/";
constexpr std::size_t list_hash_digits = 16;

// Nothing unless the content is the list of that name.
std::optional<attachment_entry> decode_list_object(std::string_view name, byte_view content) {
    auto out =
        decode_parts(name.substr(archived_lists_prefix.size(), 2 * sizeof(sha256_digest)), content);
    return out && object_of_list(*out) == name ? out : std::nullopt;
}

} // namespace

std::string object_of_part(const sha256_digest& hash) {
    return std::string(archived_parts_prefix) + to_hex(hash);
}

// A device may have listed wrong parts for a file. They must not take the name of the right ones.
std::string object_of_list(const attachment_entry& entry) {
    return std::string(archived_lists_prefix) + entry.sha256 + "-" +
           to_hex(sha256_of(encode_parts(entry))).substr(0, list_hash_digits);
}

std::vector<std::string> objects_of_attachment(const attachment_entry& entry) {
    std::vector out{object_of_list(entry)};
    for (const sha256_digest& one : entry.parts) out.push_back(object_of_part(one));
    return out;
}

result<std::set<std::string>> attachment_objects(object_store& store) {
    auto all = store.list(attachment_objects_prefix);
    if (!all) return fail(all.error());
    std::set<std::string> out;
    for (stored_object& one : *all) out.insert(out.end(), std::move(one.name));
    return out;
}

bool has_whole_attachment(const std::set<std::string>& objects, const attachment_entry& entry) {
    return objects.contains(object_of_list(entry)) &&
           std::ranges::all_of(entry.parts, [&](const sha256_digest& one) {
               return objects.contains(object_of_part(one));
           });
}

result<bytes> get_part(object_store& store, const part_id& part) {
    const std::string name = object_of_part(part.hash);
    auto data = store.get(name, 0, std::uint64_t{part.size} + 1);
    if (!data || (data->size() == part.size && sha256_of(*data) == part.hash)) return data;
    return fail(errc::log_damaged, name + " is damaged");
}

result<std::optional<attachment_entry>> get_attachment_list(object_store& store,
                                                            const std::set<std::string>& objects,
                                                            const std::string& sha256) {
    constexpr std::uint64_t list_bytes_max = 64U << 10U;
    const std::string prefix = std::string(archived_lists_prefix) + sha256;
    for (auto at = objects.lower_bound(prefix); at != objects.end() && at->starts_with(prefix);
         ++at) {
        auto content = store.get(*at, 0, list_bytes_max);
        if (!content) return fail(content.error());
        if (auto out = decode_list_object(*at, *content)) return out;
    }
    return std::nullopt;
}

result<void> check_attachment_object(std::string_view name, byte_view content) {
    bool fits = name.starts_with(archived_parts_prefix) ? object_of_part(sha256_of(content)) == name
                : name.starts_with(archived_lists_prefix)
                    ? decode_list_object(name, content).has_value()
                    : true;
    return fits ? result<void>()
                : fail(errc::log_damaged, "its content does not have the hash in its name");
}

} // namespace weft
