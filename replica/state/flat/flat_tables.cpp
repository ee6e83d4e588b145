#include "replica/state/flat/flat_tables.hpp"

#include "replica/state/flat/limits.hpp"

#include <algorithm>
#include <tuple>
#include <utility>

namespace weft {
namespace {

constexpr std::size_t numbered_entry_bytes = 64; // in a std::map, and in a vector

// The tables hold each shape twice.
std::size_t memory_of_shape(const flat_shape& shape) {
    std::size_t out = numbered_entry_bytes;
    for (const flat_field& one : shape)
        out += sizeof one + value::allocated_bytes_of_text(one.key.name().size() + 2);
    return 2 * out;
}

// `fresh` has what is not `known`, and continues its numbers.
template <class T, class Less>
std::size_t number_among(const std::map<T, std::size_t, Less>* known, std::vector<T>& fresh,
                         const T& wanted) {
    if (known != nullptr) {
        if (const auto found = known->find(wanted); found != known->end()) return found->second;
    }
    const auto at = static_cast<std::size_t>(std::ranges::find(fresh, wanted) - fresh.begin());
    if (at == fresh.size()) fresh.push_back(wanted);
    return at + (known != nullptr ? known->size() : 0);
}

} // namespace

[[gnu::flatten]] bool flat_shape_less::operator()(const flat_shape& a, const flat_shape& b) const {
    if (a.size() != b.size()) return a.size() < b.size();
    auto traits = [](const flat_field& of) {
        return std::tuple(of.head, of.key.name().size(), of.key.type(), of.form);
    };
    for (std::size_t at = 0; at < a.size(); ++at) {
        const flat_field& one = a[at];
        const flat_field& other = b[at];
        if (traits(one) != traits(other)) return traits(one) < traits(other);
        if (one.key.name().size() > sizeof one.head && one.key.name() != other.key.name())
            return one.key.name() < other.key.name();
    }
    return false;
}

void flat_tables::shared_entries::destroy() noexcept { delete this; }

std::uint64_t flat_tables::memory_bytes() const {
    return all_ ? all_->shapes_bytes + (all_->origins.size() * numbered_entry_bytes) : 0;
}

std::size_t flat_tables::numbering::number_of(const flat_shape& shape) {
    return number_among(of_->all_ ? &of_->all_->shape_numbers : nullptr, shapes_, shape);
}

std::size_t flat_tables::numbering::number_of(replica_id origin) {
    return number_among(of_->all_ ? &of_->all_->origin_numbers : nullptr, origins_, origin);
}

bool flat_tables::numbering::commit(std::uint64_t bytes_max) {
    if (shapes_.empty() && origins_.empty()) return true;
    counted_pointer<shared_entries>& all = of_->all_;
    std::size_t shapes_bytes = all ? all->shapes_bytes : 0;
    for (const flat_shape& one : shapes_) shapes_bytes += memory_of_shape(one);
    if (of_->shapes() + shapes_.size() > limits::flat_shapes_max ||
        shapes_bytes > limits::flat_shapes_bytes_max ||
        (!shapes_.empty() && shapes_bytes > bytes_max))
        return false;

    if (!all || all.shared()) {
        all = counted_pointer(
            new shared_entries{all ? entries(std::as_const(*all.get())) : entries()});
    }
    all->shapes_bytes = shapes_bytes;
    for (const flat_shape& one : std::exchange(shapes_, {})) {
        all->shape_numbers.emplace(one, all->shapes.size());
        all->shapes.push_back(one);
    }
    for (const replica_id one : std::exchange(origins_, {})) {
        all->origin_numbers.emplace(one, all->origins.size());
        all->origins.push_back(one);
    }
    return true;
}

} // namespace weft
