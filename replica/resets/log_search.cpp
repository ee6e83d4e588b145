#include "replica/resets/log_search.hpp"

#include "replica/core.hpp"
#include "replica/runtime/driver.hpp"

#include <algorithm>
#include <map>

namespace weft {
namespace {

constexpr std::size_t searched_at_once_bytes = 1U << 20U;

class log_search : public std::enable_shared_from_this<log_search> {
public:
    log_search(driver& engine, compare_log asked)
        : engine_(engine.weak_from_this()), asked_(std::move(asked)) {}

    void later(driver& engine) {
        engine.run().post([self = shared_from_this()] {
            if (auto still = self->engine_.lock(); still && !still->closed()) self->go_on(*still);
        });
    }

private:
    void begin(const core& c) {
        const history& kept = c.data.history;
        applied_ = kept.applied();
        for (const origin_state& point : asked_.points) {
            findings_.push_back(kept.find(point, 0));
            if (findings_.back() != finding::dropped) continue;
            open_.emplace(dot{point.origin, point.counter}, findings_.size() - 1);
            if (!kept.floor().covers({point.origin, point.counter})) continue;
            dropped_.insert(point.origin);
            const stamped_dot& newest = kept.origins().at(point.origin).newest;
            if (newest.at.counter >= kept.floor().at(point.origin))
                stamps_.set(point.origin, newest.stamp.raw);
        }
        floor_ = kept.floor();
    }

    void go_on(driver& engine) {
        run_log& log = engine.log();
        bool is_first = !std::exchange(begun_, true);
        if (is_first) engine.with_core([&](core& c) { begin(c); });
        version_vector passed = applied_;
        for (auto one = open_.rbegin(); one != open_.rend(); ++one)
            passed.set(one->first.replica, one->first.counter - 1);
        at_ = std::max({at_, log.first(), log.seek(passed)});
        if (!open_.empty() && at_ < log.end()) {
            auto runs = log.read(at_, searched_at_once_bytes);
            if (!runs) return engine.storage().on_unreadable_log(asked_.session, runs.error());
            for (const shared_bytes& run : *runs) {
                if (auto header = read_run_header(run.view)) take(*header, run);
                at_ = next(at_);
            }
            return later(engine);
        }
        engine.with_core(
            [&](core& c) { c.on_compared(asked_, std::move(findings_), std::move(stamps_)); });
    }

    void take(const run_header& header, const shared_bytes& run) {
        if (header.first > floor_.at(header.origin) && dropped_.erase(header.origin) > 0)
            stamps_.set(header.origin, header.oldest.raw); // no later than the newest
        auto one = open_.lower_bound({header.origin, 0});
        for (; one != open_.end() && one->first < dot{header.origin, header.end};
             one = open_.erase(one)) {
            const origin_state& point = asked_.points[one->second];
            if (point.counter + 1 < header.first) continue; // it stays `dropped`
            bool same = point.counter < header.first
                            ? header.previous == point.last
                            : point.counter + 1 == header.end && hash_of(run.view) == point.last;
            findings_[one->second] = same ? finding::same : finding::differs;
        }
    }

    std::weak_ptr<driver> engine_;
    compare_log asked_;
    bool begun_ = false;
    log_index at_{};
    version_vector applied_;
    version_vector floor_;
    std::multimap<dot, std::size_t> open_; // points that are not decided yet, with their index
    std::set<replica_id> dropped_;         // origins with points before the log, and no run since
    std::vector<finding> findings_;
    version_vector stamps_;
};

} // namespace

void search_log(driver& engine, compare_log asked) {
    std::make_shared<log_search>(engine, std::move(asked))->later(engine);
}

result<std::optional<shared_bytes>> logged_run_with(driver& engine, dot operation) {
    auto has_it = [&](const auto& run) {
        return run.origin == operation.replica && run.first <= operation.counter &&
               operation.counter < run.end;
    };
    std::optional<shared_bytes> found;
    version_vector passed;
    bool may_be_on_disk = engine.with_core([&](core& c) {
        const history& kept = c.data.history;
        passed = kept.applied();
        if (!passed.covers(operation) || kept.floor().covers(operation)) return false;
        for (log_index at = kept.tail().end(); !found && at > kept.tail().begin();) {
            at = previous(at);
            if (!kept.tail().holds_bytes_of(at)) break;
            if (has_it(kept.tail().at(at))) found = kept.tail().at(at).bytes;
        }
        return !found;
    });
    if (!may_be_on_disk) return found;
    passed.set(operation.replica, operation.counter - 1);
    run_log& log = engine.log();
    for (log_index at = std::max(log.first(), log.seek(passed)); at < log.end();) {
        auto runs = log.read(at, searched_at_once_bytes);
        if (!runs) return fail(runs.error());
        for (const shared_bytes& run : *runs) {
            if (auto header = read_run_header(run.view); header && has_it(*header)) return run;
            at = next(at);
        }
    }
    return std::nullopt;
}

} // namespace weft
