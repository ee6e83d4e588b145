#pragma once
#include "clock/hlc.hpp"
#include "crdt/object.hpp"
#include "replica/api/replica.hpp"
#include "replica/api/replica_probe.hpp"

#include <boost/json.hpp>

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace weft {

// An operation that made a part of an object. Registers keep the stamp; of other types only the log knows it.
struct kept_write {
    dot at;
    hlc stamp; // 0: ask the log
};

// For each object of a page (server/http/object_pages.hpp): the writes that may be its newest one.
[[nodiscard]] std::vector<std::vector<kept_write>> newest_writes(const keyspace& state,
                                                                 const boost::json::array& page);

struct known_write {
    std::string member; // empty if it is not known
    hlc stamp;          // 0 if the log does not reach back so far
};
[[nodiscard]] boost::json::object json_of(const known_write& one);

// What the log of a replica says of its writes: how many came, and when one was made.
class write_history : public std::enable_shared_from_this<write_history> {
public:
    explicit write_history(replica& node);

    // Counts the changes, local and remote, since the first call. If very many come between two calls, it may
    // miss some.
    [[nodiscard]] std::uint64_t changes();

    // Finds the newest write of each object, among those that newest_writes gave. `done` is called once, on
    // the loop. Each step of the loop looks up one operation, in some files of marks and one piece of the
    // log. The stamps that were found are remembered.
    using callback = std::function<void(const std::vector<known_write>&)>;
    void find(std::vector<std::vector<kept_write>> of, callback done);

private:
    struct search;
    void go_on(const std::shared_ptr<search>& pending);

    replica_probe probe_;
    replica_probe::change_count count_;
    std::map<dot, hlc> known_; // on the loop
};

} // namespace weft
