#include "recovery/archive/repair_archive.hpp"

#include "base/codec.hpp"
#include "base/limits.hpp"
#include "recovery/archive/area_objects.hpp"
#include "recovery/archive/parcel_store.hpp"
#include "recovery/archive/timeline.hpp"
#include "recovery/disk/envelope.hpp"

#include <xxhash.h>

#include <algorithm>
#include <set>
#include <thread>

namespace weft {
namespace {

constexpr std::string_view requests_prefix = "requests/";
constexpr std::string_view request_magic = "weft-rq\n";
constexpr std::int64_t poll_every_ms = 1'000;

// The runs of the common area come first. Release 0.1.0 does not read what follows them.
bytes encode(std::vector<missing_runs> all) {
    auto of_areas = std::stable_partition(all.begin(), all.end(),
                                          [](const missing_runs& r) { return r.area.empty(); });
    byte_writer out;
    out.varint(static_cast<std::uint64_t>(of_areas - all.begin()));
    for (const missing_runs& one : all) {
        if (!one.area.empty()) out.text(one.area);
        out.u64(static_cast<std::uint64_t>(one.origin));
        out.varint(one.first);
        out.varint(one.end);
    }
    return wrap(request_magic, 1, out.view());
}

std::vector<missing_runs> decode_request(byte_view content) {
    auto opened = unwrap(request_magic, content);
    if (!opened || opened->version != 1) return {};
    byte_reader in(opened->body);
    std::vector<missing_runs> out;
    for (std::size_t left = in.count(10); left > 0 && in.good(); --left)
        out.push_back({replica_id{in.u64()}, in.varint(), in.varint()});
    while (in.good() && !in.at_end()) {
        std::string area(in.text(limits::name_bytes_max));
        out.push_back({replica_id{in.u64()}, in.varint(), in.varint(), std::move(area)});
    }
    return in.good() ? out : std::vector<missing_runs>();
}

result<std::vector<missing_runs>> runs_named_at(object_store& store, std::string_view prefix) {
    auto names = store.list(prefix);
    if (!names) return fail(names.error());
    std::vector<missing_runs> out;
    for (const stored_object& one : *names) {
        auto content = store.get(one.name, 0, one.size_bytes);
        if (!content && content.error().code == errc::not_found) continue; // it was just answered
        if (!content) return fail(content.error());
        auto some = decode_request(*content);
        out.insert(out.end(), some.begin(), some.end());
    }
    return out;
}

// Adds what `there` lacks of the operations after `after`, up to `last`.
void add_missing_runs(const run_index& there, replica_id origin, std::uint64_t after,
                      std::uint64_t last, std::vector<missing_runs>& out) {
    while (after < last) {
        auto some = there.cover(origin, after, last);
        if (!some.empty()) after = some.back().end - 1;
        if (after >= last) return;
        std::uint64_t next = there.next_after(origin, after);
        std::uint64_t end = next == 0 ? last + 1 : std::min(next, last + 1);
        out.push_back({origin, after + 1, end});
        after = end - 1;
    }
}

// The empty name is the common area.
result<archive_holes> holes_in_areas(object_store& store, const std::set<std::string>& areas) {
    auto whole = with_parcels(store);
    archive_holes out;
    for (const std::string& area : areas) {
        auto part = open_area_objects(*whole, area);
        auto look = [&] {
            auto archive = archive_reader::open(*part);
            return archive ? holes_in(*archive, *part) : fail(archive.error());
        };
        auto some = look();
        // A listing of several pages can miss objects that are merged meanwhile.
        if (some && !some->missing.empty()) some = look();
        if (!some) return fail(in_area(area, some.error()));
        for (auto which : {&archive_holes::missing, &archive_holes::gaps}) {
            for (const missing_runs& one : (*some).*which)
                (out.*which).push_back({one.origin, one.first, one.end, area});
        }
    }
    return out;
}

} // namespace

result<archive_holes> holes_in(archive_reader& archive, object_store& store) {
    auto expected = archive.expected();
    if (!expected) return fail(expected.error());
    std::vector<missing_runs> absent;
    for (const auto& e : expected->upto.entries())
        add_missing_runs(archive.runs(), e.replica, expected->after.at(e.replica), e.counter,
                         absent);
    auto notes = absent.empty() ? absent : runs_named_at(store, gaps_prefix);
    if (!notes) return fail(notes.error());
    std::ranges::sort(*notes, {}, &missing_runs::end);
    run_index noted;
    for (const missing_runs& one : *notes) noted.add({one.origin, one.end, one.first, {}});
    version_vector restorable = archive.furthest();
    const auto marked = archive.marked(UINT64_MAX);
    if (!marked) return fail(marked.error());
    archive_holes out;
    for (const missing_runs& one : absent) {
        // Where another branch had their counters, nobody has noted that they never came.
        bool never_came = noted.has(one.origin, one.first, one.end) ||
                          archive.current_timeline().is_disputed({one.origin, one.first});
        // No moment needs those that only the runs of an unfinished backup follow.
        bool is_gap = never_came && (restorable.covers({one.origin, one.end - 1}) ||
                                     !marked->covers({one.origin, one.first}));
        (is_gap ? out.gaps : out.missing).push_back(one);
    }
    for (const listed_backup& one : archive.backups()) {
        for (const pack_name& pack : one.what.packs)
            add_missing_runs(archive.stored_runs(), pack.origin, pack.first - 1, pack.end - 1,
                             out.missing);
    }
    std::ranges::sort(out.missing);
    out.missing.erase(std::ranges::unique(out.missing).begin(), out.missing.end());
    return out;
}

result<void> note_gaps(object_store& store, const std::vector<missing_runs>& which) {
    if (which.empty()) return {};
    bytes content = encode(which);
    std::uint64_t hash = XXH3_64bits(content.data(), content.size());
    auto put = store.put(std::string(gaps_prefix) + to_hex(hash), content);
    return put ? result<void>{} : fail(put.error());
}

std::string to_string(const missing_runs& which) {
    return "operations " + std::to_string(which.first) + " to " + std::to_string(which.end - 1) +
           " of " + to_string(which.origin) +
           (which.area.empty() ? "" : " in area '" + which.area + "'");
}

result<archive_holes> find_holes(object_store& store) {
    if (auto about = read_about(store); !about) return fail(about.error());
    auto areas = archived_areas(store);
    if (!areas) return fail(areas.error());
    areas->emplace_back();
    return holes_in_areas(store, {areas->begin(), areas->end()});
}

result<std::vector<missing_runs>> find_missing_runs(object_store& store) {
    auto holes = find_holes(store);
    if (!holes) return fail(holes.error());
    return std::move(holes->missing);
}

result<void> replace_request(object_store& store, const std::string& member,
                             const std::vector<missing_runs>& which) {
    std::string name = std::string(requests_prefix) + "of-" + as_name(member);
    auto there = store.get(name, 0, 1);
    if (there || there.error().code != errc::not_found) {
        if (auto removed = store.remove(name); !removed) return removed;
    }
    auto put = which.empty() ? true : store.put(name, encode(which));
    return put ? result<void>{} : fail(put.error());
}

result<std::string> request_runs(object_store& store, random_source& random,
                                 const std::vector<missing_runs>& which) {
    std::string name = std::string(requests_prefix) + to_hex(random.draw());
    auto put = store.put(name, encode(which));
    if (!put) return fail(put.error());
    return name;
}

result<archive_repair> repair_archive(object_store& store, time_source& time, random_source& random,
                                      const progress_function& progress, std::int64_t wait_ms) {
    auto missing = find_missing_runs(store);
    if (!missing) return fail(missing.error());
    archive_repair out{missing->size(), std::move(*missing)};
    if (out.left.empty()) return out;
    auto request = request_runs(store, random, out.left);
    if (!request) return fail(request.error());
    instant begun = time.now();
    while (!out.left.empty() && time.now().ms_since(begun) < wait_ms) {
        if (progress)
            progress("gaps closed by the members", out.found - out.left.size(), out.found);
        std::this_thread::sleep_for(std::chrono::milliseconds(poll_every_ms));
        std::set<std::string> areas;
        for (const missing_runs& one : out.left) areas.insert(one.area);
        auto still = holes_in_areas(store, areas);
        if (!still) return fail(still.error());
        out.left = std::move(still->missing);
    }
    if (auto removed = store.remove(*request); !removed) return fail(removed.error());
    return out;
}

result<std::vector<missing_runs>> requested_runs(object_store& store) {
    return runs_named_at(store, requests_prefix);
}

} // namespace weft
