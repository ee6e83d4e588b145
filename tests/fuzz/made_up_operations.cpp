#include "tests/fuzz/made_up_operations.hpp"

#include "base/reserved_key.hpp"
#include "crdt/sequence/object_name.hpp"
#include "crdt/sequence/sequence_edit.hpp"

#include <limits>

namespace weft::tests {

std::uint64_t operation_maker::counter() {
    return below(8) == 0 ? std::uint64_t{1} << 60U : 1 + below(40);
}

std::int64_t operation_maker::number() {
    constexpr std::array<std::int64_t, 8> all{
        1, 2, -1, 0, INT64_MAX, INT64_MIN, INT64_MAX - 1, INT64_C(1) << 62};
    return all.at(below(all.size()));
}

number_sum operation_maker::sum() {
    constexpr std::array fractions{0.0, 0.0, 0.0, 0.5, 1e308, -1e308};
    return {number(), fractions.at(below(fractions.size()))};
}

std::int64_t operation_maker::moment_ms() {
    const std::array<std::int64_t, 6> all{
        1, now_ms_ - 1'000, now_ms_ + 50, now_ms_ + 9'000'000, never_ms - 1, never_ms};
    return all.at(below(all.size()));
}

item_id operation_maker::item() {
    if (below(4) == 0) return no_item;
    return {author_of(any_id()), below(16) == 0 ? UINT32_MAX - 3 : below(5)};
}

std::string operation_maker::object() {
    auto type = static_cast<std::uint8_t>(below(3) == 0 ? below(26)
                                                        : static_cast<std::size_t>(type_kind::map));
    return object_name(type, {author_of(any_id()), below(3)});
}

value operation_maker::any_value() {
    switch (below(12)) {
        case 0: return "text";
        case 1: return 1e308;
        case 2: return std::numeric_limits<double>::quiet_NaN();
        case 3:
        case 4: return value::of_object(object());
        case 5: return *value::of_json(R"({"f":[1,{"g":2}],"f":3})");
        case 6: return value::of_time_ms(number());
        case 7: return below(2) == 0 ? value() : value(true);
        case 8: return below(2) == 0 ? value(UINT64_MAX) : value::of_bytes(as_bytes("\xFF"));
        default: return number();
    }
}

std::vector<std::string> operation_maker::path_for(type_kind kind) {
    std::vector<std::string> out{std::string(made_up_keys.at(below(made_up_keys.size())))};
    if (below(64) == 0)
        out[0] = std::array{starts_key, forks_key, std::string_view("\xFF")}.at(below(3));
    if (kind == type_kind::remove_wins_map) out.emplace_back(creations_field);
    if (kind >= type_kind::expiry) return out;
    for (std::size_t depth = std::array<std::size_t, 6>{0, 0, 1, 1, 2, 3}.at(below(6)); depth > 0;
         --depth) {
        switch (below(10)) {
            case 0:
            case 1: out.push_back(object()); break;
            case 2: out.push_back(member_name(below(2) == 0 ? "m" : "")); break;
            case 3: out.emplace_back(below(4) == 0 ? creations_field : "key"); break;
            default: out.emplace_back(1, "fnsx"[below(4)]);
        }
    }
    return out;
}

// The argument of an operation that is encoded apart.
value operation_maker::edit(const operation& op, author_id author) {
    byte_writer out;
    if (op.what == action::increment) {
        encode(out, register_increment{sum(), below(2) == 0 ? 0 : counter(),
                                       below(2) == 0 ? number_sum() : sum()});
    } else if (op.what == action::reset) {
        sum_row row{any_id(), counter(), 0, {}, {}, counter(), sum()};
        encode_taken(out, {&row, 1});
    } else if (op.what == action::insert) {
        constexpr std::array<std::string_view, 5> texts{"a", "bc", "\xF0\x9F\x98\x80",
                                                        "d\xF0\x9F\x98\x80", ""};
        std::vector<value> values{any_value(), any_value()};
        item_run run{{author, 0}, item(), item()};
        run.kind =
            op.type.kind == type_kind::list ? item_kind::element : static_cast<item_kind>(below(3));
        if (run.kind == item_kind::mark && below(2) == 0) { // one of a pair, with few names
            byte_writer head;
            head.u8(static_cast<std::uint8_t>(below(3)));
            head.varint(below(4) == 0 ? UINT64_MAX : below(2));
            head.u64(1);
            head.varint(0);
            head.raw(as_bytes(below(4) == 0 ? "\xFF" : "text"));
            values[0] = value::of_bytes(head.view());
        }
        if (run.kind == item_kind::text) {
            run.text = texts.at(below(texts.size()));
        } else {
            run.values = values;
        }
        encode_insertion(out, run, below(5) == 0);
    } else {
        std::uint64_t first = below(5);
        item_range range{author_of(any_id()), first,
                         below(8) == 0 ? UINT32_MAX : first + 1 + below(3)};
        encode_ranges(out, {&range, 1}, author);
    }
    return value::of_bytes(out.view());
}

void operation_maker::add_to(run_forger& run) {
    constexpr auto kinds = static_cast<std::size_t>(type_kind::sorted_set);
    constexpr auto actions = static_cast<std::size_t>(action::forget);
    auto kind = static_cast<type_kind>(1 + below(kinds));
    if (kind == type_kind::bounded_counter)
        kind = type_kind::lww_register; // no such run is admitted
    std::vector<action> known;
    for (std::size_t one = 1; one <= actions; ++one) {
        if (applies_to(static_cast<action>(one), kind)) known.push_back(static_cast<action>(one));
    }
    action what = known[below(known.size())];
    operation& op = run.add(path_for(kind), kind, what, any_value());
    if (is_set(kind))
        op.type.element =
            std::array{element_kind::any, element_kind::text, element_kind::integer}.at(below(3));
    op.in_document = op.path.size() > 1 && kind < type_kind::expiry && below(3) == 0;
    op.amount = number();
    op.extra->to = below(4) == 0 ? any_id() : run.id;
    op.extra->settles = static_cast<conflict_kind>(1 + below(4));
    if (kind == type_kind::expiry) op.argument = value::of_time_ms(moment_ms());
    if (std::int64_t at_ms = moment_ms(); below(6) == 0)
        op.moment = below(2) == 0 || at_ms == never_ms ? at_ms : carried(at_ms);
    bool sums = is_register(kind) && (what == action::increment || what == action::reset);
    if (sums || what == action::insert || what == action::erase) {
        op.argument = edit(op, author_of(run.id));
    } else if (what == action::reset) {
        op.extra->rows = counter_store({any_id(), 0, 0, counter(), number()});
    }
}

} // namespace weft::tests
