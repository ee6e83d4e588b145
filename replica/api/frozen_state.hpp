#pragma once
#include "clock/version_vector.hpp"
#include "replica/api/handles.hpp"
#include "replica/state/scan_cursor.hpp"

#include <cstddef>
#include <iterator>
#include <memory>
#include <optional>
#include <string_view>
#include <utility>

namespace weft {

// A frozen state as its ranges and objects share it, and so keep it.
struct frozen_part {
    std::shared_ptr<const void> owner;
    const keyspace* state = nullptr;
    const conflict_index* ruled = nullptr; // null where no rule says how registers read
};

// An object of a frozen state. It keeps that state for as long as it lives. A packed map is decoded when it
// is read, and by `field` only in part.
class frozen_object {
public:
    // The key lies in the frozen state, and is invalid once nothing keeps that state. Copy a key that is used
    // after a loop: std::string(user.key()).
    [[nodiscard]] std::string_view key() const WEFT_BORROWED {
        return object_.has_short_lived_key() ? of_->state->keep_name(object_.key()) : object_.key();
    }
    // The same key, valid only while this object lives. With packed keys, prefer it in long loops: there the
    // frozen state keeps a copy of each key that `key` has given.
    [[nodiscard]] std::string_view borrowed_key() const WEFT_BORROWED { return object_.key(); }
    // The type as it is stored: a remove_wins_map shows as a map.
    [[nodiscard]] type_id type() const { return object_.type(); }

    // The content of a register as a T, of a counter as a number, of a flag as a bool, or of a map as a
    // struct with weft::fields. Nothing if the object holds something else, or one of its fields does.
    template <class T>
    [[nodiscard]] std::optional<T> get() const {
        if constexpr (has_fields<T>) {
            std::optional<T> out = T{};
            if (type().kind != type_kind::map || read_into(*out)) out.reset();
            return out;
        } else {
            static_assert(check_keepable<T>());
            value made;
            const value* content = read_value(made);
            return content == nullptr ? std::nullopt : value_traits<T>::unwrap(*content);
        }
    }
    // Fills a struct from a map. Gives the field that cannot be read, if there is one. `left_out`, if given,
    // gets the first element that a vector leaves out.
    template <has_fields Struct>
    [[nodiscard]] std::optional<unreadable_object>
    read_into(Struct& out, std::optional<element_fragment>* left_out = nullptr) const {
        // Unlike with_fields it keeps no decoded copy in this object.
        auto read = [&](const stored_fields& all) { struct_codec::read_map(all, out); };
        std::optional<object> made;
        return visit_fields(object_.fields([](std::string_view) { return true; }, made), read,
                            left_out);
    }
    // Calls `visit` with the fields of a map, and gives what it could not read.
    template <class Visit>
    std::optional<unreadable_object>
    with_fields(Visit visit, std::optional<element_fragment>* left_out = nullptr) const {
        if (!object_.is_flat()) (void)object_.entry(); // then `made` stays empty
        std::optional<object> made;
        return visit_fields(object_.fields([](std::string_view) { return true; }, made), visit,
                            left_out);
    }
    // The same for a `visit` that reads only the field `name` and its former ones, and keeps no pointer.
    template <class Visit>
    std::optional<unreadable_object> with_field(std::string_view name, former_fields former,
                                                Visit visit) const {
        auto is_read = [&](std::string_view field) {
            return same_name(field, name) ||
                   std::ranges::any_of(former, [&](const auto* one) { return field == one->name; });
        };
        std::optional<object> made;
        return visit_fields(object_.fields(is_read, made), visit, nullptr);
    }
    // As `get`, for a field of a map.
    template <class T>
    [[nodiscard]] std::optional<T> field(std::string_view name) const {
        std::optional<T> out;
        auto failure = with_field(name, {}, [&](const stored_fields& all) {
            if constexpr (value_member<T>) {
                value made;
                if (const value* there = all.value_of(name, {}, made))
                    out = value_traits<T>::unwrap(*there);
            } else {
                struct_codec::read_field(all, name, {}, out);
            }
        });
        if (failure) out.reset();
        return out;
    }
    template <class T, std::size_t N>
        requires(N > 1)
    [[nodiscard]] std::optional<T> field(const char* const (&several)[N]) const { // refused
        return field<T>(one_text(several));
    }

private:
    friend class frozen_range;
    friend class frozen_state;
    friend class matches;

    frozen_object(std::shared_ptr<const frozen_part> of, scanned_object which)
        : of_(std::move(of)), object_(std::move(which)) {}

    template <class Visit>
    std::optional<unreadable_object> visit_fields(map_view map, Visit& visit,
                                                  std::optional<element_fragment>* left_out) const {
        std::optional<unreadable_object> failure;
        std::string_view name = object_.key();
        visit(stored_fields(std::move(map), {&name, 1}, of_->ruled, failure, left_out));
        return failure;
    }
    // The value of a register, counter or flag. Points into the state, or to `made`. Null if there is no
    // value.
    [[nodiscard]] const value* read_value(value& made) const;

    std::shared_ptr<const frozen_part> of_;
    scanned_object object_;
};

// Objects in the order of their keys, for a range-based `for`. A key that is used with several types has
// several objects. The range keeps the frozen state, so `for (auto user : r.freeze()->objects("user:"))`
// works.
class frozen_range {
public:
    // An input iterator that gives objects by value. It keeps the frozen state.
    class iterator {
    public:
        using value_type = frozen_object;
        using difference_type = std::ptrdiff_t;
        using iterator_concept = std::input_iterator_tag;

        [[nodiscard]] frozen_object operator*() const { return {of_, *at_}; }
        iterator& operator++();
        void operator++(int) { ++*this; }
        bool operator==(std::default_sentinel_t /*end*/) const { return !at_; }

    private:
        friend class frozen_state;
        // It stands at the first object that readers see, and whose key is greater than `after`.
        iterator(std::shared_ptr<const frozen_part> of, std::string_view first, std::string end,
                 std::string_view after);

        std::shared_ptr<const frozen_part> of_;
        scan_cursor at_;
    };
    [[nodiscard]] iterator begin() const { return first_; }
    [[nodiscard]] static std::default_sentinel_t end() { return {}; }

private:
    friend class frozen_state;
    explicit frozen_range(iterator first) : first_(std::move(first)) {}

    iterator first_;
};

// The whole state as it was at one moment. Keep it as long as you like: reading it holds up nobody. Its
// handles read that moment, too, and refuse to write. Copies show the same moment. Ranges, objects and
// handles keep the state, so they may outlive this object.
//
//   cost    freezing is O(1). While the frozen state lives, writers first copy what they change, some 4 KiB
//           at a time
//   threads one at a time; threads that each have a copy do not hold up each other
//
//   for (auto user : r.freeze()->objects("user:")) total += user.field<int>("age").value_or(0);
//
// In this example the state ends with the loop, and its keys end with it. Copy the keys that you use later.
class frozen_state : public object_scope {
public:
    frozen_state(const frozen_state& other);
    frozen_state& operator=(const frozen_state& other) = default;
    ~frozen_state() = default;

    // The objects whose keys have this prefix. For the next page, give the last key of the previous page as
    // `after`.
    [[nodiscard]] frozen_range objects(std::string_view prefix = {},
                                       std::string_view after = {}) const;
    template <std::size_t N>
        requires(N > 1)
    [[nodiscard]] frozen_range objects(const char* const (&several)[N]) const { // refused
        return objects(one_text(several));
    }
    // The objects with keys from `first` up to, but not including, `end`. An empty `end` means no upper
    // bound.
    [[nodiscard]] frozen_range between(std::string_view first, std::string_view end) const;
    // The map of that key; nothing if there is none.
    [[nodiscard]] std::optional<frozen_object> find_map(std::string_view key) const;
    // For callers that read the keyspace directly. The view borrows this state.
    [[nodiscard]] state_view view() const;
    [[nodiscard]] std::size_t size() const; // how many objects there are
    // Covers exactly the changes that this state holds.
    [[nodiscard]] const version_vector& applied() const& WEFT_BORROWED;
    [[nodiscard]] version_vector applied() && { return std::as_const(*this).applied(); }

private:
    friend class replica;
    friend class matches;
    struct content;
    explicit frozen_state(std::shared_ptr<content> of);
    [[nodiscard]] std::shared_ptr<const frozen_part> part() const;

    std::shared_ptr<content> content_;
};

} // namespace weft
