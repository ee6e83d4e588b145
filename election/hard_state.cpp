#include "election/hard_state.hpp"

#include "base/codec.hpp"
#include "base/limits.hpp"

#include <algorithm>

namespace weft {
namespace {

void write(byte_writer& out, const raft_entry& what) {
    out.u64(what.at.term);
    out.u64(what.at.index);
    out.varint(what.voters.size());
    for (const voter& one : what.voters) {
        out.u64(static_cast<std::uint64_t>(one.id));
        out.text(one.member);
    }
    out.varint(what.content.size());
    out.raw(as_bytes(what.content));
}

raft_entry read_entry(byte_reader& in) {
    raft_entry out;
    out.at.term = in.u64();
    out.at.index = in.u64();
    std::size_t voters = in.count(9);
    if (voters > limits::voters_max) in.reject("too many voters");
    for (; voters > 0 && in.good(); --voters) {
        voter_id id{in.u64()};
        out.voters.push_back({id, std::string(in.text(limits::name_bytes_max))});
    }
    if (!std::is_sorted(out.voters.begin(), out.voters.end())) in.reject("voters out of order");
    std::uint64_t size = in.varint();
    if (size > limits::raft_content_bytes_max) in.reject("an entry that is too long");
    out.content = as_text(in.raw(size));
    return out;
}

template <class What>
result<What> checked(const byte_reader& in, What what) {
    if (!in.good()) return fail(errc::bad_message, in.problem());
    if (!in.at_end()) return fail(errc::bad_message, "bytes left over");
    return what;
}

} // namespace

bool raft_entry::has(voter_id id) const {
    return std::any_of(voters.begin(), voters.end(), [id](const voter& v) { return v.id == id; });
}

bytes encode_entry(const raft_entry& what) {
    byte_writer out;
    write(out, what);
    return out.take();
}

result<raft_entry> decode_entry(byte_view from) {
    byte_reader in(from);
    raft_entry out = read_entry(in);
    return checked(in, std::move(out));
}

bytes encode_hard_state(const hard_state& what) {
    byte_writer out;
    out.u64(what.group);
    out.u64(static_cast<std::uint64_t>(what.self));
    out.u64(what.term);
    out.u64(static_cast<std::uint64_t>(what.voted_for));
    write(out, what.newest);
    return out.take();
}

result<hard_state> decode_hard_state(byte_view from) {
    byte_reader in(from);
    hard_state out;
    out.group = in.u64();
    out.self = voter_id{in.u64()};
    out.term = in.u64();
    out.voted_for = voter_id{in.u64()};
    out.newest = read_entry(in);
    return checked(in, std::move(out));
}

} // namespace weft
