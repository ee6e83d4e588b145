#include "replica/primary/voter_links.hpp"

#include <algorithm>
#include <utility>

namespace weft {

void voter_links::refresh() {
    std::erase_if(announced_, [this](const auto& e) { return !cluster_.is_linked(e.first); });
    announce();
}

// Once this replica is wanted as a voter, it sends the id of its voter once on each link.
void voter_links::announce() {
    if (cluster_.copy.group == 0 || cluster_.copy.off ||
        !cluster_.wants_as_voter(context_.self())) {
        announced_to_.clear();
        return;
    }
    std::set<session_id> there;
    for (const linked_member& one : cluster_.links) {
        there.insert(one.session);
        if (!one.elects || !announced_to_.insert(one.session).second) continue;
        raft_message hello;
        hello.what = raft_step::announce;
        hello.group = cluster_.copy.group;
        hello.from = raft_.state().self;
        context_.add(send_raft{one.session, std::move(hello)});
    }
    std::erase_if(announced_to_, [&](session_id id) { return !there.contains(id); });
}

bool voter_links::note_sender(const raft_received& got) {
    auto link = std::ranges::find_if(cluster_.links, [&](const linked_member& one) {
        return one.session == got.session || one.replaced == got.session;
    });
    if (link == cluster_.links.end()) return false; // its Hello was refused, or its link is over
    names_[got.what.from] = link->name;
    if (got.what.what == raft_step::announce) announced_[link->name] = got.what.from;
    return true;
}

const linked_member* voter_links::link_to(voter_id id) const {
    if (auto name = names_.find(id); name != names_.end()) return cluster_.link_with(name->second);
    const std::vector<voter>& voters = raft_.state().newest.voters;
    auto listed = std::ranges::find(voters, id, &voter::id);
    return listed == voters.end() ? nullptr : cluster_.link_with(listed->member);
}

void voter_links::send(std::vector<raft_message> messages, std::uint32_t load) {
    for (raft_message& one : messages) {
        const linked_member* link = link_to(one.to);
        if (link == nullptr) continue;
        one.operation = cluster_.last_operation;
        one.load = load;
        one.fitness = context_.fitness.level;
        context_.add(send_raft{link->session, std::move(one)});
    }
}

std::set<voter_id> voter_links::linked() const {
    std::set<voter_id> out;
    for (const linked_member& one : cluster_.links) {
        for (const voter& v : raft_.state().newest.voters) {
            if (v.member == one.name) out.insert(v.id);
        }
        for (const auto& [id, name] : names_) {
            if (name == one.name) out.insert(id);
        }
    }
    return out;
}

std::vector<voter> voter_links::available() const {
    std::vector<voter> out;
    for (const linked_member& one : cluster_.links) {
        auto id = announced_.find(one.name);
        if (one.caught_up && id != announced_.end()) out.push_back({id->second, one.name});
    }
    return out;
}

} // namespace weft
