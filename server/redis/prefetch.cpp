#include "server/redis/prefetch.hpp"

#include "crdt/member_name.hpp"

#include <vector>

namespace weft {
namespace {

constexpr std::size_t usual_pipeline = 16;

std::string_view bytes_in(const child_key& key) { return key.name(); }
std::string_view bytes_in(const value& element) { return element.as_text().value_or(""); }

// Searches in maps of one kind, in three rounds: for the leaf, for the entry, and for the bytes of its key.
template <class Map, class Key>
class searches {
public:
    void add(const Map& in, Key key, std::size_t number = 0) {
        all_.reserve(usual_pipeline);
        all_.push_back({&in, in.approach(key), std::move(key), number});
        all_.back().seen.fetch();
    }
    // Calls `found` with each search's number, with the entry that probably has its key.
    template <class Found>
    void finish(Found found) {
        for (search& one : all_) one.entry = one.in->sight(one.seen, one.key);
        for (const search& one : all_) {
            if (one.entry == nullptr) continue;
            __builtin_prefetch(bytes_in(one.entry->key).data());
            one.in->remember(one.seen, one.key);
            found(one.number, *one.entry);
        }
    }

private:
    struct search {
        const Map* in;
        typename Map::glimpse seen;
        Key key;
        std::size_t number;
        const typename Map::entry* entry = nullptr;
    };
    std::vector<search> all_;
};

} // namespace

// A name that has to be escaped is not found here, which costs only time.
void prefetch_commands(const map_store& root,
                       std::span<const std::span<const std::string_view>> commands) {
    searches<map_store::children_type, child_ref> keys;
    searches<map_store::children_type, child_ref> fields;
    searches<add_wins_store<value>::map_type, value> elements;
    std::vector<std::string> members; // never moved: `fields` points to them
    std::vector<const summed_register*> summed;
    auto key_of = [&](std::size_t at) { return commands[at][commands[at].size() > 1 ? 1 : 0]; };
    auto below = [&](std::span<const std::string_view> args,
                     const map_store::children_type::entry& there) {
        if (const summed_register* sums = there.value.summed()) {
            __builtin_prefetch(&sums->rows());
            __builtin_prefetch(&sums->shown());
            summed.reserve(commands.size());
            summed.push_back(sums);
        }
        if (args.size() < 3) return;
        if (const auto* set = std::get_if<add_wins_store<value>>(&there.value.data()))
            return elements.add(set->entries(), value::lent(value_kind::text, as_bytes(args[2])));
        const auto* map = std::get_if<map_store>(&there.value.data());
        if (map == nullptr) return;
        if (there.key.type().kind != type_kind::sorted_set)
            return fields.add(map->children(), {args[2], {}});
        members.reserve(commands.size());
        fields.add(map->children(), {members.emplace_back(member_name(args.back())), {}});
    };
    auto repeats_key = [&](std::size_t at) {
        return at > 0 && at < commands.size() && same_name(key_of(at), key_of(at - 1));
    };
    for (std::size_t at = 0; at < commands.size(); ++at)
        if (!repeats_key(at)) keys.add(root.children(), {key_of(at), {}}, at);
    keys.finish([&](std::size_t at, const map_store::children_type::entry& there) {
        do below(commands[at], there);
        while (repeats_key(++at));
    });
    for (const summed_register* sums : summed) __builtin_prefetch(sums->rows().data());
    auto nothing = [](std::size_t, const auto&) {};
    fields.finish(nothing);
    elements.finish(nothing);
}

} // namespace weft
