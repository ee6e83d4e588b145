#include "recovery/disk/mark_log.hpp"

#include "base/frame.hpp"
#include "recovery/disk/envelope.hpp"
#include "recovery/disk/mark_series.hpp"
#include "recovery/disk/numbered_file.hpp"

#include <algorithm>
#include <deque>
#include <optional>

namespace weft {
namespace {

constexpr std::string_view marks_magic = "weft-mk\n";
constexpr std::uint32_t marks_version = 1;
constexpr std::uint64_t marks_file_bytes = 256U << 10U;

std::string marks_name(std::uint64_t number) { return numbered_name("marks", number); }

class mark_files final : public mark_store {
public:
    mark_files(disk& files, event_sink& events, std::string cluster)
        : files_(files), events_(events), cluster_(std::move(cluster)) {}

    result<void> open(log_index end) {
        auto names = files_.list();
        if (!names) return fail(names.error());
        std::vector<time_mark> kept;
        bool beyond = false;
        for (const std::string& name : *names) {
            auto number = number_in_name("marks", name);
            if (!number) continue;
            next_ = std::max(next_, *number + 1);
            auto all = read_marks(name);
            if (!all) return fail(all.error());
            bool good = !all->empty() && all->back().at <= end && !beyond;
            if (good) {
                parts_.push_back({*number, all->front().at});
                continue;
            }
            beyond = true;
            for (time_mark& mark : *all) {
                if (mark.at <= end) kept.push_back(std::move(mark));
            }
            if (auto removed = files_.remove(name); !removed) return removed;
        }
        if (!parts_.empty()) continue_newest();
        for (const time_mark& mark : kept) add(mark);
        return {};
    }

    void add(const time_mark& mark) override {
        last_read_.reset();
        auto written = write(mark);
        if (written) {
            failed_ = false;
            return;
        }
        newest_.reset(); // its end is unspecified
        if (std::exchange(failed_, true)) return;
        events_.on({severity::warning, "marks.not_written",
                    "a time mark could not be written, so a revert to the next minutes may not "
                    "find its moment: " +
                        to_string(written.error())});
    }

    result<std::vector<time_mark>> read(log_index from, std::size_t most) override {
        if (last_read_ && last_read_->from == from && last_read_->marks.size() < most)
            return last_read_->marks;
        std::vector<time_mark> out;
        for (std::size_t i = 0; i < parts_.size() && out.size() < most; ++i) {
            if (i + 1 < parts_.size() && parts_[i + 1].first < from) continue;
            auto all = read_marks(marks_name(parts_[i].number));
            if (!all) return fail(all.error());
            for (time_mark& mark : *all) {
                if (mark.at >= from && out.size() < most) out.push_back(std::move(mark));
            }
        }
        if (out.size() < std::min(most, remembered_marks_max)) last_read_ = {from, out};
        return out;
    }

    void drop_before(log_index first) override {
        while (parts_.size() > 1 && parts_[1].first <= first) {
            if (!files_.remove(marks_name(parts_.front().number))) return; // or the next time
            last_read_.reset();
            parts_.pop_front();
        }
    }

private:
    struct part {
        std::uint64_t number = 0;
        log_index first{}; // of its first mark
    };
    // All marks from one place on. An idle archiver asks for the same ones in each round.
    struct newest_marks {
        log_index from;
        std::vector<time_mark> marks;
    };
    static constexpr std::size_t remembered_marks_max = 16;
    struct file_end {
        bool is_whole = false;
        std::uint64_t size_bytes = 0;
        mark_series series;
    };

    // A start appends to the newest file, unless its end is damaged.
    void continue_newest() {
        std::string name = marks_name(parts_.back().number);
        file_end end;
        if (!read_marks(name, &end) || !end.is_whole) return;
        auto opened = files_.open(name);
        if (!opened) return;
        newest_ = std::move(*opened);
        series_ = std::move(end.series);
        written_ = end.size_bytes;
    }

    result<void> write(const time_mark& mark) {
        if (!newest_ || written_ >= marks_file_bytes) {
            auto fresh = files_.create(marks_name(next_));
            if (!fresh) return fail(fresh.error());
            parts_.push_back({next_++, mark.at});
            newest_ = std::move(*fresh);
            series_ = {};
            written_ = 0;
            if (auto done = newest_->append(wrap(marks_magic, marks_version, as_bytes(cluster_)));
                !done)
                return done;
        }
        byte_writer body;
        series_.write(body, mark);
        byte_writer record;
        record.u32(static_cast<std::uint32_t>(body.size()));
        record.u32(crc32c(body.view()));
        record.raw(body.view());
        written_ += record.size();
        return newest_->append(record.view());
    }

    // The marks of one file, up to the first that is damaged.
    result<std::vector<time_mark>> read_marks(const std::string& name, file_end* end = nullptr) {
        std::vector<time_mark> out;
        auto content = read_file(files_, name);
        if (!content) return fail(content.error());
        auto opened = unwrap(marks_magic, *content);
        bool ours = opened && opened->version == marks_version && as_text(opened->body) == cluster_;
        if (!ours) return out;
        byte_reader in(byte_view(*content).subspan(opened->size));
        mark_series series;
        while (in.good() && !in.at_end()) {
            std::uint32_t length = in.u32();
            std::uint32_t crc = in.u32();
            byte_view body = in.raw(length);
            if (!in.good() || crc32c(body) != crc) return out;
            byte_reader fields(body);
            time_mark mark = series.read(fields);
            if (!fields.good() || !fields.at_end()) return out;
            out.push_back(std::move(mark));
        }
        if (end != nullptr) *end = {true, content->size(), std::move(series)};
        return out;
    }

    disk& files_;
    event_sink& events_;
    std::string cluster_;
    std::deque<part> parts_;
    std::optional<newest_marks> last_read_;
    std::uint64_t next_ = 1;
    std::unique_ptr<file> newest_;
    mark_series series_;
    std::uint64_t written_ = 0;
    bool failed_ = false;
};

} // namespace

result<std::unique_ptr<mark_store>> open_marks(disk& files, event_sink& events, std::string cluster,
                                               log_index end) {
    auto out = std::make_unique<mark_files>(files, events, std::move(cluster));
    if (auto opened = out->open(end); !opened) return fail(opened.error());
    return out;
}

} // namespace weft
