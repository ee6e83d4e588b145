#include "replica/areas/pending_changes.hpp"

#include "base/check.hpp"
#include "base/reserved_key.hpp"
#include "replica/afresh/void_runs.hpp"
#include "replica/core.hpp"
#include "replica/runtime/driver.hpp"

#include <algorithm>

namespace weft {
namespace {

constexpr std::size_t stretch_bytes = 128U << 10U;

// False for what weft writes by itself: notes, lists of holders, and the removal of expired objects.
bool is_users_change(const change_view& change) {
    for (std::size_t at = 0; at < change.operations.size(); ++at) {
        if (std::size_t end = behind_housekeeping(change.operations, at); end > at) {
            at = end - 1;
            continue;
        }
        const operation& op = change.operations[at];
        const std::string_view key = op.path.front();
        // A revert can look like the removal of expired objects, but it leaves a record.
        if (key == archive_key && op.path.back() == "revert" && op.what == action::write)
            return true;
        if ((!is_reserved(key) || key == attachments_key || key == access_key ||
             key == indexes_key || key == rules_key || key == removed_area_key) &&
            matters(op, false))
            return true;
    }
    return false;
}

// An area's log at one moment, with the runs that are not in its files yet.
class own_runs {
public:
    explicit own_runs(driver& engine) : log_(engine.log()), logged_end_(log_.end()) {
        version_vector skipped;
        engine.with_core([&](core& c) {
            c.data.history.seal();
            skipped = c.links.holders.of_others();
            for (const auto& e : c.applied().above(skipped)) own.advance(e.replica, e.counter);
            confirmed = c.links.holders.of_full().confirmed();
            confirmed.meet(own);
            skipped.join(confirmed);
            has_all = skipped.covers(c.data.history.floor());
            const log_tail& tail = c.data.history.tail();
            for (end = logged_end_; end < tail.end() && tail.holds_bytes_of(end); end = next(end))
                unlogged_.push_back(tail.at(end).bytes);
        });
        first = confirmed == own ? end : log_.seek(skipped);
    }

    // Reads on from the end of `into`, at most up to `until`. Runs that cannot be read are left uncounted.
    void read(pending_stretch& into, log_index until,
              const std::function<void(const change_view&)>& visit = {}) {
        std::vector<shared_bytes> runs;
        if (into.end < logged_end_) {
            runs = log_.read(into.end, stretch_bytes).value_or(runs);
        } else if (into.end < end) {
            runs = {unlogged_[static_cast<std::uint64_t>(into.end) -
                              static_cast<std::uint64_t>(logged_end_)]};
        }
        has_all = has_all && !runs.empty();
        if (runs.empty()) into.end = until;
        for (const shared_bytes& run : runs) {
            if (into.end == until) break;
            into.end = next(into.end);
            add(into, run, visit);
        }
        into.confirmed = confirmed_of(into);
    }
    [[nodiscard]] version_vector confirmed_of(const pending_stretch& stretch) const {
        version_vector out = confirmed;
        out.meet(stretch.own);
        return out;
    }

    version_vector own;
    version_vector confirmed; // of `own`
    bool has_all = true;      // that is not confirmed
    log_index first{};        // no unconfirmed own run is before it
    log_index end{};

private:
    void add(pending_stretch& into, const shared_bytes& run,
             const std::function<void(const change_view&)>& visit) const {
        auto header = read_run_header(run.view);
        into.size_bytes += run.view.size();
        if (!header || own.at(header->origin) == 0 ||
            confirmed.covers({header->origin, header->end - 1}))
            return;
        auto decoded = decode_run(*header, run.view);
        if (!decoded) return;
        into.size_bytes += header->saved_bytes(run.view.size());
        into.own.advance(header->origin, header->end - 1);
        into.operations += header->end - header->first;
        for (const change_view& change : (*decoded)->changes) {
            if (!is_users_change(change)) continue;
            into.weight += change_weight / (header->joint ? header->joint->parts : 1);
            if (visit) visit(change);
        }
    }

    run_log& log_;
    log_index logged_end_;
    std::vector<shared_bytes> unlogged_;
};

} // namespace

bool pending_counter::count(driver& engine, std::int64_t& budget_bytes, area_pending& into) {
    own_runs all(engine);
    if (!all.confirmed.covers(confirmed_)) *this = {};
    for (; !read_.empty() && all.confirmed.covers(read_.front().own); read_.pop_front())
        first_ = read_.front().end;
    all.first = first_ = std::max(first_, all.first);
    confirmed_ = all.confirmed;
    while (!read_.empty() && read_.front().end <= all.first) read_.pop_front();
    // Confirmations come in the order of the log. So they reach only the first stretches of each id.
    version_vector reached;
    for (pending_stretch& one : read_) {
        bool is_touched = std::ranges::any_of(one.own.entries(), [&](const auto& e) {
            return all.confirmed.at(e.replica) >
                   std::max(reached.at(e.replica), one.confirmed.at(e.replica));
        });
        reached.join(one.own);
        if (!is_touched) continue;
        const log_index end = one.end;
        one = {one.first, all.confirmed.covers(one.own) ? end : std::max(one.first, all.first)};
        while (one.end < end) all.read(one, end);
    }
    auto next_run = [&] { return read_.empty() ? all.first : read_.back().end; };
    while (next_run() < all.end && budget_bytes > 0) {
        if (read_.empty() || read_.back().size_bytes >= stretch_bytes)
            read_.push_back({next_run(), next_run()});
        const std::size_t before = read_.back().size_bytes;
        all.read(read_.back(), all.end);
        budget_bytes -= static_cast<std::int64_t>(read_.back().size_bytes - before);
    }
    std::uint64_t operations = 0;
    into.weight = 0;
    for (const pending_stretch& one : read_) {
        operations += one.operations;
        into.weight += one.weight;
    }
    into.is_exact = operations == all.own.operations_beyond(all.confirmed);
    if (engine.options().checks_steps) check_invariants();
    return next_run() >= all.end;
}

void pending_counter::check_invariants() const {
    for (std::size_t at = 0; at < read_.size(); ++at) {
        WEFT_CHECK(at == 0 || read_[at - 1].end == read_[at].first);
        WEFT_CHECK(read_[at].weight <= read_[at].operations * change_weight);
    }
}

bool pending_key_search::read_some(driver& engine) {
    own_runs all(engine);
    if (!end_) end_ = all.end;
    pending_stretch read{.end = std::max(next_, all.first)};
    while (read.end < *end_ && read.size_bytes < 8 * stretch_bytes) {
        all.read(read, *end_, [this](const change_view& change) {
            for (const operation& op : change.operations) add(op.path.front());
        });
    }
    is_exact_ = is_exact_ && all.has_all;
    next_ = read.end;
    return next_ >= *end_;
}

void pending_key_search::add(std::string_view key) {
    if (is_reserved(key) || !key.starts_with(range_.prefix) || key <= range_.after ||
        keys_.contains(key))
        return;
    keys_.emplace(key);
    if (keys_.size() <= range_.limit) return;
    keys_.erase(std::prev(keys_.end()));
    has_more_ = true;
}

pending_page pending_key_search::page() const {
    return {{keys_.begin(), keys_.end()}, has_more_, is_exact_};
}

} // namespace weft
