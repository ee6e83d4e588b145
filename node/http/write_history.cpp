#include "node/http/write_history.hpp"

#include "node/http/or_null.hpp"
#include "replica/runtime/driver.hpp"
#include "replica/state/change_codec.hpp"

#include <algorithm>
#include <array>

namespace weft {
namespace json = boost::json;
namespace {

constexpr std::size_t marks_at_once = 500;
constexpr std::size_t looked_at_bytes = 1U << 20U; // of the log, for one operation
constexpr std::size_t remembered_max = 10'000;

struct parts_written {
    std::optional<kept_write> stamped;
    std::map<replica_id, std::uint64_t> others;

    void look_at(const object* there) {
        if (there == nullptr) return;
        if (const auto* writes = there->writes()) {
            for (const auto& one : *writes) {
                if (!stamped || stamped->stamp < one.payload.at) stamped = {one.at, one.payload.at};
            }
        } else if (const auto* map = std::get_if<map_store>(&there->data())) {
            for (const auto& child : map->children()) look_at(&child.value);
        } else {
            there->for_each_dot([&](dot one) {
                std::uint64_t& last = others[one.replica];
                last = std::max(last, one.counter);
            });
        }
    }
};

} // namespace

std::vector<std::vector<kept_write>> newest_writes(const keyspace& state, const json::array& page) {
    std::vector<std::vector<kept_write>> out;
    for (const json::value& one : page) {
        std::string_view key = one.at("key").as_string();
        type_id type = *parse_type(one.at("type").as_string());
        parts_written found;
        if (!one.as_object().contains("error")) { // else it is too large to be looked through
            found.look_at(state.find(std::array{key}, type));
            // The objects of a list stand beside it.
            if (type.kind == type_kind::list)
                found.look_at(state.find(std::array{key}, {type_kind::list_objects}));
        }
        std::vector<kept_write>& writes = out.emplace_back();
        if (found.stamped) writes.push_back(*found.stamped);
        for (const auto& [replica, counter] : found.others)
            writes.push_back({{replica, counter}, {}});
    }
    return out;
}

json::object json_of(const known_write& one) {
    return {{"member", text_or_null(one.member)}, {"hlc", stamp_or_null(one.stamp)}};
}

write_history::write_history(replica& node) : engine_(node.engine().weak_from_this()) {}

std::uint64_t write_history::changes() {
    auto engine = engine_.lock();
    if (!engine) return 0;
    return engine->with_core([&](core& c) {
        const log_tail& tail = c.data.history.tail();
        for (log_index at = std::max(counted_.value_or(tail.end()), tail.begin()); at < tail.end();
             at = next(at))
            changes_ += tail.at(at).changes;
        counted_ = tail.end();
        return changes_;
    });
}

struct write_history::search {
    std::vector<std::vector<kept_write>> of;
    callback done;
    std::vector<kept_write*> unknown; // of them, that are not looked up yet
};

void write_history::find(std::vector<std::vector<kept_write>> of, callback done) {
    auto under_way = std::make_shared<search>(search{std::move(of), std::move(done), {}});
    for (auto& writes : under_way->of) {
        for (kept_write& one : writes) {
            if (one.stamp == hlc{}) under_way->unknown.push_back(&one);
        }
    }
    auto engine = engine_.lock();
    if (!engine || engine->closed())
        return under_way->done(std::vector<known_write>(under_way->of.size()));
    engine->run().post([self = shared_from_this(), under_way] { self->go_on(under_way); });
}

void write_history::go_on(const std::shared_ptr<search>& under_way) {
    std::vector<known_write> out(under_way->of.size());
    auto engine = engine_.lock();
    if (!engine || engine->closed()) return under_way->done(out);
    while (!under_way->unknown.empty()) {
        kept_write& one = *under_way->unknown.back();
        under_way->unknown.pop_back();
        if (auto found = known_.find(one.at); found != known_.end()) {
            one.stamp = found->second;
            continue;
        }
        if (known_.size() >= remembered_max) known_.clear();
        known_[one.at] = one.stamp = look_up(*engine, one.at);
        return engine->run().post(
            [self = shared_from_this(), under_way] { self->go_on(under_way); });
    }
    engine->on_loop([&] {
        const core& c = engine->unlocked_core();
        for (std::size_t i = 0; i < out.size(); ++i) {
            const auto& writes = under_way->of[i];
            auto last =
                std::max_element(writes.begin(), writes.end(),
                                 [](const auto& a, const auto& b) { return a.stamp < b.stamp; });
            if (last == writes.end()) continue;
            // If the log has none of several writes any more, the newest one is not known.
            bool unsure = last->stamp == hlc{} && writes.size() > 1;
            out[i] = {unsure ? std::string() : c.data.history.member_of(last->at.replica),
                      last->stamp};
        }
    });
    under_way->done(out);
}

// Marks say what was here at which second, and so where in the log the operation is.
hlc write_history::look_up(driver& engine, dot operation) {
    run_log& log = engine.log();
    if (log.floor().at(operation.replica) >= operation.counter) return {};
    log_index begin = log.first();
    hlc about = hlc::at_ms(engine.wall_ms());
    for (log_index low = begin, high = next(log.end()); low < high;) {
        auto middle =
            log_index{(static_cast<std::uint64_t>(low) + static_cast<std::uint64_t>(high)) / 2};
        auto marks = engine.marks().read(middle, marks_at_once);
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
    auto runs = log.read(begin, looked_at_bytes);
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

} // namespace weft
