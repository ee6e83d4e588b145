#include "resolve/rules.hpp"

#include "base/bytes.hpp"
#include "base/codec.hpp"
#include "base/limits.hpp"
#include "base/reserved_key.hpp"

#include <xxhash.h>

#include <algorithm>
#include <cmath>
#include <exception>
#include <set>
#include <tuple>

namespace weft {
namespace {

bool is_prefix(const rule& one) { return one.key.ends_with('*'); }

std::string_view stem(const rule& one) {
    return std::string_view(one.key).substr(0, one.key.size() - (is_prefix(one) ? 1 : 0));
}

bool exact(const rule& one) { return !one.key.empty() && !is_prefix(one); }

bool is_about(const rule& one, type_kind kind) {
    return one.type ? *one.type == kind : is_register(kind);
}

bool applies(const rule& one, std::span<const std::string_view> path, type_id type) {
    if (path.empty() || is_reserved(path.front()) || !is_about(one, type.kind)) return false;
    return one.fits_key(path.front()) &&
           (one.field.empty() || (path.size() > 1 && path.back() == one.field));
}

// A more specific rule compares as greater.
auto specificity(const rule& one) {
    return std::tuple(exact(one), stem(one).size(), !one.field.empty(), one.type.has_value());
}

// Equal for two rules that apply to exactly the same objects.
auto scope(const rule& one) {
    return std::tuple(exact(one), stem(one), std::string_view(one.field), one.type);
}

bool is_number(const value& v) {
    return v.kind() == value_kind::integer || v.kind() == value_kind::uinteger ||
           (v.kind() == value_kind::real && !std::isnan(*v.as_double()));
}

std::string violated(const bound_check& by, const value& read) {
    try {
        return by.violated(read);
    } catch (const std::exception& thrown) {
        return "the check threw: " + std::string(thrown.what());
    } catch (...) {
        return "the check threw something that is not a std::exception";
    }
}

std::optional<error> mistake_in_rule(const rule& one) {
    auto bad = [&](std::string why) {
        return error{errc::invalid_argument, "rule '" + to_string(one) + "': " + std::move(why)};
    };
    if (stem(one).find('*') != std::string_view::npos)
        return bad("'*' is allowed only at the end of a key");
    if (one.key.size() > limits::key_bytes_max || one.field.size() > limits::field_bytes_max)
        return bad("longer than a key can be");
    if (!is_utf8(one.key) || !is_utf8(one.field)) return bad("it is no UTF-8");
    if (one.field.ends_with('*'))
        return bad("'*' is allowed only at the end of a key; name each field in a rule of its own");
    for (const auto& bound : {one.min, one.max}) {
        if (bound && !is_number(*bound)) return bad("a bound must be a number");
    }
    if (one.min && one.max && number_less(*one.max, *one.min)) return bad("min is above max");
    if (one.check && (one.check->name.empty() || !one.check->violated))
        return bad("a check needs a name and a function");
    // Names go into the audit trail.
    if ((one.how && !is_utf8(one.how->name())) || (one.check && !is_utf8(one.check->name)))
        return bad("a strategy's or a check's name is no UTF-8");
    bool counts = one.type == type_kind::counter || one.type == type_kind::grow_counter;
    bool resolves = one.how && one.how->name() != "manual";
    if (counts && (resolves || one.keeps_removes || !one.bounded()))
        return bad(to_string(type_id{*one.type}) +
                   " merges without conflicts; its rule may have bounds only");
    if (one.type && !counts && !is_register(*one.type)) {
        return bad(to_string(type_id{*one.type}) +
                   " merges without conflicts; rules are for register and mv_register");
    }
    return std::nullopt;
}

std::uint64_t version_of(std::span<const rule> all) {
    byte_writer out;
    for (const rule& one : all) {
        out.u8(exact(one) ? 1 : 0);
        out.text(stem(one));
        out.text(one.field);
        out.u8(one.type ? static_cast<std::uint8_t>(*one.type) : 0);
        out.text(one.how ? one.how->name() : std::string());
        out.u8(one.keeps_removes ? 1 : 0);
        for (const auto& bound : {one.min, one.max}) encode(out, bound.value_or(value()));
        out.text(one.check ? one.check->name : std::string());
    }
    return std::max<std::uint64_t>(XXH3_64bits(out.view().data(), out.size()), 1);
}

std::vector<std::string> missing_in(std::span<const rule> all) {
    std::set<std::string> out;
    for (const rule& one : all) {
        if (one.check && one.check->is_missing) out.insert(one.check->name);
        if (!one.how) continue;
        for (const strategy& each : one.how->chain()) {
            if (each.is_missing) out.insert(each.name);
        }
    }
    return {out.begin(), out.end()};
}

} // namespace

result<void> rules::check_count(std::size_t count) {
    if (count <= limits::rules_max) return {};
    return fail(errc::over_limit,
                std::to_string(count) + " rules, limit " + std::to_string(limits::rules_max));
}

result<rules> rules::make(std::vector<rule> all) {
    for (std::size_t at = 0; at < all.size(); ++at) {
        for (std::string& name : std::exchange(all[at].former_fields, {})) {
            rule copy = all[at];
            copy.field = std::move(name);
            all.push_back(std::move(copy));
        }
    }
    if (auto fits = check_count(all.size()); !fits) return fail(fits.error());
    for (const rule& one : all) {
        if (auto why = mistake_in_rule(one)) return fail(std::move(*why));
    }
    for (rule& one : all) {
        bool only_bounds = one.bounded() && !one.keeps_removes;
        if (!one.how && !only_bounds) one.how.emplace();
    }
    std::sort(all.begin(), all.end(), [](const rule& a, const rule& b) {
        return std::tuple(specificity(b), scope(b)) < std::tuple(specificity(a), scope(a));
    });
    auto twice = std::adjacent_find(
        all.begin(), all.end(), [](const rule& a, const rule& b) { return scope(a) == scope(b); });
    if (twice != all.end()) {
        return fail(errc::invalid_argument, "rules '" + to_string(*twice) + "' and '" +
                                                to_string(*std::next(twice)) +
                                                "' apply to the same objects: keep one");
    }
    rules out;
    if (all.empty()) return out;
    content made;
    std::vector<std::pair<std::string, bool>> whole;
    std::vector<std::pair<std::string, bool>> of_fields;
    for (const rule& one : all) {
        out.any_keeps_removes_ = out.any_keeps_removes_ || one.keeps_removes;
        if (one.how && std::ranges::any_of(one.how->chain(), [](const strategy& each) {
                return each.is_missing || each.is_typed;
            }))
            out.may_lack_function_ = true;
        if (!one.bounded()) continue;
        for (type_kind kind : {type_kind::lww_register, type_kind::mv_register, type_kind::counter,
                               type_kind::grow_counter}) {
            if (is_about(one, kind)) out.bounded_kinds_ |= 1U << static_cast<unsigned>(kind);
        }
        (one.field.empty() ? whole : of_fields).emplace_back(stem(one), exact(one));
        if (!one.field.empty()) made.bounded_fields.push_back(one.field);
    }
    made.bounded_keys = keys(std::move(whole));
    made.bounded_field_keys = keys(std::move(of_fields));
    std::sort(made.bounded_fields.begin(), made.bounded_fields.end());
    out.version_ = version_of(all);
    made.missing = missing_in(all);
    made.all = std::move(all);
    out.shared_ = std::make_shared<const content>(std::move(made));
    return out;
}

const std::vector<std::string>& rules::missing_functions() const {
    static const auto& none = *new std::vector<std::string>();
    return shared_ ? shared_->missing : none;
}

std::uint64_t rules::effect_version() const {
    if (revision_ == 0 || empty()) return version_;
    byte_writer out;
    out.u64(version_);
    for (const std::string& name : missing_functions()) out.text(name);
    return std::max<std::uint64_t>(XXH3_64bits(out.view().data(), out.size()), 1);
}

rules rules::at_revision(std::uint64_t revision) const {
    rules out = *this;
    out.revision_ = revision;
    return out;
}

rules rules::with_functions(const std::function<strategy(const strategy&)>& around_strategy,
                            const std::function<bound_check(const rule&)>& around_check) const {
    rules out = *this;
    if (!shared_) return out;
    content made = *shared_;
    for (rule& one : made.all) {
        if (one.check) one.check = around_check(one);
        if (!one.how) continue;
        std::vector<strategy> chain;
        for (const strategy& each : one.how->chain()) chain.push_back(around_strategy(each));
        one.how = resolver(std::move(chain));
    }
    out.shared_ = std::make_shared<const content>(std::move(made));
    return out;
}

rules::keys::keys(std::vector<std::pair<std::string, bool>> stems) {
    std::sort(stems.begin(), stems.end()); // "a*" comes before the whole key "a"
    for (auto& each : stems) {
        bool among =
            !stems_.empty() && !stems_.back().second && each.first.starts_with(stems_.back().first);
        if (among) continue;
        if (each.first.empty()) {
            every_ = true;
        } else {
            first_.set(static_cast<unsigned char>(each.first[0]));
        }
        stems_.push_back(std::move(each));
    }
}

// The stem before the place of `key` is the only one that can cover it: no stem lies between a stem and the
// keys that begin with it, because it would begin with that stem itself, and was left out.
bool rules::keys::find(std::string_view key) const {
    // Most texts differ in their first eight bytes, and numbers compare faster.
    auto after = std::upper_bound(stems_.begin(), stems_.end(), key,
                                  [head = first_bytes(key)](std::string_view k, const auto& one) {
                                      std::uint64_t other = first_bytes(one.first);
                                      return head != other ? head < other : k < one.first;
                                  });
    if (after == stems_.begin()) return false;
    const auto& [stem, whole] = *std::prev(after);
    return whole ? key == stem : key.starts_with(stem);
}

bool rules::bounds_many_keys() const {
    return std::ranges::any_of(all(), [](const rule& one) { return one.bounded() && !exact(one); });
}

std::vector<std::pair<std::string, std::string>> rules::bounded_ranges() const {
    std::vector<std::pair<std::string, std::string>> out;
    for (const rule& one : all()) {
        const std::string first(stem(one));
        if (one.bounded()) out.emplace_back(first, first + (exact(one) ? '\0' : '\xFF'));
    }
    std::ranges::sort(out);
    return out;
}

bool rules::bounds_field(std::span<const std::string_view> path) const {
    return path.size() > 1 &&
           std::ranges::binary_search(shared_->bounded_fields, path.back(), std::less<>()) &&
           shared_->bounded_field_keys.holds(path.front());
}

const rule* rules::find(std::span<const std::string_view> path, type_id type) const {
    auto first =
        std::ranges::find_if(all(), [&](const rule& one) { return applies(one, path, type); });
    return first == all().end() ? nullptr : &*first;
}

const rule* rules::find_how(std::span<const std::string_view> path, type_id type) const {
    auto first = std::ranges::find_if(
        all(), [&](const rule& one) { return one.how && applies(one, path, type); });
    return first == all().end() ? nullptr : &*first;
}

std::string to_string(const rule& one) {
    std::string out = one.key.empty() ? "*" : one.key;
    if (!one.field.empty()) out += " field " + one.field;
    if (one.type) out += " type " + to_string(type_id{*one.type});
    std::string_view before = ": ";
    auto say = [&](const std::string& what) {
        out.append(before).append(what);
        before = ", ";
    };
    if (one.how || !one.bounded()) say(one.how.value_or(resolver()).name());
    if (one.keeps_removes) say("keeps removes");
    if (one.min && one.max) {
        say("from " + to_string(*one.min) + " to " + to_string(*one.max));
    } else if (one.min || one.max) {
        say(one.min ? "at least " + to_string(*one.min) : "at most " + to_string(*one.max));
    }
    if (one.check) say("as " + one.check->name + " allows");
    return out;
}

bool rules::may_decide_like(const rules& other) const {
    auto bounded_scopes = [](const rules& of) {
        std::vector<decltype(scope(rule()))> out;
        for (const rule& one : of.all()) {
            if (one.bounded()) out.push_back(scope(one));
        }
        return out;
    };
    return empty() == other.empty() && bounded_scopes(*this) == bounded_scopes(other);
}

bool rule::fits_key(std::string_view of_object) const {
    return exact(*this) ? of_object == key : of_object.starts_with(stem(*this));
}

std::string rule::outside(const value& read) const {
    constexpr std::size_t shown_bytes_max = 100;
    if ((min || max) && !is_number(read))
        return (read.content_bytes() <= shown_bytes_max
                    ? to_string(read)
                    : "a value of " + std::to_string(read.content_bytes()) + " bytes") +
               " is no number, and the rule states a bound";
    if (min && number_less(read, *min)) return to_string(read) + " is below " + to_string(*min);
    if (max && number_less(*max, read)) return to_string(read) + " is above " + to_string(*max);
    if (!check) return {};
    std::string why = violated(*check, read);
    if (why.empty()) return why;
    return presentable(check->name + ": " + why, limits::strategy_reason_bytes_max);
}

std::span<const rule> rules::all() const {
    return shared_ ? shared_->all : std::span<const rule>();
}

} // namespace weft
