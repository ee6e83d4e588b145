#pragma once
#include "replica/links/peer_entry.hpp"

#include <optional>
#include <string_view>
#include <vector>

namespace weft {

// The peers of a replica. An entry without a URL belongs to no peer, and may be used again.
class peer_table {
public:
    [[nodiscard]] peer_entry& operator[](peer_id which) { return all_[index_of(which)]; }
    [[nodiscard]] const peer_entry& operator[](peer_id which) const {
        return all_[index_of(which)];
    }

    [[nodiscard]] peer_id id_of(const peer_entry& one) const {
        return peer_id{static_cast<std::uint32_t>(&one - all_.data())};
    }
    // The peer with that name, if there is one.
    [[nodiscard]] std::optional<peer_id> named(std::string_view name) const {
        for (const peer_entry& one : all_) {
            if (one.name == name) return id_of(one);
        }
        return std::nullopt;
    }

    // Invalidates references to other entries.
    peer_entry& add() { return all_.emplace_back(); }

    [[nodiscard]] auto begin() { return all_.begin(); }
    [[nodiscard]] auto end() { return all_.end(); }
    [[nodiscard]] auto begin() const { return all_.begin(); }
    [[nodiscard]] auto end() const { return all_.end(); }
    [[nodiscard]] bool empty() const { return all_.empty(); }
    [[nodiscard]] std::size_t size() const { return all_.size(); }

private:
    [[nodiscard]] static std::size_t index_of(peer_id which) {
        return static_cast<std::size_t>(which);
    }

    std::vector<peer_entry> all_;
};

} // namespace weft
