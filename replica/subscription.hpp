#pragma once
#include "base/reserved_key.hpp"
#include "clock/dot.hpp"
#include "clock/hlc.hpp"
#include "crdt/object.hpp"

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace weft {

// What one operation did to one object, as subscribers see it.
struct object_change {
    std::string key;
    // Below the key's map; empty for the object itself. Of a sorted set, `member_in` gives the member.
    std::vector<std::string> fields;
    type_id type; // of the object or field
    // The name of an action, such as "write", "add" or "increment". "expire" has the moment as its argument;
    // "persist" takes a moment away. When a moment passes, the key is told as after a state transfer.
    std::string what;
    value
        argument; // of write, add, remove_element; of insert text, an element, or several as an array
    std::int64_t amount = 0; // of increment and transfer
    // What is read there when subscribers are told: of a register, flag or counter its value (of several
    // concurrent ones the newest); of an element of a set whether it is in; of a set or map that others keep
    // alive, true. Absent where nothing is. A write that lost against a newer one shows the newer one here.
    value now = value::absent();
    // Of insert and erase: what readers see change, so that who shows a text or list can follow. Nothing if
    // the change is read from the log: then `now` is all of the text or list.
    std::optional<std::vector<shown_change>> shown = {};
};

struct operation;
struct state_view;
[[nodiscard]] object_change describe(const operation& op);

// What one change did. Copies share it, so whoever is told may keep it.
class object_changes {
public:
    object_changes() = default;
    explicit object_changes(std::vector<object_change> all);

    [[nodiscard]] auto begin() const { return all_->cbegin(); }
    [[nodiscard]] auto end() const { return all_->cend(); }
    [[nodiscard]] std::size_t size() const { return all_->size(); }
    [[nodiscard]] bool empty() const { return all_->empty(); }
    [[nodiscard]] const object_change& operator[](std::size_t at) const { return (*all_)[at]; }
    // About what it takes in memory, however many share it.
    [[nodiscard]] std::size_t memory_bytes() const { return bytes_; }
    [[nodiscard]] bool shares(const object_changes& other) const { return all_ == other.all_; }
    // Fills in `now`, or `shown` of one, in all copies. Before anybody is told.
    void read_now(const state_view& state) const;
    void show(std::size_t which, const std::optional<std::vector<shown_change>>& what) const;

private:
    std::shared_ptr<std::vector<object_change>> all_ =
        std::make_shared<std::vector<object_change>>();
    std::size_t bytes_ = 0;
};

// One change, local or remote, with those of its operations that a subscription asked for. After a state
// transfer events say which keys read otherwise now, a slice of them each (limits::state_keys_told_max):
// their `first` is of counter 0, and each `what` "state". So do the events that a subscription begins with,
// if it is to begin with the state; theirs name the type, too, and no member.
struct change_event {
    dot first;             // the change's name: its first dot
    std::uint64_t end = 0; // behind the op counter of its last operation, told or not
    hlc stamp;
    std::string member; // who made it; empty if not known
    bool local = false;
    // A peer's state was joined, or callbacks took too long, and some of the keys are still to be told:
    // changes before this one are in that.
    bool state_follows = false;
    object_changes objects;
};

// Called in log order, without any lock held: it may call the replica. The callbacks of a replica run one
// after the other. One that takes long delays the other ones, and nothing else. When too many events wait, as
// many as operations.md says, later ones are told as after a state transfer: which keys read otherwise now.
using change_callback = std::function<void(const change_event&)>;

enum class subscription_id : std::uint64_t {};

// What a subscriber is told first: what changes from then on, or what there is.
enum class told_first : std::uint8_t { changes, state };

// What is subscribed: one key, or all keys with a prefix.
struct subscription_filter {
    std::string key_or_prefix;
    bool prefix = true;

    [[nodiscard]] bool matches(std::string_view key) const {
        if (is_reserved(key)) return false;
        return prefix ? key.starts_with(key_or_prefix) : key == key_or_prefix;
    }
};

struct subscriber {
    subscription_filter filter;
    change_callback whom;

    [[nodiscard]] bool wants(const object_changes& some) const;
    // Calls back with those that the filter asks for: all of them, as a rule, and then no copy is made.
    void tell(const change_event& what) const;
};

} // namespace weft
