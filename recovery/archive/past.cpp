#include "recovery/archive/past.hpp"

#include "base/limits.hpp"
#include "recovery/archive/void_check.hpp"
#include "replica/types/devices.hpp"

#include <algorithm>
#include <utility>

namespace weft {

past::past(state_image from, key_filter wanted, paging pages)
    : image_(std::move(from)), pager_(std::move(pages)), wanted_(std::move(wanted)),
      applied_(image_.header.vector()), newest_(image_.header.newest) {}

result<void> past::go_to(const version_vector& upto, const run_source& runs) {
    if (auto went = go_towards(upto, runs); !went) return went;
    if (!applied_.covers(upto)) return fail(why_stuck(upto));
    return {};
}

result<void> past::go_towards(const version_vector& upto, const run_source& runs) {
    waiting_.clear();
    missing_.clear();
    forked_.reset();
    ready_.clear();
    for (const auto& e : upto.above(applied_)) ready_.push_back(e.replica);
    while (!ready_.empty()) {
        replica_id origin = ready_.back();
        ready_.pop_back();
        if (auto went = follow(origin, upto, runs); !went) return went;
    }
    return check_no_void_runs(image_, applied_, runs);
}

result<void> past::follow(replica_id origin, const version_vector& upto, const run_source& runs) {
    std::uint64_t last = upto.at(origin);
    reader& from = readers_[origin];
    for (std::uint64_t done = applied_.at(origin); done < last; done = applied_.at(origin)) {
        if (!from.run || from.next == from.run->changes.size()) {
            auto run = runs({origin, done + 1});
            if (!run) return fail(run.error());
            if (!*run) {
                missing_[origin] = done + 1;
                return {};
            }
            auto opened = open(from, origin, std::move(**run));
            if (!opened && opened.error().code != errc::dot_reused) return opened;
            if (!opened) {
                forked_ = forked_.value_or(opened.error());
                return {};
            }
        }
        const change_view& change = from.run->changes[from.next];
        if (change.end - 1 > last) return {};
        auto cause = std::find_if(
            change.dependencies.begin(), change.dependencies.end(),
            [this](const auto& e) { return !applied_.covers({e.replica, e.counter}); });
        if (cause != change.dependencies.end()) {
            waiting_.insert({cause->replica, {cause->counter, origin}});
            return {};
        }
        apply(from, change);
        auto [first, end] = waiting_.equal_range(origin);
        while (first != end) {
            bool there = first->second.counter < change.end;
            if (there) ready_.push_back(first->second.origin);
            first = there ? waiting_.erase(first) : std::next(first);
        }
    }
    return {};
}

// Its changes that are there already are passed over.
result<void> past::open(reader& into, replica_id origin, shared_bytes run) {
    auto decoded = decode_run(run.view);
    if (!decoded) return fail(errc::log_damaged, decoded.error().detail);
    const run_header& header = (*decoded)->header;
    std::uint64_t next = applied_.at(origin) + 1;
    bool holds = header.origin == origin && header.first <= next && next < header.end;
    bool known = next > 1;
    if (!known && applied_.size() >= limits::vector_entries_max) return fail(too_many_origins());
    // A state that ends inside a run has the hash of that run.
    run_hash last = header.first == next ? header.previous : hash_of(run.view);
    if (!holds || last != (known ? origin_of(origin).last : run_hash{})) {
        return fail(errc::dot_reused, "the run at " + to_string(dot{header.origin, header.first}) +
                                          " does not continue the state before it: two histories "
                                          "under one replica id");
    }
    if (auto valid = check_not_void(image_.objects, header, run.view); !valid) return valid;
    into = {std::move(run), std::move(*decoded), 0};
    while (into.run->changes[into.next].end <= next) ++into.next;
    return {};
}

// An open run may wait for its causes for ever. So the state names it only when a change of it is applied.
void past::apply(reader& from, const change_view& change) {
    replica_id origin = from.run->header.origin;
    if (!std::exchange(from.begun, true)) {
        if (from.run->header.who) origin_of(origin).who = *from.run->header.who;
        origin_of(origin).last = hash_of(from.bytes.view);
    }
    apply_change(image_, origin, change, wanted_);
    applied_.advance(origin, change.end - 1);
    if (!is_device_name(origin_of(origin).who.member)) newest_ = std::max(newest_, change.stamp);
    pager_.keep_budget(image_.objects, newest_);
    ++changes_;
    ++from.next;
}

result<void> past::take(const shared_bytes& run, const version_vector& upto) {
    auto header = read_run_header(run.view);
    if (!header) return fail(errc::log_damaged, header.error().detail);
    std::uint64_t last = std::min(upto.at(header->origin), header->end - 1);
    if (applied_.at(header->origin) >= last) return {};
    reader only;
    if (auto opened = open(only, header->origin, run); !opened) return opened;
    for (const auto& changes = only.run->changes; only.next < changes.size();) {
        if (changes[only.next].end - 1 > last) break;
        apply(only, changes[only.next]);
    }
    return {};
}

image_origin& past::origin_of(replica_id id) {
    auto& all = image_.header.origins;
    auto at =
        std::lower_bound(all.begin(), all.end(), id,
                         [](const image_origin& o, replica_id wanted) { return o.id < wanted; });
    if (at == all.end() || at->id != id) at = all.insert(at, image_origin{id, 0, {}, {}});
    return *at;
}

error past::why_stuck(const version_vector& upto) const {
    if (forked_) return *forked_;
    for (const auto& [origin, counter] : missing_) {
        return {errc::not_found, "the operation " + to_string(dot{origin, counter}) +
                                     " is missing, and so is what comes after it"};
    }
    for (const auto& [cause, who] : waiting_) {
        if (upto.at(cause) >= who.counter) continue;
        return {errc::invalid_argument,
                "that version vector is not causally consistent: it has changes of " +
                    to_string(who.origin) + " and lacks one that they build on, " +
                    to_string(dot{cause, who.counter})};
    }
    auto short_of = upto.above(applied_);
    dot end{short_of.front().replica, short_of.front().counter};
    return {errc::invalid_argument,
            to_string(end) + " is inside a change, and a change cannot be split"};
}

state_image past::take_image() {
    image_header& header = image_.header;
    std::erase_if(header.origins, [this](const image_origin& o) { return applied_.at(o.id) == 0; });
    for (image_origin& o : header.origins) o.counter = applied_.at(o.id);
    header.newest = newest_;
    header.objects = image_.objects.stored_objects();
    header.digest = image_.objects.digest();
    readers_.clear();
    return std::move(image_);
}

} // namespace weft
