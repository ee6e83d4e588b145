#include "crdt/sequence/object_name.hpp"
#include "crdt/sequence/sequence.hpp"

// Conversions between items and the positions that readers see.
namespace weft {

sequence::gap sequence::gap_at(std::uint32_t position, std::uint32_t extent::* measure) const {
    if (typed_ != none && marks_ == 0 && position == typed_end_.*measure) {
        const run_entry& last = runs_[typed_];
        return {id_of(last.last()), id_of(last.before)};
    }
    // `inside` cuts the run at `of` after `amount`. If the cut lies inside the run, it gives that gap.
    // Otherwise it sets `at` to the run behind the cut.
    counted_order::place at;
    auto inside = [&](counted_order::place of, std::uint32_t amount) -> std::optional<gap> {
        last_found_.set(order_.at(of));
        const run_entry& here = runs_[order_.at(of)];
        cut behind = cut_at(here, amount, measure);
        at = behind.units == 0 ? of : order_.next(of);
        if (behind.units == 0 || behind.units >= here.units) return std::nullopt;
        std::uint32_t clock = here.clock + behind.units;
        return gap{id_of({here.author, clock - 1}), id_of({here.author, clock})};
    };
    if (marks_ == 0) { // in front of the next item that readers see: behind all deleted ones
        if (position < size().*measure) {
            auto found = order_.find(position, measure);
            if (auto out = inside(found.at, found.inside)) return *out;
        }
    } else { // right behind the last item that readers see: what is written is formatted like that one
        at = order_.first();
        if (position > 0) {
            auto found = order_.find(position - 1, measure);
            if (auto out = inside(found.at, found.inside + 1)) return *out;
        }
        while (at.leaf != none && runs_[order_.at(at)].deleted) at = order_.next(at);
    }
    gap out;
    if (std::uint32_t left = order_.at(order_.previous(at)); left != none) {
        last_found_.set(left);
        out.after = id_of(runs_[left].last());
    }
    if (at.leaf != none) {
        const run_entry& right = runs_[order_.at(at)];
        out.before = id_of({right.author, right.clock});
    }
    return out;
}

bool sequence::is_cut(std::uint32_t position, std::uint32_t extent::* measure) const {
    if (measure == &extent::points || position >= size().*measure) return true;
    auto found = order_.find(position, measure);
    return cut_at(runs_[order_.at(found.at)], found.inside, measure).units == found.inside;
}

sequence::gap sequence::gap_in_front_of(std::uint32_t position) const {
    counted_order::place at; // the end
    gap out;
    if (position < size().points) {
        const auto found = order_.find(position, &extent::points);
        if (found.inside > 0) return gap_at(position, &extent::points);
        at = found.at;
        const run_entry& right = runs_[order_.at(at)];
        out.before = id_of({right.author, right.clock});
    }
    if (const std::uint32_t left = order_.at(order_.previous(at)); left != none)
        out.after = id_of(runs_[left].last());
    return out;
}

sequence::gap sequence::gap_behind(item_id item) const {
    std::uint32_t number = run_with(refer(item));
    if (number == none) return {item, no_item};
    const run_entry& here = runs_[number];
    if (item.clock + 1 < here.end()) return {item, {item.author, item.clock + 1}};
    std::uint32_t right = next(number);
    return {item, right == none ? no_item : id_of({runs_[right].author, runs_[right].clock})};
}

std::vector<item_range> sequence::items_at(std::uint32_t position, std::uint32_t count,
                                           std::uint32_t extent::* measure) const {
    std::vector<item_range> out;
    if (count == 0) return out;
    auto [at, inside] = order_.find(position, measure);
    for (; count > 0; at = order_.next(at), inside = 0) {
        const run_entry& here = runs_[order_.at(at)];
        std::uint32_t shown = here.shown().*measure;
        if (shown == 0) continue;
        std::uint32_t taken = std::min(count, shown - inside);
        count -= taken;
        std::uint32_t first = here.clock + cut_at(here, inside, measure).units;
        std::uint32_t end = here.clock + cut_at(here, inside + taken, measure).units;
        last_found_.set(order_.at(at));
        author_id who = authors_[here.author].id;
        if (!out.empty() && out.back().author == who && out.back().end == first) {
            out.back().end = end;
        } else {
            out.push_back({who, first, end});
        }
    }
    return out;
}

std::vector<item_range> sequence::shown_in(const std::vector<item_range>& items) const {
    std::vector<item_range> out;
    for (const item_range& range : items) {
        std::uint32_t who = find_author(range.author);
        for (std::uint64_t clock = range.first; clock < range.end;) {
            std::uint32_t number = run_with_or_behind({who, static_cast<std::uint32_t>(clock)});
            if (number == none || runs_[number].clock >= range.end) break;
            const run_entry& here = runs_[number];
            std::uint64_t first = std::max<std::uint64_t>(clock, here.clock);
            clock = std::min<std::uint64_t>(range.end, here.end());
            if (!here.deleted) out.push_back({range.author, first, clock});
        }
    }
    return out;
}

bool sequence::contradicts(item_run run) const {
    std::uint64_t end = std::min(run.first.clock + run.items(), next_clock(run.first.author));
    while (run.first.clock < end) {
        reference first = refer(run.first);
        const run_entry& here = runs_[run_with(first)];
        auto until = static_cast<std::uint32_t>(std::min<std::uint64_t>(end, here.end()));
        cut from = cut_at(here, first.clock - here.clock, &extent::units);
        cut to = cut_at(here, until - here.clock, &extent::units);
        // No copy's run begins or ends inside a character of another copy.
        if (here.clock + from.units != first.clock || here.clock + to.units != until) return true;
        item_run own = view(here.front(to).rest(from));
        if (own.after != run.after || own.before != run.before || own.kind != run.kind) return true;

        std::size_t items = until - first.clock;
        std::size_t text_bytes = 0;
        std::size_t units = 0;
        while (units < items && text_bytes < run.text.size()) {
            std::size_t size = character_bytes(run.text[text_bytes]);
            text_bytes += size;
            units += size == 4 ? 2 : 1;
        }
        if (units > items) return true;
        std::size_t values = std::min(run.values.size(), run.kind == item_kind::mark ? 2 : items);
        if (!own.deleted && !run.deleted &&
            (own.text != run.text.substr(0, text_bytes) ||
             !std::ranges::equal(own.values, run.values.first(values))))
            return true;
        run.text.remove_prefix(text_bytes);
        run.values = run.values.subspan(values);
        run.first.clock = until;
        run.after = {run.first.author, until - 1};
    }
    return false;
}

void sequence::content_of(const item_range& items, std::string& text,
                          std::vector<value>& elements) const {
    item_id first{items.author, items.first};
    if (const value* mark = mark_at(first)) {
        elements.insert(elements.end(), {mark[0], mark[1]});
        return;
    }
    for_each_shown(position_of(first).points, [&](item_id item, std::string_view character,
                                                  const value* element) {
        if (item.author != items.author || item.clock < items.first || item.clock >= items.end)
            return false;
        text += character;
        if (element != nullptr) elements.push_back(*element);
        return true;
    });
}

extent sequence::position_of(item_id item) const {
    reference which = refer(item);
    std::uint32_t number = run_with(which);
    if (number == none) return size(); // an anchor may come before its item
    const run_entry& here = runs_[number];
    extent out = order_.before(order_.of(number));
    if (here.shown().units == 0) return out;
    if (here.kind != item_kind::text) {
        std::uint32_t inside = which.clock - here.clock;
        return out += {inside, inside};
    }
    // Of a character that is two items both stand where it begins.
    std::uint32_t inside = which.clock - here.clock;
    cut at = cut_at(here, inside, &extent::units);
    if (at.units > inside) at = {at.units - 2, 0, at.points - 1};
    return out += {at.points, at.units};
}

bool sequence::precedes(item_id a, item_id b) const {
    return order_.precedes(order_.of(run_with(refer(a))), order_.of(run_with(refer(b))));
}

bool sequence::is_shown(item_id item) const {
    std::uint32_t number = run_with(refer(item));
    return number != none && runs_[number].shown().units > 0;
}

item_id sequence::before_of(item_id item) const {
    std::uint32_t number = run_with(refer(item));
    return number == none ? no_item : id_of(runs_[number].before);
}

const value* sequence::mark_at(item_id item) const {
    const run_entry& here = runs_[run_with(refer(item))];
    return here.kind == item_kind::mark ? &authors_[here.author].values[here.at] : nullptr;
}

std::vector<item_id> sequence::items_naming(std::string_view object) const {
    const std::span<const item_id> later = moved_.places_of(object);
    std::vector<item_id> out(later.begin(), later.end());
    if (!is_object_name(object)) return out;
    const item_id first = item_in_object_name(object);
    const std::uint32_t number =
        first.clock < next_clock(first.author) ? run_with(refer(first)) : none;
    if (number == none) return out;
    const run_entry& run = runs_[number];
    if (!run.deleted && run.kind == item_kind::element &&
        values_of(run)[first.clock - run.clock].as_object() == object)
        out.push_back(first);
    return out;
}

void sequence::for_each_mark(
    const std::function<void(item_id, std::span<const value>, std::uint32_t)>& visit) const {
    std::uint32_t position = 0;
    for (auto at = order_.first(); marks_ > 0 && at.leaf != none; at = order_.next(at)) {
        const run_entry& here = runs_[order_.at(at)];
        position += here.shown().points;
        if (here.kind == item_kind::mark && !here.deleted)
            visit(id_of({here.author, here.clock}), {&authors_[here.author].values[here.at], 2},
                  position);
    }
}

std::vector<sequence::placed_mark> sequence::marks_named(std::string_view name,
                                                         std::span<const item_id> deleted) const {
    std::vector<placed_mark> out;
    // The run numbers of `deleted` rule out most of the deleted marks at once.
    std::uint32_t least = UINT32_MAX;
    for (item_id item : deleted) least = std::min(least, run_with(refer(item)));
    std::uint32_t position = 0;
    for (auto at = order_.first(); marks_ > 0 && at.leaf != none; at = order_.next(at)) {
        const run_entry& here = runs_[order_.at(at)];
        position += here.shown().points;
        if (here.kind != item_kind::mark) continue;
        if (here.deleted) {
            if (deleted.empty() || order_.at(at) < least) continue;
            const item_id item = id_of({here.author, here.clock});
            if (std::ranges::binary_search(deleted, item)) out.push_back({item, position});
            continue;
        }
        const value* mark = &authors_[here.author].values[here.at];
        if (mark[0].as_text() == name)
            out.push_back({id_of({here.author, here.clock}), position, mark[1]});
    }
    return out;
}

sequence::mark_reach sequence::reach_of(item_id mark) const {
    mark_reach out;
    counted_order::place here = order_.of(run_with(refer(mark)));
    const value name = *mark_at(mark);
    auto names_it = [&](const run_entry& run) {
        return run.kind == item_kind::mark && !run.deleted &&
               authors_[run.author].values[run.at] == name;
    };
    for (auto at = order_.next(here); at.leaf != none; at = order_.next(at)) {
        const run_entry& run = runs_[order_.at(at)];
        if (names_it(run)) break;
        out.points += run.shown().points;
    }
    for (auto at = order_.previous(here); at.leaf != none; at = order_.previous(at)) {
        const run_entry& run = runs_[order_.at(at)];
        if (!names_it(run)) continue;
        out.before = authors_[run.author].values[run.at + 1];
        break;
    }
    return out;
}

text_attributes sequence::formatted_anew(item_id item) const {
    text_attributes out;
    if (marks_ == 0) return out;
    reference which = refer(item);
    std::uint32_t number = run_with(which);
    if (runs_[number].clock != which.clock) return out; // within a run nothing does
    for (auto at = order_.previous(order_.of(number)); at.leaf != none; at = order_.previous(at)) {
        const run_entry& here = runs_[order_.at(at)];
        if (here.shown().units > 0) break;
        if (here.kind != item_kind::mark || here.deleted) continue;
        const value* mark = &authors_[here.author].values[here.at];
        out.emplace(mark[0].as_text().value_or(""), mark[1]); // the nearest of each name counts
    }
    return out;
}

std::string sequence::text() const {
    std::string out;
    out.reserve(std::min<std::uint64_t>(live_bytes_, std::uint64_t{3} * size().units));
    for (auto at = order_.first(); at.leaf != none; at = order_.next(at)) {
        const run_entry& here = runs_[order_.at(at)];
        if (here.deleted || here.kind == item_kind::mark) continue;
        if (here.kind == item_kind::text) {
            out += text_of(here);
        } else {
            for (std::uint32_t i = 0; i < here.units; ++i) out += "\xEF\xBF\xBC";
        }
    }
    return out;
}

} // namespace weft
