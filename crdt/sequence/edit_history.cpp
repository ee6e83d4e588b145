#include "crdt/sequence/edit_history.hpp"

#include "crdt/sequence/list_edits.hpp"

#include <algorithm>
#include <utility>

namespace weft {

// Passes edits on, and notes what takes them back.
class edit_history::recorder final : public sequence_target {
public:
    explicit recorder(sequence_target& to) : to_(to) {}

    [[nodiscard]] const sequence& items() const override { return to_.items(); }
    [[nodiscard]] author_id author() const override { return to_.author(); }
    result<void> insert(const item_run& run) override {
        std::uint64_t first = items().next_clock(author());
        if (auto done = to_.insert(run); !done) return done;
        noted.push_back({{{author(), first, items().next_clock(author())}}, {}, {}});
        return {};
    }
    result<void> create() override { return to_.create(); }
    [[nodiscard]] bool has_content(std::string_view object) const override {
        return to_.has_content(object);
    }
    result<void> erase(const std::vector<item_range>& ranges) override {
        step gone;
        // Run by run, so that each part returns to its side of the marks and deleted items between them.
        for (const item_range& range : items().shown_in(ranges)) add_parts(range, gone.erased);
        gone.objects = to_.keep_objects(ranges);
        if (auto done = to_.erase(ranges); !done) return done;
        noted.push_back(std::move(gone));
        return {};
    }

    steps noted;

private:
    // Items that readers see in a row, or a mark. What is embedded in a text is a part of its own.
    void add_parts(const item_range& range, std::vector<erased_part>& out) const {
        if (const value* mark = items().mark_at({range.author, range.first})) {
            out.push_back({range, {}, {mark[0], mark[1]}, item_kind::mark});
            return;
        }
        std::size_t before = out.size();
        items().for_each_shown(
            items().position_of({range.author, range.first}).points,
            [&](item_id item, std::string_view character, const value* element) {
                if (item.author != range.author || item.clock < range.first ||
                    item.clock >= range.end)
                    return false;
                item_kind kind = element == nullptr ? item_kind::text : item_kind::element;
                if (out.size() == before || out.back().kind != kind)
                    out.push_back({{item.author, item.clock, item.clock}, {}, {}, kind});
                erased_part& last = out.back();
                last.text += character;
                auto object = element == nullptr ? std::nullopt : element->as_object();
                if (object && !is_moved(item, element) && !has_content(*object))
                    last.empty_objects.push_back(last.elements.size());
                if (element != nullptr) last.elements.push_back(*element);
                last.items.end = item.clock + (character.size() == 4 ? 2 : 1);
                return true;
            });
    }

    sequence_target& to_;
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
    if (noting.noted.empty()) return {};
    redo_stack_.clear();
    if (group_has_edit_) {
        steps& last = undo_stack_.back();
        std::move(noting.noted.begin(), noting.noted.end(), std::back_inserter(last));
    } else {
        undo_stack_.push_back(std::move(noting.noted));
        group_has_edit_ = grouped_;
    }
    return {};
}

std::vector<item_range> edit_history::with_successors(std::vector<item_range> items) const {
    for (std::size_t i = 0; i < items.size(); ++i) {
        item_range each = items[i];
        for (const auto& [old, fresh] : successors_) {
            std::uint64_t first = std::max(each.first, old.first);
            std::uint64_t end = std::min(each.end, old.end);
            if (old.author != each.author || first >= end) continue;
            items.push_back(
                {fresh.author, fresh.first + first - old.first, fresh.first + end - old.first});
        }
    }
    return items;
}

result<bool> edit_history::take_back(std::vector<steps>& from, std::vector<steps>& onto,
                                     sequence_target& to) {
    group_has_edit_ = false;
    if (from.empty()) return false;
    recorder noting(to);
    const steps& last = from.back();
    for (auto each = last.rbegin(); each != last.rend(); ++each) {
        std::vector<item_range> left = noting.items().shown_in(with_successors(each->inserted));
        if (!left.empty()) {
            if (auto done = noting.erase(left); !done) return fail(done.error());
        }
        for (const erased_part& part : each->erased) {
            sequence::gap where =
                noting.items().gap_behind({part.items.author, part.items.end - 1});
            item_run run;
            run.after = where.after;
            run.before = where.before;
            run.kind = part.kind;
            run.text = part.text;
            std::vector<value> elements = part.elements;
            for (std::size_t at :
                 part.empty_objects) { // at a new place they would count as deleted
                if (!to.has_content(elements[at].as_object().value_or("")))
                    name_anew(to, elements, at);
            }
            run.values = elements;
            std::uint64_t first = noting.items().next_clock(to.author());
            if (auto done = insert_in_gap(noting, run); !done) return fail(done.error());
            successors_.emplace_back(
                part.items, item_range{to.author(), first, noting.items().next_clock(to.author())});
        }
        if (auto done = to.bring_back(each->objects); !done) return fail(done.error());
    }
    from.pop_back();
    onto.push_back(std::move(noting.noted));
    return true;
}

} // namespace weft
