#include "recovery/disk/transfer.hpp"

#include "base/check.hpp"
#include "recovery/disk/numbered_file.hpp"
#include "recovery/disk/snapshot.hpp"
#include "replica/difference/difference_join.hpp"
#include "replica/history/history.hpp"
#include "replica/state/stamp_check.hpp"
#include "replica/state/state_join.hpp"
#include "replica/state/state_release.hpp"

#include <array>
#include <utility>

namespace weft {
namespace {

// How many entries are joined before the loop does other work.
constexpr std::size_t join_entries = 4'000;

std::optional<transfer_ref> parse_transfer_name(std::string_view name) {
    if (name.size() != 63 || !name.starts_with("transfer-") || !name.ends_with(".new")) return {};
    std::array<std::uint64_t, 3> numbers{};
    for (std::size_t i = 0; i < 3; ++i) {
        auto number = parse_hex(name.substr(9 + 17 * i, 16));
        if (!number || (i < 2 && name[25 + 17 * i] != '-')) return std::nullopt;
        numbers[i] = *number;
    }
    return transfer_ref{replica_id{numbers[0]}, {log_index{numbers[1]}, numbers[2]}};
}

class transfer_files final : public transfer_store {
public:
    transfer_files(disk& files, loop& event_loop, std::string cluster,
                   std::optional<staged_transfer> staged, paging pages)
        : files_(files), loop_(event_loop), cluster_(std::move(cluster)), pages_(std::move(pages)),
          staged_(staged) {}

    std::optional<staged_transfer> staged() const override { return staged_; }

    result<void> append(const transfer_ref& what, std::uint64_t offset, byte_view data) override {
        if (job_) return fail(errc::io_failed, "the previous state transfer is still being merged");
        if (offset == 0) {
            if (auto gone = discard(); !gone) return gone;
            auto made = files_.create(transfer_name(what));
            if (!made) return fail(made.error());
            file_ = std::move(*made);
            staged_ = staged_transfer{what, 0};
        }
        WEFT_CHECK(staged_ && staged_->what == what && staged_->bytes == offset);
        if (auto opened = open(); !opened) return opened;
        if (auto written = file_->append(data); !written) {
            (void)file_->truncate(staged_->bytes);
            return written;
        }
        staged_->bytes += data.size();
        return {};
    }

    void join_later(state_image mine, std::function<void(result<joined_state>)> done) override {
        WEFT_CHECK(!job_);
        job_.emplace();
        job_->mine = std::move(mine);
        job_->done = std::move(done);
        go_on([this] { begin(); });
    }

    void join_difference_later(std::shared_ptr<state_difference> found,
                               std::optional<state_image> newer,
                               std::function<void(result<joined_state>)> done) override {
        WEFT_CHECK(!job_);
        job_.emplace();
        job_->mine = newer.value_or(found->mine);
        job_->theirs = found->theirs;
        job_->seen = found->theirs.header.vector();
        job_->done = std::move(done);
        if (!newer) job_->difference = std::move(found);
        job_->stamps.emplace(job_->mine, job_->theirs);
        go_on([this] { check_stamps(); });
    }

    result<void> discard() override {
        if (!staged_) return {};
        file_.reset();
        auto removed = files_.remove(transfer_name(staged_->what));
        if (removed) staged_.reset();
        return removed;
    }

private:
    struct job {
        state_image mine;
        std::function<void(result<joined_state>)> done;
        std::unique_ptr<snapshot_source> source;
        state_image theirs;
        std::function<result<void>(image_part&&)> load; // into `theirs`
        version_vector seen;                            // by them
        std::optional<stamp_check> stamps;
        std::unique_ptr<state_join> join;
        std::shared_ptr<state_difference> difference;
        std::unique_ptr<difference_join> short_join;
    };

    result<void> open() {
        if (file_) return {};
        auto opened = files_.open(transfer_name(staged_->what));
        if (!opened) return fail(opened.error());
        file_ = std::move(*opened);
        return {};
    }

    void go_on(std::function<void()> with) {
        loop_.post([alive = std::weak_ptr(alive_), with = std::move(with)] {
            if (!alive.expired()) with();
        });
    }

    void begin() {
        if (!staged_ || staged_->bytes != staged_->what.snapshot.size) // a piece could not be kept
            return finish(fail(errc::io_failed, "a piece of the state is missing here"));
        if (auto opened = open(); !opened) return finish(fail(opened.error()));
        job_->source = std::make_unique<snapshot_source>(
            *file_, files_.place() + "/" + transfer_name(staged_->what), staged_->what.snapshot.at);
        auto header = job_->source->header(cluster_);
        if (!header) return finish(fail(header.error()));
        job_->theirs.header = std::move(*header);
        job_->seen = job_->theirs.header.vector();
        job_->load = part_loader(job_->theirs.objects, pages_);
        load();
    }

    void load() {
        auto more = job_->source->next([this](image_part&& part) -> result<void> {
            auto good = check_seen(job_->seen, part);
            return good ? job_->load(std::move(part)) : good;
        });
        if (!more) return finish(fail(more.error()));
        if (*more) return go_on([this] { load(); });
        if (auto whole = check_received(job_->theirs); !whole) return finish(fail(whole.error()));
        job_->stamps.emplace(job_->mine, job_->theirs);
        check_stamps();
    }

    void check_stamps() {
        job_->stamps->step(join_entries);
        if (!job_->stamps->done()) return go_on([this] { check_stamps(); });
        if (auto forked = job_->stamps->forked()) {
            return finish(fail(
                errc::dot_reused,
                "the start marks or stamps of replica id " + to_string(*forked) +
                    " in the received state contradict those here: two histories under one id. " +
                    std::string(fork_remedy)));
        }
        begin_join();
    }

    void begin_join() {
        auto header = join_headers(job_->mine.header, job_->theirs.header);
        if (!header) return finish(fail(header.error()));
        if (job_->mine.header.origins.empty()) { // nothing was ever here
            job_->mine.header = std::move(*header);
            return finish_with(std::exchange(job_->theirs.objects, {}), std::nullopt);
        }
        if (job_->difference) {
            job_->short_join = std::make_unique<difference_join>(*job_->difference, pages_);
            job_->mine.header = std::move(*header);
            return join_difference();
        }
        job_->join = std::make_unique<state_join>(
            state_join::side{std::exchange(job_->mine.objects, {}), job_->mine.header.vector()},
            state_join::side{std::exchange(job_->theirs.objects, {}), std::move(job_->seen)},
            state_join::large_entries, pages_);
        job_->mine.header = std::move(*header);
        join();
    }

    void join() {
        job_->join->step(join_entries);
        if (!job_->join->done()) return go_on([this] { join(); });
        finish_with(job_->join->take(), job_->join->changed());
    }

    void join_difference() {
        job_->short_join->step();
        if (job_->short_join->is_busy()) return go_on([this] { join_difference(); });
        finish_with(job_->short_join->take(), job_->short_join->changed());
    }

    void finish_with(keyspace objects, std::optional<std::vector<std::string>> changed) {
        joined_state out;
        out.changed = std::move(changed);
        if (job_->difference)
            out.touched.emplace(job_->difference->keys.begin(), job_->difference->keys.end());
        if (job_->join) out.dropped = job_->join->dropped();
        if (job_->short_join) out.dropped = job_->short_join->dropped();
        out.newest = job_->theirs.header.newest;
        out.image.objects = std::move(objects);
        out.image.header = std::move(job_->mine.header);
        out.image.header.objects = out.image.objects.stored_objects();
        out.image.header.digest = out.image.objects.digest();
        finish(std::move(out));
    }

    void finish(result<joined_state> outcome) {
        auto done = std::move(job_->done);
        for (state_image* one : {&job_->mine, &job_->theirs})
            release_later(loop_, std::move(one->objects));
        if (job_->join) {
            for (keyspace& side : job_->join->take_sides()) release_later(loop_, std::move(side));
        }
        job_.reset();
        done(std::move(outcome));
    }

    disk& files_;
    loop& loop_;
    std::string cluster_;
    paging pages_;
    std::optional<staged_transfer> staged_;
    std::unique_ptr<file> file_;
    std::optional<job> job_;
    std::shared_ptr<bool> alive_ = std::make_shared<bool>(true); // guards what is posted
};

} // namespace

std::string transfer_name(const transfer_ref& what) {
    return "transfer-" + to_string(what.from) + "-" +
           to_hex(static_cast<std::uint64_t>(what.snapshot.at)) + "-" + to_hex(what.snapshot.size) +
           ".new";
}

result<std::unique_ptr<transfer_store>> open_transfers(disk& files, loop& event_loop,
                                                       std::string cluster, paging pages) {
    auto names = files.list();
    if (!names) return fail(names.error());
    std::optional<staged_transfer> staged;
    for (const std::string& name : *names) {
        auto what = parse_transfer_name(name);
        if (!what) continue;
        auto opened = files.open(name);
        if (!opened) return fail(opened.error());
        auto size = (*opened)->size();
        if (!size) return fail(size.error());
        if (!staged && *size > 0 && *size <= what->snapshot.size) {
            staged = staged_transfer{*what, *size};
        } else if (auto removed = files.remove(name); !removed) {
            return fail(removed.error());
        }
    }
    return std::make_unique<transfer_files>(files, event_loop, std::move(cluster), staged,
                                            std::move(pages));
}

} // namespace weft
