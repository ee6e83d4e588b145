#include "replica/links/hello_verdict.hpp"

#include "base/plain_text.hpp"
#include "replica/step/formats.hpp"
#include "replica/storage/mark_store.hpp"

#include <algorithm>

namespace weft {
namespace {

hello_verdict refusal(errc code, std::string why) { return {error{code, std::move(why)}}; }

hello_verdict not_certified(const std::string& name, const std::vector<std::string>& certified) {
    std::string names;
    for (const std::string& one : certified) add_quoted(names, one);
    return refusal(errc::invalid_argument,
                   "it calls itself '" + name + "', and its certificate is for " +
                       (names.empty() ? "no name" : names) +
                       ": a member's name is the common name or a DNS name of its certificate. "
                       "Through a proxy that ends TLS, link by tls+wss:");
}

// Two lists of members are of one cluster if the replicas share a history, or if an operator linked them.
bool is_of_other_cluster(const hello_message& hello, const greeted_replica& here) {
    if (hello.cluster_id == 0 || here.cluster_id == 0 || hello.cluster_id == here.cluster_id)
        return false;
    bool one_history = std::any_of(hello.applied.begin(), hello.applied.end(),
                                   [&](const auto& o) { return here.applied.at(o.origin) > 0; });
    return !one_history && !hello.named && !here.named_the_peer;
}

} // namespace

hello_verdict judge_hello(const hello_message& hello, const session& s,
                          const greeted_replica& here) {
    if (s.open) return refusal(errc::bad_message, "a second Hello");
    if (hello.protocol_min > protocol_version || hello.protocol_max < protocol_version) {
        return refusal(errc::incompatible, "protocol " + std::to_string(hello.protocol_min) +
                                               " to " + std::to_string(hello.protocol_max) +
                                               ", here is " + std::to_string(protocol_version));
    }
    if (hello.name.empty() || hello.id == replica_id{})
        return refusal(errc::bad_message, "a Hello without a name or a replica id");
    if (s.certified &&
        std::find(s.certified->begin(), s.certified->end(), hello.name) == s.certified->end())
        return not_certified(hello.name, *s.certified);
    if (!vector_of(hello.applied).covers(hello.floor))
        return refusal(errc::bad_message,
                       "invalid Hello: its floor is ahead of the changes that it has applied");
    if (hello.cluster != here.cluster) {
        return refusal(errc::wrong_cluster, "it is of cluster '" + hello.cluster + "', here is '" +
                                                std::string(here.cluster) +
                                                "'; check --cluster and the URL");
    }
    if (is_of_other_cluster(hello, here)) {
        return refusal(
            errc::wrong_cluster,
            "'" + hello.name + "' is a member of another cluster (" +
                to_string(replica_id{hello.cluster_id}) + ", here is " +
                to_string(replica_id{here.cluster_id}) +
                "): check the URL. Each side may hold data that the other lacks: compare 'weft "
                "status' at both, and see 'Two clusters do not mix' in docs/topologies.md");
    }
    if (hello.process_nonce == here.nonce) return {.is_own = true};
    if (hello.id == here.id)
        return {two_with_one_id(here.id, "here '" + std::string(here.name) + "', there '" +
                                             hello.name + "'")};
    if (hello.name == here.name) {
        return refusal(errc::invalid_argument, "it has this replica's own name '" + hello.name +
                                                   "'; give each member its own");
    }
    return {};
}

result<std::uint32_t> level_of_peer(const hello_message& hello) {
    const auto own = std::ranges::find(hello.formats, hello.name, &member_format::member);
    if (own != hello.formats.end() && own->level >= peer_level_min &&
        own->level != member_formats::uncounted)
        return own->level;
    return fail(errc::incompatible,
                "'" + hello.name +
                    "' runs a release of weft before 0.6.0, which is too old to link. Upgrade weft "
                    "there, and start it on the same directory: it keeps its data, and then sends "
                    "its changes");
}

two_links judge_links(const hello_message& hello, const session& newer, const session& older,
                      bool older_lives, replica_id own_id) {
    bool same_name = older.name == hello.name;
    bool same_id = older.their_id == hello.id;
    if (!same_name && !same_id) return two_links::unrelated;
    if (!same_id && older_lives) return two_links::name_taken;
    if (!same_id || older.greeting.nonce != hello.process_nonce) return two_links::newer_stays;
    if (same_name && newer.dialed && older.dialed && older.peer != newer.peer)
        return two_links::second_url;
    bool lower_dialed_newer = (newer.dialed ? own_id : hello.id) == std::min(own_id, hello.id);
    return older.dialed != newer.dialed && !lower_dialed_newer ? two_links::older_stays
                                                               : two_links::newer_stays;
}

error two_with_one_id(replica_id id, const std::string& names) {
    return {errc::duplicate_replica,
            "two live replicas have the id " + to_string(id) + " (" + names +
                "): one directory is a copy of the other. Stop one, remove the file identity.weft "
                "from its directory, also one that ends in .enc-…, and start it again: it takes a "
                "new id and keeps its data"};
}

} // namespace weft
