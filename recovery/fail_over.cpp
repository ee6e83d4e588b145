#include "recovery/fail_over.hpp"

#include "replica/api/replica.hpp"
#include "replica/api/replica_probe.hpp"
#include "replica/api/weak_replica.hpp"
#include "replica/member/engine_port.hpp"

#include <algorithm>
#include <tuple>

namespace weft {
namespace {

constexpr std::int64_t fail_over_poll_ms = 50;
constexpr std::int64_t proof_ms = 2'000;      // for the primary to answer
constexpr std::int64_t link_again_ms = 5'000; // a voter that is away for so long is not waited for

bool is_reached(const voter_status& one) { return one.self || one.linked || one.relayed; }

bool has_majority(const primary_status& now) {
    return 2 * std::ranges::count_if(now.voters, is_reached) > std::ssize(now.voters);
}

// The map of links may not show the loss of a voter yet.
bool is_away(const member_status& one, const primary_status& now) {
    const auto voter = std::ranges::find(now.voters, one.name, &voter_status::name);
    return one.state == member_state::away || (voter != now.voters.end() && !is_reached(*voter));
}

// Looks at the cluster, takes one step, and looks again. Loop thread only.
class failover_run : public std::enable_shared_from_this<failover_run> {
public:
    using callback = std::function<void(result<fail_over_report>)>;

    failover_run(std::shared_ptr<replica> member, fail_over_options options, callback done)
        : member_(std::move(member)), port_(engine_port::of(*member_)),
          options_(std::move(options)), done_(std::move(done)), began_(port_.now()),
          next_(port_.run().make_timer([this] { shared_from_this()->step(); })),
          limit_(port_.run().make_timer([this] {
              finish(fail(errc::timed_out, "there is no primary there yet: " + obstacle_));
          })) {
        const primary_status now = member_->primary();
        token_ = now.token;
        if (!now.past.empty()) from_ = now.past.front().to;
        for (const member_status& one : member_->cluster().value_or(cluster_status()).members) {
            if (one.name == from_) from_heard_ms_ = one.heard_ms;
        }
        limit_->set(began_.after_ms(options_.timeout_ms));
        next_->set(began_);
    }

private:
    void step() {
        const primary_status now = member_->primary();
        if (proving_ == std::pair(now.token, now.name))
            return next_->set(port_.now().after_ms(fail_over_poll_ms));
        if (std::exchange(proving_, std::nullopt)) ++calls_;
        if (!now.enabled)
            return finish(
                fail(errc::not_found,
                     "this cluster has no primary: 'weft primary enable' has it elect one"));
        const std::vector<member_status> heirs = candidates(now);
        if (heirs.empty())
            return finish(
                fail(errc::not_found, "no voter is " + wanted() +
                                          ": 'weft members' shows the voters and their regions"));
        const bool has_holder = !now.name.empty() && has_majority(now);
        if (has_holder && std::ranges::count(heirs, now.name, &member_status::name) > 0)
            return prove(now);
        const auto there = static_cast<std::size_t>(std::ranges::count_if(
            heirs, [&](const member_status& one) { return !is_away(one, now); }));
        if (there == 0) return wait_for_link("every voter that is " + wanted() + " is away");
        // A vacant role alone does not show a lost majority, so a refusal is followed by a transfer.
        if (options_.majority_is_lost && !has_holder && !has_begun_anew_ &&
            (!has_majority(now) || attempts_++ % 2 == 0))
            return member_->enable_primary(
                now.settings, true, then([](failover_run& self) { self.has_begun_anew_ = true; }));
        if (!has_majority(now))
            return wait_for_link("most voters are away, so nobody can be elected. If they are gone "
                                 "for good, repeat this with --majority-is-lost");
        member_->transfer_primary(heirs[transfers_++ % there].name, now.settings.stop_ms,
                                  then([](failover_run&) {}));
    }

    [[nodiscard]] std::string wanted() const {
        const std::string region =
            options_.to_region.empty() ? "" : " in region '" + options_.to_region + "'";
        if (!options_.to.empty()) return "named '" + options_.to + "'" + region;
        return region.empty() ? "there" : region.substr(1);
    }

    // The best first.
    [[nodiscard]] std::vector<member_status> candidates(const primary_status& now) const {
        std::vector<member_status> out = member_->cluster().value_or(cluster_status()).members;
        std::erase_if(out, [&](const member_status& one) {
            return one.state == member_state::removed ||
                   (options_.majority_is_lost ? one.observer : !one.votes) ||
                   (!options_.to.empty() && one.name != options_.to) ||
                   (!options_.to_region.empty() && one.region != options_.to_region);
        });
        std::ranges::stable_sort(out, std::greater(), [&](const member_status& one) {
            return std::tuple(!is_away(one, now), one.votes, one.priority,
                              one.name == member_->name());
        });
        return out;
    }

    // The holder may be gone, and nobody may have noticed yet.
    void prove(const primary_status& now) {
        if (now.past.empty() || now.past.front().caught_up_ms == 0) {
            obstacle_ = "'" + now.name + "' is elected, and has not caught up";
            return next_->set(port_.now().after_ms(fail_over_poll_ms));
        }
        proving_.emplace(now.token, now.name);
        next_->set(port_.now().after_ms(fail_over_poll_ms));
        auto proved = then([](failover_run& self) { self.finish(self.report()); });
        const std::int64_t wait_ms = proof_ms + now.settings.times.lease_ms();
        if (now.name != member_->name())
            return member_->when_peer(now.name, peer_wait::until_it_gave_all, wait_ms, proved);
        // Voters of 0.6.0 do not confirm, but a lease that has outlasted the wait proves as much.
        member_->confirm_primary(
            now.token, wait_ms,
            [member = weak_replica(*member_), proved](const result<void>& outcome) {
                const auto still = member.lock();
                proved(still && (*still)->primary().here ? result<void>() : outcome);
            });
    }

    void wait_for_link(std::string why) {
        if (std::exchange(obstacle_, std::move(why)) != obstacle_) obstacle_since_ = port_.now();
        if (port_.now().ms_since(obstacle_since_) >= link_again_ms)
            return finish(fail(errc::unreachable, obstacle_));
        next_->set(port_.now().after_ms(fail_over_poll_ms));
    }

    // A replica answers where the application's callbacks run, so this goes back to the loop.
    [[nodiscard]] std::function<void(result<void>)> then(void (*on_success)(failover_run&)) {
        return [weak = weak_from_this(), call = ++calls_, port = std::weak_ptr(port_.shared()),
                on_success](const result<void>& outcome) {
            auto still = port.lock();
            if (!still || still->closed()) return;
            still->run().post([weak, call, on_success, outcome] {
                auto self = weak.lock();
                if (!self || !self->done_ || call != self->calls_) return;
                self->proving_.reset();
                self->next_->set(self->port_.now().after_ms(outcome ? 0 : 4 * fail_over_poll_ms));
                if (outcome) return on_success(*self);
                self->obstacle_ = outcome.error().detail;
            });
        };
    }

    [[nodiscard]] fail_over_report report() const {
        const primary_status now = member_->primary();
        fail_over_report out;
        out.from = from_;
        out.to = now.past.empty() ? now.name : now.past.front().to;
        out.recovery_ms = out.took_ms = port_.now().ms_since(began_);
        for (const member_status& one : member_->cluster().value_or(cluster_status()).members) {
            if (is_away(one, now)) out.away.push_back(one.name);
        }
        add_failovers(now.past, out);
        const recovery_targets targets = port_.targets();
        out.meets_rto =
            targets.rto_s == 0 || std::cmp_less_equal(out.recovery_ms, targets.rto_s * 1'000);
        out.meets_rpo =
            targets.rpo_s == 0 || out.missing_ms.value_or(UINT64_MAX) <= targets.rpo_s * 1'000;
        return out;
    }

    // Those during this call. The one before counts if it has replaced a member that is still away. Its time
    // counts only if this call has found nothing more to do.
    void add_failovers(const std::vector<failover>& past, fail_over_report& to) const {
        for (const failover& one : past) {
            const bool is_earlier = one.token <= token_;
            if (is_earlier && std::ranges::count(to.away, one.from) == 0) return;
            std::uint64_t lost_ms = one.missed_ms;
            if (has_begun_anew_ && one.from == from_ &&
                from_heard_ms_ >= 0) // a new group knows no such time
                lost_ms = std::min(lost_ms, port_.wall_ms() - static_cast<std::uint64_t>(
                                                                  to.took_ms + from_heard_ms_));
            const std::uint64_t served_ms = std::max(one.elected_ms, one.caught_up_ms);
            if (!is_earlier || &one == &past.front()) {
                if (is_earlier) to.from = one.from;
                if (lost_ms != 0 && served_ms > lost_ms)
                    to.recovery_ms =
                        std::max(to.recovery_ms, static_cast<std::int64_t>(served_ms - lost_ms));
            }
            if (one.missing > 0) add_missing(one, lost_ms, to);
            if (is_earlier) return;
        }
    }

    void add_missing(const failover& loss, std::uint64_t lost_ms, fail_over_report& to) const {
        if (std::ranges::count(to.away, loss.from) == 0) to.away.push_back(loss.from); // it hangs
        to.missing_operations += loss.missing;
        const dot last{loss.missing_first.replica, loss.missing_first.counter - 1};
        const std::uint64_t last_ms =
            last.counter == 0 ? 0 : replica_probe(*member_).stamp_of(last).ms();
        if (last_ms == 0) to.missing_ms.reset();
        if (to.missing_ms)
            to.missing_ms = std::max(*to.missing_ms, lost_ms - std::min(last_ms, lost_ms));
    }

    void finish(result<fail_over_report> outcome) {
        next_->cancel();
        limit_->cancel();
        port_.let_go(this);
        if (done_) std::exchange(done_, {})(std::move(outcome));
    }

    std::shared_ptr<replica> member_;
    engine_port& port_;
    fail_over_options options_;
    callback done_;
    instant began_;
    std::unique_ptr<timer> next_;
    std::unique_ptr<timer> limit_;
    std::uint64_t token_ = 0; // at the call, as are the next two
    std::string from_;
    std::int64_t from_heard_ms_ = -1;
    std::optional<std::pair<std::uint64_t, std::string>>
        proving_;             // the token and the name of the holder
    std::uint64_t calls_ = 0; // only the answer to the newest one counts
    std::string obstacle_ = "the voters have not answered";
    instant obstacle_since_;
    std::size_t attempts_ = 0;
    std::size_t transfers_ = 0;
    bool has_begun_anew_ = false;
};

} // namespace

void fail_over(replica& node, const fail_over_options& options,
               std::function<void(result<fail_over_report>)> done) {
    const std::shared_ptr<engine_port> member = engine_port::of(node).shared();
    if (member->closed()) return done(fail(member->why_closed()));
    if (!member->is_common())
        return done(
            fail(errc::invalid_argument, "fail_over takes the whole replica, and not an area"));
    if (options.majority_is_lost && member->options().observes())
        return done(
            fail(errc::invalid_argument, "'" + member->options().name +
                                             "' does not vote, so it cannot begin a new group: do "
                                             "this at a full member that is no observer"));
    member->run().post(
        [member, weak = weak_replica(node), options, done = member->outward(std::move(done))] {
            auto view = member->closed() ? fail(member->why_closed()) : weak.lock();
            if (!view) return done(fail(view.error()));
            member->keep(std::make_shared<failover_run>(std::move(*view), options, done));
        });
}

result<fail_over_report> fail_over(replica& node, const fail_over_options& options) {
    return engine_port::of(node).wait_for<fail_over_report>(
        [&](auto answer) { fail_over(node, options, std::move(answer)); });
}

} // namespace weft
