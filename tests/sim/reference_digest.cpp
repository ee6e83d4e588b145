#include "tests/sim/reference_digest.hpp"

#include "base/codec.hpp"

#include <xxhash.h>

#include <array>

namespace weft::sim {
namespace {

using words = std::array<std::uint64_t, 2>;

template <std::size_t N>
words hash_words(const std::array<std::uint64_t, N>& fields) {
    XXH128_hash_t hash = XXH3_128bits(fields.data(), 8 * N);
    return {hash.low64, hash.high64};
}

std::uint64_t hash_bytes(const void* data, std::size_t size, std::uint64_t seed = 0) {
    return XXH3_64bits_withSeed(data, size, seed);
}

std::uint64_t hash_value(const value& v) {
    auto kind = static_cast<std::uint64_t>(v.kind());
    auto of_number = [&](auto number) { return hash_bytes(&number, sizeof number, kind); };
    switch (v.kind()) {
        case value_kind::null: return 0;
        case value_kind::absent: return 7;
        case value_kind::boolean: return *v.as_bool() ? 11 : 10;
        case value_kind::integer: return of_number(*v.as_int());
        case value_kind::timestamp: return of_number(*v.as_time_ms());
        case value_kind::real: return of_number(*v.as_double());
        case value_kind::uinteger: return of_number(*v.as_uint());
        case value_kind::json: return hash_bytes(v.as_json()->data(), v.as_json()->size(), kind);
        case value_kind::text: return hash_bytes(v.as_text()->data(), v.as_text()->size(), kind);
        case value_kind::binary:
            return hash_bytes(v.as_binary()->data(), v.as_binary()->size(), kind);
        case value_kind::object:
            return hash_bytes(v.as_object()->data(), v.as_object()->size(), kind);
    }
    return 0;
}

// Each item that readers see with the one in front of it; marks by themselves.
words order_of(const sequence& items) {
    words out{};
    item_id last = no_item;
    auto link = [&](item_id before, item_id item, std::uint64_t content) {
        words hash = hash_words<5>({static_cast<std::uint64_t>(before.author), before.clock,
                                    static_cast<std::uint64_t>(item.author), item.clock, content});
        out[0] += hash[0];
        out[1] += hash[1];
    };
    auto hash_encoded = [](const value& v) {
        byte_writer all;
        encode(all, v);
        return hash_bytes(all.view().data(), all.size());
    };
    items.for_each_run([&](const item_run& run) {
        if (run.deleted) return;
        item_id item = run.first;
        if (run.kind == item_kind::mark)
            return link(no_item, item,
                        hash_encoded(run.values[0]) * 31 + hash_encoded(run.values[1]));
        for (const value& element : run.values) {
            link(last, item, hash_encoded(element));
            last = item;
            ++item.clock;
        }
        for (std::size_t at = 0; at < run.text.size();) {
            std::uint64_t character = 0;
            std::size_t size = 0;
            do {
                character = character * 256 + static_cast<unsigned char>(run.text[at++]);
                ++size;
            } while (at < run.text.size() &&
                     (static_cast<unsigned char>(run.text[at]) & 0xC0U) == 0x80U);
            link(last, item, character);
            last = item;
            item.clock += size == 4 ? 2 : 1;
        }
    });
    return out;
}

class sum {
public:
    void add(const map_store& parent, const words& above) {
        for (const auto& child : parent.children()) {
            const std::string_view name = child.key.name();
            std::uint64_t type = static_cast<std::uint64_t>(child.key.type().kind) * 256 +
                                 static_cast<std::uint64_t>(child.key.type().element);
            path_ = hash_words<4>({above[0], above[1], hash_bytes(name.data(), name.size()), type});
            add(child.value, child.key.type().kind);
        }
    }
    [[nodiscard]] state_digest total() const { return total_; }

private:
    void leaf(dot at, std::uint64_t element, std::uint64_t first, std::uint64_t second) {
        words hash =
            hash_words<7>({path_[0], path_[1], element, static_cast<std::uint64_t>(at.replica),
                           at.counter, first, second});
        total_.words[0] += hash[0];
        total_.words[1] += hash[1];
    }

    void add(const object& what, type_kind kind) {
        switch (kind) {
            case type_kind::expiry:
            case type_kind::sorted_set:
            case type_kind::remove_wins_map: std::abort(); // only a value_world writes these
            case type_kind::lww_register:
            case type_kind::mv_register:
                if (!what.live()) break; // removes that are kept, alone
                for (const auto& e : what.as<register_store<value>>()) {
                    leaf(e.at, 0, hash_value(e.payload.content), e.payload.at.raw);
                }
                break;
            case type_kind::counter:
            case type_kind::grow_counter:
                for (const auto& row : what.as<counter_store>().rows()) {
                    if (row.last_op <= row.reset_op) continue;
                    leaf({row.replica, row.last_op}, 0,
                         static_cast<std::uint64_t>(row.sum) -
                             static_cast<std::uint64_t>(row.reset_sum),
                         0);
                }
                break;
            case type_kind::enable_wins_flag:
            case type_kind::disable_wins_flag:
                for (const auto& mark : what.as<flag_store>())
                    leaf(mark.at, 0, mark.payload ? 1 : 0, 0);
                break;
            case type_kind::add_wins_set:
            case type_kind::grow_set:
                for (const auto& e : what.as<add_wins_store<value>>()) {
                    std::uint64_t element = hash_value(e.key);
                    e.value.for_each_dot([&](dot at) { leaf(at, element, 0, 0); });
                }
                break;
            case type_kind::remove_wins_set:
                for (const auto& e : what.as<remove_wins_elements>().marks()) {
                    bool is_in = true;
                    for (const auto& mark : e.value) is_in = is_in && mark.payload;
                    if (!is_in) continue;
                    for (const auto& mark : e.value) leaf(mark.at, hash_value(e.key), 0, 0);
                }
                break;
            case type_kind::bounded_counter: add(what.as<bounded_store>()); break;
            case type_kind::text:
            case type_kind::list: {
                words order = order_of(what.as<sequence_store>().items());
                what.as<sequence_store>().for_each_dot(
                    [&](dot at) { leaf(at, 0, order[0], order[1]); });
                break;
            }
            case type_kind::map:
            case type_kind::list_objects: {
                words here = path_;
                add(what.as<map_store>(), here);
                break;
            }
        }
    }

    void add(const bounded_store& counters) {
        for (const auto& instance : counters.instances()) {
            byte_writer spec;
            encode(spec, instance.spec);
            std::uint64_t which = hash_bytes(spec.view().data(), spec.size());
            for (const auto& row : instance.rows) {
                dot at{row.replica, row.last_op};
                leaf(at, which, row.gained, row.spent);
                for (const auto& sent : row.sent)
                    leaf(at, which, static_cast<std::uint64_t>(sent.to), ~sent.amount);
            }
        }
    }

    words path_{};
    state_digest total_;
};

} // namespace

state_digest reference_digest(const keyspace& state) {
    sum out;
    out.add(state.root(), {});
    return out.total();
}

} // namespace weft::sim
