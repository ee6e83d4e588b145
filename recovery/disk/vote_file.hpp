#pragma once
#include "base/env.hpp"
#include "replica/storage/vote_store.hpp"

#include <memory>
#include <string_view>

namespace weft {

inline constexpr std::string_view votes_name = "votes.weft";

// The hard state of a voter in `votes.weft`; see docs/internals/formats.md, "Votes". The file has room for
// two hard states, each stored twice, and a new one overwrites the older one. So the file never grows, works
// on a full disk, and costs one sync for each write. A power cut may tear only the state being written, which
// no peer has seen. A byte that rots later spoils only one of two copies.
struct kept_votes {
    std::unique_ptr<vote_store> store;
    hard_state on_disk; // with a fresh voter id if there is none, or it is not this directory's own
};

//   fresh   a number never drawn before
//   ours    the directory is the one that its identity file knows: a copy may not vote for the original
[[nodiscard]] result<kept_votes> open_votes(disk& files, voter_id fresh, bool ours);

// Stores the votes of `from` in `to`, where there are none, and syncs the file. Votes that are damaged, or a
// copy, are left out: they would not count in `from` either.
[[nodiscard]] result<void> carry_votes(disk& from, disk& to);

} // namespace weft
