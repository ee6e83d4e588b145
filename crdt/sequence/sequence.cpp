#include "crdt/sequence/sequence.hpp"

#include "base/check.hpp"

namespace weft {
namespace {

constexpr std::size_t page_runs_max = 512; // of an author's index
// Less than this is not worth a pass over all runs.
constexpr std::uint64_t dead_bytes_min = 4'096;

// Whether the character that begins with `lead` takes two UTF-16 units.
bool is_pair(char lead) { return static_cast<unsigned char>(lead) >= 0xF0; }

// The run that follows a place in the index of an author; `none` if that place is the last.
std::uint32_t following_run(const auto& pages, std::size_t page, std::size_t place) {
    if (place + 1 < pages[page].size()) return pages[page][place + 1];
    return page + 1 < pages.size() ? pages[page + 1][0] : counted_order::none;
}

std::uint64_t bytes_of(std::span<const value> values) {
    std::uint64_t out = 0;
    for (const value& v : values) out += sizeof v + v.allocated_bytes();
    return out;
}

// Appends, and grows the buffer by a fourth. The standard growth could leave half of it unused.
void append_to(std::string& buffer, std::string_view more) {
    std::size_t size = buffer.size() + more.size();
    if (size > std::max<std::size_t>(buffer.capacity(), 256)) {
        std::string larger;
        larger.reserve(size + buffer.size() / 4);
        larger += buffer;
        buffer = std::move(larger);
    }
    buffer += more;
}
void append_to(std::vector<value>& buffer, std::span<const value> more) {
    std::size_t size = buffer.size() + more.size();
    if (size > std::max<std::size_t>(buffer.capacity(), 16))
        buffer.reserve(size + buffer.size() / 4);
    buffer.insert(buffer.end(), more.begin(), more.end());
}

} // namespace

extent extent_of(std::string_view text) {
    extent out;
    for (char c : text) {
        std::uint32_t point = begins_character(c) ? 1 : 0;
        out += {point, point + (is_pair(c) ? 1U : 0U)};
    }
    return out;
}

std::uint64_t item_run::items() const {
    if (lost > 0) return lost;
    if (kind == item_kind::text) return extent_of(text).units;
    return kind == item_kind::mark ? 1 : values.size();
}

// ---- authors and ids

std::uint32_t sequence::find_author(author_id id) const {
    if (!authors_.empty() && authors_.back().id == id)
        return static_cast<std::uint32_t>(authors_.size() - 1);
    auto at = std::lower_bound(by_id_.begin(), by_id_.end(), id,
                               [this](std::uint32_t n, author_id i) { return authors_[n].id < i; });
    return at != by_id_.end() && authors_[*at].id == id ? *at : none;
}

std::uint32_t sequence::number_of(author_id id) {
    std::uint32_t known = find_author(id);
    if (known != none) return known;
    auto fresh = static_cast<std::uint32_t>(authors_.size());
    const std::uint32_t* later =
        std::upper_bound(by_id_.begin(), by_id_.end(), id,
                         [this](author_id i, std::uint32_t n) { return i < authors_[n].id; });
    by_id_.insert(static_cast<std::size_t>(later - by_id_.begin()), fresh);
    authors_.push_back({}).id = id;
    return fresh;
}

sequence::reference sequence::refer(item_id item) const {
    if (item == no_item) return {};
    return {find_author(item.author), static_cast<std::uint32_t>(item.clock)};
}

item_id sequence::id_of(reference item) const {
    return item.author == none ? no_item : item_id{authors_[item.author].id, item.clock};
}

std::uint64_t sequence::next_clock(author_id author) const {
    std::uint32_t known = find_author(author);
    return known == none ? 0 : authors_[known].next;
}

std::vector<item_range> sequence::clocks() const {
    std::vector<item_range> out;
    for (std::uint32_t number : by_id_) {
        if (authors_[number].next > 0)
            out.push_back({authors_[number].id, 0, authors_[number].next});
    }
    return out;
}

// Finds the author's last run that begins at or before the item's clock. Gives its page and its place there.
std::pair<std::size_t, std::size_t> sequence::find_run(reference item) const {
    const auto& pages = authors_[item.author].pages;
    auto later = [this](std::uint32_t clock, std::uint32_t number) {
        return clock < runs_[number].clock;
    };
    if (pages.back().size() > 0 && !later(item.clock, pages.back().back()))
        return {pages.size() - 1, pages.back().size() - 1};
    auto page =
        std::upper_bound(pages.begin() + 1, pages.end(), item.clock,
                         [&](std::uint32_t clock, const auto& p) { return later(clock, p[0]); }) -
        1;
    auto run = std::upper_bound(page->begin() + 1, page->end(), item.clock, later) - 1;
    return {static_cast<std::size_t>(page - pages.begin()),
            static_cast<std::size_t>(run - page->begin())};
}

std::uint32_t sequence::run_with_or_behind(reference item) const {
    if (item.author == none || authors_[item.author].next <= item.clock) return none;
    const auto& pages = authors_[item.author].pages;
    auto [page, place] = find_run(item);
    std::uint32_t out = pages[page][place];
    if (runs_[out].end() > item.clock) return out;
    // A saved sequence that is not whole has holes.
    return following_run(pages, page, place);
}

std::uint32_t sequence::run_with(reference item) const {
    std::uint32_t known = last_found_.get();
    if (known != none) {
        const run_entry& last = runs_[known];
        if (last.author == item.author && last.clock <= item.clock && item.clock < last.end())
            return known;
    }
    std::uint32_t out = run_with_or_behind(item);
    if (out == none || runs_[out].clock > item.clock) return none;
    last_found_.set(out);
    return out;
}

// ---- runs

std::string_view sequence::text_of(const run_entry& of) const {
    return std::string_view(authors_[of.author].text).substr(of.at, of.bytes);
}

std::span<const value> sequence::values_of(const run_entry& of) const {
    return std::span(authors_[of.author].values).subspan(of.at, of.bytes);
}

void sequence::forget_moved(const run_entry& gone) {
    if (moved_.is_used() && gone.kind == item_kind::element)
        moved_.erase(id_of({gone.author, gone.clock}), values_of(gone));
}

std::uint64_t sequence::content_bytes(const run_entry& of) const {
    if (of.kind == item_kind::text) return of.bytes;
    return bytes_of(values_of(of));
}

item_run sequence::view(const run_entry& of) const {
    item_run out{id_of({of.author, of.clock}), id_of(of.after), id_of(of.before), of.kind,
                 of.deleted};
    if (of.deleted) {
        out.lost = of.units;
    } else if (of.kind == item_kind::text) {
        out.text = text_of(of);
    } else {
        out.values = values_of(of);
    }
    return out;
}

// The cut after `amount` items or code points of a run. A cut inside a character moves behind it.
sequence::cut sequence::cut_at(const run_entry& of, std::uint32_t amount,
                               std::uint32_t extent::* measure) const {
    if (of.bytes == 0) return {amount, 0, 0};
    if (of.kind != item_kind::text)
        return {amount, of.kind == item_kind::mark ? 2 * amount : amount, 0};
    if (of.bytes == of.units) return {amount, amount, amount};
    extent so_far;
    std::string_view text = text_of(of);
    std::uint32_t at = 0;
    while (so_far.*measure < amount) {
        so_far += {1, is_pair(text[at]) ? 2U : 1U};
        do ++at;
        while (at < text.size() && !begins_character(text[at]));
    }
    return {so_far.units, at, so_far.points};
}

// Whether two runs can be one: `right` was written right behind `left`, and their contents are adjacent.
bool sequence::fit_together(const run_entry& left, const run_entry& right) {
    return left.author == right.author && left.end() == right.clock && left.kind == right.kind &&
           left.deleted == right.deleted && right.after == left.last() &&
           right.before == left.before && (left.bytes == 0) == (right.bytes == 0) &&
           (left.bytes == 0 || left.at + left.bytes == right.at) &&
           left.bytes + right.bytes <= run_bytes_max && left.kind != item_kind::mark;
}

std::uint32_t sequence::next(std::uint32_t number) const {
    return order_.at(order_.next(order_.of(number)));
}

void sequence::absorb(std::uint32_t number, const run_entry& right) {
    run_entry& left = runs_[number];
    left.units += right.units;
    left.bytes += right.bytes;
    left.points += right.points;
    order_.resize(order_.of(number), right.shown());
}

std::uint32_t sequence::put(const run_entry& fresh, counted_order::place where) {
    std::uint32_t number = 0;
    if (free_.empty()) {
        number = static_cast<std::uint32_t>(runs_.size());
        runs_.push_back(fresh);
    } else {
        number = free_.back();
        free_.shorten(free_.size() - 1);
        runs_[number] = fresh;
    }
    order_.insert(where, number, fresh.shown());
    marks_ += fresh.kind == item_kind::mark ? 1 : 0;

    auto& pages = authors_[fresh.author].pages;
    if (pages.empty()) pages.push_back({});
    if (pages.back().empty() || runs_[pages[0][0]].clock > fresh.clock) {
        pages[0].insert(0, number);
        return number;
    }
    auto [page, before] = find_run({fresh.author, fresh.clock});
    auto& here = pages[page];
    if (here.size() == page_runs_max) {
        // What is appended leaves full pages behind.
        std::size_t kept =
            before + 1 == here.size() && page + 1 == pages.size() ? here.size() : here.size() / 2;
        run_page rest;
        for (std::size_t at = kept; at < here.size(); ++at) rest.push_back(here[at]);
        here.shorten(kept);
        if (before + 1 > kept || kept == page_runs_max) {
            rest.insert(before + 1 - kept, number);
        } else {
            here.insert(before + 1, number);
        }
        pages.insert(page + 1, std::move(rest));
    } else {
        here.insert(before + 1, number);
    }
    return number;
}

void sequence::remove(std::uint32_t number) {
    const run_entry& gone = runs_[number];
    auto& pages = authors_[gone.author].pages;
    auto [page, place] = find_run({gone.author, gone.clock});
    pages[page].erase(place);
    if (pages[page].empty() && pages.size() > 1) pages.erase(page);
    order_.erase(order_.of(number));
    if (gone.kind == item_kind::mark) {
        --marks_;
        formats_.drop();
    }
    free_.push_back(number);
    last_found_.set(none);
    typed_ = none;
}

// Puts a run in front of another, or at the end for `none`. It may be merged into the run before it. Gives
// the run that holds its items.
std::uint32_t sequence::add(const run_entry& fresh, std::uint32_t in_front_of) {
    auto where = in_front_of == none ? counted_order::place() : order_.of(in_front_of);
    std::uint32_t left = order_.at(order_.previous(where));
    if (left == none || !fit_together(runs_[left], fresh)) return put(fresh, where);
    absorb(left, fresh);
    return left;
}

// Cuts a run in two, and gives the second part. If the cut is at the end of the run, gives the next run.
std::uint32_t sequence::split(std::uint32_t number, std::uint32_t units) {
    typed_ = none;
    run_entry left = runs_[number];
    cut at = cut_at(left, units, &extent::units);
    auto here = order_.of(number);
    if (at.units >= left.units) return order_.at(order_.next(here));
    shorten(number, left.front(at));
    return put(left.rest(at), order_.next(here));
}

void sequence::shorten(std::uint32_t number, const run_entry& to) {
    extent before = runs_[number].shown();
    runs_[number] = to;
    order_.resize(order_.of(number), to.shown() - before);
}

// The run that begins right behind an item; `none` at the end.
std::uint32_t sequence::run_behind(reference item) {
    std::uint32_t number = run_with(item);
    if (number == none) return none;
    const run_entry& here = runs_[number];
    return item.clock + 1 == here.end() ? next(number) : split(number, item.clock + 1 - here.clock);
}

// The run that begins with an item.
std::uint32_t sequence::run_from(reference item) {
    std::uint32_t number = run_with(item);
    if (number == none) return none;
    const run_entry& here = runs_[number];
    return item.clock == here.clock ? number : split(number, item.clock - here.clock);
}

// ---- inserting

bool sequence::lacks(const item_run& run) const {
    auto here = [this](item_id item) { return item == no_item || run_with(refer(item)) != none; };
    return next_clock(run.first.author) < run.first.clock || !here(run.after) || !here(run.before);
}

// Orders `fresh` among the runs that others wrote concurrently into the same gap. These are the runs from
// `first` up to, and without, `right`. Gives the run in front of which `fresh` belongs. This is
// Item.integrate of Yjs 13.
std::uint32_t sequence::place_among_concurrent(const run_entry& fresh, std::uint32_t first,
                                               std::uint32_t right) const {
    std::uint32_t out = first;
    std::uint32_t rival = first; // from here on runs may belong behind the new one
    auto is_before = [this](std::uint32_t a, std::uint32_t b) {
        return order_.precedes(order_.of(a), order_.of(b));
    };
    for (std::uint32_t at = first; at != none && at != right;) {
        const run_entry& other = runs_[at];
        std::uint32_t behind = next(at);
        if (other.after == fresh.after) {
            if (authors_[other.author].id < authors_[fresh.author].id) {
                out = rival = behind;
            } else if (other.before == fresh.before) {
                break;
            }
        } else {
            std::uint32_t origin = run_with(other.after);
            if (origin == none || is_before(origin, first)) break;
            if (is_before(origin, rival)) out = rival = behind;
        }
        at = behind;
    }
    return out;
}

void sequence::write(const item_run& what, std::uint32_t in_front_of) {
    run_entry fresh;
    fresh.author = number_of(what.first.author);
    fresh.clock = static_cast<std::uint32_t>(what.first.clock);
    // While a saved sequence is read, the neighbours may not be here yet.
    auto named = [this](item_id item) {
        return item == no_item
                   ? reference()
                   : reference{number_of(item.author), static_cast<std::uint32_t>(item.clock)};
    };
    fresh.after = named(what.after);
    fresh.before = named(what.before);
    fresh.kind = what.kind;
    fresh.deleted = what.deleted;
    author_entry& by = authors_[fresh.author];
    auto end = static_cast<std::uint32_t>(what.first.clock + what.items());
    if (what.lost > 0) {
        fresh.units = static_cast<std::uint32_t>(what.lost);
        typed_ = add(fresh, in_front_of);
    } else if (what.kind != item_kind::text) {
        fresh.units = static_cast<std::uint32_t>(what.items());
        fresh.at = static_cast<std::uint32_t>(by.values.size());
        fresh.bytes = static_cast<std::uint32_t>(what.values.size());
        if (what.kind == item_kind::element) moved_.add(what.first, what.values, what.deleted);
        append_to(by.values, what.values);
        typed_ = add(fresh, in_front_of);
    } else {
        fresh.at = static_cast<std::uint32_t>(by.text.size());
        append_to(by.text, what.text);
        for (std::string_view left = what.text; !left.empty(); left.remove_prefix(fresh.bytes)) {
            std::size_t size = whole_characters(left, run_bytes_max).size();
            fresh.bytes = static_cast<std::uint32_t>(size);
            extent shown = extent_of(left.substr(0, size));
            fresh.units = shown.units;
            fresh.points = shown.points;
            typed_ = add(fresh, in_front_of);
            fresh.clock += fresh.units;
            fresh.after = {fresh.author, fresh.clock - 1};
            fresh.at += fresh.bytes;
        }
    }
    live_bytes_ += what.text.size() + bytes_of(what.values);
    std::uint32_t& next_clock = authors_[fresh.author].next;
    next_clock = std::max(next_clock, end);
    if (what.kind == item_kind::mark) formats_.add(*this, what);
}

// Makes the run that was written last longer, if `what` belongs behind it.
bool sequence::extend_typed_run(const item_run& what) {
    if (typed_ == none || what.kind != item_kind::text || what.deleted) return false;
    run_entry& last = runs_[typed_];
    author_entry& by = authors_[last.author];
    if (by.id != what.first.author || what.after != item_id{by.id, last.end() - 1} ||
        what.before != id_of(last.before) || last.at + last.bytes != by.text.size() ||
        last.bytes + what.text.size() > run_bytes_max)
        return false;
    extent more = extent_of(what.text);
    append_to(by.text, what.text);
    by.next += more.units;
    live_bytes_ += what.text.size();
    last.units += more.units;
    last.bytes += static_cast<std::uint32_t>(what.text.size());
    last.points += more.points;
    order_.resize(typed_at_, more);
    typed_end_ += more;
    return true;
}

void sequence::insert(const item_run& what) {
    WEFT_CHECK(what.first.clock == next_clock(what.first.author));
    if (extend_typed_run(what)) return;
    reference after = refer(what.after);
    reference before = refer(what.before);
    std::uint32_t first = after.author == none ? order_.at(order_.first()) : run_behind(after);
    std::uint32_t right = none;
    if (before.author != none) {
        bool beside = first != none && runs_[first].author == before.author &&
                      runs_[first].clock == before.clock;
        right = beside ? first : run_from(before);
    }
    std::uint32_t place = first;
    if (first != right) {
        run_entry fresh;
        fresh.author = number_of(what.first.author);
        fresh.after = after;
        fresh.before = before;
        place = place_among_concurrent(fresh, first, right);
    }
    write(what, place);
    if (place != right || what.kind != item_kind::text || what.deleted) {
        typed_ = none;
        return;
    }
    typed_at_ = order_.of(typed_);
    typed_end_ = order_.before(typed_at_);
    typed_end_ += runs_[typed_].shown();
}

bool sequence::append(const item_run& what) {
    std::uint32_t known = find_author(what.first.author);
    std::uint64_t end = what.first.clock + what.items();
    if (known != none && what.first.clock < authors_[known].next) { // it may fill a hole
        const auto& pages = authors_[known].pages;
        auto [page, place] = find_run({known, static_cast<std::uint32_t>(what.first.clock)});
        const run_entry& before = runs_[pages[page][place]];
        bool none_before = before.clock > what.first.clock;
        if (!none_before && before.end() > what.first.clock) return false;
        std::uint32_t after = none_before ? pages[0][0] : following_run(pages, page, place);
        if (after != none && runs_[after].clock < end) return false;
    }
    write(what, none);
    typed_ = none;
    return true;
}

void sequence::join(const sequence& other) {
    struct wanted {
        author_id author;
        std::uint64_t end;
    };
    std::vector<wanted> open; // what an item names comes before it
    for (const author_entry& each : other.authors_) {
        open.push_back({each.id, each.next});
        while (!open.empty()) {
            auto [who, end] = open.back();
            std::uint64_t here = next_clock(who);
            if (here >= end) {
                open.pop_back();
                continue;
            }
            std::uint32_t number =
                other.run_with({other.find_author(who), static_cast<std::uint32_t>(here)});
            // The other side is a part that does not go on where this one ends.
            if (number == none) {
                open.clear();
                break;
            }
            const run_entry& from = other.runs_[number];
            item_run rest = other.view(from);
            if (auto known = static_cast<std::uint32_t>(here) - from.clock; known > 0) {
                cut at = other.cut_at(from, known, &extent::units);
                if (at.units != known) { // half a character, which nobody wrote
                    open.clear();
                    break;
                }
                rest.first.clock += at.units;
                rest.after = {who, rest.first.clock - 1};
                if (rest.lost > 0) rest.lost -= at.units;
                if (!rest.text.empty()) rest.text.remove_prefix(at.bytes);
                if (!rest.values.empty()) rest.values = rest.values.subspan(at.bytes);
            }
            item_id missing = no_item; // that the next run names
            for (item_id cause : {rest.after, rest.before}) {
                if (cause != no_item && cause.clock >= next_clock(cause.author)) missing = cause;
            }
            if (missing == no_item) {
                insert(rest);
            } else if (open.size() > other.runs() + other.authors_.size()) {
                open.clear(); // no sequence has causes in a circle
            } else {
                open.push_back({missing.author, missing.clock + 1});
            }
        }
    }
    other.for_each_run([&](const item_run& run) {
        if (run.deleted) erase({run.first.author, run.first.clock, run.first.clock + run.items()});
    });
    tidy();
}

// ---- deleting

void sequence::set_deleted(std::uint32_t number, bool deleted) {
    run_entry& here = runs_[number];
    extent before = here.shown();
    here.deleted = deleted;
    if (here.kind == item_kind::mark) formats_.drop();
    order_.resize(order_.of(number), here.shown() - before);
}

void sequence::merge_with_next(std::uint32_t number) {
    std::uint32_t right = next(number);
    if (right == none || !fit_together(runs_[number], runs_[right])) return;
    run_entry gone = runs_[right];
    remove(right);
    absorb(number, gone);
}

void sequence::hide(std::uint32_t number, cut from, cut to) {
    typed_ = none;
    run_entry part = runs_[number].front(to).rest(from);
    part.deleted = true;
    forget_moved(part);
    std::uint64_t size = content_bytes(part);
    dead_bytes_ += size;
    live_bytes_ -= size;
    // Whoever deletes one character after the other makes one deleted run longer: the one before, or the one
    // behind.
    auto here = order_.of(number);
    bool from_start = from.units == 0;
    bool to_end = to.units == runs_[number].units;
    if (from_start && !to_end) {
        std::uint32_t left = order_.at(order_.previous(here));
        if (left != none && fit_together(runs_[left], part)) {
            shorten(number, runs_[number].rest(to));
            absorb(left, part);
            return;
        }
    } else if (to_end && !from_start) {
        std::uint32_t right = order_.at(order_.next(here));
        if (right != none && fit_together(part, runs_[right])) {
            shorten(number, runs_[number].front(from));
            run_entry& behind = runs_[right];
            part.units += behind.units;
            part.bytes += behind.bytes;
            part.points += behind.points;
            behind = part;
            return;
        }
    }
    if (!to_end) (void)split(number, to.units);
    if (!from_start) number = split(number, from.units);
    set_deleted(number, true);
    merge_with_next(number);
    std::uint32_t left = order_.at(order_.previous(order_.of(number)));
    if (left != none) merge_with_next(left);
}

bool sequence::is_untidy() const { return dead_bytes_ >= std::max(dead_bytes_min, live_bytes_); }

void sequence::tidy() {
    if (!is_untidy()) return;
    sequence fresh;
    for (const author_entry& each : authors_)
        fresh.authors_[fresh.number_of(each.id)].next = each.next;
    for (auto at = order_.first(); at.leaf != none; at = order_.next(at))
        fresh.write(view(runs_[order_.at(at)]), none);
    fresh.typed_ = none;
    *this = std::move(fresh);
}

// ---- taking back

void sequence::retract(item_id from) {
    std::uint32_t who = find_author(from.author);
    if (who == none) return;
    typed_ = none;
    author_entry& by = authors_[who];
    while (by.next > from.clock) {
        std::uint32_t number = by.pages.back().back();
        run_entry& last = runs_[number];
        std::uint32_t kept =
            last.clock < from.clock ? static_cast<std::uint32_t>(from.clock) - last.clock : 0;
        by.next = last.clock + kept;
        if (kept > 0) number = split(number, kept);
        const run_entry& gone = runs_[number];
        std::uint64_t size = content_bytes(gone);
        if (!gone.deleted) forget_moved(gone);
        if (gone.kind == item_kind::text) {
            if (gone.at + gone.bytes == by.text.size()) by.text.resize(gone.at);
        } else {
            if (gone.at + gone.bytes == by.values.size()) by.values.resize(gone.at);
        }
        (gone.deleted ? dead_bytes_ : live_bytes_) -= size;
        remove(number);
    }
}

void sequence::restore(const item_range& items) {
    std::uint32_t who = find_author(items.author);
    for (std::uint64_t clock = items.first; clock < items.end;) {
        std::uint32_t number = run_from({who, static_cast<std::uint32_t>(clock)});
        std::uint64_t left = items.end - clock;
        if (left < runs_[number].units) (void)split(number, static_cast<std::uint32_t>(left));
        const run_entry& here = runs_[number];
        clock = here.end();
        std::uint64_t size = content_bytes(here);
        dead_bytes_ -= size;
        live_bytes_ += size;
        if (here.kind == item_kind::element) moved_.add(id_of({who, here.clock}), values_of(here));
        set_deleted(number, false);
    }
}

// ---- sizes and invariants

// The memory of the sequence without the authors' buffers.
std::size_t sequence::structure_bytes() const {
    return sizeof *this + runs_.heap_bytes() + order_.memory_bytes() + free_.heap_bytes() +
           by_id_.heap_bytes() + authors_.heap_bytes() + moved_.memory_bytes();
}

std::uint64_t sequence::state_bytes() const {
    std::uint64_t content = live_bytes_ + dead_bytes_;
    std::uint64_t indexes = runs() * (sizeof(std::uint32_t) + 1) + authors_.size() * 16;
    return structure_bytes() + 64 + content + content / 8 + indexes;
}

std::size_t sequence::memory_bytes() const {
    std::size_t out = structure_bytes();
    for (const author_entry& each : authors_) {
        out +=
            each.text.capacity() + each.values.capacity() * sizeof(value) + each.pages.heap_bytes();
        for (const auto& page : each.pages) out += page.heap_bytes();
        for (const value& v : each.values) out += v.heap_bytes();
    }
    return out;
}

void sequence::check_invariants() const {
    order_.check_invariants();
    std::size_t in_order = 0;
    std::uint64_t live = 0;
    std::uint64_t dead = 0;
    for (auto at = order_.first(); at.leaf != none; at = order_.next(at)) {
        const run_entry& here = runs_[order_.at(at)];
        ++in_order;
        WEFT_CHECK(here.units > 0);
        if (here.kind == item_kind::text) {
            WEFT_CHECK(here.bytes == 0 ? here.deleted
                                       : extent_of(text_of(here)).units == here.units);
        }
        (here.deleted ? dead : live) += content_bytes(here);
    }
    WEFT_CHECK(in_order == runs() && live == live_bytes_ && dead == dead_bytes_);
    std::size_t indexed = 0;
    for (const author_entry& each : authors_) {
        std::uint32_t clock = 0;
        for (const auto& page : each.pages) {
            for (std::uint32_t number : page) {
                WEFT_CHECK(runs_[number].clock == clock &&
                           &authors_[runs_[number].author] == &each);
                clock = runs_[number].end();
                ++indexed;
            }
        }
        WEFT_CHECK(clock == each.next);
    }
    WEFT_CHECK(indexed == in_order);
}

} // namespace weft
