#pragma once
#include "crdt/bounded_counter.hpp"
#include "crdt/counter.hpp"
#include "crdt/document.hpp"
#include "crdt/expiry.hpp"
#include "crdt/flag.hpp"
#include "crdt/member_name.hpp"
#include "crdt/register.hpp"
#include "crdt/sequence/object_name.hpp"
#include "crdt/sequence/sequence_store.hpp"
#include "crdt/set.hpp"
#include "crdt/summed_register.hpp"

#include <functional>
#include <memory>
#include <optional>
#include <string_view>
#include <variant>

namespace weft {

// The closed set of replicated types. The numbers are part of every format.
enum class type_kind : std::uint8_t {
    lww_register = 1,
    mv_register = 2,
    counter = 3,
    bounded_counter = 4,
    enable_wins_flag = 5,
    disable_wins_flag = 6,
    add_wins_set = 7,
    remove_wins_set = 8,
    grow_set = 9,
    grow_counter = 10,
    map = 11,
    text = 12, // format level 3, like `list`
    list = 13,
    // A map of the objects that stand in the list of the same name. Readers reach them through the list.
    list_objects = 14,
    expiry = 15, // format level 4, like the next two. It stands beside the objects of its key
    // A `map` whose field `creations_field` is of this kind. See shown_type and stored_type.
    remove_wins_map = 16,
    sorted_set = 17, // a map of registers: crdt/member_name.hpp
};

// What the elements of a set are: one kind of value, or any. Of other types: any.
enum class element_kind : std::uint8_t {
    boolean = 1,
    integer = 2,
    real = 3,
    text = 4,
    binary = 5,
    timestamp = 6,
    any = 7,
};
static_assert(static_cast<int>(element_kind::timestamp) == static_cast<int>(value_kind::timestamp));

// The type of an object, the second half of its identity beside its name.
struct type_id {
    type_kind kind = type_kind::lww_register;
    element_kind element = element_kind::any;

    auto operator<=>(const type_id&) const = default;
};

// Less than the type of every object: the objects of one name begin at child_ref{name, before_all_types}.
inline constexpr type_id before_all_types{type_kind{}, element_kind{}};

// True for the three plain sets, and false for a sorted set.
[[nodiscard]] constexpr bool is_set(type_kind kind) {
    return kind == type_kind::add_wins_set || kind == type_kind::remove_wins_set ||
           kind == type_kind::grow_set;
}
// True for texts and lists.
[[nodiscard]] constexpr bool is_sequence(type_kind kind) {
    return kind == type_kind::text || kind == type_kind::list;
}
// Whether objects lie below it in a path.
[[nodiscard]] constexpr bool is_container(type_kind kind) {
    return kind == type_kind::map || kind == type_kind::list_objects ||
           kind == type_kind::sorted_set;
}
// True for last-writer-wins and multi-value registers.
[[nodiscard]] constexpr bool is_register(type_kind kind) {
    return kind == type_kind::lww_register || kind == type_kind::mv_register;
}
// "counter", "set<string>", "set" (of any), "remove_wins_set<int>"; parse_type reads what to_string
// writes.
[[nodiscard]] std::string to_string(type_id type);
[[nodiscard]] std::optional<type_id> parse_type(std::string_view name);
// The type under which an object of that type is found.
[[nodiscard]] constexpr type_id stored_type(type_id shown) {
    return shown.kind == type_kind::remove_wins_map ? type_id{type_kind::map} : shown;
}
// The type of the parent of a child with that name.
[[nodiscard]] inline type_id container_of(std::string_view child) {
    if (is_member_name(child)) return {type_kind::sorted_set};
    return {is_object_name(child) ? type_kind::list_objects : type_kind::map};
}
// Appends a type in the form that decode_type reads.
void encode(byte_writer& out, type_id type);
[[nodiscard]] type_id decode_type(byte_reader& in);
// The element kind of a new set for `element`. `any` if no element kind matches the kind of the value.
[[nodiscard]] element_kind element_kind_for(const value& element);
// Whether a set of that element kind may hold `element`.
[[nodiscard]] bool admits(element_kind kind, const value& element);
// The element kind of a set of E: the kind of its value_traits, or `any` if they state none.
template <class E>
[[nodiscard]] constexpr element_kind element_kind_of() {
    if constexpr (requires { value_traits<E>::kind; }) {
        return static_cast<element_kind>(value_traits<E>::kind);
    } else {
        return element_kind::any;
    }
}

// Identifies a child of a map, or an object of a keyspace. Children are ordered by name, then by type. A
// replica has millions of them, so a child_key takes only 15 bytes for a name of up to 12.
struct child_ref { // borrowed
    std::string_view name;
    type_id type;
};
class child_key {
public:
    static constexpr bool trivially_relocatable = true; // see ordered_map
    explicit child_key(const child_ref& of);
    child_key(const child_key& other) : child_key(child_ref{other.name(), other.type_}) {}
    child_key(child_key&& other) noexcept
        : type_(other.type_), size_(std::exchange(other.size_, std::uint8_t{0})),
          store_(other.store_) {}
    child_key& operator=(child_key other) noexcept {
        type_ = other.type_;
        std::swap(size_, other.size_);
        std::swap(store_, other.store_);
        return *this;
    }
    ~child_key() {
        if (size_ == on_heap) release();
    }

    // A view into this key.
    [[nodiscard, gnu::always_inline]] std::string_view name() const {
        if (size_ != on_heap) return {store_.data(), size_};
        std::uint32_t size = 0;
        const char* first = nullptr;
        std::memcpy(&size, store_.data(), sizeof size);
        std::memcpy(static_cast<void*>(&first), store_.data() + sizeof size, sizeof first);
        return {first, size};
    }
    // The second half of the child's identity.
    [[nodiscard]] type_id type() const { return type_; }
    bool operator==(const child_key& other) const {
        return type_ == other.type_ && name() == other.name();
    }

private:
    static constexpr std::uint8_t on_heap = 0xFF;
    void release();

    type_id type_;
    std::uint8_t size_ = on_heap;
    std::array<char, 12>
        store_{}; // the name; or its size, and a pointer to a block with nothing else
};
static_assert(sizeof(child_key) == 15);
// The order of a map's children: by name, then by type. It compares child_key and child_ref alike.
struct child_less {
    // `name` and `type` give the two parts of either kind of key.
    static std::string_view name(const child_key& k) { return k.name(); }
    static std::string_view name(const child_ref& k) { return k.name; }
    static type_id type(const child_key& k) { return k.type(); }
    static type_id type(const child_ref& k) { return k.type; }
    // `hash` and `tag`: see ordered_map.
    static std::uint64_t hash(const auto& of) { return hash_of(name(of)); }
    static std::uint8_t tag(const auto& of) { return tag_of(name(of)); }
    // The bytes that decide the order first.
    static std::string_view text(const auto& of) { return name(of); }
    // The same name and type. Faster than two comparisons by order.
    [[gnu::always_inline]] static bool equal(const auto& a, const auto& b) {
        return same_name(name(a), name(b)) && type(a) == type(b);
    }
    [[gnu::flatten]] bool operator()(const auto& a, const auto& b) const {
        int order = compare_names(name(a), name(b));
        return order < 0 || (order == 0 && type(a) < type(b));
    }
};

class object;

// The data half of a map. Children are identified by name and type, so replicas that create a child
// at the same time share it. A child without a live dot is not there for a reader; it stays as a
// record only if it is a counter, whose rows outlive a reset, or a register whose removes are kept.
class map_store {
public:
    // The children, sorted by name and then by type.
    using children_type = ordered_map<child_key, object, child_less>;

    map_store();
    map_store(const map_store&);
    map_store(map_store&&) noexcept;
    map_store& operator=(const map_store&);
    map_store& operator=(map_store&&) noexcept;
    ~map_store();

    [[nodiscard]] static map_store partial(); // see dot_map
    // For type_kind::list_objects: never live by itself.
    [[nodiscard]] static map_store of_list(bool partial = false);

    // Finds a child, also one without a live dot. The const version does not find hidden children.
    [[nodiscard]] const object* find(const child_ref& child) const;
    [[nodiscard]] object* find(const child_ref& child);
    // `*alone` is set to true if the child is new and the insertion shows that no child of another type has
    // its name. Otherwise `*alone` is not set to true. `found` is what ordered_map::approach gave for the
    // child.
    [[nodiscard]] object& find_or_insert(const child_ref& child, bool* alone = nullptr,
                                         const children_type::glimpse* found = nullptr);
    // Adds a child that lies behind all others. It has to be settled, too.
    [[nodiscard]] object& append(const child_ref& child, object&& content);
    // Drops the record of a child here. That is no replicated remove.
    void erase(const child_ref& child);
    // To be called after a child changed: drops an empty record and keeps `live_children` right. Says
    // whether the child came to life or ceased to live.
    bool settle(const child_ref& child, const object& there, bool was_live);
    // Lets `change` change each child, and settles it.
    void change_children(const std::function<void(const child_key&, object&)>& change);
    void hide(const child_ref& child, bool hidden); // see object::unhidden
    // As in map_timers. The timers of a keyspace's root are the moments at which its keys expire.
    void set_timer(const children_type::const_iterator& where, map_timer timer);
    // Clears the timers that are due at `upto` or before, and calls `each` for every one.
    void take_timers(std::int64_t upto,
                     const std::function<void(const child_key&, map_timer)>& each);
    // Whether a live object of another type has the same name. O(1) if this map never held another type.
    [[nodiscard]] bool lives_beside(const child_ref& child) const;

    // All records, also those without a live dot, and hidden ones.
    [[nodiscard]] const children_type& children() const { return children_; }
    // How many children readers see. O(1).
    [[nodiscard]] std::size_t live_children() const { return live_; }
    // Of list_objects: a number that no other state has, but for those that have only gained live children.
    [[nodiscard]] std::uint32_t losses() const { return losses_; }
    // Whether readers see this map: it has a live child, or it is a document that was created.
    [[nodiscard]] bool live() const { return live_ > 0 ? !of_list_ : creations() != nullptr; }
    // False if no child of that kind was ever here.
    [[nodiscard]] bool may_hold(type_kind kind) const {
        return (kinds_ >> static_cast<unsigned>(kind) & 1U) != 0;
    }
    // The kinds that it may hold, one bit each.
    [[nodiscard]] std::uint32_t kinds() const { return kinds_; }
    // For children that lie elsewhere.
    void add_kinds(std::uint32_t more) { kinds_ |= more; }
    // True if no child of another kind was ever here.
    [[nodiscard]] bool holds_only(type_kind kind) const {
        return kinds_ == 1U << static_cast<unsigned>(kind);
    }
    // Null unless this is a remove_wins_map.
    [[nodiscard]] const creation_store* creations() const {
        return may_hold(type_kind::remove_wins_map) ? find_creations() : nullptr;
    }
    [[nodiscard]] bool empty() const;
    // Whether this is a delta, which says nothing about other children.
    [[nodiscard]] bool is_partial() const { return partial_; }

    // Joins child by child, at every depth. It visits only the children of `other` if that is partial.
    template <seen Mine, seen Theirs>
    void join(const map_store& other, const Mine& my_seen, const Theirs& their_seen);
    template <class Visit>
    void for_each_dot(Visit visit) const;
    bool release(std::size_t& left); // see ordered_map

    void encode_to(byte_writer& out) const;
    [[nodiscard]] static map_store decode_from(byte_reader& in, std::size_t depth = 0,
                                               bool of_list = false);
    bool operator==(const map_store& other) const;

private:
    [[nodiscard]] const creation_store* find_creations() const;
    void note_loss();
    template <seen Mine, seen Theirs>
    void join_children(const map_store& other, const Mine& my_seen, const Theirs& their_seen);
    void join_documents(const map_store& other, const any_seen& my_seen,
                        const any_seen& their_seen);

    children_type children_;
    std::uint32_t live_ = 0;
    std::uint32_t losses_ = 0;
    std::uint32_t kinds_ = 0; // bit k: a child of kind k was put here, at some time
    bool partial_ = false;
    bool of_list_ = false;
};

// A remove-wins set that knows how many of its elements are present, which a reader of a map needs
// at once.
class remove_wins_elements {
public:
    // The marks of all elements, also of removed ones.
    [[nodiscard]] const remove_wins_store<value>& marks() const { return marks_; }
    // How many elements readers see. O(1).
    [[nodiscard]] std::size_t present() const { return present_; }
    [[nodiscard]] bool empty() const { return marks_.empty(); }
    // Whether readers see the set.
    [[nodiscard]] bool live() const { return present_ > 0; }
    // Whether this is a delta, which says nothing about other elements.
    [[nodiscard]] bool is_partial() const { return marks_.is_partial(); }
    [[nodiscard]] bool any_present() const; // some element has a mark, of either kind
    bool release(std::size_t& left);        // see ordered_map

    // As dot_map::join_at. It keeps `present` right.
    template <seen Mine, seen Theirs>
    const flag_store* join_at(const value& element, const flag_store& theirs, const Mine& my_seen,
                              const Theirs& their_seen) { // gives what dot_map::join_at does
        present_ -= has(element) ? 1 : 0;
        const flag_store* now = marks_.join_at(element, theirs, my_seen, their_seen);
        present_ += now != nullptr && all_enabled(*now) ? 1 : 0;
        return now;
    }
    // As dot_map::join. A join with a whole state counts all elements again.
    template <seen Mine, seen Theirs>
    void join(const remove_wins_elements& other, const Mine& my_seen, const Theirs& their_seen) {
        if (marks_.is_partial() || !other.marks_.is_partial()) {
            marks_.join(other.marks_, my_seen, their_seen);
            recount();
        } else {
            for (const auto& e : other.marks_) join_at(e.key, e.value, my_seen, their_seen);
        }
    }
    void put(const value& element, flag_store marks); // replaces, or erases if empty

    template <class Visit>
    void for_each_dot(Visit visit) const {
        marks_.for_each_dot(visit);
    }
    void encode_to(byte_writer& out) const { marks_.encode_to(out); }
    [[nodiscard]] static remove_wins_elements decode_from(byte_reader& in);
    [[nodiscard]] static remove_wins_elements partial(); // see dot_map
    // Takes over the marks, and counts the elements that are present.
    [[nodiscard]] static remove_wins_elements of(remove_wins_store<value> marks);
    bool operator==(const remove_wins_elements& other) const;

private:
    [[nodiscard]] bool has(const value& element) const;
    void recount();

    remove_wins_store<value> marks_;
    std::size_t present_ = 0;
};

// An object that has expired. It takes the object's place, so that readers pass over it.
class hidden_object {
public:
    explicit hidden_object(object&& inner);
    hidden_object(const hidden_object& other);
    hidden_object(hidden_object&& other) noexcept;
    hidden_object& operator=(hidden_object other) noexcept;
    ~hidden_object();

    // The object that has expired.
    [[nodiscard]] const object& inner() const { return *inner_; }
    [[nodiscard]] object& inner() { return *inner_; }
    [[nodiscard]] static bool live() { return false; } // readers never see it
    [[nodiscard]] static bool empty() { return false; }
    bool release(std::size_t& left); // see ordered_map
    template <class Visit>
    void for_each_dot(Visit visit) const;
    void encode_to(byte_writer& out) const;
    bool operator==(const hidden_object& other) const;

private:
    std::unique_ptr<object> inner_;
};

// One object of any type.
class object {
public:
    // The store of each type. Types that differ only in how they are read share one.
    using data_type =
        std::variant<register_store<value>, counter_store, bounded_store, flag_store,
                     add_wins_store<value>, remove_wins_elements, map_store, sequence_store,
                     summed_register, expiry_store, creation_store, hidden_object>;
    // See ordered_map. No store points into itself: they hold pointers to nodes, blocks and vectors.
    static constexpr bool trivially_relocatable = true;

    object() = default;
    object(data_type data); // implicit, so that a store converts to an object
    // Without any dot; partial (see dot_map) for a child that a delta names first.
    [[nodiscard]] static object of_type(type_kind kind, bool partial = false);

    // The store inside; std::bad_variant_access if it is another. The const version gives what readers see of
    // a register with increments.
    template <class Store>
    [[nodiscard]] const Store& as() const {
        if constexpr (std::same_as<Store, register_store<value>>) {
            if (const summed_register* sums = summed()) return sums->shown();
        }
        return std::get<Store>(data_);
    }
    template <class Store>
    [[nodiscard]] Store& as() {
        return std::get<Store>(data_);
    }
    [[nodiscard]] const data_type& data() const { return data_; }
    // What readers see of a register, with increments added; null for other types.
    [[nodiscard]] const register_store<value>* writes() const {
        const summed_register* sums = summed();
        return sums != nullptr ? &sums->shown() : std::get_if<register_store<value>>(&data_);
    }
    // Null unless this is a register that has increments, or tombstones of some.
    [[nodiscard]] const summed_register* summed() const {
        return std::get_if<summed_register>(&data_);
    }
    // Calls `change` with this register as a summed_register. Afterwards it stays one only if it has rows.
    void change_sums(const std::function<void(summed_register&)>& change);
    // The object itself, also if it is hidden. A hidden object is neither joined nor changed.
    [[nodiscard]] const object& unhidden() const {
        const auto* hidden = std::get_if<hidden_object>(&data_);
        return hidden == nullptr ? *this : hidden->inner();
    }

    // Brings the memory into the cache that a write of this object will read.
    [[gnu::always_inline]] void fetch() const {
        const auto* siblings = std::get_if<register_store<value>>(&data_);
        if (siblings != nullptr && siblings->size() == 1)
            siblings->begin()->payload.content.fetch();
    }

    [[nodiscard]] bool live() const;  // has a live dot: a reader sees it
    [[nodiscard]] bool empty() const; // holds nothing at all, and need not be kept
    [[nodiscard]] bool blank() const; // the same, but a delta may still name what it removes
    // Whether this is a delta of a set or map, which names only some of its parts.
    [[nodiscard]] bool is_partial() const;

    // Both objects must have the same type.
    template <seen Mine, seen Theirs>
    void join(const object& other, const Mine& my_seen, const Theirs& their_seen) {
        if (summed() != nullptr || other.summed() != nullptr) [[unlikely]]
            return join_sums(other, any_seen(my_seen), any_seen(their_seen));
        std::visit(
            [&]<class Store>(Store& mine) {
                if constexpr (std::same_as<Store, creation_store>) {
                    mine.join(other.as<Store>(), any_seen(my_seen), any_seen(their_seen));
                } else if constexpr (!std::same_as<Store, summed_register> &&
                                     !std::same_as<Store, hidden_object>) {
                    mine.join(std::get<Store>(other.data_), my_seen, their_seen);
                }
            },
            data_);
    }
    template <class Visit>
    void for_each_dot(Visit visit) const {
        std::visit([&](const auto& store) { store.for_each_dot(visit); }, data_);
    }

    bool release(std::size_t& left); // see ordered_map

    // The delta that removes everything seen here: stores to join, and the dots that it has seen.
    [[nodiscard]] causal<object> removal() const;

    void encode_to(byte_writer& out) const;
    [[nodiscard]] static object decode_from(byte_reader& in, type_kind kind, std::size_t depth);
    bool operator==(const object&) const; // what is blank counts as not there

private:
    void join_sums(const object& other, const any_seen& my_seen, const any_seen& their_seen);

    [[no_unique_address]] data_type data_; // its last bytes are free for others: see ordered_map
};

// The type that users see: a map with creations is a remove_wins_map.
[[nodiscard]] type_id shown_type(type_id stored, const object& there);

template <class Visit>
void hidden_object::for_each_dot(Visit visit) const {
    inner_->for_each_dot(visit);
}

template <seen Mine, seen Theirs>
void map_store::join(const map_store& other, const Mine& my_seen, const Theirs& their_seen) {
    if (creations() == nullptr && other.creations() == nullptr)
        return join_children(other, my_seen, their_seen);
    join_documents(other, any_seen(my_seen), any_seen(their_seen));
}

template <seen Mine, seen Theirs>
void map_store::join_children(const map_store& other, const Mine& my_seen,
                              const Theirs& their_seen) {
    note_loss();
    if (partial_ && !other.partial_) partial_ = false;
    if (!other.partial_) {
        // Every child that the other side does not name has been removed there, as far as it has
        // seen.
        children_.erase_if([&](auto& child) {
            if (other.children_.find(child.key) != nullptr) return false;
            bool was_live = child.value.live();
            child.value.join(object::of_type(child.key.type().kind), my_seen, their_seen);
            // A remove-wins set may also come to life, when the removal has seen its remove marks
            // only.
            live_ = live_ + (child.value.live() ? 1 : 0) - (was_live ? 1 : 0);
            return child.value.empty();
        });
    }
    for (const auto& theirs : other.children_) {
        child_ref child{theirs.key.name(), theirs.key.type()};
        kinds_ |= other.kinds_;
        object& mine = children_.find_or_insert(
            child, [&] { return object::of_type(child.type.kind, partial_); });
        bool was_live = mine.live();
        mine.join(theirs.value, my_seen, their_seen);
        settle(child, mine, was_live);
    }
}

template <class Visit>
void map_store::for_each_dot(Visit visit) const {
    for (const auto& child : children_) child.value.for_each_dot(visit);
}

} // namespace weft
