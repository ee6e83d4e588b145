#pragma once
#include "base/result.hpp"
#include "crdt/value_types.hpp"
#include "replica/types/presence_event.hpp"

#include <functional>
#include <memory>
#include <string_view>
#include <vector>

namespace weft {

class driver;

// This member's entries of presence, and those of all others: docs/presence.md. Given by replica::presence.
// Entries are never logged. They last while the replica runs, and no transaction rolls them back.
//
//   r.presence().put("at", std::vector{x, y});
//   for (const weft::member_presence& one : r.presence().everybody().value()) draw(one);
//
//   cost     a write copies this member's entries and wakes the loop; it never waits for a link
//   threads  every call from any thread, also from callbacks
//   errors   over_limit: more than limits::presence_entries_max entries, or limits::presence_bytes_max.
//            nested_transaction: a write inside a transaction. closed; not_held
class presence_handle {
public:
    // Sets one entry.
    result<void> put(std::string_view name, const value& content) const;
    template <keepable T>
        requires(!std::convertible_to<T, value>)
    result<void> put(std::string_view name, const T& content) const {
        return put(name, value_traits<T>::wrap(content));
    }
    // Sets several entries in one step: nobody sees only some of them.
    result<void> put(const presence_entries& several) const;
    // Does nothing if there is no such entry.
    result<void> remove(std::string_view name) const;
    // Removes all entries: this member is not present any more.
    result<void> clear() const;

    // All members that are present, by name, with this one.
    [[nodiscard]] result<std::vector<member_presence>> everybody() const;

private:
    friend class replica;
    explicit presence_handle(const std::shared_ptr<driver>& engine);
    result<void> change(const std::function<void(presence_entries&)>& how) const;

    std::weak_ptr<driver> driver_;
    std::shared_ptr<const void> keeps_; // the area in memory
};

} // namespace weft
