#include "recovery/disk/volume_replay.hpp"

#include "recovery/disk/envelope.hpp"
#include "recovery/disk/numbered_file.hpp"
#include "recovery/disk/reserved_space.hpp"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

namespace weft {
namespace {

// A writer makes a segment only when the one before is durable, with its roll mark. So only the newest
// segment can be torn.
class volume_replayer {
public:
    volume_replayer(env& environment, const volume_options& options, volume_index& index)
        : environment_(environment), options_(options), index_(index) {}

    // Takes the saved index, so that `run` begins behind it. False if there is none that fits.
    bool resume() {
        auto saved = decode_volume_checkpoint(
            read_file(environment_.files, volume_checkpoint_file).value_or(bytes()), index_);
        if (!saved || saved->cluster != options_.cluster ||
            !options_.common.covers(saved->common) || !fits_segments(*saved, environment_.files))
            return false;
        out_.segments = std::move(saved->segments);
        out_.oldest_needed = saved->oldest_needed;
        out_.next_file = saved->next_file;
        out_.doubted = saved->doubted;
        out_.ends_with_mark = false;
        resumed_ = out_.segments.back();
        proven_ = out_.skipped_end = out_.end = resumed_.end();
        return true;
    }

    result<replayed_volume> run() {
        auto names = environment_.files.list();
        if (!names) return fail(names.error());
        for (const std::string& name : *names) {
            if (auto number = parse_volume_segment_name(name)) numbers_.push_back(*number);
        }
        if (numbers_.empty()) return std::move(out_);
        for (std::size_t i = 1; i < numbers_.size(); ++i) {
            if (numbers_[i] != numbers_[i - 1] + 1) return missing(numbers_[i - 1] + 1);
        }
        for (std::size_t i = 0; i < numbers_.size() && !out_.cut; ++i) {
            if (numbers_[i] < resumed_.number) continue;
            if (auto read = read_segment(numbers_[i]); !read) return fail(read.error());
        }
        if (rolled_ && !out_.cut) cut_roll_mark("is missing");
        if (numbers_.front() > out_.oldest_needed) {
            if (out_.cut)
                return damaged(cut_why_ + "; older segments were removed after that was durable");
            return missing(numbers_.front() - 1);
        }
        const auto& needed =
            out_.segments[static_cast<std::size_t>(out_.oldest_needed - numbers_.front())];
        if (const volume_file* lacking = index_.finish_replay(needed.start))
            return damaged("bytes of the file '" + lacking->name + "' of area '" +
                           *lacking->directory + "' are missing");
        note_checksums();
        if (auto settled = settle(); !settled) return fail(settled.error());
        return std::move(out_);
    }

private:
    result<void> read_segment(std::uint64_t number) {
        if (auto loaded = load(number); !loaded) return loaded;
        at_ = {number, loaded_from_};
        if (loaded_from_ == 0) {
            auto header = parse_volume_header(content_);
            if (!header) return take_bad_header(header.error().detail);
            if (auto taken = take_header(*header); !taken) return taken;
        }
        while (!rest().empty() && !out_.cut && !is_reserved_space(rest())) {
            // The space that was reserved behind the mark can be torn. The cut before the mark takes it away.
            if (rolled_ && number == numbers_.back()) break;
            if (rolled_) return damaged("bytes follow the roll mark");
            auto record = parse_volume_record(at_, rest());
            auto taken =
                record ? take_record(*record) : cut_if_torn("no intact record starts there");
            if (!taken) return taken;
        }
        if (!out_.cut && !rolled_ && number != numbers_.back())
            return damaged("the file ends without a roll mark");
        if (number != numbers_.back()) note_checksums();
        return {};
    }

    // The loaded bytes before and behind `at_`.
    [[nodiscard]] byte_view taken_bytes() const {
        return byte_view(content_).first(static_cast<std::size_t>(at_.offset - loaded_from_));
    }
    [[nodiscard]] byte_view rest() const {
        return byte_view(content_).subspan(taken_bytes().size());
    }

    void note_checksums() {
        block_checksums& written = out_.segments.back().written;
        written = loaded_from_ > 0 ? resumed_.written : block_checksums();
        written.append(taken_bytes());
    }

    result<void> load(std::uint64_t number) {
        auto opened = environment_.files.open(volume_segment_name(number));
        if (!opened) return fail(opened.error());
        auto size = (*opened)->size();
        if (!size) return fail(size.error());
        loaded_from_ = number == resumed_.number ? resumed_.written.size : 0;
        auto read = (*opened)->read_into(std::move(content_), loaded_from_,
                                         static_cast<std::size_t>(*size - loaded_from_));
        if (!read) return fail(read.error());
        content_ = std::move(*read);
        out_.newest = std::move(*opened);
        return {};
    }

    result<void> take_header(const volume_header& header) {
        if (header.version != volume_version) {
            return fail(errc::incompatible,
                        path(at_.segment) + ": volume format " + std::to_string(header.version) +
                            ", this release reads " + std::to_string(volume_version));
        }
        if (header.cluster != options_.cluster) {
            return fail(errc::wrong_cluster, path(at_.segment) + ": the areas of cluster '" +
                                                 header.cluster + "', not of '" + options_.cluster +
                                                 "'");
        }
        if (header.number != at_.segment)
            return damaged("its name and its header give different numbers");
        if (!out_.segments.empty() && header.start != out_.end)
            return damaged("it does not start where the segment before it ends");
        out_.segments.push_back({header.number, header.start});
        out_.next_file = std::max(out_.next_file, header.next_file);
        out_.doubted = header.doubted;
        out_.end = header.start + header.size;
        out_.ends_with_mark = false;
        at_.offset = header.size;
        rolled_ = false;
        return {};
    }

    result<void> take_bad_header(const std::string& why) {
        if (out_.segments.empty() && at_.segment != 0)
            return damaged(why + "; it is the oldest segment");
        volume_header first;
        first.cluster = options_.cluster;
        if (out_.segments.empty() &&
            content_.size() >= encode(first).size() + volume_record_header_bytes)
            return damaged(
                why + "; records follow the header, and the first is written once that is durable");
        if (auto torn = cut_if_torn(why); !torn) return torn;
        if (out_.segments.empty()) {
            out_.segments.push_back({0, 0});
            out_.cut = !content_.empty();
            return {};
        }
        cut_roll_mark("has no header: " + why);
        return load(at_.segment);
    }

    result<void> take_record(const volume_record& record) {
        if (record.durable > out_.end)
            return damaged("an intact record does not continue the volume");
        if (auto parsed = parse_volume_entries(record.payload, entries_); !parsed)
            return damaged(parsed.error().detail);
        proven_ = std::max(proven_, record.durable);
        for (const volume_entry& entry : entries_) {
            if (entry.what != volume_entry::kind::depend || options_.common.covers(entry.operation))
                continue;
            if (auto judged = judge_dependency(entry.operation); !judged || out_.cut) return judged;
        }
        for (const volume_entry& entry : entries_) {
            if (entry.what == volume_entry::kind::cleaned) {
                if (entry.oldest > at_.segment)
                    return damaged("a record marks its own segment as cleaned");
                out_.oldest_needed = std::max(out_.oldest_needed, entry.oldest);
            } else if (entry.what == volume_entry::kind::doubts) {
                out_.doubted = entry.doubted;
            } else if (entry.what != volume_entry::kind::depend) {
                out_.next_file = std::max(out_.next_file, entry.file + 1);
                index_.apply(entry, out_.end + volume_record_header_bytes + entry.end);
            }
        }
        rolled_ = record.kind == volume_record_kind::roll_mark;
        out_.ends_with_mark = record.payload.empty() && record.durable == out_.end;
        out_.end += record.size();
        at_.offset += record.size();
        return {};
    }

    // A record that was durable stays: the common area held the operation then, and has lost it since.
    result<void> judge_dependency(dot lacking) {
        bool first = !marks_ahead_;
        if (auto was_read = read_ahead(); !was_read) return was_read;
        std::string why =
            "a record depends on " + to_string(lacking) + ", which the common area lacks";
        if (*marks_ahead_ <= out_.end) {
            cut(why);
        } else if (first) {
            environment_.events.on({severity::warning, "areas.dependency_lost",
                                    path(at_.segment) + ": byte " + std::to_string(at_.offset) +
                                        ": " + why + "; the record was durable, and stays"});
        }
        return {};
    }

    result<void> cut_if_torn(const std::string& why) {
        if (at_.segment != numbers_.back())
            return damaged(why + "; a later segment proves that it was durable");
        if (auto was_read = read_ahead(); !was_read) return was_read;
        if (*marks_ahead_ > out_.end) {
            return damaged(why + "; the volume was durable up to position " +
                           std::to_string(*marks_ahead_) + ", and this is position " +
                           std::to_string(out_.end));
        }
        cut(why);
        return {};
    }

    // Finds the highest durable mark from here to the end of the volume, once.
    result<void> read_ahead() {
        if (marks_ahead_) return {};
        std::uint64_t highest = highest_volume_mark(out_.end, at_, rest());
        for (std::uint64_t number : numbers_) {
            if (number <= at_.segment) continue;
            auto later = read_file(environment_.files, volume_segment_name(number));
            if (!later) return fail(later.error());
            highest = highest_volume_mark(highest, {number, 0}, *later);
        }
        marks_ahead_ = highest;
        return {};
    }

    void cut(std::string why) {
        out_.cut = true;
        cut_why_ = std::move(why);
    }

    void cut_roll_mark(const std::string& problem) {
        const auto& last = out_.segments.back();
        out_.end -= volume_record_header_bytes;
        at_ = {last.number, out_.end - last.start};
        cut(volume_segment_name(last.number + 1) + " should follow, but " + problem);
    }

    // Later segments go first, the newest first: a crash in between leaves a roll mark without a next
    // segment, and that is a cut, too.
    result<void> settle() {
        for (; numbers_.back() > at_.segment; numbers_.pop_back()) {
            if (auto removed = environment_.files.remove(volume_segment_name(numbers_.back()));
                !removed)
                return removed;
            if (auto synced = environment_.files.sync_directory(); !synced) return synced;
        }
        if (out_.cut) {
            if (auto shortened = out_.newest->truncate(at_.offset + 1); !shortened)
                return shortened;
            environment_.events.on({severity::warning, "areas.tail_cut",
                                    path(at_.segment) + ": cut at byte " +
                                        std::to_string(at_.offset) + ": " + cut_why_});
        } else if (!rest().empty()) { // reserved space
            if (auto shortened = out_.newest->truncate(at_.offset); !shortened) return shortened;
        }
        // After a failed sync of an earlier process, the system writes only bytes that are written again.
        std::uint64_t start = out_.segments.back().start;
        if (std::uint64_t from = std::max(proven_, start) - start; from < at_.offset) {
            byte_view unproven =
                taken_bytes().subspan(static_cast<std::size_t>(from - loaded_from_));
            // A file system that copies on write needs space for that; the sync must be enough there.
            auto written = out_.newest->overwrite(from, unproven);
            if (!written && written.error().code != errc::disk_full) return written;
        }
        if (auto synced = out_.newest->sync(); !synced) return synced;
        return environment_.files.sync_directory();
    }

    [[nodiscard]] std::string path(std::uint64_t number) const {
        return environment_.files.place() + "/" + volume_segment_name(number);
    }
    [[nodiscard]] tl::unexpected<error> damaged(const std::string& why) const {
        return refuse(path(at_.segment) + ": damaged at byte " + std::to_string(at_.offset) + ": " +
                      why);
    }
    [[nodiscard]] tl::unexpected<error> missing(std::uint64_t number) const {
        return refuse(path(number) +
                      ": the file is missing, and no record says that it was cleaned");
    }
    static tl::unexpected<error> refuse(const std::string& what) {
        return fail(errc::log_damaged, what + std::string(damage_remedy));
    }

    env& environment_;
    const volume_options& options_;
    volume_index& index_;
    replayed_volume out_;
    std::vector<std::uint64_t> numbers_; // of the segments on the disk
    volume_place at_;                    // of the next record
    bytes content_;                      // of that segment
    std::uint64_t loaded_from_ = 0;      // the offset at which `content_` begins
    volume_segment resumed_;             // the last one of the checkpoint, as it was then
    std::vector<volume_entry> entries_;
    bool rolled_ = false;      // the last record was a roll mark
    std::uint64_t proven_ = 0; // the highest durable mark of the records that were read
    std::optional<std::uint64_t> marks_ahead_;
    std::string cut_why_;
};

} // namespace

result<replayed_volume> replay_volume(env& environment, const volume_options& options,
                                      volume_index& index) {
    if (options.skipped_bytes_min != UINT64_MAX && !options.copied) {
        if (volume_replayer quick(environment, options, index); quick.resume()) {
            // Only a whole replay may refuse a volume.
            if (auto found = quick.run(); found || found.error().code != errc::log_damaged)
                return found;
        }
        index = volume_index();
    }
    return volume_replayer(environment, options, index).run();
}

} // namespace weft
