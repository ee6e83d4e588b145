#pragma once
#include "recovery/archive/archiver.hpp"
#include "recovery/archive/repository.hpp"
#include "recovery/archive/worker.hpp"
#include "replica/member/engine_port.hpp"

#include <memory>
#include <string>
#include <utility>

namespace weft {

// Works with an archive beside the loop, one job after the other. The store is opened for the first job and
// stays open. Loop thread only.
class archive_worker {
public:
    archive_worker(const std::shared_ptr<engine_port>& from, std::string url, store_options how)
        : engine_(from), url_(std::move(url)), how_(std::move(how)),
          worker_(from->archive().make_worker(from->run())) {}

    // Calls `job` with the repository on the worker. Then calls the member function `then` of `whose` with
    // the outcome, on the loop, unless `whose` or the replica is gone.
    template <class Outcome, class Job, class Owner>
    void run(Job job, Owner& whose, void (Owner::*then)(engine_port&, const result<Outcome>&)) {
        auto engine = engine_.lock();
        if (!engine || engine->closed()) return;
        auto outcome = std::make_shared<result<Outcome>>();
        worker_->run(
            [open = engine->archive().open, url = url_, how = how_, into = archive_,
             job = std::move(job), outcome] {
                if (!into->there) {
                    auto store = open(url, how);
                    if (!store) {
                        *outcome = fail(store.error());
                        return;
                    }
                    into->there = std::make_unique<repository>(std::move(*store));
                }
                *outcome = job(*into->there);
            },
            [from = engine_, weak = whose.weak_from_this(), then, outcome] {
                auto self = weak.lock();
                auto still = self ? from.lock() : nullptr;
                if (still && !still->closed()) ((*self).*then)(*still, *outcome);
            });
    }

    // After a job that succeeded.
    [[nodiscard]] std::string place() const { return archive_->there->store().place(); }

private:
    struct opened_archive { // by the worker
        std::unique_ptr<repository> there;
    };

    std::weak_ptr<engine_port> engine_;
    std::string url_;
    store_options how_;
    std::unique_ptr<worker> worker_;
    std::shared_ptr<opened_archive> archive_ = std::make_shared<opened_archive>();
};

} // namespace weft
