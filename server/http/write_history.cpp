#include "server/http/write_history.hpp"

#include "server/http/or_null.hpp"

#include <algorithm>
#include <array>

namespace weft {
namespace json = boost::json;
namespace {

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

write_history::write_history(replica& node) : probe_(node) {}

std::uint64_t write_history::changes() { return probe_.count_changes(count_); }

struct write_history::search {
    std::vector<std::vector<kept_write>> of;
    callback done;
    std::vector<kept_write*> unknown; // of them, that are not looked up yet
};

void write_history::find(std::vector<std::vector<kept_write>> of, callback done) {
    auto pending = std::make_shared<search>(search{std::move(of), std::move(done), {}});
    for (auto& writes : pending->of) {
        for (kept_write& one : writes) {
            if (one.stamp == hlc{}) pending->unknown.push_back(&one);
        }
    }
    if (!probe_.is_open()) return pending->done(std::vector<known_write>(pending->of.size()));
    probe_.post([self = shared_from_this(), pending] { self->go_on(pending); });
}

void write_history::go_on(const std::shared_ptr<search>& pending) {
    std::vector<known_write> out(pending->of.size());
    if (!probe_.is_open()) return pending->done(out);
    while (!pending->unknown.empty()) {
        kept_write& one = *pending->unknown.back();
        pending->unknown.pop_back();
        if (auto found = known_.find(one.at); found != known_.end()) {
            one.stamp = found->second;
            continue;
        }
        if (known_.size() >= remembered_max) known_.clear();
        known_[one.at] = one.stamp = probe_.stamp_of(one.at);
        return probe_.post([self = shared_from_this(), pending] { self->go_on(pending); });
    }

    for (std::size_t i = 0; i < out.size(); ++i) {
        const auto& writes = pending->of[i];
        auto last =
            std::max_element(writes.begin(), writes.end(),
                             [](const auto& a, const auto& b) { return a.stamp < b.stamp; });
        if (last == writes.end()) continue;
        // If the log has none of several writes any more, the newest one is not known.
        bool unsure = last->stamp == hlc{} && writes.size() > 1;
        out[i] = {unsure ? std::string() : probe_.member_of(last->at.replica), last->stamp};
    }
    pending->done(out);
}

} // namespace weft
