#include "replica/api/sequence_handles.hpp"

#include "crdt/sequence/list_edits.hpp"
#include "crdt/sequence/sequence_edit.hpp"
#include "replica/history/undo_plan.hpp"
#include "replica/state/area_level.hpp"
#include "replica/state/object_content.hpp"
#include "replica/state/shown_objects.hpp"

#include <map>

namespace weft {
namespace {

// Edits an object inside a transaction: each edit is an operation, and is in the state at once.
class object_target final : public sequence_target {
public:
    object_target(store_access& all, std::span<const std::string_view> path, type_id type)
        : all_(all), path_(path), type_(type) {
        look();
    }

    [[nodiscard]] const sequence& items() const override { return *items_; }
    [[nodiscard]] author_id author() const override { return author_; }
    result<void> insert(const item_run& run) override {
        item_run placed = run;
        placed.first = {author_, items_->next_clock(author_)};
        byte_writer out;
        encode_insertion(out, placed, goes_on(*items_, placed));
        return write(action::insert, out.view());
    }
    [[nodiscard]] bool writes_paired_marks() const override {
        bool out = false;
        (void)all_.read(
            [&](const state_view& now) { out = now.may_raise_level || is_raised(now.objects); });
        return out;
    }
    result<void> create() override { return there_ ? result<void>() : insert({}); }
    result<void> erase(const std::vector<item_range>& ranges) override {
        std::vector<found_object> objects = objects_going_with(ranges);
        byte_writer out;
        encode_ranges(out, ranges, author_);
        if (auto done = write(action::erase, out.view()); !done) return done;
        for (const found_object& each : objects) {
            if (!each.content.live()) continue; // the objects of an inner list go with that list
            operation removal;
            std::vector<std::string_view> path = below(each.name);
            removal.path = path;
            removal.type = each.type;
            removal.what = action::remove;
            if (auto done = all_.write(std::move(removal)); !done) return done;
        }
        if (!objects.empty()) look();
        return {};
    }

    [[nodiscard]] bool has_content(std::string_view object) const override {
        return type_.kind != type_kind::list ||
               shown_object_in(objects_, path_, object, rules_) != nullptr;
    }

    [[nodiscard]] std::optional<objects_version> version_of_objects() const override {
        return version_of(objects_, rules_);
    }

    [[nodiscard]] kept_objects keep_objects(const std::vector<item_range>& among) const override {
        std::vector<found_object> found = objects_going_with(among);
        if (found.empty()) return nullptr;
        return std::make_shared<const std::vector<found_object>>(std::move(found));
    }
    result<void> bring_back(const kept_objects& what) override {
        if (what == nullptr) return {};
        for (const found_object& each :
             *static_cast<const std::vector<found_object>*>(what.get())) {
            std::vector<std::string_view> path = below(each.name);
            undo_plan steps;
            auto was_read = all_.read([&](const state_view& now) {
                const object* there = now.objects.find_record(path, each.type);
                make_undo_plan({path.begin(), path.end()}, each.type,
                               {&each.content, nullptr, there}, {}, now.conflicts, steps);
            });
            if (!was_read) return was_read;
            for (const back_step& step : steps.steps) {
                std::vector<std::string_view> at(step.path.begin(), step.path.end());
                operation op;
                was_read = all_.read(
                    [&](const state_view& now) { op = step.at(at, now.objects, now.self); });
                if (auto done = was_read ? all_.write(std::move(op)) : was_read; !done) return done;
            }
        }
        look();
        return {};
    }

private:
    struct found_object {
        std::string name;
        type_id type;
        object content;
    };
    // The objects that these items name, and no others. A moved object goes with its last item.
    [[nodiscard]] std::vector<found_object>
    objects_going_with(const std::vector<item_range>& ranges) const {
        std::vector<found_object> out;
        if (objects_ == nullptr) return out;
        std::string text;
        std::vector<value> elements;
        for (const item_range& part : items_->shown_in(ranges))
            items_->content_of(part, text, elements);
        std::map<std::string_view, std::int64_t> others; // how many other items name each object
        for (const value& each : elements) {
            if (auto name = each.as_object())
                --others.try_emplace(*name, std::ssize(items_->items_naming(*name))).first->second;
        }
        const auto& children = objects_->as<map_store>().children();
        for (const auto& [name, count] : others) {
            for (auto at = children.lower_bound(child_ref{name, before_all_types});
                 count == 0 && at != children.end() && at->key.name() == name; ++at)
                out.push_back({std::string(name), at->key.type(), at->value});
        }
        return out;
    }
    [[nodiscard]] std::vector<std::string_view> below(std::string_view name) const {
        std::vector<std::string_view> out(path_.begin(), path_.end());
        out.push_back(name);
        return out;
    }
    result<void> write(action what, byte_view content) {
        operation op;
        op.path = path_;
        op.type = type_;
        op.what = what;
        op.argument = value::of_bytes(content);
        auto done = all_.write(std::move(op));
        look();
        return done;
    }
    void look() {
        (void)all_.read([this](const state_view& now) {
            const object* there = now.objects.find_record(path_, type_);
            items_ = &sequence_items_in(there);
            there_ = there != nullptr && there->live();
            author_ = author_of(now.self);
            if (type_.kind != type_kind::list) return;
            objects_ = now.objects.find_record(path_, {type_kind::list_objects});
            rules_ = &now.conflicts;
        });
    }

    store_access& all_;
    std::span<const std::string_view> path_;
    type_id type_;
    const sequence* items_ = nullptr;
    const object* objects_ = nullptr; // of a list, if it has any
    const conflict_index* rules_ = nullptr;
    bool there_ = false; // for readers
    author_id author_{};
};

// An edit refers to existing items, deleted ones too. So an expired object is removed before the edit reads
// it.
result<void> end_if_expired(store_access& all, std::string_view key) {
    bool is_hidden = false;
    auto was_read =
        all.read([&](const state_view& now) { is_hidden = now.objects.is_hidden(key); });
    if (!was_read || !is_hidden) return was_read;
    operation op;
    op.path = {&key, 1};
    op.type = {type_kind::expiry};
    op.what = action::reset;
    return all.write(std::move(op));
}

} // namespace

result<void> edit_object(store_access& all, std::span<const std::string_view> path, type_id type,
                         const edit_history::edit& how) {
    if (!is_sequence(type.kind))
        return fail(errc::wrong_type,
                    shown(path) + ": " + to_string(type) + " is neither a text nor a list");
    if (auto ended = end_if_expired(all, path.front()); !ended) return ended;
    object_target to(all, path, type);
    return how(to);
}

result<std::string> object_in(const list_content& list, std::uint64_t at) {
    std::string place = "element " + std::to_string(at);
    std::optional<value> element = list.at(at);
    if (!element)
        return fail(errc::invalid_argument, place + " is past the end of a list of " +
                                                std::to_string(list.size()) + ", counted from 0");
    if (auto name = element->as_object()) return std::string(*name);
    return fail(errc::wrong_type,
                place + " is a value, not an object: it is only replaced as a whole");
}

result<std::string> insert_object(sequence_target& list, std::optional<std::uint64_t> at,
                                  type_kind type) {
    if (type == type_kind::bounded_counter || type >= type_kind::list_objects)
        return fail(errc::invalid_argument, "a list cannot hold a " + to_string(type_id{type}));
    value element = unnamed_object(static_cast<std::uint8_t>(type));
    name_anew(list, {&element, 1}, 0);
    auto done =
        at ? insert_elements(list, *at, {&element, 1}) : append_elements(list, {&element, 1});
    if (!done) return fail(done.error());
    return std::string(element.as_object().value_or(""));
}

result<void> sequence_handle::edit(const edit_history::edit& how) {
    object_path::parts path(path_);
    return access_->together([&](store_access& all) -> result<void> {
        if (auto ended = end_if_expired(all, path_.key()); !ended) return ended;
        object_target to(all, path, type_);
        if (history_ == nullptr) return how(to);
        if (history_->is_of(path)) {
            history_->keep_to(path);
            return history_->make(to, how);
        }
        edit_history next = *history_; // a refused edit leaves the other object's edits there
        next.keep_to(path);
        auto done = next.make(to, how);
        if (done) *history_ = std::move(next);
        return done;
    });
}

result<void> sequence_handle::see(const std::function<void(const sequence&)>& what) const {
    return find([&](const object& there) { what(there.as<sequence_store>().items()); });
}

result<void>
sequence_handle::see_shown(const std::function<void(const list_content&)>& what) const {
    if (type_.kind != type_kind::list) return see([&](const sequence& items) { what(items); });
    object_path::parts path(path_);
    return access_->read_alone_at(path_,
                                  [&](const state_view& now) { what(content_of_list(now, path)); });
}

result<void> sequence_handle::create() {
    return edit([](sequence_target& to) { return to.create(); });
}

result<void> sequence_handle::erase(text_index at, std::uint64_t count) {
    return edit([&](sequence_target& to) { return erase_items(to, at, count); });
}

result<std::size_t> sequence_handle::size() const {
    std::size_t out = 0;
    auto done = see_shown([&](const list_content& shown) { out = shown.size(); });
    if (!done) return fail(done.error());
    return out;
}

result<list_element> sequence_handle::object_at(std::uint64_t at) const {
    result<std::string> name = object_in(sequence(), at);
    auto done = see_shown([&](const list_content& list) { name = object_in(list, at); });
    if (!done || !name) return fail(done ? name.error() : done.error());
    return list_element(access_, path_, std::move(*name));
}

result<list_element> sequence_handle::insert_object(std::uint64_t at, type_kind type) {
    std::string name;
    auto done = edit([&](sequence_target& to) -> result<void> {
        auto made = weft::insert_object(to, at, type);
        if (!made) return fail(made.error());
        name = std::move(*made);
        return {};
    });
    if (!done) return fail(done.error());
    return list_element(access_, path_, std::move(name));
}

result<text_anchor> sequence_handle::anchor(text_index at, bool behind) const {
    result<text_anchor> out = anchor_at({}, at, behind);
    auto done = see_shown([&](const list_content& shown) {
        const sequence& items = shown.items();
        if (shown.size() == items.size().points) {
            out = anchor_at(items, at, behind);
        } else if (at.number > shown.size()) {
            out = fail(errc::invalid_argument, "position " + std::to_string(at.number) +
                                                   " is past the end, which is at " +
                                                   std::to_string(shown.size()));
        } else { // it sticks to an element that is shown
            auto position = static_cast<std::uint32_t>(at.number);
            std::uint32_t place = !behind         ? shown.place_of(position)
                                  : position == 0 ? 0
                                                  : shown.place_of(position - 1) + 1;
            out = anchor_at(items, place, behind);
        }
    });
    if (!done) return fail(done.error());
    return out;
}

result<std::size_t> sequence_handle::index(text_anchor anchor) const {
    if (history_ != nullptr && history_->is_of(object_path::parts(path_)))
        anchor = history_->follow(anchor);
    std::size_t out = 0;
    auto done = see_shown([&](const list_content& shown) {
        out = shown.position_of(static_cast<std::uint32_t>(index_of(shown.items(), anchor)));
    });
    if (!done) return fail(done.error());
    return out;
}

result<bool> sequence_handle::take_back(result<bool> (edit_history::*which)(sequence_target&)) {
    if (history_ == nullptr)
        return fail(errc::invalid_argument, "this handle remembers no edits: see remember()");
    object_path::parts path(path_);
    if (!history_->is_of(path)) {
        return fail(errc::invalid_argument, "the history has the edits of another object; give " +
                                                shown(path) + " one of its own");
    }
    result<bool> out = false;
    auto done = access_->together([&](store_access& all) -> result<void> {
        bool has_expired = false; // then nothing is left to take back, and nothing of it returns
        auto was_read = all.read(
            [&](const state_view& now) { has_expired = now.objects.is_hidden(path_.key()); });
        if (!was_read || has_expired) return was_read;
        object_target to(all, path, type_);
        out = (history_->*which)(to);
        return out ? result<void>() : fail(out.error());
    });
    if (!done) return fail(done.error());
    return out;
}

result<void> text_handle::insert(text_index at, std::string_view what) {
    return edit([&](sequence_target& to) { return insert_text(to, at, what); });
}

result<void> text_handle::append(std::string_view what) {
    return edit(
        [&](sequence_target& to) { return insert_text(to, to.items().size().points, what); });
}

result<void> text_handle::replace(text_index at, std::uint64_t count, std::string_view what) {
    return edit([&](sequence_target& to) -> result<void> {
        if (auto done = erase_items(to, at, count); !done) return done;
        return insert_text(to, at, what);
    });
}

result<void> text_handle::assign(std::string_view wanted) {
    return edit([&](sequence_target& to) { return assign_text(to, wanted); });
}

result<void> text_handle::embed(text_index at, const value& what) {
    return edit([&](sequence_target& to) { return insert_elements(to, at, {&what, 1}); });
}

result<void> text_handle::format(text_index at, std::uint64_t count, std::string_view name,
                                 const value& content) {
    return edit([&](sequence_target& to) { return format_text(to, at, count, name, content); });
}

result<std::string> text_handle::str() const {
    std::string out;
    auto done = see([&](const sequence& items) { out = items.text(); });
    if (!done) return fail(done.error());
    return out;
}

result<std::vector<text_part>> text_handle::parts() const {
    std::vector<text_part> out;
    auto done = see([&](const sequence& items) { out = text_parts(items); });
    if (!done) return fail(done.error());
    return out;
}

result<void> sequence_handle::insert_all(std::uint64_t at, const std::vector<value>& what) {
    return edit([&](sequence_target& to) {
        return at == UINT64_MAX ? append_elements(to, what) : insert_elements(to, at, what);
    });
}

result<void> sequence_handle::replace_one(std::uint64_t at, const value& what) {
    return edit([&](sequence_target& to) -> result<void> {
        if (auto done = erase_items(to, at, 1); !done) return done;
        return insert_elements(to, at, {&what, 1});
    });
}

result<void> sequence_handle::move(std::uint64_t from, std::uint64_t to) {
    return edit([&](sequence_target& list) { return move_element(list, from, to); });
}

result<void> sequence_handle::assign_all(const std::vector<value>& wanted) {
    return edit([&](sequence_target& to) { return assign_elements(to, wanted); });
}

} // namespace weft
