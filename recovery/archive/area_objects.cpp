#include "recovery/archive/area_objects.hpp"

#include "base/codec.hpp"
#include "base/limits.hpp"
#include "recovery/archive/parcel_store.hpp"
#include "recovery/archive/repository.hpp"
#include "recovery/disk/envelope.hpp"
#include "recovery/disk/numbered_file.hpp"

#include <algorithm>

namespace weft {
namespace {

constexpr std::string_view area_backups_magic = "weft-ab\n";
constexpr std::uint32_t area_backups_version = 1;
constexpr std::size_t reason_bytes_max = 4'096;

// Capitals are escaped, too: some file systems do not tell them from small letters.
std::string escaped_area(std::string_view area) { return as_name(area, capitals::escaped); }

std::optional<std::string> unescaped_area(std::string_view name) {
    auto out = from_name(name);
    return out && !out->empty() && escaped_area(*out) == name ? out : std::nullopt;
}

class prefixed_store final : public object_store {
public:
    prefixed_store(object_store& whole, std::string prefix)
        : kept_(with_parcels(whole)), whole_(*kept_), prefix_(std::move(prefix)) {}

    result<bool> put(std::string_view name, byte_view content) override {
        return whole_.put(in_whole(name), content);
    }
    result<bytes> get(std::string_view name, std::uint64_t offset, std::uint64_t size) override {
        return whole_.get(in_whole(name), offset, size);
    }
    result<std::vector<stored_object>> list(std::string_view prefix,
                                            std::string_view after) override {
        auto all = whole_.list(in_whole(prefix), after.empty() ? "" : in_whole(after));
        if (!all) return all;
        for (stored_object& one : *all) one.name.erase(0, prefix_.size());
        return all;
    }
    result<void> remove(std::string_view name) override { return whole_.remove(in_whole(name)); }
    std::string place() const override {
        if (prefix_.empty()) return whole_.place();
        return whole_.place() + '/' + prefix_.substr(0, prefix_.size() - 1);
    }
    std::optional<std::uint64_t> clock_ms() const override { return whole_.clock_ms(); }
    bool shows_parcels() const override { return true; }

private:
    [[nodiscard]] std::string in_whole(std::string_view name) const {
        return prefix_ + std::string(name);
    }

    std::shared_ptr<object_store> kept_;
    object_store& whole_;
    std::string prefix_;
};

} // namespace

std::string name_in_whole(std::string_view area, std::string_view name) {
    if (area.empty()) return std::string(name);
    return std::string(areas_prefix) + escaped_area(area) + '/' + std::string(name);
}

std::string_view name_in_area(std::string_view name) {
    if (!name.starts_with(areas_prefix)) return name;
    std::size_t slash = name.find('/', areas_prefix.size());
    return slash == name.npos ? name : name.substr(slash + 1);
}

std::unique_ptr<object_store> open_area_objects(object_store& whole, std::string_view area) {
    return std::make_unique<prefixed_store>(whole, name_in_whole(area, ""));
}

result<std::vector<std::string>> archived_areas(object_store& whole) {
    auto names = with_parcels(whole)->list(area_names_prefix);
    if (!names) return fail(names.error());
    std::vector<std::string> out;
    for (const stored_object& one : *names) {
        auto area = unescaped_area(std::string_view(one.name).substr(area_names_prefix.size()));
        if (area) out.push_back(std::move(*area));
    }
    std::sort(out.begin(), out.end());
    return out;
}

std::string area_name_object(std::string_view area) {
    return std::string(area_names_prefix) + escaped_area(area);
}

result<void> check_archived(const object_store& whole, const std::vector<std::string>& all,
                            const std::string& area) {
    constexpr std::size_t shown = 5;
    if (std::binary_search(all.begin(), all.end(), area)) return {};
    std::string others = all.empty() ? "it has the common area alone" : "it has ";
    for (std::size_t i = 0; i < all.size() && i < shown; ++i)
        others += (i == 0 ? "" : ", ") + all[i];
    if (all.size() > shown) others += " and " + std::to_string(all.size() - shown) + " more";
    return fail(errc::not_found, whole.place() + " has no area '" + area + "'; " + others);
}

result<std::unique_ptr<object_store>> open_archived_area(object_store& whole,
                                                         const std::string& area) {
    auto about = read_about(whole);
    auto all = about ? archived_areas(whole) : fail(about.error());
    auto there = all ? check_archived(whole, *all, area) : fail(all.error());
    if (!there) return fail(there.error());
    return open_area_objects(whole, area);
}

error in_area(std::string_view area, error why) {
    if (!area.empty()) why.detail.insert(0, "area '" + std::string(area) + "': ");
    return why;
}

std::string area_backups_object(std::string_view backup, const backup_manifest& of) {
    return std::string(area_backups_prefix) + to_hex(of.made_ms) + '=' + std::string(backup) + '=' +
           to_hex(as_bytes(of.member));
}

std::optional<std::uint64_t> area_backups_made_ms(std::string_view object) {
    if (!object.starts_with(area_backups_prefix)) return std::nullopt;
    return parse_hex(object.substr(area_backups_prefix.size(), 16));
}

bytes encode(const area_backups& all) {
    byte_writer out;
    out.varint(all.size());
    for (const auto& [area, part] : all) {
        out.text(area);
        out.text(part.name);
        out.u64(part.hash);
        out.text(std::string_view(part.left_out).substr(0, reason_bytes_max));
    }
    return wrap(area_backups_magic, area_backups_version, out.view());
}

result<area_backups> decode_area_backups(byte_view content) {
    const std::string what = "the list of a backup's areas";
    auto opened = unwrap(area_backups_magic, content);
    if (!opened) return fail(errc::log_damaged, what + ": " + opened.error().detail);
    if (opened->version != area_backups_version)
        return fail(errc::incompatible, what + " was written by a later release");
    byte_reader in(opened->body);
    area_backups out;
    for (std::size_t left = in.count(4); left > 0 && in.good(); --left) {
        area_backup& part = out[std::string(in.text(limits::name_bytes_max))];
        part.name = in.text(limits::name_bytes_max);
        part.hash = in.u64();
        part.left_out = in.text(reason_bytes_max);
    }
    if (!in.good() || !in.at_end() || out.contains(""))
        return fail(errc::log_damaged, what + " cannot be read");
    return out;
}

result<area_backups> read_area_backups(object_store& whole, std::string_view backup,
                                       const backup_manifest& of) {
    std::string name = area_backups_object(backup, of);
    auto content = whole.get(name, 0, UINT32_MAX);
    if (!content && content.error().code == errc::not_found) return area_backups{};
    if (!content) return fail(content.error());
    auto all = decode_area_backups(*content);
    if (!all) return fail(all.error().code, name + ": " + all.error().detail);
    return all;
}

} // namespace weft
