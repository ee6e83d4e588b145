#include "replica/afresh/void_runs.hpp"

#include "base/check.hpp"
#include "base/reserved_key.hpp"
#include "replica/state/attachment_table.hpp"
#include "replica/state/copy_notes.hpp"
#include "replica/state/fork_notes.hpp"
#include "replica/state/object_content.hpp"
#include "replica/state/vector_codec.hpp"
#include "replica/types/devices.hpp"

#include <algorithm>

namespace weft {
namespace {

constexpr std::size_t aside_text_bytes_max = 1U << 20U;
constexpr std::uint8_t own_branch = 1;
constexpr std::uint8_t lacked_branch = 2;

std::uint64_t items_inserted(const operation& op, author_id by) {
    byte_reader in(*op.argument.as_binary());
    return decode_insertion(in, by).run.items();
}

// The runs were applied before, or checked when they were read.
std::unique_ptr<decoded_run> decoded_again(const shared_bytes& run) {
    auto decoded = decode_run(run.view);
    WEFT_CHECK(decoded.has_value());
    return std::move(*decoded);
}

bool is_revocation(const operation& op) {
    if (op.path.front() != access_key || op.path.size() < 3) return false;
    return op.what == action::write
               ? op.path[1] == revoked_devices_field
               : op.path[1] == devices_field || op.path[1] == access_tokens_field;
}

void encode_aside_dot(byte_writer& out, dot at) {
    out.u64(static_cast<std::uint64_t>(at.replica));
    out.varint(at.counter);
}

} // namespace

std::string void_branch::name() const {
    std::string out = to_string(origin) + "-" + to_hex(static_cast<std::uint64_t>(hash));
    return is_device_name(member) ? branch_of_device(member, out) : out;
}

const void_branch* set_aside::branch_of(replica_id origin) const {
    auto found = std::ranges::find(branches, origin, &void_branch::origin);
    return found == branches.end() ? nullptr : &*found;
}

std::string place_of(std::span<const std::string_view> path, type_id type) {
    std::string out = to_string(type);
    for (std::string_view part : path) (out += '\0') += part;
    return out;
}

void find_first_clocks(set_aside& all, const keyspace& state, bool has_them) {
    for (const shared_bytes& run : all.void_runs) {
        auto decoded = decoded_again(run);
        author_id author = author_of(decoded->header.origin);
        for (const operation& op : decoded->operations) {
            if (op.what != action::insert) continue;
            auto [at, is_new] = all.first_clocks.try_emplace({place_of(op.path, op.type), author});
            if (is_new) {
                const object* there = state.find_record(op.path, op.type);
                if (there != nullptr) there = &there->unhidden();
                at->second = sequence_items_in(there).next_clock(author);
            }
            if (has_them) at->second -= std::min(at->second, items_inserted(op, author));
        }
    }
}

bool takes_away(action what) {
    return what == action::remove || what == action::remove_element || what == action::reset ||
           what == action::retract || what == action::erase;
}

std::size_t behind_housekeeping(std::span<const operation> all, std::size_t at) {
    if (writes_claim(all[at])) return all.size();
    if (all[at].type.kind != type_kind::expiry || all[at].what != action::remove) return at;
    std::size_t end = at + 1;
    while (end < all.size() && all[end].path.front() == all[at].path.front() &&
           takes_away(all[end].what))
        ++end;
    return end == at + 1 ? at : end;
}

bool matters(const operation& op, bool of_removed_member) {
    std::string_view key = op.path.front();
    if (!is_reserved(key)) return op.what != action::forget;
    if (key == expiry_reports_key || key == starts_key || key == member_ids_key ||
        key == level_key || key == copies_key || is_attachment_note(op))
        return false;
    if (key == forks_key) return written_changes::is_at(op.path);
    // What a removed member has decided for the cluster does not count, unless it takes access away.
    if (of_removed_member) return is_attaching(op) || is_revocation(op);
    return key != holders_key && key != primary_key && key != archive_key;
}

void for_each_void_change(const set_aside& all,
                          const std::function<void(const old_change&)>& visit) {
    struct so_far {
        version_vector seen;
        version_vector causes;
        hlc before;
    };
    std::map<replica_id, so_far> of_origin;
    for (const void_branch& one : all.branches) of_origin[one.origin].seen = one.seen;
    auto next_clocks = all.first_clocks;
    std::vector<std::uint64_t> clocks;
    for (const shared_bytes& run : all.void_runs) {
        auto decoded = decoded_again(run);
        const void_branch& branch = *all.branch_of(decoded->header.origin);
        author_id author = author_of(branch.origin);
        so_far& known = of_origin[branch.origin];
        for (const change_view& change : decoded->changes) {
            for (const auto& e : change.dependencies) {
                known.seen.advance(e.replica, e.counter);
                known.causes.advance(e.replica, e.counter);
            }
            for (const void_branch& one : all.branches) {
                if (known.seen.at(one.origin) >= one.first)
                    known.seen.set(one.origin, one.first - 1);
            }
            clocks.clear();
            bool counts = false;
            for (const operation& op : change.operations) {
                counts = counts || matters(op, all.of_removed_member);
                clocks.push_back(0);
                if (op.what != action::insert) continue;
                std::uint64_t& clock = next_clocks[{place_of(op.path, op.type), author}];
                clocks.back() = std::exchange(clock, clock + items_inserted(op, author));
            }
            if (counts)
                visit({branch, change, known.seen, known.causes,
                       std::exchange(known.before, change.stamp), clocks});
        }
    }
}

item_clocks first_clocks_behind(const set_aside& all, const version_vector& arrived) {
    item_clocks out = all.first_clocks;
    if (arrived.empty()) return out;
    for_each_void_change(all, [&](const old_change& old) {
        const author_id author = author_of(old.branch.origin);
        for (const operation& op : old.change.operations) {
            if (op.what == action::insert && arrived.covers(old.id()))
                out[{place_of(op.path, op.type), author}] += items_inserted(op, author);
        }
    });
    return out;
}

// ---- as bytes

bytes encode(const set_aside& all) {
    byte_writer out;
    out.u8(all.passed ? 1 : 0);
    out.u8(all.of_removed_member ? 1 : 0);
    encode_vector(out, all.had);
    out.varint(all.branches.size());
    for (const void_branch& one : all.branches) {
        encode_aside_dot(out, {one.origin, one.first});
        out.text(one.member);
        out.u8((one.own ? own_branch : 0) | (one.is_lacked ? lacked_branch : 0));
        out.varint(one.proved);
        out.u64(static_cast<std::uint64_t>(one.hash));
        out.varint(one.verdict);
        encode_vector(out, one.seen);
        out.varint(one.proved_last);
    }
    out.varint(all.first_clocks.size());
    for (const auto& [whose, clock] : all.first_clocks) {
        out.varint(whose.first.size());
        out.raw(as_bytes(whose.first));
        out.u64(static_cast<std::uint64_t>(whose.second));
        out.varint(clock);
    }
    out.varint(all.refused.size());
    for (const auto& [id, why] : all.refused) {
        encode_aside_dot(out, id);
        out.text(why);
    }
    out.varint(all.dropped.size());
    for (dot id : all.dropped) encode_aside_dot(out, id);
    for (const auto* runs : {&all.valid, &all.void_runs}) {
        out.varint(runs->size());
        for (const shared_bytes& run : *runs) {
            out.varint(run.view.size());
            out.raw(run.view);
        }
    }
    if (!all.had_keys.empty()) out.varint(all.had_keys.size());
    for (const std::string& key : all.had_keys) out.text(key);
    return out.take();
}

result<set_aside> decode_set_aside(const shared_bytes& content) {
    byte_reader in(content.view);
    auto read_dot = [&] { return dot{replica_id{in.u64()}, in.varint()}; };
    set_aside out;
    out.passed = in.u8() != 0;
    out.of_removed_member = in.u8() != 0;
    out.had = decode_vector(in);
    for (std::size_t left = in.count(22); left > 0 && in.good(); --left) {
        dot first = read_dot();
        std::string member(in.text(aside_text_bytes_max));
        std::uint8_t flags = in.u8();
        out.branches.push_back({first.replica, std::move(member), (flags & own_branch) != 0,
                                first.counter, in.varint(), run_hash{in.u64()}, in.varint(),
                                decode_vector(in), in.varint(), (flags & lacked_branch) != 0});
    }
    for (std::size_t left = in.count(10); left > 0 && in.good(); --left) {
        std::string where(as_text(in.raw(in.varint())));
        author_id author{in.u64()};
        out.first_clocks[{std::move(where), author}] = in.varint();
    }
    for (std::size_t left = in.count(10); left > 0 && in.good(); --left) {
        dot id = read_dot();
        out.refused[id] = in.text(aside_text_bytes_max);
    }
    for (std::size_t left = in.count(9); left > 0 && in.good(); --left)
        out.dropped.insert(read_dot());
    for (auto* runs : {&out.valid, &out.void_runs}) {
        for (std::size_t left = in.count(1); left > 0 && in.good(); --left) {
            std::size_t size = in.raw(in.varint()).size();
            if (!in.good()) break;
            runs->push_back(content.part(in.position() - size, size));
            auto decoded = decode_run(runs->back().view);
            if (!decoded) return fail(decoded.error());
            if (runs == &out.void_runs && out.branch_of((*decoded)->header.origin) == nullptr)
                in.reject("a run that belongs to no branch of the fork");
        }
    }
    for (std::size_t left = in.at_end() ? 0 : in.count(2); left > 0 && in.good(); --left)
        out.had_keys.emplace(in.text(aside_text_bytes_max));
    if (in.good() && !in.at_end()) in.reject("bytes left over");
    if (!in.good()) return fail(errc::log_damaged, in.problem());
    return out;
}

} // namespace weft
