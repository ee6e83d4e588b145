#pragma once
#include "base/bytes.hpp"
#include "base/env.hpp"
#include "base/ids.hpp"
#include "base/result.hpp"
#include "clock/version_vector.hpp"

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

// Changes as bytes, for couriers, message queues and links of the application's own.
// docs/internals/formats.md, "Bundles".
namespace weft {

class driver;

// The content of one bundle. It may be one of several that follow each other in a file.
struct bundle_content {
    std::string cluster;
    std::uint64_t cluster_id = 0; // 0: the cluster has no list of members
    std::string member;           // the member that made the bundle
    replica_id id{};
    version_vector since; // the bundle is for replicas that have these operations
    version_vector has;   // what the member had
    std::vector<shared_bytes> runs;
    bool is_raised = false; // the area has format level 8, so release 0.6.0 must refuse the bundle

    // What a replica that had `since` has once it took this bundle.
    [[nodiscard]] version_vector upto() const;
};
// The bytes that replica::take_bundle takes. Several bundles may be written into one file.
[[nodiscard]] bytes encode_bundle(const bundle_content& what);
// Reads one bundle, or several that follow each other in a file. bad_message: it is damaged, and where.
[[nodiscard]] result<std::vector<bundle_content>> read_bundles(const shared_bytes& data);
// The size of the first bundle in `data`. bad_message if `data` begins with no whole bundle.
[[nodiscard]] result<std::size_t> first_bundle_bytes(byte_view data);

// The outcome of applying a bundle.
struct bundle_outcome {
    std::uint64_t changes = 0; // that are new here
    std::uint64_t known = 0;   // that were here before
    // A text for people: the changes that this bundle depends on and that are missing here. Empty if none are
    // missing. Otherwise the bundle is kept, and is applied once they are here.
    std::string waits_for;
};

// Stores bundles on the disk while they wait for missing changes, so that nobody has to bring them again.
// Loop thread only.
class bundle_shelf {
public:
    explicit bundle_shelf(driver& of) : driver_(of) {}

    // Tries the bundles again that an earlier process stored.
    void start();
    // Stops trying the stored bundles. They stay on the disk.
    void stop() { next_retry_.reset(); }
    // Applies the bundles in `data`, or stores them if they wait for missing changes. bad_message if they are
    // damaged.
    [[nodiscard]] result<bundle_outcome> take(const shared_bytes& data);

private:
    struct taken {
        bundle_outcome outcome;
        dot missing;
    };
    [[nodiscard]] result<taken> try_to_take(const shared_bytes& data);
    [[nodiscard]] result<void> keep(const shared_bytes& data, dot missing);
    void take_those_kept();
    void retry_later();

    driver& driver_;
    std::unique_ptr<timer> next_retry_;  // links may bring what is missing, too
    std::map<std::string, dot> waiting_; // file -> the operation that it waits for
    std::uint64_t bytes_ = 0;
};

// Makes a bundle of at most about `bytes_max` bytes for a replica that has `since`. The bundle has no runs if
// that replica lacks nothing. `done` is called on the loop. outdated: the log does not go back so far.
void make_bundle(const std::shared_ptr<driver>& here, version_vector since, std::size_t bytes_max,
                 std::function<void(result<bundle_content>)> done);

} // namespace weft
