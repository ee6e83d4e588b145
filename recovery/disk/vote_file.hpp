#pragma once
#include "base/env.hpp"
#include "replica/storage/vote_store.hpp"

#include <memory>

namespace weft {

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

} // namespace weft
