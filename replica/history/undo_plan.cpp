#include "replica/history/undo_plan.hpp"

#include "crdt/sequence/object_name.hpp"
#include "replica/state/object_content.hpp"
#include "replica/state/object_path.hpp"
#include "replica/state/shown_objects.hpp"

#include <set>

namespace weft {
namespace {

constexpr std::size_t removed_at_once = 1'000; // operations, by one step

// About how many operations the removal of a map takes: one for each counter, text and list in it. Those of a
// document are removed field by field.
std::size_t operations_to_remove(const object& one, bool is_document = false) {
    const auto* map = std::get_if<map_store>(&one.data());
    if (map == nullptr) {
        return one.live() && (std::holds_alternative<counter_store>(one.data()) ||
                              one.summed() != nullptr ||
                              std::holds_alternative<sequence_store>(one.data()))
                   ? 1
                   : 0;
    }
    std::size_t out = is_document ? map->children().size() : 0;
    for (const auto& child : map->children()) out += operations_to_remove(child.value);
    return out;
}

class undo_planner {
public:
    undo_planner(std::vector<std::string> path, const version_vector& begun_at,
                 const conflict_index& conflicts, undo_plan& out, bool only_adds,
                 const past_reader& past)
        : path_(std::move(path)), begun_at_(begun_at), conflicts_(conflicts), only_adds_(only_adds),
          past_(past), out_(out) {}

    void go(type_id type, const object_times& of) {
        if (type.kind == type_kind::list_objects) return each_object_of_list(of);
        if (only_adds_ && !lacks(type, of)) return;
        bool was = is_live(of.then);
        bool is = is_live(of.now);
        if (is_same(type, of)) return;
        if (type.kind == type_kind::bounded_counter) return compare_bounded(type, of);
        if (!was && !is) return;
        if (!is && is_live(of.begun)) {
            ++out_.kept; // somebody removed it since
        } else if (!was) {
            remove(type, of);
        } else if (is_container(type.kind)) {
            if (!is && of.then->as<map_store>().creations() != nullptr) {
                path_.emplace_back(creations_field);
                add({type_kind::remove_wins_map}, action::create);
                path_.pop_back();
            }
            each_child(of);
        } else if (is_register(type.kind)) {
            write_register(type, of);
        } else if (is_set(type.kind)) {
            change_set(type, of);
        } else if (is_sequence(type.kind)) {
            change_items(type, of);
        } else if (is_plain_counter(type.kind)) {
            change_counter(type, of);
        } else {
            change_flag(type, of);
        }
    }

private:
    static bool is_live(const object* one) { return one != nullptr && one->live(); }

    // Whether the object is unchanged between `then` and `begun`. A map is compared field by field, later.
    static bool is_same(type_id type, const object_times& of) {
        bool was = is_live(of.then);
        if (was != is_live(of.begun)) return false;
        return !was || (!is_container(type.kind) && *of.then == *of.begun);
    }

    bool is_ruled_out(type_id type, const object& there) const {
        std::vector<std::string_view> path = views();
        return weft::is_ruled_out(there, type, std::span(path).first(path.size() - 1), path.back(),
                                  conflicts_);
    }

    // The object of this name with another type. It may have expired.
    const object* beside(const map_store* around, type_kind kind) const {
        const object* found =
            around == nullptr ? nullptr : around->children().find(child_ref{path_.back(), {kind}});
        return found == nullptr ? nullptr : &found->unhidden();
    }

    bool has_other_type(const map_store* around, type_id type) const {
        if (around == nullptr) return false;
        const auto& all = around->children();
        for (auto at = all.lower_bound(child_ref{path_.back(), before_all_types});
             at != all.end() && at->key.name() == path_.back(); ++at) {
            type_id other = at->key.type();
            if (other != type && other.kind != type_kind::expiry &&
                !dots_of(at->value.unhidden()).empty())
                return true;
        }
        return false;
    }

    // A move that was concurrent with the list's deletion leaves a list without elements.
    bool shows_elements_now(const object_times& of) const {
        return content_of_list(beside(of.around_now, type_kind::list),
                               beside(of.around_now, type_kind::list_objects), views(), &conflicts_)
                   .size() > 0;
    }

    // With `only_adds_`: whether some of the old object has to be added.
    bool lacks(type_id type, const object_times& of) {
        if (!is_live(of.then) || type.kind == type_kind::bounded_counter) return false;
        bool merges = type.kind == type_kind::map || type.kind == type_kind::sorted_set ||
                      is_plain_counter(type.kind) || is_set(type.kind);
        if (!is_live(of.now) || merges || is_ruled_out(type, *of.now)) return true;
        if (type.kind == type_kind::list && !shows_elements_now(of)) return true;
        if (type.kind == type_kind::lww_register && written(of.now).empty()) // only increments
            add_difference(type, read(type, of.then).value_or(0), surviving_sum(of));
        ++out_.kept;
        return false;
    }

    template <class Store>
    bool is_newer(const Store& there) const {
        bool out = false;
        there.for_each_dot([&](dot at) { out = out || !begun_at_.covers(at); });
        return out;
    }

    void add(type_id type, action what, value argument = {}, std::int64_t amount = 0) {
        out_.steps.push_back({path_, type, what, std::move(argument), amount, false, comes_back_});
    }

    void refuse(type_id type) { out_.impossible.push_back(to_string(type) + " " + shown(views())); }

    std::vector<std::string_view> views() const { return {path_.begin(), path_.end()}; }

    void compare_bounded(type_id type, const object_times& of) {
        auto read = [](const object* one) {
            const auto* chosen = one == nullptr ? nullptr : one->as<bounded_store>().chosen();
            return chosen == nullptr ? std::optional<std::int64_t>() : chosen->read();
        };
        if (read(of.then) != read(of.begun)) refuse(type);
    }

    // For an object that did not exist then.
    void remove(type_id type, const object_times& of) {
        // The remove of a document would also take edits that are still on their way. Retracting it does not,
        // but that leaves it, empty, where its key has another type.
        bool is_document = shown_type(type, *of.now).kind == type_kind::remove_wins_map &&
                           !has_other_type(of.around_then, type) &&
                           !has_other_type(of.around_now, type);
        if (!is_newer(*of.now)) {
            // One change may not hold all that the removal takes.
            if (operations_to_remove(*of.now, is_document) > removed_at_once)
                each_child({nullptr, of.begun, of.now});
            return add(type, is_document ? action::retract : action::remove);
        }
        if (is_container(type.kind)) return each_child({nullptr, of.begun, of.now});
        if (is_set(type.kind) && type.kind != type_kind::grow_set) return change_set(type, of);
        if (type.kind == type_kind::counter) return change_counter(type, of);
        if (is_sequence(type.kind)) return change_items(type, of);
        if (is_register(type.kind)) return keep_newer_register(type, of);
        if (std::holds_alternative<flag_store>(of.now->data())) return keep_newer_flag(type, of);
        ++out_.kept;
    }

    // Calls `visit` with the type and the times of each child, while the path ends with its name.
    template <class Visit>
    void each_child(const object_times& of, Visit visit) {
        auto children = [](const object* one) {
            return one == nullptr ? nullptr : &one->as<map_store>();
        };
        const map_store* then = children(of.then);
        const map_store* begun = children(of.begun);
        const map_store* now = children(of.now);
        auto find = [](const map_store* in, child_ref name) {
            return in == nullptr ? nullptr : in->find(name);
        };
        auto visit_all = [&](const map_store* all, const map_store* but) {
            if (all == nullptr) return;
            for (const auto& child : all->children()) {
                child_ref name{child.key.name(), child.key.type()};
                if (find(but, name) != nullptr) continue;
                path_.emplace_back(name.name);
                visit(name.type, object_times{find(then, name), find(begun, name), find(now, name),
                                              then, now});
                path_.pop_back();
            }
        };
        visit_all(then, nullptr);
        visit_all(now, then);
    }
    void each_child(const object_times& of) {
        each_child(of, [this](type_id type, const object_times& child) { go(type, child); });
    }

    static std::set<std::string_view> objects_named_by(const object* list) {
        std::set<std::string_view> out;
        sequence_items_in(list).for_each_shown(
            0, [&](item_id, std::string_view, const value* element) {
                if (element != nullptr && element->as_object()) out.insert(*element->as_object());
                return true;
            });
        return out;
    }

    // A concurrent write leaves content in an object whose element was deleted. That content stays hidden.
    void each_object_of_list(const object_times& of) {
        const object* list_now = beside(of.around_now, type_kind::list);
        if (only_adds_ && shows_elements_now(of)) return; // such a list stays as it is
        const auto listed_then = objects_named_by(beside(of.around_then, type_kind::list));
        const auto listed_now = objects_named_by(list_now);
        const bool list_comes_back = comes_back_;
        each_child(of, [&](type_id type, object_times child) {
            bool is_listed = listed_now.contains(path_.back());
            if (!listed_then.contains(path_.back())) {
                if (!is_listed) return;
                child.then = nullptr;
            }
            comes_back_ = list_comes_back || !is_listed;
            go(type, child);
        });
        comes_back_ = list_comes_back;
    }

    std::optional<value> read(type_id type, const object* one) const {
        if (!is_live(one)) return std::nullopt;
        return one_value_in(*one, views(), type, conflicts_);
    }

    // A conflict that was decided returns as the one value that readers saw.
    void write_register(type_id type, const object_times& of) {
        for (const object* one : {of.then, of.begun, of.now}) {
            auto known = is_live(one) ? conflicts_.check_decidable(views(), type, *one->writes())
                                      : result<void>();
            if (!known) return out_.impossible.push_back(known.error().detail);
        }
        // The remove that is taken back may have won against a write that came here later.
        bool is_still_removed =
            is_live(of.now) && is_ruled_out(type, *of.now) && !read(type, of.begun);
        auto past = past_ ? past_(views(), type, *of.then) : read(type, of.then);
        if (is_live(of.now) && !is_still_removed) {
            if (of.then->data() == of.now->data()) return;
            bool settled = of.now->writes()->size() == 1;
            if (settled && past && *past == read(type, of.now)) return;
            if (is_newer(*of.now)) return keep_newer_register(type, of);
        }
        if (!past) return out_.impossible.push_back(past.error().detail);
        if (auto& content = *past) {
            add(type, action::write, std::move(*content));
        } else if (is_live(of.now) && !is_still_removed) {
            add(type, action::remove);
        }
    }

    // A newer write that had not seen an undone one stands beside it, and may lose against it. Gives the
    // siblings that stay; nothing if there is no such pair.
    template <class Store>
    std::optional<object> without_undone(const object_times& of) const {
        const auto& now = of.now->as<Store>();
        Store left;
        for (const auto& one : now) {
            if (!begun_at_.covers(one.at) || (of.then && of.then->as<Store>().has(one.at)))
                left.insert(one);
        }
        if (left.size() == now.size() || !is_newer(left)) return std::nullopt;
        return object(std::move(left));
    }

    void keep_newer_register(type_id type, const object_times& of) {
        ++out_.kept;
        const auto left = written(of.begun) == written(of.now)
                              ? std::nullopt
                              : without_undone<register_store<value>>(of);
        if (!left) return take_back_increments(type, of);
        auto content = read(type, &*left);
        // Readers of an mv_register see the loser, too.
        if (content == read(type, of.now) && type.kind == type_kind::lww_register) return;
        content ? add(type, action::write, std::move(*content)) : add(type, action::remove);
    }

    void keep_newer_flag(type_id type, const object_times& of) {
        ++out_.kept;
        const auto left = without_undone<flag_store>(of);
        if (left && flag_is_on(*left, type.kind) != flag_is_on(*of.now, type.kind))
            add(type, flag_is_on(*left, type.kind) ? action::enable : action::disable);
    }

    // The writes of a register, without its increments.
    static register_store<value> written(const object* one) {
        if (!is_live(one)) return {};
        return one->summed() != nullptr ? one->summed()->writes() : *one->writes();
    }

    // Where a register was only incremented or removed, later increments stay on top, as in a counter.
    void take_back_increments(type_id type, const object_times& of) {
        if (written(of.begun) != written(of.now)) return;
        if (written(of.begun).empty() || written(of.begun) == written(of.then))
            return add_difference(type, read(type, of.then).value_or(0),
                                  read(type, of.begun).value_or(0));
        // The undone write still stands, below later increments.
        const value before = read(type, of.then).value_or(0);
        const auto* was = latest(*of.begun->writes());
        const auto* is = latest(*of.now->writes());
        if (!sum_of(before, 0.0) || was == nullptr || is == nullptr) return;
        add(type, action::write, before);
        add_difference(type, is->payload.content, was->payload.content);
    }

    // The increments of `then` that a deletion had not seen. They are still there, so they do not come back.
    static value surviving_sum(const object_times& of) {
        if (of.then->summed() == nullptr || of.begun == nullptr || of.begun->summed() == nullptr)
            return 0;
        std::uint64_t whole = 0; // wraps, as the rows do
        double fraction = 0;
        for (const sum_row& old : of.then->summed()->rows()) {
            const sum_row* left = of.begun->summed()->row(old.replica, old.first_op);
            if (left == nullptr || left->taken_op >= old.last_op) continue;
            whole += static_cast<std::uint64_t>(old.sum.whole) -
                     static_cast<std::uint64_t>(left->taken.whole);
            fraction += old.sum.fraction - left->taken.fraction;
        }
        auto sum = static_cast<std::int64_t>(whole);
        return fraction == 0 ? value(sum) : value(static_cast<double>(sum) + fraction);
    }
    // The same of a counter.
    static std::int64_t surviving_count(const object_times& of) {
        if (of.begun == nullptr) return 0;
        std::uint64_t sum = 0;
        for (const counter_store::row& old : of.then->as<counter_store>().rows()) {
            const counter_store::row* left = of.begun->as<counter_store>().find(old.replica);
            if (left != nullptr && left->reset_op < old.last_op)
                sum += static_cast<std::uint64_t>(old.sum) -
                       static_cast<std::uint64_t>(left->reset_sum);
        }
        return static_cast<std::int64_t>(sum);
    }

    // Increments a register by `then` less `begun`, if both are numbers.
    void add_difference(type_id type, const value& then, const value& begun) {
        std::int64_t by = 0;
        if (then.kind() == value_kind::integer && begun.kind() == value_kind::integer) {
            if (__builtin_sub_overflow(*then.as_int(), *begun.as_int(), &by)) return refuse(type);
            if (by != 0) add(type, action::increment, {}, by);
        } else if (auto a = sum_of(then, 0.0), b = sum_of(begun, 0.0); a && b && *a != *b) {
            add(type, action::increment, *a->as_double() - *b->as_double());
        }
    }

    // What was added since stays on top.
    void change_counter(type_id type, const object_times& of) {
        // Such increments are gone already.
        auto was_reset_since = [&](replica_id whose) {
            if (only_adds_ || of.begun == nullptr || of.now == nullptr) return false;
            const counter_store::row* begun = of.begun->as<counter_store>().find(whose);
            const counter_store::row* now = of.now->as<counter_store>().find(whose);
            return begun != nullptr && now != nullptr && begun->live() &&
                   now->reset_op >= begun->last_op;
        };
        auto count = [&](const object* one) { // `read` stops at the ends of 64 bits
            __int128 out = 0;
            if (one == nullptr) return out;
            for (const counter_store::row& row : one->as<counter_store>().rows()) {
                if (row.live() && !was_reset_since(row.replica))
                    out += static_cast<__int128>(row.sum) - row.reset_sum;
            }
            return out;
        };
        std::int64_t by = 0;
        __int128 had = only_adds_ ? surviving_count(of) : count(of.begun);
        if (__builtin_sub_overflow(count(of.then), had, &by)) return refuse(type);
        if (type.kind == type_kind::grow_counter && by < 0) return refuse(type);
        if (is_live(of.now) && is_newer(*of.now)) ++out_.kept;
        if (by != 0 || !is_live(of.now)) return add(type, action::increment, {}, by);
        out_.cancels_increments = !only_adds_;
    }

    // Deletes what was inserted since, and writes again, where it was, what was deleted since.
    void change_items(type_id type, const object_times& of) {
        const sequence& now = sequence_items_in(of.now);
        std::vector<item_range> inserted;
        for (const item_range& part : now.shown_in(sequence_items_in(of.begun).clocks())) {
            if (is_live(of.then)) {
                add_missing(part, sequence_items_in(of.then).shown_in({part}), inserted);
            } else {
                inserted.push_back(part);
            }
        }
        if (!inserted.empty()) {
            byte_writer out;
            encode_ranges(out, inserted, no_item.author); // it names every author
            add(type, action::erase, value::of_bytes(out.view()));
        }
        if (!is_live(of.then)) return;
        // A backup can have items that never came here. They follow the last item that did.
        item_id known = no_item;
        bool goes_on = false; // behind what was last written again
        sequence_items_in(of.then).for_each_run([&](const item_run& run) {
            const author_id author = run.first.author;
            const std::uint64_t end = run.first.clock + run.items();
            const item_range here{author, run.first.clock,
                                  std::clamp(now.next_clock(author), run.first.clock, end)};
            if (here.end > here.first) {
                std::vector<item_range> gone;
                if (!run.deleted)
                    add_missing(here, sequence_items_in(of.begun).shown_in({here}), gone);
                for (const item_range& part : gone)
                    write_again(type, of, part, {author, part.end - 1}, false);
                known = {author, here.end - 1};
                goes_on = !gone.empty() && gone.back().end == here.end;
            }
            if (here.end < end && !run.deleted)
                write_again(type, of, {author, here.end, end}, known, std::exchange(goes_on, true));
        });
        if (!is_live(of.now))
            add(type, action::insert, value::of_bytes(encoded({}))); // an empty one
    }
    // Appends the parts of `all` that `some` does not cover. `some` are parts of `all`, in order.
    static void add_missing(const item_range& all, const std::vector<item_range>& some,
                            std::vector<item_range>& to) {
        std::uint64_t at = all.first;
        for (const item_range& part : some) {
            if (part.first > at) to.push_back({all.author, at, part.first});
            at = part.end;
        }
        if (at < all.end) to.push_back({all.author, at, all.end});
    }
    // An object without content would count as deleted at a new place. So a new object takes that place.
    void write_again(type_id type, const object_times& of, const item_range& part, item_id behind,
                     bool goes_on) {
        const sequence& then = sequence_items_in(of.then);
        const sequence& now = sequence_items_in(of.now);
        item_run run;
        const sequence::gap where =
            behind == no_item ? now.gap_at(0, &extent::points) : now.gap_behind(behind);
        run.after = where.after;
        run.before = where.before;
        std::string text;
        std::vector<value> elements;
        then.content_of(part, text, elements);
        run.kind = !text.empty()                                        ? item_kind::text
                   : then.mark_at({part.author, part.first}) != nullptr ? item_kind::mark
                                                                        : item_kind::element;
        run.text = text;
        const object* objects = beside(of.around_then, type_kind::list_objects);
        const std::vector<std::string_view> path = views();
        auto is_empty_object = [&](std::size_t at) {
            auto name = at < elements.size() ? elements[at].as_object() : std::nullopt;
            return name && type.kind == type_kind::list &&
                   !is_moved({part.author, part.first + at}, &elements[at]) &&
                   shown_object_in(objects, path, *name, &conflicts_) == nullptr;
        };
        std::size_t at = 0;
        do { // the later ones behind the first
            std::size_t most = values_at_once(run.kind, std::span(elements).subspan(at));
            std::size_t count = 0;
            while (count < most && !is_empty_object(at + count)) ++count;
            bool makes_object = count == 0 && most > 0;
            run.values = std::span(elements).subspan(at, makes_object ? 1 : count);
            add(type, action::insert, value::of_bytes(encoded(run, goes_on || at > 0)));
            out_.steps.back().makes_object = makes_object;
            out_.steps.back().restores =
                run.kind == item_kind::element
                    ? item_range{part.author, part.first + at, part.first + at + run.values.size()}
                    : part;
            at += run.values.size();
        } while (at < elements.size());
    }
    static bytes encoded(item_run run, bool goes_on = false) {
        run.first = no_item;
        byte_writer out;
        encode_insertion(out, run, goes_on);
        return out.take();
    }

    void change_flag(type_id type, const object_times& of) {
        auto is_on = [&](const object* one) { return is_live(one) && flag_is_on(*one, type.kind); };
        bool on = is_on(of.then);
        if (is_live(of.now) && on == is_on(of.now)) return;
        if (is_live(of.now) && is_newer(*of.now)) return keep_newer_flag(type, of);
        add(type, on ? action::enable : action::disable);
    }

    void change_set(type_id type, const object_times& of) {
        for_each_set_element(of.then, [&](const value& element, const auto&) {
            if (set_has_element(of.now, element)) return;
            if (set_has_element(of.begun, element)) {
                ++out_.kept; // somebody removed it since
            } else {
                add(type, action::add, element);
            }
        });
        if (only_adds_) return;
        bool grows = false;
        for_each_set_element(of.now, [&](const value& element, const auto& dots) {
            if (set_has_element(of.then, element)) return;
            if (is_newer(dots)) {
                ++out_.kept;
            } else if (type.kind == type_kind::grow_set) {
                grows = true;
            } else {
                add(type, action::remove_element, element);
            }
        });
        if (grows) refuse(type);
    }

    std::vector<std::string> path_;
    const version_vector& begun_at_;
    const conflict_index& conflicts_;
    bool only_adds_;
    const past_reader& past_;
    bool comes_back_ = false; // the path leads through an object that is not in its list now
    undo_plan& out_;
};

} // namespace

operation back_step::at(std::span<const std::string_view> views) const {
    operation out;
    out.path = views;
    out.type = type;
    out.what = what;
    out.argument = argument;
    out.amount = amount;
    return out;
}

operation back_step::at(std::span<const std::string_view> views, const keyspace& now,
                        replica_id self) const {
    operation out = at(views);
    if (!makes_object) return out;
    author_id author = author_of(self);
    byte_reader in(argument.as_binary().value_or(byte_view()));
    insertion one = decode_insertion(in, author);
    value named = value::of_object(
        object_name(type_in_object_name(one.values.at(0).as_object().value_or("")),
                    {author, sequence_items_in(now.find_record(views, type)).next_clock(author)}));
    one.run.first = no_item;
    one.run.values = {&named, 1};
    byte_writer edit;
    encode_insertion(edit, one.run, one.goes_on);
    out.argument = value::of_bytes(edit.view());
    return out;
}

void make_undo_plan(const std::vector<std::string>& path, type_id type, const object_times& of,
                    const version_vector& begun_at, const conflict_index& conflicts, undo_plan& out,
                    bool only_adds, const past_reader& past) {
    undo_planner(path, begun_at, conflicts, out, only_adds, past).go(type, of);
}

void add_way_of_expiry(const std::string& key, const keyspace& then, const keyspace& begun,
                       const keyspace& now, std::size_t first, undo_plan& out) {
    auto has_object = [&](const keyspace& in) {
        const auto& all = in.root_of(key).children();
        auto at = all.lower_bound(child_ref{key, before_all_types});
        while (at != all.end() && at->key.name() == key && !at->value.unhidden().live()) ++at;
        return at != all.end() && at->key.name() == key;
    };
    std::int64_t is_ms = now.moment_of(key);
    std::int64_t wanted_ms = is_ms == begun.moment_of(key) ? then.moment_of(key) : is_ms;
    bool changes = out.steps.size() > first;
    if (!changes && (wanted_ms == is_ms || !has_object(now))) return;
    if (is_ms != never_ms) {
        out.steps.insert(out.steps.begin() + static_cast<std::ptrdiff_t>(first),
                         {{key}, {type_kind::expiry}, action::remove, {}, 0});
    }
    if (wanted_ms != never_ms && has_object(then))
        out.steps.push_back(
            {{key}, {type_kind::expiry}, action::write, value::of_time_ms(wanted_ms), 0});
}

} // namespace weft
