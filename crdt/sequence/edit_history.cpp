#include "crdt/sequence/edit_history.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

namespace weft {

// Passes edits on, and notes what takes them back.
class edit_history::recorder final : public sequence_target {
public:
    explicit recorder(sequence_target& to) : to_(to) {}

    [[nodiscard]] const sequence& items() const override { return to_.items(); }
    [[nodiscard]] author_id author() const override { return to_.author(); }
    result<void> insert(const item_run& run) override {
        return note({recorded_edit::of_insertion(items(), author(), run)},
                    [&] { return to_.insert(run); });
    }
    result<void> create() override { return to_.create(); }
    [[nodiscard]] bool writes_paired_marks() const override { return to_.writes_paired_marks(); }
    [[nodiscard]] bool has_content(std::string_view object) const override {
        return to_.has_content(object);
    }
    result<void> erase(const std::vector<item_range>& ranges) override {
        auto has_any = [this](std::string_view object) { return has_content(object); };
        return note({recorded_edit::of_erasure(items(), ranges, has_any), to_.keep_objects(ranges)},
                    [&] { return to_.erase(ranges); });
    }

    [[nodiscard]] steps take() {
        finish_last();
        return std::move(noted_);
    }

private:
    result<void> note(step next, const std::function<result<void>()>& make) {
        const bool joins = is_last_open_ && noted_.back().edit.continues_with(next.edit);
        if (!joins) finish_last();
        if (auto done = make(); !done) return done;
        if (joins) {
            noted_.back().edit.join(std::move(next.edit));
        } else {
            noted_.push_back(std::move(next));
        }
        is_last_open_ = true;
        return {};
    }
    void finish_last() {
        if (std::exchange(is_last_open_, false)) noted_.back().edit.finish(items());
    }

    sequence_target& to_;
    steps noted_;
    bool is_last_open_ = false;
};

bool edit_history::is_of(object_parts object) const {
    return object_.empty() ||
           std::equal(object_.begin(), object_.end(), object.begin(), object.end());
}

void edit_history::keep_to(object_parts object) {
    if (!is_of(object)) {
        bool grouped = grouped_;
        *this = {};
        grouped_ = grouped;
    }
    if (object_.empty()) object_.assign(object.begin(), object.end());
}

result<void> edit_history::make(sequence_target& to, const edit& how) {
    recorder noting(to);
    if (auto done = how(noting); !done) return done;
    steps noted = noting.take();
    if (noted.empty()) return {};
    redo_stack_.clear();
    if (group_has_edit_) {
        std::ranges::move(noted, std::back_inserter(undo_stack_.back()));
    } else {
        undo_stack_.push_back(std::move(noted));
        group_has_edit_ = grouped_;
    }
    return {};
}

result<bool> edit_history::take_back(std::vector<steps>& from, std::vector<steps>& onto,
                                     sequence_target& to) {
    group_has_edit_ = false;
    if (from.empty()) return false;
    recorder noting(to);
    const steps& last = from.back();
    for (auto each = last.rbegin(); each != last.rend(); ++each) {
        if (auto done = each->edit.take_back(noting, successors_); !done) return fail(done.error());
        if (auto done = to.bring_back(each->objects); !done) return fail(done.error());
    }
    from.pop_back();
    onto.push_back(noting.take());
    return true;
}

} // namespace weft
