#pragma once
#include "replica/api/store_access.hpp"
#include "replica/undo/step_history.hpp"
#include "replica/undo/step_recorder.hpp"
#include "replica/undo/undo_report.hpp"

namespace weft {

// Takes a step back in the open transaction `all`, which `recorder` observes. A part goes back only while it
// is as the step has left it. `report` names the others. `history` gets the successors of what returns.
[[nodiscard]] result<void> reverse_step(const recorded_step& step, store_access& all,
                                        step_recorder& recorder, step_history& history,
                                        undo_report& report);

} // namespace weft
