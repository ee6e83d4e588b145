#pragma once
#include "replica/api/frozen_state.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

namespace weft {

// One difference of a live result. Each applies to the list as the differences before it have left it.
struct live_change {
    // What happened to the object.
    enum class kind : std::uint8_t {
        inserted, // in front of the object at `at`
        removed,  // the object at `at`
        moved,    // taken out at `from`, and then inserted at `at`; its content is new, too
        changed,  // the content of the object at `at`
    };
    kind what{};
    std::string key;
    std::size_t at = 0;
    std::size_t from = 0; // equal to `at` unless it moved
    // After this difference the list equals the result in one state of the replica. A state holds whole
    // changes only, so this is the time to draw.
    bool is_last = false;
    // Nothing if the object was removed. The object keeps a frozen state alive, so store what `get` gives
    // instead.
    std::optional<frozen_object> object;

    // The object as a struct. Nothing if it was removed.
    template <has_fields Struct>
    [[nodiscard]] std::optional<Struct> get() const {
        return object ? object->get<Struct>() : std::nullopt;
    }
};
[[nodiscard]] std::string_view to_string(live_change::kind what);
// Gets each difference of a live result, in order.
using live_callback = std::function<void(const live_change&)>;

// An object of a collection.
template <class Struct>
struct keyed {
    std::string key;
    Struct content;

    bool operator==(const keyed&) const = default;
};

// A list that follows a live result.
template <has_fields Struct>
struct live_list : std::vector<keyed<Struct>> {
    // Call this with each difference, in order. The list must be empty before the first.
    void apply(const live_change& change) {
        auto place = [this](std::size_t at) {
            return this->begin() + static_cast<std::ptrdiff_t>(at);
        };
        if (change.what == live_change::kind::changed) {
            place(change.at)->content = change.get<Struct>().value();
            return;
        }
        if (change.what != live_change::kind::inserted) this->erase(place(change.from));
        if (change.what != live_change::kind::removed)
            this->insert(place(change.at), {change.key, change.get<Struct>().value()});
    }
};

} // namespace weft
