#pragma once
#include <string_view>

namespace weft {

class keyspace;

// Hears from a keyspace when a key, which may have a conflict, leaves the memory, and before it may change.
class sibling_listener {
public:
    // The key is being packed. The keyspace must not be read yet.
    virtual void on_packed(std::string_view key) = 0;
    // The key is unpacked. `decoded` has it as it was packed.
    virtual void on_thaw(std::string_view key, const keyspace& decoded) = 0;

protected:
    ~sibling_listener() = default;
};

} // namespace weft
