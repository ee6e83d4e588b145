#include "crdt/sequence/sequence_target.hpp"

#include "crdt/sequence/format_change.hpp"
#include "crdt/sequence/format_marks.hpp"
#include "crdt/sequence/list_edits.hpp"
#include "crdt/sequence/sequence_edit.hpp"
#include "crdt/sequence/text_difference.hpp"

#include <algorithm>
#include <optional>

namespace weft {
namespace {

// An operation holds no more text than this.
constexpr std::size_t text_bytes_at_once = 64U << 10U;

std::string_view unit_of(text_index at) {
    return at.measure == &extent::units ? "UTF-16 unit " : "position ";
}

auto past_the_end(text_index at, std::uint64_t size) {
    return fail(errc::invalid_argument, std::string(unit_of(at)) + std::to_string(at.number) +
                                            " is past the end, which is at " +
                                            std::to_string(size));
}

result<std::uint32_t> checked(const sequence& in, text_index at) {
    std::uint64_t size = in.size().*at.measure;
    auto where = [&] { return std::string(unit_of(at)) + std::to_string(at.number); };
    if (at.number > size) return past_the_end(at, size);
    auto position = static_cast<std::uint32_t>(at.number);
    if (!in.is_cut(position, at.measure))
        return fail(errc::invalid_argument,
                    where() + " is inside of a character that has two UTF-16 units");
    return position;
}

struct checked_part {
    std::uint32_t first = 0;
    std::uint32_t count = 0;
};
result<checked_part> checked(const sequence& in, text_index at, std::uint64_t count) {
    auto first = checked(in, at);
    if (!first) return fail(first.error());
    auto end =
        checked(in, {count > UINT64_MAX - at.number ? UINT64_MAX : at.number + count, at.measure});
    if (!end) return fail(end.error());
    return checked_part{*first, *end - *first};
}

item_run run_in(const sequence& in, std::uint32_t at, std::uint32_t extent::* measure,
                item_kind kind) {
    sequence::gap where = in.gap_at(at, measure);
    item_run out;
    out.after = where.after;
    out.before = where.before;
    out.kind = kind;
    return out;
}

result<void> insert_among_items(sequence_target& to, text_index place,
                                std::span<const value> what) {
    auto position = checked(to.items(), place);
    if (!position) return fail(position.error());
    item_run run = run_in(to.items(), *position, place.measure, item_kind::element);
    run.values = what;
    return insert_in_gap(to, run);
}

result<void> erase_shown(sequence_target& to, std::uint64_t at, std::uint64_t count) {
    std::uint64_t size = to.content().size();
    if (at > size || count > size - at)
        return past_the_end(at > size ? at : at + std::min(count, UINT64_MAX - at), size);
    rearrangement how;
    for (; count > 0; --count) how.erased.push_back(static_cast<std::uint32_t>(at++));
    return rearrange(to, how);
}

} // namespace

list_content sequence_target::content() const {
    return {items(), [this](std::string_view name) { return has_content(name); },
            version_of_objects()};
}

result<void> insert_in_gap(sequence_target& to, item_run run) {
    std::string_view text = run.text;
    std::span<const value> values = run.values;
    while (!text.empty() || !values.empty()) {
        run.text = whole_characters(text, text_bytes_at_once);
        text.remove_prefix(run.text.size());
        run.values = values.first(values_at_once(run.kind, values));
        values = values.subspan(run.values.size());
        if (auto done = to.insert(run); !done) return done;
        run.after = {to.author(), to.items().next_clock(to.author()) - 1};
    }
    return {};
}

result<void> insert_text(sequence_target& to, text_index at, std::string_view what) {
    auto position = checked(to.items(), at);
    if (!position) return fail(position.error());
    if (!is_utf8(what)) return fail(errc::invalid_argument, "text that is not UTF-8");
    item_run run = run_in(to.items(), *position, at.measure, item_kind::text);
    run.text = what;
    return insert_in_gap(to, run);
}

result<void> insert_elements(sequence_target& to, text_index at, std::span<const value> what) {
    if (!to.items().has_moved_objects()) return insert_among_items(to, at, what);
    const list_content list = to.content();
    if (at.number > list.size()) return past_the_end(at, list.size());
    return insert_among_items(to, list.place_of(static_cast<std::uint32_t>(at.number)), what);
}

result<void> append_elements(sequence_target& to, std::span<const value> what) {
    return insert_among_items(to, to.items().size().points, what);
}

result<void> erase_items(sequence_target& to, text_index at, std::uint64_t count) {
    if (to.items().has_moved_objects()) return erase_shown(to, at.number, count);
    auto part = checked(to.items(), at, count);
    if (!part) return fail(part.error());
    if (count == 0) return {};
    return to.erase(to.items().items_at(part->first, part->count, at.measure));
}

result<void> assign_text(sequence_target& to, std::string_view wanted) {
    if (!is_utf8(wanted)) return fail(errc::invalid_argument, "text that is not UTF-8");
    if (auto there = to.create(); !there) return there;
    std::string now = to.items().text();
    struct step {
        std::uint64_t at, erased;
        std::string_view inserted;
    };
    std::vector<step> steps;
    std::size_t counted = 0; // bytes
    std::uint64_t at = 0;    // the same in code points
    for (const replacement& each : text_edits(now, wanted, text_part_starts(to.items()))) {
        std::string_view old(now);
        at += extent_of(old.substr(counted, each.first - counted)).points;
        std::uint64_t erased = extent_of(old.substr(each.first, each.end - each.first)).points;
        steps.push_back({at, erased, wanted.substr(each.new_first, each.new_end - each.new_first)});
        at += erased;
        counted = each.end;
    }
    // From the end on, so that the positions in front stay what they are.
    for (auto each = steps.rbegin(); each != steps.rend(); ++each) {
        // Inside the old words, the new ones keep their format, and their order to concurrent neighbours.
        const std::uint64_t skipped = each->erased > 2 && each->inserted.starts_with(' ') ? 2 : 1;
        const auto inside = static_cast<std::uint32_t>(each->at + std::min(skipped, each->erased));
        item_run run = run_in(to.items(), inside, &extent::points, item_kind::text);
        run.text = each->inserted;
        if (auto done = erase_items(to, each->at, each->erased); !done) return done;
        if (auto done = insert_in_gap(to, run); !done) return done;
    }
    return {};
}

result<void> assign_parts(sequence_target& to, const std::vector<text_part>& wanted) {
    if (auto there = to.create(); !there) return there;
    if (text_parts(to.items()) == wanted) return {};
    if (auto done = to.erase(to.items().clocks()); !done) return done; // also what formats it
    sequence::gap where = to.items().gap_at(0, &extent::points);       // behind all that is deleted
    auto add = [&](item_kind kind, std::string_view text,
                   std::span<const value> values) -> result<void> {
        if (text.empty() && values.empty()) return {};
        item_run run;
        run.after = where.after;
        run.before = where.before;
        run.kind = kind;
        run.text = text;
        run.values = values;
        auto done = insert_in_gap(to, run);
        where.after = {to.author(), to.items().next_clock(to.author()) - 1};
        return done;
    };
    text_attributes now; // at the end
    for (const text_part& part : wanted) {
        text_attributes changes = part.attributes;
        for (const auto& [name, content] : now) changes.try_emplace(name, value());
        for (const auto& [name, content] : changes) {
            auto there = now.find(name);
            if (there != now.end() && there->second == content) continue;
            std::array<value, 2> mark = {value(name), content};
            if (auto done = add(item_kind::mark, {}, mark); !done) return done;
        }
        now = part.attributes;
        bool is_text = part.embedded.is_absent();
        auto done = is_text ? add(item_kind::text, part.text, {})
                            : add(item_kind::element, {}, {&part.embedded, 1});
        if (!done) return done;
    }
    return {};
}

result<void> assign_elements(sequence_target& to, std::span<const value> wanted) {
    if (auto there = to.create(); !there) return there;
    auto steps = element_difference(to.content().elements(), wanted);
    auto fresh = [&](const replacement& of) {
        return wanted.subspan(of.new_first, of.new_end - of.new_first);
    };
    if (to.items().has_moved_objects() ||
        std::ranges::any_of(wanted, [](const value& one) { return one.as_object().has_value(); })) {
        rearrangement how;
        for (const replacement& each : steps) {
            for (const value& one : fresh(each))
                how.inserted[static_cast<std::uint32_t>(each.first)].push_back(one);
            for (std::size_t at = each.first; at < each.end; ++at)
                how.erased.push_back(static_cast<std::uint32_t>(at));
        }
        return rearrange(to, how);
    }
    // From the end on, so that the positions in front stay what they are.
    for (auto each = steps.rbegin(); each != steps.rend(); ++each) {
        if (auto done = erase_items(to, each->first, each->end - each->first); !done) return done;
        if (auto done = insert_elements(to, each->first, fresh(*each)); !done) return done;
    }
    return {};
}

result<void> merge_edits(sequence_target& to, const std::vector<item_range>& shown,
                         const std::vector<older_edit>& edits) {
    std::uint64_t size = 0;
    std::vector<std::uint64_t> begins; // of each range of `shown`, among all that was shown
    begins.reserve(shown.size());
    for (const item_range& each : shown) {
        begins.push_back(size);
        size += each.end - each.first;
        if (each.end > to.items().next_clock(each.author))
            return fail(
                errc::outdated,
                "this replica has not yet received the version of the text that was edited");
    }
    // Of the items that were shown at [first, end).
    auto items = [&](std::uint64_t first, std::uint64_t end) {
        std::vector<item_range> out;
        auto behind = std::upper_bound(begins.begin(), begins.end(), first);
        for (auto i = static_cast<std::size_t>(behind - begins.begin()) - 1;
             i < shown.size() && begins[i] < end; ++i) {
            const item_range& each = shown[i];
            std::uint64_t from = std::max(first, begins[i]);
            std::uint64_t to_end = std::min(end, begins[i] + each.end - each.first);
            if (from < to_end)
                out.push_back(
                    {each.author, each.first + from - begins[i], each.first + to_end - begins[i]});
        }
        return out;
    };
    std::uint64_t end = 0; // of the edit before
    for (const older_edit& edit : edits) {
        if (edit.at > size || edit.count > size - edit.at || edit.at < end)
            return fail(
                errc::invalid_argument,
                "the edits reach past the end of the edited text, or are not sorted by position");
        end = edit.at + edit.count;
    }
    // From the end on, so that what several insert at one place stands in their order.
    for (auto edit = edits.rbegin(); edit != edits.rend(); ++edit) {
        if (edit->count > 0) {
            if (auto done = to.erase(items(edit->at, edit->at + edit->count)); !done) return done;
        }
        // The present position of the new text: beside the item that was in front of it, if there is one.
        std::uint64_t at = 0;
        if (size > 0) {
            bool behind = edit->at > 0;
            item_range beside = items(behind ? edit->at - 1 : 0, behind ? edit->at : 1).front();
            at = index_of(to.items(), {{beside.author, beside.first}, behind});
        }
        if (auto done = insert_text(to, at, edit->text); !done) return done;
    }
    return {};
}

result<void> format_text(sequence_target& to, text_index at, std::uint64_t count,
                         std::string_view name, const value& content) {
    auto part = checked(to.items(), at, count);
    if (!part) return fail(part.error());
    if (count == 0) return {};
    auto in_points = [&](std::uint32_t position) {
        if (at.measure == &extent::points || position == to.items().size().units)
            return at.measure == &extent::points ? position : to.items().size().points;
        std::vector<item_range> item = to.items().items_at(position, 1, at.measure);
        return to.items().position_of({item[0].author, item[0].first}).points;
    };
    std::uint32_t first = in_points(part->first);
    std::uint32_t end = in_points(part->first + part->count);

    return to.writes_paired_marks() || to.items().has_paired_marks()
               ? write_format_pair(to, first, end, name, content)
               : write_single_marks(to, first, end, name, content);
}

void for_each_text_part(const sequence& of, const std::function<bool(const text_part&)>& visit) {
    open_formats open;
    text_attributes now;
    std::optional<text_part> last;
    bool goes_on = true;
    auto begin_part = [&](std::string_view text, const value& embedded) {
        goes_on = goes_on && (!last || visit(*last));
        if (goes_on) last = {std::string(text), embedded, now};
    };
    of.for_each_run([&](const item_run& run) {
        if (run.deleted || !goes_on) return;
        if (run.kind == item_kind::mark) {
            const auto mark = format_mark::of(run.values);
            if (!mark) return;
            open.pass(*mark);
            if (const value& content = open.value_of(mark->attribute); content == value()) {
                now.erase(std::string(mark->attribute));
            } else {
                now[std::string(mark->attribute)] = content;
            }
        } else if (run.kind == item_kind::element) {
            for (const value& each : run.values) begin_part({}, each);
        } else if (last && last->embedded.is_absent() && last->attributes == now) {
            last->text += run.text;
        } else {
            begin_part(run.text, value::absent());
        }
    });
    if (goes_on && last) (void)visit(*last);
}

std::vector<text_part> text_parts(const sequence& of) {
    std::vector<text_part> out;
    for_each_text_part(of, [&](const text_part& one) {
        out.push_back(one);
        return true;
    });
    return out;
}

std::vector<std::size_t> text_part_starts(const sequence& of) {
    constexpr std::size_t embedded_bytes = 3; // U+FFFC
    std::vector<std::size_t> out;
    bool is_plain = !of.has_marks();
    if (is_plain)
        of.for_each_run([&](const item_run& run) {
            is_plain = is_plain && (run.deleted || run.kind != item_kind::element);
        });
    if (is_plain) return out;
    std::size_t at = 0;
    for_each_text_part(of, [&](const text_part& one) {
        out.push_back(at);
        at += one.embedded.is_absent() ? one.text.size() : embedded_bytes;
        return true;
    });
    return out;
}

result<text_anchor> anchor_at(const sequence& in, text_index at, bool behind) {
    auto position = checked(in, at);
    if (!position) return fail(position.error());
    if (behind ? *position == 0 : *position == in.size().*at.measure)
        return text_anchor{no_item, !behind};
    std::vector<item_range> item = in.items_at(behind ? *position - 1 : *position, 1, at.measure);
    return text_anchor{{item[0].author, behind ? item[0].end - 1 : item[0].first}, behind};
}

std::uint64_t index_of(const sequence& in, text_anchor anchor) {
    if (anchor.item == no_item) return anchor.behind ? in.size().points : 0;
    std::uint32_t out = in.position_of(anchor.item).points;
    return anchor.behind && in.is_shown(anchor.item) ? out + 1 : out;
}

} // namespace weft
