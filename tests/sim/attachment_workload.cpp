#include "tests/sim/attachment_workload.hpp"

#include "base/sha256.hpp"
#include "replica/member/engine_port.hpp"

#include <algorithm>

namespace weft::sim {
namespace {

constexpr std::size_t two_parts_bytes = (4U << 20U) + 100;
constexpr std::int64_t fetched_ms_max = 1'800'000; // some links buffer only 1 KiB

bool has_bytes(host& at, const std::string& area, const attachment& what) {
    return find_attachment(at->area(area), what.sha256).value_or(attachment_status{}).is_here;
}

result<void> read_whole(simulation& cluster, host& at, const std::string& area,
                        const attachment& what) {
    auto reader = attachment_reader::open(at->area(area), what);
    if (!reader) return fail(reader.error());
    bytes all;
    while (all.size() < what.size) {
        auto part = awaited_in<bytes>(cluster, [&](const auto& done) { reader->next(0, done); });
        if (!part) return fail(part.error());
        if (part->empty()) break;
        all.insert(all.end(), part->begin(), part->end());
    }
    if (to_hex(sha256_of(all)) != what.sha256) return fail(errc::bad_message, "it has other bytes");
    return {};
}

} // namespace

void attachment_workload::step(host& at, const std::string& area, random_generator& random) {
    std::vector<std::string> keys;
    for (const file& one : files_) {
        if (one.area == area) keys.push_back(one.key);
    }
    const std::uint64_t choice = keys.empty() ? 0 : random.below(10);
    if (choice < 4) return attach(at, area, "file" + std::to_string(files_.size()), random);
    const std::string key = keys[random.below(keys.size())];
    if (choice < 6) return attach(at, area, key, random);
    if (choice < 8 && at->area(area).remove(key)) {
        in_.note(at.name() + " deletes " + key);
        note_write(key);
    }
    if (choice == 6) return;
    // Outside of its loop the call would block.
    engine_port::of(*at).run().post([this, &at, area] {
        auto done = collect_attachments(at->area(area), {.unused_ms = 0});
        in_.note(at.name() + " collects in '" + area + "'");
        if (done && done->freed > 0) in_.count("collected");
    });
}

void attachment_workload::attach(host& at, const std::string& area, const std::string& key,
                                 random_generator& random) {
    bytes data(random.chance(0.01) ? two_parts_bytes : 4 + random.below(5'000));
    const std::size_t number = files_.size();
    store_u32(data.data(), static_cast<std::uint32_t>(number));
    auto begun =
        attachment_upload::begin(at->area(area), key, {.saves_memory = random.chance(0.3)});
    if (!begun) return;
    const bool has_rival = note_write(key);
    files_.push_back(
        {area, key, at.name(), in_.cluster.now_ms(), {to_hex(sha256_of(data)), data.size()}});
    files_.back().has_rival = has_rival;
    in_.note(at.name() + " attaches " + key + " in '" + area + "': " + files_.back().what.text());
    begun->append(data, [this, &at, number, upload = *begun](const result<void>& stored) mutable {
        if (!stored) return;
        upload.finish([this, &at, number](const result<attached>& made) {
            if (!made || !at.active()) return;
            in_.count("attached");
            await_kept(at, number);
        });
    });
}

bool attachment_workload::note_write(const std::string& key) {
    for (file& one : files_) one.may_be_replaced = one.may_be_replaced || one.key == key;
    return std::ranges::count(files_, key, &file::key) > 0;
}

void attachment_workload::await_kept(host& at, std::size_t number) {
    when_kept(at->area(files_[number].area), files_[number].what, 1, 15'000,
              [this, &at, number](const result<void>& kept) {
                  if (!kept || !at.active()) return;
                  file& one = files_[number];
                  one.kept_by = find_attachment(at->area(one.area), one.what.sha256)
                                    .value_or(attachment_status{})
                                    .kept_by;
                  in_.note(one.key + " is kept");
                  in_.count("kept");
              });
}

bool attachment_workload::names(host& at, const file& one) {
    return attachment_at(at->area(one.area), one.key).value_or(attachment{}).sha256 ==
           one.what.sha256;
}

// A lost disk may also take back the deletion after which a file was collected.
bool attachment_workload::may_be_lost(const file& one) const {
    auto has_lost = [&](const std::string& keeper) {
        return in_.has_lost_disk(one.begun_ms, keeper);
    };
    if (one.may_be_replaced) return in_.has_lost_disk(one.begun_ms);
    if (!one.kept_by.empty()) return std::ranges::all_of(one.kept_by, has_lost);
    // Its author may have released the area, and so left the only copy to an office.
    return has_lost(one.by) || std::ranges::any_of(in_.losses, [&](const auto& loss) {
               return loss.is_of_office && loss.at_ms >= one.begun_ms;
           });
}

bool attachment_workload::is_about_freed_file(const error& why) const {
    return why.code == errc::not_found && std::ranges::any_of(files_, [&](const file& one) {
               return one.may_be_replaced && !one.is_in_healed_world &&
                      why.detail.find(one.what.sha256.substr(0, 12)) != std::string::npos;
           });
}

bool attachment_workload::is_about_lost_file(const std::string& reason) const {
    return std::ranges::any_of(files_, [&](const file& one) {
        return !one.kept_by.empty() && may_be_lost(one) &&
               reason.starts_with("area '" + one.area + "': a file of '" + one.key +
                                  "' is lost here");
    });
}

void attachment_workload::check_uploaded(host& at, const std::string& area) {
    for (const file& one : files_) {
        if (one.area != area || one.by != at.name() || one.may_be_replaced ||
            !has_bytes(at, area, one.what))
            continue;
        if (std::ranges::none_of(in_.offices,
                                 [&](host* office) { return has_bytes(*office, area, one.what); }))
            in_.problem(at.name() + " says uploaded, and no office has the bytes of " + one.key);
    }
}

void attachment_workload::check_healed(const std::string& area, const std::vector<host*>& holders) {
    for (file& one : files_) {
        if (one.area != area) continue;
        if (!names(*holders.front(), one)) {
            if (!one.kept_by.empty() && !one.may_be_replaced && !one.has_rival && !may_be_lost(one))
                in_.problem("the reference of " + one.key + " is lost, which was kept");
            continue;
        }
        auto has_it = [&](host* at) { return has_bytes(*at, area, one.what); };
        if (may_be_lost(one) && std::ranges::none_of(holders, has_it)) continue;
        for (std::int64_t ms = 0; ms < fetched_ms_max && !std::ranges::all_of(holders, has_it);
             ms += 5'000)
            in_.cluster.run_ms(5'000);
        for (host* at : holders) {
            if (auto read = read_whole(in_.cluster, *at, area, one.what); !read)
                return in_.problem("in a healed world " + at->name() + " cannot read " + one.key +
                                   ": " + to_string(read.error()));
        }
        one.is_in_healed_world = true;
    }
}

void attachment_workload::check_restore(simulation& apart, host& copy, const restore_report& report,
                                        bool is_whole) {
    for (const file& one : files_) {
        const bool is_needed = is_whole && one.is_in_healed_world;
        if (!names(copy, one) && (!is_needed || one.may_be_replaced || one.has_rival)) continue;
        auto read = read_whole(apart, copy, one.area, one.what);
        auto is_its_name = [&](const std::string& name) {
            return name.find(one.what.sha256.substr(0, 12)) != name.npos;
        };
        if (read || (!is_needed && std::ranges::any_of(report.lost_attachment_names, is_its_name)))
            continue;
        in_.problem("a restore lacks " + one.key +
                    (is_needed ? ", which all holders have: " : ", and does not say so: ") +
                    to_string(read.error()));
    }
}

} // namespace weft::sim
