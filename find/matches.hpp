#pragma once
#include "find/index_walk.hpp"
#include "find/page_cursor.hpp"
#include "find/query.hpp"
#include "find/query_indexes.hpp"
#include "find/shown_rows.hpp"

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace weft {

// Keeps the objects that meet a query's condition, in the query's order. The first of them are "shown": they
// are the result. With a limit it may keep only those up to a *horizon*, and reads on when they run short. A
// live result has a horizon only where reading on is cheap.
//
//   cost    a key that is read again: O(log m) for m matches; some 80 bytes a match
class matches {
public:
    enum class use : std::uint8_t { once, page, live };
    // `start` is start_of the query.
    matches(object_query asked, std::optional<ranked_key> start, use how)
        : asked_(std::move(asked)), start_(std::move(start)), is_live_(how == use::live),
          is_page_(how == use::page) {}

    // Visits the keys of the objects for which the condition surely holds, in no order, and keeps nothing.
    static void each_key(const frozen_state& state, const object_query& asked,
                         const std::function<void(std::string_view key)>& visit);
    // How many keys that gives. Where an index or the table of blocks knows it, no object is read.
    [[nodiscard]] static std::size_t count(const frozen_state& state, const object_query& asked);

    [[nodiscard]] const object_query& asked() const { return asked_; }
    // Forgets all, and reads as much of the collection as the result needs.
    void read_all(const frozen_state& state);
    void read_again(const frozen_state& state, std::string_view key);
    // Updates `shown` after the reads of one state. With a limit, or with unreadable objects, that costs
    // O(shown rows) if a read has met one of them.
    void show(const frozen_state& state);

    // Each change makes a new list, so a holder can tell by the pointer whether its list is the newest.
    [[nodiscard]] const std::shared_ptr<const shown_rows>& shown() const { return shown_; }
    [[nodiscard]] bool shows(std::string_view key) const;
    // The objects that `shown` passes over.
    [[nodiscard]] const std::vector<unreadable_object>& unreadable() const { return unreadable_; }
    // Where `shown` ends. `state` is that of the last `show`.
    [[nodiscard]] result<page_end> end_of_page(const frozen_state& state);

private:
    [[nodiscard]] walk_on pass_to_start(const object_rank& rank) const;
    [[nodiscard]] static bool surely_holds(const frozen_state& state, const object_query& asked,
                                           std::string_view key);
    [[nodiscard]] ranked_keys::const_iterator behind(const std::optional<ranked_key>& last) const;
    walk_on add(const frozen_object& one);
    void read_more(const frozen_state& state);
    walk_on add_key(const frozen_state& state, std::string_view key, bool is_mostly_shown);
    [[nodiscard]] bool read_in_order(const frozen_state& state, const query_indexes& indexes,
                                     std::size_t wanted);
    [[nodiscard]] bool read_by_ranges(const frozen_state& state, const query_indexes& indexes,
                                      std::size_t wanted, std::string known);
    [[nodiscard]] bool read_by_values(const frozen_state& state, const query_indexes& indexes,
                                      std::size_t wanted);
    void read_by_scan(const frozen_state& state, std::size_t wanted, std::string_view known);
    [[nodiscard]] ranked_keys::const_iterator read_on(const frozen_state& state,
                                                      const std::optional<ranked_key>& last);
    [[nodiscard]] bool show_only_stale(const frozen_state& state);
    void show_all(const frozen_state& state);
    void keep_at_most(std::size_t count);
    [[nodiscard]] bool is_in_view(const rank_probe& place) const;

    object_query asked_;
    std::optional<ranked_key> start_; // matches up to it are not kept
    bool is_live_;
    bool is_page_;
    std::optional<ranked_key> horizon_; // matches behind it are not known
    std::size_t kept_max_ = SIZE_MAX;   // during a reading
    ranked_keys order_;
    ordered_map<child_key, value, child_less> ranks_;
    std::shared_ptr<const shown_rows> shown_ = std::make_shared<const shown_rows>();
    std::vector<std::string> stale_; // keys that were read again, and are or were in view
    std::vector<ranked_key> left_;   // the places that they had in view
    std::vector<unreadable_object> unreadable_;
    bool all_stale_ = false;
};

} // namespace weft
