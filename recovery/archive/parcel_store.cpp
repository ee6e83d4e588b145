#include "recovery/archive/parcel_store.hpp"

#include "recovery/archive/area_objects.hpp"
#include "recovery/archive/foreign_objects.hpp"
#include "recovery/archive/parcel.hpp"

#include <algorithm>

namespace weft {
namespace {

// Whether a parcel may hold an object whose name begins so.
bool may_be_in_parcel(std::string_view prefix) {
    std::string_view inner = name_in_area(prefix);
    return inner.empty() || inner.starts_with(runs_prefix) || inner.starts_with(marks_prefix) ||
           inner.starts_with(areas_prefix) || inner.starts_with(area_names_prefix) ||
           (inner == repository_object && inner != prefix);
}

// An object is written to its next place before its parcel is removed. So whoever looks at the parcels first
// misses nothing.
class parcel_store final : public object_store {
public:
    parcel_store(std::shared_ptr<object_store> whole, damaged_parcels how)
        : whole_(std::move(whole)), how_(how) {}

    result<bytes> get(std::string_view name, std::uint64_t offset, std::uint64_t size) override {
        auto content = get_known(name, offset, size);
        if (content || content.error().code != errc::not_found || !may_be_in_parcel(name))
            return content;
        if (auto scanned = scan_parcels(); !scanned) return fail(scanned.error());
        return get_known(name, offset, size);
    }

    result<std::vector<stored_object>> list(std::string_view prefix,
                                            std::string_view after) override {
        const bool with_packed = may_be_in_parcel(prefix);
        if (auto scanned = with_packed ? scan_parcels() : result<void>(); !scanned)
            return fail(scanned.error());
        auto out = whole_->list(prefix, after);
        if (out)
            std::erase_if(*out,
                          [](const stored_object& one) { return has_foreign_name(one.name); });
        if (!out || !with_packed || indexes_.empty()) return out;
        for (const auto& [parcel, index] : indexes_) {
            for (auto at = first_from(index, std::max(prefix, after));
                 at != index.end() && at->name.starts_with(prefix); ++at) {
                if (at->name != after) out->push_back({at->name, at->size_bytes, true});
            }
        }
        std::ranges::stable_sort(*out, {}, &stored_object::name);
        out->erase(std::ranges::unique(*out, {}, &stored_object::name).begin(), out->end());
        return out;
    }

    result<bool> put(std::string_view name, byte_view content) override {
        return whole_->put(name, content);
    }
    result<void> remove(std::string_view name) override { return whole_->remove(name); }
    std::string place() const override { return whole_->place(); }
    void tell_waits(std::function<void(const std::string& why)> callback) override {
        whole_->set_wait_callback(std::move(callback));
    }
    std::optional<std::uint64_t> clock_ms() const override { return whole_->clock_ms(); }
    bool shows_parcels() const override { return true; }

private:
    using entries = std::vector<parcel_entry>;

    static entries::const_iterator first_from(const entries& index, std::string_view name) {
        return std::ranges::partition_point(
            index, [&](const parcel_entry& one) { return one.name < name; });
    }

    result<bytes> get_known(std::string_view name, std::uint64_t offset, std::uint64_t size) {
        for (const auto& [parcel, index] : indexes_) {
            auto at = first_from(index, name);
            if (at == index.end() || at->name != name) continue;
            if (offset >= at->size_bytes) return bytes{};
            return whole_->get(parcel, at->offset + offset,
                               std::min(size, at->size_bytes - offset));
        }
        return whole_->get(name, offset, size);
    }

    result<void> scan_parcels() {
        constexpr int tries = 5;
        result<void> scanned;
        for (int i = 0; i < tries; ++i) {
            scanned = read_indexes();
            if (scanned || scanned.error().code != errc::not_found)
                break; // else one was just merged
        }
        return scanned;
    }

    result<void> read_indexes() {
        auto all = whole_->list(parcels_prefix);
        if (!all) return fail(all.error());
        std::erase_if(indexes_, [&](const auto& known) {
            return !std::ranges::binary_search(*all, known.first, {}, &stored_object::name);
        });
        for (const stored_object& one : *all) {
            auto name = parse_parcel_name(one.name);
            if (!name || indexes_.contains(one.name)) continue;
            auto front = whole_->get(one.name, 0, name->index_bytes);
            auto index = front ? read_parcel_index(one, *front) : fail(front.error());
            bool skips = !index && index.error().code == errc::log_damaged &&
                         how_ == damaged_parcels::skipped;
            if (!index && !skips) return fail(index.error());
            indexes_[one.name] = std::move(index).value_or(entries{});
        }
        return {};
    }

    std::shared_ptr<object_store> whole_;
    damaged_parcels how_;
    std::map<std::string, entries> indexes_; // by the name of the parcel
};

} // namespace

std::shared_ptr<object_store> with_parcels(std::shared_ptr<object_store> whole,
                                           damaged_parcels how) {
    if (whole->shows_parcels()) return whole;
    return std::make_shared<parcel_store>(std::move(whole), how);
}

std::shared_ptr<object_store> with_parcels(object_store& whole, damaged_parcels how) {
    return with_parcels(std::shared_ptr<object_store>(std::shared_ptr<void>(), &whole), how);
}

} // namespace weft
