#include "recovery/archive/attachment_expiry.hpp"

#include "recovery/archive/attachment_objects.hpp"
#include "recovery/archive/repair_archive.hpp"
#include "recovery/archive/run_tree.hpp"
#include "replica/state/area_level.hpp"
#include "replica/state/change_codec.hpp"

#include <ranges>

namespace weft {
namespace {

// Strikes out what the backups and runs need. Nothing more is read once no object is left.
class attachment_search {
public:
    explicit attachment_search(std::set<std::string> all) : left_(std::move(all)) {}

    result<void> read_backups(archive_reader& archive, const std::vector<listed_backup>& all) {
        const auto wanted = [](std::string_view key) {
            return key == attachments_key || key == level_key;
        };
        for (const listed_backup& one : all | std::views::reverse) {
            if (left_.empty() || !one.what.state) continue;
            const auto state = archive.load_state(one.what, wanted, {});
            if (!state) return fail(state.error());
            is_raised_ = is_raised_ || is_raised(state->objects);
            for_each_attachment_entry(state->objects, "", [this](const attachment_entry& entry) {
                keep(entry);
                return true;
            });
        }
        return {};
    }

    // A pack may be merged into another after the listing. The next listing has that one.
    result<void> read_runs(object_store& store,
                           const std::function<bool(const std::string&)>& stays) {
        constexpr int listings_max = 5;
        std::set<std::string> read;
        result<void> out;
        for (int listing = 0; listing < listings_max && !left_.empty(); ++listing) {
            const auto packs = store.list(runs_prefix);
            if (!packs) return fail(packs.error());
            out = {};
            for (const stored_object& one : *packs) {
                const auto name = parse_pack_name(one.name);
                if (left_.empty() || !name || !(one.in_parcel || stays(one.name)) ||
                    read.contains(one.name))
                    continue;
                if (auto done = read_pack(store, *name)) {
                    read.insert(one.name);
                } else if (out = done; done.error().code != errc::not_found) {
                    return out;
                }
            }
            if (out) break;
        }
        return out;
    }

    result<unneeded_objects> finish(archive_reader& archive) {
        if (left_.empty()) return {};
        if (!is_raised_)
            return unneeded_objects{
                .doubt =
                    "no backup has format level 8 yet. Once 'weft status' names nobody for whom "
                    "that level waits, run 'weft attachments collect', for a named area with "
                    "--area, and back up"};
        const auto holes = holes_in(archive, archive.store());
        if (!holes) return fail(holes.error());
        if (!holes->missing.empty())
            return unneeded_objects{.doubt = "changes are missing that may need them. 'weft "
                                             "backups repair' may bring those back"};
        return unneeded_objects{.names = std::move(left_)};
    }

private:
    result<void> read_pack(object_store& store, const pack_name& name) {
        const auto runs = runs_in_pack(store, name);
        if (!runs) return fail(runs.error());
        for (const shared_bytes& run : *runs) {
            const auto decoded = decode_run(run.view);
            if (!decoded) return fail(decoded.error());
            for (const operation& op : (*decoded)->operations) {
                is_raised_ = is_raised_ || op.path.front() == level_key;
                if (const auto entry = entry_written_by(op)) keep(*entry);
            }
        }
        return {};
    }

    void keep(const attachment_entry& entry) {
        for (const std::string& name : objects_of_attachment(entry)) left_.erase(name);
    }

    std::set<std::string> left_;
    bool is_raised_ = false;
};

} // namespace

result<unneeded_objects>
unneeded_attachment_objects(archive_reader& archive, const std::vector<listed_backup>& staying,
                            const std::function<bool(const std::string& pack)>& stays) {
    auto all = attachment_objects(archive.store());
    if (!all) return fail(all.error());
    attachment_search search(std::move(*all));
    auto read = search.read_backups(archive, staying);
    if (read) read = search.read_runs(archive.store(), stays);
    if (read) return search.finish(archive);
    if (read.error().code == errc::forbidden) return unneeded_objects{.doubt = read.error().detail};
    return fail(read.error());
}

} // namespace weft
