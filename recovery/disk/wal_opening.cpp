// How a start reads the log. It changes nothing on the disk.
#include "recovery/disk/envelope.hpp"
#include "recovery/disk/log_format.hpp"
#include "recovery/disk/wal.hpp"
#include "replica/state/change_codec.hpp"

#include <algorithm>
#include <utility>

namespace weft {
namespace {

constexpr std::uint64_t replayed_at_once_bytes = 1U << 20U;

struct opened_segment {
    std::unique_ptr<file> handle;
    std::uint64_t size = 0;
    bytes header; // not checked yet, and perhaps with more behind it
};

result<opened_segment> open_with_header(disk& files, const std::string& name) {
    constexpr std::size_t usual_header_bytes = 4096;
    auto opened = files.open(name);
    auto size = opened ? (*opened)->size() : fail(opened.error());
    auto front = size ? (*opened)->read(0, usual_header_bytes) : fail(size.error());
    if (front && front->size() == usual_header_bytes) {
        const std::uint64_t claimed = std::min(claimed_envelope_bytes(*front), *size);
        if (claimed > front->size()) front = (*opened)->read(0, static_cast<std::size_t>(claimed));
    }
    if (!front) return fail(front.error());
    return opened_segment{std::move(*opened), *size, std::move(*front)};
}

} // namespace

result<void> wal::recover(const run_sink& on_run) {
    auto names = files_.list();
    if (!names) return fail(names.error());
    std::erase_if(*names, [](const std::string& name) { return !parse_segment_name(name); });
    names_ = std::move(*names); // sorted, and so by first run
    report_.exists = !names_.empty();

    if (auto skipped = skip_old_segments(); !skipped) return skipped;
    for (std::size_t ordinal = segments_.size(); ordinal < names_.size(); ++ordinal) {
        auto found = replay(ordinal, on_run);
        if (!found) return fail(found.error());
        if (*found) {
            if (auto torn = check_torn_tail(**found); !torn) return torn;
            report_.clean = false;
            break;
        }
        // Of what is read, only what no mark proves yet has to be kept for the start.
        while (unsynced_ + 1 < segments_.size() && segments_[unsynced_ + 1].start <= proven())
            segments_[unsynced_++].unproven.clear();
    }
    if (report_.exists) {
        auto newest = files_.open(names_.back());
        auto facts = newest ? (*newest)->facts() : fail(newest.error());
        if (!facts) return fail(facts.error());
        report_.put_back = facts->written_ns != facts->changed_ns;
    }
    report_.bytes = size_bytes();
    report_.runs = end_ - static_cast<std::uint64_t>(first());
    bool starts_late = !segments_.empty() && first() > options_.from;
    if (starts_late || end() < options_.from) {
        auto number = [](log_index i) { return std::to_string(static_cast<std::uint64_t>(i)); };
        const auto& cut = report_.cut; // what looks torn there is damage, then
        std::string where = path("log");
        if (cut) {
            where = path(cut->file) + ": damaged at byte " + std::to_string(cut->offset) + ": " +
                    cut->why;
        }
        return fail(errc::log_damaged,
                    where + ": the log holds the runs " + number(first()) + " to " + number(end()) +
                        ", and the newest good snapshot needs those from " + number(options_.from) +
                        " on" + std::string(damage_remedy));
    }
    if (position() < options_.durable) { // its end is gone, and left no trace in the log itself
        std::string name = segments_.empty() ? "log" : segments_.back().name;
        return fail(errc::log_damaged,
                    path(name) + ": damaged at byte " +
                        std::to_string(segments_.empty() ? 0 : segments_.back().size) +
                        ": the log ends there, at position " + std::to_string(position()) +
                        ", and " + segment_name(end_) + " is missing, or what followed there; " +
                        identity_proof() + std::string(damage_remedy));
    }
    return check_heads_once();
}

result<void> wal::check_heads_once() {
    return options_.check_heads ? std::exchange(options_.check_heads, nullptr)(last_)
                                : result<void>();
}

// Takes in the segment's header: gives the damage if it has any, else adds the segment.
result<std::optional<wal::damage>> wal::add_found_segment(std::size_t ordinal, byte_view content) {
    const std::string& name = names_[ordinal];
    auto header = parse_segment_header(content);
    if (!header) return damage{ordinal, 0, header.error().detail};
    if (header->version != segment_version) {
        return fail(errc::incompatible,
                    path(name) + ": log format " + std::to_string(header->version) +
                        ", this release reads " + std::to_string(segment_version));
    }
    if (header->cluster != options_.cluster) {
        return fail(errc::wrong_cluster, path(name) + ": the log of cluster '" + header->cluster +
                                             "', not of '" + options_.cluster + "'");
    }
    if (parse_segment_name(name) != header->first) {
        return damage{ordinal, 0, "its name and its header give different first runs"};
    }
    if (ordinal == 0) { // what came before was dropped
        end_ = header->first;
        for (const auto& each : header->origins) last_[each.id] = {each.counter, each.last};
    } else if (header->start != position() || header->first != end_) {
        return damage{ordinal, 0,
                      "it starts at run " + std::to_string(header->first) + ", and " +
                          segments_.back().name + " before it ends at " + std::to_string(end_) +
                          ", byte " + std::to_string(segments_.back().size) + ": " +
                          segment_name(end_) + " is missing, or what followed there"};
    }
    segment added;
    added.name = name;
    added.first = header->first;
    added.start = header->start;
    for (const auto& [id, last] : last_) added.before.set(id, last.counter);
    added.size = header->size;
    segments_.push_back(std::move(added));
    durable_position_ = std::max(durable_position_, header->durable);
    return std::nullopt;
}

// A segment is skipped if the next header continues it exactly, and all of it is known to be durable. Where
// anything is odd, the replay goes on from there, and names it.
result<void> wal::skip_old_segments() {
    if (options_.skipped_bytes_min == UINT64_MAX || names_.size() < 2) return {};
    std::vector<segment> old;
    std::vector<segment_header::origin> origins; // before the last of them
    for (const std::string& name : names_) {
        if (log_index{*parse_segment_name(name)} > options_.from) break;
        auto opened = open_with_header(files_, name);
        if (!opened) return fail(opened.error());
        auto header = parse_segment_header(opened->header);
        if (!header || header->version != segment_version || header->cluster != options_.cluster ||
            parse_segment_name(name) != header->first)
            break;
        if (!old.empty() && (header->start != old.back().start + old.back().size ||
                             header->start > std::max(options_.durable, header->durable)))
            break;
        segment& added = old.emplace_back();
        added.name = name;
        added.first = header->first;
        added.start = header->start;
        for (const auto& each : header->origins) added.before.set(each.id, each.counter);
        added.size = opened->size;
        added.places = {{header->first, header->size}};
        origins = std::move(header->origins);
    }
    if (old.size() < 2 || old.back().start - old.front().start < options_.skipped_bytes_min)
        return {};
    skipped_.end = end_ = old.back().first;
    for (const auto& each : origins) last_[each.id] = {each.counter, each.last};
    old.pop_back();
    segments_ = std::move(old);
    unsynced_ = segments_.size();
    return {};
}

result<std::optional<wal::damage>> wal::replay(std::size_t ordinal, const run_sink& on_run) {
    auto opened = open_with_header(files_, names_[ordinal]);
    if (!opened) return fail(opened.error());
    auto damaged = add_found_segment(ordinal, opened->header);
    if (!damaged || *damaged) return damaged;
    segment& s = segments_.back();
    s.unproven = {{0, shared_bytes(std::move(opened->header))}};
    while (s.size < opened->size) {
        auto next = read_next_record(s, *opened->handle, opened->size);
        if (!next) return fail(next.error());
        if (auto found = parse_record(s.first, s.size, next->view)) {
            if (auto taken = replay_record(*found, *next, on_run); !taken)
                return fail(taken.error());
            continue;
        }
        auto rest = opened->handle->read(s.size, static_cast<std::size_t>(opened->size - s.size));
        if (!rest) return fail(rest.error());
        s.ends_reserved = is_reserved_space(*rest);
        if (s.ends_reserved) break;
        return damage{ordinal, s.size, problem_of(*rest)};
    }
    return std::nullopt;
}

// The bytes behind what is replayed of that segment: at least one record, unless the file ends before.
result<shared_bytes> wal::read_next_record(segment& s, file& from, std::uint64_t file_bytes) {
    for (;;) {
        const piece& last = s.unproven.back();
        const auto at = static_cast<std::size_t>(s.size - last.offset);
        const byte_view rest = last.content.view.subspan(at);
        const std::uint64_t needed = rest.size() < record_header_bytes
                                         ? record_header_bytes
                                         : claimed_bytes(rest.first(record_header_bytes));
        if (needed <= rest.size() || needed > file_bytes - s.size)
            return last.content.part(at, rest.size());
        auto more = from.read(s.size, static_cast<std::size_t>(std::min(
                                          needed + replayed_at_once_bytes, file_bytes - s.size)));
        if (!more) return fail(more.error());
        if (more->size() < needed) return shared_bytes(); // the file has shrunk
        std::erase_if(s.unproven, [&](const piece& one) {
            return s.start + one.offset + one.content.view.size() <= proven();
        });
        s.unproven.push_back({s.size, shared_bytes(std::move(*more))});
    }
}

// `content` begins with that record.
result<void> wal::replay_record(const record& found, const shared_bytes& content,
                                const run_sink& on_run) {
    segment& s = segments_.back();
    auto refuse = [&](errc code, const std::string& why) {
        return fail(code, path(s.name) + ": intact record at byte " + std::to_string(s.size) + why);
    };
    if (found.index != end_ || found.durable > position())
        return refuse(errc::log_damaged, " does not continue the log");
    report_.clean = found.kind == record_kind::end_mark;
    durable_position_ = std::max(durable_position_, found.durable);
    if (found.kind == record_kind::run) {
        auto header = read_run_header(found.payload);
        if (!header) {
            bool newer = header.error().code == errc::incompatible;
            return refuse(newer ? errc::incompatible : errc::log_damaged,
                          ": " + header.error().detail);
        }
        auto run = content.part(record_header_bytes, found.payload.size());
        if (end() >= options_.from) {
            if (auto fits = check_heads_once(); !fits) return fits;
            if (auto taken = on_run(end(), run); !taken)
                return refuse(taken.error().code, ": " + taken.error().detail);
        }
        note_run(*header, s.size, run.view);
    }
    s.size += found.size;
    return {};
}

std::string wal::identity_proof() const {
    return "the log was durable up to position " + std::to_string(options_.durable) +
           ", as the identity states, and this is position " + std::to_string(position());
}

// Torn tail or damage? All that is intact ends at position(). If anything intact behind it says
// that the log had been durable beyond, durable data is lost, and nothing is touched.
result<void> wal::check_torn_tail(const damage& found) {
    const std::string& name = names_[found.ordinal];
    const auto whole = read_file(files_, name);
    if (!whole) return fail(whole.error());
    byte_view content = *whole;
    auto refuse = [&](const std::string& proof) {
        return fail(errc::log_damaged, path(name) + ": damaged at byte " +
                                           std::to_string(found.offset) + ": " + found.what + "; " +
                                           proof + std::string(damage_remedy));
    };
    if (segments_.empty() && parse_segment_name(name) != 0) {
        return refuse("it is the oldest segment, and earlier ones were dropped");
    }
    if (position() < options_.durable) return refuse(identity_proof());
    if (segments_.empty() && content.size() > encode(header()).size())
        return refuse("records follow the header, and the first is written once that is durable");
    log_cut cut{name, found.offset, content.size() - found.offset, found.what};
    bytes later;
    for (std::size_t ordinal = found.ordinal; ordinal < names_.size(); ++ordinal) {
        std::size_t offset = static_cast<std::size_t>(found.offset);
        std::optional<std::uint64_t> proof;
        if (ordinal > found.ordinal) {
            auto read = read_file(files_, names_[ordinal]);
            if (!read) return fail(read.error());
            later = std::move(*read);
            content = later;
            offset = 0;
            cut.bytes += content.size();
        }
        auto header = parse_segment_header(content);
        if (offset == 0 && header && header->durable > position()) proof = header->durable;
        auto first = parse_segment_name(names_[ordinal]);
        if (!proof) proof = mark_beyond(position(), *first, content, offset);
        if (proof) {
            return refuse("the log was durable up to position " + std::to_string(*proof) + ", as " +
                          names_[ordinal] + " states, and this is position " +
                          std::to_string(position()));
        }
    }
    // A segment of which not even the header was begun held nothing.
    if (cut.bytes > 0) report_.cut = std::move(cut);
    return {};
}

} // namespace weft
