#pragma once
#include "replica/api/store_access.hpp"
#include "replica/undo/step_history.hpp"
#include "replica/undo/step_recorder.hpp"
#include "replica/undo/undo_report.hpp"

namespace weft {

// Takes a step back in a transaction, which `recorder` observes. `all` is its store. A part goes back only
// while it is as the step has left it. `report` names the others. `history` gets the successors of what
// returns.
[[nodiscard]] result<void> reverse_step(const recorded_step& step, transaction& open,
                                        store_access& all, step_recorder& recorder,
                                        step_history& history, undo_report& report);

} // namespace weft
