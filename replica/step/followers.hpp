#pragma once
#include "replica/state/change.hpp"
#include "replica/step/key_index.hpp"
#include "replica/step/step_context.hpp"
#include "replica/step/watched_objects.hpp"
#include "replica/types/subscription.hpp"

#include <algorithm>
#include <functional>
#include <list>
#include <memory>
#include <string>
#include <vector>

namespace weft {

class kept_outline; // replica/trees/kept_outline.hpp
struct undo_log;

// Keys that changed since their reader took them last. A key may be among them several times.
class touched_keys {
public:
    // `matters`: one of the reader's fields may have changed, or the object came or went.
    void add(std::string_view key, bool matters);
    void add_all();
    // Each key may have changed: a whole state came, or there were too many to name them.
    [[nodiscard]] bool is_all() const { return all_; }
    void for_each(const std::function<void(std::string_view key, bool matters)>& visit) const;

private:
    std::string records_; // for each key: two bytes of size, one for `matters`, the key
    bool all_ = false;
};

// Owns the readers that follow a prefix, and that read the state themselves. They cost a write far less than
// a subscriber does, because no event is made.
class followers {
public:
    // Calls `wake` once at first, and then after changes below the prefix; at most once in
    // limits::follower_pause_ms.
    void add(subscription_id id, std::string prefix, std::function<void()> wake);
    void remove(subscription_id id);
    // Notes the keys that change below the prefix, for as long as the caller keeps the result. The caller
    // uses it under the replica's lock. At first all keys count as changed.
    [[nodiscard]] std::shared_ptr<touched_keys> collect(std::string prefix,
                                                        std::vector<std::string> fields);
    // Shares the outline of a tree, which has called `collect` once. It stays for limits::unused_outline_ms
    // after its last user, because reading it again takes long.
    void keep_outline(std::string prefix, std::shared_ptr<kept_outline> tree);
    [[nodiscard]] std::shared_ptr<kept_outline> find_outline(std::string_view prefix); // or null
    // Those whose prefix the key has.
    [[nodiscard]] std::vector<std::shared_ptr<kept_outline>>
    outlines_with(std::string_view key) const;
    [[nodiscard]] std::size_t size() const; // of those that are still wanted

    [[nodiscard]] bool empty() const { return all_.empty(); }
    // What undo stacks follow. Of the other calls, only `tick` concerns it.
    [[nodiscard]] watched_objects& watched() { return watched_; }

    void note(const operation& op, bool may_come_or_go) {
        note(op.path[0], op.path.size() > 1 && !may_come_or_go ? op.path[1] : "");
    }
    // An empty `field` stands for the whole object.
    void note(std::string_view key, std::string_view field);
    // A reader inside a transaction may have seen the writes that are taken back now.
    void note_roll_back(const undo_log& writes);
    void note_all();
    [[nodiscard]] bool has_news() const { return !with_news_.empty(); }

    void tick(step_context& step, bool awaits_state);
    [[nodiscard]] instant due() const {
        return has_news() ? std::min(next_wake_, next_drop_) : next_drop_;
    }

private:
    struct follower {
        std::string prefix;
        subscription_id id{};
        std::function<void()> wake = {};
        bool has_news = false;
        std::vector<std::string> fields = {};
        std::shared_ptr<touched_keys> keys = {};

        [[nodiscard]] bool is_left() const { return keys.use_count() == 1; }
    };

    struct shared_outline {
        std::string prefix;
        std::shared_ptr<kept_outline> tree;
        instant dropped_at = instant::never();

        [[nodiscard]] bool is_unused() const { return tree.use_count() == 1; }
    };

    void drop_unused_outlines(instant now);

    void add(follower fresh);
    void note_news(follower& of);
    void drop(std::list<follower>::iterator gone);
    void drop_left(std::size_t looks_max);

    std::list<follower> all_;
    key_index<follower*> by_prefix_;
    std::vector<follower*> with_news_;
    watched_objects watched_;
    std::vector<shared_outline> outlines_; // the oldest first
    instant next_drop_ = instant::never();
    instant next_wake_;
    bool awaited_state_ = false;
};

} // namespace weft
