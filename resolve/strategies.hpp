#pragma once
#include "resolve/resolver.hpp"

#include <optional>
#include <string>
#include <string_view>
#include <vector>

// The strategies that come with weft. Each folds the whole set of siblings; none depends on their order.
namespace weft {

// The sibling with the highest (HLC, replica id, counter).
[[nodiscard]] strategy last_writer_wins();

// By version vectors: the write that has seen all others. Siblings are concurrent, so this strategy defers
// whenever there are several. It stands in a chain to state that a write which dominates is settled already.
[[nodiscard]] strategy dominance();

// The value that all siblings have. Defers if they differ, as a value and a remove do. It is not the
// default, because equal values can be a true conflict: two sales that both leave a stock of 9.
[[nodiscard]] strategy agreement();

// The sibling whose writer comes first in `order`, a list of member names and regions. If several come first,
// the one written last. A member is looked up by name, then by region. Defers if `order` has none of the
// writers.
[[nodiscard]] strategy priority(std::vector<std::string> order);

// Whether `a` is less than `b`, each an integer or a double. The comparison is exact, also for integers that
// no double can hold. NaN is the largest.
[[nodiscard]] bool number_less(const value& a, const value& b);

// Folds of values. They ignore removes; if there are only removes, the object is absent.
//   max, min   by the order of values, within one kind; integers and doubles are one kind
//   sum        of integers, exact, or over_limit; with doubles among them a double, added in order of value
//   average    a double
//   union      every value once, in order
// All but union give wrong_type for values of several kinds, or for values that cannot be added.
[[nodiscard]] strategy fold_max();
// The least value.
[[nodiscard]] strategy fold_min();
// The sum of the values.
[[nodiscard]] strategy fold_sum();
// The mean of the values, as a double.
[[nodiscard]] strategy fold_average();
// Every value once, in order.
[[nodiscard]] strategy fold_union();

// A function of the application. It must be pure, and the same on every replica. Its name goes into the
// version of the rules, so a changed function needs a new name.
//   kind  if given, what it must return; another kind is wrong_type, and the siblings stay
using merge_function = std::function<std::optional<value>(const conflict&)>; // nothing: it defers
// Makes a strategy of a merge_function. With `kind`, a result of another kind is wrong_type.
[[nodiscard]] strategy custom(std::string name, merge_function merge,
                              std::optional<value_kind> kind = std::nullopt);

// Reads "priority(berlin, oslo) > last_writer_wins" or "manual", which must come last. Custom strategies are
// found by name among `known`.
//   errors  invalid_argument: where it is wrong, and what there is
[[nodiscard]] result<resolver> parse_resolver(std::string_view text,
                                              const std::vector<strategy>& known = {});

} // namespace weft
