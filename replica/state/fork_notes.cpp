#include "replica/state/fork_notes.hpp"

#include "base/reserved_key.hpp"
#include "replica/state/change_codec.hpp"
#include "replica/state/object_content.hpp"

#include <algorithm>
#include <array>

namespace weft {
namespace {

constexpr std::string_view verdicts_field = "verdicts";
constexpr std::string_view written_field = "written";
constexpr std::string_view items_field = "items";
constexpr std::string_view spans_field = "spans";

// Calls `visit` with the name and the content of each note in that map.
template <class Visit>
void for_each_note(const keyspace& state, std::string_view field, std::string_view name,
                   Visit visit) {
    std::array path{forks_key, field, name};
    const object* all = state.find(path, {type_kind::map});
    if (all == nullptr) return;
    for (const auto& one : all->as<map_store>().children()) {
        const auto* writes = one.value.writes();
        const auto* newest = writes == nullptr ? nullptr : latest(*writes);
        if (newest != nullptr) visit(one.key.name(), newest->payload.content);
    }
}

std::string name_of_place(std::string_view where) {
    return to_hex(static_cast<std::uint64_t>(hash_of(as_bytes(where))));
}

std::optional<void_span> read_void_span(std::string_view branch, const value& content) {
    std::size_t dash = branch.find('-');
    auto origin = parse_replica_id(branch.substr(0, dash));
    auto hash = parse_replica_id(branch.substr(dash + 1)); // the same digits
    byte_reader in(content.as_binary().value_or(byte_view()));
    void_span out{origin.value_or(replica_id{}),
                  run_hash{static_cast<std::uint64_t>(hash.value_or(replica_id{}))}, in.varint(),
                  in.varint()};
    return origin && in.good() ? std::optional(out) : std::nullopt;
}

// Nothing for a member's branch.
std::optional<replica_id> origin_of_device_branch(std::string_view name) {
    if (name.find(' ') == name.npos) return std::nullopt;
    name.remove_prefix(name.rfind(' ') + 1);
    return parse_replica_id(name.substr(0, name.find('-')));
}

} // namespace

std::string branch_of_device(std::string_view device, std::string_view branch) {
    return std::string(device) + " " + std::string(branch);
}

bool is_note_of_device(const operation& op, std::string_view device) {
    if (op.what != action::write || op.path.size() != 4 || op.path[0] != forks_key) return false;
    bool is_known =
        op.path[1] == written_field || op.path[1] == spans_field || op.path[1] == items_field;
    return is_known && op.path[2].starts_with(branch_of_device(device, ""));
}

bool has_fork_notes(const keyspace& state) {
    return state.find_record({&forks_key, 1}, {type_kind::map}) != nullptr;
}

std::set<replica_id> forked_origins(const keyspace& state) {
    std::set<replica_id> out;
    for (std::string_view field : {verdicts_field, spans_field}) {
        const object* all = state.find(std::array{forks_key, field}, {type_kind::map});
        if (all == nullptr) continue;
        for (const auto& one : all->as<map_store>().children()) {
            std::string_view name = one.key.name();
            if (auto id = parse_replica_id(name.substr(0, name.find('-')))) out.insert(*id);
        }
    }
    return out;
}

const std::set<replica_id>& rewritten_ids::in(const keyspace& state) {
    const object* all = state.find(std::array{forks_key, spans_field}, {type_kind::map});
    const std::size_t branches = all == nullptr ? 0 : all->as<map_store>().live_children();
    if (std::exchange(branches_, branches) == branches) return ids_;
    ids_.clear();
    if (all == nullptr) return ids_;
    for (const auto& one : all->as<map_store>().children()) {
        if (auto id = origin_of_device_branch(one.key.name())) ids_.insert(*id);
    }
    return ids_;
}

std::uint64_t verdict_on(const keyspace& state, replica_id origin) {
    std::int64_t out = 0;
    for_each_note(state, verdicts_field, to_string(origin),
                  [&](std::string_view, const value& number) {
                      out = std::max(out, number.as_int().value_or(0));
                  });
    return static_cast<std::uint64_t>(out);
}

std::vector<origin_state> void_runs_of(const keyspace& state, replica_id origin) {
    std::vector<origin_state> out;
    if (!has_fork_notes(state)) return out;
    for_each_note(
        state, verdicts_field, to_string(origin), [&](std::string_view name, const value&) {
            auto counter = parse_replica_id(name.substr(0, name.size() / 2)); // the same digits
            auto hash = parse_replica_id(name.substr(name.size() / 2));
            if (counter && hash && *counter != replica_id{})
                out.push_back({origin, static_cast<std::uint64_t>(*counter),
                               run_hash{static_cast<std::uint64_t>(*hash)}});
        });
    return out;
}

bool is_void(const keyspace& state, replica_id origin, byte_view run) {
    std::vector<origin_state> all = void_runs_of(state, origin);
    return !all.empty() && std::ranges::find(all, hash_of(run), &origin_state::last) != all.end();
}

catalogue_write write_of_verdict(const origin_state& first_void, std::uint64_t number) {
    return {{std::string(verdicts_field), to_string(first_void.origin),
             to_hex(first_void.counter) + to_hex(static_cast<std::uint64_t>(first_void.last))},
            value(static_cast<std::int64_t>(number))};
}

// ---- what was written again

std::vector<new_span> new_spans(const keyspace& state, const std::string& branch) {
    std::vector<new_span> out;
    std::array<std::string_view, 3> path{forks_key, spans_field, branch};
    const object* all = state.find(path, {type_kind::map});
    if (all == nullptr) return out;
    for (const auto& one : all->as<map_store>().children()) {
        std::string_view name = one.key.name();
        auto first = parse_replica_id(name.substr(name.size() / 2)); // the same digits
        const auto* note = one.value.writes() == nullptr ? nullptr : latest(*one.value.writes());
        if (first && note != nullptr)
            out.push_back(
                {{note->at.replica, static_cast<std::uint64_t>(*first)}, note->at.counter});
    }
    return out;
}

catalogue_write write_of_span(const std::string& branch, dot first, std::uint64_t old_first,
                              std::uint64_t old_last, bool was_lacked) {
    byte_writer out;
    out.varint(old_first);
    out.varint(old_last);
    if (was_lacked) out.u8(1);
    return {{std::string(spans_field), branch, to_string(first.replica) + to_hex(first.counter)},
            value::of_bytes(out.view())};
}

bool repeats_change_of(const version_vector& has, std::span<const operation> all) {
    return std::ranges::any_of(all, [&](const operation& op) {
        if (op.path.size() != 4 || op.path[0] != forks_key || op.path[1] != spans_field)
            return false;
        const auto origin = origin_of_device_branch(op.path[2]);
        byte_reader in(op.argument.as_binary().value_or(byte_view()));
        (void)in.varint();
        const std::uint64_t last = in.varint();
        return origin && !in.at_end() && in.u8() == 1 && has.covers({*origin, last});
    });
}

std::vector<new_span> doubled_spans(const keyspace& state, const version_vector& here,
                                    const version_vector& there) {
    std::vector<new_span> out;
    const object* all = state.find(std::array{forks_key, spans_field}, {type_kind::map});
    if (all == nullptr) return out;
    for (const auto& branch : all->as<map_store>().children()) {
        const auto origin = origin_of_device_branch(branch.key.name());
        if (!origin || there.at(*origin) <= here.at(*origin)) continue;
        bool is_doubled = false;
        for_each_note(state, spans_field, branch.key.name(), [&](auto, const value& content) {
            byte_reader in(content.as_binary().value_or(byte_view()));
            const std::uint64_t first = in.varint();
            (void)in.varint();
            is_doubled =
                is_doubled || (!in.at_end() && in.u8() == 1 && there.covers({*origin, first}));
        });
        if (is_doubled)
            std::ranges::copy(new_spans(state, std::string(branch.key.name())),
                              std::back_inserter(out));
    }
    return out;
}

std::optional<hlc> earliest_former_stamp(const keyspace& state, dot write, hlc stamp) {
    const object* all = state.find(std::array{forks_key, spans_field}, {type_kind::map});
    if (all == nullptr) return std::nullopt;
    auto holds = [&](const new_span& one) {
        return one.first.replica == write.replica && one.first.counter <= write.counter &&
               write.counter <= one.last;
    };
    for (const auto& one : all->as<map_store>().children()) {
        std::string branch(one.key.name());
        if (std::ranges::none_of(new_spans(state, branch), holds)) continue;
        written_changes written(state, branch);
        if (!written.has(stamp)) return written.oldest();
    }
    return std::nullopt;
}

std::vector<void_span> void_spans_of(const keyspace& state, replica_id origin,
                                     const version_vector& after) {
    std::vector<void_span> out;
    const object* all = state.find(std::array{forks_key, spans_field}, {type_kind::map});
    if (all == nullptr) return out;
    for (const auto& branch : all->as<map_store>().children()) {
        if (!branch.key.name().starts_with(to_string(origin))) continue;
        bool is_new = false;
        branch.value.for_each_dot([&](dot one) { is_new = is_new || !after.covers(one); });
        if (!is_new) continue;
        for_each_note(state, spans_field, branch.key.name(), [&](auto, const value& content) {
            if (auto one = read_void_span(branch.key.name(), content)) out.push_back(*one);
        });
    }
    return out;
}

bool was_used_twice(const keyspace& state, dot operation) {
    return std::ranges::any_of(void_spans_of(state, operation.replica), [&](const void_span& one) {
        return one.first <= operation.counter && operation.counter <= one.last;
    });
}

written_changes::written_changes(const keyspace& state, const std::string& branch,
                                 std::string_view member) {
    for_each_note(state, written_field, branch, [&](std::string_view by, const value& content) {
        if (!member.empty() && by != member) return;
        for (byte_reader in(content.as_binary().value_or(byte_view())); in.left() >= 16;) {
            hlc first{in.u64()};
            ranges_.emplace_back(first, hlc{in.u64()});
        }
    });
}

bool written_changes::has(hlc stamp) const {
    return std::ranges::any_of(
        ranges_, [&](const auto& one) { return one.first <= stamp && stamp <= one.second; });
}

bool written_changes::has_later_than(hlc stamp) const {
    return std::ranges::any_of(ranges_, [&](const auto& one) { return one.second > stamp; });
}

std::optional<hlc> written_changes::oldest() const {
    if (ranges_.empty()) return std::nullopt;
    return std::ranges::min(ranges_).first;
}

void written_changes::add(hlc before, hlc stamp) {
    auto goes_on = std::ranges::find(ranges_, before, &std::pair<hlc, hlc>::second);
    if (goes_on == ranges_.end()) {
        ranges_.emplace_back(stamp, stamp);
    } else {
        goes_on->second = stamp;
    }
}

catalogue_write written_changes::write_of(const std::string& branch,
                                          const std::string& member) const {
    byte_writer out;
    for (const auto& [first, last] : ranges_) {
        out.u64(first.raw);
        out.u64(last.raw);
    }
    return {{std::string(written_field), branch, member}, value::of_bytes(out.view())};
}

bool written_changes::is_at(std::span<const std::string_view> path) {
    return path.size() > 1 && path[0] == forks_key && path[1] == written_field;
}

std::vector<void_items::part> items_made(const keyspace& state, const std::string& branch,
                                         std::string_view where) {
    std::string name = name_of_place(where);
    std::array<std::string_view, 4> path{forks_key, items_field, branch, name};
    byte_reader in(
        newest_bytes_in(state.find(path, {type_kind::lww_register})).value_or(byte_view()));
    std::vector<void_items::part> out;
    while (in.good() && !in.at_end()) {
        void_items::part one{in.varint(), in.varint(), {author_id{in.u64()}, in.varint()}};
        if (in.good()) out.push_back(one);
    }
    return out;
}

catalogue_write write_of_items(const std::string& branch, std::string_view where,
                               const std::vector<void_items::part>& made) {
    byte_writer out;
    for (const void_items::part& one : made) {
        out.varint(one.first);
        out.varint(one.end);
        out.u64(static_cast<std::uint64_t>(one.now.author));
        out.varint(one.now.clock);
    }
    return {{std::string(items_field), branch, name_of_place(where)}, value::of_bytes(out.view())};
}

} // namespace weft
