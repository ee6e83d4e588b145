#pragma once
#include "resolve/strategies.hpp" // IWYU pragma: export

#include <bitset>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace weft {

// A bound that two numbers cannot state, for example of a type of the application that is kept in a register.
// The function must be pure, and the same on every replica. Its name goes into the version of the rules.
struct bound_check {
    std::string name;
    std::function<std::string(const value&)> violated; // why a value is refused; empty if it is not
    bool is_missing = false; // as in `strategy`. Such a check refuses no value
};

// What happens to conflicts of the objects that it applies to. `key`, `field` and `type` say which these are;
// an empty one matches everything.
//
//   key    of the object: "config", or "place:*" for all keys that begin so. A star may stand at the end only
//   field  of a map: the last name of the path, at any depth
//   type   mv_register or lww_register, which can hold several concurrent writes. If the rule has a bound,
//          also counter or grow_counter. Without a type the rule is for both registers, and for no counter
//   how    the resolver. If there is none, and the rule states only bounds, the next less specific rule
//          decides `how` and `keeps_removes`; if no rule does, the type settles by itself. Any other rule
//          without a resolver leaves every conflict to a person
struct rule {
    std::string key = {};
    std::string field = {};
    std::optional<type_kind> type = {};
    std::optional<resolver> how = {};
    // A remove that did not see a write is kept beside it, as a sibling without a value.
    bool keeps_removes = false;
    // The value that is read must lie between these numbers, and pass the check. If it does not, or if the
    // check throws, the value stays as it is, and the conflict waits for a person.
    std::optional<value> min = {};
    std::optional<value> max = {};
    std::optional<bound_check> check = {};
    // Other names of `field`. rules::make gives each a copy of this rule.
    std::vector<std::string> former_fields = {};

    // Why a value is refused; empty if it is not.
    [[nodiscard]] std::string outside(const value& read) const;
    // Whether the rule states `min`, `max` or `check`.
    [[nodiscard]] bool bounded() const { return min || max || check; }
    // Whether `key` matches that key of an object.
    [[nodiscard]] bool fits_key(std::string_view of_object) const;
};

// All rules of a replica. The most specific rule applies to an object: by key (the exact one, then the
// longest beginning), then by field, then by type. So replicas with the same rules apply the same one.
//
//   cost    find: O(r) for r rules. A copy: O(1), because copies share the rules
class rules {
public:
    rules() = default; // none: every conflict waits for a person
    // invalid_argument if two rules apply to exactly the same objects, or if one can apply to none.
    [[nodiscard]] static result<rules> make(std::vector<rule> all);
    // over_limit if there cannot be so many rules. `make` checks that, too.
    [[nodiscard]] static result<void> check_count(std::size_t count);

    // The rule for the object at a path; null if there is none.
    [[nodiscard]] const rule* find(std::span<const std::string_view> path, type_id type) const;
    // The most specific rule for that object that has a `how`; null if there is none.
    [[nodiscard]] const rule* find_how(std::span<const std::string_view> path, type_id type) const;

    // The same rules with other functions. `around_strategy` replaces each strategy, and must keep its name.
    // `around_check` replaces the check of each rule that has one, and must keep its name, too.
    [[nodiscard]] rules
    with_functions(const std::function<strategy(const strategy&)>& around_strategy,
                   const std::function<bound_check(const rule&)>& around_check) const;

    [[nodiscard]] bool empty() const { return shared_ == nullptr; }
    // Whether some rule has rule::keeps_removes.
    [[nodiscard]] bool any_keeps_removes() const { return any_keeps_removes_; }
    // Whether any rule has a bound.
    [[nodiscard]] bool has_bounds() const { return bounded_kinds_ != 0; }
    // Whether a rule with a bound is for a prefix, or for all keys.
    [[nodiscard]] bool bounds_many_keys() const;
    // The keys of the rules with a bound, each as its first key and the key behind its last. They are sorted,
    // and may overlap.
    [[nodiscard]] std::vector<std::pair<std::string, std::string>> bounded_ranges() const;
    // Whether any rule with a bound fits the object, even if another rule is more specific. Every change asks
    // this, so it is fast: O(log r), and mostly the first byte of the key already says no.
    [[nodiscard]] bool may_bound(std::span<const std::string_view> path, type_id type) const {
        return (bounded_kinds_ >> static_cast<unsigned>(type.kind) & 1U) != 0 && !empty() &&
               !path.empty() && (shared_->bounded_keys.holds(path.front()) || bounds_field(path));
    }
    // Whether a register with so many concurrent writes may read otherwise than without rules.
    [[nodiscard]] bool may_decide(std::span<const std::string_view> path, type_id type,
                                  std::size_t writes) const {
        return !empty() && (writes > 1 || may_bound(path, type));
    }
    // Whether `may_decide` gives the same answers under the other rules.
    [[nodiscard]] bool may_decide_like(const rules& other) const;
    [[nodiscard]] std::span<const rule> all() const; // most specific first
    // Differs where the rules do; 0 for none. Strategies count by their names.
    [[nodiscard]] std::uint64_t version() const { return version_; }
    // As `version`, but it also differs where equal rules decide differently: by the functions that are
    // missing, and because stored rules do not see the region of a device.
    [[nodiscard]] std::uint64_t effect_version() const;
    // Of rules that are stored in the cluster; else 0. It is no part of `version`.
    [[nodiscard]] std::uint64_t revision() const { return revision_; }
    // The same rules under that revision.
    [[nodiscard]] rules at_revision(std::uint64_t revision) const;
    // The names of the strategies and checks that are missing in this process, in order.
    [[nodiscard]] const std::vector<std::string>& missing_functions() const;
    // Whether a decision can have `lacks_function`.
    [[nodiscard]] bool may_lack_function() const { return may_lack_function_; }

private:
    // The keys that some rules are about. A stem that is covered by a shorter one is left out.
    class keys {
    public:
        keys() = default;
        explicit keys(std::vector<std::pair<std::string, bool>> stems);
        [[nodiscard]] bool holds(std::string_view key) const {
            return every_ ||
                   (!key.empty() && first_[static_cast<unsigned char>(key[0])] && find(key));
        }

    private:
        [[nodiscard]] bool find(std::string_view key) const;

        // Sorted. True: the stem is a whole key, not the beginning of keys.
        std::vector<std::pair<std::string, bool>> stems_;
        std::bitset<256> first_; // the first bytes of the stems
        bool every_ = false;
    };
    [[nodiscard]] bool bounds_field(std::span<const std::string_view> path) const;

    struct content {
        std::vector<rule> all;
        std::vector<std::string> missing;
        // Of the rules with a bound.
        keys bounded_keys;       // the keys of the rules without a field
        keys bounded_field_keys; // the keys of the rules with a field
        std::vector<std::string> bounded_fields;
    };
    std::shared_ptr<const content> shared_; // null without rules
    std::uint64_t version_ = 0;
    std::uint64_t revision_ = 0;
    std::uint32_t bounded_kinds_ = 0; // bit k: a rule with a bound is for objects of kind k
    bool any_keeps_removes_ = false;
    bool may_lack_function_ = false;
};

// One rule in words: "place:* field name type mv_register: max, keeps removes, from 0 to 9".
[[nodiscard]] std::string to_string(const rule& one);

} // namespace weft
