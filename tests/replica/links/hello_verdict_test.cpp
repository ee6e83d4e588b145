#include "replica/links/hello_verdict.hpp"
#include "tests/replica/engine.hpp"

// Every verdict on a Hello, and on two links with one member.
using namespace weft;
using namespace weft::tests;

namespace {

// Replica 20, 'b', says a Hello that is in order to replica 10, 'a'.
struct said_hello {
    hello_message hello = hello_of("b", replica_id{20});
    session on;
    version_vector applied{{replica_id{30}, 1}};
    greeted_replica here{"weft", 5, "a", replica_id{10}, 1, applied};
};

// Replica 20, 'b', says Hello on a second link. Its first link is open, and it dialed both.
struct second_link {
    hello_message hello = hello_of("b", replica_id{20});
    session newer;
    session older;
    bool older_lives = true;
    replica_id here{10};

    second_link() {
        older.open = true;
        older.name = hello.name;
        older.their_id = hello.id;
        older.greeting.nonce = hello.process_nonce;
    }
    [[nodiscard]] two_links judged() const {
        return judge_links(hello, newer, older, older_lives, here);
    }
};

} // namespace

BOOST_AUTO_TEST_SUITE(hello_verdict_test)

BOOST_AUTO_TEST_CASE(a_hello_is_taken_or_refused_with_its_reason) {
    struct row {
        const char* what;
        void (*differs)(said_hello&);
        std::optional<errc> refused = {};
        const char* says = "";
        bool is_own = false;
    };
    using certificate = std::vector<std::string>;
    const std::vector<row> table{
        {"in order", [](said_hello&) {}},
        {"on an open session", [](said_hello& s) { s.on.open = true; }, errc::bad_message,
         "second Hello"},
        {"only newer protocols",
         [](said_hello& s) { s.hello.protocol_min = s.hello.protocol_max = protocol_version + 1; },
         errc::incompatible, "protocol"},
        {"only older protocols",
         [](said_hello& s) { s.hello.protocol_min = s.hello.protocol_max = protocol_version - 1; },
         errc::incompatible, "protocol"},
        {"newer protocols, too",
         [](said_hello& s) { s.hello.protocol_max = protocol_version + 1; }},
        {"no name", [](said_hello& s) { s.hello.name.clear(); }, errc::bad_message,
         "without a name"},
        {"no id", [](said_hello& s) { s.hello.id = {}; }, errc::bad_message, "or a replica id"},
        {"a certified name", [](said_hello& s) { s.on.certified = certificate{"x", "b"}; }},
        {"a certificate for others", [](said_hello& s) { s.on.certified = certificate{"x", "y"}; },
         errc::invalid_argument, "is for 'x', 'y'"},
        {"a certificate without names", [](said_hello& s) { s.on.certified = certificate{}; },
         errc::invalid_argument, "is for no name"},
        {"a floor above its vector", [](said_hello& s) { s.hello.floor.set(replica_id{30}, 1); },
         errc::bad_message, "its floor is ahead"},
        {"another name of the cluster", [](said_hello& s) { s.hello.cluster = "other"; },
         errc::wrong_cluster, "cluster 'other'"},
        {"the same list", [](said_hello& s) { s.hello.cluster_id = 5; }},
        {"another list", [](said_hello& s) { s.hello.cluster_id = 6; }, errc::wrong_cluster,
         "another cluster"},
        {"a list, and none here",
         [](said_hello& s) {
             s.hello.cluster_id = 6;
             s.here.cluster_id = 0;
         }},
        {"another list, and a shared history",
         [](said_hello& s) {
             s.hello.cluster_id = 6;
             s.hello.applied = {{replica_id{30}, 2, {}}};
         }},
        {"another list, and named there",
         [](said_hello& s) {
             s.hello.cluster_id = 6;
             s.hello.named = true;
         }},
        {"another list, and named here",
         [](said_hello& s) {
             s.hello.cluster_id = 6;
             s.here.named_the_peer = true;
         }},
        {"of this process",
         [](said_hello& s) {
             s.hello = hello_of("a", s.here.id);
             s.hello.process_nonce = s.here.nonce;
         },
         std::nullopt, "", true},
        {"this replica's id", [](said_hello& s) { s.hello.id = s.here.id; },
         errc::duplicate_replica, "here 'a', there 'b'"},
        {"this replica's name", [](said_hello& s) { s.hello.name = "a"; }, errc::invalid_argument,
         "own name"},
    };
    for (const row& one : table) {
        BOOST_TEST_INFO_SCOPE(one.what);
        said_hello said;
        one.differs(said);
        hello_verdict verdict = judge_hello(said.hello, said.on, said.here);
        BOOST_TEST(verdict.is_own == one.is_own);
        BOOST_TEST(verdict.refused.has_value() == one.refused.has_value());
        if (!verdict.refused) continue;
        BOOST_TEST((verdict.refused->code == one.refused));
        BOOST_TEST(verdict.refused->detail.find(one.says) != std::string::npos,
                   verdict.refused->detail);
    }
}

BOOST_AUTO_TEST_CASE(a_second_link_is_judged_by_who_is_there_and_who_dialed) {
    struct row {
        const char* what;
        void (*differs)(second_link&);
        two_links outcome;
    };
    const std::vector<row> table{
        {"another member", [](second_link& s) { s.hello = hello_of("c", replica_id{30}); },
         two_links::unrelated},
        {"the name of a live replica", [](second_link& s) { s.hello.id = replica_id{21}; },
         two_links::name_taken},
        {"the name of a silent replica",
         [](second_link& s) {
             s.hello.id = replica_id{21};
             s.older_lives = false;
         },
         two_links::newer_stays},
        {"the peer dialed both", [](second_link&) {}, two_links::newer_stays},
        {"this side dialed one URL twice",
         [](second_link& s) {
             s.older.dialed = s.newer.dialed = true;
             s.older.peer = s.newer.peer = peer_id{0};
         },
         two_links::newer_stays},
        {"this side dialed two URLs",
         [](second_link& s) {
             s.older.dialed = s.newer.dialed = true;
             s.older.peer = peer_id{0};
             s.newer.peer = peer_id{1};
         },
         two_links::second_url},
        {"the lower id dialed the older", [](second_link& s) { s.older.dialed = true; },
         two_links::older_stays},
        {"the lower id dialed the newer", [](second_link& s) { s.newer.dialed = true; },
         two_links::newer_stays},
        {"the lower id dialed the older, and the peer was restarted",
         [](second_link& s) {
             s.older.dialed = true;
             ++s.hello.process_nonce;
         },
         two_links::newer_stays},
    };
    for (const row& one : table) {
        second_link links;
        one.differs(links);
        BOOST_TEST((links.judged() == one.outcome), one.what);
    }
}

// The two Hellos may come in either order at each side.
BOOST_AUTO_TEST_CASE(both_sides_of_a_double_link_keep_the_one_that_the_lower_id_dialed) {
    for (replica_id here : {replica_id{10}, replica_id{30}}) {
        for (bool dialed_older : {true, false}) {
            second_link links;
            links.here = here;
            links.older.dialed = dialed_older;
            links.newer.dialed = !dialed_older;
            bool lower_dialed_older = dialed_older == (here < links.hello.id);
            BOOST_TEST((links.judged() ==
                        (lower_dialed_older ? two_links::older_stays : two_links::newer_stays)),
                       to_string(here) << " dialed the " << (dialed_older ? "older" : "newer"));
        }
    }
}

BOOST_AUTO_TEST_SUITE_END()
