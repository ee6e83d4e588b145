#include "replica/undo/undo_stack.hpp"

#include "base/bytes_text.hpp"
#include "replica/areas/area_removal.hpp"
#include "replica/core.hpp"
#include "replica/state/limits.hpp"
#include "replica/undo/step_history.hpp"
#include "replica/undo/step_recorder.hpp"
#include "replica/undo/step_reverser.hpp"

#include <utility>

namespace weft {
namespace {

// An undo or a redo is one change, so a step that would need more is refused before it is made.
result<void> check_cost(const step_cost& cost, std::size_t memory_bytes_max, bool is_device) {
    constexpr std::size_t own_operations = 4; // such as a start mark
    const std::size_t operations_max =
        (is_device ? limits::device_change_operations_max : limits::change_operations_max) -
        own_operations;
    const std::size_t bytes_max = is_device
                                      ? limits::device_change_bytes_max
                                      : limits::change_bytes_max - (2 * limits::value_bytes_max);
    const char* remedy = ". Split it into smaller steps, or write it without the undo_stack";
    for (const auto& [what, one] : {std::pair("undo", cost.undo), std::pair("redo", cost.redo)}) {
        if (one.operations <= operations_max && one.bytes <= bytes_max) continue;
        return fail(errc::over_limit,
                    std::string("the ") + what + " of this step would take about " +
                        std::to_string(one.operations) + " operations and " +
                        rounded_bytes(one.bytes) + ", but one change may have only " +
                        std::to_string(operations_max) + " and " + rounded_bytes(bytes_max) +
                        remedy);
    }
    if (cost.memory_bytes <= memory_bytes_max) return {};
    return fail(errc::over_limit, "this step would take " + rounded_bytes(cost.memory_bytes) +
                                      " of memory, but undo_limits::bytes_max is " +
                                      rounded_bytes(memory_bytes_max) + remedy);
}

std::optional<std::string> label_of(const recorded_step* step) {
    return step == nullptr ? std::nullopt : std::optional(step->label);
}

} // namespace

struct undo_stack::state {
    state(const replica& of, undo_limits limits)
        : area(of.area(of.area_name())),
          history(std::make_shared<step_history>(limits.steps_max, limits.bytes_max)) {}

    // Lets `recorder` observe the transaction.
    void enter(transaction& t, step_recorder& recorder) {
        // Under a new id the replica may have other items, and has no rows of the old increments.
        if (const replica_id now = t.core_.data.ids.id(); std::exchange(self, now) != now)
            history->clear();
        // Nothing of a removed area is to come back.
        if (const dot now = last_removal_of_area(t.core_.data.history.objects());
            std::exchange(area_removal, now) != now)
            history->clear();
        recorder.begin(t.core_, this);
        t.observer_ = &recorder;
    }

    replica area;
    std::shared_ptr<step_history> history;
    replica_id self{};
    dot area_removal;
};

undo_group& undo_group::operator=(undo_group&& other) noexcept {
    if (this == &other) return *this;
    end();
    of_ = std::move(other.of_);
    return *this;
}

void undo_group::end() {
    if (const auto history = std::exchange(of_, {}).lock()) history->end_group();
}

undo_stack::undo_stack(const replica& area, undo_limits limits)
    : state_(std::make_unique<state>(area, limits)) {}
undo_stack::undo_stack(undo_stack&& other) noexcept = default;
undo_stack& undo_stack::operator=(undo_stack&& other) noexcept = default;
undo_stack::~undo_stack() = default;

result<commit> undo_stack::record(std::string_view label,
                                  const std::function<result<void>(transaction&)>& change) {
    step_history& history = *state_->history;
    step_recorder recorder([&](recorded_step&& step) { history.add(label, std::move(step)); });
    return state_->area.transact([&](transaction& t) -> result<void> {
        state_->enter(t, recorder);
        if (auto done = change(t); !done || t.failure()) return done;
        return check_cost(history.cost_with(recorder.finish(t.core_)), history.bytes_max(),
                          t.core_.basics.options.is_device());
    });
}

result<undo_report> undo_stack::take_back(bool is_redo, undo_options options) {
    step_history& history = *state_->history;
    struct forget_unwritten {
        step_history& of;
        ~forget_unwritten() { of.drop_new_successors(); }
    } const unless_committed{history};
    undo_report report;
    step_recorder recorder([&](recorded_step&& inverse) {
        if (report.label) history.turn(is_redo, std::move(inverse));
    });
    auto made = state_->area.transact([&](transaction& t) -> result<void> {
        state_->enter(t, recorder);
        const recorded_step* step = history.next(is_redo);
        if (step == nullptr) return {};
        report.label = step->label;
        if (auto done = reverse_step(*step, t, t, recorder, history, report); !done) return done;
        if (options.whole && !report.kept.empty()) {
            return fail(errc::outdated, "'" + step->label + "' cannot be taken back as a whole: " +
                                            to_string(report.kept.front()) +
                                            ". Without `whole`, the rest goes back");
        }
        (void)recorder.finish(t.core_);
        return {};
    });
    if (!made) return fail(made.error());
    report.change = std::move(*made);
    return report;
}

undo_group undo_stack::group(std::string_view label) {
    state_->history->begin_group(label);
    return undo_group(state_->history);
}

result<undo_report> undo_stack::undo(undo_options options) { return take_back(false, options); }
result<undo_report> undo_stack::redo(undo_options options) { return take_back(true, options); }

std::optional<std::string> undo_stack::undo_label() const {
    return label_of(state_->history->next(false));
}
std::optional<std::string> undo_stack::redo_label() const {
    return label_of(state_->history->next(true));
}
void undo_stack::clear() { state_->history->clear(); }
std::size_t undo_stack::memory_bytes() const { return state_->history->memory_bytes(); }
void undo_stack::check_invariants() const { state_->history->check_invariants(); }

result<std::size_t> undo_stack::index(const sequence_handle& in, text_anchor anchor) const {
    const successor_table* successors =
        state_->history->successors_of(owned_path(object_path::parts(in.path_)), in.type_);
    return in.index(successors == nullptr ? anchor : successors->follow(anchor));
}

result<std::size_t> undo_stack::index(const untyped_handle& in, text_anchor anchor) const {
    const auto items = in.text_or_list(true);
    return items ? index(*items, anchor) : fail(items.error());
}

} // namespace weft
