#include "simulator/store.hpp"

#include "base/unreadable_block.hpp"

#include <algorithm>
#include <deque>
#include <utility>

namespace weft::sim {

// The store as one process sees it.
class store_view final : public object_store {
public:
    explicit store_view(store_contents& of) : of_(of) {}

    result<bool> put(std::string_view name, byte_view content) override {
        if (auto good = check_object_name(name); !good) return fail(good.error());
        return change<bool>([&] {
            if (is_unseen(name)) {
                of_.objects[std::string(name)] = bytes(content.begin(), content.end());
                of_.written_.erase(std::string(name)); // by now everybody sees what is there
                return true;
            }
            bool fresh = of_.objects.emplace(name, bytes(content.begin(), content.end())).second;
            if (fresh && of_.unseen_ms > 0)
                of_.written_[std::string(name)] = {of_.all_.now(), this};
            return fresh;
        });
    }
    result<bytes> get(std::string_view name, std::uint64_t offset, std::uint64_t size) override {
        if (is_failing()) return fail(no_answer());
        auto found = of_.objects.find(std::string(name));
        if (found == of_.objects.end() || is_unseen(name))
            return fail(errc::not_found, "sim store: no " + std::string(name));
        const bytes& all = found->second;
        std::size_t first = std::min<std::uint64_t>(offset, all.size());
        std::size_t count = std::min<std::uint64_t>(size, all.size() - first);
        return bytes(all.begin() + static_cast<std::ptrdiff_t>(first),
                     all.begin() + static_cast<std::ptrdiff_t>(first + count));
    }
    result<std::vector<stored_object>> list(std::string_view prefix,
                                            std::string_view after) override {
        if (is_failing()) return fail(no_answer());
        std::vector<stored_object> out;
        for (const auto& [name, content] : of_.objects) {
            if (name.starts_with(prefix) && name > after && !is_unseen(name))
                out.push_back({name, content.size()});
        }
        return out;
    }
    result<void> remove(std::string_view name) override {
        auto removed = change<bool>([&] { return of_.objects.erase(std::string(name)) > 0; });
        if (!removed) return fail(removed.error());
        return {};
    }
    std::string place() const override { return "sim store"; }

private:
    static error no_answer() { return {errc::unreachable, "sim store: no answer"}; }
    bool is_failing() {
        return of_.unreachable || of_.changes >= of_.ends_at || of_.random_.chance(of_.failing);
    }

    [[nodiscard]] bool is_unseen(std::string_view name) const {
        auto found = of_.written_.find(name);
        return found != of_.written_.end() && found->second.by != this &&
               of_.all_.now().ms_since(found->second.at) < of_.unseen_ms;
    }

    template <class Outcome, class Change>
    result<Outcome> change(Change change) {
        if (of_.unreachable || of_.changes++ >= of_.ends_at) return fail(no_answer());
        bool answers = !of_.random_.chance(of_.failing);
        if (!answers && of_.random_.chance(0.5)) return fail(no_answer());
        Outcome out = change();
        if (!answers) return fail(no_answer());
        return out;
    }

    store_contents& of_;
};

namespace {

class late_worker final : public worker {
public:
    late_worker(sim_timeline& all, loop& run, std::function<std::int64_t()> ms)
        : all_(all), run_(run), ms_(std::move(ms)) {}

    void run(std::function<void()> job, std::function<void()> done) override {
        jobs_.push_back({std::move(job), std::move(done)});
        if (jobs_.size() == 1) begin();
    }

private:
    void begin() {
        late([this, alive = std::weak_ptr(alive_), job = std::move(jobs_.front().first)] {
            if (!run_replica_task(job) || alive.expired()) return;
            late([this, alive] {
                if (alive.expired()) return;
                run_.post([this, alive] {
                    if (!alive.expired()) end();
                });
            });
        });
    }
    void end() {
        auto done = std::move(jobs_.front().second);
        jobs_.pop_front();
        if (!jobs_.empty()) begin();
        done();
    }
    void late(std::function<void()> then) { all_.at(all_.now().after_ms(ms_()), std::move(then)); }

    sim_timeline& all_;
    loop& run_;
    std::function<std::int64_t()> ms_;
    std::deque<std::pair<std::function<void()>, std::function<void()>>> jobs_;
    std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

} // namespace

std::unique_ptr<worker> make_late_worker(sim_timeline& all, loop& run,
                                         std::function<std::int64_t()> ms) {
    return std::make_unique<late_worker>(all, run, std::move(ms));
}

std::unique_ptr<object_store> store_contents::open() { return std::make_unique<store_view>(*this); }

archive_environment store_contents::environment() {
    return {
        [this](const std::string&, const store_options&) -> result<std::unique_ptr<object_store>> {
            return open();
        },
        [this](loop& run) -> std::unique_ptr<worker> {
            return make_late_worker(all_, run, [this] { return random_.between(0, slow_ms); });
        }};
}

} // namespace weft::sim
