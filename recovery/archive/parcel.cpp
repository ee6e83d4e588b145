#include "recovery/archive/parcel.hpp"

#include "base/codec.hpp"
#include "recovery/archive/area_objects.hpp"
#include "recovery/disk/envelope.hpp"
#include "recovery/disk/numbered_file.hpp"

#include <xxhash.h>

#include <array>

namespace weft {
namespace {

constexpr std::string_view parcel_magic = "weft-pc\n";
constexpr std::uint32_t parcel_version = 1;
constexpr std::size_t gathered_bytes_max = 8U << 20U;
constexpr std::size_t lone_pack_bytes = 1U << 20U; // a pack of that size is worth an object
constexpr std::size_t entry_name_bytes_max = 1'024;

} // namespace

std::optional<parcel_name> parse_parcel_name(std::string_view name) {
    constexpr std::size_t step = 17; // 16 digits and a dash
    std::array<std::uint64_t, 4> numbers{};
    if (!name.starts_with(parcels_prefix)) return std::nullopt;
    name.remove_prefix(parcels_prefix.size());
    if (name.size() + 1 != step * numbers.size()) return std::nullopt;
    for (std::size_t i = 0; i < numbers.size(); ++i) {
        auto number = parse_hex(name.substr(i * step, step - 1));
        if (!number) return std::nullopt;
        numbers[i] = *number;
    }
    return parcel_name{numbers[0], numbers[1], numbers[2], numbers[3]};
}

result<std::vector<parcel_entry>> read_parcel_index(const stored_object& parcel, byte_view front) {
    auto damaged = [&](const std::string& why) {
        return fail(errc::log_damaged, parcel.name + ": " + why +
                                           ". Remove that object, then run 'weft backups repair'");
    };
    auto opened = unwrap(parcel_magic, front);
    if (!opened) return damaged(opened.error().detail);
    if (opened->version != parcel_version)
        return fail(errc::incompatible, parcel.name + " was written by a later release");
    byte_reader in(opened->body);
    std::vector<parcel_entry> out;
    std::uint64_t offset = opened->size;
    for (std::size_t left = in.count(2); left > 0 && in.good(); --left) {
        parcel_entry one{std::string(in.text(entry_name_bytes_max)), offset, in.varint()};
        if (!out.empty() && one.name <= out.back().name) in.reject("names out of order");
        if (!check_object_name(one.name)) in.reject("invalid object name");
        if (one.size_bytes > parcel.size_bytes)
            in.reject("an object that is larger than the parcel");
        offset += one.size_bytes;
        out.push_back(std::move(one));
    }
    if (!in.good()) return damaged(in.problem());
    if (offset != parcel.size_bytes) {
        return damaged("it has " + std::to_string(parcel.size_bytes) + " bytes, and not " +
                       std::to_string(offset));
    }
    return out;
}

result<object_set> open_parcel(const std::string& name, byte_view content) {
    auto index = read_parcel_index({name, content.size()}, content);
    if (!index) return fail(index.error());
    object_set out;
    for (parcel_entry& one : *index) {
        byte_view part = content.subspan(one.offset, one.size_bytes);
        out.emplace(std::move(one.name), bytes(part.begin(), part.end()));
    }
    return out;
}

result<std::string> put_parcel(object_store& into, const object_set& all, std::uint64_t made_ms,
                               std::uint64_t merges) {
    byte_writer index;
    index.varint(all.size());
    for (const auto& [name, content] : all) {
        index.text(name);
        index.varint(content.size());
    }
    bytes whole = wrap(parcel_magic, parcel_version, index.view());
    std::string out = std::string(parcels_prefix) + to_hex(made_ms) + '-' + to_hex(merges) + '-' +
                      to_hex(std::uint64_t{whole.size()}) + '-';
    for (const auto& [name, content] : all)
        whole.insert(whole.end(), content.begin(), content.end());
    out += to_hex(std::uint64_t{XXH3_64bits(whole.data(), whole.size())});
    if (auto put = into.put(out, whole); !put) return fail(put.error());
    return out;
}

result<void> parcel_writer::put(object_store& into, const std::string& name, byte_view content) {
    bool gathers = gathers_;
    if (waiting_bytes_ >= (gathers ? gathered_bytes_max : 1)) {
        if (auto flushed = flush(into); !flushed) return flushed;
    }
    bool is_large =
        content.size() >= lone_pack_bytes && name_in_area(name).starts_with(runs_prefix);
    if (!gathers || is_large) {
        auto put = into.put(name, content);
        return put ? result<void>{} : fail(put.error());
    }
    mutex_lock hold(mutex_);
    if (waiting_.try_emplace(name, content.begin(), content.end()).second)
        waiting_bytes_ += name.size() + content.size();
    return {};
}

result<void> parcel_writer::flush(object_store& into) {
    mutex_lock hold(mutex_);
    if (waiting_.empty()) return {};
    if (auto put = put_parcel(into, waiting_, now_ms_, 0); !put) return fail(put.error());
    waiting_.clear();
    waiting_bytes_ = 0;
    return {};
}

} // namespace weft
