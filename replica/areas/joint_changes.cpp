#include "replica/areas/joint_changes.hpp"

#include "base/limits.hpp"
#include "replica/areas/area_report.hpp"
#include "replica/areas/area_set.hpp"
#include "replica/areas/driver_ties.hpp"
#include "replica/core.hpp"
#include "replica/runtime/driver.hpp"
#include "replica/storage/small_file.hpp"

#include <algorithm>

namespace weft {
namespace {

// In the member's own directory of the store: frames `change_parts`, each behind its length.
constexpr std::string_view parts_name = "parts.weft";
constexpr std::int64_t parts_question_ms = 250; // a full member may not know of the change yet

void write_entry(byte_writer& out, std::uint64_t number, const std::vector<part_place>& parts,
                 bool all) {
    out.text(as_text(encode_area_frame(change_parts{number, parts, !all})));
}

// Runs `use` while the cores of all these drivers are locked, and nobody reads them.
void with_all_cores(std::span<const std::shared_ptr<driver>> engines,
                    const std::function<void()>& use) {
    if (engines.empty()) return use();
    engines.front()->with_core([&](core& c) {
        read_gate::change meanwhile(c.basics.readers);
        with_all_cores(engines.subspan(1), use);
    });
}

} // namespace

joint_changes::joint_changes(area_set& areas, area_store& store)
    : areas_(areas), store_(store), files_(store.directory("")) {
    load();
}

// ---- where parts are

void joint_changes::load() {
    auto content = read_file(*files_, parts_name);
    if (!content) return;
    for (byte_reader in(*content); in.good() && !in.at_end(); ++entries_in_file_) {
        auto entry = decode_area_frame(in.raw(in.varint()));
        const auto* one = entry ? std::get_if<change_parts>(&*entry) : nullptr;
        if (one != nullptr) add(one->number, one->parts, !one->unsure);
    }
}

// True if any of that was not known.
bool joint_changes::add(std::uint64_t number, const std::vector<part_place>& parts, bool all) {
    auto [entry, is_new] = known_.try_emplace(number);
    std::vector<part_place>& known = entry->second.parts;
    std::size_t before = known.size();
    for (const part_place& one : parts) {
        bool is_there = std::find(known.begin(), known.end(), one) != known.end();
        if (!is_there && known.size() < limits::change_areas_max) known.push_back(one);
    }
    bool news = known.size() > before || (all && !entry->second.all);
    if (all) entry->second.all = entry->second.all_held = true;
    if (is_new) oldest_first_.push_back(number);
    if (oldest_first_.size() > limits::joint_changes_kept) {
        known_.erase(oldest_first_.front());
        oldest_first_.pop_front();
    }
    return news;
}

// If the store cannot be written, it tells its listener.
void joint_changes::remember(std::uint64_t number, const std::vector<part_place>& parts, bool all) {
    if (!add(number, parts, all)) return;
    auto opened = files_->open(parts_name);
    if (!opened || ++entries_in_file_ > 2 * limits::joint_changes_kept) return write_all();
    byte_writer out;
    write_entry(out, number, parts, all);
    (void)(*opened)->append(out.view());
}

void joint_changes::write_all() {
    byte_writer out;
    for (std::uint64_t number : oldest_first_)
        write_entry(out, number, known_.at(number).parts, knows_all(number));
    entries_in_file_ = known_.size();
    (void)write_whole(*files_, parts_name, out.view());
}

void joint_changes::forget(const std::string& area) {
    before_record();
    for (auto& [number, change] : known_) {
        auto is_there = [&](const part_place& one) { return one.area == area; };
        if (std::erase_if(change.parts, is_there) > 0) change.all = false;
    }
    for (auto& [number, change] : waiting_) change.ready.erase(area);
    if (!known_.empty()) write_all(); // also entries that are known no more may name it
}

std::vector<part_place> joint_changes::parts_of(std::uint64_t number) const {
    auto found = known_.find(number);
    return found == known_.end() ? std::vector<part_place>() : found->second.parts;
}

bool joint_changes::knows_all(std::uint64_t number) const {
    auto found = known_.find(number);
    return found != known_.end() && found->second.all;
}

// ---- own changes

void joint_changes::made(std::uint64_t number, std::vector<part_place> parts) {
    mutex_lock hold(mutex_);
    if (parts.front().area.empty()) record_is_taken_ = true;
    made_.push_back({number, std::move(parts)});
    has_made_ = true;
}

// A step may append a part of a change that was made meanwhile. So this goes on until none is left.
void joint_changes::before_record() {
    while (has_made_) {
        mutex_lock hold(mutex_);
        std::vector<change_parts> all = std::exchange(made_, {});
        has_made_ = false;
        hold.unlock();
        std::set<std::string> areas;
        for (const change_parts& change : all) {
            remember(change.number, change.parts, true);
            for (const part_place& one : change.parts) {
                areas.insert(one.area);
                if (!one.area.empty()) continue;
                store_.depend_on(one.last);
                depends_on_.advance(one.last.replica, one.last.counter);
                syncs_before_common_ = record_depends_ = true;
            }
        }
        for (const std::string& name : areas) {
            auto engine = areas_.engine_of(name);
            if (!engine) continue;
            if (!name.empty()) {
                engine->happened(woken{});
                continue;
            }
            engine->with_core([](core& c) { // the store waits for this sync
                c.data.durability.ask_for_sync();
                c.basics.step.again();
            });
        }
    }
}

void joint_changes::before_record_ends() {
    before_record();
    if (std::exchange(record_depends_, false)) record_is_taken_ = false;
    ++records_ended_;
}

// An area that is inside its effects would append its part only after the record has ended.
bool joint_changes::end_record() {
    std::uint64_t before = records_ended_;
    if (!areas_.performs()) store_.end_record_now();
    return records_ended_ != before;
}

// Without space the record waits in memory. The common part waits, too, though its file may have room.
result<void> joint_changes::before_common_runs() {
    if (!syncs_before_common_) return {};
    auto synced = store_.sync_now();
    syncs_before_common_ = !synced;
    return synced;
}

void joint_changes::confirm(const version_vector& common_durable) {
    if (common_durable.covers(depends_on_)) depends_on_ = {};
    store_.confirm(common_durable);
}

// A start judges a record's dependency only if no later record says that it was durable.
result<void> joint_changes::end_dependencies(const version_vector& common_durable) {
    before_record();
    confirm(common_durable);
    if (auto synced = store_.sync_now(); !synced) return synced;
    write_all();
    return store_.sync_now();
}

// ---- changes of others

void joint_changes::on_parts_reported(const change_parts& parts_report, instant now) {
    std::vector<part_place> held = parts_report.parts;
    std::erase_if(held, [this](const part_place& one) { return !areas_.holds(one.area); });
    remember(parts_report.number, held, !parts_report.unsure && !areas_.is_partial());
    known_change& known = known_.at(parts_report.number);
    known.reported_at = now;
    known.all_held = known.all_held || !parts_report.unsure;
    if (areas_.is_partial() && !known.all_held)
        (void)areas_.links().ask_for_parts(parts_report.number);
}

void joint_changes::on_ready(const std::string& area, const part_ready& ready, instant now) {
    waiting_change& change = waiting_[ready.of.number];
    if (change.ready.empty()) change.since = now;
    change.parts = ready.of.parts;
    change.ready[area] = ready.last;
}

// In a long backlog whose other parts never come, each change would wait for the full time. So the wait
// counts from when the peer told of the change, or from the last change that was applied whole, if that is
// later.
void joint_changes::tick(instant now) {
    for (auto at = waiting_.begin(); at != waiting_.end();) {
        auto& [number, change] = *at;
        auto known = known_.find(number);
        bool reported_at = known != known_.end() && known->second.reported_at != instant{};
        instant since =
            reported_at ? std::min(change.since, std::max(known->second.reported_at, last_whole_))
                        : change.since;
        bool whole = is_whole(number, change, now);
        if (!areas_.engine_of("")) return; // the disk failed while an area was opened
        if (!whole && now.ms_since(since) < limits::parts_wait_ms) {
            ++at;
            continue;
        }
        if (whole) last_whole_ = now;
        if (!whole && !change.ready.empty()) {
            const std::string& area = change.ready.begin()->first;
            report_rate_limited(
                areas_, "change.part_missing",
                "change " + to_string(change.ready.begin()->second) + " in " +
                    (area.empty() ? "the common area" : "area '" + area + "'") + " has " +
                    std::to_string(change.parts) + " parts, and not all came within " +
                    std::to_string(limits::parts_wait_ms / 1000) +
                    " s. Those that came are applied; the others are applied when they come");
        }
        auto done = waiting_.extract(at);
        apply(done.key(), done.mapped());
        if (!areas_.engine_of("")) return; // a callback has closed the member
        at = waiting_.upper_bound(done.key());
    }
}

// A full member holds all parts. A partial one holds those that its peers told it of.
bool joint_changes::is_whole(std::uint64_t number, waiting_change& change, instant now) {
    if (change.ready.size() >= change.parts) return true;
    // Until the common area has its first state, no other area is linked.
    if (areas_.engine_of("")->with_core([](core& c) { return c.data.initial_sync.awaits(); }))
        return true;
    if (!known_.contains(number)) return false;
    std::vector<part_place> parts = parts_of(number);
    bool whole = areas_.is_partial() || parts.size() >= change.parts;
    if (areas_.is_partial() && !known_.at(number).all_held && parts.size() < change.parts) {
        if (now >= change.next_question && areas_.links().ask_for_parts(number))
            change.next_question = now.after_ms(parts_question_ms);
        // A link may have ended only for a moment. So the first change of an outage waits for it.
        const bool has_asked = now < change.next_question;
        unaided_since_ = has_asked ? instant::never() : std::min(unaided_since_, now);
        whole = !has_asked && now.ms_since(unaided_since_) >= limits::parts_wait_ms;
        if (whole)
            report_rate_limited(
                areas_, "change.part_missing",
                "no full member is linked that could say whether a change has more parts in the "
                "areas that are held here. Such parts are applied when they come");
    }
    for (const part_place& one : parts)
        whole = (change.ready.contains(one.area) || !is_awaited(one)) && whole;
    return whole;
}

bool joint_changes::is_awaited(const part_place& part) {
    if (!areas_.holds(part.area)) return false;
    auto engine = areas_.open_engine(part.area);
    if (!engine || !*engine || ties_of(*(*engine)).releasing) return false;
    bool lacks = (*engine)->with_core(
        [&](core& c) { return !c.applied().covers(part.last) && !why_stopped(c); });
    if (lacks && !part.area.empty()) areas_.links().link_now(part.area);
    return lacks;
}

// All steps are made in this task of the loop, so the parts get into one record.
void joint_changes::apply(std::uint64_t number, const waiting_change& change) {
    std::vector<std::shared_ptr<driver>> engines; // by name, as transactions lock them
    std::vector<part_place> parts;
    for (const auto& [area, last] : change.ready) {
        parts.push_back({area, last});
        if (auto engine = areas_.engine_of(area)) engines.push_back(std::move(engine));
    }
    remember(number, parts, parts.size() >= change.parts);
    with_all_cores(engines, [&] {
        for (const auto& engine : engines) engine->unlocked_core().links.receiver.take_part(number);
    });
    for (const auto& engine : engines) engine->happened(woken{});
}

} // namespace weft
