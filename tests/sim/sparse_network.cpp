#include "tests/sim/sparse_network.hpp"

#include "tests/sim/scenario.hpp"

namespace weft::sim {
namespace {

constexpr std::int64_t field_m = 100;
constexpr std::int64_t radio_range_m = 35;
constexpr std::int64_t stride_m = 15;

} // namespace

sparse_network::sparse_network(random_generator random, std::size_t hosts)
    : random_(random), kind_(static_cast<layout>(random_.below(layout_names.size()))),
      one_way_(random_.chance(0.4) ? 0.4 : 0), joins_by_(hosts) {
    const std::size_t half = hosts / 2;
    for (std::size_t host = 0; host < hosts; ++host)
        places_.push_back({random_.between(0, field_m), random_.between(0, field_m)});
    for (std::size_t host = 1; host < hosts; ++host) {
        joins_by_[host] = kind_ == layout::clients ? 0
                          : kind_ == layout::tree  ? static_cast<std::size_t>(random_.below(host))
                                                   : host - 1;
        pairs_.emplace_back(host, joins_by_[host]);
        if (kind_ != layout::bridge) continue;
        for (std::size_t other = host < half ? 0 : half; other + 1 < host; ++other)
            pairs_.emplace_back(host, other);
    }
    if (kind_ == layout::ring && hosts > 2) pairs_.emplace_back(hosts - 1, 0);
    if (kind_ == layout::radios) pair_radios();
    draw_dials(true);
}

// Each radio also reaches the nearest earlier one, so that none is lost.
void sparse_network::pair_radios() {
    auto squared_distance = [this](std::size_t a, std::size_t b) {
        const std::int64_t x = places_[a].x - places_[b].x;
        const std::int64_t y = places_[a].y - places_[b].y;
        return (x * x) + (y * y);
    };
    pairs_.clear();
    for (std::size_t host = 1; host < places_.size(); ++host) {
        std::size_t& nearest = joins_by_[host];
        for (std::size_t other = 0; other < host; ++other) {
            if (squared_distance(host, other) < squared_distance(host, nearest)) nearest = other;
        }
        for (std::size_t other = 0; other < host; ++other) {
            if (other == nearest || squared_distance(host, other) <= radio_range_m * radio_range_m)
                pairs_.emplace_back(host, other);
        }
    }
}

void sparse_network::draw_dials(bool lets_all_join) {
    dials_.clear();
    for (const auto& [later, earlier] : pairs_) {
        const bool is_one_way = random_.chance(one_way_);
        const bool later_dials = lets_all_join || random_.chance(0.5);
        if (!is_one_way || later_dials) dials_.push_back({host_name(later), host_name(earlier)});
        if (!is_one_way || !later_dials) dials_.push_back({host_name(earlier), host_name(later)});
    }
}

void sparse_network::change() {
    if (kind_ == layout::radios) {
        for (place& one : places_) {
            one.x += random_.between(-stride_m, stride_m);
            one.y += random_.between(-stride_m, stride_m);
        }
        pair_radios();
    }
    draw_dials(false);
}

} // namespace weft::sim
