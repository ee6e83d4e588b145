#include "replica/undo/step_history.hpp"

#include "base/check.hpp"

#include <algorithm>

namespace weft {
namespace {

constexpr std::size_t successor_bytes = 120;

// Such writes leave each map on their path there, so their order does not matter to an undo.
bool is_register_write(const step_part& part) {
    const auto* changed = std::get_if<value_change>(&part.what);
    return changed != nullptr && is_register(part.type.kind) && !changed->after.is_absent();
}

// Only the last part can be continued: a move between the two may depend on where the node was.
bool continues_move(const step_part& last, const step_part& part) {
    const auto* first = std::get_if<node_move>(&last.what);
    const auto* second = std::get_if<node_move>(&part.what);
    return first != nullptr && second != nullptr && last.path == part.path &&
           first->tree == second->tree && first->what == node_move::kind::moved &&
           second->what == node_move::kind::moved && first->after.is_same_spot(second->before);
}

// Lets a part end with what a later one has left.
void take_result(step_part& earlier, step_part&& later) {
    if (auto* moved = std::get_if<node_move>(&earlier.what)) {
        moved->after = std::move(std::get<node_move>(later.what).after);
    } else {
        std::get<value_change>(earlier.what).after =
            std::move(std::get<value_change>(later.what).after);
    }
}

} // namespace

const recorded_step* step_history::next(bool is_redo) const {
    const auto& all = is_redo ? undone_ : done_;
    return all.empty() ? nullptr : &all.back();
}

// ---- groups

void step_history::begin_group(std::string_view label) {
    if (group_) {
        ++group_->depth;
    } else {
        group_ = group{std::string(label)};
    }
}

void step_history::end_group() {
    if (group_ && --group_->depth == 0) group_.reset();
}

// The write of the group that has left what `part` has found. If somebody wrote in between, both parts stay.
std::optional<std::size_t> step_history::replaced_by(const step_part& part) const {
    if (group_ && !done_.back().parts.empty() && continues_move(done_.back().parts.back(), part))
        return done_.back().parts.size() - 1;
    if (!group_ || !is_register_write(part)) return std::nullopt;
    const auto last = group_->last_writes.find({part.path, part.type});
    if (last == group_->last_writes.end()) return std::nullopt;
    const value& left = std::get<value_change>(done_.back().parts[last->second].what).after;
    return left == std::get<value_change>(part.what).before ? std::optional(last->second)
                                                            : std::nullopt;
}

bool step_history::only_replaces(const recorded_step& more) const {
    return std::ranges::all_of(
        more.parts, [this](const step_part& one) { return replaced_by(one).has_value(); });
}

step_cost step_history::cost_with(const recorded_step& more) const {
    if (!group_ || !group_->has_step) return more.cost;
    step_cost out = done_.back().cost;
    if (!only_replaces(more)) out.add(more.cost);
    return out;
}

void step_history::join_group(recorded_step&& more) {
    group& open = group_.value();
    if (!std::exchange(open.has_step, true)) {
        open.last_writes.clear();
        push(done_, {open.label});
    }
    recorded_step& step = done_.back();
    step_bytes_ -= step.cost.memory_bytes;
    if (only_replaces(more)) more.cost.redo = {};
    step.cost.add(more.cost);
    for (step_part& part : more.parts) {
        if (const auto earlier = replaced_by(part)) {
            step_part& kept = step.parts[*earlier];
            const step_cost saved = cost_of(part);
            const std::size_t old_bytes = cost_of(kept).memory_bytes;
            take_result(kept, std::move(part));
            step.cost.memory_bytes +=
                cost_of(kept).memory_bytes - old_bytes - saved.memory_bytes; // wraps around
            step.cost.undo.operations -= saved.undo.operations;
            step.cost.undo.bytes -= saved.undo.bytes;
            continue;
        }
        if (is_register_write(part)) {
            open.last_writes[{part.path, part.type}] = step.parts.size();
        } else {
            open.last_writes.clear();
        }
        step.parts.push_back(std::move(part));
    }
    step_bytes_ += step.cost.memory_bytes;
}

// ---- steps

void step_history::add(std::string_view label, recorded_step&& step) {
    if (step.parts.empty()) return;
    while (!undone_.empty()) drop_oldest(undone_);
    if (group_) {
        join_group(std::move(step));
    } else {
        step.label = label;
        push(done_, std::move(step));
    }
    keep_limits();
}

void step_history::turn(bool is_redo, recorded_step&& inverse) {
    std::deque<recorded_step>& from = is_redo ? undone_ : done_;
    inverse.label = std::move(from.back().label);
    step_bytes_ -= from.back().cost.memory_bytes;
    from.pop_back();
    if (group_) group_->has_step = false;
    if (inverse.parts.empty()) {
        ++next_serial_;
    } else {
        push(is_redo ? done_ : undone_, std::move(inverse));
    }
    keep_limits();
}

void step_history::push(std::deque<recorded_step>& onto, recorded_step&& step) {
    step.serial = next_serial_++;
    step_bytes_ += step.cost.memory_bytes;
    onto.push_back(std::move(step));
}

void step_history::drop_oldest(std::deque<recorded_step>& of) {
    step_bytes_ -= of.front().cost.memory_bytes;
    of.pop_front();
}

void step_history::keep_limits() {
    for (;;) {
        // The successors of the newest undo stay without a step, too, because cursors follow them.
        std::uint64_t oldest = next_serial_ - 1;
        for (const auto* all : {&done_, &undone_})
            oldest = all->empty() ? oldest : std::min(oldest, all->front().serial);
        for (; !successors_.empty() && successors_.front().serial < oldest;
             successors_.pop_front()) {
            const auto table = successors_.front().in;
            table->second.drop_oldest();
            if (table->second.size() == 0) tables_.erase(table);
        }
        const std::size_t steps = done_.size() + undone_.size();
        if (steps <= steps_max_ && (steps <= 1 || memory_bytes() <= bytes_max_)) break;
        // The step that was made last stays, on whichever side it is.
        const bool is_last =
            done_.size() == 1 && done_.front().serial == next_serial_ - 1 && !undone_.empty();
        drop_oldest(done_.empty() || is_last ? undone_ : done_);
    }
    if (group_ && done_.empty()) group_->has_step = false;
}

void step_history::clear() {
    done_.clear();
    undone_.clear();
    step_bytes_ = 0;
    successors_.clear();
    tables_.clear();
    if (group_) group_->has_step = false;
}

bool step_history::names_object(std::string_view name) const {
    auto has_it = [&](const recorded_step& step) {
        return std::ranges::any_of(step.parts, [&](const step_part& one) {
            return std::ranges::count(one.path, name) > 0;
        });
    };
    return std::ranges::any_of(done_, has_it) || std::ranges::any_of(undone_, has_it);
}

bool step_history::has_undone(const std::function<bool(const step_part&)>& is_wanted) const {
    return std::ranges::any_of(undone_, [&](const recorded_step& step) {
        return std::ranges::any_of(step.parts, is_wanted);
    });
}

std::size_t step_history::memory_bytes() const {
    return step_bytes_ + (successors_.size() * successor_bytes);
}

// ---- successors

result<void>
step_history::with_successors(const std::vector<std::string>& path, type_id type,
                              const std::function<result<void>(successor_table&)>& use) {
    const auto table = tables_.try_emplace({path, type}).first;
    const std::size_t before = table->second.size();
    auto note_new = [&] {
        successors_.insert(successors_.end(), table->second.size() - before, {next_serial_, table});
        if (table->second.size() == 0) tables_.erase(table);
    };
    result<void> done;
    try {
        done = use(table->second);
    } catch (...) {
        note_new();
        throw;
    }
    note_new();
    return done;
}

const successor_table* step_history::successors_of(const std::vector<std::string>& path,
                                                   type_id type) const {
    const auto found = tables_.find({path, type});
    return found == tables_.end() ? nullptr : &found->second;
}

void step_history::drop_new_successors() {
    for (; !successors_.empty() && successors_.back().serial == next_serial_;
         successors_.pop_back()) {
        const auto table = successors_.back().in;
        table->second.drop_newest();
        if (table->second.size() == 0) tables_.erase(table);
    }
}

void step_history::check_invariants() const {
    std::size_t counted_bytes = 0;
    for (const auto* all : {&done_, &undone_}) {
        WEFT_CHECK(std::ranges::is_sorted(*all, {}, &recorded_step::serial));
        for (const recorded_step& step : *all) {
            WEFT_CHECK(!step.parts.empty() && step.serial < next_serial_);
            counted_bytes += step.cost.memory_bytes;
        }
    }
    WEFT_CHECK(counted_bytes == step_bytes_ && done_.size() + undone_.size() <= steps_max_);
    WEFT_CHECK(!group_ || !group_->has_step || !done_.empty());
    std::size_t entries = 0;
    for (const auto& [object, table] : tables_) {
        table.check_invariants();
        WEFT_CHECK(table.size() > 0);
        entries += table.size();
    }
    WEFT_CHECK(entries == successors_.size());
    WEFT_CHECK(successors_.empty() || successors_.back().serial < next_serial_);
}

} // namespace weft
