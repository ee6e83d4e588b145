#pragma once
#include "recovery/archive/past.hpp"
#include "recovery/archive/worker.hpp"
#include "recovery/disk/snapshot.hpp"
#include "replica/member/engine_port.hpp"

#include <functional>
#include <memory>
#include <set>

namespace weft {

// Builds the state that a running replica had at a version vector, from its own snapshots and log, while it
// goes on: the loop reads, a worker builds. Loop thread only.
class local_past : public std::enable_shared_from_this<local_past> {
public:
    // Unless `is_exact`, the vector stands for a time, and may lack older changes that came later in a state.
    // Each wanted key begins with one of the `prefixes`.
    local_past(const std::shared_ptr<engine_port>& from, worker& work, version_vector upto,
               bool is_exact, key_filter wanted, std::set<std::string, std::less<>> prefixes)
        : engine_(from), worker_(work), upto_(std::move(upto)), is_exact_(is_exact),
          wanted_(std::move(wanted)) {
        built_->prefixes = std::move(prefixes);
    }

    using callback = std::function<void(result<std::shared_ptr<past>>)>;
    // `done` is called once, unless this or the replica goes before. not_found: they do not reach back so
    // far.
    void build(callback done);

private:
    struct built { // by the worker
        state_image start;
        std::function<result<void>(image_part&&)> load; // into `start`
        std::shared_ptr<past> state;
        std::optional<error> failed;
        std::set<std::string, std::less<>> prefixes;
        bytes chunk; // the newest one. The next one tells which keys it may have

        [[nodiscard]] result<void> take_chunk(bytes next);
    };

    result<void> choose_start(engine_port& engine);
    void read_state();
    void read_log();
    void finish(result<std::shared_ptr<past>> outcome);
    // Some work on what is built, then `then`, unless it failed.
    void on_worker(std::function<result<void>(built&)> job, std::function<void()> then);

    std::weak_ptr<engine_port> engine_;
    worker& worker_;
    version_vector upto_;
    bool is_exact_;
    key_filter wanted_;
    paging pages_;
    callback done_;
    std::unique_ptr<file> snapshot_;
    std::unique_ptr<snapshot_source> source_;
    std::optional<log_hold> hold_;
    log_index next_{};
    version_vector read_; // of the log so far, as far as it is wanted
    std::shared_ptr<built> built_ = std::make_shared<built>();
};

} // namespace weft
