#pragma once
#include "replica/state/keyspace.hpp"
#include "replica/step/step_context.hpp"
#include "resolve/rules.hpp"

#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace weft {

// The name of the event that says that a rule, or a part of it, has no effect.
inline constexpr std::string_view unmatched_rule_event = "rules.unmatched";
// The beginning of that event's text, which names the rule. Areas report each rule once for all of them.
[[nodiscard]] std::string_view subject_of_unmatched(std::string_view text);

// Finds rules that name an object, but do not apply to it: the object is a nested record or has another type,
// or the key lacks its star. Each such rule is reported once. It changes no decision.
//
//   cost    a look-up for each part of the path. For a counter whose key has a bound also O(r), for r
//           bounds without a type
class unmatched_rules {
public:
    // Begins anew. `in_force` must stay unchanged until the next call.
    void follow(const rules& in_force);
    // An object of that type is at that path.
    void note(std::span<const std::string_view> path, type_id type);
    // Looks at the first few keys of each rule, for data that was written before the rule came.
    void sample(const keyspace& state);
    void report(step_context& step);

private:
    using rules_by_name =
        std::vector<const rule*>; // sorted. Each area has its own, so they are small

    void note_field(std::span<const std::string_view> path, std::size_t depth, type_id type);
    void note_key(std::span<const std::string_view> path, type_id type);
    void note_counter(std::span<const std::string_view> path, type_id type);
    void note_all_in(const object& there, type_id type, std::vector<std::string_view>& path,
                     std::size_t& left);
    void warn(const rule& about, std::span<const std::string_view> path, const std::string& why);

    const rules* in_force_ = nullptr;
    // The rules that are not reported yet.
    rules_by_name by_field_;
    rules_by_name by_whole_key_;              // until that key is seen with a fitting type
    std::vector<const rule*> untyped_bounds_; // for a prefix; they do not bound its counters
    std::vector<std::string> unreported_;
};

} // namespace weft
