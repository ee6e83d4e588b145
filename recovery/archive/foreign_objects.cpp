#include "recovery/archive/foreign_objects.hpp"

#include "recovery/archive/area_objects.hpp"
#include "recovery/archive/repository_format.hpp"

#include <algorithm>
#include <array>
#include <utility>

namespace weft {
namespace {

// The folders whose objects are named by numbers, each with the count of folders between it and them.
constexpr std::array<std::pair<std::string_view, int>, 14> numbered_folders{{{"attachments/", 1},
                                                                             {"contacts/", 1},
                                                                             {"gaps/", 0},
                                                                             {"marks/", 1},
                                                                             {"parcels/", 0},
                                                                             {"replaced/", 0},
                                                                             {"requests/", 0},
                                                                             {"rules/", 2},
                                                                             {"runs/", 1},
                                                                             {"states/", 0},
                                                                             {"timelines/", 0},
                                                                             {"turns/", 0},
                                                                             {"verified/", 0},
                                                                             {"writers/", 0}}};

bool is_numbers(std::string_view text) {
    return text.size() >= 16 && text.find_first_not_of("0123456789abcdef-") == text.npos;
}

} // namespace

bool has_foreign_name(std::string_view name) {
    name = name_in_area(name);
    if (name == repository_object || name == owner_object) return false;
    const std::string_view folder = name.substr(0, name.find('/') + 1);
    std::string_view rest = name.substr(folder.size());
    if (folder == "expired/") return has_foreign_name(rest.substr(rest.find('/') + 1));
    if (folder == backups_prefix) return !check_backup_name(rest);
    if (folder == area_backups_prefix)
        return !area_backups_made_ms(name) ||
               rest.find_first_not_of("0123456789abcdef", rest.rfind('=') + 1) != rest.npos;
    if (folder == area_names_prefix || name.starts_with("requests/of-"))
        return rest.find_first_of("./") != rest.npos;
    if (folder == timelines_prefix && rest.ends_with("-dropped"))
        rest = rest.substr(0, rest.rfind('-'));
    const std::pair<std::string_view, int> shape(folder, std::ranges::count(rest, '/'));
    return std::ranges::count(numbered_folders, shape) == 0 ||
           !is_numbers(rest.substr(rest.rfind('/') + 1));
}

// Damage must not pass for a foreign file. So half of the magic number is enough, and a file that is blank or
// cannot be decrypted is foreign only if its name ends like "Thumbs.db".
result<bool> is_foreign(object_store& store, const std::string& name) {
    if (has_foreign_name(name)) return true;
    std::string_view backup = name_in_area(name);
    if (!backup.starts_with(backups_prefix)) return false;
    backup.remove_prefix(backups_prefix.size());
    const std::size_t dot = backup.rfind('.');
    const bool has_extension =
        dot != backup.npos && backup.size() - dot <= 5 &&
        backup.find_first_not_of("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ", dot + 1) ==
            backup.npos;
    const bool is_dated = backup.find("Z-") == std::string_view("2026-12-30T053025").size();
    if (is_dated && !has_extension) return false;
    auto front = store.get(name, 0, manifest_magic.size());
    if (!front && front.error().code == errc::invalid_argument) return has_extension;
    if (!front && is_transient(front.error())) return fail(front.error());
    if (!front) return false;
    const std::string_view text = as_text(*front);
    if (text.size() < manifest_magic.size() || text.front() == '\0') return has_extension;
    return !text.starts_with(manifest_magic.substr(0, 4)) &&
           !text.ends_with(manifest_magic.substr(4));
}

} // namespace weft
