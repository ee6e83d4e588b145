#include "replica/difference/lookup_table.hpp"

#include "replica/difference/limits.hpp"

#include <algorithm>
#include <numeric>

namespace weft {
namespace {

// 32 bits that depend on all bits of both numbers. Part of the protocol.
std::uint32_t mixed_bits(std::uint64_t hash, std::uint64_t use) {
    constexpr std::uint64_t golden = 0x9E37'79B9'7F4A'7C15;
    std::uint64_t bits = hash + (use * golden);
    for (int round = 0; round < 2; ++round) bits = (bits ^ (bits >> 32U)) * golden;
    return static_cast<std::uint32_t>(bits >> 32U);
}

} // namespace

lookup_table::lookup_table(std::size_t cells)
    : cells_(std::clamp(cells, limits::difference_cells_min, limits::difference_cells_max) / rows *
             rows) {}

std::size_t lookup_table::place_of(std::uint64_t hash, std::size_t row) const {
    std::uint64_t width = cells_.size() / rows;
    return (row * width) + ((mixed_bits(hash, row) * width) >> 32U);
}

void lookup_table::change(std::uint64_t hash, std::uint32_t by) {
    std::uint32_t check = mixed_bits(hash, rows);
    for (std::size_t row = 0; row < rows; ++row) {
        cell& one = cells_[place_of(hash, row)];
        one.hashes ^= hash;
        one.checks ^= check;
        one.count += by;
    }
}

// A cell with one hash shows it. Taking that hash out may leave only one in its other cells.
std::optional<lookup_table::content> lookup_table::list() const {
    lookup_table rest = *this;
    content out;
    std::vector<std::size_t> candidates(cells());
    std::iota(candidates.begin(), candidates.end(), 0);
    while (!candidates.empty() && out.added.size() + out.subtracted.size() < cells()) {
        cell one = rest.cells_[candidates.back()];
        candidates.pop_back();
        if ((one.count != 1 && one.count != UINT32_MAX) ||
            one.checks != mixed_bits(one.hashes, rows))
            continue;
        (one.count == 1 ? out.added : out.subtracted).push_back(one.hashes);
        rest.change(one.hashes, 0 - one.count);
        for (std::size_t row = 0; row < rows; ++row)
            candidates.push_back(place_of(one.hashes, row));
    }
    if (std::ranges::any_of(rest.cells_, [](const cell& one) { return one != cell(); }))
        return std::nullopt;
    std::ranges::sort(out.added);
    std::ranges::sort(out.subtracted);
    return out;
}

// Each hash adds the same to the variance of the counts, whatever its sign.
double lookup_table::estimate() const {
    double sum = 0;
    double squares = 0;
    for (const cell& one : cells_) {
        double count = static_cast<std::int32_t>(one.count);
        sum += count;
        squares += count * count;
    }
    auto all = static_cast<double>(cells());
    double by_variance = ((squares * all) - (sum * sum)) / (all - rows) / rows;
    return std::max({by_variance, sum / rows, -sum / rows});
}

void lookup_table::encode_to(byte_writer& out) const {
    for (const cell& one : cells_) {
        out.varint(one.count);
        out.u64(one.hashes);
        out.u32(one.checks);
    }
}

void lookup_table::decode_from(byte_reader& in) {
    for (cell& one : cells_) {
        one.count = static_cast<std::uint32_t>(in.varint());
        one.hashes = in.u64();
        one.checks = in.u32();
    }
}

} // namespace weft
