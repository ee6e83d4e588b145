#include "crdt/sequence/recorded_edit.hpp"

#include "crdt/sequence/format_marks.hpp"
#include "crdt/sequence/list_edits.hpp"

#include <algorithm>
#include <iterator>

namespace weft {
namespace {

using erased_part = recorded_edit::erased_part;

// `range` is one run that is not deleted. What is embedded in a text is a part of its own.
void add_erased_parts(const sequence& items, const item_range& range,
                      const std::function<bool(std::string_view)>& has_content,
                      std::vector<erased_part>& out) {
    erased_part part{range, {}, {}};
    items.content_of(range, part.text, part.elements);
    if (items.mark_at({range.author, range.first}) != nullptr) {
        part.kind = item_kind::mark;
    } else if (!part.elements.empty()) {
        part.kind = item_kind::element;
        for (std::size_t at = 0; at < part.elements.size(); ++at) {
            const auto object = part.elements[at].as_object();
            if (object && !is_moved({range.author, range.first + at}, &part.elements[at]) &&
                !has_content(*object))
                part.empty_objects.push_back(at);
        }
    }
    out.push_back(std::move(part));
}

result<void> write_again(sequence_target& to, const erased_part& part,
                         successor_table& successors) {
    const sequence::gap where = to.items().gap_behind({part.items.author, part.items.end - 1});
    item_run run;
    run.after = where.after;
    run.before = where.before;
    run.kind = part.kind;
    run.text = part.text;
    std::vector<value> elements = part.elements;
    for (std::size_t at : part.empty_objects) { // at a new place they would count as deleted
        if (!to.has_content(elements[at].as_object().value_or(""))) name_anew(to, elements, at);
    }
    run.values = elements;
    const item_id first{to.author(), to.items().next_clock(to.author())};
    auto done = insert_in_gap(to, run);
    if (done) successors.add(part.items, first);
    return done;
}

std::uint64_t count_of(const std::vector<item_range>& ranges) {
    std::uint64_t out = 0;
    for (const item_range& one : ranges) out += one.end - one.first;
    return out;
}

} // namespace

recorded_edit recorded_edit::of_insertion(const sequence& items, author_id author,
                                          const item_run& run) {
    const std::uint64_t first = items.next_clock(author);
    recorded_edit out{{{author, first, first + run.items()}}};
    if (run.kind == item_kind::mark && !run.values.empty() && !run.is_paired_mark())
        out.format.emplace(std::string(run.values[0].as_text().value_or("")));
    return out;
}

recorded_edit recorded_edit::of_erasure(const sequence& items,
                                        const std::vector<item_range>& ranges,
                                        const std::function<bool(std::string_view)>& has_content) {
    recorded_edit out;
    // Run by run, so that each part returns to its side of the marks and deleted items between them.
    for (const item_range& range : items.shown_in(ranges))
        add_erased_parts(items, range, has_content, out.erased);
    auto is_like_first = [&](const erased_part& one) {
        return one.kind == item_kind::mark && !one.elements[0].as_binary() &&
               one.elements[0] == out.erased[0].elements[0];
    };
    if (!out.erased.empty() && std::ranges::all_of(out.erased, is_like_first))
        out.format.emplace(std::string(out.erased[0].elements[0].as_text().value_or("")));
    return out;
}

void recorded_edit::join(recorded_edit&& next) {
    std::ranges::move(next.inserted, std::back_inserter(inserted));
    std::ranges::move(next.erased, std::back_inserter(erased));
}

void recorded_edit::finish(const sequence& items) {
    if (!format) return;
    std::map<item_id, value> values;
    for (const erased_part& mark : erased)
        values.emplace(item_id{mark.items.author, mark.items.first}, mark.elements[1]);
    format->finish(items, inserted, values);
}

result<bool> recorded_edit::take_back(sequence_target& to, successor_table& successors) const {
    const format_change::undone wanted =
        format ? format->without(to.items(), successors) : format_change::undone();
    for (const erased_part& part : erased) {
        if (auto done = write_again(to, part, successors); !done) return fail(done.error());
    }
    // Afterwards, because one format may insert a mark that the next one deletes.
    std::vector<item_range> left = to.items().shown_in(successors.with_successors(inserted));
    std::uint64_t missing = count_of(inserted) - std::min(count_of(inserted), count_of(left));
    if (format) {
        left = format->marks_to_erase(to.items(), left);
        missing = 0;
    }
    const bool is_replaced = std::ranges::any_of(left, [&](const item_range& one) {
        return is_overridden(to.items(), {one.author, one.first});
    });
    auto done = left.empty() ? result<void>() : to.erase(left);
    if (done && format) done = format->enforce(to, wanted.marks);
    if (!done) return fail(done.error());
    return !wanted.keeps_some && !is_replaced && missing == 0;
}

std::size_t recorded_edit::memory_bytes() const {
    std::size_t out =
        (inserted.size() * sizeof(item_range)) + (format ? format->memory_bytes() : 0);
    for (const erased_part& part : erased) {
        out += sizeof part + part.text.size();
        for (const value& one : part.elements) out += sizeof one + one.allocated_bytes();
    }
    return out;
}

} // namespace weft
