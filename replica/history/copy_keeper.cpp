#include "replica/history/copy_keeper.hpp"

#include "base/reserved_key.hpp"
#include "crdt/sequence/format_marks.hpp"
#include "crdt/sequence/object_name.hpp"
#include "replica/history/undo_plan.hpp"
#include "replica/state/content_hash.hpp"
#include "replica/state/object_content.hpp"
#include "replica/state/shown_objects.hpp"
#include "replica/state/vector_codec.hpp"

#include <xxhash.h>

#include <algorithm>
#include <array>

namespace weft {
namespace {

constexpr std::size_t note_bytes_target = 64U << 10U;
constexpr std::size_t claims_at_once = 200;
constexpr std::int64_t claim_retry_ms = 5'000;

// The same for equal copies by different writers, whose new objects and pairs of marks have other names.
std::uint64_t hash_of_items(const state_view& now, std::span<const std::string_view> path,
                            const sequence& items, const item_range& copy) {
    std::string text;
    std::vector<value> values;
    byte_writer rest; // each value with its position in the text
    auto add_element = [&](const value& element) {
        const auto name = element.as_object();
        const item_id first = name ? item_in_object_name(*name) : no_item;
        if (first.author != copy.author || first.clock < copy.first) return encode(rest, element);
        const child_entry* child = shown_object_in(
            now.objects.find_record(path, {type_kind::list_objects}), path, *name, &now.conflicts);
        std::vector<std::string_view> below(path.begin(), path.end());
        below.push_back(*name);
        rest.u64(child == nullptr
                     ? 0
                     : summary_of(now, below, child->key.type(), child->value, {}).content_hash);
    };
    items.for_each_run([&](const item_run& run) {
        const item_range part{copy.author, std::max(copy.first, run.first.clock),
                              std::min(copy.end, run.first.clock + run.items())};
        if (run.deleted || run.first.author != copy.author || part.first >= part.end) return;
        values.clear();
        items.content_of(part, text, values);
        const auto mark = run.kind == item_kind::mark ? format_mark::of(values) : std::nullopt;
        if (mark) values = {value(mark->attribute), values[1]};
        for (const value& one : values) {
            rest.varint(text.size());
            add_element(one);
        }
    });
    return XXH3_64bits_withSeed(text.data(), text.size(),
                                XXH3_64bits(rest.view().data(), rest.size()));
}

std::set<std::string> objects_named_in(const sequence& items) {
    std::set<std::string> out;
    items.for_each_shown(0, [&](item_id, std::string_view, const value* element) {
        if (const auto name = element == nullptr ? std::nullopt : element->as_object())
            out.emplace(*name);
        return true;
    });
    return out;
}

operation operation_on(std::span<const std::string_view> path, type_id type, action what,
                       value argument = {}) {
    return {path, type, what, false, std::move(argument), 0, nullptr};
}

} // namespace

// ---- notes

// Reads the state, and so writes nothing yet.
class copy_keeper::note_writer {
public:
    note_writer(const state_view& now, const version_vector& seen) : now_(now) {
        out_.reserve(256); // of a usual record
        path_.reserve(4);
        encode_vector(out_, seen);
        head_bytes_ = out_.size();
    }

    void add(const copied_object& copy) {
        path_.assign(copy.path.begin(), copy.path.end());
        if (const object* there = now_.objects.find(path_, copy.type))
            add_object(copy.type, *there, first_clock_of(copy), copy.origin);
        if (copy.type.kind != type_kind::list || copy.first_clock) return;
        if (const object* objects = now_.objects.find_record(path_, {type_kind::list_objects}))
            add_object({type_kind::list_objects}, *objects);
    }
    [[nodiscard]] std::vector<value> take() {
        end_note();
        return std::move(notes_);
    }

private:
    // A note supersedes the earlier ones of its writer, so one of a part of a list has to cover them.
    [[nodiscard]] std::optional<std::uint64_t> first_clock_of(const copied_object& copy) const {
        const copy_index* known = now_.conflicts.copies();
        if (known == nullptr || copy.first_clock.value_or(0) == 0) return copy.first_clock;
        const auto earlier = known->newest_part(path_, copy.type, now_.self);
        return earlier ? earlier->first : copy.first_clock;
    }
    void add_object(type_id type, const object& there,
                    std::optional<std::uint64_t> first_clock = {},
                    std::optional<std::uint64_t> origin = {}) {
        if (const auto* map = std::get_if<map_store>(&there.data())) {
            for (const child_entry& child : map->children()) {
                path_.push_back(child.key.name());
                add_object(child.key.type(), child.value);
                path_.pop_back();
            }
        } else if (const auto* counter = std::get_if<counter_store>(&there.data())) {
            const counter_store::row* own = counter->find(now_.self);
            if (own == nullptr || !own->live()) return;
            add_part(type, {origin ? *origin : origin_of(*counter, true), own->last_op, own->sum,
                            static_cast<std::uint64_t>(own->sum) -
                                static_cast<std::uint64_t>(own->reset_sum)});
        } else if (is_sequence(type.kind)) {
            const sequence& items = sequence_items_in(&there);
            const author_id self = author_of(now_.self);
            item_range copy{self, first_clock.value_or(0), items.next_clock(self)};
            const std::vector<item_range> shown = items.shown_in({copy});
            if (shown.empty()) return;
            copy.first = std::ranges::min(shown).first;
            add_part(type, {copy.first, copy.end, 0, hash_of_items(now_, path_, items, copy)});
        }
    }
    void add_part(type_id type, const copied_part& part) {
        encode_copied_part(out_, path_, type, part);
        if (out_.size() >= head_bytes_ + note_bytes_target) end_note();
    }
    void end_note() {
        if (out_.size() > head_bytes_) notes_.push_back(value::of_bytes(out_.view()));
        out_.shrink_to(head_bytes_);
    }

    const state_view& now_;
    std::vector<std::string_view> path_;
    byte_writer out_;
    std::size_t head_bytes_ = 0;
    std::vector<value> notes_;
};

copy_keeper::copy_keeper(const engine_options& options, step_context& step, const own_ids& ids,
                         arbiter& arbiter, history& history, const initial_sync& initial_sync,
                         local_changes& changes)
    : options_(options), step_(step), ids_(ids), arbiter_(arbiter), history_(history),
      initial_sync_(initial_sync), changes_(changes), may_note_(!options.is_device()) {}

state_view copy_keeper::view() const {
    return {history_.state(), ids_.id(), arbiter_.conflicts(), ids_.rights()};
}

result<void> copy_keeper::note(std::span<const copied_object> all) {
    if (!may_note_) return {};
    const state_view now = view();
    const copy_index* known = now.conflicts.copies();
    note_writer notes(now, known == nullptr ? version_vector() : known->newest_notes());
    for (const copied_object& one : all) notes.add(one);
    for (value& one : notes.take()) {
        const std::string name = to_string(dot{ids_.id(), history_.own().next_counter()});
        const std::array path{copies_key, std::string_view(name)};
        operation write = operation_on(path, {}, action::write, std::move(one));
        // An undo was promised to fit into one change.
        if (!history_.own().has_room(write)) break;
        if (auto done = changes_.apply_reserved(std::move(write)); !done) return done;
    }
    return {};
}

// ---- claims

std::vector<standing_copy> copy_keeper::standing_at(const place& where) const {
    const copy_index::rival_map& all = arbiter_.conflicts().copies()->rivals();
    const auto rivals = all.find(where);
    if (rivals == all.end()) return {};
    return standing_copies(history_.state(), where, rivals->second);
}

void copy_keeper::tick() {
    if (!arbiter_.conflicts().has_rival_copies()) return waiting_.clear();
    waiting_.merge(arbiter_.take_copy_news());
    if (waiting_.empty() || step_.now < next_try_) return;
    next_try_ = step_.now.after_ms(claim_retry_ms);
    if (options_.read_only) return waiting_.clear();
    if (!may_note_ || initial_sync_.awaits()) return;
    auto end = waiting_.begin();
    const auto claim_some = [&]() -> result<void> {
        for (std::size_t count = 0; count < claims_at_once && end != waiting_.end(); ++count) {
            if (auto done = claim_at(*end++); !done) return done;
            if (history_.own().run().change_operations() > claims_at_once) break;
        }
        return {};
    };
    const auto claimed = changes_.make(step_.wall_ms, claim_some);
    // A list may have too many objects for one change. Then a person settles its conflict.
    if (!claimed && claimed.error().code == errc::over_limit && end != waiting_.begin())
        waiting_.erase(std::prev(end));
    if (!claimed) return;
    waiting_.erase(waiting_.begin(), end);
    next_try_ = step_.now;
}

result<void> copy_keeper::claim_at(const place& where) {
    const std::vector<standing_copy> all = standing_at(where);
    if (all.size() < 2) return {};
    const std::vector<std::string_view> path = path_views(where.path);
    std::vector<replica_id> own_ids = history_.earlier_ids();
    own_ids.push_back(ids_.id());
    for (const standing_copy& own : all) {
        // A person may have erased a copy by hand, so the others must not yield to an emptied one.
        if (own.is_emptied || !std::ranges::contains(own_ids, own.of.note.replica)) continue;
        const state_view now = view();
        const copied_part& part = own.of.part;
        const bool is_edited =
            is_sequence(where.type.kind) &&
            (own.has_insertions ||
             part.content != hash_of_items(now, path,
                                           sequence_items_in(now.objects.find(path, where.type)),
                                           {author_of(own.of.note.replica), part.first, part.end}));
        const copy_claim stated = own.of.claim_in(now.objects);
        copy_claim claim = stated;
        if (claim == copy_claim::none)
            claim = is_edited ? copy_claim::edited : copy_claim::unedited;
        const auto comes_first = [&](const standing_copy& other) {
            const copy_claim theirs = other.of.claim_in(now.objects);
            return !other.is_emptied && other.of.part.content == part.content &&
                   (is_sequence(where.type.kind) || other.of.part.first == part.first) &&
                   (theirs > claim || (theirs == claim && other.of.note < own.of.note));
        };
        if (claim == copy_claim::unedited && !is_edited && std::ranges::any_of(all, comes_first))
            claim = copy_claim::taken_back;
        if (claim == stated) continue;
        auto done = changes_.write_reserved(
            copies_key, {{own.of.claim_name()}, value(static_cast<std::int64_t>(claim))});
        if (done && claim == copy_claim::taken_back) done = take_back(where, own);
        if (!done) return done;
    }
    return {};
}

// A copy is the first increment of its row that counts. A reset up to there leaves the later ones, and takes
// nothing twice if somebody resets the counter at the same time.
result<void> copy_keeper::take_back(const place& where, const standing_copy& own) {
    if (is_sequence(where.type.kind)) return erase(where, own.items, true);
    const std::vector<std::string_view> path = path_views(where.path);
    const copied_part& part = own.of.part;
    operation reset = operation_on(path, where.type, action::reset);
    reset.extra = std::make_unique<operation_extra>();
    reset.extra->rows = counter_store({own.of.note.replica, 0, 0, part.end, part.sum});
    return history_.apply_own(reset);
}

// `with_objects`: those that no item names any more go, too.
result<void> copy_keeper::erase(const place& where, std::vector<item_range> items,
                                bool with_objects) {
    if (items.empty()) return {};
    const std::vector<std::string_view> path = path_views(where.path);
    const auto named = [&] {
        return with_objects && where.type.kind == type_kind::list
                   ? objects_named_in(sequence_items_in(history_.state().find(path, where.type)))
                   : std::set<std::string>();
    };
    const std::set<std::string> before = named();
    std::ranges::sort(items);
    byte_writer ranges;
    encode_ranges(ranges, items, author_of(ids_.id()));
    auto done = changes_.apply(
        operation_on(path, where.type, action::erase, value::of_bytes(ranges.view())));
    const std::set<std::string> left = named();
    for (const std::string& name : before) {
        if (!done || left.contains(name)) continue;
        std::vector<std::string_view> below = path;
        below.emplace_back(name);
        done = changes_.apply(
            operation_at(below, static_cast<type_kind>(type_in_object_name(name)), action::remove));
    }
    return done;
}

// ---- settlements

// What stays is written as a new copy. Otherwise two people who keep different sides would leave nothing.
result<void> copy_keeper::settle(const conflict& seen, const resolution& how) {
    const place where{seen.path, seen.type};
    const std::vector<std::string_view> path = path_views(seen.path);
    const std::vector<standing_copy> all = standing_at(where);
    const std::string name = all.front().of.claim_name() + "/settled";
    operation settles = operation_on({}, {}, action::resolve, value(true));
    const std::array field{copies_key, std::string_view(name)};
    settles.path = field;
    settles.extra = std::make_unique<operation_extra>();
    settles.extra->who = how.who.empty() ? options_.name : how.who;
    settles.extra->settles = seen.kind;
    result<void> done = may_note_ ? changes_.apply_reserved(std::move(settles)) : result<void>();
    if (!done || !is_sequence(seen.type.kind)) return done;

    const auto text = how.content ? how.content->as_text() : std::nullopt;
    if (!how.take && (!text || seen.type.kind != type_kind::text)) {
        return fail(errc::invalid_argument,
                    "copies of a " + to_string(seen.type) + " are settled by taking one" +
                        (seen.type.kind == type_kind::text ? ", or with a string" : "") +
                        ". It can be edited afterwards");
    }
    for (const standing_copy& one : all) {
        if (done && one.of.note != how.take) done = erase(where, one.items, true);
    }
    if (done && how.take) done = write_items_anew(where);
    if (done && text) {
        done =
            erase(where, sequence_items_in(history_.state().find(path, seen.type)).clocks(), false);
        byte_writer insertion;
        encode_insertion(insertion, {.first = no_item, .text = *text}, false);
        if (done && !text->empty())
            done = changes_.apply(
                operation_on(path, seen.type, action::insert, value::of_bytes(insertion.view())));
    }
    // The objects of a list are not written again.
    const copied_object anew{seen.path, seen.type, 0};
    return done ? note({&anew, 1}) : done;
}

result<void> copy_keeper::write_items_anew(const place& where) {
    const std::vector<std::string_view> path = path_views(where.path);
    map_store around;
    for (const type_id type : {where.type, type_id{type_kind::list_objects}}) {
        const child_ref name{path.back(), type};
        if (const object* there = history_.state().find_record(path, type))
            around.settle(name, around.append(name, object(*there)), false);
    }
    const object* then = around.find({path.back(), where.type});
    if (auto done = erase(where, sequence_items_in(then).clocks(), false); !done) return done;
    const keyspace& state = history_.state();
    const object* emptied = state.find_record(path, where.type);
    undo_plan plan;
    make_undo_plan(where.path, where.type, {then, emptied, emptied, &around, state.around(path)},
                   {}, arbiter_.conflicts(), plan);
    for (const back_step& step : plan.steps) {
        if (auto done = changes_.apply(step.at(path, history_.state(), ids_.id())); !done)
            return done;
    }
    return {};
}

} // namespace weft
