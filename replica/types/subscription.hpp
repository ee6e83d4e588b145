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
    // The fields below the key's map; empty for the object itself. For a sorted set, `member_in` gives the
    // member.
    std::vector<std::string> fields;
    type_id type; // of the object or field
    // The name of an action, such as "write", "add" or "increment". "expire" has the moment of expiry as its
    // argument, and "persist" removes an expiry. When a key expires, it is reported as after a state
    // transfer.
    std::string what;
    // The argument of write, add and remove_element. For insert: the text, an element, or several elements as
    // an array.
    value argument;
    std::int64_t amount = 0; // of increment and transfer
    // What a reader sees there when subscribers are notified. For a register, flag or counter: its value, the
    // newest of several concurrent ones. For an element of a set: whether it is in the set. For a set or map
    // that others keep alive: true. Absent where nothing is. A write that lost against a newer one shows the
    // newer value here.
    value now = value::absent();
    // For insert and erase: the edits as readers see them, so that a view of the text or list can follow.
    // Nothing if the change is read from the log; then `now` is the whole text or list. A list in which an
    // object was ever moved has no edits either: its last entry in a change has the whole list, and the
    // entries before have no effect.
    std::optional<std::vector<shown_change>> shown = {};
    // The key held nothing before this operation, or holds nothing after it. Both are false if the change
    // is read from the log.
    bool key_came = false;
    bool key_went = false;
    // The operation may have shown or hidden a moved object on its path. If so, the change ends with an entry
    // for that object's list.
    bool may_change_list = false;
};

struct operation;
struct state_view;
// What subscribers get of one operation. `now` and `shown` are not filled in yet.
[[nodiscard]] object_change describe(const operation& op);
// What subscribers get when the expiry of a key is set.
[[nodiscard]] object_change describe_expiry(std::string_view key, std::int64_t moment_ms);
// Adds the operation, and then the expiry that it sets, if any.
void describe(const operation& op, std::vector<object_change>& to);

// What one change did. Copies share it, so a subscriber may keep it.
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
    // Whether both are copies of one list. O(1).
    [[nodiscard]] bool shares(const object_changes& other) const { return all_ == other.all_; }
    // These fill in `now` of all entries, or `shown` of one entry, in all copies. Call them before any
    // subscriber is notified.
    void read_now(const state_view& state) const;
    // Sets `shown` of the entry with that index.
    void show(std::size_t which, const std::optional<std::vector<shown_change>>& what) const;
    // Sets `key_came` or `key_went` of the entry with that index.
    void note_key(std::size_t which, bool came) const {
        (came ? (*all_)[which].key_came : (*all_)[which].key_went) = true;
    }
    // Sets `may_change_list` of the entry with that index.
    void note_list(std::size_t which) const { (*all_)[which].may_change_list = true; }

private:
    std::shared_ptr<std::vector<object_change>> all_ =
        std::make_shared<std::vector<object_change>>();
    std::size_t bytes_ = 0;
};

// One change, local or remote, with the operations that a subscription asked for.
// After a state transfer, events name the keys whose content has changed, up to
// limits::state_keys_per_event_max keys in each. In such an event `first` has the counter 0, and each `what`
// is "state". Other conflict rules give such events for the keys that read differently, without a member.
// A subscription with start_with::state begins with events of the same form. These also name the
// type, and name no member.
struct change_event {
    dot first;             // the change's name: its first dot
    std::uint64_t end = 0; // behind the op counter of its last operation, listed or not
    hlc stamp;
    std::string member; // who made it; empty if not known
    bool local = false;
    // Some keys are still to be reported as "state", because a peer's state was joined or callbacks took too
    // long. Those events cover changes that came before this one.
    bool state_follows = false;
    object_changes objects;
    // These keys have expired. `now` shows what has been written there since.
    bool expired = false;
    std::uint64_t rules_version = 0; // of the conflict rules by which `now` was read
};

// Called in log order, without any lock held, so it may call the replica. The callbacks of a replica run one
// after the other. A slow callback delays other callbacks, and nothing else. When too many events wait
// (operations.md says how many), later events only name the changed keys, as after a state transfer.
using change_callback = std::function<void(const change_event&)>;

// Names a subscription, for replica::unsubscribe.
enum class subscription_id : std::uint64_t {};

// What a subscription begins with: the next change, or the present state.
enum class start_with : std::uint8_t { changes, state };

// What is subscribed: one key, or all keys with a prefix.
struct subscription_filter {
    std::string key_or_prefix;
    bool prefix = true;

    // Always false for weft's own keys: base/reserved_key.hpp.
    [[nodiscard]] bool matches(std::string_view key) const {
        if (is_reserved(key)) return false;
        return prefix ? key.starts_with(key_or_prefix) : key == key_or_prefix;
    }
};

// One subscription to changes, as the replica keeps it.
struct subscriber {
    subscription_filter filter;
    change_callback callback;

    // Calls back with the operations that the filter matches. Usually all match, and then no copy is made.
    void notify(const change_event& what) const;
};

} // namespace weft
