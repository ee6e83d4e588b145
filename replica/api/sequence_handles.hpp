#pragma once
#include "crdt/sequence/edit_history.hpp"
#include "replica/api/handles.hpp"

#include <functional>
#include <string>
#include <string_view>
#include <vector>

// Handles on texts and lists. Positions count code points, or elements; `utf16(n)` gives one in UTF-16 units.
//
//   errors  of edits also: invalid_argument for a position behind the end or for text that is not UTF-8;
//           incompatible while a member runs a release that does not know these types
namespace weft {

// Makes an edit of the text or list at a path, as part of a transaction.
result<void> edit_object(store_access& all, std::span<const std::string_view> path, type_id type,
                         const edit_history::edit& how);

// The name of the object at a position of a list. invalid_argument if the position is behind the end;
// wrong_type if a value stands there.
[[nodiscard]] result<std::string> object_in(const list_content& list, std::uint64_t at);
// Puts a new object there, still without content, and gives its name. Without a position it goes to the end.
result<std::string> insert_object(sequence_target& list, std::optional<std::uint64_t> at,
                                  type_kind type);

class list_element;

// What the handles on texts and on lists share.
class sequence_handle : public object_handle {
public:
    // Deletes `count` characters or elements from `at` on. `count` is in the unit of `at`.
    result<void> erase(text_index at, std::uint64_t count = 1);
    [[nodiscard]] result<std::size_t> size() const;
    // Creates the object if it is not there: an empty text is there, too.
    result<void> create();

    // An anchor is a place that stays right while others edit. `index` gives its current position. With a
    // history, that is in the restored text once a deletion around the anchor was undone.
    [[nodiscard]] result<text_anchor> anchor(text_index at, bool behind = true) const;
    [[nodiscard]] result<std::size_t> index(text_anchor anchor) const;

    // Records this handle's edits in `history`, for undo and redo. `history` must outlive the handle, and no
    // other text or list may use it. Use it only for edits that are transactions of their own: the edits of a
    // transaction that is rolled back could not be undone.
    //
    //   auto notes = r.text("notes");
    //   notes.remember(history);
    //   notes.insert(0, "Hello");
    //   notes.undo();
    void remember(edit_history& history) { history_ = &history; }
    // Both return false if there is nothing to take back.
    result<bool> undo() { return take_back(&edit_history::undo); }
    // Makes the edit again that `undo` took back last.
    result<bool> redo() { return take_back(&edit_history::redo); }

protected:
    using object_handle::object_handle;

    // Makes one edit as one change, and records it if there is a history.
    result<void> edit(const edit_history::edit& how);
    // Calls `what` with the items if the object is there, and else does nothing.
    [[nodiscard]] result<void> see(const std::function<void(const sequence&)>& what) const;
    // Of a list.
    [[nodiscard]] result<list_element> object_at(std::uint64_t at) const;
    // Inserts an empty object of that type in front of position `at`.
    result<list_element> insert_object(std::uint64_t at, type_kind type);
    result<void> insert_all(std::uint64_t at,
                            const std::vector<value>& what); // UINT64_MAX: at the end
    // Deletes the element at that position, and inserts `what` in its place.
    result<void> replace_one(std::uint64_t at, const value& what);
    // Of a list: moves the object at `from`, so that it stands at `to` afterwards.
    result<void> move(std::uint64_t from, std::uint64_t to);
    // Changes the list to `wanted`, and writes only what differs.
    result<void> assign_all(const std::vector<value>& wanted);

private:
    friend class undo_stack;
    result<bool> take_back(result<bool> (edit_history::*which)(sequence_target&));
    // As `see`, with the elements or characters that readers see.
    [[nodiscard]] result<void>
    see_shown(const std::function<void(const list_content&)>& what) const;

    edit_history* history_ = nullptr;
};

// Text that many write at once, with formatting and embedded values.
class text_handle : public sequence_handle {
public:
    text_handle(access_ref access, object_path path)
        : sequence_handle(std::move(access), std::move(path), {type_kind::text}) {}

    // Inserts UTF-8 in front of position `at`. Creates the text if it is absent.
    result<void> insert(text_index at, std::string_view what);
    // Inserts at the end, as this replica sees it.
    result<void> append(std::string_view what);
    // Deletes `count` characters at `at`, and inserts `what` there, in one change.
    result<void> replace(text_index at, std::uint64_t count, std::string_view what);
    // Makes the text equal to `wanted`. Only the differences are written, so concurrent edits by others stay.
    result<void> assign(std::string_view wanted);
    // These overloads refuse a braced list of texts at compile time, and say why: each call takes one text.
    template <std::size_t N>
        requires(N > 1)
    result<void> insert(text_index at, const char* const (&several)[N]) {
        return insert(at, one_text(several));
    }
    template <std::size_t N>
        requires(N > 1)
    result<void> append(const char* const (&several)[N]) {
        return append(one_text(several));
    }
    template <std::size_t N>
        requires(N > 1)
    result<void> replace(text_index at, std::uint64_t count, const char* const (&several)[N]) {
        return replace(at, count, one_text(several));
    }
    template <std::size_t N>
        requires(N > 1)
    result<void> assign(const char* const (&several)[N]) {
        return assign(one_text(several));
    }
    // Inserts a value, such as a reference to an image. It takes one position.
    result<void> embed(text_index at, const value& what);
    // Gives a part an attribute, or takes it away with null.
    result<void> format(text_index at, std::uint64_t count, std::string_view name,
                        const value& content);

    // U+FFFC stands for what is embedded. Empty if the text is not there.
    [[nodiscard]] result<std::string> str() const;
    // The text with its formatting, cut wherever that changes or something is embedded.
    [[nodiscard]] result<std::vector<text_part>> parts() const;
};

// An object that stands in a list. It stays the same one wherever others insert and delete around it. Its
// type is the one that it was made with.
class list_element {
public:
    list_element(const access_ref& access, const object_path& list, std::string name)
        : in_(access, list), name_(std::move(name)) {}

    // `map`, `text`, `counter`, `list` and `set` give a handle on the object. Take the one of its type.
    [[nodiscard]] map_handle map() const { return in_.map(name_); }
    [[nodiscard]] text_handle text() const { return in_.text(name_); }
    [[nodiscard]] counter_handle counter() const { return in_.counter(name_); }
    template <class T = value>
    [[nodiscard]] list_handle<T> list() const {
        return in_.list<T>(name_);
    }
    template <class E = value>
    [[nodiscard]] auto set() const {
        return in_.set<E>(name_);
    }
    // For the other types: make a handle from this scope, with `name()`.
    [[nodiscard]] const object_scope& scope() const { return in_; }
    [[nodiscard]] const std::string& name() const& WEFT_BORROWED { return name_; }
    [[nodiscard]] std::string name() && { return std::move(name_); }

private:
    map_handle in_;
    std::string name_;
};

// A list of values, and of objects of any type, that many write at once.
template <class T>
class list_handle : public sequence_handle {
    static_assert(check_keepable<T>());

public:
    // Applications get one from object_scope::list.
    list_handle(access_ref access, object_path path)
        : sequence_handle(std::move(access), std::move(path), {type_kind::list}) {}

    // Inserts in front of position `at`. Creates the list if it is absent.
    result<void> insert(std::uint64_t at, const T& what) {
        return insert_all(at, {value_traits<T>::wrap(what)});
    }
    // Inserts at the end, as this replica sees it.
    result<void> push_back(const T& what) {
        return insert_all(UINT64_MAX, {value_traits<T>::wrap(what)});
    }
    // These insert several elements, in order: push_back({"bread", "milk"}). Two pointers count as two texts,
    // too. For the characters between two pointers write push_back(std::string(first, last)).
    result<void> insert(std::uint64_t at, std::initializer_list<T> what) {
        return insert_all(at, wrapped(what));
    }
    result<void> push_back(std::initializer_list<T> what) {
        return insert_all(UINT64_MAX, wrapped(what));
    }
    // Deletes the element at `at`, and inserts `what` there. Of two concurrent calls both elements stay.
    result<void> replace(std::uint64_t at, const T& what) {
        return replace_one(at, value_traits<T>::wrap(what));
    }
    template <std::size_t N>
        requires(N > 1 && holds_text<T>)
    result<void> replace(std::uint64_t at,
                         const char* const (&several)[N]) { // refused: one stands there
        return replace(at, T(one_text(several)));
    }
    // Makes the list hold these, and only writes what differs.
    result<void> assign(const std::vector<T>& wanted) { return assign_all(wrapped(wanted)); }
    // An object of its own, whose parts others change at the same time:
    //
    //   auto milk = todos.insert_object(0, type_kind::map);
    //   milk->map().put("title", "Milk");
    using sequence_handle::insert_object; // (std::uint64_t at, type_kind type)
    // The object at a position; wrong_type if there is a value.
    using sequence_handle::object_at; // (std::uint64_t at)
    // Moves the object at `from`, so that it stands at `to` afterwards. It keeps concurrent edits, and stands
    // once after concurrent moves. wrong_type for a plain value, which has no identity.
    using sequence_handle::move; // (std::uint64_t from, std::uint64_t to)
    // The elements that are a T. Objects, and values of another kind, are left out.
    [[nodiscard]] result<std::vector<T>> elements() const {
        std::vector<T> out;
        auto done = see([&](const sequence& items) {
            items.for_each_shown(0, [&](item_id, std::string_view, const value* element) {
                bool is_value = element != nullptr && !element->as_object();
                auto content = is_value ? value_traits<T>::unwrap(*element) : std::nullopt;
                if (content) out.push_back(std::move(*content));
                return true;
            });
        });
        if (!done) return fail(done.error());
        return out;
    }

private:
    template <class Several>
    [[nodiscard]] static std::vector<value> wrapped(const Several& elements) {
        std::vector<value> all;
        for (const T& each : elements) all.push_back(value_traits<T>::wrap(each));
        return all;
    }
};

inline text_handle object_scope::text(std::string_view name) const {
    return {access_, below(name)};
}
template <class T>
list_handle<T> object_scope::list(std::string_view name) const {
    return {access_, below(name)};
}

} // namespace weft
