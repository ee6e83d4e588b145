#include "crdt/sequence/sequence.hpp"

#include <algorithm>
#include <set>

// A sequence as bytes: docs/internals/formats.md, "Texts and lists". A part holds runs in the order that
// readers see, in columns, so that it compresses well. Most runs need not say between which items they were
// written: it follows from their clocks, because whoever writes alone puts new items next to older ones.
namespace weft {
namespace {

// One run of a part. Authors are numbered in the part.
struct part_run {
    std::uint64_t author = 0;
    std::uint64_t clock = 0;
    std::uint64_t items = 0;
    std::uint64_t bytes = 0; // of text
    item_kind kind = item_kind::text;
    bool deleted = false;
    item_id after = no_item;
    item_id before = no_item;

    [[nodiscard]] std::uint64_t end() const { return clock + items; }
};

// The head of a run: its kind in two bits, and these.
constexpr unsigned is_deleted = 1U << 2U;
constexpr unsigned names_after = 1U << 3U;
constexpr unsigned names_before = 1U << 4U;
constexpr unsigned of_other_author = 1U << 5U; // than the run before

// For each run, the nearest earlier run in `runs` that may have existed when it was written: one of another
// author, or an older one. SIZE_MAX if there is none.
template <class Runs>
std::vector<std::size_t> neighbours(const Runs& runs) {
    std::vector<std::size_t> out;
    out.reserve(runs.size());
    std::vector<std::size_t> open;
    for (std::size_t i = 0; i < runs.size(); ++i) {
        while (!open.empty() && runs[open.back()].author == runs[i].author &&
               runs[open.back()].clock > runs[i].clock)
            open.pop_back();
        out.push_back(open.empty() ? SIZE_MAX : open.back());
        open.push_back(i);
    }
    return out;
}

struct reversed {
    const std::vector<part_run>& runs;
    [[nodiscard]] std::size_t size() const { return runs.size(); }
    const part_run& operator[](std::size_t i) const { return runs[runs.size() - 1 - i]; }
};

// The neighbours that most runs were written between. A run stores its neighbours only if they differ from
// these.
struct expected_gaps {
    explicit expected_gaps(const std::vector<part_run>& of, const std::vector<author_id>& who)
        : runs(of), authors(who), left(neighbours(of)), right(neighbours(reversed{of})) {}

    [[nodiscard]] item_id after(std::size_t i) const {
        if (left[i] == SIZE_MAX) return no_item;
        const part_run& run = runs[left[i]];
        return {authors[run.author], run.end() - 1};
    }
    [[nodiscard]] item_id before(std::size_t i) const {
        std::size_t from_end = right[runs.size() - 1 - i];
        if (from_end == SIZE_MAX) return no_item;
        const part_run& run = runs[runs.size() - 1 - from_end];
        return {authors[run.author], run.clock};
    }

    const std::vector<part_run>& runs;
    const std::vector<author_id>& authors;
    std::vector<std::size_t> left;
    std::vector<std::size_t> right;
};

// Whether `right` goes on where `left` ends, so that both are one run.
bool is_one_run(const part_run& left, const part_run& right, item_id last_of_left) {
    return left.author == right.author && left.end() == right.clock && left.kind == right.kind &&
           left.deleted == right.deleted && left.before == right.before &&
           right.after == last_of_left && right.kind != item_kind::mark;
}

// One state has one encoding, so a part numbers its authors in order of first mention. The authors of runs
// come first, then the authors that are only named as neighbours.
bool in_order_of_mention(const std::vector<part_run>& runs, const std::vector<std::uint64_t>& named,
                         std::size_t authors) {
    std::uint64_t next = 0;
    auto mention = [&](std::uint64_t author) {
        if (author == next) ++next;
        return author < next;
    };
    bool ordered =
        std::all_of(runs.begin(), runs.end(), [&](const part_run& r) { return mention(r.author); });
    return ordered && std::all_of(named.begin(), named.end(), mention) && next == authors;
}

void write_column(byte_writer& out, const byte_writer& column) {
    out.varint(column.size());
    out.raw(column.view());
}

} // namespace

std::optional<item_id> sequence::encode_part(byte_writer& out, std::optional<item_id> from,
                                             std::size_t bytes_target) const {
    constexpr std::size_t head_bytes = 6; // about what one takes beside its content
    std::vector<author_id> authors;
    std::vector<std::uint64_t> numbers(authors_.size(), UINT64_MAX); // in the part
    auto number = [&](author_id id) {
        std::uint64_t& known = numbers[find_author(id)];
        if (known == UINT64_MAX) {
            known = authors.size();
            authors.push_back(id);
        }
        return known;
    };
    std::vector<part_run> runs;
    byte_writer text;
    byte_writer values;
    auto at = from ? order_.of(run_with(refer(*from))) : order_.first();
    for (; at.leaf != none; at = order_.next(at)) {
        if (text.size() + values.size() + runs.size() * head_bytes >= bytes_target) break;
        item_run next = view(runs_[order_.at(at)]);
        text.raw(as_bytes(next.text));
        for (const value& each : next.values) encode(values, each);
        part_run run{number(next.first.author),
                     next.first.clock,
                     next.items(),
                     next.text.size(),
                     next.kind,
                     next.deleted,
                     next.after,
                     next.before};
        if (!runs.empty() &&
            is_one_run(runs.back(), run, {next.first.author, runs.back().end() - 1})) {
            runs.back().items += run.items;
            runs.back().bytes += run.bytes;
            continue;
        }
        runs.push_back(run);
    }

    byte_writer heads;
    byte_writer clocks;
    byte_writer sizes;
    byte_writer names;
    expected_gaps expected(runs, authors);
    std::vector<std::uint64_t> ends; // by author: of the last run
    std::uint64_t author = 0;
    auto name = [&](item_id item) {
        names.varint(item == no_item ? 0 : number(item.author) + 1);
        if (item != no_item) names.varint(item.clock);
    };
    for (std::size_t i = 0; i < runs.size(); ++i) {
        const part_run& run = runs[i];
        item_id after = expected.after(i);
        item_id before = expected.before(i);
        heads.u8(static_cast<std::uint8_t>(
            static_cast<unsigned>(run.kind) | (run.deleted ? is_deleted : 0) |
            (run.after != after ? names_after : 0) | (run.before != before ? names_before : 0) |
            (run.author != author ? of_other_author : 0)));
        if (run.author != author) names.varint(run.author);
        author = run.author;
        if (run.after != after) name(run.after);
        if (run.before != before) name(run.before);
        ends.resize(std::max<std::size_t>(ends.size(), author + 1));
        clocks.zigzag(static_cast<std::int64_t>(run.clock - ends[author]));
        ends[author] = run.end();
        if (run.kind != item_kind::mark)
            sizes.varint(run.deleted || run.kind != item_kind::text ? run.items : run.bytes);
    }
    out.varint(authors.size());
    for (author_id each : authors) out.u64(static_cast<std::uint64_t>(each));
    out.varint(runs.size());
    out.raw(heads.view());
    for (const byte_writer* column : {&clocks, &sizes, &names, &values, &text})
        write_column(out, *column);
    if (at.leaf == none) return std::nullopt;
    const run_entry& rest = runs_[order_.at(at)];
    return id_of({rest.author, rest.clock});
}

void sequence::encode_appended(byte_writer& out, author_id author, std::size_t count,
                               byte_view values) {
    constexpr std::size_t columns = 5;
    if (count == 0) return out.zeros(2 + columns); // no author and no run
    out.varint(1);
    out.u64(static_cast<std::uint64_t>(author));
    out.varint(1);
    out.u8(static_cast<std::uint8_t>(item_kind::element));
    out.varint(1); // the column of clocks
    out.zigzag(0);
    byte_writer sizes;
    sizes.varint(count);
    write_column(out, sizes);
    out.varint(0); // of names
    out.text(as_text(values));
    out.varint(0); // of text
}

void sequence::append_from(byte_reader& in) {
    std::vector<author_id> authors;
    for (std::size_t left = in.count(8); left > 0 && in.good(); --left) {
        authors.push_back(author_id{in.u64()});
        if (static_cast<std::uint64_t>(authors.back()) > author_id_max)
            in.reject("author beyond 53 bits");
    }
    std::set<author_id> distinct(authors.begin(), authors.end());
    if (distinct.size() != authors.size()) in.reject("an author twice");
    if (!in.good()) return;
    for (author_id each : authors) (void)number_of(each);
    std::size_t count = in.count(2);
    byte_view heads = in.raw(count);
    auto column = [&] { return byte_reader(in.raw(in.varint())); };
    byte_reader clocks = column();
    byte_reader sizes = column();
    byte_reader names = column();
    byte_reader values = column();
    std::string_view text = in.text(SIZE_MAX);
    if (!in.good()) return;

    std::vector<part_run> runs(count);
    std::vector<std::uint64_t> ends(authors.size());
    std::uint64_t author = 0;
    std::vector<std::uint64_t> named;
    auto name = [&]() -> item_id {
        std::uint64_t who = names.varint();
        if (who == 0) return no_item;
        named.push_back(who - 1);
        std::uint64_t clock = names.varint();
        if (who > authors.size() || clock >= UINT32_MAX) {
            names.reject("unknown item");
            return no_item;
        }
        return {authors[who - 1], clock};
    };
    for (std::size_t i = 0; i < count; ++i) {
        part_run& run = runs[i];
        auto head = std::to_integer<unsigned>(heads[i]);
        std::uint64_t last_author = author;
        if ((head & of_other_author) != 0) author = names.varint();
        if (author >= authors.size() ||
            (author != last_author) != ((head & of_other_author) != 0) ||
            (head & 3U) > static_cast<unsigned>(item_kind::mark) || head >= 64)
            return in.reject("unknown head of a run");
        run.author = author;
        run.kind = static_cast<item_kind>(head & 3U);
        run.deleted = (head & is_deleted) != 0;
        if ((head & names_after) != 0) run.after = name();
        if ((head & names_before) != 0) run.before = name();
        run.clock = ends[author] + static_cast<std::uint64_t>(clocks.zigzag());
        std::uint64_t size = run.kind == item_kind::mark ? 1 : sizes.varint();
        if (run.deleted || run.kind != item_kind::text) {
            run.items = size;
        } else if (size <= text.size()) {
            run.bytes = size;
            run.items = extent_of(text.substr(0, size)).units;
            text.remove_prefix(size);
        }
        bool whole = text.empty() || begins_character(text[0]);
        if (run.items == 0 || run.clock >= UINT32_MAX || run.items >= UINT32_MAX - run.clock ||
            !whole)
            return in.reject("run without a sensible size");
        ends[author] = run.end();
    }
    if (!text.empty()) return in.reject("text beyond the last run");
    if (!clocks.at_end() || !sizes.at_end() || !names.at_end() || !clocks.good() || !sizes.good() ||
        !names.good())
        return in.reject("columns that do not fit the runs");

    if (!in_order_of_mention(runs, named, authors.size())) return in.reject("authors out of order");
    expected_gaps expected(runs, authors);
    const char* from = text.data();
    for (const part_run& run : runs) from -= run.bytes;
    std::vector<value> content;
    for (std::size_t i = 0; i < count; ++i) {
        part_run& run = runs[i];
        auto head = std::to_integer<unsigned>(heads[i]);
        item_id after = expected.after(i);
        item_id before = expected.before(i);
        if (((head & names_after) != 0 && run.after == after) ||
            ((head & names_before) != 0 && run.before == before))
            return in.reject("a neighbour that need not be named");
        if ((head & names_after) == 0) run.after = after;
        if ((head & names_before) == 0) run.before = before;
        if (i > 0 && is_one_run(runs[i - 1], run, {authors[run.author], runs[i - 1].end() - 1}))
            return in.reject("one run in two");
        item_run next{
            {authors[run.author], run.clock}, run.after, run.before, run.kind, run.deleted};
        if (run.deleted) {
            next.lost = run.items;
        } else if (run.kind == item_kind::text) {
            next.text = {from, run.bytes};
            from += run.bytes;
        } else {
            content.clear();
            std::uint64_t slots = run.kind == item_kind::mark ? 2 : run.items;
            for (; slots > 0 && values.good(); --slots) content.push_back(decode_value(values));
            if (!values.good()) return in.reject("elements that do not fit the runs");
            next.values = content;
        }
        if (!append(next)) return in.reject("an item twice");
    }
    if (!values.at_end()) in.reject("elements beyond the last run");
}

std::string sequence::saved_text(byte_reader& in) {
    (void)in.raw(in.count(8) * 8); // authors
    byte_view heads = in.raw(in.count(2));
    (void)in.raw(in.varint()); // clocks
    byte_reader sizes(in.raw(in.varint()));
    (void)in.raw(in.varint()); // names
    (void)in.raw(in.varint()); // values
    std::string_view text = in.text(SIZE_MAX);
    auto kind_of = [](std::byte head) {
        return static_cast<item_kind>(std::to_integer<unsigned>(head) & 3U);
    };
    auto is_shown = [&](std::byte head) {
        return (std::to_integer<unsigned>(head) & is_deleted) == 0 &&
               kind_of(head) == item_kind::element;
    };
    if (std::none_of(heads.begin(), heads.end(), is_shown)) return std::string(text);
    std::string out;
    for (std::byte head : heads) {
        if (kind_of(head) == item_kind::mark) continue;
        std::uint64_t size = sizes.varint();
        if ((std::to_integer<unsigned>(head) & is_deleted) != 0) continue;
        if (kind_of(head) == item_kind::text) {
            std::string_view part = text.substr(0, size);
            out += part;
            text.remove_prefix(part.size());
        } else if (size <= in.position()) { // each element takes some bytes before
            for (; size > 0; --size) out += "\xEF\xBF\xBC";
        }
    }
    return out;
}

bool sequence::is_whole() const {
    auto there = [this](reference item) {
        return item.author == none || item.clock < authors_[item.author].next;
    };
    for (const author_entry& each : authors_) {
        std::uint32_t clock = 0;
        for (const auto& page : each.pages) {
            for (std::uint32_t number : page) {
                const run_entry& here = runs_[number];
                if (here.clock != clock || !there(here.after) || !there(here.before)) return false;
                clock = here.end();
            }
        }
    }
    return true;
}

bool sequence::operator==(const sequence& other) const {
    byte_writer mine;
    byte_writer theirs;
    encode_to(mine);
    other.encode_to(theirs);
    return equal(mine.view(), theirs.view());
}

} // namespace weft
