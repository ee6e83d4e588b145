#include "replica/state/flat/flat_tables.hpp"

#include "base/check.hpp"
#include "base/limits.hpp"
#include "replica/state/flat/flat_map.hpp"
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

// The place of `wanted` in `fresh`, to which it is added if need be.
template <class T>
std::size_t place_among(std::vector<T>& fresh, const T& wanted) {
    const auto at = static_cast<std::size_t>(std::ranges::find(fresh, wanted) - fresh.begin());
    if (at == fresh.size()) fresh.push_back(wanted);
    return at;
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

void flat_tables::shared_uses::destroy() noexcept { delete this; }

flat_tables::entries& flat_tables::own_entries() {
    if (!all_ || all_.shared()) {
        all_ = counted_pointer(
            new shared_entries{all_ ? entries(std::as_const(*all_.get())) : entries()});
    }
    return *all_.get();
}

std::vector<std::uint64_t>& flat_tables::own_uses() {
    if (!uses_) uses_ = counted_pointer(new shared_uses{});
    if (uses_.shared()) uses_ = counted_pointer(new shared_uses{uses_->of_shapes});
    uses_->of_shapes.resize(all_->shapes.size());
    return uses_->of_shapes;
}

void flat_tables::add_record(byte_view record) {
    std::vector<std::uint64_t>& uses = own_uses();
    for (const std::uint16_t number : flat_map(record, *this).shape_numbers()) ++uses[number];
}

void flat_tables::drop_record(byte_view record) {
    std::vector<std::uint64_t>& uses = own_uses();
    for (const std::uint16_t number : flat_map(record, *this).shape_numbers()) {
        if (--uses[number] > 0) continue;
        entries& all = own_entries();
        all.shapes_bytes -= memory_of_shape(all.shapes[number]);
        all.shape_numbers.erase(std::exchange(all.shapes[number], {}));
        all.free_numbers.push_back(number);
    }
    if (shapes() == 0) *this = {};
}

void flat_tables::check_invariants(
    const std::function<void(const std::function<void(byte_view)>&)>& for_each) const {
    std::vector<std::uint64_t> uses(all_ ? all_->shapes.size() : 0);
    for_each([&](byte_view record) {
        for (const std::uint16_t number : flat_map(record, *this).shape_numbers()) ++uses[number];
    });
    WEFT_CHECK(uses_ ? uses == uses_->of_shapes : uses.empty());
    WEFT_CHECK(std::cmp_equal(std::ranges::count(uses, 0U), uses.size() - shapes()));
}

void flat_tables::encode_to(byte_writer& out) const {
    if (!all_) return out.zeros(2);
    out.varint(all_->origins.size());
    for (const replica_id one : all_->origins) out.u64(static_cast<std::uint64_t>(one));
    out.varint(all_->shapes.size());
    for (std::size_t number = 0; number < all_->shapes.size(); ++number) {
        out.varint(uses_->of_shapes[number]);
        out.varint(all_->shapes[number].size());
        for (const flat_field& one : all_->shapes[number]) {
            out.text(one.key.name());
            encode(out, one.key.type());
            out.u8(static_cast<std::uint8_t>(one.form));
        }
    }
}

flat_tables flat_tables::decode_from(byte_reader& in) {
    flat_tables out;
    entries& all = out.own_entries();
    for (std::size_t left = in.count(sizeof(replica_id)); left > 0; --left) {
        all.origins.push_back(replica_id{in.u64()});
        all.origin_numbers.emplace(all.origins.back(), all.origins.size() - 1);
    }
    all.shapes.resize(in.count(2));
    std::vector<std::uint64_t>& uses = out.own_uses();
    for (std::size_t number = 0; flat_shape& shape : all.shapes) {
        uses[number] = in.varint();
        for (std::size_t left = in.count(3); left > 0 && in.good(); --left) {
            const std::string_view name = in.text(limits::field_bytes_max);
            const child_key key({name, decode_type(in)});
            shape.push_back({key, cell_form{in.u8()}});
        }
        if (uses[number] == 0) {
            all.free_numbers.push_back(number);
        } else {
            all.shapes_bytes += memory_of_shape(shape);
            all.shape_numbers.emplace(shape, number);
        }
        ++number;
    }
    return out.shapes() == 0 ? flat_tables() : out;
}

std::size_t flat_tables::numbering::number_of(const flat_shape& shape) {
    const entries* all = of_->all_.get();
    if (all == nullptr) return place_among(shapes_, shape);
    if (const auto known = all->shape_numbers.find(shape); known != all->shape_numbers.end())
        return known->second;
    const std::size_t at = place_among(shapes_, shape);
    const std::size_t free = all->free_numbers.size();
    return at < free ? all->free_numbers[free - 1 - at] : all->shapes.size() + at - free;
}

std::size_t flat_tables::numbering::number_of(replica_id origin) {
    const entries* all = of_->all_.get();
    if (all == nullptr) return place_among(origins_, origin);
    const auto known = all->origin_numbers.find(origin);
    return known != all->origin_numbers.end() ? known->second
                                              : all->origins.size() + place_among(origins_, origin);
}

bool flat_tables::numbering::commit(std::uint64_t bytes_max) {
    if (shapes_.empty() && origins_.empty()) return true;
    std::size_t shapes_bytes = of_->all_ ? of_->all_->shapes_bytes : 0;
    for (const flat_shape& one : shapes_) shapes_bytes += memory_of_shape(one);
    if (of_->shapes() + shapes_.size() > limits::flat_shapes_max ||
        shapes_bytes > limits::flat_shapes_bytes_max ||
        (!shapes_.empty() && shapes_bytes > bytes_max))
        return false;

    entries& all = of_->own_entries();
    all.shapes_bytes = shapes_bytes;
    for (flat_shape& one : std::exchange(shapes_, {})) {
        if (all.free_numbers.empty()) {
            all.free_numbers.push_back(all.shapes.size());
            all.shapes.emplace_back();
        }
        all.shape_numbers.emplace(one, all.free_numbers.back());
        all.shapes[all.free_numbers.back()] = std::move(one);
        all.free_numbers.pop_back();
    }
    for (const replica_id one : std::exchange(origins_, {})) {
        all.origin_numbers.emplace(one, all.origins.size());
        all.origins.push_back(one);
    }
    return true;
}

} // namespace weft
