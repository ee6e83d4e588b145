#include "resolve/rule_codec.hpp"

#include "base/codec.hpp"
#include "base/limits.hpp"

namespace weft {
namespace {

constexpr std::uint8_t rules_format = 1;
// The flags of a rule.
constexpr unsigned has_how_bit = 1;
constexpr unsigned keeps_removes_bit = 2;
constexpr unsigned has_min_bit = 4;
constexpr unsigned has_max_bit = 8;
constexpr unsigned has_check_bit = 16;
constexpr unsigned known_rule_bits = 31;

void write_rule(byte_writer& out, const rule& one) {
    out.text(one.key);
    out.text(one.field);
    out.u8(one.type ? static_cast<std::uint8_t>(*one.type) : 0);
    out.u8(static_cast<std::uint8_t>((one.how ? has_how_bit : 0) |
                                     (one.keeps_removes ? keeps_removes_bit : 0) |
                                     (one.min ? has_min_bit : 0) | (one.max ? has_max_bit : 0) |
                                     (one.check ? has_check_bit : 0)));
    if (one.how) {
        out.varint(one.how->chain().size());
        for (const strategy& each : one.how->chain()) {
            out.text(each.name);
            out.varint(each.prefers.size()); // a name may have a comma, so the text does not do
            for (const std::string& name : each.prefers) out.text(name);
        }
    }
    if (one.min) encode(out, *one.min);
    if (one.max) encode(out, *one.max);
    if (one.check) out.text(one.check->name);
}

std::string read_rule_text(byte_reader& in) {
    return std::string(in.text(limits::value_bytes_max));
}

strategy read_strategy(byte_reader& in, const rule_functions& known) {
    const std::string name = read_rule_text(in);
    std::vector<std::string> prefers;
    for (std::size_t left = in.count(1); left > 0 && in.good(); --left)
        prefers.push_back(read_rule_text(in));
    if (!prefers.empty()) {
        if (strategy listed = priority(std::move(prefers)); listed.name == name) return listed;
    }
    return known.strategy_named(name);
}

rule read_rule(byte_reader& in, const rule_functions& known) {
    rule out;
    out.key = read_rule_text(in);
    out.field = read_rule_text(in);
    if (const std::uint8_t kind = in.u8(); kind != 0) {
        out.type = type_kind{kind};
        if (!is_register(*out.type) && out.type != type_kind::counter &&
            out.type != type_kind::grow_counter)
            in.reject("a rule for an unknown type");
    }
    const unsigned bits = in.u8();
    if ((bits & ~known_rule_bits) != 0) in.reject("a rule with unknown flags");
    out.keeps_removes = (bits & keeps_removes_bit) != 0;
    if ((bits & has_how_bit) != 0) {
        std::vector<strategy> chain;
        for (std::size_t left = in.count(2); left > 0 && in.good(); --left)
            chain.push_back(read_strategy(in, known));
        out.how.emplace(std::move(chain));
    }
    if ((bits & has_min_bit) != 0) out.min = decode_value(in);
    if ((bits & has_max_bit) != 0) out.max = decode_value(in);
    if ((bits & has_check_bit) != 0) out.check = known.check_named(read_rule_text(in));
    return out;
}

} // namespace

void rule_functions::add(const rules& from) {
    for (const rule& one : from.all()) {
        if (one.check && !one.check->is_missing) checks_[one.check->name] = *one.check;
        if (one.how) add(one.how->chain());
    }
}

void rule_functions::add(std::span<const strategy> all) {
    for (const strategy& each : all) {
        if (!each.is_missing) strategies_[each.name] = each;
    }
}

strategy rule_functions::strategy_named(const std::string& name) const {
    if (const auto own = strategies_.find(name); own != strategies_.end()) return own->second;
    const auto parsed = parse_resolver(name);
    if (parsed && parsed->chain().size() == 1 && parsed->name() == name)
        return parsed->chain().front();
    return {.name = name, .resolve = {}, .is_missing = true};
}

bound_check rule_functions::check_named(const std::string& name) const {
    if (const auto own = checks_.find(name); own != checks_.end()) return own->second;
    return {name, [](const value&) { return std::string(); }, true};
}

bytes encode_rules(const rules& all) {
    byte_writer out;
    out.u8(rules_format);
    out.varint(all.all().size());
    for (const rule& one : all.all()) write_rule(out, one);
    return out.take();
}

result<rules> decode_rules(byte_view content, const rule_functions& known) {
    byte_reader in(content);
    if (const std::uint8_t format = in.u8(); format > rules_format)
        return fail(errc::incompatible, "a later release of weft has written them");
    std::vector<rule> all;
    for (std::size_t left = in.count(4); left > 0 && in.good(); --left)
        all.push_back(read_rule(in, known));
    if (!in.good()) return fail(errc::bad_message, in.problem());
    return rules::make(std::move(all));
}

} // namespace weft
