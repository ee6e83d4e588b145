#include "replica/api/replica_probe.hpp"

#include "replica/api/replica.hpp"
#include "replica/core.hpp"
#include "replica/member/area_host.hpp"
#include "replica/runtime/driver.hpp"
#include "replica/state/change_codec.hpp"

#include <algorithm>
#include <utility>

namespace weft {
namespace {

constexpr std::size_t searched_marks = 500;           // in one read
constexpr std::size_t searched_log_bytes = 1U << 20U; // for one operation

} // namespace

replica_probe::replica_probe(replica& of) : driver_(driver_of(of).weak_from_this()) {}

bool replica_probe::is_open() const {
    auto engine = driver_.lock();
    return engine && !engine->closed();
}

result<void> replica_probe::check_failure() const {
    auto engine = driver_.lock();
    return engine ? engine->options().failure->outcome() : result<void>();
}

void replica_probe::post(std::function<void()> task) const {
    if (auto engine = driver_.lock()) engine->run().post(std::move(task));
}

std::uint64_t replica_probe::state_bytes() const {
    auto engine = driver_.lock();
    if (!engine) return 0;
    return engine->with_core(
        [](core& c) { return c.data.history.state_bytes() - c.data.history.saved_bytes(); });
}

std::uint64_t replica_probe::count_changes(change_count& count) const {
    auto engine = driver_.lock();
    if (!engine) return 0;
    return engine->with_core([&](core& c) {
        const log_tail& tail = c.data.history.tail();
        for (log_index at = std::max(count.counted_until.value_or(tail.end()), tail.begin());
             at < tail.end(); at = next(at))
            count.changes += tail.at(at).changes;
        count.counted_until = tail.end();
        return count.changes;
    });
}

std::string replica_probe::member_of(replica_id origin) const {
    auto engine = driver_.lock();
    return engine ? host_of(*engine).port().member_of(origin) : std::string();
}

// Marks say what was here at which second, and so where in the log the operation is.
hlc replica_probe::stamp_of(dot operation) const {
    auto engine = driver_.lock();
    if (!engine || engine->closed()) return {};
    run_log& log = engine->log();
    if (log.floor().at(operation.replica) >= operation.counter) return {};
    log_index begin = log.first();
    hlc about = hlc::at_ms(engine->wall_ms());
    for (log_index low = begin, high = next(log.end()); low < high;) {
        auto middle =
            log_index{(static_cast<std::uint64_t>(low) + static_cast<std::uint64_t>(high)) / 2};
        auto marks = engine->storage().marks().read(middle, searched_marks);
        if (!marks || marks->empty()) {
            high = middle;
            continue;
        }
        auto has_it = std::find_if(marks->begin(), marks->end(), [&](const time_mark& one) {
            return std::any_of(one.applied.begin(), one.applied.end(), [&](const origin_state& o) {
                return o.origin == operation.replica && o.counter >= operation.counter;
            });
        });
        if (has_it != marks->end()) about = hlc::at_ms(has_it->wall_ms);
        if (has_it == marks->begin()) {
            high = middle;
            continue;
        }
        begin = std::max(begin, std::prev(has_it)->at);
        if (has_it != marks->end()) break;
        low = next(begin);
    }
    if (begin >= log.end()) return about;
    auto runs = log.read(begin, searched_log_bytes);
    for (const shared_bytes& run : runs ? *runs : std::vector<shared_bytes>()) {
        auto header = read_run_header(run.view);
        if (!header || header->origin != operation.replica || operation.counter < header->first ||
            operation.counter >= header->end)
            continue;
        auto decoded = decode_run(*header, run.view);
        if (!decoded) break;
        for (const change_view& change : (*decoded)->changes) {
            if (operation.counter < change.end) return change.stamp;
        }
    }
    return about;
}

void replica_probe::crash() const {
    if (auto engine = driver_.lock()) engine->abandon();
}

engine_port& engine_port::of(replica& area) { return host_of(driver_of(area)).port(); }

} // namespace weft
