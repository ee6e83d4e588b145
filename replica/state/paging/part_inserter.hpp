#pragma once
#include "crdt/object.hpp"
#include "replica/state/path_codec.hpp"

#include <algorithm>
#include <array>
#include <span>
#include <string_view>

namespace weft {

// Builds objects from the parts of an image. They come in order, so it keeps its place among the nested maps,
// and searches nothing. It hashes nothing either.
class part_inserter {
public:
    // `into` is the map at the first `top` names of the paths.
    part_inserter(map_store& into, std::size_t top) : into_(into), top_(top), depth_(top) {}

    // False, with nothing taken, unless the part lies behind all that the map holds. The names of the path
    // must live until `finish`.
    [[nodiscard]] bool add(std::span<const std::string_view> path, type_id type, object& fragment) {
        const std::size_t maps = path.size() - 1;
        auto name_at = [&](std::size_t at) {
            return child_ref{path[at], at == maps ? type : container_of(path[at + 1])};
        };
        std::size_t kept = top_;
        while (kept < std::min(depth_, maps) && child_less::equal(open_[kept].name, name_at(kept)))
            ++kept;
        close_to(kept);
        if (const auto* last = innermost().children().last();
            last != nullptr && !child_less()(last->key, name_at(kept)))
            return false;
        for (; depth_ < maps; ++depth_) {
            const child_ref name = name_at(depth_);
            open_[depth_] = {name, &innermost().append(name, object::of_type(name.type.kind))};
        }
        const child_ref name = name_at(maps);
        object& leaf = innermost().append(name, whole_of(type, fragment));
        innermost().settle(name, leaf, false);
        return true;
    }
    // The map is valid only after this.
    void finish() { close_to(top_); }

private:
    struct open_map {
        child_ref name;
        object* content = nullptr;
    };

    static object whole_of(type_id type, object& fragment) {
        if (!is_set(type.kind)) return std::move(fragment);
        object out = object::of_type(type.kind); // the fragment of a set is partial
        out.join(fragment, nothing_seen{}, nothing_seen{});
        return out;
    }
    void close_to(std::size_t depth) {
        while (depth_ > depth) {
            const open_map& last = open_[--depth_];
            innermost().settle(last.name, *last.content, false);
        }
    }
    map_store& innermost() {
        return depth_ == top_ ? into_ : open_[depth_ - 1].content->as<map_store>();
    }

    map_store& into_;
    std::size_t top_;
    std::size_t depth_;
    std::array<open_map, path_parts_max> open_;
};

} // namespace weft
