#include "tests/election/raft_group.hpp"

#include <algorithm>

namespace weft {

raft_group::raft_group(std::size_t voters, std::uint64_t seed)
    : random_(seed), now_{1'000'000'000} {
    nodes_.resize(voters);
    hard_state first;
    first.group = first.term = 1'000;
    for (std::size_t i = 0; i < voters; ++i)
        first.newest.voters.push_back({id(i), std::string(1, static_cast<char>('a' + i))});
    for (std::size_t i = 0; i < voters; ++i) {
        nodes_[i].disk = first;
        nodes_[i].disk.self = id(i);
        start(i);
    }
}

void raft_group::at_us(std::int64_t delay_us, std::function<void()> then) {
    events_.emplace(std::pair(now_.ns + delay_us * 1'000, next_event_++), std::move(then));
}

bool raft_group::run_until(const std::function<bool()>& reached, std::int64_t ms_max) {
    instant end = now_.after_ms(ms_max);
    while (!reached()) {
        if (events_.empty() || events_.begin()->first.first > end.ns) {
            now_ = end;
            return reached();
        }
        auto next = events_.extract(events_.begin());
        now_.ns = next.key().first;
        next.mapped()();
    }
    return true;
}

void raft_group::run_ms(std::int64_t ms) {
    (void)run_until([] { return false; }, ms);
}

bool raft_group::linked(std::size_t one, std::size_t other) const {
    return nodes_[one].voter && nodes_[other].voter &&
           !closed_.contains({std::min(one, other), std::max(one, other)});
}

void raft_group::notify_links(std::size_t which) {
    if (!nodes_[which].voter) return;
    std::set<voter_id> there;
    for (std::size_t i = 0; i < size(); ++i) {
        if (i != which && linked(which, i)) there.insert(id(i));
    }
    auto notify_voter = [this, which, there] {
        nodes_[which].voter->linked_with(there, now_);
        act(which);
    };
    if (nodes_[which].paused) {
        nodes_[which].later.emplace_back(notify_voter);
    } else {
        notify_voter();
    }
}

void raft_group::start(std::size_t which) {
    node& one = nodes_[which];
    if (one.voter) return;
    ++one.life;
    one.paused = one.hangs = false;
    one.later.clear();
    one.woken_at = instant::never();
    one.voter = std::make_unique<raft>(random_.next());
    if (one.disk.term < one.promised_term)
        problems_.push_back("a voter forgot the term " + std::to_string(one.promised_term));
    one.voter->start(one.disk, now_);
    for (std::size_t i = 0; i < size(); ++i) notify_links(i);
}

// Without power nobody is notified that the links are gone, until their silence is noticed.
void raft_group::kill(std::size_t which, bool power_lost) {
    if (!nodes_[which].voter) return;
    nodes_[which].voter.reset();
    at_us(power_lost ? 5'000'000 : 200, [this] {
        for (std::size_t i = 0; i < size(); ++i) notify_links(i);
    });
}

void raft_group::pause(std::size_t which, bool paused) {
    node& one = nodes_[which];
    if (!one.voter || one.paused == paused) return;
    one.paused = paused;
    if (paused) return;
    act(which); // its timer is first, then what came
    for (auto& each : std::exchange(one.later, {})) each();
}

void raft_group::cut(std::size_t from, std::size_t to, bool cut) {
    if (cut) {
        cuts_.insert({from, to});
    } else {
        cuts_.erase({from, to});
    }
}

void raft_group::close_link(std::size_t one, std::size_t other) {
    std::pair link{std::min(one, other), std::max(one, other)};
    closed_.insert(link);
    notify_links(one);
    notify_links(other);
    at_us(random_.between(1'000, 300'000), [this, link] {
        closed_.erase(link);
        notify_links(link.first);
        notify_links(link.second);
    });
}

void raft_group::hang_disk(std::size_t which, bool hangs) {
    node& one = nodes_[which];
    if (!one.voter || one.hangs == hangs) return;
    one.hangs = hangs;
    if (!hangs && !one.paused) {
        for (auto& each : std::exchange(one.later, {})) each();
    }
}

void raft_group::deliver(std::size_t from, const raft_message& sent) {
    auto to = static_cast<std::size_t>(sent.to) - 1;
    if (!linked(from, to)) return;
    std::uint64_t life = nodes_[to].life;
    std::uint64_t sender = nodes_[from].life;
    auto arrive = [this, from, to, life, sender, sent] {
        bool lost = !linked(from, to) || nodes_[to].life != life || nodes_[from].life != sender ||
                    cuts_.contains({from, to});
        if (lost) return;
        auto take = [this, to, life, sent] {
            if (nodes_[to].life != life || !nodes_[to].voter) return;
            nodes_[to].voter->take(sent, now_);
            act(to);
        };
        if (nodes_[to].paused) {
            nodes_[to].later.emplace_back(take);
        } else {
            take();
        }
    };
    at_us(random_.between(50, 2'000), arrive);
    if (random_.chance(0.01)) at_us(random_.between(50, 50'000), arrive);
}

void raft_group::store(std::size_t which, std::uint64_t version, const hard_state& what) {
    std::uint64_t life = nodes_[which].life;
    at_us(random_.between(100, 8'000), [this, which, life, version, what] {
        node& one = nodes_[which];
        if (one.life != life) return;
        if (!one.voter) { // it died while this was written
            if (random_.chance(0.5)) one.disk = what;
            return;
        }
        auto done = [this, which, life, version, what] {
            node& now_there = nodes_[which];
            if (now_there.life != life || !now_there.voter) return;
            now_there.disk = what;
            now_there.voter->stored(version, now_);
            act(which);
        };
        if (one.paused || one.hangs) {
            one.later.emplace_back(done);
        } else {
            done();
        }
    });
}

void raft_group::act(std::size_t which) {
    node& one = nodes_[which];
    if (!one.voter || one.paused) return;
    one.voter->tick(now_);
    for (bool more = true; more;) {
        raft::output out = one.voter->take_output();
        for (const raft_message& sent : out.send) {
            bool promises = sent.granted && sent.what != raft_step::pre_vote;
            if (promises) one.promised_term = std::max(one.promised_term, sent.term);
            deliver(which, sent);
        }
        if (out.store) store(which, out.store->first, out.store->second);
        check(which);
        more = one.voter->may_propose();
        if (more) {
            entry_place before = one.voter->state().newest.at;
            propose(which);
            more = one.voter->state().newest.at != before;
        }
    }
    instant next = std::max(one.voter->deadline(), instant{now_.ns + 1'000});
    if (next == instant::never() || next >= one.woken_at) return;
    one.woken_at = next;
    at_us((next.ns - now_.ns) / 1'000 + 1, [this, which, life = one.life] {
        node& there = nodes_[which];
        if (there.life != life) return;
        there.woken_at = instant::never();
        act(which);
    });
}

// Each entry continues what the one before says, so that a lost one shows.
void raft_group::propose(std::size_t which) {
    raft& leads = *nodes_[which].voter;
    const raft_entry& newest = leads.state().newest;
    if (newest.at.term < leads.state().term) {
        leads.propose(newest.content + "<" + std::to_string(leads.state().term) + ">",
                      newest.voters, now_);
        return;
    }
    std::vector<voter> voters = newest.voters;
    if (!wanted_.empty()) {
        for (std::size_t i = 0; i < size() && voters == newest.voters; ++i) {
            voter one{id(i), std::string(1, static_cast<char>('a' + i))};
            bool there = newest.has(one.id);
            if (wanted_.contains(i) && !there) voters.push_back(one);
            if (!wanted_.contains(i) && there && i != which) std::erase(voters, one);
        }
    }
    std::string more = std::exchange(pending_, {});
    if (more.empty() && voters == newest.voters) return;
    leads.propose(newest.content + more, std::move(voters), now_);
}

bool raft_group::append(const std::string& what) {
    auto leads = leader();
    if (!leads || !pending_.empty()) return false;
    pending_ = what;
    act(*leads);
    return true;
}

void raft_group::check(std::size_t which) {
    const raft& one = *nodes_[which].voter;
    const hard_state& mine = one.state();
    if (one.leads()) {
        auto [leader_of_term, fresh] = leaders_.emplace(mine.term, which);
        if (!fresh && leader_of_term->second != which)
            problems_.push_back("two leaders of term " + std::to_string(mine.term));
    }
    if (!one.committed() || mine.newest.content.empty()) return;
    const std::string& now_committed = mine.newest.content;
    bool continues = now_committed.starts_with(committed_);
    if (!continues && !committed_.starts_with(now_committed))
        problems_.push_back("committed was '" + committed_ + "', and then '" + now_committed + "'");
    if (continues) committed_ = now_committed;
}

std::optional<std::size_t> raft_group::leader() const {
    std::optional<std::size_t> out;
    for (std::size_t i = 0; i < size(); ++i) {
        if (!up(i) || !at(i).has_lease()) continue;
        if (!out || at(i).state().term > at(*out).state().term) out = i;
    }
    return out;
}

void raft_group::one_fault() {
    auto any = [this] { return static_cast<std::size_t>(random_.below(size())); };
    std::size_t a = any();
    std::size_t b = any();
    auto leads = leader();
    std::size_t preferred = leads && random_.chance(0.6) ? *leads : a;
    switch (random_.below(11)) {
        case 0:
        case 1:
            kill(preferred, random_.chance(0.4));
            at_us(random_.between(1'000, 4'000'000), [this, preferred] { start(preferred); });
            break;
        case 9:
        case 10: // one after the other, in the middle of an election, and back at once
            kill(preferred, false);
            at_us(random_.between(1'000, 200'000), [this, preferred] { start(preferred); });
            for (int more = 0; more < 3; ++more) {
                at_us(random_.between(100, 60'000), [this, next = any()] {
                    kill(next, true);
                    at_us(random_.between(10, 5'000), [this, next] { start(next); });
                });
            }
            break;
        case 2:
            pause(preferred, true);
            at_us(random_.between(1'000, 5'000'000),
                  [this, preferred] { pause(preferred, false); });
            break;
        case 3:
            hang_disk(preferred, true);
            at_us(random_.between(1'000, 5'000'000),
                  [this, preferred] { hang_disk(preferred, false); });
            break;
        case 4:
            if (a != b) close_link(a, b);
            break;
        case 5: {
            if (a == b) break;
            bool both = random_.chance(0.5);
            cut(a, b, true);
            if (both) cut(b, a, true);
            at_us(random_.between(1'000, 6'000'000), [this, a, b] {
                cut(a, b, false);
                cut(b, a, false);
            });
            break;
        }
        case 6: (void)append(std::string(1, static_cast<char>('a' + random_.below(26)))); break;
        case 7: {
            if (!leads) break;
            if (random_.chance(0.5)) {
                at(*leads).hand_over(id(a), now_);
            } else {
                at(*leads).name_successors({id(a), id(b)});
                at(*leads).resign(now_);
            }
            act(*leads);
            break;
        }
        default: {
            std::set<std::size_t> all;
            for (std::size_t i = 0; i < size(); ++i) {
                if (random_.chance(0.7)) all.insert(i);
            }
            if (all.size() > 1) want_voters(std::move(all));
        }
    }
}

void raft_group::run_with_faults(std::int64_t ms) {
    instant end = now_.after_ms(ms);
    while (now_ < end && problems_.empty()) {
        run_ms(random_.between(1, 1'500));
        one_fault();
    }
}

void raft_group::heal() {
    cuts_.clear();
    for (std::size_t i = 0; i < size(); ++i) {
        start(i);
        pause(i, false);
        hang_disk(i, false);
    }
}

} // namespace weft
