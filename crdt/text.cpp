#include "crdt/text.hpp"

#include "crdt/sequence/sequence_edit.hpp"

namespace weft {
namespace {

constexpr std::uint8_t state_version = 1;
// What an edit begins with.
constexpr std::uint8_t inserts = 1; // then author, clock, insertion
constexpr std::uint8_t erases = 2;  // then ranges

error reused_author(author_id by) {
    return {errc::dot_reused,
            "author " + std::to_string(static_cast<std::uint64_t>(by)) +
                " has edited two copies of this text or list, perhaps one from an older save. Go "
                "on with one of them, and take a new author after each load"};
}

// Whether an insertion whose first clock is taken is the one that came before.
bool is_repeated(const insertion& what, item_id first, const sequence& in) {
    item_run run = what.run;
    run.first = first;
    if (what.goes_on && first.clock > 0) {
        run.after = {first.author, first.clock - 1};
        run.before = in.before_of(run.after);
    }
    return first.clock + run.items() <= in.next_clock(first.author) && !in.contradicts(run);
}

} // namespace

class shared_sequence::writer final : public sequence_target {
public:
    writer(sequence& items, author_id by, byte_writer* edits)
        : items_(items), by_(by), edits_(edits) {}

    [[nodiscard]] const sequence& items() const override { return items_; }
    [[nodiscard]] author_id author() const override { return by_; }
    result<void> insert(const item_run& run) override {
        if (static_cast<std::uint64_t>(by_) > author_id_max)
            return fail(errc::invalid_argument, "an author has at most 53 bits, or nobody could "
                                                "read its edits: cut it with author_id_max");
        item_run placed = run;
        placed.first = {by_, items_.next_clock(by_)};
        if (edits_ != nullptr) {
            edits_->u8(inserts);
            edits_->u64(static_cast<std::uint64_t>(by_));
            edits_->varint(placed.first.clock);
            encode_insertion(*edits_, placed, goes_on(items_, placed));
        }
        items_.insert(placed);
        return {};
    }
    result<void> erase(const std::vector<item_range>& ranges) override {
        if (edits_ != nullptr) {
            edits_->u8(erases);
            encode_ranges(*edits_, ranges, {});
        }
        for (const item_range& each : ranges) items_.erase(each);
        items_.tidy();
        return {};
    }

private:
    sequence& items_;
    author_id by_;
    byte_writer* edits_;
};

result<void> shared_sequence::try_join(const shared_sequence& other) {
    result<void> out;
    other.items_.for_each_run([&](const item_run& run) {
        if (out && items_.contradicts(run)) out = fail(reused_author(run.first.author));
    });
    if (out) join(other);
    return out;
}

result<void> shared_sequence::take(byte_view edits) {
    byte_reader in(edits);
    while (in.good() && !in.at_end()) {
        std::uint8_t what = in.u8();
        if (what == erases) {
            std::vector<item_range> ranges = decode_ranges(in, {});
            if (!in.good()) break;
            for (const item_range& each : ranges) {
                if (each.end > items_.next_clock(each.author))
                    return fail(errc::not_found, "an edit deletes items that are not here yet");
            }
            for (const item_range& each : ranges) items_.erase(each);
            items_.tidy();
            continue;
        }
        if (what != inserts) in.reject("unknown edit");
        author_id by{in.u64()};
        std::uint64_t clock = in.varint();
        insertion fresh = decode_insertion(in, by);
        if (static_cast<std::uint64_t>(by) > author_id_max || clock >= UINT32_MAX)
            in.reject("invalid item of a text or list");
        if (!in.good()) break;
        std::uint64_t next = items_.next_clock(by);
        if (next > clock) {
            if (!is_repeated(fresh, {by, clock}, items_)) return fail(reused_author(by));
            continue;
        }
        item_run run = placed(fresh, items_, by);
        if (next < clock || items_.lacks(run))
            return fail(errc::not_found, "an edit comes before the edits that it builds on");
        if (run.items() >= UINT32_MAX - clock)
            return fail(errc::over_limit,
                        "one author has reached the limit of 4 billion items in this text or list");
        if (run.items() > 0) items_.insert(run);
    }
    if (!in.good()) return fail(errc::bad_message, "edit of a text or list: " + in.problem());
    return {};
}

result<void> shared_sequence::erase(text_index at, std::uint64_t count, byte_writer* edits) {
    writer to(items_, {}, edits);
    return erase_items(to, at, count);
}

result<bool> shared_sequence::undo(author_id by, edit_history& history, byte_writer* edits) {
    writer to(items_, by, edits);
    return history.undo(to);
}

result<bool> shared_sequence::redo(author_id by, edit_history& history, byte_writer* edits) {
    writer to(items_, by, edits);
    return history.redo(to);
}

result<void> shared_sequence::edit(author_id by, edit_history& history,
                                   const edit_history::edit& how, byte_writer* edits) {
    writer to(items_, by, edits);
    return history.make(to, how);
}

bytes shared_sequence::encoded() const {
    byte_writer out;
    out.u8(state_version);
    items_.encode_to(out);
    return out.take();
}

result<void> shared_sequence::read(byte_view encoded) {
    byte_reader in(encoded);
    if (in.u8() != state_version) in.reject("unknown format version");
    if (in.good()) items_.append_from(in);
    if (in.good() && !in.at_end()) in.reject("bytes after the end");
    if (in.good() && !items_.is_whole()) in.reject("items are missing");
    if (!in.good()) return fail(errc::bad_message, "saved text or list: " + in.problem());
    return {};
}

result<void> text::insert(author_id by, text_index at, std::string_view what, byte_writer* edits) {
    writer to(items_, by, edits);
    return insert_text(to, at, what);
}

result<void> text::embed(author_id by, text_index at, const value& what, byte_writer* edits) {
    writer to(items_, by, edits);
    return insert_elements(to, at, {&what, 1});
}

result<void> text::assign(author_id by, std::string_view wanted, byte_writer* edits) {
    writer to(items_, by, edits);
    return assign_text(to, wanted);
}

result<void> text::format(author_id by, text_index at, std::uint64_t count, std::string_view name,
                          const value& content, byte_writer* edits) {
    writer to(items_, by, edits);
    return format_text(to, at, count, name, content);
}

result<text> text::decoded(byte_view encoded) {
    text out;
    auto done = out.read(encoded);
    if (!done) return fail(done.error());
    return out;
}

result<std::string> text::saved_str(byte_view encoded) {
    byte_reader in(encoded);
    if (in.u8() != state_version) in.reject("unknown format version");
    std::string out = sequence::saved_text(in);
    if (!in.good()) return fail(errc::bad_message, "saved text: " + in.problem());
    return out;
}

result<void> list::insert(author_id by, std::uint64_t at, const value& what, byte_writer* edits) {
    writer to(items_, by, edits);
    return insert_elements(to, at, {&what, 1});
}

std::vector<value> list::elements() const {
    std::vector<value> out;
    out.reserve(size());
    items_.for_each_shown(0, [&](item_id, std::string_view, const value* element) {
        if (element != nullptr) out.push_back(*element);
        return true;
    });
    return out;
}

std::optional<value> list::at(std::uint64_t position) const {
    std::optional<value> out;
    if (position >= size()) return out;
    items_.for_each_shown(static_cast<std::uint32_t>(position),
                          [&](item_id, std::string_view, const value* element) {
                              if (element != nullptr) out = *element;
                              return false;
                          });
    return out;
}

result<list> list::decoded(byte_view encoded) {
    list out;
    auto done = out.read(encoded);
    if (!done) return fail(done.error());
    return out;
}

} // namespace weft
