#pragma once
#include "tests/sim/scenario.hpp"

#include <functional>
#include <string>
#include <string_view>

namespace weft::sim {

// A problem's text without what differs from world to world: numbers, ids, and the names of members and
// areas. Two problems of one kind most likely have one cause.
[[nodiscard]] std::string kind_of_problem(std::string_view text);

// Makes a world that fails smaller while it still fails: first it leaves out fault events, halves of them
// before single ones (Zeller, Hildebrandt, "Simplifying and Isolating Failure-Inducing Input", TSE 2002),
// then it takes fewer replicas, then less time; and all of that again until nothing helps.
//
//   fails      runs a world, and says whether it fails in the same way; called at most `tries_max` times
//   returns    options that fail, with all that they leave out named in them
[[nodiscard]] world_options shrink(const world_options& failing,
                                   const std::function<bool(const world_options&)>& fails,
                                   std::size_t tries_max = 300);

} // namespace weft::sim
