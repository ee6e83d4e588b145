#pragma once
#include "crdt/dot_store.hpp"

#include <optional>

namespace weft {

// A type-erased reference to any type that satisfies `seen`. For joins that are too rare to be compiled once
// for each such type.
class any_seen {
public:
    template <seen Seen>
        requires(!std::same_as<Seen, any_seen>)
    explicit any_seen(const Seen& of)
        : of_(&of), covers_([](const void* in, dot d) -> bool {
              return static_cast<const Seen*>(in)->covers(d);
          }) {
        if constexpr (requires { of.writer(); }) writer_ = of.writer();
    }

    // Whether the wrapped object has seen that dot.
    [[nodiscard]] bool covers(dot d) const { return covers_(of_, d); }
    // The writer, if this is what one operation has seen. Nothing if this is the context of a whole state.
    [[nodiscard]] const std::optional<replica_id>& writer() const { return writer_; }

private:
    const void* of_;
    bool (*covers_)(const void*, dot);
    std::optional<replica_id> writer_;
};

} // namespace weft
